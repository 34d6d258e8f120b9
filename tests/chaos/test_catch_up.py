"""Catching up from the leaders' segments: a rolling restart with long absences copies only what was missed, and a first copy that
is interrupted ten times goes on where it was, while health, the status, the metrics and the console tell what is left.

The long form has the usual journal, a minute away for each broker under 45 MB/s, and a copy of 5 GiB.
"""

import contextlib
import itertools
import json
import os
import re
import signal
import sys
import time
import urllib.request
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from chaos import ChaosTest
from cluster import BINARY, LONG_FORM, SANITIZED
from counters import Counters, journal_room_used
from process import Process, wait_for

MIB = 2**20
PATIENCE = 600 if LONG_FORM else 60
RECORD_BYTES = 8192
RATE = "replica.catch.up.bytes.per.second"
SENT = {"all": "kronika_installs_sent_total", "partial": "kronika_installs_sent_partial_total",
        "bytes": "kronika_install_sent_bytes_total"}


class CatchUpTest(ChaosTest):
    def health(self):
        told = self.cluster.command("cluster", "health", "--expect-brokers", str(self.BROKERS), "--format", "json", check=False)
        return json.loads(told.stdout or "{}")

    def wait_until_healthy(self):
        def healthy():
            told = self.health()
            return told.get("is_healthy") and not told["catching_up"]
        try:
            wait_for(healthy, PATIENCE, "the cluster is healthy", 0.3)
        except AssertionError as error:
            raise AssertionError(f"{error}; now it says {self.health()}") from None

    def background(self, name, *words):
        process = Process([BINARY, *words, "-b", self.cluster.bootstrap], self.folder / f"{name}.log")
        self.addCleanup(process.stop)
        return process

    def sent(self, brokers):
        return {name: sum(self.cluster.metric(broker, metric) for broker in brokers) for name, metric in SENT.items()}


