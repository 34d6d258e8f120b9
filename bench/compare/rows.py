"""The rows of the comparison and the bars that Kronika is held to.

A load row is one call of bench_load on a topic of its own; every topic has replication 3 and min.insync.replicas=2.
"""

from dataclasses import dataclass, field, replace


@dataclass(frozen=True)
class Bar:
    """Kronika's value divided by Kafka's: at least, or at most, `limit`."""
    metric: str
    limit: float
    at_least: bool
    own: bool = False  # Kronika's value itself counts
    or_of_disk: float = 0  # this part of the disk's own rate reaches it, too

    def reached(self, kronika, kafka):
        if self.own:
            kafka = 1
        if kafka == 0:
            return kronika == 0 or self.at_least
        return kronika / kafka >= self.limit if self.at_least else kronika / kafka <= self.limit

    def __str__(self):
        return f"{'≥' if self.at_least else '≤'} {self.limit:.3g}{'' if self.own else '×'}"


@dataclass(frozen=True)
class Load:
    name: str
    title: str
    partitions: int
    words: tuple = ()  # for bench_load
    mb: int = 0  # at most, in a whole run; 0: only the time counts
    seconds: float = 0  # at most, in a whole run
    reads: str = ""  # the row whose topic is read
    passes: int = 1
    configs: tuple[str, ...] = ()  # of its topic
    warmed: bool = False  # a warm-up with this load comes before it
    kept: bool = True  # its topic, until the round ends
    follows: str = ""  # a row whose figures or topic it needs
    metrics: tuple = ("mb_per_s", "cpu_s_per_gb")
    bars: tuple = field(default=())


LARGE_BATCHES = ("--set", "batch.size=65536", "--set", "linger.ms=5")
LOADS = (
    Load("saturated", "1 KiB records, 64 KiB batches, linger 5 ms, 6 partitions, saturated", 6, LARGE_BATCHES, mb=2000, seconds=60,
         warmed=True, metrics=("mb_per_s", "disk_bytes_per_byte", "cpu_s_per_gb", "bound_s_per_gb"),
         bars=(Bar("mb_per_s", 4, True, or_of_disk=0.9 / 3.4), Bar("disk_bytes_per_byte", 3.4, False, own=True),
               Bar("cpu_s_per_gb", 1 / 8, False), Bar("bound_s_per_gb", 1 / 32, False))),
    Load("small", "1 KiB records, 4 KiB batches, linger 1 ms, 64 partitions, saturated", 64,
         ("--set", "batch.size=4096", "--set", "linger.ms=1", "--set", "queue.buffering.max.messages=20000"),
         mb=800, seconds=30, warmed=True, metrics=("mb_per_s", "cpu_s_per_gb", "bound_s_per_gb"),
         bars=(Bar("mb_per_s", 20, True), Bar("cpu_s_per_gb", 1 / 32, False), Bar("bound_s_per_gb", 1 / 48, False))),
    Load("one-in-flight", "1 KiB records, one in flight", 1, ("--one-in-flight", "1", "--set", "linger.ms=0"), seconds=15,
         warmed=True, metrics=("mb_per_s", "p50_ms", "p99_ms"), bars=(Bar("p50_ms", 0.5, False),)),
    Load("consume", "consume what 'saturated' wrote, page cache warm, 6 partitions", 6, reads="saturated", follows="saturated", passes=4,
         metrics=("mb_per_s", "cpu_s_per_gb", "disk_read_mb"), bars=(Bar("mb_per_s", 1.2, True), Bar("cpu_s_per_gb", 0.5, False))),
    Load("steady", "20 MB/s through checkpoints and rolls", 6, (*LARGE_BATCHES, "--mb-per-s", 20), seconds=300, kept=False,
         configs=(f"segment.bytes={128 << 20}",), follows="saturated", metrics=("p50_ms", "p99_ms", "p999_ms", "p999_by_p50"),
         bars=(Bar("p50_ms", 1, False), Bar("p999_ms", 0.1, False), Bar("p999_by_p50", 8, False, own=True))),
)
# Run by scenarios.py.
SCENARIOS = (
    Load("cold", "5 MB/s while a consumer reads cold data at full speed", 6, (*LARGE_BATCHES, "--mb-per-s", 5), seconds=30,
         follows="saturated", metrics=("p99_ms", "p99_by_alone", "read_mb_per_s", "disk_read_mb"),
         bars=(Bar("p99_ms", 1, False), Bar("p99_by_alone", 3, False, own=True))),
    Load("behind", "half the own saturated rate, a consumer 30 s behind", 6, LARGE_BATCHES, follows="saturated",
         metrics=("mb_per_s", "p99_ms", "read_by_rate", "disk_read_mb"),
         bars=(Bar("p99_ms", 1, False), Bar("read_by_rate", 0.95, True, own=True), Bar("disk_read_mb", 1, False))),
    Load("java", "an idempotent Java producer with its defaults, 64 partitions", 64, mb=1500, follows="saturated", metrics=("mb_per_s",),
         bars=(Bar("mb_per_s", 4, True),)),
    Load("compaction", "compaction of 6 million small keys, one replica", 1, metrics=("records_per_s",),
         bars=(Bar("records_per_s", 2, True),)),
)
# The row 'workers' runs these again with so many; see bench/compare/README.md.
WORKERS, WORKERS_LOADS = 4, ("saturated", "small")


