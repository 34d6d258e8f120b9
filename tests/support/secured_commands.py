"""Running `kronika` and its links against a secured cluster."""

import json
import secrets
import shlex

from cluster import BINARY
from process import run
from secured import ROOT_USER, SecuredTest
from wire import LoginFailed


class CommandTest(SecuredTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        run([BINARY, "links", cls.folder / "bin"])

    def file(self, content):
        """A new file with bytes, text, or the properties of a dictionary; None leaves a property out."""
        if isinstance(content, dict):
            content = "".join(f"{key}={value}\n" for key, value in content.items() if value is not None)
        path = self.folder / secrets.token_hex(4)
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path

    def words(self, line, user=ROOT_USER, listener="SASL_SSL", config=None):
        """`line` begins with a command of `kronika` or with the name of a link."""
        first, *rest = shlex.split(line)
        link = first.startswith("kafka-")
        start = [self.folder / "bin" / f"{first}.sh", *rest, "--bootstrap-server"] if link else [BINARY, first, *rest, "-b"]
        return [*start, self.cluster.addresses(listener), "--command-config", config or self.cluster.properties(listener, user)]

    def call(self, line, *, code=0, stdin=None, **access):
        """Its output, or with another `code` than 0 all that it said. Nothing of it may be a user's password."""
        done = run(self.words(line, **access), 60, False, stdin=stdin)
        said = done.stdout + done.stderr
        self.assertEqual(code, done.returncode, f"{line}\n{said}")
        for user in self.cluster.users:
            self.assertNotIn(self.cluster.password(user), said)
        return said if code else done.stdout

    def json(self, line, **options):
        return json.loads(self.call(f"{line} --format json", **options))

    def logs_in(self, user, password, mechanism="SCRAM-SHA-256"):
        """Whether every broker takes the password, from the tests' own client."""
        try:
            for broker in range(self.BROKERS):
                with self.cluster.connect(broker) as connection:
                    connection.log_in(user, password, mechanism)
        except LoginFailed:
            return False
        return True
