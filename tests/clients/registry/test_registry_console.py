"""The console with schemas: records as JSON, the Schemas view, users' rights, and another registry than the broker's own."""

import json
import socket
import sys
import time
import uuid
from base64 import b64encode
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import ports
import results
from browser import ENTER, ESCAPE, MARKUP, SCHEMA_CHANGES, SECONDS, TAB, ConsoleTest
from process import wait_for
from registry_fixture import Registry, add_registries, record, subject_path
from secured import ROOT_USER
from visitors import OUTCOME, REFUSAL, VisitorTest

NOTE = record({"name": "note", "type": "string", "doc": MARKUP})
PROTO = 'syntax = "proto3"; message First {} message Second { int32 count = 1; }'


def framed(schema_id, payload):
    return b"\0" + schema_id.to_bytes(4, "big") + payload


def avro_string(text):
    data, length = text.encode(), bytearray()
    size = 2 * len(data)
    while size >= 0x80:
        length.append(size & 0x7f | 0x80)
        size >>= 7
    return bytes([*length, size]) + data


def compact(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def restart(cluster, **environment):
    cluster.restart(0, environment)
    wait_for(lambda: cluster.ready(0), SECONDS, "the broker is ready")


class Visitors(VisitorTest):
    BROKERS = 1

    @classmethod
    def before_start(cls):
        cls.registry_port = ports.free_port()
        cls.cluster.settings |= {"schema_registry_listener": f"127.0.0.1:{cls.registry_port}"}

    def setUp(self):
        super().setUp()
        self.registry = Registry(self.registry_port, headers=self.login)

    def resend(self, topic, value, *headers, **form):
        """The console takes Base64."""
        fields = [("name", ""), ("name", ""), ("value", b64encode(value))]
        for name, content in headers:
            fields += [("name", b64encode(name)), ("value", b64encode(content))]
        return self.ask("resend-record", [("topic", topic), ("partition", 0), *form.items(), *fields], self.login)

    def write(self, topic, value, *headers):
        status, text = self.resend(topic, value, *headers, value_schema="text")
        self.assertEqual(200, status, text)

    def test_records_are_shown_by_their_schemas(self):
        topic = self.create("decoded")
        note = self.registry.register(f"{topic}-value", NOTE)
        plain = self.registry.register("plain", "{}", "JSON")
        self.registry.register("counts", PROTO, "PROTOBUF")
        guid = uuid.UUID(self.registry.get("/subjects/counts/versions/1")["guid"])
        self.write(topic, framed(note, avro_string(MARKUP)))
        self.write(topic, b"\x08\x07", (b"__value_schema_id", b"\1" + guid.bytes + b"\2\2"))
        self.write(topic, framed(plain, b'{"a": 12345678901234567890}'))
        self.write(topic, framed(note, b"\x7f"))
        self.open("records", topic=topic, **{"from": "oldest"})
        self.expect_rows([f"Avro {compact({'note': MARKUP})}", 'Protobuf {"count":7}', 'JSON {"a":12345678901234567890}',
                          f"hex 00 00 00 00 {note:02x} 7f"], "Records", "Value")
        self.expect_readable("records-by-schema")
        self.element("td.value button").click()
        indented = json.dumps({"note": MARKUP}, indent=2, ensure_ascii=False)
        self.expect_text(f"Avro schema, id {note}{indented}", "dialog [aria-label=Value]")
        self.expect_readable("record-by-schema")
        self.element("[aria-label='Value format'] [value=bytes]").click()
        self.expect_text("00 00 00 00", "dialog [aria-label=Value] pre")
        self.element("[aria-label='Value format'] option:last-child").click()
        self.element("dialog textarea").send_keys('"string"')
        self.expect_text(f"Schema id {note}\n{compact(MARKUP)}", "dialog [aria-label=Value] pre")
        self.press(ESCAPE)
        self.assertIn("does not match schema", self.view("record", topic=topic, partition=0, at=3)["value"]["schema"]["problem"])

    def test_schemas_are_listed_compared_checked_and_registered(self):
        def enter(schema):
            self.element("dialog [name=text]").clear()
            self.element("dialog [name=text]").send_keys(schema)

        subject = "orders " + MARKUP
        self.registry.register(subject, NOTE)
        self.open("schemas", filter="orders")
        self.expect_rows([(subject, "AVRO", "1")], "Subjects", "Subject", "Type", "Latest version")
        self.element("[aria-label=Subjects] a").click()
        self.expect_text(compact(MARKUP), "[aria-label=Schema]")
        self.expect_text("BACKWARD")
        self.fill("New version")
        enter(record("total"))
        self.click("Check compatibility")
        self.expect_text("READER_FIELD_MISSING_DEFAULT_VALUE", "[aria-label=Compatibility]")
        self.expect_readable("check-schema")
        enter(record({"name": "total", "type": "long", "default": 0}))
        self.click("Check compatibility")
        self.expect_text("The schema is compatible.", "[aria-label=Compatibility]")
        self.assertEqual([1], self.registry.get(subject_path(subject) + "/versions"))
        self.click("Register")
        self.expect_text("The schema has the id", OUTCOME)
        self.click("Changes from version 1")
        self.expect_text('"note"', ".schema del")
        self.expect_text('"total"', ".schema ins")
        self.expect_readable("compare-schemas")
        self.assertRegex(self.cluster.log(0), 'principal="User:root".* change="register-schema" subject="orders ')

    def test_a_comparison_opens_with_its_changes_in_sight(self):
        fields = [f"field{number}" for number in range(60)]
        self.registry.register("long", record(*fields))
        self.registry.register("long", record(*fields, {"name": "added", "type": "long", "default": 0}))
        self.open("schema", subject="long", base=1)
        self.expect_text('"added"', ".schema")
        is_in_view = "return arguments[0].getBoundingClientRect().bottom < innerHeight"
        self.assertTrue(self.browser.execute_script(is_in_view, self.element("ins")))
        self.expect_readable("folded-comparison")
        self.element(".fold").click()
        self.expect_text('"field30"', ".schema")

    def test_a_record_is_written_by_the_topics_schema(self):
        topic = self.create("encoded")
        self.registry.register(f"{topic}-value", NOTE)
        self.registry.register(f"{topic}-key", PROTO, "PROTOBUF")
        self.open("records", topic=topic)
        self.fill("Write record")
        self.expect_text(f"version 1 of {topic}-value", "dialog")
        self.press('{"count":7}')
        self.element("[name=key_message]").send_keys("Second")
        self.element("[name=text]").send_keys('{"note":5}')
        self.click("Write")
        self.expect_text("the value does not match schema", REFUSAL)
        self.screenshot("write-mismatch")
        self.element("[name=text]").clear()
        self.element("[name=text]").send_keys(compact({"note": MARKUP}))
        self.expect_readable("write-by-schema")
        self.click("Write")
        self.expect_rows([('Protobuf {"count":7}', f"Avro {compact({'note': MARKUP})}")], "Records", "Key", "Value")
        self.expect_no_dialog()
        self.fill("Write record", TAB, "plain")
        self.element("[name=value_schema]").send_keys("Plain")
        self.expect_text("Consumers that use it will fail", "dialog .warn")
        self.expect_readable("write-plain-text")
        self.click("Write plain text")
        self.expect_rows(["plain"], "Records", "Value")
        for form, words in (({}, "the topic has a schema"), ({"value_schema": "9"}, "40402"), ({"value_schema": "x"}, "'value_schema'")):
            status, text = self.ask("write-record", {"topic": topic, "text": "{}"} | form, self.login)
            self.assertEqual((400, True), (status, words in text), text)
        self.assertEqual("2", self.view("write-record", topic=topic, tombstone=1, confirm=topic)["offset"])

    def test_records_that_would_break_consumers_are_refused(self):
        source, topic = self.create("loose"), self.create("strict")
        own = self.registry.register(f"{topic}-value", '{"properties": {"id": {"type": "integer"}}}', "JSON")
        other = self.registry.register("another", NOTE)
        status, text = self.ask("write-record", {"topic": topic, "text": '{"id": "x"}', "value_schema": "1"}, self.login)
        self.assertEqual((400, True), (status, "field /id: the type must be integer" in text), text)
        for value, cause in ((b'{"id": 1}', "schema id"), (framed(own, b'{"id": "x"}'), "field /id"),
                             (framed(other, avro_string("x")), "not a version")):
            status, text = self.resend(topic, value)
            self.assertEqual((400, True), (status, cause in text), text)
        self.assertEqual(200, self.resend(topic, framed(own, b'{"id": 1}'))[0])
        self.assertEqual(200, self.resend(topic, b'{"id": 2}', (b"__value_schema_id", framed(own, b"")))[0])
        self.assertEqual(200, self.resend(source, b"plain")[0])
        self.open("records", topic=source)
        self.element("td.value button").click()
        self.click("Resend")
        # As a person does, since clear() sends no input event: Ctrl+A, and the new name.
        self.element("dialog.change [name=topic]").send_keys("\ue009a\ue000", topic)
        self.element("[name=unchecked]")
        self.element("dialog.change .primary").click()
        self.expect_text("its consumers may fail on this value", REFUSAL)
        self.element("[name=unchecked]").click()
        self.expect_readable("resend-unchecked")
        self.element("dialog.change .primary").click()
        self.expect_text("offset 2 in partition 0", OUTCOME)

    def test_a_warning_if_only_the_records_show_a_schema(self):
        topic = self.create("unknown")
        line = json.dumps({"value_base64": b64encode(b"\0\0\0\x30\x39\x02").decode()})
        self.cluster.command("topic", "produce", topic, "--input-format", "json", stdin=line)
        self.open("records", topic=topic)
        self.fill("Write record", TAB, "plain")
        self.expect_text("Its newest records seem to use one", "dialog .warn")
        self.screenshot("write-unknown-schema")
        self.click("Write plain text")
        self.expect_rows(["plain"], "Records", "Value")

    def test_compatibility_is_set_and_a_subject_deleted_after_previews(self):
        subject = "doomed " + MARKUP
        first = self.registry.register(subject, record("a"))
        self.open("schema", subject=subject)
        self.fill("Set compatibility", "NONE")
        self.click("Preview")
        self.expect_text("From BACKWARD (inherited) to NONE.", "dialog")
        self.assertEqual("BACKWARD", self.view("schema", subject=subject)["compatibility"])
        self.expect_readable("set-compatibility")
        self.tab_to("Save")
        self.submit("The compatibility is now NONE")
        self.registry.register(subject, record("b"))
        self.fill("Delete subject")
        self.click("Preview")
        self.expect_text("Versions 1, 2 will be soft-deleted", "dialog")
        self.registry.register(subject, record("c"))
        self.press(TAB, subject, TAB, ENTER)
        self.expect_text("have changed since the preview", REFUSAL)
        self.element("[name=permanent]").click()
        self.click("Preview")
        self.expect_text("Versions 1, 2, 3 will be permanently deleted", "dialog")
        self.expect_readable("delete-subject")
        self.view("set-compatibility", subject=subject)
        self.assertEqual("BACKWARD", self.view("schema", subject=subject)["compatibility"])
        self.press(TAB, subject, TAB)
        self.submit("was permanently deleted")
        self.assertEqual(40403, self.registry.refusal("GET", f"/schemas/ids/{first}"))
        self.assertIn('change="delete-subject" subject="doomed ', self.cluster.log(0))

        kept = self.registry.register("kept", record("kept"))
        self.registry.register("kept", record())
        for route, form, words in (("delete-subject", {"subject": "kept", "text": "1, 2"}, "to confirm"),
                                   ("set-compatibility", {"subject": "kept", "text": "SOME"}, "must be one of"),
                                   ("set-compatibility", {}, "must be one of")):
            self.assertIn(words, self.ask(route, form, self.login)[1])
        self.view("delete-subject", subject="kept", confirm="kept", version=1, text="1")
        self.assertEqual([2], self.registry.get("/subjects/kept/versions"))
        self.assertIsNone(self.registry.refusal("GET", f"/schemas/ids/{kept}"))

    def test_references_and_bad_input(self):
        self.registry.register("a:b", "enum E { A = 0; }", "PROTOBUF")
        form = {"subject": "importing", "type": "PROTOBUF", "text": 'import "e.proto";', "name": "e.proto", "value": "a:b:1"}
        for change, words in (({"value": "a"}, "NAME=SUBJECT:VERSION"), ({"type": "XML"}, "AVRO, PROTOBUF or JSON"),
                              ({"subject": ""}, "a subject is needed"), ({"subject": "importing "}, "blank"),
                              ({"text": "message"}, "line 1")):
            status, text = self.ask("register-schema", form | change, self.login)
            self.assertEqual((400, True), (status, words in text), text)
        self.assertEqual(200, self.ask("register-schema", form, self.login)[0])
        self.open("schema", subject="importing")
        self.expect_rows([("e.proto", "a:b", "1")], "References", "Reference", "Subject", "Version")

    def test_a_visitor_has_her_own_rights_in_the_registry(self):
        topic = self.create("rights")
        self.cluster.allow("User:alice", "read", "topic", topic)
        for subject in (f"{topic}-value", "secret"):
            self.write(topic, framed(self.registry.register(subject, record(name=subject[:4])), b""))
        self.log_in("alice")
        self.open("schemas")
        self.expect_rows([f"{topic}-value"], "Subjects", "Subject")
        records = self.view("records", topic=topic, **{"from": "oldest"})["records"]
        self.assertEqual(["{}", None], [each["value"]["schema"].get("json") for each in records])
        self.assertEqual(403, self.ask("schema", {"subject": "secret"}, self.login)[0])
        self.assertEqual(403, self.ask("register-schema", {"subject": f"{topic}-value", "type": "AVRO", "text": NOTE}, self.login)[0])
        for route, text in (("delete-subject", "1"), ("set-compatibility", "NONE")):
            form = {"subject": f"{topic}-value", "confirm": f"{topic}-value", "text": text}
            self.assertEqual(403, self.ask(route, form, self.login)[0], route)

    def test_another_registry_gets_the_consoles_login_and_cluster_rights_apply(self):
        topic = self.create("foreign")
        self.cluster.allow(f"User:{MARKUP}", "read", "topic", topic)
        self.write(topic, framed(self.registry.register("elsewhere", record(name="Elsewhere")), b""))
        login = self.folder / "registry-login"
        login.write_text(f"{ROOT_USER}:{self.cluster.password(ROOT_USER)}\n")
        self.addCleanup(restart, self.cluster)
        restart(self.cluster, KRONIKA_CONSOLE_SCHEMA_REGISTRY_URL=self.registry.url,
                KRONIKA_CONSOLE_SCHEMA_REGISTRY_LOGIN_FILE=str(login))
        self.open("schemas", filter="elsewhere")
        self.expect_rows(["elsewhere"], "Subjects", "Subject")
        self.log_in(MARKUP)
        self.assertEqual("{}", self.view("record", topic=topic, partition=0, at=0)["value"]["schema"]["json"])
        form = {"subject": "elsewhere", "confirm": "elsewhere", "type": "AVRO", "text": "NONE"}
        for route in ("subjects", "schema", "check-schema", *SCHEMA_CHANGES):
            self.assertEqual(403, self.ask(route, form, self.login)[0], route)
        login.write_text(f"{ROOT_USER}:wrong")
        self.assertIn("error 401", self.view("record", topic=topic, partition=0, at=0)["value"]["schema"]["problem"])


@clients.needs_kafka_python()
class WithoutLogin(ConsoleTest):
    """The console reaches the broker's own registry as if it were another one."""

    BROKERS = 1

    @classmethod
    def before_start(cls):
        cls.registry = add_registries(cls.cluster).registries[0]
        cls.cluster.configure(0, console_schema_registry_url=cls.registry.url)

    def view(self, name, **form):
        status, text = self.ask(name, form)
        self.assertEqual(200, status, text)
        return json.loads(text)

    def test_large_values_unknown_ids_and_a_registry_that_hangs_or_is_off(self):
        topic = self.create("large")
        note = self.registry.register("notes", NOTE)
        values = [framed(note, avro_string("é" * size)) for size in (200, 200_000)] + [framed(1000 + n, b"") for n in range(20)]
        self.produce(topic, [{"value": value, "key": (7).to_bytes(8, "big")} for value in values])
        records = self.view("records", topic=topic, **{"from": "oldest"})["records"]
        shown = [each["value"]["schema"] for each in records]
        self.assertEqual(('{"note":"' + "é" * 123, True), (shown[0]["json"], shown[0]["cut"]))
        self.assertIn("too large", shown[1]["problem"])
        self.assertEqual(["40403" in each["problem"] for each in shown[2:]], [True] * 10 + [False] * 10)
        self.assertNotIn("schema", records[0]["key"])
        answer = self.view("records", topic=topic, filter="note ~ é", **{"from": "oldest"})
        self.assertEqual(["0", "1"], [each["offset"] for each in answer["records"]])
        self.assertIn("searched only as bytes", answer["notes"][0])
        self.assertEqual(compact({"note": "é" * 200_000}), self.view("record", topic=topic, partition=0, at=1)["value"]["schema"]["json"])
        self.assertTrue(self.view("check-schema", subject="notes", type="AVRO", text=NOTE)["compatible"])
        self.assertEqual(403, self.ask("register-schema", {"subject": "other", "type": "AVRO", "text": NOTE})[0])

        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        restart(self.cluster, KRONIKA_CONSOLE_SCHEMA_REGISTRY_URL=f"http://127.0.0.1:{silent.getsockname()[1]}")
        begin = time.monotonic()
        answer = self.view("records", topic=topic, **{"from": "oldest"})
        self.assertLess(time.monotonic() - begin, 20, "one time limit for the page, not one for each id")
        self.assertEqual(len(values), len(answer["records"]))
        self.assertIn("cannot reach the schema registry", " ".join(answer["notes"]))

        self.cluster.configure(0, schema_registry_listener=None, console_schema_registry_url=None)
        restart(self.cluster)
        self.assertNotIn("schema", self.view("record", topic=topic, partition=0, at=0)["value"])
        self.assertIn("has no schema registry", self.ask("subjects", {})[1])

    def test_a_pasted_avro_schema(self):
        self.assertEqual('{"a":-64}', self.view("decode-avro", key="010602617f00", text='{"type":"map","values":"long"}')["json"])
        for key, text in (("0202", '"int"'), ("0", '"int"'), ("02", "int"), ("feffffff0f00", '{"type":"array","items":"null"}')):
            self.assertEqual(400, self.ask("decode-avro", {"key": key, "text": text})[0], key)


if __name__ == "__main__":
    results.main()
