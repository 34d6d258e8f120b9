"""The requests of test_rights_matrix.py: at least one for each API.

ACLs are about names that begin with "mine". Nobody but the super user has a right on those that begin with "other", so a request that
names both is denied in part at best. Each request gets a Stage, and `stage.mine` is the name that it acts on.
"""

from collections.abc import Callable
from dataclasses import dataclass

import wire
from schemas import APIS
from stage import BROKER, GROUP, OTHER, TOPIC, TRANSACTIONAL, Stage
from members import counting, joining

NO_SUCH_ID = b"\7" * 16
SUBSCRIPTION = 16  # as an owner of configs


@dataclass
class Case:
    api: str
    versions: tuple
    request: Callable
    note: str = ""
    prepare: Callable | None = None  # (stage, name): makes what the request uses up, under a new name
    state: Callable | None = None  # (stage, name): what the request may change, as the super user sees it
    late: bool = False  # the change may follow the answer
    denials_only: bool = False  # only the codes of missing rights are compared: the rest is not Kafka's, or depends on timing
    first: Callable | None = None  # (stage, connection): what the caller does just before


def names(stage):
    return [OTHER, stage.mine, "mine-absent", "other-absent"]


def topics(stage, key="name", **rest):
    return [{key: name, **rest} for name in names(stage)]


def ids(stage, mine=None, **rest):
    return [{"topic_id": each, **rest} for each in (stage.id_of(OTHER), stage.id_of(mine or stage.mine), NO_SUCH_ID)]


def batches(**batch):
    return [{"index": 0, "records": wire.batch([b"v"], Stage.NOW_MS, **batch)}]


def produce(wanted, acks=-1, transactional_id=None, **batch):
    data = batches(**batch)
    return {"transactional_id": transactional_id, "acks": acks, "timeout_ms": 30_000,
            "topic_data": [{"name": name, "partition_data": data} for name in wanted]}


def resources(wanted, kind=TOPIC, **rest):
    return {"resources": [{"resource_type": kind, "resource_name": name, **rest} for name in wanted]}


def member(stage):
    return {"group_id": stage.mine, "generation_id": 1, "member_id": stage.member}


def nothing(_stage, _name):
    """The request only needs a name that is not in use."""


FROM_START = [{"partition": 0, "partition_max_bytes": 100}]
OFFSET = [{"committed_offset": 1}]
FIRST = [{"partition_index": 0}]

RECORDS = [
    Case("Produce", (3, 12), lambda s: produce(names(s)), state=Stage.end),
    Case("Produce", (13,), lambda s: produce([]) | {"topic_data": ids(s, partition_data=batches())}, "by id", state=Stage.end),
    Case("Produce", (11,), lambda s: produce([s.mine], acks=0), "acks=0", state=Stage.end, late=True),
    Case("Produce", (11,), lambda s: produce([OTHER, s.mine], acks=0), "acks=0, denied in part", state=Stage.end, late=True),
    Case("Produce", (11,), lambda s: produce(names(s), producer=(s.number(), 0, 0)), "idempotent", state=Stage.end),
    Case("Produce", (11,), lambda s: produce([OTHER, s.mine], -1, "mine", producer=(10**9, 0, 0), attributes=TRANSACTIONAL),
         "transactional, of another producer", state=Stage.end),
    Case("Produce", (11,), lambda s: produce(names(s), producer=(1, 0, 0), attributes=TRANSACTIONAL), "transactional without an id",
         state=Stage.end),
    Case("Fetch", (4, 12), lambda s: {"topics": topics(s, "topic", partitions=FROM_START)}),
    Case("Fetch", (12,), lambda s: {"topics": topics(s, "topic", partitions=[{"partition": 7}])}, "no such partition"),
    Case("Fetch", (17,), lambda s: {"topics": ids(s, partitions=FROM_START), "session_epoch": 0}, "by id, in a session"),
    Case("Fetch", (14,), lambda s: {"topics": ids(s, partitions=FROM_START), "replica_id": 2}, "as a replica", denials_only=True),
    Case("ListOffsets", (1, 10), lambda s: {"replica_id": -1, "topics": topics(s, partitions=[{"timestamp": -2}])}),
    Case("DeleteRecords", (2,), lambda s: {"topics": topics(s, partitions=[{"offset": 1}]), "timeout_ms": 30_000},
         prepare=Stage.make_topic, state=Stage.start),
    Case("InitProducerId", (0, 5), lambda _: {"transactional_id": None}),
    Case("OffsetForLeaderEpoch", (4,), lambda s: {"topics": topics(s, "topic", partitions=[{}])}),
    Case("DescribeProducers", (0,), lambda s: {"topics": topics(s, partition_indexes=[0])}),
]

