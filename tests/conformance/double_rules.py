"""A test double gives an agent's answers: both get the same random calls through one library."""

import concurrent.futures
import os
import re
import time
from collections.abc import Callable
from typing import Any, Optional

from tests.conformance.adapter import Adapter, Pending
from tests.conformance.agents import Agent, World
from tests.conformance.random_calls import SHORT_DELAY_MS, Call, Claims, RandomCalls
from tests.conformance.rules import MINUTE, PATIENCE_S, Broken, expect, rule, to_seeds

Json = dict[str, Any]

_CALLS_PER_SEED = 60
# After a stall a client may reconnect, which can cost a waiter its place, or a lease may end.
# So a seed that differs after so slow a call is played again, with new clients.
_STALL_S, _ATTEMPTS = 0.5, 4
_ENDS = "released", "lost", "expired"
_TOKEN = re.compile(r"\d{18,19}")
_TIME_OR_CURSOR = re.compile(r"(remaining|cursor)\w*\W+[^\s,)}]+", re.I)


class Side:
    """A client that makes one call at a time, and awaits all that follows from it."""

    def __init__(self, client: Adapter, prefix: str, lose: Callable[[str, str], object]) -> None:
        self.claims = Claims()
        self._client, self._lose, self._barrier = client, lose, f"{prefix}barrier"
        self._barrier_lock = client.hold(self._barrier, MINUTE, owner="suite")
        self._watch = client.ask("watch", key=prefix, is_prefix=True)["id"]
        self._next = client.send("next", watch=self._watch)
        # By the number of the call that has asked for the lock.
        self._requests: dict[int, Pending] = {}
        self._tickets: dict[int, str] = {}
        self._ranks: dict[str, int] = {}
        self._events: list[Json] = []

    def play(self, call: Call) -> list[str]:
        """The events, the result, and the results of the waits that have ended."""
        self._events = []
        results = [getattr(self, f"_on_{call.op}", self._ask)(call)]
        if call.op not in ("get", "list", "verify"):
            # No event of the call comes after that of a later write.
            self._client.ask("write", lock=self._barrier_lock["id"], value="")
            self._await_event("value-set", key=self._barrier)
        events = [each for each in self._events if each["key"] != self._barrier]
        answered = {each["owner"] for each in events if each["kind"] in ("granted", "gave-up")}
        for waiter in list(self.claims.waiting.values()):
            if waiter.fields["owner"] in answered:
                results.append(self._finish(self.claims.waiting.pop(waiter.number)))
        lines = [self._describe(each) for each in events + results]
        if call.op in ("lose", "get"):
            # The suite cannot make a lease expire at an agent, so it reports a loss there.
            return [line.replace("lost", "expired") for line in lines]
        return lines

    def close(self) -> None:
        self._client.release(self._barrier_lock)

    def _describe(self, response: Json) -> str:
        def rank(token: re.Match[str]) -> str:
            return f"token-{self._ranks.setdefault(token[0], len(self._ranks))}"

        fields = sorted(response.keys() - {"id", "text", "ticket"})
        text = ", ".join(f"{name}: {response[name]}" for name in fields)
        return _TOKEN.sub(rank, _TIME_OR_CURSOR.sub(r"\1", text))

    def _await_event(self, *kinds: str, **fields: str) -> Json:
        while True:
            for event in self._events:
                if event["kind"] in kinds and fields.items() <= event.items():
                    return event
            done, _ = concurrent.futures.wait([self._next.future], PATIENCE_S)
            expect(done, f"no event {' or '.join(kinds)} with {fields} in {PATIENCE_S} s")
            self._events.append(self._next.result())
            self._next = self._client.send("next", watch=self._watch)

    def _await_end(self, lock: Call) -> None:
        end = self._await_event(*_ENDS, token=self._token(lock))
        if end["kind"] != "released" and lock.fields.get("delay_ms") == SHORT_DELAY_MS:
            for key in lock.keys:
                self._await_event("delay-ended", key=key)
        self.claims.held.pop(lock.number, None)
        self.claims.detached.pop(lock.number, None)

    def _token(self, lock: Call) -> str:
        return self._requests[lock.number].result()["token"]

    def _ask(self, call: Call) -> Json:
        lock = {"lock": self._requests[call.lock.number].id} if call.lock else {}
        return self._client.send(call.op, **call.fields, **lock).response()

    def _finish(self, call: Call) -> Json:
        response = self._requests[call.number].response()
        if response["outcome"] == "ok":
            self.claims.held[call.number] = self.claims.granted[call.number] = call
        return response

    def _on_acquire(self, call: Call) -> Json:
        holding = [{"lock": self._requests[number].id} for number in call.fields["holding"]]
        request = self._client.send("acquire", **call.fields | {"holding": holding})
        self._requests[call.number] = request
        either = [request.future, self._next.future]
        done, _ = concurrent.futures.wait(either, PATIENCE_S, concurrent.futures.FIRST_COMPLETED)
        expect(done, f"the acquire is neither answered nor queued in {PATIENCE_S} s")
        if request.future.done() or self._next.result()["kind"] != "wanted":
            return self._finish(call)
        self.claims.waiting[call.number] = call
        return {"outcome": "waits"}

    def _on_cancel(self, call: Call) -> Json:
        response = self._ask(call)
        self._await_event("gave-up", owner=call.lock.fields["owner"])
        return response

    def _on_release(self, call: Call) -> Json:
        response = self._ask(call)
        self._await_end(call.lock)
        return response

    def _on_lose(self, call: Call) -> Json:
        self._lose(call.lock.keys[0], self._token(call.lock))
        self._await_end(call.lock)
        self._ask(call._replace(op="release"))
        return {}

    def _on_verify(self, call: Call) -> Json:
        return self._client.send("verify", **call.fields, token=self._token(call.lock)).response()

    def _on_revoke(self, call: Call) -> Json:
        response = self._ask(call)
        for lock in self.claims.held.values():
            if call.fields["key"] in lock.keys:
                self._client.ask("await_stop", lock=self._requests[lock.number].id)
        for lock in self.claims.holders_of(call.fields["key"]):
            self.claims.revoked.add(lock.number)
        return response

    def _on_detach(self, call: Call) -> Json:
        response, number = self._ask(call), call.lock.number
        if response["outcome"] == "ok":
            self._tickets[number] = response["ticket"]
            self.claims.tickets[number] = self.claims.held.pop(number)
            self.claims.detached[number] = call.lock
        return response

    def _on_adopt(self, call: Call) -> Json:
        ticket = self._tickets[call.lock.number]
        self._requests[call.number] = self._client.send("adopt", ticket=ticket, ttl_ms=MINUTE)
        response = self._finish(call.lock._replace(number=call.number))
        if call.lock.number in self.claims.detached:
            self._await_end(call.lock)
        return response


