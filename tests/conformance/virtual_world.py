"""A clock, a network and an application around a client's I/O-free core."""

import base64
import collections
import heapq
import itertools
import math

from tests.conformance.judges import hooks_of, judges_of
from tests.conformance.rules import expect
from tests.conformance.virtual_agent import RENEWALS, VirtualAgent
from tests.conformance.virtual_table import Table

# No agent that works takes longer.
_PROMPT_MS = 10
# Several times what any rule or history needs.
_STEPS_AND_REQUESTS_MAX = 40_000


def _decoded(body):
    """With the text of each `_base64` field under its plain name."""
    for name in [each for each in body if each.endswith("_base64")]:
        body[name.removesuffix("_base64")] = base64.b64decode(body.pop(name)).decode()
    for each in body.get("locks", ()):
        _decoded(each)
    return body


class Link:
    def __init__(self, number, agent, now):
        self.number, self.agent, self.opened_at = number, agent, now
        self.peer, self.closed_at = None, math.inf
        self.loses_requests = self.loses_replies = False
        # The latest hello that the client has got, and its requests without a response.
        self.hello, self.open = None, {}
        self.last_arrival = now

    @property
    def is_closed(self):
        return self.closed_at != math.inf


class Request:
    def __init__(self, now, link, id, route, body):
        self.at, self.link, self.agent = now, link, link.agent
        self.id, self.route, self.body = id, route, _decoded(body)
        self.status, self.response, self.answered_at = None, {}, math.inf
        # The attached locks that a shared renewal has extended.
        self.extended = ()

    def __repr__(self):
        return f"{self.route} {self.body} to agent {self.agent}"

    def locks(self):
        """What it names of each lock, with the result for that lock."""
        if "locks" not in self.body:
            return [(self.body, self.response)] if "token" in self.body else []
        return list(zip(self.body["locks"], self.response.get("locks", itertools.repeat({}))))


class Call:
    """What the application has asked for. An acquire also describes its lock."""

    def __init__(self, now, event):
        self.at, self.event, self.op, self.key = now, event, event["event"], event["key"]
        self.outcome, self.result, self.ended_at = None, {}, math.inf
        self.copies = []
        self.token, self.valid_until = None, -math.inf
        self.stopped_at = self.released_at = math.inf
        self.is_ordered_to_stop = False

    def __repr__(self):
        return str(self.event)

    @property
    def is_open(self):
        return self.outcome is None and self.released_at == math.inf


