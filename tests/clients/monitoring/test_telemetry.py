"""Client telemetry: subscriptions by three tools, the metrics of real clients in each codec, and a flood of instances."""

import base64
import json
import re
import sys
import uuid
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent.parent / "support"), str(HERE.parent / "matrix")]
import clients
import drivers
import prometheus
import results
import telemetry
import wire
from cluster import BINARY, LONG_FORM, ClusterTest, long_form
from process import memory_bytes, run, wait_for
from relay import Relay
from schemas import APIS, Codec

CODECS = {"gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4}
GET, PUSH = APIS["GetTelemetrySubscriptions"], APIS["PushTelemetry"]


class Telemetry(ClusterTest):
    BROKERS = 1
    SETTINGS = {"broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 1}"}  # noqa: RUF012

    def subscriptions(self):
        return json.loads(self.cluster.command("client", "subscriptions", "--format", "json").stdout)

    def subscribe(self, *words):
        self.cluster.command("client", "subscribe", "all", *words)

    def tearDown(self):
        self.cluster.command("client", "unsubscribe", "all", check=False)

    def connect(self, client_id="test"):
        return self.enterContext(wire.Connection(self.cluster.port(0), 30, client_id))

    def test_the_commands_manage_subscriptions(self):
        self.subscribe("--dry-run")
        self.assertEqual([], self.subscriptions())
        self.subscribe("--metrics", "a.", "--metrics", "b.", "--interval", "2s", "--match", "client_id=orders-.*")
        self.assertEqual([{"name": "all", "metrics": "a.,b.", "interval_ms": 2000, "match": "client_id=orders-.*"}], self.subscriptions())
        self.assertIn("would be replaced", self.cluster.command("client", "subscribe", "all", "--dry-run").stdout)
        self.assertEqual([["a.", "b."], []], [telemetry.Instance(self.connect(name)).subscription["requested_metrics"]
                                              for name in ("orders-1", "billing")])
        for words, cause in ((["--match=user=a"], "one of the selectors"), (["--match=client_id=a{1,3}"], "comma"),
                             (["--match=client_id=a", "--match=client_id=b"], "only one pattern"), (["--metrics=a.*"], "wildcard")):
            self.assertIn(cause, self.cluster.command("client", "subscribe", "x", *words, check=False).stderr)
        self.assertIn("does not exist", self.cluster.command("client", "unsubscribe", "x", check=False).stderr)
        link = self.folder / "kafka-configs.sh"
        link.symlink_to(BINARY)
        configs = [link, "--bootstrap-server", self.cluster.bootstrap, "--client-metrics", "all"]
        run([*configs, "--alter", "--add-config", "metrics=[c.,d.]"])
        self.assertIn("  metrics=c.,d. sensitive=false", run([*configs, "--describe"]).stdout)
        self.cluster.command("client", "unsubscribe", "all")
        self.assertNotIn(PUSH.key, self.connect().api_versions())

    @long_form
    def test_kafkas_tool_manages_subscriptions(self):
        def tool(*words):
            return clients.java("client-metrics", "--bootstrap-server", self.cluster.bootstrap, *words)
        tool("--alter", "--name", "all", "--metrics", "a.,b.", "--interval", "2000", "--match", "client_id=x")
        self.assertEqual([{"name": "all", "metrics": "a.,b.", "interval_ms": 2000, "match": "client_id=x"}], self.subscriptions())
        self.assertEqual(["all"], tool("--list").split())
        self.assertEqual(["interval.ms=2000", "match=client_id=x", "metrics=a.,b."], sorted(re.findall(r"\S+=\S+", tool("--describe"))))
        tool("--delete", "--name", "all")
        self.assertEqual([], self.subscriptions())

    @prometheus.needs_prometheus
    def test_any_name_passes_promtool(self):
        self.subscribe()
        hostile = telemetry.gauge('x"} 1\nkronika_ready{a="', 0, **{"user": "root", "le": "1", "9 Lives": "\\", "camelCase": "\n"})
        self.assertEqual(0, telemetry.Instance(self.connect('"hostile"')).push(hostile + telemetry.gauge("time.ms.count", 1)))
        found = wait_for(lambda: [each for each in telemetry.series(self.cluster) if "hostile" in each["client_id"]], 10, "it is served")
        self.assertEqual(["ANONYMOUS"] * 2, [each["user"] for each in found])
        self.assertEqual("", prometheus.promtool("check", "metrics", stdin=self.cluster.get(0, "/metrics/clients")))

    def push_in_each_codec(self, name):
        """Clients take the first codec that the broker offers, so a relay offers one at a time. A new interval makes them ask again."""
        driver = next(each for each in drivers.DRIVERS if each.name == name)
        if reason := driver.missing():
            self.skipTest(reason)
        relay, topic, member = Relay(self.cluster), self.topic(), None
        self.addCleanup(relay.close)
        self.cluster.command("topic", "create", topic, "-p", "6")
        for codec, number in CODECS.items() if LONG_FORM else [("zstd", 4)]:
            def offer(exchange, number=number):
                exchange.forward()
                return exchange.answer(exchange.response | {"accepted_compression_types": [number]})
            asked = relay.watch(GET, offer)
            self.subscribe("--interval", str(300 + number))
            if member is None:
                member = driver.member(self.folder / f"{topic}.log", relay.bootstrap, topic, topic)
                self.addCleanup(member.process.stop)
            wait_for(lambda a=asked, n=number: any(each.response["push_interval_ms"] == 300 + n for each in a), 60, f"{name} subscribes")
            pushes = relay.watch(PUSH)
            # The next push would be told that this one could not be decoded.
            wait_for(lambda p=pushes, n=number: sum(each.request["compression_type"] == n for each in p) >= 2, 30, f"pushes in {codec}")
            self.assertEqual({0}, {each.response["error_code"] for each in pushes})
            instance = base64.urlsafe_b64encode(pushes[0].request["client_instance_id"]).decode().rstrip("=")
            # A changed subscription has removed the earlier values. franz-go pushes only what changes, so it has to reconnect.
            relay.cut()
            wait_for(lambda i=instance: any(each["client_instance_id"] == i and each["name"].startswith("org.apache.kafka.consumer.")
                                            and each["value"] > 0 for each in telemetry.series(self.cluster)), 20, "its values are served")
        if (prometheus.PROGRAMS / "promtool").exists():
            self.assertEqual("", prometheus.promtool("check", "metrics", stdin=self.cluster.get(0, "/metrics/clients")))
        for result in ("invalid", "shed"):
            self.assertIn(f'kronika_telemetry_pushes_total{{result="{result}"}} 0\n', self.cluster.get(0, "/metrics"))

    @long_form
    def test_java(self):
        self.push_in_each_codec("Java client")

    def test_librdkafka(self):
        self.push_in_each_codec("confluent-kafka-python")

    def test_franz_go(self):
        self.push_in_each_codec("franz-go")


class Dropped(ClusterTest):
    BROKERS = 1

    def test_health_says_that_series_are_dropped(self):
        self.cluster.command("client", "subscribe", "all")
        instance = telemetry.Instance(self.enterContext(wire.Connection(self.cluster.port(0))))
        self.assertEqual(0, instance.push(b"".join(telemetry.gauge(f"m{number}", 1) for number in range(10_001))))
        wait_for(lambda: "too many series" in self.cluster.command("cluster", "health").stderr, 30, "health warns")
        self.assertIn('kronika_health_warning{kind="telemetry_dropped"} 1\n', self.cluster.get(0, "/metrics"))


@long_form
class Flood(ClusterTest):
    BROKERS = 1

    def test_100000_instances_leave_memory_bounded(self):
        self.cluster.command("client", "subscribe", "all")
        connection = self.enterContext(wire.Connection(self.cluster.port(0), 60))
        request = {"subscription_id": telemetry.Instance(connection).subscription["subscription_id"], "metrics": telemetry.gauge("a", 1)}
        rest, resident = Codec(PUSH, 0).write(PUSH.request, request)[16:], []
        for _ in range(5):
            for _ in range(20_000):
                self.assertEqual(0, connection.request(PUSH.key, 0, uuid.uuid4().bytes + rest, True).take("ih")[1])
            resident.append(memory_bytes(self.cluster.pid(0)) >> 20)
        print(f"resident MiB after each 20,000 instances: {resident}")
        self.assertEqual(16_384, self.cluster.metric(0, "kronika_telemetry_instances"))
        self.assertLess(resident[-1] - resident[1], 8)


if __name__ == "__main__":
    results.main()
