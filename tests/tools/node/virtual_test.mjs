// Runs the core in virtual time, for what takes too long with a real agent.
import assert from "node:assert/strict";
import { test } from "node:test";
import { VirtualClient } from "./virtual_client.mjs";

test("close does not end the minimum hold of a handle that is not released", () => {
  const client = new VirtualClient();
  client.acquire("key", { ttlMs: 10_000, holdMs: 300_000 });
  client.run(10);
  client.core.close();
  client.run(290_000);
  assert.equal(client.core.leases.byToken.size, 0);
  assert.equal(client.count("release"), 0);
  client.run(20_000);
  assert.equal(client.count("release"), 1);
});

test("locks are attached whatever the phase of their renewals", () => {
  const client = new VirtualClient({ roundTripMs: 300 });
  for (let index = 0; index < 100; index++) {
    client.acquire(`key${index}`, { ttlMs: 4000 });
    client.run(10);
  }
  client.run(6000);
  const alone = client.count("renew-many");
  client.run(6000);
  assert.equal(client.count("renew-many"), alone);
  assert.equal(client.lost(), 0);
});

test("none of 20,000 locks is lost at a round trip of 300 ms, nor when most are released", () => {
  const client = new VirtualClient({ roundTripMs: 300 });
  for (let index = 0; index < 20_000; index++) {
    client.acquire(`key${index}`, { ttlMs: 10_000 }, Infinity);
  }
  client.run(25_000);
  assert.deepEqual([client.leases.length, client.lost()], [20_000, 0]);
  for (const lease of client.leases.splice(100)) client.core.release(lease);
  client.run(25_000);
  assert.equal(client.lost(), 0);
});

test("a watch fails if the client's own waits leave no room for it", () => {
  const client = new VirtualClient();
  const results = [];
  for (let index = 0; index < 7100; index++) {
    client.core.read("events", { key: "key", wait: "30s" }, ({ outcome }) => results.push(outcome));
  }
  client.run(11_000);
  assert.deepEqual(results, Array(100).fill("busy"));
});

test("close binds remote locks to the connection, also through their anchor", () => {
  for (const [count, route] of [[1, "renew-many"], [20, "renew-shared"]]) {
    const client = new VirtualClient({ isLocal: false });
    for (let index = 0; index < count; index++) client.acquire(`key${index}`, { ttlMs: 600_000 });
    client.run(40_000);
    assert.ok(client.requests.splice(0).every((each) => !each.release_on_disconnect));
    client.core.close();
    client.run(10);
    const sent = client.requests.filter((each) => each.route !== "hello");
    assert.deepEqual(
      sent.map((each) => [each.route, each.release_on_disconnect, each.detach ?? []]),
      [[route, true, []]]);
  }
});

test("the last lease ends with the maximum hold, also among enough locks to share one", () => {
  for (const [ttlMs, holdAtMostMs] of [[8000, 8000], [8000, 21_000], [600_000, 700_000]]) {
    const client = new VirtualClient();
    for (let index = 0; index < 20; index++) client.acquire(`key${index}`, { ttlMs, holdAtMostMs });
    while (client.leases.length === 0) client.run(1);
    const end = client.core.timers.now + holdAtMostMs;
    client.run(holdAtMostMs - 2000);
    assert.equal(client.lost(), 0);
    const renewals = client.count("renew-many");
    client.run(2000);
    assert.deepEqual(client.leases.map(({ stopReason }) => stopReason),
      Array(20).fill("it has reached its maximum hold"));
    assert.deepEqual([client.count("renew-many"), client.count("release")], [renewals, 20]);
    const ends = client.requests.flatMap(({ at, locks = [] }) =>
      locks.map(({ ttl }) => at + parseInt(ttl)));
    assert.equal(Math.floor(Math.max(...ends)), end);
  }
});

test("close does not prolong the maximum hold of a callback", () => {
  const client = new VirtualClient({ isLocal: false });
  client.acquire("key", { ttlMs: 8000, holdAtMostMs: 21_000 });
  client.run(20_000);
  client.core.leases.scope(client.leases[0]);
  client.core.close();
  client.run(1010);
  assert.equal(client.count("release"), 1);
});

test("a maximum hold gives a tenth of the last confirmation as notice, or a second", () => {
  for (const [ttlMs, holdAtMostMs, noticeMs] of [[8000, 21_000, 700], [600_000, 700_000, 1000]]) {
    const client = new VirtualClient();
    const notices = [];
    client.core.leases.onLoss = ({ deadline }) => notices.push(deadline - client.core.timers.now);
    client.acquire("key", { ttlMs, holdAtMostMs });
    client.run(holdAtMostMs + 1000);
    assert.equal(notices.length, 1);
    assert.ok(Math.abs(notices[0] - noticeMs) < 50, `${notices[0]} ms`);
  }
});
