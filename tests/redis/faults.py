#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks SET, INCR, GET and SET NX on three nodes while one at a time is killed or cut off.

Each host has its own clients, and they stay connected to it during a cut. With --sentinel, each host runs Redis and a
Sentinel instead. Its clients ask that Sentinel for the master, and ask again after an error.

Needs Linux, iproute2 and the right to make namespaces. Keeps the logs and requests of a failed run.
"""

import argparse
import itertools
import random
import shutil
import sys
import tempfile
import threading
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from real_nodes import Server, enter_namespaces, start_cluster, wait_until
from resp import Connection
from servers import UNKNOWN, DynaKVHost, SentinelHost

CLIENTS_PER_HOST = 2
ROUND_S = 0.1  # All clients begin a round at the same moment, so even few requests overlap.
FAULTS = [Server.killed, Server.cut_off, Server.cut_partly]
FAULT_SECONDS = [0.5, 1.5, 3, 7, 10]
KINDS = ["SET NX", "SET", "INCR", "GET"]


class Request(NamedTuple):
    start: float
    host: str
    kind: str
    command: tuple
    outcome: str  # done, refused, unknown or unexpected
    reply: object


class Client:
    def __init__(self, host, history):
        self.host = host
        self.history = history
        self.connection = None

    def send(self, kind, *command):
        start = time.monotonic()
        outcome, reply = self.exchange(command)
        request = Request(start, self.host.name, kind, command, outcome, reply)
        self.history.append(request)
        if outcome != "done" and self.connection:
            self.connection.close()
            self.connection = None
        return request

    def exchange(self, command):
        try:
            if not self.connection and (server := self.host.server()):
                self.connection = Connection(server, timeout=20)
            if not self.connection:
                return "refused", "no master"
            reply = self.connection.call(*command)
        except OSError as error:
            return "unknown" if self.connection else "refused", str(error)
        if not reply.is_error():
            return "done", reply.value
        if reply.is_error(*self.host.refusals):
            return "refused", reply.value
        return "unknown" if reply.is_error(UNKNOWN) else "unexpected", reply.value


class Run:
    def __init__(self, hosts):
        self.hosts = hosts
        self.history = []
        self.faults = []
        self.counts = [0]  # The replies to INCR.
        self.stale_reads = []
        self.is_over = threading.Event()

    def send_requests(self, host, name):
        client, chance = Client(host, self.history), random.Random()
        while not self.is_over.wait(ROUND_S - time.monotonic() % ROUND_S):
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

    def strike(self, seconds):
        """Strikes one host at a time, until the time is over and each kind of fault has happened."""
        end = time.monotonic() + seconds
        for fault in itertools.cycle(FAULTS):
            time.sleep(random.uniform(0.5, 2))
            if time.monotonic() > end and len(self.faults) >= len(FAULTS):
                return
            host, start = random.choice(self.hosts), time.monotonic()
            duration_s = random.choice(FAULT_SECONDS)
            with fault(host):
                time.sleep(duration_s)
            self.faults.append((fault.__name__, host.name, start, time.monotonic()))
            host.wait_until_ready()

    def run(self, seconds):
        with ThreadPoolExecutor(len(self.hosts) * CLIENTS_PER_HOST) as pool:
            tasks = [pool.submit(self.send_requests, host, f"client{number}")
                     for number, host in enumerate(self.hosts * CLIENTS_PER_HOST)]
            try:
                self.strike(seconds)
            finally:
                self.is_over.set()
        for task in tasks:
            task.result()

    def read_all(self, host):
        """Returns the final value of each key."""
        keys, values, client = sorted({request.command[1] for request in self.history}), {}, Client(host, [])
        for first in range(0, len(keys), 200):
            some = keys[first:first + 200]
            wait_until(lambda: client.send("MGET", "MGET", *some).outcome == "done", f"{host.name} can read")
            values.update(zip(some, (each.value for each in client.history.pop().reply)))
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
                "reads that lack an acknowledged INCR": self.stale_reads,
                "unexpected replies": [request for request in self.history if request.outcome == "unexpected"]}

    def judge(self, seconds):
        """Prints the result and returns whether the run has passed."""
        print("faults:", dict(Counter(fault[0] for fault in self.faults)))
        problems = ["too few faults"] if len(self.faults) < seconds // 30 else []
        for kind in KINDS:
            requests = [request for request in self.history if request.kind == kind]
            print(f"{kind}:", dict(Counter(request.outcome for request in requests)))
            # A cluster that refuses everything would lose nothing too.
            done = Counter(request.host for request in requests if request.outcome == "done")
            problems += [f"too few {kind} on {host.name}" for host in self.hosts if done[host.name] < max(seconds, 10)]
        for what, examples in self.violations().items():
            print(f"{what}: {len(examples)}")
            problems += [f"{what}, for example {example}" for example in itertools.islice(examples, 1)]
        for problem in problems:
            print(problem)
        return not problems


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path, nargs="?")
    parser.add_argument("--sentinel", action="store_true", help="print what Redis with Sentinel loses, and do not fail")
    parser.add_argument("--seconds", type=int, default=600, help="duration of the faults (600)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="decides the faults (random)")
    options = parser.parse_args()
    if not options.dynakvd and not options.sentinel:
        parser.error("name dynakvd, or use --sentinel")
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
    try:
        run.run(options.seconds)
    finally:
        for name, lines in ("requests", run.history), ("faults", run.faults):
            (directory / name).write_text("".join(f"{line}\n" for line in lines))
    has_passed = run.judge(options.seconds)
    for host in hosts:
        host.check_and_kill()
    if not has_passed and not options.sentinel:
        sys.exit(1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
