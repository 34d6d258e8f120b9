"""Finds GoogleTest programs by their ctest labels, and runs the cases that reach a mutant."""

import json
import os
import re
import signal
import subprocess
import tempfile
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

COVERAGE_SECONDS_MAX = 1800
# A mutant may crash, or allocate in an endless loop.
RESOURCE_LIMITS = ("prlimit", "--core=0", f"--data={4 << 30}")
STARTED = re.compile(r"\[ RUN      \] (\S+)")
FAILED = re.compile(r"\[  FAILED  \] (\S+\.[^\s,]+)")


@dataclass(frozen=True, order=True)
class Suite:
    program: str
    arguments: tuple
    directory: str
    environment: tuple

    def run(self, variables, seconds, cases=()):
        """The exit code, None after a timeout, and the output. With `cases` it runs only those, up to the first failure."""
        with tempfile.TemporaryDirectory() as folder:
            flags, log = Path(folder, "flags"), Path(folder, "log")
            flags.write_text(f"--gtest_filter={':'.join(cases)}\n--gtest_fail_fast\n" if cases else "")
            # With REWRITE, a script test would store a mutant's output as the expected one.
            environment = {name: value for name, value in os.environ.items() if not name.startswith(("GTEST_", "REWRITE"))}
            environment |= dict(each.split("=", 1) for each in self.environment) | variables | {"TMPDIR": folder}
            with log.open("wb") as out:
                process = subprocess.Popen([*RESOURCE_LIMITS, self.program, *self.arguments, f"--gtest_flagfile={flags}"], env=environment,
                                           cwd=self.directory, stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True)
            try:
                code = process.wait(seconds)
            except subprocess.TimeoutExpired:
                code = None
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()
            return code, log.read_text(errors="replace")

    def coverage(self):
        """{mutant's number: {case: seconds}} of the passing cases in which the mutant would change a condition's value."""
        reached = defaultdict(dict)
        # The linker leaves out a library's units that the program does not use.
        if b"kronika8mutation6Switch" not in Path(self.program).read_bytes():
            return reached
        with tempfile.NamedTemporaryFile("r") as file:
            code, output = self.run({"KRONIKA_MUTANT_COVERAGE": file.name}, COVERAGE_SECONDS_MAX)
            if code not in (0, 1):
                raise SystemExit(f"{self.program} crashes or hangs without a mutant:\n{output[-2000:]}")
            for case in sorted(set(FAILED.findall(output))):
                print(f"ignoring {case}, which fails without a mutant", flush=True)
            for case, milliseconds, *numbers in map(str.split, file):
                for number in numbers:
                    reached[int(number)][case] = int(milliseconds) / 1000
        return reached

    def detect(self, number, cases, grace_seconds):
        """Which of the {case: seconds} notices the mutant, and how; None if all pass."""
        cases = dict(cases)
        while cases:
            seconds = grace_seconds + 5 * sum(cases.values())
            code, output = self.run({"KRONIKA_MUTANT": str(number)}, seconds, cases)
            if code == 0:
                break
            case = (FAILED.findall(output) or STARTED.findall(output) or list(cases))[-1]
            if self.run({}, seconds, [case])[0] == 0:
                return f"{case} {'times out' if code is None else 'fails' if code == 1 else 'crashes'}"
            print(f"ignoring {case}, which fails without a mutant when it runs alone", flush=True)
            del cases[case]
        return None


def discover(build, labels):
    """The short form's tests with one of the labels. The shards of a program become one suite."""
    listing = subprocess.check_output(["ctest", "--show-only=json-v1", "-L", f"^({labels})$", "-LE", "^long$"], cwd=build)
    suites = set()
    for test in json.loads(listing)["tests"]:
        if "command" not in test:
            raise SystemExit(f"the test {test['name']} has not been built in {build}")
        properties = {each["name"]: each["value"] for each in test["properties"]}
        environment = tuple(each for each in properties.get("ENVIRONMENT", ()) if not re.match(r"GTEST_\w*SHARD", each))
        program, *arguments = test["command"]  # A shard is started through a symbolic link.
        suites.add(Suite(os.path.realpath(program), tuple(arguments), properties["WORKING_DIRECTORY"], environment))
    return sorted(suites)
