"""Section 1 of the contract, in virtual time. The judges watch each rule, too."""

import itertools

from tests.conformance.rules import HOUR, MINUTE, SECOND, core_rule, expect
from tests.conformance.scale_rules import hold_many
from tests.conformance.virtual_agent import RENEWALS
from tests.conformance.virtual_table import to_ms


def grant_late(world, key, after_ms):
    world.table.busy.add(key)
    world.later(after_ms, lambda: world.table.free(key))


def await_stop(world, lock, within_ms):
    world.run(within_ms, until=lambda: lock.stopped_at <= world.now)
    expect(lock.stopped_at <= world.now, f"the application was not told within {within_ms} ms")


@core_rule("1.1")
def validity_counts_from_before_each_request(world):
    for agent in world.agents:
        agent.reply_ms = 400
    world.hold("short", 30 * SECOND)
    # Its promises end before its lease.
    world.hold("long", HOUR)
    world.run(MINUTE)
    expect(world.is_usable("short") and world.is_usable("long"), "slow replies have cost a lock")


@core_rule("1.1")
def a_fresh_grant_is_used_at_once_and_for_its_whole_promise(world):
    grant_late(world, "k", 2 * SECOND)
    lock = world.hold("k", 10 * SECOND)
    expect(lock.ended_at == lock.copies[0].answered_at, "it was not used at once")
    expect(lock.valid_until > lock.copies[0].at + 9970, "it has less than its promise")


@core_rule("1.1")
def a_grant_after_a_long_wait_is_confirmed_first(world):
    for key, wait_ms in ("a", 4 * SECOND), ("b", 20 * SECOND):
        grant_late(world, key, wait_ms)
        lock = world.hold(key, 10 * SECOND)
        expect(lock.valid_until > world.now + 7500, "a quarter of its promise has passed")
        expect(lock.ended_at < lock.copies[0].answered_at + 10, "it was not confirmed at once")


@core_rule("1.1")
def a_grant_that_ends_before_its_confirmation_is_acquired_again(world):
    for key, blow in ("a", world.table.lose), ("b", world.table.revoke):
        grant_late(world, key, 20 * SECOND)
        lock = world.acquire(key, 10 * SECOND)
        world.run(MINUTE, until=lambda: lock.copies and lock.copies[0].status)
        blow(*world.table.holders(key))
        world.finish(lock, "ok", within_ms=SECOND)
        expect(lock.token != lock.copies[0].response["token"], "it has the grant that has ended")
        world.run(30 * SECOND)
        expect(world.is_usable(key), "the second grant was lost")


@core_rule("1.1")
def a_grant_that_cannot_be_confirmed_is_given_back(world):
    world.start(agents=1)
    grant_late(world, "k", 20 * SECOND)
    world.agents[0].refuse(503, "unavailable", RENEWALS)
    lock = world.finish(world.acquire("k", MINUTE, 21 * SECOND), "unknown", "refused", "timed-out")
    expect(lock.ended_at > lock.at + 29 * SECOND, "it has not tried for the timeout")
    world.run(SECOND)
    expect(not world.table.holders("k"), "it stays held")


@core_rule("1.2")
def a_lock_that_has_expired_stays_lost(world):
    lock = world.hold("k", 10 * SECOND)
    world.run(10 * SECOND)
    began = world.now
    world.run(10 * SECOND, until=lambda: world.renewals(since=began + 1))
    # The response to a renewal is under way.
    world.suspend(lock.valid_until + 1 - world.now)
    world.run(SECOND)
    expect(not world.is_usable("k"), "it is valid again")
    expect(any(each.body.get("lost") for each in world.sent("release")), "no release says lost")
    world.finish(world.call("write", "k", value="late"), "not-held", within_ms=1)
    world.finish(world.call("release", "k"), "not-held", "ok", within_ms=1)


@core_rule("1.2")
def a_late_renewal_does_not_revive_a_lock(world):
    lock = world.hold("k", HOUR)
    world.run(MINUTE)
    began = world.now
    world.run(MINUTE, until=lambda: world.renewals(since=began + 1))
    world.run(1)
    # The response and the end of validity reach the core together.
    world.now = lock.valid_until + 1
    world.run(SECOND)
    expect(not world.is_usable("k") and not world.table.holders("k"), "it is still held")


