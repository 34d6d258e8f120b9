"""How build/dev compiles each file, for the checks that give clang one file at a time."""

import functools
import json
import os
import re
import shlex
import subprocess
from pathlib import Path

INCLUDED = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
GCC_ONLY = re.compile(r"--param|-munroll-")
CLANG_ONLY = ("-Wno-deprecated-declarations",)  # see deploy/cmake/compiler.cmake


def compilations_of(tree):
    return tree.root / "build" / "dev" / "compile_commands.json"


@functools.cache
def library_flag(compiler):
    """Makes clang read the C++ library of this g++, and not the distribution's."""
    libgcc = subprocess.check_output([compiler, "-print-libgcc-file-name"], text=True)
    return f"--gcc-install-dir={Path(libgcc).parent}"


def flags_of(command):
    """The flags of a command of g++ for clang: without what is compiled and where to, and without what only g++ takes."""
    words = shlex.split(command)
    begin = next(i for i, word in enumerate(words) if word.endswith("++")) + 1
    out, rest = [library_flag(words[begin - 1])], iter([*words[begin:], *CLANG_ONLY])
    for word in rest:
        if word in ("-o", "-c", "-include"):  # the last one is g++'s precompiled header
            next(rest)
        elif not GCC_ONLY.match(word):
            out.append(word)
    return shlex.join(out)


def units(tree):
    """Yields the names of the files that are compiled together (deploy/cmake/units.cmake), and their flags."""
    folder = (compilations_of(tree).parent / "units").resolve()
    for entry in json.loads(compilations_of(tree).read_text()):
        path = Path(entry["file"])
        names = INCLUDED.findall(path.read_text()) if path.parent.resolve() == folder else [os.path.relpath(path, tree.root)]
        yield names, flags_of(entry["command"])


def flags_by_file(tree):
    """{name: flags}. The first counts, if a file is in two units."""
    found = {}
    for names, flags in units(tree):
        for name in names:
            found.setdefault(name, flags)
    return found


def headers_reached(root):
    """A function that gives the headers that a file includes in quotes, also through others below `root`."""
    @functools.cache
    def included(name):
        return INCLUDED.findall((root / name).read_text(errors="replace")) if (root / name).is_file() else []

    def reached(name):
        found, new = set(), set(included(name))
        while new:
            found |= new
            new = {each for header in new for each in included(header)} - found
        return found

    return reached
