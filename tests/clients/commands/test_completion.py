"""`kronika completion` in the real shells: a line and Tab are typed at a terminal, and the shell says what it made of them."""

import os
import pty
import re
import select
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from cluster import BINARY, Kronika
from process import run, wait_for

CASES = {"top": "topic",
         "topic desc": "topic describe",
         "topic describe t -b host:1 --under-r": "topic describe t -b host:1 --under-replicated-partitions",
         "topic list --format y": "topic list --format yaml",
         "topic list --format=w": "topic list --format=wide",
         "broker list --profile ": "broker list --profile staging",
         "completion z": "completion zsh",
         "start --config no": "start --config node.yaml",
         "config check no": "config check node.yaml",
         "topic delete no": "topic delete no"}
LINE_START = "\x01"


@unittest.skipIf(Kronika.missing(), Kronika.missing())
class Completion(unittest.TestCase):
    def check(self, shell, setup):
        """`setup` loads the completion and makes the prompt `42>`."""
        if not shutil.which(shell[0]):
            self.skipTest(f"{shell[0]} is not installed")
        home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        (home / "node.yaml").touch()
        (home / "kronika").symlink_to(BINARY.resolve())
        (home / ".local/share/fish/generated_completions").mkdir(parents=True)  # else fish reads all manual pages
        (home / ".cache/fish/generated_completions").mkdir(parents=True)
        environment = {"HOME": str(home), "XDG_CONFIG_HOME": str(home / ".config"), "PATH": f"{home}:{os.environ['PATH']}",
                       "TERM": "dumb"}
        run([BINARY, "profile", "set", "staging", "-b", "host:1"], environment=environment)
        ours, theirs = pty.openpty()
        process = subprocess.Popen(["setsid", "--ctty", *shell], stdin=theirs, stdout=theirs, stderr=theirs, cwd=home, env=environment)
        for cleanup in (lambda: os.close(ours), lambda: os.close(theirs), process.wait, process.kill):
            self.addCleanup(cleanup)

        def answer(keys, pattern):
            seen = bytearray()

            def found():
                while select.select([ours], [], [], 0)[0]:
                    seen.extend(os.read(ours, 4096))
                return re.search(pattern, seen.decode(errors="replace"), re.DOTALL)
            os.write(ours, keys.encode())
            return wait_for(found, 60, seen, 0.01)
        answer(setup + "\n", "42>")
        for typed, completed in CASES.items():
            told = answer(f"kronika {typed}\t{LINE_START}echo 'li'ne \n", r"line kronika ([^\r\n]*).*42>")
            self.assertEqual(completed, told[1])

    def test_bash(self):
        self.check(["bash", "--norc"], 'source <(kronika completion bash); PS1=4"2>"')

    def test_zsh(self):
        self.check(["zsh", "-f"], 'bindkey -e; autoload compinit; compinit -i -D; source <(kronika completion zsh); PS1=4"2>"')

    def test_zsh_from_a_file(self):
        self.check(["zsh", "-f"], 'bindkey -e; mkdir -m 700 f; kronika completion zsh >f/_kronika; fpath+=(~/f); '
                                  'autoload compinit; compinit -i -D; PS1=4"2>"')

    def test_fish(self):
        self.check(["fish"], 'kronika completion fish | source; function fish_prompt; echo 4"2>"; end')

    def test_another_shell_is_refused(self):
        done = run([BINARY, "completion", "csh"], check=False)
        self.assertEqual((2, ""), (done.returncode, done.stdout))


if __name__ == "__main__":
    results.main()
