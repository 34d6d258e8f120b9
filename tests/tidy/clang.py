"""Each file of the product compiles by itself with clang, without a warning.

The builds read many files as one unit, in which a file may live on what its neighbour includes. This check takes the flags of build/dev
and asks clang for its opinion alone (no code is made). It runs in the long form.
Ninja runs it, so that a second time looks only at what changed since the first.
Most of the time goes into headers. So what many files include of the standard library is read once for all, and a large header of ours
once for all files that include it anyway. So it does not notice a file that omits one of those standard headers.
"""

import functools
import os
import re
import shlex
import shutil
import subprocess
from collections import Counter
from pathlib import Path

from compilations import compilations_of, flags_by_file, headers_reached

PROGRAM = "clang++-22"
FOLDERS = ("base/", "wal/", "raft/", "metadata/", "config/", "broker/", "schema/", "client/", "services/", "cmd/")
TOLD = re.compile(r"^(?P<place>[^\s:]+:\d+):\d+: (?:fatal )?error: (?P<what>.*)$")

STANDARD = re.compile(r"^#include (<[a-z_]+>|<fmt/format.h>)$", re.MULTILINE)
FILES_MIN = 5  # that include a header, or that share flags, for it to be read once for all
# Without them more files have the same flags.
ONLY_FOR_CODE = re.compile(r" ?(?<!\S)-[Og]\d(?!\S)")

RULE = """rule look
  command = cd {folder} && {program} $flags -Wno-unknown-warning-option -Werror $once -fsyntax-only $
    -MD -MT $out -MF $out.d $in && touch $out
  description = clang $in
  depfile = $out.d
  deps = gcc
rule read
  command = cd {folder} && {program} $flags -Wno-unknown-warning-option -Werror $once -fpch-instantiate-templates $
    -x c++-header -MD -MT $out -MF $out.d $in -o $out
  description = clang $in
  depfile = $out.d
  deps = gcc
"""


def skip(tree):
    """Why the check cannot run; None when it can."""
    for program in (PROGRAM, "ninja"):
        if not shutil.which(program):
            return f"there is no {program} here (deploy/setup.sh --tests installs it)"
    return None if compilations_of(tree).exists() else "build/dev is not configured"


def standard_headers(tree):
    """An include directive for each header of the standard library that many files of the product include."""
    files = [name for name in tree.files((".h", ".cc")) if name.startswith(FOLDERS)]
    seen = Counter(header for name in files for header in set(STANDARD.findall(tree.text(name))))
    return "".join(f"#include {header}\n" for header, count in sorted(seen.items()) if count >= FILES_MIN)


def by_shared_header(tree, names):
    """{header: those of `names` that include it, also through others}, each name once; under None those that share none."""
    known, in_tree = set(tree.names), headers_reached(tree.root)
    reached = functools.cache(lambda name: in_tree(name) & known)
    size = functools.cache(lambda header: sum((tree.root / each).stat().st_size for each in {header} | reached(header)))
    groups, left = {}, list(names)
    while True:
        users = Counter(header for name in left for header in reached(name))
        # A large header first: a small one that all include would leave nothing to it.
        gains = [(size(header) ** 2 * count, header) for header, count in users.items() if count >= FILES_MIN]
        if not gains:
            return groups | {None: left}
        header = max(gains)[1]
        groups[header] = [name for name in left if header in reached(name)]
        left = [name for name in left if header not in reached(name)]


def escaped(path):
    return str(path).translate(str.maketrans({"$": "$$", " ": "$ ", ":": "$:"}))


def statement(rule, source, output, flags, precompiled):
    """What has ninja give `source` to clang; `precompiled` may be None."""
    once = f"-include-pch {shlex.quote(str(precompiled))}" if precompiled else ""
    variables = f"  flags = {flags}\n  once = {once}\n".replace("$", "$$")
    return f"build {escaped(output)}: {rule} {escaped(source)} | {escaped(precompiled or '')}\n{variables}"


def build_file(tree, folder):
    """The text of a build.ninja that looks at the files of the product, in `folder`."""
    out = [RULE.format(folder=shlex.quote(str(compilations_of(tree).parent)), program=PROGRAM)]
    compiled = flags_by_file(tree)
    product = [name for name in compiled if name.startswith(FOLDERS) and name in tree.names]
    files = {}  # flags -> names
    for name in product:
        files.setdefault(ONLY_FOR_CODE.sub("", compiled[name]), []).append(name)
    for number, (flags, names) in enumerate(sorted(files.items())):
        standard = folder / f"standard-{number}.pch" if len(names) >= FILES_MIN else None
        if standard:
            out.append(statement("read", folder / "standard.h", standard, flags, None))
        for header, users in by_shared_header(tree, names).items():
            read = standard
            if header:
                including = folder / header.replace("/", "@")
                write_if_new(including, f'#include "{header}"\n')
                read = including.with_suffix(f".{number}.pch")
                out.append(statement("read", including, read, flags, standard))
            out += [statement("look", tree.root / name, folder / f"{name.replace('/', '@')}.seen", flags, read) for name in users]
    return "\n".join(out)


def write_if_new(path, text):
    if not path.exists() or path.read_text() != text:
        path.write_text(text)


def check(tree):
    folder = tree.root / "build" / "clang"
    folder.mkdir(parents=True, exist_ok=True)
    write_if_new(folder / "standard.h", standard_headers(tree))
    write_if_new(folder / "build.ninja", build_file(tree, folder))
    done = subprocess.run(["ninja", "-C", str(folder), "-k", "0", "-j", str(os.cpu_count() or 2)],
                          capture_output=True, text=True, check=False)
    found, compiled = set(), ""
    for line in done.stdout.splitlines():
        if line.startswith("FAILED: "):
            compiled = Path(line.split()[-1]).stem.replace("@", "/")
        told = TOLD.match(line)
        if told:
            place = os.path.normpath(compilations_of(tree).parent / told["place"])
            inside = Path(place).is_relative_to(tree.root)
            found.add(f"{os.path.relpath(place, tree.root) if inside else place}: {told['what']}"
                      + ("" if inside else f" (in {compiled})"))
    yield from sorted(found)
    if done.returncode != 0 and not found:
        yield f"build/clang: ninja ended with exit code {done.returncode}: {(done.stdout + done.stderr)[-2000:]}"
