// The limits and encodings of files that people name.
#include "base/disk/read_file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "base/descriptor.h"
#include "base/text/text_encoding.h"

namespace kronika {
namespace {

Result<std::string> ReadThroughPipe(std::string_view bytes, ReadLimits limits) {
  std::array<int, 2> ends{};
  EXPECT_EQ(::pipe(ends.data()), 0);
  const Descriptor reader(ends[0]);
  EXPECT_EQ(::write(ends[1], bytes.data(), bytes.size()), std::ssize(bytes));
  ::close(ends[1]);
  return ReadFileBytes("/dev/fd/" + std::to_string(reader.get()), limits);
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

TEST(DecodeText, GivesUtf8HoweverTheTextWasSaved) {
  using namespace std::string_literals;
  for (const std::string& saved :
       {"k\u00e4\n"s, "\uFEFFk\u00e4\r"s, "\xFF\xFEk\0\xE4\0\n\0"s, "k\0\xE4\0\n\0"s,
        "\xFE\xFF\0k\0\xE4\0\n"s, "\0k\0\xE4\0\r"s, "\xFF\xFE\0\0k\0\0\0\xE4\0\0\0\n\0\0\0"s,
        "\0\0\0k\0\0\0\xE4\0\0\0\n"s})
    EXPECT_EQ(DecodeText(saved).value_or("refused"), "k\u00e4\n");
  EXPECT_EQ(DecodeText("").value(), "");
  EXPECT_EQ(DecodeText("K\xF6ln\r\n").value(), "K\xF6ln\r\n");
  EXPECT_FALSE(DecodeText("\xFF\xFEk\0\xE4"s)) << "half a character";
  EXPECT_TRUE(DecodeText("one\ntwo\0"s).error().text.starts_with("line 2 has a zero byte"));
}

}  // namespace
}  // namespace kronika
