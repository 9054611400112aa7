// SPDX-License-Identifier: GPL-3.0-or-later
// Lets tst_clients.py call the JavaScript client.
import { createInterface } from "node:readline";
import { Client, Conflict, OutcomeUnknown, OutOfBounds } from "../../../clients/javascript/dynakv.js";

if (process.env.USE_FETCH) globalThis.Deno = {};
if (process.env.LOSE_SIGNAL) {
  const { fetch } = globalThis;
  globalThis.fetch = (url, request) => fetch(url, { ...request, signal: undefined });
}
const nodes = process.argv.slice(2);
const patient = { timeout: Number(process.env.TIMEOUT ?? 120) };
const client = nodes[0].endsWith(".access") ? await Client.fromAccessFile(nodes[0], patient) : new Client(nodes, patient);
const changes = [];
function onChange(key, entry) {
  if (key === "throw") throw "the test wants this error";
  changes.push([key, entry?.value]);
}
const atOnce = (length, task) => Promise.all(Array.from({ length }, task));
let cache;
const states = [];
const recordState = () => cache && states.push(Object.fromEntries(cache.snapshot()));
for await (const line of createInterface({ input: process.stdin })) {
  const { op, key, value, ...options } = JSON.parse(line);
  const operations = {
    get: () => client.get(key, { r: "quorum" }).then((entry) => entry && [entry.value, entry.version]),
    read: async () => (await client.get(key, options))?.value,
    putCopies: () => client.put(key, value, { receipt: true }).then((each) => [each.copies, each.hasMajority]),
    deleteCopies: () => client.delete(key, { receipt: true }).then((it) => [it.copies, it.hasMajority, it.existed]),
    isStale: async () => (await client.get(key)).stale ?? false,
    errorText: () => client.get(key).catch(String),
    put: () => client.put(key, value, options),
    refuseLossy: async () => {
      const calls = [[key, [NaN]], [key, new Map()], [key, [undefined]], [key, undefined], [{}, 1], ["\ud800", 1]];
      const ends = await Promise.allSettled(calls.map((each) => client.put(...each)));
      return ends.every(({ reason }) => reason instanceof TypeError);
    },
    delete: () => client.delete(key, options),
    touch: () => client.touch(key, options.ttl),
    add: () => client.add(key, BigInt(options.amount), options).then(String),
    merge: () => client.merge(key, value, options).then((entry) => [entry.value, entry.version]),
    transaction: () =>
      client.transaction(options.operations).then(
        (entries) => entries.map((entry) => entry && [entry.value, entry.version]),
        (error) => (error.line ? { error: nameOf(error), line: error.line, key: error.key } : nameOf(error)),
      ),
    copyAtomically: async () => {
      const [entry] = await client.transaction([{ op: "get", key }]);
      await client.transaction([{ op: "put", key: value, value: entry.value }]);
    },
    increment: () => client.update(key, (old = 0) => old + 1),
    addMember: async () => void (await client.update(key, (old) => ({ ...old, new: 1 }))),
    countChanges: async () => {
      let calls = 0;
      await atOnce(value, () => client.update(key, (old = 0) => (calls++, old + 1)));
      return calls;
    },
    count: async () => (await client.list(key, options)).size,
    copy: async () => {
      for (const [name, entry] of await client.list(key)) await client.put(value + name, entry.value);
    },
    countUnderLock: async () => {
      const tokens = [];
      const step = async ({ token }) => {
        tokens.push(token);
        const old = await client.get(`${key}-count`, { r: "quorum" });
        await client.put(`${key}-count`, old.value + 1, { w: "quorum" });
      };
      await atOnce(value, () => client.lock(key, step, { ttl: 120 }));
      return tokens;
    },
    lockRepeatedly: async () => {
      for (let count = 0; count < value; count++) await client.lock(key, () => {}, { ttl: 120 });
    },
    holdUntilLost: () => {
      const work = ({ signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve));
      return client.lock(key, work, { ttl: options.ttl, wait: 0, holder: "driver" });
    },
    changeCopy: async () => void [cache.get(key).push(0), cache.snapshot().get(key).push(0)],
    watch: async () => void (cache = await client.watch(key, onChange, options)),
    watchStates: async () => void (cache = await client.watch(key, recordState)),
    states: async () => states,
    snapshot: async () => Object.fromEntries(cache.snapshot()),
    changes: async () => changes,
    failed: async () => cache.error !== undefined,
    errorCode: async () => cache.error?.code,
    close: async () => {
      globalThis.gc(); // A stream must still end after a garbage collection.
      await new Promise((resolve) => setTimeout(resolve));
      cache.close();
    },
  };
  const names = new Map([[Conflict, "conflict"], [OutcomeUnknown, "unknown"], [OutOfBounds, "bounds"]]);
  const nameOf = (error) => names.get(error.constructor) ?? error.code ?? error.stack;
  console.log(JSON.stringify((await operations[op]().catch(nameOf)) ?? null));
}
