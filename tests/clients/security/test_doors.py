"""No port gives a caller more than the Kafka listeners do: every route, under each way of securing a broker. test_image.py walks the
image's ports from another machine."""

import base64
import json
import os
import re
import socket
import struct
import sys
import threading
import unittest
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import doors
import ports
import results
import tokens
import wire
from certificates import replace
from cluster import BINARY
from doors import GROUP, RECORD, SUBJECT, TOPIC, Door
from process import Process, run, wait_for
from secured import ROOT_USER, SecuredTest

NOBODY = 65534
RECORDS = Door("admin", "POST", "/console/api/records", doors.FORM)
# Sends its input to a port as another user, and prints the answer.
AS_NOBODY = f"""import os, socket, sys
message = bytes.fromhex(sys.stdin.read())
os.setuid({NOBODY})
with socket.socket() as connection:
    connection.settimeout(30)
    connection.connect((b"127.0.0.1", int(sys.argv[1])))
    connection.sendall(message)
    try:
        print(connection.makefile("rb").read(100).hex())
    except ConnectionError:
        pass"""
# Listens on a port as another user, and prints what its callers send.
LISTEN_AS_NOBODY = f"""import os, socket, sys
os.setuid({NOBODY})
server = socket.create_server((b"127.0.0.1", int(sys.argv[1])))
while True:
    with server.accept()[0] as connection:
        print("received", connection.recv(100), flush=True)"""


