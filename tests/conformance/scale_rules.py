"""Sections 4, 5 and 8 of the contract, in virtual time. The judges watch each rule, too."""

import math

from tests.conformance.rules import MINUTE, SECOND, core_rule, expect, revocation_rule
from tests.conformance.virtual_agent import RENEWALS
from tests.conformance.virtual_table import ANCHOR


def hold_many(world, count, ttl_ms=30 * SECOND, prefix="k", **options):
    keys = [f"{prefix}{number}" for number in range(count)]
    for key in keys:
        world.acquire(key, ttl_ms, **options)
    world.run(100)
    return keys


def expect_usable(world, keys):
    lost = [key for key in keys if not world.is_usable(key)]
    expect(not lost, f"{len(lost)} locks were lost, such as {lost[:1]}")


def anchors_of(world):
    return [each for each in world.table.grants.values() if each.key.startswith(ANCHOR)]


def share(world, count=20, ttl_ms=10 * SECOND, **options):
    for agent in world.agents:
        agent.hello["scopes"] = ["k"]
    keys = hold_many(world, count, ttl_ms, **options)
    world.run(ttl_ms)
    expect_shared(world, keys)
    return keys


def expect_shared(world, keys):
    alone = [key for key in keys if world.table.holders(key)[0].anchor is None]
    expect(not alone, f"{len(alone)} locks are on no shared lease, such as {alone[:1]}")


@core_rule("4.1", "backlog")
def waits_leave_room_for_renewals_and_releases(world):
    world.hold("held", MINUTE)
    world.table.busy.update(f"k{number}" for number in range(7100))
    keys = hold_many(world, 7100)
    world.run(7 * SECOND)  # rule 4.2
    count = len(world.sent("acquire"))
    expect(6900 <= count <= 7001, f"{count} acquires are open")
    world.finish(world.call("release", "held"), "ok", within_ms=10)
    for key in keys[:200]:
        world.call("release", key)
    world.run(100)
    expect(world.acquires[keys[-1]].copies, "a wait is held back although there is room")


def take_greedily(world, duration_ms, wanted):
    """Keeps 600 acquires open at a cluster that can renew 1,600 such locks alone. Returns how
    many locks it has got."""
    world.agents[0].capacity = 800
    calls, keys, end = [], [], world.now + duration_ms
    while world.now < end and len(keys) < wanted:
        room = 600 - (len(calls) - len(keys))
        calls += [world.acquire(f"k{len(calls) + n}", 8 * SECOND, None) for n in range(room)]
        world.run(500)
        keys = [call.key for call in calls if not call.is_open]
        expect_usable(world, keys)
    return len(keys)


@core_rule("4.2", "many")
def a_client_takes_no_more_locks_than_it_can_renew(world):
    world.start(agents=1)
    count = take_greedily(world, 16 * SECOND, math.inf)
    expect(count >= 1200, f"it has only {count} locks")


@core_rule("4.2", "shared-lease")
def acquires_go_on_when_the_locks_are_attached(world):
    world.start(agents=1)
    world.agents[0].hello["scopes"] = ["k"]
    count = take_greedily(world, 40 * SECOND, 3200)
    expect(count >= 3200, f"it has only {count} locks")


@core_rule("4.2", "many")
def a_renewal_does_not_wait_behind_a_burst_of_acquires(world):
    world.start(agents=1)
    world.hold("short", 4 * SECOND)
    world.agents[0].capacity = 1600
    # The cluster needs longer for them than the lease lasts. None is granted, so none is renewed.
    world.table.busy.update(f"k{number}" for number in range(6500))
    keys = hold_many(world, 6500, wait_ms=0)
    world.run(9 * SECOND)
    expect_usable(world, ["short"])
    outcomes = {world.acquires[key].outcome for key in keys}
    expect(outcomes == {"held"}, f"the acquires got {outcomes}")


