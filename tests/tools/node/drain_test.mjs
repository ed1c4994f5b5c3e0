// Needs an agent in $CACHALOT_AGENT.
import assert from "node:assert/strict";
import { connect, LockLostError } from "cachalot";
import { Cluster } from "cachalot/testing";
import { Session } from "./node_modules/cachalot/dist/session.js";
import { aborted, check, gate, never, relay, runScript } from "./support.mjs";

const DRAINING = { code: "closed", message: /draining/ };
// Longer than the timeout of a test, so a drain that returns has not waited for it.
const LONG_MS = 600_000;

check("drain ends waits, and refuses new ones", async ({ a, b }) => {
  const ticket = await (await b.acquire("drain/ticket")).detach();
  const [ours, theirs] = [await a.acquire("drain/ours"), await b.acquire("drain/theirs")];
  const [events, leaders, theirEvents] = [a.watch("x"), a.observe("x"), b.watch(theirs.key)];
  await Promise.all([events.next(), leaders.next(), theirEvents.next()]);
  const open = [a.acquire(theirs.key), events.next(), leaders.next()];
  assert.equal((await theirEvents.next()).value.kind, "wanted");
  const drained = a.drain(LONG_MS);
  await Promise.all([
    ...open, a.acquire("free"), a.withLock("free", {}, never), a.campaign("free", {}, never),
    a.adopt(ticket),
  ].map((call) => assert.rejects(call, DRAINING)));
  assert.equal((await theirEvents.next()).value.kind, "gave-up");
  await Promise.all([ours.release(), theirs.release(), (await b.adopt(ticket)).release()]);
  assert.deepEqual(await drained, []);
});

check("a callback takes further locks, but begins no other work", async ({ a, b }) => {
  const ticket = await (await b.acquire("further/ticket")).detach();
  const blocker = await b.acquire("further/awaited");
  const [begun, ended] = [gate(), gate()];
  const outsider = begun.then(() => a.acquire("further/free"));
  let drained, waiter, late;
  await a.withLock("further/first", {}, async () => {
    waiter = a.acquire(blocker.key);
    late = ended.then(() => a.acquire("further/free"));
    drained = a.drain(LONG_MS);
    begun.open();
    await assert.rejects(outsider, { code: "closed", message: /holding/ });
    await b.withLock("further/foreign", {}, () => a.withLock("further/free", {}, () => {}));
    await assert.rejects(a.campaign("free", {}, never), DRAINING);
    await assert.rejects(a.adopt(ticket), DRAINING);
  });
  ended.open();
  await assert.rejects(late, DRAINING);
  await b.withLock("further/foreign", {}, () => assert.rejects(a.acquire("free"), DRAINING));
  await blocker.release();
  await (await waiter).release();
  assert.deepEqual(await drained, []);
});

check("the work of a leader takes further locks until it has lost its own", async () => {
  const cluster = new Cluster();
  let drained, isFinished;
  await cluster.lead("name", { onOverrun: never }, async () => {
    drained = cluster.drain(LONG_MS);
    await cluster.withLock("further", {}, () => {});
    cluster.lose("election/name");
    await assert.rejects(cluster.acquire("further"), DRAINING);
    isFinished = true;
  });
  assert.deepEqual([await drained, isFinished], [[], true]);
});

check("a grant that races with the drain is released", async ({ a, b }) => {
  const { acquire } = Session.prototype;
  for (const [client, take] of [[a, "withLock"], [b, "acquire"]]) {
    let drained;
    Session.prototype.acquire = function (...parameters) {
      Session.prototype.acquire = acquire;
      return acquire.apply(this, parameters).finally(() => { drained = client.drain(LONG_MS); });
    };
    await assert.rejects(client[take]("drain/race", { waitMs: 0 }, never), DRAINING);
    assert.deepEqual(await drained, []);
  }
});

check("holders finish undisturbed, and then the client closes", async ({ a, b, log }) => {
  const handle = await a.acquire("drain/handle", { ttlMs: 2000 });
  let drained;
  const result = await a.withLock("drain/work", { ttlMs: 2000 }, async (lock) => {
    drained = Promise.all([a.drain(LONG_MS), a.drain(LONG_MS)]);
    await assert.rejects(b.acquire(lock.key, { waitMs: 2500 }), { code: "timed-out" });
    for (const each of [lock, handle]) {
      assert.ok(!each.signal.aborted && each.remainingMs > 0);
      assert.ok(await a.verify(each.key, each.token));
      await each.setValue("written", { stays: true });
      assert.equal((await a.get(each.key)).value, "written");
    }
    return "paid";
  });
  assert.equal(result, "paid");
  const ticket = await handle.detach();
  assert.deepEqual(await drained, [[], []]);
  await (await b.adopt(ticket)).release();
  await b.withLock("drain/work", { waitMs: 0 }, () => {});
  await assert.rejects(a.get("drain/work"), { code: "closed" });
  assert.deepEqual(await log.matching(), []);
});

