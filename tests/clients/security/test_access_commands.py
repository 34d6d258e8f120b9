"""`kronika user`, `acl` and `rights`; kafka-acls and the users of kafka-configs, as links and as Kafka's own tools."""

import os
import pty
import select
import subprocess
import sys
import termios
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import results
from cluster import LONG_FORM, repeats
from process import run, wait_for
from schemas import APIS
from secured_commands import CommandTest

BOTH = ("SCRAM-SHA-256", "SCRAM-SHA-512")
SECURITY_DISABLED = 54


class ThreeBrokers(CommandTest):
    BROKERS = 3
    USERS = ("alice",)

    def test_from_open_to_enforced_and_back(self):
        self.assertEqual({"rights": "off"}, self.json("rights show"))
        password = self.json("user create app")["password"]
        self.assertRegex(password, "^[A-Za-z0-9]{24}$")
        for mechanism in BOTH:
            wait_for(lambda mechanism=mechanism: self.logs_in("app", password, mechanism), 30, "the new user logs in")
        self.call("topic create shop.orders -p 3")
        grant = "--user alice --producer --consumer --topic shop. --group shop. --prefix"
        self.assertIn("`kronika rights report`, then `kronika acl add", self.call("rights enforce", user="alice", code=1))
        self.call("rights report")
        self.call(f"acl add {grant}")
        self.call("rights enforce --dry-run")
        self.call("rights enforce", user="alice", code=1)  # she would lock herself out
        self.assertEqual({"rights": "report"}, self.json("rights show"))
        self.call("rights enforce")
        self.call("topic produce shop.orders", user="alice", stdin="one\n")
        self.assertEqual("one\n", self.call("topic consume shop.orders", user="alice"))
        self.call(f"acl remove {grant}")
        self.assertIn("kronika acl add", self.call("topic consume shop.orders", user="alice", code=1))
        self.call("rights off")
        self.call("topic consume shop.orders", user="alice")

    def test_with_rights_off_acls_are_only_listed(self):
        denial = "--user alice --topic payroll --operation all --deny"
        for line in ("rights report", f"acl add {denial}", "user-group add staff alice", "rights off"):
            self.call(line)
        own = (f"acl add {denial}", f"acl remove {denial}", "acl add --user-group staff --topic t --producer",
               "user-group add staff bob", "user-group remove staff alice")
        for line in (*own, *(f"{line} --dry-run" for line in own), "kafka-acls --remove --topic payroll --force",
                     "kafka-acls --add --deny-principal User:alice --topic payroll"):
            self.assertRegex(self.call(line, code=1), "SECURITY_DISABLED.*`kronika rights report`", line)
        acl = {"resource_type": 2, "resource_name": "t", "resource_pattern_type": 3, "principal": "User:a", "host": "*",
               "operation": 3, "permission_type": 3}
        any_acl = {"resource_type_filter": 1, "pattern_type_filter": 1, "operation": 1, "permission_type": 1}
        with self.cluster.as_root() as root:
            answers = (APIS["CreateAcls"].ask(root, creations=[acl])["results"][0],
                       APIS["DeleteAcls"].ask(root, filters=[any_acl])["filter_results"][0],
                       APIS["DescribeAcls"].ask(root, **any_acl))
        self.assertEqual([SECURITY_DISABLED, SECURITY_DISABLED, 0], [answer["error_code"] for answer in answers])
        self.assertIn("User:alice", self.call("kafka-acls --list"))
        self.assertEqual(["deny"], [acl["permission"] for acl in self.json("acl list --user alice --topic payroll")])
        self.assertEqual([{"group": "staff", "user": "alice"}], self.json("user-group list"))
        self.assertIn("the cluster ignores 1 DENY ACL", run(self.words("cluster health"), check=False).stderr)
        for line in ("rights report", f"acl remove {denial}", "user-group remove staff alice", "rights off"):
            self.call(line)
        self.assertNotIn("DENY", run(self.words("cluster health"), check=False).stderr)

    def test_a_user_who_may_only_describe_is_neither_misled_nor_audited_as_a_reader(self):
        self.call("topic create watched -p 1")
        self.addCleanup(self.call, "rights off")
        for line in ("rights enforce", "acl add --user alice --topic watched --operation describe,describe-configs"):
            self.call(line)
        self.assertEqual([0], [each["lag_of_slowest"] for each in self.json("topic describe watched")["partitions"]])
        self.call("topic describe watched", user="alice")
        self.assertIn("AUTHORIZATION_FAILED", self.call("config list", user="alice", code=1))
        for broker in range(self.BROKERS):
            self.call(f"config list --broker {broker + 1}", user="alice", code=1)
            wait_for(lambda b=broker: 'operation="DESCRIBE_CONFIGS" resource_type="CLUSTER"' in self.cluster.log(b), 30, "the later denial")
            self.assertNotRegex(self.cluster.log(broker), 'api="Fetch" .* resource="watched"')


