#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the failed requests of a steady load while real nodes restart, join, leave, fail, and serve greedy clients.

Prints a Markdown table, and then the errors. Exits with 1 if a budget is missed, and keeps the logs of the nodes then.
Needs Linux, iproute2 and the right to make namespaces. The waits mean something only on an idle machine.
With --publish, the results of overload replace the table in docs/benchmarks.md, even if a budget is missed.
"""

import argparse
import shutil
import sys
import tempfile
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("support", "redis", "bench")]
from events import EVENTS, Cluster
from publishing import replace_block, table_head, table_line
from real_nodes import enter_namespaces

SIZES = [3, 5]
COLUMNS = {"event": 34, "nodes": 5, "requests": 8, "errors": 6, "most of one client": 18, "longest wait": 12,
           "budget": 24, "result": 6}
OVERLOAD_EVENTS = {"spike", "scripts", "merges", "patterns", "replies"}
# The labels of the events in docs/benchmarks.md.
OVERLOAD_LABELS = {
    "a spike of additions": "send additions at three times the peak rate",
    "slow scripts": "32 of them run slow scripts",
    "large merges": "4 of them send batches of merges on values of 750 kB",
    "slow KEYS": "40 of them send slow `KEYS`",
    "unread replies": "50 of them ask for replies of 16 MB, and read none",
}
PUBLISHED_CELLS = {"requests": "{0.requests:,}", "errors": "{0.errors:,}", "longest wait in s": "{0.wait_s:.2f}"}


def print_cells(*cells):
    print("|", " | ".join(f"{cell:{width}}" for cell, width in zip(cells, COLUMNS.values())), "|", flush=True)


def print_row(row):
    errors = f"{row.budget.errors} for each client" if row.budget.errors else "no errors"
    print_cells(row.event, row.size, f"{row.requests:8,}", f"{row.errors:6,}", row.most_errors,
                f"{row.wait_s:10.2f} s", f"{errors}, {row.budget.wait_s} s", "met" if row.is_met else "missed")


def print_details(row):
    lines = [*row.notes, *row.problems]
    for text, results in row.results_by_error.items():
        requests = ", ".join(sorted({result.request for result in results}))
        first_s = results[0].start - row.start
        lines.append(f"{text}\n  {len(results):,} failed, the first after {first_s:.0f} s: {requests}")
    if lines:
        print(f"\n{row.event}, {row.size} nodes:", *lines, sep="\n- ")


def publish(rows):
    """Each cell has one figure for each cluster size."""
    lines = table_head("what the other clients do", *PUBLISHED_CELLS)
    for event, label in OVERLOAD_LABELS.items():
        measured = [row for row in rows if row.event == event]
        lines.append(table_line(label, *("; ".join(map(cell.format, measured)) for cell in PUBLISHED_CELLS.values())))
    replace_block("availability/run.py overload", lines)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("dynakv", type=Path)
    parser.add_argument("--events", nargs="+", choices=EVENTS, default=list(EVENTS), help="the events to run (all)")
    parser.add_argument("--nodes", nargs="+", type=int, choices=SIZES, default=SIZES, help="cluster sizes (both)")
    parser.add_argument("--publish", action="store_true", help="replace the table in docs/benchmarks.md")
    options = parser.parse_args()
    if options.publish and (not OVERLOAD_EVENTS.issubset(options.events) or options.nodes != SIZES):
        parser.error("--publish needs all events of overload and both cluster sizes")
    enter_namespaces()
    directory = Path(tempfile.mkdtemp(prefix="dynakv-availability."))
    print(f"logs: {directory}\n", file=sys.stderr)
    print_cells(*COLUMNS)
    print_cells(*("-" * width for width in COLUMNS.values()))
    rows, unfinished = [], []
    for event in options.events:
        for size in options.nodes:
            cluster = Cluster(size, options.dynakvd, options.dynakv.resolve(), directory)
            try:
                for row in EVENTS[event](cluster):
                    print_row(row)
                    rows.append(row)
            except (TimeoutError, RuntimeError) as error:
                unfinished.append(f"\nThe event `{event}` did not finish on {size} nodes: {error}")
            finally:
                cluster.close()
    for row in rows:
        print_details(row)
    if options.publish and not unfinished:
        publish(rows)
    if unfinished or not all(row.is_met for row in rows):
        sys.exit("\n".join(unfinished) or 1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
