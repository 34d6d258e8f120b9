"""The admin port with TLS, a login and rights: every route with every right, the command line, and the console's visitors."""

import contextlib
import http.client
import json
import re
import socket
import sys
import urllib.parse
from base64 import b64encode
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import wire
from browser import BrowserTest
from certificates import THIS_MACHINE, Authority, replace
from cluster import BINARY
from process import ROOT, run, wait_for
from secured import OPERATIONS, SecuredTest
from speaker import Speaker

ANY_LOGIN, DESCRIBE, ALTER = {*OPERATIONS, "none"}, {"describe", "read", "write", "delete", "alter", "all"}, {"alter", "all"}
# A route of the table: a request, the rights on the cluster that admit it, and its status then. There is no broker 9.
ROUTES = {
    "/metrics": ("GET /metrics", DESCRIBE, 200),
    "/metrics/clients": ("GET /metrics/clients", DESCRIBE, 200),
    "/v1/status": ("GET /v1/status?only=brokers", DESCRIBE, 200),
    "/v1/openapi.json": ("GET /v1/openapi.json", ANY_LOGIN, 200),
    "/v1/health": ("GET /v1/health", DESCRIBE, 200),
    "/v1/mirrors": ("GET /v1/mirrors", DESCRIBE, 200),
    "/v1/founding": ("GET /v1/founding", ALTER, 200),
    "/v1/brokers": ("GET /v1/brokers", DESCRIBE, 200),
    "/v1/brokers/*/state": ("GET /v1/brokers/1/state", DESCRIBE, 200),
    "/v1/brokers/*/can-stop": ("GET /v1/brokers/9/can-stop", DESCRIBE, 404),
    "/v1/brokers/*/add": ("POST /v1/brokers/1/add?uuid=AgEAAAAAAAAAAAAAAAAAAA", ALTER, 409),
    "/v1/brokers/*/replace": ("POST /v1/brokers/9/replace?uuid=AgEAAAAAAAAAAAAAAAAAAA", ALTER, 409),
    "/v1/brokers/*/drain": ("POST /v1/brokers/9/drain", ALTER, 409),
    "/v1/brokers/*/undrain": ("POST /v1/brokers/1/undrain", ALTER, 200),
    "/v1/brokers/*/decommission": ("POST /v1/brokers/9/decommission", ALTER, 409),
    "/v1/check": ("POST /v1/check?x", ALTER, 400),
    "/v1/check/digest": ("POST /v1/check/digest", ALTER, 400),
    "/v1/check/*": ("GET /v1/check/1", DESCRIBE, 200),
    "/v1/balance": ("GET /v1/balance", DESCRIBE, 200),
    "/v1/balance/mode/*": ("POST /v1/balance/mode/x", ALTER, 409),
    "/v1/balance/release": ("POST /v1/balance/release?x", ALTER, 400),
    "/v1/storage": ("GET /v1/storage", DESCRIBE, 200),
    "/v1/storage/losses": ("GET /v1/storage/losses", ALTER, 409),
    "/v1/storage/claim": ("POST /v1/storage/claim", ALTER, 409),
    "/v1/storage/claim/own": ("POST /v1/storage/claim/own", ALTER, 409),
    "/v1/mirror/status": ("GET /v1/mirror/status", DESCRIBE, 200),
    "/v1/mirror/change": ("POST /v1/mirror/change", ALTER, 400),
    "/v1/mirror/promote": ("POST /v1/mirror/promote", ALTER, 400),
    "/v1/mirror/inspect/*": ("POST /v1/mirror/inspect/check", ALTER, 400),
    "/v1/recovery/survey": ("POST /v1/recovery/survey", ALTER, 200),
    "/v1/recovery/hold/*": ("POST /v1/recovery/hold/1", ALTER, 409),
    "/v1/recovery/plan/*": ("POST /v1/recovery/plan/0", ALTER, 409),
    "/v1/recovery/begin": ("POST /v1/recovery/begin", ALTER, 409),
    "/": ("GET /", ANY_LOGIN, 302),
    "/console": ("GET /console", ANY_LOGIN, 302),
    "/console/api/cluster": ("POST /console/api/cluster?x", DESCRIBE, 200),
    "/console/api/mirrors": ("POST /console/api/mirrors", DESCRIBE, 200),
    "/console/*": ("GET /console/", ANY_LOGIN, 200),
}
NO_PAGE = 501


