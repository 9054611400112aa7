#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that real clients in Sentinel mode go on after their node is killed, stopped, cut off or unplugged.

Each client sends INCR, waits for the outcome, and pauses for 50 ms. A node that is cut off still reaches the clients,
and one that is unplugged does not. The fault lasts until all clients write through another node. The script prints
their errors, their longest time without a success, and the acknowledged increments that are lost.

Needs Linux, iproute2, the right to make namespaces, and the clients that run.sh installs.
"""

import argparse
import contextlib
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from real_nodes import Server, enter_namespaces, start_cluster, wait_until
from resp import PORT, Connection
from servers import SENTINEL_PORT, DynaKVHost, SentinelHost, newest_redis

HERE = Path(__file__).resolve().parent
PROGRAMS = {"ioredis": ("node", "counter.cjs"), "node-redis": ("node", "counter.cjs"),
            "redis-py": ("/usr/bin/python3", "counter.py"), "redis-rb": ("ruby", "counter.rb")}
# These run only on DynaKV without a secret. The clients for Java are replayed.
MORE_PROGRAMS = {"Predis": ("php", "counter.php"),
                 **{name: (sys.executable, "replay.py") for name in ["Jedis", "Lettuce", "Redisson"]}}
WRITES = 20  # So many increments show that a client works.
REDIS_PATIENCE_S = 30  # Some clients never leave a primary of Redis that is cut off.
FAULTS = {"kill": Server.killed, "stop": Server.terminated, "cut": Server.cut_off, "unplug": Server.unplugged}


class Client:
    """A program that counts in the key with its name."""

    def __init__(self, name, setup, directory):
        self.name = name
        self.successes = []
        self.errors = Counter()
        interpreter, suffix = PROGRAMS[name]
        environment = {**os.environ, "NODE_PATH": str(HERE.parents[1] / "build/redis/node_modules")}
        if setup["token"]:
            environment["NODE_EXTRA_CA_CERTS"] = setup["ca"]
        command = [interpreter, HERE / f"clients/sentinel_{suffix}", json.dumps({**setup, "key": name})]
        with open(directory / f"{name}.log", "a") as log:
            self.process = subprocess.Popen(command, env=environment, text=True, stdout=subprocess.PIPE, stderr=log)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            if line == "ok\n":
                self.successes.append(time.monotonic())
            else:
                self.errors[line.strip()[:100]] += 1

    def count(self):
        if self.process.poll() is not None:
            raise RuntimeError(f"{self.name} ended with code {self.process.returncode}")
        return len(self.successes)

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()


class Run:
    def __init__(self, hosts, directory, setup):
        self.hosts = hosts
        self.directory = directory
        self.setup = setup
        self.is_redis = isinstance(hosts[0], SentinelHost)

    def counters(self, hosts):
        """Returns the counter of each client from the primary, if that is one of the hosts."""
        address = hosts[0].server()
        if address not in [host.address for host in hosts]:
            return None
        token = self.setup["token"]
        tls = token and ssl.create_default_context(cafile=self.setup["ca"])
        with contextlib.suppress(OSError), contextlib.closing(Connection(address, timeout=10, tls=tls)) as connection:
            if token:
                connection.call("AUTH", token)
            if not (reply := connection.call("MGET", *PROGRAMS)).is_error():
                return {name: int(each.value or 0) for name, each in zip(PROGRAMS, reply.value)}
        return None

    def wait_for_counters(self, hosts):
        return wait_until(lambda: self.counters(hosts), "the counters can be read")

    def strike(self, fault):
        """Prints what each client has noticed. Returns whether no acknowledged increment is lost."""
        victim = next(host for host in self.hosts if host.address == self.hosts[0].server())
        before = self.wait_for_counters(self.hosts)
        # A client of DynaKV uses the first node of its list. One of Redis does best with a Sentinel that survives.
        order = [*victim.others, victim] if self.is_redis else [victim, *victim.others]
        setup = {**self.setup, "hosts": [host.address for host in order]}
        clients = [Client(name, setup, self.directory) for name in PROGRAMS]
        wait_until(lambda: all(client.count() >= WRITES for client in clients), "all clients count")
        with FAULTS[fault](victim):
            deadline = time.monotonic() + REDIS_PATIENCE_S
            first, stuck = self.wait_for_counters(victim.others), set(PROGRAMS)

            def have_all_moved():
                now = self.wait_for_counters(victim.others)
                stuck.difference_update(each.name for each in clients
                                        if each.count() and now[each.name] >= first[each.name] + WRITES)
                return not stuck or (self.is_redis and time.monotonic() > deadline)

            wait_until(have_all_moved, f"all clients write through another node after the {fault}")
            for client in clients:
                client.stop()
            after = self.wait_for_counters(victim.others)
        for host in self.hosts:
            host.wait_for_its_share()
        losses = []
        for client in clients:
            losses.append(max(len(client.successes) - (after[client.name] - before[client.name]), 0))
            gap = max(later - earlier for earlier, later in zip(client.successes, client.successes[1:]))
            gap = "did not move" if client.name in stuck else f"gap {gap:.1f} s"
            print(f"{fault}, {client.name}: {sum(client.errors.values())} errors, {gap}, {losses[-1]} lost", flush=True)
            for error, times in client.errors.most_common(3):
                print(f"    {times} x {error}")
        return not any(losses)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path, nargs="?")
    parser.add_argument("--protected", action="store_true", help="use TLS and a token; needs dynakv in the PATH")
    parser.add_argument("--sentinel", action="store_true", help="measure Redis with Sentinel, and do not fail")
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=list(FAULTS), help="the faults (all)")
    options = parser.parse_args()
    if bool(options.dynakvd) == options.sentinel or (options.sentinel and options.protected):
        parser.error("name dynakvd, or use only --sentinel")
    if options.sentinel:
        newest_redis()
    enter_namespaces()
    directory = Path(tempfile.mkdtemp(prefix="dynakv-failover."))
    print(f"logs: {directory}", flush=True)
    os.environ["XDG_CONFIG_HOME"] = str(directory)
    setup = {"service": "mymaster", "port": PORT, "token": None, "ca": str(directory / "app.access")}
    if options.sentinel:
        hosts = SentinelHost.make_three(directory)
        setup.update(service="main", port=SENTINEL_PORT)
    elif options.protected:
        secret = directory / "cluster.secret"
        subprocess.check_output(["dynakv", "secret", secret])
        hosts = [DynaKVHost(options.dynakvd, directory, secret=secret) for _ in range(3)]
    else:
        PROGRAMS.update(MORE_PROGRAMS)
        hosts = [DynaKVHost(options.dynakvd, directory) for _ in range(3)]
    start_cluster(hosts)
    if options.protected:
        command = "token", setup["ca"], "--write", "redis/0/"
        wait_until(lambda: hosts[0].dynakv(*command).returncode == 0, "there is a token")
        setup["token"] = re.search(r"Bearer (\S+)", Path(setup["ca"]).read_text())[1]
    run = Run(hosts, directory, setup)
    results = [run.strike(fault) for fault in options.faults]
    for host in hosts:
        host.check_and_kill()
    if not all(results) and not options.sentinel:
        sys.exit(1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
