"""The soak test's clients: four runs of `kronika verify`, a consumer group, a producer above its quota, and a reader of old records."""

import re
import signal

import clients
from cluster import BINARY
from process import Process
from soak_cluster import LOCAL, MIB, PATIENCE, TIERED

BULK = "bulk"  # a topic with large batches and retention by size, and its producer's client id
# By history: the arguments of `kronika verify`, and how a line begins that shows progress.
VERIFIERS = {
    TIERED: (("write", "--topic", TIERED, "--producers", 2, "--rate", 40, "--value-bytes", 1024), "ack"),
    LOCAL: (("write", "--topic", LOCAL, "--producers", 1, "--rate", 20, "--value-bytes", 1024), "ack"),
    "transactions": (("transactions", "--partitions", 2, "--rate", 2, "--abort-percent", 15), "committed"),
    "queue": (("queue", "--partitions", 2, "--workers", 4, "--rate", 20, "--abort-percent", 15), "confirmed"),
}


class Clients:
    def __init__(self, cluster, enter_context):
        self._cluster, self._enter_context = cluster, enter_context
        cluster.succeed("topic", "create", TIERED, "-p", 4, "-c", "retention.ms=-1")
        cluster.succeed("topic", "create", LOCAL, "-p", 4, "-c", "retention.ms=-1", "-c", "remote.storage.enable=false")
        cluster.succeed("topic", "create", BULK, "-c", "retention.ms=-1", "-c", f"retention.bytes={8 * MIB}", "-c", f"segment.bytes={MIB}")
        cluster.succeed("quota", "set", "--client-id", BULK, "producer_byte_rate=400000")
        self._verifiers = [self._start(name, BINARY, "verify", *words, "--seconds", 10**8, "--timeout-ms", 10_000,
                                       "--history", self._history(name)) for name, (words, _) in VERIFIERS.items()]
        self._members = [self._start(f"member{number}", "kcat", "-G", "readers", "-Equ", "-f", r"read %p %o\n",
                                     "-X", "auto.offset.reset=earliest", TIERED) for number in range(2)]
        self._until(lambda: all(self._history(name).exists() for name in VERIFIERS), "the clients have made their topics")

    def await_progress(self):
        """Each run of `kronika verify` gets ten more answers."""
        for name, position in [(name, self._history(name).stat().st_size) for name in VERIFIERS]:
            self._until(lambda name=name, position=position: self._answers(name, position) >= 10, f"the load '{name}' makes progress")

    def produce_above_quota(self):
        clients.kcat(self._cluster.bootstrap, "-PE", "-t", BULK, "-X", f"client.id={BULK}", "-X", "enable.idempotence=true",
                     stdin=f"{'x' * 99_999}\n" * 60, seconds=PATIENCE)

    def read_oldest_records(self):
        read = clients.kcat(self._cluster.bootstrap, "-CE", "-t", TIERED, "-p", "0", "-o", "beginning", "-c", "100", "-f", r"%o\n",
                            seconds=PATIENCE)
        assert read.split() == [str(offset) for offset in range(100)], f"the first offsets of {TIERED}-0 are {read.split()}"

    def stop_writing(self):
        for verifier in self._verifiers:
            verifier.signal(signal.SIGKILL)
            verifier.wait(PATIENCE)

    def verdicts(self):
        return {name: self._cluster.verify(self._history(name)) for name in VERIFIERS}

    def await_group(self):
        """The consumer group reads every acknowledged record; returns their number."""
        acks = re.findall(r"^ack \d+ \d+ (\d+) (\d+) (\d+) (\d+)\n", self._history(TIERED).read_text(), re.MULTILINE)
        wanted = {f"read {partition} {int(offset) + i}" for partition, first, last, offset in acks
                  for i in range(int(last) - int(first) + 1)}
        self._cluster.until(lambda: wanted <= {line for member in self._members for line in re.findall(r"read \d+ \d+", member.output())},
                            "the consumer group has read every acknowledged record")
        return len(wanted)

    def _history(self, name):
        return self._cluster.folder / f"{name}.history"

    def _answers(self, name, position):
        with self._history(name).open() as history:
            history.seek(position)
            return history.read().count(f"\n{VERIFIERS[name][1]} ")

    def _start(self, name, *command):
        return self._enter_context(Process([*command, "-b", self._cluster.bootstrap], self._cluster.folder / f"{name}.log"))

    def _until(self, condition, what):
        def attempt():
            for client in self._verifiers + self._members:
                assert client.running(), f"the client '{client.log.stem}' ended: {client.output()[-2000:]}"
            return condition()
        self._cluster.until(attempt, what)