class AdminTest(SecuredTest):
    def connect(self, certificate=None, broker=0, source="127.0.0.1"):
        where = {"host": "127.0.0.1", "port": self.cluster.admin_port(broker), "timeout": 60, "source_address": (source, 0)}
        if self.SETTINGS.get("admin_tls"):
            pair = self.cluster.client(certificate) if isinstance(certificate, str) else certificate
            connection = http.client.HTTPSConnection(**where, context=self.cluster.authority.context(pair))
        else:
            connection = http.client.HTTPConnection(**where)
        return self.enterContext(contextlib.closing(connection))

    def call(self, line, user=None, password=None, on=None, body=None):
        """The status and the text of the answer, on the connection `on` or a new one."""
        headers = {"X-Kronika-Console": "1"} | ({} if on else {"Connection": "close"})
        if user:
            headers["Authorization"] = "Basic " + b64encode(f"{user}:{password or self.cluster.password(user)}".encode()).decode()
        connection = on or self.connect()
        connection.request(*line.split(), body, headers)
        with connection.getresponse() as answer:
            return answer.status, answer.read().decode(errors="replace")

    def kronika(self, *words, config=None, broker=0):
        login = ["--command-config", config] if config else []
        return run([BINARY, *words, "--admin", f"127.0.0.1:{self.cluster.admin_port(broker)}", *login], check=False)

    def expect_trace(self, pattern):
        wait_for(lambda: any(re.search(f"audit event={pattern}", self.cluster.log(i)) for i in range(self.BROKERS)), 30, pattern)


