# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the same tests with each client. A driver reads one call per line, and prints the result or the error."""

import base64
import decimal
import http.server
import json
import os
import pathlib
import queue
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
from urllib.parse import parse_qsl, urlsplit

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "support"))
import real_nodes
from real_nodes import ADDRESSES, wait_for

REFUSAL = 503, {"code": "not_ready", "request_id": "1"}
UNKNOWN = 503, {"code": "too_few_replicas", "outcome": "unknown", "request_id": "1"}
STORED = 200, {"version": "v", "value": 1}
PLAIN, MARKED = {}, {"transaction": True}


class ScriptedNode(http.server.BaseHTTPRequestHandler):
    """Gives answers that a real node gives only by chance. A reply of None closes the connection."""

    def answer(self, status, body, snapshot=None):
        text = json.dumps(body).encode()
        self.send_response(status)
        if snapshot:
            self.send_header("DynaKV-Snapshot", snapshot)
        self.send_header("Content-Length", len(text))
        if status == 200 and self.path.startswith("/v1/batch"):
            self.send_header("Content-Type", "application/x-ndjson")
        if self.server.is_cut_off and self.command == "GET" and self.path.startswith(("/v1/keys", "/key")):
            self.send_header("DynaKV-Stale", "true")
        if self.command != "GET":
            self.send_header("DynaKV-Durability", f"sync; replicas={1 if self.server.is_cut_off else 3}/3")
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        if not self.path.startswith("/v1/watch"):
            answers = {"/v1/cluster": self.server.cluster, "/v1/keys": {"keys": self.server.keys}}
            if self.path.startswith("/v1/restored"):
                self.server.restore_checks += 1
                return self.answer(*self.server.restored)
            if self.path.startswith("/key") and not self.server.stored:
                return self.answer(404, {"code": "not_found", "request_id": "1"})
            if self.path == "/v1/cluster":
                self.server.named_members.append(len(answers[self.path]["members"]))
            return self.answer(200, answers.get(self.path.split("?")[0], self.server.stored))
        self.server.watches += 1
        self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n\n\r\n")
        try:
            while True:  # The client must end the connection.
                try:
                    chunk = self.server.events.get(timeout=0.5)
                except queue.Empty:
                    chunk = b":\n\n"
                self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))
                if not chunk:
                    return
        except ConnectionError:
            pass

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.server.writes.append((body and json.loads(body), self.path, self.headers))
        self.server.stored = {"value": 7, "version": "b"}
        if reply := self.server.replies.pop(0):
            self.answer(*reply)

    do_PATCH = do_POST = do_DELETE = do_PUT

    def log_message(self, *_):
        pass


class ListingNode(ScriptedNode):
    """Answers reads from its `keys`, and lists them in pages of three. The next lists show its `old_lists`, if any.

    `lists` gets "all" or "changes" for each list. The snapshot of a list ends early while there are `endings`.
    """

    def do_GET(self):
        server, query = self.server, dict(parse_qsl(urlsplit(self.path).query))
        if "k64" in query:
            rows = [row for row in server.keys if row["key"].encode() == base64.urlsafe_b64decode(query["k64"] + "==")]
            return self.answer(200, rows[0]) if rows else self.answer(404, {"code": "not_found", "request_id": "1"})
        if not self.path.startswith("/v1/keys"):
            return super().do_GET()
        is_snapshot = server.gives_snapshots and self.headers["DynaKV-Snapshot"] == "true"
        if "values" not in query:
            return self.answer(200, {"keys": []}, is_snapshot and "unused")
        if "after" in query and server.endings:
            server.keys = server.endings.pop(0)
            return self.answer(410, {"code": "snapshot_ended", "request_id": "1"})
        if "after" in query:
            keys = server.snapshots[int(query["after"])] if is_snapshot else server.keys
            return self.answer(200, {"keys": keys[3:]}, is_snapshot and query["after"])
        keys, name = server.old_lists.pop(0) if server.old_lists else server.keys, str(len(server.snapshots))
        server.snapshots.append(keys)
        page = {"keys": keys[:3], "next": name} if keys[3:] else {"keys": keys}
        if is_snapshot and "changed_since" in query:
            page = self.changes(server.snapshots[int(query["changed_since"])], keys) or page
        server.lists.append("changes" if "changes_only" in page else "all")
        self.answer(200, page, is_snapshot and name)

    def changes(self, old, new):
        """Like a real node, it does not name the keys that have `expired`."""
        written, present = [row for row in new if row not in old], {row["key"] for row in new} | self.server.expired
        deleted = [{"key": row["key"]} for row in old if row["key"] not in present]
        return not written[3:] and {"changes_only": True, "keys": written, "deleted": deleted}


def rows_of(**values):
    """Returns the rows of a list. Each value is also the number of its version."""
    return [{"key": key, "value": value, "version": f"{value:04}"} for key, value in values.items()]


def events_of(name, marks, **values):
    return "".join(f"event: {name}\ndata: {json.dumps({**row, **marks})}\n\n" for row in rows_of(**values)).encode()


def url_of(server):
    return f"http://127.0.0.1:{server.server_port}"


def cluster_of(*servers):
    return {"cluster_id": "c1",
            "members": [{"address": url_of(each)[7:], "state": "alive", "self": False} for each in servers]}


def values_of(server):
    return [body["value"] for body, _, _ in server.writes]


def operation(op, key, **members):
    return {"op": op, "key": key, **members}


