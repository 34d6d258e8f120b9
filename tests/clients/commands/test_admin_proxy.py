"""The commands of the admin port behind an HTTP proxy: they accept any valid framing, and fail on a report that is not complete.

The proxy drops all request headers.
"""

import http.client
import http.server
import json
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, PEER_IS_KAFKA, ClusterTest
from process import run

DIRECTORY = "aJvWTLQrQ8m3jsIo6s2unQ"
LENGTH = "kronika-body-length"
ACCEPTED = {"notes": []}
DRAINED = {"id": 1, "state": "drained", "leads": 0, "replicas": 1, "bytes": 9, "stuck": 0, "alone": 0, "reasons": []}
CAN_STOP = {"broker": 1, "can_stop": True, "should_wait": False, "message": "broker 1 can stop\n"}
LOSS = {"kind": "newer", "topic": "orders", "offsets": 12, "survey": 3}
# The proxy itself gives the responses that one broker without a bucket cannot.
CANNED = {
    "/v1/brokers/1/add": {"directory": DIRECTORY, "was_member": True},
    "/v1/brokers/1/can-stop": CAN_STOP,
    "/v1/brokers/1/drain": ACCEPTED,
    "/v1/brokers/1/state": DRAINED,
    "/v1/brokers/1/undrain": ACCEPTED,
    "/v1/brokers/2/decommission": ACCEPTED,
    "/v1/brokers/2/state": DRAINED | {"id": 2, "state": "gone", "replicas": 0, "bytes": 0},
    "/v1/brokers/2/replace": {"was_replaced": False},
    "/v1/storage/claim": ACCEPTED,
    "/v1/storage/losses": {"losses": [LOSS]}}
# Each command, and the paths that it reads.
COMMANDS = {
    "broker list": ("/v1/brokers",),
    "broker add 1": ("/v1/brokers/1/add", "/v1/brokers"),
    "broker can-stop 1": ("/v1/brokers/1/can-stop",),
    "broker can-stop 1 --format json": ("/v1/brokers/1/can-stop",),
    "broker drain 1": ("/v1/brokers/1/drain", "/v1/brokers/1/state"),
    "broker drain 1 --dry-run": ("/v1/brokers",),
    "broker undrain 1": ("/v1/brokers/1/state", "/v1/brokers/1/undrain", "/v1/brokers"),
    "broker decommission 2": ("/v1/brokers/2/decommission", "/v1/brokers/2/state"),
    f"broker replace 2 --uuid {DIRECTORY}": ("/v1/brokers/2/replace",),
    "cluster balance --mode off": ("/v1/balance/mode/off", "/v1/balance"),
    "cluster check": ("/v1/check",),
    "cluster founding": ("/v1/founding",),
    "mirror status": ("/v1/mirror/status",),
    "storage status --strict": ("/v1/storage",),
    "storage claim --yes": ("/v1/storage", "/v1/storage/losses", "/v1/storage/claim")}


def response(body, headers, status="200 OK"):
    lines = [f"HTTP/1.1 {status}", *(f"{name}: {value}" for name, value in headers.items()), "", ""]
    return "\r\n".join(lines).encode() + body


def sized(body, headers=None, status="200 OK"):
    return response(body, {"content-length": len(body), **(headers or {})}, status)


def chunked(body, end=b"0\r\n\r\n"):
    parts = (body[at:at + 7] for at in range(0, len(body), 7))
    return response(b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in parts) + end, {"Transfer-Encoding": "chunked"})


def first_line(body):
    """A shorter body that ends with a whole line, if there is one."""
    return body[:body[:-1].find(b"\n") + 1]


def json_line(report):
    return json.dumps(report) + "\n"


def with_member(body):
    """The report of a later release, if the body is JSON."""
    return json_line(json.loads(body) | {"later": [{"member": None}]}).encode() if body.startswith(b"{") else body


VALID = {
    "header names in lower case": sized,
    "chunks": chunked,
    "an unknown JSON member": lambda body: sized(with_member(body)),
    "an interim response": lambda body: b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + sized(body),
    "ended by the close, with the broker's length": lambda body: response(body, {LENGTH: len(body)})}
DAMAGED = {
    "shorter than its length": lambda body: sized(body)[:-1],
    "without the last chunk": lambda body: chunked(body, end=b""),
    "ended by the close": lambda body: response(first_line(body), {}),
    "shortened by the proxy": lambda body: sized(first_line(body), {LENGTH: len(body)}),
    "cut within a line": lambda body: sized(body[:-1]),
    "a login page": lambda _: sized(b"<html>Sign in</html>\n"),
    "a gateway's JSON": lambda _: sized(b'{"error":"Sign in"}\n'),
    "the proxy's 404": lambda _: sized(b"no route\n", status="404 Not Found"),
    "empty": lambda _: sized(b"")}


