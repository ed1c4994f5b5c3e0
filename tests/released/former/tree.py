"""A source tree with the tests and the manual of a release, and the current product."""

import os
import subprocess
import tempfile

# These come from the release. The manual does too, because tests run its examples.
FORMER_FOLDERS = ["tests", "tools/docs"]
# The folders that the tests of releases up to 0.12.0 name, and where they are now.
MOVED_FOLDERS = {
    "tools/harness": "tools/dev/harness",
    "tools/http": "tools/agent/http",
    "tools/monitor": "tools/agent/monitor",
    "tools/secure": "tools/cli/secure",
}
# Bazel and GoogleTest use these variables to talk to the outermost test only.
RUNNER_VARIABLES = ("CACHALOT_", "GTEST_", "TEST_", "XML_OUTPUT_FILE")
KEPT_VARIABLES = {"CACHALOT_NO_SKIPS"}
TIMEOUT_S = 900


class Failure(Exception):
    """The tests cannot be run."""


def link_missing(source, target):
    """Links each entry of the folder `source` that `target` does not have."""
    target.mkdir(exist_ok=True)
    for entry in source.iterdir():
        if not (target / entry.name).exists():
            (target / entry.name).symlink_to(entry)


class Tree:
    """Has the layout of the runfiles that the former tests had under Bazel."""

    def __init__(self, top, checkout, prefix):
        self.top = top
        self.checkout = checkout
        self.prefix = prefix
        self.program = top / "tools/cachalot"
        self.environment = {
            name: value
            for name, value in os.environ.items()
            if name in KEPT_VARIABLES or not name.startswith(RUNNER_VARIABLES)
        }
        self.environment.update(PYTHONPATH=str(top), PYTHONDONTWRITEBYTECODE="1")

    def extract(self, commit):
        command = ["git", "-C", self.checkout, "archive", commit, *FORMER_FOLDERS]
        archive = subprocess.run(command, capture_output=True, timeout=TIMEOUT_S)
        if archive.returncode != 0:
            raise Failure(
                f"the tests of a release come from its commit, {commit}, which git cannot read in"
                f" {self.checkout}. Use a clone with the whole history; in a shallow one, run"
                f" `git fetch --unshallow`.\n{archive.stderr.decode()}"
            )
        subprocess.run(["tar", "-x", "-C", self.top], input=archive.stdout, check=True)

    def link_product(self):
        self.program.symlink_to(self.prefix / "bin/cachalot")
        link_missing(self.checkout / "tools/install", self.top / "tools/install")
        (self.top / "tools/install/libcachalot.so").symlink_to(self.prefix / "lib/libcachalot.so")
        link_missing(self.checkout / "tools", self.top / "tools")
        for former, current in MOVED_FOLDERS.items():
            (self.top / former).symlink_to(self.checkout / current)
        for folder in ["engine", "io"]:
            (self.top / folder).symlink_to(self.checkout / folder)

    def find(self, *patterns):
        """The files that match, relative to the top."""
        files = {file for pattern in patterns for file in self.top.glob(pattern) if file.is_file()}
        return sorted(str(file.relative_to(self.top)) for file in files)

    def is_unchanged(self, patterns):
        """Whether the checkout has the same bytes in each of the release's files that match."""
        return all(
            (self.checkout / file).is_file()
            and (self.checkout / file).read_bytes() == (self.top / file).read_bytes()
            for file in self.find(*patterns)
        )

    def run(self, command, folder=".", **variables):
        """Returns the exit code and the output."""
        # Without it GoogleTest uses /tmp, where a test would find the files of its last run.
        variables["TEST_TMPDIR"] = tempfile.mkdtemp(dir=self.top)
        # A pipe would stay open as long as any process that the command has left behind.
        with open(self.top / "output", "w+", errors="replace") as output:
            process = subprocess.Popen(
                ["timeout", "--verbose", "--kill-after=10", str(TIMEOUT_S), *command],
                cwd=self.top / folder,
                env={**self.environment, **variables},
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
            try:
                code = process.wait()
            finally:
                # After an interrupt, `timeout` passes the signal to the command's process group.
                process.terminate()
                process.wait()
            output.seek(0)
            os.unlink(output.name)
            return code, output.read()

    def build(self, *command, **options):
        code, output = self.run(command, **options)
        if code != 0:
            raise Failure(f"{' '.join(map(str, command))} exited with {code}:\n{output}")
        return output
