"""The rules about time, against a client's I/O-free core."""

from tests.conformance.rules import expect, rule
from tests.conformance.virtual_world import to_ms

SECOND, MINUTE, HOUR = 1000, 60_000, 3_600_000


@rule("1.1", kind="core")
def validity_counts_from_before_each_request(world):
    for agent in world.agents:
        agent.reply_ms = 400
    world.hold("short", 30 * SECOND)
    # Its promises end before its lease.
    world.hold("long", HOUR)
    world.run(MINUTE)
    expect(world.is_usable("short") and world.is_usable("long"), "slow replies have cost a lock")


@rule("1.1", kind="core")
def a_grant_after_a_long_wait_is_confirmed_first(world):
    world.agents[0].grant_ms = 20 * SECOND
    world.hold("k", 10 * SECOND)


@rule("1.2", kind="core")
def a_lock_that_has_expired_stays_lost(world):
    world.hold("k", 10 * SECOND)
    world.run(10 * SECOND)
    before = len(world.renewals())
    world.run(10 * SECOND, until=lambda: len(world.renewals()) > before)
    # The machine is suspended while the reply to a renewal is under way.
    world.now = world.locks["k"]["valid_until_ms"] + 1
    world.step("time")
    world.run(SECOND)
    expect(not world.is_usable("k"), "it is valid again")
    expect(world.locks["k"]["stop"], "the application was not told")
    world.step("release", key="k")
    world.run(SECOND)
    expect(any(each.body.get("lost") for each in world.sent("release")), "no release says lost")


@rule("1.2", kind="core")
def the_application_is_told_by_the_deadline(world):
    world.hold("k", 10 * SECOND)
    world.take_down(0, 1)
    deadline = world.locks["k"]["valid_until_ms"]
    world.run(MINUTE, until=lambda: world.locks["k"]["stop"])
    expect(world.now <= deadline + 1, f"it was told {world.now - deadline} ms late")


@rule("1.3", kind="core")
def a_revoked_lock_is_not_released_under_the_application(world):
    world.hold("k", 30 * SECOND)
    world.run(SECOND)
    world.revoke("k")
    world.run(100)
    expect(world.locks["k"]["stop"], "the application was not told within 100 ms")
    world.run(15 * SECOND)
    expect(not world.sent("release"), "it was released while it was in use and valid")
    world.step("release", key="k")
    world.run(100)
    expect(world.sent("release"), "it was not released")


@rule("2.1", kind="core")
def a_retry_repeats_its_secret_and_idempotency_key(world):
    world.agents[0].grant_ms = None
    world.acquire("k", 30 * SECOND)
    world.run(SECOND)
    world.take_down(0)
    world.run(3 * SECOND)
    copies = [(e.body.get("secret"), e.body.get("idempotency_key")) for e in world.sent("acquire")]
    expect(len(copies) > 1 and len(set(copies)) == 1 and all(copies[0]), f"it sent {copies}")
    expect(world.is_usable("k"), "the retry's grant was not taken")


@rule("2.2", kind="core")
def a_cancellation_outlasts_an_outage(world):
    world.agents[0].grant_ms = None
    world.acquire("k", HOUR)
    world.run(SECOND)
    first = world.sent("acquire")[0].body
    expect(to_ms(first["ttl"]) <= MINUTE, "its first lease is longer than a minute")
    world.take_down(0, 1)
    world.step("release", key="k")
    world.run(20 * SECOND)
    world.agents[1].is_down = False
    world.run(3 * SECOND)
    keys = [each.body["idempotency_key"] for each in world.sent("cancel")]
    expect(first["idempotency_key"] in keys, "the acquire was not cancelled")


@rule("2.4", kind="core")
def a_release_is_retried_while_the_lease_lasts(world):
    world.hold("k", 5 * MINUTE)
    world.run(MINUTE)
    world.take_down(0, 1)
    world.step("release", key="k")
    world.run(2 * MINUTE)
    world.agents[1].is_down = False
    world.run(3 * SECOND)
    expect(world.sent("release"), "the release was given up")


@rule("3.1", kind="core")
def a_lock_outlives_an_outage_of_half_its_lease(world):
    world.hold("k", 30 * SECOND)
    for phase in range(8):
        world.run(20 * SECOND + phase * SECOND)
        world.take_down(0, 1)
        world.run(15 * SECOND)
        world.agents[phase % 2].is_down = False
    world.run(30 * SECOND)
    expect(world.is_usable("k"), "it was lost")


@rule("3.1", kind="core")
def a_lease_of_an_hour_is_kept_through_short_promises(world):
    world.hold("k", HOUR)
    world.run(5 * MINUTE)
    expect(world.is_usable("k"), "it was lost")


