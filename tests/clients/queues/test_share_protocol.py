"""The rules of share sessions and acknowledgements, and what a share group makes of markers, gaps and deleted records.

Seen to fail: with the planted bug share-aborted-delivered (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...).
"""

import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from queues import (ACCEPT, CLOSE, GAP, GROUP, LIMIT, LOCK, OK, OPEN, REJECT, RELEASE, RENEW, SECONDS, START, TO_BATCH_END, QueueTest,
                    Record, first_time, now_ms, only_kronika)

import by_hand
import results
from process import wait_for

NO_SESSION, WRONG_EPOCH, NOT_HELD = "SHARE_SESSION_NOT_FOUND", "INVALID_SHARE_SESSION_EPOCH", "INVALID_RECORD_STATE"
INVALID, HUGE = "INVALID_REQUEST", (1 << 63) - 1


class Sessions:
    def test_fetch_and_acknowledge_count_one_epoch(self):
        queue, member = self.holder(3)
        for wrong in (member.epoch + 1, 1 << 30):
            self.assertEqual(WRONG_EPOCH, member.fetch((0, 0, ACCEPT), share_session_epoch=wrong).error)
            self.assertEqual(WRONG_EPOCH, member.acknowledge((0, 0, ACCEPT), share_session_epoch=wrong))
        self.assertEqual(WRONG_EPOCH, member.acknowledge((0, 0, ACCEPT), share_session_epoch=OPEN))
        self.assertEqual(INVALID, member.fetch((0, 0, ACCEPT), share_session_epoch=OPEN).error)
        self.assertEqual(OK, member.acknowledge((1, 1, ACCEPT)))
        self.assertEqual(WRONG_EPOCH, member.fetch(share_session_epoch=member.epoch - 1).error)
        self.assertEqual((OK, OK), member.fetch((2, 2, ACCEPT))[:2])
        member.close()
        self.assertEqual({0: 2}, queue.member().take())

    def test_a_session_that_was_not_opened_or_is_closed_is_not_found(self):
        queue, closed = self.holder(1)
        closed.close()
        for member in (queue.member(), closed):
            for epoch in (1, closed.epoch, CLOSE):
                self.assertEqual(NO_SESSION, member.fetch(share_session_epoch=epoch).error)
                self.assertEqual(NO_SESSION, member.acknowledge(share_session_epoch=epoch))

    def test_a_request_needs_a_group_and_a_member(self):
        member = self.queue().member()
        for wrong in ({"group_id": None}, {"member_id": ""}, {"member_id": "x" * 1000}):
            self.assertEqual(INVALID, member.fetch(share_session_epoch=OPEN, **wrong).error, wrong)
            self.assertEqual(INVALID, member.acknowledge(share_session_epoch=1, **wrong), wrong)

    def test_the_closing_request_acknowledges_and_acquires_nothing(self):
        queue, member = self.holder(2)
        queue.write(1)
        self.assertEqual((OK, OK, {}), member.fetch((0, 0, ACCEPT), share_session_epoch=CLOSE)[:3])
        self.assertEqual({1: 2, 2: 1}, queue.member().take(2))

    def test_another_connection_acknowledges_and_its_end_changes_nothing(self):
        """franz-go does so."""
        queue, member = self.holder(2)
        queue.write(1)
        other = queue.member()
        self.assertEqual({2: 1}, other.take())
        self.assertEqual(OK, member.acknowledge((0, 0, ACCEPT), connection=other.connection))
        other.connection.socket.close()
        self.assertEqual({2: 2}, queue.member().take())
        self.assertEqual(OK, member.acknowledge((1, 1, ACCEPT)))

    def test_a_session_ends_with_the_connection_that_opened_it(self):
        queue, member = self.holder(2)
        second = queue.connect()
        self.assertEqual(OK, member.acknowledge((0, 0, ACCEPT), connection=second))
        member.connection.socket.close()
        self.assertEqual({1: 2}, queue.member().take())
        self.assertEqual(NO_SESSION, member.acknowledge((1, 1, ACCEPT), connection=second))

    @only_kronika
    def test_a_connection_that_ends_while_its_fetch_waits_releases_at_once(self):
        queue, member = self.holder(1)
        member.begin_fetch(max_wait_ms=10 * SECONDS * 1000)
        member.connection.socket.close()
        self.assertEqual({0: 2}, queue.member().poll(20_000))

    @only_kronika
    def test_the_next_request_ends_the_waiting_fetch(self):
        queue, member = self.holder(2)
        waiting = member.begin_fetch((0, 0, ACCEPT), max_wait_ms=10 * SECONDS * 1000)
        queue.reaches(1, 1)
        self.assertEqual(OK, member.acknowledge((1, 1, ACCEPT), connection=queue.connect()))
        self.assertEqual((OK, OK, {}), waiting()[:3])
        self.assertEqual({}, queue.rest())

    def test_a_session_remembers_and_forgets_partitions(self):
        queue, member = self.holder(1)
        queue.write(1)
        self.assertEqual({1: 1}, member.take(topics=[]))
        queue.write(1)
        self.assertEqual({}, member.poll(100, topics=[], forgotten_topics_data=[{"topic_id": queue.id, "partitions": [0]}]))
        self.assertEqual({2: 1}, queue.member().take())

    @only_kronika
    def test_an_unknown_topic_or_partition_is_named(self):
        queue = self.queue()
        for topic, partition, error in ((b"x" * 16, 0, "UNKNOWN_TOPIC_ID"), (queue.id, 1, "UNKNOWN_TOPIC_OR_PARTITION"),
                                        (queue.id, -1, "UNKNOWN_TOPIC_OR_PARTITION")):
            member, part = queue.member(), {"partition_index": partition}
            self.assertEqual(error, member.fetch(topics=[{"topic_id": topic, "partitions": [part]}]).error)
            part["acknowledgement_batches"] = [{"acknowledge_types": [ACCEPT]}]
            self.assertEqual(error, member.acknowledge(topics=[{"topic_id": topic, "partitions": [part]}]))


