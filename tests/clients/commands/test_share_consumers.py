"""`kronika topic consume --share`, `kronika verify queue`, and the link `kafka-console-share-consumer.sh`, which prints what Kafka's
tool prints (scenes.py).

    KRONIKA_TEST_PEER=kafka REWRITE=1 test_share_consumers.py ConsoleJava    records with Kafka's tool
    KRONIKA_TEST_FORM=long test_share_consumers.py                           Kafka's tool prints it against Kronika, too
"""

import json
import os
import re
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import bounds
import results
from cluster import BINARY, ClusterTest
from process import Process, run, wait_for
from scenes import Scene, link, with_java, with_links

SECONDS = 30
COUNTED = ("--formatter-property", "print.delivery=true")


class QueueTest(ClusterTest):
    def queue(self, values, partitions=1, *configs, name=None):
        """A topic with these values in each partition, and a group of the same name that begins at its start."""
        name = name or self.topic()
        self.kronika("group", "config", name, "share.auto.offset.reset=earliest", *configs)
        self.kronika("topic", "create", name, "-p", str(partitions))
        for partition in range(partitions if values else 0):
            self.kronika("topic", "produce", name, "--partition", str(partition), stdin="".join(f"{each}\n" for each in values))
        return name

    def kronika(self, *words, check=True, stdin=None):
        return run([BINARY, *words, "-b", self.cluster.bootstrap], 60, check, stdin=stdin)