@rule("3.1", kind="core")
def renewals_follow_promises_that_shrink(world):
    world.hold("k", 30 * SECOND)
    world.promise_max_ms = 4 * SECOND
    world.run(MINUTE)
    expect(world.is_usable("k"), "it was lost")


def expect_move(world, within_ms):
    def has_moved():
        return any(each.agent == 1 for each in world.renewals())

    world.run(within_ms, until=has_moved)
    expect(has_moved(), f"it has not moved within {within_ms} ms")
    world.run(MINUTE)
    expect(world.is_usable("k"), "it was lost")


@rule("3.2", kind="core")
def a_silent_agent_is_left_within_seconds(world):
    world.hold("k", 30 * SECOND)
    world.silent.update(world.links)
    world.agents[0].handshake_ms = HOUR
    expect_move(world, 4 * SECOND)


@rule("3.2", kind="core")
def an_agent_that_is_not_ready_is_left_within_seconds(world):
    world.hold("k", 30 * SECOND)
    world.agents[0].hello["ready"] = world.agents[0].renews = False
    expect_move(world, 4 * SECOND)


@rule("3.2", kind="core")
def a_slow_handshake_is_not_cut_short(world):
    for agent in world.agents:
        agent.handshake_ms = 3500
    world.hold("k", 30 * SECOND)


@rule("3.4", kind="core")
def another_cluster_of_the_same_name_gets_no_request(world):
    world.agents[1].hello["cluster"] = "2" * 32
    world.hold("k", 50 * SECOND)
    world.take_down(0)
    world.acquire("other", 30 * SECOND)
    world.run(30 * SECOND)
    routes = {each.route for each in world.requests if each.agent == 1}
    expect(routes <= {"hello"}, f"it was sent {routes}")


@rule("3.4", kind="core")
def a_cluster_of_another_name_never_gets_a_request(world):
    world.agents[1].hello |= {"cluster": "2" * 32, "cluster_name": "another"}
    world.agents[0].grant_ms = None
    world.acquire("k", 30 * SECOND)
    world.run(SECOND)
    world.take_down(0)
    world.run(2 * MINUTE)
    routes = {each.route for each in world.requests if each.agent == 1}
    expect(routes <= {"hello"}, f"it was sent {routes}")


@rule("3.4", kind="core")
def a_lock_does_not_move_before_its_cluster_is_known(world):
    world.agents[0].hello |= {"cluster": "", "ready": False}
    world.agents[1].is_down = True
    world.acquire("k", 30 * SECOND)
    world.run(SECOND, until=lambda: "k" in world.locks)
    was_granted, world.agents[1].is_down = "k" in world.locks, False
    world.take_down(0)
    world.run(10 * SECOND)
    expect(not (was_granted and world.renewals()), "it has moved to a cluster that may be another")


@rule("3.4", kind="core")
def a_release_does_not_move_before_its_cluster_is_known(world):
    world.agents[0].hello |= {"cluster": "", "ready": False}
    world.agents[1].is_down = True
    world.acquire("k", 30 * SECOND)
    world.run(SECOND, until=lambda: "k" in world.locks)
    was_granted, world.agents[1].is_down = "k" in world.locks, False
    world.take_down(0)
    world.step("release", key="k")
    world.run(25 * SECOND)
    has_moved = any(each.agent == 1 for each in world.sent("release"))
    expect(not (was_granted and has_moved), "it was sent to a cluster that may be another")
    world.run(10 * SECOND)
    world.hold("other", 30 * SECOND)


@rule("3.4", kind="core")
def an_agent_that_is_not_used_does_not_choose_the_cluster(world):
    world.agents[0].hello |= {"cluster": "", "ready": False}
    world.agents[1].hello |= {"cluster": "2" * 32, "ready": False}
    world.agents[0].grant_ms = 50
    world.acquire("k", 30 * SECOND)
    world.run(SECOND)
    was_granted = "k" in world.locks and world.sent("acquire")[-1].agent == 0
    world.agents[1].hello["ready"] = True
    world.run(10 * SECOND)
    routes = {each.route for each in world.requests if each.agent == 1}
    expect(not was_granted or routes <= {"hello"}, f"the other cluster was sent {routes}")


@rule("5.2", kind="core")
def idle_locks_share_their_requests(world):
    keys = [f"k{number}" for number in range(100)]
    for key in keys:
        world.acquire(key, 30 * SECOND)
    world.run(SECOND)
    before = len(world.requests)
    world.run(30 * SECOND)
    expect(all(map(world.is_usable, keys)), "a lock was lost")
    count = len(world.requests) - before
    expect(count <= 150, f"{len(keys)} locks took {count} requests in 30 s")
