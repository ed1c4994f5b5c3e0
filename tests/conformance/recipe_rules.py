"""Rules 7.2 and 7.3 of the contract, in virtual time. The judges watch each rule, too."""

from tests.conformance.rules import HOUR, MINUTE, SECOND, core_rule, expect

TICKET_SECRET = "the secret of a ticket"


def use_ticket(world, old):
    return world.call("adopt", old.key, ttl_ms=10 * SECOND, token=old.token, secret=TICKET_SECRET)


def adopt(world):
    old = world.table.plant("k", TICKET_SECRET, MINUTE)
    return old, use_ticket(world, old)


@core_rule("7.2", "hold")
def a_release_waits_for_the_end_of_the_hold(world):
    world.agents[0].peer["local"] = True
    lock = world.hold("k", MINUTE, hold_ms=5 * SECOND)
    world.finish(world.call("release", "k"), "ok", within_ms=1)
    world.run(4900)
    expect(world.table.holders("k"), "it was released during the hold")
    world.run(200)
    expect(not world.table.holders("k"), "it was not released after the hold")
    lock = world.hold("late", MINUTE, hold_ms=SECOND)
    world.run(2 * SECOND)
    world.finish(world.call("release", lock.key), "ok", within_ms=10)
    world.run(SECOND)
    expect(not world.table.grants and world.wake is None, "the client has not come to rest")


@core_rule("7.2", "hold")
def the_lease_covers_the_hold_before_the_lock_is_used(world):
    lock = world.hold("k", 5 * SECOND, hold_ms=HOUR)
    grant, = world.table.holders("k")
    expect(grant.lease_end >= lock.at + HOUR, "the lease is shorter than the hold")
    world.run(20 * SECOND)
    world.finish(world.call("release", "k"), "ok", within_ms=1)
    world.run(MINUTE)
    expect(world.table.holders("k"), "it was released during the hold")
    expect(not world.renewals(since=world.now - 59 * SECOND), "it is still renewed")


@core_rule("7.2", "hold")
def a_revocation_and_an_heir_end_the_hold(world):
    for key in "revoked", "handed over":
        world.hold(key, MINUTE, hold_ms=30 * SECOND)
    world.revoke("revoked")
    world.run(10)
    world.call("release", "revoked")
    world.call("release", "handed over", heir="next")
    world.run(10)
    expect(not world.table.grants, "a lock was not released")


@core_rule("7.2", "hold", "core-close")
def closing_does_not_end_a_hold(world):
    for key in "before", "after":
        world.hold(key, MINUTE, hold_ms=30 * SECOND)
    world.call("release", "before")
    world.close()
    world.call("release", "after")
    world.step()
    expect(world.wake is None or "idle" not in world.features, "the hold keeps the client alive")
    world.run(29 * SECOND)
    expect(len(world.table.grants) == 2, "a lock was released during its hold")


@core_rule("7.3", "tickets")
def a_detached_lock_is_unbound_and_has_a_new_secret(world):
    for is_local in False, True:
        world.start(agents=2)
        world.agents[0].peer["local"] = is_local
        secrets = set()
        for key in "ab":
            lock = world.hold(key, 10 * SECOND)
            grant, = world.table.holders(key)
            call = world.finish(world.call("detach", key, ttl_ms=HOUR), "ok", within_ms=20)
            expect(grant.secret == call.result["secret"], "the ticket has another secret")
            expect(not is_local or grant.bound_to is None, "it ends with its process")
            expect(grant.lease_end >= call.at + HOUR, "it does not last for its ttl")
            secrets |= {grant.secret, lock.copies[0].body["secret"]}
        expect(len(secrets) == 3, "a ticket gives power over another lock")
        began = world.now + 1
        world.run(MINUTE)
        expect(len(world.table.grants) == 2 and not world.renewals(began), "it is still kept")


