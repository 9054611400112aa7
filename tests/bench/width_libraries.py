# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `library: ...` of width.py: one client of each library on one node, against the same request of h2load."""

import functools
import json
import sys
from pathlib import Path

from load_tools import VALUE, http
from peer_servers import output_of
from real_nodes import LocalCluster
from width_rest import BODY, LARGE, LISTED, check, lines

LOOPS = Path(__file__).with_name("loops")
LANGUAGES = ["Python", "JavaScript", "Go"]
# For each row: the call, its key and the size of its value, and the request with its body.
CALLS = {"get": (["get", "small", "0"], "GET /key/small", ""),
         "put": (["put", "small", str(len(VALUE))], "PUT /key/small", BODY),
         "get of 100 kB": (["get", "large", "0"], "GET /key/large", ""),
         "put of 100 kB": (["put", "large", str(len(LARGE))], "PUT /key/large", json.dumps({"value": LARGE})),
         "list of 1,000 keys": (["list", "list/", "0"], "GET /v1/keys?prefix=list/&limit=1000&values=true", "")}


def command_of(language, directory):
    if language == "Go":
        output_of("go", "build", "-o", directory / "loop", ".", cwd=LOOPS)
    return {"Python": [sys.executable, LOOPS / "loop.py"], "JavaScript": ["node", LOOPS / "loop.mjs"],
            "Go": [directory / "loop"]}[language]


def measure(bench, stack):
    rows = [row for language in LANGUAGES for label, call in CALLS.items()
            if bench.wants((row := (f"library: {language} {label}", language, *call))[0])]
    if not rows:
        return
    cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 1))
    url, seconds = cluster.nodes[0].url, bench.options.seconds
    check(cluster.nodes[0], "POST /v1/batch",
          lines("put", ["small", *LISTED], value=VALUE) + lines("put", ["large"], value=LARGE))
    commands = {language: command_of(language, cluster.directory) for language in {row[1] for row in rows}}

    def loop(language, arguments):
        return float(output_of(*commands[language], url, str(seconds), *arguments))

    for name, language, arguments, request, body in rows:
        bench.compare(name, functools.partial(loop, language, arguments),
                      {"h2load": functools.partial(http, cluster.directory, seconds / 2, url, request, body, 1)})