class EmptyCluster(CommandTest):
    USERS = ("alice",)
    RIGHTS = "enforce"

    def test_a_restore_warns_of_acls_that_lock_its_caller_out(self):
        denial = "--user alice --deny --cluster --operation alter"
        self.call("acl add --user alice --cluster --topic '*' --group '*' --operation all")
        for line in (f"acl add {denial}", f"backup {self.folder}/backup", f"acl remove {denial}"):
            self.call(line)
        self.assertIn("this locks you out", run(self.words(f"restore {self.folder}/backup", user="alice")).stderr)


class OpenCluster(CommandTest):
    USERS = ("alice",)

    def test_a_restore_that_may_not_write_users_creates_nothing(self):
        for line in ("topic create orders -p 1", f"backup {self.folder}/backup", "topic delete orders --now"):
            self.call(line)
        for option in ("--dry-run", ""):
            self.assertIn("only a super user may restore", self.call(f"restore {self.folder}/backup {option}", user="alice", code=1))
        self.assertNotIn("orders", self.call("topic list"))

    def test_a_restore_skips_only_the_first_administrators_acls_while_rights_are_off(self):
        folder, first = self.folder / "idle", "--user admin --cluster --topic '*' --group '*' --transactional-id '*' --operation all"
        self.call(f"backup {folder}")
        self.assertNotIn("ACLs", run(self.words(f"restore {folder} --dry-run")).stderr, "the cluster has them")
        for line in ("rights report", f"acl remove {first}", "rights off"):
            self.call(line)
        self.assertIn("User:admin, are skipped", run(self.words(f"restore {folder}")).stderr)
        for line in ("rights report", f"acl add {first}", "rights off"):
            self.call(line)

    def test_a_restore_that_could_not_enforce_acls_creates_nothing(self):
        folder = self.folder / "enforced"
        for line in ("topic create prices -p 1", "rights enforce"):
            self.call(line)
        self.call(f"backup {folder}", listener="SASL_PLAINTEXT")  # which omits the users
        for line in ("rights off", "topic delete prices --now"):
            self.call(line)
        for option in ("--dry-run", ""):
            self.assertIn("would lock you out", self.call(f"restore {folder} {option}", user="alice", code=1))
        self.assertNotIn("prices", self.call("topic list"))
        self.call(f"restore {folder} --dry-run")


