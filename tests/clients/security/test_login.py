"""Logins with passwords at real brokers: what passes, what is refused and how, and what the broker keeps and tells.

States and times are in tests/unit/broker/kafka/login, other clients than kcat in test_matrix.py.
"""

import base64
import hashlib
import hmac
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
import sasl
import wire
from cluster import BINARY
from process import run, wait_for
from schemas import APIS
from secured import ALTER_USERS, ITERATIONS, SecuredTest

MECHANISMS = (*sasl.HASHES, "PLAIN")
UNSUPPORTED_MECHANISM, ILLEGAL_STATE, FAILED = 33, 34, 58


class Passwords(SecuredTest):
    BROKERS = 3
    USERS = ("alice", "zoë,x=y")
    SETTINGS: ClassVar = {"log_level": "trace", "broker_defaults": "{connection.failed.authentication.delay.ms: 0}"}

    def logged(self, text):
        wait_for(lambda: text in self.cluster.log(0), 30, f"the log says {text}")

    def challenge(self, user, mechanism, broker=0):
        """Salt and iterations."""
        with self.cluster.connect(broker) as connection:
            connection.handshake(mechanism)
            _, salt, iterations = connection.authenticate(sasl.Scram(user, "").first())[2].split(b",")
        return base64.b64decode(salt[2:]), int(iterations[2:])

    def refusal(self, user, password, mechanism):
        with self.cluster.connect() as connection:
            with self.assertRaises(wire.LoginFailed) as refused:
                connection.log_in(user, password, mechanism)
            self.assertRaises(ConnectionError, connection.receive)
        return refused.exception.code, refused.exception.message

    def test_each_mechanism_after_both_handshakes(self):
        for user in self.USERS:
            for mechanism in MECHANISMS:
                for version in (0, 1):
                    with self.subTest(user=user, mechanism=mechanism, version=version), self.cluster.connect() as connection:
                        self.assertEqual(0, connection.log_in(user, self.cluster.password(user), mechanism, version))
                        self.assertEqual(ILLEGAL_STATE, connection.handshake(mechanism)[0])
                        self.assertEqual(3, len(connection.describe_cluster()[1]))
        self.logged('audit event=login principal="User:alice" address="127.0.0.1" listener="SASL_SSL" mechanism="PLAIN"')
        # The first bytes of a bare message are no API key for the page to name.
        self.assertRegex(self.cluster.get(0, "/metrics"), r'kronika_audit_events_total\{event="login"\} \d\d')

    @clients.needs("kcat")
    def test_kcat(self):
        """Debian 12 has a librdkafka that sends its nonce twice."""
        for mechanism in MECHANISMS:
            self.assertIn("3 brokers", run(["kcat", *self.cluster.kcat("SASL_SSL", "alice", mechanism), "-L", "-m", "30"]).stdout)

    def test_every_other_api_closes_the_connection_until_the_login_is_complete(self):
        with self.cluster.connect() as connection:
            advertised = connection.api_versions()
        for name, api in APIS.items():
            for steps in range(3):
                if api.key not in advertised or name in (("SaslAuthenticate",) if steps else ("ApiVersions", "SaslHandshake")):
                    continue
                with self.subTest(name, steps=steps), self.cluster.connect(0, "SASL_PLAINTEXT") as connection:
                    if steps > 0:
                        connection.handshake("SCRAM-SHA-256")
                    if steps > 1:
                        connection.authenticate(sasl.Scram("alice", "").first())
                    self.assertRaises(ConnectionError, api.ask, connection)
        self.assertEqual(0, self.cluster.metric(0, "kronika_requests_malformed_total"))

    def test_a_request_sent_behind_a_password_waits_for_its_check(self):
        for password, served in ((self.cluster.password("alice"), True), ("wrong", False)):
            with self.cluster.connect() as connection:
                requests = ((wire.SASL_HANDSHAKE, wire.string("PLAIN")), (wire.SASL_AUTHENTICATE, wire.blob(sasl.plain("alice", password))),
                            (wire.METADATA, wire.array([])))
                connection.socket.sendall(b"".join(wire.blob(bytes([0, key, 0, 1, 0, 0, 0, key, 0, 0]) + body) for key, body in requests))
                connection.receive(), connection.receive()
                if served:
                    self.assertEqual(wire.METADATA, connection.receive()[0])
                else:
                    self.assertRaises(ConnectionError, connection.receive)

    def test_plain_needs_tls(self):
        with self.cluster.connect(0, "SASL_PLAINTEXT") as connection:
            self.assertEqual((UNSUPPORTED_MECHANISM, list(sasl.HASHES)), connection.handshake("PLAIN"))
            self.assertRaises(ConnectionError, connection.receive)

    def test_an_unknown_user_looks_like_a_wrong_password(self):
        for mechanism in MECHANISMS:
            wrong = self.refusal("alice", "wrong", mechanism)
            self.assertEqual(FAILED, wrong[0])
            self.assertEqual(wrong, self.refusal("nobody", "wrong", mechanism))
        told = {self.challenge("nobody", "SCRAM-SHA-256", broker) for broker in (0, 0, 1, 2)}
        self.cluster.add_user("newcomer")
        self.assertEqual({self.challenge("nobody", "SCRAM-SHA-256")}, told)
        self.assertNotIn(self.challenge("nobody else", "SCRAM-SHA-256"), told)

    def test_there_is_no_default_password(self):
        for password in ("admin", "admin123", "kronika", ""):
            self.assertEqual(FAILED, self.refusal("admin", password, "SCRAM-SHA-256")[0])

    def test_a_recorded_login_cannot_be_played_again(self):
        """CVE-2024-56128."""
        scram, final = sasl.Scram("alice", self.cluster.password("alice")), None
        for expected in (0, FAILED):
            with self.cluster.connect() as connection:
                connection.handshake(scram.mechanism)
                challenge = connection.authenticate(scram.first())[2]
                final = final or scram.final(challenge)
                self.assertEqual(expected, connection.authenticate(final)[0])

    def test_nobody_acts_as_another_user(self):
        """CVE-2017-12610."""
        password = self.cluster.password("alice")
        for acts_as, expected in (("alice", 0), ("root", FAILED)):
            with self.cluster.connect() as connection:
                connection.handshake("PLAIN")
                self.assertEqual(expected, connection.authenticate(sasl.plain("alice", password, acts_as))[0])
            with self.cluster.connect() as connection:
                scram = sasl.Scram("alice", password, header=f"n,a={acts_as},")
                connection.handshake(scram.mechanism)
                self.assertEqual(expected, connection.authenticate(scram.final(connection.authenticate(scram.first())[2]))[0])

    def test_a_name_forges_no_log_line(self):
        self.refusal('x"\naudit event=login', "wrong", "PLAIN")
        self.logged(r'audit event=login_failed principal="User:x\x22\x0aaudit event=login" address=')

    def test_sessions_end_with_their_user_or_password(self):
        for user in ("leaves", "changes"):
            self.cluster.add_user(user)
        with (self.cluster.connect(user="leaves") as leaves, self.cluster.connect(1, user="changes", mechanism="PLAIN") as changes,
              self.cluster.connect(user="alice") as stays, self.cluster.as_root() as root):
            deletion = wire.compact_array([wire.compact_string("leaves") + b"\1\0"])
            root.request(ALTER_USERS, 0, deletion + wire.compact_array([]) + b"\0", flexible=True)
            self.cluster.add_user("changes")
            began = time.monotonic()
            self.assertRaises(ConnectionError, leaves.receive)
            self.assertRaises(ConnectionError, changes.receive)
            self.assertLess(time.monotonic() - began, 8, "5 s are promised, from when each broker knows")
            stays.describe_cluster()
        self.logged('audit event=session_ended principal="User:leaves"')

    def test_secrets_are_nowhere_to_be_read(self):
        """CVE-2019-12399. Only the data directory has the verifiers."""
        cluster, password = self.cluster, self.cluster.password("alice")
        secret, verifiers = [password.encode(), cluster.server.key.read_bytes().splitlines()[2]], []
        for mechanism, name in sasl.HASHES.items():
            salted = sasl.salted(mechanism, password, self.challenge("alice", mechanism)[0], ITERATIONS)
            client_key = hmac.digest(salted, b"Client Key", name)
            secret += [salted, client_key]
            verifiers += [hashlib.new(name, client_key).digest(), hmac.digest(salted, b"Server Key", name)]
        told = {}
        for mechanism in MECHANISMS:
            with cluster.connect(user="root", mechanism=mechanism) as root, cluster.connect(user="alice", mechanism=mechanism):
                resource = b"\4" + wire.string("1") + b"\xff" * 4
                told["DescribeConfigs"] = root.request(wire.DESCRIBE_CONFIGS, 1, wire.array([resource]) + b"\1").content
            told[mechanism] = self.refusal("alice", password + "\0x", mechanism)[1].encode()
        self.refusal("the last", password, "PLAIN")
        self.logged("User:the last")
        for broker in range(self.BROKERS):
            told[f"broker {broker}"] = (cluster.log(broker) + cluster.get(broker, "/v1/status") + cluster.get(broker, "/metrics")).encode()
        told["dump"] = run([BINARY, "dump", "journal", cluster.data(0) / "journal", "--format", "json"], check=False).stdout.encode()
        self.assertGreater(len(told["dump"]), 200)
        self.assertIn(b"listeners", told["DescribeConfigs"])
        stored = b"".join(file.read_bytes().rstrip(b"\0") for file in cluster.data(0).rglob("*") if file.is_file())
        self.assertTrue(all(key in stored for key in verifiers), "the search does not see what is stored")
        for place, content in (told | {"the data directory": stored}).items():
            for value in secret + (verifiers if place in told else []):
                for form in (value, value.hex().encode(), base64.b64encode(value)[:20]):
                    self.assertFalse(form in content, f"a secret is in {place}")


if __name__ == "__main__":
    results.main()
