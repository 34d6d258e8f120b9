"""The manual's shell blocks with `kronika mirror` run in each page's order, between two new clusters. Profiles hold no credentials here."""

import os
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import manual
import ports
import results
from cluster import BINARY, Kronika, long_form
from mirroring import Link, MirrorTest, admin_of, end_of, produce
from process import run

TOPIC = "orders"


def scripts_of(page):
    return [block.text for block in manual.blocks(page) if block.language == "sh" and manual.needs_two_clusters(block)]


class Pages(unittest.TestCase):
    def test_each_has_a_case(self):
        self.assertEqual({each.PAGE for each in PageTest.__subclasses__()},
                         {page for page in manual.names("*.md") if scripts_of(page)})


class PageTest(MirrorTest):
    SOURCE = Kronika
    PAGE = LINK = ""

    @classmethod
    def configure_clusters(cls):
        for cluster, names in ((cls.source, ["legacy", "east"]), (cls.cluster, ["west"])):
            for name in names:
                (cls.folder / f"{name}.properties").write_text(f"bootstrap.servers=127.0.0.1:{cluster.port(0)}\n")
            if isinstance(cluster, Kronika):
                cluster.found()
                listeners = f"PLAINTEXT://127.0.0.1:{cluster.port(0)},CLIENTS://127.0.0.1:{ports.free_port()}"
                cluster.configure(0, mirror_profiles_dir=cls.folder, listeners=listeners)

    def run_line(self, line):
        addresses = {"kafka1:9095": self.source.bootstrap, "east1:9095": self.source.bootstrap, "west1:9095": self.cluster.bootstrap,
                     "west1:9644": admin_of(self.cluster)}
        if isinstance(self.source, Kronika):
            addresses["east1:9644"] = admin_of(self.source)
        for documented, actual in addresses.items():
            line = line.replace(documented, actual)
        self.assertNotRegex(line, r"[a-z]\d*:\d{4}", "an address that is not this test's")
        run(["bash", "-exc", line], 240, environment={"PATH": f"{BINARY.resolve().parent}:{os.environ['PATH']}",
                                                      "XDG_CONFIG_HOME": str(self.folder), "KRONIKA_ADMIN": admin_of(self.cluster)})

    def follow_page(self):
        self.source.command("topic", "create", TOPIC, "-p", "1")
        produce(self.source, TOPIC, range(10))
        for line in "".join(scripts_of(self.PAGE)).splitlines():
            self.run_line(line)
            if "mirror create" in line and "--dry-run" not in line:
                Link(self.cluster, self.LINK).await_copy(self.source, TOPIC)
        self.assert_same_records(TOPIC)


@long_form
class FromKafka(PageTest):
    SOURCE = MirrorTest.SOURCE
    PAGE, LINK = "from-kafka.md", "kafka"

    def test_the_topic_moves(self):
        self.follow_page()
        produce(self.cluster, TOPIC, ["moved"])
        self.assertEqual(11, end_of(self.cluster, TOPIC))


@long_form
class Mirrors(PageTest):
    PAGE, LINK = "mirror.md", "shop"

    def test_the_topic_outlives_its_link(self):
        self.follow_page()
        self.assertFalse(Link(self.cluster, self.LINK)("delete")["changed"])


@long_form
class SecondSite(PageTest):
    PAGE, LINK = "second-site.md", "standby"

    def test_the_standby_mirrors_again(self):
        self.follow_page()
        produce(self.source, TOPIC, ["back"])
        Link(self.cluster, self.LINK).await_copy(self.source, TOPIC)
        self.assert_read_only(self.cluster, TOPIC)


if __name__ == "__main__":
    results.main()
