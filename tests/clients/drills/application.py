"""The applications of a drill, each a process with a stock client: application.py NAME BOOTSTRAP FOLDER.

Each appends what it sends and what the cluster confirms to FOLDER/NAME.journal, one JSON object a line. A producer waits between two
writes while FOLDER/NAME.hold exists, and inside a transaction while FOLDER/NAME.linger does. After a fatal error it goes on as a new
producer. KRONIKA_TEST_DRILL_DEBUG is librdkafka's `debug`.
"""

import itertools
import json
import os
import sys
import time
from contextlib import suppress
from pathlib import Path

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

DEBITS, CREDITS, EVENTS, COPIES = "debits", "credits", "events", "enriched"
PARTITIONS = 2
# The seconds that a transactional producer spends inside each transaction, and between two.
PAYMENTS = {"payments-busy": (0.1, 0), "payments-slow": (0.8, 0.05), "payments-rare": (0.05, 1.0)}
READERS = {"readers-classic": {"session.timeout.ms": 10000, "heartbeat.interval.ms": 1000},
           "readers-consumer": {"group.protocol": "consumer"}}
SENSOR, COPIER = "sensor", "copier"
ABORT_EVERY = 7
CALL_SECONDS = 20


class Application:
    def __init__(self, name, bootstrap, folder):
        self.name = name
        self.configs = {"bootstrap.servers": bootstrap, "client.id": name, "reconnect.backoff.max.ms": 500}
        if contexts := os.environ.get("KRONIKA_TEST_DRILL_DEBUG"):
            self.configs["debug"] = contexts
        self._files = Path(folder) / name
        self._journal = os.open(self._files.with_suffix(".journal"), os.O_WRONLY | os.O_APPEND | os.O_CREAT)
        self._parent = os.getppid()
        self._began = time.time_ns() // 1_000_000 % 10**7

    def note(self, event, subject):
        os.write(self._journal, f"{json.dumps({'event': event, 'subject': subject, 'at': round(time.time(), 2)})}\n".encode())

    def obey(self, order, wait=lambda: time.sleep(0.05)):
        """Waits while the order's file exists, and exits when the drill is gone."""
        file = self._files.with_suffix(f".{order}")
        if file.exists():
            self.note(order, None)
            while file.exists() and os.getppid() == self._parent:
                wait()
        if os.getppid() != self._parent:
            os._exit(1)

    def rounds(self, *while_held):
        """Yields a number and a value that no other round has."""
        for number in itertools.count():
            self.obey("hold", *while_held)
            yield number, f"{self.name}:{self._began}:{number}"

    def consumer(self, **configs):
        return Consumer(self.configs | {"group.id": self.name, "enable.auto.commit": False, "auto.offset.reset": "earliest"} | configs)


def insist(call, *arguments):
    """Repeats a transactional call for as long as its error is retriable."""
    while True:
        try:
            return call(*arguments, CALL_SECONDS)
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


class Transactions:
    def __init__(self, app):
        self._app, self.producer = app, None

    def initialize(self):
        while self.producer is None:
            producer = Producer(self._app.configs | {"transactional.id": self._app.name, "transaction.timeout.ms": 120000})
            try:
                insist(producer.init_transactions)
                self.producer = producer
            except KafkaException as error:
                self._app.note("fatal", str(error))

    def run(self, value, write, commits=True):
        """Whether the commit was confirmed."""
        self.initialize()
        try:
            self.producer.begin_transaction()
            write(self.producer)
            self._app.note("committing" if commits else "aborting", value)
            insist(self.producer.commit_transaction if commits else self.producer.abort_transaction)
        except KafkaException as error:
            self._recover(value, error.args[0])
            return False
        if commits:
            self._app.note("confirmed", value)
        return commits

    def _recover(self, value, error):
        if not error.fatal():
            self._app.note("error", f"{value}: {error}")
            try:
                insist(self.producer.abort_transaction)
                return
            except KafkaException as last:
                error = last.args[0]
        self._app.note("fatal", f"{value}: {error}")
        self.producer = None


