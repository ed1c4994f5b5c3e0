"""What a client costs with many locks and many waiters."""

import signal
import unittest

import cachalot
from tests.released.survey import await_true
from tests.tools.python.agents import Agent, AgentTest


def await_attached(agent, count):
    def attached():
        return agent.ask("status")["limits"]["client_attached_locks"]["used"]

    await_true(f"{count} attached locks", lambda: attached() == count)


class SharedLeases(AgentTest):
    def test_many_locks_share_a_lease_and_each_keeps_its_own_fate(self):
        count, ttl = 600, 8
        flags = ["--state-dir", "", "--vote", "never"]
        first = self.enterContext(Agent(self.folder, "first", *flags, join=self.agent))
        first.await_grants()
        cluster = self.enterContext(cachalot.connect([first.socket, self.agent.socket]))
        other = self.enterContext(cachalot.connect(self.agent.socket))
        locks = [cluster.lock(f"key{number}", ttl) for number in range(count)]
        await_attached(first, count)
        first.end(signal.SIGKILL)
        await_attached(self.agent, count)

        locks[0].set_value("written")
        locks[1].release()
        other.lock("key1", wait=0).release()
        other.revoke("key2", "it hangs")
        await_true("the revocation", lambda: locks[2].remaining == 0)
        self.assertRaisesRegex(cachalot.LockLost, "it hangs", locks[2].release)
        cluster.lock("key3", holding=locks[3], wait=0).release()
        other.adopt(locks[4].detach()).release()

        other.lock("clock", ttl, renew=False, hold_at_least=ttl).release()
        other.lock("clock").release()
        self.assertTrue(all(0 < each.remaining <= ttl for each in locks[5:]))
        self.assertEqual(len(other.locks("key")), count - 3)
        cluster.close()
        self.assertEqual(other.locks(), [])
        await_attached(self.agent, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
