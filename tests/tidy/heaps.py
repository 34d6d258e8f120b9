"""No heaps: files of a folder, functions of a class, and source files over which a class is spread.

What is above a limit today is listed with its size, and may only shrink. Lower its number with it, and take it out at the limit.
"""

import re
from collections import Counter, defaultdict

from sizes import functions

FILES_MAX = 40
FUNCTIONS_MAX = 40
SOURCES_MAX = 2

# One file for each API, decision or script: their number is not ours to choose.
LISTS = ("broker/kafka/api", "proto/kafka", "docs/decisions", "tests/scripts/raft/cases")
LARGE_FOLDERS = {"tests/chaos": 49, "tests/clients": 72, "tests/support": 48}
# (functions outside the header, source files)
LARGE_CLASSES = {
    "broker:Broker": (47, 3),
    "broker:BrokerSource": (13, 4),
    "broker:ConsumerGroup": (38, 3),
    "broker:Coordinator": (76, 5),
    "broker:Leader": (37, 4),
    "broker:Replica": (70, 7),
    "broker:Replicas": (46, 7),
    "raft:Group": (46, 3),
    "raft:GroupManager": (94, 6),
    "raft:Node": (41, 5),
    "raft:Node::Impl": (73, 9),
    "tests:ScriptCluster": (56, 2),
    "wal:Journal": (20, 4),
    "wal:Journal::Impl": (32, 4),
    "wal:LogCore": (48, 7),
    "wal:PartitionLog": (41, 6),
}

MEMBER = re.compile(r"((?:\w+::)*\w+)::(?:~?\w+|operator\S*)$")


def classes(tree):
    """{"top folder:class": its functions in each source file}"""
    found = defaultdict(Counter)
    for name in tree.files((".cc",)):
        for _, _, _, header in functions(tree.text(name)):
            if member := MEMBER.search(header.partition("(")[0]):
                found[f"{name.partition('/')[0]}:{member[1]}"][name] += 1
    return found


def held_to(subject, size, listed, limit, advice):
    """Yields what is wrong with a size. `listed`: what it may be above the limit; None: nothing."""
    if size > max(limit, listed or 0):
        yield f"{subject}: {size}, at most {max(limit, listed or 0)}: {advice}"
    elif listed is not None and listed > max(limit, size):
        yield f"{subject}: {size} now: lower its number in tests/tidy/heaps.py"


def check(tree):
    for folder, files in sorted(Counter(name.rpartition("/")[0] for name in tree.names).items()):
        if folder not in LISTS:
            yield from held_to(f"files of {folder}", files, LARGE_FOLDERS.get(folder), FILES_MAX, "give a part of them a folder")
    for name, sources in sorted(classes(tree).items()):
        listed_functions, listed_sources = LARGE_CLASSES.get(name, (None, None))
        advice = "give a part of it a class of its own"
        yield from held_to(f"functions of {name}", sources.total(), listed_functions, FUNCTIONS_MAX, advice)
        yield from held_to(f"source files of {name}", len(sources), listed_sources, SOURCES_MAX, advice)
