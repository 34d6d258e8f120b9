"""The examples of docs/develop/clients.md, each with every login and with a wrong secret.
The short form has the clients that start quickly.

Rights are enforced, and only the principal that the page names may use a case's topic and consumer group.
"""

import os
import re
import shutil
import sys
import unittest
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import manual
import results
import tokens
from certificates import Authority
from cluster import LONG_FORM, long_form
from process import ROOT, Process, wait_for
from secured import SecuredTest
from speaker import Speaker

PAGE = "clients.md"
PRINCIPALS = {"none": "User:ANONYMOUS", "certificate": "User:CN=app", "SCRAM-SHA-512": "User:app", "SCRAM-SHA-256": "User:app",
              "PLAIN": "User:app", "OAUTHBEARER": "User:service"}
JARS = Path.home() / ".cache" / "kronika-kafka" / "libs"
needs_jars = unittest.skipUnless(shutil.which("java") and (JARS / "complete").exists(), "not installed: Java or Kafka's jars")


def protocol_of(login):
    return "SSL" if login in ("none", "certificate") else "SASL_SSL"


def properties(login, password):
    first, *paragraphs = manual.under(PAGE, "client.properties")[0].split("\n\n")
    (chosen,) = (each for each in paragraphs if login in each.splitlines()[0])
    return f"{first}\n{chosen}\n".replace("=SCRAM-SHA-512", f"={login}").replace("PASSWORD", password)


