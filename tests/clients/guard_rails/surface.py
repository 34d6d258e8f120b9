"""Every API, admin route, command and console action, and what each can do to the records of a protected topic.

The functions list what the product has. A new entry fails test_protected_topics.py until it is classified below.
"""

import re

from cluster import BINARY
from process import ROOT, run
from schemas import APIS


def entries(kind, text, separator=None):
    return {f"{kind} {name.strip()}" for name in text.split(separator)}


def subcommands(*words):
    return re.findall(r"(?m)^  ([a-z][\w-]*)", run([BINARY, *words, "--help"]).stdout.partition("\nSubcommands:\n")[2].split("\n\n")[0])


def all_entries(tools):
    """`tools` is a folder that `kronika links` has filled. GET routes and the console's views only read."""
    routes = re.findall(r'"(?:POST|PUT|PATCH|DELETE)",\s*"(/[^"]*)"', (ROOT / "broker/admin/routes.h").read_text())
    for header in (ROOT / "services/mirror").glob("*.h"):
        routes += re.findall(r'"(/v1/mirror/inspect/[\w-]+)"', header.read_text())
    actions = re.findall(r'\{"([\w-]+)",\s*&\w+,\s*Route::Kind::kChange', (ROOT / "services/console/api.cc").read_text())
    commands = [f"{noun} {verb}".strip() for noun in subcommands() for verb in subcommands(noun) or [""]]
    kinds = {"api": APIS, "route": routes, "console": actions, "command": commands, "tool": {each.stem for each in tools.iterdir()}}
    return {f"{kind} {name}" for kind, names in kinds.items() for name in names}


# They give up records that are lost already. Each names the protected topics, and proceeds.
ACCEPT_A_LOSS = {
    *entries("command", "cluster recover, broker replace, mirror failover", ","),
    *entries("route", "/v1/brokers/*/replace /v1/mirror/change /v1/recovery/plan/* /v1/recovery/begin"),
}

# They give up objects in the bucket that are newer than the cluster's own state, and so no record that it serves.
CLAIM_THE_BUCKET = {"command storage claim", *entries("route", "/v1/storage/claim /v1/storage/claim/own")}

# They append, which on a compacted topic supersedes earlier records. That is what such a topic is for.
WRITE_RECORDS = {
    *entries("api", "Produce EndTxn WriteTxnMarkers"),
    *entries("command", """topic produce, group replay, txn abort, bench produce, verify write, verify run, verify queue,
        verify transactions, schema register, schema delete, schema compatibility, schema mode, schema adopt""", ","),
    *entries("console", "write-record resend-record replay register-schema delete-subject set-compatibility"),
    "tool kafka-console-producer",
}

# They create topics and never overwrite one, or change existing ones only through the APIs that refuse.
COPY_TOPICS = {
    *entries("command", "restore, import, mirror create, mirror resume, mirror promote, mirror reverse, mirror switch", ","),
    *entries("route", "/v1/mirror/promote /v1/mirror/inspect/keep"),
}

END_NO_RECORDS = {
    *entries("api", """Fetch ListOffsets Metadata OffsetCommit OffsetFetch FindCoordinator JoinGroup Heartbeat LeaveGroup SyncGroup
        DescribeGroups ListGroups SaslHandshake ApiVersions CreateTopics InitProducerId OffsetForLeaderEpoch AddPartitionsToTxn
        AddOffsetsToTxn TxnOffsetCommit DescribeAcls CreateAcls DeleteAcls DescribeConfigs AlterReplicaLogDirs DescribeLogDirs
        SaslAuthenticate CreatePartitions CreateDelegationToken RenewDelegationToken ExpireDelegationToken DescribeDelegationToken
        DeleteGroups ElectLeaders AlterPartitionReassignments ListPartitionReassignments OffsetDelete DescribeClientQuotas
        AlterClientQuotas DescribeUserScramCredentials AlterUserScramCredentials DescribeQuorum UpdateFeatures DescribeCluster
        DescribeProducers DescribeTransactions ListTransactions ConsumerGroupHeartbeat ConsumerGroupDescribe GetTelemetrySubscriptions
        PushTelemetry ListConfigResources DescribeTopicPartitions ShareGroupHeartbeat ShareGroupDescribe ShareFetch ShareAcknowledge
        StreamsGroupHeartbeat StreamsGroupDescribe DescribeShareGroupOffsets AlterShareGroupOffsets DeleteShareGroupOffsets"""),
    *entries("route", """/v1/brokers/*/add /v1/brokers/*/drain /v1/brokers/*/undrain /v1/brokers/*/decommission /v1/check
        /v1/check/digest /v1/balance/mode/* /v1/balance/release /v1/recovery/survey
        /v1/recovery/hold/* /v1/login/* /v1/mirror/inspect/*
        /v1/mirror/inspect/adopt /v1/mirror/inspect/check /v1/mirror/inspect/clients /v1/mirror/inspect/compare
        /v1/mirror/inspect/grants /v1/mirror/inspect/revoke
        /v1/mirror/inspect/doubts /v1/mirror/inspect/ends /v1/mirror/inspect/markers /v1/mirror/inspect/site /v1/mirror/inspect/verify"""),
    *entries("console", "create-topic add-partitions undelete-topic reset-offsets delete-group add-acl remove-acl set-quota set-policy"),
    *entries("command", """acl add, acl explain, acl list, acl remove, user-group add, user-group list, user-group remove,
        backup, bench consume, broker add, broker can-stop, broker decommission,
        broker dirs, broker drain, broker empty-dir, broker list, broker undrain, cert create, cert renew, client list, client subscribe,
        client subscriptions, client unsubscribe, cluster balance, cluster check, cluster elect-leaders, cluster founding, cluster health,
        cluster hold, cluster status, cluster upgrade, completion, config check, config example, config get, config keys, config list,
        dev, dump journal, dump log, entrypoint, export, format, group config, group delete, group delete-offsets, group describe,
        group list, group reset-offsets, kubernetes, links, migrate check, mirror status, mirror pause, mirror verify, mirror delete,
        partition move, partition moves, profile delete, profile list, profile set, profile use, quota delete, quota list, quota set,
        rights show, rights off, rights report, rights enforce, schema check, schema compare, schema list, schema show, start,
        storage check, storage status, topic add-partitions, topic consume, topic create, topic describe, topic list,
        topic undelete, txn describe, txn hanging, txn list, user create, user delete, user list, user password, verify check,
        version""", ","),
    *entries("tool", """kafka-acls kafka-broker-api-versions kafka-console-consumer kafka-console-share-consumer kafka-get-offsets
        kafka-consumer-groups kafka-share-groups kafka-leader-election kafka-log-dirs kafka-metadata-quorum kafka-reassign-partitions"""),
}
