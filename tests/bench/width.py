#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the whole width of DynaKV beside its peers, and prints the worst ratio first.

The name of each row begins with its part:

redis:    each family of commands on one node, against Redis and Valkey with `appendfsync always`
cluster:  some of those commands on three nodes, against one Redis
collections: a million entries in one key against Redis, and a queue with that backlog against an empty one
channels: publish/subscribe on three nodes, against one Redis
queues:   BullMQ and waiting workers on three nodes, against one Redis with `appendfsync always`
rest:     the routes on three nodes, against etcd's gRPC
watch:    the events of the watch stream on three nodes, against etcd's watch
transactions: MSET and a script on three and five nodes against etcd, and on one node against Redis
node:     REST on one node against nginx and Redis, and the memory of a key
task:     the command line on three nodes, against loading the same keys through /v1/batch
library:  the clients for Python, JavaScript and Go, against h2load

A ratio is DynaKV to the peer: above 1 is better for rates, and below 1 for times and sizes. Rows without a peer come
last. Left out is whatever changes the members or the access of a cluster.

Needs Linux, two cores, micromamba and `cmake/install-dependencies.sh width`. The disk is that of TMPDIR, and
DYNAKV_BENCH_PORT is the first of about 100 ports. BullMQ is the one that tests/redis/run.sh installs.
"""

import argparse
import contextlib
import signal
import sys
import time
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("support", "redis")]
import width_channels
import width_collections
import width_libraries
import width_node
import width_queues
import width_redis
import width_rest
import width_tasks
import width_transactions
import width_watch
from width_report import full_table, publish
from width_results import Bench

PARTS = [width_redis, width_collections, width_channels, width_queues, width_rest, width_watch, width_transactions,
         width_node, width_tasks, width_libraries]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for program in "dynakvd", "dynakv":
        parser.add_argument(program, type=lambda text: Path(text).resolve())
    parser.add_argument("--rows", default="", metavar="PATTERN", help="a regular expression for the names of the rows")
    parser.add_argument("--pairs", type=int, default=3, metavar="N", help="runs of each side, which take turns (3)")
    parser.add_argument("--seconds", type=float, default=0.25, metavar="S", help="usual duration of a run (0.25)")
    parser.add_argument("--scale", type=float, default=1, help="factor for the numbers of keys, to try the script (1)")
    parser.add_argument("--alone", action="store_true",
                        help="run the rows `transactions:` without peers, and print the command of each load")
    parser.add_argument("--publish", action="store_true", help="replace the tables in docs/benchmarks.md")
    options = parser.parse_args()
    if options.publish and (options.rows or options.scale != 1 or options.alone or options.pairs < 3):
        parser.error("--publish needs all rows, all keys, the peers and three pairs")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    bench = Bench(options)
    try:
        for part in PARTS:
            begin = time.monotonic()
            with contextlib.ExitStack() as stack:
                part.measure(bench, stack)
            print(f"{part.__name__} took {time.monotonic() - begin:.0f} s", file=sys.stderr)
    finally:
        print(*full_table(bench.results.values()), sep="\n")
    if bench.failures:
        sys.exit("\n".join(f"{name} has failed: {error}" for name, error in bench.failures.items()))
    if not bench.results:
        sys.exit("no row has such a name")
    if options.publish:
        publish(bench.results.values())


if __name__ == "__main__":
    main()
