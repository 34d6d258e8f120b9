"""Disks that run short of room, one, two or all of three: whoever cannot write hands its partitions over to brokers that can,
`kronika cluster health` names the cause, and leaders come back later, not at each change. What retention.bytes lets go makes room
again, also where not a byte is left. As root, with a small tmpfs as each broker's data directory; else skipped.
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY, repeats
from process import run, wait_for

MIB = 2**20
DISK_BYTES, RESERVE_BYTES = 320 * MIB, 64 * MIB
LOW, NEARLY_FULL = RESERVE_BYTES * 3 // 4, RESERVE_BYTES // 4  # what is left then
UNHEALTHY = 10
RECORDS_PER_MB = 100
FILLED_MB, LIMIT = 105, 8 * MIB  # what a topic takes, and its retention.bytes afterwards
REFUSED = 10**6  # a number that no record has which is taken


@clients.needs("kcat", "mount", "fallocate")
@clients.needs_kafka_python()
class ShortDisk(ChaosTest):
    SETTINGS: ClassVar = {"journal_files": "4", "journal_file_bytes": "16MiB", "journal_io": "thread", "shards": "0",
                          "disk_reserve_bytes": f"{RESERVE_BYTES // MIB}MiB",
                          "broker_defaults": "{leader.imbalance.check.interval.seconds: 2, replica.lag.time.max.ms: 2000, "
                                             "log.retention.check.interval.ms: 500}"}
    PARTITIONS = 6

    @classmethod
    def before_start(cls):
        if os.getuid() != 0:
            raise cls.skipTest(cls(), "only root can mount a small tmpfs")
        for broker in range(cls.BROKERS):
            data = cls.cluster.data(broker)
            data.mkdir(parents=True)
            done = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", data], capture_output=True,
                                  text=True, check=False)
            if done.returncode != 0:
                raise cls.skipTest(cls(), f"tmpfs cannot be mounted here: {done.stderr.strip()}")
            cls.addClassCleanup(subprocess.run, ["umount", "-l", str(data)], check=False)

    def setUp(self):
        for broker in range(self.BROKERS):
            self.ballast(broker).unlink(missing_ok=True)  # else one that ended on a full disk does not start
        super().setUp()
        for broker in range(self.BROKERS):
            self.give_room(broker)

    def ballast(self, broker):
        return self.cluster.data(broker).parent / "data" / "ballast"

    def leave(self, bytes_left, *brokers):
        """No more is free on the disks of `brokers`, and they know it."""
        for broker in brokers:
            self.ballast(broker).unlink(missing_ok=True)
            if bytes_left == 0:
                wait_for(lambda at=broker: self.holds_room(at), 10, f"broker {broker} holds room for a full disk")
            self.fill_disk(broker, bytes_left)
        for broker in brokers:
            wait_for(lambda at=broker: self.knows(at, bytes_left), 10, f"broker {broker} sees what is free on its disk")

    def holds_room(self, broker):
        held = self.cluster.data(broker) / "room.reserved"
        return held.exists() and held.stat().st_size == RESERVE_BYTES // 8

    def free(self, broker):
        return shutil.disk_usage(self.cluster.data(broker)).free

    def fill_disk(self, broker, bytes_left, free=None):
        ballast, free = self.ballast(broker), self.free(broker) if free is None else free
        size = ballast.stat().st_size if ballast.exists() else 0
        if free > bytes_left:
            # The broker may have taken some of it meanwhile; `knows` then asks for the rest.
            done = run(["fallocate", "-l", str(size + free - bytes_left), ballast], check=False)
            self.assertTrue(done.returncode == 0 or "No space left" in done.stderr, done.stderr)

    def knows(self, broker, bytes_left):
        """Takes what became free meanwhile: the journal of a young broker replaces its first files. Not what the broker gave back."""
        free = self.free(broker)
        gave_back = bytes_left == 0 and not self.holds_room(broker)
        if gave_back or self.cluster.metric(broker, "kronika_disk_free_bytes") <= bytes_left:
            return True
        self.fill_disk(broker, bytes_left, free)
        return False

    def give_room(self, *brokers):
        for broker in brokers:
            self.ballast(broker).unlink(missing_ok=True)
        for broker in brokers:
            self.wait_low(broker, 0)

    def wait_low(self, broker, low):
        wait_for(lambda: self.cluster.metric(broker, "kronika_disk_low") == low, 10,
                 f"broker {broker} sees what is free on its disk")

    def wait_led_by(self, topic, *nodes, seconds=10):
        wait_for(lambda: {leader for _, leader, _ in self.partitions(topic)} == set(nodes), seconds,
                 f"brokers {nodes} lead {topic}")

    def handed_over(self, why):
        """By all brokers of this life, for that reason."""
        lines = [line for broker in range(self.BROKERS) for line in self.cluster.get(broker, "/metrics").splitlines()]
        return sum(float(line.rsplit(" ", 1)[1]) for line in lines
                   if line.startswith(f'kronika_leaderships_handed_over_total{{why="{why}"}}'))

    def written(self, topic):
        """Whether each partition takes a record."""
        return all(run(["kcat", "-b", self.cluster.bootstrap, "-P", "-t", topic, "-p", str(partition), "-X",
                        "message.timeout.ms=3000"], 30, False, stdin="x\n").returncode == 0 for partition in range(self.PARTITIONS))

    def kronika(self, *words):
        return run([BINARY, *words, "-b", self.cluster.bootstrap], 30, False)

    def health(self):
        """(the reasons, {partition: problem} of the topics)"""
        done = self.kronika("cluster", "health", "--format", "json")
        told = json.loads(done.stdout)
        self.assertEqual(0 if told["is_healthy"] else UNHEALTHY, done.returncode)
        return " / ".join(told["unhealthy_reasons"]), [each["problem"] for each in told["partitions"]]

    def test_one_of_three(self):
        topic = self.create("one")
        self.wait_led_by(topic, 1, 2, 3)
        self.leave(LOW, 1)
        self.wait_led_by(topic, 1, 3)
        self.assertTrue(self.written(topic))
        reasons, problems = self.health()
        self.assertRegex(reasons, r"^broker 2 is low on disk space .*free disk space on it, or lower its disk_reserve_bytes "
                                  r"in the node configuration file and restart it$")
        self.assertEqual({"short of disk 2"}, set(problems))
        refused = self.kronika("cluster", "elect-leaders")
        self.assertIn("The preferred leader was not available", refused.stdout)
        self.assertEqual(1, refused.returncode)
        self.assertEqual([], self.led_by(topic, 2))
        self.give_room(1)
        self.assertEqual([], self.led_by(topic, 2), "it has to settle first")
        self.wait_led_by(topic, 1, 2, 3, seconds=30)
        wait_for(lambda: self.health() == ("", []), 10, "all is well")

    def test_two_of_three(self):
        topic = self.create("two")
        self.leave(LOW, 0, 1)
        self.wait_led_by(topic, 3)
        self.assertTrue(self.written(topic), "they follow")
        self.leave(NEARLY_FULL, 0, 1)
        nothing = "cannot be written: 2 of 3 replicas are low on disk space, so no write can commit"
        problems = wait_for(lambda: [each for each in self.health()[1] if each.startswith(nothing)], 10,
                            "health says that nothing commits")
        self.assertGreaterEqual(len(problems), self.PARTITIONS)
        self.assertFalse(self.written(topic))

    def test_all_and_one_recovers(self):
        topic = self.create("all")
        self.leave(LOW, 0, 1, 2)
        self.assertFalse(self.written(topic))
        reasons, problems = self.health()
        self.assertIn("cannot be written", reasons)
        self.assertTrue(all("its leader, broker" in each for each in problems), problems)
        self.give_room(1)
        self.wait_led_by(topic, 2)
        self.assertTrue(self.written(topic))

    def test_another_is_killed(self):
        topic = self.create("killed")
        self.leave(LOW, 0)
        self.cluster.kill(1)
        self.wait_led_by(topic, 3, seconds=20)
        self.assertTrue(self.written(topic), "also where the broker that is short was elected")
        self.cluster.restart(1)
        self.wait_until_ready(1)

    def produce(self, topic, megabytes, first, seconds):
        """Records that are numbers from `first` on. kcat queues them at once, so all of them have to be taken within `seconds`."""
        text = "".join(f"{number:9999}\n" for number in range(first, first + megabytes * RECORDS_PER_MB))
        # With more requests in flight, one that is refused and sent again would lose its place.
        return run(["kcat", "-b", self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", "-X", f"message.timeout.ms={seconds * 1000}",
                    "-X", "max.in.flight=1"], seconds + 50, False, stdin=text)

    def fill(self, topic, megabytes, first=0):
        """Whether so much was taken."""
        return self.produce(topic, megabytes, first, seconds=10).returncode == 0

    def limit(self, topic):
        done = self.kronika("topic", "alter", topic, "-c", f"retention.bytes={LIMIT}")
        self.assertEqual(0, done.returncode, done.stderr)

    def filled(self, word):
        """A topic that fills all disks until nothing more is taken, and then a little is left on them."""
        topic = self.topic(word)
        self.kronika("topic", "create", topic, "-p", "1", "-c", f"segment.bytes={8 * MIB}")
        done = self.produce(topic, FILLED_MB, first=0, seconds=120)
        self.assertEqual(0, done.returncode, done.stderr[-1000:])
        for broker in range(self.BROKERS):
            wait_for(lambda at=broker: self.log_bytes(topic, at) > 98 * MIB, 20, f"broker {broker} has written it")
        return topic

    def log_bytes(self, topic, broker):
        return sum(log.stat().st_size for log in self.cluster.data(broker).glob(f"topics/{topic}-0/*.log"))

    @repeats("the same on disks that are filled to the last byte")
    def test_a_full_disk_frees_itself(self):
        topic = self.filled("freed")
        self.leave(NEARLY_FULL // 4, 0, 1, 2)
        self.assertFalse(self.fill(topic, 1))
        self.limit(topic)
        for broker in range(self.BROKERS):
            self.wait_low(broker, 0)
        self.assertTrue(self.fill(topic, 1))

    def has_room(self, broker):
        try:
            return self.cluster.metric(broker, "kronika_disk_low") == 0
        except OSError:
            return False  # it ended

    def retained(self, topic):
        """The numbers from the log start on. Retention may move that while kcat reads, which by default then skips to the end."""
        text = clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-p", "0", "-o", "beginning", "-e", "-q", "-f", r"%o %s\n",
                            "-X", "auto.offset.reset=earliest")
        start = int(clients.kcat(self.cluster.bootstrap, "-Q", "-t", f"{topic}:0:-2").split()[-1])
        return [int(number) for offset, number in map(str.split, text.splitlines()) if int(offset) >= start]

    def test_a_disk_filled_to_the_last_byte_frees_itself(self):
        """By a topic that is above its retention.bytes; the file of another process that took the rest stays."""
        topic = self.filled("last")
        pids = [self.cluster.pid(broker) for broker in range(self.BROKERS)]
        self.leave(0, 0, 1, 2)
        self.assertFalse(self.fill(topic, 1, first=REFUSED))
        self.limit(topic)

        def ended():
            return [self.cluster.log(broker).splitlines()[-1] for broker in range(self.BROKERS)
                    if self.cluster.exit_code(broker) is not None]
        wait_for(lambda: ended() or all(map(self.has_room, range(self.BROKERS))), 30, "all disks have room again")
        self.assertEqual([], ended(), "no broker ends")
        last = FILLED_MB * RECORDS_PER_MB
        self.assertTrue(self.fill(topic, 1, first=last))
        self.wait_in_sync(topic)
        self.assertEqual(0, sum(self.cluster.metric(broker, "kronika_replicas_fenced") for broker in range(self.BROKERS)))
        self.assertEqual(pids, [self.cluster.pid(broker) for broker in range(self.BROKERS)])
        numbers = self.retained(topic)
        self.assertGreater(len(numbers) * 10_100, LIMIT, "no less than the limit stays")  # a record with its headers
        kept = [number for number in numbers if number < REFUSED]
        self.assertEqual(list(range(kept[0], last + RECORDS_PER_MB)), kept)

    def test_a_start_on_a_full_disk(self):
        """What the broker gave back was taken, too; the last of it is kept for its next life."""
        topic = self.filled("started")
        self.leave(0, 0)
        wait_for(lambda: self.free(0) > 0, 10, "the broker has given room back")
        self.fill_disk(0, 0)
        self.cluster.kill(0)
        self.cluster.restart(0)
        self.limit(topic)
        # A broker that is still starting has no such metric, which reads as 0.
        wait_for(lambda: self.free(0) > RESERVE_BYTES, 30, "the broker has deleted its segments")
        self.wait_low(0, 0)
        self.assertTrue(self.fill(topic, 1))
        self.wait_in_sync(topic)

    def test_followers_that_are_full_and_behind_free_themselves(self):
        """What the leader has appended since stands before the entry that makes room."""
        topic = self.filled("behind")
        leader = self.partitions(topic)[0][1] - 1
        followers = [broker for broker in range(self.BROKERS) if broker != leader]
        self.leave(NEARLY_FULL, *followers)
        self.assertFalse(self.fill(topic, 2), "nothing commits")
        self.limit(topic)
        for broker in followers:
            self.wait_low(broker, 0)
        self.assertTrue(self.fill(topic, 1))

    def test_around_the_reserve(self):
        """Leaders leave once, and are not back before the next shortage."""
        self.create("around")
        wait_for(lambda: self.kronika("cluster", "elect-leaders").returncode == 0, 20, "preferred replicas lead everything")
        led = sum(group["role"] == "leader" and group["partition"] >= 0 for group in self.cluster.status(2)["groups"])
        self.assertGreater(led, 1)
        left, back = self.handed_over("disk"), self.handed_over("return")
        for _ in range(4):
            self.leave(LOW, 2)
            self.give_room(2)
        self.assertEqual((led, 0), (self.handed_over("disk") - left, self.handed_over("return") - back))


if __name__ == "__main__":
    results.main()
