# SPDX-License-Identifier: GPL-3.0-or-later
"""A client for DynaKV with fail-over, safe retries and a watched cache. Keys are text, and values are JSON."""

import base64
import contextlib
import http.client
import json
import logging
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
import weakref
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode, urlsplit

_ANSWER_SECONDS = 5  # A node gives up after 3 seconds.
_SILENCE_SECONDS = 10  # A watch asks for a heartbeat every 2 seconds.
_IDLE_SECONDS = 30  # A node closes an idle connection after 75 seconds.
_CHECK_SECONDS = 3
_PATIENCE_SECONDS = 0.25  # For a probe or an address, before the next one is tried (RFC 8305).
_PROBE_PAUSE_SECONDS = 1  # Between the starts of two probes of a node that does not answer.
_POLL_SECONDS = 0.01
_REPEATS_PER_SECOND = 10  # Of all calls together. Each served call allows one more.
_RECONNECT_SECONDS = 0.25  # Refusals close the idle connections to a node at most once in that time.
_SLOW_SECONDS = 0.5
_STALE_SECONDS = 1.8  # After a look-up has run for that long, new connections use the last addresses.
_RECHECK_SECONDS = 30  # For that long after such a look-up, they do not wait at all.
_PREFETCH_DELAY_SECONDS = 1  # A client that is used for longer looks up the names of the other nodes too.
_PREFETCH_SECONDS = 30
_MEMBER_TRIES_MAX = 32
_ADDRESSES_MAX = 16  # Of one name.
_NODES_TRIED_MIN = 6  # Also after the time is up: an access file can name two networks.
_REREADS_MAX = 60  # How often a key is read again if it is missing after its `put`.
_SOON_SECONDS = 10  # The clock of this machine may be behind.
_UPLOAD_BYTES_PER_SECOND = 16_000  # A socket does not tell how far an upload is, so allow for a slow line.
_ANSWER_BYTES_MAX = 32 << 20
_BATCH_KEYS_MAX = 500
_EVENT_BYTES_MAX = 64 << 10
_EVENTS_WAITING_MAX = 10_000
_NO_LINGER = struct.pack("hh" if os.name == "nt" else "ii", 1, 0)
_TRANSPORT_ERRORS = (OSError, ValueError, http.client.HTTPException)


class Error(Exception):
    """A request failed. `code` is that of the REST API, or `unavailable` if no node answered."""

    def __init__(self, code, detail, status=503):
        super().__init__(code, detail, status)  # pickle calls the constructor with these arguments.
        self.code = code
        self.status = status

    def __str__(self):
        return ": ".join(map(str, self.args[:2]))


class Conflict(Error):
    """A condition did not hold. Nothing was changed."""


class OutOfBounds(Error):
    """The result of `add` would be outside its bounds. Nothing was changed."""


class OutcomeUnknown(Error):
    """The write may have taken effect, or may still do so."""


class Entry(NamedTuple):
    value: Any
    version: str


class _ClusterTls(ssl.SSLContext):
    """Checks the name that all nodes share, so that translated addresses work."""

    def wrap_socket(self, sock, **_):
        return super().wrap_socket(sock, server_hostname="node.dynakv.internal")


def _target(path, **query):
    return path + "?" + urlencode({name: value for name, value in query.items() if value is not None}, quote_via=quote)


def _key_target(key, **query):
    # Proxies change keys such as "a/../b" in a path.
    return _target("/key", k64=base64.urlsafe_b64encode(key.encode()).rstrip(b"="), **query)


def _conditions(if_version, if_absent=False):
    if re.search("[^ -~]", str(if_version)):
        raise ValueError(f"{if_version!r} is not a version")
    headers = {} if if_version is None else {"If-Match": f'"{if_version}"'}
    return {**headers, "If-None-Match": "*"} if if_absent else headers


def _json_bytes(value):
    return json.dumps(value, allow_nan=False, ensure_ascii=False).encode(errors="backslashreplace")


def _error_of(status, body):
    problem = json.loads(body) if body.startswith(b"{") else {}  # A proxy may answer with HTML.
    if "request_id" not in problem:
        raise ValueError(f"status {status} did not come from a node")
    kind = OutcomeUnknown if problem.get("outcome") == "unknown" else Conflict if status == 412 else Error
    if problem.get("code") == "out_of_bounds":
        kind = OutOfBounds
    return kind(problem.get("code"), problem.get("detail"), status)


def _is_open(connection):
    with selectors.DefaultSelector() as selector:
        selector.register(connection.sock, selectors.EVENT_READ)
        return not selector.select(0)


