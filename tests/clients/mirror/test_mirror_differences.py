"""Each difference between a link's source and the mirroring cluster is removed, or named by the commands."""

import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import members
import results
import stepped
from cluster import Kronika, long_form
from mirroring import NEEDS_ATTENTION, REFUSED, Link, MirrorTest, admin_of, end_of, produce, topics_of

QUICK = "--quiet-ms=100"


class DifferencesTest(MirrorTest):
    def await_status(self, field, text):
        self.wait(lambda: text in str(self.link.status()[field]), f"the {field} mention {text}")

    def delete_at_source(self, topic):
        self.source.command("topic", "delete", topic)
        self.wait(lambda: topic not in topics_of(self.source), "the topic is deleted")


class Reversal(DifferencesTest):
    SOURCE = Kronika

    def setUp(self):
        super().setUp()
        self.back = Link(self.source, self.name)
        self.addCleanup(self.remove_link, self.back)

    def reverse(self, *options):
        return self.link("reverse", "--old-admin", admin_of(self.source), "--source", self.cluster.bootstrap, "--yes", *options)

    def test_a_whole_standby_adopts_acls_and_quotas_and_regains_no_revoked_right(self):
        def acl(cluster, verb, user, *options):
            cluster.command("acl", verb, f"--user={user}", "--topic=elsewhere", "--operation=read", "--force", *options)

        def listed(noun, cluster=self.source):
            return cluster.command(noun, "list").stdout
        self.allow_acls()
        for user in ("leaver", "revoked-in-west", "revoked-in-east"):
            acl(self.source, "add", user)
        self.source.command("quota", "set", "--client-id=shared", "producer_byte_rate=1111")
        self.mirrored_topic("--all-acls")
        self.link("promote", QUICK)
        acl(self.cluster, "remove", "revoked-in-west")
        acl(self.cluster, "add", "newcomer")
        acl(self.source, "remove", "revoked-in-east")
        acl(self.source, "add", "banned", "--deny")
        self.cluster.command("quota", "set", "--client-id=shared", "producer_byte_rate=2222")
        planned = self.reverse("--dry-run")
        self.assertIn("revoked-in-east", listed("acl", self.cluster))
        report = self.reverse()
        acl(self.cluster, "remove", "leaver")
        self.wait(lambda: "leaver" not in listed("acl") and "2222" in listed("quota"), "the standby follows")
        self.assertEqual(planned["differences"], report["differences"])
        self.assertEqual([("acl_only_here", "DENY User:banned READ on TOPIC elsewhere"),
                          ("revoked_at_source", "ALLOW User:revoked-in-west READ on TOPIC elsewhere"),
                          ("revoked_here", "ALLOW User:revoked-in-east READ on TOPIC elsewhere")],
                         [(each["kind"], each["subject"]) for each in report["differences"] if each["effect"] != "left_out"])
        self.assertIn("banned", str(self.back("verify")["other_differences"]))
        self.assertIn("banned", str(self.back("promote", QUICK)["notes"]))
        self.assertNotIn("revoked", listed("acl") + listed("acl", self.cluster))
        self.assertIn("newcomer", listed("acl"))

    def test_a_transaction_that_both_sides_aborted_costs_no_new_copy(self):
        topic = self.mirrored_topic()
        clients.python(backups.TRANSACTIONS, self.source.bootstrap, topic, "open")
        self.assertEqual(1, len(self.link("promote", QUICK)["aborted_transactions"]))
        end = end_of(self.source, topic)
        self.source.command("txn", "abort", topic)
        self.wait(lambda: end_of(self.source, topic) > end, "the marker is written")
        produce(self.cluster, topic, ["afterwards"])
        self.assertEqual([topic], self.reverse()["continued"])
        self.back.await_copy(self.cluster, topic)
        self.assert_same_records(topic)
        self.assertEqual([], self.back("verify")["differences"])

    @long_form
    def test_the_abort_marker_of_an_empty_transaction_is_harmless_only_before_the_promotion(self):
        def abort(topic):
            producers[topic].end(commit=False).await_markers()
        early, late = self.source_topic("early", records=10), self.mirrored_topic()
        producers = {topic: stepped.FirstVersionProducer([self.source.port(0)], topic) for topic in (early, late)}
        for topic, producer in producers.items():
            producer.add(topic)
        self.assertIn(f"restart them: {early}, {late}", str(self.link("promote", QUICK, "--dry-run")["notes"]))
        abort(early)
        self.link("promote", QUICK)
        abort(late)
        for topic in (early, late):
            produce(self.cluster, topic, ["at-the-offset-of-the-late-marker"])
        report = self.reverse()
        self.assertEqual(([early], [late]), (report["continued"], [each["topic"] for each in report["copied_anew"]]))
        self.back.await_copy(self.cluster, early, late)
        for topic in (early, late):
            self.assert_same_records(topic)

    @long_form
    def test_a_topic_that_is_deleted_after_its_reversal_is_not_copied_back(self):
        other, topic = self.source_topic("other", records=1), self.mirrored_topic()
        self.link("promote", QUICK, "--topic", topic)
        produce(self.source, topic, ["never-copied"])
        self.assertEqual([topic], [each["topic"] for each in self.reverse()["copied_anew"]])
        self.back.await_copy(self.cluster, topic)
        self.cluster.command("topic", "delete", topic)
        self.await_sync_round(other)
        self.assertNotIn(topic, topics_of(self.cluster))
        self.await_status("problems", f"deleted {topic} after a reversal")
        self.assertIn({"kind": "deleted_after_reversal", "effect": "loses", "subject": topic},
                      self.link("verify", exit_codes=(NEEDS_ATTENTION,))["other_differences"])


