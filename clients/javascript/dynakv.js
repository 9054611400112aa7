// SPDX-License-Identifier: MIT
// A client for DynaKV, for Node.js and browsers. dynakv.d.ts describes its interface.

const IDLE_MS = 30_000; // A node closes an idle connection after 75 seconds.
const HEARTBEAT_SECONDS = 2; // Of a watch.
const CHECK_MS = 1500; // A cache checks its node at the first event or heartbeat after this time.
const PAUSE_MS_MIN = 50; // Between two refreshes of a cache. The pause doubles while changes keep coming.
const PAUSE_MS_MAX = 1000;
const SETTLE_MS = 4000; // A cache lists all keys again if its events and its snapshots disagree on a key for this time.
const MEMBERS_MS = 10_000; // A client in use asks for the members again after this time.
const SEARCH_MS = 3000; // The longest search for a node with a majority.
const SEARCH_PAUSE_MS = 5000; // After a search, calls that have their result do not search for this time.
const LOCK_POLL_MS = 300; // The longest time between two attempts of a waiting client.
const LOCK_TURN_MS = 2000; // A client that has held a lock this long without a pause must make one.
const LOCK_PAUSE_MS = 400; // Long enough for each waiting client to make an attempt.
const REQUESTS_MAX = 64; // Further calls wait for their turn.
const PAGE_KEYS_MAX = 1000;
const LIST_ATTEMPTS = 5; // A list begins again if its snapshot ends.
const ANSWER_LENGTH_MAX = 32 << 20;
const SNAPSHOT = { "DynaKV-Snapshot": "true" };
const LINES_TYPE = "application/x-ndjson";

export class DynaKVError extends Error {
  constructor(code, detail, status = 503) {
    super(`${code}: ${detail}`);
    Object.assign(this, { name: new.target.name, code, status });
  }
}
export class Conflict extends DynaKVError {}
export class OutOfBounds extends DynaKVError {}
export class OutcomeUnknown extends DynaKVError {}
export class LockLost extends DynaKVError {}

export class Raw {
  constructor(data, contentType = "application/octet-stream") {
    Object.assign(this, { data, contentType });
  }
}

export class Decimal extends Number {
  constructor(text) {
    super(text);
    Object.freeze(Object.assign(this, { text }));
  }
}

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const sleepUpTo = (ms) => sleep((ms * (1 + Math.random())) / 2);
const ignore = (...kinds) => (error) => {
  if (!kinds.some((kind) => error instanceof kind)) throw error;
};

/**
 * Returns the result of a promise, or undefined if it does not come in time.
 * @template T
 * @param {Promise<T>} promise
 * @param {number} ms
 * @returns {Promise<T | undefined>}
 */
function resultWithin(promise, ms) {
  if (ms === Infinity) return promise;
  let timer;
  const timeout = new Promise((resolve) => (timer = setTimeout(resolve, Math.ceil(ms))));
  return Promise.race([promise, timeout]).finally(() => clearTimeout(timer));
}

// The computed name keeps these modules out of bundles for browsers.
const loadModule = (name) => import(/* webpackIgnore: true */ /* @vite-ignore */ `node:${name}`);

// Returns a BigInt or a Decimal if a number would round the text.
function numberOf(text) {
  const number = Number(text);
  if (/^-?\d+$/.test(text)) return Number.isSafeInteger(number) ? number : BigInt(text);
  const digits = (each) => each.replace(/e.*|[-.]/gi, "").replace(/^0+|0+$/g, "");
  return [String(number), number.toPrecision(17)].map(digits).includes(digits(text)) ? number : new Decimal(text);
}

// For each parsed object or array: the texts of its numbers that String() would spell otherwise, such as 1.0.
const spellings = new WeakMap();

// JSON.parse() rounds numbers, and a reviver that reads their text makes it much slower. So only unusual numbers
// cause a reviver, and reach it as strings with a mark.
function fromJson(text) {
  const mayHaveUnusualNumber = /(?:^|[:,[])\s*(?:-0|-?\d{15,}|-?\d+[.eE][-+.\deE]*)\s*(?:[,\]}]|$)/.test(text);
  if (!mayHaveUnusualNumber) return JSON.parse(text);
  const mark = `${Math.random()}:`;
  const marked = text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[-+.\deE]*/g, (token) =>
    token[0] === '"' || (token.length < 16 && String(Number(token)) === token) ? token : `"${mark}${token}"`,
  );
  function revive(name, each) {
    if (typeof each !== "string" || !each.startsWith(mark)) return each;
    const token = each.slice(mark.length);
    if (!spellings.has(this)) spellings.set(this, new Map());
    spellings.get(this).set(name, token);
    return numberOf(token);
  }
  return marked.length === text.length ? JSON.parse(text) : JSON.parse(marked, revive);
}

// Unlike JSON.stringify(), writes a BigInt, and refuses what would become null or {}.
// A number that is the same in the parsed value `old` keeps its text.
function toJson(value, old) {
  const memberToJson = (member, name) => {
    const text = spellings.get(old)?.get(String(name));
    return text && Object.is(Number(text), member) ? text : toJson(member, old?.[name]);
  };
  if (typeof value === "bigint") return String(value);
  if (value instanceof Decimal) return value.text;
  if (typeof value?.toJSON === "function") return toJson(value.toJSON());
  if (Array.isArray(value)) return `[${Array.from(value, memberToJson)}]`;
  if (typeof value === "string") return JSON.stringify(value);
  if (value === null || typeof value === "boolean" || Number.isFinite(value)) return String(value);
  const kind = Object.prototype.toString.call(value);
  if (kind !== "[object Object]") throw new TypeError(`JSON cannot hold ${typeof value === "number" ? value : kind}`);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${memberToJson(member, name)}`)}}`;
}

