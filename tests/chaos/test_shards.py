"""Brokers with shards: a rolling change of the count under load, a kill, threads that stand still, and what lies on the disk.

Other tests run with shards in the layer `shards` (KRONIKA_TEST_SHARDS). The rolling change has TLS between the brokers.
"""

import json
import os
import re
import shutil
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import bounds
import clients
import ports
import results
import stepped
import wire
from certificates import Authority
from chaos import ChaosTest, now_ms
from cluster import BINARY, LONG_FORM, ROOT, SMALL_JOURNAL, Kronika
from process import Process, run, wait_for
from samples import SampleTest
from shard_threads import STALL_WARNING, needs_shards, shard_of, stopped, threads_named

FAILOVER_MS, STALLED_FAILOVER_MS = 2000, 5000
STOP_SECONDS = 10  # a broker waits 5 s for the transfer of its leaderships, and 2 s for a shard's thread
BYTES_PER_SECOND = 2_000_000 if LONG_FORM else 200_000


def journal_entries(data):
    """The folders in its journal/, and "*.wal" for the files of the journal that a directory begins with."""
    return {"*.wal" if name.endswith((".wal", ".tmp")) else name for name in os.listdir(data / "journal")}


def write_one(client_ports, topic, partition, value):
    """To whichever of these brokers leads the partition."""
    data = [{"index": partition, "records": wire.batch([value], int(time.time() * 1000))}]
    stepped.ask(client_ports, "Produce", 9, acks=-1, timeout_ms=20_000, topic_data=[{"name": topic, "partition_data": data}])


def is_zombie(pid):
    return "\nState:\tZ" in Path(f"/proc/{pid}/status").read_text()


class LoadedTest(ChaosTest):
    PARTITIONS = 24

    def steady_load(self, word):
        load = self.load(self.create(word), settings=["reconnect.backoff.max.ms=200"], bytes_per_second=BYTES_PER_SECOND)
        self.wait_for_acks(load)
        return load

    def wait_for_acks(self, load):
        begin = now_ms()
        wait_for(lambda: len({ack.partition for ack in load.read().acks if ack.sent_ms > begin}) == self.PARTITIONS, 60,
                 "every partition acknowledges new records")

    def assert_nothing_is_lost(self, load):
        self.wait_in_sync(load.topic, 60)
        load.finish()
        self.assert_load_is_well(load)
        self.assert_everything_is_there(load, load.acks, range(self.BROKERS), load.topic)


@needs_shards
@clients.needs("kcat")
@clients.needs_kafka_python()
class RollingChange(LoadedTest):
    SETTINGS = SMALL_JOURNAL | {"shards": "0", "broker_defaults": json.dumps({
        "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
        "transaction.abort.timed.out.transaction.cleanup.interval.ms": 200})}

    @classmethod
    def before_start(cls):
        cls.cluster.found()
        cluster_id = re.search(r"(?m)^cluster (\S+)", (cls.cluster.dir / "founding").read_text())[1]
        authority = Authority(cls.folder, "peers")
        for broker in range(cls.BROKERS):
            pair = authority.issue(f"CN=peer {broker + 1}", [f"urn:kronika:{cluster_id}:broker:{broker + 1}"])
            cls.cluster.configure(broker, peer_tls="require", peer_tls_certificate=pair.certificate, peer_tls_key=pair.key,
                                  peer_tls_authority=authority.certificate)

    def start_transactions(self):
        self.history = self.folder / "history"
        self.client = self.enterContext(Process(
            [BINARY, "verify", "transactions", "-b", self.cluster.bootstrap, "--history", self.history, "--partitions", 8, "--rate", 20,
             "--seconds", 3600, "--timeout-ms", 2000, "--transaction-timeout-ms", 3000], self.folder / "transactions.log"))
        self.wait_for_commits()

    def wait_for_commits(self):
        def commits():
            self.assertTrue(self.client.running(), self.client.output()[-1000:])
            return self.history.read_text().count("\ncommitted") if self.history.exists() else 0
        before = commits()
        wait_for(lambda: commits() >= before + 3, 60, "transactions are committed")

    def change(self, broker, shards, journal_set):
        self.cluster.configure(broker, shards=shards)
        self.cluster.restart(broker)
        self.wait_until_ready(broker)
        self.assertEqual(shards, self.cluster.metric(broker, "kronika_shards"), self.cluster.log(broker))
        in_use = {f"{journal_set}-{shard}" for shard in range(shards + 1)}
        wait_for(lambda: journal_entries(self.cluster.data(broker)) == in_use, 20, f"only the journals {sorted(in_use)} are left")

    def test_through_0_4_2_0(self):
        load = self.steady_load("rolled")
        self.start_transactions()
        for journal_set, shards in enumerate((4, 2, 0) * (3 if LONG_FORM else 1), 1):
            for broker in range(self.BROKERS):
                self.change(broker, shards, journal_set)
                self.wait_in_sync(load.topic, 60)
                self.wait_for_acks(load)
                self.wait_for_commits()
        self.client.signal(signal.SIGKILL)
        self.assert_nothing_is_lost(load)
        self.assert_replicas_equal(load.topic)
        print(self.cluster.command("verify", "check", self.history, seconds=300).stdout, flush=True)


