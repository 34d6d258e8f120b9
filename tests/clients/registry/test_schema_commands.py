"""`kronika schema`, and `topic produce` and `topic consume` with schemas, against a broker's registry."""

import json
import os
from base64 import b64encode
from typing import ClassVar
from uuid import UUID

from registry_fixture import RegistryTest, record
from schema_clients import PYTHON, needs_python

# isort: split
import manual
import ports
import results
from cluster import BINARY
from process import run, wait_for
from secured import SecuredTest
from tokens import Provider

NOTE = {"name": "note", "type": ["null", "string"], "default": None}


class CommandTest(RegistryTest):
    SETTINGS: ClassVar = {"broker_defaults": "{group.initial.rebalance.delay.ms: 0}"}

    def environment(self):
        return {"KRONIKA_BROKERS": self.cluster.bootstrap, "KRONIKA_REGISTRY": self.registry.url,
                "XDG_CONFIG_HOME": str(self.folder), "PATH": f"{BINARY.resolve().parent}:{os.environ['PATH']}"}

    def kronika(self, line, stdin=None, code=0):
        done = run([BINARY, *line.split(" ")], check=False, environment=self.environment(), stdin=stdin)
        self.assertEqual(code, done.returncode, f"{line}: {done.stdout}{done.stderr}")
        return done

    def json(self, line, stdin=None, code=0):
        return json.loads(self.kronika(line + " --format json", stdin, code).stdout)


