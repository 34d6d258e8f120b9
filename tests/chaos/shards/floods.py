"""Clients that misbehave for as long as their `with` block lasts. Each takes the ports of all brokers."""

import contextlib
import struct
import threading
from concurrent.futures import ThreadPoolExecutor

import wire

FROZEN_TOPIC, FROZEN_PARTITIONS = "frozen", 16


@contextlib.contextmanager
def repeating(ports, body):
    """One connection to each port, with one Produce request in flight."""
    ended = threading.Event()

    def repeat(port):
        with wire.Connection(port, 120) as connection:
            while not ended.is_set():
                connection.request(wire.PRODUCE, 3, body)
    with ThreadPoolExecutor(len(ports)) as pool:
        senders = [pool.submit(repeat, port) for port in ports]
        try:
            yield
        finally:
            ended.set()
    for sender in senders:
        sender.result()


def to_missing_topic(batches):
    partitions = wire.array([struct.pack(">i", partition) + wire.blob(batch) for partition, batch in enumerate(batches)])
    return struct.pack(">hhi", -1, -1, 10_000) + wire.array([wire.string("missing") + partitions])


def refused_batches(ports):
    return repeating(ports * 3, to_missing_topic([wire.batch([b""], producer=(7, 0, 0))] * 2000))


def huge_requests(ports):
    return repeating(ports * 2, to_missing_topic([wire.batch([bytes(1 << 20)])] * 30))


@contextlib.contextmanager
def frozen_consumers(ports):
    """They ask for more than their sockets hold, and read nothing."""
    partitions = wire.array([struct.pack(">iqi", partition, 0, 10 << 20) for partition in range(FROZEN_PARTITIONS)])
    body = struct.pack(">iiiib", -1, 500, 1, 50 << 20, 0) + wire.array([wire.string(FROZEN_TOPIC) + partitions])
    with contextlib.ExitStack() as connections:
        for port in ports * 4:
            connections.enter_context(wire.Connection(port)).send(wire.FETCH, 4, body)
        yield


ALL = (refused_batches, huge_requests, frozen_consumers)
