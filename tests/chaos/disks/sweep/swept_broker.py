"""One broker on the faulty disk of preload.cc: its process, the files that steer the disk (faulty_disk.h), and patient requests.

deploy/cluster.sh is not used, because its shell would cost more CPU than the broker's whole life.
"""

import http.client
import os
import signal
import time

import wire
from cluster import BINARY, SHARDS, SMALL_JOURNAL
from process import ROOT, Process, run, wait_for
from schemas import APIS, ERRORS
from stepped import innermost

LIBRARY = ROOT / "build" / "dev" / "tests" / "libdisk_sweep.so"
BOUND_SECONDS = 90  # of each wait
POLL_SECONDS = 0.02
ERROR_NAMES = {code: name for name, code in ERRORS.items()}
SHARD_COUNT = int(SHARDS[0])
JOURNALS = 1 + SHARD_COUNT
# A preloaded library does not see io_uring.
SETTINGS = SMALL_JOURNAL | {"node_id": 1, "shards": SHARD_COUNT, "journal_io": "thread", "workers": 1, "memory_budget_bytes": "1GiB"}
BROKER_DEFAULTS = {"auto.create.topics.enable": "false", "delete.topic.grace.ms": 0, "log.cleaner.backoff.ms": 100,
                   "offsets.topic.num.partitions": 1}


class Exited(Exception):
    """The broker's process has ended."""


class WentOffline(Exception):
    """The broker goes on without its second directory."""


def data_directories(folder):
    return [path for path in (folder / "data", folder / "second") if path.exists()]


def copy_directories(source, target):
    """The data directories in one folder, into another."""
    target.mkdir(exist_ok=True)
    run(["cp", "-a", "--sparse=always", *data_directories(source), target], BOUND_SECONDS)