class OnlySecureListeners(AdminTest):
    BROKERS = 3
    PROTOCOLS = ("SASL_SSL", "SSL")
    SETTINGS: ClassVar = {"admin_tls": "true", "broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 3}"}
    USERS = ("alice", "operator")
    RIGHTS = "enforce"

    def view(self, name, on=None, **form):
        status, text = self.call(f"POST /console/api/{name}", None if on else "alice", on=on, body=urllib.parse.urlencode(form))
        if status == NO_PAGE:
            self.skipTest(text)
        return json.loads(text) if status == 200 else status

    def test_every_route_with_every_right(self):
        table = re.findall(r'"(/\S*)",\s+Need::', (ROOT / "broker/admin/routes.h").read_text())
        self.assertCountEqual(table, ["/livez", "/readyz", "/readyz/replicas", "/v1/login/*", *ROUTES])
        for right in ("none", *OPERATIONS[2:]):
            self.cluster.allow(f"User:CN={right}", *(("all", "topic", "*") if right == "none" else (right, "cluster")))
            connection = self.connect(right)
            for line, rights, admitted in ROUTES.values():
                with self.subTest(line, right=right):
                    status, text = self.call(line, on=connection)
                    self.assertIn(status, (admitted, NO_PAGE) if right in rights else (403,), text)
        self.expect_trace('denied principal="User:CN=describe" address="127.0.0.1".*/drain.*ALTER')

    def test_only_the_probes_need_no_login(self):
        for line in (*(line for line, _, _ in ROUTES.values()), "HEAD /metrics", "GET /absent", "GET /livez/../metrics", "PUT /livez"):
            self.assertEqual(401, self.call(line)[0], line)
        self.assertEqual([200, 200], [self.call("GET /livez")[0], self.call("GET /readyz", "alice", "wrong")[0]])

    def test_wrong_logins(self):
        wrong = self.call("GET /", "alice", self.cluster.password("operator"))
        self.assertEqual((401, wrong), (wrong[0], self.call("GET /", "nobody")))
        for pair in (Authority(self.folder / "other").issue("CN=root"), self.cluster.authority.issue("CN=root", days=-1)):
            with self.assertRaises(OSError):
                self.call("GET /", on=self.connect(pair))
        self.expect_trace('login.failed principal="User:alice".*listener="admin"')
        self.expect_trace('login.failed .*listener="admin".*expired')
        self.assertNotIn(self.cluster.password("operator"), self.cluster.log(0))

    def test_an_open_connection_loses_its_right_and_its_user(self):
        self.cluster.add_user("leaver")
        self.cluster.allow("User:leaver", "describe", "cluster", host="127.0.0.2")
        connection = self.connect(source="127.0.0.2")
        self.assertEqual([403, 200], [self.call("GET /metrics", "leaver", on=each)[0] for each in (None, connection)])
        self.cluster.allow("User:leaver", "describe", "cluster", deny=True)
        self.assertEqual(403, self.call("GET /metrics", "leaver", on=connection)[0])
        self.assertNotIn("delegation tokens", self.cluster.command("user", "delete", "leaver").stderr)
        wait_for(lambda: self.call("GET /metrics", "leaver", on=connection)[0] == 401, 30, "the user is gone")

    def test_the_command_line_changes_a_broker_in_its_users_name(self):
        config, follower = self.cluster.properties("SASL_SSL", "operator"), self.cluster.status(0)["controller"] % 3
        self.assertIn("admin_tls", self.kronika("broker", "list").stderr)
        self.assertIn("--command-config", self.kronika("broker", "list", config=self.cluster.properties("SSL", None)).stderr)
        self.cluster.allow("User:operator", "describe", "cluster")
        self.assertIn("is not authorized for ALTER", self.kronika("broker", "drain", "3", config=config).stderr)
        self.assertEqual(3, self.kronika("broker", "list", config=config).stdout.count("serving"))
        self.cluster.allow("User:operator", "alter", "cluster")
        wait_for(lambda: self.cluster.command("cluster", "health", check=False).returncode == 0, 60, "all replicas are in sync")
        for verb in ("drain", "undrain"):
            done = self.kronika("broker", verb, "3", config=config, broker=follower)
            self.assertEqual(0, done.returncode, done.stderr)
        self.expect_trace('change principal="User:operator" address="127.0.0.1"')

    def test_a_visitor_of_the_console_sees_what_the_rights_allow(self):
        self.assertEqual(404, self.view("group", group="mine"))
        for topic in ("mine", "listed", "hidden"):
            self.cluster.command("topic", "create", topic, "-p", "3")
            for partition in "012":
                self.cluster.command("topic", "produce", topic, "--partition", partition, stdin=f"{topic} {partition}\n")
            self.cluster.command("topic", "consume", topic, "--group", topic, "-n", "3")
        self.cluster.allow("User:alice", "read", "topic", "mine")
        self.cluster.allow("User:alice", "describe", "topic", "listed")
        self.cluster.allow("User:alice", "describe", "group", "mine")
        self.assertEqual(["listed", "mine"], [each["name"] for each in self.view("topics")["topics"]])
        self.assertGreater(len({each["leader"] for each in self.view("partitions", topic="mine")["partitions"]}), 1)
        newest = {"from": "newest"}
        self.assertEqual(3, len(self.view("records", topic="mine", **newest)["records"]))
        self.assertEqual([("mine", "0")], [(each["group"], each["lag"]) for each in self.view("groups")["groups"]])
        self.assertEqual(3, len(self.view("group", group="mine")["partitions"]))
        for broker in range(3):
            self.assertNotIn('denied principal="User:alice"', self.cluster.log(broker))

        self.assertEqual([403] * 3, [self.view("record", topic="listed", partition=partition, at=0) for partition in range(3)])
        self.assertEqual([403] * 3, [self.view("records", topic=topic, **newest) for topic in ("listed", "hidden", "absent")])
        self.assertEqual([403] * 2, [self.view("configs", topic="mine"), self.view("configs", broker=2)])
        self.assertEqual([404] * 2, [self.view(name, group="hidden") for name in ("group", "members")])

        # A member of the group reads a hidden topic, too. The lag of the other one is still told.
        member = Speaker(self, "mine", connect=self.cluster.as_root)
        self.assertEqual(0, member.join(session_ms=60_000))
        member.sync(bytes(2) + wire.array([wire.string("hidden") + wire.array([bytes(4)])]) + wire.blob(b""))
        self.assertEqual([("0", True)], [(each["lag"], each["lag_is_partial"]) for each in self.view("groups")["groups"]])

        self.cluster.allow("User:CN=near", "read", "topic", "hidden", host="127.0.0.2")
        self.assertEqual(403, self.view("records", self.connect("near"), topic="hidden", **newest))
        self.assertEqual(3, len(self.view("records", self.connect("near", source="127.0.0.2"), topic="hidden", **newest)["records"]))
        self.cluster.allow("User:CN=near", "describe", "cluster")
        self.assertIn("only the topics that you may", str(self.view("cluster", self.connect("near"))["notes"]))
        root = self.connect("root")
        self.assertEqual(3, len(self.view("groups", root)["groups"]))
        self.assertIn(("node.id", "2"), [(each["name"], each["value"]) for each in self.view("configs", root, broker=2)["configs"]])
        self.assertEqual([True] * 3, ["disk_bytes" in each for each in self.view("cluster", root)["brokers"]])

    def test_without_a_quorum_a_super_users_certificate_gets_in(self):
        self.addCleanup(self.cluster.start)
        for broker in range(3):
            self.cluster.kill(broker)
        self.cluster.restart(0)
        wait_for(lambda: self.cluster.status(0)["broker"]["state"] == "running", 60, "the broker has read its disk")
        self.assertEqual([401, 503], [self.call("GET /v1/status", user)[0] for user in (None, "root")])
        self.assertEqual(0, self.kronika("broker", "list", config=self.cluster.properties("SSL")).returncode)
        self.assertIn("waiting for quorum", str(self.view("cluster", self.connect("root"))["reasons"]))


