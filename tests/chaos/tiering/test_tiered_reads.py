"""Stock clients read ten times the local retention unchanged, with all codecs and aborted transactions, while leaders are killed and
partitions move. Then retention empties the bucket.

The short form has librdkafka and Garage. The long form adds SeaweedFS, Java, kafka-python, a share group, and damaged objects.
"""

import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import object_stores
import results
import wire
from cluster import LONG_FORM, repeats
from process import Process, wait_for
from tiered_cluster import LOCAL_START, MIB, START, TieredTest

KAFKA_STORAGE_ERROR = 56
ROUNDS = 24 if LONG_FORM else 6  # each brings a partition more than 2 MiB
# The transactions of five producers overlap, and every third one aborts. It prints the committed records.
WRITER = """
    import random, sys
    from confluent_kafka import Producer
    bootstrap, topic, rounds = sys.argv[1:]
    producers = [Producer({"bootstrap.servers": bootstrap, "transactional.id": topic + codec, "compression.type": codec,
                           "batch.size": 100_000}) for codec in ("none", "gzip", "snappy", "lz4", "zstd")]
    for producer in producers:
        producer.init_transactions(60)
    sent, turns = {}, int(rounds) * len(producers)
    for turn in range(turns + len(producers)):
        producer = producers[turn % len(producers)]
        if before := sent.pop(turn - len(producers), None):
            assert not any(record.error() for record in before)
            if turn % 3 == 0:
                producer.abort_transaction(60)
            else:
                producer.commit_transaction(60)
                for record in before:
                    print(record.partition(), record.offset(), record.timestamp()[1], record.value().decode())
        if turn < turns:
            producer.begin_transaction()
            for number in range(300):
                producer.produce(topic, random.randbytes(2000).hex() + "-" * 500, partition=number % 2,
                                 on_delivery=lambda _, record: sent.setdefault(turn, []).append(record))
            assert producer.flush(60) == 0
"""
KAFKA_PYTHON = """
    import itertools, sys, kafka
    consumer = kafka.KafkaConsumer(sys.argv[2], bootstrap_servers=sys.argv[1], auto_offset_reset="earliest",
                                   isolation_level="read_committed", consumer_timeout_ms=60_000)
    for record in itertools.islice(consumer, int(sys.argv[3])):
        print(record.partition, record.offset, record.timestamp, record.value.decode())
"""


def records_of(text):
    """(partition, offset, timestamp, value), by partition, and within each as they came."""
    fields = [line.split() for line in clients.lines(text)]
    return sorted(((*map(int, each[:3]), each[3]) for each in fields), key=lambda record: record[0])


