"""gRPC between brokers: a cluster changes over and back under load, with and without TLS, and runs behind the proxies of
docs/reference/hosts.md.

The layers grpc and grpc_tls of the long form run the other chaos tests with it.
"""

import os
import re
import shutil
import signal
import socket
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import manual
import ports
import results
from chaos import ChaosTest
from cluster import BINARY, LONG_FORM, NO_SHARDS, PEER_IS_KAFKA, SMALL_JOURNAL, repeats
from process import ROOT, Process, run, thread_files, wait_for

GRPC = "kronika_peer_grpc_connections"
LANES = 6  # three to each of two other brokers
# The cases choose for themselves, whatever the layer says.
os.environ.pop("KRONIKA_PEER_TRANSPORT", None)
os.environ["PATH"] += ":/usr/sbin"


@clients.needs("kcat")
@clients.needs_kafka_python()
@unittest.skipIf(PEER_IS_KAFKA, "peer_transport is Kronika's")
class GrpcTest(ChaosTest):
    SETTINGS = SMALL_JOURNAL | NO_SHARDS  # shards need sockets
    PARTITIONS = 6

    def wait_for_lanes(self, count):
        wait_for(lambda: all(self.cluster.metric(broker, GRPC) == count for broker in range(self.BROKERS)), 30, f"{count} lanes of gRPC")

    def wait_for_acks(self, load):
        before = len(load.read().acks)
        wait_for(lambda: len(load.read().acks) > before + 500, 30, "the load is acknowledged")

    def assert_nothing_is_lost(self, load):
        load.finish()
        self.assert_load_is_well(load)
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), type(self).__name__)


class ChangeOver(GrpcTest):
    def roll(self, load, transport):
        for broker in range(self.BROKERS):
            self.cluster.configure(broker, peer_transport=transport)
            self.cluster.restart(broker)
            self.wait_until_ready(broker)
            self.wait_in_sync(load.topic)
            self.wait_for_acks(load)

    def runs_grpc(self):
        """By the name of one of its threads."""
        return ["grpc_global_tim"] in thread_files(self.cluster.pid(0), "comm").values()

    @repeats("three brokers behind HAProxy")
    def test_over_and_back(self):
        load = self.load(self.create("changed"), bytes_per_second=2_000_000)
        for transport, lanes in (("accept_grpc", 0), ("grpc", LANES), ("accept_grpc", 0), ("sockets", 0)):
            self.roll(load, transport)
            self.wait_for_lanes(lanes)
            self.assertEqual(transport != "sockets", self.runs_grpc())
        self.assert_nothing_is_lost(load)
        with socket.create_connection(("127.0.0.1", self.cluster.port(0) + ports.OFFSETS[1])) as stranger:
            stranger.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
            wait_for(lambda: "on the inter-broker port" in self.cluster.log(0), 30, "a caller with gRPC is refused")
        self.assertFalse(self.runs_grpc())


class ChangeOverWithTls(ChangeOver):
    @classmethod
    def before_start(cls):
        cls.cluster.found()
        certificates = cls.folder / "certs"
        run([BINARY, "cert", "create", "--dir", certificates, "--founding", cls.cluster.dir / "founding"])
        for broker in range(cls.BROKERS):
            own = certificates / f"broker-{broker + 1}"
            cls.cluster.configure(broker, peer_tls="require", peer_tls_certificate=own / "peer.pem", peer_tls_key=own / "peer.key",
                                  peer_tls_authority=own / "peer-ca.pem")

    def wait_for_lanes(self, count):
        super().wait_for_lanes(count)
        self.assertEqual(0, self.cluster.metric(0, "kronika_peer_plain_connections"))


