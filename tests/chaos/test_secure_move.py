"""The cluster that commit 046486f left (tests/released) gets TLS, logins and rights by the steps of docs/secure/security.md, under load.

An idempotent producer and a consumer group run at every step: on the plain listener until rights are reported, then with a login. None
is given an error, the group reads every acknowledged record, and the old records and offsets are the same afterwards. The long form has
twenty times the load, and stays five seconds after each step.
"""

import json
import os
import re
import socket
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import history
import manual
import ports
import results
import wire
from cluster import LONG_FORM, PEER_IS_KAFKA, ROOT, Kronika
from process import Process, wait_for
from security_page import BROKERS, Operator, steps_of_the_move

SAMPLE = ROOT / "tests" / "released" / "046486f.tar.xz"
TOPIC, GROUP, PARTITIONS = "orders", "shop", 6
BYTES_PER_SECOND, RECORDS_A_STEP = (2_000_000, 10_000) if LONG_FORM else (100_000, 12)
TOPIC_AUTHORIZATION_FAILED = 29
# librdkafka mentions every connection that a broker closes or refuses, and goes on.
RECONNECTING = re.compile(r"Disconnected|Connection (refused|reset)|Broken pipe|brokers are down|Broker transport failure")
# The move begins without peer TLS, whatever the layer says.
os.environ.pop("KRONIKA_TEST_PEER_AUTHORITY", None)


class Shop:
    """A producer, and a member of the group."""

    def __init__(self, test, name, port, keys):
        bootstrap = test.cluster.here(f"host1:{port},host2:{port},host3:{port}")
        # Restarts follow each other much faster than an operator's.
        settings = [f"{key}={value}" for key, value in (keys | {"reconnect.backoff.max.ms": 200}).items()]
        self.load = history.Load(bootstrap, TOPIC, PARTITIONS, test.folder, name, settings, bytes_per_second=BYTES_PER_SECOND)
        test.addCleanup(self.load.process.stop)
        settings += ["auto.offset.reset=earliest", "heartbeat.interval.ms=200", "fetch.error.backoff.ms=50"]
        command = ["kcat", "-b", bootstrap, *(f"-X{each}" for each in settings), "-E", "-u", "-f", r"read %p %o\n", "-G", GROUP, TOPIC]
        # kcat writes a record's line in pieces: in one file, its messages would fall between them.
        self.records = test.folder / f"{name}-member.records"
        self.records.touch()
        command = ["bash", "-c", 'exec "$@" >"$0"', self.records, *command]
        self.member = test.enterContext(Process(command, test.folder / f"{name}-member.log"))

    def read(self):
        return {(int(partition), int(offset)) for partition, offset in re.findall(r"read (\d+) (\d+)\n", self.records.read_text())}

    def errors(self):
        told = [line for line in self.member.output().splitlines() if "ERROR" in line and not RECONNECTING.search(line)]
        return self.load.read().failed + self.load.fatal + told


