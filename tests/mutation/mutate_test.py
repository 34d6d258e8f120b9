"""mutate.py: which conditions it finds, and a whole run on a sample project with a unit, a library and a sharded test program."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import conditions
import mutate

SAMPLE = {
    "CMakeLists.txt": r"""
cmake_minimum_required(VERSION 4.4)
project(sample CXX)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
enable_testing()
find_program(MOLD mold)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()
file(WRITE ${CMAKE_BINARY_DIR}/units/unit.cc "#include \"lib/price.cc\"\n")
include_directories(${CMAKE_SOURCE_DIR})
add_library(sample STATIC ${CMAKE_BINARY_DIR}/units/unit.cc lib/wait.cc)
add_executable(sample_test test.cc)
target_link_libraries(sample_test sample gtest_main gtest)
foreach(shard 0 1)
  file(CREATE_LINK sample_test ${CMAKE_BINARY_DIR}/shard${shard} SYMBOLIC)
  add_test(NAME shard${shard} COMMAND ${CMAKE_BINARY_DIR}/shard${shard} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(shard${shard} PROPERTIES LABELS unit ENVIRONMENT "GTEST_TOTAL_SHARDS=2;GTEST_SHARD_INDEX=${shard}")
endforeach()
""",
    "lib/price.cc": "int Price(int age) {\n  if (age < 6) return 0;\n  if (age > 64) return 5;\n"
                    "  if (age == 30) return 1;\n  return 9;\n}\n",
    "lib/wait.cc": "#include <unistd.h>\nvoid Wait(bool ready) {\n  if (ready) return;\n  pause();\n}\n",
    "test.cc": """
#include <gtest/gtest.h>
int Price(int age);
void Wait(bool ready);
TEST(Sample, Child) { EXPECT_EQ(Price(3), 0); }
TEST(Sample, Senior) { EXPECT_LE(Price(70), access("strict", F_OK) == 0 ? 5 : 9); }
TEST(Sample, Broken) { EXPECT_EQ(Price(30), 2); }
TEST(Sample, Ready) { Wait(true); }
""",
}


class Conditions(unittest.TestCase):
    def found(self, source):
        return [(each.condition, each.forced) for each in conditions.find("a.cc", source)]

    def test_each_operand_is_omitted(self):
        self.assertEqual([("a", "true"), ("F(b || c)", "true"), ('d == ")"', "false")], self.found('if (a && F(b || c) ||\n d == ")") {}'))
        self.assertEqual([("a", "false"), ("b", "false")], self.found("return a ||  // why\n b;"))
        self.assertEqual([("!a", "false")], self.found("if (auto a = F(); !a) {}"))

    def test_what_cannot_be_switched(self):
        self.assertEqual([], self.found("if constexpr (a) {} if (A* a = F()) return a && b ? 1 : 2; return a;  // if (a)"))


class Sample(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "lib").mkdir()
        for name, text in SAMPLE.items():
            (self.root / name).write_text(text)

    def mutate(self, *words):
        done = subprocess.run([sys.executable, mutate.__file__, "--root", self.root, "--grace-seconds=3", *words],
                              capture_output=True, text=True, check=False)
        self.assertEqual(3, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def test_the_draw(self):
        first, second = ([tuple(mutate.draw(self.root, ["lib"], 2, seed)) for seed in range(9)] for _ in range(2))
        self.assertEqual(first, second)
        self.assertGreater(len(set(first)), 1)
        self.assertEqual(["age > 64"], [each.condition for each in mutate.draw(self.root, ["lib/price.cc:3"], 60, 1)])

    def test_a_run_and_a_rerun_with_a_better_test(self):
        for command in ("cmake -G Ninja -B build/dev", "cmake --build build/dev"):
            subprocess.run(command.split(), cwd=self.root, stdout=subprocess.DEVNULL, check=True)
        output = self.mutate("lib")
        for text in ("price.cc:2 killed: Sample.Child fails", "wait.cc:3 killed: Sample.Ready times out", "ignoring Sample.Broken",
                     "lib/price.cc:3: `age > 64` is always false (survived", "2 killed, 1 survived, 1 unreached"):
            self.assertIn(text, output)
        (self.root / "strict").touch()
        output = self.mutate("--survivors")
        self.assertIn("no work to do", output)
        self.assertIn("3 killed, 0 survived, 1 unreached", output)
        self.assertNotIn("Sample.Child", output)
        self.assertEqual(SAMPLE, {name: (self.root / name).read_text() for name in SAMPLE})


if __name__ == "__main__":
    unittest.main()
