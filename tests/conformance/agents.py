"""Real agents, and what the suite sees through their HTTP API."""

import contextlib
import http.client
import itertools
import json
import re
import socket
import threading
import urllib.parse

from tests.conformance.adapter import Adapter
from tests.conformance.relay import Relay
from tests.conformance.rules import PATIENCE_S, await_true, expect
from tests.released import survey

_numbers = itertools.count(1)


class Site:
    """A folder with a certificate authority, and the cluster that most rules share."""

    def __init__(self, program, folder):
        self.program, self.folder, self.pki = program, folder, folder / "pki"
        self.cert("ca")
        self.cert("client", "app", "revoked")
        self.cert("revoke", "revoked")
        self.hub = None
        self.certifying = threading.Lock()

    def cert(self, *words, folder=None):
        survey.output_of(self.program, "cert", *words, "--dir", folder or self.pki)

    def files(self, name):
        paths = [f"{name}.pem", f"{name}.key", "ca.pem", "crl.pem"]
        return dict(zip(["CERT", "KEY", "CA", "CRL"], [self.pki / path for path in paths]))


class Agent(survey.Agent):
    """The only voter of a new cluster, or with `join` a member without a vote.

    A voter that `is_blank` has no directory, so its cluster begins with a quarantine.
    """

    def __init__(
        self, site, join=None, cluster="cachalot", name=None, hosts=None, session="10s", flags=(),
        is_blank=False,
    ):
        self.name = name or f"n{next(_numbers)}"
        self.clients = survey.free_address()
        with site.certifying:
            site.cert("node", self.name, *(["--san", hosts] if hosts else []))
        flags = [*flags, "--no-busy-poll"]
        flags += [f"--{flag.lower()}={path}" for flag, path in site.files(self.name).items()]
        flags += [f"--clients={self.clients}", f"--cluster={cluster}", f"--session-ttl={session}"]
        if join:
            flags += ["--state-dir", "", "--vote", "never"]
        elif is_blank:
            flags += ["--state-dir", "", "--founders", self.name, "--voters", "1"]
        else:
            flags += ["--bootstrap", "--voters", "1", "--data-dir", site.folder / self.name]
        super().__init__(site.program, site.folder, self.name, *flags, join=join)

    def await_portable_grants(self):
        def grants():
            with contextlib.suppress(OSError):
                grant = self.post("acquire", key=self.name, ttl="10s", wait="1s")
                if "token" in grant:
                    self.post("release", key=self.name, token=grant["token"])
                return grant.get("portable")

        await_true("an agent grants locks", grants)
        return self

    def _exchange(self, method, path, body):
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(2 * PATIENCE_S)
            connection.sock.connect(self.socket)
            connection.request(method, f"/v1/{path}", body)
            return json.load(connection.getresponse())

    def post(self, route, **fields):
        return self._exchange("POST", route, json.dumps(fields))

    def get(self, route, **fields):
        return self._exchange("GET", f"{route}?{urllib.parse.urlencode(fields)}", None)

    def state(self, key):
        return self.get("lock", key=key)

    def list(self, prefix):
        """The holders of the keys with that prefix."""
        page = self.get("locks", prefix=prefix)
        locks = page["locks"]
        while page["more"]:
            last = {"after": locks[-1]["key"], "after_token": locks[-1].get("token", 0)}
            page = self.get("locks", prefix=prefix, **last)
            locks += page["locks"]
        return [each for each in locks if "token" in each]

    def used(self, limit):
        return self.get("status")["limits"][limit]["used"]

    def count_lost(self):
        """Its metric, which needs the flag --http=ADDRESS."""
        address, = re.findall(r" --http=(\S+)", " ".join(map(str, self.words)))
        with contextlib.closing(http.client.HTTPConnection(address, timeout=PATIENCE_S)) as server:
            server.request("GET", "/metrics")
            text = server.getresponse().read().decode()
        return int(re.findall(r"^cachalot_locks_lost_total\S* (\d+)$", text, re.M)[0])

    def holders(self, key):
        return [lock for lock in self.state(key).get("locks", ()) if "token" in lock]

    def tokens(self, key):
        return [lock["token"] for lock in self.holders(key)]

    def await_waiters(self, key, count):
        await_true(f"{count} wait", lambda: len(self.state(key).get("waiters", ())) == count)

    def is_granted(self, key, wait_s=PATIENCE_S):
        """Whether a rival gets the lock in that time."""
        return self.post("acquire", key=key, ttl="1h", wait=wait_s)["outcome"] == "ok"


class World:
    """What one rule uses. It all ends with the rule."""

    def __init__(self, site, command, stack, turn=contextlib.nullcontext()):
        """The rule holds `turn` while it runs, which limits how many run at once."""
        self._turn = stack.enter_context(contextlib.ExitStack())
        self._turn.enter_context(turn)
        self.site, self.hub = site, site and site.hub
        self.key = f"key-{next(_numbers)}-"
        self._command, self._stack = command, stack

    def enter(self, context):
        return self._stack.enter_context(context)

    def end_turn(self):
        """The rule only waits from now on, so another may begin."""
        self._turn.close()

    def agent(self, **options):
        return self.enter(Agent(self.site, **options)).await_portable_grants()

    def relay(self, agent=None, over_tls=False):
        agent = agent or self.hub
        path = str(self.site.folder / f"relay-{next(_numbers)}.sock")
        relay = Relay(agent.clients) if over_tls else Relay(agent.socket, path)
        return self.enter(relay)

    def client(self, *addresses, launcher=(), **files):
        environment = {}
        if self.site is not None:
            files = self.site.files("app") | files
            environment = {f"CACHALOT_CLIENT_{name}": str(path) for name, path in files.items()}
            environment["CACHALOT_AGENT"] = ",".join(addresses or [self.hub.socket])
        return self.enter(Adapter([*launcher, *self._command], environment))

    def double(self):
        return self.enter(Adapter([*self._command, "--double"], {}))

    def expect_kept(self, client, lock, at=None):
        """The lock gets to the agent `at`, and the client has never lost it."""

        def is_there():
            expect(client.is_valid(lock), "the client has lost its lock")
            holders = at.holders(self.key)
            return [(each["token"], each["holder"]) for each in holders] == [wanted]

        at = at or self.hub
        wanted = lock["token"], at.name
        await_true(f"the lock is at {at.name}", is_there)
