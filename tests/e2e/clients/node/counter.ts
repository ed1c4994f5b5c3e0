// counter.js KEY FILE SECONDS: the Node.js client of counter_test.py. Its types
// are generated from the OpenAPI file.

import { randomUUID } from "node:crypto";
import { appendFileSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import createClient, { type Client } from "openapi-fetch";
import { Agent, setGlobalDispatcher } from "undici";
import type { paths } from "./api.js";

const [key, file, seconds] = process.argv.slice(2);
const agents = (process.env.CACHALOT_AGENT ?? "").split(",").map(
  (socketPath) => new Agent({ connect: { socketPath }, headersTimeout: 3000 }),
);
const api: Client<paths> = createClient<paths>({ baseUrl: "http://localhost" });
let place = 0;

// CLOCK_BOOTTIME in milliseconds, rounded down to 10.
function now(): number {
  return Math.round(parseFloat(readFileSync("/proc/uptime", "utf8")) * 1000);
}

// Tries the agents in turn until one gives a final answer.
async function persist<T>(
  call: () => Promise<{ data?: T; response: Response }>,
): Promise<{ sent: number; data?: T }> {
  for (;; place = (place + 1) % agents.length) {
    setGlobalDispatcher(agents[place]);
    const sent = now();
    const result = await call().catch(() => undefined);
    if (result?.data || result?.response.status === 409) return { sent, data: result.data };
    await sleep(20);
  }
}

for (const end = now() + 1000 * Number(seconds); now() < end;) {
  const body = { key, ttl: "3s", wait: "2s", idempotency_key: randomUUID() };
  const token = (await persist(() => api.POST("/v1/acquire", { body }))).data?.token;
  if (token === undefined) continue;
  // After a wait little may be left of the promise.
  const { sent, data } = await persist(() => api.POST("/v1/renew", { body: { key, token } }));
  const until = sent + Math.floor((data?.valid_ms ?? 0) * 0.999);
  const begin = now() + 10;
  await sleep(30);
  if (begin < until) {
    appendFileSync(file, `${token} ${begin}000000 ${Math.min(now(), until)}000000 node\n`);
  }
  await persist(() => api.POST("/v1/release", { body: { key, token } }));
}
