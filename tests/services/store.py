"""The store of the examples, which here records each call and can hold a write."""

import threading
import time

from tests.services.history import Call
from tools.examples.service import store


class HeldWrite:
    def __init__(self):
        self.arrived, self.released = threading.Event(), threading.Event()


class RecordingStore:
    def __init__(self, history, before_tick):
        self._store, self._history, self._before_tick = store.Store(), history, before_tick
        self._mutex = threading.Lock()
        self._held = {}

    def hold_write(self, name):
        return self._held.setdefault(name, HeldWrite())

    def call(self, replica, connected, name, token, new_value):
        if new_value is not None and name in self._held:
            self._held[name].arrived.set()
            self._held[name].released.wait(60)
        if name == "tick":
            self._before_tick()
        written = None if new_value is None else new_value.decode(errors="replace").strip()
        with self._mutex:
            value = self._store.call(name, token, new_value)
            self._history.calls.append(Call(
                replica.name, name, token, written, value is not None,
                connected, time.monotonic(), replica.is_stubborn,
            ))
        return value


class Handler(store.Handler):
    def setup(self):
        super().setup()
        self.connected = self.server.connected.pop(self.request)
        self.store = self

    def call(self, *arguments):
        return self.server.store.call(self.server.replica, self.connected, *arguments)

    def log_message(self, *_):
        pass


class Port(store.Server):
    """Each replica has its own port of the store, which tells who made a call."""

    def __init__(self, recording_store, replica):
        super().__init__(("127.0.0.1", 0), Handler)
        self.store, self.replica, self.connected = recording_store, replica, {}
        self.url = "http://%s:%d" % self.server_address
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def process_request(self, request, address):
        self.connected[request] = time.monotonic()
        super().process_request(request, address)

    def handle_error(self, *_):
        """A killed replica resets its connections."""

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
