"""When a record is delivered, and whether: back-off, delay, lifetime, the headers for both, the filter, and the bound of all.

A record must never be early. How late it is the benchmarks measure; here a fetch that waits has only to be woken.
Seen to fail: with the planted bug share-bound-ignored (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...).
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from queues import ACCEPT, GROUP, LETTERS, LIMIT, LOCK, RELEASE, SECONDS, TOPIC, QueueTest, Record, batch, first_time, now_ms, only_kronika

import clients
import results
from cluster import repeats
from process import run, wait_for
from schemas import ERRORS

BACKOFF, BACKOFF_MAX = "kronika.share.retry.backoff.ms", "kronika.share.retry.backoff.max.ms"
DELAY, TTL, FILTER = "kronika.share.delay.ms", "kronika.share.ttl.ms", "kronika.share.filter"
UNFINISHED = "kronika.share.unfinished.max"
HEADERS, APPEND_TIME = {"kronika.delivery.headers": "true"}, {"message.timestamp.type": "LogAppendTime"}
DELIVER_AT, EXPIRES_AT = "kronika-deliver-at", "kronika-expires-at"
HOUR = 3_600_000
WAIT_MS = SECONDS * 500  # of a fetch that has to be woken


def timed(deliver_at=None, expires_at=None):
    return Record(headers=tuple((name, b"%d" % when) for name, when in ((DELIVER_AT, deliver_at), (EXPIRES_AT, expires_at)) if when))


def until(time_ms):
    wait_for(lambda: now_ms() > time_ms, SECONDS, "the time has come")


@only_kronika
class Schedules(QueueTest):
    def comes(self, member, wanted, not_before):
        self.assertEqual(wanted, member.poll(WAIT_MS))
        self.assertTrue(not_before <= now_ms() < not_before + WAIT_MS / 2, f"{now_ms() - not_before} ms after its time")

    def test_the_back_off_doubles_and_holds_up_no_other_record(self):
        queue = self.queue({BACKOFF: 200, BACKOFF_MAX: HOUR})
        queue.write(1)
        member = queue.member()
        member.take()
        for count, pause in ((2, 200), (3, 400), (4, 800)):
            released = now_ms()
            member.finish(RELEASE, [0])
            self.comes(member, {0: count}, released + pause)
        queue.set_configs(GROUP, {BACKOFF: HOUR})
        member.finish(RELEASE, [0])
        queue.change_leader()
        self.assertEqual({}, queue.rest())
        queue.reaches(0, 1)

    def test_the_back_off_stops_at_its_maximum(self):
        """Without it the last pause would be 51 s."""
        queue = self.queue({BACKOFF: 200, BACKOFF_MAX: 200, LIMIT: 10})
        queue.write(1)
        member = queue.member()
        member.take()
        for count in range(2, 11):
            released = now_ms()
            member.finish(RELEASE, [0])
            self.comes(member, {0: count}, released + 200)

    def test_an_expired_lock_backs_off_too(self):
        queue = self.queue({BACKOFF: 500, LOCK: 200})
        queue.write(1)
        member, began = queue.member(), now_ms()
        member.take()
        self.comes(member, {0: 2}, began + 700)

    def test_a_delay_counts_from_each_append_and_spares_ordinary_consumers(self):
        queue = self.queue({DELAY: 1000}, APPEND_TIME)
        member, began = queue.member(), now_ms()
        queue.write(2, time_ms=began - HOUR)
        self.comes(member, {0: 1, 1: 1}, began + 1000)
        queue.set_configs(GROUP, {DELAY: HOUR})
        queue.write(1)
        self.assertEqual(({}, 3), (member.poll(100), len(queue.read())))
        queue.set_configs(GROUP, {DELAY: 0})
        self.assertEqual({2: 1}, member.take())

    def test_a_lifetime_ends_new_and_released_records_and_erases_none(self):
        queue = self.queue({TTL: HOUR})
        for age in (2 * HOUR, HOUR // 2, 2 * HOUR, 0):
            queue.write(1, time_ms=now_ms() - age)
        member = queue.member()
        self.assertEqual({1: 1, 3: 1}, member.take(2))
        queue.set_configs(GROUP, {TTL: HOUR // 4})
        member.finish(RELEASE, [1, 3])
        self.assertEqual({3: 2}, queue.rest())
        queue.reaches(5, 0)
        self.assertEqual(5, len(queue.read()))

    def test_each_record_comes_at_its_time_also_from_a_new_leader(self):
        queue = self.queue(topic_configs=HEADERS)
        member, began = queue.member(), now_ms()
        times = [began + HOUR, began + 2000, began - HOUR, began + 1000, None]
        queue.write([timed(when) for when in times], gzip=True)
        came = {}
        while len(came) < 4:
            self.assertTrue(taken := member.poll(WAIT_MS))
            came |= dict.fromkeys(taken, now_ms())
            member.finish(ACCEPT, taken)
        self.assertEqual({1: True, 2: True, 3: True, 4: True}, {offset: when >= (times[offset] or 0) for offset, when in came.items()})
        due = now_ms() + 1500
        queue.write([timed(due)])
        self.assertTrue(not member.poll(100) or now_ms() >= due)
        queue.change_leader()
        self.comes(queue.member(), {5: 1}, due)

    def test_expiry_is_checked_at_each_delivery(self):
        queue = self.queue(topic_configs=HEADERS)
        member, began = queue.member(), now_ms()
        queue.write([timed(None, began - 1), timed(began + 500, began + 400), timed(None, began + 1500), timed(None, began + HOUR)])
        taken = member.take()
        self.assertIn(taken, [{2: 1, 3: 1}] + [{3: 1}] * (now_ms() >= began + 1500))
        until(began + 1500)
        member.finish(RELEASE, taken)
        self.assertEqual({3: 2}, queue.rest())
        queue.reaches(5, 0)

    def test_malformed_headers_are_refused_only_where_they_count(self):
        heeds, ignores = self.queue(topic_configs=HEADERS | {"retention.ms": HOUR}), self.queue()
        wrong = [Record(headers=((name, text),)) for name in (DELIVER_AT, EXPIRES_AT)
                 for text in (b"", None, b"soon", b"-1", b"1.5", b" 1", b"1 ", b"9" * 19, (1).to_bytes(8))]
        wrong.append(timed(now_ms() + 2 * HOUR))
        heeds.write(1)
        connection = heeds.connect()
        for record in wrong:
            for gzip in (False, True):
                content = batch([Record(b"x" * 200), record], gzip=gzip)
                self.assertEqual(ERRORS["INVALID_RECORD"], connection.produce(heeds.name, content)[0], record)
        self.assertEqual({0: 1}, heeds.rest())
        ignores.write([*wrong, timed(None, 1)])
        self.assertEqual(first_time(range(len(wrong) + 1)), ignores.rest())

    def test_at_the_bound_later_records_wait_and_redeliveries_go_on(self):
        queue = self.queue({UNFINISHED: 100}, HEADERS)
        queue.write([timed(now_ms() + HOUR)] * 98 + [timed()] * 5)
        member = queue.member()
        self.assertEqual({98: 1, 99: 1}, member.take())
        self.assertEqual({}, member.poll(100))
        member.finish(RELEASE, [98])
        self.assertEqual({98: 2}, member.take())
        member.finish(ACCEPT, [98, 99])
        self.assertEqual({100: 1, 101: 1}, member.take())

    def test_the_filter_ends_what_does_not_match_for_good(self):
        queue = self.queue({FILTER: "kind=a=b"})
        headers = [(), (("kind", b"a=b"),), (("kind", b"a"),), (("Kind", b"a=b"),), (("kind", None),), (("kind", b"a=bc"),),
                   (("other", b"1"), ("kind", b"a=b"))]
        for _ in range(20):
            queue.write(50)
        first = queue.write([Record(headers=each) for each in headers], gzip=True)
        member = queue.member()
        self.assertEqual({first + 1: 1, first + 6: 1}, member.poll(WAIT_MS))
        member.finish(ACCEPT, [first + 1, first + 6])
        queue.set_configs(GROUP, {FILTER: ""})
        self.assertEqual({}, queue.rest())

    @repeats("the same configs by Kafka's requests")
    def test_kafkas_tool_sets_the_configs_that_it_does_not_know(self):
        queue = self.queue()
        of_group = {DELAY: 1, TTL: HOUR, BACKOFF: 7, FILTER: "[kind=a]", LETTERS: "dlq.any"}
        for entity, configs in (("--group", of_group), ("--topic", HEADERS)):
            words = ["configs", "--bootstrap-server", self.cluster.bootstrap, entity, queue.name]
            clients.java(*words, "--alter", "--add-config", ",".join(f"{key}={value}" for key, value in configs.items()))
            told = clients.java(*words, "--describe")
            for key, value in configs.items():
                self.assertIn(f" {key}={str(value).strip('[]')} ", told)

    def test_configs_that_cannot_work_are_refused(self):
        queue = self.queue(topic_configs={"cleanup.policy": "compact"})
        self.assertEqual("INVALID_CONFIG", queue.refusal(TOPIC, HEADERS))
        for configs in ({FILTER: "kind"}, {FILTER: "=a"}, {BACKOFF: -1}, {DELAY: 2000, TTL: 1000}, {DELAY: -1}, {LOCK: 1},
                        {UNFINISHED: 0}, {UNFINISHED: 1 << 30}, {LIMIT: 0}, {"share.auto.offset.reset": "by_duration:soon"}):
            with self.subTest(configs):
                self.assertEqual("INVALID_CONFIG", queue.refusal(GROUP, configs))


@only_kronika
class ClockThatJumps(QueueTest):
    BROKERS = 1
    # The wall clock is a day ahead while a file exists. libfaketime hangs in a program with jemalloc.
    LIBRARY = """
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>
        int clock_gettime(clockid_t clock, struct timespec* out) {
          int failed = syscall(SYS_clock_gettime, clock, out);
          if (clock == CLOCK_REALTIME && syscall(SYS_faccessat, 0, FILE_NAME, F_OK) == 0) out->tv_sec += 86400;
          return failed;
        }
    """

    @classmethod
    def new_cluster(cls):
        cls.ahead, library = cls.folder / "ahead", cls.folder / "clock.so"
        run(["gcc", "-shared", "-fPIC", f'-DFILE_NAME="{cls.ahead}"', "-xc", "-", "-o", library], stdin=cls.LIBRARY)
        cls.ENVIRONMENT = {"LD_PRELOAD": str(library)}
        return super().new_cluster()

    def test_nothing_expires_after_a_jump(self):
        queue, delayed = self.queue({TTL: HOUR}), self.queue({DELAY: HOUR})
        queue.write(1, time_ms=now_ms() - 2 * HOUR), queue.write(1), delayed.write(1)
        member = queue.member()
        self.assertEqual({1: 1}, member.take())
        queue.write(3)
        self.ahead.touch()
        self.assertEqual({0: 1}, delayed.member().take(), "the broker goes by the new time")
        self.assertEqual(first_time(range(2, 5)), member.poll(1000))


if __name__ == "__main__":
    results.main()
