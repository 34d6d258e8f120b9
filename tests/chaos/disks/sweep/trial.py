"""Runs the life without a fault to find its points, and runs and judges one case.

A case begins at the last start before its phase, from a copy of the data directory. It leaves the life at the end of the phase in
which its fault has fired. When the fault is over:

1. A broker that runs must take records, serve all that it has acknowledged, complete a checkpoint, and stop with exit code 0.
   With shards, it must complete one for each topic but `quiet`, since a checkpoint covers only one shard.
2. A broker that has ended by itself must have a positive exit code, and the system's text for the error in its last error message.
   Outside a start, the code is 1 for lack of room and otherwise 3, and no broker ends for a call that could have waited.
3. The next start must have all that was acknowledged, and take records. So must a start from what a kill would have left before the
   checkpoint of rule 1, which could make up for a loss in the journal.
"""

import copy
import errno
import os
import re
import shutil

import lost_names
from cases import LASTING_SECONDS, count_calls
from ledger import Ledger
from life import LARGE, PHASES, SMALL, STARTS, Life
from swept_broker import SHARD_COUNT, Broker, Exited, copy_directory

# Calls whose failure may leave something else on the disk than the broker believes.
WRITING_CALLS = ("write", "sync")
LOWER_LEVEL = re.compile(r"\S+ (debug|info|warn) ")


class NotFired(Exception):
    """The life did not reach the case's call, or only just before the kill."""


def last_error(broker):
    """Of the present process. Log lines of a lower level may follow it."""
    return ([line for line in broker.process.output().splitlines() if line and not LOWER_LEVEL.match(line)] or ["(none)"])[-1]


def discover(folder, ports, saved=None):
    """Returns the calls of each point. `saved` receives {start: (a copy of the data directory, the ledger)}."""
    with Broker(folder, ports) as broker:
        life = Life(broker, Ledger())
        broker.format()
        for phase in PHASES:
            if saved is not None and phase in STARTS:
                copy_directory(broker.data, folder / phase)
                saved[phase] = (folder / phase, copy.deepcopy(life.ledger))
            broker.note(phase)
            try:
                getattr(life, phase)()
            except (Exited, AssertionError) as error:
                raise AssertionError(f"without a fault, in the phase {phase}: {error!r}; last error: {last_error(broker)}") from None
    counts = count_calls(broker.trace())
    return {point: count for point, count in counts.items() if point.phase != "kill"}


class Trial:
    def __init__(self, case, folder, ports, saved):
        self.case = case
        start = [phase for phase in PHASES[:PHASES.index(case.point.phase) + 1] if phase in STARTS][-1]
        self.phases = PHASES[PHASES.index(start):]
        data, ledger = saved[start]
        self.broker = Broker(folder, ports)
        self.life = Life(self.broker, copy.deepcopy(ledger))
        self.step = start
        self.killed = None  # the ledger and the lost names that belong to the copy of rule 3
        copy_directory(data, self.broker.data)

    def run(self):
        """Returns "served", "exited", or "stopped" for a fault in a stop that ended well. Raises AssertionError or NotFired."""
        case, broker = self.case, self.broker
        broker.plan_fault(case.point.call, case.point.place, getattr(errno, case.error), case.nth, 0 if case.nth else LASTING_SECONDS)
        with broker:
            try:
                outcome = self._meet_fault()
                broker.remove_fault()
                self._restart("the restart", self.life.ledger, lost_names.lost_changes(broker.trace()))
                if self.killed:
                    shutil.rmtree(broker.data)
                    (broker.folder / "killed").rename(broker.data)
                    self._restart("the restart after a kill", *self.killed)
            except AssertionError as error:
                raise AssertionError(f"in {self.step}: {error}; last error: {last_error(broker)}") from None
        return outcome

    def _begin(self, step):
        self.step = step
        self.broker.note(step)

    def _meet_fault(self):
        try:
            self._live_until_fired()
            if self.step == "stop":
                return "stopped"
            self._check_service()
            return "served"
        except Exited:
            code = self.broker.process.wait(0)
        assert self.broker.fault_has_fired(), f"exit code {code} before the fault"
        assert code > 0, f"ended by signal {-code}" if code else "exit code 0"
        assert os.strerror(getattr(errno, self.case.error)) in last_error(self.broker), f"exit code {code} without the cause"
        if self.case.point.phase not in STARTS:
            self._check_reaction(code)
        return "exited"

    def _check_reaction(self, code):
        point, lacks_room = self.case.point, self.case.error in ("ENOSPC", "EDQUOT")
        waits_for_room = lacks_room and not point.call.startswith("sync") and not point.place.startswith("journal.")
        assert self.case.error != "EMFILE" and not waits_for_room, f"exit code {code}, but the call could have waited"
        assert code == (1 if lacks_room else 3), f"exit code {code} after {self.case.error}"

    def _live_until_fired(self):
        for phase in self.phases:
            self._begin(phase)
            if phase == self.case.point.phase:
                self.broker.arm()
            getattr(self.life, phase)()
            if self.broker.fault_has_fired():
                if phase == "kill":
                    break
                return
        raise NotFired

    def _check_service(self):
        broker, life = self.broker, self.life
        self._begin("the service after the fault")
        broker.wait(broker.fault_is_over, "the fault ends")
        if "busy" not in life.ledger.topics:
            life.ledger.create(broker, "busy", {})
        written = sorted(life.ledger.topics.keys() - {"quiet"})
        for name in written:
            life.produce(name, SMALL)
        life.produce("busy", LARGE)
        life.ledger.check(broker)
        if self.case.point.call.startswith(WRITING_CALLS):
            broker.copy_data_while_paused(broker.folder / "killed")
            self.killed = copy.deepcopy(life.ledger), lost_names.lost_changes(broker.trace())
        for name in written if SHARD_COUNT else ["busy"]:
            broker.wait(life.cause_checkpoint(name), f"a checkpoint of {name} completes")
        broker.stop()

    def _restart(self, step, ledger, lost):
        broker = self.broker
        self._begin(step)
        lost_names.undo(lost, broker.data, broker.folder / "kept")
        try:
            broker.start()
            ledger.check(broker)
            if not ledger.topics:
                ledger.create(broker, "busy", {})
            for name in ledger.topics:
                ledger.produce(broker, name, SMALL)
        except Exited:
            raise AssertionError(f"exit code {broker.process.wait(0)}") from None
        broker.kill()
