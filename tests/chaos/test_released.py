"""Data directories of each metadata version migrate to 17, and open whole. test_first_release.py covers version 1.

tests/released/metadata-4.tar.xz: one broker's directory with committed, aborted and open transactions, their offsets, and a group of
KIP-848. metadata-5.tar.xz has the same, in a topic that is deleted and kept for 34 years. metadata-6.tar.xz has that
topic beside two successors: one that was undeleted under another name, and one that has the name. metadata-7.tar.xz has the first
with the identities of two terms and the scrubber's record. generation-2.tar.xz has the first after a recovery, and is held as a copy.
metadata-8.tar.xz has the first, and large batches that the journal of the killed broker only refers to.
metadata-9.tar.xz has the first, pinned, in the balance mode `repair`. metadata-10.tar.xz has the first, quotas and a group's config.
metadata-11.tar.xz has the first, and a share group with accepted records and a dead letter that is due.
metadata-12.tar.xz has the first, a tiered topic with its objects, owner marks of a claim, and a released folder.
metadata-13.tar.xz has the same, the clock's record, and a repaired catalog that only the journal has.
metadata-14.tar.xz has the first on a broker with id 0, and a paused mirror link with a mirroring topic and a failed-over one.
The test makes each only where the file is missing and REWRITE=1 is set.
"""

import itertools
import json
import os
import re
import shutil
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import object_stores
import results
import stepped
import wire
from cluster import BINARY, LONG_FORM, ROOT, SMALL_JOURNAL, Kronika
from from_zero import FromZero
from process import run, wait_for
from samples import SampleTest

SAMPLES = ROOT / "tests" / "released"
LARGE = "x" * 300_000
DISK_SWEEP = ROOT / "build" / "dev" / "tests" / "libdisk_sweep.so"
REFERENCED = "kronika_journal_bytes_referenced_total"


def produce(port, topic, values):
    run([BINARY, "topic", "produce", topic, "-b", f"127.0.0.1:{port}"], stdin="".join(f"{value}\n" for value in values))


class MetadataVersion4(SampleTest):
    SAMPLE = SAMPLES / "metadata-4.tar.xz"
    PACKED = ("cluster/node0/data",)
    BROKERS = 1
    DEFAULTS = "{offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, offsets.retention.minutes: 100000000}"

    @classmethod
    def setUpClass(cls):
        if "REWRITE" not in os.environ or cls.SAMPLE.exists():
            return
        with tempfile.TemporaryDirectory(prefix="kronika-test-") as folder:
            cluster = (Kronika if cls.FIRST_ID else FromZero)(1, SMALL_JOURNAL | {"broker_defaults": cls.DEFAULTS}, folder)
            cluster.start()
            try:
                cls.fill(cluster)
            finally:
                cluster.stop()
            run(["tar", "-cJf", cls.SAMPLE, "-C", folder, "--exclude=LOG*", *cls.PACKED])

    @staticmethod
    def fill(cluster):
        cluster.command("topic", "create", "orders", "-p", "1", "-c", "retention.ms=-1")
        at = [cluster.port(0)]
        ended, left_open = stepped.Producer(at, "ended"), stepped.Producer(at, "open")
        ended.write("orders", "k", "committed").offset("billing", "orders", 1).end(commit=True)
        ended.write("orders", "k", "aborted").offset("billing", "orders", 2).end(commit=False)
        left_open.write("orders", "k", "open").offset("billing", "orders", 3)
        ended.write("orders", "k", "behind").end(commit=True)
        stepped.ask(at, "ConsumerGroupHeartbeat", 1, group_id="readers", member_id="first", rebalance_timeout_ms=60_000,
                    subscribed_topic_names=["orders"], topic_partitions=[])

    def test_transactions_and_groups_are_there(self):
        self.start()
        self.assert_all_there()

    def assert_all_there(self):
        at = [self.port]
        group = stepped.ask(at, "ConsumerGroupDescribe", 0, group_ids=["readers"])
        self.assertEqual([("first", ["orders"])], [(each["member_id"], each["subscribed_topic_names"]) for each in group["members"]])
        # This aborts the open transaction, unless its timeout did.
        self.assertEqual(2, stepped.Producer(at, "open").identity["producer_epoch"])
        self.assertEqual(4, stepped.Producer(at, "ended").identity["producer_epoch"])
        self.assertEqual(["committed", "behind"], stepped.values(self.port, "orders"))
        self.assertEqual(1, stepped.stable_offset(at, "billing", "orders"))


