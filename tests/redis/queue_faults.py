#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks job queues with a backlog on three nodes, while one at a time is killed, frozen or cut off.

The clients stay at one node, and the other two are struck in turn. One MULTI adds a job to each queue. Workers take
them with BRPOP, with BLMOVE and LREM, and with XREADGROUP and XACK. One more list has no backlog, so its workers wait.
Each acknowledged job must arrive exactly once, and no pop or MULTI may fail. SET, LREM and XACK have the budget of
docs/guarantees.md. A pop that has found nothing is printed as a conflict.

With --bullmq, a producer and a worker of BullMQ use Sentinel mode, and every second fault strikes their own node.
A job may then run twice, but none may be lost, and the backlog must drain at the end.

With --sentinel, each host runs Redis and a Sentinel instead. Without --bullmq, the host of the clients never becomes
the master, because no fault would reach the master from then on.

Needs Linux, iproute2, the right to make namespaces, and the BullMQ that run.sh installs. Keeps the logs and requests of
a failed run.
"""

import argparse
import itertools
import json
import random
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter, defaultdict
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from faulty_run import Client, FaultyRun, Request
from real_nodes import Server, enter_namespaces, start_cluster, wait_until
from resp import PORT, Connection
from servers import SENTINEL_PORT, DynaKVHost, SentinelHost, newest_redis

FAULT_KINDS = [Server.killed, Server.paused, Server.cut_off]
QUEUES = ["popped", "moved", "stream", "short"]
NEVER_FAIL = ["MULTI", "BRPOP", "waiting BRPOP", "BLMOVE", "XREADGROUP"]
WITH_BUDGET = ["SET", "LREM", "XACK"]
LONGEST_WAIT_S = 1.5
PAUSE_S = 0.02  # The same for producers and workers, so the backlog stays.
BULK = 1000
READ_GROUP = ["XREADGROUP", "GROUP", "workers", "worker"]


def text_of(job):
    return f"{job:0100}"


def entries_of(read):
    """Returns the id and the job of each entry that XREADGROUP has returned."""
    entries = read.reply[0].value[1].value if read.outcome == "done" else []
    return [(entry.value[0].value, int(entry.value[1].value[1].value)) for entry in entries]


def doubled(arrivals):
    return [job for job, times in Counter(arrivals).items() if times > 1]


class TimedClient(Client):
    def __init__(self, host, history):
        super().__init__(host, history)
        self.longest_waits = defaultdict(float)
        self.errors = []  # Each failed request, and when it ended.

    def record(self, kind, command, exchange):
        request, end = super().record(kind, command, exchange), time.monotonic()
        self.longest_waits[kind] = max(self.longest_waits[kind], end - request.start)
        if request.outcome not in ("done", "conflict"):
            self.errors.append((request, end))
            time.sleep(PAUSE_S)
        return request


class CommandRun(FaultyRun):
    fault_kinds = FAULT_KINDS
    request_kinds = [*NEVER_FAIL, *WITH_BUDGET]

    def __init__(self, hosts, backlog):
        super().__init__(hosts)
        self.home = hosts[-1]
        self.client_hosts = [self.home]
        self.backlog = backlog
        self.numbers = itertools.count(backlog)
        self.acknowledged, self.unknown = set(), set()  # Without the backlog.
        self.arrivals = {queue: [] for queue in QUEUES}
        self.timed_clients = []
        if isinstance(self.home, SentinelHost):
            Connection(self.home.address).call("CONFIG", "SET", "replica-priority", 0)

    def fill(self):
        connection = Connection(self.home.server())
        connection.call("XGROUP", "CREATE", "stream", "workers", 0, "MKSTREAM")
        for first in range(0, self.backlog, BULK):
            jobs = [text_of(job) for job in range(self.backlog)[first:first + BULK]]
            replies = connection.pipeline([["LPUSH", "popped", *jobs], ["LPUSH", "moved", *jobs],
                                           *(["XADD", "stream", "*", "job", job] for job in jobs)])
            if errors := [reply for reply in replies if reply.is_error()]:
                raise RuntimeError(f"the backlog was refused: {errors[0]}")

    def next_victim(self):
        return self.home.others[len(self.faults) % 2]

    def clients(self):
        steps = [self.produce, self.pop, self.move, self.read_group, self.set]
        return [*(partial(self.repeat, step, PAUSE_S) for step in steps),
                partial(self.repeat, partial(self.pop, queue="short", kind="waiting BRPOP"), 0)] * 2

    def repeat(self, step, pause_s):
        client = TimedClient(self.home, self.history)
        self.timed_clients.append(client)
        while not self.is_over.wait(pause_s):
            step(client)

    def produce(self, client):
        text = text_of(job := next(self.numbers))
        outcome = client.send_transaction("MULTI", ["XADD", "stream", "*", "job", text],
                                          *(["LPUSH", queue, text] for queue in QUEUES if queue != "stream")).outcome
        if outcome != "refused":
            (self.acknowledged if outcome == "done" else self.unknown).add(job)

    def pop(self, client, queue="popped", kind="BRPOP"):
        if (pop := client.send(kind, "BRPOP", queue, 1)).outcome == "done":
            self.arrivals[queue].append(int(pop.reply[1].value))

    def move(self, client):
        move = client.send("BLMOVE", "BLMOVE", "moved", "working", "RIGHT", "LEFT", 1)
        if move.outcome == "done" and move.reply:
            self.arrivals["moved"].append(int(move.reply))
            client.send_until_done("LREM", "working", 1, move.reply)

    def read_group(self, client):
        read = client.send("XREADGROUP", *READ_GROUP, "COUNT", 1, "BLOCK", 1000, "STREAMS", "stream", ">")
        for entry, job in entries_of(read):
            self.arrivals["stream"].append(job)
            client.send_until_done("XACK", "stream", "workers", entry)

    def set(self, client):
        client.send("SET", "SET", f"plain:{time.monotonic_ns() % 9973}", "value")

    def drain(self):
        """Takes the rest, and the jobs that were handed out but not acknowledged."""
        client = Client(self.home, [])
        wait_until(self.home.server, "there is a master")

        def take(*command):
            if (request := client.send(command[0], *command)).outcome not in ("done", "conflict"):
                raise RuntimeError(f"the queues do not drain: {request}")
            return request

        for queue, key in ("popped", "popped"), ("short", "short"), ("moved", "moved"), ("moved", "working"):
            while jobs := take("RPOP", key, BULK).reply:
                self.arrivals[queue] += [int(job.value) for job in jobs]
        for start in "0", ">":
            while entries := entries_of(take(*READ_GROUP, "COUNT", BULK, "STREAMS", "stream", start)):
                self.arrivals["stream"] += [job for _, job in entries]
                take("XACK", "stream", "workers", *(entry for entry, _ in entries))

    def errors_beyond_budget(self, client):
        """Each fault excuses one error of a request that was under way during it."""
        unused = [(start, end) for _, _, start, end in self.faults]
        for request, request_end in client.errors:
            if request.kind in WITH_BUDGET:
                if during := [(start, end) for start, end in unused if start <= request_end and request.start <= end]:
                    unused.remove(during[0])
                else:
                    yield request

    def violations(self):
        self.drain()
        waits = {kind: max(client.longest_waits[kind] for client in self.timed_clients) for kind in self.request_kinds}
        print("longest waits:", ", ".join(f"{kind} {wait:.2f} s" for kind, wait in waits.items()))
        print(f"jobs: a backlog of {self.backlog}, {len(self.acknowledged)} acknowledged, {len(self.unknown)} unknown")
        found = {}
        for queue, arrivals in self.arrivals.items():
            expected = self.acknowledged.union(range(0 if queue == "short" else self.backlog))
            found[f"lost jobs of `{queue}`"] = expected.difference(arrivals)
            found[f"doubled jobs of `{queue}`"] = doubled(arrivals)
            found[f"refused jobs that arrived in `{queue}`"] = set(arrivals) - expected - self.unknown
        return {**found,
                "failed pops and MULTIs": [request for client in self.timed_clients for request, _ in client.errors
                                           if request.kind in NEVER_FAIL],
                "errors of other writes beyond the budget": [request for client in self.timed_clients
                                                             for request in self.errors_beyond_budget(client)],
                "other writes that waited too long": [kind for kind in WITH_BUDGET if waits[kind] > LONGEST_WAIT_S]}


class BullMQRun(FaultyRun):
    fault_kinds = FAULT_KINDS
    request_kinds = ["add", "work"]

    def __init__(self, hosts, backlog, directory):
        super().__init__(hosts)
        self.client_hosts = hosts[:1]  # Only a name for the history. The program moves between the hosts.
        self.backlog = backlog
        self.left = None
        self.own_faults = 0
        name, port = ("main", SENTINEL_PORT) if isinstance(hosts[0], SentinelHost) else ("mymaster", PORT)
        connection = {"name": name, "sentinels": [{"host": host.address, "port": port} for host in hosts],
                      "socketTimeout": 5000, "connectTimeout": 1000}
        setup = json.dumps({"connection": connection, "jobs": backlog, "atOnce": 10})
        with open(directory / "bullmq.log", "w") as log:
            self.program = subprocess.Popen(["node", Path(__file__).with_name("queue_jobs.cjs"), "steady", setup],
                                            text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)

    def fill(self):
        if not self.program.stdout.readline().startswith("filled"):
            raise RuntimeError("BullMQ has not added the backlog; see bullmq.log")

    def next_victim(self):
        sockets = subprocess.check_output(["ss", "-Htn", "state", "established"], text=True)
        own = [host for host in self.hosts if f"{host.address}:{PORT}" in sockets]
        victim = random.choice(own if own and len(self.faults) % 2 == 0 else self.hosts)
        self.own_faults += victim in own
        return victim

    def clients(self):
        return [self.read_events, lambda: self.is_over.wait() and self.program.stdin.close()]

    def read_events(self):
        for line in self.program.stdout:
            kind, number, *error = line.split(maxsplit=2)
            if kind == "left":
                self.left = number
            else:
                self.history.append(Request(time.monotonic(), self.hosts[0].name, kind, (int(number),),
                                            "unknown" if error else "done", error))
        if self.program.wait():
            raise RuntimeError(f"BullMQ ended with code {self.program.returncode}; see bullmq.log")

    def violations(self):
        added, worked = ([request for request in self.history if request.kind == kind and request.outcome == "done"]
                         for kind in self.request_kinds)
        arrivals = [request.command[0] for request in worked]
        expected = {*range(self.backlog), *(request.command[0] for request in added)}
        gap = max((later.start - earlier.start for earlier, later in itertools.pairwise(added)), default=0)
        print(f"faults of their own node: {self.own_faults}, longest time without an added job: {gap:.1f} s")
        print(f"the end came {time.monotonic() - self.faults[-1][-1]:.0f} s after the last fault")
        for error, times in Counter(each.reply[0].strip() for each in self.history if each.reply).most_common(3):
            print(f"{times} adds failed with {error}")
        print(f"doubled jobs, which are allowed: {len(doubled(arrivals))} of {len(expected)}")
        return {"lost jobs": expected.difference(arrivals),
                "backlogs that did not drain": [] if self.left == "0" else [f"{self.left} jobs"]}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path, nargs="?")
    parser.add_argument("--sentinel", action="store_true", help="print what Redis with Sentinel loses, and do not fail")
    parser.add_argument("--bullmq", action="store_true", help="use BullMQ, and strike its own node too")
    parser.add_argument("--seconds", type=int, default=600, help="duration of the faults (600)")
    parser.add_argument("--backlog", type=int, default=100_000, help="jobs in a queue before the faults (100000)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="decides the faults (random)")
    options = parser.parse_args()
    if not options.dynakvd and not options.sentinel:
        parser.error("name dynakvd, or use --sentinel")
    if options.sentinel:
        newest_redis()
    enter_namespaces()
    random.seed(options.seed)
    directory = Path(tempfile.mkdtemp(prefix="dynakv-queue-faults."))
    print(f"seed {options.seed}, logs, requests and faults: {directory}", flush=True)
    if options.sentinel:
        hosts = SentinelHost.make_three(directory)
    else:
        hosts = [DynaKVHost(options.dynakvd, directory) for _ in range(3)]
    start_cluster(hosts)
    run = BullMQRun(hosts, options.backlog, directory) if options.bullmq else CommandRun(hosts, options.backlog)
    start = time.monotonic()
    run.fill()
    print(f"the backlog took {time.monotonic() - start:.0f} s", flush=True)
    run.run(options.seconds, directory)
    has_passed = run.judge(options.seconds, least_done=max(options.seconds, 10))
    for host in hosts:
        host.check_and_kill()
    if not has_passed and not options.sentinel:
        sys.exit(1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
