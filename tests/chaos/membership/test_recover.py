"""Real brokers whose majority is gone, brought back as docs/operate/recover.md says: two disks lost under load, copies of one moment and of
different ones, an interrupted recovery, a hanging transaction, and a cluster with logins. Stock clients read the outcome.

Seen to fail: with old-members-go-on (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...) the old brokers are not held.
"""

import json
import re
import shutil
import sys
import urllib.request
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import manual
import results
import stepped
from chaos import ChaosTest
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL
from process import Process, run, wait_for
from secured import ROOT_USER, SecuredTest


class Recovery:
    """What an operator types. Brokers are counted from 0, as by deploy/cluster.sh."""

    def admin(self, *brokers):
        return ",".join(f"127.0.0.1:{self.cluster.admin_port(broker)}" for broker in brokers)

    def recover(self, brokers, *words, typed="", check=True):
        return run([BINARY, "cluster", "recover", "--admin", self.admin(*brokers), *words], 120, check, stdin=typed)

    def dry_run(self, *brokers):
        return json.loads(self.recover(brokers, "--dry-run", "--format", "json").stdout)

    def wait_until_asked(self, *brokers, more=()):
        """They have started, and hear nobody else."""
        wait_for(lambda: self.recover(brokers, "--dry-run", *more, check=False).returncode == 0, 30, "the survivors answer", 0.2)

    def why_not_ready(self, broker):
        return run(["curl", "-s", f"http://{self.admin(broker)}/readyz"], check=False).stdout

    def copy(self, broker, name):
        return shutil.copytree(self.cluster.data(broker), self.folder / f"{name}-{broker}")

    def put_back(self, broker, copy):
        shutil.rmtree(self.cluster.data(broker))
        shutil.copytree(copy, self.cluster.data(broker))

    def follow(self, heading, broker, survivors=(), typed=None):
        """The page's shell block; the test starts the broker where the page calls systemctl."""
        told, printed = "", ""
        for line in manual.under("recover.md", heading)[0].splitlines():
            if line.startswith("systemctl"):
                self.cluster.restart(broker)
                continue
            if "--uuid UUID" in line:
                line = line.replace("UUID", re.search(r"--uuid (\S+)", told)[1])
            line = line.replace("/etc/kronika/kronika.yaml", str(self.cluster.config(broker)))
            line = re.sub(r"(replace) 1\b", rf"\1 {broker + 1}", re.sub(r"--admin \S+", f"--admin {self.admin(*survivors)}", line))
            environment = {"KRONIKA_ADMIN": self.admin(*survivors[:1])}
            script = f"PATH={BINARY.resolve().parent}:$PATH; cd {self.folder}; {line}"
            told = run(["bash", "-ec", script], 120, environment=environment, stdin=typed).stdout
            printed += told
        return printed


