"""The calls of librdkafka's admin API and share consumer, through confluent-kafka; see ../README.md."""

from confluent_kafka import (AcknowledgeType, ConsumerGroupState, ConsumerGroupTopicPartitions, ConsumerGroupType, ElectionType,
                             KafkaException, ShareConsumer, TopicCollection, TopicPartition)
from confluent_kafka.admin import (AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AdminClient, AlterConfigOpType,
                                   ConfigEntry, ConfigResource, NewPartitions, NewTopic, OffsetSpec, ResourcePatternType, ResourceType,
                                   ScramCredentialInfo, ScramMechanism, UserScramCredentialDeletion, UserScramCredentialUpsertion)
from driver import only, serve

NAMED_TIMES = {-1: OffsetSpec.latest(), -2: OffsetSpec.earliest(), -3: OffsetSpec.max_timestamp()}


def done(futures):
    return only(futures).result()


def check(error):
    if error is not None:
        raise error if isinstance(error, KafkaException) else KafkaException(error)


def cluster(admin):
    def describe(_):
        told = admin.describe_cluster().result()
        return told.cluster_id, told.controller.id, [(node.id, node.port) for node in told.nodes]

    def by_metadata(_):
        told = admin.list_topics(timeout=30)
        return admin.cluster_id(30), told.controller_id, [(node.id, node.port) for node in told.brokers.values()]
    return {"describe_cluster": describe, "describe_cluster:by metadata": by_metadata}


def security(admin):
    def right(a):
        return ResourceType.TOPIC, a.topic, ResourcePatternType.LITERAL, "User:somebody", "*", AclOperation.READ, AclPermissionType.ALLOW

    def alter(change):
        return done(admin.alter_user_scram_credentials([change]))
    sha512 = ScramMechanism.SCRAM_SHA_512
    return {"create_acls": lambda a: done(admin.create_acls([AclBinding(*right(a))])),
            "describe_acls": lambda a: [acl.name for acl in admin.describe_acls(AclBindingFilter(*right(a))).result()],
            "delete_acls": lambda a: [acl.name for acl in done(admin.delete_acls([AclBindingFilter(*right(a))]))],
            "set_user": lambda a: alter(UserScramCredentialUpsertion(a.name, ScramCredentialInfo(sha512, a.count), a.value.encode())),
            "describe_user": lambda a: [info.iterations
                                        for info in done(admin.describe_user_scram_credentials([a.name])).scram_credential_infos],
            "delete_user": lambda a: alter(UserScramCredentialDeletion(a.name, sha512))}


def topics(admin):
    def offset(a):
        spec = NAMED_TIMES[a.time] if a.time < 0 else OffsetSpec.for_timestamp(a.time)
        return done(admin.list_offsets({TopicPartition(a.topic, 0): spec})).offset
    return {"create_topic": lambda a: done(admin.create_topics([NewTopic(a.topic, a.count, 3, config={a.key: a.value})],
                                                               validate_only=a.validate)),
            "list_topics": lambda a: list(admin.list_topics(timeout=30).topics),
            "describe_topic": lambda a: [(p.id, p.leader.id, [node.id for node in p.replicas], [node.id for node in p.isr])
                                         for p in done(admin.describe_topics(TopicCollection([a.topic]))).partitions],
            "create_partitions": lambda a: done(admin.create_partitions([NewPartitions(a.topic, a.count)], validate_only=a.validate)),
            "delete_topic": lambda a: done(admin.delete_topics([a.topic])),
            "list_offsets": offset, "find_largest_timestamp": offset,
            "delete_records": lambda a: done(admin.delete_records([TopicPartition(a.topic, 0, a.offset)])),
            "elect_leader": lambda a: check(only(admin.elect_leaders(ElectionType.PREFERRED, [TopicPartition(a.topic, 0)]).result()))}


def configs(admin):
    def alter(operation):
        def call(a):
            resource = ConfigResource(a.kind, a.name, incremental_configs=[ConfigEntry(a.key, a.value, incremental_operation=operation)])
            done(admin.incremental_alter_configs([resource], validate_only=a.validate))
        return call
    return {"describe_config": lambda a: done(admin.describe_configs([ConfigResource(a.kind, a.name)]))[a.key].value,
            "set_config": alter(AlterConfigOpType.SET), "reset_config": alter(AlterConfigOpType.DELETE),
            "append_to_config": alter(AlterConfigOpType.APPEND), "subtract_from_config": alter(AlterConfigOpType.SUBTRACT),
            "replace_configs": lambda a: done(admin.alter_configs([ConfigResource(a.kind, a.name, {a.key: a.value})],
                                                                  validate_only=a.validate))}


def groups(admin):
    def listed(**filters):
        told = admin.list_consumer_groups(**filters).result()
        for error in told.errors:
            check(error)
        return [group.group_id for group in told.valid]

    def describe(a):
        told = done(admin.describe_consumer_groups([a.group]))
        members = [(m.member_id, m.client_id, [each.partition for each in m.assignment.topic_partitions]) for m in told.members]
        return told.state.name.title(), told.partition_assignor, members

    def offset(call, *asked):
        partition, = done(call([ConsumerGroupTopicPartitions(*asked)])).topic_partitions
        check(partition.error)
        return partition.offset
    return {"list_groups": lambda a: listed(),
            "list_groups:with members": lambda a: [group.id for group in admin.list_groups(timeout=30)],
            "list_stable_groups": lambda a: listed(states={ConsumerGroupState.STABLE}),
            "list_new_groups": lambda a: listed(types={ConsumerGroupType.CONSUMER}),
            "describe_group": describe, "describe_new_group": describe,
            "delete_group": lambda a: done(admin.delete_consumer_groups([a.group])),
            "list_group_offsets": lambda a: offset(admin.list_consumer_group_offsets, a.group),
            "set_group_offsets": lambda a: offset(admin.alter_consumer_group_offsets, a.group, [TopicPartition(a.topic, 0, a.offset)])}


class Sharing:
    """librdkafka neither renews nor has the strict record limit."""

    def __init__(self, bootstrap):
        self.config = {"bootstrap.servers": bootstrap, "share.acknowledgement.mode": "explicit", "fetch.wait.max.ms": 100}

    def join(self, a):
        self.consumer = ShareConsumer(self.config | {"group.id": a.group, "max.poll.records": a.count})
        self.consumer.subscribe([a.topic])

    def poll(self, _):
        self.held = list(self.consumer.poll(0.1))
        for message in self.held:
            check(message.error())
        return [(message.value().decode(), message.delivery_count()) for message in self.held]

    def acknowledge(self, a):
        for message, kind in zip(self.held, a.types, strict=True):
            self.consumer.acknowledge(message, AcknowledgeType(kind))
        for error in self.consumer.commit_sync().values():
            check(error)

    def calls(self):
        return {"share_join": self.join, "share_poll": self.poll, "share_acknowledge": self.acknowledge,
                "share_leave": lambda _: self.consumer.close()}


def connect(bootstrap, authority):
    tls = {"security.protocol": "SSL", "ssl.ca.location": authority} if authority else {}
    admin = AdminClient({"bootstrap.servers": bootstrap} | tls)
    return cluster(admin) | security(admin) | topics(admin) | configs(admin) | groups(admin) | Sharing(bootstrap).calls()


serve(connect, lambda error: error.args[0].code() if isinstance(error, KafkaException) else -1)
