"""A read that is sent right behind a write sees its outcome; mixed into test_every_key.py.

Fails with the planted bug read-overtakes-write. tests/unit/broker/api/request_order_test.cc has all pairs of APIs.
"""

import socket
import time

import wire
from schemas import APIS, Codec
from speaker import Speaker

ROUNDS = 20
TOPIC_CONFIGS = 2


def pipelined(connection, *requests):
    """Sends each (API, version, fields) before it reads any answer, and returns the answers."""
    connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    codecs = [Codec(APIS[name], version) for name, version, _ in requests]
    for (name, version, fields), codec in zip(requests, codecs, strict=True):
        connection.send(APIS[name].key, version, codec.write(APIS[name].request, fields), codec.no_tags)
    return [codec.read(APIS[name].response, wire.Reader(connection.receive()[1][len(codec.no_tags):]))
            for (name, _, _), codec in zip(requests, codecs, strict=True)]


def produce(topic, acks=-1):
    data = [{"name": topic, "partition_data": [{"records": wire.batch([b"v"], int(time.time() * 1000))}]}]
    return "Produce", 9, {"acks": acks, "timeout_ms": 10_000, "topic_data": data}


def list_offsets(topic, timestamp):
    return "ListOffsets", 5, {"replica_id": -1, "topics": [{"name": topic, "partitions": [{"timestamp": timestamp}]}]}


def first_partition(answer):
    return answer["topics"][0]["partitions"][0]


class RequestOrder:
    def test_reads_see_the_records_and_deletions_before_them(self):
        topic = self.create("order")
        leader = self.leader_of(topic)
        for done in range(1, ROUNDS):
            deletion = {"topics": [{"name": topic, "partitions": [{"offset": done}]}], "timeout_ms": 10_000}
            *_, end, _, start = pipelined(leader, produce(topic), produce(topic), list_offsets(topic, -1),
                                          ("DeleteRecords", 1, deletion), list_offsets(topic, -2))
            self.assertEqual((done, 2 * done), (first_partition(start)["offset"], first_partition(end)["offset"]))

    def test_the_only_replica_shows_a_record_behind_acks_1(self):
        topic = self.topic("order-alone")
        APIS["CreateTopics"].ask(self.connect(), topics=[{"name": topic, "num_partitions": 1, "replication_factor": 1}], timeout_ms=10_000)
        leader = self.leader_of(topic)
        for done in range(1, ROUNDS):
            self.assertEqual(done, first_partition(pipelined(leader, produce(topic, 1), list_offsets(topic, -1))[1])["offset"])

    def test_reads_see_the_commits_before_them(self):
        topic, speaker = self.create("order"), Speaker(self, "order")
        self.commit(topic, speaker.group, 0)

        def commit(offset):
            return "OffsetCommit", 7, {"group_id": speaker.group, "topics": [{"name": topic, "partitions": [{"committed_offset": offset}]}]}
        fetch = "OffsetFetch", 5, {"group_id": speaker.group, "topics": [{"name": topic, "partition_indexes": [0]}]}
        for offset in range(1, ROUNDS):
            told = pipelined(speaker.connection, commit(1000), commit(offset), fetch)[-1]
            self.assertEqual(offset, first_partition(told)["committed_offset"])

    def test_reads_see_the_metadata_changes_before_them(self):
        for broker in range(self.BROKERS):
            topic = self.topic("order")
            resource = {"resource_type": TOPIC_CONFIGS, "resource_name": topic}
            _, metadata, _, configs = pipelined(
                self.connect(broker),
                ("CreateTopics", 4, {"topics": [{"name": topic, "num_partitions": 2, "replication_factor": 1}], "timeout_ms": 10_000}),
                ("Metadata", 4, {"topics": [{"name": topic}], "allow_auto_topic_creation": False}),
                ("IncrementalAlterConfigs", 0, {"resources": [resource | {"configs": [{"name": "retention.ms", "value": "123456"}]}]}),
                ("DescribeConfigs", 1, {"resources": [resource | {"configuration_keys": ["retention.ms"]}]}))
            self.assertEqual(2, len(metadata["topics"][0]["partitions"]))
            self.assertEqual("123456", configs["results"][0]["configs"][0]["value"])
