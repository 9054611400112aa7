# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests what `dynakv` does without a majority, when it needs `--yes`, and how a restore notes its end."""

import datetime
import json
import os
import pathlib
import pty
import subprocess
import sys
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import real_nodes
from real_nodes import ADDRESSES, wait_for

ACCESS = ["--node", ADDRESSES[0], "--access-file", "cluster.secret"]
OPTION = "--without-majority"


def lines(values):
    return "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in values.items())


def run(command, *arguments, **options):
    options.setdefault("input", "")
    return subprocess.run(["dynakv", command, *ACCESS, *arguments], capture_output=True, text=True,
                          check=False, **options)


class PolicyTest(real_nodes.NodeTest):
    def expect(self, code, *command, **options):
        result = run(*command, **options)
        self.assertEqual(result.returncode, code, f"{command}: {result.stdout}{result.stderr}")
        return result.stdout + result.stderr

    def values(self, prefix=""):
        rows = map(json.loads, self.dynakv("list", prefix, "--values", "--json", OPTION).splitlines())
        return {row["key"]: row["value"] for row in rows}

    def store(self, values):
        pathlib.Path("stored").write_text(lines(values))
        self.dynakv("import", "stored", "--overwrite")

    def time_after(self, key):
        """Returns when a key was written, and waits until later writes get a later time."""
        text = json.loads(self.dynakv("get", key, "--json"))["updated_at"]
        later = datetime.datetime.fromisoformat(text.replace("Z", "+00:00")) + datetime.timedelta(milliseconds=10)
        wait_for(lambda: datetime.datetime.now(datetime.timezone.utc) > later)
        return text


