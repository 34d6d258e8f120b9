"""What the balancer's moves cost a steady load, while three brokers become five; bench/balance.sh starts this."""

import argparse
import os
import statistics
import tempfile
import time
from pathlib import Path

import scale
import systems

ROUND_S = 4
QUIET_ROUNDS = 6


def measure(brokers: systems.System, words: argparse.Namespace) -> None:
    def p99() -> float:
        return float(scale.produce(brokers, ROUND_S, words.load_mb)["p99_ms"])

    def tell(when: str, rounds: list[float]) -> None:
        print(f"{when}: median p99 {statistics.median(rounds):.1f} ms, from {min(rounds):.1f} to {max(rounds):.1f}", flush=True)

    brokers.create(scale.TOPIC, scale.PARTITIONS)
    scale.fill(brokers, words.gib * 2**30 / 1e6)
    for _ in range(2):
        brokers.cluster.grow()
    os.sync()
    tell("before", [p99() for _ in range(QUIET_ROUNDS)])
    scale.command(brokers, "config", "set", "balance.settle.ms=0")
    began, during = time.monotonic(), [p99()]
    while "\nmove " in brokers.cluster.get(0, "/v1/balance"):
        during.append(p99())
    tell(f"during {time.monotonic() - began:.0f} s of moves", during)
    tell("afterwards", [p99() for _ in range(QUIET_ROUNDS)])


def main() -> None:
    parser = argparse.ArgumentParser(prog="balance.sh", description=__doc__)
    parser.add_argument("--gib", type=float, default=3, help="that each of the three holds before")
    parser.add_argument("--load-mb", type=float, default=10, help="MB/s of the load")
    words = parser.parse_args()
    if min(words.gib, words.load_mb) <= 0:
        parser.error("all numbers are above 0")
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as home, systems.of_name("kronika")(Path(home)) as brokers:
        measure(brokers, words)


if __name__ == "__main__":
    main()
