// Patterns of RE2 for Java, rewritten. tests/unit/broker/group has them matched.
#include "base/text/re2_syntax.h"

#include <gtest/gtest.h>

namespace kronika {
namespace {

TEST(Re2Syntax, GroupsLoseTheirNames) {
  EXPECT_EQ(ToRe2Syntax(R"((?<a_1>x(?P<b>y))[[:alpha:]]\\(?<c>z))"), R"((x(y))[[:alpha:]]\\(z))");
}

TEST(Re2Syntax, AllElseStays) {
  for (const char* pattern : {"",
                              "\\",
                              "[",
                              "[\\",
                              "(",
                              "){2}",
                              "(?<",
                              "(?<a",
                              "(?<>x)",
                              "(?<=a>)",
                              "(?<a>?:x)",
                              R"(\(?<a>x)",
                              "[(?<a>]",
                              "[](?<a>]",
                              "[^[:alpha:](?<a>]",
                              R"([\](?<a>])",
                              R"(\Q(?<a>\E)",
                              "(a{10}){100}",
                              "(a{2}){1001}",
                              "(a{900}){3,2}",
                              "(a{900}){02}",
                              "(a{900}){,2}",
                              R"((\x{600}){2})",
                              "([a{900}]){2}",
                              "(a{900})b{2}",
                              "((a{999}){999}){999}"})
    EXPECT_EQ(ToRe2Syntax(pattern), pattern);
}

TEST(Re2Syntax, NestedCountsAboveAThousandAreWrittenOut) {
  EXPECT_EQ(ToRe2Syntax("x(a{600}){2}y"), "x(?:(a{600})(a{600})){1}y");
  EXPECT_EQ(ToRe2Syntax("(a{1,600}|b){1,2}?"),
            "(?:(a{1,600}|b)(a{1,600}|b)?"
            "?){1}?");
  EXPECT_EQ(ToRe2Syntax("((a{30}){30}){2,}"), "(?:((a{30}){30})((a{30}){30})((a{30}){30})*){1}");
  EXPECT_EQ(ToRe2Syntax("((a{600}){2}){2}"),
            "(?:((?:(a{600})(a{600})){1})((?:(a{600})(a{600})){1})){1}");
}

}  // namespace
}  // namespace kronika
