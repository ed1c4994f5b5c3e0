// Needs an agent in $CACHALOT_AGENT.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync } from "node:fs";
import { createServer, get } from "node:http";
import process from "node:process";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { promisify } from "node:util";
import { connect, LockLostError } from "cachalot";

const never = () => assert.fail("the callback ran");
const aborted = (signal) => signal.aborted || once(signal, "abort");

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
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, lock.remainingMs + 20);
    ({ remainingMs } = lock);
  }), LockLostError);
  assert.equal(remainingMs, 0);
});

check("close stops a holder, and waits for its release", async (a, b) => {
  let closed;
  const lost = assert.rejects(a.withLock("close", {}, (lock) => {
    closed = a.close();
    return aborted(lock.signal);
  }), LockLostError);
  await lost;
  await closed;
  assert.deepEqual((await b.get("close")).holders, []);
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
  const { stdout } = await promisify(execFile)(
    process.execPath, ["--input-type=module", "-e", script], { timeout: 15_000 });
  assert.equal(stdout, "done\n");
});

check("an old agent, an unsafe socket and a missing one are reported", async () => {
  // Beside the agent's socket, because the path must be short.
  const directory = mkdtempSync(`${process.env.CACHALOT_AGENT}-mock`);
  const agents = `${directory}/agent.sock`;
  const attempt = (timeoutMs) => connect({ agents, timeoutMs }).withLock("mock", {}, never);
  await assert.rejects(attempt(100), { code: "unavailable", effect: "refused" });
  const server = createServer((_, response) => response.writeHead(404).end()).unref();
  await once(server.listen(agents), "listening");
  await assert.rejects(attempt(), { code: "configuration", message: /0\.10\.0 or later/ });
  chmodSync(directory, 0o777);
  await assert.rejects(attempt(), { code: "configuration", message: /other users can write/ });
  server.close();
});