TOPICS = [
    Case("Metadata", (4, 13), lambda s: {"topics": topics(s), "allow_auto_topic_creation": False}),
    Case("Metadata", (0,), lambda s: {"topics": [{"name": OTHER}, {"name": s.mine}]}),
    Case("Metadata", (0,), lambda _: {"topics": []}, "all"),
    Case("Metadata", (10,), lambda _: {"topics": None, "include_cluster_authorized_operations": True,
                                       "include_topic_authorized_operations": True}, "all, with operations"),
    Case("Metadata", (13,), lambda s: {"topics": ids(s, name=None)}, "by id"),
    Case("Metadata", (12,), lambda s: {"topics": ids(s, name="")}, "by id, with an empty name"),
    Case("Metadata", (13,), lambda s: {"topics": [{"name": s.mine}]}, "creates", nothing, Stage.partitions, late=True),
    Case("DescribeTopicPartitions", (0,), lambda s: {"topics": [{"name": name} for name in (OTHER, s.mine, "other-absent")]}),
    Case("DescribeTopicPartitions", (0,), lambda _: {}, "all"),
    Case("DescribeTopicPartitions", (0,), lambda _: {"cursor": {"topic_name": OTHER}}, "all, from a hidden topic on"),
    Case("CreateTopics", (7,),
         lambda s: {"topics": [{"name": name, "num_partitions": 1, "replication_factor": 1} for name in (OTHER, s.mine)]},
         prepare=nothing, state=Stage.partitions),
    Case("CreatePartitions", (3,), lambda s: {"topics": topics(s, count=2, assignments=None), "timeout_ms": 30_000},
         prepare=Stage.make_topic, state=Stage.partitions),
    # DELETE on the cluster deletes any topic, so these leave "other" alone.
    Case("DeleteTopics", (5, 6), lambda s: {"topic_names": names(s)[1:], "topics": topics(s)[1:], "timeout_ms": 30_000},
         prepare=Stage.make_topic, state=Stage.partitions),
    Case("DeleteTopics", (6,), lambda s: {"topics": ids(s)[1:], "timeout_ms": 30_000}, "by id", Stage.make_topic, Stage.partitions),
]

