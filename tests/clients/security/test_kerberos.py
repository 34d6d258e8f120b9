"""Kerberos logins with a real KDC: our commands, other clients, and tickets that must be refused. ACLs are enforced."""

import importlib.util
import os
import struct
import sys
import time
import unittest
import urllib.request
from pathlib import Path
from typing import ClassVar
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import kdc
import ports
import results
import wire
from cluster import BINARY, Kafka, long_form
from process import ROOT, run, wait_for
from secured import SecuredTest

HAS_GSSAPI = importlib.util.find_spec("gssapi") is not None
if HAS_GSSAPI:
    import gssapi

LISTENER = "SASL_PLAINTEXT"
SERVICES = ("kafka/localhost", "kafka/127.0.0.1")  # Java uses the name of the address
CLIENT = "Shop/host7"  # User:shop
NO_LAYER = b"\1\0\0\0"
AUTHENTICATION_FAILED = 58
FRANZ_GO = Path.home() / ".cache/kronika-clients/go/franz_go_kerberos"
JARS = Path.home() / ".cache/kronika-kafka/libs"
needs_gssapi = unittest.skipUnless(HAS_GSSAPI, "not installed: gssapi")
needs_jars = unittest.skipUnless((JARS / "complete").exists(), "not installed: Kafka's jars")
KAFKA_PYTHON = """import kafka, sys
producer = kafka.KafkaProducer(bootstrap_servers=sys.argv[1], security_protocol="SASL_PLAINTEXT", sasl_mechanism="GSSAPI")
producer.send(sys.argv[2], b"hello").get(30)
producer.close()"""


def context_of(tickets, service=SERVICES[0], mutual=False):
    flags = [gssapi.RequirementFlag.integrity, *([gssapi.RequirementFlag.mutual_authentication] if mutual else [])]
    return gssapi.SecurityContext(name=gssapi.Name(f"{service}@{kdc.REALM}", gssapi.NameType.kerberos_principal), flags=flags,
                                  creds=gssapi.Credentials(usage="initiate", store={"ccache": str(tickets)}), usage="initiate")


def hide_expiry(tickets):
    """The library would not send an expired ticket. Its cache has the start and the end again, outside the ticket."""
    content, now = bytearray(tickets.read_bytes()), int(time.time())
    (*_, end) = (at + 4 for at in range(len(content) - 7) if all(abs(each - now) < 600 for each in struct.unpack_from(">II", content, at)))
    struct.pack_into(">I", content, end, now + 3600)
    tickets.write_bytes(content)


def set_key_versions(keytab, version):
    """An entry ends with its version in four bytes, which overrides the earlier one in one byte."""
    content, end = bytearray(keytab.read_bytes()), 2
    while end < len(content):
        end += 4 + struct.unpack_from(">i", content, end)[0]
        struct.pack_into(">I", content, end - 4, version)
    keytab.write_bytes(content)


