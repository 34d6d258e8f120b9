"""Prints the figures of a row of `bench/run.sh everyday` or `cores`, and appends them to a file of JSON lines."""

import argparse
import json
import time
from collections.abc import Sequence

from everyday_measure import Figures

# What a row prints, line by line: the text of each figure that it has. The JSON has more.
Layout = Sequence[dict[str, str]]
SHARE_SHOWN_MIN = 0.01  # smaller parts of a total are only in the JSON


def shown(value: float | str | dict[str, float]) -> str:
    if isinstance(value, str):
        return value
    if isinstance(value, dict):
        return ", ".join(f"{name} {shown(part)}" for name, part in value.items() if part >= SHARE_SHOWN_MIN * sum(value.values()))
    if isinstance(value, bool):
        return "yes" if value else "NO"
    return f"{value:.0f}" if value >= 100 else f"{value:.3g}"


def describe(found: Figures, layout: Layout) -> str:
    for outcome in ("skipped", "failed"):
        if outcome in found:
            return f"{outcome}: {found[outcome]}"
    lines = [", ".join(text.format(shown(found[name])) for name, text in line.items() if name in found) for line in layout]
    text = "; ".join(lines[:2]) if found.get("warm_up") else "\n    ".join(filter(None, lines))
    return text if found.get("keeps_up", True) else f"DOES NOT KEEP UP: {text}"


def publish(layout: Layout, words: argparse.Namespace, system: str, name: str, found: Figures) -> None:
    print(f"{system} {name}: {describe(found, layout)}", flush=True)
    if words.json:
        with words.json.open("a") as file:
            print(json.dumps({"system": system, "row": name, "scale": words.scale, "time": round(time.time())} | found), file=file)
