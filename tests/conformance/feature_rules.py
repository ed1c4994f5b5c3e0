"""Each feature means the same in every client, and in its test double."""

import base64
import json
import time

from tests.conformance.holding import lock_rule
from tests.conformance.rules import await_true, expect, rule


def decode(ticket):
    return json.loads(base64.urlsafe_b64decode(ticket.split(".")[1] + "=="))


def await_waiters(client, key, count):
    await_true(f"{count} wait", lambda: client.ask("get", key=key)["waiters"] == count)


@lock_rule("locks", kind="any")
def a_lock_excludes_and_tokens_rise(world, hold):
    held = hold()
    client, lock = held.client, held.lock
    client.request(world.key, wait_ms=0).result("held")
    client.request(world.key, wait_ms=1000).result("timed-out")
    waiter = client.request(world.key)
    client.release(lock)
    expect(not client.is_valid(lock), "a released lock is valid")
    expect(int(waiter.result()["token"]) > int(lock["token"]), "the token has not risen")


@rule("locks", kind="any")
def a_cancelled_wait_leaves_the_queue(world):
    client = world.client()
    lock = client.hold(world.key)
    waiter = client.request(world.key)
    await_waiters(client, world.key, 1)
    client.ask("cancel", lock=waiter.id)
    waiter.result("cancelled", "unknown")
    await_waiters(client, world.key, 0)
    expect(client.ask("get", key=world.key)["tokens"] == [lock["token"]], "the holder has changed")


@rule("modes", kind="any")
def readers_share_and_a_writer_does_not(world):
    client = world.client()
    for _ in range(2):
        client.request(world.key, wait_ms=0, mode="shared").result()
    client.request(world.key, wait_ms=0).result("held")


@rule("permits", kind="any")
def a_semaphore_has_its_permits(world):
    client = world.client()
    for outcome in ("ok", "ok", "held"):
        client.request(world.key, wait_ms=0, permits=2).result(outcome)


@rule("keys", kind="any")
def several_keys_are_granted_together(world):
    client, other = world.client(), f"{world.key}ключ"
    lock = client.hold(other)
    client.request(world.key, wait_ms=0, also=[other]).result("held")
    client.release(lock)
    client.request(world.key, wait_ms=0, also=[other]).result()
    client.request(other, wait_ms=0).result("held")


@lock_rule("values", kind="any")
def the_next_holder_gets_the_value(world, hold):
    held, value = hold(), 'é "1"\\'
    client, lock = held.client, held.lock
    client.ask("write", lock=lock["id"], value=value)
    expect(client.ask("get", key=world.key)["value"] == value, "get has another value")
    client.release(lock)
    client.send("write", lock=lock["id"], value="late").result("not-held")
    expect(client.hold(world.key)["value"] == value, "the grant has another value")


@rule("list", kind="any")
def a_list_has_the_keys_of_its_prefix(world):
    client, keys = world.client(), [f"{world.key}a/1", f"{world.key}a/2"]
    for key in (*reversed(keys), f"{world.key}b"):
        client.hold(key)
    listed = client.ask("list", prefix=f"{world.key}a/")["keys"]
    expect(listed == keys, f"it lists {listed}")


@lock_rule("verify", kind="any")
def only_a_held_token_is_verified(world, hold):
    held = hold()
    client, lock = held.client, held.lock
    client.ask("verify", key=world.key, token=lock["token"])
    client.release(lock)
    client.send("verify", key=world.key, token=lock["token"]).result("not-held")


@lock_rule("revoke", kind="any")
def a_revoked_holder_is_told_and_awaited(world, hold):
    held = hold()
    client, lock = held.client, held.lock
    client.send("revoke", key=world.key)
    client.ask("await_stop", lock=lock["id"])
    client.request(world.key, wait_ms=1000).result("timed-out")
    client.send("release", lock=lock["id"]).result("ok", "not-held")
    client.hold(world.key)


@rule("watch", kind="any")
def a_watch_has_each_event_in_order(world):
    client = world.client()
    watch = client.ask("watch", key=world.key)
    lock = client.hold(world.key)
    client.ask("write", lock=lock["id"], value="v")
    client.release(lock)
    kinds = [client.ask("next", watch=watch["id"])["kind"] for _ in range(3)]
    expect(kinds == ["granted", "value-set", "released"], f"it saw {kinds}")


@rule("watch")
def a_watch_outlives_its_connection(world):
    relay = world.relay()
    client = world.client(relay.address)
    watch = client.ask("watch", key=world.key)
    event = client.send("next", watch=watch["id"])
    relay.cut()
    world.hub.is_granted(world.key)
    expect(event.result()["kind"] == "granted", "it has missed the grant")


@lock_rule("hand-over", "hand-over", kind="any")
def the_heir_passes_the_queue(world, hold):
    held = hold()
    client, lock = held.client, held.lock
    first = client.request(world.key, owner="first")
    await_waiters(client, world.key, 1)
    heir = client.request(world.key, owner="heir")
    await_waiters(client, world.key, 2)
    client.release(lock, heir="heir")
    client.release(heir.result())
    first.result()


