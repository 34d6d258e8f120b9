"""No heaps: files of a folder; functions, public functions and data members of a class; source files over which a class is spread.

Every declared function counts, however short, unless it is deleted or defaulted. What exceeds a limit is listed in heaps_exceptions.txt
with its exact size and the reason. `--record` lowers those sizes and removes exceptions that are no longer needed.
A struct that is a table, with one field for each key, has the size "any". Folders of tests have no limit.
The classes that wait to be split also have their sizes in a sealed table, so that their exceptions cannot be raised.
"""

import re
from collections import Counter

import older_files
import records
from classes import members
from sizes import functions
from tree import CODE

LIMITS = {"files": 40, "functions": 40, "public functions": 30, "data members": 30, "source files": 2}
EXCEPTIONS = "tests/tidy/heaps_exceptions.txt"
UNSPLIT = "unsplit_classes"

# One file for each API or decision: their number is not ours to choose.
LISTS = ("broker/kafka/api", "proto/kafka", "docs/decisions")

MEMBER = re.compile(r"((?:\w+::)*\w+)::(?:~?\w+|operator\S*)$")
EXCEPTION = re.compile(r"^(?P<what>[a-z ]+) of (?P<name>\S+): (?P<size>\d+), (?P<reason>\S.*)\n?", re.MULTILINE)
TABLE = re.compile(r"^(data members) of (\S+): any, \S", re.MULTILINE)


def measure(tree):
    """{(what, name): size}. A class is named "top folder:class"; of classes with one name, the largest counts."""
    folders = (name.rpartition("/")[0] for name in tree.names if not name.startswith("tests/"))
    sizes = Counter(("files", folder or ".") for folder in folders if folder not in LISTS)
    for name in tree.files(CODE):
        top, text = name.partition("/")[0], tree.text(name)
        for owner, counts in members(text):
            for what, count in counts.items():
                sizes[what, f"{top}:{owner}"] = max(count, sizes[what, f"{top}:{owner}"])
        if name.endswith(".cc"):
            defined = (MEMBER.search(header.partition("(")[0]) for *_, header in functions(text))
            sizes.update({("source files", f"{top}:{member[1]}") for member in defined if member})
    return sizes


def exceptions(tree):
    return tree.text(EXCEPTIONS) if EXCEPTIONS in tree.names else ""


def excesses(tree):
    tables = TABLE.findall(exceptions(tree))
    return {(what, name): size for (what, name), size in measure(tree).items() if size > LIMITS[what] and (what, name) not in tables}


def compare(tree, sizes):
    allowed = {(what, name): int(size) for what, name, size, _ in EXCEPTION.findall(exceptions(tree))}
    sealed = older_files.read(tree, UNSPLIT)
    for what, name in sorted({*sizes, *allowed}):
        size, limit = sizes.get((what, name), 0), allowed.get((what, name), LIMITS.get(what))
        if size > sealed.get(f"{what} of {name}", size):
            yield f"{what} of {name}: {size}; its exception may not rise: extract a responsibility first"
        elif size > limit:
            yield f"{what} of {name}: {size}, at most {limit}: split it by responsibility, or give the reason in {EXCEPTIONS}"
        elif size < limit:
            yield f"{what} of {name}: the exception for {limit} is stale: run {records.command('heaps')}"


def check(tree):
    return compare(tree, excesses(tree))


def record(tree):
    sizes = excesses(tree)

    def lowered(line):
        size = min(int(line["size"]), sizes.get((line["what"], line["name"]), 0))
        return f"{line['what']} of {line['name']}: {size}, {line['reason']}\n" if size else ""

    (tree.root / EXCEPTIONS).write_text(EXCEPTION.sub(lowered, tree.text(EXCEPTIONS)))
    if sealed := older_files.read(tree, UNSPLIT):
        now = {f"{what} of {name}": size for (what, name), size in sizes.items()}
        older_files.write(tree, {key: min(size, now[key]) for key, size in sealed.items() if key in now}, UNSPLIT)
    return compare(tree, sizes)
