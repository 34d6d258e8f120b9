"""Mistakes that Kafka's share groups have made, a case for each, and what a group keeps when its partition's leader changes.

The two mistakes of dead letters are in test_share_dead_letters.py.
Seen to fail: with the planted bug share-record-two-holders (KRONIKA_BIN=build/dev/kronika, KRONIKA_PLANTED=...).
"""

import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from queues import (ACCEPT, CLOSE, GROUP, LIMIT, LOCK, LOCKS, NOT_YET, OK, REJECT, RELEASE, SECONDS, START, QueueTest, Record,
                    first_time, only_kronika)

import bounds
import results
import wire
from process import wait_for


class Mistakes:
    def test_kafka_18494_and_19954_a_new_leader_begins_inside_a_batch_with_holes(self):
        queue = self.queue()
        queue.write(10), queue.write(2)
        member = queue.member()
        member.take(9)
        self.assertEqual(OK, member.acknowledge((0, 2, ACCEPT), (3, 4, RELEASE), (5, 5, ACCEPT), (7, 7, REJECT)))
        queue.change_leader()
        rest = queue.rest()
        self.assertEqual([3, 4, 6, 8, 9, 10, 11], sorted(rest))
        self.assertEqual((2, 2), (rest[3], rest[4]))

    def test_kafka_19953_a_members_records_are_released_beyond_those_of_another(self):
        queue = self.queue()
        queue.write(6)
        leaving, staying = queue.member(), queue.member()
        leaving.take(2), staying.take(2), leaving.take(2)
        leaving.close()
        self.assertEqual({0: 2, 1: 2, 4: 2, 5: 2}, queue.member().take(4))
        staying.finish(ACCEPT, [2, 3])

    def test_kafka_19972_a_record_that_crashes_its_consumers_reaches_the_limit(self):
        queue = self.queue({LIMIT: 3})
        queue.write(1)
        for count in (1, 2, 3):
            member = queue.member()
            self.assertEqual({0: count}, member.take())
            member.connection.socket.close()
        queue.reaches(1, 0)
        self.assertEqual({}, queue.rest())

    def test_kafka_19950_the_end_of_an_old_connection_spares_the_new_session(self):
        queue = self.queue()
        queue.write(2)
        witness = queue.member()
        self.assertEqual({0: 1}, witness.take(1))
        queue.member(connection=witness.connection, name="returns").poll(max_records=0)
        returned = queue.member(name="returns")
        self.assertEqual({1: 1}, returned.take())
        witness.connection.socket.close()
        self.assertEqual({0: 2}, queue.member().take())
        returned.finish(ACCEPT, [1])

    @bounds.three_tries
    def test_kafka_19227_an_acknowledgement_that_makes_room_wakes_a_fetch(self):
        queue = self.queue({LOCKS: 100})
        queue.write(100), queue.write(1)
        holder, waiter = queue.member(), queue.member()
        holder.take(100)
        self.assertEqual({}, waiter.poll(100))
        waiting = waiter.begin_fetch(max_wait_ms=10 * SECONDS * 1000)
        self.assertEqual({}, queue.member().poll(100))  # by its end the other fetch waits
        holder.finish(ACCEPT, range(100))
        accepted = time.monotonic()
        self.assertEqual({100: 1}, waiting().counts)
        bounds.within(2, time.monotonic() - accepted, "seconds until the fetch is answered")  # a timer would wake it after 5

    @only_kronika
    def test_kafka_20742_an_added_partition_begins_at_its_first_record(self):
        queue = self.queue({START: "latest"})
        queue.ask("CreatePartitions", topics=[{"name": queue.name, "count": 2, "assignments": None}], timeout_ms=30_000)
        queue.write(3, partition=1)
        queue.join(2)
        self.assertEqual([(-1, -1), (0, 3)], [queue.progress(0), queue.progress(1)], "before the first fetch")
        self.assertEqual(first_time(range(3)), queue.member(1).take(3))

    @only_kronika
    def test_kafka_20910_and_20034_a_reset_voids_locks_and_has_a_lag(self):
        queue = self.queue()
        queue.write(6)
        member = queue.member()
        member.take(6)
        self.assertEqual(OK, member.acknowledge((0, 3, ACCEPT), (4, 4, RELEASE)))
        queue.leave()
        queue.ask_coordinator("AlterShareGroupOffsets", group_id=queue.name,
                              topics=[{"topic_name": queue.name, "partitions": [{"start_offset": 2}]}])
        self.assertEqual((2, 4), queue.progress())
        self.assertNotEqual(OK, member.acknowledge((5, 5, ACCEPT)))
        queue.join()
        queue.change_leader()
        self.assertEqual(first_time(range(2, 6)), queue.rest())

    @only_kronika
    def test_a_stuck_record_does_not_stop_the_partition(self):
        queue = self.queue({LOCKS: 100})
        for _ in range(5):
            queue.write(100)
        stuck = queue.member()
        stuck.take(1)
        self.assertEqual(first_time(range(1, 500)), queue.rest())
        queue.reaches(0, 1)
        stuck.finish(ACCEPT, [0])
        queue.reaches(501, 0)

    @only_kronika
    def test_a_throttled_answer_is_smaller_and_locks_only_what_it_holds(self):
        queue, batches = self.queue(), 15
        for _ in range(batches):
            queue.write([Record(b"x" * 10_000)])
        self.cluster.command("quota", "set", "--client-id", "slow", "consumer_byte_rate=10000")
        slow, answers = queue.member(connection=queue.connect(client="slow")), []
        queue.set_configs(GROUP, {LIMIT: 5})  # whoever knows this knows the quota
        while sum(answer.told["throttle_time_ms"] > 0 for answer in answers) < 2:
            answers.append(slow.fetch(max_wait_ms=30_000))
            self.assertTrue(0 < len(answers[-1].counts) < batches, answers[-1].counts)
        self.assertEqual(first_time(range(max(answers[-1].counts) + 1, batches)), queue.rest())

    @only_kronika
    def test_the_pause_of_a_quota_does_not_run_a_lock_down(self):
        self.cluster.command("quota", "set", "--client-id", "paused", "consumer_byte_rate=1000")
        queue = self.queue({LOCK: 200})  # whoever knows this knows the quota
        queue.write([Record(b"x" * 200_000)])
        queue.write(1)
        paused, other = queue.member(connection=queue.connect(client="paused")), queue.member()
        self.assertEqual({0: 1}, paused.take(1))
        self.assertEqual([{1: 1}, {1: 2}], [other.take(1), other.take(1)], "a later lock has expired")
        self.assertEqual(OK, paused.acknowledge((0, 0, ACCEPT), connection=other.connection))

    @only_kronika
    def test_latest_is_kept_from_the_first_answer_on(self):
        queue = self.queue({START: "latest"}, joined=False)
        queue.write(2)
        queue.join()
        self.assertEqual({}, queue.member().poll(100))
        queue.write(3)
        queue.change_leader()
        self.assertEqual(first_time(range(2, 5)), queue.rest())