@clients.needs("kcat", "curl")
@unittest.skipIf(PEER_IS_KAFKA or Kronika.missing(), Kronika.missing() or "the data directories are Kronika's")
class SecureMove(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        with tarfile.open(SAMPLE) as sample:
            sample.extractall(self.folder)
        self.hold_former_ports()
        self.cluster = cluster = Operator(self.folder)
        cluster.edit(manual.under("install.md", "Three hosts")[0])
        for broker in range(BROKERS):
            cluster.configure(broker, shards=None)  # the sample's directories have none
            cluster.configure(broker, cluster_peers=cluster.here("1@host1:9192,2@host2:9192,3@host3:9192"),
                              broker_defaults="{group.initial.rebalance.delay.ms: 0}")
        self.addCleanup(cluster.stop)
        cluster.start()
        self.shops = []

    def hold_former_ports(self):
        """The sample's brokers also dial the ports that they were founded with: nobody else may listen there."""
        found = [int(port) for port in re.findall(r"127\.0\.0\.1:(\d+)", (self.folder / "cluster" / "founding").read_text())]
        for port in found:
            wait_for(lambda p=port: ports.is_free(p), 300, f"another run lets go of port {port}")
            self.enterContext(socket.socket()).bind(("127.0.0.1", port))

    def old_content(self):
        """But for the topics that expire or are compacted."""
        sample = json.loads(SAMPLE.with_name("046486f.json").read_text())
        counts = {}
        for name, (count, _) in sample["topics"].items():
            topic = name.rpartition("-")[0]
            counts[topic] = counts.get(topic, 0) + count
        records = {topic: sorted(self.cluster.type(f"kronika topic consume {topic} --format json").stdout.splitlines())
                   for topic in counts.keys() - {"limited", "keys"}}
        self.assertEqual({topic: counts[topic] for topic in records}, {topic: len(lines) for topic, lines in records.items()})
        for group, offsets in sample["groups"].items():
            told = json.loads(self.cluster.type(f"kronika group describe {group} --format json").stdout)
            self.assertEqual(offsets, {f"{one['topic']}-{one['partition']}": one["committed_offset"] for one in told["partitions"]})
        return records

    def assert_all_is_read(self):
        acked = {each for shop in self.shops for each in shop.load.read().acked_offsets()}

        def unread():
            return sorted(acked.difference(*(shop.read() for shop in self.shops)))
        try:
            wait_for(lambda: not unread(), 60, "the group reads what was acknowledged", 0.2)
        except AssertionError as error:
            self.fail(f"{error}; {len(unread())} are missing, first {unread()[:10]}\n{self.shops[-1].member.output()[-4000:]}")
        self.assertEqual([], [error for shop in self.shops for error in shop.errors()])

    def assert_goes_on(self):
        load = self.shops[-1].load
        wanted = len(load.read().acks) + RECORDS_A_STEP
        wait_for(lambda: len(load.read().acks) >= wanted or load.failed, 90, "the load is acknowledged")
        self.assert_all_is_read()

    def take(self, step):
        print(step, flush=True)
        told = self.cluster.follow(step)
        self.assert_goes_on()
        return told

    def plain_connections(self):
        return sum(self.cluster.metric(broker, "kronika_peer_plain_connections") for broker in range(BROKERS))

    def test_the_move(self):
        try:
            self.move()
        except BaseException:
            print(self.cluster.logs(), flush=True)
            raise

    def move(self):
        cluster = self.cluster
        save_founding, add_tls, dial, require, report, enforce, remove_plain = steps_of_the_move()
        before = self.old_content()
        cluster.type(f"kronika topic create {TOPIC} -p {PARTITIONS} -r 3")
        self.shops.append(plain := Shop(self, "plain", 9092, {}))
        self.assert_goes_on()
        self.take(save_founding)
        self.take(add_tls)
        self.assertGreater(self.plain_connections(), 0)
        self.take(dial)
        self.assertEqual(0, self.plain_connections())
        self.take(require)
        told = self.take(report)
        login, password = cluster.login("shop", told), re.findall(r"shown only now: (\w+)", told)[1]
        wait_for(lambda: any(re.search("would_deny.*User:ANONYMOUS", cluster.log(broker)) for broker in range(BROKERS)),
                 30, "the log names the plain clients")
        # kcat is stopped while it is idle: it commits a record that arrives with the signal, and does not print it.
        plain.load.finish()
        self.assert_all_is_read()
        self.assertEqual(0, plain.member.stop(60))
        self.shops.append(Shop(self, "secure", 9094, login))
        self.assert_goes_on()
        self.take(enforce)
        with wire.Connection(cluster.port(0), 30) as anonymous:
            wait_for(lambda: anonymous.leader(TOPIC)[0] == TOPIC_AUTHORIZATION_FAILED, 30, "a plain client is refused")
        self.take(remove_plain)
        self.assertEqual(401, cluster.console_topics()[0])
        self.assertIn(TOPIC, cluster.console_topics("operator", password)[1])
        self.assertTrue(all(ports.is_free(cluster.port(broker)) for broker in range(BROKERS)))
        self.shops[-1].load.finish()
        self.assert_all_is_read()
        self.assert_stored_once()
        self.assertTrue(before == self.old_content(), "the old records have changed")

    def assert_stored_once(self):
        stored = {partition: [] for partition in range(PARTITIONS)}
        for record in map(json.loads, self.cluster.type(f"kronika topic consume {TOPIC} --format json").stdout.splitlines()):
            stored[record["partition"]].append((record["offset"], record["value"][:64].encode()))
        for shop in self.shops:
            verdict = history.compare(shop.load, shop.load.acks, stored)
            print(f"{shop.load.name}: {verdict}, {len(shop.errors())} client errors", flush=True)
            self.assertTrue(verdict.clean(), verdict)
            self.assertEqual(len(shop.load.acks), verdict.records)


if __name__ == "__main__":
    results.main()
