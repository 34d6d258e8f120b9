"""Flipped bits in closed segments are found by the scrubber and by `kronika cluster check`, repaired without a new copy, and never
served. Replicas that differ under right sums are reported, and stay as they are.
"""

import json
import struct
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY
from damage import alter_under_right_sums, flip_bit
from process import run, wait_for

RECORDS = 3500
PADDING = "x" * 1000


@clients.needs("kcat")
@clients.needs_kafka_python()
class Scrub(ChaosTest):
    def written(self, word, keys=RECORDS, **configs):
        """A topic of one partition with closed segments on every broker."""
        topic = self.create(word, 1, **{"segment.bytes": str(2**20)} | configs)
        self.addCleanup(self.cluster.command, "topic", "delete", topic, "--now")
        self.addCleanup(self.cluster.start)
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-K:", "-X", "batch.num.messages=20",
                     stdin="".join(f"{number % keys}:<{number}>{PADDING}\n" for number in range(RECORDS)))
        self.wait_in_sync(topic)
        self.cluster.stop()  # with a checkpoint, and the next life has nothing of it in memory
        self.cluster.start()
        wait_for(lambda: self.all_led(topic) and self.in_sync(topic), 30, "the partition is led again")
        return topic

    def file(self, broker, topic, suffix, number=0):
        return sorted((self.cluster.data(broker) / "topics" / f"{topic}-0").glob(f"*{suffix}"))[number]

    def leader_and_follower(self, topic):
        leader = self.partitions(topic)[0][1] - 1
        return leader, (leader + 1) % self.BROKERS

    def check(self, code, *words, at=0):
        done = run([BINARY, "cluster", "check", *words, "--admin", f"127.0.0.1:{self.cluster.admin_port(at)}", "--format", "json"],
                   check=False)
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def leave_followers_silent(self, topic, seconds=3):
        """One broker leads everything, so the other two have nothing to say to each other."""
        first = self.controller()
        brokers = ",".join(str((first - 1 + step) % self.BROKERS + 1) for step in range(self.BROKERS))
        self.cluster.command("partition", "move", f"{topic}:0", "--to", brokers, "--wait")
        self.cluster.command("cluster", "elect-leaders", check=False)
        time.sleep(seconds)  # the silence itself

    def health(self):
        return self.cluster.command("cluster", "health", check=False)

    def assert_no_new_copy(self):
        for name in ("kronika_replicas_fenced", "kronika_replicas_repaired_total"):
            self.assertEqual([0] * self.BROKERS, [self.cluster.metric(broker, name) for broker in range(self.BROKERS)])

    @staticmethod
    def pairs(rows):
        return {(row["finding"], row["broker"], row["peer"], row["offset"]) for row in rows}

    def test_a_check_repairs_a_follower_a_leader_an_index_and_sums(self):
        topic = self.written("check")
        self.assertEqual([], self.check(0))
        leader, follower = self.leader_and_follower(topic)
        for broker, suffix, number in ((follower, ".log", 0), (leader, ".log", 1), (leader, ".index", 0), (follower, ".sums", 2)):
            with self.subTest(broker=broker, suffix=suffix):
                file = self.file(broker, topic, suffix, number)
                before = file.with_suffix(".log").read_bytes()
                flip_bit(file, file.stat().st_size // 2)
                self.assertEqual([("repaired", topic, broker + 1)],
                                 [(row["finding"], row["topic"], row["broker"]) for row in self.check(0, topic)])
                self.assertEqual([], self.check(0, topic))
                self.assertTrue(before == file.with_suffix(".log").read_bytes())
        self.assert_no_new_copy()

    def test_a_consumer_that_meets_damage_first_reads_every_record_right(self):
        topic = self.written("consumer")
        leader, _ = self.leader_and_follower(topic)
        flip_bit(self.file(leader, topic, ".log", 1), 5000)
        read = clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q").splitlines()
        self.assertTrue(read == [f"<{number}>{PADDING}" for number in range(RECORDS)], f"{len(read)} records")
        self.assertEqual(1, self.cluster.metric(leader, "kronika_segment_repairs_total"))
        self.assert_no_new_copy()

    def test_the_scrubber_finds_what_nobody_reads(self):
        topic = self.written("background")
        _, follower = self.leader_and_follower(topic)
        flip_bit(self.file(follower, topic, ".log"), 12)  # of the leader epoch, which no batch's CRC covers
        self.cluster.command("config", "set", "scrub.interval.ms=1000")
        self.addCleanup(self.cluster.command, "config", "set", "--reset", "scrub.interval.ms")
        wait_for(lambda: self.cluster.metric(follower, "kronika_scrub_passes_total") > 0, 60, "a pass has ended")
        self.assertEqual(1, self.cluster.metric(follower, "kronika_segment_repairs_total"))
        self.assert_replicas_equal(topic)

    def test_damage_on_all_replicas_is_named_and_the_rest_is_served(self):
        topic = self.written("everywhere")
        for broker in range(self.BROKERS):
            flip_bit(self.file(broker, topic, ".log"), 100)
        self.assertEqual({1, 2, 3}, {row["broker"] for row in self.check(10, topic) if row["finding"] == "damaged"})
        wait_for(lambda: "has 1 corrupt replica" in self.health().stdout, 20, "health names the damage")
        self.assertIn(f"<{RECORDS - 1}>", clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-o", "-1", "-e", "-q"))
        self.cluster.stop()
        flip_bit(self.file(0, topic, ".log"), 100)
        self.cluster.start()
        wait_for(lambda: [self.cluster.metric(broker, "kronika_segment_repairs_total") for broker in (1, 2)] == [1, 1], 30,
                 "the others remember their damage, and repair it")
        self.assert_no_new_copy()

    def lose_newest_segment(self, broker, topic):
        self.file(broker, topic, ".log", -1).unlink()

    def wait_for_new_copies(self, topic, brokers):
        wait_for(lambda: all(self.cluster.metric(broker, "kronika_replicas_repaired_total") > 0 for broker in brokers)
                 and self.health().returncode == 0, 90, "the corrupt replicas are copied anew")
        self.assertEqual([], self.check(0, topic))

    def start_check(self, topic, at):
        run([BINARY, "cluster", "check", topic, "--admin", f"127.0.0.1:{self.cluster.admin_port(at)}"], check=False)

    def test_two_replicas_that_lost_the_same_range_are_kept_until_the_operator_moves_them(self):
        topic = self.written("two")
        damaged = self.leader_and_follower(topic)
        for broker in damaged:
            self.lose_newest_segment(broker, topic)
        self.start_check(topic, 0)
        (sound,) = (broker + 1 for broker in range(self.BROKERS) if broker not in damaged)
        wait_for(lambda: self.partitions(topic)[0][1] == sound, 30, "the sound replica leads")
        self.assertEqual(RECORDS, len(clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q").splitlines()))
        self.assert_no_new_copy()
        for brokers in (str(sound), "1,2,3"):
            self.cluster.command("partition", "move", f"{topic}:0", "--to", brokers, "--wait")
        wait_for(lambda: self.health().returncode == 0, 60, "the damage has gone with its replicas")
        self.assertEqual([], self.check(0, topic))

    def test_a_silent_follower_counts_as_sound(self):
        topic = self.written("silent")
        self.leave_followers_silent(topic, 11)
        _, follower = self.leader_and_follower(topic)
        with self.subTest("it is not said to hang"):
            self.assertNotIn("cannot be reached", self.cluster.get(follower, "/readyz"))
        self.lose_newest_segment(follower, topic)
        self.start_check(topic, follower)
        self.wait_for_new_copies(topic, [follower])

    def test_a_leader_that_cannot_be_fenced_yet_hands_over(self):
        topic = self.written("leader")
        leader, follower = self.leader_and_follower(topic)
        self.cluster.kill(follower)
        self.lose_newest_segment(leader, topic)
        self.start_check(topic, leader)
        wait_for(lambda: self.partitions(topic, leader)[0][1] not in (-1, leader + 1), 30, "the sound replica leads")
        self.assertEqual(0, self.cluster.metric(leader, "kronika_replicas_fenced"))
        self.cluster.restart(follower)
        self.wait_for_new_copies(topic, [leader])

    def test_the_only_replica_serves_on_and_is_trimmed_past_its_damage(self):
        topic = self.written("alone")
        self.cluster.command("partition", "move", f"{topic}:0", "--to", "1", "--wait")
        flip_bit(self.file(0, topic, ".log"), 100)
        self.cluster.command("topic", "consume", topic, "--timeout-ms", "300", check=False)
        self.assertEqual([("damaged", 1, None, 0)], [row for row in self.pairs(self.check(10, topic)) if row[0] == "damaged"])
        sound = int(self.file(0, topic, ".log", 1).stem)
        self.cluster.command("topic", "trim", topic, "--before", str(sound))
        self.assertEqual(RECORDS - sound, len(clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q").splitlines()))
        wait_for(lambda: self.health().returncode == 0, 60, "the damage has gone with its segment")
        self.assert_no_new_copy()

    def test_replicas_that_differ_are_reported_until_one_is_replaced(self):
        topic = self.written("altered")
        file = self.file(1, topic, ".log", 1)
        offset = int(file.stem) + 100
        content = file.read_bytes()
        position = content.index(f"<{offset}>".encode()) + 50
        alter_under_right_sums(file, position)
        base = self.base_of_batch(content, position)
        self.leave_followers_silent(topic)
        self.assertEqual({("differs", 1, 2, base), ("differs", 2, 3, base)}, self.pairs(self.check(10, at=2)))
        self.assertTrue(content != file.read_bytes(), "it was repaired")
        self.cluster.stop()
        self.cluster.start()
        wait_for(lambda: "broker 2 has 1 replica that differs" in self.health().stdout, 20, "health names the difference")
        self.assertEqual(10, self.health().returncode)
        for brokers in ("1,3", "1,2,3"):
            self.cluster.command("partition", "move", f"{topic}:0", "--to", brokers, "--wait")
        wait_for(lambda: self.health().returncode == 0, 30, "the cluster is healthy")
        self.assertEqual([], self.check(0, topic))

    def test_compacted_replicas_are_compared_by_their_last_values(self):
        topic = self.written("compacted", keys=1500, **{"cleanup.policy": "compact"})
        self.cluster.command("config", "set", "log.cleaner.backoff.ms=100", "--broker", "1")
        self.addCleanup(self.cluster.command, "config", "set", "--reset", "log.cleaner.backoff.ms", "--broker", "1")
        wait_for(lambda: b"<1200>" not in b"".join(self.contents(0, topic)), 60, "broker 1 has compacted")
        self.assertEqual([], self.check(0, topic))
        file, content = next((file, content) for file in (self.cluster.data(1) / "topics" / f"{topic}-0").glob("*.log")
                             if b"<1800>" in (content := file.read_bytes()))
        alter_under_right_sums(file, content.index(b"<1800>") + 50)
        self.assertIn(("differs", 1, 2, 1800), self.pairs(self.check(10, topic)))

    def test_a_broker_that_is_down_makes_the_check_incomplete(self):
        topic = self.written("down")
        self.cluster.kill(2)
        self.assertIn(("unreached", 3, None, None), self.pairs(self.check(1, topic)))

    def contents(self, broker, topic):
        """Of its segments, which compaction may be removing."""
        for file in (self.cluster.data(broker) / "topics" / f"{topic}-0").glob("*.log"):
            try:
                yield file.read_bytes()
            except FileNotFoundError:
                continue

    @staticmethod
    def base_of_batch(content, position):
        at = 0
        while True:
            base, length = struct.unpack_from(">qi", content, at)
            at += 12 + length
            if at > position:
                return base


if __name__ == "__main__":
    results.main()
