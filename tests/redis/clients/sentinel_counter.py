# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts with redis-py in Sentinel mode, and prints the outcome of each INCR. See ../failover.py."""

import json
import sys
import time

from redis import RedisError, Sentinel

setup = json.loads(sys.argv[1])
options = {"socket_timeout": 5, "socket_connect_timeout": 1}
if setup["token"]:
    options.update(password=setup["token"], ssl=True, ssl_ca_certs=setup["ca"], ssl_check_hostname=True)
sentinel = Sentinel([(host, setup["port"]) for host in setup["hosts"]], sentinel_kwargs=options, **options)
client = sentinel.master_for(setup["service"])
while True:
    try:
        client.incr(setup["key"])
        print("ok", flush=True)
    except RedisError as error:
        print(repr(error), flush=True)
    time.sleep(0.05)
