"""Every advertised API with every right on every type of resource: the answer, and what changes, equal Apache Kafka's.

    KRONIKA_TEST_PEER=kafka REWRITE=1 test_rights_matrix.py    records rights/kafka.txt anew
    REWRITE=1 test_rights_matrix.py Tables                     writes the table of docs/reference/security.md

All callers are one user. Each comes from a loopback address of its own, for which its ACLs are made. The short form leaves out the
changes by callers with a DENY that does not matter to the request.
"""

import re
import sys
import unittest
from pathlib import Path

CLIENTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CLIENTS.parent / "support"), str(CLIENTS / "rights"), str(CLIENTS / "matrix")]
import page
import recording
import results
import wire
from cases import CASES
from certificates import THIS_MACHINE, Authority
from cluster import LONG_FORM, PEER_IS_KAFKA, ClusterTest, Kafka
from process import ROOT, wait_for
from schemas import APIS, Codec
from secured import ALLOW, DENY, LITERAL, OPERATIONS, PREFIXED, RESOURCES, Secured
from stage import OTHER, Stage

TYPES = ("topic", "group", "cluster", "transactional_id")
SINGLE = [f"{kind}:{operation}" for kind in TYPES for operation in OPERATIONS[2:]]
PAIRS = ["group:read+topic:read", "group:describe+topic:describe", "group:delete+topic:read", "topic:write+transactional_id:write",
         "topic:describe+topic:create", "topic:describe+cluster:create", "topic:create+topic:describe_configs",
         "group:read+topic:describe", "group:read+transactional_id:write", "group:read+topic:read+transactional_id:write",
         "topic:describe+transactional_id:describe"]
CALLERS = ["nothing", "everything", *SINGLE, *PAIRS, *(f"-{right}" for right in SINGLE)]
RUNS = {f"{case.api} v{version}{case.note and ', '}{case.note}": (case, version) for case in CASES for version in case.versions}
# These leave out what the caller may not see, which is not reported.
LISTS = {"ListGroups", "ListTransactions", "DescribeDelegationToken"}
BROKER_DEFAULTS = {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1, "auto.create.topics.enable": "true",
                   "transaction.state.log.num.partitions": 1}


def address_of(caller):
    return f"127.0.1.{1 + CALLERS.index(caller)}"


def acls_of(caller):
    def acl(right, permission=ALLOW):
        kind, operation = right.split(":")
        name, pattern = ("kafka-cluster", LITERAL) if kind == "cluster" else ("mine", PREFIXED)
        return {"resource_type": RESOURCES.index(kind), "resource_name": name, "resource_pattern_type": pattern,
                "principal": "User:CN=alice", "host": address_of(caller),
                "operation": OPERATIONS.index(operation), "permission_type": permission}
    everything = [acl(f"{kind}:all") for kind in TYPES]
    if caller.startswith("-"):
        return [*everything, acl(caller[1:], DENY)]
    return [] if caller == "nothing" else everything if caller == "everything" else [acl(right) for right in caller.split("+")]


class KafkaWithRights(Kafka):
    """One broker with a second listener for TLS. It reaches its own controller as ANONYMOUS."""

    def __init__(self, folder):
        super().__init__(2, {}, folder)  # for the ports of two
        self._environment["KAFKA_BROKERS"] = "1"
        self.authority = Authority(folder)
        listeners = f"PLAINTEXT://127.0.0.1:{self.port(0)},SSL://127.0.0.1:{self.port(1)},CONTROLLER://127.0.0.1:{self.port(100)}"
        self.PROPERTIES = [f"{key}={value}" for key, value in (BROKER_DEFAULTS | {
            "listeners": listeners, "advertised.listeners": listeners,
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
            "ssl.client.auth": "required", "ssl.truststore.type": "PEM", "ssl.truststore.location": self.authority.certificate,
            "ssl.keystore.type": "PEM", "ssl.keystore.location": self.authority.issue("CN=broker", THIS_MACHINE).both,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS;User:CN=root",
            "share.coordinator.state.topic.num.partitions": 1, "share.coordinator.state.topic.replication.factor": 1,
            "share.coordinator.state.topic.min.isr": 1, "share.coordinator.append.linger.ms": 0,
            "controller.quorum.append.linger.ms": 0}).items()]

    def port(self, broker, protocol=None):
        return super().port(broker) + (protocol == "SSL")

    def set_rights(self, _mode):
        """The authorizer always enforces."""


