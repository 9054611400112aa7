# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests `dynakv apply`, `pull` and `exec` with the files, links, rights and commands of real deployments."""

import json
import os
import pathlib
import shlex
import signal
import stat
import subprocess

import tst_config_from_git as basics
from tst_config_from_git import ACCESS, DIFFERS, read, real_nodes, wait_for, write


def mode_of(path):
    return stat.S_IMODE(os.stat(path).st_mode)


def has_ended(pid_file):
    status = pathlib.Path("/proc", pathlib.Path(pid_file).read_text().strip(), "stat")
    try:
        return ") Z " in status.read_text()
    except OSError:
        return True


class RealConfiguration(basics.CommandTest):
    def setUp(self):
        super().setUp()
        os.umask(0o022)
        self.start_cluster("--max-memory", "32M", size=1)

    def test_files_of_windows_are_parsed_like_clean_ones(self):
        for encoding in "utf-8-sig", "utf-16":
            secret = ("\r\n" + pathlib.Path("cluster.secret").read_text()).encode(encoding)
            flag, patch = "false\r\n".encode(encoding), '{"b": 2}\r\n'.encode(encoding)
            write({"s/flag": flag, "s/o.json": '{"a": 1}'.encode(encoding), "cluster.secret.new": secret,
                   "patch": patch})
            os.chmod("cluster.secret.new", 0o600)
            subprocess.run(["dynakv", "apply", "s", "c/", *ACCESS[:-1], "cluster.secret.new"], input="", check=True)
            with open("patch") as file:
                self.expect(0, "merge", "c/o.json", "-", stdin=file, input=None)
            self.expect(0, "put", "c/typed", "--file", "s/flag", "--type", "json")
            self.assertEqual(self.values("c/"), {"flag": False, "o.json": {"a": 1, "b": 2}, "typed": False})
            self.expect(0, "put", "exact", "--file", "s/flag")
            self.assertEqual(self.dynakv("get", "exact"), flag)
            self.dynakv("token", encoding, "--write", "c/")
            body = '{"value": 5}'.encode(encoding)
            subprocess.run(["curl", "-fsS", "--cacert", encoding, "-H", f"@{encoding}", "-XPUT", "--data-binary", "@-",
                            f"https://{real_nodes.ADDRESSES[0]}/key/c/flag"], input=body, check=True)
            self.assertEqual(self.values("c/")["flag"], 5)

    def test_templates_are_stored_as_text_or_left_out(self):
        template = "{{- if .web }}\nkind: Service\n{{- end }}\n"
        write({"a.json": "{\n// c\n}", "chart/b.yaml": template, "chart/c.md": "c", "README.md": "r"}, "s")
        output = self.expect(65, "apply", "s", "c/")
        for text in "a.json is not valid", "b.yaml is not valid", "--as-text", ".dynakvignore":
            self.assertIn(text, output)
        self.dynakv("put", "c/README.md", "kept")
        write({".dynakvignore": "*.md\r\n/a.json\r\n".encode("utf-16"), "chart/.dynakvignore": "!c.md"}, "s")
        self.expect(0, "apply", "s", "c/", "--as-text", "chart/", "--prune", "--yes")
        self.assertEqual(self.values("c/"), {"README.md": "kept", "chart/b.yaml": template, "chart/c.md": "c"})

    def test_deployment_of_one_file_prints_its_way_back(self):
        write({"a.yaml": "db: {host: db1, port: 1}\nold: 1\n", "b.conf": "db/host=db2\nnew=true\n"})
        self.assertNotIn("revert", self.expect(0, "apply", "a.yaml", "c/"))
        before = self.values("c/")
        self.assertEqual(before, {"db/host": "db1", "db/port": 1, "old": 1})
        self.dynakv("history", "--keep", "2", "c/")
        self.assertIn("--format", self.expect(2, "apply", "b.conf", "c/"))
        output = self.expect(0, "apply", "b.conf", "c/", "--format", "properties", "--prune", "--yes")
        self.assertEqual(self.values("c/"), {"db/host": "db2", "new": True})
        subprocess.run([*shlex.split(output.partition("To take this back: ")[2]), "--yes"], check=True)
        self.assertEqual(self.values("c/"), before)
        self.dynakv("history", "--keep", "1", "c/")
        self.assertNotIn("revert", self.expect(0, "apply", "b.conf", "c/", "--format", "properties"))

    def test_preview_finds_what_a_node_would_refuse(self):
        self.dynakv("history", "--keep", "2", "c/")
        cases = {"--max-value-bytes": {"b": "x" * (2 << 20)}, "950 bytes": {"/".join(["n" * 240] * 4): "1"},
                 "1024 bytes": {"/".join(["n" * 240] * 5): "1"},
                 "of memory": {f"f{number}": b"\xff" * 1_000_000 for number in range(20)}}
        for number, (cause, files) in enumerate(cases.items()):
            write({"a": "1"} | files, str(number))
            for option in "--dry-run", "--yes":
                self.assertIn(cause, self.expect(4, "apply", str(number), "c/", option))
        self.dynakv("token", "part", "--read", "c/", "--write", "c/a")
        write({"a": "1", "b": "1"}, "s")
        run = subprocess.run(["dynakv", "apply", "s", "c/", "--access-file", "part"], input=b"", capture_output=True)
        self.assertIn(b"c/b would be refused: the token", run.stderr)
        self.assertEqual(self.values("c/"), {})
        line = json.dumps({"key": "c/b", "value": "x" * (2 << 20)})
        self.assertIn("--max-value-bytes", self.expect(1, "import", "-", "--dry-run", input=line))

    def test_apply_follows_only_links_inside_its_folder(self):
        write({"private": "marker", "s/.git/config": "marker", "s/..2027_01/beta": "true"})
        os.symlink("..2027_01", "s/..data")
        os.symlink("..data/beta", "s/beta")
        self.expect(0, "apply", "s", "c/")
        for name, target in [("note", "../private"), ("note", ".git/config"), ("note", ".git"),
                             (".dynakvignore", "../private")]:
            os.symlink(target, f"s/{name}")
            output = self.expect(65, "apply", "s", "c/", "--dry-run")
            self.assertTrue("--follow-links" in output and "marker" not in output, output)
            self.expect(DIFFERS if name == "note" else 0, "apply", "s", "c/", "--dry-run", "--follow-links")
            os.remove(f"s/{name}")
        self.assertEqual(self.values("c/"), {"beta": True})

    def test_pull_keeps_foreign_files_and_modes(self):
        write({"foreign": "mine", "equal": "1\n"}, "out")
        os.chmod("out/equal", 0o664)
        for key, value in ("foreign", "1"), ("equal", "1"), ("run", "#!/bin/sh"), ("folder/", ""):
            self.dynakv("put", f"c/{key}", value)
        self.assertIn("--overwrite", self.expect(1, "pull", "c/", "out"))
        self.dynakv("put", "c/equal", "2")
        self.dynakv("put", "c/new", "3")
        self.expect(1, "pull", "c/", "out", "--mode", "640")
        self.assertEqual(read("out"), {"foreign": b"mine", "equal": b"2\n", "run": b"#!/bin/sh", "new": b"3\n"})
        self.expect(0, "pull", "c/", "out", "--overwrite")
        self.assertEqual({name: mode_of(f"out/{name}") for name in read("out")},
                         {"foreign": 0o644, "equal": 0o664, "run": 0o700, "new": 0o640})

    def test_folder_keeps_its_mode_when_all_its_files_change(self):
        self.dynakv("put", "c/tls/old", "1")
        self.expect(0, "pull", "c/", "out")
        os.chmod("out/tls", 0o750)
        self.dynakv("delete", "c/tls/old")
        self.dynakv("put", "c/tls/new", "2")
        for code, check in (1, "false"), (0, "true"):
            self.expect(code, "pull", "c/", "out", "--check", check)
            self.assertEqual(mode_of("out/tls"), 0o750)

    def test_failed_or_killed_check_brings_the_good_files_back(self):
        write({"a": "good", "gone": "good"}, "s")
        self.expect(0, "apply", "s", "c/")
        self.expect(0, "pull", "c/", "out", "--check", "true")
        os.chmod("out/gone", 0o640)
        good, names = read("out"), sorted(os.listdir("out"))
        write({"a": "bad", "gone/b": "bad"}, "t")
        self.expect(0, "apply", "t", "c/", "--prune", "--yes")
        output = self.expect(1, "pull", "c/", "out", "--check", "! grep -q bad out/gone/b", "--exec", "touch ran")
        self.assertIn("the last good files are back", output)
        self.assertEqual((read("out"), sorted(os.listdir("out")), mode_of("out/gone")), (good, names, 0o640))

        self.expect(-signal.SIGKILL, "pull", "c/", "out", "--check", "kill -9 $PPID")
        self.assertEqual(read("out"), read("t"))
        puller = self.start("dynakv", "pull", "c/", "out", "--watch", "--check", "! grep -q bad out/a",
                            "--exec", "touch ran", *ACCESS, stderr=subprocess.PIPE)
        next(line for line in puller.stderr if "the last good files are back" in line)
        wait_for(lambda: read("out"), good)
        self.assertFalse(os.path.exists("ran"))
        self.dynakv("put", "c/a", "fixed")
        wait_for(lambda: os.path.exists("ran"))
        self.assertEqual(read("out"), {"a": b"fixed", "gone/b": b"bad"})

    def test_command_of_pull_has_a_limit_and_ends_with_it(self):
        self.dynakv("put", "c/a", "1")
        hang = "sleep 1000 & echo $! >pid; echo started; wait"
        self.assertIn("--timeout", self.expect(124, "pull", "c/", "out", "--timeout", "1s", "--exec", hang))
        wait_for(lambda: has_ended("pid"))
        for number in signal.SIGTERM, signal.SIGKILL:
            puller = self.start("dynakv", "pull", "c/", "out", "--watch", "--exec", hang, *ACCESS,
                                stdout=subprocess.PIPE)
            puller.stdout.readline()
            puller.send_signal(number)
            self.assertNotEqual(puller.wait(), 0)
            wait_for(lambda: has_ended("pid"))
        self.expect(0, "pull", "c/", "out", "--exec", "sleep 1000 >/dev/null 2>&1 & echo $! >pid")
        self.assertFalse(has_ended("pid"))

    def test_exec_layers_prefixes_and_never_chooses_the_code(self):
        entries = {"common/": "", "common/db/": "", "common/db/host": "a", "common/db/port": "1", "shop/db/host": "b",
                   "shop/path": "/shop", "shop/ld-preload": "x.so", "shop/ld_sdk_key": "k"}
        for key, value in entries.items():
            self.dynakv("put", key, value)

        def variables(*arguments):
            return self.expect(0, "exec", *arguments, "--", "/usr/bin/env").splitlines()

        layered = variables("common/", "shop/", "host7/")
        self.assertLessEqual({"DB_HOST=b", "DB_PORT=1", "LD_SDK_KEY=k", "PATH=" + os.environ["PATH"]}, set(layered))
        self.assertNotIn("LD_PRELOAD=x.so", layered)
        self.assertIn("must end with /", self.expect(2, "exec", "common/", "test", "--", "true"))
        self.assertIn("DB_HOST=a", variables("shop/", "common/"))
        self.assertIn("SHOP_PATH=/shop", variables("shop/", "--name-prefix", "shop_"))
        self.assertIn("PATH=/shop", variables("shop/", "--allow", "PATH"))


if __name__ == "__main__":
    real_nodes.main()
