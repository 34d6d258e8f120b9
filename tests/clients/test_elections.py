"""Preferred leaders are elected on request: Kafka's own tool, line by line beside what it prints against Apache Kafka, and
`kronika cluster elect-leaders`.

    KRONIKA_TEST_PEER=kafka REWRITE=1 test_elections.py    records tool_output/elections.txt anew, from Apache Kafka
"""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients  # noqa: E402
import members  # noqa: E402
import results  # noqa: E402
import wire
from cluster import BINARY, PEER_IS_KAFKA, ClusterTest, repeats
from process import run, wait_for  # noqa: E402
from scenes import Scene  # noqa: E402
from schemas import APIS


@clients.needs("java")
@clients.needs("kcat")
@clients.needs_kafka_python()
class Elections(ClusterTest):
    PARTITIONS = 3

    def placed(self, topic):
        """{partition: (leader, first replica, replicas in sync)} as the last broker says."""
        answer = clients.kcat_metadata(f"127.0.0.1:{self.cluster.port(self.BROKERS - 1)}", "-t", topic)
        return {p["partition"]: (p["leader"], p["replicas"][0]["id"], len(p["isrs"])) for p in answer["topics"][0]["partitions"]}

    def unbalance(self, topic):
        """The first broker comes back, and leads nothing."""
        self.cluster.kill(0)
        wait_for(lambda: all(leader > 1 for leader, _, _ in self.placed(topic).values()), 60, "the others lead")
        self.restart_first()
        wait_for(lambda: all(in_sync == self.BROKERS for _, _, in_sync in self.placed(topic).values()), 60, "it is in sync again", 0.2)

    def restart_first(self):
        """It serves, and everybody knows: before, it may still be in sync and alive as the others heard last."""
        self.cluster.restart(0)
        wait_for(lambda: PEER_IS_KAFKA or self.cluster.ready(0), 30, "it serves again")
        others = [f"127.0.0.1:{self.cluster.port(broker)}" for broker in range(1, self.BROKERS)]
        wait_for(lambda: all(len(clients.kcat_metadata(at)["brokers"]) == self.BROKERS for at in others), 60, "all name it again")

    @repeats("test_command_line, and the link of this tool")
    def test_tool(self):
        import kafka.admin
        admin = kafka.KafkaAdminClient(bootstrap_servers=self.cluster.bootstrap)
        placed = {0: [1, 2, 3], 1: [2, 3, 1], 2: [3, 1, 2]}
        admin.create_topics([kafka.admin.NewTopic("elected", -1, -1, replica_assignments=placed)])
        admin.close()
        wait_for(lambda: all(leader == first for leader, first, _ in self.placed("elected").values()), 30, "preferred leaders")
        scene = Scene(self)

        def elect(*words):
            scene.tool("leader-election", "--election-type", *words)
        elect("preferred", "--topic", "elected", "--partition", "0")
        elect("preferred", "--all-topic-partitions")
        elect("preferred", "--topic", "nothing", "--partition", "0")
        elect("preferred", "--topic", "elected", "--partition", "9")
        elect("unclean", "--topic", "elected", "--partition", "0")
        elect("unclean", "--all-topic-partitions")
        self.unbalance("elected")
        plan = self.folder / "plan.json"
        plan.write_text(json.dumps({"partitions": [{"topic": "elected", "partition": number} for number in (0, 1)]}))
        elect("preferred", "--path-to-json-file", plan)
        self.assertEqual(1, self.placed("elected")[0][0], "it leads when the tool has ended")
        elect("preferred", "--topic", "elected", "--partition", "0")
        self.cluster.kill(0)
        wait_for(lambda: all(leader > 1 for leader, _, _ in self.placed("elected").values()), 60, "the others lead")
        elect("preferred", "--topic", "elected", "--partition", "0")
        self.restart_first()
        scene.compare("elections")

    def test_a_new_order_of_the_replicas_counts_at_once(self):
        members.create(self.cluster.bootstrap, "reordered", 1, self.BROKERS)
        last = f"127.0.0.1:{self.cluster.port(self.BROKERS - 1)}"
        self.addCleanup(run, [BINARY, "topic", "delete", "reordered", "-b", last], 60)
        wait_for(lambda: [in_sync for _, _, in_sync in self.placed("reordered").values()] == [self.BROKERS], 30, "all are in sync")
        with wire.Connection(self.cluster.port(self.BROKERS - 1), 30) as connection:
            for order in ([1, 2, 3], [2, 3, 1], [3, 1, 2]):
                APIS["AlterPartitionReassignments"].ask(connection, topics=[{"name": "reordered", "partitions": [{"replicas": order}]}])
                told = APIS["ElectLeaders"].ask(connection, topic_partitions=[{"topic": "reordered", "partitions": [0]}])
                self.assertEqual(order[0], self.placed("reordered")[0][0], told)

    def test_command_line(self):
        """All partitions of all topics; every broker names the preferred leaders once the command has ended."""
        members.create(self.cluster.bootstrap, "all", 6, self.BROKERS)
        self.addCleanup(self.cluster.command, "topic", "delete", "all")  # test_tool elects the leaders of all topics
        wait_for(lambda: all(leader > 0 for leader, _, _ in self.placed("all").values()), 30, "leaders")
        self.unbalance("all")

        def elect(*words):
            done = run([BINARY, "cluster", "elect-leaders", "-b", self.cluster.bootstrap, *words], 60, False)
            return done.returncode, done.stdout + done.stderr
        back = [number for number, (_, first, _) in self.placed("all").items() if first == 1]
        self.assertEqual(2, len(back))
        code, text = elect()
        self.assertEqual(0, code, text)
        for number in back:
            self.assertRegex(text, rf"(?m)^all +{number} +elected$")
        self.assertTrue(all(leader == first for leader, first, _ in self.placed("all").values()), self.placed("all"))
        self.assertEqual((0, "every partition is led by its preferred replica\n"), elect())
        self.assertEqual((0, "every partition is led by its preferred replica\n"), elect("--topic", "all"))
        code, text = elect("--topic", "nothing")
        self.assertEqual(1, code)
        self.assertIn("there is no such topic", text)
        self.cluster.kill(0)
        self.addCleanup(self.restart_first)
        wait_for(lambda: all(leader > 1 for leader, _, _ in self.placed("all").values()), 60, "the others lead")
        code, text = elect("--topic", "all")
        self.assertEqual(1, code, text)
        for number in back:
            self.assertRegex(text, rf"(?m)^all +{number} +.*preferred")


if __name__ == "__main__":
    results.main()