class Matrix(ClusterTest):
    BROKERS = 1
    maxDiff = None

    @classmethod
    def new_cluster(cls):
        defaults = ", ".join(f"{key}: {value}" for key, value in BROKER_DEFAULTS.items())
        return KafkaWithRights(cls.folder) if PEER_IS_KAFKA else Secured(1, {"broker_defaults": f"{{{defaults}}}"}, cls.folder)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        authority = cls.cluster.authority
        cls.tls = {user: authority.context(authority.issue(f"CN={user}")) for user in ("root", "alice")}
        cls.stage = Stage(cls.connect("root"))
        cls.cluster.set_rights("report")
        made = cls.stage.ask("CreateAcls", creations=[acl for caller in CALLERS for acl in acls_of(caller)])
        assert not any(each["error_code"] for each in made["results"]), made
        cls.stage.settle()
        cls.connections = {}

    @classmethod
    def connect(cls, user, source=None):
        return cls.enterClassContext(wire.Connection(cls.cluster.port(0, "SSL"), 60, tls=cls.tls[user], source=source))

    def answer(self, case, version, caller):
        if caller not in self.connections:
            self.connections[caller] = self.connect("alice", address_of(caller))
        if case.first:
            case.first(self.stage, self.connections[caller])
        connection, api, request = self.connections[caller], APIS[case.api], case.request(self.stage)
        if request.get("acks") != 0:
            return recording.summary(api.ask(connection, version, **request), self.stage, case.denials_only) or "empty"
        codec = Codec(api, version)
        connection.send(api.key, version, codec.write(api.request, request), codec.no_tags)
        try:
            connection.api_versions()
        except TimeoutError:
            raise
        except OSError:
            self.connections.pop(caller).socket.close()
            return "the connection is closed"
        return "the connection stays"

    def state(self, case):
        return {word: case.state(self.stage, name) for word, name in (("mine", self.stage.mine), (OTHER, OTHER)) if case.state}

    def answers(self, case, version, callers):
        out, before = {}, None
        for caller in callers:
            if before is None:
                self.stage.mine = f"mine-{self.stage.number()}" if case.prepare else "mine"
                if case.prepare:
                    case.prepare(self.stage, self.stage.mine)
                    self.stage.settle()
                before = self.state(case)
            out[caller] = self.answer(case, version, caller)
            if case.state:
                self.stage.settle(case.late)
                changed = [word for word, state in self.state(case).items() if state != before[word]]
                out[caller] += f"; changes {' and '.join(changed) or 'nothing'}"
                before = None if changed else before
        return out

    def test_report_answers_a_caller_without_rights_as_off_does(self):
        if PEER_IS_KAFKA:
            self.skipTest("Kafka has no such mode")
        # These would use up what "other" has.
        runs = {title: run for title, run in RUNS.items()
                if run[0].api not in ("DeleteRecords", "CreatePartitions", "DeleteGroups")}
        shared = {title: run for title, run in runs.items() if not run[0].api.endswith("Acls")}  # "off" refuses these
        told = {}
        for mode, chosen in (("off", shared), ("report", runs)):
            self.cluster.set_rights(mode)
            told[mode] = {title: self.answers(*run, ["nothing"]) for title, run in chosen.items()}
        self.assertEqual(told["off"], {title: told["report"][title] for title in shared})
        wanted = {case.api for case, _ in runs.values() if needs_of(case.api)} - LISTS
        wait_for(lambda: set(re.findall(r'event=would_deny .* api="(\w+)"', self.cluster.log(0))) == wanted, 30, "each API is reported")

    def test_expression_matches_only_topics_that_the_member_may_describe(self):
        self.cluster.set_rights("enforce")
        for connection, wanted in ((self.connect("alice", address_of("everything")), ["mine"]), (self.stage.root, ["mine", OTHER])):
            group = f"mine-{self.stage.number()}"
            request = Stage.subscribing(group, subscribed_topic_regex=f"mine|{OTHER}")

            def assigned(connection=connection, request=request, group=group):
                self.assertEqual(0, APIS["ConsumerGroupHeartbeat"].ask(connection, **request)["error_code"])
                return self.stage.assigned(group)
            self.assertEqual(wanted, wait_for(assigned, 30, "the member has its topics"))

    def test_answers_and_changes_are_kafkas(self):
        self.cluster.set_rights("enforce")
        if page.REWRITE:
            self.assertTrue(PEER_IS_KAFKA, "only what Apache Kafka answers is recorded: KRONIKA_TEST_PEER=kafka")
            recording.write({title: self.answers(*run, CALLERS) for title, run in RUNS.items()})
            return
        recorded, differences = recording.read(CALLERS), {}
        for title, (case, version) in RUNS.items():
            wanted = recorded[title]
            callers = [caller for caller in CALLERS
                       if LONG_FORM or not (case.state and caller.startswith("-") and wanted[caller] == wanted["everything"])]
            for caller, answer in self.answers(case, version, callers).items():
                if answer != wanted[caller]:
                    differences.setdefault(f"{title}\n  Kafka: {wanted[caller]}\n  here:  {answer}", []).append(caller)
        if differences:
            self.fail("".join(f"\n{what}\n  for {len(callers)} callers, first {callers[0]}" for what, callers in differences.items()))


