"""A broker stays within its memory budget under slow consumers and bursting producers, and all of them make progress."""

import itertools
import re
import resource
import socket
import struct
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from cluster import LONG_FORM, PEER_IS_KAFKA, SANITIZED, ClusterTest
from process import wait_for

MIB = 1024 * 1024
BUDGET_MIB, FLEETS, PRODUCERS = (512, (100, 1000), 200) if LONG_FORM else (256, (24,), 8)
HISTORY_BATCHES, BURST_BATCHES, BURST_PARTITIONS = 48, 3, 4
WORK_SECONDS = 1.2  # of a slow consumer, between a fetch and the reading of its answer


class RemoteConnection(wire.Connection):
    """Has the segments of Ethernet. With those of loopback the kernel takes megabytes that nobody reads."""

    def __init__(self, port):
        super().__init__(port)
        self.socket.close()
        self.socket = socket.socket()
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1460)
        self.socket.settimeout(60)
        self.socket.connect(("127.0.0.1", port))

    def exactly(self, size):
        content = bytearray(size)
        rest = memoryview(content)
        while rest:
            if not (count := self.socket.recv_into(rest)):
                raise ConnectionError("the broker closed the connection")
            rest = rest[count:]
        return content


@unittest.skipIf(PEER_IS_KAFKA, "Kafka has no memory budget")
class MemoryBudget(ClusterTest):
    BROKERS = 1
    SETTINGS = {"memory_budget_bytes": f"{BUDGET_MIB}MiB", "slow_sync_ms": "0"}

    def setUp(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.batch = wire.batch([bytes(1_000_000)], int(time.time() * 1000))
        self.stop = threading.Event()
        with wire.Connection(self.cluster.port(0)) as connection:
            for topic, count in (("history", 1), ("burst", BURST_PARTITIONS)):
                self.cluster.command("topic", "create", topic, "-p", str(count))
                wait_for(lambda t=topic, n=count: all(connection.end_offset(t, p) == (0, 0) for p in range(n)), 20, "leaders")
        self.produce("history", 0, HISTORY_BATCHES)
        self.cluster.stop()  # from the disk each consumer gets a copy of its own
        self.cluster.start()
        with wire.Connection(self.cluster.port(0)) as connection:
            wait_for(lambda: connection.end_offset("history") == (0, HISTORY_BATCHES), 20, "the history is back")

    def produce(self, topic, partition, count):
        """Sends all batches before it reads an answer."""
        body = struct.pack(">hhi", -1, -1, 60_000)
        body += wire.array([wire.string(topic) + wire.array([struct.pack(">i", partition) + wire.blob(self.batch)])])
        with wire.Connection(self.cluster.port(0), seconds=90) as connection:
            for _ in range(count):
                connection.send(wire.PRODUCE, 3, body)
            answers = [struct.unpack(">hq12x", connection.receive()[1][-22:]) for _ in range(count)]
        self.assertEqual({0}, {error for error, _ in answers})
        self.assertEqual(sorted(answers), answers)

    def consume(self, times, work_seconds, bytes_max):
        """Reads the history again and again, and adds to `times` when it gets records."""
        offset = 0
        with RemoteConnection(self.cluster.port(0)) as connection:
            while True:
                connection.send(wire.FETCH, 4, connection.fetch_body("history", 0, offset, bytes_max, 500))
                if self.stop.wait(work_seconds):
                    return
                error, _, stored = connection.fetched(wire.Reader(connection.receive()[1]))
                offsets = [batch["base_offset"] for batch in wire.batches(stored)]
                self.assertEqual((0, list(range(offset, offset + len(offsets)))), (error, offsets))
                offset = (offset + len(offsets)) % HISTORY_BATCHES
                if offsets:
                    times.append(time.monotonic())

    def load(self, fleet):
        """Until the burst is stored and each consumer has had records. Returns the quick consumer's longest wait."""
        quick, slow = [], [[] for _ in range(fleet)]
        self.stop.clear()
        with ThreadPoolExecutor(1 + fleet + PRODUCERS) as pool:
            try:
                consumers = [pool.submit(self.consume, quick, 0.02, MIB)]
                wait_for(lambda: quick, 20, "the quick consumer reads")
                consumers += [pool.submit(self.consume, times, WORK_SECONDS, 50 * MIB) for times in slow]
                list(pool.map(lambda i: self.produce("burst", i % BURST_PARTITIONS, BURST_BATCHES), range(PRODUCERS)))
                wait_for(lambda: all(slow) or any(each.done() for each in consumers), 240, "every slow consumer has records")
                quick.append(time.monotonic())
            finally:
                self.stop.set()
        for each in consumers:
            each.result()
        return max(later - earlier for earlier, later in itertools.pairwise(quick))

    def test_slow_consumers_and_a_burst(self):
        for fleet in FLEETS:
            wait = self.load(fleet)
            peak_mib = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.cluster.pid(0)}/status").read_text())[1]) // 1024
            print(f"{fleet} slow consumers, {PRODUCERS} producers: at most {peak_mib} MiB resident with a budget of {BUDGET_MIB}; "
                  f"the quick consumer waited {wait:.2f} s at most")
            if not SANITIZED:
                self.assertLessEqual(peak_mib, 1.25 * BUDGET_MIB)
                self.assertLess(wait, 10)
            wait_for(lambda: self.cluster.metric(0, "kronika_fetch_memory_bytes") == 0, 20, "the memory is given back")
        self.assertEqual(BUDGET_MIB * MIB, self.cluster.metric(0, "kronika_memory_budget_bytes"))


if __name__ == "__main__":
    results.main()
