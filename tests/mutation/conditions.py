"""Finds the conditions in C++ source text, and rewrites the text so that each can be broken at run time.

A mutant omits one check: an operand of && becomes true, and an operand of || or the only condition of an `if` becomes false.
Negating a condition instead would also break the ordinary path, which almost any test notices.
"""

import re
import sys
from dataclasses import dataclass
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "tidy"))
from sizes import MACRO_LINE
from tree import STRINGS_AND_COMMENTS

START = re.compile(r"\bif \(|\breturn\s")
DECLARATION = re.compile(r"\s[-+|&]?=\s|^\s*(const|auto)\b")
LOGICAL = re.compile(r"(?<=\s)(&&|\|\|)(?=\s)")


@dataclass(frozen=True, order=True)
class Mutant:
    file: str
    line: int
    begin: int
    end: int
    condition: str
    forced: str  # "true" or "false"

    def __str__(self):
        return f"{self.file}:{self.line}: `{self.condition}` is always {self.forced}"


def top_level(code, begin, terminator):
    """The code from `begin` to `terminator`, with all that is in brackets masked."""
    kept, depth = [], 0
    for character in code[begin:]:
        if depth == 0 and character == terminator:
            break
        depth += (character in "([{") - (character in ")]}")
        kept.append("_" if depth else character)
    return "".join(kept)


def find(file, source):
    """Yields the mutants of `if` conditions, and of returned expressions with && or ||."""
    code = STRINGS_AND_COMMENTS.sub(lambda match: (" " if match[0][0] == "/" else "_") * len(match[0]), source)
    code = MACRO_LINE.sub(lambda match: " " * len(match[0]), code)
    for start in START.finditer(code):
        is_if = start[0].startswith("if")
        initializer, semicolon, expression = top_level(code, start.end(), ")" if is_if else ";").rpartition(";")
        position = start.end() + len(initializer + semicolon)
        pieces = [expression] if "?" in expression else LOGICAL.split(expression)
        if DECLARATION.search(expression) or (len(pieces) == 1 and not is_if):
            continue
        for index, piece in enumerate(pieces):
            begin, end = position + len(piece) - len(piece.lstrip()), position + len(piece.rstrip())
            position += len(piece)
            if index % 2 == 0 and "KRONIKA_PLANTED" not in code[begin:end]:
                forced = "true" if "&&" in pieces[max(index - 1, 0):index + 2] else "false"
                yield Mutant(file, source.count("\n", 0, begin) + 1, begin, end, " ".join(source[begin:end].split()), forced)


def instrument(source, mutants):
    """`source` with a switch around each of the {number: mutant}. Line numbers stay."""
    insertions = [(each.begin, f"::kronika::mutation::Switch({number}, {each.forced}, static_cast<bool>(")
                  for number, each in mutants.items()]
    insertions += [(each.end, "))") for each in mutants.values()]
    for position, text in sorted(insertions, reverse=True):
        source = source[:position] + text + source[position:]
    return source
