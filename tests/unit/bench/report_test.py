"""bench/compare's report: medians, ratios, bars that are reached or missed, and load that spoils a comparison."""

import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "support"), str(ROOT / "bench" / "compare")]
import report  # noqa: E402
import results  # noqa: E402
from rows import Bar  # noqa: E402


def figures(mb_per_s, cpu_s_per_gb, other=0.0):
    return {"mb_per_s": mb_per_s, "cpu_s_per_gb": cpu_s_per_gb, "other_load_cores": other, "bytes": 1e9,
            "client_cpu_s_per_gb": 1.0, "budget": {"cpu_s_per_gb_by_thread": {"main": 3.0, "files": 1.0}, "syncs_per_batch": 0.25}}


def rounds(kronika, kafka, other=0.0):
    return [{"kronika": {"saturated": figures(a, 5, other), "states": {"start": 1.0}},
             "kafka": {"saturated": figures(b, 50), "states": {"start": 12.0}}} for a, b in zip(kronika, kafka, strict=True)]


class ReportTest(unittest.TestCase):
    def test_medians_ratio_and_a_reached_bar(self):
        text = report.text(rounds((100, 300, 200), (50, 10, 40)))
        self.assertRegex(text, r"MB/s +40\.0 +200 +5\.00× +bar ≥ 4×: reached")
        self.assertRegex(text, r"CPU s/GB +50\.0 +5\.00 +0\.10× +bar ≤ 0\.125×: reached")
        self.assertRegex(text, r"s +12\.0 +1\.00 +0\.08×")
        self.assertNotIn("budget", text)
        self.assertNotIn("TOO MUCH", text)

    def test_a_missed_bar_brings_the_budget_with_its_largest_item(self):
        text = report.text(rounds((60,), (50,)))
        self.assertIn("bar ≥ 4×: MISSED", text)
        self.assertIn("largest: thread main", text)
        self.assertRegex(text, r"syncs per batch +0\.25")

    def test_a_saturated_disk_reaches_the_bar_too(self):
        for rate, verdict in ((91, "bar ≥ 4×, or 90.0 by the disk's rate: reached"), (89, "bar ≥ 4×: MISSED")):
            found = rounds((rate,), (50,))
            found[0]["kronika"]["states"]["disk"] = 340
            self.assertIn(verdict, report.text(found))

    def test_more_transactions_and_a_shorter_wait_are_better(self):
        def both(value):
            return {"txn-10x16": {"transactions_per_s": value, "other_load_cores": 0},
                    "leave-10": {"leave_ms": value, "leave_error_ms": 1, "heartbeats_per_s": 80, "other_load_cores": 0}}
        text = report.text([{"kafka": both(100), "kronika": both(200)}])
        self.assertRegex(text, r"commits/s +100 +200 +2\.00× +bar ≥ 1×: reached")
        self.assertRegex(text, r"mean ms +100 +200 +2\.00× +bar ≤ 1×: MISSED")

    def test_other_load_spoils_a_comparison(self):
        self.assertIn("0.50 cores beside Kronika: TOO MUCH", report.text(rounds((60,), (50,), 0.5)))

    def test_consumer_groups_stand_beside_loads(self):
        one = {"kronika": {"groups": {"stable_s": 8.0, "commits_per_s": 1500.0, "cpu_s": 4.0, "other_load_cores": 0.1}},
               "kafka": {"groups": {"stable_s": 4.0, "commits_per_s": 500.0, "cpu_s": 32.0, "other_load_cores": 0.1}}}
        text = report.text([one])
        self.assertRegex(text, r"s to stable +4\.00 +8\.00 +2\.00× +bar ≤ 1×: MISSED")
        self.assertRegex(text, r"commits/s +500 +1500 +3\.00× +bar ≥ 1×: reached")
        self.assertRegex(text, r"CPU s +32\.0 +4\.00 +0\.12×")

    def test_a_bar_on_the_own_value_needs_no_peer(self):
        for written, verdict in ((3.3, "reached"), (6.1, "MISSED")):
            text = report.text([{"kronika": {"saturated": figures(60, 5) | {"disk_bytes_per_byte": written}}}])
            self.assertIn(f"bar ≤ 3.4: {verdict}", text)

    def test_stolen_processors_spoil_a_comparison(self):
        kafka = {"saturated": figures(50, 50) | {"stolen": 0.01}, "small": figures(5, 500) | {"stolen": 0.3}}
        self.assertIn("0.30 cores: TOO MUCH to compare small", report.text([{"kafka": kafka}]))

    def test_bars(self):
        self.assertTrue(Bar("x", 2, True).reached(4, 2))
        self.assertFalse(Bar("x", 2, True).reached(3.9, 2))
        self.assertTrue(Bar("x", 1, False).reached(2, 2))
        self.assertFalse(Bar("x", 1, False).reached(2.1, 2))


if __name__ == "__main__":
    results.main()
