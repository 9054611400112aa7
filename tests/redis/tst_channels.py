# SPDX-License-Identifier: GPL-3.0-or-later
"""Publish/subscribe and notifications on six real nodes, with the dynakvd of the PATH."""

import contextlib
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from real_nodes import LOCALHOST, LocalCluster, wait_briefly
from resp import Connection

ENDS = "*[ld]"  # The events `del` and `expired`, but not `expire`.


class Channels(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(LocalCluster("dynakvd", 6, has_redis=True))

    def connect(self, node, *command):
        port = self.cluster.nodes[node].redis_port
        connection = self.enterContext(contextlib.closing(Connection(LOCALHOST, port, timeout=30)))
        if command:
            self.assertFalse(connection.call(*command).is_error())
        return connection

    def heard(self, subscriber, count):
        return [subscriber.read().value[-1].value for _ in range(count)]

    def test_messages_of_a_connection_arrive_once_and_in_order(self):
        subscribers = [self.connect(node, "PSUBSCRIBE", "order.*") for node in range(6)]
        script = "redis.call('incr', KEYS[1]) redis.call('publish', 'order.a', ARGV[1])"
        commands = [["EVAL", script, 1, f"key{n}", n] if n % 3 else ["PUBLISH", "order.b", n] for n in range(600)]
        replies = self.connect(0).pipeline([*commands, ["PUBLISH", "order.a", 600]])
        self.assertEqual({reply.value for reply in replies[::3]}, {6})
        for subscriber in subscribers:
            self.assertEqual(self.heard(subscriber, 601), [b"%d" % n for n in range(601)])

    def test_each_notification_arrives_once(self):
        client = self.connect(0, "CONFIG", "SET", "notify-keyspace-events", "Egx")
        subscribers = [self.connect(node, "PSUBSCRIBE", "__keyevent@3__:" + ENDS) for node in (0, 5)]
        client.call("SELECT", 3)
        for keys in ([b"a%d" % n for n in range(300)], [b"b%d" % n for n in range(300)]):
            client.pipeline([["SET", key, 1] for key in keys[::2]])
            client.pipeline([*(["DEL", key] for key in keys[::2]), *(["SET", key, 1, "PX", 200] for key in keys[1::2])])
            for subscriber in subscribers:
                self.assertEqual(sorted(self.heard(subscriber, 300)), sorted(keys))

    def test_each_expiry_of_a_contended_lock_is_told_and_nothing_else(self):
        client = self.connect(0, "CONFIG", "SET", "notify-keyspace-events", "Egx")
        subscriber = self.connect(5, "PSUBSCRIBE", "__keyevent@4__:" + ENDS)
        client.call("SELECT", 4)
        for _ in range(10):
            while not client.call("SET", "lock", 1, "NX", "PX", 150).value:
                pass
        while client.call("EXPIRE", "lock", 10, "NX").value or client.call("EXISTS", "lock").value:
            pass
        self.assertEqual([subscriber.read().value[2].value for _ in range(10)], [b"__keyevent@4__:expired"] * 10)
        client.pipeline([["DEL", "lock"], ["SET", "marker", 1, "PX", 300]])
        self.assertEqual(self.heard(subscriber, 1), [b"marker"])

    def test_each_kind_of_write_is_told_by_nodes_without_the_key(self):
        client = self.connect(0, "CONFIG", "SET", "notify-keyspace-events", "KA")
        subscriber = self.connect(5, "PSUBSCRIBE", "__keyspace@5__:*")
        client.call("SELECT", 5)
        for n in range(20):
            for command, event in ((["INCR", f"a{n}"], b"set"), (["HSET", f"b{n}", 1, 1], b"hset"),
                                   (["EXPIRE", f"b{n}", 900], b"expire"), (["DEL", "none", f"b{n}"], b"del")):
                client.call(*command)
                self.assertEqual(self.heard(subscriber, 1), [event])

    def test_script_counts_subscribers_at_each_home(self):
        client = self.connect(0)
        script = "return redis.call('publish', 'user:7', 1)"

        def counts():
            return {client.call("EVAL", script, 1, f"inbox{n}").value for n in range(30)}

        subscribers = [self.connect(1, "SUBSCRIBE", "user:7"), self.connect(5, "PSUBSCRIBE", "user:*")]
        wait_briefly(lambda: counts() == {2}, "both subscribers count")
        for subscriber in subscribers:
            subscriber.close()
        wait_briefly(lambda: counts() == {0}, "no subscriber counts")

    def test_flood_for_a_frozen_node_costs_no_write_and_closes_its_subscriber(self):
        frozen, stalled = self.connect(5, "SUBSCRIBE", "flood"), self.connect(1, "SUBSCRIBE", "flood")
        bystander, publisher = self.connect(5, "SUBSCRIBE", "quiet"), self.connect(0)
        with self.cluster.nodes[5].paused():
            for n in range(12):
                publisher.pipeline([["PUBLISH", "flood", "x" * 500_000]] * 16)
                self.assertEqual(publisher.call("SET", "beside", n).value, b"OK")
        for subscriber in (frozen, stalled):
            self.assertRaises(ConnectionError, self.heard, subscriber, 12 * 16)
        wait_briefly(lambda: publisher.call("PUBLISH", "quiet", "on").value == 1, "the node answers again")
        self.assertEqual(self.heard(bystander, 1), [b"on"])


if __name__ == "__main__":
    unittest.main()
