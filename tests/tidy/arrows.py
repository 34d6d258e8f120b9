"""Who may include whom, and which expensive or dangerous headers are confined to which files.

    cmd -> services -> client -> schema -> base
           services -> broker -> metadata -> raft -> raft/core -> base
           raft, broker -> wal -> base          config -> the options structs of every module
"""

import graphlib
import re

from tree import CODE, blank

# What a folder may include besides itself; the longest matching folder decides. "*" is everything.
MAY_INCLUDE = {
    "base": (),
    "proto": ("base",),
    "wal": ("base",),
    "raft/core": ("base",),
    "raft": ("base", "wal", "raft", "proto"),
    "metadata": ("base", "wal", "raft", "proto"),
    "broker": ("base", "wal", "raft", "metadata", "proto"),
    "config": ("base", "wal", "raft", "metadata", "broker"),
    "schema": ("base",),
    "client": ("base", "wal", "metadata", "proto", "schema"),
    "services": ("base", "wal", "metadata", "proto", "broker", "config", "schema", "client"),
    "cmd": ("*",), "bench": ("*",), "tests": ("*",),
}
# The order inside a folder, from the top down: a subfolder includes only those behind it. No folders include each other in a circle.
ORDER = {
    "broker": ("handlers", "console", "node", "admin", "shard", "recovery", "kafka", "mirror", "bucket", "balance", "scrub",
               "replicas", "disks", "membership", "coordinator", "controller", "leadership", "partition", "tiering", "share", "rpc",
               "net", "model", "api"),
    "cmd": ("kronika", "kafka_tools", "daemon", "verify", "cli"),
    "services": ("console", "health", "registry", "mirror", "surveyor", "backup", "host"),
    "metadata": ("identity", "balance", "controller", "store", "configs", "image", "acl"),
}

ARROW_REASON = ("layers point one way, so that a lower one can be understood, tested and simulated without a "
                "higher one; move the type down, or pass an interface or an options struct")

# Standard headers that bring a clock, a thread, chance or a file into code that must stay a pure function.
IMPURE = ("thread", "mutex", "shared_mutex", "condition_variable", "future", "stop_token", "semaphore", "latch",
          "barrier", "chrono", "ctime", "time.h", "random", "fstream", "iostream", "filesystem", "cstdio", "unistd.h",
          "sys/time.h", "base/loop.h", "base/disk/files.h", "base/disk/kv.h")
PURE_FOLDERS = ("raft/core",)
PURE_REASON = ("the Raft core is a pure function of its inputs: no clock, thread, randomness or file, so that a "
               "script or a seed repeats it exactly")

THREADS = ("thread", "mutex", "shared_mutex", "condition_variable", "future", "stop_token", "semaphore", "latch",
           "barrier")
# Threads live behind the wrappers of base, and where a library brings its own.
THREAD_FILES = ("base/", "schema/", "client/", "services/", "cmd/", "bench/", "tests/", "wal/rocks_", "raft/peers/")
THREAD_REASON = "a worker is one thread that runs to completion; other threads live behind the wrappers in base"

# Headers that cost seconds in every file that includes them, and tie it to one library: the list of files.
HEAVY = {
    "gRPC": (r"grpc", ("raft/peers/grpc_streams.cc", "raft/peers/grpc_stream.h", "raft/peers/grpc_stream.cc",
                       "tests/unit/raft_group/strangers_test.cc")),
    "RocksDB": (r"rocksdb/", ("wal/rocks_kv.cc", "wal/rocks_guards.h", "wal/rocks_guards.cc")),
    "spdlog": (r"spdlog/", ("base/runtime/spdlog_log.cc",)),
    "yaml-cpp": (r"yaml-cpp/", ("config/yaml.cc", "cmd/cli/terminal/yaml_text.cc")),
    "Asio and Beast": (r"boost/(asio|beast)", ("base/runtime/asio_loop.cc", "base/net/socket_stream.cc", "base/net/tls_handshake.cc",
                                               "broker/net/acceptor.h", "broker/net/listener.cc",
                                               "broker/admin/http.cc", "client/net/http_response.cc")),
    "CLI11": (r"CLI/", ("cmd/kronika/main.cc", "tests/sim/main.cc", "proto/kmsgc/main.cc")),
    "nlohmann-json": (r"nlohmann/", ("cmd/kronika/topic/input_record.cc", "cmd/kafka_tools/partition_list.cc",
                                     "schema/json_parser.cc")),
    "libcurl": (r"curl/|base/objects/curl_library", ("base/objects/curl_library.h", "base/objects/curl_library.cc",
                                                     "base/objects/http_client.cc")),
    "MIT Kerberos": (r"gssapi/|krb5/|base/crypto/gss_library", ("base/crypto/gss_library.h", "base/crypto/gss_library.cc",
                                                                "base/crypto/kerberos.cc")),
    "ZooKeeper": (r"zookeeper/", ("cmd/kronika/image/zookeeper_session.cc",)),
    "pugixml": (r"pugi", ("base/objects/s3_documents.cc",)),
    "Valijson": (r"valijson/|schema/json/valijson_adapter", ("schema/json/valijson_adapter.h",
                                                                 "schema/json/payload_validator.cc")),
    "liburing": (r"liburing", ("base/disk/uring.h",)),
}
HEAVY_REASON = "its headers cost seconds in every file that includes them; include our wrapper instead"
# Generated protobuf headers are as slow. Source files may include them, and of our headers only these.
PROTOBUF_HEADERS = ("metadata/store/codec_parts.h",)
# rapidcheck: one file in each folder of tests.
RAPIDCHECK = re.compile(r"rapidcheck")

