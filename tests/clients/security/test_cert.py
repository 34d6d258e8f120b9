"""`kronika cert`: what its files hold, as another library reads them; and docs/secure/security.md, but for the move
(test_secure_move.py)."""

import datetime
import json
import re
import stat
import sys
import tempfile
import unittest
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from cryptography.x509.oid import ExtendedKeyUsageOID

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import manual
import results
from cluster import BINARY, PEER_IS_KAFKA, Kronika
from process import run, wait_for
from security_page import BROKERS, PAGE, Operator, steps_of_the_move

OWN_HOST = {"localhost", "127.0.0.1", "::1"}
SERVER, CLIENT = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH


def setUpModule():
    if reason := "the command is Kronika's" if PEER_IS_KAFKA else Kronika.missing():
        raise unittest.SkipTest(reason)


class Files(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.kronika("format --brokers 1@host1:9192,2@192.0.2.2:9192 >founding")
        self.told = self.kronika("cert create --dir certs --founding founding --broker '1=*.example.com,[2001:db8::1]' --client admin")

    def kronika(self, line, code=0):
        done = run(["env", "-C", self.folder, "bash", "-c", f'umask 0; "$0" {line}', BINARY.resolve()], check=False)
        self.assertEqual(code, done.returncode, f"{line}: {done.stderr}")
        return done.stderr if code else done.stdout

    def read(self, stem):
        return x509.load_pem_x509_certificate((self.folder / f"{stem}.pem").read_bytes())

    def extension(self, stem, kind):
        return self.read(stem).extensions.get_extension_for_class(kind).value

    def names(self, stem):
        return {str(name.value) for name in self.extension(stem, x509.SubjectAlternativeName)}

    def everything(self):
        return {path: path.is_file() and path.read_bytes() for path in self.folder.rglob("*")}

    def assert_issued(self, stem, authority, uses):
        made, key = self.read(stem), (self.folder / f"{stem}.key").read_bytes()
        self.read(authority).public_key().verify(made.signature, made.tbs_certificate_bytes, ec.ECDSA(made.signature_hash_algorithm))
        self.assertIn(b"BEGIN PRIVATE KEY", key)
        self.assertEqual(made.public_key().public_numbers(), load_pem_private_key(key, None).public_key().public_numbers())
        self.assertEqual(uses, list(self.extension(stem, x509.ExtendedKeyUsage)))
        self.assertFalse(self.extension(stem, x509.BasicConstraints).ca)

    def test_a_first_cluster(self):
        cluster = re.search(r"(?m)^cluster (\S+)", (self.folder / "founding").read_text())[1]
        self.assertEqual(OWN_HOST | {"host1", "*.example.com", "2001:db8::1"}, self.names("certs/broker-1/server"))
        addresses = self.extension("certs/broker-2/server", x509.SubjectAlternativeName).get_values_for_type(x509.IPAddress)
        self.assertIn("192.0.2.2", map(str, addresses))
        self.assertEqual({f"urn:kronika:{cluster}:broker:2"}, self.names("certs/broker-2/peer"))
        self.assertEqual("CN=admin", self.read("certs/client-admin/client").subject.rfc4514_string())
        self.assert_issued("certs/broker-1/server", "certs/ca", [SERVER])
        self.assert_issued("certs/broker-1/peer", "certs/peer-ca", [SERVER, CLIENT])
        self.assert_issued("certs/client-admin/client", "certs/ca", [CLIENT])
        keys = [path.read_bytes() for path in self.folder.rglob("*.key")]
        self.assertEqual((7, 7), (len(keys), len(set(keys))))
        for path, content in self.everything().items():
            if path.name != "founding":
                wanted = 0o700 if path.is_dir() else 0o600 if b"PRIVATE KEY" in content else 0o644
                self.assertEqual(wanted, stat.S_IMODE(path.stat().st_mode), path)

    def test_the_printed_lines_fit_a_node_file(self):
        lines = "".join(re.findall(r"(?m)^\w+: .*\n", self.told)).replace("/etc/kronika/tls", "certs/broker-1")
        (self.folder / "node.yaml").write_text(
            f"node_id: 1\ndata_dir: d\nlisteners: SASL_SSL://host1:9094\npeer_listener: host1:9192\n{lines}")
        self.kronika("config check node.yaml")

    def test_a_further_broker_from_its_node_file(self):
        (self.folder / "node.yaml").write_text(
            "node_id: 3\ndata_dir: d\nlisteners: IN://0.0.0.0:9092,OUT://192.0.2.3:9093\nallow_insecure: true\n"
            "advertised_listeners: IN://host3:9092,OUT://kafka.example.com:9093\n")
        told = json.loads(self.kronika("cert create --dir certs --config node.yaml --founding founding --format json"))
        self.assertEqual(["certs/broker-3"], [row["folder"] for row in told])
        self.assertEqual(OWN_HOST | {"host3", "kafka.example.com", "192.0.2.3"}, self.names("certs/broker-3/server"))
        self.assert_issued("certs/broker-3/peer", "certs/peer-ca", [SERVER, CLIENT])

    def test_a_renewal_keeps_the_names(self):
        self.kronika("cert renew --dir certs --to new --days 10 certs/broker-1 certs/client-admin/")
        for stem in ("broker-1/server", "broker-1/peer"):
            self.assertEqual(self.names(f"certs/{stem}"), self.names(f"new/{stem}"))
        old, new = (self.read(f"{place}/client-admin/client") for place in ("certs", "new"))
        self.assertEqual(old.subject, new.subject)
        self.assertNotEqual(old.serial_number, new.serial_number)
        self.assertNotEqual(old.public_key().public_numbers(), new.public_key().public_numbers())
        self.assertEqual(10, (new.not_valid_after_utc - new.not_valid_before_utc) // datetime.timedelta(1))

    def test_a_refusal_changes_nothing(self):
        self.kronika("format --brokers 1@host1:9192 >another")
        self.kronika("cert create --dir others --founding another --client admin")
        (self.folder / "others/peer-ca.key").write_bytes((self.folder / "others/ca.key").read_bytes())
        before = self.everything()
        for line, code, told in (
                ("create --dir certs --founding founding", 1, "kronika cert renew"),
                ("create --dir certs --broker 3=host3 --client admin", 1, "never overwritten"),
                ("create --dir certs --client a --client a", 1, "twice"),
                ("create --dir certs --founding another", 1, "specify another --dir"),
                ("create --dir cetrs --client app", 1, "cannot read a CA"),
                ("create --dir others --broker 2=host2", 1, "matches the CA key"),
                ("create --dir fresh --founding founding --to founding/below", 1, "Not a directory"),
                ("create --dir certs", 2, "--founding"), ("create --dir certs --founding missing", 2, "missing"),
                ("create --dir certs --client ../x", 2, "letters"), ("create --dir certs --client a,O=b", 2, "letters"),
                ("create --dir certs --broker host3", 2, "ID=HOST"), ("create --dir certs --broker x=host", 2, "ID=HOST"),
                ("create --dir certs --broker 3=host3:9092", 2, "without a port"),
                ("create --dir certs --broker 3=0.0.0.0", 2, "that clients can connect to"),
                ("create --dir certs --broker 3=10.0.0.256", 2, "not a host name"), ("create --dir certs --client a --days 0", 2, "--days"),
                ("renew --dir certs --to certs certs/broker-1", 1, "never overwritten"),
                ("renew --dir certs --to new others/client-admin", 1, "not signed by the CA"),
                ("renew --dir certs --to new certs", 1, "server.pem")):
            self.assertIn(told, self.kronika(f"cert {line}", code), line)
            self.assertTrue(before == self.everything(), line)


class Page(unittest.TestCase):
    def test_a_new_cluster_a_renewal_and_a_lost_administrator(self):
        new, lost, certificates = (heading for heading in manual.headings(PAGE) if heading not in steps_of_the_move())
        cluster = Operator(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.addCleanup(cluster.stop)
        shop = cluster.properties(cluster.login("shop", cluster.follow(new)))
        self.assertEqual(401, cluster.console_topics()[0])
        self.assertIn("orders", cluster.console_topics("admin", (cluster.home / "admin.password").read_text().strip())[1])
        cluster.follow(certificates)
        renewed = {broker: x509.load_pem_x509_certificate((cluster.home / f"renewed/broker-{broker + 1}/peer.pem").read_bytes())
                   for broker in range(BROKERS)}
        wait_for(lambda: all(f"{new.serial_number:X}" in cluster.log(broker) for broker, new in renewed.items()), 30, "a reload")
        cluster.type(f"echo one | kronika topic produce orders {shop}")
        self.assertEqual("one\n", cluster.type(f"kronika topic consume orders {shop}").stdout)
        self.assertEqual(1, cluster.type(f"kronika topic delete orders {shop}", check=False).returncode)
        admin = cluster.properties(cluster.login("admin", cluster.follow(lost)))
        self.assertIn("shop", cluster.type(f"kronika user list {admin}").stdout)
        self.assertEqual(1, cluster.type("kronika user list -b host1:9094 --command-config admin.properties", check=False).returncode)


if __name__ == "__main__":
    results.main()
