"""The calls of the admin client of kafka-python 3; see ../README.md."""

import base64
import re
import uuid

from driver import only, serve
from kafka import KafkaAdminClient, OffsetAndMetadata, TopicPartition, errors
from kafka.admin import (ACL, AbortTransactionSpec, ACLOperation, ACLPermissionType, ConfigResource, ConfigResourceType, MemberToRemove,
                         OffsetSpec, ResourcePattern, ResourceType, UserScramCredentialDeletion, UserScramCredentialUpsertion)


def check(outcome):
    """The client tells the outcome of a part as a class of error, or as a text with the name of one."""
    if outcome not in (None, "OK", errors.NoError):
        raise getattr(errors, re.search(r"\w+Error", outcome)[0])(outcome) if isinstance(outcome, str) else outcome()


def first(asked):
    return TopicPartition(asked.topic, 0)


def id_of(asked):
    return uuid.UUID(bytes=base64.urlsafe_b64decode(asked.id + "=="))


def cluster(admin):
    def describe(_):
        told = admin.describe_cluster()
        return told["cluster_id"], told["controller_id"], [(b["broker_id"], b["port"]) for b in told["brokers"] if not b["is_fenced"]]

    def quorum(_):
        told = admin.describe_metadata_quorum()["topics"][0]["partitions"][0]
        return told["leader_id"], [voter["replica_id"] for voter in told["current_voters"]]
    return {"describe_cluster": describe, "describe_quorum": quorum,
            "list_api_versions": lambda a: [(key, *span) for key, span in admin.api_versions().items()],
            "list_api_versions:of a broker": lambda a: [(key, *span) for key, span in
                                                        admin.get_broker_version_data(a.broker).api_versions.items()],
            "describe_features": lambda a: admin.describe_features()[a.name]["finalized"][1],
            "update_features": lambda a: check(only(admin.update_features({a.name: a.level}))),
            "describe_log_dirs": lambda a: [(each["log_dir"], each["topics"][0]["partitions"][0]["partition_size"])
                                            for each in admin.describe_log_dirs({a.topic: [0]}, [a.broker])[0]["log_dirs"]]}


def security(admin):
    def right(a):
        return ACL("User:somebody", "*", ACLOperation.READ, ACLPermissionType.ALLOW, ResourcePattern(ResourceType.TOPIC, a.topic))

    def alter(change):
        return check(only(admin.alter_user_scram_credentials([change])))
    return {"create_acls": lambda a: [check(each) for each in admin.create_acls([right(a)])["failed"]],
            "describe_acls": lambda a: [acl.resource_pattern.resource_name for acl in admin.describe_acls(right(a))[0]],
            "delete_acls": lambda a: [acl.resource_pattern.resource_name for acl in admin.delete_acls([right(a)])[0][1]],
            "set_user": lambda a: alter(UserScramCredentialUpsertion(a.name, "SCRAM-SHA-512", a.value, a.count)),
            "describe_user": lambda a: [info["iterations"]
                                        for info in only(admin.describe_user_scram_credentials([a.name]))["credential_infos"]],
            "delete_user": lambda a: alter(UserScramCredentialDeletion(a.name, "SCRAM-SHA-512"))}


def topics(admin):
    def partitions_of(told):
        check(errors.for_code(told[0]["error_code"]))
        return [(p["partition_index"], p["leader_id"], p["replica_nodes"], p["isr_nodes"]) for p in told[0]["partitions"]]

    def pages(a, cursor=None):
        told = admin.describe_topic_partitions([a.topic], 1, cursor)
        return partitions_of(told["topics"]) + (pages(a, told["next_cursor"]) if told["next_cursor"] else [])

    def create(a):
        wanted = {"num_partitions": a.count, "replication_factor": 3, "configs": {a.key: a.value}}
        admin.create_topics({a.topic: wanted}, validate_only=a.validate, wait_for_metadata=not a.validate)
    return {"create_topic": create,
            "list_topics": lambda a: admin.list_topics(),
            "describe_topic": lambda a: partitions_of(admin.describe_topics([a.topic])),
            "describe_topic:by id": lambda a: partitions_of(admin.describe_topics([id_of(a)])),
            "describe_topic:in pages": pages,
            "create_partitions": lambda a: admin.create_partitions({a.topic: a.count}, validate_only=a.validate),
            "delete_topic": lambda a: admin.delete_topics([a.topic]),
            "delete_topic:by id": lambda a: admin.delete_topics([id_of(a)])}


