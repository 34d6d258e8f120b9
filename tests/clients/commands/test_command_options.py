"""The options that commands of `kronika` share: formats, profiles, -r, filters, --watch, --dry-run, --wait. Any Kafka cluster will do."""

import json
import os
import pty
import struct
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
import wire
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest
from process import Process, run, wait_for

try:
    import yaml
except ImportError:
    yaml = None


def documents(text):
    return [json.loads(line) for line in text.split("\n")[:-1] if line.startswith(("{", "["))]


class CommandOptions(ClusterTest):
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 3, "
                                                   "replica.lag.time.max.ms: 3000, auto.leader.rebalance.enable: false}"}

    def kronika(self, *words, code=0, stdin=None):
        done = run([BINARY, *words, "-b", self.cluster.bootstrap], check=False, stdin=stdin)
        self.assertEqual(code, done.returncode, f"{words}: {done.stdout}{done.stderr}")
        return done

    def json(self, *words, **options):
        return json.loads(self.kronika(*words, "--format", "json", **options).stdout)

    def create(self, topic, *more, partitions=1, replicas=3):
        made = self.json("topic", "create", topic, "-p", str(partitions), "-r", str(replicas), *more)
        self.assertEqual([{"name": topic, "result": "made"}], made)

    def names(self, *words):
        return [each["name"] for each in self.json("topic", *words)]

    def partitions(self, topic):
        return self.json("topic", "describe", topic)["partitions"]

    def watch(self, *words):
        """Gives the function that tells the rounds so far. Only the last broker is named to the command."""
        command = [BINARY, *words, "--watch", "--format", "json", "-b", f"127.0.0.1:{self.cluster.port(2)}"]
        process = self.enterContext(Process(command, self.folder / self.topic("watch")))
        return lambda: documents(process.output())

    def test_slips_are_refused(self):
        self.create("slipped")
        self.assertIn("typographic dash", self.kronika("topic", "delete", "slipped", "\u2013dry-run", code=2).stderr)
        for empty in ("--config", "--config="):
            self.assertIn("a value is required", self.kronika("topic", "alter", "slipped", empty, "--dry-run", code=2).stderr)
        self.assertIn("a value is required", self.kronika("topic", "undelete", "slipped", "--as", "--dry-run", code=2).stderr)
        self.assertIn("must follow", self.kronika("--dry-run", "topic", "delete", "slipped", code=2).stderr)
        self.assertEqual(1, len(self.partitions("slipped")))
        full = run(["sh", "-c", '"$0" topic list -b "$1" >/dev/full', BINARY, self.cluster.bootstrap], check=False)
        self.assertEqual(1, full.returncode)
        self.assertIn("could not write all of the output", full.stderr)

    def link(self, name, *words):
        run([BINARY, "links", self.folder / "bin"])
        return run([self.folder / "bin" / f"kafka-{name}.sh", "--bootstrap-server", self.cluster.bootstrap, *words], check=False)

    def test_names_and_records_do_not_steer_the_terminal(self):
        self.create("steered")
        self.kronika("topic", "produce", "steered", stdin="a\x1b[2J\tb\n")
        shown = {"odd-a\x1b[2J": r"odd-a\x1b[2J", "odd-b\nforged": r"odd-b\x0aforged", "odd-c\0": r"odd-c\x00", "odd-d": "odd-d"}

        def commits(group, broker):
            body = wire.string(group) + struct.pack(">i", -1) + wire.string("") + struct.pack(">qi", -1, 1)
            with wire.Connection(self.cluster.port(broker)) as connection:
                connection.find_coordinator(group)
                answer = connection.request(8, 2, body + wire.string("steered") + struct.pack(">iiq", 1, 0, 0) + wire.string(""))
            return answer.content[-2:] == b"\0\0"
        for group in shown:
            wait_for(lambda group=group: any(commits(group, broker) for broker in range(3)), 30, "the group has an offset")
        self.assertEqual(list(shown), [each["group"] for each in self.json("group", "list", "-r", "(?s)odd-.*")])
        for done in (self.kronika("group", "list"), self.link("consumer-groups", "--list"),
                     self.link("consumer-groups", "--list", "--state"), self.link("consumer-groups", "--describe", "--all-groups")):
            rows = sorted(line.split()[0] for line in done.stdout.splitlines() if line.startswith("odd-"))
            self.assertEqual(list(shown.values()), rows)
            self.assertNotRegex(done.stdout + done.stderr, "[\0\x1b]|\nforged")
        self.assertIn(r"group odd-b\x0aforged is", self.kronika("group", "describe", "odd-b\nforged").stdout)
        self.assertIn(r"no\x0agroup", self.kronika("group", "describe", "no\ngroup", code=1).stderr)
        exported = self.link("consumer-groups", "--reset-offsets", "--all-groups", "--topic", "steered", "--to-earliest", "--export")
        self.assertIn('"odd-a\x1b[2J",steered,0,0', exported.stdout)
        self.kronika("group", "delete", "-r", "(?s)odd-.*")
        self.assertEqual("a\x1b[2J\tb\n", self.kronika("topic", "consume", "steered").stdout)
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        subprocess.run([BINARY, "topic", "consume", "steered", "-b", self.cluster.bootstrap], stdout=theirs, check=True, timeout=60)
        self.assertEqual(b"a\\x1b[2J\tb", os.read(ours, 100).rstrip())

    def test_lines_and_addresses_as_people_write_them(self):
        self.create("typed")
        done = run([BINARY, "topic", "produce", "typed", "-K", ":", "-b", f"PLAINTEXT://:{self.cluster.port(0)}"], stdin="a:1\n\nb:2\n \n")
        self.assertIn("blank lines", done.stderr)
        self.assertEqual("a:1\nb:2\n", self.kronika("topic", "consume", "typed", "-K", ":").stdout)
        endless = run(["sh", "-c", 'exec "$@" </dev/zero', "sh", BINARY, "topic", "produce", "typed", "-b", self.cluster.bootstrap],
                      check=False)
        self.assertEqual(1, endless.returncode)
        self.assertIn("larger than 100 MiB", endless.stderr)
        for line in ("consumer-groups --reset-offsets --group g --dry-run --from-file",
                     "reassign-partitions --verify --reassignment-json-file"):
            done = self.link(*line.split(), "/dev/zero")
            self.assertEqual(1, done.returncode)
            self.assertIn("which is the limit", done.stdout + done.stderr)

    @clients.needs("kcat")
    def test_keys_go_where_other_clients_put_them(self):
        keys = ["k\u00e4se" * (i % 4) + str(i) for i in range(60)]
        for ours, theirs in (("java", "murmur2_random"), ("librdkafka", "consistent_random")):
            self.create(ours, "-c", "cleanup.policy=compact", partitions=7)
            option = [] if ours == "java" else ["--partitioner", ours]
            self.kronika("topic", "produce", ours, "-K", ":", "-Z", *option, stdin="".join(f"{key}:\n" for key in keys))
            clients.kcat(self.cluster.bootstrap, "-P", "-t", ours, "-K", ":", "-X", f"partitioner={theirs}",
                         stdin="".join(f"{key}:v\n" for key in keys))
            rows = [line.split() for line in self.kronika("topic", "consume", ours, "--format-string", r"%k %p %S\n").stdout.splitlines()]
            tombstones, values = ({key: partition for key, partition, size in rows if size == wanted} for wanted in ("-1", "1"))
            self.assertEqual((set(keys), values), (set(tombstones), tombstones))
        self.kronika("topic", "produce", "java", "-K", ":", "-H", "a=1", "-H", "b=", stdin="k:\n")
        form = r"%t %p %o %T %%\t%k=%s %K %S %h\n"
        printed = clients.kcat(self.cluster.bootstrap, "-C", "-e", "-t", "java", "-X", "fetch.wait.max.ms=10", "-f", form)
        self.assertEqual(sorted(printed.splitlines()),
                         sorted(self.kronika("topic", "consume", "java", "--format-string", form).stdout.splitlines()))
        for words in (["produce", "-Z"], ["produce", "-K", ":", "--partitioner", "go"], ["consume", "--format-string", "%"],
                      ["consume", "--format-string", "%x"], ["consume", "--format-string", "%s", "--format", "json"]):
            self.kronika("topic", words[0], "java", *words[1:], code=2)

    def test_consume_starts_at_a_time(self):
        self.create("timed", "-c", "retention.ms=-1", partitions=2)
        start = 1_600_000_000_000  # 2020-09-13T12:26:40Z
        for partition, value, time in ((0, b"a", start), (0, b"b", start + 1000), (1, b"c", start - 1)):
            def stored(partition=partition, value=value, time=time):
                with wire.Connection(self.cluster.port(self.partitions("timed")[partition]["leader"] - 1)) as connection:
                    return connection.produce("timed", wire.batch([value], time), partition)[0] == 0
            wait_for(stored, 30, "the record is stored")
        for since, expected in (("2020-09-13T12:26:40", "ab"), ("2020-09-13T13:26:40.001+01:00", "b"), (str(start + 1000), "b"),
                                ("1969-12-31T23:59:59.999", "abc"), ("1h", ""), ("99999d", "abc")):
            told = self.kronika("topic", "consume", "timed", "--since", since, "--format-string", "%s").stdout
            self.assertEqual(expected, "".join(sorted(told)), since)
        for words in (["1600000000"], ["1h", "-o", "end"], ["1h", "--group", "g"]):
            self.kronika("topic", "consume", "timed", "--since", *words, code=2)

    def test_describe_tells_offsets_sizes_and_lag(self):
        self.create("sized", "-c", "retention.ms=7200000", "-c", "min.insync.replicas=2", partitions=2)
        written = self.json("topic", "produce", "sized", "--partition", "1", stdin=("x" * 1000 + "\n") * 100)
        self.assertEqual([{"acknowledged": 100, "failed": 0}], written)
        self.kronika("topic", "trim", "sized:1", "--before", "1")
        keys = ("log_start_offset", "end_offset", "last_stable_offset", "lag_of_slowest")
        wait_for(lambda: [[each[key] for key in keys] for each in self.partitions("sized")] == [[0, 0, 0, 0], [1, 100, 100, 0]], 30,
                 "all replicas are level")
        told = self.json("topic", "describe", "sized")
        size = told["size_bytes"]
        self.assertAlmostEqual(101_000, size, delta=6000)
        self.assertEqual([0, size], [each["size_bytes"] for each in told["partitions"]])
        self.assertEqual([2, 3, 2, 7200000, 3 * size],
                         [told[key] for key in ("partition_count", "replicas", "min_isr", "retention_ms", "size_of_replicas_bytes")])
        self.assertRegex(self.kronika("topic", "describe", "sized").stdout, rf"OF-SLOWEST\n.*\n.* {size / 1024:.1f}KiB +0\n$")
        self.assertRegex(self.kronika("topic", "describe", "sized", "--format", "wide").stdout,
                         rf" SLOWEST +IN-BUCKET +PENDING\n.*\n.* {size} +0 +- +- +-\n$")

    @unittest.skipUnless(yaml, "PyYAML is not installed")
    def test_yaml_says_what_json_says(self):
        values = ["no", "null", "~", "1e3", "007", "2026-01-01", "a: b # c", " - x ", '"\\', "---", "\0\4\t\x1b\x7f\x85 \u2028 ž😀",
                  "\u202e\u2066", "long " * 1000]
        self.create("123", replicas=1)
        self.kronika("topic", "produce", "123", stdin="".join(value + "\n" for value in values))
        read = self.kronika("topic", "consume", "123", "--group", "true", "--format", "yaml").stdout
        self.assertEqual(values, [record["value"] for record in yaml.safe_load_all(read)])
        self.assertIn(r"\u202e\u2066", read)
        self.assertRegex(self.kronika("topic", "consume", "123", "-n", "1", "--format", "wide").stdout, r"^0\t0\t\d{13}\tno\n$")
        for command in ("topic list", "topic describe 123", "group list", "group describe true", "config list --topic 123 --all",
                        "partition moves", "topic alter 123 -c retention.ms=1 --dry-run", "topic add-partitions 123 -p 2 --dry-run"):
            told = self.kronika(*command.split(), "--format", "yaml").stdout
            self.assertTrue(told.startswith("---\n"), told)
            self.assertEqual(self.json(*command.split()), yaml.safe_load(told), command)

    def test_expressions_and_dry_runs(self):
        for topic in ("log.1", "log-22", "catalog.1"):
            self.create(topic)
        self.assertEqual(["log.1"], self.names("list", "log.1", "log.22"))
        self.assertIn("not a valid regular expression", self.kronika("topic", "delete", "-r", "*", code=2).stderr)
        self.assertIn("would be created", self.kronika("topic", "create", "log.3", "--dry-run").stdout)
        self.assertIn("INVALID_REPLICATION_FACTOR", self.kronika("topic", "create", "log.3", "-r", "9", "--dry-run", code=1).stderr)
        self.kronika("topic", "delete", "log.3", "--dry-run", code=1)
        self.kronika("topic", "produce", "catalog.1", stdin="x\n")
        for group in ("job-1", "my-job-1"):
            self.kronika("topic", "consume", "catalog.1", "--group", group)
        self.assertNotIn("__consumer_offsets", self.names("delete", "-r", ".*", "--dry-run"))
        for verb in ("list", "describe", "delete"):
            self.assertEqual(["log-22", "log.1"], self.names(verb, "-r", r"log.\d{1,2}"))
        wait_for(lambda: self.names("list", "-r", ".*log.*") == ["catalog.1"], 20, "the others are deleted")
        self.kronika("topic", "delete", "-r", "log.*", code=1)
        self.kronika("group", "delete", "-r", "job.*")
        self.assertEqual(["my-job-1"], [each["group"] for each in self.json("group", "list", "-r", ".*job.*")])

    def test_two_replicas_are_warned_of_where_they_survive_no_loss(self):
        self.assertEqual(not PEER_IS_KAFKA, "not tolerate a broker failure" in self.kronika("topic", "create", "pair", "-r", "2").stderr)

    def test_a_profile_names_the_cluster(self):
        def told(*words):
            return run([BINARY, *words], environment={"XDG_CONFIG_HOME": str(self.folder), "KRONIKA_BROKERS": ""}).stdout
        self.create("found")
        told("profile", "set", "ours", "-b", self.cluster.bootstrap)
        told("profile", "set", "ours", "--admin", "host:1")
        self.assertIn("found", told("topic", "list", "--profile", "ours"))
        told("profile", "use", "ours")
        self.assertEqual([{"name": "ours", "in_use": True, "brokers": self.cluster.bootstrap, "admin": "host:1", "command_config": "",
                           "registry": ""}],
                         json.loads(told("profile", "list", "--format", "json")))
        self.assertIn("found", told("topic", "list"))
        self.assertIn("no profile is in use", told("profile", "delete", "ours"))

    def test_a_slow_move_tells_its_time_left(self):
        self.create("slow", "-c", "leader.replication.throttled.replicas=*", replicas=1)
        self.kronika("topic", "produce", "slow", stdin=("x" * 1000 + "\n") * 30_000)
        leader = self.partitions("slow")[0]["leader"]
        other = next(each["broker"] for each in self.json("cluster", "status")["brokers"] if each["broker"] != leader)
        throttle = ("config", "set", "--broker", str(leader))
        self.kronika(*throttle, "leader.replication.throttled.rate=1000000")
        move = self.enterContext(Process([BINARY, "partition", "move", "slow", "--to", f"{other},{leader}", "--wait",
                                          "-b", self.cluster.bootstrap], self.folder / "move"))
        told = wait_for(lambda: [each for each in documents(move.output()) if each.get("seconds_left")], 60, "time left is told")[0]
        print(told, flush=True)
        self.assertTrue(0 < told["bytes_left"] < 31e6 and told["bytes_moved"] > 0, told)
        self.assertGreater(self.json("partition", "moves")[0]["bytes_left"], 0)
        (partition,) = self.partitions("slow")
        print(partition, flush=True)
        self.assertEqual(other, partition["slowest"])
        self.assertEqual([], self.json("topic", "describe", "slow", "--under-replicated-partitions")["partitions"])
        self.kronika(*throttle, "--reset", "leader.replication.throttled.rate")
        self.assertEqual([], self.json("partition", "moves", "--wait"))
        self.assertEqual(0, move.wait(60), move.output())

    def test_watches_and_filters_show_a_dead_broker(self):
        for topic, least in (("ill-at", 2), ("ill-under", 3)):
            self.create(topic, "-c", f"min.insync.replicas={least}", partitions=3)
        self.create("ill-single", partitions=3, replicas=1)

        def matching(what):
            told = self.json("topic", "describe", "-r", "ill-.*", f"--{what}-partitions")
            return {each["name"]: len(each["partitions"]) for each in told}
        wait_for(lambda: not matching("under-replicated"), 30, "all replicas are in sync")
        health = self.watch("cluster", "health")
        wait_for(lambda: health() and health()[-1]["is_healthy"], 30, "the cluster is healthy")
        self.cluster.kill(2)
        (dead,) = wait_for(lambda: health()[-1]["brokers_missing"], 30, "the watch goes on with other brokers")
        wait_for(lambda: matching("unavailable") == {"ill-single": 1}, 60, "one partition has no leader")
        wait_for(lambda: matching("under-min-isr") == {"ill-single": 1, "ill-under": 3}, 60, "the broker is not in sync")
        wait_for(lambda: matching("at-min-isr").get("ill-at") == 3, 60, "two are in sync")
        self.assertNotIn("ill-under", matching("at-min-isr"))
        self.assertEqual(3, self.kronika("topic", "describe", "--under-replicated-partitions").stdout.count("\nill-at "))
        self.assertEqual({(None, dead)}, {(each["lag_of_slowest"], each["slowest"]) for each in self.partitions("ill-at")})
        election = ("cluster", "elect-leaders", "--topic", "ill-at", "--dry-run")
        self.assertIn(f"broker {dead} is offline", self.kronika(*election, code=1).stdout)
        self.cluster.restart(2)
        wait_for(lambda: health()[-1]["is_healthy"] and not matching("under-replicated"), 90, "all is well again")
        self.assertIn("would be elected", self.kronika(*election).stdout)
        self.assertNotIn(dead, [each["leader"] for each in self.partitions("ill-at")])


if __name__ == "__main__":
    results.main()
