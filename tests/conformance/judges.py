"""What must hold at every step of a virtual world. Each complaint names its rule."""

import collections
import math

from tests.conformance.rules import expect
from tests.conformance.virtual_agent import RENEWALS
from tests.conformance.virtual_table import ANCHOR, to_ms

TIMEOUT_MS = 10_000
WEEK_MS = 7 * 24 * 3_600_000
# For the rounding of times and durations.
_EXACT_MS, _ROUGH_MS = 0.01, 1.01
# After all agents have worked for so long, a client has caught up.
_RECOVERY_MS = 6000
_SIGNED = (*RENEWALS, "acquire", "release", "cancel", "detach", "value", "notices")


def judges_of(world):
    kinds = Connections, Validity, Upkeep, Requests, Answers, Load, Sharing
    return [each(world) for each in kinds]


def hooks_of(judges):
    """For each hook of Judge, the methods of the judges that override it."""
    return {
        hook: [getattr(each, hook) for each in judges if hook in vars(type(each))]
        for hook in vars(Judge)
        if hook.startswith("on_")
    }


def is_in_doubt(copy):
    return copy.status is None or copy.response.get("effect") == "unknown"


class Judge:
    def __init__(self, world):
        self.world = world

    def on_request(self, request):
        pass

    def on_response(self, request):
        pass

    def on_result(self, call):
        pass

    def on_lock(self, lock, state):
        """`lock` is as it was before this step."""

    def on_step(self):
        pass

    def lock_of(self, named):
        """The application's lock that a request names, or None."""
        lock = self.world.acquires.get(named["key"])
        return lock if lock is not None and lock.token == named["token"] else None

    def is_calm(self, since=0):
        return max(self.world.calm_from, since) + _RECOVERY_MS <= self.world.now


class Validity(Judge):
    """What the application is told of a lock."""

    def __init__(self, world):
        super().__init__(world)
        self._promised = collections.defaultdict(int)
        self._longest = collections.defaultdict(int)
        self._latest = {}
        # Locks that must stop; and those that may, because their anchor must.
        self._ordered, self._excused = set(), set()
        self._attached = collections.defaultdict(set)

    def on_request(self, request):
        if request.route == "renew-shared":
            self._attached[request.body["token"]].update(request.body.get("attach", ()))

    def on_response(self, request):
        response = request.response
        reports = [(named["token"], result) for named, result in request.locks()]
        if request.route == "acquire" and request.status == 200:
            reports = [(response["token"], response)]
        reports += [(token, response) for token in request.extended]
        news = response.get("notices", []) + response.get("missing", [])
        reports += [(each["token"], each) for each in news]
        for token, report in reports:
            if promise_ms := report.get("valid_ms"):
                end = request.at + 0.999 * promise_ms
                self._promised[token] = max(self._promised[token], end)
                self._longest[token] = max(self._longest[token], promise_ms)
                self._latest[token] = promise_ms
            if "must_release" in report:
                self._excused |= self._attached[token]
            if "must_release" in report or report.get("outcome") == "not-held":
                is_binding = request.route in (*RENEWALS, "acquire", "notices")
                (self._ordered if is_binding else self._excused).add(token)

    def on_lock(self, lock, state):
        world, token, until = self.world, lock.token, state["valid_until_ms"]
        excess = until - self._promised[token]
        expect(
            excess <= _EXACT_MS,
            lambda: f"rule 1.1: {lock.key} is valid {excess} ms beyond its promise",
        )
        if lock.stopped_at != math.inf:
            expect(state["stop"], lambda: f"rule 1.2: {lock.key} is usable again")
            is_extended = until > lock.valid_until + _EXACT_MS
            expect(
                not is_extended or lock.stopped_at == world.closed_at,
                lambda: f"rule 1.2: {lock} grows",
            )
        elif not state["stop"]:
            expect(
                until > lock.valid_until - _EXACT_MS,
                lambda: f"rule 1.1: the deadline of {lock} falls",
            )
            expect(
                token not in self._ordered,
                lambda: f"rules 1.4, 1.9: {lock.key} was not told to stop",
            )
            expect(
                world.closed_at == math.inf,
                lambda: f"rule 1.3: {lock.key} does not know of the close",
            )
            last = until if lock.valid_until == -math.inf else min(until, lock.valid_until)
            expect(
                world.now < last + _EXACT_MS,
                lambda: f"rule 1.2: {lock.key} was not told of its end",
            )
            if self.is_calm(lock.ended_at - _RECOVERY_MS + self._latest[token] / 2):
                is_fresh = until - world.now >= 0.6 * self._latest[token] - 30
                expect(
                    is_fresh or not lock.event.get("renew", True),
                    lambda: f"rule 3.1: {lock} is stale",
                )
        elif token in self._ordered or token in self._excused or world.closed_at != math.inf:
            lock.is_ordered_to_stop = True
        else:
            early = max(lock.valid_until, until) - world.now
            allowed = min(self._longest[token] / 10, 1000) + _ROUGH_MS
            expect(
                early <= allowed, lambda: f"rule 1.2: {lock.key} was told to stop {early} ms early"
            )
            is_calm = self.is_calm() or world.calm_from <= lock.at
            expect(
                not is_calm or not lock.event.get("renew", True),
                lambda: f"section 3: {lock} was lost",
            )

    def on_result(self, call):
        if call.op in ("acquire", "adopt") and call.outcome == "ok":
            tokens = [e.response["token"] for e in call.copies if e.status == 200]
            expect(tokens, "it reports a success that no agent has answered")
            token = tokens[-1]
            expect(self._promised[token] > self.world.now, f"rule 1.1: {call} got a stale grant")


