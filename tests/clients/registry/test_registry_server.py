"""The schema registry of one real broker: HTTP, limits, its topic, and taking over another registry's."""

import json
import select
import socket
import time
from typing import ClassVar

from registry_fixture import MEDIA_TYPE, RegistryTest, record

# isort: split
import bounds
import clients
import manual
import results
from process import run, wait_for

MIB = 1 << 20


class Server(RegistryTest):
    SETTINGS: ClassVar = {"broker_defaults": "{log.cleaner.backoff.ms: 100}"}

    def restart(self):
        self.cluster.restart(0)
        wait_for(lambda: self.cluster.ready(0), 60, "the broker is ready")

    @clients.needs("curl")
    def test_the_manuals_example_runs(self):
        script = "".join(block.text for block in manual.blocks("schema-registry.md") if block.language == "sh")
        told = run(["bash", "-ec", script.replace("http://127.0.0.1:8081", self.registry.url)]).stdout
        self.assertIn('"subject":"demo-value","version":1', told)
        self.assertIn("READER_FIELD_MISSING_DEFAULT_VALUE", told)

    def test_a_write_is_audited_counted_and_kept(self):
        schema_id = self.registry.register("kept", record("a", name="Kept"))
        wait_for(lambda: 'api="registry" change="register" subject="kept" outcome="done"' in self.cluster.log(0), 20, "the audit line")
        self.assertGreater(self.cluster.metric(0, "kronika_schema_registry_schemas"), 0)
        self.assertNotEqual(0, self.cluster.command("topic", "produce", "_schemas", "-K", ":", stdin="k:v\n", check=False).returncode)
        self.cluster.kill(0)
        self.restart()
        self.assertEqual(record("a", name="Kept"), self.registry.get(f"/schemas/ids/{schema_id}")["schema"])

    def test_ids_survive_compaction_after_a_hard_deletion(self):
        highest = self.registry.register("gone", record("a", name="Vanishing"))
        self.cluster.command("topic", "alter", "_schemas", "-c", "segment.ms=100", "-c", "min.cleanable.dirty.ratio=0",
                             "-c", "delete.retention.ms=100")
        self.registry.call("DELETE", "/subjects/gone")
        self.registry.call("DELETE", "/subjects/gone?permanent=true")
        levels = ["NONE", "FULL"]

        def compacted():
            levels.reverse()  # a write closes the segment
            self.registry.call("PUT", "/config/filler", {"compatibility": levels[0]})
            return "gone" not in self.cluster.command("topic", "consume", "_schemas", "-K", " ").stdout
        wait_for(compacted, 60, "compaction has removed the schema and its tombstone", 0.2)
        self.restart()
        self.assertEqual(40403, self.registry.refusal("GET", f"/schemas/ids/{highest}"))
        self.assertEqual(highest + 1, self.registry.register("next", record("a", name="Next")))

    def test_content_types(self):
        body = {"schema": '"int"'}
        for sent in ("application/json; charset=utf-8", "application/vnd.schemaregistry+json", "application/octet-stream"):
            self.assertEqual(200, self.registry.ask("POST", "/subjects/types/versions", body, {"Content-Type": sent})[0])
        self.assertEqual(415, self.registry.ask("POST", "/subjects/types/versions", body, {"Content-Type": "text/plain"})[1]["error_code"])
        connection = self.registry.connect()
        self.addCleanup(connection.close)
        for headers, status, expected in (({}, 200, MEDIA_TYPE), ({"Accept": "application/json"}, 200, "application/json"),
                                          ({"Origin": "http://other.example"}, 415, MEDIA_TYPE)):
            connection.request("POST", "/subjects/types", json.dumps(body), headers)
            response = connection.getresponse()
            self.assertEqual((status, expected), (response.status, response.headers["Content-Type"]), response.read())

    def announce(self, length):
        """A connection that has sent only a request's header, and the status that it got."""
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.registry.port), 20))
        connection.sendall(f"POST /subjects/large/versions HTTP/1.1\r\nContent-Length: {length}\r\nExpect: 100-continue\r\n\r\n".encode())
        return connection, int(connection.recv(4096).split()[1])

    def test_announced_bodies_take_no_room(self):
        self.assertEqual(413, self.announce(4 * MIB + 1)[1])
        self.assertEqual([100] * 20, [self.announce(4 * MIB)[1] for _ in range(20)])
        self.registry.register("announced", record({"name": "a", "type": "int", "doc": "x" * 900_000}))

    def test_large_bodies_share_a_bound_and_small_ones_pass(self):
        waiting = [self.announce(4 * MIB)[0] for _ in range(17)]
        for connection in waiting:
            connection.sendall(bytes(4 * MIB - 1))
        refused = select.select(waiting, [], [], 20)[0]
        self.assertIn(b" 503 ", refused[0].recv(100))
        self.registry.register("small", '"int"')
        for connection in waiting:
            connection.close()
        body = {"schema": record({"name": "a", "type": "int", "doc": "x" * 900_000})}
        wait_for(lambda: self.registry.ask("POST", "/subjects/large/versions", body)[0] == 200, 20, "the room is free again")

    @bounds.three_tries
    def test_input_past_a_limit_is_refused_at_once_with_little_memory(self):
        self.registry.register("warm", '"int"')
        self.limit_memory()
        reference = {"name": "n", "subject": "warm", "version": 1}
        slowest = 0
        for what, body, code in (
                ("a large body", b" " * (5 * MIB), 413),
                ("a deep body", b"[" * (4 * MIB), 400),
                ("a wide body", b'{"references":[' + b"0," * (2 * MIB - 20) + b"0]}", 400),
                ("a large schema", {"schema": "x" * (MIB + 1)}, 42209),
                ("deep Avro", {"schema": '{"type":"array","items":' * 20_000 + '"int"' + "}" * 20_000}, 42201),
                ("deep Protobuf", {"schemaType": "PROTOBUF", "schema": "message M {" * 50_000 + "}" * 50_000}, 42201),
                ("a deep JSON Schema", {"schemaType": "JSON", "schema": '{"not":' * 50_000 + "{}" + "}" * 50_000}, 42201),
                ("many references", {"schema": '"int"', "references": [reference] * 10_000}, 42201)):
            began = time.monotonic()
            self.assertEqual(code, self.registry.refusal("POST", "/subjects/limits/versions", body), what)
            slowest = max(slowest, time.monotonic() - began)
        self.assertIsNone(self.cluster.exit_code(0))
        self.assertEqual(40401, self.registry.refusal("GET", "/subjects/limits/versions"))
        bounds.within(2, slowest, "seconds until the slowest refusal")


