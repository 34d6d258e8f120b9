"""What is new for the linters and for the check by clang: what has changed since one commit, committed or not.

Both take seconds a file. When the layer `tidy` or `lint` nears its budget, move SINCE to a commit of main on which both have passed.
"""

import re
import subprocess

SINCE = "27568b41"
HUNK = re.compile(r"@@ \S+ \+(\d+)(?:,(\d+))? @@")


def git(tree, *words):
    return subprocess.run(["git", *words], cwd=tree.root, capture_output=True, text=True, errors="replace", check=False)


def unknown(tree):
    """Why new lines cannot be told from old ones; None when they can."""
    return f"this copy of the repository lacks the commit {SINCE}" if git(tree, "cat-file", "-e", SINCE).returncode else None


def untracked(tree, *patterns):
    return git(tree, "ls-files", "--others", "--exclude-standard", "--", *patterns).stdout.splitlines()


def changed_files(tree):
    """The names of the files that are new, deleted or different, if only by a removed line."""
    return {*git(tree, "diff", "--name-only", "--no-renames", SINCE, "--").stdout.splitlines(), *untracked(tree)}


def new_lines(tree, suffixes):
    """{name: the numbers of its new lines}, of the files that have some."""
    patterns = [f"*{suffix}" for suffix in suffixes]
    found, name = {}, None
    for line in git(tree, "diff", "--unified=0", "--no-prefix", "--no-color", "--no-ext-diff", SINCE, "--", *patterns).stdout.splitlines():
        if line.startswith("+++ "):
            name = line[4:]
        elif (hunk := HUNK.match(line)) and hunk[2] != "0":
            found.setdefault(name, set()).update(range(int(hunk[1]), int(hunk[1]) + int(hunk[2] or 1)))
    for name in untracked(tree, *patterns):
        found[name] = set(range(1, len(tree.lines(name)) + 1))
    return found
