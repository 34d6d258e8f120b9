"""Cross-builds for arm64, for the tests of this folder. Importing it puts tests/support on the path."""

import platform
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import system
from process import ROOT

EMULATOR = system.CACHE / "arm64-sysroot" / "run"
TREE = ROOT / "build" / "arm64"


def build(preset="arm64", targets=("kronika",)):
    """Prints the compiler's output, and goes on after an error so that one run shows all."""
    if platform.machine() != "x86_64" or platform.freedesktop_os_release()["ID"] != "debian":
        raise unittest.SkipTest("cross-building needs Debian on amd64")
    for command in (["deploy/arm64/sysroot.sh"], ["cmake", "--preset", preset, "--log-level=WARNING"],
                    ["cmake", "--build", "--preset", preset, "--target", *targets, "--", "-k", "0"]):
        subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, check=True)