class Broker:
    def __init__(self, folder, ports, has_second):
        """`ports` are for clients, peers and the admin server."""
        self.folder, self.data = folder, folder / "data"
        self.second = folder / "second" if has_second else None
        self.needs_second = has_second  # whether a wait ends when that directory goes offline
        self.is_stopping = False
        self.port, peer_port, self.admin_port = ports
        self.peers = f"1@127.0.0.1:{peer_port}"
        self.process = None
        self._connection = None
        self._starts = 0
        self._fault_seconds, self._fault_end = 0, None
        settings = SETTINGS | {"data_dir": self.data, "listeners": f"PLAINTEXT://127.0.0.1:{self.port}", "cluster_peers": self.peers,
                               "peer_listener": f"127.0.0.1:{peer_port}", "admin_listener": f"127.0.0.1:{self.admin_port}"}
        lines = [f"{key}: {value}\n" for key, value in settings.items()]
        if has_second:
            lines.append(f"data_dirs: [{self.second}]\n")
        lines += ["broker_defaults:\n", *(f"  {key}: {value}\n" for key, value in BROKER_DEFAULTS.items())]
        (folder / "kept").mkdir(parents=True)
        (folder / "kronika.yaml").write_text("".join(lines))
        (folder / "write_cache").write_text("write back\n")
        (folder / "meminfo").write_text("MemTotal: 8388608 kB\nDirty: 0 kB\n")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process:
            self.kill()

    def format(self):
        (self.folder / "founding").write_text(run([BINARY, "format", "--brokers", self.peers], BOUND_SECONDS).stdout)
        run([BINARY, "format", "--config", self.folder / "kronika.yaml", "--from", self.folder / "founding"], BOUND_SECONDS)
        if self.second:
            self.second.mkdir(exist_ok=True)  # as a mount point

    def start(self):
        self._starts += 1
        self.is_stopping = False
        self.process = Process([BINARY, "start", "--config", self.folder / "kronika.yaml"], self.folder / f"start-{self._starts}.log",
                               {"LD_PRELOAD": str(LIBRARY), "DISK_SWEEP": str(self.folder)})
        self.ask("Metadata", 4, topics=[])

    def stop(self):
        """Raises Exited unless the exit code is 0."""
        self.is_stopping = True
        if self._end(signal.SIGTERM) != 0:
            raise Exited

    def kill(self):
        self._end(signal.SIGKILL)

    def _end(self, number):
        self._disconnect()
        self.process.signal(number)
        return self.process.wait(BOUND_SECONDS)

    def copy_data_while_paused(self, target):
        """The copy is what a kill at this moment would leave."""
        self.process.signal(signal.SIGSTOP)
        try:
            self.wait(lambda: os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOHANG | os.WNOWAIT), "it pauses")
            copy_directories(self.folder, target)
        finally:  # the trial goes on after WentOffline
            self.process.signal(signal.SIGCONT)

    def plan_fault(self, call, place, error, nth, seconds):
        """For the next starts. Nothing fails before arm()."""
        (self.folder / "fault").write_text(f"{call} {place} {error} {nth} {int(seconds * 1000)}\n")
        self._fault_seconds = seconds

    def arm(self):
        (self.folder / "armed").touch()

    def remove_fault(self):
        (self.folder / "fault").unlink()

    def fault_has_fired(self):
        return (self.folder / "fired").exists()

    def seconds_since_fault(self):
        return time.time() - (self.folder / "fired").stat().st_mtime

    def fault_is_over(self):
        if self._fault_end is None and self.fault_has_fired():
            self._fault_end = time.monotonic() + self._fault_seconds
        return self._fault_end is not None and time.monotonic() >= self._fault_end

    def note(self, phase):
        """Marks the beginning of a phase in the trace."""
        with (self.folder / "trace").open("a") as trace:
            trace.write(f"phase\t{phase}\n")

    def trace(self):
        return [line.split("\t") for line in (self.folder / "trace").read_text().splitlines()]

    def expect_second(self):
        """Raises WentOffline if the present process has run without its second directory."""
        if self.needs_second and f"{self.second} is offline" in self.process.output():
            raise WentOffline

    def wait(self, condition, what):
        """As wait_for, but raises Exited or WentOffline as soon as that has happened. The pauses grow with the wait."""
        begin = time.monotonic()

        def holds():
            if not self.process.running():
                raise Exited
            self.fault_is_over()  # starts its clock
            if not (value := condition()):
                self.expect_second()
                time.sleep(min((time.monotonic() - begin) / 10, 0.5))
            return value
        return wait_for(holds, BOUND_SECONDS, what, POLL_SECONDS)

    def ask(self, api, version, accepted=(), **request):
        """Repeats a request about one partition or topic until it succeeds or gets an `accepted` error. Returns that part of the answer."""
        last = None

        def answered():
            nonlocal last
            try:
                self._connection = self._connection or wire.Connection(self.port, BOUND_SECONDS)
                answer = APIS[api].ask(self._connection, version, **request)
                told = innermost(answer["results"][0] if api == "AlterReplicaLogDirs" else answer)
            except OSError as error:
                self._disconnect()
                last = error
                return None
            last = ERROR_NAMES[told["error_code"]] if told["error_code"] else None
            return told if last is None or last in accepted else None

        try:
            return self.wait(answered, f"{api} succeeds")
        except AssertionError as error:
            raise AssertionError(f"{error} (last: {last})") from None

    def _disconnect(self):
        if self._connection:
            self._connection.socket.close()
        self._connection = None

    def metric(self, name):
        def read():
            connection = http.client.HTTPConnection("127.0.0.1", self.admin_port, timeout=BOUND_SECONDS)
            try:
                connection.request("GET", "/metrics")
                return connection.getresponse().read().decode().partition(f"\n{name} ")[2].partition("\n")[0]
            except (OSError, http.client.HTTPException):
                return None
            finally:
                connection.close()
        return float(self.wait(read, f"the admin port reports {name}"))

    def second_is_online(self):
        return self.metric(f'kronika_data_dir_online{{path="{self.second}"}}') == 1

    def health(self):
        done = run([BINARY, "cluster", "health", "-b", f"127.0.0.1:{self.port}"], BOUND_SECONDS, check=False)
        return done.stdout + done.stderr
