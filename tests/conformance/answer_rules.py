"""Section 2 of the contract, in virtual time. The judges watch each rule, too."""

import itertools
import re

from tests.conformance.judges import TIMEOUT_MS, WEEK_MS
from tests.conformance.rules import HOUR, MINUTE, SECOND, core_rule, expect
from tests.conformance.virtual_table import failure


def pauses_between(requests):
    return [round(second.at - first.answered_at) for first, second in itertools.pairwise(requests)]


@core_rule("2")
def a_refusal_after_an_unknown_copy_is_unknown(world):
    world.start(agents=1)
    world.hold("held", HOUR)
    for op, fields in ("acquire", {"ttl_ms": HOUR, "wait_ms": 0}), ("write", {"value": "v"}):
        world.agents[0].refuse(504, "unknown", ["acquire", "value"])
        call = world.call(op, "held" if op == "write" else "k", **fields)
        world.run(10)
        world.agents[0].refuse(403, "invalid", ["acquire", "value"])
        world.finish(call, "unknown", within_ms=SECOND)


@core_rule("2")
def a_decided_copy_speaks_for_the_unknown_ones(world):
    world.start(agents=1)
    world.table.busy |= {"a", "b"}
    for key, wait_ms, outcome in ("a", 0, "held"), ("b", SECOND, "timed-out"):
        world.agents[0].refuse(504, "unknown")
        call = world.acquire(key, HOUR, wait_ms)
        world.run(20)
        world.agents[0].heal()
        world.finish(call, outcome)
        world.run(SECOND)
    expect("b" in [each.body["key"] for each in world.sent("cancel")], "rule 2.2: no cancellation")


@core_rule("2")
def a_read_is_repeated_and_never_unknown(world):
    world.finish(world.call("get", "a"), "ok")
    world.silence(0)
    world.finish(world.call("get", "b"), "ok", within_ms=2100)
    for agent in world.agents:
        agent.refuse(504, "unknown")
    world.finish(world.call("get", "c"), "refused")


@core_rule("2.1")
def a_retry_repeats_its_secret_and_idempotency_key(world):
    world.table.busy.add("k")
    lock = world.acquire("k", 30 * SECOND)
    world.run(SECOND)
    world.silence(0, only_replies=True)
    world.table.free("k")
    (grant,) = world.table.holders("k")
    world.take_down(0)
    world.finish(lock, "ok", within_ms=100)
    world.run(SECOND)
    expect(lock.token == grant.token and world.is_usable("k"), "the retry has another grant")


@core_rule("2.1")
def a_wait_for_a_free_lock_needs_no_cancellation(world):
    world.table.busy.add("busy")
    world.finish(world.acquire("busy", HOUR, 0), "held", within_ms=20)
    world.hold("free", HOUR)
    world.finish(world.call("release", "free"), "ok", within_ms=10)
    expect(world.wake is None or "idle" not in world.features, "a timer has outlived its lock")
    world.run(MINUTE)
    count = len(world.sent("acquire", "release", "cancel"))
    expect(count == 3, f"two acquires and a release took {count} requests")
    expect(world.wake is None, "an idle client wants to be woken")


@core_rule("2.1")
def a_wait_without_an_end_is_repeated_after_a_week(world):
    world.table.busy.add("k")
    lock = world.acquire("k", 30 * SECOND, None)
    world.run(SECOND)
    world.suspend(WEEK_MS)
    world.run(5 * SECOND)
    world.table.free("k")
    world.finish(lock, "ok" if "endless-waits" in world.features else "unknown", within_ms=SECOND)


@core_rule("2.2")
def a_cancellation_outlasts_an_outage(world):
    world.table.busy.add("k")
    world.acquire("k", HOUR)
    world.run(SECOND)
    world.silence(0, only_replies=True)
    world.table.free("k")
    world.take_down(0, 1)
    world.call("release", "k")
    world.run(50 * SECOND)
    world.agents[1].heal()
    world.agents[1].refuse(429, "busy")
    world.run(SECOND)
    world.agents[1].heal()
    world.run(SECOND)
    expect(not world.table.holders("k"), "the acquire was not cancelled")


