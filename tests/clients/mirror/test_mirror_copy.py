"""A mirror of Apache Kafka 3 or 4 has equal records at equal offsets, and what surrounds them.

KRONIKA_TEST_MIRROR_KILLS is the number of kills on each side.
KRONIKA_TEST_MIRROR_SOURCE_BROKERS is the size of the Kafka 4 that is killed.
"""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import certificates
import clients
import members
import object_stores
import ports
import results
import wire
from cluster import BINARY, long_form
from mirroring import BROKER_CONFIGS, NODE_SETTINGS, REFUSED, Kafka3, MirrorTest, end_of, needs_kafka, parameter, produce, topics_of
from process import Process, run
from schemas import APIS

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
EARLIEST_LOCAL = -4  # a timestamp of ListOffsets
# Writes to three partitions until SIGTERM: with each codec, and in transactions of which every third is aborted.
LOAD = f"""
    import itertools, signal, sys, threading
    from confluent_kafka import KafkaException, Producer
    bootstrap, topic = sys.argv[1:]
    ended = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: ended.set())
    common = {{"bootstrap.servers": bootstrap, "enable.idempotence": True, "reconnect.backoff.max.ms": 1000}}
    plain = [Producer(common | {{"compression.type": codec}}) for codec in {CODECS}]
    transactional = Producer(common | {{"transactional.id": topic, "transaction.timeout.ms": 600000}})
    transactional.init_transactions()
    for number in itertools.takewhile(lambda _: not ended.wait(0.1), itertools.count()):
        transactional.begin_transaction()
        for producer in (transactional, plain[number % len(plain)]):
            for partition in range(3):
                producer.produce(topic, str(number) * 100, str(number), partition)
            producer.flush()
        try:
            transactional.commit_transaction() if number % 3 else transactional.abort_transaction()
        except KafkaException:
            transactional.abort_transaction()
"""


class CopyCases:
    """For each version of Kafka."""

    def compacted_topic(self):
        """It has gaps inside and between batches. No key is left twice, so the target's cleaner has nothing to remove."""
        topic = self.source_topic("compacted", "cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0")
        for keys in (["a", "old", "b", "old"], ["old"] * 20, ["c"], ["old"] * 20, ["old"]):
            produce(self.source, topic, keys, "-z", "lz4")

        def compacted():
            produce(self.source, topic, [end_of(self.source, topic)])  # Only a write rolls the segment.
            return sum(" old " in record for record in backups.records(self.source, topic)) == 1
        self.wait(compacted, "the source has compacted the topic")
        return topic

    def test_codecs_compaction_transactions_and_a_start_above_zero(self):
        codecs = self.source_topic("codecs", "message.timestamp.type=LogAppendTime")
        for codec in CODECS:
            produce(self.source, codecs, range(50), "-z", codec)
        transactions = self.source_topic("transactions")
        clients.python(backups.TRANSACTIONS, self.source.bootstrap, transactions, "open")
        trimmed, emptied = self.source_topic("trimmed", records=50), self.source_topic("emptied", records=50)
        produce(self.source, trimmed, range(50))
        self.source.command("topic", "trim", trimmed, "--before=70")  # inside a batch
        self.source.command("topic", "trim", emptied, "--before=end")
        compacted = self.compacted_topic()

        self.create_link()
        self.assert_copied(codecs, transactions, compacted, trimmed)
        self.link.await_copy(self.source, emptied)
        self.assertEqual(set(CODECS), set(wire.stored_codecs(self.cluster, codecs)))
        self.assertEqual(backups.digest(self.source, codecs, 0, 250), backups.digest(self.cluster, codecs, 0, 250))
        self.assertEqual([70, 50], [backups.offset_of(self.cluster, topic, 0, backups.EARLIEST) for topic in (trimmed, emptied)])
        self.assertEqual([], self.link("verify")["differences"])
        self.assertEqual([0], self.link.column(trimmed, "lost_records"), "what was gone before the link is no loss")

        self.assertEqual([transactions], [each["topic"] for each in self.link("promote", "--quiet-ms=500")["aborted_transactions"]])
        produce(self.cluster, transactions, ["afterwards"])
        *copied, last = backups.records(self.cluster, transactions)
        self.assertEqual(backups.records(self.source, transactions), copied)
        self.assertIn("afterwards", last, "the source's open transaction holds no consumer back")

    def test_new_topics_and_partitions_are_followed_and_deletions_are_not(self):
        first = self.mirrored_topic()
        self.source.command("topic", "create", "not-selected")
        second = self.source_topic("later", records=10)
        self.source.command("topic", "add-partitions", first, "-p", "2")
        self.wait(lambda: topics_of(self.source)[first] == 2, "the source has the new partition")
        produce(self.source, first, range(5), partition=1)
        self.assert_copied(first, second)
        self.source.command("topic", "delete", second)
        self.wait(lambda: any(self.link.column(second, "problem")), "the status names the missing topic")
        self.await_sync_round(first)
        self.assertEqual(10, len(backups.records(self.cluster, second)))
        self.assertNotIn("not-selected", topics_of(self.cluster))

    def test_configs_offsets_acls_and_quotas_are_followed(self):
        def listed(kind):
            return self.cluster.command(kind, "list", "--format=json").stdout
        self.allow_acls()
        topic, group = self.mirrored_topic(), f"{self.name}-billing"
        # An ACL on the topic itself would end Kafka's "allow everyone" there.
        acl = ("--user=copied-user", f"--transactional-id={self.name}-payments", "--operation=write", "--deny", "--force")
        self.cluster.command("acl", "add", "--user=local-user", *acl[1:])
        self.source.command("acl", "add", *acl)
        self.source.command("quota", "set", "--client-id=copied-client", "producer_byte_rate=123456")
        for offset in (7, 3):
            backups.commit(self.source, group, topic, {0: offset})
            self.wait(lambda at=offset: backups.committed(self.cluster, group) == {(topic, 0): (at, "note of 0")}, f"offset {offset}")
        self.await_sync_round(topic)
        self.assertIn("copied-user", listed("acl"))
        self.assertIn("copied-client", listed("quota"))
        self.source.command("acl", "remove", *acl)
        self.wait(lambda: "copied-user" not in listed("acl"), "the copied ACL is removed")
        self.assertIn("local-user", listed("acl"))


