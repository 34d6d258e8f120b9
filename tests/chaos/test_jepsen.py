"""What Jepsen and others found in Kafka, Redpanda and Bufstream, each brought about step by step. Numbers are of Redpanda's issues.

docs/internals/testing.md names the tests of the findings that are about disks and elections alone.

Seen to fail (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...): the late EndTxn with end-keeps-epoch, 3039 with
duplicate-appended-twice, the decision with markers-not-resent.
"""

import copy
import struct
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import results
import stepped
import wire
from cluster import LONG_FORM, SMALL_JOURNAL, ClusterTest, long_form
from process import wait_for
from schemas import APIS, ERRORS, Codec
from stepped import FirstVersionProducer, Producer

STATE = "__transaction_state"
BOTH_VERSIONS = (FirstVersionProducer, Producer)


class Findings(ClusterTest):
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, "
                                                   "transaction.abort.timed.out.transaction.cleanup.interval.ms: 100}"}

    def setUp(self):
        self.ports = [self.cluster.port(i) for i in range(self.BROKERS)]  # of the brokers that answer
        self.left, self.right = self.create(), self.create()

    def create(self, replicas=3):
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "-p", "1", "-r", str(replicas))
        return topic

    def producer(self, kind=Producer, **options):
        return kind(self.ports, self.topic("producer"), **options)

    def leader(self, topic):
        def leads(port):
            with wire.Connection(port) as connection:
                return connection.end_offset(topic)[0] == 0
        return wait_for(lambda: next(filter(leads, self.ports), None), 30, f"{topic} has a leader") - self.cluster.port(0)

    @contextmanager
    def without(self, broker, paused=False):
        (self.cluster.pause if paused else self.cluster.kill)(broker)
        self.ports.remove(self.cluster.port(broker))
        try:
            yield
        finally:
            (self.cluster.resume if paused else self.cluster.restart)(broker)
            self.ports.append(self.cluster.port(broker))
            wait_for(lambda: self.cluster.ready(broker), 30, f"broker {broker} is ready")

    def end_offset(self, topic):
        topics = [{"name": topic, "partitions": [{"timestamp": -1}]}]
        return stepped.ask(self.ports, "ListOffsets", 2, replica_id=-1, topics=topics)["offset"]

    def assert_committed(self, topic, expected, ports=None):
        """No transaction stays open in the topic, and each replica gives these values to read_committed."""
        end = self.end_offset(topic)
        for port in ports or self.ports:
            def stable(port=port):
                return stepped.ask([port], "Fetch", 11, topics=[{"topic": topic, "partitions": [{}]}])["last_stable_offset"] >= end
            wait_for(stable, 30, f"no transaction is open in {topic}")
            self.assertEqual(expected, stepped.values(port, topic))

    def assert_refused(self, error, step, *arguments):
        with self.assertRaises(stepped.Refused) as caught:
            step(*arguments)
        self.assertEqual(ERRORS[error], caught.exception.told["error_code"])
        return caught.exception.told

    def error_of_a_late_batch(self, broker, producer, topic, meanwhile):
        """The producer's next batch waits in the socket of a paused broker, while the others go on."""
        api, codec = APIS["Produce"], Codec(APIS["Produce"], producer.PRODUCE)
        request = copy.deepcopy(producer).produce_request(topic, "", "late") | {"transactional_id": producer.name}
        with wire.Connection(self.cluster.port(broker), 30) as connection:
            connection.api_versions()
            with self.without(broker, paused=True):
                connection.send(api.key, codec.version, codec.write(api.request, request), b"\0")
                meanwhile()
            reader = wire.Reader(connection.receive()[1])
        reader.tags()
        return stepped.innermost(codec.read(api.response, reader))["error_code"]

    def test_kafka_a_late_end_txn_misses_the_next_transaction(self):
        """A late abort lost the first half of the next transaction; a late commit showed records that were aborted."""
        for commit, expected in ((False, ["first half", "second half"]), (True, ["earlier"])):
            topic = self.left if commit else self.right
            producer = self.producer().write(topic, "", "earlier")
            late = copy.deepcopy(producer)
            producer.end(commit).write(topic, "", "first half")
            self.assert_refused("PRODUCER_FENCED", late.end, commit)
            producer.write(topic, "", "second half").end(not commit)
            self.assert_committed(topic, expected)

    def test_kafka_a_late_end_txn_with_the_same_epoch_ends_the_next_transaction(self):
        """The limit of the first version that docs/reference/groups.md names. This producer is told, and nothing hangs."""
        producer = self.producer(FirstVersionProducer).write(self.left, "", "earlier")
        late = copy.deepcopy(producer)
        producer.end(False).write(self.left, "", "first half")
        late.end(False)
        self.assert_committed(self.left, [])
        self.assert_refused("INVALID_TXN_STATE", producer.write, self.left, "", "second half")
        self.assert_refused("INVALID_TXN_STATE", producer.end, True)

    def test_kafka_late_requests_leave_no_hanging_transaction(self):
        for kind, error in zip(BOTH_VERSIONS, ("INVALID_TXN_STATE", "INVALID_PRODUCER_EPOCH"), strict=True):
            producer = self.producer(kind).write(self.left, "", "aborted")
            late = copy.deepcopy(producer)
            producer.end(False)
            self.assert_committed(self.left, [])
            self.assert_refused(error, late.write, self.left, "", "late")
        producer.write(self.left, "", "next")
        self.assert_refused("INVALID_PRODUCER_EPOCH", late.write, self.right, "", "late")
        self.assert_refused("INVALID_PRODUCER_EPOCH", late.offset, "late", self.left, 1)
        producer.end(True)
        self.assert_committed(self.left, ["next"])
        self.assert_committed(self.right, [])

    def test_redpanda_3039_a_batch_that_is_sent_again_to_the_next_leader_is_stored_once(self):
        producer = self.producer().write(self.left, "", "first")
        request = producer.produce_request(self.left, "", "second")
        producer.ask("Produce", 12, **request)
        with self.without(self.leader(self.left)):
            self.assertEqual(1, producer.ask("Produce", 12, **request)["base_offset"])
            producer.end(True)
        self.assert_committed(self.left, ["first", "second"])

    @long_form
    def test_redpanda_3003_a_paused_leader_gives_no_offset_a_second_value(self):
        producer = self.producer().write(self.left, "", "before")

        def meanwhile():
            producer.end(True).write(self.left, "", "after").end(True)
        self.assertNotEqual(0, self.error_of_a_late_batch(self.leader(self.left), producer, self.left, meanwhile))
        self.assert_committed(self.left, ["before", "after"])

    def test_redpanda_3036_no_aborted_read_and_no_circular_flow(self):
        one, other = self.producer(), self.producer()
        for producer, topic in ((one, self.left), (other, self.right), (one, self.right), (other, self.left)):
            producer.write(topic, "", producer.name)
        with self.without(self.leader(self.left)):
            for topic in (self.left, self.right):
                self.assertEqual([], stepped.values(self.cluster.port(self.leader(topic)), topic))
            one.end(False)
            other.end(True)
        for topic in (self.left, self.right):
            self.assert_committed(topic, [other.name])

    @long_form
    def test_redpanda_5090_a_new_leaders_first_answer_has_all_that_was_acknowledged(self):
        producer = self.producer().write(self.left, "", "acknowledged")
        with self.without(self.leader(self.left)):
            self.assertEqual(1, self.end_offset(self.left))
        producer.end(True)
        with self.without(self.leader(STATE)):
            self.assertIn(producer.state(), ("PrepareCommit", "CompleteCommit"))

    def test_redpanda_6018_partitions_stay_in_a_transaction_over_an_election(self):
        producers = [self.producer(kind).write(self.left, "", "before") for kind in BOTH_VERSIONS]
        producers[1].offset("readers", self.left, 7)
        with self.without(self.leader(STATE)):
            for producer in producers:
                producer.write(self.right, "", "after").end(True)
        self.assert_committed(self.left, ["before"] * 2)
        self.assert_committed(self.right, ["after"] * 2)
        self.assertEqual(7, wait_for(lambda: stepped.stable_offset(self.ports, "readers", self.left), 30, "the offset is stable"))

    def test_a_decision_is_carried_out_although_its_coordinator_died_before_a_marker(self):
        single = self.create(replicas=1)
        self.addCleanup(self.cluster.command, "topic", "delete", single)
        producer = self.producer().write(self.left, "", "whole").write(single, "", "whole")
        again = copy.deepcopy(producer)
        holder = self.leader(single)
        with self.without(holder):
            producer.end(True)
            with self.without(self.leader(STATE)):
                pass
            self.assertEqual(producer.identity, again.end(True).identity)
        self.assert_committed(self.left, ["whole"])
        self.assert_committed(single, ["whole"], [self.cluster.port(holder)])

    @long_form
    def test_a_deposed_coordinator_confirms_no_batch(self):
        """It still leads the partition, which has one replica; its successor has aborted the transaction."""
        producer = self.producer(FirstVersionProducer)
        coordinator = self.leader(STATE)
        single = self.create(replicas=1)
        self.addCleanup(self.cluster.command, "topic", "delete", single)
        self.cluster.command("partition", "move", f"{single}:0", "--to", str(coordinator + 1), "--wait")
        producer.add(single)
        self.assertNotEqual(0, self.error_of_a_late_batch(coordinator, producer, single, lambda: producer.end(False)))
        self.assert_committed(single, [], [self.cluster.port(coordinator)])

    @long_form
    def test_transactions_go_on_when_the_epochs_run_out(self):
        name = self.producer().name
        with wire.Connection(self.cluster.port(self.leader(STATE)), 30) as connection:
            for _ in range(32_760 // 60):
                sent = [connection.send(wire.INIT_PRODUCER_ID, 0, wire.string(name) + struct.pack(">i", 1000)) for _ in range(60)]
                self.assertEqual(sent, [connection.receive()[0] for _ in sent])
        producer = Producer(self.ports, name)
        first_id, values = producer.identity["producer_id"], []
        self.assertGreater(producer.identity["producer_epoch"], 32_000)
        while producer.identity["producer_id"] == first_id:
            values.append(str(len(values)))
            again = copy.deepcopy(producer.write(self.left, "", values[-1]))
            producer.end(True)
        with self.without(self.leader(STATE)):
            self.assertEqual(producer.identity, again.end(True).identity)
            producer.write(self.left, "", "new id").end(True)
        self.assert_committed(self.left, [*values, "new id"])

    def test_bufstream_no_answer_has_a_spurious_offset_of_zero(self):
        producer = self.producer().write(self.left, "", "at zero")
        request = producer.produce_request(self.left, "", "at one")
        self.assertEqual([1, 1], [producer.ask("Produce", 12, **request)["base_offset"] for _ in range(2)])
        Producer(self.ports, producer.name)
        self.assertEqual(-1, self.assert_refused("INVALID_PRODUCER_EPOCH", producer.write, self.left, "", "fenced")["base_offset"])

    def test_bufstream_consumers_and_producers_do_not_stick_behind_an_abandoned_transaction(self):
        gone = self.producer(timeout_ms=1500).write(self.left, "", "abandoned")
        self.producer().write(self.left, "", "behind").end(True)
        self.assert_committed(self.left, ["behind"])
        self.assert_refused("INVALID_TXN_STATE", gone.end, True)
        Producer(self.ports, gone.name).write(self.left, "", "again").end(True)
        self.assert_committed(self.left, ["behind", "again"])

    def test_bufstream_a_healthy_cluster_loses_no_committed_record(self):
        def work(producer):
            committed = {}
            for number in range(200 if LONG_FORM else 9):
                value, commit = f"{producer.name} {number}", number % 3 != 0
                offset = producer.write(self.left, "", value).last_offset
                producer.end(commit)
                if commit:
                    committed[offset] = value
            return committed
        with ThreadPoolExecutor(4) as pool:
            told = pool.map(work, [self.producer(kind) for kind in BOTH_VERSIONS * 2])
            in_order = sorted(record for committed in told for record in committed.items())
        self.assert_committed(self.left, [value for _, value in in_order])


if __name__ == "__main__":
    results.main()
