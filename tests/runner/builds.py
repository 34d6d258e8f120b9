"""Configures and builds the trees of CMakePresets.json, in the foreground or beside running tests."""

import contextlib
import os
import threading
from pathlib import Path

import report
from jobs import Job

BUILD_SECONDS_MAX = 5 * 3600  # a sanitized tree can take hours on a slow machine
# Compilers and seven clusters at once need this much.
OVERLAP_MEMORY_BYTES_MIN = 7 << 30


def memory_bytes():
    physical = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    try:
        return min(physical, int(Path("/sys/fs/cgroup/memory.max").read_text()))
    except (OSError, ValueError):
        return physical


def build_command(tree, targets):
    return ["ninja", "-C", f"build/{tree}", *targets]


class Builds:
    """Its functions take `needs`: {tree: targets}."""

    def __init__(self, logs, summary):
        self._logs = logs
        self._summary = summary
        self._configured = set()
        self._built = set()  # of (tree, target)
        self._broken = set()

    def make(self, needs):
        """Returns whether all targets are built. A tree that fails is reported once."""
        for tree, targets in needs.items():
            missing = [target for target in targets if (tree, target) not in self._built]
            if missing and not (self._configure(tree) and self._run("build", tree, build_command(tree, missing))):
                return False
            self._built.update((tree, target) for target in missing)
        return True

    @contextlib.contextmanager
    def in_background(self, needs):
        """Builds at idle priority until the block ends. make() completes the work later, and reports any errors."""
        trees = [tree for tree in needs if memory_bytes() >= OVERLAP_MEMORY_BYTES_MIN and self._configure(tree)]
        ended = threading.Event()

        def build():
            for tree in trees:
                if not ended.is_set():
                    job = Job(build_command(tree, needs[tree]), self._logs / f"background-{tree}.log", idle=True)
                    self._summary.add_time(f"build {tree}, beside tests", job.finish(BUILD_SECONDS_MAX, lambda: not ended.is_set()))

        thread = threading.Thread(target=build)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def _configure(self, tree):
        if tree not in self._configured:
            self._configured.add(tree)
            self._run("configure", tree, ["cmake", "--preset", tree])
        return tree not in self._broken

    def _run(self, verb, tree, command):
        name, log = f"{verb} {tree}", self._logs / f"{verb}-{tree}.log"
        outcome = Job(command, log).finish(BUILD_SECONDS_MAX, report.progress(name, log))
        self._summary.add_time(f"build {tree}", outcome)
        report.say(f"{name}: {outcome.seconds:.0f} s")
        if outcome.code != 0:
            self._broken.add(tree)
            report.say(report.tail(log, 60))
            self._summary.fail(f"{name}: " + ("timed out" if outcome.code is None else f"exit code {outcome.code}") + f", see {log}")
        return outcome.code == 0
