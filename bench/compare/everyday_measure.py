"""Runs one load of `bench/run.sh everyday`, and returns its figures.

A client prints "ready" once it is connected, and starts to produce when it reads a line. When its standard input closes, it waits a
bounded time for outstanding acknowledgements, prints a JSON object and exits.
"""

import functools
import json
import select
import shutil
import subprocess
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from typing import Any

import systems
import coordinators
import power
import processes
import thread_cpu
from everyday_cluster import Brokers
from everyday_rows import RECORD_BYTES, Row
from process import run

Figures = dict[str, Any]
READY_SECONDS_MAX = 120
EXIT_SECONDS_MAX = 90
LIMIT_TOLERANCE = 1.01  # the kernel grants its budget in slices
EVENTS = {"raw_syscalls:sys_enter": "syscalls", "ext4:ext4_sync_file_enter": "syncs", "xfs:xfs_file_fsync": "syncs",
          "syscalls:sys_enter_syncfs": "syncs", "instructions": "instructions"}


@functools.cache
def countable_events() -> list[str]:
    if not shutil.which("perf"):
        return []
    return [event for event in EVENTS if run(["perf", "stat", "-x,", "-e", event, "true"], check=False).stderr[:1].isdigit()]


def launch(stack: ExitStack, command: Sequence[object]) -> "subprocess.Popen[str]":
    child = stack.enter_context(subprocess.Popen([str(word) for word in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
    stack.callback(child.kill)
    return child


def wait_until_ready(child: "subprocess.Popen[str]") -> None:
    """Returns once the program has printed a line or has exited."""
    if not child.stdout or not select.select([child.stdout], [], [], READY_SECONDS_MAX)[0]:
        raise RuntimeError(f"not ready within {READY_SECONDS_MAX} s: {child.args!r}")
    child.stdout.readline()


def start(stack: ExitStack, command: Sequence[object]) -> "subprocess.Popen[str]":
    child = launch(stack, command)
    wait_until_ready(child)
    return child


def client_command(brokers: Brokers, row: Row) -> list[object]:
    if row.java:
        return ["java", "-Dlog4j2.level=OFF", "-cp", f"{systems.PeerKafka.jars()}/*", systems.ROOT / "bench/tuning/Everyday.java",
                brokers.bootstrap, row.topic, round(row.seconds * 1000)]
    return [coordinators.PROGRAM, "everyday", "--bootstrap", brokers.bootstrap, "--topic", row.topic, "--partitions", row.partitions,
            "--rate", row.rate, "--pause", f"{row.pause_seconds}s", "--lag", f"{row.lag_seconds}s",
            "--duration", f"{row.seconds + row.lag_seconds}s"]


class Meter:
    """Measures what the brokers and their devices do from its creation until `finish`."""

    def __init__(self, stack: ExitStack, brokers: Brokers, events: list[str]) -> None:
        self._brokers = brokers
        self._counters = brokers.counters()
        self._perf = start(stack, ["perf", "stat", "-x,", "--log-fd", 1, "-e", ",".join(events), "-p", ",".join(map(str, brokers.pids)),
                                   "--", "sh", "-c", "echo; exec cat"]) if events else None
        self._clocks = self._read_clocks()
        self._threads = thread_cpu.read(brokers.pids)
        self._devices = brokers.devices()

    def _read_clocks(self) -> list[float]:
        return [time.monotonic(), processes.cpu_seconds(self._brokers.pids), processes.stolen_seconds()]

    def _device_use(self) -> list[dict[str, int]]:
        return [{name: now[name] - was[name] for name in now} for was, now in zip(self._devices, self._brokers.devices(), strict=True)]

    def _events(self) -> Figures:
        counts: Figures = {}
        for line in self._perf.communicate(timeout=EXIT_SECONDS_MAX)[0].splitlines() if self._perf else []:
            fields = line.split(",")
            if fields[0].isdigit() and (name := EVENTS.get(fields[2])):
                counts[name] = counts.get(name, 0) + int(fields[0])
        return counts

    def finish(self, produced_bytes: float) -> Figures:
        during = self._device_use()
        seconds, cpu, stolen = (now - was for was, now in zip(self._clocks, self._read_clocks(), strict=True))
        found: Figures = thread_cpu.per_gigabyte(self._threads, thread_cpu.read(self._brokers.pids), produced_bytes / 1e9)
        found |= self._events() | {name: value - self._counters[name] for name, value in self._brokers.counters().items()}
        found |= {"cpu_s_per_gb": cpu / produced_bytes * 1e9, "broker_cores": cpu / seconds, "stolen": stolen / seconds}
        replicas = self._brokers.setup.brokers
        if not self._brokers.is_kafka:
            found["checkpoints"] /= replicas
            found["written_once"] = found["referenced_bytes"] / replicas / produced_bytes
        if not during:
            return found
        peak = {name: max(device[name] for device in during) / seconds for name in during[0]}
        if self._brokers.setup.limited:
            found["within_limits"] = all(peak[name] <= limit * LIMIT_TOLERANCE for name, (_, limit) in power.Limits.PER_SECOND.items())
        self._brokers.sync()
        synced = self._device_use()
        return found | {"writes_per_s": peak["writes"], "disk_mb_per_s": peak["written_bytes"] / 1e6, "devices": during,
                        "disk_read_mb": sum(device["read_bytes"] for device in during) / 1e6,
                        "writes": sum(device["writes"] for device in synced),
                        "disk_bytes_per_byte": sum(device["written_bytes"] for device in synced) / replicas / produced_bytes}


def measure(brokers: Brokers, row: Row, events: list[str], meanwhile: Callable[[float], Figures | None]) -> Figures:
    """The load lasts until `meanwhile(row.seconds)` returns, which may add figures."""
    with ExitStack() as stack:
        client = start(stack, client_command(brokers, row))
        brokers.sync()
        meter = None if row.lag_seconds else Meter(stack, brokers, events)
        print(file=client.stdin, flush=True)
        time.sleep(row.lag_seconds)
        meter = meter or Meter(stack, brokers, events)
        found = meanwhile(row.seconds) or {}
        printed = client.communicate(timeout=EXIT_SECONDS_MAX)[0]
        if client.returncode != 0:
            raise RuntimeError(f"the client failed with exit code {client.returncode}")
        found |= json.loads(printed)
        if not found["bytes"]:
            raise RuntimeError("no record was acknowledged")
        found |= meter.finish(found["bytes"])
    rate = found["bytes"] / found["seconds"]
    found |= {"mb_per_s": rate / 1e6, "client_cpu_s_per_gb": found["load_cpu_s"] / found["bytes"] * 1e9,
              "records": found["bytes"] / RECORD_BYTES,
              "keeps_up": not found.get("unacknowledged") and not found.get("unconsumed") and rate >= 0.9 * row.rate * RECORD_BYTES}
    if "consumed_p99_ms" in found and not row.lag_seconds and not row.pause_seconds:
        found["consumed_p99_by_producer"] = found["consumed_p99_ms"] / found["p99_ms"]
    return found | {f"{name}_per_batch": found[name] / found["batches"]
                    for name in ("records", "writes", "journal_commits", *EVENTS.values()) if name in found and found["batches"]}
