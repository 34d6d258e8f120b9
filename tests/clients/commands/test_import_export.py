"""Topics that Apache Kafka wrote are imported, read by stock clients, exported, and read from Apache Kafka again."""

import os
import re
import shlex
import sys
import time
import unittest
from contextlib import closing
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import results
import wire
from backups import EARLIEST, LATEST, bootstrap_of, offset_of
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, Kafka
from process import run, wait_for

BACK = "-back"
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0.01"}
KEEPS_ALL = {"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1", "delete.retention.ms": "86400000"}
TOPICS = {"codecs": (len(CODECS), {"retention.ms": "-1"}), "compacted": (1, COMPACTED), "transactions": (1, {}), "trimmed": (2, {})}
WRITE = """
    import sys, time
    from confluent_kafka import Producer, TopicPartition
    from confluent_kafka.admin import AdminClient
    bootstrap, *codecs = sys.argv[1:]
    for partition, codec in enumerate(codecs):
        producer = Producer({"bootstrap.servers": bootstrap, "compression.type": codec, "enable.idempotence": True, "linger.ms": 50})
        for number in range(300):
            producer.produce("codecs", f"{codec}-{number:0100d}", f"key-{number}", partition, timestamp=1_500_000_000_000 + number,
                             headers={"codec": codec})
        producer.flush()
    for number in range(10):
        producer.produce("trimmed", f"value-{number:0100d}", partition=0)
    producer.produce("trimmed", "all of it is deleted", partition=1)
    producer.flush()
    admin = AdminClient({"bootstrap.servers": bootstrap})
    for done in admin.delete_records([TopicPartition("trimmed", 0, 4), TopicPartition("trimmed", 1, 1)]).values():
        done.result()
    # A segment ends where the records' times are segment.ms apart. Only every other batch has a key that stays.
    for turn in range(12):
        for key in [*range(5), *([f"only-{turn}"] * (turn % 2))]:
            value = None if (turn, key) == (10, 3) else f"turn-{turn}"
            producer.produce("compacted", value, str(key), timestamp=int(time.time() * 1000) + (turn - 12) * 1000)
        producer.flush()
"""


def write_once(cluster, topic, producer):
    """The offset of a first batch of that producer."""
    with backups.leader_of(cluster, topic, 0) as leader:
        return leader.produce(topic, wire.batch([b"new"], int(time.time() * 1000), (producer, 0, 0)))


