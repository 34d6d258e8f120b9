"""Every partition of a topic leaves a broker while producers run and brokers are killed in the middle: all of them arrive,
`kronika verify` finds nothing wrong in any replica, and nothing of them is left on the old disk.
"""

import re
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL
from process import Process, run, wait_for

SECONDS_MAX = 300
MEBIBYTES = 10  # of each partition in the long form, before anything moves


@clients.needs("kcat")
class Moves(ChaosTest):
    BROKERS = 4
    SETTINGS = {"disk_reserve_bytes": "0"} if LONG_FORM else SMALL_JOURNAL
    PARTITIONS = 100 if LONG_FORM else 8
    RATE = 8000 if LONG_FORM else 2000  # records of 256 bytes a second

    def kronika(self, *words, check=True):
        return run([BINARY, *words, "-b", self.cluster.bootstrap], SECONDS_MAX + 60, check)

    def replicas(self, topic, broker=None):
        answer = clients.kcat_metadata(self.at(broker), "-t", topic)
        return {p["partition"]: [r["id"] for r in p["replicas"]] for p in answer["topics"][0]["partitions"]}

    def folders(self, topic, broker):
        """What lies of the topic's partitions on a broker's disk, also under the names of what is put aside."""
        return sorted(path.name for path in (self.cluster.data(broker) / "topics").glob(f"{topic}-*"))

    def fill(self, topic):
        """So much that each partition has its mebibytes; partitions take turns."""
        bytes_wanted = self.PARTITIONS * MEBIBYTES * 1024 * 1024
        while sum(self.size(topic, broker) for broker in range(self.BROKERS)) < 3 * bytes_wanted:
            self.kronika("bench", "produce", "--topic", topic, "--seconds", "10", "--value-bytes", "8192")

    def size(self, topic, broker):
        folder = self.cluster.data(broker) / "topics"
        return sum(path.stat().st_size for path in folder.glob(f"{topic}-*/*.log"))

    def move(self, topic, to, *more):
        return Process([BINARY, "partition", "move", topic, "--to", to, "--wait", *more, "-b", self.cluster.bootstrap],
                       self.folder / f"move-{to}")

    def test_partitions_leave_a_broker(self):
        topic, other, history = self.topic("moved"), self.topic("filled"), self.folder / "moves.history"
        if LONG_FORM:
            self.kronika("topic", "create", other, "-p", str(self.PARTITIONS), "-r", "3")
            self.fill(other)
        write = Process([BINARY, "verify", "write", "--topic", topic, "--partitions", str(self.PARTITIONS), "--rate",
                         str(self.RATE), "--seconds", str(SECONDS_MAX if LONG_FORM else 25), "--history", history, "-b",
                         self.cluster.bootstrap], self.folder / "write")
        self.addCleanup(write.stop)
        wait_for(lambda: history.exists() and self.all_led(topic), 20, "the producers have begun")
        moved = [topic, other] if LONG_FORM else [topic]
        self.leave_first_broker(moved)
        self.change_on_the_way(topic)
        self.assertEqual(0, write.wait(SECONDS_MAX + 90), write.output())
        check = self.kronika("verify", "check", history, check=False)
        print(re.sub(r"\s+", " ", check.stdout), flush=True)
        self.assertEqual(0, check.returncode, check.stdout + check.stderr)
        for name in moved:
            self.assert_nothing_is_left(name)

    def leave_first_broker(self, topics):
        began = time.monotonic()
        moves = [self.move(topic, "2,3,4") for topic in topics]
        for victim in (2, self.controller() - 1):
            wait_for(lambda: any("moved" in move.output() for move in moves), 30, "the move is under way")
            self.cluster.kill(victim)
            self.cluster.restart(victim)
            self.wait_until_ready(victim)
        for topic, move in zip(topics, moves, strict=False):
            self.assertEqual(0, move.wait(SECONDS_MAX), move.output())
            self.assertEqual({(2, 3, 4)}, {tuple(sorted(where)) for where in self.replicas(topic).values()})
        seconds = time.monotonic() - began
        print(f"{len(topics) * self.PARTITIONS} partitions left a broker within {seconds:.1f} s, two brokers killed meanwhile",
              flush=True)
        self.assertLess(seconds, SECONDS_MAX)
        for topic in topics:
            wait_for(lambda t=topic: not self.folders(t, 0), 30, f"nothing of {topic} is left on the first broker's disk")

    def change_on_the_way(self, topic):
        """The second target counts, however far the first one was; then everything goes back."""
        for to in ("1,2,3", "1,2,4", "3,4,1"):
            self.kronika("partition", "move", topic, "--to", to)
        last = self.kronika("partition", "move", topic, "--to", "1,3,4", "--wait", "--format", "json")
        self.assertIn('"moved"', last.stdout)
        self.assertIn("no partition is moving", self.kronika("partition", "moves").stdout)
        self.assertEqual({(1, 3, 4)}, {tuple(sorted(where)) for where in self.replicas(topic).values()})

    def assert_nothing_is_left(self, topic):
        placed = self.replicas(topic)
        for broker in range(self.BROKERS):
            expected = sorted(f"{topic}-{p}" for p, where in placed.items() if broker + 1 in where)
            wait_for(lambda b=broker, e=expected: self.folders(topic, b) == e, 30,
                     f"broker {broker} holds its replicas of {topic} and no others")


if __name__ == "__main__":
    results.main()
