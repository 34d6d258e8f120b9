"""A stand-in for scheduler and kubelet: runs one namespace's pods under runc, with their own commands, environment, volumes, probes and
preStop hook, and reports their status. It restarts no container, so that none can fail unseen.

A StatefulSet's pod runs on the network's host of its DNS name, and a job's on CONTROL.
"""

import base64
import contextlib
import functools
import math
import os
import re
import threading
from concurrent.futures import ThreadPoolExecutor

from containers import Container
from control_plane import CONTROL, PORT

NODE = "node"


class Pod:
    def __init__(self, kubelet, description):
        self._kubelet, self._control, self._description = kubelet, kubelet.control, description
        self._spec = description["spec"]
        self._spec["nodeName"] = NODE
        self.name, self.uid = description["metadata"]["name"], description["metadata"]["uid"]
        self._path = f"{kubelet.api}/pods/{self.name}"
        subdomain = self._spec.get("subdomain")
        self._host = f"{self.name}.{subdomain}.{kubelet.namespace}.svc.cluster.local" if subdomain else CONTROL
        description["status"]["podIP"] = self._control.network.addresses[self._host]
        self.containers, self.deleted = [], threading.Event()
        self.ready = self.became_unready = self.stopping = False

    def output(self):
        return "".join(each.output() for each in self.containers)

    def _files(self, source):
        api = self._kubelet.api
        if "projected" in source:
            return {name: text for each in source["projected"]["sources"] for name, text in self._files(each).items()}
        if "secret" in source:
            data = self._control.ask("GET", f"{api}/secrets/{source['secret']['secretName']}")["data"]
            return {name: base64.b64decode(value).decode() for name, value in data.items()}
        if "configMap" in source:
            return self._control.ask("GET", f"{api}/configmaps/{source['configMap']['name']}")["data"]
        if "serviceAccountToken" in source:
            issued = self._control.ask("POST", f"{api}/serviceaccounts/{self._spec['serviceAccountName']}/token", {"spec": {}})
            return {source["serviceAccountToken"]["path"]: issued["status"]["token"]}
        return {}

    def _make_volume(self, volume):
        folder = self._kubelet.folder / volume.get("persistentVolumeClaim", {}).get("claimName", f"{self.uid}-{volume['name']}")
        folder.mkdir(exist_ok=True)
        os.chown(folder, 0, self._spec["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        for name, text in self._files(volume).items():
            (folder / name).write_text(text)
            (folder / name).chmod(0o440)
        return folder

    def _start(self, container, volumes):
        assert container["image"] == self._kubelet.image.name
        environment = {"KUBERNETES_SERVICE_HOST": self._control.address, "KUBERNETES_SERVICE_PORT": PORT}
        for each in container["env"]:
            if "resourceFieldRef" in each.get("valueFrom", {}):
                path = each["valueFrom"]["resourceFieldRef"]["resource"].split(".")
                cores = str(functools.reduce(dict.get, path, container["resources"]))
                value = str(math.ceil(float(cores.replace("m", "e-3"))))
            elif "valueFrom" in each:
                value = functools.reduce(dict.get, each["valueFrom"]["fieldRef"]["fieldPath"].split("."), self._description)
            else:
                value = re.sub(r"\$\((\w+)\)", lambda found: environment[found[1]], each["value"])
            environment[each["name"]] = value
        service = {"entrypoint": container["command"], "command": container.get("args", []), "environment": environment}
        mounts = {each["mountPath"]: volumes[each["name"]] for each in container["volumeMounts"]}
        namespace = self._control.network.namespace(self._host)
        self.containers.append(Container(self._kubelet.image, self._kubelet.folder, namespace, service, mounts).start())
        return self.containers[-1]

    def _report(self, phase, ready=False):
        self.became_unready |= self.ready and not ready
        self.ready = ready
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": self._description["metadata"]["creationTimestamp"]}
        self._control.ask("PATCH", f"{self._path}/status", {"status": {"phase": phase, "conditions": [condition]}})

    def _passes(self, container, probe):
        request = container[probe]["httpGet"]
        assert request["scheme"] == "HTTPS"
        (port,) = (each["containerPort"] for each in container["ports"] if each["name"] == request["port"])
        return self._control.answers(self._control.network.addresses[self._host], port, request["path"])

    def _watch(self, container, running):
        """Until it ends or the pod is deleted. Whether it has ended well."""
        while running.running() and not self.deleted.wait(0.5):
            if "readinessProbe" in container:
                ready = all(self._passes(container, probe) for probe in ("startupProbe", "livenessProbe", "readinessProbe"))
                if ready != self.ready:
                    self._report("Running", ready)
        if running.running() and "lifecycle" in container and not self._kubelet.ended.is_set():
            self.stopping = True
            running.execute(*container["lifecycle"]["preStop"]["exec"]["command"], seconds=self._spec["terminationGracePeriodSeconds"])
            assert running.stop() == 0, running.output()
        return not running.running() and running.wait() == 0

    def live(self):
        self._control.ask("POST", f"{self._path}/binding", {"metadata": {"name": self.name}, "target": {"name": NODE}})
        volumes = {each["name"]: self._make_volume(each) for each in self._spec["volumes"]}
        (main,) = self._spec["containers"]
        try:
            well = all(self._watch(each, self._start(each, volumes)) for each in [*self._spec.get("initContainers", []), main])
        finally:
            for each in self.containers:
                each.remove()
        self._report("Running" if self._spec["restartPolicy"] == "Always" else "Succeeded" if well else "Failed")
        self.deleted.wait()
        self._control.ask("DELETE", self._path, {"gracePeriodSeconds": 0})


class Kubelet(contextlib.AbstractContextManager):
    def __init__(self, control, image, folder, namespace):
        self.control, self.image, self.folder, self.namespace = control, image, folder, namespace
        self.api = f"/api/v1/namespaces/{namespace}"
        self.pods = []  # all that there ever were
        self.ended = threading.Event()
        self._threads = ThreadPoolExecutor(100)
        self._lives = []
        self._watching = self._threads.submit(self._watch)

    def _watch(self):
        try:
            while not self.ended.wait(0.5):
                listed = {each["metadata"]["uid"]: each for each in self.control.ask("GET", f"{self.api}/pods")["items"]}
                for uid in listed.keys() - {pod.uid for pod in self.pods}:
                    self.pods.append(Pod(self, listed[uid]))
                    self._lives.append(self._threads.submit(self.pods[-1].live))
                for pod in self.pods:
                    if pod.uid not in listed or "deletionTimestamp" in listed[pod.uid]["metadata"]:
                        pod.deleted.set()
        finally:
            for pod in self.pods:
                pod.deleted.set()

    def check(self):
        """Raises what has failed in a thread."""
        for each in [self._watching, *self._lives]:
            if each.done():
                each.result()

    def newest(self, prefix):
        self.check()
        return next((pod for pod in reversed(self.pods) if pod.name.startswith(prefix)), None)

    def __exit__(self, *_):
        self.ended.set()
        self._threads.shutdown()
        self.check()