@needs_shards
@clients.needs("kcat")
@clients.needs_kafka_python()
class FourShards(LoadedTest):
    SHARDS = 4
    SETTINGS = SMALL_JOURNAL | {"shards": str(SHARDS)}

    def leaders(self, topic, broker):
        """{partition: node id}"""
        return {each["partition_index"]: each["leader_id"] for each in stepped.partitions(self.cluster.port(broker), topic)}

    def groups(self, topic, broker):
        return json.loads(self.cluster.get(broker, f"/v1/status?only=groups&topic={topic}", 30))["groups"]

    def busiest(self, topic):
        """A broker, and the partitions that it leads."""
        leaders = self.leaders(topic, 0)
        node = max(range(1, self.BROKERS + 1), key=list(leaders.values()).count)
        return node - 1, {partition for partition, leader in leaders.items() if leader == node}

    def wait_for_new_leaders(self, topic, victim, partitions):
        def are_led():
            leaders = self.leaders(topic, (victim + 1) % self.BROKERS)
            return all(leaders[partition] not in (-1, victim + 1) for partition in partitions)
        wait_for(are_led, 60, f"others lead the partitions {sorted(partitions)} of {topic}")

    def test_metrics(self):
        page = self.cluster.get(0, "/metrics")
        self.assertIn(f"\nkronika_shards {self.SHARDS}\n", page)
        shards = list(range(1, self.SHARDS + 1))
        self.assertEqual(shards, sorted(threads_named("shard", self.cluster.pid(0))))
        for name in ("cpu_seconds_total", "turn_max_seconds", "long_turns_total"):
            self.assertEqual(shards, list(map(int, re.findall(rf'(?m)^kronika_shard_{name}{{shard="(\d+)"}} [\d.e+-]+$', page))), name)
        before = self.cluster.metric(0, "kronika_shard_cpu_seconds_total")
        wait_for(lambda: self.cluster.metric(0, "kronika_shard_cpu_seconds_total") > before, 20, "the shards' CPU time grows", 0.2)

    @bounds.three_tries
    def test_a_killed_leader(self):
        load = self.steady_load("killed")
        victim, led = self.busiest(load.topic)
        begin = now_ms()
        os.kill(self.cluster.pid(victim), signal.SIGKILL)
        self.wait_for_new_leaders(load.topic, victim, led)
        pause = now_ms() - begin
        print(f"a killed broker: new leaders after {pause} ms", flush=True)
        self.wait_for_acks(load)
        self.cluster.start()
        self.assert_nothing_is_lost(load)
        bounds.within(FAILOVER_MS, pause, "new leaders after a kill, ms")

    @bounds.three_tries
    def test_a_stalled_shard(self):
        load = self.steady_load("stalled-shard")
        probed = self.create("probed")
        victim, led = self.busiest(load.topic)
        shards = {topic: {group["partition"]: shard_of(group["id"], self.SHARDS) for group in self.groups(topic, victim)}
                  for topic in (load.topic, probed)}
        shard = shards[load.topic][min(led)]
        elsewhere = [partition for partition, leader in self.leaders(probed, victim).items()
                     if leader == victim + 1 and shards[probed][partition] != shard]
        self.assertTrue(elsewhere, "its other shards lead something")
        with stopped(threads_named("shard", self.cluster.pid(victim))[shard]):
            begin = now_ms()
            for partition in elsewhere:
                write_one([self.cluster.port(victim)], probed, partition, b"probe")
            self.wait_for_new_leaders(load.topic, victim, {partition for partition in led if shards[load.topic][partition] == shard})
            pause = now_ms() - begin
            print(f"a stalled shard: new leaders after {pause} ms", flush=True)
            self.assert_stall_is_reported(victim, shard)
            self.assert_commits(load, victim, {partition for partition, each in shards[load.topic].items() if each != shard})
            self.wait_for_acks(load)
        wait_for(lambda: STALL_WARNING not in self.cluster.get(victim, "/metrics", 30), 20, "the warning ends", 0.2)
        self.assert_nothing_is_lost(load)
        bounds.within(STALLED_FAILOVER_MS, pause, "new leaders after a shard has stalled, ms")

    def assert_stall_is_reported(self, broker, shard):
        wait_for(lambda: STALL_WARNING in self.cluster.get(broker, "/metrics", 30), 20, "the metrics warn", 0.2)
        health = self.cluster.command("cluster", "health", "--format", "json", check=False)
        self.assertIn(f"broker {broker + 1}'s shard {shard} has been stalled", health.stdout)
        self.assertEqual(10, health.returncode)

    def assert_commits(self, load, broker, partitions):
        with wire.Connection(self.cluster.port(broker)) as connection:
            def watermark(partition):
                return connection.fetch_from_replica(load.topic, partition)[1]
            before = {partition: watermark(partition) for partition in partitions}
            wait_for(lambda: all(watermark(partition) > before[partition] for partition in partitions), 30,
                     "the other shards commit new records", 0.2)

    @bounds.three_tries
    def test_a_stalled_main_thread(self):
        """Its shards still run, but no client can reach them. The admin port is as silent as the rest."""
        load = self.steady_load("stalled-main")
        victim, led = self.busiest(load.topic)
        with stopped(self.cluster.pid(victim)):
            begin = now_ms()
            self.wait_for_new_leaders(load.topic, victim, led)
            pause = now_ms() - begin
            print(f"a stalled main thread: new leaders after {pause} ms", flush=True)
            others = [self.cluster.port(broker) for broker in range(self.BROKERS) if broker != victim]
            for partition in led:
                write_one(others, load.topic, partition, b"probe:0:0")
        self.wait_for_acks(load)
        self.assert_nothing_is_lost(load)
        bounds.within(STALLED_FAILOVER_MS, pause, "new leaders after the main thread has stalled, ms")


