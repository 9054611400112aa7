# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets tst_clients.py call the Python client."""

import json
import os
import pathlib
import pickle
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parents[3] / "clients/python"))
import dynakv


def get_until_cancelled(key):
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    try:
        signal.alarm(1)
        client.get(key)
        signal.alarm(0)
        return True
    except KeyboardInterrupt:
        return False


def error_text(key):
    try:
        client.get(key)
    except dynakv.Error as error:
        return str(error)


retry_seconds = 0 if "NO_RETRY" in os.environ else 120
if sys.argv[1].endswith(".access"):
    client = dynakv.Client.from_access_file(sys.argv[1], retry_seconds=retry_seconds)
else:
    client = dynakv.Client(sys.argv[1:], retry_seconds=retry_seconds)
caches, changes = [], []
for line in sys.stdin:
    call = json.loads(line)
    key, ttl, version = call["key"], call.get("ttl"), call.get("ifVersion")
    operations = {
        "errorText": lambda: error_text(key),
        "get": lambda: client.get(key, r="quorum"),
        "getUntilCancelled": lambda: get_until_cancelled(key),
        "put": lambda: client.put(key, call["value"], ttl=ttl, w=call.get("w"), if_version=version,
                                  if_absent=call.get("ifAbsent")),
        "delete": lambda: client.delete(key, w=call.get("w"), if_version=version),
        "touch": lambda: client.touch(key, ttl),
        "add": lambda: str(client.add(key, int(call["amount"]), min=call.get("min"), max=call.get("max"), ttl=ttl)),
        "merge": lambda: client.merge(key, call["value"], if_version=version),
        "increment": lambda: client.update(key, lambda old: (old or 0) + 1),
        "count": lambda: len(client.list(key)),
        "watch": lambda: caches.append(client.watch(key, lambda key, entry: changes.append([key, entry and entry.value]))),
        "snapshot": lambda: caches[0].snapshot(),
        "changes": changes.copy,
        "failed": lambda: caches[0].error is not None,
        "fork": lambda: os.fork() and os.wait()[1],  # The child takes the calls until "exit".
        "exit": lambda: os._exit(0),
        "close": lambda: caches[0].close(),
    }
    try:
        result = operations[call["op"]]()
    except dynakv.Error as raised:
        error = pickle.loads(pickle.dumps(raised))  # As a pool of processes does.
        names = {dynakv.Conflict: "conflict", dynakv.OutcomeUnknown: "unknown", dynakv.OutOfBounds: "bounds"}
        result = names.get(type(error), error.code)
    print(json.dumps(result), flush=True)
