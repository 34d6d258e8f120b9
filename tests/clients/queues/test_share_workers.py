"""The workers of docs/develop/queues.md do what the page says: each alone, on a broker of its own. The short form has the one in Python."""

import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from queues import HERE, SECONDS, Queue, QueueTest, only_kronika

sys.path.insert(0, str(HERE.parent))
import clients
import manual
import results
from callers import CONFLUENT, FRANZ_GO, JAVA
from cluster import repeats
from drivers import KAFKA
from process import Process, wait_for
from test_manual import Terminal

PAGE = "queues.md"
PRINTED = ["25", "9", *(f"four failed in attempt {count}" for count in (1, 2, 3))]


class Worker:
    BROKERS = 1

    @classmethod
    def missing(cls):
        return cls.CALLER.missing() or super().missing()

    def prepare(self, _terminal):
        """Does what the page says of the client's installation."""

    def test_it_retries_and_ends_in_a_dead_letter(self):
        terminal = Terminal(self.folder, self.cluster.port(0))
        self.prepare(terminal)
        make_queue, read_letters = manual.under(PAGE, "A worker")
        command, file = re.search(rf"### {self.HEADING}\n\n`(.* (\S+))` runs it", manual.path(PAGE).read_text()).groups()
        (terminal.folder / file).write_text(terminal.here(*manual.under(PAGE, self.HEADING)))
        terminal.type(make_queue)
        worker = self.enterContext(Process(terminal.command(command), self.folder / "worker.log", terminal.environment))
        wait_for(lambda: PRINTED[-1] in worker.output() or not worker.running(), 5 * SECONDS, "the last attempt")
        self.assertEqual(PRINTED, sorted(re.findall(r"(?m)^(?:\d+|four .*)$", worker.output())), worker.output())
        letters = wait_for(lambda: terminal.type(read_letters), SECONDS, "the dead letter", 0.2)
        self.assertRegex(letters, r"\Afour .*__dlq.errors.delivery.count=3\b.*\n\Z")
        asked = {"group_id": "squarers", "topics": None}

        def lag():
            told = Queue(self, "squarers").ask_coordinator("DescribeShareGroupOffsets", groups=[asked])
            return {each["lag"] for each in told["groups"][0]["topics"][0]["partitions"]}
        wait_for(lambda: lag() == {0}, SECONDS, "all jobs are finished")


@only_kronika
class Python(Worker, QueueTest):
    HEADING, CALLER = "Python", CONFLUENT


@only_kronika
@repeats("the worker in Python")
class Java(Worker, QueueTest):
    HEADING, CALLER = "Java", JAVA

    def prepare(self, terminal):
        (terminal.folder / "libs").symlink_to(KAFKA / "libs")
        terminal.environment["JDK_JAVA_OPTIONS"] = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"


@only_kronika
@repeats("the worker in Python")
class Go(Worker, QueueTest):
    HEADING, CALLER = "Go", FRANZ_GO

    def prepare(self, terminal):
        clients.copy_go_pins(HERE.parent / "matrix" / "franz_go", terminal.folder)
        terminal.environment |= {"HOME": str(Path.home()), "GOTOOLCHAIN": "local", "GOPROXY": "off"}


if __name__ == "__main__":
    results.main()
