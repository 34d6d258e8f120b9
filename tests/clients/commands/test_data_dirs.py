"""`kronika broker dirs` and `empty-dir`, and what health and the console say of an offline directory."""

import json
import signal
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from browser import BrowserTest
from cluster import BINARY, LONG_FORM, PEER_IS_KAFKA, ClusterTest
from further_dirs import WithDirs
from process import run, wait_for

THROTTLE = "replica.alter.log.dirs.io.max.bytes.per.second"


class DirCommands(WithDirs):
    def dirs(self, *words):
        return json.loads(self.cluster.command("broker", "dirs", *words, "--format", "json").stdout)

    def column(self, key):
        return [each[key] for each in self.dirs("1")]


@unittest.skipIf(PEER_IS_KAFKA, "the commands ask sooner than Kafka's brokers learn of a change")
class Emptying(DirCommands, ClusterTest):
    BROKERS, DIRS = 1, 3

    def setUp(self):
        self.paths = self.cluster.data_dirs(0)
        self.addCleanup(self.cluster.command, "config", "set", "--broker", "1", "--reset", "cordoned.log.dirs", "--reset", THROTTLE)
        wait_for(lambda: not any(self.column("cordoned") + self.column("replicas")), 30, "the last case has left nothing")
        # New replicas are spread by this count, which includes deleted replicas until their folders are removed.
        wait_for(lambda: self.cluster.metric(0, "kronika_data_dir_replicas") == 0, 60, "the folders are removed")

    def empty(self, path, *words, **options):
        return self.cluster.command("broker", "empty-dir", "1", path, *words, **options)

    def start_emptying(self, path, *words):
        command = subprocess.Popen([BINARY, "broker", "empty-dir", "1", path, *words, "-b", self.cluster.bootstrap],
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(command.communicate)
        self.addCleanup(command.kill)
        return command

    def create(self, partitions, records=0):
        """A topic with `records` of 10 kB, and their lines."""
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "--partitions", str(partitions), seconds=300)
        self.addCleanup(self.cluster.command, "topic", "delete", topic, "--now")
        wait_for(lambda: sum(self.column("replicas")) >= partitions, 300, "the replicas exist")
        return topic, self.produce(topic, range(records))

    def produce(self, topic, numbers):
        lines = [f"{number}:{number:010000}" for number in numbers]
        if lines:
            self.cluster.command("topic", "produce", topic, "--key-separator", ":", stdin="\n".join(lines) + "\n")
        return [line.partition(":")[2] for line in lines]

    def expect_records(self, topic, values):
        found = self.cluster.command("topic", "consume", topic, "--offset", "start", "--num", str(len(values))).stdout.splitlines()
        self.assertTrue(sorted(found) == values, "each record is there once")

    def throttle(self):
        return json.loads(self.cluster.command("config", "get", THROTTLE, "--broker", "1", "--format", "json").stdout)[0]["value"]

    def test_a_directory_with_a_deleted_topic_is_not_empty(self):
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "--partitions", "1")
        self.produce(topic, [0])
        counts = self.column("replicas")
        self.cluster.command("topic", "delete", topic)
        refused = self.empty(self.paths[counts.index(1)], check=False)
        self.assertEqual((1, ""), (refused.returncode, refused.stdout))
        self.assertIn("can be undeleted", refused.stderr)
        self.assertIn("is empty", self.empty(self.paths[counts.index(0)]).stdout)
        self.cluster.command("topic", "delete", topic, "--now")
        self.assertIn("is empty", self.empty(self.paths[counts.index(1)]).stdout)

    def test_an_interrupted_command_is_repeated_after_a_restart(self):
        topic, values = self.create(12, 2400)
        self.assertEqual([4, 4, 4], self.column("replicas"))
        stored, unthrottled = sum(self.column("bytes")), self.throttle()
        plan = json.loads(self.empty(self.paths[1], "--dry-run", "--format", "json").stdout)
        self.assertEqual([(self.paths[0], 2), (self.paths[2], 2)], [(each["to"], each["replicas"]) for each in plan])
        self.assertEqual([False] * 3, self.column("cordoned"))

        command = self.start_emptying(self.paths[1] + "/", "--throttle-bytes", "100KB")
        self.assertEqual(4, json.loads(command.stderr.readline())["replicas_left"])
        command.send_signal(signal.SIGINT)
        self.assertIn("run the command again", command.communicate(timeout=20)[1])
        self.assertEqual(1, command.returncode)
        self.assertEqual(([0, 4, 0], [2, 0, 2]), (self.column("moving_out"), self.column("moving_in")))
        self.assertEqual((stored, "100000"), (sum(self.column("bytes")), self.throttle()))
        values += self.produce(topic, range(2400, 2500))

        self.cluster.stop()
        self.cluster.start()
        self.cluster.command("config", "set", "--broker", "1", "--reset", THROTTLE)
        done = self.empty(self.paths[1], "--throttle-bytes", "1GB")
        self.assertIn("\nTo remove it, delete it from data_dirs", done.stdout)
        self.assertEqual(([6, 0, 6], [False, True, False]), (self.column("replicas"), self.column("cordoned")))
        self.assertEqual(unthrottled, self.throttle())
        wait_for(lambda: {each.name for each in Path(self.paths[1], "topics").rglob("*") if each.is_file()} <= {"room.reserved"}, 30,
                 "no file but the emergency reserve is left behind")
        self.expect_records(topic, values)
        self.assertIn("is empty", self.empty(self.paths[1]).stdout, "again")

    def test_a_move_that_is_given_up_is_started_again(self):
        topic, values = self.create(3, 1200)
        command = self.start_emptying(self.paths[2], "--throttle-bytes", "100KB")
        wait_for(lambda: self.column("moving_out") == [0, 0, 1], 30, "the move has begun")
        self.empty(self.paths[2], "--cancel")
        self.assertIn("removed the cordon", command.communicate(timeout=20)[1])
        self.empty(self.paths[2], "--cancel")
        self.assertEqual(([0, 0, 0], [False] * 3), (self.column("moving_out"), self.column("cordoned")))

        command = self.start_emptying(self.paths[2])
        target = wait_for(lambda: [each["path"] for each in self.dirs("1") if each["moving_in"]], 30, "the move has begun again")[0]
        self.empty(target, "--no-wait")  # cancels the move into it
        other = 1 - self.paths.index(target)
        wait_for(lambda: self.column("moving_in")[other] == 2, 30, "both replicas move to the directory that is left")
        self.cluster.command("config", "set", "--broker", "1", "--reset", THROTTLE)
        self.assertIn("cordoned.log.dirs=" + target, command.communicate(timeout=60)[0])
        self.assertEqual(0, self.column("replicas")[2])
        self.expect_records(topic, values)

    def test_many_replicas_leave_the_first_directory(self):
        count = 6000 if LONG_FORM else 300
        self.create(count)
        done = self.empty(self.paths[0], seconds=600)
        self.assertIn("cannot be removed", done.stdout)
        self.assertLess(len(done.stdout), 1000)
        replicas = self.column("replicas")
        self.assertEqual((0, count), (replicas[0], sum(replicas)))
        self.assertAlmostEqual(replicas[1], replicas[2], delta=count / 20)

    def test_mistakes_change_nothing(self):
        self.create(3)
        self.cluster.command("config", "set", "--broker", "1", f"cordoned.log.dirs={self.paths[0]},{self.paths[2]}")
        wait_for(lambda: self.column("cordoned") == [True, False, True], 10, "two directories are cordoned")
        for words, code, text in ((["1", self.paths[1]], 1, f"{self.paths[2]} is cordoned"),
                                  (["1", self.paths[1] + "x"], 1, "it has " + ", ".join(self.paths)),
                                  (["1", "disk1"], 1, "must be absolute"),
                                  (["9", self.paths[1]], 1, "there is no broker 9"),
                                  ([self.paths[1], "1"], 2, "BROKER"),
                                  (["1", self.paths[1], "--throttle-bytes", "0"], 2, "--throttle-bytes"),
                                  (["1", self.paths[1], "--cancel", "--no-wait"], 2, "cannot be combined")):
            with self.subTest(words):
                done = self.cluster.command("broker", "empty-dir", *words, check=False)
                self.assertEqual(code, done.returncode)
                self.assertIn(text, done.stderr)
        self.assertEqual(([1, 1, 1], [True, False, True]), (self.column("replicas"), self.column("cordoned")))


