"""The two kinds of cluster: three agents beside the replicas, or a member within each replica."""

import json
import signal
import subprocess

from tests.released import survey


def issue_certificates(program, pki, members):
    for words in [["ca"], ["client", "app"], *(["node", name] for name in members)]:
        survey.output_of(program, "cert", *words, "--dir", pki)


def certificate_flags(pki, name):
    return ["--ca", pki / "ca.pem", "--cert", pki / f"{name}.pem", "--key", pki / f"{name}.key"]


class Agent:
    def __init__(self, program, folder, name, *flags):
        self.name, self.socket = name, str(folder / f"{name}.sock")
        self._program, self._log, self._process = program, folder / f"{name}.log", None
        self._flags = ["--name", name, "--socket", self.socket, *flags]

    def start(self):
        with open(self._log, "a") as log:
            command = [self._program, "agent", *self._flags]
            self._process = subprocess.Popen(command, stdout=log, stderr=log)

    def stop(self, how=signal.SIGKILL):
        if self._process is not None:
            self._process.send_signal(how)
            self._process.wait(survey.PATIENCE_S)

    def run(self, *arguments):
        return survey.run(self._program, *arguments, "--agent", self.socket)

    def status(self):
        return json.loads(self.run("status", "--json").stdout or "{}")


class Cluster:
    """`observer` is an agent that runs whenever no event is under way."""

    def tolerates_a_failure(self):
        status = self.observer.status()
        return status.get("ready") and status["survival"]["deaths"] == 1

    def leader(self):
        """Its name, or None."""
        members = json.loads(self.observer.run("members", "--json").stdout or "{}").get("members")
        return next((each["name"] for each in members or [] if each["role"] == "leader"), None)

    def revoke(self, key, token):
        words = ["release", key, "--force", "--token", str(token), "--reason", "a test"]
        return self.observer.run(*words).returncode in (0, 3)  # 3: it has already ended.

    def stop(self):
        for agent in self.agents:
            agent.stop()


class Agents(Cluster):
    """The first replica uses the socket of one agent, and the others all agents over TLS."""

    def __init__(self, program, folder, replicas, only_tls):
        names, pki = ["n1", "n2", "n3"], folder / "pki"
        issue_certificates(program, pki, names)
        binds, clients = ([survey.free_address() for _ in names] for _ in range(2))
        self.agents = [
            Agent(
                program, folder, name, "--bind", bind, "--clients", client,
                "--join", ",".join(binds), "--founders", ",".join(names),
                "--data-dir", folder / name, "--await-init=false", *certificate_flags(pki, name),
            )
            for name, bind, client in zip(names, binds, clients)
        ]
        self.observer = self.agents[-1]
        for number, replica in enumerate(replicas):
            replica.environment |= {
                "CACHALOT_AGENT": ",".join(clients[number:] + clients[:number]),
                "CACHALOT_CLIENT_CERT": str(pki / "app.pem"),
                "CACHALOT_CLIENT_KEY": str(pki / "app.key"),
                "CACHALOT_CLIENT_CA": str(pki / "ca.pem"),
            }
        if not only_tls:
            replicas[0].environment["CACHALOT_AGENT"] = self.agents[0].socket

    def tolerates_a_failure(self):
        return super().tolerates_a_failure() and all(
            agent.status().get("ready") for agent in self.agents
        )


class Embedded(Cluster):
    """The replicas are the voters. An agent without a vote joins them for the commands."""

    def __init__(self, program, folder, replicas):
        binds, pki = [survey.free_address() for _ in replicas], folder / "pki"
        issue_certificates(program, pki, ["observer", *(each.name for each in replicas)])
        for replica, bind in zip(replicas, binds):
            replica.environment |= {
                "NAME": replica.name,
                "BIND": bind,
                "SEEDS": ",".join(binds),
                "FOUNDERS": ",".join(each.name for each in replicas),
                "DATA_DIR": str(folder / replica.name),
                "TLS_CERT": str(pki / f"{replica.name}.pem"),
                "TLS_KEY": str(pki / f"{replica.name}.key"),
                "TLS_CA": str(pki / "ca.pem"),
            }
        replicas[0].environment["FIRST_START"] = "yes"
        self.observer = Agent(
            program, folder, "observer", "--bind", survey.free_address(),
            "--join", ",".join(binds), "--vote", "never", "--state-dir", "",
            *certificate_flags(pki, "observer"),
        )
        self.agents = [self.observer]
