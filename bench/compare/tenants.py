"""Tenants beside each other; bench/run.sh starts this.

floods: one user's p99 at 1 MB/s, alone and beside another user who takes all that it gets, without a quota and with one.
cost:   the brokers' CPU for a small batch with many quotas, among them all four for the producer, measured as in acls.py.
"""

import argparse
import contextlib
import dataclasses
import os
import socket
import statistics
import struct
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import acls
import measure
import rows
from process import Process, wait_for
from schemas import APIS

BAR_PERCENT, BAR_FACTOR = 2, 3
PROTOCOL, QUIET, FLOODER = "SASL_PLAINTEXT", "quiet", "flooder"
KEYS = ("producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate")
ENTITIES_PER_REQUEST = 250
LOADS = {load.name: load for load in rows.LOADS}
QUIET_LOAD = rows.Load(QUIET, "", 6, (*rows.LARGE_BATCHES, "--mb-per-s", 1))
FLOODS = {"saturated": "producer_byte_rate=5MB", "small": "producer_byte_rate=3MB", "consume": "consumer_byte_rate=20MB",
          "requests": "request_percentage=5"}
FLOOD_CONNECTIONS = 100  # to each broker
METADATA_OF_ALL_TOPICS = struct.pack(">ihhihi", 14, APIS["Metadata"].key, 1, 0, -1, -1)


