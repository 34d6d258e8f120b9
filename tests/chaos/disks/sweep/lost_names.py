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
        elif call == "syncfs" and error == "0":
            unsynced.clear()
        elif call == "sync_directory":
            covered = unsynced.pop(PurePosixPath(path), [])
            if error != "0":
                lost.update(covered)
                failed.add(PurePosixPath(path))
    lost.update(index for directory in failed for index in unsynced.get(directory, []))
    last_kept = {name: index for index, change in enumerate(changes) if index not in lost for name in (change.path, change.source) if name}
    return [changes[index] for index in sorted(lost)
            if all(last_kept.get(name, -1) < index for name in (changes[index].path, changes[index].source))]


def undo(changes, data, kept):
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
