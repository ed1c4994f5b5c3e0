// Needs an agent in $CACHALOT_AGENT.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { execFile } from "node:child_process";
import { getEventListeners, once } from "node:events";
import { chmodSync, mkdtempSync } from "node:fs";
import { createServer, get } from "node:http";
import { createRequire } from "node:module";
import process from "node:process";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { promisify } from "node:util";
import { connect, LockLostError } from "cachalot";
import { Cluster } from "cachalot/testing";

const never = () => assert.fail("the callback ran");
const aborted = (signal) => signal.aborted || once(signal, "abort");
const pause = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
const run = async (script) => (await promisify(execFile)(
  process.execPath, ["--input-type=module", "-e", script], { timeout: 15_000 })).stdout;

function check(name, body) {
  test(name, { timeout: 20_000 }, async () => {
    const clients = [connect(), connect()];
    await body(...clients).finally(() => Promise.all(clients.map((client) => client.close())));
  });
}

check("the lock is held until the callback settles", async (a, b) => {
  const first = await a.withLock("settle", {}, async ({ token }) => {
    await assert.rejects(b.withLock("settle", { waitMs: 0 }, never),
      { code: "held", effect: "refused" });
    await assert.rejects(b.withLock("settle", { waitMs: 50 }, never), { code: "timed-out" });
    return token;
  });
  assert.ok(await b.withLock("settle", { waitMs: 0 }, ({ token }) => token) > first);
});

check("an error of the callback passes through, after the release", async (a) => {
  const error = new Error("failed");
  await assert.rejects(a.withLock("throw", {}, () => Promise.reject(error)), (e) => e === error);
  assert.deepEqual((await a.get("throw")).holders, []);
});

check("a callback that throws leaves its signal usable", async (a) => {
  const signal = await a.withLock("late", {}, (lock) => Promise.reject(lock.signal))
    .catch((thrown) => thrown);
  assert.equal(signal.aborted, false);
});

check("a signal cancels the wait", (a, b) => a.withLock("cancel", {}, async () => {
  const events = a.watch("cancel");
  await events.next();
  const cancel = new AbortController();
  const waiting = b.withLock("cancel", { signal: cancel.signal }, never);
  assert.equal((await events.next()).value.kind, "wanted");
  cancel.abort();
  await assert.rejects(waiting, { code: "cancelled" });
  assert.equal((await events.next()).value.kind, "gave-up");
}));

check("a cancelled watch frees its place at the agent", async (a) => {
  const watches = async () => {
    const request = get({ socketPath: process.env.CACHALOT_AGENT, path: "/v1/status" });
    return (await json((await once(request, "response"))[0])).limits.client_watches.used;
  };
  while (await watches() > 0) await a.get("quiet");
  const cancel = new AbortController();
  const events = a.watch("quiet", { signal: cancel.signal });
  await events.next();
  const next = events.next();
  while (await watches() === 0) await a.get("quiet");
  cancel.abort();
  await assert.rejects(next, { code: "cancelled" });
  await a.get("quiet"); // follows the withdrawal
  assert.equal(await watches(), 0);
});

check("a revocation aborts the signal, and its reason is escaped", async (a, b) => {
  await assert.rejects(a.withLock("revoke", {}, async (lock) => {
    await b.revoke("revoke", "now\x1b[2J\n");
    await aborted(lock.signal);
    assert.ok(await b.verify("revoke", lock.token));
  }), (error) => error instanceof LockLostError && !error.cause
    && /now/.test(error.message) && !/\p{Cc}/u.test(error.message));
});

check("a blocked event loop loses the lock, and remainingMs shows it", async (a) => {
  let remainingMs;
  await assert.rejects(a.withLock("block", { ttlMs: 1000 }, (lock) => {
    pause(lock.remainingMs + 20);
    ({ remainingMs } = lock);
  }), LockLostError);
  assert.equal(remainingMs, 0);
});

check("close stops a holder, and waits for its release", async (a, b) => {
  let closed;
  const lost = assert.rejects(a.withLock("close", {}, (lock) => {
    closed = a.close();
    return Promise.resolve(aborted(lock.signal)).then(() => lock.setValue("last", { stays: true }));
  }), (error) => error instanceof LockLostError && !error.cause);
  await lost;
  await closed;
  assert.deepEqual(await b.get("close"),
    { key: "close", holders: [], waiters: 0, value: "last", more: false });
  await assert.rejects(a.get("close"), { code: "closed" });
});