class ClientTests:
    def connect(self, *nodes, timeout=120):
        self.driver = self.start("env", f"TIMEOUT={timeout}", *self.command, *nodes,
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def send(self, op, key="", **options):
        print(json.dumps({"op": op, "key": key, **options}), file=self.driver.stdin, flush=True)

    def result(self):
        return json.loads(self.driver.stdout.readline())

    def call(self, *call, **options):
        self.send(*call, **options)
        return self.result()

    def write(self, op, key, w="quorum", **options):
        """Repeats a write until its outcome is known. On a busy machine, any write can time out."""
        while (result := self.call(op, key, w=w, **options)) == "unknown":
            pass
        return result

    def stop(self, *nodes):
        for node in nodes:
            node.kill()
            node.wait()

    def connect_to_cluster(self, size, named=None, **options):
        """The client begins with the first node. Its access file has only the first `named` nodes."""
        nodes = self.start_cluster(size=size)
        access = pathlib.Path("app.access")
        self.dynakv("token", access, "--write", "app/")
        access.write_text(re.sub("(?<=DynaKV-Nodes: ).*", ", ".join(ADDRESSES[:named or size]), access.read_text()))
        self.connect(access, **options)
        return nodes

    def curl(self, path, *options):
        return subprocess.check_output(["curl", "-sSf", "--cacert", "app.access", "-H", "@app.access", *options,
                                        f"https://{ADDRESSES[0]}{path}"])

    def script(self, *replies, handler=ScriptedNode):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        server.replies, server.writes, server.events = list(replies), [], queue.Queue()
        server.stored, server.cluster, server.keys = {"value": 1, "version": "a"}, {"members": []}, []
        server.is_cut_off, server.watches = False, 0
        server.lists, server.old_lists, server.snapshots, server.endings = [], [], [], []
        server.gives_snapshots, server.expired = True, set()
        server.restored, server.restore_checks = (200, {"restored": False}), 0
        server.named_members = []  # The number of members in each response to /v1/cluster.
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def connect_to_script(self, *replies, handler=ScriptedNode, **options):
        """The first address refuses connections."""
        server = self.script(*replies, handler=handler)
        self.connect("http://127.0.0.1:2", url_of(server), **options)
        return server

    # The retry rule.

    def test_only_refused_writes_are_repeated(self):
        server = self.connect_to_script(REFUSAL, STORED, UNKNOWN, None, (503, {"from": "proxy"}))
        results = [self.call("put", "k", value=value) for value in range(4)]
        self.assertEqual(results, ["v", "unknown", "unknown", "unknown"])
        self.assertEqual(values_of(server), [0, 0, 1, 2, 3])

    def test_add_and_merge_are_repeated_only_after_refusal(self):
        for op, options, result in ("add", {"amount": "1"}, "1"), ("merge", {"value": {}}, [1, "v"]):
            server = self.connect_to_script(REFUSAL, STORED, None, UNKNOWN, STORED)
            self.assertEqual([self.call(op, "k", **options) for _ in range(3)], [result, "unknown", "unknown"])
            self.assertEqual(server.replies, [STORED])

    def test_touch_is_repeated_after_unknown_outcome(self):
        self.connect_to_script(None, UNKNOWN, STORED)
        self.assertIs(self.call("touch", "k", ttl=60), True)

    def test_node_that_reports_unknown_outcome_is_kept(self):
        first, second = self.script(UNKNOWN, STORED, UNKNOWN, STORED), self.script(STORED)
        self.connect(url_of(first), url_of(second))
        self.assertEqual([self.call("put", "k", value=value) for value in (1, 2)], ["unknown", "v"])
        self.assertIs(self.call("touch", "k", ttl=60), True)
        self.assertEqual(second.writes, [])

    def test_node_of_other_cluster_is_passed_over(self):
        refusal = (421, {"code": "other_cluster", "request_id": "1"})
        self.connect_to_script(refusal, refusal, STORED)  # fetch() asks twice by itself.
        self.assertEqual(self.call("put", "k", value=1), "v")

    def test_silent_node_is_left(self):
        silent, live = self.enterContext(socket.create_server(("127.0.0.1", 0))), self.script(STORED)
        nodes = f"http://127.0.0.1:{silent.getsockname()[1]}", url_of(live)
        self.connect(*nodes, timeout=9)
        self.assertEqual(self.call("get", "k"), [1, "a"])
        self.connect(*nodes, timeout=9)
        self.assertEqual([self.call("put", "k", value=value) for value in (1, 2)], ["unknown", "v"])
        self.assertEqual(values_of(live), [2])

    def test_deadline_ends_call_with_its_reason(self):
        class Proxy(ScriptedNode):
            def do_GET(self):
                self.send_error(429)

        self.connect(url_of(self.script(handler=Proxy)), timeout=3)
        self.assertIn("status 429", self.call("errorText", "k"))

    def test_given_node_comes_before_each_learned_member(self):
        given, first, second = self.script(STORED, REFUSAL, REFUSAL), self.script(REFUSAL), self.script(STORED)
        given.cluster = cluster_of(first, second)
        self.connect(url_of(given))
        self.assertEqual([self.call("put", "k", value=value) for value in (1, 2)], ["v", "v"])
        self.assertEqual([[headers["DynaKV-Cluster"] for _, _, headers in each.writes]
                          for each in (given, first, second)], [[None] * 3, ["c1"], ["c1"]])

    def test_client_learns_of_member_that_joins_later(self):
        first, later, start = self.script(REFUSAL), self.script(STORED), time.monotonic()
        self.connect(url_of(first))
        self.call("get", "k")
        first.cluster = cluster_of(first, later)
        wait_for(lambda: self.call("get", "k") and 2 in first.named_members)
        self.call("get", "k")
        # It asks at the first call, and then at most every ten seconds.
        self.assertLessEqual(len(first.named_members), 1 + (time.monotonic() - start) / 10)
        self.assertEqual([self.call("put", "k", value=1), values_of(later)], ["v", [1]])

    def test_rolling_restart_costs_only_unknown_outcomes(self):
        nodes = self.connect_to_cluster(3, named=1)
        self.call("watch", "app/")
        results = []
        for number, address in enumerate(ADDRESSES):
            nodes[number].terminate()
            while nodes[number].poll() is None or len(results) % 10 < 9:
                results.append(self.call("add", "app/n", amount="1"))
            self.start_node(address, *ADDRESSES)
            self.dynakv("health", "--wait", "60s", node=address)
            results.append(self.call("add", "app/n", amount="1"))
        sums = [int(result) for result in results if result != "unknown"]
        self.assertEqual(sums, sorted(set(sums)))
        self.assertLessEqual(sums[-1], len(results))
        self.assertGreater(len(sums), len(results) / 2)
        wait_for(lambda: self.call("snapshot") == {"app/n": self.call("get", "app/n")[0]})

    def test_client_and_cache_survive_killed_node(self):
        nodes = self.connect_to_cluster(3, named=1)
        self.call("watch", "app/")
        self.write("put", "app/gone", value=1, w="all")
        for value in range(20):
            self.write("put", "app/n", value=value, w="all")
        wait_for(lambda: dict(self.call("changes") or []), {"app/gone": 1, "app/n": 19})
        before = len(self.call("changes"))
        nodes[0].kill()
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

    # Values.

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
        self.assertEqual(self.call("merge", "app/u", value=[1]), "not_an_object")

    def test_touch_sets_expiry(self):
        self.connect_to_cluster(1)
        self.assertIs(self.write("touch", "app/s", w=None, ttl=60), False)
        version = self.write("put", "app/s", value=1)
        self.assertIs(self.write("touch", "app/s", w=None, ttl=3600), True)
        self.assertEqual(self.call("get", "app/s"), [1, version])
        self.write("touch", "app/s", w=None, ttl=1)
        wait_for(lambda: self.call("get", "app/s"), None)

    def test_update_starts_again_after_conflict(self):
        server = self.connect_to_script((412, {"request_id": "1"}), STORED)
        self.assertEqual(self.call("increment", "k"), 8)
        self.assertEqual([(body["value"], headers["If-Match"], "ttl=keep" in path)
                          for body, path, headers in server.writes], [(2, '"a"', True), (8, '"b"', True)])

    def test_updates_of_one_key_take_turns(self):
        self.connect_to_cluster(1)
        self.assertEqual(self.call("countChanges", "app/n", value=100), 100)
        self.assertEqual(self.call("get", "app/n")[0], 100)

    def test_update_keeps_numbers_of_other_members(self):
        self.connect_to_cluster(1)
        text = r'{"id":7205759403792793601,"pi":[3.14159265358979323846,1e-400,-0.5,1.0],"s":"\"12345678901234567890"}'
        self.dynakv("put", "app/u", text, "--type", "json")
        self.assertIsNone(self.call("addMember", "app/u"))
        self.assertEqual(json.loads(self.curl("/key/app/u"), parse_float=decimal.Decimal)["value"],
                         {**json.loads(text, parse_float=decimal.Decimal), "new": 1})
        self.assertIn(b",1.0]", self.curl("/key/app/u"))  # Other languages would read an integer.

    def test_raw_value_and_unusual_key_are_kept_or_refused(self):
        self.connect_to_cluster(1)
        pathlib.Path("bytes").write_bytes(bytes(range(256)))
        self.dynakv("put", "app/a/logo", "--file", "bytes", "--type", "image/png")
        self.assertIsNone(self.call("copy", "app/a/", value="app/b/"))
        self.assertEqual(self.curl("/key/app/b/app/a/logo?raw", "-w", "%{content_type}"),
                         bytes(range(256)) + b"image/png")
        self.curl("/key/app/a/%FF", "-X", "PUT", "-d", '{"value":1}')
        if self.call("copy", "app/a/", value="app/b/") != "not_utf8":
            self.assertEqual(json.loads(self.curl("/key/app/b/app/a/%FF")), {"value": 1})

    def test_value_that_json_would_change_is_refused(self):
        server = self.connect_to_script(*[STORED] * 9)
        self.assertIs(self.call("refuseLossy", "k"), True)
        self.assertEqual(server.writes, [])

    def test_list_that_may_lack_keys_is_refused(self):
        cut_off, whole = self.script(), self.script()
        cut_off.is_cut_off, whole.keys = True, [{"key": "a", "value": 1, "version": "v"}]
        self.connect(url_of(cut_off), url_of(whole))
        self.assertEqual(self.call("count"), 1)
        self.connect(url_of(cut_off), timeout=3)
        self.assertEqual([self.call("count"), self.call("count", acceptStale=True)], ["stale", 0])

    def test_list_begins_again_if_its_snapshot_ends(self):
        server = self.connect_to_script(handler=ListingNode)
        server.keys, server.endings = rows_of(a=1, b=1, c=1, d=1), [rows_of(e=2, f=2, g=2, h=2, i=2)]
        self.assertEqual(self.call("count"), 5)
        server.endings = [server.keys] * 100
        self.assertEqual(self.call("count"), "snapshot_ended")

    def test_list_asks_for_snapshot(self):
        class MovingNode(ListingNode):
            def answer(self, status, body, snapshot=None):
                if "next" in body:
                    self.server.keys = rows_of(a=2, b=2, c=2)
                super().answer(status, body, snapshot)

        self.connect_to_script(handler=MovingNode).keys = rows_of(a=1, b=1, c=1, d=1)
        self.assertEqual(self.call("count"), 4)

    def test_read_returns_the_stale_mark(self):
        server = self.connect_to_script()
        self.assertIs(self.call("isStale", "k"), False)
        server.is_cut_off = True
        self.assertIs(self.call("isStale", "k"), True)

    # Transactions.

    def transaction(self, *operations):
        return self.call("transaction", operations=operations)

    def test_transaction_returns_result_of_each_operation(self):
        self.connect_to_cluster(1)
        old = self.write("put", "app/old", value={"a": 1})
        results = self.transaction(
            operation("check", "app/old", ifVersion=old), operation("check", "app/ü?", ifAbsent=True),
            operation("get", "app/ü?"), operation("put", "app/ü?", value=["é\n<"], ifAbsent=True),
            operation("get", "app/ü?"), operation("add", "app/n", amount=2, min=0, max=2),
            operation("merge", "app/old", patch={"b": 2}), operation("delete", "app/n"),
            operation("put", "app/null", value=None, ttl=3600))
        new = self.call("get", "app/ü?")[1]
        self.assertEqual(results, [[None, old], None, None, [None, new], [["é\n<"], new], [2, new],
                                   [{"a": 1, "b": 2}, new], [None, new], [None, new]])
        self.assertEqual([self.call("get", "app/n"), self.call("get", "app/null")], [None, [None, new]])
        self.assertIn("expires_at", json.loads(self.curl("/key/app/null?meta=true")))
        self.assertEqual(self.transaction(), [])

    def test_failed_transaction_names_its_line_and_changes_nothing(self):
        self.connect_to_cluster(1)
        old, _ = self.write("put", "app/k", value=1), self.write("put", "app/k", value=2)
        for error, failing in [("conflict", operation("check", "app/k", ifVersion=old)),
                               ("conflict", operation("put", "app/k", value=3, ifAbsent=True)),
                               ("bounds", operation("add", "app/k", amount=-3, min=0)),
                               ("not_found", operation("merge", "app/none", patch={})),
                               ("forbidden", operation("delete", "other")),
                               ("bad_line", operation("check", "app/k"))]:
            self.assertEqual(self.transaction(operation("put", "app/first", value=1), failing),
                             {"error": error, "line": 2, "key": failing["key"]})
        too_large = [operation("put", f"app/{number}", value="x" * 1_000_000) for number in range(16)]
        self.assertEqual(self.transaction(*too_large), "transaction_too_large")
        self.assertEqual(self.call("count", "app/"), 1)

    def test_transaction_takes_thousands_of_keys(self):
        self.connect_to_cluster(1)
        results = self.transaction(*[operation("put", f"app/{number}", value=1) for number in range(3000)])
        self.assertEqual((len(results), len({version for _, version in results})), (3000, 1))

    def test_transaction_keeps_raw_values_and_numbers(self):
        self.connect_to_cluster(1)
        pathlib.Path("bytes").write_bytes(bytes(range(256)))
        self.dynakv("put", "app/logo", "--file", "bytes", "--type", "image/png")
        self.dynakv("put", "app/json", "[7205759403792793601,\n3.14159265358979323846,1.0]", "--type", "json")
        self.assertEqual([self.call("copyAtomically", key, value=key + "2") for key in ("app/logo", "app/json")],
                         [None, None])
        self.assertEqual(self.curl("/key/app/logo2?raw", "-w", "%{content_type}"), bytes(range(256)) + b"image/png")
        self.assertIn(b"[7205759403792793601,3.14159265358979323846,1.0]", self.curl("/key/app/json2"))

    def test_transaction_with_unknown_outcome_is_repeated_only_if_it_has_no_changes(self):
        done, lost = (200, {"status": 200, "version": "v"}), (200, {"status": 413})
        server = self.connect_to_script(REFUSAL, done, None, UNKNOWN, lost, None, done)
        self.assertEqual([self.transaction(operation("delete", "k")) for _ in range(4)],
                         [[[None, "v"]], "unknown", "unknown", "unknown"])
        self.assertEqual(server.replies, [None, done])
        self.assertEqual(self.transaction(operation("check", "k", ifVersion="v")), [[None, "v"]])

    # Without a majority.

    def test_one_of_two_nodes_stays_usable(self):
        nodes = self.connect_to_cluster(2)
        self.write("put", "app/a", value=1, w="all")
        wait_for(lambda: self.call("putCopies", "app/a", value=1), [2, True])
        self.stop(nodes[1])
        wait_for(lambda: self.call("isStale", "app/a"))
        self.assertEqual(self.call("read", "app/a"), 1)
        self.assertEqual([self.call(op, "app/x") for op in ("read", "count", "watch")], ["stale"] * 3)
        self.assertRegex(self.call("errorText", "app/x"), "(?i)accept_?stale")
        self.assertEqual([self.call(op, "app/x", acceptStale=True) for op in ("read", "count")], [None, 0])
        self.assertEqual(self.call("putCopies", "app/b", value=2), [1, False])
        self.assertEqual(self.call("deleteCopies", "app/a"), [1, False, True])
        self.call("watch", "app/", acceptStale=True)
        self.assertEqual([self.call("snapshot"), self.call("failed")], [{"app/b": 2}, True])
        self.call("put", "app/b", value=3)
        wait_for(lambda: self.call("snapshot"), {"app/b": 3})

    def test_read_goes_on_at_node_with_majority(self):
        for stored in None, {"value": "old", "version": "0"}:
            cut_off, whole = self.script(), self.script()
            cut_off.is_cut_off, cut_off.stored, cut_off.cluster = True, stored, cluster_of(cut_off, whole)
            self.connect(url_of(cut_off))
            self.assertEqual(self.call("read", "k"), 1)

    def test_client_leaves_node_whose_write_got_no_majority(self):
        cut_off, whole = self.script(STORED), self.script(STORED)
        cut_off.is_cut_off, cut_off.cluster = True, cluster_of(cut_off, whole)
        self.connect(url_of(cut_off))
        self.assertEqual([self.call("putCopies", "k", value=value) for value in (1, 2)], [[1, False], [3, True]])
        self.assertEqual([values_of(cut_off), values_of(whole)], [[1], [2]])

    def test_search_for_majority_sends_no_write_to_silent_node(self):
        silent, lone = self.enterContext(socket.create_server(("127.0.0.1", 0))), self.script(STORED, STORED)
        lone.is_cut_off, lone.stored = True, None
        self.connect(url_of(lone), f"http://127.0.0.1:{silent.getsockname()[1]}")
        self.assertEqual(self.call("read", "k"), "stale")
        self.assertEqual([self.call("put", "k", value=value) for value in (1, 2)], ["v", "v"])

    # A renewed access file.

    def renew_access_file(self):
        """Gives the file a new token, and then revokes the old one."""
        shutil.copy("app.access", "old.access")
        self.dynakv("token", "new.access", "--write", "app/")
        os.replace("new.access", "app.access")
        self.dynakv("revoke", "old.access")

    def test_refused_request_is_repeated_with_renewed_token(self):
        self.connect_to_cluster(1)
        self.assertEqual(self.call("add", "app/k", amount="1"), "1")
        self.renew_access_file()
        self.assertEqual(self.call("add", "app/k", amount="1"), "2")
        self.renew_access_file()
        self.assertEqual(self.call("put", "app/large", value="x" * 900_000), self.call("get", "app/large")[1])
        # All these threads get a 401 for the old token, also after the first of them has read the file.
        self.write("put", "app/lock-count", value=0)
        self.renew_access_file()
        self.assertEqual(len(self.call("countUnderLock", "app/lock", value=8)), 8)
        os.remove("app.access")
        self.assertEqual(self.call("get", "app/lock-count")[0], 8)

    def test_access_file_may_be_saved_on_windows(self):
        self.connect_to_cluster(1)
        for count, encoding in enumerate(["utf-8-sig", "utf-16"], 1):
            self.renew_access_file()
            with open("app.access", encoding="ascii") as file:
                text = file.read()
            with open("app.access", "w", encoding=encoding, newline="\r\n") as file:
                file.write(text)
            self.assertEqual(self.call("add", "app/k", amount="1"), str(count))
            with open("app.access", "w", encoding="ascii") as file:
                file.write(text)

    def test_refusal_is_reported_until_access_file_has_valid_token(self):
        self.connect_to_cluster(1)
        self.assertIsNone(self.call("get", "app/k"))
        self.dynakv("revoke", "app.access")
        refusal, access = self.call("get", "app/k"), pathlib.Path("app.access")
        self.assertEqual(refusal, "unauthorized")
        access.unlink()
        self.assertEqual(self.call("get", "app/k"), refusal)
        access.write_text("Authorization: Bea")
        self.assertEqual(self.call("get", "app/k"), refusal)
        access.unlink()
        self.dynakv("token", access, "--write", "app/")
        self.dynakv("revoke", access)
        self.assertEqual(self.call("get", "app/k"), refusal)
        self.renew_access_file()
        self.assertIsNone(self.call("get", "app/k"))

    def test_cache_and_lock_continue_with_renewed_token(self):
        self.connect_to_cluster(1)
        self.call("watch", "app/flags/")
        self.send("holdUntilLost", "app/lock", ttl=20)
        read = lambda: json.loads(self.dynakv("leader", "app/lock", "--json"))["expires_at"]
        read()
        self.renew_access_file()
        for _ in range(2):  # The first renewal may have begun with the old token.
            before = read()
            wait_for(lambda: read() > before)
        self.dynakv("delete", "app/lock")
        self.assertEqual(self.result(), "lock_lost")
        self.dynakv("put", "app/flags/a", "1")
        wait_for(lambda: [self.call("snapshot"), self.call("failed")], [{"app/flags/a": 1}, False])

    # Locks.

    def test_lock_has_one_holder_at_a_time(self):
        self.connect_to_cluster(3)
        self.write("put", "app/lock-count", value=0)
        tokens = self.call("countUnderLock", "app/lock", value=8)
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual([self.call("get", "app/lock-count")[0], self.call("get", "app/lock")], [8, None])

    def test_lock_that_is_taken_again_and_again_is_left_free_for_waiters(self):
        """Checks only lower limits of times, so a slow machine cannot make it fail."""
        taken, released = [], []

        class LockNode(ScriptedNode):
            def do_GET(self):
                if len(taken) == len(released) and self.path.startswith("/key"):
                    return self.answer(404, {"code": "not_found", "request_id": "1"})
                super().do_GET()

            def do_PUT(self):
                taken.append(time.monotonic())
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                self.server.stored = {**body, "version": "v"}
                self.answer(*STORED)

            def do_PATCH(self):
                time.sleep(0.7)  # Three such holds are a full turn.
                self.answer(*STORED)

            def do_DELETE(self):
                released.append(time.monotonic())
                self.answer(*STORED)

        self.connect_to_script(handler=LockNode)
        self.assertIsNone(self.call("lockRepeatedly", "k", value=7))
        free = [end - start for start, end in zip(released, taken[1:])]
        for gaps in free[:3], free[3:]:
            self.assertGreater(max(gaps), 0.3)  # A waiting client tries at least this often.

    def test_lock_is_renewed_at_next_node_until_it_is_lost(self):
        nodes = self.connect_to_cluster(3, named=1)
        self.write("put", "app/lock", value={"holder": "other"})
        self.assertEqual(self.call("holdUntilLost", "app/lock", ttl=20), "conflict")
        self.write("delete", "app/lock")
        self.send("holdUntilLost", "app/lock", ttl=20)

        def wait_for_renewal():
            read = lambda: json.loads(self.dynakv("leader", "app/lock", "--json", node=ADDRESSES[1]))
            before = read()
            wait_for(lambda: read()["expires_at"] > before["expires_at"])
            self.assertEqual((read()["version"], before["value"]["holder"]), (before["version"], "driver"))

        wait_for_renewal()
        self.stop(nodes[0])
        wait_for_renewal()
        self.dynakv("delete", "app/lock", "--write-replicas", "quorum", node=ADDRESSES[1])
        self.assertEqual(self.result(), "lock_lost")

    def test_lock_is_lost_without_renewal(self):
        nodes = self.connect_to_cluster(1, timeout=6)
        self.send("holdUntilLost", "app/lock", ttl=5)
        read = lambda: json.loads(self.dynakv("leader", "app/lock", "--json"))["expires_at"]
        first = read()
        wait_for(lambda: (second := read()) > first and wait_for(lambda: read() > second) is None)
        self.stop(*nodes)
        self.assertEqual(self.result(), "lock_lost")

    # The cache.

    def test_cache_handles_reset_and_old_event(self):
        server = self.connect_to_script(handler=ListingNode)
        server.keys = [{"key": "a", "value": 1, "version": "v"}]
        self.call("watch")
        server.keys = [{"key": "b", "value": [1], "version": "v"}]
        server.events.put(b"event: reset\ndata: {}\n\n")
        wait_for(lambda: self.call("snapshot"), {"b": [1]})
        server.keys = [*server.keys, {"key": "c", "value": 2, "version": "w"}]
        server.events.put(b'event: delete\ndata: {"key":"b","version":"u"}\n\n'
                          b'event: put\ndata: {"key":"c","version":"w","value":2}\n\n')
        wait_for(lambda: sorted(self.call("changes"), key=lambda change: change[0]),
                 [["a", 1], ["a", None], ["b", [1]], ["c", 2]])
        self.call("changeCopy", "b")
        self.assertEqual([self.call("snapshot"), server.watches], [{"b": [1], "c": 2}, 1])

    def test_cache_never_shows_part_of_transaction(self):
        def deployment(number):
            return {"app/host": number, "app/user": number, f"app/only-{number % 3}": number}

        self.connect_to_cluster(3, named=1)
        # These values put app/host and app/user on different pages.
        large = {f"app/large-{number}": "x" * 300_000 for number in range(3)}
        for key, value in large.items():
            self.write("put", key, value=value)
        self.call("watchStates", "app/")
        watcher, access = self.driver, pathlib.Path("app.access").read_text()
        pathlib.Path("writer.access").write_text(access.replace(ADDRESSES[0], ADDRESSES[1]))
        self.connect("writer.access")
        for number in range(100):
            operations = [*(operation("delete", f"app/only-{each}") for each in range(3)),
                          *(operation("put", key, value=value) for key, value in deployment(number).items())]
            self.assertIsInstance(self.write("transaction", "", w=None, operations=operations), list)
        self.driver = watcher
        wait_for(lambda: self.call("snapshot") == large | deployment(99))
        states = [{key: state[key] for key in state.keys() - large.keys()} for state in self.call("states")]
        self.assertEqual([state for state in states if state != deployment(state.get("app/host", 0))], [])
        numbers = [state["app/host"] for state in states]
        self.assertEqual(numbers, sorted(numbers))

    def watch_listing_node(self, gives_snapshots=True, **values):
        server = self.connect_to_script(handler=ListingNode)
        server.keys, server.gives_snapshots = rows_of(**values), gives_snapshots
        self.call("watchStates")
        return server

    def test_cache_of_several_pages_asks_only_for_changes(self):
        server = self.watch_listing_node(a=1, b=1, c=1, d=1, e=1)
        server.keys = rows_of(a=2, b=1, c=1, e=2)
        server.events.put(events_of("put", MARKED, a=2, e=2) + events_of("delete", MARKED, d=2))
        wait_for(lambda: self.call("states"), [{"a": 2, "b": 1, "c": 1, "e": 2}] * 3)
        self.assertEqual(server.lists, ["all", "changes"])

    def test_cache_takes_complete_list_for_changes_and_begins_it_again(self):
        server = self.watch_listing_node(a=1, b=1, c=1, d=1, e=1)
        server.keys, server.endings = rows_of(a=2, b=2, c=2, d=2), [rows_of(a=3, b=3, c=3, d=3)]
        server.events.put(events_of("put", MARKED, a=2))
        wait_for(lambda: self.call("states"), [{"a": 3, "b": 3, "c": 3, "d": 3}] * 5)
        self.assertEqual(server.watches, 1)

    def test_cache_refreshes_once_for_burst(self):
        server = self.watch_listing_node(a=1, b=1)
        server.keys = rows_of(a=300, b=300)
        burst = [events_of("put", MARKED, a=number, b=number) for number in range(2, 100)]
        older = [events_of("put", PLAIN, a=101), events_of("delete", PLAIN, b=102)]
        server.events.put(b"".join([*burst, *older, events_of("put", MARKED, a=300, b=300)]))
        wait_for(lambda: len(self.call("states")), 2)
        server.keys = rows_of(a=301, b=300)
        server.events.put(events_of("put", PLAIN, a=301))
        wait_for(lambda: self.call("states"), [{"a": 300, "b": 300}] * 2 + [{"a": 301, "b": 300}])
        self.assertEqual(server.lists.count("changes"), 2)

    def test_cache_pauses_longer_while_changes_keep_coming(self):
        """Checks only a lower limit of time, so a slow machine cannot make it fail."""
        class BusyNode(ListingNode):
            def changes(self, old, new):
                number = len(self.server.snapshots)
                self.server.keys = rows_of(a=number + 1)
                self.server.events.put(events_of("put", MARKED, a=number + 1))
                return super().changes(old, new)

        server = self.connect_to_script(handler=BusyNode)
        self.call("watch")
        server.keys, start = rows_of(a=1), time.monotonic()
        server.events.put(events_of("put", MARKED, a=1))
        wait_for(lambda: server.lists.count("changes") >= 6)
        self.assertGreater(time.monotonic() - start, 1)

    def test_cache_shows_whole_transaction_whose_event_has_lost_its_mark(self):
        server = self.watch_listing_node(a=1, b=1)
        server.keys = rows_of(a=3, b=2)
        server.events.put(events_of("put", PLAIN, a=3))
        wait_for(lambda: self.call("states"), [{"a": 3, "b": 2}] * 2)

    def test_cache_refreshes_until_snapshot_has_change_of_event(self):
        server = self.watch_listing_node(a=1, b=1)
        server.keys, server.old_lists = rows_of(a=2, b=1), [server.keys] * 2
        server.events.put(events_of("put", PLAIN, a=2))
        wait_for(lambda: self.call("states"), [{"a": 2, "b": 1}])
        self.assertEqual(server.lists[:3], ["all", "changes", "changes"])

    def test_cache_skips_snapshot_that_lacks_write_of_earlier_one(self):
        server = self.watch_listing_node(a=2, b=1, c=1)
        server.keys, server.old_lists = rows_of(a=2, b=1, c=3), [rows_of(a=1, b=1, c=3, deleted_with_a=1)]
        server.events.put(events_of("put", PLAIN, c=3))
        wait_for(lambda: self.call("states"), [{"a": 2, "b": 1, "c": 3}])

    def test_cache_drops_transaction_that_fails_after_snapshot(self):
        server = self.watch_listing_node(a=1, b=1, c=1)
        server.keys, server.old_lists = rows_of(a=1, b=1, c=2), [rows_of(a=3, b=3, c=2)]
        server.events.put(events_of("put", PLAIN, c=2))
        wait_for(lambda: self.call("states"), [{"a": 3, "b": 3, "c": 2}] * 3 + [{"a": 1, "b": 1, "c": 2}] * 2)

    def test_cache_drops_expired_value_without_list(self):
        server = self.watch_listing_node(a=1, b=1)
        server.keys, server.expired = rows_of(b=1), {"a"}
        server.events.put(events_of("expire", PLAIN, a=1))
        wait_for(lambda: self.call("states"), [{"b": 1}])
        self.assertEqual(server.lists, ["all"])

    def test_cache_applies_events_until_node_gives_snapshots(self):
        server = self.watch_listing_node(gives_snapshots=False, a=1, b=1, c=1)
        server.keys = rows_of(a=2, b=3)
        server.events.put(events_of("put", MARKED, a=2) + events_of("delete", MARKED, c=2)
                          + b'event: put\ndata: {"key":"b","version":"0003"}\n\n')
        wait_for(lambda: self.call("snapshot"), {"a": 2, "b": 3})
        self.assertEqual(server.lists, ["all"])
        server.gives_snapshots = True
        wait_for(lambda: server.lists, ["all", "all"])
        server.keys = rows_of(a=4, b=4)
        server.events.put(events_of("put", MARKED, a=4, b=4))
        wait_for(lambda: self.call("states")[3:], [{"a": 4, "b": 4}] * 2)

    def test_cache_follows_plain_writes_when_majority_is_lost(self):
        server = self.watch_listing_node(a=1, b=1)
        server.is_cut_off = True
        server.events.put(events_of("put", MARKED, b=2) + events_of("put", PLAIN, a=3))
        wait_for(lambda: self.call("states"), [{"a": 3, "b": 1}])
        self.assertEqual(self.call("errorCode"), "stale")

    def test_cache_keeps_its_keys_while_all_nodes_are_cut_off(self):
        server = self.connect_to_script()
        server.keys = [{"key": "a", "value": 1, "version": "v"}]
        self.call("watch")
        server.keys, server.is_cut_off = [], True
        server.events.put(b"")  # Ends the watch.
        wait_for(lambda: server.watches, 2)
        server.events.put(b'event: put\ndata: {"key":"b","version":"w","value":2}\n\n')
        wait_for(lambda: self.call("snapshot"), {"a": 1, "b": 2})
        self.assertTrue(self.call("failed"))
        server.is_cut_off = False
        wait_for(lambda: self.call("failed"), False)
        self.assertEqual(self.call("snapshot"), {})

    def test_cache_leaves_node_that_is_cut_off(self):
        first, second = self.script(), self.script()
        self.connect(url_of(first), url_of(second))
        self.call("watch")
        first.is_cut_off, second.keys = True, [{"key": "a", "value": 1, "version": "v"}]
        wait_for(lambda: self.call("snapshot"), {"a": 1})

    def test_cache_learns_of_member_that_joins_later(self):
        first, later = self.script(), self.script()
        self.connect(url_of(first))
        self.call("watch")
        first.cluster = cluster_of(first, later)
        wait_for(lambda: 2 in first.named_members)
        first.is_cut_off, later.keys = True, [{"key": "a", "value": 1, "version": "v"}]
        wait_for(lambda: self.call("snapshot"), {"a": 1})

    def test_cache_leaves_frozen_node(self):
        nodes = self.connect_to_cluster(3, timeout=15)
        self.call("watch", "app/")
        nodes[0].send_signal(signal.SIGSTOP)
        self.dynakv("put", "app/k", "1", node=ADDRESSES[1])
        wait_for(lambda: self.call("snapshot"), {"app/k": 1})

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

    def test_cache_leaves_node_with_full_disk(self):
        os.mkdir(ADDRESSES[0])
        subprocess.check_call(["mount", "-t", "tmpfs", "-o", "size=200m", "none", ADDRESSES[0]])
        self.addCleanup(subprocess.call, ["umount", "--lazy", ADDRESSES[0]])
        self.connect_to_cluster(3)
        self.call("watch", "app/")
        subprocess.run(["cp", "/dev/zero", ADDRESSES[0]], stderr=subprocess.DEVNULL)
        # Fill the space that is left in its data file. This key causes no events in the cache.
        current = f"curl -sk https://{ADDRESSES[0]}/readyz?reads&current".split()
        wait_for(lambda: self.dynakv("put", "other", "x" * 100_000, node=ADDRESSES[1])
                 and b"catching_up" in subprocess.run(current, capture_output=True).stdout)
        self.dynakv("put", "app/large", "x" * 100_000, node=ADDRESSES[1])
        wait_for(lambda: list(self.call("snapshot")), ["app/large"])
        wait_for(lambda: self.call("failed"), False)

    def test_cache_keeps_its_values_until_the_restore(self):
        nodes = self.connect_to_cluster(1)
        self.write("put", "app/changed", value=1)
        self.write("put", "app/same", value=1)
        self.dynakv("backup", "old.backup")
        self.write("put", "app/changed", value=2)
        self.write("put", "app/new", value=3)
        self.call("watch", "app/")
        self.stop(*nodes)
        shutil.rmtree(ADDRESSES[0])
        self.start_node(ADDRESSES[0])
        wait_for(lambda: self.call("errorCode"), "new_cluster")
        self.dynakv("restore", "old.backup", "--prefix", "app/c")
        self.assertEqual(self.call("snapshot"), {"app/changed": 2, "app/new": 3, "app/same": 1})
        self.dynakv("restore", "old.backup", "--only-missing")
        wait_for(lambda: [self.call("snapshot"), self.call("failed")], [{"app/changed": 1, "app/same": 1}, False])

    def replace_cluster(self):
        """A cache has the keys a and b. Then a new cluster gets the keys a and c, and the cache must ignore them."""
        server = self.connect_to_script()
        server.cluster["cluster_id"] = "old"
        server.keys = [{"key": key, "value": 1, "version": "v"} for key in "ab"]
        self.call("watch")
        server.cluster["cluster_id"] = "new"
        server.keys = [{"key": key, "value": 2, "version": "w"} for key in "ac"]
        server.events.put(b"")  # Ends the watch.
        wait_for(lambda: self.call("errorCode"), "new_cluster")
        server.events.put(b'event: delete\ndata: {"key":"a","version":"x"}\n\n')
        for server.stored in server.stored, None:  # Whatever a read of the missing key says.
            checks = server.restore_checks
            wait_for(lambda: server.restore_checks > checks + 1)
            self.assertEqual([self.call("snapshot"), self.call("errorCode")], [{"a": 1, "b": 1}, "new_cluster"])
        return server

    def test_cache_follows_new_cluster_after_the_end_of_the_restore(self):
        server = self.replace_cluster()
        server.restored = 200, {"restored": True}
        wait_for(lambda: [self.call("snapshot"), self.call("failed")], [{"a": 2, "c": 2}, False])

    def test_cache_follows_new_cluster_that_has_all_its_keys(self):
        server = self.replace_cluster()
        server.keys.append({"key": "b", "value": 2, "version": "w"})
        server.stored = server.keys[-1]
        wait_for(lambda: [self.call("snapshot"), self.call("failed")], [{"a": 2, "b": 2, "c": 2}, False])

    def test_cache_becomes_empty_only_in_the_cluster_of_its_values(self):
        server = self.connect_to_script()
        server.cluster["cluster_id"], server.keys = "old", [{"key": "a", "value": 1, "version": "v"}]
        self.call("watch")
        server.cluster["cluster_id"], server.keys = "new", []
        for watches in 2, 3, 4:  # A second empty listing must not count as one of the same cluster.
            server.events.put(b"")  # Ends the watch.
            wait_for(lambda: server.watches, watches)
            wait_for(lambda: self.call("errorCode"), "new_cluster")
            self.assertEqual(self.call("changes"), [["a", 1]])
        for keys, values in ([{"key": "a", "value": 2, "version": "w"}], {"a": 2}), ([], {}):
            server.keys = keys
            server.events.put(b"event: reset\ndata: {}\n\n")
            wait_for(lambda: [self.call("snapshot"), self.call("failed")], [values, False])

    def test_empty_cache_has_no_error_in_new_cluster(self):
        server = self.connect_to_script()
        server.cluster["cluster_id"] = "old"
        self.call("watch")
        server.cluster["cluster_id"] = "new"
        server.events.put(b"")  # Ends the watch.
        wait_for(lambda: server.watches, 2)
        wait_for(lambda: self.call("failed"), False)


class SocketClientTests(ClientTests):
    """For clients that open their own connections."""

    def test_abandoned_write_resets_connection(self):
        errors = queue.Queue()

        class SilentNode(ScriptedNode):
            def do_PUT(self):
                try:
                    errors.put(self.rfile.read())
                except OSError as error:
                    errors.put(error)

        self.connect_to_script(handler=SilentNode, timeout=9)
        self.assertEqual(self.call("put", "k", value=1), "unknown")
        self.assertIsInstance(errors.get(timeout=60), ConnectionResetError)

    def test_tls_write_is_unknown_only_after_handshake(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "key", "-out", "cert",
                        "-subj", "/CN=node.dynakv.internal", "-addext", "subjectAltName=DNS:node.dynakv.internal"],
                       check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("cert", "key")
        handshakes = []

        def serve(connection, address, server):
            handshakes.append(address)
            if len(handshakes) > 1:
                with context.wrap_socket(connection, server_side=True) as secure:
                    ScriptedNode(secure, address, server)

        server = self.script(STORED, None, handler=serve)
        head = f"Authorization: Bearer t\nDynaKV-Nodes: 127.0.0.1:{server.server_port}\n"
        pathlib.Path("app.access").write_text(head + pathlib.Path("cert").read_text())
        self.connect("app.access")
        self.assertEqual([self.call("put", "k", value=value) for value in (1, 2)], ["v", "unknown"])
        self.assertEqual(values_of(server), [1, 2])


class Python(SocketClientTests, real_nodes.NodeTest):
    command = [sys.executable, HERE / "drivers/driver.py"]

    def test_ttl_is_rounded_up_to_seconds(self):
        server = self.connect_to_script(STORED, STORED)
        self.call("put", "k", value=1, ttl=0.25)
        self.call("putForMinutes", "k", value=2)
        self.assertEqual([re.search("ttl=([^&]*)", path)[1] for _, path, _ in server.writes], ["1", "120"])

    def test_forked_process_opens_own_connection(self):
        class PortNode(ScriptedNode):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                self.answer(200, {"value": self.client_address[1], "version": "v"})

        self.connect_to_script(handler=PortNode)
        port = self.call("get", "k")
        self.call("fork")
        self.assertEqual(subprocess.check_output(["ss", "-Htnp", f"sport = :{port[0]}"]).count(b"pid="), 1)
        self.assertNotEqual(self.call("get", "k"), port)
        self.call("exit")
        self.assertEqual(self.call("get", "k"), port)

    def test_cache_stays_current_in_child_and_parent(self):
        self.connect_to_cluster(1)
        self.call("watch", "app/")
        for step in "fork", "exit":
            self.call(step)
            for value in 1, step:
                self.write("put", "app/k", value=value)
                wait_for(lambda: self.call("snapshot"), {"app/k": value})


class JavaScript(SocketClientTests, real_nodes.NodeTest):
    command = ["node", "--expose-gc", HERE / "drivers/driver.mjs"]

    def test_version_with_line_break_is_refused(self):
        self.connect_to_script()
        self.assertIn("TypeError", self.call("put", "k", value=1, ifVersion="v\n"))

    def test_cache_survives_failing_callback(self):
        self.connect_to_script().keys = [{"key": "throw", "value": 1, "version": "v"}]
        self.call("watch")
        self.assertEqual(self.call("snapshot"), {"throw": 1})


class JavaScriptWithFetch(ClientTests, real_nodes.NodeTest):
    command = ["env", "USE_FETCH=1", *JavaScript.command]

    def test_cache_closes_although_fetch_ignores_abort(self):
        self.command = ["env", "LOSE_SIGNAL=1", *self.command]
        self.connect_to_script()
        self.call("watch")
        self.call("close")
        self.driver.communicate(timeout=60)
        self.assertEqual(self.driver.returncode, 0)


class Go(SocketClientTests, real_nodes.NodeTest):
    command = [real_nodes.ROOT / "build/clients/driver"]

    def test_deadline_keeps_reason_of_failure(self):
        self.connect("http://127.0.0.1:2")
        self.assertIs(self.call("putWithDeadline", "k"), True)

    def test_update_refuses_to_drop_members(self):
        server = self.connect_to_script(STORED)
        server.stored = {"value": {"logins": 1, "name": "Ada"}, "version": "a"}
        self.assertIn("unknown field", self.call("updatePart", "k"))
        self.assertEqual(server.writes, [])


real_nodes.main()
