"""Runs a command with a time limit, measures its wall and CPU time, and ends the processes that it leaves in its group."""

import contextlib
import os
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SUPERVISOR = Path(__file__).resolve().with_name("supervisor.py")
POLL_SECONDS = 0.1
GRACE_SECONDS = 20


@dataclass(frozen=True)
class Outcome:
    code: int | None  # None: it was stopped
    seconds: float
    cpu_seconds: float


class Job:
    """A command in a session of its own, whose output goes to the file `log`."""

    def __init__(self, command, log, environment=None, idle=False):
        log.parent.mkdir(parents=True, exist_ok=True)
        self._begin = time.monotonic()
        self._cpu_seconds = 0.0
        with log.open("wb") as out:
            self._process = subprocess.Popen([sys.executable, SUPERVISOR, "idle" if idle else "normal", *command], cwd=ROOT,
                                             stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.STDOUT, env=environment,
                                             start_new_session=True)

    def finish(self, seconds_max, goes_on=lambda: True):
        """Waits for its end, calling `goes_on` meanwhile. Stops it when that returns False, or after `seconds_max`."""
        try:
            ended = self._wait(seconds_max, goes_on)
        finally:
            # Ninja's compilers have process groups of their own, and it ends them on SIGTERM.
            for number in (signal.SIGTERM, signal.SIGKILL):
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(self._process.pid, number)
                self._wait(GRACE_SECONDS, lambda: True)
        return Outcome(self._process.returncode if ended else None, time.monotonic() - self._begin, self._cpu_seconds)

    def _wait(self, seconds, goes_on):
        deadline = time.monotonic() + seconds
        while self._process.returncode is None:
            pid, status, usage = os.wait4(self._process.pid, os.WNOHANG)
            if pid:
                self._process.returncode = os.waitstatus_to_exitcode(status)
                self._cpu_seconds = usage.ru_utime + usage.ru_stime
            elif time.monotonic() > deadline or not goes_on():
                return False
            else:
                time.sleep(POLL_SECONDS)
        return True
