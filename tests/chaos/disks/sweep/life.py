"""The scripted life of one broker, as a list of phases. A phase ends when the broker has done the work that it causes."""

import functools

from swept_broker import JOURNALS, SHARD_COUNT

KIB = 1 << 10
SMALL, LARGE = 100, 300 * KIB  # a large batch is written straight to its segment
FILLING, FILLINGS_PER_CHECKPOINT = 1000 * KIB, 17  # a quarter of the journal makes a checkpoint due
JOURNAL_FILES = 4
SMALL_SEGMENTS = {"segment.bytes": str(1024 * KIB)}
# Nothing is written to `quiet` between a fault and the restart: a later checkpoint would store its state anew, and hide a loss.
TOPICS = {"quiet": {}, "busy": {}, "rolled": SMALL_SEGMENTS, "doomed": {},
          "compacted": SMALL_SEGMENTS | {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"}}
if SHARD_COUNT:
    # New topics go to the shards in turn, and the checkpoint that `doomed` causes must cover `quiet`.
    # As the fifth topic it shares the first one's shard, if there are two or four.
    TOPICS["doomed"] = TOPICS.pop("doomed")


class Life:
    def __init__(self, broker, ledger):
        self.broker, self.ledger = broker, ledger

    def produce(self, topic, size, count=1):
        return [self.ledger.produce(self.broker, topic, size) for _ in range(count)][-1]

    def await_work(self, condition, what):
        """After a fault the broker may put its background work off, which harms no client."""
        self.broker.wait(lambda: self.broker.fault_is_over() or condition(), what)

    def files(self, pattern):
        try:
            return list(self.broker.data.glob(pattern))
        except FileNotFoundError:  # a directory was removed meanwhile
            return self.files(pattern)

    def segment_bytes(self, topic):
        return sum(path.stat().st_size for path in self.files(f"topics/{topic}-0/*.log"))

    def cause_checkpoint(self, topic):
        """In the topic's shard. Returns the condition that it is complete."""
        before = self.broker.metric("kronika_checkpoints_total")
        self.produce(topic, FILLING, FILLINGS_PER_CHECKPOINT)
        return lambda: self.broker.metric("kronika_checkpoints_total") > before

    def first_start(self):
        self.broker.start()
        self.await_work(lambda: len(self.files("journal/**/*.wal")) >= JOURNALS * JOURNAL_FILES, "each journal has all its files")

    def create_topics(self):
        for name, configs in TOPICS.items():
            self.ledger.create(self.broker, name, configs)

    def small_batches(self):
        for name in TOPICS:
            self.produce(name, SMALL, 2)
        self.ledger.commit(self.broker, "quiet", 1)

    def stop(self):
        self.broker.stop()

    def start(self):
        self.broker.start()
        for name in TOPICS:
            self.produce(name, SMALL)

    def first_large_batches(self):
        """They pass the journal until the store names their segment."""
        def is_written_once(name):
            before = self.broker.metric("kronika_journal_bytes_referenced_total")
            self.produce(name, LARGE)
            return self.broker.metric("kronika_journal_bytes_referenced_total") > before

        for name in ("busy", "doomed"):
            self.await_work(functools.partial(is_written_once, name), "a batch is written straight to its segment")

    def large_batches(self):
        self.produce("busy", LARGE, 2)

    def roll(self):
        self.produce("rolled", LARGE, 5)
        self.await_work(lambda: len(self.files("topics/rolled-0/*.log")) > 1, "a second segment begins")

    def compaction(self):
        for key in "ababa":
            self.ledger.produce(self.broker, "compacted", LARGE, key)
        self.await_work(lambda: self.broker.metric("kronika_compaction_passes_total") and not self.files("topics/*/*.compacted-*"),
                        "the compacted segment is in place")

    def delete_records(self):
        self.ledger.delete_records(self.broker, "rolled", max(self.ledger.topics["rolled"].acknowledged))
        self.await_work(lambda: len(self.files("topics/rolled-0/*.log")) == 1, "the first segment is removed")

    def checkpoint(self):
        self.ledger.commit(self.broker, "quiet", self.produce("quiet", SMALL, 2))
        before = self.segment_bytes("quiet")
        self.await_work(self.cause_checkpoint("doomed"), "a checkpoint completes")
        if SHARD_COUNT in (2, 4):
            self.await_work(lambda: self.segment_bytes("quiet") > before, "the checkpoint covers the topic `quiet`")

    def delete_topic(self):
        self.ledger.delete(self.broker, "doomed")
        self.await_work(lambda: not self.files("topics/doomed-*"), "the topic's directory is removed")

    def kill(self):
        """Leaves small and large batches and an offset to replay."""
        self.ledger.commit(self.broker, "quiet", self.produce("quiet", SMALL))
        self.produce("busy", LARGE)
        self.broker.kill()

    def replay(self):
        self.broker.start()

    def read(self):
        self.ledger.check(self.broker)


PHASES = ("first_start", "create_topics", "small_batches", "stop",
          "start", "first_large_batches", "large_batches", "roll", "compaction", "delete_records", "checkpoint", "delete_topic", "kill",
          "replay", "read")
STARTS = ("first_start", "start", "replay")  # before which no broker runs
