"""Runs the command blocks of the README and the manual, as they are written.

Each story follows some pages on machines of its own (machines.py), and checks
exit codes, JSON and effects, but never the wording of a message. A block that
no story runs fails the test, unless ELSEWHERE names the test that runs it.
"""

import concurrent.futures
import datetime
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import unittest

from tests.readme import blocks
from tests.readme.machines import PATIENCE_S, PREFIX, call, network

# Other tests run every `sh` block of these pages.
ELSEWHERE = {
    "kubernetes": "tests/tools/install/kubernetes_test.sh",
    "guide": "//tests/readme:page_test",
    "guide-jobs": "//tests/readme:page_test",
    "shell": "//tests/readme:page_test",
    "go": "//tests/tools/go:go_test",
    "guide-go": "//tests/tools/go:go_test",
}

# //tests/services starts these two servers with the Python service.
SERVERS = blocks.find("guide-python", "gunicorn --config")

# The programs that stand_in.sh replaces, why, and what it does instead.
STAND_INS = {
    "apt": "It changes the system. The stand-in installs the package's configuration.",
    "systemctl": "There is no systemd. The stand-in runs and stops the unit's ExecStart.",
    "tools/bazel": "Bazel cannot run in a test. The stand-in checks that the target exists.",
    "tests/slow.sh": "It runs Bazel.",
    "docker": "There is no engine. The stand-in runs the container's command on the machine.",
    "kubectl": "There is no cluster. The stand-in runs what follows `exec`, beside a real agent.",
}

# The blocks that have no effect without those programs. They are run only with the stand-ins.
NOT_RUN = [
    ("top", "//tools:demo", "tools/bazel"),
    ("concepts", "//tools:time_lock", "tools/bazel"),
    ("installation", "--prefix=/usr/local", "tools/bazel"),
    ("installation", "cachalot-conda", "tools/bazel"),
    ("guide", "//tools:release", "tools/bazel"),
    ("installation", "docker compose up", "docker"),
    ("kubernetes", "docker push", "docker"),
    ("kubernetes", "kubectl apply", "kubectl"),
    ("kubernetes", "cert client", "kubectl"),
    ("performance", "//tools:bench", "tools/bazel"),
    ("README", "//tools:bench -- --peer", "tools/bazel"),
    ("ARCHITECTURE", "//tools:explore", "tools/bazel"),
]

SOURCE = PREFIX / "src/cachalot"
NAMES = ["lock1", "lock2", "lock3"]
USED = {SERVERS}


def block(page, words):
    found = blocks.find(page, words)
    USED.add(found)
    return found


def script(page, words):
    return block(page, words).script()


def make_prefix_private():
    """Covers /usr/local, and gives the machines the test's compilers with their library."""
    compilers = [pathlib.Path(shutil.which(name)) for name in ["gcc", "g++"]]
    covered, copy = os.open(PREFIX, os.O_PATH), PREFIX / "covered"
    call("mount", "-n", "-t", "tmpfs", "-o", "mode=755", "none", PREFIX)
    for folder in [copy, PREFIX / "bin", PREFIX / "lib"]:
        folder.mkdir()
    call("mount", "-n", "--no-canonicalize", "--bind", f"/proc/{os.getpid()}/fd/{covered}", copy)
    for path in compilers:
        target = copy / path.relative_to(PREFIX) if path.is_relative_to(PREFIX) else path
        (PREFIX / "bin" / path.name).symlink_to(target)
    runtime = subprocess.check_output(["g++", "-print-file-name=libstdc++.so.6"], text=True)
    (PREFIX / "lib/libstdc++.so.6").symlink_to(runtime.strip())


def install():
    """Fills a private /usr/local with the product, the stand-ins and the jobs that pages name."""
    make_prefix_private()
    call("tools/install/install.sh", f"--prefix={PREFIX}")
    SOURCE.mkdir(parents=True)
    for file in ["BUILD", "install/debian/cachalot.service", "install/debian/cachalot.toml"]:
        shutil.copy(f"tools/{file}", SOURCE)
    for program in STAND_INS:
        shutil.copy("tests/readme/stand_in.sh", PREFIX / "bin" / os.path.basename(program))
    (PREFIX / "bin/backup").write_text('#!/bin/sh\necho "$CACHALOT_KEY" > ~/backed-up\n')
    (PREFIX / "bin/scheduler").write_text('#!/bin/sh\necho "$CACHALOT_KEY"\n')
    for job in ["backup", "scheduler"]:
        (PREFIX / "bin" / job).chmod(0o755)


