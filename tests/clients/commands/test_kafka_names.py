"""Links to `kronika` with the names of Kafka's tools print what those tools print against Apache Kafka (scenes.py).

    KRONIKA_TEST_PEER=kafka REWRITE=1 test_kafka_names.py    records with Kafka's tools
    KRONIKA_TEST_FORM=long test_kafka_names.py               Kafka's tools print it against Kronika, too

Each mask below has its reason; docs/reference/kafka-tools.md lists the differences for users.
"""

import json
import sys
import tempfile
import unittest
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import members
import ports
import results
from cluster import BINARY, ClusterTest
from process import Process, run, wait_for
from scenes import MEASURES, Scene, with_java, with_links

# Kronika words its errors itself.
IDS = ((r"TopicId: \S+", "TopicId: <id>"), (r"(topic command : ).*", r"\1<the broker's words>"))
SIZES = ((r'"size":\d+', '"size":<n>'), (r'"logDir":"[^"]*"', '"logDir":"<folder>"'))
REFUSALS = ((r"(errors\.\w+Exception: ).*", r"\1<the broker's words>"), (r"^([\w-]+-\d+: )(?!replicas).*", r"\1<the broker's words>"))
# Kafka's default stands in log.retention.hours, which is no synonym.
RETENTION = ((r", DEFAULT_CONFIG:log\.retention\.ms=\d+", ""),)
# The reassignment tool prints its stack traces on the standard output, and names the brokers' folders.
MOVES = ((r"^(\s+at |\s+\.\.\. \d+ more|Caused by: |(org|java)\.\S+Exception).*", ""), (r'"/[^"]*"', '"<folder>"'), REFUSALS[1])
# Kafka lists quotas in the order of its brokers' hash maps, and has no first administrator.
QUOTAS = ((r"(?<= are )\w+_.*", lambda found: ", ".join(sorted(found[0].split(", ")))), (r"^SCRAM .* 'admin' .*", ""))
# Kafka's proposal is random.
PROPOSAL = ((r'"replicas":\[[23],[23]\](,"log_dirs":\["any")', r'"replicas":[<2 and 3>]\1'),)
# Kafka's controllers have listeners of their own, and no directory ids in a static quorum. Its leader tells a time of its last fetch.
QUORUM = ((r'"directoryId": "[^"]*", ', ""), (r"\w+://", "<listener>://"), (r"(?<=\s)[\w-]{22}(?=\s)", "<id>"),
          (r"\t(-1|\d+ ms ago) ?(?=\t.*Leader)", "\t0"), (r" \t", "\t"), *MEASURES)
# Kronika serves fewer APIs and versions (docs/reference/compatibility.md).
VERSIONS = ((r"(\(\d+\): )[^,\n]*", r"\1<versions>"), (r"id: \d", "id: <id>"))


