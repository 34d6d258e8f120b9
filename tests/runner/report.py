"""What the runner prints: progress, the result of each layer, and the table of times at the end."""

import re
import time

import tally

FAILURE_CHARACTERS_MAX = 400
PROGRESS_SECONDS = 60
# Ninja prints "[3/80] Building ...", and ctest " 3/80 Test #7: ...".
PROGRESS = re.compile(r"^[\[ ]*(\d+)/(\d+)(?:\]| Test)", re.MULTILINE)


def say(text=""):
    print(text, flush=True)


def tail(log, lines):
    return "\n".join(log.read_text(errors="replace").splitlines()[-lines:])


def progress(name, log, clock=time.monotonic):
    """A function for Job.finish that prints once a minute how far the job is."""
    begin = printed = clock()

    def print_when_due():
        nonlocal printed
        if clock() - printed >= PROGRESS_SECONDS:
            printed = clock()
            counts = PROGRESS.findall(log.read_text(errors="replace"))
            state = f"{' of '.join(counts[-1])} done" if counts else "still running"
            say(f"  {name}: {state} after {(printed - begin) / 60:.0f} min")
        return True
    return print_when_due


class Report:
    def __init__(self):
        self.total = tally.Tally()
        self._begin = time.monotonic()
        self._times = {}  # step -> (wall seconds, CPU seconds)

    def fail(self, text):
        self.total.fail(text)
        say(f"FAILED {text}")

    def add_time(self, step, outcome):
        seconds, cpu_seconds = self._times.get(step, (0, 0))
        self._times[step] = (seconds + outcome.seconds, cpu_seconds + outcome.cpu_seconds)

    def add_layer(self, name, result, outcome, log):
        if result.failed:
            say(tail(log, 200))
        for text in result.failures:
            say(f"FAILED {text}")
        for text in result.skips:
            say(f"skipped {text}")
        say(f"{name}: {result.line()} in {outcome.seconds:.1f} s")
        self.total.add(result)
        self.add_time(name, outcome)

    def finish(self):
        """Prints the summary, and returns the exit code."""
        total = (time.monotonic() - self._begin, sum(cpu_seconds for _, cpu_seconds in self._times.values()))
        say(f"\n{'step':<32}{'minutes':>8}{'CPU minutes':>13}")
        for step, (seconds, cpu_seconds) in (self._times | {"total": total}).items():
            say(f"{step:<32}{seconds / 60:8.1f}{cpu_seconds / 60:13.1f}")
        if self.total.long_form:
            say(f"cases that only tests/long.sh runs: {self.total.long_form}")
        if self.total.passed + self.total.failed == 0:
            self.total.fail("no test ran")
        for text in self.total.failures:  # again, so that the end of a long log names them
            say(f"FAILED {tally.one_line(text, FAILURE_CHARACTERS_MAX)}")
        say(self.total.line())
        return 1 if self.total.failed else 0
