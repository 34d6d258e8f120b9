"""The cluster repairs and balances itself while `kronika verify` writes: three brokers become five, one of four dies and returns, one
grows to three. Where the replicas are is asked of kcat, and what they take of the disks.
"""

import collections
import json
import signal
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, repeats
from damage import alter_under_right_sums, flip_bit
from process import Process, run, wait_for

PATIENCE = 120
RATE_MIN = 4 << 20  # bytes per second of a move that only balances
TOPIC = "verify"


@clients.needs("kcat")
class BalanceTest(ChaosTest):
    # The disk that the test runs on may be full of other things.
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{balance.disk.percent: 100, offsets.topic.num.partitions: 5}"}

    def admin(self, *words, check=True):
        return run([BINARY, *words, "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"], 60, check)

    def plan(self, *words):
        return json.loads(self.admin("cluster", "balance", *words, "--format", "json").stdout)

    def configure(self, *settings):
        self.cluster.command("config", "set", *settings)

    def places(self, topic=TOPIC):
        partitions = clients.kcat_metadata(self.at(0), "-t", topic)["topics"][0]["partitions"]
        return {each["partition"]: [replica["id"] for replica in each["replicas"]] for each in partitions}

    def replicas(self):
        return collections.Counter(node for nodes in self.places().values() for node in nodes)

    def voters(self):
        return [each["broker"] for each in json.loads(self.admin("broker", "list", "--format", "json").stdout) if each["votes"]]

    def wait_at_rest(self, seconds=PATIENCE):
        def rests():
            plan = self.plan()
            return not plan["moves"] and not plan["waits"]
        wait_for(rests, seconds, "nothing is left to move", 0.5)

    def begin_load(self, partitions):
        self.cluster.command("topic", "create", TOPIC, "-p", str(partitions))
        self.history = self.folder / "history"
        self.writer = Process([BINARY, "verify", "write", "-b", self.cluster.bootstrap, "--seconds", "3600", "--history", self.history,
                               "--rate", "4000" if LONG_FORM else "400"], self.folder / "verify.log")
        self.addCleanup(self.writer.stop)
        self.wait_for_acknowledgements()

    def wait_for_acknowledgements(self):
        def count():
            return self.history.read_text().count("\nack ") if self.history.exists() else 0
        before = count()
        wait_for(lambda: count() > before + 30, PATIENCE, "the load is acknowledged", 0.2)

    def assert_nothing_is_lost(self):
        self.wait_for_acknowledgements()
        self.writer.signal(signal.SIGKILL)
        check = self.cluster.command("verify", "check", self.history, seconds=PATIENCE, check=False)
        self.assertEqual(0, check.returncode, check.stdout + check.stderr)


class OneOfFourDies(BalanceTest):
    def test_others_take_its_replicas_and_its_vote(self):
        self.begin_load(8)
        self.cluster.grow()
        self.configure("balance.settle.ms=1000")
        wait_for(lambda: self.replicas() == dict.fromkeys((1, 2, 3, 4), 6), PATIENCE, "the fourth broker has its share", 0.5)
        self.wait_at_rest()
        self.cluster.kill(2)
        wait_for(lambda: "broker 3 is offline" in self.plan()["waits"], PATIENCE, "the plan says what it waits for", 0.5)
        self.configure("balance.repair.after.ms=1000")
        wait_for(lambda: all(in_sync == [1, 2, 4] for _, _, in_sync in self.partitions(TOPIC, 0)), PATIENCE, "three replicas again", 0.5)
        wait_for(lambda: self.voters() == [1, 2, 4], PATIENCE, "the fourth broker votes", 0.5)
        self.configure("balance.repair.after.ms=900000")
        self.cluster.restart(2)
        self.wait_at_rest()
        wait_for(lambda: self.replicas() == dict.fromkeys((1, 2, 3, 4), 6), PATIENCE, "the broker has its share again", 0.5)
        self.assert_nothing_is_lost()


