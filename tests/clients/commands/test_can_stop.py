"""What a rolling restart asks: `kronika broker can-stop` before a stop, and /readyz/replicas after the start."""

import json
import sys
import tempfile
import unittest
import urllib.error
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, repeats
from process import run, wait_for


class CanStopTest(ClusterTest):
    @classmethod
    def missing(cls):
        return "the admin port is Kronika's" if PEER_IS_KAFKA else super().missing()

    def setUp(self):
        self.cluster.start()

    def await_answer(self, broker_id, code, text, *flags):
        def given():
            admin = f"127.0.0.1:{self.cluster.admin_port(0)}"
            done = run([BINARY, "broker", "can-stop", str(broker_id), "--admin", admin, *flags], check=False)
            return done.returncode == code and text in done.stdout + done.stderr and done
        return wait_for(given, 60, f"can-stop {broker_id} ends with {code} and says {text!r}").stdout


class Rolling(CanStopTest):
    # A replica that is behind stays in sync, as it does through any short restart.
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{replica.lag.time.max.ms: 600000}"}

    def await_json(self, broker_id, can_stop, should_wait):
        field = f'"should_wait":{json.dumps(should_wait)}'  # as the chart's hook reads it
        answer = json.loads(self.await_answer(broker_id, 0 if can_stop else 10, field, "--format", "json"))
        self.assertEqual((broker_id, can_stop), (answer["broker"], answer["can_stop"]))

    def probe(self, broker):
        try:
            return self.cluster.get(broker, "/readyz/replicas")
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def await_caught_up(self, broker):
        wait_for(lambda: self.probe(broker) == "ok\n", 120, f"broker {broker + 1} has caught up")

    def missed_on(self, broker):
        return next(iter(json.loads(self.cluster.get(broker, "/v1/status?only=groups&topic=missed"))["groups"]), None)

    def leader_that_all_follow(self):
        return next((group["leader"] for group in map(self.missed_on, range(3)) if group and group["role"] == "leader"
                     and all(member["match"] == group["last"] for member in group["members"])), None)

    def test_a_broker_can_stop_while_the_others_are_enough(self):
        self.cluster.command("topic", "create", "usual", "-p", "1", "-r", "3")
        self.await_answer(1, 0, "broker 1 can stop")
        self.await_json(1, can_stop=True, should_wait=False)
        for report in ("balance", "storage"):
            brokers = json.loads(self.cluster.get(0, f"/v1/{report}?format=json"))["brokers"]
            self.assertEqual([1, 2, 3], [each["broker"] for each in brokers])
        self.await_answer(9, 1, "there is no broker 9")
        self.cluster.command("topic", "create", "strict", "-p", "1", "-r", "3", "-c", "min.insync.replicas=3")
        self.await_answer(1, 10, "without halting strict-0\ntoo few replicas")
        self.await_json(1, can_stop=False, should_wait=False)
        self.cluster.command("topic", "delete", "strict")
        self.cluster.kill(2)
        self.assertRegex(self.await_answer(2, 10, "away or behind: broker 3;"), "the metadata group.*usual-0")
        self.await_json(2, can_stop=False, should_wait=True)
        self.await_answer(3, 0, "broker 3 can stop")

    def test_a_broker_that_has_caught_up_stays_ready_without_the_others(self):
        self.await_caught_up(0)
        self.cluster.kill(1)
        self.cluster.kill(2)
        wait_for(lambda: not self.cluster.ready(0), 60, "/readyz misses the quorum")
        self.assertEqual("ok\n", self.probe(0))
        self.await_answer(1, 1, "not ready")

    @repeats("a broker that has missed nothing")
    def test_the_probe_waits_for_what_was_missed(self):
        self.cluster.command("topic", "create", "idle", "-p", "1100", "-r", "3", "--timeout-ms", "60000")  # more than one step
        self.cluster.command("topic", "create", "missed", "-p", "1", "-r", "3")
        self.cluster.command("config", "set", "replica.catch.up.bytes.per.second=1000000")
        leading = wait_for(self.leader_that_all_follow, 60, "all have acknowledged the last entry") - 1
        away = 1 if leading == 2 else 2
        self.cluster.kill(away)
        self.await_answer(1, 10, " more\n")
        self.cluster.command("topic", "produce", "missed", stdin=f"{'x' * 99_999}\n" * 1500, seconds=300)  # more than a journal
        self.cluster.start()
        wait_for(lambda: self.probe(away) and any(each["bytes_per_second"] > 0 for each in self.cluster.status(leading)["catching_up"]), 60,
                 "the copy has run for long enough to have a rate")
        leader = self.missed_on(leading)
        self.assertTrue(all(member["isr"] for member in leader["members"]), leader)
        self.assertIn("not caught up", self.probe(away))
        self.cluster.command("config", "set", "--reset", "replica.catch.up.bytes.per.second")
        self.await_caught_up(away)
        self.assertGreaterEqual(self.missed_on(away)["applied"], leader["commit"])

    @repeats("a broker that has missed nothing")
    def test_the_probe_does_not_wait_for_another_broker(self):
        self.cluster.command("topic", "create", "pair", "-p", "1", "-r", "2")
        self.cluster.command("partition", "move", "pair:0", "--to", "2,3", "--wait")
        self.cluster.kill(1)
        self.cluster.kill(2)
        self.cluster.restart(1)
        self.await_caught_up(1)


