"""Section 3 of the contract, in virtual time. The judges watch each rule, too."""

import itertools

from tests.conformance.judges import TIMEOUT_MS
from tests.conformance.rules import HOUR, MINUTE, SECOND, core_rule, expect
from tests.conformance.virtual_agent import RENEWALS

OTHER_CLUSTER = "2" * 32


def gaps(times):
    return [round(second - first) for first, second in itertools.pairwise(times)]


def expect_move(world, earliest_ms, latest_ms):
    began = world.now

    def has_moved():
        return any(each.agent == 1 for each in world.renewals(since=began))

    world.run(latest_ms, until=has_moved)
    expect(has_moved(), f"it has not moved within {latest_ms} ms")
    expect(world.now - began >= earliest_ms, f"it has moved after {world.now - began} ms")
    world.run(10)
    expect([each.agent for each in world.links.values()] == [1], "it keeps other connections")
    world.run(20 * SECOND)
    expect(world.is_usable("k"), "it was lost")


def after_a_hello(world):
    began = world.now
    world.run(2 * SECOND, until=lambda: any(e.status for e in world.sent("hello", since=began)))


def expect_only_hellos(world, agent):
    expect(world.routes_to(agent) <= {"hello"}, f"it was sent {world.routes_to(agent)}")


@core_rule("3.1")
def a_lock_is_renewed_after_a_quarter_of_its_promise(world):
    for key, ttl_ms, promise_ms in ("a", 100, 100), ("b", 8000, 8000), ("c", HOUR, 59_000):
        world.hold(key, ttl_ms)
        world.calm_from, began = 0, world.now
        world.run(5 * promise_ms)
        count = len(world.renewals(since=began))
        is_rare = count <= 42 or "quarterly" not in world.features
        expect(is_rare, f"{count} renewals in five promises")
        world.finish(world.call("release", key), "ok")


@core_rule("3.1")
def a_lock_outlives_an_outage_of_half_its_lease(world):
    world.hold("k", 30 * SECOND)
    for phase in range(4):
        world.run(10 * SECOND + 2 * phase * SECOND)
        world.take_down(0, 1)
        world.run(15 * SECOND)
        world.agents[phase % 2].heal()
    world.run(30 * SECOND)
    expect(world.is_usable("k"), "it was lost")


@core_rule("3.1")
def renewals_follow_promises_that_shrink(world):
    world.hold("k", 30 * SECOND)
    world.table.promise_max_ms = 4 * SECOND
    world.run(MINUTE)
    expect(world.is_usable("k"), "it was lost")


@core_rule("3.1")
def a_lock_that_is_not_portable_keeps_the_client_at_its_member(world):
    world.table.is_portable = False
    world.hold("k", MINUTE)
    world.agents[0].hello["ready"] = False
    world.run(5 * SECOND)
    expect(len(world.dials) == 1, "it looks for an agent that it cannot use")
    world.take_down(0)
    world.run(5 * SECOND)
    world.agents[0].heal()
    world.run(5 * SECOND)
    expect(world.is_usable("k"), "it was lost")
    world.take_down(0)
    world.call("release", "k")
    world.run(5 * SECOND)
    expect_only_hellos(world, 1)
    world.finish(world.acquire("other", MINUTE), "ok", within_ms=7 * SECOND)


@core_rule("3.1")
def a_release_keeps_the_client_at_its_member_past_the_deadline(world):
    world.table.is_portable = False
    world.table.promise_max_ms = 4 * SECOND
    world.hold("k", MINUTE)
    world.take_down(0)
    release = world.call("release", "k")
    world.run(7 * SECOND)
    expect_only_hellos(world, 1)
    world.agents[0].heal()
    world.finish(release, "ok", within_ms=SECOND)
    expect(not world.table.holders("k"), "it stays held")


