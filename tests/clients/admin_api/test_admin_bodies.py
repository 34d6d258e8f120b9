"""The admin port sends the status, content type and body that it sent in the last release, for every route and refusal.

Requests have no Accept header, like those of released commands and of scripts. Other tests hold the text of metrics and of the
console, and binary bodies are internal, so only their status and content type are recorded. See golden.py for REWRITE=1.
"""

import contextlib
import re
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import golden
import results
from cluster import BINARY
from process import run, wait_for
from sample_cluster import SECONDS, SampleCluster, send

NEW_DIRECTORY = "dM4t8RzBQe6-1uWj3oCiPw"
UUID = rf"(?<![\w-])(?!{NEW_DIRECTORY})(?=[\w-]*[A-Z])[\w-]{{21}}[AQgw](?![\w-])"
FROM_WEB_PAGE = {"Origin": "http://example.org"}
READS = ("/livez", "/readyz", "/readyz/replicas", "/metrics", "/metrics/clients", "/v1/status?only=generation", "/v1/founding",
         "/v1/brokers", "/v1/brokers/1/state", "/v1/brokers/1/can-stop", "/v1/check/1", "/v1/balance", "/v1/storage", "/v1/storage/losses",
         "/v1/mirror/status", "/", "/console", "/console/", "/console/api/cluster", "/console/api/mirrors")
CHANGES = (*(f"/v1/brokers/1/{verb}" for verb in ("add", "replace", "drain", "undrain", "decommission")), "/v1/check", "/v1/check/digest",
           "/v1/balance/mode/off", "/v1/balance/release", "/v1/storage/claim", "/v1/storage/claim/own", "/v1/mirror/change",
           "/v1/mirror/promote", "/v1/mirror/inspect/ends", "/v1/recovery/survey", "/v1/recovery/hold/2", "/v1/recovery/plan/0",
           "/v1/recovery/begin")

VARYING = ("metadata_version|controller|commits|bytes_written|files_free|files_recycled|bytes_unreleased|completed|given_up|last_beat_ms|"
           "frames_in|frames_out|misdirected|not_yet|term|last|commit|applied|durable|match|lag_ms|lag_age_ms|bytes|disk_percent|"
           "incarnation")
MASKS = (
    (r"127\.0\.0\.1:\d+", "ADDRESS"), (UUID, "UUID"),
    (rf'"({VARYING})":-?\d+', r'"\1":N'), (r'"(version|io)":"[^"]+"', r'"\1":TEXT'),
    (r"broker \d heard from it \d+ ms ago", "broker N heard from it N ms ago"), (r'"generation":\d+,"members"', '"generation":N,"members"'),
    # Topics are listed in the order of their random ids.
    (r'(pinned_topic |"pinned_topic":"|partition move )(orders|scratch|__consumer_offsets)', r"\1TOPIC"),
    (r"\w+-\d( \(3\))?(, \w+-\d( \(3\))?)+", lambda names: ", ".join(sorted(names[0].split(", ")))),
    (r'"(bytes_per_second|source_end_age_seconds|lag_seconds)":[\d.]+', r'"\1":N'),
    (r'"leader":\d,"copied_end"', '"leader":N,"copied_end"'),
    # Any broker may lead the metadata group.
    (r'"partition":-1,.*?]', lambda group: re.sub(r'"(role|leader|isr)":[^,}]+', r'"\1":ANY', group[0])),
    (r"^(state serving\nleads) \d+", r"\1 N"), (r"^(bytes|check) \d+$", r"\1 N"), (r"^(broker \d \d+ \d+ \d+) \d+ \d+$", r"\1 N N"),
    (r"^(done \d \d+ \d+) \d+", r"\1 N"), (r"^running (\d) \d+ (\d+) \d+", r"done \1 \2 \2 N"))