class Commands(CommandTest):
    def new_topic(self, schema=None, schema_type="AVRO"):
        """Its name, and the id of its values' schema."""
        topic = self.topic()
        self.kronika(f"topic create {topic} -p 1")
        return topic, schema and self.registry.register(f"{topic}-value", schema, schema_type)

    def test_the_manual(self):
        (script,) = (block.text for block in manual.blocks("reference/schemas.md") if block.language == "sh")
        printed = run(["env", "-C", self.folder, "bash", "-ec", script], environment=self.environment()).stdout
        self.assertIn('{"id":1}', printed.splitlines())
        self.assertIn('+      "name": "note",', printed.splitlines())
        self.assertIn("Forward: refunds-value:1 can read the data of refund.avsc", printed)

    def test_a_subject_from_registration_to_deletion(self):
        subject = "a/b:c%"
        file = self.folder / "FIRST.AVSC"
        file.write_text("\ufeff" + record("id").replace(",", ",\r\n"))
        first = self.json(f"schema register {subject} {file}")[0]
        self.assertEqual(1, first["version"])
        self.assertIn("--type", self.kronika(f"schema register {subject} -", "{}", 2).stderr)
        for verb, code in (("check", 10), ("register --dry-run", 1), ("register", 1)):
            done = self.kronika(f"schema {verb} {subject} - --type avro", record("id", "total"), code)
            self.assertRegex(done.stdout + done.stderr, "READER_FIELD_MISSING_DEFAULT_VALUE.*total")
        self.kronika(f"schema register {subject} - --type avro --dry-run", record("id", NOTE))
        self.assertEqual([1], [row["version"] for row in self.json(f"schema list {subject}")])

        self.assertEqual("global", self.json(f"schema compatibility {subject}")[0]["source"])
        self.kronika(f"schema compatibility {subject} --set none")
        self.kronika(f"schema register {subject} - --type avro", record("id", "total"))
        comparison = self.json(f"schema diff {subject}")
        self.assertEqual(["Order.total"], [each["path"] for each in comparison["backward_problems"]])
        self.assertEqual([], comparison["forward_problems"])
        self.assertEqual("BACKWARD", self.json(f"schema compatibility {subject} --reset")[0]["compatibility"])
        self.kronika(f"schema mode {subject} --set READONLY")
        self.kronika(f"schema delete {subject}", code=1)
        self.kronika(f"schema mode {subject} --reset")

        self.kronika(f"schema delete {subject} --permanent --dry-run")
        self.assertEqual([2], self.json(f"schema delete {subject} --version latest --permanent")[0]["versions"])
        self.kronika(f"schema delete {subject}")
        self.assertNotIn(subject, self.kronika("schema list").stdout)
        self.assertIn({"subject": subject, "deleted": True}, self.json("schema list --deleted"))
        self.assertEqual([(1, True)], [(row["version"], row["deleted"]) for row in self.json(f"schema list {subject} --deleted")])
        self.assertEqual(record("id"), self.json(f"schema show --id {first['id']}")["schema"])
        self.kronika(f"schema delete {subject} --permanent")
        self.assertIn("error 40401", self.kronika(f"schema show {subject} --deleted", code=1).stderr)
        self.assertTrue(self.json("schema adopt --dry-run")["adopted"])

    def test_an_empty_subject_does_not_change_the_global_level(self):
        self.kronika("schema compatibility  --set NONE", code=2)
        self.kronika("schema compatibility . --set NONE", code=1)
        self.assertEqual("BACKWARD", self.registry.get("/config")["compatibilityLevel"])

    def test_each_format_with_a_reference(self):
        cases = (("avro", "m.Money", record({"name": "cents", "type": "int"}, name="m.Money"),
                  record({"name": "price", "type": "m.Money"})),
                 ("protobuf", "money.proto", 'syntax = "proto3"; message Money { int32 cents = 1; }',
                  'syntax = "proto3"; import "money.proto"; message First {} message Order { Money price = 1; }'),
                 ("json", "money.json", '{"type": "object"}', '{"properties": {"price": {"$ref": "money.json"}}}'))
        for kind, name, money, order in cases:
            with self.subTest(kind):
                topic, _ = self.new_topic()
                self.kronika(f"schema register {name} - --type {kind}", money)
                self.kronika(f"schema register {topic}-value - --type {kind} --reference {name}={name}:1", order)
                message = " --value-message Order" if kind == "protobuf" else ""
                self.kronika(f"topic produce {topic} --value-schema latest{message}", '{"price": {"cents": 5}}\n\n')
                self.assertEqual('{"price":{"cents":5}}\n', self.kronika(f"topic consume {topic} --decode").stdout)

    @needs_python
    def test_fastavro_reads_the_numbers_that_were_typed(self):
        schema = record({"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 6, "scale": 2}},
                        {"name": "count", "type": ["null", "double", "long"]}, {"name": "share", "type": ["float", "double"]})
        topic, _ = self.new_topic(schema)
        typed = '{"price": "12.50", "count": 9007199254740993, "share": 0.123456789012}'
        self.kronika(f"topic produce {topic} --value-schema latest", typed)
        refused = self.kronika(f"topic produce {topic} --value-schema latest", typed.replace("12.", "12345."), 1)
        self.assertIn("precision 6", refused.stderr)
        read = ("import base64, fastavro, io, json, sys; payload = io.BytesIO(base64.b64decode(sys.argv[2])[5:]);"
                "print(json.dumps(fastavro.schemaless_reader(payload, json.loads(sys.argv[1])), default=str))")
        self.assertEqual(typed, run([PYTHON, "-c", read, schema, self.json(f"topic consume {topic}")["value_base64"]]).stdout.strip())

    def test_a_value_must_match_its_json_schema(self):
        for schema, cause in (('{"type": "object"}', "the type must be object"), ('{"pattern": "(?=a)"}', "no value can be validated")):
            topic, _ = self.new_topic(schema, "JSON")
            self.assertIn(cause, self.kronika(f"topic produce {topic} --value-schema latest", "[1]", 1).stderr)
            self.assertEqual("", self.kronika(f"topic consume {topic}").stdout)

    def test_a_pipe_copies_decoded_keys_values_and_tombstones(self):
        decimal = {"name": "total", "type": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}}
        source, value_id = self.new_topic(record(decimal))
        key_id = self.registry.register(f"{source}-key", '"long"')
        value = '{"total":1234567890123456789012345678.90}'
        self.kronika(f"topic produce {source} -K = -Z --key-schema latest --value-schema id:{value_id}", f"1={value}\n2=\n")
        self.assertEqual(b"\0" + key_id.to_bytes(4, "big") + b"\2", self.json(f"topic consume {source} -n 1")["key"].encode())
        lines = self.kronika(f"topic consume {source} --decode --decode-keys --format json").stdout
        printed = [json.loads(line) for line in lines.splitlines()]
        self.assertEqual([(1, value_id), (2, None)], [(each["key"], each.get("value_schema_id")) for each in printed])
        target, _ = self.new_topic(record(decimal, NOTE))
        self.kronika(f"topic produce {target} --input-format json --key-schema {source}-key:1 --value-schema latest", lines)
        self.assertEqual(f'1={value[:-1]},"note":null}}\n2=\n', self.kronika(f"topic consume {target} --decode --decode-keys -K =").stdout)

    def test_a_pipe_keeps_message_types_and_null_values(self):
        events = 'syntax = "proto3"; message Created { string id = 1; } message Deleted { string id = 1; }'
        for schema, schema_type, options, line in ((events, "PROTOBUF", " --value-message Deleted", '{"id":"a"}'),
                                                   ('["null", "string"]', "AVRO", "", "null")):
            source, target = (f"{self.topic()}-{schema_type}-{side}" for side in ("source", "target"))
            schema_id = self.registry.register(f"{source}-value", schema, schema_type)
            for topic in (source, target):
                self.kronika(f"topic create {topic} -p 1")
            self.kronika(f"topic produce {source} --value-schema id:{schema_id}{options}", line + "\n")
            decoded = self.kronika(f"topic consume {source} --decode --format json").stdout
            self.kronika(f"topic produce {target} --input-format json --value-schema id:{schema_id}", decoded)
            self.assertEqual(*(self.json(f"topic consume {topic} -n 1")["value"] for topic in (source, target)))

    def test_bad_lines_stop_and_bad_records_are_printed(self):
        topic, schema_id = self.new_topic(record("count"))
        refused = self.kronika(f"topic produce {topic} --value-schema latest", '{"count":1}\n{"count":"x"}\n{"count":3}\n', 1)
        self.assertRegex(refused.stderr, "line 2: .*field count: expected long")
        guid = self.json(f"schema show {topic}-value")["guid"]
        header = b64encode(b"\1" + UUID(guid).bytes).decode()
        by_header = {"value": "\x08", "headers": [{"key": "__value_schema_id", "value_base64": header}]}
        lines = [{"value": "text"}, {"value": "\0\x7f\0\0\0"}, {"value": "\0\0\0\0" + chr(schema_id)}, by_header]
        self.kronika(f"topic produce {topic} --input-format json", "\n".join(map(json.dumps, lines)))
        done = self.kronika(f"topic consume {topic} --decode --format json", code=1)
        printed = [json.loads(line) for line in done.stdout.splitlines()]
        self.assertEqual([{"count": 1}, *(line["value"] for line in lines[:3]), {"count": 4}], [each["value"] for each in printed])
        self.assertEqual(guid, printed[-1]["value_schema_guid"])
        for reason in ("offset 1 .*unknown magic byte", "offset 2 .*error 40403", "offset 3 .*field count", "3 of the keys and values"):
            self.assertRegex(done.stderr, reason)

    def test_records_do_not_count_as_read_while_the_registry_is_unreachable(self):
        topic, _ = self.new_topic(record("id"))
        self.kronika(f"topic produce {topic} --value-schema latest", '{"id":1}\n{"id":2}\n')
        self.kronika("group config queue share.auto.offset.reset=earliest")
        nobody = f"http://127.0.0.1:{ports.free_port()}"
        for reader in ("-o start", "--group readers", "--share queue"):
            with self.subTest(reader):
                failed = self.kronika(f"topic consume {topic} --decode {reader} --registry {nobody}", code=1)
                self.assertEqual("", failed.stdout)
                self.assertIn("cannot reach the schema registry", failed.stderr)
                read = self.kronika(f"topic consume {topic} --decode {reader} -n 2 --registry {nobody},{self.registry.url}")
                self.assertEqual('{"id":1}\n{"id":2}\n', read.stdout)


