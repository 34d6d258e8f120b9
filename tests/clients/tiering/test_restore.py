"""`kronika restore s3://...` after all disks are lost, and `kronika backup` into a bucket."""

import json
import re
import shutil
import signal
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import object_stores
import results
from backups import EARLIEST, LATEST, bootstrap_of, offset_of
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, Kronika, repeats
from process import Process, run, wait_for
from secured import Secured

DEFAULTS = ("{offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 1, kronika.storage.interval.ms: 200, "
            "kronika.storage.delete.grace.ms: 1000, log.retention.check.interval.ms: 200, log.cleaner.backoff.ms: 200}")
TIERED = ("remote.storage.enable=true", "kronika.remote.upload.interval.ms=100")
COMPACTED = (*TIERED, "cleanup.policy=compact", "segment.ms=200", "min.cleanable.dirty.ratio=0.01")
SURVEY_AGE = "kronika_storage_survey_age_seconds"
long_form = repeats("one restore after all disks are wiped")

# The open transaction ends the uploads at offset 5, between "torn" and its commit marker.
TRANSACTIONS = """
    import os, sys
    from confluent_kafka import Producer
    first, second = (Producer({"bootstrap.servers": sys.argv[1], "transactional.id": name, "transaction.timeout.ms": 600000})
                     for name in "ab")
    def write(producer, value):
        producer.begin_transaction()
        producer.produce("payments", value)
        producer.flush()
        return producer
    for each in (first, second):
        each.list_topics("payments")
        each.init_transactions(60)
    write(first, "committed").commit_transaction()
    write(first, "aborted").abort_transaction()
    write(first, "torn")
    write(second, "open")
    first.commit_transaction()
    os._exit(0)
"""


def create(cluster, topic, configs=TIERED, partitions=1):
    cluster.command("topic", "create", topic, "-p", str(partitions), *(f"--config={each}" for each in configs))


def fill(cluster, topic, count, keys=50, size=20):
    lines = "".join(f"{number % keys}:{number:0{size}d}\n" for number in range(count))
    clients.kcat(bootstrap_of(cluster), "-P", "-t", topic, "-K:", "-H", "from=test", stdin=lines)


def admin(cluster, *words, check=True, stdin=None):
    return run([BINARY, *words, "--admin", f"127.0.0.1:{cluster.admin_port(0)}"], check=check, stdin=stdin)


def values(cluster, topic, isolation="read_committed"):
    return [line.split()[4] for line in backups.records(cluster, topic, isolation)]


def fold(cluster, topic):
    return {line.split()[3]: line for line in backups.records(cluster, topic)}