GROUPS = [
    Case("FindCoordinator", (0, 6), lambda s: {"key": s.mine, "coordinator_keys": [OTHER, s.mine]}),
    Case("FindCoordinator", (3, 6), lambda s: {"key_type": 1, "key": s.mine, "coordinator_keys": [OTHER, s.mine]}, "of a transaction"),
    Case("FindCoordinator", (5, 6), lambda s: {"key_type": 2, "coordinator_keys": [s.mine]}, "of a share group", denials_only=True),
    Case("OffsetCommit", (2, 9), lambda s: {"group_id": s.mine, "topics": [{"name": name, "partitions": OFFSET}
                                                                           for name in (OTHER, "mine", "mine-absent")]},
         prepare=nothing, state=Stage.offset_in),
    Case("OffsetCommit", (10,), lambda s: {"group_id": s.mine, "topics": ids(s, "mine", partitions=OFFSET)},
         prepare=nothing, state=Stage.offset_in),
    Case("OffsetFetch", (1, 7), lambda s: {"group_id": s.mine, "topics": topics(s, partition_indexes=[0])}),
    Case("OffsetFetch", (7,), lambda s: {"group_id": s.mine, "topics": None}, "all"),
    Case("OffsetFetch", (8, 9),
         lambda s: {"groups": [{"group_id": name, "topics": topics(s, partition_indexes=[0])} for name in (OTHER, s.mine)]}),
    Case("OffsetFetch", (10,),
         lambda s: {"groups": [{"group_id": name, "topics": ids(s, partition_indexes=[0])} for name in (OTHER, s.mine)]}),
    Case("OffsetFetch", (8, 10), lambda s: {"groups": topics(s, "group_id", topics=None)}, "all"),
    Case("OffsetDelete", (0,), lambda s: {"group_id": s.mine, "topics": [{"name": name, "partitions": FIRST} for name in (OTHER, "mine")]},
         prepare=Stage.commit, state=Stage.offset_in),
    Case("OffsetDelete", (0,), lambda s: {"group_id": "mine-absent", "topics": topics(s, partitions=FIRST)}, "no such group"),
    Case("JoinGroup", (3,), lambda s: Stage.joining(s.mine), prepare=nothing, state=Stage.group),
    Case("SyncGroup", (4,), member, prepare=Stage.join, state=Stage.group),
    Case("Heartbeat", (4,), member, prepare=Stage.join_and_sync),
    Case("LeaveGroup", (0, 5), lambda s: {"group_id": s.mine, "member_id": s.member, "members": [{"member_id": s.member}]},
         prepare=Stage.join_and_sync, state=Stage.group),
    Case("DescribeGroups", (0, 6), lambda s: {"groups": names(s), "include_authorized_operations": True}),
    Case("ListGroups", (5,), lambda _: {}),
    Case("DeleteGroups", (2,), lambda s: {"groups_names": names(s)}, prepare=Stage.commit, state=Stage.group),
    Case("ConsumerGroupHeartbeat", (0, 1), lambda s: Stage.subscribing(s.mine, subscribed_topic_names=["mine", "mine-absent"]),
         prepare=nothing, state=Stage.consumers),
    Case("ConsumerGroupHeartbeat", (1,), lambda s: Stage.subscribing(s.mine, subscribed_topic_names=["mine", "other-absent"]),
         "denied in part", nothing, Stage.consumers),
    Case("ConsumerGroupHeartbeat", (1,), lambda s: Stage.subscribing(s.mine, subscribed_topic_regex=OTHER),
         "by expression", nothing, Stage.consumers),
    Case("ConsumerGroupDescribe", (1,), lambda s: {"group_ids": names(s), "include_authorized_operations": True}, prepare=Stage.subscribe),
    Case("StreamsGroupHeartbeat", (0,), lambda s: joining(s.mine, counting("mine-absent")), prepare=nothing, state=Stage.streamers),
    Case("StreamsGroupHeartbeat", (0,), lambda s: joining(s.mine, counting("mine-absent", "other-absent")), "denied in part", nothing,
         Stage.streamers),
    Case("StreamsGroupDescribe", (0,), lambda s: {"group_ids": names(s), "include_authorized_operations": True}, prepare=Stage.stream),
]


def sharing(stage, epoch, **partition):
    return {"group_id": stage.mine, "member_id": stage.member, "share_session_epoch": epoch,
            "topics": ids(stage, "mine", partitions=[partition])[:2]}


def new_member(stage, _connection):
    stage.member = f"member-{stage.number()}"


def open_session(stage, connection):
    new_member(stage, connection)
    APIS["ShareFetch"].ask(connection, group_id=stage.mine, member_id=stage.member)


