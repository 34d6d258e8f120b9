"""Every way to end the records of a topic is refused while it is protected (safety rule G2), and works once that is lifted."""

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
import backups
import results
import surface
import wire
from cluster import BINARY, PEER_IS_KAFKA, ClusterTest
from process import run, wait_for
from schemas import APIS, ERRORS

TOPIC_RESOURCE, SET, DELETE, APPEND, FOR_GOOD, EARLIEST = 2, 0, 1, 2, 1, -2
YEAR = str(365 * 86_400_000)
NAMES_THE_WAY_OUT = "is protected.*kronika.protected=false"


class ProtectedTopics(ClusterTest):
    BROKERS = 1
    ENVIRONMENT: ClassVar = {"KRONIKA_CONSOLE": "open", "KRONIKA_CONSOLE_CHANGES": "anonymous"}

    @classmethod
    def missing(cls):
        return "Apache Kafka has no protected topics" if PEER_IS_KAFKA else super().missing()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.tools = cls.folder / "tools"
        cls.tools.mkdir()
        run([BINARY, "links", cls.tools])

    def ask(self, api, version=None, **request):
        with wire.Connection(self.cluster.port(0), seconds=60) as connection:
            return APIS[api].ask(connection, version, **request)

    def protected_topic(self, *configs):
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "-p", "1", *(f"--config={each}" for each in ("kronika.protected=true", *configs)))
        self.cluster.command("topic", "produce", topic, stdin="a\nb\nc\n")
        return topic

    def lift(self, topic):
        self.cluster.command("topic", "alter", topic, "-c", "kronika.protected=false")

    def state(self, topic):
        asked = [{"name": topic, "partitions": [{"partition_index": 0, "current_leader_epoch": -1, "timestamp": EARLIEST}]}]
        start = self.ask("ListOffsets", replica_id=-1, topics=asked)["topics"][0]["partitions"][0]["offset"]
        return start, backups.own_configs(self.cluster, topic)

    def id_of(self, topic):
        return self.ask("Metadata", topics=[{"name": topic}])["topics"][0]["topic_id"]

    # Each of the following returns the text of the refusal, or None.

    @staticmethod
    def refusal_in(part):
        names = {code: name for name, code in ERRORS.items()}
        return f"{names[part['error_code']]} {part.get('error_message')}" if part["error_code"] else None

    def delete_topics(self, topic, intent=0):
        return self.refusal_in(self.ask("DeleteTopics", topics=[topic], intent=intent, timeout_ms=30_000)["responses"][0])

    def delete_records(self, topic):
        asked = [{"name": topic, "partitions": [{"partition_index": 0, "offset": -1}]}]
        return self.refusal_in(self.ask("DeleteRecords", topics=asked, timeout_ms=30_000)["topics"][0]["partitions"][0])

    def alter(self, api, topic, *configs):
        changes = [{"name": name, "config_operation": operation, "value": value} for name, operation, value in configs]
        resource = {"resource_type": TOPIC_RESOURCE, "resource_name": topic, "configs": changes}
        return self.refusal_in(self.ask(api, resources=[resource])["responses"][0])

    def command(self, *words):
        done = self.cluster.command(*words, check=False)
        return done.stdout + done.stderr if done.returncode else None

    def tool(self, name, *words):
        done = run([self.tools / f"{name}.sh", "--bootstrap-server", self.cluster.bootstrap, *words], check=False)
        output = done.stdout + done.stderr
        return output if done.returncode or "error" in output else None

    def delete_records_tool(self, topic):
        offsets = self.folder / "offsets.json"
        offsets.write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "offset": 3}]}))
        return self.tool("kafka-delete-records", "--offset-json-file", offsets)

    def console(self, action, topic, **fields):
        topic_id = base64.urlsafe_b64encode(self.id_of(topic)).rstrip(b"=")
        form = urllib.parse.urlencode({"topic": topic, "confirm": topic, "id": topic_id, **fields}).encode()
        url = f"http://127.0.0.1:{self.cluster.admin_port(0)}/console/api/{action}"
        try:
            urllib.request.urlopen(urllib.request.Request(url, form, {"X-Kronika-Console": "1"}), timeout=60).close()
        except urllib.error.HTTPError as refusal:
            with refusal:
                self.assertEqual(400, refusal.status)
                return refusal.read().decode()
        return None

    def attempts(self):
        """Of each entry that can end records, the ways to try it on a topic."""
        def incremental(*configs):
            return lambda topic: self.alter("IncrementalAlterConfigs", topic, *configs)

        return {
            "api DeleteTopics": [lambda topic: self.delete_topics({"name": topic}),
                                 lambda topic: self.delete_topics({"name": None, "topic_id": self.id_of(topic)}),
                                 lambda topic: self.delete_topics({"name": topic}, FOR_GOOD)],
            "api DeleteRecords": [self.delete_records],
            "api AlterConfigs": [lambda topic: self.alter("AlterConfigs", topic)],
            "api IncrementalAlterConfigs": [incremental(("retention.ms", DELETE, None)),
                                            incremental(("retention.bytes", SET, "1")),
                                            incremental(("cleanup.policy", APPEND, "compact")),
                                            incremental(("kronika.protected", SET, "false"), ("retention.ms", SET, "1"))],
            "command topic delete": [lambda topic: self.command("topic", "delete", topic),
                                     lambda topic: self.command("topic", "delete", topic, "--now")],
            "command topic trim": [lambda topic: self.command("topic", "trim", topic, "--before=end")],
            "command topic alter": [lambda topic: self.command("topic", "alter", topic, "-c", "retention.ms=1")],
            "command config set": [lambda topic: self.command("config", "set", "--topic", topic, "--reset", "retention.ms")],
            "tool kafka-topics": [lambda topic: self.tool("kafka-topics", "--delete", "--topic", topic)],
            "tool kafka-configs": [lambda topic: self.tool("kafka-configs", "--alter", "--topic", topic, "--add-config", "retention.ms=1")],
            "tool kafka-delete-records": [self.delete_records_tool],
            "console delete-topic": [lambda topic: self.console("delete-topic", topic)],
            "console empty-topic": [lambda topic: self.console("empty-topic", topic)],
            "console alter-topic": [lambda topic: self.console("alter-topic", topic, name="retention.ms", value="1")],
        }

    def test_every_entry_is_classified_once(self):
        classes = (self.attempts(), surface.ACCEPT_A_LOSS, surface.CLAIM_THE_BUCKET, surface.WRITE_RECORDS,
                   surface.COPY_TOPICS, surface.END_NO_RECORDS)
        self.assertCountEqual(surface.all_entries(self.tools), [entry for each in classes for entry in each],
                              "add an entry that can end records to attempts(), and any other to surface.py")

    def test_every_way_to_end_records_is_refused_until_the_protection_is_lifted(self):
        # DeleteRecords has no error message.
        only_a_code = {"api DeleteRecords": "POLICY_VIOLATION"}
        for entry, ways in self.attempts().items():
            for number, attempt in enumerate(ways):
                with self.subTest(entry=entry, way=number):
                    topic = self.protected_topic(f"retention.ms={YEAR}")
                    before = self.state(topic)
                    self.assertRegex(attempt(topic) or "accepted", only_a_code.get(entry, NAMES_THE_WAY_OUT))
                    self.assertEqual(before, self.state(topic))
                    self.lift(topic)
                    lifted = self.state(topic)
                    self.assertIsNone(attempt(topic))
                    wait_for(lambda topic=topic, lifted=lifted: self.state(topic) != lifted, 60, "the attempt has an effect")

    def test_the_audit_log_has_the_refusals(self):
        topic = self.protected_topic(f"retention.ms={YEAR}")
        self.command("topic", "alter", topic, "-c", "retention.bytes=1", "--dry-run")
        self.delete_topics({"name": None, "topic_id": self.id_of(topic)})
        self.alter("AlterConfigs", topic)
        self.alter("IncrementalAlterConfigs", topic, ("retention.ms", SET, "1"))
        self.alter("IncrementalAlterConfigs", topic, ("retention.ms", SET, "1"))  # a repetition gets no line
        other = self.protected_topic()
        self.ask("DeleteTopics", 1, topic_names=[other], timeout_ms=30_000)  # this version has another error code
        self.ask("DeleteTopics", 1, topic_names=["twice", "twice"], timeout_ms=30_000)  # the same code, but no refusal
        self.cluster.command("topic", "create", "compacted", "-p", "1", "-c", "cleanup.policy=compact")
        self.assertIn("POLICY_VIOLATION", self.delete_records("compacted"))
        self.delete_records(topic)

        def refused(topic=topic):
            return re.findall(rf'event=refused principal="User:ANONYMOUS" .* api="(\w+)" .* resource="{topic}" why=".*is protected',
                              self.cluster.log(0))
        wait_for(lambda: "DeleteRecords" in refused(), 60, "the last audit line")
        self.assertEqual(["DeleteTopics", "AlterConfigs", "IncrementalAlterConfigs", "DeleteRecords"], refused())
        self.assertEqual(["DeleteTopics"], refused(other))
        self.assertNotRegex(self.cluster.log(0), 'event=refused .* resource="(twice|compacted)"')

    def test_dry_runs_foresee_the_refusal(self):
        topic = self.protected_topic()
        for words in (("delete", topic), ("trim", topic, "--before=end"), ("alter", topic, "-c", "retention.ms=1")):
            self.assertRegex(self.command("topic", *words, "--dry-run") or "accepted", NAMES_THE_WAY_OUT)

    def test_a_lowered_default_does_not_apply(self):
        def limit(topic):
            shown = self.cluster.command("config", "get", "--topic", topic, "retention.bytes", "--format=json")
            return json.loads(shown.stdout)[0]["value"]

        topic, plain = self.protected_topic(), self.topic()
        self.cluster.command("topic", "create", plain, "-p", "1")
        self.addCleanup(self.cluster.command, "config", "set", "--reset", "log.retention.bytes")
        self.cluster.command("config", "set", "log.retention.bytes=1000000")
        self.assertEqual(["-1", "1000000"], [limit(topic), limit(plain)])

    def test_a_backup_carries_the_protection_and_the_audit_log_has_its_end(self):
        topic, folder = self.protected_topic(), self.folder / "backup"
        self.cluster.command("backup", folder, "--topic", topic)
        self.cluster.command("restore", folder, "--topic", f"{topic}=restored")
        self.assertRegex(self.command("topic", "delete", "restored") or "accepted", NAMES_THE_WAY_OUT)
        self.lift("restored")
        wait_for(lambda: "config of topic 'restored': kronika.protected = false" in self.cluster.log(0), 60, "the audit line")


if __name__ == "__main__":
    results.main()
