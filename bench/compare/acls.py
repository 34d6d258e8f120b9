"""The brokers' CPU for a small batch without rights and with many enforced ACLs; bench/run.sh starts this.

All ACLs are those of the producer's 50 groups, and their names begin like its topic's: those of other users would never be read. A tenth
are address ranges on the prefix that admits it. The listener is plain, so that no cost of TLS hides theirs.
Two clusters run at the same time, one with each setting, because a shared machine's speed changes from run to run by more than the ACLs
cost. Each round swaps their settings once.
"""

import argparse
import dataclasses
import statistics
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "support"))
import measure
import rows
import secured
import systems
from schemas import APIS

BAR_PERCENT = 3
ACLS_PER_REQUEST = 1000
GROUPS = 50
USER_GROUP = 100  # the resource type of a membership
TOPIC = "company.team-5000.orders"
CREATION = ("resource_type", "resource_name", "resource_pattern_type", "principal", "host", "operation", "permission_type")
FILTER = ("resource_type_filter", "resource_name_filter", "pattern_type_filter", "principal_filter", "host_filter", *CREATION[-2:])


def make_acls(count: int) -> list[tuple[int, str, int, str, str, int, int]]:
    """`count` ACLs and the memberships, with the fields of CREATION."""
    topic, write, every = secured.RESOURCES.index("topic"), secured.OPERATIONS.index("write"), secured.OPERATIONS.index("all")
    ranges = ["127.0.0.0/8", *(f"10.{i // 256 % 256}.{i % 256}.0/{24 + i % 8}" for i in range(1, count // 10))]
    rules = [("company.", secured.PREFIXED, host, secured.ALLOW) for host in ranges]
    rules += [(f"company.team-{i}.other", secured.PREFIXED if i % 2 else secured.LITERAL, "*", secured.ALLOW if i % 5 else secured.DENY)
              for i in range(len(rules), count)]
    return [*((USER_GROUP, f"team-{i}", secured.LITERAL, "User:ANONYMOUS", "*", every, secured.ALLOW) for i in range(GROUPS)),
            *((topic, name, pattern, f"Group:team-{i % GROUPS}", host, write, permission)
              for i, (name, pattern, host, permission) in enumerate(rules))]


class Brokers(systems.Kronika):
    cluster_class = secured.Secured

    def __init__(self, folder: Path, acls: int) -> None:
        folder.mkdir()
        super().__init__(folder)
        self.cluster.settings |= dict.fromkeys(secured.SMALL_JOURNAL)  # the defaults
        self.acls = make_acls(acls)

    def switch(self, mode: str) -> None:
        if mode == self.cluster.rights:
            return
        api, asked, keys, told = (("DeleteAcls", "filters", FILTER, "filter_results") if mode == "off" else
                                  ("CreateAcls", "creations", CREATION, "results"))
        self.cluster.set_rights("report")  # in which ACLs can be changed
        with self.cluster.as_root() as root:
            for first in range(0, len(self.acls), ACLS_PER_REQUEST):
                some = [dict(zip(keys, acl, strict=True)) for acl in self.acls[first:first + ACLS_PER_REQUEST]]
                for result in APIS[api].ask(root, **{asked: some})[told]:
                    if result["error_code"] != 0:
                        sys.exit(f"{api}: {result['error_message']}")
        self.cluster.set_rights(mode)


def cost_ratio(without: Brokers, enforcing: Brokers, load: rows.Load) -> float:
    without.switch("off")
    enforcing.switch("enforce")
    with ThreadPoolExecutor(2) as pool:
        runs = list(pool.map(lambda brokers: measure.run_load(brokers, load), (without, enforcing)))
    costs: list[float] = [run["budget"]["cpu_us_per_batch"] for run in runs]
    print("   ".join(f"{mode}: {cost:6.1f} us a batch, {run['mb_per_s']:5.1f} MB/s"
                     for mode, cost, run in zip(("off", "enforce"), costs, runs, strict=True)), flush=True)
    return costs[1] / costs[0]


def added_percent(first: Brokers, second: Brokers, load: rows.Load) -> float:
    return (statistics.geometric_mean([cost_ratio(first, second, load), cost_ratio(second, first, load)]) - 1) * 100


def added_cpu(first: Brokers, second: Brokers, load: rows.Load, rounds: int) -> str:
    print(load.title, flush=True)
    for brokers in (first, second):
        brokers.create(load.name, load.partitions)
        for _ in range(3):  # until the journal's files are used again
            measure.run_load(brokers, load)
    added = [added_percent(first, second, load) for _ in range(rounds)]
    error = statistics.stdev(added) / len(added) ** 0.5
    return f"{statistics.mean(added):+.1f} % of CPU (standard error {error:.1f}, median {statistics.median(added):+.1f})"


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh acls", description=__doc__)
    parser.add_argument("--acls", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=10, help="each has two runs")
    parser.add_argument("--seconds", type=float, default=4, help="of one run")
    words = parser.parse_args()
    if words.acls < 1 or words.rounds < 2 or words.seconds < 3:
        parser.error("give at least 1 ACL, 2 rounds and 3 seconds")
    load = dataclasses.replace(next(load for load in rows.LOADS if load.name == "small"), name=TOPIC, seconds=words.seconds)
    with (tempfile.TemporaryDirectory(prefix="kronika-bench-") as folder,
          Brokers(Path(folder, "first"), words.acls) as first, Brokers(Path(folder, "second"), words.acls) as second):
        print(f"{words.acls:,} ACLs add {added_cpu(first, second, load, words.rounds)}; the bar is {BAR_PERCENT} %")


if __name__ == "__main__":
    main()
