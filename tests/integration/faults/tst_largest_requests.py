# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs each command and each route with its largest and its most repeated arguments, under a cap on memory."""

import contextlib
import json
import pathlib
import re
import resource
import socket
import ssl
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import real_nodes
from largest_commands import VALUE_BYTES, VALUES, Row, command, names, rows_of
from largest_routes import DOCUMENT, SMALL_OBJECT, Request, lines, requests_of

ADDRESS = real_nodes.ADDRESSES[0]
HOST = ADDRESS.split(":")[0]
DATA_BYTES = 32 * VALUE_BYTES
MEMORY_BYTES = DATA_BYTES + (160 << 20)  # What docs/operations.md asks for.
STACK_BYTES = 128 << 20  # The cap also counts the unused stacks of the threads.
CLIENTS = 2
CROWD = 2000
# A row that gets one of these errors has not reached the work of its command.
MISTAKE = re.compile(rb"(?:^|\r\n)-(?:WRONGTYPE|ERR (?:syntax|wrong number|unknown command|Protocol error)).*")
# The last reply of a connection whose command does not fit beside that of another client.
NO_SPACE = b"-TRYAGAIN too many large commands and replies are under way; nothing was changed\r\n"


def encode(row: Row) -> bytes:
    return b"".join(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
                    for words in row)


def read_until(client: socket.socket, end: bytes) -> bytes:
    """Also returns if the node closes the connection."""
    data = bytearray()
    while not data.endswith(end) and (part := client.recv(1 << 20)):
        data += part
    return bytes(data)


def exchange(wire: bytes) -> bytes:
    """Returns all replies to the commands in `wire`."""
    with socket.create_connection((HOST, 6379), 300) as client:
        client.sendall(wire + b"quit\r\n")
        return read_until(client, b"never")


def send(method: str, request: Request) -> tuple[int, bytes]:
    with contextlib.closing(HTTPConnection(ADDRESS, timeout=300)) as connection:
        headers = {} if request.body is None else {"Content-Type": request.content_type}
        # The node may refuse a body before it has read all of it.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            connection.request(method, request.target, request.body, headers)
        response = connection.getresponse()
        is_endless = request.target.startswith(("/v1/watch", "/v1/channels"))
        return response.status, b"" if is_endless else response.read()


