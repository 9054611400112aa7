#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes a data file and a backup with large collections: tests/golden/write_collections.py DYNAKVD DYNAKV FOLDER

Never write a folder again. tests/integration/keys/tst_large_collections.py reads them.
"""

import gzip
import json
import pathlib
import subprocess
import sys
import tempfile

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("support", "redis")]
import resp
from real_nodes import ADDRESSES, enter_namespaces, node_command, wait_for

NUMBERS = {f"entry {number}": number for number in range(200)}
EXPECTED = {"hash": {name: str(number) for name, number in NUMBERS.items()}, "set": sorted(NUMBERS),
            "zset": {name: number // 3 for name, number in NUMBERS.items()}, "list": list(NUMBERS)[20:],
            "two parts": [f"{number:1000}" for number in range(600)]}
COMMANDS = [["HSET", "hash", *(word for entry in NUMBERS.items() for word in entry)], ["SADD", "set", *NUMBERS],
            ["ZADD", "zset", *(word for name, score in EXPECTED["zset"].items() for word in (score, name))],
            ["RPUSH", "first name", *list(NUMBERS)[:-3]], ["RPUSH", "first name", *list(NUMBERS)[-3:]],
            ["LPOP", "first name", 20], ["RENAME", "first name", "list"],
            ["RPUSH", "two parts", *EXPECTED["two parts"]]]


def write(dynakvd, dynakv, folder):
    address = ADDRESSES[0]
    host = address.split(":")[0]
    with tempfile.TemporaryDirectory() as work:
        node = subprocess.Popen(node_command(address, work, "--redis-port", str(resp.PORT), "--page-bytes", "64",
                                             "--max-value-bytes", "1K", program=dynakvd))
        wait_for(lambda: resp.ask(host, resp.PORT, "SET", "list", 1), b"OK")
        for command in COMMANDS:
            assert resp.ask(host, resp.PORT, *command)
        backup = pathlib.Path(work, "backup")
        subprocess.check_call([dynakv, "backup", backup, "--node", address])
        subprocess.check_call([dynakv, "compact", "--node", address])
        node.terminate()
        assert node.wait() == 0
        files = {"node.db": pathlib.Path(work, "storage.db").read_bytes(), "parts.backup": backup.read_bytes(),
                 "expected.json": json.dumps(EXPECTED).encode()}
    folder.mkdir(parents=True)
    for name, content in files.items():
        (folder / f"{name}.gz").write_bytes(gzip.compress(content))


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    enter_namespaces()
    write(sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3]))
