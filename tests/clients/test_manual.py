"""Every shell block and example of the manual runs, with the test's ports in place of the usual ones.

A page's blocks run in order against three new brokers. The pages in SECURED, and elsewhere the blocks that name admin.properties, get
one secured broker (SecuredTerminal). The pages in STAGED have classes here or tests of their own, as install.md has test_package.py.
KRONIKA_PAGE=login.md runs the blocks of one page.
"""

import itertools
import os
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import manual
import ports
import results
from cluster import BINARY, NO_SHARDS, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, Kronika
from process import ROOT, Process, run, wait_for
from secured import ROOT_USER, Secured

PAGES = sorted(manual.names(os.environ.get("KRONIKA_PAGE", "*.md")))
STAGED = ("start.md", "operate.md", "install.md", "security.md", "clients.md", "recover.md", "containers.md",
          "schema-registry.md", "reference/schemas.md", "schemas.md")
SECURED = ("login.md", "rights.md", "reference/security.md")
WITH_ACLS = ("monitor.md", "kafka-tools.md")  # their examples are for a cluster whose rights are not off
_, PEER_OFFSET, ADMIN_OFFSET = ports.OFFSETS


def setUpModule():
    if reason := "the manual is Kronika's" if PEER_IS_KAFKA else Kronika.missing():
        raise unittest.SkipTest(reason)


class Terminal:
    """A reader's shell in an empty folder, beside brokers whose first port is `port`."""

    def __init__(self, folder, port):
        self.folder, self.port = Path(folder) / "reader", port
        self.folder.mkdir()
        self.environment = {"PATH": f"{BINARY.resolve().parent}:{clients.NEW_PYTHON.parent}:{os.environ['PATH']}",
                            "HOME": str(self.folder), "XDG_CONFIG_HOME": str(self.folder / ".config"),
                            "KRONIKA_BROKERS": self.here("127.0.0.1:9092"), "KRONIKA_ADMIN": self.here("127.0.0.1:9644")}

    def here(self, text):
        return re.sub(r"(?:127\.0\.0\.1|localhost):(909[2-4]|964[4-6])\b",
                      lambda found: f"127.0.0.1:{int(found[1]) - 9092 + self.port}", text)

    def command(self, script):
        return ["env", "-C", self.folder, "bash", "-ec", self.here(script)]

    def type(self, script, **environment):
        return run(self.command(script), 240, environment=self.environment | environment).stdout


class SecuredTerminal(Terminal):
    """Beside one broker with PLAINTEXT at 9092, SSL at 9093 and SASL_SSL at 9094, a super user, and the user `app`."""

    def __init__(self, folder, cluster):
        self.cluster = cluster
        super().__init__(folder, cluster.port(0))
        for user in (ROOT_USER, "app"):
            cluster.add_user(user)
        files = {"ca.pem": cluster.authority.certificate, "app.pem": cluster.client("app").certificate,
                 "app.key": cluster.client("app").key,
                 "admin.properties": cluster.properties(), "client.properties": cluster.properties(user="app")}
        for name, file in files.items():
            shutil.copy(file, self.folder / name)
        self.environment["PASSWORD"] = cluster.password("app")

    def here(self, text):
        for port, protocol in ((9093, "SSL"), (9094, "SASL_SSL")):
            text = re.sub(rf"(?:127\.0\.0\.1|localhost):{port}\b", self.cluster.addresses(protocol), text)
        return super().here(text)


class Pages(unittest.TestCase):
    def test_no_shell_block_hides_under_another_name(self):
        for page in PAGES:
            for block in manual.blocks(page):
                self.assertNotIn(block.language, ("", "bash", "shell", "console"), f"{page}, {block.heading}: fence it as sh or text")

    @clients.needs("curl", "kcat", "jq")
    def test_shell_blocks(self):
        for page, secured in itertools.product(PAGES, (False, True)):
            script = "".join(block.text for block in manual.blocks(page) if not manual.needs_two_clusters(block)
                             if block.language == "sh" and secured == (page in SECURED or "admin.properties" in block.text))
            if page in STAGED or not script:
                continue
            with self.subTest(page, secured=secured), tempfile.TemporaryDirectory(prefix="kronika-test-") as folder:
                cluster = Secured(1, {}, folder) if secured else Kronika(3, SMALL_JOURNAL, folder)
                try:
                    cluster.start()
                    terminal = SecuredTerminal(folder, cluster) if secured else Terminal(folder, cluster.port(0))
                    if secured and page in WITH_ACLS:
                        cluster.set_rights("enforce")
                    terminal.type(f"set -x\n{script}")
                finally:
                    cluster.stop()