class KerberosTest(SecuredTest):
    PROTOCOLS = ("SSL", "SASL_SSL", LISTENER)
    SETTINGS: ClassVar = {"kerberos_principal_rules": f"'RULE:[2:$1@$0](.*@{kdc.REALM})s/@.*///L,DEFAULT'"}
    # Neither may switch off the replay cache, or move it to a folder that cannot be written.
    ENVIRONMENT: ClassVar = {"KRB5RCACHETYPE": "none", "KRB5RCACHEDIR": "/nonexistent"}
    RIGHTS = "enforce"

    @classmethod
    def missing(cls):
        return kdc.missing() or super().missing()

    @classmethod
    def before_start(cls):
        cls.kdc = kdc.Kdc(cls.folder / "kdc")
        cls.addClassCleanup(cls.kdc.stop)
        cls.kdc.start()
        cls.enterClassContext(mock.patch.dict(os.environ, cls.kdc.environment))
        cls.keytab = cls.cluster.settings["kerberos_keytab"] = cls.kdc.keytab(*SERVICES)

    def setUp(self):
        self.address, self.name, self.tickets = self.cluster.addresses(LISTENER), self.topic(), self.kdc.kinit(CLIENT)
        self.after_kinit = {"KRB5CCNAME": str(self.tickets)}
        self.cluster.command("topic", "create", self.name, "-p", "1")
        self.cluster.allow("User:shop", "write", "topic", self.name)

    def produce(self, *lines, address=None, environment=None, check=True):
        return run([BINARY, "topic", "produce", self.name, "-b", address or self.address, "--command-config", self.kdc.properties(*lines)],
                   check=check, environment=environment, stdin="hello\n")

    def expect_records(self, count=1):
        self.assertEqual("hello\n" * count, self.cluster.command("topic", "consume", self.name).stdout)

    def begin(self):
        connection = self.enterContext(self.cluster.connect(0, LISTENER))
        self.assertEqual(0, connection.handshake("GSSAPI")[0])
        return connection

    def log_in(self, context, choice=NO_LAYER, error=0):
        connection = self.begin()
        self.assertEqual(NO_LAYER, context.unwrap(connection.authenticate(context.step())[2]).message)
        self.assertEqual(error, connection.authenticate(context.wrap(choice, False).message)[0])
        return connection

    def expect_refusal(self, ticket, reason):
        before = len(self.cluster.log(0))
        self.assertEqual(AUTHENTICATION_FAILED, self.begin().authenticate(ticket)[0])
        wait_for(lambda: reason in self.cluster.log(0)[before:], 10, f"the audit log says '{reason}'")


class NamedPrincipal(KerberosTest):
    SETTINGS: ClassVar = KerberosTest.SETTINGS | {"kerberos_principal": f"{SERVICES[0]}@{kdc.REALM}"}

    @long_form
    @needs_gssapi
    def test_its_key_counts_under_any_version_and_those_of_others_do_not(self):
        self.kdc.keytab(SERVICES[0], "other/localhost").rename(self.keytab)
        set_key_versions(self.keytab, 7)
        self.log_in(context_of(self.tickets))
        self.expect_refusal(context_of(self.tickets, "other/localhost").step(), "invalid ticket")
        # The name of the service stands outside the encrypted part of a ticket.
        renamed = context_of(self.tickets, "other/localhost").step().replace(b"other", b"kafka")
        self.expect_refusal(renamed, "invalid ticket")