class Upkeep(Judge):
    """Renewals and releases, and that nothing stays held."""

    def __init__(self, world):
        super().__init__(world)
        # By token: the link on which it was last granted or renewed, and the member that has it.
        self._here, self._member = {}, {}
        self._unwanted_since = {}
        self._look_at = 0

    def on_response(self, request):
        if request.route == "acquire" and request.status == 200:
            self._here[request.response["token"]] = request.link
            if not request.response["portable"]:
                self._member[request.response["token"]] = request.link.hello["id"]
        for named, result in request.locks():
            if request.route in RENEWALS and result.get("outcome") == "ok":
                self._here[named["token"]] = request.link

    def on_request(self, request):
        body, route = request.body, request.route
        for token in [body["token"]] if route == "value" else body.get("holding", ()):
            is_used = any(each.token == token for each in self.world.locks.values())
            is_here = self._here.get(token) is request.link or not (is_used or route == "value")
            expect(
                is_here or self._has_stopped(token),
                lambda: f"rules 3.3, 8.6: not renewed: {request}",
            )
        for token in body.get("attach", ()):
            link = self._here.pop(token, None)
            is_here = link in (None, request.link) or link.agent == request.agent
            expect(is_here, lambda: f"rule 8.2: the agent does not have {token} of {request}")
        if route == "cancel" and (lock := self.world.locks.get(body["key"])):
            grant = self.world.table.grants.get(lock.token)
            expect(
                not grant or grant.name != body["idempotency_key"], lambda: f"rule 1.3: {request}"
            )
        for named, _ in request.locks():
            if lock := self.lock_of(named):
                self._check(request, named, lock)

    def _has_stopped(self, token):
        locks = [each for each in self.world.acquires.values() if each.token == token]
        return any(min(each.stopped_at, each.released_at) != math.inf for each in locks)

    def _check(self, request, named, lock):
        now, terms, route = self.world.now, lock.event, request.route
        member = self._member.get(lock.token)
        is_over = lock.released_at != math.inf or lock.valid_until <= now
        expect(
            member in (None, request.link.hello["id"]) or is_over,
            lambda: f"rule 3.1: moved: {request}",
        )
        if route == "release":
            is_free = lock.released_at <= now or lock.valid_until <= now + _EXACT_MS
            expect(is_free, f"rule 1.3: {lock.key} was released while it was in use and valid")
            is_lost = request.body.get("lost", False)
            expect(
                is_lost or lock.released_at != math.inf,
                lambda: f"rule 1.2: {request} does not say lost",
            )
            is_whole = lock.stopped_at == math.inf and lock.released_at + 1000 < lock.valid_until
            is_whole &= lock.token in self.world.table.grants
            expect(not (is_lost and is_whole), lambda: f"rule 1.2: {request} was not lost")
        elif route == "value":
            write = next(each for each in self.world.calls if request in each.copies)
            may_write = "last-write" in self.world.features
            may_write &= lock.stopped_at == self.world.closed_at
            may_write |= write.at <= lock.stopped_at
            expect(may_write, lambda: f"rule 1.4: {lock.key} has stopped, but {request}")
        elif "ttl" in named and route in RENEWALS:
            asked = self.world.asked["renew", lock.key] + self.world.asked["detach", lock.key]
            ttl_ms = to_ms(named["ttl"])
            may_renew = asked or now <= lock.stopped_at or lock.stopped_at == self.world.closed_at
            expect(may_renew, lambda: f"rule 1.4: it has stopped, but {request}")
            longest = max(
                terms["ttl_ms"], terms.get("hold_ms", 0), *(e.event["ttl_ms"] for e in asked)
            )
            expect(
                100 - _EXACT_MS <= ttl_ms <= longest + _ROUGH_MS, lambda: f"another ttl: {request}"
            )
            if not terms.get("renew", True) and not asked:
                end = lock.ended_at + longest + 100 + _ROUGH_MS
                expect(now + ttl_ms <= end, lambda: f"rule 1.11: {request} prolongs the lease")

    def on_step(self):
        world = self.world
        if world.now < self._look_at:
            return
        self._look_at = world.now + 500
        for grant in world.table.grants.values():
            if self._is_wanted(grant) or not grant.is_portable:
                self._unwanted_since.pop(grant.token, None)
                continue
            since = self._unwanted_since.setdefault(grant.token, world.now)
            # The client may give up after the lease, or after a minute.
            had_time = world.calm_from + _RECOVERY_MS < since + grant.ttl_ms - TIMEOUT_MS
            is_left = self.is_calm(since) and (had_time or world.calm_from < since - 1000)
            expect(not is_left, lambda: f"rules 2.2, 2.4: {grant.key} stays held")

    def _is_wanted(self, grant):
        world = self.world
        if grant.key.startswith(ANCHOR):
            return any(lock.valid_until > world.now for lock in world.locks.values())
        lock = world.acquires.get(grant.key)
        if lock is None or lock.is_open or grant.name == "planted" and lock.outcome != "ok":
            return True
        if lock.token != grant.token:
            return False
        stays = lock.released_at == math.inf and lock.valid_until > world.now
        stays |= world.now < lock.ended_at + lock.event.get("hold_ms", 0) + 1000
        stays |= lock.event.get("hold_ms", 0) > 0.9 * lock.event["ttl_ms"]
        return stays or bool(world.asked["detach", lock.key])


