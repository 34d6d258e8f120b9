"""Kafka's MirrorMaker 2 copies a topic from one cluster to another: its records, its configs and what groups have read of it.

The short form copies between two clusters of Kronika, with short intervals. The long form also copies from Apache Kafka and to it,
with MirrorMaker's defaults, and cuts over as docs/start/from-kafka.md says.
"""

import json
import sys
import unittest
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import manual
import members
import results
import wire
from cluster import BINARY, CLUSTER, LONG_FORM, ClusterTest, Kafka
from process import ROOT, Process, run, wait_for

MIRROR_MAKER = "org.apache.kafka.connect.mirror.MirrorMaker"
PARTITIONS = 3
CONFIGS = {"retention.ms": "86400000", "cleanup.policy": "compact,delete", "max.message.bytes": "500000"}
SETTINGS = """
clusters = source, target
source.bootstrap.servers = {source}
target.bootstrap.servers = {target}
source->target.enabled = true
target->source.enabled = false
# With heartbeats a second worker starts, for the way back.
emit.heartbeats.enabled = false
topics = {topic}
groups = {group}
sync.group.offsets.enabled = true

# A group's offset is translated by the last record before it whose place in both clusters was noted: note each.
offset.lag.max = 0
target.offset.flush.interval.ms = 500
refresh.topics.interval.seconds = 1
refresh.groups.interval.seconds = 1
sync.topic.configs.interval.seconds = 1
sync.group.offsets.interval.seconds = 1
emit.checkpoints.interval.seconds = 1

# Otherwise it looks for plugins in every jar, for ten seconds and more.
plugin.discovery = service_load
target.plugin.discovery = service_load

replication.factor = 3
checkpoints.topic.replication.factor = 3
config.storage.replication.factor = 3
offset.storage.replication.factor = 3
status.storage.replication.factor = 3
offset-syncs.topic.replication.factor = 1
"""
DEFAULTS = """
clusters = kafka, kronika
kafka.bootstrap.servers = {kafka}
kronika.bootstrap.servers = {kronika}
kafka->kronika.enabled = true
kronika->kafka.enabled = true
"""


@clients.needs("java", "kcat")
@clients.needs_kafka_python()
class Mirroring(ClusterTest):
    SETTINGS: ClassVar = {"broker_defaults": "{group.initial.rebalance.delay.ms: 200}"}
    SECONDS = 40

    def start_mirror(self, text):
        settings = self.folder / "mirror.properties"
        settings.write_text(text)
        self.mirror = Process([ROOT / "bench" / "peer" / "kafka.sh", "tool", MIRROR_MAKER, settings], self.folder / "mirror.log")
        self.addCleanup(self.mirror.stop)

    def wait(self, condition, what):
        try:
            found = wait_for(lambda: condition() or not self.mirror.running(), self.SECONDS, what, self.SECONDS / 200)
            self.assertTrue(self.mirror.running(), "MirrorMaker ended")
            return found
        except AssertionError as error:
            raise AssertionError(f"{self.mirror.output()}{error}") from None

    def fill(self, bootstrap, topic, numbers):
        """One record of each number to each partition."""
        for partition in range(PARTITIONS):
            clients.kcat(bootstrap, "-P", "-t", topic, "-p", str(partition), "-K", ":",
                         stdin="".join(f"key {i % 7}:{partition} {i}\n" for i in numbers))

    def records(self, bootstrap, *words):
        """Offset, time, key and value of each record that kcat reads, in its order, by partition."""
        found = {partition: [] for partition in range(PARTITIONS)}
        for line in clients.lines(clients.kcat(bootstrap, *words, "-e", "-q", "-f", "%p|%o %T %k %s\n")):
            partition, record = line.split("|")
            found[int(partition)].append(record)
        return found

    def kronika(self, *words):
        return run([BINARY, "topic", *words]).stdout

    def configs(self, bootstrap, topic):
        told = json.loads(self.kronika("describe", topic, "--format", "json", "-b", bootstrap))
        return {one["key"]: one["value"] for one in told["configs"]}

    def prepare(self, bootstrap, topic, group):
        """A topic with configs of its own, and 200 records in each partition, which the group has read."""
        # Kafka's tool comes first because it fetches the jars, or skips.
        clients.java("topics", "--bootstrap-server", bootstrap, "--create", "--topic", topic, "--partitions", str(PARTITIONS),
                     *(word for key, value in CONFIGS.items() for word in ("--config", f"{key}={value}")))
        self.fill(bootstrap, topic, range(200))
        self.records(bootstrap, "-X", "auto.offset.reset=earliest", "-G", group, topic)
        self.assertEqual({(topic, partition): 200 for partition in range(PARTITIONS)}, members.committed(bootstrap, group))

    def assert_configs(self, bootstrap, copy):
        self.assertEqual(CONFIGS, {key: value for key, value in self.configs(bootstrap, copy).items() if key in CONFIGS})

    def copy_more(self, source, topic, target, copy):
        """Writes 100 records more to each partition and waits for their copies. Returns all records."""
        self.fill(source, topic, range(200, 300))
        written = self.records(source, "-C", "-t", topic)
        self.assertEqual([300] * PARTITIONS, [len(each) for each in written.values()])
        self.wait(lambda: self.records(target, "-C", "-t", copy) == written, f"all records are in {copy}, in order")
        return written


