"""Logins while something is wrong: very many at once, a log that takes no lines, a broker without the metadata leader."""

import fcntl
import os
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
import sasl
import wire
from cluster import LONG_FORM
from process import run, wait_for
from schemas import APIS
from secured import SecuredTest

FAILED = 58
UNLIMITED = {"logins_per_address": 10_000, "login_rate_per_address": 100_000, "login_timeout_seconds": 300}


class Storm(SecuredTest):
    BROKERS = 3
    USERS = ("alice",)
    SETTINGS: ClassVar = UNLIMITED

    def leaderships(self):
        """The metadata group's term, and how often each broker came to lead."""
        with self.cluster.as_root() as root:
            quorum = APIS["DescribeQuorum"].ask(root, topics=[{"topic_name": "__cluster_metadata", "partitions": [{}]}])
        term = quorum["topics"][0]["partitions"][0]["leader_epoch"]
        self.assertGreater(term, 0)
        return term, [self.cluster.metric(broker, "kronika_leaderships_gained_total") for broker in range(self.BROKERS)]

    def loop_seconds(self, broker):
        """Processor time of the loop's thread, and of the whole broker."""
        pid = self.cluster.pid(broker)
        fields = [Path(file).read_text().rpartition(")")[2].split() for file in (f"/proc/{pid}/task/{pid}/stat", f"/proc/{pid}/stat")]
        return [(int(one[11]) + int(one[12])) / os.sysconf("SC_CLK_TCK") for one in fields]

    def test_wrong_passwords_by_the_hundred_cause_no_election(self):
        cluster = self.cluster
        cluster.command("topic", "create", "steady")
        good = self.enterContext(cluster.connect(user="alice"))
        wait_for(lambda: good.leader("steady")[0] == 0, 30, "the topic has a leader")
        broker, before = good.leader("steady")[1] - 1, self.leaderships()
        context = cluster.authority.context()
        for count in (500, 500) if LONG_FORM else (150,):
            storm = [wire.Connection(cluster.port(broker, "SASL_SSL"), 120, tls=context, source="127.0.0.2") for _ in range(count)]
            for connection in storm:
                connection.handshake("PLAIN")
            began = self.loop_seconds(broker)
            for connection in storm:
                connection.send(wire.SASL_AUTHENTICATE, 1, wire.blob(sasl.plain("alice", "wrong")))
            with cluster.connect(broker, user="alice", mechanism="PLAIN") as writer:
                self.assertEqual(0, writer.produce("steady", wire.batch([b"x"], int(time.time() * 1000)))[0])
            for connection in storm:
                with connection:
                    self.assertEqual(FAILED, wire.Reader(connection.receive()[1]).take("h"))
            loop, whole = (now - then for now, then in zip(self.loop_seconds(broker), began, strict=True))
            self.assertLess(loop, whole / 2, "the loop hashes passwords")
        self.assertEqual(before, self.leaderships())


class FullLog(SecuredTest):
    USERS = ("alice",)
    SETTINGS: ClassVar = UNLIMITED | {"log_file": "/dev/full"}

    def fail_logins(self, count):
        for _ in range(count):
            with self.cluster.connect(0, "SASL_PLAINTEXT") as connection:
                self.assertRaises(ConnectionError, connection.describe_cluster)

    def test_clients_are_served_and_events_counted(self):
        self.fail_logins(300)
        with self.cluster.connect(user="alice") as connection:
            connection.describe_cluster()
        self.assertIn('kronika_audit_events_total{event="login_failed"} 300\n', self.cluster.get(0, "/metrics"))


class StuckLog(FullLog):
    """A pipe of one page that nobody reads."""

    @classmethod
    def before_start(cls):
        cls.cluster.settings["log_file"] = cls.folder / "pipe"
        os.mkfifo(cls.folder / "pipe")
        cls.pipe = os.open(cls.folder / "pipe", os.O_RDONLY | os.O_NONBLOCK)
        fcntl.fcntl(cls.pipe, fcntl.F_SETPIPE_SZ, 4096)

    @classmethod
    def tearDownClass(cls):
        os.close(cls.pipe)


class Behind(SecuredTest):
    """Safety rule C12."""

    BROKERS = 3
    USERS = ("alice",)
    SETTINGS: ClassVar = {"admin_tls": "true"}  # without a quorum only a certificate may read the status

    def admits(self, protocol, user=None):
        """A refusal with an error code, on which clients give up, is not caught."""
        try:
            with self.cluster.connect(0, protocol, user) as connection:
                return bool(connection.api_versions())
        except ConnectionError:
            return False

    def test_a_broker_that_restarts_without_a_quorum_admits_nobody(self):
        """The users on its disk may have been deleted while it was away."""
        cluster = self.cluster
        self.addCleanup(cluster.start)
        ways = [(protocol, user) for protocol in ("SASL_SSL", "SASL_PLAINTEXT", "SSL") for user in ("alice", "root")]
        for broker in range(self.BROKERS):
            cluster.kill(broker)
        cluster.restart(0)
        wait_for(lambda: cluster.status(0)["broker"]["state"] == "running", 60, "the broker has read its disk")
        self.assertEqual([], [way for way in ways if self.admits(*way)])
        cluster.restart(1)
        wait_for(lambda: all(self.admits(*way) for way in ways), 60, "logins pass with a quorum")

    @unittest.skipUnless(LONG_FORM, "waits 30 s: only in the long form; tests/unit/broker/kafka/login has the rule on a simulated clock")
    @clients.needs("java", "kcat")
    def test_no_login_after_30_seconds_and_clients_keep_trying(self):
        cluster = self.cluster
        cluster.command("topic", "create", "there")
        session = self.enterContext(cluster.connect(user="alice"))
        began = time.monotonic()
        cluster.kill(1), cluster.kill(2)
        wait_for(lambda: not self.admits("SASL_SSL", "alice"), 35, "logins are refused", interval=0.5)
        self.assertGreater(time.monotonic() - began, 25)
        self.assertEqual(1, cluster.metric(0, "kronika_logins_suspended"))
        self.assertEqual([False, True, True], [self.admits("SSL", "alice"), self.admits("SSL", "root"), self.admits("PLAINTEXT")])
        session.api_versions()

        def refusals(listener):
            return cluster.log(0).count(f'listener="{listener}" reason=')
        before = refusals("SASL_SSL")
        with ThreadPoolExecutor() as pool:
            listed = pool.submit(clients.java, "org.apache.kafka.tools.TopicCommand", "--list", "--bootstrap-server",
                                 cluster.addresses("SASL_SSL"), "--command-config", cluster.properties(user="alice"))
            described = pool.submit(run, ["kcat", *cluster.kcat("SASL_PLAINTEXT", "alice"), "-L", "-m", "110"], 120)
            wait_for(lambda: refusals("SASL_SSL") >= before + 3 and refusals("SASL_PLAINTEXT") >= 2, 90, "both clients try again")
            cluster.restart(1)
            self.assertIn("there", listed.result())
            self.assertIn("there", described.result().stdout)
        wait_for(lambda: self.admits("SASL_SSL", "alice"), 30, "logins pass again")


if __name__ == "__main__":
    results.main()
