"""Groups for tests: members that run beside the test, each in a way that real applications use."""

import threading
import time

import clients
import wire
from process import wait_for
from schemas import APIS, ERRORS

LEAVE, ACCEPT, MISSING_INTERNAL_TOPICS = -1, 1, 3
NOT_YET = {ERRORS[name] for name in ("COORDINATOR_NOT_AVAILABLE", "COORDINATOR_LOAD_IN_PROGRESS", "NOT_COORDINATOR")}


def fill(bootstrap, topic, partitions, values):
    """Writes `values` (texts) round the partitions of a topic with kafka-python; waits for the acknowledgements."""
    producer = clients.producer(bootstrap, retries=20, max_in_flight_requests_per_connection=1)
    sent = [producer.send(topic, value.encode(), partition=number % partitions) for number, value in enumerate(values)]
    for each in sent:
        each.get(30)
    producer.close()


def create(bootstrap, topic, partitions, replicas=3):
    import kafka.admin
    admin = kafka.KafkaAdminClient(bootstrap_servers=bootstrap)
    admin.create_topics([kafka.admin.NewTopic(topic, partitions, replicas)])
    admin.close()


def resume_abandoned_join(consumer):
    """kafka-python 3.0.13 rejoins when its topic is missing. If a poll times out meanwhile and the topic is back by the next one, it
    never applies the assignment that it was sent, and reads nothing more."""
    coordinator = consumer._coordinator
    if coordinator.rejoining and not coordinator.need_rejoin():
        coordinator.request_rejoin()


class Member:
    """A kafka-python consumer on a thread of its own, which only polls; it commits what it was given every half second."""

    def __init__(self, bootstrap, topic, group, **settings):
        self.settings = dict(bootstrap_servers=bootstrap, group_id=group, auto_offset_reset="earliest", max_poll_records=50,
                             auto_commit_interval_ms=500, heartbeat_interval_ms=300, session_timeout_ms=10_000,
                             metadata_max_age_ms=2_000, reconnect_backoff_max_ms=clients.RECONNECT_BACKOFF_MAX_MS, **settings)
        self.topic = topic
        self.values = []  # what it was given, in its order
        self.owned = set()  # partitions
        self.rebalances = 0
        self.error = None
        self._end = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        import kafka
        member = self

        class Listener(kafka.ConsumerRebalanceListener):
            def on_partitions_revoked(self, revoked):
                member.owned = set()

            def on_partitions_assigned(self, assigned):
                member.rebalances += 1
                member.owned = {each.partition for each in assigned}

        try:
            consumer = kafka.KafkaConsumer(**self.settings)
            consumer.subscribe([self.topic], listener=Listener())
            while not self._end.is_set():
                for where, records in consumer.poll(timeout_ms=100).items():
                    self.take(where, records)
                resume_abandoned_join(consumer)
            consumer.close()
            self.owned = set()
        except Exception as error:  # pylint: disable=broad-except  # told by stop(), in the test's own thread
            self.error = error

    def take(self, _where, records):
        """What a poll gave of one partition."""
        self.values += [record.value.decode() for record in records]

    def end(self):
        self._end.set()

    def stop(self):
        """Leaves the group; what it was given is committed."""
        self.end()
        self._thread.join(60)
        if self._thread.is_alive():
            raise AssertionError("a member did not end within 60 s")
        if self.error:
            raise self.error


def stop_all(members):
    """All leave at once: each that left alone would set all others to rebalance."""
    for member in members:
        member.end()
    for member in members:
        member.stop()


def shared_out(members, partitions):
    """Whether the members own every partition between them, nobody another's, and loads are level."""
    owned = [member.owned for member in members]
    sizes = sorted(len(each) for each in owned)
    return sum(sizes) == partitions and set().union(*owned) == set(range(partitions)) and sizes[-1] - sizes[0] <= 1


def wait_shared_out(members, partitions, seconds=30):
    def looked():
        for member in members:
            if member.error:
                raise member.error
        return shared_out(members, partitions)
    try:
        wait_for(looked, seconds, "the members share the partitions out")
    except AssertionError as error:
        raise AssertionError(f"{error}: {[sorted(member.owned) for member in members]}") from None


def committed(bootstrap, group):
    """{(topic, partition): offset} as the coordinator says, once there is one that is ready."""
    import kafka
    from kafka.errors import (CoordinatorLoadInProgressError, CoordinatorNotAvailableError, KafkaConnectionError, NodeNotReadyError,
                              NotCoordinatorError)

    def asked():
        # An admin client never forgets the coordinator that it has found, so each attempt takes a new one.
        with kafka.KafkaAdminClient(bootstrap_servers=bootstrap) as admin:
            try:
                return admin.list_group_offsets(group)
            except (CoordinatorLoadInProgressError, CoordinatorNotAvailableError, KafkaConnectionError, NodeNotReadyError,
                    NotCoordinatorError):
                return None
    found = wait_for(asked, 20, f"a coordinator of {group} answers", 0.2)[group]
    return {(where.topic, where.partition): each.offset for where, each in found.items() if each.offset >= 0}


def described(admin, group):
    """The description of a group. kafka-python's admin client returns an error as a part of it."""
    description = admin.describe_groups([group])[group]
    assert description["error"] is None, description
    return description


def listed(admin):
    """[(group, protocol type)] of all brokers."""
    return [(each["group_id"], each["protocol_type"]) for each in admin.list_groups()]


