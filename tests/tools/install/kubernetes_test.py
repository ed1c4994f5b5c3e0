"""Runs the commands of kubernetes.md against a real API server that enforces `restricted`.

There is no node. The test plays the kubelet: each pod is a process, and each claim a folder.
"""

import json
import os
import pathlib
import re
import secrets
import subprocess
import unittest

import yaml

from tests.readme import blocks
from tests.released.survey import PATIENCE_S, await_true, output_of, run

HOME = pathlib.Path.home()
MANIFEST = pathlib.Path("tools/install/kubernetes.yaml").absolute()
*OTHERS, STATEFUL_SET = yaml.safe_load_all(MANIFEST.read_text())
CONTAINER, = STATEFUL_SET["spec"]["template"]["spec"]["containers"]
VARIABLES = [f"{each['name']}={each['value']}" for each in CONTAINER["env"]
             if each["name"] == "CACHALOT_AWAIT_INIT"]
NEW_PROGRAM, FORMER_PROGRAM = os.environ["NEW_PROGRAM"], os.environ["FORMER_PROGRAM"]

# What needs a kubelet is done here, and the rest by the API server.
KUBECTL = r"""
kubectl() {
  case "$1 $2" in
    "exec -i") kubectl exec "${@:3}" ;;
    "exec "*)
      local volume
      volume=~/$(command kubectl get pod "$2" -o 'jsonpath={..claimName}')
      shift 3
      CACHALOT_AGENT="$volume/data/agent.sock" "${@//\/var\/lib\/cachalot/$volume}" ;;
    "wait --for=condition=Ready") command kubectl get "$3" ;;
    "rollout status") command kubectl get "$3" ;;
    *) command kubectl --warnings-as-errors "$@" ;;
  esac
}
"""


def shell(script):
    return subprocess.check_output(["bash", "-euc", KUBECTL + script], cwd=HOME, text=True,
                                   stdin=subprocess.DEVNULL, timeout=3 * PATIENCE_S)


def start(log, *words):
    with (HOME / f"{log}.log").open("a") as file:
        return subprocess.Popen(words, cwd=HOME, stdout=file, stderr=file)


def start_control_plane():
    token = secrets.token_hex()
    (HOME / "tokens").write_text(f"{token},admin,1,system:masters\n")
    shell(f"""openssl genrsa -out accounts.key
        kubectl config set-cluster test --server=https://127.0.0.1:6443
        kubectl config set clusters.test.certificate-authority ~/api/apiserver.crt
        kubectl config set-credentials test --token={token}
        kubectl config set-context test --cluster=test --user=test
        kubectl config use-context test""")
    start("etcd", "etcd", "--unsafe-no-fsync")
    start("api", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=api",
          "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--token-auth-file=tokens",
          "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
          "--service-account-key-file=accounts.key", "--service-account-issuer=https://localhost",
          "--service-account-signing-key-file=accounts.key")
    await_true("the API server", lambda: run("kubectl", "get", "--raw", "/readyz").returncode == 0)
    start("controllers", "kube-controller-manager", "--kubeconfig=.kube/config", "--secure-port=0",
          "--leader-elect=false", "--controllers=statefulset,serviceaccount,pvc-protection")
    shell("kubectl label namespace default pod-security.kubernetes.io/{enforce,warn}=restricted")
    await_true("a service account", lambda: shell("kubectl get serviceaccounts -o name"))


class Pod:
    def __init__(self, number, program):
        self.name = f"cachalot-{number}"
        await_true(f"{self.name} to be admitted",
                   lambda: shell(f"kubectl get pod {self.name} --ignore-not-found"))
        volume = HOME / f"data-{self.name}"
        volume.mkdir(exist_ok=True)
        self.socket = f"{volume}/data/agent.sock"
        cluster = shell("kubectl get configmap cachalot -o 'jsonpath={.data.CACHALOT_CLUSTER}'")
        words = " ".join([*CONTAINER["args"], f"--cluster={cluster}"])
        for old, new in {
            "$(POD)": self.name,
            "$(POD_IP)": f"127.0.1.{number + 1}",
            "$(CACHALOT_AGENT)": self.socket,
            "cachalot-members:7946": ",".join(f"127.0.1.{n}:7946" for n in (1, 2, 3)),
            "/var/lib/cachalot": str(volume),
            "/etc/cachalot": f"{HOME}/pki",
        }.items():
            words = words.replace(old, new)
        self.process = start(self.name, "env", *VARIABLES, program, "agent", *words.split())

    def stop(self):
        self.process.terminate()
        self.process.wait(PATIENCE_S)

    def ask(self, *words):
        return json.loads(run(NEW_PROGRAM, *words, "--json", "--agent", self.socket).stdout or "{}")


