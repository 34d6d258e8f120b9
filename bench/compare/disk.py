"""The disk under the brokers: its own rate, and taking their segments out of the page cache."""

import mmap
import os
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

BLOCK_BYTES = 4 << 20
PROBE_BYTES = 2 << 30
WRITERS = 8  # one alone leaves the device idle between its writes


def write_direct(path: Path, block: mmap.mmap) -> int:
    file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_DIRECT)
    try:
        written = sum(os.write(file, block) for _ in range(PROBE_BYTES // BLOCK_BYTES // WRITERS))
        os.fdatasync(file)
        return written
    finally:
        os.close(file)


def write_mb_per_s(folder: Path) -> float:
    """Of writers side by side, each of which writes a new file past the page cache, and syncs it at the end."""
    with tempfile.TemporaryDirectory(dir=folder) as probes, mmap.mmap(-1, BLOCK_BYTES) as block, ThreadPoolExecutor(WRITERS) as pool:
        block.write(os.urandom(BLOCK_BYTES))  # a mapping is aligned, as O_DIRECT needs it
        begin = time.monotonic()
        written = sum(pool.map(lambda writer: write_direct(Path(probes) / str(writer), block), range(WRITERS)))
        return written / 1e6 / (time.monotonic() - begin)


def evict(folder: Path, topic: str) -> None:
    """The page cache forgets those bytes of the topic's segments that are on the disk."""
    for path in folder.rglob(f"{topic}-[0-9]*/*.log"):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
