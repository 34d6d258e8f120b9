"""What real brokers serve at /metrics: its form, its values, the tables of docs/reference/metrics.md, and the dashboards' queries.

REWRITE=1 writes those tables.
"""

import contextlib
import os
import re
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import metrics_page
import ports
import results
import wire
from cluster import BINARY, SMALL_JOURNAL
from process import memory_bytes, run, wait_for
from prometheus import MONITORING, MonitoredTest, promtool
from secured import Secured
from speaker import Speaker

BATCH = wire.batch([b"one", b"two", b"three"])
OFFSET_OUT_OF_RANGE = 1


class Metrics(MonitoredTest):
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{offsets.topic.num.partitions: 1}"}

    def samples(self, broker):
        lines = [line.rsplit(" ", 1) for line in self.cluster.get(broker, "/metrics").splitlines() if not line.startswith("#")]
        return {name: float(value) for name, value in lines}

    def use(self, topic):
        """A write, a read and a read that fails."""
        leader = self.connect(self.leader_of(topic))
        error, offset = leader.produce(topic, BATCH)
        self.assertEqual(0, error)
        self.assertEqual(len(BATCH), len(leader.fetch(topic, offset=offset)[2]))
        self.assertEqual(OFFSET_OUT_OF_RANGE, leader.fetch(topic, offset=10**9)[0])

    def busy_topic(self):
        """A topic that was used so that every metric has a sample on some broker."""
        topic = self.create(partitions=self.BROKERS)
        self.use(topic)
        member = Speaker(self, 'a "group"\\\nwith markup')
        offsets = [(topic, partition, 0, "") for partition in range(self.BROKERS)]
        wait_for(lambda: not any(member.commit(*offsets)), 30, "the coordinator takes commits")
        wait_for(lambda: any("kronika_consumer_group_lag{" in page for page in self.pages()), 30, "the lag is known")
        self.cluster.command("group", "reset-offsets", "workers", "--share", "--topic", topic, "--to-earliest")
        self.cluster.command("quota", "set", "--client-id", topic, "producer_byte_rate=5")
        with wire.Connection(self.cluster.port(self.leader_of(topic)), 30, topic) as paused:
            wait_for(lambda: paused.produce(topic, BATCH) and f'client_id="{topic}"' in "".join(self.pages()), 30, "a pause is counted")
        return topic

    def pages(self):
        return [self.cluster.get(broker, "/metrics") for broker in range(self.BROKERS)]

    def test_promtool_finds_nothing(self):
        self.busy_topic()
        for page in self.pages():
            self.assertEqual("", promtool("check", "metrics", stdin=page))

    def secured_mirror(self, topic):
        """A broker with the samples that this cluster lacks: those of TLS, shards, schema validation and a mirror link."""
        other = Secured(1, {"schema_registry_listener": f"127.0.0.1:{ports.free_port()}", "shards": "2"},
                        Path(tempfile.mkdtemp(dir=self.folder)))
        self.addCleanup(other.stop)
        other.start()
        other.command("topic", "create", "validated", "-c", "confluent.value.schema.validation=true",
                      "-c", "kronika.schema.validation.action=count")
        other.command("topic", "produce", "validated", stdin="no schema\n")
        run([BINARY, "mirror", "create", "link", "--topic", topic, "--admin", f"127.0.0.1:{other.admin_port(0)}",
             "--source", f"127.0.0.1:{self.cluster.port(0)}"])
        return other

    def test_the_docs_have_the_names_labels_types_and_help_texts_that_are_served(self):
        other = self.secured_mirror(self.busy_topic())
        metrics = {}

        def all_have_samples():
            metrics.update(metrics_page.parse([*self.pages(), other.get(0, "/metrics")]))
            return all(metric.labels is not None for metric in metrics.values())
        with contextlib.suppress(AssertionError):  # the next line names them
            wait_for(all_have_samples, 30, "every metric has a sample")
        self.assertEqual([], [name for name, metric in metrics.items() if metric.labels is None], "only a sample shows a metric's labels")
        expected = metrics_page.with_tables(metrics_page.PAGE.read_text(), metrics)
        if os.environ.get("REWRITE") == "1":
            metrics_page.PAGE.write_text(expected)
        self.assertEqual(expected.splitlines(), metrics_page.PAGE.read_text().splitlines(), "REWRITE=1 writes the tables")

    def test_every_dashboard_query_returns_data(self):
        topic = self.busy_topic()
        wait_for(lambda: self.prometheus.query(f'kronika_topic_fetched_bytes_total{{topic="{topic}"}} > 0'), 60, "a scrape")
        self.use(topic)  # a rate needs a change between two scrapes
        # The tests of mirrors and of schema validation check the other two.
        shown = ("cluster", "topics", "requests", "brokers")
        self.assertCountEqual((*shown, "mirrors", "schemas"), [file.stem for file in (MONITORING / "dashboards").iterdir()])
        for dashboard in shown:
            self.prometheus.await_dashboard(dashboard)

    def test_a_topics_traffic_is_exact_and_goes_with_the_topic(self):
        topic = self.create()
        leader = self.leader_of(topic)
        errors = 'kronika_request_errors_total{api="Fetch",error="OFFSET_OUT_OF_RANGE"}'
        before = self.samples(leader).get(errors, 0)
        self.use(topic)
        self.assertEqual(0, self.connect(leader).produce(topic, BATCH)[0])
        samples = self.samples(leader)
        expected = {"produced_records_total": 6, "produced_bytes_total": 2 * len(BATCH), "fetched_bytes_total": len(BATCH),
                    "size_bytes": 2 * len(BATCH)}
        self.assertEqual(expected, {name: samples[f'kronika_topic_{name}{{topic="{topic}"}}'] for name in expected})
        self.assertEqual(before + 1, samples[errors])
        self.cluster.command("topic", "delete", topic)
        wait_for(lambda: f'"{topic}"' not in "".join(self.pages()), 30, "the topic's series are gone")

    def test_a_fetch_that_waits_spends_its_time_in_the_remote_part(self):
        topic = self.create()
        leader = self.leader_of(topic)
        before, begin = self.samples(leader), time.monotonic()
        connection = self.connect(leader)
        connection.fetch(topic, wait_ms=2000)
        connection.api_versions()  # its answer leaves after the fetch was counted
        grown = {name: value - before.get(name, 0) for name, value in self.samples(leader).items()}
        self.assertEqual(1, grown['kronika_request_duration_seconds_count{api="Fetch"}'])
        self.assertLess(grown['kronika_request_duration_seconds_sum{api="Fetch"}'], time.monotonic() - begin)
        self.assertGreater(grown['kronika_request_part_seconds_total{api="Fetch",part="remote"}'], 1)
        self.assertGreater(grown['kronika_request_part_seconds_total{api="Fetch",part="local"}'], 0)

    def test_build_and_process_are_the_brokers(self):
        samples, process = self.samples(0), Path(f"/proc/{self.cluster.pid(0)}")
        version, commit = re.search(r"kronika (\S+) \(commit (\S+),", run([BINARY, "version"]).stdout).groups()
        self.assertIn(f'kronika_build_info{{version="{version}",commit="{commit}"}}', list(samples))
        resident = memory_bytes(process.name)
        self.assertAlmostEqual(resident, samples["process_resident_memory_bytes"], delta=resident / 4)
        self.assertAlmostEqual(len(os.listdir(process / "fd")), samples["process_open_fds"], delta=10)
        self.assertTrue(self.cluster.config(0).stat().st_mtime < samples["process_start_time_seconds"] < time.time())
        self.assertTrue(0 < samples["kronika_worker_cpu_seconds_total"] <= samples["process_cpu_seconds_total"])


if __name__ == "__main__":
    results.main()
