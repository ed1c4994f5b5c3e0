"""Two agents and a clock, played for a client's I/O-free core. README.md has the protocol."""

import collections
import heapq
import itertools
import json
import re
import subprocess
import threading

from tests.conformance.rules import PATIENCE_S, Broken, expect

_UNITS_MS = {"ns": 1e-6, "us": 1e-3, "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000}

Request = collections.namedtuple("Request", "at agent link id route body")


def to_ms(duration):
    if not isinstance(duration, str):
        return duration * 1000
    return sum(float(n) * _UNITS_MS[unit] for n, unit in re.findall(r"([\d.]+)([a-z]+)", duration))


class VirtualAgent:
    def __init__(self, number):
        self.hello = {"outcome": "ok", "name": f"n{number}", "id": f"{number + 1:032x}"}
        self.hello |= {"cluster": "1" * 32, "cluster_name": "one", "ready": True}
        self.hello["caller"] = "cert:app"
        self.is_down = False
        self.handshake_ms = self.reply_ms = 1
        # How long an acquire waits. None: for ever.
        self.grant_ms = 0
        self.renews = True


class VirtualWorld:
    """After each step it checks rule 1.1: no lock is valid for longer than it was promised."""

    def __init__(self, command):
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._watchdog = threading.Timer(PATIENCE_S, self._process.kill)
        self._watchdog.start()
        self.now = 1_000_000
        self.agents = [VirtualAgent(0), VirtualAgent(1)]
        self.requests = []
        self.locks = {}
        self.links = {}
        self.silent = set()
        self.revoked = set()
        self.promise_max_ms = 59_000
        self._promised = collections.defaultdict(int)
        self._tokens = {}
        self._listeners = []
        self._dialed = set()
        self._wake = None
        self._queue = []
        self._order = itertools.count()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._watchdog.cancel()
        self._process.kill()
        self._process.communicate()

    def sent(self, *routes):
        return [request for request in self.requests if request.route in routes]

    def renewals(self):
        return self.sent("renew", "renew-many")

    def is_usable(self, key):
        lock = self.locks.get(key)
        return lock is not None and not lock["stop"] and lock["valid_until_ms"] > self.now

    def acquire(self, key, ttl_ms, wait_ms=600_000):
        self.step("acquire", key=key, ttl_ms=ttl_ms, wait_ms=wait_ms)

    def hold(self, key, ttl_ms):
        self.acquire(key, ttl_ms)
        self.run(30_000, until=lambda: key in self.locks)
        expect(self.is_usable(key), "the lock was not granted")

    def revoke(self, key):
        self.revoked.add(key)
        for request in self._listeners:
            notice = self._report(key, 0)
            del notice["valid_ms"]
            self._reply(request, {"notices": [notice]})
        self._listeners.clear()

    def take_down(self, *agents):
        for number in agents:
            self.agents[number].is_down = True
        for link, agent in list(self.links.items()):
            if agent in agents and link in self.links:
                self.step("closed", link=link)

    def run(self, duration_ms, until=lambda: False):
        end = self.now + duration_ms
        while not until():
            wake = end + 1 if self._wake is None else max(self._wake, self.now + 1)
            due = self._queue[0][0] if self._queue else end + 1
            if min(wake, due) > end:
                self.now = end
                return self.step("time")
            self.now = max(self.now, min(wake, due))
            if due <= wake:
                heapq.heappop(self._queue)[2]()
            else:
                self.step("time")

    def step(self, event, **fields):
        line = json.dumps({"now_ms": self.now, "event": event} | fields)
        try:
            self._process.stdin.write(line.encode() + b"\n")
            self._process.stdin.flush()
            output = json.loads(self._process.stdout.readline())
        except (OSError, ValueError):
            raise Broken(f"the adapter has not answered {line}") from None
        self._wake, self.locks = output["wake_ms"], output["locks"]
        self.links = {each["link"]: each["agent"] for each in output["links"]}
        for key, lock in self.locks.items():
            excess = lock["valid_until_ms"] - self._promised[key]
            expect(excess <= 0.01, f"rule 1.1: {key} is valid {excess} ms beyond its promise")
        for link in sorted(self.links.keys() - self._dialed):
            self._dial(link)
        for each in output["sends"]:
            agent, body = self.links.get(each["link"]), each.get("body", {})
            self._serve(Request(self.now, agent, each["link"], each["id"], each["route"], body))

    def _later(self, delay_ms, link, action):
        def act():
            if link in self.links and link not in self.silent:
                action()

        heapq.heappush(self._queue, (self.now + delay_ms, next(self._order), act))

    def _dial(self, link):
        self._dialed.add(link)
        agent = self.agents[self.links[link]]
        event = "closed" if agent.is_down else "connected"
        self._later(agent.handshake_ms, link, lambda: self.step(event, link=link))

    def _reply(self, request, body, delay_ms=0):
        def deliver():
            for lease in body.get("locks", [body]):
                if "valid_ms" in lease:
                    end = request.at + lease["valid_ms"]
                    self._promised[lease["key"]] = max(self._promised[lease["key"]], end)
            self.step("reply", link=request.link, id=request.id, status=200, body=body)

        body = {"outcome": "ok"} | body
        self._later(self.agents[request.agent].reply_ms + delay_ms, request.link, deliver)

    def _report(self, key, ttl):
        token = self._tokens.setdefault(key, str(1_790_000_000_000_000_001 + len(self._tokens)))
        report = {"outcome": "ok", "key": key, "token": token, "portable": True}
        report["valid_ms"] = int(min(to_ms(ttl), self.promise_max_ms))
        if key in self.revoked:
            report |= {"valid_ms": 0, "must_release": {"reason": "revoked", "text": "conformance"}}
        return report

    def _serve(self, request):
        if request.agent is None or request.link in self.silent:
            return
        self.requests.append(request)
        agent, body = self.agents[request.agent], request.body
        if request.route == "hello":
            self._reply(request, agent.hello)
        elif request.route == "acquire" and agent.grant_ms is not None:
            grant = self._report(body["key"], body["ttl"]) | {"orders_writes": True}
            self._reply(request, grant, agent.grant_ms)
        elif request.route in ("renew", "check") and agent.renews:
            self._reply(request, self._report(body["key"], body.get("ttl", 1)))
        elif request.route == "renew-many" and agent.renews:
            locks = [self._report(each["key"], each.get("ttl", 1)) for each in body["locks"]]
            self._reply(request, {"locks": locks})
        elif request.route == "notices":
            self._listeners.append(request)
        elif request.route in ("release", "cancel"):
            self._reply(request, {})
