"""What `helm template` makes of the values in the manual. No cluster is involved."""

import shutil
import sys
import tempfile
import unittest
from pathlib import Path

try:
    import yaml
except ImportError:
    yaml = None

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import clients
import manual
import results
from process import ROOT, run

CHART = ROOT / "deploy" / "chart"
BROKERS, MEMBERS, USERS = "StatefulSet/kronika", "Job/kronika-members", "Job/kronika-users"


def render(*words, sections=(), chart=CHART):
    documented = {block.heading: block.text for block in manual.chart_values()}
    values = "".join(documented[each] for each in sections)
    text = run(["helm", "template", "kronika", chart, "-f", "-", *words], stdin=values).stdout
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in yaml.safe_load_all(text) if each}


def pods(objects):
    return [objects[name]["spec"]["template"] for name in (BROKERS, MEMBERS, USERS)]


def by_name(items):
    return {each["name"]: each for each in items}


@unittest.skipIf(yaml is None, "not installed: PyYAML")
@clients.needs("helm")
class Templates(unittest.TestCase):
    def test_further_volumes_are_claimed_and_mounted(self):
        spec = render("--set=storage.className=fast,storage.further[0].size=1Ti,storage.further[1].size=2Ti,"
                      "storage.further[1].className=hdd")[BROKERS]["spec"]
        claims = {each["metadata"]["name"]: each["spec"]["storageClassName"] for each in spec["volumeClaimTemplates"]}
        self.assertEqual({"data": "fast", "kronika-disk-1": "fast", "kronika-disk-2": "hdd"}, claims)
        pod = spec["template"]["spec"]
        self.assertEqual("2", by_name(pod["initContainers"][0]["env"])["FURTHER_VOLUMES"]["value"])
        self.assertEqual("/mnt/kronika-disk-2", by_name(pod["containers"][0]["volumeMounts"])["kronika-disk-2"]["mountPath"])

    def test_extras_reach_their_objects_and_no_selector(self):
        objects = render("--set=serviceMonitor.labels.release=watch",
                         sections=["Users and monitoring", "Variables, volumes, labels and annotations"])
        broker, *jobs = pods(objects)
        for each in [*objects.values(), broker, *jobs]:
            self.assertEqual("platform", each["metadata"]["labels"]["team"])
        self.assertEqual("watch", objects["ServiceMonitor/kronika"]["metadata"]["labels"]["release"])
        self.assertEqual({"team", "tier"}, broker["metadata"]["labels"].keys() - objects[BROKERS]["spec"]["selector"]["matchLabels"].keys())
        self.assertIn("oauth", by_name(broker["spec"]["volumes"]))
        for container in broker["spec"]["initContainers"] + broker["spec"]["containers"]:
            self.assertIn("https_proxy", by_name(container["env"]))
            self.assertIn("oauth", by_name(container["volumeMounts"]))
            self.assertEqual([{"secretRef": {"name": "bucket-variables"}}], container["envFrom"])
        for job in jobs:
            self.assertEqual("false", job["metadata"]["labels"]["sidecar.istio.io/inject"])
            self.assertEqual({"linkerd.io/inject": "disabled"}, job["metadata"]["annotations"])
            self.assertNotIn("oauth", str(job))
        for name in ("Service/kronika", "ServiceAccount/kronika"):
            self.assertIn("example.com/owner", objects[name]["metadata"]["annotations"])

    def test_extras_cannot_replace_what_the_chart_sets(self):
        for wrong, cause in ((r"jobPodLabels.app\.kubernetes\.io/component=broker", "selects pods"),
                             ("extraEnv[0].name=DOMAIN", "uses the variable"), ("extraEnv[0].name=KRONIKA_PEER_TLS", "overrides a key"),
                             ("extraVolumes[0].name=data", "uses the volume")):
            self.assertIn(cause, run(["helm", "template", CHART, "--set", wrong], check=False).stderr)

    def test_only_the_first_hook_starts_without_the_certificate(self):
        found = pods(render(sections=["Users and monitoring", "Your own certificate"]))
        self.assertEqual([False, True, False], [by_name(pod["spec"]["volumes"])["tls"]["secret"]["optional"] for pod in found])

    def test_the_users_hook_also_runs_after_the_last_user_is_removed(self):
        pod = render("--set=users=null", sections=["Your own certificate"])[USERS]["spec"]["template"]["spec"]
        self.assertEqual([], pod["containers"][0]["args"])
        self.assertTrue(by_name(pod["volumes"])["tls"]["secret"]["optional"])

    def test_mirror_profiles_reach_only_the_brokers(self):
        broker, *jobs = (pod["spec"] for pod in pods(render(sections=["Users and monitoring", "Mirror profiles"])))
        self.assertEqual("mirror-sources", by_name(broker["volumes"])["mirror-profiles"]["secret"]["secretName"])
        node_file = yaml.safe_load(by_name(broker["initContainers"][0]["env"])["NODE_FILE"]["value"])
        self.assertEqual(node_file["mirror_profiles_dir"], by_name(broker["containers"][0]["volumeMounts"])["mirror-profiles"]["mountPath"])
        self.assertNotIn("mirror", str([jobs, render(), render("--set=mirror=null")]))

    def test_the_schema_registry_is_behind_the_service_if_it_is_enabled(self):
        objects = render(sections=["The schema registry"])
        broker = objects[BROKERS]["spec"]["template"]["spec"]
        node_file = yaml.safe_load(by_name(broker["initContainers"][0]["env"])["NODE_FILE"]["value"])
        target = by_name(objects["Service/kronika"]["spec"]["ports"])["registry"]["targetPort"]
        port = by_name(broker["containers"][0]["ports"])[target]["containerPort"]
        self.assertEqual(f"0.0.0.0:{port}", node_file["schema_registry_listener"])
        self.assertNotIn("8081", str([render(), render("--set=schemaRegistry=null")]))

    def test_the_traffic_policy_is_set_only_on_request(self):
        for policy, expected in (("", None), ("Local", "Local")):
            objects = render("--set", f"external.type=NodePort,external.host=node,external.port=30092,external.trafficPolicy={policy}")
            self.assertEqual(expected, objects["Service/kronika-0-external"]["spec"].get("externalTrafficPolicy"))

    def test_openshift_assigns_the_ids(self):
        for pod in pods(render(sections=["Users and monitoring", "OpenShift"])):
            self.assertEqual({"runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"}, pod["spec"]["securityContext"].keys())

    def test_an_update_outlasts_cached_addresses_also_with_the_values_of_an_earlier_chart(self):
        for value, seconds in (("replicas=3", 35), ("dnsCacheSeconds=null", 35), ("dnsCacheSeconds=0", 0)):
            spec = render("--set", value)[BROKERS]["spec"]
            pod = spec["template"]["spec"]
            self.assertEqual((seconds, 360 + seconds), (spec["minReadySeconds"], pod["terminationGracePeriodSeconds"]))
            self.assertEqual(["300", str(seconds)], pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"][1:])

    def test_a_parent_chart_enables_it(self):
        parent = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        shutil.copytree(CHART, parent / "charts" / "kronika")
        (parent / "Chart.yaml").write_text("apiVersion: v2\nname: shop\nversion: 1.0.0\n"
                                           "dependencies: [{name: kronika, version: 0.0.0, condition: kronika.enabled}]\n")
        self.assertIn(BROKERS, render("--set=kronika.enabled=true", chart=parent))
        self.assertEqual({}, render("--set=kronika.enabled=false", chart=parent))


if __name__ == "__main__":
    results.main()
