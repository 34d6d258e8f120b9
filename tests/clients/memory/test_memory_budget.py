"""A broker stays within its memory budget under slow consumers and bursting producers, and all of them make progress."""

import asyncio
import itertools
import resource
import socket
import struct
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from cluster import LONG_FORM, PEER_IS_KAFKA, SANITIZED, ClusterTest
from process import memory_bytes, wait_for

MIB = 1024 * 1024
BUDGET_MIB, FLEETS, PRODUCERS = (512, (100, 1000), 200) if LONG_FORM else (256, (24,), 8)
HISTORY_BATCHES, BURST_BATCHES, BURST_PARTITIONS = 48, 3, 4
WORK_SECONDS = 1.2  # of a slow consumer, between a fetch and the reading of its answer


def frame(key, version, body):
    return wire.blob(struct.pack(">hhih", key, version, 0, -1) + body)


class Client(socket.socket):
    """For asyncio: a thousand threads would starve each other, and look like stopped readers."""

    async def open(self, port):
        # With loopback's large segments the kernel would take megabytes that nobody reads.
        self.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1460)
        self.setblocking(False)
        await asyncio.get_running_loop().sock_connect(self, ("127.0.0.1", port))

    async def put(self, content):
        await asyncio.get_running_loop().sock_sendall(self, content)

    async def exactly(self, size):
        rest = content = memoryview(bytearray(size))
        while rest:
            if not (count := await asyncio.get_running_loop().sock_recv_into(self, rest)):
                raise ConnectionError("the broker closed the connection")
            rest = rest[count:]
        return content.obj

    async def answer(self):
        size, _ = struct.unpack(">ii", await self.exactly(8))
        return await self.exactly(size - 4)


@unittest.skipIf(PEER_IS_KAFKA, "Kafka has no memory budget")
class MemoryBudget(ClusterTest):
    BROKERS = 1
    SETTINGS = {"memory_budget_bytes": f"{BUDGET_MIB}MiB", "slow_sync_ms": "0"}

    def setUp(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.batch = wire.batch([bytes(1_000_000)], int(time.time() * 1000))
        with wire.Connection(self.cluster.port(0)) as connection:
            for topic, count in (("history", 1), ("burst", BURST_PARTITIONS)):
                self.cluster.command("topic", "create", topic, "-p", str(count))
                wait_for(lambda t=topic, n=count: all(connection.end_offset(t, p) == (0, 0) for p in range(n)), 20, "leaders")
        asyncio.run(self.produce(self.produce_request("history", 0), HISTORY_BATCHES))
        self.cluster.stop()  # from the disk each consumer gets a copy of its own
        self.cluster.start()
        with wire.Connection(self.cluster.port(0)) as connection:
            wait_for(lambda: connection.end_offset("history") == (0, HISTORY_BATCHES), 20, "the history is back")

    def produce_request(self, topic, partition):
        topics = wire.array([wire.string(topic) + wire.array([struct.pack(">i", partition) + wire.blob(self.batch)])])
        return frame(wire.PRODUCE, 3, struct.pack(">hhi", -1, -1, 60_000) + topics)

    async def produce(self, request, count):
        """Sends all requests before it reads an answer."""
        with Client() as client:
            async with asyncio.timeout(120):
                await client.open(self.cluster.port(0))
                for _ in range(count):
                    await client.put(request)
                answers = [struct.unpack(">hq12x", (await client.answer())[-22:]) for _ in range(count)]
        self.assertEqual({0}, {error for error, _ in answers})
        self.assertEqual(sorted(answers), answers)

    async def consume(self, times, work_seconds, bytes_max):
        """Reads the history again and again, and puts the time into the queue `times` when it gets records."""
        offset = 0
        with Client() as client:
            await client.open(self.cluster.port(0))
            while True:
                await client.put(frame(wire.FETCH, 4, wire.Connection.fetch_body("history", 0, offset, bytes_max, 500)))
                await asyncio.sleep(work_seconds)
                if count := self.count_batches(await client.answer(), offset):
                    times.put_nowait(time.monotonic())
                offset = (offset + count) % HISTORY_BATCHES

    def count_batches(self, answer, offset):
        error, _, stored = wire.Connection.fetched(wire.Reader(answer))
        offsets = [batch["base_offset"] for batch in wire.batches(stored)]
        self.assertEqual((0, list(range(offset, offset + len(offsets)))), (error, offsets))
        return len(offsets)

    async def load(self, fleet):
        """Until the burst is stored and each consumer has had records. Returns the quick consumer's longest wait."""
        quick, slow = asyncio.Queue(), [asyncio.Queue() for _ in range(fleet)]
        requests = [self.produce_request("burst", partition) for partition in range(BURST_PARTITIONS)]
        async with asyncio.timeout(240), asyncio.TaskGroup() as tasks:
            consumers = [tasks.create_task(self.consume(quick, 0.02, MIB))]
            times = [await quick.get()]
            consumers += [tasks.create_task(self.consume(each, WORK_SECONDS, 50 * MIB)) for each in slow]
            await asyncio.gather(*(self.produce(requests[i % BURST_PARTITIONS], BURST_BATCHES) for i in range(PRODUCERS)))
            for each in slow:
                await each.get()
            for each in consumers:
                each.cancel()
        times += [quick.get_nowait() for _ in range(quick.qsize())] + [time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def test_slow_consumers_and_a_burst(self):
        for fleet in FLEETS:
            wait = asyncio.run(self.load(fleet))
            peak_mib = memory_bytes(self.cluster.pid(0), "VmHWM") // MIB
            print(f"{fleet} slow consumers, {PRODUCERS} producers: at most {peak_mib} MiB resident with a budget of {BUDGET_MIB}; "
                  f"the quick consumer waited {wait:.2f} s at most")
            if not SANITIZED:
                self.assertLessEqual(peak_mib, 1.25 * BUDGET_MIB)
                self.assertLess(wait, 10)
            wait_for(lambda: self.cluster.metric(0, "kronika_fetch_memory_bytes") == 0, 20, "the memory is given back")
        self.assertEqual(BUDGET_MIB * MIB, self.cluster.metric(0, "kronika_memory_budget_bytes"))


if __name__ == "__main__":
    results.main()
