"""What the balancer's moves cost a steady load, while three brokers become five; bench/run.sh starts this."""

import argparse
import json
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import disk
import processes
import scale
import systems
from measure import BENCH_LOAD

QUIET_S = 20
LOAD_S_MAX = 3600


def load_during(brokers: systems.System, load_mb: float, when: str, wait: Callable[[], None]) -> float:
    """The p99 of all records that one librdkafka producer writes until `wait` returns."""
    words = [BENCH_LOAD, "produce", "--bootstrap", brokers.bootstrap, "--topic", scale.TOPIC, "--partitions", scale.PARTITIONS,
             "--mb-per-s", load_mb, "--seconds", LOAD_S_MAX]
    stolen = processes.stolen_seconds()
    with subprocess.Popen([str(word) for word in words], stdout=subprocess.PIPE, text=True) as load:
        try:
            wait()
        finally:
            load.send_signal(signal.SIGUSR1)
        output = load.communicate()[0]
    if load.returncode != 0:
        raise RuntimeError(f"the load {when} failed: {output}")
    found = json.loads(output)
    print(f"{when}, {found['seconds']:.0f} s: p50 {found['p50_ms']:.1f}, p99 {found['p99_ms']:.1f}, p99.9 {found['p999_ms']:.1f} ms; "
          f"a virtual machine's host took {(processes.stolen_seconds() - stolen) / found['seconds']:.2f} cores", flush=True)
    return float(found["p99_ms"])


def move(brokers: systems.System) -> None:
    scale.command(brokers, "config", "set", "balance.settle.ms=0")
    while "\nmove " in brokers.cluster.get(0, "/v1/balance"):
        time.sleep(1)


def measure(brokers: systems.System, words: argparse.Namespace) -> None:
    brokers.create(scale.TOPIC, scale.PARTITIONS)
    for _ in range(2):
        brokers.cluster.grow()
    scale.command(brokers, "config", "set", f"balance.settle.ms={LOAD_S_MAX * 1000}")
    scale.fill(brokers, words.gib * 2**30 / 1e6)
    os.sync()
    for broker in range(3):  # what a real cluster moves is mostly not in memory
        disk.evict(brokers.cluster.data(broker), scale.TOPIC)
    before = load_during(brokers, words.load_mb, "before", lambda: time.sleep(QUIET_S))
    during = load_during(brokers, words.load_mb, "during the moves", lambda: move(brokers))
    after = load_during(brokers, words.load_mb, "afterwards", lambda: time.sleep(QUIET_S))
    print(f"the p99 during the moves is {during / min(before, after):.2f} times the lower of the other two; the bar is 2")


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh balance", description=__doc__)
    parser.add_argument("--gib", type=float, default=3, help="that each of the three holds before")
    parser.add_argument("--load-mb", type=float, default=10, help="MB/s of the load")
    words = parser.parse_args()
    if min(words.gib, words.load_mb) <= 0:
        parser.error("all numbers are above 0")
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as home, systems.of_name("kronika")(Path(home)) as brokers:
        measure(brokers, words)


if __name__ == "__main__":
    main()