@core_rule("3.1")
def the_release_of_a_lost_lock_keeps_the_client_at_its_member_only_for_the_timeout(world):
    world.table.is_portable = False
    world.table.promise_max_ms = 4 * SECOND
    world.hold("k", MINUTE)
    world.take_down(0)
    world.run(4 * SECOND + TIMEOUT_MS)
    expect(not world.is_usable("k"), "it was not lost")
    world.finish(world.acquire("other", MINUTE), "ok", within_ms=2 * SECOND)


@core_rule("3.2")
def hellos_follow_the_shortest_promise(world):
    world.start(agents=1)

    def expect_hellos(interval_ms):
        world.run(3 * SECOND)
        began = world.now
        world.run(4 * interval_ms + 100)
        found = gaps(each.at for each in world.sent("hello", since=began))
        is_right = found and all(abs(each - interval_ms) <= 6 for each in found)
        expect(is_right, f"hellos came after {found} ms, not {interval_ms}")

    for key, ttl_ms, interval_ms in ("a", MINUTE, 1004), ("b", 4000, 504), ("c", 400, 104):
        world.hold(key, ttl_ms)
        expect_hellos(interval_ms)
    world.table.busy.add("d")
    world.acquire("d", MINUTE)
    world.call("release", "a")
    expect_hellos(104)
    for key in "bc":
        world.call("release", key)
    expect_hellos(1004)
    for reply_ms, interval_ms in (199, 1400), (899, 2000):
        world.agents[0].reply_ms = reply_ms
        expect_hellos(interval_ms)
    world.agents[0].heal()
    world.agents[0].hello["ready"] = False
    expect_hellos(100)
    expect(len(world.dials) == 1, "it has left its only agent")


@core_rule("3.2")
def a_silent_agent_is_left_after_a_patience(world):
    world.hold("k", 30 * SECOND)
    after_a_hello(world)
    world.silence(0)
    world.agents[0].handshake_ms = HOUR
    world.agents[1].hello["ready"] = False
    world.later(2100, world.agents[1].heal)
    world.run(2100)
    moved = [each.at for each in world.renewals() if each.agent == 1]
    last = max(each.answered_at for each in world.requests if each.agent == 0 and each.status)
    expect(moved and moved[0] - last >= 1000, "it has not moved in time")
    world.run(MINUTE)
    expect(world.is_usable("k"), "it was lost")


@core_rule("3.2")
def any_response_is_a_sign_of_life(world):
    world.hold("k", MINUTE)
    world.agents[0].stalled = ["hello"]
    for number in range(8):
        world.finish(world.call("get", f"k{number}"), "ok")
        world.run(600)
    expect(len(world.dials) == 1, "it has left an agent that answers")


@core_rule("3.2")
def a_silent_connection_to_the_only_agent_is_replaced(world):
    world.start(agents=1)
    world.hold("k", 30 * SECOND)
    world.silence(0)
    world.run(2100)
    expect(len(world.links) == 1 and world.table.holders("k"), "it has not one connection")
    expect(world.renewals()[-1].status == 200 and len(world.dials) == 2, "it has not moved")


@core_rule("3.2")
def an_agent_that_wakes_up_is_kept(world):
    world.hold("k", 30 * SECOND)
    after_a_hello(world)
    world.agents[0].frozen_until = world.now + 3 * SECOND
    world.agents[0].handshake_ms = world.agents[1].handshake_ms = HOUR
    world.run(3100)
    expect(len(world.dials) > 1, "it has not looked for another")
    expect(list(world.links.values()) == world.dials[:1], "it keeps other connections")


@core_rule("3.2")
def an_agent_that_is_not_ready_is_left_after_a_patience(world):
    world.hold("k", 30 * SECOND)
    after_a_hello(world)
    world.agents[0].hello["ready"] = False
    expect_move(world, 1990, 2100)


@core_rule("3.2")
def an_agent_that_has_never_been_ready_gets_no_patience(world):
    world.agents[0].hello["ready"] = False
    world.agents[0].refuse(503, "unavailable")
    world.finish(world.acquire("k", 30 * SECOND), "ok", within_ms=20)


@core_rule("3.2")
def an_agent_that_leaves_gets_no_patience(world):
    world.hold("k", 30 * SECOND)
    after_a_hello(world)
    world.agents[0].refuse(503, "leaving")
    world.call("get", "k")
    expect_move(world, 0, 20)


