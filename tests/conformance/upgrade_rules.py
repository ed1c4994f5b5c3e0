"""Agents of 0.9.1, in virtual time. The judges watch each rule, too."""

from tests.conformance.failover_rules import expect_only_hellos
from tests.conformance.rules import HOUR, MINUTE, SECOND, core_rule, expect
from tests.conformance.scale_rules import anchors_of, expect_usable, hold_many


def make_old(*agents, is_local=False):
    for agent in agents:
        agent.peer |= {"old": True, "local": is_local}


@core_rule("upgrade", "plain-http")
def an_agent_without_notices_is_asked_every_second(world):
    world.agents[0].peer |= {"old": True, "local": True}
    world.table.is_portable = False
    lock = world.hold("k", MINUTE)
    world.run(30 * SECOND)
    asked = [named for each in world.renewals() for named, _ in each.locks()]
    renewed = sum("ttl" in each for each in asked)
    expect(27 <= len(asked) <= 35 and 1 <= renewed <= 3, f"{renewed} renewals in {len(asked)}")
    world.finish(world.call("write", "k", value="v"), "ok")
    world.revoke("k")
    world.run(1100)
    expect(lock.stopped_at <= world.now, "the application was not told")


@core_rule("upgrade", "plain-http")
def a_lock_with_a_secret_does_not_move_to_an_old_agent(world):
    world.agents[1].peer["old"] = True
    world.hold("k", 5 * SECOND)
    world.table.busy.add("wanted")
    waiter = world.acquire("wanted", MINUTE)
    world.run(SECOND)
    world.take_down(0)
    world.run(3 * SECOND)
    expect_only_hellos(world, 1)
    world.table.free("wanted")
    world.finish(waiter, "ok", within_ms=20 * SECOND)
    expect(len({each.body["idempotency_key"] for each in waiter.copies}) == 2, "one key for both")
    world.agents[0].heal()
    world.take_down(1)
    world.run(SECOND)
    expect(world.sent("cancel"), "the copy with a secret was not cancelled")


@core_rule("upgrade", "plain-http")
def the_connection_to_an_old_local_agent_outlasts_a_move(world):
    world.agents[0].peer |= {"old": True, "local": True}
    world.hold("k", MINUTE)
    world.agents[0].hello["ready"] = False
    world.run(5 * SECOND)
    expect(world.table.holders("k")[0].agent == 1, "it has not moved")
    expect(not world.dials[0].is_closed, "the old agent frees the lock when that is closed")
    world.finish(world.call("release", "k"), "ok")
    world.run(SECOND)
    expect(len(world.links) == 1, "it keeps a connection that it no longer needs")


@core_rule("upgrade", "plain-http")
def a_late_grant_of_an_old_agent_is_released(world):
    world.agents[0].peer["old"] = True
    world.table.is_portable = False
    world.hold("other", MINUTE)
    world.agents[0].reply_ms = 200
    world.agents[0].refuse(409, "not-held", ["cancel"])
    world.acquire("k", MINUTE)
    world.run(100)
    world.call("release", "k")
    world.run(SECOND)
    expect(not world.table.holders("k"), "it stays held")


@core_rule("upgrade", "plain-http")
def an_acquire_at_an_old_agent_is_repeated_and_cancelled_under_one_key(world):
    make_old(*world.agents)
    world.table.busy.add("k")
    world.acquire("k", MINUTE)
    world.run(SECOND)
    world.take_down(0)
    world.run(SECOND)
    world.call("release", "k")
    world.run(SECOND)
    routes = [each.route for each in world.requests if each.route != "hello"]
    expect(routes == ["acquire", "acquire", "cancel"], f"it has sent {routes}")


