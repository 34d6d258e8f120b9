"""The librdkafka application of busy.py, which describes its roles and its reports."""

import itertools
import json
import os
import sys
import threading
import time
from pathlib import Path

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

PARTITIONS, BATCH_RECORDS, IDEMPOTENT_INTERVAL_S = 3, 50, 0.02


class Role:
    def __init__(self, bootstrap, prefix, stop_file, name):
        self.bootstrap, self.prefix, self.stop_file, self.name = bootstrap, prefix, Path(stop_file), name
        settings = {"enable.idempotence": True} if name == "idempotent" else {"transactional.id": f"{prefix}-{name}"}
        self.producer = Producer({"bootstrap.servers": bootstrap, "client.id": f"librdkafka-{name}", **settings})

    def report(self, **event):
        os.write(1, f"{json.dumps({'role': self.name, 'time': time.time(), **event})}\n".encode())  # One write keeps lines apart.

    def numbers(self):
        return itertools.takewhile(lambda _: not self.stop_file.exists(), itertools.count())

    def run(self):
        try:
            if self.name != "idempotent":
                self.producer.init_transactions()
            {"idempotent": self.write_numbers, "transactional": self.transfer}.get(self.name, self.transform)()
            self.report(done=True)
        except (KafkaException, SystemError) as error:  # A fatal error during a callback arrives as the latter.
            self.report(fatal=repr(error.__cause__ or error))

    def commit(self, records, offsets=None):
        """False after an abortable error. `offsets` are the arguments of send_offsets_to_transaction."""
        self.producer.begin_transaction()
        try:
            for topic, partition, value in records:
                self.produce(topic, partition, value)
            if offsets:
                self.producer.send_offsets_to_transaction(*offsets)
            self.producer.commit_transaction()
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            self.report(aborted=str(error))
            self.producer.abort_transaction()
            return False
        return True

    def produce(self, topic, partition, value):
        try:
            self.producer.produce(topic, value, partition=partition)
        except KafkaException as error:
            if error.args[0].code() != error.args[0]._STATE:  # The transaction has already failed, and its commit says how.
                raise

    def write_numbers(self):
        def delivered(error, message):
            self.report(**({"fatal": str(error)} if error else {"confirmed": message.value().decode()}))
        for number in self.numbers():
            self.producer.produce(f"{self.prefix}-numbers", str(number), partition=number % PARTITIONS, on_delivery=delivered)
            self.producer.poll(0)
            time.sleep(IDEMPOTENT_INTERVAL_S)
        self.producer.flush()

    def transfer(self):
        for number in self.numbers():
            if self.commit((f"{self.prefix}-{word}", partition, str(number)) for word in ("debits", "credits")
                           for partition in range(PARTITIONS)):
                self.report(confirmed=str(number))

    def transform(self):
        batch, topic = [], f"{self.prefix}-numbers"

        def forget(_, revoked):
            batch[:] = [message for message in batch if message.partition() not in {each.partition for each in revoked}]
        consumer = Consumer({"bootstrap.servers": self.bootstrap, "group.id": f"{self.prefix}-{self.name}", "group.protocol": self.name,
                             "enable.auto.commit": False, "auto.offset.reset": "earliest"})
        consumer.subscribe([topic], on_revoke=forget)
        while True:
            batch.clear()
            while len(batch) < BATCH_RECORDS and (message := consumer.poll(0 if batch else 1)) is not None:
                if message.error():
                    raise KafkaException(message.error())
                batch.append(message)
            if not batch:
                continue
            ends = {message.partition(): message.offset() + 1 for message in batch}
            offsets = [TopicPartition(topic, *end) for end in ends.items()], consumer.consumer_group_metadata()
            if self.commit([(f"{self.prefix}-{self.name}", each.partition(), b"seen-" + each.value()) for each in batch], offsets):
                self.report(confirmed=len(batch))
                continue
            for start in {message.partition(): message.offset() for message in reversed(batch)}.items():
                consumer.seek(TopicPartition(topic, *start))


if __name__ == "__main__":
    for role in sys.argv[4:]:
        threading.Thread(target=Role(*sys.argv[1:4], role).run).start()
