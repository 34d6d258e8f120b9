"""Power cuts of three brokers with 1,000 busy partitions on limited volumes: every acknowledged record is on every replica.

Cuts land in checkpoints: in turn the first one after a start, and a later one. Before every third cut, 100 further partitions are
saturated with batches of 16 KiB and, without `journal_dir`, the cut waits until these are written once. The volumes of the
`journal_dir` cases have a write cache, on which checkpoints use syncfs.

After a cut, two brokers elect all leaders before the third returns, so what those two have lost stays lost. The same producers run
through all cuts, and `kronika verify` checks their whole history at the end.

Only the long form runs it; it needs root. KRONIKA_TEST_CUTS sets the number of cuts. The cases can run side by side.
"""

import json
import os
import random
import re
import signal
import sys
import tempfile
import time
import unittest
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import power
import results
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, Kronika
from process import Process, wait_for

BROKERS = range(3)
CUTS = int(os.environ.get("KRONIKA_TEST_CUTS", 10 if LONG_FORM else 3))
VOLUME_MIB = 8192
CHECKPOINT_BYTES = 16 << 20  # a quarter of the journal starts a checkpoint, and is released at its end
PATIENCE_S = 180
CHECKPOINTS, REFERENCED = "kronika_checkpoints_total", "kronika_journal_bytes_referenced_total"


class Load:
    """`kronika verify write` at full speed on a new topic. It starts paused."""

    def __init__(self, stack, cluster, partitions, producers, batch_records):
        self.topic, self._partitions = f"busy{partitions}", partitions
        self.history = cluster.dir / self.topic
        self.history.touch()
        cluster.command("topic", "create", self.topic, "-p", str(partitions), "-r", "3", "--timeout-ms", "60000")
        self.process = stack.enter_context(Process(
            [BINARY, "verify", "write", "-b", f"127.0.0.1:{cluster.port(0)}", "--topic", self.topic, "--history", self.history,
             "--rate", 0, "--seconds", 86400, "--delivery-timeout-ms", 3600_000, "--timeout-ms", 60_000, "--producers", producers,
             "--value-bytes", 1024, "--batch-records", batch_records], cluster.dir / f"{self.topic}.log"))
        self.resume()
        self.pause()

    def pause(self):
        self.process.signal(signal.SIGSTOP)

    def resume(self):
        """Returns once every partition has acknowledged another batch."""
        def all_acknowledged():
            assert self.process.running(), self.process.output()
            return len(set(re.findall(rb"\nack \d+ \d+ (\d+) ", self.history.read_bytes()[position:]))) == self._partitions

        position = self.history.stat().st_size
        self.process.signal(signal.SIGCONT)
        wait_for(all_acknowledged, PATIENCE_S, f"every partition of {self.topic} acknowledges", 0.2)


