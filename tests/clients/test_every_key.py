"""Each key that the brokers advertise does something: one side changes state through it or another key, the other side,
another API or client, sees the change. What they advertise is what proto/kafka says and docs/reference/compatibility.md
lists (REWRITE=1 writes that table).

A key's case has the name of its API. The cases run through a relay, as they do in test_empty_successes.py, which shows that they can fail.
"""

import re
import struct
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "support"), str(HERE / "matrix"), str(HERE / "monitoring")]
import clients
import coordinated
import descriptions
import members
import page
import quota_keys
import replica_dirs
import results
import rights
import wire
from cluster import PEER_IS_KAFKA, ClusterTest
from ordered import RequestOrder  # noqa: F401 (it runs here, on a cluster of its own)
from process import wait_for
from relay import Relay
from schemas import APIS
from speaker import Speaker
from telemetry_and_token_keys import TelemetryAndTokens

ILLEGAL_SASL_STATE, ILLEGAL_SEQUENCE = 34, 45
ELECTION_NOT_NEEDED, OFFSETS_PARTITIONS = 84, 50
DELETE_RECORDS, OFFSET_FOR_LEADER_EPOCH, ELECT_LEADERS, OFFSET_DELETE = 21, 23, 43, 47
INCREMENTAL_ALTER_CONFIGS, UPDATE_FEATURES, INVALID_UPDATE_VERSION = 44, 57, 95
TESTS = {name: "test" + re.sub("[A-Z]", r"_\g<0>", name).lower() for name in APIS}


def java_hash(text):
    value = 0
    for letter in text:
        value = (31 * value + ord(letter)) & 0xFFFFFFFF
    return value - (1 << 32) if value >> 31 else value


