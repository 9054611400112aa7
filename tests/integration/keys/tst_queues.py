# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets Redis clients wait for jobs on real nodes. tests/redis compares the replies with those of Redis."""

import http.client
import json
import pathlib
import resource
import signal
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / "support"), str(TESTS / "redis")]
import real_nodes
from real_nodes import wait_for
from resp import Connection, encode


def plain(reply):
    return [plain(each) for each in reply.value] if isinstance(reply.value, list) else reply.value


class Queues(real_nodes.NodeTest):
    def begin(self, size, secret=None):
        self.nodes = self.start_on_hosts("--durability", "os", size=size, secret=secret, redis_port=6379)
        if not secret:
            wait_for(lambda: self.connect().call("MSET", "a", 1, "b", 2).value, b"OK")

    def connect(self, node=0, **options):
        client = Connection(self.nodes[node].address, **options)
        self.addCleanup(client.close)
        return client

    def waiting_at(self, node):
        return int(self.connect(node).call("INFO", "clients").value.partition(b"blocked_clients:")[2].split()[0])

    def wait_in(self, node, *command):
        """Returns a connection that waits in this command."""
        client, before = self.connect(node), self.waiting_at(node)
        client.socket.sendall(encode(command))
        wait_for(lambda: self.waiting_at(node), before + 1)
        return client

    def test_each_kind_of_waiter_hears_of_a_write_at_another_node(self):
        self.begin(5)
        writer = self.connect()
        for node in range(1, 5):
            key, name = f"jobs{node}", f"jobs{node}".encode()
            steps = [(["BLPOP", "none", key, 0], ["RPUSH", key, "a"], [name, b"a"]),
                     (["BLMOVE", key, "taken", "LEFT", "LEFT", 0], ["RPUSH", key, "b"], b"b"),
                     (["BZMPOP", 0, 1, key, "MIN"], ["ZADD", key, 2, "c"], [name, [[b"c", b"2"]]]),
                     (["XREAD", "BLOCK", 0, "STREAMS", key, 0], ["XADD", key, 1, "d", 1],
                      [[name, [[b"1-0", [b"d", b"1"]]]]])]
            for waiting, write, expected in steps:
                waiter = self.wait_in(node, *waiting)
                writer.call(*write)
                self.assertEqual(plain(waiter.read()), expected)

    def test_waiters_of_a_node_are_served_in_their_order(self):
        self.begin(1)
        waiters = [self.wait_in(0, "BRPOP", "jobs", 0) for _ in range(5)]
        self.assertIsNone(self.connect().call("BRPOP", "jobs", 0.001).value)
        self.connect().call("LPUSH", "jobs", *range(5))
        self.assertEqual(plain(waiters[0].read()), [b"jobs", b"0"])
        self.assertCountEqual([int(plain(each.read())[1]) for each in waiters[1:]], range(1, 5))

    def test_entry_reaches_each_reader_and_one_consumer_of_each_group(self):
        self.begin(3)
        writer = self.connect()
        writer.pipeline([["XGROUP", "CREATE", "log", group, "$", "MKSTREAM"] for group in "gh"])
        late = self.wait_in(1, "XREAD", "BLOCK", 0, "STREAMS", "log", 5)
        waiters = [*(self.wait_in(1, "XREAD", "BLOCK", 0, "STREAMS", "log", 0) for _ in range(2)),
                   *(self.wait_in(1, "XREADGROUP", "GROUP", group, "c", "BLOCK", 0, "STREAMS", "log", ">")
                     for group in "gh")]
        writer.call("XADD", "log", 1, "a", 1)
        self.assertEqual({plain(each.read())[0][1][0][0] for each in waiters}, {b"1-0"})
        writer.call("XADD", "log", 6, "a", 1)
        self.assertEqual(plain(late.read())[0][1][0][0], b"6-0")
        self.assertEqual([plain(writer.call("XPENDING", "log", group))[0] for group in "gh"], [1, 1])

    def test_waiter_that_leaves_takes_nothing(self):
        self.begin(1)
        gone, writer = self.wait_in(0, "BLPOP", "jobs", 0), self.connect()
        # The node finds the push and the end of the connection together.
        self.nodes[0].process.send_signal(signal.SIGSTOP)
        writer.socket.sendall(encode(["RPUSH", "jobs", "a"]))
        gone.close()
        self.nodes[0].process.send_signal(signal.SIGCONT)
        writer.read()
        self.assertEqual(plain(writer.call("BLPOP", "jobs", 0)), [b"jobs", b"a"])
        writer.call("RPUSH", "jobs", *range(50))
        for _ in range(50):
            self.nodes[0].process.send_signal(signal.SIGSTOP)
            hasty = self.connect()
            hasty.socket.sendall(encode(["BLPOP", "jobs", 0]))
            hasty.close()
            self.nodes[0].process.send_signal(signal.SIGCONT)
        wait_for(lambda: writer.call("CLIENT", "LIST").value.count(b"cmd=blpop"), 0)
        wait_for(lambda: sorted(map(int, plain(writer.call("LRANGE", "jobs", 0, -1)))), list(range(50)))

    def test_waiter_that_leaves_behind_much_input_takes_nothing(self):
        self.begin(1)
        gone, writer = self.wait_in(0, "BLPOP", "jobs", 0), self.connect()
        gone.socket.sendall(encode(["SET", "later", "x" * 300_000]))
        gone.close()
        wait_for(lambda: self.waiting_at(0), 0)
        writer.call("RPUSH", "jobs", "a")
        self.assertEqual(plain(writer.call("LRANGE", "jobs", 0, -1)), [b"a"])

    def test_thousands_of_pending_entries_are_read_again_and_claimed(self):
        self.begin(1)
        client = self.connect()
        client.pipeline([["XADD", "log", number, "job", number] for number in range(1, 3001)])
        client.call("XGROUP", "CREATE", "log", "g", 0)
        client.call("XREADGROUP", "GROUP", "g", "old", "STREAMS", "log", ">")
        chosen = [*range(1, 1000), 1500, 3000]
        self.assertEqual(len(client.call("XCLAIM", "log", "g", "new", 0, *reversed(chosen)).value), len(chosen))
        ((_, again),) = plain(client.call("XREADGROUP", "GROUP", "g", "new", "STREAMS", "log", 0))
        self.assertEqual([int(fields[1]) for _, fields in again], chosen)
        pending = plain(client.call("XPENDING", "log", "g", "-", "+", 3000))
        self.assertEqual([(name, count) for _, name, _, count in pending],
                         [(b"new", 3) if number in chosen else (b"old", 1) for number in range(1, 3001)])

    def test_thousands_of_clients_connect_by_default(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.begin(1)
        self.assertEqual({self.connect().call("PING").value for _ in range(2000)}, {b"PONG"})

    def test_node_that_stops_sends_its_waiters_away(self):
        self.begin(3)
        waiter = self.wait_in(2, "BLPOP", "jobs", 0)
        self.nodes[2].process.terminate()
        self.assertRaises(ConnectionError, waiter.read)
        self.assertEqual(self.nodes[2].process.wait(), 0)

    def test_each_job_arrives_once_while_another_node_is_killed(self):
        self.begin(3)

        def work(node):
            client, jobs = self.connect(node), []
            while (reply := client.call("BRPOP", "jobs", 0)).is_error() or plain(reply)[1] != b"end":
                jobs.append(reply if reply.is_error() else int(plain(reply)[1]))
            return jobs

        writer = self.connect()
        writer.call("LPUSH", "jobs", *(f"{job:0100}" for job in range(3000)), *["end"] * 30)
        with ThreadPoolExecutor(30) as pool:
            workers = [pool.submit(work, number % 2) for number in range(30)]
            wait_for(lambda: writer.call("LLEN", "jobs").value != 3030)
            self.nodes[2].kill()
        self.assertCountEqual([job for each in workers for job in each.result()], range(3000))

    def test_clients_of_all_nodes_are_listed_and_killed(self):
        self.begin(3)
        waiter, asker = self.connect(2), self.connect()
        waiter.call("CLIENT", "SETNAME", "worker")
        own = waiter.call("CLIENT", "ID").value
        waiter.socket.sendall(encode(["BLPOP", "jobs", 0]))
        wait_for(lambda: b"flags=b" in asker.call("CLIENT", "LIST", "ID", own).value)
        self.assertRegex(asker.call("CLIENT", "LIST").value.decode(), f"id={own} addr=.* name=worker .* cmd=blpop")
        self.assertEqual(asker.call("CLIENT", "KILL", "ID", own).value, 1)
        self.assertRaises(ConnectionError, waiter.read)

    def test_script_searches_many_keys_and_sees_its_own_changes(self):
        self.begin(4)
        client = self.connect()
        for first in range(0, 6000, 1000):
            client.call("MSET", *(word for n in range(first, first + 1000) for word in (f"{n % 2}:{n}", 1)))
        script = """redis.call('set', '1:new', 1)
            local at, count = '0', 0
            repeat
              local page = redis.call('scan', at, 'match', '1:*')
              at, count = page[1], count + (#page[2] > 0 and redis.call('del', unpack(page[2])) or 0)
            until at == '0'
            return {count, #redis.call('keys', '1:*'), redis.call('dbsize')}"""
        self.assertEqual(plain(client.call("EVAL", script, 0)), [3001, 0, 3002])
        many = "for n = 0, 400 do redis.call('set', n, #redis.call('keys', n .. ':*')) end return redis.call('get', 0)"
        self.assertEqual(client.call("EVAL", many, 0).value, b"3000")
        endless = "for n = 1, 1e9 do redis.call('keys', 'x' .. n) end"
        self.assertIn(b"searches at most", client.call("EVAL", endless, 0).value)

    def test_slow_log_names_the_script_and_its_wait(self):
        self.begin(3)
        client, asker = self.connect(2), self.connect()
        sha = client.call("SCRIPT", "LOAD", "while os.clock() < 0.02 do end return redis.call('incr', KEYS[1])").value
        asker.call("SLOWLOG", "RESET")
        client.pipeline([["CLIENT", "SETNAME", "worker"], ["EVALSHA", sha, 1, "count", "secret"]])
        (entry,) = plain(asker.call("SLOWLOG", "GET"))
        self.assertEqual(entry[3][:3], [b"evalsha", sha, b"count"])
        self.assertEqual(entry[3][3:], [b"(waited for the thread for slow scripts and large values)"])
        self.assertEqual(entry[5], b"worker")
        self.assertRegex(client.call("INFO", "commandstats").value, rb"cmdstat_evalsha:calls=1,usec=\d{5}")
        asker.call("CONFIG", "SET", "slowlog-log-slower-than", 0)
        for number in range(20):
            client.call("SET", f"key{number}", 1)
        asker.call("CONFIG", "SET", "slowlog-log-slower-than", -1)
        everything = plain(asker.call("SLOWLOG", "GET", -1))
        self.assertGreater(len(everything), 20)
        self.assertEqual(asker.call("SLOWLOG", "LEN").value, len(everything))
        for count in 0, 3, 1000:
            self.assertEqual(plain(asker.call("SLOWLOG", "GET", count)), everything[:count])

    def test_token_reaches_only_its_own_connections_and_keys(self):
        self.begin(1, secret="cluster.secret")
        clients = []
        for name, prefix in ("ada", "redis/0/"), ("bob", "redis/1/"):
            self.nodes[0].dynakv("token", f"{name}.access", "--write", prefix)
            clients.append(self.connect(tls=ssl.create_default_context(cafile=f"{name}.access")))
            clients[-1].call("AUTH", pathlib.Path(f"{name}.access").read_text().split()[2])
        ada, bob = clients
        self.assertEqual(bob.call("CLIENT", "LIST").value.count(b"\n"), 1)
        self.assertEqual(bob.call("CLIENT", "KILL", "ID", ada.call("CLIENT", "ID").value).value, 0)
        for command in (["BLMPOP", 1, 1, "a", "LEFT"], ["XREAD", "COUNT", 1, "STREAMS", "a", 0],
                        ["XINFO", "GROUPS", "a"], ["BITOP", "NOT", "b", "a"],
                        ["EVAL", "return redis.call('xread', 'streams', 'a', 0)", 0]):
            self.assertIn(b"NOPERM", bob.call(*command).value)
        self.assertIn(b"NOPERM", bob.call("EVAL", "return redis.call('keys', '*')", 0).value)
        self.assertIn(b"NOPERM", bob.call("CONFIG", "SET", "slowlog-log-slower-than", 0).value)
        ada.call("EVAL", "while os.clock() < 0.02 do end", 1, "private")
        bob.call("SLOWLOG", "RESET")
        self.assertEqual([b"private" in repr(each.call("SLOWLOG", "GET")).encode() for each in clients], [True, False])
        script = "redis.call('select', 1) return redis.call('set', 'a', 1)"
        wait_for(lambda: b"NOPERM" in ada.call("EVAL", script, 1, "a").value)
        self.assertTrue(ada.pipeline([["MULTI"], ["SELECT", 1], ["GET", "a"], ["EXEC"]])[2].is_error(b"NOPERM"))

    def test_rest_shows_a_token_only_its_own_activity(self):
        self.begin(3, secret="cluster.secret")
        tokens, clients = {}, {}
        for name, rights in ("ada", ["--write", "redis/0/ada."]), ("boss", ["--unlimited"]):
            self.nodes[0].dynakv("token", f"{name}.access", *rights)
            tokens[name] = pathlib.Path(f"{name}.access").read_text().split()[2]
            tls = ssl.create_default_context(cafile=f"{name}.access")
            clients[name] = self.connect(1, tls=tls)
            clients[name].pipeline([["AUTH", tokens[name]], ["CLIENT", "SETNAME", name]])

        def get(name, path):
            link = http.client.HTTPSConnection(self.nodes[2].address, 6660, context=tls, timeout=60)
            self.addCleanup(link.close)
            link.request("GET", path, headers={"Authorization": "Bearer " + tokens[name]})
            return link.getresponse()

        wait_for(lambda: clients["boss"].call("CONFIG", "SET", "slowlog-log-slower-than", 0).value, b"OK")
        for name, client in clients.items():
            wait_for(lambda client=client, name=name: client.call("SET", f"{name}.key", 1).value, b"OK")
        for name, seen in ("ada", {"ada"}), ("boss", {"ada", "boss"}):
            self.assertEqual({each["name"] for each in json.load(get(name, "/v1/clients"))["clients"]}, seen)
            slow = [each for each in json.load(get(name, "/v1/slow"))["requests"] if each["command"] == "set"]
            self.assertEqual({(each["key"], each["node"].split(":")[0]) for each in slow},
                             {(f"{each}.key", self.nodes[1].address) for each in seen})
        self.assertIn("ada.key", str(self.nodes[0].dynakv("slow", "--limit", "200")))
        self.assertIn("boss", str(self.nodes[0].dynakv("clients", "--search", "name=boss")))

        events = get("ada", "/v1/channels")
        self.assertEqual(events.readline(), b"event: subscribed\n")
        for channel, message in ("secret", "no"), ("ada.news", "x" * 70_000), ("ada.news", "a\n\nb"):
            clients["boss"].call("PUBLISH", channel, message)
        data = (json.loads(line[5:]) for line in events if line.startswith(b"data: {\""))
        self.assertEqual([next(data), next(data)], [
            {"pattern": "*", "channel": "ada.news", "size": 70_000},
            {"pattern": "*", "channel": "ada.news", "size": 4, "message": "a\n\nb"}])


if __name__ == "__main__":
    real_nodes.main()