@core_rule("1.3")
def a_revoked_lock_is_not_released_under_the_application(world):
    lock = world.hold("k", 30 * SECOND)
    world.run(SECOND)
    world.revoke("k")
    await_stop(world, lock, 10)
    world.run(15 * SECOND)
    world.finish(world.call("release", "k"), "ok", "not-held", within_ms=10)
    expect(world.sent("release"), "it was not released")


@core_rule("1.3", "core-close")
def closing_ends_waits_and_releases_each_lock_after_its_holder(world):
    world.hold("done", HOUR)
    busy = world.hold("busy", HOUR)
    world.table.busy.add("wanted")
    waiter = world.acquire("wanted", HOUR)
    world.run(20 * SECOND)
    world.close()
    world.finish(waiter, "unknown", "refused", "cancelled", within_ms=1)
    world.finish(world.call("get", "k"), "refused", within_ms=1)
    world.finish(world.acquire("k", HOUR), "refused", within_ms=1)
    world.run(SECOND)
    world.table.free("wanted")
    world.call("release", "done")
    world.run(SECOND)
    expect([each.key for each in world.table.grants.values()] == ["busy"], "others are held")
    world.run(busy.valid_until - SECOND - world.now)
    world.call("release", "busy")
    world.run(SECOND)
    expect(not world.table.grants and world.wake is None, "the client has not come to rest")


@core_rule("1.4")
def a_renewal_can_carry_the_revocation(world):
    for outcome in "ok", "not-held":
        world.table.revoked_outcome = outcome
        world.agents[0].stalled = ["notices"]
        lock = world.hold(outcome, 10 * SECOND)
        world.revoke(outcome)
        await_stop(world, lock, 4 * SECOND)
        world.call("write", outcome, value=outcome)
        world.run(10 * SECOND)


@core_rule("1.4")
def a_renewal_that_is_open_at_a_revocation_is_not_repeated(world):
    lock = world.hold("k", 30 * SECOND)
    world.agents[0].stalled = RENEWALS
    world.run(10 * SECOND, until=world.renewals)
    world.revoke("k")
    await_stop(world, lock, 10)
    world.take_down(0)
    world.run(SECOND)
    locks = [named for each in world.renewals() if each.agent == 1 for named, _ in each.locks()]
    expect(not any("ttl" in each for each in locks), "it is renewed at the next agent")


@core_rule("1.5")
def a_lock_on_a_socket_is_bound_to_each_connection(world):
    for agent in world.agents:
        agent.peer["local"] = True
    world.hold("k", 10 * SECOND)
    world.take_down(0)
    world.run(SECOND)
    expect(world.table.holders("k")[0].bound_to in world.links_to(1), "it is not bound")


@core_rule("1.9")
def a_lock_that_is_not_held_stops_at_once(world):
    lock = world.hold("noticed", MINUTE)
    world.run(SECOND)
    world.table.lose(*world.table.holders("noticed"))
    await_stop(world, lock, 10)
    lock = world.hold("renewed", 10 * SECOND)
    grant, = world.table.holders("renewed")
    grant.agent = None
    world.table.lose(grant)
    await_stop(world, lock, 4 * SECOND)


@core_rule("1.9")
def a_notice_unavailable_is_followed_by_a_renewal(world):
    world.hold("k", MINUTE)
    world.run(SECOND)
    grant, = world.table.holders("k")
    world.agents[0].post({"outcome": "not-held", "key": "k", "token": "5"})
    world.run(SECOND)
    world.table.displace(grant)
    world.run(10)
    expect(world.is_usable("k") and grant.agent == 0, "it was not renewed")


