"""The core adapter of the Python package."""

import collections
import itertools
import json
import sys

from cachalot._acquisition import Acquisition, Begun, to_acquire
from cachalot._calls import Copy, Query
from cachalot._chooser import Peer
from cachalot._holder import Holder
from cachalot._lease import Lease, Terms
from cachalot._timers import NEVER
from cachalot._wire import CLOSED, Reply

SECRETS = (f"{number:08}" * 4 for number in itertools.count(1))


def outcome_of(reply):
    if reply.is_unknown:
        return "unknown"
    return reply.outcome if reply.outcome in ("ok", "held", "timed-out", "not-held") else "refused"


def count_entries(root):
    """Of all collections that the package's objects refer to."""
    count, seen, unseen = 0, set(), [root]
    while unseen:
        if id(value := unseen.pop()) in seen:
            continue
        seen.add(id(value))
        if isinstance(value, (dict, list, set, collections.deque)):
            count += len(value)
            unseen += [*value, *(value.values() if isinstance(value, dict) else ())]
        elif type(value).__module__.startswith("cachalot"):
            unseen += getattr(value, "__dict__", {}).values()
    return count


class Core:
    def __init__(self, agents):
        self.holder = Holder([f"agent{each}" for each in range(agents)], 10, next(SECRETS))
        self.chooser = self.holder.chooser
        self.links, self.numbers, self.results, self.watches = [], {}, [], {}
        # By key: those that the application has not given up, and those that it has got.
        self.asked, self.granted = {}, {}
        self.told = set()
        self.wake = NEVER

    def borrow(self, route, make_body):
        """Sends a request past the Holder, as a caller does that has borrowed the connection."""
        link = self.chooser.active
        if not self.chooser.is_settled or self.holder.calls.open or self.holder.is_closed:
            return None
        copy = Copy(link, next(link.numbers), self.holder.timers.now)
        link.outbox.append({"id": copy.number, "route": route, "body": make_body(link)})
        return copy

    def answer(self, call, more=lambda: {}):
        def on_done(reply):
            fields = more() if reply.status == 200 else {"text": reply.text}
            self.results.append({"call": call, "outcome": outcome_of(reply), **fields})

        return on_done

    def connected(self, link, local=False, addresses=1):
        if self.links[link] in self.chooser.links:
            self.chooser.on_connected(self.links[link], Peer(local, addresses))

    def closed(self, link, text="closed", untrusted=False):
        self.chooser.on_disconnected(self.links[link], text, is_untrusted=untrusted)

    def reply(self, link, id, status, body):
        self.chooser.on_reply(self.links[link], id, Reply(status, body))

    def begin(self, call, claim, terms, wait, former=None):
        key = claim["key"]

        def keep():
            self.granted[key] = self.asked[key].lease
            return {}

        holder, name = self.holder, self.holder.channel.draw_idempotency_key()
        copy = "holding" not in claim and not terms.hold_at_least and self.borrow(
            "acquire", lambda link: to_acquire(link, claim | holder.who, terms, name, wait)
        )
        handlers = self.answer(call, keep), lambda: self.told.add(key)
        begun = Begun(copy, name) if copy else None
        self.asked[key] = Acquisition(holder.leases, claim, terms, wait, *handlers, former, begun)

    def acquire(self, call, key, ttl_ms, wait_ms, holding=None, hold_ms=0, renew=True, **more):
        more.pop("work", None)
        claim = {"key": key} | ({"holding": [self.granted[holding].token]} if holding else {})
        terms = Terms(ttl_ms / 1000, renew, hold_at_least=hold_ms / 1000, **more)
        self.begin(call, claim, terms, NEVER if wait_ms is None else wait_ms / 1000 or None)

    def adopt(self, call, key, ttl_ms, token, secret):
        terms, who = Terms(ttl_ms / 1000), {"secret": secret} if secret else {}
        former = Lease({"key": key}, terms, who, {"token": token, "portable": True})
        self.begin(call, {"key": key, "holding": [token]}, terms, None, former)

    def release(self, call, key, heir=None):
        if key not in self.granted:
            return self.asked.pop(key).abandon()
        fields = {"heir": heir} if heir else {}
        self.holder.timers.fire()  # as the driver does before a command
        self.holder.leases.release(self.granted.pop(key), self.answer(call), fields)

    def progress(self, key):
        self.granted[key].has_progressed = True

    def renew(self, call, key, ttl_ms):
        self.holder.renew(self.granted[key], ttl_ms / 1000, self.answer(call))

    def write(self, call, key, value):
        self.holder.write(self.granted[key], {"key": key, "value": value}, self.answer(call))

    def detach(self, call, key, ttl_ms):
        lease = self.granted.pop(key)
        on_done = self.answer(call, lambda: {"secret": lease.who.get("secret", "")})
        self.holder.detach(lease, ttl_ms / 1000, on_done)

    def get(self, call, key):
        self.holder.query(Query("lock", {"key": key}), self.answer(call))

    def ready(self, call, key):
        self.holder.query(Query("hello", {}), self.answer(call))

    def revoke(self, call, key):
        self.holder.query(Query("revoke", {"key": key}), self.answer(call))

    def watch(self, call, key):
        query = Query("events", {"key": key, "wait": "10s"}, NEVER)
        self.watches[call] = self.holder.query(query, self.answer(call))

    def unwatch(self, call, key=None):
        self.holder.calls.finish(self.watches.pop(call), CLOSED)

    def close(self):
        self.holder.close()

    def describe(self):
        self.wake = self.holder.flush()
        results, self.results[:] = list(self.results), []
        output = {"wake_ms": None if self.wake == NEVER else self.wake * 1000, "results": results}
        output |= {"links": [], "sends": [], "idle": self.holder.is_idle}
        output["settled"] = self.chooser.is_settled
        for link in self.chooser.links:
            if link not in self.numbers:
                self.numbers[link] = len(self.links)
                self.links.append(link)
            output["links"].append({"link": self.numbers[link], "agent": link.agent})
            output["sends"] += [request | {"link": self.numbers[link]} for request in link.outbox]
            link.outbox = []
        output["locks"] = {
            key: {"token": it.token, "valid_until_ms": it.valid_until * 1000}
            | {"stop": key in self.told}
            for key, it in self.granted.items()
        }
        return output


def main():
    core = None
    for line in sys.stdin:
        request, more = json.loads(line), {}
        now = request["now_ms"] / 1000
        if core is not None:
            # Rounding must not keep it from the instant that it has asked for.
            now = max(now, core.wake) if request["now_ms"] >= core.wake * 1000 else now
            core.holder.timers.now = now = max(now, core.holder.timers.now)
        for event in request["events"]:
            kind = event.pop("event")
            if kind == "start":
                core, more = Core(**event), {"client": "Python"}
                core.holder.timers.now = request["now_ms"] / 1000
            elif kind == "measure":
                more = {"entries": count_entries(core.holder)}
            else:
                getattr(core, kind)(**event)
        print(json.dumps(core.describe() | more), flush=True)


main()