class Requests(Judge):
    """The fields of requests."""

    def __init__(self, world):
        super().__init__(world)
        self._secret = self._first_caller = None
        self._names = {}
        self._numbers = {}

    def on_request(self, request):
        body, route = request.body, request.route
        if route == "hello":
            return
        self._first_caller = self._first_caller or request.link.hello["caller"]
        lock = self.world.acquires.get(body.get("key"))
        if route not in _SIGNED:
            expect("secret" not in body, lambda: f"the schema has no secret: {request}")
        elif route == "acquire" or route == "notices":
            self._secret = self._secret or body.get("secret")
            expect(
                self._secret and body.get("secret") == self._secret, lambda: f"rule 1.7: {request}"
            )
            caller = body.get("first_caller") or request.link.hello["caller"]
            expect(caller == self._first_caller, lambda: f"rule 3.5: {request}")
        if route == "renew-many":
            size = sum(len(each["key"].encode()) for each in body["locks"])
            fits = size <= 16384 or "key-limit" not in self.world.features
            expect(0 < len(body["locks"]) <= 256 and fits, f"rule 5.2: {size} bytes")
        if route == "acquire":
            self._check_acquire(request, lock)
        if route == "value":
            self._check_write(request)
        for named in body.get("locks", [body] if route in ("acquire", *RENEWALS[:3]) else []):
            self._check_binding(request, self.world.acquires.get(named["key"]))

    def _check_binding(self, request, lock):
        is_bound = request.body.get("release_on_disconnect", False)
        if lock is not None and lock.event.get("hold_ms"):
            expect(not is_bound, f"rule 7.2: a minimum hold ends with its process: {request}")
        elif request.link.peer["local"] and (lock is None or lock.op == "acquire"):
            expect(is_bound or lock and lock.released_at != math.inf, f"rule 1.5: {request}")

    def _check_acquire(self, request, lock):
        body, now = request.body, self.world.now
        name, ttl_ms = body["idempotency_key"], to_ms(body["ttl"])
        expect(self._names.setdefault(name, body["key"]) == body["key"], f"rule 2.1: {request}")
        if lock is None:
            return
        expect(abs(ttl_ms - min(lock.event["ttl_ms"], 60_000)) < _ROUGH_MS, f"rule 1.10: {request}")
        expect(now <= min(lock.released_at, lock.ended_at), f"it has ended, but {request}")
        wait_ms = lock.event.get("wait_ms", 0)
        left_ms = WEEK_MS if wait_ms is None else min(max(lock.at + wait_ms - now, 0), WEEK_MS)
        error_ms = abs(to_ms(body.get("wait", 0)) - left_ms)
        expect(error_ms < (3_600_000 if wait_ms is None else 2), f"rule 2.1: the wait of {request}")
        if len(lock.copies) > 1 and (former := lock.copies[-2]).body["idempotency_key"] != name:
            is_over = former.status == 200 or former.status == 409
            expect(is_over, f"rule 2.1: a retry has a new idempotency key: {request}")

    def _check_write(self, request):
        value, number = request.body["value"], request.body.get("number")
        if not self.world.table.orders_writes:
            return expect(not number, f"rule 2.3: the cluster does not order {request}")
        order = [call.event["value"] for call in self.world.calls if call.op == "write"]
        expect(number and self._numbers.setdefault(value, number) == number, f"rule 2.3: {request}")
        numbers = [self._numbers[each] for each in order if each in self._numbers]
        expect(numbers == sorted(set(numbers)), f"rule 2.3: the numbers do not rise: {numbers}")