class VirtualWorld:
    """The judges see each request, response and output, in every rule and history."""

    def __init__(self, adapter, agents=2, is_judged=True):
        self._adapter, self._is_judged = adapter, is_judged
        self.features, self.trace = adapter.features, None
        # Whether the revocation of an attached lock is reported by a notice for its anchor.
        self.notifies_anchor = False
        self.start(agents)

    def start(self, agents):
        self.now = 1_000_000
        self.table = Table(self)
        self.agents = [VirtualAgent(self, number) for number in range(agents)]
        self.requests, self.dials, self.calls = [], [], []
        # Those that are open; and by key, the acquires, and those whose lock is in use.
        self.links, self.acquires, self.locks = {}, {}, {}
        self.closed_at = math.inf
        # Since when all agents work, if a history knows.
        self.calm_from, self.delayed_until = math.inf, 0
        self.output = {}
        self.wake, self._steps, self._idle_steps = None, 0, 0
        self._dialed = set()
        self._events, self._queue, self._order = [], [], itertools.count()
        # The calls by their op and their key, or the value that they write.
        self.asked = collections.defaultdict(list)
        self._events.append({"event": "start", "agents": agents})
        self._hooks = hooks_of(judges_of(self) if self._is_judged else [])

    # The application.

    def call(self, op, key, **fields):
        """The client gets it with the next step."""
        call = Call(self.now, {"event": op, "call": len(self.calls), "key": key} | fields)
        self.calls.append(call)
        self._events.append(call.event)
        self.asked[op, fields.get("value", key)].append(call)
        if op in ("acquire", "adopt"):
            self.acquires[key] = call
        elif op in ("release", "detach"):
            self.acquires[key].released_at = self.now
            if self.locks.pop(key, None) is None:
                call.released_at = self.now
        return call

    def acquire(self, key, ttl_ms, wait_ms=600_000, **options):
        return self.call("acquire", key, ttl_ms=ttl_ms, wait_ms=wait_ms, **options)

    def hold(self, key, ttl_ms, **options):
        call = self.finish(self.acquire(key, ttl_ms, **options), "ok")
        expect(self.is_usable(key), "the lock was granted, but cannot be used")
        return call

    def finish(self, call, *outcomes, within_ms=40_000):
        self.run(within_ms, until=lambda: call.outcome)
        expect(call.outcome in outcomes, f"{call} got {call.result or 'no answer'}, not {outcomes}")
        return call

    def unwatch(self, call):
        call.released_at = self.now
        self._events.append(call.event | {"event": "unwatch"})

    def close(self):
        self.closed_at = self.now
        self.step("close")

    def is_usable(self, key):
        lock = self.locks.get(key)
        return lock is not None and self.now < min(lock.valid_until, lock.stopped_at)

    # Failures.

    def revoke(self, key):
        for grant in self.table.holders(key):
            self.table.revoke(grant)

    def links_to(self, *agents):
        return [link for link in self.links.values() if link.agent in agents]

    def cut(self, *agents):
        for link in self.links_to(*agents):
            self._close(link)

    def take_down(self, *agents):
        for number in agents:
            self.agents[number].is_down = True
        self.cut(*agents)

    def silence(self, agent, only_replies=False):
        for link in self.links_to(agent):
            link.loses_replies, link.loses_requests = True, not only_replies

    def suspend(self, duration_ms):
        """The client's machine does nothing, and the responses wait for it."""
        self.step()
        self.now += duration_ms
        self.step()

    # What has happened.

    def sent(self, *routes, since=0):
        return [each for each in self.requests if each.route in routes and each.at >= since]

    def renewals(self, since=0):
        return self.sent(*RENEWALS, since=since)

    def await_request(self, *routes, within_ms=40_000):
        """The next one, which is then on its way."""
        count = len(self.sent(*routes))
        self.run(within_ms, until=lambda: len(self.sent(*routes)) > count)
        expect(len(self.sent(*routes)) > count, f"it has not sent {routes} within {within_ms} ms")
        return self.sent(*routes)[count]

    def routes_to(self, agent):
        return {each.route for each in self.requests if each.agent == agent}

    # Time.

    def later(self, delay_ms, action):
        heapq.heappush(self._queue, (self.now + delay_ms, next(self._order), action))

    def run(self, duration_ms, until=lambda: False):
        end = self.now + duration_ms
        if self._events:
            self.step()
        while not until():
            wake = math.inf if self.wake is None else self.wake
            self.now = max(self.now, min(wake, self._queue[0][0] if self._queue else end, end))
            while self._queue and self._queue[0][0] <= self.now:
                heapq.heappop(self._queue)[2]()
            if self._events or wake <= self.now or end <= self.now:
                self.step()
            if end <= self.now:
                return

    def step(self, event=None, **fields):
        if self._events[1:] and self._events[0]["event"] == "start":
            others, self._events = self._events[1:], self._events[:1]
            self.step()
            self._events = others
        events, self._events = self._events + [{"event": event} | fields] * bool(event), []
        for link in self.links.values():
            # The client cannot know that it is dead.
            if link.loses_replies and all(each.route == "notices" for each in link.open.values()):
                self.calm_from = max(self.calm_from, self.now)
        output = self._adapter.ask(self.now, events)
        if self.trace is not None:
            self.trace(self.now, events, output)
        self.output, self.wake = output, output["wake_ms"]
        self._idle_steps = self._idle_steps + 1 if self.wake and self.wake <= self.now else 0
        self._steps += 1
        is_bounded = self._steps + len(self.requests) < _STEPS_AND_REQUESTS_MAX
        expect(is_bounded, "the client never comes to rest")
        expect(self._idle_steps < 10, "the core leaves undone what is due")
        for result in output["results"]:
            call = self.calls[result["call"]]
            expect(call.outcome is None, f"{call} is answered twice")
            call.outcome, call.result, call.ended_at = result["outcome"], result, self.now
            self._tell("on_result", call)
        for key, state in output["locks"].items():
            self._note_lock(self.acquires[key], state)
        wanted = {each["link"]: each["agent"] for each in output["links"]}
        for each in output["sends"]:
            if each["link"] in self.links:
                link = self.links[each["link"]]
                self._send(Request(self.now, link, each["id"], each["route"], each["body"] or {}))
        for number in self.links.keys() - wanted.keys():
            self.links.pop(number).closed_at = self.now
        for number in sorted(wanted.keys() - self._dialed):
            self._dial(Link(number, wanted[number], self.now))
        self._tell("on_step")
        return output

    def _tell(self, hook, *arguments):
        for method in self._hooks[hook]:
            method(*arguments)

    def _note_lock(self, lock, state):
        expect(lock.outcome == "ok", lambda: f"{lock} has a lock, but the outcome {lock.outcome}")
        self.locks[lock.key], lock.token = lock, state["token"]
        self._tell("on_lock", lock, state)
        lock.valid_until = state["valid_until_ms"]
        if state["stop"]:
            lock.stopped_at = min(lock.stopped_at, self.now)

    # The network.

    def _cross(self, agent, delay_ms, action):
        delay_ms = max(delay_ms, agent.frozen_until - self.now)
        if delay_ms > _PROMPT_MS:
            self.delayed_until = max(self.delayed_until, self.now + delay_ms)
            self.calm_from = max(self.calm_from, self.delayed_until)
        self.later(delay_ms, action)

    def _close(self, link, **fields):
        self.links.pop(link.number).closed_at = self.now
        text = f"agent {link.agent} is out of reach"
        self._events.append({"event": "closed", "link": link.number, "text": text} | fields)

    def _dial(self, link):
        agent = self.agents[link.agent]
        self._dialed.add(link.number)
        self.dials.append(link)
        self.links[link.number] = link

        def connect():
            if link.is_closed or link.loses_replies:
                return
            if agent.is_down or agent.is_untrusted:
                return self._close(link, untrusted=agent.is_untrusted)
            link.peer = dict(agent.peer)
            self._events.append({"event": "connected", "link": link.number} | link.peer)

        self._cross(agent, agent.handshake_ms, connect)

    def _send(self, request):
        link, agent, body = request.link, self.agents[request.agent], request.body
        self.requests.append(request)
        ops = {"acquire": ("acquire", "adopt"), "value": ("write",), "lock": ("get",)}
        for op in ops.get(request.route, (request.route,)):
            for call in self.asked.get((op, body.get("value", body.get("key"))), ())[-1:]:
                call.copies.append(request)
        self._tell("on_request", request)
        link.open[request.id] = request
        responses = []

        def respond(*response):
            if not responses:
                responses.append(response)
                self._cross(agent, agent.reply_ms, lambda: self._deliver(request, *response))

        if not link.loses_requests:
            # Requests keep their order, and may arrive after the client has closed the link.
            delay_ms = max(agent.request_ms, link.last_arrival - self.now)
            link.last_arrival = self.now + delay_ms
            self._cross(agent, delay_ms, lambda: agent.serve(request, respond))

    def _deliver(self, request, status, body):
        link = request.link
        if link.is_closed or link.loses_replies:
            return
        request.status, request.response, request.answered_at = status, body, self.now
        link.open.pop(request.id, None)
        if request.route == "hello" and status == 200:
            link.hello = body
        reply = {"link": link.number, "id": request.id, "status": status, "body": body}
        self._events.append({"event": "reply"} | reply)
        self._tell("on_response", request)
