"""Who may upload to and delete from a real store (safety rule S5). The alerts are in tests/chaos/test_alerts.py."""

import json
import shutil
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import object_stores
import results
from cluster import BINARY, SMALL_JOURNAL, Kronika, repeats
from process import run, wait_for

PERIODS = "{kronika.storage.interval.ms: 100, kronika.storage.delete.grace.ms: 500}"
SEVERAL_GRACES = 2  # seconds


def storage(cluster, *words, broker=0, check=True):
    return run([BINARY, "storage", *words, "--admin", f"127.0.0.1:{cluster.admin_port(broker)}"], check=check)


def status(cluster):
    return json.loads(storage(cluster, "status", "--format", "json").stdout)


def await_rights(cluster, *expected):
    """Of each broker: "nothing", "upload" or "delete"."""
    def rights():
        return tuple("delete" if each["may_delete"] else "upload" if each["may_upload"] else "nothing"
                     for each in status(cluster)["brokers"])
    wait_for(lambda: cluster.ready(0) and rights() == expected, 60, f"the brokers may: {expected}")


def describe(cluster):
    return json.loads(cluster.command("topic", "describe", "orders", "--format", "json").stdout)


@object_stores.needed
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class Owner(unittest.TestCase):
    def setUp(self):
        self.store = self.enterContext(object_stores.Garage())

    def new_cluster(self, brokers):
        settings = SMALL_JOURNAL | self.store.settings() | {"broker_defaults": PERIODS}
        cluster = Kronika(brokers, settings, self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        cluster.found()
        self.addCleanup(cluster.stop)
        return cluster

    def start_with_a_tiered_topic(self, brokers):
        cluster = self.new_cluster(brokers)
        cluster.start()
        cluster.command("topic", "create", "orders", "-c", "remote.storage.enable=true", "-c", "kronika.remote.upload.interval.ms=100")
        cluster.command("topic", "produce", "orders", stdin="first\n")
        wait_for(lambda: describe(cluster)["remote_bytes"], 60, "the record is uploaded")
        return cluster

    def extents(self):
        return {key for key in self.store.list() if "/topics/" in key}

    def test_a_started_copy_stops_all_deleting_until_a_claim(self):
        original, copy = self.start_with_a_tiered_topic(1), self.new_cluster(1)
        original.stop()
        shutil.rmtree(copy.data(0))
        shutil.copytree(original.data(0), copy.data(0))
        original.start()
        await_rights(original, "delete")
        uploaded = self.extents()
        copy.start()
        copy.command("topic", "produce", "orders", stdin="only in the copy\n")
        wait_for(lambda: original.metric(0, "kronika_storage_disputed"), 60, "the original learns of the copy")
        for cluster, right in ((copy, "nothing"), (original, "upload")):
            await_rights(cluster, right)
            cluster.command("topic", "delete", "--now", "orders")
        self.assertIn("nothing was claimed", storage(original, "claim", check=False).stderr)
        time.sleep(SEVERAL_GRACES)
        self.assertEqual(uploaded, self.extents())
        self.assertRegex(storage(original, "status").stdout, r"(?s)a copy of this cluster was started.*to be emptied: 1\n")
        storage(original, "claim", "--yes")
        wait_for(lambda: not status(original)["released"], 60, "the deleted topic's folder is forgotten")
        self.assertEqual(set(), self.extents())
        await_rights(copy, "nothing")

    @repeats("BucketOwnerTest")
    def test_a_broker_with_another_bucket_or_none(self):
        cluster = self.start_with_a_tiered_topic(3)
        await_rights(cluster, "delete", "delete", "delete")
        odd = 1 if cluster.status(0)["controller"] == 3 else 2
        for keys, logged, refused in ((self.store.settings("other"), "differs between brokers", "compare"),
                                      (dict.fromkeys(self.store.settings()), "no storage_url", "no storage_url")):
            cluster.kill(odd)
            cluster.configure(odd, **keys)
            cluster.restart(odd)
            wait_for(lambda text=logged: text in cluster.log(odd) and cluster.ready(odd), 60, "its log says what is wrong")
            await_rights(cluster, *("nothing" if broker == odd else "delete" for broker in range(3)))
            self.assertEqual(1, cluster.metric(odd, "kronika_storage_unreached"))
            self.assertIn(refused, storage(cluster, "claim", "--yes", "--without-marks", broker=odd, check=False).stderr)
        self.assertEqual({}, self.store.list("other"))
        storage(cluster, "claim", "--yes", broker=3 - odd)
        cluster.command("topic", "delete", "--now", "orders")
        wait_for(lambda: not self.extents(), 60, "the deleted topic's folder is empty")

    @repeats("BucketOwnerTest")
    def test_a_mistyped_prefix_is_not_claimed(self):
        cluster = self.start_with_a_tiered_topic(1)
        cluster.stop()
        cluster.configure(0, **self.store.settings("tset"))
        cluster.start()
        self.assertIn("--without-marks", storage(cluster, "claim", "--yes", check=False).stderr)
        self.assertEqual({}, self.store.list("tset"))
        wait_for(lambda: "not in this place" in storage(cluster, "status").stdout, 60, "the status says why")
        storage(cluster, "claim", "--yes", "--without-marks")
        await_rights(cluster, "delete")

    def test_a_survey_follows_a_claim_at_once(self):
        cluster = self.new_cluster(1)
        cluster.configure(0, broker_defaults="{kronika.storage.interval.ms: 600000}")
        cluster.start()

        def surveys():
            return sum("/surveys/" in key for key in self.store.list())
        wait_for(lambda: surveys() == 1, 60, "the first survey is uploaded")
        storage(cluster, "claim", "--yes")
        wait_for(lambda: surveys() == 2, 60, "another one follows")

    @repeats("BucketOwnerTest")
    def test_an_outage_shows_and_heals_by_itself(self):
        cluster = self.start_with_a_tiered_topic(1)
        self.store.stop()
        cluster.command("topic", "produce", "orders", stdin="waits\n")
        await_rights(cluster, "nothing")
        self.assertEqual(1, cluster.metric(0, "kronika_storage_unreached"))
        wait_for(lambda: status(cluster)["brokers"][0]["upload_lag_ms"] > 0, 60, "the upload is late")
        self.assertGreater(describe(cluster)["partitions"][0]["pending_bytes"], 0)
        self.store.start()
        await_rights(cluster, "delete")
        wait_for(lambda: describe(cluster)["partitions"][0]["pending_bytes"] == 0, 60, "the record is uploaded")
        view = f"http://127.0.0.1:{cluster.admin_port(0)}/console/api/partitions"
        (shown,) = json.loads(run(["curl", "-sS", "-H", "X-Kronika-Console: 1", "-d", "topic=orders", view]).stdout)["partitions"]
        self.assertEqual(describe(cluster)["remote_bytes"], int(shown["remote_bytes"]))


if __name__ == "__main__":
    results.main()
