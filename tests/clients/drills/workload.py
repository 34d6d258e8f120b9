"""Runs the programs of application.py behind a bootstrap name that can move, and reads their journals."""

import json
import signal
import sys
from collections import defaultdict

import application
import ports
from application import COPIER, PAYMENTS, PROGRAMS, READERS, SENSOR
from forwarder import Forwarder
from process import Process, wait_for

SECONDS = 120
TRANSACTIONAL, CONSUMERS = (*PAYMENTS, COPIER), (*READERS, COPIER)
PRODUCERS = (*TRANSACTIONAL, SENSOR)


class Program:
    def __init__(self, name, bootstrap, folder):
        self.name, self._folder = name, folder
        self._command = [sys.executable, application.__file__, name, bootstrap, folder]
        self._journal = (folder / f"{name}.journal").open("a+")
        self._unread, self._subjects, self._process = "", defaultdict(list), None

    def start(self):
        if self._process is None:
            self._process = Process(self._command, self._folder / f"{self.name}.log")

    def kill(self):
        if self._process is not None:
            self._process.signal(signal.SIGKILL)
            self._process.wait(SECONDS)
            self._process = None

    def noted(self, event):
        """The subjects of all events of this kind so far."""
        assert self._process is None or self._process.running(), f"{self.name} has ended: {self._process.output()[-1000:]}"
        *lines, self._unread = (self._unread + self._journal.read()).split("\n")
        for entry in map(json.loads, lines):
            self._subjects[entry["event"]].append(entry["subject"])
        return self._subjects[event]

    def progress(self):
        return len(self.noted("offsets" if self.name in READERS else "confirmed"))


class Workload(dict):
    """The programs by name."""

    def __init__(self, folder):
        port, self._folder, self._orders = ports.free_port(), folder, []
        self._bootstrap_name = Forwarder(port, None)
        super().__init__({name: Program(name, f"127.0.0.1:{port}", folder) for name in PROGRAMS})

    def move_to(self, site):
        site.admit_applications()
        self._bootstrap_name.destination = site.advertised_ports[0]
        for program in self.values():
            program.start()

    def kill(self, names=tuple(PROGRAMS)):
        for name in names:
            self[name].kill()

    def noted(self, event, names):
        return [subject for name in names for subject in self[name].noted(event)]

    def await_progress(self, names=tuple(PROGRAMS), steps=3):
        for name, wanted in {name: self[name].progress() + steps for name in names}.items():
            wait_for(lambda name=name, wanted=wanted: self[name].progress() >= wanted, SECONDS, f"{name} makes progress", 0.1)

    def order(self, order, names):
        """Returns when these producers wait: between two writes for "hold", and inside a transaction for "linger"."""
        before = {name: len(self[name].noted(order)) for name in names}
        for name in names:
            self._orders.append(self._folder / f"{name}.{order}")
            self._orders[-1].touch()
        wait_for(lambda: all(len(self[name].noted(order)) > before[name] for name in names), SECONDS, f"{names} {order}")

    def release(self):
        while self._orders:
            self._orders.pop().unlink()
