"""A migration by the steps of docs/start/from-kafka.md, from a Kafka whose leaders fail, beneath a running Kafka Streams application.

The application is exactly_once/streams/Count.java. It and the producer of its input know one bootstrap name, and are never
restarted. During the copy, two of Kafka's three brokers fail in turn:

    FROZEN   is stopped with records above the high watermark, which it truncates when it continues
    KILLED   is meanwhile the only replica in sync of two topics, and then loses their copied records in an unclean election
"""

import re
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import busy
import ports
import results
import wire
from busy import PARTITIONS, BusyApplication, has_open_transaction
from cluster import long_form
from forwarder import Forwarder
from kafka_with_faults import APPLICATIONS, REPLICATION, STEADY_BROKER, KafkaWithFaults
from mirroring import NEEDS_ATTENTION, REFUSED, SECONDS, MirrorTest, end_of, needs_kafka
from process import ROOT, Process, run, wait_for

KILLED, FROZEN = 1, 2
BROKERS = (STEADY_BROKER, KILLED, FROZEN)
APPLICATION, INPUT, OUTPUT = "counter", "shop-numbers", "shop-counts"
REPARTITION, CHANGELOG = f"{APPLICATION}-counts-repartition", f"{APPLICATION}-counts-changelog"
STREAMS_TOPICS = (INPUT, REPARTITION, CHANGELOG, OUTPUT)
KEPT, COPIED_AGAIN = UNCLEAN_TOPICS = ("audit-kept", "audit-copied-again")  # one for each remedy
NEVER_REPLICATED = b"999999999"  # a number that the application would count


def values(cluster, topic):
    return [record.split()[4] for record in backups.records(cluster, topic)]


def ends(cluster, topic, which=backups.LATEST):
    return [backups.offset_of(cluster, topic, partition, which) for partition in range(PARTITIONS)]