class LoginWithoutRights(AdminTest):
    SETTINGS: ClassVar = {"admin_tls": "true", "admin_login": "required"}

    def test_any_login_will_do(self):
        self.assertEqual([401, 200], [self.call("GET /metrics", on=self.connect(name))[0] for name in (None, "anybody")])

    def test_new_files_are_used_and_end_a_certificates_connection(self):
        def serial():
            with contextlib.closing(self.connect()) as connection:
                connection.connect()
                return int(connection.sock.getpeercert()["serialNumber"], 16)
        kept = self.connect("anybody")
        self.assertEqual(200, self.call("GET /metrics", on=kept)[0])
        pair = self.cluster.authority.issue("CN=broker", THIS_MACHINE)
        pair.copy_to(self.cluster.server)
        wait_for(lambda: serial() == pair.serial, 20, "the new certificate is served", 0.2)
        with self.assertRaises(OSError):
            self.call("GET /metrics", on=kept)

    def test_silent_connections_of_one_address_keep_nobody_else_out(self):
        for _ in range(80):
            self.enterContext(socket.create_connection(("127.0.0.1", self.cluster.admin_port(0)), 30, ("127.0.0.2", 0)))
        self.assertEqual(200, self.call("GET /livez")[0])

    def test_the_command_line_refuses_an_unknown_authority(self):
        config = f"security.protocol=SSL\nssl.ca.location={Authority(self.folder, 'other').certificate}\n"
        done = self.kronika("broker", "list", config=replace(self.folder / "other.properties", config.encode()))
        self.assertNotEqual(0, done.returncode)
        self.assertIn("certificate", done.stderr)


class WithoutTls(AdminTest):
    USERS = ("alice",)

    def test_from_off_to_enforce(self):
        def statuses():
            return [self.call("GET /metrics", *login)[0] for login in ((), ("alice", "wrong"), ("alice",), ("root",))]
        self.assertEqual([200] * 4, statuses())
        self.cluster.set_rights("report")
        self.assertEqual([200] * 4, statuses())
        for name in ("ANONYMOUS", "alice"):
            self.expect_trace(f'would.deny principal="User:{name}".*GET /metrics')
        self.cluster.set_rights("enforce")
        self.assertEqual([401, 401, 403, 200], statuses())
        for protocol in ("SASL_SSL", "SASL_PLAINTEXT"):
            done = self.kronika("broker", "list", config=self.cluster.properties(protocol))
            self.assertIn("serving", done.stdout, done.stderr)


class InABrowser(SecuredTest, BrowserTest):
    """The first listener has no login, and ANONYMOUS may do more there than the visitor."""

    USERS = ("alice",)
    RIGHTS = "enforce"

    def test_a_visitor_logs_in(self):
        for topic in ("mine", "hidden"):
            self.cluster.command("topic", "create", topic)
        self.cluster.command("topic", "produce", "mine", stdin="hello\n")
        self.cluster.allow("User:ANONYMOUS", "all", "topic", "*")
        self.cluster.allow("User:alice", "read", "topic", "mine")
        self.browser.get(self.origin.replace("//", f"//alice:{self.cluster.password('alice')}@") + "/console/")
        self.expect_text("User:alice is not authorized for DESCRIBE on the cluster")
        self.screenshot("no-right")
        self.browser.get_log("performance")  # its addresses hold the login, which tearDown would take for another origin
        self.open("topics")
        self.expect_rows(["mine"], "Topics", "Topic")
        self.open("records", topic="mine")
        self.expect_rows(["hello"], "Records", "Value")


if __name__ == "__main__":
    results.main()
