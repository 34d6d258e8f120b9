"""Runs the tests of one layer with ctest."""

import os
from pathlib import Path

import report
import sanitizers
import tally
import transports
from jobs import Job

# What tests/fetch.sh got, for the tests that look for it in their environment.
FETCHED = {"KRONIKA_KAFKA_JAR": Path.home() / ".cache/kronika-kafka/schemas"}


def counts(layer, form):
    """The form whose counts and cases the layer runs: sanitized brokers are too slow for the long one, and another transport
    needs each kind of fault but not its repetitions."""
    return "long" if form == "long" and not layer.program and not layer.peers else "short"


def selection(layer, form):
    arguments = ["-L", layer.label]
    if layer.tests:
        arguments += ["-R", layer.tests]
    if counts(layer, form) == "short":
        arguments += ["-LE", "^(long|timed)$" if layer.beside_builds else "^long$"]
    return arguments


def environment_of(layer, form, folder):
    environment = {name: str(path) for name, path in FETCHED.items() if path.exists()}
    environment |= dict(os.environ, GTEST_OUTPUT=f"xml:{folder}/", GTEST_FILTER=layer.cases, KRONIKA_TEST_FORM=counts(layer, form))
    if layer.name not in ("tidy", "lint"):
        environment.pop("KRONIKA_LINT_BASE", None)  # a broker would warn of it
    if layer.program:
        environment |= sanitizers.environment(layer.program, folder)
    if layer.peers:
        environment |= transports.environment(layer.peers, folder)
    if layer.workers:
        environment["KRONIKA_TEST_WORKERS"] = str(layer.workers)
    if layer.shards:
        environment["KRONIKA_TEST_SHARDS"] = layer.shards
    return environment


def run(layer, form, log):
    """Returns the layer's Tally and Outcome. Its result files go beside `log`."""
    folder = log.parent
    folder.mkdir(parents=True, exist_ok=True)
    junit = folder / "ctest.xml.junit"
    for old in [junit, *folder.glob("*.xml"), *sanitizers.reports(folder)]:
        old.unlink(missing_ok=True)
    seconds_max = 60 * layer.minutes_max
    command = ["ctest", "--test-dir", f"build/{layer.tree}", *selection(layer, form), "-j", str(layer.jobs), "--no-tests=error",
               "--timeout", str(seconds_max * 4 // 5), "--output-on-failure", "--output-junit", str(junit),
               "--test-output-size-passed", "1000000", "--test-output-size-failed", "1000000"]
    outcome = Job(command, log, environment_of(layer, form, folder)).finish(seconds_max, report.progress(layer.name, log))
    result = tally.from_ctest(junit, folder) if junit.exists() else tally.Tally()
    if counts(layer, form) == "short":
        result.set_long_form_apart()
    if outcome.code is None:
        result.fail(f"{layer.name}: stopped after {outcome.seconds:.0f} s")
    elif outcome.code != 0 and result.failed == 0:
        result.fail(f"{layer.name}: ctest ended with exit code {outcome.code}")
    for finding in sanitizers.findings(folder):
        result.fail(finding)
    return result, outcome
