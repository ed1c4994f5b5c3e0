"""The adapter of the Python package, or with --double of its test cluster."""

import sys
import threading
import time

import cachalot
import cachalot.testing
from tests.conformance.adapters.serving import serve

FEATURES = """modes permits keys values get list watch verify revoke hand-over elections hold
tickets many lifeline plain-http server-name""".split()
OUTCOMES = {
    cachalot.AlreadyHeld: "held",
    cachalot.NotGrantedInTime: "timed-out",
    cachalot.LockLost: "not-held",
    cachalot.Cancelled: "cancelled",
    cachalot.OutcomeUnknown: "unknown",
}


class Adapter:
    def __init__(self, connect):
        try:
            self.client, self.failure = connect(), None
        except cachalot.Error as error:
            self.failure = error
        self.objects, self.cancellations = {}, {}

    def prepare(self, request):
        self.cancellations[request["id"]] = threading.Event()

    def run(self, request):
        fields = {name: value for name, value in request.items() if name != "op"}
        try:
            if self.failure:
                raise self.failure
            return getattr(self, request["op"])(**fields) or {}
        except cachalot.Error as error:
            return {"outcome": OUTCOMES.get(type(error), "refused"), "text": str(error)}

    def keep(self, id, lock):
        self.objects[id] = lock
        return {"token": str(lock.token), "value": lock.value().decode()}

    def acquire(self, id, key, wait_ms, ttl_ms=None, hold_ms=0, **options):
        options |= {"wait": wait_ms / 1000, "hold_at_least": hold_ms / 1000}
        if ttl_ms is not None:
            options["ttl"] = ttl_ms / 1000
        return self.keep(id, self.client.lock(key, cancel=self.cancellations[id], **options))

    def cancel(self, id, lock):
        self.cancellations[lock].set()

    def state(self, id, lock):
        return {"valid": self.objects[lock].remaining > 0}

    def await_stop(self, id, lock):
        # Outside a `with`, the package has no other way to tell.
        while self.objects[lock].remaining > 0:
            time.sleep(0.01)

    def release(self, id, lock, heir=None):
        if heir:
            self.objects[lock].hand_over(heir)
        else:
            self.objects[lock].release()

    def write(self, id, lock, value):
        self.objects[lock].set_value(value, stays=True)

    def get(self, id, key):
        state = self.client.get(key)
        tokens = [str(holder.token) for holder in state.holders]
        return {"tokens": tokens, "value": state.value.decode(), "waiters": len(state.waiters)}

    def list(self, id, prefix):
        return {"keys": [holder.key for holder in self.client.locks(prefix)]}

    def verify(self, id, key, token):
        self.client.verify(key, token)

    def revoke(self, id, key):
        self.client.revoke(key, "conformance")

    def watch(self, id, key):
        self.objects[id] = self.client.watch(key)

    def next(self, id, watch):
        return {"kind": next(self.objects[watch]).kind}

    def campaign(self, id, name, label, value):
        election = self.client.election(name, label=label)
        lock = election.campaign()
        election.proclaim(lock, value)
        return self.keep(id, lock)

    def leader(self, id, name):
        leader = self.client.election(name).leader() or cachalot.Leader(0, "", b"")
        return {"label": leader.label, "value": leader.value.decode()}

    def detach(self, id, lock):
        return {"ticket": self.objects[lock].detach()}

    def adopt(self, id, ticket):
        return self.keep(id, self.client.adopt(ticket))

    def lose(self, id, key):
        self.client.lose(key)


if "--double" in sys.argv:
    serve([*FEATURES, "lose"], Adapter(cachalot.testing.Cluster))
else:
    serve(FEATURES, Adapter(cachalot.connect))
