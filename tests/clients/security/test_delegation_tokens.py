"""Delegation tokens on three brokers with enforced ACLs: the four APIs, logins, and the end of sessions.

The long form runs the cases of SameAsKafka against Apache Kafka 4.4, too.
"""

import base64
import hmac
import json
import re
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent.parent / "support"), str(HERE.parent / "matrix")]
import clients
import drivers
import results
import sasl
import wire
from certificates import THIS_MACHINE, Authority
from cluster import BINARY, ClusterTest, Kafka, long_form
from process import run, wait_for
from schemas import APIS, ERRORS
from secured import ALLOW, LITERAL, OPERATIONS, RESOURCES, TOKEN_OPERATIONS, Secured, SecuredTest

SECRET = "a secret of more than thirty-two characters"
DAY_MS = 86_400_000
NOT_ALLOWED = "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED"
NAMES = {code: name for name, code in ERRORS.items()}


def principals(*names):
    return [{"principal_type": "User", "principal_name": name} for name in names]


def ask(connection, verb, **request):
    """The response, with the name of its code as "error"."""
    response = APIS[f"{verb}DelegationToken"].ask(connection, **request)
    return response | {"error": NAMES[response["error_code"]]}


def log_in(connection, token, mechanism="SCRAM-SHA-256"):
    return connection.log_in(token["token_id"], base64.b64encode(token["hmac"]).decode(), mechanism, extensions=",tokenauth=true")


def is_closed(connection):
    try:
        connection.api_versions()
    except TimeoutError:
        raise
    except OSError:
        return True
    return False


class SameAsKafka:
    """Needs `as_user(name)` for User:CN=name, `before_login()`, and a cluster with `properties`, `addresses` and `allow`."""

    def create(self, user="alice", **request):
        token = ask(self.as_user(user), "Create", **request)
        self.assertEqual("NONE", token["error"])
        wait_for(lambda: token["token_id"] in self.seen_by("root"), 10, "the broker knows the token")
        return token

    def seen_by(self, user, owners=None):
        return {each["token_id"]: each for each in ask(self.as_user(user), "Describe", owners=owners)["tokens"]}

    def test_times_and_hmac(self):
        token = self.create(renewers=principals("CN=yarn"))
        issued = token["issue_timestamp_ms"]
        self.assertEqual((DAY_MS, 7 * DAY_MS), (token["expiry_timestamp_ms"] - issued, token["max_timestamp_ms"] - issued))
        self.assertEqual(hmac.digest(SECRET.encode(), token["token_id"].encode(), "sha512"), token["hmac"])
        described = self.seen_by("yarn")[token["token_id"]]
        self.assertEqual(("CN=alice", token["hmac"], principals("CN=yarn")),
                         (described["principal_name"], described["hmac"], described["renewers"]))
        renewed = ask(self.as_user("yarn"), "Renew", hmac=token["hmac"], renew_period_ms=60_000)
        self.assertAlmostEqual(issued + 60_000, renewed["expiry_timestamp_ms"], delta=20_000)
        extended = ask(self.as_user("alice"), "Expire", hmac=token["hmac"], expiry_time_period_ms=2**63 - 1)
        self.assertEqual(token["max_timestamp_ms"], extended["expiry_timestamp_ms"])

    def test_error_codes(self):
        token, expired = self.create(), self.create(max_lifetime_ms=1)
        for verb in ("Renew", "Expire"):
            self.assertEqual("DELEGATION_TOKEN_OWNER_MISMATCH", ask(self.as_user("root"), verb, hmac=token["hmac"])["error"])
            self.assertEqual("DELEGATION_TOKEN_NOT_FOUND", ask(self.as_user("alice"), verb, hmac=b"unknown")["error"])
            self.assertEqual("DELEGATION_TOKEN_EXPIRED", ask(self.as_user("alice"), verb, hmac=expired["hmac"])["error"])
        group = [{"principal_type": "Group", "principal_name": "ops"}]
        self.assertEqual("INVALID_PRINCIPAL_TYPE", ask(self.as_user("alice"), "Create", renewers=group)["error"])

    def test_anonymous_callers_and_holders_cannot_use_the_apis(self):
        holder = self.before_login()
        log_in(holder, self.create())
        for connection in (holder, self.as_user(None)):
            self.assertEqual([NOT_ALLOWED] * 4, [ask(connection, verb)["error"] for verb in ("Create", "Renew", "Expire", "Describe")])

    def test_rights_on_users_and_tokens(self):
        for_dora = {"owner_principal_type": "User", "owner_principal_name": "dora"}
        self.assertEqual("DELEGATION_TOKEN_AUTHORIZATION_FAILED", ask(self.as_user("scheduler"), "Create", **for_dora)["error"])
        self.cluster.allow("User:CN=scheduler", "create_tokens", "user", "User:dora")
        first, second = (self.create("scheduler", **for_dora)["token_id"] for _ in range(2))
        self.assertEqual({first, second}, set(self.seen_by("scheduler")))
        self.assertEqual({first, second}, set(self.seen_by("root", principals("dora"))))
        self.assertEqual([{}, {}], [self.seen_by("auditor"), self.seen_by("root", [])])
        self.cluster.allow("User:CN=auditor", "describe", "delegation_token", first)
        self.assertEqual({first}, set(self.seen_by("auditor")))
        self.cluster.allow("User:CN=auditor", "describe_tokens", "user", "User:dora")
        self.assertEqual({first, second}, set(self.seen_by("auditor")))

    def test_wrong_logins_are_refused(self):
        token, revoked = self.create(), self.create()
        ask(self.as_user("alice"), "Expire", hmac=revoked["hmac"], expiry_time_period_ms=-1)
        wait_for(lambda: revoked["token_id"] not in self.seen_by("root"), 10, "the broker knows that it is revoked")
        for wrong in (token | {"hmac": revoked["hmac"]}, token | {"token_id": "unknown"}, revoked):
            self.assertRaises(wire.LoginFailed, log_in, self.before_login(), wrong)
        password = base64.b64encode(token["hmac"]).decode()
        self.assertRaises(wire.LoginFailed, self.before_login().log_in, token["token_id"], password)
        self.assertAlmostEqual(DAY_MS, log_in(self.before_login(), token, "SCRAM-SHA-512"), delta=60_000)

    @long_form
    def test_kafkas_tool(self):
        def tool(*words):
            return clients.java("delegation-tokens", "--bootstrap-server", self.cluster.addresses("SSL"),
                                "--command-config", self.cluster.properties("SSL", "tool"), *words)
        describe = ("--describe", "--owner-principal", "User:CN=tool")  # without an owner, the tool asks for no token
        created = tool("--create", "--max-life-time-period", "-1", "--renewer-principal", "User:yarn")
        row = re.search(r"(?m)^(\S{22}) +(\S{88}) +User:CN=tool +User:CN=tool +\[User:yarn\] .*", created)
        self.assertRegex(tool(*describe), rf"{row[1]} .* User:CN=tool +User:CN=tool +\[User:yarn\]")
        self.assertIn("Completed renew operation", tool("--renew", "--hmac", row[2], "--renew-time-period", "60000"))
        self.assertIn("Completed expire operation", tool("--expire", "--hmac", row[2], "--expiry-time-period", "-1"))
        self.assertIn("Total number of tokens : 0", tool(*describe))


