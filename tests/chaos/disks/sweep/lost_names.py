"""What a power cut does after a failed sync of a directory: the names that this sync should have made durable are as before.

Linux keeps showing such names while it runs, so they are undone when the broker has ended, by the trace of faulty_disk.h. Changes after
the failed sync are lost too, unless a good sync followed. A good sync brings back nothing that a failed one has lost.
"""

import os
import shutil
from pathlib import PurePosixPath
from typing import NamedTuple


class Change(NamedTuple):
    path: str
    kind: str  # made, removed or renamed
    kept: str = "-"  # the file that had this name before
    source: str = ""  # of a rename


def directory_of(path):
    return PurePosixPath(path).parent


def is_in_second(path):
    return str(path).startswith("../second")


def renamed(path, change):
    """The name that a path has after a rename of it or of a directory above it."""
    path = PurePosixPath(path)
    return change.path / path.relative_to(change.source) if path.is_relative_to(change.source) else path


def follow(change, later):
    """The same change, named as after a later one, which may have renamed its directory."""
    if later.kind != "renamed" or not directory_of(change.path).is_relative_to(later.source):
        return change
    return change._replace(path=str(renamed(change.path, later)), source=change.source and str(renamed(change.source, later)))


def lost_changes(trace):
    """Oldest first. A change is left out if a later one that is not lost has touched the same name."""
    changes, unsynced, lost, failed = [], {}, set(), set()
    for call, *rest in trace:
        if call == "phase":
            continue
        _, error, path, *change = rest
        if change:
            unsynced.setdefault(directory_of(path), []).append(len(changes))
            changes.append(Change(path, *change))
            if changes[-1].kind == "renamed":
                for directory in [each for each in unsynced if each.is_relative_to(changes[-1].source)]:
                    unsynced.setdefault(renamed(directory, changes[-1]), []).extend(unsynced.pop(directory))
                failed = {renamed(directory, changes[-1]) for directory in failed}
        elif call == "syncfs" and error == "0":
            unsynced = {directory: each for directory, each in unsynced.items() if is_in_second(directory) != is_in_second(path)}
        elif call == "sync_directory":
            covered = unsynced.pop(PurePosixPath(path), [])
            if error != "0":
                lost.update(covered)
                failed.add(PurePosixPath(path))
    lost.update(index for directory in failed for index in unsynced.get(directory, []))
    undone = []
    for index in sorted(lost):
        change = changes[index]
        for later in (each for number, each in enumerate(changes) if number > index and number not in lost):
            if {change.path, change.source} & {later.path, later.source} - {""}:
                break
            change = follow(change, later)
        else:
            undone.append(change)
    return undone


def undo(changes, data, kept):
    """`data` is the first data directory, to which the paths of the second are relative too."""
    for change in reversed(changes):
        path = data / change.path
        if not path.parent.is_dir():
            continue
        if change.kind == "made" and path.is_dir():
            shutil.rmtree(path)
        elif change.kind == "made":
            path.unlink(missing_ok=True)
        elif change.kind == "renamed" and path.exists():
            os.rename(path, data / change.source)
        elif change.kind == "removed" and change.kept == "-":
            path.mkdir(exist_ok=True)
        if change.kept != "-":
            shutil.copyfile(kept / change.kept, path)
