"""The load that applications make: keys, default batches, many busy partitions, a cloud volume. bench/compare/README.md describes the rows.

Most rows need root. Set KRONIKA_BIN to measure another binary than build/release/kronika.
"""

import argparse
import functools
import itertools
import json
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import systems
import coordinators
import disk
import power
from everyday_cluster import Brokers, missing
from everyday_measure import Figures, countable_events, measure
from everyday_report import publish
from everyday_rows import RECORD_BYTES, ROWS, Row
from process import run

SYSTEMS = ("kafka", "kronika", "kafka-again")
WARM_UP_SECONDS, JVM_WARM_UP_SECONDS, CHECKPOINT_SECONDS_MAX = 3, 45, 60
KAFKA_SECONDS_MAX = 20  # it has no checkpoints that a row must span
BACKLOG_BYTES = 800e6  # the older half has left the brokers' own caches
LAYOUT = (
    {"mb_per_s": "{} MB/s", "p50_ms": "p50 {}", "p99_ms": "p99 {}", "p999_ms": "p99.9 {} ms", "seconds": "in {} s",
     "checkpoints": "checkpoints {}", "stolen": "stolen cores {}"},
    {"client_errors": "errors: client {}", "unacknowledged": "unacknowledged {}", "produce_errors": "Produce {}",
     "isr_shrinks": "ISR shrinks {}"},
    {"cpu_s_per_gb": "CPU s/GB: brokers {}", "client_cpu_s_per_gb": "client {}", "broker_cores": "brokers' cores {}"},
    {"thread_s_per_gb": "CPU s/GB: busiest thread {}", "busiest_thread": "named {}", "cpu_s_per_gb_by_thread": "all by name: {}"},
    {"writes_per_s": "device: {} writes/s", "disk_mb_per_s": "{} MB/s", "disk_bytes_per_byte": "{} bytes/byte",
     "written_once": "written once {}", "disk_read_mb": "read {} MB", "within_limits": "within limits: {}"},
    {"records_per_batch": "per batch: records {}", "journal_commits_per_batch": "journal commits {}", "syncs_per_batch": "syncs {}",
     "writes_per_batch": "writes {}", "syscalls_per_batch": "system calls {}", "instructions_per_batch": "instructions {}"},
    {"consumed_mb_per_s": "consumer: {} MB/s", "consumed_p50_ms": "end-to-end p50 {}", "consumed_p99_ms": "p99 {} ms",
     "consumed_p99_by_producer": "{} times the producer's", "consumer_late_s": "done {} s later", "unconsumed": "unconsumed {}",
     "cold_mb_per_s": "cold reader {} MB/s", "p99_by_alone": "producer's p99 {} times that without it"},
)
report = functools.partial(publish, LAYOUT)


