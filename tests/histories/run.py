#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that real nodes are linearizable while a minority is killed, cut off, paused or wiped.
Plain reads and lists must have each acknowledged write, or the mark `DynaKV-Stale`.

Needs Linux, iproute2 and the right to make namespaces. Keeps the logs and histories of a failed run.
"""

import argparse
import random
import shutil
import sys
import tempfile
import threading
import time
from collections import Counter, defaultdict
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from checker import ABSENT, check_examples
from clients import COUNTERS, Client, Request, random_request, violation
from plain import PlainClients
from real_nodes import Node, enter_namespaces, start_cluster, wait_until

CLIENTS = 8
PLAIN_CLIENTS = 4
BURST_S = 0.2  # All clients begin a burst at the same moment, so even few requests overlap.
KEY_S = 1.5  # Time until the clients go on to a new key.
SHORT_FAULTS = [Node.killed, Node.paused, Node.cut_off, Node.cut_partly]
WIPES = [Node.wiped, Node.wiped_and_forgotten]


class Run:
    def __init__(self, hosts):
        self.hosts = hosts
        self.healthy = list(hosts)
        self.healthy_lock = threading.Lock()
        self.history = []
        self.plain = PlainClients(hosts)
        self.faults = []
        self.start = time.monotonic()
        self.is_over = threading.Event()

    def send_requests(self):
        client = Client(self.hosts, self.history)
        versions = {}
        while not self.is_over.wait(BURST_S - time.monotonic() % BURST_S):
            newest = int((time.monotonic() - self.start) / KEY_S)
            # Older keys show what a fault has left behind.
            age = 0 if random.random() < 0.7 else int(random.expovariate(0.15))
            key = f"k{max(newest - age, 0)}"
            for _ in range(4):
                request = client.send(random_request(key, versions.get(key, ABSENT)))
                if request.outcome in ("done", "mismatch"):
                    versions[key] = request.version
            counter = COUNTERS[newest % len(COUNTERS)]
            for _ in range(2):
                client.send(Request(counter, random.choice(["POST", "POST", "POST", "GET"])))

    def strike(self, faults):
        """Strikes one host at a time. A host counts as faulty until its node is ready again."""
        waiting = []
        while not self.is_over.wait(random.uniform(0.2, 2)):
            waiting = waiting or random.sample(faults, len(faults))
            fault = waiting.pop()
            with self.healthy_lock:
                host = self.healthy.pop(random.randrange(len(self.healthy)))
            start = time.monotonic()
            with fault(host):
                time.sleep(random.choice([0.1, 0.5, 1.5, 3, 7]))
            end = time.monotonic()
            host.wait_until_ready()
            if fault in WIPES:
                host.wait_for_its_share()
            self.faults.append((fault.__name__, f"{host.name} {start:.4f} {end:.4f}, ready {time.monotonic():.4f}"))
            self.healthy.append(host)

    def run(self, seconds):
        minority = (len(self.hosts) - 1) // 2
        with ThreadPoolExecutor(CLIENTS + PLAIN_CLIENTS + minority) as pool:
            tasks = [pool.submit(self.send_requests) for _ in range(CLIENTS)]
            tasks += [pool.submit(self.plain.run, self.is_over) for _ in range(PLAIN_CLIENTS)]
            # Only one thread wipes, because members must change one at a time.
            tasks.append(pool.submit(self.strike, SHORT_FAULTS * 3 + WIPES))
            tasks += [pool.submit(self.strike, SHORT_FAULTS) for _ in range(minority - 1)]
            try:
                wait(tasks, seconds, FIRST_EXCEPTION)
            finally:
                self.is_over.set()
        for task in tasks:
            task.result()
        client = Client(self.hosts, self.history)
        for key in {request.key for request in self.history}:
            wait_until(lambda: client.send(Request(key, "GET")).outcome == "done", f"{key} can be read")
        for host in self.hosts:
            host.check_and_kill()

    def save(self, directory):
        self.history.sort(key=lambda request: request.start)
        (directory / "requests").write_text("".join(f"{request}\n" for request in self.history))
        (directory / "faults").write_text("".join(f"{name} {text}\n" for name, text in self.faults))

    def judge(self):
        """Prints the result and returns whether the run has passed."""
        by_key = defaultdict(list)
        for request in self.history:
            by_key[request.key].append(request)
        violations = list(filter(None, map(violation, by_key.values())))
        problems = violations + self.plain.problems()
        print("plain requests:", dict(self.plain.counts))
        print("faults:", dict(Counter(name for name, _ in self.faults)))
        for method in ("GET", "PUT", "DELETE", "PATCH", "POST"):
            outcomes = Counter(request.outcome for request in self.history if request.method == method)
            print(f"{method}:", dict(outcomes))
            if outcomes["unexpected"]:
                problems.append(f"{method} got unexpected answers")
            # A cluster that refuses everything would be linearizable too.
            if not outcomes["done"] or outcomes["done"] + outcomes["mismatch"] < outcomes.total() / 4:
                problems.append(f"{method} failed too often")
        print(*problems, f"{len(violations)} of {len(by_key)} keys are not linearizable", sep="\n")
        return not problems


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("--seconds", type=int, default=600, help="duration of the faults (600)")
    parser.add_argument("--nodes", type=int, default=5, choices=range(3, 8), help="number of nodes (5)")
    options = parser.parse_args()
    enter_namespaces()
    check_examples()
    directory = Path(tempfile.mkdtemp(prefix="dynakv-histories."))
    print(f"logs, requests and faults: {directory}", flush=True)
    hosts = [Node(directory, program=options.dynakvd.resolve()) for _ in range(options.nodes)]
    start_cluster(hosts)
    run = Run(hosts)
    try:
        run.run(options.seconds)
    finally:
        run.save(directory)
    if not run.judge():
        sys.exit(1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
