# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the same tests with each client. A driver reads one call per line, and prints the result or the error."""

import contextlib
import http.server
import json
import os
import pathlib
import queue
import re
import runpy
import shutil
import signal
import socket
import socketserver
import ssl
import struct
import subprocess
import sys
import threading
import time
from unittest import mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "support"))
import real_nodes
from real_nodes import ADDRESSES, wait_for

SERVER_FAILURE, NO_SUCH_NAME = 2, 3  # Response codes of DNS.


class ScriptedNode(http.server.BaseHTTPRequestHandler):
    """Gives answers that a real node gives only by chance."""

    def answer(self, status, body):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode() + b"\n")

    def do_GET(self):
        if not self.path.startswith("/v1/watch"):
            return self.answer(200, self.server.cluster if self.path == "/v1/cluster" else self.server.stored)
        self.server.last_target = self.path
        self.server.watches += 1
        self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nDynaKV-Node: node%d\r\n" % self.server.watches
                         + b"Transfer-Encoding: chunked\r\n\r\n1\r\n\n\r\n")
        while True:  # The client must end the connection.
            try:
                chunks = self.server.events.get(timeout=2)
            except queue.Empty:
                chunks = [b":\n\n"]
            self.wfile.write(b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks))

    def do_POST(self):
        if self.path.startswith("/key"):
            return self.do_PATCH()
        gets = [json.loads(line) for line in self.rfile.read(int(self.headers["Content-Length"])).splitlines()]
        self.server.batch_target = self.path
        self.server.batches += 1
        self.server.answers_batches.wait()
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
        for get in gets:
            rows = self.server.current if "at_least" in get else self.server.stale
            self.wfile.write(json.dumps({"key": get["key"], **rows.get(get["key"], {"status": 404})}).encode() + b"\n")

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.writes.append((json.loads(body)["value"], self.headers["If-Match"]))
        self.server.last_target = self.path
        self.server.stored = {"value": 7, "version": "b"}
        if reply := self.server.replies.pop(0):
            self.answer(*reply)

    def do_PATCH(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        if reply := self.server.replies.pop(0):
            self.answer(*reply)

    def log_message(self, *_):
        pass


class ScriptedBalancer(ScriptedNode):
    """Keeps connections open. Those that were opened while `server.is_cut_off` lead to a node without a majority."""
    protocol_version = "HTTP/1.1"

    def setup(self):
        super().setup()
        self.is_cut_off = self.server.is_cut_off

    def answer(self, status, body):
        if self.is_cut_off and self.command == "PUT":
            status, body, self.server.is_cut_off = 503, {"code": "too_few_replicas", "request_id": "1"}, False
        if self.is_cut_off and self.path == "/v1/cluster":
            body = {"members": [{"id": "a", "state": "alive", "self": True, "problems": [{"code": "no_majority"}]}]}
            self.server.is_cut_off = False
        if self.is_cut_off and self.path.startswith("/v1/keys") and body["keys"]:
            refusal = 409, {"code": "other_node", "request_id": "1"}
            status, body = refusal if "node=" in self.path else (200, {"keys": []})
            self.server.is_cut_off = False
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(text))
        self.send_header("Connection", "close" if self.close_connection else "keep-alive")
        self.end_headers()
        self.wfile.write(text)


