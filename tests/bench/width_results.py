# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects the runs of each row of width.py."""

import collections
import dataclasses
import re
import statistics
import subprocess
import sys

RATE, TIME, SIZE, LOAD = "a second", "ms", "bytes", "% of a core"


@dataclasses.dataclass
class Result:
    name: str
    unit: str
    ours: list = dataclasses.field(default_factory=list)
    peers: dict = dataclasses.field(default_factory=lambda: collections.defaultdict(list))

    def ratios(self, peer):
        return [ours / theirs for ours, theirs in zip(self.ours, self.peers[peer], strict=True)]

    def score(self):
        """Returns how many times better DynaKV is than the first peer."""
        if not self.peers:
            return float("inf")
        ratio = statistics.median(self.ratios(next(iter(self.peers))))
        return ratio if self.unit == RATE else 1 / ratio


class Bench:
    def __init__(self, options):
        self.options = options
        self.results = {}
        self.failures = {}

    def wants(self, name):
        return re.search(self.options.rows, name) is not None

    def scaled(self, count):
        return max(100, round(count * self.options.scale))

    def run_pair(self, name, ours, peers, unit=RATE):
        """Runs each side once. A side is a function that returns its figure. A failure ends only this row."""
        if not self.wants(name) or name in self.failures:
            return
        try:
            figure, others = ours(), {peer: side() for peer, side in peers.items()}
        except (RuntimeError, OSError, subprocess.TimeoutExpired) as error:
            self.failures[name] = str(error)
            self.results.pop(name, None)
            print(f"{name}: {error}", file=sys.stderr)
            return
        result = self.results.setdefault(name, Result(name, unit))
        result.ours.append(figure)
        for peer, other in others.items():
            result.peers[peer].append(other)
        print(f"{name}:", " and ".join(f"{each:,.1f}" for each in (figure, *others.values())), unit, file=sys.stderr)

    def compare(self, *row, **details):
        for _ in range(self.options.pairs):
            self.run_pair(*row, **details)
