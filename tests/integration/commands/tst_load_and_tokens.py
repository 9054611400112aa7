# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks a protected cluster who causes its load, what fills it, and which tokens expire."""

import json
import os
import pathlib
import pty
import random
import socket
import ssl
import subprocess
import sys
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent.parent / "support"))
import real_nodes

HOSTS = [address.split(":")[0] for address in real_nodes.ADDRESSES]
KEYS = 100_000


class Client:
    """A connection with the token of NAME.access. Its keys are in Redis database 0."""

    port = None

    def __init__(self, name, host):
        self.token = pathlib.Path(f"{name}.access").read_text().split()[2]
        tls = ssl.create_default_context(cafile=f"{name}.access")
        self.socket = tls.wrap_socket(socket.create_connection((host, self.port)), server_hostname=host)
        self.input = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def get(self, keys):
        """Sends all reads, and then returns their responses."""
        self.socket.sendall("".join(map(self.request, keys)).encode())
        return [self.response() for _ in keys]


class RestClient(Client):
    port = 6660

    def request(self, key):
        return f"GET /key/redis/0/{key} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {self.token}\r\n\r\n"

    def response(self):
        head = dict(line.decode().strip().partition(": ")[::2] for line in iter(self.input.readline, b"\r\n"))
        return self.input.read(int(head["Content-Length"])).decode()


class RedisClient(Client):
    port = 6379

    def __init__(self, name, host):
        super().__init__(name, host)
        self.socket.sendall(f"AUTH {self.token}\r\n".encode())
        self.greeting = self.response()

    def request(self, key):
        return f"GET {key}\r\n"

    def response(self):
        line = self.input.readline().decode()
        return self.input.readline().decode() if line[0] == "$" and line[1] != "-" else line


class LoadAndTokens(real_nodes.NodeTest):
    def run_as(self, name, *arguments):
        result = subprocess.run(["dynakv", *arguments, "--access-file", f"{name}.access"], capture_output=True, text=True)
        return result.stdout + result.stderr

    def make_traffic(self, protocol, hot_key, noisy_token, is_over):
        """The noisy token sends a third of the requests. The hot key gets 3 % of them, but none of its."""
        names = [noisy_token] * 3 + [f"quiet{number}" for number in range(6)]
        clients = [protocol(name, HOSTS[index % 3]) for index, name in enumerate(names)]
        chance = random.Random(1)
        while not is_over.is_set():
            for name, client in zip(names, clients):
                keys = [f"user:{chance.randrange(KEYS)}" for _ in range(19)]
                client.get(keys + [keys[0] if name == noisy_token else hot_key])
        for client in clients:
            client.__exit__()

    def test_top_names_hot_key_and_noisy_token(self):
        self.start_cluster("--redis-port", "6379")
        pathlib.Path("keys.ndjson").write_text(
            "".join(f'{{"key":"redis/0/user:{number}","value":1}}\n' for number in range(KEYS)))
        self.dynakv("import", "keys.ndjson", "--overwrite")
        for name in ["noisy-rest", "noisy-redis"] + [f"quiet{number}" for number in range(6)]:
            self.dynakv("token", f"{name}.access", "--read", "redis/")
        self.dynakv("token", "monitor.access", "--monitor")

        for protocol, name, hot_key in ((RestClient, "rest", "user:4711"), (RedisClient, "redis", "user:815")):
            is_over = threading.Event()
            traffic = threading.Thread(target=self.make_traffic, args=(protocol, hot_key, f"noisy-{name}", is_over))
            traffic.start()
            try:
                time.sleep(5)  # This is the promise. The shares do not depend on the speed of the machine.
                top = json.loads(self.dynakv("top", "--json"))
                text = self.dynakv("top").decode()
                limited = self.run_as("monitor", "top")
            finally:
                is_over.set()
                traffic.join()
            self.assertEqual(top["keys"][0]["key"], f"redis/0/{hot_key}")
            self.assertEqual(top["clients"][0]["token_name"], f"noisy-{name}")
            rates = [each["requests_per_second"] for node in top["nodes"] for each in node["protocols"]
                     if each["protocol"] == name]
            self.assertEqual([rate > 0 for rate in rates], [True] * 3)
            self.assertRegex(text, f"(?s)noisy-{name} .*redis/0/{hot_key}\n")
            self.assertIn(f"noisy-{name}", limited)
            self.assertNotIn("user:", limited)

        usage = json.loads(self.dynakv("usage", "redis/0/", "--json"))
        size = sum(len(f"redis/0/user:{number}1") for number in range(KEYS))
        self.assertEqual(usage["folders"], [{"prefix": "redis/0/user:", "keys": KEYS, "bytes": size}])
        self.assertIn("--monitor", self.run_as("quiet0", "top"))

    def test_top_goes_on_without_a_node(self):
        nodes = self.start_cluster()
        nodes[1].kill()
        nodes[1].wait()
        top = json.loads(self.dynakv("top", "--json"))
        self.assertEqual(["error" in node for node in top["nodes"]], [False, True, False])

    def test_top_refreshes_in_a_terminal(self):
        self.start_cluster(size=1)
        screen, terminal = pty.openpty()
        self.start("dynakv", "top", "--node", real_nodes.ADDRESSES[0], "--access-file", "cluster.secret",
                   stdout=terminal, env=os.environ | {"TERM": "xterm"})
        shown = b""
        while shown.count(b"Busiest keys") < 2:
            shown += os.read(screen, 4096)
        self.assertGreaterEqual(shown.count(b"\x1b[H\x1b[J"), 2)

    def test_tokens_do_not_surprise(self):
        self.start_cluster("--redis-port", "6379")
        self.dynakv("token", "short.access", "--read-all", "--expires", "12s")
        self.dynakv("token", "reader.access", "--read-all")

        def errors_of(name):
            with RestClient(name, HOSTS[1]) as rest, RedisClient(name, HOSTS[1]) as redis:
                return rest.get(["a"])[0], redis.greeting

        def warning():
            """The client uses the second node, and the first one tells of it."""
            errors_of("short")
            return "(short), which expired" in self.run_as("reader", "status", "--node", real_nodes.ADDRESSES[0])

        real_nodes.wait_for(warning)
        for error in errors_of("short"):
            self.assertIn("The token has expired.", error)
        self.assertNotIn("(reader)", self.run_as("reader", "status"))

        self.dynakv("history", "--keep", "3", "config/")
        self.dynakv("put", "config/a", "1")
        self.assertIn("saved 1 key and 1 version", self.run_as("reader", "backup", "all.backup"))
        self.dynakv("revoke", "reader.access")
        for error in errors_of("reader"):
            self.assertIn("The token was revoked.", error)


if __name__ == "__main__":
    real_nodes.main()
