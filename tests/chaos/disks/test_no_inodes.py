"""A disk without inodes is a full disk: the broker names the resource, serves readers, restarts, and recovers when a topic is deleted.

As root, on a tmpfs with few inodes; else skipped. The long form also waits until a hanging disk would have closed the listeners.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, Kronika
from process import run, wait_for

INODES = 150
PARTITIONS = 60  # each needs six inodes
LONGEST_HANG_SECONDS = 70


@unittest.skipIf(Kronika.missing(), Kronika.missing())
@unittest.skipIf(os.getuid() != 0, "only root can mount a tmpfs with few inodes")
class NoInodes(unittest.TestCase):
    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Kronika(1, SMALL_JOURNAL | {"disk_reserve_bytes": "16MiB"}, folder)
        self.cluster.found()
        data = self.cluster.data(0)
        formatted = shutil.copytree(data, folder / "formatted")
        mount = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size=1g,nr_inodes={INODES}", "tmpfs", data], capture_output=True, text=True,
                               check=False)
        if mount.returncode != 0:
            self.skipTest(f"tmpfs cannot be mounted here: {mount.stderr.strip()}")
        self.addCleanup(subprocess.run, ["umount", "-l", data], check=False)
        shutil.copytree(formatted, data, dirs_exist_ok=True)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()

    def produce(self, topic, text, *options):
        return self.cluster.command("topic", "produce", topic, *options, stdin=text, check=False).returncode == 0

    def consume(self, topic):
        return self.cluster.command("topic", "consume", topic).stdout.split()

    def lacks_inodes(self):
        return 'kronika_disk_shortage{resource="inodes"} 1' in self.cluster.get(0, "/metrics")

    def assert_serves_without_inodes(self):
        wait_for(self.lacks_inodes, 60, "the metric names the resource")
        self.assertEqual(0, self.cluster.metric(0, "kronika_disk_free_inodes"))
        self.assertEqual(1, self.cluster.metric(0, "kronika_disk_low"))
        health = self.cluster.command("cluster", "health", check=False)
        self.assertIn("is out of inodes", " ".join((health.stdout + health.stderr).split()))
        self.assertEqual(["first"], self.consume("orders"))

    def test_reads_a_restart_and_a_deletion_go_on(self):
        self.cluster.command("topic", "create", "orders", "-p", "1")
        self.assertTrue(self.produce("orders", "first\n"))
        self.cluster.command("topic", "create", "wide", "-p", str(PARTITIONS))
        # Small enough to stay in the journal, and so to be acknowledged. The checkpoint of the stop finds no inodes for them.
        self.cluster.command("topic", "produce", "wide", "--key-separator", ":", stdin="".join(f"{i}:value\n" for i in range(2000)))
        for _ in range(2):
            self.cluster.stop()
            self.cluster.start()
            self.produce("wide", f"{'x' * 99_999}\n" * 200, "--timeout-ms", "1000")  # makes a checkpoint due, and is then refused
            self.assert_serves_without_inodes()
        wait_for(lambda: "is out of inodes" in self.cluster.log(0), 10, "the log names the resource")
        end = time.monotonic() + (LONGEST_HANG_SECONDS if LONG_FORM else 0)
        while time.monotonic() < end:
            self.assert_serves_without_inodes()

        self.cluster.command("topic", "delete", "wide", "--now")
        wait_for(lambda: self.cluster.metric(0, "kronika_disk_low") == 0, 60, "the deletion has freed inodes")
        self.assertTrue(self.produce("orders", "second\n"))
        self.assertEqual(["first", "second"], self.consume("orders"))
        wait_for(lambda: not list(self.cluster.data(0).glob("topics/wide*")), 30, "no directory of the deleted topic is left")

    def test_only_the_holder_of_the_lock_refills_the_spare_inodes(self):
        data = self.cluster.data(0)
        start = ["start", "--config", self.cluster.config(0)]
        spare = data / "inodes.reserved" / "0"
        spare.unlink()  # as while the first process starts
        second = run([BINARY, *start], check=False)
        self.assertIn("in use by process", second.stderr)
        self.assertFalse(spare.exists())

        self.cluster.stop()
        (data / "topics").rename(data / "elsewhere")
        failed = run([BINARY, *start], check=False)
        self.assertIn("topics is missing", failed.stderr)
        self.assertTrue(spare.exists())


if __name__ == "__main__":
    results.main()