SHARED = (OTHER, "mine", "mine-absent")
SHARE_GROUPS = [
    Case("ShareGroupHeartbeat", (1,), lambda s: Stage.sharing(s.mine, "mine", "mine-absent"), prepare=nothing, state=Stage.sharers),
    Case("ShareGroupHeartbeat", (1,), lambda s: Stage.sharing(s.mine, "mine", "other-absent"), "denied in part", nothing, Stage.sharers),
    Case("ShareGroupDescribe", (1,), lambda s: {"group_ids": names(s), "include_authorized_operations": True}, prepare=Stage.share),
    Case("ShareFetch", (1, 2), lambda s: sharing(s, 0) | {"max_records": 1, "batch_size": 1}, prepare=Stage.begin_sharing,
         denials_only=True, first=new_member),
    Case("ShareAcknowledge", (1, 2), lambda s: sharing(s, 1, acknowledgement_batches=[{"acknowledge_types": [1]}]),
         prepare=Stage.reset_shares, denials_only=True, first=open_session),
    Case("DescribeShareGroupOffsets", (0, 1),
         lambda s: {"groups": [{"group_id": name, "topics": [{"topic_name": topic, "partitions": [0]} for topic in SHARED]}
                               for name in (OTHER, s.mine)]}, prepare=Stage.reset_shares),
    Case("DescribeShareGroupOffsets", (1,), lambda s: {"groups": topics(s, "group_id", topics=None)}, "all", Stage.reset_shares),
    # Kafka tells the ids of topics that it denies.
    Case("AlterShareGroupOffsets", (0,), lambda s: Stage.resetting(s.mine, SHARED, 1), prepare=Stage.reset_shares,
         state=Stage.share_start, denials_only=True),
    Case("DeleteShareGroupOffsets", (0,), lambda s: {"group_id": s.mine, "topics": [{"topic_name": name} for name in SHARED]},
         prepare=Stage.reset_shares, state=Stage.share_start),
]


def adding(stage, *wanted):
    return stage.producer | {"topics": [{"name": name, "partitions": [0]} for name in wanted]}


def marker(stage):
    return {"producer_id": stage.producer["producer_id"], "topics": [{"name": stage.mine, "partition_indexes": [0]}]}


TRANSACTIONS = [
    Case("InitProducerId", (5,), lambda s: {"transactional_id": s.mine, "transaction_timeout_ms": 1000}, "transactional",
         nothing, Stage.transaction),
    Case("Produce", (12,), lambda s: s.producing(names(s)), "transactional", Stage.make_producer_and_topic, Stage.end),
    Case("AddPartitionsToTxn", (0, 3), lambda s: adding(s, "mine"), prepare=Stage.make_producer, state=Stage.transaction),
    Case("AddPartitionsToTxn", (3,), lambda s: adding(s, OTHER, "mine", "mine-absent", "other-absent"), "denied in part",
         Stage.make_producer, Stage.transaction),
    Case("AddOffsetsToTxn", (4,), lambda s: s.producer | {"group_id": s.mine}, prepare=Stage.make_producer, state=Stage.transaction),
    Case("TxnOffsetCommit", (0, 5), lambda s: s.producer | {"group_id": s.mine, "topics": [{"name": name, "partitions": OFFSET}
                                                                                           for name in (OTHER, "mine", "mine-absent")]},
         prepare=Stage.begin_with_group, state=Stage.offset_in),
    Case("EndTxn", (0, 5), lambda s: s.producer, prepare=Stage.begin, state=Stage.transaction),
    Case("WriteTxnMarkers", (1,), lambda s: {"markers": [marker(s)]}, prepare=Stage.begin_with_record, state=Stage.end),
    Case("DescribeTransactions", (0,), lambda s: {"transactional_ids": names(s)}),
    Case("ListTransactions", (2,), lambda _: {}),
]


SESSION = [{"name": "consumer.session.timeout.ms", "value": "50000"}]


def config_cases(api, version):
    def setting(stage, name):
        return [{"name": name, "value": str(10**9 + stage.number())}]
    return [
        Case(api, (version,), lambda s: resources(names(s), configs=setting(s, "retention.ms")), state=Stage.retention),
        Case(api, (version,), lambda s: resources(["1"], BROKER, configs=setting(s, "log.retention.ms")), "of a broker",
             state=Stage.broker_retention),
        Case(api, (version,), lambda s: resources([OTHER, s.mine], GROUP, configs=SESSION), "of groups"),
    ]