class Tokens(SameAsKafka, SecuredTest):
    BROKERS = 3
    USERS = ("bob",)
    RIGHTS = "enforce"

    @classmethod
    def before_start(cls):
        cls.secret = cls.cluster.settings["delegation_token_secret_file"] = cls.folder / "token.secret"
        cls.secret.write_text(SECRET + "\n")

    def as_user(self, name, broker=0):
        return self.enterContext(self.cluster.connect(broker, "SSL", name))

    def before_login(self, broker=0, protocol="SASL_SSL"):
        return self.enterContext(self.cluster.connect(broker, protocol))

    def writable_topic(self, principal):
        name = self.topic()
        self.cluster.command("topic", "create", name, "-p", "1")
        self.cluster.allow(principal, "write", "topic", name)
        return name

    def test_nobody_gets_anothers_token_while_rights_are_not_enforced(self):
        token = self.create()
        self.addCleanup(self.cluster.set_rights, "enforce")
        self.cluster.set_rights("report")
        for_root = {"owner_principal_type": "User", "owner_principal_name": "CN=root"}
        self.assertEqual("DELEGATION_TOKEN_AUTHORIZATION_FAILED", ask(self.as_user("mallory"), "Create", **for_root)["error"])
        self.assertEqual({}, self.seen_by("mallory"))
        self.assertIn(token["token_id"], self.seen_by("alice"))

    def test_the_user_commands_say_that_tokens_remain(self):
        note = "delegation tokens of leaver stay valid"
        self.assertNotIn(note, self.cluster.command("user", "create", "leaver").stderr)
        self.assertIn(note, self.cluster.command("user", "password", "leaver").stderr)
        self.assertIn(note, self.cluster.command("user", "delete", "leaver").stderr)

    def test_the_password_leaves_only_over_tls(self):
        token = ask(self.enterContext(self.cluster.connect(0, "SASL_SSL", "bob")), "Create")
        plain = self.enterContext(self.cluster.connect(0, "SASL_PLAINTEXT", "bob"))
        self.assertEqual(NOT_ALLOWED, ask(plain, "Create")["error"])
        self.assertEqual({b""}, {each["hmac"] for each in ask(plain, "Describe", owners=None)["tokens"]})
        log_in(self.before_login(0, "SASL_PLAINTEXT"), token)
        self.cluster.command("backup", self.folder / "backup")
        stored = [file for file in self.cluster.data(0).rglob("*") if file.is_file()]
        backed_up = [file for file in (self.folder / "backup").rglob("*") if file.is_file()]
        texts = {file: file.read_bytes() for file in stored + backed_up} | {"log": self.cluster.logs().encode()}
        for secret in (token["hmac"], base64.b64encode(token["hmac"]), SECRET.encode()):
            self.assertEqual([], [name for name, text in texts.items() if secret in text])
        self.assertEqual({True, False}, {any(token["token_id"].encode() in texts[file] for file in files) for files in (stored, backed_up)})

    def test_a_holder_has_the_owners_rights_and_quota(self):
        allowed, other = self.writable_topic("User:CN=limited"), self.writable_topic("User:nobody")
        self.cluster.command("quota", "set", "--user", "CN=limited", "producer_byte_rate=1000")
        leader = self.as_user("root").leader(allowed)[1] - 1
        holder = self.before_login(leader)
        log_in(holder, self.create("limited"))
        self.assertEqual(ERRORS["TOPIC_AUTHORIZATION_FAILED"], holder.produce(other, wire.batch([b"v"], 0))[0])
        data = [{"name": allowed, "partition_data": [{"records": wire.batch([b"v" * 100_000], int(time.time() * 1000))}]}]
        response = APIS["Produce"].ask(holder, 9, transactional_id=None, acks=-1, timeout_ms=10_000, topic_data=data)
        self.assertEqual(0, response["responses"][0]["partition_responses"][0]["error_code"])
        self.assertGreater(response["throttle_time_ms"], 1000)

    def test_a_new_token_works_at_once_at_another_broker(self):
        controller = APIS["DescribeCluster"].ask(self.as_user("root"))["controller_id"] - 1
        owner, behind = self.as_user("alice", controller), (controller + 1) % 3
        for mechanism in list(sasl.HASHES) * 10:
            waiting = self.before_login(behind)
            log_in(waiting, ask(owner, "Create"), mechanism)

    def test_sessions_end_with_their_token(self):
        lapsing, shortened, revoked, kept = self.create(max_lifetime_ms=3000), self.create(), self.create(), self.create()
        sessions = [self.before_login(broker % 3) for broker in range(4)]
        for session, token in zip(sessions, (lapsing, shortened, revoked, kept), strict=True):
            log_in(session, token)
        ask(self.as_user("alice"), "Expire", hmac=shortened["hmac"], expiry_time_period_ms=1500)
        ask(self.as_user("alice"), "Expire", hmac=revoked["hmac"], expiry_time_period_ms=-1)
        for session in sessions[:3]:
            wait_for(lambda s=session: is_closed(s), 15, "the session has ended", 0.2)
        self.assertFalse(is_closed(sessions[3]))
        self.assertRaises(wire.LoginFailed, log_in, self.before_login(), lapsing)

    def test_a_broker_with_another_secret_says_so(self):
        token, other = self.create(), self.folder / "other.secret"

        def restart_with(file):
            self.cluster.kill(2)
            self.cluster.configure(2, delegation_token_secret_file=file)
            self.cluster.start()
        other.write_text("short" + " " * 40)
        refused = run([BINARY, "config", "check", self.cluster.config(2), "--set", f"delegation_token_secret_file={other}"], check=False)
        self.assertIn("fewer than 32 characters", refused.stderr + refused.stdout)
        other.write_text(SECRET.upper())
        restart_with(other)
        self.addCleanup(restart_with, self.secret)
        self.assertRaises(ConnectionError, log_in, self.before_login(2), token)
        self.assertRegex(self.cluster.command("cluster", "health", check=False).stderr, r"broker 3 cannot verify \d+ delegation token")
        log_in(self.before_login(1), token)
        self.assertEqual(["DELEGATION_TOKEN_NOT_FOUND", "NONE"],
                         [ask(self.as_user("alice", broker), "Renew", hmac=token["hmac"])["error"] for broker in (2, 1)])

    def test_kronika_logs_in_with_a_token(self):
        token, topic, file = self.create(), self.writable_topic("User:CN=alice"), self.folder / "token.properties"
        options = f'tokenauth=true username="{token["token_id"]}" password="{base64.b64encode(token["hmac"]).decode()}"'
        file.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
                        f"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required {options};\n")
        listed = run([BINARY, "topic", "list", "-b", self.cluster.addresses("SASL_PLAINTEXT"), "--command-config", file])
        self.assertIn(topic, listed.stdout)
        at_admin_port = run([BINARY, "broker", "list", "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}", "--command-config", file],
                            check=False)
        self.assertIn("User:CN=alice is not authorized for DESCRIBE", at_admin_port.stderr)

    @long_form
    def test_java_logs_in_at_every_broker(self):
        if reason := drivers.lacking("java") or drivers.absent_jars():
            self.skipTest(reason)
        done = run([*drivers.JVM, HERE / "TokenLogins.java", self.cluster.properties("SASL_SSL", "bob"), self.cluster.addresses("SASL_SSL"),
                    self.writable_topic("User:bob")], 120)
        self.assertEqual(["0", "1", "2"], done.stdout.split())

    def test_a_token_has_a_limited_number_of_renewers(self):
        self.assertEqual("INVALID_REQUEST", ask(self.as_user("alice"), "Create", renewers=principals(*["a"] * 33))["error"])

    def test_franz_go_logs_in_at_every_broker(self):
        driver = next(each for each in drivers.DRIVERS if each.name == "franz-go")
        if reason := driver.missing():
            self.skipTest(reason)
        call = {"call": "write_with_token", "bootstrap": self.cluster.addresses("SASL_SSL"), "topic": self.writable_topic("User:bob"),
                "authority": str(self.cluster.authority.certificate)}
        done = run([*driver.command, "calls"], environment={"SCRAM_USER": "bob", "SCRAM_PASSWORD": self.cluster.password("bob")},
                   stdin=json.dumps(call))
        self.assertIn("[0,1,2]", done.stdout)


