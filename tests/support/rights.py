"""The keys of ACLs and users, as librdkafka uses them; cases for a cluster without security settings, in the mode `report`."""

import clients

ASK = """
    import sys
    from confluent_kafka import KafkaException
    from confluent_kafka.admin import (AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AdminClient, ResourcePatternType,
                                       ResourceType, ScramMechanism, UserScramCredentialDeletion)
    bootstrap, name, *acts = sys.argv[1:]
    admin = AdminClient({"bootstrap.servers": bootstrap})
    right = ResourceType.TOPIC, name, ResourcePatternType.LITERAL, "User:somebody", "*", AclOperation.READ, AclPermissionType.ALLOW

    def only(answers):
        return next(iter(answers.values())).result()
    ACTS = {"create": lambda: only(admin.create_acls([AclBinding(*right)])),
            "delete": lambda: len(only(admin.delete_acls([AclBindingFilter(*right)]))),
            "list": lambda: len(admin.describe_acls(AclBindingFilter(*right)).result()),
            "user": lambda: len(only(admin.describe_user_scram_credentials([name])).scram_credential_infos),
            "drop": lambda: only(admin.alter_user_scram_credentials([UserScramCredentialDeletion(name, ScramMechanism.SCRAM_SHA_256)]))}
    for act in acts:
        try:
            print(ACTS[act]())
        except KafkaException as refusal:
            print(refusal.args[0].name())
"""


class AclsAndUsers:
    def told_of(self, name, *acts):
        return clients.python(ASK, self.cluster.bootstrap, name, *acts).split()

    def test_describe_acls(self):
        self.assertEqual(["0", "None", "1"], self.told_of(self.topic("listed"), "list", "create", "list"))

    def test_create_acls(self):
        self.assertEqual(["None", "1"], self.told_of(self.topic("granted"), "create", "delete"))

    def test_delete_acls(self):
        self.assertEqual(["None", "1", "0"], self.told_of(self.topic("revoked"), "create", "delete", "list"))

    def test_describe_user_scram_credentials(self):
        self.assertEqual(["2"], self.told_of("admin", "user"))

    def test_alter_user_scram_credentials(self):
        """Refused without TLS; test_users_and_acls.py changes users."""
        self.assertEqual(["UNACCEPTABLE_CREDENTIAL", "2"], self.told_of("admin", "drop", "user"))
