"""Builds test programs with mutants in a scratch tree, from the objects and commands of a finished build, which it only reads.

Only units with a mutant are compiled again, without optimization. Ninja runs the steps, so a second run repeats only what has changed.
"""

import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import conditions

HERE = Path(__file__).resolve().parent
INCLUDED_SOURCE = re.compile(r'^#include "(.+\.cc)"', re.MULTILINE)


def escaped(path):
    return re.sub(r"([$ :])", r"$\1", str(path))


class Scratch:
    def __init__(self, root, build, folder):
        self.root, self.build, self.folder = root, build, folder
        self.sources = folder / "src"
        self.steps = ["rule run\n  command = $line\n  description = $out\n  depfile = $headers\n"]
        self.replaced = {}  # an object or archive of the build -> its counterpart here

    def add_step(self, output, inputs, words):
        line = f"cd {shlex.quote(str(self.build))} && rm -f {shlex.quote(str(output))} && {shlex.join(map(str, words))}"
        self.steps.append(f"build {escaped(output)}: run {' '.join(escaped(self.build / each) for each in inputs)}\n"
                          f"  line = {line.replace('$', '$$')}\n" + (f"  headers = {escaped(output)}.d\n" if "-MMD" in words else ""))
        return output

    def write_sources(self, mutants):
        files = {each.file for each in mutants}
        for stale in set(self.sources.rglob("*.cc")) - {self.sources / file for file in files}:
            stale.unlink()
        for file in files:
            own = {number: each for number, each in enumerate(mutants) if each.file == file}
            path, text = self.sources / file, conditions.instrument((self.root / file).read_text(), own)
            path.parent.mkdir(parents=True, exist_ok=True)
            if not path.exists() or path.read_text() != text:
                path.write_text(text)
        return files

    def add_objects(self, files):
        """Returns the compiler."""
        left = set(files)
        for entry in json.loads((self.build / "compile_commands.json").read_text()):
            source, name = Path(entry["file"]), os.path.relpath(entry["file"], self.root)
            mutated = files & {name, *INCLUDED_SOURCE.findall(source.read_text() if source.exists() else "")}
            if not mutated:
                continue
            left -= mutated
            compiler, *words = shlex.split(entry["command"])
            flags, original = words[:words.index("-o")], words[words.index("-o") + 1]
            output = self.folder / "out" / original
            self.replaced[original] = self.add_step(output, [self.sources / each for each in sorted(mutated)], [
                compiler, f"-I{self.sources}", *flags, "-O0", "-g0", "-w", "-include", HERE / "switch.h", "-MMD", "-MF", f"{output}.d",
                "-o", output, "-c", self.sources / name if name in files else source])
        if left:
            raise SystemExit(f"{self.build} does not compile {', '.join(sorted(left))}")
        return compiler

    def add_archive(self, name, words):
        if self.replaced.keys() & words:
            output, objects = self.folder / "out" / name, [self.replaced.get(word, word) for word in words if word.endswith(".o")]
            self.replaced[name] = self.add_step(output, objects, ["ar", "qcs", output, *objects])

    def add_program(self, name, words, switch):
        words = [str(self.replaced.get(word, word)) for word in words]
        output = self.folder / "out" / name
        words[words.index("-o") + 1] = str(output)
        words.insert(1, str(switch))
        words = [re.sub(r"(?<=--dependency-file=).*", os.devnull, word) for word in words]
        return self.add_step(output, [word for word in words if word.endswith((".o", ".a"))], words)

    def make(self, mutants, programs):
        """{program: its copy with mutants}, for those of `programs` that link GoogleTest and a mutated unit."""
        compiler = self.add_objects(self.write_sources(mutants))
        switch = self.folder / "switch.o"
        self.add_step(switch, [HERE / "switch.cc", HERE / "switch.h"],
                      [compiler, "-std=c++20", f"-I{HERE.parents[1]}", "-o", switch, "-c", HERE / "switch.cc"])
        listing = json.loads(subprocess.check_output(["ninja", "-t", "compdb"], cwd=self.build))
        commands = {entry["output"]: entry["command"] for entry in listing}
        for name, command in commands.items():
            if name.endswith(".a"):
                self.add_archive(name, shlex.split(command))
        copies = {}
        for program in sorted(programs):
            name = os.path.relpath(program, self.build.resolve())
            link = next((part for part in commands.get(name, "").split(" && ") if " -o " in part), "")
            if "gtest" in link and self.replaced.keys() & shlex.split(link):
                copies[program] = self.add_program(name, shlex.split(link), switch)
        (self.folder / "build.ninja").write_text("\n".join(self.steps))
        if subprocess.run(["ninja", "-j", str(os.cpu_count())], cwd=self.folder, check=False).returncode:
            raise SystemExit(f"the mutants could not be built; is {self.build} up to date?")
        return copies