@repeats("BalanceTest.AThrottleOnARepairIsNamedUnlessRepairsAreExempt")
class ARepairIsThrottled(BalanceTest):
    def kafka_tool(self, name, *words, check=True):
        done = run([self.folder / "bin" / f"kafka-{name}.sh", "--bootstrap-server", self.at(0), *words], 60, check)
        return done.stdout + done.stderr

    def cordon(self, value):
        return self.kafka_tool("configs", "--alter", "--broker", "4", "--add-config", f"cordoned.log.dirs={value}", check=False)

    def wait_for_warning(self, text):
        def warns():
            health = self.cluster.command("cluster", "health", check=False)
            return text in health.stdout + health.stderr
        wait_for(warns, PATIENCE, f"health says {text}", 0.5)

    def test_it_is_named_hidden_from_kafkas_tools_and_exempted(self):
        run([BINARY, "links", self.folder / "bin"])
        self.cluster.command("topic", "create", TOPIC, "-p", "1")
        clients.kcat(self.at(0), "-P", "-t", TOPIC, stdin=f"{'x' * 99_999}\n" * 200)
        self.cluster.grow()
        self.assertIn("must be *", self.cordon("/elsewhere"))
        self.assertIn("Completed", self.cordon("*"))
        self.assertIn("cordoned.log.dirs=*", self.kafka_tool("configs", "--describe", "--broker", "4"))
        self.configure("--broker", "1", "cordoned.log.dirs=*")
        self.wait_for_warning("too few brokers for new topics")
        self.configure("--broker", "1", "--reset", "cordoned.log.dirs")
        self.cluster.kill(2)
        self.configure("leader.replication.throttled.rate=1000", "balance.repair.after.ms=1000")
        self.wait_for_warning("no uncordoned broker")
        self.configure("--broker", "4", "--reset", "cordoned.log.dirs")
        self.wait_for_warning("`kronika config set --reset leader.replication.throttled.rate`")
        self.assertIn("throttled to 1000 bytes", str(self.plan()["obstacles"]))
        self.assertIn(TOPIC, self.cluster.command("partition", "moves").stdout)
        self.assertIn("No partition reassignments", self.kafka_tool("reassign-partitions", "--list"))
        self.assertEqual([1, 2, 3], sorted(self.places()[0]))
        self.configure("balance.repair.throttled=false")
        wait_for(lambda: sorted(self.places()[0]) == [1, 2, 4], PATIENCE, "the repair ends", 0.5)
        self.assertLess(19e6, sum(self.cluster.metric(broker, "kronika_move_bytes_sent_total") for broker in (0, 1)))


class OneIsHeld(BalanceTest):
    def of_the_others(self, metric):
        return sum(self.cluster.metric(broker, metric) for broker in (0, 1, 3))

    def test_a_copy_is_not_replaced(self):
        self.cluster.command("topic", "create", TOPIC, "-p", "2")
        self.cluster.grow()
        self.cluster.kill(2)
        run([BINARY, "cluster", "hold", "--config", self.cluster.config(2)])
        with Process([BINARY, "start", "--config", self.cluster.config(2)], self.folder / "copy.log"):
            wait_for(lambda: "broker 3 is quarantined" in self.plan()["waits"], PATIENCE, "the plan names the hold", 0.2)
        self.configure("balance.repair.after.ms=1000")
        self.assertIn("broker 3 is quarantined", self.plan()["waits"])
        wait_for(lambda: self.of_the_others("kronika_balance_waiting") == 1, PATIENCE, "the controller's gauge shows the wait")
        self.assertEqual(dict.fromkeys((1, 2, 3), 2), self.replicas())
        run([BINARY, "cluster", "hold", "--undo", "--config", self.cluster.config(2)])
        self.configure("balance.repair.after.ms=900000")
        self.cluster.restart(2)
        self.wait_until_ready(2)
        wait_for(lambda: self.cluster.metric(2, "kronika_peer_connected") == 3, PATIENCE, "all have heard that the hold has ended")
        self.cluster.kill(2)
        self.configure("balance.repair.after.ms=1000")
        wait_for(lambda: self.replicas() == dict.fromkeys((1, 2, 4), 2), PATIENCE, "without the hold it is replaced", 0.5)
        self.assertLessEqual(2, self.of_the_others("kronika_balance_moves_total"))


