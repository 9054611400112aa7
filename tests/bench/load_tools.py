# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the programs that send the load. Each run returns requests per second, and fails if a reply is an error."""

import csv
import re
from pathlib import Path

from peer_servers import HOST, ask, output_of

VALUE = "v" * 100


def valkey_benchmark(programs, port, command, keys, requests, *options):
    """`;` separates the commands of a sequence, and `__rand_int__` becomes a number below `keys`."""
    text = output_of(programs / "valkey-benchmark", "-h", HOST, "-p", str(port), "-r", str(keys), "-n", str(requests),
                     "--csv", *options, "--", *command)
    return float(list(csv.reader(text.splitlines()))[-1][1])


def timed_redis(programs, port, command, keys, seconds, pipeline=1, connections=32):
    """Returns a function for one run. The tool takes a number of requests, so short runs first find that number."""
    packet = pipeline * (command.count(";") + 1)
    packets = 1

    def run():
        nonlocal packets
        while True:
            sent = packets
            rate = valkey_benchmark(programs, port, command, keys, sent * packet,
                                    "-c", str(connections), "-P", str(pipeline))
            packets = max(2, int(min(30 * sent, rate * seconds / packet)))
            if sent > 1 and sent * packet / rate > seconds / 2:
                return rate

    return run


def wrk(seconds, url, kind, connections=32):
    """`kind` is the argument of http.lua."""
    text = output_of("wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "-s", Path(__file__).with_name("http.lua"),
                     url, "--", kind)
    rate, failed = text.rpartition("#")[2].split()
    if failed != "0":
        raise RuntimeError(f"{failed} requests failed")
    return float(rate)


def h2load(directory, seconds, url, body, *options):
    """Sends only one request if `seconds` is None."""
    (directory / "h2load.body").write_bytes(body)
    text = output_of("h2load", *(["-D", f"{round(seconds * 1000)}ms"] if seconds else ["-n", "1"]),
                     *(["-d", directory / "h2load.body"] if body else []), *options, url)
    if not re.search(r" 0 failed, 0 errored.*\n.* [1-9]\d* 2xx, 0 3xx, 0 4xx, 0 5xx", text):
        raise RuntimeError("h2load: " + " ".join(re.findall(r"^(?:requests|status codes):.*", text, re.MULTILINE)))
    return float(re.search(r"([\d.]+) req/s", text)[1])


def http(directory, seconds, url, request, body="", connections=64):
    """`request` is a method and a target."""
    method, target = request.split()
    kind = "merge-patch+json" if method == "PATCH" else "x-ndjson" if "batch" in target else "json"
    return h2load(directory, seconds, url + target, body.encode(), "--h1", "-c", str(connections),
                  "-H", f":method: {method}", *(["-H", f"content-type: application/{kind}"] if body else []))


def protobuf(*fields):
    """Encodes the fields 1, 2, ... of a message. Each is a text, bytes, a number or None."""
    def varint(number):
        return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)

    def encode(number, field):
        if isinstance(field, int):
            return varint(number << 3) + varint(field)
        data = field.encode() if isinstance(field, str) else field
        return varint(number << 3 | 2) + varint(len(data)) + data

    return b"".join(encode(number, field) for number, field in enumerate(fields, 1) if field is not None)


def grpc(directory, seconds, url, method, message, in_flight=64):
    """h2load does not see the errors of gRPC, so this reads etcd's own counts of them."""
    def errors():
        counts = re.findall(r'^grpc_server_handled_total{grpc_code="(\w+)".* (\S+)$',
                            ask(url + "/metrics", read=lambda response: response.read().decode()), re.MULTILINE)
        return sum(float(count) for code, count in counts if code != "OK")

    before = errors()
    rate = h2load(directory, seconds, f"{url}/etcdserverpb.{method}", len(message).to_bytes(5, "big") + message,
                  "-c", "1", "-m", str(in_flight), "-H", "content-type: application/grpc", "-H", "te: trailers")
    if errors() - before > 2 * in_flight:  # The end of this run and of the last one cancels requests.
        raise RuntimeError("etcd has refused requests")
    return rate
