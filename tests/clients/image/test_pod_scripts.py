"""The scripts of the chart's pods, moved into a temporary folder, with stubs for the programs that they call."""

import json
import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from process import ROOT, Process, run, wait_for


class PodScripts(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        for script in (ROOT / "deploy" / "image" / "pod").iterdir():
            text = script.read_text()
            for path in ("/run/kronika", "/etc/kronika", "/var/lib/kronika"):
                text = text.replace(path, str(self.folder / path.split("/")[1]))
            self.write(script.name, text)
        self.write("run/prepared", f"id=1 data={self.folder}/data")
        self.environment = {"PATH": f"{self.folder}/bin:{os.environ['PATH']}", "CLUSTER": "kronika", "DOMAIN": "invalid"}

    def write(self, name, text):
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def stub(self, program, body):
        self.write(f"bin/{program}", f"#!/bin/bash\n{body}\n").chmod(0o755)

    def test_listeners_follow_the_family_of_the_pods_address(self):
        self.stub("kronika", "true")
        self.write("record.sh", "declare -A record=([broker-1]=founder [founding]=text)\n" +
                   "".join(f"{name}() {{ :; }}\n" for name in ("need_record", "brokers_that_are", "issue_certificates", "note")))
        keys = 'listeners: A://{0}:1,B://{0}:2\npeer_listener: "{0}:3"\nadmin_listener: "{0}:4"\nother: 10.0.0.0:5'
        for address, wildcard in (("127.0.0.1", "0.0.0.0"), ("::1", "[::]")):
            pod = {"POD_NAME": "kronika-0", "POD_IP": address, "SERVICE_NAMES": "kronika", "NODE_FILE": keys.format("0.0.0.0")}
            run(["bash", self.folder / "prepare.sh"], environment=self.environment | pod)
            self.assertIn(keys.format(wildcard), (self.folder / "run/kronika.yaml").read_text())

    def test_commands_trust_a_renewed_authority(self):
        self.stub("kronika", "exec sleep 600")
        self.write("etc/tls/tls.crt", "")
        trusted = self.write("run/client-kronika-chart/ca.pem", "cluster\n")
        self.write("etc/tls/ca.crt", "first")
        self.addCleanup(Process(["bash", self.folder / "start.sh"], self.folder / "log", self.environment).stop)
        wait_for(lambda: trusted.read_text() == "cluster\nfirst\n", 30, "the first CA is trusted")
        self.write("etc/tls/ca.crt", "second")
        wait_for(lambda: trusted.read_text() == "cluster\nfirst\nsecond\n", 30, "both CAs are trusted")

    def test_a_stop_waits_for_cached_addresses_if_another_broker_takes_over(self):
        self.stub("sleep", 'echo "$1"')
        for states, pauses in ((["active", "active"], ["35", "2"]), (["active", "gone"], ["2"]), ([], ["2"])):
            answer = {"should_wait": False, "brokers": [{"state": state} for state in states]}
            self.stub("kronika", f"echo '{json.dumps(answer)}'")
            hook = run(["bash", self.folder / "before_stop.sh", "300", "35"], environment=self.environment)
            self.assertEqual(pauses, hook.stdout.split())


if __name__ == "__main__":
    results.main()
