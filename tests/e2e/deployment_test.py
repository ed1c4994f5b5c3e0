"""Three agents as an operator has them, used from a shell and a browser.

They run with the arguments of tools/install/kubernetes.yaml, in a network
namespace in which this test plays the part of the kubelet and of DNS.
"""

import contextlib
import datetime
import json
import os
import pathlib
import re
import resource
import signal
import socket
import subprocess
import tempfile
import time
import unittest
import urllib.request

import yaml

PATIENCE_S = 30
NAMES = ["cachalot-0", "cachalot-1", "cachalot-2"]
FOLDER = pathlib.Path(tempfile.mkdtemp(dir="/tmp"))  # short, for sockets
PKI = FOLDER / "pki"
ACCESS = FOLDER / "access"
PODS = []


def eventually(look):
    end = time.monotonic() + PATIENCE_S
    while not (found := look()):
        if time.monotonic() > end:
            raise AssertionError("\n".join(pod.log.read_text()[-2000:] for pod in PODS))
        time.sleep(0.05)
    return found


def start(*words, **how):
    how = {"stdout": subprocess.PIPE, "stdin": subprocess.PIPE, **how}
    return subprocess.Popen(["cachalot", *map(str, words)], stderr=subprocess.STDOUT, text=True, **how)


def cachalot(*words, code=0, stdin=""):
    process = start(*words)
    said = process.communicate(stdin, PATIENCE_S)[0]
    assert code in (None, process.returncode), f"{words} -> {process.returncode}: {said}"
    return said


def remote(name, agent="cachalot:7947"):
    return ["--agent", agent, "--cert", PKI / f"{name}.pem", "--key", PKI / f"{name}.key", "--ca", PKI / "ca.pem"]


class Pod:
    def __init__(self, number, container):
        self.ip = f"10.7.0.{number + 1}"
        subprocess.check_call(["ip", "address", "add", self.ip, "dev", "lo"])
        volume = FOLDER / NAMES[number]
        volume.mkdir()
        volume.chmod(0o2775)  # fsGroup
        self.record, self.log, self.config = volume / "record", volume / "log", volume / "config"
        self.config.write_text(f'access-file = "{ACCESS}"\n')
        fields = {"metadata.name": NAMES[number], "status.podIP": self.ip,
                  "metadata.labels['topology.kubernetes.io/zone']": f"zone-{number}"}
        variables = {each["name"]: each.get("value") or fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
                     for each in container["env"]}

        def expand(word):
            word = re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], word)
            return word.replace("/var/lib/cachalot", str(volume)).replace("/etc/cachalot", str(PKI))

        self.words = ["agent", "--config", self.config, *map(expand, container["args"])]
        self.words.append("--zone=" + variables["CACHALOT_ZONE"])
        self.environment = {**os.environ, "CACHALOT_AWAIT_INIT": variables["CACHALOT_AWAIT_INIT"]}
        if number == 0:
            self.words[self.words.index("--no-page")] = "--page"
        self.local = expand("--agent=$(CACHALOT_AGENT)")
        self.probe = container["readinessProbe"]["httpGet"]
        self.url = f"http://{self.ip}:{self.probe['port']}"
        self.start()

    def start(self):
        with self.log.open("a") as log:
            self.process = start(*self.words, stdout=log, env=self.environment)

    def get(self, path):
        try:
            return urllib.request.urlopen(self.url + path, timeout=5).read().decode()
        except OSError:
            return ""

    def await_ready(self):
        eventually(lambda: self.get(self.probe["path"]))

    def await_log(self, text):
        eventually(lambda: text in self.log.read_text())

    def metric(self, name):
        return float(re.search(f"^cachalot_{re.escape(name)} (.*)", self.get("/metrics"), re.M)[1])


