"""Runs a life without a fault to find its points, and runs and judges one case.

A case begins at the last start before its phase, from a copy of the data directories. It leaves the life at the end of the phase in
which its fault has fired. When the fault is over:

1. A broker that runs must take records, serve all that it has acknowledged, complete a checkpoint, and stop with exit code 0.
   With shards, it must complete one for each topic but `quiet`, since a checkpoint covers only one shard.
2. A broker that has ended by itself must have a positive exit code, and the system's text for the error in its last error message.
   Outside a start, the code is 1 for lack of room and otherwise 3, and no broker ends for a call that could have waited.
3. The next start must have all that was acknowledged, and take records. So must a start from what a kill would have left before the
   checkpoint of rule 1, which could make up for a loss in the journal.
4. EIO and EROFS in the second directory end no process, unless it was told to stop. The broker may go on with that directory offline,
   and must then say so in its metrics and its health. It must take records in the first directory within 30 s, and rule 1 holds for
   the topics there. Outside a start, no other error takes the directory offline, and no failed read for a consumer or a move does.
   After a start that merely could not use it, the broker must take it back.
5. With two directories, every move ends, and after the next start each replica has one folder.
"""

import copy
import errno
import os
import re
import shutil

import bounds
import lost_names
from cases import LASTING_SECONDS, count_calls
from ledger import Ledger
from life import LARGE, MOVES, SMALL, STARTS, find_phase
from swept_broker import SHARD_COUNT, Broker, Exited, WentOffline, copy_directories, data_directories

# Calls whose failure may leave something else on the disk than the broker believes.
WRITING_CALLS = ("write", "sync")
READING_CALLS = ("read", "list", "space")
READING_PHASES = ("read", *MOVES)  # in the others a log reads its own files in order to write, and cannot do without them
BROKEN_DISK = ("EIO", "EROFS")
SERVED_AGAIN_SECONDS = 30
LOWER_LEVEL = re.compile(r"\S+ (debug|info|warn) ")


class NotFired(Exception):
    """The life did not reach the case's call, or only just before the kill."""


def last_error(broker):
    """Of the present process. Log lines of a lower level may follow it."""
    return ([line for line in broker.process.output().splitlines() if line and not LOWER_LEVEL.match(line)] or ["(none)"])[-1]


def discover(script, folder, ports, saved=None):
    """Returns the calls of each point. `saved` receives {start: (a folder with copies of the data directories, the ledger)}."""
    with Broker(folder, ports, script.HAS_SECOND) as broker:
        life = script(broker, Ledger())
        broker.format()
        for phase in script.PHASES:
            name = script.PREFIX + phase
            if saved is not None and phase in STARTS:
                copy_directories(folder, folder / phase)
                saved[name] = (folder / phase, copy.deepcopy(life.ledger))
            broker.note(name)
            try:
                getattr(life, phase)()
            except (Exited, WentOffline, AssertionError) as error:
                raise AssertionError(f"without a fault, in the phase {name}: {error!r}; last error: {last_error(broker)}") from None
    counts = count_calls(broker.trace())
    return {point: count for point, count in counts.items() if life.is_swept(find_phase(point.phase)[1], point.place)}