class BehindProxy:
    """The brokers know no address of each other but the proxy's. It passes only the service of peer.proto, under the authority that was
    dialled."""

    PROGRAM = ""

    @classmethod
    def missing(cls):
        return super().missing() or (None if shutil.which(cls.PROGRAM) else f"{cls.PROGRAM} is not installed")

    @classmethod
    def before_start(cls):
        cluster = cls.cluster
        first = ports.base_port(cls.BROKERS, (0,))
        addresses = [f"127.0.0.1:{first + broker}" for broker in range(cls.BROKERS)]
        peers = ",".join(f"{broker + 1}@{address}" for broker, address in enumerate(addresses))
        cluster.found()
        (cluster.dir / "founding").write_text(run([BINARY, "format", "--brokers", peers]).stdout)
        (example,) = [block.text for block in manual.blocks("hosts.md") if block.language == cls.PROGRAM]
        declared = re.search(r"package (\w+);.*service (\w+) {.*rpc (\w+)", (ROOT / "proto" / "peer.proto").read_text(), re.DOTALL)
        routes = ""
        for broker, address in enumerate(addresses):
            cluster.configure(broker, peer_transport="grpc", cluster_peers=f"{broker + 1}@{address}")
            shutil.rmtree(cluster.data(broker))
            run([BINARY, "format", "--config", cluster.config(broker), "--from", cluster.dir / "founding"])
            targets = {"9192": str(cluster.port(broker) + ports.OFFSETS[1]), "9193": address, ":9193": address}
            route = re.sub(":?9193|9192", lambda port, targets=targets: targets[port[0]], example)
            routes += cls.restricted(route.replace("kronika_peers", f"broker{broker}"), address, "/{}.{}/{}".format(*declared.groups()))
        (cls.folder / "proxy.conf").write_text(cls.whole(routes))
        cls.start_proxy()

    @classmethod
    def start_proxy(cls):
        cls.proxy = cls.enterClassContext(Process(cls.command(cls.folder / "proxy.conf"), cls.folder / "proxy.log"))

    def test_all_peer_traffic_passes_it(self):
        topic = self.create("proxied", **{"max.message.bytes": "4000000"})
        load = self.load(topic, bytes_per_second=4_000_000)
        self.wait_for_lanes(LANES)
        self.wait_for_acks(load)
        self.cluster.kill(1)
        self.wait_for_acks(load)
        self.cluster.restart(1)
        self.wait_until_ready(1)
        self.wait_in_sync(topic)
        for stop in (signal.SIGKILL, signal.SIGSTOP) if LONG_FORM else (signal.SIGKILL,):
            self.proxy.signal(stop)
            self.wait_for_lanes(0)
            self.proxy.signal(signal.SIGKILL)
            self.proxy.wait(10)
            self.start_proxy()
            self.wait_for_lanes(LANES)
            self.wait_for_acks(load)
        self.assert_nothing_is_lost(load)


class BehindHaproxy(BehindProxy, GrpcTest):
    PROGRAM = "haproxy"

    @staticmethod
    def restricted(route, address, path):
        return f"{route}  http-request deny unless {{ hdr(host) {address} }} {{ path {path} }}\n"

    @staticmethod
    def whole(routes):
        return f"global\n  maxconn 100\n  nbthread 1\n{routes}"

    @staticmethod
    def command(settings):
        return ["haproxy", "-db", "-f", settings]


@repeats("the same behind HAProxy")
class BehindNginx(BehindProxy, GrpcTest):
    PROGRAM = "nginx"

    @staticmethod
    def restricted(route, address, path):
        return route.replace("  location",
                             f'  set $asked $http_host$uri;\n  if ($asked != "{address}{path}") {{ return 403; }}\n  location')

    @staticmethod
    def whole(routes):
        folders = "".join(f"{kind}_temp_path .;\n" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        return f"daemon off;\nmaster_process off;\npid nginx.pid;\nevents {{}}\nhttp {{\naccess_log off;\n{folders}{routes}}}\n"

    @staticmethod
    def command(settings):
        return ["nginx", "-p", settings.parent, "-e", "stderr", "-c", settings]


if __name__ == "__main__":
    results.main()
