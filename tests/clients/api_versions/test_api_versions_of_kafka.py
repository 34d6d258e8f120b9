"""Our ApiVersions beside that of Apache Kafka 4.4. With a telemetry subscription, each key or version that only Kafka advertises is in
the table "APIs that are not served" of docs/reference/compatibility.md, and the table has nothing else.

kafka_api_versions.txt is what a Kafka broker advertised. The long form asks a real one again; REWRITE=1 then writes the file.
"""

import sys
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent.parent / "support"), str(HERE.parent / "matrix")]
import page
import results
import wire
from cluster import ClusterTest, Kafka, long_form
from process import run

RECORDING = HERE / "kafka_api_versions.txt"
HEAD = "# Key, lowest and highest version that a broker of Apache Kafka 4.4.0 advertises with a telemetry receiver.\n"
REASONS = ("Internal to Kafka", "Administers KRaft membership", "Belongs to streams groups")
# Kafka advertises its telemetry APIs only if a plug-in takes the metrics.
RECEIVER = """
import java.util.*;
import org.apache.kafka.common.metrics.*;
import org.apache.kafka.server.telemetry.*;

public class Receiver implements MetricsReporter, ClientTelemetryExporterProvider {
  public void init(List<KafkaMetric> metrics) {}
  public void metricChange(KafkaMetric metric) {}
  public void metricRemoval(KafkaMetric metric) {}
  public void configure(Map<String, ?> configs) {}
  public void close() {}
  public ClientTelemetryExporter clientTelemetryExporter() { return (context, payload) -> {}; }
}
"""


def recorded():
    rows = [map(int, line.split()) for line in RECORDING.read_text().splitlines()[1:]]
    return {key: (low, high) for key, low, high in rows}


def advertised(cluster):
    with wire.Connection(cluster.port(0), 30) as connection:
        return connection.api_versions()


def each_version(apis):
    return {(key, version) for key, (low, high) in apis.items() for version in range(low, high + 1)}


class Ours(ClusterTest):
    BROKERS = 1

    def test_the_page_names_all_that_only_kafka_has(self):
        self.cluster.command("client", "subscribe", "all")
        ours, kafkas = each_version(advertised(self.cluster)), each_version(recorded())
        _, *rows = page.read_table("APIs that are not served")
        named = {int(key): (int(versions.split("-")[0]), int(versions.split("-")[-1])) for key, _, versions, _ in rows}
        self.assertEqual(each_version(named), kafkas - ours)
        self.assertEqual([], [row for row in rows if not row[3].startswith(REASONS)])
        self.assertEqual(set(), ours - kafkas)


class KafkaWithReceiver(Kafka):
    PROPERTIES = ("metric.reporters=Receiver",)

    def __init__(self, folder):
        super().__init__(1, {}, folder)
        jars = list(self.jars().iterdir())
        (self.dir / "libs").unlink()
        (self.dir / "libs").mkdir()
        for jar in jars:
            (self.dir / "libs" / jar.name).symlink_to(jar)
        (self.dir / "Receiver.java").write_text(RECEIVER)
        run(["java", "-m", "jdk.compiler/com.sun.tools.javac.Main", "-proc:none", "-cp", ":".join(map(str, jars)),
             self.dir / "Receiver.java"])
        with zipfile.ZipFile(self.dir / "libs" / "receiver.jar", "w") as jar:
            jar.write(self.dir / "Receiver.class", "Receiver.class")


@long_form
class Kafkas(ClusterTest):
    BROKERS = 1
    missing = staticmethod(Kafka.missing)

    @classmethod
    def new_cluster(cls):
        return KafkaWithReceiver(cls.folder)

    def test_the_recording_is_what_kafka_advertises(self):
        apis = advertised(self.cluster)
        if page.REWRITE:
            RECORDING.write_text(HEAD + "".join(f"{key} {low} {high}\n" for key, (low, high) in sorted(apis.items())))
        self.assertEqual(recorded(), apis)


if __name__ == "__main__":
    results.main()
