"""An operator who follows docs/secure/security.md.
Its three hosts are three brokers on this machine, each with ports and folders of its own.

A YAML block changes the node files, and brokers that run are restarted one after the other. A shell block runs once, or once for each
broker if it begins with "# on every host".
"""

import base64
import os
import re
import ssl
import urllib.request
from pathlib import Path

import doors
import manual
import ports
import secured
from cluster import BINARY, NO_SHARDS, SMALL_JOURNAL, Kronika
from process import run, wait_for

PAGE = "security.md"
BROKERS = 3
OFFSETS = {"9092": 0, "9093": secured.OFFSETS["SSL"], "9094": secured.OFFSETS["SASL_SSL"],
           "9192": ports.OFFSETS[1], "9644": ports.OFFSETS[2]}


def steps_of_the_move():
    return list(dict.fromkeys(block.heading for block in manual.blocks(PAGE) if block.heading[0].isdigit()))


class Operator(Kronika):
    OFFSETS = tuple(OFFSETS.values())

    def __init__(self, folder):
        super().__init__(BROKERS, {}, folder)
        self._new = []
        self.home = Path(folder) / "operator"
        self.home.mkdir()
        self.written = {}  # host1's node file in the page's own words
        for broker in range(BROKERS):
            self.config(broker).parent.mkdir(parents=True, exist_ok=True)
            self.config(broker).touch()
            self.configure(broker, admin_listener=self.here("127.0.0.1:9644", broker), **SMALL_JOURNAL | NO_SHARDS)
        (self.dir / "cluster").write_text(f"{BROKERS} {self.base_port}\n")  # founded, as far as cluster.sh is concerned

    def here(self, text, broker=0):
        def address(found):
            return f"127.0.0.1:{self.port(int(found[1]) - 1 if found[1] else broker) + OFFSETS[found[2]]}"
        text = re.sub(r"(?:host([123])|0\.0\.0\.0|127\.0\.0\.1):(9\d\d\d)\b", address, text)
        text = text.replace("/etc/kronika", str(self.config(broker).parent)).replace("/var/lib/kronika", str(self.data(broker)))
        return text.replace("-g kronika", f"-g {os.getgid()}")

    def type(self, script, broker=0, check=True):
        environment = {"PATH": f"{BINARY.resolve().parent}:{os.environ['PATH']}", "HOME": str(self.home), "ID": str(broker + 1),
                       "XDG_CONFIG_HOME": str(self.home / ".config"), "KRONIKA_ADMIN": self.here("127.0.0.1:9644", broker)}
        if "kronika profile" not in script and not (self.home / ".config").exists():
            environment["KRONIKA_BROKERS"] = self.here("127.0.0.1:9092", broker)
        return run(["env", "-C", self.home, "bash", "-ec", self.here(script, broker)], 120, check, environment)

    def get(self, broker, path):
        if "peer_tls: require" not in self.config(broker).read_text() or not (self.home / "certs/client-admin").exists():
            return super().get(broker, path)
        tls = ssl.create_default_context(cafile=self.home / "certs/ca.pem")
        tls.load_cert_chain(self.home / "certs/client-admin/keystore.pem")
        with urllib.request.urlopen(f"https://127.0.0.1:{self.admin_port(broker)}{path}", timeout=30, context=tls) as answer:
            return answer.read().decode()

    def console_topics(self, user=None, password=None):
        """The status and the text of the console's list of topics, as a browser on host1 gets it."""
        login = "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode() if user else None
        return doors.knock(doors.Door("admin", "POST", "/console/api/topics"), {"admin": f"http://127.0.0.1:{self.admin_port(0)}"},
                           authorization=login)

    def restart_and_wait(self, broker):
        self.restart(broker)
        wait_for(lambda: self.ready(broker), 60, f"broker {broker} is ready")
        wait_for(lambda: self.type("kronika cluster health --expect-brokers 3", check=False).returncode == 0, 60, "the cluster is healthy")

    def edit(self, text):
        keys = dict(re.findall(r"(?m)^(\w+): (.*?)(?: +#.*)?$", text))
        self.written |= keys
        for broker in range(1 if text.startswith("# on host1 only") else BROKERS):
            own = {key: self.here(value.replace("host1", f"host{broker + 1}"), broker) for key, value in keys.items()}
            self.configure(broker, **own | {"node_id": broker + 1})
            if self.config(broker).with_name("pid").exists():
                self.restart_and_wait(broker)

    def follow(self, heading):
        """What the section's commands print."""
        found = [block for block in manual.blocks(PAGE) if block.heading == heading]
        assert found, f"{PAGE} has no block under '{heading}'"
        told = ""
        for block in found:
            if block.language == "yaml":
                self.edit(block.text)
                continue
            script, starts, _ = block.text.partition("systemctl enable --now kronika")
            for broker in range(BROKERS if script.startswith("# on every host") else 1):
                told += self.type(script, broker).stdout
            if starts:
                self.start()
        self.check_as_written()
        return told

    def check_as_written(self):
        """The brokers here listen on loopback, which needs no allow_insecure; the page's own addresses do."""
        file = self.home / "as-written.yaml"
        text = "".join(f"{key}: {value}\n" for key, value in self.written.items())
        file.write_text(text.replace("/etc/kronika", str(self.config(0).parent)))
        run([BINARY, "config", "check", file])

    def login(self, user, told):
        """librdkafka's settings for the user whose password a command has printed in `told`."""
        return {"security.protocol": "SASL_SSL", "ssl.ca.location": str(self.home / "certs/ca.pem"), "sasl.mechanism": "SCRAM-SHA-512",
                "sasl.username": user, "sasl.password": re.search(r"shown only now: (\w+)", told)[1]}

    def properties(self, keys):
        """The options with which a command logs in so."""
        file = self.home / f"{keys['sasl.username']}-test.properties"
        file.touch(0o600)
        file.write_text("".join(f"{key}={value}\n" for key, value in keys.items()))
        return f"-b host1:9094 --command-config {file}"
