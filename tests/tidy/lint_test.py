"""Shows that each linter can fail, and that neither a recorded pass nor the list of older files hides a new finding."""

import json
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

import older_files
import records
from checks_test import TreeTest
from lint_cpp import Cpp
from lint_others import Go, JavaScript, Python, Shell
from tree import Tree

HERE = Path(__file__).resolve().parent


class LintTest(TreeTest):
    def use(self, linter):
        for name in linter.settings:
            self.write(name, (HERE.parents[1] / name).read_text())
        if reason := linter.missing(Tree(self.root)):
            self.skipTest(reason)
        self.linter = linter

    def lint(self, **files):
        return self.problems(self.linter, **files)

    def linted_batches(self, **files):
        with mock.patch.object(self.linter, "findings", return_value=[]) as findings:
            self.lint(**files)
        return sorted(call.args[1] for call in findings.call_args_list)


class ClangTidy(LintTest):
    def setUp(self):
        super().setUp()
        unit = self.root / "build/dev/units/wal_1.cc"
        self.write(unit, '#include "wal/a.cc"\n#include "wal/b.cc"\n')
        self.write("build/dev/compile_commands.json", json.dumps([{"file": str(unit), "command": f"g++ -std=c++23 -I{self.root}"}]))
        self.write("wal/a.h", "#pragma once\n")
        self.write("wal/a.cc", '#include "wal/a.h"\n')
        self.write("wal/b.cc", '#include "wal/a.h"\n')
        self.use(Cpp())

    def test_a_finding_planted_in_a_recent_file_with_a_pass_fails_the_command(self):
        def command(*words):
            return subprocess.run([sys.executable, HERE / "check.py", "lint_cpp", "--root", self.root, *words],
                                  capture_output=True, text=True, check=False)

        self.assertEqual(0, command("--record").returncode)
        self.assertEqual([], self.linted_batches())
        self.write("wal/b.cc", "int planted = 0;\n")
        for done in (command(), command("--record"), command()):
            self.assertEqual(1, done.returncode)
            self.assertIn("wal/b.cc:1: variable 'planted'", done.stdout)

    def test_a_changed_header_is_linted_without_its_users(self):
        self.assertEqual([["wal/a.cc", "wal/b.cc", "wal/a.h"]], self.linted_batches())
        self.record(self.linter)
        self.assertEqual([["wal/a.h"]], self.linted_batches(wal__a_h="#pragma once\nstruct B { B(int); };\n"))
        self.assert_one(self.lint(), "wal/a.h:2: single-argument")

    def test_files_outside_the_build(self):
        self.assertEqual(2, len(self.lint(base__c_h="struct C { C(int); };\n", tests__d_cc="int d = 0;\n")))

    def test_nothing_passes_in_a_unit_that_does_not_compile(self):
        older_files.write(Tree(self.root), {"wal/a.cc": 5})
        self.write("wal/a.cc", '#include "missing.h"\n')
        self.assert_one(self.record(self.linter), "'missing.h' file not found")
        self.assertEqual({}, records.read(Tree(self.root), Cpp.name))

    def test_the_long_form_ignores_passes_and_runs_the_analyzer(self):
        self.write("wal/b.cc", "int F() {\n  int* p = nullptr;\n  return *p;\n}\n")
        self.assertEqual([], self.record(self.linter))
        self.assert_one(self.problems(Cpp(long_form=True)), "wal/b.cc:3: Dereference of null pointer")

    def test_the_long_form_lints_an_older_file_but_begins_no_path_there(self):
        older_files.write(Tree(self.root), {"wal/a.cc": 0})
        self.write("wal/a.h", "#pragma once\ninline int Read(int* p) { return *p; }\n")
        self.write("wal/a.cc", '#include "wal/a.h"\nint F() { return Read(nullptr); }\n')
        self.assertEqual([], self.problems(Cpp(long_form=True)))
        self.write("wal/a.cc", '#include "wal/a.h"\nint planted = 0;\n')
        self.assert_one(self.problems(Cpp(long_form=True)), "wal/a.cc:2: variable 'planted'")


