// Retakes the screenshots of the README and src/docs/portal.md. It overwrites keys, so use a new local cluster, on an idle machine:
//
//   dotnet run -c Release --project src/DaprDynamo.LocalCluster -- --data "$(mktemp -d)"
//   dotnet build tests/slow/DaprDynamo.BrowserTests
//   node tests/slow/DaprDynamo.BrowserTests/screenshots.mjs [port] [seconds of traffic]
//
// Set CHROMIUM_PATH if Chromium is not at /usr/bin/chromium.
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const { chromium } = createRequire(import.meta.url)("./bin/Debug/net11.0/.playwright/package");
const [port = 5080, seconds = 120] = process.argv.slice(2).map(Number);
const nodeCount = 5;
const keyCount = 2000;
const clientCount = 4;
const kinds = ["cart", "order", "session", "user"];

const random = limit => Math.floor(Math.random() * limit);
const keyOf = number => `${kinds[number % kinds.length]}/${1000 + number}`;

async function send(method, key, body) {
    const url = `http://127.0.0.1:${port + 1 + random(nodeCount)}/v1/${key}`;
    const response = await fetch(url, { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok && response.status !== 404) throw new Error(`${method} ${url}: ${response.status} ${text}`);
    return response.ok && text ? JSON.parse(text) : null;
}

async function update(key, value) {
    const read = await send("GET", key);
    await (read ? send("PUT", key, { value, clock: read.clock }) : send("POST", key, { value }));
}

// Each client has its own keys, so that the only conflict is the one that is created on purpose.
async function runClient(client, signal) {
    const write = number => update(keyOf(number), { customer: number, total: random(10000) / 100 });
    while (!signal.aborted) {
        const number = random(keyCount / clientCount) * clientCount + client;
        await (random(10) < 3 ? write(number) : send("GET", keyOf(number)));
        await delay(random(50));
    }
}

async function createSiblings(key) {
    await update(key, { customer: "Ada", delivery: "standard", items: ["milk"] });
    const { clock } = await send("GET", key);
    await send("PUT", key, { value: { customer: "Ada", delivery: "standard", items: ["milk", "bread"] }, clock });
    await send("PUT", key, { value: { customer: "Ada", delivery: "express", items: ["milk", "eggs"] }, clock });
}

// The keys that a real sidecar has stored, so that the picture needs no Dapr.
async function createWorkflows() {
    const { keys } = JSON.parse(await readFile(new URL("../../support/DaprDynamo.TestKit/Workflows/dotnet.json", import.meta.url)));
    for (const [key, value] of Object.entries(keys)) await send("PUT", `${encodeURIComponent(key)}?overwrite=true`, { value });
}

const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM_PATH ?? "/usr/bin/chromium",
    args: ["--no-sandbox", "--disable-background-networking", "--disable-component-update", "--no-proxy-server"],
});
const page = await browser.newPage({ baseURL: `http://127.0.0.1:${port}`, viewport: { width: 1360, height: 850 } });

async function take(name, path, prepare = async () => {}) {
    await page.goto(path);
    await page.locator("main[data-live=true]").waitFor();
    await prepare();
    await delay(2000);
    await page.screenshot({ path: fileURLToPath(new URL(`../../../src/DaprDynamo.Portal/screenshots/${name}.png`, import.meta.url)) });
}

const stop = new AbortController();
try {
    for (let number = 0; number < keyCount; number++) {
        if (!await send("GET", keyOf(number))) await send("POST", keyOf(number), { value: { customer: number, total: 0 } });
    }

    const started = new Date();
    const traffic = Promise.all(Array.from({ length: clientCount }, (_, client) => runClient(client, stop.signal)));
    await delay(seconds * 1000);
    const ended = new Date();
    await take("overview", "/", () => page.getByRole("button", { name: "Cluster health: Healthy" }).waitFor());
    await take("metrics", `/charts?from=${started.toISOString()}&to=${ended.toISOString()}`);
    await take("cluster", "/cluster?change=leave&node=node-5");
    stop.abort();
    await traffic;

    await take("traces", `/traces?from=${ended - 30000}&to=${+ended}`, () =>
        page.locator(".trace-row", { hasText: "put" }).first().getByRole("link").click());
    await createSiblings("cart/ada");
    await take("conflict", "/keys?prefix=cart/&key=cart/ada");
    await send("DELETE", "cart/ada");
    await createWorkflows();
    await take("workflows", "/workflows/instance?app=shop&id=dotnet-failed", () => page.locator(".span").last().click());
} finally {
    stop.abort();
    await browser.close();
}
