"""A client instance that pushes telemetry in frames of our own, and a reader of /metrics/clients."""

import re
import struct

import wire
from schemas import APIS


def field(number, content):
    return bytes([number << 3 | 2]) + wire.uvarint(len(content)) + content


def gauge(name, value, **attributes):
    """OpenTelemetry's MetricsData with one point. Messages that are joined are one message."""
    labels = b"".join(field(7, field(1, key.encode()) + field(2, field(1, text.encode()))) for key, text in attributes.items())
    return field(1, field(2, field(2, field(1, name.encode()) + field(5, field(1, labels + b"\x21" + struct.pack("<d", value))))))


class Instance:
    def __init__(self, connection):
        self.connection = connection
        self.subscription = APIS["GetTelemetrySubscriptions"].ask(connection)

    def push(self, metrics):
        """The error code."""
        ids = {key: self.subscription[key] for key in ("client_instance_id", "subscription_id")}
        return APIS["PushTelemetry"].ask(self.connection, metrics=metrics, **ids)["error_code"]


def series(cluster, broker=0):
    """The labels of each series, as they are escaped, and its "value"."""
    lines = [line for line in cluster.get(broker, "/metrics/clients").splitlines() if not line.startswith("#")]
    return [dict(re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', line)) | {"value": float(line.rsplit(" ", 1)[1])} for line in lines]