def setUpModule():
    os.environ["PATH"] = os.path.abspath("tools") + ":" + os.environ["PATH"]
    cachalot("cert", "ca", "--dir", PKI)
    cachalot("cert", "node", *NAMES, "--dir", PKI)
    cachalot("cert", "client", "web", "thief", "--dir", PKI)
    ACCESS.write_text("user:root acquire,force,administer *\ncert:* acquire jobs/*\n")
    objects = list(yaml.safe_load_all(pathlib.Path("tools/install/kubernetes.yaml").read_text()))
    services = " ".join(each["metadata"]["name"] for each in objects if each["kind"] == "Service")
    (FOLDER / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"10.7.0.{i} {services}\n" for i in (1, 2, 3)))
    os.environ["RESOLV_MULTI"] = "on"
    subprocess.check_call(["mount", "--bind", FOLDER / "hosts", "/etc/hosts"])
    subprocess.check_call(["ip", "link", "set", "lo", "up"])
    PODS.extend(Pod(i, objects[-1]["spec"]["template"]["spec"]["containers"][0]) for i in range(3))
    PODS[0].await_log("order_awaited")
    cachalot("init", "--timeout=25s", PODS[0].local)
    for pod in PODS:
        pod.await_ready()


def tearDownModule():
    for pod in PODS:
        pod.process.kill()
        pod.process.wait()
    subprocess.call(["rm", "-rf", FOLDER])


class TrustTest(unittest.TestCase):
    def test_a_command_runs_on_another_machine(self):
        cachalot("run", "jobs/run", *remote("web"), "--", "cachalot", "value", "jobs/run", "--set", "done", "--stay")
        self.assertEqual(cachalot("value", "jobs/run", PODS[2].local), "done")

    def test_a_replica_does_not_release_the_lock_of_another(self):
        web = remote("web", f"{PODS[1].ip}:7947")
        token = cachalot("try", "jobs/replica", "--owner=job", "--ttl", "1h", "--print-token", *web).strip()
        route = ["ip", "route", "replace", "local", PODS[1].ip, "dev", "lo", "table", "local", "src"]
        subprocess.check_call([*route, PODS[2].ip])
        self.addCleanup(subprocess.check_call, [*route, PODS[1].ip])
        self.assertIn("another machine", cachalot("release", "jobs/replica", "--owner=job", *web, code=None))
        cachalot("release", "jobs/replica", "--token", token, *web)

    def test_a_client_is_told_a_command_that_releases_its_lock(self):
        said = cachalot("try", "jobs/hint", *remote("web", f"{PODS[1].ip}:7947"))
        cachalot(*re.search("release it with: cachalot (.*)", said)[1].split())

    def test_curl_takes_a_lock_under_its_certificate(self):
        def post(key):
            words = ["curl", "-s", "-m", "60", "--cacert", PKI / "ca.pem", "--cert", PKI / "web.pem"]
            words += ["--key", PKI / "web.key", "--connect-to", f"::{PODS[0].ip}:7947", "-w", " %{http_code}"]
            words += ["-d", f'{{"key": "{key}", "ttl": "1s"}}', "https://cachalot-0/v1/acquire"]
            return subprocess.run(words, capture_output=True, text=True).stdout

        self.assertRegex(post("jobs/curl"), r'(?s)^{"outcome":"ok".* 200$')
        self.assertRegex(post("secret"), r" 403$")

    def test_the_death_of_a_client_frees_its_lock(self):
        with start("lock", "jobs/dies", "--hold", "--ttl", "5s", *remote("web")) as holder:
            self.assertIn("locked", holder.stdout.readline())
            holder.kill()
        cachalot("lock", "jobs/dies", "--wait", "15s", PODS[1].local)

    def test_a_revoked_client_ends_before_another_has_its_lock(self):
        with start("run", "jobs/loot", *remote("thief"), "--", "sh", "-c", "echo $$; exec sleep 60") as thief:
            command = int(thief.stdout.readline())
            cachalot("cert", "revoke", "thief", "--dir", PKI)
            cachalot("lock", "jobs/loot", "--wait", "20s", PODS[1].local)
            self.assertRaises(ProcessLookupError, os.kill, command, 0)
            self.assertEqual(thief.wait(PATIENCE_S), 76)
        self.assertIn("our certificate is revoked", cachalot("status", *remote("thief"), code=2))

    def test_a_denial_names_the_rule_that_helps(self):
        rule = cachalot("try", "payroll", *remote("web"), code=2).split('"')[1]
        self.assertIn(rule, cachalot("access", "check", ACCESS, *rule.split(), code=1))
        ACCESS.write_text(ACCESS.read_text() + rule)
        self.assertIn(f"{ACCESS}:3", cachalot("access", "check", ACCESS, *rule.split()))
        eventually(lambda: "denied" not in cachalot("try", "payroll", *remote("web"), code=None))

    def test_mistakes_are_explained(self):
        self.assertIn("port of --clients", cachalot("status", *remote("web", "cachalot:7946"), code=2))
        self.assertIn("Connection refused", cachalot("status", *remote("web", "cachalot:1"), code=4))
        self.assertIn("requires a client certificate", cachalot("status", "--agent", "cachalot:7947", code=2))
        agent = ["agent", "--bind=127.0.0.1:1", "--bootstrap", "--state-dir=", "--socket", FOLDER / "s"]
        self.assertIn("but --name is x", cachalot(*agent, "--name=x", *remote(NAMES[0])[2:], code=2))
        self.assertIn("--clients needs", cachalot(*agent, "--clients=:2", code=2))
        self.assertIn("in use", cachalot(*agent, "--http=10.7.0.1:7980", code=4))
        self.assertIn("--record", cachalot(*agent, "--record=/proc/none", code=2))
        for text, error in [("config-version = 2", ":1: only config-version 1"),
                            ("record = '/proc/none'", f"(record: {FOLDER}/bad:1)"),
                            ("cert = 'a'\nkey-file = 'b'", ":2) and cert (")]:
            (FOLDER / "bad").write_text(text)
            self.assertIn(error, cachalot(*agent, "--config", FOLDER / "bad", code=2))

    def test_a_certificate_is_replaced_while_its_agent_runs(self):
        os.truncate(PKI / f"{NAMES[1]}.pem", 200)
        PODS[1].await_log("or is incomplete")
        cachalot("status", *remote("web", f"{PODS[1].ip}:7947"))
        cachalot("cert", "node", NAMES[1], "--days", 1000, "--dir", PKI)
        eventually(lambda: PODS[1].metric("certificate_end_time_seconds") > time.time() + 999 * 86400)
        end, warning = (PODS[1].metric(f"certificate_{name}_time_seconds") for name in ("end", "warning"))
        self.assertEqual(end - warning, 30 * 86400)

    def test_a_member_has_ids_of_its_own_certificate_only(self):
        pod = PODS[2]
        pod.process.terminate()
        self.assertEqual(pod.process.wait(PATIENCE_S), 0)
        as_another = [re.sub(r"2(\.pem|\.key)$|(?<=name=cachalot-)2", r"1\1", str(word)) for word in pod.words]
        self.assertIn("one with another name", cachalot(*as_another, code=2))
        pod.start()
        pod.await_ready()

    def test_a_key_is_exchanged_in_its_file(self):
        file = ["--key-file", FOLDER / "key"]
        old = cachalot("key", "generate", *file).split()[0]
        file[1].chmod(0o640)
        key = cachalot("key")
        new = cachalot("key", "add", *file, stdin=key).splitlines()[1].split()[0]
        self.assertIn("in use", cachalot("key", "remove", old, *file, code=2))
        cachalot("key", "use", new, *file)
        self.assertEqual(cachalot("key", "remove", old, *file), f"{new}  in use\n")
        self.assertEqual((file[1].read_text(), file[1].stat().st_mode & 0o777), (key, 0o640))


