# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients that keep sessions, rate limits and locks at a steady rate. Each uses one node and repeats nothing."""

import json
import random
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection, HTTPException
from typing import NamedTuple

from real_nodes import PORT
from resp import Connection

INTERVAL_S = 0.05  # Time between two requests of a client.
COUNTER_INTERVAL_S = 0.01  # The same for rate limits. It is shorter, so that additions at different nodes overlap.
TIMEOUT_S = 10
TTL_S = 15  # Lifetime of sessions and locks.
WINDOW_S = 1  # Time window of the rate limits.
BATCH_KEYS = 25  # Short-lived keys in one batch or pipeline.
SESSION = json.dumps({"user": "ada", "cart": list(range(20))})
IF_HOLDER = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call(%s) end return 0"
RENEW = IF_HOLDER % "'PEXPIRE', KEYS[1], ARGV[2]"
RELEASE = IF_HOLDER % "'DEL', KEYS[1]"


class Failure(Exception):
    """A request was refused, has an unknown outcome, or got a stale or wrong response."""


class Result(NamedTuple):
    client: "Client"
    start: float
    wait_s: float
    request: str
    error: str  # Empty after a success.


def session_key():
    return f"session:{uuid.uuid4().hex}"


def counter_key():
    """Returns the counter of the current time window. All clients of both protocols share it."""
    return f"calls:{int(time.time() / WINDOW_S)}"


def lock_key():
    return f"lock:{random.randrange(50)}"


def short_lived_keys():
    return [f"seen:{random.getrandbits(64):016x}" for _ in range(BATCH_KEYS)]


def rest_failure(status, problem):
    unknown = ", outcome unknown" if problem.get("outcome") == "unknown" else ""
    return Failure(f"{status} {problem['code']}{unknown}: {problem['detail']}")


class Client:
    """Repeats one workload, which is a method of a subclass. An error ends the current round of the workload."""

    def __init__(self, host, workload=None, interval_s=INTERVAL_S):
        self.host = host
        self.workload = workload
        self.interval_s = interval_s
        self.results = []
        self.is_stopped = threading.Event()
        self.due = 0
        self.connection = None

    def run(self):
        self.due = time.monotonic() + random.uniform(0, self.interval_s)
        while not self.is_stopped.is_set():
            try:
                self.workload(self)
            except Failure:
                pass
        self.close()

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def send(self, what, *request, **expected):
        """Sends a request when it is due, and records the result. The client catches up after a wait."""
        self.due += self.interval_s
        self.is_stopped.wait(self.due - time.monotonic())
        start, error = time.monotonic(), ""
        try:
            return self.exchange(*request, **expected)
        except (Failure, OSError, HTTPException) as failure:
            error = str(failure) or repr(failure)
            if not isinstance(failure, Failure):
                self.close()
            raise Failure from failure
        finally:
            self.results.append(Result(self, start, time.monotonic() - start, what, error))


class RestClient(Client):
    def exchange(self, method, target, body=None, headers=None, statuses=(200,)):
        self.connection = self.connection or HTTPConnection(self.host.address, PORT, timeout=TIMEOUT_S)
        self.connection.request(method, target, body, headers or {})
        response = self.connection.getresponse()
        text = response.read()
        if response.getheader("DynaKV-Stale"):
            raise Failure("stale response")
        if response.status not in statuses:
            raise rest_failure(response.status, json.loads(text))
        if target == "/v1/batch":
            for line in map(json.loads, text.splitlines()):
                if line["status"] != 200:
                    raise rest_failure(line["status"], {**line, **line["error"]})
        return response

    def sessions(self):
        path = f"/key/{session_key()}"
        self.send("save a session", "PUT", f"{path}?ttl={TTL_S}", f'{{"value": {SESSION}}}')
        self.send("read a session", "GET", path)
        self.send("renew a session", "PATCH", f"{path}?ttl={TTL_S}")

    def rate_limits(self):
        self.send("count", "POST", f"/key/redis/0/{counter_key()}?add=1&ttl={WINDOW_S}")

    def locks(self):
        path = f"/key/{lock_key()}"
        response = self.send("acquire a lock", "PUT", f"{path}?ttl={TTL_S}", '{"value": "holder"}',
                             {"If-None-Match": "*"}, statuses=(200, 412))
        if response.status == 200:
            condition = {"If-Match": response.getheader("ETag")}
            self.send("renew a lock", "PATCH", f"{path}?ttl={TTL_S}", None, condition)
            self.send("release a lock", "DELETE", path, None, condition)

    def expiring_keys(self):
        lines = [json.dumps({"op": "put", "key": key, "value": 1, "ttl": 1}) for key in short_lived_keys()]
        self.send("write short-lived keys", "POST", "/v1/batch", "\n".join(lines),
                  {"Content-Type": "application/x-ndjson"})


