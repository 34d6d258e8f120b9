"""Brokers' configs change while they run, by `kronika config`, by a stock admin client and by Kafka's tool: what Kafka changes without a
restart counts at once here, too.
"""

import json
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from cluster import BINARY, ClusterTest
from process import run, wait_for
from scenes import link

# Sets a config of one broker, and describes it.
SET_AND_DESCRIBE = """
    import sys
    from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource
    bootstrap, name, value = sys.argv[1:]
    admin = AdminClient({"bootstrap.servers": bootstrap})
    entry = ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET)
    for future in admin.incremental_alter_configs([ConfigResource(ConfigResource.Type.BROKER, "1", incremental_configs=[entry])]).values():
        future.result()
    broker = ConfigResource(ConfigResource.Type.BROKER, "1")
    for future in admin.describe_configs([broker]).values():
        config = future.result()[name]
        print(config.value, config.source, config.is_read_only, *(one.value for one in config.synonyms.values()))
"""


@clients.needs("kcat")
class LiveConfigs(ClusterTest):
    SETTINGS: ClassVar = {"broker_defaults": "{log.retention.check.interval.ms: 200}",
                          "topic_defaults": "{segment.ms: 500, retention.ms: 86400000}"}

    def kronika(self, *words, code=0):
        done = run([BINARY, *words, "-b", self.cluster.bootstrap], 60, False)
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return done.stdout if code == 0 else done.stderr

    def get(self, name, *words):
        """Its values with their sources, by whose they are."""
        told = json.loads(self.kronika("config", "get", name, *words, "--format", "json"))
        return {one["of"]: (one["value"], one["source"]) for one in told}

    def everywhere(self, name, value, source):
        expected = {f"broker {1 + broker}": (value, source) for broker in range(self.BROKERS)}
        wait_for(lambda: self.get(name) == expected, 5, f"{name} is {value} everywhere, and not {self.get(name)}")

    def test_a_default_of_topics(self):
        topic = self.topic("aging")
        self.kronika("topic", "create", topic, "-p", "1")
        clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, stdin="old\n")
        self.everywhere("log.retention.ms", "86400000", "STATIC_BROKER_CONFIG")
        self.kronika("config", "set", "log.retention.ms=1000")
        self.everywhere("log.retention.ms", "1000", "DYNAMIC_DEFAULT_BROKER_CONFIG")
        self.assertEqual({f"topic {topic}": ("1000", "DYNAMIC_DEFAULT_BROKER_CONFIG")}, self.get("retention.ms", "--topic", topic))
        wait_for(lambda: not clients.kcat(self.cluster.bootstrap, "-C", "-t", topic, "-e", "-q"), 20, "the record is too old now")
        self.kronika("config", "set", "log.retention.ms=5000", "--broker", "2")
        wait_for(lambda: self.get("log.retention.ms")["broker 2"] == ("5000", "DYNAMIC_BROKER_CONFIG"), 5, "one broker has its own")
        self.cluster.kill(1)
        self.cluster.start()
        self.assertEqual(("5000", "DYNAMIC_BROKER_CONFIG"), self.get("log.retention.ms")["broker 2"])
        self.kronika("config", "set", "--reset", "log.retention.ms", "--broker", "2")
        self.kronika("config", "set", "--reset", "log.retention.ms")
        self.everywhere("log.retention.ms", "86400000", "STATIC_BROKER_CONFIG")

    def test_a_limit_of_records(self):
        topic = self.topic("limited")
        self.kronika("topic", "create", topic, "-p", "1")

        def taken():
            return run(["kcat", "-b", self.cluster.bootstrap, "-P", "-t", topic], 30, False, stdin="x" * 5000 + "\n").returncode == 0

        self.assertTrue(taken())
        self.kronika("config", "set", "message.max.bytes=1000")
        wait_for(lambda: not taken(), 5, "the new limit counts")
        self.assertIn("message.max.bytes", self.kronika("config", "list"))
        self.kronika("config", "set", "--reset", "message.max.bytes")
        wait_for(taken, 5, "the default counts again")

    def test_what_is_refused(self):
        for setting, answer in {"log.retention.m=5": "did you mean log.retention.ms", "num.partitions=3": "broker_defaults",
                                "num.io.threads=8": "set shards or workers", "log.retention.ms=soon": "whole number",
                                "unclean.leader.election.enable=true": "false", "log.retention.hours=5": "log.retention.ms"}.items():
            with self.subTest(setting):
                self.assertIn(answer, self.kronika("config", "set", setting, code=1))
        self.assertIn("config list --all", self.kronika("config", "get", "log.retention", code=1))
        self.assertIn("KEY=VALUE", self.kronika("config", "set", code=2))
        self.kronika("config", "set", "log.roll.ms=7", "--dry-run")
        self.everywhere("log.roll.ms", "500", "STATIC_BROKER_CONFIG")

    def test_the_log_level(self):
        tool = [link(self.folder, "configs"), "--bootstrap-server", self.cluster.bootstrap, "--broker-logger", "1"]
        for level in ("ERROR", "INFO"):
            run([*tool, "--alter", "--add-config", f"root={level}"])
            self.assertIn(f"  root={level} sensitive=false", run([*tool, "--describe"]).stdout)
        wait_for(lambda: 'change="log level INFO"' in self.cluster.log(0), 5, "the change is in the log, which was at ERROR")

    def test_by_other_clients(self):
        told = clients.python(SET_AND_DESCRIBE, self.cluster.bootstrap, "log.cleaner.backoff.ms", "700").split()
        self.assertEqual(["700", "2", "False"], told[:3])
        self.assertIn("15000", told)
        self.kronika("config", "set", "--reset", "log.cleaner.backoff.ms", "--broker", "1")
        entity = ("--bootstrap-server", self.cluster.bootstrap, "--entity-type", "brokers", "--entity-default")
        clients.java("configs", *entity, "--alter", "--add-config", "log.cleaner.backoff.ms=800")
        self.everywhere("log.cleaner.backoff.ms", "800", "DYNAMIC_DEFAULT_BROKER_CONFIG")
        self.assertIn("log.cleaner.backoff.ms=800", clients.java("configs", *entity, "--describe"))
        clients.java("configs", *entity, "--alter", "--delete-config", "log.cleaner.backoff.ms")
        self.everywhere("log.cleaner.backoff.ms", "15000", "DEFAULT_CONFIG")


if __name__ == "__main__":
    results.main()