check("an observer follows an election", async (a, b) => {
  const leaders = b.observe("vote");
  assert.deepEqual(await leaders.next(), { done: false, value: undefined });
  await a.campaign("vote", { owner: "a" }, async ({ proclaim, token }) => {
    await proclaim("here");
    assert.deepEqual((await leaders.next()).value, { token, label: "a", value: "here" });
  });
  assert.deepEqual(await leaders.next(), { done: false, value: undefined });
});

check("invalid options throw", async (a) => {
  assert.throws(() => connect({ agent: "x" }), TypeError);
  await assert.rejects(a.withLock("options", { ttl: 1000 }, never), TypeError);
  for (const options of [{ ttlMs: NaN }, { waitMs: -1 }, { permits: 1.5 }]) {
    await assert.rejects(a.withLock("options", options, never), RangeError);
  }
});

check("a busy client keeps the process alive, and an idle one does not", async () => {
  const script = `import { connect } from "cachalot";
    console.log(await connect().withLock("idle", {}, () => "done"));`;
  assert.equal(await run(script), "done\n");
});

check("an old agent, an unsafe socket and a missing one are reported", async () => {
  // Beside the agent's socket, because the path must be short.
  const directory = mkdtempSync(`${process.env.CACHALOT_AGENT}-mock`);
  const agents = `${directory}/agent.sock`;
  const attempt = (timeoutMs) => connect({ agents, timeoutMs }).withLock("mock", {}, never);
  await assert.rejects(attempt(100), { code: "unavailable", effect: "refused" });
  const server = createServer((_, response) => response.writeHead(404).end()).unref();
  await once(server.listen(agents), "listening");
  await assert.rejects(attempt(), { code: "configuration", message: /0\.13\.0 or later/ });
  chmodSync(directory, 0o777);
  await assert.rejects(attempt(), { code: "configuration", message: /other users can write/ });
  server.close();
});

check("each way to read the signal reads the clock", async (a) => {
  const readers = [
    (signal) => assert.ok(signal.aborted),
    (signal) => assert.ok(signal.reason instanceof LockLostError),
    (signal) => assert.throws(() => signal.throwIfAborted(), LockLostError),
  ];
  const locks = await Promise.all(readers.map((_, i) => a.acquire(`clock${i}`, { ttlMs: 1000 })));
  const signals = locks.map(({ signal }) => signal);
  let events = 0;
  for (const signal of signals) signal.addEventListener("abort", () => events++);
  pause(1020);
  readers.forEach((read, index) => read(signals[index]));
  assert.equal(events, readers.length);
});

check("the signal aborts a tenth of the validity before the deadline", async (a) => {
  const lock = await a.acquire("margin", { ttlMs: 2000 });
  pause(lock.remainingMs - 190);
  assert.ok(lock.signal.aborted);
  await assert.rejects(lock.release(), LockLostError);
});

check("a handle is released once, and reports a loss", async (a, b) => {
  const lock = await a.acquire("handle");
  await assert.rejects(b.acquire("handle", { waitMs: 0 }), { code: "held" });
  await lock[Symbol.asyncDispose]();
  const next = await b.acquire("handle", { waitMs: 0 });
  await lock.release();
  assert.deepEqual([lock.remainingMs, lock.signal.aborted], [0, false]);
  await a.revoke("handle", "enough");
  await aborted(next.signal);
  await assert.rejects(next.release(), LockLostError);
  await next.release();
  assert.deepEqual((await a.get("handle")).holders, []);
});

test("disposal reports a loss, also one that the block has seen", async () => {
  const cluster = new Cluster();
  const locks = await Promise.all([..."abc"].map((key) => cluster.acquire(key)));
  for (const { key } of locks) cluster.lose(key, "for the test");
  assert.throws(() => locks[1].signal.throwIfAborted(), LockLostError);
  assert.ok(locks[2].signal.reason instanceof LockLostError);
  for (const lock of locks) {
    await assert.rejects(lock[Symbol.asyncDispose](), { reason: "for the test" });
  }
  assert.throws(() => cluster.lose("a"), { code: "not-held" });
  await cluster[Symbol.asyncDispose]();
});

