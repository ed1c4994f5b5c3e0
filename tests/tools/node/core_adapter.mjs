// The core adapter of tests/conformance/README.md. The package does not export its core.
import { randomUUID } from "node:crypto";
import process from "node:process";
import { createInterface } from "node:readline";
import { Core } from "./node_modules/cachalot/dist/core/core.js";

let now = 0;
const core = new Core(2, 10_000, () => now, randomUUID);
const acquisitions = new Map();
const leases = new Map();

const events = {
  time() {},
  acquire({ key, ttl_ms: ttlMs, wait_ms: waitMs }) {
    acquisitions.set(key, core.acquire({ key, ttlMs, waitMs }, (result) => {
      acquisitions.delete(key);
      if (!(result instanceof Error)) leases.set(key, result);
    }));
  },
  release({ key }) {
    acquisitions.get(key)?.giveUp("cancelled", "the application gave up");
    if (leases.has(key)) core.release(leases.get(key));
    leases.delete(key);
  },
  connected: ({ link }) => core.links.connected(link),
  closed: ({ link }) => core.links.closed(link, "the connection was closed"),
  reply: ({ link, id, status, body }) => core.links.reply(link, id, { status, body }),
};

for await (const line of createInterface({ input: process.stdin })) {
  const input = JSON.parse(line);
  now = input.now_ms;
  events[input.event](input);
  const wake = core.tick();
  process.stdout.write(`${JSON.stringify({
    wake_ms: wake === Infinity ? null : Math.ceil(wake),
    links: [...core.links.all.values()].map(({ id, agent }) => ({ link: id, agent })),
    sends: core.links.sends.splice(0),
    locks: Object.fromEntries([...leases].map(([key, lease]) => [key, {
      valid_until_ms: Math.floor(lease.ended ? Math.min(lease.deadline, now) : lease.deadline),
      stop: lease.stopReason !== undefined,
    }])),
  })}\n`);
}
