"""Users and ACLs in the metadata of three brokers that were founded with rights enforced: the first administrator, what keys 29 to
31, 50 and 51 answer, what reaches the disk, and the trace of a change.
"""

import base64
import hashlib
import hmac
import re
import secrets
import shutil
import struct
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
import secured
import wire
from cluster import BINARY
from process import run, wait_for
from secured import ALLOW, ALTER_USERS, CREATE_ACLS, DESCRIBE_ACLS, DESCRIBE_USERS, LITERAL, OPERATIONS, RESOURCES
from wire import array, compact_array, compact_string, string

DELETE_ACLS = 31
CLUSTER_DENIED, UNKNOWN_MECHANISM, INVALID_REQUEST, NOT_FOUND, DUPLICATE, UNACCEPTABLE = 31, 33, 42, 91, 92, 93
FIRST = "chief"


def acl(name, host="*", principal="User:somebody"):
    """Also the filter that matches it."""
    return (bytes([RESOURCES.index("topic")]) + string(name) + bytes([LITERAL]) + string(principal) + string(host)
            + bytes([OPERATIONS.index("read"), ALLOW]))


def create(connection, *acls):
    reader = connection.request(CREATE_ACLS, 1, array(acls))
    reader.take("i")
    return [error for error, _ in reader.array(lambda r: (r.take("h"), r.string()))]


def hosts(connection, wanted):
    reader = connection.request(DESCRIBE_ACLS, 1, wanted)
    assert reader.take("ih")[1] == 0
    reader.string()
    told = reader.array(lambda r: (r.take("b"), r.string(), r.take("b"), r.array(lambda a: (a.string(), a.string(), a.take("bb")))))
    return [host for *_, rules in told for _, host, _ in rules]


def upsertion(user, mechanism=1, iterations=4096, salt=b"salt", salted=bytes(32)):
    return compact_string(user) + struct.pack(">bi", mechanism, iterations) + b"".join(
        wire.uvarint(len(part) + 1) + part for part in (salt, salted)) + b"\0"


def alter(connection, upsertions=(), deletions=()):
    deleted = [compact_string(user) + bytes([mechanism, 0]) for user, mechanism in deletions]
    reader = connection.request(ALTER_USERS, 0, compact_array(deleted) + compact_array(upsertions) + b"\0", flexible=True)
    reader.take("i")
    return {user: error for user, error, _ in reader.compact_array(lambda r: (r.compact_string(), r.take("h"), r.compact_string()))}


def describe(connection, *users):
    """{user: its error, or its (mechanism, iterations)}"""
    reader = connection.request(DESCRIBE_USERS, 0, compact_array([compact_string(user) + b"\0" for user in users]) + b"\0", flexible=True)
    reader.take("ih"), reader.compact_string()
    told = reader.compact_array(lambda r: (r.compact_string(), r.take("h"), r.compact_string(), r.compact_array(lambda c: c.take("bi"))))
    return {user: error or credentials for user, error, _, credentials in told}


class FoundedEnforcing(secured.Secured):
    def found(self):
        super().found()
        brokers = (self.dir / "founded_for").read_text().strip()
        done = run([BINARY, "format", "--brokers", brokers, "--rights", "enforce", "--administrator", FIRST])
        (self._passwords[FIRST],) = re.findall(rf"the password of user {FIRST} is ([A-Za-z0-9]{{24}})\n", done.stderr)
        (self.dir / "founding").write_text(done.stdout)
        for broker in range(self.brokers):
            shutil.rmtree(self.data(broker))
            run([BINARY, "format", "--config", self.config(broker), "--from", self.dir / "founding"])
        self.rights = "enforce"


