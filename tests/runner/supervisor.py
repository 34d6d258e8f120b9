"""Runs one command for jobs.py, and adopts its orphans so that their CPU time is counted: brokers detach from their tests.

    supervisor.py normal|idle COMMAND...

It must be started in a session of its own, since `idle` lowers the priority of the whole session.
"""

import contextlib
import ctypes
import os
import signal
import sys
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
LOWEST_PRIORITY = 19


def lower_priority():
    os.nice(LOWEST_PRIORITY)
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    # With autogroup scheduling the two settings above only count within a session, which has a priority of its own.
    with contextlib.suppress(OSError):
        Path("/proc/self/autogroup").write_text(str(LOWEST_PRIORITY))


def main(priority, *command):
    if priority == "idle":
        lower_priority()
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.signal(signal.SIGTERM, lambda *_: None)  # The command receives it too, and its exit ends the loop.
    child = os.posix_spawnp(command[0], command, os.environ, setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))
    while True:
        pid, status = os.wait()
        if pid == child:
            code = os.waitstatus_to_exitcode(status)
            return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
