"""What the kernel says of the brokers' processes and of the machine: CPU, memory, disk writes, threads, foreign load."""

import os
from collections import defaultdict
from contextlib import suppress
from pathlib import Path

TICK = os.sysconf("SC_CLK_TCK")


def _stat(path):
    """(name, CPU seconds) of a process or thread."""
    text = path.read_text()
    name = text[text.index("(") + 1:text.rindex(")")]
    fields = text[text.rindex(")") + 2:].split()
    return name, (int(fields[11]) + int(fields[12])) / TICK


def cpu_seconds(pids):
    return sum(_stat(Path(f"/proc/{pid}/stat"))[1] for pid in pids)


def cpu_seconds_by_task(pid: int) -> dict[int, tuple[str, float]]:
    """{thread's id: (its name, CPU seconds)}"""
    found = {}
    for task in Path(f"/proc/{pid}/task").iterdir():
        with suppress(OSError):  # it ended
            found[int(task.name)] = _stat(task / "stat")
    return found


def pool_name(thread_name: str) -> str:
    return thread_name.rstrip("0123456789-:/#") or thread_name


def cpu_seconds_by_thread(pids):
    """{thread's name: CPU seconds}; names that differ only in a number at their end are one.

    A thread without a name of its own has its process's; the first thread is "main", which in Kronika is the worker."""
    sums: dict[str, float] = defaultdict(float)
    for pid in pids:
        for task, (name, seconds) in cpu_seconds_by_task(pid).items():
            sums["main" if task == pid else pool_name(name)] += seconds
    return sums


def resident_mib(pids):
    total = 0
    for pid in pids:
        for line in Path(f"/proc/{pid}/status").read_text().splitlines():
            if line.startswith("VmRSS:"):
                total += int(line.split()[1])
    return total / 1024


def _io(pids: list[int], name: str) -> int:
    return sum(int(line.split()[1]) for pid in pids for line in Path(f"/proc/{pid}/io").read_text().splitlines() if line.startswith(name))


def bytes_written(pids: list[int]) -> int:
    """Bytes that these processes caused to be sent to the disk, page cache written back included."""
    return _io(pids, "write_bytes:")


def bytes_read(pids: list[int]) -> int:
    """From the disk, not from the page cache."""
    return _io(pids, "read_bytes:")


def stolen_seconds() -> float:
    """CPU seconds for which this virtual machine has waited for its host."""
    return int(Path("/proc/stat").read_text().split()[8]) / TICK


def machine_busy_seconds():
    """CPU seconds that anything on this machine took since it was started."""
    fields = [int(word) for word in Path("/proc/stat").read_text().splitlines()[0].split()[1:]]
    user, nice, system, _idle, _wait, irq, soft = fields[:7]
    return (user + nice + system + irq + soft) / TICK
