"""The rows of `bench/run.sh cores`, and how one of them is measured. bench/coordinators/saturate.go is the client."""

import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack
from dataclasses import asdict, dataclass

import coordinators
import processes
import thread_cpu
from everyday_cluster import Brokers
from everyday_measure import EXIT_SECONDS_MAX, Figures, launch, wait_until_ready
from everyday_rows import RECORD_BYTES
from report import OTHER_LOAD_CORES_MAX, STOLEN_CORES_MAX

CLIENTS = 8  # processes, each with a topic of its own
FULL = 0.9  # of a core, of the machine, or of the producers' rate
COMPILER_SHARE_MAX = 0.1


@dataclass(frozen=True)
class Row:
    """The counts of partitions and producers are totals of all clients. Every group reads every record."""

    name: str
    partitions: int
    producers: int = CLIENTS
    groups: int = 1
    request_records: int = 0  # 0 is Java's default batching

    @property
    def topics(self) -> list[str]:
        return [f"cores-{self.name}-{client}" for client in range(CLIENTS)]


ROWS = (Row("96", 96), Row("1000", 1000), Row("small", 96, producers=64, request_records=3), Row("groups", 96, groups=3))


@dataclass(frozen=True)
class Clocks:
    """The CPU seconds that the broker, its threads, the whole machine and the hypervisor have used until `at`."""

    at: float
    broker: float
    threads: thread_cpu.Reading
    machine: float
    stolen: float

    @classmethod
    def read(cls, pids: list[int]) -> "Clocks":
        return cls(time.monotonic(), processes.cpu_seconds(pids), thread_cpu.read(pids), processes.machine_busy_seconds(),
                   processes.stolen_seconds())


def client_command(bootstrap: str, row: Row, topic: str, seconds: float) -> list[object]:
    return [coordinators.PROGRAM, "saturate", "--bootstrap", bootstrap, "--topic", topic, "--partitions", row.partitions // CLIENTS,
            "--producers", row.producers // CLIENTS, "--groups", row.groups, "--request-records", row.request_records,
            "--duration", f"{seconds}s"]


def collect(client: "subprocess.Popen[str]") -> Figures:
    printed = client.communicate(timeout=EXIT_SECONDS_MAX)[0]
    if client.returncode != 0:
        raise RuntimeError(f"a client failed with exit code {client.returncode}")
    return dict(json.loads(printed))


def run_load(brokers: Brokers, row: Row, limits: AbstractContextManager[None], ramp_seconds: float,
             seconds: float) -> tuple[list[Figures], Clocks, Clocks]:
    """Returns the figures of each client, and the clocks before and after the measured time. The clients connect without `limits`."""
    with ExitStack() as stack:
        clients = [launch(stack, client_command(brokers.bootstrap, row, topic, ramp_seconds + seconds)) for topic in row.topics]
        for client in clients:
            wait_until_ready(client)
        stack.enter_context(limits)
        for duration in (ramp_seconds, seconds):
            for client in clients:
                print(file=client.stdin, flush=True)
            before = Clocks.read(brokers.pids)
            time.sleep(duration)
        after = Clocks.read(brokers.pids)
        # All must stop at once, or the later ones would have the broker to themselves.
        with ThreadPoolExecutor(CLIENTS) as pool:
            return list(pool.map(collect, clients)), before, after


def compiler_share(before: Clocks, after: Clocks) -> float:
    """The share of the broker's CPU time that the JIT compilers of a JVM took."""
    compiling = sum(thread.seconds for thread in thread_cpu.between(before.threads, after.threads) if " Compiler" in thread.name)
    return compiling / (after.broker - before.broker) if compiling else 0


def client_figures(row: Row, clients: list[Figures]) -> Figures:
    def per_second(name: str) -> float:
        return float(sum(client[name] / client["seconds"] for client in clients))

    rate = per_second("bytes")
    if not rate:
        raise RuntimeError("no record was acknowledged")
    found = {"mb_per_s": rate / 1e6, "consumed_mb_per_s": per_second("consumed_bytes") / row.groups / 1e6,
             "requests_per_s": per_second("requests"), "client_errors": sum(client["client_errors"] for client in clients),
             "client_cores": per_second("load_cpu_s"), "client_cpu_s_per_gb": per_second("load_cpu_s") / rate * 1e9,
             "busiest_client_cores": max(client["load_cpu_s"] / client["seconds"] for client in clients)}
    found |= {f"records_per_{name}": rate / RECORD_BYTES / count
              for name, count in (("request", per_second("requests")), ("batch", per_second("batches"))) if count}
    return found | {name: max(values) for name in ("p99_ms", "consumed_p99_ms")
                    if (values := [client[name] for client in clients if name in client])}


def figures(row: Row, clients: list[Figures], before: Clocks, after: Clocks, slowdown: int) -> Figures:
    """The broker's use is in slow cores, which are real ones if `slowdown` is 1. All other use is in real cores."""
    found, seconds = client_figures(row, clients), after.at - before.at
    broker, machine, stolen = ((getattr(after, name) - getattr(before, name)) / seconds for name in ("broker", "machine", "stolen"))
    gigabytes_per_s = found["mb_per_s"] / 1000
    pools = thread_cpu.pools(thread_cpu.between(before.threads, after.threads))
    found |= thread_cpu.per_gigabyte(before.threads, after.threads, gigabytes_per_s * seconds)
    return found | {"seconds": seconds, "slowdown": slowdown, "cores_used": broker * slowdown, "cpu_s_per_gb": broker / gigabytes_per_s,
                    "busiest_thread_cores": max((pool.busiest for pool in pools), default=0) / seconds * slowdown,
                    "pools": [asdict(pool) for pool in pools], "stolen": stolen, "compiler_share": compiler_share(before, after),
                    "machine_use": (machine + stolen) / (os.cpu_count() or 1),
                    "other_load_cores": max(0.0, machine - broker - found["client_cores"])}


def warnings(found: Figures) -> list[str]:
    """Why the rate of a row may not be what the broker can sustain."""
    checks = {"the machine was full, so the clients may have limited the rate": found["machine_use"] > FULL,
              "a client used a whole core, and may have limited the rate": found["busiest_client_cores"] > FULL,
              "other work disturbed the run": found["other_load_cores"] > OTHER_LOAD_CORES_MAX or found["stolen"] > STOLEN_CORES_MAX,
              "the JVM was still compiling": found["compiler_share"] > COMPILER_SHARE_MAX,
              "the consumers fell behind": found["consumed_mb_per_s"] < FULL * found["mb_per_s"],
              "the clients reported errors": found["client_errors"] > 0}
    return [text for text, applies in checks.items() if applies]
