# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether the history of one key is linearizable, with the search of Wing and Gong."""

from math import inf
from typing import NamedTuple

ABSENT = "absent"
ANY = "any"


class Step(NamedTuple):
    """Changes the key from `before` to `after`, at one moment between `start` and `end`.

    A read has the same value on both sides. A write without a condition has ANY as `before`.
    If the outcome is unknown, `end` is infinite, and the step may also never happen.
    """

    start: float
    end: float
    before: str
    after: str


def first_unexplained(steps):
    """Returns None if some order explains all steps, else the first step that no order explains."""
    certain = sorted((step for step in steps if step.end < inf), key=lambda step: step.end)
    optional = sorted(step for step in steps if step.end == inf)
    visited = {}
    furthest = 0
    # Each entry has the certain steps that are left, the optional ones that are used, and the value.
    stack = [(tuple(range(len(certain))), frozenset(), ABSENT)]
    while stack:
        left, used, value = stack.pop()
        if not left:
            return None
        earlier = visited.setdefault((left, value), [])
        if any(other <= used for other in earlier):
            continue
        earlier.append(used)
        furthest = max(furthest, left[0])
        now = certain[left[0]].end
        possible = [i for i in left if certain[i].start <= now and certain[i].before in (ANY, value)]
        reads = [i for i in possible if certain[i].before == certain[i].after]
        if not reads:
            # Of the optional steps with the same effect, one is enough.
            effects = {(step.before, step.after): i for i, step in enumerate(optional)
                       if i not in used and step.start <= now and step.before in (ANY, value)}
            stack += [(left, used | {i}, optional[i].after) for i in effects.values()]
        # A read that fits can always go first.
        for i in reads[:1] or reversed(possible):
            stack.append((tuple(other for other in left if other != i), used, certain[i].after))
    return certain[furthest]


def check_examples():
    """Fails if the checker misjudges one of a few small histories."""
    examples = {
        "read during a write": (True, [(0, 9, ANY, "a"), (1, 2, ABSENT, ABSENT), (3, 4, "a", "a")]),
        "read goes back": (False, [(0, 9, ANY, "a"), (1, 2, "a", "a"), (3, 4, ABSENT, ABSENT)]),
        "two winners": (False, [(0, 2, ABSENT, "a"), (1, 3, ABSENT, "b")]),
        "write that never happens": (True, [(0, inf, ABSENT, "a"), (1, 2, ABSENT, "b")]),
        "late write": (True, [(0, inf, ANY, "a"), (1, 2, ANY, "b"), (3, 4, "a", "a")]),
        "late condition": (False, [(0, inf, ABSENT, "a"), (1, 2, ANY, "b"), (3, 4, "a", "a")]),
        "write happens twice": (False, [(0, inf, ANY, "a"), (1, 2, "a", "b"), (3, 4, "a", "a")]),
        "read before its write": (False, [(0, 1, "a", "a"), (2, inf, ANY, "a")]),
    }
    for name, (is_linearizable, steps) in examples.items():
        assert (first_unexplained([Step(*step) for step in steps]) is None) == is_linearizable, name