@core_rule("1.9")
def a_renewal_that_fails_is_repeated_soon(world):
    world.start(agents=1)
    world.hold("k", MINUTE)
    for status, outcome in (503, "unavailable"), (504, "unknown"), (403, "invalid"):
        world.agents[0].refuse(status, outcome, RENEWALS)
        world.table.displace(*world.table.holders("k"))
        began = world.now
        world.run(2 * SECOND)
        count = len(world.renewals(since=began))
        expect(18 <= count <= 90, f"after {status}, it has sent {count} renewals in 2 s")
        world.agents[0].heal()
        world.run(2 * SECOND)
    expect(world.is_usable("k"), "it was lost")


@core_rule("1.10")
def a_renewal_asks_for_the_rest_of_a_long_lease(world):
    world.hold("k", HOUR)
    world.run(30 * SECOND)
    expect(world.table.holders("k")[0].lease_end > world.now + 59 * MINUTE, "the lease is short")


@core_rule("1.11", "manual")
def a_lock_that_is_not_renewed_lasts_for_its_lease(world):
    world.table.promise_max_ms = 9 * SECOND
    for key, ttl_ms in ("a", 5 * SECOND), ("b", 40 * SECOND), ("c", 100 * SECOND):
        lock = world.hold(key, ttl_ms, renew=False)
        grant, = world.table.holders(key)
        expect(grant.lease_end > lock.at + ttl_ms - SECOND, "it is used before its whole lease")
        world.run(ttl_ms / 2)
        world.cut(0, 1)
        await_stop(world, lock, ttl_ms / 2 + 200)
        expect(world.now > lock.at + 0.88 * ttl_ms, "it has ended long before its lease")
        expect(len(world.renewals(since=lock.at)) <= 2 + ttl_ms / SECOND, "it is renewed too often")


@core_rule("1.11", "manual")
def the_application_can_extend_a_lock(world):
    world.agents[0].peer["local"] = True
    lock = world.hold("k", 5 * SECOND, renew=False)
    world.run(2 * SECOND)
    renewal = world.finish(world.call("renew", "k", ttl_ms=100 * SECOND), "ok", within_ms=10)
    expect(to_ms(world.renewals()[-1].locks()[0][0]["ttl"]) == 100 * SECOND, "another ttl")
    expect(lock.valid_until > renewal.at + 58 * SECOND, "the validity was not extended")
    world.run(95 * SECOND)
    expect(world.is_usable("k"), "it has ended before its new lease")
    grant, = world.table.holders("k")
    grant.agent = None
    world.table.lose(grant)
    world.silence(0)
    world.finish(world.call("renew", "k", ttl_ms=SECOND), "not-held", within_ms=3 * SECOND)


@core_rule("1.1")
def a_grant_of_a_long_lease_is_used_at_once(world):
    manual = {"ttl_ms": MINUTE, "renew": False}
    options = [{"ttl_ms": HOUR}] + [manual] * ("manual" in world.features)
    for key, each in zip("ab", options):
        world.finish(world.acquire(key, **each), "ok")
        expect(not world.renewals(), f"a lock with {each} was renewed first")


@core_rule("1.1")
def a_grant_is_confirmed_until_the_end_of_its_wait(world):
    world.start(agents=1)
    grant_late(world, "k", 20 * SECOND)
    world.agents[0].refuse(503, "unavailable", RENEWALS)
    world.later(40 * SECOND, world.agents[0].heal)
    world.finish(world.acquire("k", MINUTE, MINUTE), "ok", within_ms=41 * SECOND)


@core_rule("1.1")
def a_grant_that_is_given_up_before_its_confirmation_is_released_and_not_lost(world):
    for key, is_gone in ("a", False), ("b", True):
        grant_late(world, key, 20 * SECOND)
        world.acquire(key, MINUTE, **{"hold_ms": 30 * SECOND} if "hold" in world.features else {})
        world.await_request(*RENEWALS)
        if is_gone:
            world.table.busy.add(key)
            world.table.lose(*world.table.holders(key))
            world.run(10)
        world.call("release", key)
        world.run(100)
        expect(not world.table.grants, "it stays held")
    expect(not any(each.body.get("lost") for each in world.sent("release")), "it says lost")