class OneGrowsToThree(BalanceTest):
    BROKERS = 1

    def test_it_survives_a_kill(self):
        self.cluster.bootstrap = ",".join(map(self.at, range(3)))  # else the writer might never hear of the new brokers
        self.begin_load(3)
        self.cluster.command("topic", "create", "placed", "-p", "1")
        self.cluster.command("partition", "move", "placed", "--to", "1")
        clients.kcat(self.at(0), "-G", "readers", "-o", "beginning", "-c", "1", TOPIC)
        self.assertEqual("off", self.plan("--mode", "off")["mode"])
        self.configure("balance.settle.ms=1000")
        for _ in range(2):
            self.cluster.grow()
        wait_for(lambda: [move["reason"] for move in self.plan()["moves"]].count("factor") == 8, PATIENCE, "the plan is shown", 0.5)
        self.assertEqual({1: 3}, self.replicas())
        self.assertEqual(1, self.plan("--mode", "full")["pinned"])
        self.wait_at_rest()
        self.assertEqual({0: [1]}, self.places("placed"))
        self.assertIn("no such topic", self.admin("cluster", "balance", "--release", "plaecd", check=False).stderr)
        self.plan("--release", "placed")
        for topic in (TOPIC, "placed", "__consumer_offsets"):
            wait_for(lambda t=topic: all(len(isr) == 3 for _, _, isr in self.partitions(t, 0)), PATIENCE, f"three of {topic}", 0.5)
        wait_for(lambda: len(self.voters()) == 3, PATIENCE, "three vote", 0.5)
        self.cluster.kill(0)
        clients.kcat(self.at(1), "-P", "-t", "placed", stdin="without the first broker\n")
        self.wait_for_acknowledgements()
        self.cluster.start()
        self.assert_nothing_is_lost()


@repeats("BalanceTest.AFailingMoveIsCancelledAndTheOthersGoOn")
class OneCannotBeCopied(BalanceTest):
    BROKERS = 1

    def test_its_move_is_cancelled_and_others_move(self):
        self.cluster.command("topic", "create", TOPIC, "-p", "4", "-r", "1")
        for partition in range(4):
            clients.kcat(self.at(0), "-P", "-t", TOPIC, "-p", str(partition), stdin=f"{'x' * 99_999}\n" * 250)
        self.cluster.stop()
        flip_bit(min(self.cluster.data(0).glob(f"topics/{TOPIC}-0/*.log")), 1_050_000)
        self.cluster.start()
        self.cluster.grow()
        self.configure("balance.settle.ms=1000")
        wait_for(lambda: "keeps failing" in str(self.plan()["obstacles"]), PATIENCE, "the plan names the failure", 0.5)
        wait_for(lambda: self.replicas() == {1: 2, 2: 2}, PATIENCE, "two other partitions have moved", 0.5)
        self.assertEqual([1], self.places()[0])


@repeats("OneOfFourDies")
class OneDiffersAndDies(BalanceTest):
    def test_its_replica_is_replaced(self):
        self.cluster.command("topic", "create", TOPIC, "-p", "1")
        clients.kcat(self.at(0), "-P", "-t", TOPIC, stdin=f"{'x' * 999}\n")
        self.cluster.grow()
        self.cluster.stop()
        alter_under_right_sums(min(self.cluster.data(2).glob(f"topics/{TOPIC}-0/*.log")), 500)
        self.cluster.start()
        wait_for(lambda: self.admin("cluster", "check", TOPIC, check=False).stdout.count("differs") >= 2, PATIENCE,
                 "a sound broker knows of the difference, too", 0.5)
        self.assertIn("replicas differ", str(self.plan()["obstacles"]))
        self.cluster.kill(2)
        self.configure("balance.repair.after.ms=1000")
        wait_for(lambda: self.partitions(TOPIC, 0)[0][2] == [1, 2, 4], PATIENCE, "three replicas again", 0.5)


