# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `node: ...` of width.py: REST on one node beside nginx and Redis, and the memory of a key."""

import argparse
import math
import re

from load_tools import VALUE, timed_redis, valkey_benchmark, wrk
from peer_servers import CLIENT_CORE, SERVER_CORE, on_core, pipeline, start_nginx, start_redis, valkey_programs
from real_nodes import LocalCluster
from width_rest import BODY, check, lines
from width_results import SIZE

GET, PUT, MEMORY = "GET, one node", "synced PUT, one node", "memory of a key"


def measure(bench, stack):
    if not any(bench.wants(f"node: {label}") for label in (GET, PUT, MEMORY)):
        return
    programs, keys = valkey_programs(), bench.scaled(1_000_000)
    seconds = math.ceil(bench.options.seconds)  # wrk takes only whole seconds.
    with on_core(SERVER_CORE):
        cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 1))
        node, redis = cluster.nodes[0], start_redis(stack, cluster.directory)
        nginx = argparse.Namespace(url=start_nginx(stack, cluster.directory, BODY))
    stack.enter_context(on_core(CLIENT_CORE))
    command = ["SET", "key-__rand_int__", VALUE]

    def by_wrk(server, path, kind):
        return lambda: wrk(seconds, server.url + path, kind)

    def our_bytes():
        for first in range(0, keys, 5000):
            names = (f"key-{n * 7919 % keys:012}" for n in range(first, min(first + 5000, keys)))
            check(node, "POST /v1/batch?timeout=60000", lines("put", names, value=VALUE[2:]))
        stats = node.json("/v1/stats")
        return stats["resident_bytes"] / stats["keys"]

    def redis_bytes():
        valkey_benchmark(programs, redis, command, keys, keys, "--sequential", "-c", "10", "-P", "100")
        info, count = pipeline(redis, [["INFO", "memory"], ["DBSIZE"]])
        return int(re.search(rb"used_memory_rss:(\d+)", info)[1]) / count

    check(node, "PUT /key/bench", BODY)
    bench.compare(f"node: {GET}", by_wrk(node, "/key/bench", "get"), {"nginx": by_wrk(nginx, "/", "get")})
    bench.compare(f"node: {PUT}", by_wrk(node, "", "put"),
                  {"Redis": timed_redis(programs, redis, command, 10_000, seconds)})
    bench.run_pair(f"node: {MEMORY}", our_bytes, {"Redis": redis_bytes}, SIZE)
