// Java's properties files: what Kafka's own parser makes of the same text.
#include "config/properties.h"

#include <gtest/gtest.h>

namespace kronika::config {
namespace {

TEST(Properties, TakesEverySeparatorAndComment) {
  const Properties expected = {{"a", "1"}, {"b", "2"}, {"c", "3 4"}, {"d", ""}, {"e", "x=y"}};
  EXPECT_EQ(ParseProperties("# note\n! note\n  a=1\nb : 2\nc 3 4\nd\n\ne= x=y"), expected);
}

TEST(Properties, TakesFilesAsOtherSystemsSaveThem) {
  const Properties expected = {{"a", "1"}, {"b", "2"}};
  EXPECT_EQ(ParseProperties("a=1\r\nb=2\r\n"), expected);
  EXPECT_EQ(ParseProperties("a=1\rb=2"), expected);
  EXPECT_EQ(ParseProperties("a=1\n\uFEFFb=2"), expected);
}

TEST(Properties, GoesOnBehindABackslash) {
  const Properties expected = {{"list", "one,two"}, {"path", "C:\\dir\\"}, {"next", "1"}};
  EXPECT_EQ(ParseProperties("list=one,\\\n   two\npath=C:\\\\dir\\\\\nnext=1"), expected);
}

TEST(Properties, ReadsEscapes) {
  const Properties expected = {{"a b", "\t\xC3\xA4\xE2\x82\xAC:"}, {"u", "u12"}};
  EXPECT_EQ(ParseProperties("a\\ b=\\t\\u00e4\\u20AC\\:\nu=\\u12"), expected);
}

TEST(Properties, OfADoubledNameTheLastValueCounts) {
  EXPECT_EQ(ParseProperties("a=1\na=2"), (Properties{{"a", "2"}}));
  EXPECT_TRUE(ParseProperties("").empty());
  EXPECT_TRUE(ParseProperties("a=1\\").contains("a"));
}

TEST(Properties, AMissingFileIsNamed) {
  const auto read = ReadProperties("/nothing/server.properties");
  ASSERT_FALSE(read);
  EXPECT_NE(read.error().Describe().find("/nothing/server.properties"), std::string::npos);
}

}  // namespace
}  // namespace kronika::config
