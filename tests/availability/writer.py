# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes new keys until it is killed: writer.py dynakv|redis PREFIX ADDRESS:PORT...

Prints `ok KEY` or `error TEXT` for each write. See peers.py.
"""

import itertools
import sys
import time
from pathlib import Path

library, prefix, *endpoints = sys.argv[1:]
if library == "dynakv":
    sys.path.append(str(Path(__file__).resolve().parents[2] / "clients/python"))
    from dynakv import Client, Error
    write = Client([f"http://{endpoint}" for endpoint in endpoints]).put
else:
    from redis import RedisError as Error, Sentinel
    # redis-py has no timeout by default. This one is from the Sentinel example in its documentation.
    sentinel = Sentinel([endpoint.split(":") for endpoint in endpoints], socket_timeout=0.1)
    write = sentinel.master_for("main", socket_timeout=0.1).set

for number in itertools.count():
    try:
        write(f"{prefix}{number}", 1)
        print(f"ok {prefix}{number}", flush=True)
    except Error as error:
        print(f"error {error!r}", flush=True)
    time.sleep(0.05)
