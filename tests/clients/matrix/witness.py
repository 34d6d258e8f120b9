"""The other side of an admin call: prepares topics and groups, and says what the brokers have, by requests of its own."""

import base64
import itertools
import struct
import time

import wire
from process import wait_for
from schemas import APIS

LIVE, ABSENT_BROKER = (1, 2, 3), 4  # ids; a move to the absent broker does not end
TOPIC, BROKER = 2, 4  # kinds of config resources
MAY_READ = {"principal": "User:somebody", "host": "*", "operation": 3, "permission_type": 3}
LITERAL, ANY = 3, 1  # in ACLs and their filters
SECONDS = 30
_numbers = itertools.count()


def new_name():
    return f"admin-{next(_numbers)}"


def until(wanted, look, *about):
    """Waits until every live broker says `wanted` when it is asked by `look(broker, *about)`."""
    for broker in LIVE:
        try:
            wait_for(lambda b=broker: look(b, *about) == wanted, SECONDS, f"{look.__name__} of {about} is {wanted}", 0.01)
        except AssertionError as error:
            raise AssertionError(f"{error}; broker {broker} says {look(broker, *about)}") from None


class Witness:
    """Methods that take a topic mean its partition 0."""

    def __init__(self, cluster):
        self.cluster = cluster
        now = int(time.time() * 1000)
        self.times = [now - 4000, now - 3000, now - 1000, now - 2000]  # of the records that `fill` writes

    def connect(self, broker):
        return wire.Connection(self.cluster.port(broker - 1), SECONDS)

    def ask(self, broker, api, version=None, **request):
        with self.connect(broker) as connection:
            return APIS[api].ask(connection, version, **request)

    def acls(self, broker, topic):
        told = self.ask(broker, "DescribeAcls", resource_type_filter=TOPIC, resource_name_filter=topic, pattern_type_filter=LITERAL,
                        principal_filter=None, host_filter=None, operation=ANY, permission_type=ANY)
        return [{key: acl[key] for key in MAY_READ} for resource in told["resources"] for acl in resource["acls"]]

    def create_acl(self):
        """The name of a topic with the ACL MAY_READ."""
        topic = new_name()
        self.ask(1, "CreateAcls", creations=[{"resource_type": TOPIC, "resource_name": topic, "resource_pattern_type": LITERAL} | MAY_READ])
        until([MAY_READ], self.acls, topic)
        return topic

    def live(self, broker):
        return sorted(each["node_id"] for each in self.ask(broker, "Metadata")["brokers"])

    def described(self, broker, topic):
        return self.ask(broker, "Metadata", topics=[{"name": topic}], allow_auto_topic_creation=False)["topics"][0]

    def topic_id(self, topic):
        return base64.urlsafe_b64encode(self.described(1, topic)["topic_id"]).decode().rstrip("=")

    def replicas(self, broker, topic):
        return self.described(broker, topic)["partitions"][0]["replica_nodes"]

    def in_sync(self, broker, topic):
        """How many replicas of each partition are in sync with a leader."""
        return [0 if each["error_code"] else len(each["isr_nodes"]) for each in self.described(broker, topic)["partitions"]]

    def leader(self, broker, topic):
        return self.described(broker, topic)["partitions"][0]["leader_id"]

    def create(self, *placed, configs=None):
        """A new topic with a partition on each list of brokers."""
        topic = new_name()
        wanted = {"name": topic, "num_partitions": -1, "replication_factor": -1,
                  "assignments": [{"partition_index": number, "broker_ids": each} for number, each in enumerate(placed)],
                  "configs": [{"name": key, "value": value} for key, value in (configs or {}).items()]}
        told, = self.ask(1, "CreateTopics", topics=[wanted])["topics"]
        assert told["error_code"] == 0, told
        until([len(each) for each in placed], self.in_sync, topic)
        return topic

    def fill(self, topic):
        """Writes a record for each of `times`. Returns the producer's id and the bytes of the batches."""
        with self.connect(self.leader(1, topic)) as connection:
            _, producer, epoch = connection.init_producer_id()
            batches = [wire.batch([b"value"], when, (producer, epoch, number)) for number, when in enumerate(self.times)]
            for number, batch in enumerate(batches):
                assert connection.produce(topic, batch) == (0, number)
        return producer, sum(map(len, batches))

    def start_offset(self, topic):
        told = self.ask(self.leader(1, topic), "ListOffsets", replica_id=-1, topics=[{"name": topic, "partitions": [{"timestamp": -2}]}])
        return told["topics"][0]["partitions"][0]["offset"]

    def stable_offset(self, broker, topic):
        told = self.ask(self.leader(broker, topic), "ListOffsets", replica_id=-1, isolation_level=1,
                        topics=[{"name": topic, "partitions": [{"timestamp": -1}]}])
        return told["topics"][0]["partitions"][0]["offset"]

    def size(self, broker, topic):
        told = self.ask(broker, "DescribeLogDirs", topics=[{"topic": topic, "partitions": [0]}])
        return told["results"][0]["topics"][0]["partitions"][0]["partition_size"]

    def move(self, topic, replicas):
        told = self.ask(1, "AlterPartitionReassignments", topics=[{"name": topic, "partitions": [{"replicas": replicas}]}])
        assert told["responses"][0]["partitions"][0]["error_code"] == 0, told

    def is_moving(self, broker, topic):
        return bool(self.ask(broker, "ListPartitionReassignments", topics=[{"name": topic, "partition_indexes": [0]}])["topics"])

    def config(self, broker, kind, name, key):
        resource = {"resource_type": kind, "resource_name": name, "configuration_keys": [key]}
        return self.ask(broker, "DescribeConfigs", resources=[resource])["results"][0]["configs"][0]["value"]

    def coordinator(self, group):
        def found():
            with self.connect(1) as connection:
                error, broker = connection.find_coordinator(group)
            return error == 0 and self.ask(broker, "OffsetFetch", 7, group_id=group)["error_code"] == 0 and broker
        return wait_for(found, SECONDS, f"{group} has a coordinator")

    def group_at(self, topic, offset):
        """A new group without members that has committed `offset`."""
        group = new_name()
        offsets = [{"name": topic, "partitions": [{"committed_offset": offset}]}]
        self.ask(self.coordinator(group), "OffsetCommit", 9, group_id=group, topics=offsets)
        assert self.committed(group, topic) == offset
        return group

    def committed(self, group, topic):
        told = self.ask(self.coordinator(group), "OffsetFetch", 7, group_id=group, topics=[{"name": topic, "partition_indexes": [0]}])
        return told["topics"][0]["partitions"][0]["committed_offset"]

    def share_group_at(self, topic, offset):
        """A new share group without members that begins at `offset`."""
        group = new_name()
        self.ask(self.coordinator(group), "AlterShareGroupOffsets", group_id=group,
                 topics=[{"topic_name": topic, "partitions": [{"start_offset": offset}]}])
        assert self.share_start(group, topic) == offset
        return group

    def share_start(self, group, topic):
        wanted = {"group_id": group, "topics": [{"topic_name": topic, "partitions": [0]}]}
        told = self.ask(self.coordinator(group), "DescribeShareGroupOffsets", groups=[wanted])
        return told["groups"][0]["topics"][0]["partitions"][0]["start_offset"]

    def join_share_group(self, group, topic):
        """The member has the id "member". It sends no more heartbeats, so the brokers need a long session timeout."""
        told = {"member_epoch": 0}

        def is_assigned():
            told.update(self.ask(self.coordinator(group), "ShareGroupHeartbeat", group_id=group, member_id="member",
                                 member_epoch=told["member_epoch"], subscribed_topic_names=[topic]))
            return told["assignment"] and told["assignment"]["topic_partitions"]
        wait_for(is_assigned, SECONDS, f"the member of {group} has its partition")

    def has_share_group(self, group):
        return self.ask(self.coordinator(group), "ShareGroupDescribe", group_ids=[group])["groups"][0]["error_code"] == 0

    def quotas(self, broker, user):
        told = self.ask(broker, "DescribeClientQuotas", components=[{"entity_type": "user", "match": user}])
        return {each["key"]: each["value"] for entry in told["entries"] for each in entry["values"]}

    def state(self, group):
        return self.ask(self.coordinator(group), "DescribeGroups", 5, groups=[group])["groups"][0]["group_state"]

    def join(self, group, topic, instance):
        """The id of a static member that owns the partition, and needs no heartbeat for half an hour."""
        subscription = b"\0\0" + wire.array([wire.string(topic)]) + wire.blob(b"")
        assignment = b"\0\0" + wire.array([wire.string(topic) + wire.array([struct.pack(">i", 0)])]) + wire.blob(b"")
        broker, who = self.coordinator(group), {"group_id": group, "group_instance_id": instance}
        joined = self.ask(broker, "JoinGroup", **who, session_timeout_ms=1_800_000, rebalance_timeout_ms=60_000,
                          protocol_type="consumer", protocols=[{"name": "range", "metadata": subscription}])
        member = joined["member_id"]
        self.ask(broker, "SyncGroup", 3, **who, member_id=member, generation_id=joined["generation_id"],
                 assignments=[{"member_id": member, "assignment": assignment}])
        assert self.state(group) == "Stable"
        return member
