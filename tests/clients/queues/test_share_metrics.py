"""Each metric of share groups counts what docs/reference/metrics.md says. They are a broker's, so one story runs on a broker of its own."""

import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from queues import ACCEPT, ENABLE, GROUP, LIMIT, LOCK, OK, REJECT, RELEASE, SECONDS, TOPIC, QueueTest, Record, now_ms, only_kronika

import results
from process import wait_for

EVENTS = ("delivered", "accepted", "released", "rejected", "lock_expired", "exhausted", "delayed", "expired", "filtered",
          "deleted_unfinished")
OTHERS = ("sessions", "locked", "waiting", "dead_letter_due", "partitions_stopped", "dead_letters_total",
          "dead_letters_without_record_total")


@only_kronika
class Metrics(QueueTest):
    BROKERS = 1

    def told(self):
        """By the value of a sample's label, or else by the end of its name."""
        samples = re.findall(r'(?m)^kronika_share_(\w+)(?:{\w+="(.*)"})? (\S+)$', self.cluster.get(0, "/metrics"))
        return {label or name: float(value) for name, label, value in samples}

    def now(self, **changed):
        """All others are as they were."""
        self.wanted |= changed

        def found():
            told = self.told()
            return {name: told.get(name) for name in self.wanted}
        try:
            wait_for(lambda: found() == self.wanted, SECONDS / 4, "the metrics follow")
        except AssertionError:
            self.assertEqual(self.wanted, found())

    def test_the_life_of_records(self):
        self.wanted = dict.fromkeys(EVENTS + OTHERS, 0)
        self.now()
        queue, target = self.with_target({LIMIT: 2, "errors.deadletterqueue.copy.record.enable": "true"}, {"max.message.bytes": 1000})
        queue.set_configs(TOPIC, {"kronika.delivery.headers": "true"})
        queue.write([Record(), Record(), Record(b"x" * 2000), Record(), Record()])
        member = queue.member()
        member.take(5)
        self.now(sessions=1, delivered=5, locked=5, **{queue.name: 5})
        target.set_configs(TOPIC, dict.fromkeys(ENABLE, "false"))
        self.assertEqual(OK, member.acknowledge((0, 4, ACCEPT, ACCEPT, REJECT, RELEASE, RELEASE)))
        self.now(accepted=2, rejected=1, released=2, locked=0, dead_letter_due=1, **{queue.name: 3})
        wait_for(lambda: self.told()["dead_letter_failures_total"], SECONDS, "a failure is counted")
        target.set_configs(TOPIC, ENABLE)
        self.now(dead_letter_due=0, dead_letters_total=1, dead_letters_without_record_total=1, **{queue.name: 2})
        queue.set_configs(GROUP, {LOCK: 100})
        member.take(2)
        del self.wanted[queue.name]
        self.now(delivered=7, lock_expired=2, exhausted=2, dead_letters_total=3)

        queue.set_configs(GROUP, {"kronika.share.filter": "kind=a", "kronika.share.unfinished.max": 3})
        kind = ("kind", b"a")
        queue.write([Record(), Record(), Record(headers=(kind, ("kronika-expires-at", b"1")))])
        wait_for(lambda: not member.poll() and queue.progress() == (8, 0), SECONDS, "all three have ended")
        self.now(filtered=2, expired=1, dead_letters_total=4)
        queue.write([Record(headers=(kind, ("kronika-deliver-at", b"%d" % (now_ms() + 3_600_000))))] * 4)
        self.assertEqual({}, member.poll(100))
        self.now(delayed=3, waiting=3, partitions_stopped=1)
        queue.delete_before(10)
        self.now(deleted_unfinished=2, waiting=1, partitions_stopped=0)
        member.close()
        self.now(sessions=0)


if __name__ == "__main__":
    results.main()
