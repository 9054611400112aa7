// SPDX-License-Identifier: GPL-3.0-or-later
// Repeats one call of the library, and prints the calls per second: loop.mjs URL SECONDS CALL KEY VALUE_BYTES
import { Client } from "../../../clients/javascript/dynakv.js";

const [url, seconds, name, key, size] = process.argv.slice(2);
const client = new Client([url]);
const value = "v".repeat(Number(size));
const call = { get: () => client.get(key), put: () => client.put(key, value), list: () => client.list(key) }[name];
if (!(await call())) throw new Error(`${key} is missing`);
const begin = performance.now();
let count = 0;
for (; performance.now() - begin < 1000 * Number(seconds); count++) await call();
console.log((1000 * count) / (performance.now() - begin));
