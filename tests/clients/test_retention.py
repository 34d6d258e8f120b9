"""Retention: what retention.ms and retention.bytes let go leaves every replica's disk, log starts agree and never go back, and
clients go on at the new start.

Seen to fail: with the planted bug log-start-ignored (a test build) no start moves.
"""

import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from cluster import BINARY, SMALL_JOURNAL, ClusterTest
from process import run, wait_for

MIB = 1 << 20


@clients.needs("kcat")
@clients.needs_kafka_python()
class Retention(ClusterTest):
    SETTINGS: ClassVar = {**SMALL_JOURNAL, "broker_defaults": "{log.retention.check.interval.ms: 500, log.cleaner.backoff.ms: 200}"}

    def create(self, word, **configs):
        topic = self.topic(word)
        words = [word for key, value in configs.items() for word in ("-c", f"{key.replace('_', '.')}={value}")]
        run([BINARY, "topic", "create", topic, "-p", "1", "-c", f"segment.bytes={MIB}", *words, "-b", self.cluster.bootstrap])
        return topic

    def produce(self, topic, first, count):
        text = "".join(f"{i:0999}\n" for i in range(first, first + count))
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin=text)

    def offsets(self, topic, broker=0):
        import kafka
        consumer = kafka.KafkaConsumer(bootstrap_servers=f"127.0.0.1:{self.cluster.port(broker)}")
        partition = kafka.TopicPartition(topic, 0)
        try:
            return consumer.beginning_offsets([partition])[partition], consumer.end_offsets([partition])[partition]
        finally:
            consumer.close()

    def log_bytes(self, topic, broker):
        def size(log):
            try:
                return log.stat().st_size
            except FileNotFoundError:  # deleted since it was listed
                return 0
        return sum(map(size, self.cluster.data(broker).glob(f"topics/{topic}-0/*.log")))

    def all_below(self, topic, most):
        for broker in range(self.BROKERS):
            wait_for(lambda at=broker: self.log_bytes(topic, at) <= most, 30, f"broker {broker} keeps at most {most} bytes")

    def test_by_size(self):
        topic = self.create("size", retention_bytes=2 * MIB)
        for first in range(0, 9000, 3000):
            self.produce(topic, first, 3000)
        wait_for(lambda: self.offsets(topic)[0] > 5000, 20, "the log's start moves")
        # What docs/operate/retention.md says: the limit, and a segment that is not whole yet.
        self.all_below(topic, 3 * MIB)
        for broker in range(self.BROKERS):
            self.assertGreaterEqual(self.log_bytes(topic, broker), 2 * MIB, "no less than the limit stays")
        start, end = self.offsets(topic)
        self.assertEqual(9000, end)
        text = clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-p", "0", "-o", "beginning", "-e", "-q")
        self.assertEqual(list(range(start, end)), [int(line) for line in text.split()])

    def test_by_age(self):
        topic = self.create("age", retention_ms=3000)
        self.produce(topic, 0, 2000)
        self.assertEqual((0, 2000), self.offsets(topic))
        wait_for(lambda: self.offsets(topic) == (2000, 2000), 20, "all of it is too old")
        self.all_below(topic, 0)
        for broker in range(self.BROKERS):
            self.cluster.kill(broker)
        self.cluster.start()
        self.assertEqual((2000, 2000), self.offsets(topic))
        self.produce(topic, 2000, 10)
        text = clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-p", "0", "-o", "beginning", "-c", "10", "-q")
        self.assertEqual(list(range(2000, 2010)), [int(line) for line in text.split()])

    def test_a_quiet_topic_is_compacted_by_age(self):
        topic = self.create("quiet", cleanup_policy="compact", max_compaction_lag_ms=1)
        for line in ("a:secret\n", "a:\n", "b:begins a segment\n"):
            clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", "-K", ":", "-Z", stdin=line)

        def left():
            return clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q", "-f", "%o ").split()

        wait_for(lambda: left() == ["1", "2"], 20, "the deleted value is gone")

    def test_a_compacted_topic_keeps_its_last_records(self):
        kept = self.create("compacted", cleanup_policy="compact", retention_ms=1, retention_bytes=1)
        gone = self.create("both", cleanup_policy="compact,delete", retention_ms=1)
        for topic in (kept, gone):
            clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", "-K", ":", stdin="a:1\nb:2\n")
        wait_for(lambda: self.offsets(gone) == (2, 2), 20, "what is compacted and deleted goes by its age")
        time.sleep(1)  # two more checks
        self.assertEqual((0, 2), self.offsets(kept))


if __name__ == "__main__":
    results.main()
