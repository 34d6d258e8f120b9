"""What people change in the active site between two switches. Each step looks at the site, and draws a change that applies to it."""

from contextlib import closing

import oracle
from application import EVENTS
from confluent_kafka import Consumer, Producer, TopicPartition
from process import wait_for

CUSTOMERS, ORDERS = "customers", "orders"  # The first is compacted. The second is deleted and recreated.
CUSTOMERS_CONFIGS = ("cleanup.policy=compact", "delete.retention.ms=6000", "segment.ms=500", "min.cleanable.dirty.ratio=0.01",
                 "max.compaction.lag.ms=500")
# A command names ten subjects of a kind, so there are fewer. No name is a word of its messages.
GROUPS = ("audit", "billing", "shipping")
PRINCIPALS = ("ann", "bob", "cem", "dora", "emil")
CLIENT_IDS = ("importer", "crawler", "dashboard")
SECONDS = 120


def create_topic(site, name, partitions, *configs):
    site.command("topic", "create", name, "-p", str(partitions), "--timeout-ms=60000", *(f"--config={each}" for each in configs),
                 seconds=SECONDS)


def write(site, topic, pairs):
    errors = []
    producer = Producer(oracle.client_configs(site) | {"on_delivery": lambda error, _: error and errors.append(error)})
    for key, value in pairs:
        producer.produce(topic, value, key)
    assert producer.flush(SECONDS) == 0 and not errors, f"cannot write to {topic} in {site.name}: {errors[:1]}"


def read_customers(site):
    return oracle.read_logs(site, {CUSTOMERS: 1}, "read_committed")[CUSTOMERS][0]


class Changes:
    """Each step returns what it did."""

    def __init__(self, chance):
        self._chance = chance

    def _values(self, keys):
        return [(key, f"{self._chance.getrandbits(32):x}") for key in keys]

    def set_up(self, site):
        create_topic(site, CUSTOMERS, 1, *CUSTOMERS_CONFIGS)
        write(site, CUSTOMERS, self._values(f"user{number}" for number in range(20)))
        self.write_orders(site)
        for user in PRINCIPALS[:3]:
            self._change_acl(site, "add", user)
        site.command("quota", "set", f"--client-id={CLIENT_IDS[0]}", "producer_byte_rate=1000000")

    def write_customers(self, site):
        write(site, CUSTOMERS, self._values(f"user{self._chance.randrange(40)}" for _ in range(5)))
        return f"deleted {self.delete_customers(site)}"

    def delete_customers(self, site):
        keys = self._chance.sample(sorted(read_customers(site).live_keys().keys() - {"clock"}), 2)
        write(site, CUSTOMERS, [*((key, None) for key in keys), *self._values(f"new{self._chance.getrandbits(16)}" for _ in keys)])
        return keys

    def outlast_tombstones(self, site):
        keys = self.delete_customers(site)

        def are_gone():
            write(site, CUSTOMERS, self._values(["clock"]))
            return not {key for key, _, _ in read_customers(site).records.values()} & set(keys)
        wait_for(are_gone, SECONDS, f"compaction removes {keys} and their tombstones", 1)
        return f"compaction has removed {keys}"

    def write_orders(self, site):
        is_new = ORDERS not in oracle.partition_counts(site)
        if is_new:
            create_topic(site, ORDERS, self._chance.randint(1, 2))
        write(site, ORDERS, self._values(map(str, range(self._chance.randint(5, 30)))))
        return "created the topic" if is_new else "appended"

    def delete_orders(self, site):
        if ORDERS not in oracle.partition_counts(site):
            self.write_orders(site)
        site.command("topic", "delete", ORDERS)
        wait_for(lambda: ORDERS not in oracle.partition_counts(site), SECONDS, "the topic is deleted")
        return "deleted"

    def alter_orders(self, site):
        if ORDERS not in oracle.partition_counts(site):
            return self.write_orders(site)
        if self._chance.random() < 0.3:
            site.command("topic", "add-partitions", ORDERS, "-p", str(oracle.partition_counts(site)[ORDERS] + 1))
            return f"added a partition, and {self.write_orders(site)}"
        config = self._chance.choice([f"retention.ms={self._chance.randint(1, 9) * 86_400_000}",
                                      f"max.message.bytes={self._chance.randint(1, 9) * 100_000}"])
        site.command("topic", "alter", ORDERS, "-c", config)
        return config

    def change_group(self, site):
        group, offset = self._chance.choice(GROUPS), self._chance.randint(0, 3)
        exists = group in site.command("group", "list").stdout.split()
        action = self._chance.choice(["delete", "delete", "recreate", "commit"]) if exists else "commit"
        if action != "commit":
            site.command("group", "delete", group)
        if action != "delete":
            self.commit(site, group, offset, self._chance.choice([EVENTS, EVENTS, ORDERS]))
        return f"{action} {group}"

    def commit(self, site, group, offset, topic=EVENTS):
        topic = topic if topic in oracle.partition_counts(site) else EVENTS
        with closing(Consumer(oracle.client_configs(site) | {"group.id": group})) as consumer:
            (stored,) = consumer.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)
        assert not stored.error, f"{group} cannot commit in {site.name}: {stored.error}"

    def change_acl(self, site):
        users = sorted({acl[0].removeprefix("User:") for acl in oracle.read_acls(site)} & set(PRINCIPALS))
        removes = len(users) == len(PRINCIPALS) or (len(users) > 1 and self._chance.random() < 0.6)
        user = self._chance.choice(users if removes else sorted(set(PRINCIPALS) - set(users)))
        return self._change_acl(site, "remove" if removes else "add", user)

    def remove_acl(self, site, user):
        self._change_acl(site, "remove", user)

    def _change_acl(self, site, verb, user):
        denies = PRINCIPALS.index(user) % 3 == 2
        site.command("acl", verb, f"--user={user}", "--topic=secrets", "--operation=read", "--force", *["--deny"] * denies)
        return f"{verb} {user}"

    def change_quota(self, site):
        client, rate = self._chance.choice(CLIENT_IDS), self._chance.randint(1, 99) * 100_000
        if (client, "producer_byte_rate") in oracle.read_quotas(site) and self._chance.random() < 0.5:
            site.command("quota", "delete", f"--client-id={client}")
            return f"delete {client}"
        site.command("quota", "set", f"--client-id={client}", f"producer_byte_rate={rate}")
        return f"set {client} to {rate}"
