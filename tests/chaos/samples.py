"""Starts brokers on an unpacked sample of tests/released."""

import json
import shutil
import tarfile
import tempfile
import unittest
from pathlib import Path

import ports
from cluster import BINARY
from process import Process, run, wait_for


class SampleTest(unittest.TestCase):
    """A subclass names its SAMPLE, the number of its BROKERS, and their DEFAULTS."""

    FIRST_ID = 1
    MORE_KEYS = ()  # lines of the node files
    MORE_LISTENERS = ""  # with a comma in front

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="kronika-test-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.port = ports.base_port(self.BROKERS)
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.brokers = []
        self.addCleanup(self.stop)
        self.unpack()

    def unpack(self):
        for earlier in self.folder.iterdir():
            shutil.rmtree(earlier)
        with tarfile.open(self.SAMPLE) as sample:
            sample.extractall(self.folder)
        (self.founded,) = self.folder.iterdir()

    def node_keys(self, _broker):
        return self.MORE_KEYS

    def launch(self, i, program=(BINARY,), environment=None):
        peers = ",".join(f"{each + self.FIRST_ID}@127.0.0.1:{self.port + 100 + each}" for each in range(self.BROKERS))
        file = self.founded / f"node{i}" / "kronika.yaml"
        file.write_text("\n".join((
            f"node_id: {i + self.FIRST_ID}", f"data_dir: {file.parent}/data",
            f"listeners: PLAINTEXT://127.0.0.1:{self.port + i}{self.MORE_LISTENERS}",
            f"peer_listener: 127.0.0.1:{self.port + 100 + i}", f"admin_listener: 127.0.0.1:{self.port + 552 + i}",
            f"cluster_peers: {peers}", "journal_files: 4", "journal_file_bytes: 16MiB",
            f"broker_defaults: {self.DEFAULTS}", *self.node_keys(i), "")))
        self.brokers.append(Process([*program, "start", "--config", file], file.parent / "log", environment))
        return self.brokers[-1]

    def start(self, until="ok", program=(BINARY,), only=None):
        started = only or range(self.BROKERS)
        for i in started:
            self.launch(i, program)
        wait_for(lambda: all(self.get(i, "/readyz").startswith(until) for i in started), 30, f"the brokers say {until}")

    def stop(self):
        for broker in self.brokers:
            broker.signal(15)
        for broker in self.brokers:
            broker.stop()
        self.brokers.clear()

    def get(self, broker, path):
        return run(["curl", "-s", f"http://127.0.0.1:{self.port + 552 + broker}{path}"], check=False).stdout

    def ready(self, broker):
        return self.get(broker, "/readyz").startswith("ok")

    def metadata_version(self, broker):
        return json.loads(self.get(broker, "/v1/status"))["metadata_version"]

    def kronika(self, *words):
        return run([BINARY, *words, "-b", self.bootstrap]).stdout
