# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends Redis commands to POST /v1/redis of real nodes."""

import contextlib
import http.client
import json
import pathlib
import ssl
import sys
import threading

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent.parent / "support"), str(HERE.parent.parent / "redis")]
import real_nodes
import resp

OK = {"status": "OK"}
PORT = ("--redis-port", "6379")


class RedisOverRest(real_nodes.NodeTest):
    def start_with_token(self, *options, size=1):
        nodes = self.start_cluster(*options, size=size)
        self.dynakv("token", "all.access", "--unlimited")
        self.tls = ssl.create_default_context(cafile="all.access")
        real_nodes.wait_for(lambda: self.send(["DEL", "none"])[0], 200)
        return nodes

    def ask(self, method, path, body=None, token="all", node=0, **headers):
        headers = {"Content_Type": "application/json",
                   "Authorization": "Bearer " + pathlib.Path(f"{token}.access").read_text().split()[2], **headers}
        with contextlib.closing(http.client.HTTPSConnection(real_nodes.ADDRESSES[node], context=self.tls)) as link:
            link.request(method, path, body, {name.replace("_", "-"): text for name, text in headers.items()})
            response = link.getresponse()
            return response.status, json.load(response), response.headers

    def send(self, *commands, database=0, query="", **options):
        """Returns the status, and the replies or the code of the problem."""
        body = json.dumps({"database": database, "commands": commands})
        status, answer, _ = self.ask("POST", "/v1/redis" + query, body, **options)
        return status, answer["replies" if status == 200 else "code"]

    def replies(self, *commands, **options):
        status, replies = self.send(*commands, **options)
        self.assertEqual(status, 200, (commands, replies))
        return replies

    def etag(self, name):
        return self.ask("GET", "/key/redis/0/" + name)[2]["ETag"]

    def test_replies_keep_their_types_and_bytes(self):
        self.start_with_token()
        binary, text = {"base64": "/wANCg=="}, 'é",\\\r\n\0'
        replies = self.replies(["HSET", binary, binary, text], ["HGETALL", binary], ["GET", binary],
                               ["HINCRBY", binary, "n", 2**63 - 1], ["HMGET", binary, "none"], database=15)
        self.assertEqual(replies[1], [binary, text])
        self.assertRegex(replies[2]["error"], "^WRONGTYPE")
        self.assertEqual([replies[0], *replies[3:]], [1, 2**63 - 1, [None]])
        self.assertEqual(self.ask("GET", "/key/redis/15/%FF%00%0D%0A")[0], 200)
        self.assertEqual(self.replies(["LRANGE", "l", 0, -1], ["SET", "l", ""], ["GET", "l"]), [[], OK, ""])
        self.assertRegex(self.replies(["LLEN", "l"])[0]["error"], "^WRONGTYPE")

    def test_single_command_needs_no_transaction(self):
        self.start_with_token()
        for command, reply in ((["MSET", "a", 1, "b", 2], OK), (["MGET", "a", "b", "c"], ["1", "2", None]),
                               (["RENAME", "b", "c"], OK), (["KEYS", "c*"], ["c"]), (["DBSIZE"], 2),
                               (["SCAN", 0, "MATCH", "a"], ["0", ["a"]]), (["PUBLISH", "news", "x"], 0),
                               (["FLUSHDB"], OK), (["DBSIZE"], 0)):
            self.assertEqual(self.replies(command), [reply], command)
        self.assertIn("server_name:dynakv", self.replies(["INFO"])[0])

    def test_refused_request_changes_nothing(self):
        self.start_with_token()
        for command in (["SELECT", 1], ["MULTI"], ["EXEC"], ["DISCARD"], ["WATCH", "a"], ["UNWATCH"], ["HELLO", 3],
                        ["AUTH", "x"], ["SUBSCRIBE", "c"], ["PSUBSCRIBE", "c"], ["CLIENT", "SETNAME", "x"], ["QUIT"],
                        ["RESET"], ["POST"], ["GET"], ["EVAL", "return 1", 0], ["SCRIPT", "LOAD", "return 1"]):
            self.assertEqual(self.send(command), (400, "bad_command"), command)
            self.assertEqual(self.send(["SET", "a", 1], command), (400, "bad_command"), command)
        for commands in ([["SETRANGE", key, 999_999, "x"] for key in range(16)], [["SLOWLOG", "LEN"]]):
            self.assertEqual(self.send(["SET", "a", 1], *commands), (400, "bad_command"))
        for body in ("", "[]", "{}", '{"commands":[]}', '{"commands":[[]]}', '{"commands":["PING"]}',
                     '{"commands":[["ECHO",null]]}', '{"commands":[["ECHO",{"base64":"*"}]]}',
                     '{"database":16,"commands":[["PING"]]}', '{"database":-1,"commands":[["PING"]]}',
                     '{"db":1,"commands":[["PING"]]}'):
            self.assertEqual(self.ask("POST", "/v1/redis", body)[1]["code"], "bad_json", body)
        self.assertEqual(self.send(["SADD", "a", *range(100_001)]), (413, "too_large"))
        self.assertEqual(self.replies(["ECHO", '\\",' * 100_001]), ['\\",' * 100_001])
        self.assertEqual(self.send(["SET", "a", 1], Content_Type="text/plain"), (415, "unsupported_type"))
        self.assertEqual(self.send(["SET", "a", 1], Origin="https://example.org")[0], 403)
        self.assertEqual(self.send(["SET", "a", 1], If_None_Match="*"), (400, "bad_condition"))
        self.assertEqual(self.send(["FLUSHDB"], If_Match="*"), (400, "bad_command"))
        self.assertEqual(self.send(["PING"], If_Match="*"), (400, "bad_command"))
        self.assertEqual(self.replies(["DBSIZE"]), [0])

    def test_token_and_read_only_limit_the_commands(self):
        self.start_with_token(*PORT)
        self.dynakv("token", "some.access", "--write", "redis/0/w", "--read", "redis/0/r")
        self.assertEqual(self.replies(["SET", "w", 1], ["GET", "w"], token="some"), [OK, "1"])
        self.assertEqual(self.replies(["GET", "r"], token="some"), [None])
        for command in (["SET", "r", 1], ["GET", "x"], ["KEYS", "*"], ["FLUSHDB"], ["PUBLISH", "x", 1]):
            self.assertEqual(self.send(command, token="some"), (403, "forbidden"), command)
        self.assertEqual(self.send(["GET", "w"], token="some", database=1), (403, "forbidden"))
        self.assertEqual(self.send(["GET", "x"], token="some", If_Match='"x"'), (403, "forbidden"))

        only = {"query": "?read_only=true"}
        for command in (["SET", "w", 2], ["GETDEL", "w"], ["FLUSHALL"], ["PUBLISH", "w", 1], ["SCRIPT", "FLUSH"],
                        ["SCRIPT", "LOAD", "return 1"], ["EVAL", "return 1", 0],
                        ["CONFIG", "SET", "notify-keyspace-events", "Eg"]):
            self.assertEqual(self.send(command, **only), (403, "read_only"), command)
        self.assertEqual(self.send(["GET", "x"], token="some", **only), (403, "forbidden"))
        self.assertEqual(self.replies(["GET", "w"], token="some", **only), ["1"])
        self.assertEqual(self.replies(["EVAL_RO", "return redis.call('GET', KEYS[1])", 1, "w"], **only), ["1"])
        self.assertIn("error", self.replies(["EVAL_RO", "return redis.call('DEL', KEYS[1])", 1, "w"], **only)[0])
        self.assertEqual(self.ask("GET", "/v1/keys")[1]["total_estimate"], 1)

    def test_large_values_have_limits(self):
        self.start_with_token()
        value = "\1" * 2**20  # JSON needs six bytes for each of these.
        self.assertEqual(self.replies(["SET", "a", value], ["GET", "a"]), [OK, value])
        self.assertIn("--max-value-bytes", self.replies(["APPEND", "a", "x"])[0]["error"])
        self.assertIn("too large", self.replies(["MGET", *["a"] * 20])[0]["error"])
        # The reply fits into 16 MiB, but its JSON and the send buffer exceed half of the largest budget.
        self.assertEqual(self.send(["MGET", *["a"] * 15]), (503, "no_answer"))
        self.assertEqual(self.replies(["MGET", "a", "a"]), [[value, value]])

    def test_error_of_script_is_no_refusal(self):
        self.start_with_token(*PORT)
        script = "redis.call('INCR', KEYS[1]) return redis.error_reply('TRYAGAIN later')"
        self.assertEqual(self.replies(["EVAL", script, 1, "n"]), [{"error": "TRYAGAIN later"}])
        self.assertEqual(self.replies(["EVAL", "return {1, {{}, {'a'}}, 2}", 0]), [[1, [[], ["a"]], 2]])

    def test_if_match_protects_row_beside_busy_writer(self):
        nodes = self.start_with_token(size=3)
        self.assertEqual(self.send(["RPUSH", "l", "a"], If_Match="*"), (412, "precondition_failed"))
        self.replies(["RPUSH", "l", "a", "b"])
        old = self.etag("l")
        self.replies(["EXPIRE", "l", 9000])
        self.assertEqual(self.replies(["LPUSH", "l", "first"], If_Match=old, node=1), [3])
        status, problem, _ = self.ask("POST", "/v1/redis", '{"commands":[["LSET","l",0,"A"]]}', If_Match=old)
        self.assertEqual((status, f'"{problem["version"]}"'), (412, self.etag("l")))

        def push():
            for number in range(40):
                self.send(["LPUSH", "l", number], node=2)

        def append_to_row():
            _, value, headers = self.ask("GET", "/key/redis/0/l")
            row = len(value["value"]) - 2
            return self.send(["LINDEX", "l", row], ["LSET", "l", row, value["value"][row] + "+"],
                             If_Match=headers["ETag"], node=1)

        writer = threading.Thread(target=push)
        writer.start()
        results = []
        while writer.is_alive() or len(results) < 5:
            status, replies = append_to_row()
            results += [replies[0]] if status == 200 else []
        writer.join()
        self.assertEqual([row.rstrip("+") for row in results], ["a"] * len(results))
        self.assertEqual(self.replies(["LINDEX", "l", -3], ["LINDEX", "l", -1]), ["first", "b"])

        for node in nodes[1:]:
            node.kill()
            node.wait()
        self.assertEqual(self.send(["LPUSH", "l", "late"])[0], 503)

    def test_node_without_port_publishes_to_others(self):
        addresses = real_nodes.ADDRESSES[:2]
        self.start_node(addresses[0], *addresses)
        self.start_node(addresses[1], *addresses, *PORT)
        self.dynakv("token", "all.access", "--unlimited")
        self.tls = ssl.create_default_context(cafile="all.access")
        for address in addresses:
            self.dynakv("health", node=address)
        with contextlib.closing(resp.Connection("10.0.0.2", tls=self.tls)) as listener:
            listener.pipeline([["AUTH", pathlib.Path("all.access").read_text().split()[2]], ["SUBSCRIBE", "news"]])
            real_nodes.wait_for(lambda: self.send(["PUBLISH", "news", "hello"]), (200, [1]))
            self.assertEqual(listener.read().value[2].value, b"hello")


real_nodes.main()
