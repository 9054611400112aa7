# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts several servers together: on hosts of their own for faults, or on ports of this machine for benchmarks."""

import itertools
import json
import os
import shutil
import tempfile
import threading
from http.client import HTTPConnection
from pathlib import Path

from .namespaces import LOCALHOST, Host
from .node import Node, exchange
from .waiting import wait_briefly

PARTITIONS = 256

ports = itertools.count(int(os.environ.get("DYNAKV_BENCH_PORT", 17600)))


def start_cluster(servers):
    """Starts all servers at the same time, and waits until each has its share of the data."""
    for server in servers:
        server.others = [other for other in servers if other is not server]
        server.start()
    for server in servers:
        server.wait_for_its_share()


def take_port():
    return next(ports)


class LocalNode(Node):
    """An open node of a LocalCluster. Each thread keeps its connection to it."""

    def __init__(self, cluster):
        redis_port = take_port() if cluster.has_redis else None
        port = take_port()
        super().__init__(cluster.directory, "--http-threads", "1", *cluster.options, program=cluster.program,
                         redis_port=redis_port, host=Host(str(port), LOCALHOST), port=port)
        self.cluster = cluster
        self.url = f"http://{self.endpoint}"
        self.connections = threading.local()

    def endpoints_to_join(self):
        return [node.endpoint for node in self.cluster.nodes if node is not self]

    def ask(self, method, target, body=None):
        """Returns the status and the body. The status is 0 if there is no response."""
        if not hasattr(self.connections, "own"):
            self.connections.own = HTTPConnection(self.endpoint, timeout=70)
        headers = {"Content-Type": "application/x-ndjson"} if "batch" in target else {}
        return exchange(self.connections.own, method, target, body, headers)

    def json(self, target):
        status, body = self.ask("GET", target)
        return json.loads(body) if status == 200 else {}

    def batch(self, lines, query=""):
        body = self.ask("POST", "/v1/batch" + query, "".join(json.dumps(line) + "\n" for line in lines))[1]
        return [json.loads(line) for line in body.splitlines()]

    def cpu_seconds(self):
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


class LocalCluster:
    """A context manager that starts nodes one by one. It needs no namespaces, and keeps the logs after an error."""

    def __init__(self, program, size, *options, has_redis=False):
        self.program, self.size, self.options, self.has_redis = program, size, options, has_redis
        self.directory = Path(tempfile.mkdtemp(prefix="dynakv-bench.", dir=os.environ.get("TMPDIR", "/var/tmp")))
        self.nodes = []

    def __enter__(self):
        try:
            for _ in range(self.size):
                self.add()
                self.settle()
        except BaseException as error:
            self.__exit__(error)
            raise
        return self

    def __exit__(self, error, *_):
        for node in self.nodes:
            node.kill()
        if error:
            print("the logs are in", self.directory)
        else:
            shutil.rmtree(self.directory)

    def add(self):
        self.nodes.append(LocalNode(self))
        self.nodes[-1].start()

    def places(self):
        """Returns the partitions of each member, or nothing while some are moving or a member is away."""
        for node in self.nodes:
            view = node.json("/v1/cluster")
            members = [each for each in view.get("members", []) if each["state"] != "left"]
            if ([each["state"] for each in members] != ["alive"] * len(self.nodes)
                    or view.get("placement", {}).get("moving") or node.ask("GET", "/readyz")[0] != 200):
                return []
        return [each.get("partitions", PARTITIONS) for each in members]

    def is_settled(self):
        places = self.places()
        return sum(places) == PARTITIONS * min(3, len(self.nodes)) and max(places) - min(places) <= 1

    def settle(self):
        wait_briefly(self.is_settled, "the places are even")