class OfflineDir(DirCommands):
    def lose_second_dir(self):
        """Of broker 1, which has two of its four replicas there."""
        self.cluster.command("topic", "create", "orders", "--partitions", "4", "--replication-factor", "3")
        wait_for(lambda: [each["replicas"] for each in self.dirs()] == [2] * 6, 30, "the replicas are spread")
        for partition in range(4):
            self.cluster.command("topic", "produce", "orders", "--partition", str(partition), stdin="one\n")
        lost = self.cluster.data_dir(0, 1)
        self.cluster.stop()  # writes the segments; a replica without any would just get another directory
        self.assertEqual(2, len(list(lost.glob("topics/orders-*"))))
        lost.rename(lost.with_name("unmounted"))
        lost.mkdir()
        self.cluster.start()
        return str(lost)


@unittest.skipIf(PEER_IS_KAFKA, "Apache Kafka would format the empty directory")
class OfflineDirCommands(OfflineDir, ClusterTest):
    def test_health_and_the_list_name_it(self):
        lost = self.lose_second_dir()

        def health():
            return json.loads(self.cluster.command("cluster", "health", "--format", "json", check=False).stdout)
        found = wait_for(lambda: (now := health()) and len(now["partitions"]) == 2 and now, 60, "only two partitions have a problem")
        self.assertEqual(([], []), (found["brokers_missing"], found["brokers_short_of_disk"]))
        self.assertIn(f"broker 1 has 2 replicas in offline data directory {lost}:", found["unhealthy_reasons"][0])
        self.assertTrue(all(each["problem"].endswith("offline 1") for each in found["partitions"]), found)
        self.assertEqual((["online", "offline"], [2, None]), (self.column("state"), self.column("replicas")))
        self.assertIn(lost, self.cluster.command("broker", "dirs").stderr, "the broker's explanation")
        self.assertIn("is offline", self.cluster.command("broker", "empty-dir", "1", lost, check=False).stderr)


