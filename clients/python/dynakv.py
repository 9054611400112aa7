# SPDX-License-Identifier: MIT
"""A client for DynaKV, with fail-over, locks and a watched cache. Times are seconds or a timedelta."""

import base64
import contextlib
import copy
import datetime
import decimal
import http.client
import json
import logging
import math
import os
import queue
import random
import re
import selectors
import socket
import ssl
import struct
import threading
import time
import uuid
import weakref
from typing import Any, Callable, NamedTuple
from urllib.parse import quote, urlencode, urlsplit

_IDLE_SECONDS = 30  # A node closes an idle connection after 75 seconds.
_HEARTBEAT_SECONDS = 2  # Of a watch.
_CHECK_SECONDS = 1.5  # A cache checks its node at the first event or heartbeat after this time.
_PAUSE_SECONDS_MIN = 0.05  # Between two refreshes of a cache. The pause doubles while changes keep coming.
_PAUSE_SECONDS_MAX = 1
_SETTLE_SECONDS = 4  # A cache lists all keys again if its events and its snapshots disagree on a key for this time.
_MEMBERS_SECONDS = 10  # A client in use asks for the members again after this time.
_SEARCH_SECONDS = 3  # The longest search for a node with a majority.
_SEARCH_PAUSE_SECONDS = 5  # After a search, calls that have their result do not search for this time.
_LOCK_POLL_SECONDS = 0.3  # The longest time between two attempts of a waiting client.
_LOCK_TURN_SECONDS = 2  # A client that has held a lock this long without a pause must make one.
_LOCK_PAUSE_SECONDS = 0.4  # Long enough for each waiting client to make an attempt.
_PAGE_KEYS_MAX = 1000
_LIST_ATTEMPTS = 5  # A list begins again if its snapshot ends.
_EVENTS_MAX = 1000  # Received, but not yet handled.
_ANSWER_BYTES_MAX = 32 << 20
_SNAPSHOT = {"DynaKV-Snapshot": "true"}
_LINES_TYPE = "application/x-ndjson"
_NO_LINGER = struct.pack("hh" if os.name == "nt" else "ii", 1, 0)
_TRANSPORT_ERRORS = (OSError, ValueError, http.client.HTTPException)


class Error(Exception):
    """A request failed. `code` is that of the REST API, or `unavailable` if no node answered.

    If an operation of a transaction has failed, `line` is its number, from 1, and `key` is its key.
    """

    line = key = None
    _is_stale = False

    def __init__(self, code, detail, status=503):
        super().__init__(code, detail, status)  # pickle calls the constructor with these arguments.
        self.code = code
        self.status = status

    def __str__(self):
        return ": ".join(map(str, self.args[:2]))


class Conflict(Error):
    """A condition did not hold, or a lock stayed taken. Nothing was changed."""


class OutOfBounds(Error):
    """The result of `add` would be outside its bounds. Nothing was changed."""


class OutcomeUnknown(Error):
    """The write may have taken effect, or may still do so."""


class LockLost(Error):
    """A lock was not held until the end of its block."""


class Entry(NamedTuple):
    value: Any
    version: str
    stale: bool = False  # Too few members have answered, so a recent write may be missing.


class Receipt(NamedTuple):
    """What a `put` or `delete` has achieved."""
    version: str
    copies: int  # The number of members that have stored the write.
    has_majority: bool  # Otherwise the loss of a node can lose the write.
    existed: bool  # Only of a delete. Without a majority, other members may have had the key.


class Raw(NamedTuple):
    """A value that is not JSON."""
    data: bytes
    content_type: str = "application/octet-stream"


def _seconds(duration):
    return duration.total_seconds() if isinstance(duration, datetime.timedelta) else duration


def _parse_fraction(text):
    """Returns a Decimal if a float would round the number."""
    number, exact = float(text), decimal.Decimal(text)
    return number if exact in (decimal.Decimal(repr(number)), decimal.Decimal(f"{number:.17g}")) else exact


def _from_json(text):
    return json.loads(text, parse_float=_parse_fraction)


def _to_json(value):
    """Unlike json.dumps(), writes a Decimal, and refuses to turn the name 1 into "1"."""
    if isinstance(value, dict):
        if not all(isinstance(name, str) for name in value):
            raise TypeError("the names in a JSON object must be strings")
        return "{" + ",".join(f"{_to_json(name)}:{_to_json(member)}" for name, member in value.items()) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(_to_json, value)) + "]"
    if isinstance(value, decimal.Decimal) and value.is_finite():
        return str(value)
    return json.dumps(value, allow_nan=False, ensure_ascii=False)


def _entry_of(row, page=None):
    is_raw = row.get("encoding") == "base64"
    value = Raw(base64.b64decode(row["value"]), row["content_type"]) if is_raw else row.get("value")
    return Entry(value, row["version"], "stale" in (page or row))


def _receipt_of(answer: dict) -> Receipt:
    return Receipt(answer["version"], answer["copies"], not answer["minority"], answer.get("existed", False))


def _version_of(entry: "Entry | None") -> str:
    return entry.version if entry else ""


def _is_unsure(answer: dict) -> bool:
    """The safety policy: a stale answer must not say that a key is missing, or that a list is complete."""
    return "stale" in answer and (answer.get("code") == "not_found" or "keys" in answer)


