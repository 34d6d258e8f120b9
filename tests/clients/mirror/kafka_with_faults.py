"""Apache Kafka with three brokers, whose connections from applications and from each other a test can cut.

PLAINTEXT, the usual listener, is left to the link and the test. The two others are advertised through forwarders.
"""

import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import ports
import wire
from forwarder import Forwarder
from mirroring import SECONDS, Kafka4
from process import wait_for
from schemas import APIS

APPLICATIONS, REPLICATION = "APPLICATIONS", "REPLICATION"
STEADY_BROKER = 0  # answers the test's questions, so it must not fail
SILENCE_S = 1


class KafkaWithFaults(Kafka4):
    HEAP = "256m"

    def __init__(self, *arguments):
        super().__init__(*arguments)
        # A follower that is cut off stays in sync, and so holds the high watermark, until its broker is fenced.
        self.PROPERTIES += ("min.insync.replicas=2", "replica.lag.time.max.ms=600000", "auto.leader.rebalance.enable=false",
                            f"inter.broker.listener.name={REPLICATION}", "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000")
        keys = [(listener, broker) for listener in (APPLICATIONS, REPLICATION) for broker in range(self.brokers)]
        self.bound_ports, self.advertised_ports = ({key: ports.free_port() for key in keys} for _ in range(2))
        self._forwarders = {}

    def open(self, listener, *brokers):
        for key in ((listener, broker) for broker in brokers):
            self._forwarders[key] = Forwarder(self.advertised_ports[key], self.bound_ports[key])

    def close(self, listener, *brokers):
        for broker in brokers:
            self._forwarders.pop((listener, broker)).close()

    def shut_out_applications(self):
        """In the two steps that the manual asks for. librdkafka can get stuck if an answer arrives with the last disconnection."""
        for broker in range(self.brokers):
            self._forwarders[APPLICATIONS, broker].drops_responses = True
        time.sleep(SILENCE_S)
        self.close(APPLICATIONS, *range(self.brokers))

    def restart(self, broker):
        def listeners(chosen):
            usual = f"PLAINTEXT://127.0.0.1:{self.port(broker)},CONTROLLER://127.0.0.1:{self.port(broker) + 100}"
            return ",".join([usual, *(f"{name}://127.0.0.1:{chosen[name, broker]}" for name in (APPLICATIONS, REPLICATION))])
        protocols = ",".join(f"{name}:PLAINTEXT" for name in ("PLAINTEXT", "CONTROLLER", APPLICATIONS, REPLICATION))
        self._script("restart", str(broker), *self.PROPERTIES, f"listener.security.protocol.map={protocols}",
                     f"listeners={listeners(self.bound_ports)}", f"advertised.listeners={listeners(self.advertised_ports)}")

    def start(self):
        for broker in range(self.brokers):
            self.open(APPLICATIONS, broker)
            self.open(REPLICATION, broker)
            self.restart(broker)
        super().start()  # It finds them running, and waits until they are ready.

    def stop(self):
        super().stop()
        for key in list(self._forwarders):
            self.close(*key)

    def ask(self, api, version, **request):
        with wire.Connection(self.port(STEADY_BROKER), seconds=SECONDS) as connection:
            return APIS[api].ask(connection, version, **request)

    def live_brokers(self):
        """Those that are not fenced."""
        return {each["node_id"] - 1 for each in self.ask("Metadata", 9, topics=[])["brokers"]}

    def partitions(self):
        """{(topic, partition): (the leader, the in-sync replicas)}, as brokers' indexes."""
        return {(topic["name"], each["partition_index"]): (each["leader_id"] - 1, {node - 1 for node in each["isr_nodes"]})
                for topic in self.ask("Metadata", 9, topics=None)["topics"] for each in topic["partitions"]}

    def await_full_replication(self):
        def replicated():
            topics = self.ask("Metadata", 9, topics=None)["topics"]
            return all(set(each["isr_nodes"]) == set(each["replica_nodes"]) for topic in topics for each in topic["partitions"])
        wait_for(replicated, 2 * SECONDS, "every replica is in sync", 0.5)

    def create_topic(self, topic, replicas, configs):
        """`replicas` has a list of brokers for each partition."""
        asked = {"name": topic, "num_partitions": -1, "replication_factor": -1,
                 "assignments": [{"partition_index": index, "broker_ids": [broker + 1 for broker in brokers]}
                                 for index, brokers in enumerate(replicas)],
                 "configs": [{"name": key, "value": value} for key, value in configs.items()]}
        (told,) = self.ask("CreateTopics", 5, topics=[asked], timeout_ms=SECONDS * 1000)["topics"]
        assert told["error_code"] == 0, told
        wait_for(lambda: (topic, 0) in self.partitions(), SECONDS, f"{topic} is known")

    def server_log(self, broker):
        return (self.dir / f"node{broker}" / "server.log").read_text(errors="replace")
