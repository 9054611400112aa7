#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes golden files of three nodes with unfinished transactions: tests/golden/write_cluster.py DYNAKVD FOLDER

Use it for each release from 0.2.0 on, with the dynakvd of the released commit. The files get the keys of
write_nodes.py, and these:

    cache/                    a cache with one key
    locks/db                  a client's lock, with the longest time to live: ten years
    redis/config/             the setting notify-keyspace-events
    committed/a and /b        locked by a transaction that adds 1 to both. Its slot has the commit
    uncommitted/a and /b      locked by such a transaction that has not committed

Two clients repeat those transactions. The nodes run in short steps, and are killed when all three files show this
state. The files are copied as they are then.
"""

import pathlib
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("support", "redis")]
import resp
from real_nodes import ADDRESSES, enter_namespaces, node_command, wait_for
from write_nodes import fill, status_of

SLOT_PREFIX = b"\xffdynakv/\xffslot/"


def take_length(data, at):
    """Returns the varint at `at`, and the position behind it."""
    length = shift = 0
    while data[at] & 0x80:
        length, shift, at = length | (data[at] & 0x7F) << shift, shift + 7, at + 1
    return length | data[at] << shift, at + 1


def records_in(payload, count):
    """Yields the key, the version and the context of each record. See docs/formats/storage_db.md."""
    at = 0
    for _ in range(count):
        if payload[at] == 3:  # A drop.
            at += 6
            continue
        is_record = payload[at] <= 1
        flags = payload[at + 1] if is_record else 0
        at += 2 if is_record else 1
        lengths = []
        for is_present in True, True, flags & 2, flags & 4:
            length, at = take_length(payload, at) if is_present else (0, at)
            lengths.append(length)
        key_bytes, _, type_bytes, context_bytes = lengths
        if is_record:
            version = struct.unpack_from("<QQ", payload, at)
            at += 16 + (8 if flags & 1 else 0) + (4 if flags & 8 else 0)
            yield payload[at:at + key_bytes], version, payload[at + key_bytes + type_bytes:][:context_bytes]
        at += sum(lengths) + 4


def locks_in(path):
    """Returns the attempt that holds each locked key of a data file. A slot is locked while it has a commit."""
    data, at, newest = path.read_bytes(), 8192, {}
    while data[at:at + 4] == b"DYKF":
        size, count = struct.unpack_from("<I4xI", data, at + 8)
        for key, version, context in records_in(data[at + 48:at + 48 + size], count):
            newest[key] = max(newest.get(key, ()), (version, context))
        at += 48 + size
    return {key: context[32:] for key, (_, context) in newest.items() if len(context) == 72}


def has_unfinished_transactions(paths):
    locks, *others = map(locks_in, paths)
    commits = {attempt for key, attempt in locks.items() if key.startswith(SLOT_PREFIX)}

    def is_locked(name, is_committed):
        attempt = locks.get(name + b"/a")
        return attempt is not None and attempt == locks.get(name + b"/b") and (attempt in commits) == is_committed

    return all(each == locks for each in others) and is_locked(b"committed", True) and is_locked(b"uncommitted", False)


def add_to_both(address, name):
    lines = "".join(f'{{"op": "add", "key": "{name}/{key}", "amount": 1}}\n' for key in "ab")
    return status_of(address, "POST", "/v1/batch?atomic=true", lines, "application/x-ndjson")


def add_until_killed(address, name):
    while add_to_both(address, name) != 0:
        pass


def fill_more():
    first = ADDRESSES[0]
    wait_for(lambda: status_of(first, "POST", "/v1/admin/cache?prefix=cache/", b""), 200)
    assert status_of(first, "PUT", "/key/cache/page?w=all", b'{"value": "cached"}') == 200
    lock = b'{"value": {"holder": "web1", "id": "golden"}}'
    assert status_of(first, "PUT", f"/key/locks/db?w=all&ttl={10 * 365 * 86400}", lock) == 200
    assert resp.ask(first.split(":")[0], resp.PORT, "CONFIG", "SET", "notify-keyspace-events", "Egx") == b"OK"
    for name in "committed", "uncommitted":
        assert add_to_both(first, name) == 200


def stop_in_transactions(nodes, paths):
    def send(number):
        for node in nodes:
            node.send_signal(number)

    for client in zip(ADDRESSES[:2], ["committed", "uncommitted"], strict=True):
        threading.Thread(target=add_until_killed, args=client, daemon=True).start()
    while not has_unfinished_transactions(paths):
        send(signal.SIGCONT)
        time.sleep(0.0002)
        send(signal.SIGSTOP)
        time.sleep(0.01)  # A write to the file may still be under way.
    send(signal.SIGKILL)
    for node in nodes:
        node.wait()
    assert has_unfinished_transactions(paths)


def write(dynakvd, folder):
    with tempfile.TemporaryDirectory() as work:
        nodes = [subprocess.Popen(node_command(address, f"{work}/{address}", *ADDRESSES, "--redis-port", str(resp.PORT),
                                               program=dynakvd)) for address in ADDRESSES]
        for address in ADDRESSES:
            wait_for(lambda at=address: status_of(at, "GET", "/readyz?copies"), 200)
        fill(ADDRESSES)
        fill_more()
        paths = [pathlib.Path(work, address, "storage.db") for address in ADDRESSES]
        stop_in_transactions(nodes, paths)
        folder.mkdir(parents=True)
        for number, path in enumerate(paths, 1):
            shutil.copyfile(path, folder / f"node{number}.db")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    enter_namespaces()
    write(sys.argv[1], pathlib.Path(sys.argv[2]))