class RedisClient(Client):
    def exchange(self, *commands, values=None):
        """Sends a pipeline. Returns the value of the last reply, which must be one of `values` if they are given."""
        self.connection = self.connection or Connection(self.host.address, timeout=TIMEOUT_S)
        replies = self.connection.pipeline(commands)
        last = replies[-1].value
        for reply in replies + (last if isinstance(last, list) else []):
            if reply.is_error():
                raise Failure(reply.value.decode())
        if values and last not in values:
            raise Failure(f"unexpected reply {last!r}")
        return last

    def sessions(self):
        key = session_key()
        self.send("save a session", ("SET", key, SESSION, "EX", TTL_S), values=[b"OK"])
        self.send("read a session", ("GET", key), values=[SESSION.encode()])
        self.send("renew a session", ("EXPIRE", key, TTL_S), values=[1])

    def rate_limits(self):
        key = counter_key()
        self.send("count", ("MULTI",), ("INCR", key), ("EXPIRE", key, WINDOW_S, "NX"), ("EXEC",))

    def locks(self):
        key, holder = lock_key(), uuid.uuid4().hex
        if self.send("acquire a lock", ("SET", key, holder, "NX", "PX", TTL_S * 1000), values=[b"OK", None]):
            self.send("renew a lock", ("EVAL", RENEW, 1, key, holder, TTL_S * 1000), values=[1])
            self.send("release a lock", ("EVAL", RELEASE, 1, key, holder), values=[1])

    def expiring_keys(self):
        self.send("write short-lived keys", *[("SET", key, 1, "EX", 1) for key in short_lived_keys()])


class Load:
    """Runs each client in a thread of its own."""

    def __init__(self):
        self.clients = []
        self.running = {}
        self.pool = ThreadPoolExecutor(100)

    def add(self, host):
        """Adds a client for each protocol and workload."""
        for kind in RestClient, RedisClient:
            self.clients += [kind(host, kind.sessions), kind(host, kind.locks),
                             kind(host, kind.rate_limits, COUNTER_INTERVAL_S)]

    def add_expiring_keys(self, hosts, keys_per_s):
        """Adds and returns a client for each host and protocol. Together they write keys at this rate."""
        interval_s = 2 * len(hosts) * BATCH_KEYS / keys_per_s
        added = [kind(host, kind.expiring_keys, interval_s) for host in hosts for kind in (RestClient, RedisClient)]
        self.clients += added
        return added

    def start(self):
        """Starts all clients that do not run."""
        for client in self.clients:
            if client not in self.running:
                client.is_stopped.clear()
                self.running[client] = self.pool.submit(client.run)

    def stop(self, host=None):
        """Stops the clients of one host or of all, and waits for their last requests."""
        clients = [client for client in self.running if host in (None, client.host)]
        for client in clients:
            client.is_stopped.set()
        for client in clients:
            self.running.pop(client).result()

    def take_results(self, hosts):
        """Returns the results of the clients of these hosts since the last call."""
        taken = []
        for client in self.clients:
            results, client.results = client.results, []
            taken += results if client.host in hosts else []
        return taken
