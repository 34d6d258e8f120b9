"""How long a streams group takes to settle after a member's end, in Kronika and in Apache Kafka; bench/run.sh starts this.

The members only send heartbeats: when the coordinator asks for them, and at once to acknowledge their tasks. A run fails if an active
task ever has two owners. Both systems have their default settings. A crash is measured from the end of the member's session.
"owned" is the time until every task has an owner again, and "settled" until all members also have the new epoch.
"""

import argparse
import json
import random
import statistics
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import wire
from cluster import Kafka, Kronika
from process import wait_for
from schemas import APIS
from members import NOT_YET, StreamsMember

GROUP, GROUP_RESOURCE = "application", 32
HEARTBEAT_S, SESSION_S, PATIENCE_S = 5, 45, 600
Kafka.HEAP, Kafka.PROPERTIES = "1g", ()


class Group:
    """Its members are threads, each a process of its own to the coordinator."""

    def __init__(self, port: int, topology: dict[str, Any], tasks: int) -> None:
        self.port, self.topology, self.tasks = port, topology, tasks
        self.lock, self.failure, self.owned_at, self.settled_at = threading.Lock(), "", 0.0, 0.0
        self.threads: dict[str, tuple[threading.Thread, threading.Event]] = {}
        self.owners: dict[tuple[str, int], str] = {}
        self.epochs: dict[str, int] = {}
        self.last_heartbeats: dict[str, float] = {}

    def join(self, name: str) -> None:
        ending = threading.Event()
        thread = threading.Thread(target=self._run, args=(name, ending), daemon=True)
        self.threads[name] = thread, ending
        thread.start()

    def end(self, name: str, leaves: bool) -> float:
        """Returns when the coordinator can know of it."""
        thread, ending = self.threads.pop(name)
        ending.set()
        thread.join()
        with self.lock:
            self.epochs.pop(name, None)
            self.owners = {task: owner for task, owner in self.owners.items() if owner != name}
        if not leaves:
            return self.last_heartbeats[name] + SESSION_S
        with wire.Connection(self.port) as connection:
            began = time.monotonic()
            StreamsMember(connection, GROUP, self.topology, name).leave()
        return began

    def wait_settled(self) -> None:
        """Every task has an owner, and all members have one epoch."""
        def settled() -> bool:
            with self.lock:
                assert not self.failure, self.failure
                return len(self.owners) == self.tasks and len(self.epochs) == len(self.threads) and len(set(self.epochs.values())) == 1
        wait_for(settled, PATIENCE_S, "the group settles")

    def _run(self, name: str, ending: threading.Event) -> None:
        try:
            with wire.Connection(self.port, PATIENCE_S) as connection:
                member, pause_s = StreamsMember(connection, GROUP, self.topology, name), 0.0
                while not ending.wait(pause_s):
                    pause_s = self._beat(name, member)
        except (AssertionError, OSError) as error:
            self.failure = f"{name}: {error}"

    def _beat(self, name: str, member: StreamsMember) -> float:
        before, sent = member.active, time.monotonic()
        told = member.beat()
        if told["error_code"] in NOT_YET:
            return 0.5
        assert told["error_code"] == 0, told
        with self.lock:
            self.last_heartbeats[name] = sent
            for task in before - member.active:
                del self.owners[task]
            for task in member.active - before:
                assert self.owners.setdefault(task, name) == name, f"task {task} has two owners"
            if before != member.active:
                self.owned_at = time.monotonic()
            if before != member.active or self.epochs.get(name) != told["member_epoch"]:
                self.epochs[name], self.settled_at = told["member_epoch"], time.monotonic()
        return 0 if member.has_news() else int(told["heartbeat_interval_ms"]) / 1000


