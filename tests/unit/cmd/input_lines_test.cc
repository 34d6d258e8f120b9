// Text as people save it, read line by line.
#include "cmd/cli/terminal/input_lines.h"

#include <gtest/gtest.h>

#include <sstream>
#include <vector>

namespace kronika::cmd {
namespace {

using namespace std::string_literals;

struct Read {
  std::vector<std::string> lines;
  std::string notices;
  bool failed = false;
};

Read ReadAll(const std::string& bytes) {
  Read out;
  std::istringstream in(bytes);
  InputLines lines(in, [&](std::string_view what) { out.notices.append(what) += "\n"; });
  for (std::string line;;) {
    const auto read = lines.Next(line);
    out.failed = !read;
    if (!read || !*read) return out;
    out.lines.push_back(line);
  }
}

const std::vector<std::string> kLines = {"k\u00e4se", "", "\U0001F600 b"};

TEST(InputLines, AreTheSameHoweverTheTextWasSaved) {
  const std::string plain = "k\u00e4se\n\n\U0001F600 b\n";
  EXPECT_EQ(ReadAll(plain).lines, kLines);
  EXPECT_EQ(ReadAll(plain).notices, "");
  EXPECT_EQ(ReadAll(plain.substr(0, plain.size() - 1)).lines, kLines) << "without a last line end";
  const Read marked = ReadAll("\uFEFF" + plain);
  EXPECT_EQ(marked.lines, kLines);
  EXPECT_NE(marked.notices.find("byte order mark"), std::string::npos);
  const Read windows = ReadAll("k\u00e4se\r\n\r\n\U0001F600 b\r\n");
  EXPECT_EQ(windows.lines, kLines);
  EXPECT_NE(windows.notices.find("carriage return"), std::string::npos);
  EXPECT_TRUE(ReadAll("\uFEFF").lines.empty());
  EXPECT_EQ(ReadAll("\uFEFF\n\uFEFF").lines, (std::vector<std::string>{"", "\uFEFF"}));
}

TEST(InputLines, Utf16AndUtf32AreRefusedBeforeAnyLine) {
  for (const std::string& bytes :
       {"\xFF\xFEk\0\n\0"s, "\xFE\xFF\0k\0\n"s, "\0\0\xFE\xFF\0\0\0k\0\0\0\n"s}) {
    const Read read = ReadAll(bytes);
    EXPECT_TRUE(read.failed && read.lines.empty());
  }
}

TEST(InputLines, CarriageReturnsAloneAreWarnedOf) {
  const Read read = ReadAll("a\rb\r");
  EXPECT_EQ(read.lines, std::vector<std::string>{"a\rb"});
  EXPECT_TRUE(read.notices.starts_with("line 1 contains a carriage return")) << read.notices;
}

TEST(InputLines, LinesAroundTheSizeOfOneReadStayWhole) {
  for (std::size_t size = 4093; size < 4099; ++size) {
    const std::string line(size, 'x');
    EXPECT_EQ(ReadAll(line + "\n\n" + line).lines, (std::vector<std::string>{line, "", line}));
  }
}

TEST(InputLines, OtherBytesStayAsTheyAre) {
  EXPECT_EQ(ReadAll("\xEF\xBB\n").lines, std::vector<std::string>{"\xEF\xBB"});
  EXPECT_EQ(ReadAll("\xFF").lines, std::vector<std::string>{"\xFF"});
  EXPECT_EQ(ReadAll("a\0b\n"s).lines, std::vector<std::string>{"a\0b"s});
  EXPECT_TRUE(ReadAll("").lines.empty());
}

}  // namespace
}  // namespace kronika::cmd
