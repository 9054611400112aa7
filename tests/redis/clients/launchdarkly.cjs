// SPDX-License-Identifier: GPL-3.0-or-later
// Two feature stores of LaunchDarkly change the same hash of flags, each through its own node.

const assert = require("node:assert/strict");
const { readFileSync } = require("node:fs");
const { init } = require("@launchdarkly/node-server-sdk");
const { RedisFeatureStore } = require("@launchdarkly/node-server-sdk-redis");
const IoRedis = require("ioredis");

const urls = process.argv.slice(2);
const tls = urls[0].startsWith("rediss:") ? { ca: readFileSync(process.env.REDIS_CA) } : undefined;
// The store only logs its errors.
const errors = [];
const logger = { debug() {}, info() {}, warn() {}, error: (message) => errors.push(message) };

function connect(url) {
  const client = new IoRedis(url, { connectTimeout: 120000, tls });
  const store = RedisFeatureStore({ client, cacheTTL: 0 })({ basicConfiguration: { logger } });
  const sdk = init("test", { featureStore: store, useLdd: true, sendEvents: false, diagnosticOptOut: true, logger });
  return { store, limit: () => sdk.variation("limit", { key: "ada" }, "missing") };
}

const flag = (version) => ({ key: "limit", version, on: false, offVariation: 0, variations: [version * 10] });

async function raise({ store }, versions) {
  for (const version of versions) {
    await new Promise((done) => store.upsert({ namespace: "features" }, flag(version), done));
  }
}

async function main() {
  const [first, second] = urls.map(connect);
  await new Promise((done) => first.store.init({ features: { limit: flag(1) }, segments: {} }, done));
  assert.equal(await second.limit(), 10);
  // The store uses WATCH, so that an older version never replaces a newer one.
  await Promise.all([raise(first, [2, 4, 6, 8]), raise(second, [3, 5, 9, 7])]);
  assert.deepEqual([await first.limit(), await second.limit()], [90, 90]);
  assert.deepEqual(errors, []);
  process.exit();
}

main();
