"""What the commands of the admin port print, for every kind of report.

A mock admin port serves the JSON bodies in released/, as the previous release sends them. See golden.py for REWRITE=1.
"""

import http.server
import shlex
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import golden
import results
from cluster import BINARY, PEER_IS_KAFKA, Kronika
from process import run

DIRECTORY = "dM4t8RzBQe6-1uWj3oCiPw"
FORMATS = ("table", "wide", "json", "yaml")

# A response is the name of a file in released/, or a status and a body.
OK = (200, '{"notes":[]}\n')
STARTING = (503, "this broker is still starting; retry shortly\n")
NO_CONTROLLER = (503, "there is no controller\n")
UNAUTHENTICATED = (401, "authentication is required\n")
DENIED = (403, "User:bob lacks ALTER on the cluster\n")
NO_BROKER = (409, "there is no broker 2\n")
UNKNOWN_ROUTE = {"GET": (404, "try /console/, /livez, /readyz, /v1/status or /metrics\n"),
                 "POST": (405, "this HTTP method is not supported for this path\n")}

# Progress lines and wait notices depend on time. Only a drain or a decommission is certain to print one, its last.
MASKS = ((r"127\.0\.0\.1:\d+", "ADMIN"), (r"^kronika: waiting for \d+ s: .*\n", ""), (r'^{"seconds":.*"replicas_done".*\n', ""),
         (r'^{"seconds":.*\n(?={"seconds":)', ""), (r'"(seconds|mb_per_second)":[\d.]+', r'"\1":N'),
         (r'^({"seconds":.*"seconds_left"):\d+', r"\1:N"))


def released(prefix):
    return sorted(path.stem for path in (golden.HERE / "released").glob(f"{prefix}-*.json"))


