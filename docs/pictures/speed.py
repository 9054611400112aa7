#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws some ratios of benchmarks.md, both wins and losses: docs/pictures/speed.py > docs/pictures/speed.svg"""

import math
import pathlib
import re

# For each bar: its name, the peer, and how its row begins.
BARS = [
    ("quorum reads of one key", "etcd", "quorum read of one key"),
    ("quorum reads of many keys", "etcd", "quorum read of many keys"),
    ("quorum writes", "etcd", "quorum write"),
    ("transactions on the same 2 keys", "etcd", "transaction, same 2 keys"),
    ("transactions on 2 random keys", "etcd", "transaction, 2 random keys"),
    ("the same from one client", "etcd", "the same from one client"),
    ("GET, one node", "Redis", "GET"),
    ("SET, one node", "Redis", "SET"),
    ("a script on several keys, one node", "Redis", "order script"),
    ("SET, three nodes", "Redis", "cluster SET"),
    ("one subscriber, three nodes", "Redis", "1 subscriber"),
    ("BullMQ's jobs, three nodes", "Redis", "BullMQ, 20 jobs at a time"),
]
MIDDLE, DOUBLING = 520, 50

text = (pathlib.Path(__file__).parent.parent / "benchmarks.md").read_text()
bottom = 34 + 28 * len(BARS)
# These colours are readable on light and on dark pages.
print(f'<svg xmlns="http://www.w3.org/2000/svg" width="760" height="{bottom + 22}" '
      'font-family="sans-serif" font-size="14" fill="#737d8c">')
print('<text y="18" font-weight="bold">Requests per second, with each write on disk (logarithmic)</text>')
for index, (name, peer, row) in enumerate(BARS):
    ratio = re.search(rf"^\| {re.escape(row)} \| ([\d.]+) \(", text, re.MULTILINE)[1]
    top, width = 34 + 28 * index, round(DOUBLING * math.log2(float(ratio)))
    print(f'<text y="{top + 15}">{name}</text>')
    print(f'<rect x="{MIDDLE + min(width, 0)}" y="{top}" width="{abs(width)}" height="20" '
          f'fill="{"#3b78e7" if width > 0 else "#e08a1e"}"/>')
    print(f'<text x="{MIDDLE + max(width, 0) + 8}" y="{top + 15}">{ratio} × {peer}</text>')
print(f'<path d="M{MIDDLE} 28V{bottom}" stroke="#737d8c" stroke-width="2"/>')
print(f'<text x="{MIDDLE}" y="{bottom + 16}" text-anchor="middle">equally fast</text>\n</svg>')
