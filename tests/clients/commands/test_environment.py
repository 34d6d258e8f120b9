"""`kronika format` and `kronika start` without a node file."""

import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import ports
import results
from cluster import BINARY, NO_SHARDS, SMALL_JOURNAL, Kronika
from process import Process, run, wait_for


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class Environment(unittest.TestCase):
    def test_it_is_enough_for_a_broker(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-"))
        base = ports.base_port()
        kafka, peer, admin = (f"127.0.0.1:{base + offset}" for offset in ports.OFFSETS)
        keys = SMALL_JOURNAL | NO_SHARDS | {"node_id": "7", "data_dir": f"{folder}/data", "listeners": f"PLAINTEXT://{kafka}",
                                            "peer_listener": peer, "admin_listener": admin}
        environment = {f"KRONIKA_{key.upper()}": value for key, value in keys.items()}
        run([BINARY, "format", "--from", "-"], environment=environment, stdin=run([BINARY, "format", "--brokers", f"7@{peer}"]).stdout)
        with Process([BINARY, "start"], f"{folder}/log", environment):
            wait_for(lambda: run([BINARY, "cluster", "health", "-b", kafka], check=False).returncode == 0, 60, "it is healthy")

    def test_a_missing_key_names_both_ways(self):
        refused = run([BINARY, "start"], check=False)
        self.assertEqual(2, refused.returncode)
        self.assertRegex(refused.stderr, "node_id.*--config FILE.*KRONIKA_<KEY>")


if __name__ == "__main__":
    results.main()
