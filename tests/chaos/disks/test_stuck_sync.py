"""A leader whose disk hangs loses its leaderships: its process lives, but a beat stands for the disk, too (SAFETY B5).

strace delays every fdatasync of the leader by 5 s, under load. Its partitions have another leader before the first of those syncs
is done, and producers go on.
"""

import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import bounds  # noqa: E402
import clients  # noqa: E402
import results  # noqa: E402
from chaos import ChaosTest, now_ms  # noqa: E402
from cluster import BINARY, LONG_FORM  # noqa: E402
from process import Process, run, wait_for  # noqa: E402

DELAY_SECONDS = 5.0
# Two seconds of patience, and the time of an election.
TAKEN_OVER_SECONDS = 4.5


@clients.needs("kcat", "strace")
@clients.needs_kafka_python()
class StuckSync(ChaosTest):
    SETTINGS = {"journal_io": "thread", "disk_reserve_bytes": "0"}
    PARTITIONS = 6

    def hang_syncs(self, broker, seconds=DELAY_SECONDS, only=()):
        tracer = Process(["strace", "-f", "-p", self.cluster.pid(broker), "-e", "trace=fdatasync", "-o",
                          self.folder / f"strace{broker}.calls", "-e",
                          f"inject=fdatasync:delay_enter={int(seconds * 1e6)}", *only], self.folder / f"strace{broker}.log")
        self.addCleanup(tracer.stop)
        wait_for(lambda: "attached" in tracer.output() or not tracer.running(), 20, "strace is attached")
        if not tracer.running():
            self.skipTest(f"strace cannot attach here: {tracer.output().strip().splitlines()[-1]}")
        return tracer

    @bounds.three_tries
    def test_others_take_over(self):
        topic = self.create("stuck")
        load = self.load(topic, settings=("request.timeout.ms=2000", "socket.timeout.ms=2000"))
        wait_for(lambda: len(load.read().acks) > 1000, 30, "the load is acknowledged")
        victim = max(range(self.BROKERS), key=lambda i: len(self.led_by(topic, i + 1)))
        led = self.led_by(topic, victim + 1)
        other = (victim + 1) % self.BROKERS
        tracer = self.hang_syncs(victim)
        begin, begin_ms = time.monotonic(), now_ms()
        wait_for(lambda: not self.led_by(topic, victim + 1, other) and self.all_led(topic, other), 20,
                 f"broker {victim + 1} leads nothing")
        taken = time.monotonic() - begin
        first = self.first_ack_after(load, begin_ms, led, 20, sent_after_ms=now_ms())
        tracer.stop()
        self.wait_in_sync(topic)
        load.finish()
        print(f"stuck: {len(led)} partitions led by others after {taken:.1f} s, first acknowledgement after {first} ms", flush=True)
        self.assertEqual([], load.fatal)
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), "stuck")
        bounds.within(TAKEN_OVER_SECONDS, taken, "stuck: led by others, s")

    def test_others_take_over_when_only_a_segment_hangs(self):
        topic = self.create("segment", 1)
        self.wait_in_sync(topic)
        victim = self.partitions(topic)[0][1] - 1
        written_once = "kronika_journal_bytes_referenced_total"
        before = self.cluster.metric(victim, written_once)  # the cases share their brokers
        load = self.load(topic, 1, settings=("linger.ms=500",), bytes_per_second=1_500_000)
        wait_for(lambda: self.cluster.metric(victim, written_once) > before, 30, "batches are written once")
        (segment,) = self.cluster.data(victim).glob(f"topics/{topic}-0/*.log")
        tracer = self.hang_syncs(victim, 60, only=("-P", segment))
        wait_for(lambda: "a segment write hangs" in self.cluster.log(victim), 40, "the broker offers its leadership")
        wait_for(lambda: self.partitions(topic)[0][1] not in (-1, victim + 1), 20, "another broker leads")
        tracer.stop()
        self.wait_in_sync(topic)
        self.assert_load_is_well(load.finish())
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), "a hanging segment")

    def unfit(self, broker, reason):
        return f'kronika_broker_unfit{{reason="{reason}"}} 1' in self.cluster.get(broker, "/metrics")

    def probe(self, broker, path):
        return run(["curl", "-s", f"http://127.0.0.1:{self.cluster.admin_port(broker)}{path}"]).stdout

    @unittest.skipUnless(LONG_FORM, "only in the long form: it takes two minutes")
    def test_a_broker_whose_store_hangs_hands_over_and_resumes(self):
        topic = self.create("store", 1)
        victim = self.partitions(topic)[0][1] - 1
        tracer = self.hang_syncs(victim, 300, only=("-P", max(self.cluster.data(victim).glob("store/*.log"))))
        load = self.load(topic, 1, bytes_per_second=5_000_000)  # makes a checkpoint due
        wait_for(lambda: self.unfit(victim, "hanging_checkpoint"), 150, "the broker is unfit")
        self.assertIn("oldest open call: synced write of store/", self.probe(victim, "/readyz"))
        wait_for(lambda: self.partitions(topic, (victim + 1) % self.BROKERS)[0][1] not in (-1, victim + 1), 20, "another broker leads")
        tracer.stop()
        self.wait_until_ready(victim)
        self.wait_in_sync(topic)
        self.assert_everything_is_there(load, load.finish().acks, range(self.BROKERS), "a hanging store")

    @unittest.skipUnless(LONG_FORM, "only in the long form: it takes 40 s")
    def test_a_slow_leader_hands_over(self):
        topic = self.create("slow", 1)
        load = self.load(topic, 1, bytes_per_second=10_000)
        victim = self.partitions(topic)[0][1] - 1
        tracer = self.hang_syncs(victim, 0.8)
        wait_for(lambda: self.unfit(victim, "slow_disk") and self.partitions(topic)[0][1] not in (-1, victim + 1), 30,
                 "another broker leads")
        self.assertTrue(self.cluster.ready(victim))
        tracer.stop()
        wait_for(lambda: not self.unfit(victim, "slow_disk"), 60, "the broker is fit again")
        self.assert_load_is_well(load.finish())

    @unittest.skipUnless(LONG_FORM, "only in the long form: it takes 30 s")
    def test_a_broker_whose_journal_hangs_is_away_until_the_write_ends(self):
        topic = self.create("hung")
        wait_for(lambda: self.probe(2, "/readyz/replicas").startswith("ok"), 30, "broker 3 has caught up")
        load = self.load(topic, bytes_per_second=10_000)
        tracer = self.hang_syncs(2, 600)
        for path in ("/readyz", "/readyz/replicas"):
            wait_for(lambda path=path: "its journal hangs" in self.probe(2, path), 40, f"{path} fails")
        wait_for(lambda: self.cluster.metric(0, "kronika_brokers_listed") == 2, 20, "broker 3 is not listed")
        self.assertNotEqual(0, run(["kcat", "-L", "-m", "1", "-b", self.at(2)], check=False).returncode)
        admin = ("--admin", f"127.0.0.1:{self.cluster.admin_port(0)}")
        refused = run([BINARY, "broker", "can-stop", "2", *admin], check=False)
        self.assertIn("its journal hangs", refused.stdout + refused.stderr)
        self.assertNotIn("let it catch up", refused.stdout + refused.stderr)
        run([BINARY, "broker", "can-stop", "3", *admin])
        tracer.stop()
        self.wait_until_ready(2)
        self.wait_in_sync(topic)
        load.finish()
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), "a hanging journal")


if __name__ == "__main__":
    results.main()
