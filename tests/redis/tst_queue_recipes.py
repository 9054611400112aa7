# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the recipes of docs/queues.md on three nodes, and kills the nodes that they use."""

import os
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import real_nodes
from real_nodes import ADDRESSES, ROOT, wait_for, wait_until
from resp import PORT, ask

HOSTS = [address.split(":")[0] for address in ADDRESSES]
PAGE = (ROOT / "docs/queues.md").read_text()
# Debian's RQ is too old to use BLMOVE. The first call installs the tools, before the test loses the network.
TOOLS = subprocess.check_output([ROOT / ".ci/tool.sh", "queues", "celery=5.6", "rq=2.4"], text=True).strip()


def section(title):
    """Returns the text from a heading of the page to the next one."""
    return re.search(rf"^##+ {title}\n(.*?)(?=^##|\Z)", PAGE, re.MULTILINE | re.DOTALL)[1]


def code_blocks(text):
    return re.findall(r"^```\w+\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)


def is_settled(host):
    status = ["dynakv", "status", "--wait", "10s", "--node", f"{host}:{real_nodes.PORT}"]
    return (ask(host, PORT, "SET", "ready", 1) == b"OK"
            and subprocess.run(status, capture_output=True, check=False).returncode == 0)


def has_waiting_worker(host):
    return re.search(rb"blocked_clients:[1-9]", ask(host, PORT, "INFO", "clients") or b"") is not None


class QueueRecipes(real_nodes.NodeTest):
    def setUp(self):
        super().setUp()
        Path("node_modules").symlink_to(ROOT / "build/redis/node_modules")
        self.environment = {**os.environ, "PATH": f"{os.environ['PATH']}:{TOOLS}/bin", "PYTHONUNBUFFERED": "1"}
        self.nodes = {}
        for host in HOSTS:
            self.start_documented_node(host)
        self.wait_for_cluster()

    def start_documented_node(self, host):
        program, _, *options = shlex.split(code_blocks(section("Recipes"))[0])
        self.nodes[host] = self.start(program, f"{host}:{real_nodes.PORT}", *options,
                                      "--data-dir", host, "--log-level", "error")

    def wait_for_cluster(self):
        """Waits until each key has all its copies, so that any node may fail."""
        wait_for(lambda: [host for host in HOSTS if not is_settled(host)], [])

    def kill_node(self, host):
        self.assertIsNone(self.nodes[host].poll(), "the node has ended by itself")
        self.nodes[host].kill()
        self.nodes[host].wait()

    def start_worker(self, command):
        with open("worker.log", "w") as log:
            worker = self.start(*shlex.split(command), env=self.environment, stdout=log, stderr=log,
                                start_new_session=True)
        self.addCleanup(self.kill_worker, worker)
        return worker

    def kill_worker(self, worker):
        """Kills the whole process group, because Celery and RQ fork."""
        if worker.poll() is None:
            os.killpg(worker.pid, signal.SIGKILL)

    def add_job(self, command, name):
        """Repeats the command until the job is acknowledged. A busy machine can exceed the timeouts of a recipe."""
        def failure():
            run = subprocess.run(shlex.split(command.replace("Ada", name)), env=self.environment, text=True,
                                 capture_output=True, check=False, timeout=300)
            return (run.stdout + run.stderr)[-900:] if run.returncode else None

        wait_for(failure, None)

    def wait_for_job(self, worker, name):
        def is_done():
            log = Path("worker.log").read_text()
            self.assertIsNone(worker.poll(), log)
            return f"Hello, {name}" in log

        try:
            wait_until(is_done, f"the job {name} is done")
        except TimeoutError as error:
            self.fail(f"{error}:\n{Path('worker.log').read_text()}")

    def check_recipe(self, title):
        text = section(title)
        source, commands = code_blocks(text)
        Path(re.search(r"in `(\S+)`:", text)[1]).write_text(source)
        work, add = commands.splitlines()

        # A job outlives the node that has acknowledged it. Clients use the first node of their list.
        self.add_job(add, "Stored")
        self.kill_node(HOSTS[0])
        worker = self.start_worker(work)
        self.wait_for_job(worker, "Stored")
        self.start_documented_node(HOSTS[0])
        self.wait_for_cluster()

        # A worker outlives the node at which it waits.
        self.add_job(add, "Before")
        self.wait_for_job(worker, "Before")
        self.kill_node(wait_until(lambda: next(filter(has_waiting_worker, HOSTS), None), "the worker waits"))
        self.add_job(add, "After")
        self.wait_for_job(worker, "After")

    def test_sidekiq_survives_its_node(self):
        self.check_recipe("Sidekiq")

    def test_bullmq_survives_its_node(self):
        self.check_recipe("BullMQ")

    def test_celery_survives_its_node(self):
        self.check_recipe("Celery")

    def test_rq_survives_its_node(self):
        self.check_recipe("RQ")


real_nodes.main()