def _close_inherited_sockets():
    """A forked child must neither read from its parent's connections nor keep them open."""
    for sock in list(_sockets):
        with contextlib.suppress(OSError):
            os.close(sock.detach())
    _sockets.clear()


_sockets = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_inherited_sockets)


def _interrupt(sock):
    with contextlib.suppress(OSError):
        sock.shutdown(socket.SHUT_RDWR)


def _read_events(stream, events, ended):
    """Puts the changes of a watch into a queue. Puts {} if changes are missing, and None when the watch ends."""
    with contextlib.suppress(Exception), stream:
        while (line := stream.readline(_EVENT_BYTES_MAX)).endswith(b"\n"):
            if ended.is_set():
                return
            if line == b"event: reset\n":
                events.put({})
            elif line.startswith(b"data:") and "key" in (event := json.loads(line[5:])):
                events.put(event)
    events.put(None)


def _take_all(events, wait_seconds):
    try:
        return [events.get(timeout=wait_seconds), *[events.get() for _ in range(events.qsize())]]
    except queue.Empty:
        return []


def _open_socket(addresses):
    """Connects to one of the results of getaddrinfo(). A silent address does not hold up the next one (RFC 8305)."""
    untried, failures, deadline = list(addresses), [], time.monotonic() + _ANSWER_SECONDS
    with contextlib.ExitStack() as sockets, selectors.DefaultSelector() as pending:
        while untried or pending.get_map():
            if time.monotonic() >= deadline:
                raise TimeoutError("timed out")
            if untried:
                family, kind, protocol, _, address = untried.pop(0)
                try:
                    sock = sockets.enter_context(socket.socket(family, kind, protocol))
                    sock.setblocking(False)
                    with contextlib.suppress(BlockingIOError):
                        sock.connect(address)
                except OSError as error:
                    failures.append(error)
                    continue
                pending.register(sock, selectors.EVENT_WRITE)
            for ended, _ in pending.select(_PATIENCE_SECONDS):
                sock = pending.unregister(ended.fileobj).fileobj
                if code := sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                    failures.append(OSError(code, os.strerror(code)))
                    continue
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                # Detach the socket, because the end of the `with` closes all.
                kept = socket.socket(sock.family, sock.type, sock.proto, sock.detach())
                kept.settimeout(_ANSWER_SECONDS)
                return kept
    raise failures[0]  # The system lists addresses without a route last.


class _Name:
    """The host of a URL. Its last addresses stay in use while the name server is slow or down (RFC 8767)."""

    def __init__(self, url):
        parts = urlsplit(url)
        self._is_secure = parts.scheme == "https"
        self._host, self._port = parts.hostname or "", parts.port or (443 if self._is_secure else 80)
        self._is_address = ":" in self._host or self._host.replace(".", "").isdigit()
        self._found = []
        self._slow_until = float("-inf")
        self._latest = None, 0, None  # The thread of the latest look-up, its start and its process.

    def addresses(self):
        if self._found and self.refresh():
            thread, began, _ = self._latest
            if began >= self._slow_until:
                thread.join(max(0, began + _STALE_SECONDS - time.monotonic()))
            if found := self._found:
                return found
        return self._look_up()

    def refresh(self):
        """Starts a look-up unless one runs. Returns whether one runs now."""
        def run():
            with contextlib.suppress(OSError, ValueError):
                self._look_up()

        if self._is_address:
            return False
        thread, _, process = self._latest
        if process != os.getpid() or not thread.is_alive():
            try:
                (thread := threading.Thread(target=run, daemon=True)).start()
            except RuntimeError:  # The interpreter is shutting down, or has too many threads.
                return False
            self._latest = thread, time.monotonic(), os.getpid()
        return True

    def _look_up(self):
        began = time.monotonic()
        try:
            found = self._found = socket.getaddrinfo(self._host, self._port, type=socket.SOCK_STREAM)
        except socket.gaierror as error:
            # An outage can look like a removed name. But only TLS notices if another machine gets the address.
            if not self._is_secure and error.errno not in (socket.EAI_AGAIN, socket.EAI_FAIL):
                self._found = []
            raise
        finally:
            now = time.monotonic()
            self._slow_until = now + _RECHECK_SECONDS if now - began >= _STALE_SECONDS else now
        return found


class _Endpoint:
    """A URL with its idle connections. With a `number` from 1, it uses only that address of its name."""

    def __init__(self, url, name, number=0):
        self.url, self.name, self.number = url, name, number
        self.scheme, self.netloc = urlsplit(url)[:2]
        self.idle = []
        self.reconnect_at = float("-inf")

    def close_idle(self):
        with contextlib.suppress(IndexError):
            while True:
                self.idle.pop()[0].close()