class Start(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        port = ports.base_port()
        cls.terminal = Terminal(folder, port)
        (line,) = manual.under("start.md", "A local cluster")
        line = f"exec {line.strip()} --port {port} --peer-port {port + PEER_OFFSET} --admin-port {port + ADMIN_OFFSET}"
        line += " --registry-port off"
        dev = cls.enterClassContext(Process(cls.terminal.command(line), folder / "dev.log", cls.terminal.environment))
        wait_for(lambda: re.search("^ready", dev.output(), re.MULTILINE) or not dev.running(), 60, "kronika dev is ready")
        assert dev.running(), dev.output()
        cls.first = cls.terminal.type(*manual.under("start.md", "The first record"))

    def example(self, heading, file=None, **environment):
        *source, script = manual.under("start.md", heading)
        if file:
            (self.terminal.folder / file).write_text(self.terminal.here(*source))
        self.assertIn(f"hello from {heading}", self.terminal.type(script, **environment).splitlines())
        self.assertIn(f"hello from {heading}", self.terminal.type("kronika topic consume greetings").splitlines())

    def test_each_section_has_a_case(self):
        self.assertEqual(["A local cluster", "The first record", "kcat", "Python", "Node.js", "Java", "Go", "C++"],
                         manual.headings("start.md"))

    def test_the_first_record(self):
        self.assertIn("hello from kronika", self.first.splitlines())

    @clients.needs("kcat")
    def test_kcat(self):
        self.example("kcat")

    @clients.needs(str(clients.NEW_PYTHON))
    def test_python(self):
        self.example("Python", "hello.py")

    def test_node(self):
        clients.needs_kafkajs()
        (self.terminal.folder / "node_modules").symlink_to(clients.KAFKAJS / "node_modules")
        self.example("Node.js", "hello.mjs")

    @clients.needs("java")
    def test_java(self):
        jars = Path.home() / ".cache" / "kronika-kafka" / "libs"
        if not list(jars.glob("kafka-clients-*.jar")):
            self.skipTest("not installed: Kafka's jars (tests/fetch.sh says why)")
        (self.terminal.folder / "libs").symlink_to(jars)
        self.example("Java", "Hello.java", JDK_JAVA_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")

    @clients.needs("go")
    def test_go(self):
        built = Path.home() / ".cache" / "kronika-clients" / "go" / "franz_go"
        if not built.exists():
            self.skipTest("not installed: franz-go (tests/fetch.sh says why)")
        clients.copy_go_pins(ROOT / "tests/clients/matrix/franz_go", self.terminal.folder)
        self.example("Go", "hello.go", HOME=str(Path.home()), GOTOOLCHAIN="local", GOPROXY="off")

    @clients.needs("g++")
    def test_cpp(self):
        self.example("C++", "hello.cc")


class Operate(ClusterTest):
    """The test starts the broker where the page calls systemctl; test_package.py has the real service."""

    SETTINGS = SMALL_JOURNAL

    def follow(self, heading, node_file=None, start=None):
        self.followed.append(heading)
        told = ""
        script = "".join(block.text for block in manual.blocks("operate.md") if (block.heading, block.language) == (heading, "sh"))
        for line in script.splitlines():
            if line.startswith("systemctl"):
                start()
                continue
            if "--uuid UUID" in line:
                line = line.replace("UUID", re.search(r"^directory (\S+)", told, re.MULTILINE)[1])
            told = self.terminal.type(line.replace("/etc/kronika/kronika.yaml", str(node_file)))
        return told

    def fourth_node_file(self):
        port, file = self.cluster.port(3), self.folder / "fourth.yaml"
        keys = {"node_id": 4, "data_dir": self.folder / "fourth", "listeners": f"PLAINTEXT://127.0.0.1:{port}",
                "peer_listener": f"127.0.0.1:{port + PEER_OFFSET}", "admin_listener": f"127.0.0.1:{port + ADMIN_OFFSET}"}
        file.write_text("".join(f"{key}: {value}\n" for key, value in (keys | NO_SHARDS | self.SETTINGS).items()))
        return file

    def wait_until_healthy(self, brokers):
        wait_for(lambda: self.cluster.command("cluster", "health", "--expect-brokers", str(brokers), check=False).returncode == 0,
                 90, f"{brokers} brokers are healthy", 0.2)

    def test_the_page_from_top_to_bottom(self):
        self.terminal = Terminal(self.folder, self.cluster.port(0))
        self.followed = []
        self.terminal.type("kronika topic create kept -p 4 -r 3; seq 100 | kronika topic produce kept")
        self.wait_until_healthy(3)
        self.follow("A rolling restart", start=lambda: self.cluster.restart(0))
        self.follow("Catching up after an outage")
        fourth = self.fourth_node_file()
        self.follow("Add a broker", fourth,
                    lambda: self.enterContext(Process([BINARY, "start", "--config", fourth], self.folder / "fourth.log")))
        self.wait_until_healthy(4)
        self.cluster.kill(2)
        shutil.rmtree(self.cluster.data(2))
        self.follow("A lost disk", self.cluster.config(2), lambda: self.cluster.restart(2))
        self.wait_until_healthy(4)
        self.follow("Drain or decommission a broker")
        self.assertRegex(self.cluster.get(0, "/v1/brokers"), r"(?m)^4\s.*\bgone\b")
        self.assertEqual(list(range(1, 101)), sorted(map(int, self.terminal.type("kronika topic consume kept").split())))
        self.assertEqual(manual.headings("operate.md"), self.followed)


if __name__ == "__main__":
    results.main()
