"""The rules of deploy/monitoring/alerts.yml: promtool tests each, and each one's condition is brought about on real brokers.

A real Prometheus evaluates the rules as they are shipped. Every case begins without any alert. An alert that is pending counts here;
how long it waits until it fires is promtool's to test.
"""

import re
import shutil
import struct
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import manual
import object_stores
import ports
import results
import stepped
import tokens
import wire
from certificates import THIS_MACHINE, replace
from cluster import BINARY, NO_SHARDS, SMALL_JOURNAL, Kronika, long_form
from damage import alter_under_right_sums
from process import ROOT, Process, run, wait_for
from prometheus import MONITORING, MonitoredTest, needs_prometheus, promtool
from secured import SecuredTest
from speaker import Speaker

MIB = 2**20
REQUEST_TIMED_OUT = 7


class Rules(unittest.TestCase):
    @needs_prometheus
    def test_promtool_passes_them(self):
        promtool("check", "config", MONITORING / "prometheus.yml")
        promtool("test", "rules", MONITORING / "alerts_test.yml")

    def test_each_has_its_advice_and_its_two_tests(self):
        def names(pattern, file):
            return set(re.findall(pattern, file.read_text()))
        rules = names(r"- alert: (\w+)", MONITORING / "alerts.yml")
        self.assertEqual(rules, names(r"- alertname: (\w+)", MONITORING / "alerts_test.yml"))
        self.assertEqual(rules, names(r"\n## (Kronika\w+)", ROOT / "docs/reference/alerts.md"))
        self.assertEqual(rules, names(r'self\.expect\("(\w+)"', Path(__file__)))


class AlertTest(MonitoredTest):
    IGNORED = frozenset({"KronikaDiskFilling", "KronikaInodesFilling"})  # the machine's own disk may be

    def setUp(self):
        self.cluster.start()

        def quiet():
            self.prometheus.forget()  # some rules look back at earlier cases
            wait_for(lambda: self.prometheus.query("sum(kronika_ready)") == [self.BROKERS], 60, "all brokers are scraped")
            return set(self.prometheus.alerts()) <= self.IGNORED
        wait_for(quiet, 60, "a healthy cluster has no alerts")

    def create(self, *words, partitions=1):
        topic = super().create(*words, partitions=partitions)
        self.addCleanup(self.cluster.command, "topic", "delete", "--now", topic)  # a recoverable topic's replicas can still raise alerts
        self.addCleanup(self.cluster.start)
        return topic

    def expect(self, alert, value=None, meanwhile=lambda: None):
        def raised():
            meanwhile()
            alerts = self.prometheus.alerts()
            return alert in alerts and value in (None, alerts[alert])
        wait_for(raised, 60, f"{alert} is raised" + (f" with the value {value}" if value else ""), 0.2)

    def expect_none(self, alert):
        wait_for(lambda: alert not in self.prometheus.alerts(), 60, f"{alert} is not raised", 0.2)

    def pause(self, broker):
        self.cluster.pause(broker)
        self.addCleanup(self.cluster.resume, broker)


