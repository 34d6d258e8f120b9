"""The disk under the brokers: its own rate, and taking their segments out of the page cache."""

import mmap
import os
import time
from pathlib import Path

BLOCK_BYTES = 4 << 20
PROBE_BYTES = 1 << 30


def write_mb_per_s(folder: Path) -> float:
    """Of one writer that writes a new file past the page cache, and syncs it at the end."""
    path = folder / "probe"
    file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_DIRECT)
    try:
        path.unlink()
        with mmap.mmap(-1, BLOCK_BYTES) as block:  # aligned, as O_DIRECT needs it
            block.write(os.urandom(BLOCK_BYTES))
            begin = time.monotonic()
            written = sum(os.write(file, block) for _ in range(PROBE_BYTES // BLOCK_BYTES))
        os.fdatasync(file)
        return written / 1e6 / (time.monotonic() - begin)
    finally:
        os.close(file)


def evict(folder: Path, topic: str) -> None:
    """The page cache forgets those bytes of the topic's segments that are on the disk."""
    for path in folder.rglob(f"{topic}-[0-9]*/*.log"):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
