"""One of three brokers is killed, misses records, and returns under a steady load; bench/run.sh starts this.

The time runs from its start until `kronika cluster health` finds every replica in sync. What it writes is the kernel's count for its
process, less what the load makes a broker write in that time. The brokers share one disk, so the load also feels the broker's start:
its p99 is told apart until the broker listens for clients, and from then on.
"""

import argparse
import contextlib
import functools
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import cluster
import processes
import surroundings
import systems
from process import run, wait_for

TOPIC, MANY, PARTITIONS = "orders", "many", 6
PARTITIONS_A_REQUEST = 2500  # Kafka refuses 10,000, and takes long over half as many
RECORD_BYTES = 1024
AWAY = 2
FILL_MB_PER_SECOND = 100
LOAD_SECONDS, START_LOAD_SECONDS = 10, 2
# With its own fixed buffers a link with 50 ms each way carries 1 MB/s.
KAFKA_OVER_SLOW_LINKS = ("socket.send.buffer.bytes=-1", "socket.receive.buffer.bytes=-1", "replica.socket.receive.buffer.bytes=-1")

Delay = Callable[[], contextlib.AbstractContextManager[None]]


@dataclass(frozen=True)
class Row:
    gib: float
    partitions: int = 0
    disk_percent: float = 0
    delay_ms: float = 0

    def __str__(self) -> str:
        parts = ((self.gib, "{:g} GiB"), (self.partitions, "{:,} partitions"), (self.disk_percent, "disk {:g} % full"),
                 (self.delay_ms, "link with {:g} ms of delay"))
        return ", ".join(text.format(number) for number, text in parts if number)


ROWS = [Row(1), Row(10), Row(1, disk_percent=80), Row(1, delay_ms=50), Row(1, partitions=10_000)]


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
    return "" if told.returncode == 0 and "is catching up" not in told.stdout else told.stdout + told.stderr


def create_many(brokers: systems.System, partitions: int) -> None:
    brokers.create(MANY, min(partitions, PARTITIONS_A_REQUEST))
    for count in range(PARTITIONS_A_REQUEST, partitions, PARTITIONS_A_REQUEST):
        wait_for(lambda: not health(brokers), 600, "all partitions have leaders", 1)
        command(brokers, "topic", "add-partitions", MANY, "--partitions", str(min(partitions, count + PARTITIONS_A_REQUEST)))
    wait_for(lambda: not health(brokers), 600, "all partitions have leaders", 1)


def left_in_sync_replicas(brokers: systems.System, topic: str = TOPIC) -> bool:
    """A broker that returns sooner counts as in sync from its first moment."""
    told = command(brokers, "topic", "describe", topic, "--format", "json", check=False)
    return told.returncode == 0 and all(len(each["isr"]) < systems.BROKERS for each in json.loads(told.stdout)["partitions"])


def listens(brokers: systems.System) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", brokers.cluster.port(AWAY))) == 0


def come_back(brokers: systems.System) -> tuple[float, int]:
    """Seconds until it is in sync, and the bytes that it wrote meanwhile."""
    began = time.monotonic()
    brokers.cluster.restart(AWAY)
    wait_for(lambda: not health(brokers), 1800, "the broker is in sync", 0.2)
    return time.monotonic() - began, processes.bytes_written([brokers.cluster.pid(AWAY)])


def restart_the_others(brokers: systems.System) -> None:
    """Else Kronika's leaders have a partition's last few records in memory, and need no install for them."""
    others = [broker for broker in range(systems.BROKERS) if broker != AWAY]
    for broker in others:
        brokers.cluster.kill(broker)
    for broker in others:
        brokers.cluster.restart(broker)

    def all_led() -> bool:
        told = command(brokers, "cluster", "health", "--format", "json", check=False).stdout
        return bool(told) and "cannot be written" not in told
    wait_for(all_led, 600, "all partitions have leaders again", 1)
    for topic in (TOPIC, MANY):
        wait_for(functools.partial(left_in_sync_replicas, brokers, topic), 120, "the new leaders miss the broker, too", 1)


def miss_records(brokers: systems.System, row: Row, megabytes: float) -> float:
    """How many megabytes it became."""
    brokers.cluster.kill(AWAY)
    wait_for(lambda: left_in_sync_replicas(brokers), 120, "the broker has left the in-sync replicas", 0.5)
    missed = 0.0
    if row.partitions:
        few = 3 * row.partitions * RECORD_BYTES / 1e6
        written = produce(brokers, LOAD_SECONDS, few / LOAD_SECONDS, "--batch-records", "1", "--outstanding", "1024", topic=MANY)
        missed += written["records"] * RECORD_BYTES / 1e6
    missed += fill(brokers, megabytes)
    if row.partitions:
        restart_the_others(brokers)
    return missed