check("close keeps a lock that is not released until its validity ends", async (a, b) => {
  const lock = await a.acquire("forgotten", { ttlMs: 2000 });
  // Reading a handle's properties changes nothing.
  assert.equal({ ...lock }.key, "forgotten");
  const closed = a.close();
  await b.withLock("forgotten", { waitMs: 20_000 }, () => assert.equal(lock.remainingMs, 0));
  await closed;
});

check("a callback keeps its lock after close", async (a, b) => {
  let isClosed = false;
  let closed;
  await assert.rejects(a.withLock("callback-work", { ttlMs: 2000 }, async (lock) => {
    closed = a.close().then(() => { isClosed = true; });
    assert.ok(lock.signal.aborted);
    await assert.rejects(b.withLock(lock.key, { waitMs: 2500 }, never), { code: "timed-out" });
    assert.ok(lock.remainingMs > 0 && !isClosed);
  }), (error) => error instanceof LockLostError && !error.cause);
  await closed;
  await b.withLock("callback-work", { waitMs: 0 }, () => {});
});

test("a loss after close refuses writes, and is the reason that is reported", async () => {
  const cluster = new Cluster();
  await assert.rejects(cluster.withLock("key", {}, (lock) => {
    void cluster.close();
    cluster.lose("key", "for the test");
    return assert.rejects(lock.setValue("late"), { code: "not-held" });
  }), (error) => error.reason === "for the test" && !error.cause);
});

check("a lock that is revoked before `detach` is released by it", async (a, b) => {
  const lock = await a.acquire("revoked-detach");
  await b.revoke(lock.key, "enough");
  await aborted(lock.signal);
  await assert.rejects(lock.detach(), LockLostError);
  await b.withLock(lock.key, { waitMs: 0 }, () => {})
    .finally(() => assert.rejects(lock.release(), LockLostError));
});

check("a revoked ticket is released by its adoption", async (a, b) => {
  const ticket = await (await a.acquire("revoked-ticket")).detach({ ttlMs: 3600_000 });
  await a.revoke("revoked-ticket", "enough");
  await assert.rejects(b.adopt(ticket), { code: "not-held" });
  await a.withLock("revoked-ticket", { waitMs: 5000 }, () => {});
});

check("a callback that returns a generator is refused", async (a) => {
  function* plain() { yield never(); }
  async function* asynchronous() { yield never(); }
  const compiled = () => ({ next: never, throw: never });
  for (const callback of [plain, asynchronous, async () => asynchronous(), compiled]) {
    await assert.rejects(a.withLock("generator", {}, callback), /would run without the lock/);
    await assert.rejects(a.campaign("generator", {}, callback), TypeError);
  }
  assert.deepEqual([...await a.withLock("generator", {}, () => [1].values())], [1]);
});

check("results go into JSON, and verify takes their tokens", async (a) => {
  const copy = (result) => JSON.parse(JSON.stringify(result));
  const key = "election/json";
  const events = a.watch(key);
  await events.next();
  await a.campaign("json", {}, async (leadership) => {
    const { token } = copy(leadership);
    assert.equal(token, String(leadership.token));
    assert.ok(await a.verify(key, token));
    for (const result of [
      (await a.get(key)).holders[0], (await a.list(key))[0].holders[0], await a.leader("json"),
      (await events.next()).value, (await a.watch(key).next()).value.state.holders[0],
    ]) {
      assert.deepEqual(copy(result), copy({ ...result, token }));
    }
  });
  await a.withLock("json", {}, (lock) =>
    assert.deepEqual(copy(lock), { key: "json", value: "", token: String(lock.token) }));
  await assert.rejects(a.verify(key, "12x"), TypeError);
});

check("get says when there are more holders", async (a) => {
  const acquire = () => a.acquire("crowd", { mode: "shared" });
  const locks = await Promise.all(Array.from({ length: 1001 }, acquire));
  assert.ok((await a.get("crowd")).more);
  assert.equal((await a.list("crowd"))[0].holders.length, 1001);
  await Promise.all(locks.map((lock) => lock.release()));
});

