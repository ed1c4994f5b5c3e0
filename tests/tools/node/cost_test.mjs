// Counts the core's steps, which must not grow with the number of waiters or locks.
import assert from "node:assert/strict";
import { Session as Inspector } from "node:inspector";
import { test } from "node:test";

const inspector = new Inspector();
inspector.connect();
inspector.post("Profiler.enable");
inspector.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
const { Cluster } = await import("cachalot/testing");
const { VirtualClient } = await import("./virtual_client.mjs");

/** The number of blocks that have run since the last call, apart from the heap's logarithm. */
function takeSteps() {
  let scripts;
  inspector.post("Profiler.takePreciseCoverage", (_, { result }) => { scripts = result; });
  return scripts.filter(({ url }) => /cachalot\/dist\/(?!fake|core\/timers)/.test(url))
    .flatMap(({ functions }) => functions).flatMap(({ ranges }) => ranges)
    .reduce((sum, { count }) => sum + count, 0);
}

const times = (count, call) => Array.from({ length: count }, (_, index) => call(index));

async function stepsOfHandOffs(waiters) {
  const cluster = new Cluster();
  let lock = await cluster.acquire("key");
  const queue = times(waiters, () => cluster.acquire("key"));
  for (const wait of queue) wait.catch(() => {});
  // Each response lets 1,024 more of them follow (contract, rule 4.2).
  for (let sent = 0; sent < waiters + 1024; sent += 1024) await cluster.get("key");
  takeSteps();
  for (const wait of queue.slice(0, 200)) [, lock] = await Promise.all([lock.release(), wait]);
  const steps = takeSteps();
  await Promise.all([lock.release(), cluster.close()]);
  return steps;
}

async function stepsOfPairs(held) {
  const cluster = new Cluster();
  const options = { ttlMs: 3600_000 };
  const locks = await Promise.all(times(held, (index) => cluster.acquire(`${index}`, options)));
  takeSteps();
  // The cheapest round, because on a slow machine some include the renewal of the held locks.
  let steps = Infinity;
  for (let round = 0; round < 10; round++) {
    for (let count = 0; count < 20; count++) await cluster.withLock("key", {}, () => {});
    steps = Math.min(steps, takeSteps());
  }
  await Promise.all(locks.map((lock) => lock.release()));
  return steps;
}

for (const [name, measure, few, many] of [
  ["a hand-off", stepsOfHandOffs, 500, 5000], ["a pair", stepsOfPairs, 0, 10_000],
]) {
  test(`${name} takes as many steps beside ${many} as beside ${few}`, async (t) => {
    const [small, large] = [await measure(few), await measure(many)];
    t.diagnostic(`${small} and ${large} steps`);
    assert.ok(small > 0 && large < 1.5 * small);
  });
}

function stepsOfKeeping(count) {
  const client = new VirtualClient();
  takeSteps();
  for (let index = 0; index < count; index++) {
    client.acquire(`${index}`, { ttlMs: 3000 });
    client.run(1);
  }
  client.run(2000);
  assert.ok(client.count("renew-shared") > 0 && client.lost() === 0);
  return takeSteps();
}

test("ten times the locks, taken a millisecond apart, take at most 12 times the steps", (t) => {
  const [small, large] = [stepsOfKeeping(400), stepsOfKeeping(4000)];
  t.diagnostic(`${small} and ${large} steps`);
  assert.ok(large <= 12 * small);
});
