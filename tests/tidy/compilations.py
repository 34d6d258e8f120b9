"""How build/dev compiles each file, for the checks that give clang one file at a time."""

import json
import os
import re
import shlex
from pathlib import Path

INCLUDED = re.compile(r'^#include "(.+)"$', re.MULTILINE)


def compilations_of(tree):
    return tree.root / "build" / "dev" / "compile_commands.json"


def flags_of(command):
    """What stands behind the compiler's name, without what is compiled and where to, and without what only g++ takes."""
    words = shlex.split(command)
    begin = next(i for i, word in enumerate(words) if word.endswith("++")) + 1
    out, rest = [], iter(words[begin:])
    for word in rest:
        if word in ("-o", "-c", "-include"):  # the last one is g++'s precompiled header
            next(rest)
        elif not word.startswith("--param"):
            out.append(word)
    return shlex.join(out)


def flags_by_file(tree):
    """{name: flags}. A file that is compiled in a unit (deploy/cmake/units.cmake) has that unit's; the first counts, if it is in two."""
    units = (compilations_of(tree).parent / "units").resolve()
    found = {}
    for entry in json.loads(compilations_of(tree).read_text()):
        path = Path(entry["file"])
        for name in INCLUDED.findall(path.read_text()) if path.parent.resolve() == units else [os.path.relpath(path, tree.root)]:
            found.setdefault(name, flags_of(entry["command"]))
    return found
