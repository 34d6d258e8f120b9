"""How much of a host with many cores one broker can use, compared with Apache Kafka. bench/compare/README.md describes the rows.

By default this is a scale model, which needs root: each thread of the broker is limited to one slow core, and all together to 16.
With --no-limits it measures the machine as it is. Set KRONIKA_BIN to measure another binary than build/release/kronika.
"""

import argparse
import os
import subprocess
import sys
from contextlib import ExitStack, nullcontext
from pathlib import Path

import systems
import cluster
import coordinators
import power
import slow_cores
from cores_measure import CLIENTS, COMPILER_SHARE_MAX, ROWS, Row, compiler_share, figures, run_load, warnings
from everyday import setting
from everyday_cluster import Brokers
from everyday_measure import Figures
from everyday_report import SHARE_SHOWN_MIN, publish
from everyday_rows import Setup
from report import number, ratio

SYSTEMS = ("kafka", "kronika")
SETUP = Setup("cores", brokers=1, volumes=False)
MODEL = slow_cores.Model(cores=16, slowdown=20)
WORKERS_MAX = 8  # as in cmd/daemon/process/cores.cc
SHARDED_CORES_MIN, SHARDS_MAX = 8, 16  # as in cmd/daemon/shard_count.cc
RAMP_SECONDS, SECONDS = 5, 20
WARM_UP_SECONDS, JVM_WARM_UP_SECONDS, JVM_WARM_UPS_MAX = 3, 10, 10
LAYOUT = (
    {"mb_per_s": "{} MB/s", "requests_per_s": "{} requests/s", "records_per_request": "records per request {}",
     "records_per_batch": "per batch {}", "p99_ms": "p99 {} ms"},
    {"consumed_mb_per_s": "each consumer group: {} MB/s", "consumed_p99_ms": "end-to-end p99 {} ms"},
    {"client_cores": "real cores: clients {}", "busiest_client_cores": "busiest client {}", "other_load_cores": "other work {}",
     "stolen": "stolen {}", "machine_use": "share of the machine in use {}"},
    {"cores_used": "broker: {} cores", "cpu_s_per_gb": "{} CPU s/GB", "warm_up_seconds": "after a warm-up of {} s"},
)


class SizedKafka(systems.PeerKafka):
    """Kafka as an operator would configure it for `cores`; its defaults have only three network threads."""

    HEAP = "2g"

    def __init__(self, folder: Path, cores: int) -> None:
        super().__init__(1, {}, folder)
        self.PROPERTIES += (f"num.network.threads={max(3, cores // 2)}", f"num.io.threads={max(8, cores // 2)}",
                            "group.initial.rebalance.delay.ms=0")
        self._environment["JAVA_TOOL_OPTIONS"] = f"-XX:ActiveProcessorCount={cores}"


