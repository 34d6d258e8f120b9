"""The .deb and the tarball of deploy/package.sh.

Short form: both are unpacked here, and run on their own libraries. Long form, as root: docs/start/install.md is followed on booted base
systems of Debian 12 and 13 that have no compiler, under the real service unit.
"""

import ctypes
import os
import re
import resource
import shutil
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import bounds
import clients
import manual
import ports
import results
import system
from cluster import BINARY, LONG_FORM, Kronika, declared_version
from process import ROOT, Process, run, wait_for

GLIBC = {"libc", "libm", "libdl", "librt", "libpthread", "libresolv"}
DEPENDED_ON = {"libssl", "libcrypto", "libz"}
FIRST_RECORD_WITHIN_S = 5
NOBODY = 65534


def foreign_libraries(prefix):
    """What the program below `prefix` loads from elsewhere."""
    found = re.findall(r"(\S+)\.so\S* => (\S+)", run(["ldd", prefix / "bin" / "kronika"]).stdout)
    return {name for name, path in found if not Path(path).resolve().is_relative_to(prefix.resolve())}


def wait_until_ready(dev):
    wait_for(lambda: re.search("^ready", dev.output(), re.MULTILINE) or not dev.running(), 60, "kronika dev is ready")
    assert dev.running(), dev.output()