class OnGarage(TieredTest):
    BROKERS = 4

    def disturb(self, topic):
        """Kills the first partition's leader, and moves all partitions off it."""
        wait_for(lambda: self.all_led(topic), 30, "all partitions are led")
        leader = self.partitions(topic)[0][1]
        self.cluster.kill(leader - 1)
        self.cluster.restart(leader - 1)
        self.wait_until_ready(leader - 1)
        others = ",".join(str(node) for node in range(1, self.BROKERS + 1) if node != leader)
        self.cluster.command("partition", "move", topic, "--to", others, "--wait", seconds=120)

    def disturbed(self, topic, client):
        """What `client` returns in each of the runs that it makes during one disturbance."""
        with ThreadPoolExecutor() as pool:
            disturbance, runs = pool.submit(self.disturb, topic), []
            while not disturbance.done():
                runs.append(records_of(client(topic)))
            disturbance.result()
        return runs

    def by_kcat(self, topic):
        return clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-E", "-X", "check.crcs=true", "-f", "%p %o %T %s\n")

    def by_kafka_python(self, topic):
        return clients.python(KAFKA_PYTHON, self.cluster.bootstrap, topic, len(self.written), seconds=600)  # it sums in Python

    def by_java(self, topic):
        shown = [word for each in ("partition", "offset", "timestamp") for word in ("--formatter-property", f"print.{each}=true")]
        text = clients.java("console-consumer", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic, "--from-beginning",
                            "--isolation-level", "read_committed", "--max-messages", str(len(self.written)), *shown)
        rows = ([field.rpartition(":")[2] for field in line.split("\t")] for line in text.splitlines() if line.startswith("CreateTime"))
        return "".join(f"{partition} {offset} {timestamp} {value}\n" for timestamp, partition, offset, value in rows)

    def assert_same(self, expected, found):
        self.assertEqual(None, next(((a[:3], b[:3]) for a, b in zip(expected, found, strict=False) if a != b), None))
        self.assertEqual(len(expected), len(found))

    def test_records_come_back_from_the_bucket_and_expire_there(self):
        topic = self.create_tiered()
        with ThreadPoolExecutor() as pool:
            writer = pool.submit(clients.python, WRITER, self.cluster.bootstrap, topic, ROUNDS, seconds=300)
            wait_for(lambda: writer.done() or self.extents(), 60, "uploads have begun")
            self.disturb(topic)
            self.written = sorted(records_of(writer.result()))
        self.await_uploads(topic)
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: self.local_bytes(topic, b) <= 2 * MIB * self.PARTITIONS, 60, "a disk has only the local part")
        wait_for(lambda: self.mib_in_bucket() > 10, 30, "the leaders tell of ten times the local retention")
        for client in (self.by_kcat, self.by_kafka_python, self.by_java) if LONG_FORM else (self.by_kcat,):
            for found in self.disturbed(topic, client):
                self.assert_same(self.written, found)
        self.search_by_time(topic)
        self.expire(topic)

    def search_by_time(self, topic):
        text = clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-p", "0", "-e", "-X", "isolation.level=read_uncommitted",
                            "-f", "%p %o %T -\n")
        records = records_of(text)
        for _, _, timestamp, _ in records[75::len(records) // 5]:
            first = next(offset for _, offset, made, _ in records if made >= timestamp)
            told = int(clients.kcat(self.cluster.bootstrap, "-Q", "-t", f"{topic}:0:{timestamp}").split()[-1])
            if told != first:  # a marker may be written after the records behind it were made
                self.assertLess(told, first)
                self.assertNotIn(told, {record[1] for record in records})
                self.assertGreaterEqual(self.timestamp_of_batch(topic, told), timestamp)

    def timestamp_of_batch(self, topic, offset):
        with wire.Connection(self.cluster.port(self.partitions(topic)[0][1] - 1)) as connection:
            stored = wait_for(lambda: connection.fetch_from_replica(topic, 0, offset)[2], 30, f"offset {offset} is read")
        return int.from_bytes(stored[35:43], "big")

    def mib_in_bucket(self):
        """Of a partition, on average. One whose leader changes counts as empty."""
        return self.total("kronika_storage_remote_bytes") / MIB / self.PARTITIONS

    def expire(self, topic):
        self.cluster.command("topic", "alter", topic, "--config", f"retention.bytes={5 * MIB}")
        wait_for(lambda: 5 < self.mib_in_bucket() < 7, 60, "retention has trimmed the logs to their limit")

        def starts():
            return [self.offset(topic, partition, START) for partition in range(self.PARTITIONS)]

        def read_at_rest():
            """Retention takes whole spans at one check, and single extents at the next."""
            before, records = starts(), records_of(self.by_kcat(topic))
            return before == starts() and (before, records)
        first, found = wait_for(read_at_rest, 60, "the starts of the logs rest")
        self.assert_same([record for record in self.written if record[1] >= first[record[0]]], found)
        self.cluster.command("topic", "alter", topic, "--config", "retention.ms=1")
        wait_for(lambda: not self.extents(), 60, "the expired objects are gone", 0.3)

    def fill_first_partition(self):
        topic, values = self.create_tiered(), [f"{number:01000}" for number in range(6000)]
        self.addCleanup(self.delete_for_good, topic)
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", "-X", "batch.size=100000", stdin="\n".join(values))
        wait_for(lambda: self.offset(topic, 0, LOCAL_START) > 3000, 60, "the first half is only in the bucket")
        return topic, values

    @repeats("TieredReplica.ALostObjectTakesOnlyItsOwnRecords")
    def test_a_consumer_waits_at_a_bad_object_and_reads_its_other_partition(self):
        topic, values = self.fill_first_partition()
        key = min(self.extents())
        sound, errors = self.store.get(key), self.total("kronika_storage_read_errors_total")
        self.store.put(key, sound[:500] + b"!" + sound[501:])
        consumer = self.enterContext(Process(["kcat", "-b", self.cluster.bootstrap, "-C", "-t", topic, "-u", "-q"], self.folder / "kcat"))
        connection = self.enterContext(wire.Connection(self.cluster.port(self.partitions(topic)[0][1] - 1)))
        wait_for(lambda: connection.fetch_from_replica(topic)[0] == KAFKA_STORAGE_ERROR, 30, "the damage is told")
        self.store.delete(key)
        deadline = time.monotonic() + 5
        while time.monotonic() < deadline:
            self.assertIn(connection.fetch_from_replica(topic)[::2], ((0, b""), (KAFKA_STORAGE_ERROR, b"")))
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "1", stdin="other")
        wait_for(lambda: consumer.output() == "other\n", 30, "the other partition is read")
        wait_for(lambda: self.total("kronika_storage_read_errors_total") > errors + 1, 20, "the failed reads are counted")
        self.store.put(key, sound)
        wait_for(lambda: consumer.output().split() == ["other", *values], 60, "the consumer has gone on, and skipped nothing")
        wait_for(lambda: self.cluster.command("cluster", "health", check=False).returncode == 0, 60, "the object counts as found")

    @repeats("TieredReplica.EveryOffsetIsReadFromTheBucketAlsoAfterARestart")
    def test_a_share_group_drains_the_bucket(self):
        topic, values = self.fill_first_partition()
        self.cluster.command("group", "config", "workers", "share.auto.offset.reset=earliest")
        text = clients.java("console-share-consumer", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic, "--group", "workers",
                            "--max-messages", str(len(values)))
        self.assertTrue(sorted(filter(str.isdigit, text.splitlines())) == values)

    @repeats("TieredReplica.EveryOffsetIsReadFromTheBucketAlsoAfterARestart")
    def test_dead_letters_copy_their_records_from_the_bucket(self):
        topic, values = self.fill_first_partition()
        self.cluster.command("topic", "create", "dlq.old", "-c", "errors.deadletterqueue.group.enable=true")
        self.cluster.command("group", "config", "picky", "share.auto.offset.reset=earliest", "errors.deadletterqueue.topic.name=dlq.old",
                             "errors.deadletterqueue.copy.record.enable=true")
        clients.java("console-share-consumer", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic, "--group", "picky",
                     "--reject", "--max-messages", str(len(values)))
        wait_for(lambda: set(clients.kcat(self.cluster.bootstrap, "-C", "-t", "dlq.old", "-e", "-q").split()) == set(values), 60,
                 "each record has its letter")


@repeats("the same on Garage")
class OnSeaweedFs(OnGarage):
    STORE = object_stores.SeaweedFs


if __name__ == "__main__":
    results.main()