@core_rule("3.2")
def an_agent_that_confirms_no_renewal_is_left(world):
    for fail in "stalled", "refused":
        world.start(agents=2)
        world.hold("k", 30 * SECOND)
        if fail == "stalled":
            world.agents[0].stalled = RENEWALS
        else:
            world.agents[0].refuse(503, "unavailable", RENEWALS)
        began = world.now + 1
        world.run(15 * SECOND, until=lambda: world.renewals(since=began))
        expect_move(world, 1990, 2100)


@core_rule("3.2")
def an_agent_that_is_not_ready_is_kept_until_another_is(world):
    world.hold("k", MINUTE)
    for agent in world.agents:
        agent.hello["ready"] = False
    world.run(10 * SECOND)
    expect_only_hellos(world, 1)
    expect(world.dials[0] in world.links.values(), "it has changed its connection")
    expect(len(world.dials) < 80, "it dials without a pause")
    expect(len(world.links) <= 3, "it keeps connections that it has refused")
    world.agents[1].heal()
    expect_move(world, 0, 500)


@core_rule("3.2")
def another_address_of_a_name_counts_as_another_agent(world):
    world.start(agents=1)
    world.agents[0].peer["addresses"] = 2
    world.hold("k", MINUTE)
    world.agents[0].hello["ready"] = False
    world.run(3 * SECOND)
    expect(len(world.dials) > 1, "it has not tried the other address")


@core_rule("3.2")
def an_agent_that_refuses_its_hello_gets_no_request(world):
    world.agents[0].refuse(503, "unavailable", ["hello"])
    world.finish(world.acquire("k", MINUTE), "ok", within_ms=20)
    expect_only_hellos(world, 0)
    world.agents[0].heal()
    world.agents[1].refuse(503, "unavailable", ["hello"])
    world.run(3 * SECOND)
    expect(world.table.holders("k")[0].agent == 0, "it stays where its hellos fail")


@core_rule("3.3")
def locks_and_calls_follow_a_new_connection_at_once(world):
    world.hold("k", MINUTE)
    world.table.busy.add("wanted")
    waiter = world.acquire("wanted", MINUTE)
    world.run(SECOND)
    world.take_down(0)
    world.finish(world.call("write", "k", value="v"), "ok", within_ms=60)
    expect(waiter.copies[-1].agent == 1, "the acquire was not repeated")
    world.revoke("k")
    world.run(10)
    expect(not world.is_usable("k"), "it does not listen at the new agent")


@core_rule("3.3")
def a_write_brings_its_lock_back_to_the_agent(world):
    world.hold("k", MINUTE)
    world.table.holders("k")[0].agent = None
    world.finish(world.call("write", "k", value="v"), "ok", within_ms=200)


@core_rule("3.3")
def an_acquire_waits_for_the_locks_that_it_holds(world):
    world.hold("k", MINUTE)
    world.run(SECOND)
    world.take_down(0)
    world.finish(world.acquire("next", MINUTE, holding="k"), "ok", within_ms=80)


@core_rule("3.4")
def another_cluster_of_the_same_name_is_accepted_after_a_minute(world):
    world.agents[1].hello["cluster"] = OTHER_CLUSTER
    world.hold("k", 50 * SECOND)
    world.take_down(0)
    world.run(30 * SECOND)
    world.agents[0].heal()
    world.run(5 * SECOND)
    world.take_down(0)
    lock = world.acquire("other", 30 * SECOND)
    world.run(59 * SECOND)
    expect_only_hellos(world, 1)
    world.finish(lock, "ok", within_ms=2 * SECOND)


