"""Broker id 0 works like any other (decision 0069)."""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, ClusterTest
from from_zero import FromZero
from process import run, wait_for

TOPIC = "orders"
RATE = "leader.replication.throttled.rate"


@clients.needs("kcat")
class FoundedWithZero(ClusterTest):
    @classmethod
    def new_cluster(cls):
        return FromZero(cls.BROKERS, SMALL_JOURNAL, cls.folder)

    @classmethod
    def before_start(cls):
        cls.cluster.found()
        certs = cls.folder / "certs"
        run([BINARY, "cert", "create", "--dir", certs, "--founding", cls.cluster.dir / "founding", "--broker", "0=localhost"])
        for broker in range(cls.BROKERS):
            own = certs / f"broker-{broker}"
            cls.cluster.configure(broker, peer_tls="require", peer_tls_certificate=own / "peer.pem", peer_tls_key=own / "peer.key",
                                  peer_tls_authority=own / "peer-ca.pem")

    def admin(self, *words):
        return run([BINARY, "broker", *words, "--admin", f"127.0.0.1:{self.cluster.admin_port(1)}"]).stdout

    def partition(self):
        return json.loads(self.cluster.command("topic", "describe", TOPIC, "--format", "json").stdout)["partitions"][0]

    def move(self, brokers):
        self.cluster.command("partition", "move", f"{TOPIC}:0", "--to", brokers, "--wait")

    def write_and_read(self, value):
        self.cluster.command("topic", "produce", TOPIC, stdin=f"{value}\n")
        self.written.append(value)
        self.assertEqual(self.written, self.cluster.command("topic", "consume", TOPIC).stdout.split())

    def test_from_founding_to_decommission(self):
        self.written = []
        self.cluster.command("topic", "create", TOPIC, "-p", "1", "-r", "3", "-c", "min.insync.replicas=1")
        self.leads_and_controls()
        self.has_its_own_configs()
        if LONG_FORM:
            self.fails_and_returns()
        self.move("0")
        self.cluster.restart(0)
        wait_for(lambda: self.cluster.ready(0), 30, "broker 0 is ready")
        self.write_and_read("only-replica")
        self.admin("decommission", "0")
        wait_for(lambda: self.cluster.status(1)["brokers"] == [1, 2], 30, "broker 0 has left")
        consumed = run([BINARY, "topic", "consume", TOPIC, "-b", f"127.0.0.1:{self.cluster.port(1)}"])
        self.assertEqual(self.written, consumed.stdout.split())

    def leads_and_controls(self):
        def leads():
            self.cluster.command("cluster", "elect-leaders", "--topic", TOPIC, check=False)
            return self.partition()["leader"] == 0

        def controls():
            controller = self.cluster.status(0)["controller"]
            if controller > 0 and all(map(self.cluster.ready, range(self.BROKERS))):
                self.cluster.restart(controller)
            return controller == 0
        wait_for(controls, 90, "broker 0 is the controller", 0.5)
        wait_for(lambda: all(map(self.cluster.ready, range(self.BROKERS))), 30, "all brokers are ready")
        self.move("0,1,2")
        wait_for(leads, 30, "broker 0 leads the partition")
        self.write_and_read("leader")
        self.assertEqual(self.written, clients.kcat(self.cluster.bootstrap, "-C", "-t", TOPIC, "-e", "-q").split())
        self.assertEqual([1, 0, 0], [self.cluster.metric(broker, "kronika_is_controller") for broker in range(self.BROKERS)])
        self.assertEqual([0, 1, 2], [each["broker"] for each in json.loads(self.admin("list", "--format", "json"))])

    def has_its_own_configs(self):
        def rate(broker):
            return self.cluster.command("config", "get", RATE, "--broker", broker, "--format", "json").stdout
        self.cluster.command("config", "set", f"{RATE}=123456789", "--broker", "0")
        wait_for(lambda: "123456789" in rate("0"), 10, "broker 0 is throttled")
        self.assertNotIn("123456789", rate("1"))

    def fails_and_returns(self):
        self.cluster.kill(0)
        wait_for(lambda: self.cluster.status(1)["controller"] > 0, 30, "another broker is the controller")
        self.write_and_read("absent")
        self.cluster.restart(0)
        wait_for(lambda: self.cluster.ready(0) and 0 in self.partition()["isr"], 30, "broker 0 has caught up")


if __name__ == "__main__":
    results.main()
