#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the failed requests of a steady load while real nodes restart, join, leave, fail, and serve greedy clients.

Prints a Markdown table, and then the errors. Exits with 1 if a budget is missed, and keeps the logs of the nodes then.
Needs Linux, iproute2 and the right to make namespaces. The waits mean something only on an idle machine.
"""

import argparse
import shutil
import sys
import tempfile
from pathlib import Path

from events import EVENTS, Cluster
from hosts import enter_namespaces

COLUMNS = {"event": 21, "nodes": 5, "requests": 8, "errors": 6, "most of one client": 18, "longest wait": 12,
           "budget": 24, "result": 6}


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


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("dynakv", type=Path)
    parser.add_argument("--events", nargs="+", choices=EVENTS, default=list(EVENTS), help="the events to run (all)")
    parser.add_argument("--nodes", nargs="+", type=int, choices=(3, 5), default=[3, 5], help="cluster sizes (both)")
    options = parser.parse_args()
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
    if unfinished or not all(row.is_met for row in rows):
        sys.exit("\n".join(unfinished) or 1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
