"""The console's changes, charts and views of moves and rights in a browser: by keyboard, in both themes, with markup in names, and as
a visitor who lacks the right."""

import json
import math
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from browser import CHANGES, ENTER, ESCAPE, MARKUP, SECONDS, TAB
from cluster import BINARY, LONG_FORM, repeats
from process import Process, wait_for
from secured import ROOT_USER
from visitors import REFUSAL, VisitorTest

CHARTED = "charted"


class Visitors(VisitorTest):
    USERS = (*VisitorTest.USERS, "bob")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The brokers sample this while the other cases run.
        cls.cluster.command("topic", "create", CHARTED, "-p", "3")
        for partition in "012":
            cls.cluster.command("topic", "produce", CHARTED, "--partition", partition, stdin="record\n" * 100)
        cls.cluster.command("topic", "consume", CHARTED)
        cls.cluster.command("group", "reset-offsets", CHARTED, "--topic", CHARTED, "--to-offset", "60")

    def audited(self, user, name):
        return re.findall(rf'event=change principal="User:{user}" address="127.0.0.1" api="console" change="(\S+)" \w+="{name}.*"done"',
                          self.cluster.log(0))

    def test_a_topic_from_creation_to_undeletion(self):
        self.open("topics")
        self.fill("Create topic", MARKUP, ENTER)
        self.expect_text("INVALID_TOPIC", REFUSAL)
        self.press(ESCAPE)
        self.expect_text("Create topic", "button:focus")
        self.expect_no_dialog()
        self.fill("Create topic", "life", TAB, "2", TAB, TAB, "retention.ms = 7200000", TAB)
        self.submit("life was created")
        self.fill("Add partitions", "3")
        self.submit("life has 3 partitions")
        self.expect_rows(["0"] * 3, "Partitions", "End offset")
        self.use("Records")
        self.fill("Write record", "abc", TAB, MARKUP, TAB, "trace = a=b", TAB)
        self.submit("offset 0 in partition 0")  # murmur2 of "abc" is 479470107
        self.expect_rows([("abc", MARKUP)], "Records", "Key", "Value")
        (header,) = self.view("record", topic="life", partition=0, at=0)["headers"]
        self.assertEqual(("trace", "a=b"), (header["key"]["text"], header["value"]["text"]))
        for partition in range(3):  # one for each leader
            self.view("write-record", topic="life", partition=partition, key="k", tombstone=1, confirm="life")
        self.assertNotIn("value", self.view("record", topic="life", partition=2, at=0))
        self.use("Configs")
        self.fill("Edit", "1")
        self.expect_text("deleted permanently", "dialog")
        self.press("d")
        self.expect_text("From 2 h to 1 d", "dialog")
        self.submit("retention.ms is now 1d")
        self.until(lambda: self.rows("Configs", "Name", "In units")[0] == ("retention.ms", "1 d"), "what was set comes first")
        self.open("partitions", topic="life")
        self.fill("Delete topic", "li", ENTER)
        self.expect_text("to confirm, repeat the name", REFUSAL)
        self.press("fe")
        self.submit("It can be restored until")
        self.open("deleted", filter="life")
        self.expect_rows([("life", "3")], "Deleted topics", "Topic", "Partitions")
        self.fill("Undelete")
        self.submit("life was restored")
        self.open("topics", filter="life")
        self.expect_rows([("life", "4", "delete")], "Topics", "Topic", "Records", "Policy")
        self.expect_readable("topics")
        self.open("configs", topic="life", set=1)
        self.fill("Edit", TAB, " ", TAB, "life", ENTER)
        self.expect_text("No config matches")
        made = ["create-topic", "add-partitions", *["write-record"] * 4, "alter-topic", "delete-topic", "undelete-topic", "alter-topic"]
        self.until(lambda: self.audited(ROOT_USER, "life") == made, "each change has its audit line")

    def test_a_reset_commits_what_the_preview_showed(self):
        topic = self.create("reset")
        self.cluster.command("topic", "produce", topic, stdin="record\n" * 10)
        self.cluster.command("group", "reset-offsets", MARKUP, "--topic", topic, "--to-offset", "4")
        self.open("consumers", topic=topic)
        self.expect_rows([(MARKUP, "6")], "Groups", "Group", "Lag")
        self.expect_readable("consumers")
        self.use(MARKUP)
        self.fill("Reset offsets", ENTER)
        self.expect_text("skip 0 records and read 4 again", "dialog")
        self.expect_text("read 4 again", "section:focus")
        self.press(ENTER)
        self.element("[name=partition]").send_keys(ENTER)  # neither Enter commits
        self.press(TAB, "the e")
        self.expect_rows([], "Preview", "New")
        self.use("Preview")
        self.expect_rows([("4", "10")], "Preview", "Committed", "New")
        self.assertEqual("6", self.view("group", group=MARKUP)["lag"])
        self.cluster.command("topic", "produce", topic, stdin="after the preview\n")
        self.tab_to("Reset")
        self.submit("reset in 1 of 1 partition")
        self.expect_rows([("10", "1")], "Lag", "Committed offset", "Lag")
        self.until(lambda: self.audited(ROOT_USER, "<img") == ["reset-offsets"], "the audit line")
        for start, at, offset in (("offset", 99, "11"), ("time", 1, "0"), ("time", 2**62, "11")):
            self.assertEqual(offset, self.view("preview-reset", group=MARKUP, at=at, **{"from": start})["offsets"][0]["to"])

    def test_a_reset_of_a_share_group(self):
        topic = self.create("shared")
        self.cluster.command("topic", "produce", topic, stdin="record\n" * 10)
        self.cluster.command("group", "reset-offsets", topic, "--share", "--topic", topic, "--to-offset", "4")
        self.open("group", group=topic)
        self.fill("Reset offsets", ENTER)
        self.expect_rows([("4", "0")], "Preview", "Start offset", "New")
        self.tab_to("Reset")
        self.submit("reset in 1 of 1 partition")
        self.expect_rows([("0", "10")], "Lag", "Start offset", "Lag")

    def test_a_visitor_who_lacks_the_right(self):
        topic, gone = self.create("seen"), self.create("seen")
        self.cluster.command("topic", "delete", gone)
        for group in ("seen", "unseen"):
            self.cluster.command("group", "reset-offsets", group, "--topic", topic, "--to-earliest")
        for right in (("describe", "topic"), ("describe_configs", "topic"), ("describe", "group")):
            self.cluster.allow("User:alice", *right, "seen", prefixed=True)
        self.log_in("alice")
        for view, opener, keys in (("topics", "Create topic", ["new"]), ("partitions", "Add partitions", ["2"]),
                                   ("partitions", "Delete topic", [topic]), ("records", "Write record", []),
                                   ("configs", "Edit", ["compact", TAB, topic]), ("deleted", "Undelete", []),
                                   ("group", "Reset offsets", [])):
            self.open(view, topic=topic, group="seen")
            self.click(opener)
            self.press(*keys, ENTER)
            if view == "group":
                self.click("Reset")
            self.expect_text("AUTHORIZATION_FAILED", REFUSAL)
            if LONG_FORM:
                self.expect_readable(f"refused-{view}")
            self.press(ESCAPE)
            self.expect_no_dialog()
        self.assertEqual([], self.audited("alice", ""))
        self.assertEqual(["seen"], [each["group"] for each in self.view("groups", topic=topic)["groups"]])
        self.view("traffic", topic=topic)
        self.view("lag", group="seen")
        self.assertEqual(403, self.ask("lag", {"group": "unseen"}, self.login)[0])
        self.cluster.allow("User:alice", "describe", "group", CHARTED)
        self.assertEqual(403, self.ask("lag", {"group": CHARTED}, self.login)[0], "it lacks the group's topic")
        for route, form in (("users", {}), ("acls", {}), ("moves", {}), ("traffic", {"broker": 2}),
                            ("traffic", {"topic": CHARTED}), ("groups", {"topic": CHARTED})):
            self.assertIn("kronika acl add", self.ask(route, form, self.login)[1])
        self.open("balance")
        self.expect_text("you lack the DESCRIBE permission", "[role=alert]")
        self.assertEqual(403, self.ask("balance", {}, self.login)[0])
        self.cluster.allow("User:alice", "write", "topic", topic)
        self.assertEqual("0", self.view("write-record", topic=topic, text="allowed")["offset"])

    def test_another_sites_page_changes_nothing(self):
        self.browser.get(f"http://127.0.0.1:{self.admin_port + 1}/livez")  # another origin, without a CSP
        self.browser.execute_async_script("""
            const post = (more) => fetch(arguments[0], {method: "POST", body: "topic=forged", credentials: "include", ...more});
            Promise.allSettled([post({mode: "no-cors"}), post({headers: {"X-Kronika-Console": "1"}})]).then(() => arguments[1]());
        """, f"{self.origin}/console/api/create-topic")
        self.assertIn("CORS", str(self.browser.get_log("browser")))
        self.log_in(ROOT_USER)
        self.browser.get_log("performance")  # tearDown allows only one origin
        for header in ({"Origin": "http://other.test"}, {"Sec-Fetch-Site": "same-site"}, {"Host": "rebound.test"}):
            self.assertEqual({403}, {self.ask(route, {"topic": "forged"}, self.login | header)[0] for route in CHANGES}, header)
        self.open("topics", filter="forged")
        self.expect_text("No topic matches")

    def test_bad_changes_are_named(self):
        self.open("topics")
        topic_id = self.view("configs", topic=CHARTED)["id"]
        topic, group = {"topic": CHARTED, "id": topic_id}, {"group": CHARTED, "confirm": CHARTED, "name": CHARTED}
        for route, form, status, words in (
                ("create-topic", topic, 409, "ALREADY_EXISTS"),
                ("create-topic", {"topic": "new", "replicas": 65537}, 400, "'replicas'"),
                ("alter-topic", topic | {"name": "retention.ms", "value": 1}, 400, "to confirm"),
                ("alter-topic", topic | {"confirm": CHARTED, "name": "retention.ms", "value": "soon"}, 400, "INVALID_CONFIG"),
                ("alter-topic", topic | {"confirm": CHARTED, "name": "n" * 70_000, "value": "v" * 70_000}, 400, "INVALID"),
                ("add-partitions", topic | {"confirm": CHARTED, "partitions": 1}, 400, "INVALID_PARTITIONS"),
                ("delete-topic", dict.fromkeys(("topic", "confirm"), "__consumer_offsets"), 400, "internal"),
                ("delete-topic", topic | {"confirm": CHARTED, "id": "earlier"}, 404, "was deleted"),
                ("create-topic", {"topic": "__consumer_offsets"}, 400, "internal"),
                ("create-topic", {"topic": "__transaction_state"}, 400, "internal"),
                ("undelete-topic", topic | {"id": "x"}, 404, "not among the deleted"),
                ("write-record", {"topic": "absent"}, 404, "no such topic"),
                ("write-record", topic | {"partition": 3}, 404, "0 to 2"),
                ("write-record", topic | {"tombstone": 1}, 400, "to confirm"),
                ("empty-topic", topic, 400, "to confirm"),
                ("empty-topic", topic | {"confirm": CHARTED, "id": "earlier"}, 404, "was deleted"),
                ("delete-group", {"group": CHARTED}, 400, "to confirm"),
                ("resend-record", topic | {"name": "?"}, 400, "Base64"),
                ("preview-reset", group | {"from": "offset"}, 400, "'from'"),
                ("reset-offsets", group | {"value": f"{topic_id}:0.-1"}, 400, "'value'"),
                ("reset-offsets", group | {"value": "earlier:0.1"}, 404, "was deleted"),
                ("preview-reset", {"group": "new", "from": "oldest"}, 404, "specify a topic"),
                ("reset-offsets", group | {"value": "0.1", "confirm": ""}, 400, "to confirm")):
            with self.subTest(route=route, words=words):
                answer = self.ask(route, form, self.login)
                self.assertIn(words, answer[1])
                self.assertEqual(status, answer[0])

    @repeats("that check in `kronika group reset-offsets`")
    def test_a_group_with_members_is_not_reset(self):
        topic = self.create("read")
        with Process([BINARY, "topic", "consume", topic, "--group", topic, "--follow", "-b", self.cluster.addresses("SSL"),
                      "--command-config", self.cluster.properties("SSL")], self.folder / "consumer.log"):
            self.open("group", group=topic)
            self.expect_text("Stable")
            self.fill("Reset offsets", topic, ENTER)
            self.expect_text("must stop first", REFUSAL)
            form = {"group": topic, "confirm": topic, "name": topic, "value": self.view("configs", topic=topic)["id"] + ":0.0"}
            self.assertIn("must stop first", self.ask("reset-offsets", form, self.login)[1])

    @repeats("the route in test_catch_up.py")
    def test_moves(self):
        topic = self.create("moved", 1, "-r", "1")
        self.cluster.command("partition", "move", topic, "--to", "1", "--wait")
        # More than the journal holds, so that the copy comes from segments.
        self.cluster.command("topic", "produce", topic, stdin=("x" * 2**16 + "\n") * 1536, seconds=300)
        self.cluster.command("config", "set", "leader.replication.throttled.rate=10000", "replica.catch.up.bytes.per.second=10000")
        self.cluster.command("partition", "move", topic, "--to", "2")
        self.open("cluster")
        self.use("Moves")
        self.expect_rows([(topic, "2", "1")], "Moves", "Topic", "Adding", "Removing")
        self.expect_text(" of 96.")
        self.expect_rows([("Broker 2", "1")], "Catching up", "Broker", "Partitions")
        self.assertLess(self.element("meter").get_property("value"), 1)
        self.expect_readable("moves")
        self.use("Balance")
        self.until(lambda: (topic, "1", "2", "operator", "moving") in self.rows("Plan", "Topic", "From", "To", "Reason", "State"), topic)
        self.expect_readable("balance-moving")
        self.use("Moves")
        self.cluster.command("partition", "move", topic, "--cancel")
        self.browser.refresh()
        self.expect_text("No partition is moving")

    def change(self, route, **pairs):
        return self.ask(route, [part for name, value in pairs.items() for part in (("name", name), ("value", value))], self.login)

    def test_decode_resend_sort_and_empty(self):
        for topic, policy in (("sorted-a", "compact"), ("sorted-b", "delete")):
            self.cluster.command("topic", "create", topic, "-p", "1", "-c", f"cleanup.policy={policy}")
        line = '{"key_base64":"/////g==","value":"again","headers":[{"key":"a","value":null},{"key":"b","value":""}]}'
        self.cluster.command("topic", "produce", topic, "--input-format", "json", stdin=line)
        self.open("records", topic=topic, keys="Integer")
        self.expect_rows(["-2"], "Records", "Key")
        self.use("again")
        self.use("Resend")
        self.expect_text("as User:", "dialog.change")
        self.submit("offset 1 in partition 0")
        first, copy = (self.view("record", topic=topic, partition=0, at=at) | {"offset": 0, "timestamp": 0} for at in (0, 1))
        self.assertEqual(first, copy)
        self.open("topics", filter="sorted-", sort="records")
        self.expect_rows(["sorted-b", "sorted-a"], "Topics", "Topic")
        self.open("partitions", topic=topic)
        self.fill("Empty topic", topic)
        self.submit("was emptied")
        self.expect_rows([("2", "2")], "Partitions", "Start offset", "End offset")
        compacted = {"topic": "sorted-a", "confirm": "sorted-a", "id": self.view("configs", topic="sorted-a")["id"]}
        self.assertIn("cleanup.policy", self.ask("empty-topic", compacted, self.login)[1])

    def test_groups_by_lag_their_configs_and_deletion(self):
        self.cluster.command("group", "reset-offsets", "lagging-a", "--topic", CHARTED, "--to-latest")
        self.cluster.command("group", "reset-offsets", "lagging-b", "--share", "--topic", CHARTED, "--to-earliest")
        self.cluster.command("group", "config", "lagging-b", "errors.deadletterqueue.topic.name=dlq.lagging")
        self.open("groups", filter="lagging-", sort="lag")
        self.expect_rows(["lagging-b", "lagging-a"], "Groups", "Group")
        self.open("group-configs", group="lagging-b")
        self.expect_text("dlq.lagging")
        self.use("Lag")
        self.expect_text("Dead letters in dlq.lagging")
        self.fill("Delete group", "lagging-b")
        self.submit("lagging-b was deleted")
        self.assertEqual(["lagging-a"], [each["group"] for each in self.view("groups", filter="lagging-")["groups"]])

    def test_a_replay_takes_what_the_preview_showed_and_shares_its_position_with_the_command(self):
        def add_letters(offsets, source=None, value="copy"):
            about = {"group": topic, "topic": source or topic, "partition": "0"}
            lines = [{"value": value, "headers": [{"key": f"__dlq.errors.{key}", "value": text}
                                                  for key, text in (about | {"offset": str(offset)}).items()]} for offset in offsets]
            self.cluster.command("topic", "produce", letters, "--input-format", "json", stdin="\n".join(map(json.dumps, lines)))

        topic, letters = self.create("jobs"), self.create("dlq.jobs")
        self.cluster.command("topic", "produce", topic, stdin="original\n")
        self.cluster.command("group", "reset-offsets", topic, "--share", "--topic", topic, "--to-earliest")
        self.cluster.command("group", "config", topic, f"errors.deadletterqueue.topic.name={letters}")
        add_letters([0, 999], value=None)
        add_letters(range(1, 250), value="copy" * 100)
        add_letters([0], source=MARKUP)
        self.open("group", group=topic)
        self.fill("Replay dead letters", TAB, "x", ENTER)
        self.expect_text("neither an offset nor a range", REFUSAL)
        self.press("\ue003", ENTER)  # Backspace
        self.expect_rows([(topic, "0-999", "250", "1")], "Preview", "Topic", "Offsets", "Records", "Missing")
        self.expect_text(f"Dead letters of {MARKUP} are skipped", "dialog")
        self.expect_readable("replay")
        add_letters([250])
        self.tab_to("Replay")
        self.submit("Replayed 250 records.")
        self.assertEqual(["original"] * 2 + ["copy" * 100] * 249, self.cluster.command("topic", "consume", topic).stdout.split())
        self.until(lambda: "replay" in self.audited(ROOT_USER, letters), "the audit line")
        self.assertIn("would replay 1 record;", self.cluster.command("group", "replay", topic, "--dry-run").stderr)

        plan = self.view("preview-replay", group=topic, name="again", value="on")
        form = {"group": topic, "confirm": topic, "topic": letters, "id": plan["id"], "ranges": plan["ranges"]}
        part = self.view("preview-replay", **form | {"ranges": "0.10.20"}, name="again", value="on")
        self.assertEqual(["10"], [each["records"] for each in part["sources"]])
        self.assertEqual(404, self.ask("replay", form | {"id": "earlier"}, self.login)[0])
        for resource in (("describe", "group", topic), ("read", "group", f"{topic}.replay"), ("read", "topic", letters),
                         ("describe", "topic", topic), ("describe_configs", "topic", topic)):
            self.cluster.allow("User:bob", *resource)
        self.log_in("bob")
        self.assertEqual(403, self.ask("replay", form, self.login)[0])
        self.cluster.allow("User:bob", "write", "topic", topic)
        self.assertEqual(["1"], [each["records"] for each in self.view("replay", **form)["sources"]])

    def test_acls_and_quotas_are_edited(self):
        self.open("acls", filter="carol")
        self.fill("Add ACL", "User:carol", TAB, TAB, "news")
        self.submit("The ACL was added")
        self.expect_rows([("ALLOW", "READ", "news")], "ACLs", "Permission", "Operation", "Name")
        self.fill("Remove")
        self.submit("The ACL was removed")
        self.expect_text("No ACL was found")
        self.open("user-groups")
        self.fill("Add member", "editors", TAB, "User:carol")
        self.submit("The member was added")
        self.expect_rows([("editors", "User:carol")], "Members of user groups", "Group", "Member")
        self.fill("Remove")
        self.submit("The member was removed")
        self.expect_text("No member was found")
        self.open("quotas")
        self.fill("Set quota", "carol", TAB, "<default>", TAB, TAB, TAB, "2MiB")
        self.submit("The quota was set")
        self.expect_rows([("user=carol,client-id=<default>", "2.0 MiB/s")], "Quotas", "Entity", "Limit per broker")
        self.fill("Edit", "\ue003")  # Backspace
        self.submit("The quota was removed")
        self.expect_text("No quota was found")

    def test_what_can_match_nobody_is_refused(self):
        self.open("acls")
        acl = {"principal": "User:carol", "type": "TOPIC", "name": "hr", "pattern": "LITERAL", "operation": "READ", "permission": "DENY"}
        quota = {"quota": "producer_byte_rate", "value": "1000"}
        for route, pairs, cause in (
                ("add-acl", acl | {"name": "shop.*", "pattern": "PREFIXED"}, "wildcard"), ("add-acl", acl | {"name": "hr.*"}, "wildcard"),
                ("add-acl", acl | {"name": "*", "pattern": "PREFIXED"}, "wildcard"), ("add-acl", acl | {"name": "hr "}, "blank"),
                ("add-acl", acl | {"principal": "User:carol "}, "blank"), ("add-acl", acl | {"principal": "Group:shpo"}, "no members"),
                ("add-acl", {"type": "USER_GROUP", "name": "Group:payments", "principal": "User:carol"}, "without 'Group:'"),
                ("set-quota", quota | {"user": "shop "}, "blank"), ("set-quota", quota | {"user": "Group:payments"}, "no quotas")):
            status, text = self.change(route, **pairs)
            self.assertEqual((400, True), (status, cause in text), (pairs, text))

    def test_a_topic_policy_is_set_changed_and_removed(self):
        self.open("broker", broker=1, filter="topic.policy")
        self.fill("Set topic policy", "shop", TAB, "prefix shop.; partitions 1..2")
        self.submit("The policy was set")
        self.expect_rows([("kronika.topic.policy.shop", "prefix shop.; partitions 1..2")], "Configs", "Name", "Value")
        self.screenshot("policy")
        self.assertEqual(400, self.change("set-policy", shop="partitions many")[0])
        self.fill("Edit", "prefix shop.; partitions 1..3")
        self.submit("The policy was set")
        self.expect_rows([("kronika.topic.policy.shop", "prefix shop.; partitions 1..3")], "Configs", "Name", "Value")
        self.fill("Edit", "\ue003")  # Backspace
        self.submit("The policy was removed")
        self.expect_text("No config matches")

    def test_nobody_grants_themselves_rights_or_locks_themselves_out(self):
        self.open("topics")
        self.log_in("bob")
        acl = {"principal": "User:bob", "type": "CLUSTER", "name": "kafka-cluster", "pattern": "LITERAL", "operation": "ALTER"}
        self.assertEqual(403, self.change("add-acl", **acl | {"type": "TOPIC"}, permission="ALLOW")[0])
        self.assertEqual(403, self.change("set-quota", user="bob", quota="producer_byte_rate")[0])
        self.assertEqual(403, self.change("set-policy", shop="partitions 1")[0])
        self.assertEqual(403, self.ask("delete-group", {"group": CHARTED, "confirm": CHARTED}, self.login)[0])
        self.cluster.allow("User:bob", "alter", "cluster", "kafka-cluster")
        self.assertIn("lock you out", self.change("add-acl", **acl, permission="DENY")[1])
        self.assertIn("lock you out", self.change("remove-acl", **acl, permission="ALLOW")[1])
        self.assertIn("valid permission", self.change("remove-acl", **acl, permission="ANY")[1])

    def test_users_and_acls(self):
        self.cluster.allow(f"User:{MARKUP}", "read", "group", MARKUP, deny=True)
        self.open("topics")
        self.press("5")
        self.until(lambda: {MARKUP, "alice"} < set(self.rows("Users", "User")), "the users")
        self.expect_readable("users")
        self.use(MARKUP)
        self.expect_rows([(f"User:{MARKUP}", "DENY", "READ", MARKUP)], "ACLs", "Principal", "Permission", "Operation", "Name")
        self.expect_text("Authorization is enforced")
        self.expect_readable("acls")

    def test_what_the_charts_show(self):
        def rates(line, **broker):
            return sum(filter(None, self.view("traffic", topic=CHARTED, **broker)[line]))

        def adds_up(line):
            parts = sum(rates(line, broker=broker) for broker in (1, 2, 3))
            return parts > 0 and math.isclose(parts, rates(line), rel_tol=0.02)

        self.open("group", group=CHARTED)
        self.expect_text("120", "[aria-label='Lag in records'] b")
        self.expect_readable("lag")
        for line in ("records_in", "records_out"):
            # How high a rate is depends on when its sample was taken; unit/web/history_test.cc has that.
            wait_for(lambda line=line: adds_up(line), SECONDS, f"{line} is the sum over the brokers", 0.5)
        for view, form, chart in (("traffic", {"topic": CHARTED}, "Bytes per second"), ("broker-traffic", {"broker": 3}, "Produce latency"),
                                  ("cluster", {}, "Produce latency")):
            self.open(view, **form)
            self.until(lambda chart=chart: re.search(r"peak [0.]*[1-9]", self.text(f"[aria-label='{chart}']")), chart)
            self.expect_readable(view)
        self.element("figure canvas")
        self.tab_to("Mirrors")
        self.press(TAB, "\ue012", "\ue012")  # the left arrow
        self.until(lambda: self.text("figure:focus time") not in ("", self.text("figure + figure time")), "an earlier sample is shown")

    @repeats("the lag in time as a unit test")
    def test_when_a_group_stands_still_its_lag_in_time_grows(self):
        self.open("group", group=CHARTED)
        self.until(lambda: (self.view("lag", group=CHARTED)["seconds"][-1] or 0) >= 20, "the oldest record has waited")
        self.until(lambda: re.match("[1-9]", self.text("[aria-label='Lag in time'] b")), "the chart says so")


if __name__ == "__main__":
    results.main()