class Adoption(CommandTest):
    def test_problems_are_listed_and_need_force(self):
        self.kronika("topic create _schemas -p 1 -c cleanup.policy=compact")
        for version, schema in ((1, record("id")), (2, "{")):
            key = {"keytype": "SCHEMA", "subject": "old-value", "version": version, "magic": 1}
            value = {"subject": "old-value", "version": version, "id": 40 + version, "schema": schema, "deleted": False}
            self.kronika("topic produce _schemas -K =", f"{json.dumps(key)}={json.dumps(value)}\n")
        report = self.json("schema adopt --dry-run --force", code=10)
        self.assertEqual((False, [42]), (report["adopted"], [problem["id"] for problem in report["problems"]]))
        self.assertIn("--force adopts it", self.kronika("schema adopt", code=1).stdout)
        self.assertTrue(self.json("schema adopt --force")["adopted"])
        self.assertEqual(record("id"), self.json("schema show --id 41")["schema"])


class Logins(SecuredTest):
    USERS = ("app",)
    RIGHTS = "enforce"

    @classmethod
    def before_start(cls):
        cls.port, cls.issuer = ports.free_port(), cls.enterClassContext(Provider(cls.folder))
        cls.cluster.settings |= {"schema_registry_listener": f"127.0.0.1:{cls.port}", "admin_tls": "true"} | cls.issuer.settings()

    def list_subjects(self, properties, scheme="https"):
        file = self.folder / "client.properties"
        file.write_text(properties)
        return run([BINARY, "schema", "list", "--registry", f"{scheme}://127.0.0.1:{self.port}", "--command-config", file], check=False)

    def test_passwords_tokens_and_certificates(self):
        trust = f"schema.registry.ssl.truststore.location={self.cluster.authority.certificate}\n"
        kafka = self.cluster.properties(user="app").read_text()
        wait_for(lambda: self.list_subjects(f"{trust}bearer.auth.token={self.issuer.token('root')}").returncode == 0, 30, "keys are read")
        for login in (f"{trust}basic.auth.user.info=app:{self.cluster.password('app')}",
                      f"{trust}schema.registry.ssl.keystore.location={self.cluster.client('root').both}",
                      f"{trust}bearer.auth.credentials.source=OAUTHBEARER\nbearer.auth.issuer.endpoint.url={self.issuer.url}/token\n"
                      f"bearer.auth.client.id=app\nbearer.auth.client.secret={self.issuer.secret}",
                      f"{kafka}basic.auth.credentials.source=SASL_INHERIT"):
            done = self.list_subjects(login)
            self.assertEqual(0, done.returncode, done.stderr)
        self.assertIn("requires TLS", self.list_subjects(f"{kafka}basic.auth.credentials.source=SASL_INHERIT", "http").stderr)
        self.assertIn("basic.auth.user.info", self.list_subjects(kafka).stderr)
        self.assertIn("error 401", self.list_subjects(f"{trust}basic.auth.user.info=app:wrong").stderr)
        self.assertIn("schema.registry.ssl.truststore.location", self.list_subjects("").stderr)


if __name__ == "__main__":
    results.main()
