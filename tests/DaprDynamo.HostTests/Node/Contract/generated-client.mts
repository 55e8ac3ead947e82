// GeneratedClientTests compiles this program against the types that it generates as api.d.ts.
import createClient from "openapi-fetch";
import type { paths } from "./api.js";

declare const process: { argv: string[] };
const [baseUrl, prefix] = process.argv.slice(2);

// The media type excludes the event stream of a watch, which has the same route as a list.
const client = createClient<paths, `application/${string}`>({ baseUrl });
const path = { key: `${prefix}a` };
const log: unknown[] = [];

await client.PUT("/v1/{key}", { params: { path, query: { overwrite: true, ttl: 600 } }, body: { value: 1 } });
const read = await client.GET("/v1/{key}", { params: { path, query: { consistency: "strong" } } });
if (!read.data) throw new Error(read.error.detail);
const etag: string = read.data.etag;
const swap = await client.PUT("/v1/{key}", { params: { path, header: { "If-Match": etag } }, body: { value: 2 } });
log.push(swap.response.status);

const patch = await client.PATCH("/v1/{key}", {
    params: { path: { key: `${prefix}b` }, query: { create: true, initialTtl: 600 } },
    headers: { "Content-Type": "application/json-patch+json" },
    body: [{ op: "increment", path: "/count", value: 5 }],
});
log.push(patch.data?.incremented);

const names = await client.GET("/v1", { params: { query: { prefix, sizes: true, limit: 1 } } });
log.push(names.data?.keys.map(key => key.slice(prefix.length)));
const page = await client.GET("/v1", { params: { query: { prefix, entries: true, limit: 1 } } });
log.push(page.data?.entries?.map(entry => entry.value));

const counted = await client.DELETE("/v1", { params: { query: { prefix, dryRun: true } } });
log.push(counted.data?.count);

const merged = await client.PATCH("/v1/{key}", { params: { path: { key: `${prefix}b` } }, body: { mergePatch: { shelf: 1 } } });
log.push(JSON.stringify(merged.data?.value?.[0]));

console.log(log.join(" "));
