"""The cases of test_every_key.py for transactions, consumer, streams and share groups. kcat reads only committed records."""

import time

import wire
from process import wait_for
from schemas import APIS, ERRORS
from members import LEAVE, counting, joining

GROUP_KEY, TRANSACTION_KEY = 0, 1
TRANSACTIONAL = 0x10
NOT_YET = {ERRORS[name] for name in ("COORDINATOR_NOT_AVAILABLE", "COORDINATOR_LOAD_IN_PROGRESS", "NOT_COORDINATOR")}


def first_answer(test, kind, key, api, **request):
    """(a connection to the key's coordinator, its answer), once a new internal topic has its leader."""
    asked = test.connect()

    def answered():
        found = APIS["FindCoordinator"].ask(asked, 3, key=key, key_type=kind)
        if found["error_code"] in NOT_YET:
            return None
        test.assertEqual(0, found["error_code"])
        coordinator = test.connect(found["node_id"] - 1)
        answer = APIS[api].ask(coordinator, **request)
        return answer["error_code"] not in NOT_YET and (coordinator, answer)
    return wait_for(answered, 30, f"the coordinator of {key} answers")


class Transaction:
    """In the first version of the protocol, where each step is a request. Its id, its topic and its group have one name."""

    def __init__(self, test):
        self.test, self.name = test, test.create("transaction")
        self.leader = test.leader_of(self.name)
        self.coordinator, told = first_answer(test, TRANSACTION_KEY, self.name, "InitProducerId",
                                              transactional_id=self.name, transaction_timeout_ms=600_000)
        self.producer = {"producer_id": told["producer_id"], "producer_epoch": told["producer_epoch"]}
        wait_for(lambda: self.coordinator.leader(self.name)[0] == 0, 10, "the coordinator knows the topic")

    def ask(self, api, connection=None, **request):
        return APIS[api].ask(connection or self.coordinator, 3, transactional_id=self.name, **self.producer, **request)

    def produce(self):
        batch = wire.batch([b"inside"], int(time.time() * 1000), (*self.producer.values(), 0), attributes=TRANSACTIONAL)
        told = APIS["Produce"].ask(self.leader, 9, transactional_id=self.name, acks=-1, timeout_ms=10_000,
                                   topic_data=[{"name": self.name, "partition_data": [{"records": batch}]}])
        return told["responses"][0]["partition_responses"][0]["error_code"]

    def begin(self):
        self.ask("AddPartitionsToTxn", topics=[{"name": self.name, "partitions": [0]}])
        self.test.assertEqual(0, self.produce())
        return self

    def described(self):
        told, = APIS["DescribeTransactions"].ask(self.coordinator, transactional_ids=[self.name])["transaction_states"]
        return told["transaction_state"], [each["topic"] for each in told["topics"]]

    def commit(self):
        self.ask("EndTxn", committed=True)
        self.test.assertIn("Commit", self.described()[0])
        wait_for(lambda: self.described()[0] == "CompleteCommit", 10, "the markers are written")