def checkouts(*names):
    """Machines whose home directory looks like a checkout."""
    machines = network(*names)
    for machine in machines:
        machine.run(f"mkdir -p tools/install tests; ln -s {PREFIX}/bin/bazel tools; "
                    f"ln -s {PREFIX}/bin/slow.sh tests")
    return machines


def copy(folder, source, machines):
    for machine in machines:
        shutil.copytree(source.path(folder), machine.path(folder), dirs_exist_ok=True)


def as_on(machine, text):
    """`text`, with the machine's own certificate in place of that of lock1."""
    return text.replace("/lock1.", f"/{machine.name}.")


def holders(machine):
    return {lock["key"]: lock for lock in machine.ask("locks").get("locks", [])}


def sockets_in(machine):
    return list(machine.path("/run/cachalot").glob("*.sock"))


def end(process, how=signal.SIGTERM):
    os.killpg(process.pid, how)
    process.wait(PATIENCE_S)


def start_packaged_agent(machine, more_config):
    """Sets up a machine that has the folder `pki`."""
    machine.run(script("guide-cluster", "apt install"))
    machine.run(as_on(machine, script("guide-cluster", "install -m")))
    config = machine.path("/etc/cachalot/cachalot.toml")
    rest = re.sub(r"(?m)^(bind|join) = .*\n", "", config.read_text())
    founders = as_on(machine, block("guide-cluster", "founders =").text)
    config.write_text(rest + founders + more_config)
    machine.run(script("guide-cluster", "systemctl enable"))


def packaged_cluster(machines=None, more_config=""):
    """The guide's three agents."""
    machines = machines or checkouts(*NAMES)
    machines[0].run(script("guide-cluster", "cert ca"))
    copy("pki", machines[0], machines[1:])
    for machine in machines:
        start_packaged_agent(machine, more_config)
    machines[0].run(script("guide-cluster", "cachalot init").rstrip() + " --timeout 50s")
    for machine in machines:
        machine.await_ready(failures=1)
        machine.run(script("guide-cluster", "grep voters"))
        assert "is valid" in machine.run(script("configuration", "--check-config"))
    return machines


def jobs_survive_a_rolling_restart():
    machines = packaged_cluster()
    first = machines[0]
    assert first.run(script("deployment", "docker run")) == "holding the lock\n"

    first.write("old.crontab", block("guide-jobs", "send-invoices --due\n30").text)
    listing = block("guide-jobs", "--add-names")
    names = [[line.split()[:1] for line in table.splitlines() if not line.startswith("$")]
             for table in (first.run(listing.script()), listing.text)]
    assert names[0] == names[1], names
    with open("tools/install/debian/cachalot-crontab.service") as unit:
        start = re.search("ExecStart=/usr/bin/(.*)", unit.read())[1]
    for machine in machines:
        machine.write("jobs", block("scheduled-jobs", "# cachalot: backup").text)
        machine.run("install -D -m 644 jobs /etc/cachalot/cron.d/jobs")
        machine.start(start)
    lock = first.await_true("one runner and two waiters", lambda: [
        lock for lock in holders(first).values() if lock["waiters"] == 2])[0]
    for machine in machines:
        machine.run(script("guide-cluster", "systemctl restart"))
    first.run(script("upgrades", "upgrade hold"))
    assert holders(first)["cron/backup"]["token"] == lock["token"]


def services_connect_and_prometheus_scrapes():
    machines = packaged_cluster()
    first = machines[0]
    for machine in machines:
        config = machine.path("/etc/cachalot/cachalot.toml")
        config.write_text(config.read_text() + block("guide-cluster", "clients =").text)
        machine.run(script("guide-cluster", "systemctl restart"))
    first.run(script("guide-cluster", "cert client") + "\nmkdir /etc/web; mv web-pki /etc/web/pki")
    assert first.run(script("guide-cluster", "CACHALOT_CLIENT_CERT")) == "holding the lock\n"
    first.run(script("guide-cluster", "cachalot why"))
    targets = json.loads(re.search(r"targets: (.*)", block("guide-cluster", "rule_files").text)[1])
    assert len(targets) == len(machines)
    for target in targets:
        first.await_true(f"the metrics of {target}", lambda: "\ncachalot_ready 1\n" in first.run(
            f"curl --silent http://{target}/metrics", code=None))


