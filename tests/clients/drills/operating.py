"""A drill's operator runs the mirror commands, kills some, and does what their refusals advise. One without advice ends the drill."""

import json
import re
import signal
import subprocess
import time
from dataclasses import dataclass, field

import oracle
from cluster import BINARY
from process import run, wait_for

LINK = "standby"
SECONDS = 180
PASSING = "retry|repeat th(e|is) command|not all partitions of|do not accept writes yet|the link's lag is|wait until they time out"


@dataclass
class Outcome:
    exit_code: int
    report: dict = field(default_factory=dict)
    errors: str = ""

    def refusals(self):
        return self.report.get("refusals") or [self.errors]

    def refusal(self):
        return "; ".join(self.refusals())

    def lines(self):
        """All that the command says of the promotion."""
        forgotten = self.report.get("forgotten_producers")
        notes = [note for note in self.report.get("notes", []) if not note.startswith("link back:")]
        return notes + [f"producer ids: {forgotten}"] * bool(forgotten)


def has_switch_command():
    return re.search(r"(?m)^ +switch ", run([BINARY, "mirror", "--help"]).stdout) is not None


class Operator:
    """`site` is the cluster that has the link, and `other` its source."""

    def __init__(self, chance, counts, say):
        self._chance, self._counts, self._say = chance, counts, say

    def _start(self, site, words):
        command = [BINARY, "mirror", words[0], LINK, *words[1:], "--admin", site.admin, "--format=json"]
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def _finish(self, site, words, child):
        try:
            output, errors = child.communicate(timeout=SECONDS)
        finally:
            child.kill()
        is_whole = output.rstrip().endswith("}") and child.returncode >= 0
        outcome = Outcome(child.returncode, json.loads(output) if is_whole else {}, errors.strip())
        if words[0] != "status":
            self._say(f"  {site.name}: mirror {' '.join(words)}: exit code {outcome.exit_code} {json.dumps(outcome.report)} {errors}")
        return outcome

    def attempt(self, site, *words):
        return self._finish(site, words, self._start(site, words))

    def must(self, site, *words):
        outcome = self.attempt(site, *words)
        assert outcome.exit_code == 0, f"mirror {words[0]} fails in {site.name}: {outcome.refusal()}"
        return outcome

    def interrupt(self, site, words, is_time):
        """Kills the command when `is_time(seconds since its start)`. Returns its outcome, in case it has ended before."""
        child, begin = self._start(site, words), time.monotonic()
        wait_for(lambda: child.poll() is not None or is_time(time.monotonic() - begin), SECONDS, "the time to kill the command", 0.005)
        child.kill()
        outcome = self._finish(site, words, child)
        self._counts["killed commands"] += outcome.exit_code == -signal.SIGKILL
        return outcome

    def status(self, site):
        return wait_for(lambda: self.attempt(site, "status").report, SECONDS, f"{site.name} reports its link", 0.5)

    def link(self, site):
        return self.status(site)["links"][0]

    def status_lines(self, site):
        link = self.link(site)
        return link["problems"] + link["notes"]

    def insist(self, site, other, *words):
        """Repeats the command until it passes. Returns its outcome, and the words that it needed."""
        deadline = time.monotonic() + SECONDS
        while (outcome := self.attempt(site, *words)).exit_code != 0:
            refusal = outcome.refusal()
            assert time.monotonic() < deadline, f"mirror {words[0]} still fails after {SECONDS} s: {refusal}"
            self._counts["refusals"] += 1
            if "--accept-loss" in refusal and ("delete the old topic here" not in refusal or self._chance.random() < 0.5):
                assert "--accept-loss" not in words, f"mirror {words[0]} asks for an option that it has: {refusal}"
                words += ("--accept-loss",)
                self._counts["accepted losses"] += 1
            elif "has an open transaction" in refusal:
                self.abort_transactions(other)
            elif not self.mend_topics(site, outcome.refusals()):
                assert re.search(PASSING, refusal), f"mirror {words[0]} fails without advice: {refusal}"
                self.mend_topics(site, self.link(site)["problems"] if re.search("not all partitions|lag is", refusal) else [])
                time.sleep(0.5)
        return outcome, words

    def rehearse(self, site, other, *words):
        """Repeats the dry run until it passes. Returns the words for the real command, and the dry run's outcome."""
        outcome, words = self.insist(site, other, *words, "--dry-run")
        return [word for word in words if word != "--dry-run"], outcome

    def mend_topics(self, site, complaints):
        """Whether some complaint had a remedy."""
        remedies = {}
        for text in complaints:
            for topic in sorted(name for name in oracle.partition_counts(site) if oracle.mentions(text, name)):
                if "deleted or recreated" in text and "failover --topic" in text:
                    remedies[topic] = "delete" if "or delete the topics here" in text and self._chance.random() < 0.4 else "failover"
                elif "has stopped" in text and self._chance.random() < 0.2:
                    remedies[topic] = "failover"
                elif re.search("stopped|delete the old topic here|cannot be mirrored|cannot mirror topic", text):
                    remedies.setdefault(topic, "delete")
        for topic, remedy in sorted(remedies.items()):
            self._counts[f"remedies: {remedy}"] += 1
            if remedy == "failover":
                self.must(site, "failover", "--topic", topic, "--yes")
            else:
                self._say(f"  {site.name}: topic delete {topic}")
                site.command("topic", "delete", topic)
        return bool(remedies)

    def abort_transactions(self, site):
        listed = site.command("txn", "list", "--state=Ongoing", check=False).stdout.splitlines()[1:]
        for name in (line.split()[0] for line in listed):
            self._say(f"  {site.name}: txn abort {name}: exit code {site.command('txn', 'abort', name, check=False).returncode}")