class Brokers(acls.Brokers):
    def __init__(self, folder: Path, quotas: int) -> None:
        super().__init__(folder, 0)
        self.users = ["ANONYMOUS", *(f"ANONYMOUS-{number}" for number in range(1, quotas // len(KEYS)))]

    def switch(self, mode: str) -> None:
        ops = [{"key": key, "value": 1e12, "remove": mode == "off"} for key in KEYS]
        entries = [{"entity": [{"entity_type": "user", "entity_name": user}], "ops": ops} for user in self.users]
        with self.cluster.as_root() as root:
            for first in range(0, len(entries), ENTITIES_PER_REQUEST):
                for result in APIS["AlterClientQuotas"].ask(root, entries=entries[first:first + ENTITIES_PER_REQUEST])["entries"]:
                    if result["error_code"] != 0:
                        sys.exit(f"AlterClientQuotas: {result['error_message']}")

    def as_user(self, load: rows.Load, user: str, seconds: float) -> rows.Load:
        login = [word for key, value in self.cluster.rdkafka(PROTOCOL, user).items() for word in ("--set", f"{key}={value}")]
        return dataclasses.replace(load, words=(*load.words, *login), seconds=seconds, mb=0)

    def total(self, metric: str) -> float:
        return sum(float(self.cluster.metric(broker, metric)) for broker in range(self.brokers))

    def moved_bytes(self) -> float:
        return self.total("kronika_client_bytes_received_total") + self.total("kronika_client_bytes_sent_total")


class BrokerOnOwnCore(Brokers):
    """As on a host of its own, it never waits for a core that clients or other brokers use."""

    brokers = 1

    def __enter__(self) -> "BrokerOnOwnCore":
        own, *others = sorted(os.sched_getaffinity(0))
        if not others:
            sys.exit("--own-core needs two cores")
        os.sched_setaffinity(0, {own})
        super().__enter__()
        os.sched_setaffinity(0, others)
        return self


def measure_cost(folder: Path, words: argparse.Namespace) -> None:
    load = dataclasses.replace(LOADS["small"], seconds=words.seconds)
    with Brokers(folder / "first", words.quotas) as first, Brokers(folder / "second", words.quotas) as second:
        print(f"{words.quotas:,} quotas add {acls.added_cpu(first, second, load, words.rounds)}; the bar is {BAR_PERCENT} %")


@contextlib.contextmanager
def flood_of_requests(brokers: Brokers) -> Iterator[None]:
    """Each connection always has requests waiting, and throws their answers away."""
    def keep_busy(sockets: list[socket.socket]) -> None:
        unsent, space = dict.fromkeys(sockets, b""), bytearray(1 << 20)
        while running:
            for each in sockets:
                unsent[each] = unsent[each] or METADATA_OF_ALL_TOPICS * 100
                with contextlib.suppress(BlockingIOError):
                    unsent[each] = unsent[each][each.send(unsent[each]):]
                with contextlib.suppress(BlockingIOError):
                    each.recv_into(space, 0, socket.MSG_TRUNC)
            time.sleep(0.05)
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(1) as pool:
        sockets = [stack.enter_context(brokers.cluster.connect(broker, PROTOCOL, FLOODER)).socket
                   for broker in range(brokers.brokers) for _ in range(FLOOD_CONNECTIONS)]
        for each in sockets:
            each.setblocking(False)
        running = True
        flood = pool.submit(keep_busy, sockets)
        try:
            yield
        finally:
            running = False
        flood.result()


@contextlib.contextmanager
def flood_of_records(brokers: Brokers, name: str, records: int) -> Iterator[None]:
    load = dataclasses.replace(brokers.as_user(LOADS[name], FLOODER, 3600), passes=1_000_000)
    words = [measure.BENCH_LOAD, *measure.words_of(load, 1, records), "--bootstrap", brokers.bootstrap, "--topic", name,
             "--partitions", load.partitions]
    with Process([str(word) for word in words], Path(brokers.cluster.dir, "flood.log")) as flood:
        yield
        if not flood.running():
            sys.exit(f"the flood '{name}' ended early: {flood.output()}")


def beside(brokers: Brokers, quiet: rows.Load, flood: contextlib.AbstractContextManager[None], quota: str) -> list[float]:
    """The quiet user's p99 alone; then that and all clients' MB/s beside the flood, without the quota and with it."""
    def run() -> list[float]:
        began, moved = time.monotonic(), brokers.moved_bytes()
        return [measure.run_load(brokers, quiet)["p99_ms"], (brokers.moved_bytes() - moved) / 1e6 / (time.monotonic() - began)]

    def paused() -> float:
        return brokers.total("kronika_quota_throttle_seconds_total")
    out, moved_before, paused_before = run()[:1], brokers.moved_bytes(), paused()
    with flood:
        wait_for(lambda: brokers.moved_bytes() > moved_before + 50e6, 60, "the flood has begun")
        out += run()
        brokers.command("quota", "set", "--user", FLOODER, quota)
        wait_for(lambda: paused() > paused_before + 5, 120, "the flood has used its burst", 0.2)
        out += run()
    brokers.command("quota", "delete", "--user", FLOODER)
    wait_for(lambda: brokers.total("kronika_connections") == 0, 60, "the flood has ended")
    return out


def measure_floods(folder: Path, words: argparse.Namespace) -> None:
    with (BrokerOnOwnCore if words.own_core else Brokers)(folder / "cluster", 0) as brokers:
        for user in (QUIET, FLOODER):
            brokers.cluster.add_user(user)
        for load in (QUIET_LOAD, *(LOADS[name] for name in FLOODS if name in LOADS)):
            brokers.create(load.name, load.partitions)
        brokers.wait_for_first_start()
        records = measure.run_load(brokers, dataclasses.replace(LOADS["saturated"], name="consume", mb=500))["records"]
        quiet = brokers.as_user(QUIET_LOAD, QUIET, words.seconds)
        print(f"medians of {words.rounds} rounds; the bar is {BAR_FACTOR} times the p99 alone")
        for name in words.only or FLOODS:
            runs = [beside(brokers, quiet, flood_of_records(brokers, name, records) if name in LOADS else flood_of_requests(brokers),
                           FLOODS[name]) for _ in range(words.rounds)]
            alone, free, free_rate, limited, limited_rate = map(statistics.median, zip(*runs, strict=True))
            print(f"{name}: p99 {alone:.1f} ms alone, {free:.1f} ms beside {free_rate:.0f} MB/s ({free / alone:.1f} times), "
                  f"{limited:.1f} ms beside {limited_rate:.0f} MB/s with {FLOODS[name]} ({limited / alone:.1f} times)", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh tenants", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=("floods", "cost"))
    parser.add_argument("--only", action="append", choices=FLOODS, help="only this flood; may be given again")
    parser.add_argument("--own-core", action="store_true", help="floods meet one broker that has a core to itself")
    parser.add_argument("--quotas", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=8, help="of one run")
    words = parser.parse_args()
    if words.rounds < 2 or words.seconds < 3:
        parser.error("give at least 2 rounds and 3 seconds")
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as folder:
        (measure_floods if words.what == "floods" else measure_cost)(Path(folder), words)


if __name__ == "__main__":
    main()
