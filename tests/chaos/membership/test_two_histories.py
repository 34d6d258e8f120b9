"""An older copy of broker 3 and broker 2, which was behind, have made a majority and taken records. In whichever order the three
start then, broker 1, which alone has the records in between, holds itself and keeps them, and the others go on and say so.

Seen to fail: with admitted-copies-unread (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...) in the order 1, 2, 3.
"""

import itertools
import json
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL
from process import run, wait_for

KNEW_BETTER, BEHIND, COPIED = range(3)
ORDERS = list(itertools.permutations(range(3))) if LONG_FORM else [(KNEW_BETTER, BEHIND, COPIED)]


@clients.needs("kcat", "curl")
@clients.needs_kafka_python()
class TwoHistories(ChaosTest):
    SETTINGS = SMALL_JOURNAL
    PARTITIONS = 3

    def write(self, topic, word):
        for partition in range(self.PARTITIONS):
            clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", str(partition), "-X", "acks=all", stdin=f"{word}\n")

    def put_back(self, broker, copy):
        shutil.rmtree(self.cluster.data(broker))
        shutil.copytree(copy, self.cluster.data(broker))

    def why_not_ready(self, broker):
        return run(["curl", "-s", f"http://127.0.0.1:{self.cluster.admin_port(broker)}/readyz"], check=False).stdout

    def is_held(self):
        return "a stale copy of another broker" in self.why_not_ready(KNEW_BETTER)

    def make_two_histories(self, topic):
        self.write(topic, "both")
        self.assert_replicas_equal(topic)
        self.cluster.pause(COPIED)
        older = shutil.copytree(self.cluster.data(COPIED), self.folder / "older")
        self.cluster.kill(BEHIND)  # before it can hear of anything that the copy lacks
        self.cluster.resume(COPIED)
        self.write(topic, "first")
        self.cluster.restart(KNEW_BETTER)  # the stop writes down what it knows of broker 3
        self.wait_until_ready(KNEW_BETTER)
        self.write(topic, "last")
        self.cluster.kill(KNEW_BETTER)
        self.cluster.kill(COPIED)
        self.put_back(COPIED, older)
        for broker in (BEHIND, COPIED):
            self.cluster.restart(broker)
        for broker in (BEHIND, COPIED):
            self.wait_until_ready(broker)
        self.write(topic, "second")
        self.cluster.stop()
        return [shutil.copytree(self.cluster.data(broker), self.folder / f"parted-{broker}") for broker in range(self.BROKERS)]

    def test_the_broker_that_knew_better_is_held_in_every_order(self):
        topic = self.create("histories")
        parted = self.make_two_histories(topic)
        for order in ORDERS:
            with self.subTest(order=order):
                for broker, copy in enumerate(parted):
                    self.put_back(broker, copy)
                self.start_in(order)
                self.assertEqual({"both", "second"}, set(clients.kcat(self.at(BEHIND), "-C", "-t", topic, "-e", "-q").split()))
                self.assert_offsets_are_listed(topic)
            self.assertIsNone(self.cluster.exit_code(KNEW_BETTER))
            self.cluster.kill(KNEW_BETTER)  # its newest records stay in the journal
            self.cluster.stop()
            for partition in range(self.PARTITIONS):
                folder = self.cluster.data(KNEW_BETTER) / "topics" / f"{topic}-{partition}"
                kept = run([BINARY, "dump", "log", folder, "--records"]).stdout
                self.assertEqual([1, 1, 1, 0], [kept.count(f'"{word}"') for word in ("both", "first", "last", "second")])

    def start_in(self, order):
        for count, broker in enumerate(order, 1):
            self.cluster.restart(broker)
            if {KNEW_BETTER, BEHIND} <= set(order[:count]):
                wait_for(self.is_held, 20, "broker 1 holds itself")
            elif {KNEW_BETTER, COPIED} <= set(order[:count]):
                wait_for(lambda: "rejects this broker" in self.why_not_ready(COPIED), 20, "broker 1 refuses the copy")
        for broker in (BEHIND, COPIED):
            self.wait_until_ready(broker)
            wait_for(lambda at=broker: "broker 1 is quarantined" in self.health(at), 20, f"health at broker {broker + 1} names it", 0.2)

    def assert_offsets_are_listed(self, topic):
        cluster, held = (f"127.0.0.1:{self.cluster.admin_port(broker)}" for broker in (BEHIND, KNEW_BETTER))
        told = run([BINARY, "cluster", "check", "--admin", cluster, "--held", held, "--format", "json"], check=False)
        self.assertEqual(10, told.returncode, told.stdout + told.stderr)
        self.assertEqual([(topic, partition, 1, 3) for partition in range(self.PARTITIONS)],
                         [(row["topic"], row["partition"], row["differs_from"], row["held_end_offset"]) for row in json.loads(told.stdout)])

    def health(self, broker):
        told = run([BINARY, "cluster", "health", "-b", self.at(broker)], check=False)
        return told.stdout + told.stderr


if __name__ == "__main__":
    results.main()