class OneOfTwoIsDead(PolicyTest):
    def setUp(self):
        super().setUp()
        self.nodes = self.start_cluster(size=2)
        self.dynakv("history", "--keep", "5", "c/")
        self.store({"c/a": 1, "c/b": 1, "c/deleted": 1})
        self.then = self.time_after("c/deleted")
        self.dynakv("put", "c/a", "2", "--ttl", "1h", "--write-replicas", "all")
        self.dynakv("delete", "c/deleted", "--write-replicas", "all")
        self.dynakv("backup", "good.backup")
        self.nodes[1].kill()
        wait_for(lambda: "stale" in run("get", "c/a").stderr and "reaches only 1" in run("status").stdout)

    def needs_option(self, *command, code=0, **options):
        """Checks that a command changes nothing and names the option. Then runs it with that."""
        before = self.values(), sorted(os.listdir())
        self.assertIn(OPTION, self.expect(4, *command, **options))
        self.assertEqual((self.values(), sorted(os.listdir())), before)
        return self.expect(code, command[0], OPTION, *command[1:], **options)

    def test_found_values_are_shown_with_a_warning(self):
        for text, *command in [("2", "get", "c/a"), ("c/b", "list"), ("c/", "usage"), ("version", "history", "c/a"),
                               ("deleted", "history", "c/deleted"), ("1", "get", "c/deleted", "--at", self.then),
                               ("2 keys", "delete", "--prefix", "c/", "--dry-run")]:
            result = run(*command)
            self.assertEqual((result.returncode, result.stderr.count("is stale")), (0, 1), result)
            self.assertIn(text, result.stdout)
        completed = subprocess.run(["dynakv", "complete", "--", "get", "c/"], capture_output=True, text=True,
                                   check=False,
                                   env={**os.environ, "DYNAKV_NODE": ADDRESSES[0], "DYNAKV_ACCESS_FILE": ACCESS[3]})
        self.assertEqual(("c/a" in completed.stdout, completed.stderr), (True, ""))

    def test_nothing_is_reported_as_missing(self):
        for code, *command in [(1, "get", "x"), (0, "list", "x"), (0, "list", "--search", "x"), (0, "usage", "x"),
                               (1, "history", "c/x"), (1, "history", "c/x/"), (1, "get", "c/a", "--at", "7d"),
                               (0, "delete", "--prefix", "x", "--dry-run")]:
            self.needs_option(*command, code=code)

    def test_plain_writes_work_with_a_warning(self):
        for command in ("put", "new", "1"), ("delete", "c/b", "x"):
            output = self.expect(0, *command)
            self.assertEqual(output.count("no majority of the copies"), 1)
            self.assertNotIn("there is no key", output)
        self.assertNotIn("warning", self.expect(0, "put", "new", "2", "--write-replicas", "1"))
        self.assertEqual(self.values(), {"c/a": 2, "new": 2})

    def test_old_values_are_not_saved_or_run(self):
        self.needs_option("get", "c/a", "--output", "value")
        self.needs_option("pull", "c/", "files")
        self.assertEqual([pathlib.Path(name).read_text().strip() for name in ("value", "files/a")], ["2", "2"])
        self.assertIn("A=2", self.needs_option("exec", "c/", "--", "env"))
        self.assertIn('"without_majority":256', self.needs_option("export"))
        self.needs_option("export", "--output", "keys")
        self.expect(2, "export", "--output", "keys", "--resume", OPTION)

    def test_failed_backup_leaves_the_last_one_alone(self):
        good = pathlib.Path("good.backup").read_bytes()
        self.expect(0, "put", "new", "1")
        for command in ("backup", "good.backup"), ("export", "--output", "good.backup"):
            self.expect(4, *command)
            self.assertEqual(pathlib.Path("good.backup").read_bytes(), good)
        self.assertEqual(run("backup", "-").stdout, "")

    def test_file_without_majority_is_refused_later(self):
        self.assertIn("may lack recent writes", self.needs_option("backup", "lone.backup"))
        refused = subprocess.run(["dynakvd", "verify", "lone.backup"], capture_output=True, text=True, check=False)
        self.assertEqual((refused.returncode, OPTION in refused.stdout, "intact" in refused.stdout), (65, True, False))
        subprocess.check_output(["dynakvd", "verify", "lone.backup", OPTION])

        self.start_node(ADDRESSES[1], *ADDRESSES[:2])
        self.dynakv("delete", "--all", "--yes")
        text = pathlib.Path("lone.backup").read_text()
        for command in ("restore", "lone.backup"), ("restore", "-"), ("import", "lone.backup", "--overwrite"):
            self.assertIn(OPTION, self.expect(65, *command, input=text))
            self.assertEqual(self.values(), {})
        self.expect(0, "restore", "lone.backup", OPTION)
        self.assertEqual(self.values(), {"c/a": 2, "c/b": 1})
        self.assertIn(OPTION, self.expect(65, "import", "-", "--overwrite", input=text))
        self.expect(65, "restore", "lone.backup", "--overwrite", "--prefix", "c/", "--prune", "--yes", OPTION)

    def test_import_and_restore_need_the_option(self):
        large = "x" * (2**20 - 2)  # It does not fit into a batch.
        pathlib.Path("keys").write_text(lines({"c/a": 3, "c/large": large, "c/new": 3}))
        self.needs_option("import", "keys", "--dry-run", code=10)
        self.assertIn("no majority of the copies", self.needs_option("import", "keys", "--only-missing"))
        self.assertEqual(self.values(), {"c/a": 2, "c/b": 1, "c/large": large, "c/new": 3})
        self.needs_option("import", "keys", "--overwrite", "--prefix", "c/", "--prune", "--yes")
        self.assertEqual(self.values(), {"c/a": 3, "c/large": large, "c/new": 3})
        self.needs_option("restore", "good.backup", "--only-missing")
        self.assertEqual(self.values(), {"c/a": 3, "c/b": 1, "c/large": large, "c/new": 3})
        self.needs_option("restore", "good.backup", "--overwrite", "--prefix", "c/", "--prune", "--yes")
        self.assertEqual(self.values(), {"c/a": 2, "c/b": 1})

    def test_apply_and_revert_need_the_option(self):
        os.mkdir("git")
        for name, text in ("a", "[\n4]"), ("new", "4"):
            pathlib.Path("git", name).write_text(text)
        self.needs_option("revert", "c/", "--to", self.then, "--yes")
        self.assertEqual(self.values(), {"c/a": 1, "c/b": 1, "c/deleted": 1})
        self.assertTrue(json.loads(self.dynakv("get", "c/a", "--json"))["expires_at"])
        self.needs_option("apply", "git", "c/", "--prune", "--yes")
        self.assertEqual(self.values(), {"c/a": [4], "c/new": 4})

    def test_edit_and_revert_of_one_key_need_the_option(self):
        expiry = json.loads(self.dynakv("get", "c/a", "--json"))["expires_at"]
        self.needs_option("edit", "c/a", env={**os.environ, "VISUAL": "echo 5 >"})
        self.assertEqual(self.values("c/a"), {"c/a": 5})
        self.needs_option("revert", "c/a")
        stored = json.loads(self.dynakv("get", "c/a", "--json"))
        self.assertEqual((stored["value"], stored["expires_at"]), (2, expiry))
        racing = f"dynakv put c/a 7 {' '.join(ACCESS)}; echo 6 >"
        self.expect(3, "edit", "c/a", OPTION, env={**os.environ, "VISUAL": racing, "TMPDIR": os.getcwd()})
        self.assertEqual(self.values("c/a"), {"c/a": 7})

    def test_deletion_by_prefix_needs_the_option(self):
        many = {f"many/{number}": 1 for number in range(2500)}  # A job deletes the second thousand.
        self.expect(0, "import", "-", "--overwrite", OPTION, input=lines(many))
        self.assertIn("deleted 2500 keys", self.needs_option("delete", "--prefix", "many/", "--yes").replace(",", ""))
        self.assertEqual(self.values(), {"c/a": 2, "c/b": 1})


