"""How a broker recognises its further data directories. Plain directories stand for disks, and a rename for a mount."""

import fcntl
import json
import os
import shutil
import signal
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, SMALL_JOURNAL, Kronika
from process import Process, run, wait_for

RECORDS = sorted(f"record-{i}" for i in range(60))


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class DataDirs(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Kronika(1, SMALL_JOURNAL | {"disk_reserve_bytes": "8MiB"}, self.folder)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.a, self.b, self.c = (self.folder / name for name in "abc")

    def start_with(self, *dirs):
        self.cluster.stop()
        self.cluster.configure(0, data_dirs=",".join(map(str, dirs)))
        self.cluster.restart(0)

    def fill(self):
        """Leaves a stopped broker with records in `a` and `b`."""
        self.start_with(self.a, self.b)
        self.cluster.start()
        self.cluster.command("topic", "create", "kept", "-p", "6", "-r", "1")
        self.cluster.command("topic", "produce", "kept", "--key-separator", ":", stdin="".join(f"{each}:{each}\n" for each in RECORDS))
        self.cluster.stop()
        for path in (self.a, self.b):
            self.assertTrue(list(path.glob("topics/kept-*/*.log")), path)

    def expect(self, online=(), offline=()):
        wanted = {f'kronika_data_dir_online{{path="{path}"}} {int(path in online)}' for path in (*online, *offline)}

        def reported():
            return self.cluster.ready(0) and wanted <= set(self.metrics().splitlines())
        wait_for(reported, 60, f"the metrics have {wanted}")

    def metrics(self):
        try:
            return self.cluster.get(0, "/metrics")
        except OSError:
            return ""  # it restarts

    def expect_all_records(self, *online):
        self.expect(online)
        self.assertEqual(RECORDS, sorted(self.cluster.command("topic", "consume", "kept").stdout.split()))

    def kronika(self, *words, config=None):
        return run([BINARY, *words, "--config", config or self.cluster.config(0)], 30, check=False)

    def assert_not_added(self, path, cause):
        done = self.kronika("format", "--add-data-dir", path)
        self.assertEqual(1, done.returncode)
        self.assertIn(cause, done.stderr)

    def test_a_mount_point_stays_empty_and_the_disk_is_taken_back(self):
        self.fill()
        self.a.rename(self.c)
        self.a.mkdir()
        self.assertIn(f"{self.a} is offline: its disk is not mounted", self.kronika("config", "check").stderr)
        self.cluster.restart(0)
        self.expect([self.b], [self.a])
        self.assertEqual([], list(self.a.iterdir()))
        pid = self.cluster.pid(0)
        self.c.rename(self.a)
        self.expect_all_records(self.a, self.b)
        self.assertEqual(pid, self.cluster.pid(0))

    def test_disks_are_recognised_at_other_paths(self):
        self.fill()
        self.a.rename(self.c)
        self.b.rename(self.a)
        self.c.rename(self.b)
        self.cluster.start()
        self.expect_all_records(self.a, self.b)
        self.cluster.stop()
        self.b.rename(self.c)
        self.start_with(self.c, self.a)
        self.expect_all_records(self.a, self.c)
        self.assertIn(f"data directory {self.b} is now at {self.c}", self.cluster.log(0))
        self.cluster.stop()
        name = next(self.c.glob("topics/kept-*")).name
        for words in ([self.cluster.data(0) / "topics" / name], [self.c / "topics" / name, "--data-dir", self.cluster.data(0)]):
            self.assertIn("record-", run([BINARY, "dump", "log", "--records", *words]).stdout)
        partial = run([BINARY, "dump", "log", "--records", self.c / "topics" / name], check=False)
        self.assertEqual((1, True, True), (partial.returncode, "record-" in partial.stdout, "--data-dir" in partial.stderr))

    def test_copies_are_offline(self):
        self.fill()
        stale, current = shutil.copytree(self.a, self.folder / "stale"), self.folder / "current"
        self.cluster.start()
        self.cluster.stop()
        self.a.rename(current)
        stale.rename(self.a)
        shutil.copytree(self.b, self.c)
        self.start_with(self.a, self.b, self.c)
        self.expect(offline=[self.a, self.b, self.c])
        self.assertIn(f"{self.a} is offline: it is a stale copy", self.cluster.log(0))
        self.assertIn(f"{self.b} is offline: {self.c} holds the same data directory", self.cluster.log(0))
        self.assert_not_added(self.a, "stale copy")
        self.c.rename(self.folder / "copy")
        self.a.rename(stale)
        current.rename(self.a)
        self.expect_all_records(self.a, self.b)

    def test_the_data_of_others_is_left_alone(self):
        other = Kronika(1, SMALL_JOURNAL | {"data_dirs": self.a}, self.folder / "other")
        self.addCleanup(other.stop)
        other.start()
        other.stop()
        (self.b / "topics/orders-0").mkdir(parents=True)
        self.c.mkdir()
        (self.c / "meta.properties").touch()

        def files():
            return {path: path.stat().st_mtime_ns for root in (self.a, self.b, self.c) for path in root.rglob("*")}
        before = files()
        self.start_with(self.a, self.b, self.c)
        self.expect(offline=[self.a, self.b, self.c])
        for path, cause in ((self.a, "another cluster"), (self.b, "unknown origin"), (self.c, "Apache Kafka's data")):
            self.assertRegex(self.cluster.log(0), f"{path} is offline: .*{cause}")
            self.assert_not_added(path, cause)
        self.assertEqual(before, files())
        self.assert_not_added(self.folder / "unlisted", "add it to data_dirs")

    def test_no_cluster_is_created_beside_the_directories_of_an_earlier_one(self):
        self.start_with(self.a)
        self.expect([self.a])
        self.cluster.stop()
        first, founding = self.cluster.data(0), next(self.folder.rglob("founding"))
        for further, cause in ((first, "it has a broker's identity"), (self.a, "it is a further data directory of broker 1")):
            self.cluster.configure(0, data_dir=self.c, data_dirs=further)
            for words in (["start", "--bootstrap"], ["format", "--from", founding]):
                done = self.kronika(*words)
                self.assertEqual(1, done.returncode)
                self.assertRegex(done.stderr, f"{further}.*{cause}|{cause}.*{further}")
                self.assertFalse(self.c.exists())

    def test_a_directory_has_one_name(self):
        first = self.cluster.data(0)
        self.cluster.configure(0, data_dir=f"{first}/")
        self.start_with(f"{self.a}/")
        self.expect([first, self.a])

        def cordoned():
            listed = json.loads(self.cluster.command("broker", "dirs", "--format", "json").stdout)
            return [each["path"] for each in listed if each["cordoned"]]
        for spelling, path in ((f"{first}/", first), (f"{self.a}/.", self.a)):
            self.cluster.command("config", "set", "--broker", "1", f"cordoned.log.dirs={spelling}")
            wait_for(lambda path=path: cordoned() == [str(path)], 20, f"{path} is cordoned")

    def test_a_link_to_another_data_directory_is_refused(self):
        self.cluster.stop()
        self.a.symlink_to(self.cluster.data(0))
        self.cluster.configure(0, data_dirs=self.a)
        for words in (["start"], ["config", "check"]):
            done = self.kronika(*words)
            self.assertIn("through a symbolic link", done.stderr)
            self.assertNotEqual(0, done.returncode)

    def test_a_disk_that_hangs_does_not_hold_up_the_start(self):
        self.fill()
        with (self.a / "owner").open() as stamp:
            fcntl.flock(stamp, fcntl.LOCK_EX)  # the broker waits for this lock as it would for the disk
            self.cluster.restart(0)
            self.expect([self.b], [self.a])
            self.assertIn("did not answer", self.cluster.log(0))
        self.expect_all_records(self.a, self.b)

    def test_a_new_disk_needs_the_explicit_step_and_sigterm_ends_the_restart(self):
        self.fill()
        shutil.rmtree(self.a)
        self.cluster.restart(0)
        self.expect([self.b], [self.a])
        self.assertFalse(self.a.exists())
        for _ in range(2):
            self.assertEqual(0, self.kronika("format", "--add-data-dir", self.a).returncode)
        wait_for(lambda: "restarting to use it" in self.cluster.log(0), 30, "the restart begins", 0.002)
        os.kill(self.cluster.pid(0), signal.SIGTERM)
        wait_for(lambda: self.cluster.exit_code(0) is not None, 30, "the broker ends")
        self.assertEqual(0, self.cluster.exit_code(0))
        self.cluster.restart(0)
        self.expect([self.a, self.b])

    def test_log_dirs_of_an_earlier_release_need_the_explicit_step(self):
        self.cluster.stop()
        (self.cluster.data(0) / "data-dirs").unlink()  # earlier releases do not write it
        self.cluster.configure(0, data_dir=None)
        keys = [line.split(": ", 1) for line in self.cluster.config(0).read_text().splitlines() if not line.startswith("#")]
        config = self.folder / "server.properties"

        def start(*dirs):
            config.write_text("".join(f"kronika.{key}={value}\n" for key, value in keys)
                              + f"log.dirs={','.join(map(str, (self.cluster.data(0), *dirs)))}\n")
            return Process([BINARY, "start", "--config", config], self.folder / "broker.log")
        with start(self.a):
            self.expect()
        with start(self.a, self.b):
            self.expect([self.b])
            self.assertFalse(self.a.exists())
            self.assertIn(f"--add-data-dir {self.a}", self.kronika("config", "check", config=config).stderr)
            self.assertEqual(0, self.kronika("format", "--add-data-dir", self.a, config=config).returncode)
            self.expect([self.a, self.b])
            self.assertIn(f"{self.a},{self.b}", self.cluster.command("config", "list", "--broker", "1", "--all").stdout)


if __name__ == "__main__":
    results.main()