function copyOf(value) {
  if (value instanceof Raw) return new Raw(value.data.slice(), value.contentType);
  if (Array.isArray(value)) return value.map(copyOf);
  if (typeof value !== "object" || value === null || value instanceof Decimal) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, copyOf(member)]));
}

function entryOf({ value, version, encoding, content_type, stale }) {
  if (encoding === "base64") value = new Raw(Uint8Array.fromBase64(value), content_type);
  return stale ? { value, version, stale } : { value, version };
}

/**
 * @param {{version: string, copies: number, minority: boolean, existed?: boolean}} answer
 * @returns {import("./dynakv").Receipt}
 */
function receiptOf({ version, copies, minority, existed = false }) {
  return { version, copies, hasMajority: !minority, existed };
}

/**
 * The safety policy: a stale answer must not say that a key is missing, or that a list is complete.
 * @param {Record<string, any>} answer
 * @returns {boolean}
 */
function isUnsure(answer) {
  return Boolean(answer.stale) && (answer.code === "not_found" || "keys" in answer);
}

/**
 * Applies the safety policy. Returns undefined for a missing key.
 * @param {Record<string, any>} answer
 * @param {boolean} [acceptStale]
 * @returns {Record<string, any> | undefined}
 */
function checked(answer, acceptStale) {
  if (!isUnsure(answer) || acceptStale) return answer.code === "not_found" ? undefined : answer;
  const why = "no majority of the members answers, so keys may be missing or old";
  throw new DynaKVError("stale", `${why}; to go on anyway, pass { acceptStale: true }`);
}

function keyOf({ key, key_b64 }) {
  if (key === undefined) throw new DynaKVError("not_utf8", `the key with the base64 ${key_b64} is not text`, 400);
  return key;
}

function target(path, query) {
  const pairs = Object.entries(query).filter(([, value]) => value !== undefined && value !== null);
  return `${path}?${pairs.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&")}`;
}

function checkKey(key) {
  if (typeof key !== "string" || !key.isWellFormed()) throw new TypeError("a key must be a well-formed string");
}

// Browsers and proxies change keys such as ".." in a path.
function keyTarget(key, query) {
  checkKey(key);
  const k64 = new TextEncoder().encode(key).toBase64({ alphabet: "base64url", omitPadding: true });
  return target("/key", { k64, ...query });
}

/** @type {(prefix: string) => string} */
const firstKeyTarget = (prefix) => target("/v1/keys", { prefix, limit: 1 });

function conditions(ifVersion, ifAbsent) {
  const headers = ifVersion === undefined ? {} : { "If-Match": `"${ifVersion}"` };
  return ifAbsent ? { ...headers, "If-None-Match": "*" } : headers;
}

// Returns an operation of a transaction as a line of a batch. The node refuses members that it does not know.
function lineOf({ value, ifVersion, ifAbsent, ...members }) {
  checkKey(members.key);
  const raw = value instanceof Raw && { value_b64: value.data.toBase64(), content_type: value.contentType };
  const line = { if_match: ifVersion, if_none_match: ifAbsent ? "*" : undefined, ...members, ...(raw || { value }) };
  return `${toJson(line, line)}\n`;
}

function refusalOf(status, text) {
  const problem = text.startsWith("{") ? JSON.parse(text) : {}; // A proxy may answer with HTML.
  if (!problem.request_id) throw new Error(`status ${status} did not come from a node`);
  const Kind = problem.outcome === "unknown" ? OutcomeUnknown : status === 412 ? Conflict : DynaKVError;
  const refusal = new (problem.code === "out_of_bounds" ? OutOfBounds : Kind)(problem.code, problem.detail, status);
  return Object.assign(refusal, problem.line && { line: problem.line, key: problem.key });
}

// Yields the server-sent events of each part, as pairs of name and data. Both are empty for a heartbeat.
async function* eventsOf(parts) {
  let rest = "";
  for await (const part of parts) {
    const blocks = (rest + part).split("\n\n");
    if ((rest = blocks.pop()).length > ANSWER_LENGTH_MAX) break;
    yield blocks.map((block) => {
      const lines = block.split("\n");
      const field = (name) => lines.filter((line) => line.startsWith(name)).map((line) => line.slice(name.length));
      return [field("event:").join().trim(), fromJson(field("data:").join("\n") || "{}")];
    });
  }
  throw new Error("the watch has ended");
}

// A transport sends one request. It returns the status, the headers, and a function that reads a part of the body.
async function fetchTransport(url, request) {
  const answer = await fetch(url, { ...request, redirect: "manual", cache: "no-store" });
  const reader = answer.body.getReader();
  // After a garbage collection, the fetch() of some runtimes no longer aborts the body.
  request.signal.addEventListener("abort", () => reader.cancel().catch(() => {}));
  const read = () => reader.read().finally(() => request.signal.throwIfAborted());
  return { status: answer.status, headers: Object.fromEntries(answer.headers), read };
}

