"""`kronika txn` and `verify transactions`; and what our consumers, `kronika group` and the console show of transactions and of
groups of the new protocol. Producers and members are frames of the test's own, so that they stand still where a case needs them."""

import json
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from browser import MARKUP, SECONDS, BrowserTest
from cluster import BINARY, ClusterTest
from process import Process, run, wait_for
from scenes import link
from schemas import APIS, ERRORS

TRANSACTIONAL = 0x10
SETTINGS = {"broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 1, "
                               "transaction.state.log.num.partitions: 1}"}


def kronika(test, *words, **how):
    return run([BINARY, *words, "-b", test.cluster.bootstrap], **how)


def connect(test, key, key_type):
    """To the one broker, once it coordinates the key."""
    connection = test.enterContext(wire.Connection(test.cluster.port(0)))
    accepted("FindCoordinator", connection, version=3, key=key, key_type=key_type)
    return connection


def accepted(api, connection, **request):
    def ask():
        answer = APIS[api].ask(connection, **request)
        return answer["error_code"] == 0 and answer
    return wait_for(ask, SECONDS, f"{api} is accepted")


class Producer:
    """Of the second version, with one batch a partition and transaction."""

    def __init__(self, test, topic, name="payer é"):
        self.topic, self.id = topic, test.topic(name)
        self.connection = connect(test, self.id, 1)
        answer = accepted("InitProducerId", self.connection, transactional_id=self.id, transaction_timeout_ms=600_000)
        self.producer, self.epoch = answer["producer_id"], answer["producer_epoch"]

    def send(self, value, partition=0):
        batch = wire.batch([value.encode()], time.time_ns() // 10**6, (self.producer, self.epoch, 0), attributes=TRANSACTIONAL)
        request = {"transactional_id": self.id, "acks": -1, "timeout_ms": 9000,
                   "topic_data": [{"name": self.topic, "partition_data": [{"index": partition, "records": batch}]}]}
        wait_for(lambda: APIS["Produce"].ask(self.connection, 12, **request)["responses"][0]["partition_responses"][0]["error_code"] == 0,
                 SECONDS, f"{value} is acknowledged")
        return self

    def end(self, commit):
        answer = APIS["EndTxn"].ask(self.connection, transactional_id=self.id, producer_id=self.producer, producer_epoch=self.epoch,
                                    committed=commit)
        self.epoch = answer["producer_epoch"]
        return answer["error_code"]


def mixed_topic(test):
    """Partition 0 has: kept, a marker, dropped, a marker, open, plain. Gives the topic and the producer of them all but the last."""
    topic = test.topic()
    kronika(test, "topic", "create", topic, "-p", "2")
    producer = Producer(test, topic)
    producer.send("kept").end(True)
    producer.send("dropped").end(False)
    producer.send("open")
    kronika(test, "topic", "produce", topic, "--partition", "0", stdin="plain\n")
    return topic, producer


def reconciling_group(test):
    """Member a has both partitions of the topic, and has not released the one that is meant for b. Group and topic have one name."""
    name = test.topic("shared")
    kronika(test, "topic", "create", name, "-p", "2")
    connection = connect(test, name, 0)

    def join(member, until):
        beat = accepted("ConsumerGroupHeartbeat", connection, group_id=name, member_id=member, rebalance_timeout_ms=600_000,
                        subscribed_topic_names=[name], topic_partitions=[], server_assignor="range")

        def all_have_it():
            beat.update(accepted("ConsumerGroupHeartbeat", connection, group_id=name, member_id=member, member_epoch=beat["member_epoch"]))
            members = APIS["ConsumerGroupDescribe"].ask(connection, group_ids=[name])["groups"][0]["members"]
            return all(each[until]["topic_partitions"] for each in members)
        wait_for(all_have_it, SECONDS, f"every member has its {until}")
    join("a", until="assignment")
    join("b", until="target_assignment")
    return name


class Commands(ClusterTest):
    BROKERS = 1
    SETTINGS: ClassVar = SETTINGS

    def json(self, *words):
        return json.loads(kronika(self, *words, "--format", "json").stdout)

    def consume(self, topic, *words):
        return kronika(self, "topic", "consume", topic, *words).stdout.split()

    def tool(self, name, *words):
        return [link(self.folder, name), "--bootstrap-server", self.cluster.bootstrap, *words]

    def assert_fails(self, code, text, *words):
        done = kronika(self, *words, check=False)
        self.assertEqual(code, done.returncode, done)
        self.assertIn(text, done.stdout + done.stderr)

    def test_list_and_describe(self):
        topic, producer = mixed_topic(self)
        idle = Producer(self, topic)
        for words, expected in (((), [producer, idle]), (("--topic", topic), [producer]), (("--state", "empty"), [idle]),
                                (("--older-than", "0s"), [producer]), (("--older-than", "1h"), [])):
            listed = self.json("txn", "list", producer.id, idle.id, *words)
            self.assertCountEqual([each.id for each in expected], [each["transactional_id"] for each in listed], words)
        told = self.json("txn", "describe", producer.id)
        self.assertEqual(("Ongoing", producer.producer, producer.epoch, [{"topic": topic, "partition": 0, "first_offset": 4}]),
                         (told["state"], told["producer_id"], told["producer_epoch"], told["partitions"]))

    def test_the_coordinators_topic_is_not_deleted(self):
        _, producer = mixed_topic(self)
        for words, text in ((("--now",), "could never complete"), (("--dry-run",), "lost a partition")):
            self.assertIn(text, kronika(self, "topic", "delete", "__transaction_state", *words, check=False).stderr)
        self.assertEqual("Ongoing", self.json("txn", "describe", producer.id)["state"])

    def test_a_mistyped_topic_is_no_empty_list(self):
        self.assertEqual(1, kronika(self, "txn", "list", "--topic", "no-such-topic", check=False).returncode)

    def test_an_abort_takes_the_whole_transaction_and_fences_its_producer(self):
        topic, producer = mixed_topic(self)
        self.assertFalse(self.json("txn", "abort", producer.id, "--dry-run")[0]["fenced"])
        producer.send("other half", 1)
        self.assertTrue(self.json("txn", "abort", producer.id)[0]["fenced"])
        self.assertEqual(ERRORS["PRODUCER_FENCED"], producer.end(True))
        self.assertEqual(["kept", "plain"], self.consume(topic, "--read-committed"))
        self.assertEqual([7, 2], [each["last_stable_offset"] for each in self.json("topic", "describe", topic)["partitions"]])

    def test_an_abort_leaves_a_committed_transaction_and_its_producer_alone(self):
        topic, producer = mixed_topic(self)
        producer.end(True)
        self.assert_fails(1, "nothing was done", "txn", "abort", producer.id)
        producer.send("next")
        self.assertEqual(["kept", "open", "plain"], self.consume(topic, "--read-committed"))

    def test_bad_input(self):
        self.assert_fails(1, "no such id", "txn", "abort", "nobody")
        self.assert_fails(1, "no such id", "txn", "describe", "nobody")
        self.assert_fails(2, "32767 bytes", "txn", "abort", "x" * 40_000)
        self.assert_fails(2, "not one of Empty, Ongoing", "txn", "list", "--state", "open")
        self.assert_fails(2, "--older-than", "txn", "list", "--older-than", "soon")
        self.assert_fails(2, "--partitions", "verify", "transactions", "--partitions", "0")
        self.assert_fails(1, "No such file", "verify", "transactions", "--resume", "--history", self.folder / "absent")

    def test_consume(self):
        topic, _ = mixed_topic(self)
        self.assertEqual(["kept", "dropped", "open", "plain"], self.consume(topic))
        self.assertEqual(["kept"], self.consume(topic, "--read-committed"))
        self.assertEqual(["kept"], self.consume(topic, "--read-committed", "--group", topic))
        self.assertEqual(4, self.json("group", "describe", topic)["partitions"][0]["committed_offset"], "past the markers")

    def test_the_console_consumer_begins_before_an_open_transaction_and_leaves_no_lag(self):
        topic, producer = mixed_topic(self)
        consumer = self.enterContext(Process(
            self.tool("console-consumer", "--topic", topic, "--group", topic, "--isolation-level", "read_committed",
                      "--command-property", "auto.commit.interval.ms=10"), self.folder / "consumer.log"))

        def has_committed(offset):
            told = kronika(self, "group", "describe", topic, "--format", "json", check=False).stdout
            return f'"committed_offset":{offset},' in told
        wait_for(lambda: has_committed(4), SECONDS, "it begins at the last stable offset")
        producer.end(True)
        producer.send("dropped").end(False)
        wait_for(lambda: has_committed(9), SECONDS, "it passes the last marker")
        self.assertEqual(["open", "plain"], [line for line in consumer.output().splitlines() if not line.startswith("kronika:")])

    def test_a_group_of_the_new_protocol(self):
        name = reconciling_group(self)
        told = self.json("group", "describe", name)
        self.assertEqual(("consumer", "Reconciling", "range"), (told["type"], told["state"], told["protocol"]))
        self.assertEqual([(f"{name}-0,{name}-1", f"{name}-0"), ("", f"{name}-1")],
                         [(each["assigned"], each["target"]) for each in told["members"]])
        lines = run(self.tool("consumer-groups", "--describe", "--group", name, "--members", "--verbose")).stdout.splitlines()
        self.assertEqual([str(told["members"][0]["epoch"]), f"{name}:0,1", str(told["target_epoch"]), f"{name}:0"], lines[2].split()[-4:])
        self.assert_fails(1, "members", "group", "reset-offsets", name, "--topic", name, "--to-earliest")

    def test_consume_waits_for_a_partition_that_another_member_has_to_release(self):
        name = reconciling_group(self)
        connection = connect(self, name, 0)
        kronika(self, "topic", "produce", name, stdin="only\n")
        accepted("ConsumerGroupHeartbeat", connection, group_id=name, member_id="b", member_epoch=-1)
        consumer = self.enterContext(Process([BINARY, "topic", "consume", name, "--group", name, "-b", self.cluster.bootstrap],
                                             self.folder / "waiting.log"))
        wait_for(lambda: sum(bool(each["target"]) for each in self.json("group", "describe", name)["members"]) == 2, SECONDS, "it joins")
        accepted("ConsumerGroupHeartbeat", connection, group_id=name, member_id="a", member_epoch=-1)
        wait_for(lambda: "only" in consumer.output(), SECONDS, "it reads what was released")

    def test_verify_finds_what_was_done_behind_its_back(self):
        history = self.folder / "history"
        with Process([BINARY, "verify", "transactions", "-b", self.cluster.bootstrap, "--history", history, "--partitions", 2,
                      "--seconds", SECONDS], self.folder / "verify.log"):
            wait_for(lambda: history.exists() and history.read_text().count("\ncommitted") > 10, SECONDS, "some commits")
        self.assertIn(": right", kronika(self, "verify", "transactions", "--resume", "--history", history, "--seconds", "1").stdout)
        group = self.json("group", "list", "-r", "verify-.*")[0]["group"]
        kronika(self, "group", "reset-offsets", group, "--topic", "verify-input", "--to-earliest")
        Producer(self, "verify-output").send("never ended")
        done = kronika(self, "verify", "check", history, "--settle-seconds", "0", "--format", "json", check=False)
        self.assertEqual((1, {("hanging", "verify-output"), ("offsets", "verify-input")}),
                         (done.returncode, {(each["finding"], each["topic"]) for each in json.loads(done.stdout)}))


class Console(BrowserTest):
    BROKERS = 1
    SETTINGS: ClassVar = SETTINGS

    def test_only_committed(self):
        topic, producer = mixed_topic(self)
        self.open("records", topic=topic)
        self.expect_rows(["plain", "open", "dropped", "kept"], "Records", "Value")
        self.click("Only committed")
        self.expect_rows(["kept"], "Records", "Value")
        producer.end(True)
        self.click("Live tail")
        self.expect_rows(["plain", "open", "kept"], "Records", "Value")
        self.screenshot("committed")

    def test_open_transactions(self):
        topic = self.create("open")
        producer = Producer(self, topic, MARKUP).send("open")
        self.open("topics")
        self.press("4")
        self.expect_rows([(producer.id, "Ongoing", "10 min", f"{topic}-0")], "Transactions", "Transactional id", "State", "Timeout",
                         "Partitions")
        self.expect_readable("transactions")
        producer.end(True)
        self.browser.refresh()
        self.expect_text("No open transaction")

    def test_a_group_of_the_new_protocol(self):
        name = reconciling_group(self)
        self.open("group", group=name)
        self.expect_text("consumer, epoch")
        self.screenshot("new-group")
        self.open("members", group=name)
        self.expect_rows([(f"{name}-0, {name}-1", f"{name}-0"), ("none", f"{name}-1")], "Members", "Partitions", "Target")


if __name__ == "__main__":
    results.main()