def _checked(answer: dict, accepts_stale: bool) -> "dict | None":
    """Applies the safety policy. Returns None for a missing key."""
    if _is_unsure(answer) and not accepts_stale:
        raise Error("stale", "no majority of the members answers, so keys may be missing or old; "
                             "to go on anyway, pass accept_stale=True")
    return None if answer.get("code") == "not_found" else answer


def _key_of(row):
    """Bytes that are not UTF-8 become surrogates, as in the names of files (PEP 383)."""
    return row["key"] if "key" in row else base64.b64decode(row["key_b64"]).decode(errors="surrogateescape")


def _target(path, ttl=None, **query):
    query["ttl"] = ttl if ttl in (None, "keep") else math.ceil(_seconds(ttl))
    given = {name: value for name, value in query.items() if value is not None}
    return path + "?" + urlencode(given, quote_via=quote, errors="surrogateescape")


def _key_target(key, **query):
    # Proxies change keys such as "a/../b" in a path.
    return _target("/key", k64=base64.urlsafe_b64encode(key.encode(errors="surrogateescape")).rstrip(b"="), **query)


def _first_key_target(prefix: str) -> str:
    return _target("/v1/keys", prefix=prefix, limit=1)


def _conditions(if_version, if_absent=False):
    headers = {} if if_version is None else {"If-Match": f'"{if_version}"'}
    return {**headers, "If-None-Match": "*"} if if_absent else headers


def _line_of(key: str, if_version=None, if_absent=False, ttl=None, **members) -> str:
    """Returns an operation of a transaction as a line of a batch. The node refuses members that it does not know."""
    options = {"if_match": if_version, "if_none_match": "*" if if_absent else None,
               "ttl": ttl and math.ceil(_seconds(ttl)), **members}
    line = {name: value for name, value in options.items() if value is not None or name == "value"}
    if isinstance(line.get("value"), Raw):
        raw = line.pop("value")
        line.update(value_b64=base64.b64encode(raw.data).decode(), content_type=raw.content_type)
    return _to_json({**line, "key_b64": base64.b64encode(key.encode(errors="surrogateescape")).decode()}) + "\n"


def _refusal_of(status, body):
    problem = json.loads(body) if body.startswith(b"{") else {}  # A proxy may answer with HTML.
    if "request_id" not in problem:
        raise ValueError(f"status {status} did not come from a node")
    kind = OutcomeUnknown if problem.get("outcome") == "unknown" else Conflict if status == 412 else Error
    if problem.get("code") == "out_of_bounds":
        kind = OutOfBounds
    refusal = kind(problem.get("code"), problem.get("detail"), status)
    refusal.line = problem.get("line")
    return refusal


def _is_open(connection):
    with selectors.DefaultSelector() as selector:
        selector.register(connection.sock, selectors.EVENT_READ)
        return not selector.select(0)


def _events_of(stream):
    """Yields the name and the data of each server-sent event. Both are empty for a heartbeat."""
    name, data = "", b""
    while (line := stream.readline(_ANSWER_BYTES_MAX)).endswith(b"\n"):
        if line.startswith(b"event:"):
            name = line[6:].strip().decode()
        elif line.startswith(b"data:") and len(data) < _ANSWER_BYTES_MAX:
            data += line[5:]
        elif line == b"\n":
            yield name, _from_json(data or "{}")
            name, data = "", b""
    raise ValueError("the watch has ended")


class _Events:
    """Reads a watch in a thread, because a response cannot be read again after a timeout."""

    def __init__(self, sock: socket.socket, stream: http.client.HTTPResponse) -> None:
        self._socket, self._queue, self._end = sock, queue.Queue(_EVENTS_MAX), None
        threading.Thread(target=self._read, args=[stream], daemon=True).start()

    def take(self, seconds: "float | None") -> "tuple[str, dict]":
        """Returns the next event, or a heartbeat if none comes in time."""
        try:
            event = self._queue.get(timeout=seconds)
        except queue.Empty:
            return "", {}
        if isinstance(event, Exception):
            self._end = event
            raise event
        return event

    def close(self) -> None:
        """Returns when the thread has stopped reading."""
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        with contextlib.suppress(Exception):
            while not self._end:
                self.take(None)

    def _read(self, stream: http.client.HTTPResponse) -> None:
        try:
            for event in _events_of(stream):
                self._queue.put(event)
        except Exception as error:
            self._queue.put(error)


_sockets, _caches = weakref.WeakSet(), weakref.WeakSet()
_update_turns = weakref.WeakValueDictionary()  # A lock for each key that a thread updates.


def _after_fork():
    """A child has no threads of its parent, and must not use its parent's connections."""
    for sock in list(_sockets):
        with contextlib.suppress(OSError):
            os.close(sock.detach())
    _update_turns.clear()
    for cache in list(_caches):
        cache._start(None)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)


class _Limit(NamedTuple):
    """The time that a call has. A node may be silent for a third of it."""
    seconds: float
    deadline: float

    @classmethod
    def of(cls, seconds):
        return cls(seconds, time.monotonic() + seconds)

    def left(self):
        return max(0, self.deadline - time.monotonic())

    def silence(self):
        if not (left := self.left()):
            raise TimeoutError("timed out")
        return min(self.seconds / 3, left)


