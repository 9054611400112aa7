# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs programs with real Redis clients. Each gets the URLs of two nodes, and the certificate in REDIS_CA."""

import json
import os
import pathlib
import re
import ssl
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "support")]
import real_nodes
from real_nodes import ADDRESSES, wait_for
from resp import PORT, Connection, ask

HOSTS = [address.split(":")[0] for address in ADDRESSES]
DEBIAN_PYTHON = "/usr/bin/python3"  # Another Python does not find the packages of Debian.
OK = "+", b"OK"


class ClientTests:
    urls = [f"redis://{host}:{PORT}/0" for host in HOSTS]

    def wait_for_servers(self):
        for host in HOSTS:
            wait_for(lambda: ask(host, PORT, "SET", "ready", 1) and ask(host, PORT, "GET", "ready"), b"1")

    def run_program(self, interpreter, name):
        environment = {**os.environ, "NODE_PATH": str(real_nodes.ROOT / "build/redis/node_modules"),
                       "REDIS_CA": os.path.abspath("app.access")}
        subprocess.run([interpreter, HERE / name, *self.urls[1:]], env=environment, check=True, timeout=300)

    def test_redis_py(self):
        self.run_program(DEBIAN_PYTHON, "redis_py.py")

    def test_django_cache(self):
        self.run_program(DEBIAN_PYTHON, "django_cache.py")

    def test_hash_sessions(self):
        self.run_program(DEBIAN_PYTHON, "hash_sessions.py")

    def test_symfony_locks(self):
        self.run_program("php", "symfony_locks.php")

    def test_launchdarkly(self):
        self.run_program("node", "launchdarkly.cjs")

    def test_php_sessions(self):
        self.run_program("php", "sessions.php")

    def test_rails_cache(self):
        self.run_program("ruby", "rails_cache.rb")

    def test_node_clients(self):
        self.run_program("node", "node_clients.cjs")


class Redis(ClientTests, real_nodes.NodeTest):
    """Shows that the programs expect only what Redis does."""

    def setUp(self):
        super().setUp()
        self.start("redis-server", "--bind", *HOSTS, "--protected-mode", "no", "--save", "", stdout=subprocess.DEVNULL)
        self.wait_for_servers()


class OpenCluster(ClientTests, real_nodes.NodeTest):
    def setUp(self):
        super().setUp()
        for address in ADDRESSES:
            self.start_node(address, *ADDRESSES, "--redis-port", str(PORT), secret=None)
        self.wait_for_servers()


