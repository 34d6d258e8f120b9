"""Backups that are taken while transactions commit and abort hold each one entirely or not at all, with its group offsets."""

import collections
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import results
from cluster import LONG_FORM, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest
from process import Process, wait_for

SEEDS = range(1, 21) if LONG_FORM else (1, 2)
BACKUPS_PER_SEED = 2
PRODUCERS = 3
PARTITIONS = 2
COMPACTED = ("-c", "cleanup.policy=compact", "-c", "segment.ms=1000", "-c", "min.cleanable.dirty.ratio=0.01")

# A record's value is "PRODUCER/NUMBER/RECORDS/OUTCOME". NUMBER counts the producer's commits, and is also its group's offset and the
# value of its key in the compacted topic, which is the last one. Each commit is printed once it is acknowledged.
WRITERS = """
    import itertools, random, sys, threading, time
    from confluent_kafka import Consumer, Producer, TopicPartition
    bootstrap, seed, producers, partitions, *topics = sys.argv[1:]
    places = list(itertools.product(topics, range(int(partitions))))

    def run(name):
        chance = random.Random(f"{seed}/{name}")
        group = f"writer-{seed}-{name}"
        metadata = Consumer({"bootstrap.servers": bootstrap, "group.id": group}).consumer_group_metadata()
        producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": group, "linger.ms": 0, "retry.backoff.ms": 10})
        producer.init_transactions(60)
        number = 1
        for attempt in itertools.count():
            commits, chosen = chance.random() < 0.75, chance.sample(places, chance.randint(2, 4))
            value = f"{name}/{number}/{len(chosen)}/{'commit' if commits else 'abort'}"
            producer.begin_transaction()
            producer.produce(topics[-1], str(number if commits else -1), f"last-{name}", partition=0)
            for topic, partition in chosen:
                producer.produce(topic, value, f"{name}-{attempt}", partition=partition)
                producer.flush()
                time.sleep(chance.random() * 0.02)
            producer.send_offsets_to_transaction([TopicPartition(topics[0], 0, number)], metadata, 60)
            if not commits:
                producer.abort_transaction(60)
                continue
            producer.commit_transaction(60)
            sys.stdout.write(f"committed {name} {number}\\n")
            sys.stdout.flush()
            number += 1

    for name in range(int(producers)):
        threading.Thread(target=run, args=(name,)).start()
"""


def acknowledged(writers):
    """The number of each producer's last commit."""
    lines = [line.split() for line in writers.output().split("\n")[:-1] if line.startswith("committed ")]
    return collections.Counter({int(name): int(number) for _, name, number in lines})


@unittest.skipIf(PEER_IS_KAFKA, "a restore is Kronika's")
@clients.needs("kcat")
@clients.needs_kafka_python()
class UnderTransactionalLoad(ClusterTest):
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3, "
                                                   "log.cleaner.backoff.ms: 200}"}

    def take_backups(self, seed, topics):
        """Each one's folder, with the commits that were acknowledged before it began."""
        taken = []
        command = clients.python_command(WRITERS, self.cluster.bootstrap, seed, PRODUCERS, PARTITIONS, *topics)
        with Process(command, self.folder / f"writers-{seed}") as writers:
            for number in range(BACKUPS_PER_SEED + 1):
                earlier = acknowledged(writers)
                wait_for(lambda earlier=earlier: all(acknowledged(writers)[name] > earlier[name] + 2 for name in range(PRODUCERS)), 90,
                         "every producer goes on committing")
                if number < BACKUPS_PER_SEED:
                    folder, before = self.folder / f"backup-{seed}-{number}", acknowledged(writers)
                    done = self.cluster.command("backup", folder, *(f"--topic={topic}" for topic in topics))
                    self.assertNotIn("doubtful", done.stderr)
                    taken.append((folder, before))
        return taken

    def assert_whole(self, seed, topics, before):
        found, last_by_key = collections.Counter(), {}
        for topic in topics:
            for _, _, _, key, value in (line.split() for line in backups.records(self.cluster, topic)):
                if key.startswith("last-"):
                    last_by_key[key] = int(value)
                else:
                    found[tuple(value.split("/"))] += 1
        self.assertEqual({}, {each: count for each, count in found.items() if each[2:] != (str(count), "commit")}, "partial or aborted")
        for name in range(PRODUCERS):
            numbers = sorted(int(number) for producer, number, _, _ in found if producer == str(name))
            self.assertEqual(list(range(1, len(numbers) + 1)), numbers)
            self.assertGreaterEqual(len(numbers), before[name])
            self.assertEqual(len(numbers), last_by_key[f"last-{name}"])
            self.assertEqual(len(numbers), backups.committed(self.cluster, f"writer-{seed}-{name}")[topics[0], 0][0], "the group's offset")

    def test_no_transaction_is_restored_in_part(self):
        for seed in SEEDS:
            topics = [f"{word}-{seed}" for word in ("debits", "credits", "balances")]
            self.cluster.command("topic", "create", *topics[:-1], "-p", str(PARTITIONS))
            self.cluster.command("topic", "create", topics[-1], "-p", str(PARTITIONS), *COMPACTED)
            for folder, before in self.take_backups(seed, topics):
                with self.subTest(seed=seed, backup=folder.name):
                    self.cluster.command("restore", folder, *(f"--topic={topic}={topic}-{folder.name}" for topic in topics))
                    self.assert_whole(seed, [f"{topic}-{folder.name}" for topic in topics], before)


if __name__ == "__main__":
    results.main()
