"""Real object stores for tests, on loopback, each with a bucket and keys of its own. tests/fetch.sh installs them.

    @object_stores.needed
    class SomeTest(ClusterTest):
        @classmethod
        def setUpClass(cls):
            cls.store = cls.enterClassContext(object_stores.Garage())
            cls.SETTINGS = cls.store.settings()
            super().setUpClass()

Keys of objects are relative to the bucket; what brokers write begins with the prefix of their settings. Garage starts much faster.
"""

import hashlib
import hmac
import http.client
import json
import re
import secrets
import signal
import tempfile
import time
import unittest
from pathlib import Path
from urllib.parse import quote, urlencode
from xml.etree import ElementTree

import ports
from process import Process, run, wait_for

PROGRAMS = Path.home() / ".cache" / "kronika-stores" / "bin"
BUCKET, PREFIX, REGION = "records", "test", "test-1"
needed = unittest.skipUnless((PROGRAMS.parent / "made-from").exists(), "not installed: Garage and SeaweedFS (tests/fetch.sh)")


class Store:
    """Runs inside `with`, and leaves no files. Its objects and its port outlast stop() and start()."""

    def __init__(self, parent_folder=None):
        self._temporary = tempfile.TemporaryDirectory(prefix="kronika-test-", dir=parent_folder)
        self.folder = Path(self._temporary.name)
        self.port = ports.free_port()
        self.endpoint = f"http://127.0.0.1:{self.port}"
        self.key_id, self.secret = "GK" + secrets.token_hex(12), secrets.token_hex(32)  # the form that Garage demands
        self.credentials_file = self.folder / "credentials"
        self.credentials_file.write_text(f"[default]\naws_access_key_id = {self.key_id}\naws_secret_access_key = {self.secret}\n")
        self._command = self._configure()
        self._process = None

    def _configure(self):
        """Writes the server's files; its command."""
        raise NotImplementedError

    def _found(self):
        """What a new server needs before it takes the keys."""

    def __enter__(self):
        try:
            self._launch()
            self._found()
            self._await(lambda: self._request("PUT", ""))
            self._await(self._probe)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self._process:
            self._process.stop(0)
        self._temporary.cleanup()

    def settings(self, prefix=PREFIX):
        """The keys of a node file."""
        return {"storage_url": f"s3://{BUCKET}/{prefix}", "storage_endpoint": self.endpoint, "storage_region": REGION,
                "storage_credentials_file": str(self.credentials_file)}

    def arguments(self, prefix=PREFIX):
        """The same for a command line: the URL, then flags."""
        keys = self.settings(prefix)
        return [keys.pop("storage_url"), *(f"--{key.replace('_', '-')}={value}" for key, value in keys.items())]

    def start(self):
        self._launch()
        self._await(self._probe)

    def stop(self):
        """Kills it: connections are refused."""
        self._process.signal(signal.SIGKILL)
        self._process.wait(30)

    def pause(self):
        """Connections are taken, and nothing is answered."""
        self._process.signal(signal.SIGSTOP)

    def resume(self):
        self._process.signal(signal.SIGCONT)

    def yield_processor(self):
        """From now on it gets only the processor time that others leave."""
        run(["chrt", "--all-tasks", "--idle", "--pid", "0", str(self._process.pid)])
        group = Path(f"/proc/{self._process.pid}/autogroup")  # where Linux has these, each session gets a share of its own
        if group.exists():
            group.write_text("19")

    def put(self, key, body):
        self._request("PUT", key, body)

    def get(self, key):
        return self._request("GET", key)

    def delete(self, key):
        self._request("DELETE", key)

    def list(self, prefix=""):
        """{key: bytes}"""
        found, query = {}, {"list-type": "2", "prefix": prefix}
        while True:
            page = ElementTree.fromstring(self._request("GET", "", query=query))
            found |= {each.findtext("{*}Key"): int(each.findtext("{*}Size", "")) for each in page.iterfind("{*}Contents")}
            if page.findtext("{*}IsTruncated") != "true":
                return found
            query["continuation-token"] = page.findtext("{*}NextContinuationToken")

    def _launch(self):
        self._process = Process(self._command, self.folder / "log", {"RUST_LOG": "warn"})

    def _probe(self):
        for _ in range(2):  # SeaweedFS holds up its second write until it is 15 s old
            self.put("probe", bytes(8192))
        self.get("probe")
        self.delete("probe")

    def _await(self, action):
        def succeeds():
            assert self._process.running(), self._process.output()
            try:
                action()
            except (OSError, AssertionError):
                return False
            return True
        wait_for(succeeds, 120, f"{type(self).__name__} serves")

    def _request(self, method, key, body=b"", query=None):
        """The answer's body; an OSError unless it is a success."""
        path, encoded = quote(f"/{BUCKET}/{key}"), urlencode(sorted((query or {}).items()), quote_via=quote)
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            connection.request(method, f"{path}?{encoded}", body, self._signed_headers(f"{method}\n{path}\n{encoded}", body))
            answer = connection.getresponse()
            content = answer.read()
        finally:
            connection.close()
        if answer.status >= 300:
            raise OSError(f"{method} {path}: {answer.status} {content!r}")
        return content

    def _signed_headers(self, target, body):
        """AWS's Signature Version 4."""
        now, body_sum = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": body_sum, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/{REGION}/s3/aws4_request"
        canonical = "\n".join([target, *(f"{name}:{value}" for name, value in headers.items()), "", names, body_sum])
        signature = f"AWS4{self.secret}".encode()
        for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
            signature = hmac.digest(signature, part.encode(), "sha256")
        fields = f"Credential={self.key_id}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
        return headers | {"authorization": f"AWS4-HMAC-SHA256 {fields}"}


