"""Brokers with few descriptors (soft limit 1,024, hard limit 4,096) and 5,000 idle client connections to each: who was connected
before goes on, new connections are refused with a line in the log, no broker ends, and when they are gone everybody is served.
"""

import resource
import socket
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from chaos import ChaosTest, now_ms
from cluster import BINARY, NO_SHARDS, SMALL_JOURNAL
from process import wait_for

CONNECTIONS = 5000  # to each broker
AT_ONCE = 500  # well within the kernel's backlog
SOFT, HARD = 1024, 4096


class Crowd:
    """Connections that say nothing."""

    def __init__(self):
        self.sockets = []

    def connect(self, port, count):
        for _ in range(count):
            one = socket.socket()
            self.sockets.append(one)
            one.settimeout(10)
            one.connect(("127.0.0.1", port))

    def leave(self):
        for one in self.sockets:
            one.close()
        self.sockets = []


@clients.needs("kcat")
@clients.needs_kafka_python()
class Descriptors(ChaosTest):
    """On brokers that are started by a program which lowers the limits."""

    SETTINGS = SMALL_JOURNAL | NO_SHARDS  # checkpoints, which open files, come every few seconds

    @classmethod
    def setUpClass(cls):
        needed = cls.BROKERS * CONNECTIONS + 200
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard < needed:
            raise unittest.SkipTest(f"this process may open {hard} files, and the test needs {needed}")
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, needed), hard))
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        limited = Path(folder.name) / "kronika"
        limited.write_text(f'#!/bin/bash\nulimit -Sn {SOFT}\nulimit -Hn {HARD}\nexec "{BINARY}" "$@"\n')
        limited.chmod(0o755)
        cls.ENVIRONMENT = {"KRONIKA_BIN": str(limited)}
        super().setUpClass()

    def metric(self, broker, name):
        return self.cluster.metric(broker, f"kronika_connections{name}")

    def test_more_clients_than_descriptors(self):
        topic = self.create("crowd")
        load = self.load(topic, bytes_per_second=4_000_000)
        wait_for(lambda: len(load.read().acks) > 5000, 30, "the load is acknowledged")
        pids = [self.cluster.pid(broker) for broker in range(self.BROKERS)]
        crowd = Crowd()
        self.addCleanup(crowd.leave)
        begin = now_ms()
        for made in range(AT_ONCE, CONNECTIONS + 1, AT_ONCE):
            for broker in range(self.BROKERS):
                crowd.connect(self.cluster.port(broker), AT_ONCE)
            for broker in range(self.BROKERS):
                wait_for(lambda b=broker, n=made: self.metric(b, "") + self.metric(b, "_refused_total") >= n, 30,
                         f"broker {broker} has looked at {made} connections")
        for broker in range(self.BROKERS):
            self.assertGreater(self.metric(broker, "_refused_total"), 0)
            told = [line for line in self.cluster.log(broker).splitlines() if "a client connection from" in line]
            self.assertIn(len(told), range(1, 2 + (now_ms() - begin) // 60_000), f"a line a minute: {told}")
            self.assertIn("LimitNOFILE=", told[0])
        print(f"{CONNECTIONS} connections to each broker after {now_ms() - begin} ms: "
              f"{[self.metric(broker, '') for broker in range(self.BROKERS)]} are open", flush=True)
        recycled = self.cluster.metric(0, "kronika_journal_files_recycled_total")
        acknowledged = len(load.read().acks)
        wait_for(lambda: self.cluster.metric(0, "kronika_journal_files_recycled_total") > recycled + 1, 60,
                 "checkpoints are completed, and their files opened")
        self.assertGreater(len(load.read().acks), acknowledged, "who was connected before goes on")
        crowd.leave()
        for broker in range(self.BROKERS):
            wait_for(lambda b=broker: self.metric(b, "") < 100, 30, f"broker {broker} sees that they are gone")
            self.assertIn(topic, clients.kcat(self.at(broker), "-L"))
        load.finish()
        self.assert_load_is_well(load)
        self.assertEqual(pids, [self.cluster.pid(broker) for broker in range(self.BROKERS)])
        self.assertEqual([None] * self.BROKERS, [self.cluster.exit_code(broker) for broker in range(self.BROKERS)])
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), "crowd")


if __name__ == "__main__":
    results.main()
