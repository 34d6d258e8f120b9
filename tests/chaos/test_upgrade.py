"""A cluster of an earlier release is upgraded broker by broker under a load: old and new programs work together, the metadata
version rises only when all know it, and then the earlier program is told that it is too old. Before that the way back is open.

A classic group reads an idempotent producer's records all the while. After the raise the same group goes on with the protocol of KIP-848,
and copies the rest in transactions. No offset goes back, and no record is lost or copied twice.

    tests/earlier_release.sh tests/python tests/chaos/test_upgrade.py
"""

import os
import re
import shutil
import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import history
import members
import results
import test_first_release
from chaos import ChaosTest
from cluster import BINARY, SMALL_JOURNAL
from process import Process, run, wait_for

EARLIER = os.environ.get("KRONIKA_EARLIER", "")
NEWEST = 18  # metadata version
GROUP = "readers"
MEMBER = """
    import contextlib, signal, sys, threading
    from confluent_kafka import Consumer, KafkaException, Producer
    bootstrap, group, protocol, topic, copies = sys.argv[1:]
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    common = {"bootstrap.servers": bootstrap, "reconnect.backoff.max.ms": 200, "log_level": 0}
    consumer = Consumer(common | {"group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest",
                                  "enable.auto.commit": False})
    consumer.subscribe([topic])
    if copies:
        producer = Producer(common | {"transactional.id": "copier"})
        producer.init_transactions(30)
    while not stopped.is_set():
        lines = [f"read {each.partition()} {each.offset()}" for each in consumer.consume(500, 0.1) if not each.error()]
        print(*lines, sep="\\n", flush=True)
        # One commit at a time: librdkafka may repeat an automatic commit after a later one, and so move the offsets back.
        if not copies:
            with contextlib.suppress(KafkaException):  # nothing is new, or the coordinator is moving
                consumer.commit(asynchronous=False)
        if not (copies and lines):
            continue
        for end in (producer.abort_transaction, producer.commit_transaction):
            producer.begin_transaction()
            for line in lines:
                producer.produce(copies, line)
            producer.flush(30)
            producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata(), 30)
            end(30)
    consumer.close()
"""


def places(text):
    return [(int(partition), int(offset)) for partition, offset in re.findall(r"read (\d+) (\d+)\n", text)]


@clients.needs("kcat")
@clients.needs_kafka_python()
@unittest.skipUnless(EARLIER, "the long form's layer upgrade runs it, with the previous release")
class Upgrade(ChaosTest):
    SETTINGS = SMALL_JOURNAL
    PARTITIONS = 6
    ENVIRONMENT = {"KRONIKA_BIN": EARLIER}  # noqa: RUF012

    def kronika(self, *words, check=True):
        return run([BINARY, *words, "-b", self.cluster.bootstrap], 60, check)

    def start_with(self, broker, program):
        if self.cluster.exit_code(broker) is None:
            self.cluster.kill(broker)
        self.cluster.restart(broker, {"KRONIKA_BIN": str(program)})
        self.wait_until_ready(broker)

    def refused(self, *words):
        done = self.kronika(*words, check=False)
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def member(self, protocol, topic, copies=""):
        command = clients.python_command(MEMBER, self.cluster.bootstrap, GROUP, protocol, topic, copies)
        return self.enterContext(Process(command, self.folder / f"{protocol}.log"))

    def committed(self):
        return {partition: offset for (_, partition), offset in members.committed(self.cluster.bootstrap, GROUP).items()}

    def wait_for_group(self, load, member):
        """Until it has committed all that is acknowledged now."""
        ends = history.ends(load.read().acks)

        def caught_up():
            self.assertTrue(member.running(), member.output()[-1000:])
            committed = self.committed()
            return all(committed.get(partition, 0) >= end for partition, end in ends.items())
        wait_for(caught_up, 60, "the group has committed what was acknowledged", 0.2)

    def test_upgrade(self):
        topic = self.create("upgraded")
        load = self.load(topic, bytes_per_second=500_000)
        classic = self.member("classic", topic)
        wait_for(lambda: len(load.read().acks) > 500, 30, "the load is acknowledged")
        self.wait_for_group(load, classic)
        commits = members.CommitWatch(self.cluster.bootstrap, GROUP)
        self.addCleanup(commits.stop)
        self.replace_programs(load, classic)
        self.raise_version()
        self.assertEqual(0, classic.stop(30))
        handed_over, copies = self.committed(), self.create("copies")
        copier = self.member("consumer", topic, copies)
        self.kronika("partition", "move", f"{topic}:0", "--to", "3,1", "--wait")
        self.wait_for_group(load, copier)
        self.kronika("partition", "move", f"{topic}:0", "--to", "1,2,3", "--wait")
        self.wait_for_group(load.finish(), copier)
        self.assertEqual((0, []), (copier.stop(30), commits.stop()))
        self.assert_load_is_well(load)
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), "an upgrade")
        self.go_back(2)
        acknowledged = load.acked_offsets()
        rest = {(partition, offset) for partition, offset in acknowledged if offset >= handed_over[partition]}
        self.assertEqual(set(), acknowledged - rest - set(places(classic.output())), "the classic member missed these")
        self.assertTrue(rest)
        self.assertCountEqual(rest, places(clients.kcat(self.cluster.bootstrap, "-C", "-t", copies, "-e", "-q")))
        print(f"{len(acknowledged)} records, the last {len(rest)} copied in transactions; the offsets were read {commits.rounds} times")

    def replace_programs(self, load, member):
        def replace(broker, program):
            self.start_with(broker, program)
            self.wait_in_sync(load.topic)
            self.wait_for_group(load, member)
        replace(0, BINARY)
        earlier = self.cluster.status(0)["metadata_version"]
        self.assertLess(earlier, NEWEST)
        told = self.refused("cluster", "upgrade")
        for broker in (2, 3):
            self.assertIn(f"broker {broker} at", told)
        self.create("meanwhile", 1)
        for broker in (1, 2):
            replace(broker, BINARY)
        # The way back is open, also from the checkpoint of an orderly stop.
        os.kill(self.cluster.pid(0), signal.SIGTERM)
        wait_for(lambda: self.cluster.exit_code(0) == 0, 30, "the broker has stopped")
        for program in (EARLIER, BINARY):
            replace(0, program)
        self.assertEqual(earlier, self.cluster.status(0)["metadata_version"])

    def raise_version(self):
        self.assertIn(f"can be raised to {NEWEST}", self.kronika("cluster", "upgrade", "--dry-run").stdout)
        self.kronika("cluster", "upgrade")
        for broker in range(self.BROKERS):
            self.assertEqual(NEWEST, self.cluster.status(broker)["metadata_version"])

    def go_back(self, broker):
        """The earlier program says why it cannot take part, and does no harm."""
        self.cluster.kill(broker)
        self.cluster.restart(broker, {"KRONIKA_BIN": EARLIER}, check=False)
        wait_for(lambda: self.cluster.exit_code(broker) is not None, 20, "the earlier program ends")
        self.assertRegex(self.cluster.log(broker), f"metadata version {NEWEST}")
        self.cluster.restart(broker, {"KRONIKA_BIN": str(BINARY)})
        self.wait_until_ready(broker)


