#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets clients in one process compete for a lock, with the requests of docs/locks.md. lock.sh starts it.

Each client has its own connection and watch. After each release, all of them try at once. Prints the time
from sending the DELETE to the answer that gives the lock to the next client.

    lock_clients.py CLIENTS HANDOVERS HOST:PORT...
"""
import asyncio
import sys
import time

PATH = '/key/light'
clients, handovers, nodes = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3:]
holders = []  # The fencing token of each, and when it got and released the lock.


async def send(connection, line, header='', body=''):
    """Returns the status and the headers of the answer."""
    reader, writer = connection
    writer.write(f'{line} HTTP/1.1\r\nHost: localhost\r\n{header}Content-Length: {len(body)}\r\n\r\n{body}'.encode())
    first, *lines = (await reader.readuntil(b'\r\n\r\n')).decode().strip().split('\r\n')
    headers = {name.lower(): value for name, value in (each.split(': ', 1) for each in lines)}
    await reader.readexactly(int(headers.get('content-length', 0)))
    return int(first.split()[1]), headers


async def compete(node):
    requests, watch = [await asyncio.open_connection(*node.split(':')) for _ in range(2)]
    await send(watch, 'GET /v1/watch?prefix=light')
    while len(holders) <= handovers:
        status, headers = await send(requests, f'PUT {PATH}?ttl=60&w=quorum', 'If-None-Match: *\r\n', '{"value":1}')
        if status == 200:
            got = time.monotonic()
            await asyncio.sleep(0.25)
            holders.append((headers['etag'], got, time.monotonic()))
            status, _ = await send(requests, f'DELETE {PATH}?w=quorum', f'If-Match: {headers["etag"]}\r\n')
        assert status in (200, 204, 412), status
        await watch[0].readuntil(b'event: delete')


async def main():
    await asyncio.gather(*(compete(nodes[i % len(nodes)]) for i in range(clients)))


asyncio.run(main())
pairs = list(zip(holders, holders[1:]))
assert all(old[0] < new[0] and old[2] <= new[1] for old, new in pairs), 'two holders'
ms = sorted((new[1] - old[2]) * 1000 for old, new in pairs)
print(f'{clients} clients in one process, {len(ms)} handovers, never two holders: p50 {ms[len(ms) // 2]:.1f} ms, '
      f'p99 {ms[(len(ms) * 99 + 99) // 100 - 1]:.1f} ms, at most {ms[-1]:.1f} ms')
