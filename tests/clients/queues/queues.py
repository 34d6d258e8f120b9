"""A topic with a share group, and members of it in single requests: for what stock clients cannot aim at.

All but the configs that begin with `kronika.` and `errors.` work against Apache Kafka, too. Errors are told by name.
"""

import itertools
import sys
import time
import unittest
from pathlib import Path
from typing import ClassVar, NamedTuple

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "support"), str(HERE.parent / "matrix")]
import by_hand
import clients
import wire
from cluster import PEER_IS_KAFKA, ClusterTest
from process import wait_for
from schemas import APIS, ERRORS, Codec

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
TOPIC, GROUP = 2, 32  # kinds of config resources
TO_BATCH_END, RECORD_LIMIT = 0, 1
OPEN, CLOSE = 0, -1  # epochs of a session
OK, SECONDS = "NONE", 60
NAMES = {code: name for name, code in ERRORS.items()}
NOT_YET = {"NOT_LEADER_OR_FOLLOWER", "OFFSET_NOT_AVAILABLE"}
LOCK, LIMIT, LOCKS = "share.record.lock.duration.ms", "share.delivery.count.limit", "share.partition.max.record.locks"
START, LETTERS = "share.auto.offset.reset", "errors.deadletterqueue.topic.name"
ENABLE = {"errors.deadletterqueue.group.enable": "true"}
only_kronika = unittest.skipIf(PEER_IS_KAFKA, "Kafka does not do this")


def now_ms():
    return time.time_ns() // 1_000_000


class Record(NamedTuple):
    value: bytes | None = b"job"
    headers: tuple = ()  # of (name, bytes)
    key: bytes | None = None


def batch(records, time_ms=None, gzip=False):
    from kafka.record.default_records import DefaultRecordBatchBuilder
    builder = DefaultRecordBatchBuilder(2, int(gzip), False, -1, -1, -1, 1 << 30)
    for offset, record in enumerate(records):
        builder.append(offset, time_ms or now_ms(), record.key, record.value, list(record.headers))
    return bytes(builder.build())


def records_in(content):
    """{offset: Record}, without markers."""
    from kafka.record import MemoryRecords
    batches = iter(MemoryRecords(content or b"").next_batch, None)
    return {each.offset: Record(each.value, tuple(each.headers), each.key) for one in batches if not one.is_control_batch for each in one}


def about(letter):
    """What the headers of a dead letter say."""
    return {name.removeprefix("__dlq.errors."): text.decode() for name, text in letter.headers if name.startswith("__dlq.errors.")}


