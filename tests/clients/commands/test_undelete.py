"""A deleted topic is gone for clients at once, and `kronika topic undelete` can restore it until something ends it."""

import contextlib
import json
import os
import re
import shutil
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
import stepped
from cluster import BINARY, SMALL_JOURNAL, ClusterTest, long_form
from process import run, wait_for
from relay import Relay
from schemas import APIS

METADATA_GROUP = 0


@clients.needs("kcat")
@clients.needs_kafka_python()
class Undelete(ClusterTest):
    SETTINGS: ClassVar = SMALL_JOURNAL | {
        "broker_defaults": "{auto.create.topics.enable: false, log.retention.check.interval.ms: 100, "
                           "offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1}"}

    def await_metadata(self):
        """A command returns when one broker has applied its change, and the next client may ask another."""
        def applied():
            return [group["applied"] for broker in range(self.BROKERS) for group in self.cluster.status(broker)["groups"]
                    if group["id"] == METADATA_GROUP]
        newest = max(applied())
        wait_for(lambda: min(applied()) >= newest, 20, "every broker has applied the change")

    def command(self, *words):
        done = self.cluster.command(*words)
        self.await_metadata()
        return done

    def await_logged(self, pattern, *brokers):
        wait_for(lambda: any(re.search(pattern, self.cluster.log(broker)) for broker in brokers), 20, f"'{pattern}' is logged")

    def kronika(self, *words):
        return json.loads(self.command(*words, "--format", "json").stdout)

    def refused(self, *words):
        done = self.cluster.command(*words, check=False)
        self.assertEqual(1, done.returncode, done.stdout)
        return done.stderr

    def filled(self, *options):
        topic = self.topic()
        self.kronika("topic", "create", topic, "-p", "1", *options)
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, stdin="a\nb\n")
        return topic

    def records(self, topic):
        return clients.lines(clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q", "-f", "%o %s\n"))

    def kept(self, topic):
        return self.kronika("topic", "list", "--deleted", topic)

    def grace(self, ms):
        self.command("config", "set", f"delete.topic.grace.ms={ms}")
        self.addCleanup(self.cluster.command, "config", "set", "delete.topic.grace.ms=3600000")

    def await_end(self, topic):
        def is_on_a_disk():
            """Path.rglob fails if a folder goes while it walks."""
            return any(name.startswith(f"{topic}-0") for _, folders, files in os.walk(self.cluster.dir) for name in folders + files)
        wait_for(lambda: not is_on_a_disk() and not self.kept(topic), 20, "it is gone from the list and the disks")
        self.assertIn("no deleted topic of that name is kept", self.refused("topic", "undelete", topic))

    def restart(self, *brokers):
        for broker in brokers:
            self.cluster.kill(broker)
        for broker in brokers:
            self.cluster.restart(broker)
        wait_for(lambda: all(self.cluster.ready(i) for i in range(self.BROKERS)), 30, "the brokers are ready")

    def test_it_comes_back_after_a_restart_with_all_that_it_had(self):
        import kafka
        topic = self.filled("-c", "segment.ms=77777")
        ports = [self.cluster.port(i) for i in range(self.BROKERS)]
        stepped.Producer(ports, "first").offset("billing", topic, 1).end(commit=True).await_markers()
        committed = stepped.Producer(ports, "committed").write(topic, "k", "c")
        aborted = stepped.Producer(ports, "aborted").write(topic, "k", "never")
        before = self.kronika("topic", "list", topic)
        admin = kafka.KafkaAdminClient(bootstrap_servers=self.cluster.bootstrap)
        self.addCleanup(admin.close)
        admin.delete_topics([topic])
        wait_for(lambda: not any(topic in self.cluster.get(i, path) for i in range(self.BROKERS)
                                 for path in ("/metrics", "/v1/status")), 10, "no broker tells of it")
        self.assertNotIn(topic, admin.list_topics())
        self.assertEqual({"billing": {}}, admin.list_group_offsets("billing"))
        committed.end(commit=True)
        aborted.end(commit=False)

        self.restart(*range(self.BROKERS))
        self.assertEqual([before[0]["id"]], [each["id"] for each in self.kept(topic)])
        self.assertEqual(f"topic {topic} was restored\n", self.command("topic", "undelete", topic).stdout)
        wait_for(lambda: self.kronika("topic", "list", topic) == before, 10, "it is listed as before")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, stdin="d\n")
        # The last record has no fixed offset: after the restart, the coordinator may write a marker late or a second time.
        found = wait_for(lambda: len(found := self.records(topic)) > 3 and found, 20, "no transaction is open")
        self.assertEqual(["0 a", "1 b", "2 c", "d"], [*found[:-1], found[-1].split()[1]])
        self.assertEqual(1, self.offset("billing", topic))
        self.assertIn("77777", self.command("topic", "describe", topic).stdout)
        self.await_logged(f'audit event=change .*topic="{topic}" change=".* undeleted"', 0)

    def taken_name(self):
        """A deleted topic with a committed offset, whose name a new topic with the record "new" has."""
        topic = self.filled()
        self.kronika("group", "reset-offsets", topic, "--topic", topic, "--to-offset", "1")
        self.assertIn(f"`kronika topic undelete {topic}` can restore it until 2", self.command("topic", "delete", topic).stderr)
        self.kronika("topic", "create", topic, "-p", "1")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, stdin="new\n")
        return topic

    def offset(self, group, topic):
        return stepped.stable_offset([self.cluster.port(i) for i in range(self.BROKERS)], group, topic)

    def epoch(self, topic):
        told = stepped.partitions(self.cluster.port(0), topic)
        return told[0]["leader_epoch"] if told else -1

    def test_it_comes_back_beside_a_new_topic_of_its_name(self):
        topic, other = self.taken_name(), self.topic()
        self.assertIn(f"`kronika topic undelete {topic} --as NAME`", self.refused("topic", "undelete", topic))
        self.assertIn("offsets are not carried over", self.command("topic", "undelete", topic, "--as", other).stderr)
        clients.kcat(self.cluster.bootstrap, "-P", "-t", other, stdin="c\n")
        self.restart(*range(self.BROKERS))
        self.assertEqual([["0 new"], ["0 a", "1 b", "2 c"]], [self.records(topic), self.records(other)])
        self.assertEqual([-1, -1], [self.offset(topic, topic), self.offset(topic, other)])
        self.kronika("topic", "delete", "--now", other)
        self.await_end(topic)
        self.assertEqual(["0 new"], self.records(topic))

    def test_it_gets_its_name_back(self):
        topic = self.taken_name()
        successor = self.epoch(topic)
        self.kronika("topic", "delete", topic)
        wait_for(lambda: len(self.kept(topic)) == 2, 10, "both are kept")
        second, first = (f"--id={each['id']}" for each in self.kept(topic))
        self.kronika("topic", "undelete", topic, first)
        self.kronika("topic", "delete", topic, "--now", second)
        wait_for(lambda: self.epoch(topic) > successor, 10, "its leader epoch is above its successor's")
        self.assertEqual((["0 a", "1 b"], 1, []), (self.records(topic), self.offset(topic, topic), self.kept(topic)))

    def test_its_offsets_outlast_commits_for_a_new_topic_of_its_name(self):
        import kafka
        topic = self.taken_name()
        ports = [self.cluster.port(i) for i in range(self.BROKERS)]
        stepped.ask(ports, "OffsetDelete", 0, group_id=topic, topics=[{"name": topic, "partitions": [{"partition_index": 0}]}])
        stepped.Producer(ports, topic).offset(topic, topic, 0).end(commit=True).await_markers()
        self.assertEqual(0, self.offset(topic, topic))
        self.kronika("topic", "delete", topic)
        wait_for(lambda: len(self.kept(topic)) == 2, 10, "both are kept")
        second, first = (f"--id={each['id']}" for each in self.kept(topic))
        self.restart(*range(self.BROKERS))
        admin = kafka.KafkaAdminClient(bootstrap_servers=self.cluster.bootstrap)
        self.addCleanup(admin.close)

        def undeleted(which):
            self.kronika("topic", "undelete", topic, which)
            return listed()

        def listed():
            offsets = admin.list_group_offsets(topic)[topic]
            self.assertEqual([each.offset for each in offsets.values()] or [-1], [self.offset(topic, topic)])
            return [each.offset for each in offsets.values()]

        self.assertEqual([1], undeleted(first))
        self.kronika("group", "reset-offsets", topic, "--topic", topic, "--to-offset", "2")
        self.assertEqual([2], listed())
        self.kronika("group", "delete-offsets", topic, "--topic", topic)
        self.assertEqual([], listed())
        self.kronika("topic", "delete", topic)
        self.assertEqual([0], undeleted(second))

    def test_now_spares_the_deleted_topic_although_the_request_comes_twice(self):
        topic = self.taken_name()
        kept = self.kept(topic)
        relay = self.enterContext(contextlib.closing(Relay(self.cluster)))
        relay.watch(APIS["DeleteTopics"], lambda exchange: (exchange.forward(), exchange.forward())[0])
        relay.command("topic", "delete", topic, "--now", f"--id={self.kronika('topic', 'list', topic)[0]['id']}")
        self.await_metadata()
        self.assertEqual(kept, self.kept(topic))
        self.kronika("topic", "undelete", topic)
        self.assertEqual(["0 a", "1 b"], self.records(topic))

    def test_an_ambiguous_purge_is_refused(self):
        topic = self.taken_name()
        for flags in ((), ("--dry-run",), ("--regex",)):
            self.assertIn("a live topic and 1 deleted topic have this name", self.refused("topic", "delete", topic, "--now", *flags))
        self.kronika("topic", "delete", topic)
        self.assertIn("2 deleted topics have this name", self.refused("topic", "delete", topic, "--now"))
        self.kronika("topic", "create", topic)
        purged = [f"deleted topic {topic} with id {each['id']} is purged" for each in self.kept(topic)]
        self.assertEqual(purged, self.command("topic", "delete", topic, "--now", "--deleted").stdout.splitlines())
        self.assertEqual([], self.kept(topic))
        self.assertIn("no deleted topic of that name", self.refused("topic", "delete", topic, "--now", "--deleted"))
        self.assertTrue(self.kronika("topic", "list", topic))

    def test_without_a_grace_a_deletion_needs_no_option(self):
        topic = self.filled()
        self.grace(0)
        for flags in (("--dry-run",), ()):
            self.assertIn("permanent, because delete.topic.grace.ms is 0", self.command("topic", "delete", topic, *flags).stderr)
        self.await_end(topic)

    def test_its_grace_passes(self):
        self.grace(3000)  # the deletion has to be answered within it
        topic = self.filled()
        self.assertTrue(self.kronika("topic", "delete", topic)[0]["kept_until"])
        self.await_end(topic)
        self.await_logged(f"deleted topic {topic}: its delete.topic.grace.ms", *range(self.BROKERS))

    def test_now_is_for_good(self):
        hidden, there = self.filled(), self.filled()
        self.kronika("topic", "delete", hidden)
        self.assertIn("UNKNOWN_TOPIC", self.refused("topic", "delete", hidden))
        self.kronika("topic", "delete", "--now", "--dry-run", hidden)
        self.assertTrue(self.kept(hidden))
        told = self.kronika("topic", "delete", "--now", "-r", f"{hidden}|{there}")
        self.assertEqual([("deleted", "")] * 2, [(each["result"], each["kept_until"]) for each in told])
        self.await_end(hidden)
        self.await_end(there)

    def test_retention_waits(self):
        """The records of a topic that stays are younger: when they have expired, the others were due."""
        topic = self.filled("-c", "retention.ms=5000")
        self.kronika("topic", "delete", topic)
        witness = self.filled("-c", "retention.ms=5000")
        wait_for(lambda: not self.records(witness), 20, "the other topic's records expire")
        self.assertNotIn(f"{topic}-0: retention is deleting", "".join(map(self.cluster.log, range(self.BROKERS))))

    def test_its_only_replicas_hold_up_no_drain(self):
        topic = self.topic()
        self.kronika("topic", "create", topic, "-p", "3", "-r", "1")
        holder = max(replica for each in stepped.partitions(self.cluster.port(0), topic) for replica in each["replica_nodes"])
        broker = [str(holder), "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"]
        self.assertIn("its only replica", run([BINARY, "broker", "drain", *broker], check=False).stderr)
        self.kronika("topic", "delete", topic)
        self.addCleanup(run, [BINARY, "broker", "undrain", *broker])
        run([BINARY, "broker", "drain", *broker])
        self.assertTrue(self.kept(topic))

    @long_form
    def test_it_outlasts_a_low_disk_that_it_would_not_relieve_and_ends_for_a_transaction(self):
        """The end of the topic that blocks a transaction shows that both have waited for long enough."""
        idle, blocking = self.filled(), self.topic()
        self.kronika("topic", "create", blocking, "-p", "1", "-r", "1")
        self.command("partition", "move", f"{blocking}:0", "--to", "2", "--wait")
        self.kronika("topic", "delete", idle)
        self.addCleanup(self.restart, 2)
        self.addCleanup(self.cluster.configure, 2, disk_reserve_bytes=0)
        # The free space has to stay between the reserve and its double, so other tests may change it by a third either way.
        self.cluster.configure(2, disk_reserve_bytes=min(shutil.disk_usage(self.folder).free * 2 // 3, 1 << 40))
        self.restart(2)
        ports = [self.cluster.port(i) for i in (0, 2)]
        producer = stepped.Producer([*ports, self.cluster.port(1)], "blocked").write(blocking, "k", "v")
        self.kronika("topic", "delete", blocking)
        self.addCleanup(self.cluster.restart, 1)
        self.cluster.kill(1)
        producer.end(commit=True)
        wait_for(lambda: f"deleted topic {blocking} early: the transaction" in self.cluster.log(0) + self.cluster.log(2), 90, "it ends")
        kept = json.loads(self.cluster.command("topic", "list", "--deleted", idle, blocking, "--format", "json").stdout)
        self.assertEqual([idle], [each["name"] for each in kept])


if __name__ == "__main__":
    results.main()
