"""The product has few planted bugs, none in a header, and the simulator has to find each of them (decision 0003)."""

from planted import NAME
from tree import CODE, blank

TABLE = "tests/sim/planted_bugs.txt"
SWITCHES_MAX = 80
# tests/runner/with_peer_tls/kronika needs this one to run tests that have no credentials over peer TLS.
NOT_HUNTED = {"admin-open-until-caught-up"}


def hunted_bugs(tree):
    lines = tree.text(TABLE).splitlines() if TABLE in tree.names else []
    return {line.split()[1] for line in lines if line.strip() and not line.startswith("#")}


def check(tree):
    switches = [(name, bug) for name in tree.files(CODE) if not name.startswith("tests/") and "KRONIKA_PLANTED" in tree.text(name)
                for bug in NAME.findall(blank(tree.text(name), keep_strings=True))]
    hunted = hunted_bugs(tree)
    if len(switches) > SWITCHES_MAX:
        yield f"the product has {len(switches)} KRONIKA_PLANTED switches, and the limit is {SWITCHES_MAX}: keep one or two for each check"
    for name, bug in sorted(set(switches)):
        if name.endswith(".h"):
            yield f"{name}: the planted bug '{bug}' is in a header, so every file that includes it compiles twice: move it to a .cc file"
        if bug not in hunted | NOT_HUNTED:
            yield f"{name}: no test switches the planted bug '{bug}' on: add it to {TABLE}, or delete the switch"
    for bug in sorted(hunted - {bug for _, bug in switches}):
        yield f"{TABLE}: the product has no planted bug '{bug}'"
