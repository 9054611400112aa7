# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades a protected cluster from the released commit, one node at a time, while the old Python client writes."""

import itertools
import json
import os
import pathlib
import random
import subprocess
import sys
import threading

RELEASED = pathlib.Path(os.environ["RELEASED_CHECKOUT"])
sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / "support"), str(RELEASED / "clients/python")]
import dynakv
import real_nodes
from real_nodes import ADDRESSES, wait_for

OLD_DAEMON = RELEASED / "build/release/daemon/dynakvd"
OLD_COMMAND_LINE = RELEASED / "build/release/clients/cli/dynakv"
RELEASED_LEVEL, NEW_LEVEL = 2, 3


class Writer(threading.Thread):
    """Writes and deletes its own keys, adds to its counter, and reads each write back."""

    def __init__(self, number):
        super().__init__(daemon=True)
        self.prefix, self.random = f"load/{number}/", random.Random(number)
        self.client = dynakv.Client.from_access_file("app.access")
        self.possible = {}  # For each key, the values that it may have. None: it is deleted.
        self.added = self.unknown_additions = self.rounds = 0
        self.errors, self.is_over = [], False

    def run(self):
        for number in itertools.count():
            if self.is_over:
                return
            try:
                self.write(f"{self.prefix}{self.random.randrange(30)}", number)
                self.add()
            except Exception as error:
                self.errors.append(repr(error))
            self.rounds += 1

    def write(self, key, number):
        value = None if number % 4 == 0 else f"{number}:" + "x" * (40_000 if number % 9 == 0 else 0)
        self.possible.setdefault(key, {None}).add(value)
        self.client.delete(key, w="quorum") if value is None else self.client.put(key, value, w="quorum")
        self.possible[key] = {value}
        assert self.read(key) == value, f"{key} lacks an acknowledged write"

    def add(self):
        self.unknown_additions += 1
        self.client.add(self.prefix + "counter")
        self.unknown_additions -= 1
        self.added += 1

    def read(self, key):
        entry = self.client.get(key, r="quorum")
        return entry and entry.value


class Upgrade(real_nodes.NodeTest):
    def old(self, *arguments, node=ADDRESSES[0]):
        access = ["--node", node, "--access-file", "cluster.secret"]
        return subprocess.check_output([OLD_COMMAND_LINE, *arguments, *access])

    def start_with(self, program, address):
        self.nodes[address] = self.start_node(address, *ADDRESSES, program=program)

    def wait_until_whole(self):
        for address in ADDRESSES:
            self.dynakv("status", "--wait", "1m", node=address)

    def begin(self):
        """Starts three old nodes with a secret, tokens, history, a cache and a backup, by the old command line."""
        os.remove("cluster.secret")
        subprocess.check_output([OLD_COMMAND_LINE, "secret", "cluster.secret"])
        self.nodes = {}
        for address in ADDRESSES:
            self.start_with(OLD_DAEMON, address)
        self.wait_until_whole()
        self.old("token", "app.access", "--write", "load/")
        self.old("token", "leaked.access", "--write", "load/")
        self.old("revoke", "leaked.access")
        self.old("history", "--keep", "5", "config/")
        for value in ["1", "2"]:
            self.old("put", "config/tax", value)
        self.old("put", "config/session", "open", "--ttl", "7d")
        pathlib.Path("logo").write_bytes(bytes(range(256)))
        self.old("put", "config/logo", "--file", "logo", "--type", "image/png")
        self.old("put", "config/gone", "1")
        self.old("delete", "config/gone")
        self.old("cache", "pages/", "--yes")
        self.old("backup", "old.backup")
        self.settings = self.read_settings()

    def read_settings(self):
        rows = map(json.loads, self.dynakv("export", "config/").splitlines())
        kept = ["key", "value", "value_b64", "content_type", "expires_at"]
        history = map(json.loads, self.dynakv("history", "config/tax", "--json").splitlines())
        return [[row.get(name) for name in kept] for row in rows if "key" in row], [row["value"] for row in history]

    def check_settings(self):
        self.assertEqual(self.read_settings(), self.settings)
        self.assertEqual((len(self.settings[0]), self.settings[1]), (3, [2, 1]))
        self.assertEqual([cache["prefix"] for cache in json.loads(self.dynakv("status", "--json"))["caches"]],
                         ["pages/"])
        for file, works in {"app.access": True, "leaked.access": False}.items():
            run = subprocess.run(["dynakv", "put", "load/token", "1", "--access-file", file], capture_output=True)
            self.assertEqual(run.returncode == 0, works, run)

    def replace(self, program, addresses, writers):
        def let_writers_work():
            goals = [writer.rounds + 30 for writer in writers]
            wait_for(lambda: all(writer.rounds >= goal for writer, goal in zip(writers, goals, strict=True)))

        for address in addresses:
            self.nodes[address].terminate()
            self.assertEqual(self.nodes[address].wait(), 0)
            let_writers_work()
            self.start_with(program, address)
            self.wait_until_whole()
            let_writers_work()
            self.check_settings()

    def levels(self):
        """Returns the level of the cluster, and the highest one that a member knows."""
        status = json.loads(self.dynakv("status", "--json"))
        return status["feature_level"], max(member["known_level"] for member in status["members"])

    def test_rolling_upgrade_loses_nothing(self):
        self.begin()
        writers = [Writer(number) for number in range(3)]
        for writer in writers:
            writer.start()
        wait_for(self.levels, (RELEASED_LEVEL, RELEASED_LEVEL))
        self.replace("dynakvd", ADDRESSES[:2], writers)
        self.assertEqual(self.levels(), (RELEASED_LEVEL, NEW_LEVEL))
        self.replace(OLD_DAEMON, ADDRESSES[:2], writers)  # Going back works until the last node is upgraded.
        self.replace("dynakvd", ADDRESSES, writers)
        wait_for(self.levels, (NEW_LEVEL, NEW_LEVEL))
        for writer in writers:
            writer.is_over = True
            writer.join()
            self.assertEqual(writer.errors, [])
            for key, values in writer.possible.items():
                self.assertIn(writer.read(key), values, key)
            self.assertIn(writer.read(writer.prefix + "counter") - writer.added, range(writer.unknown_additions + 1))
        print(f"{sum(writer.rounds for writer in writers)} rounds without an error ... ", end="", flush=True)

        self.nodes[ADDRESSES[0]].terminate()
        self.nodes[ADDRESSES[0]].wait()
        opened = subprocess.run([OLD_DAEMON, "verify", f"{ADDRESSES[0]}/storage.db"], capture_output=True)
        self.assertEqual(opened.returncode, 65, opened)

    def test_old_backup_fills_a_new_cluster(self):
        self.begin()
        for node in self.nodes.values():
            node.terminate()
            node.wait()
        for address in ADDRESSES:
            os.rename(address, "old-" + address)
            self.start_with("dynakvd", address)
        self.wait_until_whole()
        subprocess.check_output(["dynakvd", "verify", "old.backup"])
        self.dynakv("restore", "old.backup")
        self.check_settings()


if __name__ == "__main__":
    real_nodes.main()
