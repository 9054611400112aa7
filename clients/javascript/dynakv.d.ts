// SPDX-License-Identifier: MIT

/** A number that a `number` would round is read as a bigint or a Decimal, and is written back unchanged. */
export type Json = null | boolean | number | bigint | Decimal | string | Json[] | { [name: string]: Json };
export type Replicas = number | "quorum" | "all";

/** A fraction with too many digits for a `number`. Arithmetic uses its rounded value. */
export class Decimal extends Number {
  constructor(text: string);
  readonly text: string;
}

/** A value that is not JSON. */
export class Raw {
  constructor(data: Uint8Array, contentType?: string);
  data: Uint8Array;
  contentType: string;
}

export interface Lock {
  /** The fencing token: each later holder has a greater one. */
  token: string;
  /** Aborts before another client can take the lock. Stop the work then. */
  signal: AbortSignal;
}

export interface Entry<T = Json> {
  value: T;
  version: string;
  /** Too few members have answered, so a recent write may be missing. */
  stale?: true;
}

/** What a `put` or `delete` has achieved. */
export interface Receipt {
  version: string;
  /** The number of members that have stored the write. */
  copies: number;
  /** Otherwise the loss of a node can lose the write. */
  hasMajority: boolean;
  /** Only of a delete. Without a majority, other members may have had the key. */
  existed: boolean;
}

export interface WriteOptions {
  w?: Replicas | "reachable";
  /** Changes only this version. Otherwise the write fails with a Conflict. */
  ifVersion?: string;
}

export interface PutOptions extends WriteOptions {
  ttl?: number;
  ifAbsent?: boolean;
}

export type Integer = number | bigint;

/** An operation of a transaction. Its members are the arguments of the method with the same name. */
export type Operation = { key: string } & (
  | { op: "get" }
  | { op: "check"; ifVersion: string }
  | { op: "check"; ifAbsent: true }
  | { op: "put"; value: Json | object; ttl?: number; ifVersion?: string; ifAbsent?: boolean }
  | { op: "delete"; ifVersion?: string }
  | { op: "add"; amount: Integer; min?: Integer; max?: Integer; ttl?: number; ifVersion?: string }
  | { op: "merge"; patch: object; ttl?: number; ifVersion?: string }
);

/** A copy of all keys with a prefix, which stays current. It returns copies of its values. */
export interface Cache<T = Json> {
  /** Why the values may be old. The cache recovers by itself. */
  readonly error: Error | undefined;
  get(key: string): T | undefined;
  /** Returns all keys. Use it for keys that change together. */
  snapshot(): Map<string, T>;
  close(): void;
}

export class DynaKVError extends Error {
  /** The code of the REST API, or `unavailable` if no node answered. */
  code: string;
  status: number;
  /** The number of the operation that has failed in a transaction, from 1. */
  line?: number;
  /** The key of that operation. */
  key?: string;
}
/** A condition did not hold, or a lock stayed taken. Nothing was changed. */
export class Conflict extends DynaKVError {}
/** The result of `add` would be outside its bounds. Nothing was changed. */
export class OutOfBounds extends DynaKVError {}
/** The write may have taken effect, or may still do so. */
export class OutcomeUnknown extends DynaKVError {}
/** A lock was not held until the end of its work. */
export class LockLost extends DynaKVError {}

/** Uses one node until it fails, then the next one. Values are not checked against the type T. */
export class Client {
  /** `timeout` limits each call, in seconds. With the id of a `cluster`, the client refuses nodes of other clusters. */
  constructor(nodes?: string[], options?: { token?: string; timeout?: number; cluster?: string });
  /**
   * Takes token, certificate and nodes from a file of `dynakv token`. Reads the token again after a 401.
   * Only in Node.js.
   */
  static fromAccessFile(
    path: string,
    options?: { nodes?: string[]; timeout?: number; cluster?: string },
  ): Promise<Client>;

  /** Fails with `stale` if no majority confirms that the key is missing, unless you accept that. */
  get<T = Json>(key: string, options?: { r?: Replicas; acceptStale?: boolean }): Promise<Entry<T> | undefined>;
  /** Stores a value and returns a receipt, which has the number of copies. */
  put(key: string, value: Json | object, options: PutOptions & { receipt: true }): Promise<Receipt>;
  /** Stores a value and returns its version. `ttl` is in seconds. */
  put(key: string, value: Json | object, options?: PutOptions): Promise<string>;
  /** Deletes a key and returns a receipt, which has the number of copies. */
  delete(key: string, options: WriteOptions & { receipt: true }): Promise<Receipt>;
  /** Deletes a key and returns whether it existed. */
  delete(key: string, options?: WriteOptions): Promise<boolean>;
  /** Lets a key expire `ttl` seconds from now. Returns whether it exists. */
  touch(key: string, ttl: number, options?: { ifVersion?: string }): Promise<boolean>;
  /**
   * Adds to a counter of 64 bits and returns its new value, as a bigint if a number cannot hold it. A missing counter
   * is 0. `ttl` applies only when the call creates the counter.
   * Fails with OutOfBounds if the result would be below `min` or above `max`.
   */
  add(
    key: string,
    amount?: number | bigint,
    options?: { min?: number | bigint; max?: number | bigint; ttl?: number; ifVersion?: string },
  ): Promise<number | bigint>;
  /**
   * Applies a JSON merge patch (RFC 7396). Without `ttl`, the expiry stays. Fails with `not_found` without a value, and
   * with `not_an_object` if the value or the patch is not a JSON object.
   */
  merge<T = Json>(key: string, patch: object, options?: { ttl?: number; ifVersion?: string }): Promise<Entry<T>>;
  /** Stores and returns the result of `change`. Starts again if another client wrote in between. */
  update<T = Json>(key: string, change: (old: T | undefined) => T | Promise<T>, options?: { ttl?: number }): Promise<T>;
  /**
   * Runs the operations in their order, all or none of them. Returns an entry for each, or undefined if a get or a
   * check finds no key. Only get, add and merge return a value. If an operation fails, the error has `line` and `key`.
   */
  transaction<T = Json>(
    operations: readonly Operation[],
    options?: { r?: Replicas; w?: WriteOptions["w"] },
  ): Promise<(Entry<T | undefined> | undefined)[]>;
  /**
   * Reads one snapshot.
   * Each page has its own timeout. Fails with `stale` if keys may be missing, unless you accept that.
   * Fails with `not_utf8` if a key is not text.
   */
  list<T = Json>(prefix?: string, options?: { acceptStale?: boolean }): Promise<Map<string, Entry<T>>>;
  /**
   * Runs `work` while it holds a lock. Others get the lock `ttl` seconds (15) after this process has died.
   * Fails with Conflict if the lock is still taken after `wait` seconds, and with LockLost if it was lost.
   * A client that takes a lock again and again pauses every two seconds, so that others get it too.
   */
  lock<T>(
    key: string,
    work: (lock: Lock) => T | Promise<T>,
    options?: { ttl?: number; wait?: number; holder?: string },
  ): Promise<T>;
  /**
   * Returns a loaded cache. It calls `onChange` for each key, then for each change.
   * Like `list`, it fails with `stale` if keys may be missing, unless you accept that.
   */
  watch<T = Json>(
    prefix?: string,
    onChange?: (key: string, entry: Entry<T> | undefined) => void,
    options?: { acceptStale?: boolean },
  ): Promise<Cache<T>>;
}