@core_rule("3.4")
def an_agent_that_is_silent_or_not_ready_counts_as_absent(world):
    for is_silent in False, True:
        world.start(agents=2)
        world.agents[1].hello["cluster"] = OTHER_CLUSTER
        world.table.busy.add("k")
        world.acquire("k", MINUTE)
        world.run(SECOND)
        world.agents[0].hello["ready"] = is_silent
        world.agents[0].frozen_until = world.now + is_silent * HOUR
        world.run(59 * SECOND)
        expect_only_hellos(world, 1)
        world.run(5 * SECOND)
        expect("acquire" in world.routes_to(1), "it has not followed the recovered cluster")


@core_rule("3.4")
def a_known_member_is_followed_into_a_recovered_cluster(world):
    world.hold("k", MINUTE)
    world.agents[0].hello |= {"cluster": OTHER_CLUSTER, "id": "9" * 32}
    world.cut(0)
    world.take_down(1)
    world.finish(world.call("get", "a"), "ok", within_ms=SECOND)
    world.take_down(0)
    world.agents[1].heal()
    world.run(5 * SECOND)
    expect_only_hellos(world, 1)
    world.agents[1].hello["cluster"] = OTHER_CLUSTER
    world.finish(world.call("get", "b"), "ok", within_ms=SECOND)


@core_rule("3.4")
def another_member_at_a_known_address_is_not_followed(world):
    world.start(agents=1)
    world.hold("k", MINUTE)
    world.agents[0].hello |= {"cluster": OTHER_CLUSTER, "id": "9" * 32, "name": "stranger"}
    world.cut(0)
    call = world.finish(world.call("get", "k"), "refused")
    expect("cluster" in call.result["text"], f"the error has no cause: {call.result}")


@core_rule("3.4")
def a_cluster_of_another_name_never_gets_a_request(world):
    world.agents[1].hello |= {"cluster": OTHER_CLUSTER, "cluster_name": "another"}
    world.table.busy.add("k")
    world.acquire("k", 30 * SECOND)
    world.run(SECOND)
    world.take_down(0)
    world.run(70 * SECOND)
    expect_only_hellos(world, 1)


def hold_before_the_cluster_is_known(world):
    world.agents[0].hello |= {"cluster": "", "ready": False}
    world.take_down(1)
    world.hold("k", 30 * SECOND)


@core_rule("3.4")
def a_lock_does_not_move_before_its_cluster_is_known(world):
    hold_before_the_cluster_is_known(world)
    world.agents[1].heal()
    world.run(40 * SECOND)
    world.cut(0)
    world.run(30 * SECOND)
    expect_only_hellos(world, 1)
    expect(world.is_usable("k"), "it has not returned to its member")
    world.agents[0].hello["cluster"] = world.agents[1].hello["cluster"]
    expect_move(world, 0, SECOND)


@core_rule("3.4")
def a_release_does_not_move_before_its_cluster_is_known(world):
    hold_before_the_cluster_is_known(world)
    world.agents[1].heal()
    world.take_down(0)
    world.call("release", "k")
    world.run(25 * SECOND)
    expect_only_hellos(world, 1)
    world.finish(world.acquire("other", 30 * SECOND), "ok", within_ms=7 * SECOND)


@core_rule("3.4")
def a_member_that_restarts_before_it_names_its_cluster_gets_the_release(world):
    for name, outcome in (world.agents[0].hello["name"], "ok"), ("stranger", "unknown"):
        world.start(agents=2)
        hold_before_the_cluster_is_known(world)
        world.agents[0].hello |= {"cluster": "1" * 32, "ready": True, "id": "9" * 32, "name": name}
        world.cut(0)
        world.finish(world.call("release", "k"), outcome)


@core_rule("3.4")
def an_agent_that_is_not_used_does_not_choose_the_cluster(world):
    world.agents[0].hello |= {"cluster": "", "ready": False}
    world.agents[1].hello |= {"cluster": OTHER_CLUSTER, "ready": False}
    world.table.busy.add("k")
    world.later(50, lambda: world.table.free("k"))
    world.hold("k", 30 * SECOND)
    world.agents[1].heal()
    world.run(10 * SECOND)
    expect_only_hellos(world, 1)