def _read_access_file(path):
    """Returns the token, the addresses of the nodes, and the whole text."""
    with open(path, "rb") as file:  # It is ASCII, to which Windows can add a byte order mark and zero bytes.
        text = file.read().decode("ascii", "ignore").replace("\0", "")
    found = re.match(r"\s*Authorization: Bearer (\S+)\s+DynaKV-Nodes: (.*\S)", text, re.IGNORECASE)
    if not found:
        raise ValueError(f"{path} was not made by `dynakv token`")
    return found[1], found[2].split(", "), text


class _Token:
    """The token that all nodes of a client share. `path` is its access file, if it has one."""

    def __init__(self, text):
        self.text, self.path = text and text.strip(), None

    def reload(self):
        """Reads the access file again and returns the token. A missing or damaged file changes nothing."""
        if self.path:
            with contextlib.suppress(OSError, ValueError):
                self.text = _read_access_file(self.path)[0]
        return self.text


class _Node:
    """An address with its idle connections. The methods make one attempt."""

    def __init__(self, url, headers, token, tls, tls_name):
        self.url, self._parts, self._headers, self._token = url, urlsplit(url), headers, token
        self._tls, self._tls_name = tls, tls_name or self._parts.hostname
        self._idle = []

    def open(self, limit, *request):
        """Sends a request. Returns the socket, the connection and the response, whose status is 200.

        After a 401, it repeats the request once if the access file has another token.
        """
        token = self._token.text
        try:
            return self._open_with(token, limit, *request)
        except Error as error:
            if error.status != 401 or (renewed := self._token.reload()) == token:
                raise
        return self._open_with(renewed, limit, *request)

    def _open_with(self, token, limit, method, target, body=None, headers=None):
        authorization = {"Authorization": f"Bearer {token}"} if token else {}
        connection = None
        try:
            connection = self._take_idle() or self._connect(limit)
            (sock := connection.sock).settimeout(limit.silence())
            connection.request(method, target, body, {**authorization, **self._headers, **(headers or {})})
            if (response := connection.getresponse()).status == 200:
                return sock, connection, response
            refusal = _refusal_of(response.status, self._read(limit, sock, connection, response))
        except _TRANSPORT_ERRORS as error:
            raise self._failure(connection, method, error) from error
        refusal._is_stale = bool(response.getheader("DynaKV-Stale"))
        if refusal.status in (421, 503):
            self.close()  # Behind a load balancer, a new connection can lead to another node.
        raise refusal

    def send(self, limit, method, *request):
        """Returns the JSON of the answer, with the marks of its headers. A missing key is an answer too."""
        try:
            sock, connection, response = self.open(limit, method, *request)
        except Error as error:
            if error.code == "not_found" and not error.line:
                return {"code": error.code, "stale": True} if error._is_stale else {"code": error.code}
            raise
        try:
            body = self._read(limit, sock, connection, response)
            if response.getheader("Content-Type") == _LINES_TYPE:
                answer = {"lines": [_from_json(line) for line in body.splitlines()]}
            else:
                answer = {} if body.strip() == b"ok" else _from_json(body)
        except _TRANSPORT_ERRORS as error:
            raise self._failure(connection, method, error) from error
        if snapshot := response.getheader("DynaKV-Snapshot"):
            answer["snapshot"] = snapshot
        if counts := re.search(r"replicas=(\d+)/(\d+)", response.getheader("DynaKV-Durability", "")):
            return {**answer, "copies": int(counts[1]), "minority": 2 * int(counts[1]) <= int(counts[2])}
        return {**answer, "stale": True} if response.getheader("DynaKV-Stale") else answer

    def problem(self, limit: _Limit, prefix: str) -> "Error | None":
        """Returns why the node may lack recent writes of a prefix, or None."""
        try:
            if "stale" in self.send(limit, "GET", _first_key_target(prefix)):
                self.close()  # Behind a load balancer, a new connection can lead to another node.
                return Error("stale", f"{self.url} reaches too few members, so keys may be missing or old")
            self.send(limit, "GET", "/readyz?reads&current")
        except Error as error:
            return error
        return None

    def close(self):
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop()[0].close()

    def _take_idle(self):
        with contextlib.suppress(IndexError):
            while True:
                connection, used, process = self._idle.pop()
                if process == os.getpid() and time.monotonic() - used < _IDLE_SECONDS and _is_open(connection):
                    return connection
                connection.close()

    def _connect(self, limit):
        is_secure = self._parts.scheme == "https"
        connection = http.client.HTTPConnection(self._parts.hostname, self._parts.port or (443 if is_secure else 80),
                                                timeout=limit.silence())
        connection.connect()
        # Closing drops unsent data, so an abandoned write does not arrive later.
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
        if is_secure:
            connection.sock = self._tls.wrap_socket(connection.sock, server_hostname=self._tls_name)
        _sockets.add(connection.sock)
        return connection

    def _read(self, limit, sock, connection, response):
        body = bytearray()
        with response:
            while response.length != 0 and not response.isclosed():
                sock.settimeout(limit.silence())
                body += response.read1(1 << 16)
                if len(body) > _ANSWER_BYTES_MAX:
                    raise ValueError("the answer is too large")
            if response.length:
                raise ValueError("the answer is incomplete")
        if connection.sock:
            self._idle.append((connection, time.monotonic(), os.getpid()))
        return body

    def _failure(self, connection, method, error):
        if connection:
            connection.close()
        self.close()
        return (OutcomeUnknown if connection and method != "GET" else Error)("unavailable", f"{self.url}: {error}")