@core_rule("upgrade", "plain-http")
def a_late_reply_of_a_former_agent_releases_only_a_grant_that_is_in_the_way(world):
    for is_portable, delay_ms in (True, 2500), (True, 5000), (False, 2500):
        world.start(agents=2)
        make_old(*world.agents, is_local=True)
        world.table.is_portable = is_portable
        world.table.busy.add("k")
        lock = world.acquire("k", MINUTE)
        world.run(100)
        world.agents[0].reply_ms, world.agents[1].reply_ms = delay_ms, 400
        world.table.free("k")
        world.later(2000, lambda: setattr(world.agents[1], "reply_ms", 900))
        world.finish(lock, "ok")
        world.run(10 * SECOND)
        expect(world.is_usable("k"), "it was lost")
        expect(bool(world.sent("release")) != is_portable, f"it has sent {world.sent('release')}")


@core_rule("upgrade", "plain-http")
def a_late_failure_or_a_late_grant_with_a_secret_needs_no_release(world):
    for is_old in True, False:
        world.start(agents=1)
        world.agents[0].peer["old"] = is_old
        world.hold("other", MINUTE)
        world.table.busy |= {"k"} if is_old else set()
        world.agents[0].reply_ms = 200
        world.acquire("k", MINUTE)
        world.run(100)
        world.call("release", "k")
        world.run(SECOND)
        expect(not world.sent("release"), f"it has sent {world.sent('release')}")


@core_rule("upgrade", "plain-http")
def only_a_local_connection_to_an_old_agent_stays_when_it_wakes_up(world):
    for is_local in False, True:
        world.start(agents=2)
        make_old(world.agents[0], is_local=is_local)
        world.hold("k", MINUTE)
        world.agents[0].frozen_until = world.now + 4 * SECOND
        world.run(3 * SECOND)
        world.agents[0].refuse(503, "unavailable")
        world.run(1100)
        world.finish(world.call("write", "k", value="v"), "ok", within_ms=3)
        expect(world.dials[0].is_closed != is_local, f"local: {is_local}; it has {world.links}")
        world.cut(0)
        world.run(5 * SECOND)
        expect(world.is_usable("k") and len(world.dials) == 2, "the move was not final")


@core_rule("upgrade", "plain-http")
def former_connections_do_not_keep_the_client_from_their_agent(world):
    world.start(agents=1)
    make_old(*world.agents, is_local=True)
    world.hold("k", MINUTE)
    for _ in range(4):
        world.silence(0)
        world.run(2200)
    expect(not any(each.is_closed for each in world.dials), "it has closed a connection")
    expect(world.renewals()[-1].status == 200, "it has no connection that works")


@core_rule("upgrade", "plain-http", "shared-lease")
def locks_without_a_secret_are_renewed_apart_from_the_others(world):
    make_old(world.agents[0])
    world.agents[1].hello["scopes"] = [""]
    keys = hold_many(world, 20, 8 * SECOND)
    world.take_down(0)
    keys += hold_many(world, 2, 8 * SECOND, "new")
    world.cut(1)
    world.run(10 * SECOND)
    expect_usable(world, keys)
    expect(not anchors_of(world), "it shares a lease among locks without its secret")


@core_rule("upgrade", "plain-http", "manual")
def an_old_agent_is_asked_for_the_rest_of_a_long_lease(world):
    make_old(*world.agents)
    world.table.promise_max_ms = 8 * SECOND
    world.hold("k", 30 * SECOND, renew=False)
    world.run(29 * SECOND)
    asked = [named for each in world.renewals() for named, _ in each.locks()]
    renewed = sum("ttl" in each for each in asked)
    expect(8 <= renewed <= 14 and 27 <= len(asked) <= 35, f"{renewed} renewals in {len(asked)}")


@core_rule("upgrade", "plain-http", "tickets")
def a_ticket_of_an_old_agent_has_no_secret(world):
    make_old(*world.agents)
    world.hold("a", MINUTE)
    call = world.finish(world.call("detach", "a", ttl_ms=HOUR), "ok", within_ms=10)
    old = world.table.plant("b", None, MINUTE)
    world.finish(world.call("adopt", "b", ttl_ms=MINUTE, token=old.token, secret=""), "ok")
    is_changed = any("new_secret" in each.body for each in world.requests)
    expect(not is_changed and not call.result["secret"], "it has sent a secret")
