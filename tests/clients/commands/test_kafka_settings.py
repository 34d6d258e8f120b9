"""The table of Kafka's broker settings is complete, and a protective setting is never ignored in silence."""

import json
import re
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import ports
import results
from cluster import BINARY, SMALL_JOURNAL, Kafka, Kronika
from process import ROOT, Process, run, wait_for

PAGE = ROOT / "docs/reference/kafka-settings.md"  # a unit test holds it to the table
READ_BY_THE_AUTHORIZER = {"allow.everyone.if.no.acl.found", "super.users"}
LIST_SETTINGS = """class Settings { public static void main(String[] none) {
    org.apache.kafka.server.config.AbstractKafkaConfig.CONFIG_DEF.names().forEach(System.out::println); } }"""
AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
BLOCKED = "max.connections.per.ip.overrides=192.0.2.1:0"
WARNING = 'kronika_health_warning{kind="protective_setting_ignored"}'


@clients.needs("java")
class Table(unittest.TestCase):
    def test_it_has_the_settings_of_kafkas_jars(self):
        source = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-"))) / "Settings.java"
        source.write_text(LIST_SETTINGS)
        kafkas = run(["java", "-XX:TieredStopAtLevel=1", "-cp", Kafka.jars() / "*", source], 120).stdout.split()
        listed = {name for cell in re.findall(r"(?m)^\| `(.+?)` \|", PAGE.read_text()) for name in cell.split("`, `")}
        self.assertEqual(set(kafkas) | READ_BY_THE_AUTHORIZER, listed, "give each setting a row in config/kafka_setting_table.cc")


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class ProtectiveSettings(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.file, self.data = self.folder / "server.properties", self.folder / "data"
        self.port, self.peer, self.admin = (f"127.0.0.1:{ports.free_port()}" for _ in range(3))
        self.starts = 0

    def write(self, *lines):
        own = SMALL_JOURNAL | {"peer_listener": self.peer, "admin_listener": self.admin, "shards": 0}
        self.file.write_text("\n".join(["node.id=1", f"log.dirs={self.data}", f"listeners=PLAINTEXT://{self.port}", *lines,
                                        *(f"kronika.{key}={value}" for key, value in own.items())]))

    def start(self, *words):
        self.starts += 1
        broker = Process([BINARY, "start", "--config", self.file, *words], self.folder / f"{self.starts}.log")
        self.addCleanup(broker.stop)
        wait_for(lambda: "listening for clients" in broker.output() or not broker.running(), 60, "the broker serves or exits")
        return broker

    def assert_stops(self, text, *words):
        broker = self.start(*words)
        self.assertFalse(broker.running(), broker.output())
        self.assertEqual(2, broker.wait(1))
        self.assertIn(text, broker.output())

    def warns(self):
        with urllib.request.urlopen(f"http://{self.admin}/metrics", timeout=30) as answer:
            return f"{WARNING} 1\n" in answer.read().decode()

    def health(self):
        return json.dumps(json.loads(run([BINARY, "cluster", "health", "-b", self.port, "--format", "json"], check=False).stdout))

    def test_it_stops_the_first_start_and_every_later_one(self):
        self.write(BLOCKED)
        self.assertEqual(2, run([BINARY, "config", "check", self.file], check=False).returncode)
        self.assert_stops("max.connections.per.ip.overrides): Kronika cannot honour", "--bootstrap")
        self.assertFalse(self.data.exists())
        older = self.file.rename(self.folder / "older.properties")
        self.write()
        with self.start("--bootstrap"):
            self.assertFalse(self.warns())
        self.write("log.cleaner.enable=false")
        self.assertEqual(2, run([BINARY, "config", "check", self.file], check=False).returncode)
        self.assert_stops("log.cleaner.enable): Kronika cannot honour")
        for line, cause in (("admin_login=required", "kronika.admin_login"),
                            ("listener.name.typo.ssl.client.auth=required", "no such listener")):
            self.write(line)
            self.assert_stops(cause)
        self.file = older
        self.assert_stops("max.connections.per.ip.overrides): Kronika cannot honour")

    def test_a_directory_of_an_earlier_release_goes_on_with_an_unchanged_file(self):
        self.write()
        self.start("--bootstrap").stop()
        (self.data / "protective-settings").unlink(missing_ok=True)
        self.write(BLOCKED, AUTHORIZER)
        self.assert_stops("max.connections.per.ip.overrides): Kronika cannot honour")
        for name in ("lock", "identity"):  # as a start of that release with this file leaves them
            (self.data / name).touch()
        with self.start() as broker:
            self.assertIn("ignoring the protective setting max.connections.per.ip.overrides", broker.output())
            self.assertTrue(self.warns())
            self.assertRegex(self.health(), "authorizer.class.name: .*max.connections.per.ip.overrides: .*firewall")
        self.write(BLOCKED, "num.partitions=2")
        run([BINARY, "config", "check", self.file])
        self.write(BLOCKED + ",192.0.2.2:0")
        self.assert_stops("max.connections.per.ip.overrides): Kronika cannot honour")

    def test_formatting_is_not_a_start(self):
        self.write("log.cleaner.enable=false", AUTHORIZER)
        run([BINARY, "format", "--config", self.file, "--from", "-"], stdin=run([BINARY, "format", "--brokers", f"1@{self.peer}"]).stdout)
        self.assert_stops("log.cleaner.enable): Kronika cannot honour")
        self.write(AUTHORIZER)
        self.assert_stops("would not enforce ACLs")

    def test_an_authorizer_needs_a_new_cluster_that_enforces_acls(self):
        self.write(AUTHORIZER)
        self.assert_stops("--initial-rights enforce", "--bootstrap")
        with self.start("--bootstrap", "--initial-rights", "enforce") as broker:
            self.assertTrue(broker.running(), broker.output())

    def test_an_added_authorizer_stops_the_start_until_acls_are_enforced(self):
        root = "kronika.super_users=User:ANONYMOUS"
        self.write()
        self.start("--bootstrap").stop()
        self.write(AUTHORIZER)
        for _ in range(2):  # a refused start does not count as a run
            self.assert_stops("authorizer.class.name): the cluster does not enforce ACLs")
        self.assertIn("does not start unless", run([BINARY, "config", "check", self.file]).stderr)
        self.write(root)
        self.assert_stops("--initial-rights): the cluster does not enforce ACLs", "--bootstrap", "--initial-rights", "enforce")
        with self.start():
            run([BINARY, "rights", "enforce", "-b", self.port])
        self.write(AUTHORIZER, root)
        with self.start():
            self.assertNotIn("authorizer.class.name", self.health())
            run([BINARY, "rights", "report", "-b", self.port])
        with self.start():
            self.assertIn("authorizer.class.name", self.health())


if __name__ == "__main__":
    results.main()
