"""`kronika mirror switch` with producers whose every request is a step of the test (safety rule M11).

The short form has clusters of one broker. The long form repeats its cases with three.
"""

import json
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import members
import results
import stepped
import wire
from cluster import BINARY, long_form
from mirroring import NEEDS_ATTENTION, REFUSED, SECONDS, admin_of, end_of, produce
from process import Process, run
from schemas import APIS, ERRORS
from two_listeners import CLIENTS, LINK, TwoListeners

USAGE = 2
VERSIONS = {"first-version": stepped.FirstVersionProducer, "second-version": stepped.Producer}


def client_ports(cluster):
    return [cluster.port(broker, CLIENTS) for broker in range(cluster.brokers)]


def switch_state(cluster):
    done = run([BINARY, "mirror", "status", "--format=json", "--admin", admin_of(cluster)], SECONDS, check=False)
    return json.loads(done.stdout)["switch"] or {"phase": None}


class Switch(TwoListeners):
    def setUp(self):
        super().setUp()
        self.debits, self.credits = self.source_topic("debits"), self.source_topic("credits")
        self.link.await_copy(self.east, self.debits, self.credits)
        self.addCleanup(self.link.run, "switch", "--old-admin", admin_of(self.east), "--cancel", exit_codes=None)

    def start_switch(self, *options):
        command = [BINARY, "mirror", "switch", self.name, "--admin", admin_of(self.west), *self.switch_options(self.west), *options]
        return self.enterContext(Process(command, self.folder / f"{self.name}.log"))

    def await_phase(self, phase):
        self.wait(lambda: switch_state(self.east)["phase"] == phase, f"the switch is in phase {phase}")

    def cancel(self, *options, exit_codes=(0,)):
        return self.link.run("switch", "--old-admin", admin_of(self.east), "--cancel", *options, exit_codes=exit_codes)

    def producers(self, word):
        return [kind(client_ports(self.east), f"{self.name}-{word}-{version}") for version, kind in VERSIONS.items()]

    def transfer(self, producer, value):
        producer.write(self.debits, "k", value).write(self.credits, "k", value).end(commit=True).await_markers()

    def move(self, producers, cluster):
        for producer in producers:
            producer.ports = client_ports(cluster)
            stepped.ask(producer.ports, "FindCoordinator", 3, key=producer.name, key_type=1)

    def values(self, cluster, topic):
        return [record.split()[-1] for record in backups.records(cluster, topic)]

    def assert_serves(self, cluster):
        self.wait(lambda: all(cluster.accepting(CLIENTS)), "the applications' listener is open")
        self.assertIsNone(switch_state(cluster)["phase"])
        self.transfer(stepped.Producer(client_ports(cluster), f"{self.name}-probe"), "probe")

    def assert_standby(self, cluster):
        self.assertEqual([False] * self.BROKERS, cluster.accepting(CLIENTS))
        self.assertEqual(("standby", [CLIENTS]), tuple(switch_state(cluster)[key] for key in ("phase", "listeners")))
        self.assertEqual("active", self.link_of(cluster).status()["state"])

    def assert_cannot_begin(self, producer):
        """It adds a partition as the first version of the protocol does, at each broker."""
        def errors():
            for port in producer.ports:
                with wire.Connection(port) as connection:
                    answer = APIS["AddPartitionsToTxn"].ask(connection, 3, transactional_id=producer.name, **producer.identity,
                                                            topics=[{"name": self.debits, "partitions": [0]}])
                yield stepped.innermost(answer)["error_code"]
        self.assertEqual({ERRORS["COORDINATOR_LOAD_IN_PROGRESS"]}, set(errors()) - {ERRORS["NOT_COORDINATOR"]})

    def test_open_transactions_finish_and_new_ones_wait(self):
        busy, waiting = self.producers("busy"), self.producers("waiting")
        for producer in busy:
            producer.write(self.debits, "k", "open")
        planned = self.switch(self.west, "--dry-run")
        self.assertEqual(([self.credits, self.debits], [CLIENTS], False), (planned["topics"], planned["listeners"], planned["changed"]))
        self.assertIn(busy[0].name, " ".join(planned["notes"]))

        command = self.start_switch(f"--drain-ms={SECONDS * 1000}", "--format=json")
        self.wait(lambda: "open transactions" in command.output(), "the command says what it waits for")
        self.assert_cannot_begin(waiting[0])
        self.assertIn("new transactions wait", self.east.command("cluster", "health", "--format=json", check=False).stdout)
        for producer in busy:
            producer.write(self.credits, "k", "open").end(commit=True)
        self.assertEqual(0, command.wait(2 * SECONDS), command.output())
        self.assert_standby(self.east)

        self.move(busy + waiting, self.west)
        for producer in busy + waiting:
            self.transfer(producer, "west")
        report = self.switch(self.east)
        self.assertEqual(([self.credits, self.debits], []), (report["continued"], report["copied_anew"]))
        self.assertNotIn("restart", " ".join(report["notes"]))
        self.assert_standby(self.west)
        self.move(busy + waiting, self.east)
        for producer in busy + waiting:
            self.transfer(producer, "east")
        self.link.await_copy(self.east, self.debits, self.credits)
        for topic in (self.debits, self.credits):
            self.assertEqual(["open"] * 2 + ["west"] * 4 + ["east"] * 4, self.values(self.west, topic))
        self.assertFalse(self.switch(self.east)["changed"])

    def test_a_transaction_that_outlasts_the_wait_takes_the_switch_back(self):
        producer = self.producers("slow")[0].write(self.debits, "k", "slow")
        report = self.switch(self.west, "--drain-ms=200", exit_codes=(REFUSED,))
        self.assertIn(producer.name, report["refusals"][0])
        producer.write(self.credits, "k", "slow").end(commit=True)
        self.assert_serves(self.east)
        self.assertEqual("active", self.link.status()["state"])

    def test_a_returning_idempotent_producer_is_not_stored_twice(self):
        def send(cluster, sequence):
            with backups.leader_of(cluster, self.debits, 0) as leader:
                return leader.produce(self.debits, wire.batch([b"once"], now_ms, producer=(identity, 0, sequence)))
        now_ms = int(time.time() * 1000)  # or retention would delete the records
        identity = stepped.ask(client_ports(self.east), "InitProducerId", 4, transactional_id=None)["producer_id"]
        self.assertEqual((0, 0), send(self.east, 0))
        self.switch(self.west)
        self.assertEqual([(0, 0), (0, 1)], [send(self.west, 0), send(self.west, 1)])
        self.switch(self.east)
        self.assertEqual([(0, 1), (0, 2)], [send(self.east, 1), send(self.east, 2)])

    def test_a_group_moves_back_before_its_members_would_time_out(self):
        group = f"{self.name}-billing"
        produce(self.east, self.debits, range(10))
        backups.commit(self.east, group, self.debits, {0: 3})
        stepped.ask(client_ports(self.east), "ConsumerGroupHeartbeat", 0, group_id=group, member_epoch=0, rebalance_timeout_ms=300_000,
                    subscribed_topic_names=[self.debits], topic_partitions=[])
        self.switch(self.west)
        backups.commit(self.west, group, self.debits, {0: 7})
        self.switch(self.east, "--wait-ms=15000")
        self.assertEqual({(self.debits, 0): 7}, members.committed(self.east.bootstrap, group))

    def test_an_interrupted_switch_is_cancelled_or_repeated(self):
        producer = self.producers("slow")[0].write(self.debits, "k", "slow")
        with self.start_switch(f"--drain-ms={SECONDS * 1000}"):
            self.await_phase("draining")
        status = run([BINARY, "mirror", "status", "--admin", admin_of(self.east)], SECONDS, check=False)
        self.assertEqual(NEEDS_ATTENTION, status.returncode, status.stdout)
        self.cancel()
        self.assertIn("no switch", self.cancel().stdout)
        producer.end(commit=False)
        self.assert_serves(self.east)

        with self.start_switch("--quiet-ms=15000"):
            self.await_phase("closed")
            self.wait(lambda: not any(self.east.accepting(CLIENTS)), "the listener is closed")
        self.switch(self.west)
        self.assert_standby(self.east)
        self.assertIn("complete", self.cancel(exit_codes=(REFUSED,)).stderr)
        self.assert_serves(self.west)

    def kill_during_promotion(self, quiet_ms):
        def promotion_runs():
            return "in progress" in self.link.run("promote", "--dry-run", "--quiet-ms=0", "--wait-ms=1", exit_codes=None).stderr
        with self.start_switch(f"--quiet-ms={quiet_ms}") as command:
            self.wait(lambda: "promoting" in command.output() and promotion_runs(), "the promotion has begun")

    def test_a_cancellation_stops_the_promotion_of_a_killed_command(self):
        self.kill_during_promotion(15_000)
        swapped = self.back.refusal("switch", "--old-admin", admin_of(self.west), "--cancel")
        self.assertIn("swap", swapped)
        self.cancel()
        self.link("promote", "--dry-run", "--quiet-ms=0")  # It runs after the other one.
        self.assertEqual("active", self.link.status()["state"])
        self.assert_serves(self.east)

    def test_after_the_promotion_only_a_repetition_helps(self):
        self.kill_during_promotion(5000)
        self.wait(lambda: self.link.status()["state"] == "ended", "the promotion has gone on")
        self.assertIn("has taken over", self.cancel(exit_codes=(REFUSED,)).stderr)
        self.assertIn("interrupted switch", self.link.refusal("delete"))
        self.assertFalse(any(self.east.accepting(CLIENTS)))
        self.assertEqual([self.credits, self.debits], self.switch(self.west)["continued"])
        self.assert_standby(self.east)

    def test_a_command_that_is_overtaken_takes_nothing_back(self):
        first = self.start_switch("--quiet-ms=20000")
        self.wait(lambda: "promoting" in first.output(), "the first command has closed the listener")
        self.switch(self.west)
        self.assertEqual(REFUSED, first.wait(SECONDS), first.output())
        self.assert_standby(self.east)
        self.assert_serves(self.west)

    def test_a_failover_during_the_drain_keeps_the_source_held(self):
        producer = self.producers("slow")[0].write(self.debits, "k", "slow")
        command = self.start_switch(f"--drain-ms={SECONDS * 1000}")
        self.await_phase("draining")
        self.link("failover", "--yes")
        self.assertIn("has taken over", self.cancel(exit_codes=(REFUSED,)).stderr)
        producer.end(commit=False)
        self.assertEqual(0, command.wait(SECONDS), command.output())
        self.assertIn("had taken over already", command.output())
        self.assert_standby(self.east)

    def test_a_drain_that_runs_out_after_a_failover_is_not_taken_back(self):
        producer = self.producers("slow")[0].write(self.debits, "k", "slow")
        command = self.start_switch("--drain-ms=15000")
        self.await_phase("draining")
        self.link("failover", "--yes")
        self.assertEqual(REFUSED, command.wait(SECONDS), command.output())
        self.assertIn("repeat this command to complete the switch", command.output())
        self.await_phase("draining")
        producer.end(commit=False)
        self.switch(self.west)
        self.assert_standby(self.east)

    def test_the_listener_stays_closed_over_a_restart_and_a_failover_opens_it(self):
        self.switch(self.west)
        self.east.stop()
        self.east.start()
        self.assert_standby(self.east)
        self.assertIn(f"closed: {CLIENTS}", " ".join(self.back("failover", "--yes")["notes"]))
        self.assert_serves(self.east)

    def test_mistakes_change_nothing(self):
        east, west = admin_of(self.east), admin_of(self.west)
        for options, text in (((*self.switch_options(self.west), "--listener", LINK), "the link uses it"),
                              ((*self.switch_options(self.west), "--listener", "NONE"), "no listener NONE"),
                              (("--old-admin", west, "--source", self.west.bootstrap), "the same cluster"),
                              (("--old-admin", east, "--source", self.east.bootstrap), "check --source")):
            self.assertIn(text, self.link.refusal("switch", *options))
        self.assertIn("swap", self.back.refusal("switch", "--old-admin", west, "--source", self.east.bootstrap))
        self.link.run("switch", "--old-admin", east, exit_codes=(USAGE,))
        self.link("pause")
        self.assertIn("paused", self.link.refusal("switch", *self.switch_options(self.west)))
        self.link("resume")
        self.assert_serves(self.east)

    @long_form
    def test_a_producer_on_the_links_listener_takes_the_switch_back(self):
        with self.start_switch("--quiet-ms=4000") as command:
            self.await_phase("closed")
            self.wait(lambda: produce(self.east, self.debits, ["late"]) or not command.running(), "the command ends")
        self.assertIn("producers still write", command.output())
        self.assert_serves(self.east)
        self.link.await_copy(self.east, self.debits)
        self.assertEqual(end_of(self.east, self.debits), end_of(self.west, self.debits))

    @long_form
    def test_a_forced_cancellation_reopens_a_source_whose_standby_is_lost(self):
        with self.start_switch("--quiet-ms=20000"):
            self.await_phase("closed")
        self.west.stop()
        self.addCleanup(self.west.start)
        self.assertIn("--force", self.cancel(exit_codes=(REFUSED,)).stderr)
        self.cancel("--force")
        self.assert_serves(self.east)


@long_form
class SwitchOfThreeBrokers(Switch):
    BROKERS = 3


if __name__ == "__main__":
    results.main()
