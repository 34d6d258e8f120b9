"""Open and aborted transactions, and a transaction's offsets, through compaction, restarts and a full install. Every replica gives
read_committed the same, and Kafka's dump tool reads the markers in the segments.

Seen to fail (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...): with aborted-index-not-kept and with aborted-records-compact.
"""

import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
import stepped
from chaos import ChaosTest
from cluster import SMALL_JOURNAL
from process import wait_for

OFFSETS = "__consumer_offsets"
EAGER = {"segment.ms": "1", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "0"}
FILLER = "." * 4000
CHUNK_FILLERS = 70  # so many make a log write its segments


@clients.needs("kcat", "java")
@clients.needs_kafka_python()
class TransactionLogs(ChaosTest):
    SETTINGS = SMALL_JOURNAL | {
        "broker_defaults": "{log.cleaner.backoff.ms: 50, offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1}"}

    def test_compaction_restart_and_install(self):
        self.ports = [self.cluster.port(i) for i in range(self.BROKERS)]
        self.plain = self.create("plain", 1)
        self.keyed = self.create("keyed", 1, **{"cleanup.policy": "compact"}, **EAGER)
        self.load_topic = self.create("load", 1)
        first, second, third = (stepped.Producer(self.ports, name) for name in ("first", "second", "third"))
        self.write(first, "a", "replaced", 1).end(commit=True)
        self.cluster.command("topic", "alter", OFFSETS, *(f"--config={key}={value}" for key, value in EAGER.items()))
        away = clients.kcat_metadata(self.cluster.bootstrap, "-t", OFFSETS)["topics"][0]["partitions"][0]["replicas"][0]["id"] - 1
        others = [i for i in range(self.BROKERS) if i != away]
        self.cluster.kill(away)

        self.write(first, "a", "committed", 2).end(commit=True)
        self.write(first, "a", "aborted", 3).end(commit=False)
        self.write(first, "b", "before", 4).end(commit=True)
        self.compact_until_markers_are_left(2, others)
        self.write(second, "b", "aborted later", 5)
        self.write(third, "c", "committed later", 6)
        self.write(first, "d", "behind", 7).end(commit=True)
        self.outrun_journal()
        self.cluster.stop()
        self.cluster.start()
        wait_for(lambda: self.cluster.metric(away, "kronika_installs_received_total") >= 5, 60, "all five partitions are installed")

        self.assert_all_read(["committed", "before"])
        self.assert_offsets(away, {"a": 2, "b": None, "c": None, "d": 7})
        second.end(commit=False)
        third.end(commit=True)
        in_the_end = ["committed", "before", "committed later", "behind"]
        self.assert_all_read(in_the_end)
        self.cluster.kill(away)  # these markers are only in its journal
        self.cluster.restart(away)
        self.assert_all_read(in_the_end)
        self.assert_offsets(away, {"a": 2, "b": 4, "c": 6, "d": 7})
        told = clients.kcat(self.cluster.bootstrap, "-C", "-t", self.keyed, "-e", "-q")
        self.assertEqual(in_the_end, [line for line in clients.lines(told) if line != FILLER])
        self.cluster.stop()
        self.assert_dump(away)

    def write(self, producer, key, value, offset):
        """The key is the group, too."""
        return producer.write(self.plain, key, value).write(self.keyed, key, value).offset(key, self.plain, offset)

    def compact_until_markers_are_left(self, count, brokers):
        """A marker goes two passes after its data, and each pass needs new segments."""
        def done():
            clients.kcat(self.at(brokers[0]), "-P", "-t", self.keyed, "-k", "filler", stdin=f"{FILLER}\n" * CHUNK_FILLERS)
            for _ in range(CHUNK_FILLERS):
                stepped.ask(self.ports, "OffsetCommit", 7, group_id="filler",
                            topics=[{"name": self.plain, "partitions": [{"committed_metadata": FILLER}]}])
            return all(stepped.markers(self.ports[i], topic) <= count for i in brokers for topic in (self.keyed, OFFSETS))
        wait_for(done, 90, "compaction drops the markers whose records are gone")

    def outrun_journal(self):
        clients.kcat(self.cluster.bootstrap, "-P", "-t", self.load_topic, stdin=f"{FILLER}\n" * 20_000, seconds=120)

    def assert_all_read(self, expected):
        for broker, port in enumerate(self.ports):
            self.wait_until_ready(broker)
            self.assert_reads(port, self.plain, ["replaced", *expected])
            self.assert_reads(port, self.keyed, expected)

    def assert_reads(self, port, topic, expected):
        def read():
            return [value for value in stepped.values(port, topic) if not FILLER.startswith(value)]
        wait_for(lambda: expected[-1] in read(), 30, f"port {port} has the last record of {topic}")
        self.assertEqual(expected, read(), f"{topic} at port {port}")

    def assert_offsets(self, broker, expected):
        """As this broker knows them; it is the preferred coordinator."""
        def coordinates():
            self.cluster.command("cluster", "elect-leaders", check=False)
            return self.led_by(OFFSETS, broker + 1, broker)

        def told():
            return {group: stepped.stable_offset([self.ports[broker]], group, self.plain) for group in expected}
        wait_for(coordinates, 30, f"broker {broker} coordinates")
        wait_for(lambda: all(offset is not None or expected[group] is None for group, offset in told().items()), 30, "the markers arrive")
        self.assertEqual(expected, told())

    def assert_dump(self, broker):
        files = [str(file) for topic in (self.plain, self.keyed)
                 for file in sorted(self.cluster.data(broker).glob(f"topics/{topic}-0/*.log"))]
        told = clients.java("dump-log", "--deep-iteration", "--files", ",".join(files))
        self.assertNotRegex(told, "isvalid: false|invalid|Exception")
        plain, _, keyed = told.partition(f"topics/{self.keyed}-0")
        # A new coordinator may write a marker again.
        markers = dict.fromkeys(re.findall(r"producerId: (\d+) producerEpoch: (\d+) .*\n.*endTxnMarker: (\w+)", plain))
        self.assertEqual(["ABORT"] * 2 + ["COMMIT"] * 5, sorted(kind for _, _, kind in markers))
        self.assertIn("endTxnMarker: COMMIT", keyed)


if __name__ == "__main__":
    results.main()
