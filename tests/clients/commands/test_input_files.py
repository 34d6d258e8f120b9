"""Files as people save them, and files past a limit, for every command that reads one. No broker is needed."""

import json
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import ports
import results
import wire
from cluster import BINARY, SANITIZED
from process import run

# Half of the line that the commands are given.
WITH_LITTLE_MEMORY = ["sh", "-c", 'ulimit -c 0; ulimit -v 524288; exec "$@"', "sh"]
PROPERTIES = "node.id=7 \nlog.dirs=/data\nauto.create.topics.enable=FALSE\t\nunclean.leader.election.enable=False\n"


class InputFiles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        cls.nobody = f"127.0.0.1:{ports.free_port()}"
        run([BINARY, "links", cls.folder / "bin"])
        # A sanitizer reserves terabytes of addresses.
        cls.limited = [] if SANITIZED else WITH_LITTLE_MEMORY

    def file(self, name, content):
        path = self.folder / name
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path

    def refusal(self, line, stdin="/dev/null"):
        """What a command of `kronika`, or a link, says as it fails."""
        first, *rest = line.replace("NOBODY", self.nobody).split()
        start = [self.folder / "bin" / f"{first}.sh", "--bootstrap-server", self.nobody] if first.startswith("kafka-") else [BINARY, first]
        done = run([*self.limited, "sh", "-c", 'exec "$@" <"$0"', stdin, *start, *rest], 20, check=False)
        self.assertIn(done.returncode, (1, 2), done.stderr)
        return done.stdout + done.stderr

    def test_endless_and_huge_files_are_refused(self):
        huge = self.file("manifest", "")
        with huge.open("r+b") as sparse:
            sparse.truncate(1 << 30)
        node = self.file("node.yaml", f"node_id: 1\ndata_dir: {self.folder}/data\n")
        for path in ("/dev/zero", huge):
            token = self.file("token.properties", "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n"
                                                  f"sasl.oauthbearer.token.endpoint.url=file:{path}\n")
            store = self.file("store.properties", f"security.protocol=SSL\nssl.ca.location={path}\n")
            for line in (f"config check {path}", f"start --config {path}", f"format --config {node} --from {path}",
                         f"format --config {node} --from -", f"topic list -b NOBODY --command-config {path}",
                         f"topic list -b NOBODY --command-config {token}", f"topic list -b NOBODY --command-config {store}",
                         f"verify check {path} -b NOBODY", f"dump log {path}",
                         f"kafka-topics --list --command-config {path}", f"kafka-console-producer --topic t --reader-config {path}",
                         f"kafka-configs --alter --topic t --add-config-file {path}", f"kafka-delete-records --offset-json-file {path}",
                         f"kafka-leader-election --election-type preferred --path-to-json-file {path}",
                         f"restore {self.folder} -b NOBODY"):
                if line.startswith("dump") and not self.limited:
                    continue
                # These read files of any size.
                unlimited = "|does not fit into the memory|no(t a)? regular file" if line.startswith(("dump", "verify", "restore")) else ""
                with self.subTest(line):
                    self.assertRegex(self.refusal(line, stdin=path), "which is the limit" + unlimited)

    def test_yaml_that_would_grow_without_end_is_refused(self):
        for text, cause in (("rack: " + "[" * 400_000, "400 brackets"), ("- " * 10_000, "nested too deeply"), ("\n, rack: a", "line 2"),
                            (f"rack: &a {'x' * 100_000}\nsuper_users: [{'*a, ' * 100_000}]", "aliases")):
            with self.subTest(cause):
                self.assertIn(cause, self.refusal(f"config check {self.file('grows.yaml', text)}"))

    def test_errors_in_json_have_a_position(self):
        for text, cause in (('{"partitions":' + "[" * 400_000 + "]" * 400_000 + "}", "line 1, column 1014: nested deeper"),
                            ('{"partitions": [\n  {"topic": "a"},\n]}', "line 3, column 1: syntax error"),
                            ('{"partitions":\r [1e999]}'.encode("utf-8-sig"), "line 2, column 8: number overflow"),
                            ("", "line 1, column 1"),
                            ('{"partitions": [{"topic": "a", "partition": 0, "offset": 0}, {}]}', "entry 2: {} lacks")):
            with self.subTest(cause):
                self.assertIn(cause, self.refusal(f"kafka-delete-records --offset-json-file {self.file('plan.json', text)}"))

    def test_no_library_is_loaded_from_the_current_folder(self):
        self.file("libstdc++.so.6", "no library")
        self.assertIn("kronika", run(["env", "-C", self.folder, BINARY, "version"]).stdout)

    def test_a_dump_shows_bytes_that_are_no_text(self):
        dump = [BINARY, "dump", "log", self.file("0.log", wire.batch([b"\xff\x1b"])), "--records"]
        self.assertIn(r'"value":"\xff\u001b"', run(dump).stdout)
        record = json.loads(run([*dump, "--format", "json"]).stdout.splitlines()[-1])
        self.assertEqual(("?\x1b", "/xs="), (record["value"], record["value_base64"]))

    def test_config_check_prints_all_problems_and_warnings(self):
        file = self.file("all.properties", "broker.id=x\nnum.partitions=x\n")
        done = run(["env", "KRONIKA_LOG_RETENTION_MS=-1", BINARY, "config", "check", file], check=False)
        self.assertEqual(2, done.returncode)
        for part in ("broker.id: ", "num.partitions: ", "log.dirs: is required", "KRONIKA_TOPIC_DEFAULTS=retention.ms=-1"):
            self.assertIn(part, done.stderr)

    def test_a_server_properties_means_the_same_however_it_is_saved(self):
        for name, encoding, end in (("server.properties", "utf-8", "\n"), ("SERVER.PROPERTIES", "utf-8-sig", "\r"),
                                    ("a.properties", "utf-8-sig", "\r\n")):
            with self.subTest(name):
                text = PROPERTIES.replace("\n", end)
                self.assertEqual("", run([BINARY, "config", "check", self.file(name, text.encode(encoding))]).stderr)
                wrong = self.file(name, (text + "num.partitions=zw\u00f6lf").encode(encoding))
                self.assertIn("num.partitions: 'zw\u00f6lf' is not", self.refusal(f"config check {wrong}"))
        for encoding in ("utf-16", "utf-16-be", "utf-32"):
            wide = self.file("wide.properties", PROPERTIES.encode(encoding))
            self.assertRegex(self.refusal(f"config check {wide}"), "wide.properties.*UTF-16.*as UTF-8")


if __name__ == "__main__":
    results.main()
