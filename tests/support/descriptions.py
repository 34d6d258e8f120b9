"""What the keys that only describe say, beside what another API or client did; mixed into test_every_key.py."""

import struct

import clients
import wire
from process import wait_for

DESCRIBE_LOG_DIRS, DESCRIBE_QUORUM, DESCRIBE_PRODUCERS, LIST_CONFIG_RESOURCES, DESCRIBE_TOPIC_PARTITIONS = 35, 55, 61, 74, 75


class Descriptions:
    def test_describe_log_dirs(self):
        """What one client writes is in the sizes that every broker tells."""
        topic = self.create("sizes", 2)

        def size(r):
            partition, stored, _, _ = r.take("iqqb")
            return partition, stored

        def sizes(broker):
            answer = self.connect(broker).request(DESCRIBE_LOG_DIRS, 1, struct.pack(">i", -1))
            self.assertEqual(0, answer.take("i"))
            directories = answer.array(lambda r: (r.take("h"), r.string(), dict(r.array(lambda t: (t.string(), dict(t.array(size)))))))
            self.assertEqual([0], [error for error, _, _ in directories])
            return directories[0][2].get(topic)
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: sizes(b) == {0: 0, 1: 0}, 10, "empty partitions are told")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "1", stdin="x" * 1000 + "\n")
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: sizes(b)[0] == 0 and sizes(b)[1] > 1000, 10, "one partition has grown")

    def test_describe_quorum(self):
        """Every broker names the controller and three voters; the log grows with a topic that is made."""
        def quorum(broker):
            asked = wire.compact_array([wire.compact_string("__cluster_metadata") + wire.compact_array([b"\0\0\0\0\0"]) + b"\0"])
            answer = self.connect(broker).request(DESCRIBE_QUORUM, 0, asked + b"\0", flexible=True)
            self.assertEqual(0, answer.take("h"))

            def one_partition(r):
                _, error, leader, _, watermark = r.take("ihiiq")
                voters = r.compact_array(lambda v: v.take("iq"))
                r.compact_array(lambda v: v.take("iq"))
                return error, leader, watermark, dict(voters)
            return answer.compact_array(lambda r: (r.compact_string(), r.compact_array(one_partition)))[0][1][0]
        controller = self.connect().describe_cluster()[0]
        before = [quorum(broker) for broker in range(self.BROKERS)]
        self.assertEqual([(0, controller, {1, 2, 3})] * self.BROKERS, [(error, leader, set(ends)) for error, leader, _, ends in before])
        self.create("quorum")
        wait_for(lambda: quorum(1)[2] > before[1][2] and min(quorum(1)[3].values()) > before[1][2], 10, "every copy has grown")

    def test_describe_producers(self):
        topic = self.create("producers-told")
        leader = self.leader_of(topic)
        _, producer, epoch = leader.init_producer_id()
        leader.produce(topic, wire.batch([b"one", b"two"], 1234, (producer, epoch, 0)))
        node = self.connect().leader(topic)[1]
        asked = wire.compact_array([wire.compact_string(topic) + wire.compact_array([struct.pack(">i", 0)]) + b"\0"])
        answer = self.connect(node - 1).request(DESCRIBE_PRODUCERS, 0, asked + b"\0", flexible=True)
        answer.take("i")

        def one_partition(r):
            return r.take("ih"), r.compact_string(), r.compact_array(lambda p: p.take("qiiqiq"))
        told = answer.compact_array(lambda r: (r.compact_string(), r.compact_array(one_partition)))
        self.assertEqual([(topic, [((0, 0), None, [(producer, epoch, 1, 1234, -1, -1)])])], told)

    def test_list_config_resources(self):
        def listed(broker):
            answer = self.connect(broker).request(LIST_CONFIG_RESOURCES, 1, wire.compact_array([]) + b"\0", flexible=True)
            self.assertEqual((0, 0), answer.take("ih"))
            return answer.compact_array(lambda r: (r.compact_string(), r.take("b")))
        name = self.topic("resource")
        self.assertNotIn((name, 2), listed(1))
        from kafka.admin import NewTopic
        self.admin().create_topics([NewTopic(name, 1, self.BROKERS)])
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: (name, 2) in listed(b), 5, f"broker {broker} lists the topic")
        self.assertEqual([("1", 4), ("2", 4), ("3", 4)], [one for one in listed(0) if one[1] == 4])

    def test_describe_topic_partitions(self):
        """Two pages add up to what another client lists."""
        topic = self.create("pages", 3)

        def page(cursor):
            body = wire.compact_array([wire.compact_string(topic) + b"\0"]) + struct.pack(">i", 2)
            answer = self.connect(1).request(DESCRIBE_TOPIC_PARTITIONS, 0, body + cursor + b"\0", flexible=True)
            answer.take("i")

            def one_partition(r):
                _, number, leader, _ = r.take("hiii")
                for _ in range(5):
                    r.compact_array(lambda n: n.take("i"), tags=False)
                return number, leader
            topics = answer.compact_array(lambda r: (r.take("h"), r.compact_string(), r.bytes(16), r.take("b"),
                                                     r.compact_array(one_partition), r.take("i")))
            self.assertEqual([(0, topic)], [told[:2] for told in topics])
            more = answer.take("b") == 1
            return topics[0][4], (answer.compact_string(), answer.take("i")) if more else None
        wait_for(lambda: len(self.listed(1).get(topic, {})) == 3 and min(self.listed(1)[topic].values()) > 0, 10, "all are led")
        first, rest = page(b"\xff")
        self.assertEqual((topic, 2), rest)
        last, rest = page(b"\x01" + wire.compact_string(topic) + struct.pack(">i", 2) + b"\0")
        self.assertIsNone(rest)
        self.assertEqual(self.listed(1)[topic], dict(first + last))