class Commands(QueueTest):
    def consume(self, queue, *words):
        return self.kronika("topic", "consume", queue, "--share", queue, *words).stdout.splitlines()

    def commands(self, queue):
        """Both programs, as members that wait for records."""
        return ([BINARY, "topic", "consume", queue, "--share", queue, "-f", "-b", self.cluster.bootstrap],
                [link(self.folder, "console-share-consumer"), "--bootstrap-server", self.cluster.bootstrap, "--topic", queue,
                 "--group", queue])

    def test_what_is_printed_is_accepted(self):
        queue = self.queue("abc", 3)
        self.assertCountEqual("abc" * 3, self.consume(queue))
        again = self.kronika("topic", "consume", queue, "--share", queue)
        self.assertEqual("", again.stdout)
        self.assertIn("share.auto.offset.reset", again.stderr)

    def test_a_new_group_begins_where_the_topic_ended_at_its_first_call(self):
        topic = self.queue(["before"], 3)
        self.assertEqual("", self.kronika("topic", "consume", topic, "--share", "new").stdout)
        self.kronika("topic", "produce", topic, stdin="behind\n")
        self.assertEqual("behind\n", self.kronika("topic", "consume", topic, "--share", "new").stdout)

    def test_a_count_costs_the_other_records_no_delivery(self):
        queue = self.queue("abc", 3, "share.delivery.count.limit=2")
        printed = [self.consume(queue, "-n", "2") for _ in range(3)]
        self.assertEqual([2, 2, 2], [len(each) for each in printed])
        self.assertCountEqual("abc" * 3, [value for each in printed for value in each] + self.consume(queue))

    def test_released_records_are_printed_once_and_stay(self):
        queue = self.queue("ab", 1, "share.delivery.count.limit=2")
        self.assertEqual(["a", "b"], self.consume(queue, "--acknowledge", "release"))
        self.assertEqual(["a", "b"], self.consume(queue))

    def test_waiting_for_more_records_than_there_are_costs_one_delivery(self):
        queue = self.queue("a", 1, "share.delivery.count.limit=2")
        self.assertEqual(["a"], self.consume(queue, "--acknowledge", "release", "-f", "-n", "5"))
        self.assertEqual(["a"], self.consume(queue))

    def stalled(self, queue, *words):
        """A command whose output is read only when the locks of its first fetch have expired."""
        command = [word for word in self.commands(queue)[0] if word != "-f"]
        slow = self.enterContext(subprocess.Popen([*command, *words], stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0))
        self.addCleanup(slow.kill)
        first = slow.stdout.read(1)  # it stands at the full pipe
        self.assertEqual(1, len(self.consume(queue, "-f", "-n", "1", "--acknowledge", "release")))
        output, errors = slow.communicate(timeout=SECONDS)
        return (first + output).decode().splitlines(), errors.decode(), slow.returncode

    def test_released_records_are_not_fetched_again_when_their_locks_expire(self):
        queue = self.queue(["x" * 200_000], 1, "share.record.lock.duration.ms=200", "share.delivery.count.limit=3")
        printed, _, code = self.stalled(queue, "--acknowledge", "release")
        self.assertEqual((1, 0), (len(printed), code))
        self.kronika("group", "config", queue, "share.record.lock.duration.ms=30000")
        self.assertEqual(1, len(self.consume(queue)))

    def test_rejected_records_become_dead_letters(self):
        self.kronika("topic", "create", "dlq.rejected", "-p", "1", "-c", "errors.deadletterqueue.group.enable=true")
        queue = self.queue("ab", 1, "errors.deadletterqueue.topic.name=dlq.rejected", "errors.deadletterqueue.copy.record.enable=true")
        self.assertEqual(["a"], self.consume(queue, "--acknowledge", "reject", "-n", "1"))
        self.assertEqual(["b"], self.consume(queue))
        self.assertEqual("a\n", wait_for(lambda: self.kronika("topic", "consume", "dlq.rejected").stdout, SECONDS, "the dead letter"))

    def test_what_the_output_did_not_take_is_not_accepted(self):
        queue = self.queue("ab")
        reading, closed = os.pipe()
        os.close(reading)
        self.addCleanup(os.close, closed)
        with open("/dev/full", "w") as full:
            for output in (closed, full):
                own, _ = (subprocess.run(command, stdout=output, stderr=subprocess.PIPE, text=True, timeout=SECONDS, check=False)
                          for command in self.commands(queue))
                self.assertEqual(1, own.returncode)
                self.assertRegex(own.stderr, "could not write the last (1 record|2 records)")
        done = run([*self.commands(queue)[1], "--max-messages", "2", "--timeout-ms", "10000", *COUNTED])
        self.assertEqual("Delivery:5\ta\nDelivery:4\tb\n", done.stdout, "the fourth delivery had half of the records")

    def test_an_acceptance_that_comes_too_late_is_told(self):
        queue = self.queue(["x" * 200_000], 1, "share.record.lock.duration.ms=200")
        _, errors, code = self.stalled(queue)
        self.assertIn("may be delivered again: INVALID_RECORD_STATE", errors)
        self.assertEqual(1, code)

    @bounds.three_tries
    def test_fetches_shrink_for_a_slow_reader(self):
        queue = self.queue([f"{number:<8000}" for number in range(100)], 1, "share.record.lock.duration.ms=1500")
        command = [word for word in self.commands(queue)[0] if word != "-f"]
        slow = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        self.addCleanup(slow.kill)
        printed = Counter()
        for line in slow.stdout:
            printed[int(line)] += 1
            time.sleep(0.025)  # the reader's work
        self.assertEqual(100, len(printed))
        bounds.within(2, max(printed.values()), "deliveries of one record")  # the first fetch loses its locks

    def test_a_member_follows_its_leader_and_leaves_at_a_signal(self):
        for program, code in enumerate((0, 130)):
            queue = self.queue(["before"])
            member = self.enterContext(Process(self.commands(queue)[program], self.folder / queue))
            wait_for(lambda m=member: "before\n" in m.output(), SECONDS, "the first record")
            partition = json.loads(self.kronika("topic", "describe", queue, "--format", "json").stdout)["partitions"][0]
            self.kronika("partition", "move", queue, "--to", str(partition["leader"] % self.BROKERS + 1), "--wait")
            self.kronika("topic", "produce", queue, stdin="behind\n")
            wait_for(lambda m=member: "behind\n" in m.output(), SECONDS, "the record of the new leader")
            self.assertEqual(code, member.stop())
            self.assertEqual([], self.consume(queue))
            self.kronika("group", "delete", queue)  # only one without members can be deleted

    def test_what_does_not_fit_is_refused(self):
        topic = self.queue("a")
        for words in ("--group g", "--partition 0", "--offset end", "--since 1m", "--read-committed", "--instance-id i",
                      "--assignor range", "--acknowledge renew", "--follow --acknowledge release"):
            done = self.kronika("topic", "consume", topic, "--share", topic, *words.split(), check=False)
            self.assertEqual(2, done.returncode, words)
            self.assertIn(words.split()[0], done.stderr)
        self.assertIn("requires --share", self.kronika("topic", "consume", topic, "--acknowledge", "reject", check=False).stderr)
        self.assertIn("no such topic", self.kronika("topic", "consume", "missing", "--share", topic, check=False).stderr)
        self.kronika("group", "reset-offsets", "readers", "--topic", topic, "--to-earliest")
        done = self.kronika("topic", "consume", topic, "--share", "readers", check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn("GROUP_ID_NOT_FOUND", done.stderr)
        done = run([*self.commands(topic)[1], "--command-property", "auto.offset.reset=earliest"], check=False)
        self.assertEqual((1, "auto.offset.reset cannot be set when using a share group.\n"), (done.returncode, done.stderr))

    def test_verify_finds_records_that_no_worker_accepted(self):
        history = self.folder / "history"
        words = ("verify", "queue", "--seconds", "1", "--workers", "2", "--partitions", "1", "--history", history)
        self.assertRegex(self.kronika(*words).stdout, r"verify: queue verify-queue: .* 0 waiting.*: right\n")
        self.assertIn("specify another --name", self.kronika(*words, check=False).stderr)
        history.write_text("\n".join(line for line in history.read_text().splitlines()
                                     if not line.startswith(("got", "ask", "confirmed", "refused"))))
        done = self.kronika("verify", "check", history, check=False)
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stdout, r"\d+ lost(, \d+ unexpected)?: WRONG")
        group = re.search(r"verify-queue-\d+", self.kronika("group", "list").stdout)[0]
        self.kronika("group", "config", group, "kronika.share.delay.ms=3600000")
        self.kronika("topic", "produce", "verify-queue-input", stdin="late\n")
        done = self.kronika("verify", "check", history, "--settle-seconds", "2", check=False)
        self.assertIn("the group is making no progress", done.stdout)