class ServiceTest(unittest.TestCase):
    def test_sighup_takes_what_can_change_and_names_the_rest(self):
        pod = PODS[1]
        before = pod.config.read_text()
        for more, told in [("votrs = 3", "did you mean voters"),
                           ("voters = 4", f"must be odd (voters: {pod.config}:2)"),
                           ("log-level = 'debug'\nvoters = 3", "voters has changed, which requires a restart")]:
            pod.config.write_text(before + more)
            pod.process.send_signal(signal.SIGHUP)
            pod.await_log(told)
        cachalot("try", "debugged", pod.local)
        pod.await_log("lock_granted")

    def test_the_journal_gets_priorities_and_is_told_of_insecure(self):
        journal, output = socket.socketpair()
        with journal, output:
            stream = os.fstat(output.fileno())
            journal.settimeout(PATIENCE_S)
            with start("agent", "--bind=:3", "--bootstrap", "--insecure", "--state-dir=", "--socket", FOLDER / "j",
                       stdout=output, env={**os.environ, "JOURNAL_STREAM": f"{stream.st_dev}:{stream.st_ino}"}) as agent:
                line = next(line for line in journal.makefile("rb") if b"insecure" in line)
                agent.kill()
        self.assertRegex(line, b"^<4>insecure: .*--insecure")

    def test_a_record_leaves_room_on_a_small_disk(self):
        disk = FOLDER / "small"
        disk.mkdir()
        subprocess.check_call(["mount", "-t", "tmpfs", "-o", "size=64m,mode=700", "none", disk])
        (disk / "ballast").write_bytes(bytes(40 << 20))
        local = f"--agent={disk}/s"
        with start("agent", "--bind=127.0.0.1:4", "--bootstrap", "--data-dir", disk / "data", "--socket", disk / "s",
                   "--record", disk / "record", "--record-size=128MiB") as agent:
            try:
                eventually(lambda: "nearly full" in cachalot("status", local, code=None))
                cachalot("lock", "works", local)
                (disk / "ballast").unlink()
                eventually(lambda: "held by 127" in cachalot("why", "works", "--record", disk / "record", code=None))
            finally:
                agent.kill()
        subprocess.check_call(["umount", "--lazy", disk])

    def test_a_flood_does_not_make_a_probe_fail(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
        port = PODS[1].ip, PODS[1].probe["port"]
        with contextlib.ExitStack() as stack:
            probe = stack.enter_context(socket.create_connection(port, 5))
            for _ in range(2500):
                stack.enter_context(socket.create_connection(port, 5, (PODS[2].ip, 0)))
            self.assertIn("answers", PODS[1].get("/healthz"))
            probe.sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
            self.assertIn(b" 200 ", probe.recv(100))

    def test_http_comes_back_after_its_death(self):
        subprocess.check_call(["pkill", "-KILL", "--parent", str(PODS[1].process.pid), "--full", " monitor "])
        PODS[1].await_log("monitor_ended")
        PODS[1].await_ready()

    def test_alerts_and_dashboard_have_their_metrics(self):
        grants = 'grant_duration_seconds_bucket{le="+Inf"}'
        before = PODS[1].metric(grants)
        cachalot("try", "measured", "--ttl", "1s", PODS[1].local)
        eventually(lambda: PODS[1].metric(grants) > before and PODS[1].metric("locks_lost_total"))
        for name in ["commit_duration_seconds_sum", "session_slack_seconds_sum"]:
            eventually(lambda: sum(pod.metric(name) for pod in PODS) > 0)
        rules = yaml.safe_load(pathlib.Path("tools/agent/monitor/alerts.yaml").read_text())["groups"][0]["rules"]
        self.assertTrue(all(rule["annotations"]["action"] for rule in rules))
        dashboard = json.loads(pathlib.Path("tools/agent/monitor/dashboard.json").read_text())
        used = set(re.findall(r"(?:cachalot|process)_\w+", str([rules, dashboard])))
        self.assertGreater(len(used), 20)
        self.assertEqual(used - set(re.findall(r"^(?:# TYPE )?(\w+)", PODS[1].get("/metrics"), re.M)), set())

    def test_top_shows_members_locks_and_events(self):
        cachalot("try", "top/\x1b[2J", "--owner", "me", PODS[1].local)
        shown = r"(?s)leader.*\ntop/\\x1b\[2J .*cachalot-1 +me .*granted +top/"
        eventually(lambda: re.search(shown, cachalot("top", "--prefix", "top/", PODS[1].local)))

    def test_records_tell_what_happened(self):
        pod = PODS[1]
        token = cachalot("try", "past", "--owner", "night", "--print-token", pod.local).strip()
        eventually(lambda: token in cachalot("why", "past", "--local", pod.local))
        then = datetime.datetime.now()
        cachalot("release", "past", "--token", token, pod.local)
        why = ["why", "past", "--record", pod.record]
        eventually(lambda: "released" in cachalot(*why, code=None))
        self.assertIn("held by cachalot-1 for night", cachalot(*why, "--at", then))
        self.assertIn("does not cover that time", cachalot(*why, "--at", "24h", code=2))
        self.assertIn("contains no record", cachalot("replay", FOLDER / "none", code=2))
        trace = cachalot("replay", pod.record, "--until-token", token, "--trace")
        self.assertRegex(trace, r"client \d+ connects: .*\n(.*\n)*.*client \d+ asks #\d+: try past")
        self.assertNotIn("release past", trace)
        trace = cachalot("replay", pod.record, "--until-token", token, "--last", "1ms", "--trace")
        self.assertNotIn("release past", trace)
        self.assertIn("is older", cachalot("replay", pod.record, "--until-token", "5", code=2))


class BrowserTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # Only the second stage installs Selenium.
        global ActionChains, By, Keys
        from selenium.webdriver import ActionChains, Keys
        from selenium.webdriver.common.by import By
        from tests.sim.report.browser import start_browser

        cls.browser = start_browser()
        cls.addClassCleanup(cls.browser.quit)
        cls.browser.get("about:blank")
        cls.browser.get_log("browser")  # of its own first page

    def text(self, name):
        return self.browser.find_element(By.ID, name).text

    def await_text(self, name, text):
        eventually(lambda: text in self.text(name))

    def press(self, *keys):
        ActionChains(self.browser).send_keys(*keys).perform()

    def photograph(self, name):
        self.browser.save_screenshot(os.path.join(os.environ["TEST_UNDECLARED_OUTPUTS_DIR"], name + ".png"))

    def test_the_page_is_live_and_works_by_keyboard_and_on_a_phone(self):
        self.browser.get(PODS[0].url)
        self.await_text("voters", "3 of 3")
        self.await_text("zones", "tolerated: zone-0, zone-1, zone-2")
        self.assertNotIn("not", self.text("zones"))
        key = "page/<img src=x>\u00fc"
        cachalot("try", "long/" + "x" * 200, "--ttl", "1m", PODS[0].local)
        cachalot("try", key, "--owner", "backup", "--ttl", "1h", PODS[1].local)
        cachalot("value", key, "--owner", "backup", "--set", "a secret", PODS[1].local)
        with start("lock", key, "--owner", "report", PODS[2].local):
            self.await_text("locks", key)
            self.await_text("waits", "report backup")
            self.press("/", "page/")
            eventually(lambda: "long/" not in self.text("locks"))
            self.press(Keys.TAB, Keys.ENTER)
            self.await_text("queue", "1. cachalot-2 for report")
            with urllib.request.urlopen(self.browser.execute_script("return stream.url"), timeout=PATIENCE_S) as stream:
                data = next(line for line in stream if line.startswith(b"data"))
            self.assertIn(b"value-set", data)
            self.assertNotIn(b"a secret", data)
            cachalot("release", key, "--force", "--reason", "it hangs", PODS[0].local)
        self.await_text("history", "it hangs")
        self.await_text("events", "it hangs")
        with start("cron", "<b>report", "@every 1s", PODS[1].local, "--", "sh", "-c", "exit 37") as runner:
            self.await_text("jobs", "37")
            self.await_text("failing", "<b>report its last run exited with 37")
            runner.terminate()
        self.assertIn("<b>report", self.text("jobs"))
        self.assertTrue(self.browser.find_elements(By.CSS_SELECTOR, "#jobs .timeline .failed"))
        self.photograph("desk")
        self.press(Keys.ESCAPE)
        eventually(lambda: not self.text("story"))
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                     {"width": 360, "height": 1200, "deviceScaleFactor": 1, "mobile": True})
        self.addCleanup(self.browser.execute_cdp_cmd, "Emulation.clearDeviceMetricsOverride", {})
        self.browser.get(PODS[0].url)
        self.await_text("locks", "long/")
        self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), 360)
        self.photograph("phone")
        self.assertEqual(self.browser.get_log("browser"), [])
        self.assertEqual(PODS[1].get("/live/..json"), "", "--no-page")

        PODS[0].process.kill()
        self.await_text("standing", "out of date")
        PODS[0].start()
        self.await_text("standing", "ready")

    def test_records_are_shown_as_a_page(self):
        pod = PODS[1]
        token = cachalot("try", "drawn", "--print-token", pod.local).strip()
        eventually(lambda: token in cachalot("why", "drawn", "--record", pod.record, code=None))
        page = FOLDER / "replay.html"
        said = cachalot("replay", *(each.record for each in PODS), "--last", "20s", "--html", page)
        self.assertIn("all actions match the record", said)
        self.browser.get(page.as_uri())
        eventually(lambda: self.text("shown"))
        self.assertIn(token, page.read_text())
        self.assertEqual(self.browser.get_log("browser"), [])
        self.photograph("replay")


def load_tests(_loader, classes, _pattern):
    """BrowserTest runs only if the command line names it."""
    return unittest.TestSuite(test for tests in classes for test in tests if not isinstance(test, BrowserTest))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
