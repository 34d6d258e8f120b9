"""What the tests of mirrors share: a source, a Kronika target, and a link for each case.

A class shares its two clusters. Each case's link selects only the topics and groups that begin with its name.
KRONIKA_TEST_MIRROR_SOURCE=kronika replaces Apache Kafka, which saves CPU while debugging; cases that need Kafka are then skipped.
KRONIKA_TEST_MIRROR_WAIT_SECONDS limits each wait. The test files name further variables.
"""

import json
import os
import sys
import unittest
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import wire
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, Kafka, Kronika
from process import run, wait_for


def parameter(name, default):
    return type(default)(os.environ.get(f"KRONIKA_TEST_MIRROR_{name}", default))


SECONDS = parameter("WAIT_SECONDS", 90)
SOURCE_IS_KAFKA = parameter("SOURCE", "kafka") == "kafka"
REFUSED, NEEDS_ATTENTION = 1, 10  # exit codes
NOT_ENOUGH_REPLICAS = 19
BROKER_CONFIGS = {"offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2, "group.initial.rebalance.delay.ms": 0,
                  "log.retention.check.interval.ms": 500, "log.cleaner.backoff.ms": 500}
NODE_SETTINGS = SMALL_JOURNAL | {"broker_defaults": json.dumps(BROKER_CONFIGS)}
needs_kafka = unittest.skipUnless(SOURCE_IS_KAFKA, "needs Apache Kafka as the source")