class Topic:
    """Methods mean partition 0 unless they are told another."""

    def __init__(self, cluster, name):
        self.cluster, self.name = cluster, name

    def ask(self, api, **request):
        return by_hand.ask(lambda: self.cluster.port(self.running()[0]), api, **request)

    def running(self):
        return [broker for broker in range(self.cluster.brokers) if PEER_IS_KAFKA or self.cluster.exit_code(broker) is None]

    def create(self, configs=None, partitions=1):
        wanted = {"name": self.name, "num_partitions": partitions, "replication_factor": self.cluster.brokers,
                  "configs": [{"name": key, "value": str(value)} for key, value in (configs or {}).items()]}
        self.id = self.ask("CreateTopics", topics=[wanted], timeout_ms=30_000)["topics"][0]["topic_id"]
        return self

    def set_configs(self, kind, configs):
        """Of the topic, or of the group with its name. Returns when all brokers know them."""
        resource, wanted = {"resource_type": kind, "resource_name": self.name}, {key: str(value) for key, value in configs.items()}
        self.ask("IncrementalAlterConfigs", resources=[resource | {"configs": [{"name": k, "value": v} for k, v in wanted.items()]}])

        def known(broker):
            asked = resource | {"configuration_keys": [*wanted]}
            told = by_hand.ask(lambda: self.cluster.port(broker), "DescribeConfigs", resources=[asked])
            return {each["name"]: each["value"] for each in told["results"][0]["configs"]}
        wait_for(lambda: all(known(broker) == wanted for broker in self.running()), SECONDS, f"all brokers know {wanted}")

    def refusal(self, kind, configs):
        changes = [{"name": key, "value": str(value)} for key, value in configs.items()]
        resource = {"resource_type": kind, "resource_name": self.name, "configs": changes}
        with wire.Connection(self.cluster.port(0)) as connection:
            return NAMES[APIS["IncrementalAlterConfigs"].ask(connection, resources=[resource])["responses"][0]["error_code"]]

    def placed(self, partition=0):
        def found():
            told, = self.ask("Metadata", topics=[{"name": self.name}], allow_auto_topic_creation=False)["topics"]
            return next((each for each in told["partitions"]
                         if each["partition_index"] == partition and each["leader_id"] - 1 in self.running()), None)
        return wait_for(found, SECONDS, f"{self.name} has a leader")

    def leader(self, partition=0):
        return self.placed(partition)["leader_id"] - 1

    def ask_leader(self, api, version=None, partition=0, **request):
        return by_hand.ask(lambda: self.cluster.port(self.leader(partition)), api, version, **request)

    def write(self, records, partition=0, **options):
        """One batch, of these records or of so many. Returns its first offset."""
        content = batch([Record()] * records if isinstance(records, int) else records, **options)
        told = self.ask_leader("Produce", 12, partition, acks=-1, timeout_ms=30_000,
                               topic_data=[{"name": self.name, "partition_data": [{"index": partition, "records": content}]}])
        return told["responses"][0]["partition_responses"][0]["base_offset"]

    def read(self, partition=0):
        """{offset: Record} as an ordinary consumer sees them."""
        found = {}
        while True:
            wanted = {"partition": partition, "fetch_offset": max(found, default=-1) + 1, "partition_max_bytes": 1 << 24}
            told = self.ask_leader("Fetch", 12, partition, topics=[{"topic": self.name, "partitions": [wanted]}])
            if not (more := records_in(told["responses"][0]["partitions"][0]["records"])):
                return found
            found |= more

    def delete_before(self, offset):
        self.ask_leader("DeleteRecords", topics=[{"name": self.name, "partitions": [{"offset": offset}]}], timeout_ms=30_000)

    def prefer_next_broker(self):
        """Returns the broker which `elect` then makes the leader."""
        leader, count = self.leader(), self.cluster.brokers
        replicas = [(leader + step) % count + 1 for step in range(1, count + 1)]
        self.ask("AlterPartitionReassignments", timeout_ms=30_000, topics=[{"name": self.name, "partitions": [{"replicas": replicas}]}])
        wait_for(lambda: (told := self.placed())["replica_nodes"] == replicas and len(told["isr_nodes"]) == count, SECONDS, "the new order")
        return replicas[0] - 1

    def elect(self, preferred):
        self.ask("ElectLeaders", topic_partitions=[{"topic": self.name, "partitions": [0]}], timeout_ms=30_000)
        wait_for(lambda: self.leader() == preferred, SECONDS, "the preferred replica leads")

    def change_leader(self):
        self.elect(self.prefer_next_broker())


