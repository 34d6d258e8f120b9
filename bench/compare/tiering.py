"""What tiered storage costs; bench/run.sh starts this. The store shares the machine with the brokers and their client."""

import argparse
import json
import os
import statistics
import struct
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import cluster
import object_stores
import processes
import systems
import turns
import wire
from delay import DelayedPort
from discard import DiscardingPort
from measure import BENCH, BENCH_LOAD
from process import run, wait_for
from rows import LARGE_BATCHES

STORES = {"garage": object_stores.Garage, "seaweedfs": object_stores.SeaweedFs}
MEMORY = "/dev/shm"  # the store must not share the brokers' disk
TIERED = "remote.storage.enable=true"
LOAD_MB_PER_SECOND, PARTITIONS = 20, 6
# An extent fills in 20 s. So the uploads of a round of 40 s begin and end within it.
WARM_UP_SECONDS = 18
READ_BYTES, PARALLEL_GETS, DELAYS_MS = 2**30, 6, (0, 50)
CATALOGS = ((1, 1), (1, 1_000_000), (1000, 1), (1000, 1000))  # partitions, and the extents of each
CATALOG_SETTINGS = cluster.SMALL_JOURNAL | {"journal_files": "16", "log_level": "debug"}


@contextmanager
def three_brokers(keys: dict[str, str]) -> Iterator[systems.Kronika]:
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as home:
        brokers = systems.Kronika(Path(home))
        brokers.cluster.found()
        for broker in range(systems.BROKERS):
            brokers.cluster.configure(broker, **keys)
        with brokers:
            brokers.wait_for_first_start()
            yield brokers


def load(brokers: systems.System, *words: object) -> dict[str, float]:
    figures: dict[str, float] = json.loads(run([BENCH_LOAD, *map(str, words), "--bootstrap", brokers.bootstrap], 900).stdout)
    return figures


def total(brokers: systems.System, metric: str) -> float:
    return float(sum(brokers.cluster.metric(broker, metric) for broker in range(systems.BROKERS)))


def produce_steadily(brokers: systems.System, topic: str, seconds: int) -> dict[str, float]:
    return load(brokers, "produce", "--topic", topic, "--partitions", PARTITIONS, *LARGE_BATCHES, "--seconds", seconds,
                "--mb-per-s", LOAD_MB_PER_SECOND)


def uploads(store: object_stores.Store, words: argparse.Namespace) -> None:
    """Rounds on a plain topic and on a tiered one take turns, in changing order."""
    store.yield_processor()
    port = DiscardingPort(store.port).server_port if words.discard else store.port
    with three_brokers(store.settings() | {"storage_endpoint": f"http://127.0.0.1:{port}"}) as brokers:
        brokers.create("plain", PARTITIONS)
        brokers.create("tiered", PARTITIONS, (TIERED,))
        p99: dict[str, list[float]] = {"plain": [], "tiered": []}
        produce_steadily(brokers, "tiered", WARM_UP_SECONDS)
        for number in range(2 * words.rounds):
            wait_for(lambda: total(brokers, "kronika_storage_upload_lag_seconds") == 0, 120, "the uploads rest", 0.5)
            os.sync()
            topic = "tiered" if number % 4 in (1, 2) else "plain"
            before, stolen = total(brokers, "kronika_storage_bytes_total"), processes.stolen_seconds()
            figures = produce_steadily(brokers, topic, words.seconds)
            rate = (total(brokers, "kronika_storage_bytes_total") - before) / words.seconds / 1e6
            p99[topic].append(figures["p99_ms"])
            print(f"{topic:7} p50 {figures['p50_ms']:5.1f} ms, p99 {figures['p99_ms']:6.1f} ms, {rate:4.1f} MB/s uploaded, "
                  f"{(processes.stolen_seconds() - stolen) / words.seconds:.2f} cores stolen", flush=True)
    plain, tiered = map(statistics.median, p99.values())
    print(f"medians: {plain:.1f} ms without, {tiered:.1f} ms with uploads: {tiered / plain:.2f} times; the bar is 1.2")


