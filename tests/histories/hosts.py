# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts in network namespaces, each with one node, and the faults that strike them."""

import json
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from http.client import HTTPConnection, HTTPException
from pathlib import Path

PORT = 6660


def enter_namespaces():
    """Starts this program again as the first process of new namespaces. All nodes end with it."""
    if "DYNAKV_IN_NAMESPACES" not in os.environ:
        os.environ["DYNAKV_IN_NAMESPACES"] = "1"
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        user = ["--map-root-user"] if os.geteuid() != 0 else []
        os.execvp("unshare", ["unshare", *user, "--net", "--pid", "--mount-proc", "--kill-child",
                              sys.executable, *sys.argv])
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


def ip(commands, *options):
    subprocess.run(["ip", *options, "-batch", "-"], input="\n".join(commands), text=True, check=True)


def wait_until(condition, what):
    deadline = time.monotonic() + 300
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited five minutes until {what}")
        time.sleep(0.25)


def start_cluster(hosts):
    for host in hosts:
        host.others = [other for other in hosts if other is not host]
        host.start()
    for host in hosts:
        host.wait_until_ready()
        wait_until(host.has_its_share, f"{host.name} has its share")


class Host:
    """This process routes between the hosts, so clients reach both sides of a cut.

    Each fault returns when its cause is gone.
    """

    def __init__(self, number, program, directory, *options):
        self.name = f"host{number}"
        self.address = f"10.77.{number}.2"
        self.program = program
        self.options = options
        self.data = directory / self.name
        self.others = []
        self.process = None
        router = f"10.77.{number}.1"
        ip([f"netns add {self.name}", f"link add {self.name} type veth peer name eth0 netns {self.name}",
            f"addr add {router}/24 dev {self.name}", f"link set {self.name} up"])
        ip(["link set lo up", f"addr add {self.address}/24 dev eth0", "link set eth0 up",
            f"route add default via {router}"], "-n", self.name)

    def spawn(self, *command):
        """Starts a process on this host, with its output in the log of the host."""
        with open(self.data.with_suffix(".log"), "a") as log:
            return subprocess.Popen(["nsenter", f"--net=/run/netns/{self.name}", *command],
                                    stdout=log, stderr=log, start_new_session=True)

    def start(self):
        members = sorted(f"{host.address}:{PORT}" for host in [self, *self.others])
        self.process = self.spawn(self.program, f"{self.address}:{PORT}", *members, "--data-dir", self.data,
                                  "--insecure-allow-remote", *self.options)

    def check_running(self):
        if self.process.poll() is not None:
            raise RuntimeError(f"the node of {self.name} ended with code {self.process.returncode}")

    def stop(self):
        self.check_running()
        self.process.kill()
        self.process.wait()

    def ask(self, method, target):
        """Returns the body of a successful answer, else None."""
        connection = HTTPConnection(self.address, PORT, timeout=10)
        try:
            connection.request(method, target)
            answer = connection.getresponse()
            return answer.read() if answer.status == 200 else None
        except (OSError, HTTPException):
            return None
        finally:
            connection.close()

    def wait_until_ready(self):
        def is_ready():
            self.check_running()
            return self.ask("GET", "/readyz") is not None
        wait_until(is_ready, f"{self.name} is ready")

    def has_its_share(self):
        """Returns whether the node has partitions and none is moving. Then each key has all its copies."""
        view = json.loads(self.ask("GET", "/v1/cluster") or "{}")
        return (any(each["id"] == view["node_id"] and each["partitions"] for each in view.get("members", []))
                and not view["placement"]["moving"])

    def kill(self, seconds):
        self.stop()
        time.sleep(seconds)
        self.start()

    def pause(self, seconds):
        self.process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        self.process.send_signal(signal.SIGCONT)

    def cut(self, seconds):
        self.drop([(self, other) for other in self.others] + [(other, self) for other in self.others], seconds)

    def cut_partly(self, seconds):
        """Cuts all links but one, each in one direction."""
        others = random.sample(self.others, len(self.others) - 1)
        self.drop([random.sample([self, other], 2) for other in others], seconds)

    def drop(self, directions, seconds):
        rules = [f"from {source.address} to {target.address} blackhole" for source, target in directions]
        ip(f"rule add {rule}" for rule in rules)
        time.sleep(seconds)
        ip(f"rule del {rule}" for rule in rules)

    def wipe(self, seconds):
        """Starts an empty node, which replaces the old member after a minute."""
        self.stop()
        shutil.rmtree(self.data)
        time.sleep(seconds)
        self.start()

    def wipe_and_forget(self, seconds):
        """Removes the old member as an operator would. The empty node joins as a new one."""
        target = "/v1/admin/forget?force&member=" + json.loads(self.ask("GET", "/v1/cluster"))["node_id"]
        self.stop()
        shutil.rmtree(self.data)
        wait_until(lambda: random.choice(self.others).ask("POST", target), f"{self.name} is forgotten")
        time.sleep(seconds)
        self.start()
