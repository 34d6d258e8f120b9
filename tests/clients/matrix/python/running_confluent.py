"""The act `run` of confluent-kafka-python; see ../README.md."""

import itertools
import json
import os
import sys
import threading
import time
from pathlib import Path

from confluent_kafka import Consumer, KafkaException, Producer


def report(role, **event):
    os.write(1, f"{json.dumps({'role': role, **event})}\n".encode())  # One write keeps the threads' lines apart.


def wait_while_held(role, hold, number):
    if hold.exists():
        report(role, held=number)
    while hold.exists():
        time.sleep(0.05)


def produce_round(producer, topic, role, hold, number):
    outcomes = []
    if role != "interrupted":
        wait_while_held(role, hold, number)
    if role != "idempotent":
        producer.begin_transaction()
    for partition in range(3):
        producer.produce(topic, f"{role} {number}", partition=partition, on_delivery=lambda error, _: outcomes.append(error))
    producer.flush()
    if errors := [error for error in outcomes if error]:
        raise KafkaException(errors[0])
    if role == "interrupted":
        wait_while_held(role, hold, number)
    if role != "idempotent":
        producer.commit_transaction()


def produce(bootstrap, topic, role, hold):
    numbers = itertools.count()
    settings = {"enable.idempotence": True} if role == "idempotent" else {"transactional.id": f"{topic}-{role}"}
    while True:
        producer = Producer({"bootstrap.servers": bootstrap, **settings})
        try:
            if role != "idempotent":
                producer.init_transactions()
            for number in numbers:
                time.sleep(0.2)
                produce_round(producer, topic, role, hold, number)
                report(role, acknowledged=number)
        except (KafkaException, SystemError) as error:  # A fatal error during a callback arrives as the latter.
            report(role, error=repr(error.__cause__ or error))


def consume(bootstrap, topic, protocol):
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": f"{topic}-{protocol}", "group.protocol": protocol,
                         "auto.offset.reset": "earliest", "auto.commit.interval.ms": 500})
    consumer.subscribe([topic])
    while not (message := consumer.poll()).error():
        report(protocol, read=[message.partition(), message.offset()])
    report(protocol, error=str(message.error()))


def main(bootstrap, topic, holds):
    for role in ("idempotent", "transactional", "interrupted"):
        threading.Thread(target=produce, args=(bootstrap, topic, role, Path(holds, role))).start()
    for protocol in ("classic", "consumer"):
        threading.Thread(target=consume, args=(bootstrap, topic, protocol)).start()


if __name__ == "__main__":
    main(*sys.argv[1:])
