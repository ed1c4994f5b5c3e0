"""HTTPS with default clients: by name, by address, and through the proxies of http.md."""

import json
import unittest

import requests

from tests.conformance.agents import Agent
from tests.conformance.suite import run
from tests.integrations.services import ServiceTest, await_listener, block_of
from tests.released.survey import free_address, output_of


class Https(ServiceTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.agent = cls.enterClassContext(Agent(cls.site, name="localhost", hosts="127.0.0.1"))
        cls.agent.await_portable_grants()
        cls.files = {name: str(path) for name, path in cls.site.files("app").items()}

    def assert_served(self, address):
        cert, key, ca = self.files["CERT"], self.files["KEY"], self.files["CA"]
        for host in ("127.0.0.1", "localhost"):
            url = f"https://{address.replace('127.0.0.1', host)}/v1/hello"
            with requests.Session() as session:
                session.trust_env = False
                hello = session.get(url, cert=(cert, key), verify=ca, timeout=60).json()
            self.assertEqual(hello["caller"], "cert:app")
            for command in (
                ["curl", "--noproxy", "*", "--cert", cert, "--key", key, "--cacert", ca, url],
                ["tests/tools/go/go_fetch", cert, key, ca, url],
            ):
                self.assertEqual(json.loads(output_of(*command))["caller"], "cert:app")

    def assert_refuses_a_large_body(self, address):
        with requests.Session() as session:
            session.trust_env = False
            session.cert, session.verify = (self.files["CERT"], self.files["KEY"]), self.files["CA"]
            refusal = session.post(f"https://{address}/v1/value", bytes(16 << 20), timeout=60)
        self.assertEqual(refusal.status_code, 413)

    def assert_proxies(self, words, *command):
        address = free_address()
        config = self.site.folder / self._testMethodName
        text = block_of("http", words).replace("0.0.0.0:7947", address)
        text = text.replace("lock1:7947", self.agent.clients)
        config.write_text(text.replace("lock2:7947", free_address()))
        self.start(*command, config)
        await_listener(address)
        self.assert_served(address)
        self.assert_refuses_a_large_body(address)
        adapter = ["env", f"CACHALOT_AGENT={address}", "tests/tools/go/go_adapter"]
        self.assertEqual(run(adapter, ["any"], self.site, "hand-over"), [])

    def test_directly(self):
        self.assert_served(self.agent.clients)

    def test_a_certificate_without_a_common_name_is_named_by_its_uri(self):
        pki, name = self.site.pki, "spiffe://example.com/web"
        output_of(
            *"openssl req -x509 -newkey ed25519 -nodes -subj /O=example".split(),
            *["-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=clientAuth"],
            *["-addext", f"subjectAltName=URI:{name}"],
            *["-CA", pki / "ca.pem", "-CAkey", pki / "ca.key"],
            *["-out", pki / "uri.pem", "-keyout", pki / "uri.key"],
        )
        files = pki / "uri.pem", pki / "uri.key", pki / "ca.pem"
        url = f"https://{self.agent.clients}/v1/hello"
        hello = output_of("tests/tools/go/go_fetch", *files, url)
        self.assertEqual(json.loads(hello)["caller"], f"cert:{name}")

    def test_through_nginx(self):
        settings = f"daemon off; master_process off; pid {self.site.folder}/nginx.pid;"
        self.assert_proxies("proxy_pass", "nginx", "-e", "stderr", "-g", settings, "-c")

    def test_through_haproxy(self):
        self.assert_proxies("mode tcp", "haproxy", "-f")


if __name__ == "__main__":
    unittest.main(verbosity=2)
