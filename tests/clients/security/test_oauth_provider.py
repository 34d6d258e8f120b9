"""Brokers that fetch signing keys from an identity provider on loopback, and clients that get their tokens from it."""

import json
import os
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import ClassVar
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
import tokens
import wire
from certificates import THIS_MACHINE, Authority
from cluster import BINARY, LONG_FORM
from process import run, wait_for
from secured import SecuredTest

OAUTH = "org.apache.kafka.common.security.oauthbearer"


class ProviderTest(SecuredTest):
    @classmethod
    def before_start(cls):
        authority = Authority(cls.folder, "provider")
        cls.ca = authority.certificate
        cls.provider = cls.enterClassContext(tokens.Provider(cls.folder, authority.issue("CN=provider", THIS_MACHINE)))
        cls.cluster.settings |= cls.provider.settings() | {"oauth_keys_ca_file": cls.ca, "oauth_audiences": f"[second, {tokens.AUDIENCE}]"}

    def setUp(self):
        self.provider.fault = None
        wait_for(lambda: self.cluster.metric(0, "kronika_oauth_keys_refused") == 0, 30, "the provider responds")

    def log_in(self, **options):
        with self.cluster.connect() as connection:
            connection.log_in(None, self.provider.token("alice", **options), "OAUTHBEARER")

    def restart(self, **keys):
        self.cluster.kill(0)
        self.cluster.configure(0, **keys)
        self.cluster.start()

    def rdkafka(self):
        return self.cluster.rdkafka(user=None) | {
            "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.method": "oidc", "https.ca.location": str(self.ca),
            "sasl.oauthbearer.token.endpoint.url": f"{self.provider.url}/token", "sasl.oauthbearer.scope": "read write",
            "sasl.oauthbearer.client.id": "rdkafka", "sasl.oauthbearer.client.secret": self.provider.secret}

    def java(self):
        return {"security.protocol": "SASL_SSL", "ssl.truststore.type": "PEM", "sasl.mechanism": "OAUTHBEARER",
                "ssl.truststore.location": self.cluster.authority.certificate,
                "sasl.login.callback.handler.class": f"{OAUTH}.OAuthBearerLoginCallbackHandler",
                "sasl.oauthbearer.token.endpoint.url": f"{self.provider.url}/token",
                "sasl.jaas.config": f'{OAUTH}.OAuthBearerLoginModule required clientId="java" clientSecret="{self.provider.secret}" '
                                    f'scope="read write" extension_pool="a" ssl.truststore.type=PEM ssl.truststore.location="{self.ca}";'}

    def properties(self, keys):
        file = self.folder / "client.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in keys.items()))
        return file


