"""Keeps the private vocabulary of the older code (tell, look, wish, life) out of newer files. It is a part of the check `words`.

The files that had these words before the rule are in a list that never grows (older_files.py). Any other file may only use their names.
"""

import re

import older_files
from tree import CODE, blank

# Not .txt, .json and the like: they hold recorded output and other projects' definitions.
SUFFIXES = CODE + (".py", ".sh", ".js", ".jsx", ".go", ".proto", ".cmake", "CMakeLists.txt", ".md", ".yaml", ".yml")
# Excuses its line, for what cannot be recognised: an override, or the wording of a released message.
MARKER = "older name"

ADVICE = {form: advice for forms, advice in (
    ("tell tells telling teller told untold", "report, log, notify or respond"),
    ("look looks looking looked", "check, poll, inspect or see"),
    ("wish wishes wishing wished", "reassignment, target or request"),
    ("life lives", "run or lifetime"),
) for form in forms.split()}

STEM = re.compile("tell|told|look|wish|life|lives", re.IGNORECASE)
NAME = re.compile(r"\w+")
WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+")
ORDINARY = re.compile(r"(?i:look(s|ed|ing)?( (it|them|this|something))?[ _-]?(ups?|ahead)|life[ _-]?(time|cycle|span)s?"
                      r"|(half|end.of)[ _-]?life)(?![a-z])")
TYPE = re.compile(r"\b(?:class|struct|using|message) (\w+)")
# Before a word that names something: a member, a qualified name, or a key or code in quotes.
REFERENCE = re.compile(r"(\.|->|::|[`\"'])$")


def private_words(name):
    return [word for word in map(str.lower, WORD.findall(name)) if word in ADVICE]


def uses(text):
    """Yields (line number, text before, name, text after) for each name or word that has a private word in it."""
    for number, line in enumerate(text.splitlines(), 1):
        if STEM.search(line) and MARKER not in line:
            for match in NAME.finditer(ORDINARY.sub(lambda term: "0" * len(term.group()), line)):
                if private_words(match.group()):
                    yield number, line[:match.start()], line[match.start():match.end()], line[match.end():]


class OlderNames:
    """The names with a private word that the listed files have."""

    def __init__(self, tree, files):
        self.names, self.types = set(), set()
        for file in files:
            text = tree.text(file)
            self.names.update(name for _, _, name, _ in uses(text))
            if file.endswith((".h", ".proto")):
                self.types.update(TYPE.findall(blank(text)))

    def excuse(self, before, name, after):
        """A compound such as LifeBook is unmistakable. A single word could as well be prose or a new name, so it needs its context."""
        if name not in self.names:
            return False
        if len(WORD.findall(name.removeprefix("k"))) > 1 or name in self.types:
            return True
        reference = REFERENCE.search(before)
        return bool(reference) and (reference.group() not in "\"'" or after.startswith(reference.group()))


def check(tree):
    listed = {older_files.current_name(tree, name) for name in older_files.read(tree, older_files.VOCABULARY)} - {None}
    older = OlderNames(tree, listed)
    for file in tree.files(SUFFIXES):
        if file not in listed:
            for number, before, name, after in uses(tree.text(file)):
                if not older.excuse(before, name, after):
                    yield f"{file}:{number}: '{name}': private vocabulary; use a usual term, such as {ADVICE[private_words(name)[0]]}"