@long_form
@needs_kafka
class StreamsMigration(MirrorTest):
    SOURCE = KafkaWithFaults
    BROKERS = SOURCE_BROKERS = 3

    @classmethod
    def missing(cls):
        return busy.missing("librdkafka") or super().missing()

    def setUp(self):
        super().setUp()
        built = run([ROOT / "tests" / "clients" / "exactly_once" / "build.sh", "streams"], 1200, check=False)
        if built.returncode == 77:
            self.skipTest(built.stderr)
        self.assertEqual(0, built.returncode, built.stderr)
        for topic in (INPUT, OUTPUT):  # Each broker leads the partition of its own index.
            self.source.create_topic(topic, [BROKERS[first:] + BROKERS[:first] for first in BROKERS], {})
        for topic in UNCLEAN_TOPICS:
            self.source.create_topic(topic, [[KILLED, FROZEN]], {"min.insync.replicas": "1", "unclean.leader.election.enable": "true"})
            self.write(self.source, topic, "replicated")
        port = ports.free_port()
        self.bootstrap_name = f"127.0.0.1:{port}"
        self.dns_name = Forwarder(port, self.source.advertised_ports[APPLICATIONS, STEADY_BROKER])
        self.addCleanup(self.dns_name.close)
        self.producer = self.enterContext(BusyApplication("librdkafka", self.bootstrap_name, "shop", self.folder, ["idempotent"]))
        self.start_streams(built.stdout.strip())

    def start_streams(self, class_path):
        command = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={self.folder}",
                   "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", class_path,
                   "Count", self.bootstrap_name, INPUT, OUTPUT, APPLICATION, self.folder / "state"]
        self.streams = self.enterContext(Process(command, self.folder / "streams.log"))

    def write(self, cluster, topic, *texts):
        def written(text):
            with backups.leader_of(cluster, topic, 0) as leader:
                return leader.produce(topic, wire.batch([text.encode()], int(time.time() * 1000)))[0] == 0
        for text in texts:
            self.wait(lambda text=text: written(text), f"{topic} takes a record")

    def await_streams(self, condition, what):
        try:
            wait_for(lambda: not self.streams.running() or self.producer.failure() or condition(), 3 * SECONDS, what, 0.5)
            self.assertEqual((True, None), (self.streams.running(), self.producer.failure()), "Streams runs, and its input's producer")
        except AssertionError as error:
            raise AssertionError(f"{self.streams.output()[-8000:]}\n{self.producer.complaints()}\n{error}") from None

    def await_counting(self, cluster):
        """Until the application has committed the count of a number that is produced from now on, in each partition."""
        first = len(self.producer.confirmed("idempotent")) + 100
        self.await_streams(lambda: {number % PARTITIONS for number, _ in self.counts(cluster) if number >= first} == set(range(PARTITIONS)),
                           f"the application has counted numbers from {first} on")

    def counts(self, cluster):
        return [(int(row[4]), int(row[5])) for row in map(str.split, backups.records(cluster, OUTPUT))]

    def await_leader(self, topic, partition, brokers):
        self.wait(lambda: self.source.partitions()[topic, partition][0] in brokers, f"one of {brokers} leads {topic}-{partition}")

    def freeze_a_leader_with_a_tail(self):
        """Returns the offset of the record that only it has."""
        self.source.close(REPLICATION, FROZEN)
        with wire.Connection(self.source.port(FROZEN), seconds=SECONDS) as leader:
            error, offset = leader.produce(INPUT, wire.batch([NEVER_REPLICATED], int(time.time() * 1000)), FROZEN, acks=1)
        written = time.monotonic()
        self.assertEqual(0, error)

        def has_fetched():
            elapsed, age = time.monotonic() - written, self.link.column(INPUT, "source_end_age_seconds")[FROZEN]
            return age is not None and age + 1 < elapsed
        self.wait(has_fetched, "the mirror has fetched from the leader that has the tail")
        self.assertLessEqual(end_of(self.source, INPUT, FROZEN), offset, "the record is above the high watermark")
        self.addCleanup(self.source.resume, FROZEN)
        self.source.pause(FROZEN)
        self.await_leader(INPUT, FROZEN, {STEADY_BROKER, KILLED})
        self.source.open(REPLICATION, FROZEN)
        return offset

    def elect_uncleanly(self):
        for topic in UNCLEAN_TOPICS:
            self.wait(lambda topic=topic: self.source.partitions()[topic, 0] == (KILLED, {KILLED}), "one replica is in sync")
            self.write(self.source, topic, "lost-1", "lost-2")
            self.wait(lambda topic=topic: self.link.column(topic, "copied_end") == [3], "the mirror has the unreplicated records")
        self.source.close(REPLICATION, KILLED)
        self.source.resume(FROZEN)
        self.wait(lambda: FROZEN in self.source.live_brokers(), "the frozen broker is back")
        self.source.kill(KILLED)
        for topic in UNCLEAN_TOPICS:
            self.await_leader(topic, 0, {FROZEN})
        self.write(self.source, COPIED_AGAIN, "new-1", "new-2", "new-3")  # This log ends beyond its copy, and the other one before.
        self.source.open(REPLICATION, KILLED)
        self.source.restart(KILLED)
        self.wait(lambda: KILLED in self.source.live_brokers(), "the killed broker is back")
        self.source.await_full_replication()

    def fail_two_leaders(self):
        before = self.source.partitions()
        tail_offset = self.freeze_a_leader_with_a_tail()
        self.elect_uncleanly()
        changed = {key[0] for key, (leader, _) in self.source.partitions().items() if leader != before[key][0]}
        self.assertLessEqual(set(STREAMS_TOPICS), changed, "each of the application's topics has changed a leader")
        truncations = re.findall(rf"partition={INPUT}-{FROZEN}\b.* Truncating to offset (\d+)", self.source.server_log(FROZEN))
        self.assertTrue(any(int(offset) <= tail_offset for offset in truncations), f"Kafka has truncated offset {tail_offset}")
        self.await_counting(self.source)
        self.link.await_copy(self.source, *STREAMS_TOPICS)
        for cluster in (self.source, self.cluster):
            self.assertGreater(end_of(cluster, INPUT, FROZEN), tail_offset)
            self.assertNotIn(NEVER_REPLICATED.decode(), values(cluster, INPUT))
        self.assertEqual({None}, {cause for topic in STREAMS_TOPICS for cause in self.link.column(topic, "stopped")})

    def close_listener(self):
        """Returns the report of a dry run, once Kafka has completed the last requests."""
        def quiet():
            report = self.link("promote", "--dry-run", "--accept-loss", exit_codes=(0, REFUSED))
            return not any("producers still write" in each for each in report["refusals"]) and report
        self.source.shut_out_applications()
        return self.wait(quiet, "the source's end offsets stay the same")

    def assert_refused_as_diverged(self, *options):
        (refusal,) = self.link("promote", *options, exit_codes=(REFUSED,))["refusals"]
        self.assertRegex(refusal, f"stopped in {COPIED_AGAIN}-0 .the source has lost records.* {KEPT}-0 .the source has lost records")

    def repair_diverged_topics(self):
        at_source = {KEPT: ["replicated"], COPIED_AGAIN: ["replicated", "new-1", "new-2", "new-3"]}
        for topic in UNCLEAN_TOPICS:
            self.wait(lambda topic=topic: self.link.column(topic, "stopped") == ["diverged"], f"{topic} stops")
            self.assertEqual(at_source[topic], values(self.source, topic), "Kafka has lost records")
            self.assertEqual(["replicated", "lost-1", "lost-2"], values(self.cluster, topic), "the mirror has their only copy")
        self.link("status", exit_codes=(NEEDS_ATTENTION,))
        self.assert_refused_as_diverged("--dry-run")  # The operator learns of it while the applications still run.
        self.close_listener()
        self.assert_refused_as_diverged()
        self.assert_refused_as_diverged("--accept-loss")
        self.source.open(APPLICATIONS, *BROKERS)
        self.link("failover", "--topic", KEPT, "--yes")
        self.cluster.command("topic", "delete", COPIED_AGAIN)
        self.wait(lambda: self.link.column(COPIED_AGAIN, "copied_end") == [4], "the deleted topic is copied again")
        self.assert_same_records(COPIED_AGAIN)
        self.assertFalse(self.link.topics()[COPIED_AGAIN]["id_adopted"])

    def let_streams_purge_uncopied_records(self):
        """As happens whenever the link lags behind the application."""
        self.link("pause")
        self.await_counting(self.source)
        copied_ends = ends(self.cluster, REPARTITION)
        self.await_streams(lambda: sum(ends(self.source, REPARTITION, backups.EARLIEST)) > sum(copied_ends), "uncopied records are purged")
        self.link("resume")
        self.link.await_copy(self.source, *STREAMS_TOPICS)
        self.assertEqual([0] * PARTITIONS, self.link.column(REPARTITION, "lost_records"), "purged records are no loss")

    def verify(self):
        report = self.link("verify", exit_codes=(NEEDS_ATTENTION,))
        self.assertEqual([(KEPT, 1)], [(each["topic"], each["offset"]) for each in report["differences"]])
        self.assertEqual([], report["problems"] + [each["subject"] for each in report["other_differences"]
                                                   if each["effect"] in ("blocks", "loses")])

    def close_listener_within_a_transaction(self):
        def closed():
            self.wait(lambda: has_open_transaction(self.source, OUTPUT), "the application has begun a transaction")
            report = self.close_listener()
            self.assertEqual([], report["refusals"])
            if not report["aborted_transactions"]:  # Its commit came first.
                self.source.open(APPLICATIONS, *BROKERS)
            return report["aborted_transactions"]
        self.await_streams(closed, "the listener has closed within a transaction")

    def cut_over(self):
        self.close_listener_within_a_transaction()
        self.assertTrue(self.link("promote")["aborted_transactions"])
        purged = sum(ends(self.cluster, REPARTITION))
        marks = [store / "before-the-cut-over" for store in self.folder.glob(f"state/{APPLICATION}/*/rocksdb")]
        for mark in marks:
            mark.touch()
        self.dns_name.destination = self.cluster.port(0)
        self.await_counting(self.cluster)
        self.assertEqual([False] * PARTITIONS, [mark.exists() for mark in marks], "the stores were restored from the copied changelog")
        self.await_streams(lambda: sum(ends(self.cluster, REPARTITION, backups.EARLIEST)) > purged, "the application purges here too")

    def retire_kafka(self):
        self.wait(lambda: not any(has_open_transaction(self.source, topic) for topic in STREAMS_TOPICS), "Kafka aborts the transaction too")
        self.write(self.source, COPIED_AGAIN, "late")
        late = self.wait(lambda: self.link.status()["late_records"], "the link has looked at the source again")
        self.assertEqual([{"topic": COPIED_AGAIN, "partition": 0, "from": 4, "to": 5}], late, "abort markers are no late records")
        self.link("delete")

    def check_output(self):
        self.producer.stop_file.touch()
        self.producer.await_that(lambda: self.producer.events("idempotent", "done"), "the producer ends")
        numbers = range(len(self.producer.confirmed("idempotent")))
        self.assertEqual(list(numbers), sorted(map(int, values(self.cluster, INPUT))), "the input has each confirmed number once")
        self.await_streams(lambda: {number for number, _ in self.counts(self.cluster)} >= set(numbers), "every number is counted")
        counts = self.counts(self.cluster)
        self.assertEqual(list(numbers), sorted(number for number, _ in counts), "the output names each number once")
        for digit in range(10):
            self.assertEqual(list(range(1, len(numbers[digit::10]) + 1)), [count for number, count in counts if number % 10 == digit],
                             f"the count of {digit} grows by one")
        self.assertEqual(["replicated", "lost-1", "lost-2"], values(self.cluster, KEPT))

    def test_the_application_counts_each_number_once(self):
        self.await_counting(self.source)
        self.source.command("migrate", "check")
        self.link("create", "--source", self.source.bootstrap)
        self.link.await_copy(self.source, *STREAMS_TOPICS, *UNCLEAN_TOPICS)
        self.fail_two_leaders()
        self.repair_diverged_topics()
        self.let_streams_purge_uncopied_records()
        self.verify()
        self.cut_over()
        self.retire_kafka()
        self.check_output()


if __name__ == "__main__":
    results.main()
