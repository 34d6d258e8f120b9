"""A disk that is really full: the broker waits or ends cleanly, nothing acknowledged is lost, and with room again everything goes on.
As root, on a small tmpfs in place of one broker's data directory; else skipped.

disk_reserve_bytes is 0 here, so that nothing stands before ENOSPC; tests/clients/test_settings.py shows the reserve.
"""

import errno
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients  # noqa: E402
import results  # noqa: E402
from chaos import ChaosTest  # noqa: E402
from cluster import LONG_FORM, NO_SHARDS, SMALL_JOURNAL, Kronika, repeats  # noqa: E402
from process import run, wait_for

DISK_BYTES = 640 * 2**20
CLEAN_EXIT_CODES = (None, 1)  # it goes on, or it ends so that it is restarted


@clients.needs("kcat", "mount")
@clients.needs_kafka_python()
class SmallDiskTest(ChaosTest):
    SETTINGS = SMALL_JOURNAL | NO_SHARDS | {"journal_io": "thread"}
    PARTITIONS = 6
    VICTIM = 2

    @classmethod
    def setUpClass(cls):
        if os.getuid() != 0:
            raise cls.skipTest(cls(), "only root can mount a small tmpfs")
        super().setUpClass()

    def move_to_a_small_disk(self):
        data = self.cluster.data(self.VICTIM)
        self.cluster.kill(self.VICTIM)
        kept = data.with_name("kept")
        data.rename(kept)
        data.mkdir()
        done = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", data], capture_output=True, text=True,
                              check=False)
        if done.returncode != 0:
            self.skipTest(f"tmpfs cannot be mounted here: {done.stderr.strip()}")
        self.addClassCleanup(subprocess.run, ["umount", "-l", str(data)], check=False)
        shutil.copytree(kept, data, dirs_exist_ok=True)
        self.cluster.restart(self.VICTIM)

    def free(self):
        return shutil.disk_usage(self.cluster.data(self.VICTIM)).free

    def produce(self, topic, megabytes):
        clients.kcat(self.at(0), "-P", "-t", topic, stdin=f"{'x' * 99_999}\n" * 10 * megabytes)

    def take_the_last_byte(self):
        with self.assertRaises(OSError), (self.cluster.data(self.VICTIM) / "filler").open("ab", buffering=0) as file:
            while True:
                file.write(bytes(2**20))

    def logs(self, topic):
        return list(self.cluster.data(self.VICTIM).glob(f"topics/{topic}-0/*.log"))


class FullDisk(SmallDiskTest):
    def fill_nearly(self, ballast):
        """In steps, since the broker takes room meanwhile."""
        with ballast.open("wb") as file:
            try:
                while self.free() > 32 * 2**20:
                    os.posix_fallocate(file.fileno(), ballast.stat().st_size, 4 * 2**20)
            except OSError as error:
                self.assertEqual(errno.ENOSPC, error.errno)

    def still(self):
        """What the victim did of itself; a broker that ends says why."""
        code = self.cluster.exit_code(self.VICTIM)
        self.assertIn(code, CLEAN_EXIT_CODES, self.cluster.log(self.VICTIM)[-2000:])
        if code is not None:
            self.assertRegex(self.cluster.log(self.VICTIM).splitlines()[-1], "this broker stops: ")
        return "goes on" if code is None else f"ended with exit code {code}"

    def test_a_full_disk(self):
        self.move_to_a_small_disk()
        self.wait_until_ready(self.VICTIM)
        topic = self.create("full")  # a third of it is led from the small disk
        self.assertTrue(self.led_by(topic, self.VICTIM + 1))
        load = self.load(topic, bytes_per_second=6_000_000, record_bytes=4096)
        wait_for(lambda: len(load.read().acks) > 1000, 30, "the load is acknowledged")
        ballast = self.cluster.data(self.VICTIM) / "ballast"
        self.fill_nearly(ballast)
        wait_for(lambda: self.free() < 2**20 or self.cluster.exit_code(self.VICTIM) is not None, 60, "the disk is full")
        before, begin, led = len(load.read().acks), time.monotonic(), self.led_by(topic, self.VICTIM + 1, 0)
        # The others hold a majority: they go on, whatever the full one does.
        wait_for(lambda: len(load.read().acks) > before + 5000, 60, "the others acknowledge on")
        print(f"with a full disk: broker {self.VICTIM}, which led {led}, {self.still()}; {len(load.acks) - before} records acknowledged in "
              f"{time.monotonic() - begin:.1f} s", flush=True)
        wait_for(lambda: not self.led_by(topic, self.VICTIM + 1, 0), 30, "the full broker has handed its partitions over")
        acks = list(load.acks)
        load.process.signal(signal.SIGSTOP)  # until it is finished: during a slow reading the topic would outgrow the small disk
        self.assert_everything_is_there(load, acks, [i for i in range(self.BROKERS) if i != self.VICTIM], "with a full disk")
        ballast.unlink()
        load.finish()
        self.assert_load_is_well(load)
        told = [line for line in self.cluster.log(self.VICTIM).splitlines() if " info " not in line]
        print(f"with room again: broker {self.VICTIM} {self.still()}: {told[-1:]}", flush=True)
        self.cluster.start()  # if it ended
        self.wait_in_sync(topic, 60)
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), "with room again")