@core_rule("3.5")
def a_lock_moves_under_its_first_caller(world):
    world.agents[0].hello["caller"], world.agents[0].peer["local"] = "user:app", True
    world.hold("k", MINUTE)
    world.take_down(0)
    world.run(SECOND)
    world.finish(world.call("release", "k"), "ok")
    callers = {e.body.get("first_caller") for e in world.sent("release", *RENEWALS) if e.agent == 1}
    expect(callers == {"user:app"}, f"it has sent {callers}")


@core_rule("3.6")
def agents_are_dialed_in_order_with_a_pause_after_each_round(world):
    world.start(agents=3)
    world.agents[0].is_down = True
    world.hold("k", MINUTE)
    world.run(SECOND)
    world.take_down(1, 2)
    world.run(2 * SECOND)
    order = [each.agent for each in world.dials[:8]]
    expect(order == [0, 1, 2, 0, 1, 2, 0, 1], f"it has dialed {order}")
    found = gaps(each.opened_at for each in world.dials[2:18])
    wanted = [each for pause in (50, 100, 200, 400, 400) for each in (1, 1, pause + 1)]
    expect(found == wanted, f"it has dialed after {found} ms")


@core_rule("3.6")
def a_round_has_each_address_of_a_name(world):
    world.start(agents=1)
    world.agents[0].peer["addresses"] = 3
    world.hold("k", MINUTE)
    world.run(SECOND)
    world.take_down(0)
    world.run(SECOND)
    found = gaps(each.opened_at for each in world.dials[1:8])
    expect(found == [1, 1, 51, 1, 1, 101], f"it has dialed after {found} ms")


@core_rule("3.6")
def a_slow_handshake_is_not_cut_short(world):
    for agent in world.agents:
        agent.handshake_ms = 3500
    world.hold("k", 30 * SECOND)
    found = gaps(each.opened_at for each in world.dials[:6])
    expect(found == [400] * 5, f"it has dialed after {found} ms")


@core_rule("3.6")
def attempts_that_hang_make_room_for_new_ones(world):
    world.start(agents=1)
    world.hold("k", MINUTE)
    for _ in range(2):
        world.agents[0].handshake_ms = HOUR
        world.run(SECOND)
        world.cut(0)
        first = len(world.dials)
        world.run(20 * SECOND)
        ages = [round(each.closed_at - each.opened_at) for each in world.dials[first:first + 5]]
        limits = 1500, 3000, 6000, 6000, 6000
        expect(all(0 <= a - b <= 810 for a, b in zip(ages, limits)), f"attempts lasted {ages} ms")
        world.agents[0].heal()
        world.run(7 * SECOND)
    expect(world.is_usable("k"), "it was lost")


@core_rule("3.6")
def a_connection_that_breaks_at_once_is_not_redialed_at_once(world):
    world.start(agents=1)
    world.hold("k", MINUTE)
    for _ in range(3):
        world.cut(0)
        world.run(SECOND, until=lambda: any(each.hello for each in world.links.values()))
    found = gaps(each.opened_at for each in world.dials)
    expect(found == [50] * 3, f"it has dialed after {found} ms")


@core_rule("6.3", "distrust")
def calls_fail_at_once_only_if_every_agent_is_refused(world):
    world.agents[0].is_untrusted = world.agents[1].is_down = True
    lock = world.acquire("a", MINUTE)
    world.run(2 * SECOND)
    world.agents[0].is_down, world.agents[0].is_untrusted = True, False
    world.run(SECOND)
    world.agents[1].is_untrusted = True
    world.run(2 * SECOND)
    expect(lock.is_open, "it has failed although an agent may return")
    world.agents[0].is_untrusted = True
    world.finish(lock, "refused", within_ms=SECOND)
    world.agents[1].heal()
    world.hold("b", MINUTE)
    world.agents[1].is_untrusted = True
    world.cut(1)
    world.call("release", "b")
    world.run(2 * SECOND)
    world.agents[0].heal()
    world.run(SECOND)
    expect(not world.table.holders("b"), "a release was given up")


