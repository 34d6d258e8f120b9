"""The cases of the sweep: which call fails where, when, with which error and for how long.

A point is a kind of call, in a place (places.cc), in a phase of the life. A case's name says all that is needed to repeat it:

    checkpoint/store.log/sync/ENOSPC/once-2     the second such call since the phase began fails
    checkpoint/store.log/sync/ENOSPC/lasting    the first one fails, and then every sync in the store for LASTING_SECONDS
    two_move_in/second.copy/write/EIO/once-1    a phase of the life with two directories
"""

import hashlib
from collections import Counter
from typing import NamedTuple

LASTING_SECONDS = 2.5  # the broker repeats a call after a second at most, so it meets the fault again
CHANGING = ("EIO", "ENOSPC", "EDQUOT", "EROFS")
# What the kernel can answer to each call. A file system that copies on write needs room even to remove a file.
ERRORS = {
    "create": (*CHANGING, "EMFILE"), "open": ("EIO", "EROFS", "EMFILE"), "open_to_read": ("EIO", "EMFILE"),
    **dict.fromkeys(("write", "truncate", "fallocate", "mkdir", "rename", "unlink"), CHANGING),
    **dict.fromkeys(("sync", "sync_directory", "syncfs", "sync_range_start", "sync_range_wait"), CHANGING),
    **dict.fromkeys(("read", "list", "stat", "space"), ("EIO",)),
}
# These are few, and are steps of procedures that may break at any one of them.
NAMING_CALLS = ("mkdir", "rename", "unlink", "sync_directory")


class Point(NamedTuple):
    phase: str
    place: str
    call: str


class Case(NamedTuple):
    point: Point
    error: str
    nth: int  # 0: lasting

    def __str__(self):
        return "/".join((*self.point, self.error, f"once-{self.nth}" if self.nth else "lasting"))

    @classmethod
    def parse(cls, name):
        *point, error, mode = name.split("/")
        return cls(Point(*point), error, 0 if mode == "lasting" else int(mode.removeprefix("once-")))


def count_calls(trace):
    """{point: how often it was reached}"""
    counts, phase = Counter(), None
    for call, place, *_ in trace:
        if call == "phase":
            phase = place
        else:
            counts[Point(phase, place, call)] += 1
    return counts


def draw(seed, *what):
    """A number that depends on nothing else, so that one point more or less leaves the other draws as they are."""
    return int.from_bytes(hashlib.sha256(repr((seed, *what)).encode()).digest()[:8])


def all_cases(counts, seed):
    """The seed chooses which of a point's calls fails once. EIO strikes each of NAMING_CALLS in turn."""
    def choices(point, error):
        if error == "EIO" and point.call in NAMING_CALLS:
            return range(counts[point] + 1)
        return 0, 1 + draw(seed, *point, error) % counts[point]
    return [Case(point, error, nth) for point in counts for error in ERRORS[point.call] for nth in choices(point, error)]


def sample(cases, seed, size, weights):
    """Takes from each phase in turn: most points belong to the starts. A phase in `weights` gives that many cases in a turn."""
    turn, taken = {}, Counter()
    for case in sorted(cases, key=lambda case: draw(seed, *case.point, case.error, case.nth == 0)):
        turn[case] = taken[case.point.phase] // weights.get(case.point.phase, 1)
        taken[case.point.phase] += 1
    return sorted(turn, key=turn.get)[:size]
