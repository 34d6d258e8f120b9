"""The test layers, in the order in which they run: cheap and telling ones first.

A layer is a ctest label in one build tree. A layer without tests prints nothing. Budgets are seconds on two
cores; a layer is stopped when it has taken five times its budget. See docs/internals/testing.md.
"""

from dataclasses import dataclass


@dataclass(frozen=True)
class Layer:
    name: str
    label: str  # regular expression over ctest labels
    tree: str = "dev"  # preset whose build directory holds the tests
    tests: str = ""  # regular expression over test names; empty: all with the label
    short_budget_seconds: int = 60
    long_budget_seconds: int = 600
    jobs: int = 2  # 1: the tests measure time and run alone; single tests that do have ctest's RUN_SERIAL
    forms: tuple = ("short", "long")
    targets: tuple = ()  # to be built in its tree, beside those that are named like its tests
    cases: str = "*"  # GoogleTest's filter
    program: str = ""  # preset with a sanitizer, whose kronika the tests run in place of the release's
    workers: int = 0  # of each broker whose test says nothing of it; 0: the default
    peers: str = ""  # what brokers speak with each other in place of sockets: "grpc" or "grpc+tls"


# What the short form runs under AddressSanitizer and UBSan: the code that reads bytes from disks and networks.
# The long form runs the unit, script and property layers whole, under ThreadSanitizer too.
SANITIZED_SHORT = r"^(kmsg|proto|journal|raft_core|core|wire|record_batch|frame)"
# These write a journal round and round, which takes minutes there, and read no damaged bytes.
WITHOUT_LAPS = "-*.IsFreedAgainWhateverWasUnapplied:*.SurvivesCrashesOverManyLaps"

QUICK = "^(unit|script|property)$"
REAL_BROKERS = "^(clients|chaos)$"

# The budgets of the short form add up to 20 minutes. Tests with real brokers mostly wait, so more of them run than there are cores.
LAYERS = (
    Layer("tidy", "^tidy$", short_budget_seconds=170),
    Layer("lint", "^lint$", short_budget_seconds=20),
    Layer("unit", "^unit$", short_budget_seconds=60),
    Layer("script", "^script$", short_budget_seconds=10),
    Layer("property", "^property$", short_budget_seconds=20),
    Layer("asan", QUICK, "asan_short", SANITIZED_SHORT, short_budget_seconds=30, forms=("short",), cases=WITHOUT_LAPS),
    Layer("asan", QUICK, "asan", long_budget_seconds=1800, forms=("long",)),
    Layer("tsan", QUICK, "tsan", long_budget_seconds=1800, forms=("long",)),
    Layer("asan_sim", "^sim_sanitized$", "asan", long_budget_seconds=1800, forms=("long",), targets=("kronika-sim",)),
    Layer("sim", "^sim$", short_budget_seconds=140, long_budget_seconds=12000),
    Layer("fuzz", "^fuzz$", "asan_short", short_budget_seconds=50, forms=("short",)),
    Layer("fuzz", "^fuzz$", "fuzz", long_budget_seconds=1800, jobs=1, forms=("long",)),
    Layer("clients", "^clients$", short_budget_seconds=330, jobs=7, forms=("short",)),
    Layer("clients", "^clients$", long_budget_seconds=3600, jobs=4, forms=("long",)),
    Layer("chaos", "^chaos$", short_budget_seconds=350, jobs=7, forms=("short",)),
    Layer("chaos", "^chaos$", long_budget_seconds=7200, jobs=4, forms=("long",)),
    Layer("grpc", "^chaos$", long_budget_seconds=1200, jobs=3, forms=("long",), peers="grpc"),
    Layer("grpc_tls", "^chaos$", long_budget_seconds=1200, jobs=3, forms=("long",), peers="grpc+tls"),
    Layer("asan_brokers", "^clients$", tests="^clients_tls$", short_budget_seconds=20, forms=("short",), program="asan_short"),
    Layer("asan_brokers", REAL_BROKERS, long_budget_seconds=2400, jobs=5, forms=("long",), program="asan"),
    Layer("asan_workers", "^chaos$", long_budget_seconds=1200, jobs=5, forms=("long",), program="asan", workers=4),
    Layer("tsan_brokers", REAL_BROKERS, long_budget_seconds=2400, jobs=5, forms=("long",), program="tsan", workers=1),
    Layer("tsan_workers", REAL_BROKERS, long_budget_seconds=2400, jobs=5, forms=("long",), program="tsan", workers=4),
)
# A layer or build that has taken so many times its budget hangs; less may be a busy machine.
BUDGETS_UNTIL_STOP = 5

# Trees that are built before the first layer, with their targets; none: everything. The second finds most of its files in ccache.
BUILD_TREES = {"release": ("kronika",), "dev": ()}
BUILD_BUDGET_SECONDS = {"dev": 540, "release": 360, "asan_short": 300, "asan": 900, "fuzz": 600, "tsan": 900, "tidy": 3600}
