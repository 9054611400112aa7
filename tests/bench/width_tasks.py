# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `task: ...` of width.py: the command line on three nodes, against loading the same keys by /v1/batch."""

import contextlib
import ctypes
import functools
import json
import os
import shlex
import time

from load_tools import VALUE
from peer_servers import output_of, start
from real_nodes import LocalCluster, wait_briefly
from width_rest import check, lines
from width_results import TIME

LARGE, SMALL = 400_000, 20_000
EXPORT, BACKUP, PULL = "export p/ --output export", "backup backup", "pull p/ files"
DELETE = "delete --prefix p/ --yes"
# The label, the command, and the commands that prepare it. Of those, only DELETE is ever repeated.
LIST = ("list", "list p/", [])
SAVING = [("export", EXPORT, []), ("backup", BACKUP, []), ("unchanged import", "import export --overwrite", [EXPORT])]
TASKS = {
    LARGE: [LIST, ("usage", "usage", []), *SAVING, ("delete --prefix", DELETE, [])],
    SMALL: [LIST, ("list --values", "list p/ --values", []), *SAVING, ("pull", PULL, []),
            ("unchanged pull", PULL, [PULL]), ("unchanged apply", "apply files p/ --yes", [PULL]),
            ("repair", "repair", []), ("compact", "compact", []), ("delete --prefix", DELETE, []),
            ("restore", "restore backup --overwrite", [BACKUP, DELETE]),
            ("import", "import export --overwrite", [EXPORT, DELETE]),
            ("apply", "apply files p/ --yes --in-steps", [PULL, DELETE])],
}
# These have no peer. They run in this order.
QUICK = ["put other 1", "get kept/a", "add kept/a 1", "history kept/a", "revert kept/a --yes", "replicas kept/a",
         "merge object '{\"a\": 1}'", "exec kept/ -- true", "lock lock -- true", "delete gone", "status", "members",
         "health", "copies", "log-level"]
WATCH = "task: pull --watch, processor time for one change"


class Session:
    """A new cluster, with a folder for the files of the commands."""

    def __init__(self, bench, stack):
        cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 3))
        self.node, self.directory, self.program = cluster.nodes[0], cluster.directory, bench.options.dynakv
        self.address = self.node.endpoint
        self.done = set()

    def load(self, prefix, count):
        """Returns the time in ms. One client sends batches of 5,000 keys."""
        keys = [f"{prefix}d{number % 100}/f{number}" for number in range(count)]
        bodies = [lines("put", keys[first:first + 5000], value=VALUE) for first in range(0, count, 5000)]
        begin = time.monotonic()
        for body in bodies:
            check(self.node, "POST /v1/batch?timeout=60000", body)
        return 1000 * (time.monotonic() - begin)

    def run(self, command, needs=()):
        """Returns the time in ms."""
        for each in needs:
            if each == DELETE or each not in self.done:
                self.run(each)
        environment = {"PATH": os.environ["PATH"], "DYNAKV_NODE": self.address, "XDG_CONFIG_HOME": self.directory}
        begin = time.monotonic()
        output_of(self.program, *shlex.split(command), cwd=self.directory, env=environment)
        self.done.add(command)
        return 1000 * (time.monotonic() - begin)

    def cost_of_change(self, prefix, count):
        """Returns the processor time in ms that `pull --watch` needs after one of its keys has changed."""
        def processor_ms():
            clock = ctypes.c_int()  # The clock of a process includes its threads that have ended.
            ctypes.CDLL(None).clock_getcpuclockid(pull.pid, ctypes.byref(clock))
            return 1000 * time.clock_gettime(clock.value)

        def is_idle():
            before = processor_ms()
            time.sleep(0.3)
            return processor_ms() - before < 1

        def change(text):
            check(self.node, f"PUT /key/{prefix}d1/f1", json.dumps({"value": text}))
            wait_briefly(lambda: file.exists() and text in file.read_text(), "the file has changed")
            wait_briefly(is_idle, "pull is idle")
            return processor_ms()

        self.load(prefix, count)
        file = self.directory / prefix / "d1/f1"
        with contextlib.ExitStack() as stack:
            pull = start(stack, self.program, "pull", prefix, file.parents[1], "--watch", "--node", self.address)
            before = change("first")
            return change("second") - before


def measure_tasks(bench, size):
    count = bench.scaled(size)
    tasks = {f"task: {label}, {size:,} keys": (command, needs) for label, command, needs in TASKS[size]}
    for _ in range(bench.options.pairs if any(map(bench.wants, tasks)) else 0):
        with contextlib.ExitStack() as stack:
            session = Session(bench, stack)
            peers = {"loading": functools.partial(float, session.load("p/", count))}
            for name, (command, needs) in tasks.items():
                bench.run_pair(name, functools.partial(session.run, command, needs), peers, TIME)


def measure(bench, stack):
    for size in TASKS:
        measure_tasks(bench, size)
    quick = {f"task: {command.split()[0]}": command for command in QUICK}
    if not any(map(bench.wants, [*quick, WATCH])):
        return
    session = Session(bench, stack)
    for command in "history --keep 10 kept/", "add kept/a 5", "add kept/a 5":
        session.run(command)
    check(session.node, "PUT /key/object", '{"value": {}}')
    for _ in range(bench.options.pairs):
        for name, command in quick.items():
            bench.run_pair(name, functools.partial(session.run, command), {}, TIME)
    bench.run_pair(WATCH, lambda: session.cost_of_change("many/", bench.scaled(SMALL)),
                   {"the same with 100 files": lambda: session.cost_of_change("few/", 100)}, TIME)
