"""What the tests of transactions and of the new group protocol share: brokers that Apache Kafka can stand in for, and a reader."""

from typing import ClassVar, NamedTuple

import clients
from cluster import PEER_IS_KAFKA, ClusterTest

# Kafka bounds the settings of groups, and delays assignments.
KAFKA_ONLY = {"group.consumer.min.heartbeat.interval.ms": 100, "group.consumer.min.session.timeout.ms": 1000,
              "group.consumer.max.session.timeout.ms": 1_800_000, "group.consumer.assignment.interval.ms": 0}


class Record(NamedTuple):
    partition: int
    offset: int
    value: str


class Stage(ClusterTest):
    BROKERS = 1 if PEER_IS_KAFKA else 3
    CONFIGS: ClassVar = {"group.initial.rebalance.delay.ms": 0, "group.consumer.heartbeat.interval.ms": 200,
                         "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3}

    @classmethod
    def new_cluster(cls):
        cls.SETTINGS = {"broker_defaults": "{" + ", ".join(f"{key}: {value}" for key, value in cls.CONFIGS.items()) + "}"}
        cluster = super().new_cluster()
        if PEER_IS_KAFKA:
            cluster.PROPERTIES = [f"{key}={value}" for key, value in (cls.CONFIGS | KAFKA_ONLY).items()]
        return cluster

    def read(self, topic, isolation="read_committed"):
        """The set of a topic's records, as kcat reads them."""
        told = clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q", "-f", "%p %o %s\n",
                            "-X", f"isolation.level={isolation}", "-X", "fetch.wait.max.ms=10")
        return {Record(int(partition), int(offset), value) for partition, offset, value in (x.split(" ", 2) for x in clients.lines(told))}

    def hidden(self, topic):
        """The records of open and of aborted transactions."""
        return self.read(topic, "read_uncommitted") - self.read(topic)