class Garage(Store):
    def limit_objects(self, count):
        """Sets the bucket's quota: a number, or "none"."""
        (bucket,) = re.findall(r"\b[0-9a-f]{16}\b", run([*self._command[:-1], "bucket", "list"]).stdout)
        run([*self._command[:-1], "bucket", "set-quotas", bucket, "--max-objects", str(count)])

    def _configure(self):
        rpc = f"127.0.0.1:{ports.free_port()}"
        keys = {"metadata_dir": f"{self.folder}/meta", "data_dir": f"{self.folder}/data", "db_engine": "sqlite", "replication_factor": 1,
                "compression_level": "none", "rpc_bind_addr": rpc, "rpc_public_addr": rpc, "rpc_secret": secrets.token_hex(32),
                "s3_api.s3_region": REGION, "s3_api.api_bind_addr": f"127.0.0.1:{self.port}", "s3_api.root_domain": ".localhost"}
        (self.folder / "garage.toml").write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items()))
        return [PROGRAMS / "garage", "-c", self.folder / "garage.toml", "server"]

    def _found(self):
        def garage(*words):
            return run([*self._command[:-1], *words]).stdout
        self._await(lambda: garage("layout", "assign", "-z", "here", "-c", "1T", garage("node", "id", "-q").partition("@")[0]))
        garage("layout", "apply", "--version", "1")
        garage("key", "import", "--yes", "-n", "test", self.key_id, self.secret)
        garage("key", "allow", "--create-bucket", "test")


class SeaweedFs(Store):
    PARTS = ("master", "volume", "filer", "s3")

    def __exit__(self, *_):
        super().__exit__()
        for socket in self._sockets:
            socket.unlink(missing_ok=True)

    def _configure(self):
        identity = {"name": "test", "credentials": [{"accessKey": self.key_id, "secretKey": self.secret}], "actions": ["Admin"]}
        (self.folder / "keys.json").write_text(json.dumps({"identities": [identity]}))
        flags = {f"{part}.port{kind}": ports.free_port() for part in self.PARTS for kind in ("", ".grpc")}
        flags |= {"dir": self.folder, "ip": "127.0.0.1", "ip.bind": "127.0.0.1", "master.telemetry": "false", "master.peers": "none",
                  "master.volumeSizeLimitMB": 256, "volume.max": 200, "volume.minFreeSpace": "100MiB",
                  "filer.localSocket": self.folder / "filer.sock", "s3.localSocket": self.folder / "s3.sock",
                  "s3.port": self.port, "s3.port.iceberg": 0, "s3.domainName": "localhost", "s3.config": self.folder / "keys.json"}
        # No flag moves these into the folder.
        self._sockets = [Path(f"/tmp/seaweedfs-{part}-grpc-{flags[f'{part}.port.grpc']}.sock") for part in self.PARTS]
        return [PROGRAMS / "weed", "-logtostderr", "server", "-filer", "-s3", *(f"-{name}={value}" for name, value in flags.items())]