class Queue(Topic):
    """A topic, and the share group with its name. The group has one member that never fetches: leaders do not look at assignments."""

    def __init__(self, test, name):
        super().__init__(test.cluster, name)
        self.test, self.epoch, self._numbers = test, 0, itertools.count()

    def ask_coordinator(self, api, **request):
        def port():
            return self.ask("FindCoordinator", coordinator_keys=[self.name])["coordinators"][0]["port"]
        return by_hand.ask(port, api, **request)

    def heartbeat(self):
        """How many partitions the member was newly assigned."""
        told = self.ask_coordinator("ShareGroupHeartbeat", group_id=self.name, member_id="resident", member_epoch=self.epoch,
                                    subscribed_topic_names=[self.name] if self.epoch == 0 else None)
        self.epoch = max(0, told["member_epoch"])
        return sum(len(each["partitions"]) for each in (told["assignment"] or {}).get("topic_partitions", []))

    def join(self, partitions=1):
        wait_for(lambda: self.heartbeat() == partitions, SECONDS, f"the group has {partitions} partitions")

    def leave(self):
        self.epoch = -1
        self.heartbeat()

    def progress(self, partition=0):
        """(start offset, lag)"""
        wanted = {"group_id": self.name, "topics": [{"topic_name": self.name, "partitions": [partition]}]}
        told = self.ask_coordinator("DescribeShareGroupOffsets", groups=[wanted])["groups"][0]["topics"][0]["partitions"][0]
        return told["start_offset"], told["lag"]

    def reaches(self, start, lag, partition=0):
        """The start offset that Kafka tells may be an older one."""
        def is_there():
            told = self.progress(partition)
            return told == (told[0] if PEER_IS_KAFKA else start, lag)
        try:
            wait_for(is_there, SECONDS, f"start offset {start} and lag {lag}")
        except AssertionError as error:
            raise AssertionError(f"{error}; they are {self.progress(partition)}") from None

    def connect(self, partition=0, client="wire"):
        return self.test.enterContext(wire.Connection(self.cluster.port(self.leader(partition)), SECONDS, client))

    def member(self, partition=0, connection=None, name=None):
        return Member(self, name or f"member-{next(self._numbers)}", connection or self.connect(partition), partition)

    def rest(self):
        """Accepts all that a new member gets before a record that is written now. Returns {offset: delivery count}."""
        last, member, taken = self.write(1), self.member(), {}
        while last not in taken:
            more = member.take()
            assert not set(more) & set(taken), f"{more} came after {taken} were accepted"
            member.finish(ACCEPT, more)
            taken |= more
        member.close()
        return {offset: count for offset, count in taken.items() if offset != last}


class Answer(NamedTuple):
    error: str  # of the request, else of the fetch in the partition
    acknowledged: str = OK
    counts: dict = {}  # noqa: RUF012  # of the acquired records, by offset
    gaps: tuple = ()  # acquired offsets without a record
    told: dict = {}  # noqa: RUF012


def batches_of(ranges):
    return [{"first_offset": first, "last_offset": last, "acknowledge_types": types} for first, last, *types in ranges]


