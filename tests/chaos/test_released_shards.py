"""The data directories of a cluster with shards open whole.

tests/released/metadata-17-shards.tar.xz has three killed brokers with 2, 4 and 0 shards. The first had 4 before, and is in journal set 1.
It has the transactions and offsets of metadata-4.tar.xz, skipped group ids, removal notes, and records that only the journals have.
The test makes it only where the file is missing and REWRITE=1 is set.
"""

import json
import os
import signal
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import results
import stepped
import test_released
import wire
from cluster import SMALL_JOURNAL, Kronika
from process import run, wait_for
from samples import SampleTest
from schemas import APIS
from shard_threads import needs_shards
from test_shards import journal_entries, write_one

PARTITIONS = 4


def records(*words):
    return [f"{word}-{partition}" for word in words for partition in range(PARTITIONS)]


def produce(client_ports, word):
    for partition, value in enumerate(records(word)):
        write_one(client_ports, "spread", partition, value.encode())


def contents(folder, pattern):
    return b"".join(file.read_bytes() for file in folder.glob(pattern))


@needs_shards
class UnequalShards(SampleTest):
    SAMPLE = test_released.SAMPLES / "metadata-17-shards.tar.xz"
    BROKERS = 3
    DEFAULTS = test_released.MetadataVersion4.DEFAULTS
    SHARDS = (2, 4, 0)

    @classmethod
    def setUpClass(cls):
        if "REWRITE" not in os.environ or cls.SAMPLE.exists():
            return
        with tempfile.TemporaryDirectory(prefix="kronika-test-") as folder:
            cluster = Kronika(cls.BROKERS, SMALL_JOURNAL | {"broker_defaults": cls.DEFAULTS, "shards": "4"}, folder)
            cluster.found()
            cluster.configure(2, shards=0)
            try:
                cluster.start()
                cls.fill(cluster)
            finally:
                cluster.stop()
            for broker in range(cls.BROKERS):
                for file in cluster.journal_files(broker):  # their zeros would take most of the sample's size
                    run(["fallocate", "--dig-holes", file])
            packed = [cluster.data(broker).relative_to(folder) for broker in range(cls.BROKERS)]
            run(["tar", "--sparse", "-cJf", cls.SAMPLE, "-C", folder, "--exclude=LOG*", *packed])

    @classmethod
    def fill(cls, cluster):
        brokers = range(cls.BROKERS)
        at = [cluster.port(broker) for broker in brokers]
        for topic, partitions in (("orders", 1), ("spread", 2), ("gone", 2)):
            cluster.command("topic", "create", topic, "-p", str(partitions), "-r", "3", "-c", "retention.ms=-1")
        with wire.Connection(at[0], 30) as connection:  # The next two ids would share shards with its first two partitions.
            APIS["CreatePartitions"].ask(connection, 3, timeout_ms=20_000,
                                         topics=[{"name": "spread", "count": PARTITIONS, "assignments": None}])
        produce(at, "stored")
        cluster.stop()
        cluster.configure(0, shards=cls.SHARDS[0])
        cluster.start()
        ended, left_open = stepped.Producer(at, "ended"), stepped.Producer(at, "open")
        ended.write("orders", "k", "committed").offset("billing", "orders", 1).end(commit=True)
        ended.write("orders", "k", "aborted").offset("billing", "orders", 2).end(commit=False)
        left_open.write("orders", "k", "open").offset("billing", "orders", 3)
        ended.write("orders", "k", "behind").end(commit=True)
        cluster.command("topic", "delete", "--now", "gone")
        wait_for(lambda: all(b"removed/" in contents(cluster.data(broker), "store/*.log") for broker in (0, 1)), 30,
                 "the stores have removal notes")
        produce(at, "journalled")
        for pid in [cluster.pid(broker) for broker in brokers]:
            os.kill(pid, signal.SIGKILL)

    def setUp(self):
        super().setUp()
        self.shards = list(self.SHARDS)
        self.ports = [self.port + broker for broker in range(self.BROKERS)]

    def node_keys(self, broker):
        return [f"shards: {self.shards[broker]}", "disk_reserve_bytes: 0"]

    def data(self, broker):
        return self.founded / f"node{broker}" / "data"

    def test_all_is_there_before_and_after_another_change(self):
        self.assert_sample_has_the_formats()
        self.start()
        self.assert_all_there("stored", "journalled")
        ids = sorted(group["id"] for group in json.loads(self.get(0, "/v1/status"))["groups"] if group["topic"] == "spread")
        self.assertEqual([2, 3, 8, 13], ids, "the deleted topic had 4 and 5, and the other missing ids were skipped")
        self.stop()
        self.shards[0] = 4
        self.start()
        wait_for(lambda: journal_entries(self.data(0)) == {f"2-{shard}" for shard in range(5)}, 20, "only journal set 2 is left")
        produce(self.ports, "new")
        self.assert_all_there("stored", "journalled", "new")

    def assert_sample_has_the_formats(self):
        self.assertEqual({"1-0", "1-1", "1-2"}, journal_entries(self.data(0)))
        for broker in (0, 1):
            identity = (self.data(broker) / "identity").read_text()
            self.assertRegex(identity.splitlines()[0], r"\b4$")
            self.assertRegex(identity, r"(?m)^#\w+ \d+ \w+( \d+){5}", "a run has the ends of five journals")
            self.assertIn(b"removed/", contents(self.data(broker), "store/*.log"))
        self.assertNotIn(b"journalled", contents(self.founded, "node*/data/topics/spread-*/*.log"))

    def assert_all_there(self, *words):
        stepped.Producer(self.ports, "open")  # This aborts the open transaction, unless its timeout did.
        for broker, port in enumerate(self.ports):
            self.assertIn(f"\nkronika_shards {self.shards[broker]}\n", self.get(broker, "/metrics"))
            wait_for(lambda port=port: stepped.values(port, "orders") == ["committed", "behind"], 30,
                     f"broker {broker + 1} has exactly the committed records")
            self.assertNotRegex(self.brokers[broker].output(), "is fenced|quarantined")
        self.assertCountEqual(records(*words), self.kronika("topic", "consume", "spread").split())
        self.assertEqual(1, wait_for(lambda: stepped.stable_offset(self.ports, "billing", "orders"), 30, "the offset is stable"))
        self.assertNotIn("gone", self.kronika("topic", "list"))


if __name__ == "__main__":
    results.main()
