"""Clusters for tests: Kronika through deploy/cluster.sh, or Apache Kafka in its place to test the tests.

    class SomeTest(ClusterTest):
        BROKERS = 3
        SETTINGS = {"journal_files": "4"}
        def test_x(self): ... self.cluster.bootstrap ...

One cluster serves all cases of a class, on ports and in a folder of its own. With KRONIKA_TEST_PEER=kafka the same
tests run against Apache Kafka: a test that fails there asks for something that Kafka's clients cannot rely on.
"""

import functools
import json
import os
import re
import shutil
import signal
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parent))
import ports
from process import ROOT, run

BINARY = Path(os.environ.get("KRONIKA_BIN", ROOT / "build" / "release" / "kronika"))
# BINARY was built with a sanitizer: it is slower and larger than the product, and has planted bugs.
SANITIZED = bool(os.environ.get("KRONIKA_TEST_SANITIZED"))
TEST_BUILD = BINARY if SANITIZED or "KRONIKA_TEST_PEER_AUTHORITY" in os.environ else ROOT / "build" / "dev" / "kronika"
PEER_IS_KAFKA = os.environ.get("KRONIKA_TEST_PEER") == "kafka"
WORKERS = os.environ.get("KRONIKA_TEST_WORKERS")  # of each broker whose test says nothing of it
# Likewise, and dealt over the brokers in turn: "4" or "4,2,0". Without it they get 0, since a large host would choose more.
SHARDS = (os.environ.get("KRONIKA_TEST_SHARDS") or "0").split(",")
NO_SHARDS = {"shards": "0"}  # for node files that a test writes itself, and for disks that hold only one journal
LONG_FORM = os.environ.get("KRONIKA_TEST_FORM") == "long"
# The smallest that there is, so that little load recycles its files; and no test stands at the disk's reserve.
SMALL_JOURNAL = {"journal_files": "4", "journal_file_bytes": "16MiB", "disk_reserve_bytes": "0"}
# A broker fills its usual journal with 0.5 GB of zeros, which takes longer than most tests do. So in the short form only those have it
# that ask for it by these settings.
USUAL_JOURNAL = dict.fromkeys(SMALL_JOURNAL)