class _NodeState:
    def __init__(self):
        self.is_alive = False  # The node has answered, and there was no reason for doubt since then.
        self.dead_at = None  # When its last probe failed, unless the node has answered since then.
        self.probes = []  # Has an element for each running probe. Threads can share a list, but not a counter.
        self.failed_at = self.probed_at = float("-inf")


class _NodeChoice:
    """Chooses the index of the node for each attempt. `failed` is the set of nodes at which a call has failed.

    A refusal may concern only one call. So new calls stay at their node until another node serves that call.
    """

    def __init__(self, count):
        self._nodes = [_NodeState() for _ in range(count)]
        self._nodes[0].is_alive = True
        self._process = os.getpid()
        self._current = 0
        self._reading = 0  # The node for plain reads. They also stay if a node reports an unknown outcome.
        self._repeats = float("-inf")  # A time that each repeat moves ahead.

    def __len__(self):
        return len(self._nodes)

    def grow(self, count):
        old = len(self._nodes)
        self._nodes[old:count] = [_NodeState() for _ in range(old, count)]  # Two threads may do this at once.

    def choose(self, now, is_plain_read, failed, start_probe):
        """Returns the best node that is alive, if any, and whether the caller should rather wait for a probe."""
        first, nodes = self._reading if is_plain_read else self._current, self._nodes
        if nodes[first].is_alive and first not in failed:
            return first, False
        if self._process != os.getpid():  # A fork does not copy the running probes.
            self._process = os.getpid()
            for node in nodes:
                node.probes.clear()
        order = sorted(range(len(nodes)), key=lambda each: (each in failed, each != first, nodes[each].failed_at))
        for index in order:
            node = nodes[index]
            is_due = now - node.probed_at >= _PROBE_PAUSE_SECONDS or not (node.probes or node.dead_at)
            if is_due and not node.is_alive:
                node.probed_at = now
                node.probes.append(None)
                start_probe(index)
            is_awaited = not node.dead_at and len(node.probes) <= 1 and now - node.probed_at < _PATIENCE_SECONDS
            if node.is_alive:
                self._replace_unless_alive(first, index)
                return index, False
            if is_awaited:
                return index, True
        # An attempt costs little at a node whose probe has failed at once.
        return next(((index, False) for index in order if not nodes[index].probes), (order[0], True))

    def count_failed(self, tried, since):
        """Counts the nodes in `tried`, and those whose probe has failed since a time."""
        return len(tried | {index for index, node in enumerate(self._nodes) if (node.dead_at or 0) > since})

    def take_repeat(self):
        """Returns whether a call that has tried enough nodes may try again now."""
        now = time.monotonic()
        if self._repeats > now + 1:
            return False
        self._repeats = max(self._repeats, now) + 1 / _REPEATS_PER_SECOND
        return True

    def use(self, index):
        self._note_answered(index)
        self._current = index

    def note_probed(self, index, is_answered):
        node = self._nodes[index]
        node.is_alive = node.is_alive or is_answered
        node.dead_at = None if node.is_alive else time.monotonic()
        del node.probes[-1:]

    def note_served(self, index, failed):
        self._note_answered(index)
        self._repeats -= 1 / _REPEATS_PER_SECOND
        if self._current in failed:
            self._current = index
        if index == self._current or self._reading in failed:
            self._reading = index

    def note_failed(self, index, error):
        nodes = self._nodes
        nodes[index].failed_at = time.monotonic()
        following = min(range(len(nodes)), key=lambda each: (each == index, nodes[each].failed_at))
        if error.code == "unavailable":
            used = self._current, self._reading
            for each, node in enumerate(nodes):
                # The same fault may have hit the nodes that are not in use.
                if each == index or index in used and each not in used:
                    node.is_alive = False
            self._replace_unless_alive(index, following)
        else:
            self._note_answered(index)
            if index == self._current and isinstance(error, OutcomeUnknown):
                self._current = following

    def _note_answered(self, index):
        self._nodes[index].is_alive, self._nodes[index].dead_at = True, None

    def _replace_unless_alive(self, old, new):
        if not self._nodes[old].is_alive:
            self._current, self._reading = (new if each == old else each for each in (self._current, self._reading))


