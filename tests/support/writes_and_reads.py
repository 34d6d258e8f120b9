"""Each API is a write, a read or neither; ordered.py makes pairs of them. `s` is its Scene, whose names no other scene has.

Writes come in stories, where each finds what those before it left. What changes by itself, as do leaders and all that follows
from the markers behind EndTxn, is kept out of the reads' sight.
"""

import time
from typing import NamedTuple

import wire
from schemas import APIS
from secured import ALLOW, ITERATIONS, OPERATIONS, RESOURCES
from members import counting, joining

TOPIC, READ = RESOURCES.index("topic"), OPERATIONS.index("read")
SCRAM_SHA_256, TRANSACTIONAL, READ_COMMITTED, ACCEPT = 1, 0x10, 1, 1
LATEST, EARLIEST, LEAVE = -1, -2, -1
TIMEOUT_MS, SESSION_MS = 20_000, 600_000


class Request(NamedTuple):
    api: str
    version: int
    fields: dict


def request(api, version=None, **fields):
    """In the highest advertised version unless one is named."""
    return Request(api, APIS[api].advertised[-1] if version is None else version, fields)


def only(*names):
    """The projection of an answer onto the fields of these names, at any depth."""
    def project(told):
        if isinstance(told, list):
            return [found for each in told for found in project(each)]
        if isinstance(told, dict):
            return [found for name, value in told.items() for found in ([value] if name in names else project(value))]
        return []
    return project


def until_it_ends(told):
    """A transaction that has ended goes on to lose its partitions and to be complete."""
    ended = "Commit" in told["transaction_states"][0]["transaction_state"]
    return "ended" if ended else only("transaction_state", "producer_epoch", "topics")(told)


def partition(s, **fields):
    return [{"name": s.topic, "partitions": [fields]}]


def numbered(s, field="partition_indexes", name="name"):
    return [{name: s.topic, field: [0]}]


def acl_filter(s):
    return {"resource_type_filter": TOPIC, "resource_name_filter": s.name, "principal_filter": None, "host_filter": None,
            "operation": READ, "permission_type": ALLOW}


def reads(s):
    """{name: (request, the projection of its answer)}"""
    topics = [{"name": s.topic}, {"name": s.name}]
    configs = [{"resource_type": TOPIC, "resource_name": name, "configuration_keys": ["retention.ms"]} for name in (s.topic, s.name)]
    fetch = [{"topic": s.topic, "partitions": [{"partition_max_bytes": 10_000}]}]
    epoch = [{"topic": s.topic, "partitions": [{"leader_epoch": s.leader_epoch}]}]
    return {
        "records": (request("Fetch", 12, topics=fetch), only("error_code", "records")),
        "committed records": (request("Fetch", 12, isolation_level=READ_COMMITTED, topics=fetch), only("error_code", "records")),
        "end": (request("ListOffsets", replica_id=-1, topics=partition(s, timestamp=LATEST)), only("offset")),
        "start": (request("ListOffsets", replica_id=-1, topics=partition(s, timestamp=EARLIEST)), only("offset")),
        "end of the epoch": (request("OffsetForLeaderEpoch", topics=epoch), only("end_offset")),
        "producers": (request("DescribeProducers", topics=numbered(s)), only("active_producers")),
        "directories": (request("DescribeLogDirs", topics=numbered(s, "partitions", "topic")), only("partition_index")),
        "metadata": (request("Metadata", topics=topics, allow_auto_topic_creation=False), only("replica_nodes")),
        "partitions": (request("DescribeTopicPartitions", topics=topics), only("replica_nodes")),
        "moves": (request("ListPartitionReassignments", topics=numbered(s)), only("adding_replicas")),
        "configs": (request("DescribeConfigs", resources=configs), only("value")),
        "resources": (request("ListConfigResources", resource_types=[TOPIC]), only("resource_name")),
        "ACLs": (request("DescribeAcls", **acl_filter(s)), only("acls")),
        "credentials": (request("DescribeUserScramCredentials", users=[{"name": s.name}]), only("credential_infos")),
        "quotas": (request("DescribeClientQuotas", components=[{"entity_type": "user", "match": s.name}]), only("values")),
        "offset": (request("OffsetFetch", 7, group_id=s.name, topics=numbered(s), require_stable=True),
                   only("error_code", "committed_offset")),
        "groups": (request("ListGroups"), only("group_id", "group_type")),
        "classic group": (request("DescribeGroups", groups=[s.name]), only("group_state", "members")),
        "membership": (request("Heartbeat", group_id=s.name, member_id="other", group_instance_id="static"), only("error_code")),
        "consumer group": (request("ConsumerGroupDescribe", group_ids=[s.name]), only("error_code", "subscribed_topic_names")),
        "streams group": (request("StreamsGroupDescribe", group_ids=[s.name]), only("error_code", "process_id")),
        "share group": (request("ShareGroupDescribe", group_ids=[s.name]), only("error_code", "subscribed_topic_names")),
        "share offsets": (request("DescribeShareGroupOffsets", groups=[{"group_id": s.name, "topics": None}]), only("start_offset")),
        "transaction": (request("DescribeTransactions", transactional_ids=[s.name]), until_it_ends),
        "transactions": (request("ListTransactions", state_filters=["Empty", "Ongoing"]), only("transaction_states")),
    }