class Kafka4(Kafka):
    """With one broker, it enforces ACLs on the resources that have some."""

    PROPERTIES = (*(f"{key}={value}" for key, value in BROKER_CONFIGS.items()), "auto.create.topics.enable=false",
                  "log.cleaner.dedupe.buffer.size=4000000", "allow.everyone.if.no.acl.found=true",
                  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
    command = Kronika.command

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._environment["JDK_JAVA_OPTIONS"] = "-XX:TieredStopAtLevel=1"  # The optimizing compiler does not pay off in a test.
        if self.brokers > 1:  # Until the quorum has formed, the authorizer lets only super users vote.
            self.PROPERTIES += ("super.users=User:ANONYMOUS",)

    def add_listener(self, protocol, port, advertised_port):
        """Gives the only broker a second listener, EXTERNAL."""
        usual = f"PLAINTEXT://127.0.0.1:{self.port(0)},CONTROLLER://127.0.0.1:{self.port(0) + 100}"
        self.PROPERTIES += (f"listeners={usual},EXTERNAL://127.0.0.1:{port}",
                            f"advertised.listeners={usual},EXTERNAL://127.0.0.1:{advertised_port}",
                            f"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTERNAL:{protocol}")

    def kill(self, broker):
        super().kill(broker)
        wait_for(lambda: f"broker {broker} down" in self._script("status").stdout, SECONDS, "the killed broker is gone")

    def logs(self):
        lines = [line for log in self.dir.glob("node*/server.log") for line in log.read_text(errors="replace").splitlines()]
        return "\n".join([line[:300] for line in lines if " ERROR " in line or " WARN " in line][-20:])


class Kafka3(Kafka4):
    VERSION = "3.9.1"


def admin_of(cluster, broker=0):
    return f"127.0.0.1:{cluster.admin_port(broker)}"


def controller_of(cluster):
    """The broker's index, not its id."""
    with wire.Connection(cluster.port(0)) as connection:
        return wait_for(lambda: max(0, connection.describe_cluster()[0]), SECONDS, "there is a controller") - 1


def end_of(cluster, topic, partition=0):
    return backups.offset_of(cluster, topic, partition, backups.LATEST)


def topics_of(cluster):
    """{name: number of partitions}"""
    return {topic["topic"]: len(topic["partitions"]) for topic in clients.kcat_metadata(backups.bootstrap_of(cluster))["topics"]}


def produce(cluster, topic, keys, *options, partition=0):
    """One record for each key, with a header and a value that is worth compressing."""
    cluster.command("topic", "produce", topic, "--partition", str(partition), "-K:", "-H", "origin=test", *options,
                    stdin="".join(f"{key}:{key}{'.' * 100}\n" for key in keys))


def fill(cluster, topic, mebibytes):
    """Writes at least that much to a topic with one partition."""
    while (missing := mebibytes * 1024 - end_of(cluster, topic)) > 0:
        cluster.command("bench", "produce", "--topic", topic, "--seconds=1", "--batch-records=64", f"--rate={missing + 256}")


class Link:
    """`kronika mirror` for one link, through the admin port of `broker`."""

    def __init__(self, cluster, name, program=BINARY):
        self.cluster, self.name, self.program, self.broker = cluster, name, program, 0

    def run(self, verb, *options, exit_codes=(0,)):
        done = run([self.program, "mirror", verb, self.name, *options, "--admin", admin_of(self.cluster, self.broker)], 600, check=False)
        if exit_codes and done.returncode not in exit_codes:
            raise AssertionError(f"{done.stdout[:5000]}{done.stderr}mirror {verb} {options}: exit code {done.returncode}, not {exit_codes}")
        return done

    def __call__(self, verb, *options, exit_codes=(0,)):
        return json.loads(self.run(verb, *options, "--format=json", exit_codes=exit_codes).stdout)

    def refusal(self, verb, *options):
        """The output of a command that has to be refused."""
        done = self.run(verb, *options, exit_codes=(REFUSED,))
        return done.stdout + done.stderr

    def status(self):
        (link,) = self("status", exit_codes=(0, NEEDS_ATTENTION))["links"]
        return link

    def topics(self):
        return {topic["name"]: topic for topic in self.status()["topics"]}

    def column(self, topic, field):
        """That field of each partition; empty while the link does not have the topic."""
        return [partition[field] for partition in self.topics().get(topic, {}).get("partitions", [])]

    def await_copy(self, source, *topics, seconds=SECONDS):
        """Waits for all that the source has now."""
        counts = topics_of(source)
        for topic in topics:
            ends = [end_of(source, topic, partition) for partition in range(counts[topic])]

            def copied(topic=topic, ends=ends):
                found = self.column(topic, "copied_end")
                return len(found) == len(ends) and all(at is not None and at >= end for at, end in zip(found, ends, strict=True))
            wait_for(copied, seconds, f"{topic} is copied up to {ends}", 0.1)


@clients.needs("kcat")
@clients.needs_kafka_python()
@unittest.skipIf(PEER_IS_KAFKA, "only Kronika has mirrors")
class MirrorTest(ClusterTest):
    """`cluster` is the target."""

    BROKERS = SOURCE_BROKERS = 1
    SOURCE = Kafka4 if SOURCE_IS_KAFKA else Kronika
    SETTINGS: ClassVar = NODE_SETTINGS
    maxDiff = 3000

    @classmethod
    def missing(cls):
        return super().missing() or cls.SOURCE.missing()

    @classmethod
    def before_start(cls):
        cls.source = cls.SOURCE(cls.SOURCE_BROKERS, NODE_SETTINGS, cls.folder / "source")
        cls.source.bootstrap = backups.bootstrap_of(cls.source)
        cls.configure_clusters()
        cls.addClassCleanup(cls.source.stop)
        cls.source.start()

    @classmethod
    def configure_clusters(cls):
        """Called before either cluster starts."""

    def setUp(self):
        self.name = self.topic("link")
        self.link = Link(self.cluster, self.name)
        self.selection = ("--topic", f"{self.name}-.*", "--group", f"{self.name}-.*")
        self.addCleanup(self.remove_link, self.link)

    def remove_link(self, link):
        done = link.run("status", "--format=json", exit_codes=None)
        self.last_statuses.append(" ".join((done.stdout + done.stderr).split())[:6000])
        link.run("failover", "--yes", "--wait-ms=5000", exit_codes=None)
        link.run("delete", exit_codes=None)

    def run(self, result=None):
        self.last_statuses, before = [], len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > before:
            print("The source's log:", self.source.logs(), "The links at the failure:", *self.last_statuses, sep="\n", flush=True)
        return result

    def wait(self, condition, what):
        return wait_for(condition, SECONDS, what, 0.1)

    def source_topic(self, word, *configs, partitions=1, records=0):
        topic = f"{self.name}-{word}"
        self.source.command("topic", "create", topic, "-p", str(partitions), f"--timeout-ms={SECONDS * 1000}",
                            *(f"--config={config}" for config in configs), seconds=2 * SECONDS)
        for partition in range(partitions if records else 0):
            produce(self.source, topic, range(records), partition=partition)
        return topic

    def raise_source_epoch(self, topic):
        """Makes the leader epoch positive. A clean restart of Kafka's only broker raises it, but a quick one after a kill may not."""
        def raised():
            with wire.Connection(self.source.port(0)) as connection:
                return min(connection.leader_epochs(topic).values(), default=0) > 0
        if not raised():
            self.source.stop()
            self.source.start()
            self.wait(raised, "the restart has raised the leader epochs")

    def allow_acls(self):
        """Lets the Kronika clusters store ACLs. They deny nothing."""
        for cluster in (self.source, self.cluster):
            if isinstance(cluster, Kronika):
                cluster.command("rights", "report")

    def create_link(self, *options):
        return self.link("create", "--source", self.source.bootstrap, *self.selection, *options)

    def mirrored_topic(self, *options):
        """Creates the link, and a topic whose ten records it has copied."""
        topic = self.source_topic("orders", records=10)
        self.create_link(*options)
        self.link.await_copy(self.source, topic)
        return topic

    def await_sync_round(self, topic):
        """Returns after a whole round of copying configs and offsets: one lies between the first and the last of three changes."""
        for days in (10, 11, 12):
            value = str(days * 86_400_000)
            self.source.command("topic", "alter", topic, "-c", f"retention.ms={value}")
            self.wait(lambda value=value: backups.own_configs(self.cluster, topic).get("retention.ms") == value, "the config is copied")

    def await_health(self, text):
        text = f"mirror {self.name} {text}"
        self.wait(lambda: text in self.cluster.command("cluster", "health", "--format=json", check=False).stdout, f"health says: {text}")

    def assert_same_records(self, topic):
        for isolation in ("read_uncommitted", "read_committed"):
            expected, found = (backups.records(cluster, topic, isolation) for cluster in (self.source, self.cluster))
            self.assertTrue(expected, f"{topic} is empty")
            first = next((pair for pair in zip(expected, found, strict=False) if pair[0] != pair[1]), None)
            self.assertEqual((len(expected), None), (len(found), first), f"{topic}, {isolation}: count and first difference")

    def assert_copied(self, *topics):
        self.link.await_copy(self.source, *topics)
        for topic in topics:
            self.assert_same_records(topic)

    def assert_read_only(self, cluster, topic):
        with backups.leader_of(cluster, topic, 0) as leader:
            error, _ = leader.produce(topic, wire.batch([b"too early"]))
        self.assertEqual(NOT_ENOUGH_REPLICAS, error, "a mirror refuses producers with a retriable error")
