"""A cluster's first minutes: a founder that starts late, /readyz after a start of all, and what health and `topic delete` warn of."""

import json
import os
import pty
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import results
import stepped
from cluster import BINARY, SMALL_JOURNAL, ClusterTest
from process import wait_for

OFFSETS = "__consumer_offsets"


class FirstStart(ClusterTest):
    SETTINGS: ClassVar = SMALL_JOURNAL | {"broker_defaults": "{offsets.topic.num.partitions: 1, default.replication.factor: 1}"}

    @classmethod
    def before_start(cls):
        """Clients come while the third founder has never run."""
        cls.cluster.found()
        cls.addClassCleanup(cls.cluster.stop)
        for broker in (0, 1):
            cls.cluster.restart(broker)
        wait_for(lambda: cls.cluster.ready(0) and cls.cluster.ready(1), 30, "two founders are ready")
        cls.cluster.command("topic", "create", "early", "-p", "3", "-r", "3")
        cls.cluster.command("topic", "produce", "early", stdin="x\n")
        cls.commit()

    @classmethod
    def commit(cls):
        cls.cluster.command("group", "reset-offsets", "readers", "--topic", "early", "--to-latest")

    def partitions(self, topic, broker=0):
        return stepped.partitions(self.cluster.port(broker), topic)

    def warnings(self):
        wait_for(lambda: self.cluster.command("cluster", "health", check=False).returncode == 0, 30, "the cluster is healthy")
        return json.loads(self.cluster.command("cluster", "health", "--format", "json").stdout)["warnings"]

    def test_a_late_founder_has_its_replicas(self):
        for topic in ("early", OFFSETS):
            wait_for(lambda name=topic: {len(each["isr_nodes"]) for each in self.partitions(name)} == {3}, 30, "three are in sync")
        self.assertEqual([], self.warnings())

    def test_a_start_ends_when_the_partitions_have_leaders(self):
        def leaderless(broker):
            return sum(each["leader_id"] < 0 for each in self.partitions("many", broker))
        self.cluster.command("topic", "create", "many", "-p", "300", "-r", "3")
        self.addCleanup(self.cluster.command, "topic", "delete", "--now", "many")
        self.cluster.stop()
        with ThreadPoolExecutor() as pool:
            started = pool.submit(self.cluster.start)
            ready = wait_for(lambda: [i for i in range(self.BROKERS) if self.cluster.ready(i)], 60, "a broker is ready", 0.01)
            self.assertEqual(0, leaderless(ready[0]))
            started.result()
        self.assertEqual([0] * self.BROKERS, [leaderless(broker) for broker in range(self.BROKERS)])

    def test_health_warns_and_stays_healthy(self):
        self.cluster.command("topic", "create", "unchosen")
        self.cluster.command("topic", "create", "chosen", "-r", "1")
        self.cluster.command("topic", "create", "never", "-r", "1", "-c", "min.insync.replicas=3")
        self.addCleanup(self.cluster.command, "topic", "delete", "--now", "unchosen", "chosen", "never")
        never, unchosen = self.warnings()
        self.assertIn("topic never has 1 replica and min.insync.replicas=3", never)
        self.assertIn("topic unchosen has 1 replica by default", unchosen)
        told = self.cluster.command("cluster", "health")
        self.assertEqual(("healthy, 2 warnings\n", 2), (told.stdout, told.stderr.count("warning: ")))
        for warning in (never, unchosen):
            self.cluster.command(*warning.split("`")[1].split()[1:])
        wait_for(lambda: not self.warnings(), 30, "the advice has helped")

    def typed(self, answer, *words):
        """The exit code of a command on a terminal. Its last word is the option for the brokers."""
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        os.write(ours, answer)
        return subprocess.run([*words, self.cluster.bootstrap], stdin=theirs, stdout=theirs, stderr=theirs,
                              timeout=30, check=False).returncode

    def test_deleting_the_offsets_is_asked_about(self):
        self.assertIn("specify --now", self.cluster.command("topic", "delete", OFFSETS, "--force", check=False).stderr)
        self.assertEqual(1, self.typed(b"\n", BINARY, "topic", "delete", OFFSETS, "--now", "-b"))
        tool = self.folder / "kafka-topics.sh"
        tool.symlink_to(BINARY)
        self.assertEqual(1, self.typed(b"no\n", tool, "--delete", "--topic", ".*", "--bootstrap-server"))
        self.assertTrue(self.partitions(OFFSETS) and self.partitions("early"))
        self.assertEqual(0, self.typed(b"y\n", BINARY, "topic", "delete", OFFSETS, "--now", "-b"))
        self.commit()
        self.assertIn("`kronika group reset-offsets", self.cluster.command("topic", "delete", OFFSETS, "--now", stdin="").stderr)
        self.commit()


if __name__ == "__main__":
    results.main()
