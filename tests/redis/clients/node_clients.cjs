// SPDX-License-Identifier: GPL-3.0-or-later
// Uses node-redis, ioredis and the sessions of Express with two nodes at once.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const { readFileSync } = require("node:fs");
// This package exports itself only for `import`, which ignores NODE_PATH.
const { RedisStore } = require(`${process.env.NODE_PATH}/connect-redis`);
const express = require("express");
const session = require("express-session");
const IoRedis = require("ioredis");
const { createClient } = require("redis");

const urls = process.argv.slice(2);
const tls = urls[0].startsWith("rediss:") ? { ca: readFileSync(process.env.REDIS_CA) } : undefined;
const numbers = (count) => Array.from({ length: count }, (_, index) => index + 1);

// Each client sends all its commands at once on one connection.
async function countTogether(clients) {
  const counts = await Promise.all(clients.map((client) => Promise.all(numbers(200).map(() => client.incr("hits")))));
  const sorted = (list) => [...list].sort((a, b) => a - b);
  assert.deepEqual(counts.map(sorted), counts);
  assert.deepEqual(sorted(counts.flat()), numbers(200 * clients.length));
}

async function limitRate(clients) {
  const lua = `local used = redis.call("INCR", KEYS[1])
               if used == 1 then redis.call("PEXPIRE", KEYS[1], ARGV[2]) end
               return used <= tonumber(ARGV[1])`;
  clients.forEach((client) => client.defineCommand("isAllowed", { numberOfKeys: 1, lua }));
  const calls = clients.flatMap((client) => numbers(20).map(() => client.isAllowed("rate", 15, 3600000)));
  assert.equal((await Promise.all(calls)).filter(Boolean).length, 15);
  assert.ok((await clients[0].pttl("rate")) > 0);
}

async function serve(client) {
  const app = express();
  app.use(session({ store: new RedisStore({ client }), secret: "test", resave: false, saveUninitialized: false }));
  app.get("/visit", (request, response) => response.json((request.session.visits = (request.session.visits ?? 0) + 1)));
  app.get("/visits", (request, response) => response.json(request.session.visits ?? 0));
  app.get("/logout", (request, response) => request.session.destroy((error) => response.json(!error)));
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

async function shareSession(clients) {
  const servers = await Promise.all(clients.map(serve));
  let cookie = "";
  async function get(url) {
    const response = await fetch(url, { headers: { cookie } });
    cookie = response.headers.get("set-cookie")?.split(";")[0] ?? cookie;
    return response.json();
  }
  for (const visit of numbers(10)) assert.equal(await get(`${servers[visit % 2]}/visit`), visit);
  assert.equal(await get(`${servers[0]}/visits`), 10);
  assert.equal(await get(`${servers[0]}/logout`), true);
  assert.equal(await get(`${servers[1]}/visits`), 0);
}

async function main() {
  const socket = { connectTimeout: 120000, ...(tls && { tls: true, ...tls }) };
  const nodeRedis = urls.map((url, index) => createClient({ url, socket, RESP: 2 + index }));
  await Promise.all(nodeRedis.map((client) => client.connect()));
  const ioRedis = urls.map((url) => new IoRedis(url, { connectTimeout: 120000, tls }));
  await countTogether([...nodeRedis, ...ioRedis]);
  await limitRate(ioRedis);
  await shareSession(nodeRedis);
  await Promise.all([...nodeRedis.map((client) => client.close()), ...ioRedis.map((client) => client.quit())]);
  process.exit();
}

main();