@core_rule("2.2")
def an_acquire_is_cancelled_if_an_agent_may_not_have_undone_it(world):
    world.start(agents=1)
    world.table.busy.add("waited")
    world.finish(world.acquire("waited", HOUR, SECOND), "timed-out")
    world.agents[0].refuse(503, "unavailable", ["acquire"])
    call = world.finish(world.acquire("refused", HOUR, 0), "refused")
    expect("unavailable" in call.result["text"], f"the error hides the agent's: {call.result}")
    world.run(SECOND)
    keys = [each.body["key"] for each in world.sent("cancel")]
    expect(keys == ["waited", "refused"], f"it has cancelled {keys}")


@core_rule("2.2")
def a_cancellation_is_given_up(world):
    world.table.busy.add("k")
    world.acquire("k", MINUTE)
    world.run(SECOND)
    world.take_down(0, 1)
    world.call("release", "k")
    world.run(65 * SECOND)
    expect(len(world.dials) < 1000, "it dials without a pause")
    world.agents[0].heal()
    world.run(SECOND)
    expect(not world.sent("cancel"), "it still cancels after a minute")


@core_rule("2.3")
def a_write_is_repeated_under_its_number(world):
    world.hold("k", MINUTE)
    world.silence(0, only_replies=True)
    first = world.call("write", "k", value="first")
    world.run(10)
    second = world.call("write", "k", value="second")
    world.finish(first, "ok", within_ms=2100)
    world.finish(second, "ok", within_ms=100)
    expect(world.table.values["k"][0] == "second", "the first write came last")


@core_rule("2.3")
def a_write_without_a_number_is_repeated_only_if_it_was_refused(world):
    world.start(agents=1)
    world.table.orders_writes = False
    world.hold("k", MINUTE)
    for value, status, outcome in ("a", 503, "ok"), ("b", 504, "unknown"), ("c", 0, "unknown"):
        world.agents[0].refuse(
            status or 504, "unavailable" if status == 503 else "unknown", ["value"]
        )
        write = world.call("write", "k", value=value)
        world.run(1.5)
        if not status:
            world.cut(0)
        world.agents[0].heal()
        world.finish(write, outcome, within_ms=200)


@core_rule("2.3")
def a_revocation_that_is_unknown_is_not_repeated(world):
    world.agents[0].refuse(403, "invalid")
    world.finish(world.call("revoke", "denied"), "refused", within_ms=20)
    world.agents[0].heal()
    world.finish(world.call("revoke", "a"), "ok")
    world.agents[0].refuse(504, "unknown")
    world.finish(world.call("revoke", "b"), "unknown", within_ms=10)
    world.silence(0)
    world.finish(world.call("revoke", "c"), "unknown", within_ms=3 * SECOND)


@core_rule("2.4")
def a_release_is_retried_while_the_lease_lasts(world):
    world.hold("k", 5 * MINUTE)
    world.run(MINUTE)
    world.take_down(0, 1)
    release = world.finish(world.call("release", "k"), "unknown")
    expect(release.ended_at >= release.at + TIMEOUT_MS - 1, "it has not waited for the timeout")
    world.run(4 * MINUTE)
    world.agents[1].heal()
    world.run(SECOND)
    expect(not world.table.holders("k"), "the release was given up")


@core_rule("2.4")
def the_release_of_a_lock_that_is_not_portable_is_retried_too(world):
    world.table.is_portable = False
    world.hold("k", 5 * MINUTE)
    world.run(MINUTE)
    world.take_down(0, 1)
    world.finish(world.call("release", "k"), "unknown")
    world.run(4 * MINUTE)
    expect(world.table.holders("k"), "it has ended by itself")
    world.agents[0].heal()
    world.run(SECOND)
    expect(not world.table.holders("k"), "the release was given up")


@core_rule("2.4")
def a_release_whose_first_copy_has_worked_succeeds(world):
    world.hold("k", MINUTE)
    world.silence(0, only_replies=True)
    world.finish(world.call("release", "k"), "ok", within_ms=2100)
    world.hold("gone", MINUTE)
    (grant,) = world.table.holders("gone")
    grant.agent = None
    world.table.lose(grant)
    world.finish(world.call("release", "gone"), "not-held", within_ms=10)


