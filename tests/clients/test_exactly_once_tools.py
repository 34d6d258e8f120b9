"""What Kafka's tools print of transactions and of the groups of KIP-848, beside what they print against Apache Kafka (scenes.py).

Each class has one new broker, so that ids and offsets are the same in every run.
"""

import re
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "support"), str(HERE / "matrix"), str(HERE / "exactly_once")]
import clients
import members
import results
from by_hand import Member, Producer
from scenes import Scene, with_java, with_links
from stage import Stage

TIMES = ((r"\b\d{13}\b", "<time>"),)
TABLES = ((r"[ \t]+", " "), *TIMES)
# A coordinator's epoch is a leader epoch, and those begin elsewhere.
PRODUCERS = (*TABLES, (r"^(\d+ \d+) \d+", r"\1 <epoch>"))
DURATION = (*TABLES, (r"<time> \d+", "<time> <n>"))
BATCHES = (*TIMES, (r"^Dumping .*", "Dumping <file>"), (r"(crc|partitionLeaderEpoch|coordinatorEpoch): \d+", r"\1: <n>"))
DECODED = (*BATCHES, (r'"topicId":"[^"]+"', '"topicId":<id>'), (r'("metadataHash"):-?[1-9]\d*', r"\1:<n>"),
           (r"(position|size|valueSize): \d+", r"\1: <n>"),
           (r'({"topic":"__consumer_offsets"[^}]*}),({[^}]*})', r"\2,\1"))  # a transaction's topics are a set
# Kronika's batches of offsets have no sequence and name their topic's id; a new member passes one epoch more.
OFFSETS = (*DECODED, (r"([sS]equence): -?\d+", r"\1: <n>"), (r',"topicId":<id>}}', "}}"), (r'("previousMemberEpoch"):\d', r"\1:<n>"))


@clients.needs_kafka_python()
class Tools(Stage):
    BROKERS = 1
    CONFIGS = Stage.CONFIGS | {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
                               "group.consumer.session.timeout.ms": 1_800_000}

    def transact(self):
        """Commits and aborts records and offsets in both versions of the protocol."""
        members.create(self.cluster.bootstrap, "paid", 2, 1)
        for version in (1, 2):
            producer = Producer(self.cluster, f"version-{version}", version)
            producer.send("paid", "committed").send_offset("payers", "paid", version).end(commit=True)
            producer.send("paid", "aborted").send_offset("payers", "paid", 9).end(commit=False)


@with_java
class Transactions(Tools):
    def test_transactions(self):
        self.transact()
        Producer(self.cluster, "idle")
        Producer(self.cluster, "open").send("paid", "open").send("paid", "open", 1)
        Producer(self.cluster, "behind").send("paid", "behind").end(commit=True)
        scene = Scene(self, errors=1)

        def tool(words, more=TABLES):
            scene.tool("transactions", *words.split(), more=more, in_any_order=True)

        def consume(count):
            scene.tool("console-consumer", "--topic", "paid", "--partition", "0", "--offset", "0", "--max-messages", str(count),
                       "--isolation-level", "read_committed", "--formatter-property", "print.offset=true")
        tool("list")
        tool("list --transactional-id-pattern version-.*")
        tool("list --transactional-id-pattern [")
        tool("list --duration-filter 3600000")
        for name in ("version-1", "version-2", "idle", "open", "nobody"):
            tool(f"describe --transactional-id {name}", DURATION)
        tool("describe-producers --topic paid --partition 0", PRODUCERS)
        tool("find-hanging --broker-id 1 --max-transaction-timeout 0")
        tool("abort --topic paid --partition 0 --start-offset 0")
        tool("abort --topic paid --partition 0 --start-offset 8")
        consume(3)
        tool("describe-producers --topic paid --partition 1 --broker-id 1", PRODUCERS)
        tool("forceTerminateTransaction --transactionalId open")
        tool("describe --transactional-id open", DURATION)
        tool("describe-producers --topic paid --partition 1", PRODUCERS)
        scene.tool("consumer-groups", "--describe", "--group", "payers")
        scene.compare("transactions")


@clients.needs("java")
class Dumps(Tools):
    def dump(self, topic, option):
        file, = self.cluster.data(0).glob(f"**/{topic}-0*/**/*.log")
        return clients.java("dump-log", option, "--files", file)

    def compare(self, name, text, masks):
        scene = Scene(self)
        scene.add(text, more=masks)
        scene.compare(name)

    def test_segments(self):
        self.transact()
        Member(self.cluster, "readers", "stays", "paid").wait_assigned(2)
        Member(self.cluster, "left", "leaves", "paid").wait_assigned(2).leave()
        self.cluster.stop()
        self.compare("dump_markers", self.dump("paid", "--deep-iteration"), BATCHES)
        self.compare("dump_transaction_state", self.dump("__transaction_state", "--transaction-log-decoder"), DECODED)
        # Kronika assigns in a step of its own, behind the join: of a group's records the last of each key is compared.
        lines = self.dump("__consumer_offsets", "--offsets-decoder").splitlines()
        of_transactions = [line for line in lines if re.search("isTransactional: true|endTxnMarker|payers", line)]
        of_groups = dict(re.findall(r'(key: .*"groupId".*) (payload: .*)', "\n".join(lines)))
        last = [*of_transactions, *map(" ".join, sorted(of_groups.items()))]
        self.compare("dump_consumer_offsets", "\n".join(last), OFFSETS)


class GroupScenes:
    def test_new_groups(self):
        for topic, partitions in (("orders", 4), ("aside", 1)):
            members.create(self.cluster.bootstrap, topic, partitions, 1)
            members.fill(self.cluster.bootstrap, topic, partitions, ["value"] * 8)
        scene = Scene(self)

        def groups(*invocations):
            for words in invocations:
                scene.tool("consumer-groups", *words.split(), in_any_order=True)

        def describe(*forms):
            groups(*(f"--describe --group new {form}" for form in forms))
        first = Member(self.cluster, "new", "first", "orders", server_assignor="range").wait_assigned(4)
        first.commit("orders", 1)
        first.commit("aside", 3)
        groups("--list --type --state", "--list --type classic")
        describe("", "--members", "--state")
        second = Member(self.cluster, "new", "second", "orders", server_assignor="range", instance_id="static")
        first.wait_assigned(2)
        second.heartbeat()  # Kronika assigns after it has answered a join, so the new epoch comes with this answer
        groups("--list --type consumer --state reconciling")
        describe("--members --verbose", "--state --verbose")
        first.heartbeat()
        second.wait_assigned(2)
        describe("--verbose", "--members --verbose", "--state --verbose")
        reset = "--reset-offsets --group new --topic orders --to-latest --execute"
        groups(reset, "--delete-offsets --group new --topic orders:0 --topic aside", "--delete --group new")
        first.leave()
        second.leave()
        describe("", "--state")
        groups(reset, "--list --type --state", "--delete --group new", "--list")
        scene.compare("new_groups")


@with_links
class GroupLinks(GroupScenes, Tools):
    pass


@with_java
class GroupJava(GroupScenes, Tools):
    pass


if __name__ == "__main__":
    results.main()
