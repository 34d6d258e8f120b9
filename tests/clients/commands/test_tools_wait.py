"""The links with Kafka's names wait for a broker that is not up yet, as Kafka's tools do. Init containers rely on that."""

import signal
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, Kronika
from process import Process, run, wait_for
from scenes import link

REFUSED = "Connection refused"
NOTICE = "waiting for"


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class BeforeTheBroker(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Kronika(1, {}, self.folder)
        self.address = f"127.0.0.1:{self.cluster.port(0)}"

    def command(self, words):
        name, *rest = words.split()
        return [link(self.folder, name), "--bootstrap-server", self.address, *rest]

    def begin(self, *lines):
        """Returns the tools once each has said that it waits."""
        tools = [self.enterContext(Process(self.command(line), self.folder / f"{i}.log")) for i, line in enumerate(lines)]
        for tool in tools:
            wait_for(lambda tool=tool: NOTICE in tool.output() or not tool.running(), 30, "the tool waits")
            self.assertTrue(tool.running(), tool.output())
        return tools

    def test_the_tools_go_on_when_the_broker_comes(self):
        create, *others = self.begin("topics --create --topic orders --partitions 3", "consumer-groups --list --timeout 60000",
                                     "console-consumer --topic late --from-beginning --max-messages 1")
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.assertEqual(0, create.wait(60), create.output())
        self.assertIn("PartitionCount: 3", run(self.command("topics --describe --topic orders")).stdout)
        run(self.command("console-producer --topic late"), stdin="hello\n")
        for tool in others:
            self.assertEqual(0, tool.wait(60), tool.output())
        self.assertIn("hello\n", others[-1].output())

    def test_a_signal_ends_the_wait_of_a_consumer(self):
        for tool in self.begin("console-consumer --topic t", "console-share-consumer --topic t"):
            tool.signal(signal.SIGTERM)
            self.assertEqual(130, tool.wait(30), tool.output())

    def test_the_wait_has_the_limit_that_the_user_gives(self):
        limit = self.folder / "limit.properties"
        limit.write_text("default.api.timeout.ms=300\n")
        for line in (f"topics --list --command-config {limit}", "consumer-groups --list --timeout 300",
                     "console-consumer --topic t --timeout-ms 300"):
            with self.subTest(line):
                done = run(self.command(line), 20, check=False)
                self.assertEqual(1, done.returncode)
                self.assertIn(REFUSED, done.stdout + done.stderr)

    def test_health_checks_and_own_commands_do_not_wait(self):
        for command in (self.command("broker-api-versions"), [BINARY, "topic", "list", "-b", self.address]):
            done = run(command, 20, check=False)
            self.assertEqual(1, done.returncode)
            self.assertIn(REFUSED, done.stderr)
            self.assertNotIn(NOTICE, done.stderr)

    def test_health_names_the_closed_listeners_of_a_standby_as_a_cause(self):
        self.assertRegex(run([BINARY, "cluster", "health", "-b", self.address], 20, check=False).stderr, f"{REFUSED}.*standby.*--brokers")


if __name__ == "__main__":
    results.main()
