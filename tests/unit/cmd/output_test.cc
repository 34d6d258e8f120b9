// Tables, their JSON, and the numbers that users give.
//
// Single thread.
#include <gtest/gtest.h>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"

namespace kronika::cmd {
namespace {

Table Sample() {
  Table table({{"NAME", "name"},
               {"LEADER", "leader", CellKind::kNumber},
               {"ISR", "isr", CellKind::kNumbers}});
  table.Add({"a\"b", "-1", "1,2"});
  table.Add({"longer", "", ""});
  return table;
}

TEST(Output, ColumnsAreAligned) {
  EXPECT_EQ(Sample().ToText(),
            "NAME    LEADER  ISR\n"
            "a\"b     -1      1,2\n"
            "longer  -       -\n");
}

TEST(Output, JsonHasNumbersListsAndNulls) {
  kafka::JsonText json;
  Sample().ToJson(json);
  EXPECT_EQ(
      json.Take(),
      R"([{"name":"a\"b","leader":-1,"isr":[1,2]},{"name":"longer","leader":null,"isr":[]}])");
}

TEST(Output, NamesInTablesStayInTheirCells) {
  using namespace std::string_literals;
  Table table({{"ID", "id"}, {"N", "n"}});
  for (const std::string& id : {"a\x1b[2J"s, "b\nforged"s, "c\0"s, "K\u00f6ln"s})
    table.Add({id, "1"});
  EXPECT_EQ(table.ToText(),
            "ID           N\n"
            "a\\x1b[2J     1\n"
            "b\\x0aforged  1\n"
            "c\\x00        1\n"
            "K\u00f6ln         1\n");
}

TEST(Printable, EscapesWhatATerminalWouldObey) {
  EXPECT_EQ(Printable("\r\t\x7f\u009b\u2028"), R"(\x0d\x09\x7f\xc2\x9b\xe2\x80\xa8)");
  EXPECT_EQ(Printable("K\xf6ln \xe2\x82"), R"(K\xf6ln \xe2\x82)") << "no UTF-8";
  EXPECT_EQ(Printable("CN=a\\,b \u20ac\U0001F600"), "CN=a\\,b \u20ac\U0001F600");
  EXPECT_EQ(PrintableLines("a\tb\n\r"), "a\tb\n\\x0d");
  EXPECT_EQ(PrintableJson("\"\x7f\u009b\u00e4\xff\""), "\"\\u007f\\u009b\u00e4?\"");
}

TEST(Arguments, ANumberOutsideItsRangeIsRefused) {
  for (const std::string text : {"", "x", "1x", "0", "11", " 5"}) {
    Arguments arguments;
    arguments.Add("--n", text);
    EXPECT_FALSE(ReadNumber(arguments, "--n", {.first = 1, .last = 10})) << text;
  }
  Arguments arguments;
  arguments.Add("--n", "10");
  EXPECT_EQ(ReadNumber(arguments, "--n", {.first = 1, .last = 10}).value(), 10);
}

TEST(Arguments, BrokersAreWrittenAsForKafka) {
  const std::vector<HostPort> expected = {{"a", 1}, {"127.0.0.1", 2}, {"::1", 3}, {"127.0.0.1", 4}};
  EXPECT_EQ(ParseBrokers("PLAINTEXT://a:1, :2,,SASL_SSL://[::1]:3 ,SSL://:4,", "-b").value(),
            expected);
  for (const char* text : {"", " ,", "a", "SSL://", "SSL://a", ":", "::1:2"})
    EXPECT_FALSE(ParseBrokers(text, "-b")) << text;
  EXPECT_FALSE(ParseAddresses("https://a:1", "--admin")) << "it would not be encrypted";
}

TEST(Arguments, APairNeedsANameAndTheSeparator) {
  EXPECT_FALSE(SplitPair("abc", '='));
  EXPECT_FALSE(SplitPair("=x", '='));
  EXPECT_EQ(SplitPair("a=b=c", '=').value(), (std::pair<std::string, std::string>("a", "b=c")));
}

}  // namespace
}  // namespace kronika::cmd
