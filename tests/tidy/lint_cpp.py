"""clang-tidy over C++, tests included. The long form adds its static analyzer, which takes several times as long as all other checks.

Most of the time goes into headers, so files that the build compiles as one unit are read together here, too.
"""

import os
import re
import shlex
import tempfile

import older_files
from compilations import compilations_of, flags_by_file, headers_reached, units
from linter import Linter, LintError, run
from tree import CODE

ERROR = re.compile(r"^(?P<file>[^\s:]+):(?P<line>\d+):\d+: (?:fatal )?error: (?P<text>.*)$", re.MULTILINE)
# The analyzer follows paths through included source files only if the main file's name contains this.
UNIT_PREFIX = "UnifiedSource"
# In its deep mode it spends seconds on each test case, inside GoogleTest's assertions.
SHALLOW = ("-Xclang", "-analyzer-config", "-Xclang", "mode=shallow")
# No NOLINT can excuse an include on the command line.
# The analyzer mistakes the storage of a std::move_only_function for a leak; the ASan layers find real leaks.
NOT_IN_LONG_FORM = "-bugprone-suspicious-include,-clang-analyzer-cplusplus.NewDeleteLeaks"


class Cpp(Linter):
    name = "lint_cpp"
    suffixes = CODE
    programs = ("clang-tidy-22",)
    # For files outside the build. Without the macro, tests/unit/proto/unhandled_api.cc fails to compile on purpose.
    options = ("--quiet", "--extra-arg=-Igenerated", "--extra-arg=-DHANDLE_ALL=1")
    settings = (".clang-tidy",)
    reads_older_files = True
    is_slow = True

    def missing(self, tree):
        return super().missing(tree) if compilations_of(tree).exists() else "build/dev is not configured"

    def batches(self, tree, names):
        """A source file joins its unit. A header joins one unit that includes it, if possible one that is read anyway."""
        left, known = set(names), set(tree.names)
        flags = flags_by_file(tree)
        groups = [ours for unit, _ in units(tree) if (ours := [name for name in unit if name in known])]
        groups += [[name] for name in names if name.endswith(".cc") and name not in flags]
        groups.sort(key=left.isdisjoint)
        reached = headers_reached(tree.root)
        self.flags, batches = {}, []
        for group in groups + [[name] for name in names]:
            sources = [name for name in group if name in left]
            if batch := sources + sorted(left & set().union(*map(reached, group))):
                # A file that build/dev does not compile has the flags of its nearest neighbour.
                nearest = group[0] if group[0] in flags else max(flags, key=lambda other: len(os.path.commonpath([group[0], other])))
                self.flags[batch[0]] = shlex.split(flags[nearest])
                batches.append(batch)
                left -= set(batch)
            if not left:
                break
        return batches

    def findings(self, tree, batch):
        build = compilations_of(tree).parent
        older = older_files.read(tree)
        # The analyzer begins no path in a file that the command line includes.
        exempt = [name for name in batch if self.long_form and name in older and name.endswith(".cc")]
        flags = [*self.flags[batch[0]], *(f"--include={tree.root / name}" for name in exempt)]
        flags += SHALLOW if batch[0].startswith("tests/") else ()
        checks = "--checks=" + (NOT_IN_LONG_FORM if self.long_form else "-clang-analyzer-*")
        with tempfile.NamedTemporaryFile("w", prefix=UNIT_PREFIX, suffix=".cc", dir=build) as unit:
            included = [tree.root / name for name in batch if name not in exempt]
            unit.writelines(f'#include "{path}"  // NOLINT(bugprone-suspicious-include)\n' for path in included)
            unit.flush()
            found = run(tree, [*self.programs, *self.options, checks, unit.name, "--", *flags], build, ERROR.finditer)
        if errors := [str(each) for each in found if "[clang-diagnostic-" in each.text]:
            raise LintError("\n".join(errors))
        # The counts of older files come from the short form, and so leave no room for the analyzer's findings.
        return [each for each in found if each.file not in older or "[clang-analyzer-" not in each.text]