class Acknowledgements:
    def test_each_type(self):
        queue, member = self.holder(5)
        self.assertEqual(OK, member.acknowledge((0, 3, ACCEPT, RELEASE, REJECT, GAP), (4, 4, RELEASE)))
        queue.reaches(1, 2)
        self.assertEqual({1: 2, 4: 2}, queue.rest())
        queue.reaches(6, 0)

    def test_malformed_ones_change_nothing(self):
        queue, member = self.holder(6)
        for name, ranges in {"overlapping": [(0, 3, ACCEPT), (2, 5, ACCEPT)], "descending": [(3, 5, ACCEPT), (0, 2, ACCEPT)],
                             "backwards": [(3, 2, ACCEPT)], "no type": [(0, 0)], "too few types": [(0, 2, ACCEPT, ACCEPT)],
                             "too many types": [(0, 0, ACCEPT, ACCEPT)], "type 5": [(0, 0, ACCEPT), (1, 1, 5)], "type -1": [(0, 0, -1)],
                             "a renewal that is not announced": [(0, 0, RENEW)], "negative": [(-HUGE - 1, HUGE, ACCEPT)],
                             "two types for all offsets": [(0, HUGE, ACCEPT, ACCEPT)]}.items():
            with self.subTest(name):
                self.assertEqual(INVALID, member.acknowledge(*ranges))
                self.assertEqual((OK, INVALID), member.fetch(*ranges)[:2])
        self.assertEqual(INVALID, member.acknowledge((0, 0, RENEW), version=1))
        self.assertEqual(OK, member.acknowledge((0, 5, RELEASE)))
        self.assertEqual(dict.fromkeys(range(6), 2), queue.rest())

    def test_ranges_beyond_what_was_delivered_change_nothing(self):
        queue, member = self.holder(3)
        for ranges in ([(0, HUGE, ACCEPT)], [(0, HUGE - 1, REJECT)], [(0, 2, ACCEPT), (HUGE, HUGE, ACCEPT)], [(0, 3, ACCEPT)]):
            self.assertIn(member.acknowledge(*ranges), (INVALID, NOT_HELD), ranges)
        self.assertEqual(OK, member.acknowledge((0, 2, RELEASE)))
        self.assertEqual({0: 2, 1: 2, 2: 2}, queue.rest())

    def test_those_of_a_partition_fail_together(self):
        queue, member = self.holder(2)
        queue.write(1)
        other = queue.member()
        self.assertEqual({2: 1}, other.take())
        self.assertEqual(NOT_HELD, member.acknowledge((0, 0, ACCEPT), (2, 2, ACCEPT)))
        self.assertEqual(OK, member.acknowledge((1, 1, ACCEPT)))
        self.assertEqual(NOT_HELD, member.acknowledge((1, 1, RELEASE)))
        self.assertEqual(OK, member.acknowledge((0, 0, RELEASE)))
        self.assertEqual(OK, other.acknowledge((2, 2, RELEASE)))
        self.assertEqual({0: 2, 2: 2}, queue.rest())

    def test_offsets_below_the_start_are_ignored(self):
        queue, member = self.holder(2)
        queue.write(1)
        member.take()
        member.finish(ACCEPT, [0, 1])
        queue.reaches(2, 1)
        self.assertEqual(OK, member.acknowledge((0, 2, RELEASE)))
        self.assertEqual({2: 2}, queue.rest())

    def test_an_expired_lock_goes_to_the_fetch_that_waits(self):
        queue = self.queue({LOCK: 1000})
        queue.write(1)
        first, second, began = queue.member(), queue.member(), time.monotonic()
        first.take()
        self.assertEqual({0: 2}, second.poll(30_000))
        self.assertTrue(1 <= time.monotonic() - began < 25)
        self.assertEqual(NOT_HELD, first.acknowledge((0, 0, ACCEPT)))

    def test_a_fetch_that_renews_asks_for_nothing_and_a_group_may_forbid_it(self):
        queue, member = self.holder(1)
        self.assertEqual(INVALID, member.fetch((0, 0, RENEW), is_renew_ack=True, share_session_epoch=member.epoch).error)
        answer = member.fetch((0, 0, RENEW), is_renew_ack=True, min_bytes=0, max_bytes=0, max_records=0, batch_size=0)
        self.assertEqual((OK, OK, 60_000), (*answer[:2], answer.told["acquisition_lock_timeout_ms"]))
        queue.set_configs(GROUP, {"share.renew.acknowledge.enable": "false"})
        self.assertEqual(NOT_HELD, member.acknowledge((0, 0, RENEW), is_renew_ack=True))
        member.finish(ACCEPT, [0])