class Client:
    """Uses one node until it fails, then the next one. Threads and forked processes can share a client.

    With the id of a `cluster`, nodes of other clusters are passed over.
    """

    def __init__(self, nodes=("http://127.0.0.1:6660",), *, token=None, tls=None, retry_seconds=15, cluster=None):
        self._nodes = [_Endpoint(node, _Name(node)) for node in nodes]
        if not self._nodes or any(node.scheme not in ("http", "https") for node in self._nodes):
            raise ValueError("nodes must be a list of addresses such as http://127.0.0.1:6660")
        self._headers = {"Authorization": f"Bearer {token.strip()}"} if token else {}
        if cluster:
            self._headers["DynaKV-Cluster"] = cluster.strip()
        is_secure = any(node.scheme == "https" for node in self._nodes)
        self._tls = tls or (ssl.create_default_context() if is_secure else None)  # Too slow for each connection.
        self._retry_seconds = retry_seconds
        self._choice = _NodeChoice(len(self._nodes))
        self._pinned = {}  # The nodes that were added for single addresses, by URL and number.
        self._prefetch_at = time.monotonic() + _PREFETCH_DELAY_SECONDS

    @classmethod
    def from_access_file(cls, path, nodes=None, **options):
        """Takes token, certificate and nodes from a file of `dynakv token`."""
        with open(path, encoding="ascii") as file:
            found = re.match(r"Authorization: Bearer (\S+)\nDynaKV-Nodes: (.+)", file.read())
        if not found:
            raise ValueError(f"{path} was not made by `dynakv token`")
        tls = _ClusterTls(ssl.PROTOCOL_TLS_CLIENT)
        tls.load_verify_locations(path)
        return cls(nodes or ["https://" + node for node in found[2].split(", ")], token=found[1], tls=tls, **options)

    def get(self, key, *, r=None):
        """Returns an Entry, or None if the key does not exist."""
        found = self._request("GET", _key_target(key, meta="true", r=r), is_plain_read=r in (None, 1, "1"))
        return found and Entry(found["value"], found["version"])

    def put(self, key, value, *, ttl=None, w=None, if_version=None, if_absent=False):
        """Stores a value and returns its version. `ttl` is in seconds."""
        body = _json_bytes({"value": value})
        return self._request("PUT", _key_target(key, ttl=ttl, w=w), body, _conditions(if_version, if_absent))["version"]

    def delete(self, key, *, w=None, if_version=None):
        """Deletes a key and returns whether it existed."""
        return self._request("DELETE", _key_target(key, w=w), None, _conditions(if_version))["existed"]

    def touch(self, key, ttl, *, if_version=None):
        """Lets a key expire `ttl` seconds from now. Returns whether it exists."""
        target = _key_target(key, ttl=ttl)
        return self._request("PATCH", target, None, _conditions(if_version), is_repeatable=True) is not None

    def add(self, key, amount=1, *, min=None, max=None, ttl=None, if_version=None):
        """Adds to a counter of 64 bits and returns its new value. A missing counter is 0.
        `ttl` applies only when the call creates the counter.

        Raises OutOfBounds if the result would be below `min` or above `max`.
        """
        target = _key_target(key, add=amount, min=min, max=max, ttl=ttl)
        return self._request("POST", target, None, _conditions(if_version))["value"]

    def merge(self, key, patch, *, ttl=None, if_version=None):
        """Applies a JSON merge patch (RFC 7396) and returns the new Entry. Without `ttl`, the expiry stays.

        Raises an Error with the code `not_found` if the key does not exist.
        """
        headers = {**_conditions(if_version), "Content-Type": "application/merge-patch+json"}
        merged = self._request("PATCH", _key_target(key, ttl=ttl), _json_bytes(patch), headers)
        if merged is None:
            raise Error("not_found", "There is no value under this key.", 404)
        return Entry(merged["value"], merged["version"])

    def update(self, key, change, *, ttl=None):
        """Stores and returns `change(old value or None)`. Starts again if another client wrote in between."""
        deadline = time.monotonic() + self._retry_seconds
        while True:
            old = self.get(key, r="quorum")
            value = change(old and old.value)
            try:
                self.put(key, value, ttl="keep" if old and ttl is None else ttl,
                         if_version=old and old.version, if_absent=not old)
                return value
            except Conflict:
                if time.monotonic() >= deadline:
                    raise
            time.sleep(random.uniform(0, 0.05))

    def list(self, prefix=""):
        """Returns a dictionary with an Entry for each key that begins with `prefix`."""
        return self._at_any_node(lambda node: self._list(node, prefix), is_plain_read=True)

    def watch(self, prefix="", on_change=None):
        """Returns a loaded Cache. It calls `on_change(key, Entry or None)` for each key, then for each change."""
        return Cache(self, prefix, on_change)

    def close(self):
        """Closes the idle connections."""
        for node in self._nodes:
            node.close_idle()

    def _request(self, method, *request, is_repeatable=False, is_plain_read=False):
        body = self._at_any_node(lambda node: self._send(node, method, *request, is_write=method != "GET"),
                                 is_repeatable=is_repeatable, is_plain_read=is_plain_read)
        return None if body is None else json.loads(body)

    def _at_any_node(self, attempt, is_repeatable=False, is_plain_read=False):
        called = time.monotonic()
        deadline = called + self._retry_seconds
        pause, attempts, failure, failed, tried = 0.02, 0, None, set(), set()

        def gives_up():
            return time.monotonic() >= deadline and self._has_tried_enough(self._choice.count_failed(tried, called))

        while True:
            index, began = self._choose(is_plain_read, failed, deadline, gives_up), time.monotonic()
            if index is None:
                raise failure or Error("unavailable", "the request was not sent: no node answers")
            if index in failed:
                failed.clear()  # The next round begins.
            try:
                result = attempt(self._nodes[index])
                self._choice.note_served(index, failed)
                return result
            except Error as error:
                if error.status != 503 and error.code != "other_cluster":
                    self._choice.note_served(index, failed)
                    raise
                self._choice.note_failed(index, error)
                failed.add(index)
                failure = failure if isinstance(failure, OutcomeUnknown) else error
            except BaseException:  # For example the caller's own time limit.
                if time.monotonic() - began > _SLOW_SECONDS:
                    self._choice.note_failed(index, Error("unavailable", "the call was interrupted"))
                raise
            tried.add(index)
            attempts += 1
            if isinstance(failure, OutcomeUnknown) and not is_repeatable:
                raise failure
            while True:
                if gives_up():
                    raise failure
                time.sleep(random.uniform(pause / 2, pause))
                pause = min(2 * pause, 1)
                if not self._has_tried_enough(attempts) or is_repeatable or self._choice.take_repeat():
                    break

    def _has_tried_enough(self, count):
        return count >= min(len(self._choice), max(_NODES_TRIED_MIN, len(self._choice) // 2 + 1))

    def _choose(self, is_plain_read, failed, deadline, gives_up):
        """Returns the node for an attempt, or None if the call gives up. No round begins after the deadline."""
        pause = _POLL_SECONDS
        while True:
            index, waits = self._choice.choose(time.monotonic(), is_plain_read, failed, self._start_probe)
            if not waits and (index not in failed or time.monotonic() < deadline):
                return index
            if gives_up():
                return None
            time.sleep(random.uniform(pause / 2, pause))
            pause = min(1.1 * pause, _PATIENCE_SECONDS)

    def _start_probe(self, index):
        def probe():
            try:
                self._nodes[index].close_idle()  # They may lead to an old address.
                self._send(self._nodes[index], "GET", "/livez")
                self._choice.note_probed(index, True)
            except Exception as error:
                self._choice.note_probed(index, isinstance(error, Error) and error.code != "unavailable")

        try:
            threading.Thread(target=probe, daemon=True).start()
        except RuntimeError:  # The interpreter is shutting down, or has too many threads.
            probe()

    def _prefetch_names(self, used):
        """A name server can fail together with the node in use. The other addresses must be known by then."""
        if (now := time.monotonic()) >= self._prefetch_at:
            self._prefetch_at = now + _PREFETCH_SECONDS
            for name in {node.name for node in self._nodes} - {used.name}:
                name.refresh()

    def _dial(self, node):
        found = node.name.addresses()
        addresses = sorted(set(found))
        # One IPv4 and one IPv6 address belong to one machine.
        if len(addresses) == len({family for family, *_ in addresses}):
            return _open_socket(found)
        for number in range(1, 1 + min(len(addresses), _ADDRESSES_MAX)):
            if self._pinned.setdefault((node.url, number), new := _Endpoint(node.url, node.name, number)) is new:
                self._nodes.append(new)
        self._choice.grow(len(self._nodes))
        # Count from the end, because the name itself often leads to the lowest address.
        return _open_socket([addresses[-node.number % len(addresses)]] if node.number else found)

    def _connect(self, node):
        self._prefetch_names(node)
        with contextlib.suppress(IndexError):
            while True:
                connection, used, process = node.idle.pop()
                # After a fork, two processes on one connection would read each other's answers.
                if process == os.getpid() and time.monotonic() - used < _IDLE_SECONDS and _is_open(connection):
                    return connection
                connection.close()
        if node.scheme == "https":
            connection = http.client.HTTPSConnection(node.netloc, context=self._tls)
        else:
            connection = http.client.HTTPConnection(node.netloc)
        try:
            connection.sock = self._dial(node)
            if node.scheme == "https":
                connection.sock = self._tls.wrap_socket(connection.sock, server_hostname=connection.host)
            _sockets.add(connection.sock)
            # Closing drops unsent data. An abandoned write must not arrive later.
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
        except OSError as error:
            raise Error("unavailable", f"{node.netloc}: {error}") from error
        return connection

    def _send(self, node, method, target, body=None, headers=None, is_write=False):
        """Returns the body of the answer, or None for a missing key."""
        connection = self._connect(node)
        try:
            connection.sock.settimeout(_ANSWER_SECONDS + len(body or b"") / _UPLOAD_BYTES_PER_SECOND)
            connection.request(method, target, body, {**self._headers, **(headers or {})})
            answer = connection.getresponse()
            text = answer.read(_ANSWER_BYTES_MAX)
            if answer.length or answer.read(1):
                raise ValueError("the answer is incomplete or too large")
            refusal = None if answer.status == 200 else _error_of(answer.status, text)
        except _TRANSPORT_ERRORS as error:
            connection.close()
            node.close_idle()  # They may lead to an old address.
            raise (OutcomeUnknown if is_write else Error)("unavailable", f"{node.netloc}: {error}") from error
        if connection.sock:
            node.idle.append((connection, time.monotonic(), os.getpid()))
        if answer.status in (421, 503) and refusal.code != "overload" and time.monotonic() >= node.reconnect_at:
            node.reconnect_at = time.monotonic() + _RECONNECT_SECONDS
            node.close_idle()  # A new connection to the same address may lead to another node.
        if refusal and refusal.code != "not_found":
            raise refusal
        return None if refusal else text

    def _get_from(self, node, member, target, send=None):
        """Behind a load balancer, asks until the member with this id answers. In the end, any member will do."""
        send = send or self._send
        for _ in range(_MEMBER_TRIES_MAX if member else 0):
            try:
                return send(node, "GET", f"{target}&node={member}")
            except Error as error:
                if error.code != "other_node":
                    raise
                node.close_idle()
        return send(node, "GET", target)

    def _list(self, node, prefix, member=None, on_expiring=lambda key: None):
        entries, after = {}, None
        soon = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + _SOON_SECONDS))
        while True:
            target = _target("/v1/keys", prefix=prefix, values="true", limit=1000, after=after)
            page = json.loads(self._get_from(node, member, target))
            for row in filter(lambda row: "key" in row, page["keys"]):
                entries[row["key"]] = Entry(row["value"], row["version"])
                if row.get("expires_at", soon) < soon:
                    on_expiring(row["key"])
            if not (after := page.get("next")):
                return entries

    def _read_many(self, node, versions, r="1", member=None):
        """Reads each key with at least its version. Returns its Entry or None, and nothing for a read that failed."""
        gets = [{"op": "get", "key": key, **({"at_least": least} if least else {})} for key, least in versions.items()]
        found = {}
        for first in range(0, len(gets), _BATCH_KEYS_MAX):
            lines = "".join(json.dumps(get) + "\n" for get in gets[first:first + _BATCH_KEYS_MAX]).encode()
            text = self._get_from(node, member, f"/v1/batch?r={r}", lambda node, _, target: self._send(
                node, "POST", target, lines, {"Content-Type": "application/x-ndjson"}))
            gone = {}
            for row in map(json.loads, text.splitlines()):
                if row["status"] in (200, 404):
                    found[row["key"]] = Entry(row["value"], row["version"]) if row["status"] == 200 else None
                elif row["error"]["code"] == "version_not_reached" and r != "quorum":
                    gone[row["key"]] = ""
            # A version may be gone, for example after a restore. Then the majority decides.
            found.update(self._read_many(node, gone, "quorum"))
        return found

    def _problem_of(self, node, watched_id=None, on_healthy=lambda node_id: None):
        """Returns why a node may lack recent writes, or None. The watch may be at another machine of its name."""
        try:
            self._send(node, "GET", "/readyz?reads&current")
            status = json.loads(self._send(node, "GET", "/v1/cluster"))
            members = status["members"]
            codes = [problem["code"] for each in members if each["self"] for problem in each.get("problems", [])]
            is_down = any(each["id"] == watched_id and each["state"] in ("down", "left") for each in members)
            if "no_majority" in codes or is_down:
                node.close_idle()  # A new connection to the same address may lead to another node.
                return Error("no_majority", f"{node.netloc} reaches too few members")
            if any(problem["code"] == "behind" for each in members if each["id"] == watched_id and not each["self"]
                   for problem in each.get("problems", [])):
                return Error("catching_up", "the watched node lacks recent writes")
            on_healthy(status.get("node_id"))
        except Exception as error:
            return error

    def _find_healthy(self, last, is_needed):
        """Returns the index and the id of a healthy node, or None. A silent node does not hold up the next check."""
        count, checks, healthy = len(self._choice), [], []

        def check(index):
            self._problem_of(self._nodes[index], None, lambda node_id: healthy.append((index, node_id)))

        while not healthy and is_needed():
            if len(checks) < count:
                index = (self._nodes.index(last) + 1 + len(checks)) % count
                checks.append(threading.Thread(target=check, args=[index], daemon=True))
                try:
                    checks[-1].start()
                    checks[-1].join(_PATIENCE_SECONDS)
                except RuntimeError:  # The interpreter is shutting down, or has too many threads.
                    check(index)
            elif any(each.is_alive() for each in checks):
                time.sleep(_PATIENCE_SECONDS)
            else:
                break
        return healthy[0] if healthy and is_needed() else None


