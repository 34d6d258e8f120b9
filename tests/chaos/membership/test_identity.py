"""Data directories that must not come back: an older state of one, a copy that was taken while its broker ran, and one that was
formatted again under its UUID. All after all peers restarted, so that only what the cluster wrote down can tell, and started
more than once. The true directory comes back afterwards, or the broker by the advice that the refusal gives. Where most of them
are older the rest can only tell, and does.
"""

import os
import re
import shutil
import signal
import sys
import time
import urllib.error
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, SMALL_JOURNAL, ClusterTest
from process import run, wait_for


class DirectoryTest(ClusterTest):
    SETTINGS = SMALL_JOURNAL
    VICTIM = 2
    SECONDS = 20

    def ready(self, broker):
        try:
            return self.cluster.get(broker, "/readyz").startswith("ok")
        except OSError:
            return False

    def all_ready(self):
        return all(self.ready(broker) for broker in range(self.BROKERS))

    def log_of(self, broker):
        return (self.cluster.dir / f"node{broker}" / "kronika.log").read_text()


class Identity(DirectoryTest):
    def assert_refused(self, why, prepare):
        """`prepare` puts something else in the place of the victim's directory."""
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready")
        data = self.cluster.data(self.VICTIM)
        kept = data.with_name("kept")
        self.cluster.kill(self.VICTIM)
        shutil.move(data, kept)
        prepare(data)
        for broker in range(self.BROKERS - 1):
            self.cluster.kill(broker)
            self.cluster.restart(broker)
        wait_for(lambda: self.ready(0) and self.ready(1), self.SECONDS, "the others are ready")
        before = self.log_of(0).count(why)
        self.cluster.restart(self.VICTIM)
        wait_for(lambda: self.log_of(0).count(why) > before, self.SECONDS, f"a peer says: {why}")
        wait_for(lambda: why in self.log_of(self.VICTIM), self.SECONDS, "it says itself why it is refused")
        self.assertFalse(self.ready(self.VICTIM), "it serves")
        self.cluster.kill(self.VICTIM)
        shutil.rmtree(data)
        shutil.move(kept, data)
        self.cluster.restart(self.VICTIM)
        wait_for(self.all_ready, self.SECONDS, "the true directory is back")

    def test_an_older_state(self):
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready")
        data = self.cluster.data(self.VICTIM)
        older = data.with_name("older")
        self.cluster.kill(self.VICTIM)
        shutil.copytree(data, older)
        self.cluster.restart(self.VICTIM)
        # One life less: it comes back with the boot epoch that the cluster knows already.
        self.assert_refused("its directory was rolled back or copied", lambda data: shutil.move(older, data))

    def test_an_older_identity_file_alone(self):
        """The rest of the directory knows better: the broker itself says so and ends, whoever else runs."""
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready")
        data = self.cluster.data(self.VICTIM)
        identity = data / "identity"
        older = identity.read_bytes()
        self.cluster.kill(self.VICTIM)
        self.cluster.restart(self.VICTIM)
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready")
        os.kill(self.cluster.pid(self.VICTIM), signal.SIGTERM)  # its last checkpoint holds the image
        wait_for(data.with_name("exit_code").exists, self.SECONDS, "it stopped")
        newer = identity.read_bytes()
        identity.write_bytes(older)
        config = self.cluster.dir / f"node{self.VICTIM}" / "kronika.yaml"
        told = run([BINARY, "start", "--config", config], self.SECONDS, False)
        self.assertNotEqual(0, told.returncode)
        self.assertIn("its directory was rolled back or copied", told.stdout + told.stderr)
        identity.write_bytes(newer)
        self.cluster.restart(self.VICTIM)
        wait_for(self.all_ready, self.SECONDS, "the true identity is back")

    def test_formatted_again(self):
        def format_again(_data):
            config = self.cluster.dir / f"node{self.VICTIM}" / "kronika.yaml"
            run([BINARY, "format", "--config", config, "--from", self.cluster.dir / "founding"], 60, True)

        self.assert_refused("its directory was formatted again", format_again)


