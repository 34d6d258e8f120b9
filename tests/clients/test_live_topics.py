"""A topic that is in use changes: its configs count at once, and it gets more partitions, by `kronika`, by Kafka's tools and by a
stock client; whoever writes and reads it goes on.
"""

import json
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from cluster import BINARY, ClusterTest, repeats
from process import run, wait_for


@clients.needs("kcat")
@clients.needs_kafka_python()
class LiveTopics(ClusterTest):
    SETTINGS: ClassVar = {"broker_defaults": "{group.initial.rebalance.delay.ms: 200}"}

    def kronika(self, *words, code=0):
        done = run([BINARY, *words, "-b", self.cluster.bootstrap], 60, False)
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return done.stdout if code == 0 else done.stderr

    def create(self, word, partitions=1):
        topic = self.topic(word)
        self.kronika("topic", "create", topic, "-p", str(partitions))
        return topic

    def config(self, topic, name):
        told = json.loads(self.kronika("topic", "describe", topic, "--format", "json"))
        return next(one["value"] for one in told["configs"] if one["key"] == name)

    def takes(self, topic, size):
        """Whether a record of that size is taken."""
        done = run(["kcat", "-b", self.cluster.bootstrap, "-P", "-t", topic, "-p", "0", "-X", "message.max.bytes=2000000"], 30, False,
                   stdin="x" * size + "\n")
        return done.returncode == 0

    def test_configs_count_at_once(self):
        topic = self.create("altered")
        self.assertTrue(self.takes(topic, 5000))
        (told,) = json.loads(self.kronika("topic", "alter", topic, "-c", "max.message.bytes=1000", "--format", "json"))
        self.assertEqual(("max.message.bytes", "1000"), (told["key"], told["value"]))
        wait_for(lambda: not self.takes(topic, 5000), 5, "the new limit counts")
        self.kronika("topic", "alter", topic, "--reset", "max.message.bytes")
        wait_for(lambda: self.takes(topic, 5000), 5, "the default counts again")
        self.assertIn("did you mean retention.ms", self.kronika("topic", "alter", topic, "-c", "retention.m=1", code=1))
        self.kronika("topic", "alter", topic, "-c", "retention.ms=7", "--dry-run")
        self.assertEqual("604800000", self.config(topic, "retention.ms"))
        self.kronika("topic", "consume", topic, "--group", "readers")  # so that there is a topic of offsets
        refused = self.kronika("topic", "alter", "__consumer_offsets", "-c", "cleanup.policy=delete", code=1)
        self.assertIn("must remain compact", refused)

    def test_more_partitions(self):
        topic = self.create("enlarged", 2)
        self.assertIn("would not be an increase", self.kronika("topic", "add-partitions", topic, "-p", "2", code=1))
        self.kronika("topic", "add-partitions", topic, "-p", "5")
        for broker in range(self.BROKERS):
            found = clients.kcat_metadata(f"127.0.0.1:{self.cluster.port(broker)}", "-t", topic)["topics"][0]["partitions"]
            self.assertEqual(5, len(found))
            self.assertTrue(all(one["leader"] > 0 for one in found))
        for partition in range(5):
            clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", str(partition), stdin=f"{partition}\n")
        found = self.kronika("topic", "consume", topic, "--group", "all").split()
        self.assertEqual(list("01234"), sorted(found))
        for broker in range(self.BROKERS):
            self.cluster.kill(broker)
        self.cluster.start()
        self.assertEqual(list("01234"), sorted(self.kronika("topic", "consume", topic).split()))

    @repeats("the same changes by `kronika`")
    def test_by_kafkas_tools(self):
        topic = self.create("tools")
        server = ("--bootstrap-server", self.cluster.bootstrap)
        entity = ("--entity-type", "topics", "--entity-name", topic)
        clients.java("configs", *server, "--alter", *entity, "--add-config", "retention.ms=86400000,cleanup.policy=[compact,delete]")
        self.assertEqual("86400000", self.config(topic, "retention.ms"))
        self.assertEqual("compact,delete", self.config(topic, "cleanup.policy"))
        clients.java("configs", *server, "--alter", *entity, "--delete-config", "retention.ms")
        self.assertEqual("604800000", self.config(topic, "retention.ms"))
        clients.java("topics", *server, "--alter", "--topic", topic, "--partitions", "4")
        self.assertIn("PartitionCount: 4", clients.java("topics", *server, "--describe", "--topic", topic))


if __name__ == "__main__":
    results.main()
