#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes backups of real nodes while clients write. Needs Linux.

moment  Clients move amounts between accounts and rename them, with MULTI and with scripts. It fails unless each backup
        has all accounts and their sum. Some backups are also restored into another cluster.
cost    Compares writers without and during a backup, in interleaved runs. It prints their failures, their longest
        write and their rate, the extra memory of a node, and the time of the backup. With --before, it measures older
        programs too. A million keys on five nodes need about 2 GiB of memory.
"""

import argparse
import contextlib
import itertools
import json
import multiprocessing
import random
import signal
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from real_nodes import LocalCluster, Node

PREFIX = "redis/0/"
BALANCE = 1000
TRANSFER = "redis.call('DECRBY', KEYS[1], ARGV[1]) return redis.call('INCRBY', KEYS[2], ARGV[1])"
RENAME = "return redis.call('RENAME', KEYS[1], KEYS[2])"


class Redis:
    def __init__(self, node: Node) -> None:
        self.file = socket.create_connection((node.address, node.redis_port)).makefile("rwb")

    def run(self, *commands: list[str]) -> bool:
        """Returns whether all commands have succeeded."""
        for words in commands:
            self.file.write((f"*{len(words)}\r\n" + "".join(f"${len(each)}\r\n{each}\r\n" for each in words)).encode())
        self.file.flush()
        return all([self.read_reply() for _ in commands])

    def read_reply(self) -> bool:
        line = self.file.readline()
        if not line:
            raise ConnectionError("the node has closed the connection")
        if line[:1] == b"*":
            return int(line[1:]) >= 0 and all([self.read_reply() for _ in range(int(line[1:]))])
        if line[:1] == b"$" and int(line[1:]) >= 0:
            self.file.read(int(line[1:]) + 2)
        return line[:1] != b"-"


class Load(NamedTuple):
    rate: float
    failed: int
    longest_seconds: float


Writer = Callable[[Redis, int], Iterator[bool]]  # Makes one write in each step. The number is that of the client.


@contextlib.contextmanager
def writing(cluster: LocalCluster, clients: int, writer: Writer) -> Iterator[list[Load]]:
    """Runs the clients in another process. The list has their result after the block."""
    def run() -> None:
        writes: list[tuple[bool, float]] = []
        is_over = threading.Event()

        def write(number: int) -> None:
            steps = writer(Redis(cluster.nodes[number % len(cluster.nodes)]), number)
            while not is_over.is_set():
                begin = time.monotonic()
                writes.append((next(steps), time.monotonic() - begin))

        threads = [threading.Thread(target=write, args=[number], daemon=True) for number in range(clients)]
        for thread in threads:
            thread.start()
        time.sleep(1)  # The clients connect, and warm up.
        first, begin = len(writes), time.monotonic()
        theirs.send(None)
        theirs.recv()
        count, seconds = len(writes) - first, time.monotonic() - begin
        lost = sum(not thread.is_alive() for thread in threads)
        is_over.set()
        for thread in threads:
            thread.join()
        theirs.send(Load(count / seconds, lost + sum(not is_done for is_done, _ in writes[first:]),
                         max(each for _, each in writes[first:])))

    ours, theirs = multiprocessing.Pipe()
    process = multiprocessing.get_context("fork").Process(target=run)
    process.start()
    theirs.close()
    result: list[Load] = []
    try:
        ours.recv()
        yield result
        ours.send(None)
        result.append(ours.recv())
    finally:
        process.kill()
        process.join()


def fill(cluster: LocalCluster, names: Iterable[str], value: object) -> None:
    lines = ({"op": "put", "key": PREFIX + name, "value": value} for name in names)
    while part := list(itertools.islice(lines, 5000)):
        if [line["status"] for line in cluster.nodes[0].batch(part, "?w=all&timeout=60000")] != [200] * len(part):
            raise RuntimeError("the keys were not stored")


def dynakv(program: Path, cluster: LocalCluster, *arguments: str | Path) -> bytes:
    result = subprocess.run([program, *arguments, "--node", random.choice(cluster.nodes).endpoint], capture_output=True)
    if result.returncode != 0:
        raise RuntimeError(result.stderr.decode())
    return result.stdout


def totals(export: bytes) -> tuple[int, int]:
    """Returns the number of accounts and their sum."""
    balances = [int(row["value"]) for row in map(json.loads, export.splitlines())
                if row.get("key", "").startswith(PREFIX)]
    return len(balances), sum(balances)


def check_moments(options: argparse.Namespace, size: int) -> bool:
    def bank(redis: Redis, client: int) -> Iterator[bool]:
        """Even accounts take part in transfers. Each odd one has a client that moves it across the order of keys."""
        own = {number: "m" for number in range(1 + 2 * client, options.keys, 2 * options.clients)}
        numbers = list(own)
        for step in itertools.count():
            if step % 2:
                number = random.choice(numbers)
                new = random.choice([each for each in "amz" if each != own[number]])
                names = [f"{own[number]}:{number}", f"{new}:{number}"]
                if is_done := redis.run(["EVAL", RENAME, "2", *names] if step % 4 == 1 else ["RENAME", *names]):
                    own[number] = new
                yield is_done
                continue
            source, target = (f"m:{number}" for number in random.sample(range(0, options.keys, 2), 2))
            amount = str(random.randint(1, 99))
            yield (redis.run(["EVAL", TRANSFER, "2", source, target, amount]) if step % 4 else
                   redis.run(["MULTI"], ["DECRBY", source, amount], ["INCRBY", target, amount], ["EXEC"]))

    wrong = restored = 0
    with LocalCluster(options.dynakvd, size, has_redis=True) as cluster:
        fill(cluster, (f"m:{number}" for number in range(options.keys)), BALANCE)
        file = cluster.directory / "backup"
        with writing(cluster, options.clients, bank) as load:
            for number in range(options.backups):
                dynakv(options.dynakv, cluster, "backup", file)
                found = {totals(file.read_bytes())}
                if number % options.restore_every == 0:
                    with LocalCluster(options.dynakvd, 1) as other:
                        dynakv(options.dynakv, other, "restore", file)
                        found.add(totals(dynakv(options.dynakv, other, "export")))
                    restored += 1
                if found != {(options.keys, options.keys * BALANCE)}:
                    print(f"backup {number} has these accounts and sums: {found}", flush=True)
                    wrong += 1
    print(f"{size} nodes: {wrong} of {options.backups} backups are wrong, {restored} were restored; "
          f"{load[0].rate:.0f} transactions a second, {load[0].failed} failed", flush=True)
    return wrong == 0


@contextlib.contextmanager
def memory_growth(cluster: LocalCluster) -> Iterator[list[float]]:
    """After the block, the list has the MiB by which the peak of each node exceeds its memory before."""
    def mib(field: str) -> list[float]:
        return [int((each / "status").read_text().split(field)[1].split()[0]) / 1024 for each in processes]

    processes = [Path(f"/proc/{node.process.pid}") for node in cluster.nodes]
    for each in processes:
        (each / "clear_refs").write_text("5")  # Resets the peak.
    before = mib("VmRSS:")
    growth: list[float] = []
    yield growth
    growth += [peak - old for peak, old in zip(mib("VmHWM:"), before, strict=True)]


def measure_cost(options: argparse.Namespace, size: int, label: str, daemon: Path, client: Path) -> None:
    def overwrite(redis: Redis, _: int) -> Iterator[bool]:
        while True:
            yield redis.run(["SET", f"key:{random.randrange(options.keys)}", "y" * 100])

    def back_up() -> float:
        begin = time.monotonic()
        dynakv(client, cluster, "backup", cluster.directory / "backup")
        return time.monotonic() - begin

    rows = []
    with LocalCluster(daemon, size, has_redis=True) as cluster:
        fill(cluster, (f"key:{number}" for number in range(options.keys)), "x" * 100)
        for _ in range(options.runs):
            alone = back_up()
            with writing(cluster, options.clients, overwrite) as busy, memory_growth(cluster) as busy_mib:
                seconds = back_up()
            with writing(cluster, options.clients, overwrite) as quiet, memory_growth(cluster) as quiet_mib:
                time.sleep(seconds)
            rows.append({"backup alone, s": alone, "backup beside writers, s": seconds,
                         "failed writes": busy[0].failed, "failed writes without backup": quiet[0].failed,
                         "longest write, s": busy[0].longest_seconds,
                         "longer than without backup, s": busy[0].longest_seconds - quiet[0].longest_seconds,
                         "writes a second": busy[0].rate, "share of the rate without": busy[0].rate / quiet[0].rate,
                         "extra memory of a node, MiB": max(busy_mib),
                         "the same without backup, MiB": max(quiet_mib)})
    print(f"{size} nodes, {options.keys} keys, {label}: median (least, most)")
    for name in rows[0]:
        values = [row[name] for row in rows]
        print(f"  {name:32}{statistics.median(values):10.2f} ({min(values):.2f}, {max(values):.2f})", flush=True)


def main() -> int:
    def program(text: str) -> Path:
        return Path(text).resolve()

    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["moment", "cost"])
    parser.add_argument("dynakvd", type=program)
    parser.add_argument("dynakv", type=program)
    parser.add_argument("--nodes", type=int, nargs="+", default=[3, 5])
    parser.add_argument("--keys", type=int, help="default: 40,000 for moment, a million for cost")
    parser.add_argument("--clients", type=int, default=30)
    parser.add_argument("--backups", type=int, default=100, help="for moment")
    parser.add_argument("--restore-every", type=int, default=10, metavar="N", help="for moment")
    parser.add_argument("--runs", type=int, default=7, help="for cost")
    parser.add_argument("--before", type=program, nargs=2, metavar=("DYNAKVD", "DYNAKV"), help="for cost")
    options = parser.parse_args()
    options.keys = options.keys or (40_000 if options.what == "moment" else 1_000_000)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if options.what == "moment":
        return 0 if all([check_moments(options, size) for size in options.nodes]) else 1
    for size in options.nodes:
        if options.before:
            measure_cost(options, size, "before", *options.before)
        measure_cost(options, size, "now", options.dynakvd, options.dynakv)
    return 0


if __name__ == "__main__":
    sys.exit(main())
