"""Network threads, which serve Produce and Fetch on a broker with shards: what must hold for the broker as a whole, and one that stalls."""

import json
import re
import struct
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import results
import stepped
import wire
from cluster import BINARY, SMALL_JOURNAL, ClusterTest
from process import run, wait_for
from schemas import APIS, ERRORS
from secured import SecuredTest
from shard_threads import needs_shards, stopped, threads_named

THREADS = 2
STALL_WARNING = 'kronika_health_warning{kind="network_thread_stalled"} 1\n'
DENIED = ERRORS["TOPIC_AUTHORIZATION_FAILED"]


def batch(value=b"v"):
    return wire.batch([value], int(time.time() * 1000))


def produce(connection, topic, value=b"v"):
    """The whole response."""
    data = [{"name": topic, "partition_data": [{"index": 0, "records": batch(value)}]}]
    return APIS["Produce"].ask(connection, 12, acks=-1, timeout_ms=20_000, topic_data=data)


def connections_by_thread(cluster):
    metrics = cluster.get(0, "/metrics")
    return [int(count) for count in re.findall(r"(?m)^kronika_network_thread_connections{.*} (\d+)$", metrics)]


class OnEachThread(SecuredTest):
    """One broker. A test starts without connections."""

    SETTINGS: ClassVar = {"shards": str(THREADS)}
    USERS = ("alice", "bob")

    def setUp(self):
        self.name = self.topic()
        self.cluster.command("topic", "create", self.name, "-p", "1")
        with self.cluster.as_root() as connection:
            wait_for(lambda: connection.end_offset(self.name)[0] == 0, 30, "the partition has a leader")
        wait_for(lambda: self.cluster.metric(0, "kronika_connections") == 0, 30, "the earlier connections have ended")

    def connect_to_each(self, user="alice", **options):
        connections = [self.enterContext(self.cluster.connect(0, "SASL_SSL", user, **options)) for _ in range(THREADS)]
        for connection in connections:
            connection.fetch(self.name, wait_ms=0)
        self.assertEqual([1] * THREADS, connections_by_thread(self.cluster))
        return connections


@needs_shards
class OneBroker(OnEachThread):
    def test_requests_that_alternate_see_each_other(self):
        """Over TLS, whose read-ahead has to move with the socket."""
        connection = self.connect_to_each()[0]
        moves = self.cluster.metric(0, "kronika_network_thread_moves_total")
        topics = wire.array([wire.string(self.name) + wire.array([bytes(4) + wire.blob(batch())])])
        body = wire.string(None) + struct.pack(">hi", -1, 10_000) + topics
        for _ in range(50):
            connection.send(wire.PRODUCE, 3, body)
            connection.send(wire.LIST_OFFSETS, 1, connection.end_offset_body(self.name, 0))
        ends = [connection.told_end(wire.Reader([connection.receive(), connection.receive()][1][1])) for _ in range(50)]
        self.assertEqual([(0, end) for end in range(1, 51)], ends)
        self.assertEqual(moves + 49, self.cluster.metric(0, "kronika_network_thread_moves_total"))

    def test_a_fetch_is_woken_by_a_producer_on_another_thread(self):
        consumer, producer = self.connect_to_each()
        consumer.send(wire.FETCH, 4, consumer.fetch_body(self.name, 0, 0, 1 << 20, 600_000))
        self.assertEqual((0, 0), producer.produce(self.name, batch(b"awaited")))
        self.assertIn(b"awaited", consumer.receive()[1])

    def test_metrics_and_the_client_list_cover_all_threads(self):
        names = ("kronika_topic_produced_records_total", "kronika_client_bytes_received_total", "kronika_request_errors_total")
        connections = self.connect_to_each(client="counted")
        before = [self.cluster.metric(0, name) for name in names]
        for connection in connections:
            connection.produce(self.name, batch(b"x" * 10_000))
            connection.produce(self.name, batch(), partition=7)
        records, received, errors = (self.cluster.metric(0, name) - old for name, old in zip(names, before, strict=True))
        self.assertEqual((THREADS, THREADS), (records, errors))
        self.assertGreater(received, THREADS * 10_000)
        row, = json.loads(self.cluster.command("client", "list", "counted", "--format", "json").stdout)
        self.assertEqual(("alice", THREADS, 3 * THREADS, THREADS), (row["user"], row["connections"], row["requests"], row["errors"]))

    def test_a_quota_holds_for_all_threads_together(self):
        """The burst is ten seconds of the rate, and each request takes nine."""
        self.cluster.command("quota", "set", "--client-id", "limited", "producer_byte_rate=1000")
        reported = [produce(connection, self.name, b"x" * 9000) for connection in self.connect_to_each(client="limited")]
        self.assertEqual([False, True], [response["throttle_time_ms"] > 0 for response in reported])

    def test_a_request_that_was_given_up_during_a_pause_is_dropped(self):
        """It is for the main loop, and the pause is on a network thread."""
        self.cluster.command("quota", "set", "--client-id", "impatient", "producer_byte_rate=1000")
        with self.cluster.connect(0, "PLAINTEXT", client="impatient") as connection:
            self.assertGreater(produce(connection, self.name, b"x" * 12_000)["throttle_time_ms"], 1000)
            connection.send(wire.DELETE_TOPICS, 1, wire.array([wire.string(self.name)]) + struct.pack(">i", 30_000))
        wait_for(lambda: self.cluster.metric(0, "kronika_connections") == 0, 30, "the broker notices the end")
        self.assertIn(self.name, self.cluster.command("topic", "list").stdout)

    def test_a_deleted_user_loses_its_connections(self):
        connections = self.connect_to_each("bob")
        run([BINARY, "user", "delete", "bob", "-b", self.cluster.addresses("SSL"), "--command-config", self.cluster.properties("SSL")])
        for connection in connections:
            self.assertRaises(ConnectionError, connection.receive)

    def test_a_stalled_thread_gets_no_connections(self):
        stuck, other = self.connect_to_each()
        with stopped(threads_named("network", self.cluster.pid(0))[1]):
            stuck.send(wire.FETCH, 4, stuck.fetch_body(self.name, 0, 0, 1 << 20, 0))
            self.assertEqual(0, other.produce(self.name, batch())[0])
            wait_for(lambda: STALL_WARNING in self.cluster.get(0, "/metrics"), 20, "the metrics warn", 0.2)
            health = self.cluster.command("cluster", "health", "--format", "json", check=False).stdout
            self.assertIn("broker 1's network thread 1 has been stalled", health)
            for _ in range(3):
                self.assertEqual(0, self.enterContext(self.cluster.connect(0, "PLAINTEXT")).produce(self.name, batch())[0])
        self.assertEqual((0, 4), stuck.fetched(wire.Reader(stuck.receive()[1]))[:2])
        wait_for(lambda: STALL_WARNING not in self.cluster.get(0, "/metrics"), 20, "the warning ends", 0.2)


