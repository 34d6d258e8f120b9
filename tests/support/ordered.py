"""A read that is sent right behind a write sees its outcome, for all pairs of writes_and_reads.py; run by test_every_key.py.

The cluster is not that of the other cases: their relay passes on one request at a time, and users are changed only over TLS.
tests/unit/broker/kafka/api/request_order_test.cc has all pairs of APIs without their handlers.
"""

import itertools
import socket

import wire
from process import wait_for
from schemas import APIS, Codec
from secured import SecuredTest
from writes_and_reads import CONTROLLER, COORDINATOR, NEITHER, WRITES, create, only, reads, request

errors = only("error_code", "partition_error_code")


def pipelined(connection, *requests):
    """The answers to requests that arrive together."""
    codecs = [(APIS[each.api], Codec(APIS[each.api], each.version)) for each in requests]
    connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
    for (api, codec), each in zip(codecs, requests, strict=True):
        connection.send(api.key, codec.version, codec.write(api.request, each.fields), codec.no_tags)
    connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
    return [codec.read(api.response, wire.Reader(connection.receive()[1][len(codec.no_tags):])) for api, codec in codecs]


def served(connections, *requests):
    """(node id, answers) of the first broker that answers without an error."""
    def tried():
        told = ((node, pipelined(connection, *requests)) for node, connection in connections.items())
        return next(((node, answers) for node, answers in told if not any(errors(answers))), None)
    return wait_for(tried, 30, f"a broker serves {requests}", interval=0.002)


class Scene:
    """A new `topic`, whose leader `node` is asked, and a `name` that no topic, group, transaction or user has yet."""

    def __init__(self, test, replicas):
        self.test, self.topic, self.name, self.absent = test, test.topic(), test.topic("name"), test.absent
        brokers = {test.nodes[role]: test.connections[test.nodes[role]] for role in replicas}
        pipelined(test.connections[test.nodes[CONTROLLER]], create(self.topic, list(brokers)))
        end = request("ListOffsets", replica_id=-1, topics=[{"name": self.topic, "partitions": [{"timestamp": -1}]}])
        self.node, told = served(brokers, end)
        self.leader_epoch, = only("leader_epoch")(told)
        self.topic_id, = only("topic_id")(pipelined(brokers[self.node], request("Metadata", topics=[{"name": self.topic}])))
        self.connection, self.reads, self.told = brokers[self.node], reads(self), None

    def seen(self, names, behind=()):
        """{name: projected answer} of these reads, sent right behind those writes."""
        answers = pipelined(self.connection, *behind, *(self.reads[name][0] for name in names))
        for write in behind:
            self.told = answers.pop(0)
            self.test.assertFalse(any(errors(self.told)), f"{write.api} is refused: {self.told}")
        return {name: self.reads[name][1](answer) for name, answer in zip(names, answers, strict=True)}

    def changed_by(self, writes, names):
        """Those of the reads that the writes change. All have to answer right behind the writes as they do afterwards."""
        before, behind, afterwards = self.seen(names), self.seen(names, writes), self.seen(names)
        for name in names:
            self.test.assertEqual(afterwards[name], behind[name], f"{self.reads[name][0].api} ({name}) overtakes {writes[-1].api}")
        return [name for name in names if before[name] != afterwards[name]]


class RequestOrder(SecuredTest):
    BROKERS = 3
    PROTOCOLS = ("PLAINTEXT", "SSL")
    RIGHTS = "report"
    SETTINGS = {"broker_defaults": "{group.initial.rebalance.delay.ms: 0}"}  # noqa: RUF012

    def setUp(self):
        """Of the brokers, one is the controller, one coordinates everything, and one is killed, so that a move to it never ends."""
        with self.cluster.as_root() as connection:
            controller = connection.describe_cluster()[0]
        coordinator, self.absent = sorted({1, 2, 3} - {controller})
        self.cluster.kill(self.absent - 1)
        self.nodes = {CONTROLLER: controller, COORDINATOR: coordinator}
        self.connections = {node: self.enterContext(self.cluster.as_root(node - 1)) for node in self.nodes.values()}
        pipelined(self.connections[coordinator], create("__consumer_offsets", [coordinator]), create("__transaction_state", [coordinator]))
        served({coordinator: self.connections[coordinator]}, request("OffsetFetch", 7, group_id="any"),
               request("InitProducerId", transactional_id="any", transaction_timeout_ms=60_000))

    def pairs_of(self, story, replicas):
        """Plays the story with all reads behind each write, and then anew until each read that it changed was directly behind it."""
        scene = Scene(self, replicas)
        changes = []
        for writes in story(scene):
            changes.append(scene.changed_by(writes, list(scene.reads)))
            self.assertTrue(changes[-1], f"no read sees {writes[-1].api}")
        for turn in itertools.zip_longest(*changes):
            scene = Scene(self, replicas)
            for writes, read in zip(story(scene), turn, strict=True):
                names = [read] if read else []
                self.assertEqual(names, scene.changed_by(writes, names), f"{writes[-1].api} changes it only at times")
                yield from ((writes[-1].api, name) for name in names)

    def test_reads_see_the_writes_before_them(self):
        pairs = []
        for story, replicas in WRITES:
            with self.subTest(story=story.__name__, replicas=replicas):
                pairs += self.pairs_of(story, replicas)
        print(f"{len(set(pairs))} pairs, tried {len(pairs)} times")
        scene = Scene(self, [COORDINATOR])
        self.assertEqual(set(scene.reads), {read for _, read in pairs}, "some write has to change each read")
        classed = [*{write for write, _ in pairs}, *{read.api for read, _ in scene.reads.values()}, *NEITHER]
        self.assertCountEqual(scene.connection.api_versions(), [APIS[api].key for api in classed],
                              "each API has to be one of a write, a read and neither in writes_and_reads.py")
