#!/usr/bin/env python3.15
"""Runs checks over the repository, and prints each problem as file:line: what is wrong and why it matters.

Exit codes: 0 clean, 1 problems, 2 usage, 77 cannot be checked here (the reason is printed).
"""

import argparse
import importlib
import os
import sys
from pathlib import Path

from lint_cpp import Cpp
from lint_others import Go, JavaScript, Python, Shell
from tree import Tree

CHECKS = ("arrows", "sizes", "heaps", "words", "look", "citations", "private_names", "planted", "switches", "secrecy", "deletions",
          "links", "format", "clang", "older_files")
LINTERS = {linter.name: linter for linter in (Python, Shell, JavaScript, Go, Cpp)}
GROUPS = {"lint": ("older_files", *LINTERS)}


def run(name, tree, arguments):
    check = LINTERS[name](arguments.long, arguments.sample) if name in LINTERS else importlib.import_module(name)
    if hasattr(check, "skip") and (reason := check.skip(tree)):
        print(reason)
        return 77
    problems = 0
    for problem in check.record(tree) if arguments.record and hasattr(check, "record") else check.check(tree):
        print(problem, flush=True)
        problems += 1
    print(f"tidy {name}: {problems} problem(s) in {len(tree.names)} files", flush=True)
    return 1 if problems else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checks", nargs="+", choices=[*CHECKS, *LINTERS, *GROUPS], metavar="CHECK", help="%(choices)s (all linters)")
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parents[2], help="the repository to check")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--record", action="store_true", help="also cache passes and lower baselines; commit the files that change")
    mode.add_argument("--long", action="store_true", help="ignore recorded passes, and run the static analyzer")
    parser.add_argument("--sample", action="store_true", default=bool(os.environ.get("CI")),
                        help="also lint a sample of the files that have a pass, drawn from the commit id (default if CI is set)")
    arguments = parser.parse_args()
    tree = Tree(arguments.root.resolve())
    codes = [run(name, tree, arguments) for chosen in arguments.checks for name in GROUPS.get(chosen, (chosen,))]
    return 1 if 1 in codes else max(codes)


if __name__ == "__main__":
    sys.exit(main())
