"""Counts the members of C++ classes from their declarations, in code that clang-format has laid out."""

import re
from collections import Counter

from sizes import MACRO_LINE
from tree import blank

# From a class's head to the brace in the same column.
BODY = re.compile(r"^(?=( *)(class|struct) (?:\[\[\w+\]\] )?([\w:]+)[^;{()]*\{ *\n(.*?)^\1\})", re.MULTILINE | re.DOTALL)
OPERATOR = re.compile(r"\boperator(?:\(\)|[^\w\s(]+)")
TEMPLATE_ARGUMENTS = re.compile(r"(?:(?<=\w)|(?<=template ))<(?!<)[^<>;]*>")
NOT_PARAMETERS = re.compile(r"\b(?:alignas|decltype)\(\)|\(\)\(\)")
# An access label, or a declaration up to its semicolon or to the end of its function body.
STATEMENT = re.compile(r"\s*(?:(public|protected|private):|([^;]*?(?:;|\{\}(?= *\n))))")
NO_MEMBER = re.compile(r"(?:template\s+)?(?:using|typedef|friend|static_assert)\b|(?:template\s+)?(?:class|struct|enum|union)\b"
                       r"(?!.*\{\} \w)|.*=\s+(?:delete|default);", re.DOTALL)


def outline(body):
    """`body` without template arguments and without what is inside brackets."""
    kept, depth = [], 0
    for piece in re.split(r"([(){}\[\]])", OPERATOR.sub("operator", body)):
        depth -= piece in (")", "}", "]")
        if depth == 0:
            kept.append(piece)
        depth += piece in ("(", "{", "[")
    text, replaced = NOT_PARAMETERS.sub("", "".join(kept)), True
    while replaced:
        text, replaced = TEMPLATE_ARGUMENTS.subn("", text)
    return text


def members(source):
    """Yields each class's name with its numbers of "functions", "public functions" and "data members"."""
    for _, keyword, name, body in BODY.findall(MACRO_LINE.sub("", blank(source))):
        counts, public = Counter(), keyword == "struct"
        for label, statement in STATEMENT.findall(outline(body)):
            if label:
                public = label == "public"
            elif NO_MEMBER.match(statement):
                continue
            elif "(" in statement.partition("=")[0]:
                counts.update({"functions": 1, "public functions": int(public)})
            elif not statement.startswith("static"):
                counts["data members"] += 1 + statement.count(",")
        yield name, counts
