// SPDX-License-Identifier: GPL-3.0-or-later
// Counts with ioredis or node-redis in Sentinel mode, and prints the outcome of each INCR. See ../failover.py.

const { setTimeout: sleep } = require('node:timers/promises');

const setup = JSON.parse(process.argv[2]);
const sentinels = setup.hosts.map((host) => ({ host, port: setup.port }));
const password = setup.token ?? undefined;
console.log = console.error; // node-redis logs there, but each line of the output must be an outcome.

function ioredis() {
  const Redis = require('ioredis');
  const tls = password && { password, sentinelPassword: password, tls: {}, sentinelTLS: {},
    enableTLSForSentinelMode: true };
  return new Redis({ name: setup.service, sentinels, socketTimeout: 5000, connectTimeout: 1000, ...tls })
    .on('error', console.error);
}

function nodeRedis() {
  const socket = { connectTimeout: 1000, tls: Boolean(password) };
  return require('redis').createSentinel({
    name: setup.service,
    sentinelRootNodes: sentinels,
    nodeClientOptions: { password, socket },
    sentinelClientOptions: { password, pingInterval: 1000, socket: { ...socket, socketTimeout: 5000 } },
  }).on('error', console.error).connect();
}

async function count() {
  const client = await (setup.key === 'ioredis' ? ioredis() : nodeRedis());
  for (;;) {
    const outcome = await client.incr(setup.key).then(() => 'ok', (error) => JSON.stringify(String(error)));
    process.stdout.write(`${outcome}\n`);
    await sleep(50);
  }
}

count();
