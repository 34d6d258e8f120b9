"""The unit tests of base, wal and raft, built for arm64 and run under qemu. qemu has no io_uring, so those cases skip."""

import re
import unittest

import arm64
import results
from process import ROOT, run


class Units(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        arm64.build("arm64_dev", ("unit_base", "unit_wal", "unit_raft"))

    def passes(self, program, cases="*", cpu=""):
        done = run(["env", "-C", ROOT, arm64.EMULATOR, f"build/arm64_dev/tests/{program}", "--gtest_brief=1"], 3600, check=False,
                   environment={"GTEST_FILTER": cases, "GTEST_OUTPUT": "", "KRONIKA_TEST_FORM": "short", "QEMU_CPU": cpu})
        print(done.stdout, done.stderr, flush=True)
        self.assertEqual(0, done.returncode, re.findall(r"\[  FAILED  \] ([^\s,]+)", done.stdout))
        self.assertRegex(done.stdout, r"\[  PASSED  \] [1-9]")

    def test_base(self):
        self.passes("unit_base")

    def test_wal(self):
        self.passes("unit_wal")

    def test_raft(self):
        self.passes("unit_raft")

    def test_checksums_on_other_processors(self):
        """ISA-L chooses its code by the processor's model."""
        for cpu in ("cortex-a53", "cortex-a72", "max"):
            with self.subTest(cpu=cpu):
                self.passes("unit_base", "Crc*", cpu)


if __name__ == "__main__":
    results.main()
