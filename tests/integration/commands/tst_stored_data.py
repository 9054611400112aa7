# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens the data files that earlier commits have written, see the scripts in tests/golden."""

import base64
import json
import os
import pathlib
import shutil
import subprocess
import sys
import urllib.request

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / name) for name in ("support", "redis")]
import real_nodes
import resp
from real_nodes import ADDRESSES

GOLDEN = real_nodes.ROOT / "tests/golden/nodes"
BEFORE_FORMAT_1 = ["2f83ff2", "fc0ff50", "f1adf706"]
FORMAT_1 = sorted(set(os.listdir(GOLDEN)) - set(BEFORE_FORMAT_1))
WITH_TRANSACTIONS = sorted(set(FORMAT_1) - {"d9c6bea1", "463c6de5"})
VALUES = {"bytes": b"\0\xff\r\n", "object": {"a": [1, 2.5, None]}, "replaced": 2, "text": "grüß"}


def values_in(export, in_folders=False):
    """Returns the values of write_nodes.py, or those that write_cluster.py adds."""
    rows = [row for row in map(json.loads, export.splitlines()) if "key" in row and ("/" in row["key"]) == in_folders]
    return {row["key"]: row["value"] if "value" in row else base64.b64decode(row["value_b64"]) for row in rows}


def install(file, directory):
    shutil.rmtree(directory, ignore_errors=True)
    os.mkdir(directory, 0o700)
    shutil.copyfile(file, f"{directory}/storage.db")
    os.chmod(f"{directory}/storage.db", 0o600)


class StoredData(real_nodes.NodeTest):
    def test_export_reads_the_files_of_each_commit(self):
        for commit in BEFORE_FORMAT_1 + FORMAT_1:
            with self.subTest(commit):
                self.assertEqual(values_in(subprocess.check_output(["dynakvd", "export", GOLDEN / commit])), VALUES)

    def test_refusal_of_an_early_file_names_the_way_to_its_keys(self):
        self.start_node(ADDRESSES[1])
        for commit in BEFORE_FORMAT_1:
            with self.subTest(commit):
                install(GOLDEN / commit / "node1.db", "old")
                start = subprocess.run(["dynakvd", "127.0.0.1:6660", "--data-dir", "old"], capture_output=True,
                                       text=True, timeout=60, check=False)
                self.assertEqual(start.returncode, 65)
                self.assertIn("`dynakvd export`", start.stderr)
                subprocess.check_call(["dynakvd", "export", "old/storage.db", "--output", commit])
                self.dynakv("import", commit, "--overwrite", node=ADDRESSES[1])
                self.assertEqual(values_in(self.dynakv("export", node=ADDRESSES[1])), VALUES)

    def test_stopped_cluster_starts_whole(self):
        self.assertLessEqual({"d9c6bea1", "463c6de5", "0623890e"}, set(FORMAT_1))
        for commit in FORMAT_1:
            with self.subTest(commit):
                for number, address in enumerate(ADDRESSES, 1):
                    install(GOLDEN / commit / f"node{number}.db", address)
                written = subprocess.check_output(["dynakvd", "verify", "--json", GOLDEN / commit / "node1.db"])
                nodes = [self.start_node(address, "--redis-port", str(resp.PORT), secret=None) for address in ADDRESSES]
                try:
                    self.check_cluster(json.loads(written)["cluster_id"])
                    if commit in WITH_TRANSACTIONS:
                        self.check_settings()
                        self.check_locks(subprocess.check_output(["dynakvd", "export", GOLDEN / commit]))
                finally:
                    for node in nodes:
                        node.terminate()
                        node.wait()

    def check_cluster(self, cluster_id):
        def dynakv(*arguments):
            return subprocess.run(["dynakv", *arguments], capture_output=True, check=False)

        real_nodes.wait_for(lambda: dynakv("status", "--wait", "1m", "--node", ADDRESSES[0]).returncode, 0)
        for address in ADDRESSES:
            self.assertEqual(values_in(dynakv("export", "--node", address).stdout), VALUES)
        with urllib.request.urlopen(f"http://{ADDRESSES[2]}/v1/cluster") as response:
            status = json.load(response)
        self.assertEqual((status["cluster_id"], len(status["members"])), (cluster_id, 3))
        real_nodes.wait_for(lambda: b"\nlevel    3\n" in dynakv("status", "--node", ADDRESSES[0]).stdout)
        with urllib.request.urlopen(f"http://{ADDRESSES[1]}/v1/history?key=replaced&values=true") as response:
            self.assertEqual([entry["value"] for entry in json.load(response)["entries"]], [2, 1])
        self.assertEqual(dynakv("put", "new", "1", "--write-replicas", "all", "--node", ADDRESSES[0]).returncode, 0)

    def ask(self, method, target, body=None, **headers):
        status, answer = real_nodes.request(ADDRESSES[2], method, target, body, headers, timeout=60)
        return status, json.loads(answer)

    def check_settings(self):
        self.assertEqual([cache["prefix"] for cache in self.ask("GET", "/v1/cluster")[1]["caches"]], ["cache/"])
        self.assertEqual(self.ask("GET", "/key/cache/page"), (200, {"value": "cached"}))
        client = resp.Connection(ADDRESSES[1].split(":")[0])
        self.addCleanup(client.close)
        self.assertCountEqual(client.call("CONFIG", "GET", "notify-keyspace-events").value[1].value, b"Egx")

    def check_locks(self, export):
        """A locked record has its old value, so `export` of the files shows the keys before the transactions."""
        old = values_in(export, in_folders=True)
        for name, added in {"committed": 1, "uncommitted": 0}.items():
            for key in f"{name}/a", f"{name}/b":
                real_nodes.wait_for(lambda key=key: self.ask("GET", f"/key/{key}?r=quorum"),
                                    (200, {"value": old[key] + added}))
                # An update waits for a lock, so this one shows that it is gone.
                self.assertEqual(self.ask("POST", f"/key/{key}?add=1&timeout=50000")[1]["value"], old[key] + added + 1)
        self.assertEqual(self.ask("GET", "/key/locks/db")[1]["value"], {"holder": "web1", "id": "golden"})
        self.assertEqual(self.ask("PUT", "/key/locks/db?ttl=15", '{"value": 1}', **{"If-None-Match": "*"})[0], 412)
        token = next(row["version"] for row in map(json.loads, export.splitlines()) if row.get("key") == "locks/db")
        self.assertEqual(self.ask("PATCH", "/key/locks/db?ttl=15", **{"If-Match": f'"{token}"'})[0], 200)


if __name__ == "__main__":
    real_nodes.main()
