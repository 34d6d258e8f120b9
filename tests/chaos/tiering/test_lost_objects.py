"""Safety rules G1 and S7 with a real store: a check names lost objects, replicas upload again what they have, and health names the rest."""

import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from cluster import BINARY, repeats
from process import run, wait_for
from tiered_cluster import LOCAL_START, TieredTest

UNHEALTHY = 10
VALUES = [f"{number:01000}" for number in range(4000)]


class LostObjects(TieredTest):
    PARTITIONS = 1

    def fill(self):
        topic = self.create_tiered("local.retention.bytes=-2")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-X", "batch.size=100000", stdin="\n".join(VALUES))
        self.await_uploads(topic)
        return topic

    def admin(self, *words):
        return run([BINARY, *words, "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"], check=False)

    def await_warning(self, text):
        wait_for(lambda: text in self.cluster.command("cluster", "health", check=False).stderr, 60, f"health says: {text}", 0.3)

    def read_from_the_bucket(self, topic):
        self.cluster.command("topic", "alter", topic, "-c", "local.retention.bytes=1")
        wait_for(lambda: self.offset(topic, 0, LOCAL_START) > len(VALUES) / 2, 60, "the first half has left the disk")
        self.assertTrue(clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q").split() == VALUES)

    def test_a_lost_object_is_uploaded_again_or_named(self):
        topic = self.fill()
        self.store.delete(sorted(self.extents())[1])
        found = self.admin("cluster", "check", topic)
        self.assertEqual((UNHEALTHY, self.BROKERS), (found.returncode, found.stdout.count("bucket is missing offsets")), found.stdout)
        self.read_from_the_bucket(topic)

        self.store.delete(min(self.extents()))
        self.admin("cluster", "check", topic)
        wait_for(lambda: f"{topic}-0: the bucket is missing offsets 0 to " in self.cluster.command("cluster", "health", check=False).stdout,
                 60, "health names the loss", 0.3)
        self.assertEqual(UNHEALTHY, self.cluster.command("cluster", "health", check=False).returncode)
        self.cluster.command("topic", "delete", "--now", topic)

    @repeats("LostObjects.AClaimComparesTheCatalogAndRefillsAnEmptiedBucket")
    def test_disks_that_are_put_back_keep_their_records_and_refill_the_bucket(self):
        topic = self.fill()
        self.cluster.stop()
        for broker in range(self.BROKERS):
            shutil.copytree(self.cluster.data(broker), self.folder / f"copy{broker}")
        self.cluster.start()
        self.delete_for_good(topic)
        self.cluster.stop()
        for broker in range(self.BROKERS):
            shutil.rmtree(self.cluster.data(broker))
            shutil.move(self.folder / f"copy{broker}", self.cluster.data(broker))
        self.cluster.start()
        self.cluster.command("topic", "alter", topic, "-c", "local.retention.bytes=1")
        self.await_warning("has paused retention")
        self.assertEqual(0, self.offset(topic, 0, LOCAL_START))
        self.admin("storage", "claim", "--yes").check_returncode()
        self.read_from_the_bucket(topic)


if __name__ == "__main__":
    results.main()
