"""Large batches reach the disk once, and are all there after kills and for a broker that was away (decision 0043)."""

import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, SMALL_JOURNAL, Kronika
from process import Process, wait_for

BROKERS = 3
MIB = 1 << 20


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class WriteOnce(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Kronika(BROKERS, SMALL_JOURNAL, self.folder)
        self.addCleanup(self.cluster.stop)
        self.start()

    def start(self):
        self.cluster.start()
        for broker in range(BROKERS):
            self.assertNotIn("is fenced", self.cluster.log(broker))

    def await_references(self, broker, more):
        """Returns how many bytes the journal got meanwhile."""
        def count(what):
            return self.cluster.metric(broker, f"kronika_journal_bytes_{what}_total")

        referenced, written = count("referenced"), count("written")
        wait_for(lambda: count("referenced") >= referenced + more, 60, f"broker {broker + 1} has written {more} bytes once")
        return count("written") - written

    def test_through_an_absence_and_a_kill_of_all(self):
        self.cluster.command("topic", "create", "large", "-p", "2", "-r", str(BROKERS))
        history = self.folder / "history"
        with Process([BINARY, "verify", "write", "-b", f"127.0.0.1:{self.cluster.port(0)}", "--topic", "large", "--rate", 100,
                      "--seconds", 600, "--value-bytes", 300_000, "--batch-records", 1, "--history", history], self.folder / "write.log"):
            self.await_references(0, 4 * MIB)
            to_journal = self.await_references(0, 24 * MIB)
            if self.cluster.metric(0, "kronika_journal_segment_timeouts_total") == 0:
                self.assertLess(to_journal, 8 * MIB)
            else:
                print("a segment took over a second, so the bytes in the journal are not checked", flush=True)
            self.cluster.kill(2)
            self.await_references(0, 8 * MIB)
            self.start()
            self.await_references(2, 8 * MIB)
            for broker in range(BROKERS):
                self.cluster.kill(broker)
        self.start()
        self.assertIn(": right", self.cluster.command("verify", "check", history, seconds=120).stdout)


if __name__ == "__main__":
    results.main()
