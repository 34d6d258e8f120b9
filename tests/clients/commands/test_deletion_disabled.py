"""With delete.topic.enable=false, no request deletes a topic. The errors are those of Kafka's ControllerApis."""

import base64
import json
import re
import sys
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from cluster import BINARY, PEER_IS_KAFKA, ClusterTest
from process import Process, run, wait_for
from schemas import APIS, ERRORS
from secured_commands import CommandTest

DISABLED = "{delete.topic.enable: false}"


class DeletionTest(ClusterTest):
    @classmethod
    def missing(cls):
        return "the node files are Kronika's" if PEER_IS_KAFKA else super().missing()

    def create(self):
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "-p", "1")
        return topic

    def names(self, *flags):
        return [each["name"] for each in json.loads(self.cluster.command("topic", "list", "--format", "json", *flags).stdout)]

    def ask(self, broker, api, version=None, **request):
        with wire.Connection(self.cluster.port(broker), seconds=60) as connection:
            return APIS[api].ask(connection, version, **request)

    def id_of(self, topic):
        return self.ask(0, "Metadata", topics=[{"name": topic}])["topics"][0]["topic_id"]

    def delete(self, broker, version, **topic):
        answer = self.ask(broker, "DeleteTopics", version, topics=[topic], topic_names=[topic.get("name")], timeout_ms=30_000)
        return [each["error_code"] for each in answer["responses"]]


class Disabled(DeletionTest):
    BROKERS = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for verb in ("create", "delete"):
            cls.cluster.command("topic", verb, "earlier")
        cls.cluster.stop()
        cls.cluster.configure(0, broker_defaults=DISABLED)
        cls.cluster.start()

    def test_every_version_gets_kafkas_error(self):
        topic = self.create()
        for version in range(1, 7):
            error = ERRORS["INVALID_REQUEST" if version < 3 else "TOPIC_DELETION_DISABLED"]
            for name in (topic, "absent"):
                self.assertEqual([error], self.delete(0, version, name=name), version)
        self.assertEqual([ERRORS["TOPIC_DELETION_DISABLED"]], self.delete(0, 6, topic_id=self.id_of(topic)))
        self.assertIn(topic, self.names())

    def test_the_commands_fail_and_name_the_config(self):
        topic = self.create()
        for flags in ((), ("--now",), ("--dry-run",)):
            done = self.cluster.command("topic", "delete", topic, *flags, check=False)
            self.assertEqual(1, done.returncode, flags)
            self.assertRegex(done.stderr, "TOPIC_DELETION_DISABLED.*delete.topic.enable")
        tool = self.folder / "kafka-topics.sh"
        tool.symlink_to(BINARY)
        done = run([tool, "--bootstrap-server", self.cluster.bootstrap, "--delete", "--topic", topic], check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn(topic, self.names())

    def test_a_topic_that_was_deleted_earlier_can_be_restored_but_not_purged(self):
        kept = json.loads(self.cluster.command("topic", "list", "--deleted", "--format", "json").stdout)
        for flags in ((), (f"--id={kept[0]['id']}",)):
            done = self.cluster.command("topic", "delete", "earlier", "--now", *flags, check=False)
            self.assertIn("TOPIC_DELETION_DISABLED", done.stderr)
        self.cluster.command("topic", "undelete", "earlier")
        self.assertIn("earlier", self.names())

    def test_it_is_described_and_cannot_be_changed_by_a_request(self):
        resource = {"resource_type": 4, "resource_name": "1", "configuration_keys": ["delete.topic.enable"]}
        configs = self.ask(0, "DescribeConfigs", resources=[resource])["results"][0]["configs"]
        static_broker_config = 4
        self.assertEqual([("false", static_broker_config, True)], [(c["value"], c["config_source"], c["read_only"]) for c in configs])
        self.assertEqual(1, self.cluster.command("config", "set", "delete.topic.enable=true", check=False).returncode)


class WithRights(CommandTest):
    """Here the broker refuses before it checks the caller's rights."""

    BROKERS = 1
    USERS = ("alice",)
    RIGHTS = "enforce"
    SETTINGS: ClassVar = {"broker_defaults": DISABLED}

    def test_the_refusal_is_audited(self):
        self.call("topic create kept")
        self.cluster.allow("User:alice", "all", "topic", "kept")
        self.assertIn("TOPIC_DELETION_DISABLED", self.call("topic delete kept", user="alice", code=1))
        line = 'event=refused principal="User:alice" .* resource="kept" why=".*delete.topic.enable=false'
        wait_for(lambda: re.search(line, self.cluster.log(0)), 30, "the audit line")


class Console(DeletionTest):
    BROKERS = 1
    SETTINGS: ClassVar = {"broker_defaults": DISABLED}

    def test_the_console_cannot_delete(self):
        self.cluster.stop()
        # Without a login, only the console of a development broker makes changes.
        self.enterContext(Process([BINARY, "start", "--dev", "--config", self.cluster.config(0)], self.folder / "dev.log"))
        wait_for(lambda: self.cluster.command("cluster", "health", check=False).returncode == 0, 60, "the broker is ready")
        topic = self.create()
        topic_id = base64.urlsafe_b64encode(self.id_of(topic)).rstrip(b"=")
        form = urllib.parse.urlencode({"topic": topic, "confirm": topic, "id": topic_id}).encode()
        url = f"http://127.0.0.1:{self.cluster.admin_port(0)}/console/api/delete-topic"
        request = urllib.request.Request(url, form, {"X-Kronika-Console": "1"})
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(request, timeout=60).close()
        with refusal.exception as answer:
            self.assertIn("delete.topic.enable", answer.read().decode())
        self.assertIn(topic, self.names())


class DisabledOnSomeBrokers(DeletionTest):
    ENABLED = 0

    @classmethod
    def before_start(cls):
        cls.cluster.found()
        for broker in (1, 2):
            cls.cluster.configure(broker, broker_defaults=DISABLED)

    def controller(self):
        return self.ask(1, "Metadata", topics=[])["controller_id"] - 1

    def test_the_controller_rejects_what_another_broker_passes_on(self):
        topic = self.create()
        self.cluster.kill(self.ENABLED)
        wait_for(lambda: self.controller() in (1, 2), 60, "a controller with the setting")
        self.cluster.start()
        for version, error in ((2, "INVALID_REQUEST"), (6, "TOPIC_DELETION_DISABLED")):
            self.assertEqual([ERRORS[error]], self.delete(self.ENABLED, version, name=topic))
        self.assertIn(topic, self.names())


if __name__ == "__main__":
    results.main()