@core_rule("2.4")
def a_release_names_its_heir(world):
    world.hold("k", MINUTE)
    world.finish(world.call("release", "k", heir="next"), "ok", within_ms=10)
    expect(world.sent("release")[0].body.get("heir") == "next", "the heir is missing")


@core_rule("2.6")
def the_pause_between_retries_doubles(world):
    world.start(agents=1)
    world.hold("k", MINUTE)
    world.agents[0].refuse(503, "unavailable", ["acquire"])
    world.agents[0].refuse(429, "busy", ["release"])
    calls = world.acquire("other", MINUTE), world.call("release", "k")
    world.run(4 * SECOND)
    for call in calls:
        pauses = pauses_between(call.copies)[:6]
        expect(pauses == [50, 100, 200, 400, 800, 800], f"{call} paused for {pauses} ms")
    world.cut(0)
    began = world.now
    world.run(300)
    copies = [each for each in calls[0].copies if each.at > began]
    expect(pauses_between(copies)[:2] == [50, 100], "a new connection does not begin anew")


@core_rule("2.6")
def other_failures_are_final(world):
    for status in 400, 403:
        world.agents[0].refuse(status, "invalid")
        call = world.finish(world.acquire(f"k{status}", HOUR), "refused", within_ms=20)
        expect("it is invalid" in call.result["text"], f"the error hides the cause: {call.result}")
    world.run(SECOND)
    expect(len(world.sent("acquire")) == 2, "it was repeated")


@core_rule("2.7")
def a_call_fails_at_the_timeout_and_says_why(world):
    world.take_down(0, 1)
    call = world.finish(world.acquire("k", HOUR, 0), "refused")
    expect(abs(call.ended_at - call.at - TIMEOUT_MS) <= SECOND, "it has not taken the timeout")
    expect("is out of reach" in call.result["text"], f"the error has no cause: {call.result}")
    world.agents[0].heal()
    world.run(SECOND)
    world.hold("held", HOUR)
    expect(not world.sent("cancel"), "it cancels an acquire that it has never sent")
    world.silence(0)
    world.agents[0].handshake_ms = HOUR
    call = world.finish(world.call("write", "held", value="v"), "unknown")
    expect(call.result["text"], "the error has no text")
    world.take_down(0)
    call = world.finish(world.call("get", "k"), "refused")
    expect("agent 0 is out of reach" in call.result["text"], f"no cause: {call.result}")


@core_rule("2.7")
def a_wait_outlasts_an_outage(world):
    world.table.busy.add("k")
    lock = world.acquire("k", MINUTE, None)
    world.run(SECOND)
    world.take_down(0, 1)
    world.run(2 * MINUTE)
    world.table.free("k")
    world.agents[1].heal()
    world.finish(lock, "ok", within_ms=SECOND)


@core_rule("2")
def a_read_that_is_open_at_a_move_or_at_the_timeout_is_refused(world):
    world.finish(world.call("get", "a"), "ok")
    for agent in world.agents:
        agent.stalled = ["lock"]
    call = world.call("get", "b")
    world.run(SECOND)
    world.cut(0)
    world.finish(call, "refused")
    world.run(SECOND)
    expect(not world.sent("withdraw"), "it withdraws what is no poll")


@core_rule("2")
def a_call_stays_unknown_when_its_connection_breaks_in_a_pause(world):
    world.agents[0].refuse(504, "unknown", ["acquire"])
    world.agents[1].refuse(403, "invalid", ["acquire"])
    call = world.acquire("k", MINUTE)
    world.run(20)
    world.take_down(0)
    world.finish(call, "unknown", within_ms=SECOND)


@core_rule("2")
def a_response_to_no_request_is_ignored(world):
    world.hold("k", MINUTE)
    world.step("reply", link=world.dials[0].number, id=99_999, status=200, body={"outcome": "ok"})
    world.finish(world.call("release", "k"), "ok", within_ms=10)


