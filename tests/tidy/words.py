"""The language of the repository: no leftovers, nothing that only one machine has, and no private vocabulary in newer files."""

import re

import vocabulary
from tree import TEXT

# These files have to name what they refuse; the last one, to the program `ip`.
EXEMPT = ("tests/tidy/words.py", "tests/tidy/checks_test.py", "tests/support/hosts.py")

REFUSED = (
    (r"\bTODO\b|\bFIXME\b|\bXXX\b|\bHACK\b", "an unfinished thought: finish it, or open an issue"),
    (r"(?<![\w.$}])/(work|root|home|Users)/\w", "a path of one machine"),
    (r"https?://[^\s/\"')]*\b(registry|repo\d?|mirrors?|pypi|deb|archive|packages|crates|proxy)\b",
     "a package host: which one is used is the machine's own configuration"),
    (r"\b(this|previous|earlier|next|last) session\b|\b(?<!user )(?<!user-)(?<!proxy-)agents?\b(?!-base)|\bworktrees?\b",
     "the repository speaks of the project alone"),
)


def check(tree):
    refused = [(re.compile(pattern), reason) for pattern, reason in REFUSED]
    for name in tree.files(TEXT):
        if name in EXEMPT:
            continue
        text = tree.text(name)
        rules = [rule for rule in refused if rule[0].search(text)]
        for number, line in enumerate(text.splitlines() if rules else (), 1):
            for pattern, reason in rules:
                match = pattern.search(line)
                if match:
                    yield f"{name}:{number}: '{match.group()}': {reason}"
    yield from vocabulary.check(tree)
