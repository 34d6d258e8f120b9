"""The rows that are more than one call of bench_load. Each makes its topic, and gets the figures of the row 'saturated'."""

import os
import re
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

import disk
import measure
import processes
from rows import Load
from systems import PeerKafka, System
from process import run

Figures = dict[str, Any]
LAG_SECONDS = 30
KEYS = 6_000_000
COMPACTION_SECONDS_MAX = 900
# Neither cleaner rests, and Kronika's has no limit to its rate, as Kafka's has none.
EAGER_CLEANER = {"log.cleaner.backoff.ms": 100, "log.cleaner.io.max.bytes.per.second": 1 << 40}


def reader(topic: str, partitions: int, *words: object) -> Load:
    return Load(f"reader of {topic}", "", partitions, words, reads=topic)


def cold(system: System, row: Load, scale: float, saturated: Figures) -> Figures:
    """Of the runs alone, before and after, the better counts: the first may share the disk with the deletion of a topic."""
    system.create(row.name, row.partitions)
    before = measure.run_load(system, row, scale)
    passes = []
    with ThreadPoolExecutor(1) as pool:
        producer = pool.submit(measure.run_load, system, row, scale)
        while not producer.done():
            disk.evict(system.cluster.dir, "saturated")
            passes.append(measure.run_load(system, reader("saturated", row.partitions), written=saturated["records"]))
    found: Figures = producer.result()
    after = measure.run_load(system, row, scale)
    return found | {"p99_by_alone": found["p99_ms"] / min(before["p99_ms"], after["p99_ms"]),
                    "read_mb_per_s": sum(each["bytes"] for each in passes) / 1e6 / sum(each["seconds"] for each in passes)}


def behind(system: System, row: Load, scale: float, saturated: Figures) -> Figures:
    system.create(row.name, row.partitions)
    rate = ("--mb-per-s", saturated["mb_per_s"] / 2)
    load = replace(row, words=(*row.words, *rate), seconds=LAG_SECONDS)
    lead = measure.run_load(system, load, scale)
    with ThreadPoolExecutor(1) as pool:
        consumer = pool.submit(measure.run_load, system, reader(row.name, row.partitions, *rate), written=lead["records"])
        found: Figures = measure.run_load(system, load, scale)
        read = consumer.result()
    return found | {"read_by_rate": read["mb_per_s"] / rate[1]}


def java(system: System, row: Load, scale: float, _: Figures) -> Figures:
    """Kafka's producer-perf-test; a run before it warms the brokers for its requests."""
    system.create(row.name, row.partitions)
    payload = system.cluster.dir / "payload"
    payload.write_text("x" * 1024)
    records = int(row.mb * 1e6 * scale) // 1024
    command = ["java", "-cp", f"{PeerKafka.jars()}/*", "org.apache.kafka.tools.ProducerPerformance", "--bootstrap-server", system.bootstrap,
               "--topic", row.name, "--throughput", "-1", "--payload-file", payload, "--num-records"]
    run([*command, str(records // 4)], 900)
    printed = run([*command, str(records)], 900).stdout
    total = re.search(rf"^{records} records sent, ([\d.]+) records/sec.* 99th", printed, re.MULTILINE)
    if total is None:
        raise RuntimeError(f"{system.name}, {row.name}: not all records were acknowledged: {printed}")
    return {"mb_per_s": float(total[1]) * 1024 / 1e6}


def compaction(system: System, row: Load, scale: float, _: Figures) -> Figures:
    """From the change of the policy until the last record that has a successor is gone. Each thousandth key comes twice."""
    keys = int(KEYS * scale) // 1000 * 1000
    records = keys + keys // 1000
    system.command("topic", "create", row.name, "-p", "1", "-r", "1", "--config", f"segment.bytes={16 << 20}",
                   "--config", "min.cleanable.dirty.ratio=0.01")  # the keys take two passes
    system.command("config", "set", *(f"{key}={value}" for key, value in EAGER_CLEANER.items()))
    kcat = ["kcat", "-b", system.bootstrap, "-t", row.name]
    lines = "".join(f"key-{key:08}:value\n" * (2 if key % 1000 == 999 else 1) for key in range(keys))
    roll = f"roll:{'x' * (1 << 19)}\n" * 40  # the active segment is not compacted
    run([*kcat, "-P", "-K:", "-X", "enable.idempotence=true"], 600, stdin=lines + roll)
    time.sleep(15)  # the rest that a cleaner has begun under the default
    system.command("topic", "alter", row.name, "--config", "cleanup.policy=compact")
    stolen, begin = processes.stolen_seconds(), time.monotonic()
    while run([*kcat, "-C", "-o", str(records - 2), "-c", "1", "-f", "%o"]).stdout != str(records - 1):
        if time.monotonic() - begin > COMPACTION_SECONDS_MAX:
            raise RuntimeError(f"{system.name}, {row.name}: not compacted within {COMPACTION_SECONDS_MAX} s")
        time.sleep(0.1)
    seconds, stolen = time.monotonic() - begin, processes.stolen_seconds() - stolen
    system.command("config", "set", *(f"--reset={key}" for key in EAGER_CLEANER))
    return {"records_per_s": records / seconds, "stolen": stolen / seconds}


RUNNERS: dict[str, Callable[[System, Load, float, Figures], Figures]] = {
    "cold": cold, "behind": behind, "java": java, "compaction": compaction}


def run_row(system: System, row: Load, scale: float, saturated: Figures) -> Figures:
    def others() -> float:
        return float(processes.machine_busy_seconds() - processes.cpu_seconds(system.pids) - sum(os.times()[:4]))

    os.sync()
    before, stolen, begin = others(), processes.stolen_seconds(), time.monotonic()
    found = RUNNERS[row.name](system, row, scale, saturated)
    found["other_load_cores"] = max(0.0, (others() - before) / (time.monotonic() - begin))
    found.setdefault("stolen", (processes.stolen_seconds() - stolen) / (time.monotonic() - begin))  # else that of its timed part
    system.delete(row.name)
    return found