def create(topic, replicas):
    return request("CreateTopics", topics=[{"name": topic, "num_partitions": -1, "replication_factor": -1,
                                            "assignments": [{"broker_ids": replicas}]}])


def produce(s, acks=-1, transactional_id=None, producer_id=-1, producer_epoch=-1):
    sequence, attributes = (0, TRANSACTIONAL) if transactional_id else (-1, 0)
    batch = wire.batch([b"v"], int(time.time() * 1000), (producer_id, producer_epoch, sequence), attributes=attributes)
    return request("Produce", 9, transactional_id=transactional_id, acks=acks, timeout_ms=TIMEOUT_MS,
                   topic_data=[{"name": s.topic, "partition_data": [{"records": batch}]}])


def commit(s, offset):
    return request("OffsetCommit", 8, group_id=s.name, topics=partition(s, committed_offset=offset))


def producer_of(s):
    return {"transactional_id": s.name, "producer_id": s.told["producer_id"], "producer_epoch": s.told["producer_epoch"]}


# A story yields the writes that are sent together, mostly one; then `s.told` is the answer to the last of them.

def records(s):
    yield [produce(s)]
    yield [produce(s), produce(s)]
    yield [request("DeleteRecords", topics=partition(s, offset=1), timeout_ms=TIMEOUT_MS)]


def records_with_acks_1(s):
    yield [produce(s, acks=1)]


def topics(s):
    def retention(ms):
        return [{"resource_type": TOPIC, "resource_name": s.topic, "configs": [{"name": "retention.ms", "value": str(ms)}]}]
    yield [create(s.name, [s.node])]
    yield [request("CreatePartitions", topics=[{"name": s.name, "count": 2, "assignments": [{"broker_ids": [s.node]}]}],
                   timeout_ms=TIMEOUT_MS)]
    yield [request("AlterConfigs", resources=retention(1_000_000))]
    yield [request("IncrementalAlterConfigs", resources=retention(2_000_000))]
    yield [request("AlterPartitionReassignments", topics=partition(s, replicas=[s.node, s.absent]))]


def deletion(s):
    yield [request("DeleteTopics", 5, topic_names=[s.topic], timeout_ms=TIMEOUT_MS)]


def rights(s):
    acl = {"resource_type": TOPIC, "resource_name": s.name, "principal": "User:somebody", "host": "*", "operation": READ,
           "permission_type": ALLOW}
    user = {"name": s.name, "mechanism": SCRAM_SHA_256}
    yield [request("CreateAcls", creations=[acl])]
    yield [request("DeleteAcls", filters=[acl_filter(s)])]
    yield [request("AlterUserScramCredentials", upsertions=[user | {"iterations": ITERATIONS, "salt": bytes(16),
                                                                    "salted_password": bytes(32)}])]
    yield [request("AlterUserScramCredentials", deletions=[user])]
    yield [request("AlterClientQuotas", entries=[{"entity": [{"entity_type": "user", "entity_name": s.name}],
                                                  "ops": [{"key": "producer_byte_rate", "value": 1000}]}])]


def offsets(s):
    yield [commit(s, 1)]
    yield [commit(s, 1000), commit(s, 2)]
    yield [request("DeleteGroups", groups_names=[s.name])]
    yield [commit(s, 3)]
    yield [request("OffsetDelete", group_id=s.name, topics=partition(s))]


def classic_group(s):
    yield [request("JoinGroup", group_id=s.name, group_instance_id="static", session_timeout_ms=SESSION_MS,
                   rebalance_timeout_ms=SESSION_MS, protocol_type="test", protocols=[{"name": "all"}])]
    member = {"member_id": s.told["member_id"]}
    yield [request("SyncGroup", group_id=s.name, generation_id=s.told["generation_id"], **member, protocol_type="test",
                   protocol_name="all", assignments=[member | {"assignment": b"all"}])]
    yield [request("LeaveGroup", group_id=s.name, members=[member])]


