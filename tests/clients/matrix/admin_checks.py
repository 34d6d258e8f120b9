"""How each admin call is judged. What a client reads was prepared by the witness, and what it changes is seen by the witness.

A check has the name of its call. It gets the client's call and the id of the broker that the client began with, and returns the
word for the grid, or nothing for "yes". Several clients are checked at a time.
"""

import itertools
import threading
from pathlib import Path

import by_hand
from callers import Refused
from schemas import APIS, ERRORS
from witness import ABSENT_BROKER, BROKER, LIVE, MAY_READ, TOPIC, new_name, until

FEATURE, INSTANCE = "kronika.metadata.version", "instance"
RETENTION, DAY, WEEK = "retention.ms", "86400000", "604800000"
RATE = "producer_byte_rate"
CHECKS = {}


def check(method):
    CHECKS[method.__name__] = method
    return method


def same(wanted, found):
    assert wanted == found, f"expected {wanted}, found {found}"


def refused(error, call, **arguments):
    try:
        result = call(**arguments)
    except Refused as refusal:
        assert refusal.code == ERRORS[error], f"expected {error}, found {refusal}"
        return
    raise AssertionError(f"expected {error}, found the result {result}")


class Checks:
    PLACED = ([1, 2, 3], [2, 3, 1], [3, 2, 1])

    def __init__(self, witness):
        """Prepares what the calls only read."""
        self.witness, self.cluster = witness, witness.cluster
        self.subscription = new_name()
        self.cluster.command("client", "subscribe", self.subscription, "--match", "client_id=nobody")
        self.topic = witness.create(*self.PLACED, configs={RETENTION: DAY})
        self.producer, self.bytes = witness.fill(self.topic)
        until(self.bytes, witness.size, self.topic)
        self.trimmed = witness.create([2])
        witness.fill(self.trimmed)
        witness.ask(2, "DeleteRecords", topics=[{"name": self.trimmed, "partitions": [{"offset": 1}]}], timeout_ms=30_000)
        self.moving = self.start_move(1)
        self.stable, self.empty = witness.group_at(self.topic, 1), witness.group_at(self.topic, 2)
        self.member = witness.join(self.stable, self.topic, INSTANCE)
        self.new_group = new_name()
        by_hand.Member(self.cluster, self.new_group, "member", self.trimmed).wait_assigned(1).heartbeat()
        self.sharing = witness.share_group_at(self.trimmed, 1)
        witness.join_share_group(self.sharing, self.trimmed)
        self.open, self.open_topic = self.open_transaction(1)
        self.ended = self.open_transaction(2)[0].end(commit=True)
        self.level = self.cluster.status(0)["metadata_version"]
        self.broker_configs, self.values = threading.Lock(), itertools.count(20_000)

    def start_move(self, broker):
        topic = self.witness.create([broker])
        self.witness.move(topic, [ABSENT_BROKER])
        until([ABSENT_BROKER, broker], self.witness.replicas, topic)
        return topic

    def open_transaction(self, broker):
        """A producer, and the new topic in which it has one record."""
        topic = self.witness.create([broker])
        producer = by_hand.Producer(self.cluster, new_name()).send(topic, "open")
        same(0, self.witness.stable_offset(broker, topic))
        return producer, topic

    def named(self, topic):
        return {"topic": topic, "id": self.witness.topic_id(topic)}

    @check
    def describe_cluster(self, call, broker):
        name, controller, brokers = call()
        told = self.witness.ask(broker, "Metadata")
        same((told["cluster_id"], told["controller_id"]), (name, controller))
        same([[each, self.cluster.port(each - 1)] for each in LIVE], sorted(brokers))

    @check
    def list_api_versions(self, call, broker):
        same([[api.key, api.advertised[0], api.advertised[-1]] for api in APIS.values()], sorted(call(broker=broker)))

    @check
    def describe_features(self, call, _):
        same(self.level, call(name=FEATURE))

    @check
    def update_features(self, call, _):
        """A new cluster has the highest level already."""
        call(name=FEATURE, level=self.level)
        refused("INVALID_UPDATE_VERSION", call, name=FEATURE, level=self.level + 1)

    @check
    def describe_quorum(self, call, broker):
        leader, voters = call()
        same((self.witness.ask(broker, "Metadata")["controller_id"], [*LIVE]), (leader, sorted(voters)))

    @check
    def describe_log_dirs(self, call, broker):
        same([(self.cluster.data(broker - 1), self.bytes)], [(Path(path), size) for path, size in call(broker=broker, topic=self.topic)])

    @check
    def describe_replica_log_dir(self, call, broker):
        same(str(self.cluster.data(broker - 1)), call(broker=broker, topic=self.topic))

    @check
    def create_topic(self, call, broker):
        wanted = {"topic": new_name(), "count": 2, "key": RETENTION}
        refused("INVALID_CONFIG", call, **wanted, value="long", validate=False)
        call(**wanted, value=WEEK, validate=True)
        call(**wanted, value=DAY, validate=False)
        until([3, 3], self.witness.in_sync, wanted["topic"])
        same(DAY, self.witness.config(broker, TOPIC, wanted["topic"], RETENTION))
        refused("TOPIC_ALREADY_EXISTS", call, **wanted, value=DAY, validate=False)

    @check
    def list_topics(self, call, _):
        same(set(), {self.topic, self.trimmed, self.moving} - set(call()))

    @check
    def describe_topic(self, call, broker):
        leaders = [each["leader_id"] for each in self.witness.described(broker, self.topic)["partitions"]]
        same([(number, leaders[number], replicas, sorted(replicas)) for number, replicas in enumerate(self.PLACED)],
             sorted((number, leader, replicas, sorted(in_sync)) for number, leader, replicas, in_sync in call(**self.named(self.topic))))

    @check
    def create_partitions(self, call, broker):
        topic = self.witness.create([broker])
        refused("INVALID_PARTITIONS", call, topic=topic, count=1, validate=False)
        call(topic=topic, count=5, validate=True)
        call(topic=topic, count=2, validate=False)
        until([1, 1], self.witness.in_sync, topic)

    @check
    def delete_topic(self, call, broker):
        topic = self.witness.create([broker])
        call(**self.named(topic))
        until([], self.witness.in_sync, topic)

    @check
    def describe_config(self, call, broker):
        same(DAY, call(kind=TOPIC, name=self.topic, key=RETENTION))
        same(WEEK, call(kind=TOPIC, name=self.trimmed, key=RETENTION))
        same(str(broker), call(kind=BROKER, name=str(broker), key="node.id"))

    def change_config(self, call, broker, key, values):
        """`values`: what a new topic has, what the call sends, what the topic has then. Returns the topic."""
        before, sent, after = values
        topic = self.witness.create([broker], configs={key: before, "segment.ms": DAY})
        call(kind=TOPIC, name=topic, key=key, value=sent, validate=True)
        until(before, self.witness.config, TOPIC, topic, key)
        call(kind=TOPIC, name=topic, key=key, value=sent, validate=False)
        until(after, self.witness.config, TOPIC, topic, key)
        return topic

    def set_configs(self, call, broker):
        """Sets a config of a topic and one of a broker. Returns what became of the topic's other config."""
        topic = self.change_config(call, broker, RETENTION, (DAY, "3600000", "3600000"))
        refused("INVALID_CONFIG", call, kind=TOPIC, name=topic, key=RETENTION, value="long", validate=False)
        with self.broker_configs:
            key, value = "log.cleaner.backoff.ms", str(next(self.values))
            for validate in (True, False):
                call(kind=BROKER, name=str(broker), key=key, value=value, validate=validate)
                same(validate, value != self.witness.config(broker, BROKER, str(broker), key))
        return self.witness.config(broker, TOPIC, topic, "segment.ms")

    @check
    def set_config(self, call, broker):
        same(DAY, self.set_configs(call, broker))

    @check
    def append_to_config(self, call, broker):
        self.change_config(call, broker, "cleanup.policy", ("compact", "delete", "compact,delete"))

    @check
    def subtract_from_config(self, call, broker):
        self.change_config(call, broker, "cleanup.policy", ("compact,delete", "delete", "compact"))

    @check
    def reset_config(self, call, broker):
        self.change_config(call, broker, RETENTION, (DAY, None, WEEK))

    @check
    def replace_configs(self, call, broker):
        same(WEEK, self.set_configs(call, broker))

    @check
    def list_config_resources(self, call, _):
        for kind, wanted in ((TOPIC, {self.topic}), (BROKER, {"1", "2", "3"})):
            same(wanted, {self.topic, "1", "2", "3"} & set(call(kind=kind)))

    @check
    def list_client_metrics(self, call, _):
        same([self.subscription], call())

    @check
    def list_offsets(self, call, _):
        same([1, 4, 2], [call(topic=self.trimmed, time=time) for time in (-2, -1, self.witness.times[1] + 1)])

    @check
    def find_largest_timestamp(self, call, _):
        same(2, call(topic=self.trimmed, time=-3))

    @check
    def list_tiered_offsets(self, call, _):
        same([1, -1], [call(topic=self.trimmed, time=time) for time in (-4, -5)])

    @check
    def find_end_of_epoch(self, call, broker):
        same(4, call(topic=self.trimmed, epoch=self.witness.described(broker, self.trimmed)["partitions"][0]["leader_epoch"]))

    @check
    def delete_records(self, call, broker):
        topic = self.witness.create([broker])
        self.witness.fill(topic)
        call(topic=topic, offset=3)
        refused("OFFSET_OUT_OF_RANGE", call, topic=topic, offset=5)
        same(3, self.witness.start_offset(topic))

    @check
    def describe_producers(self, call, _):
        same([[self.producer, 3, self.witness.times[3]]], call(topic=self.topic))

    @check
    def elect_leader(self, call, broker):
        topic, preferred = self.witness.create([broker]), broker % len(LIVE) + 1
        refused("ELECTION_NOT_NEEDED", call, topic=topic)
        self.witness.move(topic, [preferred, broker])
        until([2], self.witness.in_sync, topic)
        until(False, self.witness.is_moving, topic)
        same(broker, self.witness.leader(broker, topic))
        call(topic=topic)
        until(preferred, self.witness.leader, topic)

    @check
    def move_partition(self, call, broker):
        topic, target = self.witness.create([broker]), [broker, broker % len(LIVE) + 1]
        refused("INVALID_REPLICA_ASSIGNMENT", call, topic=topic, replicas=[99])
        call(topic=topic, replicas=target)
        until(target, self.witness.replicas, topic)
        until([2], self.witness.in_sync, topic)

    @check
    def list_moves(self, call, _):
        same([[[ABSENT_BROKER, 1], [ABSENT_BROKER], [1]]], call(topic=self.moving))
        same([], call(topic=self.topic))

    @check
    def cancel_move(self, call, broker):
        topic = self.start_move(broker)
        call(topic=topic, replicas=None)
        until([broker], self.witness.replicas, topic)
        refused("NO_REASSIGNMENT_IN_PROGRESS", call, topic=self.topic, replicas=None)

    @check
    def find_coordinator(self, call, _):
        same(self.witness.coordinator(self.stable), call(group=self.stable))

    @check
    def list_groups(self, call, _):
        same(set(), {self.stable, self.empty} - set(call()))

    @check
    def list_stable_groups(self, call, _):
        same({self.stable}, {self.stable, self.empty} & set(call()))

    @check
    def describe_group(self, call, _):
        same(["Stable", "range", [[self.member, "wire", [0]]]], call(group=self.stable))
        same(["Empty", "", []], call(group=self.empty))

    @check
    def list_new_groups(self, call, _):
        same([self.new_group], call())

    @check
    def describe_new_group(self, call, _):
        same(["Stable", "uniform", [["member", "wire", [0]]]], call(group=self.new_group))

    @check
    def describe_lag(self, call, _):
        same(3, call(group=self.stable, topic=self.topic))

    @check
    def remove_member(self, call, _):
        group = self.witness.group_at(self.topic, 1)
        self.witness.join(group, self.topic, INSTANCE)
        call(group=group, name=INSTANCE)
        same("Empty", self.witness.state(group))

    @check
    def delete_group(self, call, _):
        group = self.witness.group_at(self.topic, 1)
        call(group=group)
        same(("Dead", -1), (self.witness.state(group), self.witness.committed(group, self.topic)))
        refused("NON_EMPTY_GROUP", call, group=self.stable)

    @check
    def list_group_offsets(self, call, _):
        same([1, 2], [call(group=group, **self.named(self.topic)) for group in (self.stable, self.empty)])

    @check
    def set_group_offsets(self, call, _):
        group = self.witness.group_at(self.trimmed, 3)
        call(group=group, **self.named(self.trimmed), offset=2)
        same(2, self.witness.committed(group, self.trimmed))

    @check
    def reset_group_offsets(self, call, _):
        """To the earliest record. For that kafkajs commits -2, which its consumers look up."""
        group = self.witness.group_at(self.trimmed, 3)
        call(group=group, topic=self.trimmed)
        committed = self.witness.committed(group, self.trimmed)
        assert committed in (1, -2), f"the group is at {committed}"

    @check
    def delete_group_offsets(self, call, _):
        group = self.witness.group_at(self.topic, 1)
        call(group=group, topic=self.topic)
        same(-1, self.witness.committed(group, self.topic))
        refused("GROUP_SUBSCRIBED_TO_TOPIC", call, group=self.stable, topic=self.topic)

    @check
    def list_share_groups(self, call, _):
        same({self.sharing}, {self.sharing, self.stable, self.new_group} & set(call()))

    @check
    def describe_share_group(self, call, _):
        same(["Stable", [["member", "wire", [0]]]], call(group=self.sharing))

    @check
    def list_share_group_offsets(self, call, _):
        same([1, 3], call(group=self.sharing, topic=self.trimmed))

    @check
    def set_share_group_offsets(self, call, _):
        group = self.witness.share_group_at(self.trimmed, 3)
        call(group=group, topic=self.trimmed, offset=2)
        same(2, self.witness.share_start(group, self.trimmed))
        refused("NON_EMPTY_GROUP", call, group=self.sharing, topic=self.trimmed, offset=2)

    @check
    def delete_share_group_offsets(self, call, _):
        group = self.witness.share_group_at(self.trimmed, 3)
        call(group=group, topic=self.trimmed)
        same(-1, self.witness.share_start(group, self.trimmed))
        refused("NON_EMPTY_GROUP", call, group=self.sharing, topic=self.trimmed)

    @check
    def delete_share_group(self, call, _):
        group = self.witness.share_group_at(self.trimmed, 3)
        call(group=group)
        refused("NON_EMPTY_GROUP", call, group=self.sharing)
        same([False, True], [self.witness.has_share_group(each) for each in (group, self.sharing)])

    @check
    def set_quota(self, call, _):
        user = new_name()
        refused("INVALID_REQUEST", call, name=user, key="bytes", count=7)
        call(name=user, key=RATE, count=7)
        until({RATE: 7}, self.witness.quotas, user)

    @check
    def describe_quota(self, call, broker):
        user = new_name()
        self.witness.ask(broker, "AlterClientQuotas",
                         entries=[{"entity": [{"entity_type": "user", "entity_name": user}], "ops": [{"key": RATE, "value": 7}]}])
        until({RATE: 7}, self.witness.quotas, user)
        same({RATE: 7}, call(name=user))

    @check
    def create_acls(self, call, _):
        topic = new_name()
        call(topic=topic)
        until([MAY_READ], self.witness.acls, topic)

    @check
    def describe_acls(self, call, _):
        topic = self.witness.create_acl()
        same([topic], call(topic=topic))
        same([], call(topic=new_name()))

    @check
    def delete_acls(self, call, _):
        topic = self.witness.create_acl()
        same([topic], call(topic=topic))
        until([], self.witness.acls, topic)

    @check
    def list_open_transactions(self, call, _):
        same({self.open.name}, {self.open.name, self.ended.name} & set(call()))

    @check
    def describe_transaction(self, call, _):
        same(["Ongoing", self.open.id, 0, [self.open_topic]], call(name=self.open.name))
        same(["CompleteCommit", self.ended.id, 1, []], call(name=self.ended.name))
        refused("TRANSACTIONAL_ID_NOT_FOUND", call, name=new_name())

    @check
    def abort_transaction(self, call, broker):
        producer, topic = self.open_transaction(broker)
        call(topic=topic, producer=producer.id, epoch=producer.epoch)
        until(2, self.witness.stable_offset, topic)

    @check
    def fence_producer(self, call, broker):
        producer, topic = self.open_transaction(broker)
        call(name=producer.name)
        same("Empty", producer.state())
        until(2, self.witness.stable_offset, topic)