@core_rule("7.3", "tickets")
def a_lock_is_unbound_at_the_agent_that_has_it_last(world):
    for agent in world.agents:
        agent.peer["local"] = True
    world.hold("k", MINUTE)
    world.run(SECOND)
    world.agents[0].stalled = ["detach"]
    call = world.call("detach", "k", ttl_ms=HOUR)
    world.run(100)
    world.take_down(0)
    world.finish(call, "ok", within_ms=SECOND)
    expect(world.table.holders("k")[0].bound_to is None, "it ends with its process")


@core_rule("7.3", "tickets")
def a_lock_that_cannot_be_detached_is_released(world):
    for route in "renew", "detach":
        world.agents[0].peer["local"] = True
        world.agents[0].heal()
        world.hold(route, MINUTE)
        world.agents[0].refuse(403, "invalid", [route])
        world.finish(world.call("detach", route, ttl_ms=HOUR), "refused", within_ms=20)
        world.run(100)
        expect(not world.table.grants, "it stays held")
    expect(len(world.sent("detach")) == 1, "it has gone on after a step that failed")
    world.agents[0].heal()
    world.hold("revoked", MINUTE)
    world.revoke("revoked")
    world.run(10)
    world.finish(world.call("detach", "revoked", ttl_ms=HOUR), "not-held", within_ms=20)
    world.run(100)
    expect(not world.table.grants, "a revoked lock stays held")


@core_rule("7.3", "tickets")
def an_adoption_replaces_the_grant(world):
    old, lock = adopt(world)
    world.finish(lock, "ok", within_ms=30)
    world.run(30 * SECOND)
    expect(old.secret != TICKET_SECRET, "the ticket still works")
    tokens = [each.token for each in world.table.holders("k")]
    expect(tokens == [lock.token] != [old.token] and world.is_usable("k"), f"it holds {tokens}")
    expect(len(world.sent("release")) == 1, "the old grant was not released exactly once")


@core_rule("7.3", "tickets")
def tickets_work_before_an_upgrade_is_finalized(world):
    world.table.changes_secrets = False
    world.finish(adopt(world)[1], "ok", within_ms=30)
    call = world.finish(world.call("detach", "k", ttl_ms=HOUR), "ok", within_ms=30)
    grant, = world.table.holders("k")
    expect(grant.secret == call.result["secret"], "the ticket has another secret")


@core_rule("7.3", "tickets")
def a_ticket_that_is_used_up_is_refused(world):
    old, lock = adopt(world)
    old.secret = "the secret of the first to adopt it"
    world.finish(lock, "not-held", within_ms=30)
    world.run(SECOND)
    expect(not world.sent("acquire"), "it goes on without the grant")
    expect(old.token in world.table.grants, "it has released the grant of another process")


@core_rule("7.3", "tickets")
def an_adoption_follows_a_change_of_agents(world):
    world.agents[0].stalled = ["acquire"]
    lock = adopt(world)[1]
    world.run(100)
    world.take_down(0)
    world.finish(lock, "ok", within_ms=SECOND)
    world.run(SECOND)
    expect(len(world.table.grants) == 1, "the old grant stays held")


@core_rule("7.2", "hold", "idle")
def a_lease_that_ends_with_the_hold_needs_no_release(world):
    world.hold("k", 5 * SECOND, hold_ms=HOUR)
    world.finish(world.call("release", "k"), "ok", within_ms=1)
    expect(world.wake is None, "the client has not come to rest")


@core_rule("7.2", "hold")
def a_release_is_retried_while_a_hold_keeps_the_lease(world):
    world.hold("k", 5 * SECOND, hold_ms=HOUR)
    world.take_down(0, 1)
    world.call("release", "k", heir="next")
    world.run(30 * SECOND)
    world.agents[0].heal()
    world.run(SECOND)
    expect(not world.table.grants, "the release was given up")


@core_rule("7.2", "hold")
def a_lock_that_is_left_to_its_hold_does_not_keep_the_client_at_its_member(world):
    world.table.is_portable = False
    world.hold("held", 5 * SECOND, hold_ms=HOUR)
    world.finish(world.call("release", "held"), "ok")
    world.take_down(0)
    # One that still listens for the lock stays until its promise has ended.
    within_ms = MINUTE if "follows-hold" in world.features else SECOND
    world.finish(world.acquire("other", MINUTE), "ok", within_ms=within_ms)