class Trial:
    def __init__(self, case, folder, ports, saved):
        self.case = case
        script, self.phase = find_phase(case.point.phase)
        start = [phase for phase in script.PHASES[:script.PHASES.index(self.phase) + 1] if phase in STARTS][-1]
        self.phases = script.PHASES[script.PHASES.index(start):]
        data, ledger = saved[script.PREFIX + start]
        self.broker = Broker(folder, ports, script.HAS_SECOND)
        self.life = script(self.broker, copy.deepcopy(ledger))
        self.breaks_second = case.point.place.startswith("second.") and case.error in BROKEN_DISK
        self.step = start
        self.killed = None  # the ledger and the lost names that belong to the copy of rule 3
        copy_directories(data, folder)

    def run(self):
        """Returns "served", "offline", "exited", or "stopped" for a fault in a stop that ended well.

        Raises AssertionError or NotFired.
        """
        case, broker = self.case, self.broker
        broker.plan_fault(case.point.call, case.point.place, getattr(errno, case.error), case.nth, 0 if case.nth else LASTING_SECONDS)
        with broker:
            try:
                outcome = self._meet_fault()
                broker.remove_fault()
                self._restart("the restart", self.life.ledger, lost_names.lost_changes(broker.trace()))
                if self.killed:
                    for directory in data_directories(broker.folder):
                        shutil.rmtree(directory)
                        (broker.folder / "killed" / directory.name).rename(directory)
                    self._restart("the restart after a kill", *self.killed)
            except AssertionError as error:
                raise AssertionError(f"in {self.step}: {error}; last error: {last_error(broker)}") from None
        return outcome

    def _begin(self, step):
        self.step = step
        self.broker.note(step)

    def _meet_fault(self):
        try:
            return self._go_on()
        except Exited:
            code = self.broker.process.wait(0)
        assert self.broker.fault_has_fired(), f"exit code {code} before the fault"
        assert code > 0, f"ended by signal {-code}" if code else "exit code 0"
        assert os.strerror(getattr(errno, self.case.error)) in last_error(self.broker), f"exit code {code} without the cause"
        assert not self.breaks_second or self.broker.is_stopping, f"exit code {code} for a fault in the second directory"
        if self.phase not in STARTS:
            self._check_reaction(code)
        return "exited"

    def _go_on(self):
        try:
            self._live_until_fired()
            if self.step == "stop":
                return "stopped"
            self._check_service()
            return "served"
        except WentOffline:
            self.broker.needs_second = False
        self._check_offline()
        return "offline"

    def _check_offline(self):
        broker, life = self.broker, self.life
        assert broker.fault_has_fired(), "the second directory is offline before the fault"
        assert self.case.point.place.startswith("second."), "the second directory is offline for a fault in the first"
        only_reads = self.case.point.call in READING_CALLS and self.phase in READING_PHASES
        may_go = self.breaks_second and not only_reads
        assert may_go or self.phase in STARTS, "the second directory is offline, but its disk has not failed"
        self._begin("the service without the second directory")
        if "near1" not in life.ledger.topics:
            life.ledger.create(broker, "near1", {})
        life.produce("near1", SMALL)
        bounds.within(SERVED_AGAIN_SECONDS, broker.seconds_since_fault(), "the first directory takes records again, s")
        broker.wait(broker.fault_is_over, "the fault ends")
        if "is offline: it has failed" not in broker.process.output() and (broker.second / "owner").exists():
            assert self.phase in STARTS, "the second directory is offline, but not as one that has failed"
            broker.wait(broker.second_is_online, "the second directory is taken back")
            self._check_service()
            return
        assert not broker.second_is_online(), "the metric shows the second directory as online"
        broker.wait(lambda: f"{broker.second} is offline" in broker.health(), "health names the second directory")
        self._serve("near1", {"near1"} | {name for name in life.ledger.topics if life.is_only_in(broker.data, name)})

    def _check_reaction(self, code):
        point, lacks_room = self.case.point, self.case.error in ("ENOSPC", "EDQUOT")
        waits_for_room = lacks_room and not point.call.startswith("sync") and not point.place.startswith("journal.")
        assert self.case.error != "EMFILE" and not waits_for_room, f"exit code {code}, but the call could have waited"
        assert code == (1 if lacks_room else 3), f"exit code {code} after {self.case.error}"

    def _live_until_fired(self):
        for phase in self.phases:
            self._begin(phase)
            if phase == self.phase:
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
        self._serve("busy", life.ledger.topics.keys())

    def _serve(self, busy, names):
        """Rule 1 for these topics."""
        broker, life = self.broker, self.life
        written = sorted(names - {"quiet"})
        for name in written:
            life.produce(name, SMALL)
        life.produce(busy, LARGE)
        life.ledger.check(broker, names)
        if self.case.point.call.startswith(WRITING_CALLS):
            broker.copy_data_while_paused(broker.folder / "killed")
            self.killed = copy.deepcopy(life.ledger), lost_names.lost_changes(broker.trace())
        for name in written if SHARD_COUNT else [busy]:
            broker.wait(life.cause_checkpoint(name), f"a checkpoint of {name} completes")
        if broker.second:
            life.await_moves()
            broker.expect_second()
        broker.stop()

    def _restart(self, step, ledger, lost):
        broker = self.broker
        self._begin(step)
        lost_names.undo(lost, broker.data, broker.folder / "kept")
        broker.needs_second = bool(broker.second)
        try:
            broker.start()
            ledger.check(broker)
            if not ledger.topics:
                ledger.create(broker, "busy", {})
            for name in ledger.topics:
                ledger.produce(broker, name, SMALL)
            if broker.second:
                self.life.await_settled_folders()
                broker.expect_second()
        except WentOffline:
            raise AssertionError("the second directory is offline") from None
        except Exited:
            raise AssertionError(f"exit code {broker.process.wait(0)}") from None
        broker.kill()
