"""A start after a kill stays within the memory budget, however much of the journal it has to replay, and serves every record.

The journal is written under a large budget, so that no checkpoint shortens it. With KRONIKA_EARLIER that program writes it:

    KRONIKA_TEST_FORM=long tests/earlier_release.sh tests/python tests/clients/memory/test_start_memory.py
"""

import os
import struct
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from cluster import BINARY, LONG_FORM, PEER_IS_KAFKA, SANITIZED, ClusterTest, long_form
from process import memory_bytes, wait_for

MIB = 1024 * 1024
WRITER = os.environ.get("KRONIKA_EARLIER", str(BINARY))
# A checkpoint begins at a quarter of the journal.
JOURNAL_FILES, REPLAY_MIB = (16, 250) if LONG_FORM else (5, 76)
BUDGET_MIB = 256
WINDOW_BYTES = MIB // 4  # of the requests that are sent before their answers are read
INDEX_BYTES = 24  # for each batch in the journal; the budget does not cover them
TOPIC = "replayed"


@unittest.skipIf(PEER_IS_KAFKA, "Kafka has no memory budget")
class StartTest(ClusterTest):
    BROKERS = 1
    SETTINGS = {"memory_budget_bytes": "4GiB", "journal_files": JOURNAL_FILES, "journal_file_bytes": "64MiB"}
    ENVIRONMENT = {"KRONIKA_BIN": WRITER}

    def replay(self, mib, partitions, value_bytes):
        """Fills the journal of the last broker with batches of one record, kills it, and starts it with the small budget."""
        broker = self.BROKERS - 1
        self.batch = wire.batch([b"v" * value_bytes], int(time.time() * 1000))
        self.partitions, self.rounds = partitions, 0
        self.cluster.command("topic", "create", TOPIC, "-p", str(partitions))
        self.produce(1)
        self.cluster.stop()  # large batches go to their segments once a checkpoint has these
        self.cluster.start()
        wait_for(lambda: self.cluster.metric(broker, "kronika_journal_files") >= JOURNAL_FILES, 120, "the journal is whole")
        self.fill_journal(broker, mib)
        referenced = self.cluster.metric(broker, "kronika_journal_bytes_referenced_total")
        self.cluster.kill(broker)
        self.cluster.configure(broker, memory_budget_bytes=f"{BUDGET_MIB}MiB")
        began = time.monotonic()
        self.cluster.restart(broker, {"KRONIKA_BIN": str(BINARY)})
        wait_for(lambda: self.cluster.ready(broker), 240, "the broker is ready")
        seconds = time.monotonic() - began
        for partition in range(partitions):
            self.check_partition(broker, partition)
        peak_mib = self.peak_mib(broker)
        print(f"{mib} MiB to replay, {self.rounds * partitions} batches of {len(self.batch)} bytes in {partitions} partitions, "
              f"{self.BROKERS} replicas: ready in {seconds:.1f} s, at most {peak_mib} MiB resident with a budget of {BUDGET_MIB}")
        if not SANITIZED:
            self.assertLessEqual(peak_mib, 1.25 * BUDGET_MIB)
        return referenced

    def peak_mib(self, broker):
        return memory_bytes(self.cluster.pid(broker), "VmHWM") >> 20

    def fill_journal(self, broker, mib):
        def used():
            return sum(self.cluster.metric(broker, f"kronika_journal_bytes_{how}_total") for how in ("written", "referenced"))

        def entries(broker):
            return sum(group["applied"] for group in self.cluster.status(broker)["groups"] if group["topic"] == TOPIC)

        while (left := mib * MIB - used()) > 0:
            self.produce(max(1, int(min(left / 2, 8 * MIB)) // (self.partitions * (len(self.batch) + 100))))
            # A follower that lags would get more than was counted.
            wait_for(lambda: len(set(map(entries, range(self.BROKERS)))) == 1, 60, "all replicas have the batches")
        self.assertEqual(0, self.cluster.metric(broker, "kronika_checkpoints_total"),
                         f"a checkpoint has shortened the replay of {used() / MIB:.0f} MiB")

    def produce(self, rounds):
        """In each round every partition gets the batch."""
        for broker, partitions in self.leaders().items():
            batches = wire.array([struct.pack(">i", partition) + wire.blob(self.batch) for partition in partitions])
            body = wire.string(None) + struct.pack(">hi", -1, 60_000) + wire.array([wire.string(TOPIC) + batches])
            window = max(1, WINDOW_BYTES // len(body))
            with wire.Connection(self.cluster.port(broker), 60) as connection:
                for first in range(0, rounds, window):
                    for _ in (sent := range(min(window, rounds - first))):
                        connection.send(wire.PRODUCE, 3, body)
                    for _ in sent:
                        answers = connection.receive()[1][10 + len(TOPIC):-4]
                        self.assertEqual({0}, {error for _, error, _, _ in struct.iter_unpack(">ihqq", answers)})
        self.rounds += rounds

    def leaders(self):
        """The partitions of each broker."""
        def find():
            found = {broker: [group["partition"] for group in self.cluster.status(broker)["groups"]
                              if group["topic"] == TOPIC and group["role"] == "leader" and group["applied"] == group["last"]]
                     for broker in range(self.BROKERS)}
            return sum(map(len, found.values())) == self.partitions and {broker: led for broker, led in found.items() if led}

        return wait_for(find, 60, "leaders")

    def check_partition(self, broker, partition):
        """That very replica has all batches, in order. They differ only in their first 16 bytes."""
        offset, size = 0, len(self.batch)
        with wire.Connection(self.cluster.port(broker), 60) as connection:
            def fetch():
                error, _, stored = connection.fetch_from_replica(TOPIC, partition, offset, MIB)
                return not error and stored

            while offset < self.rounds:
                stored = wait_for(fetch, 60, f"offset {offset} of partition {partition}")
                for base_offset, rest in struct.iter_unpack(f">q8x{size - 16}s", stored):
                    self.assertTrue(base_offset == offset and rest == self.batch[16:], f"offset {offset} of partition {partition}")
                    offset += 1
        self.assertEqual(self.rounds, offset)


@long_form
class SmallBatches(StartTest):
    def test_a_long_replay(self):
        self.replay(REPLAY_MIB, 16, 20)


@long_form
class FewSmallBatches(StartTest):
    def test_a_short_replay(self):
        self.replay(25, 16, 20)


class ManyPartitions(StartTest):
    """No partition has enough for a chunk of its segment."""

    def test_a_long_replay_and_the_run_after_it(self):
        self.replay(REPLAY_MIB, 1000 if LONG_FORM else 250, 20)
        if not LONG_FORM:
            return
        self.produce(self.rounds)  # as much again: now the budget makes checkpoints due
        print(f"after as many batches again: at most {self.peak_mib(0)} MiB resident")
        if not SANITIZED:
            index_mib = self.rounds * self.partitions * INDEX_BYTES / MIB
            self.assertLessEqual(self.peak_mib(0), 1.25 * BUDGET_MIB + index_mib)


@long_form
class LargeBatches(StartTest):
    def test_references_into_segments(self):
        self.assertGreater(self.replay(REPLAY_MIB, 2, 500_000), REPLAY_MIB * MIB / 2)


@long_form
class Follower(StartTest):
    BROKERS = 3

    def test_a_long_replay(self):
        self.replay(REPLAY_MIB, 16, 20)


if __name__ == "__main__":
    results.main()
