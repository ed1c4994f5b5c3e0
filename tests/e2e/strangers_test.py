#!/usr/bin/env python3
"""What others can see and do beside each shipped configuration, which runs as it is.

The test has its own network, processes, /etc, /run and /var/lib. Its other host is a second
address of this machine.
"""

import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import unittest
import urllib.error
import urllib.request

import yaml

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, await_true, output_of  # noqa: E402
from tests.runner.needs import skip_without  # noqa: E402

PROGRAM = "/run/bin/cachalot"
SERVICE, GUEST, STRANGER = 7946, 4001, 4002  # only the first two are in the group SERVICE
HOST, OTHER_HOST = "10.9.0.1", "10.9.0.2"
PACKAGE = ["agent", "--config", "/etc/cachalot/cachalot.toml"]
SOCKET = "/run/cachalot/7946.sock"


def build_machine():
    program = pathlib.Path("tools/cachalot").read_bytes()
    config = pathlib.Path("tools/install/debian/cachalot.toml").read_text()
    for place in "/run", "/var/lib":
        output_of("mount", "-n", "-t", "tmpfs", "-o", "mode=755", "none", place)
    for name in "bin", "upper", "work":
        os.mkdir(f"/run/{name}")
    output_of("mount", "-n", "-t", "overlay", "none", "/etc",
              "-o", "lowerdir=/etc,upperdir=/run/upper,workdir=/run/work")
    pathlib.Path(PROGRAM).write_bytes(program)
    os.chmod(PROGRAM, 0o755)
    pathlib.Path("/etc/group").write_text(f"root:x:0:\ncachalot:x:{SERVICE}:\n")
    pathlib.Path("/etc/hosts").write_text(
        f"127.0.0.1 localhost\n{HOST} lock1 lock2 lock3 cachalot-members\n")
    shutil.rmtree("/etc/cachalot", ignore_errors=True)
    os.mkdir("/etc/cachalot")
    pathlib.Path(PACKAGE[-1]).write_text(config)
    output_of("ip", "link", "set", "lo", "up")
    for address in HOST, OTHER_HOST:
        output_of("ip", "address", "add", address, "dev", "lo")
    for pki, name in ("/etc/cachalot", "cachalot-0"), ("/etc/cachalot/pki", "lock1"):
        for words in ["ca"], ["node", name]:
            output_of(PROGRAM, "cert", *words, "--dir", pki)
    output_of("chown", "-R", f"{SERVICE}:{SERVICE}", "/etc/cachalot")


def home_of(user):
    return "/var/lib/cachalot" if user == SERVICE else f"/var/lib/home/{user}"


def identity(user, **variables):
    group = SERVICE if user == GUEST else user
    return {"user": user, "group": group, "extra_groups": [], "cwd": "/",
            "env": {"HOME": home_of(user), "PATH": "/usr/bin:/bin", **variables}}


def ask(user, *words, agent=SOCKET):
    trust = [] if user == SERVICE else ["--agent-user", str(SERVICE)]
    return subprocess.run([PROGRAM, words[0], "--agent", agent, *trust, *words[1:]],
                          capture_output=True, text=True, timeout=PATIENCE_S, **identity(user))


def status_at(agent):
    return json.loads(ask(SERVICE, "status", "--json", agent=agent).stdout or "{}")


def read_url(url):
    try:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return opener.open(url, timeout=PATIENCE_S).read().decode()
    except urllib.error.HTTPError as error:
        return error.code


