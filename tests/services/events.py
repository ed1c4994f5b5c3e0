"""What happens to a service. An event only acts and waits; the judge decides."""

import concurrent.futures
import json
import signal
import time

from tests.released.survey import await_true
from tests.services.world import LEASE_S

ELECTION = "election/scheduler"
# How long a request stays in the store after SIGTERM: half of the service's timeout.
HOLD_S = 1


def await_answers(world, replicas):
    """Without a cluster, an answer takes the client's timeout, so these waits overlap."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(world.await_answer, replicas))


def first_start(world):
    """The replicas start, and get requests, before there is a cluster."""
    early = world.replicas[:1] if world.deployment.is_embedded else world.replicas
    for replica in early:
        replica.run(world.deployment.command)
    await_answers(world, early)
    for replica in world.replicas:
        replica.run(world.deployment.command)
    for agent in world.cluster.agents:
        agent.start()


def restart(world, replica, how, meanwhile=lambda: None):
    starts = replica.starts
    replica.send(how)
    meanwhile()
    await_true(f"the exit of {replica.name}", lambda: replica.starts > starts)
    world.await_answer(replica, 200)
    world.await_cluster()


def restart_during_request(world, replica):
    def release():
        time.sleep(HOLD_S)
        write.released.set()

    account = world.new_account()
    write = world.store.hold_write(f"account-{account}")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answer = pool.submit(world.deposit, replica, account)
        await_true("a write in the store", lambda: write.arrived.is_set() or answer.done())
        if write.arrived.is_set():
            restart(world, replica, signal.SIGTERM, release)
    return write.arrived.is_set()


def leader_last(world):
    leader = world.await_leader(ticks=1).replica
    return sorted(world.replicas, key=lambda replica: replica.name == leader)


def deploy(world):
    """Each replica gets SIGTERM while the store holds the write of one of its requests."""
    for replica in reversed(leader_last(world)):
        await_true("a request under way", lambda: restart_during_request(world, replica))


def deploy_during_wait(world):
    """A replica gets SIGTERM while a request waits for a lock, and answers 503 and not 409."""
    replica, observer, key = world.replicas[-1], world.cluster.observer, "account/taken"

    def has_waiter():
        locks = json.loads(observer.run("locks", "--prefix", key, "--json").stdout or "{}")
        return any(lock["waiters"] for lock in locks.get("locks", []))

    # On a busy machine the wait can end before the signal arrives, so this is repeated.
    def is_refused():
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answer = pool.submit(world.deposit, replica, "taken")
            await_true("a request that waits", lambda: answer.done() or has_waiter())
            if answer.done():
                return False
            restart(world, replica, signal.SIGTERM)
        return answer.result() == 503

    await_true("the lock", lambda: observer.run("try", key, "--ttl", "5m").returncode == 0)
    await_true("the answer 503 to a waiting request", is_refused)


def rolling_restart(world):
    if world.deployment.is_embedded:
        return deploy(world)
    for agent in world.cluster.agents:
        agent.stop(signal.SIGTERM)
        agent.start()
        world.await_cluster()


def killed_cluster_leader(world):
    def is_known():
        names[:] = filter(None, [world.cluster.leader()])
        return names

    names = []
    await_true("the name of the cluster's leader", is_known)
    if world.deployment.is_embedded:
        return restart(world, world.replica(names[0]), signal.SIGKILL)
    (agent,) = [each for each in world.cluster.agents if each.name == names[0]]
    agent.stop()
    for replica in world.replicas[1:]:  # The first has only one agent.
        world.await_answer(replica, 200)
    agent.start()


def outage(world):
    """Two of three voters are down for longer than the lease. The leading replica stays up."""
    tick = world.await_leader(ticks=1)
    if world.deployment.is_embedded:
        running = [world.replica(tick.replica)]
        victims = [replica for replica in world.replicas if replica not in running]
    else:
        running, victims = world.replicas, world.cluster.agents[:2]
    for victim in victims:
        victim.stop()
    time.sleep(LEASE_S + 1)
    await_answers(world, running)
    for victim in victims:
        victim.start()
    world.await_leader(above=tick.token)


def revoke(world, tick):
    await_true("a revocation", lambda: world.cluster.revoke(ELECTION, tick.token))
    world.await_leader(above=tick.token)


def revocation(world):
    revoke(world, world.await_leader(ticks=1))


def killed_replica(world):
    tick = world.await_leader(ticks=1)
    restart(world, world.replica(tick.replica), signal.SIGKILL)
    world.await_leader(above=tick.token)


def stubborn_work(world):
    """The work ignores its signal in a revocation, in an outage and in a deploy."""
    for replica in leader_last(world):
        replica.run(world.deployment.stubborn_command, is_stubborn=True)
        restart(world, replica, signal.SIGKILL)
    for event in [revocation, outage]:
        world.await_progress()
        event(world)
    world.await_progress()
    tick = world.await_leader(ticks=1)
    world.replica(tick.replica).send(signal.SIGTERM)
    # The lock must stay renewed, so no successor begins in this time. The revocation
    # then spares the test the rest of the drain's timeout.
    time.sleep(LEASE_S + 1)
    revoke(world, tick)


EVENTS = [
    first_start,
    deploy,
    deploy_during_wait,
    rolling_restart,
    killed_cluster_leader,
    outage,
    revocation,
    killed_replica,
    stubborn_work,
]
