# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients that send plain requests. An answer without `DynaKV-Stale` must have each write that named a majority."""

import json
import random
import re
import threading
import time
from collections import Counter
from http.client import HTTPConnection, HTTPException

from real_nodes import PORT

KEYS = [f"plain{number}" for number in range(4)]


class PlainClients:
    def __init__(self, hosts):
        self.hosts = hosts
        self.lock = threading.Lock()
        self.acknowledged = {}  # The greatest version of each key. Versions are ordered like their texts.
        self.counts = Counter()
        self.violations = []

    def run(self, is_over):
        """Sends the requests of one client until the event `is_over`."""
        connections = {host.name: HTTPConnection(host.address, PORT, timeout=1.5) for host in self.hosts}
        while not is_over.wait(0.02):
            name, connection = random.choice(list(connections.items()))
            with self.lock:
                before = dict(self.acknowledged)
            try:
                self.send(name, connection, random.choice(KEYS), before)
            except (OSError, HTTPException):
                connection.close()

    def send(self, name, connection, key, before):
        kind = random.choice(["write", "read", "read", "list"])
        if kind == "write":
            connection.request("PUT", f"/key/{key}", '{"value": 1}')
        else:
            connection.request("GET", f"/key/{key}?meta=true" if kind == "read" else "/v1/keys?prefix=plain")
        answer = connection.getresponse()
        body = json.loads(answer.read())
        if answer.status not in (200, 404) or answer.getheader("DynaKV-Stale"):
            return self.count("failed" if answer.status == 503 else "marked")
        rows = body["keys"] if kind == "list" else [{"key": key, "version": body.get("version", "")}]
        found = {row["key"]: row["version"] for row in rows}
        if kind == "write":
            copies, replicas = map(int, re.search(r"(\d+)/(\d+)", answer.getheader("DynaKV-Durability")).groups())
            if 2 * copies <= replicas:
                return self.count("write with fewer copies")
            with self.lock:
                self.acknowledged[key] = max(self.acknowledged.get(key, ""), found[key])
        self.count(kind)
        for each in KEYS if kind == "list" else [key]:
            if found.get(each, "") < before.get(each, ""):
                self.violations.append(f"{time.monotonic():.4f} {name}: a {kind} lacks {each} {before[each]}")

    def count(self, what):
        with self.lock:
            self.counts[what] += 1

    def problems(self):
        return self.violations + [f"no plain {kind} was checked" for kind in ("write", "read", "list")
                                  if not self.counts[kind]]
