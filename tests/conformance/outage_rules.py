"""A wait, a watch and an observer outlast an outage in which they begin."""

from tests.conformance.adapter import Adapter, Pending
from tests.conformance.agents import World
from tests.conformance.relay import Relay
from tests.conformance.rules import expect, rule


def _outlast_the_timeout(world: World, client: Adapter, relay: Relay, calls: list[Pending]) -> None:
    """The outage lasts until two reads have failed, both of which began after the calls."""
    world.end_turn()
    for _ in range(2):
        client.send("get", key="any").result("refused")
    for call in calls:
        expect(not call.future.done(), lambda: f"{call.request} got {call.response()}")
    relay.is_down = False


def _elect(world: World) -> None:
    world.hub.post("acquire", key=f"election/{world.key}", owner="ann", ttl="1h")


@rule("2.7", "one-client")
def waits_that_begin_in_an_outage_outlast_it(world: World) -> None:
    relay = world.relay()
    client = world.client(relay.address)
    client.ask("get", key=world.key)
    relay.is_down = True
    relay.cut()
    watches = [client.send("watch", key=f"{world.key}watched")]
    if "double" in client.features:
        watches.append(client.send("watch", key=f"{world.key}watch", is_prefix=True))
    observer = client.send("await_leader", name=world.key)
    waits = [
        client.request(world.key),
        client.send("campaign", name=f"{world.key}free", label="bob", value="v"),
    ]
    _outlast_the_timeout(world, client, relay, [*watches, observer, *waits])
    for call in *watches, *waits:
        call.result()
    world.hub.is_granted(f"{world.key}watched")
    for watch in watches:
        expect(client.ask("next", watch=watch.id)["kind"] == "granted", "it has missed the grant")
    _elect(world)
    expect(observer.result()["label"] == "ann", "the observer has another leader")


def _begin_with(world: World, op: str, **fields: str) -> Pending:
    """The client's first call, for which the outage begins right after the hello."""
    relay = world.relay()
    client = world.client(relay.address)
    relay.trap(fields.get("key", "election/"), passes_request=False)
    call = client.send(op, **fields)
    relay.await_trapped()
    relay.is_down = True
    relay.cut()
    _outlast_the_timeout(world, client, relay, [call])
    return call


@rule("2.7")
def a_first_watch_outlasts_an_outage_once_an_agent_has_answered(world: World) -> None:
    _begin_with(world, "watch", key=world.key).result()


@rule("2.7")
def a_first_observer_outlasts_an_outage_once_an_agent_has_answered(world: World) -> None:
    _elect(world)
    _begin_with(world, "await_leader", name=world.key).result()


@rule("2.7", "impatient")
def a_watch_at_a_wrong_address_fails(world: World) -> None:
    client = world.client(str(world.site.folder / "absent.sock"))
    world.end_turn()
    client.send("watch", key=world.key).result("refused")