class ClientTests:
    def connect(self, *nodes):
        self.driver = self.start(*self.command, *nodes, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def call(self, op, key="", **options):
        print(json.dumps({"op": op, "key": key, **options}), file=self.driver.stdin, flush=True)
        return json.loads(self.driver.stdout.readline())

    def write(self, op, key, w="quorum", **options):
        """Repeats a write until its outcome is known. On a busy machine, any write can time out."""
        while (result := self.call(op, key, w=w, **options)) == "unknown":
            pass
        return result

    def stop(self, *nodes):
        for node in nodes:
            node.kill()
            node.wait()

    def used_node(self, nodes):
        sockets = subprocess.check_output(["ss", "-Htn", "dport = :6660"], text=True)
        return max(nodes, key=lambda node: sockets.count(node.args[1]))

    def connect_to_cluster(self, size, addresses=ADDRESSES):
        nodes = self.start_cluster(size=size)
        access = pathlib.Path("app.access")
        self.dynakv("token", access, "--write", "app/")
        # The client begins with the first node.
        access.write_text(re.sub("(?<=DynaKV-Nodes: ).*", ", ".join(addresses[:size]), access.read_text()))
        self.connect(access)
        return nodes

    def connect_to_script(self, *replies, first_port=1, handler=ScriptedNode, address=("127.0.0.1", 0)):
        server = http.server.ThreadingHTTPServer(address, handler)
        server.is_cut_off, server.answers_batches = True, threading.Event()
        server.answers_batches.set()
        server.replies, server.writes, server.events = list(replies), [], queue.Queue()
        server.stored, server.cluster = {"value": 1, "version": "a"}, {"members": []}
        server.stale, server.current, server.batches, server.watches = {}, {}, 0, 0
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.connect(f"http://127.0.0.1:{first_port}", f"http://127.0.0.1:{server.server_port}")
        return server

    def test_error_page_of_proxy_keeps_its_status(self):
        class Proxy(ScriptedNode):
            def do_GET(self):
                self.send_error(429)

        self.command = ["env", "NO_RETRY=1", *self.command]
        self.connect(f"http://127.0.0.1:{self.connect_to_script(handler=Proxy).server_port}")
        self.assertIn("status 429", self.call("errorText", "k"))

    def test_only_refused_writes_are_repeated(self):
        refused = {"code": "not_ready", "request_id": "1"}
        server = self.connect_to_script((503, refused), (200, {"version": "v"}),
                                        (503, {**refused, "outcome": "unknown"}), None, (503, {"from": "proxy"}))
        results = [self.call("put", "k", value=value) for value in range(4)]
        self.assertEqual(results, ["v", "unknown", "unknown", "unknown"])
        self.assertEqual([value for value, _ in server.writes], [0, 0, 1, 2, 3])

    def test_plain_reads_move_only_to_node_that_served_a_write(self):
        refusal = (503, {"code": "too_few_replicas", "outcome": "unknown", "request_id": "1"})
        for reply, result in ((200, {"version": "v"}), "v"), ((412, {"request_id": "1"}), "conflict"):
            first, second = self.connect_to_script(refusal), self.connect_to_script(reply)
            self.connect(*[f"http://127.0.0.1:{server.server_port}" for server in (first, second)])
            for outcome, count in ("unknown", 0), (result, 1):
                self.assertEqual(self.call("put", "k", value=1), outcome)
                first.stored, second.stored = {"keys": []}, {"keys": [{"key": "k", "value": 1, "version": "v"}]}
                self.assertEqual(self.call("count"), count)

    def test_refused_call_does_not_move_other_calls(self):
        self.command = ["env", "NO_RETRY=1", *self.command]
        refusal = (503, {"code": "too_few_replicas", "request_id": "1"})
        first, other = self.connect_to_script(refusal, (200, {"version": "v"})), self.connect_to_script(*[refusal] * 9)
        self.connect(*[f"http://127.0.0.1:{server.server_port}" for server in [first] + [other] * 6])
        self.assertEqual([self.call("put", "k", value=value) for value in (1, 2)], ["too_few_replicas", "v"])
        self.assertEqual([value for value, _ in other.writes], [1] * 5)

    def test_next_refused_call_begins_with_untried_nodes(self):
        self.command = ["env", "NO_RETRY=1", *self.command]
        refusing = self.connect_to_script(*[(503, {"code": "not_ready", "request_id": "1"})] * 12)
        last = self.connect_to_script((200, {"version": "v"}))
        self.connect(*[f"http://127.0.0.1:{server.server_port}" for server in [refusing] * 6 + [last]])
        self.assertTrue(any(self.call("put", "k", value=1) == "v" for _ in range(2)))

    def test_calls_go_only_to_node_that_answers_its_probe(self):
        paths, ended = [], threading.Event()

        class FrozenNode(ScriptedNode):
            def do_GET(self):
                paths.append(self.path)
                ended.wait()

            do_PUT = do_GET

        refusal = {"code": "too_few_replicas", "request_id": "1"}
        frozen = self.connect_to_script(handler=FrozenNode)
        self.addCleanup(ended.set)
        live = self.connect_to_script((503, {**refusal, "outcome": "unknown"}), (503, refusal), (200, {"version": "v"}))
        self.connect(*[f"http://127.0.0.1:{server.server_port}" for server in (live, frozen, frozen)])
        self.assertEqual(self.call("put", "k", value=1), "unknown")
        self.assertEqual(self.call("get", "k"), [7, "b"])
        self.assertEqual(self.call("put", "k", value=2), "v")
        wait_for(lambda: bool(paths))
        self.assertEqual(set(paths), {"/livez"})

    def test_repeated_call_returns_to_node_that_gave_no_answer(self):
        self.command = ["env", "NO_RETRY=1", *self.command]
        refusals = [(503, {"code": "not_ready", "request_id": "1"})] * 2
        servers = self.connect_to_script(None, *[(200, {"version": "v"})] * 2), self.connect_to_script(*refusals)
        self.connect(*[f"http://127.0.0.1:{server.server_port}" for server in servers])
        self.assertEqual([self.call("put", "k", value=value) for value in range(3)], ["unknown", "v", "v"])
        self.assertEqual({value for value, _ in servers[1].writes}, {1})

    def test_next_node_is_tried_although_time_is_up(self):
        self.command = ["env", "NO_RETRY=1", *self.command]
        self.connect_to_script((200, {"version": "v"}))
        self.assertEqual(self.call("put", "k", value=1), "v")

    def test_refused_call_reaches_slow_node(self):
        class SlowNode(ScriptedNode):
            def do_GET(self):
                time.sleep(0.5)
                super().do_GET()

        for environment in [], ["env", "NO_RETRY=1"]:
            self.command = environment + self.command
            refusing = self.connect_to_script(*[(503, {"code": "not_ready", "request_id": "1"})] * 500)
            self.connect_to_script((200, {"version": "v"}), first_port=refusing.server_port, handler=SlowNode)
            self.assertEqual(self.call("put", "k", value=1), "v")

    def test_more_than_half_of_many_nodes_are_tried(self):
        server = self.connect_to_script((200, {"version": "v"}))
        self.command = ["env", "NO_RETRY=1", *self.command]
        self.connect(*[f"http://127.0.0.1:{server.server_port if n == 10 else n}" for n in range(1, 19)])
        self.assertEqual(self.call("put", "k", value=1), "v")

    def test_node_of_other_cluster_is_passed_over(self):
        refusal = (421, {"code": "other_cluster", "request_id": "1"})
        self.connect_to_script(refusal, refusal, (200, {"version": "v"}))  # fetch() asks twice by itself.
        self.assertIs(self.call("touch", "k", ttl=60), True)

    def test_touch_is_repeated_after_unknown_outcome(self):
        self.connect_to_script(None, (503, {"outcome": "unknown", "request_id": "1"}), (200, {"version": "v"}))
        self.assertIs(self.call("touch", "k", ttl=60), True)

    def test_add_and_merge_are_repeated_only_after_refusal(self):
        refused, done = {"code": "not_ready", "request_id": "1"}, (200, {"version": "v", "value": 1})
        for op, options, result in ("add", {"amount": "1"}, "1"), ("merge", {"value": 1}, [1, "v"]):
            server = self.connect_to_script((503, refused), done, None, (503, {**refused, "outcome": "unknown"}), done)
            self.assertEqual([self.call(op, "k", **options) for _ in range(3)], [result, "unknown", "unknown"])
            self.assertEqual(server.replies, [done])

    def test_update_starts_again_after_conflict(self):
        server = self.connect_to_script((412, {"request_id": "1"}), (200, {"version": "c"}))
        self.assertEqual(self.call("increment", "k"), 8)
        self.assertEqual(server.writes, [(2, '"a"'), (8, '"b"')])
        self.assertIn("ttl=keep", server.last_target)

    def test_cache_handles_reset_late_event_and_stale_read(self):
        server = self.connect_to_script()
        a, b, c = ({"key": key, "value": 1, "version": "v", "status": 200} for key in "abc")
        server.stored = {"keys": [a]}
        self.call("watch")
        server.stored = {"keys": [b]}
        server.events.put([b"event: reset\ndata: {}\n\n"])
        wait_for(lambda: self.call("snapshot"), {"b": 1})
        self.assertEqual(server.watches, 1)  # A reset is no error.
        server.stale, server.current = {"b": b, "c": c}, {"c": {**c, "value": 2, "version": "w"}}
        server.events.put([b'event: delete\ndata: {"key":"b","version":"u"}\n\n'
                          b'event: put\ndata: {"key":"c","version":"w","size":1}\n\n'])
        wait_for(lambda: sorted(self.call("changes"), key=lambda change: change[0]),
                 [["a", 1], ["a", None], ["b", 1], ["c", 2]])

    def test_cache_leaves_member_that_misses_writes(self):
        server = self.connect_to_script()
        server.stored = {"keys": []}
        # Another machine of the same name answers the checks.
        server.cluster = {"members": [{"id": "node1", "state": "down", "self": False},
                                      {"id": "node2", "state": "left", "self": False},
                                      {"id": "node3", "state": "alive", "self": False, "problems": [{"code": "behind"}]}]}
        server.cluster["node_id"] = "node4"
        self.call("watch")
        self.assertTrue(self.call("failed") or server.watches > 3)
        wait_for(lambda: server.watches, 4)
        self.assertIn("&node=node4", server.last_target)

    def test_cache_checks_next_node_while_one_is_silent(self):
        asked = threading.Event()

        class LateNode(ScriptedNode):
            """Answers only after the next node was asked. A client that asks one node at a time has left by then."""

            def do_GET(self):
                if self.path.startswith("/readyz") and not self.server.watches:
                    asked.clear()
                    asked.wait()
                with contextlib.suppress(ConnectionError):
                    super().do_GET()

        class NextNode(ScriptedNode):
            def do_GET(self):
                asked.set()
                self.answer(503, {"code": "not_ready", "request_id": "1"})

        first, late, last = (self.connect_to_script(handler=each) for each in (ScriptedNode, LateNode, NextNode))
        self.addCleanup(asked.set)
        first.stored = late.stored = {"keys": []}
        first.cluster = {"members": [{"id": "a", "self": True, "problems": [{"code": "no_majority"}]}]}
        self.connect(*[f"http://127.0.0.1:{server.server_port}" for server in (first, late, last)])
        self.call("watch")
        wait_for(lambda: late.watches > 0)

    def test_cache_leaves_connection_to_node_without_majority(self):
        server = self.connect_to_script(handler=ScriptedBalancer)
        server.stored = {"keys": []}
        self.call("watch")
        wait_for(lambda: server.watches > 1, True)

    def test_cache_lists_on_connection_to_watched_node(self):
        server = self.connect_to_script(handler=ScriptedBalancer)
        server.stored = {"keys": [{"key": "a", "value": 1, "version": "a"}]}
        self.call("watch")
        self.assertEqual(self.call("snapshot"), {"a": 1})

    def test_cache_keeps_error_until_reload_is_complete(self):
        server = self.connect_to_script()
        server.stored = {"keys": [{"key": "a", "value": 1, "version": "a"}]}
        self.call("watch")
        server.stored = {"keys": []}
        server.answers_batches.clear()
        server.events.put([b""])  # Ends the watch.
        wait_for(lambda: server.batches > 0)
        self.assertIn("&node=node2", server.batch_target)
        self.assertTrue(self.call("failed"))
        server.answers_batches.set()
        wait_for(lambda: self.call("failed"), False)
        self.assertEqual(self.call("snapshot"), {})

    def test_refused_write_gets_new_connection(self):
        self.connect_to_script(*[(200, {"version": "v"})] * 5, handler=ScriptedBalancer)
        self.assertEqual(self.call("put", "k", value=1), "v")

    def test_cache_reads_key_again_after_failed_line(self):
        server = self.connect_to_script()
        server.stored = {"keys": [{"key": "a", "value": 1, "version": "a"}]}
        server.stale = {"a": {"status": 413, "error": {"code": "too_large"}}}
        server.current = {"a": {"status": 200, "value": 2, "version": "c"}}
        self.call("watch")
        server.events.put([b'event: delete\ndata: {"key":"a","version":"b"}\n\n'])
        wait_for(lambda: self.call("changes"), [["a", 1], ["a", 2]])

    def test_cache_drops_value_that_outlives_its_expire(self):
        server = self.connect_to_script()
        a = {"key": "a", "value": 1, "version": "v", "status": 200}
        server.stored, server.stale = {"keys": [a]}, {"a": a}
        self.call("watch")
        server.events.put([b'event: expire\ndata: {"key":"a","version":"v"}\n\n'])
        wait_for(lambda: server.batches >= 2, True)
        self.assertEqual(self.call("snapshot"), {"a": 1})
        server.stale = {}
        wait_for(lambda: self.call("snapshot"), {})

    def test_cache_gets_value_that_is_missing_after_its_put(self):
        server = self.connect_to_script()
        server.stored = {"keys": []}
        self.call("watch")
        server.events.put([b'event: put\ndata: {"key":"a","version":"v","size":1}\n\n'])
        wait_for(lambda: server.batches >= 3, True)
        server.stale = {"a": {"value": 1, "version": "v", "status": 200}}
        wait_for(lambda: self.call("snapshot"), {"a": 1})

    def test_cache_drops_listed_value_whose_expire_it_missed(self):
        server = self.connect_to_script()
        server.stored = {"keys": [{"key": key, "value": 1, "version": "v", "expires_at": f"{year}-01-01T00:00:00.000Z"}
                                  for key, year in (("past", 2000), ("future", 2200))]}
        self.call("watch")
        server.events.put([])
        wait_for(lambda: self.call("snapshot"), {"future": 1})

    def test_cache_drops_many_keys_with_few_requests(self):
        server = self.connect_to_script()
        server.stored = {"keys": [{"key": str(key), "value": 1, "version": "v"} for key in range(1200)]}
        self.call("watch")
        server.stored = {"keys": []}
        server.events.put([b"event: reset\ndata: {}\n\n"])
        wait_for(lambda: self.call("snapshot"), {})
        self.assertEqual(server.batches, 3)

    def test_cache_reads_waiting_events_together(self):
        server = self.connect_to_script()
        server.stored = {"keys": []}
        server.current = server.stale = {str(key): {"value": 1, "version": "v", "status": 200} for key in range(300)}
        self.call("watch")
        server.events.put([b'event: put\ndata: {"key":"%d","version":"v","size":1}\n\n' % key for key in range(300)])
        wait_for(lambda: len(self.call("snapshot")), 300)
        self.assertLess(server.batches, 150)

    def test_values_conditions_and_rights(self):
        self.connect_to_cluster(1)
        key, value = "app/../ü ?+%#", {"a": [None, "é\n"]}
        self.assertIsNone(self.call("get", key))
        old = self.write("put", key, value=0)
        version = self.write("put", key, value=value)
        self.assertEqual(self.write("put", key, value=1, ifAbsent=True), "conflict")
        self.assertEqual(self.write("put", key, value=1, ifVersion=old), "conflict")
        self.assertEqual(self.write("delete", key, ifVersion=old), "conflict")
        self.assertEqual(self.call("get", key), [value, version])
        self.assertEqual(self.call("count", key[:-1]), 1)
        self.write("delete", key, ifVersion=version)
        self.assertIsNone(self.call("get", key))
        self.assertLess(self.write("increment", "app/n"), self.write("increment", "app/n"))
        self.assertEqual(self.write("put", "other", value=1), "forbidden")
        self.assertEqual(self.call("watch", "other"), "forbidden")

    def test_add_counts_exactly_within_bounds(self):
        self.connect_to_cluster(1)
        self.assertEqual(self.call("add", "app/n", amount="2", max=2), "2")
        self.assertEqual(self.call("add", "app/n", amount="1", max=2), "bounds")
        self.assertEqual(self.call("add", "app/n", amount="-3", min=0), "bounds")
        self.assertEqual(self.call("add", "app/n", amount=str(2**63 - 3)), str(2**63 - 1))
        self.assertEqual(self.call("add", "app/n", amount="1"), "overflow")
        self.assertEqual(self.call("add", "app/short", amount="-1", ttl=1), "-1")
        wait_for(lambda: self.call("get", "app/short"), None)

    def test_merge_changes_only_named_members(self):
        self.connect_to_cluster(1)
        self.assertEqual(self.call("merge", "app/u", value={"a": 1}), "not_found")
        old = self.write("put", "app/u", value={"a": 1, "b": {"c": 2}, "d": 3})
        merged = self.call("merge", "app/u", value={"a": None, "b": {"é": "<"}}, ifVersion=old)
        self.assertEqual(merged[0], {"b": {"c": 2, "é": "<"}, "d": 3})
        self.assertEqual(self.call("get", "app/u"), merged)
        self.assertEqual(self.call("merge", "app/u", value={}, ifVersion=old), "conflict")

    def test_touch_sets_expiry(self):
        self.connect_to_cluster(1)
        self.assertIs(self.write("touch", "app/s", w=None, ttl=60), False)
        version = self.write("put", "app/s", value=1)
        self.assertIs(self.write("touch", "app/s", w=None, ttl=3600), True)
        self.assertEqual(self.call("get", "app/s"), [1, version])
        self.write("touch", "app/s", w=None, ttl=1)
        wait_for(lambda: self.call("get", "app/s"), None)

    def test_cache_loads_pages_and_reports_revoked_token(self):
        self.connect_to_cluster(1)
        expected = {f"app/{number}": number for number in range(1001)}
        pathlib.Path("keys").write_text("".join(json.dumps({"key": k, "value": v}) + "\n" for k, v in expected.items()))
        self.dynakv("import", "keys", "--overwrite")
        self.call("watch", "app/")
        self.assertEqual(self.call("snapshot"), expected)
        self.dynakv("put", "app/0", "[\n1\n]")
        self.write("put", "app/1", value="x" * 100_000)
        self.write("put", "app/2", value=0, ttl=1)
        expected.update({"app/0": [1], "app/1": "x" * 100_000})
        del expected["app/2"]
        wait_for(lambda: self.call("snapshot"), expected)
        wait_for(lambda: self.call("failed"), False)
        self.dynakv("revoke", "app.access")
        wait_for(lambda: self.call("failed"))
        self.assertEqual(self.call("snapshot"), expected)

    def test_client_and_cache_survive_killed_node(self):
        nodes = self.connect_to_cluster(3)
        self.call("watch", "app/")
        self.write("put", "app/gone", value=1, w="all")
        for value in range(20):
            self.write("put", "app/n", value=value, w="all")
        wait_for(lambda: dict(self.call("changes") or []), {"app/gone": 1, "app/n": 19})
        before = len(self.call("changes"))
        self.used_node(nodes).kill()
        self.write("delete", "app/gone")
        for value in range(20, 40):
            self.write("put", "app/n", value=value)
        wait_for(lambda: self.call("snapshot"), {"app/n": 39})
        self.assertEqual(self.call("get", "app/n")[0], 39)
        for key, value in self.call("changes")[before:]:
            self.assertIn(value, range(19, 40) if key == "app/n" else (1, None))
        self.call("close")
        self.driver.communicate(timeout=120)
        self.assertEqual(self.driver.returncode, 0)

    def test_cache_leaves_node_with_full_disk(self):
        os.mkdir(ADDRESSES[0])
        subprocess.check_call(["mount", "-t", "tmpfs", "-o", "size=200m", "none", ADDRESSES[0]])
        self.addCleanup(subprocess.call, ["umount", "--lazy", ADDRESSES[0]])
        self.connect_to_cluster(3)
        self.call("watch", "app/")
        subprocess.run(["cp", "/dev/zero", ADDRESSES[0]], stderr=subprocess.DEVNULL)
        # Fill the room that is left in its data file. This key causes no events in the cache.
        current = f"curl -sk https://{ADDRESSES[0]}/readyz?reads&current".split()
        wait_for(lambda: self.dynakv("put", "other", "x" * 100_000, node=ADDRESSES[1])
                 or b"catching_up" in subprocess.run(current, capture_output=True).stdout)
        self.dynakv("put", "app/large", "x" * 100_000, node=ADDRESSES[1])
        wait_for(lambda: list(self.call("snapshot")), ["app/large"])
        wait_for(lambda: self.call("failed"), False)

    def test_cache_goes_back_only_after_restore(self):
        nodes = self.connect_to_cluster(3)
        for key in ("app/changed", "app/deleted"):
            self.write("put", key, value=1, w="all")
        self.dynakv("backup", "old.backup")
        self.stop(*nodes[1:])
        self.call("watch", "app/")
        wait_for(lambda: self.call("failed"))  # Its node has no majority, but the cache still follows it.
        self.dynakv("put", "app/changed", "2")
        self.dynakv("put", "app/new", "3")
        self.dynakv("delete", "app/deleted")
        wait_for(lambda: dict(self.call("changes")), {"app/changed": 2, "app/new": 3, "app/deleted": None})
        before = len(self.call("changes"))

        # The second node lacks these three writes.
        self.stop(nodes[0])
        nodes = [self.start_node(ADDRESSES[1], *ADDRESSES)]
        self.dynakv("put", "app/second", "4", node=ADDRESSES[1])
        wait_for(lambda: "app/second" in self.call("snapshot"))
        nodes.append(self.start_node(ADDRESSES[0], *ADDRESSES))
        wait_for(lambda: self.call("failed"), False)
        self.dynakv("put", "app/last", "5")
        wait_for(lambda: "app/last" in dict(self.call("changes")))
        self.assertEqual({key for key, _ in self.call("changes")[before:]}, {"app/second", "app/last"})

        self.stop(*nodes)
        shutil.rmtree(ADDRESSES[0])
        subprocess.check_output(["dynakvd", "restore", "old.backup", "--data-dir", ADDRESSES[0]])
        self.start_node(ADDRESSES[0])
        wait_for(lambda: self.call("snapshot"), {"app/changed": 1, "app/deleted": 1})


class NameServer(socketserver.BaseRequestHandler):
    """Gives the name `nodeN.test` the address 10.0.0.N. `server.code` is the response code, or None for silence."""

    def handle(self):
        (query, channel), code = self.request, self.server.code
        question = query[12:query.index(0, 12) + 5]
        has_address = code == 0 and question.endswith(b"\0\1\0\1")
        if code is not None:
            head = query[:2] + struct.pack("!5H", 0x8180 | code, 1, has_address, 0, 0)
            record = struct.pack("!3HIH4B", 0xC00C, 1, 1, 0, 4, 10, 0, 0, int(question[5:6]))
            channel.sendto(head + question + record * has_address, self.client_address)
        if has_address:
            self.server.answered.add(question[1:6].decode())


class SocketClientTests(ClientTests):
    """For clients that open their own connections."""

    def mount_file(self, path, text):
        (copy := pathlib.Path(os.path.basename(path))).write_text(text)
        subprocess.check_call(["mount", "--bind", copy, path])
        self.addCleanup(subprocess.call, ["umount", path])

    def name_machines(self):
        """Gives three machines the name `db`."""
        self.mount_file("/etc/hosts", "".join(f"10.0.0.{number} db\n" for number in (1, 2, 3)))
        self.mount_file("/etc/host.conf", "multi on\n")

    def connect_by_names(self):
        """Returns a name server and two nodes, after the client has used the first and looked up both."""
        self.mount_file("/etc/resolv.conf", "nameserver 127.0.0.1\nsearch .\noptions timeout:30 attempts:5\n")
        self.mount_file("/etc/nsswitch.conf", "hosts: files dns\n")
        self.command = ["env", "NO_RETRY=1", *self.command]
        nodes = [self.connect_to_script(address=(f"10.0.0.{number}", 7000)) for number in (1, 2)]
        names = self.enterContext(socketserver.UDPServer(("127.0.0.1", 53), NameServer))
        names.code, names.answered = 0, set()
        threading.Thread(target=names.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(names.shutdown)
        self.connect("http://node1.test:7000", "http://node2.test:7000")
        wait_for(lambda: (self.call("get", "k"), names.answered), ([1, "a"], {"node1", "node2"}))
        return names, nodes

    def test_client_fails_over_without_name_server(self):
        names, nodes = self.connect_by_names()
        for names.code, (refusing, good) in (SERVER_FAILURE, nodes), (None, reversed(nodes)):
            refusing.replies, good.replies = [(503, {"request_id": "1"})] * 9, [(200, {"version": "v"})]
            self.assertEqual(self.call("put", "k", value=1), "v")

    def connect_to_tls_script(self, host, *replies):
        """Returns the server, and an event that makes the next handshake fail."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "key", "-out", "cert",
                        "-subj", "/CN=node.dynakv.internal", "-addext", "subjectAltName=DNS:node.dynakv.internal"],
                       check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("cert", "key")
        fails_once = threading.Event()

        def serve(connection, address, server):
            if fails_once.is_set():
                return fails_once.clear()
            with context.wrap_socket(connection, server_side=True) as secure:
                ScriptedNode(secure, address, server)

        self.command = ["env", "STOPPED_CLOCK=1", *self.command]
        server = self.connect_to_script(*replies, handler=serve)
        head = f"Authorization: Bearer t\nDynaKV-Nodes: {host}:{server.server_port}\n"
        pathlib.Path("app.access").write_text(head + pathlib.Path("cert").read_text())
        self.connect("app.access")
        return server, fails_once

    def test_tls_keeps_address_of_removed_name(self):
        self.mount_file("/etc/nsswitch.conf", "hosts: files\n")
        self.mount_file("/etc/hosts", "127.0.0.1 db\n")
        self.command = ["env", "NO_RETRY=1", "GODEBUG=netdns=cgo", *self.command]  # Pure Go caches /etc/hosts.
        self.connect_to_tls_script("db")
        self.assertEqual(self.call("get", "k"), [1, "a"])
        pathlib.Path("hosts").write_text("")
        self.assertEqual(self.call("get", "k"), [1, "a"])

    def test_address_of_removed_name_is_not_used(self):
        names, _ = self.connect_by_names()
        names.code = NO_SUCH_NAME
        wait_for(lambda: "unavailable" in self.call("get", "k"), True)

    def test_each_address_of_one_name_is_tried(self):
        self.name_machines()
        self.command = ["env", "NO_RETRY=1", *self.command]
        servers = [self.connect_to_script(address=(f"10.0.0.{number}", 7000)) for number in (1, 2, 3)]
        self.connect("http://db:7000", "http://127.0.0.1:1")  # An access file also has old addresses.
        for good in reversed(servers):
            for each in servers:
                each.replies = [(200, {"version": "v"}) if each is good else (503, {"request_id": "1"})] * 9
                each.writes.clear()
            self.assertEqual([self.call("put", "k", value=value) for value in (1, 2)], ["v", "v"])
            self.assertEqual([each for each in servers if (2, None) in each.writes], [good])

    def test_client_and_cache_leave_frozen_address_of_one_name(self):
        self.name_machines()
        nodes = self.connect_to_cluster(3, addresses=["db:6660"])
        self.call("watch", "app/")
        self.used_node(nodes).send_signal(signal.SIGSTOP)
        self.write("put", "app/k", value=1)
        wait_for(lambda: self.call("snapshot"), {"app/k": 1})

    def test_abandoned_write_resets_connection(self):
        errors = queue.Queue()

        class SilentNode(ScriptedNode):
            def do_PUT(self):
                try:
                    errors.put(self.rfile.read())
                except OSError as error:
                    errors.put(error)

        self.connect_to_script(handler=SilentNode)
        self.assertEqual(self.call("put", "k", value=1), "unknown")
        self.assertIsInstance(errors.get(timeout=60), ConnectionResetError)


class Python(SocketClientTests, real_nodes.NodeTest):
    command = [sys.executable, HERE / "drivers/driver.py"]
    module = runpy.run_path(str(real_nodes.ROOT / "clients/python/dynakv.py"))

    def test_first_error_of_a_name_is_reported(self):
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (host, 1)) for host in ("127.0.0.1", "192.0.2.1")]
        self.assertRaises(ConnectionRefusedError, self.module["_open_socket"], found)

    def test_silent_address_does_not_hold_up_the_next(self):
        silent, live = (self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0)) for _ in range(2))
        self.enterContext(socket.create_connection(silent.getsockname()))  # Fills the backlog.
        addresses = [silent.getsockname(), ("127.0.0.1", 1), ("192.0.2.1", 1), live.getsockname()]
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", address) for address in addresses]
        open_socket = self.module["_open_socket"]
        opened = queue.Queue()
        with mock.patch.dict(open_socket.__globals__, _ANSWER_SECONDS=3600):
            threading.Thread(target=lambda: opened.put(open_socket(found)), daemon=True).start()
            self.assertEqual(self.enterContext(opened.get(timeout=60)).getpeername(), live.getsockname())
        self.assertRaises(ConnectionRefusedError, open_socket, found[1:2])
        self.assertRaises(TimeoutError, open_socket, found[:1])

    def test_forked_process_opens_own_connection(self):
        class PortNode(ScriptedBalancer):
            def do_GET(self):
                self.answer(200, {"value": self.client_address[1], "version": "v"})

        self.connect_to_script(handler=PortNode)
        port = self.call("get", "k")
        self.call("fork")
        self.assertEqual(subprocess.check_output(["ss", "-Htnp", f"sport = :{port[0]}"]).count(b"pid="), 1)
        self.assertNotEqual(self.call("get", "k"), port)
        self.call("exit")
        self.assertEqual(self.call("get", "k"), port)

    def test_interrupted_calls_leave_silent_node(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.connect_to_script(first_port=silent.getsockname()[1])
        wait_for(lambda: self.call("getUntilCancelled", "k"), True)

    def test_cache_stays_current_in_child_and_parent(self):
        self.connect_to_cluster(1)
        self.call("watch", "app/")
        for step in "fork", "exit":
            self.call(step)
            for value in 1, step:
                self.write("put", "app/k", value=value)
                wait_for(lambda: self.call("snapshot"), {"app/k": value})

    def test_cache_survives_malformed_event(self):
        server = self.connect_to_script()
        server.stored = {"keys": []}
        self.call("watch")
        server.stored = {"keys": [{"key": "a", "value": 1, "version": "v"}]}
        server.events.put([b"data: 1\n\n"])
        wait_for(lambda: self.call("snapshot"), {"a": 1})


class ConcurrentClientTests(ClientTests):
    def test_many_calls_take_turns(self):
        running, too_many = set(), threading.Event()

        class SlowNode(ScriptedNode):
            def do_GET(self):
                running.add(self)
                if len(running) > 128:  # A request that has timed out may still run here.
                    too_many.set()
                too_many.wait(0.5)
                running.remove(self)
                super().do_GET()

        self.connect_to_script(handler=SlowNode).socket.listen(500)
        self.call("startMany", "k")
        self.assertEqual(self.call("countServed"), 500)
        self.assertFalse(too_many.is_set())

    def start_held_burst(self, status, *refusals):
        """Starts 500 reads at one node. Returns those that have arrived, and an event that lets the node answer."""
        arrived, release = [], threading.Event()
        self.addCleanup(release.set)

        class HeldNode(ScriptedNode):
            def do_GET(self):
                if self.path == "/livez":
                    return super().do_GET()
                arrived.append(self)
                release.wait()
                with contextlib.suppress(ConnectionError):
                    self.answer(status, self.server.stored)

        server = self.connect_to_script(*refusals, (200, {"version": "v"}), handler=HeldNode)
        server.socket.listen(500)
        self.connect(f"http://127.0.0.1:{server.server_port}")
        self.call("startMany", "k")
        wait_for(lambda: len(arrived) >= 64, True)
        return arrived, release

    def test_touch_does_not_wait_behind_burst(self):
        arrived, _ = self.start_held_burst(200)
        self.assertIs(self.call("touch", "k", ttl=60), True)
        self.assertLess(len(arrived), 400)

    def test_writes_and_plain_reads_take_separate_turns(self):
        arrived, _ = self.start_held_burst(200)
        self.assertEqual(self.call("put", "k", value=1), "v")
        self.assertLess(len(arrived), 400)

    def test_calls_share_their_repeats_during_outage(self):
        began = time.monotonic()
        arrived, release = self.start_held_burst(503)
        release.set()
        wait_for(lambda: len(arrived) >= 620, True)
        self.assertLess(len(arrived), 512 + 10 * (time.monotonic() - began))  # Holds on a machine of any speed.

    def test_touch_does_not_compete_for_repeats(self):
        arrived, release = self.start_held_burst(503, *[(503, {"code": "not_ready", "request_id": "1"})] * 8)
        release.set()
        wait_for(lambda: len(arrived) >= 520, True)
        self.assertIs(self.call("touch", "k", ttl=60), True)

    def test_waiting_calls_give_up_when_all_nodes_fail(self):
        self.command = ["env", "NO_RETRY=1", *self.command]
        arrived, release = self.start_held_burst(503)
        release.set()
        self.assertEqual(self.call("countServed"), 0)
        self.assertLess(len(arrived), 400)


class JavaScript(ConcurrentClientTests, SocketClientTests, real_nodes.NodeTest):
    command = ["node", "--expose-gc", HERE / "drivers/driver.mjs"]

    def test_write_goes_to_next_node_when_name_is_gone(self):
        self.command = ["env", "STOPPED_CLOCK=1", *self.command]
        port = self.connect_to_script(*[(200, {"version": "v"})] * 2).server_port
        self.connect(f"http://localhost:{port}", f"http://127.0.0.1:{port}")
        self.assertEqual(self.call("put", "k", value=1), "v")
        self.call("loseNames")
        self.assertEqual(self.call("put", "k", value=2), "v")

    def test_new_connections_share_one_lookup(self):
        self.connect(f"http://localhost:{self.connect_to_script().server_port}")
        self.assertEqual(self.call("countLookups", "k"), 1)

    def test_slow_lookup_is_kept_for_a_while(self):
        self.connect(f"http://localhost:{self.connect_to_script().server_port}")
        self.assertEqual(self.call("countSlowLookups", "k"), [1, 1, 2])

    def test_failed_connect_swaps_address_families(self):
        self.connect(f"http://db:{self.connect_to_script().server_port}")
        self.call("tryOneAddress")
        self.call("addUnreachableAddress")
        self.assertEqual(self.call("get", "k"), [1, "a"])

    def test_tls_works_if_name_also_has_dead_address(self):
        self.connect_to_tls_script("db", (200, {"version": "v"}))
        self.call("addDeadAddress")
        self.assertEqual(self.call("put", "k", value=1), "v")

    def test_tls_write_is_unknown_only_after_handshake(self):
        server, fails_once = self.connect_to_tls_script("127.0.0.1", *[(200, {"version": "v"})] * 2, None)
        self.assertEqual(self.call("put", "k", value=1), "v")
        fails_once.set()
        self.assertEqual([self.call("put", "k", value=value) for value in (2, 3)], ["v", "unknown"])
        self.assertEqual([value for value, _ in server.writes], [1, 2, 3])

    def test_version_with_line_break_is_refused(self):
        self.connect_to_script()
        self.assertIn("TypeError", self.call("put", "k", value=1, ifVersion="v\n"))

    def test_lossy_keys_and_values_are_refused(self):
        self.connect_to_script((200, {"version": "v"}))
        self.assertIn("TypeError", self.call("putNaN", "k"))
        self.assertIn("TypeError", self.call("putMap", "k"))
        self.assertIn("TypeError", self.call("put", {"id": 1}, value=1))

    def test_cache_survives_failing_callback(self):
        self.connect_to_script().stored = {"keys": [{"key": "throw", "value": 1, "version": "v"}]}
        self.call("watch")
        self.assertEqual(self.call("snapshot"), {"throw": 1})


class JavaScriptWithFetch(ConcurrentClientTests, real_nodes.NodeTest):
    command = ["env", "USE_FETCH=1", *JavaScript.command]

    def test_cache_closes_although_fetch_ignores_abort(self):
        self.command = ["env", "LOSE_SIGNAL=1", *self.command]
        self.connect_to_script().stored = {"keys": []}
        self.call("watch")
        self.call("close")
        self.driver.communicate(timeout=60)
        self.assertEqual(self.driver.returncode, 0)


class Go(ConcurrentClientTests, SocketClientTests, real_nodes.NodeTest):
    command = [real_nodes.ROOT / "build/clients/driver"]

    def test_deadline_keeps_reason_of_failure(self):
        self.connect("http://127.0.0.1:1")
        self.assertIs(self.call("putWithDeadline", "k"), True)

    def test_cancelled_calls_leave_silent_node(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.connect_to_script(first_port=silent.getsockname()[1])
        wait_for(lambda: self.call("getUntilCancelled", "k"), True)


real_nodes.main()