class Relay(http.server.BaseHTTPRequestHandler):
    def relay(self):
        proxy = self.server
        request = self.rfile.read(int(self.headers["Content-Length"]))
        path = self.path.partition("?")[0]
        proxy.paths.append(path)
        if path in CANNED:
            body = json_line(CANNED[path]).encode()
        else:
            broker = http.client.HTTPConnection("127.0.0.1", proxy.broker_port, timeout=60)
            broker.request(self.command, self.path, request)
            body = broker.getresponse().read()
            broker.close()
        self.wfile.write((proxy.frame if proxy.only in (None, path) else sized)(body))

    do_GET = do_POST = relay

    def log_message(self, *_):
        pass


class BehindProxy(ClusterTest):
    BROKERS = 1

    @classmethod
    def missing(cls):
        return "the admin port is Kronika's" if PEER_IS_KAFKA else super().missing()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay)
        cls.proxy.broker_port = cls.cluster.admin_port(0)
        threading.Thread(target=cls.proxy.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.proxy.server_close)
        cls.addClassCleanup(cls.proxy.shutdown)

    def through(self, command, frame, only=None):
        """Runs the command; `frame` makes the response from the body, of every path or `only` of that one."""
        self.proxy.frame, self.proxy.only, self.proxy.paths = frame, only, []
        return run([BINARY, *command.split(), "--admin", f"127.0.0.1:{self.proxy.server_port}"], check=False)

    def test_every_valid_framing_is_read(self):
        for command, paths in COMMANDS.items():
            for name, frame in VALID.items():
                with self.subTest(command=command, framing=name):
                    done = self.through(command, frame)
                    self.assertEqual(0, done.returncode, done.stderr)
                    self.assertLessEqual(set(paths), set(self.proxy.paths))
        self.assertIn(f"127.0.0.1:{self.cluster.port(0)}", self.through("broker list", chunked).stdout)

    def test_a_damaged_response_fails_every_command(self):
        # These commands retry an error status, or only take a hint from that path.
        passes = {(path, "the proxy's 404") for path in ("/v1/brokers/1/state", "/v1/brokers/2/state", "/v1/brokers")}
        for command, paths in COMMANDS.items():
            for path, name in ((path, name) for path in paths for name in DAMAGED if (path, name) not in passes):
                with self.subTest(command=command, path=path, damage=name):
                    done = self.through(command, DAMAGED[name], path)
                    self.assertEqual(1, done.returncode, done.stdout + done.stderr)
                    self.assertEqual(path, self.proxy.paths[-1], "the command went on")

    def test_a_proxys_status_is_not_taken_for_the_brokers(self):
        done = self.through("storage claim --yes", lambda _: sized(b"not allowed\n", status="405 Not Allowed"), "/v1/storage/losses")
        self.assertEqual((1, False), (done.returncode, "/v1/storage/claim" in self.proxy.paths))
        done = self.through("mirror status", lambda _: sized(b"timeout\n", status="504 Gateway Timeout"))
        self.assertEqual((1, ["/v1/mirror/status"]), (done.returncode, self.proxy.paths), "only a 503 is repeated")

    def test_a_damaged_survey_ends_a_recovery(self):
        for name, frame in DAMAGED.items():
            with self.subTest(damage=name):
                done = self.through("cluster recover", frame)
                self.assertEqual((1, ["/v1/recovery/survey"]), (done.returncode, self.proxy.paths))
                self.assertNotIn("reachable", done.stderr, "the recovery would go on without this survivor")

    def test_the_broker_states_the_length_for_the_commands(self):
        broker = http.client.HTTPConnection("127.0.0.1", self.cluster.admin_port(0), timeout=60)
        self.addCleanup(broker.close)
        broker.request("GET", "/v1/brokers")
        answer = broker.getresponse()
        self.assertEqual(str(len(answer.read())), answer.headers[LENGTH])

    def test_a_check_passes_only_with_evidence(self):
        clean = {"broker": 1, "unreached": None, "done": True, "replicas_done": 1, "replicas": 1, "bytes_read": 9, "findings_left_out": 0}
        damaged = {"finding": "damaged", "topic": "t", "partition": 0, "offset": 5, "peer": -1, "detail": "a bad checksum"}
        for brokers, code in (([clean | {"findings": []}], 0), ([clean | {"findings": [damaged]}], 10), ([], 1), ([clean], 1),
                              ([clean | {"findings": "none"}], 1), ([clean | {"findings": [damaged | {"finding": "unheard-of"}]}], 1)):
            with self.subTest(brokers=brokers):
                body = json_line({"id": "1", "brokers": brokers}).encode()
                self.assertEqual(code, self.through("cluster check", lambda _, text=body: sized(text)).returncode)

    def test_a_claim_needs_a_list_of_known_losses(self):
        for report, code in (({"losses": []}, 0), ({"losses": [LOSS | {"kind": "orphaned"}]}, 1), ({}, 1), ({"losses": None}, 1),
                             ({"losses": [LOSS | {"kind": "unheard-of"}]}, 1)):
            with self.subTest(report=report):
                body = json_line(report).encode()
                done = self.through("storage claim --yes", lambda _, text=body: sized(text), "/v1/storage/losses")
                self.assertEqual((code, code == 0), (done.returncode, "/v1/storage/claim" in self.proxy.paths), done.stderr)


if __name__ == "__main__":
    results.main()
