"""The long form's tour of the console: each view by keyboard, in both themes, and without the right; the rarer changes; and dialogs
whose topic, address or answer has gone."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from browser import ENTER, ESCAPE, MARKUP, SECONDS, TAB
from cluster import BINARY, repeats
from process import Process, wait_for
from schemas import APIS
from secured import ROOT_USER
from visitors import REFUSAL, VisitorTest

TOPIC, GONE, FREE_TEXT = "toured", "toured-gone", "leader.replication.throttled.replicas"
DENIED, NO_GROUP = "kronika acl add", "no such consumer group that you may describe"
# A section's key, the controls from there, where to look, what the super user sees there, and what a visitor without rights sees.
VIEWS = (
    ("1", [], "[aria-label=Brokers]", "serving", "DESCRIBE"),
    ("1", ["Balance"], "main", "Preferred leaders", "DESCRIBE"),
    ("1", ["Moves"], "main", "No partition is moving", DENIED),
    ("1", ["Mirrors"], "main", "There are no mirror links", "DESCRIBE"),
    ("1", ["Broker 1"], "[aria-label=Configs]", "node.id", DENIED),
    ("1", ["Broker 1", "Traffic"], ".charts", "Produce latency", DENIED),
    ("2", [], "[aria-label=Topics]", TOPIC, "There are no topics"),
    ("2", ["Deleted"], "[aria-label='Deleted topics']", GONE, "No deleted topic"),
    ("2", [TOPIC], "[aria-label=Partitions]", "healthy", DENIED),
    ("2", [TOPIC, "Records"], "[aria-label=Records]", MARKUP, DENIED),
    ("2", [TOPIC, "Records", MARKUP], "dialog [aria-label=Value]", MARKUP, DENIED),
    ("2", [TOPIC, "Traffic"], ".charts", "Bytes per second", DENIED),
    ("2", [TOPIC, "Consumers"], "[aria-label=Groups]", MARKUP, DENIED),
    ("2", [TOPIC, "Configs"], "[aria-label=Configs]", "retention.ms", DENIED),
    ("3", [], "[aria-label=Groups]", MARKUP, "No consumer group"),
    ("3", [MARKUP], ".charts", "Lag in records", NO_GROUP),
    ("3", [MARKUP, "Members"], "[aria-label=Members]", f"{TOPIC}-0", NO_GROUP),
    ("4", [], "[aria-label=Transactions]", MARKUP, "No open transaction"),
    ("5", [], "[aria-label=Users]", MARKUP, DENIED),
    ("5", ["ACLs"], "[aria-label=ACLs]", MARKUP, DENIED),
)


@repeats("each view once, in test_console.py and test_console_changes.py")
class Views(VisitorTest):
    BROKERS = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for topic in (TOPIC, GONE):
            cls.cluster.command("topic", "create", topic, "-p", "1")
        cls.cluster.command("topic", "delete", GONE)
        cls.cluster.command("topic", "produce", TOPIC, stdin=MARKUP + "\n")
        for group in (MARKUP, "idle"):
            cls.cluster.command("group", "reset-offsets", group, "--topic", TOPIC, "--to-earliest")
        cls.cluster.allow(f"User:{MARKUP}", "describe", "group", "idle")

    def begin_transaction(self):
        def accepted(api, **request):
            answer = APIS[api].ask(connection, version=3, **request)
            return answer["error_code"] == 0 and answer

        with self.cluster.as_root() as connection:
            wait_for(lambda: accepted("FindCoordinator", key=MARKUP, key_type=1), SECONDS, "a coordinator")
            producer = wait_for(lambda: accepted("InitProducerId", transactional_id=MARKUP, transaction_timeout_ms=900_000),
                                SECONDS, "a producer id")
            wait_for(lambda: accepted("AddOffsetsToTxn", transactional_id=MARKUP, group_id="idle", producer_id=producer["producer_id"],
                                      producer_epoch=producer["producer_epoch"]), SECONDS, "an open transaction")

    def test_each_view_with_and_without_the_right(self):
        self.begin_transaction()
        self.enterContext(Process([BINARY, "topic", "consume", TOPIC, "--group", MARKUP, "--follow", "-b", self.cluster.addresses("SSL"),
                                   "--command-config", self.cluster.properties("SSL")], self.folder / "consumer.log"))
        for number, (key, controls, place, shown, refusal) in enumerate(VIEWS):
            with self.subTest(key=key, controls=controls):
                self.log_in(ROOT_USER)
                self.open("nowhere")
                self.expect_text("Not found", "h1:focus")
                self.press(key)
                for control in controls:
                    self.use(control)
                self.expect_text(shown, place)
                self.expect_readable(f"tour-{number}")
                address = self.browser.current_url
                self.log_in("alice")
                self.browser.get(address)
                self.expect_text(refusal)
                self.assertNotIn(shown, self.text(place))
                self.expect_readable(f"tour-{number}-denied")

    def test_a_visitor_who_may_only_describe(self):
        self.log_in(MARKUP)
        self.open("group", group="idle")
        self.expect_text(DENIED, "[role=alert]")  # in the place of the lag's charts
        self.expect_text("No partition was found")
        self.fill("Reset offsets", TOPIC, ENTER)
        self.expect_text(DENIED, REFUSAL)
        self.expect_readable("preview-denied")
        self.cluster.allow(f"User:{MARKUP}", "describe", "topic", TOPIC)
        self.open("topics")
        self.expect_rows([(TOPIC, "–", "–")], "Topics", "Topic", "Size", "Policy")
        for view, refusal in (("records", "you lack the READ permission"), ("configs", DENIED)):
            self.log_in(MARKUP)
            self.open(view, topic=TOPIC)
            self.expect_text(refusal)
            self.assertEqual("", self.text("table"))

    def test_internal_and_absent_topics_offer_no_change(self):
        for view, topic, shown in (("partitions", "__consumer_offsets", "End offset"), ("configs", "__consumer_offsets", "retention.ms"),
                                   ("partitions", "absent", "no such topic")):
            self.open(view, topic=topic)
            self.expect_text(shown)
            self.assertEqual([], list(filter(self.offers, ("Delete topic", "Add partitions", "Edit"))))


@repeats("each change once, in test_console_changes.py")
class Changes(VisitorTest):
    BROKERS = 1

    def set_for_all(self, name, value):
        self.cluster.command("config", "set", f"{name}={value}")
        self.until(lambda: (name, value) in [(each["name"], each["value"]) for each in self.view("configs", broker=1)["configs"]], name)

    def expect_refusal(self, words):
        self.expect_text(words, REFUSAL)
        self.expect_readable("refusal")
        self.press(ESCAPE)
        self.expect_no_dialog()

    def test_a_tombstone_with_markup_in_key_and_header(self):
        topic = self.create("tombstone")
        self.open("records", topic=topic)
        self.fill("Write record", MARKUP, TAB, TAB, f"<img>={MARKUP}", TAB, TAB, TAB, " ", TAB, topic)
        self.submit("offset 0 in partition 0")
        self.expect_rows([(MARKUP, "null")], "Records", "Key", "Value")
        self.use("null")
        self.expect_rows([("<img>", MARKUP)], "Headers", "Name", "Value")
        self.expect_readable("tombstone")

    def test_each_target_of_a_reset(self):
        topic = self.create("reset", 2)
        for partition in "01":
            self.cluster.command("topic", "produce", topic, "--partition", partition, stdin="record\n" * 10)
        self.cluster.command("group", "reset-offsets", topic, "--topic", topic, "--to-earliest")
        self.open("group", group=topic)
        for keys, time, committed in (([TAB, TAB, "an", TAB, "7"], None, ["7", "7"]),
                                      ([topic, TAB, "1", TAB, "an", TAB, "3"], None, ["7", "3"]),
                                      ([TAB, TAB, "a"], "2001-01-01T00:00:01", ["0", "0"]),
                                      ([TAB, TAB, "a"], "2201-01-01T00:00:01", ["10", "10"])):
            self.fill("Reset offsets", *keys)
            if time:  # the keys for a date depend on the browser's language
                self.browser.execute_script("arguments[0].value = arguments[1]", self.element("[type=datetime-local]"), time)
            self.use("Preview")
            self.expect_text("The group will skip", "section:focus")
            self.tab_to("Reset")
            self.submit("Offsets were reset")
            self.expect_rows(committed, "Lag", "Committed offset")
        self.fill("Reset offsets", MARKUP, ENTER)
        self.expect_refusal(MARKUP)

    def test_undelete_under_another_name_and_delete_for_good(self):
        topic = self.create("undone")
        self.cluster.command("topic", "delete", topic)
        self.open("deleted", filter=topic)
        end = "\ue010"
        self.fill("Undelete", end, MARKUP, ENTER)
        self.expect_refusal("INVALID_TOPIC")
        self.fill("Undelete", end, "-again")
        self.submit(f"{topic}-again was restored")
        self.set_for_all("delete.topic.grace.ms", "0")
        self.addCleanup(self.set_for_all, "delete.topic.grace.ms", "3600000")
        self.fill("Delete topic", f"{topic}-again")
        self.submit("deleted permanently")
        self.assertEqual([], self.view("deleted", filter=topic)["topics"])

    def test_markup_in_a_config(self):
        topic = self.create("markup")
        self.open("configs", topic=topic, filter=FREE_TEXT)
        self.fill("Edit", MARKUP)
        self.submit(f"is now {MARKUP}")
        self.expect_rows([MARKUP], "Configs", "Value")
        self.expect_readable("config-markup")

    def test_the_default_is_shown_before_it_returns(self):
        self.set_for_all("log.retention.ms", "10800000")
        self.open("configs", topic=self.create("inherits", 1, "-c", "retention.ms=-1"), filter="retention.ms", set=1)
        self.fill("Edit", TAB, " ")
        self.expect_text("From no limit to 3 h", "dialog")

    def test_a_topic_that_was_created_again_is_spared(self):
        topic = self.create("again")
        self.cluster.command("group", "reset-offsets", topic, "--topic", topic, "--to-earliest")
        for view, opener, keys, action in (("group", "Reset offsets", [ENTER], "Reset"), ("partitions", "Delete topic", [topic], "Delete"),
                                           ("partitions", "Add partitions", ["2"], "Add"),
                                           ("configs", "Edit", ["compact", TAB, topic], "Save")):
            self.log_in(ROOT_USER)
            self.open(view, topic=topic, group=topic, filter="cleanup.policy")
            self.fill(opener, *keys)
            self.expect_text(action, "dialog .primary")
            self.cluster.command("topic", "delete", topic)
            self.cluster.command("topic", "create", topic, "-p", "1")
            self.use(action)
            self.expect_refusal("the topic that the page showed was deleted")

    def test_back_closes_a_dialog(self):
        self.open("groups")
        self.press("2")
        self.fill("Create topic")
        self.browser.back()
        self.expect_text("Consumer groups", "h1")
        self.expect_no_dialog()

    def test_a_lost_answer(self):
        self.open("topics")
        self.fill("Create topic", "unanswered")
        self.browser.execute_script("const real = fetch; window.fetch = (...request) => real(...request).then(() => Promise.reject())")
        self.press(ENTER)
        self.expect_refusal("may still have been applied")
        self.view("configs", topic="unanswered")


if __name__ == "__main__":
    results.main()
