"""The loop of the adapters that are written in Python."""

import json
import os
import sys
import threading


def serve(name, client):
    """Runs `client.OP(**fields)` for each request, in a thread of its own."""
    printing = threading.Lock()

    def say(line):
        with printing:
            # A daemon thread must not hold the lock of sys.stdout at exit.
            os.write(1, json.dumps(line).encode() + b"\n")

    def run(request):
        say({"id": request["id"], "outcome": "ok"} | client.run(request))

    say({"client": name})
    for line in sys.stdin:
        request = json.loads(line)
        client.prepare(request)
        threading.Thread(target=run, args=[request], daemon=True).start()
