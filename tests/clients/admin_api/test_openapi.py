"""The OpenAPI document at /v1/openapi.json describes what the broker does, and docs/reference/admin-api.md is made from it.

A client that is generated from it calls every read-only route, and each response has to match its schema. REWRITE=1 writes the
generated part of the page.
"""

import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import golden
import reference
import results
from cluster import PEER_IS_KAFKA, ClusterTest
from process import ROOT, run, wait_for
from sample_cluster import SECONDS, SampleCluster, send

PAGE = ROOT / "docs" / "reference" / "admin-api.md"
PYTHON = Path.home() / ".cache" / "kronika-clients" / "openapi" / "bin" / "python"
NEW_DIRECTORY = "dM4t8RzBQe6-1uWj3oCiPw"


def has(**members):
    """A condition for a report: it has these members, and maybe more."""
    return lambda report: members.items() <= report.items()


def any_of(name, /, **members):
    return lambda report: any(map(has(**members), report[name]))


class Reference(ClusterTest):
    BROKERS = 1
    maxDiff = None

    @classmethod
    def missing(cls):
        return "the admin port is Kronika's" if PEER_IS_KAFKA else super().missing()

    def test_the_page_matches_the_served_document(self):
        written_by_hand = PAGE.read_text().partition(reference.PAGE_MARKER)[0]
        expected = written_by_hand + reference.generated_part(json.loads(self.cluster.get(0, "/v1/openapi.json")))
        if golden.REWRITE:
            PAGE.write_text(expected)
        self.assertEqual(expected, PAGE.read_text(), "run this test with REWRITE=1")


@unittest.skipUnless(PYTHON.exists(), "not installed: the OpenAPI tools (tests/fetch.sh says why)")
class GeneratedClient(SampleCluster):
    def finished_check(self):
        check = json.loads(send(self.cluster.admin_port(0), "POST", "/v1/check?format=json").body)["id"]
        wait_for(lambda: all(each["done"] for each in self.report(f"/v1/check/{check}?format=json")["brokers"]), SECONDS, "the check ends")
        return check

    def calls(self, check):
        """Each is the operation, its arguments, the status, the type that the client returns, and a condition for the report."""
        return [
            ("isLive", {}, 200, "Readiness", has(ready=True)),
            ("isReady", {}, 200, "Readiness", has(ready=True)),
            ("isCaughtUp", {}, 200, "Readiness", has(ready=True)),
            ("getMetrics", {}, 200, "str", None),
            ("getClientMetrics", {}, 200, "str", None),
            ("getOpenApi", {}, 200, "GetOpenApiResponse200", has(openapi="3.0.3")),
            ("getStatus", {}, 200, "BrokerStatus", any_of("consumer_groups", id="billing", lag=2)),
            ("getHealth", {}, 200, "ClusterHealth", has(is_healthy=True)),
            ("getFounding", {}, 200, "Founding", lambda report: f"cluster {report['cluster']}\n" in report["text"]),
            ("listBrokers", {}, 200, "Brokers", any_of("brokers", broker=1, rack="zone a/host1")),
            ("getBrokerState", {"broker": 2}, 200, "BrokerState", has(id=2, state="serving")),
            ("getBrokerState", {"broker": 9}, 404, "str", None),
            ("canStopBroker", {"broker": 1}, 200, "StopVerdict", has(can_stop=True)),
            ("canStopBroker", {"broker": 3}, 409, "StopVerdict", has(can_stop=False)),
            ("getCheck", {"id": check}, 200, "ReplicaCheck", any_of("brokers", broker=3, done=True, replicas_done=6)),
            ("getCheck", {"id": "1"}, 200, "ReplicaCheck", any_of("brokers", broker=3, done=False)),
            ("getBalance", {}, 200, "BalancePlan", has(mode="off", pinned=4)),
            ("getStorage", {}, 200, "Storage", any_of("brokers", location="s3://records/test", may_upload=True)),
            ("getClaimLosses", {}, 200, "ClaimLosses", has(losses=[])),
            ("getMirrors", {"link": "old"}, 200, "Mirrors", any_of("links", name="old", lag_records=0)),
            ("getMirrors", {"link": "nothing"}, 404, "str", None),
            ("getMirrorReport", {}, 200, "File", None),
            # Changes, and the reports that only they can fill.
            ("claimOwnStorage", {"without_marks": True}, 200, "Accepted", has(notes=[])),
            ("setBalanceMode", {"mode": "repair"}, 200, "Accepted", has(notes=[])),
            ("drainBroker", {"broker": 3}, 409, "str", None),
            ("drainBroker", {"broker": 3, "accept_offline": 1}, 200, "Accepted", has(notes=[])),
            ("addBroker", {"broker": 4, "uuid": NEW_DIRECTORY}, 200, "Addition", has(directory=NEW_DIRECTORY, was_member=False)),
            ("getStatus", {"only": "set_aside,generation"}, 200, "BrokerStatus", lambda report: len(report) == 2)]

    def test_every_read_only_route(self):
        self.add_content()
        self.add_mirror()
        port = self.cluster.admin_port(0)
        client = [PYTHON, Path(__file__).with_name("generated_client.py"), f"http://127.0.0.1:{port}", self.folder]
        run(client, 300)  # before the check, which the brokers forget after 30 s
        for path in ("/readyz/replicas", "/v1/storage/losses", "/v1/brokers/1/can-stop"):
            wait_for(lambda path=path: send(port, "GET", path).status == 200, SECONDS, f"{path} succeeds")
        wait_for(lambda: self.report("/v1/health")["is_healthy"], SECONDS, "the cluster is healthy")
        calls = self.calls(self.finished_check())
        read_only = {methods["get"]["operationId"] for methods in self.report("/v1/openapi.json")["paths"].values() if "get" in methods}
        self.assertEqual(set(), read_only - {call[0] for call in calls}, "these routes need a row in calls()")
        done = run([*client, json.dumps([call[:2] for call in calls])], 300)
        for (name, arguments, status, parsed, holds), line in zip(calls, done.stdout.splitlines(), strict=True):
            with self.subTest(name, **arguments):
                response = json.loads(line)
                self.assertEqual((status, parsed), (response["status"], response["parsed"]))
                self.assertTrue(holds is None or holds(response["body"]), response["body"])


if __name__ == "__main__":
    results.main()
