"""The image and the compose files under runc, by the commands of docs/start/containers.md. Clients are in other network namespaces."""

import json
import re
import shlex
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

try:
    import yaml
except ImportError:
    yaml = None

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import containers
import manual
import results
from cluster import BINARY, SMALL_JOURNAL, Kronika, declared_version
from compose import HOST, Compose
from process import ROOT, run, wait_for

FILES = ROOT / "deploy" / "compose"
SMALL = {f"KRONIKA_{key.upper()}": value for key, value in SMALL_JOURNAL.items()}
THREE = ("kronika-1", "kronika-2", "kronika-3")
RECORDS = "".join(f"{number}\n" for number in range(1000))
MISSING = Kronika.missing() or containers.missing() or (yaml is None and "not installed: PyYAML")


def commands_under(heading):
    return manual.under("containers.md", heading)[0].splitlines()


def words_behind(name, command):
    """What a command of the manual has the container `name` run, without redirections."""
    words = [word for word in shlex.split(command, comments=True) if word[0] not in "<>"]
    return words[words.index(name) + 1:]


def services_of(file):
    return yaml.safe_load((FILES / file).read_text())["services"]


def without_arguments():
    """The manual's `docker run` as a service."""
    command = commands_under("One broker")[0]
    return {"kronika": {"image": command.split()[-1], "ports": re.findall(r"-p (\S+)", command),
                        "volumes": re.findall(r"-v (\S+)", command), "healthcheck": {"test": ["CMD", "kronika", "cluster", "health"]}}}