@core_rule("4.2", "shared-lease")
def a_deferred_acquire_gets_its_turn_or_a_true_refusal(world):
    world.start(agents=1)
    agent = world.agents[0]
    agent.hello["scopes"] = ["k"]
    keys = hold_many(world, 600, 50 * SECOND, "alone") + hold_many(world, 20, 58 * SECOND)
    agent.stalled, agent.stall_ms = RENEWALS, MINUTE
    world.run(13 * SECOND)
    tries = [world.acquire(f"try{number}", 50 * SECOND, 0) for number in range(30)]
    wait = world.acquire("wait", 50 * SECOND, None)
    world.finish(tries[0], "ok", within_ms=10)
    world.run(2 * SECOND)
    expect(anchors_of(world), "the acquire of an anchor is deferred")
    world.finish(tries[-1], "refused", within_ms=10 * SECOND)
    expect(not tries[-1].copies and not world.sent("cancel"), "it has sent a refused acquire")
    text = tries[-1].result["text"]
    expect("deferred" in text, f"the error does not name its cause: {text}")
    count = sum(call.outcome == "ok" for call in tries)
    expect(count >= 5, f"only {count} acquires have had their turn in 10 s")
    world.finish(wait, "ok", within_ms=3 * SECOND)
    agent.heal()
    world.run(100)
    late = hold_many(world, 30, 50 * SECOND, "late")
    expect_usable(world, keys + late)


@core_rule("4.3", "many")
def a_move_renews_the_most_urgent_locks_first_and_not_all_together(world):
    keys = hold_many(world, 4500, 50 * SECOND)
    urgent = hold_many(world, 100, 30 * SECOND, "urgent")
    world.take_down(0)
    at = world.await_request("renew-many").at
    first = {lock["key"] for each in world.renewals(since=at) for lock, _ in each.locks()}
    expect(len(first) < 4096 + 256, f"open renewals list {len(first)} locks")
    expect(first.issuperset(urgent), "the locks with the earliest deadlines wait")
    world.run(100)
    expect(all(each.agent == 1 for each in world.table.grants.values()), "a lock has not moved")
    expect_usable(world, keys + urgent)


@core_rule("5.2")
def idle_locks_share_their_requests(world):
    keys = []
    for number in range(40):
        keys.append(f"k{number}")
        world.acquire(keys[-1], 30 * SECOND)
    world.run(SECOND)
    began = world.now
    world.run(30 * SECOND)
    expect_usable(world, keys)
    count = len(world.renewals(since=began))
    expect(count <= (10 if "quarterly" in world.features else 70), f"{count} renewals in 30 s")


@core_rule("5.2")
def a_batch_has_at_most_256_locks_and_16_kib(world):
    keys = hold_many(world, 300) + hold_many(world, 40, prefix="ключ" * 120)
    world.take_down(0)
    began = world.now
    world.run(100)
    count = len(world.renewals(since=began))
    expect(count <= 8, f"the move took {count} requests")
    expect(all(each.agent == 1 for each in world.table.grants.values()), "a lock has not moved")
    expect_usable(world, keys)


@core_rule("5.3")
def a_request_for_notices_follows_the_last_one(world):
    locks = [world.hold(key, 10 * MINUTE) for key in "abc"]
    for lock, pause_ms in zip(locks, (10, 10, 70 * SECOND)):
        world.run(pause_ms)
        world.revoke(lock.key)
        world.run(10)
        expect(not world.is_usable(lock.key), "the application was not told")


@core_rule("5.3")
def a_request_for_notices_that_fails_is_repeated_after_a_pause(world):
    world.agents[0].refuse(429, "busy", ["notices"])
    lock = world.hold("k", 10 * MINUTE)
    world.run(2 * SECOND)
    expect(len(world.sent("notices")) <= 45, "it does not pause")
    world.agents[0].heal()
    world.run(10 * SECOND)
    world.revoke("k")
    world.run(10)
    expect(lock.stopped_at <= world.now, "it no longer listens")


@core_rule("5.4")
def a_poll_that_is_given_up_is_withdrawn(world):
    watch = world.call("watch", "k")
    world.run(20 * SECOND)
    world.take_down(0)
    world.run(SECOND)
    world.unwatch(watch)
    world.run(SECOND)
    statuses = [each.status for each in world.sent("events")]
    expect(statuses == [None, 503], f"its polls got {statuses}")
    world.silence(1)
    world.call("get", "k")
    world.run(15 * SECOND)
    expect(len(world.sent("withdraw")) == 1, "it withdraws what is no poll")