@core_rule("2", "late-events")
def the_events_of_a_closed_connection_are_ignored(world):
    world.hold("k", MINUTE)
    world.run(10)
    world.silence(0)
    world.run(3 * SECOND)
    first = world.dials[0]
    body = {"outcome": "ok", "notices": [{"outcome": "not-held", "token": world.locks["k"].token}]}
    for request in first.open.values():
        world.step("reply", link=first.number, id=request.id, status=200, body=body)
    world.step("closed", link=first.number, text="a late event")
    world.take_down(1)
    world.agents[0].handshake_ms = HOUR
    call = world.finish(world.call("get", "k"), "refused")
    expect(world.is_usable("k") and "late" not in call.result["text"], f"it heard: {call.result}")


@core_rule("2.1")
def an_acquire_is_answered_although_a_lock_that_it_holds_has_ended(world):
    for key in "revoked", "unknown":
        world.hold(key, MINUTE)
    world.revoke("revoked")
    world.run(10)
    world.take_down(0)
    world.finish(world.acquire("a", MINUTE, holding="revoked"), "ok", "not-held", within_ms=100)
    world.agents[1].refuse(409, "not-held", ["acquire"])
    world.finish(world.acquire("b", MINUTE, 0, holding="unknown"), "not-held", within_ms=100)


@core_rule("2.3")
def a_call_that_may_not_be_repeated_is_unknown_when_its_connection_breaks(world):
    world.finish(world.call("get", "k"), "ok")
    call = world.call("revoke", "k")
    world.step()
    world.take_down(0, 1)
    world.finish(call, "unknown", within_ms=10)


@core_rule("2.4", "successor")
def a_hand_over_whose_first_copy_may_have_worked_is_unknown(world):
    world.hold("k", MINUTE)
    world.silence(0, only_replies=True)
    world.finish(world.call("release", "k", heir="next"), "unknown", within_ms=2100)


@core_rule("2.6")
def a_write_pauses_although_its_lock_is_renewed(world):
    world.hold("k", MINUTE)
    world.agents[0].refuse(503, "unavailable", ["value"])
    write = world.call("write", "k", value="v")
    world.run(SECOND)
    pauses = pauses_between(write.copies)
    is_right = all(0 <= a - b < 5 for a, b in zip(pauses, [50, 100, 200, 400], strict=True))
    expect(is_right, f"it has paused for {pauses} ms")


@core_rule("2.6")
def a_call_that_is_given_up_in_a_pause_leaves_nothing(world):
    world.agents[0].refuse(503, "unavailable", ["events"])
    watch = world.call("watch", "k")
    world.run(SECOND)
    world.unwatch(watch)
    world.step()
    expect(world.wake is None and not world.sent("withdraw"), "the client has not come to rest")


def expect_cause(world, wanted, unwanted):
    text = world.finish(world.call("get", "k"), "refused").result["text"]
    is_right = all(re.search(each, text) for each in wanted) and not re.search(unwanted, text)
    expect(is_right, f"the error should have {wanted}, and not {unwanted!r}: {text}")


@core_rule("2.7")
def an_error_says_that_an_agent_is_not_ready_or_silent(world):
    world.take_down(1)
    world.agents[0].refuse(503, "unavailable", ["lock"])
    world.agents[0].hello["ready"] = False
    # The refusal of the agent in use has the cause.
    is_quoted = "all-causes" not in world.features
    others = [] if is_quoted else ["agent 1 is out of reach"]
    expect_cause(world, ["unavailable" if is_quoted else "ready|leader", *others], "no answer")
    world.agents[0].hello["ready"] = True
    world.run(SECOND)
    expect_cause(world, ["it is unavailable"], "out of reach")
    world.agents[0].frozen_until = world.now + HOUR
    expect_cause(world, ["answer|silent", *others], "ready|leader|it is unavailable")


@core_rule("2.7")
def an_error_has_no_failure_that_is_over(world):
    world.take_down(0)
    world.finish(world.call("get", "k"), "ok")
    world.agents[1].stalled, world.agents[1].request_ms = ["lock"], 5
    world.later(4 * SECOND, lambda: setattr(world.agents[1], "frozen_until", world.now + HOUR))
    world.agents[0].handshake_ms = HOUR
    expect_cause(world, ["answer|silent"], "out of reach")


