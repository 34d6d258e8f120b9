"""The services of a compose file, run as an engine would: each in a network namespace with its name, with volumes and published ports.

The engine's host is one more namespace, HOST, in which HAProxy passes the published ports on.
"""

import contextlib
import os
from pathlib import Path

import hosts
from containers import Container
from process import run, wait_for

HOST = "host"


class Compose(contextlib.ExitStack):
    """`services`: that part of a compose file. `close()` removes all containers and the network."""

    def __init__(self, image, folder, services):
        super().__init__()
        self._image, self._folder, self.services = image, Path(folder), services
        self.containers = {}  # the last one that was started of each service
        self._network = hosts.Network([HOST, *services])
        self.callback(self._network.close)

    def publish_ports(self):
        lines = ["global", " maxconn 200", "defaults", " mode tcp", " retries 0", " timeout connect 5s", " timeout client 5m",
                 " timeout server 5m"]
        ports = [(name, *each.rsplit(":", 1)) for name, service in self.services.items() for each in service.get("ports", [])]
        for name, outside, inside in ports:
            lines += [f"listen {name}-{inside}", f" bind {outside}", f" server only {self._network.addresses[name]}:{inside}"]
        settings = self._folder / "haproxy.cfg"
        settings.write_text("\n".join(lines) + "\n")
        self.enter_context(self._network.run(HOST, ["haproxy", "-db", "-f", settings], self._folder / "haproxy.log"))
        wait_for(lambda: len(self.call(HOST, "ss", "-Hltn").splitlines()) == len(ports), 30, "the ports are published")

    def volume(self, name):
        return self._folder / f"volume-{name}"

    def _mount(self, name, inside):
        if not self.volume(name).exists():
            covered = (self._image.root / inside.lstrip("/")).stat()
            self.volume(name).mkdir(covered.st_mode)
            os.chown(self.volume(name), covered.st_uid, covered.st_gid)
        return inside, self.volume(name)

    def create(self, name, **changes):
        service = self.services[name] | changes
        assert service["image"] == self._image.name, f"{name} names another image than deploy/image.sh makes"
        mounts = dict(self._mount(*each.split(":")) for each in service["volumes"])
        container = Container(self._image, self._folder, self._network.namespace(name), service, mounts)
        self.callback(container.remove)
        return container

    def up(self, *names):
        """Runs what they depend on to its end, and starts them."""
        needs = {each: how for name in names for each, how in self.services[name].get("depends_on", {}).items()}
        for needed, how in needs.items():
            assert how["condition"] == "service_completed_successfully", f"an engine would not wait for the end of {needed}"
            self.create(needed).run()
        for name in names:
            self.containers[name] = self.create(name).start()

    def wait_until_healthy(self, *names):
        def healthy(name):
            container = self.containers[name]
            assert container.running(), container.output()
            return container.execute(*self.services[name]["healthcheck"]["test"][1:], check=False).returncode == 0
        wait_for(lambda: all(map(healthy, names)), 180, f"{', '.join(names)}: healthy", 0.3)

    def call(self, where, *words, stdin=None):
        """A program of this machine, in the network of HOST or of a service."""
        return run(["ip", "netns", "exec", self._network.namespace(where), *words], 120, stdin=stdin).stdout
