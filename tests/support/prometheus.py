"""A real Prometheus that scrapes a test's cluster with the files of deploy/monitoring. tests/fetch_prometheus.sh gets it."""

import json
import re
import shutil
import tempfile
import unittest
import urllib.parse
import urllib.request
from pathlib import Path

import ports
import wire
from cluster import PEER_IS_KAFKA, ClusterTest
from process import ROOT, Process, run, wait_for

PROGRAMS = Path.home() / ".cache" / "kronika-prometheus" / "usr" / "bin"
MONITORING = ROOT / "deploy" / "monitoring"
needs_prometheus = unittest.skipUnless((PROGRAMS / "promtool").exists(), "not installed: Prometheus (tests/fetch_prometheus.sh)")


def promtool(*words, stdin=None):
    """What it prints; it has to end well."""
    done = run([PROGRAMS / "promtool", *words], stdin=stdin)
    return done.stdout + done.stderr


def queries(dashboard):
    """Of its variables and panels, with the values that Grafana puts in when the dashboard is opened."""
    variables = [each for each in dashboard["templating"]["list"] if each["type"] == "query"]
    values = {each["name"]: each.get("allValue", "kronika") for each in variables} | {"__rate_interval": "1m"}
    found = [re.sub(r"label_values\((.*)\}, (\w+)\)", r'\1, \2!=""}', each["query"]) for each in variables]
    found += [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
    return [re.sub(r"\$(\w+)", lambda name: values[name[1]], query) for query in found]


class Prometheus:
    """Its configuration is the shipped one, with the cluster's ports and shorter intervals. `job_keys` are added to its job."""

    def __init__(self, cluster, folder, job_keys=""):
        self._address = f"127.0.0.1:{ports.free_port()}"
        targets = [f"127.0.0.1:{cluster.port(broker) + ports.OFFSETS[2]}" for broker in range(cluster.brokers)]
        config, found = re.subn(r"targets: .*", f"targets: {json.dumps(targets)}", (MONITORING / "prometheus.yml").read_text())
        assert found == 1
        (folder / "prometheus.yml").write_text(config.replace("15s", "500ms") + job_keys)
        shutil.copy(MONITORING / "alerts.yml", folder)
        self.process = Process([PROGRAMS / "prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb",
                                f"--web.listen-address={self._address}", "--web.enable-admin-api"], folder / "prometheus.log")

    def _ask(self, path, parameters=None):
        body = parameters and urllib.parse.urlencode(parameters).encode()
        with urllib.request.urlopen(f"http://{self._address}/api/v1/{path}", body, timeout=30) as answer:
            return json.loads(answer.read() or "{}").get("data")

    def ready(self):
        assert self.process.running(), self.process.output()
        return "Server is ready to receive web requests" in self.process.output()

    def query(self, expression):
        """The values now, without those that are no numbers."""
        results = self._ask("query", {"query": expression})["result"]
        return [float(result["value"][1]) for result in results if result["value"][1] != "NaN"]

    def await_dashboard(self, name):
        """Waits until each of its queries has returned data."""
        for query in queries(json.loads((MONITORING / "dashboards" / f"{name}.json").read_text())):
            wait_for(lambda asked=query: self.query(asked), 30, f"{name}.json: data of {query}")

    def alerts(self):
        """{name: value} of the alerts whose condition holds, however long their rule waits before it fires."""
        return {alert["labels"]["alertname"]: float(alert["value"]) for alert in self._ask("alerts")["alerts"]}

    def forget(self):
        self._ask("admin/tsdb/delete_series", {"match[]": '{job="kronika"}'})


def start_prometheus(test):
    """One that scrapes the cluster until the case ends."""
    prometheus = Prometheus(test.cluster, Path(tempfile.mkdtemp(dir=test.folder)))
    test.addCleanup(prometheus.process.stop)
    wait_for(prometheus.ready, 60, "Prometheus is ready")
    return prometheus


@needs_prometheus
@unittest.skipIf(PEER_IS_KAFKA, "Kafka has other metrics")
class MonitoredTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.prometheus = Prometheus(cls.cluster, cls.folder, cls.prepare_login())
        cls.addClassCleanup(cls.prometheus.process.stop)
        wait_for(cls.prometheus.ready, 60, "Prometheus is ready")

    @classmethod
    def prepare_login(cls):
        """The keys with which Prometheus logs in."""
        return ""

    def create(self, *words, partitions=1):
        """A topic with a replica on each broker, which every broker knows to be writable."""
        topic = self.topic()
        self.cluster.command("topic", "create", topic, "-p", str(partitions), "-r", str(self.BROKERS), *words)
        for broker in range(self.BROKERS):
            wait_for(lambda at=broker: f'"{topic}"' in self.cluster.get(at, "/v1/status")
                     and self.cluster.metric(at, "kronika_cluster_partitions_unwritable") == 0, 30, f"{topic} is writable")
        return topic

    def connect(self, broker):
        return self.enterContext(wire.Connection(self.cluster.port(broker), 30))

    def leader_of(self, topic):
        """The number of the broker that leads partition 0."""
        return self.connect(0).leader(topic)[1] - 1