def configs(admin):
    def resources(a, keys):
        return [ConfigResource(ConfigResourceType(a.kind), a.name, keys)]

    def alter(operation, incremental=True):
        return lambda a: check(only(only(admin.alter_configs(resources(a, {a.key: (operation, a.value)}), a.validate,
                                                             incremental=incremental))))
    return {"describe_config": lambda a: only(only(admin.describe_configs(resources(a, None), config_filter="all")))[a.key]["value"],
            "set_config": alter("SET"), "append_to_config": alter("APPEND"), "subtract_from_config": alter("SUBTRACT"),
            "set_config:by replacing all": alter("SET", incremental=False),
            "reset_config": lambda a: check(only(only(admin.reset_configs(resources(a, [a.key]), a.validate)))),
            "list_config_resources": lambda a: only(admin.list_config_resources([ConfigResourceType(a.kind)])),
            "list_client_metrics": lambda a: only(admin.list_config_resources(["CLIENT_METRICS"]))}


def partitions(admin):
    def offset(a):
        return only(admin.list_partition_offsets({first(a): a.time})).offset

    def move(a):
        check(only(admin.alter_partition_reassignments({first(a): a.replicas})))

    def elect(a):
        check(errors.for_code(admin.elect_leaders(0, {a.topic: [0]}).replica_election_results[0].partition_result[0].error_code))
    return {"list_offsets": offset, "find_largest_timestamp": offset, "list_tiered_offsets": offset,
            "delete_records": lambda a: admin.delete_records({first(a): a.offset}),
            "describe_producers": lambda a: [(p.producer_id, p.last_sequence, p.last_timestamp)
                                             for p in only(admin.describe_producers([first(a)])).active_producers],
            "elect_leader": elect, "move_partition": move, "cancel_move": move,
            "list_moves": lambda a: [(each["replicas"], each["adding_replicas"], each["removing_replicas"])
                                     for each in admin.list_partition_reassignments([first(a)]).values()]}


def groups(admin):
    def describe(a):
        told = only(admin.describe_groups([a.group]))
        members = [(m["member_id"], m["client_id"], m["member_assignment"]["assigned_partitions"][0]["partitions"])
                   for m in told["members"]]
        return told["group_state"], told["protocol_data"], members
    return {"list_groups": lambda a: [group["group_id"] for group in admin.list_groups()],
            "list_stable_groups": lambda a: [group["group_id"] for group in admin.list_groups(states_filter=["Stable"])],
            "list_new_groups": lambda a: [group["group_id"] for group in admin.list_groups(types_filter=["consumer"])],
            "describe_group": describe,
            "remove_member": lambda a: check(only(admin.remove_group_members(a.group, [MemberToRemove(group_instance_id=a.name)]))),
            "delete_group": lambda a: check(only(admin.delete_groups([a.group]))),
            "list_group_offsets": lambda a: only(admin.list_group_offsets(a.group))[first(a)].offset,
            "set_group_offsets": lambda a: check(only(admin.alter_group_offsets(a.group, {first(a): OffsetAndMetadata(a.offset, "", -1)}))),
            "reset_group_offsets": lambda a: admin.reset_group_offsets(a.group, {first(a): OffsetSpec.EARLIEST}),
            "delete_group_offsets": lambda a: check(only(admin.delete_group_offsets(a.group, [first(a)])))}


def transactions(admin):
    def describe(a):
        told = only(admin.describe_transactions([a.name]))
        return told.state, told.producer_id, told.producer_epoch, [each.topic for each in told.topic_partitions]
    return {"describe_transaction": describe,
            "list_open_transactions": lambda a: [each.transactional_id for listed in
                                                 admin.list_transactions(state_filters=["Ongoing"]).values() for each in listed],
            "abort_transaction": lambda a: admin.abort_transaction(AbortTransactionSpec(first(a), a.producer, a.epoch))}


def connect(bootstrap, authority):
    admin = KafkaAdminClient(bootstrap_servers=bootstrap, security_protocol="SSL" if authority else "PLAINTEXT", ssl_cafile=authority)
    return cluster(admin) | security(admin) | topics(admin) | configs(admin) | partitions(admin) | groups(admin) | transactions(admin)


serve(connect, lambda error: getattr(error, "errno", -1))