@needs_shards
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class OneDirectory(unittest.TestCase):
    PARTITIONS = 4

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        self.cluster = Kronika(1, SMALL_JOURNAL | {"shards": "2"}, self.folder)
        self.addCleanup(self.cluster.stop)
        self.cluster.found()
        self.data = self.cluster.data(0)

    def start_and_produce(self, word):
        self.cluster.start()
        self.cluster.command("topic", "create", "orders", "-p", str(self.PARTITIONS), "--if-not-exists")
        for partition in range(self.PARTITIONS):
            self.cluster.command("topic", "produce", "orders", "--partition", str(partition), stdin=f"{word}-{partition}\n")

    def check(self, *settings):
        return run([BINARY, "config", "check", self.cluster.config(0), *(f"--set={each}" for each in settings)], check=False)

    def test_bad_counts(self):
        for value in ("1", "3", "128", "-2", "many"):
            done = self.check(f"shards={value}")
            self.assertEqual(2, done.returncode, value)
            self.assertIn(f"shards: '{value}' is not one of auto, 0, 2, 4", done.stderr)
        for transport in ("grpc", "accept_grpc"):
            done = self.check(f"peer_transport={transport}")
            self.assertEqual(2, done.returncode, transport)
            self.assertIn("shards: requires peer_transport to be 'sockets'", done.stderr)
            self.assertEqual(0, self.check(f"peer_transport={transport}", "shards=auto").returncode)

    def test_counts_that_do_not_fit(self):
        self.assertNotIn("too small", self.check("memory_budget_bytes=1GiB").stderr)
        done = self.check("memory_budget_bytes=1GiB", "shards=4")
        self.assertEqual(0, done.returncode)
        self.assertIn("a memory budget of 1024 MiB is too small for 4 shards", done.stderr)
        done = run(["prlimit", "--nofile=1024", BINARY, "config", "check", self.cluster.config(0)])
        self.assertIn("an open file limit of 1024 is too low for 2 shards", done.stderr)

    def test_one_stale_journal_refuses_the_start(self):
        journal = self.data / "journal" / "0-2"
        self.start_and_produce("early")
        self.cluster.kill(0)
        stale = shutil.copytree(journal, self.folder / "stale")
        self.start_and_produce("late")
        self.cluster.kill(0)
        self.cluster.start()  # notes where the journals have ended
        self.cluster.kill(0)
        current = journal.rename(self.folder / "current")
        stale.rename(journal)
        done = run([BINARY, "start", "--config", self.cluster.config(0)], 30, check=False)
        self.assertEqual(1, done.returncode, done.stderr)
        self.assertRegex(done.stderr, r"(?m)^kronika: .*(shard 2|journal/0-2).*(older|stale copy|rolled back)")
        shutil.rmtree(journal)
        done = run([BINARY, "start", "--config", self.cluster.config(0)], 30, check=False)
        self.assertIn("journal/0-2 is missing", done.stderr)
        self.assertFalse(journal.exists())
        current.rename(journal)
        self.cluster.start()
        self.assertCountEqual([f"{word}-{partition}" for word in ("early", "late") for partition in range(self.PARTITIONS)],
                              self.cluster.command("topic", "consume", "orders").stdout.split())

    def test_sigterm_ends_a_broker_with_a_stalled_shard(self):
        self.start_and_produce("early")
        pid = self.cluster.pid(0)
        with stopped(threads_named("shard", pid)[1]):
            os.kill(pid, signal.SIGTERM)
            wait_for(lambda: is_zombie(pid), STOP_SECONDS, "the broker exits")
        wait_for(lambda: self.cluster.exit_code(0) is not None, 10, "its exit code is noted")
        self.assertEqual(0, self.cluster.exit_code(0), self.cluster.log(0))
        self.assertIn("a shard's thread or a network thread is stuck", self.cluster.log(0))
        self.cluster.start()
        self.assertCountEqual([f"early-{partition}" for partition in range(self.PARTITIONS)],
                              self.cluster.command("topic", "consume", "orders").stdout.split())

    def test_dump(self):
        for journal_set, shards in enumerate((2, 4, 0)):
            self.cluster.configure(0, shards=shards)
            self.start_and_produce(f"set{journal_set}")
            self.cluster.kill(0)  # so the last records are only in the journals
            for partition in range(self.PARTITIONS):
                dumped = run([BINARY, "dump", "log", self.data / "topics" / f"orders-{partition}", "--records"]).stdout
                self.assertEqual([f"set{each}-{partition}" for each in range(journal_set + 1)], re.findall(r"set\d-\d", dumped))
            self.assert_journals_are_dumped(journal_set, shards)
            self.cluster.start()
            self.cluster.stop()  # a change of the count needs a checkpoint

    def assert_journals_are_dumped(self, journal_set, shards):
        command = [BINARY, "dump", "journal", self.data / "journal"]
        headings = [(shard, journal_set) for shard in range(shards + 1) if shards]
        text = run(command).stdout
        self.assertEqual(headings, [tuple(map(int, each)) for each in re.findall(r"(?m)^journal of shard (\d+) in set (\d+): ", text)])
        self.assertEqual(shards + 1, text.count("\nverdict: "))
        lines = [json.loads(line) for line in run([*command, "--format", "json"]).stdout.splitlines()]
        self.assertEqual(headings, [(line["shard"], line["set"]) for line in lines if "journal" in line])
        self.assertEqual([0] * (shards + 1), [line["damages"] for line in lines if "verdict" in line])
        if shards:
            last = self.data / "journal" / f"{journal_set}-{shards}"
            aside = last.rename(self.data / "aside")
            partial = run(command, check=False)
            aside.rename(last)
            self.assertEqual((1, True), (partial.returncode, f"a journal is missing: {last}" in partial.stderr))


