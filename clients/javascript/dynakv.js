// SPDX-License-Identifier: GPL-3.0-or-later
// A client for DynaKV, for Node.js and browsers. dynakv.d.ts describes its interface.

const ANSWER_MS = 5000; // A node gives up after 3 seconds.
const LOOKUP_MS = 2000; // A look-up waits 5 seconds for a dead name server.
const STALE_MS = 1800; // After a look-up has run for that long, new connections use the last addresses.
const RECHECK_MS = 30_000; // For that long after such a look-up, they do not wait at all.
const PREFETCH_DELAY_MS = 5000; // A client that is used for longer looks up the names of the other nodes too.
const PREFETCH_MS = 30_000;
const UPLOAD_BYTES_PER_MS = 16; // fetch() does not tell how far an upload is, so allow for a slow line.
const SILENCE_MS = 10000; // A watch asks for a heartbeat every 2 seconds.
const CHECK_MS = 3000;
const PATIENCE_MS = 250; // For a probe, before the next node gets one (RFC 8305).
const PROBE_PAUSE_MS = 1000; // Between the starts of two probes of a node that does not answer.
const PROBE_UNUSED_MS = 1500; // Probes end if no call has run for that long.
const POLL_MS = 10;
const REPEATS_PER_SECOND = 10; // Of all calls together. Each served call allows one more.
const RECONNECT_MS = 50; // Refusals replace at most one connection to a node in that time.
const MEMBER_TRIES_MAX = 32;
const ADDRESSES_MAX = 16; // Of one name.
const NODES_TRIED_MIN = 6; // Also after the time is up: an access file can name two networks.
const REQUESTS_MAX = 64; // Of one kind at the same time. Each needs one of the 1,024 connections of a node.
const TRUST_MS = 1000; // After a longer time without an answer, a read precedes the next write.
const ANSWER_LENGTH_MAX = 32 << 20;
const SOON_MS = 10_000; // The clock of this machine may be behind.
const REREADS_MAX = 60; // How often a key is read again if it is missing after its `put`.
const BATCH_KEYS_MAX = 500;
const EVENT_LENGTH_MAX = 64 << 10;

export class DynaKVError extends Error {
  constructor(code, detail, status = 503) {
    super(`${code}: ${detail}`);
    this.code = code;
    this.status = status;
  }
}
export class Conflict extends DynaKVError {}
export class OutOfBounds extends DynaKVError {}
export class OutcomeUnknown extends DynaKVError {}

const sleepUpTo = (ms) => new Promise((resolve) => setTimeout(resolve, (ms * (1 + Math.random())) / 2));
const entryOf = ({ value, version }) => ({ value, version });
// With a `number` from 1, an endpoint uses only that address of its name.
const endpointOf = (url, number) => ({ url, number, answeredMs: -Infinity, closedMs: -Infinity });
const greatest = (...versions) => versions.sort().pop();

function target(path, query) {
  const pairs = Object.entries(query).filter(([, value]) => value !== undefined && value !== null);
  return `${path}?${pairs.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&")}`;
}

// Browsers and proxies change keys such as ".." in a path.
function keyTarget(key, query) {
  if (typeof key === "object") throw new TypeError("a key must be a string");
  const base64 = btoa(String.fromCharCode(...new TextEncoder().encode(key)));
  return target("/key", { k64: base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", ""), ...query });
}

function conditions(ifVersion, ifAbsent) {
  if (/[^ -~]/.test(ifVersion)) throw new TypeError(`${JSON.stringify(ifVersion)} is not a version`);
  return { ...(ifVersion !== undefined && { "If-Match": `"${ifVersion}"` }), ...(ifAbsent && { "If-None-Match": "*" }) };
}

function errorOf(status, text) {
  const problem = text.startsWith("{") ? JSON.parse(text) : {}; // A proxy may answer with HTML.
  if (!problem.request_id) return new Error(`status ${status} did not come from a node`);
  const Kind = problem.outcome === "unknown" ? OutcomeUnknown : status === 412 ? Conflict : DynaKVError;
  return new (problem.code === "out_of_bounds" ? OutOfBounds : Kind)(problem.code, problem.detail, status);
}

// JSON.stringify would store NaN and Infinity as null, and a Map or a Set as {}.
function refuseNonJson(_, value) {
  if (value instanceof Map || value instanceof Set) throw new TypeError("JSON has no Map and no Set");
  if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`JSON has no number ${value}`);
  return value;
}

// JSON.parse would round a counter above 2^53.
function counterOf(answer) {
  const digits = /"value": ?(-?\d+)\s*}\s*$/.exec(answer)[1];
  return Number.isSafeInteger(Number(digits)) ? Number(digits) : BigInt(digits);
}

function ignoreNotFound(error) {
  if (error.code !== "not_found") throw error;
}

async function join(parts) {
  let text = "";
  for await (const part of parts) {
    text += part;
    if (text.length > ANSWER_LENGTH_MAX) throw new DynaKVError("too_large", "the answer is too large", 502);
  }
  return text;
}