@clients.needs("kcat", "curl", "haproxy")
@unittest.skipIf(MISSING, MISSING)
class Image(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.image = containers.Image(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))

    def compose(self, services):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        small = {name: each | {"environment": each.get("environment", {}) | SMALL} for name, each in services.items()}
        stage = self.enterContext(Compose(self.image, self.folder, small))
        stage.publish_ports()
        return stage

    def started(self, services, *names):
        stage = self.compose(services)
        stage.up(*names)
        stage.wait_until_healthy(*names)
        return stage

    def write_from_the_host(self, stage):
        stage.call(HOST, "kcat", "-b", "127.0.0.1:9092", "-P", "-t", "first", "-p", "0", "-X", "enable.idempotence=true", stdin=RECORDS)

    def assert_records(self, stage, where, bootstrap):
        self.assertEqual(RECORDS, stage.call(where, "kcat", "-b", bootstrap, "-C", "-t", "first", "-e"))

    def assert_the_console_lists_the_topic(self, stage, port):
        shown = json.loads(stage.call(HOST, "curl", "-fs", "--noproxy", "*", "-d", "", "-H", "X-Kronika-Console: 1",
                                      f"http://127.0.0.1:{port}/console/api/topics"))
        self.assertIn("first", [topic["name"] for topic in shown["topics"]])

    def test_the_image_has_the_declared_version(self):
        self.assertEqual(declared_version(), self.image.labels["org.opencontainers.image.version"])

    def test_without_arguments_it_serves_the_host_and_keeps_its_records(self):
        stage = self.compose(without_arguments())
        stage.create("kronika")
        (stage.volume("kronika") / "lost+found").mkdir(0o700)
        stage.up("kronika")
        first = stage.containers["kronika"]
        stage.wait_until_healthy("kronika")
        *_, produce, consume = commands_under("One broker")
        stage.call(HOST, "sh", "-c", produce)
        self.assert_the_console_lists_the_topic(stage, 9644)
        self.assertRegex(first.execute("cat", "/proc/1/status").stdout, r"(?s)Name:\tkronika\n.*Uid:\t10001\t")
        self.assertIn("io_uring refused", first.output())
        password = stage.volume("kronika") / "admin.password"
        self.assertEqual(0o600, password.stat().st_mode & 0o777)
        self.assertNotIn(password.read_text().strip(), first.output())
        password.unlink()
        for signal, exit_code in (("KILL", 137), ("TERM", 0)):
            self.assertEqual(exit_code, stage.containers["kronika"].stop(signal))
            stage.up("kronika")
            stage.wait_until_healthy("kronika")
            self.assertEqual("hello\n", stage.containers["kronika"].execute(*words_behind("kronika", consume)).stdout)

    def test_with_a_login_no_port_is_open_to_another_machine(self):
        service = without_arguments()["kronika"]
        keys = {"KRONIKA_LISTENERS": "SASL_PLAINTEXT://0.0.0.0:9092", "KRONIKA_ADVERTISED_LISTENERS": "SASL_PLAINTEXT://kronika:9092",
                "KRONIKA_SCHEMA_REGISTRY_LISTENER": "0.0.0.0:8081"}
        stage = self.compose({"kronika": service | {"environment": keys}, "stranger": {}})
        stage.up("kronika")
        wait_for(lambda: "listening for clients" in stage.containers["kronika"].output(), 60, "the broker serves")
        stage.call("stranger", "curl", "-fs", "--noproxy", "*", "--retry", "30", "--retry-delay", "1", "http://kronika:9644/readyz/replicas")
        walked = stage.call("stranger", sys.executable, ROOT / "tests/support/doors.py", "http://kronika:9644", "http://kronika:8081")
        self.assertEqual([], json.loads(walked))

    def test_a_founding_that_is_killed_leaves_no_cluster_without_its_password(self):
        stage = self.compose(without_arguments())
        stage.volume("killer").write_text('#!/bin/sh\nkill -KILL "$PPID"\n')
        stage.volume("killer").chmod(0o755)
        for program in ("install", "mv"):
            killed = stage.create("kronika", volumes=["kronika:/var/lib/kronika", f"killer:/usr/bin/{program}"]).run(check=False)
            self.assertEqual(137, killed.returncode)
            self.assertFalse((stage.volume("kronika") / "identity").exists())
        unused = (stage.volume("kronika") / "admin.password").read_text()
        stage.up("kronika")
        stage.wait_until_healthy("kronika")
        self.assertNotEqual(unused, (stage.volume("kronika") / "admin.password").read_text())

    def test_arguments_go_to_the_program_and_found_nothing(self):
        stage = self.compose(without_arguments())
        for words in (["version"], ["kronika", "version"]):
            self.assertEqual(run([BINARY, "version"]).stdout, stage.create("kronika", command=words).run().stdout)
        self.assertEqual([], list(stage.volume("kronika").iterdir()))

    def test_shells_and_kafka_tools_run(self):
        container = self.compose(without_arguments()).create("kronika", command=["sh", "-c", "id -u && kafka-topics --version"])
        self.assertEqual("10001", container.run().stdout.split()[0])

    def test_a_wrong_start_names_the_way_out_and_founds_nothing(self):
        stage = self.compose(without_arguments())
        self.assert_refused(stage, "start --config", environment={"KRONIKA_PEER_LISTENER": "0.0.0.0:9192"})
        self.assert_refused(stage, "did you mean 'listeners'", environment={"KRONIKA_LISTENER": "PLAINTEXT://:9092"})
        self.assert_refused(stage, "mount a volume there", environment={"KRONIKA_DATA_DIR": "/data"})
        stage.volume("own").write_text("data_dir: /var/lib/kronika\npeer_tls: require\n")
        self.assert_refused(stage, "would ignore your node config", volumes=["kronika:/var/lib/kronika", "own:/etc/kronika/kronika.yaml"])
        for mode, way_out in ((0o500, "chown -R 10001"), (0o300, "cannot be listed")):
            stage.volume("kronika").chmod(mode)
            self.assert_refused(stage, way_out)

    def assert_refused(self, stage, way_out, **changes):
        refused = stage.create("kronika", **changes).run(check=False)
        self.assertNotEqual(0, refused.returncode)
        self.assertIn(way_out, refused.stderr)
        self.assertEqual([], list(stage.volume("kronika").iterdir()))

    def test_one_broker_serves_the_host_and_other_containers(self):
        stage = self.started(services_of("one.yaml") | {"application": {}}, "kronika")
        self.write_from_the_host(stage)
        self.assert_records(stage, "application", "kronika:19092")
        self.assert_the_console_lists_the_topic(stage, 9644)

    def test_three_brokers_survive_a_lost_volume_which_is_replaced(self):
        stage = self.started(services_of("three.yaml") | {"application": {}}, *THREE)
        self.write_from_the_host(stage)
        for port in (9644, 9645, 9646):
            self.assert_the_console_lists_the_topic(stage, port)
        history = self.folder / "history"
        stage.call(HOST, BINARY, "verify", "write", "-b", "127.0.0.1:9092", "--seconds", "1", "--history", history)
        self.lose_volumes(stage, 3)
        self.assert_records(stage, "application", "kronika-1:19092")

        founding, format_anew, _, replace = commands_under("A lost volume")
        text = stage.containers["kronika-1"].execute(*words_behind("kronika-1", founding)).stdout
        told = stage.create("kronika-3", command=words_behind("kronika-3", format_anew)).run(stdin=text).stdout
        stage.up("kronika-3")
        uuid = re.search(r"--uuid (\S+)", told)[1]
        wait_for(lambda: any(uuid in stage.containers[name].output() for name in THREE[:2]), 60, "the new directory has asked to join")
        stage.containers["kronika-1"].execute(*words_behind("kronika-1", replace.replace("UUID", uuid)))
        stage.wait_until_healthy(*THREE)
        stage.call(HOST, BINARY, "verify", "check", history, "-b", "127.0.0.1:9094")

    def test_two_lost_volumes_found_no_second_cluster(self):
        stage = self.started(services_of("three.yaml"), *THREE)
        self.assertEqual(0, stage.containers["kronika-3"].stop())
        stage.volume("data-3").chmod(0o500)  # a volume that has become read-only does not fail the service `found`
        self.lose_volumes(stage, 1, 2)

    def lose_volumes(self, stage, *brokers):
        """Their brokers have to refuse the next start."""
        for broker in brokers:
            stage.containers[f"kronika-{broker}"].stop("KILL")
            shutil.rmtree(stage.volume(f"data-{broker}"))
        for broker in brokers:
            stage.up(f"kronika-{broker}")
            self.assertNotEqual(0, stage.containers[f"kronika-{broker}"].wait())
            self.assertIn("never formatted", stage.containers[f"kronika-{broker}"].output())
            self.assertFalse((stage.volume(f"data-{broker}") / "identity").exists())


class Files(unittest.TestCase):
    @clients.needs("docker-compose")
    def test_compose_accepts_them(self):
        if run(["docker-compose", "version", "--short"]).stdout.startswith("1."):
            self.skipTest("the files need Compose 2")
        for file in ("one.yaml", "three.yaml"):
            self.assertEqual("", run(["docker-compose", "-f", FILES / file, "config", "-q"]).stderr)

    def test_each_section_of_the_page_is_followed(self):
        self.assertEqual(["One broker", "A lost volume"], manual.headings("containers.md"))


if __name__ == "__main__":
    results.main()
