"""Quotas against real brokers: the rates that clients reach, users and addresses, and the commands for quotas and groups' configs."""

import json
import re
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import ClassVar

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "support"), str(HERE / "matrix")]
import clients
import results
import wire
from cluster import LONG_FORM, PEER_IS_KAFKA, ROOT, ClusterTest, Kronika
from drivers import DRIVERS
from process import Process, wait_for
from schemas import APIS
from secured import SecuredTest

RATE, BURST_SECONDS = 500_000, 10
SECONDS = 30 if LONG_FORM else 8  # of a measurement
BYTES = RATE * (BURST_SECONDS + SECONDS + 35)
PRODUCE, FETCH = "producer_byte_rate", "consumer_byte_rate"
TRAFFIC = {PRODUCE: "kronika_topic_produced_bytes_total", FETCH: "kronika_topic_fetched_bytes_total"}
THROTTLED = "kronika_quota_throttle_seconds_total"
BATCH = wire.batch([b"x" * 100_000], int(time.time() * 1000))


def sample(cluster, name, **labels):
    return sum(float(value) for told, value in re.findall(rf"(?m)^{name}{{(.*)}} (\S+)$", cluster.get(0, "/metrics"))
               if all(f'{key}="{wanted}"' in told for key, wanted in labels.items()))