@core_rule("8.1", "shared-lease")
def locks_share_a_lease_by_ttl_and_scope(world):
    for agent in world.agents:
        agent.hello["scopes"] = ["a", "b"]
    groups = [("a", 16, 8000), ("b", 16, 8000), ("ax", 16, 9000), ("ay", 15, 7000), ("c", 16, 8000)]
    keys = [hold_many(world, count, ttl_ms, prefix) for prefix, count, ttl_ms in groups]
    world.run(10 * SECOND)
    for shared in keys[:3]:
        expect_shared(world, shared)
    count = sum(each.body["key"].startswith(ANCHOR) for each in world.sent("acquire"))
    expect(count == 3, f"it has acquired {count} anchors")
    world.run(20 * SECOND)
    expect_usable(world, sum(keys, []))


@core_rule("8.1", "shared-lease")
def locks_are_renewed_alone_while_the_anchor_is_refused(world):
    world.agents[0].hello["scopes"] = ["k"]
    keys = hold_many(world, 20, 10 * SECOND)
    world.agents[0].refuse(400, "invalid", ["acquire"])
    world.run(30 * SECOND)
    expect(len(world.sent("acquire")) <= 25, "it asks for an anchor at each renewal")
    world.agents[0].heal()
    world.run(20 * SECOND)
    expect_shared(world, keys)
    expect_usable(world, keys)


@core_rule("8.2", "shared-lease")
def one_request_renews_and_moves_all_locks(world):
    keys = share(world)
    world.calm_from, began = 0, world.now
    world.run(20 * SECOND)
    world.calm_from = world.now + SECOND
    world.take_down(0)
    world.run(20)
    expect(anchors_of(world)[0].agent == 1, "the anchor has not moved at once")
    world.run(20 * SECOND)
    routes = [each.route for each in world.renewals(since=began)]
    expect(set(routes) == {"renew-shared"} and len(routes) <= 20, f"it has sent {routes}")
    lists = [each.body.get(name) for each in world.renewals(began) for name in ("attach", "detach")]
    expect(not any(lists), "rule 8.4: it repeats changes that are confirmed")
    expect_usable(world, keys)


@core_rule("8.2", "shared-lease")
def an_agent_that_confirms_no_shared_renewal_is_left(world):
    keys = share(world, ttl_ms=20 * SECOND)
    world.agents[0].refuse(503, "unavailable", ["renew-shared"])
    world.run(30 * SECOND)
    expect_usable(world, keys)
    expect(len(world.sent("renew-shared")) < 100, "it does not pause")


@core_rule("8.3", "shared-lease")
def more_changes_than_one_request_takes(world):
    keys = share(world, 1100, 6 * SECOND)
    for key in keys[:1060]:
        world.call("release", key)
    world.agents[0].refuse(503, "unavailable", ["renew-shared"])
    world.await_request("renew-shared")
    world.run(300)
    world.agents[0].heal()
    world.run(8 * SECOND)
    expect_usable(world, keys[1060:])
    anchor, = anchors_of(world)
    expect(len(anchor.attached) == 40, f"{len(anchor.attached)} locks are attached")


@core_rule("8.4", "shared-lease")
def changes_are_repeated_until_they_are_confirmed(world):
    keys = share(world)
    late = hold_many(world, 2, 10 * SECOND, "k-late")
    world.call("release", keys.pop())
    world.agents[0].refuse(503, "unavailable", ["renew-shared"])
    world.run(3500)
    world.agents[0].heal()
    world.run(15 * SECOND)
    expect_shared(world, keys + late)
    expect_usable(world, keys + late)


@core_rule("8.5", "shared-lease")
def a_missing_lock_is_not_extended(world):
    keys = share(world)
    world.table.lose(*world.table.holders(keys[0]))
    world.table.holders(keys[1])[0].anchor = None
    world.run(4 * SECOND)
    expect(not world.is_usable(keys[0]), "a lock that has ended is used")
    world.run(15 * SECOND)
    expect_usable(world, keys[1:])
    expect_shared(world, keys[1:])


@core_rule("8.6", "shared-lease")
def a_write_takes_its_lock_off_the_lease(world):
    keys = share(world)
    world.finish(world.call("write", keys[0], value="a"), "ok", within_ms=10)
    world.run(10 * SECOND)
    expect_shared(world, keys)
    # It stays with the agent for as long as the write is open.
    world.agents[0].refuse(504, "unknown", ["value"])
    write = world.call("write", keys[0], value="b")
    world.run(7 * SECOND)
    expect(len(write.copies) > 8, "the write was interrupted")
    expect(world.table.holders(keys[0])[0].anchor is None, "it was attached during the write")