@unittest.skipIf(PEER_IS_KAFKA or Kronika.missing(), "a restore needs Kronika")
@object_stores.needed
@clients.needs("kcat")
@clients.needs_kafka_python()
class FromGarage(unittest.TestCase):
    STORE = object_stores.Garage

    @classmethod
    def setUpClass(cls):
        cls.store = cls.enterClassContext(cls.STORE())

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.prefix = self.folder.name

    def start(self, brokers=1, bucket=True, kind=Kronika, **more):
        settings = SMALL_JOURNAL | {"broker_defaults": DEFAULTS} | (self.store.settings(self.prefix) if bucket else {})
        cluster = kind(brokers, settings, tempfile.mkdtemp(dir=self.folder), **more)
        self.addCleanup(cluster.stop)
        cluster.start()
        return cluster

    @staticmethod
    def wipe(cluster):
        for broker in range(cluster.brokers):
            cluster.kill(broker)
            shutil.rmtree(cluster.data(broker))

    def restore(self, cluster, *words, check=True):
        return cluster.command("restore", *self.store.arguments(self.prefix), *words, check=check)

    def await_plan(self, cluster, *patterns, words=()):
        """Until a dry run says all of that; what it said."""
        deadline = time.monotonic() + 60
        while True:
            told = self.restore(cluster, "--dry-run", *words, check=False)
            text = re.sub(" +", " ", told.stderr + told.stdout)
            if told.returncode == 0 and all(re.search(pattern, text) for pattern in patterns):
                return text
            self.assertLess(time.monotonic(), deadline, f"{patterns}\n{text}")
            time.sleep(0.2)

    def await_uploads(self, old, new, words=()):
        """Until a survey has everything so far, and the uploads reach it."""
        since = time.monotonic()
        for _ in range(2):  # the first round may have begun earlier
            wait_for(lambda since=since: max(old.metric(broker, SURVEY_AGE) for broker in range(old.brokers)) + 0.1
                     < time.monotonic() - since, 60, "a survey ends")
            since = time.monotonic()
        return self.await_plan(new, "; 0 of the offsets", words=words)

    def extents(self, cluster_id):
        return self.store.list(f"{self.prefix}/{cluster_id}/topics/")

    def surveys(self, cluster):
        own = f"--from-cluster={cluster.status(0)['broker']['cluster']}"
        return json.loads(self.restore(cluster, own, "--list-surveys", "--format=json").stdout)

    def test_a_claim_from_older_disks_counts_what_it_hides_and_a_survey_brings_it_back(self):
        old, new = self.start(), self.start()
        create(old, "orders")
        fill(old, "orders", 10)
        self.await_uploads(old, new)
        old.stop()
        saved = shutil.copytree(old.data(0), self.folder / "saved")
        old.start()
        create(old, "later")
        fill(old, "orders", 5)
        fill(old, "later", 7)
        self.await_uploads(old, new)
        self.wipe(old)
        saved.rename(old.data(0))
        old.start()
        wait_for(lambda: old.metric(0, "kronika_storage_disputed"), 60, "the broker knows that it is behind")
        for flag in ("--yes", "--dry-run"):
            told = admin(old, "storage", "claim", flag, check=False)
            self.assertEqual(1, told.returncode)
            self.assertRegex(told.stderr, r"(?s)about 5 records.*: orders.*about 7 records.*: later.*--accept-loss")
        survey = re.findall(r"--survey=\d+", told.stderr)[0]
        for route in ("claim", "claim/own"):
            with self.assertRaises(urllib.error.HTTPError) as refused:
                urllib.request.urlopen(f"http://127.0.0.1:{old.admin_port(0)}/v1/storage/{route}", data=b"", timeout=60)
            with refused.exception as response:
                self.assertEqual((409, True), (response.code, b"?accept-loss" in response.read()))
        admin(old, "storage", "claim", "--dry-run", "--accept-loss")
        self.assertEqual(10, admin(old, "storage", "status", "--strict", check=False).returncode)
        before = self.store.list(f"{self.prefix}/")
        admin(old, "storage", "claim", "--yes", "--accept-loss")
        self.await_plan(new, r"orders 0 0 10 \S+ 0 ", "is skipped", words=("--accept-loss",))
        self.assertEqual([(0, 2, 22), (1, 1, 10)], [(each["claim"], each["topics"], each["offsets"]) for each in self.surveys(old)[-2:]])
        self.wipe(old)
        self.assertRegex(self.restore(new, check=False).stderr, f"(?s)later with about 7 records.*{survey} .*nothing was changed")
        self.restore(new, "--topic=orders", "--dry-run")
        for key in self.store.list(f"{self.prefix}/").keys() - before.keys():
            if "/topics/" in key:
                self.store.delete(key)
        self.assertRegex(self.restore(new, "--topic=orders", check=False).stderr,
                         "(?s)15 records may come from .* abandoned.*nothing was changed")
        self.assertIn("no such metadata backup", self.restore(new, "--survey=9999", check=False).stderr)
        self.restore(new, survey)
        self.assertEqual((15, 7), (len(values(new, "orders")), len(values(new, "later"))))

    @long_form
    def test_after_a_recovery_topics_keep_their_replicas_and_a_lost_one_gets_its_name_back(self):
        old, new = self.start(3), self.start(3)
        create(old, "orders")
        old.command("topic", "create", "single", "-p", "3", "-r", "1", *(f"--config={each}" for each in TIERED))
        for topic in ("orders", "single"):
            fill(old, topic, 100)
        self.assertRegex(self.await_uploads(old, new), "topic single: with 1 replica, .* makes a partition unavailable;")
        before = backups.records(old, "single")
        for broker in (1, 2):
            old.kill(broker)
        wait_for(lambda: "in doubt" in admin(old, "cluster", "recover", "--dry-run", check=False).stdout, 60, "the others are missed")
        admin(old, "cluster", "recover", stdin="give up 2,3\n")
        wait_for(lambda: old.ready(0), 60, "the survivor serves")
        old.command("topic", "delete", "single", "--now")
        wait_for(lambda: self.surveys(old)[-1]["topics"] == 1, 60, "the newest survey no longer has the topic")
        self.assertRegex(admin(old, "storage", "claim", "--dry-run").stderr, r"hides about 100 records[^:]*: single\.")
        self.restore(old, f"--from-cluster={old.status(0)['broker']['cluster']}", "--generation=1", "--topic=single")
        self.assertEqual(before, backups.records(old, "single"))
        admin(old, "storage", "claim", "--yes", "--own-only")
        wait_for(lambda: self.surveys(old)[-1]["claim"] == 1, 60, "a survey follows the claim")
        self.await_plan(new, "orders 0 0 100", words=("--topic=orders",))
        self.restore(new, "--topic=orders")
        (partition,) = json.loads(new.command("topic", "describe", "orders", "--format=json").stdout)["partitions"]
        self.assertEqual(3, len(partition["replicas"]))

    def test_all_disks_are_wiped(self):
        old, new, one, history = self.start(3), self.start(), ("-r", "1"), self.folder / "history"
        create(old, "proof", partitions=2)
        create(old, "prices", COMPACTED)
        create(old, "payments")
        create(old, "local", ())
        fill(old, "prices", 500)
        old.command("verify", "run", "--topic=proof", "--seconds=1", "--rate=2000", f"--history={history}")
        fill(old, "prices", 100, keys=20)
        old.command("rights", "report")
        old.command("acl", "add", "--user=app", "--topic=proof", "--operation=read")
        old.command("group", "reset-offsets", "workers", "--share", "--topic=proof", "--to-offset=3")
        backups.commit(old, "billing", "proof", {0: 10, 1: 20})
        self.await_uploads(old, new, one)
        clients.python(TRANSACTIONS, bootstrap_of(old))
        backups.commit(old, "billing", "proof", {0: 30})  # its result is the torn transaction
        fill(old, "local", 7)
        backups.commit(old, "billing", "local", {0: 2})
        self.await_plan(new, r"payments 0 0 5 \d+s 2 adopted", "local 0 7 7 - 7 none", "local 1 0 .*1 dry", words=one)

        def state(cluster):
            return (backups.records(cluster, "proof"), fold(cluster, "prices"), cluster.command("acl", "list").stdout,
                    [backups.own_configs(cluster, topic) for topic in ("proof", "prices", "local")],
                    re.findall(r"proof(?: +\S+){6}", cluster.command("group", "describe", "workers").stdout))
        before = state(old)
        self.wipe(old)
        told = self.restore(new, *one).stderr
        self.assertIn("missing in payments-0", told)
        self.assertRegex(told, r"doubtful transactions of producer \d+: .*aborted in payments-0 from offset 4")
        self.assertIn("kronika storage claim", told)
        new.command("verify", "check", history)
        self.assertEqual(state(new), before)
        self.assertEqual(backups.committed(new, "billing"),
                         {("proof", 0): (10, "note of 0"), ("proof", 1): (20, "note of 1"), ("local", 0): (7, "")})
        fill(new, "payments", 1, size=1)
        self.assertEqual(values(new, "payments"), ["committed", "0"])
        self.assertEqual(values(new, "payments", "read_uncommitted"), ["committed", "aborted", "torn", "0"])

    @long_form
    def test_a_restored_cluster_is_restored_again(self):
        first, second = self.start(), self.start(3)
        for topic, configs in (("idle", TIERED), ("payments", TIERED), ("prices", COMPACTED)):
            create(first, topic, configs)
        fill(first, "idle", 100)
        fill(first, "prices", 100)
        first.command("topic", "trim", "idle", "--before=10")
        clients.python(TRANSACTIONS, bootstrap_of(first))
        self.await_plan(second, "idle 0 10 100", "payments 0 0 5", "prices 0 0 100")
        idle, prices = backups.records(first, "idle"), fold(first, "prices")
        from_first = f"--from-cluster={first.status(0)['broker']['cluster']}"
        self.wipe(first)
        self.restore(second, "-r", "3")
        fill(second, "payments", 1, size=1)
        third = self.start()
        words = (f"--from-cluster={second.status(0)['broker']['cluster']}", "-r", "1")
        self.await_plan(third, "idle 0 10 100", "payments 0 0 7", "prices 0 0 100", words=words)
        self.wipe(second)
        self.assertIn("choose one of its clusters", self.restore(third, check=False).stderr)
        self.assertIn(f"specify {words[0]}", self.restore(third, from_first, "--dry-run").stderr)
        plain = self.start(bucket=False)
        self.assertRegex(self.restore(plain, *words, "--dry-run", check=False).stderr, "storage_url of broker 1 is not set.*--copy")
        self.assertNotIn("warning", self.restore(third, *words).stderr)
        self.restore(plain, *words, "--copy")
        for cluster in (third, plain):
            self.assertEqual((backups.records(cluster, "idle"), fold(cluster, "prices")), (idle, prices))
            self.assertEqual(values(cluster, "payments"), ["committed", "0"])

    @long_form
    def test_after_a_claim_retention_and_deletion_empty_the_folders(self):
        def claim(cluster):
            run([BINARY, "storage", "claim", "--yes", "--admin", f"127.0.0.1:{cluster.admin_port(0)}"])
        old, new = self.start(), self.start()
        source = old.status(0)["broker"]["cluster"]
        for topic in ("expires", "deleted"):
            create(old, topic)
            fill(old, topic, 10)
        self.await_uploads(old, new)
        uploaded = len(self.extents(source))
        claim(old)
        wait_for(lambda: len(self.extents(source)) == uploaded + 2, 60, "each partition has uploaded its catalog")
        self.await_uploads(old, new)
        before = backups.records(old, "expires")
        self.wipe(old)
        self.assertNotIn("warning", self.restore(new).stderr)
        self.assertEqual(backups.records(new, "expires"), before)
        claim(new)
        self.assertIn("may delete these objects", self.restore(new, check=False).stderr)
        new.command("topic", "alter", "expires", "--config=retention.ms=1")
        new.command("topic", "delete", "deleted", "--now")
        wait_for(lambda: not any("/topics/" in key for key in self.store.list(f"{self.prefix}/")), 60, "no extent is left", 0.3)

    @long_form
    def test_a_rehearsal_goes_on_after_an_interruption_and_deletes_nothing(self):
        old, new = self.start(), self.start()
        topics = {"orders": TIERED, "events": TIERED, "prices": (*TIERED, "cleanup.policy=compact")}
        for topic, configs in topics.items():
            create(old, topic, configs)
            fill(old, topic, 8000, keys=8000, size=1000)
        self.await_uploads(old, new)
        before = [backups.records(old, topic) for topic in topics]
        command = [BINARY, "restore", *self.store.arguments(self.prefix), "--rate=1", "-b", bootstrap_of(new)]
        with Process(command, self.folder / "restore.log") as restoring:
            wait_for(lambda: "prices" in new.command("topic", "list").stdout and offset_of(new, "prices", 0, LATEST), 60, "it copies")
            restoring.signal(signal.SIGINT)
            self.assertEqual(restoring.wait(30), 1)
        for topic in topics:
            fill(old, topic, 10)
        self.await_plan(new, "orders 0 0 8010", "prices 0 0 8010", words=("--copy", "--topic=orders=a", "--topic=prices=b"))
        self.assertIn("may delete these objects", self.restore(new, "--copy", "--topic=orders", check=False).stderr)
        self.restore(new)
        self.assertTrue([backups.records(new, topic) for topic in topics] == before)
        source = old.status(0)["broker"]["cluster"]
        objects = self.extents(source)
        new.command("topic", "delete", "events", "--now")
        new.command("topic", "trim", "orders", "--before=8000")
        time.sleep(5)  # five times the grace
        self.assertLessEqual(objects.keys(), self.extents(source).keys())

    @long_form
    @clients.needs("strace")
    def test_the_time_does_not_grow_with_the_bytes(self):
        old, new = self.start(), self.start()
        source, calls, seconds = old.status(0)["broker"]["cluster"], self.folder / "calls", []
        for megabytes, partitions in ((30, 4), (300, 4), (30, 40)):
            topic, before = f"of-{megabytes}-{partitions}", len(self.extents(source))
            create(old, topic, partitions=partitions)
            for _ in range(10):
                fill(old, topic, 1000, keys=1000, size=megabytes * 100)
            self.await_uploads(old, new, (f"--topic={topic}",))
            began = time.monotonic()
            told = run(["strace", "-f", "--seccomp-bpf", "-e", "trace=recvfrom", "-o", calls, BINARY, "restore", "-b", bootstrap_of(new),
                        *self.store.arguments(self.prefix), f"--topic={topic}", "--format=json"],
                       environment={"LSAN_OPTIONS": "detect_leaks=0"})  # LeakSanitizer cannot work in a traced process
            seconds.append(time.monotonic() - began)
            received = sum(map(int, re.findall(r"= (\d+)$", calls.read_text(), re.MULTILINE)))
            print(f"{megabytes} MB in {len(self.extents(source)) - before} objects: {seconds[-1]:.2f} s, {received} bytes received")
            self.assertGreater(json.loads(told.stdout)[0]["bytes"], megabytes * 1e6)
            self.assertIn("HTTP/1.1 206", calls.read_text())
            self.assertLess(received, 1e6)
        self.assertLess(seconds[1], 2 * seconds[0] + 1)
        self.assertLess(sum(each.stat().st_size for each in new.data(0).rglob("of-*/*.log")), 1e6)

    @long_form
    def test_many_partitions_that_defaults_made_tiered(self):
        old, new = self.start(), self.start()
        old.command("config", "set", "remote.storage.enable=true", "log.cleanup.policy=compact")
        create(old, "prices", TIERED[1:])
        create(old, "wide", (*TIERED[1:], "cleanup.policy=delete"), partitions=300)
        fill(old, "prices", 100)
        fill(old, "wide", 5000, keys=5000)
        self.await_uploads(old, new)
        self.restore(new)
        self.assertEqual((fold(new, "prices"), fold(new, "wide")), (fold(old, "prices"), fold(old, "wide")))
        self.assertLessEqual({("cleanup.policy", "compact"), ("remote.storage.enable", "true")}, backups.own_configs(new, "prices").items())
        self.assertIn("choose one", self.restore(self.start(), check=False).stderr)  # each has more keys than a page

    @long_form
    def test_old_surveys_are_thinned_out(self):
        cluster = self.start()
        folder = f"{self.prefix}/{cluster.status(0)['broker']['cluster']}/surveys/"
        first = min(wait_for(lambda: self.store.list(folder), 60, "a survey is there"))
        for number in range(2, 200):
            self.store.put(first.replace("-000000000001-", f"-{number:012}-"), self.store.get(first))
        wait_for(lambda: len(self.store.list(folder)) < 80, 60, "the old ones are deleted")
        self.assertIn(first, self.store.list(folder))
        self.assertIn("specify the new cluster with -b", self.restore(cluster, check=False).stderr)

    @long_form
    def test_surveys_need_no_password_and_a_restore_locks_nobody_out(self):
        old, new, one = self.start(3, kind=Secured, protocols=("SASL_SSL", "SSL")), self.start(), ("-r", "1")
        old.add_user("alice")
        old.set_rights("enforce")
        create(old, "orders", partitions=3)
        old.command("topic", "produce", "orders", stdin="one\n")
        old.command("group", "reset-offsets", "billing", "--topic=orders", "--to-latest")
        wait_for(lambda: "run `kronika rights report`" in self.restore(new, "--dry-run", *one, check=False).stderr, 60, "a refusal")
        new.command("rights", "report")
        self.await_plan(new, "adopted", "offsets are restored from that metadata backup", "user create` .*lacks: .*alice", words=one)
        self.assertIn("kronika rights enforce", self.restore(new, *one).stderr)
        self.assertEqual(values(new, "orders"), ["one"])

    @long_form
    def test_surveys_go_on_without_a_leader_and_delay_no_stop(self):
        old, new, one = self.start(3), self.start(), ("-r", "1")
        old.command("topic", "create", "single", "-p", "3", *one)
        self.await_uploads(old, new, one)
        self.assertEqual(list(old.dir.rglob("__consumer_offsets*")), [])
        backups.commit(old, "billing", "single", {0: 0})
        self.await_uploads(old, new, one)
        controller = max(range(3), key=lambda broker: old.metric(broker, SURVEY_AGE))
        old.kill(controller)
        self.await_plan(new, "single: 1 partition had no leader", "single 3 0 .*1 dry", words=one)
        wait_for(lambda: "no leader reported the offsets of single-" in "".join(map(old.log, range(3))), 60, "the log tells of it")
        self.store.pause()
        self.addCleanup(self.store.resume)
        time.sleep(1)
        began = time.monotonic()
        new.stop()
        self.assertLess(time.monotonic() - began, 5)
        self.assertEqual(new.exit_code(0), 0)

    @long_form
    def test_a_backup_in_a_bucket_has_both_tiers(self):
        first, second, plain = self.start(), self.start(), self.start(bucket=False)
        create(first, "orders")
        create(first, "empty", ())
        fill(first, "orders", 5000, size=10_000)
        self.await_uploads(first, second)
        self.restore(second)  # which has none of the records on its disk
        bucket = self.store.arguments(f"{self.prefix}-backup")
        with Process([BINARY, "backup", *bucket, "--rate=10", "-b", bootstrap_of(second)], self.folder / "backup.log") as copying:
            wait_for(lambda: self.store.list(f"{self.prefix}-backup/"), 60, "the first segment is written")
            copying.signal(signal.SIGINT)
            self.assertEqual(copying.wait(30), 1)
        self.assertIn("neither a finished backup", plain.command("restore", *bucket, check=False).stderr)
        second.command("backup", *bucket)
        self.assertIn("never overwrites", second.command("backup", *bucket, check=False).stderr)
        told = plain.command("restore", bucket[0], "--node-file", first.config(0))
        self.assertIn("remote.storage.enable=true is skipped", told.stderr)
        self.assertEqual(offset_of(plain, "orders", 0, EARLIEST), 0)
        self.assertEqual(backups.digest(plain, "orders", 0, 5000), backups.digest(first, "orders", 0, 5000))
        survey = max(self.store.list(f"{self.prefix}/{first.status(0)['broker']['cluster']}/surveys/"))
        self.store.put(survey.replace(self.prefix, f"{self.prefix}-backup"), self.store.get(survey))
        self.assertIn("--from-cluster=", plain.command("restore", *bucket, "--topic=orders=again", "--dry-run").stderr)

    @long_form
    def test_a_backup_outlasts_a_restart_of_the_store(self):
        first, second = self.start(bucket=False), self.start(bucket=False)
        create(first, "orders", (), partitions=8)
        fill(first, "orders", 4000, keys=4000, size=2000)
        bucket = self.store.arguments(self.prefix)
        with Process([BINARY, "backup", *bucket, "--rate=2", "-b", bootstrap_of(first)], self.folder / "backup.log") as copying:
            wait_for(lambda: self.store.list(f"{self.prefix}/"), 60, "the first segment is written")
            self.store.stop()
            time.sleep(4)  # the outage, which five attempts do not outlast
            self.store.start()
            self.assertEqual(copying.wait(120), 0, copying.output())
        second.command("restore", *bucket)
        self.assertTrue(fold(second, "orders") == fold(first, "orders"))


@repeats("Garage")
class FromSeaweedFs(FromGarage):
    STORE = object_stores.SeaweedFs


if __name__ == "__main__":
    results.main()
