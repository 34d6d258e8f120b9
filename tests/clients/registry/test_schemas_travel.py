"""Schemas keep their ids through a backup, a restore from the bucket, an import and a mirror."""

import json
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import object_stores
import results
from cluster import BINARY, PEER_IS_KAFKA, Kafka, Kronika, long_form
from process import run, wait_for
from registry_fixture import add_registries, record

SKIPPED_IDS = 1_000_000
MARK = "kronika.schema.registry"
DEFAULTS = "{offsets.topic.num.partitions: 1, kronika.storage.interval.ms: 200}"


@unittest.skipIf(PEER_IS_KAFKA or Kronika.missing(), "needs Kronika")
class SchemasTravel(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))

    def start(self, **settings):
        cluster = add_registries(Kronika(1, {"broker_defaults": DEFAULTS} | settings, tempfile.mkdtemp(dir=self.folder)))
        self.addCleanup(cluster.stop)
        cluster.start()
        return cluster

    @staticmethod
    def fill(cluster, *configs):
        """Returns {id: schema}. The topic orders validates its records, and has one."""
        schemas = {cluster.registries[0].register(subject, record(subject[0])): record(subject[0]) for subject in ("orders-value", "users")}
        cluster.registries[0].register(":.eu:users", record("eu"))
        cluster.command("topic", "create", "orders", "-p", "1", "-c", "confluent.value.schema.validation=true", *configs)
        cluster.command("topic", "produce", "orders", stdin="\0\0\0\0\1\2\n")
        return schemas

    def assert_served(self, cluster, schemas):
        for schema_id, schema in schemas.items():
            self.assertEqual(schema, cluster.registries[0].get(f"/schemas/ids/{schema_id}")["schema"])
        self.assertEqual(record("eu"), cluster.registries[0].get("/contexts/.eu/schemas/ids/1")["schema"])

    def assert_taken_over(self, cluster, schemas):
        self.assert_served(cluster, schemas)
        first, second = (cluster.registries[0].register(name, record(name)) for name in ("first", "second"))
        self.assertGreater(first, SKIPPED_IDS)
        self.assertEqual(first + 1, second)
        self.assertEqual(SKIPPED_IDS + 2, cluster.registries[0].register(":.eu:first", record("first")))
        cluster.command("topic", "produce", "orders", stdin="\0\0\0\0\1\4\n")
        self.assertIn("has no schema id", cluster.command("topic", "produce", "orders", stdin="plain\n", check=False).stderr)
        self.assertIn("only the schema registry", cluster.command("topic", "produce", "_schemas", "-K:", stdin="k:v\n", check=False).stderr)

    def test_a_backup(self):
        old, new = self.start(), self.start()
        schemas = self.fill(old)
        warning = "_schemas is left out"
        self.assertIn(warning, old.command("backup", self.folder / "partial", "--topic=orders", "--dry-run").stderr)
        self.assertNotIn(warning, old.command("backup", self.folder / "whole").stderr)
        self.assertIn(warning, new.command("restore", self.folder / "whole", "--topic=orders", "--dry-run").stderr)
        new.command("restore", self.folder / "whole")
        self.assert_taken_over(new, schemas)
        new.command("restore", self.folder / "whole", "--topic=_schemas=plain-copy")
        self.assertNotIn(MARK, backups.own_configs(new, "plain-copy"))

    @object_stores.needed
    def test_a_restore_from_the_bucket(self):
        store = self.enterContext(object_stores.Garage())
        old, new = self.start(**store.settings("travel")), self.start(**store.settings("travel"))
        schemas = self.fill(old, "-c", "remote.storage.enable=true", "-c", "kronika.remote.upload.interval.ms=100")
        wait_for(lambda: "remote.storage.enable" in backups.own_configs(old, "_schemas"), 30, "_schemas is tiered")
        schemas[old.registries[0].register("late", record("late"))] = record("late")
        restore = ("restore", *store.arguments("travel"), f"--from-cluster={old.status(0)['broker']['cluster']}")
        ends = {topic: backups.offset_of(old, topic, 0, backups.LATEST) for topic in ("_schemas", "orders")}

        def uploaded():
            plan = new.command(*restore, "--dry-run", "--format=json", check=False)
            return plan.returncode == 0 and {each["topic"]: each["offsets"] for each in json.loads(plan.stdout)} == ends
        wait_for(uploaded, 30, "both topics are uploaded", 0.2)
        old.kill(0)
        new.command(*restore)
        self.assert_taken_over(new, schemas)

    @long_form
    @clients.needs("java")
    def test_an_import_of_kafkas_directories(self):
        kafka = Kafka(1, {}, self.folder)
        self.addCleanup(kafka.stop)
        kafka.start()
        at_kafka = ("-b", backups.bootstrap_of(kafka))
        key = {"keytype": "SCHEMA", "subject": "orders-value", "version": 1, "magic": 1}
        value = {"subject": "orders-value", "version": 1, "id": 7, "schema": record("id"), "deleted": False}
        for topic, policy, line in (("_schemas", "compact", f"{json.dumps(key)}\t{json.dumps(value)}\n"),
                                    ("orders", "delete", "key\t\0\0\0\0\7\2\n")):
            run([BINARY, "topic", "create", topic, "-p", "1", "-c", f"cleanup.policy={policy}", *at_kafka])
            run([BINARY, "topic", "produce", topic, "-K", "\t", *at_kafka], stdin=line)
        kafka.stop()

        new = self.start()
        registry = ("--registry", new.registries[0].url)
        self.assertIn("_schemas is left out", new.command("import", kafka.data(0), "--topic=orders", "--dry-run").stderr)
        new.command("import", kafka.data(0))
        self.assertEqual('{"id":1}\n', new.command("topic", "consume", "orders", "--decode", *registry).stdout)
        run([BINARY, "schema", "adopt", *registry])
        self.assertGreater(new.registries[0].register("users", record("name")), 7)

    def test_a_mirror_is_read_only_until_its_failover(self):
        source, standby = self.start(), self.start()
        schemas = self.fill(source)
        admin = ("--admin", f"127.0.0.1:{standby.admin_port(0)}")
        create = [BINARY, "mirror", "create", "standby", "--source", backups.bootstrap_of(source), *admin]
        self.assertIn("add --topic _schemas", run([*create, "--topic", "orders", "--dry-run"]).stdout)
        self.assertNotIn("add --topic _schemas", run(create).stdout)
        last = "/contexts/.eu/schemas/ids/1"
        wait_for(lambda: standby.registries[0].refusal("GET", last) is None, 60, "the schemas are copied")
        wait_for(lambda: standby.command("topic", "consume", "orders", check=False).stdout, 60, "the record is copied")
        self.assert_served(standby, schemas)
        self.assertEqual(42205, standby.registries[0].refusal("POST", "/subjects/new/versions", {"schema": record("new")}))
        source.kill(0)
        run([BINARY, "mirror", "failover", "standby", "--yes", *admin])
        standby.command("topic", "alter", "orders", "-c", "confluent.value.schema.validation=true")
        self.assert_taken_over(standby, schemas)


if __name__ == "__main__":
    results.main()
