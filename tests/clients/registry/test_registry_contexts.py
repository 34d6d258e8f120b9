"""Schemas in a named context, whose ids the default context has too: with Confluent's serializers, the commands and validation."""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY
from process import run
from registry_fixture import RegistryTest, record
from schema_clients import PYTHON, needs_python

SERIALIZERS = """
import sys
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
url, topic, schema = sys.argv[1:]
where = SerializationContext(topic, MessageField.VALUE)
data = AvroSerializer(SchemaRegistryClient({"url": url + "/contexts/.python"}), schema)({"count": 3}, where)
print(data.hex(), *(AvroDeserializer(SchemaRegistryClient({"url": url + path}))(data, where) for path in ("", "/contexts/.python")))
"""


class Contexts(RegistryTest):
    def setUp(self):
        super().setUp()
        self.registry.register("part", record("plain", name="Part"))
        self.registry.register("other", record("other"))
        self.at_registry = ("--registry", self.registry.url)

    def test_records_are_written_validated_and_read_in_their_context(self):
        topic = self.topic()
        subject = f":.eu:{topic}-value"
        self.registry.register(":.eu:part", record("inner", name="Part"))
        whole = record({"name": "part", "type": "Part"})
        self.assertEqual(2, self.registry.register(subject, whole, references=[{"name": "Part", "subject": "part", "version": 1}]))
        self.cluster.command("topic", "create", topic, "-p", "1", "-c", "confluent.value.schema.validation=true",
                             "-c", "kronika.schema.validation.level=payload")
        line = '{"part":{"inner":5}}\n'
        produce = ("topic", "produce", topic, *self.at_registry, "--value-schema")
        self.assertIn("not registered under", self.cluster.command(*produce, "latest", stdin=line, check=False).stderr)
        self.registry.call("PUT", f"/config/{topic}-value", {"alias": subject})
        for schema in ("latest", f"{subject}:1", "id:2"):
            self.cluster.command(*produce, schema, stdin=line)
        consume = ("topic", "consume", topic, "--decode", "--registry")
        self.assertEqual(3 * line, self.cluster.command(*consume, self.registry.url).stdout)
        self.registry.call("DELETE", f"/config/{topic}-value")
        for url in (self.registry.url, f"{self.registry.url}/contexts/.eu"):
            self.assertEqual(3 * line, self.cluster.command(*consume, url).stdout)

    def test_the_commands_and_the_deletion_of_a_context(self):
        def schema(*words):
            return json.loads(run([BINARY, "schema", *words, *self.at_registry, "--format=json"]).stdout)

        self.registry.register(":.gone:a", record("a"))
        self.registry.call("PUT", "/contexts/.gone/config", {"compatibility": "FULL"})
        self.registry.call("PUT", "/config/:.gone:a", {"normalize": True})
        self.assertEqual(record("a"), schema("show", ":.gone:", "--id", "1")["schema"])
        self.assertEqual([{"subject": ":.gone:a", "compatibility": "FULL", "source": "global"}], schema("compatibility", ":.gone:a"))
        for query in ("", "?permanent=true"):
            self.registry.call("DELETE", "/subjects/:.gone:a" + query)
        connection = self.registry.connect()
        self.addCleanup(connection.close)
        connection.request("DELETE", "/contexts/.gone")
        self.assertEqual(204, connection.getresponse().status)
        self.assertNotIn(".gone", self.registry.get("/contexts"))

    def test_the_version_is_the_brokers(self):
        self.assertRegex(self.registry.get("/v1/metadata/version")["version"], r"^\d+\.\d+\.\d+$")

    @needs_python
    def test_confluents_serializers(self):
        printed = run([PYTHON, "-c", SERIALIZERS, self.registry.url, self.topic(), record("count")], 120).stdout
        self.assertEqual("000000000106 {'count': 3} {'count': 3}\n", printed)


if __name__ == "__main__":
    results.main()
