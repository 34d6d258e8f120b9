"""A recovery keeps the files that it cannot use, and groups skip no new record after it. A rename stands for a mount."""

import json
import re
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from cluster import BINARY, SMALL_JOURNAL, Kronika
from further_dirs import KronikaWithDirs
from process import run, wait_for

SETTINGS = SMALL_JOURNAL | {"disk_reserve_bytes": "8MiB", "broker_defaults":
                            "{offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0}"}


def values(word, count):
    return [f"{word}-{i:03}" for i in range(count)]


@unittest.skipIf(Kronika.missing(), Kronika.missing())
@clients.needs("kcat")
class Salvage(unittest.TestCase):
    """Partition 0 or 1 of `orders` is on each of two disks, with 100 records. `self.lost` is that on the second."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = KronikaWithDirs(1, SETTINGS, self.folder)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.bootstrap, self.disk = f"127.0.0.1:{self.cluster.port(0)}", self.cluster.data_dir(0, 1)
        self.cluster.command("topic", "create", "orders", "-p", "2")
        for partition in (0, 1):
            self.write(partition, values("old", 100))
        self.cluster.command("group", "reset-offsets", "billing", "--topic", "orders", "--to-offset", "100")
        self.cluster.command("group", "reset-offsets", "workers", "--share", "--topic", "orders", "--to-offset", "100")
        self.cluster.stop()
        (self.replica,) = self.disk.glob("topics/orders-*")
        self.lost = int(self.replica.name[-1])

    def write(self, partition, records):
        clients.kcat(self.bootstrap, "-P", "-t", "orders", "-p", str(partition), stdin="".join(f"{each}\n" for each in records))

    def read_as(self, group):
        return clients.kcat(self.bootstrap, "-G", group, "-e", "-q", "orders").split()

    def positions(self, group, field):
        described = json.loads(self.cluster.command("group", "describe", group, "--format", "json").stdout)
        return {each["partition"]: each[field] for each in described["partitions"]}

    def recover(self, *words, check=True):
        return run([BINARY, "cluster", "recover", "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}", *words], 60, check,
                   stdin="recover\n")

    def await_plan(self, text):
        wait_for(lambda: text in self.recover("--dry-run", check=False).stdout, 30, f"the plan has '{text}'", 0.1)

    def await_ready(self):
        wait_for(lambda: self.cluster.ready(0), 30, "the broker is ready")

    def salvaged(self):
        segments = b"".join(path.read_bytes() for path in self.disk.glob(f"topics/{self.replica.name}.*-salvage/*.log"))
        return [each.decode() for each in re.findall(rb"old-\d{3}", segments)]

    def test_an_unmounted_disk_is_abandoned_only_by_name_and_keeps_its_records(self):
        self.disk.rename(self.folder / "unmounted")
        self.cluster.restart(0)
        self.await_plan(f"1:{self.disk}")
        refused = self.recover(check=False)
        self.assertEqual(1, refused.returncode)
        self.assertIn(f"--abandon-dir 1:{self.disk}", refused.stderr)
        self.assertEqual(1, self.cluster.status(0)["generation"])
        self.assertEqual(1, self.recover("--dry-run", "--abandon-dir", f"1:{self.disk}2", check=False).returncode)
        self.recover("--abandon-dir", f"1:{self.disk}/")
        self.await_ready()
        self.write(self.lost, values("new", 150))
        self.cluster.stop()
        (self.folder / "unmounted").rename(self.disk)
        self.cluster.start()
        self.assertEqual(values("old", 100), self.salvaged())
        self.assertIn("old-099", run([BINARY, "dump", "log", "--records", next(self.disk.glob("topics/*-salvage"))]).stdout)
        self.assertEqual({self.lost: 0, 1 - self.lost: 100}, self.positions("workers", "start_offset"))
        self.assertEqual(values("new", 150), self.read_as("billing"))
        self.assertEqual({self.lost: 150, 1 - self.lost: 100}, self.positions("billing", "committed_offset"))

    def test_a_corrupt_replica_is_moved_aside_and_surviving_records_can_be_committed(self):
        (segment,) = self.replica.glob("*.log")
        segment.write_bytes(segment.read_bytes()[:-2])
        self.cluster.start()
        self.cluster.command("topic", "produce", "orders", "--partition", str(self.lost), "--timeout-ms", "500",
                             stdin=f"{'x' * 99_999}\n" * 20, check=False)  # enough to be written to the segment at once
        wait_for(lambda: "this replica is fenced" in self.cluster.log(0), 30, "the write has found the damage")
        self.cluster.stop()
        run([BINARY, "cluster", "hold", "--config", self.cluster.config(0)])  # so that the other partition is in doubt
        self.cluster.restart(0)
        self.await_plan("1 lost")
        self.recover()
        self.await_ready()
        self.assertEqual(values("old", 99), self.salvaged()[:99])
        self.cluster.command("group", "reset-offsets", "audit", "--topic", "orders", "--to-earliest")
        self.assertEqual(values("old", 100), self.read_as("audit"))
        self.assertEqual(100, self.positions("audit", "committed_offset")[1 - self.lost])


if __name__ == "__main__":
    results.main()
