#!/usr/bin/env python3
"""What people type means the same in flags, the environment and TOML."""

import json
import os
import pathlib
import pty
import re
import select
import subprocess
import sys
import tempfile
import tomllib
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, Agent, await_true  # noqa: E402
from tests.runner.needs import skip_without  # noqa: E402

PROGRAM = os.path.abspath(os.environ.get("CACHALOT_PROGRAM", "tools/cachalot"))


class CommandLineTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.environment = {
            "PATH": "/usr/bin:/bin",
            "HOME": "/home/ann",
            "CACHALOT_AGENT": str(self.folder / "a.sock"),
        }

    def cachalot(self, *words, **variables):
        return subprocess.run(
            [PROGRAM, *words],
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
            cwd=self.folder,
            env=self.environment | variables,
        )

    def output(self, *words, **variables):
        result = self.cachalot(*words, **variables)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def assert_refused(self, cause, *words, **variables):
        result = self.cachalot(*words, **variables)
        self.assertEqual(result.returncode, 2, result.stdout + result.stderr)
        self.assertIn(cause, result.stderr)

    def write(self, name, content):
        (self.folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
        (self.folder / name).chmod(0o600)
        return name


class HelpTest(CommandLineTest):
    def test_help_fits_and_has_none_of_the_parsers_words(self):
        overview = self.output("--help")
        commands = re.findall(r"^  ([a-z][a-z-]*)  +[A-Z]", overview, re.M)
        self.assertGreaterEqual(len(commands), 28)
        for text in [overview] + [self.output("help", command) for command in commands]:
            self.assertLessEqual(max(map(len, text.splitlines())), 100, text)
            self.assertNotRegex(text, r"Excludes|Needs:|REQUIRED|INT in|POSITIVE|Positionals")

    def test_help_begins_with_what_is_used_every_day(self):
        def first_list(*command):
            sections = re.findall(r"^(\w.*):\n((?:  .*\n)+)", self.output("help", *command), re.M)
            entries = next(entries for title, entries in sections if title != "Arguments")
            return re.findall(r"^  ([a-z-]+)", entries, re.M)

        self.assertEqual(
            sorted(first_list()), "agent crontab elect jobs locks run status top why".split()
        )
        self.assertEqual(sorted(first_list("run")), ["--time-limit", "--ttl", "--wait"])
        self.assertIn("--dev", first_list("agent"))
        self.assertNotIn("--force-bootstrap", first_list("agent"))

    def test_a_familiar_word_gets_a_hint(self):
        for word, hint in [
            ("unlock", "cachalot release KEY --token"),
            ("acquire", "cachalot run KEY"),
            ("list", "cachalot locks"),
            ("revoke", "cachalot release KEY --force"),
        ]:
            self.assert_refused(hint, word, "k")

    def test_advice_fits_the_mistake(self):
        self.assertNotIn("write --", self.cachalot("run", "--frob", "k", "--", "true").stderr)
        self.assert_refused("write -- before", "run", "k", "ls", "--frob")

    def test_completion_knows_actions_and_choices(self):
        def offers(*words):
            script = (
                f"{self.output('--bash-completion')}\n"
                'COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _cachalot_words; echo "${COMPREPLY[*]}"'
            )
            self.write("complete.sh", script)
            command = ["bash", self.folder / "complete.sh", "cachalot", *words]
            return subprocess.check_output(command, text=True, timeout=PATIENCE_S).split()

        self.assertEqual(offers("snapshot", ""), ["save", "restore", "show"])
        self.assertEqual(offers("jobs", "--json", "h"), ["history"])
        self.assertEqual(offers("run", "k", "--mode", "s"), ["shared"])
        self.assertEqual(offers("run", "k", "--mode", "=", "s"), ["shared"])
        self.assertEqual(offers("agent", "--fsync", "="), ["always", "none"])
        self.assertEqual(offers("help", "rene"), ["renew"])
        self.assertEqual(offers("run", "--tt"), ["--ttl"])
        # Bash then completes file names.
        self.assertEqual(offers("snapshot", "save", ""), [])
        self.assertEqual(offers("cert", "--dir", ""), [])
        self.assertEqual(offers("run", "k", "--", "ls", "--t"), [])

    def test_help_and_version_are_commands_too(self):
        self.assertEqual(self.output("help"), self.output("--help"))
        self.assertEqual(self.output("help", "run"), self.output("run", "--help"))
        self.assertEqual(self.output("version"), self.output("--version"))

    def test_a_typing_error_gets_a_suggestion(self):
        self.assert_refused("did you mean lock?", "lok")
        self.assert_refused("did you mean status?", "stauts")
        self.assert_refused("did you mean --wait?", "lock", "k", "--wiat", "1s")

    def test_a_usage_error_names_the_one_mistake(self):
        for line, cause in [
            ("try --socket a.sock k", "unknown option --socket\n"),
            ("try k --password=secret", "unknown option --password\n"),
            ("try a b c", 'unexpected argument "b"\n'),
            ("try -- a b", 'unexpected argument "b"\n'),
            ("try a [b]", 'unexpected argument "[b]"\n'),
            ("try k --ttl", "--ttl needs a value"),
            ("try k --ttl 5s --ttl 6s", "--ttl was given more than once"),
            ("try k --permits 0", "--permits: 0 is outside the range 1 to "),
            ("locks --prefix a --waiters b", "--prefix cannot be used with --waiters"),
            ("snapshot sav f", '"sav" is not one of save, restore'),
            ("lock k -- ls -l", 'unexpected argument "ls"\n'),
            ("run a b -- ls -l", '"b" before --; each further key needs its own --also\n'),
            ("run k --also a [b] c -- ls", 'unexpected argument "[b]" before --'),
            ("elect my scheduler -- ls", 'unexpected argument "scheduler" before --'),
            ("cron k @daily now -- ls", 'unexpected argument "now" before --'),
            ("run k --colour red -- ls", "unknown option --colour\n"),
            ("--json status", "unknown option --json; write the command before its options"),
            ("--json", "unknown option --json; write the command before its options"),
            ("status --json=x", "invalid value: --json = x"),
            ("lock", "missing argument: key"),
            ("agent --bind foo", '--bind "foo": no port'),
            ("crontab -l", "unknown option -l"),
            ("locks --prefx a", "Run `cachalot locks --help`"),
            ("cert ca extra", '"extra"'),
            ("snapshot save f extra", '"extra"'),
            ("snapshot show f --tokens-only", "--tokens-only is for save"),
            ("replay d --from soon", '"soon" is not a time'),
            ("replay", "missing argument: directories"),
        ]:
            with self.subTest(line):
                self.assert_refused(cause, *line.split())

    def test_errors_do_not_pass_control_characters_on(self):
        self.assert_refused(r"\x1b[2J", "try", "k", "--ttl", "\x1b[2J")
        self.assert_refused(r"\x1b[2J", "cron", "k", "\x1b[2J", "--", "true")
        self.assert_refused(r"\x1b[2J", "access", "check", "\x1b[2J")


class StatusTest(CommandLineTest):
    def test_a_wait_fails_if_the_agent_does_not_get_ready(self):
        self.assertEqual(self.cachalot("status", "--wait", "200ms").returncode, 4)
        flags = ["--data-dir", self.folder / "data", "--await-init"]
        self.enterContext(Agent(PROGRAM, self.folder, "a", *flags))
        await_true("the agent", lambda: self.cachalot("status").returncode == 0)
        late = self.cachalot("status", "--wait", "200ms")
        self.assertEqual(late.returncode, 4)
        self.assertIn("not ready to grant locks within 200ms", late.stderr)

    def test_top_begins_with_a_lost_quorum(self):
        def start(name, join=None):
            flags = ["--data-dir", self.folder / name, "--promote-after", "100ms"]
            return self.enterContext(Agent(PROGRAM, self.folder, name, *flags, join=join))

        first = start("a")
        first.await_grants()
        others = [start(name, first) for name in "bc"]
        await_true("three voters", lambda: "tolerates 1" in self.output("status"))
        self.assertNotIn("problem: ", self.output("top"))
        for agent in others:
            agent.end()
        await_true("the report", lambda: "\nproblem: the quorum is lost" in self.output("top"))


class ConfigurationTest(CommandLineTest):
    AGENT = ["agent", "--bind", "127.0.0.1:1", "--print-config"]

    def test_each_source_reads_a_value_in_the_same_way(self):
        for name, typed, meant in [
            ("join", "a:1,b:2", ["a:1", "b:2"]),
            ("join", " a:1, [::1]:2 ", ["a:1", "[::1]:2"]),
            ("founders", "a, b, c", ["a", "b", "c"]),
            ("clock-error", "010", "10"),
            ("voters", " 09", "9"),
            ("record-size", "1.5GiB", str(3 << 29)),
            ("record-size", "20 mb", "20000000"),
            ("data-dir", "~/data", "/home/ann/data"),
            ("socket-mode", "600", "0600"),
            ("log-level", "WARN", "WARN"),
            ("session-ttl", "30 S", "30 S"),
        ]:
            variable = "CACHALOT_" + name.upper().replace("-", "_")
            file = self.write("a.toml", f"{name.replace('-', '_')} = '{typed}'\n")
            for words, variables in [
                ([f"--{name}", typed], {}),
                ([f"--{name}={typed}"], {}),
                ([], {variable: typed}),
                (["--config", file], {}),
            ]:
                with self.subTest(words=words, variables=variables):
                    printed = self.output(*self.AGENT, *words, **variables)
                    self.assertEqual(tomllib.loads(printed)[name], meant)

    def test_toml_has_forms_of_its_own(self):
        file = self.write("a.toml", "\ufeffseeds = ['a:1']\r\nsocket-mode = 0o600\r\n")
        printed = tomllib.loads(self.output(*self.AGENT, "--config", file))
        self.assertEqual((printed["join"], printed["socket-mode"]), ("a:1", "0600"))
        file = self.write("a.toml", "seeds = ['a:1']\njoin = ['b:1']\n")
        self.assert_refused("join is given twice", *self.AGENT, "--config", file)

    def test_a_directory_that_is_called_tilde_stays_in_use(self):
        (self.folder / "~/data").mkdir(parents=True)
        self.assertIn("'~/data'", self.output(*self.AGENT, "--data-dir=~/data"))

    def test_addresses_are_checked(self):
        self.assert_refused("URL", *self.AGENT, "--join", "http://a:1")
        self.assert_refused("65535", *self.AGENT, "--join", "a:99999")
        self.assert_refused("--http", *self.AGENT, "--http", "7980")

    def test_a_misspelt_variable_gets_a_warning(self):
        for typed, meant in [("SESION_TTL", "SESSION_TTL"), ("SEEDS", "JOIN")]:
            result = self.cachalot(*self.AGENT, **{f"CACHALOT_{typed}": "1"})
            self.assertIn(f"did you mean CACHALOT_{meant}?", result.stderr)
        others = "KEY TOKEN OWNER TICK PORT SERVICE_HOST CLIENT_CA CLIENT_KEY LIBRARY JOB_SECRET"
        result = self.cachalot(*self.AGENT, **{f"CACHALOT_{name}": "1" for name in others.split()})
        self.assertEqual((result.returncode, result.stderr), (0, ""))


class FilesTest(CommandLineTest):
    RULES = "user:root administer *\n"

    def test_a_byte_order_mark_is_ignored(self):
        file = self.write("key", "\ufeff" + self.output("key", "generate").replace("\n", "\r\n"))
        self.assertTrue(self.output("key", "list", "--key-file", file))

    def test_utf16_is_named(self):
        for encoding in ["utf-16", "utf-16-le", "utf-16-be"]:
            file = self.write("file", self.RULES.encode(encoding))
            self.assert_refused("UTF-16", "access", "check", file)
            self.assert_refused("UTF-16", "key", "list", "--key-file", file)
            self.assert_refused("UTF-16", "agent", "--config", file)

    def test_der_is_named(self):
        file = self.write("der", b"\x30\x82\x01\x0a\x02\x82\x01\x01")
        files = ["--cert", file, "--key", file, "--ca", file]
        self.assert_refused("DER", "status", "--agent", "127.0.0.1:1", *files)

    def test_rights_are_a_list_like_any_other(self):
        for rights in ["read, force", "read , force", "READ,Force"]:
            file = self.write("rules", f"{self.RULES}cert:a {rights} jobs/* # why\n")
            verdict = self.output("access", "check", file, "cert:a", "force", "jobs/x")
            self.assertIn("allowed", verdict)

    def test_keys_that_look_like_a_list_or_are_quoted_get_a_warning(self):
        for keys in ["jobs/a,jobs/b", '"jobs/a"']:
            file = self.write("rules", f"{self.RULES}cert:a acquire {keys}\n")
            warning = self.cachalot("access", "check", file).stderr
            self.assertIn("line 2: a comma or a quote", warning)


class AgentTest(CommandLineTest):
    def setUp(self):
        super().setUp()
        flags = ["--state-dir", self.folder / "state"]
        self.agent = self.enterContext(Agent(PROGRAM, self.folder, "a", *flags))
        self.agent.await_grants()

    def lock_of(self, *flags):
        locks = self.output("run", "k", *flags, "--", PROGRAM, "locks", "--json")
        return json.loads(locks)["locks"][0]

    def test_an_empty_value_does_not_take_the_next_word(self):
        words = ["--owner=", "nightly", "--", "env", "printenv", "CACHALOT_KEY"]
        self.assertEqual(self.output("run", *words), "nightly\n")
        self.output("run", "k", "--", PROGRAM, "value", "k", "--set=", "--stay")
        self.assertEqual(self.output("value", "k"), "")

    def test_a_variable_that_vanishes_does_not_change_the_lock(self):
        missing = "the name of the lock is missing"
        self.assert_refused(missing, "run", "--", "env", "true")
        self.assert_refused(missing, "run", "--owner", "nightly", "--", "env", "true")
        self.assert_refused(missing, "elect", "--", "/bin/true")
        self.assert_refused("--also needs a value", "try", "k", "--also", "--json")
        self.assert_refused("--owner needs a value", "run", "k", "--owner", "--", "true")
        self.assert_refused("key", "try", "k", "--also=")
        self.assert_refused("key", "run", "", "--", "true")

    def test_a_key_may_still_follow_the_dashes(self):
        for key in ["-k", "nightly", "[a,b]"]:
            self.assertEqual(self.output("run", "--", key, "printenv", "CACHALOT_KEY"), key + "\n")

    def test_brackets_in_the_value_of_an_option_are_text(self):
        for key in ["[a]", "[a,b]", "[]", "[[11]]"]:
            for also in [["--also", key], [f"--also={key}"]]:
                self.assertIn(key, self.output("run", "main", *also, "--", PROGRAM, "locks"))

    def test_numbers_are_decimal(self):
        self.assertEqual(self.lock_of("--permits", "010")["permits"], 10)
        self.assertEqual(self.lock_of("--permits", "08")["permits"], 8)

    def test_choices_ignore_letter_case(self):
        self.assertEqual(self.lock_of("--mode", "SHARED")["mode"], "shared")

    def test_durations(self):
        for typed, seconds in [("1d", 86400), ("90 s", 90), ("90S", 90), ("5min", 300),
                               ("1.5 hours", 5400), ("1h 30m", 5400)]:
            token = self.output("try", "k", "--ttl", typed, "--print-token").strip()
            (lock,) = json.loads(self.output("locks", "--prefix", "k", "--json"))["locks"]
            left = lock["lease_remaining_ms"] / 1000
            self.output("release", "k", "--token", token)
            self.assertTrue(seconds - PATIENCE_S <= left <= seconds * 1.01, (typed, left))
        for wrong in ["30", "", "-1s", "1x", "s", "inf", "1e9999s"]:
            self.assert_refused("30s", "try", "k", f"--ttl={wrong}")

    def test_zones_ignore_letter_case(self):
        for zone in ["utc", "europe/berlin"]:
            # A command that does not exist ends `cron` at its first tick.
            result = self.cachalot("cron", zone, "@every 10ms", "--zone", zone, "--", "/no/such")
            self.assertEqual(result.returncode, 127, result.stderr)

    def test_a_time_of_day_is_a_moment(self):
        result = self.cachalot("why", "k", "--record", "none", "--at", "21:47")
        self.assertNotIn("--at", result.stderr)
        self.assert_refused("--at", "why", "k", "--record", "none", "--at", "25:47")

    def test_json_escapes_what_a_terminal_would_obey(self):
        key = "é\u009b\u202e\x7f\U000e0041"
        line = self.output("try", key, "--json")
        self.assertIn(r"é\u009b\u202e\u007f\udb40\udc41", line)
        self.assertEqual(json.loads(line)["key"], key)

    def test_a_revocation_says_what_has_become_of_the_grant(self):
        self.output("try", "plain", "--ttl", "1h")
        said = self.output("release", "plain", "--force", "--reason", "hung")
        self.assertIn("when its holder releases it, within 1m at most", said)
        revoke = f"trap '' TERM; {PROGRAM} release held --force --reason hung"
        said = self.cachalot("run", "held", "--", "sh", "-c", revoke).stdout
        self.assertIn("ends when its holder releases it", said)

    def test_top_begins_with_failing_jobs_and_the_longest_waits(self):
        def start(*words):
            process = subprocess.Popen([PROGRAM, *words], env=self.environment)
            self.addCleanup(process.wait, PATIENCE_S)
            self.addCleanup(process.terminate)

        for batch in range(8):
            keys = [word for key in range(15) for word in ("--also", f"account/{batch}/{key}")]
            self.output("try", f"account/{batch}", "--ttl", "1h", *keys)
        start("cron", "broken", "@every 1s", "--", "sh", "-c", "exit 37")
        for key in ["z/first", "y/second"]:
            self.output("try", key, "--ttl", "1h")
            start("run", key, "--wait", "5m", "--owner", "deploy", "--", "true")
            await_true("the waiter", lambda: "deploy" in self.output("locks", "--waiters", key))
        await_true("the failure", lambda: "exited with 37" in self.output("top"))
        # This member has no copy of the table, and asks the leader.
        flags = ["--state-dir", self.folder / "other", "--vote", "never"]
        member = self.enterContext(Agent(PROGRAM, self.folder, "b", *flags, join=self.agent))
        member.await_grants()
        for agent in [self.agent, member]:
            self.assertRegex(
                self.output("top", "--agent", agent.socket),
                r"(?s)\nbroken .* z/first [^\n]*deploy.* y/second .*\nMEMBER .*\nz/first .*"
                r"\naccount/0 ",
            )

    def test_a_backup_names_its_missing_directory(self):
        said = self.cachalot("snapshot", "save", "typo/locks").stderr
        self.assertIn("the directory typo does not exist", said)

    def test_q_ends_top(self):
        skip_without(self, "terminal")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        command = ["setsid", "--ctty", "--wait", PROGRAM, "top"]
        top = subprocess.Popen(command, stdin=theirs, stdout=theirs, env=self.environment)
        self.addCleanup(top.kill)
        self.assertTrue(select.select([ours], [], [], PATIENCE_S)[0])
        os.write(ours, b"q")
        self.assertEqual(top.wait(PATIENCE_S), 0)


class DenialTest(CommandLineTest):
    def test_a_suggested_rule_can_be_copied(self):
        rules = self.folder / self.write("access", "user:* acquire probe\nuser:* administer *\n")
        flags = ["--state-dir", self.folder / "state", "--access-file", rules]
        self.enterContext(Agent(PROGRAM, self.folder, "a", *flags)).await_grants()
        for words in [["try", "a b"], ["run", "a b", "--", "true"], ["value", "a b"]]:
            with self.subTest(words=words):
                self.assertIn(r' a\x20b"', self.cachalot(*words).stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