class Copy(DirectoryTest):
    """The copy's broker comes back with another directory, so this has a cluster of its own."""

    def kronika(self, *words, stdin=None):
        return run([BINARY, *words], 60, True, stdin=stdin).stdout

    def produce(self, topic, first, last):
        self.kronika("topic", "produce", topic, "-b", self.cluster.bootstrap,
                     stdin="".join(f"{number}\n" for number in range(first, last)))

    def test_a_copy_of_a_running_broker(self):
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready")
        self.kronika("topic", "create", "kept", "-p", "3", "-r", "3", "-b", self.cluster.bootstrap)
        self.produce("kept", 0, 1000)
        data = self.cluster.data(self.VICTIM)
        copy = data.with_name("copy")
        self.cluster.pause(self.VICTIM)  # as a snapshot: all of one moment
        shutil.copytree(data, copy)
        self.cluster.resume(self.VICTIM)
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready again")
        self.produce("kept", 1000, 2000)
        time.sleep(1)  # peers write down what was acknowledged within half a second
        for broker in range(self.BROKERS):
            self.cluster.kill(broker)
        shutil.rmtree(data)
        shutil.copytree(copy, data)
        for start in range(3):
            for broker in range(self.BROKERS):
                self.cluster.restart(broker)
            wait_for(lambda: "acknowledged writes up to" in self.log_of(self.VICTIM), self.SECONDS, f"start {start} is refused")
            wait_for(lambda: self.ready(0) and self.ready(1), self.SECONDS, "the others serve")
            self.assertFalse(self.ready(self.VICTIM), "a copy serves")
            if start < 2:
                for broker in range(self.BROKERS):
                    self.cluster.kill(broker)
        self.follow_the_advice()
        records = self.kronika("topic", "consume", "kept", "-b", self.cluster.bootstrap).split()
        self.assertEqual(list(range(2000)), sorted(map(int, records)))

    def follow_the_advice(self):
        advice = re.search(r"replace the broker with `kronika (.*?)`", self.log_of(self.VICTIM)).group(1)
        self.cluster.kill(self.VICTIM)
        shutil.rmtree(self.cluster.data(self.VICTIM))
        words = advice.replace("FILE", str(self.cluster.config(self.VICTIM)))
        told = self.kronika(*words.replace("FOUNDING", str(self.cluster.dir / "founding")).split())
        uuid = re.search(r"--uuid (\S+)", told).group(1)
        self.cluster.restart(self.VICTIM)
        self.kronika("broker", "replace", str(self.VICTIM + 1), "--uuid", uuid, "--admin", f"127.0.0.1:{self.cluster.port(0) + 552}")
        wait_for(self.all_ready, 30, "the broker is back")


class Majority(DirectoryTest):
    """Two of three directories come back as they once were; the third one knows better."""

    def produce(self, first, last):
        run([BINARY, "topic", "produce", "kept", "-b", self.cluster.bootstrap], 60, True,
            stdin="".join(f"{number}\n" for number in range(first, last)))

    def kill_all(self):
        for broker in range(self.BROKERS):
            self.cluster.kill(broker)

    def keep(self, kind):
        for broker in (0, 1):
            data = self.cluster.data(broker)
            shutil.copytree(data, data.with_name(kind))

    def put(self, kind):
        for broker in (0, 1):
            data = self.cluster.data(broker)
            shutil.rmtree(data)
            shutil.copytree(data.with_name(kind), data)

    def start_all(self, *brokers):
        for broker in brokers or range(self.BROKERS):
            self.cluster.restart(broker)

    def test_a_majority_restored(self):
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready")
        run([BINARY, "topic", "create", "kept", "-p", "3", "-r", "3", "-b", self.cluster.bootstrap], 60, True)
        self.produce(0, 1000)
        self.kill_all()
        self.keep("older")
        self.start_all()
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready again")
        self.produce(1000, 2000)
        time.sleep(1)  # peers write down what was acknowledged within half a second
        self.kill_all()
        self.keep("newest")
        self.put("older")
        self.start_all(2)  # the two would wait only a second for it
        wait_for(lambda: "waiting for quorum" in self.said(2), self.SECONDS, "the third one has recovered")
        self.start_all(0, 1)
        self.wait_until_told()
        self.assertFalse(self.ready(0) or self.ready(1), "an older state serves beside one that knows better")
        # Two that were restored alone have nobody to tell them, until the third one is back.
        self.kill_all()
        self.put("older")
        self.start_all(0, 1)
        wait_for(lambda: self.ready(0) and self.ready(1), self.SECONDS, "two of three serve")
        self.start_all(2)
        self.wait_until_told()
        self.kill_all()
        self.put("newest")
        self.start_all()
        wait_for(self.all_ready, self.SECONDS, "the true directories are back")
        records = run([BINARY, "topic", "consume", "kept", "-b", self.cluster.bootstrap], 60, True).stdout.split()
        self.assertEqual(list(range(2000)), sorted(map(int, records)))

    def test_only_an_absent_broker_knows(self):
        """Broker 2 was away while records were written, and an older copy of broker 1 and it are a majority. Broker 0 has them."""
        wait_for(self.all_ready, self.SECONDS, "all brokers are ready")
        self.cluster.kill(2)  # before the snapshot: else it may note a later write of broker 1, and refuse the copy
        self.cluster.pause(1)
        data = self.cluster.data(1)
        shutil.copytree(data, data.with_name("snapshot"))
        self.cluster.resume(1)
        wait_for(lambda: self.ready(0) and self.ready(1), self.SECONDS, "the two that are left are ready")
        self.produce(5000, 6000)
        time.sleep(1)  # peers write down what was acknowledged within half a second
        self.cluster.kill(0)
        self.cluster.kill(1)
        shutil.rmtree(data)
        data.with_name("snapshot").rename(data)
        self.start_all(1, 2)
        wait_for(lambda: self.ready(1) and self.ready(2), self.SECONDS, "nobody there knows better")
        self.start_all(0)
        wait_for(lambda: "a stale copy of another broker" in self.log_of(0), self.SECONDS, "the broker that was away says so")
        self.assertFalse(self.ready(0), "it goes on with those who lost its records")

    def wait_until_told(self):
        for broker in (0, 1):
            wait_for(lambda b=broker: "its directory was rolled back or copied" in self.said(b), self.SECONDS, f"broker {broker} is told")

    def said(self, broker):
        try:
            return self.cluster.get(broker, "/readyz")
        except urllib.error.HTTPError as refusal:
            return refusal.read().decode()


if __name__ == "__main__":
    results.main()
