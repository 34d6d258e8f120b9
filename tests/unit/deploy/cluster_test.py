"""deploy/cluster.sh with a stand-in for the program: arguments, process ids, exit codes, and that it may be repeated.

Seen to fail: with the comparison of start times removed from pid_of, test_a_foreign_process_is_left_alone ends a
process that the cluster never started. With a founding that is taken as it is,
test_a_founding_that_was_cut_short_is_not_taken_for_other_ports. With a `must_run` that takes nobody for ending,
test_one_that_was_killed_a_moment_ago_is_started_when_it_has_ended. With numbers that are not read as decimal,
test_numbers_with_leading_zeros.
"""

import contextlib
import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests" / "support"))
import ports  # noqa: E402
import results  # noqa: E402
from process import run, wait_for  # noqa: E402

SCRIPT = ROOT / "deploy" / "cluster.sh"
FAKE = Path(__file__).resolve().parent / "fake_kronika.py"


def clients_of(port):
    """How many sockets of this machine are connected to the TCP port on IPv4."""
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(row[2].endswith(f":{port:04X}") and row[3] == "01" for row in rows)


def is_waited_for(file):
    """Whether `flock` runs with the file open. In a container, /proc/locks would hide the lock, whose `flock` has ended."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "comm").read_text() == "flock\n" and any(each.samefile(file) for each in (process / "fd").iterdir()):
                return True
    return False


class ClusterTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.dir = Path(folder.name) / "cluster"
        self.port = ports.base_port(3)
        self.addCleanup(self.cluster, "stop", check=False)

    def cluster(self, *words, check=True, founding=()):
        return run([SCRIPT, *words, "--dir", self.dir, *founding], check=check, environment={"KRONIKA_BIN": str(FAKE)})

    def start(self, *more, check=True):
        return self.cluster("start", *more, check=check, founding=("-n", "2", "--base-port", str(self.port)))

    def pid(self, broker):
        return int((self.dir / f"node{broker}" / "pid").read_text().split()[0])

    def test_start_status_stop(self):
        self.assertIn(f"bootstrap: 127.0.0.1:{self.port},127.0.0.1:{self.port + 1}", self.start().stdout)
        status = self.cluster("status").stdout
        self.assertEqual(2, status.count("ready"), status)
        self.cluster("stop")
        down = self.cluster("status", check=False)
        self.assertEqual(10, down.returncode)
        self.assertTrue((self.dir / "node0" / "data" / "identity").exists())

    def test_again_changes_nothing(self):
        self.start()
        before = [self.pid(0), self.pid(1)]
        self.start()
        self.assertEqual(before, [self.pid(0), self.pid(1)])
        self.cluster("stop")
        self.cluster("stop")
        self.start()

    def test_a_new_broker_gets_all_settings_and_is_stopped_though_it_was_refused(self):
        self.start()
        first = self.dir / "node0" / "kronika.yaml"
        settings = "peer_transport: grpc\nbroker_defaults:\n  num.partitions: 3\n"
        first.write_text(settings + first.read_text())
        self.assertIn("node2/kronika.log", self.cluster("grow", check=False).stderr)
        new = (self.dir / "node2" / "kronika.yaml").read_text()
        self.assertTrue(new.endswith(f":{self.port + 102}\n{settings}shards: 0\n"), new)
        pid = self.pid(2)
        self.cluster("stop")
        self.assertFalse(Path(f"/proc/{pid}").exists())

    def test_kill_restart_pause_resume(self):
        self.start()
        first = self.pid(1)
        self.cluster("kill", "1")
        self.assertFalse(Path(f"/proc/{first}").exists())
        self.assertIn("exit code 137: signal 9", wait_for(lambda: self.cluster("status", check=False).stdout, 5, "status"))
        self.assertEqual(1, self.cluster("kill", "1", check=False).returncode)
        self.cluster("restart", "1")
        self.assertNotEqual(first, self.pid(1))
        self.cluster("pause", "1")
        self.assertIn("paused", self.cluster("status", check=False).stdout)
        self.cluster("resume", "1")
        self.assertEqual(0, self.cluster("status").returncode)
        self.cluster("pause", "1")
        self.cluster("stop")  # a paused broker ends, too

    def test_a_broker_that_does_not_hear_is_killed(self):
        (self.dir / "node0").mkdir(parents=True)
        (self.dir / "node0" / "deaf").touch()
        self.start()
        pid = self.pid(0)
        self.assertIn("KILL", self.cluster("stop", "--timeout", "1").stdout)
        self.assertFalse(Path(f"/proc/{pid}").exists())

    def test_a_broker_that_dies_is_told_with_its_log(self):
        (self.dir / "node1").mkdir(parents=True)
        (self.dir / "node1" / "die").touch()
        failed = self.start(check=False)
        self.assertEqual(1, failed.returncode)
        reason = "exit code 7: kronika: the journal could not be synced\n"
        self.assertIn(reason, failed.stderr)
        self.assertIn("was late", failed.stderr)
        self.assertIn(reason, self.cluster("status", check=False).stdout)

    def test_a_port_that_is_taken_is_found_without_the_brokers_words(self):
        (self.dir / "node1").mkdir(parents=True)
        (self.dir / "node1" / "die").touch()
        self.assertNotIn("stop the process that uses it", self.start(check=False).stderr)
        with socket.create_server(("127.0.0.1", self.port + 1)):
            self.assertIn("stop the process that uses it", self.start(check=False).stderr)

    def test_the_one_that_died_is_told_and_not_who_waits_for_it(self):
        for broker, file in ((0, "lists"), (1, "die")):
            (self.dir / f"node{broker}").mkdir(parents=True)
            (self.dir / f"node{broker}" / file).write_text("[1]")
        failed = self.start(check=False)
        self.assertEqual(1, failed.returncode)
        self.assertIn("broker 1 ended with exit code 7", failed.stderr)

    def test_one_that_was_killed_a_moment_ago_is_started_when_it_has_ended(self):
        self.start()
        ending = self.pid(1)
        os.kill(ending, signal.SIGSTOP)  # there, and no answer from it: as a process that is about to end
        starting = subprocess.Popen([SCRIPT, "start", "--dir", self.dir], env={**os.environ, "KRONIKA_BIN": str(FAKE)},
                                    stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        wait_for(lambda: clients_of(self.port + 553), 10, "the script asks broker 1")
        os.kill(ending, signal.SIGKILL)
        said = starting.communicate(timeout=30)[0]
        self.assertEqual(0, starting.returncode, said)
        self.assertIn("broker 1 was running but has exited; restarting it", said)
        self.assertNotEqual(ending, self.pid(1))

    def test_an_exit_code_appears_whole_on_a_slow_disk(self):
        slow_echo = '() { [[ $1 != 137 ]] || sleep 0.3; builtin echo "$@"; }'
        run([SCRIPT, "start", "--dir", self.dir, "-n", "1", "--base-port", str(self.port)],
            environment={"KRONIKA_BIN": str(FAKE), "BASH_FUNC_echo%%": slow_echo})
        os.kill(self.pid(0), signal.SIGKILL)
        noted = self.dir / "node0" / "exit_code"
        wait_for(noted.exists, 20, "the exit code is noted", 0.01)
        self.assertEqual("137\n", noted.read_text())

    def test_a_late_exit_code_is_not_taken_for_that_of_the_next_process(self):
        self.start()
        self.check_waits_for_the_supervisor("start")
        self.check_waits_for_the_supervisor("restart", "1")

    def check_waits_for_the_supervisor(self, *words):
        folder, first = self.dir / "node1", self.pid(1)
        supervisor = int(Path(f"/proc/{first}/stat").read_text().rpartition(")")[2].split()[1])
        os.kill(supervisor, signal.SIGSTOP)
        os.kill(first, signal.SIGKILL)
        with subprocess.Popen([SCRIPT, *words, "--dir", self.dir], env={**os.environ, "KRONIKA_BIN": str(FAKE)}) as script:
            try:
                wait_for(lambda: script.poll() is not None or is_waited_for(folder / "started"), 30, "the script waits or ends")
                self.assertEqual(first, self.pid(1))
            finally:
                os.kill(supervisor, signal.SIGCONT)
        self.assertEqual(0, script.returncode)
        self.assertNotEqual(first, self.pid(1))
        self.assertFalse((folder / "exit_code").exists())

    def test_start_waits_until_all_are_listed(self):
        (self.dir / "node1").mkdir(parents=True)
        (self.dir / "node1" / "lists").write_text("[2]")
        failed = self.start("--timeout", "1", check=False)
        self.assertEqual(1, failed.returncode)
        self.assertIn("broker 1 is not ready", failed.stderr)

    def test_a_foreign_process_is_left_alone(self):
        self.start()
        self.cluster("kill", "0")
        foreign = subprocess.Popen(["sleep", "60"])
        self.addCleanup(foreign.wait)
        self.addCleanup(foreign.kill)
        pid_file = self.dir / "node0" / "pid"
        pid_file.write_text(f"{foreign.pid}\n")
        self.cluster("stop")
        self.assertIsNone(foreign.poll())

    def test_another_size_or_port_is_refused(self):
        self.start()
        for words in (("-n", "3"), ("--base-port", "9092"), ("--set", "log_level=debug")):
            self.assertEqual(1, self.cluster("start", *words, check=False).returncode, words)

    def test_a_founding_that_was_cut_short_is_not_taken_for_other_ports(self):
        self.start()
        self.cluster("stop")
        (self.dir / "cluster").unlink()
        refused = self.cluster("start", check=False, founding=("-n", "2", "--base-port", str(self.port + 2)))
        self.assertEqual(1, refused.returncode)
        self.assertRegex(refused.stderr, "incomplete bootstrap for .*: remove the directory, or use the same ports")
        self.start()

    def test_settings_reach_the_node_files(self):
        self.start("--set", "journal_files=4", "--set", "topic_defaults={segment.bytes: 1000}")
        written = (self.dir / "node1" / "kronika.yaml").read_text()
        self.assertIn("journal_files: 4\ntopic_defaults: {segment.bytes: 1000}\n", written)

    def test_any_current_folder(self):
        before = os.getcwd()
        self.addCleanup(os.chdir, before)
        self.dir.mkdir()
        os.chdir(self.dir)
        self.start()

    def test_usage(self):
        for words in ((), ("dance",), ("kill",), ("start", "1"), ("-n", "0", "start"), ("-n",), ("--fast", "start"),
                      ("--base-port", "x", "start"), ("--set", "key", "start")):
            self.assertEqual(2, run([SCRIPT, *words], check=False).returncode, words)
        self.start()
        for words in (("kill", "2"), ("kill", "x"), ("logs", "7"), ("kill", "0", "1")):
            self.assertEqual(2, self.cluster(*words, check=False).returncode, words)

    def test_numbers_with_leading_zeros(self):
        self.assertEqual("", self.start("--timeout", "08").stderr)
        for words in (("kill", "08"), ("logs", "09")):
            told = self.cluster(*words, check=False)
            self.assertEqual((2, True), (told.returncode, told.stderr.startswith("cluster: ")), told.stderr)
        self.assertIn("of 2 brokers, not 8", self.cluster("-n", "08", "status", check=False).stderr)
        self.cluster("kill", "01")
        self.assertIn("exit code 137", self.cluster("status", check=False).stdout)

    def test_help(self):
        for script in (SCRIPT, SCRIPT.with_name("quickstart.sh"), ROOT / "tests" / "golden" / "capture.sh"):
            for word in ("-h", "--help"):
                told = run([script, word], check=False)
                self.assertEqual((0, ""), (told.returncode, told.stderr), script)
                self.assertIn(script.name, told.stdout)
            told = run([script, "dance"], check=False)
            self.assertEqual((2, ""), (told.returncode, told.stdout), script)
            self.assertTrue(told.stderr.startswith(script.stem + ": unknown"), told.stderr)

    def test_without_a_cluster(self):
        self.assertEqual(0, self.cluster("stop").returncode)
        self.assertEqual(1, self.cluster("status", check=False).returncode)
        self.assertEqual(1, self.cluster("kill", "0", check=False).returncode)

    def test_without_the_program(self):
        failed = run([SCRIPT, "start", "--dir", self.dir], check=False, environment={"KRONIKA_BIN": "/nowhere/kronika"})
        self.assertEqual(1, failed.returncode)
        self.assertIn("build it first", failed.stderr)


if __name__ == "__main__":
    results.main()
