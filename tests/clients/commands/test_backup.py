"""`kronika backup` of one cluster and `kronika restore` into another. `bench/run.sh backup` measures the same with 10 GiB."""

import json
import os
import shutil
import signal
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
from backups import EARLIEST, LATEST, offset_of
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, Kronika
from process import Process, run, wait_for
from schemas import APIS, ERRORS, Codec
from secured import ROOT_USER, Secured
from secured_commands import CommandTest

PARTITIONS = 3
FEW_PARTITIONS = "{offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}"


def fill(cluster, topic, megabytes):
    lines = "".join(f"{number % 500}:{number:0999d}\n" for number in range(megabytes * 1000))
    clients.kcat(backups.bootstrap_of(cluster), "-P", "-t", topic, "-K:", "-H", "from=test", "-X", "enable.idempotence=true", stdin=lines)


@unittest.skipIf(PEER_IS_KAFKA, "a restore is Kronika's")
@clients.needs("kcat")
@clients.needs_kafka_python()
class TwoClusters(ClusterTest):
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": FEW_PARTITIONS, "topic_defaults": "{retention.ms: -1}"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (cls.folder / "target").mkdir()
        cls.target = Kronika(cls.BROKERS, SMALL_JOURNAL | {"broker_defaults": FEW_PARTITIONS}, cls.folder / "target")
        cls.addClassCleanup(cls.target.stop)
        cls.target.start()

    def create(self, word, *options, megabytes=0):
        topic = self.topic(word)
        self.cluster.command("topic", "create", topic, *options)
        if megabytes:
            fill(self.cluster, topic, megabytes)
        return topic, self.folder / topic

    def start(self, cluster, *words):
        process = Process([BINARY, *words, "-b", backups.bootstrap_of(cluster)], self.folder / self.topic("output"))
        self.addCleanup(process.stop)
        return process

    def refused(self, cluster, *words):
        done = cluster.command(*words, check=False)
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        return done.stderr

    def assert_same_batches(self, topic, partitions):
        for partition in range(partitions):
            end = offset_of(self.target, topic, partition, LATEST)
            self.assertEqual(*((offset_of(side, topic, partition, EARLIEST), backups.digest(side, topic, partition, end))
                               for side in (self.cluster, self.target)))

    def test_a_backup_under_load_comes_back_equal(self):
        topic, folder = self.create("load", "-p", str(PARTITIONS), "-c", "segment.bytes=2097152", megabytes=30)
        backups.commit(self.cluster, "billing 100%", topic, {0: 7, 2: 900})
        before = [offset_of(self.cluster, topic, partition, LATEST) for partition in range(PARTITIONS)]
        load = self.start(self.cluster, "bench", "produce", "--topic", topic, "--seconds", "600", "--rate", "1000")
        wait_for(lambda: offset_of(self.cluster, topic, 0, LATEST) > before[0], 30, "the load writes")
        told = json.loads(self.cluster.command("backup", folder, "--topic", topic, "--format", "json").stdout)
        self.assertTrue(load.running(), load.output())
        load.stop()
        self.assertEqual([(topic, PARTITIONS, 1)], [(each["topic"], each["partitions"], each["groups"]) for each in told])
        self.assertEqual([], [path for path in (folder, *folder.rglob("*")) if path.stat().st_mode & 0o077])

        self.target.command("restore", folder, "--dry-run")
        self.assertNotIn(topic, self.target.command("topic", "list").stdout)
        self.target.command("restore", folder)
        for partition, end in enumerate(before):
            self.assertGreaterEqual(offset_of(self.target, topic, partition, LATEST), end)
        self.assert_same_batches(topic, PARTITIONS)
        self.assertEqual({"segment.bytes": "2097152", "retention.ms": "-1"}, backups.own_configs(self.target, topic))
        self.assertEqual({(topic, 0): (7, "note of 0"), (topic, 2): (900, "note of 2")}, backups.committed(self.target, "billing 100%"))
        self.assertIn("never overwrites", self.refused(self.target, "restore", folder))
        self.target.command("topic", "delete", topic)
        self.assertIn("can still bring it back", self.refused(self.target, "restore", folder))
        self.assertIn("not empty", self.refused(self.cluster, "backup", folder))

    def test_a_group_whose_offsets_exceed_a_batch_comes_back(self):
        import kafka
        topic, folder = self.create("large-group", "-p", "12", "--replication-factor", "1")
        notes = {partition: os.urandom(2000).hex() for partition in range(12)}
        with closing(kafka.KafkaConsumer(bootstrap_servers=backups.bootstrap_of(self.cluster), group_id=topic)) as consumer:
            consumer.commit({kafka.TopicPartition(topic, partition): kafka.OffsetAndMetadata(0, note) for partition, note in notes.items()})
        self.cluster.command("backup", folder, "--topic", topic)
        self.assertEqual({}, backups.committed(self.target, topic), "asking makes __consumer_offsets")
        self.target.command("topic", "alter", "__consumer_offsets", "-c", "max.message.bytes=20000")
        self.target.command("restore", folder)
        self.assertEqual({(topic, partition): (0, note) for partition, note in notes.items()}, backups.committed(self.target, topic))

    def test_transactions_and_deleted_records_stay_as_they_were(self):
        topic, folder = self.create("transactions")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-z", "lz4", "-X", "linger.ms=200", stdin="deleted\n" * 50 + "kept\n")
        self.cluster.command("topic", "trim", topic, "--before", "50")
        clients.python(backups.TRANSACTIONS, self.cluster.bootstrap, topic, "open")
        self.assertNotIn("doubtful", self.cluster.command("backup", folder, "--topic", topic).stderr)
        self.target.command("restore", folder, "--topic", f"{topic}=renamed")
        for isolation in ("read_committed", "read_uncommitted"):
            self.assertEqual(backups.records(self.cluster, topic, isolation), backups.records(self.target, "renamed", isolation))
        self.assertEqual({("renamed", 0): (4, "")}, backups.committed(self.target, topic))
        clients.kcat(backups.bootstrap_of(self.target), "-P", "-t", "renamed", "-X", "enable.idempotence=true", stdin="new\n")
        self.assertEqual(["kept", "committed-0", "committed-1", "committed-3", "committed-4", "new"],
                         [line.split()[4] for line in backups.records(self.target, "renamed")])

    def test_an_interrupted_restore_goes_on_also_without_its_leader(self):
        topic, folder = self.create("interrupted", megabytes=10)
        self.cluster.command("backup", folder, "--topic", topic)
        slow = self.start(self.target, "restore", folder, "--rate", "1")
        wait_for(lambda: topic in self.target.command("topic", "list").stdout, 30, "the topic is created")
        wait_for(lambda: offset_of(self.target, topic, 0, LATEST) > 0, 30, "batches arrive")
        slow.signal(signal.SIGINT)
        self.assertEqual(1, slow.wait(30))
        self.assertIn("the same command again to resume", slow.output())
        self.assertLess(offset_of(self.target, topic, 0, LATEST), 10_000)
        with backups.leader_of(self.target, topic, 0) as leader:
            self.assertEqual(ERRORS["NOT_ENOUGH_REPLICAS"], leader.produce(topic, wire.batch([b"early"], int(time.time() * 1000)))[0])
            victim = leader.leader(topic)[1] - 1
        self.assertIn("being restored", self.refused(self.target, "backup", self.folder / "half", "--topic", topic))
        self.assertIn(f"topic {topic} rejects writes", self.target.command("cluster", "health", check=False).stderr)
        again = self.start(self.target, "restore", folder, "--rate", "4")
        reached = offset_of(self.target, topic, 0, LATEST)
        wait_for(lambda: offset_of(self.target, topic, 0, LATEST) > reached, 30, "it goes on")
        self.target.kill(victim)
        self.assertEqual(0, again.wait(90), again.output())
        self.target.restart(victim)
        wait_for(lambda: self.target.ready(victim), 60, "the broker is back")
        self.assertEqual(10_000, offset_of(self.target, topic, 0, LATEST))
        self.assert_same_batches(topic, 1)

    def test_a_loss_that_was_not_asked_for_is_counted_and_needs_a_flag(self):
        topic, folder = self.create("old", "-p", "1")
        with backups.leader_of(self.cluster, topic, 0) as leader:
            self.assertEqual(0, leader.produce(topic, wire.batch([b"a", b"b", b"c"], now_ms=1000))[0])
        self.cluster.command("topic", "produce", topic, stdin="new\n")
        self.cluster.command("backup", folder, "--topic", topic)
        kafka = self.folder / self.topic("kafka")
        shutil.copytree(next(folder.rglob("*.log")).parent, kafka / f"{topic}-0")
        (kafka / "meta.properties").touch()
        self.cluster.command("topic", "alter", topic, "-c", "retention.ms=86400000")
        self.cluster.command("backup", limited := self.folder / self.topic("limited"), "--topic", topic)
        for words, loss in ((("restore", limited), "3 of 4 records will expire"),
                            (("restore", folder, "--config=cleanup.policy=compact"), "4 of 4 records have no key")):
            for dry_run in (("--dry-run",), ()):
                self.assertRegex(self.refused(self.target, *words, *dry_run), f"(?s){loss}.*--accept-loss")
            self.assertIn(loss, self.target.command(*words, "--dry-run", "--accept-loss").stderr)
        self.assertIn("3 of 4 records", self.target.command("restore", folder, "--config=retention.ms=3600000", "--dry-run").stderr)
        self.assertNotIn(topic, self.target.command("topic", "list").stdout)
        self.target.command("import", kafka, "--config=cleanup.policy=delete")
        self.assertEqual({"cleanup.policy": "delete", "retention.ms": "-1"}, backups.own_configs(self.target, topic))

    def test_a_dry_run_refuses_topics_that_the_run_could_not_create_or_fill(self):
        (topic, folder), (other, _) = self.create("safe", "-p", "1", "-c", "min.insync.replicas=2"), self.create("other", "-p", "1")
        self.cluster.command("topic", "produce", topic, stdin="a\n")
        self.cluster.command("backup", folder, "--topic", topic, "--topic", other)
        for words, why in ((("-r", "1"), "add --config min.insync.replicas=1"),
                           ((f"--topic={topic}=a.b", f"--topic={other}=a_b"), "differ only in"),
                           ((f"--topic={topic}=__transaction_state",), "an internal topic")):
            self.assertIn(why, self.refused(self.target, "restore", folder, *words, "--dry-run"))
        self.target.command("restore", folder, "-r", "1", "--config", "min.insync.replicas=1")
        self.assertEqual(1, offset_of(self.target, topic, 0, LATEST))

    def test_a_dry_run_refuses_a_group_that_has_members(self):
        topic, folder = self.create("busy", "-p", "1")
        backups.commit(self.cluster, topic, topic, {0: 0})
        self.cluster.command("backup", folder, "--topic", topic)
        member = Process(["kcat", "-b", self.cluster.bootstrap, "-G", topic, topic], self.folder / self.topic("member"))
        self.addCleanup(member.stop)
        wait_for(lambda: "assigned" in member.output(), 60, "the consumer joins")
        for dry_run in (("--dry-run",), ()):
            self.assertIn("has active members", self.refused(self.cluster, "restore", folder, "--topic", f"{topic}=again", *dry_run))
        self.assertNotIn("again", self.cluster.command("topic", "list").stdout)

    def test_a_backup_that_fails_leaves_nothing_and_a_damaged_one_changes_nothing(self):
        topic, folder = self.create("failing", megabytes=5)
        slow = self.start(self.cluster, "backup", folder, "--topic", topic, "--rate", "1")
        wait_for(lambda: any(folder.rglob("*.log")), 30, "the backup writes")
        slow.signal(signal.SIGINT)
        self.assertEqual((1, []), (slow.wait(30), list(folder.iterdir())))
        full = run(["bash", "-c", 'trap "" XFSZ; ulimit -f 1000; exec "$@"', "-", BINARY, "backup", folder, "--topic", topic,
                    "-b", self.cluster.bootstrap], check=False)
        self.assertEqual((1, []), (full.returncode, list(folder.iterdir())), full.stderr)
        self.assertIn("unfinished", self.refused(self.target, "restore", folder))
        self.cluster.command("backup", folder, "--topic", topic)
        segment = next(folder.rglob("*.log"))
        segment.write_bytes(segment.read_bytes()[:-1] + b"\xff")
        self.assertIn(segment.name, self.refused(self.target, "restore", folder))
        shutil.rmtree(segment.parent)
        self.assertIn(segment.name, self.refused(self.target, "restore", folder))
        self.assertNotIn(topic, self.target.command("topic", "list").stdout)


