"""Brokers on hosts of their own, set up by docs/start/install.md alone, with 100 ms of delay each way between them.

Three and four of them, and five in the long form, are ready within 10 s of their start. After a cut that nobody is told of (60 s in the
long form) all is well 5 s after its end. A broker that comes back on another host and another port finds the others, and is found.

Root only: the hosts are network namespaces (tests/support/hosts.py).
"""

import re
import shutil
import signal
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import bounds
import hosts
import manual
import results
from cluster import BINARY, LONG_FORM, repeats
from process import run, wait_for

DELAY_MS = 100
READY_WITHIN_S = 10
CUT_S = 60 if LONG_FORM else 8
WELL_WITHIN_S = 5


class Hosts(unittest.TestCase):
    def setUp(self):
        reason = hosts.missing() or (None if BINARY.exists() else f"{BINARY} is not built")
        if reason:
            self.skipTest(reason)
        self.folder = Path(tempfile.mkdtemp(prefix="kronika-test-"))
        self.addCleanup(shutil.rmtree, self.folder)
        (self.folder / "bin").mkdir()
        (self.folder / "bin" / "kronika").symlink_to(BINARY.resolve())
        self.brokers = {}

    def found(self, count):
        names = [f"host{number}" for number in range(1, count + 1)]
        self.network = hosts.Network([*names, f"host{count + 1}"], DELAY_MS)
        self.addCleanup(self.network.close)
        self.addCleanup(self.stop)
        node_file, founding, self.on_every_host = manual.under("install.md", "Three hosts")
        all_of_them = ",".join(f"{number}@{name}:9192" for number, name in enumerate(names, 1))
        run(["bash", "-ec", f"cd {self.folder}; " + re.sub(r"(--brokers) \S+", rf"\1 {all_of_them}", founding)],
            environment=self.environment(1))
        for number, name in enumerate(names, 1):
            home = self.folder / str(number)
            home.mkdir()
            text = node_file.replace("node_id: 1 ", f"node_id: {number} ").replace("PLAINTEXT://host1:", f"PLAINTEXT://{name}:")
            (home / "kronika.yaml").write_text(text)
            shutil.copy(self.folder / "founding", home)

    def environment(self, number):
        """What differs from the manual: where the data is, as all share one disk, and how much room it takes."""
        return {"PATH": f"{self.folder}/bin:/usr/sbin:/usr/bin:/bin", "KRONIKA_DATA_DIR": str(self.folder / str(number) / "data"),
                "KRONIKA_JOURNAL_FILES": "4", "KRONIKA_JOURNAL_FILE_BYTES": "16MiB", "KRONIKA_DISK_RESERVE_BYTES": "0",
                "KRONIKA_SHARDS": "0"}

    def start(self, number, host=None):
        home = self.folder / str(number)
        script = f"cd {home}; {self.on_every_host}".replace("/etc/kronika/", "")
        script = re.sub("systemctl .*", "exec kronika start --config kronika.yaml", script)
        broker = self.network.run(host or f"host{number}", ["bash", "-ec", script], home / "log", self.environment(number))
        self.brokers[number] = (host or f"host{number}", broker)

    def stop(self):
        for _, broker in self.brokers.values():
            broker.signal(signal.SIGTERM)
        for _, broker in self.brokers.values():
            broker.stop()

    def said(self, number):
        """What /readyz says."""
        def ask():
            try:
                with urllib.request.urlopen("http://127.0.0.1:9644/readyz", timeout=5) as answer:
                    return answer.read().decode()
            except urllib.error.HTTPError as refusal:
                return refusal.read().decode()
            except OSError as error:
                return str(error)
        return self.network.call(self.brokers[number][0], ask)

    def wait_until_well(self, seconds, what):
        """Every broker serves and reaches all others; the seconds that it took."""
        begin = time.monotonic()
        try:
            wait_for(lambda: all(self.said(number) == "ok\n" for number in self.brokers), 60, what)
        except AssertionError:
            for number, (host, broker) in self.brokers.items():
                print(f"{host}: {self.said(number)}{broker.output()[-3000:]}", flush=True)
            raise
        took = time.monotonic() - begin
        print(f"{what}: {took:.1f} s", flush=True)
        bounds.within(seconds, took, what)

    def kronika(self, host, *words, stdin=None):
        return run(["ip", "netns", "exec", self.network.namespace(host), BINARY, *words], 60, stdin=stdin).stdout

    def write(self, text):
        self.kronika("host3", "topic", "produce", "greetings", "-b", "host1:9092", stdin=f"{text}\n")

    def check_records(self, *texts):
        read = self.kronika("host3", "topic", "consume", "greetings", "-b", "host1:9092")
        self.assertEqual(sorted(texts), sorted(read.splitlines()))

    def begin(self, count):
        self.found(count)
        for number in range(1, count + 1):
            self.start(number)
        self.wait_until_well(READY_WITHIN_S, f"{count} hosts are ready")
        self.kronika("host1", "topic", "create", "greetings", "-p", "3", "-r", "3", "-b", "host1:9092")
        self.write("hello")

    @unittest.skipUnless(LONG_FORM, "in the long form")
    @bounds.three_tries
    def test_four(self):
        self.begin(4)
        self.check_records("hello")

    @bounds.three_tries
    @repeats("three brokers in test_cut_and_move")
    def test_five(self):
        self.begin(5)
        self.check_records("hello")

    @bounds.three_tries
    def test_cut_and_move(self):
        self.begin(3)
        self.network.cut("host2")
        time.sleep(CUT_S)  # the cut itself
        self.network.mend("host2")
        self.wait_until_well(WELL_WITHIN_S, f"all is well after a cut of {CUT_S} s")
        self.write("after the cut")
        self.check_records("hello", "after the cut")
        self.move(3, "host4", 9292)
        if LONG_FORM:
            self.brokers[1][1].stop()
            self.move(1, "host3", 9392)
        # Whoever starts again finds it where it is now.
        self.brokers[2][1].stop()
        self.start(2)
        self.wait_until_well(READY_WITHIN_S, "a broker that starts again finds those that moved")
        health = ["ip", "netns", "exec", self.network.namespace("host2"), BINARY, "cluster", "health", "--expect-brokers", "3"]
        wait_for(lambda: run([*health, "-b", "host2:9092"], check=False).returncode == 0, 20, "it is in sync again")

    def move(self, number, host, port):
        self.brokers[number][1].stop()
        node_file = self.folder / str(number) / "kronika.yaml"
        text = node_file.read_text().replace("0.0.0.0:9192", f"0.0.0.0:{port}")
        text = re.sub(r"(advertised_listeners: PLAINTEXT://)\w+", rf"\1{host}", text)
        node_file.write_text(f"{text}cluster_peers: {number}@{host}:{port}\n")
        self.start(number, host)
        self.wait_until_well(READY_WITHIN_S, f"broker {number} is back on another host")


if __name__ == "__main__":
    results.main()
