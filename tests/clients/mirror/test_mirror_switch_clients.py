"""The busy applications of Java and librdkafka (busy.py) run through planned switches between two Kronika clusters.

They know one bootstrap name, which the test moves after each command. The test prints how long they paused.
KRONIKA_TEST_MIRROR_ROUND_TRIPS is the number of switches there and back, and KRONIKA_TEST_MIRROR_BROKERS the size of each cluster.
"""

import itertools
import os
import statistics
import sys
import time
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import backups
import busy
import ports
import results
import wire
from busy import PARTITIONS, TRANSFORMERS, WRITERS, BusyApplication, has_open_transaction
from cluster import long_form
from forwarder import Forwarder
from mirroring import end_of, fill, parameter
from schemas import APIS
from two_listeners import CLIENTS, TwoListeners

ROUND_TRIPS = parameter("ROUND_TRIPS", 5)
COMMITS_PER_PERIOD = 50  # of each role, between two switches
ARCHIVE_MIB = 32  # more than the applications write between two switches


def topic_ids(cluster):
    with wire.Connection(cluster.port(0)) as connection:
        topics = APIS["Metadata"].ask(connection, topics=None)["topics"]
    return {topic["name"]: topic["topic_id"] for topic in topics if not topic["is_internal"]}


def copied(cluster, unit):
    return sum(cluster.metric(broker, f"kronika_mirror_copied_{unit}_total") for broker in range(cluster.brokers))


def values(cluster, topic):
    """The committed values of each partition, in order."""
    rows = [record.split() for record in backups.records(cluster, topic)]
    return [[row[4] for row in rows if int(row[0]) == partition] for partition in range(PARTITIONS)]


def longest_gaps(times, begins):
    """For each switch, the longest time between two commits, of which the second came after it began and before the next did."""
    return [max(later - earlier for earlier, later in itertools.pairwise(times) if begin < later <= end)
            for begin, end in itertools.pairwise([*begins, float("inf")])]


def summary(seconds):
    return f"median {statistics.median(seconds):.1f} s, maximum {max(seconds):.1f} s"