def shards_for(cores: int) -> int:
    """What a new data directory gets on a host with enough memory and disk."""
    return 0 if cores < SHARDED_CORES_MIN else 1 << (min(cores // 2, SHARDS_MAX).bit_length() - 1)


def start_broker(stack: ExitStack, system: str, words: argparse.Namespace) -> Brokers:
    """In the model a broker would size itself by the real cores, so it is given the number of modelled ones."""
    cores = len(os.sched_getaffinity(0)) if words.no_limits else words.cores
    threads = {} if words.no_limits else {"workers": str(min(max(1, cores // 2), WORKERS_MAX))}
    if cluster.knows_shards(cluster.BINARY):
        threads["shards"] = "auto" if words.no_limits else str(shards_for(cores))
    return Brokers(stack, system, SETUP, threads | dict(words.set), lambda folder: SizedKafka(folder, cores))


def warm_up(brokers: Brokers, row: Row, scale: float) -> float:
    """Runs the row without limits until the JVM has compiled it, which would take many minutes on slow cores. Returns the seconds."""
    seconds, rounds = (JVM_WARM_UP_SECONDS if brokers.is_kafka else WARM_UP_SECONDS) * scale, 0
    while rounds < JVM_WARM_UPS_MAX:
        rounds += 1
        _, before, after = run_load(brokers, row, nullcontext(), 0, seconds)
        # Some compiling resumes when the limits change the timing, so there is a margin.
        if compiler_share(before, after) <= COMPILER_SHARE_MAX / 2:
            break
    brokers.sync()
    return rounds * seconds


def measure(brokers: Brokers, row: Row, hierarchy: slow_cores.Hierarchy | None, words: argparse.Namespace) -> Figures:
    for topic in row.topics:
        brokers.create_topic(topic, row.partitions // CLIENTS)
    warm_up_seconds = warm_up(brokers, row, words.scale)
    model = slow_cores.Model(words.cores, words.slowdown)
    limits = slow_cores.limited(hierarchy, brokers.pids[0], model) if hierarchy else nullcontext()
    load = run_load(brokers, row, limits, RAMP_SECONDS * words.scale, SECONDS * words.scale)
    found = figures(row, *load, model.slowdown if hierarchy else 1)
    return found | {"warnings": warnings(found), "warm_up_seconds": warm_up_seconds,
                    "settings": {} if brokers.is_kafka else dict(words.set)}


def thread_lines(found: Figures) -> list[str]:
    """For each name of threads, the cores that all of them used and that the busiest one used."""
    to_cores, per_gb = found["slowdown"] / found["seconds"], found.get("cpu_s_per_gb_by_thread")
    return [f"      {'thread name':<16}{'threads':>8}{'cores':>8}{'busiest':>9}{'s/GB':>8}",
            *(f"      {pool['name']:<16}{pool['threads']:>8}{pool['seconds'] * to_cores:>8.2f}{pool['busiest'] * to_cores:>9.2f}"
              f"{per_gb[pool['name']]:>8.2f}"
              for pool in found["pools"] if per_gb and pool["seconds"] * to_cores >= SHARE_SHOWN_MIN * found["cores_used"])]


def run_rows(system: str, rows: list[Row], hierarchy: slow_cores.Hierarchy | None, words: argparse.Namespace) -> dict[str, Figures]:
    """Returns the figures of the rows that succeeded. After a failure, the next row gets a new broker."""
    results, brokers = {}, None
    with ExitStack() as stack:
        for row in rows:
            try:
                brokers = brokers or start_broker(stack, system, words)
                found = measure(brokers, row, hierarchy, words)
                publish(LAYOUT, words, system, row.name, found)
                print(*thread_lines(found), *(f"    WARNING: {text}" for text in found["warnings"]), sep="\n", flush=True)
                results[row.name] = found
                if row != rows[-1]:
                    brokers.delete_topics(row.topics)
            except (AssertionError, OSError, RuntimeError, subprocess.TimeoutExpired) as error:
                publish(LAYOUT, words, system, row.name, {"failed": str(error).strip()})
                brokers = None
                stack.close()
    return results


def summary(rows: list[Row], results: dict[str, dict[str, Figures]]) -> list[str]:
    """`results` has the figures by system and row. Each pair of columns is Kafka's and Kronika's."""
    columns = {"mb_per_s": "MB/s", "cores_used": "cores used", "busiest_thread_cores": "busiest thread",
               "client_cores": "clients' real cores"}
    lines = [f"{'':<15}" + "".join(f"{title:>20}" for title in columns.values()),
             f"{'row':<8}{'ratio':>7}" + f"{'Kafka':>11}{'Kronika':>9}" * len(columns)]
    for row in rows:
        kafka, kronika = (results.get(system, {}).get(row.name, {}) for system in SYSTEMS)
        cells = "".join(f"{number(kafka.get(name)):>11}{number(kronika.get(name)):>9}" for name in columns)
        note = "  see the warnings" if kafka.get("warnings") or kronika.get("warnings") else ""
        lines.append(f"{row.name:<8}{ratio(kronika.get('mb_per_s'), kafka.get('mb_per_s')):>7}{cells}{note}")
    return lines


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="bench/run.sh cores", description=__doc__)
    parser.add_argument("--only", action="extend", nargs="+", default=[], choices=[row.name for row in ROWS], metavar="ROW",
                        help="rows to run: %(choices)s")
    parser.add_argument("--system", action="extend", nargs="+", choices=SYSTEMS, help="default: both, in this order")
    parser.add_argument("--set", action="append", type=setting, default=[], metavar="KEY=VALUE", help="a node configuration key of Kronika")
    parser.add_argument("--cores", type=int, metavar="N", help=f"the number of slow cores (default: {MODEL.cores})")
    parser.add_argument("--slowdown", type=int, metavar="N", help=f"a slow core is 1/N of a real one (default: {MODEL.slowdown})")
    parser.add_argument("--no-limits", action="store_true", help="use the real cores of this machine; needs no root")
    parser.add_argument("--scale", type=float, default=1.0, help="multiplies durations and warm-ups (default: 1)")
    parser.add_argument("--json", type=Path, metavar="FILE", help="append one JSON object per row to this file")
    words = parser.parse_args()
    if words.no_limits and (words.cores, words.slowdown) != (None, None):
        parser.error("--cores and --slowdown describe the model, which --no-limits turns off")
    words.cores = MODEL.cores if words.cores is None else words.cores
    words.slowdown = MODEL.slowdown if words.slowdown is None else words.slowdown
    if not (words.scale > 0 and words.cores > 0):
        parser.error("--scale and --cores must be positive")
    if not 1 <= words.slowdown <= slow_cores.SLOWDOWN_MAX:
        parser.error(f"--slowdown must be from 1 to {slow_cores.SLOWDOWN_MAX}")
    return words


def main() -> int:
    words = arguments()
    power.clean_up_on_signals()
    try:
        hierarchy = None if words.no_limits else slow_cores.find_hierarchy()
    except slow_cores.Unavailable as reason:
        sys.exit(f"bench/run.sh cores: {reason}. With --no-limits it measures this machine without the model.")
    wanted = list(dict.fromkeys(words.system or SYSTEMS))
    # Kronika's command line creates the topics of both systems.
    reasons = (systems.of_name(system).cluster_class.missing() for system in ("kronika", *wanted))
    if missing := next(filter(None, reasons), None) or coordinators.build():
        sys.exit(f"bench/run.sh cores: {missing}")
    print(f"The broker's cores are slow cores: {words.cores}, each 1/{words.slowdown} of a real one." if hierarchy
          else "The broker and its clients share the real cores of this machine.", flush=True)
    rows = [row for row in ROWS if not words.only or row.name in words.only]
    results = {system: run_rows(system, rows, hierarchy, words) for system in wanted}
    print("", *summary(rows, results), sep="\n")
    return 0 if all(len(found) == len(rows) for found in results.values()) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("bench/run.sh cores: interrupted")