class ThreeBrokers(AlertTest):
    SETTINGS = SMALL_JOURNAL

    def expect_no_majority(self, partitions):
        self.expect("KronikaNoController")
        self.expect("KronikaBrokerNotReady")
        self.expect("KronikaPartitionsLeaderless", partitions)
        self.expect("KronikaPartitionsUnwritable", partitions)
        self.expect("KronikaPartitionsUnderMinIsr", partitions)
        self.expect("KronikaPartitionsUnderReplicated", partitions)

    def test_a_data_directory_is_offline(self):
        self.cluster.configure(0, data_dirs=self.folder / "not-mounted/kronika")
        self.addCleanup(lambda: (self.cluster.configure(0, data_dirs=None), self.cluster.restart(0)))
        self.cluster.restart(0)
        self.expect("KronikaDataDirOffline")

    def test_one_broker_is_killed_and_then_another(self):
        self.create(partitions=6)
        self.create("-c", "min.insync.replicas=3", partitions=3)
        self.cluster.kill(0)
        self.expect("KronikaBrokerDown")
        self.expect("KronikaPeerDisconnected")
        self.expect("KronikaPartitionsUnderReplicated", 9)
        self.expect("KronikaPartitionsUnderMinIsr", 3)
        self.expect("KronikaPartitionsUnwritable", 3)
        self.expect_none("KronikaPartitionsLeaderless")
        self.cluster.kill(1)
        self.expect_no_majority(9)
        self.cluster.start()
        self.expect_none("KronikaPartitionsUnderReplicated")

    @long_form
    def test_two_brokers_freeze_with_their_connections_open(self):
        self.create(partitions=6)
        controller = self.cluster.status(0)["controller"] - 1
        self.pause(controller)
        self.pause((controller + 1) % self.BROKERS)
        self.expect_no_majority(6)

    @long_form
    def test_a_replica_is_altered_and_the_scrubber_is_too_slow(self):
        topic = self.create()
        self.cluster.command("topic", "produce", topic, stdin=f"{'x' * 999}\n" * 4000)
        self.cluster.stop()
        (segment,) = (self.cluster.data(0) / "topics" / f"{topic}-0").glob("*.log")
        alter_under_right_sums(segment, segment.read_bytes().index(b"x" * 999))
        self.cluster.start()
        for key, value in (("scrub.io.max.bytes.per.second", MIB), ("scrub.interval.ms", 100)):
            self.cluster.command("config", "set", f"{key}={value}")
            self.addCleanup(self.cluster.command, "config", "set", "--reset", key)
        self.expect("KronikaScrubberBehind")
        self.expect("KronikaReplicasDiffer", 1)

    def test_producers_wait_for_a_frozen_follower(self):
        topic = self.create("-c", "min.insync.replicas=3")
        leader = self.leader_of(topic)
        producer = self.connect(leader)
        batch = wire.batch([b"x"])
        self.assertEqual(0, producer.produce(topic, batch)[0])
        scraped = f'kronika_topic_produced_records_total{{topic="{topic}"}}'
        wait_for(lambda: self.prometheus.query(scraped), 60, "the fast request is scraped")
        self.pause((leader + 1) % self.BROKERS)
        self.assertEqual(REQUEST_TIMED_OUT, producer.produce(topic, batch, timeout_ms=1500)[0])
        self.expect("KronikaProduceSlow")
        self.expect("KronikaProduceErrors", meanwhile=lambda: producer.produce(topic, batch, timeout_ms=10))


@long_form
class Transactions(AlertTest):
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{transaction.state.log.num.partitions: 1}"}

    def test_a_marker_reaches_too_few_replicas(self):
        topic = self.create("-c", "min.insync.replicas=3")
        producer = stepped.Producer([self.cluster.port(i) for i in range(self.BROKERS)], "stuck").write(topic, "key", "value")
        self.cluster.kill(0)
        producer.end(commit=True)
        self.expect("KronikaTransactionStuck")
        self.cluster.start()
        self.expect_none("KronikaTransactionStuck")


