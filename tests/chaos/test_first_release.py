"""A cluster of the first release migrates, and opens whole: every record and committed offset is there, through retention, an
upgrade and restarts; only the topic with a limit of its own empties. A dead broker blocks neither the migration nor a recovery.

tests/released/046486f.tar.xz: three brokers' directories as commit 046486f left them, with records of 2023 and defaults that
would delete them; 046486f.json is what they hold.
"""

import contextlib
import hashlib
import json
import re
import socket
import struct
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
import wire
from cluster import BINARY, ROOT
from process import run, wait_for
from samples import SampleTest

SAMPLES = ROOT / "tests" / "released"
LIMITED = "limited"
COMPACTED = "keys"
SILENCE_SECONDS = 5  # after which a broker takes an older peer for stopped


def older_hello(cluster, has_links):
    """Preface and hello (proto/raft.proto) of broker 2. Only release 0.5.0 and later ones have links."""
    fields = bytes([1 << 3, 2, 2 << 3 | 2, len(cluster)]) + cluster.encode() + bytes([3 << 3, 2, 4 << 3 | 2, 16]) + bytes(16)
    links = wire.uvarint(31 << 3) + b"\1" if has_links else b""
    return b"kronika\n" + wire.blob(fields + bytes([10 << 3 | 5]) + struct.pack("<I", wire.crc32c(fields + links)) + links)


@clients.needs("kcat")
class FirstRelease(SampleTest):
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

    def assert_all_there(self):
        expected = json.loads(self.SAMPLE.with_name("046486f.json").read_text())
        expected["topics"][f"{LIMITED}-0"] = [0, hashlib.sha256(b"").hexdigest()]
        wait_for(lambda: not self.records(LIMITED), 20, "the topic with a limit of its own empties")
        self.assertEqual(expected, self.content())


class Migration(FirstRelease):
    def test_a_majority_migrates_and_a_dead_broker_follows(self):
        self.start(only=(0, 1))
        for broker in (0, 1):
            self.assertEqual(17, self.metadata_version(broker))
            self.assertRegex(self.brokers[broker].output(), "(?s)from 1 to 17.*retention now deletes.*listening for clients")
        self.assertIn("mode off\n", self.get(0, "/v1/balance"))
        self.assert_all_there()
        self.start(only=(2,))
        self.assertEqual(17, self.metadata_version(2))
        wait_for(lambda: run([BINARY, "cluster", "upgrade", "-b", self.bootstrap], check=False).returncode == 0, 30, "it is upgraded")
        self.stop()
        self.start()
        self.assert_all_there()

    def test_a_survivor_waits_for_older_brokers_and_is_recovered(self):
        data = self.founded / "node0" / "data"
        cluster = re.search(r"cluster (\S+)", (data / "identity").read_text())[1]
        files, records = self.stored(data)
        for has_links in (False, True):
            self.launch(0)
            self.meet_older_broker(older_hello(cluster, has_links), 0 if has_links else SILENCE_SECONDS + 1)
            self.assertTrue(self.refuses_clients())
            self.stop()
            files_now, records_now = self.stored(data)
            self.assertEqual(files, files_now)
            self.assertEqual(set(), records_now - records)  # a start may reuse a file that a checkpoint has freed

        self.start(until="waiting for quorum to migrate the cluster from metadata version 1 to 17", only=(0,))
        self.assertTrue(self.refuses_clients())
        run([BINARY, "cluster", "recover", "--admin", f"127.0.0.1:{self.port + 552}"], stdin="give up 2,3\n")
        wait_for(lambda: self.ready(0), 30, "the broker is ready")
        self.assertEqual(17, self.metadata_version(0))
        self.assert_all_there()

    @staticmethod
    def stored(data):
        """The files of partitions, and the journal's records but for the marks that each start adds."""
        files = {path: hashlib.sha256(path.read_bytes()).digest() for path in (data / "topics").rglob("*") if path.is_file()}
        return files, set(re.findall(r"(?m)^    (?!opened|seal).*", run([BINARY, "dump", "journal", data / "journal"]).stdout))

    def meet_older_broker(self, hello, seconds):
        """Dials as that broker does, until this one has waited for so long."""
        def waits():
            with contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", self.port + 100)) as peer:
                peer.sendall(hello)
                while peer.recv(4096):
                    pass
            return re.match("waiting: an older release runs on broker 2.*stop all brokers", self.get(0, "/readyz"))
        wait_for(waits, 30, "the broker gives the way out")
        end = time.monotonic() + seconds
        wait_for(lambda: self.assertTrue(waits()) or time.monotonic() > end, 30, "it goes on waiting", 0.5)

    def refuses_clients(self):
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", self.port)) != 0


if __name__ == "__main__":
    results.main()
