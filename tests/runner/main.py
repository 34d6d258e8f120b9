"""Builds and runs the layers of one form; called by tests/run.sh and tests/long.sh.

    main.py quick|short|long [LAYER...]

Prints every failure and every skip with its reason, the minutes and CPU minutes of each step, and last one line
"N passed, N failed, N skipped". The exit code is 0 only when nothing failed.
"""

import signal
import sys

import budgets
import ctest
import layers
from builds import Builds
from jobs import ROOT
from report import Report, say


class Run:
    def __init__(self, form):
        self.summary = Report()
        self._form = form
        self._results = ROOT / "build" / "results" / form
        self._outcomes = {}  # by layer
        self.builds = Builds(self._results, self.summary)

    def run_layers(self, chosen):
        early = [layer for layer in chosen if layer.beside_builds]
        late = [layer for layer in chosen if not layer.beside_builds]
        if not self.builds.make(layers.needs(early)):
            return
        if early:
            with self.builds.in_background({tree: targets for tree, targets in layers.needs(late).items() if tree != "release"}):
                for layer in early:
                    self._run_layer(layer)
        for layer in late:
            # All that is needed of a tree is built at once, which keeps the cores busy.
            if self.builds.make({tree: layers.needs(late)[tree] for tree in layers.needs([layer])}):
                self._run_layer(layer)

    def check_budgets(self):
        budgeted = [layer for layer in self._outcomes if layer.cpu_budget]
        if not budgeted:
            return
        log = self._results / "sample.log"
        sample = budgets.compile_sample(log)
        self.summary.add_time("CPU budgets", sample)
        if sample.code != 0:
            self.summary.fail(f"CPU budgets: cannot compile the sample, see {log}")
            return
        say(f"CPU budgets: based on a release build of {budgets.release_seconds(sample) / 60:.0f} CPU minutes")
        for layer in budgeted:
            if reason := budgets.excess(layer, self._outcomes[layer], sample):
                self.summary.fail(reason)

    def _run_layer(self, layer):
        log = self._results / layer.name / "ctest.log"
        result, self._outcomes[layer] = ctest.run(layer, self._form, log)
        self.summary.add_layer(layer.name, result, self._outcomes[layer], log)


def main(form="", *names):
    if form not in layers.FORMS:
        say(__doc__.strip())
        return 2
    known = [layer.name for layer in layers.FORMS[form]]
    if unknown := [name for name in names if name not in known]:
        say(f"the {form} form has no layer named {', '.join(unknown)}; there are {', '.join(known)}")
        return 2
    run = Run(form)
    run.run_layers(layers.select(form, names))
    run.check_budgets()
    return run.summary.finish()


if __name__ == "__main__":
    # Ended from outside, it ends what it started, too: SystemExit passes through Job.finish.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main(*sys.argv[1:]))