class WithMajority(PolicyTest):
    def test_import_stops_when_the_majority_is_lost(self):
        nodes = self.start_cluster(size=2)
        self.dynakv("put", "ready", "1", "--write-replicas", "all")
        process = self.start("dynakv", "import", "-", "--overwrite", *ACCESS, stdin=subprocess.PIPE,
                             stderr=subprocess.PIPE)
        print(lines({"first": 1}), file=process.stdin, flush=True)
        wait_for(lambda: "first" in self.values())
        nodes[1].kill()
        wait_for(lambda: "reaches only 1" in run("status").stdout)
        print(lines({"second": 1}), file=process.stdin, flush=True)
        self.assertIn(OPTION, process.stderr.readline())
        self.assertNotIn("second", self.values())

    def test_option_keeps_the_conditions_while_there_is_a_majority(self):
        self.start_cluster(size=1)
        os.mkdir("git")
        pathlib.Path("git/a").write_text("2")
        keyboard, terminal = pty.openpty()
        process = self.start("dynakv", "apply", "git", "c/", OPTION, *ACCESS, stdin=terminal, stdout=subprocess.PIPE)
        next(line for line in process.stdout if "1 to create" in line)
        self.dynakv("put", "c/a", "3")
        os.write(keyboard, b"y\n")
        self.assertEqual((process.wait(), self.values()), (3, {"c/a": 3}))

    def test_script_needs_yes_to_delete_keys_that_it_has_not_named(self):
        self.start_cluster(size=1)
        self.dynakv("history", "--keep", "5", "c/")
        self.store({"c/kept": 1})
        then = self.time_after("c/kept")
        self.dynakv("backup", "one.backup")
        os.mkdir("git")
        pathlib.Path("git/kept").write_text("1")
        pruning = "--overwrite", "--prefix", "c/", "--prune"
        for command in [("apply", "git", "c/", "--prune"), ("revert", "c/", "--to", then),
                        ("import", "one.backup", *pruning), ("restore", "one.backup", *pruning),
                        ("delete", "--prefix", "c/n", "--partial-prefix")]:
            self.dynakv("put", "c/new", "1")
            self.assertIn("--yes", self.expect(2, *command))
            self.assertEqual(self.values(), {"c/kept": 1, "c/new": 1})
            self.expect(0, *command, "--yes")
            self.assertEqual(self.values(), {"c/kept": 1})
        self.assertIn("--yes", self.expect(2, "import", f"redis://{ADDRESSES[0]}", *pruning))
        pathlib.Path("git/kept").write_text("2")
        self.assertIn("Changed 1 key", self.expect(0, "apply", "git", "c/", "--prune"))

    def restored(self, *prefixes):
        def ask(prefix):
            url = f"https://{ADDRESSES[0]}/v1/restored?prefix={urllib.parse.quote(prefix)}"
            return json.loads(subprocess.check_output(["curl", "-sSf", "--cacert", "all", "-H", "@all", url]))

        return [ask(prefix)["restored"] for prefix in prefixes]

    def test_only_a_complete_restore_is_noted(self):
        self.start_cluster(size=1)
        self.dynakv("token", "all", "--read-all")
        self.dynakv("token", "narrow", "--write", "a/x")
        self.store({"a/x": 1, "a/y": 1, "b/x": 1})
        self.dynakv("backup", "all.backup")
        self.dynakv("export", "b/", "--output", "b.export")
        self.expect(0, "import", "all.backup", "--overwrite")
        self.expect(0, "restore", "all.backup", "--dry-run")
        self.dynakv("delete", "a/y")
        refused = subprocess.run(["dynakv", "restore", "all.backup", "--prefix", "a/", "--overwrite",
                                  "--access-file", "narrow"], capture_output=True, text=True, check=False)
        self.assertIn("1 failed", refused.stderr)
        self.assertEqual(self.restored("", "a/", "a/x", "b/"), [False] * 4)

        self.expect(0, "restore", "all.backup", "--prefix", "a/x", "--overwrite")
        self.expect(0, "restore", "b.export", "--overwrite")
        self.assertEqual(self.restored("", "a/", "a/x", "a/xy", "b/"), [False, False, True, True, True])
        self.expect(0, "restore", "all.backup", "--only-missing")
        self.assertEqual(self.restored("", "a/", "z" * 1024), [True] * 3)

        self.assertEqual(self.values(), {"a/x": 1, "a/y": 1, "b/x": 1})
        self.assertEqual(len(self.dynakv("backup", "-").splitlines()), 5)
        self.expect(1, "history", "")


real_nodes.main()
