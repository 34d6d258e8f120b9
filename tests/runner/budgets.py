"""CPU budgets of layers, as fractions of what a release build costs on this machine.

With a compiler cache or a built tree the build itself measures nothing. Its cost is therefore always estimated from a sample: one
of its units, compiled without the cache. Two copies run at once, as in the build, since two cores may be the threads of one.
"""

import os

from jobs import Job

COMPILE = "g++ -std=c++23 -O1 -I. -c build/release/units/kmsgc_1.cc -o /dev/null"
SAMPLE = ["sh", "-c", f"{COMPILE} & {COMPILE} && wait $!"]
SAMPLES_IN_RELEASE = 125  # with GCC 16, a pair takes 10 CPU seconds where the release takes 21 CPU minutes
# Loads that run for a fixed time get no cheaper on a fast machine, and use more CPU on one with more cores.
RELEASE_SECONDS_MIN = 1200
CORES_COUNTED = 2
BUDGETS_UNTIL_FAILURE = 2


def compile_sample(log):
    return Job(SAMPLE, log, os.environ | {"CCACHE_DISABLE": "1"}).finish(600)


def release_seconds(sample):
    return max(RELEASE_SECONDS_MIN, sample.cpu_seconds * SAMPLES_IN_RELEASE)


def excess(layer, outcome, sample):
    """Why the layer fails its budget, or None."""
    budget = layer.cpu_budget * release_seconds(sample)
    if min(outcome.cpu_seconds, CORES_COUNTED * outcome.seconds) <= BUDGETS_UNTIL_FAILURE * budget:
        return None
    return (f"{layer.name}: used {outcome.cpu_seconds:.0f} s of CPU, far over its budget of {budget:.0f} s ({layer.cpu_budget:.0%} of a "
            "release build); make its tests cheaper, or move variants to the long form")
