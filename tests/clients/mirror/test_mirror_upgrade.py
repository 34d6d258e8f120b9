"""A link that an earlier release created survives a rolling upgrade of both clusters, and is then promoted and reversed.

    KRONIKA_TEST_FORM=long tests/earlier_release.sh tests/python tests/clients/mirror/test_mirror_upgrade.py
"""

import itertools
import os
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import members
import results
from cluster import BINARY, Kronika, long_form
from mirroring import Link, MirrorTest, admin_of, end_of, produce

EARLIER = os.environ.get("KRONIKA_EARLIER", "")
PARTITIONS = 3


@long_form
@unittest.skipUnless(EARLIER, "the long form's layer upgrade runs it, with the previous release")
class RollingUpgrade(MirrorTest):
    BROKERS = SOURCE_BROKERS = 3
    SOURCE = Kronika
    ENVIRONMENT = {"KRONIKA_BIN": EARLIER}  # noqa: RUF012

    @classmethod
    def configure_clusters(cls):
        cls.source.environment = cls.ENVIRONMENT

    def setUp(self):
        super().setUp()
        self.addCleanup(self.remove_link, Link(self.source, self.name))
        self.orders, self.group = self.source_topic("orders", partitions=PARTITIONS), f"{self.name}-billing"

    def replace_program(self, cluster, broker):
        cluster.kill(broker)
        cluster.restart(broker, {"KRONIKA_BIN": str(BINARY)})
        self.wait(lambda: cluster.ready(broker), f"broker {broker} is ready")

    def assert_mirrors(self, standby, active):
        """New records and offsets arrive, and each program says so through each broker."""
        for partition in range(PARTITIONS):
            produce(active, self.orders, range(5), partition=partition)
        ends = [end_of(active, self.orders, partition) for partition in range(PARTITIONS)]
        backups.commit(active, self.group, self.orders, {0: ends[0]})
        self.wait(lambda: members.committed(standby.bootstrap, self.group) == {(self.orders, 0): ends[0]}, "the offset is copied")
        for program, broker in itertools.product((EARLIER, BINARY), range(self.BROKERS)):
            link = Link(standby, self.name, program)
            link.broker = broker
            self.wait(lambda link=link: link.column(self.orders, "copied_end") == ends and not link.status()["problems"],
                      f"{program} shows a complete copy and no problem through broker {broker}")
            self.assertEqual(sum(ends), link("verify")["records"])

    def switch(self, standby, active, promoting_program):
        Link(standby, self.name, promoting_program)("promote", "--quiet-ms=100")
        report = Link(standby, self.name)("reverse", "--old-admin", admin_of(active), "--source", standby.bootstrap, "--yes")
        self.assertEqual(([self.orders], []), (report["continued"], report["copied_anew"]))
        self.assert_mirrors(active, standby)
        self.assert_read_only(active, self.orders)

    def test_the_link_survives(self):
        east, west = self.source, self.cluster
        Link(west, self.name, EARLIER)("create", "--source", east.bootstrap, *self.selection)
        self.assert_mirrors(west, east)
        # In this order, each release copies from the other.
        for cluster, broker in ((west, 0), (east, 0), (east, 1), (east, 2), (west, 1), (west, 2)):
            self.replace_program(cluster, broker)
            self.assert_mirrors(west, east)

        earlier = east.status(0)["metadata_version"]
        self.switch(west, east, BINARY)
        for cluster in (east, west):
            cluster.command("cluster", "upgrade")
            self.assertGreater(cluster.status(0)["metadata_version"], earlier)
            self.assert_mirrors(east, west)
        self.switch(east, west, EARLIER)
        self.assert_same_records(self.orders)


if __name__ == "__main__":
    results.main()
