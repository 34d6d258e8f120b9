"""Fetch sessions, reading from the consumer's rack, and compression by the topic, each with a stock client and on the wire.
The stock clients of sessions are in test_fetch_sessions.py.

Seen to fail: with RackAwareReplicaSelector taken out of the settings the follower serves no fetch; with compression.type left as it is
the stored codec is the producer's.
"""

import struct
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
import wire
from cluster import ClusterTest
from process import wait_for

NOT_FOUND, WRONG_EPOCH = 70, 71
MOST_BYTES = 200  # of an idle fetch, each way


class Session:
    """A connection that fetches in a session; keeps the sizes of the last request and answer."""

    def __init__(self, port):
        self.connection = wire.Connection(port)
        self.id = self.epoch = 0

    def fetch(self, topic, offsets=None, forgotten=(), wait_ms=200):
        """(error, {partition: records' bytes}) from Fetch version 11."""
        asked = [struct.pack(">iiqqi", partition, -1, offset, -1, 1 << 20) for partition, offset in (offsets or {}).items()]
        gone = [struct.pack(">i", partition) for partition in forgotten]
        body = struct.pack(">iiiibii", -1, wait_ms, 1, 1 << 25, 0, self.id, self.epoch)
        body += wire.array([wire.string(topic) + wire.array(asked)] if asked else [])
        body += wire.array([wire.string(topic) + wire.array(gone)] if gone else []) + wire.string("")
        self.connection.send(wire.FETCH, 11, body)
        self.request_bytes = len(body) + 18
        _, answer = self.connection.receive()
        self.answer_bytes = len(answer) + 8
        reader = wire.Reader(answer)
        _, error, self.id = reader.take("ihi")

        def one_partition(r):
            partition, failed, _, _, _ = r.take("ihqqq")
            r.array(lambda x: x.take("qq"))
            r.take("i")
            assert failed == 0, f"partition {partition}: error {failed}"
            return partition, len(r.bytes(max(0, r.take("i"))))
        told = reader.array(lambda r: (r.string(), r.array(one_partition)))
        self.epoch += 1
        return error, {partition: size for _, partitions in told for partition, size in partitions}


class Sessions(ClusterTest):
    BROKERS = 1
    PARTITIONS = 1000

    def test_a_thousand_partitions(self):
        topic = self.topic("wide")
        self.cluster.command("topic", "create", topic, "-p", str(self.PARTITIONS))
        session = Session(self.cluster.port(0))
        self.addCleanup(session.connection.socket.close)
        error, told = session.fetch(topic, dict.fromkeys(range(self.PARTITIONS), 0))
        self.assertEqual((0, self.PARTITIONS), (error, len(told)))
        self.assertGreater(session.id, 0)
        self.assertEqual(self.PARTITIONS, self.cluster.metric(0, "kronika_fetch_session_partitions"))
        self.assertEqual((0, {}), session.fetch(topic))
        self.assertLessEqual(max(session.request_bytes, session.answer_bytes), MOST_BYTES)
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "700", stdin="news\n")
        _, told = session.fetch(topic)
        self.assertEqual([700], list(told))
        self.assertEqual((0, {}), session.fetch(topic, forgotten=[700]))
        session.epoch += 1
        self.assertEqual((WRONG_EPOCH, {}), session.fetch(topic))
        with wire.Connection(self.cluster.port(0)) as other:
            session.connection.socket.close()
            session.connection, session.id, session.epoch = other, 1, 4
            self.assertEqual((NOT_FOUND, {}), session.fetch(topic))
        wait_for(lambda: self.cluster.metric(0, "kronika_fetch_sessions") == 0, 10, "the session ends with its connection")


class Racks(ClusterTest):
    SETTINGS: ClassVar = {"broker_defaults": "{replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector}"}
    NEAR = 1  # stands in the consumer's rack

    def fetches(self, broker):
        lines = self.cluster.get(broker, "/metrics").splitlines()
        return sum(int(line.rsplit(" ", 1)[1]) for line in lines if line.startswith('kronika_requests_total{api="Fetch"}'))

    def test_a_consumer_reads_in_its_rack(self):
        self.cluster.kill(self.NEAR)
        config = self.cluster.config(self.NEAR)
        config.write_text(config.read_text() + "\nrack: cellar\n")
        self.cluster.restart(self.NEAR)
        wait_for(lambda: self.cluster.ready(self.NEAR), 30, "the broker is back")
        topic = self.topic("near")
        self.cluster.command("topic", "create", topic, "-p", "6")
        with wire.Connection(self.cluster.port(0)) as connection:
            partition, leader = next((p, node - 1) for p in range(6) for node in [connection.leader(topic, p)[1]] if node - 1 != self.NEAR)
        sent = [f"record {number}" for number in range(1000)]
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", str(partition), stdin="\n".join(sent) + "\n")
        with wire.Connection(self.cluster.port(self.NEAR)) as follower:
            wait_for(lambda: follower.fetch_from_replica(topic, partition)[:2] == (0, len(sent)), 30, "the follower has caught up")

        def read(*words):
            before = self.fetches(self.NEAR)
            told = clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-p", str(partition), "-o", "beginning", "-c", "1000", *words)
            self.assertEqual(sent, told.splitlines())
            return self.fetches(self.NEAR) - before
        self.assertEqual(0, read(), f"broker {leader} serves a consumer without a rack")
        # The leader serves it if the follower has stalled for half a second, as it may on a busy machine.
        self.assertTrue(any(read("-X", "client.rack=cellar") > 0 for _ in range(3)), "the follower serves the consumer in its rack")


class Compression(ClusterTest):
    BROKERS = 1

    def test_the_topic_decides(self):
        for wanted, stored in {"gzip": "gzip", "snappy": "snappy", "lz4": "lz4", "zstd": "zstd", "uncompressed": "none"}.items():
            topic = self.topic(wanted)
            self.cluster.command("topic", "create", topic, "-p", "1", "-c", f"compression.type={wanted}")
            sent = []
            for codec in ("none", "zstd"):
                lines = [f"{codec} {number} " + "x" * 200 for number in range(500)]
                clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-z", codec, stdin="\n".join(lines) + "\n")
                sent += lines
            self.assertEqual({stored}, set(wire.stored_codecs(self.cluster, topic)))
            read = clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-o", "beginning", "-c", str(len(sent)))
            self.assertEqual(sent, read.splitlines())

    def test_a_batch_that_is_too_large_then(self):
        topic = self.topic("large")
        self.cluster.command("topic", "create", topic, "-p", "1", "-c", "compression.type=uncompressed", "-c", "max.message.bytes=10000")
        done = self.cluster.command("topic", "produce", topic, "--compression", "zstd", stdin="x" * 50_000 + "\n", check=False)
        self.assertNotEqual(0, done.returncode)
        self.assertIn("compression.type", done.stderr)


if __name__ == "__main__":
    results.main()