class Transactions:
    def test_add_partitions_to_txn(self):
        transaction = Transaction(self)
        self.assertEqual(ERRORS["INVALID_TXN_STATE"], transaction.produce())
        transaction.begin()

    def test_end_txn(self):
        transaction = Transaction(self).begin()
        self.assertEqual([], self.read(transaction.name))
        transaction.commit()
        self.assertEqual(["inside"], self.read(transaction.name))

    def test_write_txn_markers(self):
        transaction = Transaction(self).begin()
        transaction.leader.produce(transaction.name, wire.batch([b"behind"], int(time.time() * 1000)))
        self.assertEqual([], self.read(transaction.name))
        abort = transaction.producer | {"topics": [{"name": transaction.name, "partition_indexes": [0]}]}
        APIS["WriteTxnMarkers"].ask(transaction.leader, markers=[abort])
        self.assertEqual(["behind"], self.read(transaction.name))

    def transaction_with_group(self):
        transaction = Transaction(self)
        self.commit(transaction.name, transaction.name, 1)
        wait_for(lambda: transaction.coordinator.find_coordinator(transaction.name)[0] == 0, 10, "the coordinators know each other")
        transaction.ask("AddOffsetsToTxn", group_id=transaction.name)
        return transaction

    def test_add_offsets_to_txn(self):
        self.assertEqual(("Ongoing", ["__consumer_offsets"]), self.transaction_with_group().described())

    def test_txn_offset_commit(self):
        transaction = self.transaction_with_group()
        name = transaction.name
        of_group = self.connect(transaction.coordinator.find_coordinator(name)[1] - 1)
        transaction.ask("TxnOffsetCommit", of_group, group_id=name, topics=[{"name": name, "partitions": [{"committed_offset": 7}]}])
        self.assertEqual({0: 1}, self.committed(name))
        transaction.commit()
        self.assertEqual({0: 7}, self.committed(name))

    def test_describe_transactions(self):
        transaction = Transaction(self)
        self.assertEqual(("Empty", []), transaction.described())
        self.assertEqual(("Ongoing", [transaction.name]), transaction.begin().described())

    def test_list_transactions(self):
        transaction = Transaction(self)

        def listed():
            told = APIS["ListTransactions"].ask(transaction.coordinator, state_filters=["Ongoing"])
            return told["error_code"] == 0 and ([each["transactional_id"] for each in told["transaction_states"]],)
        self.assertNotIn(transaction.name, *wait_for(listed, 10, "the coordinator has loaded"))
        transaction.begin()
        self.assertIn(transaction.name, *wait_for(listed, 10, "the coordinator has loaded"))


class ConsumerGroups:
    def join_consumer_group(self, name):
        """Of the topic of that name; returns the connection to the coordinator."""
        return first_answer(self, GROUP_KEY, name, "ConsumerGroupHeartbeat", group_id=name, member_id="first",
                            rebalance_timeout_ms=60_000, subscribed_topic_names=[name], topic_partitions=[])[0]

    def test_consumer_group_heartbeat(self):
        """A group can be deleted once its member has left."""
        name = self.create("consumers")
        coordinator = self.join_consumer_group(name)

        def delete():
            return APIS["DeleteGroups"].ask(coordinator, groups_names=[name])["results"][0]["error_code"]
        self.assertEqual(ERRORS["NON_EMPTY_GROUP"], delete())
        APIS["ConsumerGroupHeartbeat"].ask(coordinator, group_id=name, member_id="first", member_epoch=-1)
        self.assertEqual(0, delete())

    def test_consumer_group_describe(self):
        name = self.create("described-consumers")
        told, = APIS["ConsumerGroupDescribe"].ask(self.join_consumer_group(name), group_ids=[name])["groups"]
        self.assertEqual([("first", [name])], [(each["member_id"], each["subscribed_topic_names"]) for each in told["members"]])


class StreamsGroups:
    def join_streams_group(self, name):
        """Of the topic of that name; returns the connection to the coordinator."""
        return first_answer(self, GROUP_KEY, name, "StreamsGroupHeartbeat", **joining(name, counting(name)))[0]

    def test_streams_group_heartbeat(self):
        """A group can be deleted once its member has left."""
        name = self.create("streams")
        coordinator = self.join_streams_group(name)

        def delete():
            return APIS["DeleteGroups"].ask(coordinator, groups_names=[name])["results"][0]["error_code"]
        self.assertEqual(ERRORS["NON_EMPTY_GROUP"], delete())
        APIS["StreamsGroupHeartbeat"].ask(coordinator, group_id=name, member_id="first", member_epoch=LEAVE)
        self.assertEqual(0, delete())

    def test_streams_group_describe(self):
        name = self.create("described-streams")
        told, = APIS["StreamsGroupDescribe"].ask(self.join_streams_group(name), group_ids=[name])["groups"]
        self.assertIsNotNone(told["topology"])
        self.assertEqual((["first"], [[name]]), ([each["member_id"] for each in told["members"]],
                                                 [each["source_topics"] for each in told["topology"]["subtopologies"]]))


