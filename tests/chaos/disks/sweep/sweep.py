#!/usr/bin/env python3.15
"""Makes each kind of file call of a real broker fail, in each place and with each error; trial.py says what must follow.

    sweep.py                       a sample
    sweep.py '*'                   all cases
    sweep.py 'two_*'               those of a broker with two data directories
    sweep.py '*/store.*/sync/*'    the cases that match; cases.py explains their names

KRONIKA_SWEEP_SEED draws another sample, and other calls to fail once.
The first number of KRONIKA_TEST_SHARDS is the broker's number of shards.
"""

import argparse
import fnmatch
import os
import queue
import resource
import shutil
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "support"))
import cases
import ports
from cluster import BINARY, SANITIZED, Kronika
from life import LIVES, MOVES, Life, LifeWithSecond, find_phase
from process import ROOT
from swept_broker import LIBRARY, SHARD_COUNT
from trial import NotFired, Trial, discover

SEED = int(os.environ.get("KRONIKA_SWEEP_SEED", "1"))
SAMPLE_CASES = {Life: 76, LifeWithSecond: 28}
SAMPLE_WEIGHTS = {LifeWithSecond.PREFIX + phase: 3 for phase in MOVES}
DISCOVERIES = 3  # a point counts if each of these lives reaches it
TRIES_TO_FIRE = 5
JOB_BYTES = (300 + 150 * SHARD_COUNT) << 20  # of files
MEMORY_DISK = Path("/dev/shm")


class Sweep:
    def __init__(self, folder, options):
        self.folder, self.options = folder, options
        self.saved = {}
        self.ports = queue.SimpleQueue()
        for _ in range(options.jobs):
            self.ports.put([ports.free_port() for _ in range(3)])

    def find_points(self, script, lives):
        """{point: the calls that each life makes there at least}"""
        own = self.ports.get()
        found = [discover(script, self.folder / f"{script.PREFIX}life", own, self.saved)]
        for _ in range(lives - 1):
            found.append(discover(script, self.folder / "again", own))
            shutil.rmtree(self.folder / "again")
        self.ports.put(own)
        return {point: count for point in found[0] if (count := min(each.get(point, 0) for each in found))}

    def run_case(self, case):
        """Returns the outcome, or None if the fault did not fire. The number of calls varies with timing, so
        further tries aim at earlier ones."""
        for attempt in range(TRIES_TO_FIRE):
            try:
                return self._try(case._replace(nth=case.nth and max(case.nth >> attempt, 1)))
            except NotFired:
                continue
        return None

    def run_alone(self, case):
        """As the points were found. Under load a move can end before the write that was to fail."""
        return self.run_case(case) or self._fail(case, f"the fault did not fire in {2 * TRIES_TO_FIRE} lives")

    def _try(self, case):
        own, folder = self.ports.get(), Path(tempfile.mkdtemp(dir=self.folder))
        try:
            outcome = Trial(case, folder, own, self.saved).run()
            if self.options.verbose:
                print(f"{outcome} {case}\n", end="", flush=True)
            return outcome
        except AssertionError as error:
            if self.options.keep:
                shutil.copytree(folder, self.options.keep / str(case).replace("/", "-"), dirs_exist_ok=True,
                                ignore=shutil.ignore_patterns("data", "second", "killed", "kept"))
            return self._fail(case, error)
        finally:
            shutil.rmtree(folder)
            self.ports.put(own)

    @staticmethod
    def _fail(case, reason):
        program = f"KRONIKA_BIN={BINARY} " if "KRONIKA_BIN" in os.environ else ""
        shards = f"KRONIKA_TEST_SHARDS={SHARD_COUNT} " if SHARD_COUNT else ""
        script = Path(__file__).resolve().relative_to(ROOT)
        print(f"result: fail {case}: {reason}\n  repeat: {shards}{program}{script} {case}\n", end="", flush=True)
        return "failed"

    def choose_cases(self):
        patterns = self.options.cases
        if patterns and not set("*?[") & set("".join(patterns)):
            for script in {find_phase(name)[0] for name in patterns}:
                self.find_points(script, 1)
            return [cases.Case.parse(name) for name in patterns]
        chosen = []
        for script in LIVES:
            counts = self.find_points(script, DISCOVERIES)
            every = cases.all_cases(counts, SEED)
            print(f"the life with {'two directories' if script.HAS_SECOND else 'one directory'} has {len(counts)} points and "
                  f"{len(every)} cases; seed {SEED}", flush=True)
            if patterns:
                chosen += [case for case in every if any(fnmatch.fnmatchcase(str(case), pattern) for pattern in patterns)]
            else:
                chosen += cases.sample(every, SEED, SAMPLE_CASES[script], SAMPLE_WEIGHTS)
        return chosen

    def run(self):
        begin = time.monotonic()
        chosen = self.choose_cases()
        assert chosen, "no case matches"
        if self.options.list:
            print(*chosen, sep="\n")
            return True
        pool = ThreadPoolExecutor(self.options.jobs)
        try:
            in_parallel = list(pool.map(self.run_case, chosen))
        finally:
            pool.shutdown(cancel_futures=True)
        outcomes = Counter(outcome or self.run_alone(case) for case, outcome in zip(chosen, in_parallel, strict=True))
        cpu = sum(sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        counts = ", ".join(f"{outcomes[name]} {name}" for name in ("served", "offline", "exited", "stopped", "failed"))
        print(f"{len({case.point for case in chosen})} points, {len(chosen)} cases: {counts}; "
              f"{time.monotonic() - begin:.0f} s, {cpu:.0f} s of CPU")
        if not outcomes["failed"]:
            print("result: pass disk_sweep")
        return not outcomes["failed"]


def missing():
    if SANITIZED:
        return "the sweep's library cannot be preloaded into a sanitized broker"
    if "KRONIKA_PEER_TRANSPORT" in os.environ:
        return "the sweep's broker has no peers, so another transport changes nothing"
    return Kronika.missing() or (None if LIBRARY.exists() else f"{LIBRARY.relative_to(ROOT)} is not built")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", help="names of cases, or patterns as in a shell")
    parser.add_argument("--jobs", type=int, default=4, help="cases that run side by side")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="copy the logs and the trace of each failed case there")
    parser.add_argument("--list", action="store_true", help="only print the names of the cases")
    parser.add_argument("--verbose", action="store_true", help="print each case's outcome")
    options = parser.parse_args()
    if reason := missing():
        print(f"result: skip disk_sweep: {reason}")
        return 0
    in_memory = MEMORY_DISK.is_dir() and shutil.disk_usage(MEMORY_DISK).free >= (options.jobs + 1) * JOB_BYTES
    with tempfile.TemporaryDirectory(prefix="kronika-test-", dir=MEMORY_DISK if in_memory else None) as folder:
        return 0 if Sweep(Path(folder).resolve(), options).run() else 1


if __name__ == "__main__":
    sys.exit(main())