class Bodies(SampleCluster):
    @contextlib.contextmanager
    def recording(self, name, port=None):
        """Compares what the block sends to broker 1, or to that port, with the golden file."""
        self.port, self.transcript = port or self.cluster.admin_port(0), ""
        yield
        with self.subTest(name):
            golden.compare(name, self.transcript)

    def exchange(self, line, body="", headers=None, shown_as=None):
        """The response to "METHOD TARGET", and its transcript."""
        method, target = line.split(" ")
        response = send(self.port, method, target, body, headers)
        out = (shown_as or re.sub(UUID, "UUID", line)) + f" with body {body!r}" * bool(body) + f" with {headers}" * bool(headers)
        out += f"\n{response.status} {response.content_type}\n"
        if response.status >= 400 or (target.startswith(("/v1/", "/livez", "/readyz")) and "octet-stream" not in response.content_type):
            out += golden.quoted(golden.masked(response.text, MASKS), "|")
        return response, out + "\n"

    def record(self, *arguments, **options):
        response, transcript = self.exchange(*arguments, **options)
        self.transcript += transcript
        return response

    def get(self, *targets):
        for target in targets:
            self.record(f"GET {target}")

    def post(self, *targets):
        for target in targets:
            self.record(f"POST {target}")

    def await_body(self, target, pattern):
        wait_for(lambda: re.search(pattern, send(self.port, "GET", target).text, re.MULTILINE), SECONDS, f"{target} has {pattern!r}")

    def record_check(self, line, topic=""):
        target = f"/v1/check/{self.record(line, topic).text.split()[1]}"
        self.await_body(target, r"\A(?![\s\S]*^running)")
        self.record(f"GET {target}", shown_as="GET /v1/check/ID")

    def record_command(self, line, done):
        self.transcript += f"$ kronika {line}\n{golden.quoted(golden.masked(done.stdout + done.stderr, MASKS), '|')}"
        self.transcript += f"exit {done.returncode}\n\n"

    def record_health(self, pattern):
        def health():
            done = self.cluster.command("cluster", "health", "--format", "json", check=False)
            return re.search(pattern, done.stdout) and done
        self.record_command("cluster health --format json", wait_for(health, SECONDS, f"the health has {pattern!r}"))

    def test_every_route(self):
        """Each step builds on the cluster's state after the one before."""
        self.add_content()
        for step in (self.reports, self.status, self.bad_requests, self.changes, self.mirror, self.lost_broker, self.new_broker,
                     self.no_quorum):
            with self.recording(f"body-{step.__name__.replace('_', '-')}"):
                step()
        for step in (self.one_broker, self.unauthenticated, self.quarantined):
            with self.recording(f"body-{step.__name__.replace('_', '-')}", self.source.admin_port(0)):
                step()

    def reports(self):
        self.await_body("/readyz/replicas", "^ok")
        self.await_body("/v1/balance", r"\A(?![\s\S]* -$)")
        self.await_body("/v1/storage/losses", r"\A\Z")
        self.get(*READS, "/v1/brokers/3/can-stop", "/v1/brokers/2/state")
        self.get(*(f"{path}?format=json" for path in ("/v1/brokers/1/can-stop", "/v1/brokers/3/can-stop", "/v1/balance", "/v1/storage")))
        for path in ("/livez", "/v1/brokers", "/v1/balance", "/nothing"):
            self.record(f"HEAD {path}")
        self.record("GET /v1/brokers", headers=FROM_WEB_PAGE)
        for accepted in ("*/*", "application/json"):
            self.record("GET /v1/brokers", headers={"Accept": accepted})
        self.record_check("POST /v1/check")
        self.record_check("POST /v1/check?rate=0", "scratch")
        self.record_check("POST /v1/check?rate=1048576", "orders")
        self.post("/v1/recovery/survey")
        self.record_health('"is_healthy":true')

    def status(self):
        self.get("/v1/status", *(f"/v1/status?{query}" for query in (
            "only=generation,brokers", "only=groups&topic=orders&partition=1", "only=groups&topic=%6Frders&limit=1",
            "only=groups&after=999", "only=consumer_groups&group=billing", "only=consumer_groups&after=billing",
            "only=groups,consumer_groups&limit=0", "only=brokers&unknown=1&&format=json", "only=nothing", "partition=x", "limit=-1",
            "after=1", "only=groups&after=x")))

    def bad_requests(self):
        self.get("/nothing", "/v1", "/v1/brokers/", "/v1/brokers/1", "/v1/brokers/1/nothing", "/livez/", "/console/nothing",
                 *(f"/v1/brokers/{broker}/{verb}" for broker in ("x", "-1", "", "1/2", "2147483648", "9")
                   for verb in ("state", "can-stop")),
                 "/v1/brokers/9/can-stop?format=json", "/v1/brokers/1/can-stop?format=xml", "/v1/brokers/1/can-stop?unknown&format=json",
                 "/v1/brokers?unknown=1", "/v1/balance?format=xml", "/v1/storage?unknown", "/livez?unknown=1", "/v1/check/x", "/v1/check/",
                 "/v1/check/-1", "/v1/mirror/status?unknown=1", "/v1/mirror/status?link=nothing", *CHANGES)
        self.post("/nothing", "/livez", "/v1/status", "/v1/brokers", "/v1/brokers/1/state", "/v1/brokers/1/nothing", "/v1/check/1",
                  *(f"/v1/brokers/x/{verb}" for verb in ("add", "replace", "drain", "undrain", "decommission")),
                  *(f"/v1/brokers/9/{verb}" for verb in (f"replace?uuid={NEW_DIRECTORY}", "drain", "undrain", "decommission")),
                  "/v1/brokers/4/add?uuid=x", "/v1/brokers/4/add?uuid=", f"/v1/brokers/1/add?uuid={NEW_DIRECTORY}", "/v1/brokers/2/replace",
                  "/v1/brokers/2/replace?uuid=x", f"/v1/brokers/2/replace?uuid={NEW_DIRECTORY}&accept_loss=x",
                  f"/v1/brokers/2/replace?uuid={NEW_DIRECTORY}", "/v1/brokers/2/drain?accept_offline=x",
                  "/v1/brokers/2/drain?accept_offline=-1", "/v1/brokers/2/undrain?accept_offline=x", "/v1/brokers/2/decommission",
                  "/v1/check?rate=x", "/v1/check?rate=1", "/v1/check?unknown=1", "/v1/check?rate=0&unknown=1", "/v1/check/digest",
                  "/v1/balance/mode/most", "/v1/balance/mode/", "/v1/balance/release", "/v1/balance/release?partition=x",
                  "/v1/balance/release?partition=2147483648", "/v1/balance/release?unknown=1", "/v1/storage/claim?unknown",
                  "/v1/storage/claim/own?without-marks=1", "/v1/storage/claim/other", "/v1/mirror/change", "/v1/mirror/promote",
                  "/v1/mirror/inspect/ends", "/v1/mirror/inspect/nothing", "/v1/recovery/hold/x", "/v1/recovery/plan/x",
                  "/v1/recovery/plan/0", "/v1/recovery/begin")
        for line in ("POST /v1/check", "POST /v1/balance/release", "POST /v1/mirror/change"):
            self.record(line, "nothing")
        self.record("POST /v1/balance/release?partition=9", "orders")
        for line in ("PUT /v1/brokers", "DELETE /v1/brokers/1/state", "OPTIONS /livez", "PUT /v1/check", "PUT /console/api/cluster"):
            self.record(line)
        for path in (*CHANGES, "/nothing"):
            self.record(f"POST {path}", headers=FROM_WEB_PAGE)

    def changes(self):
        self.post("/v1/brokers/3/drain", "/v1/brokers/3/drain?accept_offline=1", "/v1/brokers/3/drain?accept_offline=1")
        self.await_body("/v1/brokers/3/state", "^state drained\nleads 1$")
        self.get("/v1/brokers/3/state", "/v1/brokers", "/v1/status?only=set_aside")
        self.post("/v1/brokers/2/drain", "/v1/brokers/3/undrain", "/v1/brokers/2/undrain", "/v1/brokers/2/undrain")
        self.record("POST /v1/balance/release?partition=1", "orders")
        self.record("POST /v1/balance/release", "__consumer_offsets")
        self.get("/v1/balance")
        self.post("/v1/brokers/1/add", "/v1/storage/claim", "/v1/storage/claim/own", "/v1/storage/claim?without-marks")
        self.await_settled()

    def mirror(self):
        self.add_mirror()
        self.get("/v1/mirror/status", "/v1/mirror/status?link=old")
        self.record_command("mirror status --format json", self.admin("mirror", "status", "--format", "json", check=False))
        self.record_command("mirror status old --format json", self.admin("mirror", "status", "old", "--format", "json", check=False))
        self.admin("mirror", "promote", "old")
        self.cluster.command("topic", "delete", "events", "--now")

    def lost_broker(self):
        self.await_settled()
        self.cluster.kill(2)
        self.await_body("/v1/brokers", r"^3 \S+ serving no ")
        self.await_body("/v1/brokers/2/can-stop", r"^away or behind.*start it.*\n(?!away)")
        self.get("/v1/brokers", "/v1/brokers/2/can-stop", "/v1/brokers/2/can-stop?format=json")
        self.record_check("POST /v1/check", "scratch")
        self.record_health(r"(in sync (1,2|2,1|none) of.*){4}")
        shutil.rmtree(self.cluster.data(2))
        formatted = run([BINARY, "format", "--config", self.cluster.config(2), "--from", f"http://127.0.0.1:{self.port}", "--replace", "3"])
        replace = f"/v1/brokers/3/replace?uuid={re.search(UUID, formatted.stdout.partition('--uuid')[2])[0]}"
        self.cluster.restart(2)
        wait_for(lambda: "--accept-loss" in send(self.port, "POST", replace).text, SECONDS, "the new directory asks to join")
        self.post(replace, f"{replace}&accept_loss=1", f"{replace}&accept_loss=1")
        self.cluster.command("topic", "delete", "scratch", "--now")
        self.await_body("/v1/brokers", r"^1 .* yes yes 3 2 .*\n2 .* yes yes 3 1 .*\n3 .* serving yes yes 3 0 ")

    def new_broker(self):
        self.post(f"/v1/brokers/4/add?uuid={NEW_DIRECTORY}", f"/v1/brokers/4/add?uuid={NEW_DIRECTORY}")
        self.await_body("/v1/brokers", "^4 ")
        self.get("/v1/brokers", "/v1/founding")
        self.post("/v1/brokers/4/decommission")

    def no_quorum(self):
        self.cluster.kill(1)
        self.cluster.kill(2)
        self.await_body("/v1/status?only=controller", ":-1")
        lines = ("GET /v1/balance", "GET /v1/balance?format=json", "POST /v1/balance/mode/full", "POST /v1/brokers/1/drain",
                 f"POST /v1/brokers/5/add?uuid={NEW_DIRECTORY}", f"POST /v1/brokers/2/replace?uuid={NEW_DIRECTORY}")
        with ThreadPoolExecutor(len(lines)) as pool:  # Each waits 10 s for a controller.
            self.transcript += "".join(transcript for _, transcript in pool.map(self.exchange, lines))

    def one_broker(self):
        self.get("/v1/storage", "/v1/storage?format=json", "/v1/storage/losses", "/v1/brokers/1/can-stop")
        self.post("/v1/storage/claim", "/v1/brokers/1/drain", "/v1/brokers/1/decommission", "/v1/balance/mode/repair")
        self.source.grow()
        self.post("/v1/brokers/2/decommission")
        self.await_body("/v1/brokers/2/state", "^state gone")
        self.get("/v1/brokers/2/state", "/v1/status?only=set_aside")
        self.post("/v1/brokers/2/undrain", "/v1/brokers/2/add")

    def restart_source(self, **keys):
        self.source.configure(0, **keys)
        self.source.restart(0)
        self.await_body("/readyz/replicas", "^ok")

    def unauthenticated(self):
        self.restart_source(admin_login="required")
        self.get(*READS, "/nothing")
        self.post(*CHANGES)
        self.restart_source(admin_login=None)

    def quarantined(self):
        self.post("/v1/recovery/hold/2", "/v1/check", "/v1/recovery/plan/5", "/v1/recovery/begin")
        self.record("POST /v1/recovery/plan/0", "no image")
        self.post("/v1/recovery/begin")
        self.get("/livez", "/readyz", "/readyz/replicas", "/v1/brokers/1/can-stop", "/v1/brokers/1/can-stop?format=json")


if __name__ == "__main__":
    results.main()
