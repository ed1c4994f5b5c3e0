"""The current build against the latest release, and the stored data of each. See README.md."""

import json
import pathlib
import re
import tempfile
import unittest

from tests.released import client_survey, java_survey, survey

(LATEST,) = pathlib.Path("tests/released").glob("[0-9]*")
STORED = pathlib.Path("tests/released/stored")
PROGRAM = pathlib.Path("tools/cachalot").absolute()
# What `snapshot restore` of these releases added to the backup's token.
HEAD_STARTS = {"0.9.0": 2**44, "0.9.1": 2**44}
ADOPT = """
import cachalot, sys
with cachalot.connect(sys.argv[1]) as client, client.adopt(sys.argv[2]) as lock:
    print(lock.token)
"""


class ReleasedTest(unittest.TestCase):
    def new_folder(self):
        # Not under TEST_TMPDIR, whose path is too long for a Unix socket.
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))

    def assert_still_there(self, fixture, present):
        released = set((LATEST / fixture).read_text().splitlines())
        self.assertTrue(released)
        lost = "\n".join(sorted(released - present))
        self.assertFalse(lost, f"{LATEST.name} had these; see tests/released/README.md")


class Interface(ReleasedTest):
    def test_everything_that_was_released_is_still_there(self):
        prefix = self.new_folder()
        survey.output_of("tools/install/install", f"--prefix={prefix}")
        facts = survey.facts(prefix, self.new_folder())
        facts |= client_survey.facts(prefix, pathlib.Path(), self.new_folder())
        self.assert_still_there("interface.txt", facts)


class JavaInterface(ReleasedTest):
    def test_everything_that_was_released_is_still_there(self):
        facts = java_survey.facts(pathlib.Path(), self.new_folder())
        self.assert_still_there("java_interface.txt", facts)


class Sources(ReleasedTest):
    tree = pathlib.Path("WORKSPACE").resolve().parent

    def test_names_of_rare_states_are_still_there(self):
        self.assert_still_there("rare_names.txt", survey.source_names(self.tree))

    def test_all_packages_have_one_version(self):
        def versions(file, prefix):
            return set(re.findall(prefix + r"(\d+\.\d+\.\d+)", (self.tree / file).read_text()))

        # The other packages take their version from this header when they are built.
        (version,) = versions("engine/base/version.h", r'kVersion\[\] = "')
        npm = r'"name": "cachalot",\s+"version": "'
        artifact = r"cachalot(?:_locks)?[-_:]"
        for file, prefix in {
            "tools/python/cachalot/__init__.py": '__version__ = "',
            "tools/node/package.json": npm,
            "tools/node/package-lock.json": npm,
            "tools/java/pom.xml": "<version>",
            "tools/docs/deployment.md": artifact,
            "tools/docs/guide.md": artifact,
            "tools/docs/guide-cluster.md": artifact,
            "tools/docs/guide-java.md": f"(?:{artifact}|<version>)",
            "tools/docs/guide-node.md": artifact,
            "tools/docs/installation.md": artifact,
            "tools/docs/java.md": artifact,
            "tools/docs/kubernetes.md": artifact,
            "tools/docs/node.md": artifact,
        }.items():
            self.assertEqual(versions(file, prefix), {version}, file)

    def test_schemas_only_grow(self):
        schemas = list(LATEST.glob("*.fbs"))
        self.assertTrue(schemas)
        for old in schemas:
            (new,) = [*self.tree.glob(f"engine/*/{old.name}"), *self.tree.glob(f"io/*/{old.name}")]
            result = survey.run("flatc", "--conform", old, new)
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)


