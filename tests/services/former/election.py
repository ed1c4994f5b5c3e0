"""The election of python.md in 0.12.0. LockLost cannot interrupt Event.wait()."""

import contextlib
import os
import threading
import urllib.request

import cachalot


def schedule(token, stop):
    tick = urllib.request.Request(f"{os.environ['STORE']}/tick?token={token}", b"", method="PUT")
    while not stop.wait(0.2):
        with contextlib.suppress(OSError):
            urllib.request.urlopen(tick, timeout=2).close()


with cachalot.connect() as cluster:
    while True:
        stop = threading.Event()
        election = cluster.election("scheduler", ttl=int(os.environ["LEASE_SECONDS"]))
        with contextlib.suppress(cachalot.Error), election.campaign(raise_on_loss=True) as held:
            threading.Thread(target=schedule, args=[held.token, stop]).start()
            try:
                stop.wait()
            finally:
                stop.set()
        threading.Event().wait(0.2)
