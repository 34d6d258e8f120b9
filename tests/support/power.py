"""A power cut of several brokers on this machine; root only.

Each broker's data lies on ext4 or XFS on a loop device over an image file. What was not synced exists only in the page cache above
the image, so a copy of the image, made while every broker stands still, is what a power cut leaves. What a disk itself
holds back and forgets is not modelled: what reached the device stays.

That is `Disks`. A `Volume`, which the benchmarks use too, can have the `Limits` of a cloud volume. It loses power by a forced shutdown of
its file system, which copies nothing and changes no setting of the machine.

    if __name__ == "__main__":
        power.in_own_mounts()   # mounts of this process alone, which the kernel removes when it ends, however it ends
        results.main()
"""

import contextlib
import fcntl
import functools
import os
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import BINARY
from process import run, thread_files, wait_for

OWN_MOUNTS = "KRONIKA_TEST_OWN_MOUNTS"
WRITEBACK = Path("/proc/sys/vm/dirty_writeback_centisecs")
OWN_NAMESPACE = ("--mount", "--propagation", "private")
# These keep ext4 from writing by itself for the time of a test. With `discard` an image gives up deleted files, and is quick to copy.
MKFS_OPTIONS = {"ext4": ("-E", "lazy_itable_init=0,lazy_journal_init=0"), "xfs": ()}
MOUNT_OPTIONS = {"ext4": "loop,discard,commit=600", "xfs": "loop,discard"}
JOURNAL_VOLUME_MIB = 2048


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
    return all(text[text.rindex(")") + 2] == "T" for (text,) in thread_files(pid, "stat").values())


def start_on_own_disks(test, cluster, folder, mib, file_system="ext4"):
    """Starts the cluster with one disk for each broker, and returns the disks. The test's cleanup stops it and removes them."""
    disks = Disks([cluster.data(i) for i in range(cluster.brokers)], folder, mib, file_system)
    test.addCleanup(disks.remove)
    test.addCleanup(cluster.stop)
    cluster.start()
    return disks


def clean_up_on_signals():
    """SIGTERM and SIGHUP unwind the stack as Ctrl-C does. Further signals do not interrupt the cleanup."""
    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

    def interrupt(*_):
        for number in numbers:
            signal.signal(number, signal.SIG_IGN)
        raise KeyboardInterrupt

    for number in numbers:
        signal.signal(number, interrupt)


def _device_number(point):
    device = os.stat(point).st_dev
    return f"{os.major(device)}:{os.minor(device)}"


def device_counters(point):
    """Of the block device that holds `point`; None if its file system has none."""
    stat = Path("/sys/dev/block", _device_number(point), "stat")
    if not stat.exists():
        return None
    fields = [int(word) for word in stat.read_text().split()]
    return {"reads": fields[0], "read_bytes": fields[2] * 512, "writes": fields[4], "written_bytes": fields[6] * 512}


class Volume:
    """An empty file system at `point`, on a loop device without a write cache, like a cloud volume. The ExitStack removes it."""

    MKFS_OPTIONS = {"ext4": ("-E", "nodiscard,assume_storage_prezeroed=1"), "xfs": ("-K",)}
    FS_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2

    def __init__(self, stack, point, mib, file_system="ext4", allocate=False, write_cache=False):
        self.point = point
        point.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=point.parent) as image:
            image.truncate(mib << 20)
            if allocate:
                os.posix_fallocate(image.fileno(), 0, mib << 20)
            self._device = Path(run(["losetup", "--find", "--show", "--direct-io=on", image.name]).stdout.strip())
        stack.enter_context(self._device.open("rb"))
        run(["losetup", "--detach", self._device])  # takes effect when its last user has gone
        cache = Path("/sys/block", self._device.name, "queue/write_cache")
        stack.callback(cache.write_text, cache.read_text())
        cache.write_text("write back" if write_cache else "write through")
        self._file_system = file_system
        self.erase()
        self.mount(point)
        stack.callback(self.unmount)
        if file_system == "ext4":
            (point / "lost+found").rmdir()

    def erase(self):
        run(["wipefs", "--all", self._device])
        run([f"mkfs.{self._file_system}", "-q", *self.MKFS_OPTIONS[self._file_system], self._device])

    def mount(self, point):
        run(["blockdev", "--flushbufs", self._device])  # the device stays open, so it would keep its cached blocks
        run(["mount", self._device, point])
        self.point = point

    def unmount(self):
        wait_for(lambda: "busy" not in run(["umount", self.point], check=False, environment={"LC_ALL": "C"}).stderr, 60,
                 f"{self.point} is unmounted")

    def power_off(self):
        """Shuts the file system down without writing its log or its dirty pages."""
        folder = os.open(self.point, os.O_RDONLY)
        try:
            if os.fstat(folder).st_dev != self._device.stat().st_rdev:
                raise AssertionError(f"{self._device} is not mounted at {self.point}")
            fcntl.ioctl(folder, self.FS_IOC_SHUTDOWN, struct.pack("I", self.NO_LOG_FLUSH))
        finally:
            os.close(folder)

    def power_on(self):
        self.unmount()
        self.mount(self.point)


