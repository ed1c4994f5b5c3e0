"""A drain lets the holders finish, and begins no other work."""

import time

from tests.conformance.adapter import Adapter, Pending
from tests.conformance.agents import World
from tests.conformance.rules import HOUR, MINUTE, expect, rule


def _begin_drain(world: World, client: Adapter) -> Pending:
    """Returns when the drain has ended the wait of a caller that holds nothing."""
    key = f"{world.key}probe"
    world.hub.is_granted(key)
    probe = client.request(key)
    world.hub.await_waiters(key, 1)
    draining = client.send("drain", timeout_ms=10 * MINUTE)
    probe.result("refused", "unknown")
    return draining


@rule("7.5", "drain")
def a_holder_takes_further_locks_during_a_drain(world: World) -> None:
    client, awaited = world.client(), f"{world.key}awaited"
    first = client.hold(world.key)
    holding = [{"lock": first["id"]}]
    rival = world.hub.post("acquire", key=awaited, ttl="1h")
    waiter = client.request(awaited, holding=holding)
    world.hub.await_waiters(awaited, 1)
    draining = _begin_drain(world, client)
    further = [client.hold(f"{world.key}permit", permits=3, holding=holding)]
    world.hub.post("release", key=awaited, token=rival["token"])
    further.append(waiter.result())
    client.release(first)
    for lock in further:
        client.ask("get", key=world.key)
        expect(client.is_valid(lock), "the drain has not waited for a further lock")
        client.release(lock)
    expect(draining.result()["keys"] == [], "it names a lock that is released")


@rule("7.5", "drain")
def a_drain_refuses_all_but_holders_and_says_how_to_be_one(world: World) -> None:
    client, free = world.client(), f"{world.key}free"
    kept, revoked = client.hold(world.key), client.hold(f"{world.key}revoked")
    draining = _begin_drain(world, client)
    text = client.request(free).result("refused")["text"]
    expect("holding" in text.lower(), f"the refusal does not mention `holding`: {text}")
    client.send("campaign", name=world.key, label="ann", value="v").result("refused")
    world.hub.post("revoke", key=f"{world.key}revoked", reason="conformance")
    client.ask("await_stop", lock=revoked["id"])
    client.request(free, holding=[{"lock": revoked["id"]}]).result("refused", "not-held")
    client.send("release", lock=revoked["id"]).result("ok", "not-held")
    client.release(kept)
    draining.result()


@rule("7.6", "drain", "hold")
def a_drain_waits_out_a_minimum_hold_only_if_that_ends_in_time(world: World) -> None:
    client, long = world.client(), f"{world.key}long"
    client.release(client.hold(long, 2 * HOUR, hold_ms=HOUR))
    began = time.monotonic()
    client.release(client.hold(world.key, hold_ms=3000))
    expect(client.ask("drain", timeout_ms=10 * MINUTE)["keys"] == [], "it names a released lock")
    client.kill()
    expect(not world.hub.holders(world.key), "the lock stays held for its whole lease")
    expect(time.monotonic() - began >= 3, "it passed on during the hold")
    expect(world.hub.holders(long), "the drain has ended a long hold")