@core_rule("2.7")
def an_error_says_that_an_agent_which_works_has_not_answered(world):
    world.finish(world.call("get", "k"), "ok")
    world.agents[0].reply_ms = HOUR
    world.later(10, world.agents[0].heal)
    expect_cause(world, ["answer|time"], "ready|leader")


@core_rule("2.7")
def an_error_tells_an_agent_without_a_cluster_from_one_of_another(world):
    world.finish(world.call("get", "k"), "ok")
    world.agents[1].hello |= {"cluster": "", "ready": False}
    world.take_down(0)
    call = world.finish(world.call("get", "k"), "ok", "refused")
    expect("another cluster" not in call.result.get("text", ""), f"a wrong cause: {call.result}")


@core_rule("2.7", "outages")
def only_a_wait_that_no_agent_has_is_reported(world):
    def expect_stuck(count):
        world.run(3 * SECOND)
        stuck = world.output["stuck"]
        expect(stuck == count, f"{stuck} waits are stuck, not {count}")

    world.table.busy |= {"a", "b"}
    world.acquire("a", MINUTE)
    expect_stuck(0)
    world.agents[0].refuse(429, "busy", ["acquire", "lock"])
    world.acquire("b", MINUTE)
    world.call("get", "k")
    expect_stuck(1)
    world.agents[0].heal()
    expect_stuck(0)
    world.take_down(0, 1)
    expect_stuck(2)


@core_rule("2.3")
def a_write_that_is_not_yet_sent_ends_with_its_lock(world):
    ends = [("release", {})] + [("detach", {"ttl_ms": HOUR})] * ("tickets" in world.features)
    for op, fields in ends:
        world.start(agents=1)
        world.hold("k", MINUTE)
        world.agents[0].refuse(503, "unavailable", ["value"])
        write = world.call("write", "k", value="v")
        world.run(20)
        world.agents[0].heal()
        world.call(op, "k", **fields)
        world.finish(write, "not-held", "refused", within_ms=200)


@core_rule("2.4")
def a_release_that_is_refused_after_an_unknown_copy_is_unknown(world):
    world.hold("k", MINUTE)
    world.agents[0].applies_unknown = False
    world.agents[0].refuse(504, "unknown", ["release"])
    release = world.call("release", "k")
    world.run(10)
    world.agents[0].refuse(403, "invalid", ["release"])
    world.finish(release, "unknown")


@core_rule("2.7")
def an_error_says_why_the_last_connection_has_ended(world):
    world.finish(world.call("get", "k"), "ok")
    for agent in world.agents:
        agent.handshake_ms = HOUR
    world.cut(0)
    expect_cause(world, ["out of reach|answer"], "ready|leader")


@core_rule("2.7", "impatient")
def a_wait_of_a_client_that_has_never_reached_an_agent_fails(world):
    world.take_down(0, 1)
    call = world.finish(world.acquire("a", MINUTE, None), "refused", within_ms=TIMEOUT_MS + 1)
    expect("out of reach" in call.result["text"], f"the error has no cause: {call.result}")
    world.table.busy.add("b")
    call = world.acquire("b", MINUTE, None)
    world.later(SECOND, world.agents[0].heal)
    world.run(2 * TIMEOUT_MS)
    expect(call.is_open, f"it has reached an agent, but got {call.result}")


@core_rule("2.6")
def each_transient_status_is_repeated(world):
    for status in 408, 500, 502:
        world.agents[0].refuse(status, "unavailable", ["acquire"])
        world.later(20, world.agents[0].heal)
        world.finish(world.acquire(f"k{status}", MINUTE, 0), "ok", within_ms=100)


@core_rule("2")
def a_deadlock_speaks_for_the_unknown_copies(world):
    world.agents[0].applies_unknown = False
    world.agents[0].refuse(504, "unknown", ["acquire"])
    call = world.acquire("k", MINUTE)
    world.run(20)
    world.agents[0].refuse(409, "deadlock", ["acquire"])
    world.finish(call, "refused", within_ms=100)


