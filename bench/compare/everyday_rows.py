"""The rows of `bench/run.sh everyday`, and the clusters that they run on. bench/compare/README.md describes them."""

from dataclasses import dataclass

RECORD_BYTES = 1024


@dataclass(frozen=True)
class Setup:
    """Rows with the same setup share a cluster."""

    name: str
    brokers: int = 3
    pinned: bool = False  # the broker has one core, and the clients another
    volumes: bool = True  # one for each broker
    limited: bool = False
    journal_volume: bool = False
    memory_budget: str | None = None  # Kronika's memory_budget_bytes
    data_volumes: int = 0  # further data directories of a single broker; they get all replicas, and only they are limited


@dataclass(frozen=True)
class Row:
    name: str
    setup: Setup
    partitions: int
    seconds: float
    rate: int = 0  # records per second; 0 is as fast as possible
    java: bool = False
    lag_seconds: float = 0
    pause_seconds: float = 0  # of the consumer, at the beginning
    cold_reader: bool = False
    flush: bool = False  # flush.messages=1

    @property
    def topic(self) -> str:
        return f"{'flush' if self.flush else 'keyed'}{self.partitions}"

    def runs_on(self, system: str, named: bool) -> bool:
        """The limits do not apply to Kafka's write-back, it has no memory budget, and it needs minutes for thousands of partitions."""
        if system == "kronika":
            return not self.flush
        if system == "kafka-again":
            return self.name == "100"
        return not self.setup.limited and not self.setup.memory_budget and (named or self.partitions <= 1000)


OWN = Setup("own-volumes")
SMALL = Setup("small-memory", memory_budget="512MiB")
SHARED = Setup("shared-disk", volumes=False)
LARGE = Setup("large")
LIMITED = Setup("limited-volumes", limited=True)
JOURNAL = Setup("journal-volumes", limited=True, journal_volume=True)
ONE_DISK = Setup("one-disk", brokers=1, limited=True, data_volumes=1)
FOUR_DISKS = Setup("four-disks", brokers=1, limited=True, data_volumes=4)
PINNED = Setup("one-core", brokers=1, pinned=True)

# Within a setup, small topics come first, so that no row runs beside more idle partitions than it has busy ones.
ROWS = (
    Row("100-steady", OWN, 100, 30, rate=5000),
    Row("100", OWN, 100, 15),
    Row("java", OWN, 100, 10, java=True),
    Row("1000-steady", OWN, 1000, 30, rate=5000),
    Row("1000", OWN, 1000, 15),
    Row("5000", OWN, 5000, 20),
    Row("1000-512mib", SMALL, 1000, 15),
    Row("paused", SMALL, 1000, 20, pause_seconds=6),
    Row("5000-512mib", SMALL, 5000, 20),
    Row("5000-steady", SHARED, 5000, 90, rate=3000),
    Row("limited", LIMITED, 100, 40),
    Row("behind", LIMITED, 100, 15, rate=10000, lag_seconds=30),
    Row("cold", LIMITED, 100, 25, rate=5000, cold_reader=True),
    Row("journal-dir", JOURNAL, 100, 15),
    Row("1-disk", ONE_DISK, 100, 40),
    Row("4-disks", FOUR_DISKS, 100, 40),
    Row("core-100", PINNED, 100, 10),
    Row("core-100-steady", PINNED, 100, 10, rate=5000),
    Row("core-100-flush", PINNED, 100, 10, flush=True),
    Row("core-100-steady-flush", PINNED, 100, 10, rate=5000, flush=True),
    Row("core-1000", PINNED, 1000, 10),
    Row("20000", LARGE, 20000, 45),
)