# Text that never appears in our code, by name.
REFUSED_CODE = (
    (r"\bco_(await|return|yield)\b", "coroutines: use a completion handler (decision 0001)"),
    (r"\bthrow\b", "exceptions of our own: return Result<T>"),
    (r"std::\w+_distribution\b", "standard distributions differ between libraries and a seed would not repeat: use Rng"),
    (r"\brandom_device\b", "chance comes from Rng, whose seed can be repeated"),
)
CLOCKS = re.compile(r"\b(steady_clock|system_clock|high_resolution_clock)::now|\bclock_gettime\b|\bgettimeofday\b")
CLOCK_FOLDERS = ("base/", "schema/", "client/", "services/", "cmd/", "bench/", "tests/", "raft/peers/")

# What runs off the main loop: each feature's shard/, the folders that are a shard's but for MAIN_LOOP_FILES, and Produce and Fetch.
OFF_MAIN_LOOP = re.compile(r"broker/(.+/shard|partition|replicas|share|tiering|kafka/records)/")
MAIN_LOOP_FILES = re.compile(r"broker/replicas/(dirs/|start/start_plan|ballast|clock_watch|deletion_guard|discards|peer_clocks|"
                             r"replica_repairs|replica_replacer)")
# All else in broker/ that such a file may include: values, pure functions, and classes of which each loop has its own.
FOR_ANY_LOOP = (
    "api/", "model/", "bucket/owner_lease.h", "coordinator/share/share_payloads.h", "disks/folder_access.h", "disks/routed_files.h",
    "disks/salvage.h", "kafka/api/serve.h", "kafka/api/time_limit.h", "kafka/quota/throttle.h", "kafka/request/lookup.h",
    "kafka/request/early_refusals.h", "kafka/request/record_services.h", "kafka/request/request.h",
    "kafka/rights/access.h", "kafka/rights/needs.h",
    "leadership/brokers_view.h", "leadership/leader_choice.h", "mirror/copy_steps.h", "mirror/first_copy_credit.h", "mirror/report.h",
    "mirror/shard_messages.h", "mirror/source.h", "mirror/streams_topics.h", "recovery/next_image.h", "recovery/survey.h",
    "replicas/start/start_plan.h", "rpc/calls.h", "rpc/peer_calls.h", "scrub/messages.h", "scrub/scrub_counters.h")
# And the classes of the main loop that it has as a Remote<T>.
RECEIVERS = ("coordinator/share/dead_letter_calls.h", "coordinator/share/share_parts.h", "coordinator/transaction/confirmer.h",
             "mirror/broker_mirrors.h", "scrub/scrub_progress.h")

