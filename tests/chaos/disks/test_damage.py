"""Damage below the manifest in a follower's copy: what the broker's checksums see and what `kronika verify` sees.

A byte that flipped: the broker repairs it from the others at the first read of it, and verify finds
all right afterwards. A record that was altered so that the batch's CRC, the chunk's sum and the sum of sums are all right: the
broker serves it, and verify names broker, partition and offset, with exit code 1.
"""

import json
import os
import shutil
import signal
import struct
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
import wire
from chaos import ChaosTest
from cluster import BINARY, SMALL_JOURNAL
from damage import generator_bytes
from process import wait_for

PARTITIONS = 3
VALUE_BYTES = 1000


@clients.needs("kcat")
@clients.needs_kafka_python()
class Damage(ChaosTest):
    SETTINGS = SMALL_JOURNAL

    def test_the_generator_changes_no_sum(self):
        self.assertEqual(wire.crc32c(b"twelve bytes"), wire.crc32c(bytes(
            byte ^ mask for byte, mask in zip(b"twelve bytes", generator_bytes() + bytes(7), strict=False))))

    def kronika(self, *words, check=True):
        done = subprocess.run([str(word) for word in (BINARY, *words, "-b", self.cluster.bootstrap)], capture_output=True,
                              text=True, timeout=120, check=False)
        self.assertTrue(not check or done.returncode == 0, done.stdout + done.stderr)
        return done

    def written(self, word):
        """(topic, history) of records that were written, checked, and reach below the manifest on every broker."""
        topic = self.topic(word)
        history = self.folder / f"{topic}.history"
        before = [self.cluster.status(i)["checkpoints"]["completed"] for i in range(self.BROKERS)]
        self.kronika("verify", "write", "--topic", topic, "--partitions", PARTITIONS, "--rate", 0, "--value-bytes", VALUE_BYTES,
                     "--batch-records", 20, "--seconds", 3, "--history", history)
        if any(self.cluster.status(i)["checkpoints"]["completed"] == before[i] for i in range(self.BROKERS)):
            self.checkpoint(self.create("filler", 1))  # a slow machine has not filled the journals
        self.assertIn(": right", self.kronika("verify", "check", history).stdout)
        return topic, history

    def end(self, broker):
        pid = self.cluster.pid(broker)
        os.kill(pid, signal.SIGTERM)
        wait_for(lambda: not Path(f"/proc/{pid}").exists(), 20, "the broker ended")

    def altered(self, topic, alter):
        """(partition, broker) of a follower whose first batch was altered while it was stopped."""
        partition, leader, _ = self.partitions(topic)[0]
        victim = leader % self.BROKERS
        self.end(victim)
        (log,) = self.cluster.data(victim).glob(f"topics/{topic}-{partition}/{0:020}.log")
        with log.open("r+b") as file:
            head = file.read(61)
            size = 12 + struct.unpack(">i", head[8:12])[0]
            file.seek(0)
            batch = bytearray(file.read(size))
            alter(batch)
            file.seek(0)
            file.write(batch)
        self.cluster.restart(victim)
        self.wait_in_sync(topic)
        return partition, victim

    def verdict(self, history):
        done = self.kronika("verify", "check", history, "--format", "json", "--settle-seconds", 10, check=False)
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        findings = json.loads(done.stdout)
        print(f"verify: {findings[:2]}; {done.stderr.strip().splitlines()[-1]}", flush=True)
        return findings

    def test_a_flipped_byte_is_repaired(self):
        topic, history = self.written("flipped")

        def flip(batch):
            batch[200] ^= 0x10
        partition, victim = self.altered(topic, flip)
        self.kronika("verify", "check", history, check=False)  # reads every replica, the damaged one too
        wait_for(lambda: self.cluster.metric(victim, "kronika_segment_repairs_total") == 1, 30, "the chunk is repaired")
        self.assertIn(f"{topic}-{partition} is corrupt at offset 0;", self.cluster.log(victim))
        self.assertEqual(0, self.cluster.metric(victim, "kronika_replicas_fenced"))
        self.wait_in_sync(topic)
        self.assertIn(": right", self.kronika("verify", "check", history).stdout)

    def test_a_folder_that_was_removed_is_noticed_at_the_start(self):
        topic, history = self.written("removed")
        partition, leader, _ = self.partitions(topic)[0]
        victim = leader % self.BROKERS
        self.end(victim)
        shutil.rmtree(self.cluster.data(victim) / "topics" / f"{topic}-{partition}")
        self.cluster.restart(victim)
        # Nobody reads it.
        wait_for(lambda: self.cluster.metric(victim, "kronika_replicas_repaired_total") == 1, 30, "the replica is copied anew")
        for step in ("rebuilding the fenced replica", "the fenced replica was rebuilt"):
            line = f"{topic}-{partition}: {step}"
            wait_for(lambda line=line: line in self.cluster.log(victim), 10, f"the log names the partition: {line}")
        self.assertNotRegex(self.cluster.log(victim), r"\bgroup \d+:")
        self.wait_in_sync(topic)
        self.assertIn(": right", self.kronika("verify", "check", history).stdout)

    def test_folders_that_are_put_back_are_taken_again(self):
        """Of a majority, so that nothing was copied anew meanwhile."""
        topic, history = self.written("away")
        self.cluster.stop()
        folders = [self.cluster.data(broker) / "topics" / f"{topic}-0" for broker in (0, 1)]
        for broker, folder in enumerate(folders):
            shutil.move(folder, self.folder / f"away{broker}")
        self.cluster.start()
        for broker in (0, 1):
            wait_for(lambda at=broker: self.cluster.metric(at, "kronika_replicas_fenced") == 1, 10, "it is noticed")
        self.assertLess(self.partitions(topic)[0][1], 0, "two copies are away, and somebody leads")
        self.cluster.stop()
        for broker, folder in enumerate(folders):
            shutil.move(self.folder / f"away{broker}", folder)
        self.cluster.start()
        self.wait_in_sync(topic)
        self.assertIn(": right", self.kronika("verify", "check", history).stdout)

    def test_folders_that_are_replaced_under_running_brokers_lose_nothing(self):
        topic = self.create("swapped", 1)
        before = "b" * 900_000  # less would stay in memory until a checkpoint
        self.cluster.command("topic", "produce", topic, stdin=before + "\n")
        segments = [self.cluster.data(broker) / "topics" / f"{topic}-0" / f"{0:020}.log" for broker in range(self.BROKERS)]
        wait_for(lambda: all(each.exists() and each.stat().st_size > len(before) for each in segments), 30, "all have written the record")
        for segment in segments:
            copy = shutil.copytree(segment.parent, self.folder / "copy")
            shutil.rmtree(segment.parent)
            shutil.move(copy, segment.parent)
        self.cluster.command("topic", "produce", topic, stdin="after\n")
        self.cluster.stop()
        for broker in range(self.BROKERS):
            self.assertIn("the file was removed or replaced", self.cluster.log(broker))
        self.cluster.start()
        self.wait_in_sync(topic)
        self.assertEqual([before, "after"], clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q").split())

    def test_a_record_altered_under_right_sums_is_named(self):
        topic, history = self.written("altered")

        def alter(batch):
            end = batch.index(b"kv1 ") + VALUE_BYTES  # of the first record's value
            for i, mask in enumerate(generator_bytes()):
                batch[end - 5 + i] ^= mask
            self.assertEqual(struct.unpack(">I", batch[17:21])[0], wire.crc32c(batch[21:]))
        partition, victim = self.altered(topic, alter)
        findings = self.verdict(history)
        self.assertIn((partition, victim + 1, 0), {(one["partition"], one["broker"], one["offset"]) for one in findings})
        self.assertEqual({(partition, victim + 1)}, {(one["partition"], one["broker"]) for one in findings})


if __name__ == "__main__":
    results.main()
