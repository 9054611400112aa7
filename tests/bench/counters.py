#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures one hot counter with 64 clients. Each increment is on disk before its answer.

redis   one node against INCR of redis-server with `appendfsync always`. The server has one core, the client another
etcd    three nodes against a compare-and-swap loop at the leader of three etcd nodes, by its HTTP gateway.
        All processes share the machine, and the clients of DynaKV use all three nodes

Needs Linux, two cores, wrk, redis-server, redis-tools and etcd-server. The disk is that of TMPDIR.
"""

import argparse
import contextlib
import json
import os
import signal
import statistics
import subprocess
import sys
import urllib.request
from pathlib import Path

from partitions import LUA, Cluster, result_of, spread, wait_until, wrk

CLIENTS = 64
COUNTER = "/key/counter"
SERVER_CORE, CLIENT_CORE = sorted(os.sched_getaffinity(0))[:2]


@contextlib.contextmanager
def on_core(core):
    """Pins the processes that start in this block."""
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {core})
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


def start(stack, *command):
    process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    stack.callback(process.kill)


def take_port():
    Cluster.next_port += 1
    return Cluster.next_port - 1


def dynakv_rate(cluster):
    """Returns increments per second. Fails if a request fails, or if the counter lacks one."""
    def value():
        return cluster.nodes[0].json(COUNTER + "?r=quorum").get("value", 0)

    before, count = value(), len(cluster.nodes)
    runs = [wrk(node, (CLIENTS + i) // count, COUNTER + "?add=1", "post") for i, node in enumerate(cluster.nodes)]
    rate = sum(result_of(run)[0] for run in runs)
    if value() - before < 2 * rate:  # A run takes at least two seconds.
        raise RuntimeError("increments were lost")
    return rate


def compare(name, pairs, cluster, peer_rate):
    rates = [(dynakv_rate(cluster), peer_rate()) for _ in range(pairs)]
    ours, theirs = map(statistics.median, zip(*rates))
    print(f"  {ours:.0f} to {theirs:.0f} increments a second of {name}: {spread([a / b for a, b in rates])}")


def redis(program, pairs):
    port = str(take_port())

    def rate():
        command = ["redis-benchmark", "-p", port, "-c", str(CLIENTS), "-n", "100000", "--csv", "INCR", "counter"]
        return float(subprocess.check_output(command, text=True).splitlines()[-1].split('","')[1])

    with contextlib.ExitStack() as stack:
        with on_core(SERVER_CORE):
            cluster = stack.enter_context(Cluster(program, 1))
            start(stack, "redis-server", "--bind", "127.0.0.1", "--port", port, "--dir", cluster.directory,
                  "--save", "", "--appendonly", "yes", "--appendfsync", "always")
        wait_until(lambda: b"PONG" in subprocess.run(["redis-cli", "-p", port, "ping"], capture_output=True).stdout,
                   "Redis answers")
        with on_core(CLIENT_CORE):
            compare("Redis", pairs, cluster, rate)


def ask_etcd(url, path, body):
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
            status = ask_etcd(url, "/v3/maintenance/status", b"{}")
            if status and status.get("leader") == status["header"]["member_id"]:
                return url

    for name, url, peer_url in members:
        start(stack, "etcd", "--name", name, "--data-dir", directory / name,
              "--listen-client-urls", url, "--advertise-client-urls", url,
              "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls", peer_url,
              "--initial-cluster", ",".join(f"{name}={peer_url}" for name, _, peer_url in members))
    wait_until(leader, "etcd has a leader")
    return leader


def etcd(program, pairs):
    def rate():
        def writes():
            return int(ask_etcd(url, "/v3/kv/range", b'{"key":"Y291bnRlcg=="}').get("kvs", [{}])[0].get("version", 0))

        url = leader()
        before = writes()
        subprocess.check_output(["wrk", f"-t{CLIENTS}", f"-c{CLIENTS}", "-d2s", "-s", LUA, url, "--", "etcd-count"])
        return (writes() - before) / 2

    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(program, 3))
        leader = start_etcd(stack, cluster.directory)
        compare("etcd", pairs, cluster, rate)


def main():
    parts = {"redis": redis, "etcd": etcd}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--pairs", type=int, default=7)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    for name in options.parts:
        print("==", name, flush=True)
        parts[name](options.dynakvd.resolve(), options.pairs)


if __name__ == "__main__":
    main()
