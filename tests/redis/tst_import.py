# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports a real Redis with `dynakv import`, and reads each key from both."""

import os
import pathlib
import random
import re
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import real_nodes
from real_nodes import ADDRESSES, wait_for
from resp import PORT, Connection, ask

NODE, REDIS = "10.0.0.1", "10.0.0.4"
URL = f"redis://{REDIS}"
PASSWORD = "pa55/w@rd"
IN_2100_MS = 4102444800000
READS = {b"string": ["GET"], b"hash": ["HGETALL"], b"set": ["SMEMBERS"], b"list": ["LRANGE", 0, -1],
         b"zset": ["ZRANGE", 0, -1, "WITHSCORES"], b"none": ["EXISTS"]}
# Strings that could change on their way through JSON.
TRICKY = [b"", b"0", b"-0", b"1.10", b"1e999", b" 1", b"true", b"null", b'"text"', b'{"a": 1}', b'{\n"a":\r\n1}',
          b'{"a":1,"a":2}', b"[1] ", b"[" * 64 + b"]" * 64, b"base64:AA==", b"\0", b"\r\n", b"\xed\xa0\x80",
          "grüße".encode(), b"a/../b?c#%20"]
SCORES = ["inf", "-inf", 0, 1, -1, 0.1, 1e300, 5e-324, 2**53, 1767225600123]


def random_bytes(rng):
    return rng.choice([rng.choice(TRICKY), rng.randbytes(rng.randrange(40)), b"word%d" % rng.randrange(10**6)])


def random_write(rng, name):
    entries = range(2000 if rng.random() < 0.001 else rng.randint(1, 8))
    kind = rng.choice(["SET", "HSET", "SADD", "RPUSH", "ZADD"])
    if kind == "SET":
        return [kind, name, random_bytes(rng)]
    if kind == "ZADD":
        scores = (rng.choice([rng.choice(SCORES), rng.uniform(-1e6, 1e6)]) for _ in entries)
        return [kind, name, *(word for score in scores for word in (score, random_bytes(rng)))]
    return [kind, name, *(random_bytes(rng) for _ in entries for _ in range(2 if kind == "HSET" else 1))]


def run_all(connection, commands):
    replies = []
    for start in range(0, len(commands), 500):
        replies += connection.pipeline(commands[start:start + 500])
    errors = [reply for reply in replies if reply.is_error()]
    assert not errors, errors[0]
    return [reply.value for reply in replies]


def comparable(kind, value):
    if not isinstance(value, list):
        return value
    words = [reply.value for reply in value]
    if kind == b"hash":
        return sorted(zip(words[::2], words[1::2]))
    if kind == b"zset":
        return list(zip(words[::2], map(float, words[1::2])))
    return sorted(words) if kind == b"set" else words


def read_database(connection, database):
    """Returns the type, the value and the expiry of each key."""
    connection.call("SELECT", database)
    names, cursor = [], None
    while cursor != b"0":
        cursor, page = (reply.value for reply in connection.call("SCAN", cursor or 0, "COUNT", 1000).value)
        names += [reply.value for reply in page]
    kinds = run_all(connection, [["TYPE", name] for name in names])
    values = run_all(connection, [[READS[kind][0], name, *READS[kind][1:]] for name, kind in zip(names, kinds)])
    expiries = run_all(connection, [["PEXPIRETIME", name] for name in names])
    return {name: (kind, comparable(kind, value), expiry)
            for name, kind, value, expiry in zip(names, kinds, values, expiries)}


