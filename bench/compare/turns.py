"""The longest turn of a large broker's loop, and start, stop and checkpoint by how much is stored; bench/run.sh starts this.

Turns and checkpoints are read from the brokers' logs, which at the level debug have every turn above 50 ms. Each broker has a replica of
every partition. A start lasts until clients are served, a stop from SIGTERM until its process has ended.
"""

import argparse
import json
import os
import re
import signal
import statistics
import struct
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import cluster
import wire
from process import wait_for
from wire import array, string

OFFSET_COMMIT, LIST_GROUPS = 8, 16
PARTITIONS_PER_TOPIC, TOPICS_PER_GROUP = 10, 10
TOPICS_PER_REQUEST, REQUESTS_IN_FLIGHT = 20, 50
SCRAPE_SECONDS, PATIENCE_SECONDS = 5, 180
SEGMENTED, ORDERS = "segmented", "orders"
RECORD_BYTES, FILL_MB_PER_SECOND, ROUNDS = 1024, 200, 5
LOAD_MB_PER_SECOND, JOURNAL_QUARTER_MB = 50, 200  # rounded up
# Retention and compaction look at every log several times within a run.
DEFAULTS = {"log.retention.check.interval.ms": 10_000, "log.cleaner.backoff.ms": 10_000}
SETTINGS = cluster.USUAL_JOURNAL | {"log_level": "debug", "broker_defaults": json.dumps(DEFAULTS)}
TURN = re.compile(r"(?:an event loop iteration|a turn of the loop) took (\d+) ms,? \(?(\d+) ms of [^;]+; \d+ ms went to ([^;\n]+)")
CHECKPOINT = re.compile(r"a checkpoint of \d+ (?:groups|replicas?) took (\d+) ms")


class Logs:
    """What the brokers wrote since it was last asked."""

    def __init__(self, brokers: cluster.Kronika) -> None:
        self.brokers = brokers
        self.read = [""] * brokers.brokers

    def news(self) -> str:
        whole = [self.brokers.log(i) for i in range(self.brokers.brokers)]
        # Each life has a log of its own.
        new = "".join(now.removeprefix(before) for now, before in zip(whole, self.read, strict=True))
        self.read = whole
        return new


@contextmanager
def started(count: int) -> Iterator[cluster.Kronika]:
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as home:
        brokers = cluster.Kronika(count, SETTINGS, home)
        try:
            brokers.start()
            yield brokers
        finally:
            brokers.stop()


def get(brokers: cluster.Kronika, path: str) -> None:
    for broker in range(brokers.brokers):
        with urllib.request.urlopen(f"http://127.0.0.1:{brokers.admin_port(broker)}{path}", timeout=PATIENCE_SECONDS) as answer:
            answer.read()


def ask(brokers: cluster.Kronika, key: int, version: int, body: bytes) -> wire.Reader:
    with wire.Connection(brokers.port(0), PATIENCE_SECONDS) as connection:
        answer: wire.Reader = connection.request(key, version, body)
        return answer


def create(brokers: cluster.Kronika, names: list[str]) -> None:
    shape = struct.pack(">ih", PARTITIONS_PER_TOPIC, brokers.brokers) + array([]) + array([])
    answer = ask(brokers, wire.CREATE_TOPICS, 2, array([string(name) + shape for name in names]) + struct.pack(">ib", 60_000, 0))
    answer.take("i")
    for name, error, text in answer.array(lambda each: (each.string(), each.take("h"), each.string())):
        assert error == 0, f"topic {name}: error {error}: {text}"


def commit(brokers: cluster.Kronika, groups: int, topics: list[str]) -> None:
    """Each group goes from broker to broker until its coordinator has taken it."""
    offsets = array([struct.pack(">iq", partition, 0) + string("") for partition in range(PARTITIONS_PER_TOPIC)])

    def request(group: int) -> bytes:
        own = [string(topics[(group * TOPICS_PER_GROUP + i) % len(topics)]) + offsets for i in range(TOPICS_PER_GROUP)]
        body: bytes = string(f"group-{group}") + struct.pack(">i", -1) + string("") + struct.pack(">q", -1) + array(own)
        return body

    def all_taken() -> bool:
        for broker in range(brokers.brokers):
            asked = left.copy()
            left.clear()
            with wire.Connection(brokers.port(broker), PATIENCE_SECONDS) as connection:
                for first in range(0, len(asked), REQUESTS_IN_FLIGHT):
                    some = asked[first:first + REQUESTS_IN_FLIGHT]
                    for group in some:
                        connection.send(OFFSET_COMMIT, 2, request(group))
                    left.extend(group for group in some if not connection.receive()[1].endswith(b"\0\0"))
        return not left

    left = list(range(groups))
    wait_for(lambda: ask(brokers, wire.FIND_COORDINATOR, 0, string("any")).take("h") == 0, PATIENCE_SECONDS, "a coordinator", 0.2)
    wait_for(all_taken, PATIENCE_SECONDS, "all offsets are committed", 0.5)