def a_remote_job_survives_the_replacement_of_its_agent():
    *machines, new = checkouts(*NAMES, "lock4")
    remote = block("guide-cluster", "clients =").text
    first = packaged_cluster(machines, remote)[0]
    first.run(script("guide-cluster", "cert client") + "\nmkdir /etc/web; mv web-pki /etc/web/pki")
    *exports, _ = block("guide-cluster", "CACHALOT_CLIENT_CERT").commands()
    work = "sh -c 'touch began; until [ -e end ]; do sleep 0.1; done'"
    job = first.start("\n".join([*exports, f"cachalot run job -- {work}"]))
    first.await_true("the job", first.path("began").exists)
    lock = holders(first)["job"]
    old, = [machine for machine in machines if machine.name == lock["holder"]]

    first.run("cachalot cert node lock4 --dir pki")
    copy("pki", first, [new])
    start_packaged_agent(new, remote)
    new.await_ready(failures=1)
    old.run(script("guide-cluster", "systemctl disable"))
    new.run(script("guide-cluster", "cachalot kick").replace("lock3", old.name))
    new.await_ready(failures=1)
    assert holders(new)["job"]["token"] == lock["token"]
    first.write("end", "")
    assert job.wait(PATIENCE_S) == 0, job.output.read_text()


def a_survivor_recovers():
    survivor, *others = packaged_cluster()
    before = survivor.ask("status")
    for machine in others:
        machine.run('kill -KILL "$(cat /run/cachalot.pid)"')
    survivor.await_true("the loss of the quorum",
                        lambda: survivor.ask("status")["outage"]["kind"] == "majority_lost")
    survivor.run(script("recovery", "cachalot recover"))
    await_successor(survivor, before)
    survivor.run(script("recovery", "raise-tokens"))
    survivor.run(script("recovery", "end-quarantine"))


def a_backup_is_restored():
    machines = packaged_cluster()
    first = machines[0]
    first.run("cachalot run page -- cachalot value page --set 17 --stay")
    first.run(script("guide-cluster", "snapshot save"))
    before = first.ask("status")
    copy("/var/backups", first, machines[1:])
    for machine in machines:
        machine.run('kill -KILL "$(cat /run/cachalot.pid)"; rm -r /var/lib/cachalot')
    for machine in machines:
        machine.run(script("storage", "snapshot restore"))
        machine.run("systemctl start cachalot")
    await_successor(first, before)


def await_successor(machine, before):
    """Waits for another cluster than that of the status `before`, but not for its quarantine."""
    def successor():
        status = machine.ask("status")
        return status.get("has_leader") and status["quarantine_ms"] > 0 and status

    after = machine.await_true("a new cluster in quarantine", successor)
    assert after["cluster"] != before["cluster"]
    assert int(after["token_base"]) > int(before["token_base"])


def a_first_lock():
    machine, = checkouts("laptop")
    machine.run(script("top", "agent --dev"))
    machine.await_ready()
    assert machine.run(script("top", "cachalot run")) == "holding the lock\n"

    machine.write(".curlrc", "silent\n")
    socket, acquire, *rest = block("http", "--unix-socket").commands()
    token = json.loads(machine.run(f"{socket}\n{acquire}"))["token"]
    outputs = [json.loads(machine.run(socket + "\n" + re.sub(r"\b\d{19}\b", token, command)))
               for command in rest if not command.startswith("#")]
    assert [output["outcome"] for output in outputs[:-1]] == ["ok", "ok"], outputs
    assert outputs[-1]["locks"] == [], outputs
    machine.write("holder.py", block("http", "def run_locked").text)
    assert int(machine.run("python3 holder.py").split()[-1]) > int(token)
    assert holders(machine) == {}

    # pip needs no network for this, because Debian's setuptools builds the package.
    bundle = "/etc/ssl/certs/ca-certificates.crt"  # which pip 25 loads in any case
    machine.write(bundle, pathlib.Path(bundle).read_text())
    shutil.copytree("tools/python", machine.path("repository/tools/python"))
    machine.run("cd repository; git init; git add .; "
                "git -c user.name=test -c user.email=test@localhost commit -m test")
    machine.environment.update(
        REPOSITORY_URL=machine.path("repository").as_uri(), PIP_TARGET="packages",
        PIP_NO_INDEX="1", PIP_NO_BUILD_ISOLATION="0", PYTHONPATH="packages")
    machine.write("first.py", block("top", "import cachalot").text)
    machine.build(script("python", "pip install"))
    assert int(machine.run("python3 first.py").split()[-1]) > int(token)
    machine.build("rm -r packages; pip wheel --wheel-dir cachalot-release repository/tools/python")
    machine.build(script("guide-python", "pip install"))
    machine.write("report.py", block("guide-python", '"nightly-report", ttl=30').text)
    assert int(machine.run("python3 report.py").split()[-1]) > int(token)

    machine.start("cachalot agent --name second --bind localhost:7950 --join localhost:7946")
    machine.await_true("an agent at the default socket of its port",
                       lambda: machine.ask("status --port 7950").get("name") == "second")

    for page, words, program in NOT_RUN:
        assert program in STAND_INS and program in block(page, words).text
        machine.run(script(page, words))


