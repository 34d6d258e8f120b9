"""TLS between brokers: whom a broker hears and dials, what it says of the next step, and new files, brokers and disks while it runs."""

import base64
import os
import re
import shutil
import socket
import ssl
import struct
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import ports
import results
import wire
from certificates import Authority, replace
from cluster import BINARY, LONG_FORM, PEER_IS_KAFKA, SMALL_JOURNAL, Kronika
from process import run, wait_for
from secured import Secured

PREFACE = b"kronika\n"
GRPC = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
HTTP2_SETTINGS = b"\0\0\0\4\0\0\0\0\0"
TLS_BEGINS = b"\x16"
OTHER_CLUSTER = "A" * 22
SAFE = "kronika_peer_tls_next_step_safe"


def received(connection, count):
    """Fewer bytes if the broker hangs up."""
    content = b""
    try:
        while len(content) < count and (more := connection.recv(count - len(content))):
            content += more
    except (ConnectionError, ssl.SSLError):
        pass
    return content


@clients.needs("curl")
@unittest.skipIf(PEER_IS_KAFKA or Kronika.missing(), Kronika.missing() or "the peer port is Kronika's")
class PeerTls(unittest.TestCase):
    """Three brokers are founded; a case starts those that it needs, and plays the others."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Secured(3, {}, self.folder)
        self.cluster.found()
        self.addCleanup(self.cluster.stop)
        self.founding = (self.cluster.dir / "founding").read_text()
        self.cluster_id = re.search(r"(?m)^cluster (\S+)", self.founding)[1]
        self.authority, self.other = Authority(self.folder, "peers"), Authority(self.folder, "other")
        for broker in range(3):
            self.cluster.configure(broker, **SMALL_JOURNAL)
            self.equip(broker)

    def uri(self, node, cluster=None):
        return f"urn:kronika:{cluster or self.cluster_id}:broker:{node}"

    def pair(self, node, authority=None, **options):
        return (authority or self.authority).issue(f"CN=peer {node}", [self.uri(node)], **options)

    def file(self, broker, name):
        return self.cluster.config(broker).with_name(name)

    def show(self, broker, pair):
        replace(self.file(broker, "pair.pem"), pair.both.read_bytes())

    def trust(self, broker, *authorities):
        replace(self.file(broker, "ca.pem"), b"".join(each.certificate.read_bytes() for each in authorities))

    def equip(self, broker, authority=None):
        self.show(broker, self.pair(broker + 1, authority))
        self.trust(broker, authority or self.authority)
        self.cluster.configure(broker, peer_tls="require", peer_tls_certificate=self.file(broker, "pair.pem"),
                               peer_tls_key=self.file(broker, "pair.pem"), peer_tls_authority=self.file(broker, "ca.pem"))

    def start(self, broker, step="require"):
        """Without a quorum, only a super user's certificate gets the metrics."""
        self.cluster.settings["admin_tls"] = "true"
        self.cluster.configure(broker, peer_tls=step, **self.cluster.settings)
        self.cluster.restart(broker)
        self.logs(broker, "recovered")

    def logs(self, broker, pattern):
        try:
            wait_for(lambda: re.search(pattern, self.cluster.log(broker)), 40, f"broker {broker} logs '{pattern}'")
        except AssertionError as error:
            self.fail(f"{error}\n{self.cluster.log(broker)}")

    def address(self, broker):
        return "127.0.0.1", self.cluster.port(broker) + ports.OFFSETS[1]

    def hello(self, node, cluster=None, refusal=""):
        """Preface and hello (proto/raft.proto) of a founder's first life."""
        def text(number, content):
            return bytes([number << 3 | 2]) + wire.uvarint(len(content)) + content if content else b""
        directory = base64.urlsafe_b64decode(re.search(rf"(?m)^voter {node} \S+ (\S+)", self.founding)[1] + "==")
        fields = bytes([1 << 3, 2]) + text(2, (cluster or self.cluster_id).encode()) + bytes([3 << 3, node]) + text(4, directory)
        fields += bytes([5 << 3, 1, 6 << 3, 1]) + text(8, refusal.encode()) + wire.uvarint(31 << 3) + b"\1"
        return PREFACE + wire.blob(fields + bytes([10 << 3 | 5]) + struct.pack("<I", wire.crc32c(fields)))

    def call(self, source="127.0.0.1"):
        return self.enterContext(socket.create_connection(self.address(0), 30, (source, 0)))

    def call_with(self, pair):
        context = self.authority.context(pair)
        context.check_hostname = False
        return self.enterContext(context.wrap_socket(self.call()))

    def is_answered(self, connection, message):
        try:
            connection.sendall(message)
        except (ConnectionError, ssl.SSLError):
            return False
        return len(received(connection, len(PREFACE) + 1)) > len(PREFACE)

    def test_who_is_heard_under_require(self):
        self.start(0)
        issue = self.authority.issue
        for what, pair in {"no certificate": None, "another authority": self.pair(2, self.other), "expired": self.pair(2, days=-1),
                           "no broker": issue("CN=2"), "another cluster": issue("CN=2", [self.uri(2, OTHER_CLUSTER)]),
                           "two brokers": issue("CN=2", [self.uri(2), self.uri(3)]), "no number": issue("CN=2", [self.uri("2x")]),
                           "another broker": self.pair(3)}.items():
            self.assertFalse(self.is_answered(self.call_with(pair), self.hello(2)), what)
        self.assertFalse(self.is_answered(self.call_with(self.pair(3)), self.hello(2, refusal="not to be believed")))
        self.assertFalse(self.is_answered(self.call_with(self.pair(2)), self.hello(2, OTHER_CLUSTER)))
        self.assertFalse(self.is_answered(self.call_with(self.pair(2)), GRPC))
        for message in (self.hello(2), GRPC):
            self.assertFalse(self.is_answered(self.call(), message))
        self.logs(0, "it does not use TLS, but peer_tls is 'require' on this broker")
        self.logs(0, "broker 3 was rejected: the broker or cluster id in its handshake does not match")
        self.assertNotIn("not to be believed", self.cluster.log(0))
        self.assertEqual(9, self.cluster.metric(0, "kronika_peer_callers_refused_total"))
        self.assertEqual(0, self.cluster.metric(0, "kronika_peer_connected"))
        self.assertTrue(self.is_answered(self.call_with(self.pair(2)), self.hello(2)))
        self.assertEqual(1, self.cluster.metric(0, "kronika_peer_connected"))

    @unittest.skipUnless(LONG_FORM, "the fault showed in one call of 150: long form only")
    def test_no_caller_is_dropped_before_its_first_byte(self):
        self.start(0)
        nameless = self.authority.issue("CN=2")
        for _ in range(600):
            with self.call_with(nameless) as connection:
                self.assertFalse(self.is_answered(connection, self.hello(2)))
        self.assertEqual(600, self.cluster.metric(0, "kronika_peer_callers_refused_total"))

    def test_silent_callers_make_room_for_a_broker(self):
        self.start(0, "accept")
        first = self.call()
        for _ in range(120):
            self.call("127.0.0.2")
        self.logs(0, "rejected 127.0.0.2 on the inter-broker port: too many")
        self.assertTrue(self.is_answered(first, self.hello(2)))
        self.assertTrue(self.is_answered(self.call_with(self.pair(3)), self.hello(3)))

    def test_whom_a_broker_dials(self):
        second = self.enterContext(socket.create_server(self.address(1)))
        second.settimeout(30)
        self.start(0, "dial")

        def dialled(pair=None):
            connection = self.enterContext(second.accept()[0])
            connection.settimeout(30)
            self.assertEqual(TLS_BEGINS, connection.recv(1, socket.MSG_PEEK), "it fell back")
            if not pair:
                return connection
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pair.both)
            context.set_alpn_protocols(["h2"])
            return self.enterContext(context.wrap_socket(connection, server_side=True))

        for answer in (b"", self.hello(2), HTTP2_SETTINGS):  # as at `off`, and as earlier releases answer
            with dialled() as plain:
                plain.sendall(answer)
        with self.assertRaises(OSError):
            dialled(self.pair(2, self.other))
        self.assertEqual(b"", received(dialled(self.pair(3)), 1))
        if os.environ.get("KRONIKA_PEER_TRANSPORT") == "grpc":
            self.assertEqual(GRPC, received(dialled(self.pair(2)), len(GRPC)))
            self.skipTest("its last part plays a peer's hello on a plain socket")
        for answer in (HTTP2_SETTINGS, self.hello(3, refusal="not to be believed"), *[HTTP2_SETTINGS] * 3):
            connection = dialled(self.pair(2))
            self.assertEqual(PREFACE, received(connection, len(PREFACE)))
            connection.sendall(answer)
        self.logs(0, "broker 2 was rejected: the broker or cluster id in its handshake does not match")
        self.assertNotIn("not to be believed", self.cluster.log(0))

    def test_a_broker_does_not_start_with_the_wrong_files(self):
        for pair, told in ((self.pair(2), "to broker 2, but this is broker 1"), (self.authority.issue("CN=1"), "names no broker"),
                           (self.authority.issue("CN=1", [self.uri(1, OTHER_CLUSTER)]), OTHER_CLUSTER),
                           (self.pair(1, self.other), "peer_tls_authority"), (self.pair(1, days=-1), "expired")):
            self.show(0, pair)
            done = run([BINARY, "start", "--config", self.cluster.config(0)], check=False)
            self.assertIn(told, done.stderr)
            self.assertEqual(1, done.returncode)

    def test_the_next_step_waits_for_every_peer(self):
        self.equip(2, self.other)
        self.start(1, "dial")
        self.start(2, "accept")
        self.start(0, "accept")
        self.logs(0, "'dial' is not safe yet: broker 3 failed a TLS test connection .* TLS: ")
        self.assertEqual(0, self.cluster.metric(0, SAFE))
        self.logs(1, "'require' is not safe yet: broker [13] still connects without TLS")
        self.assertEqual(0, self.cluster.metric(1, SAFE))
        self.equip(2)
        wait_for(lambda: self.cluster.metric(0, SAFE), 40, "the step is safe")
        self.cluster.kill(2)
        wait_for(lambda: not self.cluster.metric(0, SAFE), 40, "a broker that is away holds the step up")

    def test_an_authority_that_leaves_takes_its_connections_along(self):
        self.trust(0, self.authority, self.other)
        self.start(0)
        revoked = self.call_with(self.pair(2, self.other))
        self.assertTrue(self.is_answered(revoked, self.hello(2)))
        self.show(0, self.pair(3))
        wait_for(lambda: self.cluster.metric(0, "kronika_tls_files_refused"), 30, "another broker's certificate is refused")
        self.assertEqual(((("commonName", "peer 1"),),), self.call_with(self.pair(3)).getpeercert()["subject"])
        self.assertEqual(1, self.cluster.metric(0, "kronika_peer_connected"))
        self.equip(0)
        wait_for(lambda: not received(revoked, 1), 30, "the connection is closed", 0)
        self.logs(0, "a CA was removed")
        self.assertFalse(self.is_answered(self.call_with(self.pair(2, self.other)), self.hello(2)))

    def healthy(self, brokers):
        wait_for(lambda: self.cluster.command("cluster", "health", "--expect-brokers", str(brokers), check=False).returncode == 0,
                 90, f"{brokers} brokers are healthy", 0.2)

    def admin(self, *words):
        return run([BINARY, *words, "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"], 90)

    @unittest.skipUnless(LONG_FORM, "long form only")
    def test_another_authority_a_further_broker_and_a_lost_disk(self):
        cluster = self.cluster
        cluster.start()
        cluster.command("topic", "create", "kept", "-p", "1", "-r", "3")
        steps = (lambda b: self.trust(b, self.authority, self.other), lambda b: self.show(b, self.pair(b + 1, self.other)),
                 lambda b: self.trust(b, self.other))
        for number, step in enumerate(steps, 1):
            self.assertNotIn("a CA was removed", cluster.log(0))
            for broker in range(3):
                step(broker)
            wait_for(lambda n=number: all(cluster.metric(b, "kronika_tls_reloads_total") == n for b in range(3)), 30, "a reload")
            cluster.command("topic", "produce", "kept", stdin=f"{number}{'x' * 900_000}\n")

        fourth = self.pair(4, self.other)
        cluster.environment = {"KRONIKA_PEER_TLS_CERTIFICATE": str(fourth.certificate), "KRONIKA_PEER_TLS_KEY": str(fourth.key)}
        cluster.grow()
        cluster.environment = {}

        cluster.kill(2)
        shutil.rmtree(cluster.data(2))
        told = run([BINARY, "format", "--config", cluster.config(2), "--from", cluster.dir / "founding", "--replace", "3"]).stdout
        cluster.restart(2)
        self.admin("broker", "replace", "3", "--uuid", re.search(r"(?m)^directory (\S+)", told)[1])
        self.healthy(4)
        with wire.Connection(cluster.port(2), 30) as replaced:
            wait_for(lambda: len(wire.records(replaced.fetch_from_replica("kept")[2])) == len(steps), 30, "the new disk has the records")
        self.assertEqual(0, sum(cluster.metric(broker, "kronika_peer_plain_connections") for broker in range(4)))


if __name__ == "__main__":
    results.main()