// Unlike fetch(), this transport can trust its own certificate authority, and knows whether a request was sent.
async function nodeTransport(tlsOptions) {
  const [http, https] = await Promise.all(["http", "https"].map(loadModule));
  const options = { keepAlive: true, timeout: IDLE_MS };
  const plain = { module: http, agent: new http.Agent(options), opened: "connect" };
  const secure = { module: https, agent: new https.Agent({ ...options, ...tlsOptions }), opened: "secureConnect" };
  return (url, { body, signal, ...request }) =>
    new Promise((resolve, reject) => {
      const { module, agent, opened } = url.startsWith("https:") ? secure : plain;
      let isUnsent = true;
      const sending = module.request(url, { ...request, agent }, (answer) => {
        const [parts, { socket }] = [answer[Symbol.asyncIterator](), answer];
        const reconnect = () => socket.destroy();
        resolve({ status: answer.statusCode, headers: answer.headers, read: () => parts.next(), reconnect });
      });
      sending.on("socket", (socket) => {
        if (sending.reusedSocket) isUnsent = false;
        else socket.once(opened, () => (isUnsent = false));
      });
      const fail = ({ message, code }) => reject(Object.assign(new Error(message || code), { isUnsent }));
      signal.addEventListener("abort", () => {
        fail(new Error("no answer in time"));
        // A reset drops the unsent data, so an abandoned write does not arrive later. TLS sockets have no reset.
        if (module === http && !isUnsent && !sending.res && sending.socket?.writable) sending.socket.resetAndDestroy();
        sending.destroy();
      });
      sending.on("error", fail).end(body);
    });
}

let sharedTransport; // Clients without an access file share their connections.

async function defaultTransport() {
  const isNode = globalThis.process?.versions?.node && !globalThis.Deno && !globalThis.Bun;
  return isNode ? nodeTransport().catch(() => fetchTransport) : fetchTransport; // A sandbox may lack the modules.
}

// The time that a call has. A node may be silent for a third of it.
function limitOf(ms) {
  const deadline = performance.now() + ms;
  const left = () => Math.max(0, deadline - performance.now());
  return { ms, left, silence: () => Math.min(ms / 3, left()) };
}

// Lets a limited number of tasks run. The others wait in order.
class Turns {
  #waiting = new Map();
  #taken = 0;
  #allowed;

  constructor(count) {
    this.count = this.#allowed = count;
  }

  get isIdle() {
    return this.#allowed - this.#taken === this.count;
  }

  async run(task) {
    if (++this.#taken > this.#allowed) await new Promise((resolve) => this.#waiting.set(this.#taken, resolve));
    try {
      return await task();
    } finally {
      this.#waiting.get(++this.#allowed)?.();
      this.#waiting.delete(this.#allowed);
    }
  }
}

const updateTurns = new Map(); // For each key that this process updates.

async function readAccessFile(path) {
  const saved = await (await loadModule("fs/promises")).readFile(path, "latin1");
  const text = saved.replace(/[^\t-~]/g, ""); // It is ASCII, to which Windows can add a byte order mark and zero bytes.
  const [, token, named] = /^\s*Authorization: Bearer (\S+)\s+DynaKV-Nodes: (.*\S)/i.exec(text) ?? [];
  if (!token) throw new TypeError(`${path} was not made by \`dynakv token\``);
  return { text, token, addresses: named.split(", ") };
}

// The token that all nodes of a client share.
class Token {
  path; // Its access file, if it has one.

  constructor(text) {
    this.text = text?.trim();
  }

  // Reads the access file again and returns the token. A missing or damaged file changes nothing.
  async reload() {
    const file = this.path && (await readAccessFile(this.path).catch(() => {}));
    if (file) this.text = file.token;
    return this.text;
  }
}

// An address. The methods make one attempt.
class Node {
  constructor(url, headers, token, transport) {
    Object.assign(this, { url: url.replace(/\/$/, ""), headers, token, transport });
  }

  // Returns the answer, whose status is 200. Its `parts` yields the text, until `end` is called.
  // After a 401, it repeats the request once if the access file has another token.
  async open(limit, request, pauseMs = limit.silence) {
    const token = this.token.text;
    try {
      return await this.#openWith(token, limit, request, pauseMs);
    } catch (error) {
      const renewed = error.status === 401 ? await this.token.reload() : token;
      if (renewed === token) throw error;
      return this.#openWith(renewed, limit, request, pauseMs);
    }
  }

  async #openWith(token, limit, { method = "GET", path, body, headers }, pauseMs) {
    if (!limit.left()) throw new DynaKVError("unavailable", "the time is up; nothing was sent");
    const abort = new AbortController();
    const within = (ms, promise) => {
      const timer = setTimeout(() => abort.abort(), Math.ceil(ms));
      return promise.finally(() => clearTimeout(timer));
    };
    const request = { method, body, headers: { ...this.headers, ...headers }, signal: abort.signal };
    if (token) request.headers.Authorization = `Bearer ${token}`;
    const answer = await within(limit.silence(), (await this.transport())(this.url + path, request));
    const decoder = new TextDecoder();
    answer.end = () => abort.abort();
    answer.parts = (async function* () {
      for (let part; !(part = await within(pauseMs(), answer.read())).done; ) {
        yield decoder.decode(part.value, { stream: true });
      }
    })();
    answer.text = async () => {
      let text = "";
      for await (const part of answer.parts) if ((text += part).length > ANSWER_LENGTH_MAX) answer.end();
      return text;
    };
    if (answer.status === 200) return answer;
    const refusal = refusalOf(answer.status, await answer.text());
    if ([421, 503].includes(answer.status)) answer.reconnect?.(); // A load balancer may then choose another node.
    throw Object.assign(refusal, answer.headers["dynakv-stale"] && { stale: true });
  }

  // Returns the JSON of the answer, with the marks of its headers. A missing key is an answer too.
  async send(limit, request) {
    try {
      const answer = await this.open(limit, request);
      const text = await answer.text();
      const lines = answer.headers["content-type"] === LINES_TYPE && text.trimEnd().split("\n").map(fromJson);
      const json = lines ? { lines } : text.trim() === "ok" ? {} : fromJson(text);
      if (answer.headers["dynakv-snapshot"]) json.snapshot = answer.headers["dynakv-snapshot"];
      const [, copies, replicas] = /replicas=(\d+)\/(\d+)/.exec(answer.headers["dynakv-durability"] ?? "") ?? [];
      if (copies) return { ...json, copies: Number(copies), minority: 2 * copies <= replicas };
      if (!answer.headers["dynakv-stale"]) return json;
      if (request.isProbe) answer.reconnect?.(); // A load balancer may then choose another node.
      return { ...json, stale: true };
    } catch (error) {
      if (error.code === "not_found" && !error.line) return { code: error.code, stale: error.stale };
      throw this.failureOf(error, request.method);
    }
  }

