#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures a cluster with more nodes than copies. Needs Linux, wrk and 2 GiB of memory.

capacity  values until the first `503 full`: six nodes of 256 MiB against one
reads    GET through a node without the key against one with it, and reads that miss a write
writes   writes per second: six nodes against three
leases   three nodes: the share of local reads, and the longest write when a node dies or stops
history  three nodes: PUT with history against without, and the memory of one busy key
grow     from 3 to 6 and back to 4 nodes under 5,000 writes a second
faults   kills, pauses and lost disks at random moments of moves (not run by default, 20 minutes)
"""

import argparse
import json
import random
import selectors
import signal
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections import Counter, deque
from multiprocessing import Event, Process, Queue, Value
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from real_nodes import LocalCluster, wait_briefly

LUA = Path(__file__).with_name("http.lua")
VALUE = "v" * 100


def spread(numbers):
    return f"{statistics.median(numbers):.2f} ({min(numbers):.2f} to {max(numbers):.2f})"


def leave(node):
    return node.ask("POST", "/v1/admin/leave?node=" + node.json("/v1/cluster").get("node_id", ""))[0] == 200


def ask_to_leave(node):
    """Asks again while the node refuses, for example because it has not heard a member yet."""
    process = node.process
    while not leave(node) and process.poll() is None:
        time.sleep(0.2)


def messages_sent(node, kind):
    """Returns how many messages of this kind the node has sent to its peers."""
    name = f'dynakv_cluster_messages_total{{type="{kind}",direction="sent"}} '
    return int(float(node.ask("GET", "/metrics")[1].decode().split(name)[1].split()[0]))


def copies(cluster):
    return sum(node.json("/v1/stats").get("keys", 0) for node in cluster.nodes)


def check(cluster, keys):
    """Prints how many of `keys` are lost, and waits until each key is on exactly three members."""
    lost = len(keys)
    for first in range(0, len(keys), 5000):
        lines = ({"op": "get", "key": key} for key in keys[first:first + 5000])
        lost -= sum(line["status"] == 200 for line in cluster.nodes[0].batch(lines, "?timeout=60000"))
    listed, after = 0, ""
    while after is not None:
        page = cluster.nodes[-1].json(f"/v1/keys?limit=1000{after}")
        listed += len(page["keys"])
        after = f"&after={page['next']}" if page.get("next") else None
    wait_briefly(lambda: copies(cluster) == 3 * listed, "each key has three copies", 30)
    print(f"  {lost} of {len(keys)} acknowledged writes are lost; {listed} keys, 3 copies each,",
          f"places {cluster.places()}")


def wrk(node, connections, path, *arguments, seconds=2):
    return subprocess.Popen(["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "-s", LUA,
                             node.url + path, "--", *arguments], stdout=subprocess.PIPE, text=True)


def result_of(run):
    """Returns the requests per second, and their p50 and p99 in ms."""
    rate, p50, p99, _, failed = run.communicate()[0].rpartition("#")[2].split()
    if failed != "0":
        raise RuntimeError(f"{failed} requests failed")
    return float(rate), float(p50), float(p99)


def capacity(program, _):
    counts = []
    for size in (1, 6):
        with LocalCluster(program, size, "--max-memory", "256M", "--durability", "os") as cluster:
            statuses = Counter()
            while not statuses[503]:
                lines = ({"op": "put", "key": f"k{statuses[200] + i}", "value": VALUE * 10} for i in range(500))
                statuses.update(line["status"] for line in random.choice(cluster.nodes).batch(lines))
            counts.append(statuses[200])
    print(f"  {counts[1]} against {counts[0]} values: {counts[1] / counts[0]:.2f}")


def reads(program, options):
    with LocalCluster(program, 6) as cluster:
        cluster.nodes[0].ask("PUT", "/key/bench", json.dumps({"value": VALUE}))
        holders = [each["address"] for each in cluster.nodes[0].json("/v1/key-replicas/bench")["replicas"]]
        inside, outside = (next(node for node in cluster.nodes if (node.endpoint in holders) == has)
                           for has in (True, False))
        runs = [[result_of(wrk(node, connections, "/key/bench", "get")) for connections in (32, 1)
                 for node in (outside, inside)] for _ in range(options.pairs)]
        print("  rate without the key, to with it:", spread([run[0][0] / run[1][0] for run in runs]))
        print("  p50 of one client in us, without:", spread([run[2][1] * 1000 for run in runs]),
              "with:", spread([run[3][1] * 1000 for run in runs]))
        missed = 0
        for number in range(20_000):
            writer, reader = random.sample(cluster.nodes, 2)
            key = f"/key/k{number % 1000}"
            if writer.ask("PUT", key, json.dumps({"value": number}))[0] != 200:
                raise RuntimeError("a write failed")
            missed += reader.json(key).get("value") != number
        print(f"  {missed} of 20000 reads missed the write before them")


def writes(program, options):
    def measure(nodes):
        """Returns the writes per second, and for each CPU second of the busiest node."""
        before = [node.cpu_seconds() for node in nodes]
        runs = [wrk(node, 256, "", "put") for node in nodes]
        rate = sum(result_of(run)[0] for run in runs)
        return rate, 2 * rate / max(node.cpu_seconds() - seconds for node, seconds in zip(nodes, before))

    # Two clusters of three run together, so that each node has the same share of this machine as one of six.
    with LocalCluster(program, 3) as three, LocalCluster(program, 3) as twin, LocalCluster(program, 6) as six:
        runs = [(measure(six.nodes), measure(three.nodes + twin.nodes), measure(three.nodes))
                for _ in range(options.pairs)]
    print("  writes per second, to one of two clusters of three:", spread([2 * run[0][0] / run[1][0] for run in runs]))
    print("  by the CPU time of the busiest node:", spread([2 * run[0][1] / run[1][1] for run in runs]))
    print("  the same, to three nodes that have this machine alone:", spread([run[0][1] / run[2][1] for run in runs]))


def leases(program, options):
    with LocalCluster(program, 3) as cluster:
        cluster.nodes[0].ask("PUT", "/key/bench", json.dumps({"value": VALUE}))
        read_beside(cluster, "no writes")
        peak = read_beside(cluster, "peak", "put")
        pause_ms = 1000 * 3 * 64 / (0.8 * peak)
        for _ in range(3):  # The answers take time too, so the pause is corrected after each run.
            rate = read_beside(cluster, "paced", "paced-put", str(round(pause_ms)))
            print(f"    that is {100 * rate / peak:.0f} % of the peak")
            pause_ms = max(1, pause_ms + 1000 * 3 * 64 * (1 / (0.8 * peak) - 1 / rate))
    for name, end in (("is killed", signal.SIGKILL), ("freezes", signal.SIGSTOP), ("stops", signal.SIGTERM)):
        runs = [longest_writes(program, end) for _ in range(options.pairs)]
        print(f"  a node {name}: longest write in ms {spread([run[0] for run in runs])},",
              f"second longest {spread([run[1] for run in runs])}")


def read_beside(cluster, name, *writing):
    """Reads at each node for 20 s beside the writes. Prints the share of local reads, and returns the write rate."""
    before = sum(messages_sent(node, "copy_request") for node in cluster.nodes)
    writers = [wrk(node, 64, "", *writing, seconds=20) for node in cluster.nodes if writing]
    readers = [wrk(node, 4, "/key/bench", "paced", "2", seconds=20) for node in cluster.nodes]
    count = 20 * sum(result_of(run)[0] for run in readers)
    rate = sum(result_of(run)[0] for run in writers)
    # A read that is not local sends at least one such request. So does a write without a lease.
    asked = sum(messages_sent(node, "copy_request") for node in cluster.nodes) - before
    print(f"  {name}, {rate:.0f} writes/s: at least {100 - 100 * asked / count:.3f} % of {count:.0f} reads were local")
    return rate


def longest_writes(program, end):
    """One client writes new keys, and another node gets the signal `end`. Returns the times in ms, longest first."""
    with LocalCluster(program, 3) as cluster:
        writer, victim = random.sample(cluster.nodes, 2)
        threading.Timer(random.uniform(1, 1.2), victim.send_signal, [end]).start()
        times, until = [], time.monotonic() + 7
        while (began := time.monotonic()) < until:
            if writer.ask("PUT", f"/key/k{len(times)}", '{"value":1}')[0] != 200:
                raise RuntimeError("a write failed")
            times.append(1000 * (time.monotonic() - began))
    return sorted(times, reverse=True)


def history(program, options):
    ratios = []
    for pair in range(options.pairs):
        rates = {}
        for keep in (0, 10)[::1 if pair % 2 else -1]:
            with LocalCluster(program, 3) as cluster:
                node = cluster.nodes[0]
                node.ask("POST", f"/v1/admin/history?prefix=key-&keep={keep}")
                # The keys get full histories first, so that each measured write also removes an entry.
                for _ in range(10):
                    node.batch({"op": "put", "key": f"key-{i:012}", "value": VALUE} for i in range(1, 10001))
                rates[keep] = result_of(wrk(node, 32, "", "put", seconds=4))[0]
        ratios.append(rates[10] / rates[0])
    print("  PUT with --keep 10, against without history:", spread(ratios))
    with LocalCluster(program, 3, "--purge-after-s", "5") as cluster:
        node, written = cluster.nodes[0], 0
        node.ask("POST", "/v1/admin/history?prefix=key&keep=10")
        for count in (11, 100_000):
            while written < count:
                lines = [{"op": "put", "key": "key", "value": VALUE}] * min(100, count - written)
                written += sum(line["status"] == 200 for line in random.choice(cluster.nodes).batch(lines))
            wait_briefly(lambda: node.json("/v1/stats")["tombstones"] == 0, "the tombstones are purged")
            stats = node.json("/v1/stats")
            print(f"  one key after {count} writes and a purge: {stats['bytes']} bytes of keys and values,",
                  f"{stats['memory_bytes']} bytes in the whole table")


def write_steadily(ports, phase, is_over, results):
    """Sends 5,000 writes a second, whether or not the earlier ones are answered."""
    selector = selectors.DefaultSelector()
    idle = {port: deque() for port in ports}
    answers = []
    began = time.monotonic()
    sent = 0
    while not is_over.is_set() or selector.get_map():
        while not is_over.is_set() and began + sent / 5000 < time.monotonic() and len(selector.get_map()) < 900:
            port = ports[sent % len(ports)]
            client = idle[port].popleft() if idle[port] else socket.create_connection(("127.0.0.1", port))
            body = f'{{"value":"{VALUE}"}}'
            client.send(f"PUT /key/w{sent} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
            selector.register(client, selectors.EVENT_READ, (port, sent, phase.value))
            sent += 1
        for event, _ in selector.select(0.001):
            port, number, name = event.data
            answer = event.fileobj.recv(4096)
            answers.append((name, number, answer[9:12] == b"200", time.monotonic() - began - number / 5000))
            selector.unregister(event.fileobj)
            if answer:
                idle[port].append(event.fileobj)
    results.put(answers)


def grow(program, options):
    names = ["3 nodes", "to 6", "6 nodes", "to 4", "4 nodes"]
    with LocalCluster(program, 3, "--durability", options.durability) as cluster:
        phase, is_over, results = Value("i", 0), Event(), Queue()
        Process(target=write_steadily, args=([node.port for node in cluster.nodes], phase, is_over, results),
                daemon=True).start()
        time.sleep(20)
        phase.value = 1
        for _ in range(3):
            cluster.add()
        cluster.settle()
        phase.value = 2
        time.sleep(10)
        phase.value = 3
        for node in cluster.nodes[4:]:
            wait_briefly(lambda: leave(node), "a node has left")
            cluster.remove(node)
        cluster.settle()
        phase.value = 4
        time.sleep(10)
        is_over.set()
        answers = results.get()
        p99 = []
        for number, name in enumerate(names):
            times = sorted(answer[3] * 1000 for answer in answers if answer[0] == number)
            p99.append(times[len(times) * 99 // 100])
            print(f"  {name}: {len(times) / 5000:.1f} s, p50 {times[len(times) // 2]:.1f} ms, p99 {p99[-1]:.1f} ms")
        for usual in (0, 2):
            print(f"  p99 of the moves, to {names[usual]}: {p99[1] / p99[usual]:.2f} and {p99[3] / p99[usual]:.2f}")
        print(f"  {sum(not answer[2] for answer in answers)} of {len(answers)} requests failed")
        check(cluster, [f"w{answer[1]}" for answer in answers if answer[2]])


def faults(program, _):
    with LocalCluster(program, 5) as cluster:
        keys = [f"k{number}" for number in range(20_000)]
        for first in range(0, len(keys), 5000):
            cluster.nodes[0].batch({"op": "put", "key": key, "value": VALUE} for key in keys[first:first + 5000])
        is_over = threading.Event()

        def write():
            number = 0
            while not is_over.wait(0.005):
                number += 1
                if random.choice(cluster.nodes).ask("PUT", f"/key/w{number}?w=quorum", '{"value":1}')[0] == 200:
                    keys.append(f"w{number}")

        threading.Thread(target=write, daemon=True).start()
        counts = Counter()
        while counts.total() < 200:
            leaving = random.choice(cluster.nodes) if len(cluster.nodes) > 5 else None
            step = cluster.nodes[0].json("/v1/cluster")["placement"]["step"]
            if leaving:
                threading.Thread(target=ask_to_leave, args=[leaving], daemon=True).start()
            else:
                cluster.add()
            witness = next(node for node in cluster.nodes if node is not leaving)
            wait_briefly(lambda: witness.json("/v1/cluster")["placement"]["step"] > step, "a move has begun")
            time.sleep(random.uniform(0, 0.5))
            if witness.json("/v1/cluster")["placement"]["moving"]:
                counts[strike(cluster, random.choice(cluster.nodes))] += 1

            def has_settled():
                if leaving in cluster.nodes and b'"left"' in leaving.ask("GET", "/readyz")[1]:
                    cluster.remove(leaving)
                return cluster.is_settled()

            wait_briefly(has_settled, "the cluster has settled")
        is_over.set()
        time.sleep(5)
        print(" ", dict(counts))
        check(cluster, keys)


def strike(cluster, node):
    fault = random.choice(["kill", "kill", "pause", "lost disk"])
    if fault == "pause":
        with node.paused():
            time.sleep(random.choice([0.5, 2, 6]))
    elif fault == "kill":
        node.kill()
        time.sleep(random.choice([0, 0.5, 2]))
        node.start()
    else:
        target = "/v1/admin/forget?member=" + node.json("/v1/cluster")["node_id"]
        cluster.remove(node)
        wait_briefly(lambda: random.choice(cluster.nodes).ask("POST", target)[0] == 200, "the node is forgotten")
    return fault


def main():
    parts = {part.__name__: part for part in (capacity, reads, writes, leases, history, grow, faults)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("parts", nargs="*", default=list(parts)[:-1])
    parser.add_argument("--durability", default="sync", help="for `grow`; all nodes share one disk")
    parser.add_argument("--pairs", type=int, default=7)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    for name in options.parts:
        print("==", name, flush=True)
        parts[name](options.dynakvd.resolve(), options)


if __name__ == "__main__":
    main()
