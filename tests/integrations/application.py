"""A web application and a Celery task that use one client, which has taken a lock at import."""

import ctypes
import os

import cachalot

cluster = cachalot.connect()
cluster.lock("at-import").release()
kept = {}


def count():
    """Loses an update unless the lock excludes."""
    held = cachalot.current_lock()
    held.set_value(str(int(held.value() or 0) + 1), stays=True)


def application(request, respond):
    action, key = request["PATH_INFO"].split("/")[1:]
    if action == "count":
        cluster.locked(key)(count)()
    elif action == "keep":
        kept[key] = cluster.lock(key, 3)
    else:
        with cluster.lock(key, 3) as held:
            # As a database driver does, it releases the GIL and yields to no greenlet.
            ctypes.CDLL(None).sleep(5)
            cluster.verify(key, held.token)
    respond("200 OK", [("Content-Length", "0")])
    return []


if "BROKER" in os.environ:
    import celery

    tasks = celery.Celery(broker=os.environ["BROKER"])

    @tasks.task(name="count")
    @cluster.locked(lambda key: key)
    def count_in_task(key):
        count()
