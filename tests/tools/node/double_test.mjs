// What the comparison with an agent cannot ask of the test double through the public interface.
import assert from "node:assert/strict";
import { test } from "node:test";
import { FakeAgent } from "./node_modules/cachalot/dist/fake/agent.js";

const ACQUIRE = { key: "key", ttl: "600000ms", idempotency_key: "1", secret: "secret" };

function open() {
  let last;
  const listener = { connected() {}, reply: (_, { body }) => { last = body; } };
  const connection = new FakeAgent(() => {}).open(listener);
  return (route, body) => {
    last = undefined;
    connection.send([{ id: 1, route, body }]);
    return last;
  };
}

test("it refuses routes and fields that it does not know", () => {
  const ask = open();
  assert.equal(ask("renew-shared", {}).outcome, "invalid");
  assert.equal(ask("acquire", { ...ACQUIRE, background: true }).outcome, "invalid");
  assert.equal(ask("acquire", { ...ACQUIRE, also: [{ key: "b", ttl: "1s" }] }).outcome, "invalid");
});

test("a repeated acquire gets its grant", () => {
  const ask = open();
  const { token } = ask("acquire", ACQUIRE);
  assert.ok(token);
  assert.equal(ask("acquire", ACQUIRE).token, token);
});

test("a renewal neither shortens a lease nor extends a revoked one", () => {
  const ask = open();
  const { token } = ask("acquire", ACQUIRE);
  const renewal = { key: "key", token, ttl: "100ms", secret: "secret" };
  assert.equal(ask("renew", renewal).valid_ms, 60_000);
  ask("revoke", { key: "key", reason: "enough" });
  assert.equal(ask("renew", renewal).outcome, "not-held");
});