@repeats("OneOfFourDies")
@clients.needs("strace")
class OneOfFourHangs(BalanceTest):
    SETTINGS = BalanceTest.SETTINGS | {"journal_io": "thread"}

    def test_others_take_its_replicas(self):
        self.begin_load(2)
        self.cluster.grow()
        self.configure("balance.repair.after.ms=5000")
        delay = ("-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=600000000")
        with Process(["strace", "-f", "-p", self.cluster.pid(2), *delay], self.folder / "strace.log") as tracer:
            wait_for(lambda: "attached" in tracer.output() or not tracer.running(), 20, "strace is attached")
            if not tracer.running():
                self.skipTest(f"strace cannot attach here: {tracer.output().strip()}")
            wait_for(lambda: all(isr == [1, 2, 4] for _, _, isr in self.partitions(TOPIC, 0)), PATIENCE, "three replicas again", 0.5)
            health = run([BINARY, "cluster", "health", "-b", self.at(0)], 60, False)
            self.assertIn("broker 3 serves no clients because a write to its journal hangs", health.stdout + health.stderr)
            self.assertNotRegex(health.stdout + health.stderr, r"\bstart ")
        self.wait_until_ready(2)
        self.assert_nothing_is_lost()


@repeats("OneOfFourDies")
class ThreeBecomeFive(BalanceTest):
    SETTLE_S = 20

    def stored_bytes(self, broker):
        return sum(file.stat().st_size for file in (self.cluster.data(broker) / "topics").glob("*[0-9]/*.log"))

    def test_they_become_even_and_stay(self):
        self.begin_load(20)
        self.cluster.command("topic", "create", "skewed", "-p", "20")
        for partition in range(20):
            megabytes = 130 if partition % 5 == 0 else 10 + 3 * partition
            clients.kcat(self.at(0), "-P", "-t", "skewed", "-p", str(partition), stdin=f"{'x' * 99_999}\n" * 10 * megabytes)
        for _ in range(2):
            self.cluster.grow()
        self.a_rolling_restart_moves_nothing()
        # Two fifths of the bytes move. On a busy machine they do so at the balancer's minimum rate.
        moving = sum(map(self.stored_bytes, range(3))) * 2 / 5
        self.wait_at_rest(PATIENCE + moving / RATE_MIN)
        self.assertEqual(dict.fromkeys(range(1, 6), 12), self.replicas())
        placed = self.places(), self.places("skewed")
        time.sleep(self.SETTLE_S)  # five rounds of the balancer
        self.assertEqual(placed, (self.places(), self.places("skewed")))
        sizes = [self.stored_bytes(broker) for broker in range(5)]
        print("MB by broker:", [size // 1_000_000 for size in sizes], flush=True)
        self.assertLessEqual(max(sizes), 1.1 * min(sizes))
        self.assert_nothing_is_lost()

    def a_rolling_restart_moves_nothing(self):
        """It takes twice the time after which the new brokers would get replicas."""
        before = self.places(), self.places("skewed")
        self.configure(f"balance.settle.ms={self.SETTLE_S * 1000}")
        end = time.monotonic() + 2 * self.SETTLE_S
        while time.monotonic() < end:
            for broker in range(5):
                self.cluster.restart(broker)
                self.wait_until_ready(broker)
                self.wait_in_sync(TOPIC)
        self.assertEqual(before, (self.places(), self.places("skewed")))


if __name__ == "__main__":
    results.main()
