"""How the benchmarks attribute CPU time to threads, pools and brokers."""

import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "support"), str(ROOT / "bench" / "compare")]
import results  # noqa: E402
import thread_cpu  # noqa: E402
from thread_cpu import Pool  # noqa: E402

# Thread 13 stays idle, 14 ends, and 12 starts between the readings.
BEFORE = {10: {10: ("kronika", 50), 11: ("shard-0", 1), 13: ("log", 7), 14: ("resolver", 1)}, 20: {20: ("kronika", 9)}}
AFTER = {10: {10: ("kronika", 52), 11: ("shard-0", 5), 12: ("shard-1", 3), 13: ("log", 7)}, 20: {20: ("kronika", 10)}}


class ThreadCpuTest(unittest.TestCase):
    def test_pools_count_only_the_time_between_the_readings(self) -> None:
        self.assertEqual([Pool("shard", threads=2, seconds=7, busiest=4), Pool("main", threads=2, seconds=3, busiest=2)],
                         thread_cpu.pools(thread_cpu.between(BEFORE, AFTER)))

    def test_figures_name_the_busiest_thread_and_keep_brokers_apart(self) -> None:
        self.assertEqual({"busiest_thread": "shard-0", "thread_s_per_gb": 2, "cpu_s_per_gb_by_thread": {"shard": 3.5, "main": 1.5},
                          "cpu_s_per_gb_by_broker": [{"shard": 3.5, "main": 1}, {"main": 0.5}]},
                         thread_cpu.per_gigabyte(BEFORE, AFTER, 2))

    def test_idle_brokers_have_no_busiest_thread(self) -> None:
        self.assertEqual({}, thread_cpu.per_gigabyte(AFTER, AFTER, 2))


if __name__ == "__main__":
    results.main()
