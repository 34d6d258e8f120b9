"""No commit is confirmed for a transaction of which a part was aborted or left at the source (safety rule M9).

Each case runs a producer of each version of the protocol. A producer moves when its list of ports is replaced.
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import ports
import results
import stepped
from cluster import Kronika, long_form
from forwarder import Forwarder
from mirroring import Link, MirrorTest, admin_of
from process import Process


class TwoSites(MirrorTest):
    SOURCE = Kronika

    def setUp(self):
        super().setUp()
        self.back = Link(self.source, self.name)
        self.addCleanup(self.remove_link, self.back)
        self.debits, self.credits = self.source_topic("debits"), self.source_topic("credits")
        self.create_link()


class MovingProducers(TwoSites):
    def setUp(self):
        super().setUp()
        kinds = {"first-version": stepped.FirstVersionProducer, "second-version": stepped.Producer}
        self.producers = [kind([self.source.port(0)], f"{self.name}-{version}") for version, kind in kinds.items()]
        self.transfer("first")

    def transfer(self, value):
        for producer in self.producers:
            producer.write(self.debits, "k", value).write(self.credits, "k", value).end(commit=True).await_markers()

    def begin(self, topic):
        for producer in self.producers:
            producer.write(topic, "k", "torn")

    def move(self, cluster):
        stepped.ask([cluster.port(0)], "FindCoordinator", 3, key=self.name, key_type=1)
        for producer in self.producers:
            producer.ports = [cluster.port(0)]

    def switch_and_reverse(self):
        self.link("promote", "--quiet-ms=100")
        self.move(self.cluster)
        self.transfer("second")
        self.link("reverse", "--old-admin", admin_of(self.source), "--source", self.cluster.bootstrap, "--yes")

    def assert_cannot_finish(self, cluster, topic):
        self.move(cluster)
        for producer in self.producers:
            with self.subTest(producer.name), self.assertRaises(stepped.Refused):
                producer.write(topic, "k", "torn").end(commit=True)
        for producer in self.producers:
            type(producer)(producer.ports, producer.name).write(topic, "k", "restarted").end(commit=True).await_markers()
        values = stepped.values(cluster.port(0), topic)
        self.assertEqual((0, 2), (values.count("torn"), values.count("restarted")))

    def test_a_switch_back_within_a_transaction(self):
        self.switch_and_reverse()
        self.begin(self.debits)
        self.assertIn(self.producers[0].name, " ".join(self.back("promote", "--quiet-ms=100", "--dry-run")["notes"]))
        self.back("promote", "--quiet-ms=100")
        self.assert_cannot_finish(self.source, self.credits)

    def test_a_switch_back_between_transactions_needs_no_restart(self):
        self.switch_and_reverse()
        self.transfer("third")
        forgotten = self.back("promote", "--quiet-ms=100")["forgotten_producers"]
        self.assertEqual([], [each.name for each in self.producers if each.identity["producer_id"] in forgotten])
        self.move(self.source)
        self.transfer("fourth")
        self.assertEqual(["fourth"] * 2, stepped.values(self.source.port(0), self.credits)[6:])

    def test_a_failover_back_and_a_deleted_link(self):
        self.switch_and_reverse()
        self.begin(self.debits)
        self.back("failover", "--yes")
        self.back("delete")
        self.assert_cannot_finish(self.source, self.credits)

    def test_a_transaction_across_a_promoted_and_a_mirrored_topic(self):
        self.link("promote", "--topic", self.credits, "--quiet-ms=100")
        self.begin(self.debits)
        self.assert_cannot_finish(self.cluster, self.credits)

    def test_a_partial_promotion_is_refused_until_the_transaction_has_ended(self):
        promotion = ("promote", "--topic", self.credits, "--quiet-ms=100")
        for topic in (self.debits, self.credits):
            self.begin(topic)
            self.assertIn(self.producers[0].name, self.link.refusal(*promotion, "--accept-loss"))
        for producer in self.producers:
            producer.end(commit=True).await_markers()
        self.link(*promotion)
        self.link.await_copy(self.source, self.debits)
        for topic in (self.debits, self.credits):
            self.assertEqual(["first", "first", "torn", "torn"], stepped.values(self.cluster.port(0), topic))

    def test_a_failover_lists_the_transactions_that_it_may_tear(self):
        self.link.await_copy(self.source, self.debits, self.credits)
        self.source.command("topic", "delete", self.credits)
        self.source_topic("credits")  # The link does not copy the new topic.
        torn, unfinished = (stepped.Producer([self.source.port(0)], f"{self.name}-{word}") for word in ("torn", "unfinished"))
        torn.write(self.debits, "k", "torn").write(self.credits, "k", "torn").end(commit=True).await_markers()
        unfinished.write(self.debits, "k", "open")
        self.link.await_copy(self.source, self.debits)
        expected = {(self.debits, producer.identity["producer_id"], state) for producer, state in ((torn, "ended"), (unfinished, "open"))}
        self.assertRegex(self.link.run("failover", "--dry-run").stdout, rf"{self.debits} +0 +{torn.identity['producer_id']} .*ended")
        for option in ("--dry-run", "--yes"):
            report = self.link("failover", option)
            self.assertLessEqual(expected, {(row["topic"], row["producer_id"], row["state"]) for row in report["doubtful_transactions"]})
            self.assertTrue(report["doubtful_complete"])
        self.assertFalse(self.link("failover", "--yes")["doubtful_complete"], "the first failover has forgotten the producers")

    @long_form
    def test_the_failover_of_one_topic(self):
        self.link("promote", "--topic", self.credits, "--quiet-ms=100")
        self.begin(self.debits)
        self.link("failover", "--topic", self.debits, "--yes")
        self.assert_cannot_finish(self.cluster, self.credits)


@long_form
@clients.needs(str(clients.NEW_PYTHON))
class Librdkafka(TwoSites):
    # It waits for a file between its transactions, and repeats the second one after an abortable error.
    PROGRAM = """
        import os, sys, time
        from confluent_kafka import KafkaException, Producer
        bootstrap, topic, moved = sys.argv[1:]
        producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic, "reconnect.backoff.max.ms": 500})
        def commit(value):
            producer.begin_transaction()
            producer.produce(topic, value, partition=0)
            producer.commit_transaction(60)
            print("committed", value, flush=True)
        producer.init_transactions(60)
        commit("first")
        while not os.path.exists(moved):
            time.sleep(0.05)
        try:
            commit("second")
        except KafkaException as error:
            assert error.args[0].txn_requires_abort(), error
            producer.abort_transaction(60)
            commit("repeated")
    """

    def test_after_a_partial_promotion_it_aborts_once_and_goes_on(self):
        port, moved = ports.free_port(), self.folder / f"{self.name}-moved"
        name = Forwarder(port, self.source.port(0))
        self.addCleanup(name.close)
        command = clients.python_command(self.PROGRAM, f"127.0.0.1:{port}", self.credits, moved)
        with Process(command, self.folder / "producer.log") as program:
            self.wait(lambda: stepped.values(self.source.port(0), self.credits), "the first transaction is committed")
            self.wait(lambda: self.link("promote", "--topic", self.credits, exit_codes=None)["changed"], "the topic is promoted")
            name.destination = self.cluster.port(0)
            self.source.kill(0)
            moved.touch()
            self.wait(lambda: not program.running(), "the producer ends")
            self.assertIn("committed repeated", program.output())
        self.wait(lambda: stepped.values(self.cluster.port(0), self.credits) == ["first", "repeated"], "both are readable")


if __name__ == "__main__":
    results.main()