class MetadataVersion5(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-5.tar.xz"

    @staticmethod
    def fill(cluster):
        MetadataVersion4.fill(cluster)
        cluster.command("config", "set", f"delete.topic.grace.ms={1 << 40}")
        cluster.command("topic", "delete", "orders")

    def test_transactions_and_groups_are_there(self):
        self.start()
        self.kronika("topic", "undelete", "orders")
        self.assert_all_there()


class MetadataVersion6(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-6.tar.xz"

    @staticmethod
    def fill(cluster):
        MetadataVersion5.fill(cluster)
        for value in ("second", "third"):
            cluster.command("topic", "create", "orders", "-c", "retention.ms=-1")
            cluster.command("topic", "produce", "orders", stdin=f"{value}\n")
            if value == "second":
                cluster.command("topic", "delete", "orders")
                cluster.command("topic", "undelete", "orders", "--as", "renamed")

    def epoch(self):
        return stepped.partitions(self.port, "orders")[0]["leader_epoch"]

    def test_transactions_and_groups_are_there(self):
        self.start()
        self.assertEqual([["second"], ["third"]], [stepped.values(self.port, topic) for topic in ("renamed", "orders")])
        successor = self.epoch()
        live = json.loads(self.kronika("topic", "list", "orders", "--format", "json"))[0]["id"]
        self.kronika("topic", "delete", "--now", "orders", f"--id={live}")
        self.kronika("topic", "undelete", "orders")
        wait_for(lambda: self.epoch() > successor, 10, "its leader epoch is above its successor's")
        self.assert_all_there()


class MetadataVersion7(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-7.tar.xz"

    @staticmethod
    def fill(cluster):
        MetadataVersion4.fill(cluster)
        cluster.stop()  # the metadata's first term began before the version was set
        cluster.start()
        cluster.command("config", "set", "scrub.interval.ms=1000")
        wait_for(lambda: cluster.metric(0, "kronika_scrub_passes_total") > 0, 30, "a pass of the scrubber has ended")
        cluster.command("config", "set", "scrub.interval.ms=0")

    def test_the_scrubber_remembers_its_last_pass(self):
        began = time.monotonic()
        self.start()
        age = re.search(r"^kronika_scrub_age_seconds (\S+)", self.get(0, "/metrics"), re.MULTILINE)
        self.assertGreater(float(age[1]), time.monotonic() - began + 1)

    def refers(self):
        produce(self.port, "large", [LARGE] * 100)  # more than lies between two checkpoints
        return f"\n{REFERENCED} 0\n" not in self.get(0, "/metrics")

    def test_the_journal_refers_to_segments_after_the_migration(self):
        self.start()
        self.kronika("topic", "create", "large", "-p", "1")
        wait_for(self.refers, 30, "batches are written once")


@clients.needs("kcat")
class MetadataVersion8(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-8.tar.xz"
    COUNT = 6

    @classmethod
    def fill(cls, cluster):
        MetadataVersion4.fill(cluster)
        cluster.command("topic", "create", "large", "-p", "1", "-c", "retention.ms=-1", "-c", f"segment.ms={1 << 50}")
        cluster.stop()  # the store gets the metadata version
        cluster.start()
        for _ in range(cls.COUNT):
            produce(cluster.port(0), "large", [LARGE])
        assert cluster.metric(0, REFERENCED) > 0
        cluster.kill(0)

    def setUp(self):
        super().setUp()
        self.segment = self.founded / "node0" / "data" / "topics" / "large-0" / f"{0:020}.log"

    def test_what_the_journal_refers_to_is_there(self):
        dumped = run([BINARY, "dump", "journal", self.segment.parents[2] / "journal"]).stdout
        self.assertIn(f'segment "large-0/{self.segment.name}"', dumped)
        self.start()
        self.assertEqual([LARGE] * self.COUNT, clients.kcat(self.bootstrap, "-C", "-t", "large", "-e", "-q").splitlines())

    def test_damage_there_is_named_and_spares_other_partitions(self):
        self.segment.write_bytes(self.segment.read_bytes()[:-10] + b"y" * 10)
        self.start()
        self.assertRegex(self.brokers[0].output(), r"is fenced.* large-0/0+\.log: the batch of entry \d+ .* has a wrong checksum")
        self.assert_all_there()

    def assert_a_life_without_the_folder_loses_nothing(self, records):
        away = self.segment.parent.rename(self.folder / "away")
        self.start()
        self.assertRegex(self.brokers[0].output(), "is fenced.*large-0.*restore the intact files")
        self.kronika("topic", "create", "filler", "-p", "1")
        for _ in range(3):  # more than the journal holds
            produce(self.port, "filler", [LARGE] * 100)
        self.stop()
        away.rename(self.segment.parent)
        self.start()
        produce(self.port, "large", ["later"])
        self.assertEqual([*records, "later"], clients.kcat(self.bootstrap, "-C", "-t", "large", "-e", "-q").splitlines())

    def test_a_folder_that_the_journal_refers_to_can_be_put_back(self):
        self.assert_a_life_without_the_folder_loses_nothing([LARGE] * self.COUNT)

    def test_a_folder_whose_newest_records_are_in_the_journal_can_be_put_back(self):
        self.start()
        self.stop()
        self.start()
        produce(self.port, "large", ["small"])
        self.brokers[0].signal(9)
        self.stop()
        self.assert_a_life_without_the_folder_loses_nothing([LARGE] * self.COUNT + ["small"])

    def test_the_records_before_damage_are_saved_as_check_md_says(self):
        self.segment.write_bytes(self.segment.read_bytes()[:-10] + b"y" * 10)
        self.start()
        copy = shutil.copytree(self.segment.parent, self.folder / "saved" / "rescued-0")
        (copy.parent / "meta.properties").touch()
        position = re.search(r"DAMAGED at position (\d+)", run([BINARY, "dump", "log", copy], check=False).stdout)
        os.truncate(copy / self.segment.name, int(position[1]))
        self.kronika("import", copy.parent, "--config", "cleanup.policy=delete", "--config", "retention.ms=-1")
        self.assertEqual([LARGE] * (self.COUNT - 1), clients.kcat(self.bootstrap, "-C", "-t", "rescued", "-e", "-q").splitlines())

    def test_a_dump_tells_of_batches_that_the_segment_has_lost(self):
        os.truncate(self.segment, self.segment.stat().st_size // self.COUNT)
        dumped = run([BINARY, "dump", "log", self.segment.parent], check=False)
        self.assertEqual(1, dumped.returncode)
        self.assertIn("DAMAGED: the file is cut short", dumped.stdout)

    def test_a_dump_shows_what_replaced_a_batch_that_was_never_committed(self):
        whole = self.segment.read_bytes()
        self.start()
        produce(self.port, "large", ["of the next leader"])
        self.brokers[0].signal(9)
        self.stop()
        self.segment.write_bytes(whole + self.COUNT.to_bytes(8, "big") + whole[8:len(whole) // self.COUNT])
        dumped = run([BINARY, "dump", "log", self.segment.parent, "--records"]).stdout[-2000:]
        self.assertRegex(dumped, f"(?s)replaces the segment's batches from offset {self.COUNT} on.*of the next leader")


class MetadataVersion9(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-9.tar.xz"

    @staticmethod
    def fill(cluster):
        MetadataVersion4.fill(cluster)
        cluster.command("partition", "move", "orders", "--to", "1")
        run([BINARY, "cluster", "balance", "--mode", "repair", "--admin", f"127.0.0.1:{cluster.admin_port(0)}"])

    def assert_all_there(self):
        super().assert_all_there()
        self.assertLessEqual({"mode repair", "pinned_topic orders"}, set(self.get(0, "/v1/balance").splitlines()))


class MetadataVersion10(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-10.tar.xz"

    @staticmethod
    def fill(cluster):
        """The first two changes are in the store, and the others only in the journal."""
        MetadataVersion4.fill(cluster)
        cluster.command("quota", "set", "--user", "alice", "--default-client-id", "request_percentage=12.5")
        cluster.command("group", "config", "readers", "consumer.session.timeout.ms=50000")
        cluster.stop()
        cluster.start()
        cluster.command("quota", "set", "--ip", "::1", "connection_creation_rate=20")
        cluster.command("group", "config", "later", "consumer.heartbeat.interval.ms=6000")
        cluster.kill(0)

    def assert_all_there(self):
        super().assert_all_there()
        self.assertRegex(self.kronika("quota", "list"), r"::1 +connection_creation_rate +20\nalice +<default> .*request_percentage +12.5")
        self.assertRegex(self.kronika("group", "config"), r"later +consumer.heartbeat.* 6000 .*\nreaders +consumer.session.* 50000")


class MetadataVersion11(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-11.tar.xz"
    WORK = ("topic", "consume", "jobs", "--share", "workers")

    @classmethod
    def fill(cls, cluster):
        """What became of the first two records is in the manifest, and of the third only in the journal."""
        MetadataVersion4.fill(cluster)
        cluster.command("topic", "create", "jobs", "-p", "1", "-c", "retention.ms=-1")
        cluster.command("group", "config", "workers", "share.auto.offset.reset=earliest", "errors.deadletterqueue.topic.name=dlq.jobs",
                        "errors.deadletterqueue.copy.record.enable=true")
        with wire.Connection(cluster.port(0)) as connection:
            wait_for(lambda: connection.produce("jobs", wire.batch([b"a", b"b", b"c", b"d", b"e"]))[0] == 0, 30, "the records are taken")
        cluster.command(*cls.WORK, "-n", "1")
        cluster.command(*cls.WORK, "-n", "1", "--acknowledge", "reject")
        cluster.stop()
        cluster.start()
        cluster.command(*cls.WORK, "-n", "1")
        cluster.kill(0)

    def assert_all_there(self):
        super().assert_all_there()
        self.assertEqual(["d", "e"], self.kronika(*self.WORK, "-n", "2").split())
        self.kronika("topic", "create", "dlq.jobs", "-p", "1", "-c", "errors.deadletterqueue.group.enable=true")
        wait_for(lambda: stepped.values(self.port, "dlq.jobs") == ["b"], 30, "the dead letter is written")

    def is_killed_at(self, call):
        """Whether a start on the sample, its migration and a stop make so many changes and syncs."""
        self.unpack()
        node = self.founded / "node0"
        (node / "fault").write_text(f"kill - 0 {call} 0\n")
        broker = self.launch(0, environment={"LD_PRELOAD": str(DISK_SWEEP), "DISK_SWEEP": str(node)})
        wait_for(lambda: not broker.running() or self.ready(0), 30, "the broker is killed or ready")
        self.stop()
        return broker.wait(0) == -signal.SIGKILL

    @unittest.skipUnless(DISK_SWEEP.exists(), "build/dev has no libdisk_sweep.so")
    def test_a_kill_at_any_write_of_the_migration_loses_nothing(self):
        self.MORE_KEYS = ["journal_io: thread"]  # a preloaded library does not see io_uring
        stages = set()
        for call in itertools.count(1, 1 if LONG_FORM else 16):
            if not self.is_killed_at(call):
                break
            stages.add("migration: entry" in (self.founded / "node0" / "log").read_text())
            with self.subTest(call=call):
                self.start()
                self.assertEqual(17, self.metadata_version(0))
                self.assert_all_there()
            self.stop()
        self.assertEqual({False, True}, stages, "kills before and after the migration's entry")
        print(f"the run ended before call {call}")


@object_stores.needed
class MetadataVersion12(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-12.tar.xz"
    PACKED = (*MetadataVersion4.PACKED, "cluster/objects")
    DEFAULTS = MetadataVersion4.DEFAULTS.replace("}", ", log.retention.check.interval.ms: 200}")
    VALUES = (*(f"{number}{LARGE}" for number in range(5)), "last")

    @staticmethod
    def upload(port, values):
        def uploaded():
            told = run([BINARY, "topic", "describe", "tiered", "--format", "json", "-b", f"127.0.0.1:{port}"]).stdout
            return json.loads(told)["partitions"][0]["pending_bytes"] == 0
        for value in values:
            produce(port, "tiered", [value])
            wait_for(uploaded, 30, "the record is uploaded")

    @classmethod
    def fill(cls, cluster):
        """The first records are only in the bucket. The last upload is only in the journal, and the others are in the manifest."""
        MetadataVersion4.fill(cluster)
        with object_stores.Garage() as store:
            cluster.stop()
            cluster.configure(0, **store.settings())
            cluster.start()
            cluster.command("topic", "create", "tiered", "-c", "remote.storage.enable=true", "-c", "kronika.remote.upload.interval.ms=100",
                            "-c", "retention.ms=-1", "-c", "local.retention.bytes=1", "-c", f"segment.bytes={2**20}")
            cls.upload(cluster.port(0), cls.VALUES[:-1])
            wait_for(lambda: not list(cluster.data(0).rglob(f"tiered-0*/{0:020}*")), 60, "the first segment is gone")
            cluster.command("topic", "create", "gone")
            cluster.command("topic", "delete", "--now", "gone")
            cluster.stop()
            cluster.start()
            run([BINARY, "storage", "claim", "--yes", "--admin", f"127.0.0.1:{cluster.admin_port(0)}"])
            cls.upload_last(cluster, store)
            cluster.kill(0)
            for key in store.list():
                file = cluster.dir / "objects" / key
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_bytes(store.get(key))

    @classmethod
    def upload_last(cls, cluster, _store):
        cls.upload(cluster.port(0), cls.VALUES[-1:])

    def setUp(self):
        store = self.enterContext(object_stores.Garage())
        super().setUp()
        self.MORE_KEYS = [f"{key}: {value}" for key, value in store.settings().items()]
        for file in filter(Path.is_file, (self.founded / "objects").rglob("*")):
            store.put(str(file.relative_to(self.founded / "objects")), file.read_bytes())

    def assert_all_there(self):
        super().assert_all_there()
        self.upload(self.port, ["new"])
        self.assertEqual([*self.VALUES, "new"], self.kronika("topic", "consume", "tiered").split())
        self.assertIn("\nreleased ", self.get(0, "/v1/storage"))


class MetadataVersion13(MetadataVersion12):
    SAMPLE = SAMPLES / "metadata-13.tar.xz"

    @classmethod
    def upload_last(cls, cluster, store):
        super().upload_last(cluster, store)
        store.delete(max(key for key in store.list() if "/topics/" in key))
        check = [BINARY, "cluster", "check", "--admin", f"127.0.0.1:{cluster.admin_port(0)}"]
        wait_for(lambda: run(check, check=False).returncode == 0, 30, "the lost object is uploaded again", 1)


class MetadataVersion14(MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-14.tar.xz"
    FIRST_ID = 0

    @staticmethod
    def fill(cluster):
        """The manifests have the state of both mirror topics. The failover is only in the journal."""
        def mirror(*words):
            run([BINARY, "mirror", *words, "--admin", f"127.0.0.1:{cluster.admin_port(0)}"])
        MetadataVersion4.fill(cluster)
        topics = ("mirroring", "failed-over")
        source = Kronika(1, SMALL_JOURNAL, cluster.dir / "source")
        try:
            source.start()
            for topic in topics:
                source.command("topic", "create", topic, "-p", "1", "-c", "retention.ms=-1")
                produce(source.port(0), topic, ["copied"])
            mirror("create", "standby", "--source", f"127.0.0.1:{source.port(0)}")
            wait_for(lambda: all(cluster.command("topic", "consume", topic, check=False).stdout for topic in topics), 30, "both are copied")
            mirror("pause", "standby")
        finally:
            source.stop()
        cluster.stop()
        cluster.start()
        mirror("failover", "standby", "--topic", "failed-over", "--yes")
        cluster.kill(0)

    def assert_all_there(self):
        super().assert_all_there()
        described = json.loads(self.kronika("group", "describe", "billing", "--format", "json"))
        self.assertEqual([1], [each["committed_offset"] for each in described["partitions"]])
        status = run([BINARY, "mirror", "status", "--format", "json", "--admin", f"127.0.0.1:{self.port + 552}"], check=False)
        self.assertEqual([("standby", "paused")], [(link["name"], link["state"]) for link in json.loads(status.stdout)["links"]])
        produce(self.port, "failed-over", ["own"])
        self.assertEqual(["copied", "own"], stepped.values(self.port, "failed-over"))
        self.assertEqual(["copied"], stepped.values(self.port, "mirroring"))


class Generation2(MetadataVersion4):
    SAMPLE = SAMPLES / "generation-2.tar.xz"

    @staticmethod
    def recover(admin_port):
        words = [BINARY, "cluster", "recover", "--admin", f"127.0.0.1:{admin_port}"]
        wait_for(lambda: run([*words, "--dry-run"], check=False).returncode == 0, 30, "the broker has started")
        return run(words, stdin="recover\n").stdout

    @classmethod
    def fill(cls, cluster):
        MetadataVersion4.fill(cluster)
        hold = [BINARY, "cluster", "hold", "--config", cluster.config(0)]
        cluster.stop()
        run(hold)
        cluster.restart(0)
        cls.recover(cluster.admin_port(0))
        cluster.stop()
        run(hold)

    def test_transactions_and_groups_are_there(self):
        self.start(until="quarantined (held) as a copy")
        self.assertIn("generation 3 has started", self.recover(self.port + 552))
        wait_for(lambda: self.ready(0), 30, "the broker is ready")
        self.assert_all_there()


if __name__ == "__main__":
    results.main()
