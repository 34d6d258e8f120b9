"""A mirror of Apache Kafka into three Kronika brokers, compared with MirrorMaker 2 between the same systems; bench/run.sh starts this.

copy: rate and CPU cost of a first copy, from its first record to its last, and then the lag under a steady load.
local: latency of the target's own producers before, during and after a first copy.
size: memory and threads of the target with mirrors of many partitions, and with as many ordinary partitions.

Each measurement gets a new target. MirrorMaker has the JVM options of its start script, and one task per core.
"""

import argparse
import bisect
import json
import os
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import cluster
import processes
import systems
import wire
from process import Process, run, wait_for

PARTITIONS, RECORD_BYTES = 6, 1024
SAMPLE_SECONDS, TIMEOUT_SECONDS = 0.05, 1800
MIRROR, MIRROR_MAKER = "mirror", "MirrorMaker 2"
MIRROR_MAKER_SETTINGS = """
clusters = source, target
source.bootstrap.servers = {source}
target.bootstrap.servers = {target}
source->target.enabled = true
topics = {topic}
tasks.max = {tasks}
replication.policy.class = org.apache.kafka.connect.mirror.IdentityReplicationPolicy
replication.factor = 3
offset-syncs.topic.location = target
emit.heartbeats.enabled = false
plugin.discovery = service_load
target.plugin.discovery = service_load
"""


class EndOffsets(ExitStack):
    """Reads a topic's end offsets over open connections, cheaply enough to poll."""

    def __init__(self, system: systems.System, topic: str) -> None:
        super().__init__()
        self.topic, self.leaders, self.ends = topic, [0] * PARTITIONS, [0] * PARTITIONS
        self.connections = [self.enter_context(wire.Connection(system.cluster.port(broker), 60)) for broker in range(system.brokers)]

    def read(self) -> list[int]:
        """A partition without a leader keeps its last value."""
        for partition in range(PARTITIONS):
            for _ in self.connections:
                error, end = self.connections[self.leaders[partition]].end_offset(self.topic, partition)
                if not error:
                    self.ends[partition] = end
                    break
                self.leaders[partition] = (self.leaders[partition] + 1) % len(self.connections)
        return list(self.ends)


def count_records(system: systems.System, topic: str) -> int:
    with EndOffsets(system, topic) as ends:
        return sum(ends.read())


def produce(system: systems.System, topic: str, seconds: int, mb_per_second: float, *options: str) -> dict[str, float]:
    done = run([cluster.BINARY, "bench", "produce", "-b", system.bootstrap, "--topic", topic, f"--seconds={seconds}", "--format=json",
                f"--value-bytes={RECORD_BYTES}", f"--rate={int(mb_per_second * 1e6 / RECORD_BYTES)}", *options], seconds + 120)
    return dict(json.loads(done.stdout))


@contextmanager
def new_target() -> Iterator[systems.System]:
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as folder, systems.Kronika(Path(folder)) as target:
        target.wait_for_first_start()
        yield target


def mirror_command(target: systems.System, verb: str, *options: str) -> list[str]:
    return [str(cluster.BINARY), "mirror", verb, "bench", *options, "--format=json", "--admin", f"127.0.0.1:{target.cluster.admin_port(0)}"]


def start_copier(name: str, source: systems.System, target: systems.System, topic: str, *link_options: str) -> Process:
    """MirrorMaker, or the command that creates the link. The copy may begin before that command ends."""
    log, settings = target.cluster.dir / "copier.log", target.cluster.dir / "mirror-maker.properties"
    if name == MIRROR:
        return Process(mirror_command(target, "create", "--source", source.bootstrap, "--topic", topic, "--replication-factor=3",
                                      *link_options), log)
    settings.write_text(MIRROR_MAKER_SETTINGS.format(source=source.bootstrap, target=target.bootstrap, topic=topic, tasks=os.cpu_count()))
    jars = cluster.Kafka.jars()
    return Process(["java", "-Xms256M", "-Xmx2G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
                    f"-Dlog4j2.configurationFile={jars.parent}/log-tools.xml", "-cp", f"{jars}/*",
                    "org.apache.kafka.connect.mirror.MirrorMaker", settings], log)


def await_records(copier: Process, ends: EndOffsets, wanted: int, seconds: int = TIMEOUT_SECONDS) -> int:
    deadline = time.monotonic() + seconds
    while (count := sum(ends.read())) < wanted:
        if time.monotonic() > deadline or (not copier.running() and copier.wait(0) != 0):
            sys.exit(f"{copier.output()[-3000:]}\nthe copy stopped at {count} of {wanted} records")
        time.sleep(SAMPLE_SECONDS)
    return count


