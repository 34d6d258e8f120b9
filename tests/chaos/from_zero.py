"""A test cluster whose node ids begin at 0, as those of many Kafka clusters do."""

import shutil

from cluster import BINARY, Kronika
from process import run, wait_for


class FromZero(Kronika):
    """Brokers 0..N-1 with node ids 0..N-1. It cannot grow, because deploy/cluster.sh numbers brokers from 1."""

    def found(self):
        super().found()
        peers = ",".join(f"{broker}@127.0.0.1:{self.port(broker) + self.OFFSETS[1]}" for broker in range(self.brokers))
        founding = self.dir / "founding"
        founding.write_text(run([BINARY, "format", "--brokers", peers]).stdout)
        for broker in range(self.brokers):
            shutil.rmtree(self.data(broker))
            self.configure(broker, node_id=broker, cluster_peers=peers)
            run([BINARY, "format", "--config", self.config(broker), "--from", founding])

    def start(self):
        if self._new:
            self.found()
        ids = list(range(self.brokers))
        for broker in ids:
            self.restart(broker)
        wait_for(lambda: all(self.ready(broker) and self.status(broker)["brokers"] == ids for broker in ids), 60, "all brokers are ready")