@clients.needs("kcat", "curl")
@clients.needs_kafka_python()
class Recover(Recovery, ChaosTest):
    SETTINGS = SMALL_JOURNAL
    PARTITIONS = 6

    def write(self, topic, first, count=100):
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-X", "acks=all", stdin="".join(f"{first + i}\n" for i in range(count)))

    def read(self, topic, broker=None):
        return sorted(map(int, clients.kcat(self.at(broker), "-C", "-t", topic, "-e", "-q").split()))

    def wait_until_healthy(self):
        def healthy():
            moves = [self.cluster.status(broker)["moves"] for broker in range(self.BROKERS)]
            return not any(moves) and self.cluster.command("cluster", "health", "--expect-brokers", "3", check=False).returncode == 0
        wait_for(healthy, 90, "three brokers are healthy", 0.2)

    def test_two_disks_are_lost_under_load(self):
        topic, single = self.create("lost"), self.topic("single")
        self.cluster.command("topic", "create", single, "-p", "3", "-r", "1", "-c", "kronika.protected=true")
        self.assertIn("Nothing to recover", self.recover((0, 1, 2)).stdout)
        self.assertIn("is alive but is not included in the recovery", self.recover((2,), check=False).stderr)
        history = self.folder / "history"
        acknowledged = self.lose_two_under_load(topic, history)
        old = [shutil.move(self.cluster.data(broker), self.folder / f"old-{broker}") for broker in (0, 1)]
        self.wait_until_asked(2)
        plan = self.dry_run(2, 0)
        self.assertEqual(([3], [1, 2], 1), (plan["survivors"], plan["given_up"], len(plan["unreached"])))
        self.assertEqual(["lost", "lost", "whole"], sorted(group["state"] for group in plan["groups"] if group["topic"] == single))
        for typed in ("", "yes\n", "give up 1\n"):
            self.assertIn("nothing was changed", self.recover((2,), typed=typed, check=False).stderr)
        self.assertNotIn("held", self.why_not_ready(2))
        told = self.follow("Most disks are lost", 2, (2,), "give up 1,2\n")
        print(told, flush=True)
        self.assertIn("were lowered to it", told)
        self.assertRegex(told, rf"protected topics may lose records: {single}-\d, {single}-\d\.")
        wait_for(lambda: "broker 1 is missing" in self.cluster.command("cluster", "health", check=False).stdout, 30, "health names it", 0.2)
        self.old_members_return(old)
        for broker in (0, 1):
            self.follow("Replace the abandoned brokers", broker, (2,))
        self.wait_until_healthy()
        self.assert_lost_as_told(history, acknowledged(), [group for group in plan["groups"] if group["topic"] == topic])
        self.write(single, 0)
        self.assertEqual(list(range(100)), self.read(single))
        self.assertIn("is protected", self.cluster.command("topic", "delete", single, check=False).stderr)
        self.assert_replicas_equal(topic)

    def lose_two_under_load(self, topic, history):
        """Broker 3 falls behind, so that something is lost. Gives a function for the acknowledged (partition, offset)."""
        def acknowledged():
            acks = [line.split() for line in history.read_text().splitlines(keepends=True) if re.match(r"ack .*\n", line)]
            return {(int(ack[3]), int(ack[6]) + i) for ack in acks for i in range(int(ack[5]) - int(ack[4]) + 1)}
        writes = [BINARY, "verify", "write", "-b", self.cluster.bootstrap, "--topic", topic, "--history", history, "--seconds", "600",
                  "--rate", "20000" if LONG_FORM else "3000"]
        with Process(writes, self.folder / "verify.log"):
            wait_for(lambda: history.exists() and len(acknowledged()) > (500_000 if LONG_FORM else 3000), 90, "records are taken", 0.2)
            self.cluster.kill(2)
            before = len(acknowledged())
            wait_for(lambda: len(acknowledged()) > before + 2000, 60, "two brokers take records", 0.2)
            self.cluster.kill(0)
            self.cluster.kill(1)
        self.cluster.restart(2)
        return acknowledged

    def old_members_return(self, old):
        """They are a majority of the first generation."""
        for broker in (0, 1):
            shutil.move(old[broker], self.cluster.data(broker))
            self.cluster.restart(broker)
        for broker in (0, 1):
            wait_for(lambda broker=broker: "(held): the cluster was recovered" in self.why_not_ready(broker), 20, "it is held")
            self.assertIn("use the brokers of that generation", self.recover((broker,), typed="give up 2,3\n", check=False).stderr)
            self.cluster.kill(broker)
            shutil.rmtree(self.cluster.data(broker))

    def assert_lost_as_told(self, history, acknowledged, groups):
        checked = self.cluster.command("verify", "check", history, "--format", "json", check=False)
        findings = json.loads(checked.stdout)
        beyond = {group["partition"]: group["end_offset"] for group in groups}
        certain = {group["partition"]: group["committed_offset"] for group in groups}
        # What only the survivor had was sent again, and the others may have acknowledged it at another offset.
        for moved in [each for each in findings if each["finding"] == "moved"]:
            self.assertIn(moved["offset"], range(certain[moved["partition"]], beyond[moved["partition"]]), moved)
            self.assertGreaterEqual(int(moved["what"].removeprefix("acknowledged at offset ")), certain[moved["partition"]], moved)
            findings.remove(moved)
        moved_on_all = sum(map(int, re.findall(r"(\d+) moved", checked.stderr)))  # the findings name only the first
        self.assertEqual({"lost"}, {finding["finding"] for finding in findings})
        behind_the_end = {(partition, offset) for partition, offset in acknowledged if offset >= beyond[partition]}
        for node in (1, 2, 3):
            lost = {(each["partition"], each["offset"] + i) for each in findings if each["broker"] == node for i in range(each["records"])}
            may_differ = {(partition, offset) for partition, offset in lost if certain[partition] <= offset < beyond[partition]}
            self.assertEqual(set(), lost - may_differ - behind_the_end)
            self.assertLessEqual(len(behind_the_end - lost), moved_on_all // self.BROKERS, "what is not lost of these has moved")
            for partition, kept in Counter(partition for partition, _ in behind_the_end - lost).items():
                self.assertLessEqual(kept, beyond[partition] - certain[partition], f"more of partition {partition} moved than was in doubt")
        print(f"{len(acknowledged)} acknowledged, {len(lost)} lost as the dry run said, {len(may_differ)} of them replaced", flush=True)

    def test_a_rehearsal_on_a_copy_does_not_stop_the_cluster(self):
        self.cluster.pause(2)
        copy = self.copy(2, "rehearsal")
        self.cluster.resume(2)
        spare, file = self.BROKERS, self.folder / "rehearsal.yaml"
        keys = {"node_id": 3, "data_dir": copy, "listeners": f"PLAINTEXT://127.0.0.1:{self.cluster.port(spare)}",
                "peer_listener": f"127.0.0.1:{self.cluster.port(spare) + self.cluster.OFFSETS[1]}", "admin_listener": self.admin(spare)}
        file.write_text("".join(f"{key}: {value}\n" for key, value in (keys | self.SETTINGS).items()))
        run([BINARY, "cluster", "hold", "--config", file])
        with Process([BINARY, "start", "--config", file], self.folder / "rehearsal.log"):
            self.wait_until_asked(spare)
            self.recover((spare,), typed="give up 1,2\n")
            wait_for(lambda: all("a recovery was made from another" in self.cluster.log(broker) for broker in (0, 1)), 20, "it is refused")
            wait_for(lambda: self.cluster.ready(spare), 20, "the copy serves")
            self.wait_until_healthy()

    def test_the_broker_that_knew_better_keeps_its_records_from_an_older_copy(self):
        topic = self.create("witness")
        self.write(topic, 0)
        self.assert_replicas_equal(topic)
        self.cluster.kill(1)  # before the copy, so that it knows of no later write and lets the copy in
        self.cluster.pause(2)
        copy = self.copy(2, "older")
        self.cluster.resume(2)
        self.write(topic, 100)
        self.cluster.restart(0)  # the stop writes down what it knows of broker 3
        self.wait_until_ready(0)
        self.cluster.kill(0)
        self.cluster.kill(2)
        self.put_back(2, copy)
        for broker in (1, 2):
            self.cluster.restart(broker)
        self.wait_until_ready(2)
        self.cluster.pause(1)  # so that broker 1 meets the copy first
        self.cluster.restart(0)
        wait_for(lambda: "a stale copy of another broker" in self.why_not_ready(0), 20, "broker 1 holds itself")
        for broker in (1, 2):
            self.cluster.kill(broker)
            shutil.rmtree(self.cluster.data(broker))
        self.wait_until_asked(0)
        self.recover((0,), typed="give up 2,3\n")
        for broker in (1, 2):
            self.follow("Replace the abandoned brokers", broker, (0,))
        self.wait_until_healthy()
        self.assertEqual(list(range(200)), self.read(topic))

    def test_a_broker_that_was_only_paused_serves_nobody_when_it_is_held(self):
        topic = self.create("paused")
        self.write(topic, 0)
        self.assert_replicas_equal(topic)
        for broker in (0, 1):
            self.cluster.pause(broker)
        self.wait_until_asked(2)
        self.recover((2,), typed="give up 1,2\n")
        for broker in (0, 1):
            self.cluster.resume(broker)
        for broker in (0, 1):
            wait_for(lambda broker=broker: "refused" in run([BINARY, "topic", "list", "-b", self.at(broker)], check=False).stderr, 30,
                     "its port is closed", 0.2)
        self.wait_until_ready(2)
        self.assertEqual(list(range(100)), self.read(topic))
        self.wait_until_asked(0, 1, 2)
        self.recover((0, 1, 2), typed="recover\n")
        self.wait_until_healthy()
        self.assertEqual(list(range(100)), self.read(topic, 0))

    def test_copies_of_one_moment_need_no_recovery(self):
        topic = self.create("cold")
        self.write(topic, 0)
        self.cluster.stop()
        copies = [self.copy(broker, "cold") for broker in range(self.BROKERS)]
        self.cluster.start()
        self.write(topic, 100)
        self.cluster.stop()
        for broker, copy in enumerate(copies):
            self.put_back(broker, copy)
        self.cluster.start()
        self.wait_until_healthy()
        self.assertEqual(list(range(100)), self.read(topic))
        self.assertFalse(self.dry_run(0, 1, 2)["needed"])

    def test_copies_of_different_moments_and_an_interrupted_recovery(self):
        kept = self.create("kept", 1)  # later writes let every copy know that its first records are committed
        for first in (0, 100, 200):
            self.write(kept, first)
            self.assert_replicas_equal(kept)
        topic = self.create("copies")
        copies = {}
        for moment, broker in enumerate((1, 2, 0)):
            self.write(topic, 100 * moment)
            self.assert_replicas_equal(topic)
            self.cluster.pause(broker)  # stands for a snapshot of the host
            copies[broker] = self.copy(broker, "warm")
            self.cluster.resume(broker)
        self.write(topic, 300)
        self.assertIn("stop the broker first", run([BINARY, "cluster", "hold", "--config", self.cluster.config(0)], check=False).stderr)
        self.cluster.stop()
        for broker in (1, 2, 0):  # the two older ones would be a majority
            self.put_back(broker, copies[broker])
            self.follow("Copies taken at different times", broker)
            wait_for(lambda broker=broker: "(held) as a copy" in self.why_not_ready(broker), 20, "the copy is held")
        wait_for(lambda: "1,3 is alive but is not included" in self.recover((1,), "--dry-run", check=False).stderr, 20,
                 "the others are noticed")
        generation = self.dry_run(0, 1, 2)["generation"]
        urllib.request.urlopen(f"http://{self.admin(1)}/v1/recovery/hold/{generation}", b"", 10).close()
        self.cluster.restart(1)
        self.wait_until_asked(0, 1, 2)
        self.follow("Several survivors", 0, (0, 1, 2), "recover\r\n")
        self.wait_until_healthy()
        self.assertEqual([generation + 1] * 3, [self.cluster.status(broker)["generation"] for broker in range(self.BROKERS)])
        self.assertEqual(list(range(300)), self.read(topic))
        salvaged = [any(self.cluster.data(broker).glob(f"topics/{kept}-0.*-salvage/*.log")) for broker in range(self.BROKERS)]
        self.assertEqual([False, True, True], sorted(salvaged), "all replicas but the best are moved aside")
        self.write(topic, 1000)
        self.cluster.stop()
        self.cluster.start()
        self.assertEqual([*range(300), *range(1000, 1100)], self.read(topic))
        self.assert_replicas_equal(topic)


@clients.needs("kcat", "curl")
class Transactions(Recovery, ChaosTest):
    BROKERS = 2
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{transaction.state.log.num.partitions: 1, transaction.state.log.replication.factor: 1}"}

    def hanging(self, *words):
        listed = json.loads(self.cluster.command("txn", "hanging", "--format", "json", *words).stdout)
        return [(each["topic"], each["first_offset"], each["aborted"]) for each in listed]

    def test_one_whose_coordinator_is_lost_is_found_and_aborted(self):
        self.cluster.command("topic", "create", "orders", "-p", "1", "-r", "2")
        at = [self.cluster.port(0), self.cluster.port(1)]
        stepped.Producer(at, "ended").write("orders", "k", "committed").end(commit=True).await_markers()
        stepped.Producer(at, "aborts").write("orders", "k", "aborted").end(commit=False).await_markers()
        self.assert_replicas_equal("orders")
        stepped.Producer(at, "open").write("orders", "k", "open")
        self.assertEqual([], self.hanging("--abort"))
        ((_, coordinator, _),) = self.partitions("__transaction_state")
        survivor = 2 - coordinator
        self.cluster.kill(coordinator - 1)
        self.wait_until_asked(survivor)
        self.assertIn("Transactions are open in orders-0. They are in doubt", "".join(self.dry_run(survivor)["notes"]))
        self.recover((survivor,), typed=f"give up {coordinator}\n")
        wait_for(lambda: self.all_led("orders", survivor) and self.all_led("__transaction_state", survivor), 30, "the survivor leads")
        stepped.Producer([at[survivor]], "later").write("orders", "k", "behind").end(commit=True).await_markers()
        ((topic, first_offset, _),) = self.hanging()
        self.assertEqual([(topic, first_offset, True)], self.hanging("--abort"))
        self.assertEqual(["committed", "behind"], stepped.values(at[survivor], "orders"))
        self.assertEqual([], self.hanging())


class WithLogins(Recovery, SecuredTest):
    BROKERS = 2

    def test_a_password_counts_on_the_survivors_machine(self):
        for user in (ROOT_USER, "app"):
            self.cluster.add_user(user)
        self.cluster.set_rights("enforce")
        self.cluster.kill(0)
        self.cluster.kill(1)
        self.cluster.restart(1)
        as_root, as_app = (("--command-config", self.cluster.properties(user=user)) for user in (ROOT_USER, "app"))
        self.wait_until_asked(1, more=as_root)
        self.assertIn("requires authentication", self.recover((1,), "--dry-run", check=False).stderr)
        self.assertIn("is not authorized for", self.recover((1,), "--dry-run", *as_app, check=False).stderr)
        self.recover((1,), *as_root, typed="give up 1\n")
        wait_for(lambda: self.cluster.ready(1), 30, "the survivor is ready")
        self.cluster.connect(1, user="app").socket.close()
        self.assertRegex(self.cluster.log(1), f"{ROOT_USER}.*asked to begin a generation")


if __name__ == "__main__":
    results.main()
