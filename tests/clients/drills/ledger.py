"""Checks what the applications were told against what a cluster has. Each check yields a text for each broken promise.

A failover may lose or tear what the old site confirmed, if the old site still has it when it returns. It excuses nothing that the new
site confirms.
"""

from collections import Counter

from application import COPIER, COPIES, CREDITS, DEBITS, EVENTS, PAYMENTS, READERS, SENSOR
from oracle import Difference, mentions


def examples(text, values):
    if values:
        yield f"{text}: {', '.join(sorted(map(str, values))[:5])}" + (f" and {len(values) - 5} more" if len(values) > 5 else "")


def values_of(snapshot):
    return [Counter(snapshot.topics[name].values()) for name in (DEBITS, CREDITS, EVENTS, COPIES)]


def whole_writes(snapshot):
    debits, credits, events, _ = values_of(snapshot)
    return debits.keys() & credits.keys() | events.keys()


class Ledger:
    def __init__(self, workload):
        self._workload = workload
        self._left_behind = set()  # confirmed by a site that was lost before they were copied
        self._torn_by_failover = set()
        self._may_be_written_twice, self._may_be_copied_twice = set(), set()
        self._stale_commits = dict.fromkeys(READERS, 0)  # how many of its commits a group may have lost

    def confirmed(self):
        """Read this before the snapshot that has to contain it."""
        return set(self._workload.noted("confirmed", (*PAYMENTS, SENSOR)))

    def note_failover(self, snapshot):
        """Call this before the applications reach the new site. Returns the writes that only the old site has."""
        debits, credits, events, _ = values_of(snapshot)
        confirmed = self.confirmed()
        lost = confirmed - whole_writes(snapshot) - self._left_behind
        self._left_behind |= lost
        self._torn_by_failover |= debits.keys() ^ credits.keys()
        self._may_be_written_twice |= events.keys() - confirmed
        for partition, log in enumerate(snapshot.topics[EVENTS].committed):
            resumes_at = snapshot.offsets.get((COPIER, EVENTS, partition), 0)
            self._may_be_copied_twice |= {value for offset, (_, value, _) in log.records.items() if offset >= resumes_at}
        self._stale_commits = {name: len(self._workload[name].noted("offsets")) for name in READERS}
        return lost

    def note_promotion(self, snapshot, lines):
        """An idempotent producer that the promotion names may repeat what was not acknowledged."""
        ids = self._workload[SENSOR].noted("producer_id")[-1:]
        if any("producer ids" in line and mentions(line, each) for line in lines for each in ids):
            self._may_be_written_twice |= set(snapshot.topics[EVENTS].values()) - self.confirmed()

    def check_old_site(self, snapshot, lost):
        yield from examples("confirmed writes are in neither site", lost - whole_writes(snapshot))

    def check_writes(self, snapshot, confirmed):
        debits, credits, events, copies = values_of(snapshot)
        partial, due = debits.keys() ^ credits.keys(), confirmed - self._left_behind
        yield from examples("confirmed transactions are partial", partial & due)
        yield from examples("confirmed writes are missing", due - partial - whole_writes(snapshot))
        yield from examples("unconfirmed transactions are partial", partial - due - self._torn_by_failover)
        yield from examples("transactions are visible that nobody committed",
                            (debits.keys() | credits.keys()) - set(self._workload.noted("committing", PAYMENTS)))
        twice = {value for counts in (debits, credits, events) for value, count in counts.items() if count > 1}
        yield from examples("writes are stored twice", twice - self._may_be_written_twice)
        yield from examples("inputs were processed twice",
                            {value for value in events if copies[value] > events[value]} - self._may_be_copied_twice)
        for topic in (DEBITS, CREDITS, COPIES):
            for partition, log in enumerate(snapshot.topics[topic].committed):
                if log.end != snapshot.topics[topic].written[partition].end:
                    yield f"{topic}-{partition} has an open transaction at offset {log.end}"

    def check_offsets(self, snapshot, lines):
        """A planned promotion keeps each commit that a consumer saw succeed, or names the group."""
        for name in READERS:
            if Difference("offset", name).is_named(lines):
                self._stale_commits[name] = len(self._workload[name].noted("offsets"))
            commits = self._workload[name].noted("offsets")[self._stale_commits[name]:]
            last = {(name, topic, partition): offset for commit in commits for topic, partition, offset in commit}
            yield from examples("confirmed offsets are lost", {f"{key} is {snapshot.offsets.get(key)}, not {offset}"
                                                               for key, offset in last.items() if snapshot.offsets.get(key, 0) < offset})

    def check_reads(self, snapshot):
        """For the end of a drill, when the consumers have had the time to read everything."""
        stored = {(topic, value) for topic in (DEBITS, CREDITS, EVENTS) for value in snapshot.topics[topic].values()}
        aborted = set(self._workload.noted("aborting", PAYMENTS))
        for name in READERS:
            seen = {(topic, value) for records in self._workload[name].noted("read") for topic, value in records}
            yield from examples(f"{name} missed records", stored - seen)
            yield from examples(f"{name} read aborted records", {value for _, value in seen} & aborted)
        _, _, events, copies = values_of(snapshot)
        yield from examples(f"{COPIER} missed inputs", events.keys() - copies.keys())
