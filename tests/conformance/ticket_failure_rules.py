"""Rule 7.4 of the contract, in virtual time: each step of a ticket fails in each way."""

import contextlib
import itertools

from tests.conformance.judges import TIMEOUT_MS
from tests.conformance.recipe_rules import TICKET_SECRET, adopt, use_ticket
from tests.conformance.rules import HOUR, MINUTE, SECOND, Broken, core_rule, expect

# It outlasts the call.
_FAULT_MS = TIMEOUT_MS + 3 * SECOND


def crash_after_it(world):
    world.take_down(0)


def pause(world):
    world.agents[0].frozen_until = world.now + _FAULT_MS


def answer_unknown_and_apply_it(world):
    world.agents[0].refuse(504, "unknown")


def answer_unknown_and_drop_it(world):
    world.agents[0].refuse(504, "unknown")
    world.agents[0].applies_unknown = False


_FAULTS = crash_after_it, pause, answer_unknown_and_apply_it, answer_unknown_and_drop_it


def step_of(request):
    return "new_secret" if "new_secret" in request.body else request.route


def await_step(world, step):
    """Returns while the first request of that step is on its way."""

    def is_sent():
        return step in map(step_of, world.requests)

    world.run(SECOND, until=is_sent)
    expect(is_sent(), f"it has not sent {step}")


@contextlib.contextmanager
def case(world, step, fault):
    world.start(agents=1)
    try:
        yield
    except Broken as complaint:
        raise Broken(f"at {step}, {fault.__name__.replace('_', ' ')}: {complaint}") from None


def fail_at(world, step, fault):
    await_step(world, step)
    fault(world)
    world.later(_FAULT_MS, world.agents[0].heal)


def expect_ticket_works(world, old):
    expect(list(world.table.grants) == [old.token], "the ticket's grant is not the only one")
    expect(old.secret == TICKET_SECRET, "the lock does not have the ticket's secret")
    expect(world.wake is None, "the client has not come to rest")


def expect_adopted(world, lock):
    world.finish(lock, "ok", within_ms=TIMEOUT_MS)
    world.run(30 * SECOND)
    is_alone = list(world.table.grants) == [lock.token]
    expect(is_alone and world.is_usable(lock.key), "the adopted lock is not the only one")


@core_rule("7.4", "tickets")
def a_detachment_that_fails_at_any_step_releases_the_lock(world):
    for step, fault in itertools.product(("renew", "detach", "new_secret"), _FAULTS):
        with case(world, step, fault):
            world.agents[0].peer["local"] = True
            world.hold("k", MINUTE)
            call = world.call("detach", "k", ttl_ms=HOUR)
            fail_at(world, step, fault)
            outcomes = ["unknown"] + ["refused"] * (step != "new_secret")
            world.finish(call, *outcomes, within_ms=TIMEOUT_MS + SECOND)
            world.run(10 * SECOND)
            expect(not world.table.grants, "it stays held")
            expect(world.wake is None, "the client has not come to rest")


@core_rule("7.4", "tickets")
def a_ticket_works_again_after_an_adoption_that_fails_at_any_step(world):
    for step, fault in itertools.product(("new_secret", "acquire"), _FAULTS):
        with case(world, step, fault):
            old, lock = adopt(world)
            fail_at(world, step, fault)
            world.finish(lock, "unknown", within_ms=TIMEOUT_MS + SECOND)
            world.run(10 * SECOND)
            expect_ticket_works(world, old)
            expect_adopted(world, use_ticket(world, old))


@core_rule("7.4", "tickets")
def a_repeated_adoption_waits_for_the_clean_up(world):
    for step, fault in itertools.product(("new_secret", "acquire"), _FAULTS):
        with case(world, step, fault):
            old, lock = adopt(world)
            fail_at(world, step, fault)
            world.finish(lock, "unknown", within_ms=TIMEOUT_MS + SECOND)
            expect_adopted(world, use_ticket(world, old))


def give_up(world):
    world.call("release", "k")


def close(world):
    world.close()


def give_up_during_a_crash(world):
    crash_after_it(world)
    give_up(world)


@core_rule("7.4", "tickets")
def a_ticket_works_again_after_an_adoption_that_is_given_up_at_any_step(world):
    faults = give_up, close, give_up_during_a_crash
    for step, fault in itertools.product(("new_secret", "acquire"), faults):
        with case(world, step, fault):
            old = adopt(world)[0]
            fail_at(world, step, fault)
            world.run(_FAULT_MS + 3 * SECOND)
            expect_ticket_works(world, old)


@core_rule("7.4", "tickets")
def a_ticket_works_again_after_its_acquire_is_refused(world):
    for has_moved in False, True:
        world.start(agents=2)
        world.agents[0].stalled = ["acquire"] * has_moved
        world.agents[has_moved].refuse(403, "invalid", ["acquire"])
        old, lock = adopt(world)
        if has_moved:
            world.run(100)
            world.take_down(0)
        world.finish(lock, "refused", "unknown", within_ms=SECOND)
        world.run(SECOND)
        expect_ticket_works(world, old)


@core_rule("7.4", "tickets")
def an_adoption_releases_the_old_grant_after_an_outage(world):
    lock = adopt(world)[1]
    await_step(world, "acquire")
    world.agents[0].refuse(503, "unavailable", ["release"])
    world.later(_FAULT_MS, world.agents[0].heal)
    world.run(_FAULT_MS)
    expect_adopted(world, lock)


@core_rule("7.4", "tickets")
def the_lock_of_a_revoked_ticket_is_released(world):
    answers = ("ok", True), ("not-held", True), ("not-held", False)
    for answer, is_in_clean_up in itertools.product(answers, (False, True)):
        world.start(agents=1)
        world.table.revoked_outcome, world.table.tells_revocations = answer
        old, lock = adopt(world)
        if is_in_clean_up:
            fail_at(world, "acquire", crash_after_it)
            world.finish(lock, "unknown")
        world.table.revoke(old)
        world.finish(lock, "not-held", "refused", "unknown", within_ms=30)
        world.run(5 * SECOND)
        expect(not world.table.grants, f"it stays held after (outcome, must_release) = {answer}")


@core_rule("7.4", "tickets")
def the_clean_up_of_an_adoption_is_given_up(world):
    world.start(agents=1)
    lock = adopt(world)[1]
    await_step(world, "new_secret")
    crash_after_it(world)
    world.finish(lock, "unknown")
    world.run(2 * MINUTE + 5 * SECOND)
    world.agents[0].heal()
    began = world.now
    world.run(SECOND)
    expect(not world.renewals(since=began), "it still cleans up")
