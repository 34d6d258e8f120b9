"""Reads a cluster with a stock client, and finds the differences between two. It shares nothing with the product's comparison.

A difference counts as named only if one line of a command's output has both its subject and words that describe its kind.
"""

import re
import time
from contextlib import closing
from dataclasses import dataclass, field

import wire
from confluent_kafka import (OFFSET_BEGINNING, Consumer, ConsumerGroupTopicPartitions, KafkaError, KafkaException, TopicCollection,
                             TopicPartition)
from confluent_kafka.admin import (AclBindingFilter, AclOperation, AclPermissionType, AdminClient, ConfigResource, ResourcePatternType,
                                   ResourceType)
from schemas import APIS

SECONDS = 60
NAMING_WORDS = {
    "topic only here": "topics exist only|has deleted or recreated",
    "topic only at the source": "left out|only at the source",
    "records": "has recreated|deleted or recreated|deleted records before|records beyond the end|late records|stopped|left out",
    "config": "settings differ",
    "offset only here": "lacks offsets|offsets that the source lacks",
    "offset": "offsets (of .* )?are not copied",
    "ACL only here": "ACLs exist only|removed these DENY rules",
    "ACL only at the source": "settings differ",
    "quota only here": "quotas exist only",
    "quota": "quotas were set in|settings differ",
}


def mentions(text, word):
    """`orders-0` mentions `orders`, but `orders.tail-1` does not."""
    return re.search(rf"(?<![\w.-]){re.escape(str(word))}(-\d+)?(?![\w-]|\.\w)", text) is not None


@dataclass(frozen=True)
class Difference:
    kind: str
    subject: str
    detail: str = ""

    def is_named(self, lines):
        return any(re.search(NAMING_WORDS[self.kind], line) and mentions(line, self.subject) for line in lines)

    def __str__(self):
        return f"{self.kind}: {self.subject}" + (f" ({self.detail})" if self.detail else "")


@dataclass
class Log:
    """A partition as consumers of one isolation level see it."""

    records: dict = field(default_factory=dict)  # offset: (key, value, timestamp)
    end: int = None

    def below(self, end):
        return {offset: record for offset, record in self.records.items() if offset < end}

    def live_keys(self):
        return {key: value for key, value in {key: value for key, value, _ in self.records.values()}.items() if value is not None}


@dataclass
class Topic:
    configs: dict
    written: list  # a Log for each partition
    committed: list

    def values(self):
        return [value for log in self.committed for _, value, _ in log.records.values()]


@dataclass
class Snapshot:
    topics: dict
    offsets: dict  # (group, topic, partition): offset
    acls: set
    quotas: dict  # (entity's name, quota): value

    def count_records(self):
        return sum(len(log.records) for topic in self.topics.values() for log in topic.written)


def client_configs(site):
    return {"bootstrap.servers": site.bootstrap, "log_level": 2}


def partition_counts(site):
    listed = AdminClient(client_configs(site)).list_topics(timeout=SECONDS).topics
    return {name: len(topic.partitions) for name, topic in listed.items() if not name.startswith("__")}


def topic_ids(site, names):
    admin = AdminClient(client_configs(site))
    described = admin.describe_topics(TopicCollection(list(names)), request_timeout=SECONDS)
    return {name: str(found.result().topic_id) for name, found in described.items()}


def read_logs(site, counts, isolation):
    logs = {name: [Log() for _ in range(count)] for name, count in counts.items()}
    unread = {(name, partition) for name, count in counts.items() for partition in range(count)}
    configs = {"group.id": "oracle", "enable.auto.commit": False, "enable.partition.eof": True, "isolation.level": isolation,
               "fetch.wait.max.ms": 20, "auto.offset.reset": "earliest"}
    deadline = time.monotonic() + SECONDS
    with closing(Consumer(client_configs(site) | configs)) as consumer:
        consumer.assign([TopicPartition(*where, OFFSET_BEGINNING) for where in unread])
        while unread:
            assert time.monotonic() < deadline, f"cannot read {unread} in {site.name}"
            for record in consumer.consume(10000, 0.05):
                if (record.topic(), record.partition()) not in unread:
                    continue
                log = logs[record.topic()][record.partition()]
                if not record.error():
                    key, value = (text and text.decode() for text in (record.key(), record.value()))
                    log.records[record.offset()] = (key, value, record.timestamp()[1])
                elif record.error().code() == KafkaError._PARTITION_EOF:
                    log.end = record.offset()
                    unread.remove((record.topic(), record.partition()))
    return logs


def read_offsets(admin):
    listed = admin.list_consumer_groups(request_timeout=SECONDS).result()
    if listed.errors:
        raise KafkaException(listed.errors[0])
    offsets = {}
    for group in (each.group_id for each in listed.valid):
        found = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)], request_timeout=SECONDS)[group].result()
        offsets |= {(group, each.topic, each.partition): each.offset for each in found.topic_partitions if each.offset >= 0}
    return offsets


def read_acls(site):
    admin = AdminClient(client_configs(site))
    every = AclBindingFilter(ResourceType.ANY, None, ResourcePatternType.ANY, None, None, AclOperation.ANY, AclPermissionType.ANY)
    return {(acl.principal, acl.permission_type.name, acl.operation.name, acl.restype.name, acl.resource_pattern_type.name, acl.name)
            for acl in admin.describe_acls(every, request_timeout=SECONDS).result()}


