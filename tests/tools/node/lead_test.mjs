// Needs an agent in $CACHALOT_AGENT.
import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { CachalotError, connect, LockLostError } from "cachalot";
import { Cluster } from "cachalot/testing";
import { Core } from "./node_modules/cachalot/dist/core/core.js";
import { aborted, check, gate, never, relay } from "./support.mjs";

const LONG_MS = 600_000;

check("lead campaigns until an agent appears", async ({ log }) => {
  const link = relay();
  const client = connect({ agents: link.path, timeoutMs: 500 });
  let leader;
  const leading = client.lead("first", { owner: "me" }, async ({ token }) => {
    leader = token;
  });
  await log.until(/campaign for "election\/first" failed.*ENOENT/);
  await link.listen();
  await leading;
  assert.ok(leader > 0n);
});

check("an error that retrying cannot cure ends lead", async ({ a }) => {
  await assert.rejects(a.lead("bad", { waitMs: 1 }, never), TypeError);
  await assert.rejects(a.lead("bad", { ttlMs: 1 }, never), RangeError);
  await assert.rejects(a.lead("x".repeat(1024), {}, never), { code: "invalid" });
  await assert.rejects(a.lead("bad", {}, function* () { yield never(); }), /generator/);
  const link = relay();
  await link.listen();
  chmodSync(dirname(link.path), 0o777);
  await assert.rejects(connect({ agents: link.path }).lead("bad", {}, never),
    { code: "configuration" });
});

check("an outage that fails a call of the work does not end lead", async ({ a, log }) => {
  const cause = new CachalotError("unavailable", "no leader");
  const errors = [new CachalotError("unknown", "no answer"), new Error("step", { cause })];
  await a.lead("outage", {}, () => {
    if (errors.length > 0) throw errors.pop();
  });
  assert.equal(errors.length, 0);
  await log.until(/failed in an outage.*no answer/);
});

check("an error whose causes form a cycle is passed on", async ({ a }) => {
  const error = new Error("first");
  error.cause = new Error("second", { cause: error });
  await assert.rejects(a.lead("cycle", {}, () => Promise.reject(error)), (it) => it === error);
});

const ENDINGS = {
  "a shutdown": (_, shutdown) => shutdown.abort(),
  "a drain": (client) => client.drain(LONG_MS),
  "a drain that times out": (client) => client.drain(0),
  "a close": (client) => client.close(),
};

for (const [name, end] of Object.entries(ENDINGS)) {
  check(`after ${name}, lead renews until the work returns, and resigns`, async ({ a, b, log }) => {
    const shutdown = new AbortController();
    let [terms, ended] = [0];
    await a.lead(name, { ttlMs: 2000, signal: shutdown.signal }, async (leadership, stop) => {
      terms++;
      assert.ok(leadership.signal === stop && !stop.aborted);
      const heard = aborted(stop);
      ended = end(a, shutdown);
      await heard;
      assert.ok(!(stop.reason instanceof LockLostError));
      await assert.rejects(b.campaign(name, { waitMs: 2200 }, never), { code: "timed-out" });
      assert.ok(leadership.remainingMs > 0);
    });
    assert.equal(await b.leader(name), undefined);
    await ended;
    await a.lead(name, { signal: shutdown.signal }, never);
    assert.equal(terms, 1);
    assert.deepEqual(await log.matching(/lost|danger/), []);
  });

  check(`${name} ends a campaign`, async ({ a, b }) => b.campaign("busy", {}, async () => {
    const [shutdown, events] = [new AbortController(), b.watch("election/busy")];
    await events.next();
    const leading = a.lead("busy", { signal: shutdown.signal }, never);
    assert.equal((await events.next()).value.kind, "wanted");
    await Promise.all([end(a, shutdown), leading]);
    assert.equal((await events.next()).value.kind, "gave-up");
  }));
}

check("at a shutdown, a cancellation is no error, but any other is", async () => {
  const error = new Error("failed");
  const lead = (finish, cluster = new Cluster()) => cluster.lead("name", {}, (_, stop) => {
    void cluster.drain(LONG_MS);
    return finish(stop, cluster);
  });
  await lead((stop) => stop.throwIfAborted());
  await lead((signal) => delay(LONG_MS, 0, { signal }));
  await lead((signal, cluster) => cluster.get("key", { signal }));
  await lead((_, cluster) => cluster.campaign("other", {}, never));
  await assert.rejects(lead(() => Promise.reject(error)), error);
});

check("work that ends by itself ends lead, after the resignation", async ({ a, log }) => {
  const error = new Error("failed");
  await assert.rejects(a.lead("self", {}, () => Promise.reject(error)), error);
  assert.equal(await a.leader("self"), undefined);
  await a.lead("self", { owner: "me" }, async ({ proclaim, token }) => {
    await proclaim("here");
    assert.deepEqual(await a.leader("self"), { token, label: "me", value: "here" });
  });
  assert.equal(await a.leader("self"), undefined);
  assert.deepEqual(await log.matching(), []);
});

check("after a loss in the test double, lead logs and campaigns again", async ({ log }) => {
  const [cluster, tokens] = [new Cluster(), []];
  await cluster.lead("name", {}, async ({ token }, stop) => {
    assert.ok(!stop.aborted);
    if (tokens.push(token) === 2) return;
    const heard = aborted(stop);
    cluster.lose("election/name", "for the test");
    await heard;
    throw new Error("interrupted");
  });
  assert.ok(tokens[1] > tokens[0]);
  assert.deepEqual(await log.matching(), [
    'lost the lock "election/name": for the test',
    'the work for "election/name" failed as its term ended: Error: interrupted',
    'the work for "election/name" has stopped, and lead() campaigns again: '
      + 'lost the lock "election/name": for the test',
  ]);
});

