"""Stock share consumers: Java, franz-go and librdkafka. Each is one process for all cases (matrix/README.md)."""

import sys
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from queues import ACCEPT, LIMIT, LOCK, REJECT, RELEASE, SECONDS, QueueTest, Record, only_kronika

import bounds
import by_hand
import results
from callers import CONFLUENT, FRANZ_GO, JAVA, Conversation, Refused
from cluster import repeats
from process import wait_for

CALLERS = {"Java": JAVA, "franz-go": FRANZ_GO, "librdkafka": CONFLUENT}
OF_VERSION_2 = ("Java", "franz-go")  # of ShareFetch, which has renewal and the strict record limit
# What a record's value asks for at each delivery, and so the delivery counts that are seen.
FATES = {"accept": [ACCEPT], "reject": [REJECT], "retry": [RELEASE, ACCEPT], "fail": [RELEASE] * 3}


class StockClients(QueueTest):
    @classmethod
    def missing(cls):
        reasons = [caller.missing() for caller in CALLERS.values()]
        return next(filter(None, reasons), None) or super().missing()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.clients = {name: cls.enterClassContext(Conversation(caller, cls.folder / f"{name}.log")) for name, caller in CALLERS.items()}
        cls.each(lambda _, client: client.call("connect", bootstrap=cls.cluster.bootstrap))

    @classmethod
    def each(cls, act, names=CALLERS):
        """{name: act(name, client)}, all at a time."""
        with ThreadPoolExecutor(len(names)) as pool:
            return dict(zip(names, pool.map(lambda name: act(name, cls.clients[name]), names), strict=True))

    def new_queue(self, configs=None, partitions=1):
        return self.queue({"share.heartbeat.interval.ms": 200} | (configs or {}), partitions=partitions, joined=False)

    def join(self, client, queue, count=500, strict=False):
        self.addCleanup(client.call, "share_leave")
        return client.call("share_join", group=queue.name, topic=queue.name, count=count, strict=strict)

    @staticmethod
    def take(client):
        return wait_for(lambda: client.call("share_poll"), SECONDS, "the client gets records", 0)

    def test_all_in_one_group(self):
        queue, written, partitions = self.new_queue({LIMIT: 3}, 3), [], range(3)
        versions = self.each(lambda _, client: self.join(client, queue, count=4))
        self.assertEqual("4.4", versions["Java"][:3])
        counts, seen = defaultdict(list), defaultdict(set)

        def work(name, client):
            if taken := client.call("share_poll"):
                for value, count in taken:
                    counts[value].append(count)
                    seen[name].add(value.split()[0])
                client.call("share_acknowledge", types=[FATES[value.split()[0]][count - 1] for value, count in taken])

        def each_has_done_everything():
            for partition in partitions if len(written) - len(counts) < 100 else ():
                values = [f"{fate} {len(written)}" for fate in FATES]
                queue.write([Record(value.encode()) for value in values], partition, gzip=partition == 0)
                written.extend(values)
            self.each(work)
            return all(seen[name] == set(FATES) for name in CALLERS)
        wait_for(each_has_done_everything, SECONDS, "each client has had records of each kind", 0)
        wait_for(lambda: self.each(work) and not any(queue.progress(partition)[1] for partition in partitions), SECONDS, "no lag", 0)
        self.assertEqual({value: [*range(1, len(FATES[value.split()[0]]) + 1)] for value in written}, counts)
        told, = queue.ask_coordinator("ShareGroupDescribe", group_ids=[queue.name])["groups"]
        self.assertEqual([True] * len(CALLERS), [bool(member["assignment"]["topic_partitions"]) for member in told["members"]])

    def test_the_record_limit_cuts_a_batch(self):
        def sizes(_, client):
            queue, found = self.new_queue(), []
            queue.write(10)
            self.join(client, queue, count=4, strict=True)
            while sum(found) < 10:
                found.append(len(self.take(client)))
                client.call("share_acknowledge", types=[ACCEPT] * found[-1])
            queue.reaches(10, 0)
            return found
        self.assertEqual({name: [4, 4, 2] for name in OF_VERSION_2}, self.each(sizes, OF_VERSION_2))

    @bounds.three_tries
    def test_renewed_records_are_held_beyond_the_lock(self):
        def hold(_, client):
            queue = self.new_queue({LOCK: 2000})
            queue.write(2)
            self.join(client, queue, count=2, strict=True)
            self.assertEqual([["job", 1]] * 2, self.take(client))
            rival, began = queue.member(), time.monotonic()
            times = [began] * 2
            try:
                while times[-1] < began + 3:
                    client.call("share_renew")
                    times.append(time.monotonic())
                    self.assertEqual({}, rival.poll(200))
                client.call("share_acknowledge", types=[ACCEPT] * 2)
            except (Refused, AssertionError):
                bounds.within(1.5, time.monotonic() - times[-2], "the test's own pause between renewals")
                raise
            queue.reaches(2, 0)
        self.each(hold, OF_VERSION_2)

    @only_kronika
    def test_aborted_records_and_those_that_a_filter_ends_do_not_reach_the_application(self):
        def values(_, client):
            queue, found = self.new_queue({"share.isolation.level": "read_committed", "kronika.share.filter": "kind=a"}), []
            by_hand.Producer(self.cluster, queue.name).send(queue.name, "aborted").end(commit=False)
            queue.write([Record(f"{kind}{number}".encode(), (("kind", kind.encode()),)) for number, kind in enumerate("babbab")], gzip=True)
            self.join(client, queue)
            while len(found) < 2:
                found += (taken := self.take(client))
                client.call("share_acknowledge", types=[ACCEPT] * len(taken))
            queue.reaches(8, 0)
            return found
        self.assertEqual({name: [["a1", 1], ["a4", 1]] for name in CALLERS}, self.each(values))

    @repeats("the changes of leader in test_share_mistakes.py")
    def test_the_leader_changes_and_is_killed(self):
        queues = self.each(lambda *_: self.new_queue())

        def finish_one(name, client):
            value = self.topic("job")
            queues[name].write([Record(value.encode())])
            self.assertEqual([value], [value for value, _ in self.take(client)])
            client.call("share_acknowledge", types=[ACCEPT])
        self.each(lambda name, client: self.join(client, queues[name]))
        self.each(finish_one)
        self.each(lambda name, _: queues[name].change_leader())
        self.each(finish_one)
        victim = queues["Java"].leader()
        for queue in queues.values():
            while queue.leader() != victim:
                queue.change_leader()
        self.cluster.kill(victim)
        try:
            self.each(finish_one)
        finally:
            self.cluster.start()


if __name__ == "__main__":
    results.main()