class CommitWatch:
    """Reads a group's committed offsets again and again, and remembers each that went back."""

    def __init__(self, bootstrap, group):
        self.bootstrap, self.group = bootstrap, group
        self.back, self.rounds, self._highest, self._error = [], 0, {}, None
        self._end = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        try:
            self._watch()
        except Exception as error:
            self._error = error

    def _watch(self):
        while not self._end.is_set():
            for where, offset in committed(self.bootstrap, self.group).items():
                if offset < self._highest.get(where, -1):
                    self.back.append((where, self._highest[where], offset))
                self._highest[where] = max(offset, self._highest.get(where, -1))
            self.rounds += 1
            time.sleep(0.1)

    def stop(self):
        self._end.set()
        self._thread.join(30)
        if self._error:
            raise self._error
        return self.back


class ShareWorker:
    """A member of a share group that does only what a test says. It has joined as the client `name`, and has its partitions."""

    def __init__(self, cluster, group, topic, partitions, name="worker"):
        self.cluster, self.group, self.topic, self.name = cluster, group, topic, name
        self.epoch, self.assigned = 0, []
        wait_for(lambda: self.heartbeat() and sum(len(each["partitions"]) for each in self.assigned) == partitions, 60,
                 f"{name} has its partitions")

    def connect(self, node=1):
        return wire.Connection(self.cluster.port(node - 1), client=self.name)

    def heartbeat(self):
        """Whether a coordinator took it."""
        with self.connect() as connection:
            error, node = connection.find_coordinator(self.group)
        if error in NOT_YET:
            return False
        with self.connect(node) as connection:
            told = APIS["ShareGroupHeartbeat"].ask(connection, group_id=self.group, member_id=self.name, member_epoch=self.epoch,
                                                   rack_id=None, subscribed_topic_names=[self.topic])
        if told["error_code"] in NOT_YET:
            return False
        assert told["error_code"] == 0, told
        self.epoch = told["member_epoch"]
        if told["assignment"]:
            self.assigned = told["assignment"]["topic_partitions"]
        return True

    def leave(self):
        self.epoch = LEAVE
        wait_for(self.heartbeat, 30, f"{self.name} has left")

    def accept(self, partition, *offsets):
        """Fetches the partition's records, accepts those at `offsets`, and releases the others."""
        def ask(api, epoch, more, **request):
            topics = [{"topic_id": self.assigned[0]["topic_id"], "partitions": [{"partition_index": partition, **more}]}]
            told = APIS[api].ask(leader, 1, group_id=self.group, member_id=self.name, share_session_epoch=epoch, topics=topics, **request)
            assert told["error_code"] == 0, told
            return [each for topic in told["responses"] for each in topic["partitions"]]

        def fetched():
            told = ask("ShareFetch", 0, {}, max_wait_ms=500, min_bytes=1, max_bytes=1 << 20, max_records=500, batch_size=500)
            return any(each["acquired_records"] for each in told)

        with self.connect() as connection:
            node = connection.leader(self.topic, partition)[1]
        with self.connect(node) as leader:
            wait_for(fetched, 30, "records are delivered")
            batches = [{"first_offset": each, "last_offset": each, "acknowledge_types": [ACCEPT]} for each in offsets]
            told = ask("ShareAcknowledge", LEAVE, {"acknowledgement_batches": batches})
            assert [each["error_code"] for each in told] == [0], told


def counting(source, changelog=None, **topic):
    """A streams group's topology that reads `source`, with a store if there is a `changelog`; `topic` has more fields of that."""
    changelogs = [{"name": changelog, **topic}] if changelog else []
    return {"subtopologies": [{"subtopology_id": "0", "source_topics": [source], "state_changelog_topics": changelogs}]}


def joining(group, topology, member="first"):
    """The fields of a first heartbeat."""
    return {"group_id": group, "member_id": member, "process_id": member, "rebalance_timeout_ms": 300_000, "topology": topology,
            "active_tasks": [], "standby_tasks": [], "warmup_tasks": []}


def tasks_in(lists):
    return {(each["subtopology_id"], number) for each in lists for number in each["partitions"]}


class StreamsMember:
    """Speaks StreamsGroupHeartbeat by hand. It takes and releases tasks at once, and reports them only when they have changed."""

    def __init__(self, connection, group, topology, member="first", version=1, **more):
        self.connection, self.names, self._version = connection, {"group_id": group, "member_id": member}, version
        self.next, self.active, self.told = joining(group, topology, member) | more, set(), None
        self._owned = {"active_tasks": [], "standby_tasks": [], "warmup_tasks": []}

    def beat(self):
        """Returns the answer. After an error the same heartbeat is sent again."""
        self.told = told = APIS["StreamsGroupHeartbeat"].ask(self.connection, self._version, **self.next)
        if told["error_code"]:
            return told
        self.next = self.names | {"member_epoch": told["member_epoch"], "endpoint_information_epoch": told["endpoint_information_epoch"]}
        given = {role: told[role] for role in self._owned}
        if told["active_tasks"] is not None and given != self._owned:
            self._owned, self.active = given, tasks_in(told["active_tasks"])
            self.next |= given
        return told

    def has_news(self):
        return "active_tasks" in self.next

    def status(self, code):
        """Sends a heartbeat, and returns the text of that status, or an empty one."""
        return "".join(each["status_detail"] for each in self.beat()["status"] or [] if each["status_code"] == code)

    def leave(self):
        self.next, self.active = self.names | {"member_epoch": LEAVE}, set()
        return self.beat()
