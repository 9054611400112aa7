# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts as a client for Java does in Sentinel mode, by the rules of its source. See ../failover.py."""

import contextlib
import json
import random
import sys
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from resp import Connection

setup = json.loads(sys.argv[1])
primary = None


def connect(host, port=setup["port"], timeout=2):
    connection = Connection(host, port, timeout=1)
    connection.socket.settimeout(timeout)
    return connection


def ask_primary(sentinel, service=setup["service"]):
    reply = sentinel.call("SENTINEL", "get-master-addr-by-name", service)
    if reply.kind != "*" or not reply.value:
        sys.exit(f"the client takes this as final: {reply}")
    return reply.value[0].value.decode(), int(reply.value[1].value)


def follow_as_jedis(host):
    """Asks when it has connected to a Sentinel, and then moves only on +switch-master."""
    global primary
    while True:
        with contextlib.suppress(OSError), contextlib.closing(connect(host)) as sentinel:
            primary = ask_primary(sentinel)
            sentinel.call("SUBSCRIBE", "+switch-master")
            sentinel.socket.settimeout(None)
            while True:
                name, _, _, new_host, new_port = sentinel.read().value[2].value.decode().split()
                if name == setup["service"]:
                    primary = new_host, int(new_port)
        time.sleep(5)


def poll_as_redisson():
    """Asks a random Sentinel each second. Another answer drops its pool."""
    global primary
    while True:
        for host in random.sample(setup["hosts"], len(setup["hosts"])):
            with contextlib.suppress(OSError), contextlib.closing(connect(host, timeout=3)) as sentinel:
                sentinel.call("PING")
                answer = ask_primary(sentinel, setup["service"] + "-common")
                if primary not in (None, answer):
                    print("dropped its pool", flush=True)
                primary = answer
                break
        time.sleep(1)


def look_up_as_lettuce():
    """Asks only the first Sentinel that answers its greeting, each time that it connects."""
    for host in setup["hosts"]:
        with contextlib.suppress(OSError), contextlib.closing(connect(host)) as sentinel:
            sentinel.call("HELLO", 3)
            return ask_primary(sentinel)
    raise ConnectionError("no Sentinel answers")


if setup["key"] == "Jedis":
    for each in reversed(setup["hosts"]):  # The last answer counts, and the test ends the first host.
        threading.Thread(target=follow_as_jedis, args=(each,), daemon=True).start()
        time.sleep(0.3)
elif setup["key"] == "Redisson":
    threading.Thread(target=poll_as_redisson, daemon=True).start()
    time.sleep(0.3)
while True:
    try:
        address = primary or look_up_as_lettuce()
        with contextlib.closing(connect(*address)) as server:
            while primary in (None, address):
                reply = server.call("INCR", setup["key"])
                print(reply.value.decode() if reply.is_error() else "ok", flush=True)
                time.sleep(0.05)
    except OSError as error:
        print(repr(error), flush=True)
        time.sleep(0.05)