@dataclass(frozen=True)
class Groups:
    """One call of bench_groups: `groups` consumer groups of `members` each join, become stable and commit offsets."""
    name: str
    title: str
    groups: int
    members: int
    commit_seconds: float = 10
    partitions: int = 6
    metrics: tuple = ("stable_s", "commits_per_s", "cpu_s")
    bars: tuple = field(default=(Bar("stable_s", 1, False), Bar("commits_per_s", 1, True)))


GROUPS = (
    Groups("groups", "1,000 consumer groups of 10 members, 64 commit at a time", 1000, 10),
    Groups("big-group", "one consumer group of 2,000 members, 64 commit at a time", 1, 2000),
)


@dataclass(frozen=True)
class Coordinated:
    """One call of bench_coordinators. `--only` takes its name or its load."""
    name: str
    title: str
    load: str
    partitions: int
    words: tuple[str | int, ...]
    metrics: tuple[str, ...]
    bars: tuple[Bar, ...]
    seconds: float = 0
    leaves: int = 0  # of each group
    queue: str = ""  # of the load 'queues': what bench_coordinators does
    records: int = 0  # of a queue


def transactions(records: int, producers: int) -> Coordinated:
    return Coordinated(f"txn-{records}x{producers}", f"transactions of {records} x 1 KiB, {producers} at a time", "transactions", 6,
                       ("--records", records, "--producers", producers), ("transactions_per_s",),
                       (Bar("transactions_per_s", 1, True),), seconds=8)


def leave(members: int, partitions: int, groups: int, leaves: int) -> Coordinated:
    return Coordinated(f"leave-{members}", f"one of {members:,} members leaves, {partitions:,} partitions", "leave", partitions,
                       ("--members", members, "--groups", groups), ("leave_ms", "leave_error_ms", "heartbeats_per_s"),
                       (Bar("leave_ms", 1, False),), leaves=leaves)


def queue(what: str, title: str, partitions: int, consumers: int, bar: Bar) -> Coordinated:
    return Coordinated(f"queue-{what}", title, "queues", partitions, ("--consumers", consumers), (bar.metric,), (bar,), seconds=20,
                       queue=what, records=1_000_000)


def drain(consumers: int) -> Coordinated:
    return replace(queue("drain", f"share group of {consumers} drains 6 partitions", 6, consumers, Bar("records_per_s", 3, True)),
                   name=f"queue-drain-{consumers}")


COORDINATED = (
    *(transactions(records, producers) for producers in (1, 16) for records in (1, 10, 100)),
    leave(10, partitions=30, groups=40, leaves=1),
    leave(1000, partitions=1000, groups=1, leaves=8),
    *map(drain, (1, 16, 128)),
    replace(queue("acknowledge", "an acknowledgement that is waited for", 1, 1, Bar("p50_ms", 0.5, False)), records=50_000,
            metrics=("p50_ms", "p99_ms")),
    replace(queue("stuck", "one record in 10,000 is never acknowledged", 6, 16, Bar("stuck_by_plain", 0.9, True, own=True)),
            metrics=("records_per_s", "stuck_by_plain")),
    replace(queue("delayed", "lateness of 100,000 delayed records", 6, 4, Bar("max_ms", 100, False, own=True)), records=100_000,
            metrics=("p50_ms", "p99_ms", "max_ms")),
    # The last row of a round: its broker stays away.
    replace(queue("failover", "a share group's pause after its leader's kill", 1, 1, Bar("pause_s", 2, False, own=True)), records=20_000),
)
# With how often each system runs them: Kafka's code is compiled while it runs.
COORDINATOR_WARM_UPS = (
    (replace(transactions(10, 16), name="warm-up-txn", seconds=30), {"kafka": 6, "kronika": 1}),
    (replace(leave(10, partitions=30, groups=100, leaves=1), name="warm-up-leave"), {"kafka": 1, "kronika": 1}),
    (replace(drain(16), name="warm-up-queue"), {"kafka": 3, "kronika": 1}),
)
# group.consumer.heartbeat.interval.ms: Kafka's default, and that of both systems with --tuned.
HEARTBEAT_MS = {False: 5000, True: 500}

# Counted beside the loads: (name, unit, title).
STATES = (
    ("disk", "MB/s", "the disk alone, before the brokers start"),
    ("start", "s", "start of three brokers, directories new, until all serve"),
    ("rss-fresh", "MiB", "resident memory of the three, fresh"),
    ("rss-loaded", "MiB", "resident memory of the three, after the load"),
    ("idle", "% of core", "idle CPU of the three at 150 partitions"),
)
IDLE_PARTITIONS = 150
ROWS = tuple(row.name for row in LOADS + SCENARIOS + GROUPS + COORDINATED) + ("workers", "transactions", "leave", "queues", "idle")
UNITS = {"mb_per_s": "MB/s", "cpu_s_per_gb": "CPU s/GB", "p50_ms": "p50 ms", "p99_ms": "p99 ms", "stable_s": "s to stable",
         "commits_per_s": "commits/s", "cpu_s": "CPU s", "transactions_per_s": "commits/s", "leave_ms": "mean ms",
         "leave_error_ms": "std. error", "heartbeats_per_s": "beats/s", "disk_bytes_per_byte": "disk B/B",
         "bound_s_per_gb": "bound s/GB", "p999_ms": "p99.9 ms", "p999_by_p50": "p99.9/p50", "p99_by_alone": "p99/alone",
         "read_mb_per_s": "read MB/s", "disk_read_mb": "disk MB in", "records_per_s": "records/s",
         "read_by_rate": "read/rate", "stuck_by_plain": "stuck/plain", "max_ms": "max ms", "pause_s": "s"}
