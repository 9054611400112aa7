#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts three nodes of DynaKV, etcd and Redis with Sentinel under the same kill, freeze and rolling restart.

Three clients write new keys with a usual library, and pause for 50 ms after each write. The script prints a Markdown
table of their errors, their times without a successful write, and the acknowledged writes that are lost.
docs/benchmarks.md explains the settings. With --publish, the table replaces the one there.

The stores run at the same time, and each event gets a new cluster. All events take about six minutes.
Needs Linux, the right to make namespaces, and `cmake/install-dependencies.sh failover`.
"""

import argparse
import itertools
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / name) for name in ("tests/support", "tests/redis", "tests/bench", "clients/python")]
from publishing import replace_block, table_head, table_line
from real_nodes import enter_namespaces, start_cluster, wait_until
from stores import HERE, STORES, Etcd

CLIENTS = 3
SETTLE_S = 3  # Duration of the load before and after an event, and between two restarts.
FAULT_S = 40  # Sentinel waits 30 s by default before it starts a failover.
RESTART_ROUNDS = 3
STALL_S = 0.25  # A longer gap between two successful writes counts as stalled time.
COLUMNS = ("event", "store", "errors", "longest gap in s", "stalled in s", "lost writes")


class Writer:
    """A client process, and the outcomes of its writes."""

    def __init__(self, command, log_path):
        self.keys, self.times, self.errors = set(), [], Counter()
        with open(log_path, "a") as log:
            self.process = subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=log)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            outcome, _, text = line.strip().partition(" ")
            if outcome == "ok":
                self.keys.add(text)
                self.times.append(time.monotonic())
            else:
                self.errors[re.sub(r"[\d.]+:\d+", "NODE", text)[:100]] += 1

    def check_running(self):
        if self.process.poll() is not None:
            raise RuntimeError(f"a client ended with code {self.process.returncode}")

    def wait_for_success(self):
        count = len(self.keys)
        wait_until(lambda: self.check_running() or len(self.keys) > count, "a client writes")

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()

    def gaps(self):
        return [later - earlier for earlier, later in itertools.pairwise(self.times)]


def kill(host):
    with host.killed():
        time.sleep(FAULT_S)


def freeze(host):
    with host.paused():
        time.sleep(FAULT_S)


def restart(store):
    """Restarts the leader last, so that each round has only one change of the leader."""
    for _ in range(RESTART_ROUNDS):
        for host in reversed(store.leader_first()):
            if host is store.leader():
                store.hand_over(host)
            with host.terminated():
                pass
            store.wait_until_healthy()
            time.sleep(SETTLE_S)


EVENTS = {
    "kill": ("leader killed", lambda store: kill(store.leader_first()[0])),
    "freeze": ("leader frozen", lambda store: freeze(store.leader_first()[0])),
    "kill-follower": ("follower killed", lambda store: kill(store.leader_first()[-1])),
    "freeze-follower": ("follower frozen", lambda store: freeze(store.leader_first()[-1])),
    "restart": ("rolling restarts", restart),
}


def measure(store, event, directory):
    """Returns the cells of COLUMNS for one event, from before the fault until all nodes are healthy again."""
    title, strike = EVENTS[event]
    with ExitStack() as stack:
        for host in store.hosts:
            stack.callback(host.kill)
        start_cluster(store.hosts)
        store.wait_until_healthy()
        endpoints = [f"{host.address}:{store.port}" for host in store.hosts]
        writers = []
        for number in range(CLIENTS):
            writers.append(Writer([*store.writer, f"client{number}/", *endpoints], directory / "clients.log"))
            stack.callback(writers[-1].stop)
            writers[-1].wait_for_success()
        time.sleep(SETTLE_S)
        strike(store)
        store.wait_until_healthy()
        time.sleep(SETTLE_S)
        for writer in writers:
            writer.wait_for_success()  # This closes its last gap.
            writer.stop()
        lost = set().union(*(writer.keys for writer in writers)) - store.keys()
    errors = sum((writer.errors for writer in writers), Counter())
    details = "".join(f"\n    {count} x {text}" for text, count in errors.most_common(3))
    sys.stderr.write(f"{store.name}, {title}: {sum(len(writer.keys) for writer in writers):,} writes{details}\n")
    longest_s = max(max(writer.gaps()) for writer in writers)
    stalled_s = max(sum(gap for gap in writer.gaps() if gap > STALL_S) for writer in writers)
    return title, store.name, f"{errors.total():,}", f"{longest_s:.1f}", f"{stalled_s:.1f}", len(lost)


def publish(rows_by_store):
    """Each store gets one line, with the stalled time and the errors of each event."""
    lines = table_head("store", *(title for title, _ in EVENTS.values()), "lost writes")
    for rows in rows_by_store:
        cells = [f"{stalled_s} ({errors})" for _, _, errors, _, stalled_s, _ in rows]
        lines.append(table_line(rows[0][1], *cells, sum(row[-1] for row in rows)))
    replace_block("availability/peers.py", lines)


def build_etcd_writer(directory):
    """Builds the client from the Go sources that Debian has installed."""
    program = directory / "etcd_writer"
    subprocess.run(["go", "build", "-o", program, HERE / "etcd_writer.go"], check=True,
                   env={**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"})
    return program


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=lambda text: Path(text).resolve())
    parser.add_argument("--stores", nargs="+", choices=STORES, default=list(STORES), help="the stores to run (all)")
    parser.add_argument("--events", nargs="+", choices=EVENTS, default=list(EVENTS), help="the events to run (all)")
    parser.add_argument("--publish", action="store_true", help="replace the table in docs/benchmarks.md")
    options = parser.parse_args()
    if options.publish and (options.stores != list(STORES) or options.events != list(EVENTS)):
        parser.error("--publish needs all stores and events")
    enter_namespaces()
    os.environ["NO_PROXY"] = "*"  # Otherwise, etcd and its clients would use a proxy that they cannot reach.
    directory = options.directory = Path(tempfile.mkdtemp(prefix="dynakv-peers."))
    print(f"logs: {directory}\n", file=sys.stderr)
    if any(issubclass(STORES[name], Etcd) for name in options.stores):
        options.etcd_writer = build_etcd_writer(directory)
    clusters = [{event: STORES[name](options) for event in options.events} for name in options.stores]

    def measure_events(stores):
        return [measure(store, event, directory) for event, store in stores.items()]

    with ThreadPoolExecutor(len(clusters)) as pool:
        rows_by_store = list(pool.map(measure_events, clusters))
    rows = itertools.chain(*zip(*rows_by_store))
    print("", *table_head(*COLUMNS), *itertools.starmap(table_line, rows), sep="\n")
    if options.publish:
        publish(rows_by_store)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