class Member:
    """A share session for one partition. Ranges are (first offset, last offset, one type or one for each offset)."""

    def __init__(self, queue, name, connection, partition):
        self.queue, self.name, self.connection, self.partition = queue, name, connection, partition
        self.epoch = OPEN

    def _send(self, api, ranges, version=2, connection=None, **more):
        """Returns the function that waits for the response. An epoch among `more` does not count."""
        connection, api = connection or self.connection, APIS[api]
        part = {"partition_index": self.partition, "acknowledgement_batches": batches_of(ranges)}
        request = {"group_id": self.queue.name, "member_id": self.name, "share_session_epoch": self.epoch,
                   "topics": [{"topic_id": self.queue.id, "partitions": [part]}]} | more
        self.epoch += "share_session_epoch" not in more
        codec = Codec(api, version)
        connection.send(api.key, version, codec.write(api.request, request), b"\0")

        def receive():
            reader = wire.Reader(connection.receive()[1])
            reader.tags()
            told = codec.read(api.response, reader)
            return told, next((part for topic in told["responses"] for part in topic["partitions"]), None)
        return receive

    def begin_fetch(self, *ranges, **more):
        """Returns the function that waits for the Answer. Each is held to what Java's consumer relies on."""
        usual = {"max_wait_ms": 0, "min_bytes": 1, "max_records": 500, "batch_size": 500, "share_acquire_mode": RECORD_LIMIT}
        receive = self._send("ShareFetch", ranges, **usual | more)

        def answer():
            told, part = receive()
            if told["error_code"] or not part:
                return Answer(NAMES[told["error_code"]], told=told)
            acquired = [(offset, each["delivery_count"]) for each in part["acquired_records"]
                        for offset in range(each["first_offset"], each["last_offset"] + 1)]
            assert all(a[0] < b[0] for a, b in itertools.pairwise(acquired)), f"not ascending and disjoint: {part['acquired_records']}"
            stored = records_in(part["records"])
            return Answer(NAMES[part["error_code"]], NAMES[part["acknowledge_error_code"]],
                          {offset: count for offset, count in acquired if offset in stored},
                          tuple(offset for offset, _ in acquired if offset not in stored), told)
        return answer

    def fetch(self, *ranges, **more):
        return self.begin_fetch(*ranges, **more)()

    def poll(self, wait_ms=0, **more):
        """{offset: delivery count} of one fetch that a leader has served. Gaps are acknowledged, as clients do."""
        def served():
            answer = self.fetch(max_wait_ms=wait_ms, **more)
            assert answer.error in {OK, *NOT_YET}, answer
            return answer.error == OK and answer
        answer = wait_for(served, SECONDS, "the leader serves")
        if answer.gaps:
            self.finish(GAP, answer.gaps)
        return answer.counts

    def take(self, count=None, **more):
        """Waits for so many records, or for any."""
        taken = {}

        def enough():
            taken.update(self.poll(1000, **({"max_records": count - len(taken)} if count else {}) | more))
            return len(taken) >= (count or 1)
        wait_for(enough, SECONDS, f"{self.name} gets {count or 'any'} records", 0)
        return taken

    def acknowledge(self, *ranges, **more):
        """The error of the request, else of the partition."""
        told, part = self._send("ShareAcknowledge", ranges, **more)()
        return NAMES[told["error_code"] or (part["error_code"] if part else 0)]

    def finish(self, kind, offsets):
        error = self.acknowledge(*((offset, offset, kind) for offset in sorted(offsets)), is_renew_ack=kind == RENEW)
        assert error == OK, f"acknowledging {sorted(offsets)} with {kind}: {error}"

    def close(self):
        error = self.acknowledge(share_session_epoch=CLOSE)
        assert error == OK, error


def first_time(offsets):
    return dict.fromkeys(offsets, 1)


@clients.needs_kafka_python()
class QueueTest(ClusterTest):
    DEFAULTS: ClassVar = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 1, "log.cleaner.backoff.ms": 200}
    # What Kafka needs to take the configs that the cases set.
    KAFKAS_BOUNDS = ("group.share.min.record.lock.duration.ms=1000", "group.share.min.heartbeat.interval.ms=100",
                     "share.coordinator.state.topic.num.partitions=3")

    @classmethod
    def new_cluster(cls):
        cls.SETTINGS = cls.SETTINGS | {"broker_defaults": "{" + ", ".join(f"{key}: {value}" for key, value in cls.DEFAULTS.items()) + "}"}
        cluster = super().new_cluster()
        if PEER_IS_KAFKA:
            cluster.PROPERTIES += (*cls.KAFKAS_BOUNDS, *(f"{key}={value}" for key, value in cls.DEFAULTS.items()))
        return cluster

    def queue(self, configs=None, topic_configs=None, partitions=1, joined=True):
        """It begins at the earliest record, and its locks outlast the case, unless `configs` say otherwise."""
        queue = Queue(self, self.topic("jobs")).create(topic_configs, partitions)
        queue.set_configs(GROUP, {START: "earliest", LOCK: 60_000} | (configs or {}))
        if joined:
            queue.join(partitions)
        return queue

    def with_target(self, configs=None, target_configs=None, partitions=(1, 1)):
        """A queue, and the topic of its dead letters."""
        target = Topic(self.cluster, self.topic("dlq.jobs")).create(ENABLE | (target_configs or {}), partitions[1])
        return self.queue({LETTERS: target.name} | (configs or {}), partitions=partitions[0]), target