def read_quotas(site):
    """Neither librdkafka nor kafka-python has a call for quotas."""
    with wire.Connection(site.port(0), SECONDS) as connection:
        entries = APIS["DescribeClientQuotas"].ask(connection, components=[])["entries"]
    return {(entry["entity"][0]["entity_name"], each["key"]): each["value"] for entry in entries for each in entry["values"]}


def read_once(site, without):
    admin = AdminClient(client_configs(site))
    counts = {name: count for name, count in partition_counts(site).items() if name not in without}
    described = admin.describe_configs([ConfigResource(ResourceType.TOPIC, name) for name in counts]) if counts else {}
    configs = {resource.name: {key: entry.value for key, entry in found.result().items()} for resource, found in described.items()}
    committed, written = (read_logs(site, counts, isolation) for isolation in ("read_committed", "read_uncommitted"))
    topics = {name: Topic(configs[name], written[name], committed[name]) for name in counts}
    return Snapshot(topics, read_offsets(admin), read_acls(site), read_quotas(site))


def read(site, without=()):
    """A Snapshot, without these topics. A cluster that has just started may still be loading its groups."""
    deadline = time.monotonic() + SECONDS
    while True:
        try:
            return read_once(site, without)
        except KafkaException as error:
            if "COORDINATOR" not in error.args[0].name() or time.monotonic() > deadline:
                raise
        time.sleep(0.2)


def first_difference(what, source, here):
    keys = sorted(key for key in source.keys() | here.keys() if source.get(key) != here.get(key))
    return keys and f"{len(keys)} {what} differ; {keys[0]} is {source.get(keys[0])} at the source, and {here.get(keys[0])} here"


def compare_records(source, here):
    """Describes the first difference between two topics. The source's open transactions hide what is committed after them."""
    if len(source.written) != len(here.written):
        return f"{len(source.written)} partitions at the source, and {len(here.written)} here"
    for number, (theirs, ours) in enumerate(zip(source.committed, here.committed, strict=True)):
        if "compact" in source.configs["cleanup.policy"]:
            found = first_difference("live keys", theirs.live_keys(), ours.live_keys())
        else:
            found = (first_difference("offsets", source.written[number].records, here.written[number].records)
                     or first_difference("committed offsets", theirs.records, ours.below(theirs.end)))
        if found:
            return f"partition {number}: {found}"
    return None


def compare_topics(source, here):
    yield from (Difference("topic only here", name) for name in here.keys() - source.keys())
    yield from (Difference("topic only at the source", name) for name in source.keys() - here.keys())
    for name in source.keys() & here.keys():
        if found := compare_records(source[name], here[name]):
            yield Difference("records", name, found)
        elif found := first_difference("configs", source[name].configs, here[name].configs):
            yield Difference("config", name, found)


def compare(source, here, named=()):
    """The differences between two Snapshots. If a topic is missing or is another one, its configs and offsets are part of that."""
    found = list(compare_topics(source.topics, here.topics))
    other_topics = {each.subject for each in found if each.kind != "config"}
    other_topics |= {name for name in source.topics if Difference("records", name).is_named(named)}
    found = [each for each in found if each.kind != "config" or each.subject not in other_topics]
    of_groups = {}
    for key in sorted(source.offsets.keys() | here.offsets.keys()):
        theirs, ours = source.offsets.get(key), here.offsets.get(key)
        if theirs != ours and key[1] not in other_topics:
            of_groups.setdefault(("offset only here" if theirs is None else "offset", key[0]),
                                 f"{key[1]}-{key[2]}: {theirs} at the source, and {ours} here")
    found += [Difference(*which, first) for which, first in of_groups.items()]
    for kind, acls in (("ACL only here", here.acls - source.acls), ("ACL only at the source", source.acls - here.acls)):
        found += [Difference(kind, acl[0], " ".join(acl[1:])) for acl in sorted(acls)]
    for key in sorted(source.quotas.keys() | here.quotas.keys()):
        theirs, ours = source.quotas.get(key), here.quotas.get(key)
        if theirs != ours:
            found.append(Difference("quota only here" if theirs is None else "quota", key[0],
                                    f"{key[1]}: {theirs} at the source, and {ours} here"))
    return found


def compare_after_failover(source, here, late_records, aborted_transactions):
    """Yields a text for each way in which two busy topics differ beyond the late records and aborted transactions that were named."""
    def begin_of(rows, field_name, where):
        return min((row[field_name] for row in rows if (row["topic"], row["partition"]) == where), default=float("inf"))
    for name, topic in source.items():
        for number, (theirs, ours) in enumerate(zip(topic.written, here[name].written, strict=True)):
            where = (name, number)
            late = [range(row["from"], row["to"]) for row in late_records if (row["topic"], row["partition"]) == where]
            copied = {offset: record for offset, record in theirs.records.items() if not any(offset in each for each in late)}
            certain = min(begin_of(late_records, "from", where), begin_of(aborted_transactions, "first_offset", where))
            committed, kept = topic.committed[number], here[name].committed[number]
            if found := (first_difference("offsets", copied, ours.records)
                         or first_difference("committed offsets", committed.below(certain), kept.below(certain))):
                yield f"{name}-{number}: {found}"
            if invented := kept.records.keys() - committed.records.keys():
                yield f"{name}-{number}: offsets {sorted(invented)[:5]} are committed here, but not at the source"
