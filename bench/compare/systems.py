"""The two systems under the same roof: three brokers of each, started anew for a round, with its topics made alike."""

import json
import os
import re
import sys
import time
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "support"))
import cluster
import processes
from process import run, wait_for
from rows import HEARTBEAT_MS

BROKERS = 3
JOURNAL_FILES, JOURNAL_FILE_BYTES = 8, 64 << 20  # a broker's defaults
# With --tuned both systems get the first, and Kafka loses the pauses that Kronika does not make.
TUNED = {"group.consumer.heartbeat.interval.ms": HEARTBEAT_MS[True]}
TUNED_KAFKA = {"group.consumer.min.heartbeat.interval.ms": HEARTBEAT_MS[True], "group.consumer.assignment.interval.ms": 0,
               "add.partitions.to.txn.retry.backoff.ms": 1}


class System:
    """One round's cluster, in `folder`; used with `with`."""

    name = ""
    cluster_class: Any = None
    brokers = BROKERS

    def __init__(self, folder: Path, tuned: bool = False, workers: int | None = None) -> None:
        self.tuned = tuned
        settings = cluster.USUAL_JOURNAL | ({"broker_defaults": json.dumps(TUNED)} if tuned else {})
        settings |= {"workers": workers} if workers else {}
        self.cluster = self.cluster_class(self.brokers, settings, folder)
        self.bootstrap = ",".join(f"127.0.0.1:{self.cluster.port(i)}" for i in range(self.brokers))

    def __enter__(self):
        begin = time.monotonic()
        try:
            self.cluster.start()
        except BaseException:
            self.cluster.stop()
            raise
        self.start_seconds = time.monotonic() - begin
        self.pids = [self.cluster.pid(i) for i in range(self.brokers)]
        return self

    def __exit__(self, *_):
        self.cluster.stop()

    def wait_for_first_start(self) -> None:
        """Until the brokers have done what they do only once in their lives."""

    def command(self, *words: str) -> None:
        run([cluster.BINARY, *words, "-b", self.bootstrap])

    def create(self, topic: str, partitions: int, configs: tuple[str, ...] = ()) -> None:
        self.command("topic", "create", topic, "-p", str(partitions), "-r", str(self.brokers),
                     *(f"--config={config}" for config in (f"min.insync.replicas={self.brokers // 2 + 1}", *configs)))

    def delete(self, topic: str) -> None:
        """Until its bytes have left the disk, which could not hold those of all rows."""
        self.command("topic", "delete", topic, *(["--now"] if self.name == "kronika" else []))
        folder = re.compile(rf"{topic}-\d")
        wait_for(lambda: not any(folder.match(name) for _, names, _ in os.walk(self.cluster.dir) for name in names), 120,
                 f"the folders of {topic} are gone", 0.2)

    def kill_leader(self, topic: str) -> None:
        """Of the topic's first partition."""
        described = json.loads(run([cluster.BINARY, "topic", "describe", topic, "--format", "json", "-b", self.bootstrap]).stdout)
        self.cluster.kill(described["partitions"][0]["leader"] - 1)

    def counters(self):
        """What a row's budget is made of; differences of two of these count."""
        return {"at": time.monotonic(), "cpu": processes.cpu_seconds(self.pids), "disk": processes.bytes_written(self.pids),
                "threads": processes.cpu_seconds_by_thread(self.pids), "machine": processes.machine_busy_seconds(),
                "read": processes.bytes_read(self.pids), "tasks": [processes.cpu_seconds_by_task(pid) for pid in self.pids],
                "stolen": processes.stolen_seconds(), "own": self.own_counters()}

    def own_counters(self):
        return {}


class Kronika(System):
    name = "kronika"
    cluster_class = cluster.Kronika

    def wait_for_first_start(self) -> None:
        def is_filled(broker: int) -> bool:
            files = sum(file.name.endswith(f"-{JOURNAL_FILE_BYTES}.wal") for file in self.cluster.journal_files(broker))
            return bool(files >= JOURNAL_FILES * (1 + self.cluster.metric(broker, "kronika_shards")))
        wait_for(lambda: all(map(is_filled, range(self.brokers))), 300, "the journals are filled with zeros", 0.2)

    def own_counters(self):
        """Sums over the brokers of what only Kronika tells."""
        sums = {"commits": 0, "journal_bytes": 0, "frames": 0, "produce_requests": 0, "fetch_requests": 0}
        for broker in range(self.brokers):
            status = self.cluster.status(broker)
            sums["commits"] += status["journal"]["commits"]
            sums["journal_bytes"] += status["journal"]["bytes_written"]
            sums["frames"] += sum(peer["frames_out"] for peer in status["peers"])
            for line in self.cluster.get(broker, "/metrics").splitlines():
                for api in ("Produce", "Fetch"):
                    if line.startswith(f'kronika_requests_total{{api="{api}"}}'):
                        sums[f"{api.lower()}_requests"] += int(float(line.split()[-1]))
        return sums


class PeerKafka(cluster.Kafka):
    """With Kafka's own defaults, the heap's included; only a deleted topic's files go at once."""

    HEAP = "1g"
    PROPERTIES: tuple[str, ...] = ("log.segment.delete.delay.ms=100",)


class Kafka(System):
    name = "kafka"
    cluster_class = PeerKafka

    def __init__(self, folder: Path, tuned: bool = False) -> None:
        super().__init__(folder, tuned)
        if tuned:
            self.cluster.PROPERTIES += tuple(f"{key}={value}" for key, value in (TUNED | TUNED_KAFKA).items())


def of_name(name: str) -> type[System]:
    return {"kronika": Kronika, "kafka": Kafka}[name]