@needs_shards
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class JoinsAMigratedCluster(SampleTest):
    SAMPLE = ROOT / "tests" / "released" / "metadata-16.tar.xz"
    BROKERS = 1
    DEFAULTS = "{}"

    def test_it_keeps_its_shards_through_the_old_log(self):
        self.start()
        admin, port, config = f"127.0.0.1:{self.port + 552}", ports.base_port(1), self.folder / "new.yaml"
        keys = SMALL_JOURNAL | {"node_id": 2, "shards": 2, "data_dir": self.folder / "new", "listeners": f"PLAINTEXT://127.0.0.1:{port}",
                                "peer_listener": f"127.0.0.1:{port + 100}", "admin_listener": f"127.0.0.1:{port + 552}"}
        config.write_text("".join(f"{key}: {value}\n" for key, value in keys.items()))
        run([BINARY, "format", "--config", config, "--from", f"http://{admin}", "--add", "2"])
        joiner = Process([BINARY, "start", "--config", config], self.folder / "new.log")
        self.brokers.append(joiner)
        try:
            wait_for(lambda: run([BINARY, "broker", "add", "2", "--admin", admin], check=False).returncode == 0, 60, "it is admitted")
            self.assert_serves(port)
        except AssertionError:
            print(joiner.output(), flush=True)
            raise
        self.assertIn("\nkronika_shards 2\n", run(["curl", "-s", f"http://127.0.0.1:{port + 552}/metrics"]).stdout)

    def assert_serves(self, port):
        wait_for(lambda: json.loads(self.get(0, "/v1/status"))["brokers"] == [1, 2], 60, "it is listed")
        self.kronika("topic", "create", "joined", "-p", "1", "-r", "2")
        self.kronika("partition", "move", "joined:0", "--to", "2", "--wait")
        write_one([port], "joined", 0, b"served")
        self.assertEqual(["served"], stepped.values(port, "joined"))


if __name__ == "__main__":
    results.main()
