"""A three-broker cluster with content for every report of the admin port, and a one-broker source for its mirror link.

Replicas are assigned by hand, and the balancer is off, so that the reports are the same in every run.
"""

import http.client
import json
import sys
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import object_stores
import wire
from cluster import BINARY, NO_SHARDS, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, Kronika
from ordered import errors, pipelined
from process import run, wait_for
from writes_and_reads import request

SECONDS = 90
# The replicas of each partition; the first one leads.
TOPICS = {"orders": ([1, 2, 3], [2, 3, 1]), "scratch": ([3],), "__consumer_offsets": ([1, 2, 3],)}
BROKER_DEFAULTS = {"group.initial.rebalance.delay.ms": 0, "kronika.storage.interval.ms": 200, "kronika.storage.delete.grace.ms": 500}


class Response(NamedTuple):
    status: int
    content_type: str
    body: bytes

    @property
    def text(self):
        return self.body.decode()


def send(port, method, target, body="", headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=SECONDS)
    try:
        connection.request(method, target, body, headers or {})
        response = connection.getresponse()
        return Response(response.status, response.headers["Content-Type"], response.read())
    finally:
        connection.close()


@object_stores.needed
class SampleCluster(ClusterTest):
    @classmethod
    def missing(cls):
        return "the admin port is Kronika's" if PEER_IS_KAFKA else super().missing()

    @classmethod
    def new_cluster(cls):
        cls.store = cls.enterClassContext(object_stores.Garage())
        cls.source = Kronika(1, SMALL_JOURNAL, cls.folder / "source")
        cls.addClassCleanup(cls.source.stop)
        cls.source.start()
        return Kronika(3, SMALL_JOURNAL | NO_SHARDS | cls.store.settings() | {"broker_defaults": json.dumps(BROKER_DEFAULTS)}, cls.folder)

    @classmethod
    def before_start(cls):
        cls.cluster.found()
        cls.cluster.configure(0, rack="zone a/host1")
        cls.cluster.configure(1, rack="b")

    @classmethod
    def admin(cls, *words, broker=0, check=True):
        return run([BINARY, *words, "--admin", f"127.0.0.1:{cls.cluster.admin_port(broker)}"], SECONDS, check)

    @classmethod
    def report(cls, path, broker=0):
        return json.loads(cls.cluster.get(broker, path, SECONDS))

    @classmethod
    def add_content(cls):
        """Topics with records, a consumer group with lag, and a bucket that every broker may delete from."""
        cls.admin("cluster", "balance", "--mode", "off")
        topics = [{"name": name, "num_partitions": -1, "replication_factor": -1,
                   "assignments": [{"partition_index": number, "broker_ids": ids} for number, ids in enumerate(partitions)]}
                  for name, partitions in TOPICS.items()]
        with wire.Connection(cls.cluster.port(0), SECONDS) as connection:
            created = pipelined(connection, request("CreateTopics", topics=topics, timeout_ms=SECONDS * 1000))
        assert not any(errors(created)), created
        cls.cluster.command("topic", "produce", "orders", "--partition", "0", stdin="a\nb\nc\n")
        cls.cluster.command("topic", "consume", "orders", "--group", "billing", "--num", "1")
        cls.await_settled()
        wait_for(lambda: all(each["may_delete"] for each in cls.report("/v1/storage?format=json")["brokers"]), SECONDS, "owner markers")
        wait_for(lambda: [group["lag"] for group in cls.report("/v1/status")["consumer_groups"]] == [2], SECONDS, "the group's lag")

    @classmethod
    def await_settled(cls):
        def has_settled(group):
            replicas = TOPICS[group["topic"]][group["partition"]]
            return group["leader"] == replicas[0] and sum(member["isr"] for member in group["members"]) == len(replicas)

        def all_have_settled():
            groups = [group for broker in range(3) for group in cls.report("/v1/status", broker)["groups"] if group["topic"]]
            return len(groups) == sum(len(ids) for each in TOPICS.values() for ids in each) and all(map(has_settled, groups))
        wait_for(all_have_settled, SECONDS, "the preferred leaders lead, and all replicas are in sync")

    @classmethod
    def add_mirror(cls):
        """The link `old`, which has copied the topic `events`."""
        cls.source.command("topic", "create", "events", "--partitions", "1")
        cls.source.command("topic", "produce", "events", stdin="x\ny\n")
        cls.admin("mirror", "create", "old", "--source", f"127.0.0.1:{cls.source.port(0)}", "--topic", "events", "--no-offsets")
        wait_for(lambda: '"copied_end":2,"source_end":2' in cls.admin("mirror", "status", "--format", "json", check=False).stdout, SECONDS,
                 "the link has copied both records")
