"""Records of 32 MiB with the journals as they come; where a replica's journal is smaller, it decides."""

import sys
from collections import Counter
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
import wire
from cluster import BINARY, USUAL_JOURNAL, ClusterTest
from process import run, thread_files, wait_for

LARGEST = 32 << 20
BATCH_HEADER = 100  # at most: of a batch with one record without a key

# Sends one value and waits for its acknowledgement.
PRODUCE = """
    import sys
    from confluent_kafka import Producer
    bootstrap, topic, letter, size = sys.argv[1:]
    producer = Producer({"bootstrap.servers": bootstrap, "message.max.bytes": 100_000_000, "acks": "all", "log_level": 0,
                         "request.timeout.ms": 30000, "enable.idempotence": True})
    told = []
    producer.produce(topic, letter.encode() * int(size), partition=0, callback=lambda error, message: told.append(error))
    producer.flush(60)
    sys.exit(str(told[0]) if told and told[0] else None if told else "no answer")
"""
# Sends forty values of 2 MB, which shrink to a sixth.
PRODUCE_GZIP = """
    import random, sys
    from confluent_kafka import Producer
    producer = Producer({"bootstrap.servers": sys.argv[1], "message.max.bytes": 100_000_000, "compression.type": "gzip",
                         "compression.level": 1, "log_level": 0})
    told = []
    value = bytes(random.Random(1).choices(b"01", k=2_000_000))
    for _ in range(40):
        producer.produce(sys.argv[2], value, callback=lambda error, message: told.append(error))
    producer.flush(120)
    sys.exit(None if told == [None] * 40 else str(told))
"""
# Prints the first letter and the length of each value, and whether all its letters are the same.
CONSUME = """
    import sys
    from confluent_kafka import Consumer, TopicPartition
    bootstrap, topic, count = sys.argv[1:]
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "large", "fetch.message.max.bytes": 50_000_000,
                         "fetch.max.bytes": 60_000_000, "receive.message.max.bytes": 100_000_000})
    consumer.assign([TopicPartition(topic, 0, 0)])
    for _ in range(int(count)):
        message = consumer.poll(60)
        value = message.value()
        print(value[:1].decode(), len(value), value == value[:1] * len(value))
"""


@clients.needs("kcat")
class LargeMessages(ClusterTest):
    SETTINGS: ClassVar = USUAL_JOURNAL | {"disk_reserve_bytes": "0", "workers": "3"}

    def kronika(self, *words, check=True):
        return run([BINARY, *words, "-b", self.cluster.bootstrap], 60, check)

    def send(self, topic, letter, size):
        return run(clients.python_command(PRODUCE, self.cluster.bootstrap, topic, letter, size), 120, False)

    def test_32_mib(self):
        topic = self.topic("large")
        self.kronika("topic", "create", topic, "-p", "1", "-c", f"max.message.bytes={LARGEST}")
        size = LARGEST - BATCH_HEADER
        sent = []
        for letter in "abcdefgh":  # more than a journal of the default size has files
            done = self.send(topic, letter, size)
            self.assertEqual(0, done.returncode, done.stderr)
            sent.append(f"{letter} {size} True")
        self.assertIn("MSG_SIZE_TOO_LARGE", self.send(topic, "x", LARGEST).stderr)
        self.cluster.kill(0)
        done = self.send(topic, "i", size)
        self.assertEqual(0, done.returncode, done.stderr)
        sent.append(f"i {size} True")
        self.cluster.start()
        wait_for(lambda: "1,2,3" in self.kronika("topic", "describe", topic).stdout, 60, "the broker that was away has everything")
        found = clients.python(CONSUME, self.cluster.bootstrap, topic, len(sent)).splitlines()
        self.assertEqual(sent, found)


class SmallerJournal(ClusterTest):
    """The last broker comes back with a journal that takes 5 MiB."""

    SETTINGS: ClassVar = USUAL_JOURNAL

    def test_the_smallest_decides(self):
        topic = self.topic("ceiling")
        self.cluster.command("topic", "create", topic, "-p", "1", "-c", "max.message.bytes=2147483647")

        def send(size):
            return run(clients.python_command(PRODUCE, self.cluster.bootstrap, topic, "a", size), 120, False).stderr

        def end_of_the_smaller():
            with wire.Connection(self.cluster.port(2)) as connection:
                return connection.fetch_from_replica(topic, offset=1, bytes_max=1)[1]

        self.cluster.kill(2)
        self.assertEqual("", send(6 << 20), "a broker that is away counts with the size that it had")
        self.cluster.configure(2, journal_files=4, journal_file_bytes="16MiB")
        self.cluster.start()
        self.assertIn("MSG_SIZE_TOO_LARGE", send(6 << 20))
        self.assertEqual("", send(4 << 20))
        wait_for(lambda: end_of_the_smaller() == 2, 20, "the broker with the smaller journal has everything")


class LargeWhenDecompressed(ClusterTest):
    """Threads of their own decompress batches: group commits and answers do not wait behind them."""

    BROKERS = 1
    SETTINGS: ClassVar = {"disk_reserve_bytes": "0", "workers": "2"}

    def test_the_workers_do_not_decompress(self):
        topic = self.topic("inflated")
        self.cluster.command("topic", "create", topic, "-p", "1", "-r", "1")
        clients.python(PRODUCE_GZIP, self.cluster.bootstrap, topic)
        busy_ns = Counter()
        for name, schedstat in thread_files(self.cluster.pid(0), "comm", "schedstat").values():
            busy_ns[name] += int(schedstat.split()[0])
        self.assertGreater(busy_ns["worker"], 0)
        self.assertGreater(busy_ns["checker"], 2 * busy_ns["worker"], busy_ns)


if __name__ == "__main__":
    results.main()