class MockAdminPort(http.server.BaseHTTPRequestHandler):
    """`server.routes` maps "METHOD PATH" to a response, or to a list of them whose last one repeats."""

    def respond(self):
        target = self.path.removesuffix("?format=json").removesuffix("&format=json")
        path = target.partition("?")[0]
        content = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        if self.command == "POST":
            self.server.changes.append(f"POST {target.removesuffix('?rate=0')} {content}".rstrip())
        response = self.server.routes.get(f"{self.command} {path}", UNKNOWN_ROUTE[self.command])
        if isinstance(response, list):
            response = response.pop(0) if len(response) > 1 else response[0]
        if isinstance(response, str):
            status = 409 if response.startswith("can-stop") and response != "can-stop-yes" else 200
            response = status, (golden.HERE / "released" / f"{response}.json").read_text()
        body = response[1].encode()
        self.send_response(response[0])
        self.send_header("Content-Type", "application/json" if body.startswith(b"{") else "text/plain; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = respond

    def log_message(self, *_):
        pass


def transcript_of(command, routes, only_exit_code=False):
    with http.server.HTTPServer(("127.0.0.1", 0), MockAdminPort) as server:
        server.routes = {route: list(each) if isinstance(each, list) else each for route, each in routes.items()}
        server.changes = []
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            done = run([BINARY, *shlex.split(command), "--admin", f"127.0.0.1:{server.server_port}"], check=False)
        finally:
            server.shutdown()
    out = f"$ kronika {command}\n" + "".join(f"given {route}: {response}\n" for route, response in routes.items())
    out += "".join(f"sent {change}\n" for change in server.changes)
    if not only_exit_code:
        out += golden.quoted(golden.masked(done.stdout, MASKS), "out|") + golden.quoted(golden.masked(done.stderr, MASKS), "err|")
    return f"{out}exit {done.returncode}\n\n"


def in_every_format(command, route, responses):
    return [(f"{command} --format {name}", {route: response}) for response in responses for name in FORMATS]


def failing(command, route, responses, others=None):
    """The cases for these errors, for a failed login, and for a release without the route, where only the exit code is fixed."""
    cases = [(command, {**(others or {}), route: response}) for response in (*responses, UNAUTHENTICATED, DENIED)]
    return [*cases, (command, others or {}, True)]


@unittest.skipIf(PEER_IS_KAFKA or Kronika.missing(), Kronika.missing() or "the admin port is Kronika's")
class Commands(unittest.TestCase):
    def compare(self, name, *cases):
        with ThreadPoolExecutor(4) as pool:  # Some commands poll.
            golden.compare(f"command-{name}", "".join(pool.map(lambda case: transcript_of(*case), cases)))

    def test_broker_list(self):
        self.compare("broker-list", ("broker list", {"GET /v1/brokers": "brokers-joined"}),
                     *in_every_format("broker list", "GET /v1/brokers", ["brokers-all-states", STARTING]),
                     ("broker list --format xml", {}), *failing("broker list", "GET /v1/brokers", []))

    def test_broker_add(self):
        add, brokers = "POST /v1/brokers/4/add", "GET /v1/brokers"
        self.compare("broker-add", ("broker add 4", {add: "addition-added", brokers: ["brokers-joining", STARTING, "brokers-joined"]}),
                     (f"broker add 4 --uuid {DIRECTORY}", {add: "addition-known", brokers: "brokers-joined"}),
                     ("broker add 4", {add: "addition-added", brokers: DENIED}),
                     ("broker add 4 --no-wait", {add: "addition-added"}), ("broker add 4 --uuid none", {}),
                     *((f"broker add {broker} --dry-run", {brokers: "brokers-all-states"}) for broker in (4, 7, 60)),
                     ("broker add 4 --dry-run", {brokers: STARTING}),
                     *failing("broker add 4", add, [(400, "uuid: expected the UUID of a data directory\n"),
                                                    (409, "no directory asks to join as broker 4\n"), NO_CONTROLLER]))

    def test_broker_drain(self):
        drain, state = "POST /v1/brokers/2/drain", "GET /v1/brokers/2/state"
        offline = (409, "2 partitions would be offline:\n  scratch-0\n  scratch-1\n")
        self.compare("broker-drain", ("broker drain 2", {drain: OK, state: "state-drained-stuck"}),
                     ("broker drain 2", {drain: OK, state: ["state-draining", STARTING, "state-drained"]}),
                     ("broker drain 2 --accept-offline 2", {drain: OK, state: "state-drained-alone"}),
                     ("broker drain 2", {drain: OK, state: "state-serving"}), ("broker drain 2", {drain: OK, state: DENIED}),
                     ("broker drain 2 --no-wait", {drain: OK}), ("broker drain two", {}),
                     *((f"broker drain {broker} --dry-run", {"GET /v1/brokers": "brokers-all-states"}) for broker in (1, 2, 3, 7)),
                     *failing("broker drain 2", drain, [offline, NO_CONTROLLER]))

    def test_broker_undrain(self):
        def undrain(broker, state, brokers="brokers-all-states"):
            return f"broker undrain {broker}", {f"GET /v1/brokers/{broker}/state": state, f"POST /v1/brokers/{broker}/undrain": OK,
                                                "GET /v1/brokers": brokers}
        self.compare("broker-undrain", undrain(2, "state-drained"), undrain(3, "state-drained"), undrain(5, "state-leaving"),
                     undrain(2, STARTING, STARTING), ("broker undrain 3 --dry-run", {"GET /v1/brokers": "brokers-all-states"}),
                     *failing("broker undrain 2", "POST /v1/brokers/2/undrain", [NO_BROKER, NO_CONTROLLER],
                              {"GET /v1/brokers/2/state": (404, "there is no broker 2\n")}))

    def test_broker_decommission(self):
        leave, state = "POST /v1/brokers/2/decommission", "GET /v1/brokers/2/state"
        advice = (200, '{"notes":["with two brokers, losing one disk loses the quorum: writes stop until you run `kronika cluster '
                       'recover`, which may lose records. Three brokers tolerate the loss of one"]}\n')
        self.compare("broker-decommission", ("broker decommission 2", {leave: OK, state: ["state-leaving", "state-gone"]}),
                     ("broker decommission 2", {leave: advice, state: "state-gone"}),
                     ("broker decommission 2", {leave: OK, state: "state-serving"}), ("broker decommission 2 --no-wait", {leave: advice}),
                     ("broker decommission 5 --dry-run", {"GET /v1/brokers": "brokers-all-states"}),
                     *failing("broker decommission 2", leave, [NO_BROKER, NO_CONTROLLER]))

    def test_broker_replace(self):
        command, replace = f"broker replace 2 --uuid {DIRECTORY}", "POST /v1/brokers/2/replace"
        done, repeated = (200, '{"was_replaced":false}\n'), (200, '{"was_replaced":true}\n')
        self.compare("broker-replace", (command, {replace: done}), (command, {replace: repeated}),
                     (f"{command} --accept-loss 3", {replace: done}), (f"{command} --dry-run", {"GET /v1/brokers": "brokers-all-states"}),
                     ("broker replace 2 --uuid none", {}),
                     *failing(command, replace, [(409, "1 partition would be lost:\n  scratch-0\n"), NO_CONTROLLER]))

    def test_broker_can_stop(self):
        route, unknown = "GET /v1/brokers/2/can-stop", (404, "there is no broker 2; see `kronika broker list`\n")
        self.compare("broker-can-stop", *in_every_format("broker can-stop 2", route, [*released("can-stop"), unknown]),
                     *failing("broker can-stop 2", route, [(503, "this broker is not ready: stopping\n")]))

    def test_cluster_balance(self):
        plan, mode, release = "GET /v1/balance", "POST /v1/balance/mode/repair", "POST /v1/balance/release"
        self.compare("cluster-balance", *in_every_format("cluster balance", plan, [*released("balance"), NO_CONTROLLER]),
                     ("cluster balance --release orders -p 3 --mode repair", {release: OK, mode: OK, plan: "balance-waiting"}),
                     ("cluster balance --release audit.log", {release: OK, plan: "balance-idle"}),
                     ("cluster balance --mode most", {}), ("cluster balance -p 3", {}), *failing("cluster balance", plan, []),
                     *failing("cluster balance --mode repair", mode, [NO_CONTROLLER]),
                     *failing("cluster balance --release orders", release, [(409, "there is no such topic\n"), NO_CONTROLLER]))

    def test_cluster_check(self):
        begin, report = "POST /v1/check", "GET /v1/check/4294967297"
        finished = [name for name in released("check") if name != "check-running"]
        self.compare("cluster-check", *in_every_format("cluster check", begin, finished),
                     ("cluster check orders --rate 2000000", {begin: "check-running", report: ["check-running", "check-clean"]}),
                     ("cluster check", {begin: "check-running", report: STARTING}), ("cluster check --rate 5", {}),
                     *failing("cluster check orders", begin, [(400, "rate: must be at least 1048576 bytes per second\n"),
                                                              (409, "this broker is quarantined\n"), (410, "there is no such topic\n"),
                                                              (503, "this broker is starting or stopping; retry later\n")]))

    def test_cluster_founding(self):
        self.compare("cluster-founding", *(("cluster founding", {"GET /v1/founding": name}) for name in released("founding")),
                     *failing("cluster founding", "GET /v1/founding", [STARTING]))

    def test_storage_status(self):
        self.compare("storage-status", *in_every_format("storage status", "GET /v1/storage", released("storage")),
                     *in_every_format("storage status --strict", "GET /v1/storage", ["storage-restored", STARTING]),
                     ("storage status --strict", {"GET /v1/storage": "storage-healthy"}), *failing("storage status", "GET /v1/storage", []))

    def test_storage_claim_accepts_only_the_losses_that_it_showed(self):
        refused = (409, "the claim would hide records from a restore; add ?accept-loss to claim anyway\n")
        for flags, losses, is_accepted in (("", "losses-none", False), ("", "losses-newer", True), (" --accept-loss", "losses-none", True)):
            routes = {"GET /v1/storage": "storage-restored", "GET /v1/storage/losses": losses, "POST /v1/storage/claim": refused}
            transcript = transcript_of(f"storage claim --yes{flags}", routes)
            self.assertEqual(is_accepted, "sent POST /v1/storage/claim?accept-loss" in transcript, transcript)

    def test_storage_claim(self):
        losses, claim = "GET /v1/storage/losses", "POST /v1/storage/claim"
        status = {"GET /v1/storage": "storage-restored"}
        accepted = {**status, losses: "losses-none", claim: OK}
        unlisted = (503, "s3://records/prod: connection refused\n")
        no_bucket = (409, "storage_url is not set in this broker's node configuration file\n")
        self.compare("storage-claim", *((f"storage claim {flags}", accepted) for flags in ("--yes", "--dry-run", "--yes --without-marks")),
                     ("storage claim", accepted), ("storage claim --yes --own-only --without-marks", {**accepted, f"{claim}/own": OK}),
                     *((f"storage claim --yes{flag}", {**accepted, losses: response}) for flag in ("", " --accept-loss")
                       for response in ("losses-newer", "losses-orphaned", unlisted, no_bucket, DENIED)),
                     ("storage claim --yes", {**status, claim: OK}, True), ("storage claim --yes", {"GET /v1/storage": STARTING}),
                     *failing("storage claim --yes", claim, [no_bucket, NO_CONTROLLER], {**status, losses: "losses-none"}))


if __name__ == "__main__":
    results.main()