@core_rule("8.6", "shared-lease")
def an_acquire_takes_the_locks_that_it_holds_off_the_lease(world):
    keys = share(world)
    world.finish(world.acquire("next", MINUTE, holding=keys[0]), "ok", within_ms=10)


@core_rule("8.6", "shared-lease", "tickets")
def a_detached_lock_leaves_the_lease(world):
    keys = share(world)
    world.finish(world.call("detach", keys[0], ttl_ms=5 * SECOND), "ok", within_ms=10)
    world.run(11 * SECOND)
    expect(not world.table.holders(keys[0]), "it is still renewed")


@revocation_rule("8.7")
def a_revocation_reaches_an_attached_lock_at_once(world):
    keys = share(world)
    world.revoke(keys[0])
    world.run(100)
    expect(not world.is_usable(keys[0]), "the application was not told")
    world.run(15 * SECOND)
    expect_usable(world, keys[1:])


@core_rule("8.7", "shared-lease")
def a_revoked_anchor_stops_its_locks_and_is_released_last(world):
    keys = share(world)
    world.table.revoke(*anchors_of(world))
    world.run(10)
    expect(not any(map(world.is_usable, keys)), "the application was not told")
    for key in keys[1:]:
        world.call("release", key)
    world.run(SECOND)
    expect(anchors_of(world), "the anchor was released before its last lock")
    world.call("release", keys[0])
    world.run(100)
    expect(not world.table.grants, "the anchor was not released")


@core_rule("8.7", "shared-lease")
def a_shared_renewal_can_carry_the_revocation_of_its_anchor(world):
    for outcome in "ok", "not-held":
        world.start(agents=2)
        world.table.revoked_outcome, world.agents[0].stalled = outcome, ["notices"]
        keys = share(world)
        anchor, = anchors_of(world)
        world.table.revoke(anchor)
        world.run(3 * SECOND)
        used = [world.table.holders(key)[0] for key in keys if world.is_usable(key)]
        is_left = any(each.anchor is anchor for each in used)
        expect(not is_left, "a lock counts on a shared lease that is revoked")


@core_rule("8.8", "shared-lease")
def locks_outlive_their_shared_lease(world):
    for end in "lost", 400, 403, "scope":
        world.start(agents=2)
        keys = share(world)
        anchor, = anchors_of(world)
        if end == "lost":
            world.table.lose(anchor)
        elif end != "scope":
            world.agents[0].refuse(end, "invalid", ["renew-shared"])
        else:
            del world.agents[1].hello["scopes"]
            world.take_down(0)
        world.run(4 * SECOND)
        expect(anchor.token not in world.table.grants, f"the anchor was not released ({end})")
        world.agents[0].refusals = {}
        world.run(25 * SECOND)
        expect_usable(world, keys)
        if end != "scope":
            expect_shared(world, keys)


@core_rule("8.8", "shared-lease")
def attached_locks_end_with_their_validity(world):
    keys = share(world)
    world.take_down(0, 1)
    world.run(11 * SECOND)
    world.agents[0].heal()
    for key in keys:
        world.call("release", key)
    world.run(SECOND)
    keys = hold_many(world, 20, 10 * SECOND, "k-next")
    world.run(25 * SECOND)
    expect_shared(world, keys)
    for key in keys:
        world.call("release", key)
    world.run(SECOND)
    expect(not world.table.grants and world.wake is None, "the client has not come to rest")


@core_rule("5", "footprint")
def nothing_remains_of_calls_and_locks_that_have_ended(world):
    def use(prefix, count):
        keys = [f"{prefix}{number}" for number in range(count)]
        for number, key in enumerate(keys):
            world.acquire(key, 4 * SECOND + number % 2 * number)
        world.run(3 * SECOND)
        for key in keys:
            world.call("release", key)
        world.run(3 * SECOND)
        world.take_down(0, 1)
        for key in keys:
            world.call("get", key)
        world.run(11 * SECOND)
        entries = world.step("measure")["entries"]
        world.agents[0].heal()
        world.run(16 * SECOND)
        return entries

    world.agents[0].hello["scopes"] = ["k"]
    hold_many(world, 1, MINUTE, "other")
    few, many = use("k-few", 2), use("k-many", 300)
    # A heap may keep some timers that were cancelled.
    expect(many < few + 100, f"it has {many} entries after 300 locks, and {few} after 2")