def measure_lag(name: str, source: systems.System, copied: EndOffsets, options: argparse.Namespace) -> None:
    """The lag of a sample is the time until the target is seen to have all that the source had then."""
    wanted: list[tuple[float, list[int]]] = []
    seen: list[tuple[float, list[int]]] = []

    def covers(ends: list[int], others: list[int]) -> bool:
        return all(end >= other for end, other in zip(ends, others, strict=True))

    def lag(at: float, ends: list[int]) -> float:
        return max(0.0, seen[bisect.bisect_left(seen, True, key=lambda sample: covers(sample[1], ends))][0] - at)
    with ThreadPoolExecutor(1) as pool, EndOffsets(source, copied.topic) as written:
        load = pool.submit(produce, source, copied.topic, options.seconds, options.load_mb)
        while not wanted or not load.done() or not covers(seen[-1][1], wanted[-1][1]):
            if not wanted or not load.done():
                wanted.append((time.monotonic(), written.read()))
            ends = copied.read()
            seen.append((time.monotonic(), ends))
            if seen[-1][0] - wanted[-1][0] > 300:
                sys.exit(f"{name} stopped at {ends}, before {wanted[-1][1]}")
            time.sleep(SAMPLE_SECONDS)
    rate = load.result()["mb_per_second"]
    lags = statistics.quantiles([1000 * lag(*sample) for sample in wanted], n=100, method="inclusive")
    print(f"{name}: lag at {rate} MB/s: p50 {lags[49]:.0f} ms, p99 {lags[98]:.0f} ms, sampled every {1000 * SAMPLE_SECONDS:.0f} ms"
          + ("; the goal is a p99 below 1000 ms" if name == MIRROR else ""), flush=True)


def measure_copy(name: str, source: systems.System, options: argparse.Namespace) -> tuple[float, float]:
    """Returns MB/s, and CPU seconds per GB of the copier and the target together."""
    live, total = f"live-{name.split()[0]}", count_records(source, "backlog")
    source.create(live, PARTITIONS)
    with (new_target() as target, EndOffsets(target, "backlog") as ends, EndOffsets(target, live) as live_ends,
          start_copier(name, source, target, f"backlog|{live}") as copier):
        pids = target.pids + ([copier.pid] if name == MIRROR_MAKER else [])
        first = await_records(copier, ends, 1, 300)
        if first > total / 2:
            sys.exit("the copy is too short to measure; raise --gib")
        begin, cpu, stolen = time.monotonic(), processes.cpu_seconds(pids), processes.stolen_seconds()
        await_records(copier, ends, total)
        seconds, megabytes = time.monotonic() - begin, (total - first) * RECORD_BYTES / 1e6
        cost = 1000 * (processes.cpu_seconds(pids) - cpu) / megabytes
        print(f"{name}: {megabytes:.0f} MB at {megabytes / seconds:.1f} MB/s; with the target {cost:.1f} CPU seconds per GB and "
              f"{processes.resident_mib(pids):.0f} MiB; {(processes.stolen_seconds() - stolen) / seconds:.2f} cores stolen", flush=True)
        os.sync()
        measure_lag(name, source, live_ends, options)
    return megabytes / seconds, cost


def compare_copies(source: systems.System, options: argparse.Namespace) -> None:
    (rate, cost), (other_rate, other_cost) = (measure_copy(name, source, options) for name in (MIRROR, MIRROR_MAKER))
    print(f"the mirror has {rate / other_rate:.1f} times MirrorMaker's rate (the goal is at least 3) "
          f"at {cost / other_cost:.2f} of its CPU cost (at most 0.2)", flush=True)


