"""Measures the suite: which share of a client's generated mutants does it catch? See README.md."""

import argparse
import concurrent.futures
import os
import pathlib
import random
import shlex
import shutil
import subprocess
import sys
import tempfile

from tests.conformance import rules, suite
from tests.conformance.agents import World
from tests.conformance.core_adapter import CoreAdapter
from tests.conformance.histories import check_history
from tests.conformance.holding import WAYS
from tests.conformance.mutant_sites import sites_of
from tests.conformance.virtual_world import VirtualWorld

# A mutant that hangs is caught after this time.
_PATIENCE_S = 8
_PYTHON_CORE = (
    "acquisition", "calls", "channel", "chooser", "holder", "lease", "leases", "passing", "shared",
    "timers",
)
_PYTHON_DRIVER = "clock", "connection", "driver", "grant", "loan", "transport"
PARTS = "core", "certificates", "driver"
_RULES_AT_ONCE = 12


def _run(*command, cwd, **environment):
    subprocess.run(command, cwd=cwd, env=os.environ | environment, check=True, capture_output=True)


class Python:
    folders = ["tools/python"]
    core = [f"tools/python/cachalot/_{name}.py" for name in _PYTHON_CORE]
    certificates = [f"tools/python/cachalot/_{name}.py" for name in ("revocation", "tls", "x509")]
    driver = [f"tools/python/cachalot/_{name}.py" for name in _PYTHON_DRIVER]

    def prepare(self, copy):
        pass

    def build(self, copy, changed):
        """The core adapter and the adapter."""
        python = ["env", f"PYTHONPATH={copy}/tools/python", sys.executable, "-B", "-m"]
        return [
            [*python, f"tests.conformance.adapters.python_{each}"] for each in ("core", "client")
        ]


class Go(Python):
    folders = ["tools/go", "tests/tools/go"]
    core, certificates = ["tools/go/internal/holder/*.go"], ["tools/go/remote.go"]
    driver = [
        f"tools/go/{name}.go"
        for name in ("agent", "driver", "held_lock", "internal/boottime/boottime", "stream")
    ]

    def build(self, copy, changed):
        build = "go", "build", "-buildvcs=false", "-trimpath", "-o", copy / "adapter", "./adapter"
        _run(*build, cwd=copy / "tests/tools/go", CGO_ENABLED="0", GOPROXY="off")
        return [copy / "adapter", "--core"], [copy / "adapter"]


class Node:
    """Its mutants are made in the compiled files."""

    folders = ["tools/node", "tests/tools/node"]
    core = ["tools/node/dist/core/*.js"]
    certificates = [
        f"tools/node/dist/transport/{name}.js" for name in ("credentials", "revocations")
    ]
    driver = ["tools/node/dist/session.js"] + [
        f"tools/node/dist/transport/{name}.js" for name in ("clock", "driver", "remote", "stream")
    ]

    def prepare(self, copy):
        _run("npm", "ci", cwd=copy / "tools/node")
        shutil.rmtree(copy / "tools/node/node_modules")
        (copy / "tests/tools/node/node_modules").mkdir()
        (copy / "tests/tools/node/node_modules/cachalot").symlink_to("../../../../tools/node")

    def build(self, copy, changed):
        _run("node", "--check", changed, cwd=copy)
        return [
            ["node", copy / f"tests/tools/node/{each}.mjs"] for each in ("core_adapter", "adapter")
        ]


class Java:
    folders = ["tools/java", "tests/tools/java/adapters"]
    core = ["tools/java/src/main/java/cachalot/core/*.java"]
    certificates = [
        f"tools/java/src/main/java/cachalot/trust/{name}.java"
        for name in ("AgentTrust", "CertificateFiles", "Pem", "PrivateKeys")
    ]
    driver = ["tools/java/src/main/java/cachalot/io/*.java"]

    def prepare(self, copy):
        sources = [each for each in copy.rglob("*.java") if each.name != "module-info.java"]
        _run("javac", "-d", "classes", *sources, cwd=copy)

    def build(self, copy, changed):
        _run(
            "javac",
            "-J-XX:TieredStopAtLevel=1",
            "-d",
            "classes",
            "-cp",
            "classes",
            changed,
            cwd=copy,
        )
        java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", copy / "classes"]
        return [*java, "CoreAdapter"], [*java, "Adapter"]


CLIENTS = {"python": Python, "go": Go, "node": Node, "java": Java}