def pay(app):
    """Writes each value to two topics in one transaction."""
    transactions, (inside, between) = Transactions(app), PAYMENTS[app.name]
    for number, value in app.rounds():
        def write(producer, number=number, value=value):
            producer.produce(DEBITS, value, partition=number % PARTITIONS)
            producer.flush(CALL_SECONDS)
            time.sleep(inside)
            app.obey("linger")
            producer.produce(CREDITS, value, partition=number // 2 % PARTITIONS)
            producer.flush(CALL_SECONDS)
        transactions.run(value, write, commits=number % ABORT_EVERY != ABORT_EVERY - 1)
        time.sleep(between)


def sense(app):
    """An idempotent producer."""
    ids = set()

    def on_statistics(text):
        if (found := json.loads(text)["eos"]["producer_id"]) not in ids:
            ids.add(found)
            app.note("producer_id", found)

    def on_delivery(error, record):
        app.note("error" if error else "confirmed", f"{record.value().decode()}: {error}" if error else record.value().decode())

    def new_producer():
        return Producer(app.configs | {"enable.idempotence": True, "stats_cb": on_statistics, "statistics.interval.ms": 500})

    def poll():
        producer.poll(0.05)
    producer = new_producer()
    for number, value in app.rounds(poll):
        try:
            producer.produce(EVENTS, value, partition=number % PARTITIONS, on_delivery=on_delivery)
            time.sleep(0.1)
            producer.poll(0)
        except (KafkaException, SystemError) as error:
            app.note("fatal", f"{value}: {error}")
            producer = new_producer()


def copy(app):
    """Copies EVENTS to COPIES exactly once."""
    transactions, consumer = Transactions(app), None
    for _, value in app.rounds():
        if consumer is None:
            transactions.initialize()
            consumer = app.consumer()
            consumer.assign([TopicPartition(EVENTS, partition) for partition in range(PARTITIONS)])
        records = [record for record in consumer.consume(1000, 0.4) if not record.error()]

        def write(producer, records=records, consumer=consumer):
            for record in records:
                producer.produce(COPIES, record.value(), partition=record.partition())
            insist(producer.send_offsets_to_transaction, offsets_after(records), consumer.consumer_group_metadata())
        if records and not transactions.run(value, write):
            consumer.close()
            consumer = None


def offsets_after(records):
    last = {(record.topic(), record.partition()): record.offset() for record in records}
    return [TopicPartition(topic, partition, offset + 1) for (topic, partition), offset in last.items()]


def read(app):
    """A member of a group."""
    def subscribe():
        consumer = app.consumer(**READERS[app.name])
        consumer.subscribe([DEBITS, CREDITS, EVENTS])
        return consumer
    consumer = subscribe()
    for _ in app.rounds():
        polled = consumer.consume(1000, 0.5)
        if records := [record for record in polled if not record.error()]:
            app.note("read", [[record.topic(), record.value().decode()] for record in records])
            with suppress(KafkaException):  # The next commit covers these records too.
                stored = consumer.commit(offsets=offsets_after(records), asynchronous=False)
                app.note("offsets", [[each.topic, each.partition, each.offset] for each in stored if not each.error])
        for error in filter(None, (record.error() for record in polled)):
            app.note("fatal" if error.code() == KafkaError._FATAL else "error", str(error))
            if error.code() == KafkaError._FATAL:
                consumer = subscribe()


PROGRAMS = dict.fromkeys(PAYMENTS, pay) | dict.fromkeys(READERS, read) | {SENSOR: sense, COPIER: copy}
TOPICS = (dict.fromkeys(PAYMENTS, {DEBITS, CREDITS}) | dict.fromkeys(READERS, {DEBITS, CREDITS, EVENTS})
          | {SENSOR: {EVENTS}, COPIER: {EVENTS, COPIES}})

if __name__ == "__main__":
    PROGRAMS[sys.argv[1]](Application(*sys.argv[1:]))