class Comparison:
    """A client of the agent, and a test double."""

    def __init__(self, world: World, agent: Agent) -> None:
        self.has_stalled = False
        self._agent, self._relay = agent, world.relay(agent)
        self._client, self._double = world.client(self._relay.address), world.double()
        self._client.release(self._client.hold(world.key))
        requests = b"".join(pair.requests for pair in self._relay.pairs).decode()
        self._secret = re.findall(r'"secret": ?"([^"]+)"', requests)[0]

    def find_difference(self, calls: RandomCalls) -> Optional[str]:
        real = Side(self._client, calls.prefix, self._lose_at_agent)
        double = Side(self._double, calls.prefix, lambda key, _: self._double.ask("lose", key=key))
        self.has_stalled, history = False, [f"after these calls (DOUBLE_SEEDS={calls.seed})"]
        for call in calls.draw(real.claims, _CALLS_PER_SEED):
            history.append(str(call))
            began = time.monotonic()
            try:
                wanted, got = real.play(call), double.play(call)
                expect(wanted == got, "\n  ".join(["the agent:", *wanted, "the double:", *got]))
            except Broken as complaint:
                return "\n  ".join([*history, str(complaint)])
            finally:
                self.has_stalled |= time.monotonic() - began > _STALL_S
        real.close()
        double.close()
        for pair in self._relay.pairs:
            pair.requests = b""
        return None

    def _lose_at_agent(self, key: str, token: str) -> None:
        self._agent.post("release", key=key, token=token, secret=self._secret, lost=True)


@rule("double", "double")
def a_test_double_gives_the_results_and_events_of_an_agent(world: World) -> None:
    # The member of every double has this name.
    agent = world.agent(name="test", session="1m")
    comparison = Comparison(world, agent)
    for seed in to_seeds(os.environ.get("DOUBLE_SEEDS", "1..12")):
        attempt = 1
        while difference := comparison.find_difference(RandomCalls(seed, f"{seed}.{attempt}/")):
            expect(comparison.has_stalled and attempt < _ATTEMPTS, difference)
            comparison, attempt = Comparison(world, agent), attempt + 1