class Limits:
    """A control group that limits each volume to a quarter of Amazon's gp3. The ExitStack removes it.

    Reads and writes have separate budgets. What kernel threads write (write-back, the file system's log) is not limited."""

    ROOT = Path("/sys/fs/cgroup/blkio")
    # By the names of device_counters().
    PER_SECOND = {"written_bytes": ("write_bps", 30_000_000), "writes": ("write_iops", 750),
                  "read_bytes": ("read_bps", 30_000_000), "reads": ("read_iops", 750)}

    @classmethod
    def missing(cls):
        usable = os.access(cls.ROOT / "blkio.throttle.write_bps_device", os.W_OK)
        return None if usable else "limiting a volume needs root and the blkio controller of cgroup v1"

    def __init__(self, stack, volumes):
        self._group = Path(tempfile.mkdtemp(prefix="kronika-", dir=self.ROOT))
        stack.callback(self._remove)
        for volume in volumes:
            for name, limit in self.PER_SECOND.values():
                (self._group / f"blkio.throttle.{name}_device").write_text(f"{_device_number(volume.point)} {limit}")

    def apply_to(self, pids):
        for pid in pids:
            (self._group / "cgroup.procs").write_text(str(pid))

    def _remove(self):
        wait_for(lambda: run(["rmdir", self._group], check=False).returncode == 0, 60, f"{self._group} is removed")


def mount_volumes(stack, cluster, mib, journal_volume=False, **options):
    """Gives each broker of a new cluster a Volume, and optionally a second one as its `journal_dir`. Returns them all."""
    if journal_volume:
        cluster.found()  # for the configuration files; the volumes hide the directories that it formats
    volumes = [Volume(stack, cluster.data(i), mib, **options) for i in range(cluster.brokers)]
    for i in range(cluster.brokers if journal_volume else 0):
        volumes.append(Volume(stack, cluster.data(i).with_name("journal"), JOURNAL_VOLUME_MIB, **options))
        cluster.configure(i, journal_dir=volumes[-1].point)
        run([BINARY, "format", "--config", cluster.config(i), "--from", cluster.dir / "founding"])
    return volumes


def mount_further_volumes(stack, cluster, count, mib, **options):
    """Gives the only broker of a cluster that has not started yet so many further data directories, each a Volume. Returns them."""
    cluster.found()
    volumes = [Volume(stack, cluster.data(0).with_name(f"disk{number + 1}"), mib, **options) for number in range(count)]
    cluster.configure(0, data_dirs=f"[{', '.join(str(volume.point) for volume in volumes)}]")
    return volumes


def kill_brokers(cluster):
    """Faster than a shutdown, which would flush every partition."""
    for broker in range(cluster.brokers):
        with contextlib.suppress(AssertionError):  # it is not running
            cluster.kill(broker)


def cut_volumes(cluster, volumes):
    """A power cut that may interrupt a sync. The brokers are stopped first, so that none of them reacts to a disk error."""
    for pid in [cluster.pid(i) for i in range(cluster.brokers)]:
        os.kill(pid, signal.SIGSTOP)
    with ThreadPoolExecutor(len(volumes)) as pool:
        list(pool.map(Volume.power_off, volumes))
        kill_brokers(cluster)
        list(pool.map(Volume.power_on, volumes))
