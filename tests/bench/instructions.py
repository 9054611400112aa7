#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the instructions of a request with callgrind, and fails if they differ from the recorded ones by 5 %.

The counts cover all nodes, but not the kernel. They must not depend on how busy the machine is. So they leave out the
event loops and the timers, and one client sends its requests one after the other. What the nodes do in the same time
without requests is subtracted.

The recorded counts are those of the preset `release` on Debian 12 for x86-64. After a wanted change, run this
program with --record. With --keep, `callgrind_annotate` can show where the instructions go. Needs valgrind.
"""

import argparse
import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("support", "redis")]
import resp
from load_tools import VALUE
from peer_servers import HOST, pipeline
from real_nodes import LocalCluster

RECORD = Path(__file__).with_suffix(".json")
REQUESTS = 1000
TOLERANCE = 0.05
# All work for a request begins in one of these functions. None of them calls another one.
COUNTED = ["*EpollPoller::EpollPoller()::*::impl(*", "*redis::Connection::pumpLater()::*::impl(*",
           "dynakv::base::Mailbox::drain()", "dynakv::cluster::Link::read()",
           "dynakv::storage::StorageWorker::commitBatch(*"]
BODY = json.dumps({"value": VALUE})
KEYS = 500
FIELDS = 1000


def rest(method, query=""):
    def send(cluster):
        for i in range(REQUESTS):
            status, _ = cluster.nodes[0].ask(method, f"/key/key-{i % KEYS:012}{query}",
                                             BODY if method == "PUT" else None)
            if status != 200:
                raise RuntimeError(f"{method} has failed with {status}")

    return send


def redis(command, depth=1):
    """`command` makes a command from its number. They are sent in pipelines of `depth`."""
    def send(cluster):
        with contextlib.closing(resp.Connection(HOST, cluster.nodes[0].redis_port)) as connection:
            for first in range(0, REQUESTS, depth):
                for reply in connection.pipeline([command(i) for i in range(first, min(first + depth, REQUESTS))]):
                    if reply.is_error() or reply.value is None:
                        raise RuntimeError(f"{command(first)[0]} has failed with {reply}")

    return send


# The kinds of requests for each number of nodes.
KINDS = {1: {"GET": rest("GET"), "PUT": rest("PUT"),
             "Redis GET in pipelines of 16": redis(lambda i: ["GET", f"key:{i % KEYS:012}"], 16),
             "Redis INCR": redis(lambda i: ["INCR", f"counter:{i % KEYS:012}"]),
             f"Redis HGET in {FIELDS} fields": redis(lambda i: ["HGET", "hash", f"field{i % FIELDS}"])},
         3: {"PUT with w=quorum": rest("PUT", "?w=quorum")}}


def make_redis_keys(port):
    for i in range(KEYS):
        pipeline(port, [["SET", f"key:{i:012}", VALUE], ["SET", f"counter:{i:012}", 0]])
    pipeline(port, [["HSET", "hash", *(word for i in range(FIELDS) for word in (f"field{i}", "v" * 20))]])


def count(cluster, dumps, name, work):
    """Returns the instructions of all nodes during `work`, and its seconds."""
    def control(option):
        subprocess.run(["callgrind_control", option, *(str(node.process.pid) for node in cluster.nodes)],
                       check=True, capture_output=True)

    control("--zero")
    begin = time.monotonic()
    work()
    seconds = time.monotonic() - begin
    control(f"--dump={name}")
    texts = [text for text in map(Path.read_text, dumps.glob("out.*.*")) if f"Trigger: dump {name}\n" in text]
    if len(texts) != len(cluster.nodes):
        raise RuntimeError("callgrind has not written the counts of each node")
    return sum(int(re.search(r"^totals: (\d+)", text, re.MULTILINE)[1]) for text in texts), seconds


def measure(dynakvd, dumps):
    program = dumps / "dynakvd"
    command = ["valgrind", "-q", "--tool=callgrind", f"--callgrind-out-file={dumps}/out.%p",
               *(f"--toggle-collect={name}" for name in COUNTED), str(dynakvd)]
    program.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    program.chmod(0o755)
    for size, kinds in KINDS.items():
        with LocalCluster(program, size, "--slow-request-ms", "0", has_redis=True) as cluster:
            time.sleep(3)  # A node takes its slow start under valgrind for a pause, and refuses writes for a moment.
            rest("PUT", "?timeout=60000")(cluster)  # This makes the keys, and lets valgrind translate the code.
            if size == 1:
                make_redis_keys(cluster.nodes[0].redis_port)
            idle, idle_seconds = count(cluster, dumps, f"idle{size}", lambda: time.sleep(5))
            for name, send in kinds.items():
                total, seconds = count(cluster, dumps, name.replace(" ", "-"), lambda: send(cluster))
                yield name, round((total - idle * seconds / idle_seconds) / REQUESTS)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("--record", action="store_true", help="make these counts the recorded ones")
    parser.add_argument("--keep", action="store_true", help="keep the files of callgrind")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    os.environ["TMPDIR"] = "/dev/shm"  # A slow disk would add more of the work that depends on time.
    dumps = Path(tempfile.mkdtemp(prefix="dynakv-instructions."))
    counts = dict(measure(options.dynakvd.resolve(), dumps))
    if options.keep:
        print("the files of callgrind are in", dumps)
    else:
        shutil.rmtree(dumps)
    if options.record:
        RECORD.write_text(json.dumps(counts, indent=2) + "\n")
    recorded = json.loads(RECORD.read_text())
    changes = {name: counts[name] / recorded[name] - 1 for name in counts}
    for name, change in changes.items():
        print(f"{name}: {counts[name]:,} instructions, {change:+.1%}")
    # A gain that is not recorded would hide a later loss.
    if any(abs(change) >= TOLERANCE for change in changes.values()):
        sys.exit("A count has changed by 5 % or more. If that is wanted, run this program with --record.")


if __name__ == "__main__":
    main()
