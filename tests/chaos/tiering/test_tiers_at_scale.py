"""Tiered storage with much time or many bytes: ten minutes without the store, a move with 10 GiB in the bucket, and disks that are
much smaller than their topic. KRONIKA_TEST_FORM=long gives those sizes; without it they are a tenth.
"""

import json
import os
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, LONG_FORM, SANITIZED
from process import Process, run, wait_for
from prometheus import Prometheus, needs_prometheus
from tiered_cluster import END, LOCAL_START, MIB, PENDING_UPLOAD, TieredTest

SCALE = 10 if LONG_FORM else 1


@needs_prometheus
class Outage(TieredTest):
    def test_producers_do_not_notice(self):
        topic, seconds, history = self.create_tiered(), 60 * SCALE, self.folder / "history"
        prometheus = Prometheus(self.cluster, self.folder)
        self.addCleanup(prometheus.process.stop)
        writer = self.enterContext(Process([BINARY, "verify", "write", "--topic", topic, "--rate", 500, "--seconds", seconds + 10,
                                            "--history", history, "-b", self.cluster.bootstrap], self.folder / "writer"))
        load = self.load(self.create_tiered(), settings=("retries=0", "enable.idempotence=false"), bytes_per_second=200_000)
        self.wait_in_sync(topic)
        wait_for(lambda: self.offset(topic, 0, PENDING_UPLOAD) > 0 and load.read().acks, 60, "uploads have begun")
        self.store.pause()
        time.sleep(seconds / 2)
        self.store.stop()
        time.sleep(seconds / 2)
        for alert in ("KronikaUploadsStalled", "KronikaBucketUnreached"):  # they fire after five minutes
            self.assertTrue(prometheus.query(f'ALERTS{{alertname="{alert}",alertstate="{"firing" if LONG_FORM else "pending"}"}}'), alert)
        self.assertLess(self.offset(topic, 0, PENDING_UPLOAD), self.offset(topic, 0, END) / 2)
        self.store.start()
        began = time.monotonic()
        self.await_uploads(topic)
        print(f"after {seconds} s without the store, uploads caught up in {time.monotonic() - began:.1f} s", flush=True)
        load.finish()
        self.assert_load_is_well(load)
        self.assertEqual(0, writer.wait(60), writer.output())
        for broker in range(self.BROKERS):
            self.assertNotIn("cannot use the bucket while", self.cluster.log(broker))
        wait_for(lambda: self.offset(topic, 0, LOCAL_START) > 0, 60, "records leave the disks")
        wait_for(lambda: "KronikaUploadsStalled" not in prometheus.alerts(), 60, "the alert has ended")
        self.cluster.command("verify", "check", history, seconds=300)


class OneBrokerLacksTheBucket(TieredTest):
    PARTITIONS = 3

    def restart_with(self, **keys):
        self.cluster.configure(2, **keys)
        self.cluster.restart(2)
        self.wait_until_ready(2)

    def elect(self, topic):
        self.cluster.command("cluster", "elect-leaders", check=False)
        return self.led_by(topic, 3)

    def test_it_leads_no_tiered_partition_until_that_is_mended(self):
        topic, plain = self.create_tiered(), self.create_tiered("remote.storage.enable=false")
        self.loaded(topic, acks=500)
        self.await_uploads(topic)
        self.restart_with(**self.store.settings("mistyped"))
        wait_for(lambda: self.elect(plain), 30, "broker 3 leads again", 0.5)
        wait_for(lambda: self.cluster.metric(2, "kronika_broker_unfit") == 1 and not self.led_by(topic, 3), 30, "it hands over")
        self.assertFalse(self.elect(topic))
        self.assertTrue(self.led_by(plain, 3))
        self.assertTrue(self.cluster.ready(2))
        self.restart_with(**self.store.settings())
        wait_for(lambda: self.elect(topic), 30, "it leads a tiered partition again", 0.5)


