"""Topic policies as clients, commands and restores meet them."""

import json
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
import wire
from cluster import PEER_IS_KAFKA, ClusterTest
from process import wait_for
from schemas import APIS, ERRORS


class PolicyTest(ClusterTest):
    BROKERS = 1

    @classmethod
    def missing(cls):
        return "Apache Kafka loads its policies as classes" if PEER_IS_KAFKA else super().missing()

    def set_policy(self, name, rules):
        self.cluster.command("config", "set", f"kronika.topic.policy.{name}=prefix {name}.; {rules}")

    def broker_configs(self):
        return [each["key"] for each in json.loads(self.cluster.command("config", "list", "--format=json").stdout)]

    def refusal(self, *words):
        done = self.cluster.command(*words, check=False)
        self.assertEqual(1, done.returncode, words)
        return done.stdout + done.stderr

    def await_report(self, topic):
        line = f'event=policy_violation .*topic="{topic}" policy="{topic.split(".")[0]}" rule="Topic policy'
        wait_for(lambda: re.search(line, self.cluster.log(0)), 60, f"the violation of {topic} is reported")


class TopicPolicies(PolicyTest):
    def test_a_policy_reports_until_it_is_enforced(self):
        self.set_policy("shop", "partitions ..2; retention.ms ..604800000")
        self.cluster.command("topic", "create", "shop.early", "-p", "3")
        self.await_report("shop.early")
        self.set_policy("shop", "partitions ..2; retention.ms ..604800000; mode enforce")
        for flags in ((), ("--dry-run",)):
            self.assertRegex(self.refusal("topic", "create", "shop.late", "-p", "3", *flags),
                             r"POLICY_VIOLATION: Topic policy shop requires partitions \.\.2, but shop.late would have 3")
            self.assertIn("requires retention.ms", self.refusal("topic", "alter", "shop.early", "-c", "retention.ms=-1", *flags))
        self.refusal("topic", "add-partitions", "shop.early", "--partitions", "4")
        for api, topic in (("CreateTopics", "shop.late"), ("CreatePartitions", "shop.early")):
            line = f'event=refused .* api="{api}" .* resource="{topic}" why="Topic policy shop requires partitions'
            wait_for(lambda line=line: re.search(line, self.cluster.log(0)), 60, f"the audit line of {api}")
        self.assertIn("kronika.topic.policy.shop", self.broker_configs())
        self.assertIn("no such policy", self.cluster.command("config", "set", "--reset", "kronika.topic.policy.shpo", check=False).stderr)
        self.cluster.command("config", "set", "--reset", "kronika.topic.policy.shop")
        self.cluster.command("topic", "create", "shop.late", "-p", "3")

    @clients.needs_kafka_python()
    def test_a_stock_client_gets_policy_violation(self):
        import kafka
        self.set_policy("stock", r"name stock\.[a-z]+; mode enforce")
        admin = kafka.KafkaAdminClient(bootstrap_servers=self.cluster.bootstrap)
        self.addCleanup(admin.close)
        with self.assertRaises(kafka.errors.PolicyViolationError):
            admin.create_topics([kafka.admin.NewTopic("stock.1", 1, 1)], validate_only=True)
        admin.create_topics([kafka.admin.NewTopic("stock.one", 1, 1)])

    def test_automatic_creation(self):
        def error_of(topic):
            with wire.Connection(self.cluster.port(0), seconds=60) as connection:
                return APIS["Metadata"].ask(connection, topics=[{"name": topic}], allow_auto_topic_creation=True)["topics"][0]["error_code"]

        self.set_policy("auto", r"name auto\.[a-z]+; mode enforce")
        self.assertEqual(ERRORS["POLICY_VIOLATION"], error_of("auto.1"))
        wait_for(lambda: "but the name is auto.1" in self.cluster.log(0), 60, "the log names the rule")
        wait_for(lambda: error_of("auto.one") == 0, 60, "a topic that fits is created")
        self.assertEqual(ERRORS["POLICY_VIOLATION"], error_of("auto.1"))
        self.set_policy("auto", r"name auto\.[0-9]+; mode enforce")
        self.assertEqual(ERRORS["POLICY_VIOLATION"], error_of("auto.two"))
        wait_for(lambda: error_of("auto.1") == 0, 60, "the changed policy allows the topic")


class Reassignments(PolicyTest):
    BROKERS = 2

    def test_another_replication_factor_is_refused_and_audited_once(self):
        self.cluster.command("topic", "create", "solo.orders", "-p", "2", "-r", "1")
        self.set_policy("solo", "replicas 1; mode enforce")
        moves = [{"name": "solo.orders", "partitions": [{"partition_index": index, "replicas": [1, 2]} for index in range(2)]}]
        with wire.Connection(self.cluster.port(0), seconds=60) as connection:
            answer = APIS["AlterPartitionReassignments"].ask(connection, 0, topics=moves, timeout_ms=30_000)
        self.assertEqual([ERRORS["POLICY_VIOLATION"]] * 2, [each["error_code"] for each in answer["responses"][0]["partitions"]])
        line = 'event=refused .* api="AlterPartitionReassignments" .* resource="solo.orders" why="Topic policy solo requires replicas 1'
        wait_for(lambda: re.search(line, self.cluster.log(0)), 60, "the audit line")
        self.assertIn('kronika_audit_events_total{event="refused"} 1\n', self.cluster.get(0, "/metrics"))


class Restores(PolicyTest):
    """Broker configs are restored only into a cluster without other topics."""

    def test_a_backup_carries_policies_and_its_restore_is_only_reported(self):
        folder, key = self.folder / "backup", "kronika.topic.policy.kept"
        self.cluster.command("topic", "create", "kept.orders", "-p", "2")
        self.set_policy("kept", "partitions 1; mode enforce")
        self.cluster.command("backup", folder)
        self.cluster.command("config", "set", "--reset", key)
        self.cluster.command("topic", "delete", "kept.orders", "--now")
        self.assertNotIn(key, self.broker_configs())
        self.cluster.command("restore", folder)
        self.assertIn(key, self.broker_configs())
        self.cluster.command("restore", folder, "--topic", "kept.orders=kept.copy")
        self.await_report("kept.copy")


if __name__ == "__main__":
    results.main()
