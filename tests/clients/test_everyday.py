"""Everyday calls that stock clients make as a matter of course, each with the client that makes it."""

import json
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from cluster import BINARY, ClusterTest
from process import Process, run, wait_for

# As tools and files copy them from Kafka, most with its own defaults.
TOPIC_CONFIGS = {
    "cleanup.policy": "compact, delete", "compression.type": "lz4", "delete.retention.ms": "86400000",
    "file.delete.delay.ms": "60000", "flush.messages": "9223372036854775807", "flush.ms": "1000",
    "index.interval.bytes": "4096", "max.message.bytes": "1048588", "message.timestamp.after.max.ms": "3600000",
    "message.timestamp.before.max.ms": "9223372036854775807", "message.timestamp.type": "CreateTime", "preallocate": "FALSE",
    "retention.ms": " 604800000", "segment.index.bytes": "10485760", "segment.jitter.ms": "0",
    "unclean.leader.election.enable": "false"}


@clients.needs("kcat")
class Everyday(ClusterTest):
    def kronika(self, *words, stdin=None):
        return run([BINARY, *words, "-b", self.cluster.bootstrap], stdin=stdin).stdout

    def made(self, word):
        topic = self.topic(word)
        self.kronika("topic", "create", topic, "-p", "1")
        return topic

    def test_kafka_python_reads_the_newest_and_goes_on_behind_a_new_leader(self):
        topic = self.made("newest")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="old\n")
        script = clients.python_command("""
            import sys, kafka
            servers, topic = sys.argv[1].split(","), sys.argv[2]
            reader = kafka.KafkaConsumer(bootstrap_servers=servers, group_id="newest")
            partition = kafka.TopicPartition(topic, 0)
            reader.assign([partition])
            print(reader.end_offsets([partition])[partition], reader.position(partition), flush=True)
            while True:
                for records in reader.poll(500).values():
                    print(*(record.value.decode() for record in records), flush=True)
                reader.commit()
        """, self.cluster.bootstrap, topic)
        with Process(script, Path(self.folder) / "newest.log") as reader:
            wait_for(lambda: "1 1\n" in reader.output(), 30, "it knows the end")
            clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="first\n")
            wait_for(lambda: "first" in reader.output(), 30, "it reads on")
            leader = clients.kcat_metadata(self.cluster.bootstrap, "-t", topic)["topics"][0]["partitions"][0]["leader"]
            self.cluster.kill(leader - 1)
            clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="second\n")
            wait_for(lambda: "second" in reader.output(), 60, "it reads on from the new leader")
            self.cluster.start()

    def test_confluents_client_creates_with_what_tools_copy_and_commits_by_hand(self):
        told = clients.python("""
            import json, sys, time
            from confluent_kafka import Consumer, TopicPartition
            from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic
            servers, topic, configs = sys.argv[1], sys.argv[2], json.loads(sys.argv[3])
            admin = AdminClient({"bootstrap.servers": servers})
            admin.create_topics([NewTopic(topic, -1, -1, config=configs)])[topic].result(20)
            node = ConfigResource(ConfigResource.Type.BROKER, "1")
            found = admin.describe_configs([node])[node].result(10)
            print(*(found[name].value for name in ("log.retention.hours", "message.max.bytes", "default.replication.factor")))
            reader = Consumer({"bootstrap.servers": servers, "group.id": "by hand", "group.instance.id": "one"})
            reader.assign([TopicPartition(topic, 0, 0)])
            for offset in (0, 0):
                print(reader.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)[0].error)
        """, self.cluster.bootstrap, self.topic("copied"), json.dumps(TOPIC_CONFIGS))
        self.assertEqual(["168 1048588 3", "None", "None"], told.splitlines())

    def test_kafkajs_creates_by_a_name_alone(self):
        name = self.topic("plain")
        self.assertEqual([True], clients.kafkajs("create", self.cluster.bootstrap, name))
        wait_for(lambda: name in self.kronika("topic", "list"), 10, "it is there")

    def test_records_that_are_no_text_and_files_as_windows_saves_them(self):
        topic = self.made("texts")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", stdin="plain\n")
        path = self.cluster.dir / "saved.txt"
        path.write_bytes("käse\r\nbrot\r\n".encode("utf-8-sig"))
        with path.open("rb") as file:
            subprocess.run([BINARY, "topic", "produce", topic, "-b", self.cluster.bootstrap], stdin=file, check=True, timeout=60)
        path.write_bytes(b"\xff\x00\x01")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", str(path))
        read = [json.loads(line) for line in self.kronika("topic", "consume", topic, "--format", "json").splitlines()]
        self.assertEqual(["plain", "käse", "brot"], [record["value"] for record in read[:3]])
        self.assertEqual("/wAB", read[3]["value_base64"])

    def test_times_far_ahead_are_refused(self):
        topic = self.made("times")
        now = int(time.time() * 1000)
        told = clients.python("""
            import sys, kafka
            writer = kafka.KafkaProducer(bootstrap_servers=sys.argv[1].split(","), acks="all")
            for stamp in sys.argv[3:]:
                try:
                    print(writer.send(sys.argv[2], b"x", partition=0, timestamp_ms=int(stamp)).get(30).offset)
                except kafka.errors.KafkaError as error:
                    print(type(error).__name__)
        """, self.cluster.bootstrap, topic, now + 1_800_000, now + 7_200_000, now * 1000)
        self.assertEqual(["0", "InvalidTimestampError", "InvalidTimestampError"], told.splitlines())


if __name__ == "__main__":
    results.main()
