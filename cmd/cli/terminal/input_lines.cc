// Recognising and reading; see input_lines.h.
#include "cmd/cli/terminal/input_lines.h"

#include <array>
#include <utility>

#include "base/text/text_encoding.h"

namespace kronika::cmd {
namespace {

constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
constexpr std::string_view kLittleMark = "\xFF\xFE";
constexpr std::string_view kBigMark = "\xFE\xFF";

// The mark of UTF-32LE begins like that of UTF-16LE, which is no part of `first_line`.
bool BeginsUtf32(const char* wide, std::string_view first_line) {
  if (wide == nullptr) return first_line.starts_with(std::string_view("\0\0\xFE\xFF", 4));
  return wide == std::string_view("UTF-16LE") &&
         first_line.starts_with(std::string_view("\0\0", 2));
}

}  // namespace

// Only what may be a mark is read ahead, so that a line that is typed is not waited for.
void InputLines::Recognise() {
  for (const std::string_view mark : {kUtf8Mark, kLittleMark, kBigMark}) {
    if (in_.peek() != static_cast<unsigned char>(mark.front())) continue;
    for (const char byte : mark) {
      if (in_.peek() != static_cast<unsigned char>(byte)) return;  // first_ belongs to the text
      first_.push_back(static_cast<char>(in_.get()));
    }
    first_.clear();
    if (mark == kUtf8Mark)
      return notice_("the input begins with a byte order mark, which is removed");
    wide_ = mark == kLittleMark ? "UTF-16LE" : "UTF-16BE";
    return;
  }
}

// A line without its end, or more than kLineBytesMax of it; false if nothing is left.
bool InputLines::ReadBytes(std::string& bytes) {
  bytes = std::exchange(first_, {});
  std::array<char, 4096> part;
  while (bytes.size() <= kLineBytesMax) {
    in_.getline(part.data(), part.size());
    const bool ended = in_.good();  // then the count includes the line feed
    bytes.append(part.data(), static_cast<std::size_t>(in_.gcount()) - (ended ? 1 : 0));
    if (ended) return true;
    if (in_.eof() || in_.bad()) break;
    in_.clear();
  }
  return !bytes.empty();
}

// The same for UTF-16.
bool InputLines::ReadUnits(std::string& bytes) {
  bytes.clear();
  const std::string_view end = wide_ == std::string_view("UTF-16LE") ? std::string_view("\n\0", 2)
                                                                     : std::string_view("\0\n", 2);
  for (char unit[2]; bytes.size() <= kLineBytesMax && in_.read(unit, 2);) {
    if (std::string_view(unit, 2) == end) return true;
    bytes.append(unit, 2);
  }
  if (in_.gcount() == 1) bytes.push_back('\0');  // half a character: no UTF-16
  return !bytes.empty();
}

Result<bool> InputLines::Next(std::string& line) {
  if (!std::exchange(begun_, true)) Recognise();
  ++number_;
  const auto refuse = [this](std::string why) {
    return Fail(ErrorCode::kInvalidArgument, std::move(why), "line " + std::to_string(number_));
  };
  const bool more = wide_ != nullptr ? ReadUnits(line) : ReadBytes(line);
  if (in_.bad()) return refuse("the input cannot be read");
  if (!more) return false;
  if (line.size() > kLineBytesMax) {
    return refuse("the line is larger than " + std::to_string(kLineBytesMax >> 20) +
                  " MiB, which is the limit; only a line feed ends a line");
  }
  if (number_ == 1 && BeginsUtf32(wide_, line))
    return refuse("the text is UTF-32; pass it through `iconv -f UTF-32 -t UTF-8`");
  if (wide_ != nullptr) {
    if (number_ == 1) notice_("the text is UTF-16, and is sent as UTF-8");
    auto text = ConvertToUtf8(wide_, std::move(line));
    if (!text) return refuse(text.error().text);
    line = std::move(*text);
  }
  TakeReturns(line);
  return true;
}

void InputLines::TakeReturns(std::string& line) {
  const bool at_end = line.ends_with('\r');
  if (at_end) line.pop_back();
  if (line.contains('\r')) {
    if (std::exchange(told_lone_returns_, true)) return;
    notice_("line " + std::to_string(number_) +
            " contains a carriage return, which is not treated as a line ending; to split lines "
            "there, pass the input through `tr '\\r' '\\n'`");
  } else if (at_end && !std::exchange(told_returns_, true)) {
    notice_("lines end with a carriage return, which is removed");
  }
}

}  // namespace kronika::cmd
