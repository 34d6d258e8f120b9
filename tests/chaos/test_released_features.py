"""Data directories of the metadata versions 15 to 18 open whole; test_released.py says how the samples are made.

tests/released/metadata-15.tar.xz has what metadata-4.tar.xz has, a schema in the registry's topic, and a topic that validates records.
metadata-16.tar.xz has the first, and two pairs of a telemetry subscription and a delegation token: one in the store, and one only in
the journal. The tokens belong to User:CN=alice, and do not expire.
metadata-16-acls.tar.xz is that directory after release 0.5.0 has added an ACL of Group:ops, without raising the version.
metadata-17.tar.xz has the first, and the receipts of two lives in its store.
metadata-17-links.tar.xz has the first, a deleted link that was failed over, and a transactional id that was not used since its creation.
metadata-17-switch.tar.xz has the first, in a cluster that a planned switch has made the standby, with its listener CLIENTS closed.
metadata-17-teams.tar.xz has the first as a protected topic, a topic policy, a password that keeps sessions, and two members of a user
group with an ACL for a range: one in the store, and one only in the journal.
metadata-18.tar.xz has the first, and max.decompressed.message.bytes for one topic and for all brokers.
metadata-18-links.tar.xz has the first, and a paused link with a narrowed copy of an ACL.
"""

import json
import sys
import tempfile
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import ports
import results
import stepped
import test_released
import wire
from certificates import THIS_MACHINE, Authority
from cluster import BINARY, SMALL_JOURNAL, Kronika
from process import run, wait_for
from schemas import APIS
from test_released import SAMPLES, produce

FOR_EVER = 1 << 50