def consumer_group(s):
    member = {"group_id": s.name, "member_id": "first"}
    yield [request("ConsumerGroupHeartbeat", **member, rebalance_timeout_ms=SESSION_MS, subscribed_topic_names=[s.topic],
                   topic_partitions=[])]
    yield [request("ConsumerGroupHeartbeat", **member, member_epoch=LEAVE)]


def streams_group(s):
    yield [request("StreamsGroupHeartbeat", **joining(s.name, counting(s.topic)))]
    yield [request("StreamsGroupHeartbeat", group_id=s.name, member_id="first", member_epoch=LEAVE)]


def share_group(s):
    member = {"group_id": s.name, "member_id": "first"}

    def in_session(api, epoch, *accepted, **fields):
        batches = [{"first_offset": offset, "last_offset": offset, "acknowledge_types": [ACCEPT]} for offset in accepted]
        return request(api, **member, share_session_epoch=epoch, **fields,
                       topics=[{"topic_id": s.topic_id, "partitions": [{"acknowledgement_batches": batches}]}])
    yield [produce(s), produce(s)]
    yield [request("AlterShareGroupOffsets", group_id=s.name, topics=[{"topic_name": s.topic, "partitions": [{"start_offset": 0}]}])]
    yield [request("ShareGroupHeartbeat", **member, subscribed_topic_names=[s.topic])]
    yield [in_session("ShareFetch", 0, max_records=2, batch_size=2, max_wait_ms=TIMEOUT_MS),
           in_session("ShareFetch", 1, 0, max_records=2, batch_size=2)]
    yield [in_session("ShareAcknowledge", -1, 1)]
    yield [request("ShareGroupHeartbeat", **member, member_epoch=LEAVE)]
    yield [request("DeleteShareGroupOffsets", group_id=s.name, topics=[{"topic_name": s.topic}])]


def open_transaction(s):
    yield [request("InitProducerId", transactional_id=s.name, transaction_timeout_ms=SESSION_MS)]
    producer = producer_of(s)
    yield [request("AddPartitionsToTxn", **producer, topics=numbered(s, "partitions"))]
    yield [produce(s, **producer)]
    yield [request("AddOffsetsToTxn", **producer, group_id=s.name)]
    yield [request("TxnOffsetCommit", 3, **producer, group_id=s.name, topics=partition(s, committed_offset=1))]
    del producer["transactional_id"]
    yield [request("WriteTxnMarkers", markers=[producer | {"topics": numbered(s)}])]


def ended_transaction(s):
    yield [request("InitProducerId", transactional_id=s.name, transaction_timeout_ms=SESSION_MS)]
    producer = producer_of(s)
    yield [request("AddOffsetsToTxn", **producer, group_id=s.name)]
    yield [request("EndTxn", 3, **producer, committed=True)]


# Each story with the replicas of its topic, whose leader is asked. The coordinator is not the controller: it forwards metadata writes.
CONTROLLER, COORDINATOR = "controller", "coordinator"
WRITES = [
    (records, [COORDINATOR, CONTROLLER]),
    (records_with_acks_1, [COORDINATOR]),  # with more replicas, the answer comes before the record can be read
    *((story, [broker]) for story in (topics, deletion, rights) for broker in (CONTROLLER, COORDINATOR)),
    *((story, [COORDINATOR]) for story in (offsets, classic_group, consumer_group, streams_group, share_group, open_transaction,
                                           ended_transaction)),
]

NEITHER = {
    "ApiVersions": "only UpdateFeatures changes its answer",
    "UpdateFeatures": "a new cluster has the newest version already",
    "SaslHandshake": "a step of a login, which the unit test BeforeLogin.NoRequestOvertakesAStepOfALogin has",
    "SaslAuthenticate": "a step of a login, too",
    **dict.fromkeys(("CreateDelegationToken", "RenewDelegationToken", "ExpireDelegationToken", "DescribeDelegationToken"),
                    "this cluster has no secret for tokens, so it refuses them"),
    "FindCoordinator": "it names a leader, and leaders change by themselves",
    "ElectLeaders": "it changes only leaders",
    "DescribeCluster": "it follows the brokers that come and go, not a request",
    "DescribeQuorum": "the metadata log also grows by itself",
    "AlterReplicaLogDirs": "the brokers of these tests have one directory, so nothing moves",
}
