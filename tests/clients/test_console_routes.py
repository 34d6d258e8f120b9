"""The console without a browser: who is refused, bad input, bounds, the broker's stop, and builds without the page."""

import json
import os
import shutil
import signal
import socket
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from browser import CHANGES, SCHEMA_CHANGES, SECONDS, ConsoleTest
from cluster import long_form
from process import ROOT, run, thread_files, wait_for


class Routes(ConsoleTest):
    BROKERS = 1

    def restart(self, **environment):
        self.cluster.restart(0, environment)
        wait_for(lambda: self.cluster.ready(0), SECONDS, "the broker is ready")

    def test_who_is_let_in(self):
        def statuses():
            return [self.ask("topics", {}, headers)[0]
                    for headers in ({}, {"X-Forwarded-For": "unknown"}, {"Host": "front.test"}, {"Host": "other.test"})]

        self.addCleanup(self.restart)
        self.assertEqual([200, 403, 403, 403], statuses())
        self.assertEqual(403, self.request("/console/api/topics", b"")[0], "a form on another site")
        self.assertEqual(200, self.request("/metrics", None, {"Host": "other.test"})[0])
        self.restart(KRONIKA_CONSOLE="open", KRONIKA_CONSOLE_HOSTS="front.test")
        self.assertEqual([200, 200, 200, 403], statuses())
        self.restart(KRONIKA_CONSOLE="off")
        self.assertEqual([403] * 4, statuses())
        self.assertIn("is disabled", self.request("/console/")[1])

    def test_anonymous_changes_only_where_the_kafka_port_allows_them(self):
        def refusals(header, routes=CHANGES):
            return {self.ask(route, {"topic": "unwanted"}, header)[0] for route in routes}

        self.addCleanup(self.restart)
        anonymous = {"KRONIKA_CONSOLE": "open", "KRONIKA_CONSOLE_CHANGES": "anonymous"}
        self.restart(**anonymous, KRONIKA_CONSOLE_SCHEMA_REGISTRY_URL=f"http://127.0.0.1:{self.admin_port}")
        self.assertEqual(200, self.ask("create-topic", {"topic": "wanted"})[0])
        wait_for(lambda: 'principal="User:ANONYMOUS" address="127.0.0.1" api="console"' in self.cluster.log(0), SECONDS, "the audit line")
        self.assertIn("anyone who can open the console can change", self.cluster.log(0))
        for header in ({"Origin": "http://other.test"}, {"Sec-Fetch-Site": "cross-site"}, {"Host": "rebound.test"}):
            self.assertEqual({403}, refusals(header), header)
        self.assertEqual(403, self.request("/console/api/create-topic", b"topic=unwanted")[0], "a form on another site")
        self.assertIn("not open to your network", self.ask("create-topic", {"topic": "unwanted"}, {"Via": "1.1 front"})[1])
        self.assertEqual({403}, refusals({}, SCHEMA_CHANGES), "another registry")
        self.restart(**anonymous, KRONIKA_SUPER_USERS="User:admin")
        self.assertEqual({403}, refusals({}))
        self.assertIn("this broker has security", self.ask("create-topic", {"topic": "unwanted"})[1])
        self.assertNotIn("unwanted", self.ask("topics", {})[1])

    def test_no_anonymous_changes_while_acls_are_enforced(self):
        self.addCleanup(self.restart)
        self.restart(KRONIKA_CONSOLE_CHANGES="anonymous")
        member = {"type": "USER_GROUP", "name": "staff", "principal": "User:alice"}
        form = [part for name, value in member.items() for part in (("name", name), ("value", value))]
        self.assertIn("`kronika rights report`", self.ask("add-acl", form)[1])
        self.cluster.command("rights", "report")
        self.cluster.command("acl", "add", "--user", "ANONYMOUS", "--operation", "all", "--cluster")
        self.cluster.command("config", "set", "kronika.rights=enforce")
        self.addCleanup(self.cluster.command, "config", "set", "kronika.rights=off")
        self.assertEqual({401}, {self.ask(route, {"topic": "unwanted"})[0] for route in CHANGES})

    @long_form
    @clients.needs_kafka_python()
    def test_many_comparisons_of_a_large_record_end_in_time(self):
        topic = self.create("wide")
        self.produce(topic, [{"value": b'{"a":[' + b"1," * 480_000 + b"1]}"}])
        began = time.monotonic()
        answer = json.loads(self.ask("records", {"topic": topic, "from": "newest", "filter": " and ".join(["a!=2"] * 110)})[1])
        self.assertLess(time.monotonic() - began, 8)
        self.assertTrue(answer["records"] or answer["notes"])

    def test_bad_input_is_named_and_makes_no_topic(self):
        records = {"topic": self.create("input"), "from": "newest"}
        before = self.cluster.get(0, "/v1/status?only=groups").count('"topic"')
        for view, form, status, words in (
                ("group", {"group": "absent"}, 404, "no such consumer group"),
                ("group", {"group": "g" * 40_000}, 400, "at most 32767 bytes"),
                ("records", records | {"topic": "absent"}, 404, "no such topic"),
                ("records", records | {"topic": "a b"}, 400, "INVALID_TOPIC"),
                ("records", records | {"partition": 1}, 404, "partitions 0 to 0"),
                ("records", records | {"at": 2**63}, 400, "a whole number"),
                ("records", records | {"from": "middle"}, 400, "'from'"),
                ("records", records | {"ranges": "0.1"}, 400, "'ranges'"),
                ("records", records | {"ranges": f"0.0.{2**63 - 1}_7.0.{2**63 - 1}_8.0.9"}, 200, '"records":[]'),
                ("record", records | {"partition": 0, "at": 5}, 404, "no record at this offset"),
                ("topics", {"page": -1}, 400, "'page'"),
                ("topics", {"page": 999}, 200, records["topic"]),
                ("topics", {"colour": 1}, 400, "'colour'"),
                ("groups", {}, 200, '"groups":[]'),
                ("absent", {}, 404, "no such view")):
            with self.subTest(view=view, words=words):
                answer = self.ask(view, form)
                self.assertIn(words, answer[1])
                self.assertEqual(status, answer[0])
        self.create("later")  # the controller has then decided on all that was asked before
        self.assertEqual(before + 1, self.cluster.get(0, "/v1/status?only=groups").count('"topic"'))

    @clients.needs("kcat")
    def test_a_long_search_pauses_and_goes_on(self):
        topic = self.create("large", 12)
        for partition in range(12):
            clients.kcat(self.cluster.bootstrap, "-P", "-t", topic, "-p", str(partition), stdin="needle" + ("x" * 900_000 + "\n") * 8)
        found, pages = [], []
        while not pages or pages[-1]["rest"]:
            form = {"topic": topic, "from": "newest", "filter": "needle", "ranges": pages[-1]["rest"] if pages else ""}
            pages.append(json.loads(self.ask("records", form)[1]))
            found += [(record["partition"], record["offset"]) for record in pages[-1]["records"]]
            self.assertLess(len(pages), 100)
        self.assertTrue(pages[0]["stopped_early"])
        self.assertEqual([(partition, "0") for partition in range(12)], sorted(found))

    def test_views_that_hang_are_bounded_and_hold_up_nothing(self):
        def threads():
            return list(thread_files(self.cluster.pid(0), "comm").values()).count(["console"])

        self.addCleanup(self.restart)
        # The broker sends its clients, and so its console, to a port that accepts and never answers.
        with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor(40) as pool:
            self.restart(KRONIKA_ADVERTISED_LISTENERS=f"PLAINTEXT://127.0.0.1:{silent.getsockname()[1]}")
            self.assertEqual(0, threads())
            asked = [pool.submit(self.ask, "cluster", {}) for _ in range(40)]
            self.assertTrue(any("too many requests" in each.result()[1] for each in as_completed(asked)))
            wait_for(lambda: threads() == 4, SECONDS, "the console has its four threads")
            self.assertTrue(self.cluster.ready(0))
            os.kill(self.cluster.pid(0), signal.SIGTERM)
            wait_for(lambda: "stopped" in self.cluster.log(0), SECONDS, "the broker has stopped")
            wait_for(lambda: not Path(f"/proc/{self.cluster.pid(0)}").exists(), 1.5, "the process ends without waiting for the views")
            wait_for(lambda: self.cluster.exit_code(0) == 0, SECONDS, "its exit code is noted")


