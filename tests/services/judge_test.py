"""Each rule of the judge finds its violation, and accepts the nearest correct history."""

import signal
import unittest

from tests.services.history import Call, Deposit, Exit, History
from tests.services.judge import judge


def tick(token, connected, served, is_stubborn=False):
    return Call(f"r{token}", "tick", token, "", True, connected, served, is_stubborn)


def call(token, written=None, accepted=True):
    return Call("r1", "account-a", token, written, accepted, 1, 1)


def deposit(status, body="", ended=2):
    return Deposit("r1", "a", status, body, 0, ended)


class JudgeTest(unittest.TestCase):
    def expect(self, rules, **records):
        self.assertEqual(list(judge(History(**records))), rules)

    def test_a_refused_tick_is_a_step_unless_it_was_sent_before_the_successors(self):
        self.expect([], calls=[tick(2, 2, 3), Call("r1", "tick", 1, "", False, 1, 4)])
        self.expect(["two_leaders"], calls=[tick(2, 2, 3), Call("r1", "tick", 1, "", False, 4, 4)])

    def test_a_read_makes_lower_tokens_stale(self):
        self.expect([], calls=[call(2), call(1, "1", accepted=False)])
        self.expect(["stale_write"], calls=[call(2), call(1, "1")])

    def test_an_accepted_write_is_reported(self):
        calls = [call(1), call(1, "1")]
        self.expect([], calls=calls, deposits=[deposit(200, "1")])
        for status in [None, 502, 503]:
            self.expect(["finished_work_failed"], calls=calls, deposits=[deposit(status)])

    def test_a_timeout_of_the_store_excuses_only_502(self):
        calls = [call(1), call(1, "1")]
        self.expect([], calls=calls, deposits=[deposit(502, ended=3)])
        self.expect(["finished_work_failed"], calls=calls, deposits=[deposit(503, ended=3)])

    def test_a_kill_excuses_a_missing_answer_and_a_deploy_does_not(self):
        records = dict(calls=[call(1, "1")], deposits=[deposit(None)])
        self.expect([], exits=[Exit("r1", -9, signal.SIGKILL, 0, 2)], **records)
        deployed = Exit("r1", 0, signal.SIGTERM, 0, 2)
        self.expect(["finished_work_failed"], exits=[deployed], **records)

    def test_only_a_contended_key_may_be_held(self):
        self.expect([], deposits=[deposit(409), deposit(503)])
        self.expect(["free_key_held"], deposits=[deposit(409)])

    def test_two_deposits_do_not_share_a_balance(self):
        deposits = [deposit(200, "1"), deposit(200, "1")]
        self.expect(["lost_deposit"], calls=[call(1, "1"), call(2, "1")], deposits=deposits)
        self.expect(["lost_deposit"], calls=[call(1, "1")], deposits=deposits)

    def test_stubborn_work_ends_before_its_successor_begins(self):
        calls = [tick(1, 1, 1, is_stubborn=True), tick(2, 3, 3)]
        for code in 70, -9:
            self.expect([], calls=calls, exits=[Exit("r1", code, None, 0, 2, True)])
        self.expect(["overrun_survived"], calls=calls, exits=[Exit("r1", 70, None, 0, 4, True)])
        self.expect(["overrun_survived"], calls=calls)

    def test_an_exit_needs_a_cause(self):
        for code, sent in [(0, None), (70, None), (1, signal.SIGTERM), (-9, signal.SIGTERM)]:
            self.expect(["wrong_exit"], exits=[Exit("r1", code, sent, 0, 1)])

    def test_a_stall_is_a_violation(self):
        self.expect(["no_progress"], stalls=["a tick"])


if __name__ == "__main__":
    unittest.main()