class Cache:
    """A copy of all keys with a prefix, which a thread keeps current.

    An event only says which key to read again, so a late event cannot bring back an old value.
    In a forked process, the first use loads the keys again and starts a new thread.
    """

    def __init__(self, client, prefix, on_change):
        self._error = None
        self._client = client
        self._prefix = prefix
        self._on_change = on_change or (lambda key, entry: None)
        self._entries = {}
        self._newest = ""  # The greatest version that the cache has seen.
        self._floor = ""  # The same before the last load. A new key below it may be one that was deleted.
        self._healthy_id = None  # The member for the next watch.
        self._socket = None
        self._closed = threading.Event()
        self._process = os.getpid()
        self._reloads = {}  # A thread and a deadline for each forked process. A fork could copy a held lock.
        threading.Thread(target=self._run, args=[client._at_any_node(self._load)], daemon=True).start()

    @property
    def error(self):
        """None, or why the values may be old. The cache recovers by itself."""
        self._resume_after_fork()
        return self._error

    def get(self, key, default=None):
        """Returns a value from memory."""
        self._resume_after_fork()
        entry = self._entries.get(key)
        return entry.value if entry else default

    def snapshot(self):
        """Returns a dictionary of all keys and values."""
        self._resume_after_fork()
        return {key: entry.value for key, entry in self._entries.copy().items()}

    def close(self):
        """Stops watching."""
        self._closed.set()
        if self._socket and os.getpid() in (self._process, *self._reloads):
            _interrupt(self._socket)

    def _resume_after_fork(self):
        if self._process == os.getpid() or self._closed.is_set():
            return
        new = threading.Thread(target=self._run, args=[None], daemon=True)
        thread, deadline = self._reloads.setdefault(os.getpid(), (new, time.monotonic() + _ANSWER_SECONDS))
        if thread is new:
            self._socket, self._error = None, Error("loading", "the cache loads its keys again after a fork")
            thread.start()
        if thread is not threading.current_thread():
            while (not thread.ident or getattr(self._error, "code", "") == "loading") and time.monotonic() < deadline:
                time.sleep(0.01)
            self._process = os.getpid()

    def _run(self, steps):
        process = os.getpid()  # With gevent, a fork copies this thread. The copy must end.
        while not self._closed.is_set() and process == os.getpid():
            try:
                steps = steps or self._client._at_any_node(self._load)
                next(steps, None)
            except Exception as error:
                if process != os.getpid():
                    return
                if getattr(error, "status", 0) == 401 and getattr(self._error, "status", 0) != 401:
                    logging.getLogger("dynakv").warning("the cache keeps old values: %s", error)
                self._error, steps = error, None
                self._closed.wait(random.uniform(0.1, 1))

    def _load(self, node):
        steps = self._follow(node)
        next(steps, None)
        return steps

    def _list(self, node, watched_id):
        """Replaces all keys. Returns those to read again: they may have had their `expire` before the watch."""
        # A node that is behind answers listings through other nodes, but its events are late.
        self._client._get_from(node, watched_id, "/readyz?reads&current")
        rereads = {}
        listed = self._client._list(node, self._prefix, watched_id, lambda key: rereads.update({key: {"version": ""}}))
        self._floor = self._newest
        if self._apply(node, dict.fromkeys({**self._entries, **listed}, {}), listed, watched_id, is_listing=True):
            self._error = self._client._problem_of(node, watched_id)
        return rereads

    def _open_watch(self, node, method, target):
        connection = self._client._connect(node)
        self._socket = connection.sock
        try:
            connection.request(method, target, headers=self._client._headers)
            if (stream := connection.getresponse()).status == 200:
                return connection, stream
            with stream:
                failure = _error_of(stream.status, stream.read(_EVENT_BYTES_MAX))
        except _TRANSPORT_ERRORS as error:
            failure = Error("unavailable", f"{node.netloc}: {error}")
        connection.close()
        raise failure

    def _follow(self, node):
        """Loads all keys in its first step. Each further step applies some changes."""
        target = _target("/v1/watch", prefix=self._prefix, after="list", heartbeat="2")
        member, self._healthy_id = self._healthy_id, None
        connection, stream = self._client._get_from(node, member, target, self._open_watch)
        sock, ended, events = self._socket, threading.Event(), queue.Queue(_EVENTS_WAITING_MAX)
        try:
            sock.settimeout(_SILENCE_SECONDS)
            threading.Thread(target=_read_events, args=[stream, events, ended], daemon=True).start()
            watched_id = stream.getheader("DynaKV-Node")
            rereads = self._list(node, watched_id)  # The watch has begun before the listing, so no change is missed.
            threading.Thread(target=self._monitor, args=[node, watched_id, sock, ended], daemon=True).start()
            checked = time.monotonic()
            while True:
                yield
                # One request for each event would be too slow, so take all that have arrived.
                if None in (arrived := _take_all(events, 1)):
                    raise ValueError("the watch was interrupted")
                if {} in arrived:
                    rereads = self._list(node, watched_id)
                last = {event["key"]: event for event in arrived if event}
                if time.monotonic() - checked >= 1:
                    last, checked = {**rereads, **last}, time.monotonic()
                self._apply(node, last, self._client._read_many(node, dict.fromkeys(last, "")))
                self._note_rereads(last, rereads)
        except _TRANSPORT_ERRORS as error:
            raise Error("unavailable", f"{node.netloc}: {error}") from error
        finally:
            ended.set()
            _interrupt(sock)
            _take_all(events, 0)  # The reader may wait for room in the queue.
            connection.close()

    def _monitor(self, node, watched_id, sock, ended):
        """Checks the watched node. After an error, it ends the watch as soon as any node is healthy."""
        while not ended.wait(_CHECK_SECONDS):
            if (problem := self._client._problem_of(node, watched_id)) and not ended.is_set():
                self._error = problem
            if healthy := self._client._find_healthy(node, lambda: self._error and not ended.is_set()):
                index, self._healthy_id = healthy
                self._client._choice.use(index)
                return _interrupt(sock)

    def _apply(self, node, events, found, member=None, is_listing=False):
        """Returns whether all keys are settled."""
        doubts = {}
        for key, event in events.items():
            old, entry, announced = self._entries.get(key), found.get(key), event.get("version", "")
            version = entry.version if entry else "" if "size" in event else announced  # Only a put has a size.
            self._newest = max(self._newest, version, announced)
            # The node that answered may lack a change that the cache knows, or the read may have failed.
            needed = max(announced, old.version if old else self._floor)
            if version < needed or (event and key not in found):
                doubts[key] = needed
            else:
                self._store(key, entry)
        if self._error and not is_listing:
            return False
        try:
            # Another member may lack a delete that is older than the watch.
            found = self._client._read_many(node, doubts, member=member)
        except Exception as error:
            self._error = error
            return False
        for key, entry in found.items():
            self._store(key, entry)
        if len(found) < len(doubts):
            self._error = Error("unavailable", f"{node.netloc} did not return all values")
        return len(found) >= len(doubts)

    def _note_rereads(self, events, rereads):
        """Nodes can disagree whether a value has expired, and no further event comes. So read it again."""
        for key, event in events.items():
            entry, tries = self._entries.get(key), event.get("tries", 0)
            if "size" in event and not entry and tries < _REREADS_MAX:
                rereads[key] = {**event, "tries": tries + 1}
            elif "size" not in event and entry and entry.version == event["version"]:
                rereads[key] = event
            else:
                rereads.pop(key, None)

    def _store(self, key, entry):
        if entry == self._entries.get(key) or self._closed.is_set():
            return
        if entry:
            self._entries[key] = entry
        else:
            del self._entries[key]
        try:
            self._on_change(key, entry)
        except Exception:
            logging.getLogger("dynakv").exception("on_change failed")
