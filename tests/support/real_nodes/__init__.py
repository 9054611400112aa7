# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts real nodes for the tests and benchmarks in Python.

waiting     polls until a condition holds
namespaces  gives a program its own network, with hosts whose links can be cut
server      starts, kills, pauses and cuts off the processes of any store
node        a server that runs dynakvd, and the requests to it
cluster     starts several servers together
testcase    the base class for tests with unittest
"""

from .cluster import LocalCluster, start_cluster, take_port
from .namespaces import ADDRESSES, ISOLATED, LOCALHOST, dropped, enter_namespaces
from .node import PORT, Node, node_command, request
from .server import Server
from .testcase import ROOT, NodeTest, main
from .waiting import wait_briefly, wait_for, wait_until

__all__ = ["ADDRESSES", "ISOLATED", "LOCALHOST", "PORT", "ROOT", "LocalCluster", "Node", "NodeTest", "Server",
           "dropped", "enter_namespaces", "main", "node_command", "request", "start_cluster", "take_port",
           "wait_briefly", "wait_for", "wait_until"]
