"""A cluster with a real store, and what the tests of tiered storage ask of it."""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import object_stores
import wire
from chaos import ChaosTest
from cluster import SMALL_JOURNAL
from process import wait_for
from schemas import APIS

MIB = 2**20
END, START, LOCAL_START, PENDING_UPLOAD = -1, -2, -4, -6  # ListOffsets' timestamps


@object_stores.needed
@clients.needs("kcat")
class TieredTest(ChaosTest):
    STORE = object_stores.Garage
    PARTITIONS = 2

    @classmethod
    def setUpClass(cls):
        cls.store = cls.enterClassContext(cls.STORE())
        defaults = {"kronika.storage.interval.ms": 500, "kronika.storage.delete.grace.ms": 2000, "log.retention.check.interval.ms": 300,
                    "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}
        cls.SETTINGS = SMALL_JOURNAL | {"broker_defaults": json.dumps(defaults)} | cls.SETTINGS | cls.store.settings()
        super().setUpClass()

    def create_tiered(self, *configs, local_bytes=MIB):
        topic = self.topic("tiered")
        own = {"remote.storage.enable": "true", "kronika.remote.upload.interval.ms": 300, "segment.bytes": local_bytes,
               "local.retention.bytes": local_bytes} | dict(config.split("=") for config in configs)
        self.cluster.command("topic", "create", topic, "-p", str(self.PARTITIONS), "-r", "3",
                             *(f"--config={name}={value}" for name, value in own.items()))
        return topic

    def offset(self, topic, partition, timestamp):
        def ask():
            for broker in range(self.BROKERS):
                with wire.Connection(self.cluster.port(broker), 30) as connection:
                    asked = [{"name": topic, "partitions": [{"partition_index": partition, "timestamp": timestamp}]}]
                    told = APIS["ListOffsets"].ask(connection, replica_id=-1, topics=asked)["topics"][0]["partitions"][0]
                if told["error_code"] == 0:
                    return told
            return None
        return wait_for(ask, 30, f"the leader of {topic}-{partition} answers")["offset"]

    def await_uploads(self, topic, seconds=60):
        for partition in range(self.PARTITIONS):
            end = self.offset(topic, partition, END)
            wait_for(lambda p=partition, e=end: self.offset(topic, p, PENDING_UPLOAD) >= e, seconds, f"{topic}-{partition} is uploaded")

    def extents(self):
        return {key: size for key, size in self.store.list().items() if "/topics/" in key}

    def local_bytes(self, topic, broker):
        try:
            return sum(path.stat().st_size for path in (self.cluster.data(broker) / "topics").glob(f"{topic}-*/*.log"))
        except FileNotFoundError:  # a segment went meanwhile
            return self.local_bytes(topic, broker)

    def total(self, metric):
        return sum(self.cluster.metric(broker, metric) for broker in range(self.BROKERS))

    def delete_for_good(self, topic):
        self.cluster.command("topic", "delete", "--now", topic)
        wait_for(lambda: not self.extents(), 120, "the deleted topic's objects are gone", 0.3)
