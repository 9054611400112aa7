# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeats one call of the library, and prints the calls per second: loop.py URL SECONDS CALL KEY VALUE_BYTES"""

import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "clients/python"))
import dynakv

url, seconds, name, key, size = sys.argv[1:]
client, value = dynakv.Client([url]), "v" * int(size)
call = {"get": lambda: client.get(key), "put": lambda: client.put(key, value), "list": lambda: client.list(key)}[name]
if not call():
    sys.exit(f"{key} is missing")
count, begin = 0, time.monotonic()
while time.monotonic() - begin < float(seconds):
    call()
    count += 1
print(count / (time.monotonic() - begin))