class KeysAndTokens(ProviderTest):
    SETTINGS: ClassVar = {"oauth_keys_refresh_seconds": 1}

    def list_topics(self, keys, check=True):
        return run([BINARY, "topic", "list", "-b", self.cluster.addresses("SASL_SSL"), "--command-config", self.properties(keys)],
                   check=check)

    def test_any_listed_audience_passes(self):
        self.log_in(aud="second")
        self.log_in(aud=["other", tokens.AUDIENCE])
        self.assertRaises(wire.LoginFailed, self.log_in, aud="other")

    def test_a_new_key_passes_at_the_first_attempt_and_a_removed_one_is_rejected(self):
        old, self.provider.key = self.provider.key, tokens.Key(self.folder)
        self.provider.publish(self.provider.key.jwk)
        self.log_in()
        self.assertRaises(wire.LoginFailed, self.log_in, key=old)

    def test_failed_fetches_keep_the_keys_and_disconnect_tokens_with_unknown_ones(self):
        self.log_in()
        for fault in ((503, b""), (302, b""), (200, b'{"keys": []}')):
            self.provider.fault = fault
            self.assertRaises(ConnectionError, self.log_in, header={"kid": "unknown"})
            self.log_in()
        wait_for(lambda: "the key set is empty" in self.cluster.command("cluster", "health", check=False).stderr, 30, "health says why")
        self.assertEqual(1, self.cluster.metric(0, "kronika_oauth_keys_refused"))
        self.assertNotIn("/moved", self.provider.paths)
        self.provider.fault = (200, self.provider.file.read_bytes() + b" " * 100_000)
        wait_for(lambda: self.cluster.metric(0, "kronika_oauth_keys_refused") == 0, 30, "a large key set is accepted")

    def test_without_the_provider_a_restart_uses_the_cache_of_the_same_url_only(self):
        self.log_in()
        self.provider.fault = (503, b"")
        self.restart(oauth_keys=f"{self.provider.url}/other")
        self.assertRaises(ConnectionError, self.log_in)
        self.restart(oauth_keys=f"{self.provider.url}/keys")
        self.log_in()

    def test_a_command_requests_one_token(self):
        self.provider.grants.clear()
        self.list_topics(self.java())
        self.list_topics(self.rdkafka())
        self.assertEqual([("java", "read write"), ("rdkafka", "read write")], self.provider.grants)

    def test_a_command_explains_why_it_has_no_token(self):
        for change, fault, text in (({"sasl.oauthbearer.client.secret": "not-this-one"}, None, "401 (invalid_client)"),
                                    ({"sasl.oauthbearer.client.id": ""}, None, "needs clientId"),
                                    ({"https.ca.location": self.cluster.authority.certificate}, None, "must be in https.ca.location"),
                                    ({}, (302, b""), "redirects are not followed"), ({}, (200, b"<html>"), "without an access_token"),
                                    ({}, (200, b'{"access_token": "not-this-one"}'), "rejected the provider's token")):
            self.provider.fault = fault
            done = self.list_topics(self.rdkafka() | change, check=False)
            self.assertNotEqual(0, done.returncode)
            self.assertIn(text, done.stderr)
            self.assertNotIn("not-this-one", done.stderr)


@unittest.skipUnless(LONG_FORM, "starts a JVM: only in the long form")
class RunningClients(ProviderTest):
    CONSUMER = """
        import json, sys
        from confluent_kafka import Consumer, TopicPartition
        consumer = Consumer(json.loads(sys.argv[1]) | {"group.id": "g"})
        consumer.assign([TopicPartition("events", 0, 0)])
        while (record := consumer.poll(1)) is None or record.error():
            pass
        print(record.value().decode())
    """

    @clients.needs("java")
    def test_they_survive_a_rotation_and_a_restart_without_the_provider(self):
        provider, names = self.provider, {"java", "rdkafka"}
        self.cluster.command("topic", "create", "events", "-p", "1")
        provider.lifetime = 20
        allowed = f" -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.url}/token"
        self.enterContext(mock.patch.dict(os.environ, JDK_JAVA_OPTIONS=os.environ.get("JDK_JAVA_OPTIONS", "") + allowed))
        pool = self.enterContext(ThreadPoolExecutor())
        brokers = self.cluster.addresses("SASL_SSL")
        consumers = (pool.submit(clients.python, self.CONSUMER, json.dumps(self.rdkafka())),
                     pool.submit(clients.java, "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", brokers,
                                 "--command-config", self.properties(self.java()), "--topic", "events", "--partition", "0",
                                 "--offset", "earliest", "--max-messages", "1"))

        def logged_in():
            for consumer in consumers:
                if consumer.done():
                    self.fail(f"a consumer ended early: {consumer.result()}")
            return all(f'event=login principal="User:{name}"' in self.cluster.log(0) for name in names)
        wait_for(logged_in, 60, "both clients are authenticated")
        with provider.lock:
            old, provider.key, provider.lifetime = provider.key, tokens.Key(self.folder), 3600
            provider.publish(old.jwk, provider.key.jwk)
            provider.grants.clear()
        self.log_in()
        wait_for(lambda: {name for name, _ in provider.grants} == names, 60, "both have a token of the new key")
        provider.fault = (503, b"")
        self.restart()
        self.cluster.command("topic", "produce", "events", stdin="after the restart\n")
        for consumer in consumers:
            self.assertIn("after the restart", consumer.result())


if __name__ == "__main__":
    results.main()
