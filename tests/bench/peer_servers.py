# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts the servers of a comparison. Each ends with the ExitStack that it was started with."""

import contextlib
import json
import os
import subprocess
import urllib.request
from pathlib import Path

import resp
from servers import newest_redis
from real_nodes import LOCALHOST as HOST
from real_nodes import ROOT, take_port, wait_briefly

CORES = sorted(os.sched_getaffinity(0))
SERVER_CORE, CLIENT_CORE = CORES[0], CORES[-1]


@contextlib.contextmanager
def on_core(core):
    """Pins the processes that start in this block."""
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {core})
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


def start(stack, *command):
    process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    stack.callback(process.kill)
    return process


def output_of(*command, **options):
    run = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600, **options)
    if run.returncode:
        raise RuntimeError(f"{Path(command[0]).name} has failed: {run.stderr[-300:].strip()}")
    return run.stdout


def build_with_etcd(name):
    """Builds the Go program in this folder with Debian's client of etcd, and returns its path."""
    program = ROOT / "build/bench" / name
    output_of("go", "build", "-o", program, Path(__file__).with_name(name) / f"{name}.go",
              env={**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"})
    return program


def valkey_programs():
    """Installs Valkey if it is missing, and returns the folder of its programs."""
    return Path(output_of(ROOT / ".ci/tool.sh", "valkey", "valkey-server=9.1").strip()) / "bin"


def start_redis(stack, parent, program=None):
    """Returns the port. Without a program, it starts the newest Redis."""
    program = program or newest_redis()
    port = take_port()
    directory = parent / f"redis{port}"
    directory.mkdir()
    start(stack, program, "--bind", HOST, "--port", str(port), "--dir", directory, "--save", "",
          "--appendonly", "yes", "--appendfsync", "always")
    wait_briefly(lambda: resp.ask(HOST, port, "PING"), f"{program} answers")
    return port


def pipeline(port, commands):
    """Returns the values of the replies, and fails if one is an error."""
    with contextlib.closing(resp.Connection(HOST, port)) as connection:
        replies = [reply for first in range(0, len(commands), 500)
                   for reply in connection.pipeline(commands[first:first + 500])]
    if errors := [reply for reply in replies if reply.is_error()]:
        raise RuntimeError(errors[0])
    return [reply.value for reply in replies]


def ask(url, body=None, read=json.load):
    """Returns the content of the response, or {} after a failure."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, body, 5) as response:
            return read(response)
    except OSError:
        return {}


def start_etcd(stack, directory):
    """Starts three nodes. Returns a function that finds the URL of their leader."""
    members = [(f"n{i}", *(f"http://{HOST}:{take_port()}" for _ in range(2))) for i in range(3)]

    def leader():
        for _, url, _ in members:
            status = ask(url + "/v3/maintenance/status", b"{}")
            if status and status.get("leader") == status["header"]["member_id"]:
                return url

    for name, url, peer_url in members:
        start(stack, "etcd", "--name", name, "--data-dir", directory / name,
              "--listen-client-urls", url, "--advertise-client-urls", url,
              "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls", peer_url,
              "--initial-cluster", ",".join(f"{name}={peer_url}" for name, _, peer_url in members))
    wait_briefly(leader, "etcd has a leader")
    return leader


def start_nginx(stack, directory, body):
    """Starts a server that answers each request with this JSON. Returns its URL."""
    port, configuration = take_port(), directory / "nginx.conf"
    configuration.write_text(
        "daemon off; master_process off; pid nginx.pid; events {}\n"
        "http { access_log off; keepalive_requests 1000000000; default_type application/json;\n"
        f"server {{ listen {HOST}:{port}; return 200 '{body}'; }} }}")
    start(stack, "/usr/sbin/nginx", "-p", directory, "-e", "stderr", "-c", configuration)
    url = f"http://{HOST}:{port}"
    wait_briefly(lambda: ask(url + "/"), "nginx answers")
    return url
