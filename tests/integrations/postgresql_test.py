"""The read-modify-write recipe of the guide, with a holder that is paused at each step."""

import contextlib
import glob
import os
import signal
import subprocess
import sys
import unittest

import psycopg2

from tests.integrations.services import ServiceTest, block_of
from tests.released.survey import PATIENCE_S, await_true, output_of

# PostgreSQL refuses to run as root.
AS_NOBODY = ["unshare", "--user", "--map-user=65534"] if os.geteuid() == 0 else []

# The recipe, with a pause after one of its statements.
DEPOSIT = """
import os, signal, sys
import cachalot, psycopg2, psycopg2.extensions

amount, pause_after = map(int, sys.argv[1:])

class Cursor(psycopg2.extensions.cursor):
    def execute(self, *arguments):
        global pause_after
        super().execute(*arguments)
        pause_after -= 1
        if pause_after == 0:
            os.kill(os.getpid(), signal.SIGSTOP)

db = psycopg2.connect(os.environ["DATABASE"], cursor_factory=Cursor)
db.autocommit = True
with cachalot.connect() as cluster, cluster.lock("account/1", 2) as held:
    if pause_after == 0:
        os.kill(os.getpid(), signal.SIGSTOP)
    deposit(db, 1, amount, held.token)
"""


class ReadModifyWrite(ServiceTest):
    def setUp(self):
        programs, data = max(glob.glob("/usr/lib/postgresql/*/bin")), self.site.folder / "data"
        output_of(*AS_NOBODY, f"{programs}/initdb", "--no-sync", "--auth=trust", "-U", "test", data)
        self.start(*AS_NOBODY, f"{programs}/postgres", "-F", "-h", "", "-k", data, "-D", data)
        self.database = f"host={data} user=test dbname=postgres"

        def connects():
            with contextlib.suppress(psycopg2.OperationalError):
                self.db = psycopg2.connect(self.database)
                return True

        await_true("PostgreSQL", connects)
        self.addCleanup(self.db.close)
        self.db.autocommit = True
        self.sql = self.db.cursor()
        self.sql.execute(block_of("guide", "token BIGINT"))

    def deposit(self, amount, pause_after):
        """Returns when it is paused."""
        program = block_of("guide-python", "def deposit(db") + DEPOSIT
        process = self.start(
            *[sys.executable, "-c", program, str(amount), str(pause_after)],
            environment={"DATABASE": self.database, "CACHALOT_AGENT": self.hub.socket},
            stderr=subprocess.PIPE,
        )
        state = os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        self.assertEqual(state.si_code, os.CLD_STOPPED)
        return process

    def is_accepted(self, process):
        process.send_signal(signal.SIGCONT)
        errors = process.communicate(timeout=PATIENCE_S)[1]
        is_refused = b"a later holder" in errors
        # A block that has outlasted its lock fails at its end, after the store has taken the write.
        self.assertTrue(process.returncode == 0 or is_refused or b"LockLost" in errors, errors)
        return not is_refused

    def test_no_deposit_is_lost(self):
        # The first wakes between the read and the write of the second, or before its read.
        for first_pause, second_pause in [(0, 1), (1, 1), (1, 0)]:
            with self.subTest((first_pause, second_pause)):
                self.sql.execute("DELETE FROM account; INSERT INTO account VALUES (1, 100)")
                first, second = self.deposit(50, first_pause), self.deposit(10, second_pause)
                self.assertEqual(self.is_accepted(first), second_pause == 0)
                self.assertTrue(self.is_accepted(second))
                self.sql.execute("SELECT balance FROM account")
                self.assertEqual(self.sql.fetchone()[0], 160 if second_pause == 0 else 110)


if __name__ == "__main__":
    unittest.main(verbosity=2)
