# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a program its own network, with hosts whose links can be cut. Needs Linux and iproute2."""

import contextlib
import itertools
import os
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

LOCALHOST = "127.0.0.1"
ADDRESSES = [f"10.0.0.{number}:6660" for number in (1, 2, 3)]
UNSHARE_ARGUMENTS = ["--net", "--pid", "--kill-child", "--mount-proc", "sh", "-ec",
                     'ip link set lo up; for n in 1 2 3 4; do ip address add 10.0.0.$n/32 dev lo; done; exec "$@"',
                     "sh"]
# Runs a command in a network of its own that has ADDRESSES. All its processes end with it.
ISOLATED = ["unshare", "--map-root-user", *UNSHARE_ARGUMENTS]
MARKER = "DYNAKV_IN_NAMESPACES"

is_isolated = os.environ.pop(MARKER, None) is not None
host_numbers = itertools.count(1)


def enter_namespaces(keeps_root=True):
    """Starts this program again as the first process of new namespaces. All nodes end with it.

    With `keeps_root`, root gets no user namespace, so it can still use the files of other users.
    """
    if not is_isolated:
        os.environ[MARKER] = "1"
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        prefix = ["unshare", *UNSHARE_ARGUMENTS] if keeps_root and os.geteuid() == 0 else ISOLATED
        os.execvp(prefix[0], [*prefix, sys.executable, *sys.argv])


def ip(commands, *options):
    subprocess.run(["ip", *options, "-batch", "-"], input="\n".join(commands), text=True, check=True)


class Host(NamedTuple):
    name: str
    address: str
    prefix: tuple = ()  # Runs a command in the network of this host. It is empty for the network of this process.


def add_host():
    """Returns a host with its own network. This process routes between hosts, so clients reach both sides of a cut."""
    if not is_isolated:
        raise RuntimeError("call enter_namespaces() first, or the host would change the network of this machine")
    number = next(host_numbers)
    if number == 1:
        subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    name, router, address = f"host{number}", f"10.77.{number}.1", f"10.77.{number}.2"
    ip([f"netns add {name}", f"link add {name} type veth peer name eth0 netns {name}",
        f"addr add {router}/24 dev {name}", f"link set {name} up"])
    ip(["link set lo up", f"addr add {address}/24 dev eth0", "link set eth0 up", f"route add default via {router}"],
       "-n", name)
    return Host(name, address, ("nsenter", f"--net=/run/netns/{name}"))


@contextlib.contextmanager
def dropped(directions):
    """Drops the packets from the first to the second server of each pair. Both must be on hosts from add_host()."""
    rules = [f"from {source.address} to {target.address} blackhole" for source, target in directions]
    ip(f"rule add {rule}" for rule in rules)
    try:
        yield
    finally:
        ip(f"rule del {rule}" for rule in rules)


@contextlib.contextmanager
def unplugged(host):
    """Drops all packets of a host behind the router. If the router refused them, clients would notice immediately."""
    ip([f"neigh replace {host.address} lladdr 02:00:00:00:00:01 dev {host.name}"])
    ip(["rule add from all blackhole priority 1"], "-n", host.name)
    try:
        yield
    finally:
        ip(["rule del priority 1"], "-n", host.name)
        ip([f"neigh del {host.address} dev {host.name}"])
