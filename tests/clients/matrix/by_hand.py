"""A transactional producer and a member of the new group protocol in single requests, to leave states for tools and admin calls.

Both work against Apache Kafka, too. A topic means its partition 0 unless one is named.
"""

import time

import wire
from process import wait_for
from schemas import APIS, ERRORS

SECONDS = 60
GROUP, TRANSACTION = 0, 1  # kinds of coordinators
TRANSACTIONAL = 0x10  # among a batch's attributes
NOT_YET = {ERRORS[name] for name in ("COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR",
                                     "LEADER_NOT_AVAILABLE", "NOT_LEADER_OR_FOLLOWER", "UNKNOWN_TOPIC_OR_PARTITION")}


def errors_in(told):
    if isinstance(told, dict):
        return {code for name, code in told.items() if name.endswith("error_code") and code} | errors_in(list(told.values()))
    return set().union(*map(errors_in, told)) if isinstance(told, list) else set()


def ask(find_port, api, version=None, **request):
    """An answer without errors. New topics and coordinators are waited for."""
    def answered():
        with wire.Connection(find_port(), SECONDS) as connection:
            told = APIS[api].ask(connection, version, **request)
        assert errors_in(told) <= NOT_YET, f"{api}: {told}"
        return not errors_in(told) and told
    return wait_for(answered, SECONDS, f"{api} succeeds")


def coordinator(cluster, kind, key):
    return lambda: ask(lambda: cluster.port(0), "FindCoordinator", 3, key=key, key_type=kind)["port"]


def leader(cluster, topic, partition):
    def port():
        told, = ask(lambda: cluster.port(0), "Metadata", topics=[{"name": topic}])["topics"]
        return next(cluster.port(each["leader_id"] - 1) for each in told["partitions"] if each["partition_index"] == partition)
    return port


def describe_transaction(cluster, name):
    return ask(coordinator(cluster, TRANSACTION, name), "DescribeTransactions", transactional_ids=[name])["transaction_states"][0]


class Producer:
    """`version` is that of the transaction protocol, 1 or 2."""

    def __init__(self, cluster, name, version=2):
        self.cluster, self.name, self.first_version = cluster, name, version == 1
        self.coordinator = coordinator(cluster, TRANSACTION, name)
        self._take_epoch(ask(self.coordinator, "InitProducerId", transactional_id=name, transaction_timeout_ms=900_000))

    def _take_epoch(self, told):
        self.id, self.epoch, self.sequences = told["producer_id"], told["producer_epoch"], {}
        self.who = {"transactional_id": self.name, "producer_id": self.id, "producer_epoch": self.epoch}

    def state(self):
        return describe_transaction(self.cluster, self.name)["transaction_state"]

    def send(self, topic, value, partition=0):
        if self.first_version:
            ask(self.coordinator, "AddPartitionsToTxn", **self.who, topics=[{"name": topic, "partitions": [partition]}])
        sequence = self.sequences[topic, partition] = self.sequences.get((topic, partition), -1) + 1
        batch = wire.batch([value.encode()], int(time.time() * 1000), (self.id, self.epoch, sequence), attributes=TRANSACTIONAL)
        ask(leader(self.cluster, topic, partition), "Produce", 11 if self.first_version else 12, transactional_id=self.name, acks=-1,
            timeout_ms=30_000, topic_data=[{"name": topic, "partition_data": [{"index": partition, "records": batch}]}])
        return self

    def send_offset(self, group, topic, offset):
        group_coordinator = coordinator(self.cluster, GROUP, group)
        ask(group_coordinator, "OffsetFetch", 7, group_id=group)
        if self.first_version:
            ask(self.coordinator, "AddOffsetsToTxn", **self.who, group_id=group)
        ask(group_coordinator, "TxnOffsetCommit", 4 if self.first_version else 5, **self.who, group_id=group,
            topics=[{"name": topic, "partitions": [{"committed_offset": offset}]}])
        return self

    def end(self, commit):
        """Returns when the markers are written."""
        told = ask(self.coordinator, "EndTxn", 4 if self.first_version else 5, **self.who, committed=commit)
        if not self.first_version:
            self._take_epoch(told)
        wait_for(lambda: self.state().startswith("Complete"), SECONDS, f"the transaction of {self.name} is complete")
        return self


class Member:
    """Joins at once, with the fields `more`. It sends no heartbeats by itself, so the brokers need a long session timeout."""

    def __init__(self, cluster, group, name, topic, **more):
        self.coordinator, self.who = coordinator(cluster, GROUP, group), {"group_id": group, "member_id": name}
        self.epoch, self.assigned = 0, []
        self.heartbeat(rebalance_timeout_ms=1_800_000, subscribed_topic_names=[topic], **more)

    def heartbeat(self, **more):
        """Confirms the last assignment, and returns the number of partitions in the next."""
        told = ask(self.coordinator, "ConsumerGroupHeartbeat", **self.who, member_epoch=self.epoch, topic_partitions=self.assigned, **more)
        self.epoch = told["member_epoch"]
        if told["assignment"]:
            self.assigned = told["assignment"]["topic_partitions"]
        return sum(len(each["partitions"]) for each in self.assigned)

    def wait_assigned(self, count):
        wait_for(lambda: self.heartbeat() == count, SECONDS, f"{self.who} has {count} partitions")
        return self

    def commit(self, topic, offset):
        ask(self.coordinator, "OffsetCommit", 9, **self.who, generation_id_or_member_epoch=self.epoch,
            topics=[{"name": topic, "partitions": [{"committed_offset": offset}]}])

    def leave(self):
        self.epoch, self.assigned = -1, []
        self.heartbeat()