@unittest.skipUnless(EARLIER, "the long form's layer upgrade runs it, with the previous release")
class BelowVersion17(test_first_release.FirstRelease):
    """The previous release runs a cluster whose version was never raised."""

    def test_a_new_broker_waits_and_can_go_back_until_all_have_stopped(self):
        self.start(program=(EARLIER,))
        for goes_back in (True, False):
            self.brokers.pop().stop()
            self.start(until="waiting: an older release runs on brokers 1, 2", only=(2,))
            self.assertEqual([1, 1], [self.metadata_version(broker) for broker in (0, 1)])
            if goes_back:
                self.brokers.pop().stop()
                self.start(program=(EARLIER,), only=(2,))
        for broker in self.brokers[:2]:
            broker.stop()
        self.start(only=(0,))
        self.assertEqual(17, self.metadata_version(0))
        self.start(program=(EARLIER,), only=(1,))
        self.assert_all_there()

    def test_nothing_migrates_while_an_older_broker_that_started_late_answers(self):
        self.start(until="waiting for quorum to migrate", only=(0,))
        late = self.launch(1, (EARLIER,))
        wait_for(lambda: " is the controller" in late.output(), 30, "the two have a leader")
        self.start(until="waiting", only=(2,))
        self.assertEqual(1, self.metadata_version(0))
        late.stop()
        wait_for(lambda: self.ready(0) and self.ready(2), 60, "the others migrate")
        self.assert_all_there()

    def test_an_empty_broker_stops_with_the_way_out(self):
        self.start(program=(EARLIER,))
        self.brokers.pop().stop()
        node, admin = self.founded / "node2", f"127.0.0.1:{self.port + 552}"
        shutil.rmtree(node / "data")
        run([BINARY, "format", "--config", node / "kronika.yaml", "--from", f"http://{admin}", "--replace", "3"])
        directory = re.search(r"directory (\S+)", (node / "data" / "identity").read_text())[1]
        joiner = self.launch(2)
        replace = [EARLIER, "broker", "replace", "3", f"--uuid={directory}", "--admin", admin]
        wait_for(lambda: run(replace, check=False).returncode == 0 or not joiner.running(), 60, "it is admitted")
        self.assertNotEqual(0, joiner.wait(30))
        self.assertRegex(joiner.output(), "an older release runs this cluster at metadata version 1.*stop all brokers")
        self.assertEqual(1, self.metadata_version(0))


if __name__ == "__main__":
    results.main()
