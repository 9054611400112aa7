// SPDX-License-Identifier: GPL-3.0-or-later
// Lets tst_clients.py call the JavaScript client.
import dns from "node:dns";
import net from "node:net";
import { createInterface } from "node:readline";
import { Client, Conflict, OutcomeUnknown, OutOfBounds } from "../../../clients/javascript/dynakv.js";

// The client then never checks a node before a write.
if (process.env.STOPPED_CLOCK) Object.defineProperty(performance, "now", { value: () => 0 });
if (process.env.USE_FETCH) globalThis.Deno = {};
if (process.env.LOSE_SIGNAL) {
  const { fetch } = globalThis;
  globalThis.fetch = (url, request) => fetch(url, { ...request, signal: undefined });
}
const nodes = process.argv.slice(2);
const patient = { retrySeconds: process.env.NO_RETRY ? 0 : 120 };
const client = nodes[0].endsWith(".access") ? await Client.fromAccessFile(nodes[0], patient) : new Client(nodes, patient);
const changes = [];
function onChange(key, entry) {
  if (key === "throw") throw "the test wants this error";
  changes.push([key, entry?.value]);
}
let cache, many;
for await (const line of createInterface({ input: process.stdin })) {
  const { op, key, value, ...options } = JSON.parse(line);
  const operations = {
    get: () => client.get(key, { r: "quorum" }).then((entry) => entry && [entry.value, entry.version]),
    errorText: () => client.get(key).catch(String),
    put: () => client.put(key, value, options),
    startMany: async () => void (many = Promise.allSettled(Array.from({ length: 500 }, () => client.get(key)))),
    countServed: async () => (await many).filter(({ status }) => status === "fulfilled").length,
    loseNames: async () => {
      dns.lookup = (name, _, done) => setImmediate(done, Object.assign(new Error(name), { code: "ENOTFOUND" }));
    },
    countLookups: async () => {
      const { lookup } = dns;
      let count = 0;
      dns.lookup = (...query) => (count++, lookup(...query));
      await Promise.all(Array.from({ length: 4 }, () => client.get(key)));
      return count;
    },
    countSlowLookups: async () => {
      const { lookup } = dns;
      let [count, hours] = [0, 0];
      performance.now = () => hours * 3_600_000;
      dns.lookup = (...query) => (count++, hours++, lookup(...query));
      const counts = [];
      for (const pause of [0, 0, 2]) {
        hours += pause;
        await client.get(key);
        counts.push(count);
      }
      return counts;
    },
    addDeadAddress: async () => {
      const found = ["127.0.0.99", "127.0.0.1"].map((address) => ({ address, family: 4 }));
      dns.lookup = (_, { all }, done) => setImmediate(done, null, all ? found : found[1].address, 4);
    },
    // Node.js then tries only the first address. Over a long distance, only the last one has enough time.
    tryOneAddress: async () => net.setDefaultAutoSelectFamily(false),
    addUnreachableAddress: async () => {
      const found = [{ address: "2001:db8::1", family: 6 }, { address: "127.0.0.1", family: 4 }];
      dns.lookup = (name, _, done) => setImmediate(done, null, found);
    },
    putNaN: () => client.put(key, [NaN]),
    putMap: () => client.put(key, new Map([[1, 2]])),
    delete: () => client.delete(key, options),
    touch: () => client.touch(key, options.ttl),
    add: () => client.add(key, BigInt(options.amount), options).then(String),
    merge: () => client.merge(key, value, options).then((entry) => [entry.value, entry.version]),
    increment: () => client.update(key, (old = 0) => old + 1),
    count: async () => (await client.list(key)).size,
    watch: async () => void (cache = await client.watch(key, onChange)),
    snapshot: async () => Object.fromEntries(cache.snapshot()),
    changes: async () => changes,
    failed: async () => cache.error !== undefined,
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
