// The adapter of tests/conformance/README.md, around the package's public interface.
import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { CachalotError, connect, LockLostError } from "cachalot";

const FEATURES = [
  "many", "modes", "permits", "keys", "hand-over", "values", "get", "list", "verify", "watch",
  "revoke", "elections",
];

const client = connect();
const holds = new Map();
const watches = new Map();

/** Resolves with the lock, and keeps the callback running until the operation `release`. */
function enter(id, run) {
  const hold = { cancel: new AbortController() };
  holds.set(id, hold);
  return new Promise((resolve, reject) => {
    hold.finished = run(hold.cancel.signal, (lock) => new Promise((leave) => {
      Object.assign(hold, { lock, leave });
      resolve(lock);
    }));
    hold.finished.catch(reject);
  });
}

const operations = {
  async acquire({ id, key, wait_ms: waitMs, ttl_ms: ttlMs, owner, mode, permits, also }) {
    const lock = await enter(id, (signal, callback) =>
      client.withLock(key, { waitMs, ttlMs, owner, mode, permits, also, signal }, callback));
    return { token: String(lock.token), value: lock.value };
  },
  cancel: ({ lock }) => holds.get(lock).cancel.abort(),
  state: ({ lock }) => ({ valid: holds.get(lock).lock.remainingMs > 0 }),
  async await_stop({ lock }) {
    const { signal } = holds.get(lock).lock;
    if (!signal.aborted) await once(signal, "abort");
  },
  async release({ lock: id, heir }) {
    const { lock, leave, finished } = holds.get(id);
    if (heir) lock.handOverTo(heir);
    const valid = lock.remainingMs > 0;
    leave();
    await finished.catch((error) => {
      if (!(valid && error instanceof LockLostError)) throw error;
    });
  },
  write: ({ lock, value }) => holds.get(lock).lock.setValue(value, { stays: true }),
  async get({ key }) {
    const { holders, value, waiters } = await client.get(key);
    return { tokens: holders.map(({ token }) => String(token)), value, waiters };
  },
  list: async ({ prefix }) => ({ keys: (await client.list(prefix)).map(({ key }) => key) }),
  verify: async ({ key, token }) =>
    ({ outcome: await client.verify(key, BigInt(token)) ? "ok" : "not-held" }),
  revoke: ({ key }) => client.revoke(key, "revoked by the adapter"),
  async watch({ id, key }) {
    watches.set(id, client.watch(key));
    await watches.get(id).next();
  },
  next: async ({ watch }) => ({ kind: (await watches.get(watch).next()).value.kind }),
  async campaign({ id, name, label, value }) {
    const leadership = await enter(id, (signal, callback) =>
      client.campaign(name, { owner: label, signal }, callback));
    if (value) await leadership.proclaim(value);
    return { token: String(leadership.token) };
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

print({ features: FEATURES });
createInterface({ input: process.stdin }).on("close", () => process.exit()).on("line", (line) => {
  const request = JSON.parse(line);
  Promise.resolve(request).then(operations[request.op]).then(
    (result) => print({ id: request.id, outcome: "ok", ...result }),
    (error) => print({ id: request.id, outcome: outcomeOf(error), text: error.message }));
});