class ConsoleScenes:
    BROKERS = 1

    def test_console_share_consumer(self):
        self.queue(["one", "two", "four", "three"], name="jobs")
        self.queue(["default"], name="console-share-consumer")
        scene = Scene(self)
        file = self.folder / "share.properties"
        number = "--value-deserializer org.apache.kafka.common.serialization.IntegerDeserializer"

        def consume(words, *more):
            scene.tool("console-share-consumer", *words.split(), *more)
        jobs = "--topic jobs --group jobs --command-property share.acquire.mode=record_limit --command-property max.poll.records=1"
        consume(f"{jobs} --max-messages 1 --enable-systest-events --formatter-property print.offset=true", *COUNTED)
        consume(f"{jobs} --max-messages 1 --release", *COUNTED)
        consume(f"{jobs} --max-messages 1 --reject --property print.delivery=true")
        consume(f"{jobs} --max-messages 2 --reject-message-on-error {number}")
        file.write_text("group.id=jobs\n")
        consume("--topic jobs --timeout-ms 1000 --consumer-config", file)
        consume("--topic console-share-consumer --max-messages 1")
        consume("--topic jobs --group other --command-config", file)
        consume("--topic jobs --reject --release")
        consume("--group jobs")
        scene.compare("console_share_consumer")


@with_links
class ConsoleLinks(ConsoleScenes, QueueTest):
    pass


@with_java
class ConsoleJava(ConsoleScenes, QueueTest):
    pass


if __name__ == "__main__":
    results.main()