class Client:
    """Uses one node until it fails, then the next one. Threads and forked processes can share a client.

    `timeout` limits each call. With the id of a `cluster`, the client refuses nodes of other clusters.
    """

    def __init__(self, nodes=("http://127.0.0.1:6660",), *, token=None, tls=None, tls_name=None, timeout=15,
                 cluster=None):
        if not nodes or any(urlsplit(url).scheme not in ("http", "https") for url in nodes):
            raise ValueError("nodes must be a list of addresses such as http://127.0.0.1:6660")
        self._token = _Token(token)
        headers = {"DynaKV-Cluster": cluster.strip()} if cluster else {}
        is_secure = any(urlsplit(url).scheme == "https" for url in nodes)
        self._tls = tls or (ssl.create_default_context() if is_secure else None), tls_name
        self._timeout = _seconds(timeout)
        self._given = [_Node(url, headers, self._token, *self._tls) for url in nodes]
        self._route = self._given  # The order of the attempts.
        self._place = 0  # Where in the route the next call begins.
        self._informant = None  # The node that has named the members.
        self._members_due = 0  # When to ask for them again.
        self._search_due = 0  # When to look for a node with a majority again.
        self._lock_turns = {}  # For each lock that was just released: when, and how long it was held since a pause.

    @classmethod
    def from_access_file(cls, path, nodes=None, **options):
        """Takes token, certificate and nodes from a file of `dynakv token`. Reads the token again after a 401."""
        token, addresses, text = _read_access_file(path)
        # All nodes share this name, so translated addresses work.
        client = cls(nodes or ["https://" + address for address in addresses], token=token,
                     tls=ssl.create_default_context(cadata=text), tls_name="node.dynakv.internal", **options)
        client._token.path = os.path.abspath(path)  # The program may change its directory later.
        return client

    def get(self, key, *, r=None, accept_stale=False):
        """Returns an Entry, or None if the key does not exist.

        Raises an Error with the code `stale` if no majority confirms that it is missing, unless you accept that.
        """
        return self._get(None, key, r, accept_stale)

    def put(self, key, value, *, ttl=None, w=None, if_version=None, if_absent=False, receipt=False):
        """Stores a value that JSON can hold, or Raw bytes. `ttl` is rounded up to seconds.

        Returns the version. With `receipt`, it returns a Receipt, which has the number of copies too.
        """
        stored = self._put(None, key, value, _conditions(if_version, if_absent), ttl=ttl, w=w)
        return _receipt_of(stored) if receipt else stored["version"]

    def delete(self, key, *, w=None, if_version=None, receipt=False):
        """Deletes a key and returns whether it existed. With `receipt`, it returns a Receipt."""
        deleted = self._request(None, key, "DELETE", _key_target(key, w=w), None, _conditions(if_version))
        return _receipt_of(deleted) if receipt else deleted["existed"]

    def touch(self, key, ttl, *, if_version=None):
        """Lets a key expire `ttl` from now. Returns whether the key exists."""
        target = _key_target(key, ttl=ttl)
        return self._request(None, key, "PATCH", target, None, _conditions(if_version), is_repeatable=True) is not None

    def add(self, key, amount=1, *, min=None, max=None, ttl=None, if_version=None):
        """Adds to a counter of 64 bits and returns its new value. A missing counter is 0.
        `ttl` applies only when the call creates the counter.

        Raises OutOfBounds if the result would be below `min` or above `max`.
        """
        target = _key_target(key, add=amount, min=min, max=max, ttl=ttl)
        return self._request(None, key, "POST", target, None, _conditions(if_version))["value"]

    def merge(self, key, patch, *, ttl=None, if_version=None):
        """Applies a JSON merge patch (RFC 7396) and returns the new Entry. Without `ttl`, the expiry stays.

        Raises an Error with the code `not_found` if the key does not exist, and `not_an_object` if the value or the
        patch is not a JSON object.
        """
        headers = {**_conditions(if_version), "Content-Type": "application/merge-patch+json"}
        merged = self._request(None, key, "PATCH", _key_target(key, ttl=ttl), _to_json(patch).encode(), headers)
        if merged is None:
            raise Error("not_found", "There is no value under this key.", 404)
        return _entry_of(merged)

    def update(self, key, change, *, ttl=None):
        """Stores and returns `change(old value or None)`. Starts again if another client wrote in between."""
        limit, turn = _Limit.of(self._timeout), _update_turns.setdefault(key, threading.RLock())
        if not turn.acquire(timeout=limit.left()):
            raise Error("unavailable", "other updates of this key took too long; nothing was sent")
        try:
            while True:
                old = self._get(limit, key, "quorum")
                value = change(old and old.value)
                try:
                    self._put(limit, key, value, _conditions(old and old.version, not old),
                              ttl="keep" if old and ttl is None else ttl)
                    return value
                except Conflict:
                    if limit.left() < limit.seconds / 3:  # A write that runs out of time has an unknown outcome.
                        raise
                time.sleep(random.uniform(0, 0.05))
        finally:
            turn.release()

    def transaction(self, operations, *, r=None, w=None):
        """Runs operations such as {"op": "put", "key": "a", "value": 1} in their order, all or none of them.

        `op` is get, put, delete, add, merge or check. The other members are the arguments of those methods, and a
        check has `if_version` or `if_absent`. Returns an Entry for each operation, or None if a get or a check finds
        no key. Only get, add and merge return a value. If an operation fails, the Error has its `line` and `key`.
        """
        if not (operations := [*operations]):
            return []
        body = "".join(_line_of(**each) for each in operations).encode()
        only_reads = all(each.get("op") in ("get", "check") for each in operations)
        # A node takes more time for a large transaction, and may be silent for a third of the limit.
        limit = _Limit.of(self._timeout + 0.003 * (len(operations) + len(body) / 1000))
        try:
            answer = self._request(limit, operations[0]["key"], "POST", _target("/v1/batch", atomic="true", r=r, w=w),
                                   body, {"Content-Type": _LINES_TYPE}, is_repeatable=only_reads)
        except Error as error:
            error.key = error.line and operations[error.line - 1]["key"]
            raise
        lines = [line for line in (answer or {}).get("lines", []) if line["status"] in (200, 404)]
        if len(lines) != len(operations):
            raise OutcomeUnknown("unavailable", "the response lacks the result of an operation")
        return [_entry_of({"value": None, **line}) if "version" in line else None for line in lines]

    def list(self, prefix="", *, accept_stale=False):
        """Returns a dictionary with an Entry for each key that begins with `prefix`, from one snapshot.

        Each page has its own timeout.
        Raises an Error with the code `stale` if keys may be missing, unless you accept that.
        """
        return _list(prefix, lambda target: self._request(None, prefix, "GET", target, None, _SNAPSHOT,
                                                          accepts_stale=accept_stale)).entries

    def watch(self, prefix="", on_change=None, *, accept_stale=False):
        """Returns a loaded Cache. It calls `on_change(key, Entry or None)` for each key, then for each change.

        Like `list`, it raises an Error with the code `stale` if keys may be missing, unless you accept that.
        """
        self._request(None, prefix, "GET", _first_key_target(prefix), accepts_stale=accept_stale)
        return Cache(self, prefix, on_change, accept_stale)

    @contextlib.contextmanager
    def lock(self, key, *, ttl=15, wait=None, holder=None):
        """Holds a Lock during a `with` block. Others get it `ttl` after this process has died.

        Raises Conflict if the lock is still taken after `wait`, and LockLost at the end of the block if it was lost.
        A client that takes a lock again and again pauses every two seconds, so that others get it too.
        """
        lock = Lock(self, key, math.ceil(_seconds(ttl)))
        lock._acquire(holder or socket.gethostname(), math.inf if wait is None else _seconds(wait))
        try:
            yield lock
            if not lock.is_held:
                raise LockLost("lock_lost", f"the lock {key} was lost")
        finally:
            lock._release()

    def close(self):
        """Closes the idle connections."""
        for node in self._route:
            node.close()

    def _get(self, limit, key, r, accepts_stale=False):
        found = self._request(limit, key, "GET", _key_target(key, meta="true", r=r), accepts_stale=accepts_stale)
        return found and _entry_of(found)

    def _put(self, limit, key, value, headers, **query):
        if isinstance(value, Raw):
            body, headers, query["raw"] = value.data, {**headers, "Content-Type": value.content_type}, "true"
        else:
            body = _to_json({"value": value}).encode()
        return self._request(limit, key, "PUT", _key_target(key, **query), body, headers)

    def _request(self, limit, key, method, target, body=None, headers=None, is_repeatable=False, accepts_stale=False):
        """Returns the answer, or None for a missing key. Leaves a node without a majority. `key` can be a prefix."""
        def attempt(node, limit):
            return node.send(limit, method, target, body, headers)

        if any(re.search("[^ -~]", text) for text in (headers or {}).values()):
            raise ValueError(f"a header cannot hold this text: {headers!r}")
        limit = limit or _Limit.of(self._timeout)
        answer = self._call(limit, attempt, is_repeatable)
        may_search = time.monotonic() >= self._search_due or (_is_unsure(answer) and not accepts_stale)
        has_moved = ("stale" in answer or answer.get("minority")) and may_search and self._find_majority(limit, key)
        if has_moved and method == "GET":
            answer = self._call(limit, attempt)
        return _checked(answer, accepts_stale)

    def _find_majority(self, limit: _Limit, prefix: str) -> bool:
        """Makes the next call begin at a node that has a majority. Returns whether there is one."""
        self._search_due = time.monotonic() + _SEARCH_PAUSE_SECONDS
        limit, route = _Limit.of(min(_SEARCH_SECONDS, limit.left() / 2)), self._route
        nodes = list(dict.fromkeys(route))
        for node in [route[self._place % len(route)], *random.sample(nodes, len(nodes))]:
            if not node.problem(limit, prefix):
                self._place = route.index(node)
                return True
        return False

    def _call(self, limit, attempt, is_repeatable=False):
        """Applies the retry rule of clients/README.md to `attempt(node, limit)`."""
        limit, pause, failure = limit or _Limit.of(self._timeout), 0.01, None
        route, place = self._route, self._place
        while True:
            node = route[place % len(route)]
            try:
                result = attempt(node, limit)
                break
            except Error as error:
                if error.status != 503 and error.code != "other_cluster":
                    raise
                # A node that reports an unknown outcome is up. The next one may be the cause.
                step = 0 if isinstance(error, OutcomeUnknown) and error.code == "too_few_replicas" else 1
                if self._place == place:
                    self._place = place + step
                if isinstance(error, OutcomeUnknown) and not is_repeatable:
                    raise
                # The answer of a node says more than a dead address.
                if not isinstance(failure, OutcomeUnknown) and (
                        not failure or isinstance(error, OutcomeUnknown) or error.code != "unavailable"):
                    failure = error
            time.sleep(min(random.uniform(pause / 2, pause), limit.left()))
            if limit.left() < limit.seconds / 12:
                raise failure
            place, pause = place + step, min(2 * pause, 0.5)
        if failure and route is self._route:
            self._place = place
        if node is not self._informant or self._are_members_due():
            self._learn_members(node, limit)
        return result

    def _are_members_due(self):
        return time.monotonic() >= self._members_due

    def _learn_members(self, informant, limit):
        """Each member follows the given nodes in the route: behind a load balancer, no member may be reachable."""
        self._informant, self._members_due = informant, time.monotonic() + _MEMBERS_SECONDS
        try:
            status = informant.send(limit, "GET", "/v1/cluster")
            members = sorted(status["members"], key=lambda each: (each["self"], each["state"] != "alive"))
            urls = [f"{urlsplit(informant.url).scheme}://{each['address']}" for each in members
                    if each["state"] != "left"]
            headers = {"DynaKV-Cluster": status["cluster_id"]}
        except (Error, KeyError, TypeError):
            return
        known = {node.url: node for node in [*self._route, informant]
                 if node in self._given or node._headers == headers}  # A restore gives the cluster a new id.
        learned = [known.get(url) or _Node(url, headers, self._token, *self._tls) for url in urls if len(urls) > 1]
        route = [node for member in learned if member not in self._given for node in (*self._given, member)]
        self._route = route or self._given
        self._place = self._route.index(informant) if informant in self._route else 0


