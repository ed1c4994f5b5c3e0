"""Which files of a release are its client and command tests, and how each is run."""

import dataclasses
import functools
import pathlib
import re
import tempfile
from collections.abc import Callable

from tests.released import survey
from tests.released.former import builds

PYTHON = ["tests/tools/python/python_test.sh"]
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
PYTHON_HELPERS = ["tests/released/survey.py", "tests/runner/needs.*"]
CPP_HELPERS = ["tests/runner/*.cc", "tests/runner/*.h", "tests/runner/needs.sh"]
# These replace functions of the C library, so each needs a separate program.
SEPARATE_PROGRAMS = {"tests/io/api/life_cycle_test.cc", "tests/io/api/wall_clock_test.cc"}


@dataclasses.dataclass(frozen=True)
class Format:
    """Patterns in the output of a test framework."""

    failed_case: str  # Its group is the name of the case.
    end: str  # Shows that the run was not cut short.

    def failed_cases(self, output):
        return set(re.findall(self.failed_case, output, re.M))

    def has_ended(self, output):
        return bool(re.search(self.end, output, re.M))


UNITTEST = Format(r"^(?:FAIL|ERROR): \w+ \(__main__\.([\w.]+)\)", r"^Ran [1-9]\d* tests? in")
GOOGLETEST = Format(r"^\[  FAILED  \] (\w[\w/]*\.[\w/]+)", r"^\[=+\] [1-9]\d* tests? from .* ran")
GO_TEST = Format(r"^--- FAIL: (\S+)", r"^(ok|FAIL\n(exit status 1\n)?FAIL)\s+example")
TAP = Format(r"^not ok \d+ - (.*)", r"^# tests [1-9]")
JUNIT = Format(r"^  JUnit Jupiter:\w+:(\w+)", r"^Test run finished")
RULES = Format(r"^BROKEN  (\S+ [^:]*)", r"^\d+ rules kept")
EXIT_CODE = Format(r"(?!)", r"")


@dataclasses.dataclass(frozen=True)
class Test:
    name: str
    files: list[str]  # Patterns for the test's own file and those of its helpers.
    format: Format
    run: Callable  # Takes all tests that will run, and returns the exit code and the output.
    # It keeps short leases in dozens of processes, so no other test may run beside it.
    runs_alone: bool = False


def each_file(tree, patterns, helpers, format, run):
    return [
        Test(file, [file, *helpers], format, lambda _, file=file: run(file))
        for file in tree.find(*patterns)
    ]


def conformance(tree, file, helpers, make_adapter):
    """The release's rules for processes, through its adapter in `file`."""

    def run(mode, flags, _):
        suite = [*PYTHON, "-m", "tests.conformance.suite", *mode]
        return tree.run([*suite, "--", *make_adapter(), *flags])

    if not tree.find(file):
        return []
    files = [file, *helpers, "tests/conformance/*.py", "tests/released/survey.py"]
    with_agents = functools.partial(run, ["--cachalot", tree.program], [])
    tests = [Test(file, files, RULES, with_agents, runs_alone=True)]
    if "--double" in (tree.top / file).read_text():
        double = functools.partial(run, ["--double"], ["--double"])
        tests.append(Test(f"{file} --double", files, RULES, double))
    return tests


def python_conformance(tree, module, *arguments):
    adapter = ["/usr/bin/python3", "-m", f"tests.conformance.adapters.{module}", *arguments]
    file = f"tests/conformance/adapters/{module}.py"
    return conformance(tree, file, ["tests/conformance/adapters/serving.py"], lambda: adapter)


def googletests(tree, pattern, helpers):
    """The files that run are compiled as one unit, which costs little more than one of them."""
    files = tree.find(pattern)

    def run(file, chosen):
        joined = [test.name for test in chosen if test.name in set(files) - SEPARATE_PROGRAMS]
        program = builds.test_program(tree, *(joined if file in joined else [file]))
        builds.preloads(tree)
        return tree.run([program, f"--file={file}"])

    helpers = [*helpers, *CPP_HELPERS]
    return [Test(f, [f, *helpers], GOOGLETEST, functools.partial(run, f)) for f in files]