@clients.needs("dpkg-deb", "cmake")
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        out = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kronika-test-"))
        cls.deb, cls.tarball = run([ROOT / "deploy" / "package.sh", "--from", BINARY.parent, "--out", out], 300).stdout.splitlines()

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))

    @unittest.skipUnless(LONG_FORM, "half a minute of load: only in the long form")
    def test_the_training_runs_its_loads_and_misses_the_counts_of_an_ordinary_program(self):
        done = run([sys.executable, ROOT / "deploy" / "package" / "train.py"], 300, check=False)
        self.assertIn("no broker wrote counts", done.stderr)
        self.assertEqual(1, done.returncode)

    @clients.needs("kcat")
    def test_the_tarball_needs_only_glibc_and_runs_from_any_folder(self):
        run(["tar", "-C", self.folder, "-xzf", self.tarball])
        (unpacked,) = self.folder.iterdir()
        self.assertLessEqual(foreign_libraries(unpacked), GLIBC)
        libraries = unpacked / "lib" / "kronika"
        self.assertLessEqual({"libgssapi_krb5.so.2", "libzookeeper_st.so.2"}, {each.name for each in libraries.iterdir()})
        behind_curl = re.findall(r"((\S+)\.so\S*) => ", run(["ldd", libraries / "libcurl.so.4"]).stdout)
        self.assertLessEqual({name for file, name in behind_curl if not (libraries / file).exists()}, GLIBC)
        link = self.folder / "kronika"
        link.symlink_to(unpacked.rename(self.folder / "another place") / "bin" / "kronika")
        port = ports.free_port()
        dev = self.enterContext(Process([link, "dev", "--dir", self.folder / "data", "--registry-port", "off",
                                         "--port", port, "--peer-port", ports.free_port(),
                                         "--admin-port", ports.free_port()], self.folder / "log"))
        wait_until_ready(dev)
        self.assertIn("another place/lib/kronika/librocksdb", Path(f"/proc/{dev.pid}/maps").read_text())
        clients.kcat(f"127.0.0.1:{port}", "-P", "-t", "first", stdin="hello\n")
        self.assertEqual("hello\n", clients.kcat(f"127.0.0.1:{port}", "-C", "-t", "first", "-c", "1"))

    def test_program_packages_and_release_notes_have_the_declared_version(self):
        version = declared_version()
        self.assertEqual(version, run([BINARY, "version"]).stdout.split()[1])
        packaged = run(["dpkg-deb", "--field", self.deb, "Version"]).stdout.strip()
        self.assertEqual(version, packaged.partition("+git")[0])
        self.assertEqual(f"kronika-{packaged}", Path(self.tarball).name.partition("-linux-")[0])
        self.assertIn(f"\n| {version} | `kronika {version}` |", manual.path("cluster.md").read_text())
        self.assertEqual(version, re.search(r"(?m)^## (.+)", (ROOT / "CHANGELOG.md").read_text())[1])

    def test_the_deb_has_its_libraries_and_a_valid_node_file(self):
        run(["dpkg-deb", "--extract", self.deb, self.folder])
        self.assertLessEqual(foreign_libraries(self.folder / "usr"), GLIBC | DEPENDED_ON)
        run([self.folder / "usr/bin/kronika", "config", "check", self.folder / "etc/kronika/kronika.yaml"])
        self.assertIn("kronika", (self.folder / "usr/share/bash-completion/completions/kronika").read_text())
        self.assertTrue(list(self.folder.glob("usr/share/doc/kronika/licences/librocksdb*")))

    def test_a_crash_of_the_packaged_broker_prints_files_and_lines(self):
        run(["dpkg-deb", "--extract", self.deb, self.folder])
        program, node_file, founding = self.folder / "usr/bin/kronika", self.folder / "kronika.yaml", self.folder / "founding"
        peer, admin, listener = (f"127.0.0.1:{ports.free_port()}" for _ in range(3))
        node_file.write_text(f"node_id: 1\ndata_dir: {self.folder}/data\npeer_listener: {peer}\nadmin_listener: {admin}\n"
                             f"listeners: PLAINTEXT://{listener}\nshards: 0\n")
        founding.write_text(run([program, "format", "--brokers", f"1@{peer}"]).stdout)
        founding.chmod(0o600)
        run([program, "format", "--config", node_file, "--from", founding])
        broker = self.enterContext(Process([program, "start", "--config", node_file], self.folder / "log"))
        wait_for(lambda: listener in broker.output(), 60, "the broker listens")
        resource.prlimit(broker.pid, resource.RLIMIT_CORE, (0, 0))
        ctypes.CDLL(None).tgkill(broker.pid, broker.pid, signal.SIGSEGV)  # kill() may strike another thread than the main one
        self.assertEqual(-signal.SIGSEGV, broker.wait(30))
        trace = broker.output().partition("fatal signal SIGSEGV")[2]
        self.assertRegex(trace, r"(?s)kronika::.* at \S*cmd/daemon/\w+\.cc:[1-9].* at \S*cmd/kronika/main\.cc:[1-9]")

    @clients.needs("man")
    def test_the_man_pages_have_every_command_and_option_of_the_help(self):
        def complete(*words):
            return [line.split("\t")[0] for line in run([BINARY, "__complete", *words]).stdout.splitlines()]

        def page(name):
            shown = run(["env", "MANWIDTH=1000", "LC_ALL=C.UTF-8", "man", "--warnings", "-M", self.folder / "usr/share/man", name])
            self.assertEqual("", shown.stderr, name)
            return shown.stdout

        run(["dpkg-deb", "--extract", self.deb, self.folder])
        self.assertIn("/share/man/man1/kronika-topic.1\n", run(["tar", "-tzf", self.tarball]).stdout)
        index = page("kronika")
        for noun in (word for word in complete("") if not word.startswith("-")):
            self.assertIn(f"kronika-{noun}(1)", index)
            text, usage = page(f"kronika-{noun}"), run([BINARY, noun, "--help"]).stdout
            for words in [(noun, verb) for verb in complete(noun, "")] if "SUBCOMMAND" in usage else [(noun,)]:
                usage = run([BINARY, *words, "--help"]).stdout
                for expected in (" ".join(words), usage.splitlines()[0], *set(re.findall(r"--[a-z][a-z-]*", usage)) - {"--help"}):
                    self.assertIn(expected, text, words)

    @clients.needs("systemd-analyze")
    def test_the_unit_is_hardened(self):
        told = run(["systemd-analyze", "security", "--offline=true", ROOT / "deploy/package/kronika.service"]).stdout
        self.assertLessEqual(float(re.search(r"exposure level for \S+ ([\d.]+)", told)[1]), 2.0)

    @unittest.skipUnless(os.geteuid() == 0, "only root can write as another user")
    def test_the_files_of_a_data_directory_belong_to_its_owner(self):
        data, node_file, founding = self.folder / "data", self.folder / "kronika.yaml", self.folder / "founding"
        self.folder.chmod(0o755)
        data.mkdir()
        os.chown(data, NOBODY, NOBODY)
        node_file.write_text(f"node_id: 1\ndata_dir: {data}\n")
        founding.write_text(run([BINARY, "format", "--brokers", "1@127.0.0.1:9192"]).stdout)
        founding.chmod(0o600)
        run([BINARY, "format", "--config", node_file, "--from", founding])
        self.assertEqual({(NOBODY, NOBODY)}, {(file.stat().st_uid, file.stat().st_gid) for file in data.iterdir()})

        # A partition that root restored keeps the broker from starting, with the cure.
        (data / "topics" / "restored-0").mkdir(parents=True)
        os.chown(data / "topics", NOBODY, NOBODY)
        as_owner = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", shutil.copy(BINARY, self.folder)]
        addresses = [f"--set={key}127.0.0.1:{ports.free_port()}" for key in ("listeners=PLAINTEXT://", "peer_listener=", "admin_listener=")]
        refused = run([*as_owner, "start", "--config", node_file, *addresses], check=False)
        self.assertEqual(1, refused.returncode, refused.stderr)
        self.assertRegex(refused.stderr, f"topics/restored-0.*chown -R {NOBODY} {data}")

    def test_each_section_of_the_page_is_followed(self):
        """tests/chaos/test_hosts.py follows "Three hosts"."""
        self.assertEqual(["The Debian package", "The tarball", "Three hosts", "A single broker", "Removal"], manual.headings("install.md"))

    @bounds.three_tries
    def test_debian_12(self):
        self.follow_the_page("bookworm")

    @bounds.three_tries
    def test_debian_13(self):
        self.follow_the_page("trixie")

    def follow_the_page(self, suite):
        if reason := system.missing() if LONG_FORM else "in the long form":
            self.skipTest(reason)
        machine = self.enterContext(system.System(suite, self.folder))
        machine.wait_until_booted()
        for file in (self.deb, self.tarball):
            shutil.copy(file, machine.root / "srv")
        self.assertEqual("", machine.type("command -v cc gcc g++ clang || true"))
        self.assertRegex(machine.type(*manual.under("install.md", "The tarball")), r"^kronika \d")
        machine.type(*manual.under("install.md", "The Debian package"))
        self.assertEqual("inactive\ndisabled\n", machine.type("systemctl is-active kronika || systemctl is-enabled kronika || true"))
        seconds = self.first_record(machine)
        self.serve(machine)
        machine.type(*manual.under("install.md", "Removal"))
        self.assertEqual("inactive\n", machine.type("systemctl is-active kronika || true"))
        self.assertFalse((machine.root / "usr/lib/kronika").exists())
        self.assertTrue((machine.root / "var/lib/kronika/topics/kept-0").exists())
        print(f"{suite}: kcat read its first record {seconds:.1f} s after `kronika dev --nodes 3`", flush=True)
        bounds.within(FIRST_RECORD_WITHIN_S, seconds, "the first record")

    def first_record(self, machine):
        """The seconds from a plain user's `kronika dev` until kcat has read a record."""
        begin = time.monotonic()
        script = f"cd /var/tmp; exec setpriv --reuid {NOBODY} --regid {NOBODY} --clear-groups kronika dev --nodes 3"
        with Process(machine.command(script), self.folder / "dev.log") as dev:
            wait_until_ready(dev)
            read = machine.type("echo hello | kcat -b 127.0.0.1:9092 -P -t first; kcat -b 127.0.0.1:9092 -C -t first -c 1")
            seconds = time.monotonic() - begin
        self.assertEqual("hello\n", read)
        wait_for(lambda: not machine.type("grep -sx kronika /proc/*/comm || true"), 60, "no broker is left", 0.2)
        return seconds

    def serve(self, machine):
        """The service keeps a record through an upgrade of the package, a crash, and the rotation of its log."""
        def pid():
            return int(machine.type("systemctl show --value -p MainPID kronika"))

        self.assertRegex(machine.type(*manual.under("install.md", "A single broker")), "(?m)^ok$")
        machine.type("kronika topic create kept; echo hello | kcat -b 127.0.0.1:9092 -P -t kept")
        first = pid()
        self.assertEqual("kronika\n", machine.type(f"stat -c %U /proc/{first}"))
        machine.type("sed -i 's/^# log_file/log_file/' /etc/kronika/kronika.yaml; dpkg -i kronika_*.deb")
        self.assertEqual(first, pid())
        machine.type(f"kill -KILL {first}")
        log = machine.root / "var/log/kronika/kronika.log"
        wait_for(lambda: log.exists() and "listening for clients" in log.read_text(), 60, "systemd restarts the broker")
        self.assertEqual("hello\n", machine.type("kronika topic consume kept"))
        if (machine.root / "usr/sbin/logrotate").exists():
            machine.type("logrotate --force /etc/logrotate.d/kronika")
            wait_for(lambda: log.exists() and log.with_suffix(".log.1").exists(), 30, "the broker opens its log again")


if __name__ == "__main__":
    results.main()
