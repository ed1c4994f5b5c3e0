"""Runs gunicorn, and appends each worker's exit code to $WORKER_EXITS. gunicorn logs none."""

import os

from gunicorn.app.wsgiapp import run

MASTER = os.getpid()


def waitpid(*arguments, original=os.waitpid):
    pid, status = original(*arguments)
    if pid != 0 and os.getpid() == MASTER:
        with open(os.environ["WORKER_EXITS"], "a") as file:
            file.write(f"{os.waitstatus_to_exitcode(status)}\n")
    return pid, status


os.waitpid = waitpid
run()
