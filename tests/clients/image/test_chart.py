"""The Helm chart under Kubernetes' own API server and controllers, its pods under runc; the values are those of the manual.

Long form only. conda-forge has the programs: kubernetes-helm, kubernetes-server and etcd.
Seen to fail: if prepare.sh does not note `started`, in the case of two lost volumes.
"""

import base64
import contextlib
import json
import re
import shutil
import sys
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import containers
import hosts
import manual
import results
from cluster import BINARY, LONG_FORM, SMALL_JOURNAL, Kronika, declared_version
from control_plane import CONTROL, PROGRAMS, ControlPlane
from kubelet import NODE, Kubelet
from process import run, wait_for

MISSING = (Kronika.missing() or containers.missing()) if LONG_FORM else "in the long form"
DOMAIN = "kronika-brokers.trial.svc.cluster.local"
HOSTS = [f"kronika-{ordinal}.{DOMAIN}" for ordinal in range(5)]
BOOTSTRAP = ",".join(f"{host}:9094" for host in HOSTS[:3])
API = "/api/v1/namespaces/trial"
STATEFUL_SET = "/apis/apps/v1/namespaces/trial/statefulsets/kronika"
SMALL = ["--set=dnsCacheSeconds=1", *(f"--set=config.{key}={value}" for key, value in SMALL_JOURNAL.items())]
# It takes any fields: the Prometheus Operator's own definition is not at hand.
SERVICE_MONITORS = {"metadata": {"name": "servicemonitors.monitoring.coreos.com"}, "spec": {
    "group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"plural": "servicemonitors", "kind": "ServiceMonitor"},
    "versions": [{"name": "v1", "served": True, "storage": True,
                  "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}


@unittest.skipIf(MISSING, MISSING)
@clients.needs(*PROGRAMS, "kcat", "curl")
class Chart(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        cls.image = containers.Image(folder, "--chart", folder)
        (cls.chart,) = folder.glob("kronika-*.tgz")

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        network = hosts.Network([CONTROL, *HOSTS])
        self.addCleanup(network.close)
        self.control = self.enterContext(ControlPlane(network, self.folder))
        self.control.start()
        self.ask, self.histories = self.control.ask, []
        restricted = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        self.ask("POST", "/api/v1/namespaces", {"metadata": {"name": "trial", "labels": restricted}})
        self.ask("POST", "/api/v1/nodes", {"metadata": {"name": NODE, "labels": {"topology.kubernetes.io/zone": "north"}}})
        self.ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", SERVICE_MONITORS)
        wait_for(lambda: self.ask("GET", f"{API}/configmaps/kube-root-ca.crt"), 120, "the controllers run", 0.5)

    def helm(self, verb, *words, check=True, stdin=None):
        chart = {"install": [self.chart], "upgrade": [self.chart, "--reuse-values"]}.get(verb, [])
        return self.control.call("helm", "-n", "trial", verb, "kronika", *chart, *words, check=check, stdin=stdin)

    def test_it_has_the_declared_version(self):
        lines = run(["helm", "show", "chart", self.chart]).stdout.splitlines()
        self.assertLessEqual({f"version: {declared_version()}", f"appVersion: {declared_version()}"}, set(lines))

    def print_logs(self):
        for pod in self.kubelet.pods:
            lines = [line for line in pod.output().splitlines() if "event=login " not in line]
            print(f"--- {pod.name}", *lines[-8:], sep="\n", flush=True)

    def install(self, *words, values="", replicas=3):
        self.kubelet = self.enterContext(Kubelet(self.control, self.image, self.folder, "trial"))
        self.addCleanup(self.print_logs)
        self.helm("install", *SMALL, "-f", "-", f"--set=replicas={replicas}", *words, stdin=values)
        self.await_pods(replicas)
        self.cluster_id = self.recorded("cluster-id")
        self.authority = self.folder / "ca.crt"
        self.authority.write_text(self.ask("GET", f"{API}/configmaps/kronika-ca")["data"]["ca.crt"])
        self.admin = self.login("admin", self.recorded("admin.password"))
        # One for each load. Made while a broker is away, it might get fewer replicas.
        for number in range(20):
            self.kronika(0, "topic", "create", f"load-{number}", "-p", "3", "-r", str(replicas))

    def recorded(self, key):
        return base64.b64decode(self.ask("GET", f"{API}/secrets/kronika-cluster")["data"][key]).decode()

    def login(self, user, password):
        file = self.folder / f"{user}.properties"
        file.write_text(f"security.protocol=SASL_SSL\nssl.ca.location={self.authority}\nsasl.mechanism=SCRAM-SHA-512\n"
                        f"sasl.username={user}\nsasl.password={password}\n")
        return file

    def pod(self, ordinal):
        return self.kubelet.newest(f"kronika-{ordinal}")

    def kronika(self, ordinal, *words, **options):
        return self.pod(ordinal).containers[-1].execute("kronika", *words, **options).stdout

    def await_pods(self, count):
        def settled():
            self.kubelet.check()
            found = self.ask("GET", STATEFUL_SET)
            counts = [found["status"].get(key) for key in ("observedGeneration", "replicas", "readyReplicas", "updatedReplicas")]
            return counts == [found["metadata"]["generation"], count, count, count] and all(self.pod(each).ready for each in range(count))
        wait_for(settled, 240, f"{count} pods are up to date and ready", 0.5)

    def await_log(self, ordinal, pattern):
        def said():
            return self.pod(ordinal) and re.search(pattern, self.pod(ordinal).output())
        return wait_for(said, 120, f"pod {ordinal} says {pattern!r}", 0.5)

    def await_health(self):
        wait_for(lambda: self.kronika(0, "cluster", "health", check=False).startswith("healthy"), 120, "it is healthy", 0.5)

    def brokers(self):
        return {each["broker"]: each for each in json.loads(self.kronika(0, "broker", "list", "--format", "json"))
                if each["state"] != "gone"}

    def verify(self, *words):
        self.control.call(BINARY, "verify", *words, "-b", BOOTSTRAP, "--command-config", self.admin)

    def write(self):
        self.histories.append(self.folder / f"load-{len(self.histories)}")
        self.verify("write", "--topic", self.histories[-1].name, "--seconds", "8", "--rate", "300", "--history", self.histories[-1])

    @contextlib.contextmanager
    def under_load(self):
        ended = threading.Event()

        def load():
            while not ended.is_set():
                self.write()
        with ThreadPoolExecutor(1) as thread:
            loading = thread.submit(load)
            try:
                yield
            finally:
                ended.set()
            loading.result()
        self.assert_nothing_is_lost()

    def assert_nothing_is_lost(self):
        self.await_health()
        self.assertIn(f"cluster {self.cluster_id}\n", self.kronika(0, "cluster", "founding"))
        for history in self.histories:
            self.verify("check", history)

    def kill(self, *ordinals):
        for ordinal in ordinals:
            self.pod(ordinal).containers[-1].stop("KILL")

    def delete_pods(self, *ordinals):
        old = [self.pod(ordinal) for ordinal in ordinals]
        for pod in old:
            self.ask("DELETE", f"{API}/pods/{pod.name}")
        wait_for(lambda: not any(self.pod(ordinal) in old for ordinal in ordinals), 120, "the pods are made again")

    def lose_volumes(self, *ordinals):
        self.kill(*ordinals)
        for ordinal in ordinals:
            shutil.rmtree(self.folder / f"data-kronika-{ordinal}")
        self.delete_pods(*ordinals)

    def uninstall(self):
        self.helm("uninstall")
        wait_for(lambda: not self.ask("GET", f"{API}/pods?fieldSelector=status.phase!=Failed")["items"], 120,
                 "the pods are gone, but for that of a failed hook", 0.5)

    def scale(self, *broker_ids):
        self.helm("upgrade", "--set", f"replicas={len(broker_ids)}")
        self.await_pods(len(broker_ids))
        self.assertEqual(list(broker_ids), list(self.brokers()))

    def test_each_documented_set_of_values_is_accepted(self):
        for values in ["", *(block.text for block in manual.chart_values())]:
            with self.subTest(values):
                self.assertEqual("", self.helm("install", "--no-hooks", "-f", "-", stdin=values).stderr)
                self.assertEqual("", self.helm("upgrade", "--no-hooks", "--set", "image=kronika:next,replicas=4").stderr)
                self.uninstall()
        for wrong, cause in (("replica=3", "replica"), ("replicas=0", "replicas"), ("config.peer_tls=off", "the chart sets this key"),
                             ("external.type=NodePort", "external.host"), ("serviceMonitor.enabled=true", "serviceMonitor.secretName")):
            self.assertIn(cause, self.helm("install", "--no-hooks", "--set", wrong, check=False).stderr)

    def test_a_rolling_update_under_load_waits_for_a_broker_that_is_away(self):
        self.install()
        with self.under_load():
            self.helm("upgrade", "--set", "config.log_format=json")
            self.await_pods(3)
            self.assertIn('{"', self.pod(0).output())
            self.kill(0)
            wait_for(lambda: "cannot stop" in self.kronika(2, "broker", "can-stop", "3", check=False), 60, "broker 1 is missed")
            next_to_stop = self.pod(2)
            self.helm("upgrade", "--set", "config.log_format=text")
            wait_for(lambda: next_to_stop.stopping, 60, "the update has begun")
            loads = len(self.histories)
            wait_for(lambda: len(self.histories) > loads + 4, 180, "loads outlast the 15 s for which the hook waits without any answer")
            self.assertTrue(next_to_stop.containers[-1].running())
            self.delete_pods(0)
            self.await_pods(3)

    def test_one_lost_volume_is_replaced_unless_it_had_the_only_copy(self):
        self.install()
        with self.under_load():
            for ordinal in (0, 1):  # the second as soon as the first is ready
                self.lose_volumes(ordinal)
                self.await_pods(3)
        self.kronika(0, "topic", "create", "single", "-p", "1", "-r", "1")
        self.kronika(0, "partition", "move", "single:0", "--to", "2", "--wait")
        self.lose_volumes(1)
        command = self.await_log(1, r"single-0 \(the only copy\).*'kronika (broker replace .*)'")[1]
        self.assertFalse(self.pod(1).ready)
        self.kronika(0, *command.split(), "--accept-loss", "1")
        self.await_pods(3)
        self.assertFalse(self.pod(2).became_unready)

    def test_two_lost_volumes_found_no_second_cluster(self):
        self.install()
        self.write()
        self.assert_nothing_is_lost()  # so the survivor has all
        self.kill(2)
        self.lose_volumes(0, 1)
        self.helm("upgrade")
        for ordinal in (0, 1):
            self.await_log(ordinal, "will not bootstrap a second cluster")
            self.assertEqual([], list((self.folder / f"data-kronika-{ordinal}").iterdir()))
        self.delete_pods(2)
        for ordinal in (0, 1):
            self.await_log(ordinal, "kronika cluster recover")
            self.assertFalse(self.pod(ordinal).ready)
        self.kronika(2, "cluster", "recover", stdin="give up 1,2\n")
        self.await_pods(3)
        self.kronika(2, "partition", "moves", "--wait")
        self.assert_nothing_is_lost()

    def test_three_brokers_become_five_and_three_and_five(self):
        self.install()
        first = self.pod(0)
        with self.under_load():
            self.scale(1, 2, 3, 4, 5)
            self.kronika(0, "partition", "move", "load-0:0", "--to", "5,4,3", "--wait")
            self.ask("PATCH", f"{API}/secrets/kronika-cluster", {"data": {"broker-4": None, "broker-5": None}})  # as an older backup has it
            self.scale(1, 2, 3)
            self.assertNotEqual(0, self.helm("upgrade", "--set", "replicas=2", check=False).returncode)
            self.assertIn("no pod is removed", self.kubelet.newest("kronika-members").output())
            self.assertEqual(3, self.ask("GET", STATEFUL_SET)["spec"]["replicas"])
            self.ask("PATCH", f"{API}/secrets/kronika-cluster", {"data": {"broker-4": None}})
            self.scale(1, 2, 3, 1004, 1005)
            self.kronika(0, "broker", "decommission", "1005")
            self.delete_pods(4)
            self.scale(1, 2, 3, 1004, 2005)
        self.assertIs(first, self.pod(0))

    def test_one_broker_grows_and_a_rollback_decommissions(self):
        self.install(replicas=1)
        self.write()
        self.scale(1, 2, 3)
        self.kronika(0, "partition", "move", "load-0:0", "--to", "3", "--wait")
        self.helm("rollback")
        self.await_pods(1)
        self.assert_nothing_is_lost()
        # A forwarded port ends on the pod's loopback.
        shown = run(["ip", "netns", "exec", self.control.network.namespace(HOSTS[0]), "curl", "-s", "--noproxy", "*", "--cacert",
                     self.authority, "-u", f"admin:{self.recorded('admin.password')}", "-d", "", "-H", "X-Kronika-Console: 1",
                     "https://localhost:9644/console/api/topics"])
        self.assertIn("load-0", shown.stdout)

    def test_the_steps_of_a_migration_stop_all_brokers_and_keep_the_volumes(self):
        self.install()
        self.write()
        self.ask("DELETE", STATEFUL_SET, {"propagationPolicy": "Foreground"})
        wait_for(lambda: not self.ask("GET", STATEFUL_SET), 120, "the StatefulSet and its pods are gone", 0.5)
        self.control.call("helm", "-n", "trial", "upgrade", "kronika", self.chart, "--reset-then-reuse-values", "--wait")
        self.await_pods(3)
        self.assert_nothing_is_lost()

    def test_another_install_goes_on_with_the_claims_or_is_refused(self):
        self.install("--set", "stopWaitSeconds=0")
        self.write()
        self.assertNotEqual(0, self.helm("upgrade", "--set", "replicas=2", check=False).returncode)
        self.uninstall()
        backup = self.ask("GET", f"{API}/secrets/kronika-cluster")["data"]
        self.ask("DELETE", f"{API}/secrets/kronika-cluster")
        self.assertNotEqual(0, self.helm("install", check=False).returncode)
        self.assertIn("no new cluster is created", self.kubelet.newest("kronika-members").output())
        self.helm("uninstall")
        self.ask("POST", f"{API}/secrets", {"metadata": {"name": "kronika-cluster"}, "data": backup})
        self.helm("install", *SMALL)
        self.await_pods(3)
        self.assert_nothing_is_lost()
        self.ask("PATCH", STATEFUL_SET, {"spec": {"replicas": 4}})
        self.await_log(3, "scale with 'helm upgrade")

    def test_certificate_users_zones_and_addresses_from_outside(self):
        certificate, key = self.folder / "own.pem", self.folder / "own.key"
        run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=own", "-addext", f"subjectAltName=DNS:*.{DOMAIN}",
             "-keyout", key, "-out", certificate])
        given = {user: {"username": user, "password": f"the $first of {user}"} for user in ("shop", "prometheus")}
        given["kafka-tls"] = {"tls.crt": certificate.read_text(), "ca.crt": certificate.read_text(), "tls.key": key.read_text()}
        for name, data in given.items():
            self.ask("POST", f"{API}/secrets", {"metadata": {"name": name}, "stringData": data})
        sections = ("Values", "Users and monitoring", "Your own certificate", "Zones", "External clients")
        documented = {block.heading: block.text for block in manual.chart_values()}
        self.install(values="".join(documented[each] for each in sections))
        self.authority = certificate
        self.assertEqual({"north"}, {each["rack"] for each in self.brokers().values()})
        self.kronika(0, "topic", "create", "orders")
        self.assertIn("86400000", self.kronika(0, "config", "get", "retention.ms", "--topic", "orders"))
        self.ask("PATCH", f"{API}/secrets/shop", {"stringData": {"password": "the second of shop"}})
        self.helm("upgrade")
        self.assertNotRegex(self.kubelet.newest("kronika-users").output(), "(?<!User:)prometheus", "its sessions would end")
        kcat = ("kcat", "-F", self.login("shop", "the second of shop"), "-b")
        self.control.call(*kcat, BOOTSTRAP, "-P", "-t", "orders", stdin="hello\n")
        self.assertIn("authorization failed", self.control.call(*kcat, BOOTSTRAP, "-P", "-t", "load-0", stdin="no\n", check=False).stderr)
        self.assertIn("broker 3 at nodes.example.com:30094", self.control.call(*kcat, f"{HOSTS[0]}:9095", "-L").stdout)
        scrape = ("curl", "-s", "--cacert", certificate, f"https://{HOSTS[0]}:9644/metrics")
        self.assertNotIn("# TYPE", self.control.call(*scrape).stdout)
        self.assertIn("# TYPE", self.control.call(*scrape, "-u", "prometheus:the $first of prometheus").stdout)


if __name__ == "__main__":
    results.main()
