"""hold_at_most bounds a holder that hangs."""

import asyncio
import unittest

import cachalot
import cachalot.testing
from cachalot._acquisition import Acquisition
from cachalot._chooser import Peer, ignore
from cachalot._holder import Holder
from cachalot._lease import Terms
from cachalot._wire import Json, Reply
from tests.released.survey import PATIENCE_S
from tests.tools.python.agents import AgentTest

HELLO = {"id": "1", "name": "n", "cluster": "c", "cluster_name": "c", "ready": True, "scopes": [""]}


class VirtualClient:
    """The core in virtual time, beside an agent that grants each lock at `granted_at`."""

    def __init__(self, terms: Terms, count: int = 1, granted_at: float = 0) -> None:
        self.holder = holder = Holder(["agent"], 10, "s" * 32)
        self.granted_at = granted_at
        self.losses: list[float] = []
        self.lease_ends: list[float] = []
        for number in range(count):
            Acquisition(holder.leases, {"key": str(number)}, terms, 1000, ignore, self.on_loss)
        holder.flush()
        self.link = holder.chooser.links[0]
        holder.chooser.on_connected(self.link, Peer())

    def on_loss(self) -> None:
        self.losses.append(self.holder.timers.now)

    def run_until(self, end: float) -> None:
        timers = self.holder.timers
        while timers.now < end:
            wake_at = self.holder.flush()
            while self.link.outbox:
                request = self.link.outbox.pop(0)
                at = max(timers.now, self.granted_at if request["route"] == "acquire" else 0)
                timers.set(at, lambda request=request: self.answer(**request))
            timers.now = min(wake_at, timers.next(), end)

    def answer(self, id: int, route: str, body: Json) -> None:
        reply = HELLO
        if route == "acquire":
            reply = self.promise(body) | {"token": str(id), "portable": True}
        elif route == "renew-many":
            reply = {"locks": [self.promise(each) for each in body["locks"]]}
        if route != "notices":
            self.holder.chooser.on_reply(self.link, id, Reply(200, reply))

    def promise(self, request: Json) -> Json:
        ttl_ms = int(request["ttl"].removesuffix("ms"))
        self.lease_ends.append(self.holder.timers.now + ttl_ms / 1000)
        return {"outcome": "ok", "valid_ms": min(ttl_ms, 60_000)}


class CoreTest(unittest.TestCase):
    def check_end(self, client: VirtualClient, end: float, count: int = 1) -> None:
        client.run_until(end - 1)
        self.assertEqual(client.losses, [])
        client.run_until(end + 10)
        self.assertEqual(len(client.losses), count)
        self.assertLessEqual(max(client.losses), end)
        self.assertAlmostEqual(max(client.lease_ends), end, delta=0.002)

    def test_the_last_lease_ends_with_the_hold(self) -> None:
        for ttl, hold in (8, 8), (8, 21), (3000, 3100):
            with self.subTest(ttl=ttl, hold=hold):
                self.check_end(VirtualClient(Terms(ttl, hold_at_most=hold)), hold)

    def test_a_long_lease_without_renewal_is_valid_until_its_end(self) -> None:
        self.check_end(VirtualClient(Terms(3000, renews=False)), 3000)

    def test_the_hold_counts_from_the_grant(self) -> None:
        for wait in 1.5, 100:
            self.check_end(VirtualClient(Terms(8, hold_at_most=21), granted_at=wait), wait + 21)

    def test_no_shared_lease_prolongs_it(self) -> None:
        self.check_end(VirtualClient(Terms(8, hold_at_most=21), count=20), 21, count=20)

    def test_a_close_does_not_prolong_it(self) -> None:
        client = VirtualClient(Terms(8, hold_at_most=21))
        client.run_until(1)
        client.holder.close()
        client.run_until(60)
        self.assertAlmostEqual(max(client.lease_ends), 21, delta=0.002)


class ClientTest(AgentTest):
    def test_each_way_of_taking_a_lock_is_bounded(self) -> None:
        cluster = self.enterContext(cachalot.connect(self.agent.socket, timeout=PATIENCE_S))
        first, second = (cluster.lock(key, 60).detach(60) for key in ("first", "second"))

        async def take() -> list[cachalot.Lock]:
            client = cachalot.AsyncClient(cluster)
            return [
                await client.lock("async", 1, hold_at_most=2),
                await client.adopt(first, 1, hold_at_most=2),
                await client.election("async", ttl=1).campaign(hold_at_most=2),
            ]

        @cluster.locked("decorated", 1, hold_at_most=2)
        def hang() -> None:
            cachalot.current_lock().lost.wait(PATIENCE_S)

        locks = asyncio.run(take()) + [
            cluster.lock("plain", 2, hold_at_most=2),
            cluster.adopt(second, 1, hold_at_most=2),
            cluster.election("plain", ttl=1).campaign(hold_at_most=2),
        ]
        self.assertRaises(cachalot.LockLost, hang)
        for held in locks:
            with cluster.lock(held.key):
                self.assertEqual(held.remaining, 0)

    def test_terms_that_contradict_it_are_refused(self) -> None:
        cluster = self.enterContext(cachalot.testing.Cluster())
        for name, value in ("ttl", 61), ("hold_at_least", 61), ("renew", False):
            with self.assertRaisesRegex(ValueError, f"hold_at_most.*{name}"):
                cluster.lock(self.key, hold_at_most=60, **{name: value})

    def test_a_member_refuses_it(self) -> None:
        member = cachalot.Member("127.0.0.1:0", bootstrap=True)
        self.addCleanup(member.close)
        with self.assertRaisesRegex(cachalot.Error, "hold_at_most needs cachalot.connect"):
            member.lock(self.key, hold_at_most=60)


if __name__ == "__main__":
    unittest.main()