@core_rule("3.2")
def an_agent_that_is_ready_again_within_a_patience_is_kept(world):
    world.hold("k", MINUTE)
    after_a_hello(world)
    world.agents[0].hello["ready"] = False
    world.later(1500, world.agents[0].heal)
    world.run(10 * SECOND)
    expect(len(world.dials) == 1, "it has looked for another")


@core_rule("3.2")
def another_address_of_a_member_that_confirms_no_renewal_is_no_way_out(world):
    world.agents[1].hello = world.agents[0].hello
    world.hold("k", 30 * SECOND)
    world.agents[0].refuse(503, "unavailable", RENEWALS)
    world.run(15 * SECOND)
    expect_only_hellos(world, 1)


@core_rule("3.2", "ready")
def the_application_can_wait_for_an_agent_that_is_ready(world):
    for agent in world.agents:
        agent.hello["ready"] = False
    world.finish(world.call("get", "k"), "ok", within_ms=20)
    call = world.call("ready", "")
    world.run(5 * SECOND)
    expect(call.is_open, f"no agent is ready, but it has got {call.result}")
    world.agents[0].heal()
    world.finish(call, "ok", within_ms=200)


@core_rule("3.3")
def waiters_return_in_their_order(world):
    keys = [f"k{number}" for number in range(12)]
    world.table.busy.update(keys)
    for key in keys:
        world.acquire(key, MINUTE)
    world.run(SECOND)
    world.take_down(0)
    world.run(SECOND)
    order = [each.body["key"] for each in world.sent("acquire")]
    expect(order == keys + keys, f"it has asked for {order}")


@core_rule("3.3")
def a_move_ends_the_pause_of_a_call(world):
    world.table.busy.add("k")
    world.agents[0].refuse(503, "unavailable", ["acquire"])
    lock = world.acquire("k", MINUTE)
    world.run(SECOND)
    world.take_down(0)
    world.run(20)
    expect(lock.copies[-1].agent == 1, "it still pauses")
    world.run(SECOND)


@core_rule("3.4")
def a_member_that_has_lost_its_cluster_does_not_free_the_client_of_it(world):
    world.agents[1].hello["cluster"] = OTHER_CLUSTER
    world.finish(world.call("get", "k"), "ok")
    world.agents[0].hello |= {"cluster": "", "ready": False}
    world.table.busy.add("k")
    world.acquire("k", MINUTE)
    world.run(5 * SECOND)
    world.take_down(0)
    world.run(5 * SECOND)
    expect_only_hellos(world, 1)


@core_rule("3.4")
def a_member_that_was_met_without_a_cluster_is_not_known(world):
    for agent in world.agents:
        agent.hello |= {"cluster": "", "ready": False}
    world.table.busy.add("k")
    world.acquire("k", MINUTE)
    world.run(SECOND)
    world.agents[0].hello |= {"cluster": "1" * 32, "ready": True}
    world.run(SECOND)
    world.agents[1].hello |= {"cluster": OTHER_CLUSTER, "ready": True}
    world.take_down(0)
    world.run(5 * SECOND)
    expect_only_hellos(world, 1)


@core_rule("3.6")
def dialing_begins_after_the_agent_that_was_used(world):
    world.start(agents=3)
    for agent, handshake_ms in zip(world.agents, (500, HOUR, HOUR)):
        agent.handshake_ms = handshake_ms
    world.hold("k", MINUTE)
    world.cut(0)
    world.run(100)
    order = [each.agent for each in world.dials]
    expect(order == [0, 1, 1], f"it has dialed {order}")


@core_rule("6.3", "distrust")
def a_refusal_of_new_connections_does_not_end_the_calls_of_an_open_one(world):
    world.table.busy.add("k")
    lock = world.acquire("k", MINUTE)
    world.run(SECOND)
    world.agents[0].hello["ready"] = False
    for agent in world.agents:
        agent.is_untrusted = True
    world.run(5 * SECOND)
    world.table.free("k")
    world.finish(lock, "ok", within_ms=100)


