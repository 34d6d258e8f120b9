"""A link carries only the rights of what it copies, and a revoked right does not return after a switch back."""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import results
from cluster import Kronika
from mirroring import Link, MirrorTest, admin_of

QUICK = "--quiet-ms=100"
# Gives a transactional id its producer.
INITIALIZE = """
    import sys
    from confluent_kafka import Producer
    Producer({"bootstrap.servers": sys.argv[1], "transactional.id": sys.argv[2]}).init_transactions(60)
"""


class Rights(MirrorTest):
    """Users and user groups begin with the case's name, so that no case sees another's."""

    SOURCE = Kronika

    def setUp(self):
        super().setUp()
        self.allow_acls()
        self.payroll = self.topic("payroll")
        self.cluster.command("topic", "create", self.payroll, "-p", "1")

    def acl(self, cluster, verb, user, operation, *resource, check=True):
        return cluster.command("acl", verb, f"--user={self.name}-{user}", f"--operation={operation}", *resource, "--force", check=check)

    def may(self, cluster, user, operation, *resource):
        done = cluster.command("acl", "explain", f"--user={self.name}-{user}", f"--operation={operation}", *resource, "--format=json")
        return json.loads(done.stdout)["decision"] == "allowed"

    def add_team(self, cluster, topic, member):
        team = f"{self.name}-team"
        cluster.command("user-group", "add", team, f"{self.name}-{member}")
        cluster.command("acl", "add", "--user-group", team, "--topic", topic, "--operation=read", "--force")

    def test_a_default_quota_does_not_reach_local_clients(self):
        for entity in ("--default-user", "--user=named"):
            self.source.command("quota", "set", entity, "consumer_byte_rate=900000000")
            self.addCleanup(self.source.command, "quota", "delete", entity)
        self.mirrored_topic()
        self.wait(lambda: "named" in self.cluster.command("quota", "list").stdout, "the named user's quota is copied")
        self.assertNotIn("<default>", self.cluster.command("quota", "list").stdout)

    def test_rules_are_narrowed_to_what_is_mirrored(self):
        east, west = self.source, self.cluster
        orders, readers, local = self.source_topic("orders", records=1), f"{self.name}-billing", f"{self.name}-local"
        backups.commit(east, readers, orders, {0: 1})
        backups.commit(west, local, self.payroll, {0: 0})
        clients.python(INITIALIZE, east.bootstrap, "shared-east")
        clients.python(INITIALIZE, west.bootstrap, "shared-west")
        self.acl(east, "add", "analyst", "read", "--topic=*", "--group=*")
        self.acl(east, "add", "intern", "read", "--topic=*", "--deny")
        self.acl(west, "add", "intern", "read", "--topic=*")
        self.acl(east, "add", "shop", "write", "--topic", orders)
        self.acl(east, "add", "shop", "all", "--cluster")
        for user, prefix in (("shop", "shop-"), ("shop", "shared-"), ("stranger", "other-")):
            self.acl(east, "add", user, "write", "--transactional-id", prefix, "--prefix")
        self.add_team(east, orders, "member")
        self.add_team(west, self.payroll, "clerk")
        self.assertIn("analyst READ on TOPIC *", str(self.create_link()["notes"]))
        later = self.source_topic("later")
        self.link.await_copy(east, later)
        self.assertFalse(self.may(west, "intern", "read", "--topic", later), "a topic has its DENY rules from the start")
        self.wait(lambda: self.may(west, "analyst", "read", "--topic", later), "a new topic gets its rules")
        self.assertEqual([], self.link.status()["problems"])
        self.link("promote", QUICK)
        expected = {
            ("analyst", "read", "--topic", orders): True, ("analyst", "read", "--topic", self.payroll): False,
            ("analyst", "read", "--topic", "future"): False,
            ("analyst", "read", "--group", readers): True, ("analyst", "read", "--group", local): False,
            ("intern", "read", "--topic", orders): False, ("intern", "read", "--topic", self.payroll): True,
            ("member", "read", "--topic", orders): True, ("member", "read", "--topic", self.payroll): False,
            ("shop", "idempotent-write", "--cluster"): True, ("shop", "alter", "--cluster"): False,
            ("shop", "write", "--transactional-id", "shop-new"): True, ("stranger", "write", "--transactional-id", "other-1"): False,
            ("shop", "write", "--transactional-id", "shared-east"): True, ("shop", "write", "--transactional-id", "shared-west"): False}
        self.assertEqual(expected, {question: self.may(west, *question) for question in expected})

    def test_health_names_a_whole_standby_that_opens_a_local_topic(self):
        self.acl(self.source, "add", "analyst", "read", "--topic", self.payroll)
        self.assertRegex(str(self.create_link("--all-acls")["notes"]), f"own topics [^']*{self.payroll}")
        self.await_health("has 1 problem (ACLs that the link has copied apply to this cluster's own topics")
        self.assertIn(self.payroll, str(self.link.status()["problems"]))
        self.assertIn("add --all-acls", self.link.refusal("create", "--source", self.source.bootstrap, *self.selection))
        self.create_link("--all-acls")
        refused = self.acl(self.cluster, "remove", "analyst", "read", "--topic", self.payroll, check=False)
        self.assertIn("would restore it", refused.stderr)
        self.acl(self.cluster, "add", "analyst", "read", "--topic", self.payroll, "--deny")
        self.wait(lambda: self.payroll not in str(self.link.status()["problems"]), "a DENY rule settles it")

    def test_acls_are_not_carried_unnoticed_into_a_cluster_without_rights(self):
        orders = self.source_topic("orders")
        self.acl(self.source, "add", "intern", "read", "--topic", orders, "--deny")
        self.cluster.command("rights", "off")
        create = ("create", "--source", self.source.bootstrap, *self.selection)
        for options in (["--dry-run"], [], ["--force"], ["--all-acls"]):
            self.assertRegex(self.link.refusal(*create, *options), "rights mode is off.*kronika rights report.*--no-acls")
        self.link(*create, "--no-acls", "--dry-run")
        self.cluster.command("rights", "report")
        self.link(*create)
        self.cluster.command("rights", "off")
        self.await_health("has 1 problem (the link has copied")
        self.assertIn("without effect while the rights mode is off", str(self.link.status()["problems"]))

    def test_no_revoked_right_returns_after_a_switch_back(self):
        east, west = self.source, self.cluster
        back = Link(east, self.name)
        self.addCleanup(self.remove_link, back)
        orders, own = self.source_topic("orders", records=1), ("--topic", self.payroll)
        topic = ("--topic", orders)
        for user in ("stays", "in-west", "in-east"):
            self.acl(east, "add", user, "read", *topic)
        self.acl(east, "add", "in-west", "read", *own)
        for user in ("wide", "wide-stays"):
            self.acl(east, "add", user, "read", "--topic=*")
        self.create_link()
        self.link("promote", QUICK)
        for site, user in ((west, "in-west"), (east, "in-east"), (west, "wide")):
            self.acl(site, "remove", user, "read", *topic)
        report = self.link("reverse", "--old-admin", admin_of(east), "--source", west.bootstrap, "--yes")
        self.assertEqual([("revoked_at_source", "in-west"), ("right_returns", "wide"), ("revoked_here", "in-east")],
                         [(each["kind"], each["subject"].split()[1].removeprefix(f"User:{self.name}-"))
                          for each in report["differences"] if each["effect"] in ("pending", "loses")])
        self.assertRegex(back.refusal("promote", QUICK), f"give back rights.*{self.name}-wide READ on TOPIC {orders}")
        self.acl(east, "remove", "wide", "read", "--topic=*")
        back("promote", QUICK)
        users = ("stays", "in-west", "in-east", "wide", "wide-stays")
        for site in (east, west):
            self.assertEqual(["stays", "wide-stays"], [user for user in users if self.may(site, user, "read", *topic)])
        self.assertTrue(self.may(east, "in-west", "read", *own), "rules on other topics are not the link's")
        self.acl(east, "remove", "wide-stays", "read", "--topic=*")
        self.assertFalse(self.may(east, "wide-stays", "read", *topic), "no narrowed copy has come back")

    def reverse(self):
        """Returns the link back."""
        back = Link(self.source, self.name)
        self.addCleanup(self.remove_link, back)
        self.link("reverse", "--old-admin", admin_of(self.source), "--source", self.cluster.bootstrap, "--yes")
        return back

    def test_a_link_back_hides_no_copy_and_keeps_what_serves_other_topics(self):
        east, west = self.source, self.cluster
        topic = ("--topic", self.source_topic("orders", records=1))
        self.add_team(east, topic[1], "member")
        self.acl(east, "add", "wide", "read", "--topic=*")
        self.acl(east, "add", "shop", "write", *topic, "--topic", self.payroll)
        for prefix in ("kept-", "gone-"):
            self.acl(east, "add", "shop", "write", "--transactional-id", prefix, "--prefix")
        self.create_link()
        self.link("promote", QUICK)
        back = self.reverse()
        for site in (west, east):
            self.assertRegex(self.acl(site, "remove", "wide", "read", "--topic=*", check=False).stderr,
                             f"still grant.*-wide READ on TOPIC {topic[1]};")
            self.assertRegex(site.command("user-group", "remove", f"{self.name}-team", f"{self.name}-member", check=False).stderr,
                             f"still grant.*-member READ on TOPIC {topic[1]};")
        for user, operation in (("wide", "read"), ("member", "read"), ("shop", "write")):
            self.acl(west, "remove", user, operation, *topic)
        self.acl(west, "remove", "shop", "write", "--transactional-id", "gone-", "--prefix")
        back("promote", QUICK)
        expected = {("wide", "read", *topic): False, ("member", "read", *topic): False, ("shop", "write", *topic): False,
                    ("shop", "write", "--transactional-id", "kept-1"): True, ("shop", "write", "--transactional-id", "gone-1"): False}
        self.assertEqual(expected, {question: self.may(east, *question) for question in expected})

    def test_a_local_reader_stays_closed_and_a_partial_link_back_loses_no_deny_rule(self):
        east, west = self.source, self.cluster
        orders, local = self.source_topic("orders", records=1), f"{self.name}-local"
        self.source_topic("other")
        self.acl(east, "add", "app", "read", "--topic", orders, "--group=*")
        self.create_link()
        self.link("promote", "--topic", orders, QUICK)
        for topic in (orders, self.payroll):
            backups.commit(west, local, topic, {0: 0})
        self.acl(east, "add", "later", "read", "--topic", orders)
        self.wait(lambda: self.may(west, "later", "read", "--topic", orders), "a round has begun")
        self.acl(east, "remove", "later", "read", "--topic", orders)
        self.wait(lambda: not self.may(west, "later", "read", "--topic", orders), "a round has seen the local group")
        self.assertFalse(self.may(west, "app", "read", "--group", local))
        self.acl(west, "add", "app", "read", "--topic", orders, "--deny")
        back = self.reverse()
        self.assertRegex(back.refusal("promote", QUICK), f"lacks these DENY rules.*-app READ on TOPIC {orders}")
        self.acl(east, "add", "app", "read", "--topic", orders, "--deny")
        back("promote", QUICK)


if __name__ == "__main__":
    results.main()
