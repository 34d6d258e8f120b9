"""`kronika migrate check` says what will differ, and restore and import keep the inherited configs that it names."""

import json
import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import results
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, Kafka, Kronika, long_form
from process import run, wait_for

INHERITED = {"max.message.bytes": "10000000", "message.timestamp.type": "LogAppendTime", "retention.ms": "-1"}
PROPERTIES = ("message.max.bytes=10000000", "log.message.timestamp.type=LogAppendTime", "log.retention.hours=-1")
LARGE_RECORD = "x" * 1_200_000 + "\n"


def command(cluster, *words, **options):
    return run([BINARY, *words, "-b", backups.bootstrap_of(cluster)], **options)


def report_of(cluster):
    return json.loads(command(cluster, "migrate", "check", "--format=json").stdout)


def texts(report, kind, name=None):
    return "\n".join(each["text"] for each in report["differences"] if each["kind"] == kind and name in (None, *each["names"]))


@unittest.skipIf(PEER_IS_KAFKA, "a restore is Kronika's")
class Migration(ClusterTest):
    BROKERS = 1
    SETTINGS = SMALL_JOURNAL

    def check_and_restore(self, source, target):
        """Returns the report and the backup's folder."""
        command(source, "topic", "produce", "large", stdin=LARGE_RECORD)
        wait_for(lambda: report_of(source)["log_bytes"] >= len(LARGE_RECORD), 30, "the record counts towards the disk needed")
        wait_for(lambda: "not enforced" in texts(report_of(source), "authorization"), 30, "the ACL is reported")
        report = report_of(source)
        self.assertLess(report["log_bytes"], 2 * len(LARGE_RECORD))
        self.assertEqual(3 * report["log_bytes"], report["disk_bytes"])
        self.assertEqual("", texts(report, "unchecked"))
        for name, value in INHERITED.items():
            self.assertIn(f"{name}={value}", texts(report, "inherited-config", "large"))
        strict = command(source, "migrate", "check", "--strict", "--topic=large", check=False)
        self.assertEqual(10, strict.returncode, strict.stderr)
        self.assertIn("Checked 1 topic with 1 partition: 0 errors", strict.stdout)

        folder = self.folder / self.topic("backup")
        command(source, "backup", folder)
        for dry_run in (("--dry-run",), ()):
            refused = target.command("restore", folder, "-r", "1", *dry_run, check=False)
            self.assertEqual(1, refused.returncode)
            self.assertRegex(refused.stderr, "authorization is off.*kronika rights report.*--no-access")
        self.assertNotIn("large", target.command("topic", "list").stdout)
        target.command("restore", folder, "-r", "1", "--no-access", "--dry-run")
        target.command("rights", "report")
        self.assertIn("kronika rights enforce", target.command("restore", folder, "-r", "1").stderr)
        self.assertIn("User:app", target.command("acl", "list").stdout)
        self.assertEqual(INHERITED, backups.own_configs(target, "large"))
        target.command("topic", "produce", "large", stdin=LARGE_RECORD)
        return report, folder

    def start_kronika(self, settings):
        folder = self.folder / self.topic("cluster")
        folder.mkdir()
        cluster = Kronika(1, SMALL_JOURNAL | settings, folder)
        self.addCleanup(cluster.stop)
        cluster.start()
        return cluster

    def test_inherited_configs_are_reported_and_kept(self):
        factors = "{default.replication.factor: 1, offsets.topic.replication.factor: 1, transaction.state.log.replication.factor: 5}"
        source = self.start_kronika({"topic_defaults": "{" + ", ".join(f"{name}: {value}" for name, value in INHERITED.items()) + "}",
                                     "broker_defaults": factors})
        advice = texts(report_of(source), "broker-config")
        self.assertNotIn("the source has '1'", advice, "fewer replicas than by default")
        self.assertIn("the source has '5'", advice)
        source.command("topic", "create", "large", "-p", "1")
        self.assertEqual("", texts(report_of(source), "authorization"), "the first administrator's ACLs need no warning")
        for line in ("rights report", "acl add --user=app --topic=large --operation=read", "rights off"):
            source.command(*line.split())
        _, folder = self.check_and_restore(source, self.cluster)

        logs, properties = self.folder / "logs", self.folder / "server.properties"
        shutil.copytree(folder / "large-0", logs / "imported-0")
        (logs / "meta.properties").touch()
        words = ("import", logs, "--config=cleanup.policy=delete")
        self.assertIn("max.message.bytes=1048588 will reject", self.cluster.command(*words, "--dry-run").stderr)
        self.assertIn(properties.name, self.cluster.command(*words, "--server-properties", properties, check=False).stderr)
        properties.write_text("message.max.bytes=10000000\nlog.retention.ms=1\n")
        self.assertNotIn("will reject", self.cluster.command(*words, "--server-properties", properties).stderr)
        self.assertEqual({"cleanup.policy": "delete", "max.message.bytes": "10000000", "retention.ms": "-1"},
                         backups.own_configs(self.cluster, "imported"),
                         "without the metadata log, the topic may have had a longer retention of its own")

    def test_a_topic_whose_configs_are_denied_is_reported_as_unchecked(self):
        source = self.start_kronika({})
        for name in ("open", "secret"):
            source.command("topic", "create", name, "-p", "1")
        source.command("rights", "report")
        for resource in ("--cluster", "--topic=*", "--group=*"):
            source.command("acl", "add", "--principal=User:ANONYMOUS", resource, "--operation=all")
        source.command("acl", "add", "--principal=User:ANONYMOUS", "--topic=secret", "--operation=describe-configs", "--deny")
        source.command("rights", "enforce")
        wait_for(lambda: "topic secret is neither checked" in texts(report_of(source), "unchecked"), 30, "the topic is named")
        self.assertEqual(1, report_of(source)["topics"])

    @long_form
    @clients.needs("java")
    def test_from_apache_kafka(self):
        kafka, target = Kafka(2, {}, self.folder), self.start_kronika({})
        kafka.PROPERTIES += (*PROPERTIES, "super.users=User:ANONYMOUS",
                             "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        self.addCleanup(kafka.stop)
        kafka.start()
        command(kafka, "topic", "create", "large", "-p", "1", "-r", "2")
        command(kafka, "topic", "create", "odd", "-p", "1", "-c", "cleanup.policy=", "-c", "unclean.leader.election.enable=true")
        clients.java("configs", "--bootstrap-server", backups.bootstrap_of(kafka), "--alter", "--entity-type", "users",
                     "--entity-name", "app", "--add-config", "SCRAM-SHA-256=[password=only-for-this-test]")
        command(kafka, "acl", "add", "--user=app", "--topic=large", "--operation=read")
        report, _ = self.check_and_restore(kafka, target)
        self.assertIn("2 replicas", texts(report, "replicas", "large"))
        self.assertIn("kronika user create", texts(report, "users", "app"))
        self.assertIn("super.users", texts(report, "authorization", "authorizer.class.name"))
        self.assertRegex(texts(report, "refused-config", "odd"), "empty cleanup.policy.*\nunclean.leader.election.enable")
        self.assertEqual(INHERITED | {"cleanup.policy": "delete", "retention.bytes": "-1"}, backups.own_configs(target, "odd"))

        kafka.stop()
        target.command("import", kafka.data(0), kafka.data(1), "--topic=large=imported",
                       "--server-properties", kafka.data(0).parent / "server.properties")
        self.assertEqual(INHERITED, backups.own_configs(target, "imported"))


if __name__ == "__main__":
    results.main()
