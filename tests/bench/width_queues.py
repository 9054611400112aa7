# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `queues: ...` of width.py: BullMQ and waiting workers on three nodes, beside one Redis."""

import contextlib
import json
import re
import resource
import statistics
import time
from functools import partial

from load_tools import VALUE, timed_redis
from peer_servers import HOST, output_of, pipeline, start_redis, valkey_programs
from real_nodes import ROOT, LocalCluster, wait_briefly
from resp import Connection, encode
from width_redis import words_of
from width_results import LOAD, TIME

WAITERS, IDLE_QUEUES = 2000, 100
IDLE_S = 5  # So often a node looks at the keys of its waiters without a reason.
# For each row: the load of queue_jobs.cjs, its jobs, and how many of them at once.
BULLMQ = {"BullMQ adds, 20 at a time": ("add", 5000, 20), "BullMQ works, 20 at a time": ("work", 5000, 20),
          "BullMQ adds, 1 at a time": ("add", 1500, 1), "BullMQ works, 1 at a time": ("work", 1500, 1),
          "BullMQ from add to result, 1 at a time": ("result", 500, 1)}
WAKING = "from LPUSH to a waiter at another node"
WAITING = f"{WAITERS:,} idle waiters"
BESIDE = {f"SET beside {WAITING}": "SET key:# VALUE", f"LPUSH beside {WAITING}": "LPUSH list:# VALUE"}


def bullmq_rate(port, load, jobs, at_once):
    setup = json.dumps({"connection": {"host": HOST, "port": port}, "jobs": jobs, "atOnce": at_once})
    rate = float(output_of("node", ROOT / "tests/redis/queue_jobs.cjs", load, setup))
    pipeline(port, [["FLUSHALL"]])
    return rate


def waking_ms(producer_port, worker_port):
    """Returns the median time from sending LPUSH until the waiter has the job."""
    times = []
    with (contextlib.closing(Connection(HOST, producer_port)) as producer,
          contextlib.closing(Connection(HOST, worker_port)) as worker):
        for _ in range(100):
            worker.socket.sendall(encode(["BRPOP", "jobs", 5]))
            time.sleep(0.015)  # The worker finds nothing, and begins to wait.
            start = time.perf_counter()
            producer.socket.sendall(encode(["LPUSH", "jobs", VALUE]))
            popped = worker.read()
            times.append(1000 * (time.perf_counter() - start))
            if (pushed := producer.read()).is_error() or popped.is_error() or not popped.value:
                raise RuntimeError(f"LPUSH got {pushed}, and BRPOP got {popped}")
    return statistics.median(times)


def wait_for_waiters(ports, count):
    def blocked(port):
        return int(re.search(rb"blocked_clients:(\d+)", pipeline(port, [["INFO", "clients"]])[0])[1])

    wait_briefly(lambda: sum(map(blocked, ports)) == count, f"{count} clients wait", 20)


def with_waiters(ports, run):
    """Returns the result of `run`, during which workers at all nodes wait for empty queues."""
    with contextlib.ExitStack() as stack:
        for number in range(WAITERS):
            worker = stack.enter_context(contextlib.closing(Connection(HOST, ports[number % len(ports)])))
            worker.socket.sendall(encode(["BRPOP", f"idle:{number % IDLE_QUEUES}", 0]))
        wait_for_waiters(ports, WAITERS)
        result = run()
        wait_for_waiters(ports, WAITERS)
    wait_for_waiters(ports, 0)
    return result


def percent_of_core(nodes):
    before = sum(node.cpu_seconds() for node in nodes)
    time.sleep(IDLE_S)
    return 100 * (sum(node.cpu_seconds() for node in nodes) - before) / IDLE_S


def measure(bench, stack):
    if not any(bench.wants(f"queues: {label}") for label in (*BULLMQ, WAKING, WAITING, *BESIDE)):
        return
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 3, has_redis=True))
    ports, redis = [node.redis_port for node in cluster.nodes], start_redis(stack, cluster.directory)
    # This comes first, while the nodes have no earlier writes to tidy up.
    idle = partial(percent_of_core, cluster.nodes)
    bench.compare(f"queues: {WAITING}", lambda: with_waiters(ports, idle) - idle(), {}, unit=LOAD)
    bench.compare(f"queues: {WAKING}", partial(waking_ms, *ports[:2]), {"Redis": partial(waking_ms, redis, redis)},
                  unit=TIME)
    for label, (load, jobs, at_once) in BULLMQ.items():
        rate = partial(bullmq_rate, load=load, jobs=bench.scaled(jobs), at_once=at_once)
        bench.compare(f"queues: {label}", partial(rate, ports[0]), {"Redis": partial(rate, redis)})
    for label, command in BESIDE.items():
        rate = timed_redis(valkey_programs(), ports[0], words_of(command), 100_000, 4 * bench.options.seconds)
        bench.compare(f"queues: {label}", partial(with_waiters, ports, rate), {"no waiters": rate})
