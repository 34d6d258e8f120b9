"""The soak test's faults. Each is a context manager for one broker: it yields once the cluster has reacted, and undoes the fault."""

import contextlib
import errno
import os
import shutil

from process import Process
from soak_cluster import LOCAL, RESERVE_BYTES, TIERED

WARNED = 10  # the exit code of `cluster health --strict`
CAUSES = {"slow_disk": "has a slow disk", "hanging_journal": "serves no clients because", "no_bucket": "cannot use the bucket",
          "short_disk": "is low on disk space"}  # what health says of each reason


class Faults:
    def __init__(self, cluster, effects):
        self._cluster, self._effects = cluster, effects

    def all(self):
        return [self.slow_disk, self.hanging_disk, self.refused_bucket, self.silent_bucket, self.short_disk, self.full_disk,
                self.lost_indexes, self.kill_until_replaced, self.kill_all]

    @contextlib.contextmanager
    def slow_disk(self, broker):
        with self._delay(broker, "fdatasync,fsync", 0.8):
            self._await_handover(broker, "slow_disk")
            yield

    @contextlib.contextmanager
    def hanging_disk(self, broker):
        with self._delay(broker, "fdatasync,fsync,pwrite64,pwritev,pwritev2", 2000):
            self._await_handover(broker, "hanging_journal")
            self._cluster.until(lambda: self._cluster.metric(broker, "kronika_ready") == 0, "the hanging broker is not ready")
            self._await_replacement(broker)
            yield
            # Its catalogs still name objects that retention has deleted since.
            findings = self._cluster.attempt("cluster", "check", admin=True).stdout
            assert "the broker's disk hangs" in findings and "the bucket is missing" not in findings, findings
            warnings = self._cluster.attempt("cluster", "health").stderr
            assert f"broker {broker + 1} {CAUSES['no_bucket']}" not in warnings, warnings

    @contextlib.contextmanager
    def refused_bucket(self, broker):
        """The broker is also killed, and starts without its bucket."""
        proxy = self._cluster.proxies[broker]
        try:
            proxy.faults.refuse = True
            proxy.reset()
            self._await_handover(broker, "no_bucket")
            self._crash(broker)
            yield
        finally:
            proxy.heal()

    @contextlib.contextmanager
    def silent_bucket(self, broker):
        """The requests that were held back reach the store afterwards."""
        proxy = self._cluster.proxies[broker]
        try:
            proxy.faults.cut()
            self._await_handover(broker, "no_bucket")
            yield
        finally:
            proxy.heal()

    @contextlib.contextmanager
    def short_disk(self, broker):
        """The broker is also killed, and starts inside its reserve."""
        with self._fill(broker, RESERVE_BYTES // 4):
            self._crash(broker)
            yield

    def full_disk(self, broker):
        return self._fill(broker, 0)

    @contextlib.contextmanager
    def lost_indexes(self, broker):
        """All of the running broker's, also those of active segments."""
        lost = self._cluster.until(lambda: list(self._cluster.data(broker).glob("topics/*/*index")), "the broker has indexes")
        for index in lost:
            index.unlink(missing_ok=True)
        yield
        kept = [index for index in lost if index.parent.name.startswith(f"{LOCAL}-")]  # other topics drop their segments soon

        def rebuilt():
            self._cluster.attempt("cluster", "check", LOCAL, admin=True)
            return all(index.exists() or not index.with_suffix(".log").exists() for index in kept)
        self._cluster.until(rebuilt, "the indexes are rebuilt")
        self._effects["indexes rebuilt"] += sum(index.exists() for index in kept)

    @contextlib.contextmanager
    def kill_until_replaced(self, broker):
        self._cluster.kill(broker)
        self._await_replacement(broker)
        yield
        self._cluster.revive(broker)

    @contextlib.contextmanager
    def kill_all(self, broker):
        """`broker` returns last, and has missed what happened meanwhile."""
        self._cluster.kill(broker)
        self._crash(*(other for other in range(self._cluster.brokers) if other != broker))
        yield
        self._cluster.revive(broker)

    def _crash(self, *brokers):
        for broker in brokers:
            self._cluster.kill(broker)
        for broker in brokers:
            self._cluster.revive(broker)

    def _delay(self, broker, calls, seconds):
        return Process(["strace", "-f", "-p", self._cluster.pid(broker), "-o", os.devnull, "-e", f"trace={calls}",
                        "-e", f"inject={calls}:delay_enter={int(seconds * 1e6)}"], self._cluster.folder / "strace.log")

    @contextlib.contextmanager
    def _fill(self, broker, bytes_left):
        ballast = self._cluster.data(broker) / "ballast"

        def filled():
            """Also takes what the broker frees, until it has noticed."""
            with ballast.open("ab") as file:
                while (excess := shutil.disk_usage(ballast).free - bytes_left) > 0:
                    try:
                        os.posix_fallocate(file.fileno(), ballast.stat().st_size, min(excess, RESERVE_BYTES))
                    except OSError as error:
                        if error.errno != errno.ENOSPC:
                            raise
            return self._is_unfit(broker, "short_disk")
        try:
            self._cluster.until(filled, f"broker {broker + 1} notices its full disk")
            self._await_handover(broker, "short_disk")
            yield
        finally:
            ballast.unlink(missing_ok=True)

    def _is_unfit(self, broker, reason):
        return f'kronika_broker_unfit{{reason="{reason}"}} 1' in self._cluster.get(broker, "/metrics")

    def _await_handover(self, broker, reason):
        cluster, name = self._cluster, f"broker {broker + 1}"
        cluster.until(lambda: self._is_unfit(broker, reason), f"{name} is unfit for {reason}")
        cluster.until(lambda: broker not in cluster.leaders(TIERED), f"{name} hands its partitions over")

        def named():
            health = cluster.attempt("cluster", "health", "--strict")
            return health.returncode == WARNED and f"{name} {CAUSES[reason]}" in health.stdout + health.stderr
        cluster.until(named, f"health names {name} and the cause")
        cluster.report("  it has handed over, and health names the cause")

    def _await_replacement(self, broker):
        self._cluster.until(lambda: all(broker + 1 not in each["replicas"] for each in self._cluster.partitions(TIERED)),
                            f"the balancer replaces the replicas of broker {broker + 1}")
        self._cluster.report("  its replicas are replaced")
