# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts, kills, pauses and cuts off the processes of any store."""

import contextlib
import random
import shutil
import signal
import subprocess

from . import namespaces
from .waiting import wait_until


class Server:
    """One member of a cluster. By default, it gets a host of its own. Its data and its log are in `directory`.

    Each fault is a context manager, and lasts until the end of the block. The server may not be ready again by then.
    """

    def __init__(self, directory, host=None):
        self.host = host or namespaces.add_host()
        self.name, self.address = self.host.name, self.host.address
        self.data, self.log = directory / self.name, directory / f"{self.name}.log"
        self.others = []
        self.processes = []

    def commands(self):
        """Returns the command line of each process."""
        raise NotImplementedError

    def is_ready(self):
        raise NotImplementedError

    def has_its_share(self):
        """Returns whether the server has all the data that it should have."""
        return self.is_ready()

    def start(self):
        with open(self.log, "a") as log:
            # A server without its own host stays in this session, so that Ctrl+C ends it too.
            self.processes = [subprocess.Popen([*self.host.prefix, *command], stdout=log, stderr=log,
                                               start_new_session=bool(self.host.prefix))
                              for command in self.commands()]

    def check_running(self):
        for process in self.processes:
            if process.poll() is not None:
                raise RuntimeError(f"the server of {self.name} ended with code {process.returncode}")

    def wait_until_ready(self):
        wait_until(lambda: self.check_running() or self.is_ready(), f"{self.name} is ready")

    def wait_for_its_share(self):
        self.wait_until_ready()
        wait_until(self.has_its_share, f"{self.name} has its share")

    def send_signal(self, number):
        for process in self.processes:
            process.send_signal(number)

    def wait_for_exit(self):
        for process in self.processes:
            process.wait()

    def terminate(self):
        self.send_signal(signal.SIGTERM)
        self.wait_for_exit()

    def kill(self):
        self.send_signal(signal.SIGKILL)
        self.wait_for_exit()

    def check_and_kill(self):
        """Kills the server. Fails if it has already ended, so that a crash does not go unnoticed."""
        self.check_running()
        self.kill()

    @contextlib.contextmanager
    def killed(self):
        self.check_and_kill()
        yield
        self.start()

    @contextlib.contextmanager
    def terminated(self):
        """Enters the block while the server is still shutting down."""
        self.send_signal(signal.SIGTERM)
        yield
        self.wait_for_exit()
        self.start()

    @contextlib.contextmanager
    def wiped(self):
        """Kills the server, and starts it again without its data."""
        with self.killed():
            shutil.rmtree(self.data)
            yield

    @contextlib.contextmanager
    def paused(self):
        self.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.send_signal(signal.SIGCONT)

    def cut_off(self):
        """Cuts the links to all other servers. Clients still reach this one."""
        return namespaces.dropped(pair for other in self.others for pair in [(self, other), (other, self)])

    def cut_partly(self):
        """Cuts all links but one, each in one direction."""
        others = random.sample(self.others, len(self.others) - 1)
        return namespaces.dropped([random.sample([self, other], 2) for other in others])

    def unplugged(self):
        """Cuts the server off from the other servers and from the clients."""
        return namespaces.unplugged(self.host)
