# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that speak the Redis protocol: DynaKV, Redis, and Redis with Sentinel."""

import sys
from pathlib import Path

from resp import PORT, ask

sys.path.append(str(Path(__file__).resolve().parents[1] / "histories"))
from hosts import Host, enter_namespaces, start_cluster, wait_until

SENTINEL_PORT = 26379
# The replies of DynaKV when it cannot serve a command at the moment.
REFUSED = (b"TRYAGAIN", b"OOM")
UNKNOWN = b"ERR outcome unknown"


class DynaKVHost(Host):
    refusals = REFUSED

    def __init__(self, number, program, directory, *options):
        super().__init__(number, program.resolve(), directory, "--redis-port", str(PORT), *options)

    def server(self):
        """Returns the address to which the clients of this host connect."""
        return self.address


class RedisHost(Host):
    def __init__(self, number, directory, *settings):
        super().__init__(number, "redis-server", directory)
        self.data.mkdir()
        self.configure("redis.conf", 'save ""', *settings)

    def configure(self, name, *settings):
        """Redis and Sentinel also save their roles in these files."""
        lines = [f"bind {self.address}", "protected-mode no", f'dir "{self.data}"', *settings, ""]
        (self.data / name).write_text("\n".join(lines))

    def start(self):
        self.process = self.spawn(self.program, self.data / "redis.conf")

    def wait_until_ready(self):
        wait_until(lambda: self.check_running() or ask(self.address, PORT, "PING"), f"{self.name} is ready")


class SentinelHost(RedisHost):
    """Runs Redis and a Sentinel. Sentinel suspects a silent master after two seconds, as DynaKV does."""

    refusals = (b"READONLY", b"LOADING", b"MASTERDOWN")
    redis_settings = ("appendonly yes", "appendfsync always", "repl-diskless-sync-delay 0")
    sentinel_settings = ("sentinel down-after-milliseconds main 2000", "sentinel failover-timeout main 10000")

    def __init__(self, number, directory, master=None):
        role = [f"replicaof {master.address} {PORT}"] if master else []
        super().__init__(number, directory, *self.redis_settings, *role)
        self.sentinel = None
        self.configure("sentinel.conf", f"port {SENTINEL_PORT}",
                       f"sentinel monitor main {(master or self).address} {PORT} 2", *self.sentinel_settings)

    def start(self):
        super().start()
        self.sentinel = self.spawn(self.program, self.data / "sentinel.conf", "--sentinel")

    def stop(self):
        self.sentinel.kill()
        super().stop()
        self.sentinel.wait()

    def server(self):
        master = ask(self.address, SENTINEL_PORT, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")
        address = master and master[0].value.decode()
        return address if address and b"role:master" in (ask(address, PORT, "INFO", "replication") or b"") else None

    def has_its_share(self):
        """Returns whether the master has two replicas, and this Sentinel knows all the other processes."""
        master = self.server()
        return (master and (ask(master, PORT, "INFO", "replication") or b"").count(b"state=online") == 2
                and b"slaves=2,sentinels=3" in (ask(self.address, SENTINEL_PORT, "INFO", "sentinel") or b""))

    def wait_until_ready(self):
        wait_until(lambda: self.check_running() or all(host.has_its_share() for host in [self, *self.others]),
                   "Redis has one master with two replicas")
