"""Sections 1 to 5 of the contract, between a client and real agents."""

import contextlib
import os
import re
import signal
import subprocess

from tests.conformance.agents import Agent
from tests.conformance.holding import SHORT_MS, lock_rule
from tests.conformance.rules import PATIENCE_S, await_true, expect, rule
from tests.released import survey


def expect_no_overlap(world, client, lock):
    expect(world.hub.is_granted(world.key), "the lock never passes on")
    expect(not client.is_valid(lock), "a rival has the lock while the application counts on it")
    client.ask("await_stop", lock=lock["id"])


@rule("1.1")
def validity_ends_with_its_confirmation_on_a_reused_connection(world):
    # An agent without a state directory confirms no more than its session.
    agent = world.agent(join=world.hub, session="5s")
    client = world.client(agent.socket)
    for _ in range(3):
        client.release(client.hold(world.key))
    lock = client.hold(world.key, 3600 * 1000)
    agent.process.send_signal(signal.SIGSTOP)
    await_true("the validity ends long before the lease", lambda: not client.is_valid(lock))


@lock_rule("1.2")
def a_lock_without_an_agent_is_lost_before_it_passes_on(world, hold):
    held = hold(ttl_ms=SHORT_MS, has_relay=True)
    held.relay.is_down = True
    held.relay.cut()
    expect_no_overlap(world, held.client, held.lock)


@lock_rule("1.4")
def a_revoked_lock_waits_for_the_application(world, hold):
    held = hold()
    client, lock = held.client, held.lock
    world.hub.post("revoke", key=world.key, reason="conformance")
    client.ask("await_stop", lock=lock["id"])
    expect(not world.hub.is_granted(world.key, 0.5), "it passed on before its release")
    client.send("release", lock=lock["id"]).result("ok", "not-held")
    held.expect_end("revoked released", "revoked lost")


@lock_rule("1.4")
def a_revocation_reaches_a_holder_whose_agent_is_silent(world, hold):
    held = hold(fallback="socket")
    client, lock = held.client, held.lock
    held.agent.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, held.agent.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
    world.hub.post("revoke", key=world.key, reason="conformance")
    client.ask("await_stop", lock=lock["id"])
    client.send("release", lock=lock["id"]).result("ok", "not-held")
    held.expect_end("revoked released", "revoked lost")


@lock_rule("1.4")
def a_client_that_can_move_keeps_its_lock_when_its_agent_leaves(world, hold):
    held = hold(fallback="socket")
    done = held.agent.run("leave")
    expect(done.returncode == 0, f"leave fails: {done.stderr}")
    world.expect_kept(held.client, held.lock, at=world.hub)
    held.release_all()
    held.expect_end("released")


@lock_rule("1.4")
def an_agent_that_leaves_waits_for_the_application(world, hold):
    held = hold()
    client, lock = held.client, held.lock
    with subprocess.Popen(held.agent.command("leave"), stdout=subprocess.DEVNULL):
        client.ask("await_stop", lock=lock["id"])
        expect(not world.hub.is_granted(world.key, 0.5), "it passed on before its release")
        held.release_all()
    held.expect_end("released", "lost")


@lock_rule("1.5")
def a_closed_connection_costs_no_lock(world, hold):
    held = hold(has_relay=True)
    client, lock = held.client, held.lock
    held.relay.cut()
    expect(not world.hub.is_granted(world.key, 1), "it passed on when the proxy closed")
    world.expect_kept(client, lock, at=held.agent)
    client.release(lock)


@lock_rule("1.6", "lifeline")
def a_local_death_frees_its_locks_at_once(world, hold):
    held = hold()
    held.client.kill()
    # Its last promise lasts longer.
    expect(world.hub.is_granted(world.key, 3), "the lock outlives its process")


@lock_rule("1.7")
def the_token_and_the_user_do_not_release_a_lock(world, hold):
    held = hold(has_relay=True)
    lock = held.lock
    held.relay.is_down = True
    held.relay.cut()
    for agent in held.agent, world.hub:
        agent.post("release", key=world.key, token=lock["token"])
    expect(world.hub.tokens(world.key) == [lock["token"]], "a stranger has released it")


@rule("1.8")
def a_waiter_that_is_silent_leaves_the_queue_and_one_that_lives_stays(world):
    rival = world.hub.post("acquire", key=world.key, ttl="1h")
    relay = world.relay(over_tls=True)
    living, silent = world.client(), world.client(relay.address)
    waiter = living.request(world.key, SHORT_MS)
    world.hub.await_waiters(world.key, 1)
    silent.request(world.key, SHORT_MS)
    world.hub.await_waiters(world.key, 2)
    relay.is_down = True
    relay.silence()
    world.hub.await_waiters(world.key, 1)
    world.hub.post("release", key=world.key, token=rival["token"])
    waiter.result()