check("a danger stops the work, and the lock stays renewed if it passes", async ({ b, log }) => {
  const link = relay();
  await link.listen();
  const client = connect({ agents: link.path });
  const seen = [];
  await client.lead("danger", { ttlMs: 4000, onOverrun: never }, async (leadership, stop) => {
    if (seen.length > 0) return void seen.push("second term");
    link.pause();
    await aborted(stop);
    seen.push(leadership.remainingMs <= 4000 / 3, stop.reason.code);
    link.resume();
    seen.push(await b.campaign("danger", { waitMs: 2000 }, never).catch(({ code }) => code));
  });
  assert.deepEqual(seen, [true, "unavailable", "timed-out", "second term"]);
  assert.equal((await log.matching(/^the leadership of "election\/danger" is in/)).length, 1);
  await client.close();
});

check("lead reads the clock when the work returns", async () => {
  let terms = 0;
  await new Cluster().lead("name", { ttlMs: 1000, onOverrun() {} }, (leadership) => {
    if (++terms === 1) while (leadership.remainingMs > 300);
  });
  assert.equal(terms, 2);
});

check("the work does not start if the shutdown comes with the grant", async ({ a }) => {
  const shutdown = new AbortController();
  const { acquire } = Core.prototype;
  Core.prototype.acquire = function (wish, done) {
    Core.prototype.acquire = acquire;
    return acquire.call(this, wish, (lease) => {
      done(lease);
      shutdown.abort();
    });
  };
  await a.lead("overtaken", { signal: shutdown.signal }, never);
  assert.equal(await a.leader("overtaken"), undefined);
});

check("onOverrun is called once for each term, and lead waits for the work", async ({ log }) => {
  const [cluster, events] = [new Cluster(), []];
  let overrun;
  const onOverrun = () => (events.push("overrun"), overrun.open());
  await cluster.lead("name", { ttlMs: 1000, onOverrun }, async () => {
    if (events.length >= 4) return;
    overrun = gate();
    cluster.lose("election/name");
    await overrun;
    await cluster.get("key");
    events.push("return");
  });
  assert.deepEqual(events, ["overrun", "return", "overrun", "return"]);
  assert.equal((await log.matching(/has not returned/)).length, 2);
});

check("a failed client stops the work, and ends lead with its error", async ({ a, log }) => {
  const [cause, { flush }] = [new RangeError("no room"), Core.prototype];
  await assert.rejects(a.lead("failed", {}, (_, stop) => {
    Core.prototype.flush = () => {
      Core.prototype.flush = flush;
      throw cause;
    };
    return aborted(stop);
  }), { code: "closed", cause });
  assert.equal((await log.matching(/^lost the lock "election\/failed".*no room/)).length, 1);
});

check("calls wait as usual while a revoked leadership runs out", async ({ a, b }) => {
  const [shutdown, overrun] = [new AbortController(), new AbortController()];
  await a.lead("stuck", { ttlMs: 4000, signal: shutdown.signal, onOverrun: () => overrun.abort() },
    async () => {
      // Otherwise lead would log an error of the work and campaign again.
      shutdown.abort();
      await b.revoke("election/stuck", "enough");
      while (!overrun.signal.aborted) {
        await a.withLock("request", {}, (lock) => lock.setValue("confirmed"));
        await delay(20);
      }
    });
});

for (const cause of ["an outage", "a shutdown"]) {
  check(`in danger after ${cause}, no call without a signal waits`, async ({ b }) => {
    const [link, shutdown] = [relay(), new AbortController()];
    await link.listen();
    const client = connect({ agents: link.path, timeoutMs: LONG_MS });
    const take = (name) => client.acquire(`${cause}/${name}`, { ttlMs: LONG_MS });
    const [early, late, detached, kept] = await Promise.all(["a", "b", "c", "d"].map(take));
    const refusal = { code: "unavailable", message: /leadership of "election\/a.*in danger/ };
    const unknown = { ...refusal, effect: "unknown" };
    const options = { ttlMs: 4000, signal: shutdown.signal, onOverrun() {} };
    let terms = 0;
    await client.lead(cause, options, async (leadership, stop) => {
      if (terms++ > 0) return;
      if (cause === "a shutdown") shutdown.abort();
      if (cause !== "an outage") await aborted(stop);
      await kept.setValue("before the danger");
      link.pause();
      await Promise.all([
        early.release(),
        assert.rejects(kept.setValue("open"), unknown),
        assert.rejects(detached.detach(), unknown),
      ]);
      assert.ok(stop.aborted && leadership.remainingMs <= 4000 / 3);
      await late.release();
      await assert.rejects(kept.setValue("later"), unknown);
      await assert.rejects(client.verify(kept.key, kept.token), refusal);
      await assert.rejects(client.revoke("nothing", "enough"), unknown);
      link.resume();
      shutdown.abort();
    });
    await kept.setValue("after the work");
    await kept.release();
    for (const { key } of [early, late, detached]) await b.withLock(key, {}, () => {});
    await client.close();
  });
}
