"""Compose services in the shapes of Apache's, Confluent's and Bitnami's examples, and what Testcontainers' Kafka modules do."""

from dataclasses import dataclass

CLUSTER_ID = "q1Sh-9_ISia_zwGINzRvyQ"
PASSWORD = "not-in-the-log"
PORT_CHECK = "nc -z localhost 19092"
PLAIN_MODULE = f'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="{PASSWORD}" user_bob="{PASSWORD}";'


def variables(prefix="KAFKA_", **settings):
    return {prefix + name.upper(): value for name, value in settings.items() if value is not None}


def brokers(ids, volume, check, protocol="PLAINTEXT", prefix="KAFKA_", **settings):
    """Clients on the host use localhost:29092 and the following ports, and those in containers kafka-ID:19092."""
    services = {}
    for port, node in enumerate(ids, 29092):
        usual = {"broker_id" if "zookeeper_connect" in settings else "node_id": node,
                 "advertised_listeners": f"INSIDE://kafka-{node}:19092,FOR_HOST://localhost:{port}",
                 "listener_security_protocol_map": f"CONTROLLER:PLAINTEXT,INSIDE:{protocol},FOR_HOST:{protocol}",
                 "inter_broker_listener_name": "INSIDE", "offsets_topic_replication_factor": len(ids)}
        if "zookeeper_connect" not in settings:
            usual |= {"listeners": f"INSIDE://:19092,FOR_HOST://0.0.0.0:{port},CONTROLLER://kafka-{node}:9093",
                      "process_roles": "broker,controller", "controller_listener_names": "CONTROLLER",
                      "controller_quorum_voters": ",".join(f"{each}@kafka-{each}:9093" for each in ids)}
        identity = {"CLUSTER_ID" if prefix == "KAFKA_" else "KAFKA_KRAFT_CLUSTER_ID": CLUSTER_ID}
        services[f"kafka-{node}"] = {"environment": variables(prefix, **(usual | settings)) | identity,
                                     "ports": [f"127.0.0.1:{port}:{port}"], "volumes": [f"kafka-{node}:{volume}"],
                                     "healthcheck": {"test": ["CMD", "sh", "-c", check if protocol == "PLAINTEXT" else PORT_CHECK]}}
    return services


def apache(ids=(1,), **settings):
    check = "/opt/kafka/bin/kafka-cluster.sh cluster-id --bootstrap-server localhost:19092 | grep -x 'Cluster ID: " + CLUSTER_ID + "'"
    return brokers(ids, "/tmp/kraft-combined-logs", check, log_dirs="/tmp/kraft-combined-logs", **settings)


def confluent(ids=(1,), **settings):
    check = "/usr/bin/kafka-broker-api-versions --bootstrap-server localhost:19092"
    return brokers(ids, "/var/lib/kafka/data", check, jmx_port=9101, **settings)


def bitnami(ids=(0,), protocol="PLAINTEXT", **own):
    services = brokers(ids, "/bitnami", "kafka-topics.sh --list --bootstrap-server localhost:19092", protocol, "KAFKA_CFG_")
    for service in services.values():
        service["environment"] |= variables(**own)
    return services


@dataclass
class Module:
    """The container waits for `path`, to which the module copies a script once it knows the published port."""

    path: str
    interpreter: str
    lines: list
    environment: dict
    log: str = ""  # without it, the module waits until the ports are open
    ports: tuple = (9093,)
    replaces_entrypoint: bool = True


def module_variables(port, broker_port, kraft):
    listeners = f"PLAINTEXT://0.0.0.0:{port},BROKER://0.0.0.0:{broker_port}"
    common = variables(listeners=listeners, listener_security_protocol_map="BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                       inter_broker_listener_name="BROKER", broker_id=1, offsets_topic_replication_factor=1,
                       offsets_topic_num_partitions=1, transaction_state_log_replication_factor=1, transaction_state_log_min_isr=1,
                       log_flush_interval_messages=2**63 - 1, group_initial_rebalance_delay_ms=0)
    if not kraft:
        return common | variables(zookeeper_connect="localhost:2181")
    return common | variables(listeners=listeners + ",CONTROLLER://0.0.0.0:9094", node_id=1, process_roles="broker,controller",
                              controller_listener_names="CONTROLLER", controller_quorum_voters="1@localhost:9094")


DOCKER = "/etc/confluent/docker"
ADVERTISE = "export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092,BROKER://"
ZOOKEEPER = ["echo 'clientPort=2181' > zookeeper.properties", "zookeeper-server-start zookeeper.properties &"]
FORMAT = [f"sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' {DOCKER}/configure",
          "echo 'kafka-storage format --ignore-formatted -t \"$(kafka-storage random-uuid)\" -c /etc/kafka/kafka.properties'"
          f" >> {DOCKER}/configure"]
SKIP_CHECKS = f"echo '' > {DOCKER}/ensure"
LAUNCH = [ADVERTISE + "$(hostname -i):9092", f". {DOCKER}/bash-config", f"{DOCKER}/configure", f"{DOCKER}/launch"]
RUN = [ADVERTISE + "kafka:9092", SKIP_CHECKS, f"{DOCKER}/run"]
RUNNING, STARTED = "Transitioning from RECOVERY to RUNNING", r"\[KafkaServer id=\d+\] started"
KRAFT, WITH_ZOOKEEPER = module_variables(9093, 9092, kraft=True), module_variables(9093, 9092, kraft=False)
JAVA = module_variables(9092, 9093, kraft=True) | {"CLUSTER_ID": CLUSTER_ID}

MODULES = {
    "java_apache": Module("/tmp/testcontainers_start.sh", "", [ADVERTISE + "kafka:9093", "/etc/kafka/docker/run"], JAVA, RUNNING, (9092,),
                          replaces_entrypoint=False),
    "java_confluent": Module("/tmp/testcontainers_start.sh", "", [ADVERTISE + "kafka:9093", f"{DOCKER}/run"], JAVA, RUNNING, (9092,),
                             replaces_entrypoint=False),
    "python": Module("/tc-start.sh", "sh", ZOOKEEPER + LAUNCH, WITH_ZOOKEEPER, STARTED, replaces_entrypoint=False),
    "python_kraft": Module("/tc-start.sh", "sh", FORMAT + LAUNCH, KRAFT | {"CLUSTER_ID": "MkU3OEVBNTcwNTJENDM2Qk"}, "Kafka Server started",
                           replaces_entrypoint=False),
    "go": Module("/usr/sbin/testcontainers_start.sh", "bash", [*FORMAT, SKIP_CHECKS, *LAUNCH], KRAFT, RUNNING),
    "node": Module("/testcontainers_start.sh", "", ZOOKEEPER + RUN, WITH_ZOOKEEPER, ports=(9093, 2181)),
    "node_kraft": Module("/testcontainers_start.sh", "", FORMAT + RUN, KRAFT | {"CLUSTER_ID": CLUSTER_ID}),
}