  /**
   * Returns why the node may lack recent writes of a prefix, or undefined.
   * @param {ReturnType<typeof limitOf>} limit
   * @param {string} prefix
   * @returns {Promise<Error | undefined>}
   */
  async problem(limit, prefix) {
    try {
      if ((await this.send(limit, { path: firstKeyTarget(prefix), isProbe: true })).stale) {
        return new DynaKVError("stale", `${this.url} reaches too few members, so keys may be missing or old`);
      }
      await this.send(limit, { path: "/readyz?reads&current" });
      return undefined;
    } catch (error) {
      return error;
    }
  }

  failureOf(error, method = "GET") {
    if (error instanceof DynaKVError) return error;
    const isUnsent = error.isUnsent || error.cause?.syscall === "connect";
    const Kind = method === "GET" || isUnsent ? DynaKVError : OutcomeUnknown;
    return new Kind("unavailable", `${this.url}: ${error.message}`);
  }
}

// Chooses the node for each attempt.
class Route {
  place = 0; // Where in `nodes` the next call begins.
  #given;
  #informant; // The node that has named the members.
  #membersDueMs = 0; // When to ask for them again.
  #searchDueMs = 0; // When to look for a node with a majority again.

  constructor(given) {
    this.nodes = this.#given = given;
  }