@rule("2.1")
def an_acquire_whose_reply_is_lost_takes_effect_once(world):
    relay = world.relay()
    client = world.client(relay.address)
    relay.trap(world.key, passes_request=True)
    pending = client.request(world.key)
    pair = relay.await_trapped()
    await_true("the first copy is granted", lambda: world.hub.tokens(world.key))
    granted = world.hub.tokens(world.key)
    relay.disconnect_client(pair)
    expect([pending.result()["token"]] == granted, "the retry got another grant")


@rule("2.1")
def a_replayed_connection_changes_nothing(world):
    relay = world.relay()
    client = world.client(relay.address)
    lock = client.hold(world.key)
    relay.replay(relay.pairs[0].requests)
    world.expect_kept(client, lock)
    client.release(lock)
    expect(world.hub.is_granted(world.key), "the copy has kept the lock")


@rule("2.2")
def an_acquire_that_is_given_up_leaves_nothing_held(world):
    relay = world.relay()
    client = world.client(relay.address)
    relay.trap(world.key, passes_request=True)
    pending = client.request(world.key)
    relay.await_trapped()
    await_true("the request is granted", lambda: world.hub.tokens(world.key))
    client.ask("cancel", lock=pending.id)
    if pending.result("ok", "cancelled", "unknown")["outcome"] == "ok":
        client.ask("release", lock=pending.id)
    expect(world.hub.is_granted(world.key), "the grant that it never heard of stays")


@lock_rule("2.3")
def a_late_write_does_not_overtake_the_next(world, hold):
    held = hold(has_relay=True)
    client, lock, relay = held.client, held.lock, held.relay
    relay.trap("the first value", passes_request=False)
    first = client.send("write", lock=lock["id"], value="the first value")
    pair = relay.await_trapped()
    relay.disconnect_client(pair)
    if first.result("ok", "unknown")["outcome"] == "ok":
        client.ask("write", lock=lock["id"], value="second")
        pair.deliver()
        # The reply to this follows the late copy through the log.
        held.agent.is_granted(f"{world.key}barrier")
        expect(world.hub.state(world.key)["value"] == "second", "the first write came last")


@lock_rule("2.3")
def a_write_without_a_reply_is_not_called_refused(world, hold):
    held = hold(ttl_ms=2 * SHORT_MS, has_relay=True)
    client, lock, relay = held.client, held.lock, held.relay
    relay.trap("the only value", passes_request=True)
    write = client.send("write", lock=lock["id"], value="the only value")
    relay.await_trapped()
    relay.is_down = True
    await_true("it is written", lambda: world.hub.state(world.key).get("value"))
    relay.cut()
    world.end_turn()
    write.result("unknown", "ok")


@lock_rule("2.4")
def a_release_outlasts_an_outage(world, hold):
    held = hold(has_relay=True)
    client, lock, relay = held.client, held.lock, held.relay
    relay.is_down = True
    relay.cut()
    client.send("release", lock=lock["id"])
    await_true("it tries again", lambda: relay.refusals >= 4)
    relay.is_down = False
    held.expect_end("released")


@lock_rule("2.5")
def a_revoked_lock_that_is_never_released_passes_on_after_its_promise(world, hold):
    held = hold(ttl_ms=SHORT_MS)
    world.hub.post("revoke", key=world.key, reason="conformance")
    expect_no_overlap(world, held.client, held.lock)


@rule("2.8")
def the_shortest_wait_gets_a_free_lock_and_times_out_for_a_held_one(world):
    # Its answers take a round trip to the leader.
    agent = world.agent(join=world.hub)
    relay = world.relay(agent)
    relay.delay_s = 0.3
    for wait_ms in 1, 100:
        client = world.client(relay.address)
        for connection in "new", "open":
            key = f"{world.key}{wait_ms}-{connection}"
            client.hold(key, wait_ms=wait_ms)
        client.request(key, wait_ms=wait_ms).result("timed-out")


def expect_reports(world, agent, cause):
    """Each wait for a free lock fails with an error that matches `cause`."""
    client = world.client(agent.socket)
    calls = [client.request(f"{world.key}{ms}", wait_ms=ms) for ms in (0, 1, 100, 3000)]
    world.end_turn()
    for call in calls:
        response = call.result("refused", "unknown")
        expect(re.search(cause, response["text"]), f"{call.request} got {response}")


@rule("2.8")
def a_wait_without_a_quorum_reports_the_outage(world):
    voter = world.agent()
    # Each survivor goes on asking the other, which might be the leader.
    agent, _ = world.agent(join=voter), world.agent(join=voter)
    voter.end()
    expect_reports(world, agent, "leader|quorum")


@rule("2.8")
def a_wait_in_a_quarantine_names_it(world):
    # A founder without a directory cannot know that no earlier lease is valid.
    agent = world.enter(Agent(world.site, is_blank=True, session="60s"))

    def is_in_quarantine():
        with contextlib.suppress(OSError):
            return agent.get("status").get("quarantine_ms")

    await_true("the quarantine begins", is_in_quarantine)
    expect_reports(world, agent, "quarantine")


