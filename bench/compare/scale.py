"""One of three brokers is killed, misses records, and returns under a steady load; bench/scale.sh starts this.

The time runs from its start until `kronika cluster health` finds every replica in sync. What it writes is the kernel's count for its
process, less what the load makes a broker write in that time. The brokers share one disk.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import cluster
import processes
import systems
from process import run, wait_for

TOPIC, MANY, PARTITIONS = "orders", "many", 6
RECORD_BYTES = 1024
AWAY = 2
FILL_MB_PER_SECOND = 100
LOAD_SECONDS = 10


def command(brokers: systems.System, *words: str, check: bool = True) -> subprocess.CompletedProcess[str]:
    """Kronika's command line is the client of both systems."""
    done: subprocess.CompletedProcess[str] = run([cluster.BINARY, *words, "-b", brokers.bootstrap], 180, check)
    return done


def produce(brokers: systems.System, seconds: int, mb_per_second: float, *options: str, topic: str = TOPIC) -> dict[str, float]:
    done = command(brokers, "bench", "produce", "--topic", topic, "--seconds", str(seconds), "--value-bytes", str(RECORD_BYTES),
                   "--rate", str(int(mb_per_second * 1e6 / RECORD_BYTES)), "--format", "json", *options)
    figures: dict[str, float] = json.loads(done.stdout)
    return figures


def fill(brokers: systems.System, megabytes: float) -> float:
    """How many it became."""
    written = 0.0
    while written < megabytes:
        rate = min(FILL_MB_PER_SECOND, megabytes - written + 1)
        written += produce(brokers, 1, rate, "--batch-records", "64")["records"] * RECORD_BYTES / 1e6
    return written


def health(brokers: systems.System) -> str:
    told = command(brokers, "cluster", "health", "--expect-brokers", str(systems.BROKERS), check=False)
    return "" if told.returncode == 0 else told.stdout + told.stderr


def left_in_sync_replicas(brokers: systems.System) -> bool:
    """A broker that returns sooner counts as in sync from its first moment."""
    told = command(brokers, "topic", "describe", TOPIC, "--format", "json", check=False)
    return told.returncode == 0 and all(len(each["isr"]) < systems.BROKERS for each in json.loads(told.stdout)["partitions"])


def come_back(brokers: systems.System) -> tuple[float, int]:
    """Seconds until it is in sync, and the bytes that it wrote meanwhile."""
    began = time.monotonic()
    brokers.cluster.restart(AWAY)
    wait_for(lambda: not health(brokers), 1800, "the broker is in sync", 0.2)
    return time.monotonic() - began, processes.bytes_written([brokers.cluster.pid(AWAY)])


def measure(brokers: systems.System, gib: float, words: argparse.Namespace) -> str:
    brokers.create(TOPIC, PARTITIONS)
    if words.partitions:
        brokers.create(MANY, words.partitions)
        wait_for(lambda: not health(brokers), 600, "all partitions have leaders", 1)
    fill(brokers, gib * 2**30 / 1e6)
    os.sync()
    wrote = processes.bytes_written([brokers.cluster.pid(AWAY)])
    alone = produce(brokers, LOAD_SECONDS, words.load_mb)
    wrote_per_second = (processes.bytes_written([brokers.cluster.pid(AWAY)]) - wrote) / LOAD_SECONDS
    brokers.cluster.kill(AWAY)
    wait_for(lambda: left_in_sync_replicas(brokers), 120, "the broker has left the in-sync replicas", 0.5)
    missed = 0.0
    if words.partitions:
        few = 3 * words.partitions * RECORD_BYTES / 1e6
        missed += produce(brokers, LOAD_SECONDS, few / LOAD_SECONDS, topic=MANY)["records"] * RECORD_BYTES / 1e6
    missed += fill(brokers, words.missed_mb)
    os.sync()
    with ThreadPoolExecutor(1) as pool:
        back = pool.submit(come_back, brokers)
        p99 = 0.0
        while not back.done():
            p99 = max(p99, produce(brokers, LOAD_SECONDS, words.load_mb)["p99_ms"])
        seconds, written = back.result()
    times = (written - wrote_per_second * seconds) / 1e6 / missed
    return f"{brokers.name:8} {gib:6g} {missed:10.0f} {times:13.2f} {seconds:10.1f} {alone['p99_ms']:12.1f} {p99:13.1f}"


def main() -> None:
    parser = argparse.ArgumentParser(prog="scale.sh", description=__doc__)
    parser.add_argument("--gib", type=float, action="append", help="that each broker holds before; 1 and 10")
    parser.add_argument("--missed-mb", type=float, default=600, help="written while one is away")
    parser.add_argument("--load-mb", type=float, default=5, help="MB/s of the load")
    parser.add_argument("--partitions", type=int, default=0, help="so many more partitions miss three records each")
    parser.add_argument("--system", choices=("kronika", "kafka"), action="append", help="both")
    words = parser.parse_args()
    sizes = words.gib or [1, 10]
    if min(*sizes, words.missed_mb, words.load_mb) <= 0 or words.partitions < 0:
        parser.error("all numbers are above 0")
    print("system      GiB  missed MB  wrote/missed  in sync s  p99 ms alone  p99 ms during", flush=True)
    for gib in sizes:
        for name in words.system or ("kronika", "kafka"):
            with tempfile.TemporaryDirectory(prefix="kronika-bench-") as home, systems.of_name(name)(Path(home)) as brokers:
                print(measure(brokers, gib, words), flush=True)


if __name__ == "__main__":
    main()
