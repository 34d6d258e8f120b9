"""The schema registries of three brokers: concurrent writers, killed leaders, a lost quorum and a recovery."""

import http.client
import itertools
import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import ClassVar

from registry_fixture import RegistryTest, record

# isort: split
import clients
import results
from cluster import BINARY, LONG_FORM, long_form
from process import run, wait_for


class ThreeRegistries(RegistryTest):
    BROKERS = 3

    def leader(self):
        """Of _schemas, as an index of the cluster."""
        def described():
            done = self.cluster.command("topic", "describe", "_schemas", "--format", "json", check=False)
            return done.returncode == 0 and max(json.loads(done.stdout)["partitions"][0]["leader"] or 0, 0)
        return wait_for(described, 60, "_schemas has a leader") - 1

    def bring_back(self, *brokers):
        for broker in brokers:
            self.cluster.restart(broker)
        wait_for(lambda: all(map(self.cluster.ready, range(self.BROKERS))), 60, "all brokers are ready")


class Writers(ThreeRegistries):
    def test_first_writers_agree_and_others_see_each_write_at_once(self):
        registries = self.cluster.registries
        with ThreadPoolExecutor(3) as pool:
            self.assertEqual(1, len(set(pool.map(lambda each: each.register("same", record("a", name="Same")), registries))))
        for number in range(30):
            writer, reader, third = (registries[(number + step) % 3] for step in range(3))
            text = record({"name": f"f{number}", "type": "long", "default": 0})
            schema_id = writer.register("evolving", text)
            self.assertEqual(text, reader.get(f"/schemas/ids/{schema_id}")["schema"])
            self.assertEqual(schema_id, third.get("/subjects/evolving/versions/latest")["id"])

    def test_no_id_names_two_schemas_while_leaders_are_killed(self):
        acknowledged, stop = [], threading.Event()

        def write(writer):
            for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                subject = f"w{writer}_{number}"
                try:
                    status, response = self.cluster.registries[writer % 3].ask("POST", f"/subjects/{subject}/versions",
                                                                               {"schema": record(subject)})
                except (OSError, http.client.HTTPException):
                    stop.wait(0.05)  # its broker is down
                    continue
                self.assertIn(status, (200, 500, 503), response)
                if status == 200:
                    acknowledged.append((response["id"], subject, writer % 3))

        def await_writes_of_all():
            before = len(acknowledged)
            wait_for(lambda: all(sum(each[2] == broker for each in acknowledged[before:]) >= 5 for broker in range(3)), 120,
                     "each broker has registered five more schemas")

        with ThreadPoolExecutor(6) as pool:
            writers = [pool.submit(write, writer) for writer in range(6)]
            try:
                for _ in range(12 if LONG_FORM else 2):
                    await_writes_of_all()
                    leader = self.leader()
                    self.cluster.kill(leader)
                    before = len(acknowledged)
                    wait_for(lambda before=before: len(acknowledged) > before + 10, 60, "the others go on")
                    self.bring_back(leader)
                await_writes_of_all()
            finally:
                stop.set()
            for writer in writers:
                writer.result()
        self.assertEqual(len(acknowledged), len({schema_id for schema_id, _, _ in acknowledged}))
        for registry in self.cluster.registries:
            stored = {}
            while page := registry.get(f"/schemas?subjectPrefix=w&offset={len(stored)}"):
                stored |= {each["subject"]: each for each in page}
            self.assertEqual(len(stored), len({each["id"] for each in stored.values()}), "also unacknowledged writes have their own ids")
            for schema_id, subject, _ in acknowledged:
                self.assertEqual((schema_id, 1, record(subject)), tuple(stored[subject][name] for name in ("id", "version", "schema")))
        conflicts = sum(self.cluster.metric(broker, "kronika_schema_registry_write_conflicts_total") for broker in range(3))
        print(f"{len(acknowledged)} schemas, by broker {[sum(each[2] == broker for each in acknowledged) for broker in range(3)]}, "
              f"{conflicts:.0f} conflicts", flush=True)
        self.assertGreater(conflicts, 0, "the writers have met")
        self.assertEqual(0, self.cluster.metric(0, "kronika_schema_registry_unreadable_records"))


class LostQuorum(ThreeRegistries):
    def test_known_ids_are_served_and_nothing_is_denied_for_good(self):
        schema_id = self.registry.register("known", '"int"')
        alone = self.leader()
        registry, others = self.cluster.registries[alone], [broker for broker in range(3) if broker != alone]
        registry.get("/subjects")
        for broker in others:
            self.cluster.kill(broker)
        with ThreadPoolExecutor(3) as pool:
            refusals = [pool.submit(registry.refusal, *request) for request in (
                ("GET", "/schemas/ids/999"), ("GET", "/subjects/known/versions/latest"),
                ("POST", "/subjects/other/versions", {"schema": '"long"'}))]
            self.assertEqual('"int"', registry.get(f"/schemas/ids/{schema_id}")["schema"])
            self.assertEqual(schema_id, registry.call("POST", "/subjects/known", {"schema": '"int"'})["id"])
            self.assertFalse(any(each.done() for each in refusals), "known ids do not wait for the others")
            self.assertEqual([50002] * 3, [each.result() for each in refusals])
        self.bring_back(*others)
        self.assertEqual(40403, registry.refusal("GET", "/schemas/ids/999"))


