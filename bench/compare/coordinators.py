"""The rows of transactions, of members that leave and of queues: builds bench/coordinators and runs it on one system."""

import json
import math
import subprocess
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from measure import disturbances
from rows import COORDINATOR_WARM_UPS, HEARTBEAT_MS, Coordinated
from systems import ROOT, System

PROGRAM = ROOT / "build" / "release" / "bench" / "bench_coordinators"
Figures = dict[str, float]


def build() -> str | None:
    """Returns why it cannot be built, if it cannot."""
    try:
        done = subprocess.run(["go", "build", "-buildvcs=false", "-o", PROGRAM, "."], cwd=ROOT / "bench" / "coordinators",
                              capture_output=True, text=True, check=False)
    except FileNotFoundError:
        return "Go is not installed"
    return done.stderr if done.returncode else None


def run_queue(system: System, row: Coordinated, scale: float) -> Figures:
    """On a new topic, with a share group of its name."""
    system.command("group", "config", row.name, "share.auto.offset.reset=earliest")
    system.create(row.name, row.partitions, ("kronika.delivery.headers=true",) if row.queue == "delayed" else ())
    words = (PROGRAM, row.queue, "--bootstrap", system.bootstrap, "--topic", row.name, *row.words,
             "--records", math.ceil(row.records * scale), "--duration", f"{row.seconds * scale}s")
    before, after = system.counters(), None
    with subprocess.Popen([str(word) for word in words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        if row.queue == "failover" and program.stdout and program.stdout.readline():
            after = system.counters()
            system.kill_leader(row.name)
        printed = program.communicate()[0]
    if program.returncode != 0:
        raise RuntimeError(f"{system.name}, {row.name}: exit code {program.returncode}")
    found = with_costs(json.loads(printed), before, after or system.counters())
    if not after:
        system.delete(row.name)
    return found


def with_costs(found: Figures, before: dict[str, Any], after: dict[str, Any]) -> Figures:
    return found | {"cpu_s": after["cpu"] - before["cpu"]} | disturbances(before, after, found["client_cpu_s"])


def run_row(system: Any, row: Coordinated, scale: float) -> Figures:
    """On a new topic; an error is told with what the program said."""
    system.create(row.name, row.partitions)
    words = (PROGRAM, row.load, "--bootstrap", system.bootstrap, "--topic", row.name, *row.words)
    sizes = {"transactions": ("--duration", f"{row.seconds * scale}s"),
             "leave": ("--partitions", row.partitions, "--leaves", math.ceil(row.leaves * scale),
                       "--heartbeat", f"{HEARTBEAT_MS[system.tuned]}ms")}[row.load]
    before = system.counters()
    done = subprocess.run([str(word) for word in (*words, *sizes)], capture_output=True, text=True, check=False)
    after = system.counters()
    if done.returncode != 0:
        raise RuntimeError(f"{system.name}, {row.name}: {done.stdout}{done.stderr}")
    return with_costs(json.loads(done.stdout), before, after)


def run_rows(system: Any, rows: Sequence[Coordinated], scale: float) -> Iterator[tuple[Coordinated, Figures]]:
    """Each load's warm-up comes before its rows. Its parts are yielded too: they show whether the system still gets faster."""
    for warm_up, parts in COORDINATOR_WARM_UPS:
        wanted = [row for row in rows if row.load == warm_up.load and (row.queue, system.name) != ("delayed", "kafka")]
        warming = [replace(warm_up, name=f"{warm_up.name}-{part + 1}") for part in range(parts[system.name] if wanted else 0)]
        for row in warming + wanted:
            yield row, (run_queue if row.queue else run_row)(system, row, scale)