class DoorsTest(SecuredTest):
    """The broker starts with an open listener and a super user's certificate, gets its content, and then keeps only LISTENER."""

    PROTOCOLS = ("PLAINTEXT", "SSL", "SASL_SSL", "SASL_PLAINTEXT")
    USERS = ("alice",)
    LISTENER = ""
    KEYS: ClassVar = {}

    @classmethod
    def before_start(cls):
        cls.registry = ports.free_port()
        cls.cluster.settings |= {"schema_registry_listener": f"127.0.0.1:{cls.registry}",
                                 "broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 1}"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cluster = cls.cluster
        cluster.command("topic", "create", TOPIC, "-p", "1")
        cluster.command("topic", "produce", TOPIC, stdin=f"{RECORD}\n")
        cluster.command("topic", "consume", TOPIC, "--group", GROUP, "-n", "1")
        register = Door("registry", "POST", f"/subjects/{SUBJECT}/versions", doors.SCHEMA.replace("Bonus", "Salary"))
        wait_for(lambda: doors.knock(register, cls.urls())[0] == 200, 60, "the schema is registered")
        cls.before_closing()
        cluster.configure(0, listeners=f"{cls.LISTENER}://{cluster.addresses(cls.LISTENER)}", **cls.KEYS)
        cluster.stop()
        cluster.restart(0)
        wait_for(lambda: doors.knock(Door("admin", "GET", "/readyz/replicas"), cls.urls())[0] == 200 if cls.listens() else False,
                 60, "the broker is ready")

    @classmethod
    def before_closing(cls):
        pass

    @classmethod
    def listens(cls):
        return "listening for clients" in cls.cluster.log(0)

    @classmethod
    def urls(cls, scheme="http"):
        return {"admin": f"{scheme}://127.0.0.1:{cls.cluster.admin_port(0)}", "registry": f"{scheme}://127.0.0.1:{cls.registry}"}

    def basic(self, user):
        return "Basic " + base64.b64encode(f"{user}:{self.cluster.password(user)}".encode()).decode()

    def kafka_gives_the_record(self, config, wait_ms):
        login = ["--command-config", config] if config else []
        address = self.cluster.addresses(self.LISTENER)
        return RECORD in run([BINARY, "topic", "consume", TOPIC, "--timeout-ms", wait_ms, "-b", address, *login], check=False).stdout

    def list_brokers(self, config):
        address = f"127.0.0.1:{self.cluster.admin_port(0)}"
        return run([BINARY, "broker", "list", "--admin", address, "--command-config", config], check=False)

    def assert_closed_to(self, config=None, scheme="http", **caller):
        self.assertFalse(self.kafka_gives_the_record(config, "1000"))
        self.assertEqual([], doors.opened_to_a_stranger(self.urls(scheme), **caller))

    def assert_open_to(self, config, scheme="http", **caller):
        self.assertTrue(self.kafka_gives_the_record(config, "30000"))
        self.assertIn(RECORD, doors.knock(RECORDS, self.urls(scheme), **caller)[1])
        self.assertIn("kronika_", doors.knock(Door("admin", "GET", "/metrics"), self.urls(scheme), **caller)[1])
        wait_for(lambda: SUBJECT in doors.knock(Door("registry", "GET", "/subjects"), self.urls(scheme), **caller)[1], 30, "the subjects")
        listed = self.list_brokers(config)
        self.assertIn("serving", listed.stdout, listed.stderr)

    def assert_the_peer_port_refuses_other_users(self):
        if os.geteuid() != 0:
            self.skipTest("only root can connect as another user")
        fields = bytes([1 << 3, 2, 3 << 3, 9, 4 << 3 | 2, 16]) + bytes(16)  # the hello of a broker 9, in proto/raft.proto
        fields += wire.uvarint(31 << 3) + b"\1"  # loops: 1
        hello = b"kronika\n" + wire.blob(fields + bytes([10 << 3 | 5]) + struct.pack("<I", wire.crc32c(fields)))
        port = str(self.cluster.port(0) + ports.OFFSETS[1])
        own, other = (run([sys.executable, "-c", script, port], stdin=hello.hex()).stdout.strip()
                      for script in (AS_NOBODY.replace(str(NOBODY), "0"), AS_NOBODY))
        self.assertGreater(len(own), 2 * len("kronika\n"), "the broker's own user gets a hello")
        self.assertEqual("", other)
        wait_for(lambda: f"belongs to the user {NOBODY}" in self.cluster.log(0), 30, "the log names the caller")


class TlsOnly(DoorsTest):
    LISTENER = "SSL"
    KEYS: ClassVar = {"tls_client_auth": None}

    def test_the_listener_admits_everybody_and_so_do_the_other_ports(self):
        self.assert_open_to(self.cluster.properties("SSL", None))


class SaslWithoutTls(DoorsTest):
    LISTENER = "SASL_PLAINTEXT"
    KEYS: ClassVar = {"tls_client_auth": None, "allow_insecure": "true"}

    def test_strangers_get_nothing_and_users_everything(self):
        self.assert_closed_to()
        self.assert_open_to(self.cluster.properties(self.LISTENER, "alice"), authorization=self.basic("alice"))

    def test_the_peer_port(self):
        self.assert_the_peer_port_refuses_other_users()

    def test_a_wrong_password_is_named_and_audited(self):
        config = self.cluster.properties(self.LISTENER, "alice")
        replace(config, config.read_bytes().replace(self.cluster.password("alice").encode(), b"wrong"))
        self.assertIn("authentication failed for user alice", self.list_brokers(config).stderr)
        wait_for(lambda: re.search('login_failed principal="User:alice".*listener="admin" mechanism="SCRAM', self.cluster.log(0)),
                 30, "the audit line")

    def test_another_program_at_the_admin_address_never_gets_the_password(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        received = []

        def serve():
            while True:
                with server.accept()[0] as connection:
                    received.append(connection.recv(65536))
                    if not received[-1]:
                        return
                    connection.sendall(b'HTTP/1.1 401 No\r\nWWW-Authenticate: Basic realm="x"\r\nContent-Length: 0\r\n\r\n')
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        for protocol in ("SASL_SSL", "SASL_PLAINTEXT"):
            done = run([BINARY, "broker", "list", "--admin", f"127.0.0.1:{server.getsockname()[1]}",
                        "--command-config", self.cluster.properties(protocol, "alice")], check=False)
            self.assertNotEqual(0, done.returncode)
        socket.create_connection(server.getsockname()).close()
        thread.join(30)
        self.assertGreater(len(received), 2)
        for secret in (self.cluster.password("alice"), self.basic("alice")):
            self.assertNotIn(secret.encode(), b"".join(received))


class SaslWithTls(DoorsTest):
    LISTENER = "SASL_SSL"
    KEYS: ClassVar = {"tls_client_auth": None}

    @classmethod
    def before_start(cls):
        super().before_start()
        cls.issuer = tokens.Issuer(cls.folder)
        cls.cluster.settings |= cls.issuer.settings()

    def test_strangers_get_nothing_and_users_everything(self):
        self.assert_closed_to()
        self.assert_open_to(self.cluster.properties(self.LISTENER, "alice"), "https", tls=self.cluster.authority.context(),
                            authorization=self.basic("alice"))

    def test_a_certificate_of_the_trusted_authority_is_no_login(self):
        certified = self.cluster.authority.context(self.cluster.client("other"))
        self.assert_closed_to(self.cluster.properties("SSL", "other"), "https", tls=certified)

    def test_a_token_runs_commands_and_scrapes(self):
        token = replace(self.folder / "token", self.issuer.token("bob").encode())
        config = replace(self.folder / "bob.properties", "\n".join((
            "security.protocol=SASL_SSL", f"ssl.ca.location={self.cluster.authority.certificate}", "sasl.mechanism=OAUTHBEARER",
            f"sasl.oauthbearer.token.endpoint.url=file:{token}")).encode())
        self.assert_open_to(config, authorization=f"Bearer {token.read_text()}")

    def test_on_loopback_the_certificate_may_have_any_name_of_this_machine_and_no_other(self):
        config = self.cluster.properties(self.LISTENER, "alice")
        for names, works in ((["192.0.2.1"], False), (["127.0.0.7"], True), (["127.0.0.1"], True)):
            pair = self.cluster.authority.issue("CN=broker", names)
            pair.copy_to(self.cluster.server)
            wait_for(lambda p=pair: f"{p.serial:X}" in self.cluster.log(0), 30, "the new certificate is served")
            listed = self.list_brokers(config)
            self.assertEqual(works, listed.returncode == 0, listed.stderr)


class SaslAndCertificate(DoorsTest):
    LISTENER = "SASL_SSL"
    KEYS: ClassVar = {"tls_client_auth": "SASL_SSL:required"}

    def test_neither_is_enough_alone(self):
        config, authority = self.cluster.properties(self.LISTENER, "alice"), self.cluster.authority
        certified = authority.context(self.cluster.client("app"))
        self.assert_closed_to(config, "https", tls=authority.context(), authorization=self.basic("alice"))
        self.assertEqual([], doors.opened_to_a_stranger(self.urls("https"), tls=certified))
        guess = Door("admin", "POST", "/v1/login/SCRAM-SHA-256", "n,,n=alice,r=nonce")
        self.assertEqual([403, 200], [doors.knock(guess, self.urls("https"), tls=each)[0] for each in (authority.context(), certified)])
        replace(config, config.read_bytes() + f"ssl.keystore.type=PEM\nssl.keystore.location={self.cluster.client('app').both}\n".encode())
        self.assert_open_to(config, "https", tls=certified, authorization=self.basic("alice"))


class MutualTls(DoorsTest):
    LISTENER = "SSL"
    KEYS: ClassVar = {"tls_client_auth": "required"}

    def test_strangers_get_nothing_and_certificates_everything(self):
        self.assert_closed_to(self.cluster.properties("SSL", None))
        self.assert_closed_to(self.cluster.properties("SSL", None), "https", tls=self.cluster.authority.context())
        self.assert_open_to(self.cluster.properties("SSL", "app"), "https", tls=self.cluster.authority.context(self.cluster.client("app")))

    def test_a_password_only_scrapes(self):
        for door in (Door("admin", "GET", "/metrics"), RECORDS, Door("admin", "POST", "/v1/balance/mode/off"),
                     Door("registry", "GET", "/subjects")):
            self.assertEqual(200 if door.path == "/metrics" else 403, doors.knock(door, self.urls(), authorization=self.basic("alice"))[0])
        self.assertIn("authentication failed", self.list_brokers(self.cluster.properties("SASL_PLAINTEXT", "alice")).stderr)


class MutualTlsAndRequiredLogin(MutualTls):
    KEYS: ClassVar = MutualTls.KEYS | {"admin_login": "required"}


class MutualTlsAndPasswords(DoorsTest):
    LISTENER = "SSL"
    KEYS: ClassVar = MutualTls.KEYS | {"admin_login": "passwords"}

    def test_the_operator_has_opened_the_console_to_passwords(self):
        self.assert_closed_to(self.cluster.properties("SSL", None))
        self.assertIn(RECORD, doors.knock(RECORDS, self.urls(), authorization=self.basic("alice"))[1])


class Acls(DoorsTest):
    LISTENER = "PLAINTEXT"
    KEYS: ClassVar = {"tls_client_auth": None}

    @classmethod
    def before_closing(cls):
        cls.cluster.set_rights("enforce")

    def state(self):
        views = (Door("admin", "POST", "/console/api/topics"), Door("admin", "POST", "/console/api/groups"), RECORDS,
                 Door("registry", "GET", "/schemas"), Door("registry", "GET", "/config"), Door("registry", "GET", "/mode"))
        answers = [doors.knock(each, self.urls(), authorization=self.basic(ROOT_USER)) for each in views]
        topics, groups, records, *registry = (json.loads(text) if status == 200 else {} for status, text in answers)
        return ([each["name"] for each in topics.get("topics", [])], [each["group"] for each in groups.get("groups", [])],
                len(records.get("records", [])), registry)

    def test_a_user_without_acls_learns_and_changes_nothing(self):
        wait_for(lambda: all(self.state()[:3]) and all(self.state()[3]), 30, "the groups and schemas are loaded")
        before, changes = self.state(), self.cluster.log(0).count("event=change principal")
        self.assert_closed_to()
        self.assertEqual([], doors.revealed(self.urls(), authorization=self.basic("alice")))
        self.assertEqual(before, self.state())
        later = self.cluster.log(0).split("event=change principal")[changes + 1:]
        self.assertEqual([], [line for each in later if " entry=" in (line := each.partition("\n")[0])])

    def test_the_peer_port(self):
        self.assert_the_peer_port_refuses_other_users()


class ExemptedPorts(DoorsTest):
    LISTENER = "SASL_PLAINTEXT"
    KEYS: ClassVar = {"tls_client_auth": None, "allow_insecure": "[admin, registry]"}

    def test_they_give_reports_and_schemas_but_no_record_and_no_change(self):
        wait_for(lambda: doors.knock(Door("registry", "GET", "/subjects"), self.urls())[0] == 200, 30, "the registry answers")
        asked = (Door("admin", "GET", "/metrics"), RECORDS, Door("admin", "POST", "/v1/balance/mode/off"))
        self.assertEqual([200, 401, 401], [doors.knock(each, self.urls())[0] for each in asked])


class WithoutQuorum(SecuredTest):
    BROKERS = 3
    PROTOCOLS = ("SSL",)
    SETTINGS: ClassVar = {"tls_client_auth": "required"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.stop()
        cls.cluster.restart(0)

    @unittest.skipUnless(os.geteuid() == 0, "only root can listen as another user")
    def test_another_user_at_a_peers_address_gets_no_hello(self):
        port = self.cluster.port(1) + ports.OFFSETS[1]
        other = self.enterContext(Process([sys.executable, "-c", LISTEN_AS_NOBODY, port], self.folder / "nobody.log"))
        wait_for(lambda: "received" in other.output(), 30, "the broker dials")
        self.assertNotIn("kronika", other.output())

    def test_only_the_log_and_a_login_have_a_probes_reason(self):
        probe, address = Door("admin", "GET", "/readyz"), f"127.0.0.1:{self.cluster.admin_port(0)}"
        wait_for(lambda: "recovered the local state" in self.cluster.log(0), 60, "the broker has read its disk")
        self.assertEqual((503, "not ready; the broker's log has the reason\n"), doors.knock(probe, {"admin": f"http://{address}"}))
        wait_for(lambda: doors.knock(probe, {"admin": f"http://{address}"}) and "not ready: waiting for quorum" in self.cluster.log(0),
                 30, "the log has the reason", 0.2)
        root = self.cluster.authority.context(self.cluster.client(ROOT_USER))
        self.assertIn("waiting for quorum", doors.knock(probe, {"admin": f"https://{address}"}, tls=root)[1])


if __name__ == "__main__":
    results.main()