class Answers(Judge):
    """The outcomes of calls, and when they come."""

    def __init__(self, world):
        super().__init__(world)
        self._open, self._seen, self._blocked_at, self._latest = [], 0, {}, {}

    def _limit(self, call):
        wait_ms = call.event.get("wait_ms", None if call.op == "watch" else 0)
        endless_ms = math.inf if "endless-waits" in self.world.features else WEEK_MS
        return endless_ms if wait_ms is None else wait_ms

    def on_request(self, request):
        if request.route in ("acquire", "value", "release"):
            name = request.route, *map(request.body.get, ("idempotency_key", "value", "token"))
            former, self._latest[name] = self._latest.get(name), request
            is_open = former and former.link is request.link and former.status is None
            expect(not is_open, lambda: f"rule 2.6: a copy is still open of {request}")
        if request.route == "revoke" or request.route == "value" and "number" not in request.body:
            call = next(each for each in self.world.calls if request in each.copies)
            expect(
                not any(map(is_in_doubt, call.copies[:-1])), lambda: f"rule 2.3: repeated {request}"
            )

    def on_result(self, call):
        if call.released_at != math.inf or call.op in ("detach", "renew", "watch", "ready"):
            return
        outcome, copies = call.outcome, call.copies
        answers = [each.response.get("outcome") for each in copies]
        # A grant decides the copies before it.
        since = max((i + 1 for i, each in enumerate(answers) if each == "ok"), default=0)
        is_doubtful = any(map(is_in_doubt, copies[since:])) and call.op != "get"
        is_contended = answers[-1:] in (["held"], ["timed-out"])
        complaint = f"section 2: {call} got {call.result} after {answers}"
        if call.op == "adopt" and outcome == "unknown" and self._may_have_new_secret(call):
            return
        if call.op == "release":
            lock = self.world.acquires[call.key]
            is_done = "ok" in answers or "not-held" in answers and is_doubtful
            is_early = lock.event.get("hold_ms") or lock.stopped_at != math.inf
            expect(outcome != "ok" or is_done or is_early, complaint)
            expect(outcome == "ok" or not is_done or is_early or "heir" in call.event, complaint)
            expect(outcome != "refused" or not is_doubtful, complaint)
        elif outcome == "ok":
            expect("ok" in answers, complaint)
        elif outcome in ("held", "timed-out"):
            expect(is_contended, f"rule 2.8: the cluster has not said so in {complaint}")
            expect(self.world.now > call.at + self._limit(call) - 2, complaint)
        elif outcome == "unknown":
            expect(is_doubtful or since, complaint)
            expect(not is_contended, complaint)
        else:
            is_decided = answers[-1:] == ["deadlock"]
            expect(not is_doubtful or is_decided, complaint)
            expect(call.event.get("value") not in self.world.table.written, complaint)
        if outcome in ("unknown", "refused"):
            expect(call.result.get("text"), f"rule 2.7: the error has no text in {complaint}")
            expect(self._may_fail_now(call), f"rule 2.7: too early in {complaint}")

    def _may_have_new_secret(self, call):
        return any(
            each.body["key"] == call.key and (each.status == 200 or is_in_doubt(each))
            for each in self.world.sent("renew")
            if "new_secret" in each.body
        )

    def _may_fail_now(self, call):
        world, last = self.world, call.copies[-1] if call.copies else None
        if world.closed_at != math.inf or any(agent.is_untrusted for agent in world.agents):
            return True
        if call.op in ("write", "revoke", "adopt") or any(e.status == 200 for e in call.copies):
            return True
        if last is not None and last.status is not None and last.status in range(400, 500):
            return True
        was_reached = any(request.route != "hello" for request in world.requests)
        limit_ms = self._limit(call) if was_reached else min(self._limit(call), TIMEOUT_MS)
        # A pause, and a copy as slow as the last, may not fit any more.
        spare_ms = 800 + (last.answered_at - last.at if last and last.status else 0)
        return world.now + spare_ms >= call.at + (limit_ms or TIMEOUT_MS)

    def on_step(self):
        world = self.world
        self._open = [each for each in self._open + world.calls[self._seen:] if each.is_open]
        self._seen = len(world.calls)
        for call in self._open[:100]:
            granted = [each.answered_at for each in call.copies if each.status == 200]
            end = max(call.at + self._limit(call), *granted, call.at) + TIMEOUT_MS + 1000
            expect(world.now <= end + _ROUGH_MS, lambda: f"rule 2.7: {call} has no answer")
            is_waiting = call.op == "watch" or call.key in world.table.busy
            is_waiting |= call.op == "acquire" and any(
                not each.is_portable
                or each.must_release
                or each.name != copy.body["idempotency_key"]
                for each in world.table.holders(call.key)
                for copy in call.copies[-1:]
            )
            if is_waiting:
                self._blocked_at[call] = world.now
            is_late = self.is_calm(self._blocked_at.get(call, call.at))
            expect(not is_late, lambda: f"section 3: all agents work, but {call} has no answer")


