"""What recorded scenes cannot show of the links with Kafka's names: refusals, signals, pipes, failures, and programs that keep running."""

import json
import signal
import subprocess
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from cluster import ClusterTest
from process import Process, run, wait_for
from scenes import link


class LinksAtWork(ClusterTest):
    SETTINGS: ClassVar = {"broker_defaults": "{group.initial.rebalance.delay.ms: 0}"}

    def command(self, words, *more):
        name, *rest = words.split()
        return [link(self.folder, name), "--bootstrap-server", self.cluster.bootstrap, *rest, *more]

    def tool(self, words, *more, check=True, stdin=None):
        return run(self.command(words, *more), 60, check, stdin=stdin)

    def create(self, how="--partitions 1"):
        topic = self.topic()
        self.tool(f"topics --create --topic {topic} {how}")
        return topic

    def read(self, topic, count, words=""):
        return self.tool(f"console-consumer --topic {topic} --from-beginning --max-messages {count} {words}").stdout.splitlines()

    def follow(self, words):
        consumer = Process(self.command(f"console-consumer {words} --command-property metadata.max.age.ms=200"),
                           self.folder / self.topic("log"))
        self.addCleanup(consumer.stop)
        return consumer

    def column(self, group, title, view=""):
        rows = [line.split() for line in clients.lines(self.tool(f"consumer-groups --describe --group {group} {view}").stdout)]
        return [row[rows[0].index(title)] for row in rows[1:]]

    def test_what_cannot_apply_is_refused_with_the_reason(self):
        for words, reason in (
                ("configs --alter --entity-type brokers --entity-name= --add-config log.retention.ms=1", "name is empty"),
                ("topics --delete --topic t \u2013if-exists", "typographic dash"),
                ("configs --alter --user= --add-config producer_byte_rate=1", "name is empty"),
                ("configs --describe --bootstrap-controller host:1", "use --bootstrap-server"),
                ("topics --list --zookeeper host:2181", "use --bootstrap-server"),
                ("consumer-groups --delete --group g --dry-run", "can't be used"),
                ("console-producer --topic t --line-reader my.Reader", "Java classes"),
                ("console-producer --topic t --command-property partitioner.class=my.Partitioner", "Java classes"),
                ("console-producer --topic t --batch-size many", "must be a number"),
                ("console-producer --topic t --command-property security.protocol=TLS", "SASL_SSL"),
                ("console-consumer --topic t --formatter my.Formatter", "Java classes"),
                ("console-consumer --topic t --value-deserializer my.Avro", "Java classes"),
                ("console-consumer --topic t --group g --command-property group.protocol=consumer", "classic"),
                ("console-consumer --include (", "missing closing )"),
                ("metadata-quorum add-controller", "kronika broker add"),
                ("metadata-quorum remove-controller -i 1 -d x", "kronika broker decommission")):
            with self.subTest(words):
                done = self.tool(words, check=False)
                self.assertEqual(1, done.returncode)
                self.assertIn(reason, done.stderr)

    @clients.needs("java")
    def test_api_versions_are_those_that_kafkas_tool_prints(self):
        java = clients.java("broker-api-versions", "--bootstrap-server", self.cluster.bootstrap)
        self.assertCountEqual(java.splitlines(), self.tool("broker-api-versions").stdout.splitlines())

    def test_the_flags_of_earlier_releases(self):
        topic, brokers = self.create(), self.cluster.bootstrap
        self.assertEqual("", run([link(self.folder, "console-producer"), "--broker-list", brokers, "--topic", topic], stdin="old\n").stdout)
        self.assertEqual("old\n", self.tool(f"console-consumer --whitelist {topic} --from-beginning --max-messages 1").stdout)
        offsets = run([link(self.folder, "get-offsets"), f"--broker-list={brokers}", "--topic", topic, "--time", "-1", "--offsets", "1"])
        self.assertEqual(f"{topic}:0:1\n", offsets.stdout)

    def test_many_lines_keep_their_order(self):
        topic = self.create("--partitions 3")
        lines = [f"{i % 10}\t{i:060}" for i in range(100_000)]
        self.tool(f"console-producer --topic {topic} --reader-property parse.key=true", stdin="\n".join(lines))
        found = self.read(topic, len(lines), "--formatter-property print.key=true")
        self.assertTrue(sorted(lines) == sorted(found, key=lambda line: line[0]), "each key's lines, once and in order")

    def test_a_line_that_is_not_stored_fails_the_producer(self):
        topic = self.create("--partitions 1 --config max.message.bytes=20000")
        done = self.tool(f"console-producer --topic {topic}", stdin=f"before\n{'x' * 2_000_000}\nbehind\n", check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn("line 2 is skipped", done.stderr)
        self.assertEqual(1, done.returncode)
        self.assertEqual(["before", "behind"], self.read(topic, 2))
        for acks in ("all", "1"):
            done = self.tool(f"console-producer --topic {topic} --request-required-acks {acks}", stdin="x" * 30_000, check=False)
            self.assertEqual(1, done.returncode)
            self.assertIn("0 of 1 input line acknowledged", done.stderr)

    def test_a_line_is_sent_while_the_next_is_incomplete(self):
        topic = self.create()
        producer = subprocess.Popen(self.command(f"console-producer --topic {topic}"), stdin=subprocess.PIPE, bufsize=0)
        self.addCleanup(producer.stdin.close)
        self.addCleanup(producer.kill)
        producer.stdin.write(b"whole\nhal")
        self.assertEqual(["whole"], self.read(topic, 1))
        producer.terminate()
        self.assertEqual(130, producer.wait(30))

    def test_what_could_not_be_written_is_not_committed(self):
        topic = self.create()
        self.tool(f"console-producer --topic {topic}", stdin="kept\n")
        with open("/dev/full", "w") as full:
            done = subprocess.run(self.command(f"console-consumer --topic {topic} --from-beginning --group full"), stdout=full,
                                  stderr=subprocess.PIPE, text=True, timeout=60, check=False)
        self.assertIn("Unable to write to standard out", done.stderr)
        self.assertEqual(["kept"], self.read(topic, 1, "--group full"))

    def test_an_offset_beyond_63_bits_deletes_nothing(self):
        topic, file = self.create(), self.folder / "huge.json"
        self.tool(f"console-producer --topic {topic}", stdin="kept\n")
        file.write_text(f'{{"partitions": [{{"topic": "{topic}", "partition": 0, "offset": {2**64 - 1}}}]}}')
        self.assertIn("below 2^63", self.tool(f"delete-records --offset-json-file {file}", check=False).stderr)
        self.assertEqual(["kept"], self.read(topic, 1))

    def test_a_pattern_finds_topics_that_come_later(self):
        consumers = [self.follow(f"--include late-.* {group}") for group in ("", "--group late")]
        wait_for(lambda: all("waiting for it" in each.output() for each in consumers), 30, "both have looked for topics")
        self.tool("console-producer --topic late-1", stdin="hello\n")
        wait_for(lambda: all("hello\n" in each.output() for each in consumers), 30, "both read the new topic from its start")

    def test_members_share_a_topic_and_outlive_a_broker(self):
        topic = self.create("--partitions 4")
        members = [self.follow(f"--topic {topic} --group shared --from-beginning") for _ in range(2)]
        wait_for(lambda: self.column("shared", "#PARTITIONS", "--members") == ["2", "2"], 60, "each has two partitions")
        coordinator = int(self.column("shared", "(ID)", "--state")[0].strip("()")) - 1
        self.cluster.kill(coordinator)
        self.addCleanup(wait_for, lambda: self.cluster.ready(coordinator), 60, "the broker is back")
        self.addCleanup(self.cluster.restart, coordinator)
        lines = {f"line-{i}" for i in range(40)}
        self.tool(f"console-producer --topic {topic} --batch-size 1", stdin="\n".join(lines))
        wait_for(lambda: lines <= {line for each in members for line in each.output().splitlines()}, 60, "all lines are read")
        for each in members:
            each.signal(signal.SIGTERM)
            self.assertEqual(130, each.wait(30), each.output())
        self.assertEqual(["0"] * 4, self.column("shared", "LAG"))

    def test_offsets_before_the_start_of_the_log_at_several_leaders(self):
        topic = self.create("--replica-assignment 1,2,3")
        self.tool(f"console-producer --topic {topic} --batch-size 1", stdin="old\n" * 3 + "new\n" * 3)
        self.tool(f"consumer-groups --reset-offsets --group behind --topic {topic} --to-earliest --execute")
        plan = self.folder / "trim.json"
        plan.write_text(json.dumps({"partitions": [{"topic": topic, "partition": p, "offset": 1} for p in range(3)]}))
        self.tool("delete-records --offset-json-file", plan)
        self.assertEqual(["new"] * 3, self.read(topic, 3, "--group behind"))

    def test_a_bad_line_in_a_csv_file_resets_nothing(self):
        topic = self.create()
        plan = self.folder / "offsets.csv"
        plan.write_text(f"{topic},0,0\r\n{topic},1,soon\r\n")
        done = self.tool("consumer-groups --reset-offsets --group csv --execute --from-file", plan, check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn("line 2", done.stdout)
        self.assertNotIn("csv", self.tool("consumer-groups --list").stdout)

    def test_no_row_of_a_csv_file_is_dropped_silently(self):
        topic = self.create("--partitions 2")
        plan = self.folder / "padded.csv"
        plan.write_text(f"billing,{topic},0,0\nbilling , {topic} ,1,0\nbiling,{topic},0,0\n")
        done = self.tool("consumer-groups --reset-offsets --group billing --dry-run --export --from-file", plan)
        self.assertEqual([f"{topic},0,0", f"{topic},1,0"], sorted(done.stdout.split()))
        self.assertIn("1 unused row for the group 'biling'", done.stderr)
        plan.write_text(f"{topic},0,0\n{topic},0,1\n")
        done = self.tool("consumer-groups --reset-offsets --group billing --dry-run --from-file", plan, check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn("line 2", done.stdout)

    def test_the_printed_rollback_plan_moves_replicas_back(self):
        topic = self.create("--replica-assignment 1:2")
        self.tool(f"console-producer --topic {topic}", stdin="moved\n")
        plan = self.folder / "plan.json"

        def move(text):
            plan.write_text(text)
            told = self.tool("reassign-partitions --execute --reassignment-json-file", plan).stdout
            wait_for(lambda: "Clearing" in self.tool("reassign-partitions --verify --reassignment-json-file", plan).stdout, 60, "moved")
            return clients.lines(told)[1]
        rollback = move(json.dumps({"partitions": [{"topic": topic, "partition": 0, "replicas": [1, 3]}]}))
        move(rollback)
        self.assertIn("Replicas: 1,2\t", self.tool(f"topics --describe --topic {topic}").stdout)


if __name__ == "__main__":
    results.main()
