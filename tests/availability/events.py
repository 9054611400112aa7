# SPDX-License-Identifier: GPL-3.0-or-later
"""The events, and their budgets for the clients of the nodes that stay up."""

import json
import re
import time
from collections import Counter, defaultdict
from http.client import HTTPException
from typing import NamedTuple

import greedy
from load import Failure, Load, RestClient
from real_nodes import Node, dropped, start_cluster, wait_until
from servers import DynaKVHost

SETTLE_S = 3  # Duration of the load before and after an event.
FAULT_S = 10
RESTART_ROUNDS = 10  # A restart is over in a moment, so few requests meet it.

# A dead member is retired after a minute at the earliest. Without that, these keys fill the memory in about 110 s.
SMALL_MEMORY = ("--max-memory", "12M", "--purge-after-s", "8")
KEYS_PER_S_AND_NODE = 650
ALL_UP_S = 70
DEAD_S = 140
LAG_MAX_S = 5  # Clients that are further behind their schedule write too few keys.
DELETED_KEYS = [f"/key/deleted/{number}" for number in range(30)]

SPIKE_FACTOR = 3  # The offered load against the peak rate.
SPIKE_SHARE_MIN = 0.7  # The successes against the peak rate.


class Budget(NamedTuple):
    errors: int  # For each client.
    wait_s: float


PLANNED = Budget(errors=0, wait_s=0.5)
FAULT = Budget(errors=1, wait_s=1.5)
LONG_FAULT = Budget(errors=0, wait_s=1.5)


class Row:
    """The measurement of one event. Each of its `problems` counts as a missed budget."""

    def __init__(self, event, size, budget, results, problems, notes):
        self.event, self.size, self.budget, self.problems, self.notes = event, size, budget, problems, notes
        failed = [result for result in results if result.error]
        self.requests = len(results)
        self.errors = len(failed)
        self.start = min(result.start for result in results)
        self.results_by_error = defaultdict(list)
        for result in sorted(failed, key=lambda result: result.start):
            text = re.sub(r"(member \w+ at )?[\d.]+:\d+", "NODE", result.error)
            self.results_by_error[text.replace("NODE says: ", "")].append(result)
        self.most_errors = max(Counter(result.client for result in failed).values(), default=0)
        self.wait_s = max(result.wait_s for result in results)
        self.is_met = not problems and self.most_errors <= budget.errors and self.wait_s <= budget.wait_s


class Cluster:
    """New nodes with their clients. The last node is the one that fails or leaves."""

    def __init__(self, size, dynakvd, dynakv, directory):
        self.size, self.dynakvd, self.dynakv, self.directory = size, dynakvd, dynakv, directory
        self.hosts = []
        self.load = Load()
        self.problems = []

    @property
    def victim(self):
        return self.hosts[-1]

    @property
    def survivors(self):
        return self.hosts[:-1]

    def add_host(self, *options):
        self.hosts.append(DynaKVHost(self.dynakvd, self.directory, *options))
        self.load.add(self.hosts[-1])
        return self.hosts[-1]

    def start(self, *options):
        start_cluster([self.add_host(*options) for _ in range(self.size)])
        for host in self.hosts:
            self.wait_for_copies(host)
        self.load.start()
        time.sleep(SETTLE_S)

    def close(self):
        self.load.stop()
        for host in self.hosts:
            host.kill()

    def command(self, host, *arguments):
        """Runs `dynakv` with one node. A failure is a problem of the current event."""
        run = host.dynakv(*arguments, program=self.dynakv)
        if run.returncode:
            message = run.stderr.decode().strip()
            self.problems.append(f"`dynakv {arguments[0]}` ended with code {run.returncode}: {message}")

    def wait_for_copies(self, host):
        self.command(host, "status", "--wait", "5m")

    def finish(self, event, budget, counted_hosts, *notes):
        """Stops the load, and returns the row for the clients of these hosts."""
        time.sleep(SETTLE_S)
        self.load.stop()
        problems, self.problems = self.problems, []
        return Row(event, self.size, budget, self.load.take_results(counted_hosts), problems, notes)


def shut_down(cluster, host):
    """Moves the clients away, as a load balancer would, and stops the node cleanly."""
    cluster.load.stop(host)
    host.terminate()


def restart(cluster):
    cluster.start()
    for host in cluster.hosts * RESTART_ROUNDS:
        shut_down(cluster, host)
        host.start()
        host.wait_until_ready()
        cluster.load.start()
        cluster.wait_for_copies(host)
    yield cluster.finish("rolling restart", PLANNED, cluster.hosts)


def grow(cluster):
    cluster.start()
    host = cluster.add_host()
    host.others = cluster.hosts[:-1]
    host.start()
    host.wait_until_ready()
    cluster.load.start()
    host.wait_for_its_share()
    yield cluster.finish("growing by one node", PLANNED, cluster.hosts)


def shrink(cluster):
    cluster.start()
    cluster.command(cluster.victim, "leave", cluster.victim.endpoint, "--yes")
    shut_down(cluster, cluster.victim)
    yield cluster.finish("shrinking by one node", PLANNED, cluster.survivors)


def short_fault(event, fault):
    """Returns an event that covers the fault and the recovery from it."""
    def run(cluster):
        cluster.start()
        with fault(cluster.victim):
            time.sleep(FAULT_S)
        cluster.victim.wait_until_ready()
        cluster.wait_for_copies(cluster.victim)
        yield cluster.finish(event, FAULT, cluster.survivors)
    return run


