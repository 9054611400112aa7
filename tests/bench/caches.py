#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the rate of transactions without and with watched caches of the Go client, in interleaved runs.

Each transaction moves an amount between two random accounts, and each cache watches all accounts. It fails if a cache
shows a part of a transaction or an older value, or ends with other values than the cluster.

Real caches run on other machines, but these take processor time from the nodes. So it also prints the transactions for
each second of the nodes' processor time. Needs Linux and Go.
"""

import argparse
import contextlib
import os
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from real_nodes import LocalCluster

WARM_UP_SECONDS = 2  # A node claims its slots, and the pause of a cache grows.


class Run(NamedTuple):
    rate: float
    node_cores: float  # Processor seconds for each second, summed over all nodes.
    cache_cores: float

    def __str__(self) -> str:
        return f"{self.rate:.0f}/s, nodes {self.node_cores:.2f} cores, caches {self.cache_cores:.2f} cores"


def cpu_seconds(*pids: int) -> float:
    stats = [Path(f"/proc/{pid}/stat").read_text().split() for pid in pids]
    return sum(int(fields[13]) + int(fields[14]) for fields in stats) / os.sysconf("SC_CLK_TCK")


class Bench:
    def __init__(self, cluster: LocalCluster, options: argparse.Namespace) -> None:
        self.options, self.program = options, cluster.directory / "caches"
        self.urls = [node.url for node in cluster.nodes]
        self.pids = [node.process.pid for node in cluster.nodes]
        subprocess.run(["go", "build", "-buildvcs=false", "-o", self.program, "./caches"],
                       cwd=Path(__file__).with_name("loops"), check=True)

    def transfer(self, seconds: float) -> float:
        numbers = map(str, [self.options.clients, self.options.keys, seconds])
        return float(subprocess.check_output([self.program, "transfer", *numbers, *self.urls]))

    def run(self, *cache_pids: int) -> Run:
        self.transfer(WARM_UP_SECONDS)
        start, nodes, caches = time.monotonic(), cpu_seconds(*self.pids), cpu_seconds(*cache_pids)
        rate = self.transfer(self.options.seconds)
        took = time.monotonic() - start
        return Run(rate, (cpu_seconds(*self.pids) - nodes) / took, (cpu_seconds(*cache_pids) - caches) / took)

    @contextlib.contextmanager
    def caches(self) -> Iterator[int]:
        """Yields the id of their process."""
        with subprocess.Popen([self.program, "watch", str(self.options.caches), *self.urls], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            try:
                if not process.stdout or not process.stdout.readline():
                    raise RuntimeError("the caches were not loaded")
                yield process.pid
                start, states = time.monotonic(), process.communicate()[0]
                if process.returncode:
                    raise RuntimeError("a cache was wrong")
                print(f"  each cache showed {float(states):.0f} states, and all equalled the cluster "
                      f"{time.monotonic() - start:.1f} s after the last transaction")
            finally:
                process.kill()

    def pair(self) -> tuple[Run, Run]:
        without = self.run()
        with self.caches() as pid:
            watched = self.run(pid)
            print(f"  without: {without}; with: {watched}", flush=True)
        return without, watched


def spread(ratios: list[float]) -> str:
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("--nodes", type=int, nargs="+", default=[3, 5], help="sizes of the cluster (default: 3 5)")
    for name, default in {"caches": 100, "clients": 12, "keys": 200, "pairs": 7, "seconds": 5}.items():
        parser.add_argument(f"--{name}", type=int, default=default, help="(default: %(default)s)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    for size in options.nodes:
        with LocalCluster(options.dynakvd.resolve(), size) as cluster:
            print(f"{size} nodes:", flush=True)
            bench = Bench(cluster, options)
            pairs = [bench.pair() for _ in range(options.pairs)]
        print(f"  share of the rate that remains with {options.caches} caches:",
              spread([watched.rate / without.rate for without, watched in pairs]))
        print("  the same for each second of the nodes' processor time:",
              spread([watched.rate / watched.node_cores / (without.rate / without.node_cores)
                      for without, watched in pairs]), flush=True)


if __name__ == "__main__":
    main()