class MirrorMaker(Mirroring):
    """`cluster` is the target."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        source = CLUSTER(1, cls.SETTINGS, cls.folder / "source")
        cls.addClassCleanup(source.stop)
        source.start()
        cls.source, cls.target = f"127.0.0.1:{source.port(0)}", cls.cluster.bootstrap

    def test_records_configs_and_groups_arrive(self):
        topic, group = self.topic("orders"), "billing"
        copy = f"source.{topic}"
        self.prepare(self.source, topic, group)
        self.start_mirror(SETTINGS.format(source=self.source, target=self.target, topic=topic, group=group))
        there = {(copy, partition): 200 for partition in range(PARTITIONS)}
        self.wait(lambda: members.committed(self.target, group) == there, "the group's offsets are in the target")
        self.assert_configs(self.target, copy)

        self.kronika("alter", topic, "-c", "retention.ms=7200000", "--reset", "max.message.bytes", "-b", self.source)
        self.wait(lambda: self.configs(self.target, copy) == self.configs(self.source, topic), "the changed configs are in the target")
        written = self.copy_more(self.source, topic, self.target, copy)
        unread = {partition: each[200:] for partition, each in written.items()}
        self.assertEqual(unread, self.records(self.target, "-G", group, copy), "the group goes on where it was in the source")
        self.assertNotIn("ERROR org.apache.kafka.connect.mirror", self.mirror.output())


@unittest.skipUnless(LONG_FORM, "three brokers of Apache Kafka, and a checkpoint a minute: in the long form")
class WithKafka(Mirroring):
    """One case for each subclass, since MirrorMaker keeps its state in the class's cluster."""

    SECONDS = 600

    def start_kafka(self):
        """Three brokers, since MirrorMaker's own topics have three replicas."""
        clients.java("topics", "--version")  # fetches the jars, or skips
        kafka = Kafka(3, {}, self.folder / "peer")
        # Otherwise kafka.sh makes its archive of classes again.
        (kafka.dir / "classes.jsa").symlink_to((kafka.dir / "libs").resolve().parent / "classes.jsa")
        self.addCleanup(kafka.stop)
        kafka.start()
        return ",".join(f"127.0.0.1:{kafka.port(broker)}" for broker in range(kafka.brokers))


class FromKafka(WithKafka):
    def test_the_cut_over_of_the_manual(self):
        source, target, topic, group = self.start_kafka(), self.cluster.bootstrap, "payments", "ledger"
        self.prepare(source, topic, group)
        (settings,) = manual.under("mirrors.md", "With MirrorMaker 2")
        self.start_mirror(settings.replace("kafka1:9092", source).replace("host1:9092", target))
        offsets = self.wait(lambda: len(found := members.committed(target, group)) == PARTITIONS and found, "the group is in Kronika")
        self.assertTrue(all(name == topic and 0 < offset <= 200 for (name, _), offset in offsets.items()), offsets)
        self.assert_configs(target, topic)
        self.copy_more(source, topic, target, topic)


class BothWaysWithKafka(WithKafka):
    def checkpoints(self, bootstrap, source):
        """{(group, topic, partition): (offset in the source, offset here)}"""
        import kafka
        topic, found = f"{source}.checkpoints.internal", {}
        if topic in self.kronika("list", "-b", bootstrap).split():
            consumer = kafka.KafkaConsumer(topic, bootstrap_servers=bootstrap, auto_offset_reset="earliest", consumer_timeout_ms=3000)
            for record in consumer:
                key = wire.Reader(record.key)
                found[key.string(), key.string(), key.take("i")] = wire.Reader(record.value).take("hqq")[1:]
            consumer.close()
        return found

    def test_with_its_defaults(self):
        at = {"kafka": self.start_kafka(), "kronika": self.cluster.bootstrap}
        for name, bootstrap in at.items():
            self.prepare(bootstrap, "orders", f"billing-{name}")
        self.start_mirror(DEFAULTS.format(**at))
        self.look_at_copy(at, "kafka", "kronika")
        self.look_at_copy(at, "kronika", "kafka")
        self.assertNotIn("ERROR org.apache.kafka.connect.mirror", self.mirror.output())

    def look_at_copy(self, at, source, target):
        copy = f"{source}.orders"
        wanted = {(f"billing-{source}", copy, partition) for partition in range(PARTITIONS)}
        found = self.wait(lambda: set(told := self.checkpoints(at[target], source)) == wanted and told, f"{target} has the checkpoints")
        for there, here in found.values():
            self.assertEqual(200, there)
            self.assertIn(here, range(1, 201), "a group that changes over may read records again, and skips none")
        self.assert_configs(at[target], copy)
        self.copy_more(at[source], "orders", at[target], copy)
        self.assertTrue(clients.kcat(at[target], "-C", "-t", "heartbeats", "-c", "1", "-q", "-f", "%o"))


if __name__ == "__main__":
    results.main()
