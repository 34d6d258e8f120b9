"""Applications that never pause and never create a second producer: Busy.java and busy_confluent.py.

    PROGRAM BOOTSTRAP PREFIX STOP_FILE ROLE...

Each role is a thread whose clients have the default timeouts and retries. Each topic is named PREFIX-WORD, and has three partitions.

    idempotent          writes 0, 1, 2 and so on round the partitions of `numbers`, 50 a second
    transactional       writes the transaction's number to each partition of `debits` and `credits`, back to back
    classic, consumer   read `numbers` in a group of that protocol, and commit offsets and "seen-NUMBER" to the topic of the role's name

The first two end when STOP_FILE exists. After an abortable error, a role aborts and writes its records again; `transactional` takes the
next number for that, so that a record of an aborted attempt can be recognized. A role prints a line of JSON for each event, with `role`,
`time` and one of `confirmed`, `aborted`, `fatal` and `done`.
"""

import json
import re
import sys
from collections import defaultdict
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / folder) for folder in ("support", "clients/matrix")]
import backups
import clients
import drivers
from mirroring import SECONDS
from process import Process, wait_for
from schemas import APIS

HERE = Path(__file__).resolve().parent
PARTITIONS = 3
WRITERS, TRANSFORMERS = ("idempotent", "transactional"), ("classic", "consumer")
TOPIC_WORDS = ("numbers", "debits", "credits", *TRANSFORMERS)
PROGRAMS = {"java": ("Java client", [*drivers.JVM, HERE / "Busy.java"]),
            "librdkafka": ("confluent-kafka-python", [clients.NEW_PYTHON, HERE / "busy_confluent.py"])}


def missing(*names):
    """Why one of these clients cannot run, or None."""
    needed = {PROGRAMS[name][0] for name in names}
    return next((f"{driver.name}: {driver.missing()}" for driver in drivers.DRIVERS if driver.name in needed and driver.missing()), None)


def has_open_transaction(cluster, topic):
    def is_open(partition):
        with backups.leader_of(cluster, topic, partition) as leader:
            asked = [{"name": topic, "partition_indexes": [partition]}]
            told = APIS["DescribeProducers"].ask(leader, topics=asked)["topics"][0]["partitions"][0]
        assert told["error_code"] == 0, told
        return any(producer["current_txn_start_offset"] >= 0 for producer in told["active_producers"])
    return any(map(is_open, range(PARTITIONS)))


class BusyApplication(Process):
    def __init__(self, client, bootstrap, prefix, folder, roles=WRITERS + TRANSFORMERS):
        self.client, self.prefix, self.roles, self.stop_file = client, prefix, roles, folder / f"{prefix}.stop"
        super().__init__([*PROGRAMS[client][1], bootstrap, prefix, self.stop_file, *roles], folder / f"{prefix}.log")
        self._events, self._position = defaultdict(list), 0

    def events(self, role, kind):
        """(time, value) of each. Only new lines are parsed, because there are many."""
        with self.log.open("rb") as log:
            log.seek(self._position)
            lines = [line for line in log if line.endswith(b"\n")]
        self._position += sum(map(len, lines))
        for event in (json.loads(line) for line in lines if line.startswith(b'{"role"')):
            key, time = event.pop("role"), event.pop("time")
            (found, value), = event.items()
            self._events[key, found].append((time, value))
        return self._events[role, kind]

    def confirmed(self, role):
        return [int(value) for _, value in self.events(role, "confirmed")]

    def failure(self):
        fatal = [f"{role}: {error}" for role in self.roles for _, error in self.events(role, "fatal")[:1]]
        return "; ".join(fatal) or (None if self.running() or self.stop_file.exists() else "the process has ended")

    def await_that(self, condition, what):
        """Fails at once after a fatal error."""
        try:
            wait_for(lambda: self.failure() or condition(), SECONDS, what, 0.1)
            assert not self.failure(), self.failure()
        except AssertionError as error:
            raise AssertionError(f"{self.complaints()}\n{self.client}: {error}") from None

    def complaints(self):
        """Its log without confirmations, and with only the last of the lines that differ in numbers."""
        lines = {re.sub(r"\d+", "", line): line[:400] for line in self.output().splitlines() if '"confirmed":' not in line}
        return "\n".join(list(lines.values())[-50:])
