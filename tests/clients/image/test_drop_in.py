"""The image in place of a Kafka image (docs/reference/containers.md). The short form runs only its entrypoint, without a container."""

import json
import re
import shutil
import socket
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import containers
import results
from cluster import BINARY, LONG_FORM, Kronika, long_form
from compose import HOST, Compose
from entrypoint import READY, SERVING, Service, wait_for_log
from kafka_setups import MODULES, PASSWORD, PLAIN_MODULE, apache, bitnami, confluent, variables
from ports import free_port
from process import ROOT, run, wait_for

MISSING = (not LONG_FORM and "only in the long form") or Kronika.missing() or containers.missing()
KEY_STORE = {"ssl_keystore_filename": "kafka.keystore.jks", "ssl_keystore_credentials": "password", "ssl_key_credentials": "password"}


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class Entrypoint(unittest.TestCase):
    def test_variables_apply_except_on_the_volume_of_an_earlier_image(self):
        service, own = Service(self), free_port()
        environment = variables(listeners=f"PLAINTEXT://127.0.0.1:{own}", heap_opts="-Xmx1g", port="tcp://127.0.0.1:1")
        with service.start(environment) as broker:
            wait_for_log(broker, READY)
            run([BINARY, "topic", "create", "first", "-b", f"127.0.0.1:{own}"])
            self.assertRegex(broker.output(), "using KAFKA_LISTENERS\n.*KAFKA_HEAP_OPTS has no effect")
        (service.data / ".kronika-image").unlink()
        refused = service.start(environment | variables(log_retention_hours=-1, ssl_client_auth="required"))
        wait_for_log(refused, "KAFKA_LOG_RETENTION_HOURS, KAFKA_SSL_CLIENT_AUTH would be ignored|" + SERVING)
        self.assertEqual(2, refused.wait(10))
        with service.start(environment) as broker:
            wait_for_log(broker, SERVING)
            self.assertIn("ignoring KAFKA_LISTENERS", broker.output())
            self.assertIn(f"advertising PLAINTEXT://127.0.0.1:{service.port} to clients", broker.output())
            self.assertIn("first", service.kronika("topic", "list"))

    def test_the_host_name_is_advertised_where_the_vendor_would(self):
        for environment, host in (({"ALLOW_PLAINTEXT_LISTENER": "yes"}, socket.gethostname()), (variables(num_partitions=3), "127.0.0.1")):
            service = Service(self)
            own = variables(port=service.port) | {"KRONIKA_LISTENERS": f"PLAINTEXT://127.0.0.1:{service.port}"}
            with service.start(environment | own) as broker:
                wait_for_log(broker, f"advertising PLAINTEXT://{re.escape(host)}:{service.port} to clients")

    def test_wurstmeister_addresses_and_topics(self):
        service, published = Service(self), free_port()
        address = variables(host_name="127.0.0.1", port=service.port) | {"HOSTNAME_COMMAND": "echo localhost"}
        topics = variables(create_topics="prices:3:1:compact,delete\n plain:2:1\nlarge:1:3\n", create_topics_separator="$'\n'")
        elsewhere = variables(advertised_port="_{PORT_COMMAND}") | {"PORT_COMMAND": f"echo {published}"}
        with service.start(address | topics | elsewhere, "start-kafka.sh") as broker:
            wait_for_log(broker, READY)
            for line in (f"advertising PLAINTEXT://localhost:{published} ", "topic large was not created"):
                self.assertIn(line, broker.output())
        with service.start(address | variables(create_topics="plain:5:1,bad:x:1, later:4:1")) as broker:
            wait_for_log(broker, READY)
            self.assertIn('cannot create "bad:x:1"', broker.output())
            self.assertIn("compact,delete", service.kronika("topic", "describe", "prices"))
            listed = json.loads(service.kronika("topic", "list", "--format", "json"))
            self.assertEqual({"prices": 3, "plain": 2, "later": 4}, {each["name"]: each["partitions"] for each in listed})
        failed = service.start(address | {"HOSTNAME_COMMAND": "false"})
        self.assertEqual(2, failed.wait(60))
        self.assertIn("set KAFKA_ADVERTISED_HOST_NAME instead", failed.output())

    def test_the_advice_to_a_broker_of_dedicated_controllers(self):
        service = Service(self)
        refused = service.start(variables("KAFKA_CFG_", node_id=4, process_roles="broker", controller_quorum_voters="1@controller:9093",
                                          controller_listener_names="QUORUM", advertised_listeners="PLAINTEXT://left:9092"))
        self.assertEqual(2, refused.wait(60))
        self.assertIn("only broker, remove KAFKA_CFG_PROCESS_ROLES and KAFKA_CFG_CONTROLLER_QUORUM_VOTERS.", refused.output())
        self.assertEqual(["NODE_ID=4", "PROCESS_ROLES=broker,controller", "LISTENERS=PLAINTEXT://:9092,QUORUM://:9192",
                          "CONTROLLER_QUORUM_VOTERS=4@left:9192,ID@HOST:9192,..."], re.findall(r"  KAFKA_CFG_(.*)", refused.output()))
        self.assertFalse(service.data.exists())

    @long_form
    def test_a_broker_forms_no_cluster_beside_real_voters(self):
        voter, other, port = Service(self), Service(self), free_port()
        shared = variables(controller_quorum_voters=f"1@127.0.0.1:{port}", offsets_topic_replication_factor=1)
        refused = other.start(shared | variables(node_id=2, process_roles="broker", listeners=f"PLAINTEXT://127.0.0.1:{other.port}"))
        wait_for_log(refused, "waiting for a controller's container")
        voter.start(shared | variables(node_id=1, listeners=f"PLAINTEXT://127.0.0.1:{voter.port},CONTROLLER://127.0.0.1:{port}"))
        self.assertEqual(2, refused.wait(60))
        self.assertIn("would form a second cluster", refused.output())
        self.assertFalse(other.formatted())

    @long_form
    def test_a_dedicated_controller_beside_real_voters_is_refused(self):
        voter, own, other = Service(self), free_port(), free_port()
        shared = variables(controller_quorum_voters=f"1@127.0.0.1:{own},2@127.0.0.1:{other}")
        controller = Service(self).start(shared | variables(node_id=2, process_roles="controller"))
        voter.start(shared | variables(node_id=1, listeners=f"PLAINTEXT://127.0.0.1:{voter.port},CONTROLLER://127.0.0.1:{own}"))
        self.assertEqual(2, controller.wait(60))
        self.assertIn("KAFKA_PROCESS_ROLES=broker,controller", controller.output())
        self.assertFalse(voter.formatted())

    def test_no_voters_are_derived_for_a_broker_outside_the_first_ones(self):
        for node, host in ((4, "kafka-4"), (0, "kafka-0"), (2, "kafka-1"), (None, "kafka-1"), (1, "10.0.0.1"), (1, "3fa9c0de77b1")):
            refused = Service(self).start(variables(zookeeper_connect="127.0.0.1:1", broker_id=node, offsets_topic_replication_factor=3,
                                                    advertised_listeners=f"PLAINTEXT://{host}:9092"))
            self.assertEqual(2, refused.wait(60), host)
            self.assertIn("a replication factor of 3 implies several brokers", refused.output())