class Import(real_nodes.NodeTest):
    def start_servers(self, *redis_options, node_options=()):
        self.start_node(ADDRESSES[0], "--redis-port", str(PORT), "--durability", "os", *node_options, secret=None)
        self.start("redis-server", "--bind", REDIS, "--protected-mode", "no", "--save", "", "--databases", "32",
                   *redis_options, stdout=subprocess.DEVNULL)
        for host in NODE, REDIS:
            wait_for(lambda: ask(host, PORT, "INFO") is not None)
        wait_for(lambda: ask(NODE, PORT, "DBSIZE"), 0)
        self.node, self.redis = Connection(NODE), Connection(REDIS)
        self.addCleanup(self.node.close)
        self.addCleanup(self.redis.close)

    def run_import(self, code, *arguments, password=""):
        """Expects the exit code, and returns all output."""
        run = subprocess.run(["dynakv", "import", *arguments, "--node", ADDRESSES[0]], text=True, timeout=600,
                             env={**os.environ, "REDISCLI_AUTH": password}, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT)
        self.assertEqual(run.returncode, code, run.stdout)
        self.assertNotIn(PASSWORD[:4], run.stdout)
        return run.stdout

    def assert_same(self, *databases):
        for database in databases:
            expected, actual = read_database(self.redis, database), read_database(self.node, database)
            for name in expected.keys() | actual.keys():
                # assertEqual() needs minutes to show the difference of large values.
                if actual.get(name) != expected.get(name):
                    self.fail(f"{name} is {actual.get(name)!r:.500}, not {expected.get(name)!r:.500}")

    def names(self, database=0):
        return set(read_database(self.node, database))

    def test_every_key_reads_the_same(self):
        self.start_servers()
        rng = random.Random(97)
        for database, count in (0, 90000), (1, 9000), (15, 1000):
            names = [b"", *(b"%d:" % number + random_bytes(rng) for number in range(1, count))]
            run_all(self.redis, [["SELECT", database], *(random_write(rng, name) for name in names),
                                 *(["PEXPIREAT", name, IN_2100_MS + rng.randrange(10**9)] for name in names[::3])])
        changes = re.search(rb"rdb_changes_since_last_save:\d+\r", self.redis.call("INFO").value)[0]
        preview = self.run_import(10, URL, "--dry-run")
        self.assertIn("100000 to create", preview)
        self.assertEqual(self.names(), set())
        first = self.run_import(0, URL, "--overwrite")
        self.assertIn(": 100000 written, 0 left behind", first)
        self.assertIn(changes, self.redis.call("INFO").value)
        self.assert_same(0, 1, 15)

        second = self.run_import(0, URL, "--overwrite")
        self.assertIn(": 0 written, 100000 unchanged", second)
        print("\n" + preview + first + second)
        run_all(self.redis, [["SELECT", 15], ["PERSIST", ""], ["DEL", names[1], names[2]], ["HSET", names[1], "a", 1],
                             ["SET", "new", 1]])
        self.assertIn(": 3 written, 1 deleted, 99997 unchanged",
                      self.run_import(0, URL, "--overwrite", "--prefix", "redis/", "--prune", "--yes"))
        self.assert_same(15)
        self.run_import(0, URL + "/15", "--dry-run")

    def test_keys_that_cannot_be_copied_are_named_and_not_pruned(self):
        self.start_servers()
        left = {b"string", b"hash"}
        run_all(self.node, [["SET", name, "old"] for name in [*left, "gone"]])
        run_all(self.redis, [["SET", "string", b"x" * (2**20 + 1)], ["HSET", "hash", "a", b"x" * 2**21],
                             ["SET", "n" * 1016, 1], ["SET", "n" * 1015, b"x" * 2**20], ["SELECT", 16],
                             ["SET", "high", 1]])
        options = URL, "--overwrite", "--prefix", "redis/", "--prune", "--yes"
        preview = self.run_import(1, *options, "--dry-run")
        for text in ["redis/16/high: the database is above 15", "the name has more than",
                     "2 keys cannot be copied: the value is larger", "delete redis/0/gone\n",
                     "1 to create, 0 to change, 1 to delete"]:
            self.assertIn(text, preview)
        self.assertIn("1 written, 1 deleted, 4 left behind", self.run_import(1, *options))
        self.assertEqual(self.names(), left | {b"n" * 1015})
        self.assertIn("the node refused it", self.run_import(1, *options, "--max-value-bytes", "2M"))

    def test_streams_keep_their_groups(self):
        self.start_servers()
        run_all(self.redis, [["XGROUP", "CREATE", "empty", "g", 0, "MKSTREAM"]])
        for name, size in ("small", 9), ("large", 30000):
            run_all(self.redis, [*(["XADD", name, n, "job", b"\xff%d" % n, "", ""] for n in range(1, size)),
                                 *(["XGROUP", "CREATE", name, group, 0] for group in ("h", "g", b"g\0")),
                                 *(["XREADGROUP", "GROUP", "g", who, "COUNT", size // 4, "STREAMS", name, ">"]
                                   for who in ("bob", "ada")), ["XACK", name, "g", 2], ["XDEL", name, 3]])
        self.assertIn(": 3 written, 0 left behind", self.run_import(0, URL, "--overwrite"))
        self.assertIn(": 0 written, 3 unchanged", self.run_import(0, URL, "--overwrite"))
        for name in "empty", "small", "large":
            steps = [["XRANGE", name, "-", "+"], ["XPENDING", name, "g"], ["XINFO", "GROUPS", name],
                     ["XREADGROUP", "GROUP", "g", "ada", "STREAMS", name, 0], ["XADD", name, "30000-*", "a", 1],
                     ["XREADGROUP", "GROUP", "g", "eve", "COUNT", 2, "STREAMS", name, ">"]]
            for step, ours, theirs in zip(steps, self.node.pipeline(steps), self.redis.pipeline(steps)):
                self.assertTrue(ours == theirs, f"{step}: {ours!r:.300} is not {theirs!r:.300}")

    def test_dry_run_names_missing_commands(self):
        self.start_servers()
        run_all(self.redis, [["RPUSH", "a", 1], ["LPOS", "a", 1], ["CLIENT", "ID"]])
        for _ in range(2):  # The second run sees the commands of the first.
            self.assertIn("DynaKV has all commands", self.run_import(10, URL, "--dry-run"))
        run_all(self.redis, [["DUMP", "b"], ["DUMP", "b"], ["CLIENT", "GETREDIR"]])
        self.assertIn("has run: CLIENT GETREDIR (1 call), DUMP (2 calls).", self.run_import(10, URL, "--dry-run"))

    def test_settings_that_are_not_copied_are_named(self):
        self.start_servers("--maxmemory-policy", "allkeys-lru")
        run_all(self.redis, [["SET", "a", 1], ["SELECT", 3], ["SET", "a", 1]])
        self.assertNotIn("not copied", self.run_import(10, URL, "--dry-run"))
        run_all(self.redis, [["CONFIG", "SET", "maxmemory", "64mb", "notify-keyspace-events", "Exm"]])
        for output in self.run_import(10, URL, "--dry-run"), self.run_import(0, URL, "--overwrite"):
            self.assertIn("`dynakv cache redis/0/` and `dynakv cache redis/3/`", output)
            self.assertIn("CONFIG SET notify-keyspace-events 'xE'` to DynaKV, which lacks", output)

    def test_settings_are_named_without_config(self):
        self.start_servers("--maxmemory", "64mb", "--maxmemory-policy", "volatile-lru",
                           "--rename-command", "CONFIG", "")
        run_all(self.redis, [["SET", "a", 1], ["SELECT", 3], ["SET", "a", 1]])
        output = self.run_import(0, URL + "/3", "--overwrite")
        self.assertIn("run `dynakv cache redis/3/ --only-expiring`\n", output)
        self.assertIn("does not tell its notify-keyspace-events", output)

    def test_files_of_redis_say_how_to_load_them(self):
        self.start_servers("--appendonly", "yes")
        run_all(self.redis, [["SET", "a", 1], ["SAVE"]])
        folder = pathlib.Path(self.redis.call("CONFIG", "GET", "dir").value[1].value.decode())
        self.assertIn("as dump.rdb", self.run_import(65, folder / "dump.rdb", "--overwrite"))
        for path in folder / "appendonlydir", *(folder / "appendonlydir").iterdir():
            self.assertIn("--appendonly yes", self.run_import(65, path, "--overwrite"))

    def test_dry_run_says_that_memory_is_short(self):
        self.start_servers(node_options=["--max-memory", "32M"])
        run_all(self.redis, [["SET", number, b"x" * 2**20] for number in range(40)])
        self.assertRegex(self.run_import(1, URL, "--dry-run"), r"needs about 4\d.* not enough")
        self.assertIn("the import is incomplete", self.run_import(75, URL, "--overwrite"))

    def test_options_choose_the_keys(self):
        self.start_servers()
        run_all(self.redis, [["MSET", "a:1", 1, "a:2", 1, "b", 1], ["SELECT", 1], ["SET", "c", 1]])
        run_all(self.node, [["SET", "a:1", "old"], ["SELECT", 2], ["SET", "other", 1]])
        script = self.node.call("SCRIPT", "LOAD", "return 1").value
        self.assertIn("1 written, 1 skipped existing",
                      self.run_import(0, URL, "--only-missing", "--prefix", "redis/0/a:"))
        self.assertEqual(self.names(), {b"a:1", b"a:2"})
        self.assertEqual(self.node.call("GET", "a:1").value, b"old")
        self.run_import(0, URL + "/1", "--overwrite", "--prefix", "redis/", "--prune", "--yes")
        self.assertEqual([self.names(n) for n in range(3)], [{b"a:1", b"a:2"}, {b"c"}, {b"other"}])
        self.run_import(0, URL, "--overwrite", "--prefix", "redis/", "--prune", "--yes")
        self.assert_same(0, 1, 2)
        self.assertEqual(self.node.call("EVALSHA", script, 0).value, 1)
        self.run_import(2, URL, "--overwrite", "--prefix", "a:")

    def test_password_and_read_only_user(self):
        self.start_servers()
        rights = "+@read +select +info +time".split()
        run_all(self.redis, [["HSET", "a", "b", 1], ["SET", "private", 1],
                             ["ACL", "SETUSER", "mover", "on", ">" + PASSWORD, "~*", *rights],
                             ["ACL", "SETUSER", "limited", "on", ">" + PASSWORD, "~a", *rights],
                             ["CONFIG", "SET", "requirepass", PASSWORD]])
        self.assertIn("REDISCLI_AUTH", self.run_import(4, URL, "--dry-run"))
        self.assertIn("does not accept", self.run_import(4, URL, "--dry-run", password=PASSWORD + "x"))
        self.assertIn("passwords are not copied", self.run_import(10, URL, "--dry-run", password=PASSWORD))
        self.run_import(10, f"redis://:{PASSWORD}@{REDIS}", "--dry-run")
        self.run_import(2, "redis", f"redis://:{PASSWORD}@{REDIS}", "--dry-run")
        self.run_import(7, f"redis://:{PASSWORD}@{REDIS}:1", "--dry-run")
        self.assertIn("private: the user has no permission",
                      self.run_import(1, f"redis://limited:{PASSWORD}@{REDIS}", "--dry-run"))
        self.run_import(0, f"redis://mover@{REDIS}", "--overwrite", password=PASSWORD)
        self.assert_same(0)

    def test_tls(self):
        for name in "redis", "other":
            subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={name}",
                            "-addext", f"subjectAltName=IP:{REDIS}", "-keyout", f"{name}.key", "-out", f"{name}.pem"],
                           check=True, capture_output=True)
        self.start_servers("--bind", REDIS, "10.0.0.3", "--tls-port", "6380", "--tls-cert-file", "redis.pem",
                           "--tls-key-file", "redis.key", "--tls-ca-cert-file", "other.pem")
        run_all(self.redis, [["RPUSH", number, b"x" * 500000] for number in range(20)])
        url, trust = f"rediss://{REDIS}:6380", ["--dry-run", "--cacert", "redis.pem"]
        self.run_import(7, url, *trust)
        self.run_import(10, url, *trust, "--cert", "other.pem", "--key", "other.key")
        run_all(self.redis, [["CONFIG", "SET", "tls-auth-clients", "no", "requirepass", PASSWORD]])
        self.assertIn("--cacert", self.run_import(7, url, "--dry-run"))
        self.run_import(7, url, "--dry-run", "--cacert", "other.pem")
        # The certificate does not name this address, but it is exactly the one of the option.
        self.run_import(10, "valkeys://10.0.0.3:6380?db=0", *trust, password=PASSWORD)
        self.run_import(10, url, "--dry-run", "--insecure", password=PASSWORD)
        self.run_import(7, url, "--dry-run", "--insecure", "--cacert", "other.pem", password=PASSWORD)
        self.assertIn("rediss://", self.run_import(7, f"redis://{REDIS}:6380", "--dry-run"))
        self.run_import(0, url, "--overwrite", "--cacert", "redis.pem", password=PASSWORD)
        self.assert_same(0)

    def test_certificate_of_a_ca_needs_the_name(self):
        for name, *issuer in ["ca"], ["redis", "-CA", "ca.pem", "-CAkey", "ca.key"]:
            subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={name}", *issuer,
                            "-keyout", f"{name}.key", "-out", f"{name}.pem"], check=True, capture_output=True)
        self.start_servers("--tls-port", "6380", "--tls-cert-file", "redis.pem", "--tls-key-file", "redis.key",
                           "--tls-auth-clients", "no")
        command = [f"rediss://{REDIS}:6380", "--dry-run", "--cacert", "ca.pem"]
        self.assertIn("--insecure", self.run_import(7, *command))
        self.run_import(0, *command, "--insecure")

    def test_server_without_newer_commands(self):
        self.start_servers("--rename-command", "PEXPIRETIME", "", "--rename-command", "MEMORY", "")
        run_all(self.redis, [["SADD", "a", 1], ["PEXPIREAT", "a", IN_2100_MS]])
        self.run_import(0, URL, "--overwrite")
        self.assertAlmostEqual(self.node.call("PEXPIRETIME", "a").value, IN_2100_MS, delta=600000)

    def test_replica_without_its_primary_is_refused(self):
        self.start_servers()
        run_all(self.node, [["MSET", "credit", 3, "order", "paid"]])
        run_all(self.redis, [["SET", "credit", 10], ["REPLICAOF", REDIS, 1]])
        self.assertIn("lost its primary", self.run_import(4, URL, "--overwrite"))
        self.assertEqual(run_all(self.node, [["GET", "credit"]]), [b"3"])

    def test_hash_with_expiring_field_is_left_behind(self):
        self.start_servers()
        run_all(self.redis, [["HSET", name, "a", 1, "b", 2] for name in ("lasting", "expiring")])
        if self.redis.call("HEXPIRE", "expiring", 86400, "FIELDS", 1, "b").is_error():
            self.skipTest("fields expire from Redis 7.4 on")
        self.assertIn("redis/0/expiring: a field has an expiry", self.run_import(1, URL, "--overwrite"))
        self.assertEqual(self.names(), {b"lasting"})

    def test_redis_cluster_is_refused(self):
        self.start_servers("--cluster-enabled", "yes")
        self.assertIn("Redis Cluster", self.run_import(4, URL, "--overwrite"))


if __name__ == "__main__":
    real_nodes.main()