class Passes(LintTest):
    def setUp(self):
        super().setUp()
        self.use(Python())
        self.write("tests/a.py", "")

    def test_a_check_writes_nothing(self):
        before = Tree(self.root).names
        self.assertEqual([], self.lint())
        self.assertEqual(before, Tree(self.root).names)

    def test_new_settings_invalidate_them(self):
        self.record(self.linter)
        self.write(".ruff.toml", "")
        self.assertEqual([["tests/a.py"]], self.linted_batches())

    def test_an_interrupted_run_keeps_them(self):
        self.write("tests/later/b.py", "import os\n")
        run = self.linter.record(Tree(self.root))
        next(run)
        run.close()
        self.assertEqual([["tests/later/b.py"]], self.linted_batches())

    def test_a_linter_that_fails_gives_none(self):
        self.write(".ruff.toml", "not toml")
        self.assert_one(self.record(self.linter), "exited with code 2")
        self.assertEqual([["tests/a.py"]], self.linted_batches())

    def test_the_findings_of_an_older_file_only_decrease(self):
        older_files.write(Tree(self.root), {"tests/a.py": None})
        for text, problems in (("import os\n", 0), ("import os\nimport re\n", 2), ("\nimport os\n", 0), ("", 0), ("import os\n", 1)):
            self.write("tests/a.py", text)
            self.assertEqual((problems, problems), (len(self.record(self.linter)), len(self.lint())), text)


class Languages(LintTest):
    def test_annotations_outside_tests(self):
        self.use(Python())
        untyped = "def f(x):\n    return x\n"
        self.assert_one(self.lint(tests__b_py=untyped, bench__b_py=untyped), "bench/b.py:1:")

    def test_other_configuration_files_hide_nothing(self):
        self.use(Python())
        self.write("bench/ruff.toml", "[lint]\nselect = []\n")
        self.write("mypy.ini", "[mypy]\nignore_errors = True\n")
        self.assertEqual(2, len(self.lint(bench__b_py="import os\ndef f(x):\n    return x\n")))

    def test_shell(self):
        self.use(Shell())
        self.write(".shellcheckrc", "disable=all\n")
        older_files.write(Tree(self.root), {"old.sh": None})
        self.assert_one(self.lint(old_sh="#!/bin/sh\nls $1\n", new_sh="#!/bin/sh\nls $1\n"), "new.sh:2:")

    def test_javascript(self):
        self.use(JavaScript())
        page = 'import { A } from "./a.js";\nexport const b = <A>{document.title}{misspelt}</A>;\n'
        self.assert_one(self.lint(cmd__b_jsx=page, tests__c_js="process.exit(0);\n"), "cmd/b.jsx:2: 'misspelt' is not defined")

    def test_go(self):
        self.use(Go())
        self.assert_one(self.lint(a__go_mod="module a\n\ngo 1.19\n", a__a_go="package a\n\nfunc F(x int) { x = x }\n"),
                        "a/a.go:3: self-assignment")


class OlderFiles(TreeTest):
    def git(self, *commands):
        for command in commands:
            subprocess.run(f"git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false {command}".split(),
                           cwd=self.root, capture_output=True, check=True)

    def test_edits_by_hand_are_rejected_without_git(self):
        older_files.write(Tree(self.root), {"a.cc": 1})
        self.assertEqual([], self.problems(older_files, a_cc="", b_cc=""))
        path = records.path_of(Tree(self.root), older_files.TABLE)
        text = path.read_text()
        for edited in (text + "b.cc 1\n", text.replace("a.cc", "b.cc"), text.replace("a.cc 1", "a.cc 2"), "b.cc 1\n"):
            path.write_text(edited)
            self.assertRaisesRegex(SystemExit, "edited by hand", self.problems, older_files)
            self.assertRaisesRegex(SystemExit, "edited by hand", self.record, older_files)

    def test_moves_are_followed_and_deletions_dropped(self):
        older_files.write(Tree(self.root), {"a.cc": 1, "deleted.cc": 2})
        self.assertEqual([], self.problems(older_files, a_cc="int a;\n", deleted_cc="long d;\n", new_cc="char n;\n"))
        self.git("init", "add .", "commit -m first", "mv a.cc b.cc", "rm deleted.cc", "commit -m second", "mv b.cc c.cc")
        self.assertEqual(2, len(self.problems(older_files)))
        self.assertEqual([], self.record(older_files))
        self.assertEqual({"c.cc": 1}, older_files.read(Tree(self.root)))


if __name__ == "__main__":
    unittest.main()