@core_rule("5.2", "batches")
def renewals_that_are_due_at_nearly_the_same_time_share_a_request(world):
    for number in range(30):
        world.acquire(f"k{number}", 30 * SECOND)
        world.run(5)
    world.run(10 * SECOND)
    expect(len(world.renewals()) <= 2, f"it has sent {len(world.renewals())} renewals")


@core_rule("8.2", "shared-lease")
def only_a_lock_that_is_confirmed_portable_and_at_the_agent_is_attached(world):
    share(world)
    world.table.busy.add("k-waited")
    world.later(5 * SECOND, lambda: world.table.free("k-waited"))
    world.finish(world.acquire("k-waited", 10 * SECOND), "ok", within_ms=5020)
    world.take_down(0)
    world.run(SECOND)
    world.table.is_portable = False
    lock = world.hold("k-fixed", 10 * SECOND)
    world.run(6 * SECOND)
    listed = [token for each in world.renewals() for token in each.body.get("attach", ())]
    expect(lock.token not in listed, "it attaches a lock that is not portable")


@core_rule("8.4", "shared-lease")
def a_shared_renewal_that_fails_is_repeated_soon_and_changes_nothing(world):
    keys = share(world)
    anchors = anchors_of(world)
    world.finish(world.call("write", keys[0], value="v"), "ok")
    world.agents[1].is_down = True
    world.agents[0].refuse(503, "unavailable", ["renew-shared"])
    began = world.await_request("renew-shared").at
    world.run(3 * SECOND)
    count = len(world.sent("renew-shared", since=began))
    expect(25 <= count <= 125, f"it has sent {count} shared renewals in 3 s")
    world.agents[0].heal()
    world.run(6 * SECOND)
    expect(anchors_of(world) == anchors, "it has given up its anchor")
    expect_shared(world, keys)


@revocation_rule("8.4")
def a_lock_may_end_or_move_while_it_is_being_attached(world):
    for blow in "release", "revoke", "move":
        world.start(agents=2)
        keys = share(world)
        lock = world.hold("k-late", 10 * SECOND)
        while lock.token not in world.await_request("renew-shared").body.get("attach", ()):
            expect(world.now < lock.at + 10 * SECOND, "it is not attached")
        if blow == "release":
            world.call("release", lock.key)
        elif blow == "revoke":
            world.revoke(lock.key)
        else:
            world.take_down(0)
            keys.append(lock.key)
        world.run(11 * SECOND)
        expect_usable(world, keys)


@core_rule("8.3", "shared-lease")
def a_missing_lock_that_the_client_does_not_know_is_detached(world):
    share(world)
    anchor, = anchors_of(world)
    anchor.attached.add("5")
    world.run(6 * SECOND)
    expect("5" not in anchor.attached, "it stays on the lease")


@core_rule("8.5", "shared-lease")
def a_late_shared_renewal_revives_no_lock(world):
    keys = share(world)
    world.await_request("renew-shared")
    world.run(1)
    # The response and the end of validity reach the core together.
    world.now = world.locks[keys[0]].valid_until + 1
    world.run(SECOND)
    expect(not any(map(world.is_usable, keys)), "a lock is valid again")


@core_rule("8.6", "shared-lease", "manual")
def the_application_can_renew_an_attached_lock(world):
    keys = share(world)
    world.finish(world.call("renew", keys[0], ttl_ms=5 * SECOND), "ok", within_ms=10)
    world.run(15 * SECOND)
    expect_usable(world, keys)


@core_rule("8.7", "shared-lease")
def a_lock_is_not_attached_to_a_revoked_anchor(world):
    keys = share(world)
    late = [keys.pop()] + hold_many(world, 1, 10 * SECOND, "k-late")
    world.finish(world.call("write", late[0], value="v"), "ok")
    anchor, = anchors_of(world)
    world.table.revoke(anchor)
    world.run(10)
    began = world.now
    world.run(15 * SECOND)
    expect_usable(world, late)
    expect(not world.sent("renew-shared", since=began), "it renews the revoked anchor")
    keys = hold_many(world, 20, 10 * SECOND, "k-next")
    world.run(15 * SECOND)
    expect_shared(world, keys + late)