class Advice(CanStopTest):
    BROKERS = 5  # a catch-up is throttled only while the partition has a quorum without it
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{replica.lag.time.max.ms: 2000}"}

    @repeats("a broker that is away")
    def test_only_a_broker_that_is_away_is_to_be_started(self):
        self.cluster.command("topic", "create", "missed", "-p", "1", "-r", "5", "-c", "min.insync.replicas=4")
        self.cluster.command("config", "set", "replica.catch.up.bytes.per.second=1000000")
        self.cluster.kill(1)
        self.cluster.command("topic", "produce", "missed", stdin=f"{'x' * 99_999}\n" * 1500, seconds=300)  # more than a journal
        self.cluster.start()
        self.await_answer(1, 10, "missed-0\naway or behind: broker 2; running, but")
        self.cluster.kill(2)
        self.await_answer(1, 10, "away or behind: broker 3; start it, and let it catch up\naway or behind: broker 2; running, but")


class Hook(unittest.TestCase):
    """The chart's preStop hook, with scripted responses and a clock that only its pauses advance."""

    def requests_until_stop(self, *responses):
        hook = Path(__file__).resolve().parents[3] / "deploy/image/pod/before_stop.sh"
        with tempfile.TemporaryDirectory() as name:
            pod = Path(name)
            (pod / hook.name).write_text(hook.read_text())
            (pod / "cluster.sh").write_text("set -euo pipefail; run=${0%/*}\n")
            (pod / "prepared").write_text("""id=1; unset SECONDS; SECONDS=0
                sleep() { SECONDS=$((SECONDS + $1)); }
                kronika() { echo "$*" >>"$run/requests"; head -n $((SECONDS / 2 + 1)) "$run/responses" | tail -n 1; }""")
            (pod / "responses").write_text("\n".join(responses) + "\n")
            run(["bash", str(pod / hook.name), "40"])
            return (pod / "requests").read_text().count("broker can-stop 1 --format json\n")

    def test_only_the_field_is_consent_and_it_is_needed_twice_in_a_row(self):
        go, wait = '{"should_wait":false}', '{"should_wait":true}'
        self.assertEqual(2, self.requests_until_stop(go))
        self.assertEqual(4, self.requests_until_stop(go, wait, go))
        self.assertEqual(20, self.requests_until_stop(wait))
        self.assertEqual(20, self.requests_until_stop("anything else"))

    def test_a_broker_that_does_not_respond_stops_after_15_seconds(self):
        self.assertEqual(8, self.requests_until_stop(""))


if __name__ == "__main__":
    results.main()