class Runner:
    """Runs rows on one cluster. A topic is created and warmed up before its first row."""

    def __init__(self, brokers: Brokers, system: str, words: argparse.Namespace) -> None:
        self._brokers, self._system, self._words = brokers, system, words
        self._produced: Counter[str] = Counter()  # bytes by topic

    def run(self, row: Row) -> None:
        if row.topic not in self._produced:
            self._brokers.create_topic(row.topic, row.partitions, row.flush)
            self._warm_up(row, JVM_WARM_UP_SECONDS if self._brokers.is_kafka and not self._produced else WARM_UP_SECONDS)
        seconds = min(row.seconds, KAFKA_SECONDS_MAX) if self._brokers.is_kafka else row.seconds
        row = replace(row, seconds=seconds * self._words.scale, lag_seconds=row.lag_seconds * self._words.scale,
                      pause_seconds=row.pause_seconds * self._words.scale)
        report(self._words, self._system, row.name, self._cold(row) if row.cold_reader else self._measure(row))

    def _measure(self, row: Row, meanwhile: Callable[[float], Figures | None] = time.sleep) -> Figures:
        found = measure(self._brokers, row, [] if self._words.no_perf else countable_events(), meanwhile)
        self._produced[row.topic] += found["bytes"]
        return found

    def _warm_up(self, row: Row, seconds: float) -> None:
        load = Row(f"warm-up-{row.setup.name}-{row.topic}", row.setup, row.partitions, seconds * self._words.scale, flush=row.flush)
        report(self._words, self._system, load.name, self._measure(load, self._pass_checkpoint) | {"warm_up": True})

    def _pass_checkpoint(self, seconds: float) -> None:
        deadline = time.monotonic() + CHECKPOINT_SECONDS_MAX * self._words.scale
        time.sleep(seconds / 2)  # a checkpoint that ends sooner may be one of the previous row
        before = self._brokers.checkpoints()
        time.sleep(seconds / 2)
        while time.monotonic() < deadline and any(was == now for was, now in zip(before, self._brokers.checkpoints(), strict=True)):
            time.sleep(1)

    def _cold(self, row: Row) -> Figures:
        while self._produced[row.topic] < BACKLOG_BYTES * self._words.scale:
            self._warm_up(row, WARM_UP_SECONDS)
        alone = self._measure(row)
        report(self._words, self._system, f"{row.name}-without-reader", alone)
        found = self._measure(row, lambda seconds: self._read_backlog(row.topic, seconds))
        return found | {"p99_by_alone": found["p99_ms"] / alone["p99_ms"]}

    def _read_backlog(self, topic: str, seconds: float) -> Figures:
        begin, read = time.monotonic(), 0
        while (left := begin + seconds - time.monotonic()) > 0.1:
            disk.evict(self._brokers.cluster.dir, topic)
            done = run([coordinators.PROGRAM, "backlog", "--bootstrap", self._brokers.bootstrap, "--topic", topic, "--duration", f"{left}s",
                        "--records", str(self._produced[topic] // RECORD_BYTES // 2)], left + 30)
            read += json.loads(done.stdout)["bytes"]
        return {"cold_mb_per_s": read / 1e6 / (time.monotonic() - begin)}


def run_rows(system: str, rows: list[Row], words: argparse.Namespace) -> bool:
    """Runs rows of one setup, and returns whether none failed. After a failure, the next row gets a new cluster."""
    product, runner, succeeded = system.removesuffix("-again"), None, True
    with ExitStack() as stack:
        for row in rows:
            if reason := (not runner and missing(product, row.setup)) or (row.java and systems.PeerKafka.missing()):
                report(words, system, row.name, {"skipped": reason})
                continue
            try:
                runner = runner or Runner(Brokers(stack, product, row.setup, dict(words.set)), system, words)
                runner.run(row)
            except (AssertionError, OSError, RuntimeError, subprocess.TimeoutExpired) as error:
                report(words, system, row.name, {"failed": str(error).strip()})
                runner, succeeded = None, False
                stack.close()
    return succeeded


def setting(text: str) -> tuple[str, str]:
    key, value = text.split("=", 1)
    return key, value


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="bench/run.sh everyday", description=__doc__)
    names = [*(row.name for row in ROWS), *dict.fromkeys(row.setup.name for row in ROWS)]
    parser.add_argument("--only", action="extend", nargs="+", default=[], choices=names, metavar="NAME",
                        help="rows or clusters to run: %(choices)s")
    parser.add_argument("--system", action="extend", nargs="+", choices=SYSTEMS,
                        help="default: all, in this order; kafka-again repeats the row 100")
    parser.add_argument("--scale", type=float, default=1.0, help="multiplies durations, warm-ups and the consumer's lag (default: 1)")
    parser.add_argument("--set", action="append", type=setting, default=[], metavar="KEY=VALUE", help="a node configuration key of Kronika")
    parser.add_argument("--no-perf", action="store_true", help="do not count syncs, system calls and instructions")
    parser.add_argument("--json", type=Path, metavar="FILE", help="append one JSON object per row to this file")
    words = parser.parse_args()
    if not words.scale > 0:
        parser.error("--scale must be positive")
    return words


def main() -> int:
    words = arguments()
    power.in_own_mounts()
    power.clean_up_on_signals()
    if reason := systems.Kronika.cluster_class.missing() or coordinators.build():
        sys.exit(f"bench/run.sh everyday: {reason}")
    wanted = [row for row in ROWS if not words.only or {row.name, row.setup.name} & set(words.only)]
    outcomes = []
    for system in words.system or SYSTEMS:
        rows = [row for row in wanted if row.runs_on(system, row.name in words.only)]
        outcomes += [run_rows(system, list(group), words) for _, group in itertools.groupby(rows, lambda row: row.setup)]
    if not outcomes:
        sys.exit("bench/run.sh everyday: none of these rows runs on these systems")
    return 0 if all(outcomes) else 1


if __name__ == "__main__":
    sys.exit(main())