@long_form
class Promotion(DifferencesTest):
    def test_a_topic_that_is_recreated_after_its_failover(self):
        topic = self.mirrored_topic()
        self.delete_at_source(topic)
        self.link("failover", "--topic", topic, "--yes")
        self.source_topic("orders", records=20)
        for options in (["--dry-run"], []):
            self.assertRegex(self.link.refusal("promote", QUICK, *options), f"recreated {topic}.*--accept-loss")
        self.await_status("problems", f"recreated {topic}")
        self.link.run("verify", exit_codes=(NEEDS_ATTENTION,))
        self.cluster.command("topic", "delete", topic)
        self.assert_copied(topic)
        self.link("promote", QUICK)

    def test_lost_records_need_consent(self):
        topic = self.mirrored_topic()
        self.link("pause")
        self.cluster.stop()  # This ends the fetch that may still wait at the source.
        self.cluster.start()
        produce(self.source, topic, range(10))
        self.source.command("topic", "trim", topic, "--before=20")
        self.link("resume")
        self.assertIn(f"{topic}-0 (10)", self.link.refusal("promote", QUICK))
        self.assertIn(f"{topic}-0 (10)", str(self.link("promote", QUICK, "--accept-loss")["notes"]))

    def test_a_deleted_group_is_removed_and_a_local_one_named(self):
        topic, deleted, local = self.mirrored_topic(), f"{self.name}-deleted", f"{self.name}-local"
        backups.commit(self.source, deleted, topic, {0: 7})
        backups.commit(self.cluster, local, topic, {0: 3})
        self.wait(lambda: members.committed(self.cluster.bootstrap, deleted) == {(topic, 0): 7}, "the offset is copied")
        self.source.command("group", "delete", deleted)
        notes = str(self.link("promote", QUICK)["notes"])
        self.assertEqual([{}, {(topic, 0): 3}], [members.committed(self.cluster.bootstrap, group) for group in (deleted, local)])
        self.assertEqual((False, True), (deleted in notes, local in notes))

    def test_a_standby_does_not_collect_deleted_groups(self):
        topic, group = self.mirrored_topic(), f"{self.name}-short-lived"
        backups.commit(self.source, group, topic, {0: 7})
        self.wait(lambda: members.committed(self.cluster.bootstrap, group) == {(topic, 0): 7}, "the offset is copied")
        self.source.command("group", "delete", group)
        self.wait(lambda: group not in self.cluster.command("group", "list").stdout, "the group is removed")

    def test_a_refused_dry_run_names_a_busy_producer(self):
        topic = self.mirrored_topic()
        producer, stopped = stepped.Producer([self.source.port(0)], self.name).write(topic, "k", "open"), threading.Event()

        def keep_writing():
            while not stopped.wait(0.05):
                producer.write(topic, "k", "open")
        writer = threading.Thread(target=keep_writing)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(stopped.set)
        report = self.link("promote", "--dry-run", exit_codes=(REFUSED,))
        self.assertIn("still write", str(report["refusals"]))
        self.assertRegex(str(report["notes"]), f"pause them between two transactions, or restart them: [^']*{self.name}")

    def test_an_open_transaction_that_holds_back_offsets(self):
        topic = self.source_topic("hanging")
        clients.python(backups.TRANSACTIONS, self.source.bootstrap, topic, "open")
        self.create_link()
        self.await_status("notes", f"{topic}-0 (open transaction")
        self.await_status("problems", f"{topic}-0 (open transaction")
        self.await_health(f"has 1 problem (group offsets have not been copied for over a minute; they wait for {topic}-0")
        self.assertRegex(self.cluster.get(0, "/metrics"), rf'kronika_mirror_offsets_held_seconds{{.*waits_for="{topic}-0".*}} [1-9]')
        self.assertIn(f"{topic}-0 (open transaction", str(self.link("failover", "--dry-run")["notes"]))

    def test_names_that_begin_with_two_underscores(self):
        named, other = f"__{self.name}-named", f"__{self.name}-other"
        self.source.command("topic", "create", named, other, "-p", "1")
        produce(self.source, named, range(10))
        report = self.create_link("--topic", named)
        self.assertEqual([named], report["topics"])
        self.assertIn(other, str(report["notes"]))
        self.assert_copied(named)
        self.assertIn(other, str(self.link("promote", QUICK)["notes"]))


@long_form
class Producers(DifferencesTest):
    """Both clusters are new, so they give out the same producer ids."""

    def test_verify_a_promotion_and_its_dry_run_name_the_same(self):
        stepped.Producer([self.cluster.port(0)], "local")
        topic = self.mirrored_topic()
        busy = stepped.Producer([self.source.port(0)], "busy").write(topic, "k", "open")
        own = stepped.Producer([self.cluster.port(0)], "busy")
        self.assertNotEqual(own.identity, busy.identity)
        self.link.await_copy(self.source, topic)
        verified, planned = self.link("verify"), self.link("promote", QUICK, "--dry-run")
        named = [(each["kind"], each["subject"]) for each in verified["other_differences"] if each["effect"] == "restarts"]
        self.assertIn(busy.identity["producer_id"], planned["forgotten_producers"])
        self.assertEqual([("open_transaction", "busy"), ("transactional_id_collides", "busy"),
                          *(("producer_id_collides", str(number)) for number in planned["forgotten_producers"])], named)
        notes = [note for note in verified["notes"] if note.endswith(": busy")]
        self.assertEqual(2, len(notes))
        self.assertEqual(notes, [note for note in planned["notes"] if note.endswith(": busy")])
        promoted = self.link("promote", QUICK)
        self.assertEqual(planned["forgotten_producers"], promoted["forgotten_producers"])
        self.assertEqual(notes, [note for note in promoted["notes"] if note.endswith(": busy")])


if __name__ == "__main__":
    results.main()