@core_rule("1.2", "early")
def the_application_is_told_a_tenth_before_the_deadline(world):
    for ttl_ms, margin_ms in (2 * SECOND, 200), (MINUTE, 1000):
        world.start(agents=1)
        lock = world.hold("k", ttl_ms)
        world.run(ttl_ms)
        world.take_down(0)
        await_stop(world, lock, ttl_ms)
        early_ms = lock.valid_until - lock.stopped_at
        expect(abs(early_ms - margin_ms) < 2, f"it was told {early_ms} ms before the deadline")


@core_rule("1.4")
def a_renewal_that_is_answered_after_a_revocation_does_not_extend_the_lock(world):
    lock = world.hold("k", 30 * SECOND)
    world.await_request(*RENEWALS)
    world.agents[0].reply_ms = 200
    world.run(5)
    world.agents[0].heal()
    world.revoke("k")
    await_stop(world, lock, 10)
    world.run(SECOND)


@core_rule("1.5", "unbound-remote")
def a_remote_lock_is_not_bound(world):
    world.hold("k", 10 * SECOND)
    world.run(5 * SECOND)
    is_bound = world.table.holders("k")[0].bound_to is not None
    expect(not is_bound, "a broken connection would release it")


@core_rule("1.9")
def a_renewal_that_finds_a_lock_gone_shows_that_the_agent_works(world):
    world.hold("other", HOUR)
    world.hold("k", 8 * SECOND)
    world.table.holders("k")[0].agent = None
    world.table.lose(*world.table.holders("k"))
    world.run(7 * SECOND)
    expect(len(world.dials) == 1, "it has looked for another agent")


@core_rule("1.11", "manual")
def the_application_can_renew_for_a_shorter_time(world):
    world.hold("k", 20 * SECOND)
    world.finish(world.call("renew", "k", ttl_ms=SECOND), "ok", within_ms=10)
    world.run(25 * SECOND)
    expect(world.is_usable("k"), "it was lost")


@core_rule("1.3", "core-close", "last-write")
def a_holder_may_write_its_last_value_after_the_close(world):
    world.hold("k", MINUTE)
    world.close()
    world.run(SECOND)
    world.finish(world.call("write", "k", value="last"), "ok", within_ms=10)


@core_rule("1.1")
def a_confirmation_that_comes_after_its_promise_does_not_count(world):
    world.table.promise_max_ms = 800
    grant_late(world, "k", 2 * SECOND)
    lock = world.acquire("k", 30 * SECOND)
    world.await_request(*RENEWALS)
    world.agents[0].reply_ms = 850
    world.later(2, world.agents[0].heal)
    world.finish(lock, "ok", within_ms=2 * SECOND)
    expect(world.is_usable("k"), "the lock was granted, but cannot be used")


@core_rule("1.4")
def a_grant_that_is_revoked_when_it_arrives_is_not_renewed(world):
    world.table.busy.add("k")
    lock = world.acquire("k", 4 * SECOND)
    world.run(SECOND)
    world.silence(0, only_replies=True)
    world.table.free("k")
    world.revoke("k")
    token = world.table.holders("k")[0].token
    world.agents[1].stalled = ["acquire"]
    world.later(1500, world.agents[1].heal)
    world.take_down(0)
    world.finish(lock, "ok")
    renewed = [named["token"] for each in world.renewals() for named, _ in each.locks()]
    expect(token not in renewed and lock.token != token, "it has used the revoked grant")


@core_rule("1.3", "core-close")
def closing_releases_a_grant_that_awaits_its_confirmation(world):
    grant_late(world, "k", 20 * SECOND)
    world.agents[0].stalled = RENEWALS
    lock = world.acquire("k", MINUTE)
    world.await_request(*RENEWALS)
    world.close()
    world.finish(lock, "unknown", "refused", "cancelled", within_ms=1)
    world.run(SECOND)
    expect(not world.table.grants and world.wake is None, "the client has not come to rest")