class _Listing(NamedTuple):
    entries: "dict[str, Entry | None]"  # None is a deleted key.
    snapshot: "str | None"  # Its id, if the node gave one.
    changes_only: bool


def _list(prefix: str, read_page: Callable[[str], dict], since: "str | None" = None) -> _Listing:
    """With the id of an earlier snapshot, the node may list only the changes."""
    for _ in range(_LIST_ATTEMPTS - 1):
        try:
            return _list_once(prefix, read_page, since)
        except Error as error:
            if error.code != "snapshot_ended":
                raise
    return _list_once(prefix, read_page, since)


def _list_once(prefix: str, read_page: Callable[[str], dict], since: "str | None") -> _Listing:
    entries, start = {}, {"changed_since": since}
    while True:
        page = read_page(_target("/v1/keys", prefix=prefix, values="true", limit=_PAGE_KEYS_MAX, **start))
        entries.update((_key_of(row), _entry_of(row, page)) for row in page["keys"])
        entries.update((_key_of(row), None) for row in page.get("deleted", []))
        if not page.get("next"):
            return _Listing(entries, page.get("snapshot"), page.get("changes_only", False))
        start = {"after": page["next"]}


class Lock:
    """A lock that a thread renews. `token` is the fencing token: each later holder has a greater one."""

    def __init__(self, client, key, ttl):
        self.token = None
        self._client, self._key, self._ttl = client, key, ttl
        self._held_until = 0
        self._turn_start = 0
        self._released = threading.Event()

    @property
    def is_held(self):
        """Becomes False for good before another client can take the lock. Stop the work then."""
        if time.monotonic() >= self._held_until:
            self._released.set()
        return not self._released.is_set()

    def _acquire(self, holder, wait):
        """Only a read that shows this client's id counts, so an unknown outcome needs no special care."""
        mine, deadline = {"holder": holder, "id": uuid.uuid4().hex}, time.monotonic() + wait
        self._pause_after_full_turn()
        while True:
            entry = self._client.get(self._key, r="quorum")
            with contextlib.suppress(Conflict, OutcomeUnknown):
                if entry is None:
                    self._turn_start = time.monotonic()
                    self._client.put(self._key, mine, ttl=self._ttl, if_absent=True)
                elif entry.value == mine:
                    self.token = entry.version
                    self._renew(None)
                    if time.monotonic() < self._held_until:
                        self._continue_turn()
                        return threading.Thread(target=self._keep, daemon=True).start()
            if entry and entry.value != mine:
                if time.monotonic() >= deadline:
                    raise Conflict("lock_taken", f"the lock {self._key} is taken", 412)
                time.sleep(random.uniform(0.05, _LOCK_POLL_SECONDS))

    def _pause_after_full_turn(self):
        released, held = self._client._lock_turns.get(self._key, (0, 0))
        if held >= _LOCK_TURN_SECONDS:
            time.sleep(max(0, released + _LOCK_PAUSE_SECONDS - time.monotonic()))

    def _continue_turn(self):
        """Counts the time of the previous holds too, unless there was a pause or their turn is over."""
        released, held = self._client._lock_turns.pop(self._key, (0, 0))
        if held < _LOCK_TURN_SECONDS and self._turn_start - released < _LOCK_PAUSE_SECONDS:
            self._turn_start -= held

    def _record_turn(self):
        turns, now = self._client._lock_turns, time.monotonic()
        for key, (released, _) in turns.copy().items():
            if now - released >= _LOCK_PAUSE_SECONDS:
                turns.pop(key, None)
        turns[self._key] = now, now - self._turn_start

    def _renew(self, limit):
        sent = time.monotonic()
        self._send(limit, "PATCH", ttl=self._ttl)
        self._held_until = sent + 0.7 * self._ttl  # The rest is the time to stop the work.

    def _keep(self):
        with contextlib.suppress(Error):
            # A renewal begins after a fifth of the TTL.
            while not self._released.wait(self._held_until - self._ttl / 2 - time.monotonic()) and self.is_held:
                self._renew(_Limit.of(self._held_until - time.monotonic()))
        self._released.set()

    def _release(self):
        self._released.set()
        with contextlib.suppress(Error):  # The lock then expires.
            self._send(None, "DELETE")
        self._record_turn()

    def _send(self, limit, method, **query):
        target = _key_target(self._key, **query)
        self._client._request(limit, self._key, method, target, None, _conditions(self.token), is_repeatable=True)


