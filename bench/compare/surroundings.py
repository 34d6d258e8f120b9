"""A slow network and a small disk for one row of scale.py. Both need root."""

import collections
import contextlib
import ctypes
import fcntl
import os
import select
import struct
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from process import run

CLONE_NEWNET = 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
DEVICE, PACKET_BYTES = "delay", 65535


def ip(words: str) -> None:
    run(["ip", *words.split()])


class SlowLoopback:
    """Moves the calling thread, and all that it starts, into a network namespace of its own; used with `with`.

    Inside `delayed()` each packet to 127.0.0.1 takes a detour through a tun device, and is held there. So TCP's windows meet the
    delay, which a proxy would hide from them. Not every kernel has netem."""

    def __init__(self, delay_ms: float) -> None:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "no network namespace can be made")
        self._seconds = delay_ms / 1000
        self._device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self._device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
        for name in ("accept_local", "route_localnet"):
            Path("/proc/sys/net/ipv4/conf", DEVICE, name).write_text("1")
        ip("link set lo up")
        ip(f"link set {DEVICE} mtu {PACKET_BYTES} txqueuelen 10000 up")
        ip(f"route add 127.0.0.1 dev {DEVICE} src 127.0.0.1 table 100")
        ip("rule add priority 20 lookup local")
        ip("rule delete priority 0")
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._carry)

    def __enter__(self) -> "SlowLoopback":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._thread.join()
        os.close(self._device)

    @contextlib.contextmanager
    def delayed(self) -> Iterator[None]:
        ip("rule add priority 10 iif lo lookup 100")
        try:
            yield
        finally:
            ip("rule delete priority 10")

    def _carry(self) -> None:
        held: collections.deque[tuple[float, bytes]] = collections.deque()
        while not self._ended.is_set():
            wait = max(0, held[0][0] - time.monotonic()) if held else 0.1
            if select.select([self._device], [], [], wait)[0]:
                held.append((time.monotonic() + self._seconds, os.read(self._device, PACKET_BYTES)))
            while held and held[0][0] <= time.monotonic():
                os.write(self._device, held.popleft()[1])


@contextlib.contextmanager
def small_disk(folder: Path, size: int, image: Path) -> Iterator[None]:
    """`folder` is an ext4 of so many bytes, in the sparse file `image`."""
    with image.open("wb") as file:
        file.truncate(size)
    run(["mkfs.ext4", "-q", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0", image])
    folder.mkdir(parents=True)
    device = run(["losetup", "--find", "--show", "--direct-io=on", image]).stdout.strip()
    try:
        run(["mount", device, folder])
    finally:
        run(["losetup", "--detach", device])  # takes effect when it is unmounted
    try:
        yield
    finally:
        run(["umount", "--lazy", folder])


def fill_disk(folder: Path, percent: float) -> None:
    """Adds a file, so that the disk of `folder` is at least so full."""
    disk = os.statvfs(folder)
    missing = int((disk.f_bavail - disk.f_blocks * (1 - percent / 100)) * disk.f_frsize)
    if missing > 0:
        with (folder / "filler").open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, missing)
