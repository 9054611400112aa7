#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends the same random commands to Redis and to DynaKV, and compares the replies.

differences.py lists the intended differences. Needs Linux, iproute2, micromamba and the right to make namespaces.
"""

import argparse
import math
import os
import random
import shutil
import sys
import tempfile
from collections import Counter
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import commands
import queue_commands
import random_scripts
import several_keys
from differences import STATED, agree, have_same_shape
from real_nodes import enter_namespaces, start_cluster, wait_until
from resp import Connection, Reply, to_bytes
from servers import REFUSED, UNKNOWN, DynaKVHost, RedisHost, newest_redis

MAX_DIFFERENCES = 20
MAX_UNAVAILABLE = 5  # On a busy machine, a command can time out.
RESIZINGS = (commands.adding, commands.removing)


def show(command):
    return " ".join(f"{repr(to_bytes(word))[1:]:.120}" for word in command)


def leaves_range_of_double(redis, dynakv):
    """An intended difference that random commands can reach: APPEND makes 1e3000 of 1e300."""
    return (dynakv.is_error() and dynakv.value.startswith(b"ERR increment would produce NaN or Infinity")
            and redis.kind == "$" and redis.value is not None and math.isinf(float(redis.value)))


def scan(connection, options):
    """Returns the keys of a complete iteration as one reply."""
    cursor, keys = b"0", set()
    for _ in range(10000):
        reply = connection.call("SCAN", cursor, *options)
        if reply.is_error():
            return reply
        cursor = reply.value[0].value
        keys.update(reply.value[1].value)
        if cursor == b"0":
            return Reply("*", sorted(keys))
    return Reply("-", b"the iteration does not end")


def scan_while_it_changes(pair, kind, size):
    """Returns what is wrong with a scan of the key `kind`, which grows or shrinks between its steps."""
    def names():
        whole = {"hash": ["HKEYS", kind], "set": ["SMEMBERS", kind], "zset": ["ZRANGE", kind, 0, -1]}[kind]
        return set(members_in(pair[0].call(*whole)))

    commands.large_size = size
    for connection in pair:
        connection.call("DEL", kind)
    change, resizing = commands.adding(kind, kind, random.randint(1, size)), random.choice(RESIZINGS)
    cursor, found, always, ever, count = b"0", [], None, set(), size // 10
    while True:
        if change:
            for connection in pair:
                connection.call(*change)
            now = names()
            always, ever = now if always is None else always & now, ever | now
        reply = pair[1].call(f"{kind[0]}SCAN", kind, cursor, "COUNT", count)
        cursor, page = reply.value[0].value, members_in(reply.value[1])[::1 if kind == "set" else 2]
        found += page
        if cursor == b"0" or len(page) > max(count, 128):
            break
        change = resizing(kind, kind, size // 4) if random.random() < 0.5 else None
    commands.large_size = 0
    faults = {"a step ignores COUNT": len(page) > max(count, 128), "it misses entries": always - set(found),
              "it invents entries": set(found) - ever}
    return [fault for fault, is_present in faults.items() if is_present]


def members_in(reply):
    replies = reply.value if isinstance(reply.value, list) else [reply]
    return [each.value for each in replies if each.kind == "$" and each.value is not None]


class Comparison:
    def __init__(self, redis, nodes):
        # Each pair of connections has its own database, protocol and name.
        self.pairs = [(Connection(redis.address), Connection(node.address)) for node in nodes * 2]
        self.ran, self.succeeded = Counter(), Counter()
        self.differences = self.unavailable = 0

    def check_stated_differences(self):
        for rule, steps in STATED.items():
            for step, reply in zip(steps, self.pairs[0][1].pipeline([step[:-1] for step in steps])):
                if not (reply.kind.encode() + to_bytes(reply.value)).startswith(step[-1].encode()):
                    print(f"{rule}: {show(step[:-1])}\n    expected {step[-1]}\n    DynaKV   {reply!r:.300}")
                    self.differences += 1
        self.reset()

    def reset(self):
        """Gives both servers the same state again, so that one difference does not cause more."""
        for connection in sum(self.pairs, ()):
            connection.call("RESET")
            wait_until(lambda: not any(map(Reply.is_error, connection.pipeline([["FLUSHALL"], ["SCRIPT", "FLUSH"]]))),
                       "the server is empty")

    def compare(self, pipeline, redis_replies, dynakv_replies):
        queued = []
        for position, (command, redis, dynakv) in enumerate(zip(pipeline, redis_replies, dynakv_replies)):
            name = command[0].upper()
            self.ran[name] += 1
            parts = [(command, redis, dynakv)]
            if redis == ("+", b"QUEUED"):
                queued.append(command)
            elif not redis.is_error():
                self.succeeded[name] += 1
                if name == "MULTI":
                    queued = []
                if name == "EXEC" and redis.kind == dynakv.kind == "*" and redis.value and dynakv.value:
                    if len(redis.value) == len(dynakv.value):
                        parts = zip(queued, redis.value, dynakv.value)
            for part, theirs, ours in parts:
                if leaves_range_of_double(theirs, ours):
                    return self.reset()
                if not agree(part, theirs, ours):
                    return self.report(pipeline[:position], redis_replies, part, theirs, ours)

    def compare_random_members(self, pair):
        """Checks SPOP or SRANDMEMBER by its properties. Then makes Redis remove the members that DynaKV chose."""
        command = commands.random_members()
        self.ran[command[0]] += 1
        redis, dynakv = (connection.call(*command) for connection in pair)
        if dynakv.is_error() or redis.is_error():
            return agree(command, redis, dynakv) or self.report([], [], command, redis, dynakv)
        theirs, ours = members_in(redis), members_in(dynakv)
        is_pop, may_repeat = command[0] == "SPOP", command[2:] and command[2] < 0
        candidates = members_in(pair[0].call("SMEMBERS", command[1])) + theirs
        if not (have_same_shape(redis, dynakv) and set(ours) <= set(candidates)
                and (may_repeat or len(set(ours)) == len(ours))):
            return self.report([], [], command, redis, dynakv)
        if is_pop and set(theirs) != set(ours):
            pair[0].pipeline([["SADD", command[1], *theirs], ["SREM", command[1], *ours]])
        rest = [["SMEMBERS", command[1]]]
        self.compare(rest, *(connection.pipeline(rest) for connection in pair))

    def check_random_entries(self, pair):
        """Checks that HRANDFIELD and ZRANDMEMBER return entries of their key, and repeat them only if they may."""
        def entries(reply):
            words = [word for each in reply.value for word in (each.value if each.kind == "*" else [each])]
            return list(zip(words[::2], words[1::2]))

        count = random.randint(-8, 8)
        for part, whole in ((["HRANDFIELD", "hash", count, "WITHVALUES"], ["HGETALL", "hash"]),
                            (["ZRANDMEMBER", "zset", count, "WITHSCORES"], ["ZRANGE", "zset", 0, -1, "WITHSCORES"])):
            chosen, stored = pair[1].pipeline([part, whole])
            if not chosen.is_error() and not stored.is_error():
                found = entries(chosen)
                if not set(found) <= set(entries(stored)) or (count >= 0 and len(set(found)) != len(found)):
                    self.report([], [], part, stored, chosen)

    def report(self, earlier, earlier_replies, command, redis, dynakv):
        if dynakv.is_error(UNKNOWN, *REFUSED):
            self.unavailable += 1
        else:
            self.differences += 1
        start = max(len(os.path.commonprefix([repr(redis), repr(dynakv)])) - 150, 0)
        theirs, ours = (repr(reply)[start:start + 300] for reply in (redis, dynakv))
        print(f"command {self.ran.total()}: {show(command)}\n    Redis  {theirs}\n    DynaKV {ours}")
        if command[0] in ("EVAL", "EVAL_RO"):
            print(*command[1:2])
        for before, reply in list(zip(earlier, earlier_replies))[-6:]:
            print(f"    after  {show(before)} -> {reply!r:.80}")
        self.reset()

    def cross_the_split(self, kind, size):
        self.reset()
        for pipeline in several_keys.across_the_split(kind, size):
            pair = random.choice(self.pairs)
            self.compare(pipeline, *(connection.pipeline(pipeline) for connection in pair))
        self.reset()
        for fault in scan_while_it_changes(pair, kind, size) if kind != "list" else []:
            print(f"command {self.ran.total()}: a scan of a {kind}: {fault}")
            self.differences += 1

    def run(self, count, page_bytes):
        split_size = page_bytes * 16  # About twice the entries at which a collection gets pages.
        self.check_stated_differences()
        for kind in commands.ADDS:
            self.cross_the_split(kind, split_size)
            for pipeline in commands.large_collection(kind, 12000):
                self.compare(pipeline, *(connection.pipeline(pipeline) for connection in self.pairs[0]))
        for pipeline in *several_keys.large_pipelines(), *queue_commands.long_stream(split_size // 6):
            self.compare(pipeline, *(connection.pipeline(pipeline) for connection in self.pairs[0]))
        while self.ran.total() < count and self.differences < MAX_DIFFERENCES and self.unavailable <= MAX_UNAVAILABLE:
            if random.random() < 64 / split_size:
                self.cross_the_split(random.choice(list(commands.ADDS)), split_size)
            pair = random.choice(self.pairs)
            for pipeline in commands.pipeline(), *several_keys.pipelines(), queue_commands.pipeline():
                self.compare(pipeline, *(connection.pipeline(pipeline) for connection in pair))
            if random.random() < 0.3:
                self.compare_random_members(pair)
                self.check_random_entries(pair)
            scripts = [[random.choice(["EVAL", "EVAL_RO"]), random_scripts.script(), 0] for _ in range(3)]
            self.compare(scripts, *(connection.pipeline(scripts) for connection in pair))
            if random.random() < 0.1:
                options = commands.scan_options()
                self.compare([["SCAN", 0, *options]], *([scan(connection, options)] for connection in pair))

    def judge(self):
        """Prints the result and returns whether the run has passed."""
        names = dict.fromkeys(commands.NAMES + several_keys.NAMES + queue_commands.NAMES)
        print("succeeded/ran:", ", ".join(f"{name} {self.succeeded[name]}/{self.ran[name]}" for name in names))
        missing = [name for name in names if not self.succeeded[name]]
        if missing:
            print("never succeeded:", *missing)
        print(f"{self.ran.total()} commands, {self.differences} differences, {self.unavailable} times unavailable")
        return not missing and not self.differences and self.unavailable <= MAX_UNAVAILABLE


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("--commands", type=int, default=100000, help="number of commands (100000)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="decides all commands (random)")
    parser.add_argument("--nodes", type=int, default=1, help="number of nodes; each pipeline goes to a random one (1)")
    parser.add_argument("--page-bytes", type=int, default=2048, help="the option of the nodes, at least 64 (2048)")
    options = parser.parse_args()
    newest_redis()
    enter_namespaces()
    random.seed(options.seed)
    directory = Path(tempfile.mkdtemp(prefix="dynakv-differential."))
    print(f"seed {options.seed}, logs: {directory}", flush=True)
    redis = RedisHost(directory)
    redis.start()
    node_options = ["--durability", "os", "--page-bytes", str(options.page_bytes)]
    nodes = [DynaKVHost(options.dynakvd, directory, *node_options) for _ in range(options.nodes)]
    start_cluster(nodes)
    redis.wait_until_ready()
    comparison = Comparison(redis, nodes)
    comparison.run(options.commands, options.page_bytes)
    for host in redis, *nodes:
        host.check_and_kill()
    if not comparison.judge():
        sys.exit(1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
