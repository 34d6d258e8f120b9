"""Who may upload to and delete from a real store (safety rule S5). The alerts are in tests/chaos/test_alerts.py."""

import contextlib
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

PERIODS = "{kronika.storage.interval.ms: 100, kronika.storage.delete.grace.ms: 500, log.retention.check.interval.ms: 200}"
LARGE = "x" * 600_000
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


def await_no_problem(cluster):
    wait_for(lambda: storage(cluster, "status", "--strict", check=False).returncode == 0, 60, "the status has no problem")


def restart_with(cluster, broker, keys):
    cluster.kill(broker)
    cluster.configure(broker, **keys)
    cluster.restart(broker)

    def misses_only_objects():
        report = cluster.command("cluster", "health", "--format", "json", check=False).stdout
        return report and all("bucket" in reason for reason in json.loads(report)["unhealthy_reasons"])
    wait_for(lambda: cluster.ready(broker) and misses_only_objects(), 60, "its replicas are in sync")


def only_in_bucket(cluster):
    return sum(each["bucket_only_offsets"] or 0 for each in status(cluster)["brokers"])


def push_off_the_disks(cluster):
    """Adds four records, and waits until the first of them is only in the bucket."""
    end = describe(cluster)["partitions"][0]["end_offset"]
    cluster.command("topic", "alter", "orders", "-c", "local.retention.bytes=1", "-c", f"segment.bytes={2**20}")
    cluster.command("topic", "produce", "orders", stdin=f"{LARGE}\n" * 4)
    wait_for(lambda: only_in_bucket(cluster) > end and not describe(cluster)["partitions"][0]["pending_bytes"], 60, "they leave the disk")


def describe(cluster):
    return json.loads(cluster.command("topic", "describe", "orders", "--format", "json").stdout)


