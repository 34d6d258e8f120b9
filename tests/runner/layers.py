"""The test layers of each form, in the order in which they run. A layer is a ctest label in one build tree.

See docs/internals/testing.md.
"""

from dataclasses import dataclass


@dataclass(frozen=True)
class Layer:
    name: str
    label: str  # regular expression over ctest labels
    tree: str = "dev"  # preset whose build directory holds the tests
    targets: tuple = ("test_programs",)  # to be built in that tree
    tests: str = ""  # regular expression over test names; empty: all with the label
    minutes_max: int = 15  # after which it is considered hung; a single test may take four fifths of that
    cpu_budget: float = 0  # as a fraction of the release build (budgets.py); 0: none
    jobs: int = 2  # 1: the tests measure time and run alone; single tests that do have ctest's RUN_SERIAL
    beside_builds: bool = False  # runs, without its tests labelled `timed`, while the other layers' programs compile
    cases: str = "*"  # GoogleTest's filter
    program: str = ""  # preset with a sanitizer, whose kronika the tests run in place of the release's
    workers: int = 0  # of each broker whose test says nothing of it; 0: the default
    shards: str = ""  # likewise: counts that are dealt over the brokers in turn, as "4,2,0"; empty: none
    peers: str = ""  # what brokers speak with each other in place of sockets: "grpc" or "grpc+tls"
    only_by_name: bool = False  # left out of a run of the whole form


# These write a journal round and round, which takes minutes without optimisation, and read no damaged bytes.
WITHOUT_LAPS = "-*.IsFreedAgainWhateverWasUnapplied:*.SurvivesCrashesOverManyLaps"

IN_PROCESS = "^(unit|script|property)$"
REAL_BROKERS = "^(clients|chaos)$"
CLUSTER = ("cluster_programs",)
SIMULATOR = ("test_programs", "kronika-sim")
UNEQUAL_SHARDS = "4,2,0"
# Produce and fetch, share groups, transactions through kills, tiering, and peer TLS.
SHARDS_SAMPLE = "^(clients_(records|fetch|share_protocol)|chaos_(exactly_once|tiered_reads|peer_tls))$"
THREADS_SAMPLE = "^(clients_(records|fetch|shared_memory)|chaos_(exactly_once|network_threads|bystander))$"

QUICK = (
    Layer("tidy", "^tidy$", tests="^tidy_(arrows|sizes|citations|private_names)$"),
    Layer("unit", "^unit$", tests="^unit_", jobs=3),
    Layer("script", "^script$"),
    Layer("property", "^property$"),
    Layer("sim", "^sim$", targets=SIMULATOR, tests="^sim_(core|queues|tiering)_seeds$"),
    Layer("clients", "^clients$", targets=CLUSTER, tests="^(clients_topics|librdkafka_test)$"),
)

# Tests with real brokers mostly wait, so more of them run than there are cores. Three layers have no CPU budget: the cost of tidy
# and lint depends on the files that changed, and the fuzzers run for a fixed time. With the build of asan_short, a cold run on two
# cores would take over an hour.
SHORT = (
    Layer("clients", "^clients$", targets=CLUSTER, minutes_max=30, cpu_budget=0.9, jobs=7, beside_builds=True),
    Layer("chaos", "^chaos$", targets=CLUSTER, minutes_max=30, cpu_budget=0.5, jobs=7, beside_builds=True),
    Layer("shards", REAL_BROKERS, targets=CLUSTER, tests=SHARDS_SAMPLE, cpu_budget=0.15, jobs=6, beside_builds=True, shards=UNEQUAL_SHARDS),
    Layer("tidy", "^tidy$", targets=("all",), minutes_max=25),
    Layer("lint", "^lint$", targets=("all",), minutes_max=32),
    Layer("unit", "^unit$", cpu_budget=0.15, jobs=3),
    Layer("script", "^script$", cpu_budget=0.02),
    Layer("property", "^property$", cpu_budget=0.03),
    Layer("sim", "^sim$", targets=SIMULATOR, cpu_budget=0.25),
    Layer("asan", "^sanitized$", "asan_short", ("sanitized_test",), cpu_budget=0.1, cases=WITHOUT_LAPS, only_by_name=True),
    Layer("fuzz", "^fuzz$", "asan_short", ("fuzz_programs",), only_by_name=True),
    Layer("asan_brokers", "^clients$", targets=CLUSTER, tests="^clients_tls$", cpu_budget=0.05, program="asan_short", only_by_name=True),
    Layer("tsan_shards", REAL_BROKERS, targets=CLUSTER, tests=THREADS_SAMPLE, minutes_max=30, jobs=2, program="tsan", workers=4,
          shards=UNEQUAL_SHARDS, only_by_name=True),
    Layer("chaos_timed", "^timed$", targets=CLUSTER, minutes_max=20, cpu_budget=0.25, jobs=7),
)