@core_rule("7.3", "tickets")
def a_detachment_that_never_succeeds_ends_at_the_timeout(world):
    world.agents[0].peer["local"] = True
    world.hold("k", MINUTE)
    world.agents[0].refuse(409, "not-held", ["detach"])
    world.agents[0].reply_ms = 50
    world.finish(world.call("detach", "k", ttl_ms=HOUR), "refused", "unknown", within_ms=10_200)


@core_rule("7.3", "tickets")
def a_detachment_fails_if_the_new_secret_is_refused(world):
    world.hold("k", MINUTE)
    call = world.call("detach", "k", ttl_ms=HOUR)
    world.run(1.5)
    world.agents[0].refuse(403, "invalid", ["renew"])
    world.run(20)
    request = world.sent("renew")[-1]
    # A client may do both renewals in one.
    world.finish(call, "ok" if request.status == 200 else "refused")
    expect("new_secret" in request.body and "ttl" in request.body, f"the last step is {request}")


@core_rule("7.3", "tickets")
def an_adoption_that_is_given_up_goes_no_further(world):
    world.agents[0].refuse(503, "unavailable", ["renew"])
    adopt(world)
    world.run(100)
    world.call("release", "k")
    world.step()
    world.agents[0].heal()
    world.run(SECOND)
    expect(not world.sent("acquire"), "it has acquired the lock")


@core_rule("7.3", "tickets")
def an_adoption_is_repeated_and_its_lock_can_be_revoked(world):
    for status, outcome in (503, "unavailable"), (409, "not-held"):
        world.start(agents=1)
        world.agents[0].refuse(status, outcome, ["acquire"])
        lock = adopt(world)[1]
        world.await_request("acquire")
        world.run(1)
        world.agents[0].heal()
        world.finish(lock, "ok", within_ms=200)
        world.run(100)
        world.revoke("k")
        world.run(10)
        expect(not world.is_usable("k"), "the application was not told")


@core_rule("7.3", "tickets")
def a_lock_that_has_stopped_is_not_passed_on(world):
    for key in "revoked", "expired":
        world.hold(key, 5 * SECOND)
    world.revoke("revoked")
    world.run(10)
    world.finish(world.call("detach", "revoked", ttl_ms=HOUR), "not-held", "refused", within_ms=1)
    world.run(10)
    world.suspend(10 * SECOND)
    world.finish(world.call("detach", "expired", ttl_ms=HOUR), "not-held", "refused", within_ms=1)
    world.run(10)
    expect(len(world.sent("release")) == 2 and not world.renewals(), "it is not only released")


@core_rule("7.2", "hold", "follows-hold")
def a_lock_that_is_revoked_after_its_release_does_not_wait_for_the_hold(world):
    world.hold("k", MINUTE, hold_ms=30 * SECOND)
    world.call("release", "k")
    world.run(SECOND)
    world.revoke("k")
    world.run(100)
    expect(not world.table.grants, "it stays held")


@core_rule("7.3", "tickets", "core-close")
def a_closed_client_adopts_nothing(world):
    world.close()
    world.finish(adopt(world)[1], "refused", within_ms=1)
    world.run(SECOND)
    expect(not world.renewals(), "it has used up the ticket")


@core_rule("7.3", "tickets")
def an_adoption_that_never_succeeds_ends_at_the_timeout(world):
    world.agents[0].refuse(409, "not-held", ["acquire"])
    world.agents[0].reply_ms = 50
    world.finish(adopt(world)[1], "not-held", "refused", "unknown", within_ms=10_300)


@core_rule("7.3", "tickets")
def a_lock_that_is_passed_on_does_not_keep_the_client_at_its_member(world):
    world.table.is_portable = False
    world.hold("passed", MINUTE)
    world.finish(world.call("detach", "passed", ttl_ms=HOUR), "ok")
    world.take_down(0)
    world.finish(world.acquire("other", MINUTE), "ok", within_ms=SECOND)