def produce(brokers: cluster.Kronika, topic: str, rate: float, value_bytes: int, batch_records: int) -> int:
    """For a second; the bytes that it became."""
    done = brokers.command("bench", "produce", "--topic", topic, "--seconds", "1", "--rate", str(int(rate)), "--format", "json",
                           "--value-bytes", str(value_bytes), "--batch-records", str(batch_records), seconds=PATIENCE_SECONDS)
    return int(json.loads(done.stdout)["records"]) * value_bytes


def roll_segments(brokers: cluster.Kronika, segments: int, partitions: int) -> None:
    """A segment a millisecond; compaction then plans over all of them, and finds each too young."""
    brokers.command("topic", "create", SEGMENTED, "-p", str(partitions), "-r", str(brokers.brokers), "--config", "segment.ms=1")
    while (lacking := segments - sum(1 for _ in brokers.data(0).glob(f"*/{SEGMENTED}-*/*.log"))) > 0:
        produce(brokers, SEGMENTED, min(max(lacking, 100), 1000 * partitions, 2000), 16, 1)
    brokers.command("topic", "alter", SEGMENTED, "--config", "cleanup.policy=compact,delete", "--config", "min.compaction.lag.ms=86400000")


def scrape_while_creating(brokers: cluster.Kronika, seconds: int) -> None:
    for number in range(max(seconds // SCRAPE_SECONDS, 1)):
        began = time.monotonic()
        create(brokers, [f"new-{number}"])
        get(brokers, "/metrics")
        time.sleep(max(0.0, began + SCRAPE_SECONDS - time.monotonic()))


def list_all(brokers: cluster.Kronika) -> None:
    ask(brokers, wire.METADATA, 1, struct.pack(">i", -1))
    ask(brokers, LIST_GROUPS, 0, b"")
    get(brokers, "/v1/status")
    get(brokers, "/v1/brokers")


def fill_journal(brokers: cluster.Kronika) -> None:
    """Until a checkpoint is complete."""
    def checkpoints() -> int:
        return len(CHECKPOINT.findall(brokers.log(0)))

    before = checkpoints()
    for _ in range(JOURNAL_QUARTER_MB // LOAD_MB_PER_SECOND):
        produce(brokers, "topic-0", LOAD_MB_PER_SECOND * 1e6 / RECORD_BYTES, RECORD_BYTES, 64)
    wait_for(lambda: checkpoints() > before, PATIENCE_SECONDS, "a checkpoint", 0.5)


def stop_first(brokers: cluster.Kronika) -> float:
    """Seconds."""
    pid, began = brokers.pid(0), time.monotonic()
    os.kill(pid, signal.SIGTERM)
    wait_for(lambda: not Path(f"/proc/{pid}").exists(), PATIENCE_SECONDS, "the broker has ended", 0.001)
    return time.monotonic() - began


def start_first(brokers: cluster.Kronika) -> float:
    """Seconds, by its log."""
    brokers.restart(0)
    wait_for(lambda: "listening for clients" in brokers.log(0), PATIENCE_SECONDS, "the broker serves", 0.2)
    lines = brokers.log(0).splitlines()
    serves = next(line for line in lines if "listening for clients" in line)
    first, last = (datetime.fromisoformat(line.split()[0]) for line in (lines[0], serves))
    return (last - first).total_seconds()


@contextmanager
def phase(name: str, logs: Logs) -> Iterator[None]:
    """Prints its row, and one more for each other cause of a turn above 100 ms."""
    began = time.monotonic()
    yield
    seconds = time.monotonic() - began
    time.sleep(0.2)  # the log is written by another thread
    turns = sorted(((int(cpu), int(whole), cause) for whole, cpu, cause in TURN.findall(logs.news())), reverse=True)
    longest: dict[str, tuple[int, int]] = {}
    for cpu, whole, cause in turns:
        if cpu > 100 or not longest:
            longest.setdefault(cause, (cpu, whole))
    head = f"{name:22} {seconds:8.1f} {sum(cpu > 100 for cpu, _, _ in turns):13}"
    for cause, (cpu, whole) in longest.items():
        print(f"{head} {cpu:15} {whole:9}  {cause}", flush=True)
        head = " " * len(head)
    if not longest:
        print(f"{head} {'<= 50':>15} {'<= 50':>9}", flush=True)


def measure_turns(words: argparse.Namespace) -> None:
    topics = [f"topic-{number}" for number in range(words.partitions // PARTITIONS_PER_TOPIC)]
    print("phase                   seconds  above 100 ms  longest CPU ms  whole ms  its cause", flush=True)
    with started(words.brokers) as brokers:
        logs = Logs(brokers)
        with phase("roll segments", logs):
            roll_segments(brokers, words.segments, words.segmented)
        with phase("create partitions", logs):
            for first in range(0, len(topics), TOPICS_PER_REQUEST):
                create(brokers, topics[first:first + TOPICS_PER_REQUEST])
        with phase("commit offsets", logs):
            commit(brokers, words.groups, topics)
        with phase("checkpoint", logs):
            fill_journal(brokers)
        with phase("scrape, create topics", logs):
            scrape_while_creating(brokers, words.seconds)
        with phase("list all", logs):
            list_all(brokers)
        with phase("stop one broker", logs):
            stop_first(brokers)
            time.sleep(SCRAPE_SECONDS * (words.brokers > 1))  # the others take its leaderships
        with phase("start it", logs):
            start_first(brokers)
            time.sleep(SCRAPE_SECONDS)


def measure_stored(gib: float) -> str:
    """Medians. Each round writes enough for a checkpoint, and then stops and starts the broker."""
    with started(1) as brokers:
        brokers.command("topic", "create", ORDERS, "-p", "6", "-r", "1")
        written = 0
        while written < gib * 2**30:
            written += produce(brokers, ORDERS, FILL_MB_PER_SECOND * 1e6 / RECORD_BYTES, RECORD_BYTES, 64)
        logs = Logs(brokers)
        starts, stops, checkpoints = [], [], []
        for _ in range(ROUNDS):
            os.sync()
            logs.news()
            took: list[str] = []
            while not took:
                produce(brokers, ORDERS, LOAD_MB_PER_SECOND * 1e6 / RECORD_BYTES, RECORD_BYTES, 64)
                took = CHECKPOINT.findall(logs.news())
            checkpoints.append(int(took[-1]))
            stops.append(stop_first(brokers) * 1000)
            starts.append(start_first(brokers) * 1000)
    return f"{gib:10g}" + "".join(f" {statistics.median(each):14.0f}" for each in (starts, stops, checkpoints))


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh turns", description=__doc__)
    parser.add_argument("--only", choices=("turns", "stored"), help="one of the two tables")
    parser.add_argument("--brokers", type=int, default=1, help="for the turns")
    parser.add_argument("--partitions", type=int, default=50_000, help=f"{PARTITIONS_PER_TOPIC} a topic")
    parser.add_argument("--groups", type=int, default=10_000, help=f"with {TOPICS_PER_GROUP * PARTITIONS_PER_TOPIC} offsets each")
    parser.add_argument("--segments", type=int, default=20_000, help="on each broker")
    parser.add_argument("--segmented", type=int, default=1, help="the partitions that share those segments")
    parser.add_argument("--seconds", type=int, default=30, help="of scraping while topics are created")
    parser.add_argument("--gib", type=float, action="append", help="stored before start, stop and checkpoint are timed; 1 and 10")
    words = parser.parse_args()
    sizes = words.gib or [1, 10]
    if min(*sizes, words.brokers, words.groups, words.segments, words.segmented, words.seconds) <= 0:
        parser.error("all numbers are above 0")
    if words.partitions < TOPICS_PER_GROUP * PARTITIONS_PER_TOPIC:
        parser.error(f"a group has offsets of {TOPICS_PER_GROUP * PARTITIONS_PER_TOPIC} partitions: there are at least as many")
    if words.only != "stored":
        measure_turns(words)
    if words.only != "turns":
        print("GiB stored       start ms        stop ms  checkpoint ms", flush=True)
        for gib in sizes:
            print(measure_stored(gib), flush=True)


if __name__ == "__main__":
    main()
