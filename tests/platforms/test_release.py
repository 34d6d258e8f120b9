"""deploy/release.sh on finished builds of both architectures: its files and checksums, and the arm64 package and image at work."""

import json
import os
import platform
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import arm64
import clients
import results
import system
from cluster import BINARY, Kronika, declared_version
from process import ROOT, run

SUITE = platform.freedesktop_os_release().get("VERSION_CODENAME")
BASES = {"amd64": system.CACHE / f"{SUITE}-slim", "arm64": system.CACHE / f"{SUITE}-slim-arm64"}
EMULATED = [sys.executable, Path(__file__).with_name("emulated.py")]
RELEASE = ROOT / "deploy" / "release.sh"
FIRST_RECORD = """
kronika-entrypoint >&2 &
trap 'kill $!; wait' EXIT
until kronika topic create --if-not-exists first >&2; do kill -0 $!; ((SECONDS < 300)); sleep 1; done
uname -m | kronika topic produce first >&2
kronika topic consume first
"""


def make_arm64_base():
    """Only unpacked: configuring its packages under qemu would take many minutes."""
    with tempfile.TemporaryDirectory(dir=system.CACHE) as folder:
        base = Path(folder) / "system"
        run([ROOT / "tests" / "base_system.sh", SUITE, base, "passwd", "--arch=arm64", "--foreign"], 1800)
        for name in ("passwd", "group"):
            shutil.copy(base / f"usr/share/base-passwd/{name}.master", base / "etc" / name)
        if (base / "proc").is_symlink():  # debootstrap leaves this in a container
            (base / "proc").unlink()
        (base / "usr/bin/awk").symlink_to("mawk")
        for name in ("debootstrap", "var/cache/apt", "var/lib/apt", "usr/share/doc", "usr/share/locale", "usr/share/man"):
            shutil.rmtree(base / name)
        base.rename(BASES["arm64"])


@clients.needs("buildah", "debootstrap", "ip")
@unittest.skipUnless(os.geteuid() == 0 and BASES["amd64"].exists(), "needs root and a base system (deploy/setup.sh --tests)")
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class Release(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        arm64.build()
        if (tried := run([*EMULATED, "true"], check=False)).returncode != 0:
            raise unittest.SkipTest(tried.stderr)
        if not BASES["arm64"].exists():
            make_arm64_base()
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        cls.out = cls.folder / "release"
        (cls.folder / "storage.conf").write_text(
            f'[storage]\ndriver = "vfs"\ngraphroot = "{cls.folder}/storage"\nrunroot = "{cls.folder}/run"\n')
        for architecture, tree in BASES.items():
            base = cls.call("buildah", "from", "scratch")
            cls.call("buildah", "add", "--contextdir", tree, "--ignorefile", cls.without_devices(), base, tree, "/")
            cls.call("buildah", "config", "--arch", architecture, base)
            cls.call("buildah", "commit", "--quiet", "--rm", base, f"localhost/base-{architecture}")
        cls.printed = cls.call(RELEASE, "--out", cls.out, "--from", arm64.TREE, "--from", BINARY.parent, "--builder", "buildah",
                               "--base", "localhost/base-{arch}", *([] if shutil.which("helm") else ["--without", "chart"]))

    @classmethod
    def without_devices(cls):
        """A user namespace cannot make them."""
        (cls.folder / "ignored").write_text("dev/*\n")
        return cls.folder / "ignored"

    @classmethod
    def call(cls, *words):
        environment = {"CONTAINERS_STORAGE_CONF": str(cls.folder / "storage.conf"), "BUILDAH_ISOLATION": "chroot"}
        return run([*EMULATED, *words], 3600, environment=environment).stdout.strip()

    def file(self, pattern):
        (found,) = self.out.glob(pattern)
        return found

    def test_each_file_is_there_and_has_a_checksum(self):
        patterns = ["*_amd64.deb", "*_arm64.deb", "*-linux-x86_64.tar.gz", "*-linux-aarch64.tar.gz", "*-image-amd64.tar",
                    "*-image-arm64.tar", "*-source.tar.gz", *(["*.tgz"] if shutil.which("helm") else [])]
        files = [self.file(pattern) for pattern in patterns]
        self.assertCountEqual([*files, self.out / "SHA256SUMS"], map(Path, self.printed.splitlines()))
        checked = run(["env", "-C", self.out, "LC_ALL=C", "sha256sum", "--check", "SHA256SUMS"]).stdout
        self.assertCountEqual([f"{file.name}: OK" for file in files], checked.splitlines())

    @clients.needs("helm")
    def test_the_chart_names_the_image(self):
        self.assertIn(f"image: kronika:{declared_version()}", run(["helm", "show", "values", self.file("*.tgz")]).stdout.splitlines())

    def test_a_release_is_not_overwritten(self):
        done = run([RELEASE, "--out", self.out, "--from", BINARY.parent, "--without", "images"], check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn("is not empty", done.stderr)

    def test_the_arm64_package_runs_on_its_own_libraries(self):
        tree = self.folder / "deb"
        run(["dpkg-deb", "--extract", self.file("*_arm64.deb"), tree])
        done = run([arm64.EMULATOR, "-E", "LD_DEBUG=libs", tree / "usr/bin/kronika", "version"])
        self.assertEqual(declared_version(), done.stdout.split()[1])
        self.assertRegex(done.stderr, r"calling init: \S+/lib/kronika/librocksdb")
        self.assertIn("kronika", (tree / "usr/share/bash-completion/completions/kronika").read_text())

    def test_each_image_loads_from_its_archive_and_serves_a_record(self):
        for architecture, machine in (("amd64", "x86_64"), ("arm64", "aarch64")):
            with self.subTest(architecture=architecture):
                container = self.call("buildah", "from", "--quiet", f"docker-archive:{self.file(f'*-image-{architecture}.tar')}")
                self.assertEqual(architecture, json.loads(self.call("buildah", "inspect", container))["OCIv1"]["architecture"])
                self.assertEqual(machine, self.call("buildah", "run", "--env", "QEMU_CPU=neoverse-n1", container, "bash", "-ec",
                                                    FIRST_RECORD))


if __name__ == "__main__":
    results.main()
