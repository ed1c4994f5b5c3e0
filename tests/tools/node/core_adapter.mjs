// The core adapter of tests/conformance/README.md. The package does not export its core.
import assert from "node:assert";
import process from "node:process";
import { createInterface } from "node:readline";
import { Core } from "./node_modules/cachalot/dist/core/core.js";
import { Lease } from "./node_modules/cachalot/dist/core/lease.js";
import { failure } from "./node_modules/cachalot/dist/core/protocol.js";

const OUTCOMES = ["ok", "held", "timed-out", "not-held", "cancelled"];
const CANCELLED = failure("cancelled", "the application gave up");

let core, links, acquires, watches, leases, told, results, entries;

function outcomeOf({ outcome, effect }) {
  if (effect === "unknown") return "unknown";
  return OUTCOMES.includes(outcome) ? outcome : "refused";
}

const answer = (call, fields) => (report) =>
  results.push({ call, outcome: outcomeOf(report), text: report.text, ...fields?.() });

function begin({ call, key, work }, start) {
  acquires.set(key, start((result) => {
    if (result instanceof Lease) {
      leases.set(key, result);
      if (work) core.leases.scope(result);
      result.onChange = () => {
        assert(!told.has(key), "the application is told twice");
        told.add(key);
      };
    }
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
    let draws = 0;
    const random = () => String(++draws).padStart(8, "0").repeat(4);
    core = new Core(Array.from({ length: agents }, (_, i) => `agent${i}`), 10_000, random);
    [links, acquires, watches, leases, told] = [[], new Map(), new Map(), new Map(), new Set()];
  },
  connected: ({ link, local = false, addresses = 1 }) =>
    core.chooser.connected(links[link], { isLocal: local, addresses }),
  closed: ({ link, text, untrusted }) => core.chooser.closed(links[link], text, untrusted),
  reply: ({ link, id, status, body }) => core.chooser.reply(links[link], id, { status, body }),
  acquire({ call, key, work, holding, ttl_ms: ttlMs, wait_ms: waitMs, hold_ms: holdMs }) {
    const claim = { key, holding: holding ? [leases.get(holding).token] : undefined };
    begin({ call, key, work }, (done) =>
      core.acquire({ claim, terms: { ttlMs, holdMs }, waitMs: waitMs ?? Infinity }, done));
  },
  adopt: ({ call, key, work, ttl_ms: ttlMs, token, secret }) =>
    begin({ call, key, work }, (done) =>
      core.adopt({ key, token, identity: { secret } }, { key }, { ttlMs }, done)),
  release({ call, key, heir }) {
    if (leases.has(key)) core.release(take(key), heir, answer(call));
    else acquires.get(key)?.(CANCELLED);
  },
  detach({ call, key, ttl_ms: ttlMs }) {
    const lease = take(key);
    core.detach(lease, ttlMs, answer(call, () => ({ secret: lease.identity.secret })));
  },
  write: ({ call, key, value }) => core.write(leases.get(key), { value }, answer(call)),
  get: ({ call, key }) => core.read("lock", { key }, answer(call)),
  revoke: ({ call, key }) => core.revoke(key, "revoked by the adapter", answer(call)),
  watch: ({ call, key }) =>
    watches.set(call, core.read("events", { key, wait: "30s" }, answer(call))),
  unwatch: ({ call }) => watches.get(call)(CANCELLED),
  close: () => core.close(),
  measure: () => { entries = countEntries(core); },
};

function countEntries(value, seen = new Set()) {
  if (typeof value !== "object" || value === null || seen.has(value)) return 0;
  seen.add(value);
  const isCollection = Symbol.iterator in value;
  const parts = isCollection ? [...value] : Object.values(value);
  return parts.reduce((sum, part) => sum + isCollection + countEntries(part, seen), 0);
}

function numberLinks() {
  links.push(...core.chooser.links.filter((link) => !links.includes(link)));
  return core.chooser.links.map((link) => [links.lastIndexOf(link), link]);
}

for await (const line of createInterface({ input: process.stdin })) {
  const { now_ms: now, events: inputs } = JSON.parse(line);
  [results, entries] = [[], undefined];
  for (const input of inputs) {
    if (core) core.timers.now = now;
    events[input.event](input);
  }
  core.timers.now = now;
  const wakeAt = core.flush();
  const open = numberLinks();
  process.stdout.write(`${JSON.stringify({
    client: inputs.some(({ event }) => event === "start") ? "Node.js" : undefined,
    wake_ms: wakeAt === Infinity ? null : wakeAt,
    links: open.map(([link, { agent }]) => ({ link, agent })),
    sends: open.flatMap(([link, { outbox }]) => outbox.splice(0).map((it) => ({ link, ...it }))),
    results,
    entries,
    locks: Object.fromEntries([...leases].map(([key, lease]) => [key, {
      token: lease.token,
      valid_until_ms: lease.deadline,
      stop: told.has(key),
    }])),
  })}\n`);
}
