"""A client that asks for something which the cluster lacks ends with a message, and does not wait for ever.

The broker starts from tests/released/one-broker-version-3.tar.xz: a data directory of metadata version 3, with the topic "orders".
Transactions, the groups of KIP-848, share groups and streams groups are missing until Kafka's tool raises the version.
Seen to fail: with the planted bug transactions-before-upgrade (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...).
"""

import re
import shutil
import sys
import tarfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from cluster import LONG_FORM, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, long_form
from process import ROOT, run

SAMPLE = ROOT / "tests" / "released" / "one-broker-version-3.tar.xz"
WAY_OUT = "transactions need metadata version 4, but the cluster is at version 3: .* `kronika cluster upgrade`"
NO_SHARE_GROUPS = "ShareGroupHeartbeat fatal error: .* not supported"
CONSUMER = """
    import sys, confluent_kafka
    consumer = confluent_kafka.Consumer({"bootstrap.servers": sys.argv[1], "group.id": "readers", "group.protocol": "consumer",
                                         "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    for _ in range(3):
        record = consumer.poll()
        if record.error():
            sys.exit(record.error().str())
        print(record.value().decode())
    consumer.close()
"""
SHARE_CONSUMER = """
    import sys, confluent_kafka
    consumer = confluent_kafka.ShareConsumer({"bootstrap.servers": sys.argv[1], "group.id": "sharers"})
    consumer.subscribe(["orders"])
    while not (records := consumer.poll(1)):
        pass
    print(records[0].value().decode())
    consumer.close()
"""
STREAMS = """
import org.apache.kafka.streams.*;

class Application {
  public static void main(String[] words) {
    var builder = new StreamsBuilder();
    builder.stream("orders").to("copies");
    var bytes = org.apache.kafka.common.serialization.Serdes.ByteArraySerde.class;
    new KafkaStreams(builder.build(), new StreamsConfig(java.util.Map.of("bootstrap.servers", words[0], "state.dir", words[1],
        "application.id", "application", "group.protocol", "streams", "default.key.serde", bytes, "default.value.serde", bytes))).start();
  }
}
"""


@clients.needs("kcat")
@unittest.skipIf(PEER_IS_KAFKA, "the data directory is Kronika's")
class Version3(ClusterTest):
    BROKERS = 1
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1}"}

    @classmethod
    def before_start(cls):
        cls.cluster.found()
        shutil.rmtree(cls.cluster.data(0))
        with tarfile.open(SAMPLE) as sample:
            sample.extractall(cls.cluster.data(0).parent)

    def python(self, script):
        return run(clients.python_command(script, self.cluster.bootstrap), check=False)

    def java(self, tool, *words):
        done = run([ROOT / "bench" / "peer" / "kafka.sh", "tool", tool, "--bootstrap-server", self.cluster.bootstrap, *words], 120, False)
        if done.returncode == 77:
            self.skipTest(done.stderr)
        return done.stdout + done.stderr

    def transact(self):
        return run(["kcat", "-b", self.cluster.bootstrap, "-P", "-t", "orders", "-m", "30", "-X", "transactional.id=writer"],
                   check=False, stdin="three\n")


class Refused(Version3):
    def test_transactions_of_librdkafka(self):
        self.assertRegex(self.transact().stderr, WAY_OUT)
        self.assertRegex(self.python("""
            import sys, confluent_kafka
            confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "writer"}).init_transactions()
        """).stderr, WAY_OUT)
        self.assertNotIn("__transaction_state", clients.kcat(self.cluster.bootstrap, "-L"))

    def test_transactions_of_kafka_python(self):
        self.assertRegex(self.python("""
            import sys, kafka
            kafka.KafkaProducer(bootstrap_servers=sys.argv[1], transactional_id="writer").init_transactions()
        """).stderr, "coordinator .* UnsupportedVersionError")

    def test_transactions_of_java(self):
        self.assertRegex(self.java("producer-perf-test", "--topic", "orders", "--num-records", "1", "--record-size", "1",
                                   "--throughput", "-1", "--transactional-id", "writer"), WAY_OUT)

    def test_consumer_group_of_librdkafka(self):
        self.assertRegex(self.python(CONSUMER).stderr, "ConsumerGroupHeartbeat fatal error: .* not supported")

    @long_form
    def test_consumer_group_of_java(self):
        self.assertIn("Set group.protocol=classic",
                      self.java("console-consumer", "--topic", "orders", "--command-property", "group.protocol=consumer"))

    def test_share_group_of_librdkafka(self):
        self.assertRegex(self.python(SHARE_CONSUMER).stderr, NO_SHARE_GROUPS)

    @long_form
    def test_share_group_of_java(self):
        """The client logs the error at once, but does not wake a poll that waits."""
        self.assertIn("does not support the share group protocol",
                      self.java("org.apache.kafka.tools.consumer.ConsoleShareConsumer", "--topic", "orders", "--timeout-ms", "15000"))

    @long_form
    def test_streams_group(self):
        jars = run([ROOT / "tests" / "clients" / "exactly_once" / "build.sh", "streams"], 1200, check=False)
        if jars.returncode == 77:
            self.skipTest(jars.stderr)
        source = self.folder / "Application.java"
        source.write_text(STREAMS)
        done = run(["java", "-cp", jars.stdout.strip(), source, self.cluster.bootstrap, self.folder / "state"], 120, check=False)
        self.assertIn("does not support the STREAMS group protocol", done.stderr)


class Raised(Version3):
    def levels(self):
        return dict(re.findall(r"Feature: (\S+) .*FinalizedVersionLevel: (\d+)", self.java("features", "describe")))

    def test_kafkas_tool_raises_all_features_and_lowers_none(self):
        if LONG_FORM:
            self.assertIn("can be upgraded", self.java("features", "upgrade", "--feature", "group.version=1", "--dry-run"))
            self.assertEqual({"kronika.metadata.version": "3", "transaction.version": "0", "group.version": "0", "share.version": "0",
                              "streams.version": "0"}, self.levels())
        self.assertIn("was upgraded to 2", self.java("features", "upgrade", "--feature", "transaction.version=2"))
        if LONG_FORM:
            self.assertIn("cannot be downgraded", self.java("features", "disable", "--feature", "group.version"))
        self.assertEqual({"kronika.metadata.version": "4", "transaction.version": "2", "group.version": "1", "share.version": "0",
                          "streams.version": "0"}, self.levels())
        self.assertEqual(0, self.transact().returncode)
        self.assertEqual(["one", "two", "three"], self.python(CONSUMER).stdout.split())
        self.assertRegex(self.python(SHARE_CONSUMER).stderr, NO_SHARE_GROUPS)
        self.assertIn("was upgraded to 2", self.java("features", "upgrade", "--feature", "share.version=2"))
        self.cluster.command("group", "config", "sharers", "share.auto.offset.reset=earliest")
        self.assertEqual(["one"], self.python(SHARE_CONSUMER).stdout.split())


if __name__ == "__main__":
    results.main()
