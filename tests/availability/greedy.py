# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients that ask for more than a cluster can do. Their own requests may fail.

The functions at the end run for some seconds, and return how much of their work the cluster has really done.
"""

import itertools
import json
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException

from load import PORT, TIMEOUT_S, Connection
from resp import encode

BATCH_LINES = 400
COUNTERS = 100_000
SPIKE_CONNECTIONS = 900
SLOW_SCRIPT = "local s=('a'):rep(170000) local t={a=1e308} s:gsub('.',t) s:gsub('.',t)"


def to_batch(lines):
    return "\n".join(map(json.dumps, lines)).encode()


def post_batch(host, body):
    """Returns the response, or nothing if the connection fails."""
    with suppress(OSError, HTTPException), closing(HTTPConnection(host.address, PORT, timeout=TIMEOUT_S)) as connection:
        connection.request("POST", "/v1/batch", body, {"Content-Type": "application/x-ndjson"})
        return connection.getresponse().read()


def repeat_for(seconds, clients, work):
    """Lets each client call `work` with its number again and again. Returns all results."""
    end = time.monotonic() + seconds

    def run(number):
        results = []
        while time.monotonic() < end:
            results.append(work(number))
        return results

    with ThreadPoolExecutor(clients) as pool:
        return sum(pool.map(run, range(clients)), [])


class Additions:
    """Sends batches of additions to many counters, through all nodes."""

    def __init__(self, hosts):
        lines = [{"op": "add", "key": f"spike/{number}", "amount": 1} for number in range(COUNTERS)]
        bodies = [to_batch(lines[first:first + BATCH_LINES]) for first in range(0, COUNTERS, BATCH_LINES)]
        self.requests = zip(itertools.cycle(hosts), itertools.cycle(bodies))
        self.lock = threading.Lock()

    def send(self, _=None):
        with self.lock:
            request = next(self.requests)
        response = post_batch(*request)
        if response is None:
            return Counter(sent=BATCH_LINES, unknown=BATCH_LINES)
        return Counter(sent=BATCH_LINES, done=response.count(b'"status":200'), unknown=response.count(b'"unknown"'))

    def peak_rate(self, seconds):
        """Returns the best rate of clients that each wait for their last batch."""
        def rate_of(clients):
            start = time.monotonic()
            return sum(repeat_for(seconds, clients, self.send), Counter())["done"] / (time.monotonic() - start)

        return max(map(rate_of, (3, 12, 48)))

    def offer(self, rate, seconds):
        """Sends at this rate, whatever the responses are. Returns the counts, and the time until the last response."""
        start, batches = time.monotonic(), []
        with ThreadPoolExecutor(SPIKE_CONNECTIONS) as pool:
            for number in range(int(rate * seconds / BATCH_LINES)):
                time.sleep(max(start + number * BATCH_LINES / rate - time.monotonic(), 0))
                batches.append(pool.submit(self.send))
        return sum((batch.result() for batch in batches), Counter()), time.monotonic() - start


def redis_call(host, *commands):
    with suppress(OSError), closing(Connection(host.address, timeout=60)) as connection:
        return connection.pipeline(commands)
    return []


def slow_scripts(hosts, seconds):
    replies = repeat_for(seconds, 32, lambda number: redis_call(hosts[0], ("EVAL", SLOW_SCRIPT, 1, f"script:{number}")))
    return sum(not reply.is_error() for reply in sum(replies, []))


def large_merges(hosts, seconds):
    document = {f"field{number}": number for number in range(40_000)}
    for number in range(20):
        post_batch(hosts[0], to_batch([{"op": "put", "key": f"large/{number}", "value": document}]))
    body = to_batch({"op": "merge", "key": f"large/{number % 20}", "patch": {"n": number}} for number in range(2000))
    return sum(repeat_for(seconds, 4, lambda _: (post_batch(hosts[0], body) or b"").count(b'"status":200')))


def slow_patterns(hosts, seconds):
    redis_call(hosts[0], *[("SET", "a" * 1000 + str(number), 1) for number in range(1000)])
    replies = repeat_for(seconds, 40, lambda _: redis_call(hosts[0], ("KEYS", "*" + "a" * 125 + "b")))
    return sum(not reply.is_error() for reply in sum(replies, []))


def unread_replies(hosts, seconds):
    redis_call(hosts[0], *[("SET", number, "x" * 32_000) for number in range(7)])
    commands = [command for key in range(7) for command in [["MULTI"], *[["MGET", *[key] * 32]] * 16, ["EXEC"]]]

    def ask_and_wait(_):
        with closing(Connection(hosts[0].address)) as connection:
            connection.socket.sendall(b"".join(map(encode, commands)))
            time.sleep(seconds / 2)
            return len(connection.socket.recv(1 << 20)) > 32_000

    return sum(repeat_for(seconds, 50, ask_and_wait))