class NoRoomForASnapshot(SmallDiskTest):
    def test_it_waits_until_a_trim_has_freed_the_old_records(self):
        self.move_to_a_small_disk()
        self.wait_until_ready(self.VICTIM)
        topic = self.create("behind", 1, **{"segment.bytes": str(4 * 2**20)})
        self.produce(topic, 48)
        wait_for(lambda: len(self.logs(topic)) > 10, 60, "the follower has written its segments")
        self.cluster.kill(self.VICTIM)
        with (self.cluster.data(self.VICTIM) / "ballast").open("wb") as ballast:
            os.posix_fallocate(ballast.fileno(), 0, self.free() - 40 * 2**20)
        self.produce(topic, 50)
        self.cluster.stop()  # after which the leader has no entries to send
        self.cluster.start()
        wait_for(lambda: 'kronika_health_warning{kind="snapshot_lacks_room"} 1' in self.cluster.get(self.VICTIM, "/metrics"), 60,
                 "health warns")
        self.assertGreater(self.free(), 20 * 2**20)
        self.cluster.command("topic", "trim", topic, "--before", "480")
        wait_for(lambda: self.all_have_applied(topic), 60, "the follower catches up")


@repeats("ReplicaLogTest.OnlyAnExhaustedDiskLosesDeletedSegmentsWithoutAManifest")
class FullFollower(SmallDiskTest):
    def test_a_trim_frees_it_though_its_journal_is_full_too(self):
        self.move_to_a_small_disk()
        self.wait_until_ready(self.VICTIM)
        topic = self.create("trimmed", 1, **{"segment.bytes": str(4 * 2**20)})
        self.produce(topic, 40)
        wait_for(lambda: len(self.logs(topic)) > 8, 60, "the follower has written its segments")
        pid = self.cluster.pid(self.VICTIM)
        self.take_the_last_byte()
        wait_for(lambda: not self.led_by(topic, self.VICTIM + 1, 0), 30, "another broker leads")
        self.produce(topic, 100)
        self.take_the_last_byte()
        self.cluster.command("topic", "trim", topic, "--before", "end")
        self.produce(topic, 1)
        # A snapshot that began before the trim fills the disk again, and times out after a minute.
        wait_for(lambda: [int(log.stem) for log in self.logs(topic)] == [1400], 180, "the follower has the new records and no others")
        self.wait_in_sync(topic, 60)
        self.assertEqual(pid, self.cluster.pid(self.VICTIM))
        self.assertNotRegex(self.cluster.log(self.VICTIM), "damaged|corrupt")


