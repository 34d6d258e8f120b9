"""`deploy/cluster.sh start` of a cluster with many partitions: brokers that were stopped, and brokers that were killed, are ready
within 10 s. 10,000 partitions in the long form, 1,000 in the short one.

Seen to fail with a cluster.sh that reads all of /v1/status: 200 s.
"""

import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import bounds
import clients
import results
from chaos import ChaosTest
from cluster import LONG_FORM, USUAL_JOURNAL
from process import wait_for

SECONDS_MAX = 10


@clients.needs("kcat")
@clients.needs_kafka_python()
class Start(ChaosTest):
    """Three replicas of each partition."""

    SETTINGS: ClassVar = USUAL_JOURNAL | {"disk_reserve_bytes": "0"}
    TOPICS = 10 if LONG_FORM else 1
    PARTITIONS = 1000

    def started(self, what):
        begin = time.monotonic()
        self.cluster.start()
        seconds = time.monotonic() - begin
        print(f"{self.TOPICS * self.PARTITIONS} partitions, {what}: ready after {seconds:.1f} s", flush=True)
        bounds.within(SECONDS_MAX, seconds, what)

    def test_a_start(self):
        topics = [self.create("many") for _ in range(self.TOPICS)]
        load = self.load(topics[0], bytes_per_second=2_000_000)
        wait_for(lambda: len(load.read().acks) > 5000, 60, "the load is acknowledged")
        load.finish()
        self.cluster.stop()
        self.started("stopped")
        for broker in range(self.BROKERS):
            self.cluster.kill(broker)
        self.started("killed")
        for topic in topics:
            wait_for(lambda name=topic: self.all_led(name), 60, f"every partition of {topic} has a leader")


if __name__ == "__main__":
    results.main()