class KillCases:
    BROKERS = 3

    def await_progress(self, topic, load):
        wanted = end_of(self.source, topic) + 30
        self.wait(lambda: not load.running() or end_of(self.source, topic) >= wanted, "the source takes records")
        self.assertTrue(load.running(), load.output()[-3000:])
        self.link.await_copy(self.source, topic)

    def test_with_kills_on_both_sides(self):
        topic = self.source_topic("busy", f"min.insync.replicas={self.SOURCE_BROKERS // 2 + 1}", partitions=3)
        self.create_link()
        with Process(clients.python_command(LOAD, self.source.bootstrap, topic), self.folder / "load.log") as load:
            self.await_progress(topic, load)
            for number in range(parameter("KILLS", 3)):
                for cluster in (self.cluster, self.source):
                    with wire.Connection(cluster.port(0)) as connection:
                        leader = self.wait(lambda at=number % 3: max(0, connection.leader(topic, at)[1]), "there is a leader")
                    cluster.kill(leader - 1)
                    cluster.start()
                    self.await_progress(topic, load)
            self.assertEqual(0, load.stop(60), load.output()[-3000:])
        self.assert_copied(topic)
        self.assertEqual([], self.link("verify")["differences"])


@long_form
class FromKafka4(CopyCases, MirrorTest):
    BROKERS = 3

    def test_a_mirror_moves_to_another_broker(self):
        topic = self.source_topic("moved", records=10)
        self.create_link("--replication-factor=1")
        self.link.await_copy(self.source, topic)
        other = self.link.column(topic, "leader")[0] % self.BROKERS + 1
        self.cluster.command("partition", "move", topic, "--to", str(other), "--wait")
        produce(self.source, topic, range(10))
        self.assert_copied(topic)
        self.assertEqual([other], self.link.column(topic, "leader"))

    def test_a_streams_group_continues_here_with_its_offsets_and_configs(self):
        topic, group = self.mirrored_topic(), f"{self.name}-application"

        def join(cluster):
            with wire.Connection(cluster.port(0)) as connection:
                node, = self.wait(lambda: (told := connection.find_coordinator(group))[0] == 0 and told[1:2], "it has a coordinator")
            connection = self.enterContext(wire.Connection(cluster.port(node - 1)))
            member = members.StreamsMember(connection, group, members.counting(topic), version=0)
            self.wait(lambda: member.beat() and member.active, "the member has its task")
            return member
        self.source.command("group", "config", group, "streams.num.standby.replicas=2")
        member = join(self.source)
        APIS["OffsetCommit"].ask(member.connection, 9, **member.names, generation_id_or_member_epoch=member.beat()["member_epoch"],
                                 topics=[{"name": topic, "partitions": [{"committed_offset": 7}]}])
        self.wait(lambda: members.committed(self.cluster.bootstrap, group) == {(topic, 0): 7}, "the running group's offset is copied")
        member.leave()
        self.link("promote", "--quiet-ms=500")
        self.assertRegex(self.cluster.command("group", "config", group).stdout, r"streams.num.standby.replicas +2")
        join(self.cluster)
        self.assertEqual({(topic, 0): 7}, members.committed(self.cluster.bootstrap, group))


@long_form
class KillsWithKafka4(KillCases, MirrorTest):
    SOURCE_BROKERS = parameter("SOURCE_BROKERS", 3)


@long_form
@needs_kafka
class FromKafka3(CopyCases, KillCases, MirrorTest):
    SOURCE = Kafka3


