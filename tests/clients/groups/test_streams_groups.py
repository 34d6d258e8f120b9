"""Groups with group.protocol=streams (KIP-1071): Kafka Streams 4.4, kafka-streams-groups, and Kronika's own commands.

With KRONIKA_TEST_PEER=kafka the cases that need only Kafka's own programs run against one broker of Apache Kafka.
"""

import json
import signal
import sys
import unittest
import urllib.request
from pathlib import Path

CLIENTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CLIENTS.parent / "support"), str(CLIENTS / "exactly_once")]
import clients
import members
import results
import wire
from cluster import PEER_IS_KAFKA, long_form
from process import ROOT, Process, run, wait_for
from schemas import APIS, ERRORS
from secured import SecuredTest
from stage import Stage
from members import MISSING_INTERNAL_TOPICS, StreamsMember, counting

PARTITIONS, ROUND, SECONDS = 4, 200, 180
NAMES = ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"]
LOWER_BOUNDS_OF_KAFKA = {"group.streams.min.heartbeat.interval.ms": 100, "group.streams.min.session.timeout.ms": 1000}
only_kronika = unittest.skipIf(PEER_IS_KAFKA, "needs Kronika's commands, or three brokers")


class StreamsStage(Stage):
    CONFIGS = Stage.CONFIGS | {"group.streams.heartbeat.interval.ms": 500, "group.streams.session.timeout.ms": 8000,
                               "group.streams.initial.rebalance.delay.ms": 0, "group.streams.num.standby.replicas": 1,
                               **(LOWER_BOUNDS_OF_KAFKA if PEER_IS_KAFKA else {})}

    def setUp(self):
        self.group = self.topic("app")
        for suffix in ("in", "names", "out"):
            members.create(self.cluster.bootstrap, f"{self.group}-{suffix}", PARTITIONS, self.BROKERS)

    def coordinator(self):
        def found():
            with wire.Connection(self.cluster.port(0)) as connection:
                told = APIS["FindCoordinator"].ask(connection, 3, key=self.group)
            return told["error_code"] == 0 and (told["node_id"],)
        node, = wait_for(found, 60, "the group has a coordinator")
        return 0 if PEER_IS_KAFKA else node - 1

    def member(self, name="first", **more):
        """One that counts the group's input and has all its tasks."""
        connection = self.enterContext(wire.Connection(self.cluster.port(self.coordinator())))
        member = StreamsMember(connection, self.group, counting(f"{self.group}-in", f"{self.group}-counts-changelog"), name, **more)
        wait_for(lambda: member.beat() and len(member.active) == PARTITIONS, 60, "the member has its tasks")
        member.beat()
        return member

    def commit(self, member, offset):
        told = APIS["OffsetCommit"].ask(member.connection, 9, **member.names, generation_id_or_member_epoch=member.told["member_epoch"],
                                        topics=[{"name": f"{self.group}-in", "partitions": [{"committed_offset": offset}]}])
        self.assertEqual(0, told["topics"][0]["partitions"][0]["error_code"])


