"""Batches of every codec and of extreme ratios stay readable through recompression, compaction, a mirror, a backup and a restore.

A seed draws each topic's codec and its batches. KRONIKA_TEST_MIRROR_RATIO_SEEDS=FIRST..LAST chooses other seeds.
"""

import json
import random
import sys
import time
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent))
from mirroring import SECONDS, Link, MirrorTest, admin_of, parameter

import backups
import clients
import results
from cluster import BINARY, LONG_FORM, Kronika
from process import run

FIRST, LAST = map(int, parameter("RATIO_SEEDS", "1..20" if LONG_FORM else "1..1").split(".."))
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
BATCH_BYTES = 4 << 20  # fits into the smallest journal
FETCH_BYTES = 1_000_000_000

# Sends each {"codec", "records"} of a list as one batch, and prints its error, or None.
PRODUCE = """
    import json, random, sys
    from confluent_kafka import Producer
    bootstrap, topic, plan = sys.argv[1:]
    for batch in json.loads(plan):
        producer = Producer({"bootstrap.servers": bootstrap, "compression.type": batch["codec"], "linger.ms": 60000, "log_level": 0,
                             "message.max.bytes": 1_000_000_000, "batch.size": 1_000_000_000, "queue.buffering.max.kbytes": 2_000_000})
        producer.list_topics(topic, 60)
        errors = set()
        for key, timestamp, noise, blank in batch["records"]:
            value = random.Random(timestamp).randbytes(noise) + bytes(blank)
            producer.produce(topic, value, key, 0, timestamp=timestamp, on_delivery=lambda error, _: errors.add(error and error.name()))
        assert producer.flush(120) == 0
        print(*errors)
"""


class Record(NamedTuple):
    key: str
    timestamp: int
    noise: int  # so many random bytes, and then so many zeros
    blank: int

    def line(self, offset):
        return f"{offset} {self.key} {self.timestamp} {self.noise + self.blank}"


