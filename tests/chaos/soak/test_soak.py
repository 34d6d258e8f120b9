"""Four brokers and Garage run all features together under one fault after the other, and `kronika verify` judges the result.

Each round draws a fault, its broker and an operation. The clients must make progress during the fault, and the cluster must become
healthy after it. Only in the long form, and as root.

    KRONIKA_SOAK_SECONDS   for how long new rounds begin (1200); every fault comes at least once
    KRONIKA_SOAK_SEED      repeats the draws of an earlier run, though not its timing
"""

import collections
import json
import os
import random
import re
import shutil
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / folder) for folder in ("support", "chaos")]
import clients
import object_stores
import power
import results
from cluster import LONG_FORM, SMALL_JOURNAL, ClusterTest
from soak_clients import BULK, Clients
from soak_cluster import LOCAL, RESERVE_BYTES, TIERED, SoakCluster
from soak_faults import Faults
from soak_operations import Operations

SECONDS = int(os.environ.get("KRONIKA_SOAK_SECONDS", "1200"))
SEED = int(os.environ.get("KRONIKA_SOAK_SEED") or random.randrange(10**9))
TOPIC_DEFAULTS = {"remote.storage.enable": True, "local.retention.ms": 2000, "kronika.remote.upload.interval.ms": 8000,
                  "segment.ms": 15_000}
BROKER_DEFAULTS = {"auto.create.topics.enable": False, "offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
                   "kronika.storage.interval.ms": 5000, "kronika.storage.delete.grace.ms": 20_000,
                   "log.retention.check.interval.ms": 2000, "log.cleaner.backoff.ms": 5000, "scrub.interval.ms": 60_000,
                   "balance.repair.after.ms": 15_000, "balance.settle.ms": 5000, "leader.imbalance.check.interval.seconds": 5,
                   "transaction.abort.timed.out.transaction.cleanup.interval.ms": 1000}
# What the verdicts must count for each round.
AT_LEAST = {TIERED: {"acknowledged": 100}, LOCAL: {"acknowledged": 100}, "transactions": {"commits": 10, "abort": 1},
            "queue": {"accepted": 10, "dead letter": 1, "had a delivery time": 1, "redeliver(?:y|ies)": 1}}


def shuffled_for_ever(draws, choices):
    """Each choice comes once before any comes again."""
    while True:
        yield from draws.sample(choices, len(choices))


@unittest.skipUnless(LONG_FORM, "only in the long form: it takes over 20 minutes")
@unittest.skipUnless(power.missing() is None, "needs root, and a mount namespace of its own")
@object_stores.needed
@clients.needs("kcat", "strace")
class Soak(ClusterTest):
    BROKERS = 4

    @classmethod
    def new_cluster(cls):
        cls.store = cls.enterClassContext(object_stores.Garage())
        settings = {"journal_io": "thread",  # strace does not see io_uring
                    "disk_reserve_bytes": RESERVE_BYTES, "storage_timeout_seconds": 10,
                    "topic_defaults": json.dumps(TOPIC_DEFAULTS), "broker_defaults": json.dumps(BROKER_DEFAULTS)}
        return SoakCluster(cls.BROKERS, SMALL_JOURNAL | cls.store.settings() | settings, cls.folder)

    @classmethod
    def before_start(cls):
        cls.cluster.prepare(cls.store, cls.addClassCleanup)

    def setUp(self):
        self.cluster.report(f"KRONIKA_SOAK_SEED={SEED} KRONIKA_SOAK_SECONDS={SECONDS}")
        self.random = random.Random(SEED)
        self.effects = collections.Counter()
        self.clients = Clients(self.cluster, self.enterContext)
        self.faults = Faults(self.cluster, self.effects)
        self.operations = Operations(self.cluster, self.store, self.random, self.effects)

    def keep_evidence(self):
        kept = tempfile.mkdtemp(prefix="kronika-soak-")
        for file in (*self.folder.glob("*.log"), *self.folder.glob("*.history")):
            shutil.copy(file, kept)
        self.cluster.report(f"seed {SEED} failed; logs and histories are in {kept}")

    def run_round(self, fault, operation):
        with operation() as operate:
            broker = self.random.choice(self.cluster.leaders(TIERED))
            self.cluster.report(f"{fault.__name__} on broker {broker + 1}, with {operation.__name__}")
            with fault(broker):
                operate()
                self.clients.produce_above_quota()
                self.clients.read_oldest_records()
                self.clients.await_progress()
            self.cluster.report("  the fault has ended")
            self.cluster.succeed("cluster", "health", "--expect-brokers", self.BROKERS)
        self.effects.update(("rounds", fault.__name__, operation.__name__))

    def run_rounds(self):
        end = time.monotonic() + SECONDS
        self.cluster.until(self.first_segments_are_dropped, f"the oldest records of {TIERED} are only in the bucket")
        faults, operations = (shuffled_for_ever(self.random, each.all()) for each in (self.faults, self.operations))
        while time.monotonic() < end or self.effects["rounds"] < len(self.faults.all()):
            self.run_round(next(faults), next(operations))
        self.clients.await_progress()
        self.clients.stop_writing()

    def first_segments_are_dropped(self):
        offsets = [int(segment.stem) for segment in self.cluster.dir.glob(f"node*/data/topics/{TIERED}-*/*.log")]
        return offsets and min(offsets) > 0

    def balancer_rests(self):
        plan = self.cluster.ask("cluster", "balance", admin=True)
        return not plan["moves"] and not plan["waits"]

    def assert_nothing_is_lost(self):
        for name, verdict in self.clients.verdicts().items():
            self.cluster.report(verdict)
            for count, least in AT_LEAST[name].items():
                self.assertGreaterEqual(int(re.search(rf"(\d+) {count}", verdict)[1]), least * self.effects["rounds"], f"{name}: {count}")
        self.effects["records read by the group"] = self.clients.await_group()
        self.operations.assert_inheriting_is_whole()

    def assert_every_feature_worked(self):
        self.operations.await_deleted_objects()
        for topic in (BULK, "verify-expiring", "verify-queue-expiring"):
            self.effects[f"offsets expired in {topic}"] = sum(each["log_start_offset"] or 0 for each in self.cluster.partitions(topic))
        self.effects.update(self.cluster.totals())
        self.cluster.report(json.dumps(self.effects, sort_keys=True))
        self.assertEqual([], [name for name, count in self.effects.items() if count == 0], "these never happened")

    def assert_clean(self):
        for words, admin in ((("cluster", "check"), True), (("storage", "status", "--strict"), True),
                             (("cluster", "health", "--strict", "--expect-brokers", self.BROKERS), False)):
            self.cluster.report(self.cluster.succeed(*words, admin=admin).strip())
        for log in self.folder.glob("broker*.log"):  # a move may have ended such a finding
            self.assertEqual([], [line for line in log.read_text().splitlines() if "differs from its replica" in line], log.name)

    def test_all_features_under_all_faults(self):
        try:
            self.run_rounds()
            self.cluster.succeed("cluster", "health", "--strict")
            self.cluster.until(self.balancer_rests, "the balancer has nothing left to move")
            self.assert_nothing_is_lost()
            self.assert_every_feature_worked()
            self.assert_clean()
        except BaseException:
            self.keep_evidence()
            raise


if __name__ == "__main__":
    power.in_own_mounts()
    results.main()