# These calls are on the right loop, so no assertion fails, but they miss the replicas of further shards:
# (pattern, the files in which it is a problem, those of them that are excepted, what to do instead).
MAIN_LOOP_FOLDERS = tuple(f"broker/{folder}/" for folder in ("handlers", "console", "node", "admin", "kafka", "membership", "controller"))
AROUND_MAILBOXES = (
    (r"\bmain_shard\(\)", ("broker/", "services/", "cmd/"),
     ("broker/shard/shards.h", "broker/node/broker.cc", "broker/node/broker_parts.cc", "broker/node/broker_start.cc"),
     "only the broker's start and its coordinators use the main shard directly: ask the shards through Sharded<T>"),
    (r"(?:\bgroups_(?:->|\.)|\benvironment_?\.groups\.|(?<!shard)\.groups\(\)\.)(?:Find\((?!(?:raft::)?kMetadataGroup\))|ForEach\()",
     MAIN_LOOP_FOLDERS, (), "the main loop's GroupManager may lack this group: ask its shard through Sharded<T>"),
)

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*[<"]([^>"]+)[>"]', re.MULTILINE)


def room_of(path):
    """The longest folder of MAY_INCLUDE that holds `path`, or None."""
    folders = [folder for folder in MAY_INCLUDE if path.startswith(folder + "/")]
    return max(folders, key=len) if folders else None


def direction(name, target):
    """Why `name` may not include `target`; None when it may."""
    source, destination = room_of(name), room_of(target)
    if source is None or destination is None or source == destination:
        return None
    allowed = MAY_INCLUDE[source]
    if "*" in allowed or any(destination == other or destination.startswith(other + "/") for other in allowed):
        return None
    return f"{source} may not include {destination}: {ARROW_REASON}"


def order(name, target):
    """Why `name` may not include `target` of the same top folder; None when it may."""
    for parent, folders in ORDER.items():
        inside = [match[1] for path in (name, target) if (match := re.match(f"{parent}/([^/]+)/", path))]
        if len(inside) < 2:
            continue
        for folder in inside:
            if folder not in folders:
                return f"{parent}/{folder} has no place in ORDER of tests/tidy/arrows.py"
        source, destination = inside
        if folders.index(source) > folders.index(destination):
            return f"{parent}/{source} may not include {parent}/{destination}: {ARROW_REASON}"
    return None


def is_off_main_loop(path):
    return OFF_MAIN_LOOP.match(path) and not MAIN_LOOP_FILES.match(path)


def crossing(name, target):
    """Why `name` may not include `target` of the main loop; None when it may."""
    if not is_off_main_loop(name) or not target.startswith("broker/") or is_off_main_loop(target):
        return None
    if target.removeprefix("broker/").startswith(FOR_ANY_LOOP + RECEIVERS):
        return None
    return f"{target} belongs to the main loop: reach it through a Remote<T>, and see RECEIVERS in tests/tidy/arrows.py"


def feature_of(path):
    """The folder of `path`. A feature's two halves count as one, since each sends messages to the other."""
    return re.sub(r"^(broker/.+)/shard$", r"\1", path.rpartition("/")[0])


def circles(included):
    """`included`: {folder: the other folders that it includes}."""
    try:
        graphlib.TopologicalSorter(included).prepare()
    except graphlib.CycleError as circle:
        yield f"folders include each other in a circle, {' <- '.join(circle.args[1])}: {ARROW_REASON}"


def confinement(name, target):
    if name.startswith(PURE_FOLDERS) and target in IMPURE:
        return f"<{target}> in {name}: {PURE_REASON}"
    if target in THREADS and not name.startswith(THREAD_FILES):
        return f"<{target}> outside the wrappers: {THREAD_REASON}"
    for library, (pattern, files) in HEAVY.items():
        if re.match(pattern, target) and name not in files:
            return f"{library} is confined to {', '.join(files)}: {HEAVY_REASON}"
    if target.endswith(".pb.h") and name.endswith(".h") and name not in PROTOBUF_HEADERS:
        return f"{target} costs seconds in every file that includes it: declare the message's class here, and include it in .cc files"
    if RAPIDCHECK.match(target) and not (name.startswith("tests/") and name.endswith(".cc")):
        return "rapidcheck belongs to tests"
    return None


def refused_code(name, code):
    for pattern, reason in REFUSED_CODE:
        for match in re.finditer(pattern, code):
            yield code.count("\n", 0, match.start()) + 1, reason
    if not name.startswith(CLOCK_FOLDERS):
        for match in CLOCKS.finditer(code):
            yield code.count("\n", 0, match.start()) + 1, "time comes from Loop, which a simulator can turn"


def around_mailboxes(name, code):
    for pattern, folders, excepted, reason in AROUND_MAILBOXES:
        if name.startswith(folders) and name not in excepted:
            for match in re.finditer(pattern, code):
                yield code.count("\n", 0, match.start()) + 1, reason


def check(tree):
    rapidcheck_files, included = {}, {}
    for name in tree.files(CODE):
        code = blank(tree.text(name), keep_strings=True)
        for match in INCLUDE.finditer(code):
            target, line = match.group(1), code.count("\n", 0, match.start()) + 1
            for problem in (direction(name, target), order(name, target), crossing(name, target), confinement(name, target)):
                if problem:
                    yield f"{name}:{line}: {problem}"
            folder, other = feature_of(name), feature_of(target)
            if folder != other:
                included.setdefault(folder, set()).add(other)
            if RAPIDCHECK.match(target):
                rapidcheck_files.setdefault(name.rpartition("/")[0], set()).add(name)
        bare = blank(code)
        for line, reason in (*refused_code(name, bare), *around_mailboxes(name, bare)):
            yield f"{name}:{line}: {reason}"
    yield from circles(included)
    for folder, names in sorted(rapidcheck_files.items()):
        if len(names) > 1:
            yield f"{folder}: rapidcheck is included by {', '.join(sorted(names))}: one file a folder, {HEAVY_REASON}"