@long_form
class BusyClients(TwoListeners):
    BROKERS = parameter("BROKERS", 3)

    @classmethod
    def missing(cls):
        return busy.missing(*busy.PROGRAMS) or super().missing()

    def setUp(self):
        super().setUp()
        self.topics = [self.source_topic(f"{client}-{word}", partitions=PARTITIONS)
                       for client in busy.PROGRAMS for word in busy.TOPIC_WORDS]
        self.archive = self.source_topic("archive")
        fill(self.east, self.archive, ARCHIVE_MIB)
        self.link.await_copy(self.east, self.archive, *self.topics)
        self.wait(lambda: copied(self.west, "bytes") >= ARCHIVE_MIB * 2**20, "the metric shows a first copy")
        port = ports.free_port()
        self.dns_name = Forwarder(port, self.east.port(0, CLIENTS))
        self.addCleanup(self.dns_name.close)
        self.applications = [self.enterContext(BusyApplication(client, f"127.0.0.1:{port}", f"{self.name}-{client}", self.folder))
                             for client in busy.PROGRAMS]

    def await_commits(self):
        wanted = {(app, role): len(app.events(role, "confirmed")) + COMMITS_PER_PERIOD for app in self.applications for role in app.roles}
        for (app, role), count in wanted.items():
            app.await_that(lambda app=app, role=role, count=count: len(app.events(role, "confirmed")) >= count, f"{role} commits")

    def offsets(self, cluster):
        return sum(end_of(cluster, topic, partition) for topic in self.topics for partition in range(PARTITIONS))

    def switch_to(self, standby):
        """Returns when the applications run there, and the old cluster follows. The result is when it began, and `pause_seconds`."""
        active = self.other(standby)
        ids, offsets = topic_ids(active), self.offsets(active)
        before = {unit: copied(active, unit) for unit in ("bytes", "records")}
        begin = time.time()
        report = self.switch(standby, "--yes")
        self.dns_name.destination = standby.port(0, CLIENTS)
        self.assertEqual(([], sorted([self.archive, *self.topics])), (report["copied_anew"], sorted(report["continued"])))
        self.assertEqual([[False] * self.BROKERS, [True] * self.BROKERS], [each.accepting(CLIENTS) for each in (active, standby)])
        self.await_commits()
        self.link_of(active).await_copy(standby, self.archive, *self.topics)
        self.assertEqual([ids, ids], [topic_ids(active), topic_ids(standby)])
        self.wait(lambda: copied(active, "records") > before["records"], "the metrics show the copy back")
        self.assertLess(copied(active, "bytes") - before["bytes"], ARCHIVE_MIB * 2**20)
        self.assertLessEqual(copied(active, "records") - before["records"], self.offsets(standby) - offsets, "only new records are copied")
        return begin, report["pause_seconds"]

    def finish(self, app):
        for role in WRITERS:
            app.await_that(lambda role=role: app.events(role, "done"), f"{role} ends")
        count = len(app.confirmed("idempotent"))
        for role in TRANSFORMERS:
            app.await_that(lambda role=role: sum(app.confirmed(role)) >= count, f"{role} has transformed {count} records")

    def assert_values(self, topic, expected):
        """Both clusters have these committed values in each partition."""
        for name, cluster in (("east", self.east), ("west", self.west)):
            for partition, (wanted, found) in enumerate(zip(expected, values(cluster, topic), strict=True)):
                missing, extra = Counter(wanted) - Counter(found), Counter(found) - Counter(wanted)
                where = f"{topic}-{partition} in {name}"
                self.assertEqual(([], []), (list(missing)[:20], list(extra)[:20]), f"{where}: missing and extra records")
                self.assertTrue(wanted == found, f"{where}: the order differs")

    def check_records(self, app):
        numbers = sorted(app.confirmed("idempotent"))
        self.assertEqual(list(range(len(numbers))), numbers)
        by_partition = [[str(number) for number in numbers[partition::PARTITIONS]] for partition in range(PARTITIONS)]
        self.assert_values(f"{app.prefix}-numbers", by_partition)
        for word in ("debits", "credits"):
            self.assert_values(f"{app.prefix}-{word}", [list(map(str, app.confirmed("transactional")))] * PARTITIONS)
        for role in TRANSFORMERS:
            self.assert_values(f"{app.prefix}-{role}", [[f"seen-{number}" for number in each] for each in by_partition])

    def print_pauses(self, begins, pauses):
        print(f"{len(pauses)} switches, {self.BROKERS} brokers a cluster, load {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores")
        print(f"pause_seconds: {summary(pauses)}")
        for app in self.applications:
            for role in app.roles:
                times = [at for at, _ in app.events(role, "confirmed")]
                print(f"{app.client} {role}: {len(times)} commits, {len(app.events(role, 'aborted'))} aborts; "
                      f"longest gap of each switch: {summary(longest_gaps(times, begins))}", flush=True)

    def test_switches_there_and_back(self):
        self.await_commits()
        self.link.await_copy(self.east, *self.topics)
        begins, pauses = zip(*(self.switch_to(standby) for standby in [self.west, self.east] * ROUND_TRIPS), strict=True)
        for app in self.applications:
            app.stop_file.touch()
        for app in self.applications:
            self.finish(app)
        self.print_pauses(begins, pauses)
        self.wait(lambda: not any(has_open_transaction(self.east, topic) for topic in self.topics), "the last markers are written")
        self.link.await_copy(self.east, *self.topics)
        self.wait(lambda: not any(has_open_transaction(self.west, topic) for topic in self.topics), "the last markers are readable")
        for app in self.applications:
            with self.subTest(app.client):
                self.check_records(app)


if __name__ == "__main__":
    results.main()