class Cache:
    """A copy of all keys with a prefix, which a thread keeps current. A forked process gets a thread of its own.

    `error` is None, or says why the values may be old. The cache recovers by itself.
    """

    # The entries are a snapshot, and an event is only a reason to ask for the changes since then. Even the event of a
    # plain write can carry a part of a transaction, if that write has built on it.
    def __init__(self, client, prefix, on_change, accepts_stale):
        self.error = None
        self._client, self._prefix, self._on_change = client, prefix, on_change
        self._entries = {}
        self._cluster = None  # The id of the cluster that the entries were listed from.
        self._awaited = None  # An old key that a new cluster lacks. While there is one, the entries do not change.
        self._snapshot = None  # The id of the last listing. Without one, events are applied key by key.
        self._missing = {}  # The name and the data of the newest event of each key, if the entries lack its change.
        self._unsettled = {}  # For each key on which events and entries disagree: when to list all keys again.
        self._refreshed, self._pause = -math.inf, _PAUSE_SECONDS_MIN  # The end of the last refresh, and its pause.
        self._accepts_stale = accepts_stale
        self._is_loaded = self._is_closed = False
        self._socket = None
        self._start(client._call(None, self._open))
        _caches.add(self)

    def get(self, key, default=None):
        """Returns a copy of a value, from memory."""
        entry = self._entries.get(key)
        return copy.deepcopy(entry.value) if entry else default

    def snapshot(self):
        """Returns a dictionary of all keys, with copies of their values. Use it for keys that change together."""
        return {key: copy.deepcopy(entry.value) for key, entry in self._entries.copy().items()}

    def close(self):
        """Stops watching."""
        self._is_closed = True
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)

    def _start(self, watch):
        threading.Thread(target=self._run, args=[watch, os.getpid()], daemon=True).start()

    def _run(self, watch, process):
        while not self._is_closed and process == os.getpid():  # With gevent, a fork copies this thread.
            try:
                self._follow(*(watch or self._client._call(None, self._open)))
            except Exception as error:
                if getattr(error, "status", 0) == 401 and getattr(self.error, "status", 0) != 401:
                    logging.getLogger("dynakv").warning("the cache keeps old values: %s", error)
                self.error = error
                time.sleep(random.uniform(0.1, 1))
            watch = None

    def _open(self, node, limit):
        """The watch begins before the listing, so no change is missed."""
        target = _target("/v1/watch", prefix=self._prefix, values="true", after="list", heartbeat=_HEARTBEAT_SECONDS)
        sock, connection, stream = node.open(limit, "GET", target)
        self._socket = sock
        with contextlib.ExitStack() as ends:
            ends.callback(connection.close)
            ends.callback(stream.close)
            sock.settimeout(3 * _HEARTBEAT_SECONDS)
            problem = self._problem_of(node)
            if not problem or not self._is_loaded:
                problem = self._load(node, accepts_stale=bool(problem) and self._accepts_stale) or problem
            self.error = problem
            return node, sock, stream, ends.pop_all()

    def _follow(self, node, sock, stream, ends):
        """Follows the events. Returns if the node may lack writes, and another node does not."""
        checked = time.monotonic()
        with ends, contextlib.closing(_Events(sock, stream)) as events:
            while not self._is_closed:
                name, event = events.take(self._seconds_to_refresh())
                if name == "reset":
                    self.error = Error("reset", "changes are missing until the next listing")
                elif name in ("put", "delete", "expire") and not self._awaited:
                    self._note(name, event)
                if self._seconds_to_refresh() == 0:
                    self._refresh(node)
                if (self.error.code == "stale") if self.error else not self._snapshot:
                    self._apply_missing(node)
                if time.monotonic() - checked < _CHECK_SECONDS:
                    continue
                is_proven = self._snapshot and not self.error and self._refreshed > checked  # By a recent snapshot.
                if not is_proven and (problem := self._problem_of(node)):
                    self.error = problem
                    route = self._client._route
                    if not self._problem_of(route[place := random.randrange(len(route))]):
                        self._client._place = place
                        return
                elif self._needs_load(node):
                    self.error = self._load(node)
                elif self._client._are_members_due():
                    self._client._learn_members(node, _Limit.of(self._client._timeout))
                checked = time.monotonic()

    def _ask(self, node, target, headers=None, accepts_stale=False):
        return _checked(node.send(_Limit.of(self._client._timeout), "GET", target, None, headers), accepts_stale)

    def _problem_of(self, node):
        return node.problem(_Limit.of(self._client._timeout), self._prefix)

    def _is_restored(self, node: _Node, headers: dict) -> bool:
        return self._ask(node, _target("/v1/restored", prefix=self._prefix), headers).get("restored", False)

    def _needs_load(self, node: _Node) -> bool:
        """A write that was still under way can fail after a snapshot or an event has shown it."""
        if self.error or min(self._unsettled.values(), default=math.inf) <= time.monotonic():
            return True
        return not self._snapshot and "snapshot" in self._ask(node, _first_key_target(self._prefix), _SNAPSHOT, True)

    def _load(self, node, accepts_stale=False):
        """Replaces the entries. Keeps them and returns an Error while a new cluster waits for its restore."""
        self._missing, self._unsettled = {}, {}
        cluster = self._ask(node, "/v1/cluster").get("cluster_id")
        headers = {"DynaKV-Cluster": cluster} if cluster else {}
        waiting = Error("new_cluster", f"{node.url} belongs to a new cluster that lacks keys; waiting for its restore")
        # The listing must begin after the end of the restore.
        is_new = self._entries and cluster != self._cluster and not self._is_restored(node, headers)
        if is_new and self._awaited and not self._ask(node, _key_target(self._awaited), headers):
            return waiting
        listing = self._list(node, cluster, accepts_stale=accepts_stale)
        # A restore writes the greatest key last.
        self._awaited = max(self._entries.keys() - listing.entries.keys(), default=None) if is_new else None
        if self._awaited:
            return waiting
        self._adopt(listing)
        self._cluster, self._is_loaded = cluster, True

    def _list(self, node: _Node, cluster: "str | None", since: "str | None" = None,
              accepts_stale: bool = False) -> _Listing:
        headers = {**_SNAPSHOT, "DynaKV-Cluster": cluster} if cluster else _SNAPSHOT
        return _list(self._prefix, lambda target: self._ask(node, target, headers, accepts_stale), since)

    def _version(self, key: str) -> str:
        return _version_of(self._entries.get(key))

    def _note(self, name: str, event: dict) -> None:
        """Compares an event with the entries. Applies only an expiry, which a list of changes lacks."""
        key, version = _key_of(event), event["version"]
        if key in self._missing and version < self._missing[key][1]["version"]:
            return
        self._missing.pop(key, None)
        if name == "expire" and version == self._version(key):
            self._change({key: None})
        if self._version(key) == (version if name == "put" else ""):
            self._unsettled.pop(key, None)
            return
        self._unsettled.setdefault(key, time.monotonic() + _SETTLE_SECONDS)
        if version >= self._version(key):
            self._missing[key] = name, event

    def _seconds_to_refresh(self) -> "float | None":
        """Returns None if no refresh is wanted. Hurries before the changes outgrow a page."""
        if not self._missing or not self._snapshot or self.error:
            return None
        pause = self._pause if len(self._missing) < _PAGE_KEYS_MAX / 2 else _PAUSE_SECONDS_MIN
        return max(0, self._refreshed + pause - time.monotonic())

    def _refresh(self, node: _Node) -> None:
        """Moves on to a new snapshot. That can lack a write which is under way, so its event stays missing."""
        is_busy = time.monotonic() - self._refreshed < 2 * self._pause
        self._pause = min(2 * self._pause, _PAUSE_SECONDS_MAX) if is_busy else _PAUSE_SECONDS_MIN
        try:
            listing = self._list(node, self._cluster, self._snapshot)
        except Error as error:
            if error.status != 503:
                raise
            self.error = error
            return
        # To keep only the newer values of the last snapshot could split a transaction.
        if not any(entry and entry.version < self._version(key) for key, entry in listing.entries.items()):
            self._unsettled.update(dict.fromkeys(self._adopt(listing), time.monotonic() + _SETTLE_SECONDS))
            for name, event in [*self._missing.values()]:
                self._note(name, event)
        self._refreshed = time.monotonic()

    def _apply_missing(self, node: _Node) -> None:
        """Goes on without a snapshot. Without a majority, transactions wait for the next listing."""
        missing, self._missing = self._missing, {}
        for key, (name, event) in missing.items():
            if self.error and event.get("transaction"):
                continue
            found = event if name == "put" else None
            if found and "value" not in found:
                try:
                    found = self._ask(node, _key_target(key, meta="true"), {"DynaKV-At-Least": event["version"]}, True)
                except Error as error:
                    if error.code != "large_collection":
                        raise
            self._unsettled.pop(key, None)
            self._change({key: found and _entry_of(found)})

    def _adopt(self, listing: _Listing) -> "list[str]":
        self._snapshot = listing.snapshot
        unlisted = {} if listing.changes_only else dict.fromkeys(self._entries)
        return self._change({**unlisted, **listing.entries})

    def _change(self, changes: "dict[str, Entry | None]") -> "list[str]":
        """Makes all changes before it reports the first one. Returns the keys that have changed."""
        if self._is_closed:
            return []
        changed = [key for key, entry in changes.items() if _version_of(entry) != self._version(key)]
        entries = self._entries.copy() if len(changes) > 1 else self._entries  # Other threads read without a lock.
        for key, entry in changes.items():
            if entry:
                entries[key] = entry
            else:
                entries.pop(key, None)
        self._entries = entries
        for key in changed:
            self._report(key, changes[key])
        return changed

    def _report(self, key, entry):
        try:
            if self._on_change and not self._is_closed:
                self._on_change(key, copy.deepcopy(entry))
        except Exception:
            logging.getLogger("dynakv").exception("on_change failed")