@core_rule("3.1", "progress")
def a_lock_that_must_progress_is_renewed_only_after_progress(world):
    lock = world.hold("k", 8 * SECOND, must_progress=True)
    for pause_ms in SECOND, 6 * SECOND, 6 * SECOND, 6 * SECOND:
        world.run(pause_ms)
        world.step("progress", key="k")
    world.run(7 * SECOND)
    expect(world.is_usable("k"), "it was lost although it made progress")
    world.run(2 * SECOND)
    expect(lock.stopped_at <= world.now, "it is renewed without progress")


@core_rule("3.2")
def the_next_agent_gets_its_own_time_to_confirm_renewals(world):
    world.hold("k", 30 * SECOND)
    world.agents[0].stalled = RENEWALS
    world.agents[1].reply_ms = 100
    world.run(15 * SECOND)
    expect(len(world.dials) == 2, f"it has dialed {len(world.dials)} times")


@core_rule("3.2", "settled")
def a_connection_is_lent_only_while_nothing_depends_on_it(world):
    def expect_settled(is_settled, when):
        expect(world.output["settled"] == is_settled, f"settled is not {is_settled} {when}")

    world.hold("k", 30 * SECOND)
    expect_settled(True, "after a grant")
    for routes in ["hello"], RENEWALS:
        world.await_request(*routes)
        expect_settled(False, f"during {routes}")
        world.run(10)
        expect_settled(True, f"after {routes}")
    world.agents[0].hello["ready"] = False
    after_a_hello(world)
    expect_settled(False, "at an agent that is not ready")


@core_rule("6.3", "distrust")
def a_refusal_before_a_good_connection_no_longer_counts(world):
    world.agents[0].is_untrusted = True
    world.table.busy.add("k")
    lock = world.acquire("k", MINUTE)
    world.run(SECOND)
    world.agents[0].handshake_ms, world.agents[1].is_untrusted = HOUR, True
    world.cut(1)
    world.run(3 * SECOND)
    expect(lock.is_open, "it has failed although an agent may accept it now")


@core_rule("3.2")
def the_renewal_of_a_lock_that_is_released_no_longer_counts(world):
    world.table.busy.add("wanted")
    world.acquire("wanted", MINUTE)
    world.hold("k", 30 * SECOND)
    world.agents[0].stalled = RENEWALS
    world.await_request(*RENEWALS)
    world.call("release", "k")
    world.run(10 * SECOND)
    expect(len(world.dials) == 1, "it has looked for another agent")


@core_rule("3.2")
def a_renewal_that_succeeds_shows_that_the_agent_works(world):
    world.hold("k", 2 * SECOND)
    world.hold("other", 30 * SECOND)
    world.run(5 * SECOND)
    world.agents[0].omissions = itertools.cycle([False, True])
    world.run(20 * SECOND)
    expect(len(world.dials) == 1, "it has looked for another agent")


@core_rule("3.3")
def a_write_that_has_waited_for_a_renewal_is_sent_once(world):
    world.start(agents=1)
    world.hold("k", 4 * SECOND)
    world.agents[0].stalled = ["value"]
    world.cut(0)
    write = world.call("write", "k", value="v")
    world.run(4 * SECOND)
    expect(len(write.copies) == 1, f"it has sent {len(write.copies)} copies")


@core_rule("6.3", "distrust")
def a_refusal_that_was_reported_no_longer_counts(world):
    for healed in 0, 1:
        world.start(agents=2)
        for agent in world.agents:
            agent.is_untrusted = True
        world.finish(world.acquire("a", MINUTE), "refused", within_ms=SECOND)
        world.agents[healed].heal()
        world.hold("b", MINUTE)


@core_rule("3.2")
def slow_hellos_do_not_delay_the_search_beyond_a_short_lease(world):
    world.hold("k", 4 * SECOND)
    # Each hello is answered within its patience, which grows to 1.5 s.
    for reply_ms in 400, 550:
        world.agents[0].reply_ms = reply_ms
        world.run(4 * SECOND)
    world.agents[0].stalled = RENEWALS
    world.run(8 * SECOND)
    expect(world.is_usable("k"), "it was lost, although another agent works")
