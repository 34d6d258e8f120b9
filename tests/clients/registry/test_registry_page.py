"""The programs and commands of docs/develop/schemas.md do what the page says. The short form leaves out the one in Go."""

import re
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import clients
import manual
import results
from cluster import SMALL_JOURNAL, long_form
from process import Process, wait_for
from registry_fixture import RegistryTest
from schema_clients import GO, HERE, PYTHON, needs_go, needs_python
from test_manual import Terminal

PAGE = "schemas.md"


class PageTest(RegistryTest):
    SETTINGS: ClassVar = SMALL_JOURNAL | {"broker_defaults": "{group.initial.rebalance.delay.ms: 0}"}

    def setUp(self):
        self.terminal = Terminal(self.folder, self.cluster.port(0))
        self.terminal.environment |= {"PATH": f"{PYTHON.parent}:{self.terminal.environment['PATH']}", "KRONIKA_REGISTRY": self.registry.url}
        schema, create = manual.under(PAGE, "A topic with a schema")
        (self.terminal.folder / "order.avsc").write_text(schema)
        self.terminal.type(create)

    def expect_program(self, heading, printed):
        command, file = re.search(rf"### {heading}\n\n`([^`]* (\S+))` runs it", manual.path(PAGE).read_text()).groups()
        source = self.terminal.here(*manual.under(PAGE, heading)).replace("http://127.0.0.1:8081", self.registry.url)
        (self.terminal.folder / file).write_text(source)
        log = self.folder / f"{file}.log"
        log.unlink(missing_ok=True)  # of an earlier run
        with Process(self.terminal.command(command), log, self.terminal.environment) as program:
            wait_for(lambda: len(re.findall(r"(?m)^order .*\n", program.output())) >= len(printed) or not program.running(),
                     600, "the last order")
            self.assertEqual(printed, re.findall(r"(?m)^order .*", program.output()), program.output())


@needs_python
class Python(PageTest):
    def test_the_page_from_top_to_bottom(self):
        self.assertEqual(["A topic with a schema", "Reading records without a program", "Changing a schema", "Validating records"],
                         manual.headings(PAGE))
        self.expect_program("Python", ["order 1 tea"])
        self.assertEqual('{"id":1,"item":"tea"}\n', self.terminal.type(*manual.under(PAGE, "Reading records without a program")))
        self.terminal.type(*manual.under(PAGE, "Changing a schema"))
        self.assertEqual([1, 2], self.registry.get("/subjects/orders-value/versions"))
        count, reject = manual.under(PAGE, "Validating records")
        self.terminal.type(f"{count}echo counted | kronika topic produce orders")
        self.terminal.type(reject)
        self.assertIn("INVALID_RECORD", self.terminal.type("! echo rejected | kronika topic produce orders 2>&1"))


@long_form
@needs_python
@needs_go
@clients.needs("go")
class Go(PageTest):
    def test_the_two_programs_read_each_other(self):
        clients.copy_go_pins(HERE / "go", self.terminal.folder)
        self.terminal.environment |= GO
        self.expect_program("Go", ["order 2 coffee"])
        self.expect_program("Python", ["order 2 coffee", "order 1 tea"])
        self.expect_program("Go", ["order 2 coffee", "order 1 tea", "order 2 coffee"])
        self.assertEqual([1], self.registry.get("/subjects/orders-value/versions"))


if __name__ == "__main__":
    results.main()