class UsersAndAcls(secured.SecuredTest):
    BROKERS = 3

    @classmethod
    def new_cluster(cls):
        return FoundedEnforcing(cls.BROKERS, cls.SETTINGS, cls.folder)

    def root(self, broker=0):
        return self.enterContext(self.cluster.as_root(broker))

    def files_with(self, content):
        return [file.name for file in self.cluster.dir.rglob("*") if file.is_file() and content in file.read_bytes()]

    def test_the_first_administrator_may_do_all_until_it_is_deleted_for_good(self):
        cluster = self.cluster
        self.assertEqual([], self.files_with(cluster.password(FIRST).encode()))
        for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
            with cluster.connect(1, "SASL_SSL", FIRST, mechanism) as connection:
                self.assertEqual([0], create(connection, acl("kept")))
        run([BINARY, "topic", "create", "first", "-b", cluster.addresses("SASL_SSL"), "--command-config", cluster.properties(user=FIRST)])
        cluster.add_user("heir")
        for mechanism in (1, 2):
            self.assertEqual({FIRST: 0}, alter(self.root(), deletions=[(FIRST, mechanism)]))
        cluster.kill(0)  # one broker comes back from its journal, the others from a checkpoint
        cluster.stop()
        cluster.start()
        for broker in range(self.BROKERS):
            self.assertRaises(wire.LoginFailed, cluster.connect, broker, "SASL_SSL", FIRST)
            self.assertEqual(["*"], hosts(self.root(broker), acl("kept")))
            with cluster.connect(broker, "SASL_SSL", "heir") as connection:
                self.assertEqual([CLUSTER_DENIED], create(connection, acl("mine")))

    def test_whichever_broker_answers_has_the_change(self):
        for broker in range(self.BROKERS):
            root, name = self.root(broker), self.topic()
            self.assertEqual([INVALID_REQUEST, 0, 0], create(root, acl(name, "a.example"), acl(name, "::ffff:10.0.0.1"), acl(name, "::1")))
            self.assertEqual(["10.0.0.1", "::1"], hosts(root, acl(name, None)))
            self.assertIn(string("::1"), root.request(DELETE_ACLS, 1, array([acl(name, "0:0:0:0:0:0:0:1")])).content)
            self.assertEqual(["10.0.0.1"], hosts(root, acl(name, None)))

    def test_each_user_of_a_request_has_its_own_outcome(self):
        root = self.root()
        bad = {"": {}, "*": {}, "ANONYMOUS": {}, "few": {"iterations": 4095}, "many": {"iterations": 16385}, "bland": {"salt": b""},
               "short": {"mechanism": 2}}
        asked = [*(upsertion(user, **how) for user, how in bad.items()), upsertion("odd", 7), upsertion("twice"), upsertion("good")]
        self.assertEqual(dict.fromkeys(bad, UNACCEPTABLE) | {"odd": UNKNOWN_MECHANISM, "twice": DUPLICATE, "absent": NOT_FOUND, "good": 0},
                         alter(root, asked, [("twice", 2), ("absent", 1)]))
        self.assertEqual({"good": [(1, 4096)], "twice": NOT_FOUND, "few": DUPLICATE}, describe(root, "good", "twice", "few", "few"))
        self.assertIn("good", describe(root))

    def test_a_salted_password_is_stored_nowhere_and_a_verifier_is_shown_nowhere(self):
        salted = secrets.token_bytes(32)
        stored_key = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
        self.assertEqual({"carol": 0}, alter(self.root(), [upsertion("carol", salted=salted)]))
        self.assertTrue(self.files_with(stored_key))
        self.assertEqual([], self.files_with(salted))
        dump = run([BINARY, "dump", "journal", self.cluster.data(0) / "journal"], check=False).stdout
        self.assertTrue(dump)
        for form in (stored_key.hex(), base64.b64encode(stored_key).decode()):
            self.assertNotIn(form, dump + self.cluster.log(0))

    def test_every_broker_traces_a_change_with_its_author(self):
        with self.cluster.connect(2, "SSL", "root", source="127.0.0.7") as connection:
            self.assertEqual([0], create(connection, acl("traced\naudit")))
        line = r'event=change principal="User:CN=root" address="127.0.0.7" entry="(\d+)" change="ACL added: .* traced\S+audit"'
        entries = {wait_for(lambda b=broker: re.search(line, self.cluster.log(b)), 30, "the trace")[1] for broker in range(self.BROKERS)}
        self.assertEqual(1, len(entries))

    def test_a_password_goes_to_a_new_file_that_only_its_owner_reads(self):
        file, words = self.folder / "password", [BINARY, "format", "--brokers", "1@127.0.0.1:9192"]
        done = run([*words, "--password-to", file])
        password = file.read_text()
        self.assertNotIn(password.strip(), done.stdout + done.stderr)
        self.assertEqual(0o600, file.stat().st_mode & 0o777)
        for code, *more in ((1, "--password-to", file), (2, "--administrator", "*"), (2, "--administrator", "a b"), (2, "--rights", "on")):
            done = run([*words, *more], check=False)
            self.assertEqual((code, ""), (done.returncode, done.stdout), done.stderr)
        self.assertEqual(password, file.read_text())


if __name__ == "__main__":
    results.main()
