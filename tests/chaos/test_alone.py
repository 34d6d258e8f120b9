"""A broker that is started and killed alone, ten times, while its peers are down: what it writes to its journal in lives
without a quorum does not keep it from starting again, and it joins when they are back.
"""

import sys
import urllib.error
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from chaos import ChaosTest, now_ms
from cluster import SMALL_JOURNAL
from process import wait_for

LIVES = 10


@clients.needs("kcat")
@clients.needs_kafka_python()
class Alone(ChaosTest):
    SETTINGS = SMALL_JOURNAL
    LONELY = 0

    def waits(self):
        """It has recovered its groups and waits for the others."""
        try:
            return self.cluster.get(self.LONELY, "/readyz") and False
        except urllib.error.HTTPError as refused:
            return "waiting for quorum" in refused.read().decode()
        except OSError:
            return False

    def test_ten_lives_alone(self):
        topic = self.create("alone")
        load = self.loaded(topic)
        for broker in range(self.BROKERS):
            self.cluster.kill(broker)
        begin = now_ms()
        for _ in range(LIVES):
            self.cluster.restart(self.LONELY)
            wait_for(self.waits, 20, "the lonely broker has recovered and waits")
            self.assertFalse(self.cluster.ready(self.LONELY), "ready without a quorum")
            self.cluster.kill(self.LONELY)
        print(f"{LIVES} lives alone in {now_ms() - begin} ms", flush=True)
        self.cluster.start()
        self.wait_in_sync(topic, 30)
        for one in (load, self.loaded(topic, "again")):
            self.assert_everything_is_there(one, one.acks, range(self.BROKERS), "alone")
        self.assert_replicas_equal(topic)


if __name__ == "__main__":
    results.main()
