"""Makes a small machine behave like one with many slow cores, for one process.

Each thread gets a control group of its own that allows it 1 ms of CPU time in every `slowdown` ms, which is one *slow core*. Their
parent group allows `cores` times as much to all of them together. This needs root, and the cpu controller of cgroups v1 or v2.
"""

import errno
import os
import tempfile
import threading
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from process import wait_for

PROC = Path("/proc")
QUOTA_US = 1000  # the smallest that the kernel accepts, so that a thread's pauses are as short as possible
SLOWDOWN_MAX = 1000  # the kernel's longest period is a second
SCAN_SECONDS = 0.1


class Unavailable(RuntimeError):
    """This machine cannot limit threads. The text says why."""


@dataclass(frozen=True)
class Model:
    cores: int
    slowdown: int


def write(path: Path, value: object) -> None:
    """The kernel reports a refusal when the file is closed, and that error would not name the file."""
    try:
        path.write_text(str(value))
    except OSError as error:
        raise OSError(error.errno, f"cannot write '{value}' to {path}: {error.strerror}") from None


@dataclass(frozen=True)
class Hierarchy(ABC):
    """The tree of control groups that has the cpu controller. Its group `root` is mounted at `mount`."""

    mount: Path
    root: str

    @abstractmethod
    def is_named_by(self, controllers: str) -> bool:
        """Whether a line of /proc/PID/cgroup with these controllers describes this hierarchy."""

    @abstractmethod
    def limit(self, group: Path, quota_us: int, period_us: int) -> None: ...

    @abstractmethod
    def allow_thread_groups(self, parent: Path) -> None: ...

    @abstractmethod
    def create_thread_group(self, group: Path) -> None: ...

    @abstractmethod
    def move_thread(self, group: Path, thread: int) -> None: ...

    def group_of(self, pid: int) -> Path:
        for line in (PROC / str(pid) / "cgroup").read_text().splitlines():
            _, controllers, path = line.split(":", 2)
            if self.is_named_by(controllers) and Path(path).is_relative_to(self.root):
                return self.mount / Path(path).relative_to(self.root)
        raise Unavailable(f"the control group of process {pid} is not below {self.mount}")


class Version1(Hierarchy):
    def is_named_by(self, controllers: str) -> bool:
        return "cpu" in controllers.split(",")

    def limit(self, group: Path, quota_us: int, period_us: int) -> None:
        write(group / "cpu.cfs_period_us", period_us)
        write(group / "cpu.cfs_quota_us", quota_us)

    def allow_thread_groups(self, parent: Path) -> None:
        """Every group can hold single threads."""

    def create_thread_group(self, group: Path) -> None:
        group.mkdir()

    def move_thread(self, group: Path, thread: int) -> None:
        write(group / "tasks", thread)


class Version2(Hierarchy):
    def is_named_by(self, controllers: str) -> bool:
        return not controllers

    def limit(self, group: Path, quota_us: int, period_us: int) -> None:
        write(group / "cpu.max", f"{quota_us} {period_us}")

    def allow_thread_groups(self, parent: Path) -> None:
        write(parent / "cgroup.subtree_control", "+cpu")

    def create_thread_group(self, group: Path) -> None:
        group.mkdir()
        write(group / "cgroup.type", "threaded")

    def move_thread(self, group: Path, thread: int) -> None:
        write(group / "cgroup.threads", thread)


def find_hierarchy() -> Hierarchy:
    """Raises Unavailable unless groups can be limited in it. No setting of the machine is changed."""
    if os.geteuid() != 0:
        raise Unavailable("only root can limit threads")
    for line in (PROC / "self/mountinfo").read_text().splitlines():
        fields = line.split()
        root, mount, file_system, options = fields[3], Path(fields[4]), fields[-3], fields[-1].split(",")
        if file_system == "cgroup" and "cpu" in options:
            return _checked(Version1(mount, root))
        if file_system == "cgroup2" and "cpu" in (mount / "cgroup.controllers").read_text().split():
            if "cpu" not in (mount / "cgroup.subtree_control").read_text().split():
                raise Unavailable(f"the cpu controller is not enabled; run 'echo +cpu > {mount}/cgroup.subtree_control'")
            return _checked(Version2(mount, root))
    raise Unavailable("no mounted control group has the cpu controller")


def _checked(hierarchy: Hierarchy) -> Hierarchy:
    try:
        probe = _create_group(hierarchy)
    except OSError as error:
        raise Unavailable(f"cannot create a control group in {hierarchy.mount}: {error.strerror}") from None
    try:
        hierarchy.limit(probe, QUOTA_US, SLOWDOWN_MAX * QUOTA_US)
    except OSError as error:
        raise Unavailable(f"CPU quotas do not work, perhaps for lack of CONFIG_CFS_BANDWIDTH in the kernel: {error.strerror}") from None
    finally:
        probe.rmdir()
    return hierarchy


def _create_group(hierarchy: Hierarchy) -> Path:
    return Path(tempfile.mkdtemp(prefix="kronika-cores-", dir=hierarchy.mount))


def _remove_if_empty(group: Path) -> bool:
    try:
        group.rmdir()
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        return False
    return True


class ThreadGroups:
    """The groups of one process. The ExitStack returns the process to its former group, and removes them."""

    def __init__(self, stack: ExitStack, hierarchy: Hierarchy, pid: int, model: Model) -> None:
        self._hierarchy, self._pid, self._period_us = hierarchy, pid, model.slowdown * QUOTA_US
        self._threads: set[int] = set()
        self._former = hierarchy.group_of(pid)
        self._parent = _create_group(hierarchy)
        stack.callback(self._remove)
        hierarchy.limit(self._parent, model.cores * QUOTA_US, self._period_us)
        write(self._parent / "cgroup.procs", pid)
        hierarchy.allow_thread_groups(self._parent)

    def update(self) -> None:
        """Gives each new thread a group, and removes those of threads that have ended."""
        running = set(map(int, os.listdir(PROC / str(self._pid) / "task")))
        for thread in running - self._threads:
            group = self._parent / str(thread)
            self._hierarchy.create_thread_group(group)
            self._threads.add(thread)
            self._hierarchy.limit(group, QUOTA_US, self._period_us)
            with suppress(ProcessLookupError):
                self._hierarchy.move_thread(group, thread)
        # Such a group stays for now if its thread has started another one since the listing.
        self._threads -= {thread for thread in self._threads - running if _remove_if_empty(self._parent / str(thread))}

    def _remove(self) -> None:
        with suppress(ProcessLookupError):
            write(self._former / "cgroup.procs", self._pid)
        # A thread that is exiting cannot be moved, and keeps its group busy for a moment.
        wait_for(lambda: all(_remove_if_empty(group) for group in [*filter(Path.is_dir, self._parent.iterdir()), self._parent]), 30,
                 f"{self._parent} is removed")


@contextmanager
def limited(hierarchy: Hierarchy, pid: int, model: Model) -> Iterator[None]:
    """A thread that starts meanwhile shares the slow core of its creator, until the next scan gives it its own."""
    stopping = threading.Event()
    failures: list[OSError] = []

    def scan() -> None:
        try:
            while not stopping.wait(SCAN_SECONDS):
                groups.update()
        except OSError as error:
            failures.append(error)

    with ExitStack() as stack:
        groups = ThreadGroups(stack, hierarchy, pid, model)
        groups.update()
        scanner = threading.Thread(target=scan, daemon=True)
        scanner.start()
        stack.callback(scanner.join)
        stack.callback(stopping.set)
        yield
    if failures:
        raise failures[0]
