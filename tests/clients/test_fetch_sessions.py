"""Fetch sessions of Java's and franz-go's consumers over 1,000 partitions, as a relay between them and the broker sees them.

After each thing that happens to its session, a consumer has to read a new record, and no record twice.
"""

import struct
import sys
import time
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "support"), str(HERE / "matrix")]
import results
import wire
from callers import FRANZ_GO, JAVA, Conversation
from cluster import LONG_FORM, ClusterTest
from process import wait_for
from relay import Relay
from schemas import APIS, ERRORS

FETCH = APIS["Fetch"]
TOPIC, PARTITIONS = "wide", 1000
MOST_BYTES = 200  # of an idle fetch, each way
BOUND = 1_000_000  # partitions in all sessions of a broker
at_the_bound = unittest.skipUnless(LONG_FORM, "a million partitions in sessions: in the long form")


def count(topics):
    return sum(len(topic["partitions"]) for topic in topics)


def is_idle(fetch):
    request, response = fetch.request, fetch.response
    changes = request["topics"] or request["forgotten_topics_data"] or response["responses"]
    return request["session_epoch"] > 0 and response["error_code"] == 0 and not changes


class Sessions(ClusterTest):
    BROKERS = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.command("topic", "create", TOPIC, "-p", str(PARTITIONS))
        cls.written = []

    def start(self, caller):
        if caller.missing():
            self.skipTest(caller.missing())
        self.relay = Relay(self.cluster)
        self.addCleanup(self.relay.close)
        self.client, self.read = self.enterContext(Conversation(caller, self.folder / "client.log")), []
        self.client.call("connect", bootstrap=self.relay.bootstrap)
        self.client.call("assign", topic=TOPIC, count=PARTITIONS)

    def poll_until(self, condition, what):
        return wait_for(lambda: self.read.extend(self.client.call("poll")) or condition(), 60, what, 0)

    def first(self, fetches, condition, what):
        return self.poll_until(lambda: next(filter(condition, fetches), None), what)

    def held(self):
        return self.cluster.metric(0, "kronika_fetch_session_partitions")

    def read_news(self):
        """The fetch that brings a new record."""
        fetches, value = self.relay.watch(FETCH), f"news {len(self.written)}."
        self.poll_until(lambda: fetches, "the relay sees fetches")
        with wire.Connection(self.cluster.port(0)) as connection:
            batch = wire.batch([value.encode()], int(time.time() * 1000))
            self.assertEqual(0, connection.produce(TOPIC, batch, PARTITIONS - 1 - len(self.written))[0])
        self.written.append(value)
        self.poll_until(lambda: set(self.written) <= set(self.read), "all records are read")
        self.assertCountEqual(self.written, self.read)
        return next(fetch for fetch in fetches if value in str(fetch.response))

    def settle(self, partitions=PARTITIONS):
        """Waits for an idle session with these partitions, and reads through it. Returns an idle fetch."""
        self.poll_until(lambda: self.held() == partitions, f"the broker holds {partitions} partitions in sessions")
        idle = self.first(self.relay.watch(FETCH), is_idle, "a fetch names no partition either way")
        self.assertLessEqual(max(idle.request_bytes, idle.response_bytes), MOST_BYTES)
        self.assertEqual(1, count(self.read_news().response["responses"]), "only the partition with news is told")
        return idle

    def spoil(self, session, error, **changes):
        """The requests of `session` reach the broker with `changes`. Returns the session that the consumer has afterwards."""
        def handle(fetch):
            goes_on = fetch.request["session_id"] == session and fetch.request["session_epoch"] > 0
            return fetch.forward(**changes) if goes_on else fetch.forward()
        fetches = self.relay.watch(FETCH, handle)
        refused = self.first(fetches, lambda fetch: fetch.response["error_code"], f"a fetch gets {error}")
        self.assertEqual((ERRORS[error], []), (refused.response["error_code"], refused.response["responses"]))
        return self.begins_anew(fetches, session)

    def begins_anew(self, fetches, old):
        whole = self.first(fetches, lambda fetch: fetch.request["session_epoch"] == 0, "the consumer asks for a new session")
        self.assertEqual(count(whole.request["topics"]), count(whole.response["responses"]))
        self.assertNotIn(whole.response["session_id"], (0, old))
        return self.settle().request["session_id"]

    def life_of_a_session(self, caller):
        self.wait_for_no_session()
        self.start(caller)
        idle = self.settle()
        print(f"{caller.name}: an idle fetch is {idle.request_bytes} bytes, its answer {idle.response_bytes}")
        first = idle.request["session_id"]
        second = self.spoil(first, "FETCH_SESSION_ID_NOT_FOUND", session_id=first + 1000)  # one that never was
        third = self.spoil(second, "FETCH_SESSION_ID_NOT_FOUND", session_id=first)  # one that the broker has forgotten
        fourth = self.spoil(third, "INVALID_FETCH_SESSION_EPOCH", session_epoch=1)
        fetches = self.relay.watch(FETCH)
        self.relay.cut()
        self.begins_anew(fetches, fourth)

        fetches = self.relay.watch(FETCH)
        self.client.call("unassign", topic=TOPIC)
        self.first(fetches, lambda fetch: any(0 in topic["partitions"] for topic in fetch.request["forgotten_topics_data"]),
                   "the consumer has the broker forget a partition")
        self.settle(PARTITIONS - 1)

    def wait_for_no_session(self):
        wait_for(lambda: self.held() == 0, 30, "sessions end with their connections")

    def fill_sessions(self):
        """Connections whose sessions leave no room. They name a topic that does not exist, which costs the broker least."""
        size = 20_000
        asked = wire.array([struct.pack(">iqqi", number, 0, -1, 1) for number in range(size)])
        body = struct.pack(">iiiibii", -1, 0, 0, 1, 0, 0, 0) + wire.array([wire.string("other") + asked]) + wire.array([])
        others = [self.enterContext(wire.Connection(self.cluster.port(0), 60)) for _ in range(BOUND // size)]
        for connection in others:
            connection.request(wire.FETCH, 7, body)
        self.assertEqual(BOUND, self.held())
        return others

    def without_room(self, caller):
        self.wait_for_no_session()
        others = self.fill_sessions()
        self.start(caller)
        self.first(self.relay.watch(FETCH), lambda fetch: count(fetch.response["responses"]) == PARTITIONS, "a whole answer")
        told = self.read_news().response
        self.assertEqual((0, 0), (told["error_code"], told["session_id"]), "records, no error and no session")
        self.assertEqual(BOUND, self.held(), "nobody was evicted")
        for connection in others:
            connection.socket.close()

    def test_java(self):
        self.life_of_a_session(JAVA)

    def test_franz_go(self):
        self.life_of_a_session(FRANZ_GO)

    @at_the_bound
    def test_java_without_room(self):
        self.without_room(JAVA)
        self.settle()

    @at_the_bound
    def test_franz_go_without_room(self):
        """This client does not ask a broker for a session again once it got none."""
        self.without_room(FRANZ_GO)
        self.read_news()


if __name__ == "__main__":
    results.main()
