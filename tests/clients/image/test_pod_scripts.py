"""The scripts of the chart's pods, moved into a temporary folder, with stubs for the programs that they call."""

import json
import os
import shlex
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY
from process import ROOT, Process, run, wait_for
from secured_commands import CommandTest

# `kronika kubernetes` for the record, whose data is in a file.
API_SERVER = """import json, pathlib, sys
file = pathlib.Path(sys.argv[1])
data = json.loads(file.read_text()) | (json.load(sys.stdin)["data"] if "PATCH" in sys.argv else {})
file.write_text(json.dumps(data))
print(json.dumps({"data": data}, separators=(",", ":")))"""


class ScriptTest(unittest.TestCase):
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


class PodScripts(ScriptTest):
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


class Users(ScriptTest, CommandTest):
    """users.sh against a real broker."""
    BROKERS, USERS, RIGHTS = 1, (), "enforce"

    def setUp(self):
        super().setUp()
        self.write("record", json.dumps(dict.fromkeys(("cluster-id", "ca.pem", "ca.key", "peer-ca.pem", "peer-ca.key"), "")))
        self.stub("kronika", f"""case $1 in
            kubernetes) exec {sys.executable} -S {self.write("api.py", API_SERVER)} {self.folder}/record "$@" ;;
            cert | topic) ;;
            *) exec {BINARY.resolve()} "$1" "$2" {shlex.join(map(str, self.words("any")[2:]))} "${{@:3}}" ;; esac""")
        self.password = self.write("password", "a long enough password")
        self.before = self.access()

    def upgrade(self, check=True, **users):
        shutil.rmtree(self.folder / "etc", ignore_errors=True)
        for number, name in enumerate(users):
            self.write(f"etc/users/{number}/username", name)
            self.write(f"etc/users/{number}/password", self.password.read_text())
        arguments = [f"{number} {acl}" for number, acls in enumerate(users.values()) for acl in acls]
        return run(["bash", self.folder / "users.sh", *arguments], check=check, environment=self.environment | {"NAMESPACE": "trial"})

    def access(self):
        return ({each["user"] for each in self.json("user list")} |
                {"{principal} {permission} {operation} {name}".format(**each) for each in self.json("acl list")})

    def assert_access(self, users, *acls):
        self.assertEqual(self.before | {*users, *acls}, self.access())

    def test_only_what_the_chart_created_is_removed(self):
        self.upgrade()
        self.call(f"user create manual --password-file {self.password}")
        self.call("acl add --user shop --topic orders --operation describe")
        by_hand = "User:shop allow describe orders"
        self.upgrade(shop=["--topic orders --operation read,write,describe", "--topic orders --operation read"],
                     manual=["--cluster --operation describe"], gone=["--group a --prefix --host 10.0.0.0/8 --deny --operation read"])
        self.upgrade(shop=["--topic orders --operation read"])
        self.assert_access(["manual", "shop"], by_hand, "User:shop allow read orders")
        self.call("rights off")
        refused = self.upgrade(check=False)
        self.assertEqual(1, refused.returncode)
        self.assertIn("kronika rights enforce", refused.stderr)
        self.call("rights report")
        self.assert_access(["manual"], by_hand, "User:shop allow read orders")
        self.upgrade()
        self.assert_access(["manual"], by_hand)

    def test_what_an_earlier_chart_created_is_taken_over(self):
        self.call(f"user create former --password-file {self.password}")
        for user in ("former", "admin"):
            self.call(f"acl add --user {user} --topic orders --operation read")
        self.upgrade(former=["--topic orders --operation read"], admin=["--topic orders --operation read"])
        self.upgrade()
        self.assert_access([], "User:admin allow read orders")


if __name__ == "__main__":
    results.main()
