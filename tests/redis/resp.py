# SPDX-License-Identifier: GPL-3.0-or-later
"""A small client for RESP2 and RESP3. It keeps the type of each reply, which real clients hide."""

import socket
from typing import NamedTuple

PORT = 6379


class Reply(NamedTuple):
    kind: str  # The first byte of the reply, such as "+" or "$".
    value: object  # Bytes, an integer, a list of replies, or None. A map is a list of names and values.

    def is_error(self, *starts):
        return self.kind == "-" and self.value.startswith(starts or b"")

    def __repr__(self):
        return f"{self.kind}{self.value!r}"


def to_bytes(word):
    return word if isinstance(word, bytes) else str(word).encode()


def encode(command):
    return b"*%d\r\n" % len(command) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in map(to_bytes, command))


class Connection:
    def __init__(self, host, port=PORT, timeout=120, tls=None):
        self.socket = socket.create_connection((host, port), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname=host)
        self.input = self.socket.makefile("rb")

    def close(self):
        self.input.close()
        self.socket.close()

    def read(self):
        line = self.input.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server closed the connection")
        kind, text = chr(line[0]), line[1:-2]
        if kind in "+-,#(_":
            return Reply(kind, text)
        number = int(text)
        if kind == ":":
            return Reply(kind, number)
        if number == -1:
            return Reply(kind, None)
        if kind in "*~%":
            return Reply(kind, [self.read() for _ in range(number * 2 if kind == "%" else number)])
        text = self.input.read(number + 2)
        if text[number:] != b"\r\n":
            raise ConnectionError("a string is incomplete")
        return Reply(kind, text[:number])

    def pipeline(self, commands):
        self.socket.sendall(b"".join(map(encode, commands)))
        return [self.read() for _ in commands]

    def call(self, *command):
        return self.pipeline([command])[0]


def ask(host, port, *command):
    """Sends one command on a new connection. Returns the value of the reply, or None after a failure."""
    try:
        connection = Connection(host, port, timeout=10)
        try:
            reply = connection.call(*command)
        finally:
            connection.close()
    except OSError:
        return None
    return None if reply.is_error() else reply.value