class RollingRestart(CatchUpTest):
    SETTINGS: ClassVar = {"broker_defaults": json.dumps({
        "log.cleaner.backoff.ms": 1000, "log.retention.check.interval.ms": 1000, "offsets.topic.num.partitions": 1,
        "transaction.state.log.num.partitions": 1, "replica.lag.time.max.ms": 2000})}
    PARTITIONS = 6
    AWAY_SECONDS, MB_PER_SECOND, RETENTION_MS, SEGMENT_BYTES = (60, 45, 90_000, 64 * MIB) if LONG_FORM else (0, 25, 8000, 4 * MIB)
    JOURNAL_BYTES = (512 if LONG_FORM else 64) * MIB

    def be_away(self, broker):
        others = [other for other in range(self.BROKERS) if other != broker]

        def written():
            return journal_room_used(self.cluster, others[0])
        os.kill(self.cluster.pid(broker), signal.SIGTERM)
        wait_for(lambda: self.cluster.exit_code(broker) == 0, PATIENCE, f"broker {broker} ends")
        left, before, sent = time.monotonic(), written(), self.sent(others)
        logged = {other: len(self.cluster.log(other)) for other in others}
        wait_for(lambda: written() - before > 1.5 * self.JOURNAL_BYTES and time.monotonic() - left > self.AWAY_SECONDS, PATIENCE,
                 "the journal is written over", 0.2)
        back, missed = time.monotonic(), written() - before
        self.cluster.restart(broker)
        wait_for(lambda: self.sent(others)["partial"] - sent["partial"] >= self.PARTITIONS, PATIENCE, "partial installs", 0.2)
        self.wait_until_healthy()
        sent = {name: int(value - sent[name]) for name, value in self.sent(others).items()}
        print(f"broker {broker} missed {missed / 1e6:.0f} MB in {back - left:.0f} s, and was in sync after "
              f"{time.monotonic() - back:.0f} s; installs: {sent}", flush=True)

        def reasons():
            """One for each full install. The leaders' logs have them a few seconds after the last install."""
            lines = "".join(self.cluster.log(other)[logged[other]:] for other in others)
            return [why for count, why in re.findall(r"; (\d+) in full: ([^;\n]+)", lines) for _ in range(int(count))]
        wait_for(lambda: len(reasons()) >= sent["all"] - sent["partial"], 20, "the logs say why installs were full ones")
        self.assertEqual([], [why for why in reasons() if not why.startswith(("compaction", "metadata snapshots"))])

    def total(self, metric):
        return sum(self.cluster.metric(broker, metric) for broker in range(self.BROKERS))

    def test_only_what_was_missed_is_copied(self):
        history = self.folder / "history"
        self.cluster.command("topic", "create", "expiring", "-p", str(self.PARTITIONS), "-c", f"retention.ms={self.RETENTION_MS}",
                             "-c", f"segment.bytes={self.SEGMENT_BYTES}")
        client = self.background("client", "verify", "transactions", "--history", history, "--rate", 40, "--seconds", 10 * PATIENCE)
        wait_for(lambda: history.exists() and history.read_text().count("\ncommitted") > 60, PATIENCE, "every partition has records")
        load = self.background("load", "bench", "produce", "--topic", "expiring", "--seconds", 10 * PATIENCE,
                               "--value-bytes", RECORD_BYTES, "--rate", self.MB_PER_SECOND * 10**6 // RECORD_BYTES)
        wait_for(lambda: self.total("kronika_journal_bytes_written_total") > 30 * MIB, PATIENCE, "the load has begun")
        for broker in range(self.BROKERS if LONG_FORM else 2):
            commits = history.read_text().count("\ncommitted")
            self.be_away(broker)
            self.assertTrue(load.running() and client.running(), load.output() + client.output())
            self.assertGreater(history.read_text().count("\ncommitted"), commits)
        for metric in ("kronika_compaction_passes_total", "kronika_retention_segments_total"):
            wait_for(lambda m=metric: self.total(m), PATIENCE, metric, 0.5)
        load.stop()
        client.signal(signal.SIGKILL)
        check = self.cluster.command("verify", "check", history, seconds=PATIENCE, check=False)
        print(check.stdout, flush=True)
        self.assertEqual(0, check.returncode, check.stdout + check.stderr)


@clients.needs("kcat")
class InterruptedCopy(CatchUpTest):
    PARTITIONS, SIZE, SEGMENT_BYTES = (6, 5120 * MIB, 1024 * MIB) if LONG_FORM else (2, 150 * MIB, MIB)
    INTERRUPTIONS, RECEIVER = 10, 2

    def stored(self, broker, partition="*"):
        while True:
            with contextlib.suppress(FileNotFoundError):  # a staged folder got its final name meanwhile
                return sum(path.stat().st_size for path in (self.cluster.data(broker) / "topics").glob(f"copied-{partition}/*.log"))

    def fill(self):
        self.cluster.command("topic", "create", "copied", "-p", str(self.PARTITIONS), "-r", "2",
                             "-c", f"segment.bytes={self.SEGMENT_BYTES}")
        self.cluster.command("partition", "move", "copied", "--to", "1,2", "--wait")
        while self.stored(0) < self.SIZE:
            records = min(self.SIZE - self.stored(0) + MIB, 600 * MIB) // RECORD_BYTES
            seconds = 3 if LONG_FORM else 1
            self.cluster.command("bench", "produce", "--topic", "copied", "--seconds", str(seconds),
                                 "--value-bytes", str(RECORD_BYTES), "--rate", str(records // seconds))
        return self.stored(0)

    def assert_the_rest_is_told(self):
        def all_told():
            return [each for each in self.health()["catching_up"] if each["seconds_left"] > 0 and each["partitions"] == self.PARTITIONS]
        told = wait_for(all_told, PATIENCE, "health tells the time left", 0.2)[0]
        self.assertEqual(self.RECEIVER + 1, told["broker"])
        # Segments are written behind the acknowledgements. A leader has written all by the time that it sends them.
        sizes = [max(self.stored(broker, partition) for broker in (0, 1)) for partition in range(self.PARTITIONS)]
        listed = [each for leader in (0, 1) for each in self.cluster.status(leader)["catching_up"]]
        metric = sum(self.cluster.metric(leader, "kronika_catch_up_bytes_left") for leader in (0, 1))
        for left in (told["bytes_left"], sum(each["bytes_left"] for each in listed), metric):
            print(f"{left} bytes are told as left, of partitions with {sizes}", flush=True)
            self.assertAlmostEqual(0.85, left / sum(sizes), delta=0.16)
        line = rf"broker 3 is catching up: {self.PARTITIONS} partitions, [\d.]+.iB and about \d+ (s|min|h) left"
        self.assertRegex(self.cluster.command("cluster", "health").stdout, line)
        view = urllib.request.Request(f"http://127.0.0.1:{self.cluster.admin_port(0)}/console/api/cluster", b"", {"X-Kronika-Console": "1"})
        with urllib.request.urlopen(view, timeout=PATIENCE) as answer:
            self.assertRegex(json.load(answer)["catching_up"][0], line)
        view.full_url = view.full_url.replace("cluster", "moves")
        with urllib.request.urlopen(view, timeout=PATIENCE) as answer:
            moves = json.load(answer)
        self.assertEqual((told["broker"], self.PARTITIONS), (moves["catching_up"][0]["broker"], len(moves["moves"])))

    def test_ten_interruptions(self):
        size, counters = self.fill(), Counters(self.cluster, SENT)

        def sent():
            return sum(broker["bytes"] for broker in counters.totals())
        self.cluster.command("config", "set", f"{RATE}={MIB}")
        self.cluster.command("partition", "move", "copied", "--to", "1,2,3")
        self.assert_the_rest_is_told()
        self.cluster.command("config", "set", f"{RATE}={(100 if LONG_FORM else 8) * MIB}")
        victims = itertools.cycle([self.RECEIVER, 0, self.RECEIVER, 1])
        for number in range(1, self.INTERRUPTIONS + 1):
            mark = max(sent() + size / 50, number * size / (self.INTERRUPTIONS + 2))
            wait_for(lambda m=mark: sent() > m, PATIENCE, "the copy goes on")
            victim = next(victims)
            self.assertLess(self.stored(self.RECEIVER), size, "the copy is over too soon")
            counters.note(victim)
            os.kill(self.cluster.pid(victim), signal.SIGKILL)
            wait_for(lambda v=victim: self.cluster.exit_code(v) is not None, PATIENCE, "it has ended")
            self.cluster.restart(victim)
        self.cluster.command("config", "set", f"{RATE}=0")
        self.cluster.command("partition", "moves", "--wait", seconds=PATIENCE)
        self.wait_until_healthy()
        print(f"a copy of {size / MIB:.0f} MiB sent {sent() / size:.3f} times that", flush=True)
        self.assertGreaterEqual(sent() / size, 1)
        # Each kill loses the chunks in flight, and more of them queue before a sanitized receiver.
        self.assertLessEqual(sent() / size, 1.4 if SANITIZED else 1.2)
        self.assert_replicas_equal("copied")


if __name__ == "__main__":
    results.main()