@clients.needs("kcat")
@clients.needs_kafka_python()
class EveryKey(rights.AclsAndUsers, descriptions.Descriptions, coordinated.Transactions, coordinated.ConsumerGroups,
               coordinated.StreamsGroups, coordinated.ShareGroups, replica_dirs.ReplicaDirs, quota_keys.Quotas, TelemetryAndTokens,
               ClusterTest):
    SETTINGS = {"broker_defaults": "{group.initial.rebalance.delay.ms: 100, transaction.state.log.num.partitions: 3}"}  # noqa: RUF012

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        if not PEER_IS_KAFKA:
            cls.cluster.command("rights", "report")
        cls.cluster = Relay(cls.cluster)
        cls.addClassCleanup(cls.cluster.close)

    def connect(self, broker=0):
        connection = wire.Connection(self.cluster.port(broker))
        self.addCleanup(connection.socket.close)
        return connection

    def leader_of(self, topic, partition=0):
        led = wait_for(lambda: max(0, self.connect().leader(topic, partition)[1]), 10, f"{topic} has a leader")
        return self.connect(led - 1)

    def admin(self, broker=0):
        import kafka
        client = kafka.KafkaAdminClient(bootstrap_servers=f"127.0.0.1:{self.cluster.port(broker)}")
        self.addCleanup(client.close)
        return client

    def create(self, word, partitions=1, configs=None):
        from kafka.admin import NewTopic
        name = self.topic(word)
        self.admin().create_topics([NewTopic(name, partitions, self.BROKERS, topic_configs=configs or {})])
        return name

    def listed(self, broker=0):
        """{topic: {partition: leader}} as kcat lists it."""
        answer = clients.kcat_metadata(f"127.0.0.1:{self.cluster.port(broker)}")
        return {topic["topic"]: {p["partition"]: p["leader"] for p in topic["partitions"]} for topic in answer["topics"]}

    def read(self, topic):
        return clients.lines(clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-p", "0", "-o", "beginning", "-e",
                                          "-q"))

    def test_each_key_has_a_case(self):
        self.assertEqual([], [case for case in TESTS.values() if not hasattr(self, case)])

    def test_the_page_lists_each_key(self):
        head, *rows = page.read_table("APIs")
        notes = {name: note for _, name, _, note in rows}
        wanted = [[str(api.key), name, "-".join(map(str, sorted({api.advertised[0], api.advertised[-1]}))), notes.get(name, "")]
                  for name, api in APIS.items()]
        if page.REWRITE:
            page.write_table("APIs", [head, *wanted])
        self.assertEqual(wanted, page.read_table("APIs")[1:])

    def test_api_versions(self):
        self.subscribe()
        schema = {api.key: (api.advertised[0], api.advertised[-1]) for api in APIS.values()}
        for broker in range(self.BROKERS):
            self.assertEqual(schema, self.connect(broker).api_versions())

    def test_sasl_handshake(self):
        """A listener without SASL must not let a client believe that it has logged in. test_login.py has the logins."""
        self.assertEqual(ILLEGAL_SASL_STATE, self.connect().handshake("SCRAM-SHA-256")[0])

    def test_sasl_authenticate(self):
        self.assertEqual(ILLEGAL_SASL_STATE, self.connect().authenticate(b"n,,n=alice,r=nonce")[0])

    def test_produce(self):
        topic = self.create("produce")
        leader = self.leader_of(topic)
        self.assertEqual((0, 0), leader.produce(topic, wire.batch([b"one", b"two"], int(time.time() * 1000))))
        self.assertEqual(["one", "two"], self.read(topic))

    def test_fetch(self):
        topic = self.create("fetch")
        leader = self.leader_of(topic)
        self.assertEqual((0, 0, b""), leader.fetch(topic, wait_ms=0))
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="a\nb\n")
        error, watermark, stored = leader.fetch(topic)
        self.assertEqual((0, 2), (error, watermark))
        self.assertEqual([(0, b"a"), (1, b"b")], wire.records(stored))

    def test_list_offsets(self):
        topic = self.create("offsets")
        leader = self.leader_of(topic)
        self.assertEqual((0, 0), leader.end_offset(topic))
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="a\nb\nc\n")
        self.assertEqual((0, 3), leader.end_offset(topic))

    def test_metadata(self):
        name = self.topic("metadata")
        self.assertNotIn(name, [each["name"] for each in APIS["Metadata"].ask(self.connect(2), topics=None)["topics"]])
        APIS["CreateTopics"].ask(self.connect(1), topics=[{"name": name, "num_partitions": 3, "replication_factor": self.BROKERS}])
        self.assertEqual([0, 1, 2], sorted(self.connect(1).leader_epochs(name)))
        for broker in range(self.BROKERS):
            seen = wait_for(lambda b=broker: self.listed(b).get(name), 5, f"broker {broker} lists the topic")
            self.assertEqual([0, 1, 2], sorted(seen))

    def test_find_coordinator(self):
        """The first question makes the internal topic; the answer is the leader of the group's partition."""
        group = "some group"
        error, node = wait_for(lambda: next((found for found in [self.connect(1).find_coordinator(group)] if found[0] == 0), None),
                               20, "a coordinator is named")
        self.assertEqual(0, error)
        self.assertIn(node - 1, range(self.BROKERS))
        partition = (java_hash(group) & 0x7FFFFFFF) % OFFSETS_PARTITIONS
        for broker in range(self.BROKERS):
            offsets = self.listed(broker)["__consumer_offsets"]
            self.assertEqual(OFFSETS_PARTITIONS, len(offsets))
            self.assertEqual(node, offsets[partition])

    def test_create_topics(self):
        name = self.create("created", 2, {"min.insync.replicas": "2"})
        wait_for(lambda: sorted(self.listed(1).get(name, {})) == [0, 1], 5, "another broker lists the topic")

    def test_delete_topics(self):
        name = self.create("deleted")
        wait_for(lambda: name in self.listed(1), 5, "another broker lists the topic")
        self.admin(2).delete_topics([name])
        wait_for(lambda: all(name not in self.listed(i) for i in range(self.BROKERS)), 5, "it is gone everywhere")

    def test_delete_records(self):
        topic = self.create("trimmed")
        leader = self.leader_of(topic)
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="a\nb\nc\n")
        asked = wire.array([wire.string(topic) + wire.array([struct.pack(">iq", 0, 2)])]) + struct.pack(">i", 10_000)
        answer = leader.request(DELETE_RECORDS, 1, asked)
        answer.take("i")
        self.assertEqual([[(0, 2, 0)]], answer.array(lambda r: (r.string(), r.array(lambda p: p.take("iqh")))[1]))
        self.assertEqual(["c"], self.read(topic))

    def test_offset_for_leader_epoch(self):
        """The end of an epoch is where the next leader began."""
        topic = self.create("epochs")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="a\nb\n")
        first = self.connect().leader(topic)[1]
        others = [broker for broker in range(self.BROKERS) if broker != first - 1]
        epoch = self.connect(others[0]).leader_epochs(topic)[0]
        self.cluster.kill(first - 1)
        led = wait_for(lambda: next((leader for leader in [self.connect(others[0]).leader(topic)[1]] if leader not in (-1, first)),
                                    None), 20, "another broker leads")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="c\n")

        def end_of(wanted):
            asked = wire.array([wire.string(topic) + wire.array([struct.pack(">iii", 0, -1, wanted)])])
            answer = self.connect(led - 1).request(OFFSET_FOR_LEADER_EPOCH, 3, struct.pack(">i", -1) + asked)
            answer.take("i")
            return answer.array(lambda r: (r.string(), r.array(lambda p: p.take("hiiq")))[1])[0][0]
        self.assertEqual((0, 0, epoch, 2), end_of(epoch))
        self.assertEqual((0, 0, -1, -1), end_of(epoch + 1000))
        self.cluster.start()  # and waits until it is ready

    def test_init_producer_id(self):
        given = [self.connect(broker).init_producer_id() for broker in (0, 1, 2, 0)]
        self.assertEqual([(0, 0)] * 4, [(error, epoch) for error, _, epoch in given])
        self.assertEqual(4, len({producer for _, producer, _ in given}), "an id is given out once")
        topic = self.create("producers")
        leader = self.leader_of(topic)
        _, producer, epoch = given[0]

        def send(sequence):
            return leader.produce(topic, wire.batch([str(sequence).encode()], int(time.time() * 1000),
                                                    (producer, epoch, sequence)))

        self.assertEqual([(0, 0), (0, 1), (0, 1)], [send(0), send(1), send(1)])
        self.assertEqual(ILLEGAL_SEQUENCE, send(7)[0])
        self.assertEqual(["0", "1"], self.read(topic))

    def configs(self, broker, kind, name):
        """{key: value} of a "topic" or a "broker", with the defaults, as kafka-python describes them."""
        from kafka.admin import ConfigResource
        entries = self.admin(broker).describe_configs([ConfigResource(kind, name)], config_filter="all")[kind][name]
        return {key: entry["value"] for key, entry in entries.items()}

    def test_describe_configs(self):
        name = self.create("configs", configs={"segment.bytes": "1048576"})
        other = self.create("configs")
        for broker in range(self.BROKERS):
            seen = {topic: self.configs(broker, "topic", topic)["segment.bytes"] for topic in (name, other)}
            self.assertEqual({name: "1048576", other: "1073741824"}, seen)

    # Groups: one client acts, an admin client of another broker sees.

    def member(self, topic, group):
        import kafka
        consumer = kafka.KafkaConsumer(topic, bootstrap_servers=self.cluster.bootstrap, group_id=group, enable_auto_commit=False,
                                       session_timeout_ms=6_000, heartbeat_interval_ms=500, auto_offset_reset="earliest")
        self.addCleanup(consumer.close)
        wait_for(lambda: consumer.poll(100) or consumer.assignment(), 20, "the member has its partitions")
        return consumer

    def described(self, group, broker=1):
        return members.described(self.admin(broker), group)

    def committed(self, group, broker=1):
        return {where.partition: each.offset for where, each in self.admin(broker).list_group_offsets(group)[group].items()}

    def commit(self, topic, group, offset):
        import kafka
        consumer = kafka.KafkaConsumer(bootstrap_servers=self.cluster.bootstrap, group_id=group, enable_auto_commit=False)
        where = kafka.TopicPartition(topic, 0)
        consumer.assign([where])
        consumer.commit({where: kafka.OffsetAndMetadata(offset, "note")})
        consumer.close()

    def test_offset_commit(self):
        topic = self.create("commit")
        self.commit(topic, "commit", 5)
        self.assertEqual({0: 5}, self.committed("commit", 1))
        self.commit(topic, "commit", 3)
        self.assertEqual({0: 3}, self.committed("commit", 2))

    def test_offset_fetch(self):
        topic = self.create("fetch-offsets")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="a\nb\nc\n")
        self.commit(topic, "fetch-offsets", 1)
        consumer = self.member(topic, "fetch-offsets")
        where, = consumer.assignment()
        self.assertEqual(1, consumer.committed(where))
        consumer.seek(where, 1)
        values = wait_for(lambda: [r.value for rs in consumer.poll(200).values() for r in rs], 20, "the rest is read")
        self.assertEqual([b"b", b"c"], values)

    def standing(self, speaker):
        """The state of a speaker's group, and the id and assignment of each member."""
        told, = APIS["DescribeGroups"].ask(speaker.connection, 5, groups=[speaker.group])["groups"]
        return told["group_state"], [(each["member_id"], each["member_assignment"]) for each in told["members"]]

    def test_join_group(self):
        speaker = Speaker(self, "join")
        self.assertEqual(0, speaker.join())
        self.assertEqual(("CompletingRebalance", [(speaker.member, b"")]), self.standing(speaker))

    def test_sync_group(self):
        speaker = Speaker(self, "sync").settle(self)
        self.assertEqual(("Stable", [(speaker.member, b"all")]), self.standing(speaker))

    def test_describe_groups(self):
        topic = self.create("described", 4)
        consumer = self.member(topic, "described")
        self.assertEqual(set(range(4)), {where.partition for where in consumer.assignment()})
        described = self.described("described")
        self.assertEqual("Stable", described["group_state"])
        self.assertEqual([[{"topic": topic, "partitions": [0, 1, 2, 3]}]],
                         [each["member_assignment"]["assigned_partitions"] for each in described["members"]])

    def test_heartbeat(self):
        """A member that sends heartbeats outlives a silent one that came later, with a longer session."""
        beating, silent = Speaker(self, "heartbeat"), Speaker(self, "no-heartbeat")
        for speaker, session_ms in ((beating, 6_000), (silent, 8_000)):
            self.assertEqual((0, 0), (speaker.join(session_ms=session_ms), speaker.sync()[0]))
        wait_for(lambda: beating.heartbeat() != 0 or not self.standing(silent)[1], 30, "the silent member is gone", 0.2)
        self.assertEqual(("Stable", [(beating.member, b"all")]), self.standing(beating))

    def test_leave_group(self):
        consumer = self.member(self.create("leave"), "leave")
        self.assertEqual("Stable", self.described("leave")["group_state"])
        consumer.close()
        self.assertEqual(("Empty", []), (self.described("leave")["group_state"], self.described("leave")["members"]))

    def test_list_groups(self):
        def listed():
            return {group for group, _ in members.listed(self.admin(2))}
        self.assertNotIn("listed", listed())
        self.commit(self.create("listed"), "listed", 1)
        self.assertIn("listed", listed())

    def test_delete_groups(self):
        self.commit(self.create("deleted-group"), "deleted-group", 1)
        self.assertEqual({"deleted-group": "OK"}, self.admin().delete_groups(["deleted-group"]))
        self.assertNotIn("deleted-group", {group for group, _ in members.listed(self.admin(1))})
        self.assertEqual({}, self.committed("deleted-group"))

    def test_offset_delete(self):
        topic = self.create("deleted-offset")
        self.commit(topic, "deleted-offset", 4)
        _, node = self.connect().find_coordinator("deleted-offset")
        body = wire.string("deleted-offset") + wire.array([wire.string(topic) + wire.array([struct.pack(">i", 0)])])
        answer = self.connect(node - 1).request(OFFSET_DELETE, 0, body)
        self.assertEqual(0, answer.take("h"))
        self.assertEqual({}, {p: o for p, o in self.committed("deleted-offset").items() if o >= 0})

    def test_elect_leaders(self):
        """A broker that was away leads again what it is preferred for, as all brokers say."""
        topic = self.create("elected", 3)
        wait_for(lambda: all(self.led_by_first(topic, broker) for broker in range(self.BROKERS)), 20, "preferred leaders")
        self.cluster.kill(1)
        wait_for(lambda: 2 not in self.listed(0)[topic].values() and min(self.listed(0)[topic].values()) > 0, 20, "others lead")
        self.cluster.restart(1)
        wait_for(lambda: self.cluster.ready(1), 30, "it serves again")
        wait_for(lambda: all(len(self.connect(b).describe_cluster()[1]) == self.BROKERS for b in (0, 2)), 20, "it is named again")
        wait_for(lambda: self.in_sync(topic), 30, "all replicas are in sync")
        self.assertFalse(self.led_by_first(topic, 0))
        body = struct.pack(">b", 0) + wire.array([wire.string(topic) + wire.array([struct.pack(">i", p) for p in range(3)])])
        answer = self.connect(2).request(ELECT_LEADERS, 1, body + struct.pack(">i", 10_000))
        self.assertEqual((0, 0), answer.take("ih"))

        def elected(r):
            partition, error = r.take("ih")
            return partition, error, r.string()
        _, results_of = answer.array(lambda r: (r.string(), r.array(elected)))[0]
        self.assertEqual([0, ELECTION_NOT_NEEDED, ELECTION_NOT_NEEDED], sorted(error for _, error, _ in results_of))
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: self.led_by_first(topic, b), 2, f"broker {broker} names the preferred leaders")

    def kronika(self, *words, check=True):
        return self.cluster.command(*words, check=check)

    def test_incremental_alter_configs(self):
        """A rate that is set through one broker for another is what that one describes."""
        name = "leader.replication.throttled.rate"
        for operation, value, seen in ((0, "5000000", "5000000"), (1, "", "9223372036854775807")):
            config = wire.string(name) + struct.pack(">b", operation) + wire.string(value)
            body = wire.array([struct.pack(">b", 4) + wire.string("3") + wire.array([config])]) + b"\0"
            answer = self.connect(0).request(INCREMENTAL_ALTER_CONFIGS, 0, body)
            self.assertEqual((0, 1, 0), answer.take("iih"))
            wait_for(lambda s=seen: self.configs(2, "broker", "3")[name] == s, 10, "broker 3 describes its rate")

    def test_alter_configs(self):
        """What is replaced through one broker, another one describes. kafka-python would send the old configs along."""
        topic = self.create("replaced", configs={"segment.ms": "7"})
        resource = {"resource_type": 2, "resource_name": topic, "configs": [{"name": "retention.ms", "value": "86400000"}]}
        APIS["AlterConfigs"].ask(self.connect(0), resources=[resource])

        def told():
            return {key: value for key, value in self.configs(2, "topic", topic).items() if key in ("retention.ms", "segment.ms")}
        wait_for(lambda: told() == {"retention.ms": "86400000", "segment.ms": "604800000"}, 10, "broker 3 describes the new values")

    def test_create_partitions(self):
        from kafka.admin import NewPartitions
        topic = self.create("enlarged")
        self.admin(0).create_partitions({topic: NewPartitions(3)})
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: len(self.listed(b)[topic]) == 3, 10, f"broker {broker} lists them")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "2", stdin="there\n")

    def test_alter_partition_reassignments(self):
        topic = self.create("moved")
        self.kronika("partition", "move", f"{topic}:0", "--to", "3,1", "--wait")
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: [r["id"] for r in self.placed(topic, b)[0]["replicas"]] == [3, 1], 5,
                     f"broker {broker} names the new replicas")

    def test_list_partition_reassignments(self):
        """What moves to a broker that stands still goes on moving; every broker lists it until it is taken back."""
        topic = self.create("listed-move")
        self.kronika("partition", "move", f"{topic}:0", "--to", "1,2", "--wait")
        self.cluster.pause(2)
        self.addCleanup(self.cluster.resume, 2)
        self.kronika("partition", "move", f"{topic}:0", "--to", "1,3")
        move = {"partition_index": 0, "replicas": [1, 3, 2], "adding_replicas": [3], "removing_replicas": [2]}
        for connection in (self.connect(0), self.connect(1)):
            wait_for(lambda c=connection: APIS["ListPartitionReassignments"].ask(c)["topics"] == [{"name": topic, "partitions": [move]}],
                     10, "the move is listed")
        self.kronika("partition", "move", f"{topic}:0", "--cancel", "--wait")
        self.assertEqual([1, 2], [r["id"] for r in self.placed(topic, 0)[0]["replicas"]])

    def test_update_features(self):
        """A new cluster runs the newest version; no broker knows a later one. tests/chaos/test_upgrade.py raises an older one."""
        self.assertIn("the newest that its brokers support", self.kronika("cluster", "upgrade").stdout)
        feature = wire.compact_string("kronika.metadata.version") + struct.pack(">h", 99) + b"\x01\0"
        body = struct.pack(">i", 10_000) + wire.compact_array([feature]) + b"\0\0"
        answer = self.connect(1).request(UPDATE_FEATURES, 1, body, flexible=True)
        self.assertEqual((0, INVALID_UPDATE_VERSION), answer.take("ih"))
        answer.compact_string()
        self.assertEqual(1, answer.uvarint() - 1)
        answer.compact_string()
        self.assertEqual(INVALID_UPDATE_VERSION, answer.take("h"))
        self.assertIn("broker 1 supports up to version", answer.compact_string())

    def placed(self, topic, broker):
        answer = clients.kcat_metadata(f"127.0.0.1:{self.cluster.port(broker)}", "-t", topic)
        return answer["topics"][0]["partitions"]

    def led_by_first(self, topic, broker):
        return all(p["leader"] == p["replicas"][0]["id"] for p in self.placed(topic, broker))

    def in_sync(self, topic):
        return all(len(p["isrs"]) == self.BROKERS for p in self.placed(topic, 0))

    def test_describe_cluster(self):
        ports = {i + 1: self.cluster.port(i) for i in range(self.BROKERS)}
        controllers = set()
        for broker in range(self.BROKERS):
            controller, brokers = self.connect(broker).describe_cluster()
            self.assertEqual(ports, brokers)
            controllers.add(controller)
        self.assertEqual(1, len(controllers), "one controller")
        victim = controllers.pop() % self.BROKERS  # its index: the broker after the controller
        watcher = self.connect((victim + 1) % self.BROKERS)
        self.cluster.kill(victim)
        wait_for(lambda: victim + 1 not in watcher.describe_cluster()[1], 10, "the killed broker is not named")
        self.cluster.restart(victim)
        wait_for(lambda: watcher.describe_cluster()[1] == ports, 20, "it is named again")
        wait_for(lambda: self.cluster.ready(victim), 30, "it accepts clients, for the next case")


if __name__ == "__main__":
    results.main()
