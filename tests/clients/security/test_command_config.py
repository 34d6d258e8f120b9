"""--command-config: the command line over TLS and SASL, the files that people have, and what it says when it is refused."""

import base64
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
import schemas
from certificates import Authority, replace
from cluster import BINARY, LONG_FORM
from process import Process, run, wait_for
from relay import Relay
from secured_commands import CommandTest
from tokens import Issuer

# A command that tried again would outlast the test's limit for it.
PATIENT = "--timeout-ms 600000"
SECRET = "store-secret"


class Configs(CommandTest):
    USERS = ("alice",)
    RIGHTS = "enforce"

    @classmethod
    def before_start(cls):
        cls.issuer = Issuer(cls.folder)
        cls.cluster.settings |= cls.issuer.settings() | {
            "broker_defaults": "{connection.failed.authentication.delay.ms: 0, group.initial.rebalance.delay.ms: 0}"}

    def config(self, protocol="SASL_SSL", user="root", **changes):
        return self.file(self.cluster.rdkafka(protocol, user) | {key.replace("_", "."): value for key, value in changes.items()})

    def token_config(self, file):
        return self.config(user=None, sasl_mechanism="OAUTHBEARER", sasl_oauthbearer_token_endpoint_url=f"file://{file}")

    def test_records_pass_with_every_protocol_and_mechanism(self):
        value = "x" * 300_000 + "\n"
        ways = [(way[0], self.cluster.properties(way[0], "root", way[1])) for way in (
            ("SSL", None), ("SASL_SSL", "PLAIN"), ("SASL_SSL", "SCRAM-SHA-512"), ("SASL_PLAINTEXT", "SCRAM-SHA-256"))]
        ways.append(("SASL_SSL", self.token_config(self.file(self.issuer.token("root") + "\r\n"))))
        self.call("topic create passing -p 1")
        for count, (listener, config) in enumerate(ways, 1):
            self.call("topic produce passing", listener=listener, config=config, stdin=value)
            self.assertEqual(value * count, self.call("topic consume passing", listener=listener, config=config))

    def test_the_console_tools_take_their_older_flags(self):
        self.call("topic create console")
        for line, flag in (("producer", "--producer.config"), ("consumer --from-beginning --max-messages 1", "--consumer.config")):
            *words, _, config = self.words(f"kafka-console-{line} --topic console")
            done = run([*words, flag, config], stdin="hello\n")
            self.assertNotIn("no effect", done.stderr)
        self.assertIn("hello", done.stdout)

    def test_forms_of_stores(self):
        pair, authority = self.cluster.client("root"), self.cluster.authority.certificate

        def openssl(*words):
            run(["openssl", *words, "-passout", f"pass:{SECRET}", "-out", made := self.file("")])
            return made

        def inline(file):
            return " \\\n  ".join(file.read_text().splitlines())
        (hashed := self.folder / "hashed").mkdir()
        (hashed / "ca.pem").write_bytes(authority.read_bytes())
        run(["openssl", "rehash", hashed])
        bundle = ("pkcs12", "-export", "-in", pair.both)
        forms = [{"ssl_keystore_location": openssl(*bundle, *old), "ssl_keystore_password": SECRET} for old in ((), ("-legacy",))]
        forms += [{"ssl_certificate_location": pair.certificate, "ssl_key_location": openssl(*how, "-in", pair.key),
                   "ssl_key_password": SECRET}
                  for how in (("pkcs8", "-topk8"), ("ec", "-aes128"))]
        forms += [{"ssl_keystore_location": pair.both} | more for more in (
            {"ssl_ca_location": None, "ssl_truststore_location": openssl("pkcs12", "-export", "-nokeys", "-in", authority),
             "ssl_truststore_password": SECRET},
            {"ssl_ca_location": hashed}, {"ssl_ca_location": authority.relative_to(self.folder)}, {"ssl_protocol": "TLSv1.2"})]
        forms.append({"ssl_ca_location": None, "ssl_truststore_certificates": inline(authority), "ssl_keystore_key": inline(pair.key),
                      "ssl_keystore_certificate_chain": inline(pair.certificate)})
        for form in forms:
            with self.subTest(list(form)):
                self.call("user list", listener="SSL", config=self.config("SSL", None, **form))
                for name in (name for name in form if name.endswith("password")):
                    said = self.call("user list", code=2, listener="SSL", config=self.config("SSL", None, **form | {name: SECRET + "x"}))
                    self.assertRegex(said, "password.* wrong")
                    self.assertNotIn(SECRET, said)

    @clients.needs("keytool")
    def test_the_advice_for_a_jks_store_works(self):
        if not LONG_FORM:
            self.skipTest("long form: it starts Java twice")
        store = self.folder / "trust store.jks"
        run(["keytool", "-importcert", "-noprompt", "-file", self.cluster.authority.certificate, "-keystore", store, "-storetype", "JKS",
             "-storepass", SECRET])
        keys = {"ssl_ca_location": None, "ssl_truststore_password": SECRET}
        said = self.call("user list", code=2, config=self.config(ssl_truststore_location=store, **keys))
        run(["sh", "-c", f"{said.split('`')[1]} -srcstorepass {SECRET} -deststorepass {SECRET}"])
        self.call("user list", config=self.config(ssl_truststore_location=f"{store}.p12", **keys))

    def test_files_as_people_save_them(self):
        text = self.cluster.properties().read_text()
        spread = text.replace(" username", " \\\n\tusername").replace(" password", " \\\n  password")
        for saved in ("\ufeff" + spread.replace("\n", "\r\n"), text.replace('"', "'"),
                      text.replace("=", " = ").replace("\n", "  \n\n# note\n"),
                      text.replace("SASL_SSL", "sasl_ssl").replace(";", "")):
            self.call("user list", config=self.file(saved))
        password = r"""a\b"c';= #ü"""
        self.call("user create odd,=name --password-file -", stdin=password)
        escaped = password.replace("\\", "\\" * 4).replace('"', r'\\"')
        self.call("topic list", config=self.config(sasl_username="odd,=name", sasl_password=password))
        self.call("topic list", config=self.file(text.replace('"root"', '"odd,=name"').replace(self.cluster.password("root"), escaped)))

    def test_a_wrong_file_names_the_cause(self):
        text = self.cluster.properties().read_text()
        for config, cause in (
                (self.folder / "none", "No such file"), (self.file(text + "\0"), "not a text file"),
                (self.file(text.replace(" password", "\npassword")), "backslash"),
                (self.file(text.replace('"', "\u201d")), "straight quotes"),
                (self.file(text.replace("\n", " ")), "security.protocol must be"),
                (self.file(text.replace("\nsasl", " sasl") + "security.protocol=SSL"), "ssl.truststore.location"),
                (self.config(security_protocol=None), "without security.protocol"), (self.config(sasl_mechanism="NTLM"), "not NTLM"),
                (self.config(ssl_ca_location=self.file("")), "is empty"),
                (self.config(ssl_ca_location=self.file(b"\xfe\xed\xfe\xed")), "keytool"),
                (self.config(enable_ssl_certificate_verification="false"), "not supported"),
                (self.config("SSL", ssl_key_location=self.cluster.client("alice").key), "does not belong"),
                (self.token_config(self.file("Bearer abc")), "one token")):
            with self.subTest(cause):
                self.assertIn(cause, self.call("topic list", code=2, config=config))

    def test_a_refused_connection_ends_at_once_with_its_cause(self):
        other = Authority(self.folder, "other")
        for listener, config, cause in (
                ("SSL", self.config("PLAINTEXT"), "this listener requires TLS"), ("PLAINTEXT", self.config("SSL"), "does not use TLS"),
                ("SASL_SSL", self.config("SSL"), "requires authentication"),
                ("SASL_PLAINTEXT", self.config("PLAINTEXT"), "requires authentication"),
                ("SSL", self.config(), "does not use SASL authentication"),
                ("SASL_SSL", self.config(sasl_mechanism="GSSAPI"), "does not offer GSSAPI"),
                ("SASL_PLAINTEXT", self.config("SASL_PLAINTEXT", sasl_mechanism="PLAIN"), "does not offer PLAIN"),
                ("SASL_SSL", self.config(ssl_ca_location=other.certificate), "not signed by a trusted CA"),
                ("SASL_SSL", self.config(ssl_ca_location=None), "not signed by a trusted CA"),
                ("SSL", self.config("SSL", None, ssl_keystore_location=other.issue("CN=root").both), "rejected the client certificate"),
                ("SASL_SSL", self.config(sasl_username="alice"), "authentication failed for user alice"),
                ("SASL_SSL", self.token_config(self.file(self.issuer.token("root", -60))), "check its expiry")):
            for line in ("topic produce t", "group describe g"):
                with self.subTest(cause, line=line):
                    self.assertIn(cause, self.call(f"{line} {PATIENT}", code=1, listener=listener, config=config, stdin="x\n"))

    def test_a_broker_has_to_prove_that_it_knows_the_user(self):
        cluster = self.cluster

        class Listener:
            brokers = 1

            def port(self, broker):
                return cluster.port(broker, "SASL_PLAINTEXT")
        relay = Relay(Listener())
        self.addCleanup(relay.close)
        for pattern, wrong, cause in ((rb"^v=.*", b"v=" + base64.b64encode(bytes(32)), "signature"), (rb"^v=.*", b"", "signature"),
                                      (rb"^r=", b"r=-", "nonce"), (rb",i=4096", b",i=1", "iteration count")):
            def change(exchange, pattern=pattern, wrong=wrong):
                exchange.forward()
                return exchange.answer(exchange.response | {"auth_bytes": re.sub(pattern, wrong, exchange.response["auth_bytes"])})
            relay.watch(schemas.APIS["SaslAuthenticate"], change)
            done = run([BINARY, "topic", "list", "-b", relay.bootstrap, "--command-config", self.config("SASL_PLAINTEXT")], check=False)
            self.assertEqual(1, done.returncode)
            self.assertIn(f"SCRAM {cause} is invalid", done.stderr)

    def test_a_missing_right_is_never_a_success(self):
        history = self.folder / "history"
        self.call(f"verify write --topic seen --seconds 1 --producers 1 --history {history}")
        self.call("topic create hidden")
        self.call("acl add --user alice --topic seen --operation describe")
        self.call("acl add --user alice --group own --operation all")
        self.call("group reset-offsets own --topic seen --to-earliest")
        own = ["cluster health", "cluster status", "cluster elect-leaders", "config list", "config set log.retention.ms=1",
               "partition moves",
               "group describe g", "group delete g", "user list", "user create x", "user delete root", "acl list", "acl remove --yes",
               "acl add --user alice --cluster --operation all", "rights show", "rights off", "topic create new",
               "txn describe t", "txn abort t", f"verify transactions --seconds 600 --history {history}2",
               f"verify check {history} --settle-seconds 600"]
        links = ["acls --list", "log-dirs --describe", "metadata-quorum describe --status", "configs --describe --entity-type users",
                 "reassign-partitions --list", "consumer-groups --describe --group g", "consumer-groups --delete --group g",
                 "leader-election --election-type preferred --all-topic-partitions", "topics --create --topic new",
                 "topics --delete --topic seen"]
        for topic in ("seen", "hidden"):
            own += [line.format(topic) for line in (
                "topic produce {}", "topic consume {} -f", "topic consume {} --group own", "topic describe {}", "topic delete {}",
                "topic consume {} -f --share g",
                "topic alter {} -c retention.ms=1", "topic add-partitions {} -p 99", "topic trim {}:0 --before 1",
                "partition move {} --to 1",
                "group reset-offsets own --topic {} --to-latest", "group delete-offsets own --topic {}", "bench consume --topic {}",
                "bench produce --topic {} --seconds 600", f"verify run --topic {{}} --seconds 600 --history {history}2")]
            offsets = self.file(f'{{"version":1,"partitions":[{{"topic":"{topic}","partition":0,"offset":0}}]}}')
            links += [f"delete-records --offset-json-file {offsets}", *(f"{line} --topic {topic}" for line in (
                "console-share-consumer",
                "console-producer", "console-consumer", "configs --describe", "consumer-groups --delete-offsets --group own",
                "consumer-groups --reset-offsets --to-latest --execute --group own"))]
        for line in [f"{line} {PATIENT}" for line in own] + [f"kafka-{line}" for line in links]:
            with self.subTest(line):
                self.assertRegex(self.call(line, user="alice", code=1, stdin="x\n"), "(?i)authorization.failed")

    def test_health_needs_the_cluster_and_all_topics(self):
        for user, first, second in (("one", "--cluster", "--topic '*'"), ("two", "--topic '*'", "--cluster")):
            self.call(f"acl add --user CN={user} {first} --operation describe")
            self.assertIn("needs the describe permission", self.call("cluster health", code=1, listener="SSL", user=user))
            self.call(f"acl add --user CN={user} {second} --operation describe")
            self.assertEqual("healthy\n", self.call("cluster health", listener="SSL", user=user))

    def test_environment_and_profiles_name_the_file(self):
        def kronika(*words, **variables):
            return run([BINARY, *words], check=False, environment={"XDG_CONFIG_HOME": str(self.folder)} | variables).returncode
        address, root, alice = self.cluster.addresses("SASL_SSL"), str(self.config()), str(self.config(user="alice"))
        self.assertEqual(0, kronika("user", "list", "-b", address, KRONIKA_COMMAND_CONFIG=root))
        self.assertEqual(0, kronika("profile", "set", "p", "-b", address, "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}",
                                    "--command-config", root))
        self.assertEqual(0, kronika("profile", "use", "p"))
        for command in (("user", "list"), ("broker", "list"), ("cluster", "founding")):
            self.assertEqual(0, kronika(*command))
            self.assertEqual(1, kronika(*command, KRONIKA_COMMAND_CONFIG=alice))
            self.assertEqual(0, kronika(*command, "--profile", "p", KRONIKA_COMMAND_CONFIG=alice))
        self.assertEqual(1, kronika("user", "list", "-b", address), "the profile's login goes only to the profile's address")
        self.assertEqual(1, kronika("user", "list", KRONIKA_BROKERS=address))