@rule("7.1", kind="any")
def observers_see_the_leader_and_its_value(world):
    def is_leader(label, value):
        leader = client.ask("leader", name=world.key)
        return (leader["label"], leader["value"]) == (label, value)

    client = world.client()
    expect(is_leader("", ""), "an empty election has a leader")
    lead = client.ask("campaign", name=world.key, label="a", value="host-a:80")
    await_true("the leader is seen", lambda: is_leader("a", "host-a:80"))
    if world.hub is not None:
        value = world.hub.state(f"election/{world.key}")["value"]
        expect(value == f"{lead['token']} host-a:80", f"other clients read {value!r}")
    successor = client.request(f"election/{world.key}", owner="b")
    client.release(lead)
    successor.result()
    expect(is_leader("b", ""), "the successor has its predecessor's value")


@rule("7.2", "hold", kind="any")
def a_minimum_hold_outlasts_the_release(world):
    client = world.client()
    began = time.monotonic()
    client.release(client.hold(world.key, hold_ms=1500))
    client.hold(world.key)
    expect(time.monotonic() - began >= 1.5, "it passed on during the hold")


@rule("7.2", "hold")
def a_minimum_hold_outlasts_the_process(world):
    client = world.client()
    client.hold(world.key, 5000, hold_ms=600_000)
    client.exit()
    holders = world.hub.holders(world.key)
    expect(holders and holders[0]["remaining_ms"] > 500_000, f"the holders are {holders}")


@lock_rule("7.3", "tickets", kind="any")
def a_ticket_works_once_and_passes_the_queue(world, hold):
    held = hold()
    client, lock = held.client, held.lock
    waiter = client.request(world.key)
    ticket = client.ask("detach", lock=lock["id"])["ticket"]
    expect(not client.is_valid(lock), "a detached lock is valid")
    adopted = client.ask("adopt", ticket=ticket)
    expect(int(adopted["token"]) > int(lock["token"]), "the token has not risen")
    client.send("adopt", ticket=ticket).result("not-held", "held")
    expect(not waiter.future.done(), "a waiter came in between")
    client.release(adopted)
    waiter.result()


@rule("7.3", "tickets")
def a_ticket_of_a_shared_lock_works_once_in_a_race(world):
    sender = world.client()
    workers = [world.client(), world.client()]
    for _ in range(5):
        lock = sender.hold(world.key, mode="shared")
        ticket = sender.ask("detach", lock=lock["id"])["ticket"]
        tries = [(each, each.send("adopt", ticket=ticket)) for each in workers * 2]
        results = [(each, sent.result("ok", "not-held")) for each, sent in tries]
        adopted = [(each, result) for each, result in results if "token" in result]
        expect(len(adopted) == 1, f"the ticket has worked {len(adopted)} times")
        adopted[0][0].release(adopted[0][1])


@rule("7.3", "tickets")
def each_ticket_has_a_secret_of_its_own(world):
    client = world.client()
    secrets = set()
    for key in (world.key, world.key + "/other"):
        ticket = client.ask("detach", lock=client.hold(key)["id"])["ticket"]
        secrets.add(decode(ticket)["secret"])
    expect(len(secrets) == 2, "one ticket gives power over another lock")


@rule("7.3", "tickets")
def a_ticket_outlasts_its_process_and_its_agent(world):
    client = world.client(world.agent(join=world.hub).socket)
    lock = client.hold(world.key)
    ticket = client.ask("detach", lock=lock["id"])["ticket"]
    client.kill()
    expect(not world.hub.is_granted(world.key, 0.5), "it has ended with its process")
    other = world.client(world.hub.clients)
    world.expect_kept(other, other.ask("adopt", ticket=ticket))


@rule("7.4", "tickets")
def a_ticket_works_in_another_process_after_an_adoption_that_has_timed_out(world):
    relay = world.relay()
    first, second = world.client(relay.address), world.client()
    ticket = second.ask("detach", lock=second.hold(world.key)["id"])["ticket"]
    relay.trap("new_secret", passes_request=True)
    adoption = first.send("adopt", ticket=ticket)
    relay.await_trapped()
    relay.is_down = True
    world.end_turn()
    adoption.result("unknown")
    relay.is_down = False
    relay.cut()

    def has_its_secret():
        fields = {name: decode(ticket)[name] for name in ("token", "secret", "first_caller")}
        # Without a new secret, the token alone would renew it.
        renewal = world.hub.post("renew", key=world.key, new_secret=fields["secret"], **fields)
        return renewal["outcome"] == "ok"

    await_true("the lock has the ticket's secret again", has_its_secret)
    second.ask("adopt", ticket=ticket)


@rule("7.4", "tickets")
def the_lock_of_a_revoked_ticket_is_released(world):
    client = world.client()
    ticket = client.ask("detach", lock=client.hold(world.key)["id"])["ticket"]
    world.hub.post("revoke", key=world.key, reason="conformance")
    client.send("adopt", ticket=ticket).result("not-held")
    expect(world.hub.is_granted(world.key), "it stays held until its last promise ends")


@rule("lose", kind="double")
def a_double_loses_a_lock_on_demand(world):
    client = world.client()
    lock = client.hold(world.key)
    waiter = client.request(world.key)
    client.ask("lose", key=world.key)
    expect(not client.is_valid(lock), "a lost lock is valid")
    client.ask("await_stop", lock=lock["id"])
    client.send("write", lock=lock["id"], value="late").result("not-held")
    waiter.result()
