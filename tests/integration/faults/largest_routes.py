# SPDX-License-Identifier: GPL-3.0-or-later
"""The largest and the most repeated arguments of each REST route."""

import base64
import json
from typing import NamedTuple

from largest_commands import COMMAND_BYTES, KEYS, PLACEHOLDERS, VALUE_BYTES, VALUES, names, stored


class Request(NamedTuple):
    target: str
    body: bytes | None = None
    content_type: str = "application/json"
    status: int | None = 200  # What it gets unless it reaches a limit. None: any status.


OBJECT = PLACEHOLDERS["OBJECT"][0]
SMALL_OBJECT = stored("hash", dict.fromkeys(names(99_000), 1))[1]  # A merge takes at most 100,000 members.
DOCUMENT = "doc"  # The key that has SMALL_OBJECT.
TEXT = "redis/0/text"

# The routes whose arguments have no effect on their memory.
PLAIN = """GET /membership,
GET /v1/cluster, GET /v1/key-replicas/{key}, GET /v1/key-replicas, GET /v1/stats, GET /v1/top,
GET /v1/load, GET /v1/slow, GET /v1/clients, GET /v1/channels,
POST /v1/snapshots, DELETE /v1/snapshots/{id},
GET /v1/restored, POST /v1/restored, GET /v1/jobs, GET /v1/jobs/{id}, DELETE /v1/jobs/{id}, POST /v1/admin/compact,
POST /v1/admin/copies, POST /v1/admin/forget, POST /v1/admin/cache, DELETE /v1/admin/cache, GET /v1/admin/history,
POST /v1/admin/history, POST /v1/admin/leave, POST /v1/admin/repair, POST /v1/admin/revoke, GET /v1/revoked-tokens,
POST /v1/admin/log-level, GET /livez, GET /readyz, GET /metrics, GET /version, GET /openapi.json, GET /"""


def lines(*each: dict[str, object], times: int = 1) -> bytes:
    return b"".join(json.dumps(line, separators=(",", ":")).encode() + b"\n" for line in each) * times


def key_requests(method: str, by_path: bool) -> list[Request]:
    def target(key: str, query: str = "") -> str:
        if by_path:
            return f"/key/{key}?{query}"
        return f"/key?k64={base64.urlsafe_b64encode(key.encode()).decode()}&{query}"

    if method == "PUT":
        collections = [Request(target("new"), body, content_type) for content_type, body in VALUES.values()]
        return [*collections, Request(target("new"), b'{"value":%s}' % OBJECT),
                Request(target("new"), OBJECT, status=400)]
    return {"GET": [Request(target(TEXT, "meta")), Request(target(TEXT, "raw&r=quorum"))],
            "PATCH": [Request(target(DOCUMENT), SMALL_OBJECT, "application/merge-patch+json")],
            "POST": [Request(target(DOCUMENT, "add=1"), status=409)],
            "DELETE": [Request(target(TEXT))]}[method]


def batches() -> list[Request]:
    largest_list = base64.b64encode(stored("list", [""] * (COMMAND_BYTES // 4 - 100))[1]).decode()
    bodies = [
        lines({"op": "get", "key": TEXT}, times=KEYS),
        lines({"op": "put", "key": "new", "value": "v" * 1600}, times=KEYS),
        lines({"op": "put", "key": "new", "value": "v" * 1_000_000})
        + lines({"op": "get", "key": "new"}, times=KEYS - 1),
        lines({"op": "merge", "key": DOCUMENT, "patch": {"a": 1}}, times=20),
        lines({"op": "put", "key": "new", "value": dict.fromkeys(names(COMMAND_BYTES // 9 - 100), 1)}),
        lines({"op": "put", "key": "new", "value_b64": largest_list, "content_type": VALUES["list"][0]}),
        lines(dict.fromkeys(names(99_000), 1)),
    ]
    return [Request(f"/v1/batch?atomic={atomic}", body, "application/x-ndjson", 200 if atomic == "false" else None)
            for atomic in ("false", "true") for body in bodies]


def redis_requests() -> list[Request]:
    all_commands = [[["MGET", *["text"] * KEYS]], [["MGET", *["text"] * 15]],
                    [["SORT", "list"]], [["SADD", "new", *names(99_000)]]]
    escapes = [["EVAL", "return string.rep('\\1', 1000000)", 0]] * 4
    too_long = Request("/v1/redis", json.dumps({"commands": [["GET", "text"]] * 1000}).encode(), status=400)
    escaped = Request("/v1/redis", json.dumps({"commands": escapes}).encode(), status=None)
    others = [Request("/v1/redis", json.dumps({"commands": each}).encode()) for each in all_commands]
    return [too_long, escaped, *others]


def part_requests(route: str) -> list[Request]:
    key = "redis/0/list"
    content_type, body = VALUES["list"]
    return [{"GET /v1/parts/{key}": Request(f"/v1/parts/{key}"),
             "POST /v1/parts/{key}": Request("/v1/parts/redis/0/new?last", body, content_type),
             "GET /v1/rows/{key}": Request(f"/v1/rows/{key}?search=absent"),
             "GET /v1/rows": Request(f"/v1/rows?limit=1000&k64={base64.urlsafe_b64encode(key.encode()).decode()}"),
             }[route]]


def requests_of(method: str, path: str) -> list[Request]:
    """Returns nothing for a route that is not known here."""
    route = f"{method} {path}"
    filled = path.replace("{key}", "k" * 1024).replace("{id}", "0" * 1024)
    # No route takes a node with this name, so nothing is changed.
    oversized = [Request(f"{filled}?{'node=0&' * 900}", status=None),
                 Request(f"{filled}?node=0", b" " * VALUE_BYTES, status=None)]
    if route in [" ".join(each.split()) for each in PLAIN.split(",")]:
        return oversized + ([Request(filled, status=None)] if method == "GET" else [])
    if path in ("/key", "/key/{key}"):
        return oversized + key_requests(method, "{key}" in path)
    if route == "POST /v1/batch":
        return oversized + batches()
    if route == "POST /v1/redis":
        return oversized + redis_requests()
    if path.startswith(("/v1/parts", "/v1/rows")):
        return oversized + part_requests(route)
    queries = {
        "GET /v1/keys": ["limit=1000", "limit=1000&values", "limit=1000&majority", "limit=1000&value_search=absent",
                         "limit=1000&prefix=long/&delimiter=/"],
        "DELETE /v1/keys": ["prefix=long/"],
        "GET /v1/usage": ["prefix=long/&delimiter=/", "groups"],
        "GET /v1/watch": ["values"],
        "GET /v1/history": ["prefix=&values&limit=1000"],
        "DELETE /v1/history": [f"key={DOCUMENT}"],
    }.get(route, [])
    return [*oversized, *(Request(f"{path}?{query}") for query in queries)] if queries else []