class Connections(Judge):
    """Hellos, notices, and that the client neither floods nor leaves an agent that works."""

    def __init__(self, world):
        super().__init__(world)
        self._recent = collections.defaultdict(collections.deque)
        self._greeted_at = self._holds_since = 0

    def on_request(self, request):
        link, route, now = request.link, request.route, self.world.now
        expect(link.peer is not None, lambda: f"the link is not open for {request}")
        expect(
            link.hello is not None or route == "hello",
            lambda: f"rule 3.2: no hello before {request}",
        )
        expect(request.id not in link.open, lambda: f"an open request has the id of {request}")
        if route in ("hello", "notices"):
            is_first = all(each.route != route for each in link.open.values())
            is_first |= any(each.op == "ready" and each.is_open for each in self.world.calls[-1:])
            expect(is_first, f"rules 3.2, 5.3: a second request for {route} is open")
        if route == "hello":
            self._greeted_at = now
        subject = request.body.get("locks", [request.body])[0]
        times = self._recent[route, subject.get("key"), subject.get("value")]
        times.append(now)
        while times[0] < now - 1000:
            times.popleft()
        expect(len(times) <= 100, f"rule 2.6: it repeats {route} more than 100 times a second")

    def on_step(self):
        world = self.world
        counts = collections.Counter(link.agent for link in world.links.values())
        expect(max(counts.values(), default=0) <= 3, lambda: f"rule 3.6: its links are {counts}")
        if "idle" in world.features:
            is_true = world.output["idle"] == (world.wake is None)
            expect(
                is_true, lambda: f"it says idle: {world.output['idle']}, and wakes at {world.wake}"
            )
        if not any(map(world.is_usable, world.locks)):
            self._holds_since = world.now
        if not self.is_calm():
            return
        is_quiet = world.dials[-1].opened_at < world.now if world.dials else True
        had_link = any(each.at > world.calm_from for each in world.requests[-1:])
        expect(is_quiet or not had_link, "rule 3.2: it dials although its agent works")
        if self.is_calm(self._holds_since):
            expect(len(world.links) == 1, "rule 5.1: it does not have one connection")
            expect(world.now - self._greeted_at < 1100, "rule 3.2: it does not repeat its hello")
            link = next(iter(world.links.values()))
            listens = any(each.route == "notices" for each in link.open.values())
            expect(listens, "rule 5.3: no request for notices is open")


