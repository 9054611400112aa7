# SPDX-License-Identifier: GPL-3.0-or-later
"""Waits for the end of a move, and erases keys from the files that a node keeps beside its data file."""

import json
import pathlib
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import real_nodes
from real_nodes import ADDRESSES, wait_for

FOURTH = "10.0.0.4:6660"


def run(*arguments):
    return subprocess.run(["dynakv", *arguments, "--node", ADDRESSES[0], "--access-file", "cluster.secret"],
                          capture_output=True, text=True, check=False)


def keys_in(text):
    return [row["key"] for row in map(json.loads, text.splitlines()) if "key" in row]


class Moves(real_nodes.NodeTest):
    def places(self):
        """Waits, and returns the sum of the partitions of all members."""
        waited = run("status", "--wait", "5m", "--moves", "--json")
        self.assertEqual(waited.returncode, 0, waited.stderr)
        status = json.loads(waited.stdout)
        self.assertEqual(status["placement"]["moving"], 0)
        return [member["partitions"] for member in status["members"]]

    def test_status_waits_for_a_new_node_and_for_other_copies(self):
        self.start_cluster()
        self.assertEqual(self.places(), [256] * 3)
        self.start_node(FOURTH, ADDRESSES[0])
        wait_for(lambda: len(json.loads(run("status", "--json").stdout)["members"]), 4)
        self.assertEqual(self.places(), [192] * 4)
        for copies in 4, 2:
            self.dynakv("copies", str(copies))
            self.assertEqual(sum(self.places()), 256 * copies)

    def test_status_names_the_member_that_a_move_waits_for(self):
        nodes = self.start_cluster()
        self.places()
        nodes[2].kill()
        wait_for(lambda: "down" in [each["state"] for each in json.loads(run("status", "--json").stdout)["members"]])
        self.dynakv("copies", "2")
        waited = run("status", "--wait", "1s", "--moves")
        self.assertEqual(waited.returncode, 1)
        self.assertRegex(waited.stderr, f"the move has not ended.*{ADDRESSES[2]}")

    def test_single_node_has_no_move(self):
        self.start_cluster(size=1)
        self.assertEqual(self.places(), [256])
        self.assertEqual(run("status", "--moves").returncode, 2)


class Erasure(real_nodes.NodeTest):
    def prepare(self):
        """Starts a cluster whose last member has both kinds of files, with the keys of an earlier node."""
        [earlier] = self.start_cluster(size=1)
        self.dynakv("history", "--keep", "5", "config/")
        self.dynakv("put", "config/db", "hunter1")
        self.dynakv("compact")
        for key, value in {"config/db": "hunter2", "config/db2": "swordfish", "other": "stays"}.items():
            self.dynakv("put", key, value)
        # These fill more than one frame of the rewritten file.
        pathlib.Path("large").write_bytes(b"x" * 900_000)
        for number in range(6):
            self.dynakv("put", f"z/{number}", "--file", "large", "--type", "text/plain")
        self.dynakv("backup", "earlier.backup")
        earlier.terminate()
        earlier.wait()
        shutil.move(ADDRESSES[0], "earlier")
        self.start_cluster()
        self.dynakv("status", "--wait", "2m")
        self.aside = pathlib.Path(shutil.copy("earlier/storage.db", f"{ADDRESSES[2]}/set-aside-0123456789abcdef.db"))
        self.doubtful = pathlib.Path(ADDRESSES[2], "doubtful-keys.ndjson")
        records = pathlib.Path("earlier.backup").read_text().splitlines(keepends=True)[1:-1]
        self.doubtful.write_text("".join(records) + '{"key":"config/db","value":"hunter3')

    def erase(self, *arguments):
        self.assertIn(b"and cleaned their files", self.dynakv("history", *arguments, "--erase", "--yes"))

    def check_keys(self, expected):
        expected = [*expected, *(f"z/{number}" for number in range(6))]
        subprocess.check_output(["dynakvd", "verify", self.aside])
        self.assertEqual(keys_in(subprocess.check_output(["dynakvd", "export", self.aside])), expected)
        self.assertEqual(keys_in(self.doubtful.read_text()), expected)

    def files_with(self, text):
        return [path for path in self.aside.parent.iterdir() if text in path.read_bytes()]

    def test_erased_keys_leave_both_files_and_the_others_stay(self):
        self.prepare()
        self.assertCountEqual(self.files_with(b"hunter1"), [self.aside, self.doubtful])
        self.erase("config/db")
        self.assertEqual(self.files_with(b"hunter"), [])
        self.check_keys(["config/db2", "other"])
        self.erase("config/")
        self.assertEqual(self.files_with(b"swordfish"), [])
        self.check_keys(["other"])
        self.erase("--prefix", "")
        self.assertEqual(keys_in(subprocess.check_output(["dynakvd", "export", self.aside])), [])
        self.assertFalse(self.doubtful.exists())

    def test_unreadable_file_is_named_and_stays(self):
        self.prepare()
        for path in self.aside, self.doubtful:
            damaged = path.read_bytes().replace(b"stays", b'"\0\0\0"')
            path.write_bytes(damaged)
            wait_for(lambda path=path: path.name in run("history", "config/db", "--erase", "--yes").stderr)
            self.assertEqual(path.read_bytes(), damaged)
            path.unlink()
        self.erase("config/db")
        self.assertEqual(self.files_with(b"hunter"), [])


if __name__ == "__main__":
    real_nodes.main()
