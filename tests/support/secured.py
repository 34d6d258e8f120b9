"""Clusters with encryption, login and rights for tests.

    class SomeTest(SecuredTest):
        USERS = ("alice",)
        RIGHTS = "enforce"
        def test_x(self):
            self.cluster.allow("User:alice", "describe", "topic", "orders")
            with self.cluster.connect(0, "SASL_SSL", "alice") as connection: ...

Each listener has its protocol's name. The user "root" and the certificate "CN=root" are super users. Users and ACLs are made
with Kafka's requests, not with the command line.
"""

import collections
import secrets
import struct
import urllib.request
from base64 import b64encode
from pathlib import Path

import sasl
import wire
from certificates import THIS_MACHINE, Authority, replace
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, Kronika
from process import run, wait_for
from wire import array, compact_array, compact_string, string

ROOT_USER = "root"
RIGHTS_CONFIG = "kronika.rights"
# Where a listener's port lies above the broker's first one.
OFFSETS = {"PLAINTEXT": 0, "SSL": 10, "SASL_SSL": 20, "SASL_PLAINTEXT": 30}
PROTOCOLS = tuple(OFFSETS)
DESCRIBE_ACLS, CREATE_ACLS, ALTER_CONFIGS, DESCRIBE_USERS, ALTER_USERS = 29, 30, 44, 50, 51
# Kafka's codes are the places in these lists.
RESOURCES = ("unknown", "any", "topic", "group", "cluster", "transactional_id", "delegation_token", "user")
OPERATIONS = ("unknown", "any", "all", "read", "write", "create", "delete", "alter", "describe", "cluster_action",
              "describe_configs", "alter_configs", "idempotent_write")
TOKEN_OPERATIONS = ("create_tokens", "describe_tokens")  # they follow the others
LITERAL, PREFIXED, DENY, ALLOW, BROKER_CONFIGS = 3, 4, 2, 3, 4
ITERATIONS = 4096