def draw_shapes(draw, codec, stored):
    """(noise, blank) of a batch's records. The first one is replaced later."""
    if "none" in (codec, stored):
        return [(30_000, 0), (0, draw.randrange(1 << 20, 3 << 20))]
    if codec == stored == "zstd" and draw.random() < 0.5:
        return [(0, 0), *[(0, 1 << 20)] * draw.randrange(260, 300)]
    total = draw.randrange(17 << 20, 24 << 20)
    count = draw.choice((1, 7, 300))
    return [(draw.choice((0, 30_000)), 0), *[(0, total // count)] * count]


@clients.needs("kcat")
class BatchRatios(MirrorTest):
    SOURCE = Kronika

    def send(self, topic, batches):
        plan = json.dumps([{"codec": codec, "records": records} for codec, records in batches])
        return clients.python(PRODUCE, self.source.bootstrap, topic, plan, seconds=300).split()

    def offsets(self, topic):
        return self.source.command("topic", "consume", topic, "--format-string", "%o ").stdout.split()

    def expect_readable(self, cluster, topic, expected):
        """`expected` is {offset: Record}; its timestamps rise."""
        lines, form = [record.line(offset) for offset, record in expected.items()], "%o %k %T %S\\n"
        self.assertEqual(lines, cluster.command("topic", "consume", topic, "--format-string", form).stdout.splitlines())
        stock = clients.kcat(cluster.bootstrap, "-C", "-e", "-t", topic, "-f", form, "-X", "fetch.wait.max.ms=10",
                             "-X", f"receive.message.max.bytes={FETCH_BYTES}")
        self.assertEqual(lines, stock.splitlines())
        for offset in self.draw.sample([*expected], 3):
            self.assertEqual(offset, backups.offset_of(cluster, topic, 0, expected[offset].timestamp))
        # For a share group, the broker itself reads the batches that compaction has thinned out.
        group = self.topic("queue")
        cluster.command("group", "config", group, "share.auto.offset.reset=earliest")
        shared = cluster.command("topic", "consume", topic, "--share", group, "-n", str(len(lines)), "--format-string", form)
        self.assertCountEqual(lines, shared.stdout.splitlines())
        run([BINARY, "cluster", "check", "--topic", topic, "--admin", admin_of(cluster)], SECONDS)
        run([BINARY, "dump", "log", cluster.data(0) / "topics" / f"{topic}-0"])

    def fill(self, stored, codecs):
        """Returns the topic, its records, and the key of each batch's first record."""
        topic = self.source_topic(self.topic(stored), f"compression.type={stored.replace('none', 'uncompressed')}",
                                  f"max.message.bytes={BATCH_BYTES}")
        records, batches = [], []
        for codec in codecs:
            shapes = draw_shapes(self.draw, codec, codec if stored == "producer" else stored)
            batches.append((codec, [Record(f"key-{at}", self.now + at, *shape) for at, shape in enumerate(shapes, len(records))]))
            records += batches[-1][1]
        self.assertEqual(["None"] * len(batches), self.send(topic, batches))
        return topic, dict(enumerate(records)), [batch[0].key for _, batch in batches]

    def compact(self, topic, records, keys):
        """Replaces those keys, and returns what is left."""
        later = [Record(key, self.now + at, 1, 0) for at, key in enumerate([*keys, "last"], len(records))]
        self.source.command("topic", "alter", topic, "-c", "cleanup.policy=compact", "-c", "max.compaction.lag.ms=1")
        self.assertEqual(["None"] * 2, self.send(topic, [("none", later[:-1]), ("none", later[-1:])]))
        left = {offset: record for offset, record in records.items() if record.key not in keys} | dict(enumerate(later, len(records)))
        self.wait(lambda: self.offsets(topic) == [*map(str, left)], f"{topic} is compacted")
        return left

    def run_seed(self, seed):
        self.draw, self.now = random.Random(seed), int(time.time() * 1000) - 600_000
        topics = {}
        for stored in ("producer", "zstd", self.draw.choice(CODECS[:-1])):
            topic, records, keys = self.fill(stored, CODECS if stored == "producer" else self.draw.sample(CODECS, 2))
            self.expect_readable(self.source, topic, records)
            topics[topic] = self.compact(topic, records, keys)
            self.expect_readable(self.source, topic, topics[topic])
        link = Link(self.cluster, f"{self.name}-{seed}")
        link.run("create", "--source", self.source.bootstrap, *(f"--topic={topic}" for topic in topics))
        link.await_copy(self.source, *topics)
        link.run("verify")
        link.run("promote")  # Share groups read no mirror.
        backup = self.folder / f"backup-{seed}"
        self.source.command("backup", backup, *(f"--topic={topic}" for topic in topics), seconds=SECONDS)
        self.cluster.command("restore", backup, *(f"--topic={topic}=restored-{topic}" for topic in topics), seconds=SECONDS)
        for topic, records in topics.items():
            self.expect_readable(self.cluster, topic, records)
            self.expect_readable(self.cluster, f"restored-{topic}", records)
        for cluster in (self.source, self.cluster):
            self.assertEqual(0, cluster.metric(0, "kronika_compaction_failed_total"))

    def test_every_reader_reads_every_batch_after_each_step(self):
        for seed in range(FIRST, LAST + 1):
            with self.subTest(seed=seed):
                self.run_seed(seed)

    def test_only_a_producers_record_has_a_limit(self):
        def send(*sizes):
            return self.send(topic, [("zstd", [Record("key", int(time.time() * 1000), 0, size)]) for size in sizes])

        topic = self.source_topic("limited")
        self.assertEqual(["None", "INVALID_RECORD"], send((64 << 20) - 100, 64 << 20))
        self.source.command("topic", "alter", topic, "-c", "max.decompressed.message.bytes=100000")
        self.assertEqual(["None", "INVALID_RECORD"], send(99_000, 100_000))
        self.source.command("backup", self.folder / "limited", "--topic", topic)
        self.cluster.command("restore", self.folder / "limited")
        self.assertEqual(f"{(64 << 20) - 100} 99000 ", self.cluster.command("topic", "consume", topic, "--format-string", "%S ").stdout)


if __name__ == "__main__":
    results.main()
