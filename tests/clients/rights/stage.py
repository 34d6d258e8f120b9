"""The super user's side of test_rights_matrix.py: it makes what a request acts on, and looks at what became of it."""

import itertools
import secrets
import time

import wire
from cluster import PEER_IS_KAFKA
from process import wait_for
from schemas import APIS, ERRORS
from members import counting, joining

OTHER = "other"
TOPIC, BROKER, GROUP = 2, 4, 32  # as owners of configs
TRANSACTIONAL = 0x10  # of a batch
ANY, READ, ALLOW = 1, 3, 3


class Stage:
    """The topics "mine" and "other" have a record, and the groups of these names have an offset in both.

    The transactional ids of these names have both in an open transaction.
    """

    NOW_MS = int(time.time() * 1000)

    def __init__(self, root):
        self.root, self.mine, self.member = root, "mine", ""
        self.number = itertools.count(100).__next__
        self.names_by_id, self.producer = {}, {}
        for name in ("barrier", "mine", OTHER):
            self.make_topic(name)
        wait_for(lambda: root.find_coordinator("mine")[0] == 0 and self.group("mine"), 60, "groups have a coordinator")
        wait_for(lambda: root.init_producer_id()[0] == 0, 60, "producers get ids")
        wait_for(lambda: self.ask("FindCoordinator", 3, key_type=1, key="mine")["error_code"] == 0
                 and self.transaction("mine")["error_code"] == ERRORS["TRANSACTIONAL_ID_NOT_FOUND"], 60, "transactions have a coordinator")
        for name in ("mine", OTHER):
            self.commit(name)
            self.begin(name, ("mine", OTHER))

    def ask(self, api, version=None, **request):
        return APIS[api].ask(self.root, version, **request)

    def settle(self, late=False):
        """Waits until the broker shows all earlier changes. Kafka's controller answers before that."""
        if late or PEER_IS_KAFKA:
            value = str(10**9 + self.number())
            self.ask("IncrementalAlterConfigs", resources=[{"resource_type": TOPIC, "resource_name": "barrier",
                                                            "configs": [{"name": "retention.ms", "value": value}]}])
            wait_for(lambda: self.retention("barrier") == value, 30, "the broker has caught up", 0.005)

    def make_topic(self, name):
        self.ask("CreateTopics", topics=[{"name": name, "num_partitions": 1, "replication_factor": 1}])
        wait_for(lambda: self.root.produce(name, wire.batch([b"v"], self.NOW_MS))[0] == 0, 30, f"{name} takes a record", 0.01)

    def commit(self, group):
        self.ask("OffsetCommit", 9, group_id=group,
                 topics=[{"name": name, "partitions": [{"committed_offset": 1}]} for name in ("mine", OTHER)])

    @staticmethod
    def joining(group):
        return {"group_id": group, "session_timeout_ms": 600_000, "rebalance_timeout_ms": 600_000, "protocol_type": "test",
                "protocols": [{"name": "one"}]}

    def join(self, group):
        self.member = self.ask("JoinGroup", 3, **self.joining(group))["member_id"]

    def join_and_sync(self, group):
        self.join(group)
        self.ask("SyncGroup", 4, group_id=group, generation_id=1, member_id=self.member)

    @staticmethod
    def subscribing(group, **subscription):
        return {"group_id": group, "member_id": "member", "rebalance_timeout_ms": 600_000, "topic_partitions": [], **subscription}

    def subscribe(self, group):
        """A member of the new protocol gets the topic "mine"."""
        request = self.subscribing(group, subscribed_topic_names=["mine"])
        wait_for(lambda: self.ask("ConsumerGroupHeartbeat", **request) and self.assigned(group), 30, "the member has its topic")

    def assigned(self, group):
        """The topics that the members of a consumer group are to get."""
        told, = self.ask("ConsumerGroupDescribe", group_ids=[group])["groups"]
        return sorted(topic["topic_name"] for member in told["members"] for topic in member["target_assignment"]["topic_partitions"])

    def consumers(self, group):
        return len(self.ask("ConsumerGroupDescribe", group_ids=[group])["groups"][0]["members"])

    def stream(self, group):
        """A member of a streams group reads the topic "mine"."""
        assert self.ask("StreamsGroupHeartbeat", 0, **joining(group, counting("mine")))["error_code"] == 0

    def streamers(self, group):
        return len(self.ask("StreamsGroupDescribe", 0, group_ids=[group])["groups"][0]["members"])

    @staticmethod
    def sharing(group, *topics):
        return {"group_id": group, "member_id": "member", "subscribed_topic_names": list(topics)}

    def sharers(self, group):
        """The topics that each member of a share group has."""
        told, = self.ask("ShareGroupDescribe", group_ids=[group])["groups"]
        return [[topic["topic_name"] for topic in member["assignment"]["topic_partitions"]] for member in told["members"]]

    def share(self, group):
        """A member of a share group gets the topic "mine"."""
        wait_for(lambda: self.ask("ShareGroupHeartbeat", **self.sharing(group, "mine")) and self.sharers(group) == [["mine"]],
                 60, "the member has its topic")

    @staticmethod
    def resetting(group, topics, start):
        return {"group_id": group, "topics": [{"topic_name": name, "partitions": [{"start_offset": start}]} for name in topics]}

    def reset_shares(self, group):
        """A share group begins at the start of both topics."""
        told = self.ask("AlterShareGroupOffsets", **self.resetting(group, ("mine", OTHER), 0))
        assert told["error_code"] == 0, told

    def begin_sharing(self, group):
        """Until Kafka has loaded a partition's state, it leaves the partition out of its answers."""
        self.reset_shares(group)
        request = {"group_id": group, "member_id": "root", "max_wait_ms": 500, "max_records": 1, "batch_size": 1,
                   "topics": [{"topic_id": self.id_of("mine"), "partitions": [{}]}]}
        wait_for(lambda: any(each["acquired_records"] for topic in self.ask("ShareFetch", **request)["responses"]
                             for each in topic["partitions"]), 60, "the group gets a record")

    def share_start(self, name):
        """As offset_in."""
        asked = [{"topic_name": OTHER if name == OTHER else "mine", "partitions": [0]}]
        told, = self.ask("DescribeShareGroupOffsets", groups=[{"group_id": self.mine, "topics": asked}])["groups"]
        return told["topics"][0]["partitions"][0]["start_offset"]

    def make_producer(self, name):
        told = self.ask("InitProducerId", transactional_id=name, transaction_timeout_ms=900_000)
        self.producer = {"transactional_id": name, "producer_id": told["producer_id"], "producer_epoch": told["producer_epoch"]}

    def make_producer_and_topic(self, name):
        self.make_producer(name)
        self.make_topic(name)

    def begin(self, name, topics=("barrier",)):
        self.make_producer(name)
        self.ask("AddPartitionsToTxn", **self.producer, topics=[{"name": topic, "partitions": [0]} for topic in topics])

    def begin_with_group(self, name):
        self.make_producer(name)
        self.ask("AddOffsetsToTxn", **self.producer, group_id=name)

    def begin_with_record(self, name):
        self.make_producer_and_topic(name)
        self.ask("Produce", 12, **self.producing([name]))

    def producing(self, topics):
        """The first record of the transaction in each topic."""
        batch = wire.batch([b"v"], self.NOW_MS, (self.producer["producer_id"], 0, 0), attributes=TRANSACTIONAL)
        return {"transactional_id": self.producer["transactional_id"], "acks": -1, "timeout_ms": 30_000,
                "topic_data": [{"name": name, "partition_data": [{"records": batch}]} for name in topics]}

    def transaction(self, name):
        return self.ask("DescribeTransactions", transactional_ids=[name])["transaction_states"][0]

    @staticmethod
    def acl(topic):
        return {"resource_type": TOPIC, "resource_name": topic, "principal": "User:bob", "host": "*",
                "operation": READ, "permission_type": ALLOW}

    @staticmethod
    def acl_filter(topic):
        return {"resource_type_filter": TOPIC, "resource_name_filter": topic, "principal_filter": "User:bob", "host_filter": None,
                "operation": ANY, "permission_type": ANY}

    def make_acl(self, topic):
        self.ask("CreateAcls", creations=[self.acl(topic)])

    @staticmethod
    def credential(user):
        return {"name": user, "mechanism": 1, "iterations": 4096,
                "salt": secrets.token_bytes(16), "salted_password": secrets.token_bytes(32)}

    def make_user(self, user):
        self.ask("AlterUserScramCredentials", upsertions=[self.credential(user)])

    def _described(self, topic):
        return self.ask("Metadata", topics=[{"name": topic}], allow_auto_topic_creation=False)["topics"][0]

    def id_of(self, topic):
        found = self._described(topic)["topic_id"]
        self.names_by_id[found] = topic
        return found

    def partitions(self, topic):
        return len(self._described(topic)["partitions"])

    def end(self, topic):
        return self.root.end_offset(topic)

    def start(self, topic):
        return self.ask("ListOffsets", 1, replica_id=-1, topics=[{"name": topic, "partitions": [{"timestamp": -2}]}])

    def offset_in(self, name):
        """Of the group that is acted on: in the topic "other", or else in "mine"."""
        topic = OTHER if name == OTHER else "mine"
        return self.ask("OffsetFetch", 7, group_id=self.mine, topics=[{"name": topic, "partition_indexes": [0]}], require_stable=True)

    def group(self, name):
        return self.ask("DescribeGroups", 5, groups=[name])["groups"][0]["group_state"]

    def _config(self, kind, name, key):
        told = self.ask("DescribeConfigs", resources=[{"resource_type": kind, "resource_name": name, "configuration_keys": [key]}])
        return told["results"][0]["configs"][0]["value"]

    def retention(self, topic):
        return self._config(TOPIC, topic, "retention.ms")

    def broker_retention(self, name):
        return name != OTHER and self._config(BROKER, "1", "log.retention.ms")

    def acls(self, topic):
        return self.ask("DescribeAcls", **self.acl_filter(topic))

    @staticmethod
    def quota(name):
        return {"entity": [{"entity_type": "user", "entity_name": name}], "ops": [{"key": "producer_byte_rate", "value": 1000}]}

    def quotas(self, name):
        return self.ask("DescribeClientQuotas", components=[{"entity_type": "user", "match": name}])

    def user(self, name):
        return self.ask("DescribeUserScramCredentials", users=[{"name": name}])
