"""A new cluster without super users keeps its last administrator; a new password can keep a user's connections."""

import re
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from process import wait_for
from secured_commands import CommandTest


class LastAdministrator(CommandTest):
    USERS = ("chief", "deputy")
    RIGHTS = "enforce"

    def test_it_cannot_be_removed_until_there_is_another(self):
        self.call("acl remove --user admin --yes")
        self.call("acl add --user chief --cluster --operation all")
        self.cluster.stop()
        self.cluster.configure(0, super_users="[]")
        self.cluster.start()
        self.call("acl add --user chief --topic orders --operation read --dry-run", user="chief")
        for line in ("acl remove --user chief --dry-run", "user delete chief --dry-run",
                     "acl add --user '*' --deny --cluster --operation alter --dry-run",
                     "acl remove --user chief --yes --force", "user delete chief --force",
                     "kafka-acls --add --deny-principal User:* --cluster --operation Alter --force"):
            self.assertIn("kronika.lockout.protection=false", self.call(line, user="chief", code=1))
        for api in ("DeleteAcls", "AlterUserScramCredentials", "CreateAcls"):
            line = f'event=refused principal="User:chief" .* api="{api}" .*lockout.protection'
            wait_for(lambda line=line: re.search(line, self.cluster.log(0)), 30, f"the audit line of {api}")
        self.assertEqual(1, self.cluster.log(0).count('event=refused principal="User:chief" address="127.0.0.1" api="DeleteAcls"'))
        self.assertTrue(self.logs_in("chief", self.cluster.password("chief")))
        self.call("user-group add ops deputy", user="chief")
        self.call("acl add --user-group ops --cluster --operation all", user="chief")
        self.call("acl remove --user chief --yes --force", user="chief")
        self.call("user-group remove ops deputy --force", user="deputy", code=1)
        self.call("config set kronika.lockout.protection=false", user="deputy")
        self.call("user-group remove ops deputy --force", user="deputy")


class OnlyCertificates(CommandTest):
    PROTOCOLS = ("SSL",)
    RIGHTS = "enforce"

    def test_a_password_that_no_listener_accepts_does_not_count(self):
        right = "--user CN=chief --cluster --operation all"
        self.call(f"acl add {right}", listener="SSL")
        self.assertIn("User:admin", self.call("acl list --cluster", listener="SSL"))
        self.cluster.stop()
        self.cluster.configure(0, super_users="[]")
        self.cluster.start()
        for option in ("--dry-run", "--force"):
            said = self.call(f"acl remove {right} {option}", user="chief", listener="SSL", code=1)
            self.assertIn("kronika.lockout.protection=false", said)


class KeptSessions(CommandTest):
    USERS = ("kept", "deleted")
    SETTINGS: ClassVar = {"log_level": "info"}

    def test_a_new_password_keeps_them_and_a_deletion_ends_them(self):
        self.call("config set kronika.password.change.keeps.sessions=true")
        with self.cluster.connect(user="kept") as kept, self.cluster.connect(user="deleted"):
            self.call("user password kept")
            self.call("user delete deleted")
            self.call("user create deleted")
            wait_for(lambda: 'event=session_ended principal="User:deleted"' in self.cluster.log(0), 30, "the later change ends a session")
            self.assertTrue(kept.describe_cluster())
        self.assertNotIn('event=session_ended principal="User:kept"', self.cluster.log(0))
        self.assertFalse(self.logs_in("kept", self.cluster.password("kept")))


if __name__ == "__main__":
    results.main()
