"""ACLs for address ranges and user groups at real brokers: stored members, the groups of OAuth tokens, and `kronika acl explain`."""

import re
import sys
import urllib.error
import urllib.request
from base64 import b64encode
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import tokens
import wire
from cluster import BINARY
from process import run, wait_for
from schemas import APIS
from secured_commands import CommandTest

TOPIC_DENIED, TOKEN_DENIED = 29, 65


class UserGroups(CommandTest):
    BROKERS = 3
    USERS = ("alice", "bob", "carol", "erin")
    RIGHTS = "enforce"
    SETTINGS: ClassVar = {"oauth_groups_claim": "$.realm_access.roles"}

    @classmethod
    def before_start(cls):
        cls.issuer = tokens.Issuer(cls.folder)
        secret = cls.folder / "token-secret"
        secret.write_text("s" * 32)
        cls.cluster.settings |= cls.issuer.settings() | {"delegation_token_secret_file": secret}

    def token(self, *groups, **claims):
        return self.issuer.token("dana", **{"realm_access": {"roles": groups}} | claims)

    def with_token(self, token, broker=0):
        connection = self.enterContext(self.cluster.connect(broker))
        connection.log_in(None, token, "OAUTHBEARER")
        return connection

    def leader_of_new(self, topic):
        self.call(f"topic create {topic} -p 1")
        with self.cluster.as_root() as connection:
            return wait_for(lambda: max(connection.leader(topic)[1], 0), 30, "a leader") - 1

    @staticmethod
    def writes(connection, topic):
        return connection.produce(topic, wire.batch([b"x"]))[0] != TOPIC_DENIED

    def test_a_team_cannot_lift_a_protection_and_the_attempt_is_audited(self):
        self.call("topic create ledger -p 1 -c kronika.protected=true")
        self.call("acl add --user-group owners --topic ledger --operation all")
        self.call("user-group add owners erin")
        self.addCleanup(self.call, "user-group remove owners erin")
        self.assertIn("needs ALTER on the cluster", self.call("topic alter ledger -c kronika.protected=false", user="erin", code=1))
        line = 'event=denied principal="User:erin" .* api="IncrementalAlterConfigs" operation="ALTER" resource_type="CLUSTER"'
        wait_for(lambda: any(re.search(line, self.cluster.log(broker)) for broker in range(self.BROKERS)), 30, "the audit line")

    def test_a_user_who_may_only_create_topics_is_shown_no_denial(self):
        self.call("acl add --user carol --cluster --operation create")
        self.addCleanup(self.call, "acl remove --user carol --cluster --operation create --yes")
        self.assertEqual("topic unseen created\n", self.call("topic create unseen", user="carol"))
        self.assertIn("already exists", self.call("topic create unseen --if-not-exists", user="carol"))
        self.assertIn("unseen", self.call("topic list"))

    def test_a_change_of_members_applies_to_an_open_connection_and_any_deny_wins(self):
        alice = self.enterContext(self.cluster.connect(self.leader_of_new("pay"), user="alice"))
        self.call("acl add --user-group payments --topic pay --operation write")
        self.call("acl add --user-group interns --topic pay --operation write --deny")
        self.assertFalse(self.writes(alice, "pay"))
        self.call("user-group add payments alice bob")
        self.assertTrue(self.writes(alice, "pay"))
        self.assertEqual(["Group:payments"], [acl["principal"] for acl in self.json("acl list --user alice --topic pay")])
        self.call("user-group add interns alice")
        self.assertFalse(self.writes(alice, "pay"))
        explained = self.json("acl explain --user alice --topic pay --operation write")
        self.assertEqual(("denied", "interns", "stored", "deny"),
                         (explained["decision"], explained["group"], explained["membership"], explained["acl"]["permission"]))
        self.call("acl remove --user alice --yes", code=1)
        self.assertNotIn("User:alice", self.call("kafka-acls --list"))
        self.call("user-group remove interns alice")
        self.assertIn("is not a member", self.call("user-group remove interns alice", code=1))
        self.assertTrue(self.writes(alice, "pay"))
        self.assertEqual([{"group": "payments", "user": "bob"}], self.json("user-group list --user bob"))

    def test_a_range_admits_and_denies_by_the_source_address(self):
        leader = self.leader_of_new("near")
        self.call("acl add --user carol --topic near --operation write --host 127.1.2.3/16")
        self.call("kafka-acls --add --deny-principal User:carol --deny-host 127.1.9.0/24 --topic near --operation Write")
        self.assertEqual({"127.1.2.3/16", "127.1.9.0/24"}, {acl["host"] for acl in self.json("acl list --user carol --host 127.1.9.1")})
        for source, allowed in (("127.1.255.1", True), ("127.2.0.1", False), ("127.1.9.200", False)):
            with self.cluster.connect(leader, user="carol", source=source) as connection:
                wait_for(lambda c=connection, a=allowed: self.writes(c, "near") == a, 30, f"the answer for {source}")
            explained = self.json(f"acl explain --user carol --topic near --operation write --host {source}")
            self.assertEqual("allowed" if allowed else "denied", explained["decision"])
        self.assertIn("10.1.0.0/16", self.call("acl add --user carol --topic near --operation write --host 127.0.0.1/33", code=2))

    def test_the_groups_of_a_token_count_at_the_controller(self):
        self.call("acl add --user-group builders --topic built- --prefix --operation create")
        for broker in range(self.BROKERS):  # two of them forward the request
            for groups, error in ((["other"], TOPIC_DENIED), (["other", "builders"], 0)):
                topics = [{"name": f"built-{broker}", "num_partitions": 1, "replication_factor": 1}]
                created = APIS["CreateTopics"].ask(self.with_token(self.token(*groups), broker), topics=topics, timeout_ms=30_000)
                self.assertEqual(error, created["topics"][0]["error_code"])
        explained = self.json("acl explain --user dana --token-group builders --topic built-x --operation create")
        self.assertEqual(("allowed", "token"), (explained["decision"], explained["membership"]))

    def test_members_count_at_the_admin_port_and_in_the_console(self):
        def statuses():
            login = b64encode(f"erin:{self.cluster.password('erin')}".encode()).decode()
            for path, form in (("/v1/status", None), ("/console/api/user-groups", b"")):
                request = urllib.request.Request(f"http://127.0.0.1:{self.cluster.admin_port(0)}{path}", form,
                                                 headers={"Authorization": f"Basic {login}", "X-Kronika-Console": "1"})
                try:
                    with urllib.request.urlopen(request, timeout=30) as answer:
                        yield answer.status
                except urllib.error.HTTPError as error:
                    yield error.code

        self.call("acl add --user-group watchers --cluster --operation describe")
        self.assertEqual([403, 403], list(statuses()))
        self.call("user-group add watchers erin")
        self.assertEqual([200, 200], list(statuses()))

    def test_a_token_whose_groups_are_not_all_known_is_refused(self):
        self.with_token(self.token(*map(str, range(200))))
        self.with_token(self.token(realm_access=None))
        for token in (self.token(*map(str, range(201))), self.token("a", 7), self.token(""), self.token(realm_access="roles"),
                      self.token(realm_access=None, _claim_names={"realm_access.roles": "src1"})):
            self.assertRaises(wire.LoginFailed, self.with_token, token)

    def test_a_string_that_may_hold_several_groups_is_refused(self):
        self.assertRaises(wire.LoginFailed, self.with_token, self.token(realm_access={"roles": "staff,contractors"}))
        wait_for(lambda: re.search("event=login_failed .*set oauth_groups_delimiter", self.cluster.log(0)), 30, "the audit line")

    def test_the_audit_line_and_the_explanation_show_all_groups(self):
        self.call("user-group add readers frank")
        self.with_token(self.issuer.token("frank", realm_access={"roles": '["night", "day"]'}))
        line = 'event=login principal="User:frank" .* groups="Group:day,Group:night,Group:readers"'
        wait_for(lambda: re.search(line, self.cluster.log(0)), 30, "the audit line")
        explained = self.json("acl explain --user frank --token-group night --topic none --operation read")
        self.assertEqual([{"group": "night", "membership": "token"}, {"group": "readers", "membership": "stored"}], explained["groups"])

    def test_a_path_that_names_no_claim_is_refused_as_a_setting(self):
        for setting in ("oauth_groups_claim=resource_access.${client_id}.roles", "oauth_groups_claim=$..roles",
                        "oauth_groups_delimiter=comma"):
            checked = run([BINARY, "config", "check", self.file("node_id: 1\ndata_dir: /nonexistent\n"), "--set", setting], check=False)
            self.assertEqual(2, checked.returncode, setting)
            self.assertIn(setting.partition("=")[0], checked.stderr)

    def test_a_delegation_token_is_no_way_around_the_deny_of_a_group(self):
        self.call("acl add --user-group guests --topic secret --operation read --deny")
        for group, error in (("guests", TOKEN_DENIED), ("staff", 0)):
            self.assertEqual(error, APIS["CreateDelegationToken"].ask(self.with_token(self.token(group)))["error_code"])


if __name__ == "__main__":
    results.main()
