"""The tables of docs/reference/compatibility.md that tests compare, and write with REWRITE=1. The text around them is written by hand."""

import os
import re

from drivers import ROOT

PAGE = ROOT / "docs/reference/compatibility.md"
REWRITE = os.environ.get("REWRITE") == "1"


def find_table(heading, text):
    found = re.search(rf"(?m)^## {heading}\n(?:(?![|#]).*\n)*((?:\|.*\n)+)", text)
    assert found, f"{PAGE.name} has no table under '{heading}'"
    return found


def read_table(heading):
    """The rows of the first table under a heading, its head among them."""
    head, _, *rows = find_table(heading, PAGE.read_text())[1].splitlines()
    return [[cell.strip() for cell in line[1:-1].split("|")] for line in (head, *rows)]


def write_table(heading, rows):
    text = PAGE.read_text()
    start, end = find_table(heading, text).span(1)
    head, *lines = [f"| {' | '.join(row)} |\n" for row in rows]
    PAGE.write_text(text[:start] + head + "|---" * len(rows[0]) + "|\n" + "".join(lines) + text[end:])


class Grid:
    """Clients against what they were tried with. A client is a row, or with `turned` a column; equal items then share a row."""

    def __init__(self, heading, drivers, items, turned=False):
        self.heading, self.drivers, self.items, self.turned = heading, drivers, ["version", *items], turned

    def read(self):
        """{client: {item: result}}; the version is an item."""
        table = read_table(self.heading)
        if self.turned:
            table = zip(*([item, *results] for items, *results in table for item in items.split(", ")), strict=True)
        head, *rows = table
        return {row[0]: dict(zip(head[1:], row[1:], strict=True)) for row in rows}

    def write(self, found):
        """A client that was not run keeps what the page says."""
        known = self.read() | found
        rows = [[driver.name, *(known.get(driver.name, {}).get(item, "not tried") for item in self.items)] for driver in self.drivers]
        table = [["client", *self.items], *rows]
        if self.turned:
            items = {}
            for item, *results in zip(*table, strict=True):
                items.setdefault(tuple(results), []).append(item)
            table = [[", ".join(equal), *results] for results, equal in items.items()]
        write_table(self.heading, table)

    def differences(self, found):
        """What is wrong with the page, in words. Results are compared only of clients that were run in the page's version."""
        if REWRITE:
            self.write(found)
        page, names = self.read(), [driver.name for driver in self.drivers]
        if list(page) != names or any(set(told) != set(self.items) for told in page.values()):
            return [f"the grid '{self.heading}' has to have the clients {names} and the items {self.items}"]
        out = []
        for driver in self.drivers:
            told, run = page[driver.name], found.get(driver.name, {})
            if driver.pins is not None and told["version"].split(",")[0] not in driver.pins:
                out.append(f"{driver.name}: the page says version {told['version']}, tried are {sorted(driver.pins)}")
            if told["version"] == run.get("version"):
                out += [f"{driver.name}, {item}: the page says '{told[item]}', the run '{run[item]}'"
                        for item in self.items if told[item] != run[item]]
        return out