@long_form
@object_stores.needed
class TieredTarget(MirrorTest):
    @classmethod
    def setUpClass(cls):
        defaults = BROKER_CONFIGS | {"kronika.storage.interval.ms": 500}
        cls.SETTINGS = NODE_SETTINGS | {"broker_defaults": json.dumps(defaults)} | cls.enterClassContext(object_stores.Garage()).settings()
        super().setUpClass()

    def local_start(self, topic):
        with backups.leader_of(self.cluster, topic, 0) as leader:
            asked = [{"name": topic, "partitions": [{"partition_index": 0, "timestamp": EARLIEST_LOCAL}]}]
            return APIS["ListOffsets"].ask(leader, replica_id=-1, topics=asked)["topics"][0]["partitions"][0]["offset"]

    def test_copied_records_are_read_from_the_bucket(self):
        topic = self.source_topic("tiered", "segment.bytes=1048576")
        clients.python(backups.TRANSACTIONS, self.source.bootstrap, topic, "closed")
        self.create_link()
        self.link.await_copy(self.source, topic)
        self.cluster.command("topic", "alter", topic, "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1048576",
                             "-c", "kronika.remote.upload.interval.ms=300")
        self.await_sync_round(topic)  # It must leave these configs alone.
        produce(self.source, topic, range(50_000))
        self.wait(lambda: self.local_start(topic) > 1000, "the first segments are only in the bucket")
        self.cluster.kill(0)
        self.cluster.start()
        produce(self.source, topic, range(10))
        self.assert_copied(topic)


@long_form
@needs_kafka
class SaslOverTls(MirrorTest):
    PASSWORD = "only-for-this-test"
    SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
    PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"

    @classmethod
    def configure_clusters(cls):
        authority, port = certificates.Authority(cls.folder), ports.free_port()
        cls.address = f"127.0.0.1:{port}"
        cls.source.add_listener("SASL_SSL", port, port)
        cls.source.PROPERTIES += ("sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN", "ssl.keystore.type=PEM",
                                  f"ssl.keystore.location={authority.issue('CN=kafka', certificates.THIS_MACHINE).both}",
                                  f"listener.name.external.scram-sha-512.sasl.jaas.config={cls.SCRAM};",
                                  f'listener.name.external.plain.sasl.jaas.config={cls.PLAIN} user_mirror="{cls.PASSWORD}";')
        for profile, password in (("plain", cls.PASSWORD), ("right", cls.PASSWORD), ("wrong", f"not-{cls.PASSWORD}")):
            mechanism, module = ("PLAIN", cls.PLAIN) if profile == "plain" else ("SCRAM-SHA-512", cls.SCRAM)
            lines = ("security.protocol=SASL_SSL", f"sasl.mechanism={mechanism}", "ssl.truststore.type=PEM",
                     f"ssl.truststore.location={authority.certificate}",
                     f'sasl.jaas.config={module} username="mirror" password="{password}";')
            certificates.replace(cls.folder / f"{profile}.properties", "\n".join(lines).encode())

    @classmethod
    def new_cluster(cls):
        cls.SETTINGS = NODE_SETTINGS | {"mirror_profiles_dir": cls.folder}
        return super().new_cluster()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        run([BINARY, "user", "create", "mirror", "--mechanism=SCRAM-SHA-512", "--password-file=-", "-b", cls.address,
             "--command-config", cls.folder / "plain.properties"], stdin=cls.PASSWORD)

    def options(self, profile):
        return "--source", self.address, "--source-profile", profile, *self.selection

    def test_records_are_copied_and_the_password_is_not_stored(self):
        topic = self.source_topic("secret", records=100)
        self.assertIn("absent", self.link.refusal("create", *self.options("absent")))
        refusal = self.link.refusal("create", *self.options("wrong"))
        self.assertRegex(refusal, "(?i)authentication|login")
        self.link("create", *self.options("right"))
        self.assert_copied(topic)
        self.assertNotIn(self.PASSWORD, refusal + json.dumps(self.link.status()))
        self.addCleanup(self.cluster.start)
        self.cluster.stop()
        files = filter(Path.is_file, self.cluster.dir.rglob("*"))
        self.assertEqual([], [path for path in files if self.PASSWORD.encode() in path.read_bytes()])

    def test_each_missing_right_is_named(self):
        topic = self.source_topic("guarded")
        group = f"{self.name}-tuned"
        self.source.command("group", "config", group, "consumer.session.timeout.ms=50000")
        self.source.command("acl", "add", "--user=*", "--group", group, "--operation=describe", "--force")
        self.source.command("acl", "add", "--user=*", "--topic", topic, "--operation=describe", "--force")
        self.wait(lambda: topic in self.source.command("acl", "list").stdout, "the source has the ACL")
        missing = json.dumps(self.link("create", *self.options("plain"), exit_codes=(REFUSED,))["missing_rights"])
        for word in (topic, "READ", "DESCRIBE_CONFIGS on topic", f"DESCRIBE_CONFIGS on group {group}"):
            self.assertIn(word, missing)
        self.assertNotIn(topic, topics_of(self.cluster))


if __name__ == "__main__":
    results.main()
