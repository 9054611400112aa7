# SPDX-License-Identifier: GPL-3.0-or-later
"""Uses redis-py with two nodes at once: values, pipelines, transactions and its lock."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor

import redis

tls = {"ssl_ca_certs": os.environ["REDIS_CA"], "ssl_check_hostname": True} if "rediss:" in sys.argv[1] else {}
first, second = clients = [redis.from_url(url, **tls) for url in sys.argv[1:]]


def run_on_both(function, times=25):
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda client: [function(client) for _ in range(times)], clients))


values = {f"value:{number}": bytes([number]) * number for number in range(256)}
first.mset(values)
assert second.mget(values) == list(values.values())
assert {key.decode() for key in second.scan_iter("value:*", count=20)} == values.keys()

run_on_both(lambda client: client.pipeline().incr("hits").expire("hits", 3600).execute())
assert first.get("hits") == b"50" and 0 < first.ttl("hits") <= 3600

with first.pipeline() as transaction:
    transaction.watch("hits")
    second.expire("hits", 7200)
    transaction.multi()
    try:
        transaction.set("hits", 0).execute()
        sys.exit("WATCH missed a change on another node")
    except redis.WatchError:
        pass


def add_one(transaction):
    before = int(transaction.get("watched") or 0)
    transaction.multi()
    transaction.set("watched", before + 1)


run_on_both(lambda client: client.transaction(add_one, "watched"))
assert second.get("watched") == b"50"


def add_one_with_lock(client):
    with client.lock("lock", timeout=3600, sleep=0.01) as lock:
        before = int(client.get("locked") or 0)
        lock.extend(3600)
        client.set("locked", before + 1)


run_on_both(add_one_with_lock)
assert first.get("locked") == b"50"

abandoned = first.lock("lock", timeout=0.05)
assert abandoned.acquire() and second.lock("lock", timeout=3600).acquire()
assert not abandoned.owned() and not first.lock("lock").acquire(blocking=False)