check("many locks are kept on a shared lease, and can be written and revoked", async (a, b) => {
  const locks = await Promise.all(
    Array.from({ length: 40 }, (_, index) => a.acquire(`many${index}`, { ttlMs: 3000 })));
  // Ends after their first leases.
  await assert.rejects(b.acquire("many0", { waitMs: 3500 }), { code: "timed-out" });
  assert.equal((await b.list("cachalot lease ")).length, 1);
  await locks[0].setValue("written");
  const revoked = locks.pop();
  await b.revoke(revoked.key, "enough");
  await aborted(revoked.signal);
  await assert.rejects(revoked.release(), /enough/);
  await Promise.all(locks.map((lock) => lock.release()));
  await a.close();
  assert.deepEqual(await b.list("cachalot lease "), []);
});

check("an attached lock takes a last write after close", async (a, b) => {
  const locks = await Promise.all(
    Array.from({ length: 20 }, (_, index) => a.acquire(`last${index}`, { ttlMs: 4000 })));
  // Ends after their second renewals.
  await assert.rejects(b.acquire("last0", { waitMs: 2500 }), { code: "timed-out" });
  const closed = a.close();
  await locks[0].setValue("written", { stays: true });
  await Promise.all(locks.map((lock) => assert.rejects(lock.release(), LockLostError)));
  await closed;
  assert.equal((await b.get("last0")).value, "written");
});

check("all calls share one listener on a signal", (a, b) => a.withLock("listen", {}, async () => {
  const cancel = new AbortController();
  const { signal } = cancel;
  await b.get("listen", { signal });
  assert.equal(getEventListeners(signal, "abort").length, 0);
  const waits = Array.from({ length: 20 }, () => b.acquire("listen", { signal }));
  await b.get("listen", { signal });
  assert.equal(getEventListeners(signal, "abort").length, 1);
  cancel.abort();
  await Promise.all(waits.map((wait) => assert.rejects(wait, { code: "cancelled" })));
}));

check("a ticket keeps its keys and its mode, and a bad one is refused", async (a, b) => {
  const lock = await a.acquire("ticket", { mode: "shared", also: ["ticket2"], owner: "me" });
  const ticket = await lock.detach({ ttlMs: 60_000 });
  await lock.release();
  const adopted = await b.adopt(ticket);
  const holders = (await a.list("ticket")).map(({ holders }) => holders.at(-1));
  assert.deepEqual(holders.map(({ token, mode, owner }) => [token, mode, owner]),
    [[adopted.token, "shared", "me"], [adopted.token, "exclusive", "me"]]);
  await adopted.release();
  await assert.rejects(adopted.detach(), { code: "not-held" });

  const encode = (json) => `cachalot1.${Buffer.from(json).toString("base64url")}`;
  const deep = `${"[".repeat(50_000)}${"]".repeat(50_000)}`;
  for (const bad of [undefined, "", "cachalot1.!", ...[
    "null", "[]", '{"key":"k","token":1}', '{"key":"k","token":"1","secret":5}',
    `{"key":"k","token":"1","also":${deep}}`, `{"key":"k","token":"1","mode":${deep}}`,
  ].map(encode)]) {
    await assert.rejects(b.adopt(bad), { name: "TypeError", message: /result of detach/ });
  }
  for (const options of [{ permits: 2 }, { holdAtLeastMs: 1 }]) {
    await a.withLock("undetachable", options,
      (held) => assert.rejects(held.detach(), /cannot be detached/));
  }
});

test("fake timers and dates do not reach the client", async () => {
  assert.equal(await run(`import timers from "node:timers";
    import { performance } from "node:perf_hooks";
    const { now } = Date;
    Date.now = () => 0;
    const { connect } = await import("cachalot");
    for (const name of ["setTimeout", "setImmediate", "clearTimeout", "queueMicrotask"]) {
      globalThis[name] = timers[name] = () => { throw new Error(name + " is fake"); };
    }
    Object.defineProperty(performance, "now", { value: () => 0 });
    const client = connect();
    const lock = await client.acquire("fake", { ttlMs: 2000 });
    Date.now = now;
    await client.acquire("fake", { waitMs: 2500 }).catch(({ code }) => console.log(code));
    await lock.release();`), "timed-out\n");
});

