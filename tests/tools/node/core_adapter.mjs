// The core adapter of tests/conformance/README.md. The package does not export its core.
import { randomUUID } from "node:crypto";
import process from "node:process";
import { createInterface } from "node:readline";
import { Core } from "./node_modules/cachalot/dist/core/core.js";
import { Lease } from "./node_modules/cachalot/dist/core/lease.js";
import { failure } from "./node_modules/cachalot/dist/core/protocol.js";
import { adopt, detach } from "./node_modules/cachalot/dist/core/tickets.js";

const FEATURES = ["distrust", "hold", "withdraw", "tickets", "close", "shared-lease", "backlog"];
const OUTCOMES = ["ok", "held", "timed-out", "not-held", "cancelled"];
const CANCELLED = failure("cancelled", "the application gave up");

let core, links, lastLink, acquires, watches, leases, results;

function outcomeOf({ outcome, effect }) {
  if (effect === "unknown") return "unknown";
  return OUTCOMES.includes(outcome) ? outcome : "refused";
}

const answer = (call, fields) => (report) =>
  results.push({ call, outcome: outcomeOf(report), text: report.text, ...fields?.() });

function begin(call, key, start) {
  acquires.set(key, start((result) => {
    if (result instanceof Lease) leases.set(key, result);
    answer(call)(result instanceof Lease ? { outcome: "ok" } : result);
    acquires.delete(key);
  }));
}

function take(key) {
  const lease = leases.get(key);
  leases.delete(key);
  return lease;
}

const events = {
  start({ agents }) {
    core = new Core(Array.from({ length: agents }, (_, i) => `agent${i}`), 10_000, randomUUID);
    [links, acquires, watches, leases] = [new Map(), new Map(), new Map(), new Map()];
    lastLink = 0;
  },
  connected: ({ link, local = false, addresses = 1 }) =>
    links.has(link) && core.chooser.connected(links.get(link), { isLocal: local, addresses }),
  closed: ({ link, text, untrusted }) => core.chooser.closed(links.get(link), text, untrusted),
  reply: ({ link, id, status, body }) => core.chooser.reply(links.get(link), id, { status, body }),
  acquire: ({ call, key, ttl_ms: ttlMs, wait_ms: waitMs, hold_ms: holdMs }) =>
    begin(call, key, (done) =>
      core.acquire({ claim: { key }, terms: { ttlMs, holdMs }, waitMs: waitMs ?? Infinity }, done)),
  adopt: ({ call, key, ttl_ms: ttlMs, token, secret }) =>
    begin(call, key, (done) =>
      adopt(core, { key, token, identity: { secret } }, { key }, { ttlMs }, done)),
  release({ call, key, heir }) {
    if (leases.has(key)) core.release(take(key), heir, answer(call));
    else acquires.get(key)?.(CANCELLED);
  },
  detach({ call, key, ttl_ms: ttlMs }) {
    const lease = take(key);
    detach(core, lease, ttlMs, answer(call, () => ({ secret: lease.identity.secret })));
  },
  write: ({ call, key, value }) => core.write(leases.get(key), { value }, answer(call)),
  get: ({ call, key }) => core.read("lock", { key }, answer(call)),
  revoke: ({ call, key }) => core.revoke(key, "revoked by the adapter", answer(call)),
  watch: ({ call, key }) =>
    watches.set(call, core.read("events", { key, wait: "30s" }, answer(call))),
  unwatch: ({ call }) => watches.get(call)(CANCELLED),
  close: () => core.close(),
};

function numberLinks() {
  const numbers = new Map([...links].map(([number, link]) => [link, number]));
  links = new Map(core.chooser.links.map((link) => [numbers.get(link) ?? ++lastLink, link]));
  return [...links];
}

for await (const line of createInterface({ input: process.stdin })) {
  const { now_ms: now, events: inputs } = JSON.parse(line);
  results = [];
  for (const input of inputs) {
    if (core) core.timers.now = now;
    events[input.event](input);
  }
  core.timers.now = now;
  const wakeAt = core.flush();
  const open = numberLinks();
  process.stdout.write(`${JSON.stringify({
    features: inputs.some(({ event }) => event === "start") ? FEATURES : undefined,
    wake_ms: wakeAt === Infinity ? null : wakeAt,
    links: open.map(([link, { agent }]) => ({ link, agent })),
    sends: open.flatMap(([link, { outbox }]) => outbox.splice(0).map((it) => ({ link, ...it }))),
    results,
    locks: Object.fromEntries([...leases].map(([key, lease]) => [key, {
      token: lease.token,
      valid_until_ms: lease.deadline,
      stop: lease.stopReason !== undefined,
    }])),
  })}\n`);
}
