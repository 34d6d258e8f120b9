"""Data directories of a released version open whole: every record and committed offset is there, through a raised metadata
version, retention and restarts; only the topic with a limit of its own empties.

tests/released/046486f.tar.xz: three brokers' directories as commit 046486f left them, with records of 2023 and defaults that
would delete them; 046486f.json is what they hold. REWRITE=1 writes the latter, from what is read before anything is raised.
"""

import hashlib
import json
import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from cluster import ROOT
from process import wait_for
from samples import SampleTest

SAMPLES = ROOT / "tests" / "released"
LIMITED = "limited"
COMPACTED = "keys"


@clients.needs("kcat")
class Released(SampleTest):
    SAMPLE = SAMPLES / "046486f.tar.xz"
    BROKERS = 3
    DEFAULTS = "{log.retention.check.interval.ms: 200}"

    def records(self, topic):
        """Of all partitions, a line each: partition, key, offset, time, size, value."""
        return clients.kcat(self.bootstrap, "-C", "-t", topic, "-o", "beginning", "-e", "-q", "-f",
                            r"%p %k %o %T %S %s\n").splitlines()

    def content(self):
        """By topic and partition: how many records, and a sum of all their offsets, times, keys and values (where it is
        compacted, of the last ones); by group, the committed offsets."""
        topics = {}
        for topic in clients.kcat_metadata(self.bootstrap)["topics"]:
            name = topic["topic"]
            if name.startswith("__"):
                continue
            found = self.records(name)
            if name == COMPACTED:
                found = sorted({record.split(" ", 2)[1]: record for record in found}.values())
            for partition in topic["partitions"]:
                records = [record for record in found if record.startswith(f"{partition['partition']} ")]
                digest = hashlib.sha256("\n".join(records).encode()).hexdigest()
                topics[f"{name}-{partition['partition']}"] = [len(records), digest]
        groups = {}
        for group in json.loads(self.kronika("group", "list", "--format", "json")):
            told = json.loads(self.kronika("group", "describe", group["group"], "--format", "json"))
            groups[group["group"]] = {f"{one['topic']}-{one['partition']}": one["committed_offset"] for one in told["partitions"]}
        return {"topics": topics, "groups": groups}

    def test_everything_is_there(self):
        self.start()
        found = self.content()
        expected_file = self.SAMPLE.with_name("046486f.json")
        if "REWRITE" in os.environ:
            expected_file.write_text(json.dumps(found, indent=1, sort_keys=True) + "\n")
        expected = json.loads(expected_file.read_text())
        self.assertEqual(expected, found)
        self.kronika("cluster", "upgrade")
        self.assertIn("mode off\n", self.get(0, "/v1/balance"))
        expected["topics"][f"{LIMITED}-0"] = [0, hashlib.sha256(b"").hexdigest()]
        wait_for(lambda: not self.records(LIMITED), 20, "the topic with a limit of its own empties")
        self.assertEqual(expected, self.content())
        self.stop()
        self.start()
        self.assertEqual(expected, self.content())


if __name__ == "__main__":
    results.main()
