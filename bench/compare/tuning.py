"""Throughput with the client settings that tuning guides recommend, beside Kafka; bench/run.sh starts this.

Each combination produces a backlog to a new topic and then consumes it, with Java and with librdkafka. Both clusters run at the same time
and take turns, so that a change in the machine's speed affects both.
"""

import argparse
import itertools
import json
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import measure
import systems
from cluster import BINARY
from process import run, wait_for

RATIO_MIN = 0.8
RECORDS_MAX_PER_MB = 4000
KIB, MIB = 1 << 10, 1 << 20
LIMIT_BYTES = 8 * MIB
TOPIC_NUMBERS = itertools.count()


@dataclass(frozen=True)
class Tuning:
    name: str
    record_bytes: int = 1000
    partitions: int = 3
    acks: str = "all"
    codec: str = "none"
    batch_size: int = 16 * KIB
    linger_ms: int = 5
    fetch_min_bytes: int = 1
    fetch_max_wait_ms: int = 500
    partition_fetch_bytes: int = MIB

    def settings(self, step: str) -> dict[str, object]:
        """By Java's names."""
        if step == "produce":
            return {"acks": self.acks, "compression.type": self.codec, "batch.size": self.batch_size, "linger.ms": self.linger_ms,
                    "max.request.size": LIMIT_BYTES}
        return {"fetch.min.bytes": self.fetch_min_bytes, "fetch.max.wait.ms": self.fetch_max_wait_ms,
                "max.partition.fetch.bytes": self.partition_fetch_bytes}


TUNINGS = (
    Tuning("defaults"),
    Tuning("latency", acks="1", linger_ms=0, fetch_max_wait_ms=10),
    Tuning("latency-durable", linger_ms=0, fetch_max_wait_ms=100),
    Tuning("throughput-lz4", acks="1", codec="lz4", batch_size=200_000, linger_ms=100, fetch_min_bytes=100_000),
    Tuning("throughput-snappy", codec="snappy", batch_size=32 * KIB, linger_ms=20, fetch_min_bytes=64 * KIB),
    Tuning("throughput-zstd", codec="zstd", batch_size=128 * KIB, linger_ms=50, fetch_min_bytes=500_000),
    Tuning("archive-gzip", codec="gzip", batch_size=256 * KIB, linger_ms=100, fetch_min_bytes=MIB, partition_fetch_bytes=4 * MIB),
    Tuning("min-bytes-1mb", batch_size=100_000, fetch_min_bytes=1_000_000, fetch_max_wait_ms=1000),
    Tuning("min-bytes-one-partition", partitions=1, batch_size=64 * KIB, fetch_min_bytes=MIB),
    Tuning("large-fetches", batch_size=MIB, linger_ms=50, fetch_min_bytes=2 * MIB, partition_fetch_bytes=10 * MIB),
    Tuning("small-fetches", batch_size=32 * KIB, partition_fetch_bytes=64 * KIB),
    Tuning("many-partitions", partitions=30, batch_size=64 * KIB, linger_ms=20, fetch_min_bytes=50_000),
    Tuning("no-acks", acks="0", batch_size=64 * KIB),
    Tuning("100b", 100),
    Tuning("100b-no-acks", 100, acks="0", codec="lz4", batch_size=64 * KIB, linger_ms=10, fetch_min_bytes=KIB),
    Tuning("10kb", 10_000, acks="1", batch_size=128 * KIB, linger_ms=10, fetch_min_bytes=100_000),
    Tuning("100kb", 100_000, codec="lz4", batch_size=MIB, linger_ms=20, partition_fetch_bytes=2 * MIB),
    Tuning("900kb", 900_000, fetch_min_bytes=1_000_000),
    Tuning("5mb", 5_000_000, partition_fetch_bytes=LIMIT_BYTES),
    Tuning("5mb-default-fetch", 5_000_000, acks="1", codec="zstd"),
)


class Java:
    name = "java"

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def seconds(self, step: str, bootstrap: str, topic: str, tuning: Tuning, records: int) -> float:
        settings = (f"{key}={value}" for key, value in tuning.settings(step).items())
        print(step, topic, tuning.partitions, records, tuning.record_bytes, f"bootstrap.servers={bootstrap}", *settings,
              file=self.process.stdin, flush=True)
        answer = next(iter(self.process.stdout or []), "error: the JVM has ended")
        if answer.startswith("error"):
            raise RuntimeError(answer.strip())
        return float(answer)


