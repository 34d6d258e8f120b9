"""Shows that clang and each linter can fail, and that neither a recorded pass nor a list of older files hides a new finding."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import clang
import older_files
import pass_cache
import records
import words
from checks_test import TreeTest
from lint_cpp import Cpp
from lint_others import Go, JavaScript, Python, Shell
from tree import Tree

HERE = Path(__file__).resolve().parent


class LintTest(TreeTest):
    def setUp(self):
        super().setUp()
        cache = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.dict(os.environ, KRONIKA_LINT_CACHE=cache, KRONIKA_LINT_BASE=""))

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


class Clang(TreeTest):
    def compiled(self, text):
        """The problems of broker/a.cc with this text, compiled as build/dev would."""
        source = self.root / "broker" / "a.cc"
        self.write("build/dev/compile_commands.json", json.dumps([
            {"directory": str(self.root / "build/dev"), "file": str(source),
             "command": f"/usr/bin/cmake -E env A=b g++ -std=c++23 -Wall -DNAME='\"$x\"' -o a.o -c {source}"}]))
        if clang.skip(Tree(self.root)):
            self.skipTest(clang.skip(Tree(self.root)))
        return self.problems(clang, broker__a_cc=text)

    def test_without_a_build_it_skips(self):
        self.assertIn("not", clang.skip(Tree(self.root)))

    def test_clean_and_changed(self):
        self.assertEqual([], self.compiled("// Purpose.\nconst char* a = NAME;\n"))
        self.assert_one(self.compiled("// Purpose.\nint F() { return 1 }\n"),
                        "broker/a.cc:2: expected ';'")

    def test_a_file_of_a_unit_is_seen_alone(self):
        unit = self.root / "build/dev/units/broker_1.cc"
        self.write(unit, '#include "broker/a.cc"\n#include "broker/b.cc"\n')
        command = f"g++ --param=a=1 -I{self.root}"
        self.write("build/dev/compile_commands.json", json.dumps([{"file": str(unit), "command": command}]))
        if reason := clang.skip(Tree(self.root)):
            self.skipTest(reason)
        self.write("broker/a.h", "int A();\n")
        self.assert_one(self.problems(clang, broker__a_cc='#include "broker/a.h"\n', broker__b_cc="int b = A();\n"),
                        "broker/b.cc:1: use of undeclared identifier 'A'")

    def test_a_header_that_is_read_once_serves_only_who_includes_it(self):
        users = {f"broker__a{number}_cc": f'#include "broker/a.h"\nint a{number} = A();\n' for number in range(clang.FILES_MIN)}
        self.write("build/dev/compile_commands.json", json.dumps([
            {"file": str(self.root / f"broker/{name}.cc"), "command": f"g++ -I{self.root}"}
            for name in ("b", *(f"a{number}" for number in range(clang.FILES_MIN)))]))
        if reason := clang.skip(Tree(self.root)):
            self.skipTest(reason)
        self.write("broker/a.h", "#pragma once\nint A();\n")
        self.assert_one(self.problems(clang, broker__b_cc="int b = A();\n", **users), "broker/b.cc:1: use of undeclared identifier 'A'")
        self.assertTrue((self.root / "build/clang/broker@a.0.pch").exists())
        self.write("broker/a.h", "#pragma once\nint A(B);\n")
        self.assertIn("broker/a.h:2: unknown type name 'B'", self.problems(clang))

    def test_what_only_clang_says(self):
        self.assert_one(self.compiled("// Purpose.\nclass B {\n  int unused_ = 0;\n};\n"), "broker/a.cc:3: private field")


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

    def test_without_a_cache_what_changed_since_the_base_is_linted(self):
        self.write(".gitignore", "build\n")
        self.git("init", "add .", "commit -m first", "tag base")
        self.write("wal/b.cc", "int planted = 0;\n")
        self.git("commit -am second", "commit --allow-empty -m third")
        self.assertEqual([["wal/a.cc", "wal/b.cc", "wal/a.h"]], self.linted_batches(), "the history is too short")
        os.environ["KRONIKA_LINT_BASE"] = "base"
        self.assertEqual([["wal/b.cc"], ["wal/c.cc"]], self.linted_batches(wal__c_cc=""))
        self.assert_one(self.lint(), "wal/b.cc:1: variable 'planted'")
        with mock.patch.object(self.linter, "sampling", True):
            self.assertIn("wal/a.cc", sum(self.linted_batches(), []))
        self.write(".clang-tidy", "")
        self.assertEqual(4, len(sum(self.linted_batches(), [])))

    def test_files_outside_the_build(self):
        self.assertEqual(2, len(self.lint(base__c_h="struct C { C(int); };\n", tests__d_cc="int d = 0;\n")))

    def test_nothing_passes_in_a_unit_that_does_not_compile(self):
        older_files.write(Tree(self.root), {"wal/a.cc": 5})
        self.write("wal/a.cc", '#include "missing.h"\n')
        self.assert_one(self.record(self.linter), "'missing.h' file not found")
        self.assertEqual({}, pass_cache.read(Cpp.name))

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
        self.assertEqual([], self.lint())
        self.assertEqual({}, pass_cache.read(Python.name))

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


class Sample(LintTest):
    def setUp(self):
        super().setUp()
        self.use(Python(sampling=True))
        self.git("init", "commit --allow-empty -m first")

    def forge_passes(self):
        pass_cache.write(Python.name, self.linter.digests(Tree(self.root)))

    def test_ci_finds_a_forged_pass(self):
        self.write("tests/a.py", "import os\n")
        self.forge_passes()
        for ci, code in (("", 0), ("true", 1)):
            done = subprocess.run([sys.executable, HERE / "check.py", Python.name, "--root", self.root], env=os.environ | {"CI": ci},
                                  capture_output=True, text=True, check=False)
            self.assertEqual(code, done.returncode, done.stdout)

    def test_the_commit_id_draws_one_batch(self):
        for number in range(20):
            self.write(f"tests/{number}/a.py", "")
        self.forge_passes()
        drawn = set()
        for _ in range(12):
            self.git("commit --allow-empty -m next")
            [batch] = self.linted_batches()
            self.assertEqual([batch], self.linted_batches())
            drawn.update(batch)
        self.assertGreater(len(drawn), 1)

    def test_a_missing_linter_is_a_skip_despite_the_passes(self):
        self.write("tests/a.py", "")
        self.forge_passes()
        with mock.patch.object(self.linter, "missing", return_value="not installed"):
            self.assertEqual("not installed", self.linter.skip(Tree(self.root)))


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
        self.assert_one(self.lint(services__b_jsx=page, tests__c_js="process.exit(0);\n"), "services/b.jsx:2: 'misspelt' is not defined")

    def test_go(self):
        self.use(Go())
        self.assert_one(self.lint(a__go_mod="module a\n\ngo 1.19\n", a__a_go="package a\n\nfunc F(x int) { x = x }\n"),
                        "a/a.go:3: self-assignment")


class OlderFiles(TreeTest):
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


class Vocabulary(TreeTest):
    def setUp(self):
        super().setUp()
        self.write("old.h", "// It tells.\nstruct Wish {\n  void Look();\n  LifeBook book;\n  int life, told_;\n};\n")
        older_files.write(Tree(self.root), {"old.h": None}, older_files.VOCABULARY)

    def test_forms_and_parts_of_names_in_a_new_file(self):
        for text in ("// It tells.", "// Two lives.", "void Look();", "int told_;", "void TellPeers();", "int kLookInterval;", "NOT_TOLD",
                     "a.wished_voters", 'Log("life is over");', "void LookUpdated();", "// A lookup looks at it."):
            self.assert_one(self.problems(words, new_cc=f"\n{text}\n"), "new.cc:2: ")
        self.assert_one(self.problems(words, new_cc="", new_md="Look at it.\n"), "private vocabulary")

    def test_ordinary_terms(self):
        self.assertEqual([], self.problems(words, new_cc="// A look-up looks up its lifetime or life cycle, and outlives a satellite.\n"
                                                         "Lookup LookUpKey(Lifetime lifetime, int look_up_ms);\n"))

    def test_older_names(self):
        for text in ("LifeBook book;", "Wish w;", "w.Look();", "w->life", "&Wish::Look", 'json["life"]', "// See `Look`.",
                     "void Look() override;  // older name"):
            self.assertEqual([], self.problems(words, new_cc=text))

    def test_a_moved_file_is_not_new_but_a_copy_is(self):
        self.git("init", "add .", "commit -m first", "mv old.h moved.h")
        self.assertEqual([], self.problems(words))
        self.assert_one(self.problems(older_files), "old.h: listed")
        self.assertEqual([], self.record(older_files))
        self.assertEqual({"moved.h": None}, older_files.read(Tree(self.root), older_files.VOCABULARY))
        self.assertIn("copy.h:1: 'tells'", self.problems(words, copy_h=(self.root / "moved.h").read_text())[0])


if __name__ == "__main__":
    unittest.main()