def prepare(cluster: Kronika | Kafka, options: argparse.Namespace) -> tuple[dict[str, Any], int]:
    """Returns the topology and the broker that coordinates the group."""
    inputs = [f"input-{number}" for number in range(options.subtopologies)]
    partitions = options.tasks // options.subtopologies
    with wire.Connection(cluster.port(0), PATIENCE_S) as connection:
        for name in inputs:
            APIS["CreateTopics"].ask(connection, topics=[{"name": name, "num_partitions": partitions, "replication_factor": 1}],
                                     timeout_ms=60_000)
        config = {"name": "streams.num.standby.replicas", "value": str(options.standbys)}
        APIS["IncrementalAlterConfigs"].ask(connection, resources=[{"resource_type": GROUP_RESOURCE, "resource_name": GROUP,
                                                                    "configs": [config]}])

        def coordinator() -> int:
            told = APIS["FindCoordinator"].ask(connection, 3, key=GROUP)
            return told["error_code"] == 0 and int(told["port"])
        port = wait_for(coordinator, PATIENCE_S, "the group has a coordinator")
    subtopologies = [{"subtopology_id": str(number), "source_topics": [name],
                      "state_changelog_topics": [{"name": f"{name}-changelog", "replication_factor": 1}] if options.standbys else []}
                     for number, name in enumerate(inputs)]
    return {"subtopologies": subtopologies}, port - cluster.port(0)


def measure(cluster: Kronika | Kafka, options: argparse.Namespace) -> dict[str, float]:
    topology, coordinator = prepare(cluster, options)
    if isinstance(cluster, Kronika):
        time.sleep(options.quiet)  # the metric of the longest turn has to forget the creation of the topics
    group, chance = Group(cluster.port(coordinator), topology, options.tasks), random.Random(1)
    for number in range(options.members):
        group.join(f"member-{number}")
        time.sleep(HEARTBEAT_S / options.members)
    times: dict[str, list[float]] = {}
    turn_s = 0.0
    for number, kind in enumerate(["leave"] * options.leaves + ["crash"] * options.crashes):
        time.sleep(HEARTBEAT_S)  # all members have heard of the last join
        group.wait_settled()
        time.sleep(HEARTBEAT_S * (1 + chance.random()))  # and are back at the full interval
        known_at = group.end(f"member-{number}", kind == "leave")
        group.wait_settled()
        for figure, at in (("owned", group.owned_at), ("settled", group.settled_at)):
            times.setdefault(f"{kind}_{figure}", []).append(round(at - known_at, 2))
        group.join(f"successor-{number}")
        if isinstance(cluster, Kronika):
            turn_s = max(turn_s, cluster.metric(coordinator, "kronika_worker_turn_max_seconds"))
    for name in list(group.threads):
        group.end(name, leaves=False)
    out: dict[str, float] = {}
    for kind, found in times.items():
        out |= {f"{kind}_median_s": statistics.median(found), f"{kind}_max_s": max(found)}
    return out | ({"longest_turn_ms": round(turn_s * 1000, 1)} if isinstance(cluster, Kronika) else {})


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh streams", description=__doc__)
    parser.add_argument("--systems", nargs="+", choices=["kronika", "kafka"], default=["kronika", "kafka"])
    for name, default, meaning in (("brokers", 3, "of each system"), ("members", 100, "of the group"), ("tasks", 2000, "active ones"),
                                   ("subtopologies", 20, "each reads one topic"), ("standbys", 0, "of each task, with changelogs"),
                                   ("leaves", 5, "members that leave, one after the other"), ("crashes", 1, "members that fall silent"),
                                   ("quiet", 120, "seconds between the creation of the topics and the first member")):
        parser.add_argument(f"--{name}", type=int, default=default, help=f"{meaning} (default: {default})")
    options = parser.parse_args()
    if options.subtopologies < 1 or options.tasks % options.subtopologies or not options.leaves + options.crashes < options.members:
        parser.error("--subtopologies must divide --tasks, and some members must stay")
    if options.members > options.tasks:
        parser.error("every member needs a task")
    for system in options.systems:
        with tempfile.TemporaryDirectory(prefix="kronika-bench-") as folder:
            cluster = (Kronika if system == "kronika" else Kafka)(options.brokers, {}, folder)
            try:
                cluster.start()
                print(json.dumps({"system": system} | measure(cluster, options)), flush=True)
            finally:
                cluster.stop()


if __name__ == "__main__":
    main()
