// SPDX-License-Identifier: GPL-3.0-or-later
// Uses a generated client and our own without a cast. tst_deploy.py runs it against a node.
import createClient from "openapi-fetch";
import { Client } from "dynakv";
import type { paths } from "./generated/paths";

function check(written: string | undefined, read: { value: unknown; version?: string } | undefined) {
  if (!written || read?.version !== written || read.value !== 1) throw new Error(JSON.stringify([written, read]));
}
const body = { value: 1 };
const path = { key: "a" };
const query = { meta: true };

const api = createClient<paths>({ baseUrl: "http://127.0.0.1:6660" });
check(
  (await api.PUT("/key/{key}", { params: { path }, body })).data?.version,
  (await api.GET("/key/{key}", { params: { path, query } })).data,
);

const own = new Client();
check(await own.put("a", 1, { ttl: 3600 }), await own.get<number>("a", { r: "quorum" }));
const receipt = await own.put("a", 1, { receipt: true });
check(receipt.copies > 0 ? receipt.version : undefined, await own.get<number>("a", { acceptStale: true }));
const [, written, read] = await own.transaction<number>([
  { op: "check", key: "a", ifVersion: receipt.version },
  { op: "put", key: "b", value: 1, ttl: 3600 },
  { op: "get", key: "b" },
]);
check(written?.version, read);
