# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes measured tables into docs/benchmarks.md."""

import datetime
import subprocess
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"


def table_line(*cells):
    return "| " + " | ".join(map(str, cells)) + " |"


def table_head(*columns):
    return [table_line(*columns), "|---" * len(columns) + "|"]


def replace_block(name, lines):
    """Replaces the text between `<!-- name -->` and the next `<!-- end -->`, and adds the date and the commit."""
    commit = subprocess.check_output(["git", "-C", DOCS, "rev-parse", "--short", "HEAD"], text=True).strip()
    origin = f"Commit {commit}, {datetime.date.today()}"
    page = DOCS / "benchmarks.md"
    before, start, rest = page.read_text().partition(f"<!-- {name} -->\n")
    _, end, after = rest.partition("<!-- end -->")
    if not end:
        raise RuntimeError(f"{page} has no block `{name}`")
    page.write_text(before + start + "\n".join([f"{origin}.", "", *lines, ""]) + end + after)
