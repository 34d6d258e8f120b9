"""`kronika verify transactions` reads, transforms and writes over 20 partitions, in both versions of the protocol, while brokers
and the client are killed and paused, and installs, compaction and retention are at work. Its check then finds nothing.

The long form runs for ten minutes, with a fault of a broker and one of the client every five seconds. The short form has an
install, a decision that is cut off, and a client that is killed and one that is replaced while it is paused.

Seen to fail (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...): with aborted-index-not-kept aborted records are visible, and with
aborted-records-compact committed ones are lost.
"""

import collections
import itertools
import json
import os
import random
import re
import signal
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import results
import wire
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, ClusterTest
from counters import Counters
from process import Process, wait_for
from schemas import APIS

SECONDS, ROUND_SECONDS, PATIENCE = 600, 5, 60
AT_LEAST = {"commits": 5000, "aborts": 500, "cut off": 20} if LONG_FORM else {"commits": 40, "abort": 1}
WATCHED = {"resumed": "kronika_transaction_decisions_resumed_total", "installs": "kronika_installs_received_total",
           "compactions": "kronika_compaction_passes_total"}
JOURNAL_BYTES = 4 * 16 * 2**20


class ExactlyOnce(ClusterTest):
    SETTINGS: ClassVar = SMALL_JOURNAL | {"broker_defaults": json.dumps({
        "log.cleaner.backoff.ms": 1000, "log.retention.check.interval.ms": 1000, "offsets.topic.num.partitions": 3,
        "transaction.state.log.num.partitions": 5, "transaction.abort.timed.out.transaction.cleanup.interval.ms": 200})}

    def setUp(self):
        self.history = self.folder / "history"
        self.counters = Counters(self.cluster, WATCHED)
        self.faults = collections.Counter()
        self.random = random.Random(1)

    def start_client(self, *words):
        self.client = Process([BINARY, "verify", "transactions", "-b", self.cluster.bootstrap, "--history", self.history, "--rate", 40,
                               "--seconds", 10 * SECONDS, "--abort-percent", 15, "--timeout-ms", 2000,
                               "--transaction-timeout-ms", 3000, *words], self.folder / "client.log")
        self.addCleanup(self.client.stop)

    def wait_for_lines(self, pattern, count=1):
        """Until the history has so many more lines that begin so."""
        with self.history.open() as history:
            begin = history.seek(0, os.SEEK_END)

            def written():
                self.assertTrue(self.client.running(), self.client.output()[-1000:])
                history.seek(begin)
                return len(re.findall(f"\n{pattern}", history.read())) >= count
            wait_for(written, PATIENCE, f"{count} more lines '{pattern}'")

    def transactions(self, broker, *states):
        with wire.Connection(self.cluster.port(broker)) as connection:
            listed = APIS["ListTransactions"].ask(connection, state_filters=states)["transaction_states"]
        return {each["transactional_id"] for each in listed}

    def others(self, broker):
        return [other for other in range(self.BROKERS) if other != broker]

    def signal(self, broker, number):
        os.kill(self.cluster.pid(broker), number)

    def start_killed(self, *brokers):
        wait_for(lambda: None not in map(self.cluster.exit_code, brokers), PATIENCE, "they have ended")
        self.assertEqual([], [each for each in range(self.BROKERS) if each not in brokers and self.cluster.exit_code(each) is not None])
        self.cluster.start()
        # The next fault is to meet a broker that leads something.
        self.cluster.command("cluster", "elect-leaders", "--timeout-ms", "1000", check=False)

    def kill_broker(self, broker):
        self.counters.note(broker)
        self.signal(broker, signal.SIGKILL)
        self.wait_for_lines("committed", 10)
        self.start_killed(broker)

    def pause_broker(self, broker):
        self.signal(broker, signal.SIGSTOP)
        try:
            self.wait_for_lines("committed", 10)
        finally:
            self.signal(broker, signal.SIGCONT)

    def cut_off_decisions(self, broker):
        """A paused broker holds up the markers of its partitions. It is killed together with a coordinator that waits for it."""
        self.counters.note(broker)
        self.signal(broker, signal.SIGSTOP)
        waiting = collections.Counter({other: 0 for other in self.others(broker)})
        for _ in range(5):
            time.sleep(0.05)
            waiting.update({other: len(self.transactions(other, "PrepareCommit", "PrepareAbort")) for other in waiting})
        coordinator = max(waiting, key=waiting.get)
        self.counters.note(coordinator)
        for victim in (coordinator, broker):
            self.signal(victim, signal.SIGKILL)
        self.start_killed(coordinator, broker)

    def outrun_broker(self, broker):
        """Its replicas need installs: the others write their journals over, and a kill takes the entries in their memory."""
        def written():
            """A reference takes as much of the journal's room as its payload."""
            return sum(self.cluster.metric(self.others(broker)[0], f"kronika_journal_bytes_{how}_total")
                       for how in ("written", "referenced"))
        self.counters.note(broker)
        self.signal(broker, signal.SIGKILL)
        self.wait_for_lines("committed", 20)
        enough = written() + 1.2 * JOURNAL_BYTES
        with Process([BINARY, "bench", "produce", "-b", self.cluster.bootstrap, "--topic", "filler", "--seconds", PATIENCE,
                      "--value-bytes", 32_768, "--rate", 3000], self.folder / "filler.log"):
            wait_for(lambda: written() > enough, PATIENCE, "the journal is written over", 0.2)
        for other in self.others(broker):
            self.counters.note(other)
            self.signal(other, signal.SIGKILL)
        self.start_killed(*range(self.BROKERS))
        wait_for(lambda: self.cluster.metric(broker, WATCHED["installs"]) > 1, PATIENCE, "more than the filler is installed")

    def kill_client(self):
        self.client.signal(signal.SIGKILL)
        self.start_client("--resume")

    def replace_paused_client(self):
        """It wakes up in the middle of its transactions, beside its successor."""
        zombie = self.client
        zombie.signal(signal.SIGSTOP)
        self.start_client("--resume")
        self.wait_for_lines("committed", 5)
        zombie.signal(signal.SIGCONT)
        self.wait_for_lines("note .*(FENCED|EPOCH)", 3)
        zombie.signal(signal.SIGKILL)

    def pause_client(self):
        self.client.signal(signal.SIGSTOP)
        wait_for(lambda: not any(self.transactions(broker, "Ongoing") for broker in range(self.BROKERS)), PATIENCE,
                 "its transactions time out", 0.2)
        self.client.signal(signal.SIGCONT)

    def round(self, of_broker, of_client):
        self.wait_for_lines("committed", 10)
        of_broker(self.random.randrange(self.BROKERS))
        self.wait_for_lines("committed", 3)
        of_client()
        self.faults.update([of_broker.__name__, of_client.__name__])

    def total(self, name):
        return sum(broker[name] for broker in self.counters.totals())

    def run_long(self):
        of_brokers = itertools.cycle([self.cut_off_decisions, self.kill_broker, self.cut_off_decisions, self.pause_broker] * 3
                                     + [self.outrun_broker])
        of_client = itertools.cycle([self.kill_client, self.replace_paused_client] * 5 + [self.pause_client])
        began = time.monotonic()
        for due in range(ROUND_SECONDS, SECONDS + 1, ROUND_SECONDS):
            time.sleep(max(0, began + due - time.monotonic()))
            self.round(next(of_brokers), next(of_client))
        print(f"{time.monotonic() - began:.0f} s")

    def run_short(self):
        self.round(self.outrun_broker, self.kill_client)
        before = self.total("resumed")
        while self.total("resumed") == before:
            self.assertLess(self.faults["cut_off_decisions"], 20, "no decision is cut off")
            self.round(self.cut_off_decisions, self.replace_paused_client)

    def retention_has_worked(self):
        described = json.loads(self.cluster.command("topic", "describe", "verify-expiring", "--format", "json").stdout)
        return any(partition["log_start_offset"] for partition in described["partitions"])

    def test_read_transform_write(self):
        self.cluster.command("topic", "create", "filler", "-p", "1", "-c", "retention.ms=5000")
        self.start_client()
        wait_for(lambda: self.history.exists() or not self.client.running(), PATIENCE, "the topics are made")
        self.assertTrue(self.client.running(), self.client.output())
        (self.run_long if LONG_FORM else self.run_short)()
        wait_for(lambda: self.retention_has_worked() and self.total("compactions"), PATIENCE, "retention and compaction", 0.5)
        self.client.signal(signal.SIGKILL)
        check = self.cluster.command("verify", "check", self.history, seconds=300, check=False)
        refusals = collections.Counter(re.findall(r"\nnote .*?([A-Z_]{8,})", self.history.read_text()))
        print(check.stdout, dict(self.faults), {name: self.total(name) for name in WATCHED}, dict(refusals), sep="\n", flush=True)
        self.assertEqual(0, check.returncode, check.stdout + check.stderr)
        self.assertFalse({"OUT_OF_ORDER_SEQUENCE_NUMBER", "INVALID_PRODUCER_ID_MAPPING", "UNKNOWN_SERVER_ERROR"} & set(refusals))
        for name, least in AT_LEAST.items():
            self.assertGreaterEqual(int(re.search(rf"(\d+) {name}", check.stdout)[1]), least, name)


if __name__ == "__main__":
    results.main()
