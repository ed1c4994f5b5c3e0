"""What only the code around a core can get wrong: its clock, its dialing and its reading."""

import concurrent.futures
import time
from typing import Any

from tests.conformance.adapter import Adapter
from tests.conformance.agents import World
from tests.conformance.relay import Relay
from tests.conformance.rules import HOUR, MINUTE, expect, require_of_machine, rule

_NAME = "agents.test"
_REVOCATIONS = 16
# A lease of a minute is not due for a renewal before then.
_UNDUE_S = 10


def _hold_and_suspend(world: World) -> tuple[Adapter, dict[str, Any]]:
    relay = world.relay()
    client = world.client(relay.address)
    lock = client.hold(world.key)
    relay.is_down = True
    relay.silence()
    client.ask("suspend", duration_ms=2 * HOUR)
    return client, lock


@rule("1.1", "suspend")
def a_lock_is_not_valid_after_a_suspend(world: World) -> None:
    client, lock = _hold_and_suspend(world)
    expect(not client.is_valid(lock), "its clock has not counted the suspend")


@rule("1.2", "suspend")
def a_holder_is_told_to_stop_after_a_suspend(world: World) -> None:
    client, lock = _hold_and_suspend(world)
    client.ask("await_stop", lock=lock["id"])


def _with_addresses(world: World, hosts: list[str]) -> list[str]:
    """A launcher under which `_NAME` has these addresses, and no name server is asked."""
    require_of_machine("user-namespaces")
    folder = world.site.folder / world.key
    folder.mkdir()
    (folder / "hosts").write_text("".join(f"{host} {_NAME}\n" for host in hosts))
    (folder / "nsswitch.conf").write_text("hosts: files\n")
    script = 'for file in "$0"/*; do mount --bind "$file" "/etc/${file##*/}"; done; exec "$@"'
    namespace = ["unshare", "--map-root-user", "--mount"]
    return ["env", "RESOLV_MULTI=on", *namespace, "sh", "-ec", script, str(folder)]


@rule("3.6")
def each_address_of_a_name_is_dialed(world: World) -> None:
    hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
    relays = [world.relay(over_tls=True)]
    port = int(relays[0].address.split(":")[1])
    relays += [world.enter(Relay(world.hub.clients, at=(host, port))) for host in hosts[1:]]
    client = world.client(f"{_NAME}:{port}", launcher=_with_addresses(world, hosts))
    for working in relays:
        for relay in relays:
            relay.is_down = relay is not working
            relay.cut()
        client.release(client.hold(world.key))


@rule("5.3", "many")
def a_notice_arrives_between_the_replies_to_a_busy_caller(world: World) -> None:
    relay = world.relay()
    client = world.client(relay.address)
    pool = world.enter(concurrent.futures.ThreadPoolExecutor(1))

    def take_other_locks() -> None:
        for _ in range(2):
            client.release(client.hold(f"{world.key}other", MINUTE))

    missed = 0
    for number in range(_REVOCATIONS):
        key = f"{world.key}{number}-revoked"
        lock = client.hold(key, MINUTE)
        connections, due_at = len(relay.pairs), time.monotonic() + _UNDUE_S
        if number % 2:
            # Otherwise only a fast path may know of the lock yet.
            client.ask("get", key=world.key)
        take_other_locks()
        revocation = pool.submit(world.hub.post, "revoke", key=key, reason="conformance")
        while not revocation.done():
            take_other_locks()
        take_other_locks()
        client.ask("await_stop", lock=lock["id"])
        was_renewed = time.monotonic() > due_at and relay.pairs[-1].requests.count(key.encode()) > 1
        # A new connection renews all locks, and a long stall can make one renewal due.
        missed += was_renewed and len(relay.pairs) == connections
        expect(missed < 2, "it learns of a revocation only from its next renewal")
        client.send("release", lock=lock["id"]).result("ok", "not-held")