@clients.needs("kcat")
@clients.needs_kafka_python()
class Application(StreamsStage):
    def setUp(self):
        super().setUp()
        built = run([CLIENTS / "exactly_once" / "build.sh", "streams"], 1200, check=False)
        if built.returncode == 77:
            self.skipTest(built.stderr)
        self.assertEqual(0, built.returncode, built.stderr)
        self.class_path, self.count, self.running, self.starts = built.stdout.strip(), 0, {}, 0
        run(["kcat", "-b", self.cluster.bootstrap, "-P", "-t", f"{self.group}-names", "-K", ":", "-X", "partitioner=murmur2"],
            stdin="".join(f"{digit}:{name}\n" for digit, name in enumerate(NAMES)))

    def start(self, instance, protocol="streams"):
        self.starts += 1
        command = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={self.folder}",
                   "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", self.class_path, "Enrich", self.cluster.bootstrap, self.group,
                   protocol, instance, self.folder / f"{self.group}-{instance}"]
        self.running[instance] = self.enterContext(Process(command, self.folder / f"{self.group}-{self.starts}.log"))

    def end(self, instance, how):
        process = self.running.pop(instance)
        process.signal(how)
        process.wait(SECONDS)

    def wait(self, condition, what):
        def checked():
            self.assertTrue(all(each.running() for each in self.running.values()), "an instance has ended by itself")
            return condition()
        try:
            wait_for(checked, SECONDS, what, 0.3)
        except AssertionError:
            for instance, process in self.running.items():
                print(instance, process.output()[-4000:], flush=True)
            raise

    def feed(self):
        members.fill(self.cluster.bootstrap, f"{self.group}-in", PARTITIONS, map(str, range(self.count, self.count + ROUND)))
        self.count += ROUND

    def wait_counted(self):
        self.wait(lambda: len(self.read(f"{self.group}-out")) >= self.count, f"{self.count} records are counted")
        rows = [record.value.split() for record in self.read(f"{self.group}-out")]
        self.assertEqual(list(range(self.count)), sorted(int(number) for number, _, _ in rows))
        self.assertEqual(sorted((NAMES[number % 10], number // 10 + 1) for number in range(self.count)),
                         sorted((name, int(counted)) for _, counted, name in rows), "the state counted each number once")

    def wait_queries(self):
        """Every instance names the same host for a key, that host has its count, and another is its standby."""
        def answered():
            said = {instance: (process.json_lines() or [{"digits": []}])[-1]["digits"] for instance, process in self.running.items()}
            places = [[(active, standbys) for active, standbys, _ in digits] for digits in said.values()]
            return places[0] and all(each == places[0] for each in places) and all(
                active in said and said[active][digit][2] == self.count // 10 and standbys == sorted(set(said) - {active})
                for digit, (active, standbys) in enumerate(places[0])) and {active for active, _ in places[0]} == set(said)
        self.wait(answered, "interactive queries find their hosts")

    def listed_type(self):
        with wire.Connection(self.cluster.port(self.coordinator())) as connection:
            return [each["group_type"] for each in APIS["ListGroups"].ask(connection)["groups"] if each["group_id"] == self.group]

    def test_counts_and_answers_queries(self):
        self.feed()
        self.start("a")
        self.wait_counted()
        self.wait_queries()
        self.assertEqual(["streams"], self.listed_type())

    @long_form
    @only_kronika
    def test_counts_exactly_once_while_instances_and_coordinators_are_killed(self):
        self.start("a")
        self.start("b")
        self.feed()
        self.wait_counted()
        self.wait_queries()
        for instance in ("a", "b"):
            coordinator = self.coordinator()
            written = len(self.read(f"{self.group}-out", "read_uncommitted"))
            self.feed()
            self.wait(lambda before=written: len(self.read(f"{self.group}-out", "read_uncommitted")) > before, "it is at work")
            self.feed()
            self.end(instance, signal.SIGKILL)
            self.cluster.kill(coordinator)
            self.wait_counted()
            self.cluster.restart(coordinator)
            wait_for(lambda broker=coordinator: self.cluster.ready(broker), SECONDS, "the broker is ready")
            self.start(instance)
            self.feed()
            self.wait_counted()
            self.wait_queries()

    @long_form
    def test_goes_from_classic_to_streams_and_back(self):
        for protocol in ("classic", "streams", "classic"):
            self.feed()
            self.start("a", protocol)
            self.wait_counted()
            self.assertEqual([protocol], self.listed_type())
            self.end("a", signal.SIGTERM)


class Tools(StreamsStage):
    def tool(self, *words):
        done = run([ROOT / "bench" / "peer" / "kafka.sh", "tool", "streams-groups", "--bootstrap-server", self.cluster.bootstrap, *words],
                   120, False)
        return [" ".join(line.replace(self.group, "G").split()) for line in done.stdout.splitlines() if line.strip()]

    @long_form
    @clients.needs("java")
    def test_kafka_streams_groups(self):
        """Kafka prints the same."""
        members.fill(self.cluster.bootstrap, f"{self.group}-in", 1, map(str, range(5)))
        member, group = self.member(), ["--group", self.group]
        self.commit(member, 2)

        def while_it_runs(*words):
            member.beat()
            return self.tool(*words)
        self.assertIn("G Stable", while_it_runs("--list", "--state"))
        self.assertRegex(while_it_runs("--describe", *group, "--members")[1], r"^G first first \S+ ACTIVE: 0:\[0,1,2,3\];$")
        self.assertIn("G G-in 0 3", while_it_runs("--describe", *group))
        self.assertRegex(" ".join(while_it_runs("--delete", *group)), "not EMPTY|not empty")
        member.leave()
        self.assertIn("G G-in 0 1", self.tool("--reset-offsets", *group, "--input-topic", f"{self.group}-in:0", "--to-offset", "1",
                                             "--execute"))
        self.assertEqual([1], list(members.committed(self.cluster.bootstrap, self.group).values()))
        self.assertIn("Deletion of requested streams groups ('G') was successful.",
                      self.tool("--delete", *group, "--delete-all-internal-topics"))
        self.assertNotIn("G", self.tool("--list"))
        self.assertNotIn(f"{self.group}-counts-changelog", clients.kcat(self.cluster.bootstrap, "-L"))

    def in_console(self):
        request = urllib.request.Request(f"http://127.0.0.1:{self.cluster.admin_port(0)}/console/api/members",
                                         f"group={self.group}".encode(), {"X-Kronika-Console": "1"})
        with urllib.request.urlopen(request, timeout=30) as response:
            return json.load(response)["members"]

    @only_kronika
    def test_kronika_group(self):
        def printed(*words):
            return json.loads(self.cluster.command("group", *words, "--format", "json").stdout)
        members.fill(self.cluster.bootstrap, f"{self.group}-in", 1, map(str, range(5)))
        member = self.member(user_endpoint={"host": "a", "port": 1})
        self.commit(member, 2)
        self.assertIn((self.group, "Stable"), [(each["group"], each["state"]) for each in printed("list", "--type", "streams")])
        told = printed("describe", self.group)
        self.assertEqual(("streams", 3, ["first"] * PARTITIONS), (told["type"], told["lag"], [x["member"] for x in told["partitions"]]))
        self.assertEqual([("a:1", "0_0,0_1,0_2,0_3")], [(each["endpoint"], each["active_tasks"]) for each in told["members"]])
        self.assertEqual([("a:1", PARTITIONS, 0)], [(x["endpoint"], x["active_tasks"], x["standby_tasks"]) for x in self.in_console()])
        self.assertNotEqual(0, self.cluster.command("group", "delete", self.group, check=False).returncode)
        saved = self.cluster.command("backup", self.folder / "backup", "--topic", f"{self.group}-in", "--accept-loss", "--format", "json")
        self.assertEqual([1], [each["groups"] for each in json.loads(saved.stdout)])
        member.leave()
        self.cluster.command("group", "reset-offsets", self.group, "--all-topics", "--to-earliest")
        self.assertEqual(5, printed("describe", self.group)["lag"])
        self.cluster.command("group", "delete", self.group)
        self.assertNotIn(self.group, [each["group"] for each in printed("list")])

    @only_kronika
    def test_offsets_without_their_changelog_are_a_loss(self):
        source, changelog, backup = f"{self.group}-in", f"{self.group}-counts-changelog", self.folder / self.group
        member = self.member()
        self.commit(member, 0)
        member.leave()

        def assert_is_loss(*words):
            for dry_run in (("--dry-run",), ()):
                done = self.cluster.command(*words, *dry_run, check=False)
                self.assertEqual(1, done.returncode, done.stderr)
                self.assertRegex(done.stderr, f"(?s){changelog} is not.*--accept-loss")
            for way_out in ("--no-groups", "--accept-loss"):
                self.cluster.command(*words, "--dry-run", way_out)
        assert_is_loss("backup", backup, "--topic", source)
        self.assertFalse(backup.exists())
        self.cluster.command("backup", backup, "--topic", source, "--topic", changelog)
        assert_is_loss("restore", backup, "--topic", f"{source}={source}-again")

    @only_kronika
    def test_mistyped_commands_warn(self):
        self.assertIn("no group type stream;", self.cluster.command("group", "list", "--type", "stream").stderr)
        self.assertEqual("", self.cluster.command("group", "list", "--type", "Streams").stderr)
        self.assertIn("nothing was set", self.cluster.command("group", "config", "streams.num.standby.replicas=1").stderr)

    @only_kronika
    def test_describe_says_why_a_group_is_not_ready(self):
        member = self.member()
        self.cluster.command("topic", "delete", f"{self.group}-in")
        wait_for(lambda: member.beat() and f"{self.group}-in are missing" in self.cluster.command("group", "describe", self.group).stdout,
                 30, "the missing topic is named")


@only_kronika
class InternalTopics(SecuredTest):
    """Safety rule K7: they are created as if the member had sent CreateTopics."""

    BROKERS = 1
    RIGHTS = "enforce"

    def join(self, **changelog):
        """As a new user with a group and an input of its name."""
        self.name = self.topic("app")
        root = self.enterContext(self.cluster.as_root())
        APIS["CreateTopics"].ask(root, topics=[{"name": self.name, "num_partitions": 3, "replication_factor": 1}], timeout_ms=30_000)
        wait_for(lambda: root.find_coordinator(self.name)[0] == 0, 30, "groups have a coordinator")
        self.cluster.add_user(self.name)
        self.cluster.allow(f"User:{self.name}", "read", "group", self.name)
        self.cluster.allow(f"User:{self.name}", "read", "topic", self.name, prefixed=True)
        connection = self.enterContext(self.cluster.connect(user=self.name))
        return root, StreamsMember(connection, self.name, counting(self.name, f"{self.name}-changelog", **changelog))

    def wait_status(self, member, text):
        wait_for(lambda: text in member.status(MISSING_INTERNAL_TOPICS), 30, f"the status says: {text}")

    def test_need_create_and_count_against_the_mutation_quota(self):
        root, member = self.join(topic_configs=[{"key": "cleanup.policy", "value": "compact"}])
        self.wait_status(member, "not authorized to CREATE")

        def set_quota(**change):
            APIS["AlterClientQuotas"].ask(root, entries=[{"entity": [{"entity_type": "user", "entity_name": self.name}],
                                                          "ops": [{"key": "controller_mutation_rate", **change}]}])
        set_quota(value=0.001)
        self.cluster.allow(f"User:{self.name}", "create", "topic", self.name, prefixed=True)
        wait_for(lambda: member.beat() and not member.status(MISSING_INTERNAL_TOPICS), 30, "the changelog overdraws the quota")
        self.assertIn("compact", self.cluster.command("topic", "describe", f"{self.name}-changelog").stdout)
        self.cluster.command("topic", "delete", f"{self.name}-changelog", "--now")
        self.wait_status(member, "controller_mutation_rate")
        set_quota(remove=True)
        wait_for(lambda: not member.status(MISSING_INTERNAL_TOPICS), 30, "the changelog is created again")

    def test_a_refusal_of_the_controller_is_in_the_status(self):
        _, member = self.join(replication_factor=7)
        self.cluster.allow(f"User:{self.name}", "create", "topic", self.name, prefixed=True)
        self.wait_status(member, f"the creation of {self.name}-changelog failed")

    def test_a_heartbeat_gives_up_after_100_topics_that_it_cannot_create(self):
        _, member = self.join()
        changelogs = [{"name": f"{self.name}-{number}"} for number in range(1001, 1200)]
        member.next["topology"]["subtopologies"][0]["state_changelog_topics"] = changelogs
        self.wait_status(member, f"not authorized to CREATE topic {self.name}-1100.")

    def test_a_large_heartbeat_is_refused_before_its_rights_are_checked(self):
        _, member = self.join()
        member.next |= {"group_id": "forbidden", "topology": counting("x" * 30_000)}
        member.next["topology"]["subtopologies"] *= 70
        self.assertIn("can't be larger than 2097152 bytes", member.beat()["error_message"])

    def test_the_host_of_an_endpoint_is_bounded(self):
        _, member = self.join()
        member.next["user_endpoint"] = {"host": "x" * 256, "port": 80}
        self.assertEqual(ERRORS["INVALID_REQUEST"], member.beat()["error_code"])
        member.next["user_endpoint"]["host"] = "x" * 255
        wait_for(lambda: member.beat()["error_code"] == 0, 30, "the member has joined")

    def test_the_clusters_own_topics_are_refused(self):
        root, _ = self.join()
        told = StreamsMember(root, self.name, counting("__consumer_offsets")).beat()
        self.assertEqual(ERRORS["STREAMS_INVALID_TOPOLOGY"], told["error_code"])


if __name__ == "__main__":
    results.main()
