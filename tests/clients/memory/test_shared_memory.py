"""With 16 shards, a broker serves what it serves without any, on the same memory budget."""

import struct
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from cluster import PEER_IS_KAFKA, SANITIZED, ClusterTest
from process import memory_bytes, wait_for

JOIN_GROUP = 11
UNKNOWN_TOPIC_OR_PARTITION = 3


@unittest.skipIf(PEER_IS_KAFKA, "Kafka has no shards")
class SixteenShards(ClusterTest):
    BROKERS = 1
    SETTINGS = {"shards": "16", "memory_budget_bytes": "512MiB",
                "broker_defaults": "{offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 2000}"}

    def connect(self):
        return self.enterContext(wire.Connection(self.cluster.port(0), seconds=60))

    def test_the_requests_of_a_large_group_wait_together(self):
        """They take a quarter of the memory for requests, and four times an even part of it."""
        members = [self.connect() for _ in range(60)]
        wait_for(lambda: members[0].find_coordinator("large")[0] == 0, 30, "the group has a coordinator")
        protocols = wire.array([wire.string("chosen") + wire.blob(b""), wire.string("other") + wire.blob(bytes(250_000))])
        join = wire.string("large") + struct.pack(">ii", 30_000, 15_000) + wire.string("") + wire.string("test") + protocols
        for member in members:
            member.send(JOIN_GROUP, 1, join)
        self.assertEqual({(0, 1)}, {struct.unpack_from(">hi", member.receive()[1]) for member in members}, "errors and generations")

    @unittest.skipIf(SANITIZED, "a sanitizer keeps freed memory")
    def test_batches_for_a_missing_topic_are_remembered_once(self):
        producer, before = self.connect(), memory_bytes(self.cluster.pid(0), "RssAnon")
        for producer_id in range(60):
            batch = wire.blob(wire.batch([b""], producer=(producer_id, 0, 0)))
            topic = wire.string("missing") + wire.array([struct.pack(">i", partition) + batch for partition in range(2000)])
            answer = producer.request(wire.PRODUCE, 3, struct.pack(">hhi", -1, -1, 10_000) + wire.array([topic]))
            self.assertEqual((1, "missing", (2000, 0, UNKNOWN_TOPIC_OR_PARTITION)), (answer.take("i"), answer.string(), answer.take("iih")))
        self.assertLess(memory_bytes(self.cluster.pid(0), "RssAnon") - before, 48 << 20)


if __name__ == "__main__":
    results.main()