class Kerberos(KerberosTest):
    def test_a_ticket_logs_in_at_the_admin_port(self):
        def list_brokers():
            return run([BINARY, "broker", "list", "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}", "--command-config",
                        self.kdc.properties(f"sasl.jaas.config={self.kdc.jaas('Operator/host7')}")], check=False)
        self.assertIn("User:operator is not authorized for DESCRIBE", list_brokers().stderr)
        self.cluster.allow("User:operator", "describe", "cluster")
        self.assertIn("serving", list_brokers().stdout)

    def test_only_a_direct_local_caller_learns_the_host_for_its_ticket(self):
        def host(headers):
            request = urllib.request.Request(f"http://127.0.0.1:{self.cluster.admin_port(0)}/v1/login/GSSAPI", b"", headers)
            with urllib.request.urlopen(request, timeout=10) as answer:
                return answer.read().strip()
        self.assertTrue(host({}))
        self.assertEqual([b"", b""], [host({"X-Forwarded-For": "192.0.2.1"}), host({"Origin": "http://example.test"})])

    def test_commands_log_in_and_acls_go_by_the_mapped_name(self):
        self.produce(f"sasl.jaas.config={self.kdc.jaas(CLIENT)}")
        self.produce(f"sasl.kerberos.keytab={self.kdc.keytab(CLIENT)}", "sasl.mechanisms=GSSAPI", "security.protocol=SASL_SSL",
                     f"ssl.ca.location={self.cluster.authority.certificate}", address=self.cluster.addresses("SASL_SSL"))
        self.produce(environment=self.after_kinit)
        self.assertIn("run kinit", self.produce(check=False).stderr)
        self.assertIn("sasl.kerberos.service.name",
                      self.produce("sasl.kerberos.service.name=other", environment=self.after_kinit, check=False).stderr)
        self.assertEqual(1, self.produce(f"sasl.jaas.config={self.kdc.jaas('Shop')}", check=False).returncode)
        wait_for(lambda: 'event=login principal="User:Shop"' in self.cluster.log(0), 10, "the other user was authenticated")
        self.expect_records(3)

    @long_form
    @needs_jars
    def test_java(self):
        clients.java("console-producer", "--bootstrap-server", self.address, "--topic", self.name, "--producer.config",
                     self.kdc.properties(f"sasl.jaas.config={self.kdc.jaas(CLIENT)}"), stdin="hello\n")
        self.expect_records()

    @long_form
    @clients.needs("kcat")
    @unittest.skipUnless(any(Path("/usr/lib").glob("*/sasl2/libgssapiv2.so")), "not installed: libsasl2-modules-gssapi-mit")
    def test_kcat(self):
        run(["kcat", "-P", "-b", self.address, "-t", self.name, "-X", f"security.protocol={LISTENER}",
             "-X", "sasl.kerberos.min.time.before.relogin=0"], environment=self.after_kinit, stdin="hello\n")
        self.expect_records()

    @long_form
    @needs_gssapi
    @clients.needs_kafka_python()
    def test_kafka_python(self):
        """It sends the broker's name as its authorization id."""
        run([sys.executable, "-c", KAFKA_PYTHON, self.address, self.name], environment=self.after_kinit)
        self.expect_records()

    @long_form
    def test_kafka_python_of_the_distribution(self):
        """Version 2.0 uses SaslHandshake v0."""
        if run([clients.DEBIAN_PYTHON, "-c", "import gssapi, kafka"], check=False).returncode != 0:
            self.skipTest("not installed: python3-gssapi and python3-kafka")
        run([clients.DEBIAN_PYTHON, "-c", KAFKA_PYTHON, self.address, self.name], environment=self.after_kinit)
        self.expect_records()

    @long_form
    @clients.needs(str(FRANZ_GO))
    def test_franz_go(self):
        run([FRANZ_GO, self.address, self.name, CLIENT, self.kdc.keytab(CLIENT)])
        self.expect_records()

    @long_form
    @needs_gssapi
    def test_a_client_may_omit_the_handshake(self):
        context = context_of(self.tickets, mutual=True)
        with self.cluster.connect(0, LISTENER) as connection:
            def say(message):
                connection.socket.sendall(wire.blob(message))
                return connection.exactly(struct.unpack(">i", connection.exactly(4))[0])
            context.step(say(context.step()))
            connection.socket.sendall(wire.blob(context.wrap(context.unwrap(say(b"")).message, False).message))
            self.assertEqual(0, connection.leader(self.name)[0])

    @long_form
    @needs_gssapi
    def test_quotas_go_by_the_mapped_name_and_not_by_the_authorization_id(self):
        self.cluster.allow("User:slow", "write", "topic", self.name)
        self.cluster.command("quota", "set", "--user", "slow", "producer_byte_rate=1000")
        records = wire.array([struct.pack(">i", 0) + wire.blob(wire.batch([bytes(12_000)]))])
        body = wire.string(None) + struct.pack(">hi", -1, 10_000) + wire.array([wire.string(self.name) + records])

        def throttle_ms(tickets):
            return int.from_bytes(self.log_in(context_of(tickets), NO_LAYER + b"slow").request(wire.PRODUCE, 7, body).content[-4:], "big")
        wait_for(lambda: throttle_ms(self.kdc.kinit("Slow/host7")) > 0, 30, "the user is throttled")
        self.assertEqual(0, throttle_ms(self.tickets))

    @long_form
    @needs_gssapi
    def test_foreign_realms_reserved_names_and_bad_messages_are_refused(self):
        self.expect_refusal(context_of(self.kdc.kinit("shop", realm=kdc.FOREIGN)).step(), f"shop@{kdc.FOREIGN} matches no rule")
        self.expect_refusal(context_of(self.kdc.kinit("ANONYMOUS")).step(), "not a valid user name")
        self.kdc.keytab("other/localhost")
        for ticket in (b"", bytes(100_000), context_of(self.tickets).step()[:-1], context_of(self.tickets, "other/localhost").step()):
            self.expect_refusal(ticket, "invalid ticket")
        for choice in (b"\4\0\0\0", b"\1"):
            self.log_in(context_of(self.tickets), choice, AUTHENTICATION_FAILED)

    @long_form
    @needs_gssapi
    def test_a_replay_is_refused(self):
        ticket = context_of(self.tickets).step()
        self.assertEqual(0, self.begin().authenticate(ticket)[0])
        self.expect_refusal(ticket, "Request is a replay")

    @long_form
    @needs_gssapi
    def test_an_expired_ticket_is_refused(self):
        tickets = self.kdc.kinit(CLIENT, "-l", "3s", "-S", SERVICES[0])
        hide_expiry(tickets)
        wait_for(lambda: self.begin().authenticate(context_of(tickets).step())[0], 4 * kdc.CLOCK_SKEW_SECONDS, "the ticket expires", 2)
        self.expect_refusal(context_of(tickets).step(), "Ticket expired")

    @long_form
    @needs_gssapi
    def test_a_new_keytab_counts_without_a_restart_or_the_kdc(self):
        self.log_in(context_of(self.tickets))
        self.keytab.unlink()
        try:
            self.assertRaises(ConnectionError, self.log_in, context_of(self.tickets))
            wait_for(lambda: "cannot verify Kerberos tickets" in self.cluster.command("cluster", "health", check=False).stderr, 30,
                     "health shows the missing keytab")
        finally:
            self.kdc.keytab(*SERVICES, rotate=True).rename(self.keytab)
        tickets = self.kdc.kinit(CLIENT, "-S", SERVICES[0])
        self.kdc.stop()
        self.addCleanup(self.kdc.start)
        self.log_in(context_of(tickets))
        self.expect_refusal(context_of(self.tickets).step(), "invalid ticket")

    @long_form
    @needs_jars
    def test_backup_reads_a_kafka_under_kerberos(self):
        kafka, name = Kafka(1, {}, self.folder), self.topic()
        plain, address = f"127.0.0.1:{kafka.base_port}", f"localhost:{ports.free_port()}"
        listeners = f"PLAINTEXT://{plain},CONTROLLER://127.0.0.1:{kafka.base_port + 100},{LISTENER}://{address}"
        kafka.PROPERTIES += (f"listeners={listeners}", f"advertised.listeners={listeners}", "sasl.kerberos.service.name=kafka",
                             f"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,{LISTENER}:{LISTENER}",
                             f"listener.name.sasl_plaintext.gssapi.sasl.jaas.config={self.kdc.jaas(SERVICES[0])}")
        self.addCleanup(kafka.stop)
        kafka.start()
        run([BINARY, "topic", "create", name, "-p", "1", "-b", plain])
        run([BINARY, "topic", "produce", name, "-b", plain], stdin="hello\n")
        run([BINARY, "backup", self.folder / "backup", "--topic", name, "-b", address, "--command-config",
             self.kdc.properties(f"sasl.jaas.config={self.kdc.jaas(CLIENT)}")], 120)
        self.cluster.command("restore", self.folder / "backup")
        self.assertEqual("hello\n", self.cluster.command("topic", "consume", name).stdout)


class Mappings(unittest.TestCase):
    @long_form
    @needs_jars
    @clients.needs("java")
    def test_kafka_agrees_with_the_table_of_the_unit_test(self):
        table = ROOT / "tests/unit/config/kerberos_names.txt"
        done = run(["java", "-XX:TieredStopAtLevel=1", "-cp", next(JARS.glob("kafka-clients-*.jar")),
                    Path(__file__).with_name("ShortNames.java"), table], 120)
        self.assertEqual(table.read_text(), done.stdout)


if __name__ == "__main__":
    results.main()