def plain_gets(store: object_stores.Store, endpoint: str, at_once: int) -> float:
    """MB/s of curl, which reads each extent whole."""
    extents = {key: size for key, size in store.list().items() if "/topics/" in key}
    urls = [word for key in extents for word in ("-o", os.devnull, f"{endpoint}/{object_stores.BUCKET}/{key}")]
    began = time.monotonic()
    run(["curl", "-sSf", "--noproxy", "*", "--parallel", "--parallel-immediate", "--parallel-max", str(at_once),
         "--user", f"{store.key_id}:{store.secret}", "--aws-sigv4", f"aws:amz:{object_stores.REGION}:s3",
         "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *urls], 900)
    return float(sum(extents.values())) / 1e6 / (time.monotonic() - began)


def reads(store: object_stores.Store, words: argparse.Namespace) -> None:
    """One partition, whose broker is started anew before each pass so that its cache is empty."""
    way = DelayedPort(store.port)
    endpoint = f"http://127.0.0.1:{way.port}"
    with three_brokers(store.settings() | {"storage_endpoint": endpoint}) as brokers:
        brokers.create("cold", 1, (TIERED, "kronika.remote.upload.interval.ms=10000", "local.retention.ms=1"))
        place = ("--topic", "cold", "--partitions", 1)
        records = int(load(brokers, "produce", *place, *LARGE_BATCHES, "--bytes", READ_BYTES, "--seconds", 600)["records"])
        wait_for(lambda: not list(brokers.cluster.dir.glob("*/data/topics/cold-0/*.log")), 600, "only the bucket has the records", 1)
        os.sync()
        for delay_ms in DELAYS_MS:
            way.seconds = delay_ms / 1000
            rounds = []
            for _ in range(words.rounds):
                brokers.cluster.stop()
                brokers.cluster.start()
                rounds.append((plain_gets(store, endpoint, 1), plain_gets(store, endpoint, PARALLEL_GETS),
                               load(brokers, "consume", *place, "--records", records)["mb_per_s"]))
            one, several, consumer = map(statistics.median, zip(*rounds, strict=True))
            print(f"{delay_ms} ms of delay: the consumer {consumer:.0f} MB/s; one GET at a time {one:.0f} ({consumer / one:.2f}), "
                  f"{PARALLEL_GETS} at a time {several:.0f} ({consumer / several:.2f}); the bar is 0.7", flush=True)


def adopt(broker: cluster.Kronika, partitions: int, end: int, catalog: bytes, key: str) -> None:
    """Sends what a restore would: Produce version 9 with the tagged field of proto/kafka/produce.kmsg."""
    def tagged(tag: int, content: bytes) -> bytes:
        return bytes(b"\1" + wire.uvarint(tag) + wire.uvarint(len(content)) + content)
    source, _, topic, *_ = key.split("/")
    configs = ("kronika.restore=bench", f"kronika.restore.origins={source}/{topic}", "retention.ms=-1", TIERED)
    broker.command("topic", "create", "adopted", "-p", str(partitions), *(f"--config={config}" for config in configs))
    wait_for(lambda: broker.metric(0, "kronika_storage_may_upload"), 60, "the broker has marked its bucket")
    restore = b"\1" + wire.compact_string("bench") + struct.pack(">qq", end, end) + tagged(0, wire.uvarint(len(catalog) + 1) + catalog)
    each = [struct.pack(">ib", number, 1) + tagged(10000, restore) for number in range(partitions)]
    topics = wire.compact_array([wire.compact_string("adopted") + wire.compact_array(each) + b"\0"])
    with wire.Connection(broker.port(0), 60) as connection:
        connection.request(0, 9, struct.pack(">bhi", 0, -1, 30_000) + topics + b"\0", flexible=True)
        if any(connection.end_offset("adopted", number) != (0, end) for number in range(partitions)):
            raise RuntimeError("the broker has not adopted the catalog")
    broker.command("topic", "alter", "adopted", "--reset", "kronika.restore")


def checkpoint_and_start(broker: cluster.Kronika, partitions: int) -> tuple[float, float]:
    """Milliseconds. Every partition has a new record, so the checkpoint of the stop writes every catalog."""
    with wire.Connection(broker.port(0), 60) as connection:
        batch = wire.batch([b"v"])
        for number in range(partitions):
            wait_for(lambda at=number: connection.produce("adopted", batch, at)[0] == 0, 60, "a partition takes a record")
    wait_for(lambda: broker.metric(0, "kronika_storage_upload_lag_seconds") == 0, 120, "the uploads rest", 0.5)
    turns.stop_first(broker)
    checkpoints, start = turns.CHECKPOINT.findall(broker.log(0)), turns.start_first(broker) * 1000
    # Else the journal had asked for another checkpoint, which took a part of the work.
    return (float(checkpoints[0]), start) if len(checkpoints) == 1 else checkpoint_and_start(broker, partitions)


def catalogs(store: object_stores.Store, words: argparse.Namespace) -> None:
    """One broker for each of CATALOGS; they take turns."""
    with ExitStack() as stack:
        brokers = []
        for partitions, extents in CATALOGS:
            home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kronika-bench-")))
            key = run([BENCH / "catalog" / "bench_catalog", str(extents), home], 600).stdout.strip()
            store.put(f"{object_stores.PREFIX}/{key}", (home / "object").read_bytes())
            brokers.append(cluster.Kronika(1, CATALOG_SETTINGS | store.settings(), home))
            stack.callback(brokers[-1].stop)
            brokers[-1].start()
            adopt(brokers[-1], partitions, extents, (home / "catalog").read_bytes(), key)
        rounds = [[checkpoint_and_start(broker, size[0]) for broker, size in zip(brokers, CATALOGS, strict=True)]
                  for _ in range(1 + words.rounds)][1:]
    for (partitions, extents), times in zip(CATALOGS, zip(*rounds, strict=True), strict=True):
        checkpoint, start = map(statistics.median, zip(*times, strict=True))
        print(f"{partitions:5,} partitions of {extents:9,} objects: checkpoint {checkpoint:.0f} ms, start {start:.0f} ms")


def main() -> None:
    measures = {"uploads": uploads, "reads": reads, "catalog": catalogs}
    parser = argparse.ArgumentParser(prog="bench/run.sh tiering", description=__doc__)
    parser.add_argument("what", choices=measures)
    parser.add_argument("--store", choices=STORES, default="garage")
    parser.add_argument("--rounds", type=int, default=3, help="of each kind")
    parser.add_argument("--seconds", type=int, default=40, help="of one round of uploads")
    parser.add_argument("--discard", action="store_true", help="uploads: extents are received and thrown away, and spare the store")
    words = parser.parse_args()
    if min(words.rounds, words.seconds) <= 0:
        parser.error("all numbers are above 0")
    with STORES[words.store](MEMORY) as store:
        measures[words.what](store, words)


if __name__ == "__main__":
    main()
