"""Shows that every tidy check can fail: small trees with one fault each, and a clean one."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
import arrows  # noqa: E402
import citations  # noqa: E402
import classes  # noqa: E402
import deletions  # noqa: E402
import format as form  # noqa: E402
import heaps  # noqa: E402
import links  # noqa: E402
import look  # noqa: E402
import older_files  # noqa: E402
import planted  # noqa: E402
import private_names  # noqa: E402
import secrecy  # noqa: E402
import sizes  # noqa: E402
import switches  # noqa: E402
import words  # noqa: E402
from tree import Tree, blank  # noqa: E402


class TreeTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)

    def write(self, name, content):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())

    def git(self, *commands):
        for command in commands:
            subprocess.run(f"git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false {command}".split(),
                           cwd=self.root, capture_output=True, check=True)

    def record(self, check):
        return list(check.record(Tree(self.root)))

    def problems(self, check, **files):
        """The problems that `check` finds in a tree of `files`; in the names __ is / and the last _ is a dot."""
        for name, content in files.items():
            folder, _, suffix = name.replace("__", "/").rpartition("_")
            self.write(f"{folder}.{suffix}", content)
        return list(check.check(Tree(self.root)))

    def assert_one(self, problems, text):
        self.assertEqual(len(problems), 1, problems)
        self.assertIn(text, problems[0])


class Deletions(TreeTest):
    def test_only_listed_files_end_data(self):
        call = "void F() { replica.DeleteRecords(1, done); }\n"
        self.assert_one(self.problems(deletions, broker__replicas__retention_cc=call, broker__replicas__other_cc=call), "other.cc:1")


class Files(TreeTest):
    def test_build_output_is_not_looked_at(self):
        self.write("base/a.h", "")
        self.write("build/dev/b.h", "")
        self.assertEqual(["base/a.h"], Tree(self.root).names)


class Secrecy(TreeTest):
    def test_clean(self):
        self.assertEqual([], self.problems(secrecy, broker__a_cc="if (proof == expected) { Send(key.Reveal()); }"))

    def test_revealed_bytes_are_not_compared(self):
        for code in ("a.Reveal() == b", "b != ToBase64(a.Reveal())", "std::memcmp(b,\n a.Reveal().data(), 32)"):
            self.assert_one(self.problems(secrecy, broker__a_cc=code), "the time of this comparison")

    def test_revealed_bytes_are_not_logged(self):
        self.assert_one(self.problems(secrecy, broker__a_cc='log.Debug("got {}", a.Reveal());'), "a secret in a log line")

    def test_equality_is_openssls(self):
        code = "bool Secret::operator==(X o) { return a == o.a; }"
        self.assert_one(self.problems(secrecy, base__crypto__secret_cc=code), "CRYPTO_memcmp")


class Arrows(TreeTest):
    def test_clean(self):
        self.assertEqual([], self.problems(
            arrows, base__a_h="", wal__b_cc='#include "base/a.h"\n#include <vector>\n',
            broker__c_cc='#include "metadata/image/image.h"\n// #include "cmd/x.h" and throw are only words here\n'))

    def test_upwards(self):
        self.assert_one(self.problems(arrows, wal__b_cc='// x\n#include "raft/group/group.h"\n'),
                        "wal/b.cc:2: wal may not include raft: layers point one way")

    def test_core_includes_the_rest_of_raft(self):
        self.assert_one(self.problems(arrows, raft__core__b_h='#include "raft/group/group.h"\n'),
                        "raft/core may not include raft")

    def test_order_inside_a_folder(self):
        self.assertEqual([], self.problems(arrows, broker__node__a_cc='#include "broker/rpc/b.h"\n'))
        self.assert_one(self.problems(arrows, broker__net__a_cc='#include "broker/rpc/b.h"\n'), "broker/net may not include broker/rpc")

    def test_a_new_folder_needs_a_place(self):
        self.assert_one(self.problems(arrows, cmd__mirror__a_cc='#include "cmd/cli/b.h"\n'), "cmd/mirror has no place")

    def test_circle_of_folders(self):
        self.assertEqual([], self.problems(arrows, base__a__x_h='#include "base/b/y.h"\n', base__b__y_h='#include "base/z.h"\n'))
        self.assert_one(self.problems(arrows, base__z_cc='#include "base/a/x.h"\n'), "in a circle")

    def test_clock_in_the_core(self):
        self.assert_one(self.problems(arrows, raft__core__b_h="#include <chrono>\n"), "pure function")

    def test_thread_outside_the_wrappers(self):
        self.assert_one(self.problems(arrows, broker__b_cc="#include <mutex>\n"), "outside the wrappers")

    def test_heavy_header(self):
        for header in ("grpcpp/grpcpp.h", "rocksdb/db.h", "spdlog/spdlog.h", "boost/asio.hpp", "nlohmann/json.hpp"):
            self.assert_one(self.problems(arrows, broker__b_cc=f"#include <{header}>\n"), "is confined to")

    def test_rapidcheck_twice_in_a_folder(self):
        text = "#include <rapidcheck.h>\n"
        self.assert_one(self.problems(arrows, tests__unit__a_cc=text, tests__unit__b_cc=text), "one file a folder")

    def test_replicas_are_reached_through_mailboxes(self):
        self.assertEqual([], self.problems(arrows, broker__node__a_cc="groups_->Find(kMetadataGroup); shard.groups().Find(id);",
                                           broker__replicas__b_cc="environment_.groups.Find(id);"))
        self.assert_one(self.problems(arrows, broker__node__a_cc="broker.groups().Find(id);"), "ask its shard")
        self.assert_one(self.problems(arrows, broker__node__a_cc="groups_->ForEach(visit);"), "ask its shard")
        self.assert_one(self.problems(arrows, broker__node__a_cc="broker.shards().main_shard();"), "use the main shard directly")

    def test_code_off_the_main_loop_includes_none_of_its_classes(self):
        main = '#include "broker/controller/controller_service.h"\n'
        allowed = '#include "broker/scrub/messages.h"\n#include "broker/partition/replica.h"\n'
        self.assertEqual([], self.problems(arrows, broker__scrub__a_cc=main + '#include "broker/scrub/shard/a.h"\n',
                                           broker__scrub__shard__a_h=allowed, broker__replicas__dirs__a_cc=main))
        for name in ("broker__scrub__shard__b_cc", "broker__replicas__b_cc", "broker__kafka__records__b_cc"):
            self.assert_one(self.problems(arrows, **{name: main}), "belongs to the main loop")
            self.problems(arrows, **{name: ""})

    def test_refused_code(self):
        for code in ("void F() { throw 1; }", "co_return 1;", "std::uniform_int_distribution<int> d;",
                     "auto now = std::chrono::steady_clock::now();"):
            self.assertEqual(1, len(self.problems(arrows, raft__b_cc=code)), code)


class Sizes(TreeTest):
    def test_clean(self):
        body = "  a();\n" * (sizes.FUNCTION_LINES_MAX - 2)
        self.assertEqual([], self.problems(sizes, a_cc=f"void F(int a, int b, int c, int d, int e) {{\n{body}}}\n"))

    def test_long_file(self):
        self.assert_one(self.problems(sizes, a_cc="// x\n" * (sizes.FILE_LINES_MAX + 1)), "split it by role")

    def test_the_baseline_is_only_lowered(self):
        for lines in (470, 460):
            self.assert_one(self.problems(sizes, a_cc="// x\n" * lines), "out of date")
            self.assertEqual([], self.record(sizes))
        self.assert_one(self.problems(sizes, a_cc="// x\n" * 461), "grew from 460 to 461")
        self.assert_one(self.record(sizes), "grew from 460 to 461")

    def test_long_function(self):
        body = "  if (a) {\n    b([] { return 1; });\n  }\n" * 25
        self.assert_one(self.problems(sizes, a_cc=f"namespace k {{\nint X::F(int a) const {{\n{body}}}\n}}\n"),
                        "a.cc:2: a function of 77 lines")

    def test_long_member_function(self):
        body = "    b();\n" * 80
        self.assert_one(self.problems(sizes, a_h=f"class X {{\n public:\n  void F() {{\n{body}  }}\n}};\n"),
                        "a.h:3: a function of 82 lines")

    def test_a_table_is_no_long_function(self):
        rows = "".join(f"    case {i}:\n      return {i};\n" for i in range(600))
        self.assertEqual([], self.problems(sizes, a_cc=f"int F(int a) {{\n  switch (a) {{\n{rows}  }}\n}}\n"))

    def test_only_the_lines_around_a_table_count(self):
        rows = '    {"key",\n     [](Options& o) { return Set(o); }},\n' * 300
        for table in (f"constexpr Key kKeys[] = {{\n{rows}}};\n", f"const auto kKeys = std::to_array<Key>({{\n{rows}}});\n"):
            self.assertEqual([], self.problems(sizes, a_cc=table))
            self.assert_one(self.problems(sizes, a_cc=table + "int a;\n" * 500 + table), "504 lines")

    def test_many_parameters(self):
        self.assert_one(self.problems(sizes, a_cc="void F(int a, std::map<int, int> b, int c, int d, int e, int f) {}\n"),
                        "6 parameters")

    def test_template_arguments_are_no_parameters(self):
        self.assertEqual([], self.problems(sizes, a_cc="void F(std::tuple<int, int, int, int, int, int> a) {}\n"))


class Format(TreeTest):
    def setUp(self):
        super().setUp()
        if form.skip(None):
            self.skipTest(form.skip(None))
        self.write(".clang-format", "BasedOnStyle: Google\nColumnLimit: 100\nReflowComments: false\n")

    def test_clean(self):
        self.assertEqual([], self.problems(form, a_cc="int F(int a) { return a; }\n"))

    def test_not_formatted(self):
        self.assert_one(self.problems(form, a_cc="int F( int a ) { return a; }\n"), "clang-format")

    def test_long_comment(self):
        self.assert_one(self.problems(form, a_cc="// " + "ab " * 40 + "c\n"), "columns")


class PrivateNames(TreeTest):
    def of_two(self, first, second, folder="base"):
        texts = {"base__a_cc": first, f"{folder}__b_cc": second}
        return self.problems(private_names, **{name: f"namespace {{\n{text}\n}}  // namespace\n" for name, text in texts.items()})

    def test_constants_and_types(self):
        self.assert_one(self.of_two("constexpr int kA = 1;", "constexpr long kA{2};"), "base/b.cc:2: base/a.cc has a `kA`")
        self.assert_one(self.of_two("struct Plan {\n};", "std::vector<Move> Plan(Call c) {\n}"), "`Plan`")

    def test_functions_that_a_call_could_mix_up(self):
        self.assert_one(self.of_two("void Add(Call& a, std::string b) {\n}", "void Add(Call& a,\n  std::string_view b) {\n}"), "`Add`")

    def test_clean(self):
        self.assertEqual([], self.of_two("void Add(Fetch a) {\n}", "void Add(Produce a) {\n}"))
        self.assertEqual([], self.of_two("constexpr int kA = 1;", "constexpr int kB = kA;"))

    def test_other_folders(self):
        self.assertEqual([], self.of_two("constexpr int kA = 1;", "constexpr int kA = 1;", "wal"))

    def test_folders_of_one_library(self):
        self.write("base/CMakeLists.txt", "kronika_library(base\n  SOURCES a.cc net/b.cc)\n")
        self.assert_one(self.of_two("constexpr int kA = 1;", "constexpr int kA = 1;", "base__net"), "base/a.cc has a `kA`")


class Heaps(TreeTest):
    def members(self, count):
        return "".join(f"void Big::F{number}() {{\n}}\n" for number in range(count))

    def test_files_of_a_folder(self):
        self.assertEqual([], self.problems(heaps, **{f"base__f{number}_h": "" for number in range(heaps.LIMITS["files"])}))
        self.assert_one(self.problems(heaps, base__more_h=""), "files of base: 41, at most 40")

    def test_folders_of_tests_have_no_limit(self):
        self.assertEqual([], self.problems(heaps, **{f"tests__chaos__f{number}_py": "" for number in range(heaps.LIMITS["files"] + 1)}))

    def test_a_struct_that_is_a_table_grows_freely(self):
        self.write(heaps.EXCEPTIONS, "data members of wal:Big: any, one field for each key\n")
        self.assertEqual([], self.of_class("int a;", 99) + self.record(heaps) + self.of_class("int a;", 100))
        self.assert_one(self.of_class("void F();", 41), "functions of wal:Big")

    def of_class(self, member, count, keyword="class"):
        return self.problems(heaps, wal__a_h=f"{keyword} Big {{\n" + f"  {member}\n" * count + "};\n")

    def test_the_exception_of_an_unsplit_class_only_falls(self):
        older_files.write(Tree(self.root), {"functions of wal:Big": 42}, heaps.UNSPLIT)
        self.write(heaps.EXCEPTIONS, "functions of wal:Big: 43, several jobs\n")
        self.assert_one(self.of_class("void F();", 43), "may not rise")
        self.of_class("void F();", 41)
        self.assertEqual([], self.record(heaps))
        self.assertEqual({"functions of wal:Big": 41}, older_files.read(Tree(self.root), heaps.UNSPLIT))

    def test_members_of_a_class(self):
        for what, member, keyword in (("functions", "int a() { return 1; }", "class"), ("public functions", "void F();", "struct"),
                                      ("data members", "int a_;", "class")):
            self.assertEqual([], self.of_class(member, heaps.LIMITS[what], keyword))
            self.assert_one(self.of_class(member, heaps.LIMITS[what] + 1, keyword), f"{what} of wal:Big")

    def test_what_is_a_member(self):
        source = """
            class A : public B {
             public:
              using Call = std::function<void(int)>;
              struct Part {
                int a, b;
              };
              A() : a_{1}, b_(2) {}
              A& operator=(const A&) = delete;
              bool operator<=(const A&) const;
              template <class T = int>
              void F(T t = {}) {
                G();
              }

             private:
              static constexpr int kA = 1;
              virtual void G() = 0;
              int a_ = Make(1, 2), b_{};
              std::map<int, std::function<void(int)>> calls_;
            };"""
        self.assertEqual({"A": {"functions": 4, "public functions": 3, "data members": 3}, "Part": {"data members": 2}},
                         dict(classes.members(source)))

    def test_an_exception_needs_a_reason(self):
        self.write(heaps.EXCEPTIONS, "functions of wal:Big: 42, \n")
        self.assert_one(self.of_class("void F();", 42), "42, at most 40")

    def test_an_exception_has_the_exact_size_and_is_only_lowered(self):
        self.write(heaps.EXCEPTIONS, "functions of wal:Big: 42, a reason\n")
        self.assertEqual([], self.of_class("void F();", 42))
        self.assert_one(self.of_class("void F();", 43), "43, at most 42")
        self.assert_one(self.record(heaps), "43, at most 42")
        for count in (41, 40):
            self.assert_one(self.of_class("void F();", count), "stale")
            self.assertEqual([], self.record(heaps))

    def test_files_of_a_class(self):
        self.assert_one(self.problems(heaps, **{f"wal__{name}_cc": self.members(1) for name in "abc"}), "source files of wal:Big: 3")


class Words(TreeTest):
    def test_leftovers(self):
        self.assert_one(self.problems(words, a_cc="// TO" "DO: later\n"), "unfinished")

    def test_machine_path(self):
        self.assert_one(self.problems(words, a_sh="cd /ro" "ot/kronika\n"), "a path of one machine")
        self.assertEqual([], self.problems(words, a_sh='cd "$root/work/x"; ls build/work/y\n'))

    def test_package_host(self):
        self.assert_one(self.problems(words, a_json='"https://registry.example.org/a.tgz"\n'), "a package host")

    def test_kafka_sessions_are_fine(self):
        self.assertEqual([], self.problems(words, a_cc="// The fetch session of a consumer; session timeout.\n"))
        self.assertEqual(1, len(self.problems(words, a_cc="// As the previous ses" "sion left it.\n")))


class Look(TreeTest):
    def test_no_comment(self):
        self.assert_one(self.problems(look, a_h="#pragma once\n"), "does not start with a comment")

    def test_source_beside_its_header(self):
        self.assertEqual([], self.problems(look, a_h="// Purpose.\n", a_cc='#include "a.h"\n'))

    def test_script(self):
        self.assertEqual([], self.problems(look, a_sh="#!/usr/bin/env bash\n# Purpose.\n"))


class Citations(TreeTest):
    def setUp(self):
        super().setUp()
        self.write("docs/internals/safety.md", "| A2 | what | rule |\n| D-7 | rule |\n")
        self.write("docs/decisions/0009-a.md", "")

    def test_clean(self):
        self.assertEqual([], self.problems(
            citations,
            a_cc="// Kept (SAFETY A2,\n// D-7), see decision 0009 and docs/internals/safety.md.\nF(B1, B2);  // by design (KIP-951)\n"))

    def test_what_does_not_exist(self):
        for text, why in (("SAFETY A2, A3", "'A3': docs/internals/safety.md has no rule"), ("(R4)", "'R4'"),
                          ("(SAFETY A2,\n// R4)", "'R4'"),
                          ("decision 0010", "no such page"), ("decision D7", "no such page"), ("docs/a.md", "no such page"),
                          ("DESIGN §3", "no such document")):
            self.assert_one(self.problems(citations, a_cc=f"// {text}\n"), why)


class Links(TreeTest):
    def setUp(self):
        super().setUp()
        self.write("docs/README.md", "[A](start/a.md)\n")
        self.write("docs/start/a.md", '# Kafka\'s `--flag`\n## Twice\n## Twice\n<a id="old"></a>\n```sh\n# comment [x](y)\n```\n')

    def test_clean(self):
        self.assertEqual([], self.problems(
            links, deploy__alerts_yml="runbook: docs/start/a.md#old\n",
            docs__b_md="# B\n[1](#b) [2](start/a.md#kafkas---flag) [3](start/a.md#twice-1) [4](../docs/) [5](https://a.test) `[x](y)`\n"))

    def test_broken_links(self):
        for link, why in (("a.md", "docs/a.md does not exist"), ("#twice", "docs/b.md has no anchor"),
                          ("start/a.md#twice-2", "docs/start/a.md has no anchor"), ("start/a.md#comment-xy", "docs/start/a.md has no")):
            self.assert_one(self.problems(links, docs__b_md=f"```\n```\n[`text`]({link})\n"), f"docs/b.md:3: broken link: {why}")

    def test_printed_links(self):
        for link in ("docs/a.md", "docs/start/a.md#gone", "/usr/share/doc/kronika/docs/a.md"):
            self.assert_one(self.problems(links, deploy__alerts_yml=f"{link}\n"), "deploy/alerts.yml:1: broken link")

    def test_a_page_missing_from_the_index(self):
        self.assert_one(self.problems(links, docs__start__b_md="# B\n"), "add it to docs/README.md")

    def test_a_message_cites_a_page_by_its_path(self):
        self.assertEqual([], self.problems(links, cmd__a_cc='"see docs/start/a.md"  // and README.md\n'))
        self.assert_one(self.problems(links, cmd__a_cc='\n"see a.md"\n'), "cmd/a.cc:2: cite a.md by its path")


class Planted(TreeTest):
    def test_without_a_release_it_skips(self):
        self.assertIn("not built", planted.skip(Tree(self.root)))

    def test_name_in_the_release(self):
        self.write("build/release/kronika", b"\0planted:ack-before-sync\0")
        found = self.problems(planted, raft__a_cc='if (KRONIKA_PLANTED("ack-before-sync")) {}\n')
        self.assertEqual(2, len(found), found)

    def test_clean_release(self):
        self.write("build/release/kronika", b"\x7fELF")
        self.assertEqual([], self.problems(planted, raft__a_cc='if (KRONIKA_PLANTED("ack-before-sync")) {}\n'))


class Switches(TreeTest):
    BUG = 'if (KRONIKA_PLANTED("no-sync")) {}\n'
    ROW = "cluster no-sync 1 records are durable\n"

    def found(self, table, **files):
        return self.problems(switches, tests__sim__planted_bugs_txt=table, **files)

    def test_only_named_in_a_comment(self):
        self.assert_one(self.found("# no-sync\n", wal__a_cc=self.BUG), "wal/a.cc: no test switches the planted bug 'no-sync' on")

    def test_the_limit_counts_switches_not_names(self):
        self.assertEqual([], self.found(self.ROW, wal__a_cc=self.BUG * 80))
        self.assert_one(self.found(self.ROW, wal__b_cc=self.BUG), "81 KRONIKA_PLANTED switches")

    def test_in_a_header(self):
        self.assert_one(self.found(self.ROW, wal__a_h=self.BUG), "is in a header")

    def test_a_line_without_a_bug(self):
        self.assert_one(self.found(self.ROW), "has no planted bug")


class Blank(unittest.TestCase):
    def test_strings_and_comments_go_lines_stay(self):
        code = 'a("{\\"", \'{\', 1\'000, R"x({)x"); // {\n/* {\n */ b\n'
        self.assertEqual(code.count("\n"), blank(code).count("\n"))
        self.assertNotIn("{", blank(code))
        self.assertIn("1'000", blank(code))


if __name__ == "__main__":
    unittest.main()
