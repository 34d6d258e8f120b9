"""What an operator does in the soak test. Each operation is a context manager: it prepares on a healthy cluster, yields the function
to call during a fault, and checks the result when the cluster is healthy again.
"""

import contextlib
import itertools

from soak_cluster import LOCAL, TIERED

INHERITING = "inheriting"  # a topic that has the cluster's default retention


class Operations:
    def __init__(self, cluster, store, random, effects):
        self._cluster, self._store, self._random, self._effects = cluster, store, random, effects
        self._deleted_topics = []
        self._inherited_start = 0
        cluster.succeed("topic", "create", INHERITING)
        self._fill_inheriting()

    def all(self):
        return [self.move_partitions, self.change_configs, self.delete_topic]

    @contextlib.contextmanager
    def move_partitions(self):
        """The faulty broker may be the source, or the target as long as it is listed."""
        cluster, orders, targets = self._cluster, {}, {}
        for topic in (TIERED, LOCAL, "verify-output", "verify-compacted", "verify-queue-input", "dlq.verify-queue"):
            orders[topic] = self._random.sample(range(1, cluster.brokers + 1), cluster.brokers)
        before = {topic: self._replicas(topic) for topic in orders}

        def accepted_target(topic):
            for target in itertools.combinations(orders[topic], 3):
                if cluster.attempt("partition", "move", f"{topic}:0", "--to", ",".join(map(str, target))).returncode == 0:
                    return target
            return None

        def move():
            for topic in orders:
                targets[topic] = cluster.until(lambda topic=topic: accepted_target(topic), f"a move of {topic}-0 is accepted")
        yield move
        cluster.succeed("partition", "moves", "--wait")
        for topic, target in targets.items():
            # A repair may have overruled the target.
            self._effects["partitions moved"] += before[topic] != set(target) == self._replicas(topic)
            cluster.succeed("cluster", "balance", "--release", topic, admin=True)

    @contextlib.contextmanager
    def change_configs(self):
        """A short default retention empties the topic that inherits it. The verified topics have their own, and must lose nothing."""
        cluster, choose = self._cluster, self._random.choice
        self.assert_inheriting_is_whole()
        configs = (f"local.retention.ms={choose((1000, 5000, 20_000))}", f"segment.ms={choose((5000, 15_000))}",
                   f"compression.type={choose(('producer', 'lz4', 'zstd'))}", f"min.insync.replicas={choose((1, 2))}")

        def change():
            cluster.succeed("topic", "alter", TIERED, *(f"--config={config}" for config in configs))
            cluster.succeed("config", "set", "log.retention.ms=20000")
        yield change

        def emptied():
            (partition,) = cluster.partitions(INHERITING)
            return partition["log_start_offset"] == partition["end_offset"] and partition["log_start_offset"]
        self._inherited_start = cluster.until(emptied, "the new default retention takes effect")
        cluster.succeed("config", "set", "log.retention.ms=-1")
        self._fill_inheriting()

    @contextlib.contextmanager
    def delete_topic(self):
        """A tiered topic is deleted during the fault, brought back and verified afterwards, and then deleted for good."""
        cluster, topic = self._cluster, f"deleted{len(self._deleted_topics)}"
        history = cluster.folder / f"{topic}.history"
        self._change_topic("create", topic, "--config=retention.ms=-1", exists=True)
        cluster.succeed("verify", "write", "--topic", topic, "--seconds", 2, "--producers", 1, "--history", history)
        topic_id = cluster.ask("topic", "describe", topic)["id"]
        cluster.until(lambda: self._has_objects([topic_id]), f"{topic} is uploaded")
        yield lambda: self._change_topic("delete", topic, exists=False)
        self._change_topic("undelete", topic, exists=True)
        cluster.succeed("cluster", "balance", "--mode", "off", admin=True)  # the check reads each replica that it saw at its start
        cluster.succeed("partition", "moves", "--wait")
        cluster.verify(history)
        cluster.succeed("cluster", "balance", "--mode", "full", admin=True)
        self._change_topic("delete", topic, "--now", exists=False)
        self._deleted_topics.append(topic_id)

    def assert_inheriting_is_whole(self):
        (start,) = self._cluster.until(lambda: {self._cluster.partitions(INHERITING)[0]["log_start_offset"]} - {None}, "its start is known")
        assert start == self._inherited_start, f"{INHERITING} starts at {start}, not {self._inherited_start}: an old retention was applied"

    def await_deleted_objects(self):
        self._cluster.until(lambda: not self._has_objects(self._deleted_topics), "the objects of the deleted topics are gone")

    def _fill_inheriting(self):
        self._cluster.succeed("topic", "produce", INHERITING, stdin="record\n" * 100)

    def _replicas(self, topic):
        return set(self._cluster.partitions(topic)[0]["replicas"])

    def _has_objects(self, topic_ids):
        return any(topic_id in key for key in self._store.list() for topic_id in topic_ids)

    def _change_topic(self, verb, topic, *options, exists):
        """A command that failed may have taken effect, so the list of topics decides."""
        def changed():
            self._cluster.attempt("topic", verb, topic, *options)
            return (topic in self._cluster.succeed("topic", "list").split()) == exists
        self._cluster.until(changed, f"`topic {verb} {topic}` takes effect")
