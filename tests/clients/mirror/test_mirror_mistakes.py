"""An operator's mistakes and a source's accidents lose nothing unnoticed."""

import os
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import ports
import results
import wire
from cluster import BINARY, Kronika, long_form
from coordinated import NOT_YET, TRANSACTION_KEY
from mirroring import NEEDS_ATTENTION, Link, MirrorTest, end_of, needs_kafka, produce, topics_of
from process import Process
from schemas import APIS, ERRORS


@long_form
class Mistakes(MirrorTest):
    def assert_late(self, topic, first, end):
        late = [{"topic": topic, "partition": 0, "from": first, "to": end}]
        self.wait(lambda: self.link.status()["late_records"] == late, f"the status has {late}")
        self.link.run("status", exit_codes=(NEEDS_ATTENTION,))
        self.await_health(f"ended without {end - first} records")

    def test_the_wrong_source(self):
        topic = self.source_topic("orders", records=10)
        actual, nobody = self.create_link("--dry-run")["source_cluster_id"], f"127.0.0.1:{ports.free_port()}"
        refusal = self.link.refusal("create", "--source", self.source.bootstrap, "--source-cluster-id=expected-id", *self.selection)
        self.assertIn(actual, refusal)
        self.assertIn("expected-id", refusal)
        self.assertIn(nobody, self.link.refusal("create", "--source", nobody))
        self.assertNotIn(topic, topics_of(self.cluster))
        self.assertFalse(self.link("delete")["changed"], "no link was created")

    def test_a_link_to_itself(self):
        self.assertRegex(self.link.refusal("create", "--source", self.cluster.bootstrap, *self.selection, "--force"), "itself|this cluster")
        self.assertFalse(self.link("delete")["changed"], "no link was created")

    def test_two_links_for_one_topic(self):
        topic, second = self.mirrored_topic(), Link(self.cluster, "second")
        self.addCleanup(self.remove_link, second)
        options = ("--source", self.source.bootstrap, *self.selection)
        self.assertIn(topic, second.refusal("create", *options))
        second("create", *options, "--exclude-topic", topic)
        later = self.source_topic("later", records=10)
        (owner,) = self.wait(lambda: [link for link in (self.link, second) if later in link.topics()], "one link has the new topic")
        other = second if owner is self.link else self.link
        self.wait(lambda: later in str(other.status()["problems"]), "the other link reports the conflict")
        owner.await_copy(self.source, later)
        self.assert_same_records(later)

    def test_a_name_that_exists_here(self):
        topic, later = self.source_topic("orders", records=10), f"{self.name}-later"
        self.cluster.command("topic", "create", topic, later, "-p", "1")
        refusal = self.link.refusal("create", "--source", self.source.bootstrap, *self.selection, "--force")
        self.assertIn(topic, refusal)
        self.assertIn("--exclude-topic", refusal)
        self.create_link("--exclude-topic", topic)
        self.source_topic("later", records=10)
        self.wait(lambda: later in str(self.link.status()["problems"]), "the link reports the conflict")
        for local in (topic, later):
            produce(self.cluster, local, ["local"])
            self.assertEqual(1, end_of(self.cluster, local))

    def test_promote_while_producers_still_write(self):
        topic = self.mirrored_topic()
        load = [BINARY, "bench", "produce", "--topic", topic, "--seconds=600", "--rate=50", "--batch-records=1"]
        with Process([*load, "-b", self.source.bootstrap], self.folder / "load.log"):
            self.wait(lambda: end_of(self.source, topic) > 10, "the producer writes")
            for options in (["--dry-run"], []):
                self.assertIn(topic, self.link.refusal("promote", *options))
            self.assert_read_only(self.cluster, topic)
        self.link.await_copy(self.source, topic)
        self.link("promote")
        end = end_of(self.source, topic)
        self.assertEqual(backups.digest(self.source, topic, 0, end), backups.digest(self.cluster, topic, 0, end))
        produce(self.source, topic, range(3))
        self.assert_late(topic, end, end + 3)
        self.assertEqual(end, end_of(self.cluster, topic))

    def test_each_command_twice(self):
        def twice(*words):
            self.assertEqual([True, False], [self.link(*words)["changed"] for _ in range(2)], words)

        def states():
            return [self.link.topics()[topic]["state"] for topic in topics]
        topics = [self.source_topic(word, records=10) for word in ("first", "second")]
        twice("create", "--source", self.source.bootstrap, *self.selection)
        self.assertIn(self.name, self.link.refusal("create", "--source", self.source.bootstrap, "--topic=other"))
        self.link.await_copy(self.source, *topics)
        twice("pause")
        self.assertIn("paused", self.link.refusal("promote"))
        twice("resume")
        self.assertIn("promote", self.link.refusal("delete"))
        for verb in ("promote", "failover"):
            self.link(verb, "--dry-run")
        self.assertEqual(["mirroring", "mirroring"], states())
        twice("promote", "--topic", topics[0], "--quiet-ms=200")
        produce(self.source, topics[1], range(10))
        self.link.await_copy(self.source, topics[1])
        twice("failover", "--yes")
        self.assertEqual(["promoted", "failed_over"], states())
        twice("delete")
        for topic in topics:
            self.assert_same_records(topic)
            produce(self.cluster, topic, ["afterwards"])

    def test_a_source_that_comes_back_after_failover(self):
        topic = self.mirrored_topic()
        self.addCleanup(self.source.resume, 0)
        self.source.pause(0)
        report = self.link("failover", "--yes")
        self.assertEqual(0, report["lag_records"])
        self.assertIsNotNone(report["lag_age_seconds"])
        produce(self.cluster, topic, ["here"])
        records = backups.records(self.cluster, topic)
        self.source.resume(0)
        produce(self.source, topic, range(5))
        self.assert_late(topic, 10, 15)
        self.link.refusal("resume")
        self.assertEqual(records, backups.records(self.cluster, topic))

    def test_failover_after_a_partial_promotion_confirms_no_commit_from_the_source(self):
        def ask(cluster, api, **request):
            with wire.Connection(cluster.port(0)) as connection:
                APIS["FindCoordinator"].ask(connection, 3, key=self.name, key_type=TRANSACTION_KEY)
                return APIS[api].ask(connection, 3, transactional_id=self.name, **request)

        def answer(cluster, api, **request):
            retried = NOT_YET | {ERRORS["CONCURRENT_TRANSACTIONS"]}
            return self.wait(lambda: (got := ask(cluster, api, **request))["error_code"] not in retried and got, f"{api} is answered")
        promoted = self.source_topic("promoted", records=1)
        self.mirrored_topic()
        started = answer(self.source, "InitProducerId", transaction_timeout_ms=600_000, producer_id=-1, producer_epoch=-1)
        producer = {name: started[name] for name in ("producer_id", "producer_epoch")}
        answer(self.source, "AddOffsetsToTxn", group_id=self.name, **producer)
        self.assertEqual(0, answer(self.source, "EndTxn", committed=True, **producer)["error_code"])
        self.wait(lambda: ask(self.source, "EndTxn", committed=True, **producer)["error_code"] == 0, "the commit is complete")
        self.assertEqual(1, self.link("promote", "--topic", promoted)["transactional_ids"])
        self.assertEqual(0, answer(self.source, "AddOffsetsToTxn", group_id=self.name, **producer)["error_code"])

        self.assertIn(ask(self.cluster, "EndTxn", committed=True, **producer)["error_code"], NOT_YET)
        self.link("failover", "--yes")
        self.assertEqual(ERRORS["PRODUCER_FENCED"], answer(self.cluster, "EndTxn", committed=True, **producer)["error_code"])
        restarted = answer(self.cluster, "InitProducerId", transaction_timeout_ms=1000, producer_id=-1, producer_epoch=-1)
        self.assertEqual(0, restarted["error_code"])


