// Which names the expressions of a mirror link select.
#include <gtest/gtest.h>

#include "metadata/image/mirror_lookup.h"

namespace kronika::metadata {
namespace {

TEST(MirrorFilters, TheyMatchWholeNamesAndExclusionsWin) {
  const auto matches = CompileMirrorFilter({.include = {"a.*", "b"}, .exclude = {"ax"}}).value();
  EXPECT_TRUE(matches("axe") && matches("b"));
  EXPECT_FALSE(matches("ax") || matches("bb"));
  EXPECT_TRUE(CompileMirrorFilter({}).value()("any"));
}

}  // namespace
}  // namespace kronika::metadata
