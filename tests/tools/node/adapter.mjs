// The adapter of tests/conformance/README.md, around the package's public interface.
import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { suspend } from "./suspend.mjs";
import { CachalotError, connect, LockLostError } from "cachalot";
import { Cluster } from "cachalot/testing";

const isDouble = process.argv.includes("--double");
const client = isDouble ? new Cluster() : connect();
const holds = new Map();
const watches = new Map();

async function enter(id, acquire) {
  const hold = { cancel: new AbortController() };
  holds.set(id, hold);
  hold.lock = await acquire(hold.cancel.signal);
  return { token: String(hold.lock.token), value: hold.lock.value };
}

/** Resolves inside the callback of `run`, which goes on until `release` is called on the result. */
const inside = (run) => new Promise((resolve, reject) => {
  const finished = run((lock) => new Promise((leave) => {
    const release = () => {
      leave();
      return finished;
    };
    resolve(Object.assign(lock, { release }));
  }));
  finished.catch(reject);
});

const operations = {
  acquire: ({ id, key, wait_ms, ttl_ms, hold_ms, owner, mode, permits, also, work, ...more }) =>
    enter(id, (signal) => {
      const options = {
        waitMs: wait_ms, ttlMs: ttl_ms, holdAtLeastMs: hold_ms, owner, mode, permits, also, signal,
        ...more.takes && { takes: more.takes },
        ...more.delay_ms && { delayMs: more.delay_ms },
        ...more.holding && { holding: more.holding.map(({ lock }) => holds.get(lock).lock) },
      };
      if (!work) return client.acquire(key, options);
      return inside((callback) => client.withLock(key, options, callback));
    }),
  detach: async ({ lock }) => ({ ticket: await holds.get(lock).lock.detach() }),
  adopt: ({ id, ticket, ttl_ms }) =>
    enter(id, (signal) => client.adopt(ticket, { ttlMs: ttl_ms, signal })),
  close: () => client.close(),
  drain: async ({ timeout_ms }) => ({ keys: await client.drain(timeout_ms) }),
  suspend: ({ duration_ms }) => suspend(duration_ms),
  lose: ({ key }) => client.lose(key),
  cancel: ({ lock }) => holds.get(lock).cancel.abort(),
  state: ({ lock }) => ({ valid: holds.get(lock).lock.remainingMs > 0 }),
  async await_stop({ lock }) {
    const { signal } = holds.get(lock).lock;
    if (!signal.aborted) await once(signal, "abort");
  },
  async release({ lock: id, heir }) {
    const { lock } = holds.get(id);
    if (heir) lock.handOverTo(heir);
    const valid = lock.remainingMs > 0;
    await lock.release().catch((error) => {
      if (!(valid && error instanceof LockLostError)) throw error;
    });
  },
  write: ({ lock, value, stays = true }) => holds.get(lock).lock.setValue(value, { stays }),
  async get({ key }) {
    const detail = await client.get(key);
    const { holders, value, waiters } = detail;
    return { tokens: holders.map(({ token }) => String(token)), value, waiters, detail };
  },
  async list({ prefix }) {
    const detail = await client.list(prefix);
    return { keys: detail.map(({ key }) => key), detail };
  },
  verify: async ({ key, token }) =>
    ({ outcome: await client.verify(key, token) ? "ok" : "not-held" }),
  revoke: ({ key }) => client.revoke(key, "revoked by the adapter"),
  async watch({ id, key, is_prefix }) {
    watches.set(id, is_prefix ? client.watchPrefix(key) : client.watch(key));
    await watches.get(id).next();
  },
  next: async ({ watch }) => JSON.parse(JSON.stringify((await watches.get(watch).next()).value)),
  async campaign({ id, name, label, value }) {
    const { token } = await enter(id, (signal) =>
      inside((callback) => client.campaign(name, { owner: label, signal }, callback)));
    if (value) await holds.get(id).lock.proclaim(value);
    return { token };
  },
  async await_leader({ name }) {
    for await (const leader of client.observe(name)) if (leader) return { label: leader.label };
  },
  async leader({ name }) {
    const { label = "", value = "" } = await client.leader(name) ?? {};
    return { label, value };
  },
};

function outcomeOf(error) {
  if (!(error instanceof CachalotError)) return "refused";
  if (error instanceof LockLostError || error.code === "cancelled") return error.code;
  if (error.effect === "unknown") return "unknown";
  return ["held", "timed-out", "not-held"].includes(error.code) ? error.code : "refused";
}

const print = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);

print({ client: "Node.js" });
createInterface({ input: process.stdin }).on("close", () => process.exit()).on("line", (line) => {
  const request = JSON.parse(line);
  Promise.resolve(request).then(operations[request.op]).then(
    (result) => print({ id: request.id, outcome: "ok", ...result }),
    (error) => print(
      { id: request.id, outcome: outcomeOf(error), text: error.message, detail: error.code }));
});
