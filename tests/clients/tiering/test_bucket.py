"""Real object stores: the contract of ObjectStore, `kronika storage check`, and a broker whose bucket does not work."""

import contextlib
import json
import select
import socket
import socketserver
import ssl
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import object_stores
import results
from certificates import Authority
from cluster import BINARY, SANITIZED, Kronika, repeats
from process import ROOT, run

CONTRACT = (BINARY.parent if SANITIZED else ROOT / "build" / "dev") / "tests" / "unit_base"
NO_PROXY = {"no_proxy": "*"}
needs_program = unittest.skipIf(Kronika.missing(), Kronika.missing())


@contextlib.contextmanager
def tls_in_front(port, pair):
    """Gives the port of a relay that ends TLS."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pair.certificate, pair.key)

    def relay(connection, *_):
        with (contextlib.suppress(OSError), context.wrap_socket(connection, server_side=True) as client,
              socket.create_connection(("127.0.0.1", port)) as store):
            while True:
                source = select.select([client, store], [], [])[0][0]
                if not (data := source.recv(1 << 16)):
                    return
                (store if source is client else client).sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), relay) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


@object_stores.needed
class OnGarage(unittest.TestCase):
    KIND: type[object_stores.Store] = object_stores.Garage

    @classmethod
    def setUpClass(cls):
        cls.store = cls.enterClassContext(cls.KIND())

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))

    def check(self, *words, code=0, environment=None):
        """With a node file for the store, which `words` override."""
        node_file = self.folder / "kronika.yaml"
        node_file.write_text(json.dumps(self.store.settings()))
        done = run([BINARY, "storage", "check", "--config", node_file, *words], check=False, environment=NO_PROXY | (environment or {}))
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        self.assertNotIn(self.store.secret, done.stdout + done.stderr)
        return done

    @unittest.skipUnless(CONTRACT.exists(), "unit_base is not built")
    def test_the_contract(self):
        settings = {f"KRONIKA_TEST_{key.upper()}": value for key, value in self.store.settings("contract").items()}
        self.assertIn("/Real (", run([CONTRACT, "--gtest_filter=ObjectStoreContract.*"], 300, environment=settings | NO_PROXY).stdout)

    @needs_program
    def test_a_check_passes_and_leaves_nothing(self):
        steps = json.loads(self.check("--format", "json").stdout)
        self.assertEqual(["write", "read", "list", "checksum", "delete"], [step["step"] for step in steps if step["ok"]])
        run([BINARY, "storage", "check", *self.store.arguments("")], environment=NO_PROXY)
        self.assertEqual([], [key for key in self.store.list() if "check/" in key])

    @needs_program
    def test_keys_from_the_environment(self):
        keys = {"KRONIKA_STORAGE_CREDENTIALS_FILE": "", "AWS_ACCESS_KEY_ID": self.store.key_id, "AWS_SECRET_ACCESS_KEY": self.store.secret,
                "AWS_SESSION_TOKEN": ""}
        self.check(environment=keys)
        for wrong in ({"AWS_SECRET_ACCESS_KEY": self.store.secret + "0"}, {"AWS_ACCESS_KEY_ID": "GK0"}):
            self.assertRegex(self.check(code=1, environment=keys | wrong).stderr, r"returned 403 .*; check the .*AWS_\* variables")

    @needs_program
    def test_a_check_names_what_is_wrong(self):
        self.assertIn("s3://BUCKET", self.check("records", code=2).stderr)
        self.assertIn("No such file", self.check("--storage-credentials-file", self.folder / "none", code=1).stderr)
        if self.KIND is object_stores.Garage:  # SeaweedFS has no regions, and makes buckets as they are named
            self.assertIn("create the bucket", self.check("s3://absent", code=1).stderr)
            self.assertIn(f"set storage_region to {object_stores.REGION}", self.check("--storage-region", "other", code=1).stderr)

    @needs_program
    def test_host_style(self):
        """libcurl takes every name below localhost for this machine."""
        self.check(f"--storage-endpoint=http://localhost:{self.store.port}", "--storage-path-style=false")

    @needs_program
    def test_a_private_authority(self):
        authority, stranger = Authority(self.folder), Authority(self.folder, "stranger")
        port = self.enterContext(tls_in_front(self.store.port, authority.issue("CN=store", ["127.0.0.1"])))
        endpoint, trust = f"--storage-endpoint=https://127.0.0.1:{port}", f"--storage-ca-file={authority.certificate}"
        self.check(endpoint, trust)
        for words in ([endpoint], [endpoint, f"--storage-ca-file={stranger.certificate}"],
                      [endpoint, f"--storage-ca-file={self.folder}/none"], [endpoint.replace("127.0.0.1", "localhost"), trust]):
            self.assertIn("storage_ca_file", self.check(*words, code=1).stderr)

    @needs_program
    def test_a_broker_starts_and_stops_without_its_store_or_its_keys(self):
        self.store.pause()
        self.addCleanup(self.store.resume)
        self.assertIn("raise storage_timeout_seconds", self.check("--storage-timeout-seconds=1", code=1).stderr)
        cluster = Kronika(1, self.store.settings(), self.folder, NO_PROXY)
        self.addCleanup(cluster.stop)
        cluster.found()
        for keys in (self.store.credentials_file, self.folder / "none"):
            cluster.configure(0, storage_credentials_file=keys)
            cluster.start()
            shown = cluster.get(0, "/v1/status") + cluster.get(0, "/metrics")
            cluster.stop()
            self.assertEqual(0, cluster.exit_code(0))
            self.assertIn(f"with credentials from the file {keys}", cluster.log(0))
            self.assertNotIn(self.store.secret, shown + cluster.log(0))


@repeats("Garage")
class OnSeaweedFs(OnGarage):
    KIND = object_stores.SeaweedFs


if __name__ == "__main__":
    results.main()
