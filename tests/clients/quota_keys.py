"""The cases of test_every_key.py for the APIs of quotas."""

from process import wait_for
from schemas import APIS, ERRORS


class Quotas:
    def test_describe_client_quotas(self):
        def ask(*components, strict=False):
            return APIS["DescribeClientQuotas"].ask(self.connect(), components=components, strict=strict)
        self.cluster.command("quota", "set", "--user", "described", "--default-client-id", "producer_byte_rate=7")
        user, default = {"entity_type": "user", "match": "described"}, {"entity_type": "client-id", "match_type": 1, "match": None}
        self.assertEqual(ERRORS["UNSUPPORTED_VERSION"], ask({"entity_type": "planet"})["error_code"])
        entries = wait_for(lambda: ask(user)["entries"], 30, "the broker knows the quota")
        self.assertEqual([[{"key": "producer_byte_rate", "value": 7}]], [entry["values"] for entry in entries])
        self.assertEqual(entries, ask(user, default, strict=True)["entries"])
        self.assertEqual([], ask(user, strict=True)["entries"])
        for wrong in (user, {"entity_type": "ip", "match": "::1"}, default | {"match": "name"}, default | {"match_type": 3}):
            self.assertEqual(ERRORS["INVALID_REQUEST"], ask(user, wrong)["error_code"])

    def test_alter_client_quotas(self):
        """Through each broker. A wrong entry does not keep the others from being made."""
        for broker in range(self.BROKERS):
            entries = [{"entity": [{"entity_type": "client-id", "entity_name": name}],
                        "ops": [{"key": "consumer_byte_rate", "value": 1 + broker}]} for name in ("", "altered", "twice", "twice")]
            connection = self.connect(broker)
            told = APIS["AlterClientQuotas"].ask(connection, entries=entries)["entries"]
            self.assertEqual([False, True, False, False], [entry["error_code"] == 0 for entry in told])
            found = APIS["DescribeClientQuotas"].ask(connection, components=[{"entity_type": "client-id", "match": "altered"}])
            self.assertEqual([entries[1]["ops"]], [entry["values"] for entry in found["entries"]])