def _check_core(command, reference):
    with CoreAdapter(command, _PATIENCE_S) as adapter, CoreAdapter(reference) as other:
        try:
            features, complaint = adapter.features, None
        except rules.Broken as error:
            return str(error)
        # Most mutants fail in the first histories, which are quick.
        for seed in suite.SEEDS[:5]:
            complaint = complaint or check_history(adapter, seed, reference and other)
        for rule in suite.rules_of(["core"]):
            if not complaint and rule.needs <= features:
                complaint = suite.check(rule, lambda _: VirtualWorld(adapter))
        for seed in suite.SEEDS[5:]:
            complaint = complaint or check_history(adapter, seed, reference and other)
        return complaint


def _rules_of_drivers():
    """A driver treats all ways of holding a lock alike. Most mutants fail the first rules."""
    other_ways = tuple(f"({way.title})" for way in WAYS[1:])
    found = suite.rules_of(["any"]) + suite.rules_of(["agents"])
    return [each for each in found if not each.title.endswith(other_ways) and each.name != "double"]


def _check_processes(command, program, chosen):
    with suite.open_site(program) as site:
        try:
            features = suite.features_of(site, command)
        except rules.Broken as error:
            return str(error)

        def check(rule):
            try:
                return suite.check(rule, lambda stack: World(site, command, stack))
            except subprocess.TimeoutExpired as error:
                return str(error)
            except rules.Skipped:
                return None

        left = [rule for rule in chosen if rule.needs <= features]
        while left:
            suspects = []

            def screen(rule):
                if not suspects:
                    left.remove(rule)
                    if check(rule):
                        suspects.append(rule)

            with concurrent.futures.ThreadPoolExecutor(_RULES_AT_ONCE) as pool:
                list(pool.map(screen, list(left)))
            # The load can cost a client a short lease, so a rule must fail when it runs alone too.
            for rule in suspects:
                if complaint := check(rule):
                    return f"{rule.name}: {complaint}"


def try_mutant(options, original, path, site):
    """The suite's complaint; None if it survives; False if it does not compile."""
    client = CLIENTS[options.client]()
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(shutil.copytree(original, f"{folder}/copy", symlinks=True))
        text = (copy / path).read_text()
        if site is not None:
            (copy / path).write_text(text[: site.begin] + site.replacement + text[site.end:])
        try:
            core, adapter = client.build(copy, path)
        except subprocess.CalledProcessError:
            return False
        if any(map(path.match, client.certificates)):
            return _check_processes(adapter, options.cachalot, suite.rules_of(["agents"], "6"))
        if any(map(path.match, client.driver)):
            return _check_processes(adapter, options.cachalot, _rules_of_drivers())
        return _check_core(core, options.reference)


def measure(options, original, pool):
    client = CLIENTS[options.client]()
    paths = [
        sorted(p.relative_to(original) for each in patterns for p in original.glob(each))
        for patterns in (getattr(client, part) for part in options.part or PARTS)
    ]
    for first, *_ in paths:
        if (complaint := try_mutant(options, original, first, None)) is not None:
            raise SystemExit(
                f"the client fails without a mutant: {complaint or 'it does not build'}"
            )
    texts = {path: (original / path).read_text() for path in sum(paths, [])}
    sites = [(path, site) for path, text in texts.items() for site in sites_of(text, path.suffix)]
    total = len(sites)
    random.Random(options.seed).shuffle(sites)
    results = []
    while sites and len(results) < options.sample:
        count = options.sample - len(results)
        chosen, sites = sites[:count], sites[count:]
        futures = [pool.submit(try_mutant, options, original, *each) for each in chosen]
        for (path, site), future in zip(chosen, futures):
            if future.result() is None:
                line = texts[path].count("\n", 0, site.begin)
                print(f"survived {path}:{line + 1}: {site.kind} of", end=" ")
                print(repr(texts[path][site.begin:site.end].strip()), flush=True)
            results += [future.result() is not None] * (future.result() is not False)
    print(f"{options.client}: {sum(results)} of {len(results)} caught, from {total} sites")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("client", choices=CLIENTS)
    parser.add_argument("--cachalot", required=True, metavar="PATH", help="the program")
    parser.add_argument("--reference", type=shlex.split, metavar="COMMAND", help="as for the suite")
    parser.add_argument("--sample", type=int, default=60, help="how many mutants")
    parser.add_argument("--part", action="append", choices=PARTS, help="by default, all")
    parser.add_argument("--seed", type=int, default=1, help="chooses the sample")
    options = parser.parse_args()
    client = CLIENTS[options.client]()
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ProcessPoolExecutor() as pool:
        original = pathlib.Path(folder)
        for each in client.folders:
            shutil.copytree(each, original / each, ignore=shutil.ignore_patterns("node_modules"))
        client.prepare(original)
        measure(options, original, pool)


if __name__ == "__main__":
    main()
