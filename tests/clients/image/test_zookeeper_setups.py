"""Brokers that were configured for ZooKeeper never form two clusters (decision 0091). Only the entrypoint runs, without containers."""

import shutil
import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import Kronika, long_form
from entrypoint import READY, SERVING, Service, wait_for_log
from fake_zookeeper import FakeZooKeeper
from kafka_setups import variables
from process import wait_for

CLAIM = "/some/chroot/kronika/cluster"
BROKER_ONE = {"broker_id": 1, "offsets_topic_replication_factor": 1}


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class ZooKeeperSetups(unittest.TestCase):
    def setUp(self):
        self.zookeeper = FakeZooKeeper()
        self.addCleanup(self.zookeeper.stop)

    def start(self, service, host="127.0.0.1", **settings):
        return service.start(variables(listeners=f"PLAINTEXT://127.0.0.1:{service.port}",
                                       zookeeper_connect=f"{host}:{self.zookeeper.port}/some/chroot", **settings))

    def serve(self, service, **settings):
        broker = self.start(service, **settings)
        wait_for_log(broker, READY)
        return broker

    def assert_refused(self, broker, why):
        self.assertEqual(2, broker.wait(60), broker.output())
        self.assertIn(why, broker.output())
        self.assertNotIn(SERVING, broker.output())

    def test_a_single_broker_waits_for_zookeeper_and_restarts(self):
        service = Service(self)
        broker = self.start(service)
        wait_for_log(broker, "waiting for ZooKeeper.*remove KAFKA_ZOOKEEPER_CONNECT")
        self.assertEqual(0, broker.stop())
        self.assertFalse(service.formatted())
        broker = self.start(service)
        self.zookeeper.start()
        wait_for_log(broker, READY)
        self.zookeeper.stop()
        service.kronika("topic", "create", "kept")
        broker.signal(signal.SIGKILL)
        broker.wait(60)
        self.zookeeper.start()
        broker = self.serve(service)
        self.assertIn("kept", service.kronika("topic", "list"))
        broker.stop()
        shutil.rmtree(service.data)
        self.assert_refused(self.start(service), "this broker's volume was replaced")
        self.assertFalse(service.formatted())

    def test_identical_brokers_are_refused_also_after_zookeeper_is_emptied(self):
        services = [Service(self) for _ in range(3)]
        brokers = [self.start(each) for each in services]
        for broker in brokers:
            wait_for_log(broker, "waiting for ZooKeeper")
        self.zookeeper.start()
        for broker in brokers:
            self.assert_refused(broker, "3 brokers use this ZooKeeper")
        self.zookeeper.lose_data()
        self.assert_refused(self.start(services[0]), "an earlier start found that there are other brokers")
        self.assertFalse(any(each.formatted() for each in services))

    @long_form
    def test_the_refusal_lists_the_voters(self):
        brokers = [self.start(Service(self), broker_id=node, advertised_listeners=f"PLAINTEXT://{host}:9092")
                   for node, host in ((7, "left"), (8, "right"))]
        for broker in brokers:
            wait_for_log(broker, "waiting for ZooKeeper")
        self.zookeeper.start()
        for node, broker in enumerate(brokers, 7):
            self.assert_refused(broker, "KAFKA_CONTROLLER_QUORUM_VOTERS=7@left:9192,8@right:9192\n")
            self.assertIn(f"KAFKA_BROKER_ID={node}\n", broker.output())

    @long_form
    def test_a_numbered_broker_forms_no_cluster_while_broker_one_is_down(self):
        self.zookeeper.start()
        service = Service(self)
        second = self.start(service, broker_id=2, offsets_topic_replication_factor=1, advertised_listeners="PLAINTEXT://kafka-2:9092")
        self.assert_refused(second, "the id 2 and the host name kafka-2 imply further brokers")
        self.assertFalse(service.formatted())
        self.serve(Service(self), **BROKER_ONE)

    def test_a_further_directory_does_not_become_a_new_cluster(self):
        service = Service(self)
        (service.data / "topics").mkdir(parents=True)
        (service.data / "owner").write_text("damaged")
        broker = self.start(service, **BROKER_ONE)
        self.assertEqual(1, broker.wait(60), broker.output())
        self.assertIn("no cluster was created", broker.output())
        self.assertEqual(["owner", "topics"], sorted(each.name for each in service.data.iterdir()))

    def test_a_running_broker_restores_its_claim_and_stops_if_it_is_taken(self):
        self.zookeeper.start()
        broker = self.serve(Service(self))
        self.zookeeper.stop()
        self.zookeeper.lose_data()
        late = self.start(Service(self))
        self.zookeeper.start()
        self.assert_refused(late, "has claimed this ZooKeeper")
        self.assertTrue(broker.running())
        self.zookeeper.put(CLAIM, b"another")
        broker.wait(60)
        self.assertIn("stopping this broker", broker.output())

    @long_form
    def test_broker_one_needs_no_zookeeper_but_keeps_others_out(self):
        service = Service(self)
        broker = self.serve(service, **BROKER_ONE)
        self.zookeeper.start()
        wait_for(lambda: self.zookeeper.get(CLAIM), 60, "broker 1 has the claim")
        self.zookeeper.expire_sessions()
        wait_for(lambda: self.zookeeper.get("/some/chroot/kronika/running-1"), 60, "broker 1 has a new session")
        without_id, twin = self.start(Service(self)), self.start(Service(self), **BROKER_ONE)
        self.assert_refused(without_id, "has claimed this ZooKeeper")
        self.assert_refused(twin, "another container with broker id 1 uses")
        # A recreated container without a volume finds the session of its predecessor.
        self.zookeeper.linger = 2
        broker.stop()
        shutil.rmtree(service.data)
        self.serve(service, **BROKER_ONE)

    @long_form
    def test_broker_one_gives_up_on_a_name_of_its_own_host(self):
        broker = self.start(Service(self), host="LOCALHOST", **BROKER_ONE)  # has to be resolved, as the host's name is
        wait_for_log(broker, "waiting for ZooKeeper")
        wait_for_log(broker, READY)

    @long_form
    def test_no_cluster_is_created_beside_kafka(self):
        self.zookeeper.start()
        for path in ("/some/chroot/brokers/ids", "/some/chroot/brokers/ids/1001"):
            self.zookeeper.put(path)
        for settings in ({}, BROKER_ONE):
            service = Service(self)
            broker = self.start(service, **settings)
            wait_for_log(broker, r"waiting for Apache Kafka's brokers \(1001\)")
            self.zookeeper.stop()
            wait_for_log(broker, "waiting for ZooKeeper")
            self.zookeeper.start()
            self.assertFalse(service.formatted())

    @long_form
    def test_of_identical_brokers_with_id_one_only_one_serves_although_zookeeper_is_late(self):
        services = [Service(self) for _ in range(3)]
        brokers = [self.start(each, host="127.1", **BROKER_ONE) for each in services]  # a name that is not the container's own
        for broker in brokers:
            wait_for_log(broker, "waiting for ZooKeeper")
        for broker in brokers:  # for longer than the 20 s that a ZooKeeper at its own address gets
            wait_for(lambda broker=broker: broker.output().count("waiting for ZooKeeper") >= 3 or SERVING in broker.output(), 90,
                     "it has repeated the message twice")
        self.assertFalse(any(each.formatted() for each in services))
        self.zookeeper.start()
        wait_for(lambda: sum(broker.running() for broker in brokers) == 1, 60, "two are refused")
        self.assertEqual(1, sum(each.formatted() for each in services))


if __name__ == "__main__":
    results.main()