class StoredData(ReleasedTest):
    def unpacked(self, pattern="*.tar.xz", having="journal"):
        """The folder and the expected results of each archive that has the result `having`."""
        found = []
        for path in sorted(STORED.glob(pattern)):
            folder = self.new_folder()
            survey.unpack(path, folder)
            expected = json.loads((folder / "expected.json").read_text())
            if having in expected:
                found.append((folder, {**expected, "archive": path.name.removesuffix(".tar.xz")}))
        self.assertTrue(found)
        return found

    def resume(self, folder):
        return self.start(folder, "data", "--data-dir", folder / "data")

    def start(self, folder, name, *flags):
        agent = survey.Agent(PROGRAM, folder, name, *flags, "--session-ttl", "1s")
        self.enterContext(agent).await_grants()
        return agent

    def assert_grants_above(self, agent, token):
        self.assertGreater(int(agent.ask("try", "new")["token"]), int(token))

    def test_the_fixtures_include_format_5(self):
        for folder, _ in self.unpacked("*-raised.tar.xz"):
            for file in ["data/memory", "state/memory", "backup"]:
                self.assertEqual(survey.file_format(folder / file), 5, file)

    def test_every_record_of_the_journal_is_read(self):
        for folder, expected in self.unpacked():
            dump = survey.output_of(PROGRAM, "journal", "dump", folder / "data", "--json")
            records = [json.loads(line) for line in dump.splitlines()]
            for old, new in zip(expected["journal"], records, strict=True):
                old.pop("path", None)
                self.assertEqual({key: new.get(key) for key in old}, old)

    def test_a_data_directory_continues_its_cluster(self):
        for folder, expected in self.unpacked():
            agent = self.resume(folder)
            self.assertEqual(agent.ask("status")["cluster"], expected["data"]["cluster"])
            self.assertIn("stored text", agent.run("value", "kept").stdout)
            self.assert_grants_above(agent, expected["data"]["last_token"])

    def test_the_fixtures_include_a_log_whose_upgrade_is_not_finalized(self):
        ((_, expected),) = self.unpacked("0.13.0-held.tar.xz")
        self.assertEqual(len(expected["pending"]), 7)

    def test_a_data_directory_gets_the_features_of_0_13_0(self):
        ((_, held),) = self.unpacked("0.13.0-held.tar.xz")
        for folder, expected in self.unpacked():
            pending = self.resume(folder).ask("status")["upgrade"]["pending"]
            self.assertFalse(set(pending) & set(held["pending"]), expected["archive"])

    def test_a_job_keeps_its_history(self):
        for folder, expected in self.unpacked(having="history"):
            (job,) = self.resume(folder).ask("jobs", "history", "report")["jobs"]
            self.assertEqual(job["history"], expected["history"])

    def test_a_detached_lock_is_held_until_it_is_adopted(self):
        for folder, expected in self.unpacked(having="ticket"):
            agent = self.resume(folder)
            held = agent.ask("try", "detached")
            self.assertEqual(held["outcome"], "held")
            adopt = ["env", "PYTHONPATH=tools/python", "python3", "-Bc", ADOPT]
            token = survey.output_of(*adopt, agent.socket, expected["ticket"])
            self.assertGreater(int(token), int(expected["cached_token"]))

    def test_a_cached_lock_passes_on_above_its_uses(self):
        for folder, expected in self.unpacked(having="cached_token"):
            granted = self.resume(folder).ask("lock", "cached", "--wait", "50s")
            self.assertGreater(int(granted["token"]), int(expected["cached_token"]))

    def test_a_state_directory_remembers_its_cluster(self):
        for folder, expected in self.unpacked():
            agent = self.start(
                folder, "state", "--state-dir", folder / "state", "--log-format", "json"
            )
            log = [json.loads(line) for line in (folder / "state.log").read_text().splitlines()]
            (read,) = [record for record in log if record["event"] == "memory_read"]
            self.assertTrue(expected["state"]["cluster"].startswith(read["cluster"]), read)
            self.assertEqual(read["starts"], 3 if "pending" in expected else 2)
            self.assert_grants_above(agent, expected["state"]["last_token"])

    def test_a_backup_is_restored(self):
        for folder, expected in self.unpacked():
            restore = ["snapshot", "restore", folder / "backup", folder / "new"]
            saved = str(int(expected["restored_above"]) - HEAD_STARTS.get(expected["archive"], 0))
            self.assertIn(saved, survey.output_of(PROGRAM, *restore))
            agent = self.enterContext(
                survey.Agent(PROGRAM, folder, "new", "--data-dir", folder / "new")
            )
            survey.await_true(
                "the end of the quarantine",
                lambda agent=agent: agent.run("end-quarantine", "--yes").returncode == 0,
            )
            self.assert_grants_above(agent, saved)
            if expected["archive"] != "0.9.0":  # Its backups have no values.
                self.assertEqual(agent.ask("value", "kept")["value"], "stored text")


if __name__ == "__main__":
    unittest.main()
