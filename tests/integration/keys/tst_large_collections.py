# SPDX-License-Identifier: GPL-3.0-or-later
"""Uses collections with pages through REST and the tools, on real nodes."""

import base64
import gzip
import json
import os
import pathlib
import random
import ssl
import subprocess
import sys
import threading
import urllib.error
import urllib.request

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / "support"), str(TESTS / "redis")]
import real_nodes
from real_nodes import ADDRESSES, wait_for
from resp import Connection

COUNT = 20_000
NAMES = [f"entry {number:06} {'x' * 60}" for number in range(COUNT)]
# The command that fills each key, and its JSON. Each has more than a value may have, and more than one part.
KINDS = {"hash": ("HSET", {name: name[:12] for name in NAMES}), "set": ("SADD", NAMES),
         "zset": ("ZADD", {name: number / 2 for number, name in enumerate(NAMES)}), "list": ("RPUSH", NAMES[::-1])}


def words_of(kind, value):
    pairs = {"hash": lambda name: (name, value[name]), "zset": lambda name: (value[name], name)}
    return [word for name in value for word in pairs.get(kind, lambda name: (name,))(name)]


def run(*arguments, node=0):
    return subprocess.run(["dynakv", *arguments, "--node", ADDRESSES[node]], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, check=False)


class LargeCollections(real_nodes.NodeTest):
    def start_open(self, node, *options):
        process = self.start_node(ADDRESSES[node], *options, "--redis-port", "6379", "--durability", "os", secret=None)
        wait_for(lambda: self.ask("GET", "/readyz", node=node)[0], 200)
        return process

    def start_three(self):
        for node in range(3):
            self.start_open(node, *ADDRESSES[:node])
        wait_for(lambda: run("status", "--wait", "1m").returncode, 0)

    def ask(self, method, target, body=None, node=0, **headers):
        status, answer = real_nodes.request(ADDRESSES[node], method, target, body, headers, timeout=60)
        return status, json.loads(answer) if answer.startswith(b"{") else answer

    def succeed(self, *arguments, node=0):
        done = run(*arguments, node=node)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def connect(self, node=0, **options):
        client = Connection(ADDRESSES[node].split(":")[0], **options)
        self.addCleanup(client.close)
        return client

    def fill(self, client):
        for kind, (command, value) in KINDS.items():
            wait_for(lambda key=kind: client.call("DEL", key).kind, ":")
            self.assertEqual(client.call(command, kind, *words_of(kind, value)).value, COUNT)
        client.call("EXPIREAT", "set", 4102444800)

    def check(self, node):
        client = self.connect(node)
        reads = {"hash": ["HGETALL", "hash"], "set": ["SMEMBERS", "set"], "list": ["LRANGE", "list", 0, -1],
                 "zset": ["ZRANGE", "zset", 0, -1]}
        for kind, command in reads.items():
            expected = NAMES if kind == "zset" else words_of(kind, KINDS[kind][1])
            self.assertTrue([word.value.decode() for word in client.call(*command).value or []] == expected, kind)
        self.assertEqual(client.call("ZSCORE", "zset", NAMES[77]).value, b"38.5")
        self.assertEqual(client.call("EXPIRETIME", "set").value, 4102444800)
        self.assertEqual(client.call("DBSIZE").value, len(KINDS))

    def memory(self, node=0):
        text = self.connect(node).call("INFO", "memory").value.decode()
        return int(text.partition("used_memory:")[2].split()[0])

    def test_rest_gives_the_json_or_its_parts(self):
        self.start_three()
        client = self.connect()
        self.fill(client)
        client.call("SADD", "medium", *NAMES[:5000])
        self.assertEqual(self.ask("GET", "/key/redis/0/medium?r=quorum", node=1)[1]["value"], NAMES[:5000])
        line = '{"op": "get", "key": "redis/0/medium"}\n'
        for target in "/v1/batch", "/v1/batch?atomic=true":
            answer = self.ask("POST", target, line, **{"Content-Type": "application/x-ndjson"})[1]
            self.assertEqual(answer["value"], NAMES[:5000])
        rows = {row["key"]: row for row in self.ask("GET", "/v1/keys?prefix=redis/0/")[1]["keys"]}
        self.assertEqual(len(rows), 5)
        for kind, (_, value) in KINDS.items():
            status, problem = self.ask("GET", f"/key/redis/0/{kind}", node=2)
            self.assertEqual((status, problem["code"], problem["count"]), (413, "large_collection", COUNT))
            self.assertEqual(problem["size"], rows[f"redis/0/{kind}"]["size"])
            self.assertEqual(problem["size"], len(json.dumps(value, separators=",:").replace(".0", "")))
            part = self.ask("GET", f"/v1/parts/redis/0/{kind}?from=19990", node=2)[1]
            self.assertEqual(len(part["value"]), 10)
            self.assertIn("has 20000 entries", run("get", f"redis/0/{kind}", node=1).stderr)
        self.assertIn("with 20000 entries", self.succeed("list", "redis/0/", "--values"))
        usage = json.loads(self.succeed("usage", "--json"))
        self.assertEqual(usage["bytes"], sum(len(key) + row["size"] for key, row in rows.items()))

    def test_no_client_can_write_a_root_or_read_a_page(self):
        self.start_open(0)
        self.fill(self.connect())
        self.assertIn(self.ask("PUT", "/key/redis/0/forged", b"x" * 99, **{"Content-Type": "@list"})[0], (400, 415))
        self.assertEqual(self.ask("GET", "/v1/keys?prefix=%FFdynakv/%FF")[1].get("keys", []), [])
        self.assertEqual(len(self.succeed("list").splitlines()), len(KINDS))

    def test_backup_and_export_carry_the_entries(self):
        self.start_open(0)
        self.start_open(1)
        self.fill(self.connect())
        self.succeed("backup", "all.backup")
        subprocess.check_output(["dynakvd", "verify", "all.backup"])
        self.succeed("restore", "all.backup", node=1)
        self.check(1)
        self.succeed("restore", "all.backup", "--dry-run", node=1)
        self.connect(1).call("LSET", "list", 15_000, NAMES[0])
        self.assertEqual(run("restore", "all.backup", "--dry-run", node=1).returncode, 10)
        self.connect(1).call("FLUSHALL")
        self.succeed("export", "--output", "all.ndjson")
        self.succeed("import", "all.ndjson", "--overwrite", node=1)
        self.check(1)

    def test_backup_beside_writers_has_a_whole_queue(self):
        self.start_three()
        client, is_over = self.connect(1), threading.Event()
        self.fill(client)

        def rotate():
            while not is_over.is_set():
                client.pipeline([["RPOPLPUSH", "list", "list"]] * 300)

        writer = threading.Thread(target=rotate)
        writer.start()
        try:
            lines = self.succeed("export", "redis/0/list").splitlines()
        finally:
            is_over.set()
            writer.join()
        parts = [json.loads(base64.b64decode(row["value_b64"])) for row in map(json.loads, lines) if "key" in row]
        self.assertTrue(len(parts) > 1 and sorted(name for part in parts for name in part) == NAMES)

    def test_files_of_a_stopped_node_give_the_entries(self):
        node = self.start_open(0)
        self.fill(self.connect())
        node.terminate()
        node.wait()
        subprocess.check_call(["dynakvd", "export", f"{ADDRESSES[0]}/storage.db", "--output", "all.ndjson"])
        self.start_open(1)
        self.succeed("import", "all.ndjson", "--overwrite", node=1)
        self.check(1)

    def test_node_that_ran_alone_brings_its_collections(self):
        self.start_open(0)
        self.start_open(1, ADDRESSES[0])
        alone = self.start_open(2)
        self.fill(self.connect(2))
        alone.terminate()
        alone.wait()
        self.start_open(2, ADDRESSES[0])
        wait_for(lambda: self.connect().call("EXISTS", *KINDS).value, len(KINDS))
        self.check(0)

    def test_memory_returns_when_a_root_goes(self):
        self.start_three()
        client = self.connect()
        self.fill(client)
        wait_for(lambda: self.memory(2) > 6_000_000)
        client.pipeline([["RENAME", "hash", "other"], ["COPY", "other", "copy"], ["DEL", "other"], ["SET", "copy", 1],
                         ["PEXPIRE", "set", 1]])
        self.ask("DELETE", "/key/redis/0/zset")
        self.succeed("delete", "--prefix", "redis/0/lis", "--partial-prefix", "--yes")
        for node in range(3):
            wait_for(lambda at=node: self.memory(at) < 1_500_000)

    def test_cache_evicts_whole_collections(self):
        self.start_open(0, "--max-memory", "12M")
        self.succeed("cache", "redis/0/", "--yes")
        client = self.connect()
        for number in range(60):
            wait_for(lambda key=number: client.call("SADD", key, *NAMES[:8000]).kind, ":")
        counts = [len(client.call("SMEMBERS", number).value) for number in range(60)]
        self.assertEqual(set(counts), {0, 8000})
        self.assertGreater(counts.count(8000), 3)

    def test_full_node_lets_a_collection_be_trimmed_and_moved(self):
        self.start_open(0, "--max-memory", "16M")
        client, score = self.connect(), 0
        wait_for(lambda: client.call("RPUSH", "queue", *["x" * 1000] * 400).kind, ":")
        while not client.call("ZADD", "window", score, f"{score:1000}").is_error(b"OOM"):
            score += 1
        self.assertEqual({client.call("RPOPLPUSH", "queue", "working").kind for _ in range(400)}, {"$"})
        self.assertEqual(client.call("ZREMRANGEBYSCORE", "window", 0, score * 3 // 5).value, score * 3 // 5 + 1)

    def test_history_goes_on_when_a_collection_fits_a_value(self):
        self.start_open(0)
        client = self.connect()
        self.fill(client)
        self.succeed("history", "--keep", "5", "redis/0/")
        self.assertIn("too large for a history", run("history", "redis/0/list").stderr)
        client.call("LTRIM", "list", 0, 6000)
        client.call("RPUSH", "list", *NAMES)
        self.assertIn("the current value is not in the history", run("history", "redis/0/list").stderr)

    def test_erasing_leaves_no_entry_in_the_file(self):
        self.start_open(0)
        client = self.connect()
        self.fill(client)
        client.call("RPUSH", "secret", *[f"private {random.random()}" for _ in range(20_000)])
        client.call("DEL", "secret")
        self.succeed("history", "redis/0/secret", "--erase", "--yes")
        self.assertNotIn(b"private 0.", pathlib.Path(ADDRESSES[0], "storage.db").read_bytes())
        self.check(0)

    def test_token_reaches_only_the_parts_of_its_keys(self):
        self.start_cluster("--redis-port", "6379", size=1)
        self.dynakv("token", "app.access", "--write", "redis/0/")
        self.dynakv("token", "other.access", "--write", "redis/1/")
        tls = ssl.create_default_context(cafile="app.access")
        tokens = [pathlib.Path(name).read_text().split()[2] for name in ("app.access", "other.access")]
        client = self.connect(tls=tls)
        client.call("AUTH", tokens[0])
        self.fill(client)

        def status_of(token, body):
            headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/vnd.dynakv.list+json"}
            target = f"https://{ADDRESSES[0]}/v1/parts/redis/0/list" + ("?last=true" if body else "")
            try:
                with urllib.request.urlopen(urllib.request.Request(target, body, headers), context=tls) as response:
                    return response.status
            except urllib.error.HTTPError as error:
                return error.code

        self.assertEqual([status_of(token, body) for body in (None, b'["a"]') for token in tokens],
                         [200, 403, 200, 403])

    def test_golden_files_open_whole(self):
        golden = TESTS / "golden/collections"
        expected = json.loads(gzip.decompress((golden / "expected.json.gz").read_bytes()))
        os.mkdir(ADDRESSES[0], 0o700)
        stored = pathlib.Path(ADDRESSES[0], "storage.db")
        stored.write_bytes(gzip.decompress((golden / "node.db.gz").read_bytes()))
        stored.chmod(0o600)
        self.start_open(0)
        self.start_open(1)
        self.succeed("restore", golden / "parts.backup.gz", node=1)
        for node in 0, 1:
            for key, value in expected.items():
                self.assertEqual(json.loads(self.succeed("get", f"redis/0/{key}", node=node)), value)
        client = self.connect()
        self.assertEqual([client.call("HGET", "hash", "entry 7").value, client.call("SADD", "set", "entry 8").value,
                          client.call("ZRANK", "zset", "entry 9").value], [b"7", 0, 11])


if __name__ == "__main__":
    real_nodes.main()
