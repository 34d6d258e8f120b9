"""Makes a client's requests, notes what the broker has acknowledged, and checks later that all of it is there.

Every topic has one partition, and every batch one record. A request without an answer may or may not have taken effect.
"""

import functools
import struct
import time
from dataclasses import dataclass, field

import wire

NOW_MS = int(time.time() * 1000)
TIMEOUT_MS = 20_000
GROUP = "readers"
NUMBER = struct.Struct(">Ix")  # ends a batch: the last bytes of the value, and the count of headers
EARLIEST = -2


@functools.cache
def batch_without_number(key, size):
    """(checksum, checked bytes up to the number). Python needs a tenth of a second for the checksum of a large batch."""
    filling = (bytes(range(1, 252)) * (size // 251 + 1))[:size - 4]
    record = b"\0\0\0" + wire.put_varint(len(key)) + key.encode() + wire.put_varint(size) + filling
    checked = struct.pack(">hiqqqhii", 0, 0, NOW_MS, NOW_MS, -1, -1, -1, 1) + wire.put_varint(len(record) + NUMBER.size) + record
    return wire.crc32c(checked), checked


def batch_of(key, size, number):
    crc, checked = batch_without_number(key, size)
    end = NUMBER.pack(number)
    return b"".join((struct.pack(">qiibI", 0, len(checked) + len(end) + 9, -1, 2, wire.crc32c(end, crc)), checked, end))


@dataclass
class Topic:
    is_compacted: bool
    sent: list = field(default_factory=list)  # (key, size) by the record's number
    acknowledged: dict = field(default_factory=dict)  # offset → number
    start_asked: int = 0  # records below may be gone
    start_acknowledged: int = 0


@dataclass
class Ledger:
    topics: dict = field(default_factory=dict)  # that must exist
    deleted: list = field(default_factory=list)  # that must not
    offsets: dict = field(default_factory=dict)  # topic → the offsets that the group may have

    def create(self, broker, name, configs):
        broker.ask("CreateTopics", 4, ["TOPIC_ALREADY_EXISTS"], timeout_ms=TIMEOUT_MS,
                   topics=[{"name": name, "num_partitions": 1, "replication_factor": 1,
                            "configs": [{"name": key, "value": value} for key, value in configs.items()]}])
        self.topics[name] = Topic(configs.get("cleanup.policy") == "compact")

    def delete(self, broker, name):
        del self.topics[name]
        broker.ask("DeleteTopics", 3, ["UNKNOWN_TOPIC_OR_PARTITION"], topic_names=[name], timeout_ms=TIMEOUT_MS)
        self.deleted.append(name)

    def produce(self, broker, name, size, key="key"):
        """Returns the record's offset."""
        topic = self.topics[name]
        number = len(topic.sent)
        topic.sent.append((key, size))
        offset = broker.ask("Produce", 7, acks=-1, timeout_ms=TIMEOUT_MS,
                            topic_data=[{"name": name, "partition_data": [{"records": batch_of(key, size, number)}]}])["base_offset"]
        assert offset > max(topic.acknowledged, default=-1), f"{name}: offset {offset} was acknowledged again"
        topic.acknowledged[offset] = number
        return offset

    def delete_records(self, broker, name, below):
        topic = self.topics[name]
        topic.start_asked = below
        broker.ask("DeleteRecords", 1, topics=[{"name": name, "partitions": [{"offset": below}]}], timeout_ms=TIMEOUT_MS)
        topic.start_acknowledged = below

    def commit(self, broker, name, offset):
        broker.ask("FindCoordinator", 2, key=GROUP)
        self.offsets.setdefault(name, {-1}).add(offset)
        broker.ask("OffsetCommit", 7, group_id=GROUP, topics=[{"name": name, "partitions": [{"committed_offset": offset}]}])
        self.offsets[name] = {offset}

    def check(self, broker, names=None):
        """Of the records, only those of the topics in `names`, if it is given."""
        for name in self.topics if names is None else names:
            try:
                self._check_records(broker, name)
            except AssertionError as error:
                raise AssertionError(f"topic {name}: {error}") from None
        for name in self.deleted:
            told = broker.ask("Metadata", 4, ["UNKNOWN_TOPIC_OR_PARTITION"], topics=[{"name": name}])
            assert told["error_code"], f"the deleted topic {name} is back"
        for name, possible in self.offsets.items():
            found = broker.ask("OffsetFetch", 5, group_id=GROUP, topics=[{"name": name, "partition_indexes": [0]}])["committed_offset"]
            assert found in possible, f"the committed offset of {name} is {found}, not one of {sorted(possible)}"

    def _check_records(self, broker, name):
        topic = self.topics[name]
        start = broker.ask("ListOffsets", 2, replica_id=-1, topics=[{"name": name, "partitions": [{"timestamp": EARLIEST}]}])["offset"]
        assert start >= topic.start_acknowledged, f"deleted records are back, from offset {start} on"
        stored = self._read(broker, name, start)
        newest = {topic.sent[number][0]: offset for offset, number in stored.items()} if topic.is_compacted else {}
        lost = [offset for offset, number in topic.acknowledged.items()
                if offset >= topic.start_asked and stored.get(offset) != number
                and (offset in stored or newest.get(topic.sent[number][0], -1) < offset)]
        assert not lost, f"{len(lost)} of {len(topic.acknowledged)} acknowledged records are lost, from offset {lost[0]} on"

    def _read(self, broker, name, offset):
        """{offset: number}, in the order of the offsets."""
        sent, stored = self.topics[name].sent, {}
        while True:
            told = broker.ask("Fetch", 11, max_bytes=1 << 20,
                              topics=[{"topic": name, "partitions": [{"fetch_offset": offset, "partition_max_bytes": 1 << 20}]}])
            content, begin = told["records"], 0
            for header in wire.batches(content):
                batch, begin, offset = content[begin:header["end"]], header["end"], header["last_offset"] + 1
                if header["count"] > 0:  # compaction may leave an empty batch
                    (number,) = NUMBER.unpack(batch[-NUMBER.size:])
                    is_as_sent = number < len(sent) and batch[16:] == batch_of(*sent[number], number)[16:]
                    assert is_as_sent, f"the batch at offset {header['base_offset']} was never sent"
                    stored[header["base_offset"]] = number
            if offset >= told["high_watermark"]:
                return stored
            assert begin > 0, f"a fetch at offset {offset}, below the high watermark, returns nothing"
