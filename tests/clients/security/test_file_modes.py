"""Data directories and founding files are private under any umask, and existing ones become so at a start."""

import os
import stat
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import ports
import results
from cluster import BINARY, SMALL_JOURNAL, Kronika
from process import Process, run, wait_for


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class FileModes(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.addCleanup(os.umask, os.umask(0))
        self.roots = data, journal, further = [self.folder / name for name in ("data", "journal", "further")]
        self.port, self.peer, self.admin = (f"127.0.0.1:{ports.free_port()}" for _ in range(3))
        settings = SMALL_JOURNAL | {"node_id": 1, "data_dir": data, "journal_dir": journal, "data_dirs": further, "shards": 2,
                                    "listeners": f"PLAINTEXT://{self.port}", "peer_listener": self.peer, "admin_listener": self.admin}
        self.file = self.folder / "kronika.yaml"
        self.file.write_text("".join(f"{key}: {value}\n" for key, value in settings.items()))

    def redirect(self, *words):
        file = self.folder / words[0]
        run(["bash", "-c", '"${@:2}" >"$1"', "bash", file, BINARY, *words])
        self.assertEqual(0o600, mode(file))
        return file

    def start(self, name):
        broker = self.enterContext(Process([BINARY, "start", "--config", self.file], self.folder / name))
        wait_for(lambda: "listening for clients" in broker.output() or not broker.running(), 60, "the broker serves")
        self.assertTrue(broker.running(), broker.output())
        return broker

    def tree(self):
        return [path for root in self.roots if root.exists() for path in (root, *root.rglob("*"))]

    def open_paths(self):
        return [path for path in self.tree() if mode(path) & 0o027]

    def test_new_and_existing_directories_are_private(self):
        run([BINARY, "format", "--config", self.file, "--from", self.redirect("format", "--brokers", f"1@{self.peer}")])
        self.assertEqual([], self.open_paths())
        with self.start("first.log"):
            run([BINARY, "topic", "create", "orders", "-p", "4", "-b", self.port])
            self.redirect("cluster", "founding", "--admin", self.admin)
        self.assertEqual([], self.open_paths())

        for path in self.tree():
            if "topics" not in path.relative_to(self.folder).parent.parts:  # no release has left segments open
                path.chmod(0o777 if path.is_dir() else 0o666)
        data, journal, _ = self.roots
        data.chmod(0o2777)
        foreign, linked = journal / "notes", self.folder / "linked"
        for file in (foreign, linked):
            file.touch()
        (data / "link").symlink_to(linked)
        self.start("second.log").stop()
        self.assertCountEqual([data / "link", journal, foreign], self.open_paths(), "only what is not the broker's stays open")
        self.assertEqual(0o2750, mode(data))


if __name__ == "__main__":
    results.main()
