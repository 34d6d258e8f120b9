"""`failover` from Apache Kafka: beneath an exactly-once application, and of many partitions without a controller.

KRONIKA_TEST_MIRROR_PARTITIONS and KRONIKA_TEST_MIRROR_FAILOVER_SECONDS are the size and the time limit of the latter.
"""

import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import members
import results
from cluster import SANITIZED, long_form
from mirroring import SECONDS, MirrorTest, controller_of, needs_kafka, parameter, produce
from process import ROOT, Process, wait_for

DRIVER = ROOT / "tests" / "clients" / "matrix" / "python" / "drive_confluent.py"
PARTITIONS, PARTITIONS_PER_TOPIC = parameter("PARTITIONS", 5000), 100


@long_form
@needs_kafka
@clients.needs(str(clients.NEW_PYTHON))
class ExactlyOnce(MirrorTest):
    def application(self, cluster, *words):
        return Process([clients.NEW_PYTHON, DRIVER, "copy", cluster.bootstrap, *words], self.folder / "application.log")

    def test_no_input_is_missed_when_the_output_was_held_back(self):
        def offset(cluster):
            return members.committed(cluster.bootstrap, group).get((inputs, 0))

        def await_processed(cluster, application, count):
            self.wait(lambda: not application.running() or offset(cluster) == count, f"the application has processed {count} records")
            self.assertTrue(application.running(), application.output())

        def values(topic):
            return [record.split()[4] for record in backups.records(self.cluster, topic)]
        inputs, outputs, group = self.source_topic("input", records=100), self.source_topic("output"), f"{self.name}-application"
        self.create_link("--no-acls")
        with self.application(self.source, inputs, outputs, group) as application:
            await_processed(self.source, application, 100)
            self.wait(lambda: offset(self.cluster) == 100, "the group's offset is copied")
            self.source.command("acl", "add", "--user=*", "--topic", outputs, "--operation=all", "--force")
            self.source.command("acl", "add", "--user=*", "--topic", outputs, "--operation=read", "--deny", "--force")
            self.wait(lambda: any(self.link.column(outputs, "problem")), "the mirror may not read the output")
            produce(self.source, inputs, range(100, 200))
            await_processed(self.source, application, 200)
        self.link.await_copy(self.source, inputs)
        self.await_sync_round(inputs)
        self.source.kill(0)
        self.link("failover", "--yes")
        self.assertEqual((200, 100, 100), (len(values(inputs)), len(values(outputs)), offset(self.cluster)), "input, output and offset")
        with self.application(self.cluster, inputs, outputs, group) as application:
            await_processed(self.cluster, application, 200)
        self.wait(lambda: len(values(outputs)) >= 200, "the output is committed")
        self.assertEqual(values(inputs), values(outputs))


@long_form
class ManyPartitions(MirrorTest):
    BROKERS = 3

    def column(self, field):
        return [partition[field] for topic in self.link.status()["topics"] for partition in topic["partitions"]]

    def test_failover_while_the_controller_is_killed(self):
        topics = [self.source_topic(first, partitions=min(PARTITIONS_PER_TOPIC, PARTITIONS - first))
                  for first in range(0, PARTITIONS, PARTITIONS_PER_TOPIC)]
        keys = "".join(f"{key}:value\n" for key in range(5 * PARTITIONS_PER_TOPIC))
        for topic in topics:
            self.source.command("topic", "produce", topic, "-K:", stdin=keys)
        self.create_link()

        def copied():
            ends = self.column("copied_end")
            return None not in ends and sum(ends) == len(topics) * keys.count("\n") and ends
        ends = wait_for(copied, 5 * SECONDS, "every record is copied", 2)
        self.source.kill(0)
        controller = controller_of(self.cluster)
        self.link.broker = (controller + 1) % self.BROKERS
        self.cluster.kill(controller)
        begin = time.monotonic()
        self.link("failover", "--yes", f"--wait-ms={SECONDS * 1000}")
        seconds = time.monotonic() - begin
        print(f"{PARTITIONS} partitions failed over in {seconds:.1f} s", flush=True)
        self.assertEqual(PARTITIONS, self.column("ended").count(True))
        self.assertTrue(ends == self.column("copied_end"), "every partition ends where its copy did")
        for topic in topics:
            self.cluster.command("topic", "produce", topic, "-K:", stdin=keys)
        if not SANITIZED:
            self.assertLess(seconds, parameter("FAILOVER_SECONDS", 10.0))


if __name__ == "__main__":
    results.main()
