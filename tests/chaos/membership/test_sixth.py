"""A cluster that is founded with six brokers: the sixth copies the metadata without a vote, holds partitions like the others, and
comes back after a restart.
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, SMALL_JOURNAL, ClusterTest
from process import run, wait_for


class Sixth(ClusterTest):
    BROKERS = 6
    SETTINGS = SMALL_JOURNAL
    SIXTH = 5

    def metadata_group(self, broker):
        return next(group for group in self.cluster.status(broker)["groups"] if group["partition"] == -1)

    def test_it_joins_and_holds_partitions(self):
        self.assertEqual("learner", self.metadata_group(self.SIXTH)["role"])
        self.assertEqual({1, 2, 3, 4, 5, 6}, {member["id"] for member in self.metadata_group(0)["members"]})
        topic = self.topic("spread")
        run([BINARY, "topic", "create", topic, "-p", "12", "-r", "3", "-b", self.cluster.bootstrap])
        run([BINARY, "topic", "produce", topic, "-b", self.cluster.bootstrap], stdin="one\ntwo\n")
        self.assertIn(topic, {group["topic"] for group in self.cluster.status(self.SIXTH)["groups"]})
        self.cluster.kill(self.SIXTH)
        self.cluster.restart(self.SIXTH)
        wait_for(lambda: self.cluster.ready(self.SIXTH), 20, "the sixth broker is ready again")
        self.assertEqual("learner", self.metadata_group(self.SIXTH)["role"])


if __name__ == "__main__":
    results.main()
