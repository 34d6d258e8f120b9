"""Two lists of files that are older than a rule: than their linter, each with the findings that it may keep, and than vocabulary.py.

A list never grows. No command adds a file or raises a number, and a checksum rejects edits by hand, without any need for git's history.
`--record` follows git's renames and drops deleted files.
"""

import functools
import hashlib
import subprocess

import records

TABLE = "older_files"
VOCABULARY = "older_vocabulary"
CHECKSUM = "(checksum)"
NOT_COUNTED = "-"


def checksum(table):
    return hashlib.sha256("".join(f"{name} {value}\n" for name, value in sorted(table.items())).encode()).hexdigest()


def read(tree, which=TABLE):
    """{name: tolerated findings, or None if they have not been counted}"""
    table = records.read(tree, which)
    if table and table.pop(CHECKSUM, None) != checksum(table):
        raise SystemExit(f"{records.FOLDER}/{which}.txt was edited by hand. Restore it; after a move, run {records.command(TABLE)}")
    return {name: None if value == NOT_COUNTED else int(value) for name, value in table.items()}


def write(tree, older, which=TABLE):
    table = {name: NOT_COUNTED if count is None else count for name, count in older.items()}
    records.write(tree, which, table | {CHECKSUM: checksum(table)}, writer=TABLE)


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
    for name in sorted({*read(tree), *read(tree, VOCABULARY)} - set(tree.names)):
        yield f"{name}: listed as an older file, but moved or deleted: stage that change, then run {records.command(TABLE)}"


def record(tree):
    for which in (TABLE, VOCABULARY):
        write(tree, {moved: count for name, count in read(tree, which).items() if (moved := current_name(tree, name))}, which)
    return check(tree)