@long_form
class OneBroker(AlertTest):
    BROKERS = 1
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": f"{{queued.max.request.bytes: {MIB}, offsets.topic.num.partitions: 1, "
                                                   "group.initial.rebalance.delay.ms: 0}"}

    def test_it_restarts_three_times(self):
        for restarts in (1, 2, 3):
            self.cluster.restart(0)
            wait_for(lambda count=restarts: self.prometheus.query("changes(process_start_time_seconds[30m])") == [count], 60,
                     "the new life is scraped")
        self.expect("KronikaBrokerRestarting", 3)

    def test_the_only_replica_loses_its_folder(self):
        topic = self.create()
        self.cluster.command("topic", "produce", topic, stdin="x\n")
        self.cluster.stop()
        shutil.rmtree(self.cluster.data(0) / "topics" / f"{topic}-0")
        self.cluster.start()
        self.expect("KronikaReplicaDamaged", 1)
        self.expect("KronikaPartitionsLeaderless", 1)

    def test_more_clients_come_than_it_has_descriptors_for(self):
        limited = self.folder / "kronika"
        limited.write_text(f'#!/bin/bash\nulimit -n 256\nexec "{BINARY}" "$@"\n')
        limited.chmod(0o755)
        self.cluster.restart(0, {"KRONIKA_BIN": str(limited)})
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.expect("KronikaConnectionsRefused", meanwhile=lambda: [self.connect(0) for _ in range(5)])

    def test_unfinished_requests_take_all_request_memory(self):
        def begin_request():
            self.connect(0).socket.send(struct.pack(">i", 2 * MIB) + bytes(MIB))
        self.expect("KronikaRequestMemoryFull", meanwhile=begin_request)

    def test_dead_letters_have_no_topic_and_fill_the_bound(self):
        topic = self.create()
        self.cluster.command("group", "config", topic, "share.auto.offset.reset=earliest", "kronika.share.unfinished.max=2",
                             f"errors.deadletterqueue.topic.name=dlq.{topic}")
        self.cluster.command("topic", "produce", topic, stdin="x\n" * 3)
        self.cluster.command("topic", "consume", topic, "--share", topic, "-n", "2", "--acknowledge", "reject")
        self.expect("KronikaDeadLettersStuck", 2)
        self.expect("KronikaShareGroupStopped", 1)
        self.cluster.command("topic", "create", f"dlq.{topic}", "-c", "errors.deadletterqueue.group.enable=true")
        self.expect_none("KronikaDeadLettersStuck")
        self.expect_none("KronikaShareGroupStopped")

    def test_records_fail_validation_or_cannot_be_validated(self):
        topic = self.create("-c", "confluent.value.schema.validation=true", "-c", "kronika.schema.validation.action=count")

        def send(value):
            return lambda: self.cluster.command("topic", "produce", topic, stdin=value + "\n")
        self.expect("KronikaInvalidRecords", meanwhile=send("no schema id"))
        self.expect("KronikaRecordsNotValidated", meanwhile=send("\0\0\0\0\1 an id, but no registry"))

    def test_a_member_does_not_read(self):
        topic = self.create()
        member = Speaker(self, "idle")
        member.settle(self)
        self.assertEqual([0], member.commit((topic, 0, 0, "")))

        def produce():
            self.assertEqual(0, member.heartbeat())
            self.cluster.command("topic", "produce", topic, stdin="x\n" * 4000)
        self.expect("KronikaConsumerGroupFallsBehind", meanwhile=produce)
        member.leave()
        self.expect_none("KronikaConsumerGroupFallsBehind")


class TmpfsTest(AlertTest):
    BROKERS = 1
    SETTINGS = SMALL_JOURNAL | NO_SHARDS | {"journal_io": "thread", "disk_reserve_bytes": "24MiB"}
    IGNORED = frozenset()

    @classmethod
    def before_start(cls):
        cls.cluster.data(0).mkdir(parents=True)
        done = run(["mount", "-t", "tmpfs", "-o", "size=320m,nr_inodes=200", "tmpfs", cls.cluster.data(0)], check=False)
        if done.returncode != 0:
            raise unittest.SkipTest(f"tmpfs cannot be mounted here: {done.stderr.strip()}")
        cls.addClassCleanup(run, ["umount", "-l", cls.cluster.data(0)])


@long_form
class FewInodes(TmpfsTest):
    def test_they_run_out(self):
        self.cluster.command("topic", "create", "wide", "-p", "60")
        self.cluster.command("topic", "produce", "wide", "--key-separator", ":", stdin="".join(f"{i}:value\n" for i in range(2000)))
        # Enough for a checkpoint, which creates the partitions' files.
        self.cluster.command("topic", "produce", "wide", "--timeout-ms", "1000", stdin=f"{'x' * 99_999}\n" * 300, check=False)
        self.expect("KronikaInodesFilling")
        self.expect("KronikaDiskShortage")
        self.expect_none("KronikaDiskFilling")


@long_form
class SmallDisk(TmpfsTest):
    def leave_free(self, size):
        data = self.cluster.data(0)
        run(["fallocate", "-l", str(shutil.disk_usage(data).free - size), data / f"filler-{size}"])

    def test_it_fills_up(self):
        self.create(partitions=2)
        self.leave_free(40 * MIB)
        self.expect("KronikaDiskFilling")
        self.expect_none("KronikaDiskLow")
        self.leave_free(18 * MIB)
        self.expect("KronikaDiskLow")
        self.expect("KronikaHealthWarning")
        self.expect("KronikaPartitionsUnwritable", 2)


class WithLogin(AlertTest, SecuredTest):
    """Prometheus logs in as docs/operate/monitor.md says."""

    SETTINGS = SMALL_JOURNAL | {"admin_tls": "true"}
    RIGHTS = "enforce"

    @classmethod
    def before_start(cls):
        cls.issuer = tokens.Issuer(cls.folder)
        cls.cluster.settings |= cls.issuer.settings()

    @classmethod
    def prepare_login(cls):
        script, job_keys = manual.under("monitor.md", "Authentication")
        shutil.copy(cls.cluster.authority.certificate, cls.folder)
        shutil.copy(cls.cluster.properties(), cls.folder / "admin.properties")
        script = script.replace("127.0.0.1:9094", cls.cluster.addresses("SASL_SSL")).replace("kronika ", f"'{BINARY.resolve()}' ")
        run(["env", "-C", cls.folder, "bash", "-ec", script])
        return job_keys

    def test_bad_files_short_lives_and_wrong_passwords(self):
        def wrong_password():
            with self.cluster.connect() as connection, self.assertRaises(wire.LoginFailed):
                connection.log_in("prometheus", "wrong")
        authority = self.cluster.authority
        pair = authority.issue("CN=broker", THIS_MACHINE, days=13)
        replace(self.cluster.server.certificate, pair.certificate.read_bytes())
        replace(self.issuer.file, b"{")
        self.expect("KronikaLoginsFailing", meanwhile=wrong_password)
        self.expect("KronikaOauthKeysRefused")
        self.expect("KronikaTlsFilesRefused")
        self.expect_none("KronikaCertificateExpiring")
        pair.copy_to(self.cluster.server)
        ending = tokens.openssl("req", "-x509", "-key", pair.key, "-subj", "/CN=ending", "-days", "29")
        replace(authority.certificate, authority.certificate.read_bytes() + ending)
        self.expect("KronikaCertificateExpiring")
        self.expect("KronikaAuthorityExpiring")
        self.expect_none("KronikaTlsFilesRefused")


@long_form
class WithProvider(AlertTest):
    BROKERS = 1

    @classmethod
    def before_start(cls):
        super().before_start()
        cls.provider = cls.enterClassContext(tokens.Provider(cls.folder))

    def test_old_keys_in_the_cache(self):
        self.cluster.kill(0)
        self.cluster.configure(0, **self.provider.settings(), oauth_keys_refresh_seconds=1)
        (self.cluster.data(0) / "oauth_keys.cache").write_text(f"{self.provider.url}/keys\n1\n{self.provider.file.read_text()}")
        self.provider.fault = (503, b"")
        self.cluster.start()
        self.expect("KronikaOauthKeysOld")
        self.provider.fault = None
        self.expect_none("KronikaOauthKeysOld")


@long_form
@object_stores.needed
class Bucket(AlertTest):
    BROKERS = 1

    @classmethod
    def setUpClass(cls):
        cls.store = cls.enterClassContext(object_stores.Garage())
        periods = "{kronika.storage.interval.ms: 200, log.retention.check.interval.ms: 200}"
        cls.SETTINGS = SMALL_JOURNAL | cls.store.settings() | {"storage_timeout_seconds": 2, "broker_defaults": periods}
        super().setUpClass()

    def test_a_stopped_store(self):
        configs = ("remote.storage.enable=true", "kronika.remote.upload.interval.ms=100", "local.retention.bytes=1", f"segment.bytes={MIB}",
                   "retention.ms=-1")
        topic = self.create(*(word for config in configs for word in ("-c", config)))
        connection = self.connect(0)
        for _ in range(8):
            self.assertEqual(0, connection.produce(topic, wire.batch([bytes(MIB // 2)]))[0])
        wait_for(lambda: not list(self.cluster.data(0).rglob(f"{topic}-0*/{0:020}*")), 60, "the first records are only in the bucket")
        self.store.stop()
        self.assertEqual(0, connection.produce(topic, wire.batch([b"waits"]))[0])
        self.expect("KronikaBucketUnreached")
        self.expect("KronikaBucketReadsFailing", meanwhile=lambda: connection.fetch(topic, 0))
        self.expect("KronikaUploadsStalled")
        self.expect("KronikaSurveyOld")
        self.store.start()
        self.expect_none("KronikaBucketUnreached")
        self.expect_none("KronikaUploadsStalled")
        self.expect_none("KronikaSurveyOld")
        first = min(key for key in self.store.list() if "/topics/" in key)
        saved = self.store.get(first)
        self.store.delete(first)
        self.expect("KronikaObjectsLost", meanwhile=lambda: connection.fetch(topic, 0))
        self.store.put(first, saved)
        self.expect_none("KronikaObjectsLost")

    def test_a_mark_of_a_copy(self):
        own = max(key for key in self.store.list() if "/marks/" in key)
        self.store.put(f"{own[:-37]}{int(own[-37:-17]) + 100:020}-{0:016}", b"")  # of a copy that is further
        self.expect("KronikaBucketDisputed")
        self.expect("KronikaDeletionsPaused")
        run([BINARY, "storage", "claim", "--yes", "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"])
        self.expect_none("KronikaBucketDisputed")


@long_form
class Mirror(AlertTest):
    def mirror(self, verb, *options):
        run([BINARY, "mirror", verb, "east", *options, "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"])

    def await_sample(self, query):
        wait_for(lambda: self.prometheus.query(query), 120, query, 0.5)

    def test_a_source_that_deletes_fails_and_returns(self):
        source = Kronika(1, SMALL_JOURNAL, self.folder / "source")
        self.addCleanup(source.stop)
        source.start()
        for topic in ("trimmed", "remade"):
            source.command("topic", "create", topic, "-p", "1")
            source.command("topic", "produce", topic, stdin="copied\n")
        source.command("group", "reset-offsets", "readers", "--topic", "trimmed", "--to-earliest")
        self.mirror("create", "--source", f"127.0.0.1:{source.port(0)}")
        self.await_sample("sum(kronika_mirror_copied_records_total) >= 2")
        self.mirror("pause")
        self.await_sample("min(kronika_mirror_paused) == 1")
        source.command("topic", "produce", "trimmed", stdin="lost\n")
        source.command("topic", "trim", "trimmed:0", "--before=end")
        source.command("topic", "delete", "--now", "remade")
        source.command("topic", "create", "remade", "-p", "1")
        self.mirror("resume")
        self.expect("KronikaMirrorLostRecords", 1)
        self.expect("KronikaMirrorStopped", 1)
        source.stop()
        self.await_sample("kronika_mirror_lag_seconds > 50")
        self.await_sample('ALERTS{kind="mirror_failing"}')
        self.expect("KronikaMirrorLag")
        self.expect("KronikaMirrorOffsetsHeld")
        self.mirror("failover", "--yes")
        self.expect_none("KronikaMirrorLag")
        self.expect_none("KronikaMirrorOffsetsHeld")
        source.start()
        source.command("topic", "produce", "trimmed", stdin="late\n")
        self.expect("KronikaMirrorLateRecords", 1)
        self.mirror("delete")
        self.expect_none("KronikaMirrorLateRecords")


@long_form
class Switch(AlertTest):
    BROKERS = 1

    @classmethod
    def before_start(cls):
        cls.cluster.found()
        cls.cluster.configure(0, listeners=f"PLAINTEXT://127.0.0.1:{cls.cluster.port(0)},CLIENTS://127.0.0.1:{ports.free_port()}")

    def test_an_interrupted_switch(self):
        standby = Kronika(1, SMALL_JOURNAL, self.folder / "standby")
        self.addCleanup(standby.stop)
        standby.start()
        self.cluster.command("topic", "create", "orders", "-p", "1")
        stepped.Producer([self.cluster.port(0)], "slow").write("orders", "key", "open")
        admin = ("--admin", f"127.0.0.1:{standby.admin_port(0)}")
        run([BINARY, "mirror", "create", "link", *admin, "--source", f"127.0.0.1:{self.cluster.port(0)}"])
        switch = [BINARY, "mirror", "switch", "link", *admin, "--old-admin", f"127.0.0.1:{self.cluster.admin_port(0)}"]
        with Process([*switch, "--source", f"127.0.0.1:{standby.port(0)}", "--drain-ms=600000"], self.folder / "switch.log"):
            self.expect("KronikaMirrorSwitchInterrupted", 1)
        run([*switch, "--cancel"])
        self.expect_none("KronikaMirrorSwitchInterrupted")


if __name__ == "__main__":
    results.main()
