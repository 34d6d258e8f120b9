"""A journal in journal_dir: it can be moved, mistakes are refused, and correcting them loses nothing (decision 0065)."""

import contextlib
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, SMALL_JOURNAL, Kronika
from process import run, wait_for


@contextlib.contextmanager
def replaced(path, other):
    """Puts `other` in the place of `path` for a while."""
    kept = path.rename(path.with_name("kept"))
    other.rename(path)
    yield
    path.rename(other)
    kept.rename(path)


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class JournalDir(unittest.TestCase):
    def begin(self, brokers, in_journal_dir=True):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Kronika(brokers, SMALL_JOURNAL, self.folder)
        self.addCleanup(self.cluster.stop)
        self.cluster.found()
        self.data, self.device, self.records = self.cluster.data(0), self.folder / "device", []
        (self.device / "lost+found").mkdir(parents=True)
        self.cluster.configure(0, journal_dir=self.device if in_journal_dir else None)
        self.cluster.start()
        self.cluster.command("topic", "create", "kept", "-p", "1", "-r", str(brokers), "--config", f"min.insync.replicas={brokers}")
        self.produce()

    def produce(self):
        self.records.append(f"record-{len(self.records)}")
        self.cluster.command("topic", "produce", "kept", stdin=self.records[-1] + "\n")

    def restart_and_check(self):
        self.cluster.start()
        self.produce()
        self.assertEqual(self.records, self.cluster.command("topic", "consume", "kept").stdout.split())

    def copy(self, path, name):
        shutil.rmtree(self.folder / name, ignore_errors=True)
        return shutil.copytree(path, self.folder / name)

    def kronika(self, *words):
        return run([BINARY, *words, "--config", self.cluster.config(0)], 30, check=False)

    def assert_fails(self, pattern, *words):
        done = self.kronika(*words)
        self.assertRegex(done.stderr, pattern)
        self.assertEqual(1, done.returncode)

    def assert_refused(self, pattern, *words):
        """The start fails, and creates and changes no file."""
        def files():
            return {path: path.name == "lock" or path.stat().st_mtime_ns for root in (self.data, self.device) for path in root.rglob("*")}
        before = files()
        self.assert_fails(pattern, "start", *words)
        self.assertEqual(before, files())

    def produce_until_noted(self):
        progress = self.data / "journal_progress"
        wait_for(progress.exists, 10, "the broker notes its progress")
        for _ in range(2):  # the first new note may be of an earlier write
            noted = progress.read_text()
            self.produce()
            wait_for(lambda noted=noted: progress.read_text() != noted, 10, "the progress is noted")

    def kill_after_a_copy_of_the_journal(self):
        """Returns a copy that lacks acknowledged records, but no start and no checkpoint."""
        def attempt():
            checkpoints = self.cluster.metric(0, "kronika_checkpoints_total")
            self.cluster.pause(0)
            self.copy(self.device, "recent")
            self.cluster.resume(0)
            self.produce_until_noted()
            return checkpoints == self.cluster.metric(0, "kronika_checkpoints_total")
        wait_for(attempt, 60, "records are written between two checkpoints")
        self.cluster.kill(0)
        return self.folder / "recent"

    def test_a_single_broker_refuses_mistakes_and_loses_nothing(self):
        self.begin(1)
        self.cluster.kill(0)
        old_data, old_journal = self.copy(self.data, "old-data"), self.copy(self.device, "old-journal")
        self.restart_and_check()
        self.assert_fails("in use by process.*a journal_dir of its own", "start", "--set", f"data_dir={old_data}")
        recent = self.kill_after_a_copy_of_the_journal()

        new = ["format", "--from", self.cluster.dir / "founding", "--set", f"data_dir={self.folder / 'new'}"]
        for purpose in ([], ["--replace", "1"]):
            self.assert_fails("does not belong.*aside", *new, *purpose)
        self.assertFalse((self.folder / "new").exists())
        foreign, empty = self.folder / "foreign", self.folder / "empty"
        self.assertEqual(0, self.kronika(*new, "--set", f"journal_dir={foreign}").returncode)
        empty.mkdir()
        for path, other, pattern in ((self.device, empty, "journal is missing.*fstab"), (self.device, foreign, "does not belong"),
                                     (self.device, old_journal, "journal is older"), (self.data, old_data, "older than this journal")):
            with replaced(path, other):
                self.assert_refused(pattern + ".*--replace 1")
        self.assert_refused("missing.*The last journal_dir was .*device", "--set", f"journal_dir={self.device / 'typo'}")
        with replaced(self.device, recent):
            self.assert_fails("journal (of shard \\d+ )?is older.*had reached write", "start")
        self.assertIn(".wal", run([BINARY, "dump", "journal", self.data / "journal"]).stdout)
        self.assertIn(self.records[-1], run([BINARY, "dump", "log", self.data / "topics" / "kept-0", "--records"]).stdout)

        self.cluster.configure(0, journal_dir=None)
        self.assert_refused("journal_dir is not set")
        self.cluster.configure(0, journal_dir=self.device)
        self.restart_and_check()

    def test_the_journal_moves_back_and_forth(self):
        self.begin(1)
        self.cluster.kill(0)
        inner, outer = self.data / "journal", self.device / "journal"
        inner.unlink()
        shutil.copytree(outer, inner)
        self.assert_refused("both in")
        shutil.rmtree(outer)
        (inner / "owner").unlink()
        self.assert_refused("the journal is still in")
        self.cluster.configure(0, journal_dir=None)
        self.restart_and_check()
        self.cluster.kill(0)
        inner.rename(outer)
        self.cluster.configure(0, journal_dir=self.device)
        self.restart_and_check()
        self.assertTrue(inner.is_file(), "an older release must not be able to create a journal here")

    def test_an_outdated_copy_is_refused_when_the_journal_first_moves(self):
        self.begin(1, in_journal_dir=False)
        self.cluster.kill(0)
        inner, outer = self.data / "journal", self.device / "journal"
        outdated = self.copy(inner, "outdated")
        self.cluster.start()
        self.produce_until_noted()
        self.cluster.kill(0)
        inner.rename(outer)
        self.cluster.configure(0, journal_dir=self.device)
        with replaced(outer, outdated):
            self.assert_fails("journal (of shard \\d+ )?is older.*had reached write", "start")
        self.restart_and_check()

    def test_peers_reject_a_stale_journal_that_the_broker_cannot_notice(self):
        self.begin(3)
        recent = self.kill_after_a_copy_of_the_journal()
        (self.data / "journal_progress").unlink()  # as a power loss may
        with replaced(self.device, recent):
            self.cluster.restart(0, check=False)
            wait_for(lambda: "had acknowledged writes up to" in self.cluster.log(0), 20, "its peers reject it")
            self.assertFalse(self.cluster.ready(0))
            self.cluster.kill(0)


if __name__ == "__main__":
    results.main()
