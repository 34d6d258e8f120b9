"""The image's stand-ins for the programs that health checks and init scripts call (docs/reference/containers.md#tools)."""

import socket
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import containers
import results
from cluster import LONG_FORM, Kronika
from compose import Compose
from kafka_setups import confluent
from ports import free_port
from process import ROOT, run

MISSING = (not LONG_FORM and "only in the long form") or Kronika.missing() or containers.missing()


class Probes(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.server = self.enterContext(socket.create_server(("127.0.0.1", free_port())))
        self.port = self.server.getsockname()[1]

    def call(self, line, stdin=None):
        name, *words = line.split()
        if not (self.folder / name).exists():
            (self.folder / name).symlink_to(ROOT / "deploy/image/kronika-probe")
        return run([self.folder / name, *words], check=False, stdin=stdin)

    def test_nc_relays_both_ways_until_the_server_closes(self):
        def answer():
            with self.server.accept()[0] as client, client.makefile("rb") as request:
                client.sendall(request.read().upper())
        threading.Thread(target=answer, daemon=True).start()
        done = self.call(f"nc 127.0.0.1 {self.port}", "ruok\n")
        self.assertEqual((0, "RUOK\n"), (done.returncode, done.stdout))

    def test_nc_reports_whether_the_port_is_open(self):
        closed = free_port()
        for flags in ("-z", "-vz -w 2", "-w1"):
            with self.subTest(flags):
                self.assertEqual([0, 1], [self.call(f"nc {flags} 127.0.0.1 {port}").returncode for port in (self.port, closed)])
        self.assertIn("supports only", self.call(f"nc -l 127.0.0.1 {closed}").stderr)

    def test_netstat_lists_a_listener_only_if_asked(self):
        row = rf"(?m)^tcp +0 +0 127\.0\.0\.1:{self.port} +0\.0\.0\.0:\* +LISTEN$"
        for flags in ("-an", "-tuplen"):
            self.assertRegex(self.call(f"netstat {flags}").stdout, row)
        self.assertNotRegex(self.call("netstat -tn").stdout, row)


@unittest.skipIf(MISSING, MISSING)
class InContainers(unittest.TestCase):
    def test_scripts_for_kafka_images(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        image = containers.UnpackedImage(folder)
        services = confluent(zookeeper_connect="removed:2181") | {"application": {}}
        stage = self.enterContext(Compose(image, folder, {
            name: each | {"image": image.name, "hostname": name, "volumes": [f"own-{name}:/var/lib/kronika", *each.get("volumes", [])]}
            for name, each in services.items()}))
        stage.up("kafka-1")
        stage.wait_until_healthy("kafka-1")

        def beside(script):
            return stage.create("application", command=["bash", "-c", script]).run(check=False)

        def inside(script):
            return stage.containers["kafka-1"].execute("bash", "-c", script, check=False)

        for where, script, code, text in (
                (inside, "ps aux | grep '[k]afka.Kafka'", 0, "kronika 1 kronika start"),
                (inside, "pgrep -f '[S]upportedKafka'", 0, "1\n"),
                (beside, "pgrep -f '[k]afka.Kafka'", 1, ""),
                (inside, "netstat -ltn | grep :19092", 0, "LISTEN"),
                (beside, "echo exit | nc kafka-1 19092", 0, ""),
                (beside, "cub zk-ready kafka-1:19092/root 5 && cub sr-ready kafka-1 19092 5", 0, ""),
                (beside, "cub sr-ready kafka-1 8081 0", 1, "accepts no connection"),
                (inside, "kafka-topics --create --zookeeper removed:2181 --topic old", 0, "Created topic old"),
                (inside, "kafka-topics.sh --delete --zookeeper=other:2181 --topic old", 1, "use --bootstrap-server"),
                (beside, "kafka-topics --list --zookeeper removed:2181", 1, "use --bootstrap-server"),
                (beside, "echo one | kafka-console-producer --broker-list kafka-1:19092 --topic old", 0, ""),
                (beside, "kafka-run-class kafka.tools.GetOffsetShell --broker-list kafka-1:19092 --topic old", 0, "old:0:1"),
                (beside, "kafka-run-class kafka.tools.JmxTool", 2, "no Java"),
                (beside, "kafka-producer-perf-test", 2, "kronika bench produce"),
                # Like a broker that has become another user, it now keeps its file to itself.
                (inside, "chmod 0 /dev/shm/kronika-*/server.properties; unset KAFKA_LISTENERS; "
                 "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka-1:19092 kafka-topics --list --zookeeper removed:2181", 0, "old")):
            with self.subTest(script):
                done = where(script)
                self.assertEqual(code, done.returncode, done.stderr)
                self.assertIn(text, done.stdout + done.stderr)


if __name__ == "__main__":
    results.main()