@rule("3.1")
def holders_and_waiters_outlive_a_restart_of_the_only_agent(world):
    agent = world.agent()
    client = world.client(agent.socket)
    for number in (signal.SIGTERM, signal.SIGKILL):
        lock = client.hold(world.key)
        waiter = client.request(world.key)
        agent.await_waiters(world.key, 1)
        agent.restart(number)
        agent.await_portable_grants()
        world.expect_kept(client, lock, at=agent)
        expect(not waiter.future.done(), "the waiter was answered under the holder")
        client.release(lock)
        client.release(waiter.result())


@lock_rule("3.2")
def holders_and_waiters_leave_a_silent_agent(world, hold):
    held = hold(over_tls=True, fallback="tls")
    client, lock, agent = held.client, held.lock, held.agent
    rival = world.hub.post("acquire", key=f"{world.key}busy", ttl="1h")
    waiter = client.request(rival["key"])
    world.hub.await_waiters(rival["key"], 1)
    agent.process.send_signal(signal.SIGSTOP)
    world.expect_kept(client, lock)
    world.hub.post("release", key=rival["key"], token=rival["token"])
    other = waiter.result()
    # The requests that it finds when it wakes up cost nobody a lock.
    agent.process.send_signal(signal.SIGCONT)
    agent.await_portable_grants()
    world.expect_kept(client, lock)
    expect(client.is_valid(other), "the waiter's lock was lost")


@rule("3.2")
def a_silent_connection_to_the_only_agent_is_replaced(world):
    relay = world.relay(over_tls=True)
    client = world.client(relay.address)
    rival = world.hub.post("acquire", key=world.key, ttl="1h")
    waiter = client.request(world.key)
    world.hub.await_waiters(world.key, 1)
    relay.silence()
    world.hub.post("release", key=world.key, token=rival["token"])
    waiter.result()


@rule("3.2")
def a_dead_address_and_a_slow_handshake_are_survived(world):
    relay = world.relay(over_tls=True)
    relay.delay_s = 2.2
    world.client(survey.free_address(), relay.address).hold(world.key)


@rule("3.3")
def a_waiter_that_reconnects_keeps_its_place(world):
    relay = world.relay()
    rival = world.hub.post("acquire", key=world.key, ttl="1h")
    first = world.client(relay.address).request(world.key)
    world.hub.await_waiters(world.key, 1)
    second = world.client().request(world.key)
    world.hub.await_waiters(world.key, 2)
    relay.trap(world.key, passes_request=True)
    relay.cut()
    relay.disconnect_client(relay.await_trapped())
    world.hub.post("release", key=world.key, token=rival["token"])
    await_true("one is granted", lambda: first.future.done() or second.future.done())
    expect(not second.future.done(), "a later waiter has overtaken it")
    first.result()


@rule("3.4")
def a_waiter_does_not_move_to_another_cluster(world):
    own, foreign = world.relay(), world.relay(world.agent(cluster="another"))
    # A client without a cluster takes the first agent that answers.
    foreign.is_down = True
    client = world.client(own.address, foreign.address)
    rival = world.hub.post("acquire", key=world.key, ttl="1h")
    waiter = client.request(world.key)
    world.hub.await_waiters(world.key, 1)
    own.is_down, foreign.is_down = True, False
    own.cut()
    await_true("it has tried the other", lambda: len(foreign.pairs) > 1 or waiter.future.done())
    expect(not waiter.future.done(), "it was answered by another cluster")
    own.is_down = False
    world.hub.post("release", key=world.key, token=rival["token"])
    world.expect_kept(client, waiter.result())


@lock_rule("3.5")
def a_lock_moves_from_a_socket_to_a_certificate(world, hold):
    held = hold(fallback="tls")
    client, lock = held.client, held.lock
    held.agent.process.kill()
    held.agent.process.wait(PATIENCE_S)
    world.expect_kept(client, lock)
    client.release(lock)
    held.expect_end("released")


@rule("5.1", "many")
def three_connections_serve_many_locks_and_waits(world):
    relay = world.relay(over_tls=True)
    client = world.client(relay.address)
    # Attempts beside a slow handshake are the subject of rule 3.6.
    client.release(client.hold(world.key))
    relay.most_open = 0
    keys = [f"{world.key}{number}" for number in range(150)]
    locks = [each.result() for each in [client.request(key) for key in keys]]
    waiters = [client.request(key) for key in keys]
    world.hub.await_waiters(keys[-1], 1)
    for lock in locks:
        client.send("release", lock=lock["id"])
    for waiter in waiters:
        waiter.result()
    expect(relay.most_open <= 3, f"it had {relay.most_open} connections")