class KafkaWithTokens(Kafka):
    """One broker, with the listeners SSL and SASL_SSL on the ports of two more."""

    client, properties = Secured.client, Secured.properties

    def __init__(self, folder):
        super().__init__(3, {}, folder)
        self._environment["KAFKA_BROKERS"] = "1"
        self.authority, self._pairs = Authority(folder), {}
        ports = {"PLAINTEXT": 0, "SSL": 1, "SASL_SSL": 2, "CONTROLLER": 100}
        listeners = ",".join(f"{name}://127.0.0.1:{self.port(offset)}" for name, offset in ports.items())
        self.PROPERTIES = [f"{key}={value}" for key, value in {
            "listeners": listeners, "advertised.listeners": listeners, "delegation.token.secret.key": SECRET,
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
            "sasl.enabled.mechanisms": ",".join(sasl.HASHES),
            **{f"listener.name.sasl_ssl.{name.lower()}.sasl.jaas.config":
               "org.apache.kafka.common.security.scram.ScramLoginModule required;" for name in sasl.HASHES},
            "ssl.client.auth": "requested", "ssl.truststore.type": "PEM", "ssl.truststore.location": self.authority.certificate,
            "ssl.keystore.type": "PEM", "ssl.keystore.location": self.authority.issue("CN=broker", THIS_MACHINE).both,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS;User:CN=root"}.items()]

    def addresses(self, _protocol):
        return f"127.0.0.1:{self.port(1)}"

    def allow(self, principal, operation, resource, name):
        acl = {"resource_type": RESOURCES.index(resource), "operation": (OPERATIONS + TOKEN_OPERATIONS).index(operation),
               "permission_type": ALLOW}
        named = {"resource_name": name, "principal": principal, "host": "*"}
        with wire.Connection(self.port(0)) as connection:
            APIS["CreateAcls"].ask(connection, creations=[acl | named | {"resource_pattern_type": LITERAL}])
            wanted = {"resource_type_filter": acl["resource_type"], "resource_name_filter": name, "pattern_type_filter": LITERAL,
                      "principal_filter": principal, "host_filter": "*", "operation": acl["operation"], "permission_type": ALLOW}
            wait_for(lambda: APIS["DescribeAcls"].ask(connection, **wanted)["resources"], 30, "the broker knows the ACL")


@long_form
class OnKafka(SameAsKafka, ClusterTest):
    BROKERS = 1
    missing = staticmethod(Kafka.missing)

    @classmethod
    def new_cluster(cls):
        return KafkaWithTokens(cls.folder)

    def as_user(self, name):
        tls = self.cluster.authority.context(self.cluster.client(name) if name else None)
        return self.enterContext(wire.Connection(self.cluster.port(1), 30, tls=tls))

    def before_login(self):
        return self.enterContext(wire.Connection(self.cluster.port(2), 30, tls=self.cluster.authority.context(None)))


if __name__ == "__main__":
    results.main()
