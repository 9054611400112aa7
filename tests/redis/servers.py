# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that speak the Redis protocol: DynaKV, Redis, and Redis with Sentinel."""

import functools
import subprocess
from pathlib import Path

from real_nodes import ROOT, Node, Server
from resp import PORT, ask

SENTINEL_PORT = 26379
# The replies of DynaKV when it cannot serve a command at the moment.
REFUSED = (b"TRYAGAIN", b"OOM")
UNKNOWN = b"ERR outcome unknown"


@functools.cache
def newest_redis():
    """Installs the reference if it is missing, and returns its program. Call it before entering namespaces."""
    prefix = subprocess.check_output([ROOT / ".ci/tool.sh", "redis", "redis-server=8.8"], text=True)
    return Path(prefix.strip()) / "bin/redis-server"


class DynaKVHost(Node):
    refusals = REFUSED

    def __init__(self, program, directory, *options, secret=None):
        super().__init__(directory, *options, program=program.resolve(), secret=secret, redis_port=PORT)

    def server(self):
        """Returns the address to which the clients of this host connect."""
        return self.address


class RedisHost(Server):
    def __init__(self, directory, *settings):
        super().__init__(directory)
        self.data.mkdir()
        self.configure("redis.conf", 'save ""', *settings)

    def configure(self, name, *settings):
        """Redis and Sentinel also save their roles in these files."""
        lines = [f"bind {self.address}", "protected-mode no", f'dir "{self.data}"', *settings, ""]
        (self.data / name).write_text("\n".join(lines))

    def commands(self):
        return [[newest_redis(), self.data / "redis.conf"]]

    def is_ready(self):
        return ask(self.address, PORT, "PING")


class SentinelHost(RedisHost):
    """Runs Redis and a Sentinel. Sentinel suspects a silent master after two seconds, as DynaKV does."""

    refusals = (b"READONLY", b"LOADING", b"MASTERDOWN")
    redis_settings = ("appendonly yes", "appendfsync always", "repl-diskless-sync-delay 0")
    sentinel_settings = ("sentinel down-after-milliseconds main 2000", "sentinel failover-timeout main 10000")

    def __init__(self, directory, master=None):
        role = [f"replicaof {master.address} {PORT}"] if master else []
        super().__init__(directory, *self.redis_settings, *role)
        self.configure("sentinel.conf", f"port {SENTINEL_PORT}",
                       f"sentinel monitor main {(master or self).address} {PORT} 2", *self.sentinel_settings)

    def commands(self):
        return [*super().commands(), [newest_redis(), self.data / "sentinel.conf", "--sentinel"]]

    def server(self):
        master = ask(self.address, SENTINEL_PORT, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")
        address = master and master[0].value.decode()
        return address if address and b"role:master" in (ask(address, PORT, "INFO", "replication") or b"") else None

    def has_its_share(self):
        """Returns whether the master has two replicas, and this Sentinel knows all the other processes."""
        master = self.server()
        return (master and (ask(master, PORT, "INFO", "replication") or b"").count(b"state=online") == 2
                and b"slaves=2,sentinels=3" in (ask(self.address, SENTINEL_PORT, "INFO", "sentinel") or b""))

    def is_ready(self):
        return all(host.has_its_share() for host in [self, *self.others])

    @classmethod
    def make_three(cls, directory):
        """Returns a master and two replicas."""
        master = cls(directory)
        return [master, cls(directory, master), cls(directory, master)]