class StrangersTest(unittest.TestCase):
    def setUp(self):
        for need in "another-user", "overlay-of-root":
            skip_without(self, need)
        os.makedirs("/var/lib/home", exist_ok=True)
        places = {home_of(user): user for user in (0, SERVICE, GUEST, STRANGER)}
        for place, user in (places | {"/run/cachalot": SERVICE}).items():
            os.mkdir(place)
            os.chown(place, user, user)
            self.addCleanup(shutil.rmtree, place)

    def start(self, user, *words, **variables):
        process = subprocess.Popen(
            [PROGRAM, *words], stdout=subprocess.DEVNULL, **identity(user, **variables))
        self.addCleanup(process.wait, PATIENCE_S)
        self.addCleanup(process.kill)
        return process

    def start_agent(self, words, agent, **variables):
        self.start(SERVICE, *words, **variables)
        await_true("the agent", lambda: status_at(agent).get("name"))

    def assert_nobody_joins(self, agent, host, own_host):
        for port, flags in (7001, []), (7002, ["--insecure"]):
            if own_host == OTHER_HOST and not flags:
                continue  # It would need a key to start.
            refused = status_at(agent)["dropped"]["without_key"]
            intruder = self.start(
                STRANGER, "agent", "--bind", f"{own_host}:{port}", "--join", f"{host}:7946",
                "--socket", f"{home_of(STRANGER)}/{port}.sock", *flags)
            await_true("a refusal", lambda: status_at(agent)["dropped"]["without_key"] > refused)
            self.assertEqual(status_at(agent)["members_alive"], 1)
            intruder.kill()
            intruder.wait(PATIENCE_S)
        self.assertNotEqual(ask(STRANGER, "status", agent=agent).returncode, 0)

    def assert_open_ports(self, expected):
        """As another host finds them."""
        found = []
        for port in 7946, 7947, 7980:
            with contextlib.suppress(ConnectionRefusedError):
                socket.create_connection((HOST, port), PATIENCE_S, (OTHER_HOST, 0)).close()
                found.append(port)
        self.assertEqual(found, expected)

    def assert_no_client_without_a_certificate(self):
        with self.assertRaises(OSError):
            read_url(f"https://{HOST}:7947/v1/locks")

    def test_the_package_waits_and_admits_nobody(self):
        self.start_agent(PACKAGE, SOCKET)
        await_true("the wait", lambda: status_at(SOCKET)["awaited_order"]["kind"] == "init")
        self.assert_nobody_joins(SOCKET, "127.0.0.1", "127.0.0.1")
        self.assert_open_ports([])

    def test_a_user_of_the_package_locks_but_does_not_administer(self):
        self.start(SERVICE, *PACKAGE)
        self.assertEqual(ask(0, "init", "--timeout", "50s").returncode, 0)
        for user in 0, GUEST:
            self.start(user, "cron", f"of-{user}", "0 0 1 1 *", "--agent", SOCKET, "--", "true")
        await_true("two jobs", lambda: ask(0, "jobs").stdout.count("waiting") == 2)
        token = ask(0, "try", "roots", "--print-token").stdout.strip()

        self.assertEqual(ask(GUEST, "run", "own", "--", "true").returncode, 0)
        for user in 0, SERVICE, GUEST:
            self.assertEqual(ask(user, "jobs", "trigger", f"of-{GUEST}").returncode, 0)
        for words in [
            ["stop", "--force"], ["leave"], ["raise-tokens", "4000000000000000000"],
            ["release", "roots", "--force", "--reason", "test"],
            ["jobs", "trigger", "of-0"], ["jobs", "retire", "of-0"], ["try", "cron/of-0"],
        ]:
            self.assertIn("access denied", ask(GUEST, *words).stderr, words)
        self.assertNotEqual(ask(GUEST, "release", "roots", "--token", token).returncode, 0)
        self.assertEqual(ask(0, "verify", "roots", "--token", token).returncode, 0)

    def test_a_job_under_another_user_can_use_its_lock(self):
        self.start(SERVICE, *PACKAGE)
        self.assertEqual(ask(0, "init", "--timeout", "50s").returncode, 0)
        switch = ["setpriv", f"--reuid={GUEST}", f"--regid={SERVICE}", "--clear-groups"]
        result = ask(0, "run", "k", "--", *switch, PROGRAM, "value", "k", "--set", "v", "--stay")
        self.assertEqual(ask(0, "value", "k").stdout.strip(), "v", result.stderr)

    def test_a_key_that_the_socket_s_group_can_read_is_refused(self):
        key = pathlib.Path(home_of(SERVICE), "key")
        output_of(PROGRAM, "key", "generate", "--key-file", key)
        os.chown(key, SERVICE, SERVICE)
        for mode, code in (0o640, 2), (0o600, 0):
            key.chmod(mode)
            check = subprocess.run(
                [PROGRAM, *PACKAGE, "--key-file", key, "--check-config"],
                capture_output=True, text=True, timeout=PATIENCE_S, **identity(SERVICE))
            self.assertEqual(check.returncode, code, check.stderr)
            self.assertEqual("chmod 600" in check.stderr, code != 0)

    def test_the_development_agent_admits_nobody(self):
        agent = f"{home_of(SERVICE)}/dev.sock"
        self.start_agent(["agent", "--dev"], agent, CACHALOT_AGENT=agent)
        self.assert_nobody_joins(agent, "127.0.0.1", "127.0.0.1")
        self.assert_open_ports([])

    def test_the_image_starts_no_agent_by_itself(self):
        image = json.loads(pathlib.Path("tools/release/image_config.json").read_text())
        self.assertIn("Usage", output_of(PROGRAM, *image["Cmd"]))

    def test_compose_waits_and_admits_nobody(self):
        compose = yaml.safe_load(pathlib.Path("tools/install/compose.yaml").read_text())
        service, agent = compose["services"]["lock1"], "/var/lib/cachalot/agent.sock"
        self.start_agent(service["command"], agent, **service["environment"])
        await_true("the wait", lambda: status_at(agent)["awaited_order"]["kind"] == "init")
        self.assert_nobody_joins(agent, HOST, OTHER_HOST)
        self.assert_open_ports([7946, 7947])
        self.assert_no_client_without_a_certificate()

    def test_kubernetes_waits_and_shows_no_page(self):
        *_, pods = yaml.safe_load_all(pathlib.Path("tools/install/kubernetes.yaml").read_text())
        container, = pods["spec"]["template"]["spec"]["containers"]
        variables = {each["name"]: each["value"] for each in container["env"] if "value" in each}
        agent, words = variables["CACHALOT_AGENT"], container["args"]
        for name, value in {"POD": "cachalot-0", "POD_IP": HOST, "CACHALOT_AGENT": agent}.items():
            words = [word.replace(f"$({name})", value) for word in words]
        self.start_agent(["agent", *words], agent, **variables)
        await_true("the wait", lambda: status_at(agent)["awaited_order"]["kind"] == "init")
        self.assert_nobody_joins(agent, HOST, OTHER_HOST)
        self.assert_open_ports([7946, 7947, 7980])
        self.assert_no_client_without_a_certificate()
        self.assertIn("cachalot_up 1", read_url(f"http://{HOST}:7980/metrics"))
        self.assertEqual(read_url(f"http://{HOST}:7980/live/...json"), 404)

    def test_the_monitor_names_no_key_unless_it_is_asked_to(self):
        self.start(SERVICE, *PACKAGE, "--http", ":7980")
        self.assertEqual(ask(0, "init", "--timeout", "50s").returncode, 0)
        token = ask(0, "lock", "secret-key", "--owner", "secret-owner", "--print-token").stdout
        self.start(SERVICE, "monitor", "--agent", SOCKET, "--http", ":7981", "--page")

        def has_page():
            with contextlib.suppress(OSError):
                return "secret-key" in read_url(f"http://{HOST}:7981/metrics")

        await_true("the key at the monitor with a page", has_page)
        self.assertNotRegex(read_url(f"http://{HOST}:7980/metrics"), f"secret-|{token.strip()}")
        self.assertEqual(read_url(f"http://{HOST}:7980/live/...json"), 404)


def has(need):
    probe = subprocess.run(["tests/runner/needs.sh", "", need], capture_output=True, env={
        "PATH": os.environ["PATH"]})
    return probe.returncode == 0


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if sys.argv[1:2] == ["--inside"] and os.getpid() == 1:
        del sys.argv[1]
        build_machine()
    elif has("another-user") and has("overlay-of-root"):
        os.execvp("unshare", ["unshare", "--net", "--mount-proc", "--pid", "--kill-child",
                              sys.executable, sys.argv[0], "--inside", *sys.argv[1:]])
    unittest.main()
