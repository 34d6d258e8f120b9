"""One drill: drill.py SEED SWITCHES FOLDER. run.py starts it with the Python that has confluent-kafka.

The seed draws the steps and the operator's choices, but not their timing. A broken promise is noted, and the drill goes on as long as it
can. FOLDER/result.json has the broken promises, and counts of what happened.
"""

import json
import random
import re
import signal
import sys
import time
import traceback
from collections import Counter
from contextlib import ExitStack, suppress
from dataclasses import replace
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / folder) for folder in ("support", "clients/mirror")]
import oracle
from application import COPIER, PARTITIONS, PAYMENTS, PROGRAMS, SENSOR, TOPICS
from changes import CLIENT_IDS, GROUPS, ORDERS, PRINCIPALS, Changes, create_topic
from ledger import Ledger
from operating import Operator, has_switch_command
from process import wait_for
from sites import Site
from workload import CONSUMERS, PRODUCERS, TRANSACTIONAL, Workload

BUSY_TOPICS = set().union(*TOPICS.values())
SECONDS = 60
QUIET_SECONDS = 1
QUIET = f"--quiet-ms={QUIET_SECONDS * 1000}"
# The weights of the steps. The first kind needs only the active site.
CHANGES = {"write_customers": 2, "write_orders": 1, "delete_orders": 1, "alter_orders": 2, "change_group": 4, "change_acl": 4,
           "change_quota": 3}
INCIDENTS = {"recreate_orders": 3, "standby_outage": 1.5, "cancelled_switch": 1.5, "follow_alerts": 1, "kill_broker": 1}
SWITCHES = {"switch": 4, "manual_switch": 4, "failover": 3}


def draw(chance, weights, count=1):
    return chance.choices(list(weights), list(weights.values()), k=count)


def draw_plan(seed, switches):
    """Lists the steps, each with the seed of its own choices."""
    chance, plan = random.Random(seed), []
    for _ in range(switches):
        plan += draw(chance, CHANGES | INCIDENTS, chance.randint(2, 5))
        (switch,) = draw(chance, SWITCHES)
        plan.append(switch)
        if switch != "switch":
            plan += draw(chance, CHANGES, chance.randint(0, 2))
            plan += ["old_site_outage"] * (chance.random() < (0.5 if switch == "failover" else 0.15)) + ["reverse"]
    return [(step, chance.getrandbits(32)) for step in plan]


def quiet_part(snapshot):
    """Without what the applications change."""
    return replace(snapshot, topics={name: topic for name, topic in snapshot.topics.items() if name not in BUSY_TOPICS},
                   offsets={key: offset for key, offset in snapshot.offsets.items() if key[0] not in CONSUMERS})


def busy_part(snapshot):
    return replace(snapshot, topics={name: snapshot.topics[name] for name in BUSY_TOPICS},
                   offsets={key: offset for key, offset in snapshot.offsets.items() if key[0] in CONSUMERS})


