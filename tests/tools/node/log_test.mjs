// Losses and a close that waits are process warnings. Needs an agent in $CACHALOT_AGENT.
import assert from "node:assert/strict";
import { connect, LockLostError } from "cachalot";
import { Cluster } from "cachalot/testing";
import { check, relay } from "./support.mjs";

const LOSSES = {
  "a revocation": [{}, /revoked.*enough\\u000a/, ({ b, key }) => b.revoke(key, "enough\n")],
  "the maximum hold": [{ ttlMs: 2000, holdAtMostMs: 2000 }, /maximum hold/, () => {}],
  "an outage": [{ ttlMs: 2000 }, /not renewed/, ({ link }) => link.pause()],
};

for (const [key, [options, cause, lose]] of Object.entries(LOSSES)) {
  check(`a loss by ${key} is logged once, before the release`, async ({ b, log }) => {
    const link = relay();
    await link.listen();
    const outages = [];
    const client = connect({ agents: link.path, onOutage: (text) => outages.push(text) });
    const lock = await client.acquire(key, options);
    await lose({ b, key, link });
    await log.until(cause);
    if (key === "an outage") link.resume();
    await assert.rejects(lock.release(), LockLostError);
    await client.close();
    assert.equal((await log.matching(new RegExp(`^lost the lock "${key}": `))).length, 1);
    assert.deepEqual(outages.filter((text) => text.includes("lost")), []);
  });
}

check("a release and an idle close log nothing", async ({ a, log }) => {
  await a.withLock("silent", {}, () => {});
  await a.close();
  assert.deepEqual(await log.matching(), []);
});

check("a close names the locks that it waits for, and their later loss", async ({ log }) => {
  const cluster = new Cluster();
  await Promise.all([cluster.acquire("b", { ttlMs: 2000 }), cluster.acquire("a", { ttlMs: 2000 })]);
  const closed = Promise.all([cluster.close(), cluster.close()]);
  cluster.lose("a", "for the test");
  await closed;
  const [waits, first, second, ...more] = await log.matching();
  assert.equal(waits, 'close() waits for the release of "a", "b"');
  assert.equal(first, 'lost the lock "a": for the test');
  assert.match(second, /^lost the lock "b": /);
  assert.deepEqual(more, []);
});
