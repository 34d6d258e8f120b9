"""The fenced blocks of the manual's pages, so that tests run what readers are told to type."""

import re
from typing import NamedTuple

from process import ROOT

DOCS = ROOT / "docs"
SECTIONS = ("start", "develop", "operate", "secure", "reference")
HEADING_OR_BLOCK = re.compile(r"^#+ (?P<heading>[^\n]+)$|^ *```(?P<language>\w*)\n(?P<text>.*?)^ *```$", re.MULTILINE | re.DOTALL)


class Block(NamedTuple):
    heading: str  # the last one above it
    language: str
    text: str


def pages(pattern):
    """The pages that match, those of the guide first."""
    found = [page for section in SECTIONS for page in sorted((DOCS / section).glob("*.md")) if page.match(pattern)]
    assert found, f"the manual has no page {pattern}"
    return found


def path(page):
    """Finds a page by its file name, or as reference/NAME.md where the guide has a page of that name too."""
    return pages(page)[0]


def names(pattern):
    """The shortest names by which `path` finds the pages that match."""
    return [page.name if path(page.name) == page else str(page.relative_to(DOCS)) for page in pages(pattern)]


def blocks(page):
    found, heading = [], ""
    for part in HEADING_OR_BLOCK.finditer(path(page).read_text()):
        if part["heading"]:
            heading = part["heading"]
        else:
            found.append(Block(heading, part["language"], part["text"]))
    return found


def under(page, heading):
    """The texts of the blocks under a heading."""
    found = [block.text for block in blocks(page) if block.heading == heading]
    assert found, f"{page} has no block under '{heading}'"
    return found


def needs_two_clusters(block):
    """Such shell blocks run in clients/mirror/test_mirror_manual.py."""
    return "kronika mirror " in block.text


def headings(page):
    """The headings that have a shell block, in the page's order."""
    return list(dict.fromkeys(block.heading for block in blocks(page) if block.language == "sh"))


def chart_values():
    """The examples of the Helm chart's values."""
    return [block for page in ("kubernetes.md", "reference/containers.md") for block in blocks(page) if block.language == "yaml"]
