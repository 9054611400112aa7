# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the `sh` blocks of each page from top to bottom.

Each command must succeed. If it ends with `#> TEXT`, it must print these words. `#> TEXT (exit code N)` expects a
failure. A block in another language is saved under the name in its first line.
`tst_documents.py -k recovery` runs one page.
"""

import os
import pathlib
import re
import shlex
import sqlite3
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "support"))
import real_nodes

# The pages. For each: what must happen before the first block that contains a text, see machine.sh.
PAGES = {
    "README.md": {},
    "docs/tutorial.md": {},
    "docs/recipes.md": {"": "open_node"},
    "docs/configuration.md": {"": "open_node"},
    "docs/history.md": {"": "open_node"},
    "docs/rest-api.md": {"": "open_node; echo picture >logo.png"},
    "docs/locks.md": {
        "./migrate.sh": "open_node; ln -s /bin/true migrate.sh; ln -s /bin/true send.sh",
        "./app": "printf '#!/bin/sh\\nexec sleep infinity' >app; chmod +x app;"
                 "(while sleep 1; do dynakv put locks/app2 1; done) &",
    },
    "docs/operations.md": {"dynakv use": "machine; start 1 2 3; healthy; export DYNAKV_ACCESS_FILE=cluster.secret"},
    "docs/backups.md": {"": "machine; start 1 2 3; healthy; export DYNAKV_ACCESS_FILE=cluster.secret;"
                            "dynakv use 10.0.0.1:6660"},
    "docs/monitoring.md": {"": "machine; start 1 2 3; healthy; export DYNAKV_ACCESS_FILE=cluster.secret;"
                               "dynakv use 10.0.0.1:6660"},
    "docs/security.md": {
        "dynakv use": "machine; start 1 2 3; healthy",
        "--tls-cert": "stop 1 2 3; export CURL_CA_BUNDLE=fullchain.pem",
    },
    "docs/recovery.md": {
        "journalctl": "machine; start 1 3; export DYNAKV_ACCESS_FILE=cluster.secret DYNAKV_NODE=10.0.0.3:6660;"
                      "await 10.0.0.2 'dynakv health || true'",
        "df -h": "start 2; healthy; dynakv put kept yes; dynakv backup cluster.backup;"
                 "fallocate -l 390m /var/lib/ballast; await 'not ready' 'dynakv health || true'",
        "--wait": "rm /var/lib/ballast",
        "doubtful-keys": '''echo '{"key":"config/a","value":1}' >/var/lib/dynakv/doubtful-keys.ndjson;'''
                         "await doubtful-keys.ndjson 'dynakv status || true'",
        "forget down": "lose_third; rm -r /var/lib/dynakv",
        "set-aside": "lose_third; dynakv forget down --yes --node 10.0.0.1:6660; start 3;"
                     "await set-aside 'dynakv health || true'",
        "before-restore": "start 3; healthy; stop 1 2; rm -r data1 data2",
        "dynakv restore": "start 1 2",
        "s_client": "healthy; prints yes 'dynakv get kept'; certificate 90; await ok"
                    " 'curl --cacert fullchain.pem https://db1.example.org:6660/livez --connect-to ::c:'",
        "revoke": "dynakv token shop.access --read flags/",
    },
    "clients/python/README.md": {"": "open_node"},
    "clients/javascript/README.md": {"": 'open_node; npm install --offline --prefix . "$root/clients/javascript"'},
    "clients/go/README.md": {"": 'open_node; go mod init shop; cp -r "$root/clients/go" dynakv'},
}
# How the test changes commands that run until Ctrl-C, or whose lock could expire on a slow machine.
CHANGES = {
    r"^dynakvd .*(a:6660 b:6660 c:6660|--cluster-size 3)": r"on_three_machines \g<0>",
    r"^dynakvd .* --zone .*": r"\g<0> 2>4.log &",
    r"^\(sleep 1; (.*)\) &": r"(while sleep 1; do \1; done) >/dev/null 2>&1 &",
    r"^dynakv watch locks/app --values": r"\g<0> --count 1",
    r"^(dynakv lock .*) -- ./app": r"\1 --ttl 10m -- ./app &\nawait web1 'dynakv leader locks/app'",
    r"\?ttl=15\b": "?ttl=600",
    r"^curl -N .*/watch.*": r"\g<0> -m 5 #> event: bookmark (exit code 28)",
    r"^curl -N .*/channels.*": r"\g<0> -m 5 #> event: subscribed (exit code 28)",
    r"--tls-key privkey.pem$": r"\g<0> &\nawait ok 'curl -k https://localhost:6660/livez'",
}
# Blocks and tables that cannot run, by a text that they contain.
NOT_RUN = {
    "./test.sh": "builds DynaKV and runs its tests",
    "build/release": "needs ./run.sh, which builds DynaKV",
    "docker ": "needs Docker",
    "dynakv-backup.timer": "needs systemd, see tests/deploy",
    "runs-on:": "needs GitHub Actions",
    "[Service]": "needs systemd",
    "consul kv": "needs Consul and etcd",
}
PAGES_NOT_RUN = {
    "clients/README.md": "installs the clients, see tests/examples/run.sh",
    "CONTRIBUTING.md": "builds DynaKV and runs its tests",
    "docs/installing.md": "builds and installs packages, see installer/tests",
    "docs/testing.md": "runs the tests",
    "docs/benchmarks.md": "needs an idle machine and other stores",
    "docs/queues.md": "needs the libraries, see tests/redis/tst_queue_recipes.py",
    "docs/redis.md": "needs Redis clients, see tests/redis",
    "docs/redis-connections.md": "needs Redis clients, see tests/redis",
    "docs/admin.md": "opens a window and waits for a user",
    "installer/README.md": "builds and installs packages, see installer/tests",
}


def checked(found):
    sleep, command, text, code = found.groups()
    # Where the reader sleeps, the test waits for the result.
    return shlex.join(["await" if sleep else "prints", text, command, code or "0"])


def script_of(page):
    before = dict(PAGES[page])
    yield f"root={shlex.quote(str(real_nodes.ROOT))}"
    yield '. "$root/tests/docs/machine.sh"; names; cp "$root/clients/python/dynakv.py" .'
    blocks = r"^```(\w*)\n(.*?)^```|^((?:\|[^\n]*\n)+)"
    for language, block, table in re.findall(blocks, (real_nodes.ROOT / page).read_text(), re.M | re.S):
        if reasons := [reason for text, reason in NOT_RUN.items() if text in block + table]:
            print(f"\n  not run, {reasons[0]}: {(block + table).splitlines()[0]:.60}", flush=True)
        elif name := re.match(r"(?:#|//) (\w+\.\w+)\n", block):
            pathlib.Path(name[1]).write_text(block)
        elif language != "sh":
            assert language in ("", "json", "sql"), f"a {language} block is not run and not listed"
        else:
            yield from [before.pop(text) for text in list(before) if text in block]
            for pattern, replacement in CHANGES.items():
                block = re.sub(pattern, replacement, block, flags=re.M)
            block = re.sub("^curl ", "curl -sS --fail-with-body ", block.replace("|\n", "|"), flags=re.M)
            yield re.sub(r"(sleep \d+; )?(.*) #> (.*?)(?: \(exit code (\d+)\))?$", checked, block, flags=re.M)
    assert not before, f"no block contains {list(before)}"


def anchors_of(path):
    headings = re.findall("^#+ (.*)", path.read_text(), re.M)
    return [re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings]


class Documents(real_nodes.NodeTest):
    def check(self, page):
        os.remove("cluster.secret")
        result = subprocess.run([*real_nodes.ISOLATED, "bash", "-c", "\n".join(script_of(page))], text=True,
                                timeout=600, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, 0, result.stdout[-3000:])

    def test_links_have_targets(self):
        broken = []
        for path in [path for pattern in ("*.md", "*/*.md", "docs/*/*.md") for path in real_nodes.ROOT.glob(pattern)]:
            page, text = str(path.relative_to(real_nodes.ROOT)), path.read_text()
            if "```sh" in text and page not in PAGES:
                print(f"\n  not run, {PAGES_NOT_RUN[page]}: {page}", end="", flush=True)
            for name, anchor in re.findall(r'(?:\]\(|src=")([\w./-]*)(?:#([\w-]+))?[)"]', text):
                target = path.parent / name if name else path
                if not target.exists() or anchor and anchor not in anchors_of(target):
                    broken.append(f"{page}: {name}#{anchor}")
        self.assertFalse(broken)

    def test_check_needs_exit_code_and_whole_words(self):
        for command, passes in {"echo ok": True, "echo token": False, "echo ok; false": False}.items():
            script = ["bash", "-c", '. "$0"; prints ok "$1"', HERE / "machine.sh", command]
            self.assertEqual(subprocess.run(script, capture_output=True).returncode == 0, passes, command)

    def test_fencing_statement_refuses_old_holder(self):
        statement = re.search("```sql\n(.*)", (real_nodes.ROOT / "docs/locks.md").read_text())[1]
        database = sqlite3.connect(":memory:")
        self.addCleanup(database.close)
        database.execute("CREATE TABLE reports AS SELECT 7 AS id, '' AS body, '' AS token")
        changed = [database.execute(statement, {"body": "", "token": token}).rowcount for token in "bbac"]
        self.assertEqual(changed, [1, 1, 0, 1])

    def test_speed_picture_is_current(self):
        script = real_nodes.ROOT / "docs/pictures/speed.py"
        self.assertEqual(subprocess.check_output(script), script.with_suffix(".svg").read_bytes())


for each in PAGES:
    setattr(Documents, "test_" + re.sub(r"\W", "_", each), lambda self, page=each: self.check(page))
real_nodes.main()
