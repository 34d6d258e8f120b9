"""The cases of test_every_key.py for the APIs of client telemetry and delegation tokens."""

import telemetry
from process import wait_for
from schemas import APIS, ERRORS


class TelemetryAndTokens:
    def subscribe(self):
        """For the length of the case. It matches no real client."""
        self.cluster.command("client", "subscribe", "keys", "--metrics", "a.", "--match", "client_software_name=^$")
        self.addCleanup(self.cluster.command, "client", "unsubscribe", "keys")
        for broker in range(self.BROKERS):
            connection = self.connect(broker)
            wait_for(lambda c=connection: APIS["ListConfigResources"].ask(c, 0)["config_resources"], 30, "the broker knows it")

    def test_get_telemetry_subscriptions(self):
        self.subscribe()
        self.assertEqual(["a."], telemetry.Instance(self.connect(1)).subscription["requested_metrics"])

    def test_push_telemetry(self):
        self.subscribe()
        self.assertEqual(0, telemetry.Instance(self.connect(2)).push(telemetry.gauge("a.value", 7)))
        wait_for(lambda: [each["value"] for each in telemetry.series(self.cluster, 2)] == [7], 3, "the broker serves the value")

    def expect_not_allowed(self, api):
        """An anonymous caller must not believe that it has succeeded. test_delegation_tokens.py has the tokens."""
        self.assertEqual(ERRORS["DELEGATION_TOKEN_REQUEST_NOT_ALLOWED"], APIS[api].ask(self.connect())["error_code"])

    def test_create_delegation_token(self):
        self.expect_not_allowed("CreateDelegationToken")

    def test_renew_delegation_token(self):
        self.expect_not_allowed("RenewDelegationToken")

    def test_expire_delegation_token(self):
        self.expect_not_allowed("ExpireDelegationToken")

    def test_describe_delegation_token(self):
        self.expect_not_allowed("DescribeDelegationToken")
