"""The list of files that are older than their linter, each with the number of findings that it may keep.

The list never grows. No command adds a file or raises a number, and a checksum rejects edits by hand, without any need for git's history.
`--record` follows git's renames and drops deleted files.
"""

import functools
import hashlib
import subprocess

import records

TABLE = "older_files"
CHECKSUM = "(checksum)"
NOT_COUNTED = "-"


def checksum(table):
    return hashlib.sha256("".join(f"{name} {value}\n" for name, value in sorted(table.items())).encode()).hexdigest()


def read(tree):
    """{name: tolerated findings, or None if they have not been counted}"""
    table = records.read(tree, TABLE)
    if table and table.pop(CHECKSUM, None) != checksum(table):
        raise SystemExit(f"{records.FOLDER}/{TABLE}.txt was edited by hand. Restore it; after a move, run {records.command(TABLE)}")
    return {name: None if value == NOT_COUNTED else int(value) for name, value in table.items()}


def write(tree, older):
    table = {name: NOT_COUNTED if count is None else count for name, count in older.items()}
    records.write(tree, TABLE, table | {CHECKSUM: checksum(table)})


def lower(tree, counts):
    """Stores those of the {name: findings} that are a listed file's first count, or a lower one."""
    older = read(tree)
    lowered = {name: count for name, count in counts.items() if name in older and (older[name] is None or count < older[name])}
    if lowered:
        write(tree, older | lowered)


@functools.cache
def git(tree, *words):
    return subprocess.run(["git", *words], cwd=tree.root, capture_output=True, text=True, check=False).stdout.splitlines()


def renames(tree, *commits):
    return dict(line.split("\t")[1:] for line in git(tree, "diff", "-M", "-l0", "--diff-filter=R", "--name-status", *commits, "--"))


def current_name(tree, name):
    """Where a file is after its staged and committed moves; None if it was deleted."""
    seen = set()
    while name and name not in seen:
        if (tree.root / name).is_file():
            return name
        seen.add(name)
        moves = renames(tree, "HEAD")
        if name not in moves:
            for commit in git(tree, "log", "-1", "--format=%H", "--", name):
                moves = renames(tree, f"{commit}~", commit)
        name = moves.get(name)
    return None


def check(tree):
    for name in sorted(read(tree).keys() - set(tree.names)):
        yield f"{name}: listed as older than the lint, but moved or deleted: stage that change, then run {records.command(TABLE)}"


def record(tree):
    write(tree, {moved: count for name, count in read(tree).items() if (moved := current_name(tree, name))})
    return check(tree)
