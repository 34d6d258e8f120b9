"""What comments and documents cite exists: safety rules, decisions, pages of docs/."""

import re

from tree import CODE, blank

SAFETY = "docs/internals/safety.md"
DECISIONS = "docs/decisions/"

RULE = r"[A-Z]-?\d{1,2}\b"
AND = r"(?:,? and|,)\s+(?:(?://|#)\s*)?"  # a list may go on in the comment's next line
RULES = re.compile(rf"(?:(?:SAFETY|[Ss]afety rules?|[Rr]ules?)\s+(?:(?://|#)\s*)?|\()({RULE}(?:{AND}{RULE})*)")
DECISION = re.compile(r"\b[Dd]ecisions? (D?\d+)\b")
PAGE = re.compile(r"(?<![\w/])docs/[\w/.-]+\.md\b")
DESIGN = re.compile(r"\bDESIGN(?=\s*(?:§|part\b|\.md))")
ANY = re.compile("|".join((r"[Rr]ules?\b|SAFETY|\([A-Z]-?\d", DECISION.pattern, PAGE.pattern, DESIGN.pattern)))


def comments(name, text):
    """`text` with spaces for all that is code."""
    if not name.endswith(CODE):
        return text
    return "".join(" " if character == code and character != "\n" else character
                   for character, code in zip(text, blank(text, keep_strings=True), strict=True))


def dead(name, text, rules, names):
    """Yields (position, citation, why) of each that leads nowhere."""
    for found in RULES.finditer(text):
        for rule in re.findall(RULE, found.group(1)):
            if rule not in rules:
                yield found.start(), rule, f"{SAFETY} has no rule of that name"
    for found in DECISION.finditer(text):
        if not any(page.startswith(DECISIONS + found.group(1)) for page in names):
            yield found.start(), found.group(), f"{DECISIONS} has no such page"
    for found in PAGE.finditer(text):
        if found.group() not in names:
            yield found.start(), found.group(), "there is no such page"
    for found in DESIGN.finditer(text):
        yield found.start(), found.group(), "there is no such document"


def check(tree):
    rules = set(re.findall(r"^\| ([A-Z]-?\d+) \|", tree.text(SAFETY), re.MULTILINE)) if SAFETY in tree.names else set()
    for name in tree.files(CODE + (".md", ".py", ".sh")):
        text = tree.text(name)
        if name.startswith("tests/tidy/") or not ANY.search(text):
            continue
        for position, citation, why in dead(name, comments(name, text), rules, tree.names):
            yield f"{name}:{text.count(chr(10), 0, position) + 1}: '{citation}': {why}; say in words what holds"
