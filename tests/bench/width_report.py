# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the results of width.py, and writes a part of them into docs/benchmarks.md."""

import re
import statistics
import subprocess

from publishing import DOCS, replace_block, table_head, table_line
from width_results import RATE, Result

# For each table of the page: the title of each line, and a pattern for its rows. A line shows the worst of them.
TABLES = {
    "etcd": {"quorum write": "rest: w=quorum.*",
             "quorum read of one key": "rest: r=quorum, three nodes",
             "quorum read of many keys": "rest: r=quorum, 1,000.*",
             "default read": "rest: GET, three nodes",
             "one client's write": "rest: one client's PUT",
             "watch events": "watch: .*",
             "transaction, same 2 keys": "transactions: three nodes, the same 2 keys",
             "transaction, 2 random keys": "transactions: three nodes, 2 random keys",
             "the same from one client": "transactions: three nodes, one client.*",
             "order script, five nodes": "transactions: five nodes, the order script"},
    "node": {"GET": "redis: GET",
             "SET": "redis: SET",
             "small updates": "redis: (INCR|EXPIRE|SET NX|small HSET|small ZINCRBY)",
             "SCAN": "redis: SCAN",
             "order script": "transactions: one node, the order script",
             "read in a million entries": "collections: (HGET|SISMEMBER|ZREVRANGE|LINDEX|ZRANK)",
             "write in a million entries": "collections: (RPUSH|LPOP|RPOPLPUSH|HSET|ZINCRBY)",
             "bytes written for HSET": "collections: bytes written for a random write",
             "worst command": "redis: .*",
             "memory of a key": "node: memory of a key"},
    "cluster": {"cluster GET": "cluster: GET",
                "cluster SET": "cluster: SET",
                "worst command": "cluster: .*",
                "1 subscriber": "channels: 1 subscriber",
                "100 subscribers": "channels: 100 subscribers",
                "BullMQ, 20 jobs at a time": "queues: BullMQ works, 20 at a time",
                "BullMQ, 1 job at a time": "queues: BullMQ works, 1 at a time",
                "waking a worker": "queues: from LPUSH.*"},
    "tools": {"REST GET": "node: GET, one node",
              "Python": "library: Python .*",
              "JavaScript": "library: JavaScript .*",
              "Go": "library: Go .*",
              "backup of 400,000 keys": "task: backup, 400,000 keys",
              "pull of 20,000 keys": "task: pull, 20,000 keys"},
}


def figure(number):
    """Returns two or three significant digits."""
    return f"{float(f'{number:.3g}'):,.0f}" if number >= 100 else f"{number:.2f}" if number >= 0.1 else f"{number:.2g}"


def ratio(result, peer):
    return figure(statistics.median(result.ratios(peer)))


def ratio_with_range(result, peer):
    ratios = result.ratios(peer)
    return ratio(result, peer) + (f" ({figure(min(ratios))}–{figure(max(ratios))})" if len(ratios) > 1 else "")


def ours(result):
    return figure(statistics.median(result.ours))


def label(result):
    return result.name.partition(": ")[2]


def full_table(results):
    yield from table_head("row", "ratio", "against", "DynaKV", "the peer", "unit", "second peer")
    for result in sorted(results, key=Result.score):
        peer, *others = result.peers or [""]
        yield table_line(result.name, peer and ratio_with_range(result, peer), peer, ours(result),
                         peer and figure(statistics.median(result.peers[peer])), result.unit,
                         ", ".join(f"{ratio(result, other)} of {other}" for other in others))


def matching(results, pattern):
    return [result for result in results if re.fullmatch(pattern, result.name)]


def published_line(title, results):
    worst = min(results, key=Result.score)
    row = f": {label(worst).removeprefix(f'{title} ')}" if len(results) > 1 else ""
    return table_line(title + row, ratio_with_range(worst, next(iter(worst.peers))),
                      ours(worst) + ("/s" if worst.unit == RATE else f" {worst.unit}"))


def median_sentence(commands):
    redis, valkey = (figure(statistics.median(statistics.median(each.ratios(peer)) for each in commands))
                     for peer in ("Redis", "Valkey"))
    return f"The median of all {len(commands)} commands is {redis} of Redis, and {valkey} of Valkey."


def publish(results):
    for name, patterns in TABLES.items():
        lines = [*table_head("what", "ratio", "DynaKV"),
                 *(published_line(title, matching(results, pattern)) for title, pattern in patterns.items())]
        if name == "node":
            lines += ["", median_sentence(matching(results, "redis: .*"))]
        replace_block(f"width.py {name}", lines)
    (DOCS / "pictures/speed.svg").write_bytes(subprocess.check_output([DOCS / "pictures/speed.py"]))
