"""Brokers leave while producers run, by `kronika broker drain` and `decommission`. One is drained, stopped, started again and taken
back; another one is taken out while the controller is killed: `kronika verify` finds nothing wrong in any replica, nothing of the
partitions is left on the old disk, and neither that broker nor an older copy of its directory is let in again.

Long form: 100 partitions of 10 MiB and more leave under 2 MB/s within 300 s, a broker killed in the middle.

Seen to fail: with drained-broker-leads-on (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...) the drained broker leads on.
"""

import json
import re
import shutil
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL
from process import Process, run, wait_for

SECONDS_MAX = 300
MEBIBYTES = 10  # of each partition in the long form, before the broker leaves
DRAINED, LEAVES = 1, 3  # as deploy/cluster.sh numbers them; their ids are one higher
MOVE_RATE = "leader.replication.throttled.rate"
GONE = "broker 4 was decommissioned: switch it off"


@clients.needs("kcat")
class Leave(ChaosTest):
    BROKERS = 4
    SETTINGS: ClassVar = {**({"disk_reserve_bytes": "0"} if LONG_FORM else SMALL_JOURNAL),
                          "broker_defaults": "{leader.imbalance.check.interval.seconds: 2}"}
    PARTITIONS = 100 if LONG_FORM else 8

    def kronika(self, *words, check=True):
        return run([BINARY, *words], SECONDS_MAX + 60, check)

    def client(self, *words, check=True):
        return self.kronika(*words, "-b", self.cluster.bootstrap, check=check)

    def admin(self, broker):
        return "--admin", f"127.0.0.1:{self.cluster.port(broker) + 552}"

    def folders(self, broker):
        """What lies of partitions on a broker's disk, also under the names of what is put aside."""
        return sorted(path.name for path in (self.cluster.data(broker) / "topics").glob("*"))

    def fill(self, topic):
        """So much that each partition has its mebibytes; partitions take turns."""
        def size(broker):
            return sum(path.stat().st_size for path in (self.cluster.data(broker) / "topics").glob(f"{topic}-*/*.log"))
        self.client("topic", "create", topic, "-p", str(self.PARTITIONS), "-r", "3")
        while sum(map(size, range(self.BROKERS))) < 3 * self.PARTITIONS * MEBIBYTES * 2**20:
            self.client("bench", "produce", "--topic", topic, "--seconds", "10", "--value-bytes", "8192")

    def test_brokers_leave_under_load(self):
        topic, history = self.topic("left"), self.folder / "leave.history"
        if LONG_FORM:
            self.fill(self.topic("filled"))
        write = Process([BINARY, "verify", "write", "--topic", topic, "--partitions", str(self.PARTITIONS), "--rate", "2000",
                         "--value-bytes", "1024", "--seconds", str(SECONDS_MAX if LONG_FORM else 30), "--history", history, "-b",
                         self.cluster.bootstrap], self.folder / "write")
        self.addCleanup(write.stop)
        wait_for(lambda: history.exists() and self.all_led(topic), 20, "the producers have begun")
        self.drain_and_take_back(topic)
        copy = self.copy_of(LEAVES)
        self.refuse()
        self.take_out()
        self.assertEqual(0, write.wait(SECONDS_MAX + 90), write.output())
        check = self.client("verify", "check", history, check=False)
        print(re.sub(r"\s+", " ", check.stdout), flush=True)
        self.assertEqual(0, check.returncode, check.stdout + check.stderr)
        health = self.client("cluster", "health", "--expect-brokers", "3", check=False)
        self.assertEqual(0, health.returncode, health.stdout)
        self.stay_out(copy)

    def drain_and_take_back(self, topic):
        node = DRAINED + 1
        drained = self.kronika("broker", "drain", str(node), *self.admin(0))
        self.assertIn("leads no partitions and can be stopped", drained.stdout)
        self.assertEqual([], self.led_by(topic, node, DRAINED))
        self.assertNotEqual(node, self.controller(DRAINED))
        elected = self.client("cluster", "elect-leaders", "--topic", topic, check=False)
        self.assertIn("broker 2 is drained; `kronika broker undrain 2` returns it to service", elected.stdout)
        self.cluster.restart(DRAINED)
        self.wait_until_ready(DRAINED)
        wait_for(lambda: self.replicas_in_sync(topic), 30, "it replicates again")
        with self.assertRaises(AssertionError, msg="it stays drained, and leaders would be back by now"):
            wait_for(lambda: self.led_by(topic, node, DRAINED), 4, "leaders return to it")
        self.kronika("broker", "undrain", str(node), *self.admin(DRAINED))
        wait_for(lambda: self.led_by(topic, node), 20, "leaders return to it")

    def replicas_in_sync(self, topic):
        return all(len(in_sync) == 3 for _, _, in_sync in self.partitions(topic))

    def copy_of(self, broker):
        """Its directory as a snapshot of the running broker has it."""
        copy = self.folder / "copy"
        self.cluster.pause(broker)
        shutil.copytree(self.cluster.data(broker), copy)
        self.cluster.resume(broker)
        self.wait_until_ready(broker)
        return copy

    def refuse(self):
        """What cannot leave is named before anything moves."""
        name = self.topic("wide")
        self.client("topic", "create", name, "-p", "1", "-r", "4")
        refused = self.kronika("broker", "decommission", "4", *self.admin(0), check=False)
        self.assertEqual(1, refused.returncode)
        self.assertIn(f"too few for the replicas of {name}-0 (4)", refused.stderr)
        way_out = re.search(r"`kronika (partition move \S+ --to \S+)`", refused.stderr).group(1)
        self.client(*way_out.split(), "--wait")
        self.client("topic", "delete", name)

    def take_out(self):
        # Else the broker could be gone before it is taken back, or before the controller is killed.
        self.client("config", "set", f"{MOVE_RATE}=1000")
        self.kronika("broker", "decommission", "4", "--no-wait", *self.admin(0))
        self.assertEqual("leaving", self.set_aside(0)[4])
        self.assertIn("has left the broker, use `kronika partition move`", self.kronika("broker", "undrain", "4", *self.admin(0)).stdout)
        self.assertEqual({}, self.set_aside(0), "taken back")
        began = time.monotonic()
        leave = Process([BINARY, "broker", "decommission", "4", *self.admin(0)], self.folder / "decommission")
        self.addCleanup(leave.stop)
        wait_for(lambda: self.set_aside(0).get(4) == "leaving" and self.controller(0) in (1, 2, 3), 20, "the broker leaves")
        victim = self.controller(0) - 1
        self.cluster.kill(victim)
        other = (victim + 1) % 3
        again = Process([BINARY, "broker", "decommission", "4", *self.admin(other)], self.folder / "again")
        self.addCleanup(again.stop)
        wait_for(lambda: self.controller(other) not in (0, -1, victim + 1), 20, "another broker is the controller")
        # A partition may be on its way there, and there is no other broker for it.
        self.cluster.restart(victim)
        self.assertEqual("leaving", self.set_aside(other)[4])
        self.client("config", "set", f"--reset={MOVE_RATE}")
        self.assertEqual(0, again.wait(SECONDS_MAX), again.output())
        self.assertIn("broker 4 is decommissioned", again.output())
        self.assertEqual(0, leave.wait(SECONDS_MAX), leave.output())
        seconds = time.monotonic() - began
        print(f"a broker left within {seconds:.1f} s, the controller killed meanwhile", flush=True)
        self.assertLess(seconds, SECONDS_MAX)
        self.assertIn("broker 4 is decommissioned", leave.output())
        self.assertEqual("gone", self.set_aside(0)[4])

    def set_aside(self, broker):
        return {each["id"]: each["state"] for each in self.cluster.status(broker)["set_aside"]}

    def stay_out(self, copy):
        wait_for(lambda: self.cluster.status(LEAVES)["broker"]["state"] == "decommissioned", 20, "it knows its end")
        with self.assertRaisesRegex(OSError, "503") as refusal:
            self.cluster.get(LEAVES, "/readyz")
        self.assertIn(GONE, refusal.exception.read().decode())
        self.assertIn(GONE, self.cluster.log(LEAVES))
        wait_for(lambda: self.folders(LEAVES) == [], 20, "nothing of the partitions is left on its disk")
        self.assertEqual([], json.loads(self.cluster.get(0, "/v1/status?only=peers"))["peers"][2:], "nobody looks for it")
        for directory in (None, copy):
            if directory:
                shutil.rmtree(self.cluster.data(LEAVES))
                shutil.copytree(directory, self.cluster.data(LEAVES))
            self.cluster.restart(LEAVES, check=False)
            wait_for(lambda: self.cluster.exit_code(LEAVES) is not None, 20, "it is not let in again, and ends")
            self.assertEqual(3, self.cluster.exit_code(LEAVES))
            self.assertIn(GONE, self.cluster.log(LEAVES))
        self.cluster.start()  # without it


if __name__ == "__main__":
    results.main()
