"""A service with a lock for each request and one leader, for gunicorn or for uvicorn."""

import asyncio
import contextlib
import logging
import os
import queue
import re
import signal
import sys
import threading
import urllib.request
from http import HTTPStatus
from typing import Any, Iterator

import cachalot

STORE = os.environ.get("STORE", "http://127.0.0.1:8000")
LEASE = int(os.environ.get("LEASE_SECONDS", "15"))
DEPOSIT = re.compile(r"POST /deposit/([A-Za-z0-9_-]+)")
Answer = tuple[int, str]

cluster = cachalot.connect()  # Each process connects at its first call.
election = cluster.election("scheduler", ttl=LEASE)


def call_store(method: str, name: str, token: int, body: bytes | None = None) -> bytes:
    """The store refuses a token that is lower than one that it has seen."""
    request = urllib.request.Request(f"{STORE}/{name}?token={token}", body, method=method)
    with urllib.request.urlopen(request, timeout=2) as response:
        return bytes(response.read())


def deposit(account: str, token: int) -> Answer:
    try:
        balance = int(call_store("GET", f"account-{account}", token) or 0) + 1
        call_store("PUT", f"account-{account}", token, b"%d" % balance)
        return 200, str(balance)
    except Exception as error:
        return 502, f"the store failed or refused: {error}"


def refusal(error: cachalot.Error) -> Answer:
    is_held = isinstance(error, (cachalot.AlreadyHeld, cachalot.NotGrantedInTime))
    return 409 if is_held else 503, str(error)


def tick(token: int) -> None:
    try:
        call_store("PUT", "tick", token, b"tick")
    except Exception as error:
        logging.warning("a tick has failed: %s", error)


@contextlib.contextmanager
def exit_on_failure() -> Iterator[None]:
    try:
        yield
    except Exception:
        logging.exception("this replica cannot be a candidate")
        os._exit(3)  # With this code, gunicorn stops instead of starting another worker.


def drain_at_sigterm() -> None:
    """A server calls its shutdown hook only after its last request, too late to end a wait."""
    signals: queue.SimpleQueue[int] = queue.SimpleQueue()
    server_handler: Any = signal.getsignal(signal.SIGTERM)

    def handle(number: int, frame: Any) -> None:
        signals.put(number)
        server_handler(number, frame)

    signal.signal(signal.SIGTERM, handle)
    threading.Thread(target=lambda: (signals.get(), cluster.drain(25)), daemon=True).start()


# For gunicorn. Its master reads `bind` and the two hooks from a separate copy of this module.
bind = os.environ.get("LISTEN", "127.0.0.1:8080")


def wsgi(environ: dict[str, Any], start_response: Any) -> list[bytes]:
    answer = None
    if match := DEPOSIT.fullmatch(f"{environ['REQUEST_METHOD']} {environ['PATH_INFO']}"):
        try:
            with cluster.lock(f"account/{match[1]}", LEASE, wait=2) as held:
                answer = deposit(match[1], held.token)
        except cachalot.Error as error:
            answer = answer or refusal(error)  # A failed release does not undo the write.
    status, text = answer or (404, "not found")
    start_response(f"{status} {HTTPStatus(status).phrase}", [("Content-Type", "text/plain")])
    return [text.encode()]


def schedule(held: cachalot.Lock, stop: threading.Event) -> None:
    while not stop.wait(0.2):
        tick(held.token)


def post_worker_init(worker: Any) -> None:
    service = sys.modules["service"]  # The worker's copy, whose client serves the requests.

    def lead() -> None:
        with exit_on_failure():
            service.election.lead(service.schedule)

    threading.Thread(target=lead, daemon=True).start()
    service.drain_at_sigterm()
    for number in signal.SIGINT, signal.SIGQUIT:  # Let requests finish, as at SIGTERM.
        signal.signal(number, worker.handle_exit)


def worker_exit(server: Any, worker: Any) -> None:
    if service := sys.modules.get("service"):  # Absent in the master, which calls this too.
        service.cluster.drain(25)


# For uvicorn.
async def asgi(scope: dict[str, Any], receive: Any, send: Any) -> None:
    if scope["type"] == "lifespan":
        return await lifespan(receive, send)
    answer = None
    if match := DEPOSIT.fullmatch(f"{scope.get('method')} {scope['path']}"):
        try:
            async with cluster.lock_async(f"account/{match[1]}", LEASE, wait=2) as held:
                answer = await asyncio.to_thread(deposit, match[1], held.token)
        except cachalot.Error as error:
            answer = answer or refusal(error)
    status, text = answer or (404, "not found")
    headers = [(b"content-type", b"text/plain")]
    await send({"type": "http.response.start", "status": status, "headers": headers})
    await send({"type": "http.response.body", "body": text.encode()})


async def schedule_async(held: cachalot.Lock, stop: asyncio.Event) -> None:
    while not stop.is_set():
        await asyncio.to_thread(tick, held.token)
        await asyncio.sleep(0.2)


async def lifespan(receive: Any, send: Any) -> None:
    async def lead() -> None:
        with exit_on_failure():
            await election.lead_async(schedule_async)

    await receive()
    async with cluster as client:
        leading = asyncio.create_task(lead())
        drain_at_sigterm()
        await send({"type": "lifespan.startup.complete"})
        await receive()  # The server has stopped accepting, and has answered its requests.
        if not await client.drain(25):
            await leading
    await send({"type": "lifespan.shutdown.complete"})