@clients.needs_kafka_python()
class AdminScenes:
    SETTINGS: ClassVar = {"topic_defaults": "{min.insync.replicas: 1}"}  # as the peer's brokers have it; it is told

    def test_topics(self):
        scene = Scene(self, errors=1)

        def topics(*words, **options):
            scene.tool("topics", *words, more=IDS, **options)
        three = "1:2:3,2:3:1,3:1:2"
        topics("--create", "--topic", "orders", "--replica-assignment", three, "--config", "retention.ms=1000000",
               "--config", "cleanup.policy=compact", "--config", "max.message.bytes=2000000")
        topics("--create", "--topic", "orders", "--partitions", "1", "--replication-factor", "3")
        topics("--create", "--topic", "orders", "--partitions", "1", "--replication-factor", "3", "--if-not-exists")
        topics("--create", "--topic", "a.b", "--replica-assignment", "1:2:3")
        topics("--create", "--topic", "more", "--replica-assignment", "3:2,2:1")
        topics("--create", "--topic", "bad/name", "--partitions", "1", "--replication-factor", "1")
        topics("--create", "--topic", "none", "--partitions", "0")
        topics("--create", "--topic", "none", "--replication-factor", "0")
        topics("--create", "--topic", "none", "--replication-factor", "9", "--partitions", "1")
        topics("--create", "--topic", "none", "--replica-assignment", "1:2,3")
        topics("--create", "--topic", "none", "--config", "retention.ms")
        self.wait_for_leaders("orders", "a.b", "more")
        topics("--list")
        topics("--list", "--topic", "or.*")
        topics("--list", "--topic", "orders,more", "--exclude-internal")
        topics("--list", "--topic", "nothing")
        topics("--describe")
        topics("--describe", "--topic", "orders")
        topics("--describe", "--topic=or.*|more")
        topics("-describe", "--topi", "orders", "--partition-size", "2")
        topics("--describe", "--topic", "nothing")
        topics("--describe", "--topic", "nothing", "--if-exists")
        topics("--describe", "--topics-with-overrides")
        topics("--describe", "--under-replicated-partitions")
        topics("--describe", "--unavailable-partitions")
        topics("--describe", "--under-min-isr-partitions")
        topics("--describe", "--at-min-isr-partitions")
        topics("--alter", "--topic", "more", "--partitions", "3", "--replica-assignment", "3:2,2:1,1:3")
        topics("--alter", "--topic", "more", "--partitions", "2")
        topics("--alter", "--topic", "nothing", "--partitions", "2")
        topics("--alter", "--topic", "nothing", "--partitions", "2", "--if-exists")
        topics("--alter", "--topic", "more")
        self.wait_for_leaders("more")
        topics("--describe", "--topic", "more")
        topics("--delete", "--topic", "a.b")
        topics("--delete", "--topic", "nothing")
        topics("--delete", "--topic", "nothing", "--if-exists")
        topics("--delete", "--topic", "orders,more")
        topics("--list")
        topics("--topic", "orders")
        topics("--list", "--create", "--topic", "orders")
        topics("--list", "--partitions", "3")
        topics("--list", "--if-not-exists")
        topics("--describe", "--topics-with-overrides", "--unavailable-partitions")
        topics("--create")
        topics("--list", "--nonsense")
        topics("--list", "--topic")
        scene.compare("names_topics")

    def test_partitions(self):
        scene = Scene(self, errors=1)

        def offsets(*words):
            scene.tool("get-offsets", *words)
        for name, size in (("counted", 3), ("other", 12)):
            members.create(self.cluster.bootstrap, name, size, self.BROKERS)
            members.fill(self.cluster.bootstrap, name, size, [f"{name} {i}" for i in range(24)])
        offsets("--topic", "counted")
        offsets("--topic", "other", "--time", "earliest")
        offsets("--topic", "counted|other", "--time", "-1", "--partitions", "0,2")
        offsets("--topic-partitions", "counted:1-,other:-3,other:10")
        offsets("--topic-partitions", "counted:0-2", "--exclude-internal-topics")
        offsets("--topic", "counted", "--time", "1000")
        offsets("--topic", "counted", "--time", "99999999999999")
        offsets("--topic", "nothing")
        offsets("--topic", "counted", "--time", "soon")
        offsets("--topic", "counted", "--partitions", "one")
        offsets("--topic", "counted", "--topic-partitions", "other:1")
        scene.tool("log-dirs", "--describe", "--topic-list", "counted,nothing", more=SIZES)
        scene.tool("log-dirs", "--describe", "--topic-list", "other", "--broker-list", "2", more=SIZES)
        scene.tool("log-dirs", "--describe", "--broker-list", "2,9")
        scene.tool("log-dirs", "--topic-list", "counted")
        plan = self.folder / "plan.json"

        def delete(partitions, **more):
            plan.write_text(json.dumps({"partitions": [{"topic": t, "partition": p, "offset": o} for t, p, o in partitions], **more}))
            scene.tool("delete-records", "--offset-json-file", plan, in_any_order=True)
        delete([("counted", 0, 3), ("counted", 1, 2), ("other", 0, -1)], version=1)
        offsets("--topic", "counted", "--time", "-2")
        delete([("counted", 0, 3), ("counted", 0, 4)])
        delete([("counted", 0, 3)], version=2)
        plan.write_text("nothing")
        scene.tool("delete-records", "--offset-json-file", plan)
        scene.tool("delete-records")

        def elect(*words):
            scene.tool("leader-election", *words)
        elect("--election-type", "preferred", "--topic", "counted", "--partition", "0")
        elect("--election-type", "preferred", "--all-topic-partitions")
        elect("--election-type", "preferred", "--topic", "nothing", "--partition", "0")
        plan.write_text(json.dumps({"partitions": [{"topic": "counted", "partition": p} for p in range(3)]}))
        elect("--election-type", "PREFERRED", "--path-to-json-file", plan)
        elect("--election-type", "any", "--all-topic-partitions")
        elect("--election-type", "preferred", "--topic", "counted")
        elect("--election-type", "preferred")
        elect("--all-topic-partitions")
        scene.tool("topics", "--delete", "--topic", "counted|other")
        scene.compare("names_partitions")

    def test_configs(self):
        scene = Scene(self)

        def configs(words, *more, **options):
            scene.tool("configs", *words.split(), *more, more=REFUSALS + RETENTION, **options)
        self.addCleanup(scene.run, "topics", "--delete", "--topic", "tuned|plain")
        for name in ("tuned", "plain"):
            members.create(self.cluster.bootstrap, name, 1)
        self.wait_for_leaders("tuned", "plain")
        file = self.folder / "configs.properties"
        file.write_text("# from a file\nmax.message.bytes = 2000000\n")
        configs("--alter --entity-type topics --entity-name tuned --add-config", "retention.ms = 5000000,cleanup.policy=[compact,delete]")
        configs("--describe --entity-type topics --entity-name tuned")
        configs("--alter --topic tuned --delete-config retention.ms,segment.ms --add-config-file", file)
        configs("--describe --entity-type topics")
        configs("--describe --topic tuned --all", only="compression.type")  # the brokers do not have the same configs
        configs("--describe --topic nothing")
        configs("--alter --topic nothing --add-config retention.ms=1")
        configs("--alter --topic tuned --add-config retention.ms=soon")
        configs("--alter --topic tuned --add-config retention.ms")
        configs("--alter --topic tuned --add-config a/b=1")
        configs("--alter --entity-type brokers --entity-default --add-config message.max.bytes=3000000")
        configs("--alter --broker 2 --add-config message.max.bytes=4000000")
        configs("--describe --entity-type brokers --entity-name 2")
        configs("--describe --broker-defaults", only="message.max.bytes")  # Kafka's controller adds min.insync.replicas by itself
        configs("--describe --entity-type brokers", only="configs for")
        configs("--describe --broker 1 --all", only=" message.max.bytes")
        configs("--alter --broker-defaults --delete-config message.max.bytes")
        configs("--alter --entity-type brokers --entity-name 2 --delete-config message.max.bytes")
        configs("--describe --broker 2")
        configs("--describe --broker 9")
        configs("--describe --broker two")
        configs("--describe")
        configs("--describe --entity-type things")
        configs("--describe --entity-type topics --entity-default")
        configs("--alter --topic tuned")
        configs("--alter --entity-type brokers --add-config a=1")
        configs("--topic tuned")
        scene.compare("names_configs")

    def test_quotas_and_groups(self):
        scene = Scene(self, errors=2)
        rates = "producer_byte_rate=1024,consumer_byte_rate=10485760,request_percentage=12.5,controller_mutation_rate=0.0005"
        pair = "--entity-type users --entity-default --entity-type clients --entity-name app"
        for words in (f"--alter --user alice --add-config {rates}",
                      "--alter --user bob --add-config producer_byte_rate=5,request_percentage=1",
                      "--alter --user-defaults --add-config consumer_byte_rate=1e9",
                      f"--alter {pair} --add-config producer_byte_rate=7",
                      "--alter --user alice --client app --add-config producer_byte_rate=8",
                      "--alter --ip 127.0.0.9 --add-config connection_creation_rate=10",
                      "--alter --ip-defaults --add-config connection_creation_rate=100000",
                      "--describe --entity-type users", "--describe --user-defaults", f"--describe {pair}",
                      "--describe --entity-type users --entity-type clients", "--describe --entity-type clients",
                      "--describe --entity-type ips",
                      "--alter --user alice --delete-config request_percentage",
                      "--alter --client app --delete-config request_percentage",
                      "--alter --client app --add-config producer_byte_rate=fast",
                      "--alter --client app --add-config producer_byte_rate=0",
                      "--describe --user alice", "--describe --user alice --ip 127.0.0.9",
                      "--describe --group billing",
                      "--alter --group billing --add-config consumer.session.timeout.ms=50000,consumer.heartbeat.interval.ms=6000",
                      "--alter --group billing --add-config no.such.config=1",
                      "--describe --entity-type groups --entity-name billing",
                      "--alter --group billing --delete-config consumer.session.timeout.ms",
                      "--alter --entity-type groups --entity-default --add-config consumer.session.timeout.ms=50000",
                      "--describe --entity-type groups"):
            scene.tool("configs", *words.split(), more=REFUSALS + QUOTAS, in_any_order=True)
        scene.tool("configs", "--describe", "--group", "billing", "--all", only="consumer.session")
        scene.compare("names_tenants")

    def test_reassign(self):
        scene = Scene(self)
        file = self.folder / "moves.json"

        def reassign(words, *plan):
            file.write_text(json.dumps({"version": 1, "partitions": [{"topic": t, "partition": p, "replicas": r} for t, p, r in plan]}))
            scene.tool("reassign-partitions", *words.split(), *(["--reassignment-json-file", file] if plan else []), more=MOVES)

        def generate(words):
            file.write_text(json.dumps({"version": 1, "topics": [{"topic": "light"}]}))
            scene.tool("reassign-partitions", "--generate", "--topics-to-move-json-file", file, *words.split(), more=MOVES + PROPOSAL)

        def settle():
            wait_for(lambda: "No partition" in scene.run("reassign-partitions", "--list").stdout, 60, "no move is under way")
        self.addCleanup(scene.run, "topics", "--delete", "--topic", "light|heavy")
        scene.run("topics", "--create", "--topic", "light", "--replica-assignment", "1:2,2:1")
        scene.run("topics", "--create", "--topic", "heavy", "--replica-assignment", "1:2")
        members.fill(self.cluster.bootstrap, "heavy", 1, ["x" * 100_000] * 80)
        self.wait_for_leaders("light", "heavy")
        light, heavy = [("light", 0, [1, 3]), ("light", 1, [2, 3, 1])], ("heavy", 0, [1, 3])
        reassign("--list")
        generate("--broker-list 2,3 --disable-rack-aware")
        generate("--broker-list 2,2")
        reassign("--verify --preserve-throttles", *light)
        reassign("--execute --disallow-replication-factor-change", light[1])
        reassign("--execute --timeout 20000", *light)
        settle()
        reassign("--verify", *light)
        reassign("--execute --throttle 1000", heavy)
        wait_for(lambda: "heavy-0" in scene.run("log-dirs", "--describe", "--broker-list", "3").stdout, 60, "the new replica is there")
        reassign("--list")
        reassign("--verify", heavy)
        reassign("--execute", heavy)
        reassign("--execute --additional --throttle 2000", heavy)
        scene.tool("configs", "--describe", "--topic", "heavy", more=((r" synonyms=.*", ""),))
        scene.tool("configs", "--describe", "--broker", "3", more=((r" synonyms=.*", ""),))
        reassign("--cancel --preserve-throttles", heavy)
        settle()
        reassign("--cancel", heavy)
        scene.tool("configs", "--describe", "--broker", "3")
        reassign("--execute", ("light", 0, [1, 9]))
        reassign("--execute", ("light", 0, [1, 1]))
        reassign("--execute", ("light", 7, [1, 2]))
        reassign("--execute", ("nothing", 0, [1, 2]))
        reassign("--execute", light[0], light[0])
        reassign("--execute")
        reassign("--list --throttle 1")
        reassign("--list --verify")
        scene.compare("names_reassign")

    def test_cluster(self):
        scene = Scene(self)
        scene.tool("broker-api-versions", more=VERSIONS)
        for words in ("--status", "--replication", "--replication --human-readable", "--status --replication",
                      "--status --human-readable", ""):
            scene.tool("metadata-quorum", "describe", *words.split(), more=QUORUM)
        scene.compare("names_cluster")

    def wait_for_leaders(self, *topics):
        """Each partition is led by its first replica, and all are in sync, as every broker says."""
        import kafka
        admin = kafka.KafkaAdminClient(bootstrap_servers=self.cluster.bootstrap)
        self.addCleanup(admin.close)

        def led():
            told = admin.describe_topics(list(topics))
            return all(p["leader_id"] == p["replica_nodes"][0] and len(p["isr_nodes"]) == len(p["replica_nodes"])
                       for t in told for p in t["partitions"])
        wait_for(led, 30, "preferred replicas lead")


