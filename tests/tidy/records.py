"""The committed tables that `check.py CHECK --record` writes: one sorted line "name value" for each file of the repository."""

FOLDER = "tests/tidy/recorded"


def command(check):
    return f"`tests/tidy/check.py {check} --record`"


def path_of(tree, check):
    return tree.root / FOLDER / f"{check}.txt"


def read(tree, check):
    path = path_of(tree, check)
    lines = path.read_text().splitlines() if path.exists() else []
    return dict(line.rsplit(" ", 1) for line in lines if " " in line and not line.startswith("#"))


def write(tree, check, table, writer=None):
    """Replaces the table atomically, so that an interrupted run leaves a valid one."""
    path = path_of(tree, check)
    path.parent.mkdir(parents=True, exist_ok=True)
    lines = [f"# Written by {command(writer or check)}. Do not edit.", *(f"{name} {value}" for name, value in sorted(table.items()))]
    path.with_suffix(".new").write_text("\n".join(lines) + "\n")
    path.with_suffix(".new").replace(path)
