"""A power cut of several brokers on this machine; root only.

Each broker's data lies on ext4 or XFS on a loop device over an image file. What was not synced exists only in the page cache above
the image, so a copy of the image, made while every broker stands still, is what a power cut leaves. What a disk itself
holds back and forgets is not modelled: what reached the device stays.

    if __name__ == "__main__":
        power.in_own_mounts()   # mounts of this process alone, which the kernel removes when it ends, however it ends
        results.main()
"""

import functools
import os
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from process import run, wait_for

OWN_MOUNTS = "KRONIKA_TEST_OWN_MOUNTS"
WRITEBACK = Path("/proc/sys/vm/dirty_writeback_centisecs")
OWN_NAMESPACE = ("--mount", "--propagation", "private")
# These keep ext4 from writing by itself for the time of a test. With `discard` an image gives up deleted files, and is quick to copy.
MKFS_OPTIONS = {"ext4": ("-E", "lazy_itable_init=0,lazy_journal_init=0"), "xfs": ()}
MOUNT_OPTIONS = {"ext4": "loop,discard,commit=600", "xfs": "loop,discard"}


def missing(file_system="ext4"):
    """Why a power cut cannot be made here; None when it can."""
    if os.geteuid() != 0:
        return "only root can mount the disks of a power cut"
    for program in ("unshare", f"mkfs.{file_system}", "mount", "umount"):
        if shutil.which(program, path=f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin") is None:
            return f"not installed: {program}"
    module = Path("/lib/modules") / os.uname().release / "kernel" / "fs" / file_system
    if file_system not in Path("/proc/filesystems").read_text().split() and not module.exists():
        return f"this kernel has no {file_system}"
    if not Path("/dev/loop-control").exists():
        return "this machine has no loop devices"
    made = subprocess.run(["unshare", *OWN_NAMESPACE, "true"], capture_output=True, text=True, check=False)
    return f"no mounts of one's own here: {made.stderr.strip()}" if made.returncode else None


def needs_power_cut(file_system="ext4"):
    return unittest.skipIf(missing(file_system), missing(file_system))


def in_own_mounts():
    """Goes on in a mount namespace of its own, where there may be one."""
    if missing() is None and os.environ.get(OWN_MOUNTS) is None:
        os.environ[OWN_MOUNTS] = "1"
        os.execvp("unshare", ["unshare", *OWN_NAMESPACE, sys.executable, *sys.argv])


class NoWriteback:
    """Turns the kernel's periodic write-back off, so that nothing changes an image while it is copied.

    It belongs to the whole machine, so a process of its own turns it on again also when this one is killed."""

    def __init__(self):
        before = WRITEBACK.read_text().strip()
        self._guard = None
        if before == "0":
            return  # somebody else turned it off, and turns it on again
        self._guard = subprocess.Popen(["sh", "-c", f"cat >/dev/null; echo {before} >{WRITEBACK}"], stdin=subprocess.PIPE,
                                       start_new_session=True)
        WRITEBACK.write_text("0\n")

    def end(self):
        if self._guard is not None:
            self._guard.stdin.close()
            self._guard.wait(10)


class Disks:
    """One image for each of `mount_points`, mounted there; empty."""

    def __init__(self, mount_points, folder, mib, file_system="ext4"):
        self._file_system = file_system
        self._mounts = [(Path(point), Path(folder) / f"disk{i}.image") for i, point in enumerate(mount_points)]
        self._mounted = []
        self._writeback = NoWriteback()
        try:
            for point, image in self._mounts:
                self._make(point, image, mib)
        except BaseException:
            self.remove()
            raise

    def _make(self, point, image, mib):
        with image.open("wb") as file:
            file.truncate(mib << 20)
        run([f"mkfs.{self._file_system}", "-q", *MKFS_OPTIONS[self._file_system], image])
        point.mkdir(parents=True)
        self._mount(point, image)
        if self._file_system == "ext4":
            (point / "lost+found").rmdir()

    def _mount(self, point, image):
        run(["mount", "-o", MOUNT_OPTIONS[self._file_system], image, point])
        self._mounted.append(point)

    def _unmount(self, point):
        # A process that was killed may take a moment to let go of its files.
        wait_for(lambda: run(["umount", point], check=False).returncode == 0, 20, f"{point} is unmounted")
        self._mounted.remove(point)

    def remove(self):
        for point in list(self._mounted):
            self._unmount(point)
        self._writeback.end()

    def cut(self, pids, while_dark):
        """Power off for the processes `pids`: afterwards they are gone and the disks are as the cut left them.

        `while_dark` is called when the images are copied and the processes still stand still: what they had sent until the
        cut has arrived by then, and what it returns is returned."""
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        wait_for(lambda: all(_stopped(pid) for pid in pids), 10, "the brokers stand still")
        for point, image in self._mounts:
            wait_for(functools.partial(_copy_if_quiet, point, image), 60, f"{image} is copied while nothing writes to it", 0.1)
        told = while_dark()
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        wait_for(lambda: not any(Path(f"/proc/{pid}").exists() and _state(pid) != "Z" for pid in pids), 20, "the brokers ended")
        for point, image in self._mounts:
            self._unmount(point)
            os.replace(f"{image}.cut", image)
            self._mount(point, image)
        return told


def _copy_if_quiet(point, image):
    """False if the file system wrote by itself meanwhile, as XFS does: that copy would be of no single moment."""
    device = os.stat(point).st_dev
    counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    before = counters.read_text()
    in_flight = int(before.split()[8])
    if in_flight > 0:
        return False
    run(["cp", "--sparse=always", image, f"{image}.cut"])
    return counters.read_text() == before


def _state(pid):
    try:
        text = Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return "Z"
    return text[text.rindex(")") + 2]


def _stopped(pid):
    """Whether every thread of a process stands still; a thread in the kernel stops when its call ends."""
    states = []
    for task in Path(f"/proc/{pid}/task").iterdir():
        text = (task / "stat").read_text()
        states.append(text[text.rindex(")") + 2])
    return all(state == "T" for state in states)


def start_on_own_disks(test, cluster, folder, mib, file_system="ext4"):
    """Starts the cluster with one disk for each broker, and returns the disks. The test's cleanup stops it and removes them."""
    disks = Disks([cluster.data(i) for i in range(cluster.brokers)], folder, mib, file_system)
    test.addCleanup(disks.remove)
    test.addCleanup(cluster.stop)
    cluster.start()
    return disks