class Secured(Kronika):
    """`settings` may be changed until the first start; a value of None removes a key."""

    OFFSETS = (*Kronika.OFFSETS, *OFFSETS.values())

    def __init__(self, brokers, settings, folder, environment=None, protocols=PROTOCOLS):
        super().__init__(brokers, {}, folder, environment)
        self.protocols = protocols
        self.authority = Authority(folder)
        self.server = self.authority.issue("CN=broker", THIS_MACHINE)
        self.settings = SMALL_JOURNAL | {
            "tls_certificate": self.server.certificate, "tls_key": self.server.key, "tls_client_authority": self.authority.certificate,
            "tls_client_auth": "requested", "super_users": f'["User:{ROOT_USER}", "User:CN={ROOT_USER}"]'} | settings
        self.rights, self.users = "off", set()
        self._passwords = collections.defaultdict(lambda: secrets.token_hex(12))
        self._pairs = {}

    def start(self):
        if self._new:
            self.found()
            for broker in range(self.brokers):
                listeners = ",".join(f"{name}://127.0.0.1:{self.port(broker, name)}" for name in self.protocols)
                self.configure(broker, **{"listeners": listeners} | self.settings)
        super().start()

    def port(self, broker, protocol="PLAINTEXT"):
        return super().port(broker) + OFFSETS[protocol]

    def addresses(self, protocol):
        return ",".join(f"127.0.0.1:{self.port(broker, protocol)}" for broker in range(self.brokers))

    def password(self, user):
        return self._passwords[user]

    def client(self, user):
        """The certificate of User:CN=user."""
        if user not in self._pairs:
            self._pairs[user] = self.authority.issue(f"CN={user}")
        return self._pairs[user]

    # ---- Clients.

    def connect(self, broker=0, protocol="SASL_SSL", user=None, mechanism="SCRAM-SHA-256", **options):
        """`user` has logged in; at the listener SSL, by a certificate."""
        pair = self.client(user) if user and protocol == "SSL" else None
        tls = self.authority.context(pair) if protocol.endswith("SSL") else None
        connection = wire.Connection(self.port(broker, protocol), tls=tls, **{"seconds": 30} | options)
        if user and protocol.startswith("SASL"):
            try:
                connection.log_in(user, self.password(user), mechanism)
            except (wire.LoginFailed, OSError):
                connection.socket.close()
                raise
        return connection

    def as_root(self, broker=0):
        return self.connect(broker, "SSL", ROOT_USER)

    def properties(self, protocol="SASL_SSL", user=ROOT_USER, mechanism="SCRAM-SHA-256"):
        """A client.properties of Kafka's Java client."""
        keys = {"security.protocol": protocol}
        if protocol.endswith("SSL"):
            keys |= {"ssl.truststore.type": "PEM", "ssl.truststore.location": self.authority.certificate}
        if user and protocol == "SSL":
            keys |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": self.client(user).both}
        if user and protocol.startswith("SASL"):
            module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
            keys |= {"sasl.mechanism": mechanism, "sasl.jaas.config":
                     f'org.apache.kafka.common.security.{module} required username="{user}" password="{self.password(user)}";'}
        file = Path(self.authority.folder, f"{secrets.token_hex(4)}.properties")
        return replace(file, "".join(f"{key}={value}\n" for key, value in keys.items()).encode())

    def rdkafka(self, protocol="SASL_SSL", user=ROOT_USER, mechanism="SCRAM-SHA-256"):
        keys = {"bootstrap.servers": self.addresses(protocol), "security.protocol": protocol}
        if protocol.endswith("SSL"):
            keys["ssl.ca.location"] = str(self.authority.certificate)
        if user and protocol == "SSL":
            keys |= {"ssl.certificate.location": str(self.client(user).certificate), "ssl.key.location": str(self.client(user).key)}
        if user and protocol.startswith("SASL"):
            keys |= {"sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": self.password(user)}
        return keys

    def kcat(self, *words, **named):
        keys = self.rdkafka(*words, **named)
        return ["-b", keys.pop("bootstrap.servers"), *(word for key, value in keys.items() for word in ("-X", f"{key}={value}"))]

    def command(self, *words, seconds=60, check=True, stdin=None):
        """`kronika` as somebody who may do everything."""
        if self.rights == "off" and "PLAINTEXT" in self.protocols:
            return super().command(*words, seconds=seconds, check=check, stdin=stdin)
        return run([BINARY, *words, "-b", self.addresses("SSL"), "--command-config", self.properties("SSL")], seconds, check, stdin=stdin)

    def get(self, broker, path):
        """As a super user, where the port may ask for a login."""
        is_open = self.rights != "enforce" and "PLAINTEXT" in self.protocols and self.settings.get("admin_login") != "required"
        has_tls = any(name.endswith("SSL") for name in self.protocols)
        over_tls = str(self.settings.get("admin_tls")).lower() == "true" or (has_tls and not is_open and ROOT_USER not in self.users)
        tls = self.authority.context(self.client(ROOT_USER)) if over_tls else None
        request = urllib.request.Request(f"{'https' if tls else 'http'}://127.0.0.1:{self.admin_port(broker)}{path}")
        if not tls and ROOT_USER in self.users and not is_open:
            request.add_header("Authorization", "Basic " + b64encode(f"{ROOT_USER}:{self.password(ROOT_USER)}".encode()).decode())
        with urllib.request.urlopen(request, timeout=30, context=tls) as answer:
            return answer.read().decode()

    # ---- Changes: each returns when all brokers that run know it.

    def _everywhere(self, knows, what):
        for broker in range(self.brokers):
            if self.exit_code(broker) is None:
                with self.as_root(broker) as connection:
                    wait_for(lambda: knows(connection), 30, f"broker {broker} knows {what}")

    def _change(self, key, version, body, flexible=False):
        """A request with one entry; its answer from behind the count of the entries."""
        with self.as_root(next(broker for broker in range(self.brokers) if self.exit_code(broker) is None)) as connection:
            reader = connection.request(key, version, body, flexible)
        reader.take("ib" if flexible else "ii")
        return reader

    def add_user(self, user):
        for code, mechanism in enumerate(sasl.HASHES, 1):
            salt = secrets.token_bytes(16)
            parts = (salt, sasl.salted(mechanism, self.password(user), salt, ITERATIONS))
            entry = compact_string(user) + struct.pack(">bi", code, ITERATIONS) + b"".join(wire.uvarint(len(p) + 1) + p for p in parts)
            reader = self._change(ALTER_USERS, 0, compact_array([]) + compact_array([entry + b"\0"]) + b"\0", flexible=True)
            _, error, message = reader.compact_string(), reader.take("h"), reader.compact_string()
            assert error == 0, f"AlterUserScramCredentials: error {error}: {message}"

        def knows(connection):
            reader = connection.request(DESCRIBE_USERS, 0, compact_array([compact_string(user) + b"\0"]) + b"\0", flexible=True)
            reader.take("ih"), reader.compact_string(), reader.uvarint(), reader.compact_string(), reader.take("h"), reader.compact_string()
            return reader.uvarint() - 1 == len(sasl.HASHES)
        self._everywhere(knows, f"the user {user}")
        self.users.add(user)

    def allow(self, principal, operation, resource, name="kafka-cluster", *, prefixed=False, deny=False, host="*"):
        """The cluster takes it only if its rights are not off."""
        acl = bytes([RESOURCES.index(resource)]) + string(name) + bytes([PREFIXED if prefixed else LITERAL])
        acl += string(principal) + string(host) + bytes([(OPERATIONS + TOKEN_OPERATIONS).index(operation), DENY if deny else ALLOW])
        reader = self._change(CREATE_ACLS, 1, array([acl]))
        error, message = reader.take("h"), reader.string()
        assert error == 0, f"CreateAcls: error {error}: {message}"

        def knows(connection):
            reader = connection.request(DESCRIBE_ACLS, 1, acl)
            reader.take("ih"), reader.string()
            return reader.take("i") > 0
        self._everywhere(knows, f"the ACL of {principal}")

    def set_rights(self, mode):
        if ROOT_USER not in self.users:
            self.add_user(ROOT_USER)
        cluster = bytes([BROKER_CONFIGS]) + string("")
        reader = self._change(ALTER_CONFIGS, 0, array([cluster + array([string(RIGHTS_CONFIG) + b"\0" + string(mode)])]) + b"\0")
        error, message = reader.take("h"), reader.string()
        assert error == 0, f"IncrementalAlterConfigs: error {error}: {message}"

        def knows(connection):
            reader = connection.request(wire.DESCRIBE_CONFIGS, 1, array([cluster + array([string(RIGHTS_CONFIG)])]) + b"\0")
            told = reader.content
            return string(RIGHTS_CONFIG) + string(mode) in told or (mode == "off" and string(RIGHTS_CONFIG) not in told)
        self._everywhere(knows, f"that rights are '{mode}'")
        self.rights = mode


class SecuredTest(ClusterTest):
    BROKERS = 1
    PROTOCOLS = PROTOCOLS
    USERS = ()
    RIGHTS = "off"

    @classmethod
    def missing(cls):
        return "the node keys of security are Kronika's" if PEER_IS_KAFKA else Secured.missing()

    @classmethod
    def new_cluster(cls):
        return Secured(cls.BROKERS, cls.SETTINGS, cls.folder, cls.ENVIRONMENT, cls.PROTOCOLS)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for user in dict.fromkeys((ROOT_USER, *cls.USERS)) if cls.USERS else ():
            cls.cluster.add_user(user)
        if cls.RIGHTS != "off":
            cls.cluster.set_rights(cls.RIGHTS)
