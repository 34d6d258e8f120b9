"""Power cuts of three saturated brokers on ext4 and XFS, while segments roll and checkpoints run: `kronika verify` finds nothing wrong.

After each cut one broker stays away until the other two have shown every acknowledged record. Then all three replicas are read, also
those of the round before, whose records have left the journal by then. Only the long form runs it; it needs root, for loop devices.
"""

import random
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import power
import results
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, TEST_BUILD, Kronika
from process import Process, wait_for

BROKERS = 3
CUTS = 20 if LONG_FORM else 1
DISK_MIB = 2048
# Batches of 150 KiB before a cut: more than the journal holds. One of them passes the journal, two are written once.
BATCHES_MIN, BATCHES_MAX = 700, 1100


@power.needs_power_cut()
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class SaturatedPowerCut(unittest.TestCase):
    def found(self, file_system, environment=None):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Kronika(BROKERS, SMALL_JOURNAL, self.folder, environment)
        self.disks = power.start_on_own_disks(self, self.cluster, self.folder, DISK_MIB, file_system)

    def cut_under_load(self, topic, batches, written_once=True):
        self.cluster.command("topic", "create", topic, "-p", "6", "-r", str(BROKERS), "--config", f"segment.bytes={12 << 20}")
        history = self.folder / topic
        with Process([BINARY, "verify", "write", "-b", f"127.0.0.1:{self.cluster.port(0)}", "--topic", topic, "--rate", 0, "--seconds", 600,
                      "--value-bytes", 1024, "--batch-records", 150, "--history", history], self.folder / "write.log") as write:
            wait_for(lambda: history.exists() and history.read_text().count("\nack ") > batches, 120, f"{batches} batches are acknowledged")
            if written_once:
                wait_for(lambda: self.cluster.metric(0, "kronika_journal_bytes_referenced_total"), 30, "batches are written once")
            self.assertTrue(write.running(), write.output())
            self.disks.cut([self.cluster.pid(i) for i in range(BROKERS)], write.stop)

    def start_all_but(self, absent):
        others = self.cluster.restart_all_but(absent)
        wait_for(lambda: all(map(self.cluster.ready, others)), 60, "two brokers are ready")

    def check(self, topic, *options):
        done = self.cluster.command("verify", "check", self.folder / topic, *options, seconds=120, check=False)
        return done.stdout + done.stderr

    def cuts(self, file_system):
        self.found(file_system)
        for number in range(CUTS):
            topic, before = f"cut-{number}", f"cut-{number - 1}"
            self.cut_under_load(topic, random.Random(number).randint(BATCHES_MIN, BATCHES_MAX))
            self.start_all_but(number % BROKERS)
            self.assertIn(": right", self.check(topic, "--leaders-only"))
            self.cluster.start()
            for broker in range(BROKERS):
                self.assertNotIn("is fenced", self.cluster.log(broker))
            verdict = self.check(topic)
            self.assertIn(": right", verdict)
            print(f"{file_system}: {verdict.splitlines()[0]}", flush=True)
            if number > 0:
                self.assertIn(": right", self.check(before))
                self.cluster.command("topic", "delete", before, "--now")

    def test_ext4(self):
        self.cuts("ext4")

    @power.needs_power_cut("xfs")
    def test_xfs(self):
        self.cuts("xfs")

    def test_an_early_acknowledgement_is_found_on_ext4(self):
        self.an_early_acknowledgement("ext4")

    @power.needs_power_cut("xfs")
    def test_an_early_acknowledgement_is_found_on_xfs(self):
        self.an_early_acknowledgement("xfs")

    def an_early_acknowledgement(self, file_system):
        if not TEST_BUILD.exists():
            self.skipTest("build/dev/kronika is not built: only test builds have planted bugs")
        self.found(file_system, {"KRONIKA_BIN": str(TEST_BUILD), "KRONIKA_PLANTED": "journal-ack-before-sync",
                                 "KRONIKA_FAULTS": "write_delay_ms=300,path=journal"})
        self.cut_under_load("planted", 40, written_once=False)
        self.cluster.environment = {}
        self.start_all_but(0)
        self.assertRegex(self.check("planted", "--leaders-only", "--settle-seconds", "3"), r"\d+ lost.*: WRONG")


if __name__ == "__main__":
    power.in_own_mounts()
    results.main()
