"""An agent in virtual time. A rule or a history sets its attributes to make it fail."""

import collections
import itertools

from tests.conformance.virtual_table import failure, ok, to_ms

RENEWALS = ("renew", "renew-many", "renew-shared", "check")
# A full agent has room for all other routes.
SHARED_OUT = ("acquire", "value", "lock", "revoke", "events")
ROUTES = (*RENEWALS, *SHARED_OUT, "release", "cancel", "detach")
# A cluster with a capacity commits once in this time.
_ROUND_MS = 500


class VirtualAgent:
    def __init__(self, world, number):
        self._world = world
        self.hello = {"name": f"n{number}", "id": f"{number + 1:032x}", "caller": "cert:app"}
        self.hello |= {"cluster": "1" * 32, "cluster_name": "one"}
        # What the client learns from the connection.
        self.peer = {"local": False, "addresses": 1}
        self._notices, self._listener, self._polls = [], None, {}
        # The requests that wait for its cluster.
        self._held = {}
        # After this time it gives up a request that its cluster does not answer.
        self.stall_ms = 5000
        # How many locks its cluster grants or renews in a second, in order. None: any number.
        self.capacity = None
        self._backlog, self._credit = collections.deque(), 0
        self.heal()

    def heal(self):
        self.hello["ready"] = True
        self.is_down = self.is_untrusted = False
        self.handshake_ms = self.reply_ms = self.request_ms = 1
        self.frozen_until = 0
        # The routes that its cluster does not answer, and those with a failure instead.
        self.stalled, self.refusals = (), {}
        # Whether a request takes effect in spite of 504.
        self.applies_unknown = True
        # Which locks of batches it leaves out.
        self.omissions = itertools.repeat(False)
        held, self._held = self._held, {}
        for request, respond in held.items():
            self.serve(request, respond)

    def refuse(self, status, outcome, routes=ROUTES):
        self.refusals |= dict.fromkeys(routes, failure(status, outcome))

    def omits(self):
        return next(self.omissions)

    def post(self, notice):
        self._notices.append(notice)
        self._answer_listener()

    def serve(self, request, respond):
        if self.capacity is None or request.route not in ("acquire", *RENEWALS):
            return self._answer(request, respond)
        if not self._backlog:
            self._world.later(_ROUND_MS - self._world.now % _ROUND_MS, self._commit)
        self._backlog.append((request, respond))

    def _commit(self):
        """A request that exceeds the credit of this round leaves a debt for the next."""
        self._credit = min(self._credit, 0) + self.capacity * _ROUND_MS / 1000
        while self._backlog and self._credit > 0:
            request, respond = self._backlog.popleft()
            self._credit -= max(len(request.locks()), 1)
            self._answer(request, respond)
        if self._backlog:
            self._world.later(_ROUND_MS, self._commit)

    def _answer(self, request, respond):
        route, refusal = request.route, self.refusals.get(request.route)
        if route in self.stalled:
            self._held[request] = respond
            return self._world.later(self.stall_ms, lambda: self._give_up(request))
        if refusal is not None:
            respond(*refusal)
            if refusal[0] != 504 or not self.applies_unknown:
                return None
        name = "on_" + route.replace("-", "_")
        method = getattr(self, name, None) or getattr(self._world.table, name)
        if response := method(request, respond):
            respond(*response)

    def on_hello(self, request, respond):
        return ok(**self.hello)

    def on_notices(self, request, respond):
        def time_out():
            if self._listener is respond:
                self._listener = None
            respond(*ok(notices=[]))

        self._listener = respond
        self._answer_listener()
        self._world.later(to_ms(request.body.get("wait", 0)), time_out)

    def on_events(self, request, respond):
        self._polls[request.link, request.id] = respond

    def on_withdraw(self, request, respond):
        if poll := self._polls.pop((request.link, request.body["id"]), None):
            poll(*failure(503, "withdrawn"))
        return ok()

    def _give_up(self, request):
        if request in self._held:
            self._held.pop(request)(*failure(504, "unknown"))

    def _answer_listener(self):
        if self._notices and self._listener is not None:
            self._listener(*ok(notices=self._notices))
            self._notices, self._listener = [], None
