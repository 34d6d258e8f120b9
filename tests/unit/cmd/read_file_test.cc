// The limits and encodings of files that people name.
#include "base/disk/read_file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "base/descriptor.h"

namespace kronika {
namespace {

Result<std::string> ReadThroughPipe(std::string_view bytes, ReadLimits limits = {}) {
  std::array<int, 2> ends{};
  EXPECT_EQ(::pipe(ends.data()), 0);
  const Descriptor reader(ends[0]);
  EXPECT_EQ(::write(ends[1], bytes.data(), bytes.size()), std::ssize(bytes));
  ::close(ends[1]);
  return ReadTextFile("/dev/fd/" + std::to_string(reader.get()), limits);
}

TEST(ReadFileBytes, TakesWhatIsAtALimitAndNoByteMore) {
  EXPECT_EQ(ReadThroughPipe("ab\nabc", {.bytes_max = 6, .line_bytes_max = 3}).value(), "ab\nabc");
  EXPECT_FALSE(ReadThroughPipe("ab\nabc", {.bytes_max = 5}));
  EXPECT_FALSE(ReadThroughPipe("ab\nabc", {.line_bytes_max = 2}));
  EXPECT_FALSE(ReadThroughPipe("ab\nabc", {.regular_file_only = true}));
}

TEST(ReadFileBytes, NamesThePathAndTheCause) {
  EXPECT_EQ(ReadFileBytes("/nothing").error().code, ErrorCode::kNotFound);
  EXPECT_EQ(ReadFileBytes("/").error().Describe(), "I/O error (/): it is a directory, not a file");
  EXPECT_TRUE(ReadFileBytes("/dev/zero").error().text.contains("larger than 1 MiB"));
}

TEST(ReadTextFile, GivesTheSameTextOrNamesTheCause) {
  using namespace std::string_literals;
  EXPECT_EQ(ReadThroughPipe("\uFEFFk\u00e4\r").value(), "k\u00e4\n");
  EXPECT_EQ(ReadThroughPipe("\uFEFF").value(), "");
  EXPECT_EQ(ReadThroughPipe("K\xF6ln\r\n").value(), "K\xF6ln\r\n");
  for (const std::string& saved : {"\xFF\xFE\x2D\x4E"s, "\xFE\xFF\0k"s, "k\0\n\0"s})
    EXPECT_TRUE(ReadThroughPipe(saved).error().text.contains("UTF-16"));
  EXPECT_TRUE(ReadThroughPipe("one\ntwo\0"s).error().text.starts_with("line 2 has a zero byte"));
}

}  // namespace
}  // namespace kronika
