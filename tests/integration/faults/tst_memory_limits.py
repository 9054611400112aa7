# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends many large requests with several tokens to a nearly full node, under each kind of memory limit."""

import contextlib
import json
import os
import pathlib
import socket
import ssl
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import real_nodes
from real_nodes import ADDRESSES

HOST = ADDRESSES[0].split(":")[0]
LIMIT = 256 << 20
CLIENTS, TOKENS, KEYS = 400, 4, 12
VALUE = b"v" * 1_000_000


def command(*words):
    words = [word if isinstance(word, bytes) else word.encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def name(number):
    return f"big{number % KEYS}"


# Each returns the request of a client: a command of Redis, or the line and the body of a REST request.
LOADS = {
    "RENAME": lambda n: command("RENAME", name(n), name(n + 1)),
    "WATCH": lambda n: command("WATCH", name(n)),
    "MGET": lambda n: command("MGET", *map(name, range(KEYS))),
    "SET": lambda n: command("SET", name(n), VALUE),
    "history": lambda n: ("GET /v1/history?key=kept&values=true", b""),
    "restored": lambda n: ("GET /v1/restored?prefix=" + "a" * 1024, b""),
    "PUT": lambda n: (f"PUT /key/redis/0/{name(n)}?raw", VALUE),
    "FLUSHDB": lambda n: command("FLUSHDB"),
}


class MemoryLimits(real_nodes.NodeTest):
    def start_limited(self, *prefix):
        """Starts a cluster whose first node is limited, and fills about 80 of its 96 MiB for data."""
        options = *ADDRESSES, "--redis-port", "6379"
        self.node = self.start_node(ADDRESSES[0], *options, prefix=prefix)
        for address in ADDRESSES[1:]:
            self.start_node(address, *options)
        self.dynakv("status", "--wait", "2m")
        self.tokens = []
        for number in range(TOKENS):
            self.dynakv("token", f"{number}.access", "--write-all")
            self.tokens.append(pathlib.Path(f"{number}.access").read_text().split()[2])
        self.tls = ssl.create_default_context(cafile="0.access")
        self.dynakv("history", "--keep", "2", "kept")
        self.store([("kept", VALUE.decode()), *((f"fill/{n}", "v" * 4000) for n in range(15_000)),
                    *((f"redis/0/{n:0900}", 1) for n in range(1000))])

    def store(self, pairs):
        pathlib.Path("keys").write_text("".join(json.dumps({"key": key, "value": value}) for key, value in pairs))
        self.dynakv("import", "keys", "--overwrite")

    def send_all(self, load):
        """Returns when each client has the start of its answer, or has lost its connection."""
        is_redis = isinstance(load(0), bytes)

        def connect(number):
            plain = socket.create_connection((HOST, 6379 if is_redis else 6660), 120)
            client = stack.enter_context(self.tls.wrap_socket(plain, server_hostname=HOST))
            token = self.tokens[number % TOKENS]
            client.sendall(command("AUTH", token) if is_redis else request(token, "HEAD /version", b""))
            client.recv(4096)
            return client

        def request(token, line, body):
            head = f"{line} HTTP/1.1\r\nHost: {HOST}\r\nAuthorization: Bearer {token}\r\nContent-Length: {len(body)}"
            return head.encode() + b"\r\n\r\n" + body

        def send(number):
            with contextlib.suppress(OSError):
                token = self.tokens[number % TOKENS]
                clients[number].sendall(load(number) if is_redis else request(token, *load(number)))

        with contextlib.ExitStack() as stack, ThreadPoolExecutor(48) as pool:
            clients = [connect(number) for number in range(CLIENTS)]
            list(pool.map(send, range(CLIENTS)))
            for client in clients:
                with contextlib.suppress(OSError):
                    client.recv(1)

    def run_loads(self, *loads, peak_max):
        for load in loads:
            self.store((f"redis/0/{name(n)}", VALUE.decode()) for n in range(KEYS))
            self.send_all(LOADS[load])
            self.assertIsNone(self.node.poll(), load)
            status = pathlib.Path(f"/proc/{self.node.pid}/status").read_text()
            peak = int(status.split("VmHWM:")[1].split()[0]) << 10
            print(f"{peak >> 20} MiB after {load}")
            self.assertLess(peak, peak_max, load)

    def test_container(self):
        subprocess.check_call(["mount", "-t", "tmpfs", "none", "/sys/fs/cgroup"])
        self.addCleanup(subprocess.check_call, ["umount", "/sys/fs/cgroup"])
        os.mkdir("/sys/fs/cgroup/memory")
        for file in "memory.max", "memory/memory.limit_in_bytes":
            pathlib.Path("/sys/fs/cgroup", file).write_text(str(LIMIT))
        self.start_limited()
        self.run_loads(*LOADS, peak_max=LIMIT)

    def test_address_space(self):
        self.start_limited("prlimit", f"--as={2 * LIMIT}")
        self.run_loads("RENAME", "PUT", peak_max=2 * LIMIT)

    def test_data_segment(self):
        self.start_limited("prlimit", f"--data={2 * LIMIT}")
        self.run_loads("MGET", "PUT", peak_max=2 * LIMIT)


if __name__ == "__main__":
    real_nodes.main()
