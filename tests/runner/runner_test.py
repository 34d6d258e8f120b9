"""The runner's jobs, order of steps, budgets and summary, with stand-ins for the builds and for ctest."""

import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import budgets
import builds
import ctest
import layers
import main
import report
import tally
from jobs import Job, Outcome


class Jobs(unittest.TestCase):
    def setUp(self):
        self.log = Path(self.enterContext(tempfile.TemporaryDirectory()), "log")

    def test_exit_codes(self):
        self.assertEqual(3, Job(["sh", "-c", "exit 3"], self.log).finish(60).code)
        self.assertEqual(137, Job(["sh", "-c", "kill -9 $$"], self.log).finish(60).code)

    def test_a_stopped_job_is_gone(self):
        job = Job(["sh", "-c", "echo $$; exec sleep 600"], self.log)
        self.assertIsNone(job.finish(60, lambda: not self.log.read_text()).code)
        self.assertFalse(Path("/proc", self.log.read_text().strip()).exists())

    def test_the_cpu_time_of_a_detached_process_counts(self):
        burn = "import time\nwhile time.process_time() < 0.4: pass"
        script = 'pid=$("$0" -c "$1" >/dev/null & echo $!); while kill -0 $pid; do sleep 0.2; done'
        self.assertGreater(Job(["sh", "-c", script, sys.executable, burn], self.log).finish(60).cpu_seconds, 0.39)

    def test_progress_is_printed_once_a_minute(self):
        clock = mock.Mock(return_value=0)
        poll = report.progress("build dev", self.log, clock)
        self.log.write_text("[1/80] Building a\n[2/80] Building b\n")
        with contextlib.redirect_stdout(io.StringIO()) as out:
            for seconds in (59, 60, 61):
                clock.return_value = seconds
                self.assertTrue(poll())
        self.assertEqual("  build dev: 2 of 80 done after 1 min\n", out.getvalue())


class Runs(unittest.TestCase):
    def setUp(self):
        self.steps, self.broken = [], None
        self.sample = Outcome(0, 8, 8)
        self.outcome = Outcome(0, 1, 1)
        self.out = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(mock.patch.object(builds, "Job", self.build))
        self.enterContext(mock.patch.object(builds.Builds, "in_background", self.in_background))
        self.enterContext(mock.patch.object(ctest, "run", self.layer))
        self.enterContext(mock.patch.object(report, "tail", return_value=""))
        self.enterContext(mock.patch.object(budgets, "compile_sample", lambda _: self.sample))

    def build(self, command, _log):
        if command[0] == "ninja":
            self.steps.append(" ".join(command[2:]))
        return mock.Mock(finish=lambda *_: Outcome(int(self.broken in command), 60, 120))

    @contextlib.contextmanager
    def in_background(self, needs):
        self.steps.append(needs)
        yield
        self.steps.append("background stopped")

    def layer(self, layer, *_):
        self.steps.append(layer.name)
        return tally.Tally(passed=1, long_form=2), self.outcome

    def test_only_untimed_tests_run_beside_builds(self):
        self.assertEqual(0, main.main("short", "chaos", "unit"))
        self.assertEqual(["build/release kronika", "build/dev cluster_programs", {"dev": ["cluster_programs", "test_programs"]}, "chaos",
                          "background stopped", "build/dev test_programs", "unit", "chaos_timed"], self.steps)
        self.assertEqual([["-L", "^chaos$", "-LE", "^(long|timed)$"], ["-L", "^timed$", "-LE", "^long$"]],
                         [ctest.selection(layer, "short") for layer in layers.select("short", ["chaos"])])

    def test_a_broken_tree_fails_once_and_its_layers_do_not_run(self):
        self.broken = "build/asan_short"
        self.assertEqual(1, main.main("short", "unit", "asan", "fuzz"))
        self.assertIn("\n1 passed, 1 failed, 0 skipped\n", self.out.getvalue())

    def test_the_budget_follows_the_speed_of_the_machine(self):
        self.outcome = Outcome(0, 600, 1200)
        self.assertEqual(1, main.main("short", "unit"))
        self.assertIn("FAILED unit: used 1200 s of CPU", self.out.getvalue())
        self.sample = Outcome(0, 40, 80)
        self.assertEqual(0, main.main("short", "unit"))

    def test_waiting_costs_no_budget(self):
        self.outcome = Outcome(0, 6000, 10)
        self.assertEqual(0, main.main("short", "unit"))

    def test_the_summary(self):
        main.main("quick", "unit", "script")
        self.assertRegex(self.out.getvalue(), r"\nbuild dev +2\.0 +4\.0\n")
        self.assertTrue(self.out.getvalue().endswith("tests/long.sh runs: 4\n2 passed, 0 failed, 0 skipped\n"))

    def test_failures_are_repeated_before_the_last_line(self):
        failed = tally.Tally()
        failed.fail("a: lost\nand details")
        failed.fail("b: late")
        with mock.patch.object(ctest, "run", return_value=(failed, self.outcome)):
            self.assertEqual(1, main.main("quick", "unit"))
        self.assertRegex(self.out.getvalue(), r"\ntotal .*\nFAILED a: lost\nFAILED b: late\n0 passed, 2 failed, 0 skipped\n$")

    def test_a_layer_names_the_shards_of_its_brokers(self):
        for form, name in (("short", "shards"), ("long", "shards"), ("long", "tsan_workers")):
            (layer,) = layers.select(form, [name])
            with mock.patch.object(ctest.sanitizers, "environment", return_value={}):
                self.assertEqual("4,2,0", ctest.environment_of(layer, form, Path())["KRONIKA_TEST_SHARDS"])

    def test_the_short_form_builds_no_sanitizer_unless_asked(self):
        self.assertEqual({"release", "dev"}, set(layers.needs(layers.select("short", []))))
        self.assertIn("asan_short", layers.needs(layers.select("short", ["fuzz"])))
        self.assertLessEqual({"asan", "fuzz"}, set(layers.needs(layers.select("long", []))))

    def test_the_long_form_includes_the_analyzer(self):
        self.assertEqual(["-L", "^lint$"], ctest.selection(layers.select("long", ["lint"])[0], "long"))


if __name__ == "__main__":
    unittest.main()
