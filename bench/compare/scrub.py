"""What the scrubber's passes cost a steady load; bench/run.sh starts this.

Rounds without and with passes take turns, in changing order. The brokers share one disk, so it reads for all three.
"""

import argparse
import os
import statistics
import tempfile
import time
from pathlib import Path

import scale
import systems
from cluster import BINARY
from process import run, wait_for


def read_bytes(brokers: systems.System) -> float:
    return float(sum(brokers.cluster.metric(broker, "kronika_scrub_read_bytes_total") for broker in range(systems.BROKERS)))


def rests(brokers: systems.System) -> bool:
    """A reading that was under way goes on for some seconds after passes are switched off."""
    before = read_bytes(brokers)
    time.sleep(0.5)
    return read_bytes(brokers) == before


def measure(brokers: systems.System, words: argparse.Namespace) -> None:
    brokers.create(scale.TOPIC, scale.PARTITIONS)
    scale.fill(brokers, words.gib * 2**30 / 1e6)
    os.sync()
    began = time.monotonic()
    checked = run([BINARY, "cluster", "check", "--admin", f"127.0.0.1:{brokers.cluster.admin_port(0)}"], 3600)
    print(f"cluster check, {time.monotonic() - began:.1f} s: {checked.stdout.strip()}", flush=True)
    p99: dict[bool, list[float]] = {False: [], True: []}
    for number in range(2 * words.rounds):
        scrubs = number % 4 in (1, 2)
        scale.command(brokers, "config", "set", f"scrub.interval.ms={int(scrubs)}")
        if not scrubs:
            wait_for(lambda: rests(brokers), 60, "the scrubbers rest")
        before = read_bytes(brokers)
        p99[scrubs].append(scale.produce(brokers, words.seconds, words.load_mb)["p99_ms"])
        rate = (read_bytes(brokers) - before) / words.seconds / systems.BROKERS / 1e6
        print(f"{'with' if scrubs else 'without':8} p99 {p99[scrubs][-1]:6.1f} ms, each broker reads {rate:4.1f} MB/s", flush=True)
    without, meanwhile = statistics.median(p99[False]), statistics.median(p99[True])
    print(f"medians: {without:.1f} ms without, {meanwhile:.1f} ms with passes: {meanwhile / without:.2f} times")


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh scrub", description=__doc__)
    parser.add_argument("--gib", type=float, default=1, help="that each broker holds before")
    parser.add_argument("--load-mb", type=float, default=20, help="MB/s of the load")
    parser.add_argument("--rounds", type=int, default=8, help="of each kind")
    parser.add_argument("--seconds", type=int, default=10, help="of one round")
    words = parser.parse_args()
    if min(words.gib, words.load_mb, words.rounds, words.seconds) <= 0:
        parser.error("all numbers are above 0")
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as home, systems.of_name("kronika")(Path(home)) as brokers:
        measure(brokers, words)


if __name__ == "__main__":
    main()
