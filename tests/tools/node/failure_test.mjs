// An exception inside the client is not silent. Needs an agent in $CACHALOT_AGENT.
import assert from "node:assert/strict";
import { once } from "node:events";
import process from "node:process";
import { test } from "node:test";
import { connect, LockLostError } from "cachalot";
// The package does not export these.
import { Core } from "./node_modules/cachalot/dist/core/core.js";
import { Leases } from "./node_modules/cachalot/dist/core/leases.js";

const PLACES = {
  "a step of the event loop": [Core.prototype, "flush"],
  "the handler of a response": [Leases.prototype, "add"],
  "a call of the application": [Core.prototype, "acquire"],
};

for (const [key, [prototype, method]] of Object.entries(PLACES)) {
  test(`an exception in ${key} ends all locks and calls`, { timeout: 30_000 }, async () => {
    const client = connect();
    const lock = await client.acquire(key, { ttlMs: 60_000 });
    const [aborted, warned] = [once(lock.signal, "abort"), once(process, "warning")];
    const waiter = client.acquire(key);
    await client.get(key);

    const [cause, original] = [new RangeError("no room"), prototype[method]];
    prototype[method] = () => {
      prototype[method] = original;
      throw cause;
    };
    await Promise.all([waiter, client.acquire(`${key}/next`)].map((call) =>
      assert.rejects(call, { code: "closed", effect: "unknown", cause })));
    await aborted;
    assert.match(lock.signal.reason.message, /the client has failed.*no room/);
    assert.match((await warned)[0].message, /the client has failed.*no room/);
    await assert.rejects(client.get(key), { code: "closed", effect: "refused", cause });
    await assert.rejects(lock.release(), LockLostError);
    await client.close();

    const other = connect();
    assert.ok(await other.verify(key, lock.token), "the lock passed on within its validity");
    await other.close();
  });
}
