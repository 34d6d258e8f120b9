"""The link `kafka-share-groups.sh`, and the other links beside share groups, print what Kafka's tools print (scenes.py).

    KRONIKA_TEST_PEER=kafka REWRITE=1 test_share_groups_tool.py    records with Kafka's tools
    KRONIKA_TEST_FORM=long test_share_groups_tool.py               Kafka's tools print it against Kronika, too
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import members
import results
from cluster import ClusterTest
from scenes import Scene, with_java, with_links

# Epochs of leaders, groups and members begin elsewhere, and rise at other moments.
LEADER_EPOCH = ((r"^(jobs \S+ \d+) \d+( \d+ \d+)", r"\1 <epoch>\2"),)
GROUP_EPOCHS = ((r"(Stable|Empty) \d+ \d+", r"\1 <epoch> <epoch>"),)
MEMBER_EPOCH = ((r" \d+ (work:)", r" <epoch> \1"),)
# Java lists the states in the order of a hash set, and ends with an exception where an option does not belong.
COMPLAINTS = ((r"(Valid states are:).*", r"\1 <in any order>"), (r'^Exception in thread "main" \S+ ', ""))
# Kronika words its errors itself.
REFUSALS = ((r"Error: .*", "Error: <the broker's words>"),)


@clients.needs_kafka_python()
class ShareScenes:
    BROKERS = 1

    def test_share_groups(self):
        for topic, partitions in (("work", 3), ("aside", 1)):
            members.create(self.cluster.bootstrap, topic, partitions, self.BROKERS)
            members.fill(self.cluster.bootstrap, topic, partitions, [f"job {i}" for i in range(9)])
        backups.commit(self.cluster, "readers", "work", {0: 1})
        scene = Scene(self, errors=1)
        self.without_members(scene)
        self.with_a_member(scene)
        self.deletions(scene)
        for words in ("", "--list --delete", "--describe", "--describe --group jobs --members --state", "--list --state Assigning",
                      "--list --members", "--delete", "--delete --group jobs --all-groups", "--delete --group jobs --topic work",
                      "--delete-offsets --group jobs", "--reset-offsets --group jobs --topic work --to-latest",
                      "--reset-offsets --group jobs --topic work --to-latest --execute --dry-run",
                      "--reset-offsets --topic work --to-latest --execute", "--reset-offsets --group jobs --to-latest --execute",
                      "--reset-offsets --group jobs --topic work --execute"):
            scene.tool("share-groups", *words.split(), more=COMPLAINTS)
        scene.compare("share_groups")

    @staticmethod
    def without_members(scene):
        plan = scene.test.folder / "plan.csv"
        plan.write_text("work,0,2\nwork,2,1\n")
        for words in ("--list",
                      "--reset-offsets --group jobs --topic work --to-latest --dry-run",
                      "--describe --group jobs",
                      "--reset-offsets --group jobs --topic work --topic aside --to-latest --execute",
                      "--reset-offsets --group jobs --all-topics --to-datetime 2020-01-01T00:00:00.000 --execute",
                      "--reset-offsets --group jobs --topic work:1 --to-datetime 2099-01-01T00:00:00.000 --execute",
                      "--reset-offsets --group jobs --topic work:0 --to-offset 1 --dry-run --export",
                      "--reset-offsets --group jobs --topic work:1 --to-current --dry-run",
                      f"--reset-offsets --group jobs --from-file {plan} --dry-run",
                      "--reset-offsets --group other --topic aside --to-earliest --execute",
                      "--reset-offsets --group jobs --topic nowhere --to-earliest --execute",
                      "--reset-offsets --group jobs --topic work:7 --to-earliest --execute",
                      "--list", "--list --state", "--describe --all-groups", "--describe --group jobs --state",
                      "--describe --group jobs --members", "--describe --group readers --state"):
            # Entries of one bucket of a hash map stand in the order in which Java met them.
            scene.tool("share-groups", *words.split(), in_any_order="--all-topics" in words)
        for words in ("--list --type", "--describe --all-groups", "--describe --group jobs",
                      "--reset-offsets --all-groups --all-topics --to-earliest --dry-run"):
            scene.tool("consumer-groups", *words.split())
        scene.tool("configs", "--alter", "--group", "jobs", "--add-config", "share.auto.offset.reset=earliest")
        scene.tool("configs", "--describe", "--entity-type", "groups", in_any_order=True, more=((r" synonyms=.*", ""),))

    def with_a_member(self, scene):
        worker = members.ShareWorker(self.cluster, "jobs", "work", 3)
        worker.accept(0, 0, 2)
        for words, more in (("--list --state stable", ()), ("--describe --group jobs --offsets --verbose", LEADER_EPOCH),
                            ("--describe --group jobs --members", ()), ("--describe --group jobs --members --verbose", MEMBER_EPOCH),
                            ("--describe --group jobs --state --verbose", GROUP_EPOCHS),
                            ("--reset-offsets --group jobs --all-topics --to-earliest --execute", ()),
                            ("--delete-offsets --group jobs --topic work", REFUSALS), ("--delete --group jobs", ())):
            worker.heartbeat()
            scene.tool("share-groups", *words.split(), more=more)
        worker.leave()

    @staticmethod
    def deletions(scene):
        for words in ("--delete-offsets --group jobs --topic aside --topic nowhere", "--delete-offsets --group nobody --topic work"):
            scene.tool("share-groups", *words.split(), more=REFUSALS)
        for words in ("--delete-offsets --group other --topic aside", "--describe --all-groups", "--delete --group readers --group other",
                      "--delete --all-groups", "--list"):
            scene.tool("share-groups", *words.split())
        scene.tool("consumer-groups", "--list")


@with_links
class ShareLinks(ShareScenes, ClusterTest):
    pass


@with_java
class ShareJava(ShareScenes, ClusterTest):
    pass


if __name__ == "__main__":
    results.main()
