"""The fenced blocks of the manual's pages, so that tests run what readers are told to type."""

import re
from typing import NamedTuple

from process import ROOT

DOCS = ROOT / "docs"
HEADING_OR_BLOCK = re.compile(r"^#+ (?P<heading>[^\n]+)$|^ *```(?P<language>\w*)\n(?P<text>.*?)^ *```$", re.MULTILINE | re.DOTALL)


class Block(NamedTuple):
    heading: str  # the last one above it
    language: str
    text: str


def blocks(page):
    found, heading = [], ""
    for part in HEADING_OR_BLOCK.finditer((DOCS / page).read_text()):
        if part["heading"]:
            heading = part["heading"]
        else:
            found.append(Block(heading, part["language"], part["text"]))
    return found


def under(page, heading):
    """The texts of the blocks under a heading."""
    found = [block.text for block in blocks(page) if block.heading == heading]
    assert found, f"docs/{page} has no block under '{heading}'"
    return found


def headings(page):
    """The headings that have a shell block, in the page's order."""
    return list(dict.fromkeys(block.heading for block in blocks(page) if block.language == "sh"))