@core_rule("8.8", "shared-lease")
def an_anchor_that_comes_after_its_last_lock_is_released(world):
    world.agents[0].hello["scopes"] = ["k"]
    keys = hold_many(world, 20, 10 * SECOND)
    world.await_request("acquire")
    for key in keys:
        world.call("release", key)
    world.run(SECOND)
    expect(not world.table.grants and world.wake is None, "the client has not come to rest")


@revocation_rule("8.3")
def a_lock_that_is_revoked_before_its_attachment_is_detached(world):
    world.start(agents=1)
    keys = share(world)
    lock = world.hold("k-late", 10 * SECOND)
    world.agents[0].refuse(503, "unavailable", ["renew-shared"])
    world.run(3 * SECOND)
    world.revoke(lock.key)
    world.run(SECOND)
    world.agents[0].heal()
    world.run(10 * SECOND)
    expect_usable(world, keys)


@core_rule("5.3", "idle-without-notices")
def a_client_without_locks_asks_for_no_notices(world):
    world.finish(world.call("get", "k"), "ok")
    expect(not world.sent("notices"), "it has asked")


@core_rule("8.1", "shared-lease")
def an_anchor_that_is_revoked_when_it_arrives_is_released(world):
    for agent in world.agents:
        agent.hello["scopes"] = ["k"]
    keys = hold_many(world, 20, 10 * SECOND)
    world.await_request("acquire")
    world.silence(0, only_replies=True)
    world.run(5)
    anchor, = anchors_of(world)
    world.table.revoke(anchor)
    world.take_down(0)
    world.run(SECOND)
    expect(anchor.token not in world.table.grants, "the anchor was not released")
    world.run(20 * SECOND)
    expect_usable(world, keys)


@core_rule("8.5", "shared-lease")
def a_new_lock_does_not_inherit_an_earlier_promise(world):
    keys = share(world, ttl_ms=40 * SECOND)
    keys += hold_many(world, 1, 40 * SECOND, "k-late")
    world.run(9500)
    world.table.promise_max_ms = 8 * SECOND
    world.run(MINUTE)
    expect_usable(world, keys)


@core_rule("8.8", "shared-lease")
def a_shared_lease_that_has_ended_ignores_its_open_renewal(world):
    for delay_ms in 200, MINUTE:
        world.start(agents=2)
        world.hold("other", MINUTE)
        keys = share(world)
        world.await_request("renew-shared")
        world.agents[0].reply_ms = delay_ms
        world.run(1)
        world.agents[0].heal()
        for key in keys:
            world.call("release", key)
        began = world.now
        world.run(5 * SECOND)
        expect(not world.sent("renew-shared", since=began), "it still renews the anchor")


@revocation_rule("8.7")
def a_notice_during_a_shared_renewal_is_followed_by_another(world):
    keys = share(world)
    world.await_request("renew-shared")
    world.agents[0].reply_ms = 200
    world.run(1)
    world.agents[0].heal()
    world.revoke(keys[0])
    world.run(350)
    expect(not world.is_usable(keys[0]), "the application was not told")


@core_rule("5.3")
def a_move_ends_the_pause_before_a_request_for_notices(world):
    world.agents[0].refuse(429, "busy", ["notices"])
    world.hold("k", MINUTE)
    world.run(100)
    world.take_down(0)
    world.run(2 * SECOND)
    count = sum(each.agent == 1 for each in world.sent("notices"))
    expect(count == 1, f"it has asked the next agent {count} times")


@core_rule("8.7", "shared-lease")
def a_notice_for_the_anchor_needs_no_renewal(world):
    for is_revoked in True, False:
        world.start(agents=1)
        keys = share(world)
        world.agents[0].stalled = ["renew-shared"]
        (world.table.revoke if is_revoked else world.table.lose)(*anchors_of(world))
        began = world.now
        world.run(10)
        expect(world.is_usable(keys[0]) != is_revoked, "its locks do not share its fate")
        expect(is_revoked or world.sent("renew-many", since=began), "no lock is renewed alone")