class Load(Judge):
    """New acquires delay no renewal for long."""

    def __init__(self, world):
        super().__init__(world)
        # By link: the locks that its open renewals list; the ids of the new acquires after the last
        # request that was answered; and when an acquire has last passed in spite of them.
        self._renewing = collections.Counter()
        self._ahead = collections.defaultdict(collections.deque)
        self._passed_at = {}

    def on_request(self, request):
        link = request.link
        renewing, ahead = self._renewing[link], self._ahead[link]
        self._renewing[link] += self._count_renewed(request)
        call = self.world.acquires.get(request.body.get("key"))
        if request.route != "acquire" or call is None or call.copies != [request]:
            return
        if renewing >= 512 or len(ahead) >= 1024:
            expect(
                request.at >= self._passed_at.get(link, 0) + 1000 - _EXACT_MS,
                f"rule 4.2: {request} follows {renewing} renewals and {len(ahead)} acquires",
            )
            self._passed_at[link] = request.at
        ahead.append(request.id)

    def on_response(self, request):
        self._renewing[request.link] -= self._count_renewed(request)
        ahead = self._ahead[request.link]
        # The id of a hello need not rise.
        while ahead and (ahead[0] <= request.id or request.route == "hello"):
            ahead.popleft()

    def _count_renewed(self, request):
        body = request.body
        return sum("ttl" in each for each in body.get("locks", ())) + len(body.get("attach", ()))


class Sharing(Judge):
    """A shared renewal extends only what the application wants."""

    def __init__(self, world):
        super().__init__(world)
        # By anchor: its latest request, and the locks that it may extend.
        self._latest, self._listed = {}, collections.defaultdict(set)

    def on_request(self, request):
        if request.route != "renew-shared":
            return
        body, world = request.body, self.world
        anchor, attach, detach = body["token"], body.get("attach", ()), body.get("detach", ())
        former, self._latest[anchor] = self._latest.get(anchor), request
        if former is not None:
            expect(
                former.body["number"] < body["number"], lambda: f"rule 8.2: the number of {request}"
            )
            expect(former.status or former.link is not request.link, "rule 8.2: two are open")
        expect(len(attach) <= 512 and len(detach) <= 1024, "rule 8.3: the lists are too long")
        scope = body["key"].removeprefix(ANCHOR).partition(" ")[2]
        scopes = request.link.hello.get("scopes", ())
        expect(any(map(scope.startswith, scopes)), f"rule 8.8: the agent lacks the scope {scope!r}")
        self._listed[anchor].update(attach)
        if body.get("partial"):
            return
        locks = {lock.token: lock for lock in world.acquires.values()}
        for token in self._listed[anchor].difference(detach).union(attach):
            lock = locks.get(token)
            is_wanted = lock and world.now <= min(self._end_of_renewals(lock), lock.released_at)
            expect(is_wanted, f"rule 8.3: {lock} is no longer used, and is not detached")
            is_routine = lock.event.get("renew", True) and not lock.event.get("hold_ms")
            is_alike = abs(to_ms(body.get("ttl", 0)) - lock.event["ttl_ms"]) < _ROUGH_MS
            is_alike |= any(
                each.op == "renew" and each.key == lock.key for each in world.calls[-9:]
            )
            expect(is_routine and is_alike and lock.key.startswith(scope), f"rule 8.1: {lock}")

    def _end_of_renewals(self, lock):
        """The close tells a holder to stop, but its renewals may go on (rule 1.3)."""
        return lock.valid_until if lock.stopped_at == self.world.closed_at else lock.stopped_at

    def on_response(self, request):
        if request.route == "renew-shared" and request.status == 200:
            gone = set(request.body.get("detach", ())).difference(request.body.get("attach", ()))
            if self._latest[request.body["token"]] is request:
                self._listed[request.body["token"]] -= gone