class MetadataVersion15(test_released.MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-15.tar.xz"

    @staticmethod
    def register(port, subject, schema):
        request = urllib.request.Request(f"http://127.0.0.1:{port}/subjects/{subject}/versions", json.dumps({"schema": schema}).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.load(response)["id"]

    @classmethod
    def fill(cls, cluster):
        port = ports.free_port()
        cluster.stop()
        cluster.configure(0, schema_registry_listener=f"127.0.0.1:{port}")
        cluster.start()
        test_released.MetadataVersion4.fill(cluster)
        cls.register(port, "checked-value", '"long"')
        cluster.command("topic", "create", "checked", "-p", "1", "-c", "confluent.value.schema.validation=true")

    def setUp(self):
        super().setUp()
        self.registry_port = ports.free_port()
        self.MORE_KEYS = [f"schema_registry_listener: 127.0.0.1:{self.registry_port}"]

    def assert_all_there(self):
        super().assert_all_there()
        self.assertEqual(2, self.register(self.registry_port, "other", '"string"'), "the stored lineage still matches")
        produce(self.port, "checked", ["\0\0\0\0\1\2"])
        self.assertRaisesRegex(AssertionError, "has no schema id", produce, self.port, "checked", ["plain"])


def secure(folder):
    """(the node keys of a listener with client certificates, a function that connects alice to it)."""
    authority, port, secret = Authority(folder), ports.free_port(), Path(folder) / "token.secret"
    server = authority.issue("CN=broker", THIS_MACHINE)
    secret.write_text("the secret of the sample of metadata version 16")
    keys = {"listeners": f"SSL://127.0.0.1:{port}", "tls_certificate": server.certificate, "tls_key": server.key,
            "tls_client_authority": authority.certificate, "tls_client_auth": "required", "delegation_token_secret_file": secret}
    return keys, lambda: wire.Connection(port, 30, tls=authority.context(authority.issue("CN=alice")))


class MetadataVersion16(test_released.MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-16.tar.xz"
    DEFAULTS = (test_released.MetadataVersion4.DEFAULTS[:-1]
                + f", delegation.token.expiry.time.ms: {FOR_EVER}, delegation.token.max.lifetime.ms: {FOR_EVER}}}")

    @classmethod
    def fill(cls, cluster):
        test_released.MetadataVersion4.fill(cluster)
        with tempfile.TemporaryDirectory(prefix="kronika-test-") as folder:
            keys, connect = secure(folder)
            cluster.configure(0, **keys | {"listeners": f"PLAINTEXT://127.0.0.1:{cluster.port(0)},{keys['listeners']}"})
            for name in ("stored", "journalled"):
                cluster.stop()
                cluster.start()
                cluster.command("client", "subscribe", name, "--metrics", f"{name}.")
                with connect() as connection:
                    APIS["CreateDelegationToken"].ask(connection, renewers=[{"principal_type": "User", "principal_name": name}])
            cluster.kill(0)

    def setUp(self):
        super().setUp()
        keys, self.connect = secure(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.MORE_LISTENERS = "," + keys.pop("listeners")
        self.MORE_KEYS = [f"{key}: {value}" for key, value in keys.items()]

    def assert_all_there(self):
        super().assert_all_there()
        with self.connect() as connection:
            self.assertEqual(["journalled.", "stored."], APIS["GetTelemetrySubscriptions"].ask(connection)["requested_metrics"])
            tokens = APIS["DescribeDelegationToken"].ask(connection, owners=None)["tokens"]
            self.assertEqual(["journalled", "stored"], sorted(each["renewers"][0]["principal_name"] for each in tokens))
            self.assertEqual([0, 0], [APIS["RenewDelegationToken"].ask(connection, hmac=each["hmac"])["error_code"] for each in tokens])


class GroupAcls(MetadataVersion16):
    SAMPLE = SAMPLES / "metadata-16-acls.tar.xz"

    def assert_all_there(self):
        self.assertRegex(self.brokers[0].output(), "(?s)from 16 to 17.*1 Group: ACL now applies.*lockout protection is off"
                                                   ".*ACL now applies to the group's members: [^\n]*Group:ops")
        self.assertEqual(17, self.metadata_version(0))
        self.assertIn("Group:ops", self.kronika("acl", "list"))
        super().assert_all_there()


class MetadataVersion17(test_released.MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-17.tar.xz"

    @classmethod
    def fill(cls, cluster):
        test_released.MetadataVersion4.fill(cluster)
        cluster.stop()
        cluster.start()


class Teams(test_released.MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-17-teams.tar.xz"

    @staticmethod
    def fill(cluster):
        test_released.MetadataVersion4.fill(cluster)
        cluster.command("config", "set", "--topic", "orders", "kronika.protected=true")
        cluster.command("config", "set", "kronika.password.change.keeps.sessions=true",
                        "kronika.topic.policy.shop=prefix shop.; mode enforce; partitions 2..4")
        cluster.command("rights", "report")
        with tempfile.TemporaryDirectory(prefix="kronika-test-") as folder:
            keys, connect = secure(folder)
            cluster.configure(0, **keys | {"listeners": f"PLAINTEXT://127.0.0.1:{cluster.port(0)},{keys['listeners']}"})
            for name in ("stored", "journalled"):
                cluster.stop()
                cluster.start()
                cluster.command("user-group", "add", "ops", name)
                cluster.command("acl", "add", "--user-group", "ops", "--topic", "orders", "--operation", "read", "--host", "10.1.0.0/16")
                with connect() as connection:
                    password = {"name": "app", "mechanism": 1, "iterations": 4096, "salt": name.encode(), "salted_password": bytes(32)}
                    APIS["AlterUserScramCredentials"].ask(connection, upsertions=[password])
            cluster.kill(0)

    def assert_all_there(self):
        super().assert_all_there()
        for user in ("stored", "journalled"):
            asked = ("--user", user, "--topic", "orders", "--operation", "read", "--host", "10.1.2.3")
            self.assertIn("allowed by the ACL", self.kronika("acl", "explain", *asked))
        self.assertIn("app", self.kronika("user", "list"))
        for words, reason in ((("delete", "orders"), "protected"), (("create", "shop.one", "-p", "1"), "policy")):
            self.assertIn(reason, run([BINARY, "topic", *words, "-b", self.bootstrap], check=False).stderr)


class LinkEvents(test_released.MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-17-links.tar.xz"

    @staticmethod
    def fill(cluster):
        source = Kronika(1, SMALL_JOURNAL, cluster.dir / "source")
        stepped.Producer([cluster.port(0)], "before")
        try:
            source.start()
            for verb, *options in (("create", "--source", f"127.0.0.1:{source.port(0)}"), ("failover", "--yes"), ("delete",)):
                run([BINARY, "mirror", verb, "standby", *options, "--admin", f"127.0.0.1:{cluster.admin_port(0)}"])
        finally:
            source.stop()
        test_released.MetadataVersion4.fill(cluster)

    def assert_all_there(self):
        super().assert_all_there()
        self.assertEqual(0, stepped.Producer([self.port], "before").identity["producer_epoch"], "an id in doubt gets a new producer id")


class MetadataVersion17WithSwitch(test_released.MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-17-switch.tar.xz"

    @staticmethod
    def fill(cluster):
        other = Kronika(1, SMALL_JOURNAL, cluster.dir / "other")
        cluster.stop()
        cluster.configure(0, listeners=f"PLAINTEXT://127.0.0.1:{cluster.port(0)},CLIENTS://127.0.0.1:{ports.free_port()}")
        cluster.start()
        cluster.command("topic", "create", "switched", "-p", "1")
        admins = ("--admin", f"127.0.0.1:{other.admin_port(0)}", "--old-admin", f"127.0.0.1:{cluster.admin_port(0)}")
        try:
            other.start()
            run([BINARY, "mirror", "create", "link", "--topic", "switched", "--source", f"127.0.0.1:{cluster.port(0)}", *admins[:2]])
            run([BINARY, "mirror", "switch", "link", "--source", f"127.0.0.1:{other.port(0)}", *admins])
            run([BINARY, "mirror", "pause", "link", "--admin", admins[-1]])  # so that it contacts nobody when it is opened
        finally:
            other.stop()
        test_released.MetadataVersion4.fill(cluster)

    def assert_all_there(self):
        super().assert_all_there()
        status = run([BINARY, "mirror", "status", "--format=json", "--admin", f"127.0.0.1:{self.port + 552}"], check=False)
        state = json.loads(status.stdout)["switch"]
        self.assertEqual(("standby", ["CLIENTS"]), (state["phase"], state["listeners"]))


class MetadataVersion18(test_released.MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-18.tar.xz"

    @staticmethod
    def fill(cluster):
        test_released.MetadataVersion4.fill(cluster)
        cluster.command("config", "set", "max.decompressed.message.bytes=2000")
        cluster.command("topic", "create", "inheriting", "-p", "1")
        cluster.command("topic", "create", "limited", "-p", "1", "-c", "max.decompressed.message.bytes=1000")

    def assert_all_there(self):
        super().assert_all_there()
        for topic, limit in (("limited", 1000), ("inheriting", 2000)):
            command = [BINARY, "topic", "produce", topic, "--compression", "zstd", "-b", self.bootstrap]
            run(command, stdin="x" * (limit - 100))
            self.assertIn("max.decompressed.message.bytes", run(command, check=False, stdin="x" * limit).stderr)


class NarrowedLink(test_released.MetadataVersion4):
    SAMPLE = SAMPLES / "metadata-18-links.tar.xz"

    @staticmethod
    def fill(cluster):
        source, admin = Kronika(1, SMALL_JOURNAL, cluster.dir / "source"), ("--admin", f"127.0.0.1:{cluster.admin_port(0)}")
        try:
            source.start()
            for each in (source, cluster):
                each.command("rights", "report")
            source.command("topic", "create", "copied", "-p", "1")
            source.command("acl", "add", "--user", "wide", "--topic", "*", "--operation", "read")
            run([BINARY, "mirror", "create", "link", "--topic", "copied", "--source", f"127.0.0.1:{source.port(0)}", *admin])
            wait_for(lambda: "User:wide" in cluster.command("acl", "list").stdout, 30, "the ACL is copied")
            run([BINARY, "mirror", "pause", "link", *admin])  # so that it contacts nobody when it is opened
        finally:
            source.stop()
        test_released.MetadataVersion4.fill(cluster)

    def assert_all_there(self):
        super().assert_all_there()
        status = run([BINARY, "mirror", "status", "link", "--admin", f"127.0.0.1:{self.port + 552}"], check=False)
        self.assertIn("ACLs: those of what is mirrored", status.stdout)
        self.assertRegex(self.kronika("acl", "list", "--user", "wide"), r"\bcopied\b")


if __name__ == "__main__":
    results.main()
