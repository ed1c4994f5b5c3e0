"""The Python package under servers that fork, and under green threads."""

import concurrent.futures
import sys
import unittest
import urllib.request

import celery

from tests.integrations.services import ServiceTest, await_listener
from tests.released.survey import PATIENCE_S, await_true, free_address

MODULE = "tests.integrations.application"
CALLS = 20


class Servers(ServiceTest):
    def setUp(self):
        self.address, self.key = free_address(), self._testMethodName

    def serve(self, *command):
        self.start(*command, environment=self.client_environment(self.hub.clients))
        await_listener(self.address)

    def get(self, action, suffix=""):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = f"http://{self.address}/{action}/{self.key}{suffix}"
        opener.open(url, timeout=PATIENCE_S).close()

    def assert_right(self):
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(self.get, ["count"] * CALLS))
        self.assertEqual(self.hub.state(self.key)["value"], str(CALLS))
        # Both last longer than their leases.
        self.get("keep", "-kept")
        self.get("block", "-blocked")
        self.assertTrue(self.hub.tokens(f"{self.key}-kept"), "the lock between requests has ended")

    def test_uwsgi_with_prefork(self):
        words = "uwsgi --plugin python3 --master --processes 2 --enable-threads --need-app".split()
        self.serve(*words, "--http-socket", self.address, "--module", MODULE)
        self.assert_right()

    def gunicorn(self, *options):
        words = "-m gunicorn --preload --workers 2".split()
        self.serve(sys.executable, *words, *options, "--bind", self.address, MODULE)
        self.assert_right()

    def test_gunicorn(self):
        self.gunicorn()

    def test_gunicorn_with_gevent(self):
        self.gunicorn("--worker-class", "gevent")

    def test_celery(self):
        broker, (host, port) = f"redis://{self.address}", self.address.split(":")
        self.start("redis-server", "--bind", host, "--port", port, "--save", "")
        await_listener(self.address)
        words = f"-m celery -A {MODULE}:tasks worker -c 2 --without-gossip --without-mingle".split()
        environment = self.client_environment(self.hub.socket) | {"BROKER": broker}
        self.start(sys.executable, *words, environment=environment)
        with celery.Celery(broker=broker) as tasks:
            for _ in range(CALLS):
                tasks.send_task("count", [self.key])
        await_true("all tasks", lambda: self.hub.state(self.key).get("value") == str(CALLS))


if __name__ == "__main__":
    unittest.main(verbosity=2)