def commands(tree):
    """The commands and the HTTP API."""

    def run(file):
        builds.preloads(tree)
        if file.endswith("/counter_test.py"):
            builds.counters(tree)
        wrapper = tree.find(file.removesuffix(".py") + ".sh")
        return tree.run(wrapper or ["/usr/bin/python3", file])

    def unittests(pattern, *helpers):
        return each_file(tree, [pattern], [*helpers, *PYTHON_HELPERS], UNITTEST, run)

    clients = ["tests/e2e/clients/durable_cluster.py", "tests/e2e/clients/counter.*"]
    clients += ["tests/tools/go/counter/*", "tests/tools/python/counter_client.py"]
    return [
        *unittests("tests/tools/cli/*_test.py"),
        *unittests("tests/e2e/*_test.py", "tests/e2e/runbook.py"),
        *unittests("tests/e2e/clients/*_test.py", *clients),
        *googletests(tree, "tests/e2e/*_test.cc", ["tests/e2e/with_agents.h"]),
        *python_conformance(tree, "commands", tree.program),
    ]


def cpp(tree):
    """The C and C++ library."""

    def run_c(file):
        return tree.run([builds.c_program(tree, file)])

    helpers = ["tests/io/testing/*.h", "tests/io/testing/watched_save.cc"]
    adapter = "tests/conformance/adapters/cpp/library.cc"
    return [
        *googletests(tree, "tests/io/api/*_test.cc", helpers),
        *googletests(tree, "tests/io/recipes/*_test.cc", helpers),
        *each_file(tree, ["tests/io/api/*_test.c"], [], EXIT_CODE, run_c),
        *conformance(tree, adapter, [], lambda: [builds.cpp_adapter(tree)]),
    ]


def python(tree):
    def run(file):
        return tree.run([*PYTHON, file])

    helpers = ["tests/tools/python/agents.py", *PYTHON_HELPERS]
    tests = each_file(tree, ["tests/tools/python/*_test.py"], helpers, UNITTEST, run)
    for test in tests:
        if test.name.endswith("/package_test.py"):
            test.files.append("tools/docs/python.md")
    return tests + python_conformance(tree, "python_client")


def go(tree):
    def run(_):
        return tree.run(["tests/tools/go/go_test.sh"], CACHALOT_PROGRAM=str(tree.program))

    adapter = "tests/tools/go/adapter/main.go"
    return [
        Test("tests/tools/go", ["tests/tools/go/*.go", "tools/docs/go.md"], GO_TEST, run),
        *conformance(tree, adapter, [], lambda: [builds.go_program(tree, "adapter")]),
    ]


def node(tree):
    def beside_agent(command):
        # The path of a socket must be short.
        with tempfile.TemporaryDirectory(dir="/tmp") as name:
            folder = pathlib.Path(name)
            with survey.Agent(tree.program, folder, "agent", "--state-dir", folder) as agent:
                agent.await_grants()
                variables = dict(CACHALOT_AGENT=agent.socket, CACHALOT_PROGRAM=str(tree.program))
                return tree.run(command, builds.node_project(tree), **variables)

    def run(file):
        return beside_agent(["node", "--test-reporter=tap", tree.top / file])

    def run_examples(_):
        script = 'for example; do node "$example"; done'
        return beside_agent(["sh", "-exc", script, "sh", *builds.node_examples(tree)])

    def adapter():
        return ["node", builds.node_project(tree) / "adapter.mjs"]

    return [
        *each_file(tree, ["tests/tools/node/*_test.mjs"], [], TAP, run),
        *each_file(tree, ["tools/docs/node.md"], [], EXIT_CODE, run_examples),
        *conformance(tree, "tests/tools/node/adapter.mjs", [], adapter),
    ]


def java(tree):
    def start(*arguments):
        return [*JAVA, "-cp", builds.java_class_path(tree), *arguments]

    def run(file):
        package = re.search(r"^package (.*);|\Z", (tree.top / file).read_text(), re.M)[1]
        name = ".".join(filter(None, [package, pathlib.Path(file).stem]))
        with tempfile.TemporaryDirectory(dir="/tmp") as sockets:
            return tree.run(start(
                f"-Dcachalot.program={tree.program}", f"-Djava.io.tmpdir={sockets}",
                "org.junit.platform.console.ConsoleLauncher", "--select-class", name,
                "--fail-if-no-tests", "--disable-banner", "--disable-ansi-colors",
                "--config", "junit.jupiter.execution.timeout.default=60s",
            ))

    here = "tests/tools/java"
    helpers = [f"{here}/cases/cachalot/Agent.java", f"{here}/cases/cachalot/Task.java"]
    adapter, outcomes = f"{here}/adapters/Adapter.java", f"{here}/adapters/Outcomes.java"
    return [
        *each_file(tree, [f"{here}/cases/**/*Test.java"], helpers, JUNIT, run),
        *each_file(tree, [f"{here}/recipes/*Test.java"], ["tools/docs/java.md"], JUNIT, run),
        *conformance(tree, adapter, [outcomes], lambda: start("Adapter")),
    ]


PARTS = {part.__name__: part for part in [commands, cpp, python, go, node, java]}
