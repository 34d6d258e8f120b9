"""A cluster of `bench/run.sh everyday`: its volumes, limits and cores, and the counters of its brokers and devices."""

import os
import re
import tempfile
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

import systems
import cluster
import power
from everyday_rows import Row, Setup
from process import run, wait_for

CLUSTER_MIB = 36 << 10
PARTITIONS_PER_REQUEST = 10_000
SCRAPE_SECONDS_MAX = 60  # a saturated broker with 20,000 partitions can take more than 5 s
METRICS = {"checkpoints": "kronika_checkpoints_total", "journal_commits": "kronika_journal_commits_total",
           "referenced_bytes": "kronika_journal_bytes_referenced_total", "produce_errors": 'kronika_request_errors_total{api="Produce"'}


def missing(system: str, setup: Setup) -> str | None:
    """Why this cluster cannot run here, if it cannot."""
    if setup.brokers == 1 and len(os.sched_getaffinity(0)) < 2:
        return "it needs two cores"
    if setup.volumes and os.geteuid() != 0:
        return "only root can create its loop devices"
    reasons = (systems.of_name(system).cluster_class.missing(), setup.volumes and power.missing(), setup.limited and power.Limits.missing())
    return next((str(reason) for reason in reasons if reason), None)


class Brokers:
    """Starts a new cluster, which `stack` removes."""

    def __init__(self, stack: ExitStack, system: str, setup: Setup, settings: dict[str, str]) -> None:
        self.setup = setup
        self.is_kafka = system == "kafka"
        self.numbers = range(setup.brokers)
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kronika-bench-")))
        self.cluster = systems.of_name(system).cluster_class(setup.brokers, cluster.USUAL_JOURNAL | settings, folder)
        self.bootstrap = ",".join(f"127.0.0.1:{self.cluster.port(i)}" for i in self.numbers)
        volumes = []
        if setup.volumes:
            volumes = power.mount_volumes(stack, self.cluster, CLUSTER_MIB // setup.brokers, setup.journal_volume, allocate=True)
        self.mounts = [volume.point for volume in volumes] or [folder]
        limits = power.Limits(stack, volumes) if setup.limited else None
        stack.callback(power.kill_brokers, self.cluster)
        self._start(stack)
        self.pids = [self.cluster.pid(i) for i in self.numbers]
        if not self.is_kafka:
            self._wait_for_journals(int(settings.get("journal_files", systems.JOURNAL_FILES)))
        if limits:
            limits.apply_to(self.pids)

    def _start(self, stack: ExitStack) -> None:
        """The broker, and later the clients, inherit this process's core."""
        if self.setup.brokers > 1:
            self.cluster.start()
            return
        cores = os.sched_getaffinity(0)
        stack.callback(os.sched_setaffinity, 0, cores)
        os.sched_setaffinity(0, {max(cores)})
        self.cluster.start()
        os.sched_setaffinity(0, {min(cores)})

    def _wait_for_journals(self, files: int) -> None:
        wait_for(lambda: all(self.cluster.metric(i, "kronika_journal_files") >= files for i in self.numbers), 120,
                 "the journals are filled with zeros", 0.2)

    def create_topic(self, row: Row) -> None:
        def topic(*words: str) -> None:
            run([cluster.BINARY, "topic", *words, "--timeout-ms", "120000", "-b", self.bootstrap], 150)

        count = min(row.partitions, PARTITIONS_PER_REQUEST)
        topic("create", row.topic, "-p", str(count), "-r", str(self.setup.brokers),
              f"--config=min.insync.replicas={self.setup.brokers // 2 + 1}", *(["--config=flush.messages=1"] if row.flush else []))
        while count < row.partitions:
            count = min(row.partitions, count + PARTITIONS_PER_REQUEST)
            topic("add-partitions", row.topic, "--partitions", str(count))

    def _metrics(self, broker: int) -> dict[str, int]:
        lines = self.cluster.get(broker, "/metrics", SCRAPE_SECONDS_MAX).splitlines()
        return {name: sum(int(float(line.split()[-1])) for line in lines if line.startswith(metric)) for name, metric in METRICS.items()}

    def checkpoints(self) -> list[float]:
        return [] if self.is_kafka else [self._metrics(i)["checkpoints"] for i in self.numbers]

    def counters(self) -> Counter[str]:
        """Totals of all brokers. Kronika has no metric of ISR shrinks, and Kafka's needs JMX, so they are counted in the logs."""
        found: Counter[str] = Counter()
        for i in self.numbers:
            if self.is_kafka:
                found["isr_shrinks"] += (self.cluster.data(i).parent / "server.log").read_bytes().count(b"Shrinking ISR")
                continue
            found["isr_shrinks"] += sum(map(int, re.findall(r"fell behind: it is out of sync in (\d+)", self.cluster.log(i))))
            found.update(self._metrics(i))
        return found

    def devices(self) -> list[dict[str, int]]:
        """The counters of each block device."""
        return [counters for point in self.mounts if (counters := power.device_counters(point))]

    def sync(self) -> None:
        run(["sync", "--file-system", *self.mounts], 300)
