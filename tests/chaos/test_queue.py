"""`kronika verify queue` has workers of a share group that accept, release, reject, stall and die, with transactions, retention,
back-off, delivery times and dead letters, while brokers are killed and paused and partitions move. Its check then finds nothing.

The long form runs 16 workers for ten minutes, with a fault every five seconds. The short form has six workers, a pause, a
kill during moves, and a restart.

Seen to fail (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...): with share-cursor-ends-records records are lost,
and with share-aborted-delivered aborted ones come.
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
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, ClusterTest
from process import Process, wait_for

SECONDS, ROUND_SECONDS, PATIENCE = 600, 5, 60
WORKERS, PARTITIONS, RATE = (16, 6, 600) if LONG_FORM else (6, 3, 300)
TOPICS = ("verify-queue-input", "verify-queue-expiring", "dlq.verify-queue")
AT_LEAST = ({"accepted": 20_000, "dead letters": 1000, "deleted by retention": 20, "had a delivery time": 4000, "redeliveries": 3000}
            if LONG_FORM else {"accepted": 200, "dead letters": 5, "had a delivery time": 30, "redeliveries": 30})


class Queue(ClusterTest):
    BROKERS = 4
    SETTINGS: ClassVar = SMALL_JOURNAL | {"broker_defaults": json.dumps({
        "log.retention.check.interval.ms": 500, "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
        "transaction.abort.timed.out.transaction.cleanup.interval.ms": 200})}

    def setUp(self):
        self.history = self.folder / "history"
        self.faults = collections.Counter()
        self.random = random.Random(1)

    def wait_until_all_partitions_work(self):
        """Each partition of the topic that keeps its records has an acknowledgement confirmed from now on."""
        with self.history.open() as history:
            begin = history.seek(0, os.SEEK_END)

            def work():
                self.assertTrue(self.client.running(), self.client.output()[-1000:])
                history.seek(begin)
                return len(set(re.findall(r"\nconfirmed \d+ 0 (\d+) ", history.read()))) == PARTITIONS
            wait_for(work, PATIENCE, "acknowledgements are confirmed in every partition")

    def leader(self):
        described = json.loads(self.cluster.command("topic", "describe", TOPICS[0], "--format", "json").stdout)
        return self.random.choice([each["leader"] for each in described["partitions"] if (each["leader"] or 0) > 0]) - 1

    def start_killed(self, *brokers):
        wait_for(lambda: None not in map(self.cluster.exit_code, brokers), PATIENCE, "they have ended")
        self.assertEqual([], [each for each in range(self.BROKERS) if each not in brokers and self.cluster.exit_code(each) is not None])
        self.cluster.start()

    def kill_leader(self):
        broker = self.leader()
        os.kill(self.cluster.pid(broker), signal.SIGKILL)
        self.wait_until_all_partitions_work()
        self.start_killed(broker)

    def kill_all(self):
        for pid in [self.cluster.pid(broker) for broker in range(self.BROKERS)]:
            os.kill(pid, signal.SIGKILL)
        self.start_killed(*range(self.BROKERS))

    def restart_all(self):
        """They stop in order, and so begin from their checkpoints."""
        self.cluster.stop()
        self.cluster.start()

    def pause_leader(self):
        """It wakes up deposed, with fetches and acknowledgements before it."""
        pid = self.cluster.pid(self.leader())
        os.kill(pid, signal.SIGSTOP)
        try:
            self.wait_until_all_partitions_work()
        finally:
            os.kill(pid, signal.SIGCONT)

    def move(self):
        """The partitions leave a leader; the next fault meets them on their way."""
        left = self.leader()
        others = ",".join(str(broker + 1) for broker in range(self.BROKERS) if broker != left)
        for topic in TOPICS:
            self.cluster.command("partition", "move", topic, "--to", others)

    def round(self, *faults):
        self.wait_until_all_partitions_work()
        for fault in faults:
            fault()
            self.faults[fault.__name__] += 1

    def run_long(self):
        rounds = itertools.cycle([[self.kill_leader], [self.pause_leader], [self.move, self.kill_leader], [self.pause_leader],
                                  [self.kill_leader], [self.move, self.pause_leader]] * 2 + [[self.kill_all], [self.restart_all]])
        began = time.monotonic()
        for due in range(ROUND_SECONDS, SECONDS + 1, ROUND_SECONDS):
            time.sleep(max(0, began + due - time.monotonic()))
            self.round(*next(rounds))
        print(f"{time.monotonic() - began:.0f} s")

    def run_short(self):
        self.round(self.pause_leader)
        self.round(self.move, self.kill_leader)
        self.round(self.restart_all)
        wait_for(lambda: self.history.read_text().count("\ngot ") >= 1500, PATIENCE, "enough records are delivered", 0.2)

    def test_every_record_is_finished_once_and_in_time(self):
        self.client = Process([BINARY, "verify", "queue", "-b", self.cluster.bootstrap, "--history", self.history, "--workers", WORKERS,
                               "--partitions", PARTITIONS, "--rate", RATE, "--seconds", 10 * SECONDS, "--abort-percent", 15,
                               "--timeout-ms", 2000, "--clock-tolerance-ms", 10], self.folder / "client.log")
        self.addCleanup(self.client.stop)
        wait_for(lambda: self.history.exists() or not self.client.running(), PATIENCE, "the topics are made")
        self.assertTrue(self.client.running(), self.client.output())
        (self.run_long if LONG_FORM else self.run_short)()
        self.wait_until_all_partitions_work()
        wait_for(lambda: re.search(r"\nposition 3 \d+ \d+ [1-9]", self.history.read_text()), PATIENCE, "retention has worked", 0.5)
        self.client.signal(signal.SIGKILL)
        check = self.cluster.command("verify", "check", self.history, seconds=300, check=False)
        refusals = collections.Counter(re.findall(r"\nnote .*?([A-Z_]{8,})", self.history.read_text()))
        print(check.stdout, dict(self.faults), dict(refusals), sep="\n", flush=True)
        self.assertEqual(0, check.returncode, check.stdout + check.stderr)
        self.assertFalse({"INVALID_SHARE_SESSION_EPOCH", "INVALID_REQUEST", "INVALID_RECORD", "UNKNOWN_SERVER_ERROR"} & set(refusals))
        for name, least in AT_LEAST.items():
            self.assertGreaterEqual(int(re.search(rf"(\d+) {name}", check.stdout)[1]), least, name)


if __name__ == "__main__":
    results.main()
