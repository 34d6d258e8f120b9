"""Brokers with two further disks each, on loop devices and under load: one fails, hangs, fills, comes back stale or at another path, and
the power fails during moves. `kronika verify` judges every replica. It needs root.
"""

import contextlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import bounds
import power
import results
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, Kronika, long_form
from further_dirs import KronikaWithDirs
from process import Process, run, wait_for
from schemas import APIS
from wire import Connection

TOPIC, PARTITIONS = "disks", 9
DISK_MIB, RESERVE_MIB = 1024, 32
SERVED_AGAIN_SECONDS = 30
POWER_CUTS = 5 if LONG_FORM else 1


@power.needs_power_cut()
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class SeveralDisks(unittest.TestCase):
    logs = ""  # of the brokers, for a failed test

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        stack = self.enterContext(contextlib.ExitStack())
        self.cluster = KronikaWithDirs(3, SMALL_JOURNAL | {"disk_reserve_bytes": f"{RESERVE_MIB}MiB"}, self.folder)
        self.cluster.DIRS = 3
        self.volumes = {(broker, number): power.Volume(stack, self.cluster.data_dir(broker, number), DISK_MIB)
                        for broker in range(3) for number in range(3)}
        stack.callback(power.kill_brokers, self.cluster)
        self.cluster.start()
        self.history = self.folder / "history"
        bootstrap = ",".join(f"127.0.0.1:{self.cluster.port(broker)}" for broker in range(3))
        self.load = Process([BINARY, "verify", "write", "-b", bootstrap, "--topic", TOPIC, "--partitions", PARTITIONS, "--rate", 1500,
                             "--value-bytes", 1000, "--seconds", 900, "--delivery-timeout-ms", 200_000, "--history", self.history],
                            self.folder / "load.log")
        stack.callback(self.load.stop)
        self.disk = self.volumes[0, 1]
        wait_for(lambda: all(list(each.point.glob("topics/*/*.log")) for each in self.volumes.values()), 60, "every disk has segments")

    def run(self, result=None):
        bad = len(result.failures) + len(result.errors)
        self.addCleanup(lambda: len(result.failures) + len(result.errors) > bad and print(self.logs, flush=True))
        super().run(result)

    def tearDown(self):
        self.logs = self.cluster.logs()

    def verify(self):
        """Ends the load once the cluster is healthy and has taken more records, and reads every replica."""
        wait_for(lambda: self.cluster.command("cluster", "health", check=False).returncode == 0, 90, "the cluster is healthy", 0.5)
        self.write_more()
        self.load.signal(signal.SIGINT)
        self.load.wait(60)
        checked = self.cluster.command("verify", "check", self.history, seconds=120, check=False)
        self.assertIn(": right", checked.stdout, checked.stderr)

    def write_more(self):
        def size():
            return self.history.stat().st_size
        before = size()
        wait_for(lambda: size() > before + 30_000, 60, "more records are written")

    def metric(self, broker, name):
        """None while the broker restarts."""
        with contextlib.suppress(OSError):
            lines = self.cluster.get(broker, "/metrics").splitlines()
            return next((float(line.split()[-1]) for line in lines if line.startswith(name + " ")), None)
        return None

    def of_dir(self, name, path, broker=0):
        return self.metric(broker, f'kronika_data_dir_{name}{{path="{path}"}}')

    def expect_online(self, path, is_online, broker=0):
        wait_for(lambda: self.of_dir("online", path, broker) == is_online and self.cluster.ready(broker), 60,
                 f"broker {broker} is ready, and {path} is {'online' if is_online else 'offline'}")

    def expect_in_health(self, *parts, seconds=30):
        def shown():
            done = self.cluster.command("cluster", "health", check=False)
            return any(all(part in line for part in parts) for line in (done.stdout + done.stderr).splitlines())
        wait_for(shown, seconds, f"health has a line with {parts}", 0.5)

    def checkpoint_all(self):
        """Before that the journals have all records, and a replica needs nothing of its directory. A stop checkpoints every shard."""
        self.cluster.stop()
        self.cluster.start()
        self.write_more()

    def rebuild_at_once(self):
        self.cluster.command("config", "set", "--broker", "1", "balance.repair.after.ms=1000")
        wait_for(lambda: self.of_dir("replicas", self.disk.point) == 0, 60, "the disk's replicas are rebuilt on the others")

    def test_a_disk_fails_and_is_taken_back_with_its_records(self):
        self.checkpoint_all()
        pid = self.cluster.pid(0)
        self.disk.power_off()
        began = time.monotonic()
        self.expect_online(self.disk.point, False)
        bounds.within(SERVED_AGAIN_SECONDS, time.monotonic() - began, "a failed disk: the others are served again, s")
        self.expect_in_health(f"{self.disk.point} is offline", "mount", "3 replicas")
        self.write_more()
        self.disk.unmount()
        wait_for(lambda: f"{self.disk.point} is unmounted" in self.cluster.log(0), 20, "the broker sees the empty mount point")
        self.assertEqual([], list(self.disk.point.iterdir()))
        self.disk.mount(self.disk.point)
        self.expect_online(self.disk.point, True)
        self.verify()
        self.assertEqual(3, self.of_dir("replicas", self.disk.point))
        self.assertNotIn("rebuild", self.cluster.log(0).replace("are rebuilt on", ""))
        self.assertEqual(pid, self.cluster.pid(0))

    def test_a_new_disk_takes_the_place_and_the_replicas_of_a_failed_one(self):
        self.checkpoint_all()
        self.disk.power_off()
        self.expect_online(self.disk.point, False)
        self.disk.unmount()
        self.disk.erase()
        self.disk.mount(self.disk.point)
        balance = [BINARY, "cluster", "balance", "--admin", f"127.0.0.1:{self.cluster.admin_port(1)}", "--mode"]
        run([*balance, "off"])
        run([BINARY, "format", "--config", self.cluster.config(0), "--add-data-dir", self.disk.point])
        self.expect_online(self.disk.point, True)
        self.assertEqual(3, self.of_dir("replicas", f"{self.disk.point} (replaced disk 1)"))
        run([*balance, "repair"])
        wait_for(lambda: self.of_dir("replicas", self.disk.point) == 3, 60, "the new disk has the rebuilt replicas")
        self.verify()

    def test_the_same_disk_missing_on_every_broker_destroys_nothing(self):
        # Brokers with shards place replicas in any order, so no partition need be on the same disk everywhere.
        for broker in range(3):
            disk = self.volumes[broker, 1].point
            with Connection(self.cluster.port(broker)) as connection:
                APIS["AlterReplicaLogDirs"].ask(connection, dirs=[{"path": str(disk), "topics": [{"name": TOPIC, "partitions": [0]}]}])
            wait_for((disk / "topics" / f"{TOPIC}-0").exists, 60, "the first partition is on the second disk")
        self.checkpoint_all()
        for broker in range(3):
            self.cluster.command("config", "set", "--broker", str(broker + 1), "balance.repair.after.ms=1000")
        power.kill_brokers(self.cluster)
        for broker in range(3):
            self.volumes[broker, 1].unmount()
            self.cluster.restart(broker)
        for broker in range(3):
            self.expect_online(self.volumes[broker, 1].point, False, broker)
        self.expect_in_health(f"{self.disk.point} is offline", "as far as the other replicas have a quorum")
        can_stop = [BINARY, "broker", "can-stop", "1", "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"]
        wait_for(lambda: "running, but not in sync" in run(can_stop, check=False).stdout, 30, "can-stop advises no start")
        for broker in range(3):
            volume = self.volumes[broker, 1]
            self.assertEqual([], list(volume.point.iterdir()))
            volume.mount(volume.point)
        self.verify()

    def test_a_disk_fills_and_its_replicas_move_to_the_others(self):
        self.cluster.command("config", "set", "--broker", "1", "balance.settle.ms=1000")
        room = shutil.disk_usage(self.disk.point).free
        run(["fallocate", "--length", str(room - (RESERVE_MIB << 19)), self.disk.point / "other-data"])
        wait_for(lambda: f"{self.disk.point}: disk space is low" in self.cluster.log(0), 20, "the log names the directory")
        wait_for(lambda: self.metric(0, "kronika_data_dir_moves_total{outcome=\"completed\"}") >= 3, 60, "its replicas have moved")
        self.assertEqual(0, self.of_dir("replicas", self.disk.point))
        self.verify()

    def test_disks_are_swapped_within_a_broker_and_with_another_one(self):
        first, second, foreign = self.disk, self.volumes[0, 2], self.volumes[1, 2]
        paths = [each.point for each in (first, second, foreign)]
        self.cluster.kill(0)
        self.cluster.kill(1)
        for volume in (first, second, foreign):
            volume.unmount()
        for volume, path in zip((second, foreign, first), (paths[0], paths[1], paths[2]), strict=True):
            volume.mount(path)
        self.cluster.restart_all_but(2)
        self.expect_online(paths[0], True)
        self.expect_in_health(f"{paths[1]} is offline", "belongs to broker 2", "mount the right disk")
        self.expect_in_health(f"{paths[2]} is offline", "belongs to broker 1", "mount the right disk")
        for volume in (first, foreign):
            volume.unmount()
        first.mount(paths[1])
        foreign.mount(paths[2])
        self.verify()

    def put_back_older_copy(self, restarts_between):
        copy = self.folder / "copy"
        self.cluster.pause(0)
        run(["cp", "-a", self.disk.point, copy])
        self.cluster.resume(0)
        if restarts_between:
            self.cluster.restart(0)
        size = sum(path.stat().st_size for path in copy.glob("topics/*/*.log"))
        wait_for(lambda: sum(path.stat().st_size for path in self.disk.point.glob("topics/*/*.log")) > size + (2 << 20), 60,
                 "the disk has more than its copy")
        self.cluster.stop()
        shutil.rmtree(self.disk.point / "topics")
        run(["cp", "-a", f"{copy}/.", self.disk.point])
        self.cluster.start()

    def test_a_stale_copy_is_offline(self):
        self.put_back_older_copy(restarts_between=True)
        self.expect_in_health(f"{self.disk.point} is offline", "stale copy", "--add-data-dir")
        self.rebuild_at_once()
        shutil.rmtree(self.disk.point / "topics")
        (self.disk.point / "owner").unlink()
        run([BINARY, "format", "--config", self.cluster.config(0), "--add-data-dir", self.disk.point])
        self.verify()

    @long_form
    def test_a_stale_copy_of_the_same_run_is_exposed_replica_by_replica(self):
        self.put_back_older_copy(restarts_between=False)
        wait_for(lambda: self.cluster.log(0).count("the fenced replica was rebuilt") == 3, 120, "its three replicas are rebuilt")
        self.verify()

    @long_form
    def test_a_disk_hangs_and_its_broker_hands_over_without_a_restart(self):
        # A process of its own thaws the file system also if this one is killed.
        script = 'fsfreeze --freeze "$0"; cat >/dev/null; fsfreeze --unfreeze "$0"'
        with subprocess.Popen(["sh", "-c", script, self.disk.point], stdin=subprocess.PIPE, start_new_session=True):
            self.expect_in_health("broker 1", "hang", f"{self.disk.point}/topics/", seconds=120)
            wait_for(lambda: self.metric(0, 'kronika_groups{role="follower"}') == PARTITIONS + 1, 30, "it leads nothing")
            self.write_more()
        self.verify()
        self.assertEqual(1, self.cluster.log(0).count("recovered the local state"))

    def keep_moving(self, ended):
        """Asks every broker to move each replica to its next directory, again and again."""
        while not ended.wait(0.05):
            for broker in range(3):
                with contextlib.suppress(OSError, AssertionError), Connection(self.cluster.port(broker)) as connection:
                    found = APIS["DescribeLogDirs"].ask(connection, topics=None)["results"]
                    listed = [[each for topic in result["topics"] for each in topic["partitions"]] for result in found]
                    moving = {each["partition_index"] for there in listed for each in there if each["is_future_key"]}
                    APIS["AlterReplicaLogDirs"].ask(connection, dirs=[
                        {"path": found[number - 1]["log_dir"],
                         "topics": [{"name": TOPIC, "partitions": sorted({each["partition_index"] for each in there} - moving)}]}
                        for number, there in enumerate(listed)])

    def test_power_cuts_during_moves_lose_nothing(self):
        ended = threading.Event()
        mover = threading.Thread(target=self.keep_moving, args=(ended,))
        mover.start()
        self.addCleanup(mover.join)
        self.addCleanup(ended.set)
        for _ in range(POWER_CUTS):
            self.write_more()
            wait_for(lambda: all((self.metric(broker, 'kronika_data_dir_moves_total{outcome="completed"}') or 0) > PARTITIONS
                                 and self.metric(broker, "kronika_data_dir_moves_pending") for broker in range(3)), 60,
                     "all brokers are moving replicas")
            power.cut_volumes(self.cluster, list(self.volumes.values()))
            self.cluster.start()
        ended.set()
        self.verify()
        self.assertNotIn("fenced", self.cluster.logs())


if __name__ == "__main__":
    power.in_own_mounts()
    results.main()
