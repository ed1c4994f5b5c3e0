"""However a lock is held, it is the same to a child, a watcher and an administrator, and it ends
in the same way with its client."""

import concurrent.futures
import re

from tests.conformance.holding import SHORT_MS, SHORT_SESSION, WAYS, Holding, lock_rule
from tests.conformance.rules import await_true, expect, rule
from tests.released import survey

# Longer than a short promise, and than the timeout of a close.
_CLOSE_S = 12


@lock_rule("8.6")
def a_child_with_the_token_uses_the_lock_at_any_agent_of_its_list(world, hold):
    held = hold(count=6)
    # Each command may take its lock off the shared lease, so it gets another.
    locks = iter(held.locks.items())
    for agents in held.agent.socket, f"{world.hub.socket},{held.agent.socket}":
        for command, flag, *words in (
            ("run", "--holding", "--wait=5s", "--", "true"),
            ("value", "--token", "--set=child"),
            ("renew", "--token", "--ttl=2h"),
        ):
            key, lock = next(locks)
            for line in ("verify", "--token"), (command, flag, *words):
                common = key, f"--agent={agents}", f"{line[1]}={lock['token']}"
                done = survey.run(world.site.program, line[0], *common, *line[2:])
                expect(done.returncode == 0, f"{line[0]} at {agents} fails: {done.stderr}")
            state = world.hub.state(key)
            expect(command != "value" or state["value"] == "child", f"no value in {state}")
            is_longer = state["locks"][0]["remaining_ms"] > 7_000_000
            expect(command != "renew" or is_longer, f"no longer lease in {state}")
    for lock in held.locks.values():
        expect(held.client.is_valid(lock), "the child has cost the holder its lock")
    held.release_all()
    held.expect_end("released")


@lock_rule("8")
def an_administrator_sees_each_lock_and_its_revocation(world, hold):
    held = hold(owner="ann", flags=[f"--http={survey.free_address()}"])
    listed = world.hub.ask("locks", "--holder", held.agent.name)["locks"]
    seen = {e["key"]: (e["token"], e["owner"], e["mode"]) for e in listed}
    wanted = {key: (lock["token"], "ann", "exclusive") for key, lock in held.locks.items()}
    expect(seen == wanted, f"`locks` shows {seen}")
    count = held.agent.used("client_locks")
    expect(count == len(wanted), f"client_locks counts {count} of {len(wanted)}")

    before = held.agent.count_lost()
    world.hub.post("revoke", key=world.key, reason="conformance")
    held.client.ask("await_stop", lock=held.lock["id"])
    held.release_all()
    held.await_all_free()
    await_true("the revocation is counted once", lambda: held.agent.count_lost() == before + 1)
    await_true("client_locks is zero", lambda: held.agent.used("client_locks") == 0)


@lock_rule("8")
def the_agent_logs_and_counts_each_lock_that_expires(world, hold):
    held = hold(ttl_ms=SHORT_MS, has_relay=True, flags=[f"--http={survey.free_address()}"])
    before = held.agent.count_lost()
    held.relay.is_down = True
    held.relay.silence()
    held.expect_end("expired")
    held.await_all_free()

    def logged():
        return sorted(re.findall(r"lock_lost: lost (key-[^ ,]*)", held.agent.log.read_text()))

    await_true("each loss is logged", lambda: set(logged()) >= set(held.locks))
    expect(logged() == sorted(held.locks), f"the log has {logged()}")
    lost = before + len(held.locks)
    await_true("each loss is counted once", lambda: held.agent.count_lost() == lost)


@lock_rule("1.4", "many")
def an_agent_that_leaves_revokes_each_lock_that_is_not_released(world, hold):
    held = hold(count=40, session=SHORT_SESSION, flags=["--leave-timeout=1s"])
    with held.freed_within_a_minute():
        done = held.agent.run("leave")
        expect(done.returncode == 0, f"leave fails: {done.stderr}")
        for lock in held.locks.values():
            held.client.ask("await_stop", lock=lock["id"])


@lock_rule("1.5")
def the_locks_of_a_dead_local_client_end_with_their_last_promise(world, hold):
    held = hold(session=SHORT_SESSION)
    with held.freed_within_a_minute():
        held.client.kill()
    held.expect_end("lost")


@lock_rule("1.3", "work")
def work_keeps_its_lock_after_the_close_until_it_returns(world, hold):
    held = hold(ttl_ms=SHORT_MS, work=True)
    closing = held.client.send("close")
    held.client.ask("await_stop", lock=held.lock["id"])
    wait_s = 1.5 * SHORT_MS / 1000
    expect(not world.hub.is_granted(world.key, wait_s), "it passed on under its work")
    expect(len(held.holders()) == len(held.locks), "another lock has ended under its work")
    held.release_all()
    closing.result()
    held.expect_end("released")
    held.await_all_free()


@lock_rule("1.3")
def a_close_does_not_release_a_handle_that_is_in_use(world, hold):
    held = hold()
    closing = held.client.send("close")
    held.client.ask("await_stop", lock=held.lock["id"])
    expect(not world.hub.is_granted(world.key, 0.5), "it passed on before its release")
    held.release_all()
    closing.result()
    held.expect_end("released", "lost")


@lock_rule("1.3")
def the_locks_of_a_local_client_that_is_closed_and_exits_under_its_work_are_freed(world, hold):
    held = hold(session=SHORT_SESSION, work=True)
    with held.freed_within_a_minute():
        held.client.send("close")
        held.client.ask("await_stop", lock=held.lock["id"])
        held.client.exit()


@lock_rule("1.3")
def the_handles_of_a_remote_client_that_is_closed_and_exits_are_freed(world, hold):
    held = hold(session=SHORT_SESSION, over_tls=True)
    with held.freed_within_a_minute():
        world.end_turn()
        # A close that waits for the handles never returns.
        concurrent.futures.wait([held.client.send("close").future], _CLOSE_S)
        held.client.exit()


@rule("8.2", "shared-lease")
def more_locks_than_any_request_takes_are_attached_moved_and_released(world):
    way = next(each for each in WAYS if each.is_attached and each.is_moved)
    held = Holding(world, way, count=1100)
    held.release_all()
    held.await_all_free()