@unittest.skipIf(PEER_IS_KAFKA, "it reads Kronika's metrics")
@clients.needs("kcat")
class Rates(ClusterTest):
    """All clients run at once. Each has its own client id, and so its own budget, and a topic for each direction."""

    BROKERS = 1
    SETTINGS: ClassVar = {"broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 1}"}

    def commands(self, lines):
        """{client id: (the producer's command, the consumer's)}"""
        at, tool = self.cluster.bootstrap, [ROOT / "bench" / "peer" / "kafka.sh", "tool"]
        java, franz = (next(driver for driver in DRIVERS if driver.name.startswith(name)) for name in ("Java", "franz-go"))
        of_java = ["--bootstrap-server", at, "--command-property", "client.id=java", "--num-records", str(BYTES // 1000)]
        out = {"rdkafka": (["kcat", "-b", at, "-P", "-t", f"rdkafka-{PRODUCE}", "-l", lines],
                           ["kcat", "-b", at, "-C", "-t", f"rdkafka-{FETCH}", "-f", "."]),
               "kgo": (franz.act("produce", at, f"kgo-{PRODUCE}", "none", str(BYTES // 200)), franz.act("member", at, f"kgo-{FETCH}", "g")),
               "java": ([*tool, "producer-perf-test", *of_java, "--topic", f"java-{PRODUCE}", "--record-size=1000", "--throughput=-1"],
                        [*tool, "consumer-perf-test", *of_java, "--topic", f"java-{FETCH}", "--timeout=120000"])}
        for client, driver in (("java", java), ("kgo", franz)):
            with self.subTest(client):
                if reason := driver.missing():
                    del out[client]
                    self.skipTest(reason)
        return out

    def reached(self, client, quota):
        """Bytes a second, from the end of one pause to the end of a later one."""
        def count():
            return sample(self.cluster, TRAFFIC[quota], topic=f"{client}-{quota}")

        def end_of_a_pause():
            """(time, count). The counter also stands between two partitions of one request, but is further ahead then."""
            seen, until = [], time.monotonic() + 1

            def goes_on():
                seen.append((time.monotonic(), count()))
                return len(seen) > 1 and seen[-1][0] > until and seen[-1][1] > seen[-2][1]
            wait_for(goes_on, 30, f"{client} goes on")
            return min(seen, key=lambda each: each[1] - RATE * each[0])
        wait_for(lambda: sample(self.cluster, THROTTLED, client_id=client, quota=quota) and count() > RATE * BURST_SECONDS, 120,
                 f"{client} has used its burst", 0.2)
        began, first = end_of_a_pause()
        time.sleep(SECONDS)
        ended, last = end_of_a_pause()
        return (last - first) / (ended - began)

    def ignore_pauses(self, client, quota, measured):
        """The client "reconnects" makes a connection for each request."""
        while not measured.done():
            with wire.Connection(self.cluster.port(0), 60, client) as connection:
                for _ in range(1 if client == "reconnects" else 1000):
                    told = connection.produce(f"{client}-{quota}", BATCH) if quota == PRODUCE else connection.fetch(f"{client}-{quota}")
                    self.assertEqual(0, told[0])
                    self.assertNotEqual(b"", told[-1], "a throttled fetch is never empty")
                    if measured.done():
                        return

    def test_each_client_reaches_its_quota_within_a_tenth(self):
        lines = self.folder / "lines"
        lines.write_text(("x" * 999 + "\n") * (BYTES // 1000))
        commands = self.commands(lines)
        runs = [(client, quota) for client in (*commands, "ignores", "reconnects") for quota in TRAFFIC]
        for client, quota in runs:
            self.cluster.command("topic", "create", f"{client}-{quota}", "-p", "6")
            if quota == FETCH:
                clients.kcat(self.cluster.bootstrap, "-P", "-t", f"{client}-{quota}", "-p", "0", "-X", "batch.size=65536", "-l", lines)
        self.cluster.command("quota", "set", "--default-client-id", f"{PRODUCE}={RATE}", f"{FETCH}={RATE}")
        for client, both in commands.items():
            for command in both:
                process = self.enterContext(Process(command, self.folder / self.topic(client)))
                self.addCleanup(process.signal, 9)
        with ThreadPoolExecutor(2 * len(runs)) as pool:
            rates = {run: pool.submit(self.reached, *run) for run in runs}
            for rude in [pool.submit(self.ignore_pauses, *run, rates[run]) for run in runs if run[0] not in commands]:
                rude.result()
        for run, rate in rates.items():
            with self.subTest(run):
                print(*run, f"{rate.result() / RATE:.3f} of the quota")
                self.assertAlmostEqual(RATE, rate.result(), delta=RATE / 10)
        self.assertIn("throttling a new connection", self.cluster.log(0))


class UsersAndAddresses(SecuredTest):
    USERS = ("alice", "bob")
    SETTINGS: ClassVar = {"broker_defaults": "{connections.max.idle.ms: 3000}"}

    def test_a_users_pause_outlasts_the_idle_time_and_spares_others(self):
        def throttle_ms(connection):
            data = [{"name": "orders", "partition_data": [{"records": BATCH}]}]
            return APIS["Produce"].ask(connection, 9, acks=-1, timeout_ms=30_000, topic_data=data)["throttle_time_ms"]
        self.cluster.command("topic", "create", "orders")
        self.cluster.command("quota", "set", "--user", "alice", f"{PRODUCE}=7kB")
        with self.cluster.connect(user="bob") as bob:
            self.assertEqual(0, throttle_ms(bob))
        with self.cluster.connect(user="alice") as alice:
            began = time.monotonic()
            self.assertGreater(throttle_ms(alice), 0)
            alice.api_versions()
            self.assertGreater(time.monotonic() - began, 4)
        self.assertAlmostEqual(4.3, sample(self.cluster, THROTTLED, user="alice", entity="user=alice", quota=PRODUCE), delta=0.1)

    def test_an_address_is_refused_above_its_rate(self):
        def gets_in(source):
            try:
                with wire.Connection(self.cluster.port(0), source=source) as connection:
                    return bool(connection.api_versions())
            except ConnectionError:
                return False
        self.cluster.command("quota", "set", "--ip", "::ffff:127.0.0.7", "connection_creation_rate=1")
        self.assertTrue(all(gets_in("127.0.0.7") for _ in range(BURST_SECONDS)))
        self.assertFalse(all(gets_in("127.0.0.7") for _ in range(50)))
        self.assertTrue(gets_in("127.0.0.7"), "the refusal took until the next one was due")
        self.assertTrue(all(gets_in("127.0.0.8") for _ in range(50)))
        self.assertGreater(sample(self.cluster, THROTTLED, ip="127.0.0.7"), 0)


@unittest.skipIf(PEER_IS_KAFKA, "a restore is Kronika's")
class Commands(ClusterTest):
    BROKERS = 1

    def rows(self, words, cluster=None):
        return json.loads((cluster or self.cluster).command(*words.split(), "--format", "json").stdout)

    def test_quotas_are_set_listed_and_deleted(self):
        def listed():
            return [(row["client_id"] or "", row["quota"], row["value"]) for row in self.rows("quota list --user ann")]
        self.rows(f"quota set --user ann {PRODUCE}=1.5MiB request_percentage=0.5")
        self.rows(f"quota set --user ann --default-client-id {FETCH}=2e3")
        self.rows(f"quota set --user ann {PRODUCE}=1 --dry-run")
        self.rows("quota delete --user ann --dry-run")
        expected = [("", PRODUCE, 1_572_864), ("", "request_percentage", 0.5), ("<default>", FETCH, 2000)]
        self.assertEqual(expected, listed())
        self.rows(f"quota delete --user ann {PRODUCE}")
        self.assertEqual(expected[1:], listed())
        self.rows("quota delete --user ann")
        self.assertEqual(expected[2:], listed())

    def test_a_mistake_is_named_and_changes_nothing(self):
        before = self.rows("quota list"), self.rows("group config")
        for words, code, reason in (
                (f"quota set {PRODUCE}=1", 2, "a quota entity is required"),
                (f"quota set --user a --default-user {PRODUCE}=1", 2, "or --default-user"),
                (f"quota set --user User:a {PRODUCE}=1", 2, "without"),
                (f"quota set --user Group:shop {PRODUCE}=1", 2, "user groups have no quotas"),
                (f"quota set --user <default> {PRODUCE}=1", 2, "use --default-user"),
                (f"quota set --client-id * {PRODUCE}=1", 2, "use --default-client-id"),
                (f"quota set --user a {PRODUCE}=0", 2, "quota delete"),
                ("quota set --user a request_percentage=1MB", 2, "not a number"),
                ("quota set --user a bytes=1", 2, PRODUCE),
                (f"quota set --user a {FETCH}=1 {PRODUCE}=1.5", 1, "fractional"),
                (f"quota set --default-ip {PRODUCE}=1", 1, "users and client ids"),
                ("quota set --ip localhost connection_creation_rate=1", 1, "not an IP address"),
                ("quota delete --user nobody", 1, "no such quota"),
                ("group config g consumer.sesion.timeout.ms=9000", 1, "did you mean consumer.session"),
                ("group config g --reset consumer.sesion.timeout.ms", 1, "did you mean consumer.session"),
                ("group config g consumer.session.timeout.ms=4000", 1, "(5000)"),
                ("group config --reset consumer.session.timeout.ms", 2, "a group id is required")):
            with self.subTest(words):
                done = self.cluster.command(*words.split(), check=False)
                self.assertEqual(code, done.returncode)
                self.assertIn(reason, done.stderr)
        self.assertEqual(before, (self.rows("quota list"), self.rows("group config")))

    def test_a_backup_carries_both_and_a_restore_keeps_what_was_set_since(self):
        self.rows(f"quota set --default-user --client-id 100% {PRODUCE}=7 request_percentage=0.1")
        self.rows("group config a/b consumer.session.timeout.ms=3000 consumer.heartbeat.interval.ms=500")
        self.cluster.command("backup", self.folder / "backup")
        (self.folder / "target").mkdir()
        target = Kronika(1, {}, self.folder / "target")
        self.addCleanup(target.stop)
        target.start()
        for cluster in (self.cluster, target):
            self.rows(f"quota set --default-user --client-id 100% {PRODUCE}=8", cluster)
        target.command("restore", self.folder / "backup")
        self.assertEqual(self.rows("quota list"), self.rows("quota list", target))
        self.assertEqual([("a/b", "500"), ("a/b", "3000")], [(row["group"], row["value"]) for row in self.rows("group config", target)])


if __name__ == "__main__":
    results.main()
