"""Kafka's own reassignment tool moves partitions of a Kronika cluster: generate, execute with a throttle, list, verify, cancel.
Also `kafka-features`, which raises the metadata version."""

import json
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import members
import results
from cluster import ClusterTest
from process import wait_for


@clients.needs("java")
@clients.needs("kcat")
@clients.needs_kafka_python()
class Reassignments(ClusterTest):
    BROKERS = 4

    def placed(self, topic):
        answer = clients.kcat_metadata(self.cluster.bootstrap, "-t", topic)
        return [[r["id"] for r in p["replicas"]] for p in answer["topics"][0]["partitions"]]

    def tool(self, *words, check=True):
        return clients.java("reassign-partitions", "--bootstrap-server", self.cluster.bootstrap, *words, check=check)

    def plan(self, topic, replicas):
        file = self.folder / "plan.json"
        partitions = [{"topic": topic, "partition": number, "replicas": where} for number, where in enumerate(replicas)]
        file.write_text(json.dumps({"version": 1, "partitions": partitions}))
        return file

    def create(self, topic):
        members.create(self.cluster.bootstrap, topic, 2, 2)
        wait_for(lambda: len(self.placed(topic)) == 2, 20, "the topic is there")

    def test_the_way_of_the_manual(self):
        self.create("moved")
        wanted = self.folder / "topics.json"
        wanted.write_text(json.dumps({"version": 1, "topics": [{"topic": "moved"}]}))
        proposed = self.tool("--generate", "--topics-to-move-json-file", wanted, "--broker-list", "3,4")
        plan = self.folder / "generated.json"
        plan.write_text(proposed.strip().splitlines()[-1])
        told = self.tool("--execute", "--reassignment-json-file", plan, "--throttle", "50000000")
        self.assertIn("Successfully started partition reassignments for moved-0,moved-1", told)

        def verified():
            told = self.tool("--verify", "--reassignment-json-file", plan)
            return len(re.findall(r"Reassignment of partition moved-\d is completed", told)) == 2 and told
        told = wait_for(verified, 60, "the moves are over")
        self.assertIn("Clearing broker-level throttles on brokers 1,2,3,4", told)
        self.assertEqual([{3, 4}, {3, 4}], [set(where) for where in self.placed("moved")])
        self.assertIn("No partition reassignments found.", self.tool("--list"))

    def test_cancel(self):
        """A move at a rate so low that it does not end meanwhile."""
        self.create("kept")
        members.fill(self.cluster.bootstrap, "kept", 2, ["x" * 50_000] * 160)
        before = self.placed("kept")
        new = next(broker for broker in (1, 2, 3, 4) if broker not in before[0])
        plan = self.plan("kept", [[before[0][0], new], before[1]])
        self.tool("--execute", "--reassignment-json-file", plan, "--throttle", "5000")
        self.assertRegex(self.tool("--list"), rf"kept-0: replicas: .*adding: {new}\. removing: {before[0][1]}\.")
        self.assertIn("Successfully cancelled", self.tool("--cancel", "--reassignment-json-file", plan))
        wait_for(lambda: self.placed("kept") == before, 20, "the replicas are where they were")
        self.assertIn("No partition reassignments found.", self.tool("--list"))

    def test_features(self):
        told = clients.java("features", "--bootstrap-server", self.cluster.bootstrap, "describe")
        self.assertRegex(told, r"Feature: kronika\.metadata\.version\s+SupportedMinVersion: 1\s+SupportedMaxVersion: (\d+)\s+"
                               r"FinalizedVersionLevel: \1")


if __name__ == "__main__":
    results.main()