@needs_shards
class Rights(OnEachThread):
    RIGHTS = "enforce"

    def test_a_change_of_rights_applies_to_the_next_request_on_every_thread(self):
        connections = self.connect_to_each()
        self.assertEqual([DENIED] * THREADS, [each.produce(self.name, batch())[0] for each in connections])
        self.cluster.allow("User:alice", "write", "topic", self.name)
        self.assertEqual([0] * THREADS, [each.produce(self.name, batch())[0] for each in connections])
        self.cluster.allow("User:alice", "write", "topic", self.name, deny=True)
        self.assertEqual([DENIED] * THREADS, [each.produce(self.name, batch())[0] for each in connections])

        def denials():
            return re.findall(rf'(?i)event=denied .*operation="write".*resource="{self.name}"', self.cluster.log(0))
        self.assertEqual(1, len(wait_for(denials, 10, "the denial is logged")), "equal denials get one line")


@needs_shards
class Sessions(OnEachThread):
    SETTINGS: ClassVar = OnEachThread.SETTINGS | {"broker_defaults": "{connections.max.reauth.ms: 6000}"}

    def test_a_session_ends_at_its_expiry_unless_it_is_renewed(self):
        renewed, expired = self.connect_to_each()
        for connection in (renewed, expired):
            connection.send(wire.FETCH, 4, connection.fetch_body(self.name, 0, 0, 1 << 20, 600_000))
        for connection in (renewed, expired):
            self.assertEqual((0, 0, b""), connection.fetched(wire.Reader(connection.receive()[1])), "a waiting fetch ends with the session")
        renewed.log_in("alice", self.cluster.password("alice"))
        self.assertEqual(0, renewed.fetch(self.name, wait_ms=0)[0])
        self.assertRaises(ConnectionError, expired.fetch, self.name, wait_ms=0)
        wait_for(lambda: 'reason="the session expired"' in self.cluster.log(0), 10, "the audit log has it")


@needs_shards
class TwoBrokers(ClusterTest):
    BROKERS = 2
    SETTINGS: ClassVar = SMALL_JOURNAL | {"shards": str(THREADS)}

    def test_a_broker_without_the_partition_names_its_leader(self):
        name = self.topic()
        self.cluster.command("topic", "create", name, "-p", "1", "-r", "1")

        def leader_known_to_both():
            reported = [stepped.partitions(self.cluster.port(broker), name) for broker in range(self.BROKERS)]
            return all(each and each[0]["leader_id"] > 0 for each in reported) and reported[0][0]
        led = wait_for(leader_known_to_both, 30, "both brokers know the leader")
        partition = bytes(4) + wire.uvarint(len(batch()) + 1) + batch() + b"\0"
        topics = wire.compact_array([wire.compact_string(name) + wire.compact_array([partition]) + b"\0"])
        with wire.Connection(self.cluster.port(2 - led["leader_id"])) as connection:
            response = connection.request(wire.PRODUCE, 10, struct.pack(">bhi", 0, -1, 10_000) + topics + b"\0", flexible=True).content
        self.assertIn(struct.pack(">ih", 0, ERRORS["NOT_LEADER_OR_FOLLOWER"]), response)
        self.assertIn(struct.pack(">bbii", 0, 9, led["leader_id"], led["leader_epoch"]), response, "the tagged field current_leader")
        self.assertIn(b"127.0.0.1" + struct.pack(">i", self.cluster.port(led["leader_id"] - 1)), response, "its endpoint")


if __name__ == "__main__":
    results.main()
