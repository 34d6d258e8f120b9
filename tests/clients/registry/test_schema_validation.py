"""Topics that validate records against the schema registry, and the protection of the registry's own topic."""

import json
import re
import struct
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import bounds
import results
import stepped
import wire
from cluster import LONG_FORM, long_form
from process import run, wait_for
from prometheus import needs_prometheus, start_prometheus
from registry_fixture import RegistryTest, record, subject_path
from schema_clients import HERE, PYTHON, needs_python
from schemas import APIS, ERRORS

VALUES = "confluent.value.schema.validation=true"
PAYLOADS = "kronika.schema.validation.level=payload"
STRATEGY = "confluent.value.subject.name.strategy=io.confluent.kafka.serializers.subject."
INVALID_RECORD, NOT_ENOUGH_REPLICAS = ERRORS["INVALID_RECORD"], ERRORS["NOT_ENOUGH_REPLICAS"]


def framed(schema_id, payload=b"\2"):
    """The default payload is an Avro record of one long."""
    return struct.pack(">bi", 0, schema_id) + payload


class ValidationTest(RegistryTest):
    def create(self, *configs):
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "-p", "1", *(f"--config={config}" for config in configs))
        return topic

    def send(self, topic, *values):
        """The partition's part of the Produce response."""
        def answered():
            with backups.leader_of(self.cluster, topic, 0) as leader:
                data = [{"name": topic, "partition_data": [{"records": wire.batch(values, int(time.time() * 1000))}]}]
                part = stepped.innermost(APIS["Produce"].ask(leader, 9, acks=-1, timeout_ms=20_000, topic_data=data))
            return part if part["error_code"] != ERRORS["NOT_LEADER_OR_FOLLOWER"] else None
        return wait_for(answered, 30, "the leader answers")

    def rejected(self, topic, *values):
        """{index: cause} of the invalid records."""
        response = self.send(topic, *values)
        self.assertEqual(INVALID_RECORD if response["record_errors"] else 0, response["error_code"], response)
        return {each["batch_index"]: each["batch_index_error_message"] for each in response["record_errors"]}