@clients.needs("cmake")
class BuildWithoutThePage(unittest.TestCase):
    def bundle(self, option, **scripts):
        """The C++ that the build makes with these scripts as its npm and node; None if the build fails."""
        with tempfile.TemporaryDirectory() as folder:
            output = Path(folder) / "page_files.cc"
            for name, script in scripts.items():
                (Path(folder) / name).write_text(f"#!/bin/sh\n{script}\n")
                (Path(folder) / name).chmod(0o755)
            done = run([shutil.which("cmake"), f"-DKRONIKA_PAGE={option}", f"-DOUTPUT={output}",
                        "-P", ROOT / "services/console/bundle.cmake"],
                       check=False, environment={"PATH": folder})
            return output.read_text() if done.returncode == 0 else None

    def test_the_reason_takes_its_place(self):
        self.assertIn("KRONIKA_PAGE was OFF", self.bundle("OFF"))
        self.assertIn("npm was not found", self.bundle("AUTO"))
        self.assertIn("npm could not install", self.bundle("AUTO", npm="exit 1"))
        self.assertIn("npm could not install", self.bundle("AUTO", npm="exit 0", node="echo v26.0.0"))
        self.assertIn("needs Node.js 26, and this is 18.19.0", self.bundle("AUTO", npm="exit 0", node="echo v18.19.0"))

    def test_on_fails_instead(self):
        self.assertIsNone(self.bundle("ON"))


if __name__ == "__main__":
    results.main()
