"""kafka-log-dirs and kafka-reassign-partitions print the same for brokers with two directories as on Apache Kafka (scenes.py).

    KRONIKA_TEST_PEER=kafka REWRITE=1 test_log_dir_tools.py    records with Kafka's tools
    KRONIKA_TEST_FORM=long test_log_dir_tools.py               Kafka's tools print it against Kronika, too
"""

import json
import sys
import unittest
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import members
import results
from cluster import PEER_IS_KAFKA, ClusterTest
from further_dirs import WithDirs
from process import wait_for
from scenes import Scene, with_java, with_links

FOLDERS = ((r'/[^\s"]*/(node\d/\w+)', r"<\1>"),)
# Of a stack trace, the error that the broker gave is kept. Kronika words its errors itself.
ERRORS = ((r"^(Caused by: org\.apache\.kafka\.common\.errors\.\w+).*", r"\1"),
          (r"^(\s+at |\s+\.\.\. \d+ more|Caused by: java|(org|java)\.\S+Exception).*", ""))
# Kafka's tool starts the reassignments before it learns that a directory cannot be used. The link starts nothing.
STARTED_IN_VAIN = r"  Current partition replica assignment\n(.*\n){3}(?=  Error: Failed to alter dir)"
SYNONYMS = ((r" synonyms=.*", ""),)


def sorted_dirs(found):
    """The tool lists directories by the hashes of their paths, which are temporary. How far a copy has come varies."""
    report = json.loads(found[0])
    for broker in report["brokers"]:
        broker["logDirs"].sort(key=lambda each: each["logDir"])
        for replica in (replica for each in broker["logDirs"] for replica in each["partitions"]):
            replica["size"] = "<n>" if replica["isFuture"] or replica["size"] else 0
            replica["offsetLag"] = "<n>" if replica["offsetLag"] > 0 else replica["offsetLag"]
    return json.dumps(report, separators=(",", ":"))


@clients.needs_kafka_python()
class DirScenes(WithDirs):
    BROKERS = 2
    SETTINGS: ClassVar = {"topic_defaults": "{min.insync.replicas: 1}"}

    def setUp(self):
        self.scene = Scene(self, errors=1)

    def path(self, broker, number):
        return str(self.cluster.data_dir(broker - 1, number))

    def plan(self, topic, places):
        """`places`: the directory of partition 0 by broker."""
        file = self.folder / "moves.json"
        partition = {"topic": topic, "partition": 0, "replicas": list(places), "log_dirs": list(places.values())}
        file.write_text(json.dumps({"version": 1, "partitions": [partition]}))
        return "--reassignment-json-file", file

    def reassign(self, words, topic, places):
        self.scene.add(f"plan: {topic} {json.dumps(places)}", more=FOLDERS)
        self.scene.tool("reassign-partitions", *words.split(), *self.plan(topic, places), more=FOLDERS + ERRORS)

    def describe(self, topic):
        self.scene.tool("log-dirs", "--describe", "--topic-list", topic, more=((r'^\{"brokers".*', sorted_dirs), *FOLDERS))

    def show_configs(self, broker):
        self.scene.tool("configs", "--describe", "--broker", str(broker), more=SYNONYMS + FOLDERS)

    def await_places(self, topic, places):
        """Until the partition has just these replicas, and none of them moves."""
        def found():
            report = json.loads(self.scene.run("log-dirs", "--describe", "--topic-list", topic).stdout.splitlines()[-1])
            return [(broker["broker"], each["logDir"]) for broker in report["brokers"] for each in broker["logDirs"]
                    for _ in each["partitions"]]
        wait_for(lambda: found() == sorted(places.items()), 90, f"{topic} is in {places}")

    def create(self, topic, values):
        """In the first directory of broker 1."""
        self.scene.run("topics", "--create", "--topic", topic, "--replica-assignment", "1")
        members.fill(self.cluster.bootstrap, topic, 1, values)
        self.scene.run("reassign-partitions", "--execute", *self.plan(topic, {1: self.path(1, 0)}))
        self.await_places(topic, {1: self.path(1, 0)})

    def cordon(self, *words):
        done = self.scene.run("configs", "--alter", "--broker", "1", *words)
        self.assertEqual(0, done.returncode, done.stderr)

    def test_moves(self):
        first, second = {1: self.path(1, 0)}, {1: self.path(1, 1)}
        self.create("light", [f"record {i}" for i in range(100)])
        self.describe("light")
        self.reassign("--verify --preserve-throttles", "light", second)
        self.reassign("--execute", "light", second)
        self.await_places("light", second)
        self.reassign("--verify", "light", second)
        self.describe("light")
        self.reassign("--execute", "light", second)
        self.reassign("--cancel --preserve-throttles", "light", second)
        self.reassign("--execute", "light", {1: self.path(1, 7)})
        self.reassign("--execute", "light", {1: "data"})
        self.reassign("--verify --replica-alter-log-dirs-throttle 1", "light", first)

        self.cordon("--add-config", f"cordoned.log.dirs={self.path(1, 0)}")
        self.show_configs(1)
        self.reassign("--execute", "light", first)
        self.scene.run("topics", "--create", "--topic", "later", "--replica-assignment", "1")
        self.await_places("later", second)
        self.cordon("--delete-config", "cordoned.log.dirs")

        elsewhere = {2: self.path(2, 1)}
        self.reassign("--verify --preserve-throttles", "light", elsewhere)
        self.reassign("--execute --timeout 60000", "light", elsewhere)
        self.await_places("light", elsewhere)
        wait_for(lambda: "No partition" in self.scene.run("reassign-partitions", "--list").stdout, 60, "the reassignment is over")
        self.reassign("--verify", "light", elsewhere)
        self.describe("light")
        self.scene.compare("log_dirs_moves", STARTED_IN_VAIN)

    @unittest.skipIf(PEER_IS_KAFKA, "Kafka compares the paths of a plan as text")
    def test_a_plan_may_spell_a_directory_with_a_slash(self):
        self.create("spelled", ["record"])
        self.scene.run("reassign-partitions", "--execute", *self.plan("spelled", {1: self.path(1, 1) + "/"}))
        self.await_places("spelled", {1: self.path(1, 1)})

    def test_throttle_and_cancel(self):
        first, second = {1: self.path(1, 0)}, {1: self.path(1, 1)}
        self.create("heavy", ["x" * 100_000] * 240)
        self.reassign("--execute --replica-alter-log-dirs-throttle 1000", "heavy", second)
        self.show_configs(1)
        self.describe("heavy")
        self.reassign("--verify", "heavy", second)
        self.reassign("--verify", "heavy", first)
        self.scene.tool("reassign-partitions", "--list")
        self.reassign("--cancel --preserve-throttles", "heavy", second)
        self.await_places("heavy", first)
        self.reassign("--verify --preserve-throttles", "heavy", second)
        self.reassign("--execute --replica-alter-log-dirs-throttle 1000", "heavy", second)
        self.reassign("--execute --throttle 5000 --replica-alter-log-dirs-throttle 1000000000", "heavy", second)
        self.await_places("heavy", second)
        self.reassign("--verify", "heavy", second)
        self.show_configs(1)
        self.describe("heavy")
        self.scene.compare("log_dirs_throttle")


@with_links
class DirLinks(DirScenes, ClusterTest):
    pass


@with_java
class DirJava(DirScenes, ClusterTest):
    pass


if __name__ == "__main__":
    results.main()
