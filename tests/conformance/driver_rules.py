"""What only the code around a core can get wrong: its clock, its dialing and its reading."""

import concurrent.futures
import socket
import time
from typing import Any

from tests.conformance.adapter import Adapter
from tests.conformance.agents import World
from tests.conformance.impostor import Certificate, Impostor
from tests.conformance.relay import Relay
from tests.conformance.rules import HOUR, MINUTE, await_true, expect, require_of_machine, rule

_NAME = "agents.test"
_HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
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


def _set_addresses(world: World, hosts: list[str]) -> None:
    lines = "".join(f"{host} {_NAME}\n" for host in hosts)
    (world.site.folder / world.key / "hosts").write_text(lines)


def _with_addresses(world: World, hosts: list[str]) -> list[str]:
    """A launcher under which `_NAME` has these addresses, and no name server is asked."""
    require_of_machine("user-namespaces")
    folder = world.site.folder / world.key
    folder.mkdir()
    _set_addresses(world, hosts)
    (folder / "nsswitch.conf").write_text("hosts: files\n")
    script = 'for file in "$0"/*; do mount --bind "$file" "/etc/${file##*/}"; done; exec "$@"'
    namespace = ["unshare", "--map-root-user", "--mount"]
    settings = ["RESOLV_MULTI=on", "JAVA_TOOL_OPTIONS=-Dsun.net.inetaddr.ttl=0"]
    return ["env", *settings, *namespace, "sh", "-ec", script, str(folder)]


def _relays_to(world: World, targets: list[str]) -> tuple[str, list[Relay]]:
    """`_NAME` with a port, and relays at that port of the first `_HOSTS`."""
    first = world.enter(Relay(targets[0]))
    port = int(first.address.split(":")[1])
    others = [Relay(each, at=(host, port)) for host, each in zip(_HOSTS[1:], targets[1:])]
    return f"{_NAME}:{port}", [first, *map(world.enter, others)]


@rule("3.6")
def each_address_of_a_name_is_dialed(world: World) -> None:
    name, relays = _relays_to(world, [world.hub.clients] * 3)
    client = world.client(name, launcher=_with_addresses(world, _HOSTS))
    for working in relays:
        for relay in relays:
            relay.is_down = relay is not working
            relay.cut()
        client.release(client.hold(world.key))


@rule("3.6")
def a_name_without_an_address_is_passed_over(world: World) -> None:
    client = world.client(f"{_NAME}:1", world.hub.clients, launcher=_with_addresses(world, []))
    client.release(client.hold(world.key))


@rule("3.7")
def a_spare_name_is_resolved_at_the_first_use(world: World) -> None:
    first = world.relay()
    spare, (relay,) = _relays_to(world, [world.hub.clients])
    client = world.client(first.address, spare, launcher=_with_addresses(world, _HOSTS[:1]))
    client.hold(world.key)
    _set_addresses(world, [])
    first.is_down = True
    first.cut()
    await_true("it dials the spare agent", lambda: relay.pairs)


def _expect_new_address_dialed(world: World, hosts: list[str]) -> None:
    voter = world.agent()
    name, (old, new) = _relays_to(world, [world.agent(join=voter).clients] * 2)
    voter.process.kill()
    client = world.client(name, launcher=_with_addresses(world, _HOSTS[:1]))
    client.request(world.key)

    def connections_after(replies: int) -> int:
        await_true("it repeats its hello", lambda: any(p.replies > replies for p in old.pairs))
        return len(old.pairs)

    # An agent that is not ready answers ten hellos a second. A slow one costs a connection.
    before = connections_after(10)
    expect(connections_after(30) <= before + 2, "it keeps dialing the only address")
    _set_addresses(world, hosts)
    await_true("it dials the new address", lambda: new.pairs)


@rule("3.7", "names")
def an_added_address_is_dialed_while_the_agent_is_not_ready(world: World) -> None:
    _expect_new_address_dialed(world, _HOSTS[:2])


@rule("3.7", "names")
def a_changed_address_is_dialed_while_the_agent_is_not_ready(world: World) -> None:
    _expect_new_address_dialed(world, _HOSTS[1:2])


@rule("3.7")
def a_name_is_resolved_while_attempts_hang(world: World) -> None:
    silent = world.enter(socket.create_server((_HOSTS[0], 0)))
    name, (old, new) = _relays_to(world, ["%s:%d" % silent.getsockname(), world.hub.clients])
    client = world.client(name, launcher=_with_addresses(world, _HOSTS[:1]))
    client.request(world.key)
    # By then, seconds pass until an attempt makes room for the next.
    await_true("it replaces two attempts", lambda: len(old.pairs) >= 5)
    _set_addresses(world, _HOSTS[1:2])
    attempts = len(old.pairs)
    await_true("it dials again", lambda: new.pairs or len(old.pairs) > attempts)
    expect(new.pairs, "it dials an address that the name no longer has")


def _start_untrusted(world: World) -> str:
    return f"127.0.0.1:{world.enter(Impostor(Certificate(world.site.folder).issue())).port}"


@rule("6.3", "names")
def a_call_goes_on_while_an_address_of_a_name_may_return(world: World) -> None:
    name, (untrusted, good) = _relays_to(world, [_start_untrusted(world), world.hub.clients])
    good.is_down = True
    request = world.client(name, launcher=_with_addresses(world, _HOSTS[:2])).request(world.key)
    await_true("it dials again", lambda: len(untrusted.pairs) > 2 or request.future.done())
    good.is_down = False
    request.result("ok")


@rule("6.3", "names")
def a_call_fails_at_once_if_every_address_of_one_family_is_refused(world: World) -> None:
    name, relays = _relays_to(world, [_start_untrusted(world)] * 3)
    client = world.client(name, launcher=_with_addresses(world, ["::1", *_HOSTS]))
    client.request(world.key).result("refused")
    dials = [len(each.pairs) for each in relays]
    expect(all(dials), f"it has dialed the addresses {dials} times")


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
