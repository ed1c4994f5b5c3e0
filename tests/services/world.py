"""Three replicas of one deployment, with their own cluster, store and callers."""

import contextlib
import functools
import http.client
import itertools
import time

from tests.released.survey import PATIENCE_S, await_true
from tests.services import clusters, store
from tests.services.history import Deposit, History
from tests.services.replica import Replica, repeated

LEASE_S = 5


class World(contextlib.ExitStack):
    def __init__(self, program, folder, deployment, only_tls=False):
        super().__init__()
        self.deployment, self.history = deployment, History()
        self.replicas = [Replica(name, folder, self.history) for name in ["r1", "r2", "r3"]]
        self._numbers = itertools.count(1)
        if deployment.is_embedded:
            self.cluster = clusters.Embedded(program, folder, self.replicas)
        else:
            self.cluster = clusters.Agents(program, folder, self.replicas, only_tls)
        # An exit that precedes a tick is thereby recorded before it.
        self.store = store.RecordingStore(self.history, self._record_exits)
        self.callback(self.cluster.stop)
        for replica in self.replicas:
            port = self.enter_context(store.Port(self.store, replica))
            replica.environment |= {"STORE": port.url, "LEASE_SECONDS": str(LEASE_S)}
            self.callback(replica.stop)
            self.enter_context(repeated(replica.supervise, 0.1))

    def _record_exits(self):
        for replica in self.replicas:
            replica.record_exits()

    def new_account(self):
        return f"own-{next(self._numbers)}"

    def deposit(self, replica, account):
        """Returns the status, or None without an answer."""
        sent, status, body = time.monotonic(), None, ""
        connection = http.client.HTTPConnection(replica.address, timeout=PATIENCE_S)
        try:
            connection.request("POST", f"/deposit/{account}")
            response = connection.getresponse()
            status, body = response.status, response.read().decode().strip()
        except ConnectionRefusedError:
            return None
        except (OSError, http.client.HTTPException) as error:
            body = repr(error)
        finally:
            connection.close()
        deposit = Deposit(replica.name, account, status, body, sent, time.monotonic())
        self.history.deposits.append(deposit)
        return status

    @contextlib.contextmanager
    def traffic(self):
        """Each replica gets deposits to a contended account, and to accounts that are free.

        Every deposit has been recorded when the block ends.
        """

        def call(replica, turns):
            self.deposit(replica, "shared" if next(turns) % 2 else self.new_account())

        with contextlib.ExitStack() as callers:
            for replica in self.replicas:
                action = functools.partial(call, replica, itertools.count())
                callers.enter_context(repeated(action, 0.2))
            yield

    def await_answer(self, replica, status=None):
        """Waits until the replica answers a deposit to a free account, with `status` if given."""

        def answers():
            answer = self.deposit(replica, self.new_account())
            if answer is not None and status in (None, answer):
                return True
            time.sleep(0.2)

        await_true(f"the answer {status or 'to a deposit'} from {replica.name}", answers)

    def await_leader(self, above=0, ticks=3):
        """Waits for further accepted ticks with a token above `above`, and returns the last."""

        def new_ticks():
            return [
                call for call in self.history.calls[known:]
                if call.name == "tick" and call.accepted and call.token > above
            ]

        known = len(self.history.calls)
        await_true(f"ticks with a token above {above}", lambda: len(new_ticks()) >= ticks)
        return new_ticks()[-1]

    def await_cluster(self):
        def is_whole():
            return self.cluster.tolerates_a_failure() or time.sleep(0.2)

        await_true("a cluster that tolerates a failure", is_whole)

    def await_progress(self):
        self.await_cluster()
        for replica in self.replicas:
            self.await_answer(replica, 200)
        self.await_leader()

    def replica(self, name):
        return next(each for each in self.replicas if each.name == name)
