#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Transfers amounts between accounts while one node at a time is killed, paused or cut off.

Every successful read of all accounts must have the same sum. Each transfer also adds 1 to a counter of its client.
That shows a transfer that is lost or applied twice, which would keep the sum. One script takes a number from a counter
of all clients, and computes from it the target and the key of a receipt. Each number must have exactly its receipt.

With --upgrade-from, the nodes begin with that program and are upgraded one by one. Each kind of fault happens before
the first upgrade and after each one.

Needs Linux, iproute2 and the right to make namespaces. Keeps the logs and requests of a failed run.
"""

import argparse
import contextlib
import json
import math
import random
import shutil
import sys
import tempfile
import time
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection, HTTPException
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from faulty_run import CLIENTS_PER_HOST, TIMEOUT_S, Client, FaultyRun
from real_nodes import Server, enter_namespaces, start_cluster, wait_until
from servers import DynaKVHost

ACCOUNTS = [f"account:{number}" for number in range(20)]
OPENING_BALANCE = 1000
DATABASE = "redis/0/"
# It declares only the source and the counter. So DynaKV learns of the target while the script runs.
SCRIPT = """redis.call('set', KEYS[1], redis.call('get', KEYS[1]) - ARGV[2])
redis.call('set', ARGV[1], redis.call('get', ARGV[1]) + ARGV[2])
return redis.call('incr', KEYS[2])"""
RECEIPTS = "receipts"
RECEIPT_SCRIPT = f"""local number = redis.call('incr', KEYS[3])
redis.call('decrby', KEYS[1], ARGV[1])
redis.call('incrby', 'account:' .. number % {len(ACCOUNTS)}, ARGV[1])
redis.call('set', 'receipt:' .. number, ARGV[2])
redis.call('incr', KEYS[2])
return number"""


def line(op, key, **members):
    return {"op": op, "key": DATABASE + key, **members}


def outcome_of_error(status, body):
    if json.loads(body).get("outcome") == "unknown":
        return "unknown"
    return {412: "conflict", 503: "refused"}.get(status, "unexpected")


class BankClient(Client):
    """Each method for a transfer or a read returns its last request."""

    def __init__(self, host, history, counter):
        super().__init__(host, history)
        self.counter = counter

    def fetch(self, method, target, body, headers):
        """Returns the outcome, and the lines of a successful response. Only a list may be stale."""
        with contextlib.closing(HTTPConnection(self.host.endpoint, timeout=TIMEOUT_S)) as connection:
            try:
                connection.connect()
            except OSError as error:
                return "refused", str(error)
            try:
                connection.request(method, target, body, headers)
                response = connection.getresponse()
                text = response.read()
            except (OSError, HTTPException) as error:
                return "unknown", str(error)
        if response.status != 200:
            return outcome_of_error(response.status, text), text
        is_stale = method == "GET" and response.getheader("DynaKV-Stale") == "true"
        return "stale" if is_stale else "done", [json.loads(each) for each in text.splitlines()]

    def send_batch(self, kind, *lines):
        body = "".join(json.dumps(each) + "\n" for each in lines)
        return self.record(kind, lines, lambda: self.fetch("POST", "/v1/batch?atomic=true", body,
                                                           {"Content-Type": "application/x-ndjson"}))

    def transfer_with_multi(self, kind, source, target, amount):
        return self.send_transaction(kind, ["DECRBY", source, amount], ["INCRBY", target, amount],
                                     ["INCR", self.counter])

    def transfer_with_watch(self, kind, source, target, amount):
        for command in ["WATCH", source, target], ["MGET", source, target]:
            if (read := self.send("preparation", *command)).outcome != "done":
                return read
        first, second = (int(each.value) for each in read.reply)
        return self.send_transaction(kind, ["SET", source, first - amount], ["SET", target, second + amount],
                                     ["INCR", self.counter])

    def transfer_with_script(self, kind, source, target, amount):
        return self.send(kind, "EVAL", SCRIPT, 2, source, self.counter, target, amount)

    def transfer_with_receipt(self, kind, source, _, amount):
        return self.send(kind, "EVAL", RECEIPT_SCRIPT, 3, source, self.counter, RECEIPTS, amount, uuid.uuid4().hex)

    def transfer_with_adds(self, kind, source, target, amount):
        return self.send_batch(kind, line("add", source, amount=-amount), line("add", target, amount=amount),
                               line("add", self.counter, amount=1))

    def transfer_with_puts(self, kind, source, target, amount):
        if (read := self.send_batch("preparation", line("get", source), line("get", target))).outcome != "done":
            return read
        first, second = read.reply
        return self.send_batch(kind, line("put", source, value=first["value"] - amount, if_match=first["version"]),
                               line("put", target, value=second["value"] + amount, if_match=second["version"]),
                               line("add", self.counter, amount=1))

    def read_with_mget(self, kind):
        return self.send(kind, "MGET", *ACCOUNTS)

    def read_with_multi(self, kind):
        return self.send_transaction(kind, *(["GET", account] for account in ACCOUNTS))

    def read_with_batch(self, kind):
        return self.send_batch(kind, *(line("get", account) for account in ACCOUNTS))

    def read_with_list(self, kind):
        target = f"/v1/keys?prefix={DATABASE}account:&values=true"
        return self.record(kind, (target,), lambda: self.fetch("GET", target, None, {"DynaKV-Snapshot": "true"}))


TRANSFERS = {"transfer by MULTI": BankClient.transfer_with_multi, "transfer by WATCH": BankClient.transfer_with_watch,
             "transfer by script": BankClient.transfer_with_script,
             "transfer with receipt": BankClient.transfer_with_receipt,
             "transfer by batch of adds": BankClient.transfer_with_adds,
             "transfer by batch of puts": BankClient.transfer_with_puts}
READS = {"read by MGET": BankClient.read_with_mget, "read by MULTI": BankClient.read_with_multi,
         "read by batch": BankClient.read_with_batch, "read by list": BankClient.read_with_list}


def has_right_sum(read):
    rows = read.reply[0]["keys"] if read.kind == "read by list" else read.reply
    balances = [row.get("value") if isinstance(row, dict) else row.value for row in rows]
    return (len(balances) == len(ACCOUNTS) and None not in balances
            and sum(map(int, balances)) == len(ACCOUNTS) * OPENING_BALANCE)


def has_highest_level(host):
    view = json.loads(host.fetch("GET", "/v1/cluster") or "{}")
    return view and view["feature_level"] == max(member["known_level"] for member in view["members"])


class Run(FaultyRun):
    fault_kinds = [Server.killed, Server.paused, Server.cut_off, Server.cut_partly]
    request_kinds = [*TRANSFERS, *READS]

    def __init__(self, hosts, clients, new_program=None):
        super().__init__(hosts)
        self.group_size = math.ceil(clients / (len(hosts) * CLIENTS_PER_HOST))
        self.new_program = new_program
        self.outcomes = {}  # For each counter: how the transfers of its client have ended.

    def open_accounts(self):
        words = [word for account in ACCOUNTS for word in (account, OPENING_BALANCE)]
        Client(self.hosts[0], []).send_until_done("MSET", *words)

    def strike(self, seconds):
        if not self.new_program:
            super().strike(seconds)
            return
        share = seconds / (len(self.hosts) + 1)
        for host in self.hosts:
            self.strike_with_each_fault(share)
            self.upgrade(host)
        wait_until(lambda: all(map(has_highest_level, self.hosts)), "the cluster has the new feature level")
        self.strike_with_each_fault(share)

    def strike_with_each_fault(self, seconds):
        """Hides the earlier faults, because FaultyRun counts them to see whether each kind has happened."""
        earlier, self.faults = self.faults, []
        try:
            super().strike(seconds)
        finally:
            self.faults = earlier + self.faults

    def upgrade(self, host):
        start = time.monotonic()
        host.check_running()
        with host.terminated():
            host.program = self.new_program
        host.wait_for_its_share()
        self.faults.append(("upgraded", host.name, start, time.monotonic()))

    def send_requests(self, host, name):
        """Acts as a group of clients, so that transactions wait at a node and share an attempt."""
        with ThreadPoolExecutor(self.group_size) as pool:
            list(pool.map(lambda number: self.transfer_and_read(host, f"{name}.{number}"), range(self.group_size)))

    def transfer_and_read(self, host, name):
        client, chance = BankClient(host, self.history, f"transfers:{name}"), random.Random()
        outcomes = self.outcomes[client.counter] = Counter()
        while self.wait_for_round():
            # In a random order, so that some clients read while others transfer.
            for kind in chance.sample([chance.choice(list(TRANSFERS)), chance.choice(list(READS))], 2):
                if kind in READS:
                    READS[kind](client, kind)
                    continue
                last = TRANSFERS[kind](client, kind, *chance.sample(ACCOUNTS, 2), chance.randint(1, 100))
                if last.kind == kind:
                    outcomes[last.outcome] += 1

    def wrong_receipts(self):
        """Returns the numbers without a receipt, and the acknowledged transfers whose number has another one."""
        client, receipts = Client(self.hosts[0], []), {}
        numbers = range(1, client.send_until_done("INCRBY", RECEIPTS, 0).reply + 1)
        for part in (numbers[first:first + 100] for first in range(0, len(numbers), 100)):
            read = client.send_until_done("MGET", *(f"receipt:{number}" for number in part))
            receipts.update(zip(part, (each.value for each in read.reply), strict=True))
        return [*(number for number, receipt in receipts.items() if receipt is None),
                *(each for each in self.history if each.kind == "transfer with receipt" and each.outcome == "done"
                  and receipts.get(each.reply) != each.command[-1].encode())]

    def violations(self):
        reads = [request for request in self.history if request.kind in READS and request.outcome == "done"]
        wrong_counters = []
        for host in self.hosts:
            client = Client(host, [])
            # This also fails if a fault has left a lock behind.
            client.send_until_done("EVAL", "for _, key in ipairs(KEYS) do redis.call('incrby', key, 0) end",
                                   len(ACCOUNTS), *ACCOUNTS)
            reads.append(client.send_until_done("MGET", *ACCOUNTS))
            counts = client.send_until_done("MGET", *self.outcomes).reply
            for (counter, outcomes), count in zip(self.outcomes.items(), counts, strict=True):
                if not 0 <= int(count.value or 0) - outcomes["done"] <= outcomes["unknown"]:
                    wrong_counters.append((host.name, counter, count.value, dict(outcomes)))
        total = sum(self.outcomes.values(), Counter())
        print(f"counters: {sum(int(count.value or 0) for count in counts)} after {total['done']} acknowledged and "
              f"{total['unknown']} unknown transfers")
        return {"reads with a wrong sum": [read for read in reads if not has_right_sum(read)],
                "counters outside of their bounds": wrong_counters, "wrong receipts": self.wrong_receipts()}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("--seconds", type=int, default=600, help="duration of the faults (600)")
    parser.add_argument("--nodes", type=int, default=3, help="number of nodes, at least 3 (3)")
    parser.add_argument("--clients", type=int, default=30, help="least number of clients (30)")
    parser.add_argument("--upgrade-from", type=Path, metavar="DYNAKVD", help="the program that the nodes begin with")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="decides the faults (random)")
    options = parser.parse_args()
    if options.nodes < 3:
        parser.error("it takes three nodes to survive the failure of one")
    enter_namespaces()
    random.seed(options.seed)
    directory = Path(tempfile.mkdtemp(prefix="dynakv-transfers."))
    print(f"seed {options.seed}, logs, requests and faults: {directory}", flush=True)
    hosts = [DynaKVHost(options.upgrade_from or options.dynakvd, directory) for _ in range(options.nodes)]
    start_cluster(hosts)
    run = Run(hosts, options.clients, options.upgrade_from and options.dynakvd.resolve())
    run.open_accounts()
    run.run(options.seconds, directory)
    has_passed = run.judge(options.seconds, least_done=max(options.seconds // 10, 3))
    for host in hosts:
        host.check_and_kill()
    if not has_passed:
        sys.exit(1)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
