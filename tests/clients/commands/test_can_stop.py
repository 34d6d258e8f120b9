"""What a rolling restart asks: `kronika broker can-stop` before a stop, and /readyz/replicas after the start."""

import json
import sys
import urllib.error
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest, repeats
from process import run, wait_for


class Rolling(ClusterTest):
    # A replica that is behind stays in sync, as it does through any short restart.
    SETTINGS = SMALL_JOURNAL | {"broker_defaults": "{replica.lag.time.max.ms: 600000}"}

    @classmethod
    def missing(cls):
        return "the admin port is Kronika's" if PEER_IS_KAFKA else super().missing()

    def setUp(self):
        self.cluster.start()

    def await_answer(self, broker_id, code, text):
        def given():
            done = run([BINARY, "broker", "can-stop", str(broker_id), "--admin", f"127.0.0.1:{self.cluster.admin_port(0)}"], check=False)
            return done.returncode == code and text in done.stdout + done.stderr and done
        return wait_for(given, 60, f"can-stop {broker_id} ends with {code} and says {text!r}").stdout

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
        self.await_answer(9, 1, "there is no broker 9")
        self.cluster.command("topic", "create", "strict", "-p", "1", "-r", "3", "-c", "min.insync.replicas=3")
        self.await_answer(1, 10, "without halting strict-0\ntoo few replicas")
        self.cluster.command("topic", "delete", "strict")
        self.cluster.kill(2)
        self.assertRegex(self.await_answer(2, 10, "away or behind: broker 3;"), "the metadata group.*usual-0")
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


if __name__ == "__main__":
    results.main()