@repeats("EarlyRemoval.PunchesAHoleInTheOnlySegmentOnceAllOfItIsDeleted")
class FullWithOneSegment(SmallDiskTest):
    def test_a_trim_frees_the_segment_that_the_stored_manifest_ends_with(self):
        self.move_to_a_small_disk()
        self.wait_until_ready(self.VICTIM)
        topic = self.create("single", 1)
        self.produce(topic, 40)
        self.checkpoint(topic)
        [segment] = self.logs(topic)
        pid = self.cluster.pid(self.VICTIM)
        self.take_the_last_byte()
        wait_for(lambda: not self.led_by(topic, self.VICTIM + 1, 0), 30, "another broker leads")
        self.take_the_last_byte()
        self.produce(topic, 2)  # this write waits for disk space, and so does every later manifest
        self.cluster.command("topic", "trim", topic, "--before", "end")
        wait_for(lambda: not segment.exists(), 60, "the deleted segment is removed")
        self.assertIn("too full to record a deletion", self.cluster.log(self.VICTIM))
        self.produce(topic, 1)
        self.wait_in_sync(topic, 60)
        self.assertEqual(pid, self.cluster.pid(self.VICTIM))
        self.assertNotRegex(self.cluster.log(self.VICTIM), "damaged|corrupt")


@unittest.skipUnless(LONG_FORM, "only in the long form")
@unittest.skipUnless(shutil.which("mkfs.btrfs") and shutil.which("lsattr"), "needs btrfs-progs and e2fsprogs")
class FullBtrfs(unittest.TestCase):
    RESERVED_BYTES = 16 * 2**20

    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Kronika(1, SMALL_JOURNAL | NO_SHARDS | {"disk_reserve_bytes": 8 * self.RESERVED_BYTES}, folder / "cluster")
        self.cluster.found()
        self.data, image = self.cluster.data(0), folder / "image"
        kept = self.data.rename(folder / "kept")
        self.data.mkdir()
        image.touch()
        os.truncate(image, DISK_BYTES)
        run(["mkfs.btrfs", image])
        mounted = run(["mount", "-o", "loop,compress=zstd:1", image, self.data], check=False)
        if mounted.returncode != 0:
            self.skipTest(f"btrfs cannot be mounted here: {mounted.stderr.strip()}")
        self.addCleanup(run, ["umount", self.data])
        self.addCleanup(self.cluster.stop)
        shutil.copytree(kept, self.data, dirs_exist_ok=True)
        self.cluster.start()

    def fill(self):
        """Returns how many bytes fitted."""
        descriptor, name = tempfile.mkstemp(dir=self.data)
        with self.assertRaises(OSError), open(descriptor, "wb", buffering=0) as file:
            while True:
                file.write(os.urandom(2**16))
        run(["sync", "-f", self.data])
        return Path(name).stat().st_size

    def test_a_copied_journal_takes_writes_on_a_full_disk(self):
        reserved = self.data / "room.reserved"
        self.cluster.command("topic", "create", "orders")
        self.cluster.command("topic", "produce", "orders", stdin="first\n")
        wait_for(reserved.exists, 30, "room is reserved")
        self.cluster.kill(0)
        for file in self.cluster.journal_files(0):
            self.assertIn("C", run(["lsattr", file]).stdout.split()[0])
            content = file.read_bytes()
            file.unlink()
            file.write_bytes(content)
        self.cluster.restart(0)
        self.cluster.pause(0)
        self.fill()
        self.cluster.resume(0)
        wait_for(lambda: reserved.stat().st_size < self.RESERVED_BYTES, 30, "the reserved room is given back")
        self.assertGreater(self.fill(), self.RESERVED_BYTES / 4)
        for limit in range(10**6, 10**6 + 5):
            self.fill()
            self.cluster.command("topic", "alter", "orders", "-c", f"retention.bytes={limit}")
        self.assertIn("first", self.cluster.command("topic", "consume", "orders").stdout)


if __name__ == "__main__":
    results.main()
