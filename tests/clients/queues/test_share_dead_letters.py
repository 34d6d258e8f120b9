"""Dead letters: what they hold, and that a record stays unfinished until its letter is written. Rights, of targets and sessions."""

import json
import random
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from queues import (ACCEPT, ENABLE, GROUP, LETTERS, LIMIT, LOCK, OK, REJECT, RELEASE, SECONDS, START, TOPIC, Queue, QueueTest, Record,
                    Topic, about, now_ms, only_kronika)

import bounds
import clients
import results
from cluster import PEER_IS_KAFKA
from process import memory_bytes
from schemas import APIS, ERRORS
from secured import SecuredTest

COPY = "errors.deadletterqueue.copy.record.enable"
HEADERS = 6 if PEER_IS_KAFKA else 7  # Kronika adds the leader epoch


@only_kronika
class DeadLetters(QueueTest):
    def test_those_of_a_deleted_topic_wait_until_it_comes_back(self):
        queue, target = self.with_target(target_configs=dict.fromkeys(ENABLE, "false"))
        queue.write(2)
        member = queue.member()
        member.take(2)
        member.finish(REJECT, [0])
        self.cluster.command("topic", "delete", queue.name)
        target.set_configs(TOPIC, ENABLE)
        self.assertEqual({}, target.read())
        self.cluster.command("topic", "undelete", queue.name)
        queue.reaches(1, 1)
        self.assertEqual({"0"}, {about(letter)["offset"] for letter in target.read().values()})
        self.assertEqual({1: 1}, queue.rest(), "the deletion ended its lock")

    def test_the_lag_is_split_by_what_records_wait_for(self):
        queue, _ = self.with_target({"kronika.share.retry.backoff.ms": 600_000, "kronika.share.delay.ms": 600_000},
                                    target_configs=dict.fromkeys(ENABLE, "false"))
        queue.write(6, time_ms=now_ms() - 3_600_000)
        member = queue.member()
        member.take(6)
        self.assertEqual(OK, member.acknowledge((0, 0, REJECT), (1, 2, RELEASE)))
        queue.write(4, time_ms=now_ms() - 1_800_000)
        queue.write(5)
        row, = json.loads(self.cluster.command("group", "describe", queue.name, "--format", "json").stdout)["partitions"]
        self.assertEqual([15, 4, 3, 7, 1], [row[key] for key in ("lag", "available", "locked", "delayed", "dead_letters_pending")])
        self.assertAlmostEqual(3600, row["oldest_age_seconds"], delta=300)

    def replay(self, queue, *words):
        """(exit code, records, missing records)"""
        done = self.cluster.command("group", "replay", queue.name, "--format", "json", *words, check=False)
        rows = json.loads(done.stdout)
        records = sum(row["records"] for row in rows)
        self.assertEqual(records > 0, "other groups" in done.stderr, done.stderr)
        return done.returncode, records, sum(row["missing"] for row in rows)

    def test_a_replay_has_a_preview_and_continues_where_it_ended(self):
        queue, _ = self.with_target({COPY: "true"})
        records = [Record(b"value", (("own", b"1"), ("null", None)), b"key"), Record(None, key=b"deleted"), Record(b"")]
        queue.write(records)
        member = queue.member()
        member.take(3)
        member.finish(REJECT, [0, 1])
        queue.reaches(2, 1)
        self.assertEqual((0, 2, 0), self.replay(queue, "--dry-run"))
        self.assertEqual((0, 0, 0), self.replay(queue, "--until", "2020-01-01"))
        self.assertEqual((0, 2, 0), self.replay(queue))
        member.finish(REJECT, [2])
        queue.reaches(3, 2)
        self.assertEqual((0, 1, 0), self.replay(queue))
        self.assertEqual((0, 0, 0), self.replay(queue, "--topic", queue.name), "the same letters, selected in other words")
        self.assertEqual((0, 1, 0), self.replay(queue, "--topic", f"{queue.name}:0", "--offset", "1", "--again"))
        self.assertEqual((0, 3, 0), self.replay(queue, "--again", "--dry-run"))
        self.assertEqual([*records, *records, records[1]], [*queue.read().values()])

    def test_a_replay_leaves_out_what_a_narrower_one_has_taken(self):
        queue, _ = self.with_target({COPY: "true"})
        records = [Record(value) for value in (b"a", b"b", b"c")]
        queue.write(records)
        reject(queue, 3)
        queue.reaches(3, 0)
        self.assertEqual((0, 1, 0), self.replay(queue, "--offset", "1", "--since", "2020-01-01 10:00"))
        self.assertEqual((0, 2, 0), self.replay(queue))
        self.assertEqual([*records, records[1], records[0], records[2]], [*queue.read().values()])

    def test_a_replay_replaces_no_newer_value_unasked(self):
        queue, _ = self.with_target()
        queue.write([Record(b"old", key=b"key")])
        reject(queue, 1)
        queue.reaches(1, 0)
        queue.set_configs(TOPIC, {"cleanup.policy": "compact"})
        refused = self.cluster.command("group", "replay", queue.name, check=False)
        self.assertEqual((1, 1), (refused.returncode, len(queue.read())))
        self.assertRegex(refused.stderr, "is compacted.*--accept-loss")
        self.assertEqual((0, 1, 0), self.replay(queue, "--accept-loss"))

    def test_a_replay_takes_no_record_of_a_recreated_topic(self):
        queue, _ = self.with_target()
        queue.write(2)
        reject(queue, 2)
        queue.reaches(2, 0)
        self.cluster.command("topic", "delete", queue.name)
        queue.create().write([Record(b"another")])
        queue.write([Record(b"perhaps a copy")], time_ms=now_ms() - 3_600_000)
        self.assertEqual((1, 0, 1), self.replay(queue, "--topic", queue.name))
        self.assertEqual((0, 1, 0), self.replay(queue, "--topic", queue.name, "--accept-loss"))

    def test_a_replay_that_fails_skips_nothing_and_reads_content_from_the_topic(self):
        queue, target = self.with_target()
        large = Record(bytes(20_000), key=b"key")
        queue.write([Record(b"gone"), Record(b"small"), large])
        reject(queue, 3)
        queue.reaches(3, 0)
        queue.delete_before(1)
        forged = {"group": queue.name, "topic": target.name, "partition": "0", "offset": "0"}
        target.write([Record(b"forged", tuple((f"__dlq.errors.{key}", text.encode()) for key, text in forged.items()))])
        queue.set_configs(TOPIC, {"max.message.bytes": 1000})
        self.assertEqual((1, 1, 1), self.replay(queue))
        queue.set_configs(TOPIC, {"max.message.bytes": 30_000})
        self.assertEqual((1, 1, 0), self.replay(queue))
        self.assertEqual(4, len(target.read()), "the group does not read the forged letter's topic")
        self.assertEqual({3: 1, 4: 1}, queue.rest())

    def test_a_rejected_and_an_exhausted_record_get_headers_and_no_content(self):
        queue, target = self.with_target({LIMIT: 2})
        queue.write([Record(b"secret", (("own", b"1"),), b"key")] * 3)
        member = queue.member()
        member.take(3)
        self.assertEqual(OK, member.acknowledge((0, 2, ACCEPT, REJECT, RELEASE)))
        member.finish(RELEASE, member.take(1))
        queue.reaches(3, 0)
        letters = [*target.read().values()]
        source = {"topic": queue.name, "partition": "0", "group": queue.name}
        self.assertEqual([source | {"offset": "1", "delivery.count": "1"}, source | {"offset": "2", "delivery.count": "2"}],
                         [{key: text for key, text in about(letter).items() if key not in ("message", "leader.epoch")}
                          for letter in letters])
        self.assertRegex(about(letters[0])["message"], "reject")
        self.assertRegex(about(letters[1])["message"], "deliver")
        self.assertEqual([(None, None, HEADERS)] * 2, [(letter.key, letter.value, len(letter.headers)) for letter in letters])

    def test_the_last_delivery_ends_with_its_lock_or_its_connection(self):
        queue, target = self.with_target({LIMIT: 2, LOCK: 500})
        queue.write(2)
        first = queue.member()
        first.take(2)
        first.close()
        stalls, dies = queue.member(), queue.member()
        stalls.take(1), dies.take(1)
        dies.connection.socket.close()
        queue.reaches(2, 0)
        self.assertEqual([0, 1], sorted(offsets_in(target)))

    def test_a_copy_has_key_value_and_headers_and_goes_to_the_partition_modulo_the_count(self):
        queue, target = self.with_target({COPY: "true"}, partitions=(3, 2))
        records = [Record(b"value", (("own", b"1"), ("null", None)), b"key"), Record(None, key=b"deleted"), Record(b"")]
        for partition in range(3):
            queue.write([Record(b"neighbour"), *records], partition, gzip=partition == 1)
            member = queue.member(partition)
            member.take(4)
            self.assertEqual(OK, member.acknowledge((0, 0, ACCEPT), (1, 3, REJECT)))
            queue.reaches(4, 0, partition)
        for partition, sources in ((0, "000222"), (1, "111")):
            letters = target.read(partition).values()
            self.assertEqual(sources, "".join(about(letter)["partition"] for letter in letters))
            self.assertEqual(records * (len(sources) // 3),
                             [letter._replace(headers=tuple(each for each in letter.headers if not each[0].startswith("__dlq.")))
                              for letter in letters])

    def test_kafka_20723_a_record_that_decompresses_beyond_the_target_goes_without_content(self):
        queue, target = self.with_target({COPY: "true"})
        queue.write([Record(b"small"), Record(bytes(8 << 20), (("own", b"1"),), b"key"), Record(b"last")], gzip=True)
        reject(queue, 3)
        queue.reaches(3, 0)
        self.assertEqual([(b"small", HEADERS), (None, HEADERS), (b"last", HEADERS)],
                         [(each.value, len(each.headers)) for each in target.read().values()])

    def test_kafka_20723_a_batch_is_not_decompressed_as_a_whole(self):
        queue, target = self.with_target({COPY: "true"})
        large = Record(random.Random(1).randbytes(1 << 10) + bytes(1 << 20))
        queue.write([large] * 160 + [Record(b"last")], gzip=True)
        broker = Path(f"/proc/{self.cluster.pid(queue.leader())}")

        def peak_mib():
            return memory_bytes(broker.name, "VmHWM") >> 20
        member = queue.member()
        member.take(161)
        (broker / "clear_refs").write_text("5")  # the peak begins anew
        before = peak_mib()
        self.assertEqual(OK, member.acknowledge((0, 159, ACCEPT), (160, 160, REJECT)))
        queue.reaches(161, 0)
        self.assertEqual([b"last"], [each.value for each in target.read().values()])
        bounds.within(64, peak_mib() - before, "MiB that the broker has grown by")

    def test_kafka_20771_letters_are_cut_into_batches_that_the_target_takes(self):
        queue, target = self.with_target({COPY: "true"}, {"max.message.bytes": 2000})
        values = [b"x" * 600] * 20 + [b"y" * 1990]
        queue.write([Record(value) for value in values])
        reject(queue, len(values))
        queue.reaches(len(values), 0)
        self.assertEqual([*values[:-1], None], [letter.value for letter in target.read().values()])

    def test_a_target_that_is_missing_or_not_enabled_loses_nothing(self):
        queue, target = self.with_target()
        target.ask("DeleteTopics", topics=[{"name": target.name}], timeout_ms=30_000)
        queue.write(2)
        reject(queue, 2)
        self.assertEqual({}, queue.rest())
        self.assertEqual((0, 2), queue.progress())
        target.create()
        queue.change_leader()
        self.assertEqual({}, queue.rest())
        self.assertEqual((0, 2), queue.progress())
        self.assertEqual({}, target.read())
        target.set_configs(TOPIC, ENABLE)
        queue.reaches(4, 0)
        self.assertEqual([0, 1], offsets_in(target))

    def test_an_expired_record_is_a_letter_and_a_filtered_one_is_not(self):
        queue, target = self.with_target({"kronika.share.ttl.ms": 600_000, "kronika.share.filter": "kind=a"})
        wanted = Record(headers=(("kind", b"a"),))
        queue.write([wanted], time_ms=now_ms() - 3_600_000)
        queue.write([Record(), wanted])
        member = queue.member()
        self.assertEqual({2: 1}, member.take())
        member.finish(ACCEPT, [2])
        queue.reaches(3, 0)
        self.assertEqual([0], offsets_in(target))
        self.assertRegex(about(target.read()[0])["message"], "expire")

    def test_a_record_of_the_target_itself_gets_no_further_letter(self):
        queue = Queue(self, self.topic("dlq.loop")).create(ENABLE)
        queue.set_configs(GROUP, {START: "earliest", LETTERS: queue.name})
        queue.join()
        queue.write(2)
        reject(queue, 2)
        queue.reaches(2, 0)
        self.assertEqual([0, 1], list(queue.read()))

    def test_a_name_without_the_prefix_is_refused(self):
        queue = self.queue()
        for name in (queue.name, "__consumer_offsets", "dlq.not a name"):
            self.assertEqual("INVALID_CONFIG", queue.refusal(GROUP, {LETTERS: name}), name)


@only_kronika
class AutomaticTargets(QueueTest):
    BROKERS = 1
    DEFAULTS = QueueTest.DEFAULTS | {"errors.deadletterqueue.auto.create.topics.enable": "true",
                                     "errors.deadletterqueue.topic.name.prefix": "failed-"}

    def test_a_target_with_the_brokers_prefix_is_made(self):
        target = Topic(self.cluster, "failed-jobs")
        queue = self.queue({LETTERS: target.name})
        queue.write(1)
        reject(queue, 1)
        queue.reaches(1, 0)
        self.assertEqual([0], offsets_in(target))


def reject(queue, count):
    member = queue.member()
    member.finish(REJECT, member.take(count))


def offsets_in(target):
    return [int(about(letter)["offset"]) for letter in target.read().values()]


@clients.needs_kafka_python()
class Rights(SecuredTest):
    USERS, RIGHTS = ("alice", "bob"), "enforce"

    def test_who_names_a_target_needs_the_right_to_write_it(self):
        def errors():
            resource = {"resource_type": GROUP, "resource_name": "jobs", "configs": [{"name": LETTERS, "value": "dlq.jobs"}]}
            return {APIS[api].ask(alice, resources=[resource])["responses"][0]["error_code"]
                    for api in ("IncrementalAlterConfigs", "AlterConfigs")}
        alice = self.enterContext(self.cluster.connect(user="alice"))
        self.cluster.allow("User:alice", "alter_configs", "group", "jobs")
        self.assertEqual({ERRORS["TOPIC_AUTHORIZATION_FAILED"]}, errors())
        self.assertEqual([], json.loads(self.cluster.command("group", "config", "--format", "json").stdout))
        self.cluster.allow("User:alice", "write", "topic", "dlq.jobs")
        self.assertEqual({0}, errors())

    def test_a_session_belongs_to_its_user_and_a_waiting_fetch_loses_its_right(self):
        for user in ("ANONYMOUS", *self.USERS):
            for resource in ("topic", "group"):
                self.cluster.allow(f"User:{user}", "all", resource, "shared")
        queue = Queue(self, "shared").create()
        queue.join()
        alice, bob = (queue.member(connection=self.enterContext(self.cluster.connect(user=user)), name="same") for user in self.USERS)
        alice.poll()
        queue.write(1)
        self.assertEqual({0: 1}, alice.take())
        self.assertEqual("SHARE_SESSION_NOT_FOUND", bob.acknowledge((0, 0, ACCEPT), share_session_epoch=alice.epoch))
        bob.poll()
        self.assertEqual("INVALID_RECORD_STATE", bob.acknowledge((0, 0, ACCEPT)))
        waiting = alice.begin_fetch((0, 0, ACCEPT), max_wait_ms=SECONDS * 500)
        queue.reaches(1, 0)
        self.cluster.allow("User:alice", "read", "topic", "shared", deny=True)
        queue.write(1)
        self.assertEqual(("TOPIC_AUTHORIZATION_FAILED", OK, {}), waiting()[:3])
        self.assertEqual({1: 1}, bob.take())

    def test_a_fetch_that_loses_one_of_its_topics_holds_up_no_other_fetch(self):
        for user in ("ANONYMOUS", "alice"):
            for resource in ("topic", "group"):
                self.cluster.allow(f"User:{user}", "all", resource, "two", prefixed=True)
        queue, quiet = Queue(self, "two").create(), Queue(self, "two-quiet").create()
        queue.join()
        queue.ask_coordinator("ShareGroupHeartbeat", group_id=queue.name, member_id="other", subscribed_topic_names=[quiet.name])
        alice = queue.member(connection=self.enterContext(self.cluster.connect(user="alice")))
        alice.poll(100)
        queue.write(1)
        alice.take()
        topics = [{"topic_id": queue.id, "partitions": [{"acknowledgement_batches": [{"acknowledge_types": [ACCEPT]}]}]},
                  {"topic_id": quiet.id, "partitions": [{}]}]
        alice.begin_fetch(topics=topics, max_wait_ms=10 * SECONDS * 1000)
        queue.reaches(1, 0)
        waiting = queue.member().begin_fetch(max_wait_ms=10 * SECONDS * 1000)
        self.cluster.allow("User:alice", "read", "topic", "two", deny=True)
        queue.write(1)
        self.assertEqual({1: 1}, waiting().counts)


if __name__ == "__main__":
    results.main()
