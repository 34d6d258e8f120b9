"""Links between documents resolve, so do the pages that code and alerts cite, and the index lists every page of the manual."""

import posixpath
import re
from collections import Counter

INDEX = "docs/README.md"
MANUAL = ("docs/start/", "docs/develop/", "docs/operate/", "docs/secure/", "docs/reference/")

FENCED = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
CODE_SPAN = re.compile(r"`[^`\n]*`")
HEADING = re.compile(r"^#+ (.+)$", re.MULTILINE)
HTML_ANCHOR = re.compile(r'<a (?:id|name)="([^"]+)"')
LINK = re.compile(r"\]\((?![a-z]+:)([^)\s]+)\)")
PRINTED = re.compile(r"(?:(?<![\w/])|(?<=doc/kronika/))docs/[\w/-]+\.md(?:#[\w-]+)?")
BARE = re.compile(r"(?<![\w/.-])[a-z][a-z-]*\.md\b")


def prose(text):
    """Removes code blocks, and preserves line numbers."""
    return FENCED.sub(lambda block: "\n" * block.group().count("\n"), text)


def anchors(text):
    """The anchors of a page, as GitHub derives them."""
    text = prose(text)
    headings = Counter(re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in HEADING.findall(text))
    repeated = (f"{anchor}-{number}" for anchor, count in headings.items() for number in range(1, count))
    return {*headings, *repeated, *HTML_ANCHOR.findall(text)}


def links(tree, name):
    """Yields (line number, path from the root, anchor) for each link of a page, or each mention of a page in another file."""
    is_page = name.endswith(".md")
    text = CODE_SPAN.sub("", prose(tree.text(name))) if is_page else tree.text(name)
    if not is_page and "docs/" not in text:
        return
    for number, line in enumerate(text.splitlines(), 1):
        for link in (LINK if is_page else PRINTED).findall(line):
            path, _, anchor = link.partition("#")
            if is_page:
                path = posixpath.normpath(posixpath.join(posixpath.dirname(name), path)) if path else name
            yield number, path, anchor


def bare_names(tree, name):
    """A message that cites a page without its directory cannot be checked."""
    text = tree.text(name)
    for match in BARE.finditer(text) if ".md" in text else ():
        number = text.count("\n", 0, match.start()) + 1
        yield f"{name}:{number}: cite {match.group()} by its path, which begins with docs/"


def check(tree):
    pages = {name: anchors(tree.text(name)) for name in tree.files((".md",))}
    for name in tree.names:
        if name.startswith("tests/") and name not in pages:
            continue
        if name not in pages:
            yield from bare_names(tree, name)
        for number, path, anchor in links(tree, name):
            if not (tree.root / path).exists():
                yield f"{name}:{number}: broken link: {path} does not exist"
            elif anchor and path in pages and anchor not in pages[path]:
                yield f"{name}:{number}: broken link: {path} has no anchor #{anchor}"
    indexed = {path for _, path, _ in links(tree, INDEX)} if INDEX in pages else set()
    for name in pages:
        if name.startswith(MANUAL) and name not in indexed:
            yield f"{name}:1: readers cannot find this page; add it to {INDEX}"
