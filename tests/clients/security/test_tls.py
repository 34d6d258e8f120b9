"""TLS on client listeners: versions, client certificates, mistaken clients, and certificates that change under way.

The long form replaces the certificate every 10 s for 5 minutes.
"""

import os
import ssl
import subprocess
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from certificates import THIS_MACHINE, Authority, replace
from cluster import BINARY, LONG_FORM
from process import run, wait_for
from secured import SecuredTest

VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)


class TlsTest(SecuredTest):
    def context(self, pair=None, version=ssl.TLSVersion.TLSv1_3):
        context = self.cluster.authority.context(pair)
        context.minimum_version = context.maximum_version = version
        return context

    def served(self, context, protocol="SSL"):
        """The serial of the broker's certificate, on a connection that got an answer."""
        with wire.Connection(self.cluster.port(0, protocol), 30, tls=context) as connection:
            connection.api_versions()
            return int(connection.socket.getpeercert()["serialNumber"], 16)

    def assert_refused(self, context, protocol="SSL"):
        self.assertRaises((ssl.SSLError, ConnectionError), self.served, context, protocol)

    def told(self, text):
        return wait_for(lambda: self.cluster.log(0).count(text), 30, f"the log says '{text}'")


class Listeners(TlsTest):
    SETTINGS: ClassVar = {"workers": "2", "tls_client_auth": "requested,SASL_SSL:required",
                          "tls_principal_rules": "['RULE:^CN=(.*),OU=Apps$/$1/L', 'RULE:^CN=root$/$0/']"}
    RIGHTS = "enforce"

    def test_large_records_come_back_whole(self):
        topic, lines = self.topic(), "".join(os.urandom(size).hex() + "\n" for size in (1, 8_192, 400_000) * 8)
        run(["kcat", *self.cluster.kcat("SSL"), "-P", "-t", topic, "-p", "0"], stdin=lines)
        read = run(["kcat", *self.cluster.kcat("SASL_SSL"), *self.certificate_flags(), "-C", "-t", topic, "-c", "24"]).stdout
        self.assertTrue(read == lines)

    def certificate_flags(self):
        pair = self.cluster.client("root")
        return ["-X", f"ssl.certificate.location={pair.certificate}", "-X", f"ssl.key.location={pair.key}"]

    def test_the_rules_name_the_principal(self):
        self.cluster.allow("User:shop", "idempotent_write", "cluster")
        issue = self.cluster.authority.issue
        for pair, error in ((issue("CN=Shop,OU=Apps"), 0), (issue("CN=Other,OU=Apps"), 31), (None, 31)):
            with wire.Connection(self.cluster.port(0, "SSL"), 30, tls=self.context(pair)) as connection:
                self.assertEqual(error, connection.request(wire.INIT_PRODUCER_ID, 0, wire.string(None) + bytes(4)).take("ih")[1])
        self.assert_refused(self.context(issue(r"CN=Shop\,OU=Apps")))
        self.told("no rule in tls_principal_rules maps")

    def test_only_valid_certificates_get_in(self):
        bad = (Authority(self.folder / "foreign").issue("CN=root"), self.cluster.authority.issue("CN=root", days=-1))
        for version in VERSIONS:
            self.served(self.context(self.cluster.client("root"), version), "SASL_SSL")
            self.assert_refused(self.context(None, version), "SASL_SSL")
            for pair in bad:
                self.assert_refused(self.context(pair, version))
        self.told("the TLS handshake failed")
        self.told("certificate has expired")
        self.assertRegex(self.cluster.log(0), "login_failed.*certificate has expired")

    def test_no_session_can_be_resumed(self):
        for version in VERSIONS:
            with wire.Connection(self.cluster.port(0, "SSL"), 30, tls=self.context(self.cluster.client("root"), version)) as connection:
                connection.api_versions()
                self.assertEqual((False, b""), (connection.socket.session.has_ticket, connection.socket.session.id))

    def test_old_versions_weak_ciphers_and_renegotiation_are_refused(self):
        for flags, alert in ((["-tls1_1", "-cipher", "ALL:@SECLEVEL=0"], "alert protocol version"),
                             (["-tls1_2", "-cipher", "ALL:!AESGCM:!CHACHA20"], "alert handshake failure"),
                             (["-tls1_2"], "no renegotiation")):
            with subprocess.Popen(["openssl", "s_client", "-brief", "-connect", self.cluster.addresses("SSL"), *flags], bufsize=0,
                                  stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as client:
                if alert == "no renegotiation":
                    client.stdin.write(b"R\n")
                client.wait(30)
                self.assertIn(alert, client.stderr.read().decode())

    def test_a_client_is_asked_for_a_second_hello_with_a_group_that_is_served(self):
        shown = run(["openssl", "s_client", "-brief", "-connect", self.cluster.addresses("SSL"), "-groups", "ffdhe2048:X25519"], stdin="")
        self.assertIn("X25519", shown.stderr)

    def test_the_wrong_protocol_is_told_once(self):
        for protocol, context in (("SSL", None), ("PLAINTEXT", self.context()), ("SASL_PLAINTEXT", self.context())):
            for _ in range(5):
                self.assert_refused(context, protocol)
            self.assertEqual(1, self.told(f"this listener needs security.protocol={protocol}\n"))

    def test_a_broker_does_not_start_with_a_bad_pair(self):
        key = self.cluster.client("root").key
        started = run([BINARY, "start", "--config", self.cluster.config(0), "--set", f"tls_key={key}"], check=False)
        self.assertEqual(1, started.returncode)
        self.assertIn(f"({key}): the key does not belong", started.stderr)
        checked = run([BINARY, "config", "check", self.cluster.config(0), "--set", f"tls_key={key}"], check=False)
        self.assertEqual(2, checked.returncode)
        self.assertIn(f"({key}): the key does not belong", checked.stderr)


class Replacing(TlsTest):
    SETTINGS: ClassVar = {"tls_client_auth": "required"}
    STEPS = ("good",) * 10 + ("bad",) + ("good",) * 9 + ("authority",) + ("good",) * 9 if LONG_FORM else ("good", "bad", "authority")
    PERIOD, PACE = (10, 1) if LONG_FORM else (0, 0.1)

    def metric(self, name):
        return self.cluster.metric(0, f"kronika_tls_{name}")

    def follow(self, old, new, reloads):
        """Connects until the files are judged and the period is over. How often, and when `old` was last seen."""
        start, count, stale = time.monotonic(), 0, 0
        while True:
            judged = (self.metric("reloads_total"), self.metric("files_refused")) == (reloads, old == new)
            elapsed = time.monotonic() - start
            if judged and count and elapsed >= self.PERIOD:
                self.assertEqual(new, self.served(self.client))
                return count + 1, stale
            serial = self.served(self.client)
            self.assertIn(serial, (new,) if judged else (old, new))
            self.assertLess(elapsed, 30, "the files were not judged")
            count, stale = count + 1, stale if serial == new else elapsed
            time.sleep(self.PACE)

    def test_new_connections_get_the_newest_certificate(self):
        first, second = self.cluster.authority, Authority(self.folder, "second")
        self.client = self.context(self.cluster.client("app"))
        self.client.load_verify_locations(second.certificate)
        lasting = self.enterContext(self.cluster.connect(0, "SSL", "app"))
        authority, serial, reloads, seen = first, self.cluster.server.serial, 0, []
        for number, step in enumerate(self.STEPS):
            old = serial
            authority = second if step == "authority" else authority
            pair = authority.issue("CN=broker", THIS_MACHINE, days=10 + number, key="rsa" if number % 4 == 0 else "ec")
            replace(self.cluster.server.key, pair.key.read_bytes())
            if step == "authority":  # between key and certificate, where no good set can be read
                replace(first.certificate, first.certificate.read_bytes() + second.certificate.read_bytes())
            if step != "bad":
                replace(self.cluster.server.certificate, pair.certificate.read_bytes())
                serial, reloads, expiry = pair.serial, reloads + 1, time.time() + (10 + number) * 86_400
            seen.append(self.follow(old, serial, reloads))
            self.assertAlmostEqual(expiry, self.metric("certificate_expiry_timestamp_seconds"), delta=3600)
            lasting.api_versions()
        self.told("rejected the new certificate or key files")

        leaf = self.cluster.server.certificate.read_bytes()
        replace(self.cluster.server.certificate, leaf + second.issue("CN=link", days=-1).certificate.read_bytes())
        self.told("certificate 2 of the chain: the certificate of CN=link expired")
        self.assertEqual(2, run([BINARY, "config", "check", self.cluster.config(0)], check=False).returncode)
        replace(self.cluster.server.certificate, leaf + second.issue("CN=link", days=0.1).certificate.read_bytes())
        self.told("CN=link in the chain expires at")
        self.assertAlmostEqual(time.time() + 8640, self.metric("certificate_expiry_timestamp_seconds"), delta=3600)
        reloads += 1

        newer = second.context(second.issue("CN=app"))
        self.served(newer)
        replace(first.certificate, second.certificate.read_bytes())
        wait_for(lambda: self.metric("reloads_total") > reloads, 30, "the first authority is dropped")
        self.assert_refused(self.client)
        self.served(newer)
        second.issue("CN=broker", ("elsewhere",)).copy_to(self.cluster.server)
        self.told("is advertised as 127.0.0.1, but the certificate")
        print(f"{len(seen)} changes, {sum(count for count, _ in seen)} connections; "
              f"an old serial was last seen {max(stale for _, stale in seen):.1f} s after a change")


if __name__ == "__main__":
    results.main()
