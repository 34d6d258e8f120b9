"""No heaps: files of a folder, functions of a class, and source files over which a class is spread.

A function of one line inside its class's body, as accessors are, does not count.
"""

import re
from collections import Counter, defaultdict

from sizes import functions
from tree import blank

FILES_MAX = 40
FUNCTIONS_MAX = 40
SOURCES_MAX = 2

# One file for each API, decision or script: their number is not ours to choose.
LISTS = ("broker/kafka/api", "proto/kafka", "docs/decisions", "tests/scripts/raft/cases")

MEMBER = re.compile(r"((?:\w+::)*\w+)::(?:~?\w+|operator\S*)$")
# From a class's head to the brace in the same column; clang-format puts it there.
BODY = re.compile(r"^(?=( *)(?:class|struct) ([\w:]+)[^;{()]*\{ *\n(.*?)^\1\})", re.MULTILINE | re.DOTALL)


def in_bodies(tree):
    """{"top folder:class": the functions that its body defines}; of classes with one name, the largest."""
    found = Counter()
    for name in tree.files((".cc", ".h")):
        for _, owner, body in BODY.findall(blank(tree.text(name))):
            found |= {f"{name.partition('/')[0]}:{owner}": sum(lines > 1 for _, lines, _, _ in functions(body))}
    return found


def classes(tree):
    """{"top folder:class": its functions in each source file}"""
    found = defaultdict(Counter)
    for name in tree.files((".cc",)):
        for _, _, _, header in functions(tree.text(name)):
            if member := MEMBER.search(header.partition("(")[0]):
                found[f"{name.partition('/')[0]}:{member[1]}"][name] += 1
    return found


def check(tree):
    for folder, files in sorted(Counter(name.rpartition("/")[0] for name in tree.names).items()):
        if folder not in LISTS and files > FILES_MAX:
            yield f"files of {folder}: {files}, at most {FILES_MAX}: give a part of them a folder"
    inside, outside = in_bodies(tree), classes(tree)
    for name in sorted({*inside, *outside}):
        count = inside[name] + outside[name].total()
        for what, size, limit in (("functions", count, FUNCTIONS_MAX), ("source files", len(outside[name]), SOURCES_MAX)):
            if size > limit:
                yield f"{what} of {name}: {size}, at most {limit}: give a part of it a class of its own"