// Reads ahead, and yields all parts that have arrived as one. A request for each event would be too slow.
// Yields an empty text after a second without parts.
async function* gathered(parts) {
  let text = "";
  let hasEnded = false;
  let wake;
  const read = async () => {
    for await (const part of parts) {
      if ((text += part).length > ANSWER_LENGTH_MAX) break;
      wake?.();
    }
  };
  const reading = read();
  const end = () => {
    hasEnded = true;
    wake?.();
  };
  reading.then(end, end);
  while (!hasEnded) {
    let timer;
    if (!text) await new Promise((resolve) => (timer = setTimeout((wake = resolve), 1000)));
    clearTimeout(timer);
    const arrived = text;
    text = "";
    if (!hasEnded) yield arrived;
  }
  await reading;
}

// A transport returns the status of the answer, its node id, and a function that reads the next part of its body.
async function fetchTransport(url, request) {
  const answer = await fetch(url, { ...request, redirect: "manual", cache: "no-store" });
  if (answer.status < 400 && !answer.ok) throw new Error("unexpected redirect");
  const reader = answer.body.getReader();
  // After a garbage collection, the fetch() of some runtimes no longer aborts the body.
  request.signal.addEventListener("abort", () => reader.cancel().catch(() => {}));
  const read = () => reader.read().finally(() => request.signal.throwIfAborted());
  return { status: answer.status, nodeId: answer.headers.get("DynaKV-Node"), read };
}

// The computed name keeps these modules out of bundles for browsers.
const loadModule = (name) => import(/* webpackIgnore: true */ /* @vite-ignore */ `node:${name}`);

// A host name. Its last addresses stay in use while the name server is slow or down (RFC 8767).
class Name {
  static #all = new Map();
  // Node.js gives up each address but the last after 250 ms. So a failed connect swaps IPv4 and IPv6.
  isReversed = false;
  #ask;
  #found;
  #isRemoved = false;
  #slowUntilMs = -Infinity;
  #freshUntilMs = -Infinity; // A result is fresh for as long as its look-up took.
  #running; // Node.js runs only two look-ups at a time. So all new connections to a name share one.
  #beganMs;