def needs_of(api):
    """(operation, resource, the operation on the cluster that will do instead, comment) of each `needs` line."""
    text = (ROOT / "proto" / "kafka" / (re.sub("(?<=.)[A-Z]", r"_\g<0>", api).lower() + ".kmsg")).read_text()
    return re.findall(r"(?m)^  needs ([A-Z_]+) (\w+)(?: or (\w+))?[^#\n]*(?:# (.*))?", text)


def describe_need(operation, resource, instead, note):
    return f"{operation} on {resource}" + f" or {instead} on cluster" * bool(instead) + f" ({note})" * bool(note)


class Tables(unittest.TestCase):
    maxDiff = None

    def test_each_advertised_api_has_a_recorded_case(self):
        self.assertEqual(set(APIS), {case.api for case in CASES})
        self.assertEqual(list(RUNS), list(recording.read(CALLERS)))

    def test_each_right_of_a_schema_matters_in_a_case(self):
        matter = {(RUNS[title][0].api, caller.lstrip("-")) for title, answers in recording.read(CALLERS).items()
                  for caller in CALLERS if answers[caller] != answers[recording.usual(caller)]}
        matter |= {(api, right) for api, pair in matter for right in pair.split("+")}
        needed = {(api, right.lower()) for api in APIS for operation, resource, instead, _ in needs_of(api)
                  for right in (f"{resource}:{operation}", instead and f"cluster:{instead}") if right}
        # Not in Kafka; see rights_test.cc.
        undelete = {("DeleteTopics", right) for right in ("topic:create", "cluster:create", "topic:read", "topic:write")}
        restore = {("Produce", "cluster:alter"), ("DescribeUserScramCredentials", "cluster:alter")}  # nor these; see restore_test.cc
        tokens = {need for need in needed if need[0].endswith("DelegationToken")}  # see test_delegation_tokens.py
        # The answer does not wait for these topics; see test_streams_groups.py.
        internal = {("StreamsGroupHeartbeat", right) for right in ("topic:create", "cluster:create")}
        pause = {("ListTransactions", "cluster:describe_configs")}  # not in Kafka; see test_backup.py
        self.assertEqual(set(), needed - matter - undelete - restore - pause - tokens - internal)

    def test_the_page_has_the_rights_of_the_schemas(self):
        file = ROOT / "docs/reference/security.md"
        rows = {}
        for api in APIS:
            rows.setdefault("; ".join(describe_need(*need) for need in needs_of(api)) or "none", []).append(api)
        wanted = "| APIs | permissions |\n|---|---|\n" + "".join(f"| {', '.join(apis)} | {needs} |\n" for needs, apis in rows.items())
        told = page.find_table("What each API needs", file.read_text())[1]
        if page.REWRITE:
            file.write_text(file.read_text().replace(told, wanted))
        else:
            self.assertEqual(wanted, told)


if __name__ == "__main__":
    results.main()