class KubernetesTest(unittest.TestCase):
    def test_prometheus_finds_pods_that_are_not_ready(self):
        services = [each["spec"] for each in OTHERS if each["kind"] == "Service"]
        scraped, = [each for each in services if 7980 in [port["port"] for port in each["ports"]]]
        self.assertTrue(scraped.get("publishNotReadyAddresses"))

    def test_the_page(self):
        assert os.getpid() == 1, "start this through kubernetes_test.sh"
        output_of("ip", "link", "set", "lo", "up")
        os.environ["PATH"] = f"{os.path.dirname(NEW_PROGRAM)}:{os.environ['PATH']}"
        start_control_plane()
        self.unused = {block for block in blocks.BLOCKS if block.page == "kubernetes"}
        self.block("docker push")
        self.install()
        self.upgrade()
        self.scale()
        self.back_up_and_restore()
        self.admit_the_application()
        self.assertEqual([str(block) for block in self.unused], [])

    def block(self, words):
        block, = [each for each in self.unused if words in each.text]
        self.unused.remove(block)
        return block.text

    def await_spare_voter(self):
        def has_spare_voter(pod):
            status = pod.ask("status")
            return status.get("has_leader") and status["survival"]["deaths"] > 0

        await_true("a spare voter", lambda: all(map(has_spare_voter, self.pods)))

    def set_value(self, value):
        shell("kubectl exec cachalot-0 -- cachalot run page -- "
              f"cachalot value page --set {value} --stay")

    def install(self):
        shell(self.block("kubectl apply").replace("tools/install/kubernetes.yaml", str(MANIFEST)))
        self.pods = [Pod(number, FORMER_PROGRAM) for number in range(3)]
        init, members = self.block("cachalot init").splitlines()
        if "--await-init" in output_of(FORMER_PROGRAM, "agent", "--help"):
            await_true("the first pod", lambda: self.pods[0].ask("status").get("name"))
            shell(init)
        self.await_spare_voter()
        self.assertEqual(len(set(re.findall(r"cachalot-\d", shell(members)))), 3)

    def upgrade(self):
        sockets = ",".join(pod.socket for pod in self.pods)
        job = start("job", FORMER_PROGRAM, "run", "job", "--agent", sockets, "--", "sleep", "inf")
        await_true("the job's lock", lambda: self.pods[0].ask("locks")["locks"])
        *commands, report = self.block("set image").splitlines()
        shell("\n".join(commands))
        for number in reversed(range(3)):
            self.pods[number].stop()
            self.pods[number] = Pod(number, NEW_PROGRAM)
            self.await_spare_voter()
        shell(report)
        await_true("the end of the upgrade",
                   lambda: self.pods[0].ask("status")["upgrade"]["state"] in ("pending", "final"))
        self.assertIsNone(job.poll())
        job.terminate()
        job.wait(PATIENCE_S)

    def scale(self):
        def members():
            return {each["name"] for each in self.pods[0].ask("members")["members"]}

        shell("cachalot cert node cachalot-3 --dir pki; kubectl scale sts cachalot --replicas=4")
        fourth = Pod(3, NEW_PROGRAM)
        await_true("a fourth member", lambda: fourth.ask("status").get("has_session"))
        fourth.stop()
        shell(self.block("cachalot kick"))
        self.await_spare_voter()
        await_true("three members", lambda: members() == {pod.name for pod in self.pods})

    def back_up_and_restore(self):
        self.set_value("saved")
        shell(self.block("snapshot save"))
        self.set_value("later")
        shell(self.block("--replicas=0"))
        for pod in self.pods:
            pod.stop()
        shell("rm -r data-cachalot-1/*")
        (HOME / "restore.yaml").write_text(self.block("claimName: CLAIM"))
        shell(self.block("snapshot restore"))
        shell(self.block("--replicas=3"))
        self.pods = [Pod(number, NEW_PROGRAM) for number in range(3)]
        self.await_spare_voter()
        self.assertGreater(self.pods[0].ask("status")["quarantine_ms"], 0)
        await_true("the restored value", lambda: self.pods[1].ask("value", "page").get("value"))
        self.assertEqual(self.pods[1].ask("value", "page")["value"], "saved")

    def admit_the_application(self):
        shell(self.block("cert client"))
        (HOME / "reports.yaml").write_text(self.block("name: reports\n"))
        shell("kubectl create -f reports.yaml")


if __name__ == "__main__":
    unittest.main(warnings="ignore")
