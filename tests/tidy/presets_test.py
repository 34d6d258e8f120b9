"""Configures the project for an editor and for a packager, and checks how each file would be compiled. Nothing is built."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tree import Tree

ROOT = Path(__file__).resolve().parents[2]
CMAKE_INSTALLATION = Path(shutil.which("cmake")).resolve().parents[1]


def configure(*options):
    """[(file, its flags of optimisation and debug information)]"""
    environment = {name: value for name, value in os.environ.items() if name not in ("CFLAGS", "CXXFLAGS", "CMAKE_BUILD_TYPE")}
    with tempfile.TemporaryDirectory() as build:
        subprocess.run(["cmake", *options, "-S", ROOT, "-B", build], cwd=ROOT, env=environment, stdout=subprocess.DEVNULL, check=True)
        entries = json.loads(Path(build, "compile_commands.json").read_text())
    return [(os.path.relpath(entry["file"], ROOT), re.findall(r"(?<= )(?:-[Og]|-fno-)\S*", entry["command"])) for entry in entries]


class Debug(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.files = configure("--preset", "debug")

    def test_every_source_file_is_in_the_compilation_database(self):
        missing = set(Tree(ROOT).files((".cc",))) - {file for file, _ in self.files}
        self.assertEqual(set(), missing, "clangd would guess their flags: add them to a target, or to kronika_editor_sources()")

    def test_every_file_has_variables_and_no_optimisation(self):
        self.assertEqual([], [entry for entry in self.files if entry[1] != ["-g"]])


class Packager(unittest.TestCase):
    def test_flags_without_a_preset_reach_every_file(self):
        files = configure("-GNinja", "-DCMAKE_CXX_FLAGS=-g -O2", "-DKRONIKA_TEST_BUILD=ON")
        self.assertTrue(files)
        self.assertEqual([], [entry for entry in files if entry[1] != ["-g", "-O2"]])

    @unittest.skipUnless((CMAKE_INSTALLATION / "conda-meta").exists(), "this CMake is not conda-forge's")
    def test_no_library_comes_from_the_installation_of_cmake(self):
        with tempfile.TemporaryDirectory() as build:
            subprocess.run(["cmake", "--preset", "dev", "-B", build], cwd=ROOT, stdout=subprocess.DEVNULL, check=True)
            rules = Path(build, "build.ninja").read_text()
        self.assertEqual(set(), set(re.findall(rf"{re.escape(str(CMAKE_INSTALLATION))}/(?:lib|include)\S*", rules)))


if __name__ == "__main__":
    unittest.main()