class OneBroker(CommandTest):
    USERS = ("alice",)
    RIGHTS = "enforce"

    def test_life_of_a_user(self):
        self.assertNotIn("password", self.json("user create bob --dry-run"))
        self.assertIn("no such user", self.call("user password bob", code=1))
        saved = self.file("\ufefffirst word\r\n")
        self.assertNotIn("first word", self.call(f"user create bob --password-file {saved} --iterations 5000"))
        self.assertIn("exists", self.call("user create bob", code=1))
        for text in ("", "two\nlines", "space "):
            self.call("user password bob --password-file -", code=2, stdin=text)
        for words in ("--ask-password", "--mechanism PLAIN", "--iterations 1"):
            self.call(f"user password bob {words}", code=2)
        self.assertIn("nothing was sent", self.call("user password bob", code=1, listener="SASL_PLAINTEXT"))
        self.assertTrue(all(self.logs_in("bob", "first word", mechanism) for mechanism in BOTH))
        self.call("user password bob --password-file - --mechanism SCRAM-SHA-512", stdin="second\n")
        self.assertFalse(any(self.logs_in("bob", "first word", mechanism) for mechanism in BOTH))
        self.assertIn({"user": "bob", "mechanisms": "SCRAM-SHA-512", "iterations": [5000]}, self.json("user list"))
        self.call("user delete bob --dry-run")
        self.assertTrue(self.logs_in("bob", "second", "SCRAM-SHA-512"))
        self.call("user delete nobody bob", code=1)
        self.assertFalse(self.logs_in("bob", "second", "SCRAM-SHA-512"))

    def test_administrators_change_their_own_password(self):
        self.cluster.add_user("chief")
        self.call("acl add --user chief --cluster --operation alter")
        password = self.json("user password chief", user="chief")["password"]
        self.assertTrue(all(self.logs_in("chief", password, mechanism) for mechanism in BOTH))

    def test_whoever_locks_themselves_out_is_asked_or_warned(self):
        def said(line, **access):
            return run(self.words(line, **access)).stderr

        def typed(line, answer):
            ours, theirs = pty.openpty()
            self.addCleanup(os.close, ours)
            self.addCleanup(os.close, theirs)
            os.write(ours, answer)
            done = subprocess.run(self.words(line, user="keeper"), stdin=theirs, stdout=subprocess.PIPE, stderr=theirs,
                                  timeout=30, check=False)
            shown = b""
            while b"super_users" not in shown:
                self.assertTrue(select.select([ours], [], [], 30)[0], shown)
                shown += os.read(ours, 1000)
            self.assertIn(b"this locks you out", shown)
            return done.returncode, len(self.json("acl list --user keeper --cluster"))
        self.cluster.add_user("keeper")
        right = "--user keeper --cluster --operation all"
        self.call(f"acl add {right}")
        for line in (f"acl remove {right}", "acl remove --user keeper --yes", "acl add --user '*' --deny --cluster --operation describe",
                     "user delete keeper", "kafka-acls --add --deny-principal User:keeper --cluster", "kafka-acls --remove --cluster"):
            self.assertEqual((1, 1), typed(line, b"n\n"), line)
        self.assertIn("may lock you out: afterwards User:keeper at 127.0.0.9 ",
                      said(f"acl add {right} --deny --host 127.0.0.9 --dry-run", user="keeper"))
        self.assertIn("may lock you out", said(f"acl remove {right} --dry-run", listener="SSL"))
        for line, user in ((f"acl remove {right}", "root"), ("acl add --user '*' --deny --cluster --operation all", "root"),
                           ("acl add --user keeper --deny --cluster --operation create", "keeper")):
            self.assertNotIn("lock", said(f"{line} --dry-run", user=user), line)
        for line, answer in ((f"acl remove {right}", b"y\n"), (f"acl remove {right} --force", b"n\n")):
            self.assertEqual((0, 0), typed(line, answer))
            self.call(f"acl add {right}")
        self.call("rights report")
        self.assertNotIn("lock", said(f"acl remove {right} --dry-run", user="keeper"))
        self.call("rights enforce")
        self.assertIn("Restoring access requires `kronika acl add", said(f"acl remove {right}", user="keeper"))
        self.call("acl list", user="keeper", code=1)

    def test_a_typed_password_is_not_shown(self):
        for second, code in ((b"hunted\n", 2), (b"hunter\n", 0)):
            ours, theirs = pty.openpty()
            self.addCleanup(os.close, ours)
            self.addCleanup(os.close, theirs)
            child = subprocess.Popen(self.words("user create typist --ask-password"), stdin=theirs, stdout=theirs, stderr=theirs,
                                     start_new_session=True)
            self.addCleanup(child.kill)
            shown = b""
            for awaited, typed in ((b"New password", b"hunter\n"), (b"Again", second), (b"created" if code == 0 else b"differ", b"")):
                while awaited not in shown:
                    self.assertTrue(select.select([ours], [], [], 30)[0], shown)
                    shown += os.read(ours, 1000)
                if typed:
                    wait_for(lambda end=theirs: not termios.tcgetattr(end)[3] & termios.ECHO, 30, "the echo is off")
                os.write(ours, typed)
            self.assertEqual(code, child.wait(30))
            self.assertNotIn(b"hunt", shown)
        self.assertTrue(self.logs_in("typist", "hunter"))

    def test_acls_are_listed_and_removed_as_named(self):
        def listed(words=""):
            return {" ".join(acl[key] for key in ("permission", "operation", "name", "host"))
                    for acl in self.json(f"acl list --user u {words}")}
        self.call("acl add --user u --topic never --producer --dry-run")
        self.call("acl add --user u --user other --consumer --topic ab --group g")
        self.call("acl add --principal User:u --topic a --prefix --operation write,DescribeConfigs")
        self.call("acl add --user u --topic ab --operation read --deny --host ::ffff:127.0.0.9")
        on_prefix, denial = {"allow write a *", "allow describe-configs a *"}, "deny read ab 127.0.0.9"
        self.assertEqual(on_prefix | {"allow read ab *", "allow describe ab *", "allow read g *", denial}, listed())
        self.assertEqual(on_prefix, listed("--topic ac"))
        self.assertEqual({denial}, listed("--deny"))
        self.call("acl remove --user u --consumer --topic ab --group g")
        self.call("acl remove --user u --topic ab --operation write", code=1)
        self.call("acl remove --user u", code=2)
        self.call("acl remove --user u --yes --dry-run")
        for empty in ("--user ''", "--operation ''", "--host ''"):
            self.call(f"acl remove {empty} --yes", code=2)
        self.assertEqual(on_prefix | {denial}, listed())
        self.call("acl remove --user u --yes")
        self.assertEqual({denial}, listed())
        self.call("acl remove --user u --deny --yes")
        self.assertEqual((set(), 3), (listed(), len(self.json("acl list --user other"))))

    def test_acls_that_would_not_do_what_is_meant_are_refused(self):
        before = self.json("acl list")
        for words, cause in (
                ("--topic t --producer", "a principal is required"), ("--user u --producer", "a resource is required"),
                ("--user u --topic t", "an operation is required"),
                ("--user u --topic 't*' --producer", "--prefix"), ("--user u --topic a,b --producer", "once for each"),
                ("--user u --topic '' --prefix --producer", "is empty"),
                ("--user 'u ' --topic t --producer", "blank"), ("--user u --group ' g' --consumer", "blank"),
                ("--user 'u*' --topic t --producer", "not as a wildcard"), ("--user-group '*' --topic t --producer", "not as a wildcard"),
                ("--user Group:g --topic t --producer", "--user-group"), ("--user u --topic '*' --prefix --producer", "wildcard"),
                ("--user u --group g --operation write", "takes the operations"),
                ("--user User:u --topic t --producer", "without 'User:'"), ("--principal user:u --topic t --producer", "User:NAME"),
                ("--user u --topic t --producer --host client.example", "--host takes an IP address, a range"),
                ("--user u --topic t --operation any", "unknown operation"),
                ("--user u --topic t --producer --deny", "--deny requires")):
            self.assertIn(cause, self.call(f"acl add {words}", code=2))
        for words in ("Group:g alice", "'g ' alice", "g 'alice '", "g '*'", "g User:alice", "g Group:other"):
            self.call(f"user-group add {words}", code=2)
        for line, cause in (("acl add --user-group shpo --topic t --producer", "Group:shpo has no members"),
                            ("acl add --user-group shpo --topic t --producer --dry-run", "Group:shpo has no members"),
                            ("kafka-acls --add --deny-principal Group:shpo --topic t", "Group:shpo has no members"),
                            ("kafka-acls --add --deny-principal Group:* --topic t", "not as a wildcard"),
                            ("kafka-acls --add --deny-principal User:u --group '*-prod'", "wildcard"),
                            ("kafka-acls --add --deny-principal User:u --user-principal dora --operation CreateTokens", "User:NAME"),
                            ("kafka-acls --add --deny-principal User:u --deny-host 0.0.0.0 --topic t", "no client has the address"),
                            ("kafka-acls --add --deny-principal User:user:u --topic t", "without 'user:'"),
                            ("kafka-configs --alter --user Group:g --add-config producer_byte_rate=9", "have no quotas"),
                            ("kafka-configs --alter --client 'app-*' --add-config producer_byte_rate=9", "not as a wildcard"),
                            ("kafka-acls --add --deny-principal User:u --topic fine --topic t.*", "wildcard")):
            self.assertIn(cause, self.call(line, code=1))
        self.assertEqual(before, self.json("acl list"))

    def test_the_protocol_takes_a_deny_that_matches_nothing_and_health_names_it(self):
        def warnings():
            return run(self.words("cluster health"), check=False).stderr
        self.cluster.allow("User:loose", "read", "topic", "hr.*")
        self.cluster.allow("User:loose", "delete", "cluster", deny=True)
        self.assertNotIn("denies nothing", warnings())
        self.cluster.allow("Group:*", "read", "topic", "wages", deny=True)
        self.cluster.allow("User:loose", "read", "topic", "hr.*", deny=True)
        self.assertRegex(warnings(), r"Group:\* on LITERAL TOPIC wages' denies nothing")
        self.assertRegex(warnings(), r"User:loose on LITERAL TOPIC hr\.\*' denies nothing")
        for words in ("--principal Group:* --topic wages", "--user loose --topic hr.*"):
            self.call(f"acl remove {words} --operation read --deny")
        self.assertNotIn("denies nothing", warnings())

    def test_a_mistyped_revocation_is_told(self):
        def notes(line):
            return run(self.words(line)).stderr
        self.call("acl add --user typist --consumer --topic orders --group g")
        self.assertIn("'User:typist' to read topic 'order'", notes("acl remove --user typist --consumer --topic order --group g"))
        self.assertIn("check its spelling", notes("acl add --user typsit --deny --operation all --topic orders"))
        self.assertNotIn("check its spelling", notes("acl add --user typist --deny --operation all --topic orders"))

    def test_the_link_removes_only_what_was_confirmed(self):
        self.call("kafka-acls --add --allow-principal User:asked --topic asked")
        self.call("kafka-acls --remove --topic asked --operation Read --force", code=1)
        for answer, code, left in (("", 1, 1), ("n\n", 0, 1), ("y\n", 0, 0)):
            self.assertIn("Are you sure", self.call("kafka-acls --remove --topic asked", stdin=answer, code=code))
            self.assertEqual(left, len(self.json("acl list --user asked")))

    def test_the_link_sets_passwords_and_never_repeats_one(self):
        for config in ("SCRAM-SHA-256=[pasword=hush]", "SCRAM-SHA-1=[password=hush]", "SCRAM-SHA-256=password=hush",
                       "SCRAM-SHA-256=[password=hush[1]]", "SCRAM-SHA-256=[iterations=1,password=hush]"):
            for entity in ("--user linked", "--broker 1"):
                self.assertNotIn("hush", self.call(f"kafka-configs --alter {entity} --add-config {config}", code=1))
        file = self.file("SCRAM-SHA-256=[password=a[1],b]\nSCRAM-SHA-512=iterations=5000,password=a[1],b\n")
        self.call(f"kafka-configs --alter --user linked --add-config-file {file}")
        self.assertTrue(all(self.logs_in("linked", "a[1],b", mechanism) for mechanism in BOTH))

    @clients.needs("java")
    @repeats("the links, and the Java admin client")
    def test_kafkas_own_tools_work_and_print_as_the_links_do(self):
        lines = [("acls --add --allow-principal User:NAME --producer --idempotent --consumer --topic NAME --group NAME "
                  "--transactional-id NAME"),
                 "configs --alter --entity-type users --entity-name NAME --add-config SCRAM-SHA-512=[iterations=8192,password=a,b=c]"]
        if LONG_FORM:
            lines += ["configs --alter --user NAME --add-config SCRAM-SHA-256=[password=other]",
                      "acls --add --allow-principal User:NAME --operation Read --operation AlterConfigs --topic NAME",
                      "acls --add --deny-principal User:NAME --deny-host 127.0.0.9 --topic NAME --resource-pattern-type prefixed",
                      "configs --describe --user NAME", "configs --describe --user nobody", "acls --list --principal User:NAME",
                      "acls --list --topic NAME --resource-pattern-type match",
                      "acls --remove --force --allow-principal User:NAME --consumer --topic NAME --group NAME",
                      "acls --remove --force --transactional-id NAME", "configs --alter --user NAME --delete-config SCRAM-SHA-256"]

        def plain(text, name):
            """Java lists in the order of hashes of enums, which changes from run to run; the first entry has a space before it."""
            return sorted(text.replace(name, "NAME").replace(" \t", "\t").splitlines())
        for turn, line in enumerate(lines):
            with self.subTest(line):
                listener = ("SSL", "SASL_SSL")[turn % 2]
                ours = self.call("kafka-" + line.replace("NAME", "by-link"), listener=listener)
                theirs = clients.java(line.split()[0], *self.words("kafka-" + line.replace("NAME", "by-java"), listener=listener)[1:])
                self.assertEqual(plain(theirs, "by-java"), plain(ours, "by-link"))
        for line in ("kafka-acls --list --principal User:{}", "kafka-configs --describe --user {}"):
            self.assertEqual(*(plain(self.call(line.format(name)), name) for name in ("by-java", "by-link")))
        self.assertTrue(all(self.logs_in(name, "a,b=c", "SCRAM-SHA-512") for name in ("by-java", "by-link")))


if __name__ == "__main__":
    results.main()