@power.needs_power_cut()
@unittest.skipIf(power.Limits.missing(), power.Limits.missing())
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class BusyPowerCut(unittest.TestCase):
    def metrics(self, name):
        return [self.cluster.metric(broker, name) for broker in BROKERS]

    def wait_for_increase(self, name):
        before = sum(self.metrics(name))
        wait_for(lambda: sum(self.metrics(name)) > before, PATIENCE_S, f"{name} increases", 0.2)

    def in_checkpoint(self):
        return sum(unreleased > CHECKPOINT_BYTES for unreleased in self.metrics("kronika_journal_bytes_unreleased"))

    def wait_in_sync(self, loads, brokers):
        def in_sync(topic):
            done = self.cluster.command("topic", "describe", topic, "--format", "json", check=False)
            return done.returncode == 0 and all(each["leader"] in ids and set(each["isr"]) >= ids
                                                for each in json.loads(done.stdout)["partitions"])

        ids = {broker + 1 for broker in brokers}
        wait_for(lambda: all(in_sync(load.topic) for load in loads), PATIENCE_S, f"brokers {ids} lead all partitions and are in sync", 0.3)

    def approach_cut(self, number, busy, saturating, journal_volume):
        """Waits for the moment of the cut, and describes it."""
        if number % 3 == 1:
            self.wait_for_increase(CHECKPOINTS)
        if number % 3 == 2:
            saturating.resume()
            if not journal_volume:  # otherwise each device writes a byte only once anyway
                busy.pause()  # so that bandwidth is the limit, not operations
                self.wait_for_increase(REFERENCED)
                busy.process.signal(signal.SIGCONT)
                self.wait_for_increase(REFERENCED)
                return "while batches were written once"
        wait_for(self.in_checkpoint, PATIENCE_S, "a checkpoint begins", 0.2)
        time.sleep(random.uniform(0.1, 3))  # spreads the cuts over the steps of a checkpoint
        return f"with {wait_for(self.in_checkpoint, PATIENCE_S, 'a checkpoint runs', 0.2)} of 3 brokers in a checkpoint"

    def cut_repeatedly(self, stack, volumes, limits, journal_volume):
        self.cluster.start()
        loads = busy, saturating = Load(stack, self.cluster, 1000, 2, 4), Load(stack, self.cluster, 100, 8, 15)
        for number in range(CUTS):
            begin = time.monotonic()
            limits.apply_to(map(self.cluster.pid, BROKERS))
            busy.resume()
            moment = self.approach_cut(number, busy, saturating, journal_volume)
            power.cut_volumes(self.cluster, volumes)
            cut = time.monotonic()
            self.assert_nothing_is_fenced()
            for load in loads:
                load.pause()
            self.wait_in_sync(loads, self.cluster.restart_all_but((number + number // 3) % 3))
            self.cluster.start()
            self.wait_in_sync(loads, BROKERS)
            print(f"cut {number + 1} after {cut - begin:.0f} s, {moment}; in sync {time.monotonic() - cut:.0f} s later", flush=True)
        for load in loads:
            load.process.signal(signal.SIGKILL)
            done = self.cluster.command("verify", "check", load.history, seconds=600)
            self.assertIn(": right", done.stdout)
            print(f"{load.topic}: {done.stdout.splitlines()[0]}", flush=True)
        self.assert_nothing_is_fenced()

    def assert_nothing_is_fenced(self):
        """A fenced replica is rebuilt from the others, which would hide its damage."""
        self.assertEqual([], [line for broker in BROKERS for line in self.cluster.log(broker).splitlines() if "is fenced" in line])

    def assert_a_cut_loses_unsynced_writes(self, volume):
        probe = volume.point / "probe"
        with probe.open("wb", buffering=0) as file:
            file.write(b"old")
            os.fsync(file.fileno())
            os.pwrite(file.fileno(), b"new", 0)
        volume.power_off()
        volume.power_on()
        self.assertEqual(b"old", probe.read_bytes())
        probe.unlink()

    def cuts(self, file_system, journal_volume=False):
        with ExitStack() as stack:  # unlike unittest's cleanups, it also runs after an interrupt
            self.cluster = Kronika(len(BROKERS), SMALL_JOURNAL, stack.enter_context(tempfile.TemporaryDirectory(prefix="kronika-test-")))
            volumes = power.mount_volumes(stack, self.cluster, VOLUME_MIB, journal_volume, file_system=file_system,
                                          write_cache=journal_volume)
            self.assert_a_cut_loses_unsynced_writes(volumes[0])
            limits = power.Limits(stack, volumes)
            stack.callback(power.kill_brokers, self.cluster)
            try:
                self.cut_repeatedly(stack, volumes, limits, journal_volume)
            except Exception:
                print(self.cluster.logs(), flush=True)
                raise

    def test_ext4(self):
        self.cuts("ext4")

    def test_ext4_with_journal_dir(self):
        self.cuts("ext4", journal_volume=True)

    @power.needs_power_cut("xfs")
    def test_xfs(self):
        self.cuts("xfs")

    @power.needs_power_cut("xfs")
    def test_xfs_with_journal_dir(self):
        self.cuts("xfs", journal_volume=True)


if __name__ == "__main__":
    power.in_own_mounts()
    power.clean_up_on_signals()
    results.main()
