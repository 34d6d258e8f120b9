"""A backup of three brokers under a steady load, and its restore into three others; bench/run.sh starts this.

The load writes to the topic that is copied. Its latency is taken before, during and after the backup. The brokers and the backup share
one disk. The first cluster is deleted before the second one starts.
"""

import argparse
import json
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import backups
import processes
import systems

BAR = 2
STOLEN_CORES_MAX = 0.2
TOPIC, GROUP, PARTITIONS = "orders", "billing", 6
RECORD_BYTES = 1024
BASELINE_SECONDS = 30
HOURS = 4 * 3600


def produce(brokers: systems.System, seconds: int, *options: str) -> dict[str, float]:
    stolen = processes.stolen_seconds()
    done = brokers.cluster.command("bench", "produce", "--topic", TOPIC, "--seconds", str(seconds), "--value-bytes", str(RECORD_BYTES),
                                   "--format", "json", *options, seconds=seconds + 120)
    figures: dict[str, float] = json.loads(done.stdout)
    return figures | {"stolen_cores": (processes.stolen_seconds() - stolen) / seconds}


def offsets(brokers: systems.System, which: int) -> list[int]:
    return [backups.offset_of(brokers.cluster, TOPIC, partition, which) for partition in range(PARTITIONS)]


def facts(brokers: systems.System, ends: list[int]) -> dict[str, Any]:
    return {"starts": offsets(brokers, backups.EARLIEST),
            "records": [backups.digest(brokers.cluster, TOPIC, partition, end) for partition, end in enumerate(ends)],
            "configs": backups.own_configs(brokers.cluster, TOPIC), "group offsets": backups.committed(brokers.cluster, GROUP)}


def timed(brokers: systems.System, *words: str | Path) -> None:
    began = time.monotonic()
    size = json.loads(brokers.cluster.command(*words, "--format", "json", seconds=HOURS).stdout)[0]["bytes"]
    seconds = time.monotonic() - began
    print(f"{words[0]}: {size / 2**30:.2f} GiB in {seconds:.0f} s, {size / 1e6 / seconds:.0f} MB/s", flush=True)


def back_up(source: systems.System, folder: Path, words: argparse.Namespace) -> list[int]:
    """Where the partitions end in the backup."""
    source.create(TOPIC, PARTITIONS)
    while sum(offsets(source, backups.LATEST)) * RECORD_BYTES < words.gib * 2**30:
        produce(source, 1, "--batch-records", "64")
    filled = offsets(source, backups.LATEST)
    backups.commit(source.cluster, GROUP, TOPIC, {partition: end // 2 for partition, end in enumerate(filled)})
    steady = ("--rate", str(int(words.load_mb * 1e6 / RECORD_BYTES)))
    seconds = max(1, int(sum(filled) * RECORD_BYTES / 1e6 / words.rate))
    alone = min(seconds, BASELINE_SECONDS)
    produce(source, alone, *steady)  # until the disk has taken what filled the topic
    loads = {"before": produce(source, alone, *steady)}
    with ThreadPoolExecutor(1) as pool:
        backup = pool.submit(timed, source, "backup", folder, "--rate", str(words.rate))
        loads["during"] = produce(source, seconds, *steady)
        backup.result()
    loads["after"] = produce(source, alone, *steady)
    for when, load in loads.items():
        print(f"load {when}: {load['mb_per_second']} MB/s, p50 {load['p50_ms']:.1f} ms, p99 {load['p99_ms']:.1f} ms; "
              f"a virtual machine's host took {load['stolen_cores']:.2f} cores")
    if max(load["stolen_cores"] for load in loads.values()) > STOLEN_CORES_MAX:
        print("the host took TOO MUCH to compare")
    ratio = loads["during"]["p99_ms"] * 2 / (loads["before"]["p99_ms"] + loads["after"]["p99_ms"])
    print(f"p99 during the backup is {ratio:.2f} times the mean of before and after; the bar is {BAR}", flush=True)
    ends = [int(line.split()[3]) for line in (folder / "manifest").read_text().splitlines() if line.startswith("partition ")]
    if any(end < least for end, least in zip(ends, filled, strict=True)):
        sys.exit(f"the backup ends at {ends}, before {filled}")
    return ends


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh backup", description=__doc__)
    parser.add_argument("--gib", type=float, default=10, help="in the topic")
    parser.add_argument("--rate", type=int, default=50, help="MB/s of the backup")
    parser.add_argument("--load-mb", type=float, default=5, help="MB/s of the load")
    words = parser.parse_args()
    if min(words.gib, words.rate, words.load_mb) <= 0:
        parser.error("all numbers are above 0")
    with tempfile.TemporaryDirectory(prefix="kronika-bench-") as top:
        folder = Path(top, "backup")
        with tempfile.TemporaryDirectory(dir=top) as home, systems.Kronika(Path(home)) as source:
            ends = back_up(source, folder, words)
            wanted = facts(source, ends) | {"ends": ends}
        with systems.Kronika(Path(top)) as target:
            timed(target, "restore", folder)
            found = facts(target, ends) | {"ends": offsets(target, backups.LATEST)}
    if different := [f"{name}: {found[name]}, not {value}" for name, value in wanted.items() if found[name] != value]:
        sys.exit("\n".join(different))
    print(f"equal: {', '.join(wanted)}")


if __name__ == "__main__":
    main()
