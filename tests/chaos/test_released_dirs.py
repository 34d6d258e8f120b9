"""The data of a broker with several directories opens whole, also at other paths, and that of 77366cf can be given a second one.

tests/released/metadata-17-dirs.tar.xz has one broker with three directories. It was killed while it moved the partition `spread-0`.
The test makes it only where the file is missing and REWRITE=1 is set.
"""

import os
import signal
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import results
import test_released
import wire
from cluster import SMALL_JOURNAL
from further_dirs import KronikaWithDirs
from process import run, wait_for
from samples import SampleTest
from schemas import APIS
from test_shards import write_one

DIRS = ("data", "disk1", "disk2")
THROTTLE = "replica.alter.log.dirs.io.max.bytes.per.second"
LARGE_RECORDS = [f"large-{number}-" + "x" * 500_000 for number in range(8)]  # of spread-0, so that its move takes a while
SMALL_RECORDS = [f"small-{partition}" for partition in range(len(DIRS))]


def folders(node):
    """{folder of a partition or of a copy: the directory that it is in}"""
    return {each.name: each.parents[1].name for each in node.glob("*/topics/spread-*")}


class SeveralDirectories(SampleTest):
    SAMPLE = test_released.SAMPLES / "metadata-17-dirs.tar.xz"
    BROKERS = 1
    DEFAULTS = "{}"

    @classmethod
    def setUpClass(cls):
        if "REWRITE" not in os.environ or cls.SAMPLE.exists():
            return
        with tempfile.TemporaryDirectory(prefix="kronika-test-") as folder:
            cluster = KronikaWithDirs(1, SMALL_JOURNAL | {"disk_reserve_bytes": "0"}, folder)
            cluster.DIRS = len(DIRS)
            try:
                cluster.start()
                cls.fill(cluster)
            finally:
                cluster.stop()
            for file in cluster.journal_files(0):  # their zeros would take most of the sample's size
                run(["fallocate", "--dig-holes", file])
            packed = [Path(each).relative_to(folder) for each in cluster.data_dirs(0)]
            run(["tar", "--sparse", "-cJf", cls.SAMPLE, "-C", folder, "--exclude=LOG*", *packed])

    @classmethod
    def fill(cls, cluster):
        node, port = cluster.data(0).parent, cluster.port(0)
        cluster.command("topic", "create", "spread", "-p", str(len(DIRS)), "-r", "1", "-c", "retention.ms=-1")
        for value in LARGE_RECORDS:
            write_one([port], "spread", 0, value.encode())
        for partition, value in enumerate(SMALL_RECORDS):
            write_one([port], "spread", partition, value.encode())
        cluster.command("config", "set", "--broker", "1", f"{THROTTLE}=100000")
        wait_for(lambda: list(node.glob("*/topics/spread-0/*.log")), 30, "the partition has a segment")
        target = node / ("disk1" if folders(node)["spread-0"] == "disk2" else "disk2")
        with wire.Connection(port) as connection:
            APIS["AlterReplicaLogDirs"].ask(connection, dirs=[{"path": str(target), "topics": [{"name": "spread", "partitions": [0]}]}])
        wait_for(lambda: list(target.glob("topics/*-future/*")), 30, "the copy has begun")
        os.kill(cluster.pid(0), signal.SIGKILL)

    def node_keys(self, _broker):
        return [f"data_dirs: [{self.founded}/node0/disk1, {self.founded}/node0/disk2]", "disk_reserve_bytes: 0"]

    def test_all_is_there_and_the_move_goes_on(self):
        node = self.founded / "node0"
        (target,) = (place for name, place in folders(node).items() if name.endswith("-future"))
        self.assertNotEqual(target, folders(node)["spread-0"])
        self.start()
        self.assert_all_there()
        self.kronika("config", "set", "--broker", "1", "--reset", THROTTLE)
        wait_for(lambda: [each.parents[1].name for each in node.glob("*/topics/spread-0*")] == [target], 30, "the move is complete")
        self.stop()
        self.start()
        self.assert_all_there()

    def assert_all_there(self):
        self.assertCountEqual(LARGE_RECORDS + SMALL_RECORDS, self.kronika("topic", "consume", "spread").split())
        self.assertNotRegex(self.brokers[0].output(), "is fenced|offline")


class SecondDirectory(test_released.MetadataVersion4):
    SAMPLE = test_released.SAMPLES / "metadata-16.tar.xz"

    def test_transactions_and_groups_are_there(self):
        node = self.founded / "node0"
        self.MORE_KEYS = [f"data_dirs: [{node}/disk1]", "disk_reserve_bytes: 0"]
        self.start()
        self.kronika("broker", "empty-dir", "1", node / "data")
        self.stop()
        self.assertEqual({"disk1"}, {each.parents[2].name for each in node.glob("*/topics/*/*.log") if "-delete" not in each.parent.name})
        self.start()
        self.assert_all_there()


if __name__ == "__main__":
    results.main()