class Deliveries:
    def test_only_record_limit_cuts_a_batch(self):
        queue = self.queue()
        for _ in range(3):
            queue.write(10)
        member = queue.member()
        self.assertEqual(first_time(range(10)), member.take(max_records=3, version=1))
        self.assertEqual(first_time(range(10, 20)), member.take(max_records=3, share_acquire_mode=TO_BATCH_END))
        self.assertEqual(first_time(range(20, 23)), member.take(max_records=3))
        self.assertEqual({}, member.poll(max_records=0))

    def test_the_first_batch_comes_whatever_its_size(self):
        queue = self.queue()
        for _ in range(2):
            queue.write([Record(b"x" * 5000)])
        self.assertEqual({0: 1}, queue.member().take(max_bytes=10))

    def test_deliveries_shrink_towards_the_limit_and_the_last_goes_alone(self):
        queue = self.queue({LIMIT: 5})
        queue.write(16)
        member, sizes = queue.member(), {}
        while sum(sizes.get(5, [])) < 16:
            taken = member.take(max_records=16)
            sizes.setdefault(max(taken.values()), []).append(len(taken))
            member.finish(RELEASE, taken)
        self.assertEqual(([16], [16], [1] * 16), (sizes[1], sizes[2], sizes[5]))
        self.assertLessEqual(max(sizes[4]), 8)
        self.assertEqual({}, queue.rest())

    def test_a_group_begins_by_duration(self):
        queue = self.queue({START: "by_duration:PT1H"})
        for minutes in (120, 30):
            queue.write(1, time_ms=now_ms() - minutes * 60_000)
        self.assertEqual({1: 1}, queue.rest())

    def test_read_committed_skips_aborted_records_and_stops_at_an_open_transaction(self):
        queue = self.queue({"share.isolation.level": "read_committed"})
        member, producer, other = queue.member(), *(by_hand.Producer(self.cluster, self.topic("writer")) for _ in range(2))
        producer.send(queue.name, "0 aborted")
        other.send(queue.name, "1 committed")
        producer.send(queue.name, "2 aborted").end(commit=False)
        other.end(commit=True)
        producer.send(queue.name, "5 committed").end(commit=True).send(queue.name, "7 open")
        self.assertEqual(8, queue.write(1))
        self.assertEqual({1: 1, 5: 1}, member.take(2))
        member.finish(ACCEPT, [1, 5])
        self.assertEqual({}, member.poll(200))
        producer.end(commit=False)
        self.assertEqual({8: 1}, queue.rest())
        queue.reaches(11, 0)

    def test_read_uncommitted_gets_aborted_records_and_a_last_marker_leaves_no_lag(self):
        queue = self.queue()
        member, producer = queue.member(), by_hand.Producer(self.cluster, self.topic("writer")).send(queue.name, "aborted")
        self.assertEqual({0: 1}, member.take())
        member.finish(ACCEPT, [0])
        producer.end(commit=False)
        wait_for(lambda: not member.poll() and queue.progress()[1] == 0, SECONDS, "the marker is passed")

    @only_kronika
    def test_a_compacted_topic_whose_gaps_take_held_and_released_records(self):
        queue = self.queue(topic_configs={"cleanup.policy": "compact", "segment.ms": 100, "min.cleanable.dirty.ratio": 0})
        queue.write([Record(key=b"often"), Record(key=b"kept"), Record(key=b"often")])
        member = queue.member()
        member.take(3)
        member.finish(RELEASE, [0, 1])
        for _ in range(3):
            queue.write([Record(key=b"often")] * 1000, gzip=True)

        def is_compacted():
            queue.write([Record(key=self.topic("new").encode())])
            return sum(record.key == b"often" for record in queue.read().values()) == 1
        wait_for(is_compacted, SECONDS, "the topic is compacted", 0.2)
        member.finish(RELEASE, [2])
        left, taken = queue.read(), {}
        while len(taken) < len(left):
            answer = member.fetch(max_wait_ms=30_000)
            self.assertTrue(answer.counts or answer.gaps, f"only {taken} of {[*left]} came")
            self.assertLess(len(answer.gaps), 500, "Java makes an object for each acquired offset")
            member.finish(ACCEPT, answer.counts)
            member.finish(GAP, answer.gaps)
            taken |= answer.counts
        self.assertEqual(first_time(left) | {1: 2}, taken)
        queue.reaches(max(left) + 1, 0)

    def test_records_are_deleted_under_their_locks(self):
        queue, member = self.holder(6)
        queue.write(4)
        member.finish(RELEASE, [1, 4])
        queue.delete_before(3)
        self.assertEqual(OK, member.acknowledge((0, 0, ACCEPT), (2, 3, RELEASE)))
        self.assertEqual({3: 2, 4: 2, 6: 1}, member.take(3))
        queue.delete_before(8)
        self.assertEqual({8: 1, 9: 1}, queue.rest())
        member.close()
        self.assertEqual({}, queue.rest())
        queue.reaches(12, 0)

    @only_kronika
    def test_a_deleted_topic_takes_no_acknowledgement_and_its_successor_begins_anew(self):
        queue, member = self.holder(2)
        member.finish(ACCEPT, [0])
        queue.ask("DeleteTopics", topics=[{"name": queue.name}], timeout_ms=30_000)
        self.assertEqual(("UNKNOWN_TOPIC_ID",) * 2, member.fetch((1, 1, ACCEPT))[:2])
        queue.create().write(2)
        queue.join()
        self.assertEqual({0: 1, 1: 1}, queue.rest())


class Rules(Sessions, Acknowledgements, Deliveries, QueueTest):
    BROKERS = 1

    def holder(self, count):
        """A queue with so many records, and the member that holds them."""
        queue = self.queue()
        queue.write(count)
        member = queue.member()
        self.assertEqual(first_time(range(count)), member.take(count))
        return queue, member


@only_kronika
class FewSessions(QueueTest):
    BROKERS = 1
    DEFAULTS = QueueTest.DEFAULTS | {"group.share.max.share.sessions": 2}

    def test_a_session_beyond_the_limit_is_refused_and_evicts_none(self):
        queue = self.queue()
        first, second, third = (queue.member() for _ in range(3))
        first.poll(), second.poll()
        self.assertEqual("SHARE_SESSION_LIMIT_REACHED", third.fetch(share_session_epoch=OPEN).error)
        self.assertEqual(OK, first.fetch().error)
        self.assertEqual(OK, queue.member(name=second.name).fetch().error, "a member that opens anew takes its own place")
        first.close()
        self.assertEqual(OK, third.fetch().error)


if __name__ == "__main__":
    results.main()
