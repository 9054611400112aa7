# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts real nodes for the tests in Python. dynakvd and dynakv come from the PATH."""

import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
ADDRESSES = [f"10.0.0.{number}:6660" for number in (1, 2, 3)]
# Runs a command in a network of its own that has these addresses. All its processes end with it.
ISOLATED = ["unshare", "--map-root-user", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-ec",
            'ip link set lo up; for n in 1 2 3 4; do ip address add 10.0.0.$n/32 dev lo; done; exec "$@"', "sh"]


def main():
    """Runs the tests of the calling file in namespaces of their own."""
    if os.getpid() == 1:
        unittest.main(verbosity=2)
    environment = {name: value for name, value in os.environ.items()
                   if not name.startswith("DYNAKV_") and not name.lower().endswith("_proxy")}
    environment["PATH"] += ":/usr/sbin"
    if subprocess.call([*ISOLATED, "true"], env=environment):
        print("skipped: the system does not allow namespaces")
        sys.exit(1 if os.environ.get("CI") == "true" else 77)
    os.execvpe(ISOLATED[0], [*ISOLATED, sys.executable, *sys.argv], environment)


def wait_for(read, expected=True):
    deadline = time.monotonic() + 120
    while (actual := read()) != expected:
        assert time.monotonic() < deadline, f"{actual!r:.1000} did not become {expected!r:.1000}"
        time.sleep(0.1)


class NodeTest(unittest.TestCase):
    """Each test runs in an empty directory, and its processes are killed at its end."""

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        os.chdir(directory.name)
        os.environ["XDG_CONFIG_HOME"] = directory.name
        subprocess.check_output(["dynakv", "secret", "cluster.secret"])

    def start(self, *command, **options):
        process = subprocess.Popen(command, text=True, **options)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def dynakv(self, *arguments, node=ADDRESSES[0]):
        """Repeats a command until it succeeds, and returns its output."""
        def failure():
            runs.append(subprocess.run(command, capture_output=True))
            return runs[-1] if runs[-1].returncode else None

        command, runs = ["dynakv", *arguments, "--node", node, "--access-file", "cluster.secret"], []
        wait_for(failure, None)
        return runs[-1].stdout

    def start_node(self, address, *options):
        return self.start("dynakvd", address, *options, "--data-dir", address,
                          "--cluster-secret-file", "cluster.secret", "--log-level", "error")

    def start_cluster(self, *options, size=3):
        addresses = ADDRESSES[:size]
        nodes = [self.start_node(address, *(addresses if size > 1 else []), *options) for address in addresses]
        for address in addresses:
            self.dynakv("health", node=address)
        return nodes