def a_cluster_on_one_machine():
    machine, = checkouts("laptop")
    development = machine.start(script("guide", "agent --dev") + "\ntouch ready; wait")
    machine.await_true("the end of the wait", machine.path("ready").exists)
    machine.run("cachalot run hello --wait 0s -- true")
    end(development)
    machine.await_true("the end of the agent", lambda: not sockets_in(machine))

    first, *_ = [machine.start(command)
                 for command in block("concepts", "localhost:7948").commands()]
    for port in [7946, 7947, 7948]:
        machine.await_ready(failures=1, options=f"--port {port}")
    end(first, signal.SIGKILL)
    machine.run("cachalot run hello --port 7947 -- true")


def a_release_is_used():
    machine, = network("laptop")
    # An archive with the name and the program of the real one.
    name = f"cachalot-{machine.run('cachalot --version').split()[1]}-linux-amd64"
    machine.run(f"mkdir cachalot-release; cd cachalot-release; mkdir {name}; "
                f"ln -s {PREFIX}/bin/cachalot {name}; "
                f"tar -czf {name}.tar.gz --remove-files {name}; sha256sum {name}.* > SHA256SUMS")
    machine.run(script("guide", "tar -xzf") + f"\ntest -x {name}/cachalot")

    machine.run(script("installation", "docker load"))
    machine.await_true("the container's agent",
                       lambda: "CACHALOT_CLIENT_CERT" in machine.run("docker logs cachalot", None))
    assert machine.run(script("installation", "docker cp")) == "holding the lock\n"


def a_scheduled_job_is_managed():
    machine, = network("laptop")
    machine.start("cachalot agent --dev")
    machine.await_ready()

    def await_job(what, holds):
        machine.await_true(what, lambda: any(map(holds, machine.ask("jobs --all")["jobs"])))

    machine.run(script("guide-jobs", "--time-limit"))
    assert machine.path("backed-up").read_text() == "backup\n"

    start = re.search("ExecStart=/usr/bin/(.*)", block("guide-jobs", "KillMode").text)[1]
    assert machine.run(start) == "election/scheduler\n"

    runner = machine.start(script("scheduled-jobs", "cachalot cron backup"))
    await_job("a runner", lambda job: job["state"] == "waiting")
    machine.run(script("scheduled-jobs", "jobs trigger"))
    await_job("a successful run", lambda job: job["last_success"])
    assert machine.path("backed-up").read_text() == "cron/backup\n"
    for listing in [block("guide-jobs", "$ cachalot jobs\n"),
                    block("scheduled-jobs", "$ cachalot jobs history")]:
        columns = listing.text.splitlines()[1].split()
        assert machine.run(listing.script()).splitlines()[0].split() == columns

    machine.run(script("scheduled-jobs", "jobs retire"))
    assert machine.ask("jobs")["jobs"] == []
    machine.run(script("scheduled-jobs", "jobs resume"))
    await_job("the end of the retirement", lambda job: job["state"] == "waiting")

    end(runner)
    await_job("the end of the runner", lambda job: job["state"] == "no-runner")
    machine.run(script("scheduled-jobs", "#status"))
    assert machine.ask("jobs --all")["jobs"] == []