class ShortSessions(CommandTest):
    USERS = ("alice",)

    @classmethod
    def before_start(cls):
        cls.issuer = Issuer(cls.folder)
        cls.cluster.settings |= cls.issuer.settings() | {
            "broker_defaults": "{connections.max.reauth.ms: 4000, group.initial.rebalance.delay.ms: 0}"}

    def test_long_commands_outlive_their_sessions(self):
        self.call("topic create long -p 1")
        token = self.file(self.issuer.token("alice"))
        config = self.file(self.cluster.rdkafka(user=None) | {
            "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": f"file:{token}"})
        with Process(self.words("topic consume long -f --group g", config=config), self.folder / "read") as reader:
            # A plain producer repeats nothing, so a session that is cut shows as unknown records.
            written = self.json(f"verify write --seconds 5 --producers 0 --plain-producers 1 --rate 20000 --history {self.folder}/history")
            self.assertEqual(0, written[0]["unknown"])
            self.call("topic produce long", stdin="late\n")
            wait_for(lambda: "late" in reader.output(), 30, "the record is read")
            self.assertNotIn("session expired", self.cluster.log(0))
            replace(token, self.issuer.token("alice", -60).encode())
            self.assertEqual(1, reader.wait(30))
            self.assertIn("check its expiry", reader.output())


class StrictListener(CommandTest):
    @classmethod
    def before_start(cls):
        cls.cluster.authority.issue("CN=broker", ("localhost",)).copy_to(cls.cluster.server)
        cls.cluster.settings["tls_client_auth"] = "required"

    def test_the_host_name_is_verified_and_a_missing_certificate_named(self):
        self.assertIn("is not valid for 127.0.0.1", self.call("topic list", code=1, listener="SSL"))
        run([BINARY, "topic", "list", "-b", f"localhost:{self.cluster.port(0, 'SSL')}", "--command-config", self.cluster.properties("SSL")])
        for version in ("TLSv1.2", "TLSv1.3"):
            keys = {"ssl.endpoint.identification.algorithm": "", "ssl.enabled.protocols": version}
            self.call("topic list", listener="SSL", config=self.file(self.cluster.rdkafka("SSL") | keys))
            said = self.call("topic list", code=1, listener="SSL", config=self.file(self.cluster.rdkafka("SSL", None) | keys))
            self.assertIn("ssl.keystore.location", said)


if __name__ == "__main__":
    results.main()
