"""No private name of a file collides with a name of another file of its unit, or of the headers that they include.

The compiler reads many files as one unit (deploy/cmake/units.cmake), so their unnamed namespaces are one. Functions may share a name
if their parameters differ in a class of ours. If they differ only in numbers, strings and the like, a call could reach the other
file's function without any warning. An alias may be repeated as it is.
"""

import re
from collections import defaultdict
from pathlib import PurePosixPath

from compilations import headers_reached
from tree import blank

TYPE = re.compile(r"(?:struct|class|enum(?: class)?|concept) (\w+)\b(?!::|<)")
USING = re.compile(r"using [\w:]+::(\w+);")
ALIAS = re.compile(r"using (\w+) =(.*)")
FUNCTION_OR_CONSTANT = re.compile(r"(?<![\w:~])(\w+)(?:\[\w*\])?(\(| =|\{|;)")
PARAMETERS = re.compile(r"\((.*?)(?:\) (?:const )?\{|\);)", re.DOTALL)
ANGLES = re.compile(r"<[^<>]*>")
PROGRAM = re.compile(r'^(int main|extern "C" int LLVMFuzzer\w+)\(', re.MULTILINE)  # such a file is a unit of its own
TARGET = re.compile(r"\bkronika_(?:library|test|sources|fuzz)\(([\w-]+)(?: UNIT (\w+))?([^)]*)\)")
ANY, BORROWED = "any", "borrowed"


def declared(lines):
    """(name, what tells it from others of its name) of the declaration that `lines` begin with, if any: for a function the classes
    among its parameters, for an alias its meaning, BORROWED for a name of another namespace, else ANY."""
    line = lines[0]
    if found := USING.match(line):
        return found[1], BORROWED
    if found := ALIAS.match(line):
        return found[1], f"={found[2]}"
    while ANGLES.search(line):
        line = ANGLES.sub("", line)
    if found := TYPE.match(line):
        return found[1], ANY
    found = FUNCTION_OR_CONSTANT.search(line)
    if not found or found[1].isupper() or not re.match(r"(?!using|static_assert|namespace)[a-zA-Z\[]", line):
        return None
    text = "\n".join(lines)
    parameters = found[2] == "(" and PARAMETERS.match(text, max(0, text.find(found[1] + "(")) + len(found[1]))
    return found[1], tuple(re.findall(r"\b[A-Z]\w+", parameters[1])) if parameters else ANY


def declarations(text):
    """(line number, namespace, whether it is private, name, classes) of what a formatted file declares outside classes."""
    code, namespace, private = blank(text).splitlines(), "", False
    for index, line in enumerate(text.splitlines()):
        if line in ("namespace {", "}  // namespace"):
            private = line == "namespace {"
        elif not private and (named := re.fullmatch(r"namespace ([\w:]+) \{", line)):
            namespace = named[1]
        elif found := declared(code[index:index + 8]):
            yield index + 1, namespace, private, *found


def collide(first, second):
    if BORROWED in (first, second):
        return ANY in (first, second)
    if isinstance(first, tuple) and isinstance(second, tuple):
        return first == second
    return first != second or first == ANY


def targets(tree):
    """The source files of each unit; those that no list names, by folder."""
    sources = {file for file in tree.files((".cc",)) if not PROGRAM.search(tree.text(file))}
    units = defaultdict(list)
    for name in tree.files(("CMakeLists.txt", ".cmake")):
        for target, unit, call in TARGET.findall(tree.text(name)):
            files = [file for word in call.split() if (file := str(PurePosixPath(name).parent / word)) in sources]
            units[target, unit] += files
            units[target, "planted"] += [file for file in files if '#include "base/planted.h"' in tree.text(file)]
            if "SANITIZED" in call:
                units["sanitized_test", ""] += files
    listed = list(units.values())
    folders = defaultdict(list)
    for file in sorted(sources.difference(*listed)):
        folders[file.rpartition("/")[0]].append(file)
    return listed + list(folders.values())


def check(tree):
    public = {header: list(declarations(tree.text(header))) for header in tree.files((".h",))}
    reached = headers_reached(tree.root)
    for files in targets(tree):
        known = defaultdict(list)  # name -> [(file, namespace, classes)]
        for header in sorted(set().union(*map(reached, files))):
            for _, namespace, _, name, classes in public.get(header, ()):
                known[name].append((header, namespace, classes))
        for file in files:
            for number, namespace, private, name, classes in declarations(tree.text(file)):
                if not private:
                    continue
                for other, theirs, their_classes in known[name]:
                    if other != file and theirs == namespace and collide(classes, their_classes):
                        yield f"{file}:{number}: {other} has a `{name}`, too, and the compiler reads both files in one unit"
                        break
                known[name].append((file, namespace, classes))