@long_form
@clients.needs("kcat")
class OneBrokerDown(ThreeRegistries):
    SETTINGS: ClassVar = {"broker_defaults": "{default.replication.factor: 1}"}

    def test_the_topic_gets_three_replicas(self):
        self.cluster.kill(2)
        listed = [BINARY, "topic", "describe", "_schemas", "--format", "json", "-b", f"127.0.0.1:{self.cluster.port(0)}"]
        wait_for(lambda: len(clients.kcat_metadata(f"127.0.0.1:{self.cluster.port(0)}")["brokers"]) == 2, 60, "the broker is not listed")
        wait_for(lambda: self.registry.ask("POST", "/subjects/first/versions", {"schema": '"int"'})[0] == 200, 60, "a write")
        self.assertCountEqual([1, 2, 3], json.loads(run(listed).stdout)["partitions"][0]["replicas"])


@long_form
class OneBrokerCordoned(ThreeRegistries):
    def test_the_topic_waits_for_three_replicas(self):
        self.cluster.command("config", "set", "--broker", "3", "cordoned.log.dirs=*")
        status, response = self.registry.ask("POST", "/subjects/first/versions", {"schema": '"int"'})
        self.assertEqual(500, status, response)
        self.assertIn("cordoned", response["message"])
        self.cluster.command("config", "set", "--broker", "3", "--reset", "cordoned.log.dirs")
        self.registry.register("first", '"int"')
        described = self.cluster.command("topic", "describe", "_schemas", "--format", "json")
        self.assertCountEqual([1, 2, 3], json.loads(described.stdout)["partitions"][0]["replicas"])


@long_form
class LongLag(ThreeRegistries):
    SETTINGS: ClassVar = {"broker_defaults": "{log.cleaner.backoff.ms: 100}"}

    def test_a_registry_that_missed_a_tombstone_reads_the_topic_again(self):
        self.registry.register("gone", '"int"')
        self.cluster.command("topic", "alter", "_schemas", "-c", "segment.ms=100", "-c", "min.cleanable.dirty.ratio=0",
                             "-c", "delete.retention.ms=100")
        leader = self.leader()
        paused = (leader + 1) % 3
        writer, lagging = self.cluster.registries[leader], self.cluster.registries[paused]
        self.assertEqual(["gone"], lagging.get("/subjects"))
        self.cluster.pause(paused)
        began, levels = time.monotonic(), ["NONE", "FULL"]
        writer.call("DELETE", "/subjects/gone")
        writer.call("DELETE", "/subjects/gone?permanent=true")

        def compacted():
            levels.reverse()  # a write closes the segment
            writer.call("PUT", "/config", {"compatibility": levels[0]})
            told = run([BINARY, "topic", "consume", "_schemas", "-K", " ", "-b", f"127.0.0.1:{self.cluster.port(leader)}"]).stdout
            return "gone" not in told and time.monotonic() - began > 5  # a registry allows 4 s for a fetch
        wait_for(compacted, 90, "compaction has removed the tombstone", 0.5)
        self.cluster.resume(paused)
        self.assertEqual([], lagging.get("/subjects?deleted=true"))


@long_form
class Recovery(ThreeRegistries):
    def test_ids_that_a_recovery_loses_are_not_given_out_again(self):
        kept = self.registry.register("kept", '"int"')
        wait_for(lambda: self.all_have_applied("_schemas"), 30, "all replicas have the schema")
        self.cluster.kill(2)
        lost = wait_for(lambda: self.registry.ask("POST", "/subjects/lost/versions", {"schema": '"long"'})[1].get("id"), 60, "a write")
        for broker in (0, 1):
            self.cluster.kill(broker)
        self.cluster.restart(2)
        recover = [BINARY, "cluster", "recover", "--admin", f"127.0.0.1:{self.cluster.admin_port(2)}"]
        wait_for(lambda: run(recover, 120, check=False, stdin="give up 1,2\n").returncode == 0, 60, "the recovery")
        wait_for(lambda: self.cluster.ready(2), 60, "the survivor is ready")
        survivor = self.cluster.registries[2]
        self.assertEqual(40403, survivor.refusal("GET", f"/schemas/ids/{lost}"))
        self.assertEqual(kept + 1_000_001, survivor.register("new", '"float"'))


if __name__ == "__main__":
    results.main()