class MissingRights(ClusterTest):
    BROKERS = 1
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": FEW_PARTITIONS}

    def refused_without(self, denial, text, *words):
        """Both the command and its dry run, while the ACL `denial` is in force."""
        acl = ("--principal=User:ANONYMOUS", "--deny", *denial.split())
        self.cluster.command("acl", "add", *acl)
        for dry_run in (("--dry-run",), ()):
            done = self.cluster.command(*words, *dry_run, check=False)
            self.assertEqual(1, done.returncode, denial)
            self.assertRegex(done.stderr, text)
        self.cluster.command("acl", "remove", *acl)

    @unittest.skipIf(PEER_IS_KAFKA, "a restore is Kronika's")
    def test_they_are_found_before_anything_is_written(self):
        folder = self.folder / "backup"
        self.cluster.command("topic", "create", "orders", "payroll", "-p", "1")
        self.cluster.command("group", "reset-offsets", "billing", "--topic=orders", "--to-earliest")
        self.cluster.command("rights", "report")
        self.cluster.command("acl", "add", "--principal=User:ANONYMOUS", "--cluster", "--topic=*", "--group=*", "--operation=all")
        self.cluster.command("rights", "enforce")
        self.refused_without("--topic=payroll --operation=all", "payroll.*may not describe it", "backup", folder)
        self.refused_without("--topic=payroll --operation=read", "payroll.*AUTHORIZATION_FAILED", "backup", folder)
        self.cluster.command("backup", folder)
        restore = ("restore", folder, "--topic=orders=again")
        for denial in ("--topic=again --operation=write", "--topic=again --operation=alter-configs", "--topic=again --operation=read",
                       "--group=billing --operation=read"):
            self.refused_without(denial, "AUTHORIZATION_FAILED", *restore)
        self.assertNotIn("again", self.cluster.command("topic", "list").stdout)
        self.cluster.command(*restore)
        self.cluster.command("acl", "add", "--principal=User:ANONYMOUS", "--deny", "--cluster", "--operation=describe-configs")
        api = APIS["ListTransactions"]
        codec, pause_id = Codec(api, 0), wire.uvarint(10_000) + b"\x08" + (1).to_bytes(8, "big")
        body = codec.write(api.request, {}).removesuffix(codec.no_tags) + b"\x01" + pause_id
        with wire.Connection(self.cluster.port(0)) as connection:
            paused = codec.read(api.response, connection.request(api.key, 0, body, flexible=True))
        self.assertEqual(ERRORS["CLUSTER_AUTHORIZATION_FAILED"], paused["error_code"])


