# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes that pass a limit reach the metrics and `dynakv status`."""

import contextlib
import json
import re
import sys
import unittest
from collections.abc import Callable
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / "support"), str(TESTS / "redis")]
from real_nodes import LOCALHOST, LocalCluster, wait_briefly
from resp import Connection

HALF = "x" * 600_000


class FailingWrites(unittest.TestCase):
    def setUp(self) -> None:
        self.node, self.other = self.enterContext(LocalCluster("dynakvd", 2, has_redis=True)).nodes

    def counted_for(self, request: Callable[..., object], *arguments: object) -> int:
        def total() -> int:
            metrics = self.node.ask("GET", "/metrics")[1]
            return int(re.findall(rb"^dynakv_writes_beyond_limit_total (\d+)$", metrics, re.MULTILINE)[0])

        before = total()
        request(*arguments)
        return total() - before

    def expect_in_status(self, text: str) -> None:
        wait_briefly(lambda: text.encode() in self.other.dynakv("status").stdout, "another node shows the problem")
        self.assertEqual(self.other.dynakv("status").returncode, 1)

    def test_redis_writes_count_but_not_reads_or_what_redis_refuses(self) -> None:
        redis = self.enterContext(contextlib.closing(Connection(LOCALHOST, self.node.redis_port, timeout=30)))
        wait_briefly(lambda: not redis.call("MSET", "c", 1, "d", 1).is_error(), "transactions work")
        redis.pipeline([["SET", "a", HALF], ["RPUSH", "b", HALF]])
        harmless = [["INCR", "a"], ["SADD", "b", 1], ["SETRANGE", "a", 2**29, "x"], ["GET", "k" * 2000],
                    ["MULTI"], ["GET", "a"], ["LLEN", "b"], ["EXEC"]]
        self.assertEqual(self.counted_for(redis.pipeline, harmless), 0)
        failing = [["APPEND", "a", HALF], ["RPUSH", "b", HALF * 2], ["SET", "k" * 2000, 1]]
        self.assertEqual(self.counted_for(redis.pipeline, failing), 3)
        transaction = [["MULTI"], *(["COPY", "a", n] for n in range(27)), ["EXEC"]]
        self.assertEqual(self.counted_for(redis.pipeline, transaction * 2), 2)
        self.expect_in_status("EXEC of a Redis client, because the transaction is too large")

    def test_rest_writes_count_once_for_each_request(self) -> None:
        def line(op: str, key: str, **members: object) -> str:
            return json.dumps({"op": op, "key": key, **members}) + "\n"

        self.assertEqual(self.node.ask("POST", "/v1/batch", line("put", "a", value={"a": HALF}))[0], 200)
        gets = "".join(line("get", str(n)) for n in range(300))
        puts = "".join(line("put", str(n), value=1) for n in range(300))
        requests = [
            (0, "POST", "/v1/batch?atomic=true", line("get", "a") * 30),
            (0, "POST", "/v1/batch", gets * 40),
            (1, "PUT", "/key/b?raw", HALF * 2),
            (1, "PUT", "/key/" + "k" * 2000 + "?raw", "1"),
            (1, "POST", "/v1/batch", line("put", "b", value=HALF * 2) * 2),
            (1, "POST", "/v1/batch", line("merge", "a", patch={"b": HALF})),
            (1, "POST", "/v1/batch?atomic=true", line("merge", "a", patch={"b": HALF})),
            (1, "POST", "/v1/batch", puts * 40),
            (1, "POST", "/v1/batch?atomic=true", "".join(line("put", str(n), value=HALF) for n in range(27))),
        ]
        for count, *request in requests:
            self.assertEqual(self.counted_for(self.node.ask, *request), count, str(request)[:100])
        self.expect_in_status("a batch, because the transaction is too large")


if __name__ == "__main__":
    unittest.main()