@unittest.skipIf(PEER_IS_KAFKA, "an import is Kronika's")
@clients.needs("kcat", "java")
@clients.needs_kafka_python()
class ImportAndExport(ClusterTest):
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{offsets.topic.num.partitions: 3}"}

    def start_kafka(self):
        """With each topic twice: the one whose name ends in BACK stays empty for the export."""
        from kafka.admin import KafkaAdminClient, NewTopic
        kafka = Kafka(1, {}, self.folder)
        kafka.PROPERTIES += ("log.cleaner.backoff.ms=100", "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=1",
                             "log.cleaner.dedupe.buffer.size=4000000", "share.coordinator.state.topic.num.partitions=1")
        self.addCleanup(kafka.stop)
        kafka.start()
        with closing(KafkaAdminClient(bootstrap_servers=bootstrap_of(kafka))) as admin:
            admin.create_topics([NewTopic(topic + suffix, partitions, 1, topic_configs=KEEPS_ALL | configs if suffix else configs)
                                 for topic, (partitions, configs) in TOPICS.items() for suffix in ("", BACK)])
            admin.create_topics([NewTopic("defaults", 1, 1)])
        return kafka

    def view(self, cluster, suffix=""):
        def ends(topic, partition):
            return [offset_of(cluster, topic, partition, which) for which in (EARLIEST, LATEST)]
        return {topic: (backups.records(cluster, topic + suffix), backups.records(cluster, topic + suffix, "read_uncommitted"),
                        [ends(topic + suffix, partition) for partition in range(count)]) for topic, (count, _) in TOPICS.items()}

    def fill(self, kafka):
        clients.python(WRITE, bootstrap_of(kafka), *CODECS)
        clients.python(backups.TRANSACTIONS, bootstrap_of(kafka), "transactions", "ended")
        backups.commit(kafka, "readers", "codecs", {0: 17, 4: 300})
        wait_for(lambda: len(backups.records(kafka, "compacted")) == 16, 60, "Kafka has compacted all but the last segment", 0.3)
        self.assertEqual(list(CODECS), [wire.stored_batches(kafka, "codecs", number)[-1]["codec"] for number in range(len(CODECS))])

    def assert_other_clients_read(self, topic, wanted):
        """They pass over the empty batches that stand for the gaps."""
        import kafka
        offsets = [int(line.split()[1]) for line in wanted]
        self.assertIn(0, [batch["count"] for batch in wire.stored_batches(self.cluster, topic)])
        told = clients.java("console-consumer", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic, "--partition", "0",
                            "--offset", "earliest", "--max-messages", str(len(offsets)), "--formatter-property", "print.offset=true")
        self.assertEqual(offsets, [int(offset) for offset in re.findall(r"Offset:(\d+)", told)])
        with closing(kafka.KafkaConsumer(topic, bootstrap_servers=self.cluster.bootstrap, auto_offset_reset="earliest",
                                         consumer_timeout_ms=20_000)) as consumer:
            self.assertEqual(offsets, [next(consumer).offset for _ in offsets])

    def assert_retention_is_checked(self, kafka):
        self.cluster.command("topic", "create", "defaults", "-p", "1", "-c", "retention.ms=-1")
        export = ["export", kafka.data(0), "--topic=defaults"]
        refused = self.cluster.command(*export, check=False)
        self.assertEqual(1, refused.returncode)
        self.assertIn("--add-config 'cleanup.policy=delete,retention.bytes=-1,retention.ms=-1'", refused.stderr)
        self.cluster.command(*export, "--accept-loss", "--dry-run")

    def assert_offsets_can_be_set(self, kafka, printed):
        """With the commands that the export printed."""
        tool, script = [shlex.split(command.replace("HOST:PORT", bootstrap_of(kafka))) for command in re.findall("run `(.*)`", printed)]
        clients.java("consumer-groups", *tool[1:])
        committed = backups.committed(kafka, "readers")
        self.assertEqual([17, 300], [committed["codecs" + BACK, partition][0] for partition in (0, 4)])
        run([*script, "--timeout-ms", "60000"], 120, environment={"PATH": f"{Path(BINARY).parent}:{os.environ['PATH']}"})
        self.assertRegex(run([BINARY, "group", "describe", "packers", "-b", bootstrap_of(kafka)]).stdout, rf"\ntrimmed{BACK} +0 +6 ")

    def test_there_and_back(self):
        kafka = self.start_kafka()
        self.fill(kafka)
        wanted = self.view(kafka)
        self.assertEqual(4, len(wanted["transactions"][0]))
        self.assertIn("stop it first", self.cluster.command("import", kafka.data(0), check=False).stderr)
        run([BINARY, "group", "reset-offsets", "workers", "--share", "--topic", "compacted", "--to-offset", "3", "--timeout-ms", "60000",
             "-b", bootstrap_of(kafka)])
        run([BINARY, "backup", self.folder / "backup", "--topic", "compacted", "-b", bootstrap_of(kafka)])
        self.cluster.command("restore", self.folder / "backup")
        self.assertEqual(wanted["compacted"][0], backups.records(self.cluster, "compacted"))
        self.assertRegex(self.cluster.command("group", "describe", "workers").stdout, r"(?s)^share group .*\ncompacted +0 +3 ")
        changelog = "readers-counts-changelog"
        run([BINARY, "topic", "create", changelog, "-p", "1", "-b", bootstrap_of(kafka)])
        run([BINARY, "topic", "produce", changelog, "-b", bootstrap_of(kafka)], stdin="state\n")
        kafka.stop()

        told = self.cluster.command("import", kafka.data(0), "--topic=codecs", "-c", "retention.ms=1", "--dry-run", "--accept-loss")
        self.assertIn("will expire", told.stderr)
        self.assertIn(f"internal topic {changelog} is not", told.stderr)
        told = self.cluster.command("import", kafka.data(0), f"--topic={changelog}", "--accept-loss",
                                    "--server-properties", kafka.data(0).parent / "server.properties",
                                    *(f"--topic={topic}={topic}{BACK}" for topic in TOPICS))
        self.assertEqual(1, told.stderr.count("warning"), told.stderr)
        self.assertRegex(told.stderr, "share groups are not imported.*: workers")
        self.assertEqual(wanted, self.view(self.cluster, BACK))
        for topic, (_, configs) in TOPICS.items():
            self.assertEqual(configs, backups.own_configs(self.cluster, topic + BACK))
        self.assertEqual({("codecs" + BACK, 0): (17, "note of 0"), ("codecs" + BACK, 4): (300, "note of 4")},
                         backups.committed(self.cluster, "readers"))
        self.assertEqual({("transactions" + BACK, 0): (4, "")}, backups.committed(self.cluster, "transactions"))
        self.assert_other_clients_read("compacted" + BACK, wanted["compacted"][0])

        export = ["export", kafka.data(0), *(f"--topic={topic}{BACK}" for topic in TOPICS)]
        self.assert_retention_is_checked(kafka)
        self.assertIn(f"internal topic {changelog} is not", self.cluster.command(*export, check=False).stderr)
        self.cluster.command("topic", "delete", changelog, "--now")
        self.cluster.command("group", "reset-offsets", "packers", "--share", "--topic", "trimmed" + BACK + ":0", "--to-offset", "6")
        exported = self.cluster.command(*export)
        self.assertIn("never overwrites", self.cluster.command(*export, check=False).stderr)
        kafka.start()
        self.assertEqual(wanted, self.view(kafka, BACK))
        self.assert_offsets_can_be_set(kafka, exported.stderr)
        producer = wire.stored_batches(kafka, "codecs")[0]["producer"]
        for cluster in (self.cluster, kafka):
            self.assertEqual((0, 300), write_once(cluster, "codecs" + BACK, producer), "a new producer may have the id of a copied one")


if __name__ == "__main__":
    results.main()