def declared_version():
    """The version that the program, the packages, the image and the chart must all carry."""
    return re.search(r"project\(kronika VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]


@functools.cache
def knows_shards(program):
    """Earlier releases refuse a node file that has the key."""
    return bool(re.search(r"(?m)^ *shards ", run([program, "config", "keys"], check=False).stdout))


def long_form(case):
    """Decorates a case or a class that only the long form runs."""
    return unittest.skipUnless(LONG_FORM, "only in the long form (KRONIKA_TEST_FORM=long)")(case)


def repeats(what):
    """Decorates a case that only the long form runs, since `what` shows the same in the short one."""
    return unittest.skipUnless(LONG_FORM, f"in the long form; the short one has {what}")


class Kronika:
    """Brokers 0..N-1 with node ids 1..N; `environment` is what they are started with beside the test's own."""

    MORE = 2  # may join: their ports are free
    OFFSETS = ports.OFFSETS

    def __init__(self, brokers, settings, folder, environment=None):
        self.brokers = brokers
        self.environment = environment or {}
        self.dir = Path(folder) / "cluster"
        self.base_port = ports.base_port(brokers + self.MORE, self.OFFSETS)
        self._deals_shards = "shards" not in settings
        self._new = ["-n", str(brokers), "--base-port", str(self.base_port)]
        for key, value in (({"workers": WORKERS} if WORKERS else {}) | ({} if LONG_FORM else SMALL_JOURNAL) | settings).items():
            if value is not None:
                self._new += ["--set", f"{key}={value}"]

    @staticmethod
    def missing():
        return None if BINARY.exists() else f"{BINARY.relative_to(ROOT) if BINARY.is_relative_to(ROOT) else BINARY} is not built"

    def _script(self, *words, seconds=120, check=True, environment=None):
        return run([ROOT / "deploy" / "cluster.sh", *words, "--dir", self.dir], seconds, check,
                   {**(self.environment or {}), **(environment or {})})

    def command(self, *words, seconds=60, check=True, stdin=None, environment=None):
        """`kronika` with these words and these brokers."""
        bootstrap = ",".join(f"127.0.0.1:{self.port(i)}" for i in range(self.brokers))
        return run([BINARY, *words, "-b", bootstrap], seconds, check, environment, stdin)

    def found(self):
        """Node files and data directories, without a start."""
        self._script("found", *self._new)
        if self._new and self._deals_shards and knows_shards((self.environment or {}).get("KRONIKA_BIN", BINARY)):
            for broker in range(self.brokers):
                self.configure(broker, shards=SHARDS[broker % len(SHARDS)])
        self._new = []

    def configure(self, broker, **keys):
        """Sets keys of a node file for the next start; None removes one."""
        lines = {line.partition(":")[0]: line for line in self.config(broker).read_text().splitlines()}
        lines |= {key: None if value is None else f"{key}: {value}" for key, value in keys.items()}
        self.config(broker).write_text("".join(f"{line}\n" for line in lines.values() if line))

    def start(self):
        if self._new:
            self.found()
        self._script("start")

    def stop(self):
        self._script("stop")

    def grow(self):
        """One broker more, with the keys of broker 0; waits until it is ready."""
        self._script("grow")
        self.brokers += 1

    def kill(self, broker):
        self._script("kill", str(broker))

    def restart(self, broker, environment=None, check=True):
        """Waits until it lives, not until it is ready; `environment`, for example of another build, is for this life only."""
        return self._script("restart", str(broker), environment=environment, check=check)

    def restart_all_but(self, absent):
        """Returns the brokers that it restarted."""
        others = [broker for broker in range(self.brokers) if broker != absent]
        for broker in others:
            self.restart(broker)
        return others

    def pause(self, broker):
        self._script("pause", str(broker))

    def resume(self, broker):
        self._script("resume", str(broker))

    def pid(self, broker):
        return int((self.dir / f"node{broker}" / "pid").read_text().split()[0])

    def logs(self):
        return self._script("logs", check=False).stdout

    def log(self, broker):
        """What the broker wrote in its present life, or its last."""
        return (self.dir / f"node{broker}" / "kronika.log").read_text(errors="replace")

    def exit_code(self, broker):
        """None while it runs."""
        noted = self.dir / f"node{broker}" / "exit_code"
        return int(noted.read_text()) if noted.exists() else None

    def config(self, broker):
        return self.dir / f"node{broker}" / "kronika.yaml"

    def data(self, broker):
        return self.dir / f"node{broker}" / "data"

    def journal_files(self, broker):
        """Those of all its shards."""
        return sorted(Path(folder, name) for folder, _, names in os.walk(self.data(broker) / "journal")
                      for name in names if name.endswith(".wal"))

    def port(self, broker):
        return self.base_port + broker

    def admin_port(self, broker):
        return self.base_port + ports.OFFSETS[2] + broker

    def get(self, broker, path, seconds=5):
        """The body of an admin HTTP answer."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin_port(broker)}{path}", timeout=seconds) as answer:
            return answer.read().decode()

    def status(self, broker):
        return json.loads(self.get(broker, "/v1/status"))

    def ready(self, broker):
        try:
            return self.get(broker, "/readyz").startswith("ok")
        except OSError:
            return False

    def metric(self, broker, name):
        """The sum over a metric's labels."""
        values = [line.rsplit(" ", 1) for line in self.get(broker, "/metrics").splitlines() if not line.startswith("#")]
        return sum(float(value) for key, value in values if key.split("{")[0] == name)


class Kafka:
    """Apache Kafka with the same methods, as far as it has the thing."""

    HEAP = "384m"
    VERSION = ""  # that of bench/peer/pom.xml
    # The delay of a group's first rebalance is for groups of hundreds; tests would wait for it again and again.
    PROPERTIES = ("min.insync.replicas=1", "group.initial.rebalance.delay.ms=200")

    def __init__(self, brokers, _settings, folder, _environment=None):
        self.brokers = brokers
        self.dir = Path(folder) / "kafka"
        self.base_port = ports.base_port(brokers, (0, 100))
        self.dir.mkdir(parents=True)
        (self.dir / "libs").symlink_to(self.jars())
        self._environment = {"KAFKA_HOME_DIR": str(self.dir), "KAFKA_BROKERS": str(brokers),
                             "KAFKA_PORT": str(self.base_port), "KAFKA_HEAP": self.HEAP, "KAFKA_VERSION": self.VERSION}

    @classmethod
    def jars(cls):
        """Their folder; they are fetched once."""
        home = Path.home() / ".cache" / "kronika-kafka" / cls.VERSION
        run([ROOT / "bench" / "peer" / "kafka.sh", "fetch"], 600, environment={"KAFKA_HOME_DIR": str(home), "KAFKA_VERSION": cls.VERSION})
        return home / "libs"

    @staticmethod
    def missing():
        return None if shutil.which("java") else "java is not installed"

    def _script(self, *words):
        return run([ROOT / "bench" / "peer" / "kafka.sh", *words], 200, environment=self._environment)

    def start(self):
        self._script("start", *self.PROPERTIES)

    def stop(self):
        self._script("stop")

    def kill(self, broker):
        self._script("kill", str(broker))

    def restart(self, broker):
        self._script("restart", str(broker), *self.PROPERTIES)

    def pid(self, broker):
        return int((self.dir / f"node{broker}" / "pid").read_text())

    def pause(self, broker):
        os.kill(self.pid(broker), signal.SIGSTOP)

    def resume(self, broker):
        os.kill(self.pid(broker), signal.SIGCONT)

    def logs(self):
        return ""

    def data(self, broker):
        return self.dir / f"node{broker}" / "data"

    def port(self, broker):
        return self.base_port + broker


CLUSTER = Kafka if PEER_IS_KAFKA else Kronika


class ClusterTest(unittest.TestCase):
    BROKERS = 3
    SETTINGS: ClassVar = {}
    ENVIRONMENT: ClassVar = {}  # of the brokers

    @classmethod
    def setUpClass(cls):
        reason = cls.missing()
        if reason:
            raise unittest.SkipTest(reason)
        folder = tempfile.TemporaryDirectory(prefix="kronika-test-")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = Path(folder.name)
        cls.cluster = cls.new_cluster()
        cls.before_start()
        cls.addClassCleanup(cls.cluster.stop)
        try:
            cls.cluster.start()
        except AssertionError:
            print(cls.cluster.logs(), flush=True)
            raise
        cls.cluster.bootstrap = ",".join(f"127.0.0.1:{cls.cluster.port(i)}" for i in range(cls.BROKERS))
        cls._names = 0

    @classmethod
    def missing(cls):
        return CLUSTER.missing()

    @classmethod
    def new_cluster(cls):
        return CLUSTER(cls.BROKERS, cls.SETTINGS, cls.folder, cls.ENVIRONMENT)

    @classmethod
    def before_start(cls):
        """For what the brokers have to find; nothing of the cluster exists yet."""

    def topic(self, word="topic"):
        """A topic name that no other case has."""
        type(self)._names += 1
        return f"{word}-{type(self)._names}"

    def all_have_applied(self, topic):
        """Of a topic with one partition. A record is acknowledged when a majority has it, before the third replica may be made."""
        groups = [group for broker in range(self.BROKERS) for group in self.cluster.status(broker)["groups"] if group["topic"] == topic]
        return [group["applied"] for group in groups] == [max(group["last"] for group in groups)] * self.BROKERS

    def run(self, result=None):
        bad = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > bad:
            print(self.cluster.logs(), flush=True)
        return result