def slow_down(world, round_trip_ms):
    for agent in world.agents:
        agent.request_ms = agent.reply_ms = round_trip_ms / 2


@core_rule("8.2", "shared-lease")
def a_lock_that_awaits_its_attachment_is_renewed(world):
    world.start(agents=1)
    keys = share(world, ttl_ms=4 * SECOND)
    began = world.now
    keys += hold_many(world, 2100, 4 * SECOND, "k-late")
    # Their attachment takes five round trips, which is longer than their validity.
    slow_down(world, 700)
    world.run(1900)
    requests = world.renewals(since=began)
    named = {lock["token"] for each in requests for lock, _ in each.locks()}
    named.update(*(each.body.get("attach", ()) for each in requests))
    count = sum(lock.token not in named for lock in world.locks.values() if lock.at >= began)
    expect(not count, f"{count} locks are overdue by more than a round trip")
    world.run(5 * SECOND)
    world.agents[0].heal()
    world.run(6 * SECOND)
    expect_usable(world, keys)
    expect_shared(world, keys)


@core_rule("8.2", "shared-lease")
def new_locks_do_not_advance_the_renewal_of_the_anchor(world):
    keys = share(world)
    began = world.now
    for number in range(50):
        keys += hold_many(world, 1, 10 * SECOND, f"k{number}-")
    world.run(10 * SECOND)
    count = len(world.sent("renew-shared", since=began))
    expect(count <= 8, f"it has sent {count} shared renewals in six quarters of the promise")
    expect_shared(world, keys)
    expect_usable(world, keys)


@core_rule("8.6", "shared-lease")
def a_lock_that_another_process_takes_off_the_lease_is_kept(world):
    keys = share(world)
    for phase_ms in 0, 1200, 2400:
        world.await_request("renew-shared")
        world.run(10 + phase_ms)
        world.table.take_off(*world.table.holders(keys[0]))
        world.run(15 * SECOND)
        expect_usable(world, keys)
        expect_shared(world, keys)


@core_rule("8.7", "shared-lease")
def a_notice_for_an_attached_lock_needs_no_renewal(world):
    keys = share(world)
    world.agents[0].stalled = RENEWALS
    world.revoke(keys[0])
    world.table.lose(*world.table.holders(keys[1]))
    world.run(10)
    expect(not any(map(world.is_usable, keys[:2])), "the application was not told")
    world.agents[0].heal()
    world.run(15 * SECOND)
    expect_usable(world, keys[2:])
    expect(len(world.table.grants) == len(keys) - 1, "a lock that has stopped stays held")


@core_rule("8.7", "shared-lease", "core-close")
def a_closed_client_releases_the_anchor_last(world):
    def is_orphaned():
        anchors = [each.anchor for each in world.table.grants.values() if each.anchor]
        return any(each.token not in world.table.grants for each in anchors)

    for is_work in False, True:
        world.start(agents=1)
        world.agents[0].peer["local"] = True
        keys = share(world, ttl_ms=MINUTE, work=is_work)
        world.close()
        for some in keys[1:], keys[:1]:
            world.run(10 * SECOND, until=is_orphaned)
            expect(not is_orphaned(), "the anchor was released before its locks")
            for key in some:
                world.call("release", key)
        world.run(SECOND)
        expect(not world.table.grants and world.wake is None, "the client has not come to rest")


@core_rule("8.8", "shared-lease")
def locks_are_renewed_alone_if_shared_renewals_extend_nothing(world):
    world.start(agents=1)
    keys = share(world)
    anchor, = anchors_of(world)
    world.table.extends_shared = False
    world.run(6 * SECOND)
    expect(anchor.token not in world.table.grants, "the anchor was not released")
    world.run(20 * SECOND)
    expect_usable(world, keys)


@core_rule("8.8", "shared-lease")
def a_backlog_of_detachments_costs_no_lock(world):
    world.start(agents=1)
    keys = share(world, 3200, 4 * SECOND)
    slow_down(world, 700)
    world.await_request("renew-shared")
    # They miss that request, and then take four round trips.
    for key in keys[100:]:
        world.call("release", key)
    world.run(10 * SECOND)
    expect_usable(world, keys[:100])