check("a real loss is told during a drain", async () => {
  const cluster = new Cluster();
  const lock = await cluster.acquire("key");
  const drained = cluster.drain(LONG_MS);
  cluster.lose("key");
  await aborted(lock.signal);
  await assert.rejects(lock.release(), LockLostError);
  assert.deepEqual(await drained, []);
});

check("at the timeout, drain names the locks, which stay held", async ({ a, b, log }) => {
  const [handle, started, finish] = [await a.acquire("late/handle"), gate(), gate()];
  const work = a.withLock("late/work", {}, () => (started.open(), finish));
  await started;
  assert.deepEqual(await a.drain(10), ["late/handle", "late/work"]);
  assert.equal((await log.matching()).length, 1);
  await log.until(/timed out.*"late\/handle", "late\/work"/);
  await assert.rejects(a.get("late"), { code: "closed" });
  const closed = a.close();
  for (const key of ["late/handle", "late/work"]) {
    await assert.rejects(b.acquire(key, { waitMs: 200 }), { code: "timed-out" });
  }
  finish.open();
  await Promise.all([work, handle.release()].map((end) => assert.rejects(end, LockLostError)));
  await closed;
});

check("the warning of a timeout is printed before an exit", async () => {
  const { end, stderr } = await runScript(`const cluster = new Cluster();
    await cluster.acquire("key");
    await cluster.drain(0);
    process.exit(3);`);
  assert.equal(end, 3);
  assert.match(stderr, /drain\(\) timed out.*"key"/);
});

check("a minimum hold that outlasts the timeout does not count", async ({ a, b }) => {
  await a.withLock("drain/minimum", { holdAtLeastMs: 2 * LONG_MS }, () => {});
  assert.deepEqual(await a.drain(LONG_MS), []);
  await assert.rejects(b.acquire("drain/minimum", { waitMs: 0 }), { code: "held" });
});

check("drain returns for an unused or a closed client, and in an outage", async ({ a }) => {
  const link = relay();
  assert.deepEqual(await connect({ agents: link.path }).drain(LONG_MS), []);
  await a.close();
  assert.deepEqual(await a.drain(LONG_MS), []);
  await assert.rejects(a.drain(), TypeError);
  await assert.rejects(a.drain(-1), RangeError);

  await link.listen();
  const client = connect({ agents: link.path, timeoutMs: LONG_MS });
  const lock = await client.acquire("drain/outage");
  link.pause();
  const released = lock.release();
  assert.deepEqual(await client.drain(100), []);
  link.resume();
  await released;
});

check("a request that is under way at SIGTERM gets its result", async () => {
  assert.deepEqual(await runScript(`const client = connect();
    const drained = new Promise((resolve) => process.once("SIGTERM", () => {
      resolve({ keys: client.drain(25_000) });
    }));
    console.log(await client.withLock("drain/deploy", {}, async () => {
      process.kill(process.pid, "SIGTERM");
      await drained;
      return "paid";
    }));
    console.log(await (await drained).keys);`), { end: 0, stdout: "paid\n[]\n", stderr: "" });
});

for (const [when, timeoutMs] of [["at its timeout", 100], ["after the last retry", LONG_MS]]) {
  check(`drain names the releases that were not confirmed ${when}`, async ({ log }) => {
    const link = relay();
    await link.listen();
    const client = connect({ agents: link.path, timeoutMs: 2000 });
    const take = (name) => client.acquire(`${timeoutMs}/${name}`, { ttlMs: 3000 });
    const [confirmed, before, during] = await Promise.all(["a", "b", "c"].map(take));
    await confirmed.release();
    link.pause();
    void before.release();
    const drained = client.drain(timeoutMs);
    void during.release();
    assert.deepEqual(await drained, []);
    link.resume();
    assert.equal((await log.matching(/confirmed the release of "\d+\/b", "\d+\/c";/)).length, 1);
  });
}

check("drain says for which release it waits", async ({ log }) => {
  const link = relay();
  await link.listen();
  const client = connect({ agents: link.path, timeoutMs: LONG_MS });
  const lock = await client.acquire("awaited", { ttlMs: LONG_MS });
  link.pause();
  void lock.release();
  const drained = client.drain(LONG_MS);
  await log.until(/waits for the cluster .* "awaited"/);
  link.resume();
  assert.deepEqual(await drained, []);
});