  // Applies the retry rule of clients/README.md to `attempt(node)`.
  async call(limit, attempt, isRepeatable) {
    const { nodes } = this;
    let failure;
    for (let { place } = this, pauseMs = 10; ; pauseMs = Math.min(2 * pauseMs, 500)) {
      const node = nodes[place % nodes.length];
      try {
        const result = await attempt(node);
        if (failure && nodes === this.nodes) this.place = place;
        if (node !== this.#informant || this.areMembersDue) await this.learnMembers(node, limit);
        return result;
      } catch (error) {
        if (error.status !== 503 && error.code !== "other_cluster") throw error;
        // A node that reports an unknown outcome is up. The next one may be the cause.
        const step = error instanceof OutcomeUnknown && error.code === "too_few_replicas" ? 0 : 1;
        if (this.place === place) this.place = place + step;
        place += step;
        if (error instanceof OutcomeUnknown && !isRepeatable) throw error;
        // The answer of a node says more than a dead address.
        const saysMore = error instanceof OutcomeUnknown || error.code !== "unavailable";
        if (!failure || (saysMore && !(failure instanceof OutcomeUnknown))) failure = error;
      }
      await sleepUpTo(Math.min(pauseMs, limit.left()));
      if (limit.left() < limit.ms / 12) throw failure;
    }
  }

  /**
   * Returns the answer, or undefined for a missing key. Leaves a node without a majority.
   * @param {ReturnType<typeof limitOf>} limit
   * @param {{key: string, path: string, method?: string, acceptStale?: boolean}} request `key` can be a prefix.
   * @param {boolean} [isRepeatable]
   */
  async send(limit, request, isRepeatable) {
    const { key, method = "GET", acceptStale } = request;
    const call = () => this.call(limit, (node) => node.send(limit, request), isRepeatable);
    const answer = await call();
    const maySearch = performance.now() >= this.#searchDueMs || (isUnsure(answer) && !acceptStale);
    const hasMoved = (answer.stale || answer.minority) && maySearch && (await this.#findMajority(limit, key));
    return checked(hasMoved && method === "GET" ? await call() : answer, acceptStale);
  }

  /**
   * Makes the next call begin at a node that has a majority. Returns whether there is one.
   * @param {ReturnType<typeof limitOf>} callLimit
   * @param {string} prefix
   */
  async #findMajority(callLimit, prefix) {
    this.#searchDueMs = performance.now() + SEARCH_PAUSE_MS;
    const [limit, { nodes }] = [limitOf(Math.min(SEARCH_MS, callLimit.left() / 2)), this];
    const shuffled = Array.from(new Set(nodes), (node) => [Math.random(), node]).sort(([a], [b]) => a - b);
    for (const node of [nodes[this.place % nodes.length], ...shuffled.map(([, each]) => each)]) {
      if (await node.problem(limit, prefix)) continue;
      this.place = nodes.indexOf(node);
      return true;
    }
    return false;
  }

  get areMembersDue() {
    return performance.now() >= this.#membersDueMs;
  }

  async learnMembers(informant, limit) {
    [this.#informant, this.#membersDueMs] = [informant, performance.now() + MEMBERS_MS];
    const status = informant.send(limit, { path: "/v1/cluster" });
    await status.then((found) => this.#setMembers(informant, found)).catch(ignore(DynaKVError, TypeError));
  }

  // Each member follows the given nodes: behind a load balancer, no member may be reachable.
  #setMembers(informant, { members, cluster_id }) {
    const rank = ({ self, state }) => 2 * self + (state !== "alive");
    const present = members.filter(({ state }) => state !== "left").sort((a, b) => rank(a) - rank(b));
    const nodeAt = (url) => new Node(url, { "DynaKV-Cluster": cluster_id }, informant.token, informant.transport);
    // A restore gives the cluster a new id.
    const isValid = (node) => this.#given.includes(node) || node.headers["DynaKV-Cluster"] === cluster_id;
    const known = this.nodes.filter(isValid);
    const learned = (present.length > 1 ? present : [])
      .map(({ address }) => `${new URL(informant.url).protocol}//${address}`)
      .map((url) => known.find((node) => node.url === url) ?? nodeAt(url))
      .filter((node) => !this.#given.includes(node));
    this.nodes = learned.length ? learned.flatMap((member) => [...this.#given, member]) : this.#given;
    this.place = Math.max(0, this.nodes.indexOf(informant));
  }
}

/**
 * @typedef {object} Listing
 * @property {Map<string, import("./dynakv").Entry | undefined>} entries A deleted key has no entry.
 * @property {string} [snapshot] Its id, if the node gave one.
 * @property {boolean} [changesOnly]
 * @typedef {(path: string) => Promise<Record<string, any>>} ReadPage
 */

/**
 * With the id of an earlier snapshot, the node may list only the changes.
 * @type {(prefix: string, readPage: ReadPage, since?: string) => Promise<Listing>}
 */
async function listAll(prefix, readPage, since) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await listOnce(prefix, readPage, since);
    } catch (error) {
      if (error.code !== "snapshot_ended" || attempt === LIST_ATTEMPTS) throw error;
    }
  }
}

/** @type {typeof listAll} */
async function listOnce(prefix, readPage, since) {
  const entries = new Map();
  for (let start = { changed_since: since }; ; ) {
    const page = await readPage(target("/v1/keys", { prefix, values: true, limit: PAGE_KEYS_MAX, ...start }));
    for (const row of page.keys) entries.set(keyOf(row), entryOf({ ...row, stale: page.stale }));
    // No entry has a key that is not text.
    for (const { key } of page.deleted ?? []) if (key !== undefined) entries.set(key, undefined);
    if (!page.next) return { entries, snapshot: page.snapshot, changesOnly: page.changes_only };
    start = { after: page.next };
  }
}

// Makes a client pause if it takes a lock again and again, so that others get it too.
class LockTurns {
  #recent = new Map(); // For each lock that was just released: when, and how long it was held since a pause.

  async pauseAfterFullTurn(key) {
    const last = this.#recent.get(key);
    if (last?.heldMs >= LOCK_TURN_MS) await sleep(Math.max(0, last.releasedMs + LOCK_PAUSE_MS - performance.now()));
  }

  // Returns the start of the turn. The previous holds count too, unless there was a pause or their turn is over.
  begin(key, takenMs) {
    const last = this.#recent.get(key);
    this.#recent.delete(key);
    return last?.heldMs < LOCK_TURN_MS && takenMs - last.releasedMs < LOCK_PAUSE_MS ? takenMs - last.heldMs : takenMs;
  }

  record(key, startMs) {
    const now = performance.now();
    for (const [each, { releasedMs }] of this.#recent) if (now - releasedMs >= LOCK_PAUSE_MS) this.#recent.delete(each);
    this.#recent.set(key, { releasedMs: now, heldMs: now - startMs });
  }
}

export class Client {
  #route;
  #timeoutMs;
  #token;
  #transport;
  #turns = new Turns(REQUESTS_MAX);
  #lockTurns = new LockTurns();

  constructor(nodes = ["http://127.0.0.1:6660"], { token, timeout = 15, cluster } = {}) {
    if (!Array.isArray(nodes) || !nodes.length || !nodes.every((url) => /^https?:\/\//.test(url))) {
      throw new TypeError("nodes must be a list of addresses such as http://127.0.0.1:6660");
    }
    this.#token = new Token(token);
    const headers = cluster ? { "DynaKV-Cluster": cluster.trim() } : {};
    const transport = () => this.#transport ?? (sharedTransport ??= defaultTransport());
    this.#route = new Route(nodes.map((url) => new Node(url, headers, this.#token, transport)));
    this.#timeoutMs = timeout * 1000;
  }

  static async fromAccessFile(path, { nodes, ...options } = {}) {
    const { text, token, addresses } = await readAccessFile(path);
    const client = new Client(nodes ?? addresses.map((address) => `https://${address}`), { ...options, token });
    // The program may change its directory later.
    client.#token.path = typeof path === "string" ? (await loadModule("path")).resolve(path) : path;
    // All nodes share this name, so translated addresses work.
    client.#transport = await nodeTransport({ ca: text, servername: "node.dynakv.internal" });
    return client;
  }

  async get(key, { r, acceptStale } = {}) {
    return this.#get(key, r, undefined, acceptStale);
  }

  async put(key, value, options = {}) {
    const stored = await this.#put(key, value, options);
    return options.receipt ? receiptOf(stored) : stored.version;
  }

  async delete(key, { w, ifVersion, receipt } = {}) {
    const path = keyTarget(key, { w });
    const deleted = await this.#request({ key, method: "DELETE", path, headers: conditions(ifVersion) });
    return receipt ? receiptOf(deleted) : deleted.existed;
  }

  async touch(key, ttl, { ifVersion } = {}) {
    return (await this.#repeat("PATCH", key, { ttl }, ifVersion)) !== undefined;
  }

  async add(key, amount = 1, { min, max, ttl, ifVersion } = {}) {
    const path = keyTarget(key, { add: amount, min, max, ttl });
    return (await this.#request({ key, method: "POST", path, headers: conditions(ifVersion) })).value;
  }

  async merge(key, patch, { ttl, ifVersion } = {}) {
    const headers = { ...conditions(ifVersion), "Content-Type": "application/merge-patch+json" };
    const path = keyTarget(key, { ttl });
    const merged = await this.#request({ key, method: "PATCH", path, body: toJson(patch), headers });
    if (!merged) throw new DynaKVError("not_found", "There is no value under this key.", 404);
    return entryOf(merged);
  }

  async update(key, change, { ttl } = {}) {
    const limit = limitOf(this.#timeoutMs);
    const turns = updateTurns.get(key) ?? updateTurns.set(key, new Turns(1)).get(key);
    const attempt = async () => {
      for (;;) {
        const old = await this.#get(key, "quorum", limit);
        const value = await change(old?.value);
        try {
          const options = { ttl: ttl ?? (old && "keep"), ifVersion: old?.version, ifAbsent: !old };
          await this.#put(key, value, options, limit, old?.value);
          return value;
        } catch (error) {
          // A write that runs out of time has an unknown outcome.
          if (!(error instanceof Conflict) || limit.left() < limit.ms / 3) throw error;
        }
        await sleepUpTo(50);
      }
    };
    return turns.run(attempt).finally(() => turns.isIdle && updateTurns.delete(key));
  }

  async transaction(operations, { r, w } = {}) {
    if (operations.length === 0) return [];
    const path = target("/v1/batch", { atomic: true, r, w });
    const body = operations.map(lineOf).join("");
    const request = { key: operations[0].key, method: "POST", path, body, headers: { "Content-Type": LINES_TYPE } };
    const onlyReads = operations.every(({ op }) => op === "get" || op === "check");
    // A node takes more time for a large transaction, and may be silent for a third of the limit.
    const limit = limitOf(this.#timeoutMs + 3 * (operations.length + body.length / 1000));
    const answer = await this.#request(request, limit, onlyReads);
    const lines = answer?.lines?.filter(({ status }) => status === 200 || status === 404);
    if (lines?.length !== operations.length) {
      throw new OutcomeUnknown("unavailable", "the response lacks the result of an operation");
    }
    return lines.map((line) => (line.version ? entryOf(line) : undefined));
  }

  async list(prefix = "", { acceptStale = false } = {}) {
    const readPage = (path) => this.#request({ key: prefix, path, headers: SNAPSHOT, acceptStale });
    return (await listAll(prefix, readPage)).entries;
  }

  async watch(prefix = "", onChange, { acceptStale = false } = {}) {
    await this.#request({ key: prefix, path: firstKeyTarget(prefix), acceptStale });
    return Cache.start(this.#route, this.#timeoutMs, prefix, onChange, acceptStale);
  }

  async lock(key, work, { ttl = 15, wait = Infinity, holder = "JavaScript" } = {}) {
    let token, takenMs, heldUntil, timer;
    const ended = new AbortController();
    const lose = () => ended.abort(new LockLost("lock_lost", `the lock ${key} was lost`));
    const left = () => heldUntil - performance.now();
    const renew = async (limit) => {
      const sent = performance.now();
      await this.#repeat("PATCH", key, { ttl }, token, limit);
      heldUntil = sent + 700 * ttl; // The rest is the time to stop the work.
    };
    // A renewal begins after a fifth of the TTL.
    const keep = () => {
      if (!ended.signal.aborted) timer = setTimeout(() => renew(limitOf(left())).then(keep, lose), left() - 500 * ttl);
    };

    // Only a read that shows this client's id counts, so an unknown outcome needs no special care.
    const id = Array.from({ length: 3 }, () => Math.random().toString(36).slice(2)).join("");
    const deadline = performance.now() + wait * 1000;
    await this.#lockTurns.pauseAfterFullTurn(key);
    while (!(left() > 0)) {
      const entry = await this.get(key, { r: "quorum" });
      if (!entry) {
        takenMs = performance.now();
        await this.put(key, { holder, id }, { ttl, ifAbsent: true }).catch(ignore(Conflict, OutcomeUnknown));
      } else if (entry.value?.id === id) {
        token = entry.version;
        await renew().catch(ignore(Conflict, OutcomeUnknown));
      } else if (performance.now() >= deadline) {
        throw new Conflict("lock_taken", `the lock ${key} is taken`, 412);
      } else {
        await sleepUpTo(LOCK_POLL_MS);
      }
    }
    const turnStartMs = this.#lockTurns.begin(key, takenMs);
    keep();
    try {
      const result = await work({ token, signal: ended.signal });
      if (left() <= 0) lose(); // The work may have blocked the timer.
      ended.signal.throwIfAborted();
      return result;
    } finally {
      ended.abort();
      clearTimeout(timer);
      await this.#repeat("DELETE", key, {}, token).catch(ignore(DynaKVError)); // The lock then expires.
      this.#lockTurns.record(key, turnStartMs);
    }
  }

  async #get(key, r, limit, acceptStale) {
    const found = await this.#request({ key, path: keyTarget(key, { meta: true, r }), acceptStale }, limit);
    return found && entryOf(found);
  }

  async #put(key, value, { ttl, w, ifVersion, ifAbsent }, limit, old = value) {
    const isRaw = value instanceof Raw;
    const path = keyTarget(key, { ttl, w, raw: isRaw || undefined });
    const headers = { ...conditions(ifVersion, ifAbsent), ...(isRaw && { "Content-Type": value.contentType }) };
    const body = isRaw ? value.data : `{"value":${toJson(value, old)}}`;
    return this.#request({ key, method: "PUT", path, body, headers }, limit);
  }

  #request(request, limit = limitOf(this.#timeoutMs), isRepeatable = false) {
    return this.#turns.run(() => this.#send(request, limit, isRepeatable));
  }

  // Sends a renewal or a release. These requests do not wait behind others.
  #repeat(method, key, query, ifVersion, limit = limitOf(this.#timeoutMs)) {
    return this.#send({ key, method, path: keyTarget(key, query), headers: conditions(ifVersion) }, limit, true);
  }

  async #send(request, limit, isRepeatable) {
    const wrong = Object.values(request.headers ?? {}).find((text) => /[^ -~]/.test(text));
    if (wrong) throw new TypeError(`a header cannot hold ${JSON.stringify(wrong)}`);
    return this.#route.send(limit, request, isRepeatable);
  }
}

// The entries are a snapshot, and an event is only a reason to ask for the changes since then. Even the event of a
// plain write can carry a part of a transaction, if that write has built on it.
class Cache {
  error;
  #route;
  #timeoutMs;
  #prefix;
  #onChange;
  #entries = new Map();
  #cluster; // The id of the cluster that the entries were listed from.
  #awaited; // An old key that a new cluster lacks. While there is one, the entries do not change.
  #snapshot; // The id of the last listing. Without one, events are applied key by key.
  #missing = new Map(); // The name and the data of the newest event of each key, if the entries lack its change.
  #unsettled = new Map(); // For each key on which events and entries disagree: when to list all keys again.
  #refreshedMs = -Infinity; // The end of the last refresh.
  #pauseMs = PAUSE_MS_MIN;
  #acceptStale;
  #isLoaded = false;
  #isClosed = false;
  #stream;

  static async start(route, timeoutMs, prefix, onChange, acceptStale) {
    const cache = new Cache();
    cache.#acceptStale = acceptStale;
    [cache.#route, cache.#timeoutMs, cache.#prefix, cache.#onChange] = [route, timeoutMs, prefix, onChange];
    cache.#run(await cache.#open());
    return cache;
  }

  get(key) {
    return copyOf(this.#entries.get(key)?.value);
  }

  snapshot() {
    return new Map(Array.from(this.#entries, ([key, { value }]) => [key, copyOf(value)]));
  }

  close() {
    this.#isClosed = true;
    this.#stream.end();
  }

  async #run(first) {
    for (let node = first; !this.#isClosed; node = undefined) {
      try {
        await this.#follow(node ?? (await this.#open()));
      } catch (error) {
        if (this.#isClosed) return;
        const isLockedOut = error.status === 401 && this.error?.status !== 401;
        if (isLockedOut) console.warn(`dynakv: the cache keeps old values: ${error}`);
        this.error = error;
        await sleepUpTo(700);
      } finally {
        this.#stream.end();
      }
    }
  }

  // Returns the watched node. The watch begins before the listing, so no change is missed.
  #open() {
    const limit = limitOf(this.#timeoutMs);
    const query = { prefix: this.#prefix, values: true, after: "list", heartbeat: HEARTBEAT_SECONDS };
    const path = target("/v1/watch", query);
    return this.#route.call(limit, async (node) => {
      try {
        if (this.#isClosed) return node;
        this.#stream = await node.open(limit, { path }, () => 3000 * HEARTBEAT_SECONDS);
        let problem = await this.#problemOf(node);
        if (!problem || !this.#isLoaded) problem = (await this.#load(node, problem && this.#acceptStale)) ?? problem;
        this.error = problem;
        return node;
      } catch (error) {
        this.#stream?.end();
        throw node.failureOf(error);
      }
    });
  }

  // Follows the events. Returns if the node may lack writes, and another node does not.
  async #follow(node) {
    const stream = eventsOf(this.#stream.parts);
    for (let checkedMs = performance.now(), reading; !this.#isClosed; ) {
      const events = await resultWithin((reading ??= stream.next()), this.#msToRefresh);
      if (events) reading = undefined;
      for (const [name, event] of events?.value ?? []) {
        if (name === "reset") this.error = new DynaKVError("reset", "changes are missing until the next listing");
        if (["put", "delete", "expire"].includes(name) && !this.#awaited) this.#note(name, event);
      }
      if (this.#msToRefresh === 0) await this.#refresh(node);
      if (this.error ? this.error.code === "stale" : !this.#snapshot) await this.#applyMissing(node);
      if (performance.now() - checkedMs < CHECK_MS) continue;
      const isProven = this.#snapshot && !this.error && this.#refreshedMs > checkedMs; // By a recent snapshot.
      const problem = !isProven && (await this.#problemOf(node));
      if (problem) {
        this.error = problem;
        const place = Math.floor(Math.random() * this.#route.nodes.length);
        if (!(await this.#problemOf(this.#route.nodes[place]))) return void (this.#route.place = place);
      } else if (await this.#needsLoad(node)) {
        this.error = await this.#load(node);
      } else if (this.#route.areMembersDue) {
        await this.#route.learnMembers(node, limitOf(this.#timeoutMs));
      }
      checkedMs = performance.now();
    }
  }

  async #ask(node, path, headers, acceptStale) {
    return checked(await node.send(limitOf(this.#timeoutMs), { path, headers }), acceptStale);
  }

  #problemOf(node) {
    return node.problem(limitOf(this.#timeoutMs), this.#prefix);
  }

  /**
   * @param {Node} node
   * @param {Record<string, string>} headers
   * @returns {Promise<boolean>}
   */
  async #isRestored(node, headers) {
    return (await this.#ask(node, target("/v1/restored", { prefix: this.#prefix }), headers)).restored;
  }

  /**
   * A write that was still under way can fail after a snapshot or an event has shown it.
   * @param {Node} node
   * @returns {Promise<boolean>}
   */
  async #needsLoad(node) {
    if (this.error || [...this.#unsettled.values()].some((dueMs) => dueMs <= performance.now())) return true;
    return !this.#snapshot && "snapshot" in (await this.#ask(node, firstKeyTarget(this.#prefix), SNAPSHOT, true));
  }

  // Replaces the entries. Keeps them and returns an error while a new cluster waits for its restore.
  async #load(node, acceptStale = false) {
    [this.#missing, this.#unsettled] = [new Map(), new Map()];
    const cluster = (await this.#ask(node, "/v1/cluster")).cluster_id;
    const headers = cluster ? { "DynaKV-Cluster": cluster } : {};
    const detail = `${node.url} belongs to a new cluster that lacks keys; waiting for its restore`;
    // The listing must begin after the end of the restore.
    const isNew = this.#entries.size && cluster !== this.#cluster && !(await this.#isRestored(node, headers));
    if (isNew && this.#awaited && !(await this.#ask(node, keyTarget(this.#awaited), headers))) {
      return new DynaKVError("new_cluster", detail);
    }
    const listing = await this.#list(node, cluster, undefined, acceptStale);
    const isLacking = (key) => !listing.entries.has(key);
    // A restore writes the greatest key last.
    this.#awaited = isNew ? [...this.#entries.keys()].filter(isLacking).sort().pop() : undefined;
    if (this.#awaited) return new DynaKVError("new_cluster", detail);
    this.#adopt(listing);
    [this.#cluster, this.#isLoaded] = [cluster, true];
  }

  /** @type {(node: Node, cluster?: string, since?: string, acceptStale?: boolean) => Promise<Listing>} */
  #list(node, cluster, since, acceptStale) {
    const headers = cluster ? { ...SNAPSHOT, "DynaKV-Cluster": cluster } : SNAPSHOT;
    return listAll(this.#prefix, (path) => this.#ask(node, path, headers, acceptStale), since);
  }

  /** @type {(key: string) => string} */
  #version(key) {
    return this.#entries.get(key)?.version ?? "";
  }

  /**
   * Compares an event with the entries. Applies only an expiry, which a list of changes lacks.
   * @type {(name: string, event: Record<string, any>) => void}
   */
  #note(name, event) {
    const [key, { version }] = [keyOf(event), event];
    if (version < this.#missing.get(key)?.[1].version) return;
    this.#missing.delete(key);
    if (name === "expire" && version === this.#version(key)) this.#change(new Map([[key, undefined]]));
    if (this.#version(key) === (name === "put" ? version : "")) return void this.#unsettled.delete(key);
    if (!this.#unsettled.has(key)) this.#unsettled.set(key, performance.now() + SETTLE_MS);
    if (version >= this.#version(key)) this.#missing.set(key, [name, event]);
  }

  // Is infinite if no refresh is wanted. Hurries before the changes outgrow a page.
  get #msToRefresh() {
    if (!this.#missing.size || !this.#snapshot || this.error) return Infinity;
    const pauseMs = this.#missing.size < PAGE_KEYS_MAX / 2 ? this.#pauseMs : PAUSE_MS_MIN;
    return Math.max(0, this.#refreshedMs + pauseMs - performance.now());
  }

  /**
   * Moves on to a new snapshot. That can lack a write which is under way, so its event stays missing.
   * @type {(node: Node) => Promise<void>}
   */
  async #refresh(node) {
    const isBusy = performance.now() - this.#refreshedMs < 2 * this.#pauseMs;
    this.#pauseMs = isBusy ? Math.min(2 * this.#pauseMs, PAUSE_MS_MAX) : PAUSE_MS_MIN;
    const listing = await this.#list(node, this.#cluster, this.#snapshot).catch((error) => {
      if (error.status !== 503) throw error;
      this.error = error;
    });
    // To keep only the newer values of the last snapshot could split a transaction.
    if (listing && ![...listing.entries].some(([key, entry]) => entry?.version < this.#version(key))) {
      for (const key of this.#adopt(listing)) this.#unsettled.set(key, performance.now() + SETTLE_MS);
      for (const [name, event] of [...this.#missing.values()]) this.#note(name, event);
    }
    this.#refreshedMs = performance.now();
  }

  /**
   * Goes on without a snapshot. Without a majority, transactions wait for the next listing.
   * @type {(node: Node) => Promise<void>}
   */
  async #applyMissing(node) {
    for (const [key, [name, event]] of this.#missing) {
      this.#missing.delete(key);
      if (this.error && event.transaction) continue;
      let found = name === "put" ? event : undefined;
      if (found && !("value" in found)) {
        const headers = { "DynaKV-At-Least": event.version };
        found = await this.#ask(node, keyTarget(key, { meta: true }), headers, true).catch((error) => {
          if (error.code !== "large_collection") throw error;
          return event;
        });
      }
      this.#unsettled.delete(key);
      this.#change(new Map([[key, found && entryOf(found)]]));
    }
  }

  /** @type {(listing: Listing) => string[]} */
  #adopt({ entries, snapshot, changesOnly }) {
    this.#snapshot = snapshot;
    const unlisted = changesOnly ? [] : Array.from(this.#entries.keys(), (key) => [key, undefined]);
    return this.#change(new Map([...unlisted, ...entries]));
  }

  /**
   * Makes all changes before it reports the first one. Returns the keys that have changed.
   * @type {(changes: Listing["entries"]) => string[]}
   */
  #change(changes) {
    if (this.#isClosed) return [];
    const changed = [...changes.keys()].filter((key) => (changes.get(key)?.version ?? "") !== this.#version(key));
    for (const [key, entry] of changes) {
      if (entry) this.#entries.set(key, entry);
      else this.#entries.delete(key);
    }
    for (const key of changed) this.#report(key, changes.get(key));
    return changed;
  }

  #report(key, entry) {
    if (this.#isClosed) return;
    const notify = async () => this.#onChange?.(key, copyOf(entry));
    notify().catch((error) => console.error("dynakv: onChange failed:", error));
  }
}