class Leaders:
    def half_done(self):
        """A queue whose odd offsets below 20 are unfinished."""
        queue = self.queue()
        queue.write(20)
        member = queue.member()
        member.take(20)
        self.assertEqual(OK, member.acknowledge((0, 15, *[ACCEPT, RELEASE, REJECT, RELEASE] * 4), (16, 16, ACCEPT), (18, 18, ACCEPT)))
        return queue

    def has_the_other_half(self, queue):
        rest = queue.rest()
        self.assertEqual([*range(1, 20, 2)], sorted(rest))
        self.assertEqual([2] * 8, [rest[offset] for offset in range(1, 16, 2)])

    def test_a_follower_names_the_leader(self):
        queue = self.queue()
        queue.write(1)
        leader = queue.leader()
        follower = self.enterContext(wire.Connection(self.cluster.port((leader + 1) % self.BROKERS)))
        member = queue.member(connection=follower)

        def refused():
            answer = member.fetch()
            self.assertEqual({}, answer.counts)
            return answer.error == "NOT_LEADER_OR_FOLLOWER" and answer.told["node_endpoints"] and answer.told
        told = wait_for(refused, SECONDS, "the follower knows the leader")
        self.assertEqual(leader + 1, told["responses"][0]["partitions"][0]["current_leader"]["leader_id"])
        self.assertEqual([self.cluster.port(leader)], [each["port"] for each in told["node_endpoints"]])

    @only_kronika
    def test_a_fetch_that_is_cut_short_promises_no_start_that_is_not_committed(self):
        queue = self.queue({START: "latest"})
        queue.write(1)
        member, other_connection = queue.member(), queue.connect()
        for follower in set(range(self.BROKERS)) - {queue.leader()}:
            self.cluster.pause(follower)
            self.addCleanup(self.cluster.resume, follower)
        answer = member.begin_fetch(max_wait_ms=30_000)
        wait_for(lambda: member.acknowledge(share_session_epoch=CLOSE, connection=other_connection, topics=[]) == OK, SECONDS,
                 "the session is closed")
        self.assertIn(answer().error, NOT_YET)

    def test_a_killed_leader_takes_no_acknowledgement_with_it(self):
        queue = self.half_done()
        leader = queue.leader()
        self.cluster.kill(leader)
        self.addCleanup(self.cluster.start)
        self.has_the_other_half(queue)

    @only_kronika
    def test_all_brokers_restart_after_a_kill_and_after_a_stop(self):
        killed, stopped = self.half_done(), self.half_done()
        for broker in range(self.BROKERS):
            self.cluster.kill(broker)
        self.cluster.start()
        self.has_the_other_half(killed)
        self.cluster.stop()
        self.cluster.start()
        self.has_the_other_half(stopped)
        self.assertEqual({}, killed.rest())

    @only_kronika
    @bounds.three_tries
    def test_a_planned_change_waits_for_acknowledgements_and_repeats_nothing(self):
        """The holder acknowledges only when the leader has stopped handing out, which it does for a second."""
        queue = self.queue()
        queue.write(2000)
        holder, probe, preferred = queue.member(), queue.member(), queue.prefer_next_broker()
        holder.take(5)
        with ThreadPoolExecutor() as pool:
            elected, taken = pool.submit(queue.elect, preferred), []
            while True:
                asked = time.monotonic()
                if not (more := probe.fetch(max_records=1).counts):
                    break
                probe.finish(ACCEPT, more)
                taken += more
            error = holder.acknowledge((0, 4, ACCEPT))
            bounds.within(0.8, time.monotonic() - asked if error != OK else 0, "the test's own delay")
            elected.result()
        self.assertEqual(OK, error)
        self.assertEqual(first_time(range(5 + len(taken), 2000)), queue.rest())


class ThreeBrokers(Mistakes, Leaders, QueueTest):
    pass


if __name__ == "__main__":
    results.main()
