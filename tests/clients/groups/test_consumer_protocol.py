"""Groups of the consumer protocol (KIP-848) on real brokers, request by request, for the moments that no client holds still in.

Seen to fail (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...) with assigned-before-released and
older-epoch-commit-refused.
"""

import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients  # noqa: E402
import members  # noqa: E402
import results  # noqa: E402
import wire  # noqa: E402
from cluster import ClusterTest  # noqa: E402
from process import wait_for  # noqa: E402
from schemas import APIS  # noqa: E402

ASK_ELSEWHERE = (14, 15, 16)  # the coordinator is loading, not available or another broker
UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH, INVALID_REGULAR_EXPRESSION = 25, 113, 128


class Member:
    """Reports in each heartbeat what the last one assigned. Its group has the name of its topic."""

    def __init__(self, cluster, topic, name, **joining):
        self.cluster, self.group, self.name = cluster, topic, name
        self.joining = {"subscribed_topic_names": [topic], "rebalance_timeout_ms": 120_000, **joining}
        self.epoch, self.assignment, self.coordinator = 0, [], None

    def ask(self, api, part=lambda answer: answer, version=None, **request):
        """The `part` with the error code of the coordinator's answer."""
        def answered():
            for broker in range(self.cluster.brokers):
                try:
                    with wire.Connection(self.cluster.port(broker)) as connection:
                        connection.find_coordinator(self.group)  # makes __consumer_offsets
                        answer = part(APIS[api].ask(connection, version, **request))
                except ConnectionRefusedError:
                    continue
                if answer["error_code"] not in ASK_ELSEWHERE:
                    self.coordinator = broker
                    return answer
            return None
        return wait_for(answered, 60, f"a coordinator answers {api}")

    def send(self):
        """A heartbeat whose answer the member does not take in."""
        return self.ask("ConsumerGroupHeartbeat", group_id=self.group, member_id=self.name, member_epoch=self.epoch,
                        topic_partitions=self.assignment, **(self.joining if self.epoch == 0 else {}))

    def beat(self):
        """The numbers of its partitions after one heartbeat."""
        answer = self.send()
        assert answer["error_code"] == 0, answer
        self.epoch = answer["member_epoch"]
        if answer["assignment"]:
            self.assignment = answer["assignment"]["topic_partitions"]
        return sorted(number for topic in self.assignment for number in topic["partitions"])

    def beat_until(self, numbers):
        wait_for(lambda: self.beat() == numbers, 30, f"{self.name} is assigned {numbers}")

    def leave(self):
        self.epoch = -1
        self.beat()

    def commit(self, epoch, partition):
        topics = [{"name": self.group, "partitions": [{"partition_index": partition, "committed_offset": 0}]}]
        return self.ask("OffsetCommit", lambda answer: answer["topics"][0]["partitions"][0], 9, group_id=self.group,
                        member_id=self.name, generation_id_or_member_epoch=epoch, topics=topics)["error_code"]

    def describe(self, api="ConsumerGroupDescribe", field="group_ids"):
        return self.ask(api, lambda answer: answer["groups"][0], **{field: [self.group]})


class ConsumerProtocol(ClusterTest):
    SETTINGS: ClassVar = {"broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 3}"}

    def create(self):
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "-p", "4")
        return topic

    def test_a_hand_over_outlives_its_coordinator_and_a_restart(self):
        topic = self.create()
        first, second = Member(self.cluster, topic, "first"), Member(self.cluster, topic, "second")
        first.beat_until([0, 1, 2, 3])
        second.beat()
        first.beat_until([0, 1])
        older = first.epoch
        self.cluster.kill(first.coordinator)
        self.assertEqual([], second.beat(), "nothing has been released")
        self.assertEqual(older + 1, first.send()["member_epoch"])
        before = first.describe()
        self.cluster.stop()
        self.cluster.start()
        self.assertEqual(before, first.describe())
        self.assertEqual([0, 1], first.beat(), "the heartbeat whose answer was lost")
        self.assertEqual([2, 3], second.beat())
        self.assertEqual([0, STALE_MEMBER_EPOCH], [first.commit(older, 0), first.commit(older, 3)])
        wanted = f'kronika_consumer_group_members{{group="{topic}"}} 2'
        wait_for(lambda: any(wanted in self.cluster.get(broker, "/metrics") for broker in range(3)), 30, wanted)

    def test_a_member_that_does_not_release_in_time_is_removed(self):
        topic = self.create()
        slow = Member(self.cluster, topic, "slow", rebalance_timeout_ms=200)
        other = Member(self.cluster, topic, "other")
        slow.beat_until([0, 1, 2, 3])
        other.beat()
        slow.beat_until([0, 1])
        other.beat_until([0, 1, 2, 3])
        self.assertEqual(UNKNOWN_MEMBER_ID, slow.send()["error_code"])

    def test_a_pattern_follows_topics(self):
        member = Member(self.cluster, "by-pattern", "only", subscribed_topic_names=[], subscribed_topic_regex="log-(")
        self.assertEqual(INVALID_REGULAR_EXPRESSION, member.send()["error_code"])
        member.joining["subscribed_topic_regex"] = r"log-\d"
        self.assertEqual([], member.beat())
        self.cluster.command("topic", "create", "log-1", "-p", "1")
        member.beat_until([0])
        self.cluster.command("topic", "add-partitions", "log-1", "-p", "2")
        member.beat_until([0, 1])
        self.cluster.command("topic", "delete", "log-1")
        member.beat_until([])

    @clients.needs_kafka_python()
    def test_a_classic_client_stays_a_member_through_both_changes_of_protocol(self):
        topic = self.create()
        classic = members.Member(self.cluster.bootstrap, topic, topic)
        self.addCleanup(classic.stop)
        members.wait_shared_out([classic], 4)
        modern = Member(self.cluster, topic, "modern")
        modern.beat_until([2, 3])
        wait_for(lambda: classic.owned == {0, 1}, 30, "the classic member has the rest")
        by_type = {each["member_type"]: each["member_id"] for each in modern.describe()["members"]}
        modern.leave()
        members.wait_shared_out([classic], 4)
        self.assertEqual([by_type[0]], [each["member_id"] for each in modern.describe("DescribeGroups", "groups")["members"]])


if __name__ == "__main__":
    results.main()
