# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets tst_clients.py call the Python client."""

import datetime
import json
import os
import pathlib
import pickle
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).parents[3] / "clients/python"))
import dynakv


def error_text(key):
    try:
        client.get(key)
    except dynakv.Error as error:
        return str(error)


def count_changes(key, count):
    """Runs updates at the same time. Returns how often they have called their function."""
    calls = []
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda _: client.update(key, lambda old: calls.append(1) or (old or 0) + 1), range(count)))
    return len(calls)


def count_under_lock(key, count):
    """Several threads add to a counter in two steps. Returns the fencing tokens in the order of the holders."""
    def step(_):
        with client.lock(key, ttl=120) as lock:
            tokens.append(lock.token)
            client.put(key + "-count", client.get(key + "-count", r="quorum").value + 1, w="quorum")

    tokens = []
    with ThreadPoolExecutor(count) as pool:
        list(pool.map(step, range(count)))
    return tokens


def lock_repeatedly(key, count):
    for _ in range(count):
        with client.lock(key, ttl=120):
            pass


def hold_until_lost(key, ttl):
    with client.lock(key, ttl=ttl, wait=0, holder="driver") as lock:
        while lock.is_held:
            time.sleep(0.01)


def transaction(operations):
    """Returns the value and the version for each operation, or the code, the line and the key of the failure."""
    names = {"ifVersion": "if_version", "ifAbsent": "if_absent"}
    try:
        entries = client.transaction({names.get(name, name): each[name] for name in each} for each in operations)
    except dynakv.Error as raised:
        if not raised.line:
            raise
        error = pickle.loads(pickle.dumps(raised))
        return {"error": name_of(error), "line": error.line, "key": error.key}
    return [entry and entry[:2] for entry in entries]


def copy_atomically(source, target):
    [entry] = client.transaction([{"op": "get", "key": source}])
    client.transaction([{"op": "put", "key": target, "value": entry.value}])


def record_state(*_):
    if caches:
        states.append(caches[0].snapshot())


def name_of(error):
    names = {dynakv.Conflict: "conflict", dynakv.OutcomeUnknown: "unknown", dynakv.OutOfBounds: "bounds"}
    return names.get(type(error), error.code)


def change_copy(key):
    caches[0].get(key).append(0)
    caches[0].snapshot()[key].append(0)


def refuse_lossy():
    refused = 0
    for value in float("nan"), {1: "a"}, {"a"}:
        try:
            client.put("k", value)
        except (TypeError, ValueError):
            refused += 1
    return refused == 3


timeout = float(os.environ.get("TIMEOUT", 120))
if sys.argv[1].endswith(".access"):
    client = dynakv.Client.from_access_file(sys.argv[1], timeout=timeout)
else:
    client = dynakv.Client(sys.argv[1:], timeout=timeout)
caches, changes, states = [], [], []
for line in sys.stdin:
    call = json.loads(line)
    key, value, ttl, version = call["key"], call.get("value"), call.get("ttl"), call.get("ifVersion")
    operations = {
        "errorText": lambda: error_text(key),
        "get": lambda: (entry := client.get(key, r="quorum")) and entry[:2],
        "read": lambda: (entry := client.get(key, accept_stale=call.get("acceptStale"))) and entry.value,
        "putCopies": lambda: client.put(key, value, receipt=True)[1:3],
        "deleteCopies": lambda: client.delete(key, receipt=True)[1:4],
        "isStale": lambda: client.get(key).stale,
        "put": lambda: client.put(key, value, ttl=ttl, w=call.get("w"), if_version=version,
                                  if_absent=call.get("ifAbsent")),
        "putForMinutes": lambda: client.put(key, 1, ttl=datetime.timedelta(minutes=value)),
        "delete": lambda: client.delete(key, w=call.get("w"), if_version=version),
        "touch": lambda: client.touch(key, ttl),
        "add": lambda: str(client.add(key, int(call["amount"]), min=call.get("min"), max=call.get("max"), ttl=ttl)),
        "merge": lambda: client.merge(key, value, if_version=version)[:2],
        "transaction": lambda: transaction(call["operations"]),
        "copyAtomically": lambda: copy_atomically(key, value),
        "increment": lambda: client.update(key, lambda old: (old or 0) + 1),
        "addMember": lambda: client.update(key, lambda old: {**old, "new": 1}) and None,
        "countChanges": lambda: count_changes(key, value),
        "count": lambda: len(client.list(key, accept_stale=call.get("acceptStale"))),
        "copy": lambda: [client.put(value + name, entry.value) for name, entry in client.list(key).items()] and None,
        "refuseLossy": refuse_lossy,
        "countUnderLock": lambda: count_under_lock(key, value),
        "lockRepeatedly": lambda: lock_repeatedly(key, value),
        "holdUntilLost": lambda: hold_until_lost(key, ttl),
        "watch": lambda: caches.append(client.watch(key, lambda key, new: changes.append([key, new and new.value]),
                                                    accept_stale=call.get("acceptStale"))),
        "watchStates": lambda: caches.append(client.watch(key, record_state)),
        "states": states.copy,
        "snapshot": lambda: caches[0].snapshot(),
        "changeCopy": lambda: change_copy(key),
        "changes": changes.copy,
        "failed": lambda: caches[0].error is not None,
        "errorCode": lambda: getattr(caches[0].error, "code", None),
        "fork": lambda: os.fork() and os.wait()[1],  # The child takes the calls until "exit".
        "exit": lambda: os._exit(0),
        "close": lambda: caches[0].close(),
    }
    try:
        result = operations[call["op"]]()
    except dynakv.Error as raised:
        error = pickle.loads(pickle.dumps(raised))  # As a pool of processes does.
        result = name_of(error)
    print(json.dumps(result), flush=True)
