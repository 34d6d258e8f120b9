"""The soak test's cluster. Each broker has a tmpfs and a proxy to the store of its own, and questions are repeated through faults."""

import json
import subprocess
import time

from cluster import BINARY, Kronika
from counters import Counters
from fault_proxy import FaultProxy
from process import run, wait_for

MIB = 2**20
DISK_BYTES, RESERVE_BYTES = 768 * MIB, 64 * MIB
PATIENCE = 300  # seconds; the bounds of time have tests of their own
TIERED, LOCAL = "tiered", "local"  # the topics of `kronika verify write`
COUNTED = ("balance_moves", "checkpoints", "compaction_records_removed", "consumer_group_generations", "installs_received",
           "quota_throttle_seconds", "scrub_passes", "segment_repairs", "share_dead_letters", "storage_deleted_objects")


class SoakCluster(Kronika):
    def __init__(self, brokers, settings, folder):
        super().__init__(brokers, settings, folder)
        self.folder = folder
        self.proxies = []
        self._counters = Counters(self, {name: f"kronika_{name}_total" for name in COUNTED})
        self._running = set(range(brokers))
        self._last_answer = ""
        self._began = time.monotonic()

    def prepare(self, store, add_cleanup):
        for broker in range(self.brokers):
            self.data(broker).mkdir(parents=True)
            run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", self.data(broker)])
            add_cleanup(run, ["umount", "-l", self.data(broker)])
            self.proxies.append(FaultProxy(store.port))
            add_cleanup(self.proxies[-1].close)
        self.found()
        for broker, port in enumerate(proxy.port for proxy in self.proxies):
            self.configure(broker, storage_endpoint=f"http://127.0.0.1:{port}", log_file=self.folder / f"broker{broker + 1}.log")

    def report(self, text):
        print(f"{time.strftime('%H:%M:%S', time.gmtime())} {time.monotonic() - self._began:5.0f} s  {text}", flush=True)

    def until(self, condition, what):
        """Like wait_for. A broker that does not answer is asked again, and one that ends by itself fails the test."""
        def attempt():
            for broker in self._running:
                assert self.exit_code(broker) is None, f"broker {broker + 1} ended with {self.exit_code(broker)}: {self.log(broker)}"
            try:
                return condition()
            except (OSError, subprocess.TimeoutExpired) as error:
                self._last_answer = str(error)
                return None
        try:
            return wait_for(attempt, PATIENCE, what, 2)
        except AssertionError:
            self.report(f"the last answer was: {self._last_answer}")
            raise

    def attempt(self, *words, admin=False, stdin=None):
        """Runs a command once. With `admin` it goes to the first broker's admin port."""
        words = [str(word) for word in words]
        if admin:
            done = run([BINARY, *words, "--admin", f"127.0.0.1:{self.admin_port(0)}"], PATIENCE, check=False)
        else:
            done = self.command(*words, seconds=PATIENCE, check=False, stdin=stdin)
        self._last_answer = f"{' '.join(words)}: exit code {done.returncode}\n{done.stdout}{done.stderr[-3000:]}"
        return done

    def succeed(self, *words, **options):
        """Repeats a command until its exit code is 0, and returns its output."""
        def succeeded():
            done = self.attempt(*words, **options)
            return done.returncode == 0 and done
        return self.until(succeeded, f"`kronika {' '.join(map(str, words))}` succeeds").stdout

    def ask(self, *words, **options):
        return json.loads(self.succeed(*words, "--format", "json", **options))

    def partitions(self, topic):
        return self.ask("topic", "describe", topic)["partitions"]

    def leaders(self, topic):
        """Of each partition the leader's index, once all have one."""
        def known():
            nodes = [each["leader"] or -1 for each in self.partitions(topic)]
            return min(nodes) > 0 and [node - 1 for node in nodes]
        return self.until(known, f"every partition of {topic} has a leader")

    def verify(self, history):
        """The verdict of `kronika verify check`, which gets no second try."""
        return self.command("verify", "check", history, "--settle-seconds", "120", seconds=900).stdout.strip()

    def kill(self, broker):
        self.until(lambda: self._counters.note(broker) or True, f"broker {broker + 1} serves its metrics")
        self._running.remove(broker)
        super().kill(broker)

    def revive(self, broker):
        self.restart(broker)
        self._running.add(broker)

    def totals(self):
        """The counters of COUNTED, summed over all brokers and their restarts."""
        totals = self.until(self._counters.totals, "the brokers serve their metrics")
        return {name: sum(each[name] for each in totals) for name in COUNTED}