def make_secrets(folder):
    """One self-signed certificate serves as the broker's, the client's and the CA's."""
    folder.mkdir()
    key, certificate = folder / "kafka.keystore.key", folder / "kafka.keystore.pem"
    run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=kafka",
         "-addext", "subjectAltName=DNS:localhost,DNS:kafka-0,DNS:kafka-1", "-keyout", key, "-out", certificate])
    for name, words in (("kafka.keystore.jks", ["-inkey", key]), ("kafka.truststore.jks", ["-nokeys"])):
        run(["openssl", "pkcs12", "-export", "-in", certificate, *words, "-passout", f"pass:{PASSWORD}", "-out", folder / name])
    (folder / "password").write_text(PASSWORD + "\n")
    (folder / "jaas.conf").write_text(f"KafkaServer {{\n  {PLAIN_MODULE}\n}};\n")
    run(["chmod", "-R", "a+rX", folder])


def login(protocol, mechanism, user="alice", password=PASSWORD):
    return [f"security.protocol={protocol}", f"sasl.mechanism={mechanism}", f"sasl.username={user}", f"sasl.password={password}"]


@clients.needs("kcat", "curl", "haproxy", "openssl")
@unittest.skipIf(MISSING, MISSING)
class DropIn(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        cls.image, cls.secrets = containers.UnpackedImage(folder), folder / "secrets"
        make_secrets(cls.secrets)

    def compose(self, services, secrets="/etc/kafka/secrets"):
        self.brokers = list(services)
        complete = {name: each | {"image": self.image.name, "hostname": name,
                                  "volumes": [f"own-{name}:/var/lib/kronika", f"secrets:{secrets}", *each.get("volumes", [])]}
                    for name, each in (services | {"application": {}}).items()}
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-"))
        self.stage = self.enterContext(Compose(self.image, folder, complete))
        shutil.copytree(self.secrets, self.stage.volume("secrets"))
        self.stage.publish_ports()

    def up(self):
        self.stage.up(*self.brokers)
        for name in self.brokers:
            wait_for_log(self.stage.containers[name], READY)
            self.assertNotIn(PASSWORD, self.stage.containers[name].output())
        self.stage.wait_until_healthy(*self.brokers)

    def kcat(self, where, settings, *words, stdin=None):
        address = "localhost:29092" if where == HOST else f"{self.brokers[0]}:19092"
        settings = [*settings, f"ssl.ca.location={self.secrets}/kafka.keystore.pem"]
        return self.stage.call(where, "kcat", "-b", address, *(f"-X{each}" for each in settings), *words, stdin=stdin)

    def assert_round_trip(self, settings=(), reader="application"):
        self.kcat(HOST, settings, "-P", "-t", "first", stdin="hello\n")
        self.assertEqual("hello\n", self.kcat(reader, settings, "-C", "-t", "first", "-e"))

    def assert_works(self, services, settings=(), **mounts):
        self.compose(services, **mounts)
        self.up()
        wait_for(lambda: len(json.loads(self.kcat(HOST, settings, "-LJ"))["brokers"]) == len(services), 60, "one cluster of all brokers")
        self.assert_round_trip(settings)
        for name in services:
            self.assertTrue(any(self.stage.volume(name).rglob("identity")), "the data is not on the vendor's volume")

    def assert_denied(self, settings, why):
        with self.assertRaisesRegex(AssertionError, why):
            self.kcat(HOST, settings, "-C", "-t", "first", "-e", "-m", "2")

    def assert_admin_port_closed(self):
        """Other containers do not reach it, and a process in the broker's own network needs a login."""
        name, = self.brokers
        self.assertEqual(1, self.stage.create("application", command=["nc", "-z", name, "9644"]).run(check=False).returncode)
        self.stage.call(name, "curl", "-fs", "--noproxy", "*", "--retry", "30", "--retry-delay", "1", "127.0.0.1:9644/readyz/replicas")
        self.assertEqual([], json.loads(self.stage.call(name, sys.executable, ROOT / "tests/support/doors.py", "http://127.0.0.1:9644")))

    def assert_stops(self, way_out):
        for name in self.brokers:
            container = self.stage.create(name)
            before = sorted(self.stage.volume(name).rglob("*"))
            refused = container.run(check=False)
            self.assertNotEqual(0, refused.returncode)
            self.assertIn(way_out, refused.stderr)
            self.assertEqual(before, sorted(self.stage.volume(name).rglob("*")))

    def assert_small(self, volume):
        wait_for((self.stage.volume(volume) / "room.reserved").exists, 60, "the broker has allocated its disk reserve")
        self.assertLess(sum(each.stat().st_blocks * 512 for each in self.stage.volume(volume).rglob("*")), 100_000_000)

    def test_apache_one_broker_restarts(self):
        self.assert_works(apache())
        self.assertNotIn("are on loopback", self.stage.containers["kafka-1"].output())
        self.assert_small("kafka-1")
        self.assertEqual(0, self.stage.containers["kafka-1"].stop())
        self.up()
        self.assertEqual("hello\n", self.kcat(HOST, (), "-C", "-t", "first", "-e"))

    def test_apache_three_brokers_and_two_emptied_volumes(self):
        self.assert_works(apache((1, 2, 3)))
        emptied, running = self.brokers[:2], self.stage.containers
        for name in self.brokers:
            running[name].stop("KILL")
        for name in emptied:
            shutil.rmtree(self.stage.volume(name))
        for started, reason in ((emptied, "waiting for voter 3 to answer"), (["kafka-3"], "broker 3 already belongs to a cluster")):
            self.stage.up(*started)
            for name in emptied:
                wait_for_log(running[name], reason)
            for name in emptied:
                self.assertNotIn(SERVING, running[name].output())
                identity = self.stage.volume(name) / "identity"
                self.assertFalse(identity.exists() and "\nvoter " in identity.read_text(), "it has founded a cluster")

    def test_apache_tls_with_client_certificates(self):
        own = [f"ssl.certificate.location={self.secrets}/kafka.keystore.pem", f"ssl.key.location={self.secrets}/kafka.keystore.key"]
        self.assert_works(apache(protocol="SSL", ssl_client_auth="required", ssl_truststore_filename="kafka.truststore.jks",
                                 ssl_truststore_credentials="password", **KEY_STORE), ["security.protocol=SSL", *own])
        self.assert_denied(["security.protocol=SSL"], "SSL|transport")
        self.assert_admin_port_closed()

    def dedicated(self, ids, **settings):
        """The brokers have the ids that follow the controller's, on hosts that are numbered from 1."""
        services = apache(ids, process_roles="broker", controller_quorum_voters="1@controller:9093", **settings)
        for node in ids:
            listeners = services[f"kafka-{node}"]["environment"]["KAFKA_LISTENERS"].rpartition(",")[0]
            services[f"kafka-{node}"]["environment"] |= variables(node_id=node + 1, listeners=listeners)
        return services

    def test_apache_brokers_with_a_dedicated_controller(self):
        controller = variables(node_id=1, process_roles="controller", controller_quorum_voters="1@controller:9093")
        for ids in ((1,), (1, 2, 3)):
            services = self.dedicated(ids, offsets_topic_replication_factor=1 if len(ids) == 1 else None)
            self.compose(services | {"controller": {"environment": controller}})
            self.brokers = list(services)
            self.stage.up("controller")
            self.up()
            wait_for(lambda ids=ids: len(json.loads(self.kcat(HOST, (), "-LJ"))["brokers"]) == len(ids), 60, "one cluster of all brokers")
            self.assert_round_trip()
            self.assertEqual(0, self.stage.containers["controller"].stop())
            self.assertEqual([], list(self.stage.volume("own-controller").iterdir()))
            self.doCleanups()

    def test_voters_whose_names_are_twice_in_the_hosts_file(self):
        self.compose(confluent((1, 2, 3)))
        for name in self.brokers:
            self.stage.call(name, "sh", "-c", 'lines=$(cat /etc/hosts); echo "$lines" >>/etc/hosts')
        self.up()
        self.assert_round_trip()

    def test_a_listener_on_localhost_takes_ipv4_although_the_name_has_both(self):
        self.compose(apache(listeners="PLAINTEXT://localhost:9092,CONTROLLER://:9093", advertised_listeners="PLAINTEXT://localhost:9092",
                            inter_broker_listener_name="PLAINTEXT"))
        self.stage.call("kafka-1", "sh", "-c", 'lines=$(cat /etc/hosts); printf "::1 localhost\\n%s\\n" "$lines" >/etc/hosts')
        self.stage.up("kafka-1")
        broker = self.stage.containers["kafka-1"]
        wait_for_log(broker, READY)
        broker.execute("nc", "-z", "127.0.0.1", "9092")
        self.assertIn("published ports and other containers do not reach", broker.output())

    def test_confluent_with_an_init_container(self):
        self.assert_works(confluent())
        script = "cub kafka-ready -b kafka-1:19092 1 30 && kafka-topics --bootstrap-server kafka-1:19092 --create --topic made"
        self.stage.create("application", command=["bash", "-c", script], environment=variables(broker_id="ignored")).run()
        self.assertIn('"made"', self.kcat(HOST, (), "-L"))

    def test_confluent_one_broker_whose_zookeeper_was_removed(self):
        self.assert_works(confluent(zookeeper_connect="removed:2181"))

    def test_confluent_three_brokers_with_zookeeper_and_an_emptied_broker_one(self):
        self.assert_works(confluent((1, 2, 3), zookeeper_connect="application:2181", create_topics="made:2:3"))
        self.assertIn('"made" with 2 partitions', self.kcat(HOST, (), "-L"))
        for name in self.brokers:
            self.stage.containers[name].stop("KILL")
        shutil.rmtree(self.stage.volume("kafka-1"))
        self.stage.up("kafka-1")
        wait_for_log(self.stage.containers["kafka-1"], "waiting for voters 2, 3 to answer")

    def test_wurstmeister_keeps_its_data_in_a_recreated_container(self):
        services = confluent()
        services["kafka-1"] |= {"volumes": ["kafka-1:/kafka"], "command": ["start-kafka.sh"]}
        services["kafka-1"]["environment"] |= {"RACK_COMMAND": "route -n | awk '/U[ \t]/ {print $1}'"}
        self.assert_works(services)
        self.assertIn("10.99.0.0", self.stage.containers["kafka-1"].execute("kronika", "cluster", "info", "-b", "kafka-1:19092").stdout)
        self.stage.containers["kafka-1"].stop()
        self.stage.services["kafka-1"]["hostname"] = "another"
        self.up()
        self.assertEqual("hello\n", self.kcat(HOST, (), "-C", "-t", "first", "-e"))

    def test_scripts_at_the_path_of_wurstmeisters_volume_are_left_alone(self):
        services = confluent()
        services["kafka-1"]["volumes"] = ["kafka-1:/kafka"]
        self.compose(services)
        self.stage.volume("kafka-1").mkdir()
        (self.stage.volume("kafka-1") / "init.sh").touch()
        self.up()
        self.assertTrue((self.stage.volume("own-kafka-1") / "identity").exists())

    def test_a_directory_of_the_vendors_user(self):
        for owner, services in ((1000, confluent()), (1001, bitnami())):
            self.compose(services)
            name, = self.brokers
            self.stage.volume(name).mkdir(0o700)
            shutil.chown(self.stage.volume(name), owner, owner)
            self.assert_stops(f'user: "{owner}"')
            self.stage.services[name]["security_opt"] = []
            for _ in ("created", "restarted"):
                self.up()
                self.assertEqual(0, self.stage.containers[name].stop())
            self.assertEqual([owner], [each.stat().st_uid for each in self.stage.volume(name).rglob("identity")])
            self.doCleanups()

    def test_confluent_sasl_with_a_jaas_file_and_acls(self):
        self.assert_works(confluent(protocol="SASL_SSL", sasl_enabled_mechanisms="PLAIN", sasl_mechanism_inter_broker_protocol="PLAIN",
                                    opts="-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf", super_users="User:alice",
                                    authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer", **KEY_STORE),
                          login("SASL_SSL", "PLAIN"))
        self.assert_denied(login("SASL_SSL", "PLAIN", "bob"), "uthorization failed")
        self.assert_admin_port_closed()

    def test_bitnami_one_broker(self):
        self.assert_works(bitnami())

    def test_bitnami_three_brokers(self):
        self.assert_works(bitnami((0, 1, 2)))

    def test_bitnami_sasl_users(self):
        self.assert_works(bitnami(protocol="SASL_PLAINTEXT", client_users="bob,alice", client_passwords=f"other,{PASSWORD}"),
                          login("SASL_PLAINTEXT", "PLAIN"))
        self.kcat(HOST, login("SASL_PLAINTEXT", "SCRAM-SHA-512"), "-L")
        self.assert_denied(login("SASL_PLAINTEXT", "PLAIN", "bob"), "uthentication")
        self.assert_admin_port_closed()
        self.stage.containers["kafka-0"].stop()
        self.up()
        self.stage.containers["kafka-0"].stop()
        self.stage.services["kafka-0"]["environment"] |= variables(client_passwords="other,changed")
        self.assert_stops("kronika user")

    def test_bitnami_tls_with_pem_files(self):
        self.assert_works(bitnami(protocol="SSL", tls_type="PEM", tls_client_auth="none"), ["security.protocol=SSL"],
                          secrets="/opt/bitnami/kafka/config/certs")

    def test_kafka_data_stops_the_start_unless_the_own_volume_has_a_cluster(self):
        self.compose(confluent())
        self.stage.create("kafka-1")
        (self.stage.volume("kafka-1") / "meta.properties").write_text("version=1\n")
        self.assert_stops("kronika import")
        trial = self.stage.create("kafka-1", environment={}, volumes=["own-kafka-1:/var/lib/kronika"]).start()
        wait_for_log(trial, SERVING)
        self.assert_small("own-kafka-1")
        trial.stop()
        self.up()
        self.assert_round_trip()
        self.assertEqual(["meta.properties"], [each.name for each in self.stage.volume("kafka-1").iterdir()])

    def test_testcontainers(self):
        for name, module in MODULES.items():
            with self.subTest(name):
                self.replay(name, module)
            self.doCleanups()

    def replay(self, name, module):
        command = ["-c", f"while [ ! -f {module.path} ]; do sleep 0.1; done; {module.interpreter} {module.path}"]
        service = {"entrypoint": ["sh"], "command": command} if module.replaces_entrypoint else {"command": ["sh", *command]}
        self.compose({"kafka": service | {"environment": module.environment, "read_only": False,
                                          "ports": [f"127.0.0.1:29092:{module.ports[0]}"]}})
        configure, draft = self.image.root / "etc/confluent/docker/configure", self.image.root / "draft"
        self.addCleanup(configure.write_text, configure.read_text())
        container = self.stage.create("kafka").start()
        draft.write_text("\n".join(["#!/bin/bash", *module.lines]))
        draft.chmod(0o755)
        begin = time.monotonic()
        self.addCleanup(draft.rename(self.image.root / module.path[1:]).unlink)
        if module.log:
            wait_for_log(container, module.log)
        else:
            probe = " && ".join(f"</dev/tcp/localhost/{port}" for port in module.ports)
            wait_for(lambda: container.execute("bash", "-c", probe, check=False).returncode == 0, 60, "the ports are open")
        print(f"{name}: ready after {time.monotonic() - begin:.2f} s")
        self.assertNotRegex(container.output(), "Permission denied|not found")
        self.assert_round_trip(reader=HOST)


if __name__ == "__main__":
    results.main()