def programs_link():
    machine, = network("laptop")
    machine.write("service.cc", block("top", "int main()").text)
    machine.build(script("installation", "g++ service.cc"))
    machine.run("./service")
    machine.write("program.c", block("c", "int main(").text)
    machine.build(script("c", "gcc -c"))
    machine.start("cachalot agent --bind localhost:7946 --join localhost:7946")
    machine.await_ready()
    assert int(machine.run("./a.out").split()[-1]) > int(machine.ask("status")["token_base"])
    machine.write("first.cc", block("guide-cpp", "kDefaultAgent").text)
    assert machine.build(script("guide-cpp", "g++ first.cc")).startswith("writing with token ")
    assert holders(machine) == {}


def a_shared_key():
    machine, *_ = network(*NAMES)
    machine.run(script("security", "key generate"))
    assert machine.path("/etc/cachalot/key").stat().st_mode & 0o777 == 0o600
    path = "/etc/cachalot/cachalot.toml"
    machine.write(path, block("configuration", f"# {path}\n").text)
    machine.run(script("configuration", "--print-config"))


def a_remote_client_and_its_record():
    *agents, web = network(*NAMES, "web-1")
    first = agents[0]
    *certificates, agent, init = block("security", "cachalot agent").commands()
    issue, send = block("security", "cert client").commands()
    first.run("\n".join([*certificates, issue]))
    copy("pki", first, [*agents[1:], web])
    for machine in agents:
        machine.write("/etc/cachalot/access", block("security", "user:root").text)
        machine.start(as_on(machine, agent) + " --clients :7947 --record DIR"
                      " --access-file /etc/cachalot/access")
    first.run(init + " --timeout 50s")
    for machine in agents:
        machine.await_ready(failures=1)
    first.run(script("security", "access check"))
    web.write("send", '#!/bin/sh\necho "$CACHALOT_TOKEN"\n', 0o755)
    token = web.run(send).strip()
    web.write(".curlrc", "silent\n")
    assert json.loads(web.run("cd pki\n" + script("http", "--cacert")))["name"] == "lock1"

    # The example's token and times become those of this record.
    first.run("cachalot run nightly -- true")
    now = datetime.datetime.now(datetime.timezone.utc).isoformat()
    for machine in agents:
        why = f"why nightly --record DIR --at {now}"
        machine.await_true("its record", lambda: machine.ask(why))
        shutil.copytree(machine.path("DIR"), first.path(machine.name))
    commands = re.sub(r"\b\d{19}\b", token, script("replay", "cachalot replay"))
    first.run(re.sub(r"'[\d-]+ [\d:]+'|\d\d:\d\d:\d\d", now, commands))
    assert token in first.path("outage.html").read_text()


STORIES = [
    jobs_survive_a_rolling_restart,
    a_remote_job_survives_the_replacement_of_its_agent,
    a_survivor_recovers,
    a_backup_is_restored,
    a_remote_client_and_its_record,
    services_connect_and_prometheus_scrapes,
    a_cluster_on_one_machine,
    programs_link,
    a_first_lock,
    a_release_is_used,
    a_scheduled_job_is_managed,
    a_shared_key,
]


def untested(all_blocks):
    return [str(block) for block in all_blocks
            if block.has_commands() and block not in USED
            and not (block.language == "sh" and block.page in ELSEWHERE)]


class CommandsTest(unittest.TestCase):
    def test_every_block_is_run(self):
        assert os.getppid() == 1 and os.getpid() == 2, "start this through commands_test.sh"
        install()
        # The stories mostly wait, so several run at a time.
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            results = [(story.__name__, pool.submit(story)) for story in STORIES]
        for name, result in results:
            with self.subTest(name):
                result.result()
        if not any(result.exception() for _, result in results):
            self.assertEqual(untested(blocks.BLOCKS), [], "add these blocks to a story")

    def test_a_new_block_is_noticed(self):
        page = "1.\n  ```console\n  ls\n  ```\n```\ncachalot try x\n```\n```toml\na = 1\n```\n"
        self.assertEqual(untested(blocks.parse("shell", page)), ["shell:2", "shell:5"])


if __name__ == "__main__":
    unittest.main(warnings="ignore")
