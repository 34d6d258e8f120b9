"""Topics that come and go by the thousand: each is created, written to and deleted, while a topic that stays is written to and
checkpoints run. Afterwards every broker has the disk, the folders, the groups, the open files and the memory that it had before,
and the topic that stayed has every acknowledged record on each of them.

As many cycles as fit into 8 s, and at least 500; the long form makes 10,000.
"""

import json
import os
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import history
import results
from chaos import ChaosTest
from cluster import LONG_FORM, SANITIZED, SMALL_JOURNAL
from process import memory_bytes, wait_for

MIB = 1 << 20
SECONDS, CYCLES = (3600, 10_000) if LONG_FORM else (8, 1_000_000)  # whichever is over first; the time only after FEWEST
AT_ONCE = 50  # topics in a request
FEWEST = 500  # with less nothing is shown
# What may be more than before: the store writes its log on until it is compacted, and allocators keep what was in use.
DISK_GROWTH, MEMORY_GROWTH = 16 * MIB, 64 * MIB

# The acknowledged records of the topic that stays are told as [offset, number].
CYCLE = """
    import json, sys, time
    from confluent_kafka import Producer
    from confluent_kafka.admin import AdminClient, NewTopic
    bootstrap, stays, name, seconds, cycles, fewest, at_once = *sys.argv[1:4], *map(int, sys.argv[4:])
    admin = AdminClient({"bootstrap.servers": bootstrap})
    producer = Producer({"bootstrap.servers": bootstrap, "linger.ms": 0, "topic.metadata.refresh.fast.interval.ms": 10})
    end, done, sent, acks, failed = time.monotonic() + seconds, 0, 0, [], []

    def told(number=None):
        def answer(error, message):
            if error:
                failed.append(f"{message.topic()}: {error}")
            elif number is not None:
                acks.append([message.offset(), number])
        return answer

    while done < cycles and (done < fewest or time.monotonic() < end) and not failed:
        topics = [f"{name}-{done + i}" for i in range(at_once)]
        for answer in admin.create_topics([NewTopic(topic, 1, 3) for topic in topics]).values():
            answer.result()
        for topic in topics:
            producer.produce(topic, b"x" * 1000, partition=0, on_delivery=told())
        producer.flush()
        for _ in range(20):  # not waited for: checkpoints are to meet topics that are being deleted
            producer.produce(stays, f"{name}:{sent}:".encode() + b"x" * 100_000, partition=0, on_delivery=told(sent))
            sent += 1
        for answer in admin.delete_topics(topics).values():
            answer.result()
        done += at_once
    producer.flush()
    print(json.dumps({"cycles": done, "sent": sent, "acks": acks, "failed": failed}))
"""


@dataclass
class Held:
    """What a broker holds beside its journal and the topic that stays."""

    folders: list
    groups: int
    files: int
    disk: int
    memory: int

    def beyond(self, before):
        """What is more than before, by name."""
        room = {"disk": DISK_GROWTH, "memory": float("inf") if SANITIZED else MEMORY_GROWTH}
        grown = {name: (was, now) for name, was in vars(before).items() if name != "folders"
                 for now in [getattr(self, name)] if now > was + room.get(name, 0)}
        return grown | ({"folders": self.folders[:3]} if self.folders else {})


@clients.needs_kafka_python()
class TopicCycles(ChaosTest):
    # A client asks again for a topic that it wrote to, and would make it anew. What is cached of the topic that stays is no leak.
    SETTINGS: ClassVar = {**SMALL_JOURNAL, "tail_cache_bytes": "16MiB",
                          "broker_defaults": "{auto.create.topics.enable: false, delete.topic.grace.ms: 500}"}

    def cycle(self, stays, name, seconds, cycles):
        told = json.loads(clients.python(CYCLE, self.cluster.bootstrap, stays, name, seconds, cycles, FEWEST, AT_ONCE,
                                         seconds=seconds + 120))
        self.assertEqual([], told["failed"][:3])
        self.assertEqual(told["sent"], len(told["acks"]))
        return told

    def held(self, broker, stays):
        data, process = self.cluster.data(broker), Path(f"/proc/{self.cluster.pid(broker)}")
        disk = 0
        for folder, folders, files in os.walk(data):
            folders[:] = [name for name in folders if name not in ("journal", f"{stays}-0")]
            for name in files:
                try:
                    disk += (Path(folder) / name).stat().st_blocks * 512
                except FileNotFoundError:
                    pass  # it went meanwhile
        return Held(folders=sorted(set(os.listdir(data / "topics")) - {f"{stays}-0"}), disk=disk,
                    groups=int(self.cluster.metric(broker, "kronika_groups")), files=len(os.listdir(process / "fd")),
                    memory=memory_bytes(process.name))

    def assert_as_before(self, broker, stays, before):
        grown = {}

        def as_before():
            grown.clear()
            grown.update(self.held(broker, stays).beyond(before))
            return not grown
        try:
            wait_for(as_before, 20, "nothing is left", 0.2)
        except AssertionError:
            self.fail(f"broker {broker} keeps more than before: {grown}")

    def test_nothing_is_left_of_them(self):
        stays = self.create("stays", 1)
        acks = self.cycle(stays, "first", 60, 2 * AT_ONCE)["acks"]
        self.checkpoint(stays)
        before = [self.held(broker, stays) for broker in range(self.BROKERS)]
        told = self.cycle(stays, "cycle", SECONDS, CYCLES)
        self.checkpoint(stays)
        for broker in range(self.BROKERS):
            print(f"broker {broker} after {told['cycles']} topics: {self.held(broker, stays)}; before: {before[broker]}",
                  flush=True)
        for broker in range(self.BROKERS):
            with self.subTest(broker=broker):
                self.assert_as_before(broker, stays, before[broker])
        expected = {offset: f"first:{number}:" for offset, number in acks}
        expected |= {offset: f"cycle:{number}:" for offset, number in told["acks"]}
        self.assertEqual(len(acks) + len(told["acks"]), len(expected))
        for broker in range(self.BROKERS):
            stored = dict(history.read_partition(self.cluster.port(broker), stays, 0, max(expected) + 1))
            lost = [offset for offset, start in expected.items() if not stored.get(offset, b"").startswith(start.encode())]
            self.assertEqual([], lost[:3], f"broker {broker} lost {len(lost)} records")


if __name__ == "__main__":
    results.main()
