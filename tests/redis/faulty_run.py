# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs clients on each host while one host at a time has a fault, and records their requests."""

import functools
import itertools
import random
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from real_nodes import wait_until
from resp import Connection, Reply
from servers import UNKNOWN

CLIENTS_PER_HOST = 2
ROUND_S = 0.1  # All clients begin a round at the same moment, so even few requests overlap.
FAULT_SECONDS = [0.5, 1.5, 3, 7, 10]
TIMEOUT_S = 20


class Request(NamedTuple):
    start: float
    host: str
    kind: str
    command: tuple
    outcome: str  # done, refused, unknown, conflict, stale or unexpected
    reply: object


class Client:
    def __init__(self, host, history):
        self.host = host
        self.history = history
        self.connection = None

    def send(self, kind, *command):
        return self.record(kind, command, lambda: self.exchange([command]))

    def send_transaction(self, kind, *commands):
        return self.record(kind, commands, lambda: self.exchange([["MULTI"], *commands, ["EXEC"]]))

    def send_until_done(self, *command):
        def attempt():
            request = self.send(command[0], *command)
            return request.outcome == "done" and request

        return wait_until(attempt, f"{self.host.name} serves {command[0]}")

    def record(self, kind, command, exchange):
        start = time.monotonic()
        outcome, reply = exchange()
        request = Request(start, self.host.name, kind, command, outcome, reply)
        self.history.append(request)
        if outcome not in ("done", "conflict", "stale") and self.connection:
            self.connection.close()
            self.connection = None
        return request

    def exchange(self, commands):
        """Returns the outcome and the reply of the last command, or of the first one that has failed."""
        try:
            if not self.connection and (server := self.host.server()):
                self.connection = Connection(server, timeout=TIMEOUT_S)
            if not self.connection:
                return "refused", "no master"
            replies = self.connection.pipeline(commands)
        except OSError as error:
            return "unknown" if self.connection else "refused", str(error)
        reply = next(filter(Reply.is_error, replies), replies[-1])
        if reply == ("*", None):  # A watched key has changed.
            return "conflict", None
        if not reply.is_error():
            return "done", reply.value
        if reply.is_error(*self.host.refusals):
            return "refused", reply.value
        return "unknown" if reply.is_error(UNKNOWN) else "unexpected", reply.value


class FaultyRun:
    """A subclass sends the requests, and knows what must hold for them."""

    fault_kinds = ()  # Methods of Server.
    request_kinds = ()  # Each must succeed on each host that has clients.

    def __init__(self, hosts):
        self.hosts = hosts
        self.client_hosts = hosts
        self.history = []
        self.faults = []
        self.is_over = threading.Event()

    def send_requests(self, host, name):
        """Acts as one client, for as long as wait_for_round() returns true."""
        raise NotImplementedError

    def violations(self):
        """Returns the examples for each broken promise."""
        raise NotImplementedError

    def clients(self):
        """Returns a function for each client."""
        return [functools.partial(self.send_requests, host, f"client{number}")
                for number, host in enumerate(self.client_hosts * CLIENTS_PER_HOST)]

    def next_victim(self):
        return random.choice(self.hosts)

    def wait_for_round(self):
        return not self.is_over.wait(ROUND_S - time.monotonic() % ROUND_S)

    def strike(self, seconds):
        """Strikes one host at a time, until the time is over and each kind of fault has happened."""
        end = time.monotonic() + seconds
        for fault in itertools.cycle(self.fault_kinds):
            time.sleep(random.uniform(0.5, 2))
            if time.monotonic() > end and len(self.faults) >= len(self.fault_kinds):
                return
            host, start = self.next_victim(), time.monotonic()
            duration_s = random.choice(FAULT_SECONDS)
            with fault(host):
                time.sleep(duration_s)
            self.faults.append((fault.__name__, host.name, start, time.monotonic()))
            host.wait_until_ready()

    def run(self, seconds, directory):
        """Saves the requests and the faults in `directory`, also after an error."""
        try:
            self.strike_with_clients(seconds)
        finally:
            for name, lines in ("requests", self.history), ("faults", self.faults):
                (directory / name).write_text("".join(f"{line}\n" for line in lines))

    def strike_with_clients(self, seconds):
        clients = self.clients()
        with ThreadPoolExecutor(len(clients)) as pool:
            tasks = [pool.submit(client) for client in clients]
            try:
                self.strike(seconds)
            finally:
                self.is_over.set()
        for task in tasks:
            task.result()

    def judge(self, seconds, least_done):
        """Prints the result and returns whether the run has passed. `least_done` is for each kind and host."""
        print("faults:", dict(Counter(fault[0] for fault in self.faults)))
        problems = ["too few faults"] if len(self.faults) < seconds // 30 else []
        for kind in self.request_kinds:
            requests = [request for request in self.history if request.kind == kind]
            print(f"{kind}:", dict(Counter(request.outcome for request in requests)))
            # A cluster that refuses everything would lose nothing too.
            done = Counter(request.host for request in requests if request.outcome == "done")
            problems += [f"too few {kind} on {host.name}" for host in self.client_hosts
                         if done[host.name] < least_done]
        unexpected = [request for request in self.history if request.outcome == "unexpected"]
        for what, examples in {**self.violations(), "unexpected replies": unexpected}.items():
            print(f"{what}: {len(examples)}")
            problems += [f"{what}, for example {example}" for example in itertools.islice(examples, 1)]
        for problem in problems:
            print(problem)
        return not problems
