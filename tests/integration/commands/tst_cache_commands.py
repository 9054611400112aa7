# SPDX-License-Identifier: GPL-3.0-or-later
"""Declares a cache and floods it beside sessions, and drains a node that is full."""

import pathlib
import ssl
import subprocess
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / "support"), str(TESTS / "redis")]
import real_nodes
from real_nodes import ADDRESSES, wait_for
from resp import Connection

LIMIT = 8 << 20
PAGE = b"p" * 8000
OPTIONS = "--redis-port", "6379", "--max-memory", str(LIMIT)


class CacheCommands(real_nodes.NodeTest):
    def begin(self, size=1):
        self.nodes = self.start_cluster(*OPTIONS, size=size)
        self.dynakv("status", "--wait", "2m")
        self.dynakv("token", "app.access", "--write-all", "--monitor")
        self.token = pathlib.Path("app.access").read_text().split()[2]
        self.tls = ssl.create_default_context(cafile="app.access")

    def connect(self, node=0, database=0):
        client = Connection(ADDRESSES[node].split(":")[0], tls=self.tls)
        self.addCleanup(client.close)
        client.pipeline([("AUTH", self.token), ("SELECT", database)])
        return client

    def refusal(self, *arguments, access="cluster.secret"):
        run = subprocess.run(["dynakv", *arguments, "--node", ADDRESSES[0], "--access-file", access],
                             stdin=subprocess.DEVNULL, capture_output=True, text=True)
        self.assertNotEqual(run.returncode, 0, run.stdout)
        return run.stderr

    def metric(self, name, node):
        request = urllib.request.Request(f"https://{ADDRESSES[node]}/metrics",
                                         headers={"Authorization": f"Bearer {self.token}"})
        with urllib.request.urlopen(request, context=self.tls) as response:
            return float(response.read().decode().split(f"\ndynakv_{name} ")[1].split()[0])

    def flood_beside_sessions(self, size):
        self.begin(size)
        self.dynakv("cache", "redis/1/", "--yes")
        for address in ADDRESSES[:size]:
            wait_for(lambda node=address: self.dynakv("cache", node=node), b"redis/1/\n")

        def flood(node):
            client, stored, sent = self.connect(node, 1), 0, 0
            while stored * len(PAGE) * size < 5 * LIMIT:
                replies = client.pipeline([("SET", f"page:{node}:{sent + n}", PAGE) for n in range(32)])
                stored += sum(not reply.is_error() for reply in replies)
                sent += len(replies)
                self.assertLess(sent, 1_000_000)

        clients, sessions = [self.connect(node) for node in range(size)], []
        with ThreadPoolExecutor() as pool:
            floods = [pool.submit(flood, node) for node in range(size)]
            while not all(each.done() for each in floods):
                key = f"session:{len(sessions) % 1000}"
                reply = clients[len(sessions) % size].call("SET", key, "user", "EX", 3600)
                # A slow test machine can cause other errors.
                self.assertFalse(reply.is_error(b"OOM"), reply)
                sessions += [] if reply.is_error() else [key]
        for each in floods:
            each.result()
        wait_for(lambda: clients[0].call("EXISTS", *set(sessions)).value, len(set(sessions)))
        wait_for(lambda: self.connect(0, 1).call("EXISTS", "page:0:0").value, 0)
        wait_for(lambda: sum(self.metric("cache_evicted_keys_total", node) for node in range(size)) * len(PAGE)
                 > 4 * LIMIT)

    def test_flood_at_one_node(self):
        self.flood_beside_sessions(1)

    def test_flood_at_three_nodes(self):
        self.flood_beside_sessions(3)

    def test_command_and_backup(self):
        self.begin()
        self.dynakv("put", "pages/a", "1")
        self.dynakv("history", "--keep", "2", "config/")
        self.dynakv("token", "other.access", "--read", "other/")
        self.assertRegex(self.refusal("cache", "pages/"), "has 1 key.*--yes")
        self.assertIn("is empty", self.refusal("cache", "", "--yes"))
        self.assertIn("--unlimited", self.refusal("cache", "pages/", "--yes", access="app.access"))
        self.assertIn("have a history", self.refusal("cache", "config/", "--yes"))
        self.assertIn("Name one database", self.refusal("cache", "redis/", "--yes"))
        self.assertEqual(self.dynakv("cache"), b"")

        self.dynakv("cache", "pages/", "--yes")
        self.assertIn("pages/ is a cache", self.refusal("history", "--keep", "2", "pages/a"))
        self.assertIn(b"caches   pages/\n", self.dynakv("status"))
        self.assertEqual(self.metric("cache_prefixes", 0), 1)
        self.assertEqual(subprocess.check_output(
            ["dynakv", "cache", "--node", ADDRESSES[0], "--access-file", "other.access"]), b"")

        self.dynakv("backup", "all.backup")
        self.assertIn(b"pages/ may be evicted", subprocess.check_output(["dynakvd", "verify", "all.backup"]))
        self.dynakv("cache", "pages/", "--off")
        self.dynakv("restore", "all.backup", "--only-missing")
        self.assertEqual(self.dynakv("cache"), b"")
        self.dynakv("restore", "all.backup", "--overwrite")
        self.assertEqual(self.dynakv("cache"), b"pages/\n")

    def test_redis_clients_are_told_the_policy_of_their_database(self):
        self.begin()
        self.dynakv("cache", "redis/1/", "--yes")
        self.dynakv("cache", "redis/2/", "--only-expiring", "--yes")
        self.dynakv("cache", "redis/3/pages:", "--yes")
        self.dynakv("backup", "all.backup")
        self.dynakv("cache", "redis/2/", "--off")
        self.dynakv("restore", "all.backup", "--overwrite")
        self.assertEqual(self.dynakv("cache"), b"redis/1/\nredis/2/ (only expiring keys)\nredis/3/pages:\n")
        for database, policy in {0: "noeviction", 1: "allkeys-lru", 2: "volatile-lru", 3: "allkeys-lru",
                                 12: "noeviction"}.items():
            client = self.connect(0, database)
            for reply in client.pipeline([("INFO", "memory"), ("CONFIG", "GET", "maxmemory-policy")]):
                self.assertIn(policy, repr(reply))

    def test_cache_of_small_values_goes_on_without_losing_its_tags(self):
        self.begin(3)
        self.dynakv("cache", "redis/1/", "--only-expiring", "--yes")
        client, name = self.connect(0, 1), "x" * 500
        client.pipeline([("SADD", "tag", "page")])
        for part in range(3 * LIMIT // len(name) // 200):
            commands = [("SET", f"{name}:{part}:{n}", "v", "EX", 3600) for n in range(200)]
            wait_for(lambda batch=commands: any(reply.is_error() for reply in client.pipeline(batch)), False)
        self.assertGreater(self.metric("store_purged_total", 1) * len(name), LIMIT)
        self.assertEqual(client.pipeline([("SCARD", "tag")])[0].value, 1)

    def test_full_node_can_be_drained(self):
        self.begin()
        client = self.connect()
        client.pipeline([("RPUSH", "list", *[PAGE] * 8), ("HSET", "hash", "a", 1, "b", 2), ("SADD", "set", "a", "b"),
                         ("ZADD", "zset", 1, "a", 2, "b"), ("SET", "text", "long")])
        number = 0
        # The last value goes well past the limit, so that the commands below cannot end the shortage.
        while self.metric("store_memory_bytes", 0) < LIMIT * 0.9:
            client.pipeline([("SET", f"fill:{number}:{n}", PAGE) for n in range(16)])
            number += 1
        client.call("SET", "last", b"v" * int(LIMIT * 0.99 - self.metric("store_memory_bytes", 0)))
        wait_for(lambda: b"values of its partitions are refused" in subprocess.run(
            ["dynakv", "status", "--node", ADDRESSES[0], "--access-file", "cluster.secret"],
            capture_output=True).stdout)

        for command in ("HDEL", "hash", "a"), ("SREM", "set", "a"), ("ZREM", "zset", "a"), ("SET", "text", "abc"):
            self.assertFalse(client.call(*command).is_error(), command)
        self.assertTrue(client.call("SET", "text", "long").is_error(b"OOM"))
        # These can share a round, in which the refused pushes must not stop the pops.
        replies = client.pipeline([("LPOP", "list"), ("RPUSH", "list", *[PAGE] * 4)] * 3)
        self.assertEqual([reply.is_error(b"OOM") for reply in replies], [False, True] * 3)
        self.assertEqual(client.call("LLEN", "list").value, 5)


if __name__ == "__main__":
    real_nodes.main()