@object_stores.needed
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class Owner(unittest.TestCase):
    def setUp(self):
        self.store = self.enterContext(object_stores.Garage())

    def new_cluster(self, brokers, periods=PERIODS):
        settings = SMALL_JOURNAL | self.store.settings() | {"broker_defaults": periods}
        cluster = Kronika(brokers, settings, self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        cluster.found()
        self.addCleanup(cluster.stop)
        return cluster

    def start_with_a_tiered_topic(self, brokers, periods=PERIODS):
        cluster = self.new_cluster(brokers, periods)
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
        self.assertRegex(storage(original, "status").stdout, r"(?s)a copy of this cluster was started.*to be removed: 1\n")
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
                                      (dict.fromkeys(self.store.settings()), "storage_url is not set", "storage_url is not set")):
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
        wait_for(lambda: "not found at this location" in storage(cluster, "status").stdout, 60, "the status says why")
        storage(cluster, "claim", "--yes", "--without-marks")
        await_rights(cluster, "delete")

    def test_a_check_notices_another_prefix_and_the_bucket_is_given_up(self):
        cluster = self.start_with_a_tiered_topic(1)
        check = [BINARY, "storage", "check", "--config", cluster.config(0)]
        self.assertRegex(run(check).stdout, "cluster +yes")
        cluster.configure(0, **self.store.settings("tset"))
        self.assertEqual(1, run(check, check=False).returncode)
        push_off_the_disks(cluster)
        await_no_problem(cluster)
        cluster.command("topic", "alter", "orders", "-c", "remote.log.copy.disable=true", "-c", "local.retention.ms=-2",
                        "-c", "local.retention.bytes=-2")
        cluster.stop()
        self.assertIn("storage_url is wrong unless", run(check).stderr)
        cluster.configure(0, **dict.fromkeys(self.store.settings()))
        cluster.start()
        count = wait_for(lambda: only_in_bucket(cluster), 60, "the partition has a leader")
        told = storage(cluster, "status", "--strict", check=False)
        self.assertEqual((10, 1), (told.returncode, cluster.metric(0, "kronika_storage_unreached")))
        self.assertIn(f"{count} records", told.stdout)
        off = ("topic", "alter", "orders", "-c", "remote.storage.enable=false", "-c", "remote.log.delete.on.disable=true")
        self.assertIn(f"deletes {count} records", cluster.command(*off, "--dry-run").stderr)
        tool = Path(self.enterContext(tempfile.TemporaryDirectory())) / "kafka-configs.sh"
        tool.symlink_to(Path(BINARY).resolve())
        told = run([tool, "--bootstrap-server", f"127.0.0.1:{cluster.port(0)}", "--alter", "--topic", "orders",
                    "--add-config", f"{off[4]},{off[6]}"])
        self.assertEqual("Completed updating config for topic orders.\n", told.stdout)
        self.assertIn(f"deletes {count} records", told.stderr)
        wait_for(lambda: describe(cluster)["partitions"][0]["log_start_offset"] == count, 60, "just so many are deleted")
        cluster.command("topic", "trim", "orders", "--before=5")
        await_no_problem(cluster)
        self.assertEqual(0, cluster.metric(0, "kronika_storage_unreached"))
        self.assertIn("needs a bucket", cluster.command("topic", "create", "new", "-c", "remote.storage.enable=true", check=False).stderr)

    @repeats("a bucket that is given up")
    def test_a_bucket_that_was_given_up_is_not_mentioned_again(self):
        cluster = self.start_with_a_tiered_topic(1, "{kronika.storage.interval.ms: 100}")
        cluster.command("topic", "delete", "--now", "orders")
        wait_for(lambda: "to be removed" in storage(cluster, "status").stdout, 60, "the folder is released")
        cluster.stop()
        cluster.configure(0, **dict.fromkeys(self.store.settings()))
        cluster.start()
        time.sleep(SEVERAL_GRACES)  # in which nothing may be logged
        self.assertNotIn("storage_url is not set", cluster.log(0))
        self.assertNotIn("to be removed", storage(cluster, "status", "--strict").stdout)
        cluster.command("cluster", "health", "--strict")

    @repeats("BucketOwnerTest")
    def test_a_move_to_another_bucket_leaves_no_hole(self):
        """As docs/reference/buckets.md says. With the long interval both buckets take uploads at once; with the short one they do not."""
        for interval in (100, 600_000):
            with self.subTest(interval=interval), object_stores.Garage() as target:
                self.move(target, PERIODS.replace("interval.ms: 100", f"interval.ms: {interval}"))

    def move(self, target, periods):
        def copy():
            for key in self.store.list():
                with contextlib.suppress(OSError):  # old marks are deleted meanwhile
                    target.put(key.replace(object_stores.PREFIX, "moved", 1), self.store.get(key))
        cluster = self.start_with_a_tiered_topic(3, periods)
        push_off_the_disks(cluster)
        copy()
        push_off_the_disks(cluster)
        for broker in range(3):
            restart_with(cluster, broker, target.settings("moved"))
            cluster.command("topic", "produce", "orders", stdin="meanwhile\n")
            self.assertEqual(broker < 2, "different storage_url" in storage(cluster, "status").stdout)
        copy()
        run([BINARY, "cluster", "check", "--admin", f"127.0.0.1:{cluster.admin_port(0)}"])
        await_no_problem(cluster)
        for key in self.store.list():
            self.store.delete(key)
        push_off_the_disks(cluster)
        read = cluster.command("topic", "consume", "orders").stdout.replace(LARGE, "large").split()
        self.assertEqual(["first", *["large"] * 8, *["meanwhile"] * 3, *["large"] * 4], read)
        cluster.stop()

    @repeats("the status of a broker without its bucket")
    def test_status_and_health_name_why_uploads_fail(self):
        cluster = self.start_with_a_tiered_topic(1, "{kronika.storage.interval.ms: 600000}")
        self.store.limit_objects(1)
        cluster.command("topic", "produce", "orders", stdin="waits\n")
        wait_for(lambda: not status(cluster)["brokers"][0]["uploads"], 60, "the status says that uploads fail")
        self.assertTrue(status(cluster)["brokers"][0]["may_upload"])
        told = storage(cluster, "status", "--strict", check=False)
        self.assertEqual(10, told.returncode)
        self.assertRegex(told.stdout, "problem: broker 1: uploads are failing.*quota")
        strict = ("cluster", "health", "--strict")
        wait_for(lambda: cluster.command(*strict, check=False).returncode == 10, 60, "health warns")
        self.assertRegex(cluster.command("cluster", "health").stderr, "broker 1 cannot upload.*quota.*kronika storage status")
        self.store.limit_objects("none")
        await_no_problem(cluster)
        wait_for(lambda: cluster.command(*strict, check=False).returncode == 0, 60, "the warning ends")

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
