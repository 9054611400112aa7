# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests `dynakv apply`, `pull`, `exec` and `revert`, and the plans of `import` and `restore`, with real nodes."""

import datetime
import http.client
import json
import os
import pathlib
import pty
import re
import shutil
import signal
import struct
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent.parent / "support"))
import real_nodes
from real_nodes import wait_for

ACCESS = ["--node", ",".join(real_nodes.ADDRESSES), "--access-file", "cluster.secret"]
DIFFERS = 10


def write(files, folder="."):
    for name, content in files.items():
        path = pathlib.Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())


def read(folder):
    """Returns the bytes of each file that is not hidden, by its path."""
    return {str(path.relative_to(folder)): path.read_bytes() for path in pathlib.Path(folder).rglob("[!.]*")
            if path.is_file() and "/." not in str(path)}


class CommandTest(real_nodes.NodeTest):
    def expect(self, code, command, *arguments, **options):
        """Runs a command once, checks its exit code, and returns all that it has printed."""
        options.setdefault("input", "")
        result = subprocess.run(["dynakv", command, *ACCESS, *arguments], capture_output=True, text=True, **options)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def values(self, prefix):
        rows = map(json.loads, self.dynakv("list", prefix, "--values", "--json").splitlines())
        return {row["key"].removeprefix(prefix): row["value"] for row in rows}