@core_rule("2.3")
def a_write_that_awaits_a_renewal_ends_with_its_lock(world):
    for blow in "revoke", "release":
        world.start(agents=1)
        world.hold("k", MINUTE)
        world.agents[0].stalled = ["renew", "renew-many"]
        world.table.displace(*world.table.holders("k"))
        world.run(10)
        write = world.call("write", "k", value="v")
        world.run(10)
        if blow == "release":
            world.call("release", "k")
        else:
            world.table.holders("k")[0].agent = 0
            world.revoke("k")
        # The write came before the revocation, so it may still be sent.
        world.finish(write, "not-held", "refused", *["ok"] * (blow == "revoke"), within_ms=100)


@core_rule("2.7", "log")
def each_kind_of_retry_is_reported(world):
    def expect_report(cause):
        reports = []
        world.run(5 * SECOND, until=lambda: reports.extend(world.output["retrying"]))
        expect(cause in str(reports), f"it reports {set(reports)}, and not {cause!r}")
        world.agents[0].heal()
        world.run(4 * SECOND)

    world.start(agents=1)
    world.hold("k", MINUTE)
    world.agents[0].refuse(503, "unavailable", ["lock"])
    world.call("get", "k")
    expect_report("it is unavailable")
    world.agents[0].refuse(503, "busy", ["renew-many"])
    world.table.displace(*world.table.holders("k"))
    expect_report("it is busy")
    world.take_down(0)
    expect_report("out of reach")
    world.agents[0].handshake_ms = 3 * SECOND
    world.silence(0)
    expect_report("answer")


@core_rule("2.7")
def an_error_names_a_failure_of_the_agent_that_follows_a_refusal(world):
    for is_down in True, False:
        world.start(agents=1)
        world.agents[0].refuse(503, "unavailable", ["lock"])
        call = world.call("get", "k")
        world.run(SECOND)
        if is_down:
            world.take_down(0)
        else:
            world.agents[0].frozen_until = world.now + HOUR
        text = world.finish(call, "refused").result["text"]
        is_right = re.search("out of reach" if is_down else "answer|silent", text)
        may_quote = "all-causes" not in world.features and not is_down
        expect(is_right or may_quote, f"an old cause: {text}")


@core_rule("2.6")
def a_watch_that_is_refused_for_the_timeout_fails(world):
    world.start(agents=1)
    world.agents[0].refuse(429, "busy", ["events"])
    watch = world.finish(world.call("watch", "k"), "refused", within_ms=TIMEOUT_MS + SECOND)
    expect("busy" in watch.result["text"], f"the error hides the cause: {watch.result}")
    world.run(SECOND)
    expect(world.wake is None, "the client has not come to rest")


@core_rule("2.8")
def the_shortest_wait_gets_a_free_lock(world):
    for wait_ms, handshake_ms in (1, 1), (1, 3 * SECOND), (100, 50), (100, 3 * SECOND):
        world.start(agents=1)
        world.agents[0].handshake_ms = handshake_ms
        world.hold("k", MINUTE, wait_ms=wait_ms)
        world.run(SECOND)
        expect(world.table.holders("k"), "it has cancelled the acquire that got the lock")


@core_rule("2.8")
def the_shortest_wait_for_a_held_lock_times_out(world):
    for handshake_ms in 1, 3 * SECOND:
        world.start(agents=1)
        world.agents[0].handshake_ms = handshake_ms
        world.table.busy.add("k")
        world.finish(world.acquire("k", MINUTE, 1), "timed-out")
        world.run(SECOND)


@core_rule("2.8")
def a_wait_for_a_free_lock_reports_an_outage(world):
    for wait_ms in 1, 100, 3 * SECOND:
        world.start(agents=1)
        world.agents[0].refuse(503, "unavailable", ["acquire"])
        call = world.finish(world.acquire("k", MINUTE, wait_ms), "refused", "unknown")
        expect("it is unavailable" in call.result["text"], f"no cause: {call.result}")


@core_rule("2.8")
def an_error_names_a_quarantine(world):
    for wait_ms in 0, 1, 3 * SECOND:
        world.start(agents=1)
        world.agents[0].hello["ready"] = False
        world.agents[0].refusals["acquire"] = failure(503, "unavailable", text="in quarantine")
        call = world.finish(world.acquire("k", MINUTE, wait_ms), "refused", "unknown")
        expect("quarantine" in call.result["text"], f"no cause: {call.result}")
