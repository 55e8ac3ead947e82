// GeneratedClientTests compiles this program against the types that it generates as api.d.ts.
import createClient from "openapi-fetch";
import type { components, paths } from "./api.js";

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

for (const values of [false, true]) {
    const page = await client.GET("/v1", { params: { query: { prefix, values, sizes: !values, limit: 1 } } });
    log.push(page.data?.keys.map(item => (typeof item === "string" ? item.slice(prefix.length) : item.value)));
}

const counted = await client.DELETE("/v1", { params: { query: { prefix, dryRun: true } } });
log.push(counted.data?.count);

// Code for the document of release 0.5.0 passes strings, and casts the listed keys.
await client.PUT("/v1/{key}", { params: { path, query: { overwrite: String(true), ttl: "600" } }, body: { value: 3 } });
const listed = await client.GET("/v1", { params: { query: { prefix, values: "true" } } });
log.push((listed.data?.keys as components["schemas"]["KeyEntry"][])[0].value);

console.log(log.join(" "));
