"""clang-tidy finds nothing in new lines of C++, tests included.

Its static analyzer takes several times as long as all other checks, and is left to the long form's build of the preset `tidy`.
Most of the rest goes into headers, so files that the build compiles as one unit are read together here, too.
"""

import os
import shlex
import shutil
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

import changes
from clang import TOLD
from compilations import compilations_of, flags_by_file, units
from tree import CODE, blank

PROGRAM = "clang-tidy-19"


def skip(tree):
    if not shutil.which(PROGRAM):
        return f"there is no {PROGRAM} here (deploy/setup.sh --tests installs it)"
    return changes.unknown(tree) if compilations_of(tree).exists() else "build/dev is not configured"


def has_code(tree, name, numbers):
    lines = blank(tree.text(name)).splitlines()
    return any(lines[number - 1].strip() for number in numbers)


def to_read(tree, new):
    """The files with new code, but for headers that one of them includes."""
    names = [name for name, numbers in new.items() if has_code(tree, name, numbers)]
    text = "".join(map(tree.text, names))
    return [name for name in names if f'#include "{name}"' not in text]


def in_units(tree, names):
    """Lists of `names`, each of which can be read as one file."""
    left, groups = set(names), []
    for unit, _ in units(tree):
        if group := [name for name in unit if name in left]:
            groups.append(group)
            left -= set(group)
    return groups + [[name] for name in sorted(left)]


def check(tree):
    build = compilations_of(tree).parent
    flags = flags_by_file(tree)
    new = changes.new_lines(tree, CODE)

    def findings(group):
        name = group[0]
        # A header, or a file of another build tree, has the flags of its nearest neighbour.
        nearest = max(flags, key=lambda other: len(os.path.commonprefix([name, other])))
        with tempfile.NamedTemporaryFile("w", suffix=".cc", dir=build) as unit:
            unit.writelines(f'#include "{tree.root / each}"  // NOLINT(bugprone-suspicious-include)\n' for each in group)
            unit.flush()
            done = subprocess.run([PROGRAM, "--quiet", "--checks=-clang-analyzer-*", unit.name, "--", *shlex.split(flags[nearest])],
                                  cwd=build, capture_output=True, text=True, check=False)
        told = list(filter(None, map(TOLD.match, done.stdout.splitlines())))
        found = [f"{name}: {PROGRAM} ended with {done.returncode}: {done.stderr[-1000:]}"] if done.returncode and not told else []
        for each in told:
            file, number = os.path.relpath(build / each["place"], tree.root).rsplit(":", 1)
            if int(number) in new.get(file, ()) or "[clang-diagnostic-" in each["what"]:
                found.append(f"{file}:{number}: {each['what']}")
        return found

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        yield from sorted(set().union(*pool.map(findings, in_units(tree, to_read(tree, new)))))
