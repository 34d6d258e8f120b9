"""The super user's side of test_rights_matrix.py: it makes what a request acts on, and looks at what became of it."""

import itertools
import secrets
import time

import wire
from cluster import PEER_IS_KAFKA
from process import wait_for
from schemas import APIS

OTHER = "other"
TOPIC, BROKER, GROUP = 2, 4, 32  # as owners of configs
ANY, READ, ALLOW = 1, 3, 3


class Stage:
    """The topics "mine" and "other" have a record, and the groups of these names have an offset in both."""

    NOW_MS = int(time.time() * 1000)

    def __init__(self, root):
        self.root, self.mine, self.member = root, "mine", ""
        self.number = itertools.count(100).__next__
        self.names_by_id = {}
        for name in ("barrier", "mine", OTHER):
            self.make_topic(name)
        wait_for(lambda: root.find_coordinator("mine")[0] == 0 and self.group("mine"), 60, "groups have a coordinator")
        wait_for(lambda: root.init_producer_id()[0] == 0, 60, "producers get ids")
        for name in ("mine", OTHER):
            self.commit(name)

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
        self.ask("OffsetCommit", group_id=group,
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
        return self.ask("OffsetFetch", 7, group_id=self.mine, topics=[{"name": topic, "partition_indexes": [0]}])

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

    def user(self, name):
        return self.ask("DescribeUserScramCredentials", users=[{"name": name}])
