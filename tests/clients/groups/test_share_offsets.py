"""Resets and deletions of a share group on real brokers, while a partition cannot take them (safety rule Q10)."""

import sys
import time
import unittest
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from cluster import PEER_IS_KAFKA, ClusterTest
from process import wait_for
from schemas import APIS, ERRORS

LOADING, NOT_AVAILABLE = ERRORS["COORDINATOR_LOAD_IN_PROGRESS"], ERRORS["COORDINATOR_NOT_AVAILABLE"]
COORDINATOR, LEADER = 0, 1  # each has the only replica


@unittest.skipIf(PEER_IS_KAFKA, "Kafka keeps the state elsewhere")
class ShareOffsets(ClusterTest):
    """A group has the name of its topic."""

    SETTINGS: ClassVar = {"broker_defaults": "{offsets.commit.timeout.ms: 1000}"}

    def ask(self, api, broker=COORDINATOR, **request):
        with wire.Connection(self.cluster.port(broker)) as connection:
            return APIS[api].ask(connection, **request)

    def create(self, name, broker):
        self.ask("CreateTopics", topics=[{"name": name, "num_partitions": -1, "replication_factor": -1,
                                          "assignments": [{"broker_ids": [broker + 1]}]}], timeout_ms=30_000)

    def setUp(self):
        """The topic has three records, and the group begins at the second."""
        self.addCleanup(self.cluster.start)
        self.name = self.topic()
        self.create("__consumer_offsets", COORDINATOR)
        self.create(self.name, LEADER)
        with wire.Connection(self.cluster.port(LEADER)) as leader:
            batch = wire.batch([b"a", b"b", b"c"], int(time.time() * 1000))
            wait_for(lambda: leader.produce(self.name, batch)[0] == 0, 30, "the topic takes records")
        wait_for(lambda: self.reset(1) == 0, 30, "the group is made")
        self.assertEqual((1, 2), self.progress())

    def reset(self, start):
        return self.ask("AlterShareGroupOffsets", group_id=self.name,
                        topics=[{"topic_name": self.name, "partitions": [{"start_offset": start}]}])["error_code"]

    def progress(self):
        """The start offset and the lag."""
        def told():
            asked = {"group_id": self.name, "topics": [{"topic_name": self.name, "partitions": [0]}]}
            group, = self.ask("DescribeShareGroupOffsets", groups=[asked])["groups"]
            return [(each["start_offset"], each["lag"]) for topic in group["topics"] if any(topic["topic_id"])
                    for each in topic["partitions"] if each["error_code"] == 0]
        return wait_for(told, 30, "the partition's leader answers")[0]

    def join(self):
        return self.ask("ShareGroupHeartbeat", group_id=self.name, member_id="member", subscribed_topic_names=[self.name])["error_code"]

    def delete(self):
        return self.ask("DeleteGroups", groups_names=[self.name])["results"][0]["error_code"]

    def listed(self, kind="share"):
        told = self.ask("ListGroups", types_filter=[kind])["groups"]
        return [(each["protocol_type"], each["group_state"]) for each in told if each["group_id"] == self.name]

    def test_the_next_coordinator_finishes_a_reset(self):
        self.cluster.kill(LEADER)
        self.assertEqual((NOT_AVAILABLE, LOADING), (self.reset(3), self.join()))
        self.cluster.kill(COORDINATOR)
        self.cluster.start()
        wait_for(lambda: self.progress() == (3, 0), 30, "the partition has the reset")
        wait_for(lambda: self.join() == 0, 30, "a member may join")
        self.assertEqual(([("share", "Stable")], []), (self.listed(), self.listed("consumer")))

    def test_a_deletion_reaches_a_hidden_topic(self):
        self.cluster.command("topic", "delete", self.name)
        wait_for(lambda: self.delete() in (0, ERRORS["GROUP_ID_NOT_FOUND"]), 30, "the group is deleted")
        self.cluster.command("topic", "undelete", self.name)
        self.assertEqual((-1, -1), self.progress())

    def test_a_deletion_waits_until_the_topic_is_gone_for_good(self):
        self.cluster.kill(LEADER)
        self.assertEqual((NOT_AVAILABLE, [("share", "Empty")]), (self.delete(), self.listed()))
        self.cluster.command("topic", "delete", self.name, "--now")
        wait_for(lambda: not self.listed(), 30, "the name is free")


if __name__ == "__main__":
    results.main()
