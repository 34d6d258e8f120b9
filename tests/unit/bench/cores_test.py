"""What `bench/run.sh cores` makes of its clients' figures and the kernel's counters."""

import sys
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "support"), str(ROOT / "bench" / "compare")]
import cores  # noqa: E402
import results  # noqa: E402
from cores_measure import Clocks, Row, figures, warnings  # noqa: E402

ROW = Row("groups", 96, groups=3)
CLIENT = {"seconds": 10, "bytes": 250e6, "consumed_bytes": 750e6, "requests": 100, "batches": 1000, "client_errors": 0, "load_cpu_s": 2}


def measured(machine: float = 5, stolen: float = 0, third_thread: str = "worker", **second_client: float) -> dict:
    """Two clients write 50 MB/s for 10 s, on two real cores."""
    before = Clocks(100, 7, {1: {1: ("kronika", 7)}}, 0, 0)
    after = Clocks(110, 8, {1: {1: ("kronika", 7.5), 2: ("worker", 0.3), 3: (third_thread, 0.2)}}, machine, stolen)
    with mock.patch("os.cpu_count", return_value=2):
        return figures(ROW, [CLIENT, CLIENT | second_client], before, after, slowdown=20)


class CoresTest(unittest.TestCase):
    def test_the_broker_counts_in_slow_cores_and_the_clients_in_real_ones(self) -> None:
        found = measured()
        expected = {"mb_per_s": 50, "consumed_mb_per_s": 50, "cores_used": 2, "busiest_thread_cores": 1, "cpu_s_per_gb": 2,
                    "client_cores": 0.4}
        for name, value in expected.items():
            self.assertAlmostEqual(value, found[name], msg=name)
        self.assertEqual([["main", "1", "1.00", "1.00", "1.00"], ["worker", "2", "1.00", "0.60", "1.00"]],
                         [line.split() for line in cores.thread_lines(found)[1:]])
        self.assertEqual([], warnings(found))

    def test_each_doubt_about_the_rate_is_a_warning(self) -> None:
        for text, found in (("machine was full", measured(machine=19)), ("a client used a whole core", measured(load_cpu_s=9.5)),
                            ("other work", measured(machine=8)), ("other work", measured(stolen=1)),
                            ("still compiling", measured(third_thread="C2 CompilerThre")),
                            ("fell behind", measured(consumed_bytes=0)), ("errors", measured(client_errors=1))):
            self.assertIn(text, " ".join(warnings(found)))

    def test_the_summary_has_a_ratio_only_where_both_systems_ran(self) -> None:
        kronika = {"groups": measured(bytes=750e6), "96": measured()}
        lines = cores.summary([ROW, Row("96", 96)], {"kafka": {"groups": measured()}, "kronika": kronika})
        self.assertRegex(lines[2], r"^groups +2\.00× +50\.0 +100 ")
        self.assertRegex(lines[3], r"^96 +- +- +50\.0 ")


if __name__ == "__main__":
    results.main()