def measure_local_producers(source: systems.System, options: argparse.Namespace) -> None:
    """In windows of two seconds, since the copy's duration is not known in advance. The last window does not count."""
    total, windows = count_records(source, "backlog"), range(max(1, options.seconds // 4))
    with new_target() as target, EndOffsets(target, "backlog") as ends:
        def p99() -> float:
            return produce(target, "local", 2, options.load_mb)["p99_ms"]
        target.create("local", PARTITIONS)
        p99()  # warms up
        before, during = [p99() for _ in windows], []
        with start_copier(MIRROR, source, target, "backlog", *([f"--rate={options.rate}"] if options.rate else [])) as copier:
            copied = first = await_records(copier, ends, 1, 300)
            begin = time.monotonic()
            while copied < total and time.monotonic() - begin < options.seconds:
                during.append(p99())
                copied = await_records(copier, ends, copied + 1, 60)
            rate = (copied - first) * RECORD_BYTES / 1e6 / (time.monotonic() - begin)
            await_records(copier, ends, total)
        os.sync()
        after = [p99() for _ in windows]
    if not (during := during[:-1]):
        sys.exit("the copy is too short to measure; raise --gib")
    for when, values in (("before", before), ("during", during), ("after", after)):
        print(f"local p99 {when} the copy: median {statistics.median(values):.1f} ms, worst {max(values):.1f} ms of {len(values)} windows")
    print(f"a first copy at {rate:.0f} MB/s multiplies the local p99 by "
          f"{statistics.median(during) / statistics.median(before + after):.2f} (the goal is at most 2)", flush=True)


def create_partitions(system: systems.System, numbers: range) -> None:
    """For each number a topic of 100 partitions with 500 records."""
    for number in numbers:
        system.create(f"many-{number}", 100)
        run([cluster.BINARY, "topic", "produce", f"many-{number}", "-K:", "-b", system.bootstrap],
            stdin="".join(f"{key}:value\n" for key in range(500)))


def print_size(what: str, target: systems.System, seconds: float) -> None:
    cpu = processes.cpu_seconds(target.pids)
    time.sleep(seconds)
    threads = sum(len(processes.cpu_seconds_by_task(pid)) for pid in target.pids)
    print(f"{what}: {processes.resident_mib(target.pids) / target.brokers:.0f} MiB, {threads / target.brokers:.1f} threads and "
          f"{(processes.cpu_seconds(target.pids) - cpu) / seconds / target.brokers:.3f} cores per broker without load", flush=True)


def mirrored_records(target: systems.System) -> int:
    (link,) = json.loads(run(mirror_command(target, "status"), check=False).stdout)["links"]
    return sum(partition["copied_end"] or 0 for topic in link["topics"] for partition in topic["partitions"])


def measure_size(source: systems.System, numbers: range, seconds: float) -> None:
    """`numbers` are those of the topics that the source does not have yet."""
    create_partitions(source, numbers)
    with new_target() as target:
        run(mirror_command(target, "create", "--source", source.bootstrap, "--topic=many-.*", "--replication-factor=3"), 300)
        wait_for(lambda: mirrored_records(target) == 500 * numbers.stop, 600, "every record is copied", 2)
        print_size(f"{100 * numbers.stop} mirrored partitions, source brokers: {source.brokers}", target, seconds)
    with new_target() as target:
        create_partitions(target, range(numbers.stop))
        print_size(f"{100 * numbers.stop} ordinary partitions", target, seconds)


def measure_sizes(source: systems.System, options: argparse.Namespace) -> None:
    counts = sorted(partitions // 100 for partitions in options.partitions)
    for existing, count in zip([0, *counts], counts, strict=False):
        measure_size(source, range(existing, count), options.seconds / 3)


def main() -> None:
    parts = {"copy": compare_copies, "local": measure_local_producers, "size": measure_sizes}
    parser = argparse.ArgumentParser(prog="bench/run.sh mirror", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=list(parts), default=list(parts), help="the measurements to run")
    parser.add_argument("--gib", type=float, default=2, help="size of the first copy")
    parser.add_argument("--batch-records", type=int, default=16, help="records of 1 KiB in each batch of the first copy")
    parser.add_argument("--load-mb", type=float, default=5, help="MB/s of the steady loads")
    parser.add_argument("--rate", help="for local: the link's rate limit for each broker, such as 8MB")
    parser.add_argument("--seconds", type=int, default=30, help="duration of the steady loads")
    parser.add_argument("--partitions", type=int, nargs="+", default=[500, 5000], help="for size: multiples of 100")
    parser.add_argument("--source-brokers", type=int, default=1, help="number of Kafka brokers")
    options = parser.parse_args()
    if min(options.gib, options.batch_records, options.load_mb, options.seconds, options.source_brokers, *options.partitions) <= 0:
        parser.error("all numbers must be positive")
    if any(partitions % 100 for partitions in options.partitions):
        parser.error("--partitions takes multiples of 100")

    class Source(systems.Kafka):
        brokers = options.source_brokers
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as folder, Source(Path(folder)) as source:
        if set(options.only) != {"size"}:
            source.create("backlog", PARTITIONS)
            while (missing := options.gib * 2**30 - count_records(source, "backlog") * RECORD_BYTES) > 0:
                produce(source, "backlog", 1, missing / 1e6 + 1, f"--batch-records={options.batch_records}")
            os.sync()
        for name, measure in parts.items():
            if name in options.only:
                measure(source, options)


if __name__ == "__main__":
    main()
