"""A cluster of an earlier release is upgraded broker by broker under a load: old and new programs work together, the metadata
version rises only when all know it, and then the earlier program is told that it is too old. Before that the way back is open.

    KRONIKA_EARLIER=/path/to/kronika /usr/bin/python3 tests/chaos/test_upgrade.py

Seen to fail: with version-raised-over-old-brokers (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...) the earlier brokers end.
"""

import os
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY, SMALL_JOURNAL
from process import run, wait_for

EARLIER = os.environ.get("KRONIKA_EARLIER", "")
NEWEST = 3  # metadata version


@clients.needs("kcat")
@clients.needs_kafka_python()
@unittest.skipUnless(EARLIER, "KRONIKA_EARLIER names no program of an earlier release")
class Upgrade(ChaosTest):
    SETTINGS = SMALL_JOURNAL
    PARTITIONS = 6
    ENVIRONMENT = {"KRONIKA_BIN": EARLIER}  # noqa: RUF012

    def kronika(self, *words, check=True):
        return run([BINARY, *words, "-b", self.cluster.bootstrap], 60, check)

    def start_with(self, broker, program):
        self.cluster.kill(broker)
        self.cluster.restart(broker, {"KRONIKA_BIN": str(program)})
        self.wait_until_ready(broker)

    def refused(self, *words):
        done = self.kronika(*words, check=False)
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_upgrade(self):
        topic = self.create("upgraded")
        load = self.load(topic, bytes_per_second=500_000)
        wait_for(lambda: len(load.read().acks) > 500, 30, "the load is acknowledged")
        self.start_with(0, BINARY)
        self.wait_in_sync(topic)
        for program in (EARLIER, BINARY):  # the way back is open, and forth again
            self.start_with(0, program)
            self.wait_in_sync(topic)
        earlier = self.cluster.status(0)["metadata_version"]
        self.assertLess(earlier, NEWEST)
        told = self.refused("cluster", "upgrade")
        for broker in (2, 3):
            self.assertIn(f"broker {broker} at", told)
        self.create("meanwhile", 1)
        for broker in (1, 2):
            self.assertEqual(earlier, self.cluster.status(0)["metadata_version"])
            self.start_with(broker, BINARY)
            self.wait_in_sync(topic)
        self.assertIn("kronika cluster upgrade", self.refused("rights", "report"))
        if earlier == 1:
            self.assertIn("kronika cluster upgrade", self.refused("partition", "move", f"{topic}:0", "--to", "3,1"))
        self.assertIn(f"can be raised to {NEWEST}", self.kronika("cluster", "upgrade", "--dry-run").stdout)
        self.kronika("cluster", "upgrade")
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: self.cluster.status(b)["metadata_version"] == NEWEST, 10, "every broker runs the newest")
        self.kronika("partition", "move", f"{topic}:0", "--to", "3,1", "--wait")
        self.kronika("partition", "move", f"{topic}:0", "--to", "1,2,3", "--wait")
        load.finish()
        self.assert_load_is_well(load)
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), "an upgrade")
        self.go_back(2)

    def go_back(self, broker):
        """The earlier program says why it cannot take part, and does no harm."""
        self.cluster.kill(broker)
        self.cluster.restart(broker, {"KRONIKA_BIN": EARLIER}, check=False)
        wait_for(lambda: self.cluster.exit_code(broker) is not None, 20, "the earlier program ends")
        self.assertRegex(self.cluster.log(broker), f"metadata (layout 2|version {NEWEST})")
        self.cluster.restart(broker, {"KRONIKA_BIN": str(BINARY)})
        self.wait_until_ready(broker)


if __name__ == "__main__":
    results.main()
