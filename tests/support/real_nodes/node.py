# SPDX-License-Identifier: GPL-3.0-or-later
"""A server that runs dynakvd, and the requests to it. By default, dynakvd and dynakv come from the PATH."""

import contextlib
import json
import random
import subprocess
from http.client import HTTPConnection, HTTPException

from .namespaces import LOCALHOST
from .server import Server
from .waiting import wait_until

PORT = 6660


def node_command(endpoint, data, *options, program="dynakvd", secret=None):
    """Returns the command line of a node. The file `secret` protects the node. Without it, the node is open."""
    if secret:
        access = ["--cluster-secret-file", secret]
    else:
        access = [] if endpoint.startswith(f"{LOCALHOST}:") else ["--insecure-allow-remote"]
    return [program, endpoint, *options, "--data-dir", data, *access]


def run_dynakv(endpoint, *arguments, program="dynakv", secret=None):
    access = ["--access-file", secret] if secret else []
    return subprocess.run([program, *arguments, "--node", endpoint, *access], capture_output=True)


def exchange(connection, method, target, body, headers):
    """Returns the status and the body. The status is 0 if there is no response."""
    try:
        connection.request(method, target, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()
    except (OSError, HTTPException):
        connection.close()
        return 0, b""


def request(endpoint, method, target, body=None, headers=None, timeout=10):
    """Sends one request to an open node on a new connection. Returns the same as exchange()."""
    with contextlib.closing(HTTPConnection(endpoint, timeout=timeout)) as connection:
        return exchange(connection, method, target, body, headers)


class Node(Server):
    def __init__(self, directory, *options, program="dynakvd", secret=None, redis_port=None, host=None, port=PORT):
        super().__init__(directory, host)
        self.program, self.secret, self.port, self.redis_port = program, secret, port, redis_port
        self.options = [*options, *(["--redis-port", str(redis_port)] if redis_port else [])]
        self.endpoint = f"{self.address}:{port}"

    @property
    def process(self):
        return self.processes[0]

    def endpoints_to_join(self):
        return sorted(node.endpoint for node in [self, *self.others])

    def commands(self):
        return [node_command(self.endpoint, self.data, *self.endpoints_to_join(), *self.options,
                             program=self.program, secret=self.secret)]

    def dynakv(self, *arguments, program="dynakv"):
        """Runs the command line once with this node, and returns the finished process."""
        return run_dynakv(self.endpoint, *arguments, program=program, secret=self.secret)

    def fetch(self, method, target):
        """Returns the body of a successful response, else None. The node must be open."""
        status, body = request(self.endpoint, method, target)
        return body if status == 200 else None

    def node_id(self):
        return json.loads(self.fetch("GET", "/v1/cluster"))["node_id"]

    def is_ready(self):
        if self.secret:
            return self.dynakv("health").returncode == 0
        return self.fetch("GET", "/readyz") is not None

    def has_its_share(self):
        """Returns whether the node has partitions and none is moving. Then each key has all its copies."""
        if self.secret:
            return self.dynakv("status", "--wait", "10s").returncode == 0
        view = json.loads(self.fetch("GET", "/v1/cluster") or "{}")
        return (any(each["id"] == view["node_id"] and each["partitions"] for each in view.get("members", []))
                and not view["placement"]["moving"])

    @contextlib.contextmanager
    def wiped_and_forgotten(self):
        """Also removes the old member, as an operator would. Otherwise, the empty node replaces it after a minute."""
        target = f"/v1/admin/forget?force&member={self.node_id()}"
        with self.wiped():
            wait_until(lambda: random.choice(self.others).fetch("POST", target), f"{self.name} is forgotten")
            yield