LONG = (
    Layer("tidy", "^tidy$", targets=("all", "bench_programs"), minutes_max=50),
    Layer("lint", "^lint$", targets=("all",), minutes_max=600),  # with the static analyzer
    Layer("unit", "^unit$", minutes_max=50),
    Layer("script", "^script$"),
    Layer("property", "^property$", minutes_max=50),
    Layer("asan", IN_PROCESS, "asan", minutes_max=150),
    Layer("tsan", IN_PROCESS, "tsan", minutes_max=150),
    Layer("asan_sim", "^sim_sanitized$", "asan", ("kronika-sim",), minutes_max=150),
    Layer("sim", "^sim$", targets=SIMULATOR, minutes_max=1000),
    Layer("fuzz", "^fuzz$", "fuzz", ("fuzz_programs",), minutes_max=150, jobs=1),
    Layer("clients", "^clients$", targets=CLUSTER, minutes_max=300, jobs=4),
    Layer("chaos", "^chaos$", targets=CLUSTER, minutes_max=600, jobs=4),
    Layer("shards", REAL_BROKERS, targets=CLUSTER, minutes_max=900, jobs=3, shards=UNEQUAL_SHARDS),
    Layer("upgrade", "^upgrade$", targets=CLUSTER, minutes_max=120, jobs=1),
    Layer("grpc", "^chaos$", targets=CLUSTER, minutes_max=100, jobs=3, peers="grpc"),
    Layer("grpc_tls", "^chaos$", targets=CLUSTER, minutes_max=100, jobs=3, peers="grpc+tls"),
    Layer("asan_brokers", REAL_BROKERS, targets=CLUSTER, minutes_max=200, jobs=5, program="asan"),
    Layer("asan_workers", "^chaos$", targets=CLUSTER, minutes_max=100, jobs=5, program="asan", workers=4),
    Layer("tsan_brokers", REAL_BROKERS, targets=CLUSTER, minutes_max=200, jobs=5, program="tsan", workers=1),
    Layer("tsan_workers", REAL_BROKERS, targets=CLUSTER, minutes_max=200, jobs=5, program="tsan", workers=4, shards=UNEQUAL_SHARDS),
    Layer("arm64", "^arm64$", targets=CLUSTER, minutes_max=300, jobs=1),
    Layer("debian13", "^debian13$", targets=CLUSTER, minutes_max=150, jobs=1),
)

FORMS = {"quick": QUICK, "short": SHORT, "long": LONG}


def select(form, names):
    """Without names, the form's usual layers. `chaos` includes `chaos_timed`."""
    if not names:
        return [layer for layer in FORMS[form] if not layer.only_by_name]
    return [layer for layer in FORMS[form] if {layer.name, layer.name.removesuffix("_timed")} & set(names)]


def needs(layers):
    """{tree: targets} for these layers. The release comes first, since `dev` takes most of its objects through ccache."""
    trees = {"release": {"kronika"}}
    for layer in layers:
        trees.setdefault(layer.tree, set()).update(layer.targets)
        if layer.program:
            trees.setdefault(layer.program, set()).add("kronika")
    return {tree: sorted(targets) for tree, targets in trees.items()}
