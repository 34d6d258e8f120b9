"""Signals that say nothing of an end: SIGHUP makes a broker open its log file again, as logrotate's postrotate asks for it; SIGUSR1
and SIGUSR2 do nothing.

Seen to fail with a Signals that watches SIGTERM and SIGINT alone: each of the three ends the broker.
"""

import os
import signal
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from cluster import ClusterTest
from process import wait_for


@clients.needs("kcat")
class Signals(ClusterTest):
    """One broker, with a log file in a folder of its own."""

    BROKERS = 1

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.log = Path(folder.name) / "kronika.log"
        cls.SETTINGS = {"log_file": cls.log}
        super().setUpClass()

    def test_the_log_is_rotated(self):
        pid = self.cluster.pid(0)
        self.assertIn("listening for clients", self.log.read_text())
        self.assertEqual("", self.cluster.log(0), "nothing else goes to standard error")
        for number in (signal.SIGUSR1, signal.SIGUSR2):
            os.kill(pid, number)
        for round_number in range(2):
            aside = self.log.with_suffix(f".{round_number}")
            self.log.rename(aside)
            os.kill(pid, signal.SIGHUP)
            wait_for(lambda: self.log.exists() and "reopened the log file" in self.log.read_text(), 10, "there is a new log file")
        self.assertIn("127.0.0.1", clients.kcat(self.cluster.bootstrap, "-L"))
        self.assertEqual(pid, self.cluster.pid(0))
        self.cluster.stop()
        self.assertIn("stopped", self.log.read_text())
        self.assertEqual(0, self.cluster.exit_code(0))


if __name__ == "__main__":
    results.main()
