#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the REST API with other servers on their own protocols. Values have 100 bytes.

etcd     three nodes each, 64 requests in flight for one key, h2load for both. etcd gets gRPC at its leader.
         All processes share the machine
nginx    GET at one node against a fixed answer. The server has one core, and wrk another, with 32 connections
redis    synced PUT at one node against SET with `appendfsync always`, in the same way
memory   resident memory right after a million keys of 16 bytes were loaded
latency  one client of three nodes each, against a put of etcd at its leader (not run by default)
before   `w=quorum` on three nodes against the program given with --before (not run by default)

With --publish, the results replace the first table of docs/benchmarks.md and its picture.
Needs Linux, two cores, etcd-server, nghttp2-client, nginx, redis-server, redis-tools and wrk.
"""

import argparse
import contextlib
import json
import re
import signal
import statistics
import subprocess
import sys
import urllib.request
from pathlib import Path

from counters import CLIENT_CORE, SERVER_CORE, on_core, start, take_port
from partitions import VALUE, Cluster, result_of, spread, wait_until, wrk
from publishing import DOCS, replace_block
from redis_protocol import HOST, SET, Connection, benchmark, start_redis

BODY = json.dumps({"value": VALUE})
IN_FLIGHT = 64


def h2load(directory, url, body, *options):
    """Returns the requests per second of a run of two seconds, and their p99 in ms."""
    log, data = directory / "h2load.log", directory / "h2load.body"
    log.unlink(missing_ok=True)
    data.write_bytes(body)
    text = subprocess.check_output(["h2load", "-D", "2", f"--log-file={log}", *(["-d", data] if body else []),
                                    *options, url], text=True)
    if not re.search(r" 0 failed, 0 errored.*\n.* 0 3xx, 0 4xx, 0 5xx", text):
        raise RuntimeError(text)
    times = [int(line.split()[2]) for line in log.read_text().splitlines()]
    return float(re.search(r"([\d.]+) req/s", text)[1]), statistics.quantiles(times, n=100)[-1] / 1000


def rest(cluster, query, body="", in_flight=IN_FLIGHT):
    method = ["-H", ":method: PUT"] if body else ["-H", ":method: POST"] if "add=" in query else []
    url = f"http://{HOST}:{cluster.nodes[0].port}/key/bench{query}"
    return lambda: h2load(cluster.directory, url, body.encode(), "--h1", "-c", str(in_flight), *method)


def grpc(directory, url, method, *fields, in_flight=IN_FLIGHT):
    """Sends a protobuf message whose fields 1, 2, ... are short strings."""
    message = b"".join(bytes([number << 3 | 2, len(field)]) + field.encode() for number, field in enumerate(fields, 1))
    return h2load(directory, f"{url}/etcdserverpb.KV/{method}", len(message).to_bytes(5, "big") + message,
                  "-c", "1", "-m", str(in_flight), "-H", "content-type: application/grpc", "-H", "te: trailers")


def row(what, peer, pairs, ours, theirs):
    """Runs both sides in turns, after one run of each to warm them up. Returns a line of the table."""
    runs = [(ours(), theirs()) for _ in range(pairs + 1)][1:]
    (rate, p99), (peer_rate, peer_p99) = (map(statistics.median, zip(*side)) for side in zip(*runs))
    return (f"| {what} | {peer} | {spread([a[0] / b[0] for a, b in runs])} | {rate:,.0f} and {peer_rate:,.0f} "
            f"| {p99:.1f} and {peer_p99:.1f} |")


def ask(url, path, body):
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url + path, body, 5) as answer:
            return json.load(answer)
    except OSError:
        return {}


def start_etcd(stack, directory):
    """Starts three nodes. Returns a function that finds the URL of their leader."""
    members = [(f"n{i}", *(f"http://127.0.0.1:{take_port()}" for _ in range(2))) for i in range(3)]

    def leader():
        for _, url, _ in members:
            status = ask(url, "/v3/maintenance/status", b"{}")
            if status and status.get("leader") == status["header"]["member_id"]:
                return url

    for name, url, peer_url in members:
        start(stack, "etcd", "--name", name, "--data-dir", directory / name,
              "--listen-client-urls", url, "--advertise-client-urls", url,
              "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls", peer_url,
              "--initial-cluster", ",".join(f"{name}={peer_url}" for name, _, peer_url in members))
    wait_until(leader, "etcd has a leader")
    return leader


def etcd(stack, options):
    cluster = stack.enter_context(Cluster(options.dynakvd, 3))
    leader = start_etcd(stack, cluster.directory)

    def put():
        # h2load does not see the errors of gRPC.
        def revision():
            return int(ask(leader(), "/v3/maintenance/status", b"{}")["header"]["revision"])

        before, result = revision(), grpc(cluster.directory, leader(), "Put", "bench", VALUE)
        if revision() - before < 1.9 * result[0]:
            raise RuntimeError("etcd has refused writes")
        return result

    def get():
        return grpc(cluster.directory, leader(), "Range", "bench")

    yield row("`w=quorum`, three nodes", "etcd", options.pairs, rest(cluster, "?w=quorum", BODY), put)
    yield row("`r=quorum`, three nodes", "etcd", options.pairs, rest(cluster, "?r=quorum"), get)
    yield row("GET, three nodes", "etcd", options.pairs, rest(cluster, ""), get)


def latency(stack, options):
    """Takes the mean of all three nodes, because an update is faster at the home of its key."""
    leader = start_etcd(stack, (puts := stack.enter_context(Cluster(options.dynakvd, 3))).directory)
    counters = stack.enter_context(Cluster(options.dynakvd, 3))
    for what, cluster, query, body in ("PUT", puts, "", BODY), ("An addition", counters, "?add=1", ""):
        times = []
        for _ in range(options.pairs):
            ours = []
            for _ in cluster.nodes:
                cluster.nodes.append(cluster.nodes.pop(0))
                ours.append(1000 / rest(cluster, query, body, 1)()[0])
            times.append((statistics.mean(ours),
                          1000 / grpc(cluster.directory, leader(), "Put", "bench", VALUE, in_flight=1)[0]))
        ours, theirs = map(statistics.median, zip(*times))
        yield f"\n{what} takes {ours:.2f} ms, and a put of etcd {theirs:.2f} ms: {spread([a / b for a, b in times])}."


def before(stack, options):
    sides = [rest(stack.enter_context(Cluster(program, 3)), "?w=quorum", BODY)
             for program in (options.dynakvd, options.before)]
    yield row("`w=quorum`, three nodes", options.before.name, options.pairs, *sides)


def by_wrk(node, path, kind):
    return lambda: result_of(wrk(node, 32, path, kind))[::2]


def nginx(stack, options):
    peer = argparse.Namespace(port=take_port())
    with on_core(SERVER_CORE):
        cluster = stack.enter_context(Cluster(options.dynakvd, 1))
        configuration = cluster.directory / "nginx.conf"
        configuration.write_text(
            "daemon off; master_process off; pid nginx.pid; events {}\n"
            "http { access_log off; keepalive_requests 1000000000; default_type application/json;\n"
            f"server {{ listen {HOST}:{peer.port}; return 200 '{BODY}'; }} }}")
        start(stack, "/usr/sbin/nginx", "-p", cluster.directory, "-e", "stderr", "-c", configuration)
    cluster.nodes[0].ask("PUT", "/key/bench", BODY)
    wait_until(lambda: ask(f"http://{HOST}:{peer.port}", "/", None), "nginx answers")
    with on_core(CLIENT_CORE):
        yield row("GET, one node", "nginx", options.pairs,
                  *(by_wrk(each, "/key/bench", "get") for each in (cluster.nodes[0], peer)))


def redis(stack, options):
    with on_core(SERVER_CORE):
        cluster = stack.enter_context(Cluster(options.dynakvd, 1))
        port = start_redis(stack, cluster.directory)
    with on_core(CLIENT_CORE):
        yield row("synced PUT, one node", "Redis", options.pairs, by_wrk(cluster.nodes[0], "", "put"),
                  lambda: benchmark(port, SET, 1, 100000))


def memory(stack, options):
    keys = 1000000
    cluster = stack.enter_context(Cluster(options.dynakvd, 1))
    connection = Connection(HOST, start_redis(stack, cluster.directory))
    for first in range(0, keys, 1000):
        names = [f"key-{n * 7919 % keys:012}" for n in range(first, first + 1000)]
        cluster.nodes[0].batch({"op": "put", "key": name, "value": VALUE[2:]} for name in names)
        connection.pipeline([["SET", name, VALUE] for name in names])
    stats = cluster.nodes[0].json("/v1/stats")
    if stats["keys"] != keys:
        raise RuntimeError("keys are missing")
    ours = stats["resident_bytes"] / keys
    theirs = int(re.search(rb"used_memory_rss:(\d+)", connection.pipeline([["INFO", "memory"]])[0].value)[1]) / keys
    yield (f"\nRight after a million keys were loaded, each takes {ours:.0f} bytes of memory, and {theirs:.0f} in "
           f"Redis: {ours / theirs:.2f}.")


def publish(lines, pairs):
    replace_block("peers.py", lines, f"{pairs} pairs")
    (DOCS / "pictures/speed.svg").write_bytes(subprocess.check_output([DOCS / "pictures/speed.py"]))


def main():
    parts = {part.__name__: part for part in (etcd, nginx, redis, memory, latency, before)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=lambda text: Path(text).resolve())
    parser.add_argument("parts", nargs="*", default=list(parts)[:-2])
    parser.add_argument("--before", type=lambda text: Path(text).resolve())
    parser.add_argument("--pairs", type=int, default=7)
    parser.add_argument("--publish", action="store_true")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    lines = ["| request | against | ratio of the rates | requests a second | p99 in ms |", "|---" * 5 + "|"]
    print(*lines, sep="\n")
    for name in options.parts:
        with contextlib.ExitStack() as stack:
            for line in parts[name](stack, options):
                print(line, flush=True)
                lines.append(line)
    if options.publish:
        publish(lines, options.pairs)


if __name__ == "__main__":
    main()
