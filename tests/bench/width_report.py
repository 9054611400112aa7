# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the results of width.py, and writes a part of them into docs/benchmarks.md."""

import statistics
import subprocess

from publishing import DOCS, replace_block, table_head, table_line
from width_queues import GOALS
from width_results import RATE, Result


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


def worst_of_groups(results):
    groups = {}
    for result in results:
        if result.group:
            groups.setdefault(result.group, []).append(result)
    return [min(members, key=Result.score) for members in groups.values()]


def beside_peer(results, head, with_unit=False):
    return [*table_head(*head),
            *(table_line(label(result), peer, ratio_with_range(result, peer),
                         ours(result) + (f" {result.unit}" if with_unit else ""))
              for result in worst_of_groups(results) for peer in result.peers)]


def redis_table(results):
    scores = [result.score() for result in results]
    return [*table_head("kind", "its slowest row", "ratio to Redis", "to Valkey", "a second"),
            *(table_line(result.group, label(result), ratio_with_range(result, "Redis"), ratio(result, "Valkey"),
                         ours(result)) for result in sorted(worst_of_groups(results), key=Result.score)),
            "", f"The median of all {len(scores)} rows is {figure(statistics.median(scores))} of Redis."]


def queues_table(results):
    lines = table_head("what", "against", "ratio", "DynaKV", "goal")
    for result in results:
        peer = next(iter(result.peers), "")
        lines.append(table_line(label(result), peer, peer and ratio_with_range(result, peer),
                                f"{ours(result)} {result.unit}", GOALS[label(result)]))
    return lines


def publish(results, pairs):
    def of(*parts):
        return [result for result in results if result.name.partition(":")[0] in parts]

    rates = ["request", "against", "ratio of the rates", "a second"]
    blocks = {
        "rest": beside_peer([result for result in of("rest", "node") if result.unit == RATE], rates),
        "redis": redis_table(of("redis")),
        "collections": beside_peer(of("collections"), ["what", "against", "ratio", "DynaKV"], with_unit=True),
        "channels": beside_peer(of("channels"), ["one publisher to", *rates[1:]]),
        "queues": queues_table(of("queues")),
        "transactions": beside_peer(of("transactions"), ["load", "against", "ratio", "DynaKV"], with_unit=True),
        "costs": beside_peer([result for result in of("rest", "node", "task") if result.unit != RATE],
                             ["what", "against", "ratio", "DynaKV"], with_unit=True),
        "libraries": beside_peer(of("library"), ["slowest call", *rates[1:]]),
    }
    for name, lines in blocks.items():
        replace_block(f"width.py {name}", lines, f"{pairs} pairs")
    (DOCS / "pictures/speed.svg").write_bytes(subprocess.check_output([DOCS / "pictures/speed.py"]))