@unittest.skipIf(PEER_IS_KAFKA, "the admin port is Kronika's")
class OfflineDirStop(OfflineDir, ClusterTest):
    def test_can_stop_does_not_count_replicas_that_are_offline_and_still_in_sync(self):
        self.cluster.command("topic", "create", "orders", "--partitions", "2", "--replication-factor", "3")
        wait_for(lambda: [each["replicas"] for each in self.dirs()] == [1] * 6, 30, "the replicas are spread")
        self.cluster.command("partition", "move", "orders", "--to", "2,3,1", "--wait")

        def produce():
            for partition in range(2):
                self.cluster.command("topic", "produce", "orders", "--partition", str(partition), stdin="one\n")
        produce()
        self.cluster.stop()  # writes the segments
        for broker in range(self.BROKERS):
            self.cluster.configure(broker, broker_defaults="{replica.lag.time.max.ms: 600000}")
        self.cluster.start()
        produce()
        self.cluster.kill(0)
        lost = self.cluster.data_dir(0, 1)
        lost.rename(lost.with_name("unmounted"))
        lost.mkdir()
        self.cluster.start()

        def can_stop(broker):
            return run([BINARY, "broker", "can-stop", broker, "--admin", f"127.0.0.1:{self.cluster.admin_port(1)}"], check=False)
        self.assertRegex(wait_for(lambda: "metadata" not in (said := can_stop("2").stdout) and said, 30, "broker 1 is heard"),
                         r"without halting orders-\d\naway or behind: broker 1; running")
        self.assertEqual(0, can_stop("1").returncode)


class OfflineDirConsole(OfflineDir, BrowserTest):
    def test_the_console_shows_each_directory(self):
        lost = self.lose_second_dir()
        self.cluster.command("config", "set", "--broker", "2", f"cordoned.log.dirs={self.cluster.data_dir(1, 1)}")
        self.browser.get(self.origin)
        paths = [path for broker in range(3) for path in self.cluster.data_dirs(broker)]
        states = ["online", "offline", "online", "online cordoned", "online", "online"]
        self.expect_rows(list(zip(paths, states, strict=True)), "Data directories", "Directory", "State")
        self.expect_text(f"offline data directory {lost}")
        self.browser.set_window_size(1360, 1600)
        self.screenshot("data-directories")


if __name__ == "__main__":
    results.main()
