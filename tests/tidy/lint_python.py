"""ruff finds nothing in new lines of Python, nor does `mypy --strict` in those outside tests/."""

import os
import re
import subprocess
from pathlib import Path

import changes

PROGRAMS = Path.home() / ".cache" / "kronika-clients" / "linters" / "bin"
TOLD = re.compile(r"^(?P<file>[^\s:]+):(?P<number>\d+):.*$", re.MULTILINE)


def skip(tree):
    return changes.unknown(tree) if (PROGRAMS / "mypy").exists() else "not installed: ruff and mypy (tests/fetch.sh says why)"


def findings(tree, new, program, *words):
    done = subprocess.run([PROGRAMS / program, *words], cwd=tree.root, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1):
        yield f"{program} ended with {done.returncode}: {done.stdout}{done.stderr}"
    yield from (told[0] for told in TOLD.finditer(done.stdout) if int(told["number"]) in new.get(told["file"], ()))


def check(tree):
    new = changes.new_lines(tree, (".py",))
    yield from findings(tree, new, "ruff", "check", "--no-cache", "--output-format=concise", *new)
    for name in new:
        if not name.startswith("tests/"):  # Older modules, which new code calls, have no annotations.
            yield from findings(tree, new, "mypy", "--strict", "--allow-untyped-calls", "--ignore-missing-imports",
                                f"--cache-dir={os.devnull}", name)
