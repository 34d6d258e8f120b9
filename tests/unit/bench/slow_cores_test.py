"""The control groups of `bench/run.sh cores`: on this machine's kernel where it allows that, and on a fake of cgroups v2."""

import errno
import os
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import ExitStack
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "support"), str(ROOT / "bench" / "compare")]
import processes  # noqa: E402
import results  # noqa: E402
import slow_cores  # noqa: E402
from process import wait_for  # noqa: E402
from slow_cores import Model  # noqa: E402

# Each line of input starts a thread that hashes for ever, which it does without the interpreter's lock. The thread's id is printed.
SPINNER = """
import hashlib, sys, threading
def spin(): hashlib.pbkdf2_hmac("sha256", b"", b"", 2**31 - 1)
for _ in sys.stdin:
    thread = threading.Thread(target=spin, daemon=True)
    thread.start()
    print(thread.native_id, flush=True)
"""


class KernelTest(unittest.TestCase):
    """A busy machine can only lower the use of CPU, so these cases check upper bounds."""

    def setUp(self) -> None:
        try:
            self.hierarchy = slow_cores.find_hierarchy()
        except slow_cores.Unavailable as reason:
            self.skipTest(str(reason))
        self.child = self.enterContext(subprocess.Popen([sys.executable, "-c", SPINNER], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.addCleanup(self.child.kill)

    def start_thread(self) -> int:
        os.write(self.child.stdin.fileno(), b"\n")
        return int(self.child.stdout.readline())

    def slow_cores_used(self, slowdown: int) -> float:
        begin, before = time.monotonic(), processes.cpu_seconds([self.child.pid])
        wait_for(lambda: processes.cpu_seconds([self.child.pid]) >= before + 0.15, 60, "the threads have run")
        return (processes.cpu_seconds([self.child.pid]) - before) / (time.monotonic() - begin) * slowdown

    def test_a_thread_that_starts_later_gets_one_slow_core_of_its_own(self) -> None:
        with slow_cores.limited(self.hierarchy, self.child.pid, Model(cores=8, slowdown=10)):
            thread = self.start_thread()
            wait_for(lambda: self.hierarchy.group_of(thread).name == str(thread), 30, "the thread has its own group")
            self.assertLess(self.slow_cores_used(10), 1.5)

    def test_all_threads_together_get_the_cores_of_the_model(self) -> None:
        for _ in range(6):
            self.start_thread()
        with slow_cores.limited(self.hierarchy, self.child.pid, Model(cores=2, slowdown=20)):
            self.assertLess(self.slow_cores_used(20), 3)

    def test_an_interrupt_returns_the_threads_and_removes_the_groups(self) -> None:
        thread, former = self.start_thread(), self.hierarchy.group_of(self.child.pid)
        with self.assertRaises(KeyboardInterrupt), slow_cores.limited(self.hierarchy, self.child.pid, Model(2, 20)):
            parent = self.hierarchy.group_of(thread).parent
            raise KeyboardInterrupt
        self.assertEqual(former, self.hierarchy.group_of(thread))
        self.assertFalse(parent.exists())

    def test_the_groups_of_a_process_that_died_are_removed(self) -> None:
        with self.assertRaises(FileNotFoundError), ExitStack() as stack:
            groups = slow_cores.ThreadGroups(stack, self.hierarchy, self.child.pid, Model(2, 20))
            groups.update()
            parent = self.hierarchy.group_of(self.child.pid).parent
            self.child.kill()
            self.child.wait()
            groups.update()
        self.assertFalse(parent.exists())


class FakeVersion2Test(unittest.TestCase):
    """Process 70 has the threads 70 and 71. Writes are recorded, and refused where the kernel would refuse them."""

    def setUp(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.proc, self.mount = folder / "proc", folder / "cgroup"
        self.written: dict[Path, str] = {}
        self.refused = ""
        for path in (self.proc / "self", self.proc / "70/task/70", self.proc / "70/task/71", self.mount):
            path.mkdir(parents=True)
        (self.proc / "70/cgroup").write_text("1:name=systemd:/other\n0::/user.slice\n")
        (self.proc / "self/mountinfo").write_text("30 1 0:25 / /nowhere rw - cgroup cgroup rw,cpuset\n"
                                                  f"31 1 0:26 / {self.mount} rw shared:9 - cgroup2 cgroup2 rw,nsdelegate\n")
        for name in ("cgroup.controllers", "cgroup.subtree_control"):
            (self.mount / name).write_text("cpuset cpu memory\n")
        self.enterContext(mock.patch.multiple(slow_cores, PROC=self.proc, write=self.write))
        self.user = self.enterContext(mock.patch("os.geteuid", return_value=0))

    def write(self, path: Path, value: object) -> None:
        group = path.parent
        has_cpu = group.parent == self.mount or self.written.get(group.parent / "cgroup.subtree_control") == "+cpu"
        is_threaded = self.written.get(group / "cgroup.type") == "threaded"
        if path.name == self.refused or (path.name == "cpu.max" and not has_cpu):
            raise OSError(errno.EACCES, "Permission denied")
        if path.name == "cgroup.threads" and not (is_threaded and group.parent / "cgroup.procs" in self.written):
            raise OSError(errno.EOPNOTSUPP, "Operation not supported")
        self.written[path] = str(value)

    def groups(self) -> list[Path]:
        return sorted(filter(Path.is_dir, self.mount.rglob("*")))

    def test_groups_follow_the_threads_and_are_removed(self) -> None:
        with slow_cores.limited(slow_cores.find_hierarchy(), 70, Model(cores=16, slowdown=20)):
            parent = self.groups()[0]
            self.assertEqual("16000 20000", self.written[parent / "cpu.max"])
            (self.proc / "70/task/71").rename(self.proc / "70/task/72")
            wait_for(lambda: not (parent / "71").exists(), 30, "the group of the ended thread is removed")
            for thread in ("70", "72"):
                self.assertEqual(["1000 20000", thread], [self.written[parent / thread / name] for name in ("cpu.max", "cgroup.threads")])
        self.assertEqual("70", self.written[self.mount / "user.slice/cgroup.procs"])
        self.assertEqual([], self.groups())

    def test_a_later_thread_that_cannot_be_limited_fails_the_measurement(self) -> None:
        with self.assertRaises(PermissionError), slow_cores.limited(slow_cores.find_hierarchy(), 70, Model(16, 20)):
            self.refused = "cgroup.threads"
            (self.proc / "70/task/72").mkdir()
            wait_for(lambda: len(self.groups()) == 4, 30, "the new thread is noticed")
        self.assertEqual([], self.groups())

    def test_each_missing_requirement_is_named(self) -> None:
        self.refused = "cpu.max"
        self.assertRaisesRegex(slow_cores.Unavailable, "CONFIG_CFS_BANDWIDTH", slow_cores.find_hierarchy)
        self.assertEqual([], self.groups())
        (self.mount / "cgroup.subtree_control").write_text("cpuset memory\n")
        self.assertRaisesRegex(slow_cores.Unavailable, r"echo \+cpu", slow_cores.find_hierarchy)
        (self.mount / "cgroup.controllers").write_text("cpuset memory\n")
        self.assertRaisesRegex(slow_cores.Unavailable, "no mounted control group", slow_cores.find_hierarchy)
        self.user.return_value = 1000
        self.assertRaisesRegex(slow_cores.Unavailable, "only root", slow_cores.find_hierarchy)


if __name__ == "__main__":
    results.main()