@long_form
class Accidents(MirrorTest):
    def paused_topic(self):
        """Has ten copied records. The restart ends the fetch that may still wait at the source."""
        topic = self.mirrored_topic()
        self.link("pause")
        self.cluster.stop()
        self.cluster.start()
        return topic

    def assert_stops(self, topic, cause):
        records = backups.records(self.cluster, topic)
        self.link("resume")
        self.assertEqual(cause, self.wait(lambda: self.link.column(topic, "stopped")[0], "the partition stops"))
        self.assertIn(self.link.column(topic, "problem")[0], self.link.run("status", exit_codes=(NEEDS_ATTENTION,)).stdout)
        self.await_health("has stopped copying")
        self.assertIn(topic, self.link.refusal("promote", "--topic", topic, "--quiet-ms=200"))
        self.assertEqual(records, backups.records(self.cluster, topic))

    @needs_kafka
    def test_a_source_that_lost_its_tail(self):
        """One topic stays shorter than its copy. The other grows beyond it again, so that only the leader epochs show the loss."""
        topics = shorter, longer = self.source_topic("shorter", records=10), self.source_topic("longer", records=10)
        sizes = {log: log.stat().st_size for topic in topics for log in self.source.data(0).glob(f"{topic}-0/*.log")}
        for topic in topics:
            produce(self.source, topic, ["lost"] * 10)
        self.create_link()
        self.link.await_copy(self.source, *topics)
        self.link("pause")
        self.source.kill(0)
        for log, size in sizes.items():
            os.truncate(log, size)
        self.source.start()
        self.raise_source_epoch(longer)
        self.assertEqual([10, 10], [end_of(self.source, topic) for topic in topics])
        for _ in range(2):
            produce(self.source, longer, ["other"] * 10)
        self.assert_stops(longer, "diverged")
        self.assert_stops(shorter, "diverged")
        differences = self.link("verify", "--topic", longer, exit_codes=(NEEDS_ATTENTION,))["differences"]
        self.assertEqual([10], [each["offset"] for each in differences])
        self.link("failover", "--yes")
        produce(self.cluster, longer, ["afterwards"])
        self.assertEqual(21, end_of(self.cluster, longer))

    @needs_kafka
    def test_a_source_that_replaced_its_tail_within_an_epoch(self):
        """A lone Kafka usually keeps its leader epoch after a kill. The restart here leaves only the log to compare with."""
        topic, sound = self.source_topic("orders", records=10), self.source_topic("sound", records=10)
        sizes = {log: log.stat().st_size for log in self.source.data(0).glob(f"{topic}-0/*.log")}
        produce(self.source, topic, ["lost"] * 10)
        self.create_link()
        self.link.await_copy(self.source, topic, sound)
        self.link("pause")
        self.cluster.stop()
        self.cluster.start()
        self.source.kill(0)
        for log, size in sizes.items():
            os.truncate(log, size)
        self.source.start()
        for each in (topic, topic, sound):
            produce(self.source, each, ["other"] * 10)
        self.assertEqual(30, end_of(self.source, topic))
        self.assert_stops(topic, "diverged")
        self.wait(lambda: end_of(self.cluster, sound) == 20, "the sound topic is still copied")

    def test_a_source_that_recreated_a_topic(self):
        topic = self.paused_topic()
        self.source.command("topic", "delete", topic)
        self.wait(lambda: topic not in topics_of(self.source), "the topic is deleted")
        self.source_topic("orders", records=10)
        produce(self.source, topic, range(10))
        self.assert_stops(topic, "topic_recreated")
        self.cluster.command("topic", "delete", topic)
        self.assert_copied(topic)

    def test_a_source_that_deleted_records_before_they_were_copied(self):
        topic = self.paused_topic()
        for _ in range(2):
            produce(self.source, topic, range(10))
        self.source.command("topic", "trim", topic, "--before=20")
        self.link("resume")
        self.link.await_copy(self.source, topic)
        self.assertEqual([10], self.link.column(topic, "lost_records"))
        self.await_health("lacks 10 records")
        self.assertEqual(backups.records(self.source, topic), backups.records(self.cluster, topic)[-10:])


@long_form
class ReplacedSource(MirrorTest):
    SOURCE = Kronika  # Every Kafka of kafka.sh has the same cluster id.

    def test_another_cluster_at_the_same_address(self):
        topic = self.mirrored_topic()
        expected_id, records = self.link.status()["source_cluster_id"], backups.records(self.cluster, topic)
        self.source.stop()
        shutil.rmtree(self.source.dir)
        self.source._script("start", "-n", "1", "--base-port", str(self.source.port(0)), "--set", "shards=0",
                            *(word for key, value in self.SETTINGS.items() for word in ("--set", f"{key}={value}")))
        other = self.source_topic("other", records=10)
        self.source_topic("orders", records=10)
        produce(self.source, topic, range(10))
        self.wait(lambda: expected_id in str(self.link.status()["problems"]), "the link names the cluster that it expects")
        self.wait(lambda: expected_id in str(self.link.column(topic, "problem")), "the partition names it too")
        self.assertIn(expected_id, self.link.refusal("promote", "--quiet-ms=200"))
        self.assertEqual(records, backups.records(self.cluster, topic))
        self.assertNotIn(other, topics_of(self.cluster))


if __name__ == "__main__":
    results.main()