  static of(dns, host) {
    if (!Name.#all.has(host)) Name.#all.set(host, new Name(dns, host));
    return Name.#all.get(host);
  }

  constructor(dns, host) {
    const hints = process.platform === "win32" ? 0 : dns.ADDRCONFIG; // The default of connections in Node.js.
    this.#ask = (resolve, reject) =>
      dns.lookup(host, { all: true, hints }, (error, found) => (error ? reject(error) : resolve(found)));
  }

  get isSlow() {
    return performance.now() < this.#slowUntilMs;
  }

  // Never answers at once, because a request must listen to its socket before the connect can fail.
  async addresses(isSecure) {
    if (this.#found && performance.now() < this.#freshUntilMs) {
      return new Promise((resolve) => setTimeout(resolve, 0, this.#found));
    }
    const running = this.refresh();
    const waitMs = this.isSlow ? 0 : Math.max(0, this.#beganMs + STALE_MS - performance.now());
    await Promise.race([running, sleepInBackground(waitMs)]).catch(() => {});
    // An outage can look like a removed name. But only TLS notices if another machine gets the address.
    return this.#found && (isSecure || !this.#isRemoved) ? this.#found : running;
  }

  refresh() {
    return (this.#running ??= this.#lookUp());
  }

  async #lookUp() {
    this.#beganMs = performance.now();
    try {
      this.#found = await new Promise(this.#ask);
      this.#isRemoved = false;
      this.#freshUntilMs = 2 * performance.now() - this.#beganMs;
      return this.#found;
    } catch (error) {
      this.#isRemoved ||= error.code === "ENOTFOUND";
      throw error;
    } finally {
      this.#running = undefined;
      this.#slowUntilMs = performance.now() + (performance.now() - this.#beganMs >= STALE_MS ? RECHECK_MS : 0);
    }
  }
}

const sleepInBackground = (ms) => new Promise((resolve) => setTimeout(resolve, ms).unref?.());

// Unlike fetch(), this transport can trust its own certificate authority, and knows whether a request was sent.
async function nodeTransport(tlsOptions) {
  const [http, https, dns] = await Promise.all(["http", "https", "dns"].map(loadModule));
  const options = { keepAlive: true, timeout: ANSWER_MS };
  const plain = { module: http, agents: [], options, opened: "connect" };
  const secure = { module: https, agents: [], options: { ...options, ...tlsOptions }, opened: "secureConnect" };
  const transport = (url, { body, signal, ...request }, { number, pickAddresses }) =>
    new Promise((resolve, reject) => {
      const { module, agents, options, opened } = url.startsWith("https:") ? secure : plain;
      const agent = (agents[number] ??= new module.Agent(options));
      let noteFailedConnect;
      const lookup = (host, { all }, callback) => {
        const name = Name.of(dns.default, host);
        name.addresses(module === https).then(pickAddresses).then((found) => {
          const { isReversed } = name;
          noteFailedConnect = (code) => (name.isReversed = !isReversed && code !== "ECONNREFUSED");
          const ordered = isReversed && found.length === 2 ? [found[1], found[0]] : found;
          return all ? callback(null, ordered) : callback(null, ordered[0].address, ordered[0].family);
        }, callback);
      };
      let isConnecting = false;
      let isAnswered = false;
      const sending = module.request(url, { ...request, agent, lookup }, (answer) => {
        isAnswered = true;
        const parts = answer[Symbol.asyncIterator]();
        resolve({ status: answer.statusCode, nodeId: answer.headers["dynakv-node"], read: () => parts.next() });
      });
      sending.on("socket", (socket) => {
        isConnecting = socket.connecting;
        if (isConnecting) socket.once(opened, () => (isConnecting = false));
      });
      const fail = ({ message, code, syscall }) => {
        if (isConnecting) noteFailedConnect?.(code);
        reject(Object.assign(new Error(message || code), { isUnsent: isConnecting || syscall === "connect" }));
      };
      signal.addEventListener("abort", () => {
        fail(new Error("no answer in time"));
        // A reset drops the unsent data, so an abandoned write does not arrive later. TLS sockets have no reset.
        const isWaiting = !isConnecting && !isAnswered && sending.socket?.writable;
        if (isWaiting && module === http) sending.socket.resetAndDestroy();
        sending.destroy();
      });
      sending.on("error", fail).end(body);
    });
  transport.prefetch = async (used, hosts) => {
    if (Name.of(dns.default, used).isSlow) return;
    for (const host of hosts.filter((each) => !each.startsWith("["))) {
      await sleepInBackground(POLL_MS); // A process can end only between look-ups.
      await Name.of(dns.default, host).refresh().catch(() => {});
    }
  };
  return transport;
}

let sharedTransport; // Clients without an access file share their connections.

async function defaultTransport() {
  const isNode = globalThis.process?.versions?.node && !globalThis.Deno && !globalThis.Bun;
  return isNode ? nodeTransport().catch(() => fetchTransport) : fetchTransport; // A sandbox may lack the modules.
}

// Lets REQUESTS_MAX requests run. The others wait in order.
class Turns {
  servedMs = -Infinity; // When a node last served one of the requests.
  failed = new Set(); // The nodes that have failed since then.
  #waiting = new Map();
  #taken = 0;
  #allowed = REQUESTS_MAX;

  // Returns whether the caller had to wait.
  async take() {
    return ++this.#taken > this.#allowed && new Promise((resolve) => this.#waiting.set(this.#taken, resolve));
  }

  release() {
    this.#waiting.get(++this.#allowed)?.(true);
    this.#waiting.delete(this.#allowed);
  }
}

// Chooses the index of the node for each attempt. `failed` is the set of nodes at which a call has failed.
// A refusal may concern only one call. So new calls stay at their node until another node serves that call.
class NodeChoice {
  #current = 0;
  #reading = 0; // The node for plain reads. They also stay if a node reports an unknown outcome.
  // A node is alive if it has answered, and there was no reason for doubt since then.
  // `deadMs` is when its last probe failed, unless the node has answered since then.
  #nodes = [];
  #probe; // Resolves to whether the node with an index has answered.
  #repeatsMs = -Infinity; // A time that each repeat moves ahead.

  constructor(count, probe) {
    this.grow(count);
    this.#nodes[0].isAlive = true;
    this.#probe = probe;
  }

  grow(count) {
    while (this.#nodes.length < count) this.#nodes.push({ runningProbes: 0, probedMs: -Infinity, failedMs: -1 });
  }

  // Returns the best node that is alive, if any, and whether the caller should rather wait for a probe.
  choose(now, isPlainRead, failed) {
    const [first, nodes] = [isPlainRead ? this.#reading : this.#current, this.#nodes];
    if (nodes[first].isAlive && !failed.has(first)) return [first, false];
    const order = this.#sorted((each) => 2 * failed.has(each) + (each !== first));
    for (const index of order) {
      const node = nodes[index];
      if (node.isAlive) {
        this.#replaceUnlessAlive(first, index);
        return [index, false];
      }
      const isDead = node.deadMs !== undefined;
      if (now - node.probedMs >= PROBE_PAUSE_MS || !(node.runningProbes || isDead)) this.#runProbe(now, index);
      if (!isDead && node.runningProbes === 1 && now - node.probedMs < PATIENCE_MS) return [index, true];
    }
    // An attempt costs little at a node whose probe has failed at once.
    const quick = order.find((index) => !nodes[index].runningProbes);
    return [quick ?? order[0], quick === undefined];
  }

  // Counts the nodes in `tried`, and those whose probe has failed since a time.
  countFailed(tried, sinceMs) {
    return this.#nodes.filter((node, index) => tried.has(index) || node.deadMs > sinceMs).length;
  }

  // Returns whether a call that has tried enough nodes may try again now.
  takeRepeat() {
    if (this.#repeatsMs > performance.now() + 1000) return false;
    this.#repeatsMs = Math.max(this.#repeatsMs, performance.now()) + 1000 / REPEATS_PER_SECOND;
    return true;
  }

  use(index) {
    this.#noteAnswered(index);
    this.#current = index;
  }

  noteServed(index, failed) {
    this.#repeatsMs -= 1000 / REPEATS_PER_SECOND;
    this.#noteAnswered(index);
    if (failed.has(this.#current)) this.#current = index;
    if (index === this.#current || failed.has(this.#reading)) this.#reading = index;
  }

  noteFailed(index, error) {
    this.#nodes[index].failedMs = performance.now();
    const [next] = this.#sorted((each) => each === index);
    if (error.code === "unavailable") {
      const isUsed = (each) => each === this.#current || each === this.#reading;
      // The same fault may have hit the nodes that are not in use.
      for (const [each, node] of this.#nodes.entries())
        if (each === index || (isUsed(index) && !isUsed(each))) node.isAlive = false;
      this.#replaceUnlessAlive(index, next);
    } else {
      this.#noteAnswered(index);
      if (index === this.#current && error instanceof OutcomeUnknown) this.#current = next;
    }
  }

  async #runProbe(now, index) {
    const node = this.#nodes[index];
    node.probedMs = now;
    node.runningProbes++;
    if (await this.#probe(index)) node.isAlive = true;
    node.deadMs = node.isAlive ? undefined : performance.now();
    node.runningProbes--;
  }

  #noteAnswered(index) {
    Object.assign(this.#nodes[index], { isAlive: true, deadMs: undefined });
  }

  #replaceUnlessAlive(old, next) {
    if (this.#nodes[old].isAlive) return;
    if (this.#current === old) this.#current = next;
    if (this.#reading === old) this.#reading = next;
  }

  // Returns all indexes by their rank. Within a rank, the oldest failure is first.
  #sorted(rankOf) {
    const nodes = this.#nodes;
    return [...nodes.keys()].sort((a, b) => rankOf(a) - rankOf(b) || nodes[a].failedMs - nodes[b].failedMs);
  }
}

export class Client {
  #nodes;
  #headers;
  #retryMs;
  #choice;
  #runningAttempts = 0;
  #usedMs; // When a call last looked for a node, or ended an attempt.
  #turns = new Turns();
  #readTurns = new Turns(); // Plain reads must not wait behind writes that hang.
  #urgentTurns = new Turns(); // Renewals and caches must not wait behind a burst.
  #transport = (sharedTransport ??= defaultTransport());
  #prefetchMs = performance.now() + PREFETCH_DELAY_MS;

  constructor(nodes = ["http://127.0.0.1:6660"], { token, retrySeconds = 15, cluster } = {}) {
    if (!Array.isArray(nodes) || !nodes.length || !nodes.every((node) => /^https?:\/\//.test(node)))
      throw new TypeError("nodes must be a list of addresses such as http://127.0.0.1:6660");
    this.#nodes = nodes.map((node) => endpointOf(new URL(node).origin, 0));
    this.#choice = new NodeChoice(nodes.length, (index) => this.#probe(this.#nodes[index]));
    this.#headers = token ? { Authorization: `Bearer ${token}`.trim() } : {};
    if (cluster) this.#headers["DynaKV-Cluster"] = cluster.trim();
    this.#retryMs = retrySeconds * 1000;
  }

  static async fromAccessFile(path, { nodes, ...options } = {}) {
    const text = await (await loadModule("fs/promises")).readFile(path, "utf8");
    const [, token, named] = /^Authorization: Bearer (\S+)\s+DynaKV-Nodes: (.+)/.exec(text) ?? [];
    if (!token) throw new TypeError(`${path} was not made by \`dynakv token\``);
    const client = new Client(nodes ?? named.split(", ").map((node) => `https://${node}`), { ...options, token });
    client.#transport = await nodeTransport({ ca: text, servername: "node.dynakv.internal" });
    return client;
  }

  async get(key, { r } = {}) {
    const isPlainRead = Number(r ?? 1) === 1;
    const found = await this.#request("GET", keyTarget(key, { meta: true, r }), { isPlainRead }).catch(ignoreNotFound);
    return found && entryOf(found);
  }

  async put(key, value, { ttl, w, ifVersion, ifAbsent } = {}) {
    const body = JSON.stringify({ value }, refuseNonJson);
    const headers = conditions(ifVersion, ifAbsent);
    return (await this.#request("PUT", keyTarget(key, { ttl, w }), { headers, body })).version;
  }

  async delete(key, { w, ifVersion } = {}) {
    return (await this.#request("DELETE", keyTarget(key, { w }), { headers: conditions(ifVersion) })).existed;
  }

  async touch(key, ttl, { ifVersion } = {}) {
    const request = { headers: conditions(ifVersion), isUrgent: true };
    return (await this.#request("PATCH", keyTarget(key, { ttl }), request).catch(ignoreNotFound)) !== undefined;
  }

  async add(key, amount = 1, { min, max, ttl, ifVersion } = {}) {
    const path = keyTarget(key, { add: amount, min, max, ttl });
    return this.#request("POST", path, { headers: conditions(ifVersion), parse: counterOf });
  }

  async merge(key, patch, { ttl, ifVersion } = {}) {
    const headers = { ...conditions(ifVersion), "Content-Type": "application/merge-patch+json" };
    const body = JSON.stringify(patch, refuseNonJson);
    return entryOf(await this.#request("PATCH", keyTarget(key, { ttl }), { headers, body }));
  }

  async update(key, change, { ttl } = {}) {
    for (const deadline = performance.now() + this.#retryMs; ; await sleepUpTo(50)) {
      const old = await this.get(key, { r: "quorum" });
      const value = await change(old?.value);
      try {
        await this.put(key, value, { ttl: ttl ?? (old ? "keep" : undefined), ifVersion: old?.version, ifAbsent: !old });
        return value;
      } catch (error) {
        if (!(error instanceof Conflict) || performance.now() >= deadline) throw error;
      }
    }
  }

  list(prefix = "") {
    return this.#atAnyNode((node) => this.#list(node, prefix), { isPlainRead: true });
  }

  async watch(prefix = "", onChange = () => {}) {
    const entries = new Map();
    const closing = new AbortController();
    const cache = {
      error: undefined,
      get: (key) => entries.get(key)?.value,
      snapshot: () => new Map([...entries].map(([key, entry]) => [key, entry.value])),
      close: () => closing.abort(),
    };
    let newest = ""; // The greatest version that the cache has seen.
    let floor = ""; // The same before the last load. A new key below it may be one that was deleted.
    const store = (key, entry) => {
      if (entry?.version === entries.get(key)?.version || closing.signal.aborted) return;
      if (entry) entries.set(key, entry);
      else entries.delete(key);
      (async () => onChange(key, entry))().catch((error) => console.error("dynakv: onChange failed:", error));
    };
    // Without events, `found` is a listing of all keys. Returns whether all keys are settled.
    const apply = async (node, found, events, member) => {
      if (!events) floor = newest;
      const doubts = new Map();
      for (const key of events?.keys() ?? new Set([...entries.keys(), ...found.keys()])) {
        const old = entries.get(key);
        const { version: announced = "", size } = events?.get(key) ?? {};
        const entry = found.get(key);
        const version = entry?.version ?? (size === undefined ? announced : ""); // Only a put has a size.
        const needed = greatest(announced, old?.version ?? floor);
        newest = greatest(newest, version, announced);
        // The node that answered may lack a change that the cache knows, or the read may have failed.
        if (version < needed || (events && !found.has(key))) doubts.set(key, needed);
        else store(key, entry);
      }
      if (cache.error && events) return false;
      // Another member may lack a delete that is older than the watch.
      const read = await this.#readMany(node, [...doubts], 1, member).catch((error) => void (cache.error = error));
      if (!read) return false;
      for (const [key, entry] of read) store(key, entry);
      if (read.size < doubts.size)
        cache.error = new DynaKVError("unavailable", `${node.url} did not return all values`);
      return read.size >= doubts.size;
    };
    const healthyIds = []; // The member for the next watch.
    const load = async (node) => {
      const steps = this.#follow(node, prefix, cache, apply, healthyIds, closing.signal);
      await steps.next();
      return steps;
    };
    const run = async (steps) => {
      while (!closing.signal.aborted) {
        try {
          steps ??= await this.#atAnyNode(load, { isUrgent: true });
          await steps.next();
        } catch (error) {
          if (error.status === 401 && cache.error?.status !== 401) console.warn(`dynakv: cache is stale: ${error}`);
          [cache.error, steps] = [error, undefined];
          if (!closing.signal.aborted) await sleepUpTo(1000);
        }
      }
    };
    run(await this.#atAnyNode(load, { isUrgent: true }));
    return cache;
  }

  // Loads all keys in its first step. The second step applies changes until the watch fails.
  // An event only says which key to read again, so a late event cannot bring back an old value.
  async *#follow(node, prefix, cache, apply, healthyIds, signal) {
    if (signal.aborted) return;
    const ending = new AbortController();
    const end = () => ending.abort();
    signal.addEventListener("abort", end);
    const watch = target("/v1/watch", { prefix, after: "list", heartbeat: 2 });
    let watchedId;
    const onNodeId = (id) => (watchedId = id);
    let parts;
    const open = (path, request) => {
      parts = this.#stream(node, path, { ...request, signal: ending.signal, onNodeId, silenceMs: SILENCE_MS });
      return parts.next();
    };
    const rereads = new Map(); // A listed key may have had its `expire` before the watch. Read it again.
    const list = async () => {
      // A node that is behind answers listings through other nodes, but its events are late.
      await this.#getFrom(node, watchedId, "/readyz?reads&current");
      const listed = await this.#list(node, prefix, watchedId, (key) => rereads.set(key, { key, version: "" }));
      if (await apply(node, listed, undefined, watchedId))
        cache.error = await this.#problemOf(node, ending.signal, watchedId);
    };
    try {
      // The watch begins before the listing, so no change is missed.
      await this.#getFrom(node, healthyIds.pop(), watch, open);
      await list();
      this.#monitor(node, watchedId, cache, healthyIds, ending.signal).then(end);
      yield;
      let rest = "";
      let checkedMs = performance.now();
      for await (const part of gathered(parts)) {
        const lines = (rest + part).split("\n");
        rest = lines.pop();
        if (rest.length > EVENT_LENGTH_MAX) break;
        if (lines.includes("event: reset")) await list();
        const events = lines.filter((line) => line.startsWith("data:")).map((line) => JSON.parse(line.slice(5)));
        const isDue = performance.now() - checkedMs >= 1000;
        if (isDue) checkedMs = performance.now();
        const all = [...(isDue ? rereads.values() : []), ...events.filter((event) => event.key)];
        const last = new Map(all.map((event) => [event.key, event]));
        const found = await this.#readMany(node, [...last.keys()].map((key) => [key]));
        await apply(node, found, last);
        // Nodes can disagree whether a value has expired, and no further event comes. So read it again.
        for (const [key, { tries = 0, ...event }] of last) {
          const isPut = event.size !== undefined;
          const mayBeAlive = !found.has(key) || found.get(key)?.version === event.version;
          if (isPut ? cache.get(key) === undefined && tries < REREADS_MAX : mayBeAlive)
            rereads.set(key, { ...event, tries: tries + 1 });
          else rereads.delete(key);
        }
      }
      throw new DynaKVError("unavailable", `${node.url}: the watch was interrupted`);
    } finally {
      signal.removeEventListener("abort", end);
      end();
      await parts.return();
    }
  }

  // Checks the watched node. After an error, it returns as soon as any node is healthy.
  async #monitor(node, watchedId, cache, healthyIds, ended) {
    let timer;
    ended.addEventListener("abort", () => clearTimeout(timer));
    while (!ended.aborted) {
      await new Promise((resolve) => (timer = setTimeout(resolve, CHECK_MS)));
      const problem = await this.#problemOf(node, ended, watchedId);
      if (problem && !ended.aborted) cache.error = problem;
      const healthy = await this.#findHealthy(node, () => cache.error && !ended.aborted);
      if (healthy) {
        healthyIds[0] = healthy.id;
        return this.#choice.use(healthy.index);
      }
    }
  }

  // Returns the index and the id of a healthy node, or undefined. A silent node does not hold up the next check.
  async #findHealthy(last, isNeeded) {
    const running = new Set(); // One signal for each check: Node.js warns about a signal with many listeners.
    let healthy;
    let wake;
    for (let step = 1; !healthy && isNeeded() && (step <= this.#nodes.length || running.size); step++) {
      if (step <= this.#nodes.length) {
        const index = (this.#nodes.indexOf(last) + step) % this.#nodes.length;
        const check = new AbortController();
        running.add(check);
        this.#problemOf(this.#nodes[index], check.signal, undefined, (id) => (healthy ??= { index, id })).then(() => {
          running.delete(check);
          wake();
        });
      }
      await new Promise((resolve) => setTimeout((wake = resolve), PATIENCE_MS));
    }
    for (const check of running) check.abort();
    return isNeeded() ? healthy : undefined;
  }

  // Returns why a node may lack recent writes, or undefined. The watch may be at another machine of its name.
  async #problemOf(node, signal, watchedId, onHealthy) {
    try {
      // A new connection to the same address may lead to another node.
      const request = { signal, headers: node.isCutOff ? { Connection: "close" } : {} };
      await join(this.#stream(node, "/readyz?reads&current", request));
      const { members, node_id } = JSON.parse(await join(this.#stream(node, "/v1/cluster", request)));
      const isDown = members.some((each) => each.id === watchedId && ["down", "left"].includes(each.state));
      node.isCutOff = members.some((each) => each.self && each.problems?.some(({ code }) => code === "no_majority"));
      if (isDown || node.isCutOff) return new DynaKVError("no_majority", `${node.url} reaches too few members`);
      if (members.find((each) => each.id === watchedId && !each.self)?.problems?.some(({ code }) => code === "behind"))
        return new DynaKVError("catching_up", "the watched node lacks recent writes");
      onHealthy?.(node_id);
    } catch (error) {
      return error;
    }
  }

  #request(method, path, { headers = {}, body, isUrgent, isPlainRead, parse = JSON.parse }) {
    const isWrite = method !== "GET";
    return this.#atAnyNode(async (node) => {
      // A browser does not say whether a failed request was sent. So find a dead node with a read.
      if (isWrite && performance.now() - node.answeredMs > TRUST_MS) await join(this.#stream(node, "/livez"));
      return parse(await join(this.#stream(node, path, { method, headers, body, isWrite })));
    }, { isUrgent, isPlainRead });
  }

  // An urgent attempt is also repeated after an unknown outcome.
  async #atAnyNode(attempt, { isUrgent, isPlainRead }) {
    const turns = isUrgent ? this.#urgentTurns : isPlainRead ? this.#readTurns : this.#turns;
    const [failed, tried, calledMs] = [new Set(), new Set(), performance.now()];
    const noteServed = (index) => {
      this.#choice.noteServed(index, failed);
      turns.servedMs = performance.now();
      turns.failed.clear();
    };
    let deadline = calledMs + this.#retryMs;
    const givesUp = (nodes = tried) =>
      performance.now() >= deadline && this.#hasTriedEnough(this.#choice.countFailed(nodes, calledMs));
    let attempts = 0;
    let failure;
    for (let pauseMs = 20; ; ) {
      const queuedMs = performance.now();
      const hasWaited = await turns.take();
      if (hasWaited) deadline += Math.max(turns.servedMs - queuedMs, 0); // Time behind served calls does not count.
      const isHopeless = hasWaited && givesUp(turns.failed);
      const index = isHopeless ? undefined : await this.#choose(isPlainRead, failed, deadline, givesUp);
      if (index === undefined) {
        turns.release();
        throw failure ?? new DynaKVError("unavailable", "the request was not sent: earlier ones failed at all nodes");
      }
      if (failed.has(index)) failed.clear(); // The next round begins.
      this.#runningAttempts++;
      try {
        const result = await attempt(this.#nodes[index]);
        noteServed(index);
        return result;
      } catch (error) {
        if (error.status !== 503 && error.code !== "other_cluster") {
          noteServed(index);
          throw error;
        }
        this.#choice.noteFailed(index, error);
        failed.add(index);
        turns.failed.add(index);
        if (!(failure instanceof OutcomeUnknown)) failure = error;
      } finally {
        this.#runningAttempts--;
        this.#usedMs = performance.now();
        turns.release();
      }
      if (failure instanceof OutcomeUnknown && !isUrgent) throw failure;
      tried.add(index);
      attempts++;
      do {
        if (givesUp()) throw failure;
        await sleepUpTo(pauseMs);
        pauseMs = Math.min(2 * pauseMs, 1000);
      } while (this.#hasTriedEnough(attempts) && !isUrgent && !this.#choice.takeRepeat());
    }
  }

  #hasTriedEnough(count) {
    return count >= this.#nodes.length || (count >= NODES_TRIED_MIN && count > this.#nodes.length / 2);
  }

  // Returns the node for an attempt, or undefined if the call gives up. No round begins after the deadline.
  async #choose(isPlainRead, failed, deadline, givesUp) {
    for (let pauseMs = POLL_MS; ; await sleepUpTo((pauseMs = Math.min(1.1 * pauseMs, PATIENCE_MS)))) {
      this.#usedMs = performance.now();
      const [index, waits] = this.#choice.choose(this.#usedMs, isPlainRead, failed);
      if (!waits && (!failed.has(index) || this.#usedMs < deadline)) return index;
      if (givesUp()) return undefined;
    }
  }

  // Returns whether a node answers. A probe that no call needs must not keep the process running.
  #probe(node) {
    const ending = new AbortController();
    const isUnused = () => !this.#runningAttempts && performance.now() - this.#usedMs > PROBE_UNUSED_MS;
    const timer = setInterval(() => isUnused() && ending.abort(), 100);
    return join(this.#stream(node, "/livez", { signal: ending.signal }))
      .then(() => true, ({ code }) => code !== "unavailable")
      .finally(() => clearInterval(timer));
  }

  // A name server can fail together with the node in use. The other addresses must be known by then.
  #prefetchNames(transport, used) {
    if (performance.now() < this.#prefetchMs) return;
    this.#prefetchMs = performance.now() + PREFETCH_MS;
    const others = this.#nodes.filter(({ url, number }) => url !== used.url && !number);
    transport.prefetch?.(new URL(used.url).hostname, others.map(({ url }) => new URL(url).hostname));
  }

  // Returns the results of a look-up that a node may use. Adds a node for each address of its name.
  #pickAddresses({ url, number }, found) {
    const addresses = [...new Set(found.map(({ address }) => address))].sort();
    // One IPv4 and one IPv6 address belong to one machine.
    if (addresses.length === new Set(found.map(({ family }) => family)).size) return found;
    let count = this.#nodes.filter((node) => node.url === url && node.number).length;
    while (count < Math.min(addresses.length, ADDRESSES_MAX)) this.#nodes.push(endpointOf(url, ++count));
    this.#choice.grow(this.#nodes.length);
    // Count from the end, because the name itself often leads to the lowest address.
    return number ? [found.find(({ address }) => address === addresses.at(-number % addresses.length))] : found;
  }

  // Sends a request. Yields an empty text when the head of the answer has arrived, then the body in parts.
  async *#stream(node, path, { headers, isWrite, signal, onNodeId, silenceMs = ANSWER_MS, ...request } = {}) {
    const transport = await this.#transport;
    this.#prefetchNames(transport, node);
    const controller = new AbortController();
    const abort = () => controller.abort();
    const within = (ms, promise) => {
      const timer = setTimeout(abort, ms);
      return promise.finally(() => clearTimeout(timer));
    };
    let part;
    async function* textOf(answer) {
      const decoder = new TextDecoder();
      while (!(part = await within(silenceMs, answer.read())).done) yield decoder.decode(part.value, { stream: true });
    }
    signal?.addEventListener("abort", abort);
    try {
      signal?.throwIfAborted();
      Object.assign(request, { headers: { ...this.#headers, ...headers }, signal: controller.signal });
      // A new connection to the same address may lead to another node. Browsers ignore this header.
      if (node.hasRefused && performance.now() - node.closedMs >= RECONNECT_MS) {
        request.headers.Connection = "close";
        node.closedMs = performance.now();
      }
      const uploadMs = new TextEncoder().encode(request.body).length / UPLOAD_BYTES_PER_MS;
      const route = { number: node.number, pickAddresses: (found) => this.#pickAddresses(node, found) };
      const answer = await within(ANSWER_MS + LOOKUP_MS + uploadMs, transport(node.url + path, request, route));
      // fetch() repeats a request after a 421, so the next write needs a read first.
      node.answeredMs = answer.status === 421 ? -Infinity : performance.now();
      const refusal = answer.status !== 200 && errorOf(answer.status, await join(textOf(answer)));
      node.hasRefused = [421, 503].includes(answer.status) && refusal.code !== "overload";
      if (refusal) throw refusal;
      onNodeId?.(answer.nodeId);
      yield "";
      yield* textOf(answer);
    } catch (error) {
      if (error instanceof DynaKVError) throw error;
      node.answeredMs = -Infinity;
      const cause = error.cause ?? error;
      const isUnsent = error.isUnsent || cause.code === "ECONNREFUSED";
      const Kind = isWrite && !isUnsent ? OutcomeUnknown : DynaKVError;
      throw new Kind("unavailable", `${node.url}: ${cause.message}`);
    } finally {
      signal?.removeEventListener("abort", abort);
      if (!part?.done) abort();
    }
  }

  // Behind a load balancer, asks until the member with this id answers. In the end, any member will do.
  async #getFrom(node, member, path, get = (...request) => join(this.#stream(node, ...request))) {
    for (let tries = 0; member && tries < MEMBER_TRIES_MAX; tries++) {
      try {
        const headers = tries > 0 ? { Connection: "close" } : {};
        return await get(`${path}&node=${member}`, { headers });
      } catch (error) {
        if (error.code !== "other_node") throw error;
      }
    }
    return get(path);
  }

  async #list(node, prefix, member, onExpiring) {
    const entries = new Map();
    let after;
    do {
      const path = target("/v1/keys", { prefix, values: true, limit: 1000, after });
      const page = JSON.parse(await this.#getFrom(node, member, path));
      for (const row of page.keys.filter(({ key }) => key)) {
        entries.set(row.key, entryOf(row));
        if (Date.parse(row.expires_at) < Date.now() + SOON_MS) onExpiring?.(row.key);
      }
      after = page.next;
    } while (after);
    return entries;
  }

  // Reads [key, version] pairs, each key with at least its version. The result lacks the keys whose read failed.
  async #readMany(node, reads, r = 1, member = undefined) {
    const lines = reads.map(([key, at_least]) => `${JSON.stringify({ op: "get", key, at_least })}\n`);
    const found = new Map();
    while (lines.length) {
      const body = lines.splice(0, BATCH_KEYS_MAX).join("");
      const text = await this.#getFrom(node, member, `/v1/batch?r=${r}`, (path, request) => {
        const headers = { ...request?.headers, "Content-Type": "application/x-ndjson" };
        return join(this.#stream(node, path, { method: "POST", headers, body }));
      });
      const gone = [];
      for (const row of text.trimEnd().split("\n").map((line) => JSON.parse(line))) {
        if (row.status === 200 || row.status === 404) found.set(row.key, row.status === 200 ? entryOf(row) : undefined);
        else if (row.error.code === "version_not_reached" && r !== "quorum") gone.push([row.key]);
      }
      // A version may be gone, for example after a restore. Then the majority decides.
      for (const [key, entry] of await this.#readMany(node, gone, "quorum")) found.set(key, entry);
    }
    return found;
  }
}
