# SPDX-License-Identifier: GPL-3.0-or-later
"""Uses the collections through redis-py with two nodes at once, as a store of sessions does."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor

import redis

tls = {"ssl_ca_certs": os.environ["REDIS_CA"], "ssl_check_hostname": True} if "rediss:" in sys.argv[1] else {}
first, second = clients = [redis.from_url(url, **tls) for url in sys.argv[1:]]

# A serialized Java object is not UTF-8.
attributes = {b"principal": b"\xac\xed\x00\x05t\x00\x03ada", b"\xfe\x00": b"", b"base64:YQ==": b"base64:Yg=="}
first.pipeline().hset("session:guest", mapping=attributes).expire("session:guest", 3600).execute()
assert second.hgetall("session:guest") == attributes

# The login gives the session a new id.
second.rename("session:guest", "session:ada")
assert first.hgetall("session:ada") == attributes and 0 < first.ttl("session:ada") <= 3600
assert not first.exists("session:guest")


def visit(number):
    client, page = clients[number % 2], f"/page/{number}"
    client.hincrby("session:ada", "visits")
    client.sadd("pages", page)
    client.zadd("times", {page: number + 0.5})
    client.pipeline().lpush("recent", page).ltrim("recent", 0, 9).execute()
    return page.encode()


with ThreadPoolExecutor(4) as pool:
    pages = list(pool.map(visit, range(50)))
assert first.hget("session:ada", "visits") == b"50" and 0 < second.ttl("session:ada") <= 3600
assert second.smembers("pages") == set(first.sscan_iter("pages")) == set(pages)
assert first.zrange("times", 0, -1) == pages
assert second.zrangebyscore("times", "(48.5", "+inf", withscores=True) == [(pages[49], 49.5)]
assert len(set(first.lrange("recent", 0, -1))) == 10
assert list(second.scan_iter(_type="zset")) == [b"times"]

# Two clients never get the same member.
with ThreadPoolExecutor(4) as pool:
    assert sorted(pool.map(lambda number: clients[number % 2].spop("pages"), range(50))) == sorted(pages)
assert first.zremrangebyscore("times", "-inf", "+inf") == 50
assert second.exists("pages", "times") == 0
