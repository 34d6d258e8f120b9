"""A transactional producer whose every request is a step of the test, and a reader of one chosen replica.

Stock clients can neither leave a transaction open over a restart of all brokers nor be pointed at a follower. Only partition 0 is used.
"""

import struct
import time

import wire
from process import wait_for
from schemas import APIS, ERRORS

TRANSACTIONAL, CONTROL = 0x10, 0x20
ABORT = b"\0\0"
ELSEWHERE_OR_LATER = {ERRORS[name] for name in (
    "COORDINATOR_NOT_AVAILABLE", "COORDINATOR_LOAD_IN_PROGRESS", "NOT_COORDINATOR", "CONCURRENT_TRANSACTIONS", "NOT_LEADER_OR_FOLLOWER",
    "NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS_AFTER_APPEND", "UNKNOWN_TOPIC_OR_PARTITION", "OFFSET_NOT_AVAILABLE")}
UNSTABLE = ERRORS["UNSTABLE_OFFSET_COMMIT"]


class Refused(AssertionError):
    def __init__(self, api, told):
        super().__init__(f"{api}: {told}")
        self.told = told


def innermost(answer):
    """The part of an answer that has an error, or else that of its only partition or transaction."""
    if "transaction_state" in answer:
        return answer
    for name in ("responses", "topics", "partition_responses", "partitions", "groups", "transaction_states", "results_by_topic",
                 "results_by_partition"):
        if answer.get(name) and not answer.get("error_code"):
            return innermost(answer[name][0])
    return {"error_code": answer.get("partition_error_code")} | answer


def ask(ports, api, version, **request):
    """The answer of whichever broker is in charge."""
    def answered():
        for port in ports:
            try:
                with wire.Connection(port, 30) as connection:
                    told = innermost(APIS[api].ask(connection, version, **request))
            except ConnectionRefusedError:
                continue
            if told["error_code"] in (0, UNSTABLE):
                return told
            if told["error_code"] not in ELSEWHERE_OR_LATER:
                raise Refused(api, told)
        return None
    return wait_for(answered, 60, f"a broker answers {api}")


def partitions(port, topic):
    """What this broker tells of the topic's partitions at this moment; it is not created for that."""
    with wire.Connection(port, 30) as connection:
        told = APIS["Metadata"].ask(connection, 12, topics=[{"name": topic}], allow_auto_topic_creation=False)
    return told["topics"][0]["partitions"]


def keyed_batch(key, value, producer):
    record = b"\0\0\0" + b"".join(wire.put_varint(len(text)) + text for text in (key.encode(), value.encode())) + b"\0"
    now_ms = int(time.time() * 1000)
    checked = struct.pack(">hiqqqhii", TRANSACTIONAL, 0, now_ms, now_ms, *producer, 1) + wire.put_varint(len(record)) + record
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, wire.crc32c(checked)) + checked


class Producer:
    """In the second version of the protocol."""
    PRODUCE = 12

    def __init__(self, ports, name, timeout_ms=900_000):
        self.ports, self.name = ports, name
        ask(ports, "FindCoordinator", 3, key=name, key_type=1)
        self.begin(self.ask("InitProducerId", 5, transaction_timeout_ms=timeout_ms))

    def ask(self, api, version, **request):
        return ask(self.ports, api, version, transactional_id=self.name, **request)

    def begin(self, told):
        self.identity = {key: told[key] for key in ("producer_id", "producer_epoch")}
        self.sequences = {}

    def produce_request(self, topic, key, value):
        sequence = self.sequences[topic] = self.sequences.get(topic, -1) + 1
        batch = keyed_batch(key, value, (*self.identity.values(), sequence))
        return {"acks": -1, "timeout_ms": 20_000, "topic_data": [{"name": topic, "partition_data": [{"records": batch}]}]}

    def write(self, topic, key, value):
        self.last_offset = self.ask("Produce", self.PRODUCE, **self.produce_request(topic, key, value))["base_offset"]
        return self

    def offset(self, group, topic, offset):
        ask(self.ports, "FindCoordinator", 3, key=group)
        self.ask("TxnOffsetCommit", 5, group_id=group, **self.identity,
                 topics=[{"name": topic, "partitions": [{"committed_offset": offset}]}])
        return self

    def end(self, commit):
        self.begin(self.ask("EndTxn", 5, **self.identity, committed=commit))
        return self

    def state(self):
        return ask(self.ports, "DescribeTransactions", 0, transactional_ids=[self.name])["transaction_state"]

    def await_markers(self):
        """EndTxn is answered before the markers are written."""
        wait_for(lambda: self.state().startswith("Complete"), 30, f"the transaction of {self.name} is complete")


class FirstVersionProducer(Producer):
    """It adds its partitions itself, and keeps its epoch."""
    PRODUCE = 10
    added = frozenset()

    def add(self, topic):
        self.ask("AddPartitionsToTxn", 3, **self.identity, topics=[{"name": topic, "partitions": [0]}])
        self.added |= {topic}

    def write(self, topic, key, value):
        if topic not in self.added:
            self.add(topic)
        return super().write(topic, key, value)

    def end(self, commit):
        self.ask("EndTxn", 3, **self.identity, committed=commit)
        self.added = frozenset()
        return self


def stable_offset(ports, group, topic):
    """None while a transaction has a pending one."""
    told = ask(ports, "OffsetFetch", 7, group_id=group, require_stable=True, topics=[{"name": topic, "partition_indexes": [0]}])
    return None if told["error_code"] else told["committed_offset"]


def answers(port, topic):
    """(aborted transactions, [(header, batch)]) of each answer that this broker's replica gives to read_committed."""
    offset = 0
    while True:
        told = ask([port], "Fetch", 11, isolation_level=1,
                   topics=[{"topic": topic, "partitions": [{"fetch_offset": offset, "partition_max_bytes": 1 << 20}]}])
        headers = wire.batches(told["records"])
        if not headers:
            return
        starts = [0, *(header["end"] for header in headers[:-1])]
        yield told["aborted_transactions"], [(header, told["records"][start:header["end"]])
                                             for start, header in zip(starts, headers, strict=True)]
        offset = headers[-1]["last_offset"] + 1


def is_marker(batch):
    return bool(struct.unpack_from(">h", batch, 21)[0] & CONTROL)


def markers(port, topic):
    return sum(is_marker(batch) for _, batches in answers(port, topic) for _, batch in batches)


def values(port, topic):
    """The committed ones. Aborted batches are dropped as Kafka's consumer drops them."""
    found = []
    for aborted, batches in answers(port, topic):
        ahead, aborting = sorted((each["first_offset"], each["producer_id"]) for each in aborted), set()
        for header, batch in batches:
            while ahead and ahead[0][0] <= header["last_offset"]:
                aborting.add(ahead.pop(0)[1])
            # A marker's type is followed by 7 bytes of value and the count of headers.
            if is_marker(batch) and batch[-10:-8] == ABORT:
                aborting.discard(header["producer"])
            elif header["producer"] not in aborting:
                found += [value.decode() for _, value in wire.records(batch)]
    return found
