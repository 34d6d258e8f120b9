"""Makes tests/released/RELEASE-copies.tar.xz with the program of a release. test_released_copies.py restores it.

    KRONIKA_BIN=/path/to/kronika tests/python tests/clients/tiering/released_copies.py RELEASE

It has `backup`, a directory of `kronika backup`; `bucket`, the objects of the same cluster's tiered storage; and `state.json`, what
clients read from that cluster.
"""

import json
import sys
import tarfile
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import clients
import object_stores
import wire
from cluster import ROOT, SMALL_JOURNAL, Kronika
from process import wait_for
from schemas import APIS

SAMPLES = ROOT / "tests" / "released"
PARTITIONS = {"orders": 2, "payments": 1}
ANY = 1


def new_cluster(bucket, folder):
    defaults = "{offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, kronika.storage.interval.ms: 200}"
    return Kronika(1, SMALL_JOURNAL | {"broker_defaults": defaults} | bucket, tempfile.mkdtemp(dir=folder))


def read_state(cluster):
    """As JSON has it, and without `kronika`."""
    with wire.Connection(cluster.port(0)) as connection:
        acls = APIS["DescribeAcls"].ask(connection, resource_type_filter=ANY, resource_name_filter=None, pattern_type_filter=ANY,
                                        principal_filter=None, host_filter=None, operation=ANY, permission_type=ANY)["resources"]
    topics = {topic: {"committed": backups.records(cluster, topic), "all": backups.records(cluster, topic, "read_uncommitted"),
                      "configs": backups.own_configs(cluster, topic),
                      "ranges": [[backups.offset_of(cluster, topic, partition, which) for which in (backups.EARLIEST, backups.LATEST)]
                                 for partition in range(count)]} for topic, count in PARTITIONS.items()}
    return {"topics": topics,
            "offsets": {group: sorted([*where, *offset] for where, offset in backups.committed(cluster, group).items())
                        for group in ("billing", "payments")},
            "acls": sorted([each["resource_type"], each["pattern_type"], each["resource_name"],
                            *(acl[key] for key in ("principal", "host", "operation", "permission_type"))]
                           for each in acls for acl in each["acls"])}


def fill(cluster):
    bootstrap = backups.bootstrap_of(cluster)
    for topic, count in PARTITIONS.items():
        cluster.command("topic", "create", topic, "-p", str(count), "-c", "retention.ms=-1", "-c", "remote.storage.enable=true",
                        "-c", "kronika.remote.upload.interval.ms=100")
    for partition, codec in enumerate(("none", "zstd")):
        clients.kcat(bootstrap, "-P", "-t", "orders", "-p", str(partition), "-z", codec, "-K:", "-H", "from=sample",
                     stdin="".join(f"{number % 7}:order-{partition}-{number}\n" for number in range(50)))
    cluster.command("topic", "trim", "orders:0", "--before=5")
    clients.python(backups.TRANSACTIONS, bootstrap, "payments", "closed")
    backups.commit(cluster, "billing", "orders", {0: 10, 1: 20})
    cluster.command("rights", "report")
    cluster.command("acl", "add", "--user=app", "--topic=orders", "--operation=read")
    cluster.command("acl", "add", "--user=guest", "--topic=payments", "--operation=write", "--deny")


def main(release):
    with ExitStack() as stack:
        store = stack.enter_context(object_stores.Garage())
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        cluster, empty = (new_cluster(store.settings(), folder) for _ in range(2))
        for each in (cluster, empty):
            stack.callback(each.stop)
            each.start()
        fill(cluster)
        (folder / "state.json").write_text(json.dumps(read_state(cluster), indent=1))
        cluster.command("backup", folder / "backup")
        for _ in range(2):  # the first round may have begun earlier
            since = time.monotonic()
            wait_for(lambda since=since: cluster.metric(0, "kronika_storage_survey_age_seconds") + 0.1 < time.monotonic() - since, 60,
                     "a survey ends")
        wait_for(lambda: "; 0 of the offsets" in str(empty.command("restore", *store.arguments(), "--dry-run", check=False)), 60,
                 "the uploads reach the survey")
        own = cluster.status(0)["broker"]["cluster"]
        cluster.kill(0)
        for key in store.list(f"{object_stores.PREFIX}/{own}/"):
            path = folder / "bucket" / key.partition("/")[2]
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(store.get(key))
        with tarfile.open(SAMPLES / f"{release}-copies.tar.xz", "w:xz") as sample:
            for name in ("backup", "bucket", "state.json"):
                sample.add(folder / name, name)


if __name__ == "__main__":
    main(sys.argv[1])
