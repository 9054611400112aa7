#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks SET, INCR, GET and SET NX on three nodes while one at a time is killed or cut off.

Each host has its own clients, and they stay connected to it during a cut. With --sentinel, each host runs Redis and a
Sentinel instead. Its clients ask that Sentinel for the master, and ask again after an error.

Needs Linux, iproute2 and the right to make namespaces. Keeps the logs and requests of a failed run.
"""

import argparse
import random
import shutil
import sys
import tempfile
import time
from collections import Counter, defaultdict
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from faulty_run import ROUND_S, Client, FaultyRun
from real_nodes import Server, enter_namespaces, start_cluster
from servers import DynaKVHost, SentinelHost, newest_redis


class Run(FaultyRun):
    fault_kinds = [Server.killed, Server.cut_off, Server.cut_partly]
    request_kinds = ["SET NX", "SET", "INCR", "GET"]

    def __init__(self, hosts):
        super().__init__(hosts)
        self.counts = [0]  # The replies to INCR.
        self.stale_reads = []

    def send_requests(self, host, name):
        client, chance = Client(host, self.history), random.Random()
        while self.wait_for_round():
            now = round(time.monotonic() / ROUND_S)
            # Older keys show what a fault has left behind.
            age = 0 if chance.random() < 0.7 else chance.randrange(150)
            client.send("SET NX", "SET", f"lock:{now - age}", f"{name}:{now}", "NX")
            client.send("SET", "SET", f"{name}:{time.monotonic_ns()}", now)
            if (write := client.send("INCR", "INCR", "counter")).outcome == "done":
                self.counts.append(write.reply)
            acknowledged = max(self.counts[-20:])
            if (read := client.send("GET", "GET", "counter")).outcome == "done" and int(read.reply or 0) < acknowledged:
                self.stale_reads.append(read)

    def read_all(self, host):
        """Returns the final value of each key."""
        keys, values, client = sorted({request.command[1] for request in self.history}), {}, Client(host, [])
        for first in range(0, len(keys), 200):
            some = keys[first:first + 200]
            values.update(zip(some, (each.value for each in client.send_until_done("MGET", *some).reply)))
        return values

    def violations(self):
        """Returns the examples for each broken promise."""
        writes = defaultdict(list)
        for request in self.history:
            if request.kind in ("SET", "SET NX"):
                writes[request.command[1]].append(request)
        increments = Counter(request.outcome for request in self.history if request.kind == "INCR")
        least, most = increments["done"], increments["done"] + increments["unknown"]
        lost, invented, shared, counters = set(), set(), set(), set()
        for values in map(self.read_all, self.hosts):
            counters.add(int(values["counter"] or 0))
            for key, requests in writes.items():
                winners = [str(each.command[2]).encode() for each in requests if each.reply == b"OK"]
                unknown = [str(each.command[2]).encode() for each in requests if each.outcome == "unknown"]
                if len(winners) > 1:
                    shared.add(key)
                elif winners and values[key] != winners[0]:
                    lost.add(key)
                elif not winners and values[key] not in (None, *unknown):
                    invented.add(key)
        print("counter:", *counters, f"after {least} acknowledged and {most - least} unknown increments")
        return {"acknowledged SETs that are lost": lost,
                "refused SETs that were stored": invented,
                "keys with two winners of SET NX": shared,
                "counters outside of their bounds": [count for count in counters if not least <= count <= most],
                "numbers that INCR returned twice": [n for n, times in Counter(self.counts).items() if times > 1],
                "reads that lack an acknowledged INCR": self.stale_reads}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path, nargs="?")
    parser.add_argument("--sentinel", action="store_true", help="print what Redis with Sentinel loses, and do not fail")
    parser.add_argument("--seconds", type=int, default=600, help="duration of the faults (600)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="decides the faults (random)")
    options = parser.parse_args()
    if not options.dynakvd and not options.sentinel:
        parser.error("name dynakvd, or use --sentinel")
    if options.sentinel:
        newest_redis()
    enter_namespaces()
    random.seed(options.seed)
    directory = Path(tempfile.mkdtemp(prefix="dynakv-faults."))
    print(f"seed {options.seed}, logs, requests and faults: {directory}", flush=True)
    if options.sentinel:
        hosts = SentinelHost.make_three(directory)
    else:
        hosts = [DynaKVHost(options.dynakvd, directory) for _ in range(3)]
    start_cluster(hosts)
    run = Run(hosts)
    run.run(options.seconds, directory)
    has_passed = run.judge(options.seconds, least_done=max(options.seconds, 10))
    for host in hosts:
        host.check_and_kill()
    if not has_passed and not options.sentinel:
        sys.exit(1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
