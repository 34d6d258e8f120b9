"""A mirror between two Kronika clusters, and the way back. KRONIKA_TEST_MIRROR_REVERSE_MIB is the size of the large topic."""

import re
import shutil
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import members
import results
import stepped
from cluster import Kronika, long_form
from mirroring import NEEDS_ATTENTION, SECONDS, Link, MirrorTest, admin_of, end_of, fill, parameter, produce
from prometheus import needs_prometheus, start_prometheus

REVERSE_MIB = parameter("REVERSE_MIB", 10 * 1024)


class SecondSite(MirrorTest):
    SOURCE = Kronika

    def setUp(self):
        super().setUp()
        self.back = Link(self.source, self.name)
        self.addCleanup(self.remove_link, self.back)

    def reverse(self, *options):
        return self.link("reverse", "--old-admin", admin_of(self.source), "--source", self.cluster.bootstrap, "--yes", *options)

    def test_copy_promote_and_reverse(self):
        topic, group = self.source_topic("orders", "retention.ms=86400000", partitions=2, records=10), f"{self.name}-billing"
        self.source.command("topic", "trim", f"{topic}:1", "--before=end")
        backups.commit(self.source, group, topic, {0: 7})
        self.assertEqual([topic], self.create_link()["topics"])
        self.link.await_copy(self.source, topic)
        produce(self.source, topic, range(10), "-z", "zstd", partition=1)
        self.assert_copied(topic)
        self.assert_read_only(self.cluster, topic)
        self.assertTrue(self.link.topics()[topic]["id_adopted"])
        self.assertEqual(20, self.link("verify")["records"])

        self.link("promote", "--quiet-ms=100")
        self.assertEqual({(topic, 0): 7}, members.committed(self.cluster.bootstrap, group))
        self.assertEqual("86400000", backups.own_configs(self.cluster, topic)["retention.ms"])
        produce(self.cluster, topic, ["afterwards"])
        self.assertEqual(11, end_of(self.cluster, topic))

        self.assertEqual([topic], self.reverse()["continued"])
        self.back.await_copy(self.cluster, topic)
        self.assert_same_records(topic)
        self.assert_read_only(self.source, topic)

    def test_erased_records_do_not_return_at_a_promotion(self):
        topics = erased, compacted, kept = [self.source_topic(word, records=10) for word in ("erased", "compacted", "kept")]
        backups.commit(self.source, f"{self.name}-readers", erased, {0: 1})
        self.create_link()
        self.link.await_copy(self.source, *topics)
        for topic in topics:
            self.source.command("topic", "trim", topic, "--before=6")
        self.source.command("topic", "alter", compacted, "-c", "cleanup.policy=compact")
        self.assertIn(f"{erased}-0 (offsets 0 to 5)", str(self.link("verify", exit_codes=(NEEDS_ATTENTION,))["problems"]))
        self.link("promote", "--quiet-ms=100", "--topic", kept, "--keep-deleted")
        self.assertIn("resumes 4 records before the end", str(self.link("promote", "--quiet-ms=100")["notes"]))
        self.assertEqual([6, 6, 0], [backups.offset_of(self.cluster, topic, 0, backups.EARLIEST) for topic in topics])

    def test_a_local_group_of_the_same_name_is_left_alone(self):
        topic, local, group = self.source_topic("orders", records=10), self.topic("local"), f"{self.name}-workers"
        backups.commit(self.source, group, topic, {0: 7})
        self.source.command("group", "config", group, "kronika.share.filter=region=eu")
        self.cluster.command("topic", "create", local, "-p", "1")
        backups.commit(self.cluster, group, local, {0: 0})
        self.create_link()
        self.link.await_copy(self.source, topic)
        self.assertIn(group, self.link.refusal("promote", "--quiet-ms=100"))
        self.link("promote", "--quiet-ms=100", "--accept-loss")
        self.assertEqual({(local, 0): 0}, members.committed(self.cluster.bootstrap, group))
        self.assertNotIn("region=eu", self.cluster.command("group", "config", group).stdout)

    @long_form
    @needs_prometheus
    def test_every_query_of_the_dashboard_returns_data(self):
        self.mirrored_topic()
        start_prometheus(self).await_dashboard("mirrors")

    @long_form
    def test_reverse_after_failover_keeps_the_tail(self):
        level, ahead = self.source_topic("level", records=10), self.mirrored_topic()
        self.link.await_copy(self.source, level)
        self.link("failover", "--yes")
        produce(self.source, ahead, ["never-copied"])
        with_tail = backups.records(self.source, ahead)
        for topic in (level, ahead):
            produce(self.cluster, topic, range(5))
        planned = self.reverse("--dry-run")
        self.assertEqual(with_tail, backups.records(self.source, ahead))
        report = self.reverse()
        self.assertEqual(planned["copied_anew"], report["copied_anew"])
        self.assertEqual(([level], [ahead]), (report["continued"], [each["topic"] for each in report["copied_anew"]]))
        self.assertFalse(self.reverse()["changed"])
        self.back.await_copy(self.cluster, level, ahead)
        self.assertEqual(with_tail, backups.records(self.source, report["copied_anew"][0]["kept_as"]))
        self.assertFalse(self.back.topics()[ahead]["id_adopted"], "the kept topic has that id")
        self.back("promote", "--quiet-ms=100")
        for topic in (level, ahead):
            self.assert_same_records(topic)
            produce(self.source, topic, ["home"])

    def test_no_client_takes_the_name_of_a_topic_that_is_copied_again(self):
        topic = self.mirrored_topic()
        self.link("failover", "--yes")
        produce(self.source, topic, ["never-copied"])
        self.reverse()
        self.back("pause")
        self.source.command("topic", "delete", topic, check=False)  # if the link has been quicker
        self.assertIn("reserved for mirror link", self.source.command("topic", "create", topic, check=False).stderr)
        self.back("resume")
        self.back.await_copy(self.cluster, topic)

    def test_create_names_a_topic_whose_tombstones_may_not_outlast_its_copy(self):
        short = self.source_topic("short", "cleanup.policy=compact", "delete.retention.ms=100")
        self.source_topic("usual", "cleanup.policy=compact")
        self.source_topic("plain", "delete.retention.ms=100")
        (note,) = [note for note in self.create_link("--dry-run")["notes"] if "tombstones_missed" in note]
        self.assertIn(f": {short}; raise that config at the source to at least 60000", note)

    @long_form
    def test_the_retention_that_create_names_lets_the_first_copy_pass(self):
        def named(rate):
            return re.findall(rf"tombstones_missed: {topic}; .* at least (\d+)", "\n".join(self.create_link(rate, "--dry-run")["notes"]))

        def compacted():
            produce(self.source, topic, ["last"])
            return len(backups.records(self.source, topic)) < 21_000
        topic = self.source_topic("users", "cleanup.policy=compact", "delete.retention.ms=100", "segment.ms=500",
                                  "min.cleanable.dirty.ratio=0.01", "max.compaction.lag.ms=500")
        produce(self.source, topic, [key for key in range(20_000) for _ in range(2)])
        self.wait(compacted, "the log has gaps")
        self.assertGreater(int(named("--rate=10KB")[0]), 200_000, "the estimate follows the size and the rate")
        (enough,) = named("--rate=500KB")
        self.create_link("--rate=500KB")
        self.wait(lambda: self.link.column(topic, "stopped") == ["tombstones_missed"], "the first copy stops")
        self.source.command("topic", "alter", topic, "-c", f"delete.retention.ms={enough}")
        self.cluster.command("topic", "delete", topic)
        self.link.await_copy(self.source, topic)
        self.assertEqual([], self.link("verify")["differences"])

    def compacted_topic_with_a_key(self):
        topic = self.source_topic("users", "cleanup.policy=compact", "delete.retention.ms=3000", "segment.ms=500",
                                  "min.cleanable.dirty.ratio=0.01", "max.compaction.lag.ms=500")
        produce(self.source, topic, ["deleted"])
        return topic

    def fail_over_and_delete_the_key(self, topic):
        def tombstone_is_gone():
            produce(self.cluster, topic, ["other"])
            return not any("deleted" in record for record in backups.records(self.cluster, topic))
        self.create_link()
        self.link.await_copy(self.source, topic)
        self.link("failover", "--yes")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-K:", "-Z", stdin="deleted:\n")
        self.wait(tombstone_is_gone, "compaction has removed the key and its tombstone")

    @long_form
    def test_a_reversed_topic_stops_if_it_has_missed_a_tombstone(self):
        topic = self.compacted_topic_with_a_key()
        self.fail_over_and_delete_the_key(topic)
        self.reverse()
        self.wait(lambda: self.back.column(topic, "stopped") == ["tombstones_missed"], "the copy back stops")
        self.assertIn(topic, self.back.refusal("promote", "--quiet-ms=100"))

    @long_form
    def test_a_quiet_topic_continues_after_a_short_switch(self):
        def first_update_is_gone():
            produce(self.cluster, topic, ["busy"])
            return not any("replaced" in record for record in backups.records(self.cluster, topic))
        retention_seconds = 30
        topic = self.source_topic("users", "cleanup.policy=compact", f"delete.retention.ms={retention_seconds * 1000}",
                                  "segment.ms=500", "min.cleanable.dirty.ratio=0.01", "max.compaction.lag.ms=500")
        produce(self.source, topic, ["quiet"])
        time.sleep(retention_seconds)  # The age of that record is the subject.
        self.create_link()
        self.link.await_copy(self.source, topic)
        self.link("failover", "--yes")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-K:", stdin="busy:replaced\n")
        self.wait(first_update_is_gone, "compaction has removed a record that the old source lacks")
        self.assertEqual([topic], self.reverse()["continued"])
        end = end_of(self.cluster, topic)
        self.wait(lambda: self.back.column(topic, "copied_end") == [end] or any(self.back.column(topic, "stopped")), "the copy ends")
        self.assertEqual([None], self.back.column(topic, "stopped"))

    @long_form
    def test_an_abort_marker_from_long_after_a_failover_hides_no_missed_tombstone(self):
        topic = self.compacted_topic_with_a_key()
        producer = stepped.Producer([self.source.port(0)], topic).write(topic, "k", "open")
        self.fail_over_and_delete_the_key(topic)
        producer.end(commit=False).await_markers()
        self.assertEqual([topic], self.reverse()["continued"])
        self.wait(lambda: self.back.column(topic, "stopped") == ["tombstones_missed"], "the copy back stops")

    @long_form
    def test_reverse_refuses_an_open_transaction(self):
        topic = self.mirrored_topic()
        clients.python(backups.TRANSACTIONS, self.source.bootstrap, topic, "open")
        self.link.await_copy(self.source, topic)
        self.link("failover", "--yes")
        refusal = self.link.refusal("reverse", "--old-admin", admin_of(self.source), "--source", self.cluster.bootstrap, "--yes")
        self.assertIn(f"{topic} has an open transaction", refusal)
        end = end_of(self.source, topic)
        self.source.command("txn", "abort", topic)
        self.wait(lambda: end_of(self.source, topic) > end, "the marker is written")
        self.assertEqual([topic], self.reverse()["continued"])

    @long_form
    def test_reverse_copies_only_what_is_new(self):
        if shutil.disk_usage(self.folder).free < 2.5 * REVERSE_MIB * 2**20:
            self.skipTest(f"needs {2.5 * REVERSE_MIB:.0f} MiB of free disk space")
        topic = self.source_topic("large")
        fill(self.source, topic, REVERSE_MIB)
        self.create_link()
        self.link.await_copy(self.source, topic, seconds=SECONDS + REVERSE_MIB / 10)
        self.link("promote", "--quiet-ms=100")
        produce(self.cluster, topic, range(1000))
        self.assertEqual([topic], self.reverse()["continued"])
        self.back.await_copy(self.cluster, topic)
        self.wait(lambda: self.source.metric(0, "kronika_mirror_copied_records_total") >= 1000, "the metrics are updated")
        self.assertEqual(1000, self.source.metric(0, "kronika_mirror_copied_records_total"))
        self.assertLess(self.source.metric(0, "kronika_mirror_copied_bytes_total"), 200_000)
        end = end_of(self.cluster, topic)
        self.assertEqual(backups.digest(self.cluster, topic, 0, end), backups.digest(self.source, topic, 0, end))


if __name__ == "__main__":
    results.main()
