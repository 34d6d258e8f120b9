"""A cluster of three grows to five under a load: nobody joins without the operator's word, wrong ids, directories and orders are
refused with the right command, five vote on the metadata, and with two of them killed it goes on; nothing acknowledged is lost.

Seen to fail: with stranger-let-in (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...) the fifth broker joins unasked.
"""

import json
import re
import sys
import urllib.error
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY, NO_SHARDS, SMALL_JOURNAL
from process import Process, run, wait_for


@clients.needs("kcat")
@clients.needs_kafka_python()
class Grow(ChaosTest):
    SETTINGS = SMALL_JOURNAL
    PARTITIONS = 6
    FIFTH = 4  # joins by hand, the fourth by deploy/cluster.sh

    def kronika(self, *words, check=True):
        return run([BINARY, *words], 90, check)

    def admin(self, broker=2):
        return f"127.0.0.1:{self.cluster.port(broker) + 552}"

    def add(self, node, *more, check=True):
        return self.kronika("broker", "add", str(node), *more, "--admin", self.admin(), check=check)

    def refused(self, done, *parts):
        """The command that the refusal names."""
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        for part in parts:
            self.assertIn(part, done.stderr)
        return re.search(r"`kronika ([^`]+)`", done.stderr).group(1)

    def members(self, broker=2):
        listed = self.kronika("broker", "list", "--format", "json", "--admin", self.admin(broker)).stdout
        return {each["broker"]: each for each in json.loads(listed)}

    def voters(self, broker=2):
        return [node for node, each in self.members(broker).items() if each["votes"]]

    def write_node_file(self, broker, node=None):
        """As one is written by hand for a new machine: it names no other broker."""
        self.cluster.config(broker).parent.mkdir(exist_ok=True)
        port = self.cluster.port(broker)
        lines = [f"node_id: {node or broker + 1}", f"data_dir: {self.cluster.data(broker)}", f"listeners: PLAINTEXT://127.0.0.1:{port}",
                 f"peer_listener: 127.0.0.1:{port + 100}", f"admin_listener: 127.0.0.1:{port + 552}",
                 *(f"{key}: {value}" for key, value in (NO_SHARDS | self.SETTINGS).items())]
        self.cluster.config(broker).write_text("\n".join(lines) + "\n")

    def format(self, broker, node, check=True):
        return self.kronika("format", "--config", self.cluster.config(broker), "--from", f"http://{self.admin()}", "--add", str(node),
                            check=check)

    def start_fifth(self):
        process = Process([BINARY, "start", "--config", self.cluster.config(self.FIFTH)], self.cluster.dir / "node4" / "kronika.log")
        self.addCleanup(process.stop)
        return process

    def test_two_join(self):
        topic = self.create("grown")
        load = self.load(topic, bytes_per_second=500_000)
        wait_for(lambda: len(load.read().acks) > 500, 30, "the load is acknowledged")
        self.nobody_joins_unasked()
        self.cluster.grow()
        self.assertEqual([1, 2, 3], self.voters(), "an even number would be no better")
        self.fifth_joins()
        wait_for(lambda: len(self.voters()) == 5, 20, "five vote")
        self.what_was_used_is_refused()
        fresh = self.topic("fresh")
        self.kronika("topic", "create", fresh, "-p", "5", "-r", "3", "-b", self.cluster.bootstrap)
        self.assertTrue({4, 5} <= {node for p in self.replicas(fresh) for node in p}, "new topics use them")
        self.kronika("partition", "move", topic, "--to", "3,4,5", "--wait", "-b", self.cluster.bootstrap)
        self.two_are_killed(load)
        load.finish()
        self.assert_load_is_well(load)
        self.assert_everything_is_there(load, load.acks, (2, 3, 4), "a grown cluster")

    def replicas(self, topic):
        answer = clients.kcat_metadata(self.at(2), "-t", topic)
        return [[replica["id"] for replica in partition["replicas"]] for partition in answer["topics"][0]["partitions"]]

    def nobody_joins_unasked(self):
        self.write_node_file(self.FIFTH, 2)
        right = self.refused(self.format(self.FIFTH, 2, check=False), "broker 2 already exists")
        self.assertIn("--add 4", right)
        self.write_node_file(self.FIFTH)
        self.assertIn("--add 5", self.refused(self.add(5, check=False), "there is no request to join as broker 5"))
        text = self.format(self.FIFTH, 5).stdout
        self.assertEqual(text, self.format(self.FIFTH, 5).stdout, "the same directory again")
        self.fifth = self.start_fifth()
        wait_for(lambda: "kronika broker add 5 " in self.cluster.log(0), 20, "the log names the command")
        wait_for(lambda: "waiting to join: kronika broker add 5" in self.unready(), 10, "the new broker names it, too")
        self.assertEqual("broker add 5 --admin HOST:PORT", self.refused(self.add(4, check=False), "no request to join as broker 4"))
        self.assertEqual({1, 2, 3}, set(self.members()))

    def unready(self):
        """Why the fifth broker is not ready."""
        try:
            return self.cluster.get(self.FIFTH, "/readyz")
        except urllib.error.HTTPError as refusal:
            return refusal.read().decode()

    def fifth_joins(self):
        said = self.add(5).stdout
        self.assertIn("cluster balance", said)
        self.assertTrue(self.members()[5]["alive"])
        wait_for(lambda: self.cluster.ready(self.FIFTH), 30, "the fifth broker serves")
        self.assertIn("was already a member of the cluster", self.add(5).stdout)

    def what_was_used_is_refused(self):
        self.assertIn("--add 6", self.refused(self.add(5, "--uuid", "q1w2e3r4t5y6u7i8o9p0aA", check=False), "broker 5 already exists"))
        config = self.cluster.config(self.FIFTH)
        right = config.read_text()
        config.write_text(right.replace("node_id: 5", "node_id: 6"))
        done = self.format(self.FIFTH, 6, check=False)
        self.assertEqual(1, done.returncode)
        config.write_text(right)

    def two_are_killed(self, load):
        for broker in (0, 1):
            self.cluster.kill(broker)
        before = len(load.read().acks)
        wait_for(lambda: len(load.read().acks) > before + 500, 30, "records are acknowledged without them")
        wait_for(lambda: not any(self.members()[node]["alive"] for node in (1, 2)), 20, "both are known to be away")
        alone = f"127.0.0.1:{self.cluster.port(2)}"
        self.kronika("topic", "create", self.topic("without"), "-r", "3", "-b", alone)
        for broker in (0, 1):
            self.cluster.restart(broker)
            self.wait_until_ready(broker)


if __name__ == "__main__":
    results.main()
