#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures one hot counter with 64 clients. Each increment is on disk before its answer.

It compares the REST API of one node with INCR of redis-server with `appendfsync always`. The server has one core, and
the client another. Needs Linux, two cores, wrk, redis-server and redis-tools. The disk is that of TMPDIR.
"""

import argparse
import contextlib
import os
import signal
import statistics
import subprocess
import sys
from pathlib import Path

from partitions import Cluster, result_of, spread, wait_until, wrk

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


def dynakv_rate(node):
    """Returns increments per second. Fails if a request fails, or if the counter lacks one."""
    def value():
        return node.json(COUNTER + "?r=quorum").get("value", 0)

    before = value()
    rate = result_of(wrk(node, CLIENTS, COUNTER + "?add=1", "post"))[0]
    if value() - before < 2 * rate:  # A run takes at least two seconds.
        raise RuntimeError("increments were lost")
    return rate


def compare(program, pairs):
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
            rates = [(dynakv_rate(cluster.nodes[0]), rate()) for _ in range(pairs)]
    ours, theirs = map(statistics.median, zip(*rates))
    print(f"{ours:.0f} to {theirs:.0f} increments a second of Redis: {spread([a / b for a, b in rates])}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("--pairs", type=int, default=7)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    compare(options.dynakvd.resolve(), options.pairs)


if __name__ == "__main__":
    main()
