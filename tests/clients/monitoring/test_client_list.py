"""`kronika client list` and the console's view of clients, with enforced ACLs."""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from browser import MARKUP
from cluster import BINARY
from process import run
from visitors import VisitorTest


class ClientList(VisitorTest):
    def listed(self, *words):
        return json.loads(self.cluster.command("client", "list", "--format", "json", *words).stdout)

    def connect(self, client_id, broker=0):
        """As alice, with a library of the name test-library."""
        connection = self.enterContext(self.cluster.connect(broker, "SASL_SSL", "alice", client=client_id))
        connection.request(wire.API_VERSIONS, 3, wire.compact_string("test-library") + wire.compact_string("1.2") + b"\0", flexible=True)
        return connection

    def test_connections_of_one_client_are_summed_over_brokers(self):
        connections = [self.connect("orders", broker) for broker in range(3)]
        self.connect("orders-idle")
        for _ in range(4):
            connections[1].produce("forbidden", wire.batch([b"v" * 10_000], 0))
        row, = self.listed("orders")
        self.assertEqual(["alice", "test-library", "1.2", "127.0.0.1", [1, 2, 3], 3, 7, 4, "Produce: TOPIC_AUTHORIZATION_FAILED"],
                         [row[key] for key in ("user", "library", "version", "address", "brokers", "connections", "requests", "errors",
                                               "last_error")])
        self.assertGreater(row["bytes_in_per_second"], 1000)
        self.assertEqual(["orders"], [each["client_id"] for each in self.listed("--user", "alice", "--sort", "errors", "--limit", "1")])
        single, = self.listed("orders", "--connections", "--broker", "2")
        self.assertEqual(f"127.0.0.1:{connections[1].socket.getsockname()[1]}", single["address"])
        self.open("clients", filter="orders", sort="errors")
        self.expect_rows([("orders", "3", "4"), ("orders-idle", "1", "0")], "Clients", "Client id", "Connections", "Errors")

    def test_it_needs_describe_on_the_cluster(self):
        words = [BINARY, "client", "list", "-b", self.cluster.addresses("SSL"), "--command-config", self.cluster.properties("SSL", "ops")]
        self.assertIn("CLUSTER_AUTHORIZATION_FAILED", run(words, check=False).stderr)
        self.cluster.allow("User:CN=ops", "describe", "cluster")
        self.assertIn("CN=ops", run(words).stdout)
        self.log_in("alice")
        self.open("clients")
        self.expect_text("kronika acl add")

    def test_the_console_shows_names_as_text(self):
        self.connect(MARKUP, 2)
        self.open("clients", filter="test-library", sort="requests")
        self.expect_rows([("alice", MARKUP, "test-library 1.2", "1")], "Clients", "User", "Client id", "Library", "Connections")
        self.expect_no_markup()


if __name__ == "__main__":
    results.main()