def measure(brokers: systems.System, row: Row, words: argparse.Namespace, delayed: Delay) -> str:
    def load(seconds: int = LOAD_SECONDS) -> float:
        """Its p99. A producer needs larger batches for the same rate over a slow link."""
        return produce(brokers, seconds, words.load_mb, "--batch-records", "128" if row.delay_ms else "16")["p99_ms"]

    brokers.create(TOPIC, PARTITIONS)
    if row.partitions:
        create_many(brokers, row.partitions)
    fill(brokers, row.gib * 2**30 / 1e6)
    os.sync()
    with delayed():
        if row.delay_ms:
            load()  # TCP learns of the delay
        wrote, began = processes.bytes_written([brokers.cluster.pid(AWAY)]), time.monotonic()
        alone = load()
        wrote_per_second = (processes.bytes_written([brokers.cluster.pid(AWAY)]) - wrote) / (time.monotonic() - began)
    missed = miss_records(brokers, row, words.missed_mb)
    if row.disk_percent:
        surroundings.fill_disk(brokers.cluster.data(AWAY).parent, row.disk_percent)
    os.sync()
    with delayed(), ThreadPoolExecutor(1) as pool:
        if row.delay_ms:
            load()
        back = pool.submit(come_back, brokers)
        starting = load(START_LOAD_SECONDS)
        while not back.done() and not listens(brokers):
            starting = max(starting, load(START_LOAD_SECONDS))
        copying = load()
        while not back.done():
            copying = max(copying, load())
        seconds, written = back.result()
    times = (written - wrote_per_second * seconds) / 1e6 / missed
    installs = f"{brokers.cluster.metric(AWAY, 'kronika_installs_received_total'):.0f}" if brokers.name == "kronika" else "-"
    p99s = f"{alone:13.1f} {starting:9.1f} {copying:12.1f}"
    return f"{brokers.name:8} {missed:10.0f} {times:13.2f} {installs:>9} {seconds:10.1f} {p99s}  {row}"


def disk_bytes(row: Row, words: argparse.Namespace) -> int:
    """What is free has to hold the missed records, the load and the broker's reserve; what is stored, a journal and a load."""
    stored, free = (row.gib + 0.75) * 2**30, 1.25 * words.missed_mb * 1e6 + 1.5 * 2**30
    return int(100 * max(stored / row.disk_percent, free / (100 - row.disk_percent)))


def run_row(name: str, row: Row, words: argparse.Namespace) -> str:
    with contextlib.ExitStack() as stack:
        delayed: Delay = contextlib.nullcontext
        if row.delay_ms:
            delayed = stack.enter_context(surroundings.SlowLoopback(row.delay_ms)).delayed
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kronika-bench-")))
        brokers = systems.of_name(name)(home)
        if row.disk_percent:
            stack.enter_context(surroundings.small_disk(brokers.cluster.data(AWAY).parent, disk_bytes(row, words), home / "disk"))
        if name == "kafka" and row.delay_ms:
            brokers.cluster.PROPERTIES = KAFKA_OVER_SLOW_LINKS
        return measure(stack.enter_context(brokers), row, words, delayed)


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh scale", description=__doc__)
    parser.add_argument("--gib", type=float, action="append", help="that each broker holds before")
    parser.add_argument("--partitions", type=int, default=0, help="so many more partitions miss three records each")
    parser.add_argument("--disk-percent", type=float, default=0, help="its disk is so full when it returns; needs root")
    parser.add_argument("--delay-ms", type=float, default=0, help="each way, between all brokers and their client; needs root")
    parser.add_argument("--missed-mb", type=float, default=600, help="written while one is away")
    parser.add_argument("--load-mb", type=float, default=5, help="MB/s of the load")
    parser.add_argument("--system", choices=("kronika", "kafka"), action="append", help="both")
    words = parser.parse_args()
    sizes, conditions = words.gib or [1], (words.partitions, words.disk_percent, words.delay_ms)
    if min(*sizes, words.missed_mb, words.load_mb) <= 0 or min(conditions) < 0 or words.disk_percent >= 100:
        parser.error("all numbers are above 0, and a disk is less than 100 % full")
    rows = [Row(gib, *conditions) for gib in sizes] if words.gib or any(conditions) else ROWS
    print("system    missed MB  wrote/missed  installs  in sync s  p99 ms alone  starting  catching up  row", flush=True)
    for row in rows:
        if (row.disk_percent or row.delay_ms) and os.geteuid() != 0:
            print(f"only root can measure the row '{row}'", flush=True)
            continue
        for name in words.system or ("kronika", "kafka"):
            # A thread of its own, as it may end in another network namespace.
            with ThreadPoolExecutor(1) as thread:
                print(thread.submit(run_row, name, row, words).result(), flush=True)


if __name__ == "__main__":
    main()
