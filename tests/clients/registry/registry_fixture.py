"""Clusters whose brokers run the schema registry, and a plain HTTP client of it.

    class SomeTest(RegistryTest):
        def test_x(self):
            schema_id = self.registry.register("orders-value", record("id"))
            self.cluster.registries[1].refusal("GET", "/schemas/ids/999") ...  # the error code
            self.registry.url ...

Any other cluster gets registries from `add_registries(cluster)` before its start.
"""

import http.client
import json
import resource
import sys
from pathlib import Path
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import ports
from cluster import PEER_IS_KAFKA, SANITIZED, ClusterTest

MEDIA_TYPE = "application/vnd.schemaregistry.v1+json"


def record(*fields, name="Order"):
    """An Avro record's text. A field is a name, for a long without a default, or a dictionary."""
    described = [{"name": field, "type": "long"} if isinstance(field, str) else field for field in fields]
    return json.dumps({"type": "record", "name": name, "fields": described}, separators=(",", ":"))


def subject_path(subject):
    return "/subjects/" + quote(subject, safe="")


class Registry:
    """One broker's registry. Each request has a connection of its own."""

    def __init__(self, port, tls=None, headers=None):
        self.port, self.tls, self.headers = port, tls, headers or {}
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{port}"

    def connect(self):
        if self.tls:
            return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)

    def ask(self, method, target, body=None, headers=None):
        """The status and the parsed response. A `body` of bytes is sent as it is."""
        connection = self.connect()
        try:
            sent = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
            connection.request(method, target, sent, {"Content-Type": MEDIA_TYPE} | self.headers | (headers or {}))
            response = connection.getresponse()
            return response.status, json.loads(response.read())
        finally:
            connection.close()

    def call(self, method, target, body=None):
        """The response, which must be a success."""
        status, response = self.ask(method, target, body)
        assert status == 200, f"{method} {target}: {status} {response}"
        return response

    def get(self, target):
        return self.call("GET", target)

    def refusal(self, method, target, body=None):
        """The error code; None after a success."""
        status, response = self.ask(method, target, body)
        return None if status == 200 else response["error_code"]

    def register(self, subject, schema, schema_type="AVRO", **members):
        """The id."""
        return self.call("POST", subject_path(subject) + "/versions", {"schema": schema, "schemaType": schema_type} | members)["id"]


def add_registries(cluster):
    """Formats a cluster that has not started yet, and sets `cluster.registries`, one for each broker."""
    cluster.found()
    cluster.registries = [Registry(ports.free_port()) for _ in range(cluster.brokers)]
    for broker, registry in enumerate(cluster.registries):
        cluster.configure(broker, schema_registry_listener=f"127.0.0.1:{registry.port}")
    return cluster


class RegistryTest(ClusterTest):
    """`registry` is the first broker's."""

    BROKERS = 1

    @classmethod
    def missing(cls):
        return "Apache Kafka has no schema registry" if PEER_IS_KAFKA else super().missing()

    @classmethod
    def before_start(cls):
        cls.registry = add_registries(cls.cluster).registries[0]

    def limit_memory(self):
        """As `ulimit -v`: until the case ends, the first broker can map only 512 MiB more."""
        if SANITIZED:
            return
        pid = self.cluster.pid(0)
        in_use = int(Path(f"/proc/{pid}/statm").read_text(encoding="ascii").split()[0]) * resource.getpagesize()
        resource.prlimit(pid, resource.RLIMIT_AS, (in_use + (512 << 20), resource.RLIM_INFINITY))
        self.addCleanup(resource.prlimit, pid, resource.RLIMIT_AS, (resource.RLIM_INFINITY,) * 2)
