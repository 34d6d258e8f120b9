"""The programs that are killed: how each is started, and what its output has to be. README.md describes them."""

import json
import signal
import unittest
import urllib.request
from pathlib import Path

import members
import ports
from callers import BY_NAME
from drivers import JVM
from process import Process, run, wait_for

HERE = Path(__file__).resolve().parent
PARTITIONS, SECONDS = 3, 120


class Program:
    """Reads the numbers of the topic `input` and writes to `output`. Its group and its transactional ids begin with `name`."""

    RESUMES = False  # whether it commits, after a restart, the transaction that it was about to commit

    def __init__(self, test):
        self.test, self.name, self.process = test, test.topic("app"), None
        self.input, self.output = f"{self.name}-in", f"out.{self.name}-in"
        self.folder = test.folder / self.name
        self.words = [test.relay.bootstrap, self.input, self.output, self.name]
        self.written_topics = [self.output]

    def command(self):
        raise NotImplementedError

    def start(self):
        self.process = Process(self.command(), self.folder.with_suffix(".log"))
        self.test.addCleanup(self.kill)

    def kill(self):
        self.process.signal(signal.SIGKILL)
        self.process.wait(SECONDS)

    def compare(self, count, records):
        """The input was the numbers below `count`, round the partitions."""
        self.test.assertEqual(sorted((number % PARTITIONS, number) for number in range(count)),
                              [(record.partition, int(record.value)) for record in sorted(records)])

    def consumed(self):
        return sum(offset for (topic, _), offset in members.committed(self.test.cluster.bootstrap, self.name).items()
                   if topic == self.input)


def driver(client, protocol="classic"):
    """The client's driver of the matrix; skips the test if it cannot be used."""
    found = BY_NAME[client]
    if found.missing():
        raise unittest.SkipTest(f"{client}: {found.missing()}")
    if protocol == "consumer" and not found.has_new_groups():
        raise unittest.SkipTest(f"{client} {found.version()} has only the classic group protocol")
    return found


class Copy(Program):
    def __init__(self, test, client, protocol="classic"):
        super().__init__(test)
        self.client, self.protocol = client, protocol

    def command(self):
        return driver(self.client, self.protocol).act("copy", *self.words, protocol=self.protocol)


class Count(Program):
    """Writes "NUMBER COUNT" for each number: the count of the numbers with that last digit so far."""

    def java(self, application):
        built = run([HERE / "build.sh", application], 1200, check=False)
        if built.returncode == 77:
            raise unittest.SkipTest(built.stderr)
        self.test.assertEqual(0, built.returncode, built.stderr)
        return ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={self.test.folder}",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", built.stdout.strip(), "Count", *self.words, self.folder]

    def compare(self, count, records):
        pairs = [tuple(map(int, record.value.split())) for record in records]
        self.test.assertEqual(list(range(count)), sorted(number for number, _ in pairs))
        self.test.assertEqual(sorted((number % 10, number // 10 + 1) for number in range(count)),
                              sorted((number % 10, counted) for number, counted in pairs), "the state counted each number once")


class Streams(Count):
    def __init__(self, test):
        super().__init__(test)
        self.written_topics.append(f"{self.name}-counts-changelog")

    def command(self):
        return self.java("streams")


class Flink(Count):
    RESUMES = True

    def __init__(self, test, naming):
        super().__init__(test)
        self.naming = naming

    def command(self):
        checkpoints = sorted(self.folder.glob("*/chk-*/_metadata"), key=lambda file: int(file.parent.name.removeprefix("chk-")))
        return [*self.java("flink"), self.naming, *checkpoints[-1:]]


class Connect(Program):
    """A distributed worker with MirrorMaker's source connector, which copies within the cluster."""

    def __init__(self, test):
        super().__init__(test)
        self.address = f"http://127.0.0.1:{ports.free_port()}"

    def command(self):
        driver("Java client")
        converter = "org.apache.kafka.connect.converters.ByteArrayConverter"
        worker = {"bootstrap.servers": self.test.relay.bootstrap, "group.id": self.name, "exactly.once.source.support": "enabled",
                  "listeners": self.address, "key.converter": converter, "value.converter": converter,
                  "plugin.discovery": "service_load", "scheduled.rebalance.max.delay.ms": 0, "offset.storage.partitions": 3,
                  "session.timeout.ms": 6000, "heartbeat.interval.ms": 500}
        for store in ("config", "offset", "status"):
            worker |= {f"{store}.storage.topic": f"{self.name}-{store}", f"{store}.storage.replication.factor": self.test.BROKERS}
        settings = self.folder.with_suffix(".properties")
        settings.write_text("".join(f"{key}={value}\n" for key, value in worker.items()))
        return [*JVM, "org.apache.kafka.connect.cli.ConnectDistributed", settings]

    def rest(self, path, body=None):
        request = urllib.request.Request(self.address + path, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=SECONDS) as answer:
            return json.load(answer)

    def ready(self):
        self.test.assertTrue(self.process.running(), self.process.output())
        try:
            return self.rest("/health")
        except OSError:
            return False

    def start(self):
        first = self.process is None
        super().start()
        wait_for(self.ready, SECONDS, "the worker is ready", 0.2)
        if first:
            brokers = self.test.cluster.bootstrap
            self.rest("/connectors", {"name": "copy", "config": {
                "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "exactly.once.support": "required",
                "topics": self.input, "source.cluster.alias": "out", "consumer.isolation.level": "read_committed",
                "source.cluster.bootstrap.servers": brokers, "target.cluster.bootstrap.servers": brokers,
                # In the worker's own topic, the open transaction would hold up its next start until it times out.
                "offsets.storage.topic": f"{self.name}-copied",
                "emit.offset-syncs.enabled": "false", "sync.topic.acls.enabled": "false"}})

    def consumed(self):
        return sum(each["offset"]["offset"] + 1 for each in self.rest("/connectors/copy/offsets")["offsets"])
