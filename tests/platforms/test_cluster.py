"""amd64 and arm64 brokers form one cluster, and each architecture opens the other's data after a crash and after a clean stop."""

import json
import os
import re
import shlex
import tempfile
import unittest
from pathlib import Path

import arm64
import results
from cluster import BINARY, SMALL_JOURNAL, Kronika
from process import run, wait_for

WAIT_S = 300
GROUP = "grüppe"  # Bytes above 127 would show a difference in the sign of `char`.


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class TwoArchitectures(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        arm64.build()

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.arm = self.folder / "kronika"
        self.arm.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, [arm64.EMULATOR, arm64.TREE / "kronika"]))} "$@"\n')
        self.arm.chmod(0o755)
        self.histories = []
        self.rounds = 0

    def found(self, brokers, program):
        self.cluster = Kronika(brokers, SMALL_JOURNAL, self.folder, {"KRONIKA_BIN": str(program)})
        self.cluster.found()
        self.addCleanup(self.cluster.stop)
        self.addCleanup(lambda: print(self.cluster.logs(), flush=True))

    def start(self, *programs):
        for broker, program in enumerate(programs):
            self.cluster.restart(broker, {"KRONIKA_BIN": str(program)})
            self.assertEqual(program == self.arm, "qemu-aarch64" in os.readlink(f"/proc/{self.cluster.pid(broker)}/exe"))
        wait_for(lambda: all(map(self.cluster.ready, range(len(programs)))), WAIT_S, "all brokers are ready")

    def command(self, program, *words, stdin=None):
        return run([program, *words, "-b", f"127.0.0.1:{self.cluster.port(0)}", "--timeout-ms=60000"], WAIT_S, stdin=stdin).stdout

    def verify(self, program, *words):
        self.histories.append(self.folder / f"history-{len(self.histories)}")
        self.command(program, "verify", *words, "--seconds=2", "--history", self.histories[-1])

    def write(self, program, codec):
        """Small batches, large ones that bypass the journal, transactions, and a committed offset."""
        self.rounds += 1
        small, large = f"small-{self.rounds}", f"large-{self.rounds}"
        partitions = f"--partitions={self.cluster.brokers}"
        self.command(program, "topic", "create", "--if-not-exists", "notes", small, large, partitions, f"-r{self.cluster.brokers}",
                     "-c", "segment.bytes=1048576")
        self.verify(program, "write", "--topic", small, "--rate=300", "-z", codec)
        self.verify(program, "write", "--topic", large, "--rate=40", "--value-bytes=60000")
        self.verify(program, "transactions", f"--name=txn-{self.rounds}", partitions, "--rate=10", f"--settle-seconds={WAIT_S}")
        note = f"größe {self.rounds}\n"
        self.command(program, "topic", "produce", "notes", stdin=note)
        self.assertEqual(note, self.command(program, "topic", "consume", "notes", "-g", GROUP), "the group resumes at its offsets")

    def check(self):
        for history in self.histories:
            self.command(BINARY, "verify", "check", history, f"--settle-seconds={WAIT_S}")
        findings = run([BINARY, "cluster", "check", "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}", "--format=json"], WAIT_S)
        self.assertEqual([], json.loads(findings.stdout))
        for broker in range(self.cluster.brokers):
            self.assertEqual(0, self.cluster.metric(broker, "kronika_replicas_repaired_total"))

    def test_a_mixed_cluster_has_equal_replicas_before_and_after_each_broker_changes_sides(self):
        self.found(3, BINARY)
        for programs in ((self.arm, BINARY, BINARY), (BINARY, self.arm, self.arm)):
            self.start(*programs)
            self.write(programs[0], "zstd")
            self.check()
            self.cluster.stop()

    def test_a_single_broker_opens_the_data_of_the_other_architecture(self):
        """It has no peer that could repair what it misreads."""
        self.found(1, self.arm)
        self.start(self.arm)
        for codec, crash, successor in (("gzip", True, BINARY), ("snappy", True, self.arm),
                                        ("lz4", False, BINARY), ("zstd", False, self.arm)):
            self.write(BINARY, codec)
            if crash:
                self.cluster.kill(0)
            else:
                self.cluster.stop()
                self.assertEqual(0, self.cluster.exit_code(0))
            self.start(successor)
            self.check()

    def test_jemalloc_is_built_for_the_largest_pages(self):
        """It refuses to start on a kernel whose pages are larger than its own."""
        statistics = run([self.arm, "version"], environment={"MALLOC_CONF": "stats_print:true"}).stderr
        self.assertEqual(["65536"], re.findall(r"^Page size: (\d+)", statistics, re.MULTILINE))


if __name__ == "__main__":
    results.main()
