"""A Debian base system without compilers, booted by systemd-nspawn with a network of its own that has only loopback. Root only.

debootstrap makes each release once for its list of packages, in the user's cache; a System is a copy of that.
"""

import os
import shutil
import subprocess
import zlib
from pathlib import Path

from process import ROOT, Process, run, wait_for

CACHE = Path.home() / ".cache" / "kronika-systems"
# The system cannot download what the package recommends. debootstrap cannot order logrotate's dependencies in Debian 13.
PACKAGES = {"bookworm": "systemd,kcat,curl,ca-certificates,logrotate", "trixie": "systemd,kcat,curl,ca-certificates"}


def missing():
    if os.geteuid() != 0:
        return "only root can boot a system"
    absent = [program for program in ("debootstrap", "systemd-nspawn", "nsenter") if not shutil.which(program)]
    return f"not installed: {', '.join(absent)}" if absent else None


def base_system(suite):
    finished = CACHE / f"{suite}-{zlib.crc32(PACKAGES[suite].encode()):08x}"
    if not finished.exists():
        unfinished = CACHE / f"{suite}.{os.getpid()}"
        unfinished.mkdir(parents=True)
        run([ROOT / "tests" / "base_system.sh", suite, unfinished, PACKAGES[suite]], 1200)
        unfinished.rename(finished)
    return finished


class System:
    def __init__(self, suite, folder):
        self.root = Path(folder) / f"kronika-{suite}-{os.getpid()}"
        run(["cp", "-a", base_system(suite), self.root], 300)
        self._nspawn = Process(["systemd-nspawn", "--boot", "--directory", self.root, "--private-network", "--register=no",
                                "--keep-unit", "--link-journal=no", "--console=read-only"], Path(folder) / f"{suite}.log")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._nspawn.stop(60)

    def _init(self):
        assert self._nspawn.running(), self._nspawn.output()
        children = subprocess.run(["pgrep", "--parent", str(self._nspawn.pid), "--exact", "systemd"], capture_output=True, text=True)
        return children.stdout.strip()

    def wait_until_booted(self):
        wait_for(lambda: self._init() and self.type("systemctl is-system-running || true").strip() in ("running", "degraded"),
                 120, "the system has booted", 0.2)

    def command(self, script):
        """What runs `script` as the system's root, in /srv."""
        return ["nsenter", "--all", "--target", self._init(), "env", "-i", "-C", "/srv", "PATH=/usr/sbin:/usr/bin", "bash", "-ec", script]

    def type(self, script):
        return run(self.command(script), 180).stdout