def free_memory(host):
    """Returns the bytes that the node can still take. It refuses values at 95 % of its limit."""
    stats = json.loads(host.fetch("GET", "/v1/stats"))
    return 0.95 * stats["memory_limit_bytes"] - stats["memory_bytes"]


def measure_filled_share(hosts):
    """Returns the largest share of a node's free memory that the load takes from now on, over several purges."""
    before = {host: free_memory(host) for host in hosts}
    share = 0
    for _ in range(ALL_UP_S):
        time.sleep(1)
        share = max(share, *(1 - free_memory(host) / free for host, free in before.items()))
    return share


def statuses_of_deleted_keys(host):
    """Reads the deleted keys at one node. A refusal or a stale response has the status None."""
    client, statuses = RestClient(host), []
    for path in DELETED_KEYS:
        try:
            statuses.append(client.exchange("GET", path, statuses=(200, 404)).status)
        except (Failure, OSError, HTTPException):
            statuses.append(None)
            client.close()
    client.close()
    return statuses


def kill_for_long(cluster):
    return cluster.victim.killed()


def break_one_link(cluster):
    """Cuts the victim off from one peer."""
    return dropped([(cluster.hosts[1], cluster.victim)])


def long_fault(cluster, strike, event, return_event):
    """The victim fails while keys expire, and has to be retired. `strike` returns the fault as a context manager."""
    cluster.start(*SMALL_MEMORY)
    # Of the two ends of a broken link, the one with the greater id is retired.
    cluster.hosts.sort(key=Node.node_id)
    first, victim = cluster.hosts[0], cluster.victim
    for path in DELETED_KEYS:
        wait_until(lambda: first.fetch("POST", f"{path}?add=1"), f"{path} is stored")
    writers = cluster.load.add_expiring_keys(cluster.survivors, KEYS_PER_S_AND_NODE * cluster.size / 3)
    cluster.load.start()
    share = measure_filled_share(cluster.hosts)
    if share > 0.5:
        cluster.problems.append("the budget allows the keys at most half of the free memory")
    with strike(cluster):
        time.sleep(SETTLE_S)
        cluster.load.take_results([])  # The events `kill` and `cut` measure the moment of a failure.
        for path in DELETED_KEYS:
            wait_until(lambda: first.fetch("DELETE", path), f"{path} is deleted")
        time.sleep(DEAD_S)
        if any(time.monotonic() - writer.due > LAG_MAX_S for writer in writers):
            cluster.problems.append("the clients could not keep the rate of the expiring keys")
        if b"is retired" not in first.fetch("GET", "/v1/cluster") or victim.fetch("GET", "/readyz") is not None:
            cluster.problems.append("the node is not retired, or still says that it is ready")
        yield cluster.finish(event, LONG_FAULT, cluster.survivors,
                             f"the expiring keys filled {share:.0%} of the free memory while all nodes were up")
        cluster.load.start()

    returned = set()

    def serves_again(host):
        statuses = statuses_of_deleted_keys(host)
        returned.update(path for path, status in zip(DELETED_KEYS, statuses) if status == 200)
        return None not in statuses and host.fetch("GET", "/readyz?copies") is not None

    for host in [victim, *cluster.hosts]:
        wait_until(lambda: serves_again(host), f"{host.name} serves and every key has all its copies")
    if returned:
        cluster.problems.append(f"{len(returned)} of {len(DELETED_KEYS)} deleted keys returned")
    yield cluster.finish(return_event, LONG_FAULT, cluster.survivors)


def spike(cluster):
    """The row counts the steady clients, which must get their turn. The note counts the additions of the spike."""
    cluster.start()
    additions = greedy.Additions(cluster.hosts)
    peak = additions.peak_rate(SETTLE_S)
    cluster.load.take_results([])
    counts, seconds = additions.offer(SPIKE_FACTOR * peak, FAULT_S)
    share = counts["done"] / seconds / peak
    if share < SPIKE_SHARE_MIN or counts["unknown"]:
        cluster.problems.append(f"the budget is {SPIKE_SHARE_MIN} of the peak rate, and no unknown outcome")
    yield cluster.finish("a spike of additions", LONG_FAULT, cluster.hosts,
                         f"the peak rate is {peak:,.0f} a second. Of {counts['sent']:,} additions in {seconds:.1f} s, "
                         f"{counts['done']:,} succeeded, which is {share:.2f} of the peak rate. "
                         f"{counts['unknown']:,} had an unknown outcome")


def beside(event, work):
    """Returns an event in which greedy clients do this work."""
    def run(cluster):
        cluster.start()
        done = work(cluster.hosts, FAULT_S)
        if not done:
            cluster.problems.append("the cluster has done nothing for the greedy clients")
        yield cluster.finish(event, PLANNED, cluster.hosts, f"the cluster has run {done:,} of the greedy requests")
    return run


EVENTS = {
    "restart": restart,
    "grow": grow,
    "shrink": shrink,
    "kill": short_fault("one node killed", Node.killed),
    "freeze": short_fault("one node frozen", Node.paused),
    "cut": short_fault("one node cut off", Node.cut_off),
    "dead": lambda cluster: long_fault(cluster, kill_for_long, "one node stays dead", "the dead node returns"),
    "sick": lambda cluster: long_fault(cluster, break_one_link, "one node is sick while keys expire",
                                       "the sick node recovers"),
    "spike": spike,
    "scripts": beside("slow scripts", greedy.slow_scripts),
    "merges": beside("large merges", greedy.large_merges),
    "patterns": beside("slow KEYS", greedy.slow_patterns),
    "replies": beside("unread replies", greedy.unread_replies),
}
