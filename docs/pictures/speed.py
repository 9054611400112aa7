#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws the ratios in the first table of benchmarks.md: docs/pictures/speed.py > docs/pictures/speed.svg"""

import pathlib
import re

text = (pathlib.Path(__file__).parent.parent / "benchmarks.md").read_text()
table = text.partition("<!-- end -->")[0].replace("`", "")
rows = re.findall(r"^\| ([^|]+) \| ([^|]+) \| ([\d.]+) \(", table, re.MULTILINE)
left, scale, bottom = 190, 340 / max(float(row[2]) for row in rows), 34 + 28 * len(rows)
# These colours are readable on light and on dark pages.
print(f'<svg xmlns="http://www.w3.org/2000/svg" width="720" height="{bottom + 22}" '
      'font-family="sans-serif" font-size="14" fill="#737d8c">')
print('<text y="18" font-weight="bold">Requests per second, each server on its own protocol</text>')
for index, (name, other, ratio) in enumerate(rows):
    top, width = 34 + 28 * index, round(float(ratio) * scale)
    print(f'<text y="{top + 15}">{name}</text>')
    print(f'<rect x="{left}" y="{top}" width="{width}" height="20" rx="3" fill="#3b78e7"/>')
    print(f'<text x="{left + max(width, round(scale)) + 8}" y="{top + 15}">{ratio} × {other}</text>')
print(f'<path d="M{left + scale:.0f} 28V{bottom}" stroke="#e08a1e" stroke-width="2"/>')
print(f'<text x="{left + scale:.0f}" y="{bottom + 16}" text-anchor="middle">equally fast</text>\n</svg>')
