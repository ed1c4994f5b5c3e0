"""The adapter of the Python package, or with --double of its test cluster."""

import concurrent.futures
import sys
import threading
import time

# The package takes its clocks when it is imported.
from tests.conformance.adapters import python_suspend

import cachalot
import cachalot.testing
from tests.conformance.adapters.serving import serve

OUTCOMES = {
    cachalot.AlreadyHeld: "held",
    cachalot.NotGrantedInTime: "timed-out",
    cachalot.LockLost: "not-held",
    cachalot.Cancelled: "cancelled",
    cachalot.OutcomeUnknown: "unknown",
}


class Block:
    """A `with` in a thread of its own."""

    def __init__(self, lock):
        self._ending, self._ended = concurrent.futures.Future(), concurrent.futures.Future()
        entered = threading.Event()
        threading.Thread(target=self._run, args=[lock, entered], daemon=True).start()
        entered.wait()

    def end(self, last_step):
        self._ending.set_result(last_step)
        self._ended.result()

    def _run(self, lock, entered):
        try:
            with lock:
                entered.set()
                self._ending.result()()
            self._ended.set_result(None)
        except cachalot.Error as error:
            self._ended.set_exception(error)
        finally:
            entered.set()


class Adapter:
    def __init__(self, connect):
        try:
            self.client, self.failure = connect(), None
        except cachalot.Error as error:
            self.failure = error
        self.objects, self.cancellations, self.blocks = {}, {}, {}

    def prepare(self, request):
        self.cancellations[request["id"]] = threading.Event()

    def run(self, request):
        fields = {name: value for name, value in request.items() if name != "op"}
        try:
            if self.failure:
                raise self.failure
            return getattr(self, request["op"])(**fields) or {}
        except (cachalot.Error, ValueError) as error:
            outcome = OUTCOMES.get(type(error), "refused")
            return {"outcome": outcome, "text": str(error), "detail": type(error).__name__}

    def keep(self, id, lock, work=False):
        self.objects[id] = lock
        if work:
            self.blocks[id] = Block(lock)
        return {"token": str(lock.token), "value": lock.value().decode()}

    def acquire(self, id, key, wait_ms, ttl_ms=None, hold_ms=0, work=False, **options):
        options |= {"wait": wait_ms / 1000, "hold_at_least": hold_ms / 1000}
        options["delay"] = options.pop("delay_ms", 0) / 1000
        options["holding"] = [self.objects[each["lock"]] for each in options.get("holding", ())]
        if ttl_ms is not None:
            options["ttl"] = ttl_ms / 1000
        return self.keep(id, self.client.lock(key, cancel=self.cancellations[id], **options), work)

    def cancel(self, id, lock):
        self.cancellations[lock].set()

    def state(self, id, lock):
        return {"valid": self.objects[lock].remaining > 0}

    def await_stop(self, id, lock):
        # Outside a `with`, the package has no other way to tell.
        while self.objects[lock].remaining > 0:
            time.sleep(0.01)

    def release(self, id, lock, heir=None):
        response = {}

        def release():
            if heir:
                response["detail"] = self.objects[lock].hand_over(heir)
            else:
                self.objects[lock].release()

        if lock in self.blocks:
            self.blocks.pop(lock).end(release)
        else:
            release()
        return response

    def suspend(self, id, duration_ms):
        python_suspend.suspend(duration_ms / 1000)

    def close(self, id):
        self.client.close()

    def drain(self, id, timeout_ms):
        return {"keys": self.client.drain(timeout_ms / 1000)}

    def write(self, id, lock, value, stays=True):
        self.objects[lock].set_value(value, stays=stays)

    def get(self, id, key):
        state = self.client.get(key, events=True)
        tokens = [str(holder.token) for holder in state.holders]
        value, waiters = state.value.decode(), len(state.waiters)
        return {"tokens": tokens, "value": value, "waiters": waiters, "detail": repr(state)}

    def list(self, id, prefix):
        holders = self.client.locks(prefix)
        return {"keys": [holder.key for holder in holders], "detail": repr(holders)}

    def verify(self, id, key, token):
        self.client.verify(key, token)

    def revoke(self, id, key):
        self.client.revoke(key, "conformance")

    def watch(self, id, key, is_prefix=False):
        self.objects[id] = self.client.watch(key, prefix=is_prefix)

    def next(self, id, watch):
        event = next(self.objects[watch])
        fields = {"kind": event.kind, "key": event.key, "owner": event.owner}
        return fields | {"token": str(event.token), "detail": repr(event)}

    def campaign(self, id, name, label, value):
        election = self.client.election(name, label=label)
        lock = election.campaign()
        election.proclaim(lock, value)
        return self.keep(id, lock)

    def leader(self, id, name):
        leader = self.client.election(name).leader() or cachalot.Leader(0, "", b"")
        return {"label": leader.label, "value": leader.value.decode()}

    def await_leader(self, id, name):
        return {"label": next(filter(None, self.client.election(name).observe())).label}

    def detach(self, id, lock):
        return {"ticket": self.objects[lock].detach()}

    def adopt(self, id, ticket, ttl_ms=30_000, work=False):
        return self.keep(id, self.client.adopt(ticket, ttl_ms / 1000), work)

    def lose(self, id, key):
        self.client.lose(key)


serve("Python", Adapter(cachalot.testing.Cluster if "--double" in sys.argv else cachalot.connect))
