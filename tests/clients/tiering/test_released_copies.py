"""A backup and a bucket that an earlier release has written restore whole. released_copies.py makes the samples."""

import json
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import object_stores
import released_copies
import results
from cluster import PEER_IS_KAFKA, Kronika


@unittest.skipIf(PEER_IS_KAFKA or Kronika.missing(), "a restore needs Kronika")
@object_stores.needed
@clients.needs("kcat")
@clients.needs_kafka_python()
class ReleasedCopies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = cls.enterClassContext(object_stores.Garage())

    def restore(self, release):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        with tarfile.open(released_copies.SAMPLES / f"{release}-copies.tar.xz") as sample:
            sample.extractall(folder)
        for path in (folder / "bucket").rglob("*"):
            if path.is_file():
                self.store.put(f"{release}/{path.relative_to(folder / 'bucket')}", path.read_bytes())
        for source in (self.store.arguments(release), [folder / "backup"]):  # the bucket first, while it has only one cluster
            with self.subTest(source=source[0]):
                cluster = released_copies.new_cluster(self.store.settings(release), folder)
                self.addCleanup(cluster.stop)
                cluster.start()
                cluster.command("restore", *source)
                self.assertEqual(json.loads((folder / "state.json").read_text()), released_copies.read_state(cluster))

    def test_77366cf(self):
        self.restore("77366cf")

    def test_25f2306(self):
        self.restore("25f2306")


if __name__ == "__main__":
    results.main()