class SharedTopic:
    """A topic with three records, and a share group of its name that begins at the second."""

    def __init__(self, test):
        self.name = test.create("shared")
        self.leader = test.leader_of(self.name)
        test.assertEqual((0, 0), self.leader.produce(self.name, wire.batch([b"a", b"b", b"c"], int(time.time() * 1000))))
        self.id = APIS["Metadata"].ask(self.leader, topics=[{"name": self.name}])["topics"][0]["topic_id"]
        for broker in range(test.BROKERS):
            wait_for(lambda b=broker: test.connect(b).leader(self.name)[0] == 0, 10, "every broker knows the topic")
        self.coordinator, _ = first_answer(test, GROUP_KEY, self.name, "AlterShareGroupOffsets", group_id=self.name,
                                           topics=[{"topic_name": self.name, "partitions": [{"start_offset": 1}]}])

    def progress(self):
        """The start offset and the lag."""
        asked = {"group_id": self.name, "topics": [{"topic_name": self.name, "partitions": [0]}]}
        told = APIS["DescribeShareGroupOffsets"].ask(self.coordinator, groups=[asked])["groups"][0]["topics"][0]["partitions"][0]
        return told["start_offset"], told["lag"]

    def heartbeat(self, epoch):
        APIS["ShareGroupHeartbeat"].ask(self.coordinator, group_id=self.name, member_id="first", member_epoch=epoch,
                                        subscribed_topic_names=[self.name])

    def in_session(self, api, epoch, partition, **request):
        return APIS[api].ask(self.leader, group_id=self.name, member_id="first", share_session_epoch=epoch,
                             topics=[{"topic_id": self.id, "partitions": [partition]}], **request)

    def acquire(self):
        told = self.in_session("ShareFetch", 0, {}, max_wait_ms=10_000, max_records=10, batch_size=10)
        return [(each["first_offset"], each["last_offset"]) for each in told["responses"][0]["partitions"][0]["acquired_records"]]


class ShareGroups:
    def test_share_group_heartbeat(self):
        """A group can be deleted once its member has left, and its partitions forget it."""
        shared = SharedTopic(self)

        def delete():
            return APIS["DeleteGroups"].ask(shared.coordinator, groups_names=[shared.name])["results"][0]["error_code"]
        shared.heartbeat(0)
        self.assertEqual(ERRORS["NON_EMPTY_GROUP"], delete())
        shared.heartbeat(-1)
        self.assertEqual((0, (-1, -1)), (delete(), shared.progress()))

    def test_share_group_describe(self):
        shared = SharedTopic(self)
        shared.heartbeat(0)
        told, = APIS["ShareGroupDescribe"].ask(shared.coordinator, group_ids=[shared.name])["groups"]
        self.assertEqual([("first", [shared.name])], [(each["member_id"], each["subscribed_topic_names"]) for each in told["members"]])

    def test_share_fetch(self):
        self.assertEqual([(1, 2)], SharedTopic(self).acquire())

    def test_share_acknowledge(self):
        shared = SharedTopic(self)
        shared.acquire()
        accepted = {"first_offset": 1, "last_offset": 1, "acknowledge_types": [1]}
        shared.in_session("ShareAcknowledge", 1, {"acknowledgement_batches": [accepted]})
        self.assertEqual((2, 1), shared.progress())

    def test_describe_share_group_offsets(self):
        shared = SharedTopic(self)
        shared.leader.produce(shared.name, wire.batch([b"d"], int(time.time() * 1000)))
        self.assertEqual((1, 3), shared.progress())

    def test_alter_share_group_offsets(self):
        """The lag is known at once (KAFKA-20034)."""
        self.assertEqual((1, 2), SharedTopic(self).progress())

    def test_delete_share_group_offsets(self):
        shared = SharedTopic(self)
        APIS["DeleteShareGroupOffsets"].ask(shared.coordinator, group_id=shared.name, topics=[{"topic_name": shared.name}])
        self.assertEqual((-1, -1), shared.progress())
