"""Sixteen idempotent producers with five requests in flight, and every five seconds a partition leader is killed.

The producers and the judge are `kronika verify`, which reads every replica: nothing acknowledged is lost, nothing is there
twice, each producer's order is kept, and no producer ends early.

Seen to fail: with duplicate-appended-twice (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...) every producer ends early.
"""

import re
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients  # noqa: E402
import results  # noqa: E402
from chaos import ChaosTest  # noqa: E402
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL  # noqa: E402
from counters import Counters  # noqa: E402
from process import wait_for  # noqa: E402

SECONDS = 600 if LONG_FORM else 16
KILL_EVERY = 5
PRODUCERS = 16
# Records a second; enough that batches are on their way whenever a leader goes.
RATE = "6000" if LONG_FORM else "40000"
TOLD = re.compile(r"(\d+) records? acknowledged, (\d+) with unknown outcome, (\d+) producers? ended early")


@clients.needs("kcat")
class ManyProducers(ChaosTest):
    SETTINGS = SMALL_JOURNAL
    PARTITIONS = 12

    def test_leaders_killed(self):
        topic, history = self.topic("many"), self.folder / "many.history"
        counters = Counters(self.cluster)
        with subprocess.Popen([BINARY, "verify", "write", "-b", self.cluster.bootstrap, "--topic", topic, "--partitions",
                               str(self.PARTITIONS), "--producers", str(PRODUCERS), "--in-flight", "5", "--rate", RATE,
                               "--seconds", str(SECONDS), "--history", history],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as write:
            self.addCleanup(write.kill)
            wait_for(lambda: history.exists() and self.all_led(topic), 20, "the producers have begun")
            kills = self.kill_leaders(topic, counters, time.monotonic() + SECONDS - KILL_EVERY)
            told, errors = write.communicate(timeout=SECONDS + 90)
        self.assertEqual(0, write.returncode, told + errors)
        acknowledged, unknown, ended = map(int, TOLD.search(told).groups())
        check = subprocess.run([BINARY, "verify", "check", history, "-b", self.cluster.bootstrap], capture_output=True, text=True,
                               timeout=300, check=False)
        duplicates = sum(broker["duplicates"] for broker in counters.totals())
        print(f"{kills} leaders killed, {acknowledged} records acknowledged, {unknown} unknown, {ended} producers ended early, "
              f"{duplicates} retried batches answered from producer state; {check.stdout.strip()}", flush=True)
        self.assertEqual(0, check.returncode, check.stdout + check.stderr)
        self.assertEqual((0, 0), (unknown, ended), errors)
        if duplicates == 0:
            self.skipTest("unknown: no retried batch had to be answered from producer state; all else held")

    def kill_leaders(self, topic, counters, end):
        """Returns how many; each is back before the next is killed."""
        kills, due = 0, time.monotonic() + KILL_EVERY
        while due < end:
            time.sleep(max(0, due - time.monotonic()))  # the pace of the faults
            victim = max(range(self.BROKERS), key=lambda broker: len(self.led_by(topic, broker + 1)))
            counters.note(victim)
            self.cluster.kill(victim)
            kills += 1
            self.cluster.restart(victim)
            self.wait_until_ready(victim)
            self.wait_in_sync(topic)
            due += KILL_EVERY
        return kills


if __name__ == "__main__":
    results.main()
