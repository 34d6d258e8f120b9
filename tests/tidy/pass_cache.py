"""The linters' passes on this machine, which `check.py lint --record` writes, and what stands in for them where there are none."""

import json
import os
from pathlib import Path

from older_files import git

# What counts as changed unless KRONIKA_LINT_BASE names a commit.
DEFAULT_BASE = "HEAD~20"


def path_of(linter):
    return Path(os.environ.get("KRONIKA_LINT_CACHE", Path.home() / ".cache" / "kronika-lint")) / f"{linter}.json"


def read(linter):
    """{name: digest}"""
    return json.loads(path_of(linter).read_text()) if path_of(linter).exists() else {}


def write(linter, passes):
    """Replaces the file atomically, so that an interrupted run leaves a valid one."""
    new = path_of(linter).with_suffix(f".{os.getpid()}")
    new.parent.mkdir(parents=True, exist_ok=True)
    new.write_text(json.dumps(passes))
    new.replace(path_of(linter))


def changed_files(tree):
    """Those that differ from the base, committed or not; all, if the history does not reach it."""
    for base in filter(None, (os.environ.get("KRONIKA_LINT_BASE"), DEFAULT_BASE)):
        if git(tree, "rev-parse", "--verify", "--quiet", f"{base}^{{commit}}"):
            return {*git(tree, "diff", "--name-only", base, "--"), *git(tree, "ls-files", "--others", "--exclude-standard")}
    return set(tree.names)
