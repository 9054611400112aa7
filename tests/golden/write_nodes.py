#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a dynakvd write the golden files of its commit: tests/golden/write_nodes.py DYNAKVD FOLDER NODES

Each release adds a folder to tests/golden/nodes, from 0.2.0 on with write_cluster.py. Never write one again.
tests/integration/commands/tst_stored_data.py reads them.
"""

import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from real_nodes import ADDRESSES, enter_namespaces, node_command, request, wait_for


def status_of(address, method, path, body=None, content_type="application/json"):
    return request(address, method, path, body, {"Content-Type": content_type}, timeout=30)[0]


def fill(addresses):
    def send(method, key, body=None, **options):
        wait_for(lambda: status_of(addresses[0], method, f"/key/{key}?w=all", body, **options), 200)

    # The early commits have no history, and answer 404.
    status_of(addresses[0], "POST", "/v1/admin/history?prefix=replaced&keep=5", b"")
    send("PUT", "text", '{"value": "grüß"}'.encode())
    send("PUT", "replaced", b'{"value": 1}')
    send("PUT", "deleted", b'{"value": 1}')
    for address in addresses:
        assert status_of(address, "POST", "/v1/admin/compact", b"") in (200, 202)
    send("PUT", "object", b'{"value": {"a": [1, 2.5, null]}}')
    send("PUT", "bytes", b"\0\xff\r\n", content_type="application/octet-stream")
    send("PUT", "replaced", b'{"value": 2}')
    send("DELETE", "deleted")


def write(dynakvd, folder, count):
    addresses = ADDRESSES[:count]
    with tempfile.TemporaryDirectory() as work:
        members = addresses if count > 1 else []
        nodes = [subprocess.Popen(node_command(address, f"{work}/{address}", *members, program=dynakvd))
                 for address in addresses]
        for address in addresses:
            wait_for(lambda at=address: status_of(at, "GET", "/readyz" + "?copies" * (count > 1)), 200)
        fill(addresses)
        for node in nodes:
            node.terminate()
        folder.mkdir(parents=True)
        for number, (node, address) in enumerate(zip(nodes, addresses, strict=True), 1):
            assert node.wait() == 0
            shutil.copyfile(f"{work}/{address}/storage.db", folder / f"node{number}.db")


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    enter_namespaces()
    write(sys.argv[1], pathlib.Path(sys.argv[2]), int(sys.argv[3]))