test("require and import give the same classes", () => {
  const require = createRequire(import.meta.url);
  assert.match(require.resolve("cachalot"), /index\.js$/);
  assert.equal(require("cachalot").LockLostError, LockLostError);
  assert.equal(require("cachalot/testing").Cluster, Cluster);
});

check("each way of taking a lock has a maximum hold", async (a, b) => {
  const options = { ttlMs: 1000, holdAtMostMs: 2000 };
  const ticket = await (await a.acquire("most/adopted")).detach();
  const hang = (key) => async (lock) => {
    await b.withLock(key, {}, () => {});
    await lock.release?.();
  };
  await Promise.all([
    a.withLock("most/callback", options, hang("most/callback")),
    a.campaign("most", options, hang("election/most")),
    a.acquire("most/handle", options).then(hang("most/handle")),
    a.adopt(ticket, options).then(hang("most/adopted")),
  ].map((holder) => assert.rejects(holder, LockLostError)));
  for (const name of ["ttlMs", "holdAtLeastMs"]) {
    await assert.rejects(a.acquire("most", { ...options, [name]: 2001 }), RangeError);
  }
});

check("holding converts a lock, and finds a deadlock", async (a, b) => {
  const [ours, theirs] = [
    await a.acquire("convert", { mode: "shared" }), await b.acquire("convert", { mode: "shared" }),
  ];
  const events = a.watch("convert");
  await events.next();
  const converted = a.withLock("convert", { holding: [ours] }, ({ token }) => token);
  assert.equal((await events.next()).value.kind, "wanted");
  await assert.rejects(b.acquire("convert", { holding: [theirs] }), { code: "deadlock" });
  await theirs.release();
  assert.ok(await converted > theirs.token);
  await ours.release();
  await assert.rejects(a.acquire("convert", { holding: [ours] }), { code: "not-held" });
  for (const holding of [ours, [ours.token], Array(17).fill(ours)]) {
    await assert.rejects(a.acquire("convert", { holding }), TypeError);
  }
});

check("takes counts several permits, also in a wait that is cancelled", async (a, b) => {
  const two = { permits: 3, takes: 2 };
  await a.withLock("takes/first", { also: [{ key: "takes", ...two }] }, async () => {
    const [events, cancel] = [a.watch("takes"), new AbortController()];
    await events.next();
    const waiting = b.withLock("takes", { ...two, signal: cancel.signal }, never);
    assert.equal((await events.next()).value.kind, "wanted");
    cancel.abort();
    await assert.rejects(waiting, { code: "cancelled" });
    assert.equal((await events.next()).value.kind, "gave-up");
    await b.withLock("takes", { permits: 3, waitMs: 0 }, () => {});
  });
  await assert.rejects(a.acquire("takes", { permits: 3, takes: 4 }), { code: "invalid" });
});

check("a delay follows a loss, but not a release", async (a, b) => {
  const other = { owner: "other", waitMs: 0 };
  await a.withLock("delay", { delayMs: 60_000 }, () => {});
  await b.withLock("delay", other, () => {});
  const events = b.watch("delay");
  await events.next();
  await a.acquire("delay", { delayMs: 60_000, ttlMs: 2000, holdAtMostMs: 2000 }).catch(
    (error) => assert.ok(error instanceof LockLostError));
  for await (const { kind } of events) if (kind === "lost" || kind === "expired") break;
  await assert.rejects(b.acquire("delay", other), { code: "held" });
});

check("the watch of a prefix yields its locks, and then their changes", async (a) => {
  const cancel = new AbortController();
  const events = a.watchPrefix("tree/", { signal: cancel.signal });
  await a.withLock("tree/a", {}, async () => {
    const locks = await a.list("tree/");
    assert.deepEqual((await events.next()).value, { kind: "snapshot", locks });
  });
  for (const key of ["trees", "tree/b"]) await a.withLock(key, {}, () => {});
  for (const expected of ["released tree/a", "granted tree/b", "released tree/b"]) {
    const { kind, key } = JSON.parse(JSON.stringify((await events.next()).value));
    assert.equal(`${kind} ${key}`, expected);
  }
  const next = events.next();
  cancel.abort();
  await assert.rejects(next, { code: "cancelled" });
  assert.equal((await a.watchPrefix("").next()).value.kind, "snapshot");
});
