"""One sick shard, network thread, disk or client hurts nobody else.

A producer, a group and a transaction run on a healthy shard and disk. Each fault strikes elsewhere, together with a flood, until the
bystander has written more than a journal can keep without checkpoints. KRONIKA_BYSTANDER_SEED repeats the draws of an earlier run.
"""

import contextlib
import json
import os
import random
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import bounds
import floods
import results
import stepped
import wire
from cluster import BINARY, SANITIZED, SMALL_JOURNAL, ClusterTest
from further_dirs import WithDirs
from process import memory_bytes, run, wait_for
from shard_threads import needs_shards, shard_of, stopped, threads_named

SEED = int(os.environ.get("KRONIKA_BYSTANDER_SEED") or random.randrange(10**9))
SHARDS = 4
BUDGET_BYTES = 512 << 20
WAIT_SECONDS_MAX = 5
STEPS, STEP_SECONDS = 50, 0.2  # of a megabyte each; a flood needs seconds to do harm
LEDGER, LEDGER_PARTITIONS, GROUP = "ledger", 32, "bystander"
INODES = 60


@needs_shards
class Bystander(WithDirs, ClusterTest):
    SETTINGS = SMALL_JOURNAL | {"shards": str(SHARDS), "memory_budget_bytes": str(BUDGET_BYTES), "disk_reserve_bytes": "16MiB",
                                "broker_defaults": json.dumps({"offsets.topic.num.partitions": 1, "offset.metadata.max.bytes": 32_000,
                                                               "transaction.state.log.num.partitions": 1})}

    @classmethod
    def before_start(cls):
        cls.has_small_disks = True
        for broker in range(cls.BROKERS):
            disk = cls.cluster.data_dir(broker, 1)
            disk.mkdir(parents=True)
            mount = ["mount", "-t", "tmpfs", "-o", f"size=1g,nr_inodes={INODES}", "tmpfs", disk]
            cls.has_small_disks &= subprocess.run(mount, capture_output=True, check=False).returncode == 0
            cls.addClassCleanup(subprocess.run, ["umount", "-l", disk], capture_output=True, check=False)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        print(f"KRONIKA_BYSTANDER_SEED={SEED}", flush=True)
        cls.random = random.Random(SEED)
        cls.floods = cls.random.sample(floods.ALL, len(floods.ALL))
        cls.ports = [cls.cluster.port(broker) for broker in range(cls.BROKERS)]
        cls.megabyte = wire.batch([bytes(1_000_000)], int(time.time() * 1000))
        run([BINARY, "cluster", "balance", "--mode", "repair", "--admin", f"127.0.0.1:{cls.cluster.admin_port(0)}"])
        cls.cordon(1)
        cls.create(LEDGER, LEDGER_PARTITIONS)
        cls.create(floods.FROZEN_TOPIC, floods.FROZEN_PARTITIONS)
        for partition in 2 * list(range(floods.FROZEN_PARTITIONS)):
            cls.produce(floods.FROZEN_TOPIC, partition, cls.megabyte)
        stepped.ask(cls.ports, "FindCoordinator", 3, key=GROUP)
        cls.transactions = stepped.Producer(cls.ports, GROUP)

    @classmethod
    def cordon(cls, number):
        for broker in range(cls.BROKERS):
            cls.cluster.command("config", "set", "--broker", str(broker + 1), f"cordoned.log.dirs={cls.cluster.data_dir(broker, number)}")

    @classmethod
    def create(cls, topic, partitions):
        cls.cluster.command("topic", "create", topic, "-p", str(partitions), "-r", str(cls.BROKERS))

    @classmethod
    def produce(cls, topic, partition, batch):
        stepped.ask(cls.ports, "Produce", 9, acks=-1, timeout_ms=20_000,
                    topic_data=[{"name": topic, "partition_data": [{"index": partition, "records": batch}]}])

    def shards(self, topic):
        groups = json.loads(self.cluster.get(0, f"/v1/status?only=groups&topic={topic}", 30))["groups"]
        return {group["partition"]: shard_of(group["id"], SHARDS) for group in groups}

    def leader(self):
        return stepped.partitions(self.ports[0], LEDGER)[0]["leader_id"] - 1

    def coordinator(self):
        return stepped.ask(self.ports, "FindCoordinator", 3, key=GROUP)["node_id"] - 1

    def stand_by(self):
        """Each fault gets the next flood."""
        offsets = [{"partition_index": partition, "committed_offset": 1, "committed_metadata": "x" * 32_000}
                   for partition in range(LEDGER_PARTITIONS)]
        acts = {"a write": lambda: self.produce(LEDGER, 0, self.megabyte),
                "a commit": lambda: stepped.ask(self.ports, "OffsetCommit", 8, group_id=GROUP, generation_id_or_member_epoch=-1,
                                                topics=[{"name": LEDGER, "partitions": offsets}]),
                "a transaction": lambda: self.transactions.write(LEDGER, "key", "value").end(commit=True)}
        self.floods.append(flood := self.floods.pop(0))
        waits = []
        with flood(self.ports):
            for _ in range(STEPS):
                time.sleep(STEP_SECONDS)
                for name, act in acts.items():
                    began = time.monotonic()
                    act()
                    waits.append((time.monotonic() - began, name))
        seconds, name = max(waits)
        peak = max(memory_bytes(self.cluster.pid(broker), "VmHWM") for broker in range(self.BROKERS))
        print(f"{flood.__name__}: {name} waited {seconds:.1f} s; a broker took {peak >> 20} MiB at most", flush=True)
        if not SANITIZED:
            self.assertLess(peak, BUDGET_BYTES)
        bounds.within(WAIT_SECONDS_MAX, seconds, f"seconds for {name}")

    @contextlib.contextmanager
    def stalled(self, broker, kind, number, warning):
        def warns():
            return f'kronika_health_warning{{kind="{warning}"}} 1\n' in self.cluster.get(broker, "/metrics", 30)
        with stopped(threads_named(kind, self.cluster.pid(broker))[number]):
            wait_for(warns, 20, "the broker notices the stall", 0.2)
            yield
        wait_for(lambda: not warns(), 20, "the stall is over", 0.2)

    def stall_a_shard_and_change_topics(self, broker):
        """A replica in the ledger's shard then waits for a folder of the stalled one, and the broker cannot store its metadata."""
        healthy, topic = self.shards(LEDGER)[0], self.topic("again")
        sick = self.random.choice([shard for shard in range(1, SHARDS + 1) if shard != healthy])
        self.create(topic, SHARDS)
        wait_for(lambda: len(self.shards(topic)) == SHARDS, 30, "the topic has its replicas")
        old = self.shards(topic)
        for partition in old:
            self.produce(topic, partition, self.megabyte)
        newest = max(group["id"] for group in self.cluster.status(0)["groups"])
        waiting = next(partition for partition, shard in old.items() if shard == sick)
        fillers = next(count for count in range(1, 2 * SHARDS + 1) if shard_of(newest + count + 1 + waiting, SHARDS) == healthy)
        with self.stalled(broker, "shard", sick, "shard_stalled"):
            self.cluster.command("topic", "delete", topic, "--now")
            self.create(self.topic("filler"), fillers)
            self.create(topic, SHARDS)
            for partition in old:
                self.produce(topic, partition, self.megabyte)
            self.stand_by()

    @bounds.three_tries
    def test_a_stalled_shard_of_the_leader(self):
        self.stall_a_shard_and_change_topics(self.leader())

    @bounds.three_tries
    def test_a_stalled_shard_of_the_coordinator(self):
        self.stall_a_shard_and_change_topics(self.coordinator())

    @bounds.three_tries
    def test_a_stalled_network_thread(self):
        with self.stalled(self.leader(), "network", self.random.randint(1, SHARDS), "network_thread_stalled"):
            self.stand_by()

    @bounds.three_tries
    def test_further_disks_without_room(self):
        if not self.has_small_disks:
            raise unittest.SkipTest("tmpfs cannot be mounted here")
        topic = self.topic("wide")
        self.cordon(0)
        self.create(topic, INODES)
        self.addCleanup(self.cluster.command, "topic", "delete", topic, "--now")
        # These stay in the journal, and the next checkpoint finds no inodes for them.
        self.cluster.command("topic", "produce", topic, "--key-separator", ":", stdin="".join(f"{i}:value\n" for i in range(2000)))
        self.cordon(1)
        self.stand_by()
        self.assertIn("is out of inodes", self.cluster.log(self.leader()))


if __name__ == "__main__":
    results.main()