class Drill:
    """`active` serves the applications. Between a promotion and its reversal, `standby` is the old site, and has no link."""

    def __init__(self, seed, folder, cleanup):
        self.failures, self.counts, self.step = [], Counter(), "set-up"
        self.chance, self._began = random.Random(seed), time.monotonic()
        self.active, self.standby = (Site(name, 3 if seed % 10 == 0 else 1, folder) for name in ("east", "west"))
        self.workload = Workload(folder)
        for end in (self.active.stop, self.standby.stop, self.workload.kill):
            cleanup.callback(end)
        self.ledger, self.changes = Ledger(self.workload), Changes(self.chance)
        self.operator = Operator(self.chance, self.counts, self.say)
        self._has_switch = has_switch_command()
        # Brokers without `switch` do not free a librdkafka that hangs in send_offsets_to_transaction() after it has lost them.
        self._hangs_after_outage = [] if self._has_switch else [COPIER]
        self._tails = set()  # that `reverse` has named, and the operator has kept
        self._unsettled_failover = None

    def say(self, text):
        print(f"{time.time():.2f} {time.monotonic() - self._began:6.1f} {text.rstrip()}", flush=True)

    def fail(self, texts):
        for text in map(str, texts):
            self.say(f"FAILURE: {text}")
            if not any(each.endswith(text) for each in self.failures):
                self.failures.append(f"{self.step}: {text}")

    def sometimes(self, probability):
        return self.chance.random() < probability

    def run(self, plan):
        self.set_up()
        for number, (step, seed) in enumerate(plan, 1):
            self.step = f"step {number}, {step}"
            self.say(f"{self.step}; {self.active.name} is active")
            self.chance.seed(seed)
            if step in CHANGES:
                self.say(f"  {getattr(self.changes, step)(self.active)}")
            else:
                getattr(self, step)()
            self.counts["steps"] += 1
        self.step = "the end"
        self.finish()

    def set_up(self):
        for site in (self.active, self.standby):
            site.start()
            site.command("rights", "report")
        for topic in sorted(BUSY_TOPICS):
            create_topic(self.active, topic, PARTITIONS)
        self.changes.set_up(self.active)
        self.operator.must(self.standby, "create", "--source", self.active.bootstrap, "--all-acls")
        self.workload.move_to(self.active)
        self.workload.await_progress()
        for group in GROUPS[:2]:
            self.changes.commit(self.active, group, 1)

    def finish(self):
        self.workload.await_progress()
        self.workload.order("hold", (*PAYMENTS, SENSOR))
        with suppress(AssertionError):  # The last check says what is missing.
            wait_for(lambda: not list(self.ledger.check_reads(oracle.read(self.active))), SECONDS, "the consumers catch up", 1)
        self.workload.order("hold", [COPIER])
        self.fail(self.eventually(lambda: self.check_end(self.ledger.confirmed(), oracle.read(self.active))))
        self.counts["commits"] = len(self.workload.noted("confirmed", TRANSACTIONAL))
        self.counts["fatal errors"] = len(self.workload.noted("fatal", PROGRAMS))

    def check_end(self, confirmed, snapshot):
        return [*self.ledger.check_writes(snapshot, confirmed), *self.ledger.check_reads(snapshot)]

    def eventually(self, find_failures):
        """The failures that are left when their time is up."""
        deadline = time.monotonic() + SECONDS
        while (failures := list(find_failures())) and time.monotonic() < deadline:
            time.sleep(1)
        return failures

    def unnamed_differences(self, source, here, lines):
        """A kept tail is local to its site, and no link selects it."""
        found = [each for each in oracle.compare(source, here, lines) if each.kind != "topic only here" or each.subject not in self._tails]
        return [f"unnamed difference: {each}" for each in found if not each.is_named(lines)], len(found)

    def compare(self, source, here, lines):
        unnamed, count = self.unnamed_differences(source, here, lines)
        self.fail(unnamed)
        self.counts.update({"comparisons": 1, "compared records": source.count_records(), "named differences": count - len(unnamed)})

    # Incidents while the link runs

    def recreate_orders(self):
        self.changes.delete_orders(self.active)
        if self.sometimes(0.6):
            self.operator.mend_topics(self.standby, self.operator.attempt(self.standby, "promote", QUIET, "--dry-run").refusals())
        self.changes.write_orders(self.active)
        self.counts["recreated topics"] += 1

    def follow_alerts(self):
        self.operator.mend_topics(self.standby, self.operator.link(self.standby)["problems"])

    def kill_broker(self):
        self.bounce(self.chance.choice([self.active, self.standby]))
        self.workload.kill(self._hangs_after_outage)
        self.workload.move_to(self.active)
        self.workload.await_progress()

    def bounce(self, site):
        broker = self.chance.randrange(site.brokers)
        self.say(f"  {site.name}: broker {broker} is killed, and starts again")
        site.kill(broker)
        site.start()
        self.counts["killed brokers"] += 1

    def outage(self):
        if self.standby.is_up:
            self.standby.go_down(killed=self.sometimes(0.5))
        for step in (*draw(self.chance, CHANGES), "outlast_tombstones"):
            self.say(f"  {step}: {getattr(self.changes, step)(self.active)}")
        self.counts["long outages"] += 1

    def standby_outage(self):
        self.outage()
        self.standby.start()

    def old_site_outage(self):
        self.outage()

    # Switches

    def way_back(self, old, new):
        return "--old-admin", old.admin, "--source", new.bootstrap, "--yes"

    def after(self, seconds_max):
        delay = self.chance.uniform(0, seconds_max)
        return lambda seconds: seconds >= delay

    def in_switch(self):
        """A moment of a running switch: while it drains, while the promotion waits, or about when that is decided."""
        return self.in_phase(*self.chance.choice([("draining", 0), ("closed", self.chance.uniform(0, QUIET_SECONDS - 0.2)),
                                                  ("closed", QUIET_SECONDS + self.chance.uniform(-0.15, 0.1))]))

    def in_phase(self, phase, delay):
        due = []

        def is_time(seconds):
            if not due and (self.operator.attempt(self.active, "status").report.get("switch") or {}).get("phase") in (phase, "closed"):
                due.append(seconds + delay)
            return due and seconds >= due[0]
        return is_time

    def prepare_switch(self):
        return self.operator.rehearse(self.standby, self.active, "switch", *self.way_back(self.active, self.standby), QUIET)

    def attempt_after_dry_run(self, words, planned, is_time=None):
        """Returns the outcome, and what the operator has learned. A killed command says nothing, so then its dry run counts."""
        outcome = self.operator.interrupt(self.standby, words, is_time) if is_time else self.operator.attempt(self.standby, *words)
        if outcome.exit_code < 0 and self.sometimes(0.4):  # A promotion goes on without its command, but not without its broker.
            self.bounce(self.chance.choice([self.active, self.standby, self.standby]))
        # A partition can stop at any time, and that is a change.
        if outcome.exit_code > 0 and not re.search("has stopped in|did not end within", outcome.refusal()):
            self.fail([f"{words[0]} is refused after its dry run passed: {outcome.refusal()}"])
        return outcome, (planned if outcome.exit_code < 0 else outcome).lines()

    def switch(self):
        if self._has_switch:
            before, fatal = oracle.read(self.active, BUSY_TOPICS), self.fatal_errors()
            words, planned = self.prepare_switch()
            _, lines = self.attempt_after_dry_run(words, planned, self.sometimes(0.4) and self.in_switch())
            self.complete_switch(words, before, fatal, lines)
        else:
            self.manual_switch()
            self.reverse()

    def cancelled_switch(self):
        """The switch is killed and cancelled, or takes itself back because a transaction stays open. If it is too late, it is completed."""
        if not self._has_switch:
            return
        before, fatal = oracle.read(self.active, BUSY_TOPICS), self.fatal_errors()
        words, planned = self.prepare_switch()
        lingers = self.sometimes(0.6)
        if lingers:
            self.workload.order("linger", ["payments-busy"])
        if lingers and self.sometimes(0.4):
            outcome, lines = self.attempt_after_dry_run([*words, "--drain-ms=500"], planned)
        else:
            outcome, lines = self.attempt_after_dry_run(words, planned, self.in_phase("draining", 0) if lingers else self.in_switch())
        self.workload.release()
        if outcome.exit_code == 0 or self.operator.attempt(self.standby, "switch", "--old-admin", self.active.admin, "--cancel").exit_code:
            self.complete_switch(words, before, fatal, lines)
            return
        self.workload.await_progress()
        assert self.operator.link(self.standby)["state"] == "active", "the link has ended although the switch was cancelled"
        self.fail(f"a cancelled switch caused a fatal error: {each}" for each in self.fatal_errors() - fatal)
        self.counts["cancelled switches"] += 1

    def complete_switch(self, words, before, fatal, earlier_lines):
        """The reversal lets the old site follow the new one at once, so `before` has its settings."""
        outcome, _ = self.operator.insist(self.standby, self.active, *words)
        lines = earlier_lines + outcome.lines()
        self.fail(f"the switch copies {each['topic']} again" for each in outcome.report["copied_anew"]
                  if each["topic"] in BUSY_TOPICS and each["kept_as"])
        source, busy = quiet_part(before), busy_part(oracle.read(self.active))
        self.check_promotion(replace(source, topics=source.topics | busy.topics, offsets=source.offsets | busy.offsets), lines)
        restarted = self.move_applications()
        self.fail(f"the switch caused a fatal error: {each}" for each in self.fatal_errors() - fatal
                  if each[0] not in restarted and not any(oracle.mentions(line, each[0]) and "restart" in line for line in lines))
        self.tidy_up(outcome)
        self.counts["one-command switches"] += 1

    def fatal_errors(self):
        return {(name, text) for name in PROGRAMS for text in self.workload[name].noted("fatal")}

    def manual_switch(self):
        if self.sometimes(0.5):
            self.workload.order("hold", TRANSACTIONAL)
        self.active.drop_responses()
        self.active.shut_out_applications()
        words, lines = ("promote", QUIET), []
        if self.sometimes(0.7):
            words, planned = self.operator.rehearse(self.standby, self.active, *words)
            _, lines = self.attempt_after_dry_run(words, planned, self.sometimes(0.5) and self.after(QUIET_SECONDS + 0.3))
        outcome, _ = self.operator.insist(self.standby, self.active, *words)
        self.check_promotion(oracle.read(self.active), lines + outcome.lines())
        self.move_applications()
        self.counts["manual switches"] += 1

    def check_promotion(self, source, lines):
        confirmed, here = self.ledger.confirmed(), oracle.read(self.standby)
        self.compare(source, here, lines)
        self.fail([*self.ledger.check_writes(here, confirmed), *self.ledger.check_offsets(here, lines)])
        self.ledger.note_promotion(here, lines)

    def move_applications(self):
        """Restarts the clients of topics that have another id in the new site, and returns their names."""
        ids = [oracle.topic_ids(site, BUSY_TOPICS) for site in (self.active, self.standby)]
        restarted = [name for name, topics in TOPICS.items() if any(ids[0][topic] != ids[1][topic] for topic in topics)]
        self.workload.kill([name for name in restarted if name in CONSUMERS] + self._hangs_after_outage)
        self.active, self.standby = self.standby, self.active
        self.workload.move_to(self.active)
        self.workload.release()
        # The manual moves the name first, so a producer may try to finish its transaction before it is restarted.
        if producers := [name for name in restarted if name in PRODUCERS and name not in CONSUMERS]:
            time.sleep(self.chance.uniform(0, 3))
            self.workload.kill(producers)
            self.workload.move_to(self.active)
        self.workload.await_progress()
        self.counts["switches"] += 1
        return restarted

    def await_ready_standby(self):
        """A failover may lose the latest changes. So what the applications do not change must have arrived, or `status` must name it."""
        source = quiet_part(oracle.read(self.active, BUSY_TOPICS))

        def find_failures():
            self.follow_alerts()
            here = quiet_part(oracle.read(self.standby, BUSY_TOPICS))
            lines = self.operator.status_lines(self.standby)
            partitions = [each for topic in self.operator.link(self.standby)["topics"] if topic["name"] in BUSY_TOPICS
                          for each in topic["partitions"] if each["copied_end"]]
            return (self.unnamed_differences(source, here, [line for line in lines if "stopped" not in line])[0]
                    + ["the busy topics are not copied"] * (len(partitions) < len(BUSY_TOPICS) * PARTITIONS))
        self.fail(f"the standby is not ready: {each}" for each in self.eventually(find_failures))
        return source, self.operator.status_lines(self.standby)

    def failover(self):
        source, lines = self.await_ready_standby()
        lag = self.chance.choice(["none", "none", "paused link", "standby down"])
        self.say(f"  lag: {lag}")
        if lag == "paused link":
            self.operator.must(self.standby, "pause")
        elif lag == "standby down":
            self.standby.go_down(killed=True)
        if lag != "none":
            self.workload.await_progress(PRODUCERS)
        self.active.drop_responses()
        self.active.go_down(killed=True)
        self.active.shut_out_applications()
        self.standby.start()
        if self.sometimes(0.3):
            self.operator.interrupt(self.standby, ("failover", "--yes"), self.after(0.1))
        outcome, _ = self.operator.insist(self.standby, self.active, "failover", "--yes")
        # Producers that the operator forgets to restart must not tear a transaction either.
        self.workload.kill(CONSUMERS if self.sometimes(0.6) else PROGRAMS)
        here = oracle.read(self.standby)
        self.compare(source, quiet_part(here), lines + outcome.lines())
        self._unsettled_failover = here, self.ledger.note_failover(here), outcome.report["aborted_transactions"]
        self.fail(self.ledger.check_writes(here, set()))
        self.active, self.standby = self.standby, self.active
        self.workload.move_to(self.active)
        self.workload.await_progress()
        self.counts.update(["switches", "failovers"])

    def settle_failover(self, here, lost, aborted_transactions):
        """Compares the returned site with what the new one had at the failover."""
        def find_failures():
            self.operator.abort_transactions(self.standby)
            source, late = busy_part(oracle.read(self.standby)), self.operator.link(self.active)["late_records"]
            yield from oracle.compare_after_failover(source.topics, here.topics, late, aborted_transactions)
            yield from self.ledger.check_old_site(source, lost)
            for key, offset in busy_part(here).offsets.items():
                if offset > here.topics[key[1]].written[key[2]].end:
                    yield f"the offset {offset} of {key} was beyond the copy"
        self.fail(self.eventually(find_failures))
        self.counts.update({"comparisons": 1, "writes left behind": len(lost)})

    def reverse(self):
        self.standby.start()
        if self._unsettled_failover:
            self.settle_failover(*self._unsettled_failover)
            self._unsettled_failover = None
        words = ("reverse", *self.way_back(self.standby, self.active))
        if self.sometimes(0.4):
            self.operator.rehearse(self.active, self.standby, *words)
            self.operator.interrupt(self.active, words, self.after(0.15))
        self.tidy_up(self.operator.insist(self.active, self.standby, *words)[0])
        self.counts["reversals"] += 1

    def tidy_up(self, reversal):
        """Removes from the new standby what the reversal has named, unless the operator puts that off."""
        tails = {name for name in oracle.partition_counts(self.standby) if ".tail-" in name}
        self.counts["kept tails"] += len(tails - self._tails)
        self._tails |= tails
        named = [(each["kind"], each["subject"]) for each in reversal.report.get("differences", [])]
        removals = [("topic", "delete", name) for name in sorted(tails) if len(tails) > 4 or self.sometimes(0.8)]
        for kind, subject in named if self.sometimes(0.6) else []:
            if kind == "topic_only_here" and subject == ORDERS:
                removals.append(("topic", "delete", ORDERS))
            elif kind == "offsets_only_here":
                removals += [("group", "delete", group) for group in GROUPS if oracle.mentions(subject, group)]
            elif kind == "quota_only_here":
                removals += [("quota", "delete", f"--client-id={name}") for name in CLIENT_IDS if oracle.mentions(subject, name)]
            elif kind == "acl_only_here":
                self.changes.remove_acl(self.standby, next(user for user in PRINCIPALS if oracle.mentions(subject, f"User:{user}")))
        for words in removals:
            done = self.standby.command(*words, check=False)
            self.say(f"  {self.standby.name}: {' '.join(words)}: exit code {done.returncode} {done.stderr}")


def main():
    seed, switches, folder = int(sys.argv[1]), int(sys.argv[2]), Path(sys.argv[3])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with ExitStack() as cleanup:
        drill = Drill(seed, folder, cleanup)
        try:
            drill.run(draw_plan(seed, switches))
        except Exception as error:
            traceback.print_exc()
            drill.fail([f"the drill cannot go on: {error}"])
            for site in (drill.active, drill.standby):
                drill.say(f"{site.name}: {json.dumps(drill.operator.attempt(site, 'status').report)}")
    (folder / "result.json").write_text(json.dumps({"failures": drill.failures, "counts": drill.counts}))


if __name__ == "__main__":
    main()
