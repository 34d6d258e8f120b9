"""Compares transcripts with the golden files in expected/, which hold the released behaviour of the admin port and its commands.

REWRITE=1 writes the files from KRONIKA_BIN instead. Add cases freely; a changed line is a change for users, and needs a reason.
"""

import difflib
import os
import re
from pathlib import Path

HERE = Path(__file__).resolve().parent
REWRITE = os.environ.get("REWRITE") == "1"
# Pages move, and tests/tidy/links.py checks the links to them.
PAGE = (r"docs/[\w/-]+\.md(#[\w-]+)?|\w+\.md in the manual", "docs/PAGE")


def masked(text, masks):
    """`masks` are pairs of a regular expression and its replacement."""
    for pattern, replacement in (PAGE, *masks):
        text = re.sub(pattern, replacement, text, flags=re.MULTILINE)
    return text


def quoted(text, prefix):
    """Shows the exact bytes: a line that ends with a space gets a `$`, and a missing last newline is noted."""
    lines = [f"{prefix} {line}{'$' * line.endswith(' ')}".rstrip() + "\n" for line in text.splitlines()]
    return "".join(lines) + ("(no newline at the end)\n" if text and not text.endswith("\n") else "")


def compare(name, transcript):
    path = HERE / "expected" / f"{name}.txt"
    if REWRITE:
        path.write_text(transcript)
    difference = "".join(difflib.unified_diff(path.read_text().splitlines(True), transcript.splitlines(True), "expected", "actual"))
    assert not difference, f"\n{difference}\nthe output differs from expected/{path.name}"