class ProtectedCluster(ClientTests, real_nodes.NodeTest):
    def setUp(self):
        super().setUp()
        self.start_cluster("--redis-port", str(PORT))
        self.password = self.token("app", "--write", "redis/0/")
        self.urls = [f"rediss://:{self.password}@{host}:{PORT}/0" for host in HOSTS]
        for host in HOSTS:
            connection = self.connect(self.password, host)
            wait_for(lambda: connection.pipeline([["SET", "ready", 1], ["GET", "ready"]]), [OK, ("$", b"1")])

    def token(self, name, *rights):
        self.dynakv("token", f"{name}.access", *rights)
        return re.search(r"Bearer (\S+)", pathlib.Path(f"{name}.access").read_text())[1]

    def connect(self, password=None, host=HOSTS[1]):
        connection = Connection(host, tls=ssl.create_default_context(cafile="app.access"))
        self.addCleanup(connection.close)
        if password:
            self.assertEqual(connection.call("AUTH", password), OK)
        return connection

    def assert_error(self, reply, code):
        self.assertTrue(reply.is_error(code), reply)

    def test_commands_need_valid_token(self):
        self.assertIsNone(ask(HOSTS[1], PORT, "AUTH", self.password), "the node accepts a token without TLS")
        for command in "GET ready", "SET a 1", "KEYS *", "EVAL return 0", "INFO", "HELLO 3":
            self.assert_error(self.connect().call(*command.split()), b"NOAUTH")
        for login in ["AUTH"], ["AUTH", "default"], ["HELLO", 3, "AUTH", "default"]:
            connection = self.connect()
            self.assert_error(connection.call(*login, self.password[:-4] + "AAAA"), b"WRONGPASS")
            self.assert_error(connection.call("GET", "ready"), b"NOAUTH")
            self.assertFalse(connection.call(*login, self.password).is_error())
            self.assertEqual(connection.call("GET", "ready").value, b"1")
            connection.call("RESET")
            self.assert_error(connection.call("GET", "ready"), b"NOAUTH")

    def test_token_command_prints_what_client_needs(self):
        lines = self.dynakv("token", "shop.access", "--write", "redis/0/").decode().partition("CA file:\n")[2]
        self.assertEqual(subprocess.check_output(["sh", "-ec", lines]), b"PONG\n")

    def test_metrics_count_commands(self):
        self.connect(self.password).call("STRLEN", "ready")
        self.token("m", "--monitor")
        text = subprocess.check_output(["curl", "-sf", "--noproxy", "*", "--cacert", "m.access", "-H", "@m.access",
                                        f"https://{HOSTS[1]}:6660/metrics"])
        self.assertIn(b'dynakv_redis_commands_total{command="strlen"} 1\n', text)

    def test_reader_changes_nothing(self):
        reader = self.connect(self.token("reader", "--read", "redis/0/"))
        for command in "SET ready 2", "DEL ready", "INCR ready", "GETDEL ready", "GETEX ready PXAT 1", "FLUSHDB":
            self.assert_error(reader.call(*command.split()), b"NOPERM")
        for command in "HSET h a 1", "SPOP s", "ZPOPMIN z", "LPOP l", "RENAME ready other", "MSETNX a 1":
            self.assert_error(reader.call(*command.split()), b"NOPERM")
        self.assertTrue(reader.call("EVAL", "return redis.call('DEL', KEYS[1])", 1, "ready").is_error())
        self.assertTrue(reader.pipeline([["MULTI"], ["DEL", "ready"], ["EXEC"]])[-1].is_error())
        self.assertEqual(reader.call("GET", "ready").value, b"1")

    def test_token_is_limited_to_its_prefix(self):
        limited = self.connect(self.token("limited", "--write", "redis/0/own:"))
        self.assertEqual(limited.call("SET", "own:a", 1), OK)
        for command in "GET ready", "MGET own:a ready", "MSET own:a 2 ready 2", "WATCH ready", "FLUSHDB", "FLUSHALL":
            self.assert_error(limited.call(*command.split()), b"NOPERM")
        for command in "RENAME own:a ready", "RENAME ready own:b", "HGETALL ready":
            self.assert_error(limited.call(*command.split()), b"NOPERM")
        transaction = [["MULTI"], ["SET", "own:a", 2], ["SET", "ready", 2], ["EXEC"]]
        self.assertTrue(limited.pipeline(transaction)[-1].is_error())
        self.assertTrue(limited.call("EVAL", "return redis.call('GET', KEYS[2])", 2, "own:a", "ready").is_error())
        for command in ["KEYS", "*"], ["SCAN", 0, "COUNT", 100000]:
            self.assertNotIn("ready", repr(limited.call(*command)))
        self.assertEqual(limited.call("GET", "own:a").value, b"1")
        self.assert_error(limited.pipeline([["SELECT", 1], ["SET", "own:a", 1]])[-1], b"NOPERM")

    def test_rights_count_for_each_key_of_transaction(self):
        limited = self.connect(self.token("limited", "--write", "redis/0/own:", "--read", "redis/0/ready"))
        self.assertEqual(limited.call("COPY", "ready", "own:a"), (":", 1))
        self.assertEqual(limited.call("EVAL", "return redis.call('GET', 'ready')", 1, "own:a").value, b"1")
        transaction = [["WATCH", "ready"], ["MULTI"], ["SET", "own:b", 2], ["EXEC"]]
        self.assertEqual(limited.pipeline(transaction)[-1].value, [OK])
        for command in ("COPY own:b ready REPLACE", "COPY other own:c", "COPY own:a own:a DB 1", "RENAMENX ready own:c",
                        "SMOVE ready own:c 1", "LMOVE own:c ready LEFT LEFT", "MSETNX own:c 1 other 1",
                        "SUNIONSTORE ready own:c", "ZUNIONSTORE own:c 2 own:d other", "SINTERCARD 2 own:c other"):
            self.assert_error(limited.call(*command.split()), b"NOPERM")
        for call in "'SET', 'ready', 2", "'GET', 'other'", "'RENAME', 'own:b', 'ready'":
            for keys in [0], [1, "own:a"]:
                self.assert_error(limited.call("EVAL", f"return redis.call({call})", *keys), b"NOPERM")
        values = limited.call("MGET", "ready", "own:a", "own:b", "own:c").value
        self.assertEqual([each.value for each in values], [b"1", b"1", b"2", None])

    def test_database_is_key_prefix(self):
        admin = self.connect(self.token("admin", "--unlimited"))
        self.dynakv("put", "config/color", "red")
        self.dynakv("put", "redis/3/color", "blue")
        self.assertEqual(admin.pipeline([["SELECT", 3], ["GET", "color"], ["INCRBY", "visits", 7]]),
                         [OK, ("$", b"blue"), (":", 7)])
        self.assertEqual(json.loads(self.dynakv("get", "redis/3/visits")), 7)
        self.assertEqual(admin.pipeline([["FLUSHALL"], ["GET", "color"]]), [OK, ("$", None)])
        self.assertEqual(self.dynakv("get", "config/color").strip(), b"red")

    def test_revoked_token_loses_its_connection(self):
        connection = self.connect(self.password)
        self.dynakv("revoke", "app.access")
        self.assertRaises((ConnectionError, ssl.SSLError), connection.read)
        self.assert_error(self.connect().call("AUTH", self.password), b"WRONGPASS")

    def test_expired_token_loses_its_connection(self):
        for seconds in 2, 10, 60:  # On a busy machine, a token can expire before its first use.
            password = self.token(f"short{seconds}", "--write-all", "--expires", f"{seconds}s")
            connection = self.connect()
            if connection.call("AUTH", password) == OK:
                break
        self.assertRaises((ConnectionError, ssl.SSLError), connection.read)
        self.assert_error(self.connect().call("AUTH", password), b"WRONGPASS")


real_nodes.main()
