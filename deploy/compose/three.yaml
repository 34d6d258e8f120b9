# Three brokers for trials, without encryption or authentication; see docs/start/containers.md.
# Clients on the host use 127.0.0.1:9092 to 9094, and other containers kronika-1:19092 to kronika-3:19092.
name: kronika-three

x-container: &container
  image: kronika:local
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-broker: &broker
  <<: *container
  command: [start, --config, /etc/kronika/kronika.yaml]
  stop_grace_period: 30s
  depends_on:
    found:
      condition: service_completed_successfully
  healthcheck:
    test: [CMD, kronika, cluster, health]
    interval: 5s
    start_period: 60s

x-environment: &environment
  KRONIKA_LISTENERS: CONTAINERS://0.0.0.0:19092,HOST://0.0.0.0:9092
  KRONIKA_PEER_LISTENER: 0.0.0.0:9192
  KRONIKA_ADMIN_LISTENER: 0.0.0.0:9644
  KRONIKA_SCHEMA_REGISTRY_LISTENER: 0.0.0.0:8081  # for the host, add "127.0.0.1:8081:8081" to a broker's ports
  KRONIKA_ALLOW_INSECURE: "true"
  KRONIKA_CONSOLE: open
  KRONIKA_SHARDS: "0"  # three brokers share this host
  KRONIKA_BROKERS: 127.0.0.1:19092  # for commands in the container

services:
  # Formats the three volumes if all of them are empty, and ends.
  found:
    <<: *container
    entrypoint: [kronika-found, /etc/kronika/kronika.yaml]
    command: ["1@kronika-1:9192=/volumes/1", "2@kronika-2:9192=/volumes/2", "3@kronika-3:9192=/volumes/3"]
    environment:
      KRONIKA_PEER_LISTENER: 0.0.0.0:9192
      KRONIKA_ALLOW_INSECURE: "true"
    volumes: ["data-1:/volumes/1", "data-2:/volumes/2", "data-3:/volumes/3"]

  kronika-1:
    <<: *broker
    environment:
      <<: *environment
      KRONIKA_NODE_ID: "1"
      KRONIKA_ADVERTISED_LISTENERS: CONTAINERS://kronika-1:19092,HOST://127.0.0.1:9092
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:9644:9644"]
    volumes: ["data-1:/var/lib/kronika"]

  kronika-2:
    <<: *broker
    environment:
      <<: *environment
      KRONIKA_NODE_ID: "2"
      KRONIKA_ADVERTISED_LISTENERS: CONTAINERS://kronika-2:19092,HOST://127.0.0.1:9093
    ports: ["127.0.0.1:9093:9092", "127.0.0.1:9645:9644"]
    volumes: ["data-2:/var/lib/kronika"]

  kronika-3:
    <<: *broker
    environment:
      <<: *environment
      KRONIKA_NODE_ID: "3"
      KRONIKA_ADVERTISED_LISTENERS: CONTAINERS://kronika-3:19092,HOST://127.0.0.1:9094
    ports: ["127.0.0.1:9094:9092", "127.0.0.1:9646:9644"]
    volumes: ["data-3:/var/lib/kronika"]

volumes:
  data-1:
  data-2:
  data-3:
