"""A link copies the protection of a topic and never lifts it. Topic policies only report its topics, and are copied with --all-acls."""

import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import results
from cluster import Kronika
from mirroring import MirrorTest


class GuardRails(MirrorTest):
    SOURCE = Kronika

    def test_a_mistake_at_the_source_spares_the_copy(self):
        def configs():
            return backups.own_configs(self.cluster, topic)

        def refusals():
            return int(re.search(r'kronika_audit_events_total{event="refused"} (\d+)', self.cluster.get(0, "/metrics"))[1])

        self.cluster.command("config", "set", "kronika.topic.policy.wide=partitions 5..; mode enforce")
        topic = self.source_topic("orders", "kronika.protected=true", "retention.ms=-1", records=10)
        self.create_link()
        self.link.await_copy(self.source, topic)
        self.wait(lambda: f'topic="{topic}" policy="wide"' in self.cluster.log(0), "the violation is reported")
        self.source.command("topic", "alter", topic, "-c", "kronika.protected=false")
        self.source.command("topic", "alter", topic, "-c", "retention.ms=86400000")
        self.wait(lambda: "is protected" in str(self.link.status()["problems"]), "the link names the change that it cannot copy")
        self.wait(lambda: refusals() >= 2, "the link has tried again")
        self.assertEqual(1, self.cluster.log(0).count("event=refused"))
        self.assertEqual(("true", "-1"), (configs()["kronika.protected"], configs()["retention.ms"]))
        self.assertIn(f"protected topics: {topic}", str(self.link("failover", "--dry-run")))
        self.cluster.command("topic", "alter", topic, "-c", "kronika.protected=false")
        self.wait(lambda: configs()["retention.ms"] == "86400000", "the config is copied")

    def test_policies_ranges_and_members_follow_the_source(self):
        def copied():
            lists = (("config", "list"), ("acl", "list"), ("user-group", "list"))
            text = "".join(self.cluster.command(*words).stdout for words in lists)
            return [word in text for word in ("kronika.topic.policy.shop", "10.1.0.0/16", "carol")]

        acl = ("--user-group", "ops", "--topic", "orders", "--operation", "read", "--host", "10.1.0.0/16")
        self.source.command("config", "set", "kronika.topic.policy.shop=prefix shop.; partitions 1..2")
        self.allow_acls()
        self.source.command("user-group", "add", "ops", "carol")
        self.source.command("acl", "add", *acl)
        self.create_link("--all-acls")
        self.wait(lambda: all(copied()), "all three are copied")
        self.cluster.command("config", "set", "kronika.topic.policy.shop=prefix shop.; partitions 1..3")
        self.wait(lambda: re.search("policies differ.*kronika.topic.policy.shop", str(self.link.status()["notes"])), "the link names it")
        self.source.command("config", "set", "--reset", "kronika.topic.policy.shop")
        self.source.command("acl", "remove", *acl)
        self.source.command("user-group", "remove", "ops", "carol")
        self.wait(lambda: not any(copied()), "all three are removed")


if __name__ == "__main__":
    results.main()
