"""Runs a command in namespaces where arm64 programs start under qemu, and where the only network is a loopback of its own.

    emulated.py COMMAND...

A user namespace has its own binfmt_misc from Linux 6.7 on, so nothing is registered on the machine. Root only.
"""

import ctypes
import os
import subprocess
import sys
from pathlib import Path

CLONE_NEWNS, CLONE_NEWUSER, CLONE_NEWNET = 0x20000, 0x10000000, 0x40000000
FORMATS = Path("/proc/sys/fs/binfmt_misc")


def enter_namespaces():
    """Each id stays itself. Only a process that remains outside may write such a map."""
    script = f"read -r _ && for map in uid_map gid_map; do echo 0 0 4294967295 >/proc/{os.getpid()}/$map; done"
    with subprocess.Popen(["sh", "-ec", script], stdin=subprocess.PIPE) as mapper:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWUSER | CLONE_NEWNET) != 0:
            sys.exit(f"cannot make a user namespace: {os.strerror(ctypes.get_errno())}")
        mapper.communicate(b"\n")


if __name__ == "__main__":
    enter_namespaces()
    if subprocess.run(["mount", "-t", "binfmt_misc", "none", FORMATS], check=False).returncode != 0:
        sys.exit("a user namespace cannot have its own binfmt_misc here; that needs Linux 6.7")
    (FORMATS / "register").write_text(Path("/usr/lib/binfmt.d/qemu-aarch64.conf").read_text().strip())
    subprocess.run(["mount", "-t", "tmpfs", "none", "/dev/shm"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    os.execvp(sys.argv[1], sys.argv[1:])
