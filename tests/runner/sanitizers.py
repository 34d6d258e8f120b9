"""Runs the tests with real brokers against a program that was built with a sanitizer.

A broker's standard error is in a folder that its test removes, and many tests kill brokers on purpose. So the sanitizers write to
files of the layer, and each such file is a failure, whatever the tests say.
"""

import re

from jobs import ROOT

SUMMARY = re.compile(r"^SUMMARY: (.+)$|(runtime error: .+)$", re.MULTILINE)


def environment(tree, folder):
    """For tests whose brokers and commands are those of build/`tree`, with reports in `folder`."""
    log = f"log_path={folder}/report"
    return {
        "KRONIKA_BIN": str(ROOT / "build" / tree / "kronika"),
        "KRONIKA_TEST_SANITIZED": "1",
        "ASAN_OPTIONS": f"{log}:quarantine_size_mb=32:handle_abort=1",  # a failed check or assertion is a report, too
        "UBSAN_OPTIONS": f"{log}:print_stacktrace=1",
        "LSAN_OPTIONS": f"suppressions={ROOT}/tests/support/sanitizers/leaks.supp:print_suppressions=0",
        "TSAN_OPTIONS": f"{log}:suppressions={ROOT}/tests/support/sanitizers/threads.supp",
    }


def reports(folder):
    return sorted(folder.glob("report.*"))


def findings(folder):
    """One line for each report."""
    for report in reports(folder):
        summary = SUMMARY.search(report.read_text(errors="replace"))
        yield f"{report}: {summary[1] or summary[2] if summary else 'a sanitizer wrote this'}"