class UsersAndRights(CommandTest):
    USERS = ("app",)
    RIGHTS = "enforce"

    def test_they_come_back_in_an_empty_cluster(self):
        source, folder = self.cluster, self.folder / "backup"
        self.call("topic create orders")
        self.call("config set log.cleaner.backoff.ms=4321")
        source.allow("User:app", "read", "topic", "orders")
        self.assertIn("AUTHORIZATION_FAILED", self.call(f"backup {folder}", user="app", code=1))
        self.assertIn("users are skipped", run(self.words(f"backup {folder} --dry-run", listener="SASL_PLAINTEXT")).stderr)
        self.call(f"backup {folder}")
        acls = self.json("acl list")

        (self.folder / "target").mkdir()
        self.cluster = Secured(1, {}, self.folder / "target")
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.cluster.add_user(ROOT_USER)
        self.cluster.add_user("other")
        self.assertIn("only a super user", self.call(f"backup {self.folder}/stolen", user="other", code=1))
        self.assertIn("only over TLS", self.call(f"restore {folder}", listener="SASL_PLAINTEXT", code=1))
        self.call(f"restore {folder}")
        self.assertTrue(self.logs_in("app", source.password("app")))
        self.assertFalse(self.logs_in(ROOT_USER, source.password(ROOT_USER)))
        self.assertEqual(acls, self.json("acl list"))
        self.assertIn("enforce", self.call("rights show"))
        self.assertIn("4321", self.call("config list"))

        self.call("user delete app")
        self.call(f"restore {folder} --topic orders=second")
        self.assertFalse(self.logs_in("app", source.password("app")), "a cluster in use keeps its users and rights")


if __name__ == "__main__":
    results.main()
