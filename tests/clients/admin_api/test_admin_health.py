"""/v1/health and /v1/mirrors report what `kronika cluster health` and `kronika mirror status` print as JSON."""

import json
import re
import sys
from base64 import b64encode
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from process import wait_for
from sample_cluster import SECONDS, SampleCluster, send
from secured import SecuredTest


def without_rates_and_ages(text):
    return json.loads(re.sub(r'(_seconds|_per_second)":[\d.]+', r'\1":0', text))


def settled_health(cluster, has_settled):
    """What the command prints, once it reports the state that the test has brought about."""
    def health():
        text = cluster.command("cluster", "health", "--format", "json", check=False).stdout
        return text and has_settled(json.loads(text)) and json.loads(text)
    return wait_for(health, SECONDS, "the command reports the expected health")


def lacks_broker_3(partitions):
    def has_settled(health):
        out_of_sync = [each for each in health["partitions"] if re.search(r"in sync (1,2|2,1|none) of", each["problem"])]
        is_unlisted = "broker 3 is missing" in health["unhealthy_reasons"]  # it "does not respond" while Metadata still lists it
        return health["brokers_missing"] == [3] and is_unlisted and health["controller"] in (1, 2) and len(out_of_sync) == partitions
    return has_settled


class Reports(SampleCluster):
    def assert_routes_match_commands(self, brokers, has_settled):
        health = settled_health(self.cluster, has_settled)

        def mirrors():
            printed = without_rates_and_ages(self.admin("mirror", "status", "--format", "json", check=False).stdout)
            return printed["links"][0]["lag_records"] == 0 and printed
        printed = wait_for(mirrors, SECONDS, "the link has no lag")
        for broker in brokers:
            self.assertEqual(health, self.report("/v1/health", broker))
            self.assertEqual(printed, without_rates_and_ages(self.cluster.get(broker, "/v1/mirrors", SECONDS)))

    def test_as_brokers_fail(self):
        self.add_content()
        self.add_mirror()
        self.assert_routes_match_commands((0, 1, 2), lambda health: health["is_healthy"])
        self.cluster.kill(2)
        self.assert_routes_match_commands((0, 1), lacks_broker_3(partitions=5))
        self.cluster.kill(1)
        wait_for(lambda: self.report("/v1/status")["controller"] == -1, SECONDS, "there is no controller")
        health = self.report("/v1/health")
        self.assertEqual((False, -1, [2, 3]), (health["is_healthy"], health["controller"], health["brokers_missing"]))
        self.assertIn("no controller", health["unhealthy_reasons"])


class WithAcls(SecuredTest):
    BROKERS = 3
    USERS = ("monitor", "nobody")
    RIGHTS = "enforce"

    def health_for(self, user):
        login = b64encode(f"{user}:{self.cluster.password(user)}".encode()).decode()
        return send(self.cluster.admin_port(0), "GET", "/v1/health", headers={"Authorization": f"Basic {login}"})

    def test_describe_on_the_cluster_shows_every_partition(self):
        self.cluster.allow("User:monitor", "describe", "cluster")
        self.cluster.command("topic", "create", "orders", "--partitions", "1")
        self.assertEqual(401, send(self.cluster.admin_port(0), "GET", "/v1/health").status)
        self.assertEqual(403, self.health_for("nobody").status)
        health = settled_health(self.cluster, lambda health: health["is_healthy"])
        self.assertEqual(health, json.loads(self.health_for("monitor").body))
        self.cluster.kill(2)
        health = settled_health(self.cluster, lacks_broker_3(partitions=1))
        self.assertEqual(health, json.loads(self.health_for("monitor").body))


if __name__ == "__main__":
    results.main()
