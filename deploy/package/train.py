"""Loads three brokers of the instrumented program KRONIKA_BIN on free ports of 127.0.0.1; they write their counts when they stop.

The client is `kronika bench`, so packaging needs no further library, and the program is not fitted to the client of bench/run.sh.
"""

import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
from cluster import BINARY, Kronika

BROKERS = 3
# By topic: its partitions, and how it is written. The rates keep the data below 2 GB on any machine.
LOADS = {
    "large": (6, "--batch-records 60 --rate 50000"),
    "small": (64, "--batch-records 3 --rate 20000 --producers 2"),
    "plain": (32, "--batch-records 4 --rate 40000 --value-bytes 200 --plain"),
    "single": (1, "--batch-records 1 --rate 5000 --outstanding 1"),
    "compressed": (6, "--batch-records 100 --rate 50000 --value-bytes 100 --compression lz4"),
}


def train(folder: str) -> None:
    cluster = Kronika(BROKERS, {}, folder)

    def command(words: str) -> None:
        # The client's own counts go into the folder, and away with it.
        cluster.command(*words.split(), seconds=120, environment={"GCOV_PREFIX": folder})

    try:
        cluster.start()
        for topic, (partitions, options) in LOADS.items():
            command(f"topic create {topic} -p {partitions} -r {BROKERS}")
            command(f"bench produce --topic {topic} --seconds 5 {options}")
            command(f"bench consume --topic {topic}")
        loaded = time.time()
    finally:
        cluster.stop()
    if any(cluster.exit_code(broker) != 0 for broker in range(BROKERS)):
        sys.exit(f"{cluster.logs()}train: a broker did not stop cleanly, so its counts are missing")
    if not any(counts.stat().st_mtime > loaded for counts in BINARY.parent.rglob("*.gcda")):
        sys.exit(f"{cluster.logs()}train: no broker wrote counts. {BINARY} is not instrumented")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="kronika-train-") as scratch:
        train(scratch)
