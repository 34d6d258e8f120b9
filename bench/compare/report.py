"""Medians, ratios and bars of all rounds as text; pure functions over the figures."""

from statistics import median
from typing import Any

from rows import COORDINATED, GROUPS, LOADS, SCENARIOS, STATES, UNITS, Coordinated, Groups, Load

# perf, this program and the kernel's own work stay below it.
OTHER_LOAD_CORES_MAX = 0.2
STOLEN_CORES_MAX = 0.05


def medians(rounds, system, load, metric):
    """The median over the rounds that have it; None when none does."""
    values = [one[system][load.name][metric] for one in rounds if metric in one.get(system, {}).get(load.name, {})]
    return median(values) if values else None


def state_median(rounds, system, name):
    values = [one[system]["states"][name] for one in rounds if name in one.get(system, {}).get("states", {})]
    return median(values) if values else None


def number(value):
    if value is None:
        return "-"
    return f"{value:.0f}" if abs(value) >= 100 else f"{value:.1f}" if abs(value) >= 10 else f"{value:.2f}"


def ratio(kronika, kafka):
    return f"{kronika / kafka:.2f}×" if kronika is not None and kafka else "-"


def verdict(load: Load | Groups | Coordinated, metric: str, kronika: float | None, kafka: float | None,
            disk: float | None) -> tuple[str, bool]:
    bar = next((bar for bar in load.bars if bar.metric == metric), None)
    if bar is None:
        return "", False
    if bar.or_of_disk and disk and kronika and kronika >= bar.or_of_disk * disk:
        return f"bar {bar}, or {number(bar.or_of_disk * disk)} by the disk's rate: reached", False
    if kronika is None or (kafka is None and not bar.own):
        return f"bar {bar}", False
    reached = bar.reached(kronika, kafka)
    return f"bar {bar}: {'reached' if reached else 'MISSED'}", not reached


def table(rounds):
    """(lines, names of the loads that missed a bar)"""
    lines = [f"{'':<46}{'':<12}{'Kafka':>10}{'Kronika':>10}{'ratio':>9}"]
    missed = []
    for load in LOADS + SCENARIOS + GROUPS + COORDINATED:
        title = load.title
        for metric in load.metrics:
            kafka, kronika = (medians(rounds, system, load, metric) for system in ("kafka", "kronika"))
            if kafka is None and kronika is None:
                continue
            said, bad = verdict(load, metric, kronika, kafka, state_median(rounds, "kronika", "disk"))
            if bad and load.name not in missed:
                missed.append(load.name)
            if title and len(title) > 45:
                lines.append(title)
                title = ""
            lines.append(f"{title:<46}{UNITS[metric]:<12}{number(kafka):>10}{number(kronika):>10}"
                         f"{ratio(kronika, kafka):>9}  {said}".rstrip())
            title = ""
    for name, unit, title in STATES:
        kafka, kronika = (state_median(rounds, system, name) for system in ("kafka", "kronika"))
        if kafka is None and kronika is None:
            continue
        if len(title) > 45:
            lines.append(title)
            title = ""
        lines.append(f"{title:<46}{unit:<12}{number(kafka):>10}{number(kronika):>10}{ratio(kronika, kafka):>9}")
    return lines, missed


# A budget's parts: (name in the figures, what is printed).
PARTS = (
    ("batches", "batches"),
    ("fetches", "fetches"),
    ("cpu_us_per_batch", "CPU us per batch or fetch"),
    ("syncs_per_batch", "syncs per batch"),
    ("frames_per_batch", "frames between brokers per batch"),
    ("syncs_per_gb", "syncs per GB"),
    ("frames_per_gb", "frames per GB"),
    ("copied_received", "bytes copied per byte: received"),
    ("copied_gathered", "bytes copied per byte: gathered for the journal"),
    ("copied_to_segments", "bytes copied per byte: to segments"),
    ("disk_bytes_per_byte", "bytes to the disk per byte"),
)


def budget(rounds, load):
    """Where Kronika's work went in the last round that has the load."""
    figures = next((one["kronika"][load.name] for one in reversed(rounds) if load.name in one.get("kronika", {})), None)
    if figures is None:
        return []
    found = figures["budget"]
    lines = [f"budget of '{load.name}' (Kronika, last round; sums of three brokers, {figures['bytes'] / 1e9:.2f} GB):"]
    threads = found["cpu_s_per_gb_by_thread"]
    total = sum(threads.values()) or 1
    lines += [f"  {f'CPU of thread {name}':<50}{seconds:>8.2f} s/GB {100 * seconds / total:>5.0f} %"
              for name, seconds in threads.items()]
    lines.append(f"  {'CPU of the client':<50}{figures['client_cpu_s_per_gb']:>8.2f} s/GB")
    lines += [f"  {title:<50}{number(found[name]):>8}" for name, title in PARTS if name in found]
    profile = figures.get("profile", [])
    if threads:
        lines.append(f"  largest: thread {next(iter(threads))}" + (f"; profile line: {profile[0]}" if profile else ""))
    return lines + [f"    {line}" for line in profile]


def other_load(rounds):
    """What the rest of the machine did meanwhile, worst row of each system; and what that means."""
    worst = {system: max((figures["other_load_cores"] for one in rounds for name, figures in one.get(system, {}).items()
                          if name != "states"), default=0.0) for system in ("kafka", "kronika") if system in rounds[0]}
    line = "other load at most: " + ", ".join(f"{cores:.2f} cores beside {system.title()}" for system, cores in worst.items())
    return line + (": TOO MUCH to compare" if max(worst.values()) > OTHER_LOAD_CORES_MAX else "")


def stolen(rounds: list[dict[str, Any]]) -> str:
    """What the host of a virtual machine took, and the rows that it spoiled."""
    taken = [(name, figures.get("stolen", 0)) for one in rounds for found in one.values() for name, figures in found.items()]
    spoiled = dict.fromkeys(name for name, cores in taken if cores > STOLEN_CORES_MAX)
    line = f"stolen by the host at most: {max((cores for _, cores in taken), default=0):.2f} cores"
    return line + (f": TOO MUCH to compare {', '.join(spoiled)}" if spoiled else "")


def text(rounds, profiled=None):
    """`profiled`: a round of Kronika alone under perf, for the rows that missed their bars."""
    lines, missed = table(rounds)
    lines += [other_load(rounds), stolen(rounds)]
    alone = not any("kafka" in one for one in rounds)
    for load in LOADS:
        has_profile = any("profile" in one.get("kronika", {}).get(load.name, {}) for one in rounds)
        if load.name in missed or has_profile or alone:
            spent = budget(rounds + ([profiled] if profiled else []), load)
            lines += [""] + spent if spent else []
    return "\n".join(lines)
