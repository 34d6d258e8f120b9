"""Connections that do not log in are bounded in number, time and memory, and keep no good client out.

The long form opens 10,000 silent connections from one address; the short form 1,200.
"""

import contextlib
import resource
import socket
import ssl
import struct
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import LONG_FORM, SANITIZED
from process import memory_bytes, wait_for
from secured import SecuredTest

SILENT = 10_000 if LONG_FORM else 1_200
CROWDED = "127.0.0.2"
PATIENT = {"login_timeout_seconds": "600", "login_rate_per_address": "1000000"}


class CrowdTest(SecuredTest):
    @classmethod
    def missing(cls):
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        return f"{2 * SILENT} open files are needed, and ulimit -Hn is {limit}" if limit < 2 * SILENT else super().missing()

    def silent(self, protocol="SSL"):
        return self.enterContext(socket.create_connection(("127.0.0.1", self.cluster.port(0, protocol)), 60, (CROWDED, 0)))

    def metric(self, name):
        return self.cluster.metric(0, f"kronika_connections_{name}")

    def reaches(self, name, value):
        wait_for(lambda: self.metric(name) == value, 60, f"kronika_connections_{name} is {value}")

    def good_client(self):
        """The milliseconds until a client from another address has an answer."""
        start = time.monotonic()
        with self.cluster.connect(0, "SSL", "app") as connection:
            connection.api_versions()
        seconds = time.monotonic() - start
        self.assertLess(seconds, 3)
        return round(seconds * 1000)


class OneAddress(CrowdTest):
    SETTINGS = PATIENT

    def test_a_thousand_are_kept(self):
        for _ in range(SILENT):
            self.silent()
        self.reaches("refused_total", SILENT - 1_000)
        self.assertEqual(1_000, self.metric("before_login"))
        print(f"{SILENT} silent connections, 1000 kept; a good client took {self.good_client()} ms")


class FullListener(CrowdTest):
    SETTINGS = PATIENT | {"logins_per_address": "10000", "broker_defaults": f"{{max.connections: {SILENT}}}"}

    def resident_kib(self):
        return memory_bytes(self.cluster.pid(0), "RssAnon") >> 10

    def hello(self):
        sent = ssl.MemoryBIO()
        with contextlib.suppress(ssl.SSLWantReadError):
            self.cluster.authority.context().wrap_bio(ssl.MemoryBIO(), sent, server_hostname="localhost").do_handshake()
        return sent.read()

    def test_silent_connections_cost_little_and_make_room(self):
        empty = self.resident_kib()
        crowd = [self.silent() for _ in range(SILENT)]
        self.reaches("before_login", SILENT)
        before = (self.resident_kib() - empty) / SILENT
        waits = [self.good_client()]
        self.assertEqual(b"", crowd.pop(0).recv(1), "the oldest has made room")
        hello = self.hello()
        for first in range(0, len(crowd), 1_000):  # one address may have 2,048 steps waiting
            for each in crowd[first:first + 1_000]:
                each.sendall(hello)
            wait_for(lambda: self.cluster.metric(0, "kronika_connections") == len(crowd), 60, "the last good client has left")
            waits.append(self.good_client())
            for each in crowd[first:first + 1_000]:
                self.assertEqual(b"\x16", each.recv(1))
        middle = (self.resident_kib() - empty) / SILENT
        print(f"{SILENT} silent connections: {before:.1f} KiB each before the handshake, {middle:.1f} KiB in the middle of it; "
              f"a good client took at most {max(waits)} ms")
        if not SANITIZED:
            self.assertLess(before, 8)
            self.assertLess(middle, 100)
        for each in crowd:
            each.close()
        self.reaches("before_login", 0)


class Settings(CrowdTest):
    USERS = ("alice",)
    SETTINGS: ClassVar = {"login_timeout_seconds": "3", "broker_defaults":
                          "{max.connections.per.ip: 4, max.connection.creation.rate: 20, sasl.server.max.receive.size: 2000}"}

    def test_only_a_login_ends_the_time_limit(self):
        inside = [self.enterContext(self.cluster.connect(0, protocol, "alice")) for protocol in ("PLAINTEXT", "SSL", "SASL_SSL")]
        outside = [self.silent("SSL"), self.silent("SASL_PLAINTEXT"), self.enterContext(self.cluster.connect(0, "SASL_SSL")).socket]
        for each in outside:
            self.assertEqual(b"", each.recv(1))
        self.assertEqual(3, self.metric("closed_before_login_total"))
        for each in inside:
            each.api_versions()

    def test_a_large_frame_needs_a_login(self):
        self.silent("SASL_PLAINTEXT").sendall(struct.pack(">i", 2_001))
        wait_for(lambda: "has 2001 bytes, but the limit is 2000" in self.cluster.log(0), 30, "the log names the limit")

    def test_connections_are_bounded_by_address_and_rate(self):
        self.assertEqual(b"", [self.silent("PLAINTEXT") for _ in range(5)][-1].recv(1))
        start = time.monotonic()
        for number in range(41):
            with self.cluster.connect(0, "PLAINTEXT", source=f"127.0.1.{number + 1}") as connection:
                connection.api_versions()
        self.assertGreater(time.monotonic() - start, 1)


if __name__ == "__main__":
    results.main()
