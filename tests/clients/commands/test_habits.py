"""The command line takes the spellings of other tools, units and its own JSON, and suggests what was meant."""

import json
import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest
from process import run


class Habits(ClusterTest):
    BROKERS = 1
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{offsets.topic.num.partitions: 1}"}

    def kronika(self, line, code=0, stdin=None):
        done = run([BINARY, *line.split(), "--bootstrap-server", self.cluster.bootstrap], check=False, stdin=stdin)
        self.assertEqual(code, done.returncode, f"{line}: {done.stdout}{done.stderr}")
        return done.stderr if code else done.stdout

    def test_spellings_and_several_topics(self):
        self.kronika("topic create one two --replicas=1 -p 1 --timeout-ms 1m")
        self.kronika("topic create one three", code=1)
        self.assertIn("three", self.kronika("topic ls"))
        self.kronika("topic produce --topic one -k k -H a:b -H c:d=e -p 0 --acks all", stdin="1\n2\n")
        self.kronika("topic produce -t two -k -t", stdin="3\n")
        self.assertEqual("k/1/a=b,c:d=e", self.kronika("topic consume -t one -o beginning -c 1 -e -f %k/%v/%h"))
        self.assertEqual("one:k,one:k,two:-t,", self.kronika("topic consume one two --from-beginning -f %t:%k,"))
        followed = self.kronika("topic consume -f one two --max-messages 3 --format json")
        self.assertEqual(["one", "one", "two"], [json.loads(line)["topic"] for line in followed.splitlines()])
        moved = json.loads(self.kronika("group seek --group g --to end --topics one,two --format json"))
        self.assertEqual([2, 1], [each["new_offset"] for each in moved])
        self.kronika("cluster info")
        self.assertIn("Usage", self.kronika("help topic delete one --id"))
        for line in ("topic delete one --topic --dry-run", "topic consume one two -g g", "topic produce one -k k -K :"):
            self.kronika(line, code=2, stdin="")

    def test_an_invalid_name_is_not_retried(self):
        # A command that waited for its timeout would outlast the test's.
        self.assertIn("INVALID_TOPIC", self.kronika("topic produce no/name --timeout-ms 1h", code=1, stdin="1\n"))

    def test_a_stray_config_creates_no_topic(self):
        self.assertIn("--config", self.kronika("topic create stray -c segment.ms=1d retention.ms=-1", code=2))
        self.assertNotIn("stray", self.kronika("topic list"))

    def test_a_stray_number_creates_no_topic(self):
        self.assertIn("--partitions 3", self.kronika("topic create counted 3", code=2))
        self.assertNotIn("counted", self.kronika("topic list"))
        self.kronika("topic create 3 3d --dry-run")

    def test_suggestions(self):
        for line, meant in (("topics", "kronika topic"), ("topic descrbe", "kronika topic describe"), ("produce", "kronika topic produce"),
                            ("topic --list", "kronika topic list"), ("topic create t --partitons 1", "--partitions")):
            self.assertIn(f"did you mean '{meant}'?", self.kronika(line, code=2))
        self.assertNotIn("did you mean", self.kronika("xylophone", code=2))
        self.assertIn("did you mean '--format json'?", self.kronika("topic list --json", code=2))
        self.assertIn("unless you pass --dry-run", self.kronika("group reset-offsets g --topic t --to-earliest --execute", code=2))

    @unittest.skipIf(PEER_IS_KAFKA, "the suggestion is the broker's")
    def test_a_config_in_other_units_is_answered_with_milliseconds(self):
        for name in ("retention.hours", "log.retention.minutes"):
            self.assertIn("did you mean retention.ms, in milliseconds?", self.kronika(f"topic create hours -c {name}=1", code=1))

    def notes(self, line, stdin=None):
        return run([BINARY, *line.split(), "-b", self.cluster.bootstrap], stdin=stdin).stderr

    def test_a_timestamp_in_seconds_is_noted_once(self):
        self.kronika("topic create timed -p 1 -c retention.ms=-1")
        lines = "".join(json.dumps({"value": "v", "timestamp": each}) + "\n" for each in (0, 1795280700000, 1795280700, 1795280701))
        self.assertEqual(["3"], re.findall(r"line (\d+) is in 1970", self.notes("topic produce timed --input-format json", lines)))
        self.assertEqual("0,1795280700000,1795280700,1795280701,", self.kronika("topic consume timed -f %T,"))

    def test_an_offset_beyond_the_end_is_noted(self):
        self.kronika("topic create short -p 2")
        self.kronika("topic produce short -p 1", stdin="a\nb\n")
        self.assertIn("offset 500 is beyond the end of short, which is at offset 2", self.notes("topic consume short -o 500"))
        self.assertIn("short-0, which is at offset 0", self.notes("topic consume short -p 0 -o 1"))
        self.assertEqual("", self.notes("topic consume short -p 1 -o 2") + self.notes("topic consume short -o end"))

    def test_no_broker_at_the_default_address(self):
        if run(["unshare", "-rn", "ip", "link", "set", "lo", "up"], check=False).returncode != 0:
            self.skipTest("needs a network namespace, so that the default ports are this test's own")
        isolated = ["unshare", "-rn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", BINARY]
        unset = {"KRONIKA_BROKERS": "", "KRONIKA_ADMIN": "", "KRONIKA_REGISTRY": "", "XDG_CONFIG_HOME": str(self.folder)}

        def error(line):
            done = run([*isolated, *line.split()], check=False, environment=unset)
            self.assertEqual(1, done.returncode, done.stderr)
            return done.stderr
        self.assertRegex(error("topic list"), "with -b HOST:PORT, or .*`kronika dev`")
        self.assertIn("with --admin HOST:PORT", error("cluster founding"))
        self.assertIn("with --registry URL", error("schema list"))
        self.assertNotIn("kronika dev", error("topic list -b 127.0.0.1:9093"))

    def test_units(self):
        self.kronika("topic create units -c retention.ms=2d")
        described = self.kronika("topic describe units --no-defaults")
        self.assertIn("172800000", described)
        self.assertNotIn("DEFAULT_CONFIG", described)
        changed = self.kronika("group config units share.record.lock.duration.ms=20s --no-defaults --format json")
        self.assertEqual(["20000"], [each["value"] for each in json.loads(changed)])
        for config, value in (("ms=1h30m", 5_400_000), ("ms=500ms", 500), ("bytes=1GB", 10**9), ("bytes=1.5GiB", 3 << 29)):
            self.assertEqual(str(value), json.loads(self.kronika(f"topic alter units -c retention.{config} --format json"))[0]["value"])
        for config in ("ms=1GB", "ms=1M", "ms=ms", "bytes=7d", "bytes=GB", "bytes=99999999999TB"):
            self.assertIn("retention.", self.kronika(f"topic alter units -c retention.{config}", code=1))

    def test_json_is_copied_exactly(self):
        self.kronika("topic create source copy -p 3 -c retention.ms=-1")
        records = [{"partition": 2, "timestamp": 5, "key_base64": "/wA=", "value": None, "headers": [{"key": "h", "value": None}]},
                   {"partition": 2, "timestamp": 4, "key": None, "value": "é\n\0"}, {"partition": 2, "key": "", "value": ""}]
        self.kronika("topic produce source --input-format json", stdin="\n\n".join(map(json.dumps, records)))
        printed = self.kronika("topic consume source --format json")
        for record, line in zip(records, printed.splitlines(), strict=True):
            self.assertEqual(record, {name: json.loads(line)[name] for name in record})
        self.kronika("topic produce copy --input-format json", stdin=printed)
        for line, cause in (("{", "invalid JSON at byte 2"), ("[]", "expected a JSON object"), ('{"key":"k"}', "'value' is missing"),
                            ('{"key":"k","payload":"v"}', "kcat -J"), ('{"value":{}}', "string or null"),
                            ('{"value":"","kye":""}', "'kye'"), ('{"value_base64":"?"}', "Base64"),
                            ('{"value":"","headers":[1]}', "'headers'"), ('{"value":"","partition":3}', "--partitioner")):
            self.assertRegex(self.kronika("topic produce copy --input-format json", code=1, stdin=line), f"line 1: .*{cause}")
        self.assertEqual(printed, self.kronika("topic consume copy --format json"))

    @unittest.skipIf(PEER_IS_KAFKA, "Apache Kafka has no admin port")
    def test_the_admin_port_is_no_bootstrap_server(self):
        done = run([BINARY, "topic", "list", "-b", f"127.0.0.1:{self.cluster.base_port + 552}", "--timeout-ms", "2s"], check=False)
        self.assertIn("admin port", done.stderr)


if __name__ == "__main__":
    results.main()
