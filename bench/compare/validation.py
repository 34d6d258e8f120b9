"""The broker's CPU time for topics without schema validation, with checked ids, and with decoded payloads; bench/run.sh starts this.

One broker has a topic of each kind, and they take turns, because a shared machine's speed changes by more than the ids cost. A single
replica is the worst case, since followers validate nothing. The producers repeat one prepared batch of Avro records.
"""

import argparse
import contextlib
import json
import statistics
import struct
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "clients" / "registry"))
from registry_fixture import add_registries

# isort: split
import wire
from cluster import USUAL_JOURNAL, Kronika
from process import cpu_seconds

BAR_PERCENT = 5
PRODUCERS = 4
VALIDATES = "confluent.value.schema.validation=true"
TOPICS = {"none": (), "ids": (VALIDATES,), "payloads": (VALIDATES, "kronika.schema.validation.level=payload")}
DECODING_SECONDS = "kronika_schema_validation_seconds_total"
ITEMS = 3
SCHEMA = {"type": "record", "name": "Order", "fields": [
    {"name": "id", "type": "long"}, {"name": "customer", "type": "string"}, {"name": "note", "type": ["null", "string"]},
    {"name": "created_at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
    {"name": "items", "type": {"type": "array", "items": {"type": "record", "name": "Item", "fields": [
        {"name": "product", "type": "string"}, {"name": "count", "type": "int"}, {"name": "price", "type": "double"}]}}}]}


def order(schema_id: int, number: int) -> bytes:
    def text(value: str) -> bytes:
        return bytes(wire.put_varint(len(value)) + value.encode())
    item = text(f"product-{number:012}") + wire.put_varint(2) + struct.pack("<d", 19.9)
    return b"".join((struct.pack(">bi", 0, schema_id), wire.put_varint(1_000_000 + number), text(f"{number:036}"), wire.put_varint(1),
                     text("Leave at the door"), wire.put_varint(1_795_280_700_123), wire.put_varint(ITEMS), item * ITEMS, b"\0"))


def cpu_for(cluster: Kronika, topic: str, batch: bytes, batches: int) -> float:
    def produce(_: int) -> None:
        with wire.Connection(cluster.port(0)) as connection:
            for _ in range(batches // PRODUCERS):
                if error := connection.produce(topic, batch)[0]:
                    sys.exit(f"topic {topic}: error {error}")
    before = cpu_seconds(cluster.pid(0))
    with ThreadPoolExecutor(PRODUCERS) as pool:
        list(pool.map(produce, range(PRODUCERS)))
    return float(cpu_seconds(cluster.pid(0)) - before)


def describe(percentages: list[float]) -> str:
    error = statistics.stdev(percentages) / len(percentages) ** 0.5
    return f"{statistics.mean(percentages):+.1f} % of CPU (standard error {error:.1f}, median {statistics.median(percentages):+.1f})"


def measure(cluster: Kronika, schema_id: int, records: int, words: argparse.Namespace) -> None:
    batch = wire.batch([order(schema_id, number) for number in range(records)], int(time.time() * 1000))
    batches = max(1, words.megabytes * 10**6 // len(batch) // PRODUCERS) * PRODUCERS
    cpu_for(cluster, "none", batch, batches)
    decoding_before = cluster.metric(0, DECODING_SECONDS)
    rounds = []
    for number in range(words.rounds):
        names = list(TOPICS)[number % 3:] + list(TOPICS)[:number % 3]
        rounds.append({topic: cpu_for(cluster, topic, batch, batches) for topic in names})
    megabytes = batches * len(batch) / 1e6
    print(f"batches of {records} records of {len(order(schema_id, 0))} bytes; "
          f"without validation {statistics.median(each['none'] for each in rounds) / megabytes * 1000:.2f} ms of CPU per MB")
    for topic in ("ids", "payloads"):
        added = [(each[topic] / each["none"] - 1) * 100 for each in rounds]
        print(f"  {topic} add {describe(added)}" + (f"; the bar is {BAR_PERCENT} %" if topic == "ids" else ""))
    print(f"  payloads are decoded at {words.rounds * megabytes / (cluster.metric(0, DECODING_SECONDS) - decoding_before):.0f} MB/s a core")


def compare_programs(cluster: Kronika, earlier: Kronika, records: int, words: argparse.Namespace) -> None:
    batch = wire.batch([order(1, number) for number in range(records)], int(time.time() * 1000))
    batches = max(1, words.megabytes * 10**6 // len(batch) // PRODUCERS) * PRODUCERS
    added = []
    for number in range(words.rounds + 1):
        cpu = {each: cpu_for(each, "none", batch, batches) for each in ((cluster, earlier) if number % 2 else (earlier, cluster))}
        added.append((cpu[cluster] / cpu[earlier] - 1) * 100)
    print(f"  without validation, compared with the earlier program: {describe(added[1:])}")  # the first round warms up


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh validation", description=__doc__)
    parser.add_argument("--rounds", type=int, default=30)
    parser.add_argument("--megabytes", type=int, default=30, help="for each topic in each round")
    parser.add_argument("--records", type=int, nargs="+", default=[100, 1000], help="in a batch")
    parser.add_argument("--earlier", help="a kronika program without validation, to compare the other topics with")
    words = parser.parse_args()
    if words.rounds < 2 or words.megabytes < 1 or not all(1 <= records <= 5000 for records in words.records):
        parser.error("give at least 2 rounds and 1 megabyte, and 1 to 5000 records")
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as folder, contextlib.ExitStack() as running:
        cluster, earlier = add_registries(Kronika(1, USUAL_JOURNAL, folder)), None
        running.callback(cluster.stop)
        cluster.start()
        for topic, configs in TOPICS.items():
            cluster.command("topic", "create", topic, "-p", "1", *(f"--config={config}" for config in configs))
            schema_id = cluster.registries[0].register(f"{topic}-value", json.dumps(SCHEMA))
        if words.earlier:
            earlier = Kronika(1, USUAL_JOURNAL, tempfile.mkdtemp(dir=folder), {"KRONIKA_BIN": words.earlier})
            running.callback(earlier.stop)
            earlier.start()
            earlier.command("topic", "create", "none", "-p", "1")
        for records in words.records:
            measure(cluster, schema_id, records, words)
            if earlier:
                compare_programs(cluster, earlier, records, words)


if __name__ == "__main__":
    main()
