"""A cluster of `bench/run.sh everyday` or `cores`: its volumes, limits and cores, and the counters of its brokers and devices."""

import os
import re
import tempfile
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import systems
import cluster
import power
from everyday_rows import Setup
from process import run, wait_for

CLUSTER_MIB = 36 << 10
PARTITIONS_PER_REQUEST = 10_000
SCRAPE_SECONDS_MAX = 60  # a saturated broker with 20,000 partitions can take more than 5 s
METRICS = {"checkpoints": "kronika_checkpoints_total", "journal_commits": "kronika_journal_commits_total",
           "referenced_bytes": "kronika_journal_bytes_referenced_total", "produce_errors": 'kronika_request_errors_total{api="Produce"'}


def missing(system: str, setup: Setup) -> str | None:
    """Why this cluster cannot run here, if it cannot."""
    if setup.pinned and len(os.sched_getaffinity(0)) < 2:
        return "it needs two cores"
    if setup.volumes and os.geteuid() != 0:
        return "only root can create its loop devices"
    reasons = (systems.of_name(system).cluster_class.missing(), setup.volumes and power.missing(), setup.limited and power.Limits.missing())
    return next((str(reason) for reason in reasons if reason), None)


class Brokers:
    """Starts a new cluster, which `stack` removes. `settings` are Kronika's node keys, and `new_kafka` replaces Kafka's usual cluster."""

    def __init__(self, stack: ExitStack, system: str, setup: Setup, settings: dict[str, str],
                 new_kafka: Callable[[Path], Any] | None = None) -> None:
        self.setup = setup
        self.is_kafka = system == "kafka"
        self.numbers = range(setup.brokers)
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kronika-bench-")))
        if setup.memory_budget:
            settings = {"memory_budget_bytes": setup.memory_budget} | settings
        if self.is_kafka and new_kafka:
            self.cluster = new_kafka(folder)
        else:
            self.cluster = systems.of_name(system).cluster_class(setup.brokers, cluster.USUAL_JOURNAL | settings, folder)
        self.bootstrap = ",".join(f"127.0.0.1:{self.cluster.port(i)}" for i in self.numbers)
        volumes = []
        if setup.volumes:
            mib = CLUSTER_MIB // (setup.brokers + setup.data_volumes)
            volumes = power.mount_volumes(stack, self.cluster, mib, setup.journal_volume, allocate=True)
            if setup.data_volumes:
                volumes = power.mount_further_volumes(stack, self.cluster, setup.data_volumes, mib, allocate=True)
        self.mounts = [volume.point for volume in volumes] or [folder]
        limits = power.Limits(stack, volumes) if setup.limited else None
        stack.callback(power.kill_brokers, self.cluster)
        self._start(stack)
        self.pids = [self.cluster.pid(i) for i in self.numbers]
        if not self.is_kafka:
            self._wait_for_journals(int(settings.get("journal_files", systems.JOURNAL_FILES)))
        if setup.data_volumes:
            self.cluster.command("config", "set", "--broker", "1", f"cordoned.log.dirs={self.cluster.data(0)}")
        if limits:
            limits.apply_to(self.pids)

    def _start(self, stack: ExitStack) -> None:
        """The broker, and later the clients, inherit this process's core."""
        if not self.setup.pinned:
            self.cluster.start()
            return
        cores = os.sched_getaffinity(0)
        stack.callback(os.sched_setaffinity, 0, cores)
        os.sched_setaffinity(0, {max(cores)})
        self.cluster.start()
        os.sched_setaffinity(0, {min(cores)})

    def _wait_for_journals(self, files: int) -> None:
        """Each shard has a journal of so many files, and so has the main loop."""
        wait_for(lambda: all(self.cluster.metric(i, "kronika_journal_files") >= files * (1 + self.cluster.metric(i, "kronika_shards"))
                             for i in self.numbers), 300, "the journals are filled with zeros", 0.2)

    def _topic_command(self, *words: str) -> None:
        run([cluster.BINARY, "topic", *words, "--timeout-ms", "120000", "-b", self.bootstrap], 150)

    def create_topic(self, topic: str, partitions: int, flush: bool = False) -> None:
        count = min(partitions, PARTITIONS_PER_REQUEST)
        self._topic_command("create", topic, "-p", str(count), "-r", str(self.setup.brokers),
                            f"--config=min.insync.replicas={self.setup.brokers // 2 + 1}",
                            *(["--config=flush.messages=1"] if flush else []))
        while count < partitions:
            count = min(partitions, count + PARTITIONS_PER_REQUEST)
            self._topic_command("add-partitions", topic, "--partitions", str(count))

    def delete_topics(self, topics: list[str]) -> None:
        """Returns once their folders are gone, so that removing them costs the next row nothing."""
        for topic in topics:
            self._topic_command("delete", topic, *([] if self.is_kafka else ["--now"]))
        prefixes = tuple(f"{topic}-" for topic in topics)
        wait_for(lambda: not any(name.startswith(prefixes) for _, names, _ in os.walk(self.cluster.dir) for name in names), 120,
                 f"the folders of {', '.join(topics)} are gone", 0.2)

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
