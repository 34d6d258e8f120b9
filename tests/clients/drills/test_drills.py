"""Drills of a second site, drawn from seeds. run.py runs other seeds; docs/internals/testing.md describes the steps and the checks."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from cluster import PEER_IS_KAFKA, Kronika, long_form
from run import run_drills, total_of

SHORT_SEED = 222


@clients.needs(str(clients.NEW_PYTHON))
@unittest.skipIf(PEER_IS_KAFKA, "only Kronika has mirrors")
@unittest.skipIf(Kronika.missing(), Kronika.missing())
class Drills(unittest.TestCase):
    def check(self, found, minimums):
        self.assertEqual({}, {result.seed: result.failures[0] for result in found if result.failures})
        total = total_of(found)
        self.assertEqual({}, {name: total[name] for name, minimum in minimums.items() if total[name] < minimum}, "too little happened")

    def test_a_switch_and_a_failover(self):
        self.check(run_drills([SHORT_SEED], switches=2, jobs=1), {"one-command switches": 1, "failovers": 1, "reversals": 1})

    @long_form
    def test_thirty_seeds(self):
        often = ("one-command switches", "manual switches", "failovers", "reversals", "long outages", "recreated topics",
                 "killed commands", "refusals", "named differences", "kept tails", "writes left behind")
        self.check(run_drills(range(1, 31), switches=4, jobs=4), dict.fromkeys(often, 10) | {"cancelled switches": 5})


if __name__ == "__main__":
    results.main()
