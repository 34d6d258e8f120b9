"""`kronika group`, `kronika backup` and `kronika restore` with share groups."""

import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import results
from cluster import PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, Kronika
from members import ShareWorker

DEAD_LETTERS = "errors.deadletterqueue.topic.name"


@unittest.skipIf(PEER_IS_KAFKA, "the commands are Kronika's")
class ShareGroupCommands(ClusterTest):
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{offsets.topic.num.partitions: 3}"}

    def rows(self, words, cluster=None):
        return json.loads((cluster or self.cluster).command(*words.split(), "--format", "json").stdout)

    def refused(self, words, cluster=None):
        done = (cluster or self.cluster).command(*words.split(), check=False)
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def positions(self, group, cluster=None):
        return [(each["start_offset"], each["lag"]) for each in self.rows(f"group describe {group}", cluster)["partitions"]]

    def queue(self, word, *options):
        """The name of a topic with five records in each of two partitions, and of a share group at their start."""
        name = self.topic(word)
        self.cluster.command("topic", "create", name, "-p", "2", *options)
        for partition in "01":
            self.cluster.command("topic", "produce", name, "--partition", partition, stdin="job\n" * 5)
        self.rows(f"group reset-offsets {name} --share --topic {name} --to-earliest")
        return name

    def target(self, **settings):
        """Another cluster, of one broker."""
        folder = self.folder / self.topic("target")
        folder.mkdir()
        target = Kronika(1, self.SETTINGS | settings, folder)
        self.addCleanup(target.stop)
        target.start()
        return target

    def test_from_the_first_reset_to_the_deletion(self):
        name = self.queue("life")
        self.assertEqual([(name, "Empty", "share")],
                         [(each["group"], each["state"], each["type"]) for each in self.rows(f"group list {name} --type share")])
        self.assertEqual([], self.rows(f"group list {name} --type classic --type consumer"))
        worker = ShareWorker(self.cluster, name, name, 2)
        worker.accept(0, 0, 2)
        told = self.rows(f"group describe {name}")
        self.assertEqual(("share", "Stable", 8), (told["type"], told["state"], told["lag"]))
        self.assertEqual([(1, 5, 3, 1), (0, 5, 5, 1)],
                         [(each["start_offset"], each["end_offset"], each["lag"], each["member_count"]) for each in told["partitions"]])
        self.assertEqual([("worker", f"{name}-0,{name}-1")], [(each["client"], each["assigned"]) for each in told["members"]])
        self.assertRegex(self.cluster.command("group", "describe", name).stdout, rf"(?s)^share group {name} is Stable.*START-OFFSET")
        for words in (f"reset-offsets {name} --all-topics --to-latest", f"delete-offsets {name} --topic {name}"):
            self.assertIn("must stop first", self.refused(f"group {words}"))
        for words in (f"delete {name} --dry-run", f"delete {name}"):
            self.assertIn("NON_EMPTY_GROUP", self.refused(f"group {words}"))
        worker.leave()

        self.rows(f"group reset-offsets {name} --all-topics --to-latest --dry-run")
        self.assertEqual([(1, 3), (0, 5)], self.positions(name))
        moved = self.rows(f"group reset-offsets {name} --all-topics --shift-by 1")
        self.assertEqual([(1, 2), (0, 1)], [(each["start_offset"], each["new_offset"]) for each in moved])
        self.assertEqual([(2, 3), (1, 4)], self.positions(name), "the accepted record comes again")
        self.assertIn("whole topics", self.refused(f"group delete-offsets {name} --topic {name}:0"))
        self.rows(f"group delete-offsets {name} --topic {name} --dry-run")
        self.assertEqual([2, 1], [each["start_offset"] for each in self.rows(f"group delete-offsets {name} --topic {name}")])
        self.assertEqual([], self.positions(name))
        self.rows(f"group delete {name}")
        self.assertIn("no such group", self.refused(f"group describe {name}"))

        self.rows(f"group reset-offsets {name} --topic {name} --to-earliest")
        self.assertEqual("classic", self.rows(f"group describe {name}")["type"])
        self.assertIn("not a share group", self.refused(f"group reset-offsets {name} --share --topic {name} --to-earliest"))

    def test_a_partition_that_was_not_begun_is_not_skipped(self):
        name, folder = self.queue("unread", "--replication-factor", "1"), self.folder / "unread"
        self.rows(f"group delete-offsets {name} --topic {name}")
        self.rows(f"group reset-offsets {name} --topic {name}:0 --to-latest")
        self.assertEqual([0], [each["partition"] for each in self.rows(f"group reset-offsets {name} --all-topics --to-current")])
        self.rows(f"group config {name} share.delivery.count.limit=7")
        self.rows(f"backup {folder} --topic {name}")
        self.rows(f"group config {name} --reset share.delivery.count.limit")
        target = self.target()
        self.rows("topic create other", target)
        self.rows(f"group reset-offsets {name} --share --topic other --to-earliest", target)
        self.rows(f"group delete-offsets {name} --topic other", target)  # the group exists, but has not begun
        self.rows(f"restore {folder}", target)
        self.assertEqual([(5, 0), (0, 5)], self.positions(name, target))
        self.assertEqual([(name, "7")], [(each["group"], each["value"]) for each in self.rows("group config", target)])
        copy = self.cluster.command("restore", folder, "--topic", f"{name}={name}-copy")
        self.assertIn("is in use and keeps its configs; the backup has share.delivery.count.limit=7", copy.stderr)
        self.assertNotIn(name, [each["group"] for each in self.rows("group config")])

    def test_a_filter_that_was_taken_away_does_not_come_back(self):
        source, folder = self.target(), self.folder / "filtered"
        self.rows("topic create jobs", source)
        source.command("topic", "produce", "jobs", stdin="waiting\n")
        for words in ("group reset-offsets workers --share --topic jobs --to-earliest",
                      "group config workers kronika.share.filter=region=eu kronika.share.ttl.ms=60000",
                      "group config unborn share.auto.offset.reset=earliest", f"backup {folder}",
                      "group config workers --reset kronika.share.filter --reset kronika.share.ttl.ms", "topic delete jobs --now"):
            self.rows(words, source)
        self.assertIn("kronika.share.filter=region=eu is skipped", source.command("restore", folder).stderr)
        self.assertEqual(["unborn"], [each["group"] for each in self.rows("group config", source)])

        target = self.target()
        self.rows("topic create other", target)
        refused = target.command("restore", folder, "--dry-run", check=False)
        self.assertEqual(1, refused.returncode, "the backlog may have expired")
        self.assertIn("--accept-loss", refused.stderr)
        told = target.command("restore", folder, "--accept-loss").stderr
        self.assertIn("the configs of 1 group are skipped (unborn)", told)
        self.assertIn("gets kronika.share.ttl.ms=60000, which expires records without delivering them", told)
        self.assertEqual(["kronika.share.filter", "kronika.share.ttl.ms"], [each["key"] for each in self.rows("group config", target)])

    def test_a_rejected_dead_letter_topic_is_a_loss(self):
        source, folder = self.target(), self.folder / "prefixed"
        for words in ("topic create jobs", "group reset-offsets workers --share --topic jobs --to-earliest",
                      f"group config workers {DEAD_LETTERS}=dlq.jobs", f"backup {folder}"):
            self.rows(words, source)
        target = self.target(broker_defaults="{errors.deadletterqueue.topic.name.prefix: failed-}")
        told = self.refused(f"restore {folder} --dry-run", target)
        self.assertIn("its rejected records are dropped", told)
        self.assertIn("--accept-loss", told)

    def test_a_default_of_compaction_spares_a_queue_and_its_restore(self):
        source, folder = self.target(topic_defaults="{cleanup.policy: compact}"), self.folder / "compacting"
        self.rows("topic create later -c kronika.delivery.headers=true", source)
        source.command("topic", "produce", "later", stdin="a compacted topic would want a key\n")
        self.rows(f"backup {folder}", source)
        target = self.target()
        self.rows(f"restore {folder}", target)
        self.assertEqual({"kronika.delivery.headers": "true", "retention.ms": "-1", "retention.bytes": "-1"},
                         backups.own_configs(target, "later"))

    def test_configs_in_the_wrong_place_and_an_unfit_dead_letter_topic_are_named(self):
        name = self.queue("mistyped")
        self.assertIn("is a topic config", self.refused(f"group config {name} kronika.delivery.headers=true"))
        for words in (f"alter {name}", "create new"):
            self.assertIn("is a group config", self.refused(f"topic {words} -c kronika.share.delay.ms=5"))
        self.assertIn("--share", self.refused(f"topic consume {name} --group {name}"))

        def warning():
            return self.cluster.command("group", "config", name, f"{DEAD_LETTERS}=dlq.{name}").stderr
        self.assertIn(f"`kronika topic create dlq.{name} -c", warning())
        self.rows(f"topic create dlq.{name}")
        self.assertIn(f"`kronika topic alter dlq.{name} -c", warning())
        self.rows(f"topic alter dlq.{name} -c errors.deadletterqueue.group.enable=true")
        self.assertEqual("", warning())
        self.rows(f"group config {name} --reset {DEAD_LETTERS}")

    def test_a_topic_without_a_leader_holds_up_no_work_on_another(self):
        name, offline = self.queue("beside"), self.topic("offline")
        self.rows(f"topic create {offline} -p 1 --replication-factor 1")
        self.rows(f"group reset-offsets {name} --topic {offline} --to-earliest")
        broker = self.rows(f"topic describe {offline}")["partitions"][0]["leader"] - 1
        self.cluster.kill(broker)
        self.addCleanup(self.cluster.start)
        moved = self.rows(f"group reset-offsets {name} --topic {name} --shift-by 1")
        self.assertEqual([1, 1], [each["new_offset"] for each in moved])
        self.assertEqual([1], [each["groups"] for each in self.rows(f"backup {self.folder / name} --topic {name}")])

    def test_a_backup_brings_start_offsets_and_dead_letters_back(self):
        name, folder = self.queue("saved", "--replication-factor", "1"), self.folder / "backup"
        self.rows("topic create dlq.saved --replication-factor 1 -c errors.deadletterqueue.group.enable=true")
        self.rows(f"group config {name} {DEAD_LETTERS}=dlq.saved share.delivery.count.limit=3")
        worker = ShareWorker(self.cluster, name, name, 2)
        worker.accept(0, 0, 2)
        self.assertEqual({name: 1, "dlq.saved": 0},
                         {each["topic"]: each["groups"] for each in self.rows(f"backup {folder} --topic {name} --topic dlq.saved")})

        target = self.target()
        self.assertIn("topic create dlq.saved", target.command("restore", folder, "--topic", name, "--dry-run").stderr)
        self.rows(f"restore {folder} --topic {name}=jobs --topic dlq.saved=dlq.jobs", target)
        self.assertEqual([(1, 4), (0, 5)], self.positions(name, target))
        self.assertEqual({DEAD_LETTERS: "dlq.jobs", "share.delivery.count.limit": "3"},
                         {each["key"]: each["value"] for each in self.rows("group config", target)})
        self.assertEqual({"errors.deadletterqueue.group.enable": "true"}, backups.own_configs(target, "dlq.jobs"))
        restored = ShareWorker(target, name, "jobs", 2)
        restored.accept(0, 1, 2, 3, 4)
        self.assertEqual([(5, 0), (0, 5)], self.positions(name, target))
        self.assertIn("the group has active members: stop them", self.refused(f"restore {folder} --topic {name}=again", target))


if __name__ == "__main__":
    results.main()