CONFIGS = [
    Case("DescribeConfigs", (4,), lambda s: resources(names(s), configuration_keys=["retention.ms"])),
    Case("DescribeConfigs", (4,), lambda _: resources(["1"], BROKER, configuration_keys=["num.partitions"]), "of a broker"),
    Case("DescribeConfigs", (4,), lambda s: resources([OTHER, s.mine], GROUP, configuration_keys=[SESSION[0]["name"]]), "of groups"),
    Case("ListConfigResources", (1,), lambda _: {"resource_types": [BROKER]}),
    *config_cases("AlterConfigs", 2),
    *config_cases("IncrementalAlterConfigs", 1),
]

# One broker has no leader to elect and nowhere to move to: unit/broker/kafka/api/rights_test.cc shows that these
# change nothing when denied.
CLUSTER = [
    Case("ApiVersions", (0,), lambda _: {}),
    Case("SaslHandshake", (1,), lambda _: {"mechanism": "PLAIN"}),
    Case("SaslAuthenticate", (2,), lambda _: {}),
    Case("DescribeCluster", (2,), lambda _: {"include_cluster_authorized_operations": True}),
    Case("DescribeLogDirs", (1, 4), lambda _: {"topics": [{"topic": OTHER, "partitions": [0]}]}),
    Case("AlterReplicaLogDirs", (2,), lambda s: {"dirs": [{"path": "/absent", "topics": topics(s, partitions=[0])}]}),
    Case("DescribeQuorum", (1,), lambda _: {"topics": [{"topic_name": "__cluster_metadata", "partitions": FIRST}]}),
    Case("UpdateFeatures", (2,), lambda _: {"feature_updates": [{"feature": "no.such.feature", "max_version_level": 1}]}),
    Case("ElectLeaders", (0, 2), lambda s: {"topic_partitions": topics(s, "topic", partitions=[0])}),
    Case("AlterPartitionReassignments", (1,), lambda s: {"topics": topics(s, partitions=FIRST)}),
    Case("ListPartitionReassignments", (0,), lambda _: {}),
    Case("DescribeAcls", (3,), lambda s: Stage.acl_filter(s.mine), prepare=Stage.make_acl),
    Case("CreateAcls", (3,), lambda s: {"creations": [Stage.acl(s.mine)]}, prepare=nothing, state=Stage.acls),
    Case("DeleteAcls", (3,), lambda s: {"filters": [Stage.acl_filter(s.mine)]}, prepare=Stage.make_acl, state=Stage.acls),
    Case("DescribeUserScramCredentials", (0,), lambda s: {"users": [{"name": s.mine}]}, prepare=Stage.make_user),
    Case("AlterUserScramCredentials", (0,), lambda s: {"upsertions": [Stage.credential(s.mine)]}, prepare=nothing, state=Stage.user),
    Case("DescribeClientQuotas", (1,), lambda _: {"components": [{"entity_type": "user", "match": "bob"}]}),
    Case("AlterClientQuotas", (1,), lambda s: {"entries": [Stage.quota(s.mine)]}, prepare=nothing, state=Stage.quotas),
]

# The brokers have no secret for tokens. test_delegation_tokens.py compares the rights on users and tokens with Kafka's.
CLIENTS = [
    Case("CreateDelegationToken", (3,), lambda _: {}),
    Case("CreateDelegationToken", (3,), lambda _: {"owner_principal_type": "User", "owner_principal_name": "bob"}, "for another owner"),
    Case("RenewDelegationToken", (2,), lambda _: {}),
    Case("ExpireDelegationToken", (2,), lambda _: {}),
    Case("DescribeDelegationToken", (3,), lambda _: {"owners": None}),
    Case("GetTelemetrySubscriptions", (0,), lambda _: {}),
    Case("PushTelemetry", (0,), lambda _: {}),
    Case("DescribeConfigs", (4,), lambda _: resources(["s"], SUBSCRIPTION, configuration_keys=["match"]), "of a subscription"),
    Case("IncrementalAlterConfigs", (1,), lambda _: resources(["s"], SUBSCRIPTION, configs=[{"name": "match", "config_operation": 1}]),
         "of a subscription"),
]

CASES = RECORDS + TOPICS + GROUPS + SHARE_GROUPS + TRANSACTIONS + CONFIGS + CLUSTER + CLIENTS
