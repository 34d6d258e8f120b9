"""Our JSON Schema and Protobuf code against other people's: Pydantic's models, the validator jsonschema, and Google's library.

The long form compares 20,000 generated pairs of JSON Schemas instead of 300, 5,000 Protobuf records instead of 100, and 300 .proto
files instead of 10. KRONIKA_TEST_SEED chooses other ones.
"""

import json
import os
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from cluster import LONG_FORM
from process import run
from registry_fixture import RegistryTest
from schema_clients import HERE, PYTHON, needs_python

SEED = os.environ.get("KRONIKA_TEST_SEED", "1")


def generate(script, *words):
    return [json.loads(line) for line in run([PYTHON, HERE / "python" / script, *words], 1800).stdout.splitlines()]


def type_in_text(text, data):
    """The type that a record's indexes name for Java's deserializer, which counts each `message` of the registry's text."""
    name, scope = re.search(r"^package (.*);", text, re.MULTILINE)[1], text
    for depth, index in enumerate(data[6:6 + data[5] // 2] or [0]):
        found = re.findall(rf"^( {{{2 * depth}}})message (\w+) {{\n(.*?)^\1}}", scope, re.MULTILINE | re.DOTALL)[index // 2]
        name, scope = f"{name}.{found[1]}", found[2]
    return name


@needs_python
class Formats(RegistryTest):
    def check(self, subject, schema):
        return self.registry.call("POST", f"/compatibility/subjects/{subject}/versions/latest?verbose=true",
                                  {"schemaType": "JSON", "schema": json.dumps(schema)})

    def decoded(self, topic, hex_values):
        """What `topic consume --decode` makes of records with these values."""
        self.cluster.command("topic", "create", topic, "-p", "1")
        producer = clients.producer(self.cluster.bootstrap)
        for value in hex_values:
            producer.send(topic, bytes.fromhex(value))
        producer.close()
        printed = self.cluster.command("topic", "consume", topic, "--decode", "--format", "json", "--registry", self.registry.url).stdout
        return [json.loads(line) for line in printed.splitlines()]

    def test_pydantic_models_register_and_evolve(self):
        ((first, wider, other),) = generate("pydantic_models.py")
        schema_id = self.registry.register("pydantic", json.dumps(first), "JSON")
        self.assertEqual(schema_id, self.registry.register("pydantic", json.dumps(first, indent=2), "JSON"))
        self.assertEqual(first, json.loads(self.registry.get(f"/schemas/ids/{schema_id}")["schema"]))
        self.assertEqual({"is_compatible": True, "messages": []}, self.check("pydantic", wider))
        self.assertIn("#/properties/counts", " ".join(self.check("pydantic", other)["messages"]))

    def test_no_pair_that_the_strict_policy_accepts_has_a_counterexample(self):
        accepted = unrefuted = 0
        for number, case in enumerate(generate("json_pairs.py", SEED, "20000" if LONG_FORM else "300")):
            self.registry.register(f"pair-{number}", json.dumps(case["writer"]), "JSON")
            for reader in case["readers"]:
                compatible = self.check(f"pair-{number}", reader["schema"])["is_compatible"]
                self.assertFalse(compatible and reader["refuses"], f"writer {json.dumps(case['writer'])}\nreader {json.dumps(reader)}")
                accepted += compatible
                unrefuted += not reader["refuses"]
        print(f"{accepted} of the {unrefuted} pairs without a counterexample were accepted")
        self.assertGreater(accepted, 0.8 * unrefuted)

    @clients.needs("protoc")
    @clients.needs_kafka_python()
    def test_protobuf_records_decode_as_in_googles_library(self):
        descriptors, topic = self.folder / "everything.descriptors", self.topic()
        run(["protoc", "-I", HERE / "schemas", "-I", "/usr/include", "--include_imports", f"-o{descriptors}", "everything.proto"])
        records = generate("protobuf_records.py", descriptors, SEED, "5000" if LONG_FORM else "100")
        schema_id = self.registry.register(f"{topic}-value", (HERE / "schemas" / "everything.proto").read_text(), "PROTOBUF")
        decoded = self.decoded(topic, [f"00{schema_id:08x}00{record['hex']}" for record in records])
        for record, shown in zip(records, decoded, strict=True):
            self.assertEqual(record["json"], shown["value"], record["hex"])

    @clients.needs("protoc")
    @clients.needs_kafka_python()
    def test_every_reader_finds_the_message_type_that_confluents_serializer_wrote(self):
        files = generate("protobuf_files.py", self.registry.url, self.folder, SEED, "300" if LONG_FORM else "10")
        for file in files:
            served = self.registry.get(f"/schemas/ids/{file['id']}")["schema"]
            self.assertNotIn("map_entry", served, "protoc and Go's deserializer refuse it")
            for text in (served, file["source"]):
                target, body = f"/subjects/{file['subject']}/versions{file['query']}", {"schemaType": "PROTOBUF", "schema": text}
                self.assertEqual(file["id"], self.registry.call("POST", target, body)["id"], text)
            for record in file["records"]:
                self.assertEqual(record["type"], type_in_text(served, bytes.fromhex(record["hex"])), served)
                self.assertEqual((record["type"], record["value"]), (record["type_in_descriptor"], record["deserialized"]), served)
        records = [record for file in files for record in file["records"]]
        for record, shown in zip(records, self.decoded(self.topic(), [record["hex"] for record in records]), strict=True):
            self.assertEqual((record["type"], record["value"]), (shown["value_message"], shown["value"]))
        print(f"{len(records)} message types in {len(files)} files")


if __name__ == "__main__":
    results.main()
