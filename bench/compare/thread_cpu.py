"""How the CPU time of brokers is spread over their threads, from two readings of the kernel's counters.

The first thread of a process is called "main"; in Kronika it runs the main event loop. Threads whose names differ only in a final
number form one pool.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

import processes

# For each process id, the name and the CPU seconds of each thread id.
Reading = Mapping[int, Mapping[int, tuple[str, float]]]


@dataclass(frozen=True)
class Thread:
    pid: int
    name: str
    seconds: float


@dataclass(frozen=True)
class Pool:
    """`threads` counts those that used any CPU time, and `busiest` is the most seconds that one of them used."""

    name: str
    threads: int
    seconds: float
    busiest: float


def read(pids: Iterable[int]) -> Reading:
    return {pid: processes.cpu_seconds_by_task(pid) for pid in pids}


def between(before: Reading, after: Reading) -> list[Thread]:
    """The threads that ran between two readings, busiest first. Threads that have ended are missing."""
    threads = [Thread(pid, "main" if task == pid else name, seconds - before[pid].get(task, ("", 0))[1])
               for pid, tasks in after.items() for task, (name, seconds) in tasks.items()]
    return sorted((thread for thread in threads if thread.seconds > 0), key=lambda thread: -thread.seconds)


def pools(threads: Iterable[Thread]) -> list[Pool]:
    """Busiest first."""
    members = defaultdict(list)
    for thread in threads:
        members[processes.pool_name(thread.name)].append(thread.seconds)
    found = [Pool(name, len(seconds), sum(seconds), max(seconds)) for name, seconds in members.items()]
    return sorted(found, key=lambda pool: -pool.seconds)


def per_gigabyte(before: Reading, after: Reading, gigabytes: float) -> dict[str, object]:
    """The figures of a row, in CPU seconds per GB produced."""
    threads = between(before, after)
    if not threads:
        return {}
    return {"busiest_thread": threads[0].name, "thread_s_per_gb": threads[0].seconds / gigabytes,
            "cpu_s_per_gb_by_thread": {pool.name: pool.seconds / gigabytes for pool in pools(threads)},
            "cpu_s_per_gb_by_broker": [{pool.name: pool.seconds / gigabytes for pool in pools(each for each in threads if each.pid == pid)}
                                       for pid in after]}
