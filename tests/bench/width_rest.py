# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `rest: ...` of width.py: three nodes beside etcd's gRPC at its leader. All processes share the machine."""

import functools
import json
import math
import statistics
from typing import NamedTuple

from load_tools import VALUE, grpc, http, protobuf, wrk
from peer_servers import start_etcd
from real_nodes import LocalCluster
from width_results import TIME

LARGE = "v" * 100_000
BODY = json.dumps({"value": VALUE})
LISTED = [f"list/{number:04}" for number in range(1000)]
ETCD_PUT, ETCD_GET = ("KV/Put", protobuf("bench", VALUE)), ("KV/Range", protobuf("bench"))


class Row(NamedTuple):
    label: str
    request: str
    body: str = ""
    etcd: tuple = ()  # The method and the message of the same request.
    in_flight: int = 64
    runs_longer: bool = False


def lines(operation, keys, **more):
    return "".join(json.dumps({"op": operation, "key": key, **more}) + "\n" for key in keys)


def transaction(requests):
    return "KV/Txn", b"".join(protobuf(None, request) for request in requests)


def puts(keys):
    return transaction(protobuf(None, protobuf(key, VALUE)) for key in keys)


ROWS = [
    Row("w=quorum, three nodes", "PUT /key/bench?w=quorum", BODY, ETCD_PUT, runs_longer=True),
    Row("r=quorum, three nodes", "GET /key/bench?r=quorum", "", ETCD_GET, runs_longer=True),
    Row("GET, three nodes", "GET /key/bench", "", ETCD_GET, runs_longer=True),
    Row("PUT", "PUT /key/bench", BODY, ETCD_PUT),
    Row("PUT with history", "PUT /key/kept/a", BODY, ETCD_PUT),
    Row("addition", "POST /key/counter?add=1", "", ETCD_PUT),
    Row("merge", "PATCH /key/object", '{"a": 1}', ETCD_PUT),
    Row("new expiry", "PATCH /key/object?ttl=86400", "", ETCD_PUT),
    Row("DELETE of a missing key", "DELETE /key/gone", "", ("KV/DeleteRange", protobuf("gone"))),
    Row("DELETE of an empty prefix", "DELETE /v1/keys?prefix=gone/", "",
        ("KV/DeleteRange", protobuf("gone/", "gone0")), 4),
    Row("GET of 100 kB", "GET /key/large", "", ("KV/Range", protobuf("large")), 4),
    Row("list of 10 keys", "GET /v1/keys?prefix=list/000&values=true", "",
        ("KV/Range", protobuf("list/000", "list/001")), 4),
    Row("list of 1,000 keys", "GET /v1/keys?prefix=list/&limit=1000&values=true", "",
        ("KV/Range", protobuf("list/", "list0", 1000)), 4),
    Row("batch of 100 gets", "POST /v1/batch", lines("get", LISTED[:100]),
        transaction(protobuf(protobuf(key)) for key in LISTED[:100]), 4),
    Row("batch of 100 puts", "POST /v1/batch", lines("put", LISTED[:100], value=VALUE), puts(LISTED[:100]), 4),
    Row("PUT of 100 kB", "PUT /key/large", json.dumps({"value": LARGE}), ("KV/Put", protobuf("large", LARGE)), 4),
    Row("GET /v1/cluster", "GET /v1/cluster", "", ("Cluster/MemberList", b""), 4),
    Row("GET /v1/stats", "GET /v1/stats", "", ("Maintenance/Status", b""), 4),
    *(Row(f"GET {target}", f"GET {target}", in_flight=4) for target in [
        "/v1/keys?value_search=nothing", "/v1/history?key=kept/a", "/v1/usage", "/v1/key-replicas/bench", "/v1/top",
        "/v1/usage?groups", "/v1/load", "/v1/slow", "/v1/clients",
        "/v1/jobs", "/v1/admin/history", "/v1/revoked-tokens", "/membership", "/livez", "/readyz", "/metrics",
        "/version", "/openapi.json", "/"]),
]
SPREAD_READS = "r=quorum, 1,000 keys in turn"  # Reads of one key can share a round, and these cannot.
ONE_CLIENT = [Row("one client's PUT", "PUT /key/bench", BODY), Row("one client's addition", "POST /key/counter?add=1")]


def check(node, request, body=None):
    """Also finds the failed lines of a batch, whose own status is 200."""
    status, response = node.ask(*request.split(), body)
    if status != 200 or "batch" in request and response.count(b'"status":200') != body.count("\n"):
        raise RuntimeError(f"{request} has failed: {status} {response[:200]}")


def measure(bench, stack):
    if not any(bench.wants(f"rest: {row.label}") for row in [*ROWS, *ONE_CLIENT, Row(SPREAD_READS, "")]):
        return
    cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 3))
    node, directory, seconds = cluster.nodes[0], cluster.directory, bench.options.seconds
    leader = start_etcd(stack, directory)

    def ours(row, seconds):
        if "batch" in row.request:
            check(node, row.request, row.body)
        return http(directory, seconds, node.url, row.request, row.body, row.in_flight)

    def etcd(call, in_flight, seconds):
        return grpc(directory, seconds, leader(), *call, in_flight)

    check(node, "POST /v1/admin/history?prefix=kept/&keep=10")
    check(node, "POST /v1/batch", lines("put", ["bench", "kept/a", *LISTED], value=VALUE)
          + lines("put", ["large"], value=LARGE) + lines("put", ["object"], value={"text": VALUE}))
    for call in [ETCD_PUT, ("KV/Put", protobuf("large", LARGE)),
                 *(puts(LISTED[first:first + 100]) for first in range(0, len(LISTED), 100))]:
        etcd(call, 1, None)

    for row in ONE_CLIENT:
        def mean_ms(row=row):
            """Takes the mean of all nodes, because an update is faster at the home of its key."""
            return statistics.mean(1000 / http(directory, seconds, each.url, row.request, row.body, 1)
                                   for each in cluster.nodes)

        bench.compare(f"rest: {row.label}", mean_ms, {"etcd": lambda: 1000 / etcd(ETCD_PUT, 1, 3 * seconds)}, TIME)
    whole = math.ceil(3 * seconds)  # wrk takes only whole seconds.
    bench.compare(f"rest: {SPREAD_READS}", functools.partial(wrk, whole, node.url, "quorum", 64),
                  {"etcd": functools.partial(etcd, ETCD_GET, 64, whole)})
    for row in ROWS:
        length = seconds * (3 if row.runs_longer else 1 if row.etcd else 0.5)
        peers = {"etcd": functools.partial(etcd, row.etcd, row.in_flight, length)} if row.etcd else {}
        bench.compare(f"rest: {row.label}", functools.partial(ours, row, length), peers)
