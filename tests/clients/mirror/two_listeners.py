"""Two Kronika clusters whose brokers each have a listener for applications and one for the link, as a planned switch needs.

    class SomeTest(TwoListeners):
        BROKERS = 3                                    # of each cluster
        def test_x(self):
            topic = self.source_topic("orders")        # in `east`
            self.link.await_copy(self.east, topic)
            self.switch(self.west, "--yes")            # `self.back` is now the link

LINK is the first listener, so `port()`, `bootstrap`, `command()` and the helpers of `backups` also reach a cluster that has closed CLIENTS.
"""

import socket
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from cluster import Kronika
from mirroring import Link, MirrorTest, admin_of

LINK, CLIENTS = "LINK", "CLIENTS"
PORT_OFFSETS = {LINK: 0, CLIENTS: 10}


class Site(Kronika):
    OFFSETS = (*Kronika.OFFSETS, PORT_OFFSETS[CLIENTS])

    def found(self):
        super().found()
        for broker in range(self.brokers):
            self.configure(broker, listeners=",".join(f"{name}://127.0.0.1:{self.port(broker, name)}" for name in PORT_OFFSETS))

    def port(self, broker, listener=LINK):
        return super().port(broker) + PORT_OFFSETS[listener]

    def addresses(self, listener):
        return ",".join(f"127.0.0.1:{self.port(broker, listener)}" for broker in range(self.brokers))

    def accepting(self, listener):
        """For each broker, whether that listener accepts a connection."""
        def accepts(broker):
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port(broker, listener))) == 0
        return [accepts(broker) for broker in range(self.brokers)]


class TwoListeners(MirrorTest):
    """Each case begins with `link`, through which `west` mirrors `east`. `back` is the link of the same name in `east`."""

    SOURCE = Site

    @classmethod
    def new_cluster(cls):
        cls.SOURCE_BROKERS = cls.BROKERS
        return Site(cls.BROKERS, cls.SETTINGS, cls.folder, cls.ENVIRONMENT)

    def setUp(self):
        super().setUp()
        self.east, self.west = self.source, self.cluster
        self.back = Link(self.east, self.name)
        self.addCleanup(self.remove_link, self.back)  # Its failover reopens the listeners of a standby.
        for cluster in (self.east, self.west):
            self.wait(lambda cluster=cluster: all(cluster.accepting(CLIENTS)), "no earlier case has left a listener closed")
        self.create_link()

    def link_of(self, standby):
        return self.link if standby is self.west else self.back

    def other(self, cluster):
        return self.east if cluster is self.west else self.west

    def switch_options(self, standby):
        return "--old-admin", admin_of(self.other(standby)), "--source", standby.addresses(LINK)

    def switch(self, standby, *options, exit_codes=(0,)):
        """The report of `kronika mirror switch`, which makes `standby` the active cluster."""
        return self.link_of(standby)("switch", *self.switch_options(standby), *options, exit_codes=exit_codes)
