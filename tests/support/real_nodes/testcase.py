# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class for tests with unittest. dynakvd and dynakv come from the PATH."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from . import namespaces
from .cluster import start_cluster
from .namespaces import ADDRESSES, ISOLATED
from .node import Node, node_command, run_dynakv
from .waiting import wait_for

ROOT = pathlib.Path(__file__).resolve().parents[3]
SECRET = "cluster.secret"


def main():
    """Runs the tests of the calling file in namespaces of their own."""
    if not namespaces.is_isolated:
        for name in list(os.environ):
            if name.startswith("DYNAKV_") or name.lower().endswith("_proxy"):
                del os.environ[name]
        os.environ["PATH"] += ":/usr/sbin"
        if subprocess.call([*ISOLATED, "true"]):
            print("skipped: the system does not allow namespaces")
            sys.exit(1 if os.environ.get("CI") == "true" else 77)
        namespaces.enter_namespaces(keeps_root=False)
    unittest.main(verbosity=2)


class NodeTest(unittest.TestCase):
    """Each test runs in an empty directory, and its processes are killed at its end."""

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        os.chdir(directory.name)
        os.environ["XDG_CONFIG_HOME"] = directory.name
        subprocess.check_output(["dynakv", "secret", SECRET])

    def start(self, *command, **options):
        process = subprocess.Popen(command, text=True, **options)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def dynakv(self, *arguments, node=ADDRESSES[0]):
        """Repeats a command until it succeeds, and returns its output."""
        def failure():
            runs.append(run_dynakv(node, *arguments, secret=SECRET))
            return runs[-1] if runs[-1].returncode else None

        runs = []
        wait_for(failure, None)
        return runs[-1].stdout

    def start_node(self, address, *options, program="dynakvd", secret=SECRET, prefix=()):
        """Starts a node on one of ADDRESSES, and returns its process. With `secret=None`, the node is open."""
        return self.start(*prefix, *node_command(address, address, *options, "--log-level", "error",
                                                 program=program, secret=secret))

    def start_cluster(self, *options, size=3):
        """Starts protected nodes on ADDRESSES, and returns their processes. Their links cannot be cut."""
        addresses = ADDRESSES[:size]
        nodes = [self.start_node(address, *(addresses if size > 1 else []), *options) for address in addresses]
        for address in addresses:
            self.dynakv("health", node=address)
        return nodes

    def start_on_hosts(self, *options, size=3, secret=SECRET, redis_port=None):
        """Starts a cluster with a host for each node, and returns the Node objects. Their links can be cut."""
        nodes = [Node(pathlib.Path.cwd(), *options, secret=secret, redis_port=redis_port) for _ in range(size)]
        for node in nodes:
            self.addCleanup(node.kill)
        start_cluster(nodes)
        return nodes
