# SPDX-License-Identifier: GPL-3.0-or-later
"""Three nodes of each store that peers.py compares, with the settings of the servers and the command of a client."""

import json
import subprocess
from pathlib import Path

import dynakv
import resp
from real_nodes import PORT, Node, Server, wait_until
from servers import SENTINEL_PORT, SentinelHost

HERE = Path(__file__).resolve().parent
PYTHON_WRITER = ["/usr/bin/python3", HERE / "writer.py"]  # Only this Python finds the redis-py of Debian.
ETCD_PORT = 2379
ETCD_PEER_PORT = 2380


class Store:
    """A subclass has `hosts`, the `port` and the `writer` command for clients, `leader()` and `keys()`."""

    def wait_until_healthy(self):
        for host in self.hosts:
            host.wait_for_its_share()

    def leader_first(self):
        leader = wait_until(self.leader, "there is a leader")
        return [leader, *leader.others]

    def hand_over(self, leader):
        """Prepares the leader for a clean stop. DynaKV and etcd do that themselves when they get SIGTERM."""


class DynaKV(Store):
    name = "DynaKV"
    port = PORT

    def __init__(self, options):
        self.hosts = [Node(options.directory, program=options.dynakvd) for _ in range(3)]
        self.writer = [*PYTHON_WRITER, "dynakv"]

    def wait_until_healthy(self):
        super().wait_until_healthy()
        wait_until(lambda: all(host.fetch("GET", "/readyz?copies") for host in self.hosts), "each key has all copies")

    def leader(self):
        """DynaKV has no leader. Returns the node that the clients use at first."""
        return self.hosts[0]

    def keys(self):
        return set(dynakv.Client([f"http://{host.endpoint}" for host in self.hosts]).list())


class EtcdHost(Server):
    @property
    def peer_url(self):
        return f"http://{self.address}:{ETCD_PEER_PORT}"

    def commands(self):
        url = f"http://{self.address}:{ETCD_PORT}"
        members = ",".join(f"{host.name}={host.peer_url}" for host in [self, *self.others])
        return [["etcd", "--name", self.name, "--data-dir", self.data,
                 "--listen-client-urls", url, "--advertise-client-urls", url,
                 "--listen-peer-urls", self.peer_url, "--initial-advertise-peer-urls", self.peer_url,
                 "--initial-cluster", members]]

    def etcdctl(self, *arguments):
        """Returns the output, or None after a failure."""
        run = subprocess.run(["etcdctl", "--endpoints", f"{self.address}:{ETCD_PORT}", *arguments],
                             capture_output=True, text=True)
        return None if run.returncode else run.stdout

    def is_leader(self):
        output = self.etcdctl("endpoint", "status", "--write-out", "json")
        status = output and json.loads(output)[0]["Status"]
        return status and status.get("leader") == status["header"]["member_id"]

    def is_ready(self):
        """The health check is a linearizable read, so it succeeds only on a member that has caught up."""
        return self.etcdctl("endpoint", "health") is not None


class Etcd(Store):
    name = "etcd"
    port = ETCD_PORT
    writer_options = ()

    def __init__(self, options):
        self.hosts = [EtcdHost(options.directory) for _ in range(3)]
        self.writer = [options.etcd_writer, *self.writer_options]

    def leader(self):
        return next(filter(EtcdHost.is_leader, self.hosts), None)

    def keys(self):
        output = self.hosts[0].etcdctl("get", "", "--prefix", "--keys-only")
        if output is None:
            raise RuntimeError("etcd did not list its keys")
        return set(output.split())


class TunedEtcd(Etcd):
    name = "etcd, keepalive"
    writer_options = ("-keepalive",)


class DefaultSentinelHost(SentinelHost):
    redis_settings = ("save 3600 1 300 100 60 10000",)  # RedisHost turns this default off.
    sentinel_settings = ()

    def listed_primary(self):
        """Returns the address that redis-py gets. Unlike server(), it changes only at the end of a failover."""
        fields = [reply.value for reply in resp.ask(self.address, SENTINEL_PORT, "SENTINEL", "MASTER", "main") or []]
        return dict(zip(fields[::2], fields[1::2])).get(b"ip", b"").decode()


class TunedSentinelHost(DefaultSentinelHost):
    """Has the settings of the tutorial in the documentation of Sentinel."""

    sentinel_settings = ("sentinel down-after-milliseconds main 5000", "sentinel failover-timeout main 60000")


class Redis(Store):
    name = "Redis"
    port = SENTINEL_PORT
    host_class = DefaultSentinelHost

    def __init__(self, options):
        self.hosts = self.host_class.make_three(options.directory)
        self.writer = [*PYTHON_WRITER, "redis"]

    def leader(self):
        """Returns the primary if all Sentinels agree on it."""
        addresses = {host.listed_primary() for host in self.hosts}
        return next((host for host in self.hosts if addresses == {host.address}), None)

    def hand_over(self, leader):
        """Promotes a replica. Without the pause, the old primary would acknowledge writes that are then lost.

        The clients ask the first Sentinel. The last one runs the failover, because it lists the old primary until the
        end. The old primary must not restart before that, or clients could write to it again.
        """
        def start_failover():
            resp.ask(leader.address, resp.PORT, "CLIENT", "PAUSE", 60_000, "WRITE")
            if resp.ask(self.hosts[-1].address, SENTINEL_PORT, "SENTINEL", "FAILOVER", "main"):
                return True
            resp.ask(leader.address, resp.PORT, "CLIENT", "UNPAUSE")
            return False

        wait_until(start_failover, "Sentinel starts a failover")
        wait_until(lambda: self.leader() in leader.others, "Redis has a new primary")

    def keys(self):
        replies = resp.ask(self.leader_first()[0].address, resp.PORT, "KEYS", "*")
        if replies is None:
            raise RuntimeError("Redis did not list its keys")
        return {reply.value.decode() for reply in replies}


class TunedRedis(Redis):
    name = "Redis, 5 s"
    host_class = TunedSentinelHost


STORES = {"dynakv": DynaKV, "etcd": Etcd, "etcd-tuned": TunedEtcd, "redis": Redis, "redis-tuned": TunedRedis}
