#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures how the processor time of a PUT grows, summed over all nodes.

It varies one thing at a time. The others stay at values of 100 bytes, 32 connections, 10,000 keys and one node.
With --publish, it draws docs/pictures/growth.svg. Needs Linux, wrk, 3 GiB of memory and 20 GiB of disk.
"""

import argparse
import math
import resource
import signal
import sys
from pathlib import Path

from partitions import VALUE, Cluster, result_of, wrk

PICTURE = Path(__file__).resolve().parents[2] / "docs/pictures/growth.svg"
SECONDS = 4


def cost_us(cluster, value_bytes=100, connections=32, keys=10000):
    """Writes random keys through the first node. The first run warms it up."""
    for seconds in 1, SECONDS:
        before = sum(node.cpu_seconds() for node in cluster.nodes)
        rate = result_of(wrk(cluster.nodes[0], connections, "", "random-put", str(keys), str(value_bytes),
                             seconds=seconds))[0]
    return (sum(node.cpu_seconds() for node in cluster.nodes) - before) / (rate * SECONDS) * 1e6


def load(cluster, first, end):
    line = '{"op":"put","key":"key-%012d","value":"' + VALUE + '"}\n'
    for begin in range(first, end, 10000):
        cluster.nodes[0].ask("POST", "/v1/batch?timeout=60000", "".join(line % n for n in range(begin, begin + 10000)))
    if cluster.nodes[0].json("/v1/stats")["keys"] != end:
        raise RuntimeError("keys are missing")


def by_value(program):
    for size in 100, 1000, 10000, 100000, 2**20 - 2:  # The quotes of a JSON string count too.
        with Cluster(program, 1) as cluster:
            yield size, cost_us(cluster, value_bytes=size, keys=min(10000, 10**9 // size))


def by_connections(program):
    with Cluster(program, 1) as cluster:
        for count in 1, 10, 100, 1000:
            yield count, cost_us(cluster, connections=count)


def by_keys(program):
    with Cluster(program, 1) as cluster:
        for first, count in (0, 10**4), (10**4, 10**5), (10**5, 10**6), (10**6, 10**7):
            load(cluster, first, count)
            yield count, cost_us(cluster, keys=count)


def by_nodes(program):
    with Cluster(program, 3) as cluster:
        for count in 3, 6, 12, 30:
            while len(cluster.nodes) < count:
                cluster.add()
            cluster.settle()
            yield count, cost_us(cluster)


def short(number):
    return next((f"{number / unit:.0f}{name}" for unit, name in [(1e6, "M"), (1e3, "k")] if number >= unit), number)


def draw(curves):
    """Returns one panel for each curve. All have the same logarithmic scale of time."""
    times = [us for points in curves.values() for _, us in points]
    low, high = math.log(min(times)), math.log(max(times))
    parts = ['<svg xmlns="http://www.w3.org/2000/svg" width="880" height="270" font-family="sans-serif" font-size="13" '
             'fill="#737d8c" text-anchor="middle">',
             '<text x="440" y="16" font-weight="bold">Processor time for each write in µs, on logarithmic scales</text>']
    for panel, (title, points) in enumerate(curves.items()):
        left, first, last = 220 * panel + 25, points[0][0], points[-1][0]
        places = [(round(left + 170 * math.log(x / first) / math.log(last / first)),
                   round(210 - 160 * (math.log(us) - low) / (high - low))) for x, us in points]
        line = " ".join(f"{x},{y}" for x, y in places)
        parts += [f'<polyline points="{line}" fill="none" stroke="#3b78e7" stroke-width="2"/>',
                  f'<path d="M{left} 222h170" stroke="#737d8c"/><text x="{left + 85}" y="260">{title}</text>']
        parts += [f'<circle cx="{x}" cy="{y}" r="3" fill="#3b78e7"/><text x="{x}" y="{y - 9}">{us:,.0f}</text>'
                  f'<text x="{x}" y="239">{short(amount)}</text>' for (x, y), (amount, us) in zip(places, points)]
    return "\n".join(parts) + "\n</svg>\n"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("--publish", action="store_true")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    curves = {}
    for title, measure in {"bytes of a value": by_value, "connections": by_connections, "keys": by_keys,
                           "nodes": by_nodes}.items():
        curves[title] = list(measure(options.dynakvd.resolve()))
        print(f"{title}:", ", ".join(f"{short(x)}: {us:.0f} us" for x, us in curves[title]), flush=True)
    if options.publish:
        PICTURE.write_text(draw(curves))


if __name__ == "__main__":
    main()