class Adoption(RegistryTest):
    def write(self, *records):
        """As another registry would."""
        lines = "".join(f"{json.dumps(key, separators=(',', ':'))}\t{value}\n" for key, value in records)
        self.cluster.command("topic", "produce", "_schemas", "-K", "\t", "-Z", "--compression", "gzip", stdin=lines)

    @staticmethod
    def schema(subject, schema_id, text):
        return ({"keytype": "SCHEMA", "subject": subject, "version": 1, "magic": 1},
                json.dumps({"subject": subject, "version": 1, "id": schema_id, "schema": text, "deleted": False}))

    def test_another_registrys_topic_is_served_and_then_adopted_with_its_ids(self):
        self.assertEqual([], self.registry.get("/subjects"))
        self.assertNotIn("_schemas", self.cluster.command("topic", "list").stdout, "reading creates no topic")
        self.cluster.command("topic", "create", "_schemas", "-p", "1", "-c", "cleanup.policy=compact")
        spaced = json.dumps(json.loads(record("a")), indent=1)
        torn_key, torn = self.schema("torn", 90, '"int"')
        self.write(({"keytype": "NOOP", "magic": 0}, ""), self.schema("orders-value", 41, spaced), (torn_key, torn[:-9]))
        self.assertEqual(spaced, self.registry.get("/schemas/ids/41")["schema"])
        self.assertEqual(41, self.registry.register("orders-value", record("a")))
        self.assertIn("kronika schema adopt", self.registry.ask("POST", "/subjects/new/versions", {"schema": '"int"'})[1]["message"])
        self.assertEqual(1, self.cluster.metric(0, "kronika_schema_registry_unreadable_records"))
        wait_for(lambda: "1 unreadable record" in self.cluster.command("cluster", "health", check=False).stderr, 30, "the warning")

        report = self.registry.call("POST", "/kronika/adoption")
        self.assertEqual((False, [("torn", 90)]), (report["adopted"], [(each["subject"], each["id"]) for each in report["problems"]]))
        self.assertTrue(self.registry.call("POST", "/kronika/adoption?force=true")["adopted"])
        self.assertEqual(91, self.registry.register("new", '"int"'))
        self.assertEqual(41, self.registry.get("/subjects/orders-value/versions/latest")["id"])

        self.cluster.command("topic", "alter", "_schemas", "--reset", "kronika.schema.registry")
        self.write((torn_key, ""))
        self.assertEqual(42205, self.registry.refusal("POST", "/subjects/later/versions", {"schema": '"long"'}))
        self.assertTrue(self.registry.call("POST", "/kronika/adoption")["adopted"], "the unreadable record is gone")
        self.assertEqual(92, self.registry.register("later", '"long"'))


class DeletedTopic(RegistryTest):
    def test_its_ids_are_not_given_out_again(self):
        self.assertEqual(1, self.registry.register("orders-value", record("a")))
        self.cluster.command("topic", "alter", "_schemas", "--reset", "kronika.schema.registry")
        self.cluster.command("topic", "delete", "_schemas")
        self.assertIn("topic undelete _schemas", self.registry.ask("POST", "/subjects/new/versions", {"schema": '"int"'})[1]["message"])
        self.cluster.command("topic", "delete", "_schemas", "--now")
        self.assertGreater(self.registry.register("new", '"int"'), 1_000_000)


if __name__ == "__main__":
    results.main()