@core_rule("1.2")
def a_lock_that_has_ended_in_an_outage_is_not_renewed_afterwards(world):
    world.start(agents=1)
    locks = [world.hold(key, 10 * SECOND) for key in ("released", "stopped")]
    world.take_down(0)
    world.run(5 * SECOND)
    world.call("release", "released")
    await_stop(world, locks[1], 5 * SECOND)
    world.finish(world.call("write", "stopped", value="v"), "not-held", within_ms=1)
    world.agents[0].heal()
    world.run(2 * SECOND)
    expect(not world.renewals(), f"it has sent {world.renewals()}")


@core_rule("1.2", "hold")
def a_release_after_the_deadline_says_lost_and_ends_the_hold(world):
    world.table.promise_max_ms = 4 * SECOND
    lock = world.hold("k", 10 * SECOND, hold_ms=MINUTE)
    world.run(10)
    # The release and the end of validity reach the core together.
    world.now = lock.valid_until + 1
    world.call("release", "k")
    world.run(100)
    expect(any(each.body.get("lost") for each in world.sent("release")), "no release says lost")


@core_rule("1.9", "repeats-renewals")
def a_renewal_that_hangs_is_repeated(world):
    world.start(agents=1)
    world.hold("k", 30 * SECOND)
    world.await_request(*RENEWALS)
    world.agents[0].reply_ms = HOUR
    world.run(1)
    world.agents[0].heal()
    world.run(MINUTE)
    expect(world.is_usable("k"), "it was lost")


def hold_and_close(world, count, ttl_ms, **options):
    """From 16 locks, a client may have them on a shared lease."""
    world.start(agents=2)
    for agent in world.agents:
        agent.hello["scopes"] = ["k"]
    keys = hold_many(world, count, ttl_ms, **options)
    world.run(min(ttl_ms, MINUTE))
    world.close()
    return keys


@core_rule("1.3", "core-close", "work")
def work_that_the_library_has_started_keeps_its_lock_after_the_close(world):
    for count, ttl_ms in (1, 10 * SECOND), (1, HOUR), (20, 10 * SECOND):
        keys = hold_and_close(world, count, ttl_ms, work=True)
        world.run(min(ttl_ms, MINUTE))
        world.take_down(0)
        world.run(2 * min(ttl_ms, MINUTE))
        expect(all(map(world.table.holders, keys)), f"one of {count} has ended under its work")
        for key in keys:
            world.call("release", key)
        world.run(SECOND)
        expect(not world.table.grants and world.wake is None, "the client has not come to rest")


@core_rule("1.3", "core-close")
def a_plain_lock_is_renewed_after_the_close_or_released_at_its_deadline(world):
    for count in 1, 20:
        keys = hold_and_close(world, count, HOUR)
        world.run(2 * MINUTE)
        grants = [grant for key in keys for grant in world.table.holders(key)]
        is_left = any(each.promise_end < world.now for each in grants)
        expect(not is_left, f"one of {count} stays held after its last validity")
        expect(grants or not world.table.grants, "the anchor stays held")


@core_rule("1.3", "core-close")
def a_revocation_or_an_outage_ends_the_renewals_after_the_close(world):
    for count, is_revoked in itertools.product((1, 20), (True, False)):
        key = hold_and_close(world, count, HOUR, work=True)[0]
        if is_revoked:
            world.revoke(key)
        else:
            world.take_down(0, 1)
        world.run(65 * SECOND)
        world.agents[0].heal()
        world.run(2 * SECOND)
        is_lost = any(e.body["key"] == key and e.body.get("lost") for e in world.sent("release"))
        expect(is_lost or is_revoked, "it was not released as lost after its deadline")
        expect(not world.table.holders(key), "it stays held")


@core_rule("1.9")
def renewals_go_on_after_a_notice_that_arrives_with_the_response_to_one(world):
    lock, agent = world.hold("k", 10 * SECOND), world.agents[0]
    notice = {"outcome": "unavailable", "key": "k", "token": lock.token}
    for is_first in True, False:
        world.await_request(*RENEWALS)
        world.run(0 if is_first else 1)
        agent.reply_ms = 2 if is_first else 1
        agent.post(notice)
        agent.heal()
        world.run(15 * SECOND)
        expect(world.is_usable("k"), "it was lost")