class ConfigFromGit(CommandTest):
    def time_of(self, key):
        """Returns when a key was written, and waits until later writes get a later time."""
        text = json.loads(self.dynakv("get", key, "--json"))["updated_at"]
        written = datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))
        wait_for(lambda: datetime.datetime.now(datetime.timezone.utc) > written + datetime.timedelta(milliseconds=10))
        return text

    def test_apply_shows_and_writes_only_differences(self):
        self.start_cluster()
        self.dynakv("history", "--keep", "10", "config/")
        write({"beta": "true\n", "db/host": "a\n", "shop.json": '{\n  "tax": 19\n}\n', ".git/HEAD": "x"}, "git")
        self.assertIn("3 to create", self.expect(DIFFERS, "apply", "git", "config/", "--dry-run"))
        self.assertEqual(self.values("config/"), {})
        for _ in range(3):
            self.expect(0, "apply", "git", "config/")
        self.expect(0, "apply", "git", "config/", "--dry-run")
        self.assertEqual(self.values("config/"), {"beta": True, "db/host": "a\n", "shop.json": {"tax": 19}})
        self.assertEqual(len(self.dynakv("history", "config/", "--json").splitlines()), 3)

        write({"shop.json": '{\n  "tax": 20\n}\n'}, "git")
        os.remove("git/beta")
        self.dynakv("put", "config/.own", "1")
        self.assertIn('+   "tax": 20', self.expect(0, "apply", "git", "config/", "--show-values"))
        self.assertIn("beta", self.values("config/"))
        self.assertIn("delete config/beta", self.expect(0, "apply", "git", "config/", "--prune", "--yes"))
        self.assertEqual(set(self.values("config/")), {".own", "db/host", "shop.json"})

    def test_prefix_that_ends_inside_a_name_destroys_nothing(self):
        self.start_cluster(size=1)
        self.dynakv("put", "app/port", "1")
        self.dynakv("backup", "saved")
        self.expect(0, "history", "--keep", "5", "app")
        pruning = "saved", "--overwrite", "--prune", "--yes", "--prefix"
        for command in [("restore", *pruning), ("import", *pruning), ("history", "--erase", "--yes", "--prefix"),
                        ("history", "--keep", "0"), ("delete", "--yes", "--prefix"), ("cache", "--yes")]:
            self.dynakv("put", "app-dev/port", "2")
            self.assertIn("as in app/, or add --partial-prefix", self.expect(2, *command, "app"))
            self.assertEqual(self.values("app-dev/"), {"port": 2})
            self.expect(0, *command, "app", "--partial-prefix")
        self.assertIn("no longer a cache", self.expect(0, "cache", "app", "--off"))
        for prefix in "redis/1", "caf\u00e9", "cafe\u0301", "\u8a2d\u5b9a", "\U00020000", "a\u0663":
            self.assertIn("--partial-prefix", self.expect(2, "delete", "--yes", "--prefix", prefix))
        for prefix in "app/", "user:", "tmp_", "v1.", "\u8a2d\u5b9a\u3002":
            self.expect(0, "delete", "--yes", "--prefix", prefix)
        self.expect(0, "delete", "--dry-run", "--prefix", "app")

    def test_bad_folder_changes_nothing(self):
        self.start_cluster(size=1)
        self.dynakv("put", "config/kept", "1")
        write({".hidden": "1"}, "empty")
        self.expect(1, "apply", "empty", "config/", "--prune")
        self.expect(73, "apply", "missing", "config/", "--prune")
        self.expect(2, "apply", "empty", "config", "--prune")
        for name, content in (("z.json", "{a: 1}"), ("z.yaml", "a: [1"), ("z.yml", "a: 1\na: 2\n")):
            write({f"{number}": "1" for number in range(1500)} | {name: content}, name + ".d")
            self.assertIn(f"{name} is not valid", self.expect(65, "apply", name + ".d", "config/", "--prune"))
        write({"renamed": "x" * (2 << 20)}, "large")
        self.assertIn("nothing was changed", self.expect(4, "apply", "large", "config/", "--prune", "--yes"))
        self.assertEqual(self.values("config/"), {"kept": 1})

    def test_previews_show_values_only_in_a_terminal_or_on_request(self):
        self.start_cluster(size=1)
        self.dynakv("history", "--keep", "5", "c/")
        self.dynakv("put", "c/a", "secret-1")
        then = self.time_of("c/a")
        self.dynakv("backup", "saved")
        for key in "c/a", "c/b":
            self.dynakv("put", key, "secret-2")
        write({"git/a": "secret-3"})
        pruning = "saved", "--prefix", "c/", "--prune"
        for command in [("apply", "git", "c/", "--prune"), ("revert", "c/", "--to", then), ("revert", "c/a"),
                        ("import", *pruning), ("restore", *pruning)]:
            output = self.expect(DIFFERS, *command, "--dry-run")
            self.assertIn("change c/a\n", output)
            self.assertNotIn("secret-", output)
            self.assertEqual(output.count("--show-values"), 1)
            self.assertIn("secret-2", self.expect(DIFFERS, *command, "--dry-run", "--show-values"))
            screen, terminal = pty.openpty()
            subprocess.run(["dynakv", *command, "--dry-run", *ACCESS], stdout=terminal, check=False)
            os.write(terminal, b"END")
            shown = b""
            while not shown.endswith(b"END"):
                shown += os.read(screen, 4096)
            self.assertIn(b"secret-2", shown)
        self.assertNotIn("secret-", self.expect(0, "apply", "git", "c/", "--prune", "--yes"))

    def confirm_after(self, interference, *command):
        """Runs another command between the preview and its confirmation. Returns the exit code and all output."""
        keyboard, terminal = pty.openpty()
        process = self.start("dynakv", *command, *ACCESS, stdin=terminal, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT)
        next(line for line in process.stdout if " to create, " in line)
        self.dynakv(*interference)
        os.write(keyboard, b"y\n")
        output = process.stdout.read()
        return process.wait(), output

    def check_that_each_read_key_counts(self, more, *options):
        """Deploys a folder with more files while another client writes one key, for each kind of key."""
        write({"changed": "2", "created": "2", "lines.json": "[\n2]", "same": "1"} | more, "git")
        for verb, key, *value in [("put", "changed", "3"), ("put", "created", "3"), ("put", "pruned", "3"),
                                  ("put", "same", "3"), ("delete", "same"), ("put", "unforeseen", "3")]:
            self.dynakv("delete", "c/created", "c/unforeseen")
            for stored in "changed", "lines.json", "pruned", "same":
                self.dynakv("put", f"c/{stored}", "1")
            expected = self.values("c/") | {key: 3}
            if not value:
                del expected[key]
            code, output = self.confirm_after((verb, f"c/{key}", *value), "apply", "git", "c/", "--prune", *options)
            self.assertEqual((code, output.count(f"c/{key} was changed by another client")), (3, 1), output)
            self.assertIn("no key was changed", output)
            self.assertEqual(self.values("c/"), expected)
        code, output = self.confirm_after(("put", "c/.spared", "3"), "apply", "git", "c/", "--prune", *options)
        self.assertEqual(code, 0, output)
        self.assertEqual(set(self.values("c/")), {".spared", *read("git")})
        return output

    def test_key_that_changes_after_the_preview_stops_the_deployment(self):
        self.start_cluster(size=1)
        self.check_that_each_read_key_counts({})
        write({"changed": "4"}, "git")
        self.assertEqual(self.confirm_after(("put", "c/unread", "3"), "apply", "git", "c/")[0], 0)

    def test_deployment_in_steps_is_checked_too(self):
        self.start_cluster(size=1)
        more = {f"large{i}": "x" * 1_000_000 for i in range(16)}
        self.assertIn("in steps", self.check_that_each_read_key_counts(more, "--in-steps"))

    def versions(self, prefix):
        return {json.loads(row)["version"] for row in self.dynakv("list", prefix, "--json").splitlines()}

    def test_changes_beyond_one_transaction_need_an_option(self):
        self.start_cluster(size=1)
        self.dynakv("history", "--keep", "10", "c/")
        self.dynakv("put", "clock", "1")
        revert = ("revert", "c/", "--to", self.time_of("clock"), "--yes")
        write({"many.json": json.dumps({f"k{i}": 1 for i in range(10_001)})})
        for command, before, after in (("apply", "many.json", "c/"), 0, 10_001), (revert, 10_001, 0):
            for options in (), ("--dry-run",):
                self.assertRegex(self.expect(4, *command, *options), "at most 10,000 keys.*--in-steps")
            self.assertIn("change in steps", self.expect(DIFFERS, *command, "--dry-run", "--in-steps"))
            self.assertEqual(len(self.values("c/")), before)
            self.assertIn("change in steps", self.expect(0, *command, "--in-steps"))
            self.assertEqual(len(self.values("c/")), after)

    def test_largest_deployments_are_one_transaction(self):
        self.start_cluster(size=1)
        write({"many.json": json.dumps({f"k{i}": 1 for i in range(10_000)})})
        # A change counts with its key, its value and 21 bytes, so these are exactly 15 MiB.
        write({f"k{i:02}": '["' + "x" * (2**20 - 30) + '"]' for i in range(15)}, "large")
        for source, prefix in ("many.json", "m/"), ("large", "l/"):
            self.assertNotIn("in steps", self.expect(0, "apply", source, prefix))
            self.assertEqual(len(self.versions(prefix)), 1)

    def test_simultaneous_deployments_leave_no_mixture(self):
        """Each changes another half of the keys, so only the checks of the unchanged keys can stop one."""
        self.start_cluster()
        for count in 300, 3000:
            prefix = f"c{count}/"
            sources = {f"{half}.json": {f"k{i}": int(i % 2 == half) for i in range(count)} for half in range(3)}
            write({name: json.dumps(settings) for name, settings in sources.items()})
            self.expect(0, "apply", "2.json", prefix)
            keyboards, processes = [], []
            for half in range(2):
                keyboard, terminal = pty.openpty()
                access = ["--node", real_nodes.ADDRESSES[half], *ACCESS[2:]]
                processes.append(self.start("dynakv", "apply", f"{half}.json", prefix, *access, stdin=terminal,
                                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
                next(line for line in processes[-1].stdout if " to create, " in line)
                keyboards.append(keyboard)
            for keyboard in keyboards:
                os.write(keyboard, b"y\n")
            outputs = [process.stdout.read() for process in processes]
            codes = [process.wait() for process in processes]
            self.assertEqual(sorted(codes), [0, 3], outputs)
            self.assertEqual(self.values(prefix), sources[f"{codes.index(0)}.json"])

    def test_small_change_of_a_large_folder_stays_one_transaction(self):
        self.start_cluster(size=1)
        for more in {f"large{i}": "x" * 600_000 for i in range(2)}, {f"k{i}": "1" for i in range(1200)}:
            write(more, "git")
            self.expect(0, "apply", "git", "c/")
            self.assertNotIn("in steps", self.check_that_each_read_key_counts(more))
            versions = {json.loads(self.dynakv("get", key, "--json"))["version"] for key in ("c/changed", "c/created")}
            self.assertEqual(len(versions), 1)

    def test_revert_checks_the_keys_that_it_does_not_change(self):
        self.start_cluster(size=1)
        self.dynakv("history", "--keep", "10", "c/")
        for key in "c/changed", "c/absent", "c/same":
            self.dynakv("put", key, "1")
        self.dynakv("delete", "c/absent")
        self.dynakv("put", "clock", "1")
        then = self.time_of("clock")
        self.dynakv("put", "c/changed", "2")
        for key in "c/same", "c/absent", "c/unforeseen":
            code, output = self.confirm_after(("put", key, "3"), "revert", "c/", "--to", then)
            self.assertEqual((code, self.values("c/")["changed"]), (3, 2), output)

    def test_pull_deletes_nothing_until_a_new_cluster_is_restored(self):
        (old,) = self.start_cluster(size=1)
        for key in "c/a", "c/b", "c/gone":
            self.dynakv("put", key, "1")
        self.expect(0, "pull", "c/", "out")
        shutil.copytree("out", "watched")
        shutil.copytree("out", "unrestored")
        self.dynakv("delete", "c/gone")
        self.dynakv("backup", "saved")
        old.kill()
        old.wait()
        shutil.rmtree(real_nodes.ADDRESSES[0])
        self.start_cluster(size=1)
        self.dynakv("restore", "saved", "--prefix", "c/a")
        self.dynakv("put", "c/a", "2")
        puller = self.start("dynakv", "pull", "c/", "watched", "--watch", *ACCESS, stderr=subprocess.PIPE)
        self.assertIn("kept 2 files", puller.stderr.readline())
        for _ in range(2):
            self.assertIn("kept 2 files", self.expect(1, "pull", "c/", "out"))
            self.assertEqual(read("out"), {"a": b"2\n", "b": b"1\n", "gone": b"1\n"})

        # A key that the new cluster has had does not wait for a restore.
        self.dynakv("put", "c/brief", "1")
        self.expect(1, "pull", "c/", "unrestored")
        self.dynakv("delete", "c/brief")
        self.assertIn("1 deleted", self.expect(1, "pull", "c/", "unrestored"))
        for name in "b", "gone":
            os.remove(f"unrestored/{name}")
        self.expect(0, "pull", "c/", "unrestored")

        self.dynakv("restore", "saved", "--only-missing")
        self.expect(0, "pull", "c/", "out")
        self.assertEqual(read("out"), {"a": b"2\n", "b": b"1\n"})
        wait_for(lambda: sorted(path.name for path in pathlib.Path("watched").glob("[!.]*")), ["a", "b"])

    def test_replaced_file_keeps_its_access_list(self):
        self.start_cluster(size=1)
        for key in "c/listed", "c/plain":
            self.dynakv("put", key, "1")
        self.expect(0, "pull", "c/", "out")
        # Each entry has a kind and rights: the owner, a named user, the group, the mask, and all others.
        entries = (1, 6), (2, 4), (4, 0), (16, 4), (32, 0)
        acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry, os.getuid()) for entry in entries)
        name = "system.posix_acl_access"
        os.setxattr("out/listed", name, acl)
        os.setxattr("out", "system.posix_acl_default", acl)
        before = os.getxattr("out/listed", name)
        for key in "c/listed", "c/plain":
            self.dynakv("put", key, "2")
        self.assertIn("2 written", self.expect(0, "pull", "c/", "out"))
        self.assertEqual(os.getxattr("out/listed", name), before)
        self.assertNotIn(name, os.listxattr("out/plain"))

    def test_exec_can_keep_names(self):
        self.start_cluster(size=1)
        kept = {"TF_VAR_region=1", "no_proxy=1", "NO_PROXY=1", "db.host=1"}
        refused = "LD_PRELOAD", "npm_config_script_shell", "Path", "BASH_FUNC_ls%%", "COM\u017fPEC"
        for name in *(line.removesuffix("=1") for line in kept), *refused:
            self.dynakv("put", f"c/{name}", "1")
        lines = set(self.expect(0, "exec", "c/", "--keep-names", "--", "env").splitlines())
        self.assertLessEqual(kept, lines)
        self.assertEqual([name for name in refused if f"{name}=1" in lines], [])
        self.assertIn("\nPath=1\n", "\n" + self.expect(0, "exec", "c/", "--keep-names", "--allow", "Path", "--", "env"))
        self.dynakv("put", "c/PATH=/tmp:", "1")
        self.assertIn("its name has a =", self.expect(65, "exec", "c/", "--keep-names", "--", "true"))

    def test_pull_touches_only_its_own_files(self):
        self.start_cluster(size=1)
        write({"own": "mine", "same": "2\n"}, "out")
        write({"secret": "outside"}, "elsewhere")
        os.symlink("../elsewhere", "out/link")
        for key in ("a/b", "same", "../escape", "/absolute", ".ssh/key", "link/secret", "line\nbreak"):
            self.dynakv("put", f"config/{key}", "2")
        self.assertEqual(self.expect(1, "pull", "config/", "out").count("skipped"), 5)
        self.assertEqual(read("elsewhere"), {"secret": b"outside"})
        self.assertFalse(os.path.exists("escape") or os.path.exists("out/.ssh"))
        self.assertEqual(pathlib.Path("out/a/b").read_text(), "2\n")

        self.dynakv("delete", "--prefix", "config/", "--yes")
        self.assertIn("no key begins", self.expect(1, "pull", "config/", "out"))
        self.assertTrue(os.path.exists("out/a/b"))
        self.dynakv("put", "config/a", "now a file")
        self.expect(5, "pull", "config/", "out", "--exec", "exit 5")
        self.assertIn("again", self.expect(0, "pull", "config/", "out", "--exec", "echo again"))
        self.expect(0, "pull", "config/", "out", "--exec", "exit 5")  # Nothing has changed.
        self.dynakv("put", "second/b", "of another prefix")
        self.expect(0, "pull", "second/", "out")
        os.remove("out/link")
        self.assertEqual(read("out"), {"own": b"mine", "same": b"2\n", "a": b"now a file", "b": b"of another prefix"})

    def test_pull_gives_a_contested_name_to_the_file(self):
        self.start_cluster(size=1)
        keys = [f"c/{number}{tail}" for number in range(100) for tail in ("", "/x")]
        self.expect(0, "import", "-", "--overwrite", input="".join(json.dumps({"key": key, "value": 1}) for key in keys))
        self.assertEqual(self.expect(1, "pull", "c/", "out").count("cannot create the folder"), 100)
        self.assertEqual(read("out"), {str(number): b"1\n" for number in range(100)})

    def test_watching_pull_works_only_on_changed_keys(self):
        self.start_cluster(size=1)
        for key in ("a", "b", "c", "c/blocked", "untouched"):
            self.dynakv("put", f"c/{key}", "1")
        puller = self.start("dynakv", "pull", "c/", "out", "--watch", *ACCESS, stderr=subprocess.PIPE)
        next(line for line in puller.stderr if "4 written" in line)
        # The pull that follows the start of the stream may still be due, and reads all keys.
        for value in "23":
            self.dynakv("put", "c/a", value)
            next(line for line in puller.stderr if "1 written, 0 deleted, for 5 keys" in line)
        write({"untouched": "edited"}, "out")
        self.dynakv("put", "c/new/key", "4")
        self.dynakv("delete", "c/b")
        self.dynakv("delete", "c/c")
        files = {"a": b"3\n", "c/blocked": b"1\n", "new/key": b"4\n", "untouched": b"edited"}
        next(line for line in puller.stderr if "for 4 keys" in line and read("out") == files)

        # Without its list of files, it compares all keys again.
        next(pathlib.Path("out").glob(".dynakv-pull-" + "?" * 16)).unlink()
        self.dynakv("put", "c/a", "5")
        next(line for line in puller.stderr if "2 written" in line)
        self.assertEqual(read("out"), files | {"a": b"5\n", "untouched": b"1\n"})

    def test_nginx_follows_a_change_and_its_revert(self):
        nodes = self.start_cluster()
        self.dynakv("history", "--keep", "10", "nginx/")
        shutil.copytree("/etc/nginx", "git")
        self.expect(0, "apply", "git", "nginx/")
        self.expect(0, "pull", "nginx/", "out")
        self.assertGreater(len(read("git")), 10)
        self.assertEqual(read("out"), read("git"))

        site = "server { listen 8080; return 200 %s; }\n"
        temporary = "".join(f"{name}_temp_path {os.getcwd()};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        write({"test.conf": f"user root; daemon off; pid {os.getcwd()}/nginx.pid; events {{}}\n"
                            f"http {{ include mime.types; access_log off; {temporary} include sites/*; }}\n",
               "sites/a": site % "good"}, "git")
        self.expect(0, "apply", "git", "nginx/")
        good = max(self.time_of("nginx/sites/a"), self.time_of("nginx/test.conf"))
        self.expect(0, "pull", "nginx/", "out")
        nginx = self.start("nginx", "-e", "stderr", "-c", os.path.abspath("out/test.conf"))
        self.addCleanup(nginx.wait)
        self.addCleanup(nginx.terminate)

        def page():
            connection = http.client.HTTPConnection("127.0.0.1", 8080)
            try:
                connection.request("GET", "/")
                return connection.getresponse().read().decode()
            except OSError:
                return None
            finally:
                connection.close()

        wait_for(page, "good")
        puller = self.start("dynakv", "pull", "nginx/", "out", "--watch", "--exec", f"kill -HUP {nginx.pid}", *ACCESS,
                            stderr=subprocess.PIPE)
        self.assertIn("0 written", puller.stderr.readline())
        os.remove("git/sites/a")
        write({"sites/b": site % "bad"}, "git")
        self.expect(0, "apply", "git", "nginx/", "--prune", "--yes")
        wait_for(page, "bad")

        for node in nodes:
            node.kill()
            node.wait()
        next(line for line in puller.stderr if "the files stay as they are" in line)
        self.assertEqual(read("out"), read("git"))
        for address in real_nodes.ADDRESSES[1:]:
            self.start_node(address, *real_nodes.ADDRESSES)
        self.dynakv("revert", "nginx/", "--to", good, "--yes", node=real_nodes.ADDRESSES[1])
        wait_for(page, "good")
        wait_for(lambda: os.listdir("out/sites"), ["a"])  # The revert changes one key after the other.

    def test_exec_becomes_the_program(self):
        self.start_cluster(size=1)
        write({"db/host": "db1\n", "page-size": "20\n"}, "git")
        self.expect(0, "apply", "git", "app/")
        self.assertEqual(self.expect(42, "exec", "app/", "--", "sh", "-c", 'echo "$DB_HOST,$PAGE_SIZE"; exit 42'), "db1,20\n")
        program = self.start("dynakv", "exec", "app/", *ACCESS, "--", "sh", "-c", "echo up; exec sleep 1000",
                             stdout=subprocess.PIPE)
        program.stdout.readline()
        program.terminate()
        self.assertEqual(program.wait(), -signal.SIGTERM)
        self.expect(127, "exec", "app/", "--", "no-such-program")
        self.expect(1, "exec", "typo/", "--", "true")
        self.dynakv("put", "app/db_host", "other")
        self.assertIn("would both be DB_HOST", self.expect(3, "exec", "app/", "--", "true"))

    def test_revert_takes_a_folder_back_as_far_as_its_history_reaches(self):
        self.start_cluster()
        self.dynakv("put", "c/untouched", "1")
        self.dynakv("put", "c/off/changed", "1")
        self.dynakv("history", "--keep", "3", "c/")
        self.dynakv("history", "--keep", "0", "c/off/")
        for key in ("changed", "deleted", "busy", "absent"):
            self.dynakv("put", f"c/{key}", "1")
        self.dynakv("delete", "c/absent")
        self.dynakv("put", "c/expiring", "1", "--ttl", "1h")
        then = self.time_of("c/expiring")
        for key in ("changed", "added", "absent", "off/changed", "off/added"):
            self.dynakv("put", f"c/{key}", "2")
        self.dynakv("put", "c/expiring", "2", "--ttl", "1h")
        self.dynakv("delete", "c/deleted")
        self.dynakv("delete", "c/busy")
        for value in "234":
            self.dynakv("put", "c/busy", value)

        for key, reason in (("added", "did not exist"), ("busy", "were dropped"), ("off/added", "history is off"),
                            ("never", "no such key"), ("untouched", "history was off")):
            self.assertIn(reason, self.expect(1, "get", f"c/{key}", "--at", "1h"))
        self.assertIn("has no unit", self.expect(2, "revert", "c/", "--to", "1"))
        self.expect(2, "revert", "c/")
        self.expect(DIFFERS, "revert", "c/", "--to", then, "--dry-run")
        output = self.expect(1, "revert", "c/", "--to", then, "--yes")
        self.assertEqual(re.findall(r"(\S+|any deleted key .*) is left alone", output),
                         ["c/busy", "c/off/added", "c/off/changed", "any deleted key of c/ without a history"])
        self.assertEqual(self.values("c/"), {"untouched": 1, "changed": 1, "deleted": 1, "expiring": 1,
                                             "busy": 4, "off/changed": 2, "off/added": 2})
        self.assertIn("expires_at", self.dynakv("get", "c/expiring", "--json").decode())

    def test_import_and_restore_write_only_differences(self):
        self.start_cluster()
        lines = lambda *pairs: "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in pairs)
        many = [(f"c/{number}", number) for number in range(2500)]
        self.expect(0, "import", "-", "--overwrite", input=lines(*many, ("other", 1)))
        self.dynakv("history", "--keep", "3", "c/")
        self.dynakv("backup", "all.backup")
        self.expect(0, "restore", "all.backup", "--dry-run")

        # The last of two values wins, also if it is the one that the key has.
        self.assertIn("2 written, 2499 unchanged",
                      self.expect(0, "import", "-", "--overwrite", input=lines(("c/2499", -1), *many)))
        self.expect(0, "import", "-", "--overwrite", input=lines(("c/0", -1), ("c/new", 1), ("outside", 1)))
        self.assertIn("0 to create, 1 to change, 1 to delete, 2499 unchanged",
                      self.expect(DIFFERS, "restore", "all.backup", "--prefix", "c/", "--prune", "--dry-run"))
        self.expect(2, "restore", "all.backup", "--overwrite", "--prune")
        # A source without keys of the prefix prunes nothing.
        write({"others": lines(("d/1", 1))})
        self.expect(0, "import", "others", "--overwrite", "--prefix", "c/", "--prune", "--yes")
        self.expect(2, "import", "-", "--overwrite", "--prefix", "c/", "--prune", input=lines(("c/1", 1)))
        self.assertIn("1 written, 1 deleted, 2499 unchanged",
                      self.expect(0, "restore", "all.backup", "--prefix", "c/", "--prune", "--overwrite", "--yes"))
        self.assertEqual(self.values(""), dict(many) | {"other": 1, "outside": 1})

    def test_collections_keep_their_kind_and_have_no_files(self):
        self.start_cluster()
        self.dynakv("history", "--keep", "3", "c/")
        kind = ["--type", "application/vnd.dynakv.hash+json"]
        for bad in ("{}", '{"a": 1}', "[]", '{"a": "1", "base64:YQ==": "2"}', '{"a": "base64:!"}', '{"a": "1"} x'):
            self.assertIn("does not fit its type", self.expect(4, "put", "c/hash", bad, *kind))
        self.dynakv("put", "c/hash", '{"b": "2",\n "a": "1"}', *kind)
        self.dynakv("backup", "all.backup")

        def check():
            stored = json.loads(self.dynakv("get", "c/hash", "--json"))
            self.assertEqual((stored["value"], stored["kind"]), ({"a": "1", "b": "2"}, "hash"))

        check()
        self.assertIn("collection", self.expect(3, "merge", "c/hash", '{"c": "3"}'))
        self.expect(3, "add", "c/hash", "1")
        write({"hash": "1", "other": "1"}, "git")
        self.assertIn("skipped c/hash: it is a hash", self.expect(0, "apply", "git", "c/", "--prune", "--yes"))
        self.assertIn("skipped hash: it is a hash", self.expect(0, "pull", "c/", "out"))
        self.assertEqual(list(read("out")), ["other"])
        for take_back in (("revert", "c/hash"), ("restore", "all.backup", "--overwrite")):
            self.dynakv("put", "c/hash", "1")
            self.expect(0, *take_back)
            check()
        self.assertIn(b'as a hash\n', self.dynakv("history", "c/hash"))

    def test_lock_says_that_a_key_is_no_lock(self):
        self.start_cluster(size=1)
        self.dynakv("put", "config/a", "1")
        self.assertIn("will never expire", self.expect(3, "lock", "config/a", "--no-wait", "--", "true"))


if __name__ == "__main__":
    real_nodes.main()
