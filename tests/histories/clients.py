# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients that send strong requests, and what their answers say about a key."""

import itertools
import json
import random
import time
from bisect import bisect
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from math import inf

from checker import ABSENT, ANY, Step, first_unexplained
from real_nodes import PORT

UNSEEN = "unseen"  # Stands for all values whose version no client has learned.
COUNTERS = [f"counter{number}" for number in range(5)]
SHORT_TTL_S = 1
CLOCK_ERROR_S = 0.1

values = itertools.count()


@dataclass
class Request:
    key: str
    method: str
    condition: str = ANY  # ANY, ABSENT or a version.
    expires: bool = False
    value: str = ABSENT  # The value that was sent or read.
    host: str = ""
    start: float = 0
    end: float = 0
    outcome: str = "refused"  # Or done, mismatch, unknown, unexpected.
    version: str = ABSENT  # The version of the key, according to the answer.
    detail: str = ""

    def __str__(self):
        return (f"{self.start:.4f} {self.end:.4f} {self.host} {self.method} {self.key} if {self.condition}: "
                f"{self.outcome} {self.value}{' with ttl' * self.expires} {self.version} {self.detail}")


def random_request(key, version):
    """Returns a request of a client that last saw `version`."""
    method, condition = random.choice(
        [("GET", ANY)] * 6 + [("PUT", version)] * 4 + [("PUT", ANY)] * 2 + [("PUT", ABSENT), ("DELETE", ANY)] +
        ([] if version == ABSENT else [("DELETE", version), ("PATCH", version)]))
    if method != "PUT":
        return Request(key, method, condition)
    return Request(key, method, condition, random.random() < 0.2, f"v{next(values)}")


class Client:
    """Sends each request exactly once, and adds it to the history."""

    def __init__(self, hosts, history):
        self.connections = {host.name: HTTPConnection(host.address, PORT, timeout=0.7) for host in hosts}
        self.history = history

    def send(self, request):
        request.host, connection = random.choice(list(self.connections.items()))
        target = f"/key/{request.key}?timeout=500&{'r' if request.method == 'GET' else 'w'}=quorum"
        if request.method == "POST":
            target += "&add=1"
        if request.expires or request.method == "PATCH":
            target += f"&ttl={SHORT_TTL_S if request.expires else 1_000_000}"
        headers = {ANY: {}, ABSENT: {"If-None-Match": "*"}}.get(
            request.condition, {"If-Match": f'"{request.condition}"'})
        body = json.dumps({"value": request.value}) if request.method == "PUT" else None
        request.start = time.monotonic()
        try:
            if connection.sock is None:
                connection.connect()
            request.outcome = "unknown"
            connection.request(request.method, target, body, headers)
            read_answer(request, connection.getresponse())
        except (OSError, HTTPException) as error:
            request.detail = type(error).__name__
            connection.close()
        request.end = time.monotonic()
        self.history.append(request)
        return request


def read_answer(request, answer):
    body = json.loads(answer.read())
    request.detail = body.get("detail", "") if answer.status not in (404, 412) else ""
    if answer.status == 200:
        request.outcome = "done"
        if request.method != "DELETE":
            request.version = answer.headers["ETag"].strip('"')
        if request.method in ("GET", "POST"):
            request.value = body["value"]
    elif answer.status == 404 and request.method == "GET":
        request.outcome = "done"
    elif answer.status == 412 or (answer.status == 404 and request.method == "PATCH"):
        request.outcome = "mismatch"
        request.version = body.get("version") or ABSENT
    elif answer.status == 503:
        request.outcome = body.get("outcome", "refused")
    else:
        request.outcome = "unexpected"


def counter_violation(requests):
    """Returns why the increments and reads of one counter are wrong, or None."""
    additions = [request for request in requests if request.method == "POST"]
    done = [request for request in additions if request.outcome == "done"]
    if len({request.value for request in done}) < len(done):
        return f"two increments of {done[0].key} have the same result"
    ends = sorted(request.end for request in done)
    starts = sorted(request.start for request in additions if request.outcome in ("done", "unknown"))
    answered = sorted((request for request in requests if request.outcome == "done"), key=lambda request: request.end)
    answer_ends = [request.end for request in answered]
    values = [0 if request.value == ABSENT else request.value for request in answered]
    greatest = [0, *itertools.accumulate(values, max)]
    for request, value in zip(answered, values):
        # It counts all acknowledged increments and what was seen before, and at most those with an unknown outcome.
        least = max(bisect(ends, request.start), greatest[bisect(answer_ends, request.start)])
        least += request.method == "POST"
        if not least <= value <= bisect(starts, request.end):
            return f"not from {least} to {bisect(starts, request.end)}: {request}"
    return None


def violation(requests):
    """Returns why the requests of one key are not linearizable, or None."""
    if requests[0].key in COUNTERS:
        return counter_violation(requests)
    version_of = {ABSENT: ABSENT}
    for request in requests:
        if request.outcome == "done" and request.method in ("GET", "PUT"):
            if version_of.setdefault(request.value, request.version) != request.version:
                return f"a value has two versions: {request}"
    value_of = {version: value for value, version in version_of.items()}
    if len(value_of) != len(version_of):
        return "two values have the same version"
    value_of[ANY] = ANY

    steps = {}
    for request in requests:
        shown = value_of.get(request.version, UNSEEN)
        wanted = value_of.get(request.condition, UNSEEN)
        if request.outcome == "mismatch" and request.condition in (ANY, request.version):
            return f"the condition holds: {request}"
        if request.outcome == "done" and request.method == "PATCH" and request.condition != request.version:
            return f"a renewal changed the version: {request}"
        is_write = request.method in ("PUT", "DELETE")
        if is_write and request.outcome in ("done", "unknown"):
            written = request.value if request.value in version_of else UNSEEN
            steps[Step(request.start, request.end if request.outcome == "done" else inf, wanted, written)] = request
            if request.expires:
                steps[Step(request.start + SHORT_TTL_S - CLOCK_ERROR_S, inf, written, ABSENT)] = request
        elif request.outcome in ("done", "mismatch"):
            steps[Step(request.start, request.end, shown, shown)] = request
    step = first_unexplained(steps)
    return step and f"no order explains: {steps[step]}"