class Examples(SecuredTest):
    BROKERS = 3 if LONG_FORM else 1
    PROTOCOLS = ("SSL", "SASL_SSL")
    SETTINGS: ClassVar = {"admin_tls": "true", "broker_defaults": "{group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 3}"}
    USERS = ("app",)
    RIGHTS = "enforce"

    @classmethod
    def before_start(cls):
        cls.issuer = tokens.Issuer(cls.folder)
        cls.cluster.settings |= cls.issuer.settings()
        # With the real ones' names: Java and Go show a certificate only if the broker asks for its authority.
        cls.wrong_authority, cls.wrong_key = Authority(cls.folder / "wrong"), tokens.Key(cls.folder, "RS256")
        cls.wrong_key.id = cls.issuer.key.id

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for login, principal in PRINCIPALS.items():
            for operation, resource in (("write", "topic"), ("read", "topic"), ("read", "group")):
                cls.cluster.allow(principal, operation, resource, login, prefixed=True)

    def setUp(self):
        self.here = self.folder / self.topic("reader")
        self.here.mkdir()
        self.environment = {"PATH": f"{self.here}:{clients.NEW_PYTHON.parent}:{os.environ['PATH']}"}

    def start(self, script, login, name, wrong=False):
        """A client without a login has no secret; the wrong one trusts another authority."""
        pair = self.wrong_authority.issue("CN=app") if wrong else self.cluster.client("app")
        trusted = self.wrong_authority if wrong and login == "none" else self.cluster.authority
        password = self.cluster.password("nobody" if wrong else "app")
        files = {"ca.pem": trusted.certificate.read_text(), "app.pem": pair.certificate.read_text(), "app.key": pair.key.read_text(),
                 "keystore.pem": pair.both.read_text(), "client.properties": properties(login, password), "run.sh": script,
                 "token": self.issuer.token("service", key=self.wrong_key if wrong else None)}
        for file, text in files.items():
            (self.here / file).write_text(text.replace("/run/app", str(self.here)))
        words = {"BROKERS": self.cluster.addresses(protocol_of(login)), "TOPIC": name, "GROUP": name, "LOGIN": login, "PASSWORD": password}
        return Process(["env", "-C", self.here, "bash", "-e", "run.sh"], self.here / f"{name}-{wrong}.log", self.environment | words)

    def refusals(self, login):
        label = 'result="failed"' if protocol_of(login) == "SSL" else 'event="login_failed"'
        lines = [line for broker in range(self.BROKERS) for line in self.cluster.get(broker, "/metrics").splitlines()]
        return sum(float(line.split()[-1]) for line in lines if re.match(f"kronika_(tls_handshakes|audit_events)_total.*{label}", line))

    def expect_refusal(self, script, login, name):
        """Some clients try again for minutes, so the brokers are asked. Node.js judges a broker only after the handshake."""
        before = self.refusals(login)
        with self.start(script, login, name, wrong=True) as client:
            wait_for(lambda: self.refusals(login) > before or (login == "none" and re.search("error: .*certificate", client.output())),
                     120, "the connection is refused")
        self.assertNotIn("hello", client.output().splitlines())

    def follow(self, script, logins=tuple(PRINCIPALS)):
        for login in logins:
            with self.subTest(login):
                name = self.topic(login)
                self.cluster.command("topic", "create", name, "-p", "1")
                with self.start(script, login, name) as client:
                    self.assertEqual(0, client.wait(300), client.output())
                self.assertIn("hello", client.output().splitlines())
                self.expect_refusal(script, login, name)
                self.assertEqual("hello\n", self.cluster.command("topic", "consume", name).stdout)
                self.assertEqual(1, Speaker(self, name, connect=self.cluster.as_root).committed(name))

    def save(self, heading, file):
        """Saves the section's program, and gives its command."""
        source, *script = manual.under(PAGE, heading)
        (self.here / file).write_text(source)
        return "".join(script)

    def follow_in_java(self, script):
        self.follow(manual.under(PAGE, "client.properties")[1] + script)

    def follow_in_go(self, heading, folder):
        built = Path.home() / ".cache" / "kronika-clients" / "go" / folder
        if not built.exists():
            self.skipTest(f"not installed: {heading} (tests/fetch.sh says why)")
        clients.copy_go_pins(ROOT / "tests/clients/matrix" / folder, self.here)
        self.environment |= {"GOTOOLCHAIN": "local", "GOPROXY": "off"}
        self.save("TLS in Go", "tls.go")
        self.follow(self.save(heading, "hello.go"))

    def test_each_section_has_a_case(self):
        self.assertEqual(["kcat", "librdkafka", "kafka-python", "kafkajs", "client.properties", "Kafka's tools", "Java", "franz-go",
                          "sarama"], manual.headings(PAGE))

    @clients.needs("kcat")
    def test_kcat(self):
        self.follow(*manual.under(PAGE, "kcat"), [login for login in PRINCIPALS if login != "OAUTHBEARER"])
        self.expect_refusal("kcat -L -b $BROKERS -X security.protocol=SASL_SSL -X ssl.ca.location=ca.pem -X sasl.mechanism=OAUTHBEARER "
                            "-X enable.sasl.oauthbearer.unsecure.jwt=true -X sasl.oauthbearer.config=principal=service", "OAUTHBEARER", "")

    @clients.needs(str(clients.NEW_PYTHON))
    def test_librdkafka(self):
        self.follow(self.save("librdkafka", "hello.py"), PRINCIPALS if LONG_FORM else ["OAUTHBEARER"])

    @long_form
    @clients.needs(str(clients.NEW_PYTHON))
    def test_kafka_python(self):
        self.follow(self.save("kafka-python", "hello.py"))

    def test_kafka_python_of_the_distribution(self):
        """Version 2.0 logs in with SaslHandshake v0."""
        clients.debian_kafka_python()
        self.environment["PATH"] = f"{clients.DEBIAN_PYTHON.parent}:{os.environ['PATH']}"
        script = "sed -i s/kafka.net.sasl.oauth/kafka.oauth/ hello.py\n" + self.save("kafka-python", "hello.py")
        self.follow(script, PRINCIPALS if LONG_FORM else ["SCRAM-SHA-512"])

    @long_form
    def test_kafkajs(self):
        clients.needs_kafkajs()
        (self.here / "node_modules").symlink_to(clients.KAFKAJS / "node_modules")
        self.follow(self.save("kafkajs", "hello.mjs"))

    @long_form
    @needs_jars
    def test_kafkas_tools(self):
        for tool in ("console-producer", "console-consumer"):
            file = self.here / f"kafka-{tool}.sh"
            file.write_text(f'#!/bin/sh\nexec "{ROOT}/bench/peer/kafka.sh" tool {tool} "$@"\n')
            file.chmod(0o755)
        self.follow_in_java(*manual.under(PAGE, "Kafka's tools"))

    @long_form
    @needs_jars
    def test_java(self):
        (self.here / "libs").symlink_to(JARS)
        self.environment["JDK_JAVA_OPTIONS"] = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
        self.follow_in_java(self.save("Java", "Hello.java"))

    @long_form
    @clients.needs("go")
    def test_franz_go(self):
        self.follow_in_go("franz-go", "franz_go")

    @long_form
    @clients.needs("go")
    def test_sarama(self):
        self.follow_in_go("sarama", "sarama")


if __name__ == "__main__":
    results.main()
