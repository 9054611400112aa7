# SPDX-License-Identifier: GPL-3.0-or-later
"""Uses the cache and the sessions of Django with two nodes at once."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor

from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import caches

tls = {"ssl_ca_certs": os.environ["REDIS_CA"]} if "rediss:" in sys.argv[1] else {}
settings.configure(SECRET_KEY="test", CACHES={
    name: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url, "TIMEOUT": 3600,
           "OPTIONS": {"CONNECTION_POOL_KWARGS": tls}} for name, url in zip(["default", "second"], sys.argv[1:])})
first, second = both = caches["default"], caches["second"]

first.set("user", {"name": "Ada", "photo": bytes(range(256))})
assert second.get("user") == {"name": "Ada", "photo": bytes(range(256))}
assert second.touch("user", 7200) and 3600 < first.ttl("user") <= 7200
assert second.delete("user") and first.get_many(["user"]) == {}

# Both calls send a transaction over several keys.
first.set_many({"page:1": "a", "page:2": "b", "menu": "c"}, 600)
assert second.get_many(["page:1", "page:2"]) == {"page:1": "a", "page:2": "b"} and 0 < second.ttl("menu") <= 600
assert second.delete_pattern("page:*") == 2 and first.get_many(["page:1", "menu"]) == {"menu": "c"}

with ThreadPoolExecutor() as pool:
    assert sorted(pool.map(lambda cache: cache.add("visits", 0), both)) == [False, True]
    counts = pool.map(lambda cache: [cache.incr("visits") for _ in range(25)], both)
    assert sorted(sum(counts, [])) == list(range(1, 51))

session = SessionStore()
session["cart"] = [1, 2]
session.save()
settings.SESSION_CACHE_ALIAS = "second"
assert SessionStore(session.session_key)["cart"] == [1, 2]

first.clear()
assert second.get("visits") is None
