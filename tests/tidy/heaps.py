"""No heaps: files of a folder, functions of a class, and source files over which a class is spread."""

import re
from collections import Counter, defaultdict

from sizes import functions

FILES_MAX = 40
FUNCTIONS_MAX = 40
SOURCES_MAX = 2

# One file for each API, decision or script: their number is not ours to choose.
LISTS = ("broker/kafka/api", "proto/kafka", "docs/decisions", "tests/scripts/raft/cases")

MEMBER = re.compile(r"((?:\w+::)*\w+)::(?:~?\w+|operator\S*)$")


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
    for name, sources in sorted(classes(tree).items()):
        for what, size, limit in (("functions", sources.total(), FUNCTIONS_MAX), ("source files", len(sources), SOURCES_MAX)):
            if size > limit:
                yield f"{what} of {name}: {size}, at most {limit}: give a part of it a class of its own"
