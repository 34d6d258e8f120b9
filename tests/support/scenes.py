"""What tools print, line by line, beside what Kafka's own tools print against Apache Kafka.

    KRONIKA_TEST_PEER=kafka REWRITE=1 TEST    records tests/clients/tool_output/*.txt anew, from Apache Kafka
    TEST                                      compares

A scene is a list of invocations; ids, hosts, times, sizes, rates and leader epochs are masked, and nothing else. Each
file has what was given to the tools, too, so that the difference can be read.
"""

import difflib
import os
import re
import time
import unittest

from cluster import BINARY, LONG_FORM, PEER_IS_KAFKA
from process import ROOT, run

RECORDED = ROOT / "tests" / "clients" / "tool_output"
REWRITE = os.environ.get("REWRITE") == "1"
TOOL = ROOT / "bench" / "peer" / "kafka.sh"

MASKS = (
    (r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}", "<uuid>"),
    (r"127\.0\.0\.1:\d+(,127\.0\.0\.1:\d+)*", "<broker>"),
    (r"<broker>\s+\(\d+\)", "<broker> (<id>)"),
    (r"/127\.0\.0\.1\b", "/<host>"),
    (r'"timestamp":\d+', '"timestamp":<time>'),
    (r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)?", "<time>"),
    (r" +", " "),  # columns are as wide as what was masked
)
# Where the tool names leader epochs, which begin elsewhere.
EPOCHS = ((r"^(\S+ \S+ \d+) \d+( \d+ \d+ \d+ - - -)$", r"\1 <epoch>\2"),)
# Of the tools that measure, every number, and the line of progress that comes after five seconds.
MEASURES = ((r"^.* ms max latency\.$", ""), (r"\d+(\.\d+)?", "<n>"))
# Lines of the logging library, and where in the tool's own program an error came up.
LOG_LINE = re.compile(r"^(WARN|INFO|ERROR|DEBUG) [\w.$]+: |^SLF4J|^Picked up |^\s+at |^\s+\.\.\. \d+ more")
# The list of options behind a complaint: the links have their own help texts.
OPTION_LIST = re.compile(r"^Option +Description.*", re.MULTILINE | re.DOTALL)
# Recorded lines that the links do not print: the rest of a stack trace, a stack trace about a CSV file that is in order, and an
# advertisement for a protocol that the links do not speak.
JAVA_ONLY = re.compile(r"^! (Caused by: |The consumer rebalance protocol \(KIP-848\))")
SECONDS = {}  # of each invocation, by (scene, whether links ran it)


def with_links(cls):
    """Decorates a test class: the links to `kronika` run its scenes."""
    cls.LINKS = True
    return unittest.skipIf(PEER_IS_KAFKA, "the links ask sooner than Kafka's brokers learn of a change")(cls)


def with_java(cls):
    """Decorates a test class: Kafka's own tools run its scenes, in the long form and against Apache Kafka."""
    return unittest.skipUnless(LONG_FORM or PEER_IS_KAFKA, "each invocation starts a JVM: KRONIKA_TEST_FORM=long")(cls)


def link(folder, name):
    """The path of a link `kafka-NAME.sh` to `kronika`."""
    path = folder / f"kafka-{name}.sh"
    if not path.exists():
        path.symlink_to(BINARY)
    return path


def masked(text, more=()):
    for pattern, mask in MASKS + tuple(more):
        text = re.sub(pattern, mask, text, flags=re.MULTILINE)
    return [line.rstrip() for line in text.splitlines() if line.strip()]


class Scene:
    """The text of a scene, as it grows."""

    def __init__(self, test, errors=None):
        """`errors`: how many lines of the standard error are compared; None: all."""
        self.test, self.errors, self.lines, self.seconds = test, errors, [], []
        self.links = getattr(test, "LINKS", False)

    def run(self, name, *words, stdin=None):
        """Runs the tool against the test's cluster, and adds nothing to the scene."""
        program = [link(self.test.folder, name)] if self.links else [TOOL, "tool", name]
        done = run([*program, "--bootstrap-server", self.test.cluster.bootstrap, *words], 120, False, stdin=stdin)
        if done.returncode == 77:
            raise unittest.SkipTest(done.stderr.strip().splitlines()[-1])
        return done

    def tool(self, name, *words, in_any_order=False, more=(), only=None, stdin=None):
        """`only`: of what is listed beside what other scenes left, the lines with this word."""
        begin = time.monotonic()
        done = self.run(name, *words, stdin=stdin)
        self.seconds.append(time.monotonic() - begin)
        given = " ".join([name, *map(str, words)]).replace(str(self.test.folder), "<folder>")
        self.lines.append("$ " + " ".join(masked(given)))
        self.add("".join(line for line in done.stdout.splitlines(True) if not only or only in line), in_any_order, more)
        errors = [line for line in OPTION_LIST.sub("", done.stderr).splitlines() if not LOG_LINE.match(line)]
        self.lines += ["! " + line for line in masked("\n".join(errors), more)[:self.errors]]
        self.lines.append(f"= {done.returncode}")
        return done.stdout

    def add(self, text, in_any_order=False, more=()):
        found = masked(text, more)
        self.lines += ["  " + line for line in (sorted(found) if in_any_order else found)]

    def print_times(self, name):
        SECONDS[name, self.links] = self.seconds
        if (name, not self.links) in SECONDS:
            fast = sum(ours <= java / 10 for ours, java in zip(SECONDS[name, True], SECONDS[name, False], strict=True))
            print(f"{name}: {len(self.seconds)} invocations; the links ran {fast} in a tenth of Java's time or less", flush=True)

    def compare(self, name, java_only=None):
        """`java_only`: a pattern for recorded text that the links do not print."""
        file = RECORDED / f"{name}.txt"
        text = "\n".join(self.lines) + "\n"
        if REWRITE:
            self.test.assertTrue(PEER_IS_KAFKA, "only what Apache Kafka answers is recorded: KRONIKA_TEST_PEER=kafka")
            file.parent.mkdir(exist_ok=True)
            file.write_text(text)
            return
        self.print_times(name)
        recorded = re.sub(java_only, "", file.read_text()) if self.links and java_only else file.read_text()
        recorded = [line for line in recorded.splitlines() if not (self.links and JAVA_ONLY.match(line))]
        difference = list(difflib.unified_diff(recorded, text.splitlines(), "recorded", "now", lineterm=""))
        changed = [line for line in difference[2:] if line.startswith(("-", "+"))]
        # The runner's summary shows the last line of a message.
        self.test.assertEqual([], difference, "\n".join(["", *difference, f"{file.name} differs: {' | '.join(changed)}"]))