class LargestRequests(real_nodes.NodeTest):
    def start_capped(self, secret: str | None = None) -> None:
        self.node = self.start_node(
            ADDRESS, "--redis-port", "6379", "--max-memory", str(DATA_BYTES), "--max-value-bytes", str(VALUE_BYTES),
            "--http-threads", str(CLIENTS), "--max-connections", str(3 * CROWD), "--durability", "memory",
            secret=secret, prefix=["prlimit", f"--data={MEMORY_BYTES + STACK_BYTES}"])
        real_nodes.wait_until(lambda: real_nodes.node.run_dynakv(ADDRESS, "health", secret=secret).returncode == 0,
                              "the node is ready")

    def memory(self, field: str) -> int:
        return int(pathlib.Path(f"/proc/{self.node.pid}/status").read_text().split(f"{field}:")[1].split()[0]) << 10

    @contextlib.contextmanager
    def measured(self, what: str, bytes_max: int = MEMORY_BYTES) -> Iterator[None]:
        """Fails if the node ends in this block, or if it has more memory than `bytes_max` at any moment."""
        pathlib.Path(f"/proc/{self.node.pid}/clear_refs").write_text("5")
        start = time.monotonic()
        try:
            yield
        finally:
            self.assertIsNone(self.node.poll(), f"{what} has ended the node")
        peak = self.memory("VmHWM")
        print(f"{peak >> 20:4} MiB {time.monotonic() - start:5.2f} s  {what}", flush=True)
        with self.subTest(what):
            self.assertLess(peak, bytes_max)

    def change(self, method: str, request: Request) -> None:
        real_nodes.wait_for(lambda: send(method, request)[0], 200)

    def store(self, name: str) -> None:
        content_type, body = VALUES[name]
        self.change("PUT", Request(f"/key/redis/0/{name}", body, content_type))

    def test_each_command(self) -> None:
        self.start_capped()
        all_commands = [name.decode() for name in exchange(b"command list\r\n").split(b"\r\n")[2:-2:2]]
        self.assertIn("zunionstore", all_commands)
        intact: set[str] = set()
        for name in all_commands:
            rows = rows_of(name)
            self.assertTrue(rows, f"largest_commands.py has no row for {name}")
            only_reads = b"+readonly" in exchange(encode([command(f"command info {name}")]))
            for row in rows:
                words = {word for each in row for word in each[:20]}
                keys = {key for key in VALUES if key.encode() in words or "eval" in name or name in ("scan", "keys")}
                for key in keys - intact:
                    self.store(key)
                wire = encode(row)
                with self.measured(b" ".join(word[:12] for word in row[0][:5]).decode()), ThreadPoolExecutor() as pool:
                    for replies in pool.map(exchange, [wire] * CLIENTS):
                        self.assertIsNone(MISTAKE.search(replies), name)
                        self.assertTrue(replies.endswith((b"+OK\r\n", NO_SPACE)), replies[-200:])
                intact = intact | keys if only_reads else set() if name.startswith("flush") else intact - keys
                exchange(b"del new other\r\n")

    def test_each_route(self) -> None:
        self.start_capped()
        self.change("POST", Request(f"/v1/admin/history?prefix={DOCUMENT}&keep=2"))
        long_keys = lines(*({"op": "put", "key": f"long/{name:\1<1000}/", "value": 1} for name in names(1000)))
        self.store("list")
        for path, methods in json.loads(send("GET", Request("/openapi.json"))[1])["paths"].items():
            for method in [method.upper() for method in methods if method != "parameters"]:
                requests = requests_of(method, path)
                self.assertTrue(requests, f"largest_routes.py has no request for {method} {path}")
                if any(request.status for request in requests):
                    self.store("text")
                    self.change("PUT", Request(f"/key/{DOCUMENT}", b'{"value":%s}' % SMALL_OBJECT))
                if path in ("/v1/keys", "/v1/usage"):
                    self.change("POST", Request("/v1/batch", long_keys, "application/x-ndjson"))
                for request in requests:
                    what = f"{method} {request.target[:50]} {(request.body or b'')[:40]!r}"
                    with self.measured(what), ThreadPoolExecutor() as pool:
                        for status, body in pool.map(send, [method] * CLIENTS, [request] * CLIENTS):
                            self.assertIn(status, (request.status or status, 413, 503), f"{what}: {body[:300]!r}")

    def connect(self, port: int = 6379) -> socket.socket:
        """Returns a client for which the system buffers little."""
        client = socket.socket()
        self.addCleanup(client.close)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.settimeout(300)
        client.connect((HOST, port))
        return client

    def subscribe(self, client: socket.socket, *words: bytes) -> None:
        client.sendall(encode([list(words)]))
        read_until(client, b":%d\r\n" % (len(words) - 1))

    def test_subscribers_share_a_message(self) -> None:
        self.start_capped()
        crowd = [self.connect() for _ in range(CROWD)]
        for number, client in enumerate(crowd):
            self.subscribe(client, *([b"subscribe", b"news"] if number % 2 else [b"psubscribe", b"news*"]))
        message = b"m" * 200_000 + b"end"
        with self.measured("PUBLISH", self.memory("VmRSS") + CROWD * 16_000):
            self.assertEqual(exchange(encode([[b"publish", b"news", message]])), b":%d\r\n+OK\r\n" % CROWD)
            for client in crowd:
                self.assertTrue(client.recv(1, socket.MSG_PEEK))
        for client in crowd[:2]:
            self.assertTrue(read_until(client, b"end\r\n").endswith(b"$200003\r\n%s\r\n" % message))

    def test_slow_subscriber_gets_all_through_tls(self) -> None:
        self.start_capped(real_nodes.testcase.SECRET)
        self.dynakv("token", "client.access", "--write-all")
        token = pathlib.Path("client.access").read_bytes().split()[2]
        tls = ssl.create_default_context(cafile="client.access")
        subscriber, publisher = (tls.wrap_socket(self.connect(), server_hostname=HOST) for _ in range(2))
        for client in subscriber, publisher:
            self.addCleanup(client.close)
            client.sendall(encode([[b"auth", token]]))
            read_until(client, b"+OK\r\n")
        self.subscribe(subscriber, b"subscribe", b"news")
        messages = [b"%d " % number * (number * 97 % 5000 + 1) for number in range(600)]
        for message in messages:
            publisher.sendall(encode([[b"publish", b"news", message]]))
            self.assertEqual(read_until(publisher, b"\r\n"), b":1\r\n")
        subscriber.sendall(b"ping last\r\n")
        expected = encode([*([b"message", b"news", message] for message in messages), [b"pong", b"last"]])
        self.assertTrue(read_until(subscriber, b"last\r\n") == expected)

    def test_many_clients_list_many_channels(self) -> None:
        self.start_capped()
        self.subscribe(self.connect(), *command("subscribe CHANNELS")[:5001])
        crowd = [self.connect() for _ in range(100)]
        with self.measured("PUBSUB CHANNELS"):
            for client in crowd:
                client.sendall(b"pubsub channels\r\n")
            for client in crowd:
                self.assertIn(client.recv(5), (b"*5000", b"-TRYA"))

    def test_watches_that_read_nothing(self) -> None:
        self.start_capped()
        for client in [self.connect(6660) for _ in range(CROWD)]:
            client.sendall(b"GET /v1/watch?values HTTP/1.1\r\nHost: %s\r\n\r\n" % HOST.encode())
            self.assertEqual(client.recv(12), b"HTTP/1.1 200")
        # Each line of a value gets a prefix in its event.
        value = b'{"value":[%s]}' % (b"\n" * 60_000)
        with self.measured("watches"):
            for number in range(3):
                self.change("PUT", Request(f"/key/{number}", value))
            real_nodes.wait_until(lambda: self.watch_events() >= CROWD, "each watch has an event")

    def watch_events(self) -> int:
        found = re.search(rb"\ndynakv_watch_events_total (\d+)", send("GET", Request("/metrics"))[1])
        return int(found[1]) if found else 0


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    real_nodes.main()