class Librdkafka:
    name = "librdkafka"

    def seconds(self, step: str, bootstrap: str, topic: str, tuning: Tuning, records: int) -> float:
        names = {"max.request.size": "message.max.bytes", "fetch.max.wait.ms": "fetch.wait.max.ms"}
        settings = {names.get(key, key): value for key, value in tuning.settings(step).items()}
        if step == "consume":  # with a full queue it would pause for a second
            settings |= {"queued.min.messages": 10_000_000, "queued.max.messages.kbytes": 2_000_000}
        words = [measure.BENCH_LOAD, step, "--bootstrap", bootstrap, "--topic", topic, "--partitions", tuning.partitions, "--text", 1,
                 "--record-bytes", tuning.record_bytes, "--records", records, "--bytes", records * tuning.record_bytes, "--seconds", 300,
                 *(word for key, value in settings.items() for word in ("--set", f"{key}={value}"))]
        told = json.loads(subprocess.run([str(word) for word in words], capture_output=True, text=True, check=False).stdout)
        if told["error"]:
            raise RuntimeError(told["error"])
        return float(told["seconds"])


def committed_records(system: systems.System, topic: str) -> int:
    described = json.loads(run([BINARY, "topic", "describe", topic, "--format", "json", "-b", system.bootstrap]).stdout)
    return sum(each["end_offset"] or 0 for each in described["partitions"])


def rates(system: systems.System, client: Java | Librdkafka, tuning: Tuning, megabytes: int) -> tuple[float, float]:
    """MB/s of producing and of consuming; zeros after an error."""
    topic = f"tuning{next(TOPIC_NUMBERS)}"
    records = min(megabytes * 1_000_000 // tuning.record_bytes, megabytes * RECORDS_MAX_PER_MB)
    total = records + tuning.partitions
    system.create(topic, tuning.partitions, (f"max.message.bytes={LIMIT_BYTES}",))
    try:
        committed_records(system, topic)  # waits for the leaders: with acks=0 nothing is retried
        producing = client.seconds("produce", system.bootstrap, topic, tuning, records)
        produced_at = time.monotonic()
        wait_for(lambda: committed_records(system, topic) >= total, 30, "every record is committed")
        if tuning.acks == "0":  # else only the socket buffers would be measured
            producing += time.monotonic() - produced_at
        consuming = client.seconds("consume", system.bootstrap, topic, tuning, total)
    except (RuntimeError, AssertionError) as error:
        print(f"{tuning.name}, {client.name}, {system.name}: {error}", flush=True)
        return 0, 0
    finally:
        system.delete(topic)
    return records * tuning.record_bytes / 1e6 / producing, total * tuning.record_bytes / 1e6 / consuming


def compare(both: list[systems.System], client: Java | Librdkafka, tuning: Tuning, words: argparse.Namespace) -> bool:
    """Prints one line, and returns whether Kronika has kept up."""
    rounds = [[rates(system, client, tuning, words.megabytes) for system in both] for _ in range(words.rounds)]
    line, kept_up = f"{tuning.name:24}{client.name:11}", all(min(ours) > 0 or min(theirs) == 0 for theirs, ours in rounds)
    for step in range(2):
        kafka, kronika = (statistics.median(each[system][step] for each in rounds) for system in range(2))
        line += f"{kafka:15.1f}{kronika:9.1f}{kronika / kafka if kafka else float('nan'):7.2f}"
        kept_up = kept_up and kronika >= RATIO_MIN * kafka
    print(line + ("" if kept_up else "  SHORT"), flush=True)
    return kept_up


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh tuning", description=__doc__)
    parser.add_argument("--megabytes", type=int, default=100, help="of one run")
    parser.add_argument("--rounds", type=int, default=3, help="the median counts")
    parser.add_argument("--only", action="append", choices=[each.name for each in TUNINGS], metavar="NAME")
    words = parser.parse_args()
    if words.megabytes < 10 or words.rounds < 1:
        parser.error("give at least 10 megabytes and 1 round")
    with (tempfile.TemporaryDirectory(prefix="kronika-bench-") as folder,
          systems.Kafka(Path(tempfile.mkdtemp(dir=folder))) as kafka, systems.Kronika(Path(tempfile.mkdtemp(dir=folder))) as kronika,
          subprocess.Popen(["java", "-Dlog4j2.level=OFF", "-cp", f"{systems.PeerKafka.jars()}/*", systems.ROOT / "bench/tuning/Load.java"],
                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as jvm):
        kronika.wait_for_first_start()
        clients: list[Java | Librdkafka] = [Java(jvm), Librdkafka()]
        for client, system in itertools.product(clients, (kafka, kronika)):  # warms the JVMs
            rates(system, client, TUNINGS[0], 200)
        print(f"{'MB/s':35} produce: Kafka  Kronika  ratio consume: Kafka  Kronika  ratio")
        kept_up = [compare([kafka, kronika], client, tuning, words)
                   for tuning in TUNINGS if tuning.name in (words.only or [tuning.name]) for client in clients]
    print(f"{sum(kept_up)} of {len(kept_up)} rows have no error of their own and at least {RATIO_MIN} of Kafka's throughput")


if __name__ == "__main__":
    main()
