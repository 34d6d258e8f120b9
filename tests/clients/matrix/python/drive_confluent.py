"""Driver of confluent-kafka-python, which brings its own librdkafka; see ../README.md."""

import time

import confluent_kafka
from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from driver import NEW_PROTOCOL, TRANSACTIONS, ended, main, tell, values_of


def version():
    tell(version=f"{confluent_kafka.__version__}, librdkafka {confluent_kafka.libversion()[0]}")


def produce(bootstrap, topic, codec, count):
    delivered = []

    def on_delivery(error, message):
        if error:
            raise confluent_kafka.KafkaException(error)
        delivered.append(message.offset())

    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "compression.type": codec,
                         "linger.ms": 20, "on_delivery": on_delivery})
    for partition, value in values_of(codec, int(count)):
        producer.produce(topic, value, partition=partition)
    producer.flush(30)
    tell(delivered=len(delivered))


def transact(bootstrap, topic):
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic})
    producer.init_transactions()
    for value, commit in TRANSACTIONS:
        producer.begin_transaction()
        producer.produce(topic, value, partition=0)
        producer.flush()
        (producer.commit_transaction if commit else producer.abort_transaction)()


def consumer_of(bootstrap, group, instance, settings):
    classic = {"heartbeat.interval.ms": 300, "session.timeout.ms": 10_000, "partition.assignment.strategy": "range"}
    settings |= {"group.protocol": "consumer"} if NEW_PROTOCOL else classic
    settings |= {"group.instance.id": instance} if instance else {}
    return Consumer({"bootstrap.servers": bootstrap, "group.id": group, "auto.offset.reset": "earliest", **settings})


def copy(bootstrap, source, target, group):
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": group})
    producer.init_transactions()
    consumer = consumer_of(bootstrap, group, None if NEW_PROTOCOL else "only", {"enable.auto.commit": False})
    consumer.subscribe([source])
    while not ended.is_set():
        if messages := consumer.consume(100, 0.1):
            producer.begin_transaction()
            for message in messages:
                if message.error():
                    raise confluent_kafka.KafkaException(message.error())
                producer.produce(target, message.value(), partition=message.partition())
            ends = {message.partition(): message.offset() + 1 for message in messages}
            producer.send_offsets_to_transaction([TopicPartition(source, *end) for end in ends.items()], consumer.consumer_group_metadata())
            producer.commit_transaction()


def member(bootstrap, topic, group, instance=None):
    consumer, owned = consumer_of(bootstrap, group, instance, {"auto.commit.interval.ms": 200}), set()

    def note(change, partitions):
        change(each.partition for each in partitions)
        tell(owned=sorted(owned), time=time.time_ns() // 1_000_000)
    consumer.subscribe([topic], on_revoke=lambda _, where: note(owned.difference_update, where),
                       on_assign=lambda _, where: note(owned.update, where))
    while not ended.is_set():
        message = consumer.poll(0.1)
        if message is None:
            continue
        if message.error():
            raise confluent_kafka.KafkaException(message.error())
        tell(value=message.value().decode())
    consumer.close()


def admin(bootstrap, topic, group):
    client = AdminClient({"bootstrap.servers": bootstrap})
    topics = list(client.list_topics(timeout=20).topics)
    groups = [each.group_id for each in client.list_consumer_groups(request_timeout=20).result().valid]
    offsets = client.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)])[group].result().topic_partitions
    tell(topics=topics, groups=groups, committed={each.partition: each.offset for each in offsets if each.topic == topic})


if __name__ == "__main__":
    main({"version": version, "produce": produce, "member": member, "admin": admin, "transact": transact, "copy": copy})