@with_links
class AdminLinks(AdminScenes, ClusterTest):
    pass


@with_java
class AdminJava(AdminScenes, ClusterTest):
    pass


class Links(ClusterTest):
    BROKERS = 1

    def test_links(self):
        folder = self.folder / "bin"
        made = run([BINARY, "links", folder]).stdout.splitlines()
        self.assertIn(str(folder / "kafka-topics.sh"), made)
        self.assertEqual(made, run([BINARY, "links", folder]).stdout.splitlines(), "again")
        for link in made:
            self.assertIn("--bootstrap-server", run([link, "--help"], check=False).stderr, link)
        self.assertEqual("\n", run([folder / "kafka-topics.sh", "--list", "--bootstrap-server", self.cluster.bootstrap]).stdout)
        other = folder / "kafka-nothing.sh"
        other.symlink_to(BINARY)
        done = run([other, "--list"], check=False)
        self.assertEqual(2, done.returncode)
        self.assertIn("kafka-topics.sh", done.stderr)


@clients.needs("kcat")
class KafkasNodeFile(unittest.TestCase):
    def test_a_broker_from_a_server_properties(self):
        with tempfile.TemporaryDirectory(prefix="kronika-test-") as folder:
            port = ports.base_port(1)
            file, founding = Path(folder, "server.properties"), Path(folder, "founding")
            file.write_text(f"""process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 100}
controller.listener.names=CONTROLLER
log.dirs={folder}/data
num.partitions=3
kronika.admin_listener=127.0.0.1:{port + 552}
kronika.shards=0
""")
            founding.write_text(run([BINARY, "format", "--brokers", f"1@127.0.0.1:{port + 100}"]).stdout)
            told = run([BINARY, "format", "--config", file, "--from", founding]).stderr
            self.assertIn("process.roles: ", told, "what is not taken is named")
            with Process([BINARY, "start", "--config", file], Path(folder, "log")) as broker:
                wait_for(lambda: "listening for clients" in broker.output(), 20, "it serves")
                at = f"127.0.0.1:{port}"
                clients.kcat(at, "-P", "-t", "made", stdin="hello\n")
                self.assertEqual("hello\n", clients.kcat(at, "-C", "-t", "made", "-e", "-q"))
                self.assertEqual(3, len(clients.kcat_metadata(at, "-t", "made")["topics"][0]["partitions"]))


if __name__ == "__main__":
    results.main()