class OneBroker(ValidationTest):
    SETTINGS: ClassVar = {"workers": "1"}

    def counts(self, topic):
        pattern = rf'kronika_schema_validation_records_total{{topic="{topic}",result="(\w+)"}} ([1-9]\d*)'
        return {result: int(count) for result, count in re.findall(pattern, self.cluster.get(0, "/metrics"))}

    def test_an_id_must_belong_to_the_subject(self):
        topic = self.create(VALUES)
        own, foreign = self.registry.register(f"{topic}-value", record("id")), self.registry.register("elsewhere", record("other"))
        causes = self.rejected(topic, framed(own), framed(foreign), b"plain", framed(999_999))
        self.assertEqual([1, 2, 3], list(causes))
        self.assertIn(f"not registered under the subject {topic}-value", causes[1])
        self.assertEqual(0, self.send(topic, framed(own, b"\xff is not decoded"))["base_offset"])
        self.registry.call("DELETE", subject_path(f"{topic}-value"))
        self.assertEqual({}, self.rejected(topic, framed(own)))
        self.registry.call("DELETE", subject_path(f"{topic}-value") + "?permanent=true")
        self.assertEqual([0], list(self.rejected(topic, framed(own))))
        refused = self.cluster.command("topic", "produce", topic, stdin="plain\n", check=False)
        self.assertIn("has no schema id", refused.stderr)

    @long_form
    @needs_prometheus
    def test_every_query_of_the_dashboard_returns_data(self):
        self.assertEqual([0], list(self.rejected(self.create(VALUES), b"plain")))
        start_prometheus(self).await_dashboard("schemas")

    def test_payloads_of_each_format_are_decoded(self):
        for schema_type, schema, good, bad in (
                ("AVRO", record("id"), b"\2", b"\x80"),
                ("PROTOBUF", 'syntax = "proto3"; message Order { string id = 1; }', b"\0\x0a\1a", b"\0\x0a\5a"),
                ("JSON", '{"title": "Order", "type": "object"}', b"{}", b"[]")):
            with self.subTest(schema_type):
                topic = self.create(VALUES, PAYLOADS, STRATEGY + "TopicRecordNameStrategy")
                schema_id = self.registry.register(f"{topic}-Order", schema, schema_type)
                causes = self.rejected(topic, framed(schema_id, good), framed(schema_id, bad))
                self.assertEqual([1], list(causes))
                self.assertIn("cannot be decoded", causes[1])
                self.assertEqual({}, self.rejected(topic, framed(schema_id, good)))

    @needs_python
    def test_json_values_get_the_verdicts_of_pythons_jsonschema(self):
        topic, count, compared = self.create(VALUES, PAYLOADS), 2000 if LONG_FORM else 40, 0
        self.registry.call("PUT", f"/config/{topic}-value", {"compatibility": "NONE"})
        for line in run([PYTHON, HERE / "python" / "json_pairs.py", "1", str(count), "verdicts"], 600).stdout.splitlines():
            case = json.loads(line)
            schema_id = self.registry.register(f"{topic}-value", json.dumps(case["schema"]), "JSON")
            causes = self.rejected(topic, *(framed(schema_id, json.dumps(value).encode()) for value in case["values"]))
            if "no value can be validated" not in causes.get(0, ""):
                self.assertEqual(case["invalid"], list(causes), line)
                compared += 1
        self.assertGreater(compared, 0.7 * count)

    @bounds.three_tries
    def test_payloads_past_a_limit_are_rejected_at_once_with_little_memory(self):
        topic = self.create(VALUES, PAYLOADS)
        self.registry.call("PUT", f"/config/{topic}-value", {"compatibility": "NONE"})
        nested_messages = b""
        for _ in range(20_000):
            nested_messages = b"\x0a" + wire.uvarint(len(nested_messages)) + nested_messages
        payloads = [framed(self.registry.register(f"{topic}-value", schema, schema_type), payload) for schema_type, schema, payload in (
            ("AVRO", '{"type": "array", "items": "long"}', wire.put_varint(1 << 60)),
            ("AVRO", '{"type": "array", "items": "null"}', wire.put_varint(1 << 60) + b"\0"),
            ("AVRO", '"string"', wire.put_varint(1 << 40)),
            ("AVRO", record({"name": "next", "type": ["null", "Order"]}, name="Order"), b"\2" * 500_000 + b"\0"),
            ("PROTOBUF", 'syntax = "proto3"; message M { M next = 1; }', b"\0" + nested_messages),
            ("JSON", "{}", b"[" * 250_000 + b"]" * 250_000))]
        self.assertEqual({}, self.rejected(topic, framed(self.registry.register(f"{topic}-value", record("id")))))
        leader = self.enterContext(backups.leader_of(self.cluster, topic, 0))
        epochs = leader.leader_epochs(topic)
        self.limit_memory()
        began = time.monotonic()
        for payload in payloads:
            self.assertEqual([0], list(self.rejected(topic, payload)), payload[:20])
        self.assertEqual(epochs, leader.leader_epochs(topic))
        bounds.within(2, time.monotonic() - began, "seconds for all refusals")

    def test_counting_accepts_invalid_records(self):
        topic = self.create(VALUES, PAYLOADS, "kronika.schema.validation.action=count")
        schema_id = self.registry.register(f"{topic}-value", record("id"))
        values = (framed(schema_id), b"plain", framed(999_999), framed(schema_id, b""))
        self.assertEqual({}, self.rejected(topic, *values))
        expected = dict.fromkeys(("valid", "no_schema_id", "unknown_schema", "invalid_payload"), 1)
        wait_for(lambda: self.counts(topic) == expected, 30, "each record is counted")
        self.cluster.command("topic", "alter", topic, "-c", "kronika.schema.validation.action=reject")
        self.assertEqual([1, 2, 3], list(self.rejected(topic, *values)))

    def test_only_the_registry_changes_its_topic(self):
        self.registry.register("any", record("id"))
        for words, cause in ((("produce", "_schemas", "-K:"), "only the schema registry"),
                             (("delete", "_schemas", "--now"), "cannot be deleted"),
                             (("delete", "_schemas", "--dry-run"), "cannot be deleted"),
                             (("trim", "_schemas", "--before=end"), "cleanup.policy includes delete"),
                             (("trim", "_schemas", "--before=end", "--dry-run"), "cleanup.policy includes delete"),
                             (("alter", "_schemas", "-c", "cleanup.policy=delete"), "retention would delete schemas")):
            refused = self.cluster.command("topic", *words, stdin="k:v\n", check=False)
            self.assertNotEqual(0, refused.returncode)
            self.assertIn(cause, refused.stderr + refused.stdout)
        with wire.Connection(self.cluster.port(0)) as connection:
            trimmed = APIS["DeleteRecords"].ask(connection, topics=[{"name": "_schemas", "partitions": [{"offset": -1}]}], timeout_ms=5000)
        self.assertEqual(ERRORS["POLICY_VIOLATION"], stepped.innermost(trimmed)["error_code"])


class ThreeBrokers(ValidationTest):
    BROKERS = 3

    def test_a_schema_that_was_just_registered_on_any_broker_is_accepted(self):
        topic = self.create(VALUES, PAYLOADS)
        self.registry.call("PUT", f"/config/{topic}-value", {"compatibility": "NONE"})
        for number in range(30):
            schema_id = self.cluster.registries[number % 3].register(f"{topic}-value", record(f"field{number}"))
            self.assertEqual({}, self.rejected(topic, framed(schema_id)))

    def test_a_leader_without_a_registry_asks_for_a_retry_and_warns(self):
        topic = self.create(VALUES)
        schema_id = self.registry.register(f"{topic}-value", record("id"))
        self.cluster.stop()
        self.addCleanup(self.cluster.start)
        for broker, registry in enumerate(self.cluster.registries):
            self.cluster.configure(broker, schema_registry_listener=None)
            self.addCleanup(self.cluster.configure, broker, schema_registry_listener=f"127.0.0.1:{registry.port}")
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        response = self.send(topic, framed(schema_id))
        self.assertEqual(NOT_ENOUGH_REPLICAS, response["error_code"])
        self.assertIn("registry is not enabled", response["error_message"])
        wait_for(lambda: "cannot validate records" in self.cluster.command("cluster", "health", "--format=json", check=False).stdout,
                 20, "health warns")


if __name__ == "__main__":
    results.main()
