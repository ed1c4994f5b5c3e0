"""Real incidents raise the right alerts, and routine operations raise none.

The rules are unchanged, so the incidents last minutes. They run side by side.
"""

import concurrent.futures
import os
import signal
import unittest

from tests.released.survey import PATIENCE_S, await_true, output_of
from tests.tools.agent.monitor.monitored_cluster import NAMES, PROGRAM, MonitoredCluster

FORMER_PROGRAM = os.environ["FORMER_PROGRAM"]


def lost_quorum(cluster):
    for agent in cluster.agents[1:]:
        agent.end()


def all_agents_down(cluster):
    for agent in cluster.agents:
        agent.end()


def all_targets_gone(cluster):
    cluster.prometheus.discover([])


def full_disk_of_the_leader(cluster):
    cluster.fill_disks([cluster.leader()])


def full_disks(cluster):
    cluster.fill_disks(cluster.agents)


def missed_job(cluster):
    cluster.runner.terminate()
    cluster.runner.wait(PATIENCE_S)


def rolling_restart(cluster):
    cluster.restart_each(PROGRAM)


def upgrade(cluster):
    cluster.restart_each(PROGRAM)
    output_of(PROGRAM, "upgrade", "finalize", "--yes", "--agent", cluster.agents[0].socket)


def failover(cluster):
    """The job's agent pauses until the lock has moved, and then the next one crashes."""
    def holder(asked):
        lock, = asked.ask("locks", "--prefix", "job")["locks"]
        return cluster.agents[NAMES.index(lock["holder"])]

    def interrupt(how):
        agent = holder(cluster.agents[0])
        other = next(each for each in cluster.agents if each is not agent)
        agent.process.send_signal(how)
        await_true("the move of the lock", lambda: holder(other) is not agent)
        return agent

    interrupt(signal.SIGSTOP).process.send_signal(signal.SIGCONT)
    cluster.prometheus.await_calm()
    interrupt(signal.SIGKILL).restart(signal.SIGKILL)


OUTAGE = {"CachalotNoAgentReady", "CachalotLocksLost", "CachalotJobMissed"}
BAD_DISK = {"CachalotProblem", "CachalotNoSpareVoter"}
ALERTS = {
    lost_quorum: OUTAGE | {"CachalotAgentDown", "CachalotAwaitsOrder", "CachalotNoLeader"},
    all_agents_down: {"CachalotAgentDown", "CachalotNoAgentReady"},
    all_targets_gone: {"CachalotNoTargets"},
    full_disk_of_the_leader: BAD_DISK,
    full_disks: OUTAGE | BAD_DISK | {"CachalotNoProgress"},
    missed_job: {"CachalotJobMissed"},
    rolling_restart: set(),
    upgrade: set(),
    failover: set(),
}


def alerts_of(incident):
    with MonitoredCluster() as cluster:
        cluster.start(FORMER_PROGRAM if incident is upgrade else PROGRAM)
        incident(cluster)
        for alert in ALERTS[incident]:
            cluster.prometheus.await_firing(alert)
        if not ALERTS[incident]:
            cluster.prometheus.await_calm()
            assert cluster.job.poll() is None, "the job has lost its lock"
        return cluster.prometheus.fired()


class IncidentsTest(unittest.TestCase):
    def test_each_incident_raises_exactly_its_alerts(self):
        assert os.getpid() == 1, "start this through incidents_test.sh"
        output_of("ip", "link", "set", "lo", "up")
        incidents = [each for each in ALERTS if FORMER_PROGRAM or each is not upgrade]
        with concurrent.futures.ThreadPoolExecutor(len(incidents)) as pool:
            results = {each: pool.submit(alerts_of, each) for each in incidents}
        for incident in ALERTS:
            with self.subTest(incident.__name__):
                if incident not in results:
                    self.skipTest("the former release's program was not given")
                self.assertEqual(results[incident].result(), ALERTS[incident])


if __name__ == "__main__":
    unittest.main()