class Move(TieredTest):
    BROKERS, PARTITIONS = 4, 1
    LOCAL_BYTES = 128 * MIB

    def fill(self, topic, wanted):
        while self.offset(topic, 0, END) * 16384 < wanted:
            self.cluster.command("bench", "produce", "--topic", topic, "--seconds", "1", "--value-bytes", "16384", "--batch-records", "32",
                                 "--rate", str(min(8000, wanted // 16384 - self.offset(topic, 0, END) + 32)))

    def timed_move(self, topic):
        """Seconds, and the bytes of the new replica."""
        replicas = json.loads(self.cluster.command("topic", "describe", topic, "--format", "json").stdout)["partitions"][0]["replicas"]
        (new,) = set(range(1, self.BROKERS + 1)) - set(replicas)
        os.sync()
        began = time.monotonic()
        self.cluster.command("partition", "move", topic, "--to", f"{replicas[0]},{replicas[1]},{new}", "--wait", seconds=600)
        return time.monotonic() - began, self.local_bytes(topic, new - 1)

    def test_it_takes_the_time_of_the_local_part(self):
        topic = self.create_tiered("kronika.remote.upload.interval.ms=5000", f"segment.bytes={64 * MIB}", local_bytes=self.LOCAL_BYTES)
        self.fill(topic, SCALE * 1024 * MIB)
        self.await_uploads(topic, 600)
        wait_for(lambda: max(self.local_bytes(topic, b) for b in range(self.BROKERS)) < 2 * self.LOCAL_BYTES, 60, "the disks are trimmed")
        seconds, copied = self.timed_move(topic)
        plain = self.create_tiered("remote.storage.enable=false", local_bytes=64 * MIB)
        self.fill(plain, copied)
        plain_seconds, plain_copied = self.timed_move(plain)
        print(f"with {sum(self.extents().values()) / 2**30:.1f} GiB in the bucket, {copied / MIB:.0f} MiB moved in {seconds:.1f} s; "
              f"{plain_copied / MIB:.0f} MiB of a topic without tiering in {plain_seconds:.1f} s", flush=True)
        self.assertLess(copied, 2 * self.LOCAL_BYTES)
        self.assertLess(seconds, 2 * plain_seconds + 2)
        run([BINARY, "cluster", "check", "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"], 300)
        self.delete_for_good(topic)


class SmallDisksTest(TieredTest):
    DISK_BYTES = 512 * MIB
    SETTINGS: ClassVar = {"journal_io": "thread", "disk_reserve_bytes": "64MiB", "shards": "0"}

    @classmethod
    def before_start(cls):
        for broker in range(cls.BROKERS):
            data = cls.cluster.data(broker)
            data.mkdir(parents=True)
            mounted = run(["mount", "-t", "tmpfs", "-o", f"size={cls.DISK_BYTES}", "tmpfs", data], check=False)
            if mounted.returncode != 0:
                raise unittest.SkipTest(f"tmpfs cannot be mounted here: {mounted.stderr.strip()}")
            cls.addClassCleanup(subprocess.run, ["umount", "-l", str(data)], check=False)


class RepairOntoFullDisks(SmallDisksTest):
    BROKERS, PARTITIONS = 4, 4
    DISK_BYTES = 320 * MIB
    SETTINGS: ClassVar = SmallDisksTest.SETTINGS | {"disk_reserve_bytes": "8MiB"}

    def test_uploaded_records_make_room(self):
        topic = self.create_tiered("local.retention.bytes=-2", local_bytes=4 * MIB)
        load = self.load(topic, bytes_per_second=(4 if SANITIZED else 10) * MIB, record_bytes=16384)
        wait_for(lambda: self.offset(topic, 0, LOCAL_START) > 0, 300, "the disks have filled", 1)
        load.finish()
        self.await_uploads(topic)
        self.cluster.command("config", "set", "balance.repair.after.ms=3000", "balance.disk.percent=50")
        self.cluster.kill(3)
        wait_for(lambda: all(in_sync == [1, 2, 3] for _, _, in_sync in self.partitions(topic, 0)), 120, "three replicas again", 1)


class SmallDisks(SmallDisksTest):
    def test_uploaded_records_make_room_before_producers_are_refused(self):
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "-p", str(self.PARTITIONS), "-r", "3", "--config=remote.storage.enable=true")
        self.wait_in_sync(topic)
        load = self.load(topic, settings=("retries=0", "enable.idempotence=false"), bytes_per_second=(4 if SANITIZED else 10) * MIB)
        wait_for(lambda: load.read().failed or sum(self.extents().values()) > 1.5 * self.DISK_BYTES, 600, "the topic outgrows a disk", 2)
        load.finish()
        self.assert_load_is_well(load)
        self.delete_for_good(topic)

    def test_a_follower_that_fills_during_an_outage_frees_itself(self):
        topic, ballast = self.create_tiered("local.retention.bytes=-2", local_bytes=16 * MIB), self.cluster.data(2) / "ballast"
        self.wait_in_sync(topic)
        self.addCleanup(ballast.unlink)
        ballast.write_bytes(bytes(shutil.disk_usage(ballast.parent).free - 232 * MIB))
        self.store.stop()
        load = self.load(topic, bytes_per_second=(4 if SANITIZED else 10) * MIB)
        wait_for(lambda: self.local_bytes(topic, 0) > self.local_bytes(topic, 2) + 80 * MIB, 300, "it has missed more than a journal", 0.5)
        load.finish()
        self.assertFalse(self.in_sync(topic))
        self.store.start()
        self.wait_in_sync(topic, 180)
        self.assert_load_is_well(load)
        self.assertLess(self.local_bytes(topic, 2), self.local_bytes(topic, 0))
        self.assert_replicas_equal(topic)
        self.delete_for_good(topic)


if __name__ == "__main__":
    results.main()
