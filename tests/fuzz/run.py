"""Runs one fuzz target for a while and prints what it did.

    run.py BINARY [--seconds 45] [--slow]

Without --seconds it runs 10 s where KRONIKA_TEST_FORM is short, else 45 s. The short form's targets are not optimised, and need only a
tenth of the rate. With --slow a quarter of it is enough.
A crash is a failure, and so is a rate below 2,000 executions a second.
The last line says executions, executions a second and covered edges.
Exit codes: 0 as wanted, 1 not, 2 usage.
"""

import argparse
import os
import re
import subprocess
import sys
import tempfile
import time

SHORT_FORM = os.environ.get("KRONIKA_TEST_FORM") == "short"


def start(binary, seconds, folder):
    corpus = os.path.join(folder, "corpus")
    os.mkdir(corpus)
    environment = dict(os.environ, KRONIKA_CORPUS=corpus, UBSAN_OPTIONS="halt_on_error=1:print_stacktrace=1")
    # What was freed is kept back for a while, so that its use is found: 256 MiB of it are mostly page faults.
    environment.setdefault("ASAN_OPTIONS", "quarantine_size_mb=16")
    subprocess.run([binary], env=environment, check=True, capture_output=True)
    del environment["KRONIKA_CORPUS"]
    arguments = ["-max_total_time=%d" % seconds, "-max_len=65536", "-rss_limit_mb=1024", "-timeout=5",
                 "-print_final_stats=1", "-artifact_prefix=%s/" % folder, corpus]
    if SHORT_FORM:
        arguments.append("-entropic=0")  # in the first seconds its bookkeeping takes more time than the target
    return subprocess.run([binary, *arguments], env=environment, capture_output=True, text=True, errors="replace")


def last_number(pattern, text):
    found = re.findall(pattern, text)
    return int(found[-1]) if found else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("--seconds", type=int)
    parser.add_argument("--slow", action="store_true")
    options = parser.parse_args()
    rate_min = (200 if SHORT_FORM else 2000) // (4 if options.slow else 1)
    seconds = options.seconds or (10 if SHORT_FORM else 45)
    with tempfile.TemporaryDirectory() as folder:
        began = time.monotonic()
        run = start(os.path.abspath(options.binary), seconds, folder)
        elapsed = max(time.monotonic() - began, 0.001)
    executions = last_number(r"stat::number_of_executed_units:\s+(\d+)", run.stderr)
    executions = executions or last_number(r"^#(\d+)", run.stderr)
    edges = last_number(r"cov: (\d+)", run.stderr)
    rate = int(executions / elapsed)
    crashed = run.returncode != 0
    name = os.path.basename(options.binary)
    if crashed:
        print(run.stderr[-4000:])
    print("%s: %d executions, %d a second, %d covered edges" % (name, executions, rate, edges))
    return 1 if crashed or rate < rate_min else 0


if __name__ == "__main__":
    sys.exit(main())
